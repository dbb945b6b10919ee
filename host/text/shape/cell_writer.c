/*
 * cell_writer.c: the numbers of one column as text, many after each other.
 *
 * Room: host/table. Spec: spec/table.md 3.
 *
 * Decimals, shortest float64 and times as they mostly are. Whatever is
 * unusual, in the shape or in a cell, is left to qres_shape_write(), whose text
 * is the truth.
 */
#include "cell_writer.h"

#include <math.h>
#include <string.h>

#include "digits.h"
#include "dress.h"
#include "number.h"
#include "shortest.h"

#define DIGITS       16 /* that are made of a magnitude */
#define HALF         8  /* of them are in a word */
#define HALF_POWER   100000000u
#define ZEROS        0x3030303030303030u
#define THREES_POWER 1000000000u      /* thousandths */
#define FLOAT_MOST   1000000000000000 /* 10^15: each is another float64 */
#define FLOAT_PLACES 8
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
    WAY_TIME
};

/* ---- digits ------------------------------------------------------------- */

/* A store, which compilers do not make of qres_store64() at -O3. */
static void put_word(uint8_t *out, uint64_t word) {
#if defined(__BYTE_ORDER__) && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
    memcpy(out, &word, sizeof word);
#else
    qres_store64(out, word);
#endif
}

/* Zero bytes below the lowest other one, and above the highest; x != 0. */
static unsigned low_zeros(uint64_t x) {
    return (63 - qres_clz64(x & (0 - x))) / 8;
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

    put_word(text, high | ZEROS);
    put_word(text + HALF, low | ZEROS);
    memset(text + DIGITS, 0, DIGITS);
    memcpy(out, text + first, DIGITS);
    out += point - first;
    *out = how->mark;
    memcpy(out + 1, text + point, DIGITS);
    return out + (end - point) + (end != point);
}

/* Whole bytes below the lowest bit that is set, of some. */
static inline unsigned zeros_below(uint64_t x) {
#if defined(__GNUC__)
    return (unsigned)__builtin_ctzll(x) / 8;
#else
    return low_zeros(x);
#endif
}

/*
 * The same where the high word is zero and keeps no digit; the low one keeps
 * some, so that neither word is zero.
 */
