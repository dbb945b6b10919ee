/*
 * pattern_encoder.c: splits strings into patterns and series of numbers.
 *
 * Module: text/shape. Spec: spec/table.md 4.4.
 *
 * Strings have the same pattern if they are equal apart from their fields. The
 * strings of a pattern are consumed together, one field at a time.
 */
#include "text_shape_private.h"

#include <stdlib.h>
#include <string.h>

#include "pattern_page.h"

#define STRINGS_MIN        16
#define QUICK_RAW_MAX      512 /* bytes that are not worth a model */
#define QUICK_PATTERN_USES 16  /* strings per pattern, at least */
#define PATTERNS_MAX       1024
#define SAMPLE_COUNT       2048
#define RUN_DIGITS_MAX     17
#define COMBINED_MAX       ((uint64_t)1 << 60) /* radix product of a series */
#define JOINED_FIELDS_MAX  60 /* follows from radices of at least 2 */

/* Which bytes make up a field. */
struct field_syntax {
    uint8_t digits_max;
    uint8_t letter; /* 'A' or 'a' if hexadecimal letters are digits; else 0 */
    bool is_quick;  /* every field has its own series, of level quick */
};

struct pattern_field {
    struct qres_cell literal; /* precedes the field */
    uint64_t offset;
    uint64_t radix;
    unsigned style;
};

struct splitter {
    struct field_syntax syntax;
    int result; /* the first error; QRES_E_LIMIT: the form does not apply */
    struct qres_buffer patterns;
    struct qres_buffer series;
    size_t series_count;
    size_t value_count;
    /* The strings of the current pattern; all arrays have `count` entries. */
    size_t count;
    struct qres_cell *rests;
    int64_t *values;  /* of the field that was read last */
    int64_t *pending; /* of `fields`, combined */
    int64_t *trial;
    uint64_t product; /* of the radices of `fields` */
    size_t pending_cost;
    size_t field_count;
    struct pattern_field fields[JOINED_FIELDS_MAX];
};

/* ---- output -------------------------------------------------------------- */

static void emit_varint(struct splitter *splitter, struct qres_buffer *out,
                        uint64_t value) {
    if (splitter->result == QRES_OK) {
        splitter->result = qres_buffer_varint(out, value);
    }
}

static void emit_bytes(struct splitter *splitter, struct qres_buffer *out,
                       const uint8_t *bytes, size_t size) {
    if (splitter->result == QRES_OK) {
        splitter->result = qres_buffer_put(out, bytes, size);
    }
}

static void emit_literal(struct splitter *splitter, struct qres_buffer *out,
                         const uint8_t *bytes, size_t size) {
    emit_varint(splitter, out, size);
    emit_bytes(splitter, out, bytes, size);
}

static void emit_series(struct splitter *splitter, const int64_t *values,
                        size_t count) {
    if (splitter->result == QRES_OK) {
        splitter->result = qres_text_series_put(
            values, count, splitter->syntax.is_quick, &splitter->series);
    }
}

/* The encoded size of a stretch from the middle of the values. */
static size_t measure_series(struct splitter *splitter, const int64_t *values) {
    size_t count =
        splitter->count < SAMPLE_COUNT ? splitter->count : SAMPLE_COUNT;
    size_t before = splitter->series.size;
    size_t size;

    emit_series(splitter, values + (splitter->count - count) / 2, count);
    size = splitter->series.size - before;
    splitter->series.size = before;
    return size;
}

/* ---- fields -------------------------------------------------------------- */

/* The size of the field at `at`; 0 if none begins there. */
static size_t field_size(struct field_syntax syntax, struct qres_cell cell,
                         size_t at) {
    size_t size = 0;

    for (; at + size < cell.size && size < syntax.digits_max; size++) {
        unsigned byte = cell.text[at + size];

        if (byte - '0' > 9 &&
            (syntax.letter == 0 || byte - syntax.letter > 5)) {
            break;
        }
    }
    return size;
}

