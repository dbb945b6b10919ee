/*
 * gauge_alerts.c: raises and ends the alerts of a column or series.
 *
 * Module: recorder/monitor.
 */
#include "gauge_alerts.h"

#include <stdio.h>

#include "hour_summary.h"
#include "row_reader.h"

void gauge_alerts_update(struct gauge *gauge, uint8_t condition,
                         struct alert_store *store, struct alert_key key,
                         int64_t time_s) {
    int entered = condition & ~gauge->condition;

    gauge->condition = condition;
    key.kind = ALERT_STILL;
    if ((entered & GAUGE_STUCK) != 0) {
        char text[ALERT_TEXT_SIZE];

        (void)snprintf(text, sizeof text, "the value is stuck at %.*f",
                       (int)gauge->decimals,
                       reading_to_real(gauge->still.last, gauge->decimals));
        alert_store_raise(store, key, time_s, text);
    } else if ((entered & GAUGE_MOVING) != 0) {
        alert_store_end(store, key, time_s);
    }
    key.kind = ALERT_STORM;
    if ((entered & GAUGE_STORM) != 0) {
        alert_store_raise(store, key, time_s, "readings changed unusually");
    } else if ((entered & GAUGE_CALM) != 0) {
        alert_store_end(store, key, time_s);
    }
}

void gauge_alerts_name(struct qres_cell cell, char out[ALERT_TEXT_SIZE]) {
    size_t quote = qres_row_is_quoted(cell) ? 1 : 0;
    size_t size = 0;

    for (size_t i = quote; i + quote < cell.size && size + 1 < ALERT_TEXT_SIZE;
         i++) {
        out[size++] = (char)cell.text[i];
        i += cell.text[i] == '"' ? quote : 0;
    }
    out[size] = '\0';
}
