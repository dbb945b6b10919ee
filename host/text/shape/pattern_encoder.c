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

#include "fault.h"
#include "internal/effort.h"
#include "native_only.h"
#include "pattern_page.h"

#define STRINGS_MIN       16
#define MODEL_SAMPLE_SIZE 1024 /* bytes */
#define PATTERNS_MAX      1024
#define WIDE_HEX_DIGITS   8
#define WIDE_SAMPLE_COUNT 256 /* strings */
#define RUN_DIGITS_MAX    17
#define COMBINED_MAX      ((uint64_t)1 << 60) /* radix product of a series */
#define JOINED_FIELDS_MAX 60 /* follows from radices of at least 2 */

/* Which bytes make up a field. */
struct field_syntax {
    uint8_t digits_max;
    uint8_t letter; /* 'A' or 'a' if hexadecimal letters are digits; else 0 */
    uint8_t level;
};

struct pattern_field {
    struct qres_cell literal; /* precedes the field */
    uint64_t offset;
    uint64_t radix;
    unsigned style;
};

struct splitter {
    struct field_syntax syntax;
    uint8_t digits[256]; /* the value of each byte, or QRES_NOT_HEX */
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
            values, count, splitter->syntax.level, &splitter->series);
    }
}

/* The encoded size of a stretch from the middle of the values. */
static size_t measure_series(struct splitter *splitter, const int64_t *values) {
    size_t most = qres_effort_from_level(splitter->syntax.level)->join_rows;
    size_t count = splitter->count < most ? splitter->count : most;
    size_t before = splitter->series.size;
    size_t size;

    emit_series(splitter, values + (splitter->count - count) / 2, count);
    size = splitter->series.size - before;
    splitter->series.size = before;
    return size;
}

/* ---- fields -------------------------------------------------------------- */

static void list_digits(struct splitter *splitter) {
    memset(splitter->digits, QRES_NOT_HEX, sizeof splitter->digits);
    for (unsigned i = 0; i < (splitter->syntax.letter != 0 ? 16u : 10u); i++) {
        splitter->digits[i < 10 ? '0' + i : splitter->syntax.letter + i - 10] =
            (uint8_t)i;
    }
}

/*
 * Moves all strings past the field at `at`. `values` receives its digits, as
 * hexadecimal if the syntax has letters, and `trial` their count. Returns the
 * style that restores the field in all strings.
 */
static unsigned scan_field(struct splitter *splitter, size_t at,
                           size_t *longest) {
    const struct field_syntax syntax = splitter->syntax;
    const size_t count = splitter->count;
    const unsigned base = syntax.letter != 0 ? 16 : 10;
    bool is_fraction = at != 0 && splitter->rests[0].text[at - 1] == '.';
    bool is_padded = false;
    /* Bit 4: a digit is above 9, or the field is too long for decimal. */
    unsigned carries = syntax.digits_max == WIDE_HEX_DIGITS ? 16 : 0;

    for (size_t i = 0; i < count; i++) {
        const uint8_t *text = splitter->rests[i].text + at;
        size_t left = splitter->rests[i].size - at;
        size_t most = left < syntax.digits_max ? left : syntax.digits_max;
        size_t size = 0;
        int64_t value = 0;

        for (; size < most && splitter->digits[text[size]] != QRES_NOT_HEX;
             size++) {
            value = value * base + splitter->digits[text[size]];
            carries |= splitter->digits[text[size]] + 6u;
        }
        is_padded |= (size > 1) & (text[0] == '0');
        is_fraction &= (size == 1) | (text[size - 1] != '0');
        *longest = size > *longest ? size : *longest;
        splitter->rests[i] = (struct qres_cell){text + size, left - size};
        splitter->values[i] = value;
        splitter->trial[i] = (int64_t)size;
    }
    return (syntax.letter == 'a' ? QRES_STYLE_LOWER : 0u) |
           (carries >= 16 ? QRES_STYLE_HEX : 0u) |
           (is_padded || is_fraction ? QRES_STYLE_PADDED : 0u) |
           (is_fraction ? QRES_STYLE_TRIMMED : 0u);
}

