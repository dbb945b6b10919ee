/*
 * cell_writer.c: the numbers of one column as text, many after each other.
 *
 * Module: text/shape. Spec: spec/table.md 3.
 *
 * Decimals, shortest float64 and times as they mostly are. Whatever is
 * unusual, in the shape or in a cell, is left to qres_shape_write(), whose text
 * is the truth.
 */
#include "text_shape_private.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "native_only.h"
#include "number_format.h"
#include "qres/simd.h"
#include "text_csv.h"
#include "text_time.h"

#define DIGITS       16 /* that are made of a magnitude */
#define HALF         8  /* of them are in a word */
#define HALF_POWER   100000000u
#define ZEROS        0x3030303030303030u
#define THREES_POWER 1000000000u      /* thousandths */
#define FLOAT_MOST   1000000000000000 /* 10^15: each is another float64 */
#define FLOAT_PLACES 8
#define REAL_DIGITS  17
#define RUN_MAX      64 /* cells that are converted together */
#define RUN_DIGITS   14 /* that fit a vector lane with a sign and a mark */
#define DAY_SECONDS  86400

/* What few cells need, kept out of the way of the others. */
#if defined(__GNUC__)
#define RARE static __attribute__((noinline))
#else
#define RARE static
#endif

enum way {
    WAY_GENERAL,
    WAY_DECIMAL,
    WAY_EPOCH,
    WAY_FLOAT,   /* float64 by its fewest digits */
    WAY_WIDENED, /* float32 as the float64 that it is */
    WAY_REAL,    /* significant digits, or the fewest of a float32 */
    WAY_TIME,
    WAY_WRITTEN /* timestamps with a format string */
};

/* ---- digits ------------------------------------------------------------- */

/* Zero bytes below the lowest other one, and above the highest; x != 0. */
static unsigned low_zeros(uint64_t x) {
    return byte_mask_first(x) / 8;
}

static unsigned high_zeros(uint64_t x) {
    return qres_clz64(x) / 8;
}

/* A one in digit `index` of DIGITS. */
static void keep_digit(uint64_t words[2], unsigned index) {
    words[0] = index < HALF ? (uint64_t)1 << 8 * index : 0;
    words[1] = index < HALF ? 0 : (uint64_t)1 << 8 * (index - HALF);
}

/* Where digits begin and end, decimals apart. */
static uint8_t *put_digits(const struct qres_cell_digits *how,
                           uint64_t magnitude, uint8_t *out) {
    uint8_t text[2 * DIGITS];
    uint64_t high = qres_digits_split((uint32_t)(magnitude / HALF_POWER));
    uint64_t low = qres_digits_split((uint32_t)(magnitude % HALF_POWER));
    unsigned point = DIGITS - how->places;
    unsigned first = (high | how->lead[0]) != 0
                         ? low_zeros(high | how->lead[0])
                         : HALF + low_zeros(low | how->lead[1]);
    unsigned end = (low | how->tail[1]) != 0
                       ? DIGITS - high_zeros(low | how->tail[1])
                       : HALF - high_zeros(high | how->tail[0]);

    qres_store64(text, high | ZEROS);
    qres_store64(text + HALF, low | ZEROS);
    memset(text + DIGITS, 0, DIGITS);
    memcpy(out, text + first, DIGITS);
    out += point - first;
    *out = how->mark;
    memcpy(out + 1, text + point, DIGITS);
    return out + (end - point) + (end != point);
}

/*
 * The same where the high word is zero and keeps no digit; the low one keeps
 * some, so that neither word is zero.
 */
static inline uint8_t *put_few_digits(const struct qres_cell_digits *how,
                                      uint32_t magnitude, uint8_t *out) {
    uint64_t low = qres_digits_split(magnitude);
    unsigned point = HALF - how->places;
    unsigned first = low_zeros(low | how->lead[1]);
    unsigned end = HALF - high_zeros(low | how->tail[1]);

    low |= ZEROS;
    qres_store64(out, low >> 8 * first);
    out += point - first;
    *out = how->mark;
    /* Without decimals the mark goes, whatever is behind it. */
    qres_store64(out + 1, low >> (8 * point & 63));
    return out + (end - point) + (end != point);
}

static uint8_t *put_decimal(const struct qres_cell_digits *how, bool is_minus,
                            uint64_t magnitude, uint8_t *out) {
    *out = is_minus ? '-' : '+';
    out += is_minus | how->plus;
    return how->is_short && magnitude < HALF_POWER
               ? put_few_digits(how, (uint32_t)magnitude, out)
               : put_digits(how, magnitude, out);
}

