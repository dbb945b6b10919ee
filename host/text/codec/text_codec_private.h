/*
 * text_codec_private.h: declarations that only this module uses.
 *
 * Module: text/codec.
 */
#ifndef QRES_HOST_TEXT_CODEC_PRIVATE_H
#define QRES_HOST_TEXT_CODEC_PRIVATE_H

#include "table_layout.h"
#include "table_union.h"

struct json_leaves;
struct qres_gap;
struct qres_json_layout;
struct qres_meaning_counts;
struct qres_meanings;
struct qres_rewrite;
struct qres_rewriter;

/* ==== Layout format (layout_format.c) ===================================== */

/* The first byte of a stored line that is not a row. */
#define QRES_LAYOUT_MALFORMED '!'
#define QRES_LAYOUT_PIECE     '+'  /* the line ending is not in the original */
#define QRES_LAYOUT_HEAD      0x1d /* blank lines and lines of a header */

#define QRES_LAYOUT_CELLS_MAX 8191

/* Appends a number as letters. */
QRES_MUST_CHECK int qres_layout_put_number(struct qres_buffer *out,
                                           uint32_t number);
/* Appends a list of columns, uint32_t each, as runs. */
QRES_MUST_CHECK int qres_layout_put_order(struct qres_buffer *out,
                                          const struct u32_array *order);
/* Appends text so that it contains no delimiter, quote or line ending. */
QRES_MUST_CHECK int qres_layout_put_escaped(struct qres_buffer *out,
                                            struct qres_cell text,
                                            uint8_t separator);
QRES_MUST_CHECK int qres_layout_put_unescaped(struct qres_buffer *out,
                                              struct qres_cell text);
/* QRES_E_DATA if the cell is not a layout of that many columns. */
QRES_MUST_CHECK int qres_layout_parse(struct qres_row_layout *layout,
                                      struct qres_cell cell, uint32_t columns);

/* ==== Layout columns (layout_columns.c) =================================== */

QRES_MUST_CHECK int qres_split_line(struct qres_split_line *line,
                                    struct qres_cell text, uint8_t separator);
static inline struct qres_cell
qres_split_raw(const struct qres_split_line *line, uint32_t index) {
    struct qres_span span = line->spans.items[index];

    return (struct qres_cell){line->text.text + span.from, span.size};
}

/* A cell without quotes and spaces; empty beyond the last cell. */
struct qres_cell qres_split_cell(const struct qres_split_line *line,
                                 uint32_t index);
/* The same for a header row, whose first cell may follow a BOM or '#'. */
struct qres_cell qres_split_name(const struct qres_split_line *line,
                                 uint32_t index);
struct qres_cell qres_first_name(struct qres_cell name);

/*
 * Starts with the columns of a dialect, which must outlive the list. `count`
 * limits them to the first so many, and allows no others; 0: no limit.
 */
QRES_MUST_CHECK int
qres_layout_columns_open(struct qres_layout_columns *columns,
                         const struct qres_dialect *dialect, uint32_t count);
/* Learns what the columns contain from rows that have them in order. */
QRES_MUST_CHECK int
qres_layout_columns_sample(struct qres_layout_columns *columns,
                           struct qres_cell rows);
/* Extends the first header row, before any other has added columns. */
QRES_MUST_CHECK int
qres_layout_columns_add_unnamed(struct qres_layout_columns *columns);
/* Copies the columns to a list that allows no others. */
QRES_MUST_CHECK int
qres_layout_columns_copy(struct qres_layout_columns *copy,
                         const struct qres_layout_columns *columns);
/* The first column with this name, or COLUMN_NONE. */
uint32_t qres_layout_columns_find(const struct qres_layout_columns *columns,
                                  struct qres_cell name);
/*
 * Fills `order` with the column of each cell of a header row, and adds those
 * that are new. A column with another unit is another column. Returns
 * QRES_E_RANGE if that would exceed the limit.
 */
QRES_MUST_CHECK int qres_layout_columns_match(
    struct qres_layout_columns *columns, const struct qres_split_line *names,
    const struct qres_split_line *units, struct u32_array *order);

/* Digits after the decimal mark at the end of a cell. */
uint8_t qres_cell_count_decimals(struct qres_cell cell);

/* ==== Layout tracker (layout_tracker.c) =================================== */

/* Starts with this order of columns; NULL: that of the first header row. */
QRES_MUST_CHECK int
qres_layout_tracker_begin(struct qres_layout_tracker *tracker,
                          const struct u32_array *order);
/* The next line with its ending. Only the last line of a text may lack it. */
QRES_MUST_CHECK int qres_layout_tracker_put(struct qres_layout_tracker *tracker,
                                            struct qres_cell text,
                                            bool is_last);
