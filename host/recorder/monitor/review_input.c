/*
 * review_input.c: reads the hourly summaries and saved results of a check.
 *
 * Module: recorder/monitor. For series, it is a stage of the query engine.
 */
#include "recorder_monitor_private.h"

#include <math.h>

#include "hour_rollup.h"
#include "qres/hash.h"
#include "query_time.h"
#include "rollup_list.h"
#include "series_run.h"
#include "settings.h"
#include "text_csv.h"

#define GOLDEN_RATIO 1.618033988749895 /* its multiples spread evenly */

/* ---- reading ------------------------------------------------------------ */

/* The number of a name, which is added if there is room; or NAME_NONE. */
static uint32_t admit_name(struct sensor_review *review,
                           struct name_table *names, struct qres_cell name) {
    uint32_t number = name_table_find(names, name);

    if (number != NAME_NONE || review->pass != 0) {
        return number;
    }
    if (review->tables == NULL &&
        review->pairs.count >= review->request->series_max) {
        review->is_over_limit = true;
        return NAME_NONE;
    }
    number = name_table_add(names, name);
    if (number == NAME_NONE ||
        ARRAY_PAD(&review->devices, review->keys.count) != QRES_OK ||
        ARRAY_PAD(&review->sensors, review->pairs.count) != QRES_OK) {
        (void)fault_memory(review->fault);
    }
    return number;
}

static int select_device(struct row_sink *sink, struct qres_cell key,
                         bool *is_wanted) {
    struct sensor_review *review = (struct sensor_review *)sink;

    review->device = admit_name(review, &review->keys, key);
    *is_wanted = review->device < review->devices.count &&
                 review->devices.items[review->device].pass == review->pass;
    return review->fault->result;
}

/* Of the device that is being read; NULL beyond the limit. */
static struct reviewed_sensor *find_sensor(struct sensor_review *review,
                                           struct qres_cell field) {
    const uint32_t pair[] = {review->device,
                             admit_name(review, &review->fields, field)};
    uint32_t number =
        admit_name(review, &review->pairs,
                   (struct qres_cell){(const uint8_t *)pair, sizeof pair});
    struct reviewed_sensor *sensor;

    if (number >= review->sensors.count) {
        return NULL;
    }
    QRES_ASSERT(review->sensors.items != NULL);
    sensor = &review->sensors.items[number];
    sensor->device = pair[0];
    sensor->field = pair[1];
    return sensor;
}

/* An hour counts only if one of its numbers was small enough for a reading. */
static int turn_hour(struct sensor_review *review,
                     struct reviewed_sensor *sensor, int64_t hour) {
    sensor->saved.hour_count +=
        review->pass == 0 && sensor->track.open.hour.count != 0 &&
        sensor->track.hour * HOUR_SECONDS < review->today_s;
    return hour_track_turn(&sensor->track, hour, &review->budget);
}

/* The summary of a requested field in that hour; NULL if it is not wanted. */
static struct hour_summary *open_hour(struct sensor_review *review,
                                      uint32_t field, int64_t hour) {
    uint32_t *recent = &review->recent.items[field];
    struct reviewed_sensor *sensor =
        *recent != 0 ? &review->sensors.items[*recent - 1] : NULL;

    if (sensor == NULL || sensor->device != review->device) {
        sensor = find_sensor(review, name_table_at(review->rows.fields, field));
        *recent =
            sensor != NULL ? (uint32_t)(sensor - review->sensors.items) + 1 : 0;
    }
    if (sensor == NULL || sensor->pass != review->pass) {
        return NULL;
    }
    if (hour != sensor->track.hour) {
        (void)fault_code(review->fault, turn_hour(review, sensor, hour));
    }
    return &sensor->track.open;
}

static void track_value(struct row_sink *sink, uint32_t field, int64_t time_ns,
                        struct series_value value) {
    struct hour_summary *summary =
        value_is_number(&value)
            ? open_hour((struct sensor_review *)sink, field, time_ns / HOUR_NS)
            : NULL;

    if (summary != NULL) {
        (void)hour_summary_add_value(
            summary, (uint32_t)(time_ns % HOUR_NS / SERIES_SECOND_NS), &value);
    }
}

