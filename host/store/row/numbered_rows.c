/*
 * numbered_rows.c: log records whose rows refer to keys and layouts by number.
 *
 * Module: store/row. Spec: spec/series.md 2.1.
 */
#include "store_row.h"

#include <float.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "qres/fix.h"

/* Part of the format. */
#define DECIMAL_SCALE_BITS 3
#define DECIMAL_SCALE_MAX  6
#define NOT_DECIMAL        7

#define COPY_DISTANCE 4096 /* bytes between two copies of a definition */
#define NO_REPEAT     UINT64_MAX

/* ---- values ------------------------------------------------------------- */

static const double decimal_scales[] = {1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6};

/* One division rounds correctly, unless it has excess precision. */
static double scale_digits(int64_t digits, unsigned scale) {
#if FLT_EVAL_METHOD == 0
    return (double)digits / decimal_scales[scale];
#else
    char text[40];

    (void)snprintf(text, sizeof text, "%" PRId64 "e-%u", digits, scale);
    return strtod(text, NULL);
#endif
}

static inline uint8_t *store_number(uint8_t *out, uint64_t value) {
    /* A branch between one and two bytes would be unpredictable. */
    if (value < 0x4000) {
        unsigned has_more = value >= 0x80;

        out[has_more] = (uint8_t)(value >> 7);
        out[0] = (uint8_t)(value | has_more << 7);
        return out + 1 + has_more;
    }
    for (; value >= 0x80; value >>= 7) {
        *out++ = (uint8_t)(value | 0x80);
    }
    *out = (uint8_t)value;
    return out + 1;
}

static uint8_t *store_real(uint8_t *out, const struct series_value *value) {
    unsigned scale = fabs(value->real) < 1e9 ? DECIMAL_SCALE_MAX : 0;
    double scaled = value->real * decimal_scales[scale];
    int64_t digits =
        fabs(scaled) < 1e15 ? (int64_t)(scaled + copysign(0.5, scaled)) : 0;
    const struct series_value decoded = {.real = scale_digits(digits, scale)};

    if (decoded.natural != value->natural) {
        *out = NOT_DECIMAL;
        qres_store64(out + 1, value->natural);
        return out + 9;
    }
    if (scale >= 4 && digits % 10000 == 0) {
        digits /= 10000;
        scale -= 4;
    }
    for (; scale != 0 && digits % 10 == 0; scale--) {
        digits /= 10;
    }
    return store_number(out, qres_zigzag(digits) << DECIMAL_SCALE_BITS | scale);
}

static uint8_t *store_field(uint8_t *out, const struct series_value *value) {
    if (value->type == SERIES_FLOAT) {
        return store_real(out, value);
    }
    if (value->type == SERIES_STRING) {
        out = store_number(out, value->text.size);
        if (value->text.size != 0) {
            memcpy(out, value->text.text, value->text.size);
        }
        return out + value->text.size;
    }
    return value->type == SERIES_NULL
               ? out
               : store_number(out, qres_zigzag(value->integer));
}

static void load_real(struct qres_reader *in, struct series_value *value) {
    uint64_t code = numbered_varint(in);
    unsigned scale = (unsigned)(code % (1u << DECIMAL_SCALE_BITS));

    if (scale != NOT_DECIMAL) {
        value->real =
            scale_digits(qres_unzigzag(code >> DECIMAL_SCALE_BITS), scale);
    } else {
        const uint8_t *bytes = qres_reader_bytes(in, 8);

        value->natural = bytes == NULL ? 0 : qres_load64(bytes);
    }
}

void numbered_value(struct qres_reader *in, enum series_type type,
                    struct series_value *value) {
    *value = (struct series_value){.type = type};
    if (type == SERIES_FLOAT) {
        load_real(in, value);
    } else if (type == SERIES_STRING) {
        value->text = numbered_text(in);
    } else if (type != SERIES_NULL) {
        value->integer = qres_unzigzag(numbered_varint(in));
    }
    if ((type == SERIES_FLOAT && isnan(value->real)) ||
        (type == SERIES_BOOLEAN && value->natural > 1)) {
        in->error = QRES_E_DATA;
    }
}

/* ---- numbers ------------------------------------------------------------ */

static bool has_layout(const struct series_row *row, struct qres_cell layout) {
    size_t at = 1;

    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_field *field = &row->fields[i];
        const uint8_t *entry = layout.text + at;

        if (at == layout.size || entry[0] != field->value.type ||
            !qres_cell_same((struct qres_cell){entry + 2, entry[1]},
                            field->name)) {
            return false;
        }
        at += 2 + field->name.size;
    }
    return at == layout.size && layout.text[0] == series_row_class(row);
}

