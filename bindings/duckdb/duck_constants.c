/*
 * duck_constants.c: expresses SQL constants in the stored values of a column.
 *
 * Module: duckdb. A cast of the column may round or shift its values. Instead
 * of imitating each cast, the constant is widened by a bound on that change.
 */
#include <float.h>
#include <math.h>
#include <string.h>

#include "duck_extension.h"

#define SECOND_US 1000000
/* Relative errors that exceed several roundings to each type. */
#define FLOAT_MARGIN  1e-6
#define DOUBLE_MARGIN 1e-14

uint32_t duck_value_type(duck_value value) {
    duck_logical_type type = NULL;
    uint32_t id = 0;

    duck.value_get_logical_type(value, &type, NULL);
    duck.logical_type_get_id(type, &id, NULL);
    duck.logical_type_destroy(&type);
    return id;
}

static bool is_integer_type(uint32_t type) {
    return (type >= DUCK_TYPE_TINYINT && type <= DUCK_TYPE_BIGINT) ||
           (type >= DUCK_TYPE_UTINYINT && type <= DUCK_TYPE_UBIGINT) ||
           type == DUCK_TYPE_HUGEINT;
}

static bool is_number_type(uint32_t type) {
    return is_integer_type(type) || type == DUCK_TYPE_DECIMAL ||
           type == DUCK_TYPE_FLOAT || type == DUCK_TYPE_DOUBLE;
}

static bool is_zoned_type(uint32_t type) {
    return type == DUCK_TYPE_TIMESTAMP_TZ || type == DUCK_TYPE_TIMESTAMP_TZ_NS;
}

/* Infinities are the extreme integers, so they keep their order. */
static bool read_timestamp(duck_value value, uint32_t type,
                           struct qres_scalar *out) {
    bool is_ns =
        type == DUCK_TYPE_TIMESTAMP_NS || type == DUCK_TYPE_TIMESTAMP_TZ_NS;

    out->kind = is_ns ? QRES_TIME : QRES_TIME_US;
    switch (type) {
    case DUCK_TYPE_DATE:
    case DUCK_TYPE_TIMESTAMP_SEC:
    case DUCK_TYPE_TIMESTAMP_MS:
    case DUCK_TYPE_TIMESTAMP:
        return duck.value_get_timestamp(value, &out->integer, NULL) == 0;
    case DUCK_TYPE_TIMESTAMP_NS:
        return duck.value_get_timestamp_ns(value, &out->integer, NULL) == 0;
    case DUCK_TYPE_TIMESTAMP_TZ:
        return duck.value_get_timestamp_tz(value, &out->integer, NULL) == 0;
    case DUCK_TYPE_TIMESTAMP_TZ_NS:
        return duck.value_get_timestamp_tz_ns(value, &out->integer, NULL) == 0;
    default:
        return false;
    }
}

static bool read_decimal(duck_value value, int32_t scale, int64_t *out) {
    struct duck_hugeint digits;
    uint8_t own_width;
    uint8_t own_scale;

    if (duck.value_get_decimal(value, &digits, &own_width, &own_scale, NULL) !=
        0) {
        return false;
    }
    memcpy(out, &digits.low, sizeof *out);
    return own_scale == scale && digits.high == (*out < 0 ? -1 : 0);
}

