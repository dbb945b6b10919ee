/*
 * merge_groups.c: chooses the row groups that a merge copies unchanged.
 *
 * Module: file/dataset. Spec: spec/inference.md 10.3.
 */
#include "merge_private.h"

/* Smaller row groups, such as those of short appends, are repacked. */
#define COPIED_CELLS_MIN 4096

static const struct group_place *find_first_place(const struct merge_job *merge,
                                                  size_t index) {
    return &merge->first->printer.index.places.items[index];
}

static bool is_worth_copying(const struct merge_job *merge, size_t index) {
    uint32_t row_count = find_first_place(merge, index)->group.row_count;

    /* A sort that removes only duplicates also repacks the file. */
    if (merge->request.plan.sorts != 0 && !merge_removes_rows(merge)) {
        return row_count >= QRES_ROWS_DEFAULT_AT(QRES_LEVEL_ARCHIVE);
    }
    return row_count * merge->first->info.field_count >= COPIED_CELLS_MIN;
}

bool merge_may_copy(const struct merge_job *merge) {
    const struct merge_request *request = &merge->request;
    const struct merge_member *member = merge->inputs[0].member;
    const struct printer *first = &merge->first->printer;
    bool is_unique = request->plan.removes_duplicates != 0;
    bool has_large_group = false;

    for (size_t i = 0; i < first->index.places.count; i++) {
        has_large_group |= is_worth_copying(merge, i);
    }
    return has_large_group && !request->encodes_all &&
           is_unique != merge_removes_rows(merge) &&
           request->plan.level == NULL && request->group_rows == 0 &&
           merge->keys.count == 0 && !merge->first->is_converted &&
           !first->reader.has_prior && !merge_share_of(merge)->is_probe &&
           (member == NULL || member->duplicates.count == 0);
}

/* ---- by time ------------------------------------------------------------ */

static int compare_with_span(const void *span, const void *item) {
    const struct time_span *own = span;
    int64_t instant = *(const int64_t *)item;

    return (qres_moment_utc(&own->first) > instant) -
           (qres_moment_utc(&own->last) < instant);
}

static bool contains_new_time(const struct merge_job *merge,
                              const struct time_span *span) {
    for (size_t i = 1; i < merge->input_count && span->known != 0; i++) {
        const struct time_array *instants = &merge->inputs[i].instants;

        if (instants->count != 0 &&
            bsearch(span, instants->items, instants->count,
                    sizeof *instants->items, compare_with_span) != NULL) {
            return true;
        }
    }
    return false;
}

/* The rows of far and invalid timestamps are needed for the checks. */
static bool is_touched(const struct merge_job *merge,
                       const struct qres_moment range[2],
                       const struct group_times *times) {
    const struct qres_merge_plan *plan = &merge->request.plan;
    const struct time_span *span = &times->span;

    if (span->far != 0 || span->invalid != 0 ||
        contains_new_time(merge, span)) {
        return true;
    }
    if (merge_has_range(merge)) {
        return merge_range_overlaps(plan, range, times);
    }
    return plan->range_action == QRES_RANGE_DELETE ||
           (plan->range_action == QRES_RANGE_REPLACE &&
            merge_series_overlaps(merge->series,
                                  merge_share_of(merge)->partition, span));
}

/* A sort keeps a group only if no row of another one belongs within it. */
static void exclude_unsorted(struct merge_groups *groups) {
    size_t count = groups->times.count;
    int64_t latest = INT64_MIN;
    int64_t earliest = INT64_MAX;

    for (size_t i = 0; i < count; i++) {
        const struct time_span *front = &groups->times.items[i].span;
        const struct time_span *back = &groups->times.items[count - 1 - i].span;

        groups->is_copied.items[i] &= groups->times.items[i].is_ordered &&
                                      qres_moment_utc(&front->first) >= latest;
        groups->is_copied.items[count - 1 - i] &=
            qres_moment_utc(&back->last) <= earliest;
        if (front->known != 0 && qres_moment_utc(&front->last) > latest) {
            latest = qres_moment_utc(&front->last);
        }
        if (back->known != 0 && qres_moment_utc(&back->first) < earliest) {
            earliest = qres_moment_utc(&back->first);
        }
    }
}

