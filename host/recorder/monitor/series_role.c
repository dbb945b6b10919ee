/*
 * series_role.c: which findings of the detectors are faults of a series.
 *
 * Module: recorder/monitor. Spec: spec/alerts.md 9.
 */
#include "series_role.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "behaviour_table.h"
#include "hook.h"
#include "recorder_alerts.h"
#include "wall_clock.h"

#define UNPACED_REST_S (12 * 3600)

/* Removes `term` from the end of the letters, if it starts a word there. */
static bool remove_term(const char *name, size_t *size, const char *term) {
    size_t left = strlen(term);
    size_t at = *size;

    while (left != 0 && at != 0) {
        int letter = tolower((unsigned char)name[--at]);

        if (isalpha(letter) && letter != term[--left]) {
            return false;
        }
    }
    if (left != 0 || (at != 0 && isalpha((unsigned char)name[at - 1]) &&
                      !isupper((unsigned char)name[at]))) {
        return false;
    }
    *size = at;
    return true;
}

static bool remove_any(const char *name, size_t *size,
                       const char *const *terms) {
    for (; *terms != NULL; terms++) {
        if (remove_term(name, size, *terms)) {
            return true;
        }
    }
    return false;
}

static bool ends_with_any(const char *name, size_t size,
                          const char *const *terms) {
    return remove_any(name, &size, terms);
}

bool series_is_named(const char *stream, const char *label,
                     const char *const *terms) {
    size_t size = strcspn(label, "{");

    if (size != strlen("value") || strncasecmp(label, "value", size) != 0) {
        return ends_with_any(label, size, terms);
    }
    /* The stream or a tag names the quantity. */
    for (label += size; *label != '\0'; label += size) {
        size = 1 + strcspn(label + 1, ",");
        if (ends_with_any(label, size, terms)) {
            return true;
        }
    }
    return ends_with_any(stream, strlen(stream), terms);
}

/*
 * Rows cannot tell a link's strength from a temperature that jumps. These terms
 * come from protocols and firmware, so they are the same in every language.
 */
bool series_is_radio(const char *stream, const char *label) {
    static const char *const terms[] = {
        "rssi", "lqi",        "linkquality",    "snr", "rsrp", "rsrq",
        "dbm",  "wifisignal", "signalstrength", NULL};

    return series_is_named(stream, label, terms);
}

static const char *const alarm_words[] = {"alarm",    "alert",  "detected",
                                          "detector", "sensor", NULL};

/* Other terms may skip a digit or follow a capital, but CO2 and ECO do not. */
static bool remove_co(const char *name, size_t *size) {
    size_t at = *size;

    if (!remove_term(name, &at, "co") || name[at + 2] == '2' ||
        (at != 0 && isupper((unsigned char)name[at - 1]))) {
        return false;
    }
    *size = at;
    return true;
}

/*
 * Leaves in `size` what precedes the words that name no quantity. A bare `gas`
 * is also a meter or a burner, so it counts only with `accepts_gas`.
 */
static enum alarm_type find_named_alarm(const char *name, size_t *size,
                                        bool accepts_gas) {
    static const char *const fillers[] = {"state", "status", "value", NULL};
    static const char *const prefixes[] = {"alarm", "leak", NULL};
    static const char *const gases[] = {"gasleak", "carbonmonoxide", NULL};
    static const char *const smokes[] = {"smoke", NULL};
    static const char *const leaks[] = {"leak", "leakage", "waterleak", "flood",
                                        NULL};
    bool has_word = false;
    bool is_gas;

    for (size_t before = 0; before != *size;) {
        before = *size;
        has_word |= remove_any(name, size, alarm_words);
        (void)remove_any(name, size, fillers);
    }
    is_gas = remove_term(name, size, "gas");
    if (is_gas || remove_co(name, size)) {
        return has_word || (is_gas && accepts_gas) ||
                       ends_with_any(name, *size, prefixes)
                   ? ALARM_GAS
                   : ALARM_NONE;
    }
    if (ends_with_any(name, *size, gases)) {
        return ALARM_GAS;
    }
    if (ends_with_any(name, *size, smokes)) {
        return ALARM_SMOKE;
    }
    return ends_with_any(name, *size, leaks) ? ALARM_LEAK : ALARM_NONE;
}

enum alarm_type series_find_alarm(const struct display_names *names,
                                  const char *stream, const char *label,
                                  bool is_boolean) {
    size_t end = strcspn(label, "{");
    size_t size = end;
    const bool accepts_gas =
        is_boolean || ends_with_any(label, end, alarm_words);
    enum alarm_type type = find_named_alarm(label, &size, accepts_gas);
    struct display_name name;

    display_name_find(names, stream, label, &name);
    /* The class `gas` is also that of a meter, and a switch can be a valve. */
    if (name.unit[0] != '\0' ||
        (name.is_entity && strstr(label, "domain=binary_sensor") == NULL)) {
        return ALARM_NONE;
    }
    if (strcmp(name.device_class, "moisture") == 0) {
        return ALARM_LEAK;
    }
    if (name.device_class[0] != '\0') {
        size = strlen(name.device_class);
        return find_named_alarm(name.device_class, &size, true);
    }
    if (size != 0) {
        return type;
    }
    /* The field has a name such as `alarm`, so a tag or the stream decides. */
    for (label += end; *label != '\0' && type == ALARM_NONE; label += end) {
        size = end = 1 + strcspn(label + 1, ",");
        type = find_named_alarm(label, &size, accepts_gas);
    }
    size = strcspn(stream, "@");
    return type != ALARM_NONE ? type
                              : find_named_alarm(stream, &size, accepts_gas);
}

