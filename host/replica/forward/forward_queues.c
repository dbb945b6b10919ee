/*
 * forward_queues.c: finds the queues of an archive and their ends.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 1.
 */
#include "replica_forward_private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base_platform.h"
#include "day_files.h"
#include "directories.h"
#include "file_wal.h"
#include "series_store.h"

struct queue_paths {
    char stream[STREAM_NAME_SIZE];
    bool is_series;
    char file[STATE_PATH_SIZE]; /* or the directory of the segments */
};

static void find_paths(const struct forward_queues *queues, uint32_t number,
                       struct queue_paths *paths) {
    const char *file =
        forward_cursor_name(&queues->cursor, number, paths->stream);

    paths->is_series = strcmp(file, FORWARD_SERIES_QUEUE) == 0;
    (void)snprintf(paths->file, sizeof paths->file, "%.4200s/archive/%s/%s",
                   queues->state, paths->stream, file);
}

/* ---- the survey --------------------------------------------------------- */

/* NULL without memory. */
static struct queue_mark *note_queue(struct forward_queues *queues,
                                     const char *stream, const char *file,
                                     struct fault *fault) {
    uint32_t number = forward_cursor_add(&queues->cursor, stream, file);

    if (number == NAME_NONE) {
        (void)fault_code(fault, QRES_E_MEMORY);
        return NULL;
    }
    forward_cursor_at(&queues->cursor, number)->is_present = true;
    return &forward_cursor_at(&queues->cursor, number)->mark;
}

static void survey_segments(struct forward_queues *queues, const char *stream,
                            struct fault *fault) {
    struct segment_list list;

    if (segment_list_read(&list, queues->state, stream, fault) == QRES_OK &&
        list.end_sequence != 0) {
        struct queue_mark *mark =
            note_queue(queues, stream, FORWARD_SERIES_QUEUE, fault);

        if (mark != NULL && list.end_sequence > mark->end) {
            mark->end = list.end_sequence;
        }
    }
    segment_list_free(&list);
}

static void survey_days(struct forward_queues *queues, const char *stream,
                        struct fault *fault) {
    struct archive_list days;

    if (archive_list(&days, queues->state, stream, "0000-00-00", "9999-99-99",
                     fault) != QRES_OK) {
        return;
    }
    for (size_t i = 0; i < days.count; i++) {
        struct queue_mark *mark =
            note_queue(queues, stream, strrchr(days.paths[i], '/') + 1, fault);

        if (mark != NULL) {
            (void)day_queue_survey(days.paths[i], mark, fault);
        }
    }
    archive_list_free(&days);
}

static bool is_forwarded(const struct dir_list *archive, const char *name) {
    struct platform_status facts;

    return stream_name_is_stored(name) && stream_name_is_ordinary(name) &&
           dir_list_stat(archive, name, &facts) &&
           facts.kind == PLATFORM_DIRECTORY;
}

static int survey_streams(struct forward_queues *queues, struct fault *fault) {
    struct dir_list archive;
    const char *stream;

    RETURN_IF_ERROR(archive_open_streams(&archive, queues->state, fault));
    while ((stream = dir_list_next(&archive)) != NULL) {
        struct fault own = {0};

        if (is_forwarded(&archive, stream)) {
            survey_segments(queues, stream, &own);
            survey_days(queues, stream, &own);
        }
        if (own.result != QRES_OK) {
            (void)fault_set(&queues->problem, own.result, "%.60s: %s", stream,
                            own.reason);
        }
    }
    dir_list_close(&archive);
    return QRES_OK;
}

static bool is_missing(const char *path) {
    return access(path, F_OK) != 0 && errno == ENOENT;
}

/* A listing may miss a file, and its queue would then be sent again. */
static bool is_deleted(const struct forward_queues *queues, uint32_t number) {
    struct queue_paths paths;

    find_paths(queues, number, &paths);
    return is_missing(STATE_PATH("%s-tail", paths.file)) &&
           is_missing(paths.file);
}

/*
 * The segments are listed before the logs are read. Otherwise a checkpoint of
 * one month could raise an end beyond logged rows of another that were missed.
 */
