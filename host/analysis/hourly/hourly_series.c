/*
 * hourly_series.c: averages the rows of a stream or file by the hour.
 *
 * Module: analysis/hourly. Spec: spec/forecasting.md 1.
 */
#include "analysis_hourly.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "number_table.h"
#include "open_file.h"
#include "series_losses.h"
#include "series_scan.h"
#include "series_store.h"

#ifndef QRES_PORTABLE_ONLY
#include "databases.h"
#include "day_files.h"
#endif

#define HOUR_S    3600
#define DAY_S     86400
#define VALUE_MAX 1e100 /* larger numbers are fill values, and would overflow */
#define BIN_COUNT (FORECAST_HISTORY_MAX + 1) /* and an incomplete hour */

struct bin {
    int64_t hour; /* since 1970 */
    double sum;
    uint64_t count;
};

struct hourly_reader {
    const struct hourly_request *request;
    struct hourly_series *series;
    int64_t last_hour;              /* -1: no value yet */
    struct bin bins[BIN_COUNT];     /* a ring; rows may come in any order */
    char example[HOURLY_NAME_SIZE]; /* the first series with a number */
};

static void add_value(struct hourly_reader *reader, int64_t time_s,
                      double value) {
    struct bin *bin;
    int64_t hour;

    reader->series->rows++;
    if (!(time_s >= 0 && time_s <= reader->request->now_s + DAY_S &&
          fabs(value) <= VALUE_MAX)) {
        reader->series->skipped_rows++;
        return;
    }
    reader->series->has_negative |= value < 0;
    hour = time_s / HOUR_S;
    bin = &reader->bins[hour % BIN_COUNT];
    if (hour > bin->hour) {
        *bin = (struct bin){.hour = hour};
    }
    if (hour == bin->hour) {
        bin->sum += value;
        bin->count++;
    }
    reader->last_hour = hour > reader->last_hour ? hour : reader->last_hour;
}

static struct bin bin_of(const struct hourly_reader *reader, int64_t hour) {
    return hour >= 0 && reader->bins[hour % BIN_COUNT].hour == hour
               ? reader->bins[hour % BIN_COUNT]
               : (struct bin){0};
}

static void take_means(const struct hourly_reader *reader) {
    struct hourly_series *series = reader->series;
    int64_t last = reader->last_hour;

    /* The mean of an hour that has just begun is not an hourly mean. */
    if (4 * bin_of(reader, last).count < 3 * bin_of(reader, last - 1).count) {
        last--;
    }
    for (int64_t hour = last - FORECAST_HISTORY_MAX + 1; hour <= last; hour++) {
        struct bin bin = bin_of(reader, hour);

        if (bin.count != 0 || series->count != 0) {
            series->values[series->count++] =
                bin.count != 0 ? bin.sum / (double)bin.count : (double)NAN;
        }
    }
    series->last_s = last * HOUR_S;
}

/* ---- one file ----------------------------------------------------------- */

static bool is_time_part(const struct number_table *table, uint32_t field) {
    return batch_is_time(table->fields[field].kind) ||
           time_key_has(&table->key, field);
}

/* A column of text can hold numbers too, between words such as "error". */
static int find_first_numbers(const struct number_table *table, uint32_t *first,
                              struct fault *fault) {
    for (uint32_t i = 0; i < table->field_count && *first == NO_FIELD; i++) {
        struct table_cursor cursor = table_cursor_open(
            table, &i, !is_time_part(table, i), QRES_AS_F64, fault);

        while (*first == NO_FIELD && table_cursor_next(&cursor)) {
            *first = numbers_exist(cursor.cells->values, cursor.count)
                         ? i
                         : NO_FIELD;
        }
        RETURN_IF_ERROR(table_cursor_close(&cursor, QRES_OK));
    }
    return QRES_OK;
}

/* The newest file that has the column decides what an index or NULL means. */
static int choose_column(struct hourly_reader *reader,
                         const struct number_table *table,
                         struct fault *fault) {
    const char *wanted = reader->request->column;
    uint32_t first = NO_FIELD;
    uint32_t field;

    /* Damage in another column does not concern a named one. */
    if (find_first_numbers(table, &first,
                           wanted == NULL ? fault : &(struct fault){0}) !=
            QRES_OK &&
        wanted == NULL) {
        return fault->result;
    }
    field =
        wanted != NULL ? number_table_find(table, qres_cell_of(wanted)) : first;
    if (field != NO_FIELD && !batch_is_time(table->fields[field].kind) &&
        strlen(table->fields[field].name) < HOURLY_NAME_SIZE) {
        (void)snprintf(reader->series->column, HOURLY_NAME_SIZE, "%s",
                       table->fields[field].name);
        reader->series->is_first_column = field == first;
    }
    return QRES_OK;
}

