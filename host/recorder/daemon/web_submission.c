/*
 * web_submission.c: the POST routes of /api/v1/model, for trainers.
 *
 * Module: recorder/daemon. A POST waits until a global model includes its
 * weights. The submission outlives the request, so that a retry can join it.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "base_json.h"
#include "base_os.h"
#include "hook.h"
#include "model_layout.h"
#include "protocol_http.h"
#include "recorder_node.h"
#include "recorder_daemon_private.h"
#include "wall_clock.h"

#define WAITERS_MAX       16 /* half of the server's connections */
#define TIMEOUT_STEPS     8  /* the default, but at least: */
#define TIMEOUT_DEFAULT_S 60.0
#define TIMEOUT_MAX_S     1e8
#define LARGE_LENGTH      4096  /* copies would be mapped and cleared */
#define OBJECT_SIZE_MAX   65536 /* of the JSON in a binary body */
#define LEASES_MAX        8
#define LEASE_MS          10000 /* that the node grants for state=working */
#define RENEWAL_MS        2000  /* of the lease of an attached client */
#define REATTACH_MS       6000  /* allowed after a proxy has cut the request */

#define ENDED_MESSAGE "training has ended, so no further change is accepted"

/* The query of a POST. */
struct wait_limits {
    double timeout_s;
    bool is_default;   /* the timeout is; it is extended while members train */
    int64_t last_step; /* the applied steps at which training ends; or 0 */
};

/* A POST that has no answer yet. */
struct waiter {
    struct waiter *next;
    struct web *web;
    struct http_exchange *exchange;
    uv_timer_t timer;
    struct wait_limits limits;
};

/* A client that has reported state=working. */
struct client_lease {
    int64_t client;
    uint64_t end_ms;
};

/* A request with state=attached. It stays open while its client lives. */
struct attachment {
    struct web *web;
    struct http_exchange *exchange; /* NULL after the connection has closed */
    uv_timer_t timer;
    int64_t client;
};

ARRAY_STRUCT(submitted_values, double);

struct web_submission {
    struct model_watcher watcher;
    struct waiter *waiters;
    unsigned waiter_count;
    struct client_lease leases[LEASES_MAX];
    struct attachment *attachment; /* or NULL */
    bool has_ended; /* training has, until the recorder restarts */
    bool is_open;   /* its result has not been delivered */
    bool is_binary; /* its client accepts a binary result */
    struct model_request request; /* whose values are in `weights` */
    struct model_text result;     /* the first model that included it, if any */
    const char *failure_code;     /* instead of a result; or NULL */
    const char *failure;
    const char *notice; /* about fields that the swarm ignores; or NULL */
    const char *logged_notice;
    struct submitted_values weights;
    struct submitted_values parsed; /* the same, for the request in hand */
};

/* ---- waiters ------------------------------------------------------------ */

static void on_timer_closed(uv_handle_t *timer) {
    free(timer->data);
}

static void note_trainer(const struct web *web, enum trainer_event event) {
    membership_note_trainer(web->config.status->membership, event);
}

/* Removes a waiter. Returns its exchange, which still needs an answer. */
static struct http_exchange *release(struct waiter *waiter) {
    struct web_submission *submission = waiter->web->submission;
    struct waiter **at = &submission->waiters;

    while (*at != waiter) {
        at = &(*at)->next;
    }
    *at = waiter->next;
    if (--submission->waiter_count == 0) {
        note_trainer(waiter->web, waiter->limits.timeout_s > 0
                                      ? TRAINER_LEFT
                                      : TRAINER_DETACHED);
    }
    http_wait(waiter->exchange, &(struct http_worker){0});
    uv_close((uv_handle_t *)&waiter->timer, on_timer_closed);
    return waiter->exchange;
}

static void on_disconnect(void *context) {
    (void)release(context);
}

