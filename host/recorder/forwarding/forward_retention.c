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

static void close_segment(struct forwarders *set) {
    segment_reader_free(&set->segment);
    set->segment = (struct segment_reader){0};
}

/* It is kept open, so that its rows can be counted once it is deleted. */
static void open_segment(struct forwarders *set, const char *path,
                         const struct segment *segment) {
    struct fault ignored = {0};

    set->first_sequence = segment->first_sequence;
    if (segment_reader_open_path(&set->segment, strdup(path), true, &ignored) !=
        QRES_OK) {
        close_segment(set);
    }
}

static bool is_needed(void *context, const char *path,
                      const struct segment *segment) {
    struct forwarders *set = context;
    const char *name = path + strlen(set->state) + strlen("/archive/");
    char stream[STREAM_NAME_SIZE];
    bool has_unsent = false;

    close_segment(set);
    (void)snprintf(stream, sizeof stream, "%.*s", (int)strcspn(name, "/"),
                   name);
    for (size_t i = 0; i < set->count && !stream_name_is_internal(stream);
         i++) {
        struct forwarder *forwarder = &set->list[i];
        struct queue_mark mark = find_mark(
            forwarder, stream,
            segment != NULL ? FORWARD_SERIES_QUEUE : strrchr(path, '/') + 1);

        forwarder->position = mark.position;
        forwarder->unsent_count = segment != NULL
                                      ? count_in_segment(mark, segment)
                                      : count_in_day(mark, path);
        has_unsent |= forwarder->unsent_count != 0;
    }
    if (has_unsent && segment != NULL) {
        open_segment(set, path, segment);
    }
    return has_unsent;
}

struct unsent_rows {
    uint64_t position;
    uint64_t last; /* the revision that was counted last; rows come in pieces */
    uint64_t count;
};

static bool count_row(void *context, const struct series_row *head) {
    struct unsent_rows *unsent = context;

    unsent->count +=
        head->revision >= unsent->position && head->revision != unsent->last;
    unsent->last = head->revision;
    return false;
}

/* The range of a segment also has the positions of other months. */
static uint64_t count_deleted(struct forwarders *set,
                              const struct forwarder *forwarder) {
    const struct segment_summary *summary = &set->segment.summary;
    const struct group_summary *groups = (const void *)summary->groups.data;
    struct unsent_rows unsent = {forwarder->position, UINT64_MAX, 0};
    const struct segment_selection selection = {
        .numbers = &summary->fields, .keeps = count_row, .context = &unsent};
    struct row_set none = {0};

    if (set->segment.path == NULL || forwarder->unsent_count == 0) {
        return forwarder->unsent_count;
    }
    if (forwarder->position <= set->first_sequence) {
        unsent.count = summary->row_count;
    }
    for (size_t i = 0; forwarder->position > set->first_sequence &&
                       i < summary->groups.size / sizeof *groups;
         i++) {
        struct fault ignored = {0};

        if (segment_reader_group(&set->segment, &groups[i], &selection, &none,
                                 &ignored) != QRES_OK) {
            unsent.count += groups[i].row_count;
        }
    }
    row_set_free(&none);
    return unsent.count < forwarder->unsent_count ? unsent.count
                                                  : forwarder->unsent_count;
}

static void on_deleted(void *context) {
    struct forwarders *set = context;

    for (size_t i = 0; i < set->count; i++) {
        set->list[i].deleted_count += count_deleted(set, &set->list[i]);
    }
    close_segment(set);
}

static void on_end(void *context) {
    struct forwarders *set = context;

    close_segment(set);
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
