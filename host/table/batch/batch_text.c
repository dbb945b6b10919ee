/*
 * batch_text.c: typed values as text, and back.
 *
 * Module: table/batch.
 */
#include "table_batch_private.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base_collections.h"
#include "digits.h"
#include "native_only.h"
#include "number_format.h"
#include "text_time.h"

#define DAY_S       86400
#define CYCLE_DAYS  146097 /* the Gregorian calendar repeats after 400 years */
#define CYCLE_YEARS 400

/* ---- numbers ------------------------------------------------------------ */

/*
 * Few decimals, as most readings have: n / 10^d is rounded once, as reading
 * the text is, if both are whole numbers below 2^53. 0: it has more.
 */
static size_t write_decimal(double value, bool is_narrow, char *out) {
    double size = fabs(value);
    size_t used = 0;

    for (unsigned decimals = 0; decimals <= 9; decimals++) {
        double scale = (double)qres_number_power(decimals);
        double whole = nearbyint(size * scale);
        double back = whole / scale;
        uint64_t digits;

        if (whole >= (is_narrow ? 1e7 : 1e15)) {
            return 0;
        }
        if (is_narrow ? (float)back != (float)size : back != size) {
            continue;
        }
        digits = (uint64_t)whole;
        if (signbit(value) != 0) {
            out[used++] = '-';
        }
        used += scalar_put_digits(digits / qres_number_power(decimals), 1,
                                  out + used);
        if (decimals != 0) {
            out[used++] = '.';
            used += scalar_put_digits(digits % qres_number_power(decimals),
                                      decimals, out + used);
        }
        return used;
    }
    return 0;
}

/* value / 10^scale, with all of its decimals. */
static size_t write_scaled(int64_t value, unsigned scale, char *out) {
    uint64_t size = qres_abs64(value);
    size_t used = value < 0;

    out[0] = '-';
    used += scalar_put_digits(size / qres_number_power(scale), 1, out + used);
    if (scale != 0) {
        out[used++] = '.';
        used += scalar_put_digits(size % qres_number_power(scale), scale,
                                  out + used);
    }
    return used;
}

/* What %g prints for most values from 0.01 to 1e14, far faster; otherwise 0. */
static size_t write_shortest(double value, char *out) {
    struct qres_shortest found;

    if (!(fabs(value) >= 0.01 && fabs(value) < 1e14) ||
        !qres_shortest_find(&found, value, false) || found.power > 0) {
        return 0;
    }
    for (; found.power < 0 && found.mantissa % 10 == 0; found.power++) {
        found.mantissa /= 10;
    }
    return write_scaled((value < 0 ? -1 : 1) * (int64_t)found.mantissa,
                        (unsigned)-found.power, out);
}

/* As %g does, with the fewest digits that identify the value. */
static size_t write_general(double value, bool is_narrow, char *out) {
    size_t fast_size = NATIVE_ONLY(!is_narrow) ? write_shortest(value, out) : 0;

    if (fast_size != 0) {
        return fast_size;
    }
    if (isnan(value)) {
        return (size_t)snprintf(out, BATCH_TEXT_SIZE, "nan");
    }
    return scalar_put_real(value, is_narrow ? 6 : 15, out);
}

static size_t write_real(double value, bool is_narrow, char *out) {
    size_t size = isfinite(value) ? write_decimal(value, is_narrow, out) : 0;

    if (size != 0) {
        return size;
    }
    size = write_general(value, is_narrow, out);
    /* Many readers parse a float32 by way of a float64, which rounds twice. */
    return is_narrow && isfinite(value) &&
                   (float)strtod(out, NULL) != (float)value
               ? (size_t)snprintf(out, BATCH_TEXT_SIZE, "%.9g", value)
               : size;
}

/* ---- times -------------------------------------------------------------- */

/* Returns the floor of the quotient, and leaves the remainder in *value. */
static int64_t take_multiples(int64_t *value, int64_t divisor) {
    int64_t quotient = *value / divisor;

    *value %= divisor;
    if (*value < 0) {
        *value += divisor;
        quotient--;
    }
    return quotient;
}

static unsigned decimals_of(int64_t value, unsigned digits, unsigned least) {
    while (least < digits &&
           value % (int64_t)qres_number_power(digits - least) != 0) {
        least += 3;
    }
    return least < digits ? least : digits;
}

unsigned batch_text_decimals(const struct batch_type *type,
                             const struct qres_cells *cells, uint64_t count) {
    unsigned digits = batch_time_digits(type);
    unsigned decimals = 0;

    for (uint64_t row = 0; row < count && decimals < digits; row++) {
        struct series_value value = batch_value_at(type, cells, row);

        if (value.type != SERIES_NULL) {
            decimals = decimals_of(value.integer, digits, decimals);
        }
    }
    return decimals;
}