static int track_row(struct row_sink *sink, int64_t time_ns,
                     const struct series_value *values) {
    for (uint32_t i = 0; i < ((struct sensor_review *)sink)->recent.count;
         i++) {
        track_value(sink, i, time_ns, values[i]);
    }
    return QRES_OK;
}

static int track_run(struct row_sink *sink, const struct series_run *run) {
    for (size_t row = run->first; row < run->end; row++) {
        for (size_t i = 0; i < run->column_count; i++) {
            if (run->columns[i].marks[row] != 0) {
                track_value(sink, run->columns[i].field, run->times_ns[row],
                            run_value(&run->columns[i], row));
            }
        }
    }
    return QRES_OK;
}

/*
 * Spreads the readings evenly over the hour. An extreme counts as the last one
 * in a share of the hours that equals its weight in the mean. An error code
 * then hides as many hours as it does in the rows.
 */
static void add_hour_rollup(struct hour_summary *summary, int64_t hour,
                            const struct hour_rollup *rollup) {
    uint64_t count = rollup->count + summary->hour.count;
    double sum = rollup->sum.high +
                 reading_to_real(summary->hour.sum, summary->decimals);
    double weight = fmod((double)hour * GOLDEN_RATIO, 1);
    double threshold = value_to_real(&rollup->min) * (1 - weight) +
                       value_to_real(&rollup->max) * weight;
    bool is_max_last = sum > threshold * (double)count;
    struct hour_summary joined = *summary;

    if (count != 0 && count <= UINT32_MAX &&
        hour_summary_add_value(&joined, 0,
                               is_max_last ? &rollup->min : &rollup->max) &&
        hour_summary_add_value(&joined,
                               (uint32_t)(HOUR_SECONDS * (count - 1) / count),
                               is_max_last ? &rollup->max : &rollup->min)) {
        sum = rint(sum / reading_to_real(1, joined.decimals));
        /* Otherwise the extremes stand for the hour. */
        if (fabs(sum) < 0x1p61) {
            joined.hour.sum = (int64_t)sum;
            joined.hour.count = (uint32_t)count;
        }
        *summary = joined;
    }
}

static int track_rollups(struct row_sink *sink, int64_t hour_ns,
                         const struct hour_rollup *rollups) {
    struct sensor_review *review = (struct sensor_review *)sink;

    for (uint32_t i = 0; i < review->recent.count; i++) {
        struct hour_summary *summary =
            rollups[i].count != 0 ? open_hour(review, i, hour_ns / HOUR_NS)
                                  : NULL;

        if (summary != NULL) {
            add_hour_rollup(summary, hour_ns / HOUR_NS, &rollups[i]);
        }
    }
    return QRES_OK;
}

static int read_series_tracks(struct sensor_review *review,
                              const struct name_table *fields) {
    struct ns_range range = review->range;

    if (reads_today(review)) {
        range.first = review->today_s * SERIES_SECOND_NS;
    } else if (review->rows.rollup_parts == 0 &&
               summary_cell_count(&review->snapshot.series.summary) >
                   review->request->exact_max) {
        stream_snapshot_add_rollups(&review->snapshot, review->request->state,
                                    review->stream);
        review->rows.rollup_parts = 1u << ROLLUP_COUNT | 1u << ROLLUP_SUM |
                                    1u << ROLLUP_MIN | 1u << ROLLUP_MAX;
    }
    review->sink = (struct row_sink){.select_key = select_device,
                                     .put_row = track_row,
                                     .put_run = track_run,
                                     .put_hour = track_rollups};
    review->rows.fields = fields;
    review->recent.count = 0;
    RETURN_IF_ERROR(ARRAY_PAD(&review->recent, fields->count));
    RETURN_IF_ERROR(stream_snapshot_read(&review->snapshot, range,
                                         ROWS_UNORDERED, &review->rows));
    for (size_t i = 0; i < review->sensors.count; i++) {
        RETURN_IF_ERROR(turn_hour(review, &review->sensors.items[i], 0));
    }
    return review->fault->result;
}

