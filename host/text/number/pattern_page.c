/*
 * pattern_page.c: decodes strings that are stored as patterns and numbers.
 *
 * Module: text/number. Spec: spec/table.md 4.4.
 */
#include "pattern_page.h"

#include <stdlib.h>
#include <string.h>

#include "digits.h"
#include "fault.h"
#include "native_only.h"
#include "qres/fix.h"
#include "qres/transform.h"
#include "text_table.h"

#define FIELD_TEXT_MAX 20 /* decimal digits of 2^64 - 1 */
#define SHORT_LITERAL  16

int qres_text_series_put(const int64_t *values, size_t count, unsigned level,
                         struct qres_buffer *out) {
    size_t work_size = QRES_SEQUENCE_WORK_SIZE(count);
    uint8_t *work = malloc(work_size + QRES_PAGE_BOUND(count, 8));
    struct qres_writer page;
    int result;

    if (work == NULL) {
        return QRES_E_MEMORY;
    }
    qres_writer_init(&page, work + work_size, QRES_PAGE_BOUND(count, 8));
    result = qres_sequence_encode(
        values, count, level >= QRES_LEVEL_ARCHIVE ? level : QRES_LEVEL_EDGE,
        work, &page);
    if (result == QRES_OK) {
        result = qres_buffer_varint(out, count);
    }
    if (result == QRES_OK) {
        result = qres_buffer_varint(out, page.position);
    }
    if (result == QRES_OK) {
        result = qres_buffer_put(out, page.data, page.position);
    }
    free(work);
    return result;
}

int qres_text_series_get(struct qres_reader *reader, struct u64_array *values) {
    size_t count = qres_reader_size(reader, QRES_TABLE_ROWS_MAX);
    size_t size = qres_reader_size(reader, reader->size);
    const uint8_t *page = qres_reader_bytes(reader, size);
    size_t from = values->count;
    void *work;
    int result;

    if (reader->error != QRES_OK || count == 0) {
        return reader->error != QRES_OK ? reader->error : QRES_E_DATA;
    }
    work = malloc(QRES_SEQUENCE_WORK_SIZE(count));
    result = work != NULL ? ARRAY_EXTEND(values, count) : QRES_E_MEMORY;
    if (result == QRES_OK) {
        result = qres_sequence_decode(page, size, work,
                                      (void *)(values->items + from), count);
    }
    free(work);
    /* An unknown method, or one that requires references or a prior. */
    return result == QRES_OK || result == QRES_E_MEMORY ? result : QRES_E_DATA;
}

/* The unread part of a series, as indices into the values of the page. */
struct pattern_cursor {
    size_t next;
    size_t end;
};

struct expansion {
    struct u64_array values;
    ARRAY(struct pattern_cursor) cursors;
    size_t unread;
    struct qres_buffer *text;
};

static inline bool take_value(struct expansion *page, uint64_t source,
                              uint64_t *value) {
    struct pattern_cursor *cursors = page->cursors.items;
    const uint64_t *values = page->values.items;

    if (source >= page->cursors.count ||
        cursors[source].next == cursors[source].end) {
        return false;
    }
    *value = values[cursors[source].next++];
    page->unread--;
    return true;
}

#if defined(__GNUC__) && !defined(__OPTIMIZE_SIZE__)
__attribute__((always_inline))
#endif
static inline uint64_t
take_pattern_varint(struct qres_reader *pattern) {
    size_t at = pattern->position;
    uint64_t value = 0;

    if (NATIVE_ONLY(at < pattern->size) && pattern->data[at] < 0x80) {
        return pattern->data[pattern->position++];
    }
    for (unsigned shift = 0; NATIVE_ONLY(shift < 63) && at < pattern->size &&
                             pattern->data[at] != 0;
         shift += 7) {
        value |= (uint64_t)(pattern->data[at] & 0x7f) << shift;
        if (pattern->data[at++] < 0x80) {
            pattern->position = at;
            return value;
        }
    }
    /* The copy lets the compiler keep `pattern` in registers. */
    struct qres_reader copy = *pattern;

    value = qres_reader_varint(&copy);
    *pattern = copy;
    return value;
}

