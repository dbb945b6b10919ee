/*
 * findings.h: compares a group of sensors, and collects their current faults.
 *
 * Module: recorder/monitor.
 */
#ifndef QRESD_FINDINGS_H
#define QRESD_FINDINGS_H

#include "buffer.h"
#include "watcher.h"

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

static inline size_t findings_count(const struct findings *findings) {
    return findings->list.count;
}

static inline const struct finding *findings_at(const struct findings *findings,
                                                size_t index) {
    return findings->list.items + index;
}

/* The size of the next of the fewest equal groups that cover `left` sensors. */
static inline size_t findings_group_size(size_t left, size_t size_max) {
    return left / ((left + size_max - 1) / size_max);
}

/*
 * Compares sensors with each other, which takes time quadratic in `count`.
 * `numbers` has the caller's number of each. Returns 0 or QRES_E_MEMORY.
 */
int findings_compare(struct findings *findings, struct sensor *sensors,
                     const uint32_t *numbers, size_t count);
/* After the last group: sorts by sensor and time. */
void findings_sort(struct findings *findings);
/*
 * Whether to report it. A sensor is offline only if others have reported for
 * hours since: after a pause of the recorder, some resume sooner than others.
 */
bool findings_is_certain(const struct findings *findings,
                         const struct finding *finding);
void findings_free(struct findings *findings);

#endif
