/*
 * line_parsers.h: the functions that the files of this module share.
 *
 * Module: protocol/ingest. Those that return an int return 0, QRES_E_MEMORY or
 * the result of lines.put. `time` is the time of arrival.
 */
#ifndef QRES_LINE_PARSERS_H
#define QRES_LINE_PARSERS_H

#include <string.h>

#include "lines.h"

#define SECOND_TIME_NAME "time.2" /* of a column that is not the timestamp */

static inline bool lines_has_key(const struct lines *lines) {
    return lines->put_series != NULL && lines->options != NULL &&
           lines->options->key != NULL;
}

/* ---- lines.c ------------------------------------------------------------- */

/* Takes a line without its ending. */
int lines_parse(struct lines *lines, struct qres_cell line, const char *time);
int lines_keep_text(struct lines *lines, struct qres_cell line,
                    const char *time);
/* Puts the row in lines->tick, if one is begun. */
int lines_put_tick(struct lines *lines);
/* Without the blanks around it. */
struct qres_cell lines_trim(struct qres_cell text);

/* ---- line_time.c --------------------------------------------------------- */

bool lines_is_time_column(struct qres_cell name);
/* Whether the settings give every row its time of arrival. */
bool lines_use_arrival(const struct lines *lines);
/*
 * How likely a column is the timestamp, from 0 for not at all. `is_placed`: its
 * position suggests that.
 */
unsigned lines_rank_time(const struct lines *lines, struct qres_cell name,
                         bool is_placed);
/* Whether a cell of such a column is a timestamp; if so, sets `time_format`. */
bool lines_detect_time(struct lines *lines, struct qres_cell name,
                       struct qres_cell cell);

/* ---- named_rows.c -------------------------------------------------------- */

struct named_row {
    struct qres_cell names; /* CSV */
    struct qres_cell values;
    struct qres_cell time; /* its own if lines->has_time, else `arrival` */
    size_t dropped;        /* the value that became `time`; or SIZE_MAX */
    bool is_part;
    struct qres_cell text; /* what is kept if the row is refused */
    const char *arrival;
};

/* Turns the name of a value into that of its column; false if it has none. */
bool named_row_column(const struct named_row *row, size_t index,
                      struct qres_cell *name);
/* Puts a table row or a series row. */
int named_rows_put(struct lines *lines, const struct named_row *row);
/* The same for a line that pairs_read has split into lines->pairs. */
int named_rows_take_pairs(struct lines *lines, struct qres_cell line,
                          const char *time);

/* ---- column_sets.c ------------------------------------------------------- */

/* Whether named values may add columns to their table; if so, counts a file. */
bool column_sets_admit_names(struct lines *lines, size_t added);
/* The same for the header of the current delimited table. */
bool column_sets_admit_header(struct lines *lines);

/* ---- series_lines.c ------------------------------------------------------ */

/* [TIME] TOPIC PAYLOAD, or TIME PAYLOAD. */
struct topic_line {
    struct qres_cell time;
    struct qres_cell topic;
    struct qres_cell payload; /* begins like JSON */
};

bool series_lines_split_topic(struct qres_cell line, struct topic_line *parts);
/* Takes the line if it has a format that makes series rows. */
int series_lines_take(struct lines *lines, struct qres_cell line,
                      const char *time, bool *is_taken);
/* The `key` setting selects its tags, if there is one. */
int series_lines_put_row(struct lines *lines, const struct named_row *named);

/* ---- line_framing.c ------------------------------------------------------ */

/* Stops waiting for a closing quote that is overdue. */
int line_framing_tick(struct lines *lines, const char *time);
/* Parses all waiting bytes. */
int line_framing_end(struct lines *lines, const char *time);

/* ---- by_name.c ----------------------------------------------------------- */

int by_name_take(struct lines *lines, struct qres_cell line, const char *now);
int by_name_end_row(struct lines *lines);

/* ---- delimited_rows.c ---------------------------------------------------- */

/* `line` may have a byte order mark; blanks were trimmed off up to `end`. */
int delimited_take(struct lines *lines, struct qres_cell line,
                   const uint8_t *end, const char *time);
/* Puts the held line as a row if it is likely one; `is_end`: none follows. */
int delimited_release(struct lines *lines, bool is_end);
/* Whether the line alone would be a row of the current table, if any. */
bool delimited_is_row(const struct lines *lines, struct qres_cell line);
/* Whether the line has the shape of a table. */
bool delimited_fits(struct qres_cell line, uint8_t separator, size_t columns);
/* Whether the line has the cells that a header row announced. */
bool delimited_claims(const struct lines *lines, struct qres_cell line);
/* Puts a line that fits the current table. */
int delimited_put_row(struct lines *lines, struct qres_cell line,
                      const char *time);

