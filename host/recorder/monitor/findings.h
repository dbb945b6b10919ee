/*
 * findings.h: compares a group of sensors, and collects their current faults.
 *
 * Module: recorder/monitor.
 */
#ifndef QRESD_FINDINGS_H
#define QRESD_FINDINGS_H

#include "buffer.h"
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
    char *details; /* allocated; may be empty */
    /* The evidence that a sensor is stuck. */
    double value;
    int decimals;
    bool has_changed;        /* before, in the period of the check */
    unsigned changing_count; /* neighbours that have changed since */
    /* The caller sets these. The names are allocated. */
    uint32_t device;
    enum finding_scope scope;
    char *name;
    char *device_name;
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
    struct qres_buffer heard; /* uint8_t per hour: some sensor has a reading */
    /* If not NULL, no findings are collected. */
    struct sensor_focus *focus;
};

/*
 * Compares sensors with each other, which takes time quadratic in `count`.
 * `numbers` has the caller's number of each. Returns 0 or QRES_E_MEMORY.
 */
int findings_compare(struct findings *findings, struct sensor *sensors,
                     const uint32_t *numbers, size_t count);
/* After the last group: drops uncertain ones, and sorts by sensor and time. */
void findings_settle(struct findings *findings);
/* Caches them for the input that `version` describes. Errors are ignored. */
void findings_save(const struct findings *findings, const char *path,
                   const char *version);
/* False if the file is missing, damaged or of another version. */
bool findings_load(struct findings *findings, const char *path,
                   const char *version);
void findings_free(struct findings *findings);

#endif
