/*
 * recorder_silence_private.h: declarations that only this module uses.
 *
 * Module: recorder/silence. Other modules include recorder_silence.h.
 */
#ifndef QRES_HOST_RECORDER_SILENCE_PRIVATE_H
#define QRES_HOST_RECORDER_SILENCE_PRIVATE_H

#include "availability.h"
#include "recorder_silence.h"
#include "recorder_source.h"
#include "rule_set.h"

/* Each stopped within its span after its last row. Can they share a cause? */
static inline bool stops_overlap(int64_t a_s, int64_t a_span_s, int64_t b_s,
                                 int64_t b_span_s) {
    return a_s <= b_s + b_span_s && b_s <= a_s + a_span_s;
}

/* ==== Reporters (reporters.c) ============================================= */

/* Only reporters of one kind can have a common cause. */
enum reporter_kind {
    REPORTER_DEVICE,
    REPORTER_CUT_OFF, /* by the loss of its broker */
    REPORTER_ENTITY,
    REPORTER_NO_SCHEMA, /* its frames arrive, but give no rows; it is alone */
    REPORTER_RULED /* an entity that a rule has reported to all; so is it */
};

/* A stream, a device of a stream or an unavailable entity, during a pass. */
struct reporter {
    struct stream *stream;
    struct entity *entity; /* or NULL */
    struct silence_watch *watch;
    struct device_identity identity;
    enum reporter_kind kind;
    uint32_t device; /* NAME_NONE: the whole stream */
    int64_t seen_s;
    int64_t gap_s;  /* the time that it may need for its next row */
    int64_t span_s; /* it stopped within this time after `seen_s`, if at all */
    int64_t late_s; /* after this, it may be named with others; or INT64_MAX */
    bool is_silent;
};

struct reporter_list {
    ARRAY(struct reporter) all;
    size_t device_count; /* the entities follow */
    int64_t now_s;
};

/* Fills an empty list, as far as memory allows. */
void reporters_collect(struct reporter_list *list, struct silence_site site);
struct alert_key reporter_key(const struct reporter *reporter);
/* Whether the rest of the site suggests that it only has nothing to report. */
bool reporter_is_resting(const struct reporter_list *list,
                         const struct reporter *reporter);

/* Zeroed, it precedes the first item. */
struct device_cursor {
    unsigned hash_count;
    struct item_list list;
    uint32_t item;
};

void device_index_add(struct item_index *index,
                      const struct device_identity *identity, size_t item);
/* Moves to the next item that may be of that device. One can recur. */
bool device_index_next(const struct item_index *index,
                       const struct device_identity *identity,
                       struct device_cursor *cursor);

/* ==== Coverage (coverage.c) =============================================== */

/* A rule's message about a device, and the set of targets that were sent it. */
struct sent_report {
    struct rule_lack lack;
    struct device_identity device;
    int64_t until_s; /* it covers the device if that stopped by this time */
    unsigned targets;
};

/* Zeroed, with the first four filled in, is a start. */
struct silence_pass {
    struct outage_watch *watch;
    struct silence_site site;
    struct hook *hook;
    int64_t now_s;
    bool has_reports; /* the next two are filled when they are first needed */
    ARRAY(struct sent_report) reports;
    struct item_index reported;
};

/* Reports the rules that have lost their readings. */
void coverage_report_losses(struct silence_pass *pass);
/* Whether rules have told all targets of incidents that the device stopped. */
bool coverage_is_complete(struct silence_pass *pass, struct alert_key device,
                          int64_t seen_s);
/* Withholds new incidents from the targets that know, and sends the others. */
void coverage_route_incidents(struct silence_pass *pass);
void coverage_free(struct silence_pass *pass);

#endif
