/*
 * value_math.c: comparisons and sums of field values.
 *
 * Module: engine.
 */
#include "value_math.h"

#include <math.h>
#include <string.h>

#define ORDER(a, b) (((a) > (b)) - ((a) < (b)))

struct series_value value_of_real(double real) {
    return isnan(real) ? NULL_VALUE
                       : (struct series_value){SERIES_FLOAT, {.real = real}};
}

static bool is_negative(const struct series_value *integer) {
    return integer->type == SERIES_INTEGER && integer->integer < 0;
}

int value_compare(const struct series_value *a, const struct series_value *b) {
    if (!value_is_number(a) || !value_is_number(b)) {
        return a->type != b->type          ? ORDER(a->type, b->type)
               : a->type == SERIES_STRING  ? qres_cell_compare(a->text, b->text)
               : a->type == SERIES_BOOLEAN ? ORDER(a->integer, b->integer)
                                           : 0;
    }
    if (a->type == SERIES_FLOAT || b->type == SERIES_FLOAT) {
        return ORDER(value_to_real(a), value_to_real(b));
    }
    return is_negative(a) != is_negative(b) ? (is_negative(a) ? -1 : 1)
                                            : ORDER(a->natural, b->natural);
}

size_t values_size(const struct series_value *values, size_t count) {
    size_t size = count * sizeof *values;

    for (size_t i = 0; i < count; i++) {
        size += values[i].type == SERIES_STRING ? values[i].text.size : 0;
    }
    return size;
}

void values_copy(const struct series_value *values, size_t count,
                 struct series_value *out) {
    uint8_t *text = (uint8_t *)(out + count);

    for (size_t i = 0; i < count; i++) {
        out[i] = values[i];
        if (values[i].type == SERIES_STRING) {
            out[i].text.text =
                memcpy(text, values[i].text.text, values[i].text.size);
            text += values[i].text.size;
        }
    }
}

/* An integral number modulo 2^64. */
static uint64_t wrap(double real) {
    uint64_t magnitude = (uint64_t)fmod(fabs(real), 0x1p64);

    return real < 0 ? 0 - magnitude : magnitude;
}

struct series_value wide_sum_integer(const struct wide_sum *sum) {
    struct series_value value = {.type = SERIES_INTEGER};
    double real = wide_sum_real(sum);

    if (!((sum->high + 0x1p63) + sum->low >= 0 &&
          (sum->high - 0x1p64) + sum->low < 0)) {
        return value_of_real(real);
    }
    value.natural = wrap(sum->high) + wrap(sum->low);
    if (real > 0 && value.integer < 0) {
        value.type = SERIES_UNSIGNED;
    }
    return value;
}