static size_t write_field(char mark, int64_t value, char *out) {
    out[0] = mark;
    return 1 + scalar_put_digits((uint64_t)value, 2, out + 1);
}

static size_t write_date(int64_t days, char *out) {
    int64_t cycles = take_multiples(&days, CYCLE_DAYS);
    int date[3] = {0};
    int64_t year;
    size_t used;

    (void)qres_timestamp_date(days, date);
    year = date[0] + cycles * CYCLE_YEARS;
    used = year < 0 || year > 9999;
    out[0] = year < 0 ? '-' : '+';
    used += scalar_put_digits(qres_abs64(year), 4, out + used);
    used += write_field('-', date[1], out + used);
    return used + write_field('-', date[2], out + used);
}

/* `fraction` has `digits` digits. */
static size_t write_clock(uint64_t seconds, uint64_t fraction, unsigned digits,
                          unsigned decimals, char *out) {
    size_t used = scalar_put_digits(seconds / 3600, 2, out);

    used += write_field(':', (int64_t)(seconds / 60 % 60), out + used);
    used += write_field(':', (int64_t)(seconds % 60), out + used);
    decimals = decimals_of((int64_t)fraction, digits, decimals);
    if (decimals != 0) {
        out[used++] = '.';
        used +=
            scalar_put_digits(fraction / qres_number_power(digits - decimals),
                              decimals, out + used);
    }
    return used;
}

static size_t write_timestamp(const struct batch_type *type, int64_t value,
                              unsigned decimals, char *out) {
    unsigned digits = batch_time_digits(type);
    int64_t seconds =
        take_multiples(&value, (int64_t)qres_number_power(digits)) +
        type->offset_s;
    size_t used = write_date(take_multiples(&seconds, DAY_S), out);

    if (type->logical == QRES_LOGICAL_DATE) {
        return used;
    }
    out[used++] = 'T';
    used += write_clock((uint64_t)seconds, (uint64_t)value, digits, decimals,
                        out + used);
    if (type->has_zone) {
        used += qres_moment_write_zone(type->offset_s, out + used);
    }
    return used;
}

size_t batch_text_write(const struct batch_type *type,
                        const struct series_value *value, unsigned decimals,
                        char out[BATCH_TEXT_SIZE]) {
    QRES_ASSERT(value->type != SERIES_NULL && value->type != SERIES_STRING);
    if (value->type == SERIES_FLOAT) {
        return type->is_general
                   ? write_general(value->real, type->kind == QRES_F32, out)
                   : write_real(value->real, type->kind == QRES_F32, out);
    }
    if (value->type == SERIES_UNSIGNED) {
        return scalar_put_digits(value->natural, 1, out);
    }
    if (batch_is_time(type->kind)) {
        return write_timestamp(type, value->integer, decimals, out);
    }
    if (type->logical == QRES_LOGICAL_BOOLEAN ||
        value->type == SERIES_BOOLEAN) {
        return (size_t)snprintf(out, BATCH_TEXT_SIZE, "%s",
                                value->integer != 0 ? "true" : "false");
    }
    if (type->logical == QRES_LOGICAL_CLOCK) {
        unsigned digits = batch_time_digits(type);
        uint64_t size = qres_abs64(value->integer);
        size_t sign = value->integer < 0;

        out[0] = '-';
        return sign + write_clock(size / qres_number_power(digits),
                                  size % qres_number_power(digits), digits,
                                  decimals, out + sign);
    }
    return write_scaled(value->integer, type->scale, out);
}

/* ---- parsing ------------------------------------------------------------ */

static bool read_timestamp(struct qres_cell text,
                           const struct batch_type *wanted,
                           struct batch_type *found,
                           struct series_value *value) {
    struct qres_reading readings[2];
    struct qres_moment moment;

    /* ISO 8601, or any other format that has a single reading. */
    if (!qres_moment_read_iso(text, &readings[0].moment) &&
        qres_moment_readings(text, readings, 2) != 1) {
        return false;
    }
    moment = readings[0].moment;
    /* Between local time and a zone, the text would be shifted silently. */
    if (moment.has_zone ? moment.offset_s != 0 && !wanted->has_zone
                        : wanted->is_local) {
        return false;
    }
    value->type = SERIES_INTEGER;
    if (!qres_moment_is_far(&moment)) {
        found->kind = QRES_TIME;
        value->integer = qres_moment_utc(&moment);
        return true;
    }
    found->kind = QRES_TIME_US;
    return qres_moment_read_us("%Y-%m-%dT%H:%M:%S", text, &value->integer) ||
           qres_moment_read_us("%Y-%m-%d %H:%M:%S", text, &value->integer);
}

