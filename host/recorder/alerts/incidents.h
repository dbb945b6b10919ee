/*
 * incidents.h: combines the findings of one cause on one device.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md 5. anomaly_events.h groups the
 * anomalies. An incident adds the faults that slower detectors find later, and
 * lasts as long as they do.
 */
#ifndef QRESD_INCIDENTS_H
#define QRESD_INCIDENTS_H

#include "alert_store.h"

#define INCIDENT_SEPARATOR "\x1f" /* follows each entry of a list */

struct incident_finding {
    struct alert_key key;
    int64_t onset_s; /* when its cause began */
    int64_t until_s; /* of an anomaly: the end of its group; or `onset_s` */
    const char *text;
    bool is_stuck;    /* an anomaly that reports a constant value */
    bool is_weak;     /* it can join an incident, but not open or prolong one */
    bool is_late;     /* it comes from a late row */
    bool is_restored; /* an earlier run has reported it */
};

void incident_add(struct alert_store *store,
                  const struct incident_finding *finding);
/* A fault has ended, and no longer keeps its incident active. */
void incident_release(struct alert_store *store, const struct alert *fault);

/* Reports an `incident` or `resolved` event. False: retry at the next tick. */
typedef bool incident_reporter(void *context, const char *kind,
                               const struct alert *alert, const char *text);
/* Once a second: reports new incidents, and ends those that are over. */
void incidents_tick(struct alert_store *store, incident_reporter *report,
                    void *context);

/* The {KEY} at the end of a label. A column such as "t {C}" has none. */
const char *incident_find_device(const char *series);
/* Moves the first entry of a list to `entry`. False if there is none. */
bool incident_next_entry(const char **list, struct qres_cell *entry);

#endif
