/*
 * stream_writer.c: writes the buffered rows of streams on a worker thread.
 *
 * Module: recorder/stream. Rows are added to the log in the order of their
 * queue, and the log is committed before any rows are written elsewhere. So a
 * crash always leaves the first rows of a queue, which read positions rely on.
 */
#include "recorder_stream_private.h"

#include <string.h>

#include "wall_clock.h"

/* ---- the source's checkpoint -------------------------------------------- */

/* What the checkpoint counts a content as; STREAM_INPUT_COUNT: it does not. */
static unsigned find_counted(const struct stream_config *config,
                             enum stream_content content) {
    if (config->checkpoint != NULL && config->journal != NULL) {
        return content == STREAM_JOURNAL ? STREAM_ROWS : STREAM_INPUT_COUNT;
    }
    return config->checkpoint != NULL && content < STREAM_INPUT_COUNT
               ? content
               : STREAM_INPUT_COUNT;
}

static int before_append(const struct stream *stream,
                         enum stream_content content,
                         const struct stream_file *file, struct fault *fault) {
    const struct stream_config *config = &stream->config;
    unsigned counted = find_counted(config, content);

    return counted == STREAM_INPUT_COUNT
               ? QRES_OK
               : config->checkpoint->before_append(config->checkpoint_context,
                                                   counted, file, fault);
}

static void after_append(struct stream *stream, enum stream_content content,
                         uint64_t row_count) {
    const struct stream_config *config = &stream->config;
    unsigned counted = find_counted(config, content);

    if (content < STREAM_INPUT_COUNT) {
        stream->writer.appended[content] += row_count;
    }
    if (counted != STREAM_INPUT_COUNT) {
        config->checkpoint->after_append(config->checkpoint_context, counted,
                                         row_count);
    }
}

/* The first buffer of the list is durable. */
static void spend(struct stream *stream, struct row_buffer **list) {
    struct row_buffer *buffer = *list;

    after_append(stream, buffer->content, buffer->count);
    for (struct stream *part = stream->next_part;
         part != NULL && buffer->count_by_part != NULL;
         part = part->next_part) {
        after_append(part, STREAM_ROWS,
                     buffer->count_by_part[part->part_number]);
    }
    *list = buffer->next;
    buffer->next = stream->writer.spent;
    stream->writer.spent = buffer;
}

/* ---- the log ------------------------------------------------------------ */

static int commit_log(struct commit_batch *batch, struct fault *fault) {
    if (batch->log.staged_count == 0) {
        return QRES_OK;
    }
    if (batch->failure.result != QRES_OK ||
        shared_log_commit(&batch->log, &batch->failure) != QRES_OK) {
        *fault = batch->failure;
        return fault->result;
    }
    for (struct stream *stream = batch->streams; stream != NULL;
         stream = stream->turn.next_in_batch) {
        for (struct stream *each = stream; each != NULL;
             each = each->next_part) {
            while (each->writer.staged != NULL) {
                spend(each, &each->writer.staged);
            }
        }
    }
    return QRES_OK;
}

int stream_sync(const struct stream *stream, struct fault *fault) {
    return commit_log(&stream->config.group->batch, fault);
}

static int add_block(struct commit_batch *batch, struct stream_writer *writer,
                     struct shared_log_record record, struct fault *fault) {
    const struct numbered_block *block = &writer->queue->block;
    struct shared_log_writer *log = &batch->log;
    uint64_t begin = log->added_size;
    struct qres_buffer payload = {0};
    int result;

    if (writer->epoch != batch->epoch) {
        writer->epoch = batch->epoch;
        numbered_scope_reset(&writer->scope);
    }
    result =
        numbered_record_build(&writer->scope, block, record.position, &payload);
    record.payload = qres_buffer_view(&payload);
    result = result == QRES_OK ? shared_log_add(log, &record, fault)
                               : fault_code(fault, result);
    if (result == QRES_OK) {
        batch->key_count -= writer->scope.key_count;
        numbered_scope_add(&writer->scope, block, begin, log->added_size);
        batch->key_count += writer->scope.key_count;
    }
    qres_buffer_free(&payload);
    return result;
}

