/*
 * anomaly_events.h: groups the findings of qres/anomaly.h into events.
 *
 * Module: analysis/detection.
 */
#ifndef QRES_HOST_ANOMALY_EVENTS_H
#define QRES_HOST_ANOMALY_EVENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qres/anomaly.h"

/* ==== Anomaly value (anomaly_value.c) ===================================== */

/* Real numbers and text for the detector of qres/anomaly.h. */

#define ANOMALY_REASON_SIZE       192
#define ANOMALY_RELAPSE           14 /* a reported fault has returned */
#define ANOMALY_RUNAWAY           15 /* kinds of anomaly_escalate() */
#define ANOMALY_FROZEN            16
#define ANOMALY_SENSITIVITY_RANGE "a number from 0.01 to 10"

/* The exact sample of a finite value. */
struct qres_anomaly_sample anomaly_sample(double value, int64_t time_ms);

/* Converts to Q8. Returns 0 outside ANOMALY_SENSITIVITY_RANGE. */
uint32_t anomaly_sensitivity(double sensitivity);
uint32_t anomaly_sensitivity_parse(const char *text);

/* Explains the event that `value` caused. */
void anomaly_reason(const struct qres_anomaly_event *event, double value,
                    char out[ANOMALY_REASON_SIZE]);

/* ==== Anomaly events (anomaly_events.c) =================================== */

/*
 * Groups the findings of one device into events. Spec: spec/anomaly-events.md.
 *
 * A finding is one result of one detector for one series. An event opens at a
 * finding with enough evidence, and collects the findings that follow it. All
 * decisions are causal and final. Nothing allocates, and zeroed state is new.
 */

#define ANOMALY_HISTORY_PACKED_SIZE 80

#define ANOMALY_WRAPS_MIN  2 /* passages through north that identify an angle */
#define ANOMALY_NO_BEARING UINT8_MAX /* as `wraps`: it has left 0 to 360 */

/* The state for one series. The fields are private. */
struct anomaly_history {
    double last;
    double step;    /* the size of the latest step */
    double recent;  /* the moving average of earlier steps other than 0 */
    double largest; /* earlier step */
    double low;     /* a value outside low to high escalates a weak finding */
    double high;
    int64_t weak_ms; /* the time of that finding */
    int64_t time_ms;
    int64_t previous_ms;
    uint32_t samples;
    uint32_t zeros;
    uint16_t probation; /* samples for which those limits still apply */
    uint16_t run;       /* repetitions of the last value */
    uint16_t longest_run;
    uint8_t changes;
    uint8_t wraps;
};

/* The state for one device. After a restart, restore the last two fields. */
struct anomaly_grouper {
    int64_t start_ms;
    int64_t end_ms;
    int64_t finding_ms; /* the latest, whether or not it is in an event */
    bool has_finding;
};

/* A finding, reduced to the facts that grouping requires. */
struct anomaly_evidence {
    int64_t time_ms;
    int64_t cause_ms;   /* of the finding that this escalates, or time_ms */
    double strength;    /* 0: never part of an event; from 1: opens one */
    double interval_ms; /* between the samples of its series */
    double day_ms;      /* 24 hours, but from 24 to 8,640 intervals */
    double age_days;
    double sensitivity;
    bool is_escalation;
};

enum anomaly_verdict {
    ANOMALY_WEAK,  /* the finding belongs to no event */
    ANOMALY_OPENS, /* it starts an event, which ends the previous one */
    ANOMALY_JOINS  /* it belongs to the latest event */
};

/* Call with every finite sample, before weighing the findings of the sample. */
void anomaly_history_add(struct anomaly_history *history, double value,
                         int64_t time_ms);

/*
 * A detector reports a slow fault only once, while it is still weak. Call this
 * for each sample without a finding. If the series has since left its range by
 * far, or has frozen, it returns true and writes a finding for events only.
 */
bool anomaly_escalate(const struct anomaly_history *history,
                      struct qres_anomaly_event *finding);

/* Sets that range to the known values and a margin in their unit. */
void anomaly_set_limits(struct anomaly_history *history,
                        const struct qres_anomaly *detector, double margin);

/*
 * Weighs a finding of any detector at the latest sample of the series `name`.
 * `detector` has processed that sample, and supplies its time and the age of
 * the series. The sensitivity is Q8; 0 means the default. The abruptness of
 * the step is divided by `discount`, which is at least 1.
 */
struct anomaly_evidence anomaly_weigh(struct anomaly_history *history,
                                      const struct qres_anomaly *detector,
                                      const char *name,
                                      const struct qres_anomaly_event *finding,
                                      uint32_t sensitivity, double discount);

/*
 * Adds the next finding of a device that has `series_count` checked series.
 * Add simultaneous findings strongest first, so that the weak ones can join.
 */
enum anomaly_verdict
anomaly_grouper_add(struct anomaly_grouper *grouper,
                    const struct anomaly_evidence *evidence,
                    size_t series_count);

/* The last time at which a finding joins the latest event, so far. */
static inline int64_t
anomaly_grouper_end_ms(const struct anomaly_grouper *grouper) {
    return grouper->end_ms;
}

/*
 * ANOMALY_HISTORY_PACKED_SIZE portable bytes; the caller adds a checksum.
 * Any bytes are safe to unpack. Zeros and invalid values give a new state.
 */
void anomaly_history_pack(const struct anomaly_history *history,
                          uint8_t *bytes);
void anomaly_history_unpack(struct anomaly_history *history,
                            const uint8_t *bytes);

#endif
