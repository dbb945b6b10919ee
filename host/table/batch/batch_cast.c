/*
 * batch_cast.c: converts columns from one type to another.
 *
 * Module: table/batch.
 */
#include "table_batch_private.h"

#include <float.h>
#include <math.h>

#include "number_format.h"

#define TWO_TO_63 9223372036854775808.0

/* ---- numbers ------------------------------------------------------------ */

/* From a count of 10^-from to a count of 10^-to. */
static bool rescale(int64_t *value, unsigned from, unsigned to) {
    int64_t factor =
        (int64_t)qres_number_power(from < to ? to - from : from - to);

    if (from >= to
            ? *value % factor != 0
            : *value > INT64_MAX / factor || *value < INT64_MIN / factor) {
        return false;
    }
    *value = from >= to ? *value / factor : *value * factor;
    return true;
}

static double nearest_real(const struct batch_type *type,
                           const struct series_value *value) {
    return value->type == SERIES_INTEGER
               ? (double)value->integer / (double)qres_number_power(type->scale)
               : value_to_real(value);
}

/* Makes a float an integer count of 10^-scale. */
static bool make_integer(struct series_value *value, unsigned scale) {
    double factor = (double)qres_number_power(scale);
    double whole = nearbyint(value->real * factor);

    if (whole / factor != value->real || whole < -TWO_TO_63 ||
        whole >= 2 * TWO_TO_63) {
        return false;
    }
    value->type = whole >= TWO_TO_63 ? SERIES_UNSIGNED : SERIES_INTEGER;
    value->integer =
        whole >= TWO_TO_63 ? qres_int64((uint64_t)whole) : (int64_t)whole;
    return true;
}

static bool is_float16(double value) {
    int exponent;
    double units;

    (void)frexp(value, &exponent);
    /* Eleven significant bits, the lowest of them at least 2^-24. */
    units = ldexp(value, exponent < -13 ? 24 : 11 - exponent);
    return fabs(value) <= 65504 && units == nearbyint(units);
}

static bool cast_to_real(const struct batch_type *from,
                         struct series_value *value,
                         const struct batch_type *to) {
    struct series_value real = {.type = SERIES_FLOAT,
                                .real = nearest_real(from, value)};
    struct series_value back = real;

    if (value->type != SERIES_FLOAT &&
        (!make_integer(&back, from->scale) || back.type != value->type ||
         back.integer != value->integer)) {
        return false;
    }
    *value = real;
    if (to->kind == QRES_F64 || !isfinite(real.real)) {
        return true;
    }
    return to->logical == QRES_LOGICAL_FLOAT16
               ? is_float16(real.real)
               : fabs(real.real) <= (double)FLT_MAX &&
                     (double)(float)real.real == real.real;
}

static bool cast_to_integer(const struct batch_type *from,
                            struct series_value *value,
                            const struct batch_type *to) {
    unsigned bits = 8 * batch_width(to->kind);
    bool is_signed = to->kind <= QRES_I64;
    unsigned scale = value->type == SERIES_FLOAT ? 0 : from->scale;

    if (value->type == SERIES_FLOAT) {
        /* More places than required would expose the binary fraction. */
        while (!make_integer(value, scale)) {
            if (scale++ == to->scale) {
                return false;
            }
        }
    }
    if (value->type == SERIES_INTEGER &&
        !rescale(&value->integer, scale, to->scale)) {
        return false;
    }
    if (value->type == SERIES_UNSIGNED) {
        return to->kind == QRES_U64;
    }
    if (to->logical == QRES_LOGICAL_BOOLEAN) {
        return value->integer == 0 || value->integer == 1;
    }
    if (to->precision != 0 && to->precision <= 18) {
        return qres_abs64(value->integer) < qres_number_power(to->precision);
    }
    if (bits == 64) {
        return is_signed || value->integer >= 0;
    }
    return value->integer >= (is_signed ? -(INT64_C(1) << (bits - 1)) : 0) &&
           value->integer < INT64_C(1) << (bits - is_signed);
}

/* ---- times -------------------------------------------------------------- */