static inline uint8_t *put_few_digits(const struct qres_cell_digits *how,
                                      uint32_t magnitude, uint8_t *out) {
    uint64_t low = qres_digits_split(magnitude);
    unsigned point = HALF - how->places;
    unsigned first = zeros_below(low | how->lead[1]);
    unsigned end = HALF - high_zeros(low | how->tail[1]);

    low |= ZEROS;
    put_word(out, low >> 8 * first);
    out += point - first;
    *out = how->mark;
    /* Without decimals the mark goes, whatever is behind it. */
    put_word(out + 1, low >> (8 * point & 63));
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

/* More decimals than are looked at: there will be others like that. */
static size_t learn_places(struct qres_cell_writer *writer, uint64_t bits,
                           uint8_t *out) {
    const struct qres_shape *shape = writer->shape;
    size_t size = qres_shape_write(shape, bits, 0, out);
    size_t end = size - (size != 0 ? shape->suffix.size : 0);
    size_t at = end;

    while (at > 0 && (uint8_t)(out[at - 1] - '0') <= 9) {
        at--;
    }
    if (at > 0 && out[at - 1] == writer->digits.mark &&
        end - at > writer->digits.places) {
        (void)set_float(writer, (unsigned)(end - at));
    }
    return size;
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
    *magnitude = (uint64_t)(scaled + 0.5);
    return *magnitude >= writer->plain_from && *magnitude < writer->plain_end &&
           (double)*magnitude / writer->power == value;
}

/* All 17 digits in the last places of a text, with zeros in front. */
#define PRECISE_SIZE   32
#define PRECISE_PLACES 24
#define PRECISE_HALF   10000000000000000u

static uint8_t *put_precise_digits(const struct qres_cell_writer *writer,
                                   const struct qres_shortest *name,
                                   uint8_t *out) {
    uint8_t text[PRECISE_SIZE + PRECISE_PLACES];
    uint64_t low = name->mantissa % PRECISE_HALF;
    size_t places = (size_t)-name->power;
    size_t point = PRECISE_SIZE - places;
    size_t first = PRECISE_SIZE - name->count;

    first = first < point ? first : point - 1;
    put_word(text, ZEROS);
    put_word(text + 8, ZEROS | name->mantissa / PRECISE_HALF << 56);
    put_word(text + 16,
             ZEROS | qres_digits_split((uint32_t)(low / HALF_POWER)));
    put_word(text + 24,
             ZEROS | qres_digits_split((uint32_t)(low % HALF_POWER)));
    memset(text + PRECISE_SIZE, 0, PRECISE_PLACES);
    memcpy(out, text + first, PRECISE_PLACES);
    out += point - first;
    *out = writer->digits.mark;
    memcpy(out + 1, text + point, PRECISE_PLACES);
    return out + 1 + places;
}

/* A float that takes 16 or 17 digits; 0: it does not, or has an exponent. */
static size_t put_precise(const struct qres_cell_writer *writer, uint64_t bits,
                          uint8_t *out) {
    const struct qres_notation *notation = &writer->shape->notation;
    struct qres_shortest name;
    uint8_t *at = out;
    double value;
    int exponent;

    memcpy(&value, &bits, sizeof value);
    if (!isfinite(value) || writer->is_affixed ||
        !qres_shortest_find(&name, value, false)) {
        return 0;
    }
    exponent = (int)name.count - 1 + name.power;
    if (name.count <= 15 || name.power > -1 || name.power < -PRECISE_PLACES ||
        -name.power < writer->shape->least || exponent < notation->low ||
        exponent >= notation->high) {
        return 0;
    }
    *at = bits >> 63 != 0 ? '-' : '+';
    at += (bits >> 63 != 0) | writer->digits.plus;
    return (size_t)(put_precise_digits(writer, &name, at) - out);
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

/* ---- times -------------------------------------------------------------- */

static uint8_t *put_back(uint8_t *end, unsigned value, unsigned count) {
    while (count-- > 0) {
        *--end = (uint8_t)('0' + value % 10);
        value /= 10;
    }
    return end;
}

/* Two digits, in front of `end`. */
static uint8_t *put_two(uint8_t *end, unsigned value) {
    return memcpy(end - 2, qres_threes[value].part + 1, 2);
}

/* Writes hours, minutes and seconds over those of another time of the day. */
static void put_clock(const struct qres_shape *shape, uint8_t *end,
                      unsigned of_day, unsigned part) {
    const struct qres_layout *layout = &shape->layout;
    size_t mark = layout->time_mark != 0;

    if (shape->scale != 0) {
        end = put_back(end, part, shape->scale) - 1;
    }
    if (layout->fields == 3) {
        end = put_two(end, of_day % 60) - mark;
    }
    if (layout->fields != 0) {
        end = put_two(end, of_day / 60 % 60) - mark;
        (void)put_two(end, of_day / 3600);
    }
}

static bool open_time(struct qres_cell_writer *writer) {
    const struct qres_shape *shape = writer->shape;

    writer->time.second = (int64_t)qres_number_power(shape->scale);
    writer->time.size = 0;
    return shape->type == QRES_TYPE_I64 && shape->written[0] == '\0' &&
           shape->scale <= 9 && !shape->layout.lone_hour;
}

static size_t put_time(struct qres_cell_writer *writer, int64_t time,
                       uint64_t bits, uint8_t *out) {
    const struct qres_shape *shape = writer->shape;
    struct qres_cell_time *last = &writer->time;
    int64_t second = last->second;
    int64_t seconds = second == 1 ? time : time / second;
    int64_t part = time - seconds * second;
    int64_t day;
    int64_t of_day;
    size_t size;

    seconds -= part < 0;
    part += part < 0 ? second : 0;
    day = seconds / DAY_SECONDS;
    of_day = seconds - day * DAY_SECONDS;
    day -= of_day < 0;
    of_day += of_day < 0 ? DAY_SECONDS : 0;
    if (day == last->day && last->size != 0 &&
        (of_day == 0 || shape->layout.fields != 0)) {
        put_clock(shape, last->text + last->end, (unsigned)of_day,
                  (unsigned)part);
        memcpy(out, last->text, sizeof last->text);
        return last->size;
    }
    size = qres_shape_write(shape, bits, 0, out);
    if (size != 0 && size <= sizeof last->text) {
        memcpy(last->text, out, size);
        last->size = size;
        last->end = size - shape->suffix.size;
        last->day = day;
    }
    return size;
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
        return open_time(writer) ? WAY_TIME : WAY_GENERAL;
    case QRES_SHAPE_SIGNIFICANT:
    case QRES_SHAPE_SCIENTIFIC:
    case QRES_SHAPE_SHORTEST32:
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
    uint64_t magnitude;
    size_t size;

    if (find_decimal(writer, wide, &magnitude)) {
        if (magnitude >= writer->float_end) {
            return put_number(writer, wide >> 63 != 0, magnitude, out);
        }
        *out = '-';
        size = wide >> 63;
        magnitude *= writer->to_thousandths;
        return (size_t)(qres_cell_writer_threes(writer, (uint32_t)magnitude,
                                                out + size) -
                        out);
    }
    size = put_precise(writer, wide, out);
    return size != 0 ? size : learn_places(writer, bits, out);
}

/* Floats, times, and what goes the general way. */
static size_t put_other(struct qres_cell_writer *writer, uint64_t bits,
                        uint8_t *out) {
    int64_t value = qres_int64(bits);
    uint64_t magnitude = 0;

    if (writer->way == WAY_FLOAT || writer->way == WAY_WIDENED) {
        return put_float(writer, bits, out);
    }
    if (writer->way == WAY_EPOCH || writer->way == WAY_TIME) {
        if (qres_timestamp_time(writer->shape, value, &value) != QRES_OK) {
            return 0;
        }
        if (writer->way == WAY_TIME) {
            return put_time(writer, value, bits, out);
        }
        magnitude = qres_abs64(value);
    }
    return writer->way == WAY_EPOCH && magnitude <= writer->digits.most
               ? put_number(writer, value < 0,
                            magnitude * writer->digits.factor, out)
               : qres_shape_write(writer->shape, bits, 0, out);
}

RARE size_t put_any(struct qres_cell_writer *writer, uint64_t bits,
                    uint8_t *out) {
    int64_t value = qres_int64(bits);
    uint64_t magnitude = qres_abs64(value);

    return writer->way == WAY_DECIMAL && magnitude <= writer->digits.most
               ? put_number(writer, value < 0,
                            magnitude * writer->digits.factor, out)
               : put_other(writer, bits, out);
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
