/*
 * dataset_aggregate.c: the extremes or the count of a column, from statistics.
 *
 * Module: file/dataset. Some statistics are only bounds. Their row groups are
 * decoded from the most promising on, as long as they can improve the result.
 */
#include "file_dataset_private.h"
#include "files_rows.h"

#include <stdlib.h>

struct bounded_group {
    uint64_t index;
    struct qres_statistics statistics;
    bool is_decoded;
};

struct column_total {
    struct qres_scan *scan; /* of the values that are not null */
    struct qres_error *error;
    bool only_counts;
    uint64_t count;             /* of the values seen so far */
    struct qres_scalar ends[2]; /* the least and the greatest of them */
    struct qres_buffer texts[2];
    ARRAY(struct bounded_group) deferred;
};

static int fail_total(const struct column_total *total) {
    return files_fail_early(&total->scan->dataset->reporter.options,
                            total->error);
}

static int add_to_total(struct column_total *total,
                        const struct qres_scalar ends[2], uint64_t count) {
    for (int side = 0; side < 2 && !total->only_counts; side++) {
        struct qres_scalar *end = &total->ends[side];
        struct qres_buffer *text = &total->texts[side];

        if (total->count != 0 &&
            scalar_compare(&ends[side], end) != 2 * side - 1) {
            continue;
        }
        *end = ends[side];
        text->size = 0;
        if (end->kind == QRES_TEXT && end->size != 0) {
            if (qres_buffer_put(text, end->text, (size_t)end->size) !=
                QRES_OK) {
                return fail_total(total);
            }
            end->text = (const char *)text->data;
        }
    }
    total->count += count;
    return QRES_OK;
}

static int decode_into_total(struct column_total *total, uint64_t index) {
    struct qres_scan *scan = total->scan;
    const struct qres_batch *batch;

    qres_scan_seek(scan, index, index + 1);
    RETURN_IF_ERROR(qres_scan_next(scan, &batch, total->error));
    while (batch->row_count != 0) {
        struct qres_scalar ends[2] = {{0}};

        scalar_find_ends(&scan->columns->of[0], ends);
        RETURN_IF_ERROR(add_to_total(total, ends, batch->row_count));
        RETURN_IF_ERROR(qres_scan_next(scan, &batch, total->error));
    }
    return QRES_OK;
}

/* Whether the statistics of the cursor's row group are as good as its rows. */
static bool statistics_suffice(const struct column_total *total,
                               const struct scan_cursor *cursor,
                               const struct qres_row_group *group,
                               const struct qres_statistics *statistics) {
    const struct scan_decoder *decoder = &cursor->decoders[true];
    const struct scan_plan *plan = cursor->plan;

    return !statistics->may_have_nulls && decoder->positions[0] == 0 &&
           plan->selection.start == NULL && plan->selection.stop == NULL &&
           (total->only_counts ||
            (statistics->has_bounds &&
             statistics->min.kind == plan->columns[0].type.kind &&
             files_rows_reach_bounds(decoder->rows, 0, group)));
}

static int add_or_defer_group(struct column_total *total, uint64_t index) {
    const struct qres_dataset *dataset = total->scan->dataset;
    const struct qres_row_group *group = &dataset->groups.items[index];
    struct scan_cursor *cursor = total->scan->groups.cursors;
    struct bounded_group found = {.index = index};
    const struct qres_statistics *statistics;
    struct fault fault = {0};
    bool has_values = false;

    if (fault_code(&fault, scan_cursor_may_select(cursor, group, &has_values,
                                                  &fault)) != QRES_OK ||
        !has_values) {
        return dataset_fail(dataset, dataset->info.paths[group->file], &fault,
                            total->error);
    }
    statistics = (void *)cursor->statistics.data;
    if (statistics_suffice(total, cursor, group, statistics)) {
        const struct qres_scalar ends[2] = {statistics->min, statistics->max};

        return add_to_total(total, ends, group->row_count);
    }
    if (total->only_counts || !statistics->has_bounds) {
        return decode_into_total(total, index);
    }
    found.statistics = *statistics;
    return ARRAY_PUSH(&total->deferred, found) == QRES_OK ? QRES_OK
                                                          : fail_total(total);
}

