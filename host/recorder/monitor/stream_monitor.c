/*
 * stream_monitor.c: the live detectors of a stream's columns and series.
 *
 * Module: recorder/monitor. Without memory, a value is not checked.
 */
#include "recorder_monitor_private.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "format_table.h"
#include "table_hours.h"
#include "number_format.h"
#include "recorder_alerts.h"
#include "stream_monitor.h"
#include "text_csv.h"
#include "utf8.h"
#include "wall_clock.h"

#define FUTURE_S       86400 /* a later timestamp comes from a wrong clock */
#define EVENT_NAME_MAX 200   /* bytes, so that the reason fits */
#define LATE_ROWS_MAX  100   /* more in a row mean that a clock was set back */

/* With neither bit of a pair, a gauge leaves a restored alert alone. */
enum {
    GAUGE_STUCK = 1,
    GAUGE_MOVING = 2,
    GAUGE_STORM = 4,
    GAUGE_CALM = 8,
    GAUGE_DEAD = 16,     /* stuck for long enough to be an incident */
    GAUGE_STUCK_NOW = 32 /* in a row that is not late */
};

/* ---- gauges ------------------------------------------------------------- */

/* Late and silenced events are only logged, and have their own limits. */
static bool admit_event(const struct row_check *check, enum device_event kind,
                        bool is_withheld) {
    struct stream_monitor *monitor = check->monitor;
    bool is_anomaly = kind == EVENT_ANOMALY;
    struct event_limit *limit = is_withheld  ? &monitor->late_limits[is_anomaly]
                                : is_anomaly ? &monitor->anomaly_limit
                                             : &monitor->silence.limit;

    if (is_withheld && check->is_late && !monitor->has_logged_late) {
        monitor->has_logged_late = true;
        news("%s: rows arrive long after their timestamps, so their events "
             "are only logged; set late-after = off to send them",
             monitor->store.stream);
    }
    return (check->row == NULL && !is_anomaly) ||
           event_limit_admit(limit, check->hook, kind, check->now_s);
}

/* `seen_s` is the group's last sign of life in an earlier run, or 0. */
static void resume_pace(const struct row_check *check, int64_t seen_s) {
    struct arrival_pace *pace = &check->group->pace;

    if (pace->mark_s == 0 &&
        check->now_s - seen_s > check->monitor->late_after_s) {
        pace->mark_s = seen_s;
        pace->mark_delay_s = -ALERT_TIME_MAX_S; /* unknown: it matches none */
    }
}

static inline void check_delay(struct row_check *check) {
    struct stream_monitor *monitor = check->monitor;

    check->is_late = monitor->late_after_s != 0 &&
                     arrival_is_late(&check->group->pace, check->time_s,
                                     check->now_s, monitor->late_after_s);
    monitor->late_count += check->is_late;
}

static void set_storm(struct stream_monitor *monitor, struct gauge_group *group,
                      bool is_storm) {
    monitor->storm_groups -= group->is_storm;
    monitor->storm_groups += is_storm;
    group->is_storm = is_storm;
}

static void link_gauge(struct gauge_group *group, struct gauge *gauge,
                       size_t number) {
    gauge->number = (uint32_t)number;
    gauge->next = group->first;
    group->first = gauge;
    group->count++;
    group->incident_version = 0;
    group->storm_count += gauge_is_storm(gauge);
    group->has_learner |= gauge->has_learner;
}