/* False if the digits are too many. */
static bool set_places(struct qres_cell_digits *digits,
                       const struct qres_shape *shape, unsigned places) {
    unsigned width = shape->width;

    if (width == 0 || places + width > DIGITS || shape->least > places) {
        return false;
    }
    digits->places = (uint8_t)places;
    digits->mark = shape->comma ? ',' : '.';
    digits->plus = shape->plus;
    digits->is_short = places + width <= HALF;
    keep_digit(digits->lead, DIGITS - places - width);
    keep_digit(digits->tail, DIGITS - places + shape->least - 1);
    return true;
}

/*
 * Most decimals of measurements have few places. Returns where magnitudes end
 * that go by threes of digits.
 */
static uint64_t open_threes(struct qres_cell_writer *writer, unsigned places) {
    const struct qres_shape *shape = writer->shape;

    if (shape->width != 1 || places > 3 || shape->least > 3) {
        return 0;
    }
    writer->to_thousandths = (uint32_t)qres_number_power(3 - places);
    writer->least = shape->least;
    return THREES_POWER / writer->to_thousandths;
}

static bool open_decimal(struct qres_cell_digits *digits,
                         const struct qres_shape *shape) {
    unsigned places = shape->scale > shape->least ? shape->scale : shape->least;

    if (shape->type != QRES_TYPE_I64 || !set_places(digits, shape, places)) {
        return false;
    }
    digits->factor = qres_number_power(places - shape->scale);
    digits->most = (qres_number_power(DIGITS) - 1) / digits->factor;
    return true;
}

/* ---- floats ------------------------------------------------------------- */

/* 10^power as a magnitude: at least 1, at most `most`. */
static uint64_t magnitude_at(int power, uint64_t most) {
    return power <= 0   ? 1
           : power > 15 ? most
                        : qres_number_power((unsigned)power);
}

static bool set_float(struct qres_cell_writer *writer, unsigned places) {
    const struct qres_notation *notation = &writer->shape->notation;

    if (places > FLOAT_PLACES ||
        !set_places(&writer->digits, writer->shape, places)) {
        return false;
    }
    writer->power = (double)qres_number_power(places);
    writer->float_end = writer->is_affixed || writer->digits.plus
                            ? 0
                            : open_threes(writer, places);
    writer->plain_from = magnitude_at(notation->low + (int)places, FLOAT_MOST);
    writer->plain_end = magnitude_at(notation->high + (int)places, FLOAT_MOST);
    return true;
}

static bool open_float(struct qres_cell_writer *writer) {
    const struct qres_shape *shape = writer->shape;

    return !shape->notation.keep && shape->width == 1 &&
           set_float(writer, shape->least > 1 ? shape->least : 1);
}

/*
 * A decimal of at most 15 digits that is read as the value is its shortest
 * name: no other decimal of 15 digits is read as the same float64.
 */
static bool find_decimal(const struct qres_cell_writer *writer, uint64_t bits,
                         uint64_t *magnitude) {
    double value;
    double scaled;

    memcpy(&value, &bits, sizeof value);
    value = fabs(value);
    scaled = value * writer->power;
    if (value == 0 || !(scaled < (double)FLOAT_MOST)) {
        *magnitude = 0;
        return value == 0;
    }
    *magnitude = (uint64_t)(int64_t)(scaled + 0.5);
    return *magnitude >= writer->plain_from && *magnitude < writer->plain_end &&
           (double)(int64_t)*magnitude / writer->power == value;
}

/* The digits d.ddd * 10^exponent as text, padded with zeros to REAL_DIGITS. */
struct real_text {
    uint64_t words[2]; /* the digits after the first */
    uint8_t first;
    unsigned count; /* without trailing zeros */
    int exponent;
};

SPECIALISED struct real_text split_real(const struct qres_shortest *digits) {
    struct real_text real = {.exponent =
                                 (int)digits->count - 1 + digits->power};
    uint64_t high;
    uint64_t low = 0;

    if (digits->count <= HALF + 1) {
        high = digits->mantissa * qres_figures_powers[HALF + 1 - digits->count];
    } else {
        low =
            digits->mantissa * qres_figures_powers[REAL_DIGITS - digits->count];
        high = low / HALF_POWER;
        low = qres_digits_split((uint32_t)(low % HALF_POWER));
    }
    real.first = (uint8_t)('0' + (uint32_t)high / HALF_POWER);
    high = qres_digits_split((uint32_t)high % HALF_POWER);
    real.count =
        low != 0 ? REAL_DIGITS - high_zeros(low) : HALF + 1 - high_zeros(high);
    real.words[0] = high | ZEROS;
    real.words[1] = low | ZEROS;
    return real;
}

