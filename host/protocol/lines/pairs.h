/*
 * pairs.h: lines that name each of their values.
 *
 * Host room: ingest. Devices send {"temp": 21.5, "hum": 40} or print
 * "temp=21.5 hum=40". What is within an object is AM2301.temp.
 */
#ifndef QRES_INGEST_PAIRS_H
#define QRES_INGEST_PAIRS_H

#include <stdbool.h>

#include "table.h"

/*
 * Puts the names and the values as two lines of CSV. False: it is no such line,
 * has no number, or a name twice; the outputs are of no use then.
 *
 * `stored` is the head of the stream's last file: a key keeps its escapes if it
 * has them there. A JSON string that looks like a number or null is quoted,
 * unless its key is among the stream's `numeric` columns.
 */
bool pairs_read(struct qres_cell line, struct qres_cell stored,
                struct qres_cell numeric, struct qres_buffer *names,
                struct qres_buffer *values);
/* Whether a value of pairs_read relies on its quotes to be read as a string. */
bool pairs_is_quoted_string(struct qres_cell name, struct qres_cell value,
                            struct qres_cell numeric);
/* Whether pairs_read takes the line for JSON. */
bool pairs_is_object(struct qres_cell line);

#endif