/* Once for each gauge, at its first number. */
static void match_learner(const struct row_check *check, struct gauge *gauge,
                          struct qres_cell field) {
    uint8_t text[SERIES_FULL_NAME_SIZE];

    gauge_bind(gauge,
               learner_set_bind(check->learners, check->monitor->store.stream,
                                name_exactly(check, field, text),
                                check->row != NULL));
    check->group->has_learner |= gauge->has_learner;
    if (gauge->has_learner && gauge->learner->is_reported &&
        !check->is_predictive) {
        set_storm(check->monitor, check->group, true);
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

void monitor_report_anomaly(const struct row_check *check,
                            const struct gauge *gauge, const char *reason,
                            uint32_t score) {
    struct stream_monitor *monitor = check->monitor;
    char label[SERIES_LABEL_SIZE];
    struct qres_cell name = name_gauge(check, gauge, label);
    bool is_withheld =
        check->is_late || gauge_is_silenced(check, gauge, ALERT_ANOMALY);
    char series[ALERT_TEXT_SIZE];

    if (gauge->anomaly != NULL) {
        gauge->anomaly->event_count++;
    }
    monitor->anomaly_count++;
    monitor->unsilenced_count +=
        !gauge_is_silenced(check, gauge, ALERT_ANOMALY);
    unquote_alert_name(name, series);
    alert_store_raise(
        &check->hook->alerts,
        (struct alert_key){ALERT_ANOMALY, monitor->store.stream, series, 0},
        check->time_s, reason);
    if (admit_event(check, EVENT_ANOMALY, is_withheld)) {
        hook_tell(is_withheld ? NULL : check->hook, "anomaly",
                  monitor->store.stream, "%s %.*s at %s: %s (score %.1f)",
                  name_kind(check),
                  (int)utf8_prefix_size(name.text, name.size, EVENT_NAME_MAX),
                  (const char *)name.text, UTC_TEXT(check->time_s, SECOND),
                  reason, (double)score / QRES_ANOMALY_ONE);
    }
}

/* Otherwise a restart would count as a long time without findings. */
static void resume_findings(const struct row_check *check,
                            const struct stored_detector *detector) {
    struct anomaly_grouper *grouper = &check->group->grouper;

    if (detector != NULL && detector->finding_ms > grouper->finding_ms) {
        grouper->finding_ms = detector->finding_ms;
        grouper->has_finding = true;
    }
    if (detector != NULL && detector->finding_ms != 0) {
        monitor_resume_finding(check->monitor->store.saver, detector);
    }
}

static void check_anomaly(const struct row_check *check, struct gauge *gauge,
                          struct qres_cell field, double value) {
    struct stream_monitor *monitor = check->monitor;
    const struct series_row *row = check->row;

    if (!isfinite(value)) {
        return;
    }
    if (gauge->anomaly == NULL) {
        uint8_t text[SERIES_FULL_NAME_SIZE];

        gauge->anomaly = detector_store_claim(
            &monitor->store, name_exactly(check, field, text),
            row != NULL ? CLAIM_SERIES : CLAIM_COLUMN);
        resume_findings(check, gauge->anomaly);
        anomaly_peers_enrol(&monitor->store, gauge->anomaly, field);
    }
    if (gauge->anomaly != NULL &&
        (row == NULL ||
         series_is_next(&gauge->anomaly->last_ns, row, check->now_s))) {
        const struct qres_anomaly_sample sample = anomaly_sample(
            value, row != NULL ? row->time_ns / 1000000 : check->time_s * 1000);
        struct stored_detector *own = gauge->anomaly;
        struct qres_anomaly_event event;
        double previous = own->history.last;
        int wraps = own->history.wraps;
        bool is_found;

        monitor->store.has_changed = true;
        anomaly_history_add(&own->history, value, sample.time_ms);
        if (own->history.wraps == wraps + 1) {
            gauge_pool_wraps(check, gauge);
        }
        /* The direct call saves 1 % of all instructions. */
        is_found =
            (own->waveform == NULL
                 ? qres_anomaly_step(&own->state, &sample, monitor->sensitivity,
                                     &event)
                 : qres_waveform_step(own->waveform, &own->state, &sample,
                                      monitor->sensitivity, &event)) ||
            (own->history.probation != 0 &&
             anomaly_escalate(&own->history, &event));
        if (own->has_peers && inheritance_step(check, gauge, field)) {
            return;
        }
        if (own->history.changes == 0 &&
            (own->history.step > 0 || own->history.samples == 1) &&
            gauge_check_first_change(check, gauge, previous)) {
            return;
        }
        if (own->usual.low < own->usual.high &&
            gauge_repeats_fault(own, is_found, &event)) {
            monitor_keep_relapse(check, gauge, &event);
        } else if (is_found) {
            monitor_weigh_anomaly(check, gauge, value, &event);
        }
    }
}

/* Returns whether to report that it has become stuck, or no longer is. */
static inline bool check_sample(const struct row_check *check,
                                struct gauge *gauge, int64_t sample,
                                uint32_t decimals) {
    bool was_storm = gauge_regime(gauge) == QRES_REGIME_STORM;
    bool is_still;

    check->group->storm_count -= was_storm && !gauge->may_swing;
    gauge_set_decimals(gauge, decimals);
    if (!gauge->is_numeric) {
        gauge_check_alarm(check, gauge, sample);
    }
    if (gauge->still.run == 0) {
        gauge_resume_still(check, gauge, sample);
    }
    is_still = gauge_step(gauge, sample);
    if (gauge->still.run == 1) {
        gauge->moved_s = check->time_s;
    } else {
        is_still =
            gauge->was_still || (is_still && !gauge_may_rest(check, gauge));
    }
    if (gauge_regime(gauge) == QRES_REGIME_STORM) {
        if (!was_storm || gauge->has_learner) {
            gauge->may_swing = gauge_may_swing(check, gauge);
        }
        check->group->storm_count += !gauge->may_swing;
    }
    return is_still != gauge->was_still && check->hook != NULL;
}

static void report_still(const struct row_check *check, struct gauge *gauge,
                         struct qres_cell value) {
    /* The end is sent if the start was. */
    bool is_late = gauge->was_still ? gauge->was_still_late : check->is_late;
    bool is_withheld = is_late || gauge_is_silenced(check, gauge, ALERT_STILL);

    gauge->was_still = !gauge->was_still;
    gauge->was_still_late = is_late;
    if (admit_event(check, gauge->was_still ? EVENT_STILL : EVENT_MOVES,
                    is_withheld)) {
        char label[SERIES_LABEL_SIZE];
        struct qres_cell name = name_gauge(check, gauge, label);
        char series[ALERT_TEXT_SIZE];
        const struct alert_key key = {ALERT_STILL, check->monitor->store.stream,
                                      series, 0};

        unquote_alert_name(name, series);
        hook_alert(is_withheld ? NULL : check->hook,
                   gauge->was_still ? "still" : "moves", key,
                   "%s %.*s is %s %.*s", name_kind(check), (int)name.size,
                   (const char *)name.text,
                   gauge->was_still ? "stuck at" : "no longer stuck; new value",
                   (int)value.size, (const char *)value.text);
    }
}

/* A late row has already logged it. */
static void send_withheld_still(const struct row_check *check,
                                struct gauge *gauge) {
    gauge->was_still_late = false;
    if (!gauge_is_silenced(check, gauge, ALERT_STILL) &&
        admit_event(check, EVENT_STILL, false)) {
        char label[SERIES_LABEL_SIZE];
        struct qres_cell name = name_gauge(check, gauge, label);
        char text[ALERT_TEXT_SIZE];
        char series[ALERT_TEXT_SIZE];
        const struct alert_key key = {ALERT_STILL, check->monitor->store.stream,
                                      series, 0};

        unquote_alert_name(name, series);
        (void)snprintf(
            text, sizeof text, "%s %.*s is stuck at %.*f", name_kind(check),
            (int)utf8_prefix_size(name.text, name.size, EVENT_NAME_MAX),
            (const char *)name.text, (int)gauge->decimals,
            reading_to_real(gauge->still.last, gauge->decimals));
        hook_pass_event(check->hook,
                        (struct hook_event){"still", text, .key = key});
    }
}

static void change_alerts(const struct row_check *check, struct gauge *gauge,
                          int entered) {
    struct alert_store *store = &check->hook->alerts;
    char label[SERIES_LABEL_SIZE];
    char column[ALERT_TEXT_SIZE];
    struct alert_key key = {ALERT_STILL, check->monitor->store.stream,
                            check->row != NULL ? label : column, 0};
    struct incident_finding finding = {key, gauge->moved_s, gauge->moved_s,
                                       .is_late = check->is_late};
    char text[ALERT_TEXT_SIZE];

    unquote_alert_name(name_gauge(check, gauge, label), column);
    if ((entered & (GAUGE_STUCK | GAUGE_DEAD | GAUGE_STUCK_NOW)) != 0) {
        const struct alert *known = alert_list_find(&store->list, &key);

        if (known != NULL) { /* an earlier run may have seen more decimals */
            (void)snprintf(text, sizeof text, "%s", known->text);
        } else {
            (void)snprintf(text, sizeof text, "the value is stuck at %.*f",
                           (int)gauge->decimals,
                           reading_to_real(gauge->still.last, gauge->decimals));
        }
        alert_store_raise(store, key, check->time_s, text);
        if (gauge->was_still_late && !check->is_late) {
            send_withheld_still(check, gauge);
        }
        if ((gauge->condition & GAUGE_DEAD) != 0) {
            finding.text = text;
            incident_add(store, &finding);
        }
    } else if ((entered & GAUGE_MOVING) != 0) {
        alert_store_end(store, key, check->time_s);
    }
    key.kind = ALERT_STORM;
    if ((entered & GAUGE_STORM) != 0) {
        finding = (struct incident_finding){key, check->time_s, check->time_s,
                                            "readings changed unusually",
                                            .is_weak = true};
        alert_store_raise(store, key, check->time_s, finding.text);
        incident_add(store, &finding);
    } else if ((entered & GAUGE_CALM) != 0) {
        alert_store_end(store, key, check->time_s);
    }
}

static int grade_stuck(const struct row_check *check,
                       const struct gauge *gauge) {
    int stuck = GAUGE_STUCK | (check->is_late ? 0 : GAUGE_STUCK_NOW);

    return gauge_is_dead(check, gauge) ? stuck | GAUGE_DEAD : stuck;
}

/* The storm of a gauge counts only while its group is in one. */
static inline void update_alerts(const struct row_check *check,
                                 struct gauge *gauge) {
    int motion = gauge->was_still   ? grade_stuck(check, gauge)
                 : gauge->has_moved ? GAUGE_MOVING
                                    : 0;
    int regime = check->group->is_storm && gauge_is_storm(gauge) ? GAUGE_STORM
                                                                 : GAUGE_CALM;
    int condition = motion | (gauge_has_model(gauge) ? regime : 0);
    int entered = condition & ~gauge->condition;

    gauge->condition = (uint8_t)condition;
    /* A new series mostly has no alert to raise or to end. */
    if (entered != 0 && (check->hook->alerts.list.active_count !=
                             check->hook->alerts.list.incident_count ||
                         (entered & (GAUGE_STUCK | GAUGE_STORM)) != 0)) {
        change_alerts(check, gauge, entered);
    }
    if (check->hook->alerts.list.incident_count != 0 &&
        (gauge->has_incident || check->group->incident_version !=
                                    check->hook->alerts.incident_version)) {
        gauge_inform_incidents(check, gauge);
    }
}

/* ---- storms ------------------------------------------------------------- */

/* Names as many gauges as fit into the event. */
static void report_storm(const struct row_check *check, bool is_withheld) {
    bool is_table = check->row == NULL;
    char names[SERIES_LABEL_SIZE + 100] = "";
    char label[SERIES_LABEL_SIZE];
    uint32_t left = check->group->storm_count;
    size_t size = 0;

    for (const struct gauge *gauge = check->group->first; gauge != NULL;
         gauge = gauge->next) {
        struct qres_cell name;

        if (!gauge_is_storm(gauge)) {
            continue;
        }
        name = name_gauge(check, gauge, label);
        if (size + name.size + 2 <
            (is_table ? EVENT_NAME_MAX - 1 : sizeof names)) {
            size += (size_t)snprintf(names + size, sizeof names - size,
                                     "%s%.*s", size == 0 ? "" : ", ",
                                     (int)name.size, (const char *)name.text);
            left--;
        } else if (!is_table) {
            break;
        }
    }
    (void)snprintf(label, sizeof label, " and %" PRIu32 " more", left);
    hook_tell(is_withheld ? NULL : check->hook, "storm",
              check->monitor->store.stream, "anomaly detected in %s%s %s%s",
              name_kind(check),
              is_table && check->group->storm_count != 1 ? "s" : "", names,
              !is_table && left != 0 ? label : "");
}

/*
 * Whether to report a storm or, if no gauge is in one, its end. The storm of a
 * learner can last for thousands of rows, and must not hide other anomalies.
 */
static bool has_storm_event(const struct row_check *check) {
    struct gauge_group *group = check->group;
    uint32_t others = group->has_learner ? 0 : group->storm_count;
    uint32_t learners = 0;
    bool is_due = group->quiet == UINT8_MAX;
    bool would_start = false;

    /* A learner's regime also changes between samples, so count again. */
    for (const struct gauge *gauge = group->first;
         group->has_learner && gauge != NULL; gauge = gauge->next) {
        if (!gauge->has_learner) {
            others += gauge_is_storm(gauge);
        } else if (gauge_is_storm(gauge)) {
            learners++;
            would_start |=
                !gauge->learner->is_reported || gauge->learner->has_new_anomaly;
        }
    }
    group->storm_count = others + learners;
    would_start |= others != 0 && 4 * others >= group->count;
    if (!group->is_storm) {
        return would_start || learners != 0;
    }
    if (group->is_storm_late && !check->is_late) {
        return true; /* so far, it has only been logged */
    }
    if (learners == 0) {
        return others == 0;
    }
    group->quiet = (uint8_t)(would_start ? 0 : group->quiet + !is_due);
    return would_start && is_due;
}

static void check_storm(const struct row_check *check) {
    const char *stream = check->monitor->store.stream;
    struct gauge_group *group = check->group;

    if (!check->is_predictive && has_storm_event(check) &&
        check->hook != NULL) {
        bool is_late =
            group->storm_count == 0
                ? group->is_storm_late
                : check->is_late && (!group->is_storm || group->is_storm_late);
        bool is_silenced = storm_is_silenced(check);
        struct hook *hook = is_late || is_silenced ? NULL : check->hook;

        group->is_storm_late = is_late && group->storm_count != 0;
        group->quiet = 0;
        set_storm(check->monitor, group, group->storm_count != 0);
        if (group->is_storm &&
            admit_event(check, EVENT_STORM, check->is_late || is_silenced)) {
            report_storm(check, check->is_late || is_silenced);
        } else if (check->row == NULL) {
            hook_tell(hook, "calm", stream,
                      "anomaly ended; no column is anomalous");
        } else if (!group->is_storm &&
                   admit_event(check, EVENT_CALM, hook == NULL)) {
            char name[SERIES_LABEL_SIZE];

            device_silence_name(check->row->key, name);
            hook_tell(hook, "calm", stream,
                      "anomaly ended; no series of device %s is anomalous",
                      name);
        }
    }
    for (const struct gauge *gauge = group->first;
         group->has_learner && gauge != NULL; gauge = gauge->next) {
        if (gauge->has_learner && check->hook != NULL) {
            learner_note_event(gauge->learner, group->is_storm);
        }
    }
}

/* ---- the table ---------------------------------------------------------- */

/* A summary is lost without memory, or if a table cannot hold it. */
static void end_table_hour(struct stream_monitor *monitor) {
    int64_t time_s = monitor->hour * HOUR_SECONDS;
    struct qres_buffer row = {0};

    for (size_t i = 0; i < monitor->column_count; i++, row.size = 0) {
        struct column_gauge *column = &monitor->columns[i];

        if (column->summary.hour.count != 0 &&
            table_hour_print(&row, time_s, column->name, &column->summary) ==
                QRES_OK) {
            monitor->put_hour(monitor->context,
                              (struct qres_cell){row.data, row.size}, time_s);
        }
        column->summary = (struct hour_summary){0};
    }
    qres_buffer_free(&row);
}

/* Gives each new column the state of the next old one with its name. */
static void move_columns(struct stream_monitor *monitor,
                         struct qres_cell header, struct column_gauge *columns,
                         size_t count) {
    struct column_gauge *old = monitor->columns;
    ARRAY(struct gauge *) lists = {0}; /* of the old gauges, by name */
    struct name_table names = {0};
    struct qres_cell name;

    QRES_ASSERT(old != NULL || monitor->column_count == 0);
    for (size_t i = monitor->column_count; i-- > 1;) {
        uint32_t number = name_table_add(&names, old[i].name);

        if (ARRAY_PAD(&lists, names.count) == QRES_OK && number < lists.count) {
            old[i].gauge.next = lists.items[number];
            lists.items[number] = &old[i].gauge;
        }
    }
    for (size_t i = 0; i < count && qres_row_next_cell(&header, ',', &name);
         i++) {
        uint32_t number = name_table_find(&names, name);

        if (i != 0 && number < lists.count && lists.items[number] != NULL) {
            columns[i] = old[lists.items[number]->number];
            lists.items[number] = columns[i].gauge.next;
            memset(&old[columns[i].gauge.number], 0, sizeof *old);
        }
        columns[i].name = name;
    }
    name_table_free(&names);
    ARRAY_FREE(&lists);
}

static bool change_header(const struct row_check *check,
                          struct qres_cell header) {
    struct stream_monitor *monitor = check->monitor;
    size_t count = qres_row_count_cells(header, ',');
    /* The names follow the columns. */
    struct column_gauge *columns =
        calloc(count + header.size / sizeof *columns + 1, sizeof *columns);

    if (columns == NULL) {
        return false;
    }
    header.text = memcpy(columns + count, header.text, header.size);
    move_columns(monitor, header, columns, count);
    end_table_hour(monitor); /* of the columns that are gone */
    for (size_t i = 0; i < monitor->column_count; i++) {
        gauge_unbind(&monitor->columns[i].gauge, CLAIM_COLUMN);
    }
    free(monitor->columns);
    monitor->columns = columns;
    monitor->column_count = count;
    monitor->header = header;
    monitor->table.first = NULL;
    monitor->table.count = monitor->table.storm_count = 0;
    monitor->table.has_learner = false;
    resume_pace(check, monitor->silence.restart.start_s);
    for (size_t i = count; i-- > 1;) {
        link_gauge(&monitor->table, &columns[i].gauge, i);
    }
    if (check->learners != NULL &&
        learner_set_note_header(check->learners, monitor->store.stream,
                                header)) {
        set_storm(monitor, &monitor->table, true);
    }
    return true;
}

/* Leaves out late rows, and codes such as -9999 as far as they are known. */
static void summarise_sample(const struct row_check *check,
                             struct column_gauge *column, int64_t sample,
                             uint32_t decimals) {
    int64_t second = check->time_s - check->monitor->hour * HOUR_SECONDS;
    double value = reading_to_real(sample, decimals);

    absent_look(&column->absent, value);
    if (column->gauge.seen == GAUGE_FIRST &&
        column->gauge.decimals == decimals) {
        absent_decide(&column->absent, 1);
    }
    if (second >= 0 && !absent_is(&column->absent, value)) {
        hour_summary_add(&column->summary, (uint32_t)second, sample, decimals);
    }
}

static double parse_real(struct qres_cell cell) {
    struct qres_number number;

    if (qres_row_is_quoted(cell)) {
        cell = (struct qres_cell){cell.text + 1, cell.size - 2};
    }
    return qres_number_scan(&number, cell.text, cell.size, '.')
               ? qres_real_value(&number, cell)
               : (double)NAN;
}

static void check_cell(const struct row_check *check,
                       struct column_gauge *column, struct qres_cell cell) {
    struct gauge *gauge = &column->gauge;
    double real = parse_real(cell);
    int state = isnan(real) ? state_of_word(cell) : -1;
    uint32_t decimals = 0;
    int64_t sample;

    row_behaviour_put_cell(check, column, cell, real);
    if (state >= 0) {
        gauge->is_boolean = true;
        real = state;
        cell = qres_cell_of(state != 0 ? "1" : "0");
    }
    /* A learner without a column takes the first number, and no state. */
    if (check->learners != NULL && !gauge->is_matched && state < 0 &&
        reading_from_cell(cell, &decimals, &sample)) {
        match_learner(check, gauge, column->name);
    }
    decimals = gauge->decimals;
    if (reading_from_cell(cell, &decimals, &sample)) {
        if (state < 0) {
            summarise_sample(check, column, sample, decimals);
        }
        if (check_sample(check, gauge, sample, decimals) &&
            (state < 0 || gauge->was_still)) {
            report_still(check, gauge, cell);
        }
    } else if (gauge->has_learner) {
        learner_skip(gauge->learner);
    }
    if (check->monitor->sensitivity != 0) {
        check_anomaly(check, gauge, column->name, real);
    }
}

void monitor_put_cells(struct row_check *check, struct qres_cell header,
                       struct qres_cell cells) {
    struct stream_monitor *monitor = check->monitor;
    int64_t hour = hour_of_second(check->time_s);
    bool is_first = monitor->columns == NULL;
    struct qres_cell cell;

    check->group = &monitor->table;
    if ((is_first || !qres_cell_same(header, monitor->header)) &&
        !change_header(check, header)) {
        return;
    }
    if (is_first || hour >= monitor->hour || ++monitor->late >= LATE_ROWS_MAX) {
        if (hour != monitor->hour) {
            end_table_hour(monitor);
        }
        monitor->hour = hour;
        monitor->late = 0;
    }
    check_delay(check);
    (void)qres_row_next_cell(&cells, ',', &cell); /* the time */
    for (size_t i = 1;
         i < monitor->column_count && qres_row_next_cell(&cells, ',', &cell);
         i++) {
        check_cell(check, &monitor->columns[i], cell);
    }
    if (monitor->row_anomalies.count != 0) {
        monitor_group_anomalies(check);
    }
    if (monitor->column_count > 1 && check->hook != NULL) {
        check_storm(check);
        for (size_t i = 1; i < monitor->column_count; i++) {
            update_alerts(check, &monitor->columns[i].gauge);
        }
    }
}

/* ---- series ------------------------------------------------------------- */

/* Adds entries for the series and keys that are new in the index. */
static int follow_index(struct stream_monitor *monitor) {
    while (monitor->series.count < series_index_count(monitor->index)) {
        struct series_slot slot = {0};
        uint32_t field;

        series_index_at(monitor->index, (uint32_t)monitor->series.count,
                        &slot.device, &field);
        RETURN_IF_ERROR(ARRAY_PAD(&monitor->devices, (size_t)slot.device + 1));
        RETURN_IF_ERROR(ARRAY_PUSH(&monitor->series, slot));
    }
    return QRES_OK;
}

/* NULL if the series has had no number yet. */
static struct gauge *find_gauge(const struct row_check *check, uint32_t number,
                                const struct series_field *field) {
    struct series_slot *slot = &check->monitor->series.items[number];
    uint32_t decimals = 0;
    int64_t sample;

    if ((slot->gauge != NULL &&
         (check->learners == NULL || slot->gauge->is_matched)) ||
        !reading_from_value(&field->value, &decimals, &sample)) {
        return slot->gauge;
    }
    if (slot->gauge == NULL &&
        (slot->gauge = calloc(1, sizeof *slot->gauge)) != NULL) {
        slot->gauge->last_ns = INT64_MIN;
        link_gauge(check->group, slot->gauge, number);
    }
    if (slot->gauge != NULL && check->learners != NULL) {
        match_learner(check, slot->gauge, field->name);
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

/* Returns the field, or `number` if it is a Boolean or such a word. */
static inline const struct series_field *
convert_state(const struct row_check *check, const struct series_field *field,
              struct series_field *number) {
    int state;

    if (value_is_number(&field->value)) {
        return field;
    }
    state = field->value.type == SERIES_BOOLEAN ? (int)field->value.integer
            : field->value.type == SERIES_STRING
                ? state_of_word(field->value.text)
                : -1;
    if (state < 0) {
        return field;
    }
    /* Home Assistant writes a state as a word, and again as a number. */
    for (size_t i = 0;
         qres_cell_is(field->name, "state") && i < check->row->field_count;
         i++) {
        if (qres_cell_is(check->row->fields[i].name, "value")) {
            return field;
        }
    }
    *number = *field;
    number->value = value_of_integer(state);
    return number;
}

/* A learner also learns approximate values. They and states are never stuck. */
static void check_value(const struct row_check *check, uint32_t number,
                        const struct series_field *written, bool is_exact) {
    struct series_field state;
    const struct series_field *field = convert_state(check, written, &state);
    struct stream_monitor *monitor = check->monitor;
    struct gauge *gauge = find_gauge(check, number, field);
    const struct gauge *next = number + 1 < monitor->series.count
                                   ? monitor->series.items[number + 1].gauge
                                   : NULL;
    uint32_t decimals;
    int64_t sample;

    if (gauge == NULL || !(is_exact || gauge->has_learner)) {
        return;
    }
    if (field == &state) {
        gauge->is_boolean = true;
    }
    if (next != NULL) {
        PREFETCH(next)
    }
    if (is_exact && monitor->sensitivity != 0 &&
        value_is_number(&field->value)) {
        check_anomaly(check, gauge, field->name, value_to_real(&field->value));
    }
    if (next != NULL && next->anomaly != NULL) {
        PREFETCH(next->anomaly)
    }
    decimals = gauge->decimals;
    if (!reading_from_value(&field->value, &decimals, &sample)) {
        if (gauge->has_learner) {
            learner_skip(gauge->learner);
        }
    } else if (!series_is_next(&gauge->last_ns, check->row, check->now_s)) {
        return;
    } else if (!is_exact) {
        gauge_set_decimals(gauge, decimals);
        learner_step(gauge->learner, sample, decimals);
    } else if (check_sample(check, gauge, sample, decimals) &&
               (field != &state || gauge->was_still)) {
        char text[40];

        (void)snprintf(text, sizeof text, "%.*f", (int)decimals,
                       reading_to_real(sample, decimals));
        monitor->stuck_series -= gauge->was_still;
        report_still(check, gauge, qres_cell_of(text));
        monitor->stuck_series += gauge->was_still;
    }
}

/* Rows that raise no other events still end a silence. */
static void note_input(const struct row_check *check) {
    struct stream_monitor *monitor = check->monitor;
    struct gauge_group *device = check->group;

    if (device->entry == 0) {
        char name[SERIES_LABEL_SIZE];

        device_silence_name(check->row->key, name);
        device->entry = device_silence_add(&monitor->silence, name) + 1;
        if (device->entry != 0) {
            resume_pace(check, cadence_seen_s(&monitor->silence.entries
                                                   .items[device->entry - 1]
                                                   .cadence));
        }
    }
    monitor->silence.is_undated = !check->row->has_own_time;
    if (device->entry != 0) {
        device_silence_note(&monitor->silence, device->entry - 1, check->time_s,
                            check->now_s);
    }
}

void monitor_put_series(struct row_check *check, const uint32_t *numbers) {
    struct stream_monitor *monitor = check->monitor;
    const struct series_row *row = check->row;

    if (row->field_count == 0 || follow_index(monitor) != QRES_OK) {
        return;
    }
    check->group =
        &monitor->devices.items[monitor->series.items[numbers[0]].device];
    row_behaviour_put_series(check, numbers);
    if (!check->is_predictive) {
        note_input(check);
    }
    check_delay(check);
    for (size_t i = 0; i < row->field_count; i++) {
        bool is_exact = i >= 64 || (check->approximate_fields >> i & 1) == 0;

        if (is_exact || check->learners != NULL) {
            check_value(check, numbers[i], &row->fields[i], is_exact);
        }
    }
    if (monitor->row_anomalies.count != 0) {
        monitor_group_anomalies(check);
    }
    check_storm(check);
    for (size_t i = 0; check->hook != NULL && i < row->field_count; i++) {
        if (monitor->series.items[numbers[i]].gauge != NULL) {
            update_alerts(check, monitor->series.items[numbers[i]].gauge);
        }
    }
    if (check->learners != NULL) {
        learner_set_note_series(check->learners, monitor->store.stream,
                                check->now_s);
    }
}

void monitor_renumber(struct stream_monitor *monitor, const uint32_t *moved) {
    struct stream_monitor old = *monitor;

    memset(&monitor->series, 0, sizeof monitor->series);
    memset(&monitor->devices, 0, sizeof monitor->devices);
    monitor->storm_groups = monitor->table.is_storm;
    (void)follow_index(monitor); /* detectors without a slot restart */
    for (size_t i = 0; i < old.series.count; i++) {
        struct series_slot from = old.series.items[i];

        if (moved[i] < monitor->series.count) {
            struct series_slot *slot = &monitor->series.items[moved[i]];
            struct gauge_group *device = &monitor->devices.items[slot->device];
            const struct gauge_group *before = &old.devices.items[from.device];

            set_storm(monitor, device, before->is_storm);
            device->is_storm_late = before->is_storm_late;
            device->grouper = before->grouper;
            device->pace = before->pace;
            slot->gauge = from.gauge;
            if (from.gauge != NULL) {
                link_gauge(device, from.gauge, moved[i]);
            }
        } else if (from.gauge != NULL) {
            monitor->stuck_series -= from.gauge->was_still;
            gauge_unbind(from.gauge, CLAIM_SERIES);
            free(from.gauge);
        }
    }
    ARRAY_FREE(&old.series);
    ARRAY_FREE(&old.devices);
    row_behaviour_renumber(monitor, behaviour_table_sweep);
    device_silence_sweep(&monitor->silence, &monitor->index->keys);
}

/* ---- life cycle --------------------------------------------------------- */

static void report_omitted(struct stream_monitor *monitor, int64_t now_s,
                           bool is_last) {
    struct device_silence *to = &monitor->silence;
    struct event_limit *limits[] = {&to->limit, &monitor->anomaly_limit,
                                    &monitor->late_limits[0],
                                    &monitor->late_limits[1]};

    for (size_t i = 0; i < sizeof limits / sizeof limits[0]; i++) {
        if (is_last) { /* there is no next minute */
            limits[i]->summarised_s = 0;
        }
        event_limit_summarise(limits[i], to->hook, to->stream, now_s);
    }
}

void monitor_tick(struct stream_monitor *monitor, int64_t now_s) {
    device_silence_check(&monitor->silence, now_s);
    report_omitted(monitor, now_s, false);
    detector_store_tick(&monitor->store, monitor->silence.hook->loop);
}

void monitor_end(struct stream_monitor *monitor, int64_t now_s) {
    end_table_hour(monitor);
    report_omitted(monitor, now_s, true);
}

void monitor_forget(struct stream_monitor *monitor) {
    for (size_t i = 0; i < monitor->column_count; i++) {
        gauge_unbind(&monitor->columns[i].gauge, CLAIM_COLUMN);
    }
    free(monitor->columns);
    monitor->columns = NULL;
    monitor->column_count = 0;
    monitor->header = (struct qres_cell){0};
    set_storm(monitor, &monitor->table, false);
    monitor->table = (struct gauge_group){0};
    for (size_t i = 0; i < monitor->devices.count; i++) {
        monitor->devices.items[i].entry = 0;
    }
    device_silence_free(&monitor->silence);
    row_behaviour_renumber(monitor, behaviour_table_free);
    detector_store_forget_all(&monitor->store);
}

void monitor_free(struct stream_monitor *monitor) {
    for (size_t i = 0; i < monitor->series.count; i++) {
        free(monitor->series.items[i].gauge);
    }
    free(monitor->columns);
    ARRAY_FREE(&monitor->series);
    ARRAY_FREE(&monitor->devices);
    device_silence_free(&monitor->silence);
    detector_store_close(&monitor->store);
    *monitor = (struct stream_monitor){0};
}
