/*
 * arrow_source.c: reads one column of an Arrow stream as cells.
 *
 * Module: table/format. Buffers may be unaligned, and values under nulls are
 * arbitrary. The interface does not state the sizes of buffers, so offsets are
 * trusted once they are in order.
 */
#include "arrow_data.h"
#include "fault.h"
#include "table_format_private.h"

#include <string.h>

#define INT64_DIGITS 18 /* the most that always fit */

/* ---- structure ---------------------------------------------------------- */

bool arrow_array_has_buffers(const struct arrow_type *type,
                             const struct ArrowArray *array) {
    bool has_three = type->layout == ARROW_LAYOUT_OFFSETS ||
                     type->layout == ARROW_LAYOUT_VIEWS;
    bool has_no_bytes = type->layout == ARROW_LAYOUT_FIXED && type->width == 0;

    if (array == NULL || array->length < 0 || array->offset < 0 ||
        array->length > INT64_MAX - array->offset) {
        return false;
    }
    if (type->layout == ARROW_LAYOUT_NULL || array->length == 0) {
        return true;
    }
    return array->n_buffers >= (has_three ? 3 : 2) && array->buffers != NULL &&
           (array->buffers[0] != NULL || array->null_count <= 0) &&
           (array->buffers[1] != NULL || has_no_bytes);
}

int arrow_source_check(const struct arrow_source *source,
                       const struct arrow_slice *slice, struct fault *fault) {
    const struct ArrowArray *array = slice->array;
    bool is_valid =
        source->has_dictionary
            ? arrow_array_has_buffers(&source->index, array) &&
                  arrow_array_has_buffers(&source->type, array->dictionary)
            : arrow_array_has_buffers(&source->type, array);

    if (is_valid && slice->first + slice->count <= (uint64_t)array->length) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_DATA,
                     "column \"%.60s\": the length or buffers of the Arrow "
                     "array do not match its schema",
                     source->name);
}

/* ---- one value ---------------------------------------------------------- */

/* Exact, with the payload of a NaN. */
static uint32_t widen_binary16(uint16_t half) {
    uint32_t sign = (uint32_t)(half & 0x8000) << 16;
    uint32_t exponent = (uint32_t)half >> 10 & 31;
    uint32_t fraction = half & 0x3ffU;

    if (exponent != 0) {
        return sign | (exponent == 31 ? 255 : exponent + 112) << 23 |
               fraction << 13;
    }
    if (fraction == 0) {
        return sign;
    }
    for (exponent = 113; fraction < 0x400; exponent--) {
        fraction <<= 1;
    }
    return sign | exponent << 23 | (fraction & 0x3ff) << 13;
}

static int load_scaled(const struct arrow_type *type, const uint8_t *at,
                       uint8_t out[8]) {
    int64_t value;
    bool is_exact = true;
    bool fits = type->dropped_digits != 0
                    ? arrow_decimal_load(at, type->width, type->dropped_digits,
                                         &value, &is_exact)
                    : arrow_integer_load(at, type->width, &value);

    if (!fits || !is_exact ||
        (batch_is_time(type->kind) && (value > INT64_MAX / type->factor ||
                                       value < -(INT64_MAX / type->factor)))) {
        return QRES_E_RANGE;
    }
    value *= type->factor;
    memcpy(out, &value, sizeof value);
    return QRES_OK;
}

static int load_by_offsets(const struct ArrowArray *array, const uint8_t *at,
                           uint32_t width, struct qres_cell *value) {
    const uint8_t *data = array->buffers[2];
    int64_t start;
    int64_t end;

    (void)arrow_integer_load(at, width, &start);
    (void)arrow_integer_load(at + width, width, &end);
    if (start < 0 || end < start || (data == NULL && end != start)) {
        return QRES_E_DATA;
    }
    *value = (struct qres_cell){end != start ? data + start : at,
                                (size_t)(end - start)};
    return QRES_OK;
}

/* The last buffer holds the sizes of the data buffers before it. */
static int load_by_view(const struct ArrowArray *array, const uint8_t *at,
                        struct qres_cell *value) {
    const uint8_t *sizes = array->buffers[array->n_buffers - 1];
    struct {
        int32_t size, prefix, buffer, offset;
    } view;
    const uint8_t *data;
    int64_t limit;

    memcpy(&view, at, sizeof view);
    if (view.size >= 0 && view.size <= ARROW_INLINE_MAX) {
        *value = (struct qres_cell){at + 4, (size_t)view.size};
        return QRES_OK;
    }
    if (view.size < 0 || view.offset < 0 || view.buffer < 0 ||
        view.buffer >= array->n_buffers - 3 || sizes == NULL) {
        return QRES_E_DATA;
    }
    data = array->buffers[2 + view.buffer];
    memcpy(&limit, sizes + (size_t)view.buffer * 8, sizeof limit);
    if (data == NULL || (int64_t)view.offset + view.size > limit) {
        return QRES_E_DATA;
    }
    *value = (struct qres_cell){data + view.offset, (size_t)view.size};
    return QRES_OK;
}

