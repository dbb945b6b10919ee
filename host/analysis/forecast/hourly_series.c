/*
 * hourly_series.c: averages the rows of a stream or file by the hour.
 *
 * Module: analysis/forecast. Spec: spec/forecasting.md 1.
 */
#include "hourly_series.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive.h"
#include "databases.h"
#include "files_dates.h"
#include "files_types.h"
#include "row_times.h"
#include "series_name.h"
#include "series_scan.h"
#include "series_store.h"
#include "stream_name.h"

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
    struct fault failure;           /* of the current file */
    int64_t last_hour;              /* -1: no value yet */
    struct bin bins[BIN_COUNT];     /* a ring; rows may come in any order */
    char example[HOURLY_NAME_SIZE]; /* the first series with a number */
};

static void add_value(struct hourly_reader *reader, double time_s,
                      double value) {
    struct bin *bin;
    int64_t hour;

    reader->series->rows++;
    if (!(time_s >= 0 && time_s <= (double)(reader->request->now_s + DAY_S) &&
          fabs(value) <= VALUE_MAX)) {
        reader->series->skipped_rows++;
        return;
    }
    hour = (int64_t)time_s / HOUR_S;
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

static bool is_time(const struct qres_field *field) {
    return field->kind == QRES_TIME || field->kind == QRES_TIME_US;
}

/* The key of a table whose timestamp has several columns; else count is 0. */
static struct time_key split_key(const struct qres_file *file) {
    struct time_key key = files_text_times(file);

    return key.count > 1 &&
                   (qres_moment_parts(key.format) & QRES_MOMENT_DAY) != 0
               ? key
               : (struct time_key){0};
}

static bool is_in_split_key(const struct qres_file *file,
                            const struct qres_field *field) {
    struct time_key key = split_key(file);

    for (uint32_t i = 0; i < key.count; i++) {
        if (field == &qres_file_info(file)->fields[key.columns[i]]) {
            return true;
        }
    }
    return false;
}

/* A column of text can hold numbers too, between words such as "error". */
static bool has_numbers(const struct qres_file *file,
                        const struct qres_field *field) {
    const char *const names[] = {field->name, NULL};
    const struct qres_selection selection = {.names = names, .as = QRES_AS_F64};
    const struct qres_batch *batch = NULL;
    struct qres_rows *rows = NULL;
    bool is_found = false;

    if (is_time(field) || is_in_split_key(file, field) ||
        qres_file_read(file, &selection, &rows, NULL) != QRES_OK) {
        return false;
    }
    while (!is_found && qres_rows_next(rows, &batch, NULL) == QRES_OK &&
           batch->row_count != 0) {
        const double *values = batch->cells[0].values;

        for (uint64_t i = 0; i < batch->row_count && !is_found; i++) {
            is_found = !isnan(values[i]);
        }
    }
    qres_rows_close(rows);
    return is_found;
}

static const struct qres_field *find_field(const struct qres_info *info,
                                           const char *name) {
    for (uint64_t i = 0; i < info->field_count; i++) {
        if (strcmp(info->fields[i].name, name) == 0) {
            return &info->fields[i];
        }
    }
    return NULL;
}

/* The newest file that has the column decides what an index or NULL means. */
static const struct qres_field *choose_field(struct hourly_reader *reader,
                                             const struct qres_file *file) {
    const struct qres_info *info = qres_file_info(file);
    const char *wanted = reader->request->column;
    const struct qres_field *first = NULL;
    const struct qres_field *field;

    for (uint64_t i = 0; i < info->field_count && first == NULL; i++) {
        first = has_numbers(file, &info->fields[i]) ? &info->fields[i] : NULL;
    }
    field = wanted == NULL ? first : find_field(info, wanted);
    if (field == NULL && wanted != NULL && wanted[0] != '\0' &&
        wanted[strspn(wanted, "0123456789")] == '\0' &&
        strtoull(wanted, NULL, 10) < info->field_count) {
        field = &info->fields[strtoull(wanted, NULL, 10)];
    }
    if (field == NULL || is_time(field) ||
        strlen(field->name) >= HOURLY_NAME_SIZE) {
        return NULL;
    }
    memcpy(reader->series->column, field->name, strlen(field->name) + 1);
    reader->series->is_first_column = field == first;
    return field;
}

static int add_rows(struct hourly_reader *reader, const struct qres_file *file,
                    const char *time, const char *column) {
    const char *const names[] = {time, column, NULL};
    const struct qres_selection selection = {.names = names, .as = QRES_AS_F64};
    const struct qres_batch *batch = NULL;
    struct qres_rows *rows = NULL;
    int result = qres_file_read(file, &selection, &rows, NULL);

    while (result == QRES_OK &&
           (result = qres_rows_next(rows, &batch, NULL)) == QRES_OK &&
           batch->row_count != 0) {
        const double *times = batch->cells[0].values;
        const double *values = batch->cells[1].values;

        for (uint64_t i = 0; i < batch->row_count; i++) {
            add_value(reader, times[i], values[i]);
        }
    }
    qres_rows_close(rows);
    return result;
}

/* Reads the values in step with row_times_read. */
struct value_cursor {
    struct hourly_reader *reader;
    struct qres_rows *rows;
    const struct qres_batch *batch;
    uint64_t next;
};

static int on_row_time(void *context, int64_t time_ns,
                       const struct qres_moment *moment) {
    struct value_cursor *cursor = context;
    const double *values;

    if (cursor->batch == NULL || cursor->next == cursor->batch->row_count) {
        int result = qres_rows_next(cursor->rows, &cursor->batch, NULL);

        if (result != QRES_OK || cursor->batch->row_count == 0) {
            return result != QRES_OK ? result : QRES_E_DATA;
        }
        cursor->next = 0;
    }
    values = cursor->batch->cells[0].values;
    cursor->reader->series->has_zone |= moment->has_zone;
    add_value(cursor->reader,
              time_ns != ROW_TIME_NONE ? (double)time_ns / 1e9 : (double)NAN,
              values[cursor->next++]);
    return QRES_OK;
}

static int add_split_rows(struct hourly_reader *reader,
                          const struct qres_file *file,
                          const struct time_key *key, const char *column) {
    const char *const names[] = {column, NULL};
    const struct qres_selection selection = {.names = names, .as = QRES_AS_F64};
    struct value_cursor cursor = {.reader = reader};
    int result = qres_file_read(file, &selection, &cursor.rows, NULL);

    if (result == QRES_OK) {
        result = row_times_read(file, key, on_row_time, &cursor, NULL);
    }
    qres_rows_close(cursor.rows);
    return result;
}

/* Damage can hide the columns of a file; reading it reports the cause. */
static int check_readable(const struct qres_file *file) {
    const struct qres_batch *batch = NULL;
    struct qres_rows *rows = NULL;
    int result = qres_file_read(file, NULL, &rows, NULL);

    if (result == QRES_OK) {
        result = qres_rows_next(rows, &batch, NULL);
    }
    qres_rows_close(rows);
    return result;
}

static int add_columns(struct hourly_reader *reader,
                       const struct qres_file *file) {
    const struct qres_info *info = qres_file_info(file);
    const struct qres_field *time = NULL;
    struct time_key key =
        info->field_count != 0 ? split_key(file) : (struct time_key){0};
    const struct qres_field *field;

    for (uint64_t i = 0; i < info->field_count && time == NULL; i++) {
        time = is_time(&info->fields[i]) ? &info->fields[i] : NULL;
    }
    if (time == NULL && key.count == 0) {
        int result = check_readable(file);

        return result != QRES_OK || info->row_count == 0
                   ? result
                   : fault_set(
                         &reader->failure, QRES_E_ARG,
                         "no timestamp column; for a file, name it with --time "
                         "and --time-format");
    }
    field = reader->series->column[0] == '\0'
                ? choose_field(reader, file)
                : find_field(info, reader->series->column);
    if (field == NULL) {
        return QRES_OK;
    }
    if (time == NULL || key.count != 0) {
        return add_split_rows(reader, file, &key, field->name);
    }
    if (reader->last_hour < 0) {
        reader->series->has_zone = time->zone != NULL;
    }
    return add_rows(reader, file, time->name, field->name);
}

static void on_failure(void *context, const struct qres_failure *what) {
    struct hourly_reader *reader = context;

    (void)fault_set(&reader->failure, what->code, "%s", what->reason);
}

static int add_file(struct hourly_reader *reader, const char *path) {
    const struct hourly_request *request = reader->request;
    bool is_stream = request->state != NULL;
    const struct qres_options options = {
        .time = is_stream ? "0" : request->time,
        .time_format = is_stream ? NULL : request->time_format,
        .hints = is_stream ? NULL : request->hints,
        .only_qres = is_stream,
        .failure = on_failure,
        .context = reader};
    struct qres_file *file = NULL;
    int result;

    reader->failure = (struct fault){0};
    result = qres_open(&file, path, &options, NULL);
    if (result == QRES_OK) {
        files_types_keep_timestamps(file);
        result = add_columns(reader, file);
    }
    if (result == QRES_OK && !is_stream) {
        (void)files_dates_warning(file, "--time-format",
                                  &reader->series->date_warning);
    }
    qres_file_close(file);
    return fault_code(&reader->failure, result);
}

/* ---- a stream ----------------------------------------------------------- */

/* Newest first. A time zone can put a row into the file of an adjacent day. */
static int add_days(struct hourly_reader *reader, const char *stream,
                    struct fault *fault) {
    const struct hourly_request *request = reader->request;
    char first[ARCHIVE_DAY_SIZE] = "0000-00-00";
    char tomorrow[ARCHIVE_DAY_SIZE];
    struct archive_list files;
    struct fault damage = {0};
    int result;

    archive_day_of(request->now_s + DAY_S, tomorrow);
    RETURN_IF_ERROR(
        archive_list(&files, request->state, stream, first, tomorrow, fault));
    for (size_t i = files.count; i-- > 0;) {
        if (strcmp(strrchr(files.paths[i], '/') + 1, first) < 0) {
            break;
        }
        result = add_file(reader, files.paths[i]);
        /* Not found: the file has no rows yet, or retention deleted it. */
        if (result != QRES_OK && result != QRES_E_FOUND) {
            reader->series->damaged_files += result != QRES_E_ARG;
            damage = reader->failure;
        }
        if (reader->last_hour >= BIN_COUNT + 24) {
            archive_day_of((reader->last_hour - BIN_COUNT) * HOUR_S - DAY_S,
                           first);
        }
    }
    archive_list_free(&files);
    if (reader->last_hour < 0 && damage.result != QRES_OK) {
        *fault = damage;
        return damage.result;
    }
    return QRES_OK;
}

static bool count_damaged_file(void *context, const char *reason) {
    (void)reason;
    ((struct hourly_series *)context)->damaged_files++;
    return true;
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
            add_value(reader, (double)series_seconds(row->time_ns),
                      value_to_real(value));
        }
    }
}

/* The first scan has an empty range, and only finds the last row. */
static int scan_recent_rows(struct hourly_reader *reader, const char *stream,
                            struct fault *fault) {
    const char *state = reader->request->state;
    struct series_filter filter = {.on_damage = count_damaged_file,
                                   .context = reader->series};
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

    return result == QRES_OK ? add_series(reader, stream, fault) : result;
}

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
    if (request->state != NULL) {
        result = add_stream(reader, fault);
    } else {
        result = add_file(reader, request->source);
        *fault = result == QRES_OK ? *fault : reader->failure;
    }
    if (result == QRES_OK) {
        result = check_column(reader, fault);
    }
    if (result == QRES_OK) {
        take_means(reader);
    }
    free(reader);
    return result;
}
