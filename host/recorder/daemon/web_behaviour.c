/*
 * web_behaviour.c: the behaviours of all series, as JSON.
 *
 * Module: recorder/daemon. Spec: spec/behaviour.md 1.
 */
#include <string.h>

#include "databases.h"
#include "protocol_http.h"
#include "recorder_daemon_private.h"
#include "wall_clock.h"

/* The time up to which the rows of a device should have arrived. */
static int64_t find_horizon(const struct source *source, struct qres_cell key) {
    const struct device_silence *silence;
    char label[SERIES_LABEL_SIZE];
    uint32_t number;

    if (source == NULL) {
        return wall_clock_s();
    }
    silence = &source->stream.monitor.silence;
    device_silence_name(key, label);
    number = name_table_find(&silence->labels, qres_cell_of(label));
    return wall_clock_s() -
           cadence_lag_s(number != NAME_NONE
                             ? &silence->entries.items[number].cadence
                             : &source->stream.cadence);
}

static void write_behaviour(const struct behaviour_table *table,
                            uint32_t number, const struct source *source,
                            struct json *json) {
    static const char *const kinds[] = {"measurement", "counter", "state"};
    const struct behaviour_entry *entry = &table->entries.items[number];
    const struct behaviour found = behaviour_table_at(table, number);
    struct qres_cell key = name_table_at(&table->keys, entry->device);
    uint8_t text[SERIES_FULL_NAME_SIZE];
    struct qres_cell name = series_name_join(
        name_table_at(&table->fields, entry->field), key, text);

    json_open(json, NULL, '{');
    json_bytes(json, "name", name.text, name.size);
    if (found.reporting == REPORTING_UNKNOWN) {
        json_null(json, "reporting");
    } else {
        json_text(json, "reporting",
                  found.reporting == REPORTING_SAMPLED ? "sampled"
                                                       : "on_change");
    }
    json_text(json, "kind", kinds[found.kind]);
    json_bool(json, "is_kind_set", entry->overrides.has_kind);
    json_bool(json, "can_idle", found.can_idle);
    json_count_or_null(json, "interval_ms", found.interval_s != 0,
                       (uint64_t)found.interval_s * 1000);
    json_count_or_null(json, "hold_ms", found.hold_s != 0,
                       (uint64_t)found.hold_s * 1000);
    json_integer(json, "seen_ms", found.seen_s * 1000);
    json_bool(json, "is_overdue",
              behaviour_is_overdue(&found, find_horizon(source, key)));
    json_bool(json, "is_ended", found.is_ended);
    json_close(json, '}');
}

static void write_behaviours(const struct behaviour_table *table,
                             const struct source_set *set, struct json *json) {
    const struct source *source = source_set_find(set, table->stream);
    char name[STREAM_NAME_SIZE];

    stream_name_list(table->state, table->stream, name);
    json_open(json, NULL, '{');
    json_text(json, "name", name);
    json_open(json, "series", '[');
    for (uint32_t i = 0; i < table->entries.count; i++) {
        if (table->entries.items[i].habits.seen_s != 0) {
            write_behaviour(table, i, source, json);
        }
    }
    json_close(json, ']');
    json_close(json, '}');
}

void web_behaviour(const struct web_call *call) {
    const struct behaviour_set *all = call->web->config.hook->behaviours;
    char stream[STREAM_NAME_SIZE] = "";
    struct json json = {0};
    char *text = NULL;
    size_t size = 0;

    for (unsigned i = 0; i < call->request->word_count; i++) {
        const char *word = call->request->words[i];

        if (strncmp(word, "stream=", strlen("stream=")) != 0 ||
            !database_resolve_stream(all->state, word + strlen("stream="),
                                     stream)) {
            http_refuse(call->exchange, 400, "query",
                        "invalid query parameter: expected stream=NAME");
            return;
        }
    }
    json.to = open_memstream(&text, &size);
    if (json.to != NULL) {
        json_open_compact(&json, NULL, '{');
        json_integer(&json, "now_ms", wall_clock_s() * 1000);
        json_open(&json, "streams", '[');
        for (size_t i = 0; i < all->tables.count; i++) {
            const struct behaviour_table *table = all->tables.items[i];

            if (table->entries.count != 0 && web_covers(call, table->stream) &&
                (stream[0] == '\0' || strcmp(stream, table->stream) == 0)) {
                write_behaviours(table, call->web->config.status->set, &json);
            }
        }
        json_close(&json, ']');
        json_close(&json, '}');
    }
    web_answer(call->exchange, HTTP_JSON, json.to, &text, &size);
}
