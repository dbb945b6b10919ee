/*
 * stream_delete.c: deletes rows from all files of a stream.
 *
 * Module: query/engine. Spec: spec/deletion.md.
 */
#include "query_engine_private.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "deletion_notice.h"
#include "directories.h"
#include "expected_files.h"
#include "series_run.h"
#include "series_snapshot.h"
#include "series_store.h"
#include "state_file.h"
#include "stream_catalog.h"
#include "stream_delete.h"
#include "wall_clock.h"

struct deletion_work {
    const struct stream_deletion *request;
    struct drop_notice notice;
    bool has_deleted;
    struct fault *fault;
};

static bool is_whole_stream(const struct stream_deletion *request) {
    return request->selects_key == NULL && ns_range_is_all(request->range);
}

static bool is_deleted_key(const struct stream_deletion *request,
                           struct qres_cell key) {
    return request->selects_key == NULL ||
           request->selects_key(request->context, key);
}

/* Lists the selected keys in a range, and the span of their rows there. */
static int resolve_keys(const struct stream_deletion *request,
                        const struct series_sources *sources,
                        struct ns_range rest, struct tombstone *found,
                        struct fault *fault) {
    struct series_selection selection = {.sources = *sources,
                                         .fields = &(struct name_table){0}};

    found->range = NO_SPAN;
    while (fault->result == QRES_OK && !ns_range_is_empty(rest)) {
        const struct series_key *key;
        struct series_cursor *cursor;

        selection.range = series_take_period(sources, &rest, false);
        (void)series_cursor_open(&cursor, &selection, fault);
        while ((key = series_cursor_key(cursor)) != NULL) {
            if (!is_deleted_key(request, key->text)) {
                continue;
            }
            found->range = ns_range_join(found->range, key->times);
            if (name_table_add(&found->keys, key->text) == NAME_NONE) {
                (void)fault_memory(fault);
            }
        }
        series_cursor_close(cursor);
    }
    return fault->result;
}

/* ---- segments and the log ----------------------------------------------- */

/* An unreadable segment may have further keys that a repair would restore. */
static int resolve_tombstone(struct deletion_work *work,
                             const struct series_log *log,
                             struct tombstone *tombstone) {
    const struct stream_deletion *request = work->request;
    const struct snapshot_request files = {.state = request->state,
                                           .stream = request->stream,
                                           .range = request->range,
                                           .logged_range = request->range,
                                           .log = log};
    struct series_snapshot now = {0};
    struct fault *fault = work->fault;

    if (series_snapshot_open(&now, &files, fault) == QRES_OK &&
        now.damage.count > (size_t)now.is_log_damaged) {
        (void)fault_set(fault, QRES_E_DATA,
                        "run `qres check --repair` first: %s",
                        now.damage.items[now.damage.count - 1].reason);
    }
    if (resolve_keys(request, &now.sources, request->range, tombstone, fault) ==
            QRES_OK &&
        (series_names_add(&work->notice.keys, &tombstone->keys) != QRES_OK ||
         series_names_add(&work->notice.fields, &now.summary.fields) !=
             QRES_OK)) {
        (void)fault_memory(fault);
    }
    series_snapshot_close(&now);
    return fault->result;
}

/* Retention may have listed these rollups already, and must not retain them. */
static int remove_segment_rollups(const struct deletion_work *work,
                                  const struct segment_list *list) {
    struct rollup_list rollups;

    if (rollup_list_read(&rollups, work->request->state, work->request->stream,
                         work->fault) == QRES_OK) {
        for (size_t i = 0; i < list->count && rollups.count != 0; i++) {
            if (segment_deleted_part(list, &list->segments[i]) !=
                DELETED_NONE) {
                const struct rollup_file source = rollup_of_segment(list, i);

                (void)rollup_list_match(&rollups, &source);
            }
        }
        (void)rollup_list_remove_matched(&rollups, work->fault);
    }
    rollup_list_free(&rollups);
    return work->fault->result;
}