int merge_choose_groups(struct merge_job *merge,
                        const struct qres_moment range[2]) {
    const struct qres_merge_plan *plan = &merge->request.plan;
    bool sorts = plan->sorts != 0 || plan->range_action == QRES_RANGE_REPLACE;
    size_t count = merge->first->printer.index.places.count;
    struct merge_groups *groups = &merge->groups;
    const struct page_directory *directory;

    RETURN_IF_ERROR(ARRAY_PAD(&groups->is_copied, count));
    if (merge_share_of(merge)->new_path != NULL) {
        memset(groups->is_copied.items, true, count * sizeof(bool));
        return QRES_OK;
    }
    RETURN_IF_ERROR(files_directory(merge->first, &directory, &merge->fault));
    if (merge_needs_times(merge)) {
        RETURN_IF_ERROR(dataset_group_times(merge->first, sorts, &groups->times,
                                            &merge->fault));
    }
    for (size_t i = 0; i < count; i++) {
        const struct qres_index_group *group =
            &find_first_place(merge, i)->group;

        /* The new INDEX repeats the statistics, so there must be some. */
        groups->is_copied.items[i] =
            is_worth_copying(merge, i) &&
            page_directory_find(directory, group->offset, group->size) !=
                NULL &&
            (i < groups->times.count
                 ? !is_touched(merge, range, &groups->times.items[i])
                 : !merge_needs_times(merge));
    }
    if (sorts) {
        exclude_unsorted(groups);
    }
    return QRES_OK;
}

void merge_touch_row(struct merge_job *merge, uint64_t row) {
    size_t index = printer_find_place(&merge->first->printer, row);

    if (index < merge->groups.is_copied.count &&
        merge_share_of(merge)->new_path == NULL) {
        merge->groups.is_copied.items[index] = false;
    }
}

/* ---- by line endings ---------------------------------------------------- */

/* The line ending of a group's last row may be stored with the next row. */
static int join_open_groups(struct merge_job *merge,
                            struct table_groups *stored) {
    static const bool no_columns[QRES_COLUMNS_MAX];
    const struct qres_buffer *odd = &stored->table.group.odd;
    size_t count = merge->groups.is_copied.count;
    bool *is_copied = merge->groups.is_copied.items;

    RETURN_IF_ERROR(
        table_groups_open(stored, &merge->first->qres, NULL, &merge->fault));
    for (size_t i = 0; i < count; i++) {
        bool is_last = i + 1 == count;

        if (is_last ? !is_copied[i] || merge->input_count == 1
                    : is_copied[i] == is_copied[i + 1]) {
            continue;
        }
        RETURN_IF_ERROR(
            table_groups_read(stored, i, no_columns, &merge->fault));
        if (odd->size != 0 && odd->data[0] != 0) {
            is_copied[i] = is_copied[i + !is_last] = false;
            i -= i != 0 ? 2 : 0; /* this moves the previous boundary */
        }
    }
    return QRES_OK;
}

int merge_settle_groups(struct merge_job *merge) {
    struct table_groups stored = {0};
    int result = merge->first->printer.source.kind == SOURCE_CSV &&
                         merge_share_of(merge)->new_path == NULL
                     ? join_open_groups(merge, &stored)
                     : QRES_OK;

    table_groups_close(&stored);
    for (size_t i = 0; i < merge->groups.is_copied.count; i++) {
        merge->groups.is_used |= merge->groups.is_copied.items[i];
    }
    return result;
}

/* ---- walks -------------------------------------------------------------- */

bool merge_skips_group(const struct merge_job *merge, size_t index) {
    return merge->groups.is_used && index < merge->groups.is_copied.count &&
           merge->groups.is_copied.items[index];
}

int merge_visit_group(const struct merge_job *merge, size_t index,
                      merge_visit *visit, void *visitor) {
    const struct qres_file *first = merge->first;
    const struct typed_times *typed = &first->printer.typed_times;
    struct merge_row row = {
        .group = index,
        .copied_rows = find_first_place(merge, index)->group.row_count};

    /* Other rows precede or follow the group, so any key in it serves. */
    if (index < merge->groups.times.count &&
        merge->groups.times.items[index].span.known != 0) {
        bool counts_us =
            typed->is_timestamp &&
            first->fields[typed->key.columns[0]].kind == QRES_TIME_US;

        row.has_time = true;
        row.moment = merge->groups.times.items[index].span.last;
        row.key = qres_moment_utc(&row.moment) / (counts_us ? 1000 : 1);
    }
    return visit(visitor, &row);
}