/* The value points into the array or into `scratch`. */
static int load_arrow_value(const struct arrow_type *type,
                            const struct ArrowArray *array, uint64_t row,
                            uint8_t scratch[8], struct qres_cell *value) {
    const uint8_t *at;
    uint16_t half;
    uint32_t single;

    row += (uint64_t)array->offset;
    *value = (struct qres_cell){NULL, 0};
    if (type->layout == ARROW_LAYOUT_NULL ||
        (arrow_array_validity(array) != NULL &&
         !arrow_bit(arrow_array_validity(array), row))) {
        return QRES_OK;
    }
    at = type->width != 0
             ? (const uint8_t *)array->buffers[1] + row * type->width
             : scratch;
    switch (type->layout) {
    case ARROW_LAYOUT_BITS:
        scratch[0] = arrow_bit(array->buffers[1], row);
        *value = (struct qres_cell){scratch, 1};
        return QRES_OK;
    case ARROW_LAYOUT_HALF:
        memcpy(&half, at, sizeof half);
        single = widen_binary16(half);
        memcpy(scratch, &single, sizeof single);
        *value = (struct qres_cell){scratch, sizeof single};
        return QRES_OK;
    case ARROW_LAYOUT_SCALED:
        *value = (struct qres_cell){scratch, 8};
        return load_scaled(type, at, scratch);
    case ARROW_LAYOUT_OFFSETS:
        return load_by_offsets(array, at, type->width, value);
    case ARROW_LAYOUT_VIEWS:
        return load_by_view(array, at, value);
    case ARROW_LAYOUT_NULL:
    case ARROW_LAYOUT_SAME:
    case ARROW_LAYOUT_FIXED:
    default:
        *value = (struct qres_cell){at, type->width};
        return QRES_OK;
    }
}

static int load_source_value(const struct arrow_source *source,
                             const struct ArrowArray *array, uint64_t row,
                             uint8_t scratch[8], struct qres_cell *value) {
    uint32_t width = source->index.width;
    int64_t index;

    if (!source->has_dictionary) {
        return load_arrow_value(&source->type, array, row, scratch, value);
    }
    (void)load_arrow_value(&source->index, array, row, scratch, value);
    if (value->text == NULL) {
        return QRES_OK;
    }
    (void)arrow_integer_load(value->text, width, &index);
    if (index < 0 && source->index.kind >= QRES_U8 && width < 8) {
        index += (int64_t)1 << 8 * width;
    }
    if (index < 0 || index >= array->dictionary->length) {
        return QRES_E_DATA;
    }
    return load_arrow_value(&source->type, array->dictionary, (uint64_t)index,
                            scratch, value);
}

static int reject_arrow_value(const struct arrow_source *source, int result,
                              const char *place, uint64_t row,
                              struct fault *fault) {
    const char *reason = "invalid offset or index in the Arrow array";

    if (result == QRES_E_MEMORY) {
        return fault_code(fault, result);
    }
    if (result == QRES_E_RANGE && source->type.kind == QRES_I64) {
        return fault_set(fault, result,
                         "column \"%.60s\", %s %llu: the decimal does not fit "
                         "64 bits with the column's %u decimal places; cast "
                         "the column to a scale that suits all its values, to "
                         "a float or to a string",
                         source->name, place, (unsigned long long)row + 1,
                         (unsigned)source->type.scale);
    }
    if (result == QRES_E_RANGE) {
        reason = "the timestamp is outside the range of 64-bit micro- or "
                 "nanoseconds; cast it to an integer";
    }
    return fault_set(fault, result, "column \"%.60s\", %s %llu: %s",
                     source->name, place, (unsigned long long)row + 1, reason);
}

/* ---- columns ------------------------------------------------------------ */

int arrow_source_list(struct arrow_source *source,
                      const struct ArrowArray *dictionary,
                      struct fault *fault) {
    for (uint64_t i = 0; i < (uint64_t)dictionary->length; i++) {
        uint8_t scratch[8];
        struct qres_cell value;
        uint32_t index;
        int result =
            load_arrow_value(&source->type, dictionary, i, scratch, &value);

        if (result == QRES_OK && value.text != NULL) {
            result = arrow_dictionary_add(&source->categories, value, &index);
        }
        if (result != QRES_OK) {
            return reject_arrow_value(source, result, "category", i, fault);
        }
    }
    return QRES_OK;
}