/* `archive` is NULL for series rows. */
static int add_record(struct stream *stream, struct archive *archive,
                      struct fault *fault) {
    struct commit_batch *batch = &stream->config.group->batch;
    const struct row_buffer *buffer = stream->writer.queue;
    const struct shared_log_record record = {
        SHARED_LOG_NUMBERED,
        stream->config.name,
        stream->writer.claim.next_sequence,
        {buffer->rows.data, buffer->rows.size}};
    int result;

    if (archive != NULL) {
        return archive_log(archive, record.payload, buffer->count, &batch->log,
                           fault);
    }
    result = add_block(batch, &stream->writer, record, fault);
    if (result == QRES_OK) {
        stream->writer.claim.next_sequence += buffer->count;
        batch->row_count += buffer->count;
    }
    return result;
}

/*
 * Moves the first buffer of the queue into the log. QRES_E_SPACE without a
 * fault means that it must wait for the checkpoint.
 */
static int stage(struct stream *stream, struct archive *archive,
                 struct fault *fault) {
    struct commit_batch *batch = &stream->config.group->batch;
    struct stream_writer *writer = &stream->writer;
    struct row_buffer *buffer = writer->queue;
    int result;

    if (batch->failure.result != QRES_OK ||
        (batch->log.path == NULL &&
         shared_log_create(&batch->log, stream->config.state,
                           &batch->failure) != QRES_OK)) {
        *fault = batch->failure;
        return fault->result;
    }
    result = add_record(stream, archive, fault);
    if (result == QRES_E_SPACE && commit_log(batch, fault) == QRES_OK) {
        result = add_record(stream, archive, fault);
    }
    if (result == QRES_OK) {
        writer->queue = buffer->next;
        buffer->next = writer->staged;
        writer->staged = buffer;
        return QRES_OK;
    }
    batch->needs_room = true;
    if (fault->result == QRES_OK && batch->report.fault.result != QRES_OK &&
        batch->report.count == 0) {
        (void)fault_set(fault, QRES_E_IO, "the write-ahead log is full: %s",
                        batch->report.fault.reason);
    }
    return fault->result != QRES_OK ? fault->result : result;
}

/* ---- one buffer --------------------------------------------------------- */

/* Searching the own log for each new stream would take quadratic time. */
static int open_claim(struct stream *stream, struct fault *fault) {
    const struct stream_config *config = &stream->config;
    struct commit_batch *batch = &config->group->batch;
    uint32_t old_count = batch->claimed.count;
    uint32_t number =
        name_table_add(&batch->claimed, qres_cell_of(config->name));

    if (number == NAME_NONE) {
        return fault_memory(fault);
    }
    return series_claim_open_skipping(
        &stream->writer.claim, config->state, config->name,
        number == old_count && batch->log.path != NULL ? batch->log.file : NULL,
        fault);
}

/* The record of the stream's owner must be true before its first row. */
static int claim_series(struct stream *stream, struct fault *fault) {
    const struct stream_config *config = &stream->config;
    struct series_claim *claim = &stream->writer.claim;

    if (stream->writer.has_claim) {
        return series_claim_renew(claim, config->state, config->name, fault);
    }
    if (config->has_owner) {
        RETURN_IF_ERROR(stream_owner_sync(config->state, config->name, fault));
    }
    RETURN_IF_ERROR(open_claim(stream, fault));
    if (!config->has_owner &&
        stream_owner_release(config->state, config->name, fault) != QRES_OK) {
        series_claim_close(claim);
        return fault->result;
    }
    return QRES_OK;
}

