/*
 * segment_merge.c: chooses adjacent segments and merges them.
 *
 * Module: store/series. Spec: spec/series.md 3.4. Large segments compress and
 * query better, but each merge writes their rows to the flash again.
 */
#include "store_series_private.h"

#include <unistd.h>

#include "damage_report.h"
#include "series_snapshot.h"
#include "series_store.h"
#include "typed_table.h"
#include "wall_clock.h"

#define DAY_S 86400

/*
 * Checkpoints wait for a merge. Exports and forwarding decode its result once
 * per window, at a cost per value that grows with its bytes.
 */
#define MERGE_CELLS_MAX   ((uint64_t)32 << 20)
#define MERGE_SIZE_MAX    ((uint64_t)8 << 20)
#define MERGE_COUNT_MAX   64
#define DECODED_CELLS_MAX ((uint64_t)1 << 20) /* a row group of each segment */

#define PILE_COUNT      16
#define QUICK_CELLS_MIN 100000 /* of today's checkpoints, to compress them */
#define QUICK_SIZE_MIN  4096   /* bytes of an older one: a file system block */
#define CHEAP_CELLS_MAX ((uint64_t)1 << 20) /* may be rewritten every day */
#define SPARSE_SIZE_MAX 16384               /* bytes per month */

/* Retention may keep rows for this part of its limits longer. */
#define SLACK_DIVISOR  8
#define SLACK_DAYS_MAX 366 /* for a limit that is set later */

#define HISTORY_DAYS_MIN 7

/* Segments that one segment could replace. */
struct merge {
    const struct segment_list *list;
    const struct series_compaction *limits;
    bool is_piles_only;
    struct damage_list damage;
    size_t state_size; /* of the state directory in a path, with its slash */
    struct merge_totals {
        size_t count;
        struct segment joined;
        uint64_t cells;
        uint64_t largest_cells;
        uint64_t quick_cells;
        uint64_t decoded_cells;
        size_t summary_size;
        uint32_t oldest_day;
    } all, chosen; /* `chosen` describes the first of them */
    size_t indexes[MERGE_COUNT_MAX];
    struct segment_reader readers[MERGE_COUNT_MAX];
};

static void clear_merge(struct merge *merge) {
    for (size_t i = 0; i < MERGE_COUNT_MAX; i++) {
        segment_reader_free(&merge->readers[i]);
    }
    merge->all = merge->chosen = (struct merge_totals){0};
}

/* ---- choosing ----------------------------------------------------------- */

/* Retention deletes a segment only when its newest row has expired. */
static bool fits_retention(const struct merge_totals *all,
                           const struct series_compaction *limits) {
    int64_t days = (segment_day_start(segment_expiry_day(&all->joined)) -
                    segment_day_start(all->oldest_day)) /
                   DAY_S;

    return (limits->keep_days != 0
                ? days <= limits->keep_days / SLACK_DIVISOR
                : days <= SLACK_DAYS_MAX ||
                      segment_month_count(&all->joined) == 1) &&
           (limits->keep_size == 0 ||
            (days == 0 && segment_month_count(&all->joined) == 1) ||
            all->joined.size <= limits->keep_size / SLACK_DIVISOR);
}

static int64_t count_days(uint32_t from, uint32_t to) {
    return (segment_day_start(to) - segment_day_start(from)) / DAY_S;
}

/*
 * Whether the merge adds much later arrivals to a long segment. keep-size could
 * then not distinguish its history from the rows of a wrong clock.
 */
static bool hides_arrivals(const struct merge *merge) {
    const struct segment *joined = &merge->all.joined;
    int64_t lag = count_days(joined->last_day, joined->arrival_day);

    for (size_t i = 0; i < merge->all.count && lag > 1; i++) {
        const struct segment *part = &merge->list->segments[merge->indexes[i]];

        if (count_days(part->first_day, part->last_day) >= HISTORY_DAYS_MIN &&
            count_days(part->last_day, part->arrival_day) < lag) {
            return true;
        }
    }
    return false;
}

/* Version 1 gains a key table in a merge, which also reports any error. */
static size_t measure_new_summary(struct segment_reader *reader) {
    struct qres_buffer note = {0};
    size_t size;

    (void)segment_reader_keys(reader, &(uint64_t){0}, &(struct fault){0});
    (void)summary_format(&reader->summary, &reader->keys, &note);
    segment_reader_rest(reader);
    size = note.size;
    qres_buffer_free(&note);
    return size;
}

static bool is_reported_damaged(const struct merge *merge,
                                const struct segment *segment) {
    char *path =
        merge->damage.count != 0 ? segment_path(merge->list, segment) : NULL;
    bool is_reported =
        path != NULL && damage_list_has(&merge->damage, DAMAGE_UNREADABLE,
                                        path + merge->state_size);

    free(path);
    return is_reported;
}

/* Such a name would hide the loss, and make a restored segment obsolete. */
static bool overlaps_missing(const struct segment_list *list,
                             const struct segment *joined) {
    for (size_t i = 0; i < list->missing.count; i++) {
        if (segments_overlap(&list->missing.items[i], joined)) {
            return true;
        }
    }
    return false;
}

