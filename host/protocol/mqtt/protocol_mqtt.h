/*
 * protocol_mqtt.h: an MQTT client, broker addresses and topic filters.
 *
 * Module: protocol/mqtt. The client loads libmosquitto at run time.
 */
#ifndef QRES_HOST_PROTOCOL_MQTT_H
#define QRES_HOST_PROTOCOL_MQTT_H

#include "base_collections.h"
#include "base_os.h"

/* ==== MQTT broker (mqtt_broker.c) ========================================= */

/*
 * The address of a broker, and the files needed to log in. No error message
 * contains a URL or a credential, because either may be a secret.
 */

#define MQTT_CREDENTIALS_SIZE_MAX 8192

struct mqtt_url {
    struct net_address address;
    bool is_secure;          /* mqtts:// */
    bool accepts_clear_text; /* mqtt+insecure:// */
};

struct mqtt_broker {
    struct mqtt_url url;
    const char *credentials_file; /* or NULL */
    const char *ca_file;          /* NULL: the system's certificate store */
    const char *cert_file;        /* of the client; or NULL */
    const char *key_file;         /* given together with `cert_file` */
};

struct mqtt_credentials {
    char text[MQTT_CREDENTIALS_SIZE_MAX + 1];
    const char *user;     /* in `text` */
    const char *password; /* in `text`; or NULL */
};

/* Parses mqtt[s|+insecure]://HOST[:PORT]. Returns 0 or QRES_E_ARG. */
int mqtt_url_parse(struct mqtt_url *url, const char *text, struct fault *fault);

/*
 * Splits the first `size` bytes of `credentials->text`: one line USER:PASSWORD
 * or USER, or the user and the password on two lines. False if it is neither.
 */
bool mqtt_credentials_parse(struct mqtt_credentials *credentials, size_t size);
/* The same for a file. Returns 0, QRES_E_IO or QRES_E_DATA. */
int mqtt_credentials_read(struct mqtt_credentials *credentials,
                          const char *path, struct fault *fault);

/* Checks that the broker's files can be used. Returns 0 or their error. */
int mqtt_broker_check(const struct mqtt_broker *broker, struct fault *fault);

/* ==== MQTT topic (mqtt_topic.c) =========================================== */

/*
 * Topic filters, and patterns whose wildcards have names. A pattern is a filter
 * (MQTT 5, section 4.7) in which a name may follow each wildcard:
 * tele/+device/#rest.
 */

#define MQTT_PATTERN_SIZE_MAX   1024 /* bytes */
#define MQTT_WILDCARD_COUNT_MAX 32

/* The name of the levels that select a field. Only this name may repeat. */
#define MQTT_FIELD_WILDCARD "field"

/* What the wildcards of a pattern matched, as views of pattern and topic. */
struct mqtt_match {
    struct {
        struct qres_cell name; /* empty if the wildcard has none */
        struct qres_cell value;
    } wildcards[MQTT_WILDCARD_COUNT_MAX];
    size_t count;
};

/* Whether it is non-empty UTF-8 without characters that brokers may refuse. */
bool mqtt_text_is_valid(const char *text);

/* Both return 0 or QRES_E_ARG. A topic is one that can be published to. */
int mqtt_topic_check(const char *topic, struct fault *fault);
int mqtt_pattern_check(const char *pattern, struct fault *fault);

/* Accepts any topic. The pattern must be valid unless `match` is NULL. */
bool mqtt_pattern_match(const char *pattern, const char *topic,
                        struct mqtt_match *match);

/*
 * Adds the filter of a valid pattern to a list that is initially empty.
 * A broker may send one copy of a message
 * for each matching subscription, so overlapping filters are replaced by the
 * narrowest one that covers them. Returns 0 or QRES_E_MEMORY.
 */
int mqtt_filters_add(struct string_array *filters, const char *pattern);

/* ==== MQTT client (mqtt_client.c) ========================================= */

/*
 * An MQTT client that acknowledges only stored messages. It runs on a libuv
 * loop, speaks MQTT 5 or else 3.1.1, and reconnects until it is closed.
 * Subscriptions and publications use QoS 1. All functions and callbacks run on
 * the loop's thread. The program must ignore SIGPIPE.
 */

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
    bool is_persistent;  /* the broker queues messages between connections */
    bool wants_retained; /* on every connection, also with MQTT 5 */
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

/* Receives the broker's answer to a publication: NULL, or why it failed. */
struct mqtt_receipt {
    void (*on_settled)(void *context, const char *problem);
    void *context;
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
/*
 * Repeats the subscriptions whose filters match the topic, or all if it is
 * NULL, so that the broker sends their retained messages again. A new
 * connection does that anyway.
 */
void mqtt_client_request_retained(struct mqtt_client *client,
                                  const char *topic);
/* Sets `wants_retained` for all later subscriptions. */
void mqtt_client_want_retained(struct mqtt_client *client);
/* Queues a copy of a message, also while disconnected; false if it cannot. */
bool mqtt_client_publish(struct mqtt_client *client, const char *topic,
                         struct qres_cell payload);
/* The same, with a receipt unless it returns false or is discarded. */
bool mqtt_client_publish_tracked(struct mqtt_client *client, const char *topic,
                                 struct qres_cell payload,
                                 struct mqtt_receipt receipt);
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
