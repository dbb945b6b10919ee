/*
 * retention_trim.c: removes the oldest days from a segment.
 *
 * Module: store/archive. Spec: spec/series.md 3.6.
 */
#include "retention_pass.h"

#include <unistd.h>

#include "segment_trim.h"
#include "series_cursor.h"
#include "series_run.h"

/* Some rows of a segment. A reader with the tombstones returns the others. */
struct segment_side {
    struct tombstones rows;
    struct ns_range times;
    uint64_t row_count;
};

struct segment_split {
    struct segment_side removed;
    struct segment_side kept;
    struct segment rest; /* the name for the kept rows */
};

/* Adds some times of the cursor's key. Most keys share a tombstone. */
static int add_to_side(struct segment_side *side, struct series_cursor *cursor,
                       struct qres_cell key, struct ns_range range) {
    struct tombstones *rows = &side->rows;
    const struct series_run *run;
    size_t at = 0;

    series_cursor_seek(cursor, range);
    while ((run = series_cursor_run(cursor)) != NULL) {
        side->times = ns_range_join(
            side->times, (struct ns_range){run->times_ns[run->first],
                                           run->times_ns[run->end - 1]});
        side->row_count += run->end - run->first;
    }
    while (at < rows->pending.count &&
           memcmp(&rows->pending.items[at].range, &range, sizeof range) != 0) {
        at++;
    }
    RETURN_IF_ERROR(ARRAY_PAD(&rows->pending, at + 1));
    rows->pending.items[at].range = range;
    return name_table_add(&rows->pending.items[at].keys, key) == NAME_NONE
               ? QRES_E_MEMORY
               : QRES_OK;
}

static int split_key(struct segment_split *split, struct series_cursor *cursor,
                     struct qres_cell key, struct rank_rule rule,
                     int64_t rank) {
    int64_t kept_ns = segment_day_start_ns(rank_to_day(rank + 1 - rule.lag));

    if (rule.last <= rank) {
        return add_to_side(&split->removed, cursor, key, ALL_TIME);
    }
    RETURN_IF_ERROR(
        add_to_side(&split->removed, cursor, key,
                    (struct ns_range){INT64_MIN, ns_add(kept_ns, -1)}));
    return add_to_side(&split->kept, cursor, key,
                       (struct ns_range){kept_ns, INT64_MAX});
}

static int split_segment(struct segment_split *split, struct ranked_file *file,
                         int64_t rank, struct fault *fault) {
    struct series_cursor *cursor = rank_cursor_open(&file->reader, fault);
    uint32_t *oldest_day = &file->reader.summary.oldest_day;
    uint32_t kept_day = rank_to_day(rank + 1);
    const struct series_key *key;

    while ((key = series_cursor_key(cursor)) != NULL) {
        (void)fault_code(fault, split_key(split, cursor, key->text,
                                          ranked_file_rule(file, key), rank));
    }
    series_cursor_close(cursor);
    split->rest.first_day = rank_to_day(rank_of_time(split->kept.times.first));
    /* The lag of a wrong clock is derived from it, and must not shrink. */
    if (kept_day > split->rest.arrival_day) {
        kept_day = split->rest.arrival_day;
    }
    *oldest_day = kept_day > *oldest_day ? kept_day : *oldest_day;
    return fault->result;
}

/* Takes over `path`. */
static int copy_other_side(struct segment_reader *reader,
                           const struct segment_side *hidden, char *path,
                           uint64_t *size, struct fault *fault) {
    int result;

    reader->tombstones = &hidden->rows;
    result = path == NULL ? fault_memory(fault)
                          : segment_copy(reader, path, size, fault);
    reader->tombstones = NULL;
    free(path);
    return result;
}