/*
 * The log has been read under the lock. After the checkpoint, every segment
 * therefore lies below the bound, and every later one will lie above it.
 */
static int add_tombstone(struct deletion_work *work, struct segment_list *list,
                         const struct series_log *log,
                         struct tombstone *tombstone) {
    const struct stream_deletion *request = work->request;
    const struct logged_stream *logged = series_log_find(log, request->stream);
    struct tombstones *all = &list->tombstones;
    struct fault *fault = work->fault;

    if (request->selects_key != NULL) {
        RETURN_IF_ERROR(resolve_tombstone(work, log, tombstone));
    }
    /* An earlier attempt may have hidden the rows, but failed to sync. */
    if (ns_range_is_empty(tombstone->range)) {
        return folder_keep(STATE_PATH(DELETION_LOCK_PATH, request->state),
                           fault);
    }
    if (!is_whole_stream(request)) {
        if (all->damage.result != QRES_OK) {
            return fault_set(fault, QRES_E_DATA, "%s", all->damage.reason);
        }
        series_store_note_gap(request->state, request->stream, list, logged);
        RETURN_IF_ERROR(series_store_logged(list, logged, fault));
    } else {
        RETURN_IF_ERROR(segment_list_accept_loss(list, fault));
    }
    tombstone->serial = all->serial + 1;
    tombstone->bound = all->floor = logged->end_sequence > list->end_sequence
                                        ? logged->end_sequence
                                        : list->end_sequence;
    RETURN_IF_ERROR(ARRAY_PUSH(&all->pending, *tombstone));
    *tombstone = (struct tombstone){0};
    work->has_deleted = true;
    RETURN_IF_ERROR(remove_segment_rollups(work, list));
    return tombstones_write(all, request->state, request->stream, fault);
}

static int delete_series_rows(struct deletion_work *work) {
    const char *state = work->request->state;
    const char *stream = work->request->stream;
    struct tombstone tombstone = {.range = work->request->range};
    struct segment_list list = {0};
    struct series_log log = {0};

    if (series_store_exists(state, stream) &&
        segment_list_lock(&list, state, stream, true, work->fault) == QRES_OK &&
        series_log_read(&log, state, stream, work->fault) == QRES_OK) {
        (void)fault_code(work->fault,
                         add_tombstone(work, &list, &log, &tombstone));
    }
    name_table_free(&tombstone.keys);
    series_log_free(&log);
    segment_list_free(&list);
    return work->fault->result;
}

/* ---- rollups of expired rows -------------------------------------------- */

/* The days in the name of a day file's rollup depend on the time zone. */
static bool is_retained_in(const struct rollup_file *file,
                           struct ns_range range) {
    return file->retained_day != 0 &&
           ns_add(segment_day_start_ns(file->first_day), -DAY_NS) <=
               range.last &&
           ns_add(segment_day_start_ns(file->last_day), 2 * DAY_NS) >=
               range.first;
}

static void refuse_split_hour(const struct stream_deletion *request, char *path,
                              struct ns_range hour, struct fault *fault) {
    struct segment_reader reader;
    const struct series_selection selection = {.sources = {&reader, 1, NULL},
                                               .range = hour,
                                               .fields =
                                                   &(struct name_table){0}};
    struct series_cursor *cursor = NULL;
    const struct series_run *run;

    if (segment_reader_open(&reader, path, SEGMENT_LOADED, fault) == QRES_OK) {
        (void)series_cursor_open(&cursor, &selection, fault);
    }
    while ((run = series_cursor_next(cursor)) != NULL) {
        if (is_deleted_key(request, run->key)) {
            (void)fault_set(fault, QRES_E_ARG,
                            "only a rollup remains of the hour from %s in "
                            "%.60s; delete the whole hour or none of it",
                            UTC_TEXT(series_seconds(hour.first), SECOND),
                            request->stream);
        }
    }
    series_cursor_close(cursor);
    segment_reader_free(&reader);
}