/* Reports the lines that are still held. */
QRES_MUST_CHECK int
qres_layout_tracker_end(struct qres_layout_tracker *tracker);
/* Whether a complete row with this cell at position `key` is a data row. */
bool qres_layout_tracker_is_data(const struct qres_layout_tracker *tracker,
                                 struct qres_cell key);
/* Whether `line` is an extra that would otherwise be taken for a row. */
bool qres_layout_tracker_is_extra(const struct qres_layout_tracker *tracker);
/* Whether the cells are in the order of the first header row. */
bool qres_layout_tracker_is_in_order(const struct qres_layout_tracker *tracker);
void qres_layout_tracker_free(struct qres_layout_tracker *tracker);

/* ==== Extra lines (layout_extras.c) ======================================= */

enum qres_extra {
    QRES_EXTRA_NONE,
    QRES_EXTRA_RULE, /* blank, or only delimiters and dashes */
    QRES_EXTRA_TOTAL,
    QRES_EXTRA_FOOTER, /* another usual footer, or a comment */
    QRES_EXTRA_WORDS,  /* a title, a note or units */
    QRES_EXTRA_HEAD,   /* another line that the preamble has */
    QRES_EXTRA_UNFINISHED
};

/* For a line of the original text that is not a row, with its ending. */
enum qres_extra qres_extra_classify(const struct qres_dialect *dialect,
                                    struct qres_cell line);
/* Whether a label such as "Grand total (kWh)" has only words of footers. */
bool qres_label_is_footer(struct qres_cell label);
/* Whether a line of the preamble equals `text`, or begins with it. */
bool qres_preamble_has_line(const struct qres_dialect *dialect,
                            struct qres_cell text, bool is_prefix);

/* ==== Summaries (layout_summary.c) ======================================== */

#define QRES_FOOTER_ROWS 16 /* at the end of a text; always examined */

/* Whether the guard's row `index`, which fits the columns, sums up others. */
bool qres_layout_is_summary(const struct qres_layout_guard *guard,
                            uint64_t index, struct qres_cell text);

/* ==== Layout guard (layout_guard.c) ======================================= */

/* Passes a row of a group to a tracker. */
QRES_MUST_CHECK int qres_layout_track_row(struct qres_layout_tracker *tracker,
                                          const struct qres_row_reader *group,
                                          uint32_t columns, uint32_t row);
/* Prepares a zeroed reader, whose first `skip` bytes are not rows. */
QRES_MUST_CHECK int qres_layout_rows_begin(struct qres_row_reader *rows,
                                           size_t skip);

/* ==== Union parts ========================================================= */

/* What union.c and union_rows.c share. */

/* The units in a sample of a column's cells. */
struct unit_tally {
    uint64_t same;  /* cells with `unit` */
    uint64_t other; /* cells with another one */
    uint8_t unit;
};

/* One reading of a table. Checking and joining classify its lines alike. */
struct union_rows {
    struct qres_row_reader reader;
    struct qres_union_part part;
    struct fault *fault;
    struct qres_dialect
        dialect; /* borrowed; `header`: later ones are matched */
    struct qres_layout_guard guard;
    struct qres_union_feed *feed; /* NULL while the table is checked */
    ARRAY(struct unit_tally) tallies;
    size_t detected_head_size;    /* before lines of it were left to the rows */
    struct qres_buffer kept_head; /* the text up to part.kept_head_end */
    size_t repeated_size;         /* bytes of it that the latest lines repeat */
    bool is_wider;                /* a row has more cells than the dialect */
    bool has_full_row;            /* one has at least as many */
    bool has_point;               /* 1.5 */
    bool has_comma;               /* 1,5 */
};

/* Reads all rows after part.head_size, and completes the part. */
QRES_MUST_CHECK int union_rows_check(struct union_rows *rows,
                                     const struct qres_dialect *dialect,
                                     bool has_header);
void union_rows_free(struct union_rows *rows);

/* Whether rows of this layout may stay as they are. */
bool union_is_plain(const struct qres_union *table,
                    const struct qres_union_layout *layout);
/* Appends the cell at a position of a row, and the delimiter or line ending. */
QRES_MUST_CHECK int union_put_cell(const struct qres_union *table,
                                   size_t position, struct qres_cell cell,
                                   struct qres_buffer *out);

/* ==== JSON layout (json_layout.c) ========================================= */

/* Appends a value of a line to layout->members. QRES_E_MEMORY. */
QRES_MUST_CHECK int qres_json_layout_add(struct qres_json_layout *layout,
                                         struct qres_cell line,
                                         struct qres_cell value,
                                         uint32_t column);