bool arrow_source_has_wide_decimals(const struct arrow_source *source) {
    return source->type.logical == QRES_LOGICAL_DECIMAL &&
           source->type.width > 8 && source->type.precision > INT64_DIGITS &&
           source->type.scale != 0 && !source->has_dictionary;
}

static void survey_decimal(struct arrow_source *source, const uint8_t *at) {
    uint32_t scale = (uint32_t)source->type.scale;
    uint32_t width = source->type.width;
    int64_t value;
    bool is_exact;

    while (source->excess_digits < scale &&
           !arrow_decimal_load(at, width, source->excess_digits, &value,
                               &is_exact)) {
        source->excess_digits++;
    }
    for (; source->needed_scale < scale; source->needed_scale++) {
        (void)arrow_decimal_load(at, width, scale - source->needed_scale,
                                 &value, &is_exact);
        if (is_exact) {
            break;
        }
    }
}

void arrow_source_survey(struct arrow_source *source,
                         const struct arrow_slice *slice) {
    const struct ArrowArray *array = slice->array;

    for (uint64_t i = slice->first; i < slice->first + slice->count; i++) {
        uint64_t row = i + (uint64_t)array->offset;

        if ((slice->parent_present == NULL ||
             arrow_bit(slice->parent_present, i)) &&
            (arrow_array_validity(array) == NULL ||
             arrow_bit(arrow_array_validity(array), row))) {
            survey_decimal(source, (const uint8_t *)array->buffers[1] +
                                       row * source->type.width);
        }
    }
}

/* INT64_MIN would become null. */
static bool has_reserved_time(const struct qres_cells *cells, uint64_t count) {
    const int64_t *times = cells->values;

    for (uint64_t i = 0; i < count; i++) {
        if (times[i] == INT64_MIN &&
            (cells->present == NULL || arrow_bit(cells->present, i))) {
            return true;
        }
    }
    return false;
}

/* Whether large strings have valid offsets; converting names a faulty row. */
static bool has_ordered_offsets(const int64_t *offsets, uint64_t count) {
    bool is_ordered = offsets[0] >= 0;

    for (uint64_t i = 0; i < count; i++) {
        is_ordered &= offsets[i] <= offsets[i + 1];
    }
    return is_ordered;
}

bool arrow_source_borrow(const struct arrow_source *source,
                         const struct arrow_slice *slice,
                         struct qres_cells *cells) {
    const struct arrow_type *type = &source->type;
    const struct ArrowArray *array = slice->array;
    uint64_t first = slice->first + (uint64_t)array->offset;
    bool has_offsets = type->layout == ARROW_LAYOUT_OFFSETS &&
                       type->width == sizeof(int64_t) && slice->count != 0 &&
                       array->buffers[2] != NULL;
    const uint8_t *present;

    if (source->has_dictionary || slice->parent_present != NULL ||
        !(has_offsets || arrow_type_is_verbatim(type))) {
        return false;
    }
    present = arrow_array_validity(array);
    if ((uintptr_t)array->buffers[1] % type->width != 0 ||
        (present != NULL && first % 8 != 0)) {
        return false;
    }
    *cells = (struct qres_cells){
        (const uint8_t *)array->buffers[1] + first * type->width,
        present != NULL ? present + first / 8 : NULL, NULL};
    if (has_offsets) {
        cells->offsets = cells->values;
        cells->values = array->buffers[2];
        return has_ordered_offsets(cells->offsets, slice->count);
    }
    return !batch_is_time(type->kind) ||
           !has_reserved_time(cells, slice->count);
}

int arrow_source_convert(struct arrow_source *source,
                         const struct arrow_slice *slice, struct fault *fault) {
    struct qres_cells cells;

    if (slice->count != 0 && arrow_source_borrow(source, slice, &cells)) {
        return fault_code(fault, batch_column_append(&source->rows, &cells, 0,
                                                     (size_t)slice->count));
    }
    for (uint64_t i = 0; i < slice->count; i++) {
        uint64_t row = slice->first + i;
        uint8_t scratch[8];
        struct qres_cell value = {NULL, 0};
        int result = QRES_OK;

        if (slice->parent_present == NULL ||
            arrow_bit(slice->parent_present, row)) {
            result =
                load_source_value(source, slice->array, row, scratch, &value);
        }
        if (result == QRES_OK) {
            result = arrow_value_put(&source->rows, value);
        }
        if (result != QRES_OK) {
            return reject_arrow_value(source, result, "row", slice->row + i,
                                      fault);
        }
    }
    return QRES_OK;
}
