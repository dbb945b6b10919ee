/*
 * mqtt_link.c: the recorder's one connection to an MQTT broker.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

#include <stdlib.h>
#include <string.h>

#include "availability.h"
#include "base_json.h"
#include "mqtt_target.h"
#include "replica_forward.h"
#include "rule_set.h"
#include "wall_clock.h"

#define KEEP_ALIVE_MIN_S 60
#define KEEP_ALIVE_MAX_S 600
#define REQUESTS_MAX     6 /* for retained messages, per minute */

/* JSON needs up to 6 bytes for one. */
#define SIGNATURE_SIZE (6 * MQTT_CLIENT_ID_MAX + 32)

const char *const mqtt_skip_names[MQTT_SKIP_COUNT] = {"retained", "empty",
                                                      "unmatched", "own_event"};

struct mqtt_link {
    struct source_set *set;
    struct source **sources; /* [source_count] that have topics */
    size_t source_count;
    struct string_array filters;
    struct mqtt_session session;
    struct mqtt_client *client;
    struct broker_watch watch;
    struct availability entities;
    bool wants_retained;   /* with each connection, for rules or entities */
    bool repeats_retained; /* the broker sends them only for that reason */
    bool owes_request; /* for retained messages; the quota has postponed it */
    struct hook_quota requests;
    uint64_t skipped[MQTT_SKIP_COUNT];
    uint64_t lost_session_count;
    char signature[SIGNATURE_SIZE]; /* the start of each of its events */
    size_t signature_size;
};

/* ---- events ------------------------------------------------------------- */

/* The signature also finds those of an earlier run that used another topic. */
static bool is_own_event(const struct mqtt_link *link,
                         const struct mqtt_message *message) {
    const char *topic = link->set->settings->mqtt.events;

    return (topic != NULL && strcmp(topic, message->topic) == 0) ||
           (message->payload.size >= link->signature_size &&
            memcmp(message->payload.text, link->signature,
                   link->signature_size) == 0);
}

/* ---- callbacks of the client -------------------------------------------- */

/*
 * A live message does not show whether the broker has retained it. Asking now
 * tells the rules which retained value is older than the condition.
 */
static void request_retained(struct mqtt_link *link, const char *topic) {
    if (!event_limit_take(&link->requests, REQUESTS_MAX, wall_clock_s())) {
        link->owes_request = true;
        return;
    }
    mqtt_client_request_retained(link->client,
                                 link->owes_request ? NULL : topic);
    link->owes_request = false;
    link->repeats_retained = true;
}

static bool on_message(void *context, const struct mqtt_message *message) {
    struct mqtt_link *link = context;
    enum topic_outcome outcome = TOPIC_NO_MATCH;
    bool is_repeat = message->is_retained && link->repeats_retained;
    struct rule_set *rules = link->set->config.hook->rules;
    uint64_t onset_count = rules != NULL ? rules->onset_count : 0;

    /* A wide pattern would record the batches that carry its own rows. */
    if (forward_message_is_one(message->topic, message->payload)) {
        link->skipped[MQTT_SKIP_UNMATCHED]++;
        return true;
    }
    if (is_own_event(link, message)) {
        link->skipped[MQTT_SKIP_OWN_EVENT]++;
        return true;
    }
    for (size_t i = 0; i < link->source_count; i++) {
        struct source *source = link->sources[i];
        /* A test closes each stream after its first row. */
        enum topic_outcome own =
            source->is_over
                ? TOPIC_LOST
                : topic_source_put(source, &link->entities, message, is_repeat);

        outcome = own > outcome ? own : outcome;
        if (own == TOPIC_KEPT && stream_is_full(&source->stream)) {
            stream_flush(&source->stream);
        }
    }
    if (rules != NULL && rules->onset_count != onset_count) {
        request_retained(link, message->topic);
    }
    link->skipped[MQTT_SKIP_UNMATCHED] += outcome == TOPIC_NO_MATCH;
    link->skipped[MQTT_SKIP_EMPTY] += outcome == TOPIC_EMPTY;
    link->skipped[MQTT_SKIP_RETAINED] += outcome == TOPIC_OLD;
    return outcome != TOPIC_LOST || link->set->config.is_test;
}

static bool is_durable(void *context) {
    const struct mqtt_link *link = context;

    for (size_t i = 0; i < link->source_count; i++) {
        if (!topic_source_is_durable(link->sources[i])) {
            return false;
        }
    }
    return true;
}

/* A failing stream retries by itself. */
static void sync_streams(void *context) {
    const struct mqtt_link *link = context;

    for (size_t i = 0; i < link->source_count; i++) {
        struct source *source = link->sources[i];

        if (!topic_source_is_durable(source) && !source->stream.is_failing) {
            stream_flush(&source->stream);
        }
    }
}