static int add_rows(struct hourly_reader *reader,
                    const struct number_table *table, uint32_t field,
                    struct fault *fault) {
    struct table_cursor times = table_cursor_times(table, false, fault);
    struct table_cursor numbers =
        table_cursor_open(table, &field, 1, QRES_AS_F64, fault);
    bool is_newest = reader->last_hour < 0;
    bool has_zone = false;

    while (table_cursor_next_both(&times, &numbers)) {
        const double *values = numbers.cells->values;

        for (size_t i = 0; i < times.count; i++) {
            add_value(reader, table_cursor_stamp(&times, i, &has_zone).time_s,
                      values[i]);
        }
    }
    reader->series->has_zone = is_newest ? has_zone : reader->series->has_zone;
    return table_cursor_close(&times, table_cursor_close(&numbers, QRES_OK));
}

static int add_table(struct hourly_reader *reader, struct number_table *table,
                     struct fault *fault) {
    const char *name = reader->series->column;
    uint32_t field = 0;

    if (qres_file_info(table->file)->row_count == 0) {
        /* It has no timestamps either, but may be damaged. */
        RETURN_IF_ERROR(number_table_describe(table, TIMES_IGNORED, fault));
        return number_table_load(table, &field, table->field_count != 0,
                                 QRES_AS_F64, fault);
    }
    RETURN_IF_ERROR(number_table_describe(table, TIMES_REQUIRED, fault));
    if (name[0] == '\0') {
        RETURN_IF_ERROR(choose_column(reader, table, fault));
    }
    field = number_table_find(table, qres_cell_of(name));
    return field != NO_FIELD && strcmp(table->fields[field].name, name) == 0
               ? add_rows(reader, table, field, fault)
               : QRES_OK;
}

static int add_file(struct hourly_reader *reader, const char *path,
                    struct fault *fault) {
    static const struct qres_options of_stream = {.time = "0", .only_qres = 1};
    const struct hourly_request *request = reader->request;
    struct number_table table;
    int result = number_table_open(
        &table, path, request->state != NULL ? &of_stream : &request->reading,
        fault);

    if (result == QRES_OK) {
        table.file->omits_rows = request->state != NULL;
        result = add_table(reader, &table, fault);
    }
    number_table_close(&table);
    return result;
}

/* ---- a stream ----------------------------------------------------------- */

#ifdef QRES_PORTABLE_ONLY

static int add_stream(struct hourly_reader *reader, struct fault *fault) {
    (void)reader;
    return fault_set(fault, QRES_E_ARG, "streams require Linux or macOS");
}

#else

/* Newest first. A time zone can put a row into the file of an adjacent day. */
static int add_days(struct hourly_reader *reader, const char *stream,
                    struct fault *fault) {
    const struct hourly_request *request = reader->request;
    char first[ARCHIVE_DAY_SIZE] = "0000-00-00";
    char tomorrow[ARCHIVE_DAY_SIZE];
    struct archive_list files;
    struct fault refusal = {0};
    int result;

    archive_day_of(request->now_s + DAY_S, tomorrow);
    RETURN_IF_ERROR(
        archive_list(&files, request->state, stream, first, tomorrow, fault));
    for (size_t i = files.count; i-- > 0;) {
        struct fault failure = {0};

        if (strcmp(strrchr(files.paths[i], '/') + 1, first) < 0) {
            break;
        }
        result = add_file(reader, files.paths[i], &failure);
        /* Not found: the file has no rows yet, or retention deleted it. */
        if (result == QRES_E_ARG) {
            refusal = failure;
        } else if (result != QRES_OK && result != QRES_E_FOUND) {
            (void)fault_set(fault, result, "%s%s: %s", stream,
                            strrchr(files.paths[i], '/'), failure.reason);
            break;
        }
        if (reader->last_hour >= BIN_COUNT + 24) {
            archive_day_of((reader->last_hour - BIN_COUNT) * HOUR_S - DAY_S,
                           first);
        }
    }
    archive_list_free(&files);
    if (reader->last_hour < 0 && refusal.result != QRES_OK) {
        (void)fault_set(fault, refusal.result, "%s", refusal.reason);
    }
    return fault->result;
}

/* An empty name becomes that of the first series with a number. */
static void add_series_row(struct hourly_reader *reader,
                           const struct series_row *row) {
    char *wanted = reader->series->column;

    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_value *value = &row->fields[i].value;
        uint8_t text[SERIES_FULL_NAME_SIZE];
        struct qres_cell name =
            series_name_join(row->fields[i].name, row->key, text);

        if (name.size >= HOURLY_NAME_SIZE || !value_is_number(value)) {
            continue;
        }
        if (reader->example[0] == '\0') {
            memcpy(reader->example, name.text, name.size);
        }
        if (wanted[0] == '\0') {
            memcpy(wanted, reader->example, HOURLY_NAME_SIZE);
        }
        if (qres_cell_is(name, wanted)) {
            add_value(reader, series_seconds(row->time_ns),
                      value_to_real(value));
        }
    }
}

