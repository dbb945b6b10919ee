/*
 * row_behaviour.c: passes the values of recorded rows to the behaviour table.
 *
 * Module: recorder/monitor. Spec: spec/behaviour.md 2.
 */
#include "recorder_monitor_private.h"

#include <math.h>

#include "device_message.h"
#include "stream_monitor.h"

/* 0 if it is out of range. */
static uint32_t choose_time(const struct row_check *check) {
    int64_t time_s = check->time_s > check->now_s + CADENCE_AHEAD_S
                         ? check->now_s
                         : check->time_s;

    return time_s > 0 && time_s <= UINT32_MAX ? (uint32_t)time_s : 0;
}

__attribute__((always_inline)) static inline void
learn_value(const struct row_check *check, struct behaviour_table *table,
            uint32_t number, uint32_t time_s,
            const struct series_value *value) {
    struct series_habits *habits = &table->entries.items[number].habits;

    if (value->type == SERIES_FLOAT
            ? isfinite(value->real) && habits_skim(habits, time_s, value->real)
            : value->type == SERIES_INTEGER &&
                  habits_skim(habits, time_s, (double)value->integer)) {
        return;
    }
    /* The recorder's clock was set back. */
    if (habits->seen_s > check->now_s + CADENCE_AHEAD_S) {
        habits->seen_s = habits->moved_s = (uint32_t)check->now_s;
    }
    behaviour_table_put(table, number, time_s, value);
}

void row_behaviour_put_series(const struct row_check *check,
                              const uint32_t *numbers) {
    struct behaviour_table *table = check->monitor->silence.behaviours;
    struct series_slot *slots = check->monitor->series.items;
    const struct series_field *field = check->row->fields;
    size_t count = table != NULL ? check->row->field_count : 0;
    uint32_t time_s = choose_time(check);

    for (size_t i = 0; i < count; i++, field++) {
        uint32_t *entry = &slots[numbers[i]].behaviour;

        if (*entry == 0) {
            *entry =
                behaviour_table_add(table, field->name, check->row->key) + 1;
        }
        if (*entry != 0) {
            learn_value(check, table, *entry - 1, time_s, &field->value);
        }
    }
    if (count != 0 && table->has_entities && slots[numbers[0]].behaviour != 0) {
        const struct behaviour_entry *first =
            &table->entries.items[slots[numbers[0]].behaviour - 1];

        if ((first->habits.traits & TRAIT_ENTITY) != 0) {
            entity_note_row(table, first->device, check);
        }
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
    if (column->behaviour != 0) {
        learn_value(check, table, column->behaviour - 1, choose_time(check),
                    &value);
    }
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

static uint32_t find_gauge_entry(const struct row_check *check,
                                 const struct gauge *gauge) {
    const struct stream_monitor *monitor = check->monitor;
    uint32_t entry = check->row != NULL
                         ? monitor->series.items[gauge->number].behaviour
                         : monitor->columns[gauge->number].behaviour;

    return entry - 1;
}

struct behaviour gauge_behaviour(const struct row_check *check,
                                 const struct gauge *gauge) {
    return behaviour_table_at(check->monitor->silence.behaviours,
                              find_gauge_entry(check, gauge));
}

const struct series_habits *gauge_habits(const struct row_check *check,
                                         const struct gauge *gauge) {
    const struct behaviour_table *table = check->monitor->silence.behaviours;
    uint32_t entry = find_gauge_entry(check, gauge);

    return table != NULL && entry < table->entries.count
               ? &table->entries.items[entry].habits
               : NULL;
}
