/*
 * web_model.c: GET and POST /api/v1/model.
 *
 * Module: recorder/daemon. A POST waits until a global model includes its
 * weights. The submission outlives the request, so that a retry can join it.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "base_json.h"
#include "protocol_http.h"
#include "recorder_node.h"
#include "recorder_daemon_private.h"
#include "wall_clock.h"

#define WAITERS_MAX       16 /* half of the server's connections */
#define TIMEOUT_STEPS     8  /* the default, but at least: */
#define TIMEOUT_DEFAULT_S 60.0
#define TIMEOUT_MAX_S     1e8

/* A POST that has no answer yet. */
struct waiter {
    struct waiter *next;
    struct web *web;
    struct http_exchange *exchange;
    uv_timer_t timer;
    double timeout_s;
};

struct web_submission {
    struct model_watcher watcher;
    struct waiter *waiters;
    unsigned waiter_count;
    bool is_open;   /* its result has not been delivered */
    bool is_change; /* `weights` holds a change */
    char *result;   /* the first model that included it, as JSON; or NULL */
    size_t result_size;
    const char *failure_code; /* instead of a result; or NULL */
    const char *failure;
    double *weights; /* [QRES_LENGTH_MAX], in `memory` */
    double *parsed;  /* the same, for the request in hand */
    double memory[];
};

/* ---- models ------------------------------------------------------------- */

/* Returns allocated JSON, or NULL if memory runs out. */
static char *format_model(const struct swarm_model *model, size_t *size) {
    char *text = NULL;
    struct json json = {.to = open_memstream(&text, size)};

    if (json.to == NULL) {
        return NULL;
    }
    json_open_compact(&json, NULL, '{');
    json_text(&json, "swarm", model->swarm);
    json_count(&json, "step", model->step);
    json_count(&json, "round", model->round);
    json_count(&json, "members", model->members);
    json_open(&json, "contributors", '[');
    for (uint32_t i = 0; !model->is_estimate && i < model->members; i++) {
        json_count(&json, NULL, model->contributors[i]);
    }
    json_close(&json, ']');
    json_hex(&json, "digest", model->is_estimate ? NULL : model->digest,
             sizeof model->digest);
    json_exact(&json, "error", model->error);
    json_bool(&json, "converged", model->is_converged);
    json_bool(&json, "estimate", model->is_estimate);
    if (model->is_estimate) {
        json_count(&json, "peer", model->peer);
    }
    if (model->is_certified) {
        json_bool(&json, "certified", true);
    }
    json_open(&json, model->coefficients != NULL ? "coefficients" : "weights",
              '[');
    for (size_t i = 0; i < model->length; i++) {
        if (model->coefficients != NULL) {
            json_integer(&json, NULL, model->coefficients[i]);
        } else {
            json_exact(&json, NULL, model->weights[i]);
        }
    }
    json_close(&json, ']');
    json_close(&json, '}');
    if (fclose(json.to) != 0) {
        free(text);
        return NULL;
    }
    return text;
}

static void answer_model(struct http_exchange *exchange, const char *text,
                         size_t size) {
    if (text == NULL) {
        http_refuse(exchange, 503, "memory", "out of memory");
    } else {
        http_answer(exchange, 200, HTTP_JSON, text, size);
    }
}

/* Returns false if the request was refused. */
static bool find_swarm(struct web *web, struct http_exchange *exchange,
                       struct swarm_info *info) {
    struct membership *membership = web->config.status->membership;

    if (membership_describe(membership, info)) {
        return true;
    }
    if (membership == NULL && web->config.settings->join_count != 0) {
        http_refuse(exchange, 503, "left",
                    "this recorder has left its swarm; POST /api/swarm/start "
                    "joins it again");
    } else {
        http_refuse(exchange, 409, "swarm",
                    "this recorder is not in a swarm that shares a model; "
                    "create one with `qres swarm init --vector N` and start "
                    "qresd with --join");
    }
    return false;
}

