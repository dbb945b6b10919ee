/*
 * text_time_private.h: declarations that only this module uses.
 *
 * Module: text/time. Other modules include text_time.h.
 */
#ifndef QRES_HOST_TEXT_TIME_PRIVATE_H
#define QRES_HOST_TEXT_TIME_PRIVATE_H

#include "text_time.h"

/* ==== Timestamp parsing (moment.c) ======================================== */

/* Whether a text begins as the format says; *rest is what follows. */
bool qres_moment_take(const char *format, struct qres_cell cell,
                      struct qres_cell *rest);

/* ==== Zone rule (zone_rule.c) ============================================= */

/*
 * POSIX TZ rules such as CET-1CEST,M3.5.0,M10.5.0/3. Syntax: POSIX.1-2017 8.3
 * with the extensions of RFC 8536 3.3.1.
 */

/* When the clocks change in each year. */
struct zone_transition {
    char form; /* 'M', 'J', or 0 for a day of the year counted from 0 */
    int month;
    int week; /* 1 to 5; 5 is the last */
    int day;  /* of the week, from Sunday, with 'M'; otherwise of the year */
    int32_t time_s; /* local time before the change */
};

/* Offsets are seconds east of UTC. Zeroed is UTC. */
struct zone_rule {
    int32_t standard_s;
    int32_t daylight_s;
    bool has_daylight;
    struct zone_transition start;
    struct zone_transition end;
};

/* False if the text is not a rule; `rule` is then undefined. */
bool zone_rule_parse(struct zone_rule *rule, struct qres_cell text);
/* Standard time applies outside the years 2 to 9998. */
int32_t zone_rule_offset(const struct zone_rule *rule, int64_t utc_s);

#endif
