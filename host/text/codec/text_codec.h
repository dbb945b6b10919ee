/*
 * text_codec.h: encodes and restores whole text tables and arrays.
 *
 * Module: text/codec. JSON and space-aligned text are first rewritten as
 * delimited rows. The module also infers the logical type of each column,
 * and combines rows with different columns into one table. Such rows come from
 * a text with repeated headers and optional cells, or from joined tables.
 */
#ifndef QRES_HOST_TEXT_CODEC_H
#define QRES_HOST_TEXT_CODEC_H

#include <stdbool.h>

#include "base_collections.h"
#include "base_io.h"
#include "base_json.h"
#include "qres/base.h"
#include "qres/file.h"
#include "text_csv.h"
#include "text_number.h"

/* ==== Layout format (layout_format.c) ===================================== */

/*
 * The stored form of a table whose rows differ in layout. Spec: spec/table.md
 * 8.4.
 *
 * The stored table has every column in every row, and one more column that
 * records which cells the row had, in which order, and the lines before it.
 */

/* Parsed layout cell. */
struct qres_row_layout {
    uint32_t cells;          /* in the original row */
    struct u32_array order;  /* the column of each cell */
    struct qres_cell before; /* escaped text that precedes the row */
};

/* The parameters of the rewrite. */
struct qres_layout_record {
    uint8_t separator;
    uint32_t columns; /* without the layout column */
    /* uint32_t: bytes of the stored preamble to copy and to skip, in turn */
    struct u32_array edits;
};

QRES_MUST_CHECK int
qres_layout_record_pack(const struct qres_layout_record *record,
                        struct qres_buffer *out);
QRES_MUST_CHECK int qres_layout_record_unpack(struct qres_layout_record *record,
                                              struct qres_reader *reader);

/* Zeroed before the first call. */
struct qres_layout_restorer {
    size_t edit;   /* index of the current edit of the preamble */
    uint32_t done; /* bytes of it */
    struct span_array spans;
    struct qres_row_layout layout;
};

/*
 * Removes the complete rows from `stored` and appends their original text to
 * `out`. With `is_end`, no more text follows. QRES_E_DATA for an invalid row.
 */
QRES_MUST_CHECK int qres_layout_restore(struct qres_layout_restorer *restorer,
                                        const struct qres_layout_record *record,
                                        struct qres_buffer *stored, bool is_end,
                                        struct qres_buffer *out);
void qres_layout_restorer_free(struct qres_layout_restorer *restorer);

/* ==== Layout columns (layout_columns.c) =================================== */

/* The union of the columns that a text's header rows name. */

/* A line and its cells. */
struct qres_split_line {
    struct qres_cell text; /* with its ending */
    struct qres_row row;
    uint32_t filled; /* cells up to the last one that is not empty */
    struct span_array spans;
};

struct qres_layout_column {
    uint32_t unit;    /* in `units` */
    uint8_t form;     /* enum qres_cell_form of most cells; EMPTY: unknown */
    uint8_t decimals; /* that every sampled number has, or 0 */
    uint8_t size;     /* of the shortest sampled timestamp, or 0 */
};

struct qres_layout_columns {
    const struct qres_dialect *dialect;
    struct column_union names;
    ARRAY(struct qres_layout_column) list;
    struct name_table units;
    uint32_t first_count; /* columns of the first header row */
    uint32_t limit;       /* no column is added beyond this count */
    bool has_units;       /* a units row follows the first header row */
    bool has_values;      /* a column contains numbers or timestamps */
    /*
     * A column, and one that replaces it in a later header row but differs only
     * in case, spacing or the form of its letters. Both 0: none.
     */
    uint32_t similar[2];
};

/*
 * The dialect of the table that has all the columns and, if `record` is not
 * NULL, the layout column. The caller frees both, also after an error.
 */
QRES_MUST_CHECK int
qres_layout_columns_dialect(const struct qres_layout_columns *columns,
                            struct qres_dialect *dialect,
                            struct qres_layout_record *record);
void qres_layout_columns_free(struct qres_layout_columns *columns);

/* ==== Layout tracker (layout_tracker.c) =================================== */

/*
 * Classifies the lines below a table's first header row.
 *
 * A line without values is held until the next data row shows whether it was
 * part of a repeated header. Every line is reported once, in order.
 */

