/*
 * mqtt_packets.c: handles the packets that the library has read.
 *
 * Module: protocol/mqtt. The handlers only queue packets and change state.
 */
#include <errno.h>
#include <stdarg.h>
#include <string.h>

#include "mqtt_state.h"

#define FAILURE_CODE_MIN 0x80

uint64_t mqtt_now_ms(const struct mqtt_client *client) {
    return uv_now(client->config.loop) + 1;
}

void mqtt_notice(const struct mqtt_client *client, const char *format, ...) {
    char text[1024];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (client->config.callbacks->on_notice != NULL) {
        client->config.callbacks->on_notice(client->config.context, text);
    }
}

void mqtt_end(struct mqtt_connection *connection, const char *reason) {
    connection->has_ended = true;
    if (connection->reason[0] == '\0') {
        (void)snprintf(connection->reason, MQTT_REASON_SIZE, "%s", reason);
    }
}

/* ---- CONNACK and DISCONNECT --------------------------------------------- */

/*
 * A session that has continued has received the retained messages before,
 * except for those published with QoS 0 while it was disconnected.
 */
static void subscribe(struct mqtt_client *client) {
    const struct mqtt_library *library = mqtt_library();
    const struct mqtt_client_config *config = &client->config;
    struct mqtt_connection *connection = client->connection;
    int options =
        client->protocol == MQTT_PROTOCOL_V5 && !config->wants_retained
            ? MQTT_SUB_OPT_SEND_RETAIN_NEW
            : 0;
    int result = MOSQ_ERR_SUCCESS;

    for (size_t i = 0; i < config->filters->count && result == 0; i++) {
        result = library->subscribe_v5(
            connection->handle, &client->subscriptions[i].id,
            config->filters->items[i], 1, options, NULL);
        connection->unanswered_subscriptions++;
    }
    for (size_t i = 0;
         i < config->obsolete_count && !client->has_unsubscribed && result == 0;
         i++) {
        result =
            library->unsubscribe(connection->handle, NULL, config->obsolete[i]);
        connection->unanswered_removals++;
    }
    if (result != MOSQ_ERR_SUCCESS) {
        mqtt_end(connection, mqtt_error_text(result));
    }
}

static void note_refusal(struct mqtt_connection *connection, int code) {
    char reason[MQTT_REASON_SIZE];

    connection->is_refused = true;
    connection->is_version_refused =
        code == MQTT_RC_UNSUPPORTED_PROTOCOL_VERSION ||
        code == CONNACK_REFUSED_PROTOCOL_VERSION;
    if (code == CONNACK_REFUSED_BAD_USERNAME_PASSWORD ||
        code == CONNACK_REFUSED_NOT_AUTHORIZED ||
        code == MQTT_RC_BAD_USERNAME_OR_PASSWORD ||
        code == MQTT_RC_NOT_AUTHORIZED) {
        mqtt_end(connection, "the broker refused the login; check the user "
                             "name and password in the credentials file");
        return;
    }
    (void)snprintf(
        reason, sizeof reason, "the broker refused the connection (%s)",
        code < FAILURE_CODE_MIN ? mqtt_library()->connack_string(code)
                                : mqtt_library()->reason_string(code));
    mqtt_end(connection, reason);
}

static void on_connect(struct mosquitto *handle, void *context, int code,
                       int flags, const mosquitto_property *properties) {
    struct mqtt_client *client = context;
    struct mqtt_connection *connection = client->connection;
    uint16_t keep_alive_s = 0;

    (void)handle;
    if (connection->is_accepted) {
        mqtt_end(connection, mqtt_error_text(MOSQ_ERR_PROTOCOL));
        return;
    }
    if (code != 0) {
        note_refusal(connection, code);
        return;
    }
    (void)mqtt_library()->property_read_int16(
        properties, MQTT_PROP_SERVER_KEEP_ALIVE, &keep_alive_s, false);
    if (keep_alive_s != 0) {
        connection->keep_alive_ms = keep_alive_s * UINT64_C(1000);
    }
    connection->is_accepted = true;
    client->stats.protocol =
        client->protocol == MQTT_PROTOCOL_V5 ? "5" : "3.1.1";
    client->stats.connections++;
    client->stats.problem[0] = '\0';
    mqtt_notice(client, "connected to %s as %s (MQTT %s, %s session)",
                client->name, client->config.client_id, client->stats.protocol,
                (flags & 1) != 0 ? "resumed" : "new");
    if (client->config.callbacks->on_connected != NULL) {
        client->config.callbacks->on_connected(client->config.context,
                                               (flags & 1) != 0);
    }
    subscribe(client);
}

