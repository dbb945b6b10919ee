/*
 * watch_tables.c: the columns of tables as sensors with a common clock.
 *
 * Host room: sensors.
 */
#include "watch_tables.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "files_door.h"
#include "files_dates.h"
#include "row_times.h"

#define HOUR_S  3600
#define YEAR_S  (366 * 86400)
#define BILLION INT64_C(1000000000)
#define BATCH   16384

static int fail(struct qres_error *error, int result, const char *path,
                const char *reason) {
    error->code = result;
    (void)snprintf(error->text, sizeof error->text, "%.200s: %.280s", path,
                   reason);
    return result;
}

/* ---- times -------------------------------------------------------------- */

static int find_key(struct watch_table *table,
                    const struct qres_options *options,
                    struct qres_error *error) {
    struct qres_rows *rows = NULL;
    /* Unlike qres_file_info, this reports why a file cannot be read. */
    int result = qres_file_read(table->file, NULL, &rows, error);

    qres_rows_close(rows);
    if (result != QRES_OK) {
        return result;
    }
    table->key = row_times_key(table->file, options->time);
    if (table->key.count == 0) {
        return fail(error, QRES_E_ARG, table->path,
                    options->time != NULL
                        ? "cannot parse the --time column as timestamps; "
                          "specify the format with --time-format"
                        : "no timestamp column found; select one with --time "
                          "and specify its format with --time-format");
    }
    return QRES_OK;
}

static int note_zone(struct watch_tables *all, const struct qres_moment *moment,
                     int64_t time_s) {
    struct zone_change *zones;

    all->has_zone = all->has_zone || moment->has_zone;
    if (all->zone_count != 0 &&
        all->zones[all->zone_count - 1].offset_s == moment->offset_s) {
        return QRES_OK;
    }
    zones = realloc(all->zones, (all->zone_count + 1) * sizeof *zones);
    if (zones == NULL) {
        return QRES_E_MEMORY;
    }
    all->zones = zones;
    all->zones[all->zone_count++] =
        (struct zone_change){time_s, moment->offset_s};
    return QRES_OK;
}

static int64_t floor_divide(int64_t a, int64_t b) {
    return a / b - (a % b < 0);
}

struct time_reader {
    struct watch_tables *all;
    struct watch_table *table;
    struct qres_buffer times;
};

static int put_time(void *context, int64_t time_ns,
                    const struct qres_moment *moment) {
    struct time_reader *reader = context;
    int64_t time =
        time_ns != ROW_TIME_NONE ? floor_divide(time_ns, BILLION) : NO_TIME;
    int result = qres_buffer_put(&reader->times, &time, sizeof time);

    return result == QRES_OK && time != NO_TIME &&
                   reader->table == reader->all->tables
               ? note_zone(reader->all, moment, time)
               : result;
}

static int read_times(struct watch_tables *all, struct watch_table *table,
                      struct qres_error *error) {
    struct time_reader reader = {.all = all, .table = table};
    int result =
        row_times_read(table->file, &table->key, put_time, &reader, error);

    table->times = (void *)reader.times.data;
    table->row_count = reader.times.size / sizeof *table->times;
    return result == QRES_E_MEMORY
               ? fail(error, result, table->path, "out of memory")
               : result;
}

static int by_size(const void *a, const void *b) {
    int64_t x = *(const int64_t *)a;
    int64_t y = *(const int64_t *)b;

    return (x > y) - (x < y);
}

/*
 * A logger whose clock was not set writes 1970: a time is none if it is further
 * from the middle of 98 of 100 others than these are from each other, and a
 * year more.
 */