/* Returns the end of the text, or NULL if the exponent is unusual. */
SPECIALISED uint8_t *put_exponent_field(const struct qres_notation *notation,
                                        int power, uint8_t *out) {
    unsigned exponent = (unsigned)abs(power);
    unsigned size =
        notation->exponent + ((notation->exponent == 1) & (exponent > 9));

    if (exponent > 99 || size - 1 > 2) {
        return NULL;
    }
    out[0] = notation->upper ? 'E' : 'e';
    out[1] = (uint8_t)('+' + ('-' - '+') * (power < 0));
    out += 1 + ((power < 0) | notation->plus);
    qres_store32(out,
                 qres_load32(qres_threes[exponent].part) >> 8 * (3 - size));
    return out + size;
}

/* Likewise, with the digits. */
SPECIALISED uint8_t *put_scientific(const struct qres_notation *notation,
                                    const struct real_text *real, uint8_t mark,
                                    uint8_t *out) {
    out[0] = real->first;
    out[1] = mark;
    qres_store64(out + 2, real->words[0]);
    qres_store64(out + 2 + HALF, real->words[1]);
    out += real->count > 1 ? real->count + 1 : notation->point ? 3 : 1;
    return put_exponent_field(notation, real->exponent, out);
}

/* Likewise, without an exponent. */
SPECIALISED uint8_t *put_positional(const struct real_text *real, int least,
                                    uint8_t mark, uint8_t *out) {
    int exponent = real->exponent;
    int places = (int)real->count - 1 - exponent;

    places = places > least ? places : least;
    if (exponent <= -HALF || exponent >= DIGITS || least + exponent > DIGITS) {
        return NULL;
    }
    if (exponent < 0) {
        qres_store64(out, ZEROS);
        out[1] = mark;
        out[1 - exponent] = real->first;
        qres_store64(out + 2 - exponent, real->words[0]);
        qres_store64(out + 2 + HALF - exponent, real->words[1]);
        return out + 2 + places;
    }
    out[0] = real->first;
    qres_store64(out + 1, real->words[0]);
    if (exponent < HALF) {
        qres_store64(out + 2 + exponent, real->words[0] >> 8 * exponent);
        qres_store64(out + 2 + HALF, real->words[1]);
    } else {
        qres_store64(out + 1 + HALF, real->words[1]);
        qres_store64(out + 2 + exponent,
                     real->words[1] >> 8 * (exponent - HALF));
    }
    out[1 + exponent] = mark;
    return out + 1 + exponent + places + (places != 0);
}

/* Prints the digits of a real shape. 0: they need the general path. */
SPECIALISED size_t put_real_text(const struct qres_cell_writer *writer,
                                 struct real_text real, bool is_minus,
                                 uint8_t *out) {
    const struct qres_shape *shape = writer->shape;
    const struct qres_notation *notation = &shape->notation;
    uint8_t mark = writer->digits.mark;
    uint8_t *at = out;

    if (notation->keep && real.count < shape->digits) {
        real.count = shape->digits;
    }
    if (writer->is_affixed) {
        memcpy(at, shape->prefix.text, sizeof shape->prefix.text);
        at += shape->prefix.size;
    }
    *at = is_minus ? '-' : '+';
    at += is_minus | shape->plus;
    at = shape->kind == QRES_SHAPE_SCIENTIFIC ||
                 real.exponent < notation->low ||
                 (real.exponent >= notation->high && real.first != '0')
             ? put_scientific(notation, &real, mark, at)
             : put_positional(&real, shape->least, mark, at);
    if (at != NULL && writer->is_affixed) {
        memcpy(at, shape->suffix.text, sizeof shape->suffix.text);
        at += shape->suffix.size;
    }
    return at != NULL ? (size_t)(at - out) : 0;
}

/* The count is 0 if the float64 needs the general path. */
static inline void find_name(uint64_t bits, struct qres_shortest *name) {
    double value;

    memcpy(&value, &bits, sizeof value);
    if (!isfinite(value) || !qres_shortest_find(name, value, false)) {
        *name = (struct qres_shortest){0};
    }
}

/* A float64 with more decimals than expected. Others will be like it. */
SPECIALISED size_t put_name(struct qres_cell_writer *writer,
                            struct real_text real, bool is_minus,
                            uint8_t *out) {
    int places = (int)real.count - 1 - real.exponent;

    if (places <= FLOAT_PLACES && places > writer->digits.places) {
        (void)set_float(writer, (unsigned)places);
    }
    return put_real_text(writer, real, is_minus, out);
}

static uint64_t widen(uint64_t bits) {
    uint32_t word = (uint32_t)bits;
    float narrow;
    double value;

    memcpy(&narrow, &word, sizeof narrow);
    value = (double)narrow;
    memcpy(&bits, &value, sizeof bits);
    return bits;
}

