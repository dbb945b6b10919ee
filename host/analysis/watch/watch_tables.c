/*
 * watch_tables.c: the columns of tables as sensors with a common clock.
 *
 * Module: analysis/watch.
 */
#include "watch_tables.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "files_dates.h"
#include "files_types.h"
#include "long_table.h"
#include "native_only.h"
#include "row_times.h"
#include "watch_columns.h"
#include "watch_readings.h"

#define HOUR_S    3600
#define QUARTER_S 900
#define JITTER_S  60 /* between sensors that are read together */
#define YEAR_S    (366 * 86400)
#define BILLION   INT64_C(1000000000)

int watch_table_fail(const struct watch_table *table, struct qres_error *error,
                     int result, const char *format, ...) {
    int size =
        snprintf(error->text, sizeof error->text, "%.200s: ", table->path);
    va_list arguments;

    error->code = result;
    va_start(arguments, format);
    /* NOLINTNEXTLINE(clang-analyzer-valist.Uninitialized): clang 14 errs */
    (void)vsnprintf(error->text + size, sizeof error->text - (size_t)size,
                    format, arguments);
    va_end(arguments);
    return result;
}

/* ---- times -------------------------------------------------------------- */

static int find_key(const struct watch_tables *all, struct watch_table *table,
                    struct qres_error *error) {
    const struct qres_options *options = &all->options;
    struct qres_rows *rows = NULL;
    /* Unlike qres_file_info, this reports why a file cannot be read. */
    int result = qres_file_read(table->file, NULL, &rows, error);

    qres_rows_close(rows);
    if (result != QRES_OK) {
        return result;
    }
    table->key = row_times_key(table->file, options->time);
    if (table->key.count == 0 &&
        !NATIVE_ONLY(all->is_unaligned && options->time == NULL)) {
        return watch_table_fail(
            table, error, QRES_E_ARG, "%s",
            options->time != NULL
                ? "cannot parse the --time column as timestamps; "
                  "specify the format with --time-format"
                : "no timestamp column found; select one with --time "
                  "and specify its format with --time-format");
    }
    return QRES_OK;
}

static int64_t floor_divide(int64_t a, int64_t b) {
    return a / b - (a % b < 0);
}

struct time_reader {
    struct qres_buffer stamps;
    bool has_zone;
};

static int put_time(void *context, int64_t time_ns,
                    const struct qres_moment *moment) {
    struct time_reader *reader = context;
    struct row_stamp stamp = {.time_s = NO_TIME};

    if (time_ns != ROW_TIME_NONE) {
        stamp.time_s = floor_divide(time_ns, BILLION);
        stamp.fraction_ns = (uint32_t)((time_ns % BILLION + BILLION) % BILLION);
        stamp.offset_s = moment->offset_s;
        reader->has_zone = reader->has_zone || moment->has_zone;
    }
    return reader->stamps.size / sizeof stamp < UINT32_MAX
               ? qres_buffer_put(&reader->stamps, &stamp, sizeof stamp)
               : QRES_E_MEMORY;
}

/*
 * A logger whose clock was not set writes 1970: a time is none if it is further
 * from the middle of 98 of 100 others than these are from each other, and a
 * year more.
 */
static void drop_strays(struct row_order *order) {
    int64_t sorted[1001] = {0};
    size_t stride = order->row_count / 1000 + 1;
    size_t count = 0;
    int64_t least = INT64_MIN + 1;
    int64_t most = INT64_MAX;

    for (size_t i = 0; i < order->row_count; i += stride) {
        if (order->stamps[i].time_s != NO_TIME) {
            sorted[count++] = order->stamps[i].time_s;
        }
    }
    qsort(sorted, count, sizeof *sorted, compare_i64s);
    if (count >= 100) {
        int64_t low = sorted[count / 50];
        int64_t high = sorted[count - 1 - count / 50];

        least = low - (high - low) - YEAR_S;
        most = high + (high - low) + YEAR_S;
    }
    for (size_t i = 0; i < order->row_count; i++) {
        int64_t time = order->stamps[i].time_s;

        if (time < least || time > most) {
            order->stamps[i].time_s = NO_TIME;
        }
    }
}

