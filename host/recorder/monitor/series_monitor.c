/*
 * series_monitor.c: live detectors for each series and device of a stream.
 *
 * Module: recorder/monitor.
 */
#include "series_monitor.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gauge_alerts.h"
#include "hour_summary.h"

#define FUTURE_S 86400 /* a timestamp further ahead comes from a wrong clock */

/* What a row is checked with. */
struct arrival {
    struct series_monitor *monitor;
    const struct series_row *row;
    struct device *device;
    struct hook *hook; /* or NULL */
    int64_t now_s;
};

static struct series_slot *slot_at(const struct series_monitor *monitor,
                                   uint32_t number) {
    return &monitor->series.items[number];
}

/* Adds entries for the series and keys that are new in the index. */
static int follow_index(struct series_monitor *monitor) {
    static const struct device fresh = {.entry = NAME_NONE, .first = NAME_NONE};

    while (monitor->devices.count < monitor->index->keys.count) {
        RETURN_IF_ERROR(ARRAY_PUSH(&monitor->devices, fresh));
    }
    while (monitor->series.count < series_index_count(monitor->index)) {
        struct series_slot slot = {NULL, 0};
        uint32_t field;

        series_index_at(monitor->index, (uint32_t)monitor->series.count,
                        &slot.device, &field);
        RETURN_IF_ERROR(ARRAY_PUSH(&monitor->series, slot));
    }
    return QRES_OK;
}

static void link_gauge(struct device *device, struct series_gauge *own,
                       uint32_t number) {
    own->next = device->first;
    device->first = number;
    device->gauge_count++;
    device->storm_count += gauge_is_storm(&own->gauge);
    device->has_learner |= own->gauge.has_learner;
}

bool series_monitor_label(const struct series_monitor *monitor, uint32_t number,
                          char out[SERIES_LABEL_SIZE]) {
    uint32_t key;
    uint32_t field;

    series_index_at(monitor->index, number, &key, &field);
    return series_name_label(name_table_at(&monitor->index->fields, field),
                             name_table_at(&monitor->index->keys, key), out);
}

static bool admit(const struct arrival *arrival, enum device_event kind) {
    return arrival->hook != NULL &&
           event_limit_admit(&arrival->monitor->limit, arrival->hook, kind,
                             arrival->now_s);
}

/* ---- series ------------------------------------------------------------- */

static void report_still(const struct arrival *arrival, uint32_t number,
                         const struct gauge *gauge, int64_t sample) {
    char name[SERIES_LABEL_SIZE];

    if (admit(arrival, gauge->was_still ? EVENT_STILL : EVENT_MOVES)) {
        (void)series_monitor_label(arrival->monitor, number, name);
        hook_tell(arrival->hook, gauge->was_still ? "still" : "moves",
                  arrival->monitor->stream,
                  gauge->was_still
                      ? "series %s is stuck at %.*f"
                      : "series %s is no longer stuck; new value %.*f",
                  name, (int)gauge->decimals,
                  reading_to_real(sample, gauge->decimals));
    }
}

bool series_is_next(int64_t *last_ns, const struct series_row *row,
                    int64_t now_s) {
    if (!row->has_own_time) {
        return true;
    }
    if (row->time_ns == *last_ns ||
        (row->time_ns < *last_ns &&
         series_seconds(*last_ns) <= now_s + FUTURE_S)) {
        return false;
    }
    *last_ns = row->time_ns;
    return true;
}

/* Once for each series, at its first number. */
static void match_learner(const struct arrival *arrival, struct gauge *gauge,
                          struct qres_cell field) {
    struct series_monitor *monitor = arrival->monitor;
    struct device *device = arrival->device;
    uint8_t text[SERIES_FULL_NAME_SIZE];
    struct qres_cell name = series_name_join(field, arrival->row->key, text);

    device->storm_count -= gauge_is_storm(gauge);
    gauge_bind(gauge, learner_set_bind(monitor->learners, monitor->stream, name,
                                       true));
    device->storm_count += gauge_is_storm(gauge);
    device->has_learner |= gauge->has_learner;
    if (gauge->has_learner && gauge->learner->is_reported &&
        !device->is_storm && !monitor->is_predictive) {
        device->is_storm = true;
        monitor->counts.storm_devices++;
    }
}