/* The digits of a float64, which may have been a float32. */
SPECIALISED bool round_float(const struct qres_shape *shape, uint64_t bits,
                             struct qres_shortest *digits) {
    int32_t binary = (int32_t)(bits >> 52 & 0x7ff) - 1023;
    int places = shape->digits - 1 - (int)qres_asr32(binary * 1233, 12);
    double value;

    memcpy(&value, &bits, sizeof value);
    value = fabs(value);
    if (shape->kind == QRES_SHAPE_SHORTEST32) {
        return isfinite(value) && qres_shortest_find(digits, value, true);
    }
    if (shape->digits > 15 || places < 0 || places > QRES_DIGITS_POWER_MAX) {
        return isfinite(value) &&
               NATIVE_ONLY(qres_shortest_round(digits, value, shape->digits));
    }
    /* The estimate from the binary exponent may give one digit too many. */
    places -= value * qres_digits_power((unsigned)places) >=
              qres_digits_power(shape->digits);
    digits->count = shape->digits;
    digits->power = -places;
    return qres_digits_scale(value, places, shape->digits, &digits->mantissa);
}

/* At most shape->digits digits, unless they are the fewest of a float32. */
SPECIALISED bool find_real(const struct qres_shape *shape, uint64_t bits,
                           struct qres_shortest *digits, bool *is_minus) {
    uint64_t wide = shape->type == QRES_TYPE_F32 ? widen(bits) : bits;
    uint64_t magnitude = qres_abs64(qres_int64(bits));
    unsigned excess;

    *digits = (struct qres_shortest){.count = 1};
    *is_minus = wide >> 63 != 0;
    if (shape->type != QRES_TYPE_I64) {
        return wide << 1 == 0 || round_float(shape, wide, digits);
    }
    if (bits == 0) {
        return true;
    }
    *digits = (struct qres_shortest){magnitude, -shape->scale,
                                     qres_figures_length(magnitude)};
    if (digits->count <= shape->digits) {
        return true;
    }
    excess = digits->count - shape->digits;
    digits->mantissa /= qres_figures_powers[excess];
    digits->power += (int)excess;
    digits->count = shape->digits;
    return magnitude % qres_figures_powers[excess] == 0;
}

static size_t put_real(const struct qres_cell_writer *writer, uint64_t bits,
                       uint8_t *out) {
    struct qres_shortest digits;
    bool is_minus;
    size_t size =
        find_real(writer->shape, bits, &digits, &is_minus)
            ? put_real_text(writer, split_real(&digits), is_minus, out)
            : 0;

    return size != 0 ? size : qres_shape_write(writer->shape, bits, 0, out);
}

/* ---- times -------------------------------------------------------------- */

/* Two digits, in front of `end`. */
static uint8_t *put_two(uint8_t *end, unsigned value) {
    return memcpy(end - 2, qres_threes[value].part + 1, 2);
}

/* Writes hours, minutes and seconds over those of another time of the day. */
static inline void put_clock(const struct qres_cell_writer *writer,
                             uint8_t *restrict end, uint64_t of_day) {
    const struct qres_shape *shape = writer->shape;
    size_t mark = shape->layout.time_mark != 0;
    unsigned left = shape->scale;
    uint32_t seconds;

    if (left != 0) {
        for (; left >= 3; left -= 3, of_day /= 1000) {
            end = memcpy(end - 3, qres_threes[of_day % 1000].part, 3);
        }
        for (; left != 0; left--, of_day /= 10) {
            *--end = (uint8_t)('0' + of_day % 10);
        }
        end--;
    }
    seconds = (uint32_t)of_day;
    if (shape->layout.fields == 3) {
        end = put_two(end, seconds % 60) - mark;
    }
    end = put_two(end, seconds / 60 % 60) - mark;
    if (writer->time.has_short_hour) {
        end[-1] = (uint8_t)('0' + seconds / 3600);
    } else {
        (void)put_two(end, seconds / 3600);
    }
}

static bool open_time(struct qres_cell_writer *writer) {
    const struct qres_shape *shape = writer->shape;

    writer->time.second = qres_number_power(shape->scale);
    return shape->type == QRES_TYPE_I64 && shape->written[0] == '\0' &&
           shape->scale <= 9;
}

