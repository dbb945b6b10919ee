/*
 * ulp_text.c: float64 texts that stand a little beside a plainer number.
 *
 * Module: text/number. Spec: spec/table.md 3.2.
 */
#include <math.h>
#include <string.h>

#include "number_format.h"
#include "qres/nudge.h"

#define EXACT_MAX ((int64_t)1 << 53)

/* Floats as integers in the order of their values, one apart when next to
 * each other; and back. Zero has no neighbours here. */
static int64_t rank_of(double value) {
    uint64_t bits = qres_float_bits(QRES_TYPE_F64, value);

    return bits >> 63 != 0 ? -qres_int64(bits & INT64_MAX) : qres_int64(bits);
}

static uint64_t bits_of(int64_t rank) {
    return rank < 0 ? (uint64_t)-rank | (uint64_t)1 << 63 : (uint64_t)rank;
}

/* The float64 that the plain number is; false if there is none to nudge. */
static bool plain_value(const struct qres_shape *shape, uint64_t bits,
                        double *value) {
    int64_t integer = qres_int64(bits);

    if (shape->kind == QRES_SHAPE_WIDENED) {
        *value = qres_float_value(QRES_TYPE_F32, bits);
        return isfinite(*value) && *value != 0;
    }
    if (integer == 0 || integer >= EXACT_MAX || integer <= -EXACT_MAX) {
        return false;
    }
    *value = qres_float_value(QRES_TYPE_F64,
                              qres_decimal_to_float64(integer, shape->scale));
    return true;
}

static bool nearest_plain(const struct qres_shape *shape, double value,
                          uint64_t *bits) {
    double scaled;

    if (shape->kind == QRES_SHAPE_WIDENED) {
        *bits = qres_float_bits(QRES_TYPE_F32, value);
        return true;
    }
    scaled = value * (double)qres_number_power(shape->scale);
    if (!(fabs(scaled) < (double)EXACT_MAX)) {
        return false;
    }
    *bits = (uint64_t)(int64_t)(scaled < 0 ? scaled - 0.5 : scaled + 0.5);
    return true;
}

struct qres_shape qres_ulp_text_shape(const struct qres_shape *shape) {
    struct qres_shape shortest = *shape;

    shortest.kind = QRES_SHAPE_SHORTEST64;
    shortest.type = QRES_TYPE_F64;
    shortest.scale = 0;
    shortest.least = 0;
    shortest.nudged = false;
    shortest.dress.print = QRES_PRINT_NONE;
    return shortest;
}

int64_t qres_ulp_text_float(const struct qres_shape *shape, uint64_t bits,
                            int nudge) {
    double value;

    return plain_value(shape, bits, &value)
               ? qres_int64(bits_of(rank_of(value) + nudge))
               : qres_type_missing(QRES_TYPE_F64);
}

size_t qres_ulp_text_write(const struct qres_shape *shape, uint64_t bits,
                           int nudge, uint8_t *out) {
    struct qres_shape shortest = qres_ulp_text_shape(shape);

    return qres_real_write(
        &shortest, (uint64_t)qres_ulp_text_float(shape, bits, nudge), out);
}

bool qres_ulp_offset_find(const struct qres_shape *shape, double value,
                          uint64_t *bits, int *nudge) {
    uint64_t found = 0;
    int64_t distance;
    double plain;

    if (!isfinite(value) || !nearest_plain(shape, value, &found) ||
        !plain_value(shape, found, &plain)) {
        return false;
    }
    distance = rank_of(value) - rank_of(plain);
    if (distance == 0 || distance > QRES_NUDGE_MAX ||
        distance < -QRES_NUDGE_MAX) {
        return false;
    }
    *bits = found;
    *nudge = (int)distance;
    return true;
}

int qres_ulp_text_read(const struct qres_shape *shape,
                       const struct qres_number *number, struct qres_cell cell,
                       uint64_t *bits, int *nudge) {
    uint8_t text[QRES_SHAPE_CELL_MAX];
    uint64_t found = 0;
    int distance = 0;

    if (number->digits < 15 ||
        !qres_ulp_offset_find(shape, qres_real_value(number, cell), &found,
                              &distance) ||
        qres_ulp_text_write(shape, found, distance, text) != cell.size ||
        memcmp(text, cell.text, cell.size) != 0) {
        return QRES_E_RANGE;
    }
    *bits = found;
    *nudge = distance;
    return QRES_OK;
}