static int read_times(const struct watch_tables *all, struct watch_table *table,
                      struct qres_error *error) {
    struct row_order *order = &table->order;
    struct time_reader reader = {0};
    int result = NATIVE_ONLY(table->key.count == 0)
                     ? row_times_number(table->file, put_time, &reader, error)
                     : row_times_read(table->file, &table->key, put_time,
                                      &reader, error);

    order->stamps = (void *)reader.stamps.data;
    order->row_count = reader.stamps.size / sizeof *order->stamps;
    table->has_zone = reader.has_zone;
    if (result == QRES_OK) {
        if (!NATIVE_ONLY(all->is_unaligned)) {
            drop_strays(order);
        }
        result = row_order_sort(order);
    }
    if (result == QRES_OK &&
        NATIVE_ONLY(all->is_unaligned && order->row_count == 0)) {
        return watch_table_fail(table, error, QRES_E_ARG,
                                "no rows found; expected a table");
    }
    if (result == QRES_OK && order->count == 0) {
        return watch_table_fail(
            table, error, QRES_E_ARG,
            "no row has a valid timestamp; check --time and --time-format");
    }
    if (result == QRES_OK) {
        table->first_s = order->stamps[order->rows[0]].time_s;
        table->last_s = order->stamps[order->rows[order->count - 1]].time_s;
    }
    return result;
}

/* ---- the clock ---------------------------------------------------------- */

/* The median of a sample of the gaps between rows with the same label. */
static int find_interval(struct watch_table *table) {
    const struct row_order *order = &table->order;
    int64_t *before =
        calloc((size_t)row_labels_count(&table->labels) + 1, sizeof *before);
    int64_t gaps[1001] = {0};
    size_t stride = order->count / 1000 + 1;
    size_t count = 0;

    if (before == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < row_labels_count(&table->labels); i++) {
        before[i] = NO_TIME;
    }
    for (size_t i = 0; i < order->count; i++) {
        int64_t *last = &before[row_labels_of(&table->labels, order->rows[i])];
        int64_t time_s = order->stamps[order->rows[i]].time_s;

        if (*last != NO_TIME && time_s > *last && i >= count * stride) {
            gaps[count++] = time_s - *last;
        }
        *last = time_s;
    }
    free(before);
    qsort(gaps, count, sizeof *gaps, compare_i64s);
    table->interval_s = count != 0 ? gaps[count / 2] : HOUR_S;
    return QRES_OK;
}

/* The nearest multiple of a quarter of an hour, if that is near. */
static int64_t snap(int64_t time_s) {
    int64_t quarter =
        floor_divide(time_s + QUARTER_S / 2, QUARTER_S) * QUARTER_S;

    return llabs(time_s - quarter) <= JITTER_S ? quarter : time_s;
}

/* Readings at 05:59:58 and 06:00:03 must count towards the same hour. */
static void align_times(struct watch_table *table) {
    const struct row_order *order = &table->order;

    if (!watch_table_is_long(table) || snap(table->interval_s) < QUARTER_S) {
        return;
    }
    for (size_t i = 0; i < order->count; i++) {
        int64_t *time_s = &order->stamps[order->rows[i]].time_s;

        *time_s = snap(*time_s);
    }
    table->first_s = snap(table->first_s);
    table->last_s = snap(table->last_s);
    table->interval_s = snap(table->interval_s);
}

static int find_zones(struct watch_tables *all) {
    struct qres_buffer zones = {0};
    struct zone_change zone = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < (all->is_one_table ? all->count : 1); i++) {
        const struct row_order *order = &all->tables[i].order;

        all->has_zone = all->has_zone || all->tables[i].has_zone;
        for (size_t k = 0; k < order->count && result == QRES_OK; k++) {
            const struct row_stamp *stamp = &order->stamps[order->rows[k]];

            if (zones.size == 0 || stamp->offset_s != zone.offset_s) {
                zone = (struct zone_change){stamp->time_s, stamp->offset_s};
                result = qres_buffer_put(&zones, &zone, sizeof zone);
            }
        }
    }
    all->zones = (void *)zones.data;
    all->zone_count = zones.size / sizeof zone;
    return result;
}