/* Prints a timestamp in full, and keeps its text for the rest of its period. */
RARE size_t put_new_period(struct qres_cell_writer *writer, int64_t time,
                           uint64_t bits, uint8_t *out) {
    const struct qres_shape *shape = writer->shape;
    struct qres_cell_time *last = &writer->time;
    int64_t length = DAY_SECONDS * (int64_t)last->second;
    int64_t of_day = time % length + (time % length < 0 ? length : 0);
    int64_t ten = shape->layout.lone_hour ? length / 24 * 10 : 0;
    size_t size = qres_shape_write(shape, bits, 0, out);

    if (size != 0 && size <= sizeof last->text) {
        memcpy(last->text, out, size);
        last->size = size;
        last->end = size - shape->suffix.size;
        last->day = time - of_day;
        last->has_short_hour = of_day < ten;
        last->from = (uint64_t)(of_day < ten ? 0 : ten);
        last->to = shape->layout.fields == 0
                       ? 1
                       : (uint64_t)(of_day < ten ? ten : length);
    }
    return size;
}

/* False for a time so large that it needs the general path. */
static inline bool time_of_count(const struct qres_cell_writer *writer,
                                 uint64_t bits, int64_t *time) {
    *time = qres_int64(bits * writer->shape->unit + writer->shape->phase);
    return qres_abs64(qres_int64(bits)) <= writer->time.count_max;
}

SPECIALISED size_t put_time(struct qres_cell_writer *writer, uint64_t bits,
                            uint8_t *out) {
    const struct qres_cell_time *last = &writer->time;
    uint64_t of_day;
    int64_t time;

    if (!time_of_count(writer, bits, &time)) {
        return qres_shape_write(writer->shape, bits, 0, out);
    }
    of_day = (uint64_t)time - (uint64_t)last->day;
    if (of_day < last->from || of_day >= last->to) {
        return put_new_period(writer, time, bits, out);
    }
    memcpy(out, last->text, sizeof last->text / 2);
    if (last->size > sizeof last->text / 2) {
        memcpy(out, last->text, sizeof last->text);
    }
    if (writer->shape->layout.fields != 0) {
        put_clock(writer, out + last->end, of_day);
    }
    return last->size;
}

/* ---- cells -------------------------------------------------------------- */

static enum way choose_way(struct qres_cell_writer *writer) {
    const struct qres_shape *shape = writer->shape;
    struct qres_cell_digits *digits = &writer->digits;

    if (!qres_dress_is_plain(&shape->dress)) {
        return WAY_GENERAL;
    }
    switch ((enum qres_shape_kind)shape->kind) {
    case QRES_SHAPE_DECIMAL:
        return open_decimal(digits, shape) ? WAY_DECIMAL : WAY_GENERAL;
    case QRES_SHAPE_EPOCH:
        return open_decimal(digits, shape) ? WAY_EPOCH : WAY_GENERAL;
    case QRES_SHAPE_SHORTEST64:
        return shape->type == QRES_TYPE_F64 && open_float(writer) ? WAY_FLOAT
                                                                  : WAY_GENERAL;
    case QRES_SHAPE_WIDENED:
        return shape->type == QRES_TYPE_F32 && open_float(writer) ? WAY_WIDENED
                                                                  : WAY_GENERAL;
    case QRES_SHAPE_TIME:
        if (NATIVE_ONLY(shape->type == QRES_TYPE_I64 &&
                        shape->written[0] != '\0')) {
            return WAY_WRITTEN;
        }
        return open_time(writer) ? WAY_TIME : WAY_GENERAL;
    case QRES_SHAPE_SIGNIFICANT:
    case QRES_SHAPE_SCIENTIFIC:
    case QRES_SHAPE_SHORTEST32:
        digits->mark = shape->comma ? ',' : '.';
        return shape->width != 0 && shape->digits - 1u < REAL_DIGITS
                   ? WAY_REAL
                   : WAY_GENERAL;
    case QRES_SHAPE_WORDS:
    case QRES_SHAPE_TEXT:
        break;
    }
    return WAY_GENERAL;
}

void qres_cell_writer_open(struct qres_cell_writer *writer,
                           const struct qres_shape *shape) {
    memset(writer, 0, sizeof *writer);
    writer->shape = shape;
    writer->is_affixed = shape->prefix.size + shape->suffix.size != 0;
    writer->way = (uint8_t)choose_way(writer);
#ifdef QRES_SIMD
    writer->uses_vectors =
        !writer->is_affixed && !shape->plus && simd_is_available();
#endif
    if (writer->way == WAY_EPOCH || writer->way == WAY_TIME) {
        writer->time.count_max = (uint64_t)INT64_MAX / 2 / shape->unit;
    }
    if (writer->way == WAY_DECIMAL && !writer->is_affixed &&
        writer->digits.is_short && !writer->digits.plus) {
        writer->few_end = (HALF_POWER - 1) / writer->digits.factor + 1;
        writer->threes_end = open_threes(writer, shape->scale);
    }
}

