/*
 * forward_receiver.c: stores the batches of other recorders exactly once.
 *
 * Module: recorder/source. Spec: spec/forwarding.md 2 and 4.
 */
#include "recorder_source_private.h"

#include <inttypes.h>
#include <stdlib.h>

#include "replica_forward.h"
#include "row_batch.h"
#include "wall_clock.h"

#define LOG_INTERVAL_S  60
#define WARN_INTERVAL_S 3600
#define SYNC_TIMEOUT_MS 20000

struct pending_reply {
    struct pending_reply *next;
    struct reply_route route; /* without `send` once it is cancelled */
    char site[FORWARD_SITE_SIZE];
    uint8_t mac[FORWARD_MAC_SIZE];
    uint64_t position;
    struct stream *stream;
    uint64_t row_count; /* of the stream that must be durable */
    uint64_t deadline_ms;
};

/* ---- replies ------------------------------------------------------------ */

static void send_reply(const struct pending_reply *pending,
                       enum forward_status status, const char *text) {
    const struct reply_route *route = &pending->route;
    struct forward_reply reply = {
        .status = status,
        .position = status == FORWARD_ACCEPTED ? pending->position : 0};
    uint8_t bytes[FORWARD_REPLY_SIZE_MAX];
    size_t size;

    forward_copy_text(qres_cell_of(text), reply.text);
    size = forward_reply_write(&reply, &route->key, pending->mac, bytes);
    if (route->send != NULL) {
        route->send(route->context, pending->site,
                    (struct qres_cell){bytes, size});
    }
}

/* Returns whether it has replied. */
static bool settle(const struct pending_reply *pending, uint64_t now_ms) {
    const struct stream *stream = pending->stream;

    if (stream->stats.durable[STREAM_ROWS] >= pending->row_count) {
        send_reply(pending, FORWARD_ACCEPTED, "");
    } else if (stream->is_failing) {
        send_reply(pending, FORWARD_UNAVAILABLE, stream->failure.reason);
    } else if (now_ms >= pending->deadline_ms) {
        send_reply(pending, FORWARD_UNAVAILABLE,
                   "the receiver has not synced the rows yet");
    } else {
        return false;
    }
    return true;
}

/* A reply may let the next request in, which then adds to the list. */
static void settle_all(struct forward_receiver *receiver, uint64_t now_ms) {
    struct pending_reply *rest = receiver->pending;

    receiver->pending = NULL;
    while (rest != NULL) {
        struct pending_reply *pending = rest;

        rest = pending->next;
        if (settle(pending, now_ms)) {
            free(pending);
        } else {
            pending->next = receiver->pending;
            receiver->pending = pending;
        }
    }
}

/* It runs in each iteration of the loop, after the results of a commit. */
static void on_check(uv_check_t *check) {
    settle_all(check->data, uv_now(check->loop));
}

void forward_receiver_cancel(void *pending) {
    ((struct pending_reply *)pending)->route.send = NULL;
}

void forward_receiver_refuse(struct forward_receiver *receiver,
                             const char *site, const char *reason) {
    receiver->refused_count++;
    if (news_is_due(&receiver->logged_s, LOG_INTERVAL_S)) {
        news("refused a forwarding request%s%s (%" PRIu64 " so far): %s",
             site[0] != '\0' ? " from site " : "", site,
             receiver->refused_count, reason);
    }
}

/* ---- sites -------------------------------------------------------------- */

/* NULL if there is no room for another. */
static struct receiver_site *find_site(struct forward_receiver *receiver,
                                       const char *name) {
    static const struct receiver_site empty;
    struct name_table *names = &receiver->site_names;
    uint32_t number = name_table_find(names, qres_cell_of(name));

    if (number == NAME_NONE && names->count < RECEIVER_SITES_MAX &&
        ARRAY_PUSH(&receiver->sites, empty) == QRES_OK) {
        number = name_table_add(names, qres_cell_of(name));
    }
    return number == NAME_NONE ? NULL : forward_receiver_site(receiver, number);
}

