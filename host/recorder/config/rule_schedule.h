/*
 * rule_schedule.h: the local hours and weekdays in which a rule applies.
 *
 * Module: recorder/config. Spec: spec/alerts.md 7.7.
 */
#ifndef QRES_HOST_RULE_SCHEDULE_H
#define QRES_HOST_RULE_SCHEDULE_H

#include "series_selector.h"

#define SCHEDULE_RANGE_MAX 32
#define SCHEDULE_ZONE_SIZE 256

struct time_zone;

/* Zeroed, it is always open. */
struct rule_schedule {
    struct schedule_range {
        uint16_t start_min; /* after midnight */
        uint16_t length_min;
        uint8_t days; /* on which it starts; bit 0 is Monday */
        bool is_exception;
    } ranges[SCHEDULE_RANGE_MAX];
    size_t count;
};

/* Reads what follows `during` or `except`. Returns NULL, or the remedy. */
const char *rule_schedule_parse(struct rule_schedule *schedule,
                                struct word_reader *reader, bool is_exception);
/* Whether a stray word looks like days or hours. */
bool rule_schedule_is_part(const char *word);
/* The longest time for which it stays open; INT64_MAX if it never closes. */
int64_t rule_schedule_longest_s(const struct rule_schedule *schedule);

bool rule_schedule_is_open(const struct rule_schedule *schedule,
                           const struct time_zone *zone, int64_t time_s);
/* The first time after `time_s` at which it opens or closes, or INT64_MAX. */
int64_t rule_schedule_next_s(const struct rule_schedule *schedule,
                             const struct time_zone *zone, int64_t time_s);

/* The name of the local time zone, for people. It may be in `out`. */
const char *rule_schedule_zone(char out[SCHEDULE_ZONE_SIZE]);

#endif