/* Digits with what stands round them. */
static size_t put_number(const struct qres_cell_writer *writer, bool is_minus,
                         uint64_t magnitude, uint8_t *out) {
    const struct qres_shape *shape = writer->shape;
    uint8_t *at = out;

    if (!writer->is_affixed) {
        at = put_decimal(&writer->digits, is_minus, magnitude, at);
        return (size_t)(at - out);
    }
    memcpy(at, shape->prefix.text, sizeof shape->prefix.text);
    at = put_decimal(&writer->digits, is_minus, magnitude,
                     at + shape->prefix.size);
    memcpy(at, shape->suffix.text, sizeof shape->suffix.text);
    return (size_t)(at - out) + shape->suffix.size;
}

static size_t put_float(struct qres_cell_writer *writer, uint64_t bits,
                        uint8_t *out) {
    uint64_t wide = writer->way == WAY_WIDENED ? widen(bits) : bits;
    struct qres_shortest name;
    uint64_t magnitude;
    size_t size;

    if (find_decimal(writer, wide, &magnitude)) {
        if (magnitude >= writer->float_end) {
            return put_number(writer, wide >> 63 != 0, magnitude, out);
        }
        *out = '-';
        size = (size_t)(wide >> 63);
        magnitude *= writer->to_thousandths;
        return (size_t)(qres_cell_writer_threes(writer, (uint32_t)magnitude,
                                                out + size) -
                        out);
    }
    find_name(wide, &name);
    size = name.count != 0
               ? put_name(writer, split_real(&name), wide >> 63 != 0, out)
               : 0;
    return size != 0 ? size : qres_shape_write(writer->shape, bits, 0, out);
}

RARE size_t put_any(struct qres_cell_writer *writer, uint64_t bits,
                    uint8_t *out) {
    int64_t value = qres_int64(bits);

    if (writer->way == WAY_FLOAT || writer->way == WAY_WIDENED) {
        return put_float(writer, bits, out);
    }
    if (writer->way == WAY_REAL) {
        return put_real(writer, bits, out);
    }
    if (writer->way == WAY_TIME) {
        return put_time(writer, bits, out);
    }
    return (writer->way == WAY_DECIMAL ||
            (writer->way == WAY_EPOCH &&
             time_of_count(writer, bits, &value))) &&
                   qres_abs64(value) <= writer->digits.most
               ? put_number(writer, value < 0,
                            qres_abs64(value) * writer->digits.factor, out)
               : qres_shape_write(writer->shape, bits, 0, out);
}

size_t qres_cell_writer_put_any(struct qres_cell_writer *writer, uint64_t bits,
                                uint8_t out[QRES_SHAPE_CELL_MAX]) {
    int64_t value = qres_int64(bits);
    uint64_t magnitude = qres_abs64(value);
    uint8_t *at = out;

    if (magnitude >= writer->few_end) {
        return put_any(writer, bits, out);
    }
    *at = '-';
    at += value < 0;
    magnitude *= writer->digits.factor;
    at = put_few_digits(&writer->digits, (uint32_t)magnitude, at);
    return (size_t)(at - out);
}

SPECIALISED void fill_slots(struct qres_cell_writer *writer,
                            const int64_t *cells, size_t count,
                            struct qres_cell_slot *restrict slots,
                            enum way way) {
    int64_t missing = qres_type_missing((enum qres_type)writer->shape->type);

    for (size_t i = 0; i < count; i++) {
        uint8_t *out = (uint8_t *)slots + i * sizeof *slots;
        uint64_t bits = (uint64_t)cells[i];
        size_t size = cells[i] == missing ? 0
                      : way == WAY_TIME   ? put_time(writer, bits, out)
                      : way == WAY_REAL
                          ? put_real(writer, bits, out)
                          : qres_cell_writer_put(writer, bits, out);

        slots[i].size = size <= QRES_CELL_SLOT_TEXT_MAX ? (uint8_t)size : 0;
    }
}

/* ---- runs of cells ------------------------------------------------------ */

/*
 * Most floats are printed as decimals with a common scale, which have a vector
 * kernel. Each step is a short loop of its own, whose iterations can overlap.
 * A cell that is not such a decimal becomes a null, and is printed afterwards.
 */
struct decimal_run {
    struct qres_shape shape;
    int64_t values[RUN_MAX];
    int exponents[RUN_MAX]; /* of the first digits */
};