enum qres_tracked_kind {
    QRES_TRACKED_ROW, /* `line` has its cells, and `order` their columns */
    QRES_TRACKED_BLANK,
    QRES_TRACKED_HEAD,      /* a repeated header row, its preamble or units */
    QRES_TRACKED_UNMATCHED, /* below a header row with too many columns */
    QRES_TRACKED_MALFORMED
};

typedef int qres_tracked_report(void *context, enum qres_tracked_kind kind,
                                struct qres_cell text);

/* The caller zeroes it, opens and samples `columns`, and sets `report`. */
struct qres_layout_tracker {
    struct qres_layout_columns columns;
    qres_tracked_report *report;
    void *context;
    bool expects_units; /* so unknown words are not a header row */

    struct qres_split_line line;
    struct u32_array order; /* the column of each cell */
    uint32_t headers;       /* repeated header rows so far */
    uint32_t key;           /* position of a cell that has a value in rows */
    bool is_unmatched;      /* `order` is incomplete */

    struct qres_buffer held;  /* per line: uint32_t size, text */
    struct qres_buffer names; /* the best header row among them; or empty */
    struct qres_buffer units; /* the line below it; or empty */
    bool is_certain; /* it has enough known names to need no confirmation */
    struct qres_split_line split_names;
    struct qres_split_line split_units;

    /* Size of the last cell of the latest row with so many cells, plus 1. */
    struct qres_buffer last_sizes;
};

/* Whether a malformed row is blank or repeats a header, and so has no data. */
bool qres_layout_is_filler(const struct qres_dialect *dialect,
                           struct qres_cell line);

/* ==== Layout guard (layout_guard.c) ======================================= */

/*
 * Notices repeated header rows and short rows in row groups.
 *
 * It reads one cell of each ordinary row, so that a table with one layout
 * needs no pass of its own.
 */

/* Zeroed before it is opened. */
struct qres_layout_guard {
    struct qres_layout_tracker tracker;
    bool is_sampled;
    bool differs;       /* a header row repeats, or a row has other cells */
    uint64_t misplaced; /* rows whose cells are not in the first order */
    uint64_t first_misplaced; /* its row number, from 1 */
    uint64_t ragged;   /* rows that lack last cells or end in delimiters */
    bool is_truncated; /* the last line lacks cells and a line ending */
    bool is_exposed;   /* readers would split one of them all the same */

    /* Unless NULL, receives every line; `line` is not split for a header. */
    int (*visit)(void *context, enum qres_tracked_kind kind,
                 const struct qres_split_line *line);
    void *context;
    uint64_t offset; /* of that line; the caller sets that of the first */
    struct qres_cell tracked; /* the line that the tracker reported last */

    struct qres_row_reader *group;
    uint64_t group_start; /* rows in earlier groups */
    uint64_t next;        /* the row that is reported next */
};

/* The dialect must outlive the guard, and the guard must not move. */
QRES_MUST_CHECK int qres_layout_guard_open(struct qres_layout_guard *guard,
                                           const struct qres_dialect *dialect);
/* Marks the group's header lines and misplaced rows as malformed rows. */
QRES_MUST_CHECK int qres_layout_guard_check(struct qres_layout_guard *guard,
                                            struct qres_row_reader *group);
/* Checks a whole text, including its preamble. */
QRES_MUST_CHECK int qres_layout_guard_scan(struct qres_layout_guard *guard,
                                           qres_table_read *read,
                                           void *context);
void qres_layout_guard_close(struct qres_layout_guard *guard);

/* ==== Layout converter (layout_converter.c) =============================== */

/*
 * Puts the cells of each row under the names of a union. Spec: spec/table.md
 * 8.4.
 */

/* The caller zeroes it and sets rows.read and rows.context. */
struct qres_layout_converter {
    struct qres_row_reader rows;
    struct qres_layout_tracker tracker;
    uint64_t row_count;
    uint64_t malformed; /* lines, without the next */
    uint64_t unmatched; /* lines below a header row with an unknown column */

    bool may_drop;             /* a header that changes nothing */
    struct u32_array initial;  /* the order that it would have */
    struct qres_buffer before; /* lines that precede the next row */
    struct qres_buffer runs;   /* the tracker's order, as stored */
    uint32_t runs_header;      /* tracker.headers + 1 when it was made */
    struct u32_array places;   /* the position of each column */
    struct qres_buffer out;
    size_t used;       /* bytes of `out` that were returned */
    bool is_last_line; /* of the current group */
    bool is_ended;
};

