/*
 * row_inbox.c: receives rows and notices from InfluxQL statements.
 *
 * Module: recorder/daemon. Spec: spec/continuous.md 1. A sender waits for the
 * reply to each batch, which bounds the memory and leaves room for live input.
 */
#include "recorder_daemon_private.h"

#include <sys/types.h>
#include <unistd.h>

#include "listening.h"
#include "qres/fix.h"
#include "recorder_source.h"
#include "recorder_stream.h"
#include "row_delivery.h"

#define INBOX_BACKLOG 64
#define OWN_INBOX_PATH(inbox, prefix)                                          \
    STATE_PATH(INBOX_PATH, (inbox)->set->config.state, prefix, (long)getpid())

struct inbox_call {
    uv_pipe_t pipe;
    struct row_inbox *inbox;
    struct inbox_call *next;
    struct stream *stream; /* once it has the rows */
    struct stream_mark mark;
    bool awaits_sync; /* of the rows that were acknowledged early */
    size_t size;      /* received so far */
    uint8_t request[];
};

static void on_call_closed(uv_handle_t *pipe) {
    free(pipe->data);
}

static void end_call(struct inbox_call *call, enum inbox_reply reply,
                     const char *reason) {
    char text[sizeof(struct fault)];
    struct inbox_call **link = &call->inbox->calls;
    uv_buf_t buffer;

    (void)snprintf(text, sizeof text, "%c%s", (char)reply, reason);
    buffer = uv_buf_init(text, (unsigned)strlen(text));
    (void)uv_try_write((uv_stream_t *)&call->pipe, &buffer, 1);
    while (*link != call) {
        link = &(*link)->next;
    }
    *link = call->next;
    call->inbox->set->config.group->waiting_count -= call->awaits_sync;
    uv_close((uv_handle_t *)&call->pipe, on_call_closed);
}

/* ---- requests ----------------------------------------------------------- */

/* Testing the claim could make the worker fail just as it takes it. */
static bool is_writing_to(const struct stream *stream) {
    return stream->stats.durable[STREAM_ROWS] != 0 ||
           (stream->stats.read[STREAM_ROWS] != 0 && !stream->is_failing);
}

/* INBOX_DONE if this recorder has the claim of a stream, or should take it. */
static enum inbox_reply judge_claim(const struct inbox_call *call,
                                    const char *name) {
    const struct source_set *set = call->inbox->set;
    const struct source *source = source_set_find(set, name);

    if (set->is_closed) {
        return INBOX_DECLINED;
    }
    if (source != NULL && (source < set->sources + set->settings->count ||
                           is_writing_to(&source->stream))) {
        return INBOX_DONE;
    }
    if (call->request[0] != INBOX_CHILD_ROWS &&
        !settings_accept_measurements(set->settings)) {
        return INBOX_DECLINED;
    }
    return series_store_is_claimed(set->config.state, name) ? INBOX_CLAIMED
                                                            : INBOX_DONE;
}

/* A read position would count restored rows as lines of its file. */
static struct stream *find_restored_stream(struct source_set *set,
                                           const char *name,
                                           struct fault *fault) {
    struct source *source = source_set_find(set, name);

    if (source == NULL || source >= set->sources + set->settings->count) {
        return source_set_named(set, name, fault);
    }
    if (source->stream.config.checkpoint != NULL) {
        (void)fault_set(fault, QRES_E_DATA,
                        "its rows with tags come from a followed file; stop "
                        "the recorder first");
        return NULL;
    }
    return &source->stream;
}

/* The result of a query has the tags of an entity, but does not replace it. */
static int put_derived(struct stream *stream, const struct row_batch *batch) {
    struct behaviour_table *table = stream->monitor.silence.behaviours;
    int result;

    if (table == NULL) {
        return QRES_E_MEMORY;
    }
    table->is_deriving = true;
    result = stream_put_batch(stream, batch, qres_cell_of(""));
    table->is_deriving = false;
    return result;
}