/* Reads a constant of the column's own SQL type. */
static bool read_exactly(const struct duck_column *column, duck_value value,
                         struct qres_scalar *out) {
    struct duck_str text = {0};
    uint32_t result;

    out->kind = column->kind;
    switch (column->type) {
    case DUCK_TYPE_VARCHAR:
    case DUCK_TYPE_BLOB:
        result = column->type == DUCK_TYPE_BLOB
                     ? duck.value_get_blob(value, &text, NULL)
                     : duck.value_get_varchar(value, &text, NULL);
        out->text = text.text;
        out->size = text.size;
        return result == 0;
    case DUCK_TYPE_FLOAT:
    case DUCK_TYPE_DOUBLE:
        return duck.value_get_double(value, &out->real, NULL) == 0;
    case DUCK_TYPE_DECIMAL:
        return read_decimal(value, column->scale, &out->integer);
    case DUCK_TYPE_TIME:
        /* Times of day have 37 bits, so a fraction never rounds to a unit. */
        result = duck.value_get_time(value, &out->integer, NULL);
        out->kind = QRES_F64;
        out->real = (double)out->integer / (double)column->factor;
        return result == 0;
    case DUCK_TYPE_TIME_NS:
        return duck.value_get_time_ns(value, &out->integer, NULL) == 0;
    case DUCK_TYPE_UBIGINT:
        return duck.value_get_ubigint(value, (uint64_t *)&out->integer, NULL) ==
               0;
    default:
        return column->kind >= QRES_TIME
                   ? read_timestamp(value, column->type, out)
                   : duck.value_get_bigint(value, &out->integer, NULL) == 0;
    }
}

static bool widen_number(const struct duck_column *column, duck_value value,
                         uint32_t type, struct duck_constant *constant) {
    double step = is_integer_type(type) ? 1 : (double)FLT_MIN;
    struct duck_hugeint digits;
    uint8_t width;
    uint8_t scale = 0;
    double number;
    double margin;

    if (duck.value_get_double(value, &number, NULL) != 0 || !isfinite(number)) {
        return false;
    }
    if (type == DUCK_TYPE_DECIMAL) {
        duck.value_get_decimal(value, &digits, &width, &scale, NULL);
        step = pow(10, -scale);
    }
    margin = step +
             fabs(number) * (type == DUCK_TYPE_FLOAT || column->kind == QRES_F32
                                 ? FLOAT_MARGIN
                                 : DOUBLE_MARGIN);
    constant->low.kind = constant->high.kind = QRES_F64;
    constant->low.real = (number - margin) * (double)column->factor;
    constant->high.real = (number + margin) * (double)column->factor;
    return true;
}

static bool widen_timestamp(const struct duck_column *column,
                            struct duck_call call, duck_value value,
                            uint32_t type, struct duck_constant *constant) {
    int64_t margin_us = SECOND_US;
    struct qres_scalar time = {0};
    int64_t us;

    /* The limit also excludes the infinities. */
    if (!read_timestamp(value, type, &time) ||
        time.integer > INT64_MAX / 8 * 7 || time.integer < INT64_MIN / 8 * 7) {
        return false;
    }
    if (is_zoned_type(type) != is_zoned_type(column->type)) {
        /* In another calendar, such a cast shifts by centuries. */
        if (!duck_setting_is(call, "Calendar", "gregorian")) {
            return false;
        }
        margin_us += DUCK_DAY_US;
    }
    us = time.kind == QRES_TIME ? time.integer / 1000 : time.integer;
    constant->low.kind = constant->high.kind = QRES_TIME_US;
    constant->low.integer = us - margin_us;
    constant->high.integer =
        us + margin_us + (type == DUCK_TYPE_DATE ? DUCK_DAY_US : 0);
    return true;
}

bool duck_constant_convert(const struct duck_column *column,
                           struct duck_call call, duck_value value,
                           bool is_cast, struct duck_constant *constant) {
    uint32_t type = duck_value_type(value);

    /* DuckDB's getters fail for NULL. */
    *constant = (struct duck_constant){
        .is_exact =
            !is_cast && column->conversion != CONVERT_DECIMAL_TO_DOUBLE};
    if (constant->is_exact) {
        return type == column->type &&
               read_exactly(column, value, &constant->low);
    }
    if (column->kind >= QRES_TIME) {
        return widen_timestamp(column, call, value, type, constant);
    }
    return is_number_type(column->type) && is_number_type(type) &&
           widen_number(column, value, type, constant);
}
