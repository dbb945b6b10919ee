/*
 * table_union.h: joins tables with different columns into one.
 *
 * Module: text/codec. A logger writes a file a day, and now and then its header
 * changes. Columns are known by their names: a union has all of them, and a
 * table that lacks one has empty cells there.
 *
 *   each table -> union_look -> union_settle -> each table -> union_feed
 *
 * A table is looked at whole before any of it is taken in, so that one that
 * does not fit leaves nothing behind.
 */
#ifndef QRES_HOST_TABLE_UNION_H
#define QRES_HOST_TABLE_UNION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "text_table.h"

struct fault;

#define QRES_UNION_START_MAX 80 /* bytes kept of a table's first row */

/* What some of the tables share: head, separator and columns. */
struct qres_union_layout {
    struct qres_dialect dialect; /* with the names of all of its header rows */
    struct qres_dialect first; /* of the first one; zeroed if all rows fit it */
    struct u32_array columns;  /* in the union */
    struct cell_array headings; /* the header row, then the rows of units */
};

struct qres_union_column {
    uint32_t layout; /* that named it, as its column `index` */
    uint32_t index;
    uint8_t unit; /* in its cells; see number_text.c */
};

struct qres_union {
    struct qres_head_choice choice; /* set it before the first table */
    /* The caller's: all names but these match in any case. NULL: none do. */
    const struct column_union *distinct;
    bool has_ignored_case;
    bool has_only_rows; /* below the next table's header, as in JSON */
    ARRAY(struct qres_union_column) columns; /* in order of appearance */
    struct column_union names; /* of these; empty without a header row */
    struct u32_array order;    /* of the columns in the joined rows */
    ARRAY(struct qres_union_layout) layouts;
    uint32_t recent;   /* the layout of the last table that went in */
    uint32_t titled;   /* the layout that gives the head */
    uint8_t separator; /* of the union */
    uint8_t mark;      /* of decimals: '.' or ','; 0: none met */
    bool crlf;         /* rows of the union end so */
    bool fixed;        /* no column may come to it */
    uint32_t source;   /* the column for the source, or COLUMN_NONE */
};

/* What is kept of a table that went in. */
struct qres_union_part {
    uint64_t rows;
    /* The caller's: by column of the union, for those that the table lacks. */
    struct cell_array constants;
    uint32_t layout;
    uint32_t head_size;     /* bytes before its first row */
    uint32_t kept_head_end; /* of header lines that stay as rows; or 0 */
    bool is_empty;          /* it has no columns, and brings nothing */
    bool is_clean;          /* its rows may stay as they are spelled */
    bool is_truncated; /* its last line is unfinished, and becomes a comment */
    bool has_only_rows;
    bool drops_notes; /* other text around a repeated header row */
    bool has_known_names;
    uint8_t start_size;
    uint8_t start[QRES_UNION_START_MAX]; /* of its first row */
};

/*
 * Begins with the columns of a table that is there already; others that have
 * no more than these may follow. Without it, a zeroed union is empty.
 */
QRES_MUST_CHECK int qres_union_begin(struct qres_union *table,
                                     const struct qres_dialect *dialect);
/*
 * Reads a table to its end and takes its columns in.
 *
 *   part   out  what to feed it by
 *   fault  out  on QRES_E_DATA
 *
 * Returns 0, QRES_E_DATA if the table does not fit or what `read` returned:
 * then the union is as it was. QRES_E_MEMORY leaves one to be freed.
 */
QRES_MUST_CHECK int qres_union_look(struct qres_union *table,
                                    qres_table_read *read, void *context,
                                    struct qres_union_part *part,
                                    struct fault *fault);
/*
 * All tables were looked at. `source` names one more column, which tells where
 * a row is from; empty: there is none. QRES_E_ARG if a column has that name; in
 * a union that began with a table, if none has.
 */
QRES_MUST_CHECK int qres_union_settle(struct qres_union *table,
                                      struct qres_cell source);
/* What stands before the first row. */
QRES_MUST_CHECK int qres_union_head(const struct qres_union *table,
                                    struct qres_buffer *out);
/* The same as the dialect of the union's text, whose head is `head`. */
QRES_MUST_CHECK int qres_union_dialect(const struct qres_union *table,
                                       const struct qres_buffer *head,
                                       struct qres_dialect *dialect);
/*
 * Whether the tables, in this order, begin at later and later times; `at` is
 * the first that does not. True as well where no column has times.
 *
 *   parts  in  [count]
 */
QRES_MUST_CHECK int
qres_union_is_ascending(const struct qres_union *table,
                        const struct qres_union_part *const *parts,
                        size_t count, bool *is_ascending, size_t *at);
void qres_union_free(struct qres_union *table);

/* ---- rows of one table, as the union has them -------------------------- */

struct qres_union_feed;

/* `source`: the text of the source's cell. Close the feed after errors too. */
QRES_MUST_CHECK int qres_union_feed_open(struct qres_union_feed **feed,
                                         const struct qres_union *table,
                                         const struct qres_union_part *part,
                                         struct qres_cell source,
                                         qres_table_read *read, void *context);
/* Like qres_table_read: *got = 0 means the end. */
QRES_MUST_CHECK int qres_union_feed_read(struct qres_union_feed *feed,
                                         uint8_t *out, size_t size,
                                         size_t *got);
void qres_union_feed_close(struct qres_union_feed *feed);

/* Whether a line that is not a row is blank, a rule or in the preamble. */
bool qres_union_is_filler(const struct qres_dialect *dialect,
                          struct qres_cell line);

#endif
