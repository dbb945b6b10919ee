/*
 * gauge_names.h: the names of a gauge in events, alerts and silences.
 *
 * Module: recorder/monitor.
 */
#ifndef QRESD_GAUGE_NAMES_H
#define QRESD_GAUGE_NAMES_H

#include "stream_monitor.h"

/* "series" or "column". */
const char *name_kind(const struct row_check *check);
/* For events: the label of a series, or the header cell of a column. */
struct qres_cell name_gauge(const struct row_check *check,
                            const struct gauge *gauge,
                            char label[SERIES_LABEL_SIZE]);
/* For saved state and settings. */
struct qres_cell name_exactly(const struct row_check *check,
                              struct qres_cell field,
                              uint8_t text[SERIES_FULL_NAME_SIZE]);
void unquote_alert_name(struct qres_cell cell, char out[ALERT_TEXT_SIZE]);

bool gauge_is_silenced(const struct row_check *check, const struct gauge *gauge,
                       enum alert_kind kind);
/* Whether all gauges in the group's storm are; or, after it, any gauge. */
bool storm_is_silenced(const struct row_check *check);

#endif
