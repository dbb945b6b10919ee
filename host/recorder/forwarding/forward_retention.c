/*
 * forward_retention.c: tells retention which files have unsent rows.
 *
 * Module: recorder/forwarding. It reads the stored cursors, which may lag
 * behind the senders but are never ahead of the targets.
 */
#include <inttypes.h>

#include "forwarders.h"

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

static uint64_t count_in_segment(struct queue_mark mark,
                                 const struct segment *segment) {
    uint64_t first = mark.position > segment->first_sequence
                         ? mark.position
                         : segment->first_sequence;

    return first < segment->end_sequence ? segment->end_sequence - first : 0;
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

static bool is_needed(void *context, const char *path,
                      const struct segment *segment) {
    struct forwarders *set = context;
    const char *name = path + strlen(set->state) + strlen("/archive/");
    char stream[STREAM_NAME_SIZE];
    bool has_unsent = false;

    (void)snprintf(stream, sizeof stream, "%.*s", (int)strcspn(name, "/"),
                   name);
    for (size_t i = 0; i < set->count && !stream_name_is_internal(stream);
         i++) {
        struct forwarder *forwarder = &set->list[i];

        forwarder->unsent_count =
            segment != NULL ? count_in_segment(find_mark(forwarder, stream,
                                                         FORWARD_SERIES_QUEUE),
                                               segment)
                            : count_in_day(find_mark(forwarder, stream,
                                                     strrchr(path, '/') + 1),
                                           path);
        has_unsent |= forwarder->unsent_count != 0;
    }
    return has_unsent;
}

static void on_deleted(void *context) {
    struct forwarders *set = context;

    for (size_t i = 0; i < set->count; i++) {
        set->list[i].deleted_count += set->list[i].unsent_count;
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
