/*
 * written.c: times by a format that says how each field is spelled.
 *
 * Module: text/time. Spec: spec/table.md 3.3.
 *
 * A time is taken apart into `parts`, and each field of a format writes one of
 * them. Reading fills the parts in, makes a time of them and writes it again:
 * only a text that comes back the same has been read.
 */
#include "text_time.h"

#include <string.h>

#include "base_collections.h"
#include "native_only.h"
#include "number_format.h"
#include "qres/fix.h"

#define DAY_SECONDS 86400

enum part {
    PART_YEAR,
    PART_YEAR2, /* its last two digits: 1969 to 2068 */
    PART_MONTH,
    PART_DAY,
    PART_DAY_OF_YEAR,
    PART_WEEKDAY, /* 0 is Sunday; it is written, and not read */
    PART_HOUR,
    PART_HOUR12,
    PART_HALF, /* 0: AM, 1: PM */
    PART_MINUTE,
    PART_SECOND,
    PART_FRACTION, /* in 10^-scale s */
    PART_DAYS,     /* of a duration */
    PART_HOURS,    /* of a duration, above 23 as well */
    PART_COUNT
};

struct parts {
    int64_t value[PART_COUNT];
    unsigned seen; /* a bit each */
    bool negative; /* a duration below 0 */
};

/* ---- fields ------------------------------------------------------------- */

static const char *const months[] = {
    "January", "February", "March",     "April",   "May",      "June",
    "July",    "August",   "September", "October", "November", "December"};
static const char *const days[] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                   "Thursday", "Friday", "Saturday"};
static const char *const halves[] = {"AM", "PM"};

/* Add a row for a field of another spelling; spec/table.md 3.3 lists them. */
static const struct field {
    char letter;
    uint8_t part;
    uint8_t least;           /* digits, filled with zeros */
    uint8_t most;            /* digits */
    uint8_t cut;             /* letters of a name; 0: all */
    uint8_t first;           /* the number of the first name */
    uint8_t count;           /* of names */
    const char *const *name; /* NULL: digits */
} fields[] = {{'Y', PART_YEAR, 4, 4, 0, 0, 0, NULL},
              {'y', PART_YEAR2, 2, 2, 0, 0, 0, NULL},
              {'m', PART_MONTH, 2, 2, 0, 0, 0, NULL},
              {'d', PART_DAY, 2, 2, 0, 0, 0, NULL},
              {'j', PART_DAY_OF_YEAR, 3, 3, 0, 0, 0, NULL},
              {'H', PART_HOUR, 2, 2, 0, 0, 0, NULL},
              {'I', PART_HOUR12, 2, 2, 0, 0, 0, NULL},
              {'M', PART_MINUTE, 2, 2, 0, 0, 0, NULL},
              {'S', PART_SECOND, 2, 2, 0, 0, 0, NULL},
              {'f', PART_FRACTION, 0, 9, 0, 0, 0, NULL},
              {'D', PART_DAYS, 1, 6, 0, 0, 0, NULL},
              {'E', PART_HOURS, 2, 6, 0, 0, 0, NULL},
              {'b', PART_MONTH, 0, 0, 3, 1, 12, months},
              {'B', PART_MONTH, 0, 0, 0, 1, 12, months},
              {'a', PART_WEEKDAY, 0, 0, 3, 0, 7, days},
              {'A', PART_WEEKDAY, 0, 0, 0, 0, 7, days},
              {'p', PART_HALF, 0, 0, 0, 0, 2, halves}};

/* A piece of a format: a field with its modifier, or a byte. */
struct piece {
    const struct field *field; /* NULL: `byte` stands for itself */
    char modifier;             /* - _ ^ ~ or 0 */
    uint8_t byte;
    uint8_t size; /* in the format; 0: it is none */
};

static struct piece piece_at(const char *format) {
    struct piece piece = {NULL, 0, (uint8_t)*format, 1};
    size_t at = 1;