/* Returns the number of digits, before any are trimmed. */
static size_t print_field(uint64_t number, unsigned style, uint8_t *out) {
    const char *letters = (style & QRES_STYLE_LOWER) != 0 ? "0123456789abcdef"
                                                          : "0123456789ABCDEF";
    size_t is_padded = (style & QRES_STYLE_PADDED) != 0;
    size_t size = 1;

    if ((style & QRES_STYLE_HEX) != 0) {
        size = (qres_bit_length64(number | 1) + 3) / 4;
        size -= is_padded & (size > 1);
        for (size_t i = size; i-- != 0; number >>= 4) {
            out[i] = (uint8_t)letters[number & 15];
        }
        return size;
    }
    if (NATIVE_ONLY(number < 1000)) {
        uint32_t word = qres_load32(qres_threes[number].whole);

        is_padded &= number > 9;
        qres_store32(out, word >> 8 * is_padded);
        return (word >> 24) - is_padded;
    }
    if (NATIVE_ONLY(number < 100000000)) {
        size = qres_figures_length(number) - is_padded;
        qres_store64(
            out, (qres_digits_split((uint32_t)number) | 0x3030303030303030u) >>
                     8 * (8 - size));
        return size;
    }
    for (uint64_t rest = number; rest > 9; rest /= 10) {
        size++;
    }
    size -= is_padded & (size > 1);
    for (size_t i = size; i-- != 0; number /= 10) {
        out[i] = (uint8_t)('0' + number % 10);
    }
    return size;
}

static int expand_field(struct expansion *page, struct qres_reader *pattern,
                        uint64_t *rest) {
    unsigned style = pattern->data[pattern->position++];
    uint64_t source = take_pattern_varint(pattern);
    uint64_t divisor = take_pattern_varint(pattern);
    uint64_t number = take_pattern_varint(pattern);
    uint8_t *out = page->text->data + page->text->size;
    uint64_t quotient;
    size_t size;

    if (style > QRES_STYLE_MAX || divisor == 0 ||
        (source != 0 && !take_value(page, source, rest))) {
        return QRES_E_DATA;
    }
    quotient = divisor > 1 ? *rest / divisor : *rest;
    *rest -= quotient * divisor;
    size = print_field(number + quotient, style, out);
    while ((style & QRES_STYLE_TRIMMED) != 0 && size > 1 &&
           out[size - 1] == '0') {
        size--;
    }
    page->text->size += size;
    return QRES_OK;
}

/* Leaves room for a field. The patterns' buffer has `readable` bytes. */
static int expand_literal(struct qres_reader *pattern, size_t readable,
                          struct qres_buffer *text) {
    uint64_t stated = take_pattern_varint(pattern);
    size_t size = (size_t)stated;
    size_t from = pattern->position;
    size_t at = text->size;

    if (stated > QRES_TABLE_TEXT_MAX || at + size > QRES_TABLE_TEXT_MAX) {
        return QRES_E_LIMIT;
    }
    if (size > pattern->size - from || pattern->error != QRES_OK) {
        struct qres_reader copy = *pattern;

        (void)qres_reader_bytes(&copy, size);
        return copy.error;
    }
    if (at + size + FIELD_TEXT_MAX > text->capacity) {
        RETURN_IF_ERROR(qres_buffer_put(text, NULL, size + FIELD_TEXT_MAX));
    }
    if (NATIVE_ONLY(size <= SHORT_LITERAL) &&
        from + SHORT_LITERAL <= readable) {
        memcpy(text->data + at, pattern->data + from, SHORT_LITERAL);
    } else {
        memcpy(text->data + at, pattern->data + from, size);
    }
    pattern->position = from + size;
    text->size = at + size;
    return QRES_OK;
}

static int expand_string(struct expansion *page,
                         const struct qres_patterns *patterns) {
    const uint32_t *ends = patterns->ends.items;
    struct qres_reader pattern = {.data = patterns->text.data};
    uint64_t index;
    uint64_t rest = 0;

    if (!take_value(page, 0, &index) || index >= patterns->ends.count) {
        return QRES_E_DATA;
    }
    pattern.size = ends[index];
    pattern.position = index != 0 ? ends[index - 1] : 0;
    for (;;) {
        RETURN_IF_ERROR(
            expand_literal(&pattern, patterns->text.capacity, page->text));
        if (pattern.position == pattern.size) {
            return QRES_OK;
        }
        RETURN_IF_ERROR(expand_field(page, &pattern, &rest));
    }
}

int qres_pattern_expand(struct qres_reader *reader,
                        const struct qres_patterns *patterns, size_t count,
                        struct qres_buffer *text, struct u32_array *ends) {
    struct expansion page = {.text = text};
    int result = QRES_OK;

    while (result == QRES_OK && reader->position < reader->size) {
        struct pattern_cursor cursor = {page.unread, 0};

        result = qres_text_series_get(reader, &page.values);
        cursor.end = page.unread = page.values.count;
        if (result == QRES_OK) {
            result = page.unread > QRES_PATTERN_VALUES_MAX
                         ? QRES_E_LIMIT
                         : ARRAY_PUSH(&page.cursors, cursor);
        }
    }
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = expand_string(&page, patterns);
        if (result == QRES_OK) {
            uint32_t end = (uint32_t)text->size;

            result = ARRAY_PUSH(ends, end);
        }
    }
    ARRAY_FREE(&page.values);
    ARRAY_FREE(&page.cursors);
    return result == QRES_OK && page.unread != 0 ? QRES_E_DATA : result;
}
