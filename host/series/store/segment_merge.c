/*
 * segment_merge.c: chooses adjacent segments and merges them.
 *
 * Module: series/store. Spec: spec/series.md 3.4. Large segments compress and
 * query better, but each merge writes their rows to the flash again.
 */
#include "segment_merge.h"

#include <stdlib.h>
#include <unistd.h>

#include "row_window.h"
#include "segment_writer.h"
#include "series_store.h"
#include "typed_schema.h"
#include "wall_clock.h"

#define DAY_S       86400
#define WINDOW_SIZE ((size_t)8 << 20)

/* A query decodes a whole segment for each window of time. */
#define CELL_COUNT_MAX ((uint64_t)4 << 20)
#define RUN_SIZE_MAX   ((uint64_t)32 << 20) /* bytes; strings can be long */
#define RUN_COUNT_MAX  64
#define PILE_COUNT     8      /* of today's segments, before they are merged */
#define GROWTH_DIVISOR 8      /* a segment is rewritten to grow by this part */
#define GROWTH_MIN     100000 /* cells, for segments with rows of today */
/* Retention may keep rows for this part of its limits longer. */
#define SLACK_DIVISOR 8
/* Listing so many segments again costs about as much as a small merge. */
#define SEGMENTS_PER_MERGE 256

/* Adjacent segments of one month, with their summaries. */
struct run {
    const struct segment_list *list;
    const struct segment *segments;
    struct segment_reader readers[RUN_COUNT_MAX];
    uint64_t cells[RUN_COUNT_MAX];
    size_t count;
};

static void free_run(struct run *run) {
    while (run->count != 0) {
        segment_reader_free(&run->readers[--run->count]);
    }
}

/* ---- merging ------------------------------------------------------------ */

static struct segment join_names(const struct segment *segments, size_t count) {
    struct segment joined = segments[0];

    for (size_t i = 1; i < count; i++) {
        const struct segment *next = &segments[i];

        joined.first_day = next->first_day < joined.first_day
                               ? next->first_day
                               : joined.first_day;
        joined.last_day =
            next->last_day > joined.last_day ? next->last_day : joined.last_day;
        joined.arrival_day = next->arrival_day > joined.arrival_day
                                 ? next->arrival_day
                                 : joined.arrival_day;
        joined.end_sequence = next->end_sequence;
        joined.size += next->size;
    }
    return joined;
}

static int copy_rows(struct run *run, size_t count, const char *path,
                     uint64_t *size, struct fault *fault) {
    struct segment_summary summary = {0};
    struct segment_writer *writer = NULL;
    struct row_window window = {
        .is_by_key = true,
        .size_max = WINDOW_SIZE,
        .readers = run->readers,
        .reader_count = count,
        .summary = &summary,
        .filter = {.from_ns = INT64_MIN, .to_ns = INT64_MAX},
        .end_sequence = UINT64_MAX};
    int result = QRES_OK;

    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = summary_add_summary(&summary, &run->readers[i].summary);
    }
    if (result == QRES_OK) {
        result = segment_writer_open(&writer, path, &summary, fault);
    }
    while (result == QRES_OK && !window.is_done) {
        result = row_window_next(&window, fault);
        if (result == QRES_OK) {
            result = segment_writer_put(writer, &window.set, 0,
                                        row_set_count(&window.set), fault);
        }
    }
    if (result == QRES_OK) {
        result = segment_writer_finish(writer, size, fault);
    }
    segment_writer_close(writer);
    row_set_free(&window.set);
    summary_free(&summary);
    return fault_code(fault, result);
}

/* The new name replaces the old ones, so deleting them needs no sync. */
static int merge_run(struct run *run, size_t count,
                     struct series_compaction *totals, struct fault *fault) {
    const struct segment joined = join_names(run->segments, count);
    char *path = segment_path(run->list, &joined);
    uint64_t size = 0;
    int result = path == NULL ? fault_code(fault, QRES_E_MEMORY)
                              : copy_rows(run, count, path, &size, fault);

    if (result == QRES_OK) {
        totals->before += joined.size;
        totals->after += size;
        for (size_t i = 0; i < count; i++) {
            (void)unlink(run->readers[i].path);
        }
    }
    free(path);
    return result;
}

/* ---- choosing ----------------------------------------------------------- */

/* Retention deletes a segment only when its newest row has expired. */
static bool fits_retention(const struct run *run, size_t count,
                           const struct series_compaction *limits) {
    const struct segment joined = join_names(run->segments, count);
    int64_t newest_s = segment_day_start(segment_expiry_day(&joined));
    int64_t days = 0;

    for (size_t i = 0; i < count; i++) {
        int64_t age =
            (newest_s - segment_day_start(run->readers[i].summary.oldest_day)) /
            DAY_S;

        days = age > days ? age : days;
    }
    return (limits->keep_days == 0 ||
            days <= limits->keep_days / SLACK_DIVISOR) &&
           (limits->keep_size == 0 || days == 0 ||
            joined.size <= limits->keep_size / SLACK_DIVISOR);
}

/* Opens as many segments from `first` on as one segment could replace. */
static void open_run(struct run *run, size_t first,
                     const struct series_compaction *limits,
                     struct fault *fault) {
    const struct segment *segments = run->list->segments + first;
    uint64_t cells = 0;
    uint64_t size = 0;
    size_t summary_size = 0;

    run->segments = segments;
    while (run->count < RUN_COUNT_MAX &&
           first + run->count < run->list->count &&
           segment_month(segments[run->count].first_day) ==
               segment_month(segments[0].first_day)) {
        struct segment_reader *reader = &run->readers[run->count];
        bool fits =
            segment_reader_open(reader, run->list, &segments[run->count],
                                fault) == QRES_OK;

        run->cells[run->count] = summary_cell_count(&reader->summary);
        cells += run->cells[run->count];
        size += segments[run->count].size;
        summary_size += reader->summary_size;
        if (!fits || summary_size > TYPED_EXTRAS_MAX ||
            cells > CELL_COUNT_MAX || size > RUN_SIZE_MAX ||
            !fits_retention(run, run->count + 1, limits)) {
            segment_reader_free(reader);
            return;
        }
        run->count++;
    }
}

