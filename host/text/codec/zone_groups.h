/*
 * zone_groups.h: ends a row group where the time zone changes.
 *
 * Module: text/codec. Spec: spec/table.md 3.6.
 *
 * A cell format has one suffix, such as +01:00 or CET. With a new row group at
 * each change to or from summer time, all timestamps are stored as numbers, in
 * every format version.
 */
#ifndef QRES_ZONE_GROUPS_H
#define QRES_ZONE_GROUPS_H

#include "row_reader.h"

/*
 * Like qres_row_reader_group. *look_ahead starts at 0 and belongs to this
 * function between calls.
 */
int qres_zone_group_read(struct qres_row_reader *reader,
                         const struct qres_dialect *dialect, uint32_t rows,
                         uint32_t *look_ahead);

#endif
