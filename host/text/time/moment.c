/*
 * moment.c: texts as times, by formats like those of strptime.
 *
 * Module: text/time. Spec: spec/table.md 7.
 */
#include "text_time_private.h"

#include <string.h>

#include "base_collections.h"
#include "number_format.h"

#define SECOND_NS   INT64_C(1000000000)
#define DAY_SECONDS 86400

/* What was read so far; `failed` sticks. */
struct reading {
    const uint8_t *at;
    const uint8_t *end;
    int year;
    int month;
    int day;
    int day_of_year; /* 0: month and day tell */
    int hour;
    int minute;
    int second;
    int64_t fraction_ns;
    int64_t counted_ns; /* adds to the time of day */
    int64_t epoch_ns;
    int64_t clock_s; /* since 1970, when all is read */
    int32_t offset_s;
    unsigned parts;
    bool has_short_year;
    bool has_date;     /* a zero date has no other sign of it */
    bool ends_day;     /* at 00:00 */
    bool is_surplus;   /* a count is in the 25th hour of its day */
    bool is_unbounded; /* it may also be later */
    bool has_minute;
    bool is_noon; /* 12-hour clock: PM */
    bool is_half; /* 12-hour clock: AM or PM was there */
    bool has_zone;
    bool failed;
};

/* ---- zone names ---------------------------------------------------------- */

/* The UTC offsets of time zone abbreviations. Spec: spec/table.md 7.1. */

#define ZONE_NAME_MAX 4

static const struct {
    char name[ZONE_NAME_MAX + 1];
    int16_t minutes;
} zones[] = {{"z", 0},      {"utc", 0},    {"gmt", 0},     {"wet", 0},
             {"west", 60},  {"bst", 60},   {"cet", 60},    {"cest", 120},
             {"mez", 60},   {"mesz", 120}, {"eet", 120},   {"eest", 180},
             {"msk", 180},  {"wat", 60},   {"cat", 120},   {"sast", 120},
             {"eat", 180},  {"pkt", 300},  {"ict", 420},   {"wib", 420},
             {"hkt", 480},  {"sgt", 480},  {"jst", 540},   {"kst", 540},
             {"awst", 480}, {"acst", 570}, {"acdt", 630},  {"aest", 600},
             {"aedt", 660}, {"nzst", 720}, {"nzdt", 780},  {"brt", -180},
             {"ndt", -150}, {"nst", -210}, {"edt", -240},  {"est", -300},
             {"cdt", -300}, {"cst", -360}, {"mdt", -360},  {"mst", -420},
             {"pdt", -420}, {"pst", -480}, {"akdt", -480}, {"akst", -540},
             {"hst", -600}};

/*
 * Returns the size of the abbreviation that begins `text`, in either case, and
 * sets *offset_s. Returns 0 for other words, and for abbreviations that are in
 * common use for several zones, such as IST and AST. CST is an exception,
 * because RFC 822 defines it.
 */
static size_t qres_zone_name_read(struct qres_cell text, int32_t *offset_s) {
    char name[ZONE_NAME_MAX + 1] = "";
    size_t size = 0;

    while (size < text.size && (uint8_t)((text.text[size] | 0x20) - 'a') < 26) {
        if (size == ZONE_NAME_MAX) {
            return 0;
        }
        name[size] = (char)(text.text[size] | 0x20);
        size++;
    }
    for (size_t i = 0; size != 0 && i < sizeof zones / sizeof zones[0]; i++) {
        if (memcmp(name, zones[i].name, sizeof name) == 0) {
            *offset_s = zones[i].minutes * 60;
            return size;
        }
    }
    return 0;
}

/* ---- timestamp parsing --------------------------------------------------- */

static bool is_digit(const struct reading *reading, size_t ahead) {
    return ahead < (size_t)(reading->end - reading->at) &&
           (uint8_t)(reading->at[ahead] - '0') <= 9;
}

