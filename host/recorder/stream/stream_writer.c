/*
 * stream_writer.c: writes the buffered rows of a stream on a worker thread.
 *
 * Module: recorder/stream. One flush covers a stream and, if it is a table, all
 * of its parts.
 */
#include <pthread.h>
#include <string.h>

#include "coding.h"
#include "retention.h"
#include "row_buffer.h"
#include "sink.h"
#include "wall_clock.h"

/* ---- on the worker thread ----------------------------------------------- */

static int before_append(const struct stream *stream,
                         enum stream_content content,
                         const struct archive *archive, struct fault *fault) {
    const struct stream_config *config = &stream->config;

    return config->checkpoint == NULL || content >= STREAM_INPUT_COUNT
               ? QRES_OK
               : config->checkpoint->before_append(config->checkpoint_context,
                                                   content, archive, fault);
}

static void after_append(struct stream *stream, enum stream_content content,
                         uint64_t row_count) {
    const struct stream_config *config = &stream->config;

    if (content >= STREAM_INPUT_COUNT) {
        return;
    }
    stream->writer.appended[content] += row_count;
    if (config->checkpoint != NULL) {
        config->checkpoint->after_append(config->checkpoint_context, content,
                                         row_count);
    }
}

/* Opens the day file that the rows go to. */
static int open_day(struct stream *stream, const struct row_buffer *buffer,
                    struct fault *fault) {
    struct archive *archive = &stream->writer.archives[buffer->content];
    struct qres_cell header = {buffer->header.data, buffer->header.size};
    int result = QRES_OK;

    if (archive->folder == NULL) {
        char name[STREAM_NAME_SIZE];

        stream_archive_name(stream->config.name, buffer->content, name);
        result = archive_open(archive, stream->config.state, name, fault);
        archive->coder = code_apart;
    }
    archive->quotes_strings = buffer->quotes_strings;
    /* Hourly maintenance compresses the days that ended before this. */
    archive_day_of(wall_clock_s() - 3600, archive->coded_since);
    return result == QRES_OK ? archive_turn(archive, buffer->day, header, fault)
                             : result;
}

static int append_buffer(struct stream *stream, const struct row_buffer *buffer,
                         struct fault *fault) {
    struct archive *archive = &stream->writer.archives[buffer->content];
    struct qres_cell header = {buffer->header.data, buffer->header.size};
    struct qres_cell rows = {buffer->rows.data, buffer->rows.size};
    int result = open_day(stream, buffer, fault);

    for (struct stream *each = stream; each != NULL && result == QRES_OK;
         each = stream->table == NULL ? each->next_part : NULL) {
        result = before_append(each, buffer->content, archive, fault);
    }
    if (result == QRES_OK) {
        result = archive_put(archive, buffer->day, header, rows, fault);
    }
    if (result != QRES_OK) {
        return result;
    }
    after_append(stream, buffer->content, buffer->count);
    for (struct stream *part = stream->next_part;
         part != NULL && buffer->count_by_part != NULL;
         part = part->next_part) {
        after_append(part, STREAM_ROWS,
                     buffer->count_by_part[part->part_number]);
    }
    return QRES_OK;
}

static int append_queue(struct stream *stream, struct fault *fault) {
    struct stream_writer *writer = &stream->writer;

    while (writer->queue != NULL) {
        struct row_buffer *buffer = writer->queue;
        int result = append_buffer(stream, buffer, fault);

        if (result != QRES_OK) {
            return result;
        }
        writer->queue = buffer->next;
        buffer->next = writer->spent;
        writer->spent = buffer;
    }
    return QRES_OK;
}

/*
 * One worker compresses at a time, to bound memory. The others leave their rows
 * in the write-ahead log until their next flush.
 */
static pthread_mutex_t compression_lock = PTHREAD_MUTEX_INITIALIZER;

static int compress_if_due(struct archive *archive, struct fault *fault) {
    int result = QRES_OK;

    if (archive_is_due(archive) &&
        pthread_mutex_trylock(&compression_lock) == 0) {
        result = archive_fold(archive, fault);
        (void)pthread_mutex_unlock(&compression_lock);
    }
    return result;
}

/*
 * Checkpoints come before compression, which takes longest. Otherwise each run
 * that crashed during it would leave more input to replay.
 */
static void on_work(uv_work_t *work) {
    struct stream *stream = work->data;
    struct fault fault = {0};

    QRES_ASSERT(stream != NULL && stream->table == NULL);
    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        struct fault other = {0};

        (void)append_queue(each, &other);
        fault = other.result != QRES_OK ? other : fault;
    }
    for (struct stream *each = stream; each != NULL && fault.result == QRES_OK;
         each = each->next_part) {
        const struct stream_config *config = &each->config;

        if (config->checkpoint != NULL) {
            (void)config->checkpoint->commit(config->checkpoint_context,
                                             &fault);
        }
    }
    /* Also after a failure: compression makes room on a full disk. */
    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        for (unsigned i = 0; i < STREAM_CONTENT_COUNT; i++) {
            struct fault other = {0};

            if (compress_if_due(&each->writer.archives[i], &other) != QRES_OK) {
                fault = other;
            }
        }
    }
    stream->writer.fault = fault;
}