/*
 * Learns the gaps of an object whose values and distinct columns are in
 * layout->members. QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_json_layout_learn(struct qres_json_layout *layout,
                                           const struct qres_rewrite *rewrite,
                                           struct qres_cell line);
/*
 * Sets layout->members, and the `example` of one more for the last gap. Columns
 * may repeat. QRES_E_RANGE if a gap is unknown or a value has a control byte.
 */
QRES_MUST_CHECK int qres_json_layout_match(struct qres_json_layout *layout,
                                           struct qres_cell line);
/*
 * Appends the cells of a line to `out`, as qres_json_cut would. QRES_E_RANGE,
 * with `out` unchanged, if the line does not match or fits no order.
 */
QRES_MUST_CHECK int qres_json_layout_cut(struct qres_json_layout *layout,
                                         const struct qres_rewrite *rewrite,
                                         struct qres_cell line,
                                         struct qres_buffer *out);
void qres_json_layout_free(struct qres_json_layout *layout);

/* ==== JSON rows (json_rows.c) ============================================= */

#define QRES_JSON_ESCAPE 0x1b /* in the verbatim lines of an array */

/* Appends the text of an array's verbatim line with its escapes decoded. */
QRES_MUST_CHECK int qres_json_line_unescape(struct qres_cell line,
                                            struct qres_buffer *out);
/* Turns a value into its cell in place, as rows have it; returns its size. */
size_t qres_json_to_cell(uint8_t *value, size_t size);
/* The number of leading bytes that are white space or commas. */
size_t qres_json_lead_size(struct qres_cell text);

/* ==== Rewriting as rows (rewrite.c) ======================================= */

#define QRES_REWRITE_EDGE_MAX 65535 /* where in a line a cell may stand */

enum qres_gap_side {
    QRES_GAP_TEXT,  /* the gap is this text */
    QRES_GAP_START, /* spaces, so that the cell begins at `edge` */
    QRES_GAP_END    /* spaces, so that the cell ends there */
};

/*
 * Gaps of JSON before the keys: how an object begins, what follows a key, what
 * separates members, and how it ends. A nested rewrite has a second set for
 * inner objects. An array has a set for each depth, and then the two others.
 */
enum qres_json_mark {
    MARK_OPEN,
    MARK_COLON,
    MARK_COMMA,
    MARK_CLOSE,
    MARK_INDENT = 32, /* of each level inside a value */
    MARK_SEPARATOR    /* between the elements */
};
#define QRES_JSON_MARKS       4
#define QRES_JSON_ARRAY_MARKS 34
#define QRES_JSON_ORDERS      15 /* of keys, besides the first */

/* ---- for the kinds --------------------------------------------------- */

const struct qres_gap *qres_rewrite_gap(const struct qres_rewrite *rewrite,
                                        uint32_t index);
QRES_MUST_CHECK int qres_rewrite_add(struct qres_rewrite *rewrite,
                                     struct qres_cell text);
QRES_MUST_CHECK int qres_rewrite_edge(struct qres_rewrite *rewrite,
                                      uint8_t side, uint32_t edge);
/* Appends the cells of a line, or nothing and returns QRES_E_RANGE. */
QRES_MUST_CHECK int qres_rewriter_cut(struct qres_rewriter *rewriter,
                                      struct qres_cell line,
                                      struct qres_buffer *out);

/*
 * A line without its ending. To cut one gives QRES_E_RANGE if it is no row,
 * and may leave a part of it in `out`.
 */
int qres_spaces_detect(struct qres_rewrite *rewrite,
                       const struct qres_dialect *dialect,
                       struct qres_cell text, bool *found);
int qres_spaces_cut(const struct qres_rewrite *rewrite, struct qres_cell line,
                    struct qres_buffer *out);
int qres_spaces_join(const struct qres_rewrite *rewrite, struct qres_cell line,
                     struct qres_buffer *out);

#define QRES_JSON_PADDING 32

/* Appends text; QRES_JSON_PADDING zero bytes follow the end of the buffer. */
QRES_MUST_CHECK int qres_json_put_padded(struct qres_buffer *out,
                                         struct qres_cell text);

/* Like memcpy, but it may read and write the padding after both. */
static inline void qres_json_copy(uint8_t *out, const uint8_t *text,
                                  size_t size) {
    memcpy(out, text, QRES_JSON_PADDING);
    if (size > QRES_JSON_PADDING) {
        memcpy(out, text, size);
    }
}

/* Replaces `path` by that of the current leaf, as qres_json_key has it. */
QRES_MUST_CHECK int qres_json_leaf_path(const struct json_leaves *leaves,
                                        struct qres_buffer *path);
/* A bit for each order with `before` ahead of `after`; all for COLUMN_NONE. */
uint32_t qres_json_find_orders(const struct qres_json_layout *layout,
                               const struct qres_rewrite *rewrite,
                               uint32_t before, uint32_t after);
