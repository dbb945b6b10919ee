/*
 * moment_format.c: formats of times: checked, and found from a text.
 *
 * Module: text/time. Spec: spec/table.md 7.
 */
#include <string.h>

#include "text_time_private.h"

#define YEAR_1990_S INT64_C(631152000)
#define YEAR_2100_S INT64_C(4102444800)

/* What a letter stands for; NULL: there is none. */
static const char *expand(char letter) {
    static const char *const longer[][2] = {
        {"F", "%Y-%m-%d"}, {"T", "%H:%M:%S"}, {"R", "%H:%M"}, {"D", "%m/%d/%y"},
        {"e", "%d"},       {"B", "%b"},       {"h", "%b"},    {"%", "%%"},
        {"Y", "%Y"},       {"m", "%m"},       {"d", "%d"},    {"y", "%y"},
        {"b", "%b"},       {"j", "%j"},       {"H", "%H"},    {"M", "%M"},
        {"S", "%S"},       {"I", "%I"},       {"p", "%p"},    {"a", "%a"},
        {"A", "%a"},       {"f", "%f"},       {"z", "%z"},    {"s", "%s"},
        {"K", "%K"},       {"P", "%P"},       {"E", "%E"},    {"L", "%L"}};

    for (size_t i = 0; i < sizeof longer / sizeof longer[0]; i++) {
        if (longer[i][0][0] == letter) {
            return longer[i][1];
        }
    }
    return NULL;
}

/* The size of %3s, %1800n, %60o or %1940C; 0 for other directives. */
static size_t numbered_size(const char *format) {
    size_t digits = strspn(format + 1, "0123456789");
    char letter = format[1 + digits];
    bool is_valid = letter == 's'   ? digits == 1 && strchr("369", format[1])
                    : letter == 'C' ? digits == 4
                                    : (letter == 'n' || letter == 'o') &&
                                          digits != 0 && digits <= 5;

    return is_valid && format[1] != '0' ? digits + 2 : 0;
}

const char *qres_moment_find(const char *format, const char *letters) {
    while ((format = strchr(format, '%')) != NULL && format[1] != '\0') {
        size_t size =
            is_ascii_digit((uint8_t)format[1]) ? numbered_size(format) : 0;

        size = size != 0 ? size : 2;
        if (strchr(letters, format[size - 1]) != NULL) {
            return format;
        }
        format += size;
    }
    return NULL;
}

bool qres_moment_format(const char *format, char out[QRES_MOMENT_FORMAT_SIZE]) {
    size_t size = 0;
    unsigned parts;

    while (*format != '\0') {
        char single[8] = {*format};
        const char *piece = single;

        if (*format == '%') {
            size_t numbered = numbered_size(format);

            memcpy(single, format, numbered);
            piece = numbered != 0 ? single : expand(format[1]);
            format += numbered != 0 ? numbered - 1 : 1;
        }
        if (piece == NULL || (unsigned char)*piece < ' ' ||
            size + strlen(piece) >= QRES_MOMENT_FORMAT_SIZE) {
            return false;
        }
        memcpy(out + size, piece, strlen(piece));
        size += strlen(piece);
        format++;
    }
    out[size] = '\0';
    parts = qres_moment_parts(out);
    /* Days without a year and minutes without an hour are no times. */
    return parts != 0 &&
           ((parts & QRES_MOMENT_EPOCH) == 0 || parts == QRES_MOMENT_EPOCH);
}

unsigned qres_moment_parts(const char *format) {
    unsigned parts = 0;
    bool has_year = false;
    unsigned of_year = 0;

    for (; *format != '\0'; format++) {
        if (*format != '%') {
            continue;
        }
        format +=
            is_ascii_digit((uint8_t)format[1]) && numbered_size(format) != 0
                ? numbered_size(format) - 1
                : format[1] != '\0';
        parts |= *format == 's' ? QRES_MOMENT_EPOCH : 0;
        parts |= *format == 'H' || *format == 'I' || *format == 'K' ||
                         *format == 'n' || *format == 'o'
                     ? QRES_MOMENT_CLOCK
                     : 0;
        has_year = has_year || *format == 'Y' || *format == 'y';
        of_year |= *format == 'j' ? 3u : 0;
        of_year |= *format == 'm' || *format == 'b' ? 1u : 0;
        of_year |= *format == 'd' ? 2u : 0;
    }
    return has_year && of_year == 3   ? parts | QRES_MOMENT_DAY
           : has_year || of_year != 0 ? 0
                                      : parts;
}

/* ---- guesses ------------------------------------------------------------ */