static int append_series(struct stream *stream, struct fault *fault) {
    const struct stream_config *config = &stream->config;
    struct stream_writer *writer = &stream->writer;
    struct stream_file file = {STREAM_SERIES_FILE, 0};
    int old_lock = writer->has_claim ? writer->claim.lock : -1;

    if (writer->unstored != NULL) {
        return fault_set(fault, QRES_E_IO,
                         "cannot store the series of %.60s: %s", config->name,
                         writer->unstored->reason);
    }
    RETURN_IF_ERROR(claim_series(stream, fault));
    if (writer->claim.lock != old_lock) {
        claim_pool_offer(&config->group->batch.claims, &writer->claim,
                         config->state, config->name);
    }
    writer->has_claim = true;
    file.row_count = writer->claim.next_sequence;
    return before_append(stream, STREAM_ROWS, &file, fault) == QRES_OK
               ? stage(stream, NULL, fault)
               : fault->result;
}

static int append_journal(struct stream *stream, struct fault *fault) {
    struct uplink_journal *journal = stream->config.journal;
    const struct row_buffer *buffer = stream->writer.queue;
    const struct stream_file file = {STREAM_JOURNAL_FILE,
                                     journal->message_count};
    struct qres_cell records = {buffer->rows.data, buffer->rows.size};

    if (buffer->replaces_journal) {
        RETURN_IF_ERROR(stream_sync(stream, fault));
        RETURN_IF_ERROR(uplink_journal_replace(journal, records, fault));
    } else if (records.size != 0) { /* otherwise memory ran out */
        if ((buffer->count != 0 &&
             before_append(stream, STREAM_JOURNAL, &file, fault) != QRES_OK) ||
            uplink_journal_append(journal, records, buffer->count, fault) !=
                QRES_OK) {
            return fault->result;
        }
        stream->writer.appended_journal_size += records.size;
    }
    spend(stream, &stream->writer.queue);
    return QRES_OK;
}

/* Opens the day file that the rows go to, or checks it once in each commit. */
static int open_day(struct stream *stream, struct stream_archive *slot,
                    struct fault *fault) {
    struct commit_batch *batch = &stream->config.group->batch;
    const struct row_buffer *buffer = stream->writer.queue;
    struct archive *archive = &slot->archive;
    struct qres_cell header = {buffer->header.data, buffer->header.size};
    bool is_at;
    int result;

    if (archive->folder == NULL) {
        char name[STREAM_NAME_SIZE];

        stream_archive_name(stream->config.name, buffer->content, name);
        if (!stream->config.has_owner) {
            RETURN_IF_ERROR(
                stream_owner_release(stream->config.state, name, fault));
        }
        RETURN_IF_ERROR(
            archive_open(archive, stream->config.state, name, fault));
        archive->coder = checkpoint_compress;
        archive->uses_log = true;
    }
    if (slot->commit_number < batch->loss_number && archive->logged_size != 0) {
        archive_leave(archive); /* opening it counts the remaining rows */
    }
    archive->quotes_strings = buffer->quotes_strings;
    is_at = archive_is_at(archive, buffer->day, header);
    if (is_at && slot->commit_number == batch->number) {
        return QRES_OK;
    }
    if (archive->logged_size != 0 &&
        (!is_at || batch->failure.result != QRES_OK)) {
        RETURN_IF_ERROR(commit_log(batch, fault));
    }
    slot->commit_number = batch->number;
    slot->used_ms = batch->now_ms;
    archive->is_behind =
        buffer->content == STREAM_ROWS && stream->writer.is_behind;
    /* Hourly maintenance compresses the days that ended before this. */
    archive_day_of(wall_clock_s() - 3600, archive->coded_since);
    result = archive_turn(archive, buffer->day, header, fault);
    stream->writer.is_locked_out = archive->is_locked;
    return result;
}

