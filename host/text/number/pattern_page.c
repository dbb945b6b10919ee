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
#include "text_encoding.h"
#include "text_table.h"

#define FIELD_TEXT_MAX 20 /* decimal digits of 2^64 - 1 */
#define SHORT_LITERAL  16
#define KEPT_STEPS_MAX 65536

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

/* A literal and the field after it. */
struct pattern_step {
    uint32_t from; /* of the literal in the patterns' text */
    uint32_t size;
    uint64_t source;
    uint64_t divisor; /* 0: the pattern ends without a field */
    uint64_t offset;
    uint8_t style;
};

/* Consecutive steps of one pattern. */
struct step_span {
    uint32_t first;
    uint32_t count;
    size_t bound; /* of the bytes that they write */
};

struct expansion {
    struct u64_array values;
    ARRAY(struct pattern_cursor) cursors;
    ARRAY(struct pattern_step) steps;
    struct step_span *parsed; /* [patterns]; count 0: not kept */
    const struct qres_patterns *patterns;
    struct qres_buffer *text;
};

static inline bool take_value(struct pattern_cursor *cursor,
                              const uint64_t *values, uint64_t *value) {
    if (cursor->next == cursor->end) {
        return false;
    }
    *value = values[cursor->next++];
    return true;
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
    if (NATIVE_ONLY(number < 10000 && is_padded)) { /* milliseconds */
        memcpy(out, qres_threes[number % 1000].part, 4);
        return 3;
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

static int parse_step(struct qres_reader *pattern, size_t series_count,
                      struct pattern_step *step) {
    uint64_t size = qres_reader_varint(pattern);

    if (size > QRES_TABLE_TEXT_MAX) {
        return QRES_E_LIMIT;
    }
    *step = (struct pattern_step){.from = (uint32_t)pattern->position,
                                  .size = (uint32_t)size};
    (void)qres_reader_bytes(pattern, (size_t)size);
    if (pattern->error != QRES_OK || pattern->position == pattern->size) {
        return pattern->error;
    }
    step->style = qres_reader_u8(pattern);
    step->source = qres_reader_varint(pattern);
    step->divisor = qres_reader_varint(pattern);
    step->offset = qres_reader_varint(pattern);
    return step->style > QRES_STYLE_MAX || step->divisor == 0 ||
                   step->source >= series_count
               ? QRES_E_DATA
               : pattern->error;
}

bool qres_patterns_are_ascii(const struct qres_patterns *patterns) {
    struct qres_reader pattern = {.data = patterns->text.data};
    struct pattern_step step;

    for (size_t i = 0; i < patterns->ends.count; i++) {
        pattern.size = patterns->ends.items[i];
        while (pattern.position < pattern.size) {
            if (parse_step(&pattern, SIZE_MAX, &step) != QRES_OK ||
                text_ascii_size((struct qres_cell){pattern.data + step.from,
                                                   step.size}) != step.size) {
                return false;
            }
        }
    }
    return true;
}

/* Appends steps up to the pattern's end, or KEPT_STEPS_MAX of them. */
static int parse_steps(struct expansion *page, struct qres_reader *pattern,
                       struct step_span *span) {
    struct pattern_step step;

    *span = (struct step_span){(uint32_t)page->steps.count, 0, 0};
    do {
        RETURN_IF_ERROR(parse_step(pattern, page->cursors.count, &step));
        RETURN_IF_ERROR(ARRAY_PUSH(&page->steps, step));
        span->bound += step.size + FIELD_TEXT_MAX;
    } while (++span->count < KEPT_STEPS_MAX && step.divisor != 0);
    return QRES_OK;
}

/* Returns the end of the text, or NULL if a series has ended. */
static inline uint8_t *put_steps(const struct expansion *page,
                                 struct step_span span, uint64_t *carried,
                                 uint8_t *out) {
    const struct pattern_step *step = page->steps.items + span.first;
    const struct qres_buffer literals = page->patterns->text;
    struct pattern_cursor *cursors = page->cursors.items;
    const uint64_t *values = page->values.items;
    uint64_t rest = *carried;

    for (; span.count != 0; span.count--, step++) {
        const struct pattern_step now = *step;
        uint64_t quotient;
        size_t size;

        if (NATIVE_ONLY(now.size <= SHORT_LITERAL) &&
            (size_t)now.from + SHORT_LITERAL <= literals.capacity) {
            memcpy(out, literals.data + now.from, SHORT_LITERAL);
        } else {
            memcpy(out, literals.data + now.from, now.size);
        }
        out += now.size;
        if (now.divisor == 0) {
            break;
        }
        if (now.source != 0 &&
            !take_value(&cursors[now.source], values, &rest)) {
            return NULL;
        }
        quotient = now.divisor > 1 ? rest / now.divisor : rest;
        rest -= quotient * now.divisor;
        size = print_field(now.offset + quotient, now.style, out);
        while ((now.style & QRES_STYLE_TRIMMED) != 0 && size > 1 &&
               out[size - 1] == '0') {
            size--;
        }
        out += size;
    }
    *carried = rest;
    return out;
}

static inline int expand_steps(const struct expansion *page,
                               struct step_span span, uint64_t *rest) {
    struct qres_buffer *text = page->text;
    size_t from = text->size;
    const uint8_t *end;

    if (span.bound > text->capacity - from) {
        RETURN_IF_ERROR(qres_buffer_put(text, NULL, span.bound));
    }
    end = put_steps(page, span, rest, text->data + from);
    text->size = end != NULL ? (size_t)(end - text->data) : from;
    return end == NULL                        ? QRES_E_DATA
           : text->size > QRES_TABLE_TEXT_MAX ? QRES_E_LIMIT
                                              : QRES_OK;
}

/* Keeps the steps of patterns for their next use, within a fixed limit. */
static int expand_new_pattern(struct expansion *page, size_t index) {
    const uint32_t *ends = page->patterns->ends.items;
    struct qres_reader pattern = {.data = page->patterns->text.data,
                                  .size = ends[index],
                                  .position = index != 0 ? ends[index - 1] : 0};
    struct step_span span;
    uint64_t rest = 0;

    for (bool is_first = true, is_last = false; !is_last; is_first = false) {
        RETURN_IF_ERROR(parse_steps(page, &pattern, &span));
        RETURN_IF_ERROR(expand_steps(page, span, &rest));
        is_last = page->steps.items[page->steps.count - 1].divisor == 0;
        if (is_first && page->steps.count < KEPT_STEPS_MAX) {
            page->parsed[index] = span;
        } else {
            page->steps.count = span.first;
        }
    }
    return QRES_OK;
}

static int expand_string(struct expansion *page) {
    uint64_t index;
    uint64_t rest = 0;

    if (page->cursors.count == 0 ||
        !take_value(page->cursors.items, page->values.items, &index) ||
        index >= page->patterns->ends.count) {
        return QRES_E_DATA;
    }
    return page->parsed[index].count != 0
               ? expand_steps(page, page->parsed[index], &rest)
               : expand_new_pattern(page, (size_t)index);
}

int qres_pattern_expand(struct qres_reader *reader,
                        const struct qres_patterns *patterns, size_t count,
                        struct qres_buffer *text, struct u32_array *ends) {
    struct expansion page = {.patterns = patterns, .text = text};
    int result;

    page.parsed = calloc(patterns->ends.count + 1, sizeof *page.parsed);
    result = page.parsed != NULL ? QRES_OK : QRES_E_MEMORY;
    while (result == QRES_OK && reader->position < reader->size) {
        struct pattern_cursor cursor = {page.values.count, 0};

        result = qres_text_series_get(reader, &page.values);
        cursor.end = page.values.count;
        if (result == QRES_OK) {
            result = cursor.end > QRES_PATTERN_VALUES_MAX
                         ? QRES_E_LIMIT
                         : ARRAY_PUSH(&page.cursors, cursor);
        }
    }
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = expand_string(&page);
        if (result == QRES_OK) {
            uint32_t end = (uint32_t)text->size;

            result = ARRAY_PUSH(ends, end);
        }
    }
    for (size_t i = 0; i < page.cursors.count && result == QRES_OK; i++) {
        if (page.cursors.items[i].next != page.cursors.items[i].end) {
            result = QRES_E_DATA;
        }
    }
    ARRAY_FREE(&page.values);
    ARRAY_FREE(&page.cursors);
    ARRAY_FREE(&page.steps);
    free(page.parsed);
    return result;
}
