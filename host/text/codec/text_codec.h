/*
 * text_codec.h: encodes and restores whole text tables and arrays.
 *
 * Module: text/codec. JSON and space-aligned text are first rewritten as
 * delimited rows. The module also infers the logical type of each column.
 */
#ifndef QRES_HOST_TEXT_CODEC_H
#define QRES_HOST_TEXT_CODEC_H

#include <stdbool.h>

#include "base_collections.h"
#include "base_json.h"
#include "qres/base.h"
#include "qres/file.h"
#include "text_csv.h"
#include "text_layout.h"
#include "text_number.h"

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
