/*
 * line_parsers.h: the functions that the files of this module share.
 *
 * Module: protocol/lines. Those that return an int return 0, QRES_E_MEMORY or
 * the result of lines.put. `time` is the time of arrival.
 */
#ifndef QRES_LINE_PARSERS_H
#define QRES_LINE_PARSERS_H

#include "lines.h"

static inline struct qres_cell lines_view(const struct qres_buffer *buffer) {
    return (struct qres_cell){buffer->data, buffer->size};
}

/* ---- lines.c ------------------------------------------------------------- */

/* Takes a line without its ending. */
int lines_parse(struct lines *lines, struct qres_cell line, const char *time);
int lines_keep_text(struct lines *lines, struct qres_cell line,
                    const char *time);

/* ---- line_framing.c ------------------------------------------------------ */

/* Stops waiting for a closing quote that is overdue. */
int line_framing_tick(struct lines *lines, const char *time);
/* Parses all waiting bytes. */
int line_framing_end(struct lines *lines, const char *time);

/* ---- by_name.c ----------------------------------------------------------- */

int by_name_take(struct lines *lines, struct qres_cell line, const char *now);

/* ---- delimited_rows.c ---------------------------------------------------- */

/* `line` may have a byte order mark; blanks were trimmed off up to `end`. */
int delimited_take(struct lines *lines, struct qres_cell line,
                   const uint8_t *end, const char *time);
/* Puts the held line as a row if it is likely one; `is_end`: none follows. */
int delimited_release(struct lines *lines, bool is_end);
/* Whether the line alone would be a row of the current table, if any. */
bool delimited_is_row(const struct lines *lines, struct qres_cell line);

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
/* Drops the name of a clock column that is part of the row's first cell. */
void header_lines_join_clock(struct lines *lines, struct qres_cell row);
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
/*
 * Whether the stream stores a line that may be a header as a row, because
 * release 0.3 did. If so, the table is ready for it.
 */
int table_start_as_stored(struct lines *lines, struct qres_cell line,
                          enum qres_line_kind kind, bool *is_row);

#endif