/*
 * For the text that a guard has scanned. Skips the preamble, and returns
 * `head` in its place unless that is NULL.
 */
QRES_MUST_CHECK int
qres_layout_converter_open(struct qres_layout_converter *converter,
                           const struct qres_layout_columns *columns,
                           const struct qres_buffer *head);
/*
 * For text that continues a stored table, whose final text is `last`. The text
 * may have a header after its first `skip` bytes.
 */
QRES_MUST_CHECK int
qres_layout_converter_resume(struct qres_layout_converter *converter,
                             const struct qres_dialect *stored,
                             struct qres_cell last, size_t skip);
/* A qres_table_read whose context is the converter. */
int qres_layout_converter_read(void *context, uint8_t *out, size_t size,
                               size_t *got);
void qres_layout_converter_close(struct qres_layout_converter *converter);

/* ==== Joined tables (union.c) ============================================= */

/*
 * The rows of many tables with like columns as one table. A logger writes a
 * file a day, and now and then its header changes. Columns are known by their
 * names: a union has all of them, and a table that lacks one has empty cells
 * there.
 *
 *   each table -> union_look -> union_settle -> each table -> union_feed
 *
 * A table is looked at whole before any of it is taken in, so that one that
 * does not fit leaves nothing behind.
 */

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
    bool is_titled;    /* other lines above its header than the union has */
    bool is_truncated; /* its last line is incomplete, and is dropped */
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

/* ==== Array (array.c) ===================================================== */

/*
 * Arrays of samples: raw interleaved bytes and NumPy files. Spec: spec/table.md
 * 5.
 *
 * Samples are little-endian and interleaved: row by row, one sample a
 * channel. A NumPy array of one dimension is one channel, of two
 * dimensions rows by channels. Big-endian and Fortran-order files are converted
 * to that layout, and back when they are restored.
 */

#define QRES_ARRAY_HEAD_MAX (1u << 16) /* bytes of a NumPy header */
/* The first format version with big-endian and Fortran-order arrays. */
#define QRES_ARRAY_FORMAT_LAYOUTS QRES_FORMAT(1, 2)

struct qres_array {
    enum qres_type type;
    uint32_t channels;
    uint64_t rows;           /* as the header says; raw: 0, until the end */
    bool flat;               /* NumPy: one dimension, "(rows,)" */
    bool is_big_endian;      /* NumPy: the file's byte order */
    bool is_fortran;         /* NumPy: the file is column-major */
    struct qres_buffer head; /* NumPy: the header's bytes as they are */
};

/*
 * Reads the header of a NumPy file (versions 1 to 3) from its first bytes.
 *
 *   array    out              to be freed with qres_array_free
 *   data     in   [size]      at least QRES_ARRAY_HEAD_MAX bytes, or all
 *   problem  out  may be NULL  a sentence for people; set on an error
 *
 * Returns 0, or
 *   QRES_E_DATA   no NumPy file, or a malformed header
 *   QRES_E_RANGE  a type without numbers, more than two dimensions or
 *                 QRES_COLUMNS_MAX channels
 *   QRES_E_MEMORY
 */
QRES_MUST_CHECK int qres_array_read_npy(struct qres_array *array,
                                        const uint8_t *data, size_t size,
                                        const char **problem);
/*
 * Appends a version 1 header for type, layout and shape, as NumPy writes
 * it: padded to a multiple of 64 bytes.
 */
QRES_MUST_CHECK int qres_array_write_npy(const struct qres_array *array,
                                         struct qres_buffer *out);
/* The array as bytes, and back with its header byte for byte; without head
 * it is raw. Unpack: QRES_E_DATA, QRES_E_END or QRES_E_LIMIT. */
QRES_MUST_CHECK int qres_array_pack(const struct qres_array *array,
                                    struct qres_buffer *out);
QRES_MUST_CHECK int qres_array_unpack(struct qres_array *array,
                                      const uint8_t *data, size_t size);
void qres_array_free(struct qres_array *array);

/* Bytes of one row. */
size_t qres_array_row_size(const struct qres_array *array);
/* Whether the file's layout differs from little-endian rows. */
bool qres_array_is_converted(const struct qres_array *array);
/* Converts samples to or from the file's byte order, in place. */
void qres_array_swap_bytes(const struct qres_array *array, uint8_t *samples,
                           size_t size);

