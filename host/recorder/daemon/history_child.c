/*
 * history_child.c: answers GET /api/v1/alerts/history in a query process.
 *
 * Module: recorder/daemon. Spec: spec/alerts.md 3.1. Unlike a query of the
 * stream, it includes the latest alerts, and can be limited to a token's scope.
 */
#include "recorder_daemon_private.h"

#include "base_json.h"
#include "series_scan.h"

struct history_answer {
    const char *state;
    const char *scope;
    const char *selected; /* a stream; empty: all */
    int64_t from_ms;
    int64_t to_ms;
    int64_t first_end_ms; /* of the rows that the caller may read */
    struct json json;
};

static int64_t find_end_ms(const struct series_row *row) {
    for (size_t i = 0; i < row->field_count; i++) {
        if (qres_cell_is(row->fields[i].name, "end_ms")) {
            return row->fields[i].value.integer;
        }
    }
    return INT64_MAX;
}

static void write_history_field(struct history_answer *answer,
                                const struct series_field *field) {
    const struct series_value *value = &field->value;
    struct json *json = &answer->json;
    char name[SERIES_NAME_MAX + 1];
    char text[ALERT_RECORD_SIZE];

    (void)snprintf(name, sizeof name, "%.*s", (int)field->name.size,
                   (const char *)field->name.text);
    if (value->type == SERIES_STRING) {
        (void)snprintf(text, sizeof text, "%.*s", (int)value->text.size,
                       value->text.size != 0 ? (const char *)value->text.text
                                             : "");
        if (strcmp(name, "text") == 0 && scope_is_limited(answer->scope)) {
            text[web_measure_own_text(text)] = '\0';
        }
        json_text(json, name, text);
    } else if (value->type == SERIES_FLOAT) {
        json_exact(json, name, value->real);
    } else if (value->type == SERIES_BOOLEAN) {
        json_bool(json, name, value->integer != 0);
    } else {
        json_integer(json, name, value->integer);
    }
}

static void write_history_row(struct history_answer *answer,
                              const struct series_row *row) {
    struct series_key_reader tags = {.rest = row->key};
    int64_t start_ms = series_seconds(row->time_ns) * 1000;
    int64_t end_ms = find_end_ms(row);
    char measurement[ALERT_TEXT_SIZE];
    char stream[ALERT_TEXT_SIZE];
    char shown[STREAM_NAME_SIZE];

    alert_row_tag(row->key, "measurement", measurement);
    alert_row_tag(row->key, "stream", stream);
    if (scope_is_limited(answer->scope) &&
        (measurement[0] == '\0' ||
         !scope_has_stream(answer->scope, answer->state, stream))) {
        return;
    }
    if (end_ms < answer->first_end_ms) {
        answer->first_end_ms = end_ms;
    }
    if (start_ms > answer->to_ms || end_ms < answer->from_ms ||
        (answer->selected[0] != '\0' &&
         strcmp(answer->selected, stream) != 0)) {
        return;
    }
    json_open(&answer->json, NULL, '{');
    json_integer(&answer->json, "start_ms", start_ms);
    for (struct series_tag tag; series_key_next(&tags, &tag);) {
        if (qres_cell_is(tag.name, "stream")) {
            tag.value =
                qres_cell_of(web_show_stream(answer->state, stream, shown));
        }
        write_history_field(
            answer, &(struct series_field){tag.name, value_of_text(tag.value)});
    }
    for (size_t i = 0; i < row->field_count; i++) {
        write_history_field(answer, &row->fields[i]);
    }
    json_close(&answer->json, '}');
}

static void write_history_rows(struct history_answer *answer,
                               struct fault *fault) {
    const struct series_filter all = {.from_ns = INT64_MIN, .to_ns = INT64_MAX};
    struct series_scan *scan = NULL;
    const struct series_row *row;

    json_open(&answer->json, "rows", '[');
    if (series_store_exists(answer->state, ALERT_STREAM) &&
        series_scan_open(&scan, answer->state, ALERT_STREAM, &all, fault) ==
            QRES_OK) {
        while (series_scan_next(scan, &row, fault) == QRES_OK && row != NULL) {
            write_history_row(answer, row);
        }
    }
    series_scan_close(scan);
    json_close(&answer->json, ']');
}

int history_query_print(char **words, FILE *out) {
    struct history_answer answer = {.state = words[0],
                                    .scope = words[2],
                                    .selected = words[3],
                                    .from_ms = strtoll(words[4], NULL, 10),
                                    .to_ms = strtoll(words[5], NULL, 10),
                                    .first_end_ms = INT64_MAX,
                                    .json.to = out};
    struct alert_journal journal = {0};
    struct history_result stored = alert_journal_store(&journal, answer.state);
    int64_t kept_ms = (stored.lost_s + 1) * 1000;
    struct fault unread = {0};
    bool is_complete;

    alert_journal_free(&journal);
    (void)fputc('y', out);
    json_open_compact(&answer.json, NULL, '{');
    write_history_rows(&answer, &unread);
    is_complete = stored.fault.result == QRES_OK && unread.result == QRES_OK;
    json_count_or_null(&answer.json, "complete_from_ms",
                       is_complete && answer.first_end_ms != INT64_MAX,
                       (uint64_t)(answer.first_end_ms > kept_ms
                                      ? answer.first_end_ms
                                      : kept_ms));
    json_bool(&answer.json, "is_complete", is_complete);
    json_close(&answer.json, '}');
    return fflush(out) != 0;
}