/* One name can be stored with and without quotes that it does not require. */
static struct qres_cell strip_optional_quotes(struct qres_cell name) {
    if (name.size >= 2 && name.text[0] == '"' &&
        memchr(name.text + 1, '"', name.size - 1) ==
            name.text + name.size - 1 &&
        memchr(name.text, ',', name.size) == NULL) {
        return (struct qres_cell){name.text + 1, name.size - 2};
    }
    return name;
}

/* A row with a time and HOURS_FIELDS. Any other is ignored. */
static int read_stored_hour(struct sensor_review *review,
                            struct qres_cell row) {
    struct qres_cell name = {NULL, 0};
    struct qres_cell cell = {NULL, 0};
    struct qres_moment moment;
    struct reviewed_sensor *sensor;
    long long numbers[HOUR_NUMBER_COUNT] = {0};
    size_t count = 0;
    int64_t time_s;

    if (!qres_row_next_cell(&row, ',', &cell) ||
        !qres_row_next_cell(&row, ',', &name) ||
        !qres_moment_read("%Y-%m-%dT%H:%M:%SZ", cell, &moment)) {
        return QRES_OK;
    }
    while (count < HOUR_NUMBER_COUNT && qres_row_next_cell(&row, ',', &cell)) {
        numbers[count++] = strtoll((const char *)cell.text, NULL, 10);
    }
    time_s = qres_moment_utc(&moment) / SERIES_SECOND_NS;
    if (count < HOUR_NUMBER_COUNT || numbers[1] <= 0 ||
        time_s > review->request->now_s) {
        return QRES_OK;
    }
    sensor = find_sensor(review, strip_optional_quotes(name));
    if (sensor == NULL || sensor->pass != review->pass) {
        return review->fault->result;
    }
    sensor->track.hour = hour_of_second(time_s);
    sensor->track.open.decimals = (uint32_t)numbers[0];
    sensor->track.open.hour =
        (struct sensor_hour){.count = (uint32_t)numbers[1],
                             .sum = numbers[2],
                             .last = numbers[3],
                             .first_s = (uint32_t)numbers[4],
                             .last_s = (uint32_t)numbers[5],
                             .change_s = (uint32_t)numbers[6],
                             .same_s = (uint32_t)numbers[7],
                             .changes = numbers[6] >= 0};
    return hour_track_turn(&sensor->track, 0, &review->budget);
}

/* Unreadable rows are left out: a damaged day must not end the check. */
static int read_stored_day(struct sensor_review *review, const char *stream,
                           const char *path) {
    struct qres_buffer text = {0};
    struct fault damage = {0};
    const uint8_t *end;
    int result = archive_text(path, 0, &text, &damage);

    if (result != QRES_OK && result != QRES_E_MEMORY) {
        news("%s: the sensor check skipped unreadable hourly summaries: "
             "%s; check the files with `qres verify`",
             stream, damage.reason);
    }
    result = result == QRES_E_MEMORY ? result : qres_buffer_put(&text, "", 1);
    for (const uint8_t *at = text.data;
         result == QRES_OK &&
         (end = (const uint8_t *)strchr((const char *)at, '\n')) != NULL;
         at = end + 1) {
        result = read_stored_hour(review,
                                  (struct qres_cell){at, (size_t)(end - at)});
    }
    qres_buffer_free(&text);
    return result;
}

/* The files of a table's STREAM.hours from that day on. */
static struct archive_list list_stored_hours(const struct sensor_review *review,
                                             size_t table, int64_t from_s) {
    struct archive_list list;
    char hours[STREAM_NAME_SIZE];
    char first[ARCHIVE_DAY_SIZE];

    (void)snprintf(hours, sizeof hours, "%s.hours",
                   review->tables->streams[table].name);
    archive_day_of(from_s, first);
    return archive_list(&list, review->request->state, hours, first,
                        "9999-99-99", &(struct fault){0}) == QRES_OK
               ? list
               : (struct archive_list){0};
}

