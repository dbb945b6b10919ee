/*
 * segment_purge.c: removes deleted rows from segments.
 *
 * Module: store/series. Spec: spec/deletion.md 2.2.
 */
#include "store_series_private.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "directories.h"
#include "segment_trim.h"
#include "series_cursor.h"
#include "state_file.h"
#include "wall_clock.h"

/* ---- one file ----------------------------------------------------------- */

/* Decided from the key table alone. */
static bool may_have_deleted_rows(struct segment_reader *reader,
                                  struct fault *fault) {
    const struct tombstones *tombstones = reader->tombstones;
    const struct series_selection all = {.sources = {reader, 1, NULL},
                                         .range = ALL_TIME,
                                         .fields = &(struct name_table){0}};
    const struct series_key *key;
    struct series_cursor *cursor;
    bool has_some = false;

    reader->tombstones = NULL;
    (void)series_cursor_open(&cursor, &all, fault);
    while (!has_some && (key = series_cursor_key(cursor)) != NULL) {
        struct time_ranges deleted = {0};

        tombstones_find(tombstones, reader->end_sequence, key->text, &deleted);
        has_some =
            deleted.lacks_memory || time_ranges_overlap(&deleted, key->times);
        time_ranges_free(&deleted);
    }
    series_cursor_close(cursor);
    reader->tombstones = tombstones;
    return has_some;
}

static int count_remaining_run(struct segment_summary *outline,
                               struct field_summary *fields,
                               const struct series_run *run) {
    for (size_t row = run->first; row < run->end; row++) {
        summary_add_time(outline, run->times_ns[row]);
    }
    for (size_t i = 0; i < run->column_count; i++) {
        const struct run_column *column = &run->columns[i];

        for (size_t row = run->first; row < run->end; row++) {
            fields[column->field].counts[column->type] +=
                column->marks[row] != 0;
        }
    }
    return summary_add_tags(outline, run->key);
}

/* A field that never had a value stays known. */
static int add_remaining_fields(struct segment_summary *outline,
                                const struct segment_summary *before,
                                const struct field_summary *fields) {
    static const struct field_summary none;

    for (uint32_t i = 0; i < before->fields.count; i++) {
        uint32_t field;

        if (summary_types(before, i) != 0 &&
            memcmp(fields[i].counts, none.counts, sizeof none.counts) == 0) {
            continue;
        }
        field = summary_add_field(outline, name_table_at(&before->fields, i));
        if (field == NAME_NONE) {
            return QRES_E_MEMORY;
        }
        *summary_field(outline, field) = fields[i];
    }
    return QRES_OK;
}

/* Tags and fields that only the deleted rows had disappear with them. */
static int outline_remaining(struct segment_reader *reader,
                             struct segment_summary *outline,
                             struct fault *fault) {
    const struct segment_summary *before = &reader->summary;
    const struct series_selection all = {.sources = {reader, 1, NULL},
                                         .range = ALL_TIME,
                                         .fields = &before->fields,
                                         .has_sequences = true,
                                         .is_for_storage = true};
    struct field_summary *fields =
        calloc((size_t)before->fields.count + 1, sizeof *fields);
    const struct series_run *run;
    struct series_cursor *cursor;

    if (fields == NULL) {
        return fault_memory(fault);
    }
    (void)series_cursor_open(&cursor, &all, fault);
    while ((run = series_cursor_next(cursor)) != NULL) {
        (void)fault_code(fault, count_remaining_run(outline, fields, run));
    }
    series_cursor_close(cursor);
    (void)fault_code(fault, add_remaining_fields(outline, before, fields));
    outline->oldest_day = before->oldest_day;
    outline->is_quick = before->is_quick;
    free(fields);
    return fault->result;
}

void purge_advance_mtime(const char *path, int64_t before_s) {
    const struct timespec times[] = {{.tv_nsec = UTIME_OMIT},
                                     {.tv_sec = (time_t)(before_s + 1)}};
    struct stat facts;

    if (stat(path, &facts) == 0 && facts.st_mtime <= before_s) {
        (void)utimensat(AT_FDCWD, path, times, 0);
    }
}