/* The style that restores the field at `at` in all strings. */
static unsigned choose_style(const struct splitter *splitter, size_t at,
                             size_t *longest) {
    bool is_fraction = at != 0 && splitter->rests[0].text[at - 1] == '.';
    unsigned style = splitter->syntax.letter == 'a' ? QRES_STYLE_LOWER : 0;

    for (size_t i = 0; i < splitter->count; i++) {
        const uint8_t *digits = splitter->rests[i].text + at;
        size_t size = field_size(splitter->syntax, splitter->rests[i], at);

        /* Fields that can contain letters have at most two digits. */
        style |=
            digits[0] > '9' || digits[size - 1] > '9' ? QRES_STYLE_HEX : 0u;
        style |= size > 1 && digits[0] == '0' ? QRES_STYLE_PADDED : 0u;
        is_fraction &= size == 1 || digits[size - 1] != '0';
        *longest = size > *longest ? size : *longest;
    }
    return is_fraction ? style | QRES_STYLE_PADDED | QRES_STYLE_TRIMMED : style;
}

/* Reads the field at `at` into `values` and moves all strings past it. */
static void read_field(struct splitter *splitter, size_t at,
                       struct pattern_field *field) {
    size_t longest = 0;
    unsigned style = choose_style(splitter, at, &longest);
    int64_t low = INT64_MAX;
    int64_t high = 0;

    for (size_t i = 0; i < splitter->count; i++) {
        struct qres_cell *rest = &splitter->rests[i];
        size_t size = field_size(splitter->syntax, *rest, at);
        size_t digits = (style & QRES_STYLE_TRIMMED) != 0 ? longest : size;
        int64_t value = (style & QRES_STYLE_PADDED) != 0;

        for (size_t j = 0; j < digits; j++) {
            value = value * ((style & QRES_STYLE_HEX) != 0 ? 16 : 10) +
                    (j < size ? qres_hex_value(rest->text[at + j]) : 0);
        }
        rest->text += at + size;
        rest->size -= at + size;
        splitter->values[i] = value;
        low = value < low ? value : low;
        high = value > high ? value : high;
    }
    for (size_t i = 0; i < splitter->count; i++) {
        splitter->values[i] -= low;
    }
    field->style = style;
    field->offset = (uint64_t)low;
    field->radix = (uint64_t)(high - low) + 1;
}

/* Writes the pending fields and their series. */
static void flush_fields(struct splitter *splitter) {
    struct qres_buffer *out = &splitter->patterns;

    if (splitter->field_count == 0) {
        return;
    }
    for (size_t i = 0; i < splitter->field_count; i++) {
        const struct pattern_field *field = &splitter->fields[i];

        splitter->product /= field->radix;
        emit_literal(splitter, out, field->literal.text, field->literal.size);
        emit_varint(splitter, out, field->style);
        emit_varint(splitter, out, i == 0 ? ++splitter->series_count : 0);
        emit_varint(splitter, out, splitter->product);
        emit_varint(splitter, out, field->offset);
    }
    splitter->field_count = 0;
    splitter->value_count += splitter->count;
    emit_series(splitter, splitter->pending, splitter->count);
}

/* Makes the field the lowest digit of the pending series if that is cheaper. */
static void add_field(struct splitter *splitter,
                      const struct pattern_field *field) {
    bool is_quick = splitter->syntax.is_quick;
    size_t cost = is_quick ? 0 : measure_series(splitter, splitter->values);
    size_t joint_cost = SIZE_MAX;
    const int64_t *chosen = splitter->values;

    if (!is_quick && splitter->field_count != 0 &&
        field->radix <= COMBINED_MAX / splitter->product) {
        for (size_t i = 0; i < splitter->count; i++) {
            splitter->trial[i] =
                splitter->pending[i] * (int64_t)field->radix + chosen[i];
        }
        joint_cost = measure_series(splitter, splitter->trial);
    }
    if (joint_cost <= splitter->pending_cost + cost) {
        chosen = splitter->trial;
        cost = joint_cost;
    } else {
        flush_fields(splitter);
    }
    memcpy(splitter->pending, chosen, splitter->count * sizeof *chosen);
    splitter->pending_cost = cost;
    splitter->product *= field->radix;
    splitter->fields[splitter->field_count++] = *field;
}

