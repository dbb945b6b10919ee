/*
 * series_listing.c: selects the series that metrics and analytics name.
 *
 * Module: recorder/serve.
 */
#include "series_listing.h"

#include <string.h>

#include "monitor_sink.h"

static bool is_faulty(const struct gauge *gauge) {
    return gauge_is_storm(gauge) || gauge->was_still;
}

struct series_listing series_listing_begin(const struct source_set *set) {
    size_t faulty = 0;

    for (size_t i = 0; i < set->count; i++) {
        const struct stream *stream = &set->sources[i].stream;
        const struct series_monitor *monitor = monitor_sink_series(stream);

        for (uint32_t k = 0; k < series_index_count(&stream->series); k++) {
            const struct gauge *gauge = series_monitor_gauge(monitor, k);

            faulty += gauge != NULL && is_faulty(gauge);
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
                          const struct stream *stream,
                          const struct unique_names *columns,
                          series_listing_put *put, void *context) {
    const struct series_monitor *monitor = monitor_sink_series(stream);
    uint32_t count = series_index_count(&stream->series);
    struct name_table labels = {0};

    for (size_t i = 0; i < columns->count && count != 0; i++) {
        (void)add_new(&labels, columns->items[i].data, columns->items[i].size);
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct gauge *gauge = series_monitor_gauge(monitor, i);
        char label[SERIES_LABEL_SIZE];
        size_t *left;

        if (gauge == NULL) {
            continue;
        }
        left = is_faulty(gauge) ? &listing->faulty_left : &listing->others_left;
        if (*left != 0 && series_monitor_label(monitor, i, label) &&
            add_new(&labels, label, strlen(label))) {
            --*left;
            put(context, label, gauge);
        } else {
            listing->omitted++;
        }
    }
    name_table_free(&labels);
}