/* From `least` to `most` digits; a space may stand for a leading zero. */
static int take_digits(struct reading *reading, unsigned least, unsigned most) {
    unsigned count = 0;
    int value = 0;

    if (least < most && reading->at < reading->end && *reading->at == ' ' &&
        is_digit(reading, 1)) {
        reading->at++;
        most--;
    }
    while (count < most && is_digit(reading, 0)) {
        value = value * 10 + (*reading->at++ - '0');
        count++;
    }
    reading->failed = reading->failed || count < least;
    return value;
}

/* Decimals of a second in nanoseconds; those beyond do not count. */
static int64_t take_fraction(struct reading *reading) {
    int64_t unit = SECOND_NS / 10;
    int64_t sum = 0;

    reading->failed = reading->failed || !is_digit(reading, 0);
    while (is_digit(reading, 0)) {
        sum += (*reading->at++ - '0') * unit;
        unit /= 10;
    }
    return sum;
}

/* ---- words -------------------------------------------------------------- */

static bool take_word(struct reading *reading, const char *word) {
    size_t size = strlen(word);

    if ((size_t)(reading->end - reading->at) < size) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        uint8_t lower = reading->at[i];

        lower = lower >= 'A' && lower <= 'Z' ? lower | 0x20 : lower;
        if (lower != (uint8_t)word[i]) {
            return false;
        }
    }
    reading->at += size;
    return true;
}

static int take_month(struct reading *reading) {
    static const char *const names[12] = {
        "january", "february", "march",     "april",   "may",      "june",
        "july",    "august",   "september", "october", "november", "december"};

    for (int i = 0; i < 12; i++) {
        char brief[4] = {names[i][0], names[i][1], names[i][2], '\0'};

        if (take_word(reading, names[i]) || take_word(reading, brief)) {
            (void)take_word(reading, ".");
            return i + 1;
        }
    }
    reading->failed = true;
    return 0;
}

/* The name of a day, which its date tells as well. */
static void take_weekday(struct reading *reading) {
    const uint8_t *from = reading->at;

    while (reading->at < reading->end &&
           (uint8_t)((*reading->at | 0x20) - 'a') < 26) {
        reading->at++;
    }
    reading->failed = reading->failed || reading->at - from < 2;
}

/* Also a no-break space, in UTF-8 or Windows-1252, or a narrow one. */
static bool take_space(struct reading *reading) {
    if (reading->at == reading->end || *reading->at < 0x80) {
        bool is_space = reading->at != reading->end && *reading->at == ' ';

        reading->at += is_space;
        return is_space;
    }
    return take_word(reading, "\xc2\xa0") || take_word(reading, "\xa0") ||
           take_word(reading, "\xe2\x80\xaf");
}

/* PM, p.m. or p. m. */
static void take_half(struct reading *reading) {
    bool has_point;

    reading->is_half = true;
    reading->is_noon = take_word(reading, "p");
    reading->failed |= !reading->is_noon && !take_word(reading, "a");
    has_point = take_word(reading, ".");
    (void)(has_point && take_space(reading));
    reading->failed |= !take_word(reading, "m");
    (void)(has_point && take_word(reading, "."));
}

static bool take_zone_name(struct reading *reading) {
    struct qres_cell rest = {reading->at, (size_t)(reading->end - reading->at)};
    size_t size = qres_zone_name_read(rest, &reading->offset_s);

    reading->at += size;
    return size != 0;
}

