/*
 * value_math.c: comparisons and sums of field values.
 *
 * Module: query/engine.
 */
#include "series_run.h"
#include "value_math.h"

#include <math.h>
#include <string.h>

#define ORDER(a, b) (((a) > (b)) - ((a) < (b)))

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

/* A run is short enough for a float to hold the sums of the halves exactly. */
uint64_t cells_total(const struct run_column *column, size_t first, size_t end,
                     struct wide_sum *sum) {
    const uint8_t *marks = column->marks;
    struct wide_sum total;
    uint64_t count = 0;

    QRES_ASSERT(end - first <= (size_t)1 << 21);
    if (sum == NULL || column->type > SERIES_UNSIGNED) {
        for (size_t i = first; i < end; i++) {
            count += marks[i] != 0;
        }
        return count;
    }
    total = *sum;
    if (column->type == SERIES_FLOAT) {
        for (size_t i = first; i < end; i++) {
            if (marks[i] != 0) {
                wide_sum_add_real(&total, ((const double *)column->values)[i]);
                count++;
            }
        }
    } else {
        uint64_t bias = column->type == SERIES_INTEGER ? UINT64_C(1) << 63 : 0;
        uint64_t high = 0;
        uint64_t low = 0;

        for (size_t i = first; i < end; i++) {
            if (marks[i] != 0) {
                uint64_t bits = ((const uint64_t *)column->values)[i] ^ bias;

                high += bits >> 32;
                low += (uint32_t)bits;
                count++;
            }
        }
        high -= count * (bias >> 32);
        wide_sum_add_real(&total, (double)(int64_t)high * 0x1p32);
        wide_sum_add_real(&total, (double)low);
    }
    *sum = total;
    return count;
}

size_t cells_extreme(const struct run_column *column, const int64_t *times_ns,
                     size_t first, size_t end, bool is_highest) {
    const uint64_t sign = UINT64_C(1) << 63;
    const uint64_t *values = column->values;
    bool is_real = column->type == SERIES_FLOAT;
    uint64_t flip = (column->type == SERIES_UNSIGNED ? 0 : sign) ^
                    (is_highest ? 0 : UINT64_MAX);
    uint64_t best_rank = 0;
    size_t best = end;

    for (size_t i = first; i < end; i++) {
        uint64_t rank;

        if (column->marks[i] == 0) {
            continue;
        }
        /* In two's complement, floats sort like integers, and zeros tie. */
        rank = (is_real && values[i] >= sign ? sign - values[i] : values[i]) ^
               flip;
        if (rank >= best_rank &&
            (rank > best_rank || best == end ||
             (times_ns != NULL && times_ns[i] < times_ns[best]))) {
            best_rank = rank;
            best = i;
        }
    }
    return best;
}
