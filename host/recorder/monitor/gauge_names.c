/*
 * gauge_names.c: the names of a gauge in events, alerts and silences.
 *
 * Module: recorder/monitor.
 */
#include "gauge_names.h"

#include "row_reader.h"

bool monitor_label(const struct stream_monitor *monitor, uint32_t number,
                   char out[SERIES_LABEL_SIZE]) {
    uint32_t key;
    uint32_t field;

    series_index_at(monitor->index, number, &key, &field);
    return series_name_label(name_table_at(&monitor->index->fields, field),
                             name_table_at(&monitor->index->keys, key), out);
}

const char *name_kind(const struct row_check *check) {
    return check->row != NULL ? "series" : "column";
}

struct qres_cell name_gauge(const struct row_check *check,
                            const struct gauge *gauge,
                            char label[SERIES_LABEL_SIZE]) {
    if (check->row == NULL) {
        return check->monitor->columns[gauge->number].name;
    }
    (void)monitor_label(check->monitor, gauge->number, label);
    return qres_cell_of(label);
}

struct qres_cell name_exactly(const struct row_check *check,
                              struct qres_cell field,
                              uint8_t text[SERIES_FULL_NAME_SIZE]) {
    return check->row != NULL ? series_name_join(field, check->row->key, text)
                              : field;
}

void unquote_alert_name(struct qres_cell cell, char out[ALERT_TEXT_SIZE]) {
    size_t quote = qres_row_is_quoted(cell) ? 1 : 0;
    size_t size = 0;

    for (size_t i = quote; i + quote < cell.size && size + 1 < ALERT_TEXT_SIZE;
         i++) {
        out[size++] = (char)cell.text[i];
        i += cell.text[i] == '"' ? quote : 0;
    }
    out[size] = '\0';
}

bool gauge_is_silenced(const struct row_check *check, const struct gauge *gauge,
                       enum alert_kind kind) {
    char label[SERIES_LABEL_SIZE];
    char series[ALERT_TEXT_SIZE];

    if (check->hook->alerts.marks.count == 0) {
        return false;
    }
    unquote_alert_name(name_gauge(check, gauge, label), series);
    return hook_is_silenced(
        check->hook,
        (struct alert_key){kind, check->monitor->store.stream, series, 0});
}

bool storm_is_silenced(const struct row_check *check) {
    bool is_silenced = false;

    for (const struct gauge *gauge = check->group->first; gauge != NULL;
         gauge = gauge->next) {
        if (gauge_is_silenced(check, gauge, ALERT_STORM)) {
            is_silenced = true;
        } else if (gauge_is_storm(gauge)) {
            return false;
        }
    }
    return is_silenced;
}
