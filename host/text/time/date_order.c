/*
 * date_order.c: dates such as 06/11/25, whose order of fields is not evident.
 *
 * Module: text/time. Rules: spec/inference.md.
 */
#include "text_time.h"

#include <string.h>

#include "number_format.h"

#define DATE_FORMAT_SIZE 8 /* "%d/%m/%y" */

const uint8_t qres_date_orders[QRES_DATE_ORDER_COUNT] = {
    QRES_ORDER_NONE, QRES_ORDER_DMY, QRES_ORDER_MDY, QRES_ORDER_YMD};

static const char *const order_names[QRES_DATE_ORDER_COUNT] = {
    [QRES_ORDER_NONE] = "",
    [QRES_ORDER_YMD] = "ymd",
    [QRES_ORDER_DMY] = "dmy",
    [QRES_ORDER_MDY] = "mdy"};

const char *qres_date_order_name(uint8_t order) {
    return order_names[order];
}

uint8_t qres_date_order_of_name(const char *name) {
    for (uint8_t order = 0; order < QRES_DATE_ORDER_COUNT; order++) {
        if (strcmp(name, order_names[order]) == 0) {
            return order;
        }
    }
    return QRES_ORDER_NONE;
}

static bool is_letter(uint8_t byte) {
    return (uint8_t)((byte | 0x20) - 'a') < 26;
}

static bool is_mark(uint8_t byte) {
    return byte == '/' || byte == '-' || byte == '.';
}

/* ---- dates -------------------------------------------------------------- */

/* Returns where the date at `at` ends, or 0 if there is none. */
static size_t read_date(struct qres_cell text, size_t at,
                        struct qres_short_date *date) {
    size_t digits = 0;

    for (unsigned i = 0; i < 3; i++) {
        date->fields[i] = 0;
        for (digits = 0; digits < 4 && is_ascii_digit(qres_cell_byte(text, at));
             digits++) {
            date->fields[i] =
                (uint16_t)(date->fields[i] * 10 + text.text[at++] - '0');
        }
        if (i == 0) {
            date->mark = qres_cell_byte(text, at);
        }
        if (i < 2 && (digits == 0 || digits > 2 || !is_mark(date->mark) ||
                      qres_cell_byte(text, at++) != date->mark)) {
            return 0;
        }
    }
    date->has_century = digits == 4;
    return (digits == 2 || digits == 4) &&
                   !is_ascii_digit(qres_cell_byte(text, at))
               ? at
               : 0;
}

bool qres_date_scan(struct qres_cell cell, struct qres_short_date *date) {
    size_t at = 0;

    while (qres_cell_byte(cell, at) == ' ' || qres_cell_byte(cell, at) == '"' ||
           qres_cell_byte(cell, at) == '\'') {
        at++;
    }
    return read_date(cell, at, date) != 0;
}

bool qres_date_find(struct qres_cell *text, struct qres_short_date *date) {
    uint8_t before = 0;

    for (size_t at = 0; at < text->size; before = text->text[at++]) {
        size_t end = is_ascii_digit(text->text[at]) &&
                             !is_ascii_digit(before) && !is_mark(before)
                         ? read_date(*text, at, date)
                         : 0;

        /* An IP address has a further field. */
        if (end != 0 &&
            (date->mark != '.' || qres_cell_byte(*text, end) != '.')) {
            text->text += end;
            text->size -= end;
            return true;
        }
    }
    return false;
}

bool qres_date_is_zero(struct qres_cell cell) {
    size_t marks = 0;
    size_t at = 0;

    while (is_byte_in(qres_cell_byte(cell, at), "0-/.")) {
        marks += cell.text[at++] != '0';
    }
    return (marks == 2 ? at >= 8 : marks == 0 && at == 8) &&
           cell.text[0] == '0' &&
           (at == cell.size || is_byte_in(cell.text[at], " T"));
}

bool qres_date_days(const struct qres_short_date *date, uint8_t order,
                    int64_t *days) {
    int year = date->fields[order == QRES_ORDER_YMD ? 0 : 2];
    int month = date->fields[order == QRES_ORDER_MDY ? 0 : 1];
    int day = date->fields[order == QRES_ORDER_YMD   ? 2
                           : order == QRES_ORDER_DMY ? 0
                                                     : 1];

    if (!date->has_century) {
        year = qres_date_full_year(year);
    }
    if (order == QRES_ORDER_NONE || !qres_timestamp_is_day(year, month, day) ||
        (order == QRES_ORDER_YMD && date->has_century)) {
        return false;
    }
    *days = qres_timestamp_days(year, month, day);
    return true;
}

bool qres_date_is_usual(uint8_t mark, uint8_t order) {
    return mark != '.' || order != QRES_ORDER_MDY;
}

/* ---- formats ------------------------------------------------------------ */

uint8_t qres_date_order(const char *format) {
    char letters[4] = "";

    for (unsigned i = 0; i < 3; i++) {
        const char *field = format + 3 * i;

        if (field[0] != '%' || field[1] == '\0' ||
            (i < 2 && (!is_mark((uint8_t)field[2]) || field[2] != format[2]))) {
            return QRES_ORDER_NONE;
        }
        letters[i] = i == 2 && field[1] == 'Y' ? 'y' : field[1];
    }
    return strcmp(letters, "dmy") == 0   ? QRES_ORDER_DMY
           : strcmp(letters, "mdy") == 0 ? QRES_ORDER_MDY
           : strcmp(letters, "ymd") == 0 ? QRES_ORDER_YMD
                                         : QRES_ORDER_NONE;
}