#ifdef QRES_SIMD
/* As find_decimal. Returns the number of cells that it converted. */
QRES_SIMD static size_t
scale_float_vectors(const struct qres_cell_writer *writer, const int64_t *cells,
                    size_t count, int64_t *values) {
    const simd_f64 power = (simd_f64){0} + writer->power;
    const int64_t from = (int64_t)writer->plain_from;
    const int64_t end = (int64_t)writer->plain_end;
    size_t i = 0;

    for (; i + SIMD_SIZE / 8 <= count; i += SIMD_SIZE / 8) {
        simd_i64 bits = (simd_i64)simd_load(cells + i);
        simd_f64 value = (simd_f64)(bits & INT64_MAX);
        simd_i64 scaled = (simd_i64)simd_f64_to_int(value * power);
        simd_i64 is_exact =
            (simd_i64)(simd_f64_from_int((simd_u64)scaled) / power == value);
        simd_i64 sign = bits < 0;

        is_exact = (is_exact & (scaled >= from) & (scaled < end)) | (bits == 0);
        scaled =
            (simd_i64)(((simd_u64)scaled ^ (simd_u64)sign) - (simd_u64)sign);
        simd_store(values + i,
                   (simd_u32)((scaled & is_exact) | (~is_exact & INT64_MIN)));
    }
    return i;
}
#endif

static size_t scale_floats(const struct qres_cell_writer *writer,
                           const int64_t *cells, size_t count,
                           struct decimal_run *run) {
    run->shape.scale = writer->digits.places;
#ifdef QRES_SIMD
    if (writer->way == WAY_FLOAT && simd_rounds_to_nearest()) {
        return scale_float_vectors(writer, cells, count, run->values);
    }
#endif
    (void)cells, (void)count;
    return 0;
}

static void scale_epochs(const struct qres_cell_writer *writer,
                         const int64_t *cells, size_t count,
                         struct decimal_run *run) {
    for (size_t i = 0; i < count; i++) {
        if (!time_of_count(writer, (uint64_t)cells[i], &run->values[i])) {
            run->values[i] = INT64_MIN;
        }
    }
}

/* Gives each value `digit_count` digits. */
static void round_reals(const struct qres_shape *shape, const int64_t *cells,
                        size_t count, unsigned digit_count,
                        struct decimal_run *run) {
    int64_t missing = qres_type_missing((enum qres_type)shape->type);

    for (size_t i = 0; i < count; i++) {
        struct qres_shortest digits;
        bool is_minus;

        run->values[i] = INT64_MIN;
        run->exponents[i] = 0;
        if (cells[i] != missing &&
            find_real(shape, (uint64_t)cells[i], &digits, &is_minus) &&
            (digits.mantissa != 0 || !is_minus)) {
            run->values[i] =
                (int64_t)(digits.mantissa *
                          qres_figures_powers[digit_count - digits.count]) *
                (1 - 2 * is_minus);
            run->exponents[i] = (int)digits.count - 1 + digits.power;
        }
    }
}

/* Chooses the scale that the largest value allows and the smallest needs. */
static void align_reals(size_t count, int digit_count,
                        struct decimal_run *run) {
    const struct qres_notation notation = run->shape.notation;
    int highest = 0;
    int lowest = 0;
    int scale;

    for (size_t i = 0; i < count; i++) {
        highest = run->exponents[i] > highest ? run->exponents[i] : highest;
        lowest = run->exponents[i] < lowest ? run->exponents[i] : lowest;
    }
    scale = digit_count - 1 - lowest;
    scale = scale < RUN_DIGITS - 1 - highest ? scale : RUN_DIGITS - 1 - highest;
    run->shape.scale = (uint8_t)(scale > 0 ? scale : 0);
    for (size_t i = 0; i < count; i++) {
        int exponent = run->exponents[i];
        int zeros = scale - (digit_count - 1 - exponent);

        run->values[i] =
            run->values[i] != INT64_MIN && (zeros | scale) >= 0 &&
                    exponent >= notation.low && exponent < notation.high
                ? run->values[i] * (int64_t)qres_figures_powers[zeros]
                : INT64_MIN;
    }
}

static size_t fill_reals(const struct qres_shape *shape, const int64_t *cells,
                         size_t count, struct decimal_run *run,
                         struct qres_cell_slot *restrict slots) {
    const struct qres_notation notation = shape->notation;
    unsigned digit_count =
        shape->kind == QRES_SHAPE_SHORTEST32 ? 9 : shape->digits;
    bool is_scientific = shape->kind == QRES_SHAPE_SCIENTIFIC;

    if (digit_count > RUN_DIGITS || (notation.keep && !is_scientific)) {
        return 0;
    }
    round_reals(shape, cells, count, digit_count, run);
    run->shape.width = 1;
    if (is_scientific) {
        run->shape.scale = (uint8_t)(digit_count - 1);
        run->shape.least = notation.keep && digit_count > 1 ? run->shape.scale
                                                            : notation.point;
    } else {
        align_reals(count, (int)digit_count, run);
    }
    count = qres_decimal_vector_print(&run->shape, run->values, count, slots);
    for (size_t i = 0; is_scientific && i < count; i++) {
        uint8_t *end = put_exponent_field(&notation, run->exponents[i],
                                          slots[i].text + slots[i].size);

        slots[i].size = end != NULL && run->values[i] != INT64_MIN
                            ? (uint8_t)(end - slots[i].text)
                            : 0;
    }
    return count;
}

