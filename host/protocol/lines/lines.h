/*
 * lines.h: turns the lines that a program prints into rows of tables.
 *
 * Module: protocol/lines. A line is a JSON object, key=value words, or cells
 * with the delimiter and header that dialect_line.h detects. A header may begin
 * another table at any time. Lines that fit no table are kept as text.
 */
#ifndef QRES_INGEST_LINES_H
#define QRES_INGEST_LINES_H

#include <stdbool.h>

#include "dialect_line.h"
#include "row_time.h"
#include "tick.h"

#define LINE_MOST        65536 /* bytes; longer ones are cut into several */
#define HEADER_LINES_MAX 8     /* above a row, among which names are sought */

/*
 * A row as CSV, without its line ending; quoted cells may contain line breaks,
 * but `head` has none. A result other than 0 stops the parser.
 */
typedef int lines_put(void *context, bool is_text, struct qres_cell head,
                      struct qres_cell row);

/* A message for the log: the stored column names were kept, or replaced. */
typedef void lines_notify(void *context, const char *message);

/* Where the next line ends; offsets count from the start of that line. */
struct line_framing {
    size_t scanned;
    size_t first_break; /* inside a quoted cell, if breaks != 0 */
    size_t last_break;
    unsigned breaks;
    bool ends_in_lf; /* the last line did, so a CR alone is part of a cell */
    bool is_old;     /* the quote was already open at the last tick */
};

/* The lines since the last row: titles, names, units. */
struct header_lines {
    struct {
        struct qres_buffer text;
        uint64_t offset; /* in the input */
    } line[HEADER_LINES_MAX];
    size_t count;
    size_t kept; /* the first ones, which need not be put as text any more */
    /* The last one may as well be a row; the next line or a timeout decides. */
    bool is_held;
    bool is_old; /* it was already held at the last tick */
    enum qres_line_kind held_kind;
    char held_time[40];
};

/* Zeroed, but for the first two, is a start. */
struct lines {
    lines_put *put;
    void *context;
    struct row_clock clock;   /* the caller keeps it up to date */
    struct qres_buffer begun; /* a line whose end is to come */
    struct line_framing framing;
    struct header_lines above;
    struct qres_buffer named;  /* the line that has the names in use */
    struct qres_buffer sample; /* the first row of the table */
    struct qres_buffer head;   /* "time,r,b" of the table, if columns != 0 */
    struct qres_buffer row;
    size_t columns;    /* of the program's own cells */
    uint8_t separator; /* may be QRES_BLANKS */
    bool has_commas;   /* 1,5 is one and a half, and is put as 1.5 */
    bool has_time;     /* the first cell of each line, as `time_format` says */
    char time_format[QRES_MOMENT_FORMAT_SIZE];
    bool is_below_names; /* the text being put is a units row or the like */
    /* The line that ends next lacks its start or its end, so it is text. */
    bool is_fragment;

    /* The head of the stream's last file, if any; see table_start.c. */
    struct qres_buffer stored;
    struct qres_buffer stored_numeric; /* its names of numeric columns */
    lines_notify *notify;              /* may be NULL */
    bool is_resumed;   /* the input begins in the middle of a file */
    unsigned notified; /* a bit for each notice, which is given once */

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
    struct qres_buffer time_key; /* the last first key that had a timestamp */
    bool has_pairs;              /* so had the last row */
    bool is_json;                /* the last row was an object */
    bool has_quoted_strings;     /* any object had one; see pairs.h */
    uint64_t read;               /* bytes */
    uint64_t line_at;            /* where the line in hand began */
    uint64_t row_at;             /* where the first one of the tick did */
    uint64_t texts;              /* put since then */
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
/* A datagram, request or file has ended; its last line needs no ending. */
QRES_MUST_CHECK int lines_end_input(struct lines *lines, const char *time);
/* The row that is begun is whole. */
QRES_MUST_CHECK int lines_end_row(struct lines *lines);
/* Whether the quoted cells of the row being put are strings. */
static inline bool lines_quotes_strings(const struct lines *lines) {
    return lines->is_json && lines->has_quoted_strings;
}
/* Bytes at the end that no row stands for yet. */
uint64_t lines_waiting(const struct lines *lines);
/*
 * Sets the head of the stream's last file and the names of its `numeric`
 * columns. If the input is a `part` of the stream (else NULL), its columns are
 * those that begin with "part.".
 */
QRES_MUST_CHECK int lines_know_stored(struct lines *lines,
                                      struct qres_cell head,
                                      struct qres_cell numeric,
                                      const char *part);
/*
 * Appends the header line that lines_resume needs to continue before the
 * waiting bytes. It has no line break, and is empty if there is none.
 */
QRES_MUST_CHECK int lines_save_names(const struct lines *lines,
                                     struct qres_buffer *out);
QRES_MUST_CHECK int lines_resume(struct lines *lines, struct qres_cell names);
/*
 * A row's own time, in seconds since 1970; false if it has none that can be
 * read.
 */
bool lines_time(const struct lines *lines, struct qres_cell row,
                int64_t *time_s);
void lines_free(struct lines *lines);

#endif