static int compare_lowest_first(const void *left, const void *right) {
    const struct bounded_group *a = left;
    const struct bounded_group *b = right;

    return scalar_compare(&a->statistics.min, &b->statistics.min);
}

static int compare_highest_first(const void *left, const void *right) {
    const struct bounded_group *a = left;
    const struct bounded_group *b = right;

    return scalar_compare(&b->statistics.max, &a->statistics.max);
}

static int settle_extreme(struct column_total *total, bool is_max,
                          struct batch_column *out) {
    const struct qres_scalar *end = &total->ends[is_max];
    struct series_value value = {.type = SERIES_NULL};

    ARRAY_SORT(&total->deferred,
               is_max ? compare_highest_first : compare_lowest_first);
    for (size_t i = 0; i < total->deferred.count; i++) {
        struct bounded_group *group = &total->deferred.items[i];
        const struct qres_filter beyond = {
            .comparison = is_max ? QRES_GREATER : QRES_LESS, .value = *end};

        if (!group->is_decoded &&
            (total->count == 0 ||
             filter_may_match(&beyond, &group->statistics))) {
            group->is_decoded = true;
            RETURN_IF_ERROR(decode_into_total(total, group->index));
        }
    }
    if (total->count != 0 && end->kind == QRES_TEXT) {
        value.type = SERIES_STRING;
        value.text.text = total->texts[is_max].data;
        value.text.size = total->texts[is_max].size;
    } else if (total->count != 0 && batch_is_real(end->kind)) {
        value = (struct series_value){SERIES_FLOAT, {.real = end->real}};
    } else if (total->count != 0) {
        value =
            (struct series_value){SERIES_INTEGER, {.integer = end->integer}};
    }
    return batch_column_put(out, &value) == QRES_OK ? QRES_OK
                                                    : fail_total(total);
}

static int compute_total(struct column_total *total,
                         enum dataset_aggregate aggregate,
                         struct batch_column *out) {
    const struct scan_plan *plan = &total->scan->groups.plan;
    uint64_t kind = total->only_counts ? QRES_I64 : plan->columns[0].type.kind;

    if (batch_column_reset(out, kind) != QRES_OK) {
        return fail_total(total);
    }
    for (uint64_t i = 0; i < plan->table.group_count; i++) {
        RETURN_IF_ERROR(add_or_defer_group(total, i));
    }
    if (total->only_counts) {
        const struct series_value count = {SERIES_INTEGER,
                                           {.integer = (int64_t)total->count}};

        return batch_column_put(out, &count) == QRES_OK ? QRES_OK
                                                        : fail_total(total);
    }
    if (aggregate != DATASET_MAX) {
        RETURN_IF_ERROR(settle_extreme(total, false, out));
    }
    return aggregate != DATASET_MIN ? settle_extreme(total, true, out)
                                    : QRES_OK;
}

int dataset_aggregate(const struct qres_dataset *dataset, const char *name,
                      const struct qres_query *range,
                      enum dataset_aggregate aggregate,
                      struct batch_column *out, struct qres_error *error) {
    const char *const names[] = {name, NULL};
    const struct qres_filter present = {.name = name,
                                        .comparison = QRES_IS_NOT_NULL};
    const struct qres_query query = {.names = names,
                                     .start = range->start,
                                     .stop = range->stop,
                                     .filters = &present,
                                     .filter_count = 1};
    struct column_total total = {.error = error,
                                 .only_counts = aggregate == DATASET_COUNT};
    struct files_locale locale;
    int result;

    QRES_ASSERT(aggregate != DATASET_NO_AGGREGATE);
    RETURN_IF_ERROR(qres_scan_open(dataset, &query, &total.scan, error));
    files_enter(&locale);
    result = compute_total(&total, aggregate, out);
    files_leave(&locale);
    qres_scan_close(total.scan);
    qres_buffer_free(&total.texts[0]);
    qres_buffer_free(&total.texts[1]);
    ARRAY_FREE(&total.deferred);
    return result;
}
