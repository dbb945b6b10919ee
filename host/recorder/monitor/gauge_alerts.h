/*
 * gauge_alerts.h: raises and ends the alerts of a column or series.
 *
 * Module: recorder/monitor. After a restart, a gauge leaves a restored alert
 * alone until it has enough samples to decide.
 */
#ifndef QRESD_GAUGE_ALERTS_H
#define QRESD_GAUGE_ALERTS_H

#include "gauge.h"

/* With neither bit of a pair, the gauge cannot decide yet. */
enum { GAUGE_STUCK = 1, GAUGE_MOVING = 2, GAUGE_STORM = 4, GAUGE_CALM = 8 };

/* A storm counts only while the table or device is in one. */
static inline uint8_t gauge_condition(const struct gauge *gauge,
                                      bool is_group_storm) {
    int motion = gauge->was_still   ? GAUGE_STUCK
                 : gauge->has_moved ? GAUGE_MOVING
                                    : 0;
    int regime =
        is_group_storm && gauge_is_storm(gauge) ? GAUGE_STORM : GAUGE_CALM;

    return (uint8_t)(motion | (gauge_has_model(gauge) ? regime : 0));
}

/* Call it if `condition` differs from the gauge's. `key` needs no kind. */
void gauge_alerts_update(struct gauge *gauge, uint8_t condition,
                         struct alert_store *store, struct alert_key key,
                         int64_t time_s);
/* The name of a column, from its cell in a CSV header row. */
void gauge_alerts_name(struct qres_cell cell, char out[ALERT_TEXT_SIZE]);

#endif