int review_read(struct sensor_review *review, const struct name_table *fields) {
    int64_t from_s =
        reads_today(review) ? review->today_s : review->findings->clock.start_s;
    int result = QRES_OK;

    if (review->tables == NULL) {
        return read_series_tracks(review, fields);
    }
    for (uint32_t i = 0; i < review->devices.count; i++) {
        struct archive_list list = list_stored_hours(review, i, from_s);

        review->device = i;
        review->budget.last_s = review->devices.items[i].end_s;
        for (size_t k = 0; k < list.count && result == QRES_OK; k++) {
            result = read_stored_day(review, review->tables->streams[i].name,
                                     list.paths[k]);
        }
        review->devices.items[i].end_s = review->budget.last_s;
        archive_list_free(&list);
    }
    return result;
}

/* ---- saved results ------------------------------------------------------ */

/*
 * The file is a cache with structs in this build's layout, each followed by
 * strings. Its checksum starts from `version`, so no other file passes.
 */
static void add_to_version(struct sensor_review *review, uint64_t number) {
    review->version = qres_crc32c(review->version, &number, sizeof number);
}

void review_add_tables(struct sensor_review *review) {
    for (size_t i = 0; i < review->tables->count; i++) {
        struct qres_cell name = qres_cell_of(review->tables->streams[i].name);
        struct archive_list list =
            list_stored_hours(review, i, review->findings->clock.start_s);

        (void)admit_name(review, &review->keys, name);
        add_to_version(review, qres_crc32c(0, name.text, name.size));
        for (size_t k = 0;
             k < list.count && query_time_day(list.paths[k]) < review->today_s;
             k++) {
            add_to_version(review,
                           rollup_of_day(list.paths[k], &(bool){0}).version);
        }
        archive_list_free(&list);
    }
}

static int put_saved(struct qres_buffer *out, const void *bytes, size_t size) {
    RETURN_IF_ERROR(qres_buffer_put(out, &size, sizeof size));
    return qres_buffer_put(out, bytes, size);
}

/* The next item; it is empty at the end of a list and of the file. */
static struct qres_cell take_saved(struct qres_cell *rest) {
    struct qres_cell item = {rest->text, 0};

    if (rest->size >= sizeof item.size) {
        memcpy(&item.size, rest->text, sizeof item.size);
        *rest = qres_cell_after(*rest, sizeof item.size);
        item = (struct qres_cell){rest->text,
                                  item.size <= rest->size ? item.size : 0};
        *rest = qres_cell_after(*rest, item.size);
    }
    return item;
}

static bool take_saved_struct(struct qres_cell *rest, void *out, size_t size) {
    struct qres_cell item = take_saved(rest);

    memcpy(out, item.text, item.size == size ? size : 0);
    return item.size == size;
}

int review_save(struct sensor_review *review, struct qres_buffer *out) {
    const struct findings *findings = review->findings;

    RETURN_IF_ERROR(qres_buffer_put(out, NULL, 4));
    RETURN_IF_ERROR(put_saved(out, &review->input, sizeof review->input));
    RETURN_IF_ERROR(
        put_saved(out, findings->heard.items, findings->heard.count));
    for (size_t i = 0; i < review->sensors.count; i++) {
        struct reviewed_sensor *own = &review->sensors.items[i];
        struct qres_cell key = name_table_at(&review->keys, own->device);
        struct qres_cell field = name_table_at(&review->fields, own->field);

        own->saved.end_s = review->devices.items[own->device].end_s;
        own->saved.size = own->is_current ? own->saved.size : own->track.size;
        RETURN_IF_ERROR(put_saved(out, &own->saved, sizeof own->saved));
        /* With its NUL byte, so that an empty item can repeat the last key. */
        RETURN_IF_ERROR(put_saved(
            out, key.text,
            i != 0 && own[-1].device == own->device ? 0 : key.size + 1));
        RETURN_IF_ERROR(put_saved(out, field.text, field.size));
    }
    RETURN_IF_ERROR(put_saved(out, "", 0));
    for (size_t i = 0; i < findings->list.count; i++) {
        const struct finding *own = &findings->list.items[i];

        RETURN_IF_ERROR(put_saved(out, own, offsetof(struct finding, device)));
        RETURN_IF_ERROR(put_saved(out, own->details, strlen(own->details)));
    }
    qres_store32(out->data,
                 qres_crc32c(review->version, out->data + 4, out->size - 4));
    return state_file_cache(review->request->saved_path, qres_buffer_view(out),
                            0, &(struct fault){0});
}