static void on_timeout(uv_timer_t *timer) {
    struct waiter *waiter = timer->data;
    char reason[MEMBERSHIP_REASON_SIZE];
    char message[MEMBERSHIP_REASON_SIZE + 160];
    struct swarm_info info;

    if (waiter->limits.is_default &&
        membership_describe(waiter->web->config.status->membership, &info) &&
        info.is_waiting) {
        http_extend_timeout(waiter->exchange,
                            (unsigned)ceil(waiter->limits.timeout_s));
        return; /* the timer repeats */
    }
    membership_explain_wait(waiter->web->config.status->membership, reason);
    (void)snprintf(message, sizeof message,
                   "no global model included the weights within %g s: %s. The "
                   "submission stays for now; repeat it to continue waiting",
                   waiter->limits.timeout_s, reason);
    http_refuse(release(waiter), 504, "timeout", message);
}

static void add_waiter(struct web *web, struct http_exchange *exchange,
                       const struct wait_limits *limits) {
    const uint64_t timeout_ms = (uint64_t)(limits->timeout_s * 1000);
    struct web_submission *submission = web->submission;
    struct waiter *waiter =
        submission->waiter_count < WAITERS_MAX ? malloc(sizeof *waiter) : NULL;

    if (waiter == NULL) {
        http_refuse(exchange, 503, "busy",
                    "too many clients are waiting for the model; retry later");
        return;
    }
    *waiter = (struct waiter){.next = submission->waiters,
                              .web = web,
                              .exchange = exchange,
                              .limits = *limits};
    submission->waiters = waiter;
    submission->waiter_count++;
    (void)uv_timer_init(web->config.loop, &waiter->timer);
    waiter->timer.data = waiter;
    (void)uv_timer_start(&waiter->timer, on_timeout, timeout_ms, timeout_ms);
    http_wait(exchange, &(struct http_worker){.stop = on_disconnect,
                                              .context = waiter,
                                              .is_long_poll = true});
    http_extend_timeout(exchange, (unsigned)ceil(limits->timeout_s));
    note_trainer(web, TRAINER_WAITS);
}

/* ---- leases and the attached client ------------------------------------- */

/* Renews or ends a client's lease. Returns whether another client has one. */
static bool update_leases(struct web *web, int64_t client, bool is_working) {
    const uint64_t now_ms = uv_now(web->config.loop);
    struct client_lease *leases = web->submission->leases;
    struct client_lease *oldest = leases;
    bool has_other = false;

    for (size_t i = 0; i < LEASES_MAX; i++) {
        if (leases[i].client == client) {
            leases[i].end_ms = 0;
        }
        if (leases[i].end_ms < oldest->end_ms) {
            oldest = &leases[i];
        }
        has_other |= leases[i].end_ms > now_ms;
    }
    if (is_working) {
        *oldest = (struct client_lease){client, now_ms + LEASE_MS};
    }
    return has_other;
}

static void end_attachment(struct web_submission *submission) {
    struct attachment *attachment = submission->attachment;

    if (attachment == NULL) {
        return;
    }
    submission->attachment = NULL;
    if (attachment->exchange != NULL) {
        http_wait(attachment->exchange, &(struct http_worker){0});
        http_answer(attachment->exchange, 200, HTTP_JSON, "{}", 2);
    }
    uv_close((uv_handle_t *)&attachment->timer, on_timer_closed);
}

static void on_attachment_timer(uv_timer_t *timer) {
    const struct attachment *attachment = timer->data;
    struct web *web = attachment->web;

    if (attachment->exchange == NULL) {
        end_attachment(web->submission);
        note_trainer(web, TRAINER_FAILS);
        return;
    }
    http_extend_timeout(attachment->exchange, LEASE_MS / 1000);
    (void)update_leases(web, attachment->client, true);
    note_trainer(web, TRAINER_WORKS);
}

static void on_attachment_lost(void *context) {
    struct attachment *attachment = context;

    attachment->exchange = NULL;
    (void)uv_timer_start(&attachment->timer, on_attachment_timer, REATTACH_MS,
                         0);
}