static void write_remaining(struct segment_reader *reader,
                            const struct segment_summary *outline,
                            const char *path, uint64_t *size,
                            struct fault *fault) {
    struct stat before = {0};

    (void)stat(path, &before);
    (void)segment_write_file(path, &(struct series_sources){reader, 1, NULL},
                             outline, size, fault);
    purge_advance_mtime(path, before.st_mtime);
}

int segment_purge(struct segment_reader *reader, bool *is_empty,
                  struct fault *fault) {
    struct segment_summary outline = {0};
    bool has_changed = may_have_deleted_rows(reader, fault) &&
                       outline_remaining(reader, &outline, fault) == QRES_OK &&
                       outline.row_count != reader->summary.row_count;

    *is_empty = has_changed && outline.row_count == 0;
    if (has_changed && !*is_empty) {
        write_remaining(reader, &outline, reader->path, &(uint64_t){0}, fault);
    }
    summary_free(&outline);
    return fault->result;
}

int segment_copy(struct segment_reader *reader, const char *path,
                 uint64_t *size, struct fault *fault) {
    struct segment_summary outline = {0};

    *size = 0;
    if (outline_remaining(reader, &outline, fault) == QRES_OK &&
        outline.row_count != 0) {
        write_remaining(reader, &outline, path, size, fault);
    }
    summary_free(&outline);
    return fault->result;
}

static uint64_t count_merged_rows(struct segment_reader *readers, size_t count,
                                  struct ns_range range, struct fault *fault) {
    const struct series_selection rows = {.sources = {readers, count, NULL},
                                          .range = range,
                                          .fields = &(struct name_table){0},
                                          .has_sequences = true};
    const struct series_run *run;
    struct series_cursor *cursor;
    uint64_t row_count = 0;

    (void)series_cursor_open(&cursor, &rows, fault);
    while ((run = series_cursor_next(cursor)) != NULL) {
        row_count += run->end - run->first;
    }
    series_cursor_close(cursor);
    return row_count;
}

bool segments_share_rows(struct segment_reader pair[2]) {
    const struct ns_range both =
        ns_range_clip(segment_times(&pair[0]), segment_times(&pair[1]));
    struct fault fault = {0};
    uint64_t count;

    if (ns_range_is_empty(both)) {
        return false;
    }
    count = count_merged_rows(&pair[0], 1, both, &fault);
    count += count_merged_rows(&pair[1], 1, both, &fault);
    return count_merged_rows(pair, 2, both, &fault) != count ||
           fault.result != QRES_OK;
}

/* ---- a stream ----------------------------------------------------------- */

struct stream_purge {
    const char *state;
    const char *stream;
    int lock;                 /* of all deletions; or negative */
    struct segment_list list; /* locked along with it */
};

static void unlock_purge(struct stream_purge *purge) {
    segment_list_free(&purge->list);
    if (purge->lock >= 0) {
        (void)close(purge->lock);
    }
    purge->lock = -1;
}

/*
 * A replaced segment would count again once its replacement is deleted, so its
 * removal must be durable. Locking removes it, and locking again syncs that.
 */
static int lock_purge(struct stream_purge *purge, struct fault *fault) {
    const char *path = STATE_PATH(DELETION_LOCK_PATH, purge->state);

    if (purge->lock >= 0) {
        return QRES_OK;
    }
    purge->lock = state_file_lock(path, NULL, fault);
    if (purge->lock < 0) {
        return purge->lock;
    }
    /* The writer of a tombstone may have ended before it synced the name. */
    RETURN_IF_ERROR(folder_keep(path, fault));
    for (unsigned i = 0; i < 2; i++) {
        segment_list_free(&purge->list);
        RETURN_IF_ERROR(segment_list_lock(&purge->list, purge->state,
                                          purge->stream, true, fault));
        if (purge->list.tombstones.damage.result != QRES_OK) {
            return fault_set(fault, QRES_E_DATA, "%s",
                             purge->list.tombstones.damage.reason);
        }
        if (!purge->list.has_leftovers) {
            return QRES_OK;
        }
    }
    return fault_set(fault, QRES_E_IO, "cannot delete a replaced series file");
}

