/*
 * forward_retention.c: tells retention which files have unsent rows.
 *
 * Module: recorder/source. It reads the stored cursors, which may lag
 * behind the senders but are never ahead of the targets.
 */
#include <inttypes.h>

#include "recorder_source.h"
#include "segment_file.h"
#include "series_cursor.h"
#include "series_run.h"
#include "stream_catalog.h"

/* Zeroed for a queue of which nothing is known to be sent. */
static struct queue_mark find_mark(struct forwarder *forwarder,
                                   const char *stream, const char *file) {
    struct fault ignored = {0}; /* the sender reports it */
    uint32_t number;

    if (!forwarder->has_cursor) {
        forwarder->has_cursor = true;
        (void)forward_cursor_load(&forwarder->cursor, forwarder->set->state,
                                  forwarder->url, &ignored);
    }
    number = forward_cursor_find(&forwarder->cursor, stream, file);
    if (number == NAME_NONE) {
        return (struct queue_mark){0};
    }
    return forward_cursor_at(&forwarder->cursor, number)->mark;
}

static uint64_t count_in_day(struct queue_mark mark, const char *path) {
    struct fault ignored = {0};
    uint64_t end = mark.end;

    if ((mark.stamp == 0 || mark.stamp != forward_day_stamp(path)) &&
        archive_count(path, &end, &ignored) != QRES_OK) {
        return 1; /* it may become readable again */
    }
    return end < mark.position ? end : end - mark.position;
}

static bool count_unreadable(void *context, struct segment_reader *reader,
                             const struct fault *damage, uint64_t row_count) {
    (void)reader;
    (void)damage;
    *(uint64_t *)context += row_count;
    return true;
}

static uint64_t count_from(struct segment_reader *segment, uint64_t position) {
    uint64_t count = 0;
    const struct series_selection all = {.sources = {segment, 1, NULL},
                                         .range = ALL_TIME,
                                         .fields = &(struct name_table){0},
                                         .has_sequences = true,
                                         .is_for_storage = true,
                                         .on_damage = count_unreadable,
                                         .context = &count};
    const struct series_run *run;
    struct series_cursor *cursor;
    struct fault fault = {0};

    (void)series_cursor_open(&cursor, &all, &fault);
    while ((run = series_cursor_next(cursor)) != NULL) {
        for (size_t row = run->first; row < run->end; row++) {
            count += run_head(run, row).revision >= position;
        }
    }
    series_cursor_close(cursor);
    return fault.result == QRES_OK ? count : segment->summary.row_count;
}

/* The range of a segment also has the positions of other months. */
static uint64_t count_in_segment(uint64_t position,
                                 const struct catalog_file *file,
                                 bool is_exact) {
    bool is_begun = position > file->extent.first_sequence;
    uint64_t first = is_begun ? position : file->extent.first_sequence;
    uint64_t end = file->extent.end_sequence;
    uint64_t bound = first < end ? end - first : 0;
    uint64_t count = bound;
    struct segment_reader reader = {0};

    if (is_exact && bound != 0 &&
        segment_reader_open(&reader, strdup(file->path), SEGMENT_PINNED,
                            &(struct fault){0}) == QRES_OK) {
        count =
            is_begun ? count_from(&reader, position) : reader.summary.row_count;
    }
    segment_reader_free(&reader);
    return count < bound ? count : bound;
}

static bool is_needed(void *context, const char *stream,
                      const struct catalog_file *file, bool is_doomed) {
    struct forwarders *set = context;
    bool is_segment = catalog_is_segment(file);
    const char *queue =
        is_segment ? FORWARD_SERIES_QUEUE : strrchr(file->path, '/') + 1;
    bool has_unsent = false;

    for (size_t i = 0; i < set->count && stream_name_is_ordinary(stream); i++) {
        struct forwarder *forwarder = &set->list[i];
        struct queue_mark mark = find_mark(forwarder, stream, queue);

        forwarder->unsent_count =
            is_segment ? count_in_segment(mark.position, file, is_doomed)
                       : count_in_day(mark, file->path);
        has_unsent |= forwarder->unsent_count != 0;
    }
    return has_unsent;
}

static void on_deleted(void *context, uint64_t row_count) {
    struct forwarders *set = context;

    for (size_t i = 0; i < set->count; i++) {
        uint64_t unsent = set->list[i].unsent_count;

        set->list[i].deleted_count += unsent < row_count ? unsent : row_count;
    }
}

static void on_end(void *context) {
    struct forwarders *set = context;

    for (size_t i = 0; i < set->count; i++) {
        struct forwarder *forwarder = &set->list[i];

        if (forwarder->deleted_count != 0) {
            hook_tell(set->hook, "forward-dropped", set->site,
                      "retention deleted up to %" PRIu64
                      " rows that were not yet forwarded "
                      "to %.100s; raise keep-size or free some disk space",
                      forwarder->deleted_count, forwarder->url);
        }
        forwarder->total.dropped += forwarder->deleted_count;
        forwarder->deleted_count = 0;
        forwarder->has_cursor = false;
        forward_cursor_free(&forwarder->cursor);
    }
}

struct retention_guard forwarders_guard(struct forwarders *set) {
    return (struct retention_guard){is_needed, on_deleted, on_end, set};
}