bool qres_date_reorder(char format[QRES_MOMENT_FORMAT_SIZE], uint8_t order) {
    bool has_century;

    if (order == QRES_ORDER_NONE ||
        qres_date_order(format) == QRES_ORDER_NONE) {
        return false;
    }
    has_century = format[DATE_FORMAT_SIZE - 1] == 'Y';
    if (order == QRES_ORDER_YMD && has_century) {
        return false;
    }
    format[1] = order == QRES_ORDER_YMD   ? 'y'
                : order == QRES_ORDER_DMY ? 'd'
                                          : 'm';
    format[4] = order == QRES_ORDER_MDY ? 'd' : 'm';
    format[7] = order == QRES_ORDER_YMD ? 'd' : has_century ? 'Y' : 'y';
    return true;
}

/* ---- hints -------------------------------------------------------------- */

/* The letters are those of English, German (TT.MM.JJ), French (JJ/MM/AA) and
 * Italian (GG/MM/AA). */
static uint8_t order_of_letters(const char *letters) {
    static const struct {
        char letters[4];
        uint8_t order;
    } patterns[] = {{"dmy", QRES_ORDER_DMY}, {"mdy", QRES_ORDER_MDY},
                    {"ymd", QRES_ORDER_YMD}, {"tmj", QRES_ORDER_DMY},
                    {"jmt", QRES_ORDER_YMD}, {"jma", QRES_ORDER_DMY},
                    {"dma", QRES_ORDER_DMY}, {"mda", QRES_ORDER_MDY},
                    {"gma", QRES_ORDER_DMY}, {"dmj", QRES_ORDER_DMY}};

    for (size_t i = 0; i < sizeof patterns / sizeof patterns[0]; i++) {
        if (strcmp(letters, patterns[i].letters) == 0) {
            return patterns[i].order;
        }
    }
    return QRES_ORDER_NONE;
}

/* YYYY-MM-DD states nothing, because it is not a short date. */
static uint8_t read_hint(struct qres_cell text, size_t at) {
    char letters[4] = "";

    for (unsigned i = 0; i < 3; i++) {
        size_t from = at;

        letters[i] = (char)(qres_cell_byte(text, at) | 0x20);
        while (is_letter(qres_cell_byte(text, at)) && at - from < 4 &&
               (text.text[at] | 0x20) == letters[i]) {
            at++;
        }
        if (at == from || (i < 2 && at - from > 2) ||
            is_letter(qres_cell_byte(text, at))) {
            return QRES_ORDER_NONE;
        }
        if (i < 2 && (is_mark(qres_cell_byte(text, at)) ||
                      qres_cell_byte(text, at) == '_')) {
            at++;
        }
    }
    return order_of_letters(letters);
}

uint8_t qres_date_hint(struct qres_cell text) {
    uint8_t found = QRES_ORDER_NONE;

    for (size_t at = 0; at < text.size; at++) {
        uint8_t order = at == 0 || !is_letter(text.text[at - 1])
                            ? read_hint(text, at)
                            : QRES_ORDER_NONE;

        if (order != QRES_ORDER_NONE && found != QRES_ORDER_NONE &&
            order != found) {
            return QRES_ORDER_NONE;
        }
        found = order != QRES_ORDER_NONE ? order : found;
    }
    return found;
}

/* ---- columns with several formats --------------------------------------- */

static bool is_related(const char *format, const char *other) {
    uint8_t own = qres_date_order(format);
    uint8_t order = qres_date_order(other);

    if (order == QRES_ORDER_NONE) {
        return (qres_moment_parts(other) & QRES_MOMENT_DAY) != 0 &&
               strncmp(other, "%Y%m%d", 6) != 0; /* may be any number */
    }
    if (own != QRES_ORDER_NONE && format[2] == other[2]) {
        return order == own;
    }
    return strncmp(other, "%d.%m.%Y", DATE_FORMAT_SIZE) == 0;
}

/* Saves the guess for most cells that it would reject. */
static bool may_be_related(const char *format, struct qres_cell cell) {
    unsigned parts = qres_moment_parts(format);
    uint8_t order = qres_date_order(format);
    struct qres_short_date date;
    int64_t days;

    /* Without its minutes, a cell is more likely truncated than reformatted. */
    if ((parts & QRES_MOMENT_DAY) == 0 || cell.size < 6 ||
        ((parts & QRES_MOMENT_CLOCK) != 0 &&
         memchr(cell.text, ':', cell.size) == NULL)) {
        return false;
    }
    return order == QRES_ORDER_NONE || !qres_date_scan(cell, &date) ||
           date.mark != (uint8_t)format[2] ||
           qres_date_days(&date, order, &days);
}

bool qres_moment_read_related(const char *format, struct qres_cell cell,
                              struct qres_moment *moment) {
    struct qres_reading others[QRES_READINGS_MAX];
    size_t count = may_be_related(format, cell)
                       ? qres_moment_readings(cell, others, QRES_READINGS_MAX)
                       : 0;

    for (size_t i = 0; i < count; i++) {
        if (is_related(format, others[i].format)) {
            *moment = others[i].moment;
            return true;
        }
    }
    return false;
}

bool qres_moment_read_cell(const char *format, struct qres_cell cell,
                           struct qres_moment *moment) {
    return qres_moment_read(format, cell, moment) ||
           qres_moment_read_iso(cell, moment) ||
           qres_moment_read_related(format, cell, moment);
}