int stream_delete_check(const struct stream_deletion *deletion,
                        struct fault *fault) {
    const struct ns_range range = deletion->range;
    struct rollup_list rollups;

    if (ns_range_is_empty(range)) {
        return QRES_OK;
    }
    (void)rollup_list_read(&rollups, deletion->state, deletion->stream, fault);
    for (size_t i = 0; i < 2 * rollups.count && fault->result == QRES_OK; i++) {
        const struct rollup_file *file = &rollups.files[i / 2];
        int64_t edge_ns = i % 2 == 0 ? range.first : range.last;
        struct ns_range hour =
            ns_range_outer_hours((struct ns_range){edge_ns, edge_ns});

        if ((hour.first < range.first || hour.last > range.last) &&
            is_retained_in(file, hour)) {
            refuse_split_hour(deletion, rollup_path(rollups.directory, file),
                              hour, fault);
        }
    }
    rollup_list_free(&rollups);
    return fault->result;
}

static int note_deletion(struct deletion_work *work) {
    return tombstones_note_deletion(work->request->state, work->request->stream,
                                    &work->has_deleted, work->fault);
}

/* Takes over `path`. Returns whether no hour remains. */
static bool purge_retained_rollup(struct deletion_work *work, char *path) {
    struct tombstone hours = {0};
    const struct tombstones only = {.pending = {&hours, 1, 1}};
    struct segment_reader reader;
    bool is_empty = false;

    if (segment_reader_open(&reader, path, SEGMENT_LOADED, work->fault) ==
            QRES_OK &&
        resolve_keys(work->request, &(struct series_sources){&reader, 1, NULL},
                     ns_range_inner_hours(work->request->range), &hours,
                     work->fault) == QRES_OK &&
        hours.keys.count != 0 && note_deletion(work) == QRES_OK) {
        reader.tombstones = &only;
        (void)segment_purge(&reader, &is_empty, work->fault);
    }
    segment_reader_free(&reader);
    name_table_free(&hours.keys);
    return is_empty;
}

static int delete_expired_rows(struct deletion_work *work) {
    const struct stream_deletion *request = work->request;
    int lock = rollup_lock(
        STATE_PATH(ROLLUP_DIRECTORY, request->state, request->stream), true);
    struct fault *fault = work->fault;
    struct rollup_list rollups;

    (void)rollup_list_read(&rollups, request->state, request->stream, fault);
    for (size_t i = 0; i < rollups.count && fault->result == QRES_OK; i++) {
        const struct rollup_file *file = &rollups.files[i];

        if (is_whole_stream(request) ||
            (is_retained_in(file, request->range) &&
             purge_retained_rollup(work,
                                   rollup_path(rollups.directory, file)))) {
            (void)rollup_remove(rollups.directory, file, fault);
        }
    }
    if (lock >= 0) {
        if (folder_sync_file(lock) != 0) {
            (void)fault_system(fault, "cannot sync the rollups");
        }
        (void)close(lock);
    }
    rollup_list_free(&rollups);
    return fault->result;
}

/* ---- the stream --------------------------------------------------------- */

static bool has_remaining_files(const struct stream_catalog *catalog) {
    const struct segment_list *list = &catalog->segments;
    bool has_files = catalog->files.count != list->count;

    for (size_t i = 0; i < list->count; i++) {
        has_files |=
            segment_deleted_part(list, &list->segments[i]) != DELETED_ALL;
    }
    for (size_t i = 0; i < catalog->rollups.count; i++) {
        has_files |= catalog->rollups.files[i].retained_day != 0;
    }
    return has_files;
}

bool stream_is_dropped(struct dropped_probe *probe, const char *state,
                       const char *stream) {
    char *marker = STATE_PATH(TOMBSTONES_PATH, state, stream);
    struct stream_catalog catalog;
    struct fault fault = {0};
    bool is_dropped;

    if (stream_name_is_internal(stream)) {
        *strrchr(marker, '.') = '\0';
    }
    if (access(marker, F_OK) != 0) {
        return false;
    }
    if (!probe->is_read) {
        series_log_free(&probe->log);
        probe->is_read =
            series_log_read(&probe->log, state, NULL, &fault) == QRES_OK;
    }
    is_dropped = stream_catalog_read(&catalog, state, stream, &fault, &fault) ==
                     QRES_OK &&
                 !has_remaining_files(&catalog) &&
                 series_log_find(&probe->log, stream)->end_sequence <=
                     catalog.segments.tombstones.floor;
    stream_catalog_free(&catalog);
    return is_dropped;
}

