/*
 * alert_history.c: stores the past alerts of the journal as rows of a stream.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md 3.1. The journal serves as the
 * write-ahead log of that stream. Its rows are points, so storing a record
 * again after a crash changes nothing.
 */
#include "recorder_alerts_private.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <unistd.h>

#include "row_delivery.h"
#include "segment_list.h"
#include "state_file.h"
#include "state_paths.h"
#include "stream_delete.h"
#include "wall_clock.h"

#define ROW_FIELD_MAX   16
#define ROW_TIME_MAX_S  (INT64_MAX / SERIES_SECOND_NS - 1)
#define PURGE_PERIOD_MS 1000 /* maintenance purges the rest */

#define ID_CELL(id) ((struct qres_cell){(uint8_t *)&(uint64_t){id}, 8})

/* ---- rows --------------------------------------------------------------- */

struct history_row {
    uint8_t key[SERIES_KEY_MAX];
    size_t key_size;
    struct series_field fields[ROW_FIELD_MAX];
    size_t field_count;
    char id[17];
    char columns[ALERT_RECORD_SIZE];
    char kinds[ALERT_TEXT_SIZE];
    struct incident_report report;
};

/* The tags must come in the order of their names. */
static void add_row_tag(struct history_row *row, const char *name,
                        struct qres_cell value) {
    value.size = value.size < ALERT_TEXT_SIZE ? value.size : ALERT_TEXT_SIZE;
    if (value.size != 0) {
        row->key_size +=
            series_tag_print(&(struct series_tag){qres_cell_of(name), value},
                             row->key + row->key_size);
    }
}

static void add_row_field(struct history_row *row, const char *name,
                          struct series_value value) {
    QRES_ASSERT(row->field_count < ROW_FIELD_MAX);
    row->fields[row->field_count++] =
        (struct series_field){qres_cell_of(name), value};
}

static void add_row_text(struct history_row *row, const char *name,
                         const char *text) {
    add_row_field(row, name, value_of_text(qres_cell_of(text)));
}

/* Adds nothing unless the text is a number. */
static void add_row_number(struct history_row *row, const char *name,
                           struct qres_cell text) {
    struct series_value value = {.type = SERIES_FLOAT};

    if (scalar_read_real(text, &value.real) && isfinite(value.real)) {
        add_row_field(row, name, value);
    }
}

static void add_alert_tags(struct history_row *row, const struct alert *alert) {
    const struct alert_key *key = &alert->key;
    char text[STREAM_NAME_SIZE];

    add_row_tag(row, "kind", qres_cell_of(alert_kind_name(key->kind)));
    if (alert_is_of_rows(key)) {
        (void)stream_name_measurement(key->stream, text);
        add_row_tag(row, "measurement", qres_cell_of(text));
    }
    if (key->kind == ALERT_RULE && key->node == 0) {
        add_row_tag(row, "no_readings", qres_cell_of("true"));
    } else if (key->kind != ALERT_RULE && key->node != 0) {
        (void)snprintf(text, sizeof text, "%" PRIu64, key->node);
        add_row_tag(row, "node", qres_cell_of(text));
    }
    add_row_tag(row, "rule", alert_rule_name(alert));
    add_row_tag(row, "series", qres_cell_of(key->series));
    add_row_tag(row, "stream", qres_cell_of(key->stream));
    row->key_size--; /* the last comma */
}

static void append_entry(char *list, size_t size, struct qres_cell entry) {
    size_t used = strlen(list);

    (void)snprintf(list + used, size - used, "%s%.*s", used != 0 ? "\t" : "",
                   (int)entry.size, (const char *)entry.text);
}

static void add_incident_fields(struct history_row *row,
                                const struct alert *alert) {
    const struct incident *incident = &alert->incident;
    const char *list = incident->columns;

    for (struct qres_cell name; incident_next_entry(&list, &name);) {
        append_entry(row->columns, sizeof row->columns, name);
    }
    for (unsigned kind = 0; kind < ALERT_INCIDENT; kind++) {
        if ((incident->kinds >> kind & 1) != 0) {
            append_entry(row->kinds, sizeof row->kinds,
                         qres_cell_of(alert_kind_name((enum alert_kind)kind)));
        }
    }
    incident_describe(alert, &row->report);
    add_row_text(row, "columns", row->columns);
    add_row_text(row, "kinds", row->kinds);
    add_row_field(row, "is_alarm", value_of_boolean(incident_is_alarm(alert)));
    add_row_field(row, "is_late",
                  value_of_boolean(incident->state == INCIDENT_LATE));
    add_row_number(row, "worst", qres_cell_of(row->report.worst));
    add_row_number(row, "other_worst", qres_cell_of(row->report.other_worst));
    if (row->report.worst[0] != '\0') {
        add_row_text(row, "worst_column", row->report.column);
    }
}