static void drop_strays(struct watch_tables *all, struct watch_table *table) {
    int64_t sorted[1001] = {0};
    size_t stride = table->row_count / 1000 + 1;
    size_t count = 0;
    int64_t least = INT64_MIN + 1;
    int64_t most = INT64_MAX;

    for (size_t i = 0; i < table->row_count; i += stride) {
        if (table->times[i] != NO_TIME) {
            sorted[count++] = table->times[i];
        }
    }
    qsort(sorted, count, sizeof *sorted, by_size);
    if (count >= 100) {
        int64_t low = sorted[count / 50];
        int64_t high = sorted[count - 1 - count / 50];

        least = low - (high - low) - YEAR_S;
        most = high + (high - low) + YEAR_S;
    }
    for (size_t i = 0; i < table->row_count; i++) {
        int64_t time = table->times[i];

        if (time < least || time > most) {
            table->times[i] = NO_TIME;
            table->timeless++;
        } else {
            all->first_s = time < all->first_s ? time : all->first_s;
            table->last_s = time > table->last_s ? time : table->last_s;
        }
    }
}

/* ---- the clock ---------------------------------------------------------- */

/* Seconds between rows, mostly. */
static int64_t usual_interval(const struct watch_table *table) {
    int64_t gaps[1001] = {0};
    size_t count = 0;
    size_t stride = table->row_count / 1000 + 1;

    for (size_t i = 1; i < table->row_count; i += stride) {
        if (table->times[i] > table->times[i - 1] &&
            table->times[i - 1] != NO_TIME) {
            gaps[count++] = table->times[i] - table->times[i - 1];
        }
    }
    qsort(gaps, count, sizeof *gaps, by_size);
    return count != 0 ? gaps[count / 2] : HOUR_S;
}