/* ==== Column role (column_role.c) ========================================= */

/*
 * What the name of a column says about its numbers. A meter reading, a serial
 * number and a Unix time can have the same digits, so only the name tells them
 * apart.
 */

enum qres_column_role {
    QRES_ROLE_NEUTRAL, /* no name, or one that says nothing */
    QRES_ROLE_TIME,
    QRES_ROLE_QUANTITY, /* a counter, a duration or another measurement */
    QRES_ROLE_CODE,     /* an identifier or a status */
    QRES_ROLE_COORDINATE
};

/*
 * `counts_seconds`: as Unix times, the numbers would be seconds. Below a name
 * such as "time_ms" they are then an uptime of some weeks.
 */
enum qres_column_role qres_column_role(struct qres_cell name,
                                       bool counts_seconds);
/* The same for a column of a table. */
enum qres_column_role qres_column_role_in(const struct qres_dialect *dialect,
                                          uint32_t column, bool counts_seconds);

/* Whether the name is surely that of an identifier, such as "site_no". */
bool qres_column_is_identifier(struct qres_cell name);

/* Writes "rx_time" and "rxTime" as " rx time ". Returns the length. */
#define QRES_COLUMN_WORDS_SIZE 256
size_t qres_column_words(struct qres_cell name,
                         char words[QRES_COLUMN_WORDS_SIZE]);

/* ==== JSON layout (json_layout.c) ========================================= */

/*
 * A fast path for JSON lines that differ only in their values. Most lines
 * repeat the keys and spacing of an earlier one. If that line was restored from
 * its cells, such a line will be too, so it needs neither a search for its keys
 * nor a trial restoration.
 */

struct qres_rewrite;

/* Zeroed, it matches no line. */
struct qres_json_layout {
    struct qres_buffer line;
    ARRAY(struct layout_leaf)
    leaves;             /* where its values are, and their columns */
    uint32_t last_tabs; /* after the last value's cell */
    uint32_t misses;
    bool is_nested;      /* so an object is not a value */
    bool expands_values; /* so an array is not restored from a plain copy */
};

/* ==== JSON rows (json_rows.c) ============================================= */

/*
 * Finds the cells of a JSON object that is a malformed row. Spec: spec/table.md
 * 8.6. An object with a new key, or with an order or spacing that the rewrite
 * record lacks, is stored verbatim. Readers still return the members that are
 * columns.
 */

/*
 * Finds the cells of a malformed row.
 *
 *   text   out  replaced by the text that the spans refer to
 *   spans  out  [dialect->columns]  empty for an absent member
 *
 * Returns QRES_E_RANGE unless the dialect has a json_depth and the row is one
 * complete object. QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_json_row_cut(const struct qres_dialect *dialect,
                                      struct qres_cell row,
                                      struct qres_buffer *text,
                                      struct qres_span *spans);

/* ==== Rewriting as rows (rewrite.c) ======================================= */

/*
 * Texts that are tables in another spelling, as lines with tabs. Spec:
 * spec/table.md 8.
 *
 * Columns cut by runs of spaces, lines of JSON and lines that end in CR become
 * a text that is a table to everybody else in this room: its cells have tabs
 * between them. Each line comes back byte for byte; one that would not is
 * taken as it is.
 */

enum qres_rewrite_kind {
    QRES_REWRITE_BYTES, /* lines stay as they are */
    QRES_REWRITE_SPACES,
    QRES_REWRITE_JSON,
    QRES_REWRITE_LAYOUT = 4 /* layout_converter.c produces its rows */
};
#define QRES_REWRITE_KINDS 3

/* What stands before a cell, or behind the last one; or a key. */
struct qres_gap {
    struct qres_span text; /* in struct qres_rewrite.texts */
    uint32_t edge;         /* characters from the start of the line */
    uint8_t side;
};

struct qres_rewrite {
    uint8_t kind;
    bool swaps; /* CR and LF change places */
    bool wide;  /* spaces: a single one is a part of its cell */
    /* JSON: each key is a path, with tabs between its parts. */
    bool nested;
    bool has_bom;  /* a byte order mark precedes the first line */
    bool is_array; /* JSON: the objects are elements of an array */
    uint8_t layer; /* enum text_layer, which the caller applies */
    uint32_t columns;
    uint32_t keys;           /* columns, but for one that says their order */
    uint32_t order_count;    /* more than that of the columns */
    struct u32_array orders; /* [order_count][keys] columns */
    struct qres_layout_record layout;
    struct qres_buffer texts;
    ARRAY(struct qres_gap) gaps; /* [marks or 1, and keys] */
    struct qres_buffer envelope; /* the text before and after the elements */
    uint32_t opening_size;       /* of the part before them */
    /* Of the JSON text that is being read; not stored. */
    bool crlf;
    bool has_commas; /* after most of its lines */
    uint64_t rows_from;
    uint64_t rows_end;
};