/* A point cannot remove a value, so the fields of marks are never null. */
static void add_alert_fields(struct history_row *row, const struct alert *alert,
                             const struct alert_marks *marks) {
    uint64_t id = alert_id(alert);
    const struct alert_mark *seen = alert_marks_find(marks, id);
    const struct alert_mark *silenced = alert_marks_find(marks, ~id);

    (void)snprintf(row->id, sizeof row->id, "%016" PRIx64, id);
    add_row_text(row, "id", row->id);
    add_row_field(row, "end_ms", value_of_integer(alert->end_s * 1000));
    add_row_field(row, "duration_s",
                  value_of_integer(alert->end_s - alert->start_s));
    add_row_text(row, "text", alert->text);
    add_row_field(row, "acknowledged_ms",
                  value_of_integer(seen != NULL ? seen->time_s * 1000 : 0));
    add_row_text(row, "acknowledged_by", seen != NULL ? seen->by : "");
    add_row_text(row, "silenced_by", silenced != NULL ? silenced->by : "");
    if (alert->key.kind == ALERT_INCIDENT) {
        add_incident_fields(row, alert);
    } else if (alert->key.kind == ALERT_RULE) {
        add_row_number(row, "worst", alert_worst_text(alert));
    }
}

/* ---- the stream --------------------------------------------------------- */

struct history_pass {
    const char *state;
    struct alert_marks marks;
    struct name_table marked;  /* identifiers whose marks have changed */
    struct name_table dropped; /* by the present run of `dropped` lines */
    struct name_table ids;     /* of the past alerts so far */
    struct u32_array counts;   /* of those with each identifier */
    struct row_delivery delivery;
    struct fault *fault;
};

void alert_row_tag(struct qres_cell key, const char *name,
                   char out[ALERT_TEXT_SIZE]) {
    struct series_key_reader reader;
    struct qres_cell value = series_key_value(&reader, key, qres_cell_of(name));

    (void)snprintf(out, ALERT_TEXT_SIZE, "%.*s", (int)value.size,
                   value.size != 0 ? (const char *)value.text : "");
}

static bool is_dropped_row(void *context, struct qres_cell key) {
    char measurement[ALERT_TEXT_SIZE];
    char stream[ALERT_TEXT_SIZE];
    char series[ALERT_TEXT_SIZE];

    alert_row_tag(key, "measurement", measurement);
    alert_row_tag(key, "stream", stream);
    alert_row_tag(key, "series", series);
    return measurement[0] != '\0' && alert_is_dropped(context, stream, series);
}