/* A recorder has one trainer, so this replaces an earlier attachment. */
static void attach_client(const struct web_call *call, int64_t client) {
    struct attachment *attachment = malloc(sizeof *attachment);

    if (attachment == NULL) {
        http_refuse(call->exchange, 503, "memory", "out of memory");
        return;
    }
    end_attachment(call->web->submission);
    call->web->submission->attachment = attachment;
    *attachment = (struct attachment){
        .web = call->web, .exchange = call->exchange, .client = client};
    (void)uv_timer_init(call->web->config.loop, &attachment->timer);
    attachment->timer.data = attachment;
    (void)uv_timer_start(&attachment->timer, on_attachment_timer, RENEWAL_MS,
                         RENEWAL_MS);
    http_wait(call->exchange, &(struct http_worker){.stop = on_attachment_lost,
                                                    .context = attachment,
                                                    .is_long_poll = true});
    http_extend_timeout(call->exchange, LEASE_MS / 1000);
}

/* ---- submissions -------------------------------------------------------- */

static void close_submission(struct web_submission *submission) {
    free(submission->result.text);
    submission->result.text = NULL;
    submission->failure_code = NULL;
    submission->is_open = false;
}

static void finish_submission(const struct web *web) {
    close_submission(web->submission);
    note_trainer(web, TRAINER_ANSWERED);
}

static void on_withdrawal(void *context) {
    close_submission(((struct web *)context)->submission);
}

/*
 * Without secure aggregation, release 0.5 never reported a change as consumed.
 * Programs for its swarms would stop, so they get the newest model instead.
 */
static void answer_failure(const struct web *web,
                           struct http_exchange *exchange) {
    const struct web_submission *submission = web->submission;
    struct membership *membership = web->config.status->membership;
    struct swarm_info info;
    struct swarm_model model;
    struct model_text out;

    if (strcmp(submission->failure_code, "consumed") != 0 ||
        !membership_describe(membership, &info) || info.training == NULL ||
        info.training->is_masked || info.is_paced ||
        !membership_model(membership, SWARM_VIEW_GLOBAL, &model)) {
        http_refuse(exchange, 409, submission->failure_code,
                    submission->failure);
        return;
    }
    model.is_packed = submission->request.is_packed;
    if (web_open_model_text(&out)) {
        json_bool(&out.json, "consumed", true);
        json_text(&out.json, "notice", submission->failure);
        web_close_with_model(&out, &model, submission->is_binary);
    }
    web_answer_model(exchange, &out);
    free(out.text);
}

/* Like a result, a failure is kept until a client has received it. */
static void on_failure(void *context, const char *code, const char *message) {
    const struct web *web = context;
    struct web_submission *submission = web->submission;

    submission->failure_code = code;
    submission->failure = message;
    if (submission->waiters == NULL) {
        return;
    }
    while (submission->waiters != NULL) {
        answer_failure(web, release(submission->waiters));
    }
    finish_submission(web);
}

static bool has_training_ended(const struct web *web,
                               const struct wait_limits *limits) {
    struct swarm_model model;

    return web->submission->has_ended ||
           (limits->last_step != 0 &&
            membership_model(web->config.status->membership, SWARM_VIEW_GLOBAL,
                             &model) &&
            model.applied_steps >= (uint64_t)limits->last_step);
}

static void end_submission(const struct web *web) {
    while (web->submission->waiters != NULL) {
        http_refuse(release(web->submission->waiters), 409, "ended",
                    ENDED_MESSAGE);
    }
    note_trainer(web, TRAINER_ENDS);
    close_submission(web->submission);
}

static void set_notice(struct web_submission *submission, const char *notice,
                       const char *swarm) {
    submission->notice = notice;
    if (notice != NULL && notice != submission->logged_notice) {
        submission->logged_notice = notice;
        news("swarm %s: in a submission, %s", swarm, notice);
    }
}

