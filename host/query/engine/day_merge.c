/*
 * day_merge.c: merges day files into an ascending read.
 *
 * Module: query/engine. Each row group enters the sorter once, and a row leaves
 * it as soon as no unread group can have an earlier one. Ordered files thus
 * need the memory of one row group.
 */
#include "query_engine_private.h"
#include "stream_snapshot.h"

/* Reads the day files of one snapshot, one after the other. */
struct day_cursor {
    struct stream_snapshot *snapshot;
    uint32_t rank;          /* the index of that snapshot */
    struct day_plan *plans; /* the snapshot's, or its own */
    size_t plan_count;      /* that have been made */
    size_t next;            /* file */
    struct scanned_day *day;
    int64_t floor_ns; /* no unread row is earlier */
};

static int select_untagged(const struct day_merge *merge, bool *is_wanted) {
    struct row_sink *sink = merge->request->sink;

    return sink->put_original != NULL
               ? QRES_OK
               : sink->select_key(sink, qres_cell_of(""), is_wanted);
}

static int plan_next_day(const struct day_merge *merge,
                         struct day_cursor *cursor) {
    size_t index = cursor->plan_count++;
    const struct snapshot_file *file = &cursor->snapshot->files.items[index];
    const struct ns_range times = ns_range_clip(merge->range, file->times);
    struct day_plan *plan = &cursor->plans[index];
    bool is_wanted = !ns_range_is_empty(times);

    RETURN_IF_ERROR(is_wanted ? select_untagged(merge, &is_wanted) : QRES_OK);
    if (is_wanted) {
        *plan = (struct day_plan){
            .file = {.path = file->path, .zone = cursor->snapshot->zone},
            .range = query_range_of(times),
            .is_tight = file->rollup.path != NULL,
            .rest_floor_ns = plan->rest_floor_ns};
        day_plan_make(plan);
    }
    if (index >= cursor->next + OPEN_PLAN_COUNT) {
        day_plan_suspend(plan);
    }
    return query_control_check(merge->request->control);
}

static int64_t find_day_floor(const struct day_cursor *cursor, size_t index) {
    const struct day_plan *plan = &cursor->plans[index];
    int64_t floor_ns = plan->next_step < plan->steps.count
                           ? plan->steps.items[plan->next_step].floor_ns
                           : INT64_MAX;

    if (cursor->snapshot->plans != NULL) {
        return floor_ns;
    }
    /* A read that ends early must still report an unreadable file. */
    return floor_ns < plan->range.from.time_ns ||
                   (plan->steps.count == 0 &&
                    plan->file.damage.result != QRES_OK)
               ? plan->range.from.time_ns
               : floor_ns;
}

/* With these, a step need not look at all remaining files. */
static void set_rest_floors(struct day_cursor *cursor) {
    const struct stream_snapshot *snapshot = cursor->snapshot;
    int64_t rest_ns = INT64_MAX;

    for (size_t i = snapshot->paths.count; i-- > 0;) {
        int64_t floor_ns = i < cursor->plan_count
                               ? find_day_floor(cursor, i)
                               : snapshot->files.items[i].times.first;

        rest_ns = floor_ns < rest_ns ? floor_ns : rest_ns;
        cursor->plans[i].rest_floor_ns = rest_ns;
    }
}

/* Plans only the files that could lower the floor. */
static int update_floor(const struct day_merge *merge,
                        struct day_cursor *cursor) {
    const struct stream_snapshot *snapshot = cursor->snapshot;

    cursor->floor_ns = INT64_MAX;
    for (size_t i = cursor->next; i < snapshot->paths.count; i++) {
        int64_t floor_ns;

        if (cursor->plans[i].rest_floor_ns > cursor->floor_ns) {
            break;
        }
        if (i >= cursor->plan_count &&
            snapshot->files.items[i].times.first > cursor->floor_ns) {
            continue;
        }
        while (i >= cursor->plan_count) {
            RETURN_IF_ERROR(plan_next_day(merge, cursor));
        }
        floor_ns = find_day_floor(cursor, i);
        if (floor_ns < cursor->floor_ns) {
            cursor->floor_ns = floor_ns;
        }
    }
    return QRES_OK;
}

