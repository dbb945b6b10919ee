/*
 * zone_rule.c: parses and evaluates POSIX TZ rules.
 *
 * Module: text/time.
 */
#include "text_time_private.h"

#include "base_collections.h"
#include "number_format.h"

#define HOUR_S   3600
#define DAY_S    86400
#define THURSDAY 4 /* 1970-01-01 */

/* ---- syntax ------------------------------------------------------------- */

static bool accept_byte(struct qres_cell *rest, char byte) {
    if (rest->size == 0 || rest->text[0] != (uint8_t)byte) {
        return false;
    }
    rest->text++;
    rest->size--;
    return true;
}

static bool read_integer(struct qres_cell *rest, int min, int max, int *value) {
    uint64_t number;
    bool fits = scalar_take_digits(rest, &number) && number <= (uint64_t)max;

    *value = fits ? (int)number : 0;
    return fits && *value >= min;
}

/* CET or <+03> */
static bool skip_abbreviation(struct qres_cell *rest) {
    bool is_quoted = accept_byte(rest, '<');
    size_t size = rest->size;

    while (rest->size != 0 &&
           (is_quoted ? rest->text[0] != '>'
                      : (uint8_t)((rest->text[0] | 0x20) - 'a') < 26)) {
        rest->text++;
        rest->size--;
    }
    return size - rest->size >= 3 && (!is_quoted || accept_byte(rest, '>'));
}

/* [+-]h[:mm[:ss]] */
static bool read_time(struct qres_cell *rest, int hours_max, int32_t *time_s) {
    bool is_negative = !accept_byte(rest, '+') && accept_byte(rest, '-');
    int hours;
    int minutes = 0;
    int seconds = 0;

    if (!read_integer(rest, 0, hours_max, &hours) ||
        (accept_byte(rest, ':') && !read_integer(rest, 0, 59, &minutes)) ||
        (accept_byte(rest, ':') && !read_integer(rest, 0, 59, &seconds))) {
        return false;
    }
    *time_s =
        (hours * HOUR_S + minutes * 60 + seconds) * (is_negative ? -1 : 1);
    return true;
}

/* POSIX counts westward. */
static bool read_offset(struct qres_cell *rest, int32_t *east_s) {
    int32_t west_s = 0;
    bool is_valid = read_time(rest, 24, &west_s);

    *east_s = -west_s;
    return is_valid;
}

static bool read_date(struct qres_cell *rest, struct zone_transition *change) {
    if (accept_byte(rest, 'M')) {
        change->form = 'M';
        return read_integer(rest, 1, 12, &change->month) &&
               accept_byte(rest, '.') &&
               read_integer(rest, 1, 5, &change->week) &&
               accept_byte(rest, '.') && read_integer(rest, 0, 6, &change->day);
    }
    change->form = accept_byte(rest, 'J') ? 'J' : '\0';
    return read_integer(rest, change->form == 'J', 365, &change->day);
}

static bool read_change(struct qres_cell *rest,
                        struct zone_transition *change) {
    change->time_s = 2 * HOUR_S;
    return accept_byte(rest, ',') && read_date(rest, change) &&
           (!accept_byte(rest, '/') || read_time(rest, 167, &change->time_s));
}

bool zone_rule_parse(struct zone_rule *rule, struct qres_cell text) {
    *rule = (struct zone_rule){0};
    if (!skip_abbreviation(&text) || !read_offset(&text, &rule->standard_s)) {
        return false;
    }
    if (text.size == 0) {
        return true;
    }
    rule->has_daylight = true;
    rule->daylight_s = rule->standard_s + HOUR_S;
    return skip_abbreviation(&text) && text.size != 0 &&
           (text.text[0] == ',' || read_offset(&text, &rule->daylight_s)) &&
           read_change(&text, &rule->start) && read_change(&text, &rule->end) &&
           text.size == 0;
}

/* ---- evaluation --------------------------------------------------------- */

/* Days since 1970. */
static int64_t find_change_day(const struct zone_transition *change, int year) {
    int64_t first;
    int day;

    if (change->form == 'J') { /* never counts 29 February */
        return change->day < 60
                   ? qres_timestamp_days(year, 1, 1) + change->day - 1
                   : qres_timestamp_days(year, 3, 1) + change->day - 60;
    }
    if (change->form != 'M') {
        return qres_timestamp_days(year, 1, 1) + change->day;
    }
    first = qres_timestamp_days(year, change->month, 1);
    day = (int)(((change->day - THURSDAY - first) % 7 + 7) % 7) +
          7 * (change->week - 1);
    return first + day -
           (qres_timestamp_is_day(year, change->month, day + 1) ? 0 : 7);
}

int32_t zone_rule_offset(const struct zone_rule *rule, int64_t utc_s) {
    int32_t offset_s = rule->standard_s;
    int64_t latest_s = INT64_MIN;
    int date[3];

    if (!rule->has_daylight || !qres_timestamp_date(utc_s / DAY_S, date) ||
        date[0] < 2 || date[0] > 9998) {
        return offset_s;
    }
    /* A change may fall into an adjacent year. The latest one applies. */
    for (int year = date[0] - 1; year <= date[0] + 1; year++) {
        int64_t start_s = find_change_day(&rule->start, year) * DAY_S +
                          rule->start.time_s - rule->standard_s;
        int64_t end_s = find_change_day(&rule->end, year) * DAY_S +
                        rule->end.time_s - rule->daylight_s;

        if (start_s <= utc_s && start_s >= latest_s) {
            latest_s = start_s;
            offset_s = rule->daylight_s;
        }
        if (end_s <= utc_s && end_s >= latest_s) {
            latest_s = end_s;
            offset_s = rule->standard_s;
        }
    }
    return offset_s;
}