/* Z, UTC, +02:00, +0200, +02, behind a space or not; else nothing is taken. */
static bool take_zone(struct reading *reading) {
    const uint8_t *from = reading->at;
    int sign;
    int offset;

    (void)take_space(reading);
    reading->has_zone = take_zone_name(reading);
    if (reading->has_zone &&
        (reading->at[-1] == 'Z' || reading->at == reading->end ||
         (*reading->at != '+' && *reading->at != '-'))) {
        return true;
    }
    sign = take_word(reading, "+") ? 1 : take_word(reading, "-") ? -1 : 0;
    /* One digit suffices after a name: UTC+2. */
    if (sign == 0 || !is_digit(reading, 0) ||
        (!is_digit(reading, 1) && !reading->has_zone)) {
        reading->at = from;
        return false;
    }
    offset = take_digits(reading, 1, 2) * 3600;
    if (take_word(reading, ":") || is_digit(reading, 0)) {
        offset += take_digits(reading, 2, 2) * 60;
    }
    reading->offset_s = sign * offset;
    reading->has_zone = true;
    return offset <= 18 * 3600;
}

/* +02:00[Europe/Berlin], +0200 (CEST) or +0530 IST: the offset is enough. */
static void skip_region(struct reading *reading) {
    const uint8_t *at = reading->at;

    if (at == reading->end) {
        return;
    }
    if (*at == ' ' && (uint8_t)(at[-1] - '0') <= 9) {
        do {
            at++;
        } while (at < reading->end && *at >= 'A' && *at <= 'Z');
    }
    if (at == reading->end || (*at == '[' && reading->end[-1] == ']') ||
        (*at == '(' && reading->end[-1] == ')')) {
        reading->at = reading->end;
    }
}

/* ---- formats ------------------------------------------------------------ */

/* A count of 10^-digits s since 1970, and its decimals. */
static void take_epoch(struct reading *reading, unsigned digits) {
    int64_t unit = (int64_t)qres_number_power(9 - digits);
    bool is_negative = take_word(reading, "-");
    int64_t sum = 0;
    int64_t part = 0;

    reading->failed = reading->failed || !is_digit(reading, 0);
    while (is_digit(reading, 0) && !reading->failed) {
        reading->failed = sum > (INT64_MAX / unit - 9) / 10;
        sum = reading->failed ? 0 : sum * 10 + (*reading->at++ - '0');
    }
    if (!reading->failed && take_word(reading, ".")) {
        part = take_fraction(reading) / (SECOND_NS / unit);
    }
    sum = sum * unit;
    sum = sum > INT64_MAX - part ? INT64_MAX : sum + part;
    reading->epoch_ns = is_negative ? -sum : sum;
    reading->parts |= QRES_MOMENT_EPOCH;
}

/* Loggers leave out decimals that are zero. */
static void take_decimals(struct reading *reading, const char *next) {
    if (*next != '.' && *next != ',' && is_digit(reading, 1) &&
        (take_word(reading, ".") || take_word(reading, ","))) {
        reading->fraction_ns = take_fraction(reading);
    }
}

static bool take_decimal_mark(struct reading *reading) {
    return is_digit(reading, 1) &&
           (take_word(reading, ".") || take_word(reading, ","));
}

/* 8, 08.15 or 8h15. As a number, 8.30 is printed as 8.3. */
static void take_dotted_clock(struct reading *reading) {
    reading->hour = take_digits(reading, 1, 2);
    if (take_decimal_mark(reading) ||
        (take_word(reading, "h") && is_digit(reading, 0))) {
        int64_t fraction_ns = take_fraction(reading);

        reading->minute = (int)(fraction_ns / (SECOND_NS / 100));
        reading->failed |= fraction_ns % (SECOND_NS / 100) != 0;
    }
    reading->parts |= QRES_MOMENT_CLOCK;
}

/* Skips " - 02:00", "~02:00" or " to 02:00", if it is there. */
static void skip_interval_end(struct reading *reading) {
    static const char *const marks[] = {
        "-",   "~", "to", "bis", "\xe2\x80\x93", "\xef\xbd\x9e", "\xe3\x80\x9c",
        "\x96"};
    const uint8_t *from = reading->at;

    (void)take_space(reading);
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        if (take_word(reading, marks[i])) {
            (void)take_space(reading);
            reading->at = is_digit(reading, 0) ? reading->end : from;
            return;
        }
    }
    reading->at = from;
}