/* Returns the number of slots that it filled or gave the size 0. */
static size_t fill_as_decimals(const struct qres_cell_writer *writer,
                               const int64_t *cells, size_t count,
                               struct qres_cell_slot *slots) {
    struct decimal_run run;

    run.shape = *writer->shape;
    if (writer->way == WAY_REAL) {
        return fill_reals(writer->shape, cells, count, &run, slots);
    }
    if (writer->way == WAY_EPOCH) {
        scale_epochs(writer, cells, count, &run);
    } else {
        count = scale_floats(writer, cells, count, &run);
    }
    return count != 0
               ? qres_decimal_vector_print(&run.shape, run.values, count, slots)
               : 0;
}

/* Prints floats, none of them null, by their fewest digits. */
static void fill_names(struct qres_cell_writer *writer, const int64_t *cells,
                       size_t count, struct qres_cell_slot *restrict slots) {
    struct qres_shortest names[RUN_MAX];
    struct real_text reals[RUN_MAX];
    bool is_widened = writer->way == WAY_WIDENED;

    for (size_t i = 0; i < count; i++) {
        find_name(is_widened ? widen((uint64_t)cells[i]) : (uint64_t)cells[i],
                  &names[i]);
    }
    for (size_t i = 0; i < count; i++) {
        reals[i] = split_real(&names[i]);
    }
    for (size_t i = 0; i < count; i++) {
        uint8_t *out = (uint8_t *)slots + i * sizeof *slots;
        uint64_t bits = (uint64_t)cells[i];
        size_t size = names[i].count != 0
                          ? put_name(writer, reals[i],
                                     bits >> (is_widened ? 31 : 63) & 1, out)
                          : 0;

        size = size != 0 ? size : put_float(writer, bits, out);
        slots[i].size = size <= QRES_CELL_SLOT_TEXT_MAX ? (uint8_t)size : 0;
    }
}

static void fill_run(struct qres_cell_writer *writer, const int64_t *cells,
                     size_t count, struct qres_cell_slot *slots) {
    int64_t missing = qres_type_missing((enum qres_type)writer->shape->type);
    size_t done = fill_as_decimals(writer, cells, count, slots);
    struct qres_cell_slot printed[RUN_MAX + QRES_CELL_SLOT_SLACK];
    int64_t others[RUN_MAX];
    uint8_t rows[RUN_MAX];
    size_t other_count = 0;

    for (size_t i = done; i < count; i++) {
        slots[i].size = 0;
    }
    for (size_t i = 0; i < count; i++) {
        rows[other_count] = (uint8_t)i;
        others[other_count] = cells[i];
        other_count += (slots[i].size == 0) & (cells[i] != missing);
    }
    if (writer->way == WAY_REAL) {
        fill_slots(writer, others, other_count, printed, WAY_REAL);
    } else if (writer->way == WAY_EPOCH ||
               (done == 0 && writer->way == WAY_FLOAT)) {
        fill_slots(writer, others, other_count, printed, WAY_DECIMAL);
    } else {
        fill_names(writer, others, other_count, printed);
    }
    for (size_t i = 0; i < other_count; i++) {
        /* cppcheck-suppress uninitvar ; the loop above has set these rows */
        slots[rows[i]] = printed[i];
    }
}

void qres_cell_writer_fill(struct qres_cell_writer *writer,
                           const int64_t *cells, size_t count,
                           struct qres_cell_slot *slots) {
    size_t done = 0;

    if (writer->way == WAY_TIME) {
        fill_slots(writer, cells, count, slots, WAY_TIME);
        return;
    }
    if (NATIVE_ONLY(writer->way == WAY_WRITTEN)) {
        qres_written_write_all(writer->shape, cells, count, sizeof *slots,
                               (uint8_t *)slots);
        return;
    }
    if (writer->uses_vectors && writer->way == WAY_DECIMAL) {
        done = qres_decimal_vector_print(writer->shape, cells, count, slots);
    } else if (NATIVE_ONLY(writer->uses_vectors &&
                           writer->way != WAY_GENERAL)) {
        for (; done < count; done += RUN_MAX) {
            fill_run(writer, cells + done,
                     count - done < RUN_MAX ? count - done : RUN_MAX,
                     slots + done);
        }
    }
    if (done < count) {
        fill_slots(writer, cells + done, count - done, slots + done,
                   WAY_DECIMAL);
    }
}