static int retain_removed_hours(const struct aged_file *file,
                                const struct segment_split *split,
                                struct rollup_file *hours,
                                struct fault *fault) {
    const char *directory = file->catalog->rollups.directory;
    struct segment_reader reader;

    if (segment_reader_open(&reader, rollup_path(directory, file->rollup),
                            SEGMENT_LOADED, fault) == QRES_OK &&
        copy_other_side(&reader, &split->kept, rollup_path(directory, hours),
                        &hours->size, fault) == QRES_OK &&
        hours->size != 0) {
        (void)rollup_rename(directory, hours, file->day, fault);
    }
    segment_reader_free(&reader);
    return fault->result;
}

/* The new segment is obsolete until the old one is deleted. */
static int replace_by_rest(struct segment_list *list, struct ranked_file *file,
                           struct segment_split *split, struct fault *fault) {
    const struct segment *old = &file->aged->stored->extent;

    RETURN_IF_ERROR(copy_other_side(&file->reader, &split->removed,
                                    segment_path(list, &split->rest),
                                    &split->rest.size, fault));
    if (split->rest.first_day != old->first_day) {
        RETURN_IF_ERROR(segment_list_delete(list, old, fault));
    }
    list->has_leftovers = true; /* until the directory is synced */
    for (size_t i = 0; i < list->count; i++) {
        if (list->segments[i].end_sequence == old->end_sequence &&
            list->segments[i].first_day == old->first_day) {
            list->segments[i] = split->rest;
        }
    }
    return QRES_OK;
}

/* Deleting the old name also makes the rollup of the removed rows count. */
static bool replace_by_rest_and_hours(struct retention_pass *pass,
                                      struct ranked_file *file,
                                      struct segment_split *split,
                                      struct fault *fault) {
    const struct aged_file *aged = file->aged;
    const char *directory = aged->catalog->rollups.directory;
    struct rollup_file hours;
    int lock;

    if (split->rest.first_day == aged->stored->extent.first_day) {
        const char *stream = aged->catalog->stream;

        memcpy(pass->result->untrimmed, stream, strlen(stream) + 1);
        return false;
    }
    if (!retention_verify_rollup(aged)) {
        return false;
    }
    lock = rollup_lock(directory, false);
    if (lock < 0) {
        return false;
    }
    hours = *aged->rollup;
    hours.version = ~hours.version; /* it must never be current */
    if ((retain_removed_hours(aged, split, &hours, fault) != QRES_OK ||
         replace_by_rest(&pass->locked, file, split, fault) != QRES_OK) &&
        hours.retained_day != 0) {
        (void)rollup_rename(directory, &hours, 0, &(struct fault){0});
    }
    (void)close(lock);
    return fault->result == QRES_OK;
}

static void finish_trim(struct retention_pass *pass,
                        const struct aged_file *file,
                        const struct segment_split *split) {
    const struct ns_range times = split->removed.times;
    const struct segment days = {
        .first_day = rank_to_day(rank_of_time(times.first)),
        .last_day = rank_to_day(rank_of_time(times.last))};

    if (file->rollup != NULL) {
        rollup_delete(file->catalog->rollups.directory, file->rollup);
    }
    pass->result->bytes += split->rest.size;
    retention_note(pass, file, days, split->removed.row_count);
}

bool retention_trim(struct retention_pass *pass, struct ranked_file *file,
                    int64_t rank, struct fault *fault) {
    const struct aged_file *aged = file->aged;
    struct segment_split split = {.removed.times = NO_SPAN,
                                  .kept.times = NO_SPAN,
                                  .rest = aged->stored->extent};
    bool is_trimmed;

    if (aged->is_spared) {
        (void)retention_is_needed(pass, aged);
    }
    is_trimmed =
        split_segment(&split, file, rank, fault) == QRES_OK &&
        split.removed.row_count != 0 && split.kept.row_count != 0 &&
        retention_may_remove(pass, aged, &split.kept.rows) &&
        (retention_needs_rollup(pass, aged)
             ? replace_by_rest_and_hours(pass, file, &split, fault)
             : replace_by_rest(&pass->locked, file, &split, fault) == QRES_OK);

    if (is_trimmed) {
        finish_trim(pass, aged, &split);
    }
    tombstones_free(&split.removed.rows);
    tombstones_free(&split.kept.rows);
    return is_trimmed;
}