static void refuse_missing_model(struct http_exchange *exchange,
                                 const struct swarm_info *info) {
    char message[160];

    (void)snprintf(message, sizeof message,
                   "there is no global model yet: it requires updates from %d "
                   "members; `qres node status` shows the progress",
                   info->training != NULL ? 2 * info->training->faults + 1
                                          : QRES_STATE_AUTHORS_MIN);
    http_refuse(exchange, 404, "model", message);
}

void web_get_model(const struct web_call *call) {
    enum swarm_view view = SWARM_VIEW_GLOBAL;
    struct swarm_info info;
    struct swarm_model model;
    size_t size = 0;
    char *text;

    for (unsigned i = 0; i < call->request->word_count; i++) {
        if (strcmp(call->request->words[i], "view=local") == 0) {
            view = SWARM_VIEW_LOCAL;
        } else if (strcmp(call->request->words[i], "view=global") != 0) {
            http_refuse(call->exchange, 400, "query",
                        "invalid query: expected view=global or view=local");
            return;
        }
    }
    if (!find_swarm(call->web, call->exchange, &info)) {
        return;
    }
    if (view == SWARM_VIEW_LOCAL && info.training != NULL) {
        http_refuse(call->exchange, 409, "swarm",
                    "a committee swarm has no local view; request the global "
                    "model");
        return;
    }
    if (!membership_model(call->web->config.status->membership, view, &model) &&
        !(view == SWARM_VIEW_GLOBAL &&
          membership_estimate(call->web->config.status->membership, &model))) {
        refuse_missing_model(call->exchange, &info);
        return;
    }
    text = format_model(&model, &size);
    answer_model(call->exchange, text, size);
    free(text);
}

/* ---- the policy --------------------------------------------------------- */

static bool has_projection(const struct swarm_info *info) {
    return info->training != NULL &&
           info->training->projection != QRES_PROJECTION_NONE;
}

static void write_policy(const struct swarm_info *info, struct json *json) {
    const struct qres_training gossip = {.weights = info->length,
                                         .gain = 256,
                                         .fraction_bits = 16,
                                         .change_bits = 16};
    bool is_committee = info->training != NULL;
    const struct qres_training *training =
        is_committee ? info->training : &gossip;

    json_text(json, "swarm", info->name);
    json_text(json, "protocol", is_committee ? "committee" : "gossip");
    json_count(json, "weights", training->weights);
    json_count(json, "coefficients", info->length);
    json_text(json, "projection", has_projection(info) ? "fixed" : "none");
    json_hex(json, "seed", training->seed, sizeof training->seed);
    json_hex(json, "initial", training->initial, sizeof training->initial);
    json_exact(json, "gain", training->gain / 256.0);
    json_exact(json, "momentum", training->momentum / 256.0);
    json_exact(json, "norm",
               is_committee ? ldexp(training->norm, -training->fraction_bits)
                            : info->norm);
    json_count(json, "fraction_bits", training->fraction_bits);
    json_count(json, "bits", training->change_bits);
    json_bool(json, "masked", training->is_masked);
    json_bool(json, "transition_proofs", info->binds_parent);
    json_exact(json, "step_seconds", (double)info->step_us / 1e6);
    json_bool(json, "current", info->is_current);
    json_count(json, "sent_bytes", info->sent_bytes);
}

static void refuse_built_in(struct http_exchange *exchange) {
    http_refuse(exchange, 409, "swarm",
                "this swarm shares the built-in model and accepts no weights; "
                "create a vector swarm with `qres swarm init --vector N`");
}

void web_get_model_policy(const struct web_call *call) {
    char text[2048];
    struct json json = {.memory = text, .memory_size = sizeof text};
    struct swarm_info info;

    if (!find_swarm(call->web, call->exchange, &info)) {
        return;
    }
    if (info.length == 0) {
        refuse_built_in(call->exchange);
        return;
    }
    json_open_compact(&json, NULL, '{');
    write_policy(&info, &json);
    json_close(&json, '}');
    http_answer(call->exchange, 200, HTTP_JSON, text, json.size);
}

/* ---- waiters ------------------------------------------------------------ */

static void on_timer_closed(uv_handle_t *timer) {
    free(timer->data);
}