static int restore_review(struct sensor_review *review, struct qres_cell rest) {
    struct findings *findings = review->findings;
    struct qres_cell text = take_saved(&rest);
    struct finding finding = {0};
    struct saved_sensor saved;

    RETURN_IF_ERROR(ARRAY_APPEND(&findings->heard, text.text, text.size));
    while (take_saved_struct(&rest, &saved, sizeof saved)) {
        struct reviewed_sensor *own;

        text = take_saved(&rest);
        if (text.size-- != 0) {
            review->device = admit_name(review, &review->keys, text);
        }
        own = find_sensor(review, take_saved(&rest));
        if (own == NULL || own->device >= review->devices.count) {
            return QRES_E_MEMORY;
        }
        own->saved = saved;
        own->track.hour_count = saved.hour_count;
        review->devices.items[own->device].end_s = saved.end_s;
        if (saved.end_s > review->budget.last_s) {
            review->budget.last_s = saved.end_s;
        }
    }
    while (
        take_saved_struct(&rest, &finding, offsetof(struct finding, device)) &&
        finding.sensor < review->sensors.count) {
        text = take_saved(&rest);
        RETURN_IF_ERROR(findings_add(findings, finding, text));
    }
    return QRES_OK;
}

/* Whether a row from this sequence on belongs to a completed day. */
static bool has_late_row(struct sensor_review *review, uint64_t sequence) {
    struct series_snapshot *series = &review->snapshot.series;
    struct series_selection selection = {
        .range = {review->range.first, review->today_s * SERIES_SECOND_NS - 1},
        .fields = &(struct name_table){0},
        .has_sequences = true};
    struct fault fault = {0};
    bool is_late = false;

    /* Each segment with such sequences, and then the log. */
    for (size_t i = 0; i <= series->sources.count; i++) {
        bool is_log = i == series->sources.count;
        const struct series_run *run;
        struct series_cursor *cursor;

        if (!is_log &&
            series->list.segments[series->places[i]].end_sequence <= sequence) {
            continue;
        }
        selection.sources =
            (struct series_sources){series->sources.readers + i, !is_log,
                                    is_log ? series->sources.logged : NULL};
        (void)series_cursor_open(&cursor, &selection, &fault);
        while (!is_late && (run = series_cursor_next(cursor)) != NULL) {
            for (size_t row = run->first; row < run->end; row++) {
                is_late |= run_head(run, row).revision >= sequence;
            }
        }
        series_cursor_close(cursor);
    }
    return is_late || fault.result != QRES_OK;
}

int review_load(struct sensor_review *review) {
    struct qres_buffer file = {0};
    struct review_input input;
    int result = QRES_OK;

    add_to_version(review, (uint64_t)QRES_VERSION << 32 |
                               sizeof(struct reviewed_sensor));
    add_to_version(review, (uint64_t)review->findings->clock.start_s);
    add_to_version(review, (uint64_t)review->today_s);
    add_to_version(review, review->request->series_max);
    (void)state_file_read(review->request->saved_path, &file,
                          &(struct fault){0});
    if (file.size > 4 &&
        qres_load32(file.data) ==
            qres_crc32c(review->version, file.data + 4, file.size - 4)) {
        struct qres_cell rest = {file.data + 4, file.size - 4};

        /* Deletions and damage lower the count. */
        review->is_resumed =
            take_saved_struct(&rest, &input, sizeof input) &&
            input.row_count <= review->input.row_count &&
            input.end_sequence <= review->input.end_sequence &&
            (input.end_sequence == review->input.end_sequence ||
             !has_late_row(review, input.end_sequence));
        if (review->is_resumed) {
            review->is_unchanged =
                review->tables == NULL &&
                memcmp(&input, &review->input, sizeof input) == 0;
            review->budget.size_max = SIZE_MAX;
            result = restore_review(review, rest);
        }
    }
    qres_buffer_free(&file);
    return result;
}