/* ---- patterns ------------------------------------------------------------ */

/* A field that never changes becomes part of a literal. */
static void split_pattern(struct splitter *splitter) {
    const struct qres_cell *first = &splitter->rests[0];
    struct pattern_field field = {.literal = {first->text, 0}};
    size_t left = first->size; /* from the start of the literal */
    size_t at = 0;

    while (at < first->size) {
        if (field_size(splitter->syntax, *first, at) == 0) {
            at++;
            continue;
        }
        field.literal.size = left - first->size + at;
        read_field(splitter, at, &field);
        at = 0;
        if (field.radix > 1) {
            add_field(splitter, &field);
            field.literal.text = first->text;
            left = first->size;
        }
    }
    flush_fields(splitter);
    emit_literal(splitter, &splitter->patterns, field.literal.text, left);
}

/*
 * Numbers the patterns, by keys in which each field is one zero. `keys` has
 * room for all strings.
 */
static int number_patterns(const struct splitter *splitter,
                           const struct qres_cell *cells, uint8_t *keys,
                           struct qres_words *patterns, int64_t *selectors) {
    size_t count = splitter->count;
    size_t most = count / (splitter->syntax.is_quick ? QUICK_PATTERN_USES : 2);
    uint32_t limit = most < PATTERNS_MAX ? (uint32_t)most : PATTERNS_MAX;
    int result = QRES_OK;

    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        struct qres_cell key = {keys, 0};
        uint32_t index = 0;

        for (size_t at = 0; at < cells[i].size;) {
            size_t size = field_size(splitter->syntax, cells[i], at);

            keys[key.size++] = size != 0 ? '0' : cells[i].text[at];
            at += size != 0 ? size : 1;
        }
        keys += key.size;
        result = qres_words_find(patterns, key, limit, &index);
        selectors[i] = index;
    }
    return result;
}

/* `patterns` [count] has the sizes of the patterns in the splitter. */
static void emit_page(struct splitter *splitter, struct qres_cell *patterns,
                      size_t count, struct qres_buffer *page) {
    struct qres_buffer inner = {0};

    if (splitter->result != QRES_OK) {
        return;
    }
    for (size_t i = 0, at = 0; i < count; at += patterns[i++].size) {
        patterns[i].text = splitter->patterns.data + at;
    }
    splitter->result = splitter->value_count > QRES_PATTERN_VALUES_MAX ||
                               splitter->patterns.size > QRES_TABLE_TEXT_MAX
                           ? QRES_E_LIMIT
                           : qres_text_pack(patterns, count, &inner);
    page->size = 0;
    emit_varint(splitter, page, QRES_PAGE_PATTERN);
    emit_varint(splitter, page, count);
    emit_literal(splitter, page, inner.data, inner.size);
    emit_bytes(splitter, page, splitter->series.data, splitter->series.size);
    qres_buffer_free(&inner);
}

/* QRES_E_LIMIT if the strings have too many patterns or numbers. */
static int pack_patterns(const struct qres_cell *cells, size_t count,
                         struct field_syntax syntax, struct qres_buffer *page) {
    struct splitter splitter = {
        .syntax = syntax, .count = count, .value_count = count, .product = 1};
    struct qres_words keys = {0};
    size_t size = count * (4 * sizeof(int64_t) + sizeof *cells);
    struct qres_cell *patterns;
    int64_t *selectors;

    for (size_t i = 0; i < count; i++) {
        size += cells[i].size;
    }
    selectors = malloc(size);
    if (selectors == NULL) {
        return QRES_E_MEMORY;
    }
    splitter.values = selectors + count;
    splitter.pending = selectors + 2 * count;
    splitter.trial = selectors + 3 * count;
    splitter.rests = (void *)(selectors + 4 * count);
    splitter.result =
        number_patterns(&splitter, cells, (uint8_t *)(splitter.rests + count),
                        &keys, selectors);
    patterns = keys.cells.items;
    emit_series(&splitter, selectors, count);
    for (uint32_t i = 0; i < keys.count && splitter.result == QRES_OK; i++) {
        size_t before = splitter.patterns.size;

        splitter.count = 0;
        for (size_t j = 0; j < count; j++) {
            if (selectors[j] == i) {
                splitter.rests[splitter.count++] = cells[j];
            }
        }
        split_pattern(&splitter);
        patterns[i].size = splitter.patterns.size - before;
    }
    emit_page(&splitter, patterns, keys.count, page);
    qres_buffer_free(&splitter.patterns);
    qres_buffer_free(&splitter.series);
    qres_words_free(&keys);
    free(selectors);
    return splitter.result;
}