/* Puts layout->members, which have distinct columns, into an order. */
QRES_MUST_CHECK int qres_json_sort_members(struct qres_json_layout *layout,
                                           const struct qres_rewrite *rewrite,
                                           uint32_t order);

/* Whether most of the first lines are objects; a survey finds their keys. */
/* Starts after what may precede the object of a line. */
struct json_scanner qres_json_scan(struct qres_cell line);
bool qres_json_detect(struct qres_rewrite *rewrite, struct qres_cell text);
/* The kind of a JSON rewrite in its record. */
uint8_t qres_json_kind(const struct qres_rewrite *rewrite);
/* Empty if the rewrite does not have that mark. */
struct qres_cell qres_json_mark(const struct qres_rewrite *rewrite,
                                uint32_t index);
/* The index of MARK_OPEN for an object inside `depth` others. */
uint32_t qres_json_first_mark(const struct qres_rewrite *rewrite,
                              uint32_t depth);
/* The number of gaps before the first key. */
uint32_t qres_json_marks(const struct qres_rewrite *rewrite);
/* The keys as a line of names, without an ending. */
int qres_json_names(const struct qres_rewrite *rewrite,
                    struct qres_buffer *out);
/* Appends the cells of any object, although they may not restore it. */
int qres_json_cut_one_way(struct qres_rewriter *rewriter, struct qres_cell line,
                          struct qres_buffer *out);

int qres_json_envelope_pack(const struct qres_rewrite *rewrite,
                            struct qres_buffer *out);
int qres_json_envelope_unpack(struct qres_rewrite *rewrite,
                              struct qres_cell page);
/* QRES_E_DATA if the text does not have the envelope of the rewrite. */
int qres_json_array_put(struct qres_rewriter *rewriter, struct qres_cell text,
                        struct qres_buffer *out);
/* Restores one line, given without its ending. */
int qres_json_array_join(struct qres_rewriter *rewriter, struct qres_cell line,
                         struct qres_buffer *out);
/* Ends the text, in either direction. */
int qres_json_array_end(struct qres_rewriter *rewriter,
                        struct qres_buffer *out);

/* ==== JSON survey (json_survey.c) ========================================= */

#define QRES_JSON_ENVELOPE_MAX 65536 /* bytes before, and after, the objects */

/* ==== Logical types (meaning.c) =========================================== */

/* ---- all columns of a table --------------------------------------------- */

/* One cell of a column, for a caller who has them all. */
void qres_meanings_cell(struct qres_meanings *meanings, uint32_t column,
                        struct qres_cell cell);

/* Whether a shape that looks like a time is one: 20250601-A7 is a name. */
bool qres_meaning_is_time(const struct qres_shape *shape);

/* ==== Evidence for logical types (meaning_counts.c) ======================= */

/* Adds `weight` cells that have a unit. */
void qres_meaning_count_unit(struct qres_meaning_counts *counts, uint8_t unit,
                             uint64_t weight);

/* ==== Text column (text_column.c) ========================================= */

/*
 * Fills a column of the kind words or text; text with many repeated strings
 * becomes words. Overwrites cells[rows], whose text is NULL in malformed rows.
 */
int qres_text_column_fill(struct qres_table_column *column,
                          struct qres_cell *cells, uint32_t rows,
                          struct qres_text_forms *forms);

struct qres_words;

/* Up to so many words, that function is certain to store a dictionary. */
uint32_t qres_text_column_word_limit(const struct qres_table_column *column,
                                     uint32_t rows, unsigned level);
/* Stores the dictionary of a column whose cells are indices into `words`. */
int qres_text_column_put_words(struct qres_table_column *column,
                               struct qres_words *words, uint32_t rows,
                               struct qres_text_forms *forms);

/* ==== Table remix (small_table.c) ========================================= */

/* qres_text_remix for every text page of a row group. */
int qres_table_group_remix(struct qres_table_group *group,
                           struct qres_remix *remix);
/* The same for the row group that the encoder returned last. */
int qres_table_encoder_remix(struct qres_table_encoder *encoder,
                             struct qres_remix *remix);

/* ==== Zone groups (zone_groups.c) ========================================= */

/*
 * Ends a row group where the time zone changes. Spec: spec/table.md 3.6.
 *
 * A cell format has one suffix, such as +01:00 or CET. With a new row group at
 * each change to or from summer time, all timestamps are stored as numbers, in
 * every format version.
 */

/*
 * Like qres_row_reader_group. *look_ahead starts at 0 and belongs to this
 * function between calls.
 */
int qres_zone_group_read(struct qres_row_reader *reader,
                         const struct qres_dialect *dialect, uint32_t rows,
                         uint32_t *look_ahead);

#endif
