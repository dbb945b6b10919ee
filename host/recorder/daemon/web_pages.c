/*
 * web_pages.c: facts as JSON.
 *
 * Module: recorder/daemon.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base_json.h"
#include "protocol_http.h"
#include "recorder_daemon_private.h"
#include "recorder_node.h"
#include "remote_settings.h"
#include "setting_keys.h"
#include "source_type.h"

/* The status stays "ok", because a restart by a watchdog would not help. */
static void write_health_damage(struct status *status, struct json *json) {
    damage_watch_update(&status->damage, status->state);
    if (status->damage.reports.count == 0) {
        return;
    }
    json_text(json, "message",
              "stored data is damaged or missing; run `qres check`");
    json_open(json, "damage", '{');
    for (unsigned i = 0; i < DAMAGE_KIND_COUNT; i++) {
        json_count(json, damage_kind_names[i],
                   damage_watch_count(&status->damage, (enum damage_kind)i));
    }
    json_close(json, '}');
}

void web_health(const struct web_call *call) {
    struct status *status = call->web->config.status;
    char text[1024];
    struct json json = {.memory = text, .memory_size = sizeof text};
    char reason[STATUS_REASON];

    if (web_can_write(call, reason)) {
        json_open_compact(&json, NULL, '{');
        json_text(&json, "status", "ok");
        if (call->web->config.settings
                ->influx) { /* its clients require a name */
            json_text(&json, "name", "qres");
        }
        /* Still 200: a restart would lose rows and repair no target. */
        if (!scope_is_limited(call->caller->token.scope)) {
            write_health_damage(status, &json);
            notifier_status_write_health(status->notifier, &json);
            protection_write_health(call->web->config.hook, &json);
        }
        json_close(&json, '}');
        http_answer(call->exchange, 200, HTTP_JSON, text, json.size);
    } else {
        http_refuse(call->exchange, 503, "unwritten", reason);
    }
}

/* ---- the recorder ------------------------------------------------------- */

/* since=STAMP may stand behind the path; others are left alone. */
static uint64_t find_stamp(const struct http_request *request) {
    static const char since[] = "since=";
    uint64_t stamp = 0;

    for (unsigned i = 0; i < request->word_count; i++) {
        if (strncmp(request->words[i], since, sizeof since - 1) == 0) {
            stamp = strtoull(request->words[i] + sizeof since - 1, NULL, 10);
        }
    }
    return stamp;
}

void web_write_status(const struct web_call *call, struct json *json) {
    struct status *status = call->web->config.status;

    if (scope_is_limited(call->caller->token.scope)) {
        json_integer(json, "pid", getpid());
        web_write_streams(call, json);
        return;
    }
    if (strcmp(web_influx_parameter(call->request, "watch"), "yes") == 0) {
        membership_watch_fleet(status->membership);
    }
    status_write(status, find_stamp(call->request), json);
    web_write_writers(call->web, json);
}

void web_write_streams(const struct web_call *call, struct json *json) {
    status_write_streams(call->web->config.status, call->caller->token.scope,
                         json);
}

void web_write_token(const struct web_call *call, struct json *json) {
    token_write_json(&call->caller->token, json);
    json_bool(json, "is_read_only", call->web->config.settings->http_read_only);
}

static void write_member_list(const struct web_call *call, const char *key,
                              enum membership_list list, struct json *json) {
    json_open(json, key, '[');
    membership_write_list(call->web->config.status->membership, list, json);
    json_close(json, ']');
}

void web_rounds(const struct web_call *call, struct json *json) {
    write_member_list(call, "rounds", MEMBERSHIP_ROUNDS, json);
}

void web_reputation(const struct web_call *call, struct json *json) {
    write_member_list(call, "reputation", MEMBERSHIP_REPUTATION, json);
}

void web_genes(const struct web_call *call, struct json *json) {
    write_member_list(call, "genes", MEMBERSHIP_GENES, json);
}

/* With what the node and its neighbourhood have to say of them. */
void web_peers(const struct web_call *call, struct json *json) {
    membership_write(call->web->config.status->membership,
                     find_stamp(call->request), json);
    json_integer(json, "pid", getpid());
}

static void steer(struct web *web, struct http_exchange *exchange,
                  bool is_member) {
    char text[32];
    char reason[REASON_SIZE];
    struct json json = {.memory = text, .memory_size = sizeof text};

    if (web->config.settings->join_count == 0) {
        http_refuse(exchange, 409, "alone",
                    "no join file is configured; start qresd with --join FILE");
    } else if (is_member && !membership_check_protection(
                                web->config.settings, web->config.status->state,
                                reason, sizeof reason)) {
        http_refuse(exchange, 409, "privacy", reason);
    } else if (!web->config.steer(web->config.context, is_member)) {
        http_refuse(exchange, 409, "swarm",
                    is_member ? "the node is already running"
                              : "the node is already stopped");
    } else {
        json_open_compact(&json, NULL, '{');
        json_bool(&json, "member", is_member);
        json_close(&json, '}');
        http_answer(exchange, 202, HTTP_JSON, text, json.size);
    }
}