/* ---- on the event loop -------------------------------------------------- */

void stream_fail(struct stream *stream, const struct fault *fault) {
    if (!stream->is_failing) {
        hook_tell(stream->config.hook, "unwritten", stream->config.name,
                  "writing failed, will retry: %s", fault->reason);
    }
    stream->failure = *fault;
    stream->is_failing = true;
    hook_tell_written(stream->config.hook);
}

/* Takes over what the worker has left, whether it succeeded or not. */
static void collect(struct stream *stream) {
    struct stream_writer *writer = &stream->writer;

    row_buffer_recycle(stream, writer->spent);
    writer->spent = NULL;
    for (unsigned i = 0; i < STREAM_CONTENT_COUNT; i++) {
        struct fault *passed = &writer->archives[i].passed;

        if (passed->result != QRES_OK) {
            hook_tell(stream->config.hook, "new-file", stream->config.name,
                      "cannot append to this day's archive file, so recording "
                      "continues in a new one: %s",
                      passed->reason);
            *passed = (struct fault){0};
        }
    }
    stream->stats.gain = writer->archives[STREAM_ROWS].gain;
    stream->stats.gain_rows = writer->archives[STREAM_ROWS].gain_rows;
}

static void on_work_done(uv_work_t *work, int status) {
    struct stream *stream = work->data;
    const struct stream_config *config = &stream->config;

    (void)status;
    stream->is_busy = false;
    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        collect(each);
    }
    if (stream->writer.fault.result != QRES_OK) {
        stream_fail(stream, &stream->writer.fault);
        return;
    }
    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        for (unsigned i = 0; i < STREAM_INPUT_COUNT; i++) {
            each->stats.durable[i] += each->writer.appended[i];
            each->writer.appended[i] = 0;
        }
        each->writing_size = 0;
    }
    if (stream->is_failing) {
        hook_tell(config->hook, "written", config->name,
                  "writing resumed; all buffered rows were saved");
        stream->is_failing = false;
    }
    hook_tell_written(config->hook);
    if (config->on_flushed != NULL) {
        config->on_flushed(config->context);
    }
}

static void enqueue_pending(struct stream *stream) {
    struct row_buffer **last = &stream->writer.queue;

    while (*last != NULL) {
        last = &(*last)->next;
    }
    *last = stream->pending;
    stream->pending = NULL;
    stream->writing_size += stream->pending_size;
    stream->pending_size = 0;
    stream->writer.archives[STREAM_ROWS].is_behind = stream->has_backlog;
    if (stream->config.checkpoint != NULL) {
        stream->config.checkpoint->prepare(stream->config.checkpoint_context);
    }
}

void stream_flush(struct stream *stream) {
    bool has_work = stream->is_failing && !stream->is_recovering;

    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        has_work |= each->pending != NULL;
    }
    if (stream->table != NULL || stream->is_busy || !has_work) {
        return;
    }
    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        enqueue_pending(each);
    }
    stream->writer.work.data = stream;
    stream->is_busy =
        uv_queue_work(stream->config.hook->loop, &stream->writer.work, on_work,
                      on_work_done) == 0;
}

void stream_release_files(struct stream *stream) {
    char day[ARCHIVE_DAY_SIZE];

    if (stream_owner(stream)->is_busy || stream->writer.queue != NULL) {
        return;
    }
    archive_day_of(wall_clock_s() - RETENTION_GRACE_S, day);
    for (unsigned i = 0; i < STREAM_CONTENT_COUNT; i++) {
        archive_release(&stream->writer.archives[i], day);
    }
}

bool stream_is_flushed(const struct stream *stream) {
    return !stream_owner(stream)->is_busy && stream->pending == NULL &&
           stream->writer.queue == NULL;
}

bool stream_is_durable(const struct stream *stream) {
    return stream_is_flushed(stream) && !stream->is_failing;
}

void stream_close(struct stream *stream, bool has_time) {
    const struct stream_config *config = &stream->config;
    struct stream_writer *writer = &stream->writer;

    QRES_ASSERT(!stream_owner(stream)->is_busy);
    /* Parts may be closed after their table has freed its unwritten rows. */
    stream->is_failing = !stream_is_durable(stream);
    if (config->checkpoint != NULL && !stream->is_failing &&
        stream_is_durable(stream_owner(stream))) {
        config->checkpoint->finish(config->checkpoint_context);
    }
    for (unsigned i = 0; i < STREAM_CONTENT_COUNT; i++) {
        bool has_left = archive_has_left(&writer->archives[i]);
        char name[STREAM_NAME_SIZE];

        archive_close(&writer->archives[i]);
        if (has_left && has_time) {
            stream_archive_name(config->name, i, name);
            archive_code_left(config->state, name);
        }
    }
    row_buffer_free(writer->queue);
    row_buffer_free(stream->pending);
    row_buffer_free(stream->spare);
    writer->queue = stream->pending = stream->spare = NULL;
    sink_free_all(stream);
    series_index_free(&stream->series);
}