/* The cells of the largest segment, and those of the others. */
static void weigh(const struct run *run, size_t count, uint64_t *largest,
                  uint64_t *rest) {
    *largest = 0;
    *rest = 0;
    for (size_t i = 0; i < count; i++) {
        *largest = run->cells[i] > *largest ? run->cells[i] : *largest;
        *rest += run->cells[i];
    }
    *rest -= *largest;
}

/* Returns how many segments at the start of a run are worth merging, or 0. */
typedef size_t run_choice(const struct run *run, uint32_t today);

static size_t choose_pile(const struct run *run, uint32_t today) {
    uint64_t largest;
    uint64_t rest;

    weigh(run, run->count, &largest, &rest);
    return run->count >= PILE_COUNT && rest >= 3 * largest &&
                   run->segments[0].arrival_day == today &&
                   run->readers[0].summary.oldest_day == today
               ? run->count
               : 0;
}

static size_t choose_settled(const struct run *run, uint32_t today) {
    uint64_t largest;
    uint64_t rest;
    size_t count = 0;

    weigh(run, run->count, &largest, &rest);
    if (rest >= GROWTH_MIN && rest >= largest / GROWTH_DIVISOR) {
        return run->count;
    }
    while (count < run->count && run->segments[count].last_day < today) {
        count++;
    }
    weigh(run, count, &largest, &rest);
    if (count > 1 && rest >= largest / GROWTH_DIVISOR) {
        return count;
    }
    /* Whatever its size, what arrived on earlier days is merged once. */
    count = 0;
    while (count < run->count && run->segments[count].arrival_day < today) {
        count++;
    }
    return count;
}

/* The first segment after `done` in the list that has another in its month. */
static size_t find_next(const struct segment_list *list,
                        const struct segment *done) {
    for (size_t i = 0; i + 1 < list->count; i++) {
        const struct segment *segment = &list->segments[i];
        uint32_t month = segment_month(segment->first_day);

        if (month == segment_month(segment[1].first_day) &&
            (month > segment_month(done->first_day) ||
             (month == segment_month(done->first_day) &&
              segment->first_sequence > done->first_sequence))) {
            return i;
        }
    }
    return list->count;
}

/*
 * Merges at most one run after `*done`, and advances it. False: none is left.
 */
static bool merge_next(struct run *run, run_choice *choose,
                       struct segment *done, struct series_compaction *limits,
                       struct fault *fault) {
    uint32_t today = segment_day(limits->now_s);

    for (size_t first = find_next(run->list, done); first < run->list->count;
         first = find_next(run->list, done)) {
        size_t count;

        *done = run->list->segments[first];
        if (choose == choose_pile && done->arrival_day != today) {
            continue;
        }
        open_run(run, first, limits, fault);
        count = run->count > 1 ? choose(run, today) : 0;
        if (count > 1) {
            if (merge_run(run, count, limits, fault) == QRES_OK) {
                *done = run->segments[count - 1];
            }
        }
        free_run(run);
        if (count > 1) {
            return true;
        }
    }
    return false;
}

/* Locking syncs the directory, and most streams have nothing to merge. */
static bool has_segments(const char *state, const char *stream, size_t count) {
    struct fault ignored = {0};
    struct segment_list list;
    bool has_them =
        segment_list_read(&list, state, stream, &ignored) != QRES_OK ||
        list.count >= count || list.has_leftovers;

    segment_list_free(&list);
    return has_them;
}

/* The lock is released between merges, because checkpoints wait for it. */
static int merge_all(const char *state, const char *stream, run_choice *choose,
                     struct series_compaction *limits, struct fault *fault) {
    struct run *run = calloc(1, sizeof *run);
    struct segment done = {0};
    bool has_more =
        has_segments(state, stream, choose == choose_pile ? PILE_COUNT : 2);

    if (run == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    while (has_more) {
        struct segment_list list;
        struct fault step = {0};

        run->list = &list;
        has_more =
            segment_list_lock(&list, state, stream, true, &step) == QRES_OK;
        for (size_t i = 0; has_more && step.result == QRES_OK &&
                           i <= list.count / SEGMENTS_PER_MERGE;
             i++) {
            has_more = merge_next(run, choose, &done, limits, &step);
        }
        segment_list_free(&list);
        if (step.result != QRES_OK) {
            (void)fault_set(fault, step.result, "%s", step.reason);
        }
    }
    free(run);
    return fault->result;
}

int segment_merge_recent(const char *state, const char *stream,
                         struct fault *fault) {
    struct series_compaction limits = {.now_s = wall_clock_s(), .keep_days = 1};

    return merge_all(state, stream, choose_pile, &limits, fault);
}

int series_store_compact(const char *state, const char *stream,
                         struct series_compaction *compaction,
                         struct fault *fault) {
    uint64_t before;

    /* A run has a limited length, so merged segments may merge again. */
    do {
        before = compaction->before;
    } while (merge_all(state, stream, choose_settled, compaction, fault) ==
                 QRES_OK &&
             compaction->before != before);
    return fault->result;
}