/* The first scan has an empty range, and only finds the last row. */
static int scan_recent_rows(struct hourly_reader *reader, const char *stream,
                            struct fault *fault) {
    const char *state = reader->request->state;
    struct series_filter filter = {0};
    int64_t end_s = reader->request->now_s + DAY_S;
    const struct series_row *row;
    struct series_scan *scan;
    int64_t from_s;
    int result;

    RETURN_IF_ERROR(series_scan_open(&scan, state, stream, &filter, fault));
    from_s = series_seconds(scan->schema.last_ns);
    from_s =
        (from_s < end_s ? from_s : end_s) - (int64_t)(BIN_COUNT + 25) * HOUR_S;
    series_scan_close(scan);
    filter.from_ns = from_s > 0 ? from_s * SERIES_SECOND_NS : 0;
    filter.to_ns = INT64_MAX;
    RETURN_IF_ERROR(series_scan_open(&scan, state, stream, &filter, fault));
    while ((result = series_scan_next(scan, &row, fault)) == QRES_OK &&
           row != NULL) {
        add_series_row(reader, row);
    }
    series_scan_close(scan);
    return result;
}

/* A column of the day files continues in the untagged series of its name. */
static int add_series(struct hourly_reader *reader, const char *stream,
                      struct fault *fault) {
    const struct hourly_request *request = reader->request;
    struct hourly_series *series = reader->series;

    if (!series_store_exists(request->state, stream)) {
        return QRES_OK;
    }
    if (series->column[0] != '\0') {
        return scan_recent_rows(reader, stream, fault);
    }
    (void)snprintf(series->column, sizeof series->column, "%s",
                   request->column != NULL ? request->column : "");
    RETURN_IF_ERROR(scan_recent_rows(reader, stream, fault));
    if (reader->example[0] == '\0') {
        series->column[0] = '\0';
        return QRES_OK;
    }
    if (series->rows == 0) {
        return fault_set(fault, QRES_E_ARG,
                         "no series '%.60s' with recent numbers; specify a "
                         "field with all of its tags, such as '%.60s'",
                         series->column, reader->example);
    }
    series->is_first_column = strcmp(series->column, reader->example) == 0;
    series->has_zone = true;
    return QRES_OK;
}

static int add_stream(struct hourly_reader *reader, struct fault *fault) {
    char stream[STREAM_NAME_SIZE];
    int result = database_resolve_stream(reader->request->state,
                                         reader->request->source, stream)
                     ? add_days(reader, stream, fault)
                     : fault_set(fault, QRES_E_FOUND, "no such stream");

    if (result == QRES_OK) {
        result = add_series(reader, stream, fault);
    }
    if (result != QRES_OK) {
        (void)fault_code(fault, result);
        return damage_explain(fault);
    }
    return series_losses_refuse(
        reader->request->state, stream,
        (struct ns_range){(reader->last_hour - BIN_COUNT) * HOUR_NS, INT64_MAX},
        fault);
}

#endif

static int check_column(const struct hourly_reader *reader,
                        struct fault *fault) {
    const char *wanted = reader->request->column;

    if (reader->series->column[0] == '\0' && wanted != NULL) {
        return fault_set(fault, QRES_E_ARG,
                         "no column '%.60s' with values; choose a numeric "
                         "column from the header row",
                         wanted);
    }
    if (reader->series->column[0] == '\0') {
        return fault_set(fault, QRES_E_ARG,
                         "no column contains numbers; a forecast requires a "
                         "numeric column");
    }
    if (reader->last_hour < 0) {
        return fault_set(fault, QRES_E_ARG,
                         "column '%.60s' has no numbers with a timestamp "
                         "between 1970 and tomorrow; choose another column, or "
                         "check the clock",
                         reader->series->column);
    }
    return QRES_OK;
}

int hourly_series_read(struct hourly_series *series,
                       const struct hourly_request *request,
                       struct fault *fault) {
    struct hourly_reader *reader = calloc(1, sizeof *reader);
    int result;

    memset(series, 0, sizeof *series);
    if (reader == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    reader->request = request;
    reader->series = series;
    reader->last_hour = -1;
    result = request->state != NULL ? add_stream(reader, fault)
                                    : add_file(reader, request->source, fault);
    if (result == QRES_OK) {
        result = check_column(reader, fault);
    }
    if (result == QRES_OK) {
        take_means(reader);
    }
    free(reader);
    return result;
}
