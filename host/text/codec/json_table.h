/*
 * json_table.h: finds the objects, keys and cells of JSON text.
 *
 * Module: text/codec.
 */
#ifndef QRES_HOST_JSON_TABLE_H
#define QRES_HOST_JSON_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "text_table.h"

/* ==== JSON layout (json_layout.c) ========================================= */

/*
 * A fast path for JSON lines whose keys and spacing have occurred before. The
 * layout lists, for each column, the texts that have followed its value up to
 * the next one. Such a gap is restored from its two columns alone. So if all
 * gaps of a line come from lines that were restored, this one will be too, and
 * it needs neither a search for its keys nor a trial restoration.
 */

struct qres_rewrite;

struct qres_json_member {
    struct qres_span value; /* in its line */
    uint32_t column;
    /* The number of the gap before it among all gaps of the examples. */
    uint32_t example;
};

/* Zeroed, it matches no line. */
struct qres_json_layout {
    struct qres_buffer text;
    struct span_array examples; /* the lines in `text`; each had a new gap */
    uint32_t example_gaps;      /* one more than its values for each */
    ARRAY(struct layout_gap) gaps;
    struct u32_array firsts; /* 1 + a gap: of the start, then of each column */
    struct u32_array places; /* the inverse of the rewrite's orders */
    bool is_nested;          /* so an object is not a value */
    bool expands_values;     /* so an array is not restored from a plain copy */
    /* Of the current line: */
    struct qres_buffer line;
    ARRAY(struct qres_json_member) members;
    uint32_t orders; /* a bit for each that it fits */
};

/* ==== JSON rows (json_rows.c) ============================================= */

/*
 * Finds the cells of a JSON object that is a malformed row. Spec: spec/table.md
 * 8.6. An object with a new key, or with an order or spacing that the rewrite
 * record lacks, is stored verbatim. It is a row if each of its values has a
 * cell.
 */

/*
 * Finds the cells of a malformed row.
 *
 *   text   out  replaced by the text that the spans refer to
 *   spans  out  [dialect->columns]  empty for an absent member
 *
 * Returns QRES_E_RANGE unless the dialect has a json_depth and the row is one
 * complete object. QRES_E_FOUND if the spans are set, but a key has no column
 * or two different values. QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_json_row_cut(const struct qres_dialect *dialect,
                                      struct qres_cell row,
                                      struct qres_buffer *text,
                                      struct qres_span *spans);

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
    bool expects_array;     /* even one of a single object, on a single line */
    bool prefers_lines; /* a single line with an object is not an envelope */
    /* Results; qres_json_loss words them. */
    bool is_refused;    /* the text is JSON, but not a table */
    bool exceeds_limit; /* the refusal is not a question of the format */
    bool drops_objects; /* the array is truncated, or there is a second one */
    bool is_document;   /* the text is JSON throughout, but not JSON Lines */
};

/* Whether a text needs a survey, given what qres_rewrite_detect found. */
bool qres_json_needs_survey(const struct qres_rewrite *rewrite,
                            struct qres_cell start);
/*
 * Replaces the result of qres_rewrite_detect (`rewrite` and *found) by one that
 * has all keys, or by an incomplete one if the text is refused. Reads the text
 * up to three times. Returns QRES_E_MEMORY or an error of `read`.
 */
QRES_MUST_CHECK int qres_json_survey(struct qres_json_survey *survey,
                                     struct qres_rewrite *rewrite, bool *found);

#endif