/* Reads the number of a directive such as %1800n, up to its letter. */
static int read_directive_number(const char **format) {
    int number = 0;

    for (++*format; is_ascii_digit((uint8_t) * *format) && number < 100000;
         ++*format) {
        number = number * 10 + (**format - '0');
    }
    return number;
}

/* %60o, %1800n or %1940C. Returns the rest of the format. */
static const char *take_numbered(struct reading *reading, const char *format) {
    int64_t unit_s = read_directive_number(&format);
    int64_t count;
    int64_t part_ns;
    int64_t excess_s;

    if (*format == 'C') {
        if (reading->has_short_year) {
            reading->year =
                (int)(unit_s + (reading->year - unit_s % 100) % 100);
        }
        return format + 1;
    }
    count = take_digits(reading, 1, 5) - (*format == 'n');
    part_ns = take_decimal_mark(reading) ? take_fraction(reading) * unit_s : 0;
    if (unit_s >= 60) { /* 8.3333 hours stand for 8:20 */
        part_ns = (part_ns + SECOND_NS / 2) / SECOND_NS * SECOND_NS;
    }
    excess_s = count * unit_s + (*format == 'n') - DAY_SECONDS;
    reading->is_surplus |= excess_s > 0;
    reading->is_unbounded |= excess_s > 0 && *format == 'n';
    if ((*format != 'n' && *format != 'o') || count < 0 ||
        excess_s > 100 * DAY_SECONDS ||
        (*format == 'o' && excess_s > (unit_s >= 300 ? 3600 : 0))) {
        reading->failed = true;
        return format;
    }
    reading->counted_ns += count * unit_s * SECOND_NS + part_ns;
    reading->parts |= QRES_MOMENT_CLOCK;
    return format + 1;
}

/* What stands for `letter`; `least`: 2 where digits follow each other. */
static void take_field(struct reading *reading, char letter, unsigned least,
                       const char *next) {
    switch (letter) {
    case 'Y':
        reading->year = take_digits(reading, 4, 4);
        reading->has_date = true;
        break;
    case 'y':
        reading->year = take_digits(reading, 2, 2);
        reading->year = qres_date_full_year(reading->year);
        reading->has_short_year = true;
        break;
    case 'm':
        reading->month = take_digits(reading, least, 2);
        break;
    case 'b':
        reading->month = take_month(reading);
        break;
    case 'd':
        reading->day = take_digits(reading, least, 2);
        break;
    case 'j':
        reading->day_of_year = take_digits(reading, 2 * least - 1, 3);
        reading->failed = reading->failed || reading->day_of_year == 0;
        break;
    case 'H':
    case 'I':
        reading->hour = take_digits(reading, least, 2);
        reading->parts |= QRES_MOMENT_CLOCK;
        break;
    case 'M':
        reading->minute = take_digits(reading, least, 2);
        reading->has_minute = true;
        break;
    case 'S':
        reading->second = take_digits(reading, least, 2);
        take_decimals(reading, next);
        break;
    case 'f':
        reading->fraction_ns = take_fraction(reading);
        break;
    case 'p':
    case 'P':
        take_half(reading);
        break;
    case 'K':
        take_dotted_clock(reading);
        break;
    case 'E':
        skip_interval_end(reading);
        break;
    case 'L':
        reading->ends_day = true;
        break;
    case 'a':
        take_weekday(reading);
        break;
    default: /* 'z' */
        reading->failed = !take_zone(reading) || reading->failed;
        break;
    }
}

static bool is_number(const char *format) {
    switch (format[0] == '%' ? format[1] : '%') {
    case 'Y':
    case 'y':
    case 'm':
    case 'd':
    case 'j':
    case 'H':
    case 'I':
    case 'M':
    case 'S':
        return true;
    default:
        return false;
    }
}

