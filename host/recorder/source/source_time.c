/*
 * source_time.c: applies the settings about time, and checks time and key.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

#include <stdlib.h>
#include <string.h>

#include "series_snapshot.h"
#include "unprotected.h"
#include "wall_clock.h"

/* A few messages, such as a device's status, may well lack the timestamp. */
#define ROWS_WITHOUT_TIME_MIN 10

#define STALE_LOG_S 86400

int source_time_init(struct source *source,
                     const struct stream_setting *setting) {
    const struct stream_config *config = &source->stream.config;
    struct stream_dialect *dialect = &source->time.dialect;

    if (config->state != NULL && !config->is_test) {
        source->options.readings_path = source->time.readings_path =
            strdup(STATE_PATH("%s/archive/%s/time-columns", config->state,
                              config->name));
        if (source->time.readings_path == NULL) {
            return QRES_E_MEMORY;
        }
    }
    source->options.dialect = dialect;
    source->time.zone_name = setting->time_zone;
    if (setting->date_order != NULL) {
        dialect->date_order = qres_date_order_of_name(setting->date_order);
        dialect->is_order_given = true;
    }
    if (setting->decimal_mark != NULL) {
        dialect->mark = input_settings_mark(setting->decimal_mark);
        dialect->is_mark_given = true;
    }
    return QRES_OK;
}

void source_time_free(struct source *source) {
    time_zone_close(source->time.zone);
    free(source->time.readings_path);
    repeated_times_free(&source->time.repeats);
    qres_buffer_free(&source->time.stored_fields);
}

/* ---- repeated timestamps ------------------------------------------------ */

/* A file may be read late, and a request may carry a backlog. */
static bool is_live(const struct source *source) {
    return source->type == &topic_source || source->type == &udp_source;
}

void source_time_check_row(struct source *source, struct series_row *row) {
    const struct stream_config *config = &source->stream.config;
    struct source_time *time = &source->time;
    int64_t now_ns;

    if (time->dialect.has_changed) {
        source_dialect_save(source);
    }
    if (!row->has_own_time) {
        source_time_note_arrival(source);
    }
    /* The setting `time` states that the field is the time of the readings. */
    if (!is_live(source) || source->options.time != NULL ||
        series_row_class(row) != CLASS_READING || config->is_test ||
        config->budget == NULL) {
        return;
    }
    now_ns = wall_clock_ns() / 1000000 * 1000000;
    if (!repeated_times_add(&time->repeats, row, now_ns, config->budget->max)) {
        return;
    }
    if (news_is_due(&time->stale_logged_s, STALE_LOG_S)) {
        news("%s: %.*s has sent new values with the timestamp %s for over a "
             "minute, so such rows get their time of arrival; check its clock",
             config->name, (int)(row->key.size < 100 ? row->key.size : 100),
             (const char *)row->key.text,
             UTC_TEXT(series_seconds(row->time_ns), SECOND));
    }
    row->time_ns = now_ns;
    row->has_own_time = false;
}

/* ---- the field ---------------------------------------------------------- */

void source_time_note_arrival(struct source *source) {
    if (source->time.has_logged_arrival || source->options.uses_arrival ||
        source->stream.config.is_test || source->own_name != NULL) {
        return;
    }
    source->time.has_logged_arrival = true;
    news("%s: using the time of arrival for rows without a recognised "
         "timestamp%s",
         source->stream.config.name,
         source->options.time == NULL && source->part == NULL
             ? "; if they have one, name it with the setting time"
             : "");
}

static int list_stored_fields(const struct name_table *fields,
                              struct qres_buffer *out) {
    RETURN_IF_ERROR(csv_output_plain(out, "time"));
    for (uint32_t i = 0; i < fields->count; i++) {
        RETURN_IF_ERROR(csv_output_plain(out, ","));
        RETURN_IF_ERROR(csv_output_string(out, name_table_at(fields, i)));
    }
    return QRES_OK;
}

struct qres_cell source_stored_names(struct source *source) {
    const struct stream_config *config = &source->stream.config;
    const struct snapshot_request request = {.state = config->state,
                                             .stream = config->name,
                                             .range = ALL_TIME,
                                             .logged_range = ALL_TIME,
                                             .is_for_keys = true};
    struct qres_buffer *names = &source->time.stored_fields;
    struct series_snapshot snapshot = {0};
    struct fault fault = {0};

    if (source->options.key == NULL) {
        return qres_buffer_view(&source->lines.stored_heads);
    }
    if (names->size == 0 && config->state != NULL) {
        (void)series_snapshot_open(&snapshot, &request, &fault);
        (void)fault_code(&fault,
                         list_stored_fields(&snapshot.summary.fields, names));
        series_snapshot_close(&snapshot);
    }
    if (fault.result != QRES_OK) {
        news("%s: cannot list the stored fields, so the timestamp column may "
             "change: %s",
             config->name, fault.reason);
    }
    return qres_buffer_view(names);
}

static bool has_enough_rows(const struct source *source) {
    return source->stream.stats.read[STREAM_ROWS] >=
           (source->is_over ? 1 : ROWS_WITHOUT_TIME_MIN);
}

static void check_field(struct source *source) {
    const struct stream *stream = &source->stream;

    if (!has_enough_rows(source)) {
        return;
    }
    source->time.has_checked_field = true;
    if (stream->times.rows == 0 && stream->stats.time_outliers == 0) {
        news("%s: no row so far has a valid timestamp in the field \"%s\", so "
             "the rows have their time of arrival; check the time setting, and "
             "write a nested field as a path, such as params.ts",
             stream->config.name, source->options.time);
    }
}

/* ---- the key ------------------------------------------------------------ */

/* With mqtt-naming = telegraf, the dots of a path are underscores. */
static bool has_tag_from(struct qres_cell key, const char *setting) {
    struct series_key_reader reader;
    struct series_tag tag;
    struct qres_cell path;

    reader.rest = key;
    while (series_key_next(&reader, &tag)) {
        for (const char *rest = setting; message_key_next(&rest, &path);) {
            if (message_name_is(tag.name, path, '_')) {
                return true;
            }
        }
    }
    return false;
}

static void check_key(struct source *source) {
    const struct stream *stream = &source->stream;
    const struct name_table *keys = &stream->series.keys;

    if (!has_enough_rows(source) || keys->count == 0) {
        return;
    }
    source->time.has_checked_key = true;
    for (uint32_t i = 0; i < keys->count; i++) {
        if (has_tag_from(name_table_at(keys, i), source->options.key)) {
            return;
        }
    }
    news("%s: no row so far has a field of the key \"%s\", so devices cannot "
         "be told apart; check the key setting, and write a nested field as a "
         "path, such as deviceInfo.devEui",
         stream->config.name, source->options.key);
}

void source_time_update(struct source *source) {
    if (source->stream.config.is_test || !source->is_open ||
        source->own_name != NULL) {
        return;
    }
    if (!source->time.is_saved) {
        source_dialect_save(source);
    }
    if (source->time.dialect.refusal_count != source->time.reported_refusals &&
        !source->is_over) {
        source->time.reported_refusals = source->time.dialect.refusal_count;
        unprotected_limit(
            source->stream.config.hook, "ambiguous-rows",
            source->stream.config.name,
            "rows with two readings, such as 03/04/2025 or 1.013, are kept "
            "only as text; set date-order or decimal-mark");
    }
    if (source->options.time != NULL && !source->time.has_checked_field) {
        check_field(source);
    }
    if (source->options.key != NULL && !source->time.has_checked_key) {
        check_key(source);
    }
}
