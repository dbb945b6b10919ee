/*
 * recorder_silence.h: decides who is told that a device has stopped.
 *
 * Module: recorder/silence. Spec: spec/behaviour.md 7. The cadences and holds
 * of devices, the unavailable entities and the rules only say what is due. One
 * pass raises the alerts, groups them by cause, and withholds a message from
 * the targets that have been sent another one about the same device.
 */
#ifndef QRES_HOST_RECORDER_SILENCE_H
#define QRES_HOST_RECORDER_SILENCE_H

#include "stream_monitor.h"

/* In the text of an alert, it precedes the names of devices in any stream. */
#define OUTAGE_OTHERS_TEXT ", because other "

struct mqtt_link;
struct notify_queue;
struct source_set;

/* Zeroed is a start. */
struct outage_watch {
    int64_t row_s;         /* the last arrival in any stream */
    int64_t input_s;       /* the same, or the start if that is later */
    struct outage pause;   /* the last long one of all streams */
    struct outage restart; /* from the last arrival of the earlier run */
    int64_t change_s;      /* the last arrival in a mixed stream */
    struct clock_watch clock;
    int64_t checked_s;
    int64_t rules_s;       /* the last check of the rules that it has seen */
    int64_t reviewed_s;    /* the withheld incidents */
    size_t reporter_count; /* of the last check */
    bool has_news;         /* a reporter has become due since */
    bool is_settled;       /* none is due, and no outage has a group */
    bool has_withheld;     /* an incident that some targets still need */
};

/* What a pass looks at. */
struct silence_site {
    struct source_set *set;
    struct mqtt_link *mqtt; /* or NULL */
    struct notify_queue *queue;
};

/* Notes the last arrival of a stream in an earlier run: saved, or estimated. */
void outage_watch_restore(struct outage_watch *watch, int64_t input_s,
                          int64_t start_s, bool is_saved);
/* Once a second, before anything is judged: a step of the clock is no pause. */
void outage_watch_check_clock(struct outage_watch *watch,
                              struct source_set *set);
/* Once a second, after the ticks of the sources and the rules. */
void outage_watch_tick(struct outage_watch *watch, struct silence_site site);

#endif