/* Sets submission->result. Returns false if the node has no such model. */
static bool format_result(const struct web *web) {
    struct web_submission *submission = web->submission;
    struct membership *membership = web->config.status->membership;
    bool is_evaluation = submission->request.kind == QRES_SUBMIT_EVALUATION;
    struct model_text *out = &submission->result;
    struct swarm_model model;

    if (is_evaluation
            ? !membership_evaluated(membership, &model)
            : !membership_model(membership, SWARM_VIEW_GLOBAL, &model)) {
        return false;
    }
    free(out->text);
    if (!web_open_model_text(out)) {
        return true;
    }
    if (submission->notice != NULL) {
        json_text(&out->json, "notice", submission->notice);
    }
    if (is_evaluation) {
        json_count(&out->json, "applied_steps", model.applied_steps);
        json_hex(&out->json, "digest", model.digest, sizeof model.digest);
        swarm_model_write_evaluation(&model, &out->json);
        web_close_model_text(out);
    } else {
        model.is_packed = submission->request.is_packed;
        web_close_with_model(out, &model, submission->is_binary);
    }
    return true;
}

static void deliver_result(struct web *web) {
    struct web_submission *submission = web->submission;
    bool is_awaited = submission->waiters != NULL;

    if (!format_result(web)) {
        on_failure(web, "consumed",
                   "this submission has counted, but the recorder no longer "
                   "has its result; continue from the current model");
        return;
    }
    while (submission->waiters != NULL) {
        web_answer_model(release(submission->waiters), &submission->result);
    }
    if (submission->result.text == NULL) {
        close_submission(submission);
    } else if (is_awaited) {
        finish_submission(web);
    }
}

static void on_model(void *context, unsigned events) {
    struct web *web = context;
    struct web_submission *submission = web->submission;

    if (events == 0) {
        while (submission->waiters != NULL) {
            http_refuse(release(submission->waiters), 503, "stopping",
                        "the recorder is restarting, stopping or leaving its "
                        "swarm; submit the weights again when it is back");
        }
        end_attachment(submission);
        close_submission(submission);
    } else if ((events & QRES_AVERAGER_INCLUDED) != 0 && submission->is_open) {
        deliver_result(web);
    } else if (submission->waiters != NULL &&
               has_training_ended(web, &submission->waiters->limits)) {
        end_submission(web);
    }
}

static bool has_arrays(const struct swarm_info *info) {
    return info->training != NULL && qres_training_has_payloads(info->training);
}

void web_grant_submission(struct web *web, struct http_exchange *exchange) {
    struct swarm_info info;

    if (membership_describe(web->config.status->membership, &info) &&
        has_arrays(&info)) {
        http_grant_body(exchange,
                        OBJECT_SIZE_MAX +
                            2 * (MODEL_HEADER_SIZE + 8 * (size_t)info.length));
    }
}

/* Returns false if memory runs out. */
static bool prepare_submission(struct web *web, const struct swarm_info *info) {
    struct web_submission *submission = web->submission;
    size_t length = has_arrays(info) ? 0 : info->length;

    if (submission == NULL) {
        submission = calloc(1, sizeof *submission);
        if (submission == NULL) {
            return false;
        }
        submission->watcher =
            (struct model_watcher){.on_model = on_model,
                                   .on_failure = on_failure,
                                   .on_withdrawal = on_withdrawal,
                                   .context = web};
        web->submission = submission;
        if (info->length >= LARGE_LENGTH) {
            heap_retain();
        }
    }
    membership_watch(web->config.status->membership, &submission->watcher);
    return ARRAY_RESIZE(&submission->weights, length) == QRES_OK &&
           ARRAY_RESIZE(&submission->parsed, length) == QRES_OK;
}