/* ---- odd_lines.c --------------------------------------------------------- */

/* Whether most cells of a line are numbers. */
bool odd_lines_is_tabular(struct qres_cell line, uint8_t separator);
/* Whether the line reads like a banner or a message, not like a row. */
bool odd_lines_is_message(const struct lines *lines, struct qres_cell line,
                          uint8_t separator);
/* Whether a first line without a header may be a banner or incomplete. */
bool odd_lines_is_doubtful(const struct lines *lines, struct qres_cell line,
                           uint8_t separator);
/* The first waiting line of the same shape, or NULL. */
const struct odd_line *odd_lines_find(const struct lines *lines,
                                      struct qres_cell line);
int odd_lines_add(struct lines *lines, struct qres_cell line, uint8_t separator,
                  const char *time);
/* Puts old lines as text, but retains them as the first rows of a table. */
int odd_lines_tick(struct lines *lines);
/* Stops waiting if there is no table yet and a line can be its first row. */
int odd_lines_put_lone_row(struct lines *lines);
/* Stops waiting in any case. */
int odd_lines_finish(struct lines *lines);

/* ---- column_order.c ------------------------------------------------------ */

/* Sets lines->order for the table that has just begun. */
int column_order_plan(struct lines *lines, struct qres_cell row);
/* Plans again if the row has the table's first timestamp. */
int column_order_update(struct lines *lines, struct qres_cell row);
/* Replaces a row that matches lines->head by one that matches order->head. */
int column_order_apply(struct column_order *order, struct qres_cell *row,
                       const char *time);
void column_order_free(struct column_order *order);

/* ---- header_lines.c ------------------------------------------------------ */

int header_lines_add(struct lines *lines, struct qres_cell line,
                     const char *time);
/* A line without byte order mark; between blanks also without a first "# ". */
struct qres_cell header_lines_get(const struct lines *lines, size_t index,
                                  uint8_t separator);
/* The last line, or an empty one. */
struct qres_cell header_lines_last(const struct lines *lines,
                                   uint8_t separator);
/* Whether the last line has as many cells as the row. */
bool header_lines_fit(const struct lines *lines, struct qres_cell row,
                      uint8_t separator);
/*
 * Drops a word of the last line that has no cell in a row between blanks: a
 * label, or the name of a clock column that is part of the row's first cell.
 */
void header_lines_align(struct lines *lines, struct qres_cell row);
/* The size of the time of day that a line between blanks begins with, or 0. */
size_t header_lines_clock_size(struct qres_cell line);
/* Whether the line is a time of day and words, as sar prints its headers. */
bool header_lines_has_clock(struct qres_cell line);
/* Replaces the time of day of the last line with a name. */
int header_lines_name_clock(struct lines *lines);
int header_lines_find(const struct lines *lines, struct qres_cell row,
                      uint8_t separator, struct qres_line_header *header);
/*
 * Puts the lines as text, once, but retains them as candidates for names. A
 * held line is decided first if `with_held`, and otherwise left alone.
 */
int header_lines_flush(struct lines *lines, bool with_held, const char *time);
/* Puts the lines as text, except for the one with the names, and drops them. */
int header_lines_drop(struct lines *lines, size_t names, const char *time);
/* Decides and drops all lines, as no row of theirs follows. */
int header_lines_finish(struct lines *lines, const char *time);

/* ---- table_start.c ------------------------------------------------------- */

/* How the first row of a table is read. */
struct table_start {
    struct qres_cell row;
    uint8_t separator;
    size_t names;   /* index of a header line; their count: none */
    bool is_marked; /* the row had a byte order mark */
};

/* Begins the table; `start` changes if the stream keeps its stored names. */
int table_start_begin(struct lines *lines, struct table_start *start);
/* The same for a row, with its byte order mark, that has no header above it. */
int table_start_unnamed(struct lines *lines, struct qres_cell row,
                        uint8_t separator);
/*
 * Whether the stream stores a line that may be a header as a row, because
 * release 0.3 did. If so, the table is ready for it.
 */
int table_start_as_stored(struct lines *lines, struct qres_cell line,
                          enum qres_line_kind kind, bool *is_row);

#endif
