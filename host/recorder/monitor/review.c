/*
 * review.c: which column left its neighbours, judged by the last weeks.
 *
 * Program: qresd. Columns of all streams are compared, as by qres watch, and
 * the hours are those that the recorder kept of them.
 */
#include "review.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "archive.h"
#include "archive_paths.h"
#include "hook.h"
#include "lines.h"
#include "verdicts.h"
#include "wall_clock.h"

#define DAY_S 86400

/* ---- hours -------------------------------------------------------------- */

/* "c1" is a place, not a quantity. */
static bool has_own_name(const char *name) {
    return name[0] != 'c' || name[1 + strspn(name + 1, "0123456789")] != '\0';
}

char *review_join(const char *first, const char *second) {
    size_t size = strlen(first) + strlen(second) + 2;
    char *out = malloc(size);

    if (out != NULL) {
        (void)snprintf(out, size, "%s:%s", first, second);
    }
    return out;
}

/* What the stream calls it: "temp" where home has it as north.temp. */
static const char *own_name(const struct review *review, const char *name) {
    const struct settings *settings = review->settings;

    for (size_t i = 0; i < settings->count; i++) {
        const char *part = settings->streams[i].part;

        if (part != NULL && settings->streams[i].table == review->stream &&
            strncmp(name, part, strlen(part)) == 0 &&
            name[strlen(part)] == '.') {
            return name + strlen(part) + 1;
        }
    }
    return name;
}

static bool make_room(struct review *review, size_t count) {
    struct sensor *sensors =
        realloc(review->watcher.sensors, count * sizeof *sensors);
    struct column *columns;

    if (sensors == NULL) {
        return false;
    }
    review->watcher.sensors = sensors;
    columns = realloc(review->columns, count * sizeof *columns);
    if (columns == NULL) {
        return false;
    }
    review->columns = columns;
    return true;
}

static int add_column(struct review *review, struct qres_cell name) {
    struct watcher *watcher = &review->watcher;
    size_t count = watcher->sensor_count + 1;
    struct column *column;
    const char *own;

    if (!make_room(review, count)) {
        return QRES_E_MEMORY;
    }
    column = &review->columns[count - 1];
    *column = (struct column){.stream = review->stream};
    column->name = strndup((const char *)name.text, name.size);
    column->shown =
        column->name == NULL ? NULL
        : review->settings->count == 1
            ? strdup(column->name)
            : review_join(review->settings->streams[review->stream].name,
                          column->name);
    if (column->shown == NULL) {
        free(column->name);
        return QRES_E_MEMORY;
    }
    own = own_name(review, column->name);
    column->unit = sensor_unit_of(own);
    watcher->sensors[count - 1] = (struct sensor){
        .name = column->shown,
        .unit = column->unit,
        .quantity =
            review->settings->count > 1 && has_own_name(own) ? own : NULL};
    watcher->sensor_count = count;
    return QRES_OK;
}

