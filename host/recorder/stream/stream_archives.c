/*
 * stream_archives.c: the open day files of a stream.
 *
 * Module: recorder/stream. A stream normally has one open file for each kind of
 * content. While a device sends its backlog beside current rows, it has one for
 * each of those days.
 */
#include <stdlib.h>
#include <string.h>

#include "recorder_stream_private.h"
#include "wall_clock.h"

#define IDLE_MS 60000 /* after which another day's file is closed */

/* The day's own archive is 0 and a closed one 1; the others follow by age. */
static uint64_t rank(const struct stream_archive *slot, const char *day) {
    return slot->archive.path == NULL            ? 1
           : strcmp(slot->archive.day, day) == 0 ? 0
                                                 : slot->used_ms + 2;
}

static struct stream_archive *add_archive(struct stream *stream,
                                          enum stream_content content) {
    struct stream *owner = stream->table != NULL ? stream->table : stream;
    struct stream_archive *slot = malloc(sizeof *slot);

    if (slot != NULL) {
        *slot = (struct stream_archive){.next = owner->writer.archives,
                                        .stream = stream,
                                        .content = content};
        owner->writer.archives = slot;
    }
    return slot;
}

struct stream_archive *stream_archive_for(struct stream *stream,
                                          enum stream_content content,
                                          const char *day) {
    struct stream_archive *latest = NULL;
    struct stream_archive *other = NULL;
    size_t open_count = 0; /* of the other days */

    for (struct stream_archive *slot = stream_owner(stream)->writer.archives;
         slot != NULL; slot = slot->next) {
        if (slot->stream != stream || slot->content != content) {
        } else if (!slot->is_other_day) {
            latest = slot;
        } else {
            open_count += slot->archive.path != NULL;
            other = other == NULL || rank(slot, day) < rank(other, day) ? slot
                                                                        : other;
        }
    }
    if (latest == NULL) {
        return add_archive(stream, content);
    }
    /* When time moves forward, the earlier day is over. */
    if (content != STREAM_ROWS || rank(latest, day) == 0 ||
        (open_count == 0 && (latest->archive.path == NULL ||
                             strcmp(day, latest->archive.day) > 0))) {
        return latest;
    }
    if (other == NULL ||
        (rank(other, day) > 1 && open_count < STREAM_DAY_COUNT_MAX - 1)) {
        other = add_archive(stream, content);
    }
    if (other != NULL) {
        latest->is_other_day = true;
        other->is_other_day = false;
    }
    return other;
}

size_t stream_open_files(const struct stream *stream,
                         enum stream_content content,
                         struct stream_file files[STREAM_FILE_COUNT_MAX]) {
    const struct stream *owner = stream_owner(stream);
    size_t count = 0;

    if (stream->config.journal != NULL) {
        files[0] = (struct stream_file){STREAM_JOURNAL_FILE,
                                        stream->config.journal->message_count};
        return content == STREAM_ROWS;
    }
    for (const struct stream_archive *slot = owner->writer.archives;
         slot != NULL; slot = slot->next) {
        const struct archive *archive = &slot->archive;

        if (slot->content == content && archive->path != NULL &&
            slot->stream == (content == STREAM_ROWS ? owner : stream)) {
            files[count++] =
                (struct stream_file){strrchr(archive->path, '/') + 1,
                                     archive->coded + archive->waiting};
        }
    }
    if (content == STREAM_ROWS && stream->writer.has_claim) {
        files[count++] = (struct stream_file){
            STREAM_SERIES_FILE, stream->writer.claim.next_sequence};
    }
    return count;
}

void stream_compress(struct stream *stream) {
    for (struct stream_archive *slot = stream->writer.archives; slot != NULL;
         slot = slot->next) {
        struct fault fault = {0};

        if (slot->is_idle) {
            archive_end(&slot->archive);
        } else if (archive_is_due(&slot->archive) &&
                   archive_fold(&slot->archive, &fault) != QRES_OK) {
            stream->writer.fault = fault;
        }
    }
}

/* ---- on the event loop -------------------------------------------------- */

bool stream_collect_archives(struct stream *stream, uint64_t now_ms) {
    bool is_due = false;

    for (struct stream_archive *slot = stream->writer.archives; slot != NULL;
         slot = slot->next) {
        struct archive *archive = &slot->archive;
        struct stream_stats *stats = &slot->stream->stats;

        if (archive->passed.result != QRES_OK) {
            /* A remedy after the semicolon is for users of `qres append`. */
            hook_tell(stream->config.hook, "new-file",
                      slot->stream->config.name,
                      "closed this day's file, and recording continues in a "
                      "new one: %.*s",
                      (int)strcspn(archive->passed.reason, ";"),
                      archive->passed.reason);
            archive->passed = (struct fault){0};
        }
        if (slot->content == STREAM_ROWS) {
            stats->gain.before += archive->gain.before;
            stats->gain.after += archive->gain.after;
            stats->gain_rows += archive->gain_rows;
            archive->gain = (struct archive_gain){0, 0};
            archive->gain_rows = 0;
        }
        slot->is_idle = slot->is_other_day && archive->path != NULL &&
                        now_ms - slot->used_ms >= IDLE_MS / wall_clock_speed();
        is_due |= slot->is_idle || archive_is_due(archive);
    }
    return is_due;
}

void stream_release_files(struct stream *stream) {
    char day[ARCHIVE_DAY_SIZE];

    if (stream->table != NULL || stream->is_busy ||
        stream->writer.queue != NULL || stream_writer_has_staged(stream)) {
        return;
    }
    archive_day_of(wall_clock_s() - RETENTION_GRACE_S, day);
    for (struct stream_archive *slot = stream->writer.archives; slot != NULL;
         slot = slot->next) {
        archive_release(&slot->archive, day);
    }
}

static void close_archives(struct stream *stream, bool has_time) {
    struct stream_archive *slot;

    for (slot = stream->writer.archives; slot != NULL; slot = slot->next) {
        struct shared_log_writer *log = &stream->config.group->batch.log;

        /* Compression would take uncommitted rows, and miss a deleted log. */
        has_time &= log->staged_count == 0 && !shared_log_is_lost(log);
        if (has_time && slot->is_other_day) {
            archive_end(&slot->archive);
        }
        archive_leave(&slot->archive);
    }
    while ((slot = stream->writer.archives) != NULL) {
        if (has_time && archive_has_left(&slot->archive)) {
            archive_code_left(stream->config.state,
                              strrchr(slot->archive.folder, '/') + 1,
                              "9999-99-99");
        }
        stream->writer.archives = slot->next;
        archive_close(&slot->archive);
        free(slot);
    }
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
    close_archives(stream, has_time);
    if (writer->has_claim) {
        series_claim_close(&writer->claim);
        writer->has_claim = false;
    }
    row_buffer_free(writer->queue);
    row_buffer_free(writer->staged);
    row_buffer_free(stream->pending);
    row_buffer_free(stream->spare);
    writer->queue = writer->staged = stream->pending = stream->spare = NULL;
    monitor_free(&stream->monitor);
    series_index_free(&stream->series);
    recent_series_free(&stream->recent);
    row_numbering_reset(&stream->numbering);
    numbered_scope_reset(&writer->scope);
}
