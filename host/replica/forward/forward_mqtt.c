/*
 * forward_mqtt.c: exchanges messages with a recorder through an MQTT broker.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 2.1.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

#include "protocol_mqtt.h"
#include "replica_forward_private.h"

#define KEEP_ALIVE_S       240 /* pings cost money on a metered link */
#define POLL_MS            100
#define CONNECT_TIMEOUT_MS 60000
#define TIMEOUT_MIN_MS     3000
#define TIMEOUT_MAX_MS     60000
#define SLOW_BYTES_PER_MS  4 /* a request gets the time for this rate on top */

struct broker_link {
    const struct forward_config *config;
    uv_loop_t loop;
    uv_timer_t timer;
    struct mqtt_client *client; /* or NULL */
    struct string_array filters;
    char client_id[24];
    char topic[FORWARD_TOPIC_SIZE];
    uint64_t timeout_ms;

    struct forward_key key;
    uint8_t mac[FORWARD_MAC_SIZE]; /* of the last request */
    struct forward_reply reply;
    bool has_reply;
};

static bool on_message(void *context, const struct mqtt_message *message) {
    struct broker_link *link = context;

    link->has_reply |= forward_reply_read(&link->reply, &link->key, link->mac,
                                          message->payload);
    return true;
}

/* It only wakes the loop. */
static void on_timer(uv_timer_t *timer) {
    (void)timer;
}

/* ---- the connection ----------------------------------------------------- */

/* Client IDs are random, so that two gateways never evict each other. */
static int open_client(struct broker_link *link, struct fault *fault) {
    static const struct mqtt_callbacks callbacks = {.on_message = on_message};
    const struct mqtt_client_config config = {
        .loop = &link->loop,
        .broker = forward_target_server(link->config->target),
        .client_id = link->client_id,
        .keep_alive_s = KEEP_ALIVE_S,
        .filters = &link->filters,
        .callbacks = &callbacks,
        .context = link};
    uint64_t random = 0;

    if (link->client != NULL || forward_random(&random, fault) != QRES_OK) {
        return fault->result;
    }
    (void)snprintf(link->client_id, sizeof link->client_id, "qres%016" PRIx64,
                   random);
    return mqtt_client_open(&link->client, &config, fault);
}

static void close_client(struct broker_link *link) {
    if (link->client != NULL) {
        mqtt_client_discard(link->client);
        mqtt_client_close(link->client);
    }
    (void)uv_run(&link->loop, UV_RUN_DEFAULT);
    mqtt_client_free(link->client);
    link->client = NULL;
}

static int open_link(void **state, const struct forward_config *config,
                     struct fault *fault) {
    const struct forward_url url = forward_target_url(config->target);
    struct broker_link *link = calloc(1, sizeof *link);
    char replies[FORWARD_TOPIC_SIZE];

    if (link == NULL || uv_loop_init(&link->loop) != 0) {
        free(link);
        return fault_code(fault, QRES_E_MEMORY);
    }
    *state = link;
    link->config = config;
    link->timeout_ms = TIMEOUT_MIN_MS;
    (void)uv_timer_init(&link->loop, &link->timer);
    (void)uv_timer_start(&link->timer, on_timer, POLL_MS, POLL_MS);
    uv_unref((uv_handle_t *)&link->timer);
    (void)snprintf(link->topic, sizeof link->topic,
                   "%.*s" FORWARD_REQUEST_LEVEL "%s", FORWARD_URL_MAX,
                   url.place, config->site);
    (void)snprintf(replies, sizeof replies, "%.*s" FORWARD_REPLY_LEVEL "%s",
                   FORWARD_URL_MAX, url.place, config->site);
    return fault_code(fault, mqtt_filters_add(&link->filters, replies));
}

static void close_link(void *state) {
    struct broker_link *link = state;

    if (link != NULL) {
        uv_close((uv_handle_t *)&link->timer, NULL);
        close_client(link);
        (void)uv_loop_close(&link->loop);
        string_array_free(&link->filters);
        free(link);
    }
}

static void tick(void *state) {
    (void)uv_run(&((struct broker_link *)state)->loop, UV_RUN_NOWAIT);
}

/* ---- requests ----------------------------------------------------------- */