static int buffer_call(struct inbox_call *call, const char *name,
                       const struct row_batch *batch, struct fault *fault) {
    bool is_restore = call->request[0] == INBOX_RESTORED_ROWS;
    struct stream *stream =
        (is_restore ? find_restored_stream : source_set_named)(call->inbox->set,
                                                               name, fault);

    if (stream == NULL) {
        return fault->result;
    }
    if (stream->is_failing) {
        return fault_set(fault, QRES_E_IO, "%s", stream->failure.reason);
    }
    RETURN_IF_ERROR(fault_code(fault, is_restore
                                          ? stream_put_restored(stream, batch)
                                          : put_derived(stream, batch)));
    call->stream = stream;
    call->mark = stream_mark_input(stream);
    stream_flush(stream);
    return QRES_OK;
}

static void take_call_rows(struct inbox_call *call) {
    const struct qres_cell body = {call->request + INBOX_HEAD_SIZE,
                                   call->size - INBOX_HEAD_SIZE};
    const char *name = (const char *)body.text;
    struct row_batch batch = {0};
    struct fault fault = {0};
    enum inbox_reply reply;

    if (!qres_cell_has(body, 0) || !stream_name_is_stored(name) ||
        row_batch_decode(qres_cell_after(body, strlen(name) + 1), row_batch_put,
                         &batch, &fault) != QRES_OK ||
        batch.block.row_count == 0) {
        end_call(call, INBOX_FAILED,
                 "the recorder cannot decode the rows; restart it after an "
                 "upgrade");
    } else if ((reply = judge_claim(call, name)) != INBOX_DONE) {
        end_call(call, reply, "");
    } else if (buffer_call(call, name, &batch, &fault) != QRES_OK) {
        end_call(call,
                 fault.result == QRES_E_DATA ? INBOX_REFUSED : INBOX_FAILED,
                 fault.reason);
    }
    row_batch_free(&batch);
}

/* Meanwhile no more rows are acknowledged early, so the wait ends. */
static void sync_acknowledged(struct inbox_call *call) {
    struct group_commit *group = call->inbox->set->config.group;
    struct fault fault = {0};
    int result =
        group_commit_check_acknowledged(group, !call->awaits_sync, &fault);

    group->waiting_count += !call->awaits_sync;
    call->awaits_sync = true;
    if (result != QRES_E_STATE) {
        end_call(call, result == QRES_OK ? INBOX_DONE : INBOX_FAILED,
                 fault.reason);
    }
}

static void advance_call(struct inbox_call *call) {
    struct source_set *set = call->inbox->set;

    if (call->request[0] == INBOX_NOTICE) {
        source_deletes_refresh(set);
        if (set->config.hook->on_notice != NULL) {
            set->config.hook->on_notice(set->config.hook->context);
        }
        end_call(call, INBOX_DONE, "");
    } else if (call->request[0] == INBOX_SYNC) {
        sync_acknowledged(call);
    } else if (call->stream == NULL) {
        if (set->is_closed ||
            !(set->config.group->is_crowded || source_set_is_full(set))) {
            take_call_rows(call);
        }
    } else if (stream_has_synced(call->stream, call->mark)) {
        end_call(call, INBOX_DONE, "");
    } else if (call->stream->is_failing) {
        end_call(call, INBOX_FAILED, call->stream->failure.reason);
    }
}

/* It runs in each iteration of the loop, after reads and after commits. */
static void on_inbox_check(uv_check_t *check) {
    struct row_inbox *inbox = check->data;

    for (struct inbox_call *call = inbox->calls, *next; call != NULL;
         call = next) {
        next = call->next;
        if (call->size >= INBOX_HEAD_SIZE &&
            call->size - INBOX_HEAD_SIZE >= qres_load32(call->request + 1)) {
            advance_call(call);
        }
    }
    if (inbox->calls == NULL) {
        (void)uv_check_stop(check);
    }
}

/* ---- connections -------------------------------------------------------- */