/* Returns false unless the query is valid. */
static bool read_wait_limits(const struct http_request *request,
                             const struct swarm_info *info,
                             struct wait_limits *limits) {
    static const char last[] = "last_step=";
    static const char key[] = "timeout=";
    double step_s = (double)info->step_us / 1e6 / wall_clock_speed();

    *limits = (struct wait_limits){
        .timeout_s = fmin(fmax(TIMEOUT_STEPS * step_s, TIMEOUT_DEFAULT_S),
                          TIMEOUT_MAX_S),
        .is_default = true};
    for (unsigned i = 0; i < request->word_count; i++) {
        const char *text = request->words[i];

        if (strncmp(text, last, sizeof last - 1) == 0 &&
            scalar_parse_integer(text + sizeof last - 1, 1, UINT32_MAX,
                                 &limits->last_step)) {
            continue;
        }
        if (strncmp(text, key, sizeof key - 1) != 0) {
            return false;
        }
        text += sizeof key - 1;
        if (!json_is_number((const uint8_t *)text, strlen(text))) {
            return false;
        }
        limits->timeout_s = strtod(text, NULL);
        limits->is_default = false;
    }
    return limits->timeout_s >= 0 && limits->timeout_s <= TIMEOUT_MAX_S;
}

/* Returns false, and refuses the request, if the policy lacks a feature. */
static bool check_extension(const struct model_request *body,
                            const struct swarm_info *info,
                            struct http_exchange *exchange) {
    bool is_extended = qres_policy_is_extended(info->policy);
    char message[160];

    if (!is_extended && body->kind != QRES_SUBMIT_CHANGE) {
        http_refuse(exchange, 400, "body",
                    "the members of this swarm cannot abstain or evaluate; "
                    "create a new swarm with `qres swarm create`, without "
                    "--microcontrollers and --block-epsilon");
        return false;
    }
    if (is_extended && body->metric_count > qres_policy_metrics(info->policy)) {
        (void)snprintf(message, sizeof message,
                       "too many metrics: expected at most %u, got %u; omit "
                       "some, or report them in several evaluations",
                       (unsigned)qres_policy_metrics(info->policy),
                       (unsigned)body->metric_count);
        http_refuse(exchange, 400, "body", message);
        return false;
    }
    return true;
}

/* Returns false, and refuses the request, unless it is for this model. */
static bool check_model(const struct model_request *body,
                        const struct swarm_info *info,
                        struct http_exchange *exchange) {
    char message[320];

    if (info->training == NULL && (body->is_change || body->has_initial)) {
        http_refuse(exchange, 400, "body",
                    "\"change\" and \"initial\" require a committee swarm; "
                    "send \"weights\" to this swarm");
        return false;
    }
    if (body->is_block_sum && !body->is_change) {
        http_refuse(
            exchange, 400, "body",
            "\"privacy_unit\" requires \"change\" instead of \"weights\"");
        return false;
    }
    if (!web_has_projection(info)) {
        return true;
    }
    if (has_arrays(info) && body->kind == QRES_SUBMIT_CHANGE &&
        (!body->is_binary || !body->has_initial || !body->has_parent)) {
        http_refuse(
            exchange, 400, "body",
            "this swarm averages arrays exactly: expected a binary body "
            "with \"initial\", \"parent\" and the trained model; use "
            "`qres swarm average --model INITIAL.npz` or Swarm.start() "
            "in Python, from QRES 0.8 or later");
        return false;
    }
    if (!body->is_change || !body->has_initial) {
        http_refuse(exchange, 400, "body",
                    "this swarm trains through a projection: expected "
                    "\"change\" and \"initial\"; use `qres swarm average "
                    "--model INITIAL.npz` or Swarm.start() in Python");
        return false;
    }
    if (memcmp(body->initial, info->training->initial, sizeof body->initial) ==
        0) {
        return true;
    }
    (void)snprintf(message, sizeof message,
                   "the initial weights differ from those of the swarm: their "
                   "digest begins with %s, expected %s; start from the file "
                   "with which the swarm was created",
                   HEX_TEXT(body->initial, 8),
                   HEX_TEXT(info->training->initial, 8));
    http_refuse(exchange, 409, "initial", message);
    return false;
}

