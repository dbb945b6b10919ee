/*
 * cadence_scan.c: the child process that derives cadences from stored rows.
 *
 * Module: recorder/daemon. Spec: spec/alerts.md 4. It decodes only timestamps
 * and tags, and only of the latest rows.
 */
#include "recorder_daemon.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "day_reader.h"
#include "series_scan.h"

#define ALL_ROW_COUNT        20000000 /* shared by the streams with series */
#define STREAM_ROW_COUNT_MIN 20000
#define STREAM_ROW_COUNT_MAX 2000000
#define TABLE_ROW_COUNT      4096
#define WINDOW_MIN_S         10
#define SCAN_MEMORY_SIZE     ((size_t)4 << 20)

struct survey {
    const char *state;
    const char *stream;
    int64_t start_s;
    uint64_t row_count; /* of series, roughly */
    uint32_t device_max;
    struct cadence all;
    struct name_table keys;
    ARRAY(struct cadence) devices; /* numbered like the keys */
};

/* The time of arrival is not stored, so the timestamp stands in for it. */
static void note_row(struct cadence *cadence, int64_t time_s) {
    cadence_note_time(cadence, time_s, INT64_MAX / 2);
    cadence->last_s = cadence->newest_s;
}

/* ---- series ------------------------------------------------------------- */

/* The time that has about `row_count` rows, if they arrived evenly. */
static int64_t choose_window(const struct survey *survey,
                             const struct segment_list *list) {
    int64_t from_s = survey->start_s - ALERT_EXPIRY_S;
    int64_t first_s = INT64_MAX;
    int64_t end_s = 0;
    double rows = 0;

    for (size_t i = 0; i < list->count; i++) {
        const struct segment *segment = &list->segments[i];
        int64_t begins_s = segment_day_start(segment->first_day);
        int64_t ends_s = segment_day_start(segment->last_day) + QUERY_DAY_S;

        if (ends_s > from_s && begins_s <= survey->start_s) {
            rows += (double)(segment->end_sequence - segment->first_sequence);
            first_s = begins_s < first_s ? begins_s : first_s;
            end_s = ends_s > end_s ? ends_s : end_s;
        }
    }
    if (rows <= (double)survey->row_count) {
        return ALERT_EXPIRY_S;
    }
    return WINDOW_MIN_S + (int64_t)((double)(end_s - first_s) *
                                    (double)survey->row_count / rows);
}

static bool skip_damage(void *context, const char *reason) {
    (void)context;
    (void)reason; /* the hourly sensor check reports it */
    return true;
}

static void note_device(struct survey *survey, const struct series_row *row) {
    uint32_t number = name_table_find(&survey->keys, row->key);

    if (number == NAME_NONE && survey->keys.count < survey->device_max &&
        ARRAY_PAD(&survey->devices, (size_t)survey->keys.count + 1) ==
            QRES_OK) {
        number = name_table_add(&survey->keys, row->key);
    }
    if (number != NAME_NONE) {
        note_row(&survey->devices.items[number], series_seconds(row->time_ns));
    }
}

static void survey_series(struct survey *survey) {
    static const struct name_table no_fields;
    struct series_filter filter = {
        .from_ns = (survey->start_s - ALERT_EXPIRY_S) * SERIES_SECOND_NS,
        .to_ns = survey->start_s * SERIES_SECOND_NS,
        .fields = &no_fields,
        .on_damage = skip_damage,
        .memory_max = SCAN_MEMORY_SIZE};
    const struct series_row *row;
    struct fault fault = {0};
    struct series_scan *scan;
    int64_t window_s;

    if (series_scan_open(&scan, survey->state, survey->stream, &filter,
                         &fault) != QRES_OK) {
        return;
    }
    window_s = choose_window(survey, &scan->snapshot.list);
    if (window_s < ALERT_EXPIRY_S) {
        int64_t last_ns = scan->schema.last_ns;

        scan->filter.from_ns =
            ns_add(last_ns < filter.to_ns ? last_ns : filter.to_ns,
                   -window_s * SERIES_SECOND_NS);
    }
    while (series_scan_next(scan, &row, &fault) == QRES_OK && row != NULL) {
        note_row(&survey->all, series_seconds(row->time_ns));
        note_device(survey, row);
    }
    series_scan_close(scan);
}

