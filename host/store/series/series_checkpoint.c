/*
 * series_checkpoint.c: sorts logged rows into segments.
 *
 * Module: store/series. Spec: spec/series.md 3.
 */
#include <sys/resource.h>

#include "damage_report.h"
#include "directories.h"
#include "series_cursor.h"
#include "series_store.h"
#include "state_file.h"
#include "store_series_private.h"
#include "sync_batch.h"
#include "wall_clock.h"

#define SPARSE_CELLS_MAX 16384 /* of a month that shares a segment */

#define CHECKPOINT_MERGING_MS 60000
#define STAGED_STREAMS_MAX    4096

/* A segment that is written, but not synced. */
struct staged_segment {
    char *temporary;
    char *path;
    bool is_named;
};

/* A stream that stays locked until its new segments are durable. */
struct staged_stream {
    struct segment_list list;
    ARRAY(struct staged_segment) segments;
    struct fault *failure;
};

struct staging {
    struct sync_batch sync;
    ARRAY(struct staged_stream) streams;
};

struct month_cells {
    uint32_t month;
    uint64_t count;
};

/* The rows of one stream that no segment has. */
struct checkpoint {
    const struct logged_stream *stream;
    const struct segment_list *list;
    struct staged_stream *staged;     /* NULL: each segment is synced at once */
    ARRAY(struct month_cells) months; /* in order */
    size_t current;                   /* the month of the last row */
    struct ns_range times;            /* of that month */
    uint64_t first_sequence;
    uint32_t today;
};

static int count_in_month(void *context, const struct logged_row *row) {
    struct checkpoint *work = context;

    if (work->months.count == 0) {
        work->first_sequence = row->sequence;
    }
    if (!ns_range_has(work->times, row->time_ns)) {
        uint32_t month = segment_month_at(row->time_ns);
        size_t at = 0;

        while (at < work->months.count &&
               work->months.items[at].month < month) {
            at++;
        }
        if (at == work->months.count || work->months.items[at].month != month) {
            RETURN_IF_ERROR(ARRAY_INSERT(&work->months, at,
                                         (struct month_cells){month, 0}));
        }
        work->current = at;
        work->times = segment_month_times(month, month);
    }
    work->months.items[work->current].count +=
        1 + (uint64_t)work->stream->layouts.items[row->layout].field_count;
    return QRES_OK;
}

/*
 * Whether a month shares a segment with the next one. After an interrupted
 * checkpoint, such a name could cover the segments that it has written.
 */
static bool joins_next(const struct checkpoint *work,
                       const struct month_cells *month) {
    return month[0].count <= SPARSE_CELLS_MAX &&
           month[1].count <= SPARSE_CELLS_MAX &&
           segment_months_may_join(month[0].month, month[1].month,
                                   work->today) &&
           work->first_sequence >= work->list->end_sequence;
}

/*
 * A later part of a month would hide an earlier one whose name was lost, so
 * only the last part is staged.
 */
static int stage_segment(const struct checkpoint *work, struct segment *segment,
                         struct logged_rows *rows, struct fault *fault) {
    const struct series_sources sources = {.logged = rows};
    struct staged_stream *stream = work->staged;
    struct staged_segment staged = {0};

    if (stream != NULL && segment->end_sequence != work->stream->end_sequence) {
        RETURN_IF_ERROR(folder_keep(
            STATE_PATH("%s/" SEGMENT_CLAIM_LOCK, work->list->directory),
            fault));
        stream = NULL;
    }
    if (stream == NULL) {
        return segment_write(work->list, segment, &sources, &rows->summary,
                             fault);
    }
    RETURN_IF_ERROR(fault_code(fault, ARRAY_RESERVE(&stream->segments, 1)));
    staged.path = segment_path(work->list, segment);
    if (staged.path == NULL) {
        return fault_memory(fault);
    }
    if (segment_stage_file(staged.path, &sources, &rows->summary,
                           &segment->size, &staged.temporary,
                           fault) != QRES_OK) {
        free(staged.path);
        return fault->result;
    }
    stream->segments.items[stream->segments.count++] = staged;
    return QRES_OK;
}