void web_swarm_start(const struct web_call *call) {
    steer(call->web, call->exchange, true);
}

void web_swarm_stop(const struct web_call *call) {
    steer(call->web, call->exchange, false);
}

void web_write_stats(const struct web_call *call, struct json *json) {
    const struct status *status = call->web->config.status;
    struct http_counts counts;
    unsigned long long read = 0;
    unsigned long long safe = 0;
    unsigned long long rejected = call->web->ingest.rejected_count;
    struct archive_gain gain = {0};

    for (size_t i = 0; i < status->set->count; i++) {
        const struct stream *stream = &status->set->sources[i].stream;

        rejected += stream->stats.rejected;
        if (stream->table == NULL) { /* what parts have is in their table */
            read += stream->stats.read[STREAM_ROWS];
            safe += stream->stats.durable[STREAM_ROWS];
            gain.before += stream->stats.gain.before;
            gain.after += stream->stats.gain.after;
        }
    }
    http_count(call->web->server, &counts);
    json_open(json, "stats", '{');
    json_count(json, "rows_read", read);
    json_count(json, "rows_safe", safe);
    json_count(json, "rows_rejected", rejected);
    json_count(json, "series", status->set->budget.count);
    json_count(json, "text_bytes", gain.before);
    json_count(json, "coded_bytes", gain.after);
    json_count(json, "requests", counts.requests);
    json_count(json, "requests_refused", counts.refused);
    json_count(json, "connections", counts.connected);
    json_close(json, '}');
}

/* ---- columns ------------------------------------------------------------ */

typedef void gauge_writer(const struct gauge *gauge, struct json *json);

struct gauge_output {
    gauge_writer *write;
    struct json *json;
};

static void put_gauge(void *context, const void *name, size_t size,
                      const struct gauge *gauge) {
    const struct gauge_output *output = context;

    json_open(output->json, NULL, '{');
    json_bytes(output->json, "name", name, size);
    output->write(gauge, output->json);
    json_close(output->json, '}');
}

static void write_models(const struct web_call *call, gauge_writer *write,
                         struct json *json) {
    const struct source_set *set = call->web->config.status->set;
    struct series_listing listing = series_listing_begin(set);
    struct gauge_output output = {write, json};

    json_open(json, "streams", '[');
    for (size_t i = 0; i < set->count; i++) {
        char name[STREAM_NAME_SIZE];

        if (set->sources[i].is_dropped ||
            !web_covers(call, set->sources[i].stream.config.name)) {
            continue;
        }
        stream_name_list(set->sources[i].stream.config.state,
                         set->sources[i].stream.config.name, name);
        json_open(json, NULL, '{');
        json_text(json, "name", name);
        json_open(json, "columns", '[');
        series_listing_visit(&listing, &set->sources[i].stream, put_gauge,
                             &output);
        json_close(json, ']');
        json_close(json, '}');
    }
    json_close(json, ']');
    json_count(json, "omitted_series", listing.omitted);
}

static void write_inheritance(const struct inheritance *copy,
                              struct json *json) {
    json_open(json, "inherited", '{');
    json_text(json, "from", copy->donor);
    json_integer(json, "since", copy->start_s);
    if (copy->mismatch != MISMATCH_NONE) {
        json_integer(json, "dropped", copy->drop_s);
        json_text(json, "reason",
                  peer_mismatch_text((enum peer_mismatch)copy->mismatch));
    }
    json_close(json, '}');
}

static void write_regime(const struct gauge *gauge, struct json *json) {
    const struct gauge_view view = gauge_view(gauge);
    double unit = pow(10, gauge->decimals);

    json_text(json, "regime", qres_regime_policy(gauge_regime(gauge))->name);
    json_real(json, "alarm", qres_detector_alarm(view.detector) / 256.0, 3);
    json_bool(json, "is_still", gauge->was_still);
    json_real(json, "value", (double)view.last / unit, (int)gauge->decimals);
    json_real(json, "expected", (double)view.expected / unit,
              (int)gauge->decimals);
    if (gauge->anomaly != NULL && gauge->anomaly->inherited != NULL) {
        write_inheritance(gauge->anomaly->inherited, json);
    }
}

void web_write_analytics(const struct web_call *call, struct json *json) {
    write_models(call, write_regime, json);
}

/* As integers: pages in a browser compute with the same bits. */
static void write_model(const struct gauge *gauge, struct json *json) {
    const struct gauge_view view = gauge_view(gauge);
    const struct qres_neuron *neuron = view.nlms;

    json_count(json, "decimals", gauge->decimals);
    json_integer(json, "last", view.last);
    json_integer(json, "expected", view.expected);
    json_count(json, "shift", neuron->shift);
    json_open(json, "weights", '[');
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        json_integer(json, NULL, neuron->weights[i]);
    }
    json_close(json, ']');
    json_open(json, "inputs", '[');
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        json_integer(json, NULL, neuron->inputs[i]);
    }
    json_close(json, ']');
}

