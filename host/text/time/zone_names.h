/*
 * zone_names.h: the UTC offsets of time zone abbreviations.
 *
 * Module: text/time. Spec: spec/table.md 7.1.
 */
#ifndef QRES_ZONE_NAMES_H
#define QRES_ZONE_NAMES_H

#include "table.h"

/*
 * Returns the size of the abbreviation that begins `text`, in either case, and
 * sets *offset_s. Returns 0 for other words, and for abbreviations that are in
 * common use for several zones, such as IST and AST. CST is an exception,
 * because RFC 822 defines it.
 */
size_t qres_zone_name_read(struct qres_cell text, int32_t *offset_s);

#endif