/*
 * Reading pauses during a sync. Otherwise steady traffic would always leave a
 * newer message that holds up the acknowledgements. QoS 0 messages would be
 * dropped by the broker, so they are buffered for as long as there is room.
 */
static enum mqtt_flow find_flow(void *context) {
    const struct mqtt_link *link = context;
    enum mqtt_flow flow = MQTT_FLOW_OPEN;

    for (size_t i = 0; i < link->source_count; i++) {
        const struct source *source = link->sources[i];
        bool is_awaited = !topic_source_is_durable(source);

        if (is_awaited && source->stream.is_failing) {
            return MQTT_FLOW_STALLED;
        }
        if ((is_awaited && source->stream.is_busy) ||
            stream_is_full(&source->stream) ||
            (source->is_over && !link->set->config.is_test)) {
            flow = MQTT_FLOW_PAUSED;
        }
    }
    return flow;
}

static void on_unsubscribed(void *context) {
    mqtt_session_forget_obsolete(&((struct mqtt_link *)context)->session);
}

static void on_connected(void *context, bool is_resumed) {
    struct mqtt_link *link = context;

    link->repeats_retained = link->wants_retained && is_resumed &&
                             !link->session.has_new_filters &&
                             strcmp(mqtt_link_stats(link)->protocol, "5") == 0;
    if (link->set->config.hook->rules != NULL) {
        rule_set_note_connection(link->set->config.hook->rules);
    }
    if (mqtt_session_connect(&link->session, is_resumed)) {
        link->lost_session_count++;
        news("mqtt: warning: the broker has lost the session of %s, so "
             "messages that were published while the recorder was disconnected "
             "are missing; enable persistence at the broker, and reconnect "
             "before sessions expire",
             link->session.client_id);
    }
}

static void on_notice(void *context, const char *text) {
    (void)context;
    news("mqtt: %s", text);
}

/* ---- life cycle --------------------------------------------------------- */

static int attach_sources(struct mqtt_link *link) {
    struct source_set *set = link->set;
    int result = QRES_OK;

    link->wants_retained = set->settings->rules != NULL;
    link->sources = calloc(set->settings->count + 1, sizeof(struct source *));
    if (link->sources == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0;
         set->sources != NULL && i < set->settings->count && result == QRES_OK;
         i++) {
        if (set->sources[i].type == &topic_source) {
            link->sources[link->source_count++] = &set->sources[i];
            link->wants_retained |= topic_source_has_entities(&set->sources[i]);
            result = topic_source_attach(&set->sources[i], &link->filters,
                                         &link->client);
        }
    }
    return result;
}

/* A test must not receive the messages that are queued for the recorder. */
static bool open_session(struct mqtt_link *link) {
    const struct stream_config *config = &link->set->config;
    struct json json = {.memory = link->signature,
                        .memory_size = sizeof link->signature};
    struct fault fault = {0};

    if ((config->is_test
             ? mqtt_session_open_temporary(&link->session, &fault)
             : mqtt_session_open(&link->session, config->state,
                                 link->set->settings->mqtt.client_id,
                                 &link->filters, &fault)) != QRES_OK) {
        news("%s/mqtt: %s", config->state, fault.reason);
        return false;
    }
    if (!config->is_test) {
        availability_open(&link->entities, link->set,
                          STATE_PATH("%s.entities", link->session.prefix));
        config->hook->find_entity = availability_find;
        config->hook->are_twins = availability_are_twins;
        config->hook->word_return = availability_word_return;
    }
    mqtt_target_begin_payload(link->session.client_id, &json);
    link->signature_size = json.size;
    return true;
}

/* A ping needs a sync first, so it should be rarer than the regular ones. */
static uint16_t choose_keep_alive_s(const struct settings *settings) {
    uint64_t seconds = 2 * settings_sync_ms(settings) / 1000;

    if (seconds < KEEP_ALIVE_MIN_S) {
        return KEEP_ALIVE_MIN_S;
    }
    return seconds < KEEP_ALIVE_MAX_S ? (uint16_t)seconds : KEEP_ALIVE_MAX_S;
}

static bool open_client(struct mqtt_link *link) {
    static const struct mqtt_callbacks callbacks = {
        on_message,      is_durable, sync_streams, find_flow,
        on_unsubscribed, on_notice,  on_connected};
    const struct source_set *set = link->set;
    const struct mqtt_client_config config = {
        .loop = set->config.hook->loop,
        .broker = settings_mqtt_broker(set->settings),
        .client_id = link->session.client_id,
        .is_persistent = !set->config.is_test,
        .wants_retained = link->wants_retained,
        .keep_alive_s = choose_keep_alive_s(set->settings),
        .filters = &link->filters,
        .obsolete = (const char *const *)link->session.obsolete.items,
        .obsolete_count = link->session.obsolete.count,
        .callbacks = &callbacks,
        .context = link};
    struct fault fault = {0};

    if (mqtt_client_open(&link->client, &config, &fault) != QRES_OK) {
        news("mqtt: %s", fault.reason);
        return false;
    }
    return true;
}

