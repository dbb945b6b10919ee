/*
 * mqtt_state.h: the state of a client, shared by the files of the module.
 *
 * Module: protocol/mqtt.
 *
 * Private to this module.
 */
#ifndef QRES_MQTT_STATE_H
#define QRES_MQTT_STATE_H

#include "base_platform.h"
#include "mqtt_dial.h"

struct mqtt_publication {
    struct mqtt_publication *next;
    struct mqtt_receipt receipt;
    int id;        /* on the current connection; 0: not queued there yet */
    bool was_sent; /* on any connection */
    size_t size;   /* of the payload */
    char text[];   /* the topic, a NUL byte and the payload */
};

struct mqtt_subscription {
    int id;           /* of the unanswered request; or 0 */
    int result;       /* the last one that was logged; 0: none */
    bool is_repeated; /* at the next write, for its retained messages */
};

/* One connection. It is freed when its handle has closed. */
struct mqtt_connection {
    uv_poll_t poll;
    int fd; /* a duplicate, because the library closes its own at any time */
    int events;
    struct mosquitto *handle; /* NULL: only waiting for the broker to close */
    uint64_t opened_ms;
    uint64_t keep_alive_ms;
    bool is_accepted; /* by a CONNACK packet */
    bool is_refused;
    bool is_version_refused;
    bool is_disconnecting;
    size_t unanswered_subscriptions;
    size_t unanswered_removals;
    bool has_unsent_request;       /* a subscription `is_repeated` */
    char reason[MQTT_REASON_SIZE]; /* why it has ended, or must end */
    bool has_ended;

    /* Acknowledgements; see mqtt_client.c. */
    size_t held_count;
    size_t released_count; /* by the last release */
    uint64_t released_ms;
    uint64_t received_ms;
    uint64_t written_ms;
    uint64_t draining_ms; /* since when it waits for a sync; or 0 */
    bool has_lost_message;
};

struct mqtt_client {
    struct mqtt_client_config config;
    struct mqtt_client_stats stats;
    char name[NET_TEXT_SIZE]; /* HOST:PORT */
    uv_timer_t timer;
    uv_async_t dialled;
    struct mqtt_dial *dial;             /* or NULL */
    struct mqtt_connection *connection; /* or NULL */
    int protocol;                       /* of the current or next attempt */
    unsigned unanswered_count;          /* consecutive MQTT 5 attempts */
    uint64_t retry_ms;                  /* time of the next attempt */
    uint64_t backoff_ms;
    uint64_t closing_ms; /* since when it is closing; or 0 */
    bool is_closed;

    struct mqtt_subscription *subscriptions; /* one for each filter */
    bool has_unsubscribed;
    struct mqtt_publication *outbox; /* oldest first */
    size_t outbox_count;
    bool has_logged_unpublished;
};

/* ---- mqtt_packets.c ----------------------------------------------------- */

/* The time of the loop; never 0. */
uint64_t mqtt_now_ms(const struct mqtt_client *client);
void mqtt_notice(const struct mqtt_client *client, const char *format, ...)
    PRINTF_LIKE(2, 3);
/* Marks the connection as ended. The first reason is kept. */
void mqtt_end(struct mqtt_connection *connection, const char *reason);
/* Makes the library report the packets of the current connection. */
void mqtt_set_handlers(struct mqtt_client *client);

/* ---- mqtt_outbox.c ------------------------------------------------------ */

bool mqtt_outbox_add(struct mqtt_client *client, const char *topic,
                     struct qres_cell payload, struct mqtt_receipt receipt);
/* Whether a publication has never been passed to a connection. */
bool mqtt_outbox_has_unsent(const struct mqtt_client *client);
/* Passes the publications that the connection lacks to its queue. */
void mqtt_outbox_send(struct mqtt_client *client);
/* Removes a publication that was confirmed, or refused with `problem`. */
void mqtt_outbox_settle(struct mqtt_client *client, int id,
                        const char *problem);
/* The connection has ended: all publications must be sent again. */
void mqtt_outbox_rewind(struct mqtt_client *client);
void mqtt_outbox_free(struct mqtt_client *client);

#endif