/* Outages and weekends without samples do not show that a value can rest. */
static bool rests_in_gaps(const struct behaviour *behaviour) {
    return behaviour->is_paced && behaviour->kind == VALUE_MEASUREMENT &&
           !behaviour->is_constant &&
           behaviour->gap_s > 4 * behaviour->interval_s &&
           behaviour->rest_s <= behaviour->gap_s * 5 / 4;
}

enum alerting_role series_role_of(const struct behaviour *behaviour,
                                  bool is_radio) {
    if (behaviour->is_exempt || is_radio) {
        return ROLE_IGNORED;
    }
    if (behaviour->kind == VALUE_COUNTER && !behaviour->is_operated) {
        return ROLE_COUNTER;
    }
    return behaviour->can_idle && !rests_in_gaps(behaviour) ? ROLE_IDLE
                                                            : ROLE_LEVEL;
}

bool series_may_rest(const struct behaviour *behaviour, double value,
                     int64_t length_s) {
    if (rests_in_gaps(behaviour)) {
        return false;
    }
    /* Fog saturates a hygrometer, and a full battery stays full. */
    if (value >= 99 && value <= 100 &&
        behaviour->rest_s > 4 * behaviour->interval_s) {
        return true;
    }
    /* Each change of another field repeats the value. */
    if (behaviour->reporting == REPORTING_ON_CHANGE &&
        length_s < UNPACED_REST_S) {
        return true;
    }
    return behaviour->rest_s > 1 && length_s < 2 * behaviour->rest_s;
}

/* ---- exemptions --------------------------------------------------------- */

struct exemption_sweep {
    struct alert_store *store;
    const struct settings *settings;
    const struct behaviour_set *moved; /* if not NULL, it decides instead */
};

static bool is_field_exempt(const struct exemption_sweep *sweep,
                            const struct alert *alert, struct qres_cell field) {
    struct qres_cell key =
        qres_cell_of(incident_find_device(alert->key.series));

    if (sweep->moved != NULL) {
        const struct behaviour_table *table =
            behaviour_set_find(sweep->moved, alert->key.stream);

        /* A stream with one device has the incident in place of that device. */
        return key.size == 0 && table != NULL && table->keys.count == 1
                   ? behaviour_table_at(table, 0).is_ended
                   : entity_find(sweep->moved, alert->key.stream,
                                 alert->key.series)
                             .ended_s != 0;
    }
    if (key.size != 0) { /* without its braces */
        key = (struct qres_cell){key.text + 1, key.size - 2};
    }
    return series_options_find(sweep->settings, sweep->store->state,
                               alert->key.stream, field, key)
        .overrides.is_exempt;
}

static void end_exempt_finding(void *context, struct alert *alert) {
    const struct exemption_sweep *sweep = context;
    const char *series = alert->key.series;
    struct qres_cell field = {(const uint8_t *)series,
                              (size_t)(incident_find_device(series) - series)};

    if ((alert->key.kind <= ALERT_SILENT || alert->key.kind == ALERT_STORM) &&
        alert->key.node == 0 && is_field_exempt(sweep, alert, field)) {
        alert_store_end(sweep->store, alert->key, wall_clock_s());
    }
}

/* It need not wait for a relapse, so the next tick resolves it. */
static void release_exempt_incident(void *context, struct alert *alert) {
    const char *columns = alert->incident.columns;
    struct qres_cell field = qres_cell_of("");

    if (alert->key.kind != ALERT_INCIDENT || alert->key.node != 0) {
        return;
    }
    (void)incident_next_entry(&columns, &field);
    do {
        if (!is_field_exempt(context, alert, field)) {
            return;
        }
    } while (incident_next_entry(&columns, &field));
    alert->incident.hold_s = 0;
    alert->incident.is_exempt = true;
}

static void end_alerts(struct exemption_sweep *sweep) {
    alert_list_visit_active(&sweep->store->list, end_exempt_finding, sweep);
    alert_list_visit_active(&sweep->store->list, release_exempt_incident,
                            sweep);
}

void series_end_exempt_alerts(struct alert_store *store,
                              const struct settings *settings) {
    struct exemption_sweep sweep = {store, settings, NULL};

    end_alerts(&sweep);
}

void series_end_moved_alerts(struct alert_store *store,
                             const struct behaviour_set *behaviours) {
    struct exemption_sweep sweep = {store, NULL, behaviours};

    end_alerts(&sweep);
}

static void apply_table_settings(struct behaviour_table *table) {
    for (size_t i = 0; i < table->entries.count; i++) {
        struct behaviour_entry *entry = &table->entries.items[i];

        entry->overrides =
            series_options_find(table->settings, table->state, table->stream,
                                name_table_at(&table->fields, entry->field),
                                name_table_at(&table->keys, entry->device))
                .overrides;
    }
    table->has_merged = true; /* its devices are judged again */
}

void series_apply_classes(struct hook *hook) {
    struct display_names *names = &hook->names;
    const struct behaviour_set *set = hook->behaviours;

    if (names->applied_class_changes == names->class_changes || set == NULL ||
        !series_settings_need_classes(set->settings)) {
        return;
    }
    names->applied_class_changes = names->class_changes;
    for (size_t i = 0; i < set->tables.count; i++) {
        apply_table_settings(set->tables.items[i]);
    }
    series_end_exempt_alerts(&hook->alerts, set->settings);
}