/* Reads the field at `at` into `values` and moves all strings past it. */
static void read_field(struct splitter *splitter, size_t at,
                       struct pattern_field *field) {
    size_t longest = 0;
    unsigned style = scan_field(splitter, at, &longest);
    int64_t base = (style & QRES_STYLE_HEX) != 0 ? 16 : 10;
    /* Decimal fields that could contain letters have at most two digits. */
    int64_t excess = splitter->syntax.letter != 0 ? 16 - base : 0;
    int64_t powers[RUN_DIGITS_MAX + 1] = {1};
    int64_t low = INT64_MAX;
    int64_t high = 0;

    for (size_t i = 0; i < longest; i++) {
        powers[i + 1] = powers[i] * base;
    }
    for (size_t i = 0; i < splitter->count; i++) {
        size_t size = (size_t)splitter->trial[i];
        int64_t value = splitter->values[i] - splitter->values[i] / 16 * excess;

        value += (style & QRES_STYLE_PADDED) != 0 ? powers[size] : 0;
        value *= (style & QRES_STYLE_TRIMMED) != 0 ? powers[longest - size] : 1;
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
    bool joins = qres_effort_from_level(splitter->syntax.level)->join_rows != 0;
    size_t cost = joins ? measure_series(splitter, splitter->values) : 0;
    size_t joint_cost = SIZE_MAX;
    const int64_t *chosen = splitter->values;

    if (joins && splitter->field_count != 0 &&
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

/* The size of the start that all strings share, up to the end of a literal. */
static size_t count_shared_bytes(const struct splitter *splitter) {
    const struct qres_cell *rests = splitter->rests;
    size_t size = rests[0].size;

    for (size_t i = 1; i < splitter->count && size != 0; i++) {
        size = rests[i].size < size ? rests[i].size : size;
        if (memcmp(rests[i].text, rests[0].text, size) != 0) {
            for (size = 0; rests[i].text[size] == rests[0].text[size];) {
                size++;
            }
        }
    }
    while (size != 0 &&
           splitter->digits[rests[0].text[size - 1]] != QRES_NOT_HEX) {
        size--;
    }
    return size;
}

/* A field that never changes becomes part of a literal. */
static void split_pattern(struct splitter *splitter) {
    const struct qres_cell *first = &splitter->rests[0];
    struct pattern_field field = {.literal = {first->text, 0}};
    size_t left = first->size; /* from the start of the literal */
    size_t at = NATIVE_ONLY(true) ? count_shared_bytes(splitter) : 0;

    while (at < first->size) {
        if (splitter->digits[first->text[at]] == QRES_NOT_HEX) {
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

/* The top bit of each byte from `first` to `first + count - 1`, below 128. */
static inline uint64_t find_bytes(uint64_t word, unsigned first,
                                  unsigned count) {
    uint64_t low = word & EIGHT_BYTES(0x7f);

    return (low + EIGHT_BYTES(0x80 - first)) &
           ~(low + EIGHT_BYTES(0x80 - first - count)) & ~word &
           EIGHT_BYTES(0x80);
}

/* Loads eight bytes, with the same value for all digits. */
static inline uint64_t mask_digits(const uint8_t *text, uint8_t letter) {
    uint64_t word = qres_load64(text);
    uint64_t digits =
        find_bytes(word, '0', 10) | find_bytes(word, letter, letter ? 6 : 0);

    return (word ^ EIGHT_BYTES('0')) & ~(digits - (digits >> 7));
}

/* True only if the strings differ in nothing but the values of digits. */
static bool differ_in_digits(const struct splitter *splitter,
                             struct qres_cell a, struct qres_cell b) {
    uint8_t letter = splitter->syntax.letter;

    if (a.size != b.size || a.size < 8) {
        return false;
    }
    for (size_t at = 0; at + 8 < a.size; at += 8) {
        if (mask_digits(a.text + at, letter) !=
            mask_digits(b.text + at, letter)) {
            return false;
        }
    }
    return mask_digits(a.text + a.size - 8, letter) ==
           mask_digits(b.text + a.size - 8, letter);
}

/* Copies a string with one zero for each field. */
static struct qres_cell make_pattern_key(const struct splitter *splitter,
                                         struct qres_cell cell, uint8_t *key) {
    const unsigned digits_max = splitter->syntax.digits_max;
    unsigned run = 0;
    size_t size = 0;

    for (size_t i = 0; i < cell.size; i++) {
        bool is_digit = splitter->digits[cell.text[i]] != QRES_NOT_HEX;

        run = is_digit ? (run == digits_max ? 0 : run) + 1 : 0;
        key[size] = is_digit ? '0' : cell.text[i];
        size += run <= 1;
    }
    return (struct qres_cell){key, size};
}

/* Numbers up to `limit` patterns. Their keys are stored after `rests`. */
static int number_patterns(const struct splitter *splitter,
                           const struct qres_cell *cells, size_t limit,
                           struct qres_words *patterns, int64_t *selectors) {
    uint8_t *keys = (uint8_t *)(splitter->rests + splitter->count);
    uint32_t index = 0;

    for (size_t i = 0; i < splitter->count; i++) {
        if (i == 0 ||
            !NATIVE_ONLY(differ_in_digits(splitter, cells[i], cells[i - 1]))) {
            struct qres_cell key = make_pattern_key(splitter, cells[i], keys);
            uint32_t known = patterns->count;

            RETURN_IF_ERROR(
                qres_words_find(patterns, key, (uint32_t)limit, &index));
            keys += index == known ? key.size : 0;
        }
        selectors[i] = index;
    }
    return QRES_OK;
}

/*
 * Replaces the keys of the patterns with their numbers of strings. Short series
 * are slow, so a brief search gives each string of a rare pattern its own one.
 */
static int count_pattern_uses(struct splitter *splitter,
                              struct cell_array *patterns, int64_t *selectors,
                              size_t limit) {
    int64_t *uses = memset(splitter->values, 0, patterns->count * sizeof *uses);
    int64_t *numbers = splitter->pending; /* after renumbering */
    int64_t least =
        qres_effort_from_level(splitter->syntax.level)->pattern_uses_min;

    for (size_t i = 0; i < splitter->count; i++) {
        uses[selectors[i]]++;
        numbers[selectors[i]] = -1;
    }
    patterns->count = 0;
    for (size_t i = 0; i < splitter->count; i++) {
        if (numbers[selectors[i]] < 0 || uses[selectors[i]] < least) {
            numbers[selectors[i]] = (int64_t)patterns->count;
            RETURN_IF_ERROR(ARRAY_PUSH(patterns, (struct qres_cell){0}));
        }
        selectors[i] = numbers[selectors[i]];
        patterns->items[selectors[i]].size++;
    }
    return patterns->count <= limit ? QRES_OK : QRES_E_LIMIT;
}

/* Replaces those numbers with the sizes of the patterns in the splitter. */
static void split_patterns(struct splitter *splitter,
                           const struct qres_cell *cells,
                           const int64_t *selectors,
                           struct cell_array *patterns) {
    int64_t *places = splitter->values;

    for (size_t i = 0, at = 0; i < patterns->count;
         at += patterns->items[i++].size) {
        places[i] = (int64_t)at;
    }
    for (size_t i = 0; i < splitter->count; i++) {
        splitter->rests[places[selectors[i]]++] = cells[i];
    }
    emit_series(splitter, selectors, splitter->count);
    for (size_t i = 0; i < patterns->count && splitter->result == QRES_OK;
         i++) {
        size_t before = splitter->patterns.size;

        splitter->count = patterns->items[i].size;
        split_pattern(splitter);
        splitter->rests += splitter->count;
        patterns->items[i].size = splitter->patterns.size - before;
    }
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

/* QRES_E_LIMIT if there are over `limit` patterns, or too many numbers. */
static int pack_patterns(const struct qres_cell *cells, size_t count,
                         struct field_syntax syntax, size_t limit,
                         struct qres_buffer *page) {
    struct splitter splitter = {
        .syntax = syntax, .count = count, .value_count = count, .product = 1};
    struct qres_words keys = {0};
    size_t size = count * (4 * sizeof(int64_t) + sizeof *cells);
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
    list_digits(&splitter);
    splitter.result =
        number_patterns(&splitter, cells, limit, &keys, selectors);
    if (splitter.result == QRES_OK) {
        splitter.result =
            count_pattern_uses(&splitter, &keys.cells, selectors, limit);
    }
    if (splitter.result == QRES_OK) {
        split_patterns(&splitter, cells, selectors, &keys.cells);
    }
    emit_page(&splitter, keys.cells.items, keys.cells.count, page);
    qres_buffer_free(&splitter.patterns);
    qres_buffer_free(&splitter.series);
    qres_words_free(&keys);
    free(selectors);
    return splitter.result;
}

/* ---- choice of the form -------------------------------------------------- */

/* The usual case of hexadecimal letters after a digit; 0 if they are rare. */
static uint8_t find_hex_letter(const struct qres_cell *cells, size_t count,
                               size_t step) {
    size_t counts[2] = {0, 0};

    for (size_t i = 0; i < count; i += step) {
        for (size_t j = 1; j < cells[i].size; j++) {
            uint8_t byte = cells[i].text[j];

            counts[byte >= 'a'] += qres_hex_value(byte) - 10 < 6 &&
                                   qres_hex_value(cells[i].text[j - 1]) < 10;
        }
    }
    return counts[0] + counts[1] <= count / step / 16 ? 0
           : counts[0] >= counts[1]                   ? 'A'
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

/*
 * Whether a sample is as small in long hexadecimal fields as in pairs of
 * digits. Random identifiers are, and then have a quarter of the fields.
 */
static bool suits_wide_fields(const struct qres_cell *cells, size_t count,
                              struct field_syntax pairs,
                              struct qres_buffer *page) {
    const struct field_syntax wide = {WIDE_HEX_DIGITS, pairs.letter,
                                      pairs.level};
    size_t size;

    if (count < 16 * WIDE_SAMPLE_COUNT ||
        pack_patterns(cells + count / 2, WIDE_SAMPLE_COUNT, wide, 4, page) !=
            QRES_OK) {
        return false;
    }
    size = page->size;
    return pack_patterns(cells + count / 2, WIDE_SAMPLE_COUNT, pairs, 4,
                         page) == QRES_OK &&
           size <= page->size;
}

/* Tries hexadecimal fields only where decimal ones give many patterns. */
static int pack_patterns_briefly(const struct qres_cell *cells, size_t count,
                                 uint8_t level, struct qres_buffer *page) {
    struct field_syntax decimal = {RUN_DIGITS_MAX, 0, level};
    struct field_syntax hex = {
        2, find_hex_letter(cells, count, count / 128 | 1), level};
    int result =
        pack_patterns(cells, count, decimal,
                      hex.letter != 0 ? 4 + count / 256 : count / 2, page);

    if (result != QRES_E_LIMIT || hex.letter == 0) {
        return result;
    }
    if (suits_wide_fields(cells, count, hex, page)) {
        hex.digits_max = WIDE_HEX_DIGITS;
    }
    result = pack_patterns(cells, count, hex, count / 2, page);
    /* Pairs of digits give numbers of varying length too many patterns. */
    return result == QRES_E_LIMIT
               ? pack_patterns(cells, count, decimal, count / 2, page)
               : result;
}

/*
 * QRES_E_LIMIT if, judging by a sample, the context model stores the `size`
 * bytes of the strings in a fifth less than `rival_size`.
 */
static int compare_with_model(const struct qres_cell *cells, size_t count,
                              size_t size, size_t rival_size) {
    size_t taken =
        1 + (count - 1) / (1 + size / (MODEL_SAMPLE_SIZE + size / 64));
    struct qres_buffer sample = {0};
    uint64_t sample_size = taken;
    int result;

    cells += (count - taken) / 2;
    for (size_t i = 0; i < taken; i++) {
        sample_size += cells[i].size;
    }
    result = qres_text_pack(cells, taken, &sample);
    if (result == QRES_OK &&
        (uint64_t)sample.size * size * 5 < sample_size * rival_size * 4) {
        result = QRES_E_LIMIT;
    }
    qres_buffer_free(&sample);
    return result;
}

/* The context model is by far the slowest form, so it comes last. */
static int pack_strings_briefly(const struct qres_cell *cells, size_t count,
                                struct qres_text_forms *forms,
                                struct qres_buffer *out) {
    const struct effort *effort = qres_effort_from_level(forms->level);
    struct qres_buffer page = {0};
    size_t size = count;
    int result = QRES_E_LIMIT;

    for (size_t i = 0; i < count; i++) {
        size += cells[i].size;
    }
    if (effort->raw_text_max != 0 && size <= effort->raw_text_max) {
        return qres_text_pack_raw(cells, count, out);
    }
    if (forms->allows_series && count >= STRINGS_MIN &&
        size >= 4 * QRES_SERIES_GAIN_MIN) {
        result = pack_patterns_briefly(cells, count, forms->level, &page);
    }
    if (result == QRES_OK && effort->samples_model && page.size > size / 8) {
        result = compare_with_model(cells, count, size, page.size);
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
    struct field_syntax syntaxes[] = {{RUN_DIGITS_MAX, 0, forms->level},
                                      {2, 0, forms->level}};
    size_t limit = count / 2 < PATTERNS_MAX ? count / 2 : PATTERNS_MAX;
    struct qres_buffer page = {0};
    size_t from = out->size;
    int result;

    if (qres_effort_from_level(forms->level)->prefers_patterns) {
        return pack_strings_briefly(cells, count, forms, out);
    }
    result = qres_text_pack(cells, count, out);
    if (!forms->allows_series || count < STRINGS_MIN ||
        out->size - from < 2 * QRES_SERIES_GAIN_MIN) {
        return result;
    }
    syntaxes[1].letter = find_hex_letter(cells, count, 1);
    for (size_t i = 0; i < 2 && result != QRES_E_MEMORY; i++) {
        result = pack_patterns(cells, count, syntaxes[i], limit, &page);
        if (result == QRES_OK) {
            qres_text_forms_offer(forms, &page, from, out);
        }
    }
    qres_buffer_free(&page);
    return result == QRES_E_LIMIT ? QRES_OK : result;
}