/* Removes a waiter. Returns its exchange, which still needs an answer. */
static struct http_exchange *release(struct waiter *waiter) {
    struct web_submission *submission = waiter->web->submission;
    struct waiter **at = &submission->waiters;

    while (*at != waiter) {
        at = &(*at)->next;
    }
    *at = waiter->next;
    submission->waiter_count--;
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

    membership_explain_wait(waiter->web->config.status->membership, reason);
    (void)snprintf(message, sizeof message,
                   "no global model included the weights within %g s: %s. The "
                   "submission stays; repeat it to continue waiting",
                   waiter->timeout_s, reason);
    http_refuse(release(waiter), 504, "timeout", message);
}

static void add_waiter(struct web *web, struct http_exchange *exchange,
                       double timeout_s) {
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
                              .timeout_s = timeout_s};
    submission->waiters = waiter;
    submission->waiter_count++;
    (void)uv_timer_init(web->config.loop, &waiter->timer);
    waiter->timer.data = waiter;
    (void)uv_timer_start(&waiter->timer, on_timeout,
                         (uint64_t)(timeout_s * 1000), 0);
    http_wait(exchange, &(struct http_worker){.stop = on_disconnect,
                                              .context = waiter,
                                              .is_long_poll = true});
    http_extend_timeout(exchange, (unsigned)ceil(timeout_s));
}

/* ---- submissions -------------------------------------------------------- */

static void close_submission(struct web_submission *submission) {
    free(submission->result);
    submission->result = NULL;
    submission->failure_code = NULL;
    submission->is_open = false;
}

/* Like a result, a failure is kept until a client has received it. */
static void on_failure(void *context, const char *code, const char *message) {
    const struct web *web = context;
    struct web_submission *submission = web->submission;

    submission->failure_code = code;
    submission->failure = message;
    while (submission->waiters != NULL) {
        http_refuse(release(submission->waiters), 409, code, message);
        close_submission(submission);
    }
}

static void on_model(void *context, unsigned events) {
    struct web *web = context;
    struct web_submission *submission = web->submission;
    struct swarm_model model;

    if (events == 0) {
        while (submission->waiters != NULL) {
            http_refuse(release(submission->waiters), 503, "stopping",
                        "the recorder is restarting, stopping or leaving its "
                        "swarm; submit the weights again when it is back");
        }
        close_submission(submission);
    } else if ((events & QRES_AVERAGER_INCLUDED) != 0 && submission->is_open &&
               membership_model(web->config.status->membership,
                                SWARM_VIEW_GLOBAL, &model)) {
        bool is_awaited = submission->waiters != NULL;

        submission->result = format_model(&model, &submission->result_size);
        while (submission->waiters != NULL) {
            answer_model(release(submission->waiters), submission->result,
                         submission->result_size);
        }
        if (is_awaited || submission->result == NULL) {
            close_submission(submission);
        }
    }
}

/* Returns false if memory runs out. */
static bool prepare_submission(struct web *web) {
    struct web_submission *submission = web->submission;

    if (submission == NULL) {
        submission = calloc(1, sizeof *submission +
                                   sizeof(double) * 2 * QRES_LENGTH_MAX);
        if (submission == NULL) {
            return false;
        }
        submission->weights = submission->memory;
        submission->parsed = submission->memory + QRES_LENGTH_MAX;
        submission->watcher = (struct model_watcher){
            .on_model = on_model, .on_failure = on_failure, .context = web};
        web->submission = submission;
    }
    membership_watch(web->config.status->membership, &submission->watcher);
    return true;
}

/* Returns false unless the query is empty or a valid timeout. */
static bool read_timeout(const struct http_request *request,
                         const struct swarm_info *info, double *timeout_s) {
    static const char key[] = "timeout=";
    double step_s = (double)info->step_us / 1e6 / wall_clock_speed();

    *timeout_s =
        fmin(fmax(TIMEOUT_STEPS * step_s, TIMEOUT_DEFAULT_S), TIMEOUT_MAX_S);
    for (unsigned i = 0; i < request->word_count; i++) {
        const char *text = request->words[i];

        if (strncmp(text, key, sizeof key - 1) != 0) {
            return false;
        }
        text += sizeof key - 1;
        if (!json_is_number((const uint8_t *)text, strlen(text))) {
            return false;
        }
        *timeout_s = strtod(text, NULL);
    }
    return *timeout_s >= 0 && *timeout_s <= TIMEOUT_MAX_S;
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
    if (!has_projection(info)) {
        return true;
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
                   "that was given to `qres swarm init --model`",
                   HEX_TEXT(body->initial, 8),
                   HEX_TEXT(info->training->initial, 8));
    http_refuse(exchange, 409, "initial", message);
    return false;
}

