/*
 * preamble_parts.h: the settings and units in the preamble of a table.
 *
 * Module: text/csv. Results point into the text that they come from.
 */
#ifndef QRES_PREAMBLE_PARTS_H
#define QRES_PREAMBLE_PARTS_H

#include "row_reader.h"

/*
 * Splits a line of the form "key = value", "key: value" or, outside comments,
 * "key,value". `separator` is the table's, or 0. False for any other line.
 */
bool qres_preamble_setting(struct qres_cell line, uint8_t separator,
                           struct qres_cell *key, struct qres_cell *value);

/*
 * Sets units [dialect->columns], which the caller has zeroed, from the units
 * row. Returns the row's line in the preamble, from 1, or 0 if there is none.
 */
uint32_t qres_preamble_units(const struct qres_dialect *dialect,
                             struct qres_cell *units);

#endif
