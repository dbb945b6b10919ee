/*
 * web_model.c: the GET routes of /api/v1/model: models, history and policy.
 *
 * Module: recorder/daemon.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "base_json.h"
#include "internal/committee_masks.h"
#include "model_history.h"
#include "protocol_http.h"
#include "recorder_node.h"
#include "recorder_daemon_private.h"

/* ---- models ------------------------------------------------------------- */

bool web_open_model_text(struct model_text *out) {
    *out = (struct model_text){0};
    out->json.to = open_memstream(&out->text, &out->size);
    if (out->json.to != NULL) {
        json_open_compact(&out->json, NULL, '{');
    }
    return out->json.to != NULL;
}

void web_close_model_text(struct model_text *out) {
    json_close(&out->json, '}');
    if (fclose(out->json.to) != 0) {
        free(out->text);
        out->text = NULL;
    }
}

void web_close_with_model(struct model_text *out,
                          const struct swarm_model *model, bool is_binary) {
    uint8_t *bytes;
    size_t size;

    if (!is_binary || !model->is_certified) {
        swarm_model_write(model, &out->json);
        web_close_model_text(out);
        return;
    }
    swarm_model_write_head(model, &out->json);
    web_close_model_text(out);
    size = 4 + out->size + swarm_model_values_size(model);
    bytes = out->text == NULL ? NULL : malloc(size);
    if (bytes != NULL) {
        qres_store32(bytes, (uint32_t)out->size);
        memcpy(bytes + 4, out->text, out->size);
        swarm_model_store_values(model, bytes + 4 + out->size);
    }
    free(out->text);
    *out = (struct model_text){
        .text = (char *)bytes, .size = size, .is_binary = true};
}

void web_answer_model(struct http_exchange *exchange,
                      const struct model_text *out) {
    if (out->text == NULL) {
        http_refuse(exchange, 503, "memory", "out of memory");
    } else {
        http_answer(exchange, 200, out->is_binary ? HTTP_MODEL : HTTP_JSON,
                    out->text, out->size);
    }
}

static void answer_with_model(const struct web_call *call,
                              const struct swarm_model *model) {
    struct model_text out;

    if (web_open_model_text(&out)) {
        web_close_with_model(&out, model, call->request->takes_model);
    }
    web_answer_model(call->exchange, &out);
    free(out.text);
}

bool web_find_swarm(struct web *web, struct http_exchange *exchange,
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
                   "there is no global model yet: it requires updates from %u "
                   "members; `qres node status` shows the progress",
                   info->quorum);
    http_refuse(exchange, 404, "model", message);
}

/* Returns NULL if the request was refused. */
static const struct model_history *find_history(const struct web_call *call) {
    const struct model_history *history =
        membership_history(call->web->config.status->membership);
    struct swarm_info info;

    if (history == NULL && web_find_swarm(call->web, call->exchange, &info)) {
        http_refuse(call->exchange, 409, "swarm",
                    "a gossip swarm keeps only its newest model; for a "
                    "history, use `qres swarm create`");
    }
    return history;
}

/* Returns false unless the query consists of `prefix` and a number. */
static bool read_sole_number(const struct http_request *request,
                             const char *prefix, int64_t *number) {
    size_t size = strlen(prefix);

    return request->word_count == 1 &&
           strncmp(request->words[0], prefix, size) == 0 &&
           scalar_parse_integer(request->words[0] + size, 0, UINT32_MAX,
                                number);
}

void web_get_model_history(const struct web_call *call) {
    const struct model_history *history = find_history(call);
    int64_t limit = UINT32_MAX;
    struct model_text out;

    if (history == NULL) {
        return;
    }
    if (call->request->word_count != 0 &&
        !read_sole_number(call->request, "limit=", &limit)) {
        http_refuse(call->exchange, 400, "query",
                    "invalid query: expected limit=NUMBER");
        return;
    }
    if (web_open_model_text(&out)) {
        model_history_write(history, (size_t)limit, &out.json);
        web_close_model_text(&out);
    }
    web_answer_model(call->exchange, &out);
    free(out.text);
}

static void answer_past_model(const struct web_call *call,
                              struct model_choice choice) {
    const struct model_history *history = find_history(call);
    struct fault fault = {0};
    struct history_entry entry = {0};

    if (history == NULL) {
        return;
    }
    if (model_history_read(history, choice, &entry, &fault) == QRES_OK) {
        answer_with_model(call, &entry.model);
    } else if (fault.result == QRES_E_FOUND) {
        http_refuse(call->exchange, 404, "step", fault.reason);
    } else {
        http_refuse(call->exchange, 500, "damaged", fault.reason);
    }
    free(entry.coefficients);
}

