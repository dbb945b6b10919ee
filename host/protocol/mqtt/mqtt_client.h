/*
 * mqtt_client.h: an MQTT client that acknowledges only stored messages.
 *
 * Module: protocol/mqtt. It runs on a libuv loop, speaks MQTT 5 or else 3.1.1,
 * and reconnects until it is closed. Subscriptions and publications use QoS 1.
 * All functions and callbacks run on the loop's thread. The program must ignore
 * SIGPIPE.
 */
#ifndef QRES_MQTT_CLIENT_H
#define QRES_MQTT_CLIENT_H

#include "mqtt_broker.h"
#include "mqtt_topic.h"

#define MQTT_OUTBOX_COUNT_MAX 1000 /* unconfirmed publications */

struct mqtt_client;
struct uv_loop_s;

/* Valid only during the callback. */
struct mqtt_message {
    const char *topic;
    struct qres_cell payload;
    bool is_retained; /* published before the subscription, at any time */
    bool needs_acknowledgement;
};

enum mqtt_flow {
    MQTT_FLOW_OPEN,
    MQTT_FLOW_PAUSED, /* the owner accepts no messages for the moment */
    MQTT_FLOW_STALLED /* the same, and it cannot store those that it has */
};

/*
 * They may call only mqtt_client_publish() and _update(). An owner that stores
 * no messages and has no obsolete filters needs only `on_message`.
 */
struct mqtt_callbacks {
    /* False: it was not kept, so the client reconnects to receive it again. */
    bool (*on_message)(void *context, const struct mqtt_message *message);
    /* Whether all messages so far that need an acknowledgement are durable. */
    bool (*is_durable)(void *context);
    /* Asks to make them durable now. Repeated until they are. */
    void (*sync)(void *context);
    /* A few more messages may arrive after the flow has stopped. */
    enum mqtt_flow (*flow)(void *context);
    /* The broker has removed the subscriptions of `obsolete`. */
    void (*on_unsubscribed)(void *context);
    /* A log line about a change of state. */
    void (*on_notice)(void *context, const char *text);
    /* The broker has accepted a connection, with its earlier session or not. */
    void (*on_connected)(void *context, bool is_resumed);
};

/* Everything that it points to must outlive the client. */
struct mqtt_client_config {
    struct uv_loop_s *loop;
    struct mqtt_broker broker;
    const char *client_id;
    bool is_persistent; /* the broker queues messages between connections */
    /* At least 5. A sync is requested within three quarters of it. */
    uint16_t keep_alive_s;
    const struct string_array *filters;
    const char *const *obsolete; /* [obsolete_count] filters to unsubscribe */
    size_t obsolete_count;
    const struct mqtt_callbacks *callbacks;
    void *context;
};

struct mqtt_client_stats {
    const char *protocol; /* "5" or "3.1.1"; NULL while disconnected */
    size_t subscriptions; /* granted on this connection */
    size_t refused_subscriptions;
    size_t unacknowledged; /* messages that wait for a sync */
    uint64_t connections;
    uint64_t received;
    uint64_t published;   /* confirmed by the broker */
    uint64_t unpublished; /* refused by it, or dropped from a full outbox */
    char problem[320];    /* why it is disconnected; or empty */
};

/* Checks that the library and the broker's files are usable: 0 or an error. */
int mqtt_client_check(const struct mqtt_broker *broker, struct fault *fault);

/*
 * Starts connecting; an unreachable broker is not an error. Returns 0, an error
 * of mqtt_client_check(), or QRES_E_MEMORY. After an error `*out` is NULL.
 */
int mqtt_client_open(struct mqtt_client **out,
                     const struct mqtt_client_config *config,
                     struct fault *fault);
/* Call it when the result of `is_durable` or `flow` may have changed. */
void mqtt_client_update(struct mqtt_client *client);
/* Queues a copy of a message, also while disconnected; false if it cannot. */
bool mqtt_client_publish(struct mqtt_client *client, const char *topic,
                         struct qres_cell payload);
/* Forgets the unconfirmed publications, so that closing does not send them. */
void mqtt_client_discard(struct mqtt_client *client);
const struct mqtt_client_stats *
mqtt_client_stats(const struct mqtt_client *client);
/*
 * Delivers no more messages. Acknowledges the earlier ones if they are durable,
 * sends the queued publications and disconnects, within a few seconds.
 */
void mqtt_client_close(struct mqtt_client *client);
/* After it was closed and the loop has ended. Accepts NULL. */
void mqtt_client_free(struct mqtt_client *client);

#endif