/* Returns false, and refuses the request, if the node does not accept it. */
static bool pass_to_node(struct web *web, const struct model_request *body,
                         const struct swarm_info *info,
                         struct http_exchange *exchange) {
    const struct model_submission submission = {
        .values = body->weights,
        .count = body->count,
        .trained = body->trained,
        .base = body->base,
        .error = body->error,
        .is_change = body->is_change,
        .is_block_sum = body->is_block_sum,
        .is_packed = body->is_packed,
        .parent = body->has_parent ? body->parent : NULL,
        .loss = isnan(body->loss) ? body->error : body->loss,
        .examples = body->examples,
        .kind = body->kind,
        .metrics = body->metrics,
        .metric_count =
            qres_policy_is_extended(info->policy) ? body->metric_count : 0};
    struct fault fault = {0};
    int result =
        membership_submit(web->config.status->membership, &submission, &fault);

    if (result == QRES_E_STATE) {
        http_refuse(exchange, 409, "privacy", fault.reason);
    } else if (result == QRES_E_END) {
        http_refuse(exchange, 409, "consumed", fault.reason);
    } else if (result == QRES_E_VERSION) {
        http_refuse(exchange, 409, "parent", fault.reason);
    } else if (result == QRES_E_IO || result == QRES_E_MEMORY) {
        http_refuse(exchange, 409, "storage", fault.reason);
    } else if (result == QRES_E_ARG && body->has_arrays) {
        http_refuse(exchange, 400, "body", fault.reason);
    } else if (result != QRES_OK) {
        http_refuse(exchange, 400, result == QRES_E_RANGE ? "norm" : "length",
                    fault.reason);
    }
    return result == QRES_OK;
}

/* Returns a warning about a field that the swarm cannot use well, or NULL. */
static const char *find_ignored_field(const struct model_request *body,
                                      const struct swarm_info *info) {
    if (info->is_protected && body->kind == QRES_SUBMIT_ABSTENTION) {
        return "the abstention is sent as a zero change with noise, and uses "
               "privacy budget, because this recorder has the setting "
               "`privacy`";
    }
    if (info->is_protected &&
        (body->metric_count != 0 ||
         (body->kind == QRES_SUBMIT_EVALUATION && !isnan(body->loss)))) {
        return "the loss, examples and metrics do not leave this recorder, "
               "because it protects its data; it takes part without them";
    }
    if (body->metric_count != 0 && !qres_policy_is_extended(info->policy)) {
        return "metrics are ignored; they require a new swarm from `qres swarm "
               "create`, without --microcontrollers and --block-epsilon";
    }
    if (!info->carries_loss && (!isnan(body->loss) || body->examples != 0)) {
        return "loss and examples are ignored, and members count equally; both "
               "require a swarm from `qres swarm create`, and a recorder "
               "without `privacy`";
    }
    if (!info->is_weighted && body->examples != 0) {
        return "examples is ignored: members that do not trust each other "
               "count equally";
    }
    if (body->error >= 1 && info->carries_loss && isnan(body->loss)) {
        return "an error of 1 or more is reported as the model's loss; submit "
               "it as loss";
    }
    if (body->error >= 1) {
        return "an error of 1 or more counts as unknown; report a rate below "
               "1, or a loss in a swarm from `qres swarm create`";
    }
    return info->warning;
}

/* Whether a request repeats the open submission. */
static bool is_same_request(const struct model_request *open,
                            const struct model_request *body,
                            const struct swarm_info *info) {
    bool compares_parents = info->training != NULL &&
                            !info->training->is_masked && body->has_parent &&
                            open->has_parent;

    if (body->kind != open->kind || body->count != open->count ||
        body->is_change != open->is_change ||
        body->is_block_sum != open->is_block_sum ||
        (compares_parents &&
         memcmp(body->parent, open->parent, sizeof body->parent) != 0)) {
        return false;
    }
    if (body->kind == QRES_SUBMIT_CHANGE && body->has_arrays) {
        return body->checksum == open->checksum;
    }
    if (body->kind == QRES_SUBMIT_CHANGE) {
        /* Comparing two sums would reveal whether a block was added. */
        return body->is_block_sum ||
               memcmp((const void *)body->weights, (const void *)open->weights,
                      body->count * sizeof *body->weights) == 0;
    }
    /* A private recorder must not act on the values that it keeps to itself. */
    return !info->carries_loss ||
           (swarm_binary64_bits(body->loss) ==
                swarm_binary64_bits(open->loss) &&
            body->examples == open->examples &&
            memcmp(body->metrics, open->metrics, sizeof body->metrics) == 0);
}