void web_get_model(const struct web_call *call) {
    enum swarm_view view = SWARM_VIEW_GLOBAL;
    struct swarm_info info;
    struct swarm_model model;
    int64_t step;

    if (read_sole_number(call->request, "applied_steps=", &step)) {
        answer_past_model(
            call, (struct model_choice){.applied_steps = (uint32_t)step});
        return;
    }
    if (call->request->word_count == 1 &&
        strncmp(call->request->words[0], "digest=", 7) == 0) {
        answer_past_model(
            call, (struct model_choice){.digest = call->request->words[0] + 7});
        return;
    }
    for (unsigned i = 0; i < call->request->word_count; i++) {
        if (strcmp(call->request->words[i], "view=local") == 0) {
            view = SWARM_VIEW_LOCAL;
        } else if (strcmp(call->request->words[i], "view=global") != 0) {
            http_refuse(call->exchange, 400, "query",
                        "invalid query: expected view=global or view=local, or "
                        "applied_steps=NUMBER or digest=HEX");
            return;
        }
    }
    if (!web_find_swarm(call->web, call->exchange, &info)) {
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
    answer_with_model(call, &model);
}

/* ---- the policy --------------------------------------------------------- */

bool web_has_projection(const struct swarm_info *info) {
    return info->training != NULL &&
           info->training->projection != QRES_PROJECTION_NONE;
}

static void write_precision(const struct qres_training *training,
                            struct json *json) {
    bool is_exact = qres_training_has_payloads(training);
    bool has_lanes = is_exact && qres_training_has_groups(training);

    json_exact(json, "gain", is_exact ? 1 : training->gain / 256.0);
    json_count(json, "fraction_bits", training->fraction_bits);
    json_count(json, "bits", has_lanes ? 64 : training->change_bits);
    if (has_lanes) {
        json_exact(json, "range",
                   ldexp(1, 62 - qres_training_lane_bits(training)));
        json_exact(json, "resolution",
                   ldexp(1, -qres_training_lane_bits(training)));
    }
}

static void write_policy(const struct swarm_info *info, struct json *json) {
    static const char *const projections[] = {"none", "fixed", "arrays"};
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
    json_text(json, "projection", projections[training->projection]);
    json_hex(json, "seed", training->seed, sizeof training->seed);
    json_hex(json, "initial", training->initial, sizeof training->initial);
    json_exact(json, "momentum", training->momentum / 256.0);
    json_exact(json, "norm",
               is_committee ? ldexp(training->norm, -training->fraction_bits)
                            : info->norm);
    write_precision(training, json);
    json_bool(json, "masked", training->is_masked || info->group != NULL);
    json_bool(json, "transition_proofs", info->binds_parent);
    json_bool(json, "carries_loss", info->carries_loss);
    json_bool(json, "weighted", info->is_weighted);
    json_exact(json, "step_seconds", (double)info->step_us / 1e6);
    json_bool(json, "paced", info->is_paced);
    json_bool(json, "waiting", info->is_waiting);
    if (info->blocks != 0) {
        json_count(json, "privacy_blocks", info->blocks);
    }
    if (info->privacy != NULL) {
        json_bool(json, "has_sums",
                  info->submission == QRES_SUBMISSION_PENDING ||
                      info->submission == QRES_SUBMISSION_PUBLISHED);
    }
    json_bool(json, "current", info->is_current);
    json_count(json, "sent_bytes", info->sent_bytes);
}

static void write_extension(struct web *web, const struct swarm_info *info,
                            struct json *json) {
    uint64_t deadline_s = qres_policy_get_limits(info->policy).deadline_s;
    bool is_extended = qres_policy_is_extended(info->policy);
    struct swarm_model model = {0};

    if (info->training != NULL) {
        (void)membership_model(web->config.status->membership,
                               SWARM_VIEW_GLOBAL, &model);
    }
    json_bool(json, "extended", is_extended);
    json_bool(json, "early_steps", qres_policy_has_early_steps(info->policy));
    json_count(json, "metrics_max",
               is_extended ? qres_policy_metrics(info->policy) : 0);
    json_count_or_null(json, "deadline_seconds", deadline_s != 0, deadline_s);
    json_count(json, "applied_steps", model.applied_steps);
    json_bool(json, "binary", info->training != NULL);
}

/* The founders were dealt out in turn, so their stride counts the groups. */
static void write_group(const struct group_report *group, struct json *json) {
    const struct mate_place place = group->place;

    json_open(json, "group", '[');
    for (unsigned i = 0; i < place.size; i++) {
        json_count(json, NULL, group->holders[i]);
    }
    json_close(json, ']');
    json_count(json, "group_id", place.first);
    json_count(json, "founding_groups",
               place.first <= place.stride ? place.stride : 0);
}

void web_refuse_built_in(struct http_exchange *exchange) {
    http_refuse(exchange, 409, "swarm",
                "this swarm shares the built-in model and accepts no weights; "
                "create a vector swarm with `qres swarm init --vector N`");
}

void web_get_model_policy(const struct web_call *call) {
    char text[2048];
    struct json json = {.memory = text, .memory_size = sizeof text};
    struct swarm_info info;

    if (!web_find_swarm(call->web, call->exchange, &info)) {
        return;
    }
    if (info.length == 0) {
        web_refuse_built_in(call->exchange);
        return;
    }
    json_open_compact(&json, NULL, '{');
    write_policy(&info, &json);
    write_extension(call->web, &info, &json);
    if (info.group != NULL) {
        write_group(info.group, &json);
    }
    json_close(&json, '}');
    http_answer(call->exchange, 200, HTTP_JSON, text, json.size);
}