/* A text may end with its day, or before the seconds. */
static bool may_end(const struct reading *reading) {
    bool has_day =
        reading->year != 0 && (reading->day_of_year != 0 ||
                               (reading->month != 0 && reading->day != 0));

    return has_day && ((reading->parts & QRES_MOMENT_CLOCK) == 0 ||
                       (reading->has_minute && !reading->is_half));
}

/* %3s, %6s, %9s */
static bool is_scaled_epoch(const char *format) {
    return format[2] == 's' && strchr("369", format[1]) != NULL;
}

/*
 * %H%M or %H%M%S as a number without leading zeros: 45 is 00:45 or 00:00:45.
 * Returns the size of these directives, or 0 if the text is not such a number.
 */
static unsigned brief_clock_size(const struct reading *reading,
                                 const char *format) {
    unsigned size;
    unsigned digits = 0;

    if (format[1] != 'H' || format[2] != '%' || format[3] != 'M') {
        return 0;
    }
    size = strncmp(format + 4, "%S", 2) == 0 ? 6 : 4;
    while (digits < size && is_digit(reading, digits)) {
        digits++;
    }
    return digits != 0 && digits < size && !is_number(format + size) ? size : 0;
}

/* Returns the rest of the format. */
static const char *take_brief_clock(struct reading *reading,
                                    const char *format) {
    unsigned size = brief_clock_size(reading, format);
    int value = take_digits(reading, 1, size - 1);

    if (size == 6) {
        reading->second = value % 100;
        value /= 100;
        take_decimals(reading, format + size);
    }
    reading->hour = value / 100;
    reading->minute = value % 100;
    reading->has_minute = true;
    reading->parts |= QRES_MOMENT_CLOCK;
    return format + size;
}

/* The whole format, or as much as there is text for; false: text is left. */
static bool take_format(struct reading *reading, const char *format,
                        bool is_whole) {
    bool glued = false;

    while (*format != '\0' && !reading->failed) {
        if (reading->at == reading->end && !is_whole && may_end(reading)) {
            const char *century =
                reading->has_short_year ? qres_moment_find(format, "C") : NULL;

            reading->ends_day |= strstr(format, "%L") != NULL;
            return century == NULL || take_numbered(reading, century) != NULL;
        }
        if (*format == ' ') {
            bool taken = take_space(reading);

            reading->failed = !taken && strncmp(format, " %p", 3) != 0;
            while (take_space(reading)) {
            }
            format++;
            glued = false;
        } else if (*format != '%' || format[1] == '%') {
            format += *format == '%';
            reading->failed =
                reading->at == reading->end || *reading->at != (uint8_t)*format;
            reading->at += !reading->failed;
            format++;
            glued = false;
        } else if (format[1] == 's' || is_scaled_epoch(format)) {
            take_epoch(reading,
                       format[1] == 's' ? 0 : (unsigned)format[1] - '0');
            format += format[1] == 's' ? 2 : 3;
        } else if (is_ascii_digit((uint8_t)format[1])) {
            format = take_numbered(reading, format);
        } else if (!glued && brief_clock_size(reading, format) != 0) {
            format = take_brief_clock(reading, format);
        } else {
            bool joins = is_number(format) && (glued || is_number(format + 2));

            take_field(reading, format[1], joins ? 2 : 1, format + 2);
            glued = is_number(format);
            format += 2;
        }
    }
    return !reading->failed;
}

/* ---- a moment ----------------------------------------------------------- */

static bool find_day(const struct reading *reading, int64_t *days) {
    *days = 0;
    if (reading->year == 0 && reading->month == 0 && reading->day == 0) {
        return !reading->has_date;
    }
    if (reading->day_of_year != 0 && reading->year != 0) {
        *days =
            qres_timestamp_days(reading->year, 1, 1) + reading->day_of_year - 1;
        return *days < qres_timestamp_days(reading->year + 1, 1, 1);
    }
    *days = qres_timestamp_days(reading->year, reading->month, reading->day);
    return qres_timestamp_is_day(reading->year, reading->month, reading->day);
}

