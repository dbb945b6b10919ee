/*
 * arrow_array.c: builds Arrow arrays from cells.
 *
 * Module: table/format.
 */
#include "table_format_private.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "arrow_data.h"
#include "fault.h"
#include "text_encoding.h"
#include "utf8.h"

#define ARROW_BUFFER_MAX 4  /* of views: validity, views, data, its size */
#define ARROW_SLACK_SIZE 16 /* bytes after each buffer */

/* ---- ownership ---------------------------------------------------------- */

struct arrow_memory {
    atomic_uint users; /* more than one only for a dictionary */
    const void *buffers[ARROW_BUFFER_MAX];
    struct qres_buffer owned[ARROW_BUFFER_MAX];
    struct ArrowArray *children;
};

void arrow_array_release(struct ArrowArray *array) {
    if (array != NULL && array->release != NULL) {
        array->release(array);
    }
}

static void on_array_release(struct ArrowArray *array) {
    struct arrow_memory *memory = array->private_data;

    for (int64_t i = 0; i < array->n_children; i++) {
        arrow_array_release(array->children[i]);
    }
    free(array->children);
    arrow_array_release(array->dictionary);
    free(array->dictionary);
    if (atomic_fetch_sub(&memory->users, 1) == 1) {
        for (int i = 0; i < ARROW_BUFFER_MAX; i++) {
            batch_buffer_free(&memory->owned[i]);
        }
        free(memory->children);
        free(memory);
    }
    array->release = NULL;
}

static int begin_arrow_array(uint64_t count, struct ArrowArray *out) {
    struct arrow_memory *memory = calloc(1, sizeof *memory);

    memset(out, 0, sizeof *out);
    if (memory == NULL) {
        return QRES_E_MEMORY;
    }
    atomic_init(&memory->users, 1);
    out->length = (int64_t)count;
    out->buffers = memory->buffers;
    out->private_data = memory;
    out->release = on_array_release;
    return QRES_OK;
}

static uint8_t *adopt_arrow_buffer(struct ArrowArray *array,
                                   struct qres_buffer buffer) {
    struct arrow_memory *memory = array->private_data;

    memory->owned[array->n_buffers] = buffer;
    memory->buffers[array->n_buffers++] = buffer.data;
    return buffer.data;
}

/* The next buffer, with a copy of `bytes` if any. Empty ones are not NULL. */
static uint8_t *add_arrow_buffer(struct ArrowArray *array, const void *bytes,
                                 uint64_t size) {
    struct qres_buffer buffer = {0};

    if (size < SIZE_MAX - ARROW_SLACK_SIZE &&
        batch_buffer_extend(&buffer, (size_t)size + ARROW_SLACK_SIZE) ==
            QRES_OK) {
        memset(buffer.data + size, 0, ARROW_SLACK_SIZE);
    }
    if (buffer.data != NULL && bytes != NULL) {
        memcpy(buffer.data, bytes, (size_t)size);
    }
    return adopt_arrow_buffer(array, buffer);
}