static int find_column(struct review *review, struct qres_cell name,
                       size_t *found) {
    for (size_t i = 0; i < review->watcher.sensor_count; i++) {
        const struct column *column = &review->columns[i];

        if (column->stream == review->stream &&
            strlen(column->name) == name.size &&
            memcmp(column->name, name.text, name.size) == 0) {
            *found = i;
            return QRES_OK;
        }
    }
    *found = review->watcher.sensor_count;
    return add_column(review, name);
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

/* A row with the columns of hour_fields. */
static int take_hour(struct review *review, struct qres_cell row) {
    struct qres_cell time = {NULL, 0};
    struct qres_cell name = {NULL, 0};
    struct qres_cell cell;
    struct qres_moment moment;
    long long numbers[8] = {0};
    struct sensor_hour hour;
    size_t count = 0;
    size_t sensor;
    int64_t time_s;
    int result;

    if (!qres_row_next_cell(&row, ',', &time) ||
        !qres_row_next_cell(&row, ',', &name) ||
        !qres_moment_read("%Y-%m-%dT%H:%M:%SZ", time, &moment)) {
        return QRES_OK;
    }
    while (count < 8 && qres_row_next_cell(&row, ',', &cell)) {
        char text[24] = "";

        (void)snprintf(text, sizeof text, "%.*s", (int)cell.size,
                       (const char *)cell.text);
        numbers[count++] = strtoll(text, NULL, 10);
    }
    time_s = qres_moment_utc(&moment) / 1000000000;
    if (count < 8 || numbers[1] <= 0 || time_s > review->now_s) {
        return QRES_OK;
    }
    hour = (struct sensor_hour){.count = (uint32_t)numbers[1],
                                .sum = numbers[2],
                                .last = numbers[3],
                                .first_s = (uint32_t)numbers[4],
                                .last_s = (uint32_t)numbers[5],
                                .change_s = (uint32_t)numbers[6],
                                .same_s = (uint32_t)numbers[7],
                                .changes = numbers[6] >= 0};
    result = find_column(review, strip_optional_quotes(name), &sensor);
    if (result == QRES_OK) {
        result =
            sensor_put(&review->watcher.sensors[sensor], &review->watcher.clock,
                       time_s, &hour, (unsigned)numbers[0]);
    }
    return result == QRES_E_RANGE ? QRES_OK : result;
}

/* Text of CSV, cut anywhere. */
static int take_text(void *context, const void *bytes, size_t size) {
    struct review *review = context;
    const char *at = bytes;
    int result = QRES_OK;

    while (size != 0 && result == QRES_OK) {
        const char *end = memchr(at, '\n', size);
        size_t piece = end == NULL ? size : (size_t)(end - at);

        result = qres_buffer_put(&review->line, at, piece);
        if (result == QRES_OK && end != NULL) {
            if (review->is_past_head) {
                result =
                    take_hour(review, (struct qres_cell){review->line.data,
                                                         review->line.size});
            }
            review->is_past_head = true;
            review->line.size = 0;
        }
        piece += end != NULL;
        at += piece;
        size -= piece;
    }
    return result;
}

/* What cannot be read is left out: a damaged day must not end the watch. */
static void read_stream(struct review *review, const char *state) {
    const char *name = review->settings->streams[review->stream].name;
    struct archive_list list;
    struct fault fault = {0};
    char hours[128];
    char first[ARCHIVE_DAY_SIZE];

    (void)snprintf(hours, sizeof hours, "%s.hours", name);
    if (wall_clock_format(review->watcher.clock.start_s, WALL_CLOCK_DAY, first,
                          sizeof first) == 0 ||
        archive_list(&list, state, hours, first, "9999-99-99", &fault) !=
            QRES_OK) {
        return;
    }
    for (size_t i = 0; i < list.count; i++) {
        review->line.size = 0;
        review->is_past_head = false;
        fault = (struct fault){0};
        if (archive_text(list.paths[i], 0, take_text, review, &fault) !=
            QRES_OK) {
            news("%s: the sensor check skipped unreadable hourly summaries: "
                 "%s; check the files with `qres verify`",
                 name, fault.reason);
        }
    }
    archive_list_free(&list);
}

/* ---- all of it ---------------------------------------------------------- */

static void free_columns(struct review *review) {
    for (size_t i = 0; i < review->watcher.sensor_count; i++) {
        sensor_free(&review->watcher.sensors[i]);
        free(review->columns[i].name);
        free(review->columns[i].shown);
        free(review->columns[i].unit);
    }
    free(review->watcher.sensors);
    free(review->columns);
    qres_buffer_free(&review->line);
}

/* A column is missing where others of its stream go on. */
static void set_ends(struct review *review) {
    struct sensor *sensors = review->watcher.sensors;

    for (size_t i = 0; i < review->watcher.sensor_count; i++) {
        for (size_t k = 0; k < review->watcher.sensor_count; k++) {
            if (review->columns[i].stream == review->columns[k].stream &&
                sensors[k].last_s > sensors[i].end_s) {
                sensors[i].end_s = sensors[k].last_s;
            }
        }
    }
}

int review(const struct settings *settings, const char *state) {
    struct review all = {.settings = settings, .now_s = wall_clock_s()};
    char *folder = archive_join(state, "watched");
    int result = folder != NULL ? QRES_OK : QRES_E_MEMORY;

    all.watcher.clock.hour_s = 3600;
    all.watcher.clock.start_s =
        (all.now_s / DAY_S - (int64_t)settings_watch_days(settings)) * DAY_S;
    for (; all.stream < settings->count; all.stream++) {
        read_stream(&all, state);
    }
    set_ends(&all);
    if (settings->count > 1) {
        watcher_drop_lone(&all.watcher);
    }
    if (result == QRES_OK) {
        result = watcher_judge(&all.watcher);
    }
    if (result == QRES_OK) {
        (void)mkdir(folder, 0777);
        for (all.stream = 0; all.stream < settings->count; all.stream++) {
            verdicts_tell(&all, folder);
        }
    } else {
        news("cannot check for faulty sensors: out of memory");
    }
    watcher_free(&all.watcher);
    free_columns(&all);
    free(folder);
    return result;
}
