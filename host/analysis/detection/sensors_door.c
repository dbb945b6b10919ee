/*
 * sensors_door.c: the functions of qres-sensors.h.
 *
 * Module: analysis/detection.
 */
#include "qres-sensors.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "c_locale.h"
#include "watch_tables.h"

struct qres_sensors {
    struct watch_tables tables;
    struct qres_sensors_found info;
    struct qres_trouble_event *events; /* [info.event_count] */
    char (*words)[WATCH_WORDS_SIZE];   /* the same */
    const char **columns;              /* [info.column_count] */
    char layout[WATCH_LAYOUT_SIZE];
};

static int fill_info(struct qres_sensors *sensors) {
    const struct watcher *watcher = &sensors->tables.watcher;

    sensors->events =
        calloc(watcher->events.count + 1, sizeof *sensors->events);
    sensors->words = calloc(watcher->events.count + 1, sizeof *sensors->words);
    sensors->columns =
        calloc(watcher->sensor_count + 1, sizeof *sensors->columns);
    if (sensors->events == NULL || sensors->words == NULL ||
        sensors->columns == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        sensors->columns[i] = watcher->sensors[i].name;
    }
    for (size_t i = 0; i < watcher->events.count; i++) {
        const struct watch_event *event = &watcher->events.items[i];

        watch_event_words(watcher, event, sensors->words[i]);
        sensors->events[i] = (struct qres_trouble_event){
            watcher->sensors[event->sensor].name,
            sensors->words[i],
            event->kind == WATCH_MISSING ? QRES_TROUBLE_MISSING
            : event->kind == WATCH_STILL ? QRES_TROUBLE_STILL
                                         : QRES_TROUBLE_SUSPECT,
            event->from_s,
            event->to_s == WATCH_LASTS ? QRES_LASTS : event->to_s,
            event->by,
            event->low,
            event->high};
    }
    watch_layout_describe(&sensors->tables, sensors->layout);
    sensors->info =
        (struct qres_sensors_found){sensors->events, watcher->events.count,
                                    sensors->columns, watcher->sensor_count};
    return QRES_OK;
}

int qres_sensors_open(struct qres_sensors **sensors, const char *const *paths,
                      uint64_t path_count, const struct qres_options *options,
                      struct qres_error *error) {
    return qres_sensors_open_long(sensors, paths, path_count, NULL, options,
                                  error);
}

int qres_sensors_open_long(struct qres_sensors **sensors,
                           const char *const *paths, uint64_t path_count,
                           const char *sensor,
                           const struct qres_options *options,
                           struct qres_error *error) {
    struct qres_sensors *made = calloc(1, sizeof *made);
    struct qres_error found = {0};
    struct c_locale locale;
    int result = QRES_E_MEMORY;

    c_locale_enter(&locale);
    if (made != NULL) {
        result = watch_tables_read(&made->tables, paths, (size_t)path_count,
                                   options, sensor, &found);
    }
    if (result == QRES_OK) {
        result = watcher_judge(&made->tables.watcher);
    }
    if (result == QRES_OK) {
        result = fill_info(made);
    }
    c_locale_leave(&locale);
    if (result == QRES_OK) {
        *sensors = made;
        return QRES_OK;
    }
    qres_sensors_close(made);
    if (found.text[0] == '\0') {
        (void)snprintf(found.text, sizeof found.text, "out of memory");
    }
    if (error != NULL) {
        *error = found;
        error->code = result;
    }
    return result;
}

const struct qres_sensors_found *
qres_sensors_info(const struct qres_sensors *sensors) {
    return &sensors->info;
}

const char *qres_sensors_layout(const struct qres_sensors *sensors) {
    return sensors->layout;
}

const char *qres_sensors_unchecked(const struct qres_sensors *sensors,
                                   uint64_t column) {
    return column < sensors->info.column_count
               ? watch_unchecked_reason(
                     sensors->tables.watcher.posts[column].method)
               : NULL;
}

int qres_sensors_expect(const struct qres_sensors *sensors, uint64_t column,
                        const int64_t *times_s, uint64_t count,
                        struct qres_expected *expected) {
    if (column >= sensors->info.column_count) {
        return QRES_E_ARG;
    }
    for (uint64_t i = 0; i < count; i++) {
        struct watch_estimate estimate = {(double)NAN, (double)NAN,
                                          (double)NAN};

        if (times_s[i] != INT64_MIN) {
            (void)watcher_expect(&sensors->tables.watcher, (size_t)column,
                                 times_s[i], &estimate);
        }
        expected[i] =
            (struct qres_expected){estimate.value, estimate.low, estimate.high};
    }
    return QRES_OK;
}

void qres_sensors_close(struct qres_sensors *sensors) {
    if (sensors == NULL) {
        return;
    }
    watch_tables_free(&sensors->tables);
    free(sensors->events);
    free(sensors->words);
    free((void *)sensors->columns);
    free(sensors);
}
