/*
 * repeat.h: whether rows that are appended are in the file already.
 *
 * Module: file/write. A log that is appended again, whole or after it has
 * grown, has the file's last row among its own. Only where a row tells its time
 * is that a sign: two rows of a sensor at rest may well be the same.
 */
#ifndef QRES_FILE_REPEAT_H
#define QRES_FILE_REPEAT_H

#include "table.h"

/*
 * The last row of a text without its line ending. NULL: there is none, or the
 * row before it is the same.
 */
struct qres_cell repeat_last(const struct qres_buffer *text);
/*
 * How many rows of the group there are up to the last one that is `row`, that
 * included; 0: none is, or the rows do not tell a date and a time.
 */
uint32_t repeat_find(const struct qres_table_group *group,
                     struct qres_cell row);

#endif