static int delete_dropped_rows(struct history_pass *pass) {
    /* With all times, the deletion would leave a notice of its own. */
    const struct stream_deletion deletion = {pass->state,
                                             ALERT_STREAM,
                                             {ALL_TIME.first, INT64_MAX - 2},
                                             is_dropped_row,
                                             &pass->dropped};
    int lock;

    if (pass->dropped.count == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(row_delivery_close(&pass->delivery, pass->fault));
    if (series_store_exists(pass->state, ALERT_STREAM)) {
        /* The journal must not wait for the end of a backup. */
        lock = state_file_lock(STATE_PATH(DELETION_LOCK_PATH, pass->state),
                               "a backup or deletion is running", pass->fault);
        if (lock < 0) {
            return lock;
        }
        (void)close(lock);
        RETURN_IF_ERROR(stream_delete(&deletion, pass->fault));
        (void)segment_purge_stream(pass->state, ALERT_STREAM,
                                   monotonic_ms() + PURGE_PERIOD_MS,
                                   &(struct fault){0});
    }
    name_table_free(&pass->dropped);
    return QRES_OK;
}

/* ---- records ------------------------------------------------------------ */

/* Its place among the alerts with its key that began in the same second. */
static int place_alert(struct history_pass *pass, const struct alert *alert,
                       int64_t *time_ns) {
    uint32_t number = name_table_add(&pass->ids, ID_CELL(alert_id(alert)));
    int64_t start_s = llabs(alert->start_s) <= ROW_TIME_MAX_S ? alert->start_s
                      : alert->start_s < 0                    ? -ROW_TIME_MAX_S
                                                              : ROW_TIME_MAX_S;
    int64_t place = llabs(alert->incident.number);
    uint32_t *count;

    if (number == NAME_NONE ||
        ARRAY_PAD(&pass->counts, pass->ids.count) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    count = &pass->counts.items[number];
    if (alert->key.kind != ALERT_INCIDENT &&
        (*count == 0 || !alert_is_correction(alert))) {
        place = (*count)++;
    }
    *time_ns = start_s * SERIES_SECOND_NS + place % SERIES_SECOND_NS;
    return QRES_OK;
}

static int add_past_alert(struct history_pass *pass, const struct alert *alert,
                          bool is_new) {
    struct series_row point = {.has_own_time = true, .is_point = true};

    RETURN_IF_ERROR(place_alert(pass, alert, &point.time_ns));
    if (is_new ||
        name_table_find(&pass->marked, ID_CELL(alert_id(alert))) != NAME_NONE) {
        struct history_row row = {0};

        add_alert_tags(&row, alert);
        add_alert_fields(&row, alert, &pass->marks);
        point.key = (struct qres_cell){row.key, row.key_size};
        point.fields = row.fields;
        point.field_count = row.field_count;
        return row_delivery_put(&pass->delivery, &point, pass->fault);
    }
    return QRES_OK;
}

/* Finds the part that is stored, and what must be stored again. */
static int survey_journal(struct history_pass *pass, struct qres_cell file,
                          size_t *stored_size, int64_t *lost_s) {
    char line[ALERT_RECORD_SIZE];

    for (size_t at = 0; at < file.size;) {
        const char *rest;

        if (!alert_journal_line(file, &at, line)) {
            continue;
        }
        if ((rest = skip_start(line, JOURNAL_STORED)) != NULL &&
            scalar_parse_integer(rest, 0, ALERT_TIME_MAX_S, lost_s)) {
            *stored_size = at;
            name_table_free(&pass->marked);
        } else if ((rest = skip_start(line, JOURNAL_DISCARDED)) != NULL &&
                   *stored_size == 0) {
            (void)scalar_parse_integer(rest, 0, ALERT_TIME_MAX_S, lost_s);
        } else if ((rest = skip_start(line, JOURNAL_MARKED)) != NULL &&
                   name_table_add(&pass->marked,
                                  ID_CELL(strtoull(rest, NULL, 16))) ==
                       NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

static int store_records(struct history_pass *pass, struct qres_cell file,
                         size_t stored_size, bool *has_stored) {
    struct excursion_record excursions = {0};
    char line[ALERT_RECORD_SIZE];

    for (size_t at = 0; at < file.size;) {
        bool is_new = at >= stored_size;
        struct alert alert;
        const char *rest;

        if (!alert_journal_line(file, &at, line)) {
            continue;
        }
        if (is_new && (rest = skip_start(line, JOURNAL_DROPPED)) != NULL) {
            *has_stored = true;
            if (name_table_add(&pass->dropped, qres_cell_of(rest)) ==
                NAME_NONE) {
                return QRES_E_MEMORY;
            }
        }
        if (excursions_parse(line, &excursions) || !alert_parse(line, &alert)) {
            continue;
        }
        excursions_attach(&excursions, &alert);
        if (alert.end_s != ALERT_ACTIVE) {
            RETURN_IF_ERROR(delete_dropped_rows(pass));
            RETURN_IF_ERROR(add_past_alert(pass, &alert, is_new));
            *has_stored |= is_new || pass->marked.count != 0;
        }
    }
    return delete_dropped_rows(pass);
}

int alert_history_store(const char *state, struct qres_cell file,
                        struct history_result *result) {
    struct history_pass pass = {
        .state = state,
        .delivery = {.state = state, .stream = ALERT_STREAM},
        .fault = &result->fault};
    size_t stored_size = 0;

    if (fault_code(pass.fault, survey_journal(&pass, file, &stored_size,
                                              &result->lost_s)) == QRES_OK &&
        stored_size < file.size) {
        (void)alert_marks_read(&pass.marks, state, &(struct fault){0});
        (void)fault_code(pass.fault, store_records(&pass, file, stored_size,
                                                   &result->has_stored));
    }
    (void)row_delivery_close(&pass.delivery, pass.fault);
    ARRAY_FREE(&pass.counts);
    name_table_free(&pass.ids);
    name_table_free(&pass.dropped);
    name_table_free(&pass.marked);
    alert_marks_free(&pass.marks);
    return result->fault.result;
}
