/*
 * pattern_page.h: decodes strings that are stored as patterns and numbers.
 *
 * Module: text/number. Spec: spec/table.md 4.4. All constants are part of the
 * format.
 */
#ifndef QRES_HOST_PATTERN_PAGE_H
#define QRES_HOST_PATTERN_PAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "qres/bits.h"

#define QRES_PAGE_PATTERN       3
#define QRES_PATTERN_VALUES_MAX ((size_t)1 << 22)

enum qres_field_style {
    QRES_STYLE_HEX = 1,
    QRES_STYLE_LOWER = 2,
    QRES_STYLE_PADDED = 4,  /* an extra first digit protects leading zeros */
    QRES_STYLE_TRIMMED = 8, /* without trailing zeros */
    QRES_STYLE_MAX = 15
};

/* The decoded text page of the patterns. */
struct qres_patterns {
    struct qres_buffer text;
    struct u32_array ends;
};

/* Appends a series of 1 to QRES_TABLE_ROWS_MAX values for a file of `level`. */
int qres_text_series_put(const int64_t *values, size_t count, unsigned level,
                         struct qres_buffer *out);
/* Reads a series and appends it to `values`, an array of int64_t. */
int qres_text_series_get(struct qres_reader *reader, struct u64_array *values);

bool qres_patterns_are_ascii(const struct qres_patterns *patterns);
/* Whether a text page is known to be ASCII without decoding its strings. */
bool qres_text_page_is_ascii(struct qres_cell page);

/* Like qres_text_unpack; `reader` is at the first series of the page. */
int qres_pattern_expand(struct qres_reader *reader,
                        const struct qres_patterns *patterns, size_t count,
                        struct qres_buffer *text, struct u32_array *ends);

#endif