/* Dropping a stream accepts the loss of its missing files. */
static int remove_stream_witnesses(const char *state, const char *stream,
                                   struct fault *fault) {
    return expected_remove_all(state, STATE_PATH("rollups/%s", stream)) &&
                   expected_remove_all(state,
                                       STATE_PATH("archive/%s", stream)) &&
                   expected_remove_all(state,
                                       STATE_PATH("archive/%s.text", stream)) &&
                   expected_remove_all(state,
                                       STATE_PATH("archive/%s.hours", stream))
               ? QRES_OK
               : fault_system(fault, "cannot update " WITNESS_DIRECTORY);
}

static int delete_locked(struct deletion_work *work) {
    const struct stream_deletion *request = work->request;
    const char *state = request->state;
    const char *stream = request->stream;
    struct fault *fault = work->fault;

    if (is_whole_stream(request)) {
        RETURN_IF_ERROR(remove_stream_witnesses(state, stream, fault));
    }
    /* Retention turns the first two kinds of rows into the third. */
    RETURN_IF_ERROR(delete_series_rows(work));
    if (is_whole_stream(request)) {
        RETURN_IF_ERROR(note_deletion(work));
    }
    if (is_deleted_key(request, qres_cell_of(""))) {
        RETURN_IF_ERROR(day_delete(state, stream, request->range,
                                   &work->has_deleted, fault));
    }
    RETURN_IF_ERROR(delete_expired_rows(work));
    if (!work->has_deleted) {
        return QRES_OK;
    }
    archive_remove_hour_cache(state, stream);
    /* The sensor check has saved results for the stream, or for all tables. */
    (void)unlink(STATE_PATH("%s/watched/%s:last", state, stream));
    (void)unlink(STATE_PATH("%s/watched/%s:checks:last", state, stream));
    if (is_whole_stream(request)) {
        (void)unlink(STATE_PATH("%s/watched/%s:witness", state, stream));
        (void)unlink(STATE_PATH(SUMMARY_MARK_PATH, state, stream));
    }
    if (is_deleted_key(request, qres_cell_of(""))) {
        (void)unlink(STATE_PATH("%s/watched/:last", state));
    }
    return ns_range_is_all(request->range) &&
                   (is_whole_stream(request) || work->notice.keys.count != 0)
               ? drop_notice_write(&work->notice, state, fault)
               : QRES_OK;
}

int stream_delete(const struct stream_deletion *deletion, struct fault *fault) {
    struct deletion_work work = {.request = deletion, .fault = fault};
    const char *state = deletion->state;
    int lock;

    QRES_ASSERT(stream_name_is_stored(deletion->stream));
    if (ns_range_is_empty(deletion->range) ||
        (access(STATE_PATH("%s/archive/%s", state, deletion->stream), F_OK) !=
             0 &&
         errno == ENOENT)) {
        return QRES_OK;
    }
    (void)snprintf(work.notice.stream, sizeof work.notice.stream, "%s",
                   deletion->stream);
    lock = state_file_lock(STATE_PATH(DELETION_LOCK_PATH, state), NULL, fault);
    if (lock >= 0) {
        (void)delete_locked(&work);
        (void)close(lock);
    }
    drop_notice_free(&work.notice);
    return fault->result;
}

int stream_drop(const char *state, const char *stream, struct fault *fault) {
    const struct stream_deletion all = {state, stream, ALL_TIME, NULL, NULL};

    RETURN_IF_ERROR(stream_delete(&all, fault));
    return segment_purge_stream(state, stream, UINT64_MAX, fault);
}