int numbered_layout(const struct series_row *row, struct qres_buffer *text) {
    RETURN_IF_ERROR(qres_buffer_varint(text, series_row_class(row)));
    for (size_t i = 0; i < row->field_count; i++) {
        const struct qres_cell name = row->fields[i].name;
        const uint8_t head[] = {(uint8_t)row->fields[i].value.type,
                                (uint8_t)name.size};

        QRES_ASSERT(name.size <= SERIES_NAME_MAX);
        RETURN_IF_ERROR(qres_buffer_put(text, head, sizeof head));
        RETURN_IF_ERROR(qres_buffer_put(text, name.text, name.size));
    }
    return QRES_OK;
}

static uint32_t number_layout(struct name_table *layouts,
                              const struct series_row *row, uint32_t guess) {
    struct qres_buffer text = {0};
    uint32_t number = NAME_NONE;

    if (guess < layouts->count &&
        has_layout(row, name_table_at(layouts, guess))) {
        return guess;
    }
    if (numbered_layout(row, &text) == QRES_OK) {
        number = name_table_add(layouts, qres_buffer_view(&text));
    }
    qres_buffer_free(&text);
    return number;
}

/* Devices mostly report in turn. */
static uint32_t number_key(struct row_numbering *numbering,
                           struct qres_cell key) {
    const struct name_table *indexed = numbering->indexed;
    uint32_t number =
        indexed == NULL
            ? NAME_NONE
            : name_table_guess(indexed, key, numbering->last_key + 1);

    if (indexed != NULL && numbering->keys.count == 0 &&
        indexed->count < LABEL_MAX / 8) {
        numbering->indexed_count = indexed->count;
    }
    if (number < numbering->indexed_count) {
        return number;
    }
    number = name_table_add(&numbering->keys, key);
    return number == NAME_NONE ? number : numbering->indexed_count + number;
}

/* A device mostly has the same fields as before. */
static int number_row(struct row_numbering *numbering,
                      const struct series_row *row, uint32_t *key,
                      uint32_t *layout) {
    struct u32_array *last = &numbering->last_layouts;

    *key = number_key(numbering, row->key);
    if (*key == NAME_NONE || ARRAY_PAD(last, (size_t)*key + 1) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    numbering->last_key = *key;
    *layout = number_layout(&numbering->layouts, row, last->items[*key]);
    last->items[*key] = *layout;
    return *layout == NAME_NONE ? QRES_E_MEMORY : QRES_OK;
}

void row_numbering_reset(struct row_numbering *numbering) {
    name_table_free(&numbering->keys);
    name_table_free(&numbering->layouts);
    ARRAY_FREE(&numbering->last_layouts);
    ARRAY_FREE(&numbering->blocks);
    numbering->block_count++;
    numbering->generation++;
    numbering->indexed_count = 0;
}

/* ---- blocks ------------------------------------------------------------- */

static int define_label(struct numbered_block *block,
                        struct row_numbering *numbering, uint32_t label,
                        const struct series_row *row) {
    struct qres_buffer *out = &block->definitions;
    size_t before = out->size;
    struct qres_cell text;

    if (label < numbering->blocks.count &&
        numbering->blocks.items[label] == numbering->block_count) {
        return QRES_OK;
    }
    if (label > LABEL_MAX) {
        return QRES_E_LIMIT;
    }
    text = label % 2 == 0 ? row->key
                          : name_table_at(&numbering->layouts, label / 2);
    if (ARRAY_PAD(&numbering->blocks, (size_t)label + 1) != QRES_OK ||
        qres_buffer_varint(out, label) != QRES_OK ||
        qres_buffer_put_sized(out, text.text, text.size) != QRES_OK) {
        out->size = before;
        return QRES_E_MEMORY;
    }
    numbering->blocks.items[label] = numbering->block_count;
    return QRES_OK;
}

/* The size precedes the values, and mostly takes one byte. */
static uint8_t *store_fields(uint8_t *out, const struct series_row *row) {
    uint8_t *end = out + 1;
    size_t size;

    for (size_t i = 0; i < row->field_count; i++) {
        end = store_field(end, &row->fields[i].value);
    }
    size = (size_t)(end - out) - 1;
    if (size >= 0x80) {
        uint8_t head[QRES_VARINT_MAX];

        memmove(out + (store_number(head, size) - head), out + 1, size);
    }
    return store_number(out, size) + size;
}

int numbered_block_put(struct numbered_block *block,
                       struct row_numbering *numbering,
                       const struct series_row *row, struct row_memo *memo) {
    int64_t step = qres_sub64_wrap(row->time_ns, block->previous_ns);
    size_t bound = (4 + row->field_count) * QRES_VARINT_MAX;
    unsigned unit = 0;
    uint8_t *out;

    if (block->row_count == 0) {
        block->number = ++numbering->block_count;
        block->generation = numbering->generation;
        block->first_ns = block->last_ns = row->time_ns;
    }
    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_value *value = &row->fields[i].value;

        bound += value->type == SERIES_STRING ? value->text.size : 0;
    }
    if (memo->generation != numbering->generation + 1) {
        RETURN_IF_ERROR(number_row(numbering, row, &memo->key, &memo->layout));
        memo->generation = numbering->generation + 1;
    }
    RETURN_IF_ERROR(define_label(block, numbering, KEY_LABEL(memo->key), row));
    RETURN_IF_ERROR(
        define_label(block, numbering, LAYOUT_LABEL(memo->layout), row));
    RETURN_IF_ERROR(qres_buffer_put(&block->rows, NULL, bound));
    for (; unit < 3 && step != 0 && step % 1000 == 0; unit++) {
        step /= 1000;
    }
    out = store_number(block->rows.data + block->rows.size - bound, memo->key);
    out = store_number(out, memo->layout << TIME_UNIT_BITS | unit);
    out = store_fields(store_number(out, qres_zigzag(step)), row);
    block->rows.size = (size_t)(out - block->rows.data);
    block->row_count++;
    block->previous_ns = row->time_ns;
    if (row->time_ns < block->first_ns) {
        block->first_ns = row->time_ns;
    } else if (row->time_ns > block->last_ns) {
        block->last_ns = row->time_ns;
    }
    return QRES_OK;
}