/* A restart ends a session for good, so one that returns is another sender. */
static void count_rows(struct forward_receiver *receiver,
                       const struct forward_request *request,
                       uint64_t row_count) {
    struct receiver_site *site = find_site(receiver, request->site);

    if (site == NULL) {
        return;
    }
    site->row_count += row_count;
    site->stored_s = wall_clock_s();
    if (request->session == site->sessions[0]) {
        return;
    }
    if (request->session == site->sessions[1] &&
        news_is_due(&site->warned_s, WARN_INTERVAL_S)) {
        hook_tell(
            receiver->set->config.hook, "duplicate-site", request->site,
            "two senders use this site name, so their rows merge if tags and "
            "time are equal; give each recorder its own site");
    }
    site->sessions[1] = site->sessions[0];
    site->sessions[0] = request->session;
}

/* ---- batches ------------------------------------------------------------ */

static int add_receipt(struct forward_receiver *receiver,
                       struct forward_receipt receipt) {
    return forward_receipts_add(
        &receiver->receipts, (struct qres_cell){receipt.bytes, sizeof receipt});
}

/* Creates the entry of an epoch, so that its update cannot fail. */
static int reserve_receipt(struct forward_receiver *receiver,
                           struct forward_request request) {
    request.end = 0;
    return add_receipt(receiver, forward_receipt_of(&request, wall_clock_s()));
}

/* Unlike max-series, which only limits the checks, a quota holds rows back. */
static int check_quota(struct stream *stream, const struct row_batch *batch,
                       struct fault *fault) {
    const struct series_budget *quota = stream->config.budget->writer;
    struct series_trial trial;
    int result;

    if (quota == NULL || quota->max == UINT32_MAX) {
        return QRES_OK;
    }
    series_trial_begin(&trial, stream);
    trial.budget.max = UINT32_MAX;
    result = row_batch_visit(batch, series_trial_put, &trial, fault);
    series_index_free(&trial.added);
    return result;
}

static int store_rows(struct forward_receiver *receiver,
                      const struct forward_request *request,
                      const struct forward_receipt *receipt,
                      struct stream *stream, struct fault *fault) {
    struct row_batch batch = {0};
    struct forward_rows rows = {.fields = {0}};
    int result = forward_batch_decode(request->rows, &rows);

    if (result == QRES_E_DATA) {
        result =
            fault_set(fault, result, "the rows of the batch are malformed");
    } else if (result == QRES_OK) {
        result = forward_rows_batch(&rows, request->site, &batch, fault);
    }
    if (result == QRES_OK) {
        result = check_quota(stream, &batch, fault);
    }
    if (result == QRES_OK) {
        result = reserve_receipt(receiver, *request);
    }
    if (result == QRES_OK) {
        result = stream_put_batch(
            stream, &batch,
            (struct qres_cell){receipt->bytes, sizeof *receipt});
    }
    if (result == QRES_OK) {
        count_rows(receiver, request, rows.set.rows.count);
        result = add_receipt(receiver, *receipt);
    }
    forward_rows_free(&rows);
    row_batch_free(&batch);
    return fault_code(fault, result);
}

static void check_refused_rows(struct source_set *set,
                               const struct forward_request *request) {
    struct row_batch batch = {0};
    struct forward_rows rows = {.fields = {0}};
    struct fault ignored = {0};

    if (set->refused[0] != '\0' &&
        forward_batch_decode(request->rows, &rows) == QRES_OK &&
        forward_rows_batch(&rows, request->site, &batch, &ignored) == QRES_OK) {
        (void)row_batch_visit(&batch, source_set_check_refused, set, &ignored);
    }
    forward_rows_free(&rows);
    row_batch_free(&batch);
}

static int load_receipts(struct forward_receiver *receiver,
                         struct fault *fault) {
    if (!receiver->has_receipts) {
        receiver->has_receipts =
            forward_receipts_load(&receiver->receipts,
                                  receiver->set->config.state,
                                  fault) == QRES_OK;
    }
    return fault->result;
}