static bool read_clock(struct qres_cell text, struct batch_type *found,
                       struct series_value *value) {
    struct qres_moment moment;

    if ((!qres_moment_read("%H:%M:%S", text, &moment) &&
         !qres_moment_read("%H:%M", text, &moment)) ||
        moment.has_zone) {
        return false;
    }
    *found = (struct batch_type){.kind = QRES_I64,
                                 .logical = QRES_LOGICAL_CLOCK,
                                 .time_unit = QRES_TIME_UNIT_NS};
    value->type = SERIES_INTEGER;
    value->integer = moment.clock_ns;
    return true;
}

static bool read_integer(const char *digits, struct batch_type *found,
                         struct series_value *value) {
    bool is_negative = digits[0] == '-';
    char *end;

    errno = 0;
    value->integer = is_negative ? strtoll(digits, &end, 10)
                                 : qres_int64(strtoull(digits, &end, 10));
    value->type =
        value->integer < 0 && !is_negative ? SERIES_UNSIGNED : SERIES_INTEGER;
    found->kind = value->type == SERIES_UNSIGNED ? QRES_U64 : QRES_I64;
    /* -0 is a float. */
    return end != digits && *end == '\0' && errno == 0 &&
           (value->integer != 0 || !is_negative);
}

/* Digit by digit, because a float64 cannot hold 18 of them. */
static bool read_fixed_point(const char *digits, struct batch_type *found,
                             struct series_value *value) {
    struct qres_number number;

    if (!qres_number_scan(&number, (const uint8_t *)digits, strlen(digits),
                          '.') ||
        number.power > 0 || number.power < -18 || number.mantissa > INT64_MAX) {
        return false;
    }
    *found = (struct batch_type){.kind = QRES_I64,
                                 .logical = QRES_LOGICAL_DECIMAL,
                                 .scale = (uint8_t)-number.power};
    value->type = SERIES_INTEGER;
    value->integer = (int64_t)number.mantissa * (number.sign == '-' ? -1 : 1);
    return true;
}

/* Text counts as a float32 if that is how the float32 would be written. */
static bool read_real(const char *digits, uint64_t wanted,
                      struct batch_type *found, struct series_value *value) {
    char again[BATCH_TEXT_SIZE];
    char *end;
    double narrow;

    errno = 0;
    value->type = SERIES_FLOAT;
    value->real = strtod(digits, &end);
    found->kind = QRES_F64;
    found->has_nan = true;
    if (end == digits || *end != '\0' || strpbrk(digits, "xX(") != NULL ||
        (errno != 0 && isinf(value->real))) {
        return false;
    }
    narrow = (double)strtof(digits, NULL);
    if (wanted == QRES_F32) {
        again[write_real(narrow, true, again)] = '\0';
        value->real = strtod(again, NULL) == value->real ? narrow : value->real;
    }
    return true;
}

bool batch_text_read(struct qres_cell text, bool has_comma,
                     const struct batch_type *wanted, struct batch_type *found,
                     struct series_value *value) {
    char digits[BATCH_TEXT_SIZE];
    char *comma;

    memset(found, 0, sizeof *found);
    if (batch_is_time(wanted->kind)) {
        return read_timestamp(text, wanted, found, value);
    }
    if (wanted->logical == QRES_LOGICAL_CLOCK) {
        return read_clock(text, found, value);
    }
    while (text.size != 0 && text.text[0] <= ' ') {
        text.text++;
        text.size--;
    }
    while (text.size != 0 && text.text[text.size - 1] <= ' ') {
        text.size--;
    }
    if (text.size == 0 || text.size >= sizeof digits ||
        memchr(text.text, 0, text.size) != NULL) {
        return false;
    }
    memcpy(digits, text.text, text.size);
    digits[text.size] = '\0';
    comma = has_comma ? strchr(digits, ',') : NULL;
    if (comma != NULL) {
        *comma = '.';
    }
    if (wanted->logical == QRES_LOGICAL_BOOLEAN &&
        (strcasecmp(digits, "true") == 0 || strcasecmp(digits, "false") == 0)) {
        return read_integer(text.size == 4 ? "1" : "0", found, value);
    }
    return read_integer(digits, found, value) ||
           (wanted->logical == QRES_LOGICAL_DECIMAL &&
            read_fixed_point(digits, found, value)) ||
           read_real(digits, wanted->kind, found, value);
}