/* Hours begin with those of the first table's clock. */
static void set_clock(struct watch_tables *all) {
    struct sensor_clock *clock = &all->watcher.clock;
    int64_t offset = all->zone_count != 0 ? all->zones[0].offset_s : 0;

    clock->hour_s = INT64_MAX;
    for (size_t i = 0; i < all->count; i++) {
        int64_t interval = usual_interval(&all->tables[i]);

        clock->hour_s = interval < clock->hour_s ? interval : clock->hour_s;
    }
    clock->hour_s = clock->hour_s < HOUR_S ? HOUR_S : clock->hour_s;
    clock->start_s =
        floor_divide(all->first_s + offset, clock->hour_s) * clock->hour_s -
        offset;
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

/* ---- columns ------------------------------------------------------------ */

static bool is_watched(const struct watch_table *table, uint32_t field) {
    uint64_t kind = qres_file_info(table->file)->fields[field].kind;

    for (uint32_t i = 0; i < table->key.count; i++) {
        if (table->key.columns[i] == field) {
            return false;
        }
    }
    return kind < QRES_TEXT || files_spells_numbers(table->file, field);
}

/* "T", or "a.csv:T" where there are several tables. */
static char *make_name(const struct watch_tables *all,
                       const struct watch_table *table, const char *name) {
    size_t size = strlen(table->path) + strlen(name) + 2;
    char *out = malloc(size);

    if (out != NULL) {
        (void)snprintf(out, size, "%s%s%s", all->count > 1 ? table->path : "",
                       all->count > 1 ? ":" : "", name);
    }
    return out;
}

static int choose_columns(struct watch_tables *all, struct watch_table *table) {
    const struct qres_info *info = qres_file_info(table->file);
    size_t room = (size_t)info->field_count + 1;

    table->fields = calloc(room, sizeof *table->fields);
    table->names = calloc(room, sizeof *table->names);
    table->units = calloc(room, sizeof *table->units);
    table->absents = calloc(room, sizeof *table->absents);
    if (table->fields == NULL || table->names == NULL || table->units == NULL ||
        table->absents == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < info->field_count; i++) {
        if (is_watched(table, i)) {
            table->fields[table->sensor_count] = i;
            table->names[table->sensor_count] =
                make_name(all, table, info->fields[i].name);
            if (table->names[table->sensor_count++] == NULL) {
                return QRES_E_MEMORY;
            }
        }
    }
    return QRES_OK;
}

static int make_sensors(struct watch_tables *all) {
    struct watcher *watcher = &all->watcher;
    size_t count = 0;

    for (size_t i = 0; i < all->count; i++) {
        count += all->tables[i].sensor_count;
    }
    watcher->sensors = calloc(count + 1, sizeof *watcher->sensors);
    if (watcher->sensors == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < all->count; i++) {
        struct watch_table *table = &all->tables[i];
        const struct qres_info *info = qres_file_info(table->file);

        table->sensors = watcher->sensors + watcher->sensor_count;
        for (size_t k = 0; k < table->sensor_count; k++) {
            const struct qres_field *field = &info->fields[table->fields[k]];

            table->units[k] = sensor_unit_of(field->name);
            table->sensors[k].name = table->names[k];
            table->sensors[k].unit =
                field->unit != NULL ? field->unit : table->units[k];
            table->sensors[k].quantity = all->count > 1 ? field->name : NULL;
            table->sensors[k].end_s = table->last_s;
        }
        watcher->sensor_count += table->sensor_count;
    }
    if (all->count > 1) {
        watcher_drop_lone(watcher);
    }
    return QRES_OK;
}

/* What is done with a batch of values whose first row is `first`. */
typedef int take_values(struct watch_tables *all, struct watch_table *table,
                        const struct qres_batch *batch, size_t first);

static int look_for_absent(struct watch_tables *all, struct watch_table *table,
                           const struct qres_batch *batch, size_t first) {
    (void)all;
    (void)first;
    for (size_t k = 0; k < table->sensor_count; k++) {
        absent_look(&table->absents[k], batch->cells[k].values,
                    (size_t)batch->row_count);
    }
    return QRES_OK;
}

static int give_to_sensors(struct watch_tables *all, struct watch_table *table,
                           const struct qres_batch *batch, size_t first) {
    int result = QRES_OK;

    for (size_t k = 0; k < table->sensor_count; k++) {
        const double *values = batch->cells[k].values;

        for (size_t i = 0; i < batch->row_count && result == QRES_OK; i++) {
            if (first + i < table->row_count &&
                table->times[first + i] != NO_TIME &&
                !absent_is(&table->absents[k], values[i])) {
                result = sensor_read(&table->sensors[k], &all->watcher.clock,
                                     table->times[first + i], values[i]);
            }
        }
    }
    return result;
}

static int read_values(struct watch_tables *all, struct watch_table *table,
                       take_values *take, struct qres_error *error) {
    const struct qres_info *info = qres_file_info(table->file);
    const char **names = calloc(table->sensor_count + 1, sizeof *names);
    struct qres_selection selection = {
        .names = names, .as = QRES_AS_F64, .batch_rows = BATCH};
    const struct qres_batch *batch;
    struct qres_rows *rows = NULL;
    size_t first = 0;
    int result = names != NULL
                     ? QRES_OK
                     : fail(error, QRES_E_MEMORY, table->path, "out of memory");

    for (size_t i = 0; i < table->sensor_count && result == QRES_OK; i++) {
        names[i] = info->fields[table->fields[i]].name;
    }
    if (result == QRES_OK && table->sensor_count != 0) {
        result = qres_file_read(table->file, &selection, &rows, error);
    }
    while (result == QRES_OK && rows != NULL) {
        result = qres_rows_next(rows, &batch, error);
        if (result != QRES_OK || batch->row_count == 0) {
            break;
        }
        result = take(all, table, batch, first);
        first += (size_t)batch->row_count;
        if (result != QRES_OK) {
            (void)fail(error, result, table->path,
                       result == QRES_E_RANGE
                           ? "timestamps span more than 100 years; check the "
                             "timestamp column"
                           : "out of memory");
        }
    }
    qres_rows_close(rows);
    free(names);
    return result;
}

/* ---- all of them -------------------------------------------------------- */

/* All files are open before any is read, because they share a date order. */
static int open_files(struct watch_tables *all, const char *const *paths,
                      const struct qres_options *options,
                      struct qres_error *error) {
    struct files_dates dates = {0};
    uint8_t order;

    for (size_t i = 0; i < all->count; i++) {
        const char *path = strcmp(paths[i], "-") == 0 ? "/dev/stdin" : paths[i];
        int result = qres_open(&all->tables[i].file, path, options, error);

        if (result != QRES_OK) {
            return result;
        }
        if (all->count > 1) {
            (void)files_dates_add(&dates, all->tables[i].file);
        }
    }
    order = files_dates_decide(&dates, "--time-format", &all->date_warning);
    for (size_t i = 0; i < all->count; i++) {
        files_dates_apply(all->tables[i].file, order);
    }
    return QRES_OK;
}

static int open_table(struct watch_tables *all, struct watch_table *table,
                      const struct qres_options *options,
                      struct qres_error *error) {
    int result = find_key(table, options, error);

    if (result == QRES_OK && all->date_warning.text[0] == '\0') {
        (void)files_dates_warning(table->file, "--time-format",
                                  &all->date_warning);
    }
    if (result == QRES_OK) {
        result = read_times(all, table, error);
        drop_strays(all, table);
    }
    if (result == QRES_OK && table->timeless == table->row_count) {
        result = fail(
            error, QRES_E_ARG, table->path,
            "no row has a valid timestamp; check --time and --time-format");
    }
    if (result == QRES_OK) {
        result = choose_columns(all, table);
        if (result != QRES_OK) {
            (void)fail(error, result, table->path, "out of memory");
        }
    }
    return result;
}

int watch_tables_read(struct watch_tables *all, const char *const *paths,
                      size_t count, const struct qres_options *options,
                      struct qres_error *error) {
    const struct qres_options time = {
        .time = options != NULL ? options->time : NULL,
        .time_format = options != NULL ? options->time_format : NULL,
        .notice = options != NULL ? options->notice : NULL,
        .context = options != NULL ? options->context : NULL,
        .hints = options != NULL ? options->hints : NULL};
    int result = QRES_OK;

    memset(all, 0, sizeof *all);
    all->first_s = INT64_MAX;
    all->tables = calloc(count, sizeof *all->tables);
    if (all->tables == NULL) {
        return fail(error, QRES_E_MEMORY, paths[0], "out of memory");
    }
    all->count = count;
    result = open_files(all, paths, &time, error);
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        all->tables[i].path = paths[i];
        all->tables[i].last_s = INT64_MIN;
        result = open_table(all, &all->tables[i], &time, error);
    }
    if (result == QRES_OK && make_sensors(all) != QRES_OK) {
        result = fail(error, QRES_E_MEMORY, paths[0], "out of memory");
    }
    if (result == QRES_OK) {
        set_clock(all);
    }
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        struct watch_table *table = &all->tables[i];

        result = read_values(all, table, look_for_absent, error);
        if (result == QRES_OK) {
            absent_decide(table->absents, table->sensor_count);
            result = read_values(all, table, give_to_sensors, error);
        }
    }
    return result;
}

void watch_tables_free(struct watch_tables *all) {
    watcher_free(&all->watcher);
    for (size_t i = 0; i < all->watcher.sensor_count; i++) {
        sensor_free(&all->watcher.sensors[i]);
    }
    free(all->watcher.sensors);
    for (size_t i = 0; all->tables != NULL && i < all->count; i++) {
        struct watch_table *table = &all->tables[i];

        for (size_t k = 0; table->names != NULL && k < table->sensor_count;
             k++) {
            free(table->names[k]);
            free(table->units != NULL ? table->units[k] : NULL);
        }
        free(table->units);
        free(table->absents);
        free(table->names);
        free(table->fields);
        free(table->times);
        qres_file_close(table->file);
    }
    free(all->tables);
    free(all->zones);
}
