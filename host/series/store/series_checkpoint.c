/*
 * series_checkpoint.c: sorts logged rows into segments, one for each month.
 *
 * Module: series/store. Spec: spec/series.md 3.
 */
#include <stdlib.h>
#include <unistd.h>

#include "logged_rows.h"
#include "segment_merge.h"
#include "segment_writer.h"
#include "series_store.h"
#include "wall_clock.h"

/* Consecutive rows of a merged set. */
struct month_rows {
    struct logged_rows *logged;
    size_t first;
    size_t count;
    struct segment_summary summary;
    uint64_t first_sequence;
};

static bool has_values(const struct field_summary *field) {
    for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
        if (field->counts[type] != 0) {
            return true;
        }
    }
    return false;
}

/* Numbers the fields of the month, in their order of arrival. */
static int number_fields(struct month_rows *month, uint32_t *numbers) {
    const struct segment_summary *all = &month->logged->summary;
    const struct row_set *set = &month->logged->set;

    for (size_t i = month->first; i < month->first + month->count; i++) {
        const struct set_row *row = &row_set_rows(set)[i];

        for (uint32_t k = 0; k < row->value_count; k++) {
            numbers[row_set_values(set)[row->first_value + k].field] = 1;
        }
    }
    for (uint32_t i = 0; i < all->fields.count; i++) {
        if (numbers[i] != 0 || !has_values(summary_field(all, i))) {
            numbers[i] = summary_add_field(&month->summary,
                                           name_table_at(&all->fields, i));
        }
        if (numbers[i] == NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

/* Afterwards the month's values have the field numbers of its summary. */
static int summarise(struct month_rows *month) {
    const struct row_set *set = &month->logged->set;
    const struct set_row *rows = row_set_rows(set) + month->first;
    uint32_t *numbers = calloc((size_t)month->logged->summary.fields.count + 1,
                               sizeof *numbers);
    int result =
        numbers == NULL ? QRES_E_MEMORY : number_fields(month, numbers);

    month->first_sequence = UINT64_MAX;
    for (size_t i = 0; i < month->count && result == QRES_OK; i++) {
        for (uint32_t k = 0; k < rows[i].value_count; k++) {
            struct set_value *value =
                &row_set_values(set)[rows[i].first_value + k];

            value->field = numbers[value->field];
            summary_field(&month->summary, value->field)->counts[value->type]++;
        }
        summary_add_time(&month->summary, rows[i].time_ns);
        if (rows[i].sequence < month->first_sequence) {
            month->first_sequence = rows[i].sequence;
        }
        if (i == 0 || rows[i].key != rows[i - 1].key) {
            result = summary_add_tags(&month->summary,
                                      name_table_at(&set->keys, rows[i].key));
        }
    }
    free(numbers);
    return result;
}

static int store_month(struct month_rows *month,
                       const struct segment_list *list, struct fault *fault) {
    struct segment_summary *summary = &month->summary;
    struct segment_writer *writer = NULL;
    int result = summarise(month);
    struct segment segment = {
        .first_day = segment_day(series_seconds(summary->first_ns)),
        .last_day = segment_day(series_seconds(summary->last_ns)),
        .arrival_day = segment_day(wall_clock_s()),
        .first_sequence = month->first_sequence,
        .end_sequence = month->logged->end_sequence};
    char *path = segment_path(list, &segment);

    summary->oldest_day = segment.arrival_day;
    if (result == QRES_OK) {
        result = path == NULL
                     ? QRES_E_MEMORY
                     : segment_writer_open(&writer, path, summary, fault);
    }
    if (result == QRES_OK) {
        result = segment_writer_put(writer, &month->logged->set, month->first,
                                    month->count, fault);
    }
    if (result == QRES_OK) {
        result = segment_writer_finish(writer, &segment.size, fault);
    }
    segment_writer_close(writer);
    summary_free(summary);
    free(path);
    return fault_code(fault, result);
}

static int store_months(struct logged_rows *logged,
                        const struct segment_list *list, struct fault *fault) {
    const struct row_set *set = &logged->set;
    int result = fault_code(
        fault, row_set_merge(&logged->set, logged->summary.fields.count));

    for (size_t first = 0; first < row_set_count(set) && result == QRES_OK;) {
        const struct set_row *rows = row_set_rows(set) + first;
        struct month_rows month = {.logged = logged, .first = first};

        while (first + month.count < row_set_count(set) &&
               rows[month.count].month == rows[0].month) {
            month.count++;
        }
        result = store_month(&month, list, fault);
        first += month.count;
    }
    return result;
}

/* Sequences from `first` up to, but not including, `end`. */
struct sequence_range {
    uint64_t first;
    uint64_t end;
};

/* Stores the rows below range->end (0: all), and sets `range` to theirs. */
static int store_range(const struct series_log *log, const char *state,
                       const char *stream, struct sequence_range *range,
                       struct fault *fault) {
    struct logged_rows logged = {.limit = range->end};
    struct segment_list list;
    int result = segment_list_lock(&list, state, stream, true, fault);

    if (result == QRES_OK) {
        result = logged_rows_decode(&logged, log, stream, &list, fault);
    }
    range->first = range->end = logged.end_sequence;
    for (size_t i = 0; i < row_set_count(&logged.set); i++) {
        uint64_t sequence = row_set_rows(&logged.set)[i].sequence;

        range->first = sequence < range->first ? sequence : range->first;
    }
    if (result == QRES_OK) {
        result = store_months(&logged, &list, fault);
    }
    logged_rows_free(&logged);
    segment_list_free(&list);
    return result;
}

/*
 * Long keys and names can exceed the size limit of a summary. Such rows are
 * stored in parts, because they would otherwise block the log for good.
 */
static int store_stream(const struct series_log *log, const char *state,
                        const char *stream, struct fault *fault) {
    uint64_t limit = 0;
    uint64_t step = 0;
    uint64_t end = 0; /* of all rows */

    for (;;) {
        struct sequence_range range = {.end = limit};
        struct fault own = {0};
        int result = store_range(log, state, stream, &range, &own);

        end = range.end > end ? range.end : end;
        if (result == QRES_E_LIMIT && range.end - range.first > 1) {
            step = (range.end - range.first) / 2;
            limit = range.first + step;
        } else if (result != QRES_OK) {
            return fault_set(fault, result, "%s", own.reason);
        } else if (limit == 0 || limit >= end) {
            return QRES_OK;
        } else {
            limit += step;
            step *= 2; /* crosses a gap in the sequences quickly */
        }
    }
}

int series_store_checkpoint_log(struct series_log *log, const char *state,
                                struct fault *fault) {
    int result = QRES_OK;

    for (uint32_t i = 0; i < log->names.count; i++) {
        const char *stream = (const char *)name_table_at(&log->names, i).text;
        struct fault *own = &log->streams.items[i].failure;

        if (fault_code(own, store_stream(log, state, stream, own)) != QRES_OK) {
            result =
                fault_set(fault, own->result, "%.60s: %s", stream, own->reason);
        }
    }
    /* The rows are stored; the hourly compaction reports what fails here. */
    for (uint32_t i = 0; i < log->names.count; i++) {
        const char *stream = (const char *)name_table_at(&log->names, i).text;
        struct fault ignored = {0};

        if (log->streams.items[i].failure.result == QRES_OK) {
            (void)segment_merge_recent(state, stream, &ignored);
        }
    }
    return result;
}

int series_store_checkpoint(const char *state, struct fault *fault) {
    struct series_log log;
    int result = series_log_read(&log, state, NULL, fault);

    if (result == QRES_OK) {
        result = series_store_checkpoint_log(&log, state, fault);
    }
    series_log_free(&log);
    return result;
}