static bool cast_timestamp(const struct batch_type *from,
                           struct series_value *value,
                           const struct batch_type *to) {
    unsigned digits = batch_time_digits(to);
    int64_t step = 1;

    if (to->logical == QRES_LOGICAL_DATE) {
        step = 86400 * (int64_t)qres_number_power(digits);
    } else if (to->time_unit != 0 && 3u * (to->time_unit - 1u) < digits) {
        step = (int64_t)qres_number_power(digits - 3u * (to->time_unit - 1u));
    }
    return rescale(&value->integer, batch_time_digits(from), digits) &&
           value->integer % step == 0;
}

static bool counts_time(const struct batch_type *type) {
    return type->logical == QRES_LOGICAL_DURATION ||
           type->logical == QRES_LOGICAL_CLOCK;
}

/* ---- columns ------------------------------------------------------------ */

static bool cast_value(struct batch_type from, struct series_value *value,
                       const struct batch_type *to) {
    if (value->type == SERIES_STRING &&
        !batch_text_read(value->text, from.has_comma, to, &from, value)) {
        return false;
    }
    if (value->type == SERIES_FLOAT && isnan(value->real) && !to->has_nan) {
        value->type = SERIES_NULL;
        return true;
    }
    if (batch_is_time(from.kind) || batch_is_time(to->kind)) {
        return batch_is_time(from.kind) && batch_is_time(to->kind) &&
               cast_timestamp(&from, value, to);
    }
    if (counts_time(&from)) {
        return from.logical == to->logical &&
               rescale(&value->integer, batch_time_digits(&from),
                       batch_time_digits(to));
    }
    return batch_is_real(to->kind) ? cast_to_real(&from, value, to)
                                   : cast_to_integer(&from, value, to);
}

int batch_cast(const struct batch_view *from, const struct batch_type *to,
               struct batch_column *out, size_t *row) {
    const struct batch_type *type = &from->type;
    unsigned decimals =
        to->kind == QRES_TEXT
            ? batch_text_decimals(type, from->cells, from->count)
            : 0;
    int result = QRES_OK;

    QRES_ASSERT(out->kind == to->kind);
    if (batch_type_fits(type, to)) {
        return batch_column_append(out, from->cells, 0, from->count);
    }
    for (size_t i = 0; i < from->count && result == QRES_OK; i++) {
        struct series_value value = batch_value_at(type, from->cells, i);
        char text[BATCH_TEXT_SIZE];

        if (value.type != SERIES_NULL && to->kind != QRES_TEXT &&
            !cast_value(*type, &value, to)) {
            *row = i;
            return QRES_E_RANGE;
        }
        if (value.type != SERIES_NULL && value.type != SERIES_STRING &&
            to->kind == QRES_TEXT) {
            value.text.size = batch_text_write(type, &value, decimals, text);
            value.text.text = (const uint8_t *)text;
        }
        result = batch_column_put(out, &value);
    }
    return result;
}

bool batch_cast_keeps_scalars(const struct batch_type *from,
                              const struct batch_type *to) {
    return (from->kind == QRES_TEXT) == (to->kind == QRES_TEXT) &&
           batch_is_time(from->kind) == batch_is_time(to->kind) &&
           from->scale == to->scale &&
           (!counts_time(from) || from->time_unit == to->time_unit);
}

int batch_cast_real(const struct batch_view *from, struct batch_column *out) {
    const struct batch_type real = {.kind = QRES_F64};
    double unit =
        batch_is_time(from->type.kind)
            ? (double)qres_number_power(batch_time_digits(&from->type))
            : 1;
    int result = QRES_OK;

    QRES_ASSERT(out->kind == QRES_F64);
    if (from->type.kind == QRES_F64) {
        return batch_column_append(out, from->cells, 0, from->count);
    }
    for (size_t i = 0; i < from->count && result == QRES_OK; i++) {
        struct batch_type type = from->type;
        struct series_value value = batch_value_at(&type, from->cells, i);

        if (value.type == SERIES_STRING &&
            !batch_text_read(value.text, false, &real, &type, &value)) {
            value.type = SERIES_NULL;
        }
        value.real = nearest_real(&type, &value) / unit;
        result = batch_column_put(out, &value);
    }
    return result;
}