/* Kinds in a record, besides those of enum qres_rewrite_kind. */
#define QRES_KIND_NESTED_JSON  3
#define QRES_KIND_ARRAY        5
#define QRES_KIND_NESTED_ARRAY 6

static inline bool qres_kind_is_array(unsigned kind) {
    return kind == QRES_KIND_ARRAY || kind == QRES_KIND_NESTED_ARRAY;
}

/* The json_depth of the dialect that goes with a kind of record. */
static inline uint8_t qres_kind_json_depth(unsigned kind) {
    return kind == QRES_KIND_NESTED_JSON || kind == QRES_KIND_NESTED_ARRAY
               ? JSON_DEPTH_MAX
               : kind == QRES_REWRITE_JSON || kind == QRES_KIND_ARRAY;
}

/*
 * Finds out whether a text is such a table, and more so than by the dialect
 * that was found for it; `whole`: nothing follows. *found is false if it is
 * none, and then there is nothing to free.
 */
QRES_MUST_CHECK int qres_rewrite_detect(struct qres_rewrite *rewrite,
                                        const struct qres_dialect *dialect,
                                        struct qres_cell text, bool whole,
                                        bool *found);
QRES_MUST_CHECK int qres_rewrite_pack(const struct qres_rewrite *rewrite,
                                      struct qres_buffer *out);
/* The lowest format version whose readers know this rewrite. */
uint16_t qres_rewrite_format(const struct qres_rewrite *rewrite);
/* QRES_E_DATA, QRES_E_END, QRES_E_LIMIT or QRES_E_VERSION. */
QRES_MUST_CHECK int qres_rewrite_unpack(struct qres_rewrite *rewrite,
                                        const uint8_t *data, size_t size);
/* The layer of a packed rewrite, which may be empty. */
static inline uint8_t qres_rewrite_layer(const uint8_t *data, size_t size) {
    return size >= 2 && data[0] >> 7 != 0 ? data[1] : 0;
}
void qres_rewrite_free(struct qres_rewrite *rewrite);

/* ---- a stream of text ------------------------------------------------ */

struct qres_rewriter {
    const struct qres_rewrite *how;
    bool back;       /* from lines with tabs to the text as it was */
    bool skip_names; /* the text goes on a table: no line of names is made */
    bool one_way;    /* the text need not come back */
    bool begun;      /* the line of names is done, if there is one */
    bool passes;     /* in the rest of a line that is as it was */
    struct qres_buffer rest; /* of a line whose end is to come */
    struct qres_buffer line;
    struct cell_array cells; /* of a JSON line */
    struct qres_json_layout layout;
    struct qres_dialect names; /* one way: for qres_json_row_cut */
    /* of an array */
    struct qres_json_elements elements;
    uint64_t offset;
    bool has_lines; /* after the names */
    struct qres_layout_restorer restorer;
    /* of qres_rewriter_read */
    struct qres_buffer ready;
    size_t given;
    bool is_ended;
};

/* Appends to `out` what comes of these bytes. */
QRES_MUST_CHECK int qres_rewriter_put(struct qres_rewriter *rewriter,
                                      const uint8_t *text, size_t size,
                                      struct qres_buffer *out);
/* The same for the last line if it has no ending. */
QRES_MUST_CHECK int qres_rewriter_end(struct qres_rewriter *rewriter,
                                      struct qres_buffer *out);
/* Reads the rewritten text of a source, like qres_table_read. */
QRES_MUST_CHECK int qres_rewriter_read(struct qres_rewriter *rewriter,
                                       qres_table_read *read, void *context,
                                       uint8_t *out, size_t size, size_t *got);
void qres_rewriter_free(struct qres_rewriter *rewriter);

/* CR and LF change places. */
void qres_rewrite_swap(uint8_t *text, size_t size);

/* ---- for the kinds --------------------------------------------------- */

