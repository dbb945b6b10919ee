/*
 * outage_watch.h: raises `silent`, with one notification for each cause.
 *
 * Module: recorder/source. Spec: spec/behaviour.md 7. A physical device can
 * appear in many streams, and many devices stop when their hub does.
 */
#ifndef QRES_HOST_OUTAGE_WATCH_H
#define QRES_HOST_OUTAGE_WATCH_H

#include <stdbool.h>
#include <stdint.h>

#include "stream_monitor.h"

/* In the text of an alert, it precedes the names of devices in any stream. */
#define OUTAGE_OTHERS_TEXT ", because other devices also stopped: "

struct source_set;
struct stream;

/* ==== Reporters (reporters.c) ============================================= */

/* A stream, or a device of a stream, at the time of a check. */
struct reporter {
    struct stream *stream;
    struct silence_watch *watch;
    uint32_t device; /* NAME_NONE: the whole stream */
    int64_t seen_s;
    int64_t gap_s;  /* the time that it may need for its next row */
    int64_t span_s; /* it stopped within this time after `seen_s`, if at all */
    /* Hashes that identify the physical device; 0: none. */
    uint32_t tags;
    uint32_t stem;     /* of an entity's name */
    uint32_t quantity; /* the word after the stem */
    uint32_t host;     /* its number + 1, if the whole host has stopped */
    bool is_diagnostic;
    bool is_silent;
    bool lacks_schema; /* its frames arrive, but give no rows */
};

struct reporter_list {
    ARRAY(struct reporter) all;
    int64_t now_s;
};

/* Fills an empty list, as far as memory allows. */
void reporters_collect(struct reporter_list *list, struct source_set *set);
struct alert_key reporter_key(const struct reporter *reporter);
bool reporters_share_device(const struct reporter *a, const struct reporter *b);
/* Whether the rest of the site suggests that it only has nothing to report. */
bool reporter_is_resting(const struct reporter_list *list,
                         const struct reporter *reporter);

/* ==== Outage watch (outage_watch.c) ======================================= */

/* Zeroed is a start. */
struct outage_watch {
    int64_t input_s;       /* the last arrival in any stream, or the start */
    struct outage pause;   /* the last long one of all streams */
    struct outage restart; /* from the last arrival of the earlier run */
    int64_t change_s;      /* the last arrival in a mixed stream */
    int64_t checked_s;
    size_t reporter_count; /* of the last check */
    bool has_news;         /* a reporter has become due since */
    bool is_settled;       /* none is due, and no outage has a group */
};

/* Notes the last arrival of a stream in an earlier run: saved, or estimated. */
void outage_watch_restore(struct outage_watch *watch, int64_t input_s,
                          int64_t start_s, bool is_saved);
/* Once a second, after stream_check_silence(). */
void outage_watch_tick(struct outage_watch *watch, struct source_set *set,
                       int64_t now_s);

#endif