/* Starts or joins a submission. Returns false if the request was refused. */
static bool submit(const struct web_call *call,
                   const struct model_request *body,
                   const struct swarm_info *info) {
    struct web_submission *submission = call->web->submission;
    const struct submitted_values spare = submission->weights;
    const bool is_binary = call->request->takes_model;
    const bool is_same = submission->is_open &&
                         is_same_request(&submission->request, body, info);

    if (is_same && is_binary == submission->is_binary) {
        return true;
    }
    if ((body->count == info->length || body->has_arrays ||
         body->kind != QRES_SUBMIT_CHANGE) &&
        submission->waiters != NULL) {
        http_refuse(call->exchange, 409, "busy",
                    is_same ? "another client is waiting for this submission "
                              "in another format; send the same Accept header"
                            : "another client is waiting with different "
                              "weights; give each training process its own "
                              "recorder");
        return false;
    }
    if (is_same) {
        submission->is_binary = is_binary;
        if (submission->result.text != NULL) {
            (void)format_result(call->web);
        }
        return true;
    }
    if (!pass_to_node(call->web, body, info, call->exchange)) {
        return false;
    }
    close_submission(submission);
    submission->weights = submission->parsed;
    submission->parsed = spare;
    submission->request = *body;
    submission->request.trained.text = submission->request.base.text = NULL;
    submission->is_binary = is_binary;
    set_notice(submission, find_ignored_field(body, info), info->name);
    submission->is_open = true;
    if (body->kind == QRES_SUBMIT_CHANGE) {
        note_trainer(call->web, TRAINER_CHANGES);
    }
    return true;
}

static void accept_submission(const struct web_call *call,
                              const struct swarm_info *info,
                              struct wait_limits *limits) {
    const struct http_request *request = call->request;
    const struct qres_training *training = info->training;
    struct web_submission *submission = call->web->submission;
    struct model_request body = {
        .weights = submission->parsed.items,
        .capacity = info->length,
        .fraction_bits = training != NULL ? training->fraction_bits : 0,
        .is_binary = strcmp(request->type, HTTP_MODEL) == 0,
        .has_arrays = has_arrays(info),
        .is_exact =
            training != NULL && training->change_bits == QRES_EXACT_BITS};
    struct fault fault = {0};

    (void)model_request_parse(&body, request->body, request->body_size, &fault);
    if (body.kind == QRES_SUBMIT_EVALUATION) {
        limits->last_step = 0; /* the last model can be evaluated too */
    }
    if (has_training_ended(call->web, limits)) {
        http_refuse(call->exchange, 409, "ended", ENDED_MESSAGE);
    } else if (fault.result != QRES_OK) {
        http_refuse(call->exchange, 400, "body", fault.reason);
    } else if (!check_extension(&body, info, call->exchange) ||
               !check_model(&body, info, call->exchange) ||
               !submit(call, &body, info)) {
        return;
    } else if (submission->failure_code != NULL) {
        answer_failure(call->web, call->exchange);
        finish_submission(call->web);
    } else if (submission->result.text != NULL) {
        web_answer_model(call->exchange, &submission->result);
        finish_submission(call->web);
    } else {
        add_waiter(call->web, call->exchange, limits);
    }
}

void web_post_model(const struct web_call *call) {
    struct swarm_info info;
    struct wait_limits limits;

    if (!web_find_swarm(call->web, call->exchange, &info)) {
        return;
    }
    if (info.length == 0) {
        web_refuse_built_in(call->exchange);
    } else if (info.is_forecast) {
        http_refuse(call->exchange, 409, "swarm",
                    "this is a forecast swarm, whose recorders submit their "
                    "own weights; create another swarm with `qres swarm init "
                    "--vector N`");
    } else if (!read_wait_limits(call->request, &info, &limits)) {
        http_refuse(call->exchange, 400, "query",
                    "invalid query: expected timeout=SECONDS, from 0 to "
                    "100000000, or last_step=NUMBER");
    } else if (!prepare_submission(call->web, &info)) {
        http_refuse(call->exchange, 503, "memory", "out of memory");
    } else {
        accept_submission(call, &info, &limits);
    }
}

