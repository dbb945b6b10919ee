/*
 * watch_tables.c: the columns of tables as sensors with a common clock.
 *
 * Module: analysis/detection.
 */
#include "analysis_detection_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "native_only.h"
#include "open_file.h"
#include "watch_tables.h"

#define HOUR_S    3600
#define QUARTER_S 900
#define JITTER_S  60 /* between sensors that are read together */
#define YEAR_S    (366 * 86400)
#define BILLION   INT64_C(1000000000)

int watch_table_fail(const struct watch_table *table, int result,
                     struct fault *fault, struct qres_error *error) {
    if ((fault_code(fault, result) != QRES_E_ARG &&
         strstr(fault->reason, "--partial") == NULL &&
         strstr(fault->reason, "--column-types") == NULL) ||
        table->data.field_count == 0) {
        return files_fail(table->path, fault, error);
    }
    /* These reasons keep the option names of the command. */
    error->code = result;
    (void)snprintf(error->text, sizeof error->text, "%.200s: %s", table->path,
                   fault->reason);
    return result;
}

/* ---- times -------------------------------------------------------------- */

static int64_t floor_divide(int64_t a, int64_t b) {
    return a / b - (a % b < 0);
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
    struct zone_change zone = {0};

    for (size_t i = 0; i < (all->is_one_table ? all->count : 1); i++) {
        const struct row_order *order = &all->tables[i].order;

        all->has_zone = all->has_zone || order->has_zone;
        for (size_t k = 0; k < order->count; k++) {
            const struct row_stamp *stamp = &order->stamps[order->rows[k]];

            if (all->zones.count != 0 && stamp->offset_s == zone.offset_s) {
                continue;
            }
            zone = (struct zone_change){stamp->time_s, stamp->offset_s};
            RETURN_IF_ERROR(ARRAY_PUSH(&all->zones, zone));
        }
    }
    return QRES_OK;
}