/* The next cell of a line; false behind the last. */
bool qres_rewrite_cell(struct qres_cell line, size_t *at,
                       struct qres_cell *cell);

/* The line that has the byte *at, without its ending; *at is then behind it. */
struct qres_cell qres_rewrite_line(struct qres_cell text, size_t *at);

/* The key or path of a column, with its quotes. */
struct qres_cell qres_json_key(const struct qres_rewrite *rewrite,
                               uint32_t column);
void qres_json_walk(const struct qres_rewrite *rewrite, struct qres_cell line,
                    struct json_leaves *leaves);
int qres_json_cut(struct qres_rewriter *rewriter, struct qres_cell line,
                  struct qres_buffer *out);
int qres_json_join(struct qres_rewriter *rewriter, struct qres_cell line,
                   struct qres_buffer *out);
/* The dialect of the lines with tabs; to be freed, also after an error. */
QRES_MUST_CHECK int qres_json_dialect(const struct qres_rewrite *rewrite,
                                      struct qres_dialect *dialect);
/* A cell as the value it was. */
QRES_MUST_CHECK int qres_json_value(struct qres_cell cell,
                                    struct qres_buffer *out);

/* ==== JSON survey (json_survey.c) ========================================= */

/*
 * Reads a whole JSON text to find its objects and all keys. Spec: spec/table.md
 * 8.2, 8.3 and 8.5. Columns are fixed before the first row, but a key may first
 * appear in the last one.
 */

/* Fills `out` from `offset` on, unless the text ends. */
typedef int qres_json_read(void *context, uint64_t offset, uint8_t *out,
                           size_t size, size_t *got);

struct qres_json_survey {
    qres_json_read *read;
    void *context;
    struct qres_cell start; /* the first bytes of the text */
    bool keeps_objects;     /* inner objects are cells, not columns */
    bool forces_nesting;    /* they are columns, however many keys they have */
    bool ignores_arrays;
    bool expects_array; /* even one of a single object, on a single line */
    bool prefers_lines; /* a single line with an object is not an envelope */
    /* Results; NULL if there is nothing to report. */
    const char *refusal; /* why the text is not a table */
    const char *warning; /* why the table lacks a part of the text */
    bool drops_objects;  /* the warning is about a truncated or second array */
    bool is_document;    /* the text is JSON throughout, but not JSON Lines */
    bool exceeds_limit;  /* the refusal is not a question of the format */
};

/* Whether a text needs a survey, given what qres_rewrite_detect found. */
bool qres_json_needs_survey(const struct qres_rewrite *rewrite,
                            struct qres_cell start);
/*
 * Replaces the result of qres_rewrite_detect (`rewrite` and *found) by one that
 * has all keys, and clears it if the text exceeds a limit. Reads the text up to
 * three times. Returns QRES_E_MEMORY or an error of `read`.
 */
QRES_MUST_CHECK int qres_json_survey(struct qres_json_survey *survey,
                                     struct qres_rewrite *rewrite, bool *found);

/* ==== Logical types (meaning.c) =========================================== */

/*
 * What a column means, whatever way its text is coded. A shape says how a text
 * is spelled by the fewest bits: its prefix may be a name, its comma may part
 * thousands, and its missing text may be any text that comes often. What the
 * column *is* to a person is decided here, from all of its cells, and asked for
 * here by all who print, round or export. What is doubtful is text.
 *
 *   groups or cells -> clues to each column -> meaning -> values
 */

enum qres_meaning_kind {
    QRES_MEANING_EMPTY, /* no cell has a value */
    QRES_MEANING_TEXT,
    QRES_MEANING_INTEGER, /* within 64 bits */
    QRES_MEANING_REAL,
    QRES_MEANING_TIME
};

/* Of a column, for the whole table. */
struct qres_meaning {
    uint8_t kind;
    uint8_t unit;      /* of numbers; see qres_meaning_unit */
    uint8_t digits;    /* TIME, epoch: it counts 10^-digits s */
    bool comma;        /* the decimal mark is ',', and points part thousands */
    bool epoch;        /* TIME: a number, counted from 1970 */
    bool mixed;        /* TEXT: numbers, and words between them */
    bool exact;        /* numbers that name something: rounding would harm */
    bool has_fraction; /* epoch: the numbers have decimals */
    bool is_ungrouped; /* neither '.' nor ',' separates thousands */
    bool is_unit_rare; /* few cells have `unit`, but the name ends in it */
    bool is_padded;    /* TEXT: numbers, but for their leading zeros */
    bool is_declared;  /* by the user; cells that do not fit are not numbers */
    /* TEXT of JSON strings that spell numbers: INTEGER or REAL; else 0. */
    uint8_t spelled_kind;
};