static int store_range(const struct checkpoint *work, struct logged_range range,
                       struct fault *fault) {
    struct logged_rows rows = {0};
    struct segment_summary *summary = &rows.summary;
    int result =
        logged_rows_sort(&rows, work->stream, range, work->list, fault);
    struct segment segment = {
        .first_day = segment_day(series_seconds(summary->first_ns)),
        .last_day = segment_day(series_seconds(summary->last_ns)),
        .arrival_day = work->today,
        .first_sequence = rows.first_sequence,
        .end_sequence = range.last_sequence + 1};

    summary->oldest_day = work->today;
    summary->is_quick = true;
    if (result == QRES_OK && summary->row_count != 0) {
        result = stage_segment(work, &segment, &rows, fault);
    }
    logged_rows_free(&rows);
    return result;
}

/*
 * Long keys and names can exceed the size limit of a summary. Such rows are
 * stored in parts, because they would otherwise block the log for good.
 */
static int store_months(const struct checkpoint *work, struct ns_range times,
                        struct fault *fault) {
    uint64_t end = work->stream->end_sequence;
    struct logged_range range = {times.first, times.last, work->first_sequence,
                                 end - 1};

    while (range.first_sequence < end) {
        uint64_t width = range.last_sequence - range.first_sequence;
        struct fault own = {0};
        int result = store_range(work, range, &own);

        if (result == QRES_OK) {
            range.first_sequence = range.last_sequence + 1;
            range.last_sequence = end - 1;
        } else if (result == QRES_E_LIMIT && width != 0) {
            range.last_sequence = range.first_sequence + width / 2;
        } else {
            return fault_set(fault, result, "%s", own.reason);
        }
    }
    return QRES_OK;
}

void series_store_note_gap(const char *state, const char *stream,
                           const struct segment_list *list,
                           const struct logged_stream *logged) {
    if (logged->first_sequence > list->end_sequence) {
        (void)damage_record(
            state,
            damage_report_of_gap(stream,
                                 logged->first_sequence - list->end_sequence),
            &(struct fault){0});
    }
}

static int write_logged(const struct segment_list *list,
                        const struct logged_stream *logged,
                        struct staged_stream *staged, struct fault *fault) {
    struct checkpoint work = {.stream = logged,
                              .list = list,
                              .staged = staged,
                              .times = NO_SPAN,
                              .today = segment_day(wall_clock_s())};
    int result = logged_rows_visit(logged, LOGGED_ALL, list, count_in_month,
                                   &work, fault);

    for (size_t i = 0; i < work.months.count && result == QRES_OK; i++) {
        const struct month_cells *months = work.months.items;
        uint32_t first = months[i].month;

        while (i + 1 < work.months.count && joins_next(&work, &months[i])) {
            i++;
        }
        result = store_months(
            &work, segment_month_times(first, months[i].month), fault);
    }
    ARRAY_FREE(&work.months);
    return result;
}

int series_store_logged(const struct segment_list *list,
                        const struct logged_stream *logged,
                        struct fault *fault) {
    return write_logged(list, logged, NULL, fault);
}

static int store_stream(const struct logged_stream *logged, const char *state,
                        const char *stream, struct fault *fault) {
    struct segment_list list;
    int result = segment_list_lock(&list, state, stream, true, fault);

    if (result == QRES_OK) {
        series_store_note_gap(state, stream, &list, logged);
        result = series_store_logged(&list, logged, fault);
    }
    segment_list_free(&list);
    return result;
}

/* ---- many streams together ---------------------------------------------- */

static void name_staged(struct staged_stream *stream) {
    for (size_t i = 0; i < stream->segments.count; i++) {
        struct staged_segment *each = &stream->segments.items[i];

        each->is_named = platform_rename(each->temporary, each->path) == 0;
        if (!each->is_named) {
            (void)fault_system(stream->failure, "cannot rename a series file");
            return;
        }
    }
}