/* Hours begin with those of the first table's clock. */
static void set_clock(struct watch_tables *all) {
    struct sensor_clock *clock = &all->watcher.clock;
    int64_t offset = all->zones.count != 0 ? all->zones.items[0].offset_s : 0;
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
    int32_t offset = all->zones.count != 0 ? all->zones.items[0].offset_s : 0;

    for (size_t i = 1; i < all->zones.count; i++) {
        offset = all->zones.items[i].from_s <= time_s
                     ? all->zones.items[i].offset_s
                     : offset;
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
    const struct qres_field *a_fields = a->data.fields;
    const struct qres_field *b_fields = b->data.fields;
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

static int open_watched_file(struct watch_tables *all,
                             struct watch_table *table, struct fault *fault) {
    const struct qres_options options = {.time = all->options.time,
                                         .time_format =
                                             all->options.time_format,
                                         .hints = all->options.hints,
                                         .partial = all->options.partial,
                                         .notice = pass_notice,
                                         .context = all};

    return number_table_open(&table->data, table->path, &options, fault);
}

static int order_table(struct watch_tables *all, struct watch_table *table,
                       struct fault *fault) {
    bool is_unaligned = NATIVE_ONLY(all->is_unaligned);
    struct row_order *order = &table->order;

    all->is_muted = false;
    RETURN_IF_ERROR(number_table_describe(
        &table->data, is_unaligned ? TIMES_OPTIONAL : TIMES_REQUIRED, fault));
    RETURN_IF_ERROR(number_table_times(&table->data, order, fault));
    if (!is_unaligned) {
        drop_strays(order);
    }
    RETURN_IF_ERROR(number_table_check_times(&table->data, order, fault));
    all->is_muted = true;
    RETURN_IF_ERROR(row_order_sort(order));
    table->first_s = order->stamps[order->rows[0]].time_s;
    table->last_s = order->stamps[order->rows[order->count - 1]].time_s;
    if (NATIVE_ONLY(all->sensor != NULL)) {
        return long_table_choose(table, all->sensor, fault);
    }
    return table->data.key.count != 0 ? long_table_detect(table, fault)
                                      : QRES_OK;
}

/* A short file may have the rows of only one sensor. */
static void share_label_fields(struct watch_tables *all) {
    const struct watch_table *longest = all->tables;

    for (size_t i = 0; i < all->count; i++) {
        if (all->tables[i].label_fields.count > longest->label_fields.count) {
            longest = &all->tables[i];
        }
    }
    for (size_t i = 0; i < all->count; i++) {
        long_table_imitate(&all->tables[i], longest);
    }
}

static int read_labels(struct watch_tables *all, struct watch_table *table,
                       struct fault *fault) {
    int result =
        watch_table_is_long(table)
            ? row_labels_read(&table->labels, &table->data,
                              &table->label_fields, &table->order, fault)
            : QRES_OK;

    RETURN_IF_ERROR(result == QRES_E_RANGE ? watch_columns_refuse(table, fault)
                                           : result);
    RETURN_IF_ERROR(find_interval(table));
    if (!NATIVE_ONLY(all->is_unaligned)) {
        align_times(table);
    }
    return watch_columns_choose(table);
}

typedef int table_step(struct watch_tables *all, struct watch_table *table,
                       struct fault *fault);

static int for_each_table(struct watch_tables *all, table_step *step,
                          struct qres_error *error) {
    struct fault fault = {0};

    for (size_t i = 0; i < all->count; i++) {
        struct watch_table *table = &all->tables[i];

        RETURN_IF_ERROR(
            watch_table_fail(table, step(all, table, &fault), &fault, error));
    }
    return QRES_OK;
}

int watch_tables_open(struct watch_tables *all, const char *const *paths,
                      size_t count, const struct qres_options *options,
                      const char *sensor, struct qres_error *error) {
    struct fault fault = {0};

    all->tables = count != 0 ? calloc(count, sizeof *all->tables) : NULL;
    if (all->tables == NULL) {
        int result = count != 0 ? QRES_E_MEMORY : QRES_E_ARG;

        (void)fault_set(&fault, result, "no input; specify at least one file");
        (void)files_fail("watch", &fault, error);
        return result;
    }
    all->options = options != NULL ? *options : (struct qres_options){0};
    all->sensor = sensor;
    all->count = count;
    for (size_t i = 0; i < count; i++) {
        all->tables[i].path = paths[i];
    }
    RETURN_IF_ERROR(for_each_table(all, open_watched_file, error));
    RETURN_IF_ERROR(for_each_table(all, order_table, error));
    share_label_fields(all);
    RETURN_IF_ERROR(for_each_table(all, read_labels, error));
    RETURN_IF_ERROR(
        watch_table_fail(all->tables, join_parts(all), &fault, error));
    return for_each_table(all, watch_columns_add, error);
}

int watch_tables_read(struct watch_tables *all, const char *const *paths,
                      size_t count, const struct qres_options *options,
                      const char *sensor, struct qres_error *error) {
    struct fault fault = {0};
    int result;

    memset(all, 0, sizeof *all);
    RETURN_IF_ERROR(
        watch_tables_open(all, paths, count, options, sensor, error));
    all->absents = calloc(all->columns.count + 1, sizeof *all->absents);
    result = all->absents != NULL ? find_zones(all) : QRES_E_MEMORY;
    if (result == QRES_OK) {
        set_clock(all);
        RETURN_IF_ERROR(for_each_table(all, watch_readings_survey, error));
        result = watch_columns_finish(all, &fault);
    }
    all->last_row_s = NO_TIME;
    return result == QRES_OK ? for_each_table(all, watch_readings_feed, error)
                             : watch_table_fail(&all->tables[count - 1], result,
                                                &fault, error);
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
        number_table_close(&table->data);
    }
    free(all->tables);
    ARRAY_FREE(&all->zones);
}