/* "text", "integer", "real", "time" or "empty". */
const char *qres_meaning_name(const struct qres_meaning *meaning);
/* "kWh", "%"; "" without one. */
const char *qres_meaning_unit(const struct qres_meaning *meaning);
/* Whether a cell says that there is no value: "", NA, null ... */
bool qres_meaning_is_null(const struct qres_meaning *meaning,
                          struct qres_cell cell);
/*
 * A cell's number as JSON spells it, digit by digit: `out` gets a string.
 * False if the column has no numbers, or the cell is none.
 */
bool qres_meaning_number(const struct qres_meaning *meaning,
                         struct qres_cell cell, char out[QRES_SHAPE_CELL_MAX]);
/*
 * The same for any column, text included. False as well if the cell has another
 * unit than the column, or a thousands separator that the column does not use.
 */
bool qres_meaning_convert(const struct qres_meaning *meaning,
                          struct qres_cell cell, char out[QRES_SHAPE_CELL_MAX]);
/* Whether a cell that is not a number is an ordinary marker for null. */
bool qres_meaning_is_null_marker(struct qres_cell cell);
/* Makes plain numbers of a column in the range of Unix time. */
void qres_meaning_drop_epoch(struct qres_meaning *meaning);
/* A cell's time in ns since 1970 or midnight; `shape` is that of its group. */
bool qres_meaning_time(const struct qres_meaning *meaning,
                       const struct qres_shape *shape, struct qres_cell cell,
                       int64_t *time_ns);
/* Whether the numbers of a shape are the column's, and may be rounded. */
bool qres_meaning_rounds(const struct qres_meaning *meaning,
                         const struct qres_shape *shape);

/* ---- all columns of a table --------------------------------------------- */

#define QRES_MEANING_COUNT_MAX 23

/* What was seen of a column; zeroed: nothing. */
struct qres_meaning_counts {
    uint64_t count
        [QRES_MEANING_COUNT_MAX]; /* of cells, by enum qres_meaning_count */
    uint16_t tails; /* the last decimals behind a comma, a bit each */
    uint8_t unit;   /* the most frequent one */
    uint8_t digits;
    bool is_json;
    struct qres_cell name; /* of the column, from its dialect */
    uint64_t names;        /* cells that repeat it: a header line again */
};

struct qres_meanings {
    const struct qres_dialect *dialect;
    struct qres_meaning_counts *counts; /* [dialect->columns] */
    struct qres_meaning *of;            /* [dialect->columns] */
    bool *wanted;                       /* [dialect->columns] */
    bool is_json; /* set after opening: a quoted cell is never a number */
};

/* `dialect` must outlive them. QRES_E_MEMORY; close them in any case. */
QRES_MUST_CHECK int qres_meanings_open(struct qres_meanings *meanings,
                                       const struct qres_dialect *dialect);
/*
 * Finds out which columns of a group have to be decoded, into `wanted`:
 * mostly the shape of numbers tells enough. Only the shapes are read.
 */
void qres_meanings_choose(struct qres_meanings *meanings,
                          const struct qres_table_group *group);
/*
 * Takes in a group: its side data, and the cells and pages of the columns in
 * `wanted`. QRES_E_MEMORY, or QRES_E_DATA, QRES_E_END, QRES_E_LIMIT when the
 * group is malformed.
 */
QRES_MUST_CHECK int qres_meanings_take(struct qres_meanings *meanings,
                                       const struct qres_table_group *group);
/* Puts what follows from all that was taken into `of`. */
void qres_meanings_decide(struct qres_meanings *meanings);
void qres_meanings_close(struct qres_meanings *meanings);

/* Whether a cell is a date or a time, and how it is written. */
bool qres_meaning_find_time(struct qres_cell cell, struct qres_shape *shape);
/* What a column's name says about its numbers: an id is not rounded, and a
 * version is no number. */
void qres_meaning_heed(struct qres_meaning *meaning, const uint8_t *name,
                       size_t size);

/* ==== Evidence for logical types (meaning_counts.c) ======================= */

/* What the cells of one column tell about its meaning. */