/* Hours begin with those of the first table's clock. */
static void set_clock(struct watch_tables *all) {
    struct sensor_clock *clock = &all->watcher.clock;
    int64_t offset = all->zone_count != 0 ? all->zones[0].offset_s : 0;
    int64_t first_s = INT64_MAX;

    clock->hour_s = INT64_MAX;
    for (size_t i = 0; i < all->count; i++) {
        const struct watch_table *table = &all->tables[i];

        first_s = table->first_s < first_s ? table->first_s : first_s;
        if (table->interval_s < clock->hour_s) {
            clock->hour_s = table->interval_s;
        }
    }
    clock->hour_s = clock->hour_s < HOUR_S ? HOUR_S : clock->hour_s;
    clock->start_s =
        floor_divide(first_s + offset, clock->hour_s) * clock->hour_s - offset;
}

struct qres_moment watch_tables_moment(const struct watch_tables *all,
                                       int64_t time_s) {
    int32_t offset = all->zone_count != 0 ? all->zones[0].offset_s : 0;

    for (size_t i = 1; i < all->zone_count; i++) {
        offset =
            all->zones[i].from_s <= time_s ? all->zones[i].offset_s : offset;
    }
    return (struct qres_moment){(time_s + offset) * BILLION, offset,
                                all->has_zone};
}

/* ---- files that are parts of one table ---------------------------------- */

static int by_first_time(const void *left, const void *right) {
    const struct watch_table *a = left;
    const struct watch_table *b = right;

    return compare_i64s(&a->first_s, &b->first_s);
}

/* Whether the tables have a column in common, and none with another unit. */
static bool is_continued(const struct watch_table *a,
                         const struct watch_table *b) {
    const struct qres_field *a_fields = qres_file_info(a->file)->fields;
    const struct qres_field *b_fields = qres_file_info(b->file)->fields;
    bool shares = false;

    for (size_t i = 0; i < a->field_count; i++) {
        const struct qres_field *own = &a_fields[a->fields[i]];

        for (size_t k = 0; k < b->field_count; k++) {
            /* Usually the columns are in the same order. */
            const struct qres_field *other =
                &b_fields[b->fields[(i + k) % b->field_count]];

            if (strcmp(own->name, other->name) != 0) {
                continue;
            }
            if (own->unit != NULL && other->unit != NULL &&
                strcmp(own->unit, other->unit) != 0) {
                return false;
            }
            shares = true;
            break;
        }
    }
    return shares;
}

/* Files that do not overlap in time cannot be devices to compare. */
static int join_parts(struct watch_tables *all) {
    struct watch_table *sorted = calloc(all->count + 1, sizeof *sorted);

    if (sorted == NULL) {
        return QRES_E_MEMORY;
    }
    memcpy(sorted, all->tables, all->count * sizeof *sorted);
    qsort(sorted, all->count, sizeof *sorted, by_first_time);
    all->is_one_table = all->count > 1;
    for (size_t i = 1; i < all->count && all->is_one_table; i++) {
        all->is_one_table = sorted[i].first_s >= sorted[i - 1].last_s &&
                            sorted[i].first_s > sorted[i - 1].first_s &&
                            is_continued(&sorted[i - 1], &sorted[i]);
    }
    if (all->is_one_table) {
        memcpy(all->tables, sorted, all->count * sizeof *sorted);
    }
    free(sorted);
    return QRES_OK;
}

/* ---- all of them -------------------------------------------------------- */

/* A file is read several times, but each notice is for the user only once. */
static void pass_notice(void *context, const struct qres_error *what) {
    struct watch_tables *all = context;

    if (!all->is_muted && all->options.notice != NULL &&
        strcmp(what->text, all->notice.text) != 0) {
        all->notice = *what;
        all->options.notice(all->options.context, what);
    }
}

/* All files are open before any is read, because they share a date order. */
static int open_files(struct watch_tables *all, struct qres_error *error) {
    const struct qres_options options = {.time = all->options.time,
                                         .time_format =
                                             all->options.time_format,
                                         .hints = all->options.hints,
                                         .notice = pass_notice,
                                         .context = all};
    struct files_dates dates = {0};
    uint8_t order;

    for (size_t i = 0; i < all->count; i++) {
        struct watch_table *table = &all->tables[i];
        const char *path =
            strcmp(table->path, "-") == 0 ? "/dev/stdin" : table->path;
        int result = qres_open(&table->file, path, &options, error);

        if (result != QRES_OK) {
            return result;
        }
        files_types_keep_timestamps(table->file);
        if (NATIVE_ONLY(all->count > 1)) {
            (void)files_dates_add(&dates, table->file);
        }
    }
    order = files_dates_decide(&dates, "--time-format", &all->date_warning);
    for (size_t i = 0; i < all->count; i++) {
        files_dates_apply(all->tables[i].file, order);
    }
    return QRES_OK;
}