int numbered_block_note(struct numbered_block *block, struct qres_cell note) {
    RETURN_IF_ERROR(qres_buffer_varint(&block->definitions, NOTE_LABEL));
    return qres_buffer_put_sized(&block->definitions, note.text, note.size);
}

void numbered_block_free(struct numbered_block *block) {
    qres_buffer_free(&block->definitions);
    qres_buffer_free(&block->rows);
    *block = (struct numbered_block){0};
}

/* ---- records ------------------------------------------------------------ */

int numbered_record_build(struct numbered_scope *scope,
                          const struct numbered_block *block,
                          uint64_t first_sequence,
                          struct qres_buffer *payload) {
    uint8_t head[NUMBERED_HEAD_MAX];
    uint8_t *out;
    struct qres_reader in;

    if (scope->key_count == 0 || scope->generation != block->generation) {
        numbered_scope_reset(scope);
        scope->generation = block->generation;
        scope->first_sequence = first_sequence;
    }
    out = store_number(head, first_sequence - scope->first_sequence);
    out = store_number(out, block->row_count);
    out = store_number(out, qres_zigzag(block->first_ns));
    out =
        store_number(out, (uint64_t)block->last_ns - (uint64_t)block->first_ns);
    out = store_number(out, block->rows.size);
    RETURN_IF_ERROR(qres_buffer_put(payload, head, (size_t)(out - head)));
    RETURN_IF_ERROR(
        qres_buffer_put(payload, block->rows.data, block->rows.size));
    qres_reader_init(&in, block->definitions.data, block->definitions.size);
    while (in.position < in.size) {
        size_t start = in.position;
        size_t label = (size_t)numbered_varint(&in);

        (void)numbered_text(&in);
        if (label != NOTE_LABEL) {
            RETURN_IF_ERROR(ARRAY_PAD(&scope->repeat_until, label + 1));
        }
        if (label == NOTE_LABEL ||
            scope->repeat_until.items[label] != NO_REPEAT) {
            RETURN_IF_ERROR(
                qres_buffer_put(payload, in.data + start, in.position - start));
        }
    }
    return QRES_OK;
}

void numbered_scope_add(struct numbered_scope *scope,
                        const struct numbered_block *block, uint64_t begin,
                        uint64_t end) {
    struct qres_reader in;

    qres_reader_init(&in, block->definitions.data, block->definitions.size);
    while (in.position < in.size) {
        size_t label = (size_t)numbered_varint(&in);
        uint64_t *until;

        (void)numbered_text(&in);
        if (label == NOTE_LABEL) {
            continue;
        }
        until = &scope->repeat_until.items[label];
        if (*until == 0) {
            *until = end + COPY_DISTANCE;
            scope->key_count += label % 2 == 0;
        } else if (begin >= *until) {
            *until = NO_REPEAT;
        }
    }
}

void numbered_scope_reset(struct numbered_scope *scope) {
    ARRAY_FREE(&scope->repeat_until);
    scope->key_count = 0;
}