static void on_call_room(uv_handle_t *pipe, size_t size, uv_buf_t *room) {
    struct inbox_call *call = pipe->data;

    (void)size;
    *room =
        uv_buf_init((char *)call->request + call->size,
                    (unsigned)(INBOX_HEAD_SIZE + INBOX_BODY_MAX - call->size));
}

static void on_call_read(uv_stream_t *pipe, ssize_t size,
                         const uv_buf_t *room) {
    struct inbox_call *call = pipe->data;

    (void)room;
    if (size < 0) {
        end_call(call, INBOX_FAILED, "the request is truncated or too large");
    } else {
        call->size += (size_t)size;
    }
}

static void on_inbox_call(uv_stream_t *socket, int status) {
    struct row_inbox *inbox = socket->data;
    /* Pages that a small request leaves untouched take no memory. */
    struct inbox_call *call =
        status != 0 ? NULL
                    : malloc(sizeof *call + INBOX_HEAD_SIZE + INBOX_BODY_MAX);

    if (call == NULL) {
        return;
    }
    *call = (struct inbox_call){.inbox = inbox, .next = inbox->calls};
    inbox->calls = call;
    (void)uv_pipe_init(socket->loop, &call->pipe, 0);
    call->pipe.data = call;
    if (uv_accept(socket, (uv_stream_t *)&call->pipe) != 0 ||
        uv_read_start((uv_stream_t *)&call->pipe, on_call_room, on_call_read) !=
            0) {
        end_call(call, INBOX_DECLINED, "");
    }
    (void)uv_check_start(&inbox->check, on_inbox_check);
}

static int listen_for_calls(struct row_inbox *inbox, uv_pipe_t *socket,
                            const char *prefix) {
    int result = listening_local(socket, OWN_INBOX_PATH(inbox, prefix));

    socket->data = inbox;
    return result != 0
               ? result
               : uv_listen((uv_stream_t *)socket, INBOX_BACKLOG, on_inbox_call);
}

void row_inbox_open(struct row_inbox *inbox, struct source_set *set) {
    int result;

    inbox->set = set;
    (void)uv_pipe_init(set->config.hook->loop, &inbox->socket, 0);
    (void)uv_pipe_init(set->config.hook->loop, &inbox->early_socket, 0);
    (void)uv_check_init(set->config.hook->loop, &inbox->check);
    inbox->check.data = inbox;
    result = listen_for_calls(inbox, &inbox->socket, INBOX_PREFIX);
    if (result != 0 && settings_accept_measurements(set->settings)) {
        news("cannot create a socket in %s/run: %s; SELECT INTO cannot write "
             "to the streams of this recorder",
             set->config.state, uv_strerror(result));
    }
    if (!settings_acknowledge_early(set->settings)) {
        return;
    }
    /* Without this socket, a deletion would miss acknowledged rows. */
    result = listen_for_calls(inbox, &inbox->early_socket, INBOX_EARLY_PREFIX);
    set->config.group->acknowledges_early = result == 0;
    if (result != 0) {
        news("cannot create a socket in %s/run: %s; HTTP writes wait for "
             "their sync despite acknowledge = early",
             set->config.state, uv_strerror(result));
    }
}

void row_inbox_close(struct row_inbox *inbox) {
    if (inbox->set == NULL) {
        return;
    }
    while (inbox->calls != NULL) {
        /* Restored rows may be stored already, and must not be sent again. */
        bool is_taken = inbox->calls->stream != NULL &&
                        inbox->calls->request[0] == INBOX_RESTORED_ROWS;

        end_call(inbox->calls, is_taken ? INBOX_FAILED : INBOX_DECLINED,
                 is_taken ? "the recorder has stopped" : "");
    }
    (void)unlink(OWN_INBOX_PATH(inbox, INBOX_PREFIX));
    (void)unlink(OWN_INBOX_PATH(inbox, INBOX_EARLY_PREFIX));
    uv_close((uv_handle_t *)&inbox->early_socket, NULL);
    uv_close((uv_handle_t *)&inbox->socket, NULL);
    uv_close((uv_handle_t *)&inbox->check, NULL);
}