/* A script that only reads models must not disturb a waiting trainer. */
void web_post_model_start(const struct web_call *call) {
    struct web_submission *submission = call->web->submission;
    struct swarm_info info;

    if (!web_find_swarm(call->web, call->exchange, &info)) {
        return;
    }
    if (info.training != NULL &&
        (submission == NULL || submission->waiters == NULL)) {
        note_trainer(call->web, TRAINER_STARTS);
        if (submission != NULL) {
            close_submission(submission); /* its result may be outdated */
            if (submission->attachment != NULL &&
                submission->attachment->exchange == NULL) {
                end_attachment(submission); /* its script has restarted */
            }
        }
    }
    http_answer(call->exchange, 200, HTTP_JSON, "{}", 2);
}

static bool read_trainer_state(const struct http_request *request,
                               enum trainer_event *event, int64_t *client) {
    static const struct {
        const char *name;
        enum trainer_event event;
    } states[] = {
        {"working", TRAINER_WORKS},  {"attached", TRAINER_WORKS},
        {"detached", TRAINER_WORKS}, {"failed", TRAINER_FAILS},
        {"idle", TRAINER_IDLES},     {"supervised", TRAINER_SUPERVISED},
        {"ended", TRAINER_ENDS}};
    const char *state = web_influx_parameter(request, "state");
    const char *number = web_influx_parameter(request, "client");

    if (request->word_count != 1u + (*number != '\0') ||
        (*number != '\0' &&
         !scalar_parse_integer(number, 0, UINT32_MAX, client))) {
        return false;
    }
    for (size_t i = 0; i < sizeof states / sizeof *states; i++) {
        if (strcmp(state, states[i].name) == 0) {
            *event = states[i].event;
            return true;
        }
    }
    return false;
}

void web_post_model_trainer(const struct web_call *call) {
    const char *state = web_influx_parameter(call->request, "state");
    const struct attachment *attachment;
    struct swarm_info info;
    enum trainer_event event;
    int64_t client = 0;
    bool is_other_working;

    if (!web_find_swarm(call->web, call->exchange, &info)) {
        return;
    }
    if (info.training == NULL) {
        http_refuse(call->exchange, 409, "swarm",
                    "a gossip swarm does not wait for trainers; use `qres "
                    "swarm create`");
        return;
    }
    if (!read_trainer_state(call->request, &event, &client)) {
        http_refuse(call->exchange, 400, "query",
                    "invalid query: expected state=working, idle, attached, "
                    "detached, failed, supervised or ended, and optionally "
                    "client=NUMBER");
        return;
    }
    if (!prepare_submission(call->web, &info)) {
        http_refuse(call->exchange, 503, "memory", "out of memory");
        return;
    }
    is_other_working = event != TRAINER_FAILS &&
                       update_leases(call->web, client, event == TRAINER_WORKS);
    if (event == TRAINER_ENDS) {
        call->web->submission->has_ended = true;
        end_submission(call->web);
    } else if (event != TRAINER_IDLES || !is_other_working) {
        note_trainer(call->web, event);
    }
    if (strcmp(state, "attached") == 0) {
        attach_client(call, client);
        return;
    }
    attachment = call->web->submission->attachment;
    if (attachment != NULL && attachment->client == client &&
        (event == TRAINER_IDLES || strcmp(state, "detached") == 0)) {
        end_attachment(call->web->submission);
    }
    http_answer(call->exchange, 200, HTTP_JSON, "{}", 2);
}

void web_free_submission(struct web *web) {
    if (web->submission != NULL) {
        close_submission(web->submission);
        ARRAY_FREE(&web->submission->weights);
        ARRAY_FREE(&web->submission->parsed);
        free(web->submission);
    }
}