    if (*format != '%') {
        return piece;
    }
    if (format[1] == '%') {
        piece.size = 2;
        return piece;
    }
    if (format[1] == '-' || format[1] == '_' || format[1] == '^' ||
        format[1] == '~') {
        piece.modifier = format[1];
        at = 2;
    }
    piece.size = 0;
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        if (fields[i].letter == format[at]) {
            piece.field = &fields[i];
            piece.size = (uint8_t)(at + 1);
            break;
        }
    }
    return piece;
}

struct split_format {
    struct piece pieces[QRES_SHAPE_WRITTEN_SIZE];
    unsigned count;
    unsigned seen; /* its parts, a bit each; 0 if the format is invalid */
};

static void split_written(struct split_format *split, const char *format) {
    split->count = split->seen = 0;
    while (*format != '\0') {
        struct piece piece = piece_at(format);

        if (piece.size == 0 || split->count == QRES_SHAPE_WRITTEN_SIZE) {
            split->seen = 0;
            return;
        }
        split->seen |= piece.field != NULL ? 1u << piece.field->part : 0;
        split->pieces[split->count++] = piece;
        format += piece.size;
    }
}

static unsigned parts_of(const char *format) {
    struct split_format split;

    split_written(&split, format);
    return split.seen;
}

#define HAS(seen, part) (((seen) >> (part)&1u) != 0)

static bool has_date(unsigned seen) {
    return HAS(seen, PART_YEAR) || HAS(seen, PART_YEAR2);
}

static bool is_duration(unsigned seen) {
    return HAS(seen, PART_DAYS) || HAS(seen, PART_HOURS);
}

bool qres_written_check(const char *format) {
    unsigned seen = parts_of(format);
    bool day = HAS(seen, PART_DAY_OF_YEAR) ||
               (HAS(seen, PART_MONTH) && HAS(seen, PART_DAY));
    bool clock = HAS(seen, PART_HOUR) || HAS(seen, PART_HOUR12);

    return HAS(seen, PART_HOUR12) == HAS(seen, PART_HALF) &&
           (has_date(seen) ? day && !is_duration(seen) : !day) &&
           (has_date(seen) || clock || is_duration(seen));
}

uint8_t qres_written_order(const char *format) {
    if (!has_date(parts_of(format))) {
        return QRES_ORDER_NONE;
    }
    for (;;) {
        struct piece piece = piece_at(format);
        unsigned part = piece.field != NULL ? piece.field->part : PART_COUNT;

        if (part <= PART_DAY_OF_YEAR) {
            return part == PART_MONTH ? QRES_ORDER_MDY
                   : part == PART_DAY ? QRES_ORDER_DMY
                                      : QRES_ORDER_YMD;
        }
        format += piece.size;
    }
}

/* ---- from a time to its text -------------------------------------------- */

/* `parts` is zeroed or holds an earlier time, whose date may be reused. */
static bool take_apart(const struct qres_shape *shape, unsigned seen,
                       int64_t time, struct parts *parts) {
    int64_t unit = (int64_t)qres_number_power(shape->scale);
    int64_t *value = parts->value;
    int64_t seconds;
    int64_t day;
    int date[3] = {0};

    parts->negative = is_duration(seen) && time < 0;
    if (parts->negative) {
        time = time == INT64_MIN ? INT64_MAX : -time;
    }
    seconds = time / unit - (time % unit < 0);
    day = seconds / DAY_SECONDS - (seconds % DAY_SECONDS < 0);
    value[PART_FRACTION] = time - seconds * unit;
    value[PART_HOURS] = seconds / 3600;
    value[PART_DAY] *= value[PART_DAYS] == day;
    value[PART_DAYS] = day;
    seconds -= day * DAY_SECONDS;
    value[PART_HOUR] = seconds / 3600;
    value[PART_HOUR12] = (value[PART_HOUR] + 11) % 12 + 1;
    value[PART_HALF] = value[PART_HOUR] / 12;
    value[PART_MINUTE] = seconds / 60 % 60;
    value[PART_SECOND] = seconds % 60;
    if (!has_date(seen)) {
        return is_duration(seen) || day == 0;
    }
    if (value[PART_DAY] != 0) {
        return true;
    }
    if (!qres_timestamp_date(day, date)) {
        return false;
    }
    value[PART_YEAR] = date[0];
    value[PART_YEAR2] = date[0] % 100;
    value[PART_MONTH] = date[1];
    value[PART_DAY] = date[2];
    value[PART_DAY_OF_YEAR] = day - qres_timestamp_days(date[0], 1, 1) + 1;
    value[PART_WEEKDAY] = ((day + 4) % 7 + 7) % 7;
    return true;
}