/* ---- tables ------------------------------------------------------------- */

static void survey_day(struct survey *survey, const char *path,
                       uint64_t first_row, const struct time_zone *zone) {
    const struct day_selection selection = {
        .is_time_only = true, .is_typed = true, .first_row = first_row};
    struct day_file file = {.path = path, .zone = zone};
    struct day_reader reader;

    (void)day_reader_open(&reader, &file, selection);
    while (day_reader_next(&reader)) {
        if (reader.has_time) {
            note_row(&survey->all,
                     series_seconds(reader.clock.previous.utc_ns));
        }
    }
    day_reader_close(&reader);
    day_file_free(&file);
}

static void survey_table(struct survey *survey) {
    char first_day[ARCHIVE_DAY_SIZE];
    char last_day[ARCHIVE_DAY_SIZE];
    struct time_zone *zone = NULL;
    struct fault ignored = {0};
    struct archive_list days;
    uint64_t total = 0;
    size_t first;

    archive_day_of(survey->start_s - ALERT_EXPIRY_S, first_day);
    archive_day_of(survey->start_s, last_day);
    if (archive_list(&days, survey->state, survey->stream, first_day, last_day,
                     &ignored) != QRES_OK) {
        return;
    }
    (void)query_time_zone(&zone, survey->state, survey->stream, &ignored);
    for (first = days.count; first > 0 && total < TABLE_ROW_COUNT; first--) {
        uint64_t rows = 0;

        (void)archive_count(days.paths[first - 1], &rows, &ignored);
        total += rows;
    }
    for (size_t i = first; i < days.count; i++) {
        bool is_partial = i == first && total > TABLE_ROW_COUNT;

        survey_day(survey, days.paths[i],
                   is_partial ? total - TABLE_ROW_COUNT : 0, zone);
    }
    time_zone_close(zone);
    archive_list_free(&days);
}

/* ---- output ------------------------------------------------------------- */

static void print_record(const struct survey *survey, struct cadence cadence,
                         const char *subject) {
    char line[CADENCE_RECORD_SIZE];

    /* A table can have rows of this run, or local times that are ahead. */
    if (cadence.last_s > survey->start_s) {
        cadence.last_s = cadence.oldest_s = cadence.newest_s = survey->start_s;
    }
    if (cadence_is_known(&cadence)) {
        (void)cadence_format(&cadence, subject, line);
        (void)fputs(line, stdout);
    }
}

static void print_stream(struct survey survey) {
    survey_table(&survey);
    survey_series(&survey);
    (void)printf(CADENCE_SCAN_STREAM "%s\n", survey.stream);
    print_record(&survey, survey.all, CADENCE_STREAM);
    for (uint32_t i = 0; i < survey.keys.count; i++) {
        char label[SERIES_LABEL_SIZE];

        device_silence_name(name_table_at(&survey.keys, i), label);
        print_record(&survey, survey.devices.items[i], label);
    }
    (void)fflush(stdout);
    name_table_free(&survey.keys);
    ARRAY_FREE(&survey.devices);
}

int cadence_scan_print(char **words) {
    struct survey survey = {.state = words[0],
                            .start_s = strtoll(words[1], NULL, 10),
                            .device_max =
                                (uint32_t)strtoul(words[2], NULL, 10)};
    char **streams = words + 3;
    size_t count = 1;

    if (survey.start_s <= 0 || survey.start_s >= INT64_MAX / SERIES_SECOND_NS) {
        return 0;
    }
    while (streams[count] != NULL) {
        count++;
    }
    survey.row_count = ALL_ROW_COUNT / count + STREAM_ROW_COUNT_MIN;
    if (survey.row_count > STREAM_ROW_COUNT_MAX) {
        survey.row_count = STREAM_ROW_COUNT_MAX;
    }
    for (size_t i = 0; i < count; i++) {
        survey.stream = streams[i];
        print_stream(survey);
    }
    return ferror(stdout) != 0;
}