/* After a failed sync, the next checkpoint must write the segments again. */
static void release_staged(struct staged_stream *stream,
                           const struct fault *of_sync) {
    for (size_t i = stream->segments.count; i-- > 0;) {
        struct staged_segment *each = &stream->segments.items[i];

        if (!each->is_named || of_sync->result != QRES_OK) {
            (void)platform_unlink(each->is_named ? each->path
                                                 : each->temporary);
        }
        free(each->temporary);
        free(each->path);
    }
    ARRAY_FREE(&stream->segments);
    if (of_sync->result == QRES_OK) {
        segment_list_free(&stream->list);
    } else {
        *stream->failure = *of_sync;
        segment_list_abandon(&stream->list);
    }
}

static void commit_staged(struct staging *staging) {
    struct fault fault = {0};

    if (staging->streams.count != 0 &&
        sync_batch_commit(&staging->sync, &fault) == QRES_OK) {
        for (size_t i = 0; i < staging->streams.count; i++) {
            name_staged(&staging->streams.items[i]);
        }
        (void)sync_batch_commit(&staging->sync, &fault);
    }
    for (size_t i = 0; i < staging->streams.count; i++) {
        release_staged(&staging->streams.items[i], &fault);
    }
    staging->streams.count = 0;
}

/* Each lock takes a descriptor. */
static bool is_staging_full(const struct staging *staging, int last_lock) {
    struct rlimit files;

    return staging->streams.count == STAGED_STREAMS_MAX ||
           getrlimit(RLIMIT_NOFILE, &files) != 0 ||
           (rlim_t)last_lock >= files.rlim_cur / 2;
}

static int stage_stream(struct staging *staging, struct logged_stream *logged,
                        const char *state, const char *stream) {
    struct staged_stream staged = {.failure = &logged->failure};
    int result;

    RETURN_IF_ERROR(ARRAY_RESERVE(&staging->streams, 1));
    result = segment_list_lock_unsynced(&staged.list, state, stream, false,
                                        staged.failure);
    /* Waiting with other locks could deadlock two checkpoints. */
    if (result == QRES_E_STATE && !staged.list.is_locked) {
        commit_staged(staging);
        logged->failure = (struct fault){0};
        result = segment_list_lock_unsynced(&staged.list, state, stream, true,
                                            staged.failure);
    }
    if (result != QRES_OK) {
        segment_list_abandon(&staged.list);
        return result;
    }
    series_store_note_gap(state, stream, &staged.list, logged);
    result = write_logged(&staged.list, logged, &staged, staged.failure);
    staging->streams.items[staging->streams.count++] = staged;
    if (is_staging_full(staging, staged.list.lock)) {
        commit_staged(staging);
    }
    return result;
}

static void store_streams(struct series_log *log, const char *state) {
    struct staging staging = {
        .sync =
            sync_batch_open(STATE_PATH("%s/archive", state), log->names.count)};

    for (uint32_t i = 0; i < log->names.count; i++) {
        const char *stream = (const char *)name_table_at(&log->names, i).text;
        struct logged_stream *logged = &log->streams.items[i];
        int result;

        if (sync_batch_covers(&staging.sync,
                              STATE_PATH(SEGMENT_DIRECTORY, state, stream))) {
            result = stage_stream(&staging, logged, state, stream);
        } else {
            commit_staged(&staging);
            result = store_stream(logged, state, stream, &logged->failure);
        }
        (void)fault_code(&logged->failure, result);
    }
    commit_staged(&staging);
    ARRAY_FREE(&staging.streams);
    sync_batch_close(&staging.sync);
}

/*
 * In an import, thousands of streams are due at once while the importer waits.
 * Later checkpoints merge the rest, and the hourly compaction reports failures.
 */
static void merge_logged_streams(const struct series_log *log,
                                 const char *state) {
    uint64_t end_ms = monotonic_ms() + CHECKPOINT_MERGING_MS;

    for (uint32_t i = 0; i < log->names.count && monotonic_ms() < end_ms; i++) {
        const char *stream = (const char *)name_table_at(&log->names, i).text;
        struct fault ignored = {0};

        if (log->streams.items[i].failure.result == QRES_OK) {
            (void)segment_merge_recent(state, stream, &ignored);
        }
    }
}

int series_store_checkpoint(struct series_log *log, const char *state,
                            struct fault *fault) {
    RETURN_IF_ERROR(series_log_read(log, state, NULL, fault));
    store_streams(log, state);
    merge_logged_streams(log, state);
    return QRES_OK;
}