/* NULL unless the stream gets its rows from the broker. */
static const struct source *find_fed(const struct mqtt_link *link,
                                     const char *stream) {
    const struct source *source =
        link != NULL ? source_set_find(link->set, stream) : NULL;

    return source != NULL && (source->type == &topic_source ||
                              source->last_input == topic_source.key)
               ? source
               : NULL;
}

bool mqtt_link_is_down_for(const struct mqtt_link *link, const char *stream) {
    return link != NULL && link->watch.is_down &&
           find_fed(link, stream) != NULL;
}

bool mqtt_link_is_cut_off(const struct mqtt_link *link, struct alert_key key) {
    const struct source *source = find_fed(link, key.stream);

    /* An entity that is still unavailable has no need to connect again. */
    return source != NULL &&
           broker_watch_excuses(&link->watch, &source->stream, key) &&
           availability_find(&link->entities, key).state != ENTITY_LOST;
}

bool mqtt_link_open(struct mqtt_link **link, struct source_set *set) {
    *link = NULL;
    if (set->settings->mqtt.url == NULL) {
        return true;
    }
    *link = calloc(1, sizeof **link);
    if (*link != NULL) {
        (*link)->set = set;
    }
    if (*link == NULL || attach_sources(*link) != QRES_OK) {
        news("out of memory");
        return false;
    }
    return open_session(*link) && open_client(*link);
}

void mqtt_link_attach(struct mqtt_link *link, struct mqtt_target *target) {
    if (link != NULL) {
        target->recorder = link->session.client_id;
        target->client = link->client;
    }
}

void mqtt_link_tick(struct mqtt_link *link) {
    if (link != NULL && link->client != NULL && !link->set->config.is_test) {
        broker_watch_tick(&link->watch, link->set->config.hook,
                          link->set->settings->mqtt.url, mqtt_link_stats(link));
        availability_tick(&link->entities, link->watch.connected_s);
        if (link->set->settings->rules != NULL) { /* the dashboard adds some */
            link->wants_retained = true;
            mqtt_client_want_retained(link->client);
        }
        if (link->owes_request) {
            request_retained(link, NULL);
        }
    }
}

void mqtt_link_close(struct mqtt_link *link) {
    if (link != NULL && link->client != NULL) {
        mqtt_client_close(link->client);
    }
}

void mqtt_link_free(struct mqtt_link *link) {
    if (link != NULL) {
        mqtt_client_free(link->client);
        availability_close(&link->entities);
        mqtt_session_free(&link->session);
        string_array_free(&link->filters);
        free(link->sources);
        free(link);
    }
}

/* ---- status ------------------------------------------------------------- */

const struct mqtt_client_stats *mqtt_link_stats(const struct mqtt_link *link) {
    return mqtt_client_stats(link->client);
}

uint64_t mqtt_link_skipped(const struct mqtt_link *link, enum mqtt_skip why) {
    return link->skipped[why];
}

void mqtt_link_write_status(const struct mqtt_link *link, struct json *json) {
    const struct mqtt_client_stats *stats;

    if (link == NULL) {
        return;
    }
    stats = mqtt_link_stats(link);
    json_open(json, "mqtt", '{');
    json_text(json, "broker", link->set->settings->mqtt.url);
    json_text(json, "client_id", link->session.client_id);
    json_bool(json, "is_connected", stats->protocol != NULL);
    json_text(json, "protocol", stats->protocol);
    json_text(json, "problem",
              stats->problem[0] != '\0' ? stats->problem : NULL);
    json_count(json, "connections", stats->connections);
    json_count(json, "subscriptions", stats->subscriptions);
    json_count(json, "subscriptions_refused", stats->refused_subscriptions);
    json_count(json, "received", stats->received);
    json_count(json, "unacknowledged", stats->unacknowledged);
    json_open(json, "skipped", '{');
    for (unsigned i = 0; i < MQTT_SKIP_COUNT; i++) {
        json_count(json, mqtt_skip_names[i], link->skipped[i]);
    }
    json_close(json, '}');
    json_count(json, "events_published", stats->published);
    json_count(json, "events_dropped", stats->unpublished);
    json_count(json, "sessions_lost", link->lost_session_count);
    json_close(json, '}');
}