static uint8_t *put_name(uint8_t *out, const struct piece *piece,
                         int64_t value) {
    const char *name = piece->field->name[value - piece->field->first];
    size_t size = strlen(name);

    size = piece->field->cut != 0 && piece->field->cut < size
               ? piece->field->cut
               : size;
    for (size_t i = 0; i < size; i++) {
        uint8_t small = (uint8_t)name[i] | 0x20u;

        *out++ = piece->modifier == '^'   ? (uint8_t)(small & ~0x20u)
                 : piece->modifier == '~' ? small
                                          : (uint8_t)name[i];
    }
    return out;
}

static uint8_t *put_digits(uint8_t *out, int64_t value, unsigned width,
                           char fill) {
    char text[SCALAR_TEXT_SIZE];
    size_t size;

    if (NATIVE_ONLY(width == 2) && (uint64_t)value < 100) {
        *out = (uint8_t)(value >= 10 ? '0' + value / 10 : fill);
        out += *out != '\0';
        *out = (uint8_t)('0' + value % 10);
        return out + 1;
    }
    size = scalar_put_digits((uint64_t)value, 1, text);
    for (size_t i = size; i < width && fill != '\0'; i++) {
        *out++ = (uint8_t)fill;
    }
    memcpy(out, text, size);
    return out + size;
}

/* All decimals, or with a modifier the mark too, and nothing for zero. */
static uint8_t *put_fraction(uint8_t *out, const struct qres_shape *shape,
                             char modifier, int64_t value) {
    unsigned width = shape->scale;

    if (width == 0 || (modifier != '\0' && value == 0)) {
        return out;
    }
    if (modifier != '\0') {
        *out++ = shape->comma ? ',' : '.';
    }
    while (modifier == '-' && value % 10 == 0) {
        value /= 10;
        width--;
    }
    return put_digits(out, value, width, '0');
}

static uint8_t *put_field(uint8_t *out, const struct qres_shape *shape,
                          const struct piece *piece,
                          const struct parts *parts) {
    const struct field *field = piece->field;
    int64_t value = parts->value[field->part];

    if (field->name != NULL) {
        return put_name(out, piece, value);
    }
    if (field->part == PART_FRACTION) {
        return put_fraction(out, shape, piece->modifier, value);
    }
    if (field->part >= PART_DAYS && parts->negative) {
        *out++ = '-';
    }
    return put_digits(out, value, field->least,
                      piece->modifier == '-'   ? '\0'
                      : piece->modifier == '_' ? ' '
                                               : '0');
}

static size_t print_pieces(const struct qres_shape *shape,
                           const struct split_format *format, int64_t time,
                           struct parts *parts, uint8_t *out) {
    uint8_t *at = out;

    if (!take_apart(shape, format->seen, time, parts)) {
        return 0;
    }
    for (unsigned i = 0; i < format->count; i++) {
        const struct piece *piece = &format->pieces[i];

        /* No field is longer than a number of 64 bits and its sign. */
        if (at - out > QRES_SHAPE_CELL_MAX - 2 * QRES_SHAPE_AFFIX_MAX - 21) {
            return 0;
        }
        if (piece->field != NULL) {
            at = put_field(at, shape, piece, parts);
        } else {
            *at++ = piece->byte;
        }
    }
    return (size_t)(at - out);
}

