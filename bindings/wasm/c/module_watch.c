/*
 * module_watch.c: which sensor of a table lies, stands still or is silent.
 *
 * Bindings: wasm. What `qres watch` tells; it opens its tables by name, so this
 * one is lent one.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "lent_file.h"
#include "module.h"
#include "watch_tables.h"

#define NAME "table"

struct suspicion {
    double from_ms; /* since 1970 */
    double to_ms;   /* infinite: it lasts */
    uint32_t column;
    uint32_t kind; /* enum watch_kind */
    char words[WATCH_WORDS_SIZE];
};

struct suspicions {
    struct suspicion *list;
    uint32_t count;
    uint32_t judged;          /* sensors of which enough is known */
    uint32_t unchecked_count; /* sensors, which follow the events in `list` */
};

EXPORT("watch_free") void module_watch_free(struct suspicions *found) {
    if (found != NULL) {
        free(found->list);
        free(found);
    }
}

/* The sensors of a long table share a column, so the text names the sensor. */
static void describe(const struct watch_tables *all, size_t sensor,
                     const char *words, struct suspicion *out) {
    bool is_long = watch_table_is_long(all->tables);

    out->column = all->columns.items[sensor].field;
    (void)snprintf(out->words, WATCH_WORDS_SIZE, "%.80s%s%.*s",
                   is_long ? all->columns.items[sensor].name : "",
                   is_long && words[0] != '\0' ? ": " : "",
                   WATCH_WORDS_SIZE - 84, words);
}

static int take_events(struct suspicions *found,
                       const struct watch_tables *all) {
    const struct watcher *watcher = &all->watcher;

    found->list = calloc(watcher->events.count + watcher->sensor_count + 1,
                         sizeof *found->list);
    if (found->list == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < watcher->events.count; i++) {
        const struct watch_event *event = &watcher->events.items[i];
        struct suspicion *next = &found->list[found->count++];
        char words[WATCH_WORDS_SIZE];

        next->from_ms = (double)event->from_s * 1000;
        next->to_ms = event->to_s == WATCH_LASTS ? (double)INFINITY
                                                 : (double)event->to_s * 1000;
        next->kind = event->kind;
        watch_event_words(watcher, event, words);
        describe(all, event->sensor, words, next);
    }
    for (size_t i = 0; i < watcher->sensor_count; i++) {
        const char *reason = watch_unchecked_reason(watcher->posts[i].method);

        if (reason != NULL) {
            describe(all, i, reason,
                     &found->list[found->count + found->unchecked_count++]);
        }
        found->judged += watcher_is_ready(watcher, i);
    }
    return QRES_OK;
}

EXPORT("watch")
struct suspicions *module_watch(const struct module_table *table) {
    const char *const names[] = {NAME};
    struct watch_tables all;
    struct suspicions *found = calloc(1, sizeof *found);
    int result;

    lend_file(NAME, table->bytes, table->size);
    result = watch_tables_read(&all, names, 1, NULL, NULL, &module_error);
    if (result == QRES_OK) {
        result = found != NULL ? watcher_judge(&all.watcher) : QRES_E_MEMORY;
        if (result == QRES_OK) {
            result = take_events(found, &all);
        }
        if (result != QRES_OK) {
            (void)files_fail_early(NULL, &module_error);
        }
    }
    watch_tables_free(&all);
    lend_file(NULL, NULL, 0);
    if (result != QRES_OK) {
        module_watch_free(found);
        return NULL;
    }
    return found;
}