/* NULL if the series has had no number yet, or without memory. */
static struct series_gauge *find_gauge(const struct arrival *arrival,
                                       uint32_t number,
                                       const struct series_field *field) {
    struct series_slot *slot = slot_at(arrival->monitor, number);
    bool has_learners = arrival->monitor->learners != NULL;
    uint32_t decimals = 0;
    int64_t sample;

    if ((slot->gauge != NULL &&
         (!has_learners || slot->gauge->gauge.is_matched)) ||
        !reading_from_value(&field->value, &decimals, &sample)) {
        return slot->gauge;
    }
    if (slot->gauge == NULL) {
        slot->gauge = calloc(1, sizeof *slot->gauge);
        if (slot->gauge == NULL) {
            return NULL;
        }
        slot->gauge->last_ns = INT64_MIN;
        link_gauge(arrival->device, slot->gauge, number);
    }
    if (has_learners) {
        match_learner(arrival, &slot->gauge->gauge, field->name);
    }
    return slot->gauge;
}

/*
 * The detectors of a thousand series exceed the processor's nearer caches, and
 * a sample touches most of their bytes. Series mostly arrive in the order of
 * their numbers, so the next one's are loaded in advance.
 */
#define PREFETCH(object)                                                       \
    _Pragma("GCC unroll 16") for (size_t at = 0; at < sizeof *(object);        \
                                  at += 64) {                                  \
        __builtin_prefetch((const char *)(object) + at);                       \
    }

/* A learner also learns approximate values, but they cannot count as stuck. */
static void check_value(const struct arrival *arrival, uint32_t number,
                        const struct series_field *field, bool is_exact) {
    struct series_gauge *own = find_gauge(arrival, number, field);
    const struct series_gauge *next =
        number + 1 < arrival->monitor->series.count
            ? slot_at(arrival->monitor, number + 1)->gauge
            : NULL;
    struct gauge *gauge;
    uint32_t decimals;
    int64_t sample;
    bool is_still;

    if (own == NULL || !(is_exact || own->gauge.has_learner)) {
        return;
    }
    gauge = &own->gauge;
    if (next != NULL) {
        PREFETCH(next)
    }
    if (is_exact) {
        anomaly_monitor_field(arrival->monitor->anomalies, &gauge->anomaly,
                              arrival->row, field);
    }
    if (next != NULL && next->gauge.anomaly != NULL) {
        PREFETCH(next->gauge.anomaly)
    }
    decimals = gauge->decimals;
    if (!reading_from_value(&field->value, &decimals, &sample)) {
        gauge_skip(gauge);
        return;
    }
    if (!series_is_next(&own->last_ns, arrival->row, arrival->now_s)) {
        return;
    }
    is_still = gauge->was_still;
    arrival->device->storm_count -= gauge_is_storm(gauge);
    gauge_set_decimals(gauge, decimals);
    if (is_exact) {
        is_still = gauge_step(gauge, sample);
    } else {
        learner_step(gauge->learner, sample, decimals);
    }
    arrival->device->storm_count += gauge_is_storm(gauge);
    if (arrival->hook != NULL && is_still != gauge->was_still) {
        arrival->monitor->counts.stuck_series -= gauge->was_still;
        arrival->monitor->counts.stuck_series += is_still;
        gauge->was_still = is_still;
        report_still(arrival, number, gauge, sample);
    }
}

/* ---- storms ------------------------------------------------------------- */

/* Names as many series as fit into the event. */
static void report_storm(const struct arrival *arrival) {
    const struct series_monitor *monitor = arrival->monitor;
    char names[SERIES_LABEL_SIZE + 100] = "";
    char name[SERIES_LABEL_SIZE];
    uint32_t left = arrival->device->storm_count;
    size_t size = 0;

    for (uint32_t i = arrival->device->first; i != NAME_NONE;
         i = slot_at(monitor, i)->gauge->next) {
        if (gauge_is_storm(&slot_at(monitor, i)->gauge->gauge)) {
            (void)series_monitor_label(monitor, i, name);
            if (size + strlen(name) + 2 >= sizeof names) {
                break;
            }
            size += (size_t)snprintf(names + size, sizeof names - size, "%s%s",
                                     size == 0 ? "" : ", ", name);
            left--;
        }
    }
    (void)snprintf(name, sizeof name, " and %lu more", (unsigned long)left);
    hook_tell(arrival->hook, "storm", monitor->stream,
              "anomaly detected in series %s%s", names, left != 0 ? name : "");
}

