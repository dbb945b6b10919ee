/*
 * findings.h: compares a group of sensors, and collects their current faults.
 *
 * Module: recorder/monitor.
 */
#ifndef QRESD_FINDINGS_H
#define QRESD_FINDINGS_H

#include "buffer.h"
#include "byte_view.h"
#include "watcher.h"

enum finding_scope {
    FINDING_SENSOR,
    FINDING_DEVICE, /* all sensors of its device are offline */
    FINDING_COVERED /* the same, and an earlier finding reports that */
};

struct finding {
    uint32_t sensor; /* the caller's number */
    enum watch_kind kind;
    int64_t from_s;
    /* The evidence that a sensor is stuck. */
    double value;
    int decimals;
    bool has_changed;        /* before, in the period of the check */
    unsigned changing_count; /* neighbours that have changed since */
    /* The caller sets all of these but `details`. The texts are allocated. */
    uint32_t device;
    enum finding_scope scope;
    char *name;
    char *device_name;
    char *details; /* may be empty */
};

/* Limits a check to the group of one sensor, and receives its results. */
struct sensor_focus {
    const char *name;
    void (*put)(void *context, const struct watcher *watcher, size_t sensor);
    void *context;
    bool is_found;
};

/* Zeroed, with the clock filled in, is empty. */
struct findings {
    struct sensor_clock clock;
    ARRAY(struct finding) list;
    ARRAY(uint8_t) heard; /* per hour: some sensor has a reading */
    /* Per table, or one for series: a list of sensor_checks.h. */
    ARRAY(struct qres_buffer) checks;
    /* If not NULL, no findings are collected. */
    struct sensor_focus *focus;
};

/*
 * Judges the sensors of a watcher, which the caller frees. `numbers` has the
 * caller's number of each. With memos, it acts as watcher_resume() instead.
 */
int findings_compare(struct findings *findings, struct watcher *watcher,
                     const uint32_t *numbers,
                     struct watch_memo *const *resumed);
int findings_add(struct findings *findings, struct finding finding,
                 struct qres_cell details);
/* After the last group: drops uncertain ones, and sorts by sensor and time. */
void findings_settle(struct findings *findings);
void findings_free(struct findings *findings);

#endif
