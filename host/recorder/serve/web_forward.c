/*
 * web_forward.c: passes the requests of other recorders to the receiver.
 *
 * Module: recorder/serve. Spec: spec/forwarding.md 2.2.
 */
#include "web_parts.h"

#define REPLY_TIMEOUT_S 30

static void answer(void *context, const char *site, struct qres_cell reply) {
    (void)site;
    http_wait(context, &(struct http_worker){0});
    if (reply.size == 0) {
        http_refuse(context, 413, "too-large",
                    "the batch exceeds a log record; send fewer rows");
    } else {
        http_answer(context, 200, FORWARD_HTTP_TYPE, reply.text, reply.size);
    }
}

bool web_forward_take(struct web *web, const struct http_request *request,
                      struct http_exchange *exchange) {
    static const char problem[] =
        "the forwarded message is damaged, or from a newer release";
    struct forward_receiver *receiver = web->config.status->receiving->receiver;
    const struct reply_route route = {.send = answer, .context = exchange};
    const struct qres_cell body = {request->body, request->body_size};
    struct forward_request message;
    struct pending_reply *pending;

    http_add_header(exchange, FORWARD_HTTP_HEADER, "1");
    if (strcmp(request->type, FORWARD_HTTP_TYPE) != 0) {
        return false;
    }
    if (!forward_request_read(&message, body) ||
        !forward_request_is_authentic(body, &route.key)) {
        forward_receiver_refuse(receiver, message.site, problem);
        http_refuse(exchange, 400, "invalid", problem);
        return true;
    }
    pending = forward_receiver_take(receiver, &message, &route);
    if (pending != NULL) {
        http_wait(exchange,
                  &(struct http_worker){.stop = forward_receiver_cancel,
                                        .context = pending});
        http_extend_timeout(exchange, REPLY_TIMEOUT_S);
    }
    return true;
}