/*
 * Adds the counts to the time of day. When summer time ends, the 25th hour is
 * squeezed into the last second, so its rows stay distinct and on their day.
 */
static bool add_counts(struct reading *reading, int64_t *seconds) {
    int64_t time_ns = *seconds * SECOND_NS + reading->counted_ns;
    int64_t excess_ns = time_ns - DAY_SECONDS * SECOND_NS;

    if (reading->is_unbounded && excess_ns >= 3600 * SECOND_NS) {
        time_ns =
            DAY_SECONDS * SECOND_NS - 1000000 + excess_ns / SECOND_NS % 1000000;
        excess_ns = 0;
    } else if (reading->is_surplus) {
        time_ns = (DAY_SECONDS - 1) * SECOND_NS +
                  excess_ns / 3600 % SECOND_NS / 1000000 * 1000000;
    }
    *seconds = time_ns / SECOND_NS;
    reading->fraction_ns += time_ns % SECOND_NS;
    return excess_ns <= (reading->is_surplus ? 3600 * SECOND_NS : 0);
}

static bool find_moment(struct reading *reading, struct qres_moment *moment) {
    int64_t days;
    int64_t seconds;

    if ((reading->parts & QRES_MOMENT_EPOCH) != 0) {
        moment->clock_ns = reading->epoch_ns;
        moment->offset_s = 0;
        moment->has_zone = true;
        return true;
    }
    if (reading->is_half) {
        if (reading->hour < 1 || reading->hour > 12) {
            return false;
        }
        reading->hour = reading->hour % 12 + (reading->is_noon ? 12 : 0);
    }
    /* 24:00 ends a day, and some seconds are the 61st. */
    if (!find_day(reading, &days) || reading->minute > 59 ||
        reading->second > 60 || reading->hour > 24 ||
        (reading->hour == 24 && reading->minute + reading->second != 0)) {
        return false;
    }
    seconds = reading->hour * 3600 + reading->minute * 60 + reading->second;
    if (reading->counted_ns != 0 && !add_counts(reading, &seconds)) {
        return false;
    }
    days += reading->ends_day && seconds == 0 && reading->fraction_ns == 0;
    seconds += days * DAY_SECONDS;
    reading->clock_s = seconds;
    moment->clock_ns = seconds > INT64_MAX / SECOND_NS - 2 * DAY_SECONDS
                           ? QRES_MOMENT_FAR
                       : seconds < -(INT64_MAX / SECOND_NS - 2 * DAY_SECONDS)
                           ? -QRES_MOMENT_FAR
                           : seconds * SECOND_NS + reading->fraction_ns;
    moment->offset_s = reading->offset_s;
    moment->has_zone = reading->has_zone;
    return true;
}

static struct reading begin(struct qres_cell cell) {
    struct reading reading = {0};

    while (cell.size != 0 && (cell.text[0] == ' ' || cell.text[0] == '\t' ||
                              cell.text[0] == '"' || cell.text[0] == '\'')) {
        cell.text++;
        cell.size--;
    }
    while (cell.size != 0 && (cell.text[cell.size - 1] == ' ' ||
                              cell.text[cell.size - 1] == '\t' ||
                              cell.text[cell.size - 1] == '"' ||
                              cell.text[cell.size - 1] == '\'')) {
        cell.size--;
    }
    reading.at = cell.text;
    reading.end = cell.text + cell.size;
    return reading;
}

static bool take_text(struct reading *reading, const char *format,
                      bool is_whole, struct qres_moment *moment) {
    if (reading->at == reading->end ||
        !take_format(reading, format, is_whole)) {
        return false;
    }
    if (reading->at != reading->end && !reading->has_zone &&
        (reading->parts & QRES_MOMENT_CLOCK) != 0 && !take_zone(reading)) {
        return false;
    }
    if (reading->has_zone) {
        skip_region(reading);
    }
    return !reading->failed && reading->at == reading->end &&
           find_moment(reading, moment);
}