int arrow_array_make_batch(uint64_t row_count, size_t column_count,
                           struct ArrowArray *out) {
    struct arrow_memory *memory;

    if (begin_arrow_array(row_count, out) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    memory = out->private_data;
    memory->children = calloc(column_count + 1, sizeof *memory->children);
    out->children = calloc(column_count + 1, sizeof(void *));
    out->n_buffers = 1;
    if (memory->children == NULL || out->children == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < column_count; i++) {
        out->children[out->n_children++] = &memory->children[i];
    }
    return QRES_OK;
}

int arrow_array_attach(struct ArrowArray *indices,
                       const struct ArrowArray *values) {
    struct arrow_memory *memory = values->private_data;

    indices->dictionary = malloc(sizeof *indices->dictionary);
    if (indices->dictionary == NULL) {
        return QRES_E_MEMORY;
    }
    *indices->dictionary = *values;
    atomic_fetch_add(&memory->users, 1);
    return QRES_OK;
}

/* ---- values of one size ------------------------------------------------- */

/* Returns false unless binary16 holds exactly this value. */
static bool narrow_to_binary16(uint32_t single, uint16_t *half) {
    uint32_t exponent = single >> 23 & 255;
    uint32_t fraction = single & 0x7fffff;
    uint32_t shift = 13;

    if (exponent == 255) {
        exponent = 31;
    } else if (exponent > 112 && exponent < 143) {
        exponent -= 112;
    } else if (exponent > 102 && exponent <= 112) {
        shift = 126 - exponent;
        fraction |= 0x800000;
        exponent = 0;
    } else if (exponent != 0 || fraction != 0) {
        return false;
    }
    *half = (uint16_t)(single >> 31 << 15 | exponent << 10 | fraction >> shift);
    return (fraction & ((1U << shift) - 1)) == 0;
}

static bool store_arrow_value(const struct arrow_type *type,
                              struct qres_cell value, uint64_t row,
                              uint8_t *out) {
    uint8_t *at = out + row * type->width;
    int64_t integer;
    uint32_t single;
    uint16_t half = 0;
    bool fits;

    switch (type->layout) {
    case ARROW_LAYOUT_BITS:
        out[row / 8] |= (uint8_t)((value.text[0] & 1) << row % 8);
        return value.text[0] <= 1;
    case ARROW_LAYOUT_HALF:
        memcpy(&single, value.text, sizeof single);
        fits = narrow_to_binary16(single, &half);
        memcpy(at, &half, sizeof half);
        return fits;
    case ARROW_LAYOUT_SCALED:
        memcpy(&integer, value.text, sizeof integer);
        return integer % type->factor == 0 &&
               arrow_integer_store(at, type->width, integer / type->factor);
    case ARROW_LAYOUT_NULL:
    case ARROW_LAYOUT_SAME:
    case ARROW_LAYOUT_OFFSETS:
    case ARROW_LAYOUT_VIEWS:
    case ARROW_LAYOUT_FIXED:
    default:
        if (value.size == type->width) {
            memcpy(at, value.text, value.size);
        }
        return value.size == type->width;
    }
}

static int fill_sized_values(const struct arrow_type *type,
                             const struct qres_cells *cells,
                             struct ArrowArray *array) {
    uint64_t count = (uint64_t)array->length;
    unsigned width = batch_width(type->kind);
    bool is_copy = arrow_type_is_verbatim(type);
    uint64_t size =
        type->layout == ARROW_LAYOUT_BITS ? count / 8 : count * type->width;
    uint8_t *out =
        add_arrow_buffer(array, is_copy ? cells->values : NULL, size);

    if (out == NULL || is_copy) {
        return out != NULL ? QRES_OK : QRES_E_MEMORY;
    }
    if (type->layout == ARROW_LAYOUT_SCALED && batch_is_time(type->kind) &&
        type->width == sizeof(int64_t) &&
        kernel_divide_exactly(cells->values, (size_t)count, type->factor,
                              (void *)out)) {
        return QRES_OK;
    }
    memset(out, 0, (size_t)size);
    for (uint64_t row = 0; row < count; row++) {
        struct qres_cell value = arrow_value_at(cells, width, row);

        if (value.text != NULL && !store_arrow_value(type, value, row, out)) {
            return QRES_E_RANGE;
        }
    }
    return QRES_OK;
}

/* ---- strings ------------------------------------------------------------ */

/* Whether the bytes of the cells, from offset 0 on, need no conversion. */
static bool are_arrow_strings(const struct arrow_type *type,
                              const struct qres_cells *cells, uint64_t count) {
    const int64_t *offsets = cells->offsets;
    struct qres_cell all;
    bool is_valid;

    if (count == 0 || offsets[0] != 0 ||
        (type->width != sizeof *offsets && offsets[count] > INT32_MAX)) {
        return false;
    }
    all = (struct qres_cell){cells->values, (size_t)offsets[count]};
    if (batch_strings_size(cells, 0, count) != all.size) {
        return false; /* a null has text */
    }
    if (type->logical == QRES_LOGICAL_BINARY ||
        text_ascii_size(all) == all.size) {
        return true;
    }
    is_valid = text_is_utf8(all);
    for (uint64_t row = 1; row < count && is_valid; row++) {
        is_valid = (qres_cell_byte(all, (size_t)offsets[row]) & 0xc0) != 0x80;
    }
    return is_valid;
}

/*
 * Moves the short strings out of `text`, and returns its remaining size. It has
 * ARROW_SLACK_SIZE more bytes, so that each view reads as many.
 */
static int64_t store_arrow_views(const int64_t *offsets, uint8_t *text,
                                 uint64_t count, uint8_t *views) {
    static const uint8_t masks[2 * ARROW_INLINE_MAX] = {
        255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255, 255};
    uint32_t size = 0;

    for (uint64_t row = 0; row < count; row++) {
        uint32_t view[4] = {(uint32_t)(offsets[row + 1] - offsets[row])};
        uint32_t mask[3];

        memcpy(view + 1, text + offsets[row], ARROW_INLINE_MAX);
        if (view[0] <= ARROW_INLINE_MAX) {
            memcpy(mask, masks + ARROW_INLINE_MAX - view[0], sizeof mask);
            view[1] &= mask[0];
            view[2] &= mask[1];
            view[3] &= mask[2];
        } else {
            view[2] = 0; /* the number of the buffer */
            view[3] = size;
            if (size != offsets[row]) {
                memmove(text + size, text + offsets[row], view[0]);
            }
            size += view[0];
        }
        memcpy(views + row * sizeof view, view, sizeof view);
    }
    return size;
}

static int copy_arrow_strings(const struct arrow_type *type,
                              const struct qres_cells *cells,
                              struct ArrowArray *array) {
    uint64_t count = (uint64_t)array->length;
    const int64_t *offsets = cells->offsets;
    bool is_wide = type->width == sizeof *offsets;
    bool has_views = type->layout == ARROW_LAYOUT_VIEWS;
    void *out = add_arrow_buffer(array, is_wide ? offsets : NULL,
                                 (count + !has_views) * type->width);
    uint8_t *text =
        add_arrow_buffer(array, cells->values, (uint64_t)offsets[count]);

    if (out == NULL || text == NULL) {
        return QRES_E_MEMORY;
    }
    if (has_views) {
        int64_t size = store_arrow_views(offsets, text, count, out);

        out = add_arrow_buffer(array, &size, sizeof size);
        return out != NULL ? QRES_OK : QRES_E_MEMORY;
    }
    for (uint64_t row = 0; !is_wide && row <= count; row++) {
        ((int32_t *)out)[row] = (int32_t)offsets[row];
    }
    return QRES_OK;
}

/* Appends a string as UTF-8, which Arrow requires of all but binary values. */
static int put_arrow_string(const struct arrow_type *type,
                            struct qres_cell value, struct batch_column *out) {
    struct qres_buffer *data = &out->values;
    size_t used = data->size;

    if (type->logical == QRES_LOGICAL_BINARY || value.text == NULL) {
        RETURN_IF_ERROR(qres_buffer_put(data, value.text, value.size));
    } else {
        RETURN_IF_ERROR(
            qres_buffer_put(data, NULL, WINDOWS_1252_BOUND(value.size)));
        data->size = used + windows_1252_to_utf8(value.text, value.size,
                                                 data->data + used);
    }
    return ARRAY_PUSH(&out->ends, (int64_t)data->size);
}

static int convert_arrow_strings(const struct arrow_type *type,
                                 const struct qres_cells *cells,
                                 struct ArrowArray *array) {
    uint64_t count = (uint64_t)array->length;
    struct batch_column clean = {0};
    int result = batch_column_reset(&clean, QRES_TEXT);

    for (uint64_t row = 0; row < count && result == QRES_OK; row++) {
        result = put_arrow_string(type, arrow_value_at(cells, 0, row), &clean);
    }
    if (type->width != sizeof(int64_t) && clean.values.size > INT32_MAX) {
        result = QRES_E_RANGE;
    }
    if (result == QRES_OK) {
        result = copy_arrow_strings(
            type,
            &(struct qres_cells){clean.values.data, NULL, clean.ends.items},
            array);
    }
    batch_column_free(&clean);
    return result;
}

/* ---- any type ----------------------------------------------------------- */

int64_t arrow_array_count_nulls(const uint8_t *present, uint64_t count) {
    int64_t nulls = 0;
    uint64_t row = 0;

    for (; present != NULL && count - row >= 64; row += 64) {
        nulls += __builtin_popcountll(~qres_load64(present + row / 8));
    }
    for (; present != NULL && row < count; row++) {
        nulls += !arrow_bit(present, row);
    }
    return nulls;
}

static bool add_arrow_validity(struct ArrowArray *array,
                               const uint8_t *present) {
    if (array->null_count == 0) {
        (void)adopt_arrow_buffer(array, (struct qres_buffer){0});
        return true;
    }
    return add_arrow_buffer(array, present,
                            ((uint64_t)array->length + 7) / 8) != NULL;
}

int arrow_array_adopt(struct qres_buffer *values, const uint8_t *present,
                      uint64_t count, struct ArrowArray *out) {
    struct qres_buffer empty = {0};

    if (begin_arrow_array(count, out) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    out->null_count = arrow_array_count_nulls(present, count);
    if (!add_arrow_validity(out, present) ||
        qres_buffer_put(&empty, NULL, 1) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    (void)adopt_arrow_buffer(out, *values);
    *values = empty;
    values->size = 0;
    return QRES_OK;
}

int arrow_array_make(const struct arrow_type *type,
                     const struct qres_cells *cells, uint64_t count,
                     struct ArrowArray *out) {
    if (begin_arrow_array(count, out) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    out->null_count = arrow_array_count_nulls(cells->present, count);
    if (type->layout == ARROW_LAYOUT_NULL) {
        return out->null_count == out->length ? QRES_OK : QRES_E_RANGE;
    }
    if (!add_arrow_validity(out, cells->present)) {
        return QRES_E_MEMORY;
    }
    if (type->layout != ARROW_LAYOUT_OFFSETS &&
        type->layout != ARROW_LAYOUT_VIEWS) {
        return fill_sized_values(type, cells, out);
    }
    return are_arrow_strings(type, cells, count)
               ? copy_arrow_strings(type, cells, out)
               : convert_arrow_strings(type, cells, out);
}