/* Returns 0, QRES_E_SPACE beyond a size limit, or another reason to stop. */
static int add_to_merge(struct merge *merge, size_t index,
                        struct fault *fault) {
    const struct segment *segment = &merge->list->segments[index];
    struct merge_totals *all = &merge->all;
    struct segment_reader *reader = merge->readers + all->count;
    uint64_t cells;

    if (all->count == MERGE_COUNT_MAX) {
        return QRES_E_SPACE;
    }
    /* The tombstone would not apply to a result with later sequences. */
    if (segment_deleted_part(merge->list, segment) != DELETED_NONE) {
        return QRES_E_STATE;
    }
    if (is_reported_damaged(merge, segment)) {
        return QRES_E_DATA;
    }
    RETURN_IF_ERROR(segment_reader_open(
        reader, segment_path(merge->list, segment), SEGMENT_CLOSED, fault));
    if (all->count == 0 || reader->summary.oldest_day < all->oldest_day) {
        all->oldest_day = reader->summary.oldest_day;
    }
    all->joined =
        all->count == 0 ? *segment : segment_join(&all->joined, segment);
    merge->indexes[all->count++] = index;
    cells = summary_cell_count(&reader->summary);
    all->cells += cells;
    all->quick_cells += reader->summary.is_quick ? cells : 0;
    all->largest_cells =
        cells > all->largest_cells ? cells : all->largest_cells;
    all->decoded_cells += reader->group_cells;
    all->summary_size +=
        merge->list->is_locked && !reader->summary.has_key_table
            ? measure_new_summary(reader)
            : reader->summary_size;
    if (all->count == 1) {
        return QRES_OK;
    }
    if (overlaps_missing(merge->list, &all->joined)) {
        return QRES_E_GAP;
    }
    if (all->cells > MERGE_CELLS_MAX || all->joined.size > MERGE_SIZE_MAX ||
        all->decoded_cells > DECODED_CELLS_MAX ||
        all->summary_size > TYPED_EXTRAS_MAX) {
        return QRES_E_SPACE;
    }
    return fits_retention(all, merge->limits) &&
                   (merge->limits->keep_size == 0 || !hides_arrivals(merge))
               ? QRES_OK
               : QRES_E_RANGE;
}

static bool is_in_merge(const struct merge *merge, size_t index) {
    for (size_t i = 0; i < merge->all.count; i++) {
        if (merge->indexes[i] == index) {
            return true;
        }
    }
    return false;
}

/* Adds a segment, and all others that the joined name would then cover. */
static int extend_merge(struct merge *merge, size_t index,
                        struct fault *fault) {
    const struct segment_list *list = merge->list;

    while (index < list->count) {
        RETURN_IF_ERROR(add_to_merge(merge, index, fault));
        index = 0;
        while (index < list->count &&
               (!segments_overlap(&list->segments[index], &merge->all.joined) ||
                is_in_merge(merge, index))) {
            index++;
        }
    }
    return QRES_OK;
}

static bool is_sparse(const struct segment *segment) {
    return segment->size / segment_month_count(segment) <= SPARSE_SIZE_MAX;
}

static bool may_follow(const struct segment *joined, const struct segment *next,
                       uint32_t today) {
    uint32_t last_month = segment_month(joined->last_day);
    uint32_t next_month = segment_month(next->first_day);

    return next_month <= last_month ||
           (is_sparse(joined) && is_sparse(next) &&
            segment_months_may_join(last_month, next_month, today));
}

/* Many segments of similar size, or as many as one segment can hold. */
static bool is_pile(const struct merge_totals *all, bool is_full) {
    return (all->count >= PILE_COUNT || is_full) &&
           all->cells >= 4 * all->largest_cells;
}

/* Whether maintenance merges segments that do not form a pile. */
static bool is_worth_merging(const struct merge_totals *all, uint32_t today) {
    bool is_idle = all->joined.arrival_day < today;

    if (!is_idle && all->joined.last_day >= today) {
        return all->quick_cells >= QUICK_CELLS_MIN &&
               all->quick_cells >= all->cells / 4 * 3;
    }
    if (all->count == 1) {
        return all->quick_cells != 0 && all->joined.size > QUICK_SIZE_MIN;
    }
    return all->cells - all->largest_cells + all->quick_cells >=
               all->largest_cells / 2 ||
           (is_idle && all->largest_cells <= CHEAP_CELLS_MAX);
}

/* Chooses the most segments from `first` on that are worth merging, if any. */
static void choose_merge(struct merge *merge, size_t first,
                         struct fault *fault) {
    const struct segment_list *list = merge->list;
    uint32_t today = segment_day(merge->limits->now_s);

    clear_merge(merge);
    for (size_t i = first; i < list->count; i++) {
        const struct merge_totals before = merge->all;
        int result;

        if (is_in_merge(merge, i)) {
            continue;
        }
        if ((merge->is_piles_only && list->segments[i].arrival_day != today) ||
            (i != first &&
             !may_follow(&before.joined, &list->segments[i], today))) {
            return;
        }
        result = extend_merge(merge, i, fault);
        if (result == QRES_E_SPACE && is_pile(&before, true)) {
            merge->chosen = before;
        }
        if (result != QRES_OK) {
            return;
        }
        if (is_pile(&merge->all, false) ||
            (!merge->is_piles_only && is_worth_merging(&merge->all, today))) {
            merge->chosen = merge->all;
        }
    }
}