struct guesses {
    struct qres_cell cell;
    char (*formats)[QRES_MOMENT_FORMAT_SIZE];
    size_t most;
    size_t count;
};

static bool try_format(struct guesses *guesses, const char *date,
                       struct qres_cell join, const char *time) {
    char format[QRES_MOMENT_FORMAT_SIZE];
    size_t size = strlen(date);
    struct qres_moment moment;

    if (guesses->count == guesses->most ||
        (strchr(time, ':') != NULL && !qres_cell_has(guesses->cell, ':'))) {
        return false;
    }
    QRES_ASSERT(size + join.size + strlen(time) < sizeof format);
    memcpy(format, date, size + 1);
    memcpy(format + size, join.text, join.size);
    memcpy(format + size + join.size, time, strlen(time) + 1);
    if (!qres_moment_read_whole(format, guesses->cell, &moment)) {
        return false;
    }
    memcpy(guesses->formats[guesses->count++], format, sizeof format);
    return true;
}

/* 18.00.00 */
static bool has_points(struct qres_cell cell) {
    return cell.size == 8 && cell.text[2] == '.' && cell.text[5] == '.';
}

/* 1230 is 12:30, although %H%M%S would read it as 00:12:30. */
static bool has_seconds(struct qres_cell cell, struct qres_cell join) {
    size_t from = (size_t)(join.text - cell.text) + join.size;
    size_t at = from;

    while (at < cell.size && (uint8_t)(cell.text[at] - '0') <= 9) {
        at++;
    }
    return at - from > 4;
}

/* Times that follow a day; the first of them also stand alone. */
static void try_times(struct guesses *guesses, const char *date,
                      struct qres_cell join) {
    static const char *const times[] = {"%I:%M:%S %p", "%I:%M %p", "%H:%M:%S",
                                        "%H:%M",       "%H.%M.%S", "%H%M%S",
                                        "%H%M",        "%H.%M",    "%H"};
    /* Alone 18.00.00 is a time, but 1.2.10 a version and 1800 a number. */
    size_t count = date[0] != '\0'             ? sizeof times / sizeof times[0]
                   : has_points(guesses->cell) ? 5
                                               : 4;

    for (size_t i = 0; i < count; i++) {
        if ((strcmp(times[i], "%H%M%S") != 0 ||
             has_seconds(guesses->cell, join)) &&
            try_format(guesses, date, join, times[i])) {
            return;
        }
    }
}

/* What stands between the day and the digits behind it: " ", "T", ", " ... */
static struct qres_cell find_join(struct qres_cell rest) {
    size_t size = 0;

    while (size < rest.size && (uint8_t)(rest.text[size] - '0') > 9) {
        if (rest.text[size] == '\0' || rest.text[size] == '%' ||
            rest.text[size] == '+' || size == 3) {
            rest.size = 0;
            return rest;
        }
        size++;
    }
    rest.size = size < rest.size ? size : 0;
    /* A format's space takes all that there are. */
    while (rest.size > 1 && rest.text[rest.size - 1] == ' ' &&
           rest.text[rest.size - 2] == ' ') {
        rest.size--;
    }
    return rest;
}

static void try_date(struct guesses *guesses, const char *date) {
    struct qres_cell none = {(const uint8_t *)"", 0};
    struct qres_cell rest;
    bool is_bare = strcmp(date, "%Y%m%d") == 0;
    bool is_of_year = strcmp(date, "%Y-%j") == 0;

    /* Seconds since 1970 have ten digits and begin with 1 as well. */
    if (!qres_moment_take(date, guesses->cell, &rest) ||
        (is_bare && memcmp(rest.text - 8, "19", 2) != 0 &&
         memcmp(rest.text - 8, "20", 2) != 0)) {
        return;
    }
    /* 2025-06 begins a date of months. */
    if (is_of_year && rest.text - guesses->cell.text != 8) {
        return;
    }
    /* 22.1.5 is a version. */
    if (rest.size == 0 && guesses->cell.size < 8 &&
        strcmp(date, "%y.%m.%d") == 0) {
        return;
    }
    if (rest.size == 0) {
        /* 2025-152 alone may be a number of something. */
        (void)(!is_of_year && try_format(guesses, date, none, ""));
        return;
    }
    rest = find_join(rest);
    if (rest.size != 0 || is_bare) {
        try_times(guesses, date, rest);
    }
}

