/*
 * pattern_page.c: decodes strings that are stored as patterns and numbers.
 *
 * Module: text/number. Spec: spec/table.md 4.4.
 */
#include "pattern_page.h"

#include <stdlib.h>

#include "qres/transform.h"
#include "text_table.h"

#define FIELD_TEXT_MAX 20 /* decimal digits of 2^64 - 1 */

int qres_text_series_put(const int64_t *values, size_t count, bool is_quick,
                         struct qres_buffer *out) {
    size_t work_size = QRES_SEQUENCE_WORK_SIZE(count);
    uint8_t *work = malloc(work_size + QRES_PAGE_BOUND(count, 8));
    struct qres_writer page;
    int result;

    if (work == NULL) {
        return QRES_E_MEMORY;
    }
    qres_writer_init(&page, work + work_size, QRES_PAGE_BOUND(count, 8));
    result = qres_sequence_encode(values, count,
                                  is_quick ? QRES_LEVEL_QUICK : QRES_LEVEL_EDGE,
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

static bool take_value(struct expansion *page, uint64_t source,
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

static int put_limited(struct qres_buffer *text, const uint8_t *bytes,
                       size_t size) {
    return text->size + size > QRES_TABLE_TEXT_MAX
               ? QRES_E_LIMIT
               : qres_buffer_put(text, bytes, size);
}

static int expand_field(struct expansion *page, struct qres_reader *pattern,
                        uint64_t *rest) {
    unsigned style = qres_reader_u8(pattern);
    uint64_t source = qres_reader_varint(pattern);
    uint64_t divisor = qres_reader_varint(pattern);
    uint64_t number = qres_reader_varint(pattern);
    unsigned base = (style & QRES_STYLE_HEX) != 0 ? 16 : 10;
    unsigned letters = (style & QRES_STYLE_LOWER) != 0 ? 'a' - 10 : 'A' - 10;
    uint8_t digits[FIELD_TEXT_MAX];
    size_t from = sizeof digits;
    size_t to = sizeof digits;

    if (style > QRES_STYLE_MAX || divisor == 0 ||
        (source != 0 && !take_value(page, source, rest))) {
        return QRES_E_DATA;
    }
    number += *rest / divisor;
    *rest %= divisor;
    do {
        unsigned digit = (unsigned)(number % base);

        digits[--from] = (uint8_t)(digit + (digit < 10 ? '0' : letters));
        number /= base;
    } while (number != 0);
    from += (style & QRES_STYLE_PADDED) != 0 && to - from > 1;
    while ((style & QRES_STYLE_TRIMMED) != 0 && to - from > 1 &&
           digits[to - 1] == '0') {
        to--;
    }
    return put_limited(page->text, digits + from, to - from);
}

static int expand_string(struct expansion *page,
                         const struct qres_patterns *patterns) {
    const uint32_t *ends = patterns->ends.items;
    struct qres_reader pattern;
    uint64_t index;
    uint64_t rest = 0;
    int result = QRES_OK;

    if (!take_value(page, 0, &index) || index >= patterns->ends.count) {
        return QRES_E_DATA;
    }
    qres_reader_init(&pattern, patterns->text.data, ends[index]);
    pattern.position = index != 0 ? ends[index - 1] : 0;
    while (result == QRES_OK) {
        size_t size = qres_reader_size(&pattern, QRES_TABLE_TEXT_MAX);
        const uint8_t *literal = qres_reader_bytes(&pattern, size);

        result = pattern.error != QRES_OK
                     ? pattern.error
                     : put_limited(page->text, literal, size);
        if (result != QRES_OK || pattern.position == pattern.size) {
            break;
        }
        result = expand_field(page, &pattern, &rest);
    }
    return result;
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
