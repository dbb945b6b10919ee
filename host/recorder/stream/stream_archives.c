/*
 * stream_archives.c: the open day files of a stream.
 *
 * Module: recorder/stream. A stream normally has one open file for each kind of
 * content. While a device sends its backlog beside current rows, it has one for
 * each of those days.
 */
#include <stdlib.h>
#include <string.h>

#include "retention.h"
#include "row_buffer.h"
#include "stream_writer.h"
#include "uplink_journal.h"
#include "wall_clock.h"

#define IDLE_MS 60000 /* after which another day's file is closed */

struct stream_archive *stream_archive_at(struct stream *stream, size_t index) {
    struct stream_writer *writer = &stream->writer;

    if (index < STREAM_CONTENT_COUNT) {
        return &writer->archives[index];
    }
    index -= STREAM_CONTENT_COUNT;
    return writer->more_days != NULL && index < STREAM_DAY_COUNT_MAX - 1
               ? &writer->more_days[index]
               : NULL;
}

static enum stream_content content_at(size_t index) {
    return index < STREAM_CONTENT_COUNT ? (enum stream_content)index
                                        : STREAM_ROWS;
}

/* A closed archive comes first, then the one that was idle longest. */
static uint64_t rank(const struct stream_archive *slot) {
    return slot->archive.path == NULL ? 0 : slot->used_ms + 1;
}

static struct stream_archive *find_day(struct stream *stream, const char *day) {
    struct stream_writer *writer = &stream->writer;
    struct stream_archive *latest = writer->latest;
    struct stream_archive *spare = NULL;
    struct stream_archive *slot;
    bool has_others = false;

    for (size_t i = 0; (slot = stream_archive_at(stream, i)) != NULL; i++) {
        bool is_open = slot->archive.path != NULL;

        if (content_at(i) != STREAM_ROWS) {
            continue;
        }
        if (is_open && strcmp(slot->archive.day, day) == 0) {
            return slot;
        }
        if (slot != latest) {
            has_others |= is_open;
            spare = spare == NULL || rank(slot) < rank(spare) ? slot : spare;
        }
    }
    /* When time moves forward, the earlier day is over. */
    if (latest->archive.path == NULL ||
        (!has_others && strcmp(day, latest->archive.day) > 0)) {
        return latest;
    }
    if (spare == NULL) {
        writer->more_days = calloc(STREAM_DAY_COUNT_MAX - 1, sizeof *spare);
        spare = writer->more_days;
    }
    return spare != NULL ? spare : latest;
}

struct stream_archive *stream_archive_for(struct stream *stream,
                                          enum stream_content content,
                                          const char *day) {
    struct stream_writer *writer = &stream->writer;

    if (content != STREAM_ROWS) {
        return &writer->archives[content];
    }
    writer->latest = writer->latest == NULL ? &writer->archives[STREAM_ROWS]
                                            : find_day(stream, day);
    return writer->latest;
}

static size_t add_file(const struct archive *archive, struct stream_file *files,
                       size_t count) {
    if (archive->path == NULL) {
        return count;
    }
    files[count] = (struct stream_file){strrchr(archive->path, '/') + 1,
                                        archive->coded + archive->waiting};
    return count + 1;
}

size_t stream_open_files(const struct stream *stream,
                         enum stream_content content,
                         struct stream_file files[STREAM_FILE_COUNT_MAX]) {
    const struct stream_writer *table = &stream_owner(stream)->writer;
    size_t count;

    if (stream->config.journal != NULL) {
        files[0] = (struct stream_file){STREAM_JOURNAL_FILE,
                                        stream->config.journal->message_count};
        return content == STREAM_ROWS;
    }
    if (content != STREAM_ROWS) {
        return add_file(&stream->writer.archives[content].archive, files, 0);
    }
    count = add_file(&table->archives[STREAM_ROWS].archive, files, 0);
    for (size_t i = 0; table->more_days != NULL && i < STREAM_DAY_COUNT_MAX - 1;
         i++) {
        count = add_file(&table->more_days[i].archive, files, count);
    }
    if (stream->writer.has_claim) {
        files[count++] = (struct stream_file){
            STREAM_SERIES_FILE, stream->writer.claim.next_sequence};
    }
    return count;
}

