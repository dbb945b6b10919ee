/*
 * lines.h: what a program prints, line by line, as rows of tables.
 *
 * Host room: ingest. Lines may be cut by commas, semicolons, tabs or blanks. A
 * line without numbers right above rows of as many cells has their names; so
 * a program may begin another table at any time. What fits nowhere is kept as
 * text: nothing that was read is lost.
 */
#ifndef QRES_INGEST_LINES_H
#define QRES_INGEST_LINES_H

#include <stdbool.h>

#include "row_time.h"
#include "tick.h"

#define LINE_MOST 65536 /* bytes; longer ones are cut into several */

/* A row as CSV, without its end of line. Not 0 ends the work. */
typedef int lines_put(void *context, bool is_text, struct qres_cell head,
                      struct qres_cell row);

/* Zeroed, but for the first two, is a start. */
struct lines {
    lines_put *put;
    void *context;
    struct row_clock clock;   /* the caller keeps it up to date */
    struct qres_buffer begun; /* a line whose end is to come */
    struct qres_buffer title; /* the last line without numbers */
    struct qres_buffer named; /* the one that has the names in use */
    struct qres_buffer head;  /* "time,r,b" of the table, if columns != 0 */
    struct qres_buffer row;
    size_t columns;  /* of the program's own cells */
    char separator;  /* ' ': any blanks */
    bool has_commas; /* 1,5 is one and a half, and is put as 1.5 */
    bool has_time;   /* the first cell of each line, as `time_format` says */
    char time_format[QRES_MOMENT_FORMAT_SIZE];
    bool is_fresh; /* no row came since the title */
    bool is_kept;  /* the title was put as text */
    /* The line that ends next lacks its start or its end, so it is text. */
    bool is_fragment;

    /*
     * A line begins with a name, as "north 21.5": names that speak at a time
     * share a row. It ends when one of them speaks again, or has another time
     * of its own; else with lines_settle, but for lines that `come_again`
     * after a kill: what they become must not depend on clocks.
     */
    bool by_name;
    bool come_again;
    struct tick tick;
    struct qres_buffer pair_names; /* of the line in hand, see pairs.h */
    struct qres_buffer pair_values;
    bool has_pairs;   /* so had the last row */
    uint64_t read;    /* bytes */
    uint64_t line_at; /* where the line in hand began */
    uint64_t row_at;  /* where the first one of the tick did */
    uint64_t texts;   /* put since then */
};

/*
 * Takes bytes, cut anywhere, and puts the rows that are whole. `time` is what
 * rows without a time of their own get. QRES_E_MEMORY, or what `put` said.
 */
QRES_MUST_CHECK int lines_take(struct lines *lines, const char *bytes,
                               size_t size, const char *time);
/*
 * Nothing came for a while, or will come: a title without rows is text, and
 * with `is_end` a line without its end is whole.
 */
QRES_MUST_CHECK int lines_settle(struct lines *lines, bool is_end,
                                 const char *time);
/* The row that is begun is whole. */
QRES_MUST_CHECK int lines_end_row(struct lines *lines);
/* Bytes at the end that no row stands for yet. */
uint64_t lines_waiting(const struct lines *lines);
/*
 * Takes the next cell off a line, which ends as NULL; false behind the last
 * one. ' ' stands for any blanks.
 */
bool lines_next_cell(struct qres_cell *line, char separator,
                     struct qres_cell *cell);
/* Puts a cell of CSV: between quotes where it needs them. */
int lines_put_cell(struct qres_buffer *out, struct qres_cell cell);
size_t lines_count_cells(struct qres_cell line, char separator);
/*
 * A row's own time, in seconds since 1970; false if it has none that can be
 * read.
 */
bool lines_time(const struct lines *lines, struct qres_cell row,
                int64_t *time_s);
void lines_free(struct lines *lines);

#endif