static int purge_listed(struct segment_list *list,
                        const struct segment *segment, struct fault *fault) {
    bool is_empty = segment_deleted_part(list, segment) == DELETED_ALL;
    struct segment_reader reader = {0};

    if (!is_empty && segment_reader_open(&reader, segment_path(list, segment),
                                         SEGMENT_LOADED, fault) == QRES_OK) {
        segment_reader_hide_deleted(&reader, list, segment);
        (void)segment_purge(&reader, &is_empty, fault);
    }
    segment_reader_free(&reader);
    return is_empty ? segment_list_delete(list, segment, fault) : fault->result;
}

/*
 * Since it was listed, retention may have renamed or deleted it, and another
 * process may have purged it.
 */
static void purge_overlapping(struct segment_list *list,
                              const struct segment *listed,
                              struct fault *failure) {
    for (size_t i = 0; i < list->count; i++) {
        struct fault own = {0};

        if (segments_overlap(&list->segments[i], listed) &&
            segment_deleted_part(list, &list->segments[i]) != DELETED_NONE &&
            purge_listed(list, &list->segments[i], &own) != QRES_OK) {
            (void)fault_set(failure, own.result, "%s", own.reason);
        }
    }
}

/* Later tombstones may concern segments that this pass has skipped. */
static int remove_tombstones(struct stream_purge *purge, uint64_t last_serial,
                             struct fault *fault) {
    struct tombstones *all = &purge->list.tombstones;
    size_t kept = 0;

    RETURN_IF_ERROR(lock_purge(purge, fault));
    RETURN_IF_ERROR(folder_keep(
        STATE_PATH("%s/" SEGMENT_CLAIM_LOCK, purge->list.directory), fault));
    for (size_t i = 0; i < all->pending.count; i++) {
        if (all->pending.items[i].serial <= last_serial) {
            name_table_free(&all->pending.items[i].keys);
        } else {
            all->pending.items[kept++] = all->pending.items[i];
        }
    }
    all->pending.count = kept;
    return tombstones_write(all, purge->state, purge->stream, fault);
}

/*
 * Whole segments go first, which makes room for rewriting the others.
 * Checkpoints wait for the lock, so it is released after each of those.
 */
static int purge_all_listed(struct stream_purge *purge,
                            const struct segment_list *listed, uint64_t end_ms,
                            struct fault *fault) {
    struct fault failure = {0};

    for (size_t i = 0; i < 2 * listed->count; i++) {
        const struct segment *segment =
            &listed->segments[i < listed->count ? i : i - listed->count];
        enum deleted_part part = i < listed->count ? DELETED_ALL : DELETED_SOME;

        if (segment_deleted_part(listed, segment) != part) {
            continue;
        }
        if (monotonic_ms() > end_ms) {
            return fault_set(fault, QRES_E_LIMIT, "reached the time limit");
        }
        RETURN_IF_ERROR(lock_purge(purge, fault));
        purge_overlapping(&purge->list, segment, &failure);
        if (part == DELETED_SOME) {
            unlock_purge(purge);
        }
    }
    /* Its rows must stay deleted if the file is put back. */
    for (size_t i = 0; i < listed->missing.count; i++) {
        if (segment_deleted_part(listed, &listed->missing.items[i]) !=
            DELETED_NONE) {
            (void)fault_set(&failure, QRES_E_DATA,
                            "a series file is missing; run `qres check`");
        }
    }
    return failure.result != QRES_OK
               ? fault_set(fault, failure.result, "%s", failure.reason)
               : remove_tombstones(purge, listed->tombstones.serial, fault);
}

int segment_purge_stream(const char *state, const char *stream, uint64_t end_ms,
                         struct fault *fault) {
    struct stream_purge purge = {.state = state, .stream = stream, .lock = -1};
    struct segment_list listed = {0};

    if (access(STATE_PATH(TOMBSTONES_PATH, state, stream), F_OK) == 0 &&
        segment_list_read(&listed, state, stream, fault) == QRES_OK &&
        listed.tombstones.pending.count != 0) {
        (void)purge_all_listed(&purge, &listed, end_ms, fault);
    }
    unlock_purge(&purge);
    segment_list_free(&listed);
    return fault->result;
}