/* Returns false, and refuses the request, if the node does not accept it. */
static bool pass_to_node(struct web *web, const struct model_request *body,
                         struct http_exchange *exchange) {
    const struct model_submission submission = {
        body->weights, body->count, body->error, body->is_change,
        body->has_parent ? body->parent : NULL};
    struct fault fault = {0};
    int result =
        membership_submit(web->config.status->membership, &submission, &fault);

    if (result == QRES_E_STATE) {
        http_refuse(exchange, 409, "privacy", fault.reason);
    } else if (result != QRES_OK) {
        http_refuse(exchange, 400, result == QRES_E_RANGE ? "norm" : "length",
                    fault.reason);
    }
    return result == QRES_OK;
}

/* Starts or joins a submission. Returns false if the request was refused. */
static bool submit(struct web *web, const struct http_request *request,
                   const struct swarm_info *info,
                   struct http_exchange *exchange) {
    struct web_submission *submission = web->submission;
    struct model_request body = {.weights = submission->parsed,
                                 .capacity = QRES_LENGTH_MAX};
    size_t length = info->length;
    size_t size = length * sizeof *body.weights;
    struct fault fault = {0};

    if (model_request_parse(&body, request->body, request->body_size, &fault) !=
        QRES_OK) {
        http_refuse(exchange, 400, "body", fault.reason);
        return false;
    }
    if (!check_model(&body, info, exchange)) {
        return false;
    }
    if (body.count == length && submission->is_open &&
        body.is_change == submission->is_change &&
        memcmp((const void *)body.weights, (const void *)submission->weights,
               size) == 0) {
        return true;
    }
    if (body.count == length && submission->waiters != NULL) {
        http_refuse(exchange, 409, "busy",
                    "another client is waiting with different weights; give "
                    "each training process its own recorder");
        return false;
    }
    if (!pass_to_node(web, &body, exchange)) {
        return false;
    }
    close_submission(submission);
    memcpy(submission->weights, body.weights, size);
    submission->is_change = body.is_change;
    submission->is_open = true;
    return true;
}

void web_post_model(const struct web_call *call) {
    struct swarm_info info;
    double timeout_s;

    if (!find_swarm(call->web, call->exchange, &info)) {
        return;
    }
    if (info.length == 0) {
        refuse_built_in(call->exchange);
    } else if (info.is_forecast) {
        http_refuse(call->exchange, 409, "swarm",
                    "this is a forecast swarm, whose recorders submit their "
                    "own weights; create another swarm with `qres swarm init "
                    "--vector N`");
    } else if (!read_timeout(call->request, &info, &timeout_s)) {
        http_refuse(call->exchange, 400, "query",
                    "invalid query: expected timeout=SECONDS, from 0 to "
                    "100000000");
    } else if (!prepare_submission(call->web)) {
        http_refuse(call->exchange, 503, "memory", "out of memory");
    } else if (!submit(call->web, call->request, &info, call->exchange)) {
        return;
    } else if (call->web->submission->failure_code != NULL) {
        http_refuse(call->exchange, 409, call->web->submission->failure_code,
                    call->web->submission->failure);
        close_submission(call->web->submission);
    } else if (call->web->submission->result != NULL) {
        answer_model(call->exchange, call->web->submission->result,
                     call->web->submission->result_size);
        close_submission(call->web->submission);
    } else {
        add_waiter(call->web, call->exchange, timeout_s);
    }
}

void web_free_submission(struct web *web) {
    if (web->submission != NULL) {
        close_submission(web->submission);
        free(web->submission);
    }
}
