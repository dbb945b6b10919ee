/*
 * row_behaviour.c: passes the values of recorded rows to the behaviour table.
 *
 * Module: recorder/monitor. Spec: spec/behaviour.md 2.
 */
#include "recorder_monitor_private.h"

#include <math.h>

#include "device_message.h"
#include "stream_monitor.h"

static inline void learn_value(const struct row_check *check, uint32_t number,
                               const struct series_value *value) {
    struct behaviour_table *table = check->monitor->silence.behaviours;
    int64_t latest_s = check->now_s + CADENCE_AHEAD_S;

    if (number < table->entries.count) {
        struct series_habits *habits = &table->entries.items[number].habits;

        if (habits->seen_s > latest_s) { /* the recorder's clock was set back */
            habits->seen_s = habits->moved_s = (uint32_t)check->now_s;
        }
        behaviour_table_put(
            table, number,
            check->time_s > latest_s ? check->now_s : check->time_s, value);
    }
}

void row_behaviour_put_series(const struct row_check *check,
                              const uint32_t *numbers) {
    struct behaviour_table *table = check->monitor->silence.behaviours;
    const struct series_row *row = check->row;

    for (size_t i = 0; table != NULL && i < row->field_count; i++) {
        struct series_slot *slot = &check->monitor->series.items[numbers[i]];

        if (slot->behaviour == 0) {
            slot->behaviour =
                behaviour_table_add(table, row->fields[i].name, row->key) + 1;
        }
        learn_value(check, slot->behaviour - 1, &row->fields[i].value);
    }
}

void row_behaviour_put_cell(const struct row_check *check,
                            struct column_gauge *column, struct qres_cell cell,
                            double real) {
    struct behaviour_table *table = check->monitor->silence.behaviours;
    struct series_value value = {.type = SERIES_FLOAT, .real = real};

    if (table == NULL) {
        return;
    }
    if (column->behaviour == 0) {
        char name[ALERT_TEXT_SIZE];

        unquote_alert_name(column->name, name);
        column->behaviour =
            behaviour_table_add(table, message_trim(qres_cell_of(name)),
                                qres_cell_of("")) +
            1;
    }
    if (isnan(real)) {
        value = behaviour_value_of_cell(cell);
    }
    learn_value(check, column->behaviour - 1, &value);
}

void row_behaviour_renumber(struct stream_monitor *monitor,
                            void (*change)(struct behaviour_table *table)) {
    if (monitor->silence.behaviours != NULL) {
        change(monitor->silence.behaviours);
    }
    for (size_t i = 0; i < monitor->series.count; i++) {
        monitor->series.items[i].behaviour = 0;
    }
    for (size_t i = 0; i < monitor->column_count; i++) {
        monitor->columns[i].behaviour = 0;
    }
}

struct behaviour gauge_behaviour(const struct row_check *check,
                                 const struct gauge *gauge) {
    const struct stream_monitor *monitor = check->monitor;
    uint32_t entry = check->row != NULL
                         ? monitor->series.items[gauge->number].behaviour
                         : monitor->columns[gauge->number].behaviour;

    return behaviour_table_at(monitor->silence.behaviours, entry - 1);
}