/* Sets the stream and the position of the reply. */
static int take_batch(struct forward_receiver *receiver,
                      const struct forward_request *request,
                      struct pending_reply *reply, struct fault *fault) {
    const struct forward_receipt receipt =
        forward_receipt_of(request, wall_clock_s());

    if (load_receipts(receiver, fault) != QRES_OK) {
        return QRES_E_IO;
    }
    if (!scope_has_measurement(reply->route.scope, request->measurement)) {
        return fault_set(fault, QRES_E_STATE,
                         "the token does not cover the stream %.*s; use one "
                         "that does, or stop forwarding that stream",
                         (int)(request->measurement.size < 80
                                   ? request->measurement.size
                                   : 80),
                         (const char *)request->measurement.text);
    }
    receiver->set->row_width = 1;
    reply->stream = source_set_stream(receiver->set, NULL, reply->route.writer,
                                      request->measurement, fault);
    if (reply->stream == NULL) {
        check_refused_rows(receiver->set, request);
        return fault->result != QRES_OK ? fault->result : QRES_E_STATE;
    }
    ((struct source *)reply->stream->config.context)->last_input = "receive";
    reply->position = forward_receipts_position(&receiver->receipts, &receipt);
    if (request->first < reply->position) {
        receiver->duplicate_count++;
        return QRES_OK;
    }
    if (reply->stream->is_failing || source_set_is_full(receiver->set)) {
        return fault_set(fault, QRES_E_IO, "the receiver cannot store rows: %s",
                         reply->stream->is_failing
                             ? reply->stream->failure.reason
                             : "too many are waiting for its disk");
    }
    reply->position = request->end;
    return store_rows(receiver, request, &receipt, reply->stream, fault);
}

static struct pending_reply *await_sync(struct forward_receiver *receiver,
                                        const struct pending_reply *reply) {
    struct pending_reply *pending = malloc(sizeof *pending);

    if (pending == NULL) {
        send_reply(reply, FORWARD_UNAVAILABLE, "the receiver is out of memory");
        return NULL;
    }
    *pending = *reply;
    pending->row_count = reply->stream->stats.read[STREAM_ROWS];
    pending->deadline_ms = uv_now(receiver->check.loop) + SYNC_TIMEOUT_MS;
    pending->next = receiver->pending;
    receiver->pending = pending;
    stream_flush(reply->stream);
    return pending;
}

struct pending_reply *
forward_receiver_take(struct forward_receiver *receiver,
                      const struct forward_request *request,
                      const struct reply_route *route) {
    const struct series_budget *quota = receiver->set->budget.writer;
    struct pending_reply reply = {.route = *route};
    struct fault fault = {0};
    int result;

    memcpy(reply.site, request->site, sizeof reply.site);
    memcpy(reply.mac, request->mac, sizeof reply.mac);
    if (strcmp(request->site, receiver->own_site) == 0) {
        send_reply(&reply, FORWARD_UNAVAILABLE,
                   "forwarding loop: the target is this recorder, or has the "
                   "same site; "
                   "change the URL or the site");
        return NULL;
    }
    if (request->epoch == 0) {
        reply.position = FORWARD_KEEPS_READINGS;
        send_reply(&reply, FORWARD_ACCEPTED, receiver->own_site);
        return NULL;
    }
    result = take_batch(receiver, request, &reply, &fault);
    if (result == QRES_OK) {
        return await_sync(receiver, &reply);
    }
    if (result == QRES_E_SPACE) {
        forward_receiver_refuse(
            receiver, request->site,
            "the batch exceeds a log record; the sender will halve it");
        route->send(route->context, reply.site, (struct qres_cell){0});
    } else if (result == QRES_E_DATA ||
               (result == QRES_E_LIMIT &&
                (quota == NULL || !quota->has_refused))) {
        forward_receiver_refuse(receiver, request->site, fault.reason);
        send_reply(&reply, FORWARD_REJECTED, fault.reason);
    } else {
        send_reply(&reply, FORWARD_UNAVAILABLE, fault.reason);
    }
    return NULL;
}

/* ---- life cycle --------------------------------------------------------- */

void forward_receiver_open(struct forward_receiver *receiver,
                           struct source_set *set, const char *own_site) {
    struct fault ignored = {0}; /* each batch tries again, and reports it */

    *receiver = (struct forward_receiver){.set = set, .own_site = own_site};
    (void)uv_check_init(set->config.hook->loop, &receiver->check);
    receiver->check.data = receiver;
    (void)uv_check_start(&receiver->check, on_check);
    (void)load_receipts(receiver, &ignored);
}

void forward_receiver_close(struct forward_receiver *receiver) {
    if (receiver->set != NULL) {
        settle_all(receiver, UINT64_MAX);
        uv_close((uv_handle_t *)&receiver->check, NULL);
    }
}

void forward_receiver_free(struct forward_receiver *receiver) {
    forward_receipts_free(&receiver->receipts);
    name_table_free(&receiver->site_names);
    ARRAY_FREE(&receiver->sites);
}
