/*
 * rule_schedule.c: the local hours and weekdays in which a rule applies.
 *
 * Module: recorder/config. Spec: spec/alerts.md 7.7.
 */
#include "rule_schedule.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "row_time.h"

#define DAY_MIN    1440
#define WEEK_MIN   (7 * DAY_MIN)
#define EVERY_DAY  0x7f
#define LOCAL_FILE "/etc/localtime"
#define DATABASE   "zoneinfo/"

#define DAYS_REMEDY                                                            \
    "expected days such as mon-fri or sat,sun, without spaces, or hours such " \
    "as 09:00-16:00"
#define HOURS_REMEDY                                                           \
    "expected hours from 00:00 to 24:00 without spaces, such as 09:00-16:00 "  \
    "or 06:00-06:45,22:00-02:00"

/* ---- parsing ------------------------------------------------------------ */

/* Returns 0 for Monday to 6 for Sunday, or -1. */
static int read_day(const char **at) {
    static const char *const names[] = {"monday",   "tuesday", "wednesday",
                                        "thursday", "friday",  "saturday",
                                        "sunday"};
    size_t size = strcspn(*at, ",-");

    for (int day = 0; day < 7; day++) {
        if (size >= 3 && strncasecmp(*at, names[day], size) == 0) {
            *at += size;
            return day;
        }
    }
    return -1;
}

/* Returns 0 for invalid text. A range such as fri-mon includes the weekend. */
static uint8_t parse_days(const char *at) {
    unsigned days = 0;

    do {
        int first = read_day(&at);
        int last = first;

        if (*at == '-') {
            at++;
            last = read_day(&at);
        }
        if (first < 0 || last < 0) {
            return 0;
        }
        for (int i = 0; i <= (last - first + 7) % 7; i++) {
            days |= 1U << (first + i) % 7;
        }
    } while (*at++ == ',');
    return at[-1] == '\0' ? (uint8_t)days : 0;
}

/* Reads H:MM or HH:MM. Returns the minutes after midnight, or -1. */
static int read_time(const char **at) {
    static const char digits[] = "0123456789";
    const char *text = *at;
    size_t size = strspn(text, digits);
    int minutes;

    if (size < 1 || size > 2 || text[size] != ':' ||
        strspn(text + size + 1, digits) != 2 || text[size + 1] > '5') {
        return -1;
    }
    minutes = (size == 2 ? (text[0] - '0') * 600 : 0) +
              (text[size - 1] - '0') * 60 + (text[size + 1] - '0') * 10 +
              (text[size + 2] - '0');
    *at += size + 3;
    return minutes <= DAY_MIN ? minutes : -1;
}

static const char *add_ranges(struct rule_schedule *schedule,
                              struct schedule_range range, const char *at) {
    do {
        int start = read_time(&at);
        int end = start >= 0 && *at++ == '-' ? read_time(&at) : -1;

        if (end < 0 || start == DAY_MIN) {
            return HOURS_REMEDY;
        }
        if (start == end) {
            return "the hours start and end at the same time; omit them for "
                   "whole days";
        }
        if (schedule->count == SCHEDULE_RANGE_MAX) {
            return "use at most 32 ranges of hours in a rule";
        }
        range.start_min = (uint16_t)start;
        range.length_min = (uint16_t)(end - start + (end < start) * DAY_MIN);
        schedule->ranges[schedule->count++] = range;
    } while (*at++ == ',');
    return at[-1] == '\0' ? NULL : HOURS_REMEDY;
}

static bool is_digit_next(const struct word_reader *reader) {
    const char *next = reader->at + strspn(reader->at, WORD_BLANKS);

    return isdigit((unsigned char)*next) != 0;
}

const char *rule_schedule_parse(struct rule_schedule *schedule,
                                struct word_reader *reader, bool is_exception) {
    struct schedule_range range = {.days = EVERY_DAY,
                                   .is_exception = is_exception};

    if (!is_digit_next(reader)) {
        range.days = parse_days(word_reader_take(reader, WORD_BLANKS));
    }
    if (range.days == 0) {
        return DAYS_REMEDY;
    }
    return add_ranges(schedule, range,
                      is_digit_next(reader)
                          ? word_reader_take(reader, WORD_BLANKS)
                          : "00:00-24:00");
}

bool rule_schedule_is_part(const char *word) {
    return parse_days(word) != 0 || read_time(&word) >= 0;
}

/* ---- the week ----------------------------------------------------------- */