bool qres_moment_read_epoch(struct qres_cell cell, int64_t first_s,
                            int64_t last_s, struct qres_reading *out) {
    static const char units[][4] = {"%s", "%3s", "%6s", "%9s"};

    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (qres_moment_read(units[i], cell, &out->moment)) {
            int64_t time_ns = out->moment.clock_ns;
            int64_t time_s = time_ns / 1000000000 - (time_ns % 1000000000 < 0);

            if (time_s >= first_s && time_s <= last_s) {
                memcpy(out->format, units[i], sizeof units[i]);
                return true;
            }
        }
    }
    return false;
}

/* A decimal with fewer digits before its point than any date or epoch has. */
static bool is_small_decimal(struct qres_cell cell) {
    size_t at;

    cell = qres_cell_trim(cell, " \"", " \"");
    at = is_byte_in(qres_cell_byte(cell, 0), "+-");
    while (at < 7 && is_ascii_digit(qres_cell_byte(cell, at))) {
        at++;
    }
    if (qres_cell_byte(cell, at) == '.') {
        do {
            at++;
        } while (is_ascii_digit(qres_cell_byte(cell, at)));
    }
    if ((qres_cell_byte(cell, at) | 0x20) == 'e') {
        at += is_byte_in(qres_cell_byte(cell, at + 1), "+-");
        do {
            at++;
        } while (is_ascii_digit(qres_cell_byte(cell, at)));
    }
    return at == cell.size;
}

/* Screens a format by its first separator, which is `mark` in the cell. */
static bool may_begin_date(const char *date, bool has_digit, uint8_t mark) {
    if (date[1] == 'a' || date[1] == 'b') {
        return !has_digit;
    }
    return has_digit &&
           (date[2] == '%' || date[2] == (char)mark || mark >= 0x80);
}

size_t qres_moment_guess(struct qres_cell cell,
                         char (*formats)[QRES_MOMENT_FORMAT_SIZE],
                         size_t most) {
    static const char *const dates[] = {
        "%Y-%m-%d", "%Y/%m/%d", "%Y.%m.%d",     "%d.%m.%Y",    "%d/%m/%Y",
        "%d-%m-%Y", "%m/%d/%Y", "%m-%d-%Y",     "%m.%d.%Y",    "%Y%m%d",
        "%d.%m.%y", "%d/%m/%y", "%d-%m-%y",     "%m/%d/%y",    "%m-%d-%y",
        "%y/%m/%d", "%y-%m-%d", "%d-%b-%Y",     "%d %b %Y",    "%d/%b/%Y",
        "%d-%b-%y", "%b %d %Y", "%b %d, %Y",    "%Y-%b-%d",    "%d.%b.%Y",
        "%d %b %y", "%Y %b %d", "%a, %d %b %Y", "%a %d %b %Y", "%a %b %d %Y",
        "%Y-%j",    "%d%b%Y",   "%y.%m.%d"};
    struct qres_cell none = {(const uint8_t *)"", 0};
    struct guesses guesses = {cell, formats, most, 0};
    struct qres_reading epoch;
    size_t digits = 0;

    if (cell.size < 4 || cell.size >= 2 * QRES_MOMENT_FORMAT_SIZE ||
        is_small_decimal(cell)) {
        return 0;
    }
    cell = qres_cell_trim(cell, " \t\"'", "");
    while (is_ascii_digit(qres_cell_byte(cell, digits))) {
        digits++;
    }
    for (size_t i = 0; i < sizeof dates / sizeof dates[0]; i++) {
        if (may_begin_date(dates[i], digits != 0,
                           qres_cell_byte(cell, digits))) {
            try_date(&guesses, dates[i]);
        }
    }
    (void)try_format(&guesses, "%a %b %d ", none, "%H:%M:%S %Y");
    if (guesses.count == 0) {
        try_times(&guesses, "", none);
        if (qres_moment_read_epoch(cell, YEAR_1990_S, YEAR_2100_S - 1,
                                   &epoch)) {
            (void)try_format(&guesses, epoch.format, none, "");
        }
    }
    return guesses.count;
}

size_t qres_moment_readings(struct qres_cell cell, struct qres_reading *out,
                            size_t most) {
    char formats[QRES_READINGS_MAX][QRES_MOMENT_FORMAT_SIZE];
    size_t count;

    QRES_ASSERT(most <= QRES_READINGS_MAX);
    count = qres_moment_guess(cell, formats, most);
    for (size_t i = 0; i < count; i++) {
        if (qres_moment_parts(formats[i]) == QRES_MOMENT_CLOCK ||
            !qres_moment_read(formats[i], cell, &out[i].moment)) {
            return 0;
        }
        memcpy(out[i].format, formats[i], sizeof formats[i]);
    }
    return count;
}
