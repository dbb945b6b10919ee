/*
 * cadence_scan.c: the child process that derives cadences from stored rows.
 *
 * Module: recorder/daemon. Spec: spec/alerts.md 4. It also learns the
 * behaviours of series, from fewer rows.
 */
#include "recorder_daemon.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "behaviour_table.h"
#include "display_names.h"

#define ALL_ROW_COUNT        20000000 /* shared by the streams with series */
#define STREAM_ROW_COUNT_MIN 20000
#define STREAM_ROW_COUNT_MAX 2000000
#define FIELD_COST           8 /* of a row with its fields, in rows without */

struct survey {
    const char *state;
    const char *stream;
    int64_t start_s;
    uint64_t row_count; /* of series, roughly */
    uint32_t device_max;
    const struct display_names *saved_names;
    struct display_names found_names;
    struct cadence all;
    struct name_table keys;
    ARRAY(struct cadence) devices; /* numbered like the keys */
};

/* The time of arrival is not stored, so the timestamp stands in for it. */
static void note_row(struct cadence *cadence, int64_t time_s) {
    cadence_note_time(cadence, time_s, INT64_MAX / 2);
    cadence->last_s = cadence->newest_s;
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

static void on_surveyed_row(void *context, const struct series_row *row,
                            bool is_table) {
    struct survey *survey = context;

    note_row(&survey->all, series_seconds(row->time_ns));
    if (!is_table) {
        note_device(survey, row);
    }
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

static void print_behaviours(const struct survey *survey) {
    struct series_budget budget = {.max = survey->device_max};
    struct behaviour_table table = {
        .state = survey->state, .stream = survey->stream, .budget = &budget};
    struct qres_buffer text = {0};

    behaviour_table_learn(&table, survey->start_s + 1,
                          survey->row_count / FIELD_COST);
    if (behaviour_table_format(&table, &text) == QRES_OK && text.size != 0) {
        (void)fwrite(text.data, 1, text.size, stdout);
    }
    qres_buffer_free(&text);
    behaviour_table_free(&table);
}

static void on_named_row(void *context, const struct series_row *row,
                         bool is_table) {
    struct survey *survey = context;

    (void)is_table;
    display_names_note(&survey->found_names, survey->stream, row);
}

static bool has_unnamed_entity(const struct survey *survey) {
    struct qres_cell role = display_names_attribute(
        survey->saved_names, survey->stream, qres_cell_of(""), ATTRIBUTE_ROLE);

    for (uint32_t i = 0; i < survey->keys.count; i++) {
        struct qres_cell key = name_table_at(&survey->keys, i);
        struct qres_cell name = display_names_attribute(
            survey->saved_names, survey->stream, key, ATTRIBUTE_NAME);

        if ((name.size == 0 || role.size == 0) &&
            strstr((const char *)key.text, "entity_id=") != NULL) {
            return true;
        }
    }
    return false;
}

/* After an upgrade or an import, an idle entity has its name only on disk. */
static void print_entity_names(struct survey *survey) {
    struct display_names *names = &survey->found_names;

    recent_rows_visit(
        &(struct recent_rows){.state = survey->state,
                              .stream = survey->stream,
                              .end_s = survey->start_s + 1,
                              .row_count = survey->row_count / FIELD_COST,
                              .has_fields = true,
                              .put = on_named_row,
                              .context = survey});
    if (display_names_format(names, DISPLAY_SCAN_PREFIX) == QRES_OK &&
        names->file.size != 0) {
        (void)fwrite(names->file.data, 1, names->file.size, stdout);
    }
    display_names_close(names);
}

static void print_stream(struct survey survey) {
    recent_rows_visit(&(struct recent_rows){.state = survey.state,
                                            .stream = survey.stream,
                                            .end_s = survey.start_s,
                                            .row_count = survey.row_count,
                                            .put = on_surveyed_row,
                                            .context = &survey});
    (void)printf(CADENCE_SCAN_STREAM "%s\n", survey.stream);
    if (has_unnamed_entity(&survey)) {
        print_entity_names(&survey);
    }
    print_behaviours(&survey);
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
    struct display_names names;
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
    display_names_open(&names, NULL, survey.state);
    survey.saved_names = &names;
    for (size_t i = 0; i < count; i++) {
        survey.stream = streams[i];
        print_stream(survey);
    }
    display_names_close(&names);
    return ferror(stdout) != 0;
}
