/*
 * text_coder.h: pages of text, words, escapes and quotes.
 *
 * Module: text/csv. Spec: spec/table.md 4.
 */
#ifndef QRES_TEXT_CODER_H
#define QRES_TEXT_CODER_H

#include "table.h"

/* Appends a page with the texts of all cells. */
int qres_text_pack(const struct qres_cell *cells, size_t count,
                   struct qres_buffer *out);
/* The same without compression. */
int qres_text_pack_raw(const struct qres_cell *cells, size_t count,
                       struct qres_buffer *out);
/*
 * Appends the `count` texts of a page to `text` and their ends (offsets in
 * `text`) to `ends`, an array of uint32_t. QRES_E_LIMIT when `text` would
 * exceed QRES_TABLE_TEXT_MAX.
 */
int qres_text_unpack(const uint8_t *page, size_t size, size_t count,
                     struct qres_buffer *text, struct u32_array *ends);

struct qres_remix {
    size_t budget;      /* bytes of text that may still be mixed */
    size_t long_budget; /* the same for long strings; not less */
    size_t gain_min;    /* bytes that a page must save */
    uint32_t pages;     /* replaced so far */
};

/*
 * Replaces the text page at the end of `part`, which starts at `from`, with one
 * of form 2 if that is smaller by enough. Form 2 is ten times slower.
 */
int qres_text_remix(struct qres_buffer *part, size_t from,
                    struct qres_remix *remix);

/* Added to the count of escapes whose row distances are a series. */
#define QRES_ESCAPES_SERIES ((size_t)1 << 17)

/* Rows that stand apart, and the texts they have. */
struct qres_escapes {
    struct u32_array rows; /* rising */
    struct cell_array cells;
};

int qres_escapes_add(struct qres_escapes *escapes, uint32_t row,
                     struct qres_cell cell);
/* Nothing is appended when there are none. */
int qres_escapes_pack(const struct qres_escapes *escapes,
                      struct qres_text_forms *forms, struct qres_buffer *out);
/* Odd rows: u8 flags (1: the last row has no line ending), escapes; or none. */
int qres_escapes_pack_odd(const struct qres_escapes *lines, bool is_open,
                          struct qres_text_forms *forms,
                          struct qres_buffer *odd);
void qres_escapes_free(struct qres_escapes *escapes);

/* A list of texts by row, as the decoder walks it. */
struct qres_roll {
    struct u32_array rows; /* empty: every row has a text */
    struct u32_array ends;
    size_t count;
    size_t next;
};

/* Texts go to the end of `text`; rows are checked: rising, below `rows`. */
int qres_roll_escapes(struct qres_roll *roll, const struct qres_buffer *packed,
                      uint32_t rows, struct qres_buffer *text);
/* Text `index` of the roll. */
struct qres_cell qres_roll_text(const struct qres_roll *roll,
                                const struct qres_buffer *text, size_t index);
/* True, and the text, if `row` is the next row of the roll. */
bool qres_roll_take(struct qres_roll *roll, uint32_t row,
                    const struct qres_buffer *text, struct qres_cell *cell);
void qres_roll_free(struct qres_roll *roll);

#endif