static int append_table(struct stream *stream, struct fault *fault) {
    struct commit_batch *batch = &stream->config.group->batch;
    const struct row_buffer *buffer = stream->writer.queue;
    struct stream_archive *slot =
        stream_archive_for(stream, buffer->content, buffer->day);
    struct qres_cell rows = qres_buffer_view(&buffer->rows);
    struct archive *archive;

    if (slot == NULL) {
        return fault_memory(fault);
    }
    archive = &slot->archive;
    RETURN_IF_ERROR(open_day(stream, slot, fault));
    for (struct stream *each = stream; each != NULL;
         each = stream->table == NULL ? each->next_part : NULL) {
        const struct stream_file file = {strrchr(archive->path, '/') + 1,
                                         archive->coded + archive->waiting};

        RETURN_IF_ERROR(before_append(each, buffer->content, &file, fault));
    }
    if (stream->writer.unstored == NULL &&
        archive_can_log(archive, rows.size)) {
        struct fault of_log = {0};
        int result = stage(stream, archive, &of_log);

        /* Otherwise the day file may work although the log does not. */
        if (of_log.result == QRES_OK) {
            return result;
        }
    }
    if (stream_writer_has_staged(stream_owner(stream))) {
        RETURN_IF_ERROR(commit_log(batch, fault));
    }
    RETURN_IF_ERROR(archive_put(
        archive, buffer->day, qres_buffer_view(&buffer->header), rows, fault));
    spend(stream, &stream->writer.queue);
    return QRES_OK;
}

/* ---- the batch ---------------------------------------------------------- */

bool stream_writer_has_staged(const struct stream *stream) {
    for (const struct stream *each = stream; each != NULL;
         each = each->next_part) {
        if (each->writer.staged != NULL) {
            return true;
        }
    }
    return false;
}

static void append_queues(struct stream *stream) {
    stream->writer.is_stalled = false;
    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        struct fault fault = {0};
        int result = QRES_OK;

        each->writer.is_locked_out = false;
        while (each->writer.queue != NULL && result == QRES_OK) {
            if (each->writer.queue->content == STREAM_JOURNAL) {
                result = append_journal(each, &fault);
            } else if (each->writer.queue->count == 0) { /* memory ran out */
                spend(each, &each->writer.queue);
            } else {
                result = each->writer.queue->is_series
                             ? append_series(each, &fault)
                             : append_table(each, &fault);
            }
        }
        if (fault.result != QRES_OK) {
            stream->writer.fault = fault;
            stream->writer.is_locked_out = each->writer.is_locked_out;
        } else if (result != QRES_OK) {
            stream->writer.is_stalled = true;
        }
    }
}

static void save_positions(struct stream *stream) {
    struct stream_writer *writer = &stream->writer;

    /* The positions then count the rows of no day file. */
    if (writer->must_close && writer->fault.result == QRES_OK &&
        !writer->is_stalled) {
        for (struct stream_archive *slot = writer->archives; slot != NULL;
             slot = slot->next) {
            archive_leave(&slot->archive);
        }
    }
    for (struct stream *each = stream;
         each != NULL && writer->fault.result == QRES_OK && !writer->is_stalled;
         each = each->next_part) {
        const struct stream_config *config = &each->config;

        if (config->checkpoint != NULL) {
            (void)config->checkpoint->commit(config->checkpoint_context,
                                             &writer->fault);
        }
    }
}

static void prepare_log(struct commit_batch *batch, const char *state) {
    struct fault ignored = {0}; /* batch->failure has it */

    batch->number++;
    batch->failure = (struct fault){0};
    if (commit_log(batch, &ignored) != QRES_OK || batch->log.path == NULL) {
        return;
    }
    if (shared_log_is_lost(&batch->log)) {
        checkpoint_deleted_log(state, &batch->log);
        batch->epoch++;
        batch->loss_number = batch->number;
    } else if (batch->must_release) {
        (void)shared_log_release(&batch->log, &batch->release, &batch->failure);
    }
    batch->must_release &= batch->failure.result != QRES_OK;
}

void stream_writer_commit(struct commit_batch *batch, const char *state) {
    struct fault ignored = {0}; /* batch->failure has it */

    prepare_log(batch, state);
    for (struct stream *stream = batch->streams; stream != NULL;
         stream = stream->turn.next_in_batch) {
        stream->writer.fault = (struct fault){0};
        append_queues(stream);
    }
    (void)commit_log(batch, &ignored);
    for (struct stream *stream = batch->streams; stream != NULL;
         stream = stream->turn.next_in_batch) {
        if (stream_writer_has_staged(stream)) {
            stream->writer.fault = batch->failure;
            stream->writer.is_locked_out = false;
        }
        save_positions(stream);
    }
}