/* Minutes count from a Monday at 00:00, and repeat each week. */
static int wrap_minute(int64_t minute) {
    return (int)((minute % WEEK_MIN + WEEK_MIN) % WEEK_MIN);
}

static bool is_open_at(const struct rule_schedule *schedule, int minute) {
    bool has_during = false;
    bool is_during = false;

    for (size_t i = 0; i < schedule->count; i++) {
        const struct schedule_range *range = &schedule->ranges[i];
        int shifted = wrap_minute(minute - range->start_min);
        bool is_inside = (range->days >> shifted / DAY_MIN & 1) != 0 &&
                         shifted % DAY_MIN < range->length_min;

        if (is_inside && range->is_exception) {
            return false;
        }
        has_during |= !range->is_exception;
        is_during |= is_inside;
    }
    return is_during || !has_during;
}

/* The minutes until the next time of day at which a range starts or ends. */
static int measure_step_min(const struct rule_schedule *schedule, int minute) {
    int step = DAY_MIN;

    for (size_t i = 0; i < 2 * schedule->count; i++) {
        const struct schedule_range *range = &schedule->ranges[i / 2];
        int edge = range->start_min + (i % 2 != 0 ? range->length_min : 0);
        int ahead = wrap_minute(edge - minute - 1) % DAY_MIN + 1;

        step = ahead < step ? ahead : step;
    }
    return step;
}

int64_t rule_schedule_longest_s(const struct rule_schedule *schedule) {
    int longest = 0;
    int length = 0;

    /* The second week completes a window that spans Sunday night. */
    for (int minute = 0, step; minute < 2 * WEEK_MIN; minute += step) {
        step = measure_step_min(schedule, minute);
        length = is_open_at(schedule, minute) ? length + step : 0;
        longest = length > longest ? length : longest;
    }
    return longest >= WEEK_MIN ? INT64_MAX : (int64_t)longest * 60;
}

/* ---- real time ---------------------------------------------------------- */

/* The second of the local week. 1970 began on a Thursday. */
static int find_second(const struct time_zone *zone, int64_t time_s) {
    const int64_t week_s = (int64_t)WEEK_MIN * 60;
    int64_t local_s = time_s + time_zone_offset(zone, time_s) + 3 * 86400;

    return (int)((local_s % week_s + week_s) % week_s);
}

bool rule_schedule_is_open(const struct rule_schedule *schedule,
                           const struct time_zone *zone, int64_t time_s) {
    return is_open_at(schedule, find_second(zone, time_s) / 60);
}

/* The first change of the zone's offset after `from_s`, or else `until_s`. */
static int64_t stop_at_clock_change(const struct time_zone *zone,
                                    int64_t from_s, int64_t until_s) {
    int32_t offset_s = time_zone_offset(zone, from_s);

    if (time_zone_offset(zone, until_s) == offset_s) {
        return until_s;
    }
    while (until_s - from_s > 1) {
        int64_t middle_s = from_s + (until_s - from_s) / 2;

        if (time_zone_offset(zone, middle_s) == offset_s) {
            from_s = middle_s;
        } else {
            until_s = middle_s;
        }
    }
    return until_s;
}

int64_t rule_schedule_next_s(const struct rule_schedule *schedule,
                             const struct time_zone *zone, int64_t time_s) {
    bool is_open = rule_schedule_is_open(schedule, zone, time_s);
    /* A change of the clocks can skip the only window of a week. */
    int64_t end_s = time_s + (int64_t)3 * WEEK_MIN * 60;

    while (time_s < end_s) {
        int second = find_second(zone, time_s);
        int step_s = measure_step_min(schedule, second / 60) * 60 - second % 60;

        time_s = stop_at_clock_change(zone, time_s, time_s + step_s);
        if (rule_schedule_is_open(schedule, zone, time_s) != is_open) {
            return time_s;
        }
    }
    return INT64_MAX;
}

const char *rule_schedule_zone(char out[SCHEDULE_ZONE_SIZE]) {
    const char *name = getenv("TZ");

    name = name == NULL ? LOCAL_FILE : name + (name[0] == ':');
    if (name[0] == '/') {
        ssize_t size = readlink(name, out, SCHEDULE_ZONE_SIZE - 1);

        if (size > 0) {
            out[size] = '\0';
            name = out;
        } else if (errno == ENOENT) {
            name = "";
        }
    }
    if (strstr(name, DATABASE) != NULL) {
        return strstr(name, DATABASE) + strlen(DATABASE);
    }
    return name[0] != '\0' ? name : "UTC";
}