/* ---- merging ------------------------------------------------------------ */

/*
 * An interrupted checkpoint has stored some of its months. A name that spans
 * those and the others would hide the logged rows of the others.
 */
static bool hides_logged_rows(const struct segment *joined, const char *state,
                              const char *stream, struct fault *fault) {
    const struct snapshot_request request = {
        .state = state,
        .stream = stream,
        .range = NO_SPAN,
        .logged_range = segment_month_times(segment_month(joined->first_day),
                                            segment_month(joined->last_day))};
    struct series_snapshot now = {0};
    bool hides = segment_month_count(joined) > 1 &&
                 (series_snapshot_open(&now, &request, fault) != QRES_OK ||
                  (now.logged.rows.count != 0 &&
                   now.logged.first_sequence < joined->end_sequence));

    series_snapshot_close(&now);
    return hides;
}

/* The new name replaces the old ones, so deleting them needs no sync. */
static int write_merged(struct merge *merge, struct series_compaction *totals,
                        struct fault *fault) {
    const struct series_sources sources = {merge->readers, merge->chosen.count,
                                           NULL};
    struct segment joined = merge->chosen.joined;
    struct segment_summary outline = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < sources.count && result == QRES_OK; i++) {
        result = summary_add_summary(&outline, &sources.readers[i].summary);
    }
    if (result == QRES_OK) {
        result = segment_write(merge->list, &joined, &sources, &outline, fault);
    }
    summary_free(&outline);
    RETURN_IF_ERROR(fault_code(fault, result));
    totals->before += merge->chosen.joined.size;
    totals->after += joined.size;
    /* A single segment has been replaced under its own name. */
    for (size_t i = 0; i < sources.count && sources.count > 1; i++) {
        (void)unlink(sources.readers[i].path);
    }
    return QRES_OK;
}

/* Checkpoints wait for the lock, so it is held for one merge at a time. */
static bool merge_locked(struct merge *merge, size_t first, const char *state,
                         const char *stream, struct series_compaction *totals,
                         struct fault *fault) {
    struct fault unreadable = {0}; /* reported when it comes first */
    struct segment_list list;
    bool is_merged =
        segment_list_lock(&list, state, stream, true, fault) == QRES_OK;

    merge->list = &list;
    choose_merge(merge, first, &unreadable);
    is_merged =
        is_merged && merge->chosen.count != 0 &&
        !hides_logged_rows(&merge->chosen.joined, state, stream, fault) &&
        write_merged(merge, totals, fault) == QRES_OK;
    segment_list_free(&list);
    merge->list = NULL;
    return is_merged;
}

/* Locking syncs the directory, so it first looks without the lock. */
static int merge_all(const char *state, const char *stream, bool is_piles_only,
                     struct series_compaction *limits, struct fault *fault) {
    struct merge *merge = calloc(1, sizeof *merge);
    size_t count_min = is_piles_only ? PILE_COUNT : 1;
    struct segment_list list;

    if (merge == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    merge->limits = limits;
    merge->is_piles_only = is_piles_only;
    merge->state_size = strlen(state) + 1;
    (void)damage_list_read(&merge->damage, state, &(struct fault){0});
    (void)segment_list_read(&list, state, stream, fault);
    for (size_t first = 0; first + count_min <= list.count; first++) {
        struct fault unreadable = {0};
        struct fault step = {0};

        merge->list = &list;
        choose_merge(merge, first, &unreadable);
        if ((merge->chosen.count != 0 || (first == 0 && list.has_leftovers)) &&
            merge_locked(merge, first, state, stream, limits, &step)) {
            segment_list_free(&list);
            (void)segment_list_read(&list, state, stream, &step);
        }
        step = step.result != QRES_OK ? step : unreadable;
        if (step.result != QRES_OK && step.result != QRES_E_FOUND) {
            (void)fault_set(fault, step.result, "%s", step.reason);
            damage_record_error(state, &step);
            merge->damage.count = 0;
            (void)damage_list_read(&merge->damage, state, &(struct fault){0});
        }
    }
    segment_list_free(&list);
    clear_merge(merge);
    ARRAY_FREE(&merge->damage);
    free(merge);
    return fault->result;
}

int segment_merge_recent(const char *state, const char *stream,
                         struct fault *fault) {
    struct series_compaction limits = {.now_s = wall_clock_s(), .keep_days = 1};

    return merge_all(state, stream, true, &limits, fault);
}

int series_store_compact(const char *state, const char *stream,
                         struct series_compaction *compaction,
                         struct fault *fault) {
    uint64_t before;

    /* A merge has a limited length, so merged segments may merge again. */
    do {
        before = compaction->before;
    } while (merge_all(state, stream, false, compaction, fault) == QRES_OK &&
             compaction->before != before);
    return fault->result;
}