/* ---- choice of the form -------------------------------------------------- */

/* The usual case of hexadecimal letters after a digit; 0 if they are rare. */
static uint8_t find_hex_letter(const struct qres_cell *cells, size_t count) {
    size_t counts[2] = {0, 0};

    for (size_t i = 0; i < count; i++) {
        for (size_t j = 1; j < cells[i].size; j++) {
            uint8_t byte = cells[i].text[j];

            counts[byte >= 'a'] += qres_hex_value(byte) - 10 < 6 &&
                                   qres_hex_value(cells[i].text[j - 1]) < 10;
        }
    }
    return counts[0] + counts[1] <= count / 16 ? 0
           : counts[0] >= counts[1]            ? 'A'
                                               : 'a';
}

void qres_text_forms_offer(struct qres_text_forms *forms,
                           const struct qres_buffer *candidate, size_t from,
                           struct qres_buffer *out) {
    size_t gain_min = forms->has_series ? 1 : QRES_SERIES_GAIN_MIN;

    if (candidate->size + gain_min <= out->size - from) {
        memcpy(out->data + from, candidate->data, candidate->size);
        out->size = from + candidate->size;
        forms->has_series = true;
    }
}

/* The context model is by far the slowest form, so it comes last. */
static int pack_strings_quickly(const struct qres_cell *cells, size_t count,
                                struct qres_text_forms *forms,
                                struct qres_buffer *out) {
    struct field_syntax syntax = {RUN_DIGITS_MAX, 0, true};
    struct qres_buffer page = {0};
    size_t size = count;
    int result = QRES_E_LIMIT;

    for (size_t i = 0; i < count; i++) {
        size += cells[i].size;
    }
    if (size <= QUICK_RAW_MAX) {
        return qres_text_pack_raw(cells, count, out);
    }
    if (forms->allows_series) {
        result = pack_patterns(cells, count, syntax, &page);
    }
    if (forms->allows_series && result == QRES_E_LIMIT) {
        syntax = (struct field_syntax){2, find_hex_letter(cells, count), true};
        result = syntax.letter != 0 ? pack_patterns(cells, count, syntax, &page)
                                    : result;
    }
    if (result == QRES_OK && page.size < size) {
        forms->has_series = true;
        result = qres_buffer_put(out, page.data, page.size);
    } else if (result != QRES_E_MEMORY) {
        result = qres_text_pack(cells, count, out);
    }
    qres_buffer_free(&page);
    return result;
}

int qres_strings_pack(const struct qres_cell *cells, size_t count,
                      struct qres_text_forms *forms, struct qres_buffer *out) {
    struct field_syntax syntaxes[] = {{RUN_DIGITS_MAX, 0, false},
                                      {2, 0, false}};
    struct qres_buffer page = {0};
    size_t from = out->size;
    int result;

    if (forms->is_quick) {
        return pack_strings_quickly(cells, count, forms, out);
    }
    result = qres_text_pack(cells, count, out);
    if (!forms->allows_series || count < STRINGS_MIN ||
        out->size - from < 2 * QRES_SERIES_GAIN_MIN) {
        return result;
    }
    syntaxes[1].letter = find_hex_letter(cells, count);
    for (size_t i = 0; i < 2 && result != QRES_E_MEMORY; i++) {
        result = pack_patterns(cells, count, syntaxes[i], &page);
        if (result == QRES_OK) {
            qres_text_forms_offer(forms, &page, from, out);
        }
    }
    qres_buffer_free(&page);
    return result == QRES_E_LIMIT ? QRES_OK : result;
}