int forward_queues_survey(struct forward_queues *queues, struct fault *fault) {
    struct forward_cursor *cursor = &queues->cursor;
    int result;

    queues->problem = (struct fault){0};
    for (uint32_t i = 0; i < cursor->names.count; i++) {
        forward_cursor_at(cursor, i)->is_present = false;
    }
    result = survey_streams(queues, fault);
    for (uint32_t i = 0; i < cursor->names.count; i++) {
        struct forward_queue *queue = forward_cursor_at(cursor, i);
        char stream[STREAM_NAME_SIZE];

        /* The logs can have rows of a stream whose directory is gone. */
        queue->is_present = queue->is_present || !is_deleted(queues, i) ||
                            (queue->mark.end != 0 &&
                             strcmp(forward_cursor_name(cursor, i, stream),
                                    FORWARD_SERIES_QUEUE) == 0);
    }
    if (result == QRES_OK) {
        result = fault_code(fault, forward_cursor_prune(cursor));
    }
    return result == QRES_OK ? series_queue_read_logs(queues, fault) : result;
}

/* The end falls if the archive is older than the cursor, or was deleted. */
static int seal_queue(struct forward_queues *queues, uint32_t number,
                      struct fault *fault) {
    struct queue_mark *mark = &forward_cursor_at(&queues->cursor, number)->mark;
    struct queue_paths paths;
    uint64_t end = mark->end;
    int result = QRES_OK;

    find_paths(queues, number, &paths);
    if (paths.is_series) {
        result = series_store_count(queues->state, paths.stream, &end, fault);
    } else if (mark->epoch != 0) {
        result = day_queue_survey(paths.file, mark, fault);
        end = mark->end;
    }
    if (result != QRES_OK) {
        return result;
    }
    mark->end = end;
    mark->position = mark->position < end ? mark->position : end;
    mark->limit = mark->limit != 0 && mark->limit < end ? mark->limit : end;
    if (mark->epoch == 0 || mark->position >= mark->limit) {
        mark->epoch = mark->limit = 0;
    }
    return QRES_OK;
}

void forward_queues_seal(struct forward_queues *queues) {
    for (uint32_t i = 0; i < queues->cursor.names.count; i++) {
        struct queue_mark *mark = &forward_cursor_at(&queues->cursor, i)->mark;
        struct fault ignored = {0}; /* the survey reports it */

        /* Without its epoch, a queue may repeat rows but cannot lose any. */
        if (seal_queue(queues, i, &ignored) != QRES_OK) {
            mark->epoch = mark->limit = 0;
        }
    }
}

void forward_queues_rest(struct forward_queues *queues) {
    series_log_free(&queues->log);
}

/* ---- reading ------------------------------------------------------------ */

/* A log or tail disappears only after its rows are durable elsewhere. */
static int sync_file(const char *path, struct fault *fault) {
    int file = open(path, O_RDONLY | O_CLOEXEC);
    int result = (file < 0 ? errno == ENOENT : platform_sync_data(file) == 0)
                     ? QRES_OK
                     : fault_system(fault, "cannot sync the write-ahead log");

    if (file >= 0) {
        (void)close(file);
    }
    return result;
}

static int sync_log(void *context, const char *file, struct fault *fault) {
    return sync_file(SHARED_LOG_PATH(*(const char **)context, file), fault);
}

int forward_queues_read(const struct forward_queues *queues, uint32_t number,
                        struct forward_window *window, struct fault *fault) {
    const struct queue_mark *mark =
        &forward_cursor_at(&queues->cursor, number)->mark;
    const char *state = queues->state;
    struct queue_paths paths;
    int result;

    QRES_ASSERT(window->first < window->end && window->end <= mark->end);
    find_paths(queues, number, &paths);
    result = paths.is_series ? series_queue_read(queues, number, window, fault)
                             : day_queue_read(state, paths.stream, paths.file,
                                              mark, window, fault);
    /* Readers also see the rows of a commit that is still in progress. */
    if (result == QRES_OK) {
        result = shared_log_list(state, sync_log, (void *)&state, fault);
    }
    return result == QRES_OK && !paths.is_series
               ? sync_file(STATE_PATH("%s-tail", paths.file), fault)
               : result;
}
