/*
 * follow_source.c: reads the file, FIFO or serial port that a path leads to.
 *
 * Module: recorder/source. What the path leads to can change while the recorder
 * runs, so one source type covers regular files and devices.
 */
#include <unistd.h>

#include "recorder_source_private.h"

static int open_follow(struct source *source) {
    struct follow *follow = source->state;
    struct stream *stream = &source->stream;

    follow->source = source;
    follow->fd = -1;
    follow->lock = -1;
    source->is_replayable = true;
    stream->is_history = true;
    if (!stream->config.is_test) {
        source->lines.come_again = true;
        stream->is_recovering = true;
        stream->config.is_ordered = true; /* a position counts rows */
        stream->config.checkpoint = &follow_checkpoint_calls;
        stream->config.checkpoint_context = follow;
    }
    return 0;
}

static void poll_follow(struct source *source) {
    struct follow *follow = source->state;
    const struct stream *stream = &source->stream;

    follow->is_caught_up |= !stream->is_history && stream->upstream_size == 0 &&
                            stream_is_flushed(stream_owner(stream));
    /* Such a worker has the position that a first file would reset. */
    if (!follow->has_read &&
        (stream->table != NULL || source->uplinks != NULL) &&
        stream_owner(stream)->is_busy) {
        return;
    }
    if (stream->config.is_test || follow_checkpoint_resume(follow)) {
        followed_file_poll(follow);
    }
}

static void pause_follow(struct source *source, bool is_paused) {
    struct follow *follow = source->state;

    device_pause(&follow->port, is_paused);
}

static void close_follow(struct source *source) {
    struct follow *follow = source->state;

    device_close(&follow->port);
    source->stream.is_recovering = false;
}

static void release_follow(struct source *source) {
    struct follow *follow = source->state;

    if (follow->fd >= 0) {
        (void)close(follow->fd);
    }
    if (follow->lock >= 0) {
        (void)close(follow->lock);
    }
    position_free(&follow->checkpoint.saved);
    position_free(&follow->checkpoint.next);
    line_marks_free(&follow->marks);
}

static bool read_backlog(struct source *source) {
    if (!source->stream.has_backlog || stream_is_full(&source->stream)) {
        return false;
    }
    followed_file_read(source->state);
    return true;
}

static bool is_behind(const struct source *source) {
    const struct follow *follow = source->state;

    return follow->fd >= 0 && !follow->is_caught_up && !follow->hold.is_on;
}

/* A file without a row need never get one, whereas a device will send some. */
static bool is_exhausted(struct source *source) {
    const struct follow *follow = source->state;
    bool is_at_end = !source->stream.is_history;

    if (follow->port.device != NULL) {
        return false;
    }
    if (is_at_end) {
        source_end_line(source);
    }
    return is_at_end || follow->is_missing || source->read_error != 0;
}

static bool can_restart(const struct source *source) {
    const struct follow *follow = source->state;

    if (follow->port.device != NULL) {
        news("cannot reload the configuration, as data from %s would be lost; "
             "restart qresd to apply it",
             source->place);
    }
    return follow->port.device == NULL;
}

const struct source_type follow_source = {
    .key = "follow",
    .has_place = true,
    .state_size = sizeof(struct follow),
    .open = open_follow,
    .poll = poll_follow,
    .pause = pause_follow,
    .close = close_follow,
    .release = release_follow,
    .read_backlog = read_backlog,
    .is_behind = is_behind,
    .is_exhausted = is_exhausted,
    .can_restart = can_restart,
};