/* `code` is an error of the library, or the reason code of the broker. */
static void on_disconnect(struct mosquitto *handle, void *context, int code) {
    const struct mqtt_client *client = context;
    char reason[MQTT_REASON_SIZE];

    (void)handle;
    if (code == MQTT_RC_SESSION_TAKEN_OVER) {
        mqtt_end(client->connection, "another client uses the same client ID; "
                                     "give each its own");
    } else if (code >= FAILURE_CODE_MIN) {
        (void)snprintf(reason, sizeof reason,
                       "the broker closed the connection (%s)",
                       mqtt_library()->reason_string(code));
        mqtt_end(client->connection, reason);
    } else {
        mqtt_end(client->connection,
                 mqtt_error_text(code == 0 ? MOSQ_ERR_CONN_LOST : code));
    }
}

static void on_log(struct mosquitto *handle, void *context, int level,
                   const char *text) {
    const struct mqtt_client *client = context;

    (void)handle;
    mqtt_keep_error(client->connection->reason, level, text);
}

/* ---- SUBACK and UNSUBACK ------------------------------------------------ */

static void note_subscription(struct mqtt_client *client, size_t index,
                              int code) {
    struct mqtt_subscription *subscription = &client->subscriptions[index];
    const char *filter = client->config.filters->items[index];
    bool is_new = subscription->result != code + 1;

    subscription->id = 0;
    subscription->result = code + 1;
    client->stats.subscriptions += code < FAILURE_CODE_MIN;
    client->stats.refused_subscriptions += code >= FAILURE_CODE_MIN;
    if (is_new && code >= FAILURE_CODE_MIN) {
        mqtt_notice(client,
                    "the broker refused the subscription to %.400s (%s); "
                    "check its access rules",
                    filter, mqtt_library()->reason_string(code));
    } else if (is_new && code == 0) {
        mqtt_notice(client,
                    "the broker granted only QoS 0 for %.400s, so a crash or "
                    "disconnection can lose messages",
                    filter);
    }
}

static void on_subscribe(struct mosquitto *handle, void *context, int id,
                         int count, const int *codes) {
    struct mqtt_client *client = context;
    size_t filter_count = client->config.filters->count;

    (void)handle;
    for (size_t i = 0; i < filter_count && count > 0; i++) {
        if (client->subscriptions[i].id != id) {
            continue;
        }
        note_subscription(client, i, codes[0]);
        if (--client->connection->unanswered_subscriptions == 0) {
            mqtt_notice(client, "subscribed to %zu of %zu topic filter%s%.400s",
                        client->stats.subscriptions, filter_count,
                        filter_count == 1 ? ": " : "s",
                        filter_count == 1 ? client->config.filters->items[0]
                                          : "");
        }
    }
}

static void on_unsubscribe(struct mosquitto *handle, void *context, int id) {
    struct mqtt_client *client = context;
    struct mqtt_connection *connection = client->connection;

    (void)handle;
    (void)id;
    if (connection->unanswered_removals != 0 &&
        --connection->unanswered_removals == 0) {
        client->has_unsubscribed = true;
        client->config.callbacks->on_unsubscribed(client->config.context);
    }
}

/* ---- PUBLISH and PUBACK ------------------------------------------------- */

/* The library has already queued the acknowledgement. */
static void on_message(struct mosquitto *handle, void *context,
                       const struct mosquitto_message *packet) {
    struct mqtt_client *client = context;
    struct mqtt_connection *connection = client->connection;
    const struct mqtt_message message = {
        packet->topic,
        {packet->payload != NULL ? packet->payload : (const void *)"",
         (size_t)packet->payloadlen},
        packet->retain,
        packet->qos != 0};
    int error = errno; /* the library stops reading if it finds EAGAIN */
    bool is_taken = false;

    (void)handle;
    if (client->closing_ms == 0 && !connection->has_lost_message) {
        client->stats.received++;
        is_taken = client->config.callbacks->on_message(client->config.context,
                                                        &message);
    }
    if (message.needs_acknowledgement) {
        connection->has_lost_message |= !is_taken;
        connection->held_count++;
        connection->received_ms = mqtt_now_ms(client);
    }
    errno = error;
}

static void on_publish(struct mosquitto *handle, void *context, int id,
                       int code, const mosquitto_property *properties) {
    (void)handle;
    (void)properties;
    mqtt_outbox_settle(
        context, id,
        code < FAILURE_CODE_MIN ? NULL : mqtt_library()->reason_string(code));
}

void mqtt_set_handlers(struct mqtt_client *client) {
    const struct mqtt_library *library = mqtt_library();
    struct mosquitto *handle = client->connection->handle;

    library->user_data_set(handle, client);
    library->log_callback_set(handle, on_log);
    library->connect_v5_callback_set(handle, on_connect);
    library->disconnect_callback_set(handle, on_disconnect);
    library->subscribe_callback_set(handle, on_subscribe);
    library->unsubscribe_callback_set(handle, on_unsubscribe);
    library->message_callback_set(handle, on_message);
    library->publish_v5_callback_set(handle, on_publish);
}