void web_write_wisdom(const struct web_call *call, struct json *json) {
    write_models(call, write_model, json);
}

/* ---- settings ----------------------------------------------------------- */

/* A key whose value is its member. Another kind has its own JSON form. */
static void write_key(const struct setting_key *key, const void *target,
                      struct json *json) {
    const void *member = (const char *)target + key->offset;

    if (key->get != NULL) {
        json_open(json, key->name, '[');
        for (size_t i = 0; key->get(target, i) != NULL; i++) {
            json_text(json, NULL, key->get(target, i));
        }
        json_close(json, ']');
    } else if (key->is_command) {
        char shown[STATE_PATH_SIZE];

        json_text(json, key->name,
                  settings_hide_arguments(*(char *const *)member, shown));
    } else if (key->kind == SETTING_TEXT) {
        json_text(json, key->name, *(char *const *)member);
    } else if (key->kind == SETTING_BOOLEAN) {
        json_bool(json, key->name, *(const bool *)member);
    } else if (key->kind == SETTING_SIZE) {
        json_count(json, key->name, *(const uint64_t *)member);
    } else if (key->kind == SETTING_NUMBER) {
        unsigned number = *(const unsigned *)member;

        json_count_or_null(json, key->name, number != 0 || !key->is_of_stream,
                           number);
    }
}

/* The running recorder knows the effective `state` and `site`. */
static void write_keys(const void *target, bool is_stream, struct json *json) {
    for (const struct setting_key *key = setting_keys; key->name != NULL;
         key++) {
        if (key->is_of_stream == is_stream && strcmp(key->name, "state") != 0 &&
            strcmp(key->name, "site") != 0) {
            write_key(key, target, json);
        }
    }
}

static void write_privacy(const struct web *web, struct json *json) {
    struct swarm_info info;
    bool is_training =
        membership_describe(web->config.status->membership, &info) &&
        info.training != NULL;
    struct privacy_terms terms = is_training && info.privacy != NULL
                                     ? *info.privacy
                                     : web->config.settings->privacy;
    uint32_t honest = is_training && info.honest != 0 ? info.honest : 1;

    privacy_terms_complete(&terms);
    if (!(terms.epsilon > 0)) {
        json_null(json, "privacy");
        return;
    }
    json_open(json, "privacy", '{');
    json_approximate(json, "epsilon", privacy_member_budget(&terms, honest));
    json_approximate(json, "delta", terms.delta);
    json_count(json, "releases", terms.releases);
    json_approximate(json, "bound", terms.bound);
    json_approximate(json, "days", (double)terms.standing_s / 86400);
    if (terms.blocks != 0) {
        json_open(json, "block", '{');
        json_count(json, "blocks", terms.blocks);
        json_approximate(json, "epsilon", terms.epsilon);
        json_close(json, '}');
    }
    json_close(json, '}');
}

/* An option has the name of its key, without the name of the URL's key. */
static void write_remote(const struct remote_setting *setting, const char *name,
                         struct json *json) {
    struct remote_server server;

    json_open(json, NULL, '{');
    for (unsigned k = 0; k < REMOTE_OPTION_COUNT; k++) {
        const struct setting_key *key = remote_settings_key(setting->kind, k);

        if (key != NULL) {
            json_text(json,
                      k == REMOTE_URL ? "url" : key->name + strlen(name) + 1,
                      remote_settings_shown(setting, k, &server));
        }
    }
    json_close(json, '}');
}

static void write_remotes(const struct settings *settings,
                          enum remote_kind kind, struct json *json) {
    const char *name = remote_settings_key(kind, REMOTE_URL)->name;

    json_open(json, name, '[');
    for (const struct remote_setting *at = settings->remotes; at != NULL;
         at = at->next) {
        if (at->kind == kind) {
            write_remote(at, name, json);
        }
    }
    json_close(json, ']');
}

/* As they hold, defaults too. Files of secrets are named, not read. */
void web_write_settings(const struct web_call *call, struct json *json) {
    const struct settings *settings = call->web->config.settings;

    json_open(json, "settings", '{');
    json_text(json, "state", call->web->config.status->state);
    write_keys(settings, false, json);
    write_privacy(call->web, json);
    for (unsigned kind = 0; kind < REMOTE_KIND_COUNT; kind++) {
        write_remotes(settings, kind, json);
    }
    forward_status_write_settings(call->web->config.status, json);
    json_open(json, "streams", '[');
    for (size_t i = 0; i < settings->count; i++) {
        const struct stream_setting *stream = &settings->streams[i];

        json_open(json, NULL, '{');
        json_text(json, "name", stream->name);
        json_text(json, "place", stream->place);
        json_text(json, "source", stream->type->key);
        write_keys(stream, true, json);
        json_close(json, '}');
    }
    json_close(json, ']');
    json_close(json, '}');
}