size_t qres_written_write(const struct qres_shape *shape, int64_t time,
                          uint8_t out[QRES_SHAPE_CELL_MAX]) {
    struct split_format format;

    split_written(&format, shape->written);
    return print_pieces(shape, &format, time, &(struct parts){0}, out);
}

void qres_written_write_all(const struct qres_shape *shape,
                            const int64_t *cells, size_t count, size_t stride,
                            uint8_t *out) {
    struct split_format format;
    struct parts parts = {0};

    split_written(&format, shape->written);
    for (size_t i = 0; i < count; i++, out += stride) {
        uint8_t *text = out + shape->prefix.size;
        size_t size = 0;
        int64_t time;

        memcpy(out, shape->prefix.text, sizeof shape->prefix.text);
        if (cells[i] != INT64_MIN &&
            qres_timestamp_time(shape, cells[i], &time) == QRES_OK) {
            size = print_pieces(shape, &format, time, &parts, text);
        }
        memcpy(text + size, shape->suffix.text, sizeof shape->suffix.text);
        size += size != 0 ? (size_t)shape->prefix.size + shape->suffix.size : 0;
        out[stride - 1] = size < stride ? (uint8_t)size : 0;
    }
}

/* ---- and back ----------------------------------------------------------- */

static bool is_digit(struct qres_cell cell) {
    return cell.size != 0 && (uint8_t)(cell.text[0] - '0') <= 9;
}

static void skip(struct qres_cell *cell, size_t size) {
    cell->text += size;
    cell->size -= size;
}

static bool is_name(struct qres_cell cell, const char *name, size_t size) {
    for (size_t i = 0; i < size; i++) {
        if (i >= cell.size ||
            (cell.text[i] | 0x20u) != ((uint8_t)name[i] | 0x20u)) {
            return false;
        }
    }
    return true;
}

static bool take_name(struct qres_cell *cell, const struct field *field,
                      int64_t *value) {
    for (uint8_t i = 0; i < field->count; i++) {
        size_t size = field->cut != 0 ? field->cut : strlen(field->name[i]);

        if (is_name(*cell, field->name[i], size)) {
            skip(cell, size);
            *value = i + field->first;
            return true;
        }
    }
    return false;
}

/* Digits of the second that are not there are zero. */
static bool take_fraction(struct qres_cell *cell,
                          const struct qres_shape *shape, char modifier,
                          int64_t *value) {
    unsigned left = shape->scale;

    *value = 0;
    if (modifier != '\0') {
        if (cell->size == 0 || cell->text[0] != (shape->comma ? ',' : '.')) {
            return true;
        }
        skip(cell, 1);
    }
    for (; left != 0 && is_digit(*cell); left--) {
        *value = *value * 10 + (cell->text[0] - '0');
        skip(cell, 1);
    }
    *value *= (int64_t)qres_number_power(left);
    return true;
}

static bool take_number(struct qres_cell *cell, uint8_t most, int64_t *value) {
    uint8_t count = 0;

    while (cell->size != 0 && cell->text[0] == ' ') {
        skip(cell, 1);
    }
    for (*value = 0; count < most && is_digit(*cell); count++) {
        *value = *value * 10 + (cell->text[0] - '0');
        skip(cell, 1);
    }
    return count != 0;
}

static bool take_field(struct qres_cell *cell, const struct qres_shape *shape,
                       const struct piece *piece, struct parts *parts) {
    const struct field *field = piece->field;
    int64_t *value = &parts->value[field->part];

    if (field->name != NULL) {
        return take_name(cell, field, value);
    }
    if (field->part == PART_FRACTION) {
        return take_fraction(cell, shape, piece->modifier, value);
    }
    if (field->part >= PART_DAYS && cell->size != 0 && cell->text[0] == '-') {
        parts->negative = true;
        skip(cell, 1);
    }
    return take_number(cell, field->most, value);
}

