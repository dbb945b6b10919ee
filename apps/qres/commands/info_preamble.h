/*
 * info_preamble.h: the preamble of a text table in the output of qres info.
 *
 * Program: qres.
 */
#ifndef QRES_INFO_PREAMBLE_H
#define QRES_INFO_PREAMBLE_H

#include "base_json.h"
#include "qres-schema.h"

/* Both print nothing for a table without a preamble. */
void info_preamble_json(struct json *json, const struct qres_file *file);
void info_preamble_print(const struct qres_file *file);

#endif