static int open_table(struct watch_tables *all, struct watch_table *table,
                      const char *sensor, struct qres_error *error) {
    int result;

    all->is_muted = false;
    result = find_key(all, table, error);
    if (result == QRES_OK && all->date_warning.text[0] == '\0') {
        (void)files_dates_warning(table->file, "--time-format",
                                  &all->date_warning);
    }
    if (result == QRES_OK) {
        result = read_times(all, table, error);
    }
    all->is_muted = true;
    if (result != QRES_OK ||
        NATIVE_ONLY(table->key.count == 0 && sensor == NULL)) {
        return result;
    }
    return sensor != NULL ? long_table_choose(table, sensor, error)
                          : long_table_detect(table, error);
}

static int read_labels(const struct watch_tables *all,
                       struct watch_table *table, struct qres_error *error) {
    int result =
        watch_table_is_long(table)
            ? row_labels_read(&table->labels, table->file, &table->label_fields,
                              &table->order, error)
            : QRES_OK;

    if (result == QRES_E_RANGE) {
        return watch_columns_refuse(table, error);
    }
    if (result == QRES_OK) {
        result = find_interval(table);
    }
    if (result == QRES_OK) {
        if (!NATIVE_ONLY(all->is_unaligned)) {
            align_times(table);
        }
        result = watch_columns_choose(table);
    }
    return result;
}

static int open_tables(struct watch_tables *all, const char *sensor,
                       struct qres_error *error) {
    const struct watch_table *longest = all->tables;
    int result = open_files(all, error);

    for (size_t i = 0; i < all->count && result == QRES_OK; i++) {
        result = open_table(all, &all->tables[i], sensor, error);
        if (all->tables[i].label_fields.count > longest->label_fields.count) {
            longest = &all->tables[i];
        }
    }
    for (size_t i = 0; i < all->count && result == QRES_OK; i++) {
        /* A short file may have the rows of only one sensor. */
        long_table_imitate(&all->tables[i], longest);
        result = read_labels(all, &all->tables[i], error);
    }
    return result == QRES_OK ? join_parts(all) : result;
}

static int read_sensors(struct watch_tables *all, struct qres_error *error) {
    int result = find_zones(all);

    set_clock(all);
    if (result == QRES_OK) {
        result = watch_readings_survey(all, error);
    }
    if (result == QRES_OK) {
        result = watch_columns_finish(all, error);
    }
    return result == QRES_OK ? watch_readings_feed(all, error) : result;
}

int watch_tables_open(struct watch_tables *all, const char *const *paths,
                      size_t count, const struct qres_options *options,
                      const char *sensor, struct qres_error *error) {
    const struct watch_table first = {.path = "watch"};
    int result = QRES_E_MEMORY;

    if (count == 0) {
        return watch_table_fail(&first, error, QRES_E_ARG,
                                "no input; specify at least one file");
    }
    if (options != NULL) {
        all->options = *options;
    }
    all->tables = calloc(count, sizeof *all->tables);
    if (all->tables != NULL) {
        all->count = count;
        for (size_t i = 0; i < count; i++) {
            all->tables[i].path = paths[i];
        }
        result = open_tables(all, sensor, error);
    }
    return result == QRES_OK ? watch_columns_list(all, error) : result;
}

int watch_tables_read(struct watch_tables *all, const char *const *paths,
                      size_t count, const struct qres_options *options,
                      const char *sensor, struct qres_error *error) {
    const struct watch_table first = {.path = count != 0 ? paths[0] : ""};
    int result;

    memset(all, 0, sizeof *all);
    result = watch_tables_open(all, paths, count, options, sensor, error);
    if (result == QRES_OK) {
        result = read_sensors(all, error);
    }
    return result == QRES_E_MEMORY
               ? watch_table_fail(&first, error, result, "out of memory")
               : result;
}

void watch_tables_free(struct watch_tables *all) {
    watcher_free(&all->watcher);
    watch_columns_free(all);
    for (size_t i = 0; i < all->count; i++) {
        struct watch_table *table = &all->tables[i];

        free(table->sensors);
        free(table->fields);
        row_labels_free(&table->labels);
        row_order_free(&table->order);
        qres_file_close(table->file);
    }
    free(all->tables);
    free(all->zones);
}