/* ---- upkeep ------------------------------------------------------------- */

static bool is_other_day(const struct stream *stream, size_t index,
                         const struct stream_archive *slot) {
    return content_at(index) == STREAM_ROWS && slot != stream->writer.latest &&
           slot->archive.path != NULL;
}

static bool is_idle(const struct stream *stream, size_t index,
                    const struct stream_archive *slot, uint64_t now_ms) {
    return is_other_day(stream, index, slot) &&
           now_ms - slot->used_ms >= IDLE_MS / wall_clock_speed();
}

bool stream_needs_upkeep(struct stream *stream, uint64_t now_ms) {
    const struct stream_archive *slot;

    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        for (size_t i = 0; (slot = stream_archive_at(each, i)) != NULL; i++) {
            if (archive_is_due(&slot->archive) ||
                is_idle(each, i, slot, now_ms)) {
                return true;
            }
        }
    }
    return false;
}

bool stream_has_logged_rows(struct stream *stream) {
    const struct stream_archive *slot;

    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        for (size_t i = 0; (slot = stream_archive_at(each, i)) != NULL; i++) {
            if (slot->archive.logged.size != 0) {
                return true;
            }
        }
    }
    return false;
}

int stream_upkeep(struct stream *stream, uint64_t now_ms, bool checkpoints,
                  struct fault *fault) {
    struct stream_archive *slot;

    for (struct stream *each = stream; each != NULL; each = each->next_part) {
        for (size_t i = 0; (slot = stream_archive_at(each, i)) != NULL; i++) {
            struct fault other = {0};

            if (is_idle(each, i, slot, now_ms)) {
                (void)archive_end(&slot->archive, &other);
            } else if (archive_is_due(&slot->archive)) {
                (void)archive_fold(&slot->archive, &other);
            } else if (checkpoints) {
                (void)archive_checkpoint(&slot->archive, &other);
            }
            *fault = other.result != QRES_OK ? other : *fault;
        }
    }
    return fault->result;
}

/* ---- on the event loop -------------------------------------------------- */

void stream_release_files(struct stream *stream) {
    char day[ARCHIVE_DAY_SIZE];
    struct stream_archive *slot;

    if (stream_owner(stream)->is_busy || stream->writer.queue != NULL) {
        return;
    }
    archive_day_of(wall_clock_s() - RETENTION_GRACE_S, day);
    for (size_t i = 0; (slot = stream_archive_at(stream, i)) != NULL; i++) {
        archive_release(&slot->archive, day);
    }
}

static void close_archives(struct stream *stream, bool has_time) {
    const struct stream_config *config = &stream->config;
    bool has_left[STREAM_CONTENT_COUNT] = {false};
    struct stream_archive *slot;

    for (size_t i = 0; (slot = stream_archive_at(stream, i)) != NULL; i++) {
        struct fault ignored = {0}; /* the log keeps the rows */

        /* Rows of a failed commit must not overtake those of other files. */
        if (stream->writer.staged != NULL) {
        } else if (has_time && is_other_day(stream, i, slot)) {
            (void)archive_end(&slot->archive, &ignored);
        } else {
            (void)archive_checkpoint(&slot->archive, &ignored);
        }
        if (slot->archive.logged.size != 0) {
            config->group->has_unsaved_rows = true;
        }
        has_left[content_at(i)] |= archive_has_left(&slot->archive);
        archive_close(&slot->archive);
    }
    for (unsigned i = 0; i < STREAM_CONTENT_COUNT && has_time; i++) {
        char name[STREAM_NAME_SIZE];

        if (has_left[i]) {
            stream_archive_name(config->name, i, name);
            archive_code_left(config->state, name);
        }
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
    free(writer->more_days);
    writer->more_days = writer->latest = NULL;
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
    row_numbering_reset(&stream->numbering);
    numbered_scope_reset(&writer->scope);
}