static struct learner_storms
find_learner_storms(const struct arrival *arrival) {
    struct learner_storms storms = {0};

    for (uint32_t i = arrival->device->first;
         arrival->device->has_learner && i != NAME_NONE;
         i = slot_at(arrival->monitor, i)->gauge->next) {
        learner_storms_add(&storms,
                           &slot_at(arrival->monitor, i)->gauge->gauge);
    }
    return storms;
}

static void note_device_event(const struct arrival *arrival) {
    for (uint32_t i = arrival->device->first; i != NAME_NONE;
         i = slot_at(arrival->monitor, i)->gauge->next) {
        const struct gauge *gauge = &slot_at(arrival->monitor, i)->gauge->gauge;

        if (gauge->has_learner) {
            learner_note_event(gauge->learner, arrival->device->is_storm);
        }
    }
}

static void check_storm(const struct arrival *arrival) {
    struct device *device = arrival->device;
    bool is_storm = device->storm_count != 0;
    bool has_event = gauge_group_has_event(
        device->is_storm, &device->quiet, find_learner_storms(arrival),
        device->storm_count, device->gauge_count);
    char name[SERIES_LABEL_SIZE];

    if (arrival->hook == NULL || !has_event) {
        return;
    }
    device->quiet = 0;
    arrival->monitor->counts.storm_devices -= device->is_storm;
    arrival->monitor->counts.storm_devices += is_storm;
    device->is_storm = is_storm;
    if (is_storm && admit(arrival, EVENT_STORM)) {
        report_storm(arrival);
    } else if (!is_storm && admit(arrival, EVENT_CALM)) {
        device_silence_name(arrival->row->key, name);
        hook_tell(arrival->hook, "calm", arrival->monitor->stream,
                  "anomaly ended; no series of device %s is anomalous", name);
    }
}

static void update_alerts(const struct arrival *arrival, uint32_t number) {
    const struct series_monitor *monitor = arrival->monitor;
    struct series_gauge *own = slot_at(monitor, number)->gauge;
    uint8_t condition =
        own == NULL ? 0
                    : gauge_condition(&own->gauge, arrival->device->is_storm);

    if (own != NULL && condition != own->gauge.condition) {
        char name[SERIES_LABEL_SIZE] = "";

        /* A new series mostly has no alert to raise or to end. */
        if (arrival->hook->alerts.list.active_count != 0 ||
            (condition & (GAUGE_STUCK | GAUGE_STORM)) != 0) {
            (void)series_monitor_label(monitor, number, name);
        }
        gauge_alerts_update(
            &own->gauge, condition, &arrival->hook->alerts,
            (struct alert_key){.stream = monitor->stream, .series = name},
            series_seconds(arrival->row->time_ns));
    }
}

/* ---- silence ------------------------------------------------------------ */

static void note_input(const struct arrival *arrival) {
    struct series_monitor *monitor = arrival->monitor;
    struct device *device = arrival->device;
    const struct silence_output output = {
        monitor->stream,
        arrival->hook != NULL ? arrival->hook : monitor->history_hook,
        &monitor->limit};

    if (output.hook == NULL || monitor->is_predictive) {
        return;
    }
    if (device->entry == NAME_NONE) {
        char name[SERIES_LABEL_SIZE];

        device_silence_name(arrival->row->key, name);
        device->entry = device_silence_add(&monitor->silence, name);
    }
    if (device->entry != NAME_NONE) {
        device_silence_note(&monitor->silence, device->entry,
                            series_seconds(arrival->row->time_ns),
                            arrival->now_s, &output);
    }
    monitor->counts.silent_devices = monitor->silence.silent_count;
}

/* After the index has been swept. Devices find their entries again later. */
static void sweep_silence(struct series_monitor *monitor) {
    struct device_silence *silence = &monitor->silence;

    for (uint32_t i = 0; i < monitor->index->keys.count; i++) {
        char name[SERIES_LABEL_SIZE];
        uint32_t entry;

        device_silence_name(name_table_at(&monitor->index->keys, i), name);
        entry = name_table_find(&silence->labels, qres_cell_of(name));
        if (entry != NAME_NONE) {
            silence->entries.items[entry].is_indexed = true;
        }
    }
    device_silence_sweep(silence);
    monitor->counts.silent_devices = silence->silent_count;
}

