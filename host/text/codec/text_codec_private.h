/*
 * text_codec_private.h: declarations that only this module uses.
 *
 * Module: text/codec. Other modules include text_codec.h.
 */
#ifndef QRES_HOST_TEXT_CODEC_PRIVATE_H
#define QRES_HOST_TEXT_CODEC_PRIVATE_H

#include "text_codec.h"

/* ==== JSON layout (json_layout.c) ========================================= */

/* Whether the next line that is offered replaces the layout. */
bool qres_json_layout_is_due(const struct qres_json_layout *layout);

/*
 * Offers a line that `rewrite` restores from `cells`. Only some are adopted, so
 * that alternating layouts cost little. QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_json_layout_offer(struct qres_json_layout *layout,
                                           const struct qres_rewrite *rewrite,
                                           struct qres_cell line,
                                           struct qres_cell cells);
/*
 * Appends the cells of a line to `out`, as qres_json_cut would. QRES_E_RANGE,
 * with `out` unchanged, if the line has another layout. QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_json_layout_cut(const struct qres_json_layout *layout,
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

/* Whether most of the first lines are objects; a survey finds their keys. */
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

/* `weight` cells that are alike. */
void qres_meaning_count_cell(struct qres_meaning_counts *counts,
                             struct qres_cell cell, uint64_t weight);
/* Adds `weight` cells that have a unit. */
void qres_meaning_count_unit(struct qres_meaning_counts *counts, uint8_t unit,
                             uint64_t weight);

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