/* Handles the next event; false if there is no more time for that. */
static bool step(struct broker_link *link, uint64_t deadline_ms) {
    if (uv_now(&link->loop) >= deadline_ms || forward_must_stop(link->config)) {
        return false;
    }
    (void)uv_run(&link->loop, UV_RUN_ONCE);
    return true;
}

static int subscribe(struct broker_link *link, struct fault *fault) {
    const struct mqtt_client_stats *stats;
    uint64_t deadline_ms;

    tick(link);
    if (link->client != NULL &&
        mqtt_client_stats(link->client)->subscriptions == 0) {
        close_client(link); /* the sender has its own back-off */
    }
    if (open_client(link, fault) != QRES_OK) {
        return fault->result;
    }
    stats = mqtt_client_stats(link->client);
    deadline_ms = uv_now(&link->loop) + CONNECT_TIMEOUT_MS;
    while (stats->subscriptions + stats->refused_subscriptions == 0 &&
           stats->problem[0] == '\0' && step(link, deadline_ms)) {
    }
    if (stats->subscriptions != 0) {
        return QRES_OK;
    }
    if (stats->refused_subscriptions != 0) {
        return fault_set(fault, QRES_E_IO,
                         "the broker refused the subscription to %.100s; check "
                         "its access rules",
                         link->filters.items[0]);
    }
    return fault_set(fault, QRES_E_IO, "cannot connect to the broker: %s",
                     stats->problem[0] != '\0' ? stats->problem : "timed out");
}

static void set_timeout(struct broker_link *link, uint64_t timeout_ms) {
    link->timeout_ms = timeout_ms < TIMEOUT_MIN_MS   ? TIMEOUT_MIN_MS
                       : timeout_ms > TIMEOUT_MAX_MS ? TIMEOUT_MAX_MS
                                                     : timeout_ms;
}

/* Brokers refuse a large message in each of these ways, or silently. */
static void publish(struct broker_link *link, struct qres_cell message,
                    struct forward_answer *answer) {
    const struct mqtt_client_stats *stats = mqtt_client_stats(link->client);
    const struct mqtt_client_stats before = *stats;
    uint64_t start_ms = uv_now(&link->loop);

    link->has_reply = false;
    answer->sent_size = message.size;
    (void)mqtt_client_publish(link->client, link->topic, message);
    while (!link->has_reply && stats->subscriptions != 0 &&
           stats->unpublished == before.unpublished &&
           step(link, start_ms + link->timeout_ms +
                          message.size / SLOW_BYTES_PER_MS)) {
    }
    if (link->has_reply) {
        set_timeout(link, 4 * (uv_now(&link->loop) - start_ms));
        forward_answer_of_reply(answer, &link->reply);
    } else if (stats->unpublished != before.unpublished) {
        forward_answer_set(answer, OUTCOME_TIMEOUT,
                           "the broker refused a message to %.100s; check its "
                           "access rules and size limit",
                           link->topic);
    } else if (stats->subscriptions == 0) {
        forward_answer_set(answer, OUTCOME_TIMEOUT,
                           "lost the connection to the broker: %s",
                           stats->problem);
        close_client(link);
    } else {
        set_timeout(link, 2 * link->timeout_ms);
        forward_answer_set(answer, OUTCOME_TIMEOUT,
                           "no reply from a receiver; check that one is "
                           "running with this topic "
                           "and the same secret");
        if (stats->published == before.published) { /* nor from the broker */
            close_client(link);
        }
    }
}

static void exchange(void *state, struct forward_request *request,
                     struct forward_answer *answer) {
    struct broker_link *link = state;
    const char *secret = link->config->target->options[FORWARD_SECRET_FILE];
    struct qres_buffer message = {0};
    struct fault fault = {0};

    if (forward_key_read(&link->key, secret, &fault) == QRES_OK &&
        subscribe(link, &fault) == QRES_OK &&
        fault_code(&fault, forward_request_write(request, &link->key,
                                                 &message)) == QRES_OK) {
        memcpy(link->mac, request->mac, sizeof link->mac);
        publish(link, qres_buffer_view(&message), answer);
    } else {
        forward_answer_set(answer, OUTCOME_FAILED, "%s", fault.reason);
        close_client(link);
    }
    qres_buffer_free(&message);
}

const struct forward_transport forward_mqtt = {
    .open = open_link, .exchange = exchange, .tick = tick, .close = close_link};