/* What is counted, in clues->count. */
enum qres_meaning_count {
    COUNT_NUMBER,
    COUNT_TIME,
    COUNT_EPOCH,
    COUNT_WORD,  /* no digit in it, and not a known missing one */
    COUNT_OTHER, /* a name with digits, a version ... */
    COUNT_DECIMALS,
    COUNT_POINT,   /* surely a decimal point, or parted by commas */
    COUNT_COMMA,   /* surely a decimal comma, or parted by points */
    COUNT_POINT_3, /* 1.237: thousands, or three decimals */
    COUNT_COMMA_3, /* 1,237 */
    COUNT_COMMA_1, /* 85,5: a decimal, or a value and its flag */
    COUNT_PADDED,  /* +0085,5 */
    COUNT_LABEL,   /* 007 */
    COUNT_BARE_E,  /* 12E4: an exponent, or a name */
    COUNT_E,
    COUNT_HUGE,   /* an integer beyond 64 bits */
    COUNT_LOOSE,  /* 12A */
    COUNT_STRING, /* "12" in JSON */
    COUNT_UNIT,
    COUNT_NO_UNIT,
    COUNT_OTHER_UNIT, /* cells outvoted by those with the column's unit */
    COUNT_HUNDREDS,   /* 950, without a mark */
    COUNT_GROUPED     /* 1.237,5 and 1,234,567: surely thousands */
};
_Static_assert(COUNT_GROUPED + 1 == QRES_MEANING_COUNT_MAX, "see meaning.h");

/* The marks of the whole table, where a column's own leave it open. */
struct qres_marks {
    uint8_t separator;
    bool points; /* a column surely has decimal points */
    bool commas;
};

/* Whether no other cells can make numbers of these any more. */
bool qres_meaning_counts_are_settled(const struct qres_meaning_counts *counts);
/* Adds what a column tells of the marks of the table. */
void qres_meaning_counts_mark(const struct qres_meaning_counts *counts,
                              struct qres_marks *marks);
void qres_meaning_counts_decide(const struct qres_meaning_counts *counts,
                                const struct qres_marks *marks,
                                struct qres_meaning *meaning);

/*
 * meanings.c: after qres_meanings_choose, does without the numbers of columns
 * that are known to have fractions, as it would in a later row group.
 */
void qres_meanings_skip_reals(struct qres_meanings *meanings,
                              const struct qres_table_group *group,
                              const struct qres_buffer *is_real);

/* ==== NumPy header ======================================================== */

/* The header of a NumPy file of any shape and type. array.c implements it. */

#define NPY_RANK_MAX 64 /* NumPy's limit */

struct npy_header {
    size_t size;    /* bytes before the elements */
    char descr[16]; /* the type, such as "<f4" */
    bool is_fortran;
    unsigned rank;
    uint64_t shape[NPY_RANK_MAX];
};

/*
 * Parses the start of a file of version 1 to 3. Returns 0, or QRES_E_DATA or
 * QRES_E_RANGE with a message in `problem`, which may be NULL.
 */
QRES_MUST_CHECK int npy_header_read(struct npy_header *header,
                                    const uint8_t *data, size_t size,
                                    const char **problem);

/* ==== Small table (small_table.c) ========================================= */

/*
 * Reduces the fixed costs of a small text table. Spec: spec/table.md 4.1 and 6.
 *
 * The preamble, the text pages and the schema can outweigh the numbers of a
 * small file. The remedies are slow or need format 1.2, so they are used only
 * where they matter.
 */

/*
 * Applies the mixing model to the first row group, which `source` has just
 * returned, and to the dialect at the end of `note`. Sets *is_mixed if any page
 * now needs format 1.2.
 */
int small_table_remix(struct qres_table_encoder *source,
                      const struct qres_table_group *group, bool is_json,
                      struct qres_buffer *note, bool *is_mixed);

/*
 * A copy of the group->columns + 1 columns without names and repeated notes, to
 * be freed; NULL if that saves little.
 */
struct qres_column *
small_table_abbreviate(const struct qres_column *columns,
                       const struct qres_table_group *group);

/* ==== Table remix (small_table.c) ========================================= */

/*
 * Encodes the text pages of a small table with the mixing model. Spec:
 * spec/table.md 4.1.
 */

/* Where the text page begins in words or, with `has_list`, in escapes. */
size_t qres_text_page_offset(const uint8_t *part, size_t size, bool has_list);

#endif
