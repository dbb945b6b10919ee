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

/* Empty without memory. */
static struct unique_names list_column_labels(const struct gauges *gauges) {
    struct qres_cell head = {gauges->names.data, gauges->names.size};
    struct unique_names list = {0};
    struct qres_cell name;
    bool is_right = true;

    while (is_right && list.count < gauges->count &&
           qres_row_next_cell(&head, ',', &name)) {
        is_right = unique_names_add(&list, name.text, name.size);
    }
    if (!is_right || !unique_names_finish(&list)) {
        unique_names_free(&list);
    }
    return list;
}

void series_listing_visit(struct series_listing *listing,
                          const struct stream *stream,

                          series_listing_put *put, void *context) {
    const struct series_monitor *monitor = monitor_sink_series(stream);
    uint32_t count = series_index_count(&stream->series);
    const struct gauges *gauges = monitor_sink_gauges(stream);
    struct unique_names columns = list_column_labels(gauges);
    struct name_table labels = {0};

    for (size_t i = 0; i < columns.count; i++) {
        const struct qres_buffer *name = &columns.items[i];

        (void)add_new(&labels, name->data, name->size);
        if (gauge_has_model(&gauges->columns[i].gauge)) {
            put(context, name->data, name->size, &gauges->columns[i].gauge);
        }
    }
    unique_names_free(&columns);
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
            put(context, label, strlen(label), gauge);
        } else {
            listing->omitted++;
        }
    }
    name_table_free(&labels);
}