static bool read_text(const char *format, struct qres_cell cell, bool is_whole,
                      struct qres_moment *moment) {
    struct reading reading = begin(cell);
    struct qres_moment found;

    if (!take_text(&reading, format, is_whole, &found)) {
        return false;
    }
    *moment = found;
    return true;
}

bool qres_moment_read_us(const char *format, struct qres_cell cell,
                         int64_t *time_us) {
    struct reading reading = begin(cell);
    struct qres_moment ignored;

    if (!take_text(&reading, format, false, &ignored)) {
        return false;
    }
    *time_us = (reading.parts & QRES_MOMENT_EPOCH) != 0
                   ? reading.epoch_ns / 1000 - (reading.epoch_ns % 1000 < 0)
                   : (reading.clock_s - reading.offset_s) * 1000000 +
                         reading.fraction_ns / 1000;
    return true;
}

bool qres_moment_read(const char *format, struct qres_cell cell,
                      struct qres_moment *moment) {
    return read_text(format, cell, false, moment);
}

bool qres_moment_read_iso(struct qres_cell cell, struct qres_moment *moment) {
    static const char *const formats[] = {"%Y-%m-%d %H:%M:%S",
                                          "%Y-%m-%dT%H:%M:%S", "%Y-%m-%d %H:%M",
                                          "%Y-%m-%dT%H:%M", "%Y-%m-%d%z"};

    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        if (read_text(formats[i], cell, false, moment)) {
            return true;
        }
    }
    return false;
}

bool qres_moment_read_whole(const char *format, struct qres_cell cell,
                            struct qres_moment *moment) {
    return read_text(format, cell, true, moment);
}

bool qres_moment_take(const char *format, struct qres_cell cell,
                      struct qres_cell *rest) {
    struct reading reading = begin(cell);
    struct qres_moment moment;

    if (!take_format(&reading, format, true) ||
        !find_moment(&reading, &moment)) {
        return false;
    }
    rest->text = reading.at;
    rest->size = (size_t)(reading.end - reading.at);
    return true;
}

int64_t qres_moment_utc(const struct qres_moment *moment) {
    /* Other times than far ones are two days from the ends. */
    return qres_moment_is_far(moment)
               ? moment->clock_ns
               : moment->clock_ns - moment->offset_s * SECOND_NS;
}

size_t qres_moment_write_zone(int32_t offset_s, char *out) {
    uint64_t minutes = qres_abs64(offset_s) / 60;

    out[0] = (char)(offset_s == 0 ? 'Z' : offset_s < 0 ? '-' : '+');
    if (offset_s == 0) {
        return 1;
    }
    (void)scalar_put_digits(minutes / 60 % 100, 2, out + 1);
    out[3] = ':';
    return 4 + scalar_put_digits(minutes % 60, 2, out + 4);
}

size_t qres_moment_write_iso(const struct qres_moment *moment,
                             char out[QRES_MOMENT_TEXT_SIZE]) {
    static const struct qres_shape seconds = {
        .layout = {QRES_ORDER_YMD, '-', 'T', ':', 3, false, false, false}};
    int64_t fraction = moment->clock_ns % SECOND_NS;
    size_t size = qres_timestamp_write(
        &seconds, moment->clock_ns / SECOND_NS - (fraction < 0),
        (uint8_t *)out);

    if (fraction != 0) {
        out[size++] = '.';
        size += scalar_put_digits(
            (uint64_t)((fraction + SECOND_NS) % SECOND_NS), 9, out + size);
        while (out[size - 1] == '0') {
            size--;
        }
    }
    if (moment->has_zone) {
        size += qres_moment_write_zone(moment->offset_s, out + size);
    }
    out[size] = '\0';
    return size;
}

void qres_moment_write(const struct qres_moment *moment,
                       char out[QRES_MOMENT_TEXT_SIZE]) {
    (void)qres_moment_write_iso(moment, out);
    out[strlen("YYYY-MM-DD")] = ' ';
}
