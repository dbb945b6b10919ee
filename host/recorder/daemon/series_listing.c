/*
 * series_listing.c: selects the series that metrics and analytics name.
 *
 * Module: recorder/daemon.
 */
#include "recorder_daemon_private.h"
#include "unique_names.h"

#include <string.h>

static bool is_faulty(const struct gauge *gauge) {
    return gauge_is_storm(gauge) || gauge->was_still;
}

struct series_listing series_listing_begin(const struct source_set *set) {
    size_t faulty = 0;

    for (size_t i = 0; i < set->count; i++) {
        const struct stream_monitor *monitor = &set->sources[i].stream.monitor;

        for (uint32_t k = 0; k < monitor->series.count; k++) {
            const struct gauge *gauge = monitor->series.items[k].gauge;

            faulty +=
                gauge != NULL && gauge_has_model(gauge) && is_faulty(gauge);
        }
    }
    faulty = faulty < LISTED_SERIES_MAX ? faulty : LISTED_SERIES_MAX;
    return (struct series_listing){faulty, LISTED_SERIES_MAX - faulty, 0};
}

/* False if the table has it already, or without memory. */
static bool add_new(struct name_table *labels, const void *text, size_t size) {
    uint32_t count = labels->count;

    return name_table_add(labels, (struct qres_cell){text, size}) == count;
}

void series_listing_visit(struct series_listing *listing,
                          const struct stream *stream, series_listing_put *put,
                          void *context) {
    const struct stream_monitor *monitor = &stream->monitor;
    struct unique_names columns = {0};
    struct name_table labels = {0};
    bool has_names = true;

    for (size_t i = 0; has_names && i < monitor->column_count; i++) {
        struct qres_cell name = monitor->columns[i].name;

        has_names = unique_names_add(&columns, name.text, name.size);
    }
    has_names = has_names && unique_names_finish(&columns);
    for (size_t i = 0; has_names && i < columns.count; i++) {
        const struct qres_buffer *name = &columns.items[i];

        (void)add_new(&labels, name->data, name->size);
        if (gauge_has_model(&monitor->columns[i].gauge)) {
            put(context, name->data, name->size, &monitor->columns[i].gauge);
        }
    }
    unique_names_free(&columns);
    for (uint32_t i = 0; i < monitor->series.count; i++) {
        const struct gauge *gauge = monitor->series.items[i].gauge;
        char label[SERIES_LABEL_SIZE];
        size_t *left;

        if (gauge == NULL || !gauge_has_model(gauge)) {
            continue;
        }
        left = is_faulty(gauge) ? &listing->faulty_left : &listing->others_left;
        if (*left != 0 && monitor_label(monitor, i, label) &&
            add_new(&labels, label, strlen(label))) {
            --*left;
            put(context, label, strlen(label), gauge);
        } else {
            listing->omitted++;
        }
    }
    name_table_free(&labels);
}