/* ---- interface ---------------------------------------------------------- */

void series_monitor_put(struct series_monitor *monitor,
                        const struct series_row *row, const uint32_t *numbers,
                        int64_t now_s, struct hook *hook) {
    struct arrival arrival = {monitor, row, NULL, hook, now_s};

    if (row->field_count == 0 || follow_index(monitor) != QRES_OK) {
        return;
    }
    arrival.device =
        &monitor->devices.items[slot_at(monitor, numbers[0])->device];
    note_input(&arrival);
    for (size_t i = 0; i < row->field_count; i++) {
        bool is_exact = i >= 64 || (monitor->approximate_fields >> i & 1) == 0;

        if (is_exact || monitor->learners != NULL) {
            check_value(&arrival, numbers[i], &row->fields[i], is_exact);
        }
    }
    if (!monitor->is_predictive) {
        check_storm(&arrival);
    }
    for (size_t i = 0; hook != NULL && i < row->field_count; i++) {
        update_alerts(&arrival, numbers[i]);
    }
    if (arrival.device->has_learner && hook != NULL) {
        note_device_event(&arrival);
    }
    if (monitor->learners != NULL) {
        learner_set_note_series(monitor->learners, monitor->stream, now_s);
    }
}

void series_monitor_tick(struct series_monitor *monitor, int64_t now_s,
                         struct hook *hook) {
    const struct silence_output output = {monitor->stream, hook,
                                          &monitor->limit};

    if (!monitor->is_predictive) {
        device_silence_check(&monitor->silence, now_s, &output);
        monitor->counts.silent_devices = monitor->silence.silent_count;
    }
    event_limit_summarise(&monitor->limit, hook, monitor->stream, now_s);
}

/* Moves a series, and the state of its device, to a new monitor. */
static void move_series(struct series_monitor *to, uint32_t number,
                        struct series_slot *from, const struct device *old) {
    struct series_slot *slot = slot_at(to, number);
    struct device *device = &to->devices.items[slot->device];

    to->counts.storm_devices += old->is_storm && !device->is_storm;
    device->is_storm = old->is_storm;
    if (from->gauge != NULL) {
        slot->gauge = from->gauge;
        from->gauge = NULL;
        link_gauge(device, slot->gauge, number);
        to->counts.stuck_series += slot->gauge->gauge.was_still;
    }
}

void series_monitor_renumber(struct series_monitor *monitor,
                             const uint32_t *moved, uint32_t count) {
    struct series_monitor old = *monitor;

    memset(&monitor->series, 0, sizeof monitor->series);
    memset(&monitor->devices, 0, sizeof monitor->devices);
    monitor->counts = (struct monitor_counts){0};
    if (follow_index(monitor) ==
        QRES_OK) { /* otherwise all detectors restart */
        for (uint32_t i = 0; i < count && i < old.series.count; i++) {
            struct series_slot *slot = slot_at(&old, i);

            if (moved[i] != NAME_NONE) {
                move_series(monitor, moved[i], slot,
                            &old.devices.items[slot->device]);
            }
        }
    }
    for (uint32_t i = 0; i < old.series.count; i++) {
        if (slot_at(&old, i)->gauge != NULL) {
            gauge_unbind(&slot_at(&old, i)->gauge->gauge, CLAIM_SERIES);
        }
    }
    old.silence = (struct device_silence){0}; /* it stays with the monitor */
    series_monitor_free(&old);
    sweep_silence(monitor);
}

const struct gauge *series_monitor_gauge(const struct series_monitor *monitor,
                                         uint32_t number) {
    const struct series_gauge *own =
        number < monitor->series.count ? slot_at(monitor, number)->gauge : NULL;

    return own != NULL && gauge_has_model(&own->gauge) ? &own->gauge : NULL;
}

void series_monitor_free(struct series_monitor *monitor) {
    for (uint32_t i = 0; i < monitor->series.count; i++) {
        free(slot_at(monitor, i)->gauge);
    }
    ARRAY_FREE(&monitor->series);
    ARRAY_FREE(&monitor->devices);
    device_silence_free(&monitor->silence);
}