static bool find_day(const struct parts *parts, int64_t *day) {
    const int64_t *value = parts->value;
    int year = (int)value[PART_YEAR];

    *day = value[PART_DAYS];
    if (!has_date(parts->seen)) {
        return true;
    }
    if (!HAS(parts->seen, PART_YEAR)) {
        year = (int)value[PART_YEAR2] + (value[PART_YEAR2] < 69 ? 2000 : 1900);
    }
    if (HAS(parts->seen, PART_DAY_OF_YEAR)) {
        *day = qres_timestamp_days(year, 1, 1) + value[PART_DAY_OF_YEAR] - 1;
        return year != 0;
    }
    if (!qres_timestamp_is_day(year, (int)value[PART_MONTH],
                               (int)value[PART_DAY])) {
        return false;
    }
    *day =
        qres_timestamp_days(year, (int)value[PART_MONTH], (int)value[PART_DAY]);
    return true;
}

/* Values that no field writes make a time whose text is another. */
static bool put_together(const struct qres_shape *shape,
                         const struct parts *parts, int64_t *time) {
    const int64_t *value = parts->value;
    int64_t unit = (int64_t)qres_number_power(shape->scale);
    int64_t hour = HAS(parts->seen, PART_HOURS) ? value[PART_HOURS]
                   : HAS(parts->seen, PART_HALF)
                       ? value[PART_HOUR12] % 12 + 12 * value[PART_HALF]
                       : value[PART_HOUR];
    int64_t day;
    int64_t total;

    if (!find_day(parts, &day)) {
        return false;
    }
    total = day * DAY_SECONDS + hour * 3600 + value[PART_MINUTE] * 60 +
            value[PART_SECOND];
    if (total > INT64_MAX / 2 / unit || total < -(INT64_MAX / 2 / unit)) {
        return false;
    }
    total = total * unit + value[PART_FRACTION];
    *time = parts->negative ? -total : total;
    return true;
}

static int parse_pieces(const struct qres_shape *shape,
                        const struct split_format *format,
                        struct qres_cell cell, int64_t *time) {
    uint8_t again[QRES_SHAPE_CELL_MAX];
    struct qres_cell rest = cell;
    struct parts parts = {{0}, format->seen, false};
    int64_t found;

    for (unsigned i = 0; i < format->count; i++) {
        const struct piece *piece = &format->pieces[i];

        if (piece->field != NULL) {
            if (!take_field(&rest, shape, piece, &parts)) {
                return QRES_E_RANGE;
            }
        } else if (rest.size == 0 || rest.text[0] != piece->byte) {
            return QRES_E_RANGE;
        } else {
            skip(&rest, 1);
        }
    }
    if (rest.size != 0 || !put_together(shape, &parts, &found) ||
        print_pieces(shape, format, found, &(struct parts){0}, again) !=
            cell.size ||
        memcmp(again, cell.text, cell.size) != 0) {
        return QRES_E_RANGE;
    }
    *time = found;
    return QRES_OK;
}

int qres_written_read(const struct qres_shape *shape, struct qres_cell cell,
                      int64_t *time) {
    struct split_format format;

    split_written(&format, shape->written);
    return parse_pieces(shape, &format, cell, time);
}

bool qres_written_read_all(const struct qres_shape *shape, const uint8_t *text,
                           const struct qres_span *spans, size_t count,
                           int64_t *times) {
    struct split_format format;
    bool has_gaps = false;

    split_written(&format, shape->written);
    for (size_t i = 0; i < count; i++) {
        struct qres_cell cell = {text + spans[i].from, spans[i].size};

        times[i] = INT64_MIN;
        has_gaps |= parse_pieces(shape, &format, cell, &times[i]) != QRES_OK;
    }
    return has_gaps;
}