static void find_lowest_cursor(struct day_merge *merge) {
    merge->lowest = NULL;
    for (size_t i = 0; i < merge->cursors.count; i++) {
        struct day_cursor *cursor = &merge->cursors.items[i];

        if (cursor->next < cursor->snapshot->paths.count &&
            (merge->lowest == NULL ||
             cursor->floor_ns < merge->lowest->floor_ns)) {
            merge->lowest = cursor;
        }
    }
}

/* Reads a step, or ends a file. */
static int advance_day_cursor(struct day_merge *merge,
                              struct day_cursor *cursor) {
    struct day_plan *plan = &cursor->plans[cursor->next];
    const struct original_row source = {.snapshot = cursor->rank,
                                        .origin = (uint32_t)cursor->next};
    bool is_wanted = plan->next_step < plan->steps.count;

    RETURN_IF_ERROR(is_wanted ? select_untagged(merge, &is_wanted) : QRES_OK);
    if (is_wanted) {
        merge->sorter->rank = 2 * cursor->rank;
        RETURN_IF_ERROR(
            day_plan_step(plan, &cursor->day, source, merge->request));
    } else {
        RETURN_IF_ERROR(day_plan_end(plan, &cursor->day, merge->request));
        if (cursor->snapshot->plans == NULL) {
            day_plan_free(plan);
        }
        cursor->next++;
    }
    return update_floor(merge, cursor);
}

int day_merge_open(struct day_merge *merge, struct stream_snapshot *snapshots,
                   size_t count) {
    for (uint32_t i = 0; i < count; i++) {
        struct day_cursor cursor = {&snapshots[i], i, snapshots[i].plans,
                                    .plan_count = snapshots[i].paths.count};

        if (cursor.plan_count == 0) {
            continue;
        }
        RETURN_IF_ERROR(ARRAY_RESERVE(&merge->cursors, 1));
        if (cursor.plans == NULL) {
            cursor.plans = calloc(cursor.plan_count, sizeof *cursor.plans);
            cursor.plan_count = 0;
        }
        if (cursor.plans == NULL) {
            return QRES_E_MEMORY;
        }
        set_rest_floors(&cursor);
        merge->cursors.items[merge->cursors.count] = cursor;
        RETURN_IF_ERROR(
            update_floor(merge, &merge->cursors.items[merge->cursors.count++]));
    }
    find_lowest_cursor(merge);
    return QRES_OK;
}

int day_merge_pass(struct day_merge *merge, int64_t time_ns) {
    struct row_sorter *sorter = merge->sorter;

    while (merge->lowest != NULL && merge->lowest->floor_ns <= time_ns) {
        RETURN_IF_ERROR(
            row_sorter_flush_to(sorter, merge->lowest->floor_ns, 0));
        if (sorter->output.sink->is_complete) {
            return QRES_OK;
        }
        RETURN_IF_ERROR(advance_day_cursor(merge, merge->lowest));
        find_lowest_cursor(merge);
    }
    return sorter->size == 0 ? QRES_OK
                             : row_sorter_flush_to(sorter, time_ns, UINT32_MAX);
}

int day_merge_close(struct day_merge *merge, int result) {
    for (size_t i = 0; i < merge->cursors.count; i++) {
        struct day_cursor *cursor = &merge->cursors.items[i];

        if (cursor->next < cursor->plan_count) {
            int ended = day_plan_end(&cursor->plans[cursor->next], &cursor->day,
                                     result == QRES_OK ? merge->request : NULL);

            result = result == QRES_OK ? ended : result;
        }
        if (cursor->snapshot->plans == NULL) {
            while (cursor->next < cursor->plan_count) {
                day_plan_free(&cursor->plans[cursor->next++]);
            }
            free(cursor->plans);
        }
    }
    ARRAY_FREE(&merge->cursors);
    return result;
}
