/*
 * mqtt_client.c: decides when a client connects, reads and writes.
 *
 * Module: protocol/mqtt.
 *
 * libmosquitto queues the acknowledgement of a message before it delivers the
 * message, and mosquitto_loop_write() sends the whole queue, with pings and
 * publications. The client therefore writes only while it holds no message that
 * is not durable. When a write cannot wait, it drains: it stops reading and
 * asks for a sync. Each connection has a new library object, so a queued
 * acknowledgement never outlives its connection.
 */
#include "fault.h"
#include "protocol_mqtt.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mqtt_dial.h"
#include "mqtt_state.h"

#define TICK_MS            1000
#define BACKOFF_MIN_MS     250
#define BACKOFF_MAX_MS     30000
#define STABLE_MS          10000 /* a connection this old resets the backoff */
#define CONNACK_TIMEOUT_MS 30000
#define STALL_TIMEOUT_MS   3000
#define CLOSE_TIMEOUT_MS   5000
#define READ_COUNT_MAX     256 /* packets before other handles get a turn */

/* An MQTT 3.1.1 client cannot ask for the window; Mosquitto's is 20. */
#define WINDOW_COUNT_MIN 10
#define REFILL_MS        500
#define QUIET_MS         50

static void advance(struct mqtt_client *client);

static enum mqtt_flow flow_of(const struct mqtt_client *client) {
    return client->config.callbacks->flow != NULL
               ? client->config.callbacks->flow(client->config.context)
               : MQTT_FLOW_OPEN;
}

/* ---- connecting --------------------------------------------------------- */

static void report_failure(struct mqtt_client *client, const char *action,
                           const char *reason) {
    struct mqtt_client_stats *stats = &client->stats;

    if (client->closing_ms == 0 && strcmp(stats->problem, reason) != 0) {
        (void)snprintf(stats->problem, sizeof stats->problem, "%s", reason);
        mqtt_notice(client, "%s %s: %s; retrying", action, client->name,
                    reason);
    }
    client->retry_ms = mqtt_now_ms(client) + client->backoff_ms;
    client->backoff_ms = client->backoff_ms < BACKOFF_MAX_MS / 2
                             ? 2 * client->backoff_ms
                             : BACKOFF_MAX_MS;
}

/*
 * An old broker refuses MQTT 5 or just closes the connection. So does a broker
 * that is stopping, which is why one unanswered attempt is not enough.
 */
static bool must_fall_back(struct mqtt_client *client) {
    const struct mqtt_connection *connection = client->connection;

    if (connection->is_accepted || client->protocol != MQTT_PROTOCOL_V5) {
        client->unanswered_count = 0;
        return false;
    }
    return connection->is_version_refused ||
           (!connection->is_refused && ++client->unanswered_count > 1);
}

static void on_poll_closed(uv_handle_t *poll) {
    free(poll); /* the first member of its connection */
}

static void drop_connection(struct mqtt_client *client) {
    struct mqtt_connection *connection = client->connection;
    bool is_fallback = must_fall_back(client);

    if (connection->is_accepted &&
        mqtt_now_ms(client) - connection->opened_ms >= STABLE_MS) {
        client->backoff_ms = BACKOFF_MIN_MS;
    }
    if (!is_fallback) {
        report_failure(client,
                       connection->is_accepted ? "lost the connection to"
                                               : "cannot connect to",
                       connection->reason);
    }
    client->protocol = is_fallback ? MQTT_PROTOCOL_V311 : MQTT_PROTOCOL_V5;
    mqtt_library()->destroy(connection->handle);
    uv_close((uv_handle_t *)&connection->poll, on_poll_closed);
    /* A child process may have inherited the socket. */
    (void)shutdown(connection->fd, SHUT_RDWR);
    (void)close(connection->fd);
    client->connection = NULL;
    client->stats.protocol = NULL;
    client->stats.subscriptions = 0;
    client->stats.refused_subscriptions = 0;
    mqtt_outbox_rewind(client);
}

static void adopt_connection(struct mqtt_client *client,
                             struct mosquitto *handle) {
    struct mqtt_connection *connection = calloc(1, sizeof *connection);
    int fd = fcntl(mqtt_library()->socket(handle), F_DUPFD_CLOEXEC, 0);

    if (connection == NULL || fd < 0 ||
        uv_poll_init_socket(client->config.loop, &connection->poll, fd) != 0) {
        report_failure(client, "cannot connect to", strerror(errno));
        mqtt_library()->destroy(handle);
        free(connection);
        if (fd >= 0) {
            (void)close(fd);
        }
        return;
    }
    connection->poll.data = client;
    connection->fd = fd;
    connection->handle = handle;
    connection->opened_ms = connection->written_ms = mqtt_now_ms(client);
    connection->keep_alive_ms = client->config.keep_alive_s * UINT64_C(1000);
    client->connection = connection;
    mqtt_set_handlers(client);
}

/* An owner that accepts no messages needs a connection only to publish. */
static bool wants_connection(const struct mqtt_client *client) {
    return mqtt_outbox_has_unsent(client) ||
           (client->closing_ms == 0 && flow_of(client) == MQTT_FLOW_OPEN);
}

static void continue_dial(struct mqtt_client *client) {
    char reason[MQTT_REASON_SIZE] = "";

    if (client->dial != NULL && mqtt_dial_is_done(client->dial)) {
        struct mosquitto *handle = mqtt_dial_finish(client->dial, reason);

        client->dial = NULL;
        if (handle != NULL) {
            adopt_connection(client, handle);
        }
    } else if (client->dial == NULL &&
               mqtt_now_ms(client) >= client->retry_ms &&
               wants_connection(client)) {
        client->dial = mqtt_dial_start(&client->config, client->protocol,
                                       &client->dialled, reason);
    }
    if (reason[0] != '\0') {
        client->protocol = MQTT_PROTOCOL_V5;
        client->unanswered_count = 0;
        report_failure(client, "cannot connect to", reason);
    }
}

/* ---- acknowledging ------------------------------------------------------ */

/*
 * Some MQTT 5 brokers use a smaller window than the client offers. It shows
 * when they replace the acknowledged messages at once, and send no more.
 */
static bool is_window_refilled(const struct mqtt_connection *connection) {
    return connection->held_count >= WINDOW_COUNT_MIN &&
           connection->held_count == connection->released_count &&
           connection->received_ms - connection->released_ms < REFILL_MS;
}

static bool must_drain(const struct mqtt_client *client) {
    const struct mqtt_connection *connection = client->connection;
    uint64_t now_ms = mqtt_now_ms(client);
    size_t window = client->protocol == MQTT_PROTOCOL_V5
                        ? MQTT_RECEIVE_COUNT_MAX
                        : WINDOW_COUNT_MIN;

    return connection->held_count >= window ||
           (is_window_refilled(connection) &&
            now_ms - connection->received_ms >= QUIET_MS) ||
           now_ms - connection->written_ms >=
               connection->keep_alive_ms / 4 * 3 ||
           connection->has_unsent_request || mqtt_outbox_has_unsent(client);
}

static void release_or_drain(struct mqtt_client *client) {
    const struct mqtt_client_config *config = &client->config;
    struct mqtt_connection *connection = client->connection;
    uint64_t now_ms = mqtt_now_ms(client);

    if (connection->has_lost_message) {
        if (client->closing_ms == 0) {
            mqtt_end(connection, "a message could not be stored");
        }
        return;
    }
    if (config->callbacks->is_durable == NULL ||
        config->callbacks->is_durable(config->context)) {
        connection->released_count = connection->held_count;
        connection->released_ms = now_ms;
        connection->held_count = 0;
        connection->draining_ms = 0;
        return;
    }
    if (connection->draining_ms == 0 && !must_drain(client)) {
        return;
    }
    if (connection->draining_ms == 0) {
        connection->draining_ms = now_ms;
    }
    config->callbacks->sync(config->context);
    /* Otherwise the report of a failed disk would wait for that disk. */
    if (now_ms - connection->draining_ms >= STALL_TIMEOUT_MS &&
        flow_of(client) == MQTT_FLOW_STALLED &&
        mqtt_outbox_has_unsent(client)) {
        mqtt_end(connection, "closed it to publish without acknowledging "
                             "messages that cannot be stored");
    }
}

/* ---- reading and writing ------------------------------------------------ */

static void check_result(struct mqtt_connection *connection, int result) {
    if (result != MOSQ_ERR_SUCCESS) {
        mqtt_end(connection, mqtt_error_text(result));
    }
}

static bool can_write(const struct mqtt_connection *connection) {
    return connection->handle != NULL && !connection->has_ended &&
           connection->held_count == 0;
}

static bool has_output(const struct mqtt_connection *connection) {
    return can_write(connection) &&
           mqtt_library()->want_write(connection->handle);
}

static void repeat_subscriptions(struct mqtt_client *client) {
    const struct string_array *filters = client->config.filters;
    struct mqtt_connection *connection = client->connection;

    for (size_t i = 0; connection->has_unsent_request && i < filters->count;
         i++) {
        if (client->subscriptions[i].is_repeated && !connection->has_ended) {
            check_result(connection, mqtt_library()->subscribe_v5(
                                         connection->handle, NULL,
                                         filters->items[i], 1, 0, NULL));
        }
        client->subscriptions[i].is_repeated = false;
    }
    connection->has_unsent_request = false;
}

static void write_packets(struct mqtt_client *client) {
    struct mqtt_connection *connection = client->connection;

    if (can_write(connection) && connection->is_accepted &&
        !connection->is_disconnecting) {
        repeat_subscriptions(client);
        mqtt_outbox_send(client);
    }
    if (has_output(connection)) {
        connection->written_ms = mqtt_now_ms(client);
        check_result(connection,
                     mqtt_library()->loop_write(connection->handle, 1));
    }
}

/* While closing, it reads only confirmations, after all is written. */
static bool can_read(const struct mqtt_client *client) {
    const struct mqtt_connection *connection = client->connection;

    if (connection->handle == NULL || !connection->is_accepted) {
        return !connection->has_ended;
    }
    return !connection->has_ended && !connection->has_lost_message &&
           connection->draining_ms == 0 &&
           (client->closing_ms != 0
                ? client->outbox != NULL && can_write(connection) &&
                      !has_output(connection)
                : flow_of(client) == MQTT_FLOW_OPEN);
}

static void read_packets(struct mqtt_client *client) {
    struct mqtt_connection *connection = client->connection;

    /* After CONNACK, the subscriptions are written first. */
    for (unsigned i = connection->is_accepted ? 0 : READ_COUNT_MAX - 1;
         i < READ_COUNT_MAX && can_read(client); i++) {
        errno = 0;
        check_result(connection,
                     mqtt_library()->loop_read(connection->handle, 1));
        if (errno == EAGAIN) {
            break;
        }
    }
}

static void discard_input(struct mqtt_connection *connection) {
    char bytes[16384];
    ssize_t size = read(connection->fd, bytes, sizeof bytes);

    if (size == 0 || (size < 0 && errno != EAGAIN && errno != EINTR)) {
        connection->has_ended = true;
    }
}

static void on_poll(uv_poll_t *poll, int status, int events) {
    struct mqtt_client *client = poll->data;
    struct mqtt_connection *connection = client->connection;

    if (connection->handle == NULL) {
        discard_input(connection);
    } else if (status < 0 || (events & UV_READABLE) != 0) {
        read_packets(client);
    }
    if (status < 0) {
        mqtt_end(connection, mqtt_error_text(MOSQ_ERR_CONN_LOST));
    }
    advance(client);
}

static void watch_socket(struct mqtt_client *client) {
    struct mqtt_connection *connection = client->connection;
    int events = (can_read(client) ? UV_READABLE : 0) |
                 (has_output(connection) ? UV_WRITABLE : 0);

    if (events != connection->events) {
        connection->events = events;
        (void)(events == 0 ? uv_poll_stop(&connection->poll)
                           : uv_poll_start(&connection->poll, events, on_poll));
    }
}

/* ---- closing ------------------------------------------------------------ */

/*
 * Closing a socket that has unread input resets the connection, and the broker
 * may then lose the last acknowledgements. So the broker closes first.
 */
static void continue_disconnect(struct mqtt_client *client) {
    struct mqtt_connection *connection = client->connection;

    if (connection->is_accepted && can_write(connection) &&
        client->outbox == NULL && !connection->is_disconnecting) {
        connection->is_disconnecting = true;
        check_result(connection,
                     mqtt_library()->disconnect(connection->handle));
        write_packets(client);
    }
    if (connection->held_count != 0 || connection->has_ended ||
        (!connection->is_accepted && client->outbox == NULL)) {
        mqtt_library()->destroy(connection->handle);
        connection->handle = NULL;
        connection->has_ended =
            shutdown(connection->fd, SHUT_WR) != 0 || !connection->is_accepted;
    }
}

static bool can_finish(const struct mqtt_client *client) {
    uint64_t elapsed_ms = mqtt_now_ms(client) - client->closing_ms;

    if (client->connection != NULL || elapsed_ms >= CLOSE_TIMEOUT_MS) {
        return elapsed_ms >= CLOSE_TIMEOUT_MS;
    }
    /* A thread should not be inside OpenSSL when the program exits. */
    return client->dial == NULL ||
           (client->outbox == NULL && elapsed_ms >= TICK_MS);
}

static void finish(struct mqtt_client *client) {
    if (client->connection != NULL) {
        drop_connection(client);
    }
    if (client->dial != NULL) {
        mqtt_dial_abandon(client->dial);
        client->dial = NULL;
    }
    if (client->outbox != NULL) {
        mqtt_notice(client,
                    "stopping with %zu published messages that %s has not "
                    "confirmed",
                    client->outbox_count, client->name);
    }
    client->is_closed = true;
    uv_close((uv_handle_t *)&client->timer, NULL);
    uv_close((uv_handle_t *)&client->dialled, NULL);
}

/* ---- the state machine -------------------------------------------------- */

static void serve_connection(struct mqtt_client *client) {
    struct mqtt_connection *connection = client->connection;

    if (!connection->is_accepted &&
        mqtt_now_ms(client) - connection->opened_ms >= CONNACK_TIMEOUT_MS) {
        mqtt_end(connection, mqtt_error_text(MOSQ_ERR_KEEPALIVE));
    }
    if (!connection->has_ended) { /* queues pings */
        check_result(connection, mqtt_library()->loop_misc(connection->handle));
    }
    if (!connection->has_ended && connection->held_count != 0) {
        release_or_drain(client);
    }
    write_packets(client);
    if (client->closing_ms != 0) {
        continue_disconnect(client);
    }
}

static void on_timer(uv_timer_t *timer) {
    advance(timer->data);
}

static uint64_t next_wait_ms(const struct mqtt_client *client) {
    uint64_t now_ms = mqtt_now_ms(client);

    if (client->connection != NULL) {
        return is_window_refilled(client->connection) ? QUIET_MS : TICK_MS;
    }
    return client->retry_ms > now_ms && client->retry_ms - now_ms < TICK_MS
               ? client->retry_ms - now_ms
               : TICK_MS;
}

static void advance(struct mqtt_client *client) {
    if (client->connection != NULL && client->connection->handle != NULL) {
        serve_connection(client);
    }
    if (client->connection != NULL && client->connection->has_ended) {
        drop_connection(client);
    }
    if (client->connection == NULL) {
        continue_dial(client);
    }
    if (client->closing_ms != 0 && can_finish(client)) {
        finish(client);
        return;
    }
    client->stats.unacknowledged =
        client->connection == NULL ? 0 : client->connection->held_count;
    if (client->connection != NULL) {
        watch_socket(client);
    }
    (void)uv_timer_start(&client->timer, on_timer, next_wait_ms(client), 0);
}

static void on_dialled(uv_async_t *async) {
    advance(async->data);
}

/* ---- interface ---------------------------------------------------------- */

int mqtt_client_check(const struct mqtt_broker *broker, struct fault *fault) {
    int result = mqtt_library_load(fault);

    return result != QRES_OK ? result : mqtt_broker_check(broker, fault);
}

int mqtt_client_open(struct mqtt_client **out,
                     const struct mqtt_client_config *config,
                     struct fault *fault) {
    struct mqtt_client *client;

    *out = NULL;
    if (mqtt_client_check(&config->broker, fault) != QRES_OK) {
        return fault->result;
    }
    client = calloc(1, sizeof *client);
    if (client == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    client->subscriptions =
        calloc(config->filters->count + 1, sizeof *client->subscriptions);
    if (client->subscriptions == NULL ||
        uv_async_init(config->loop, &client->dialled, on_dialled) != 0) {
        mqtt_client_free(client);
        return fault_code(fault, QRES_E_MEMORY);
    }
    (void)uv_timer_init(config->loop, &client->timer);
    client->timer.data = client->dialled.data = client;
    client->config = *config;
    client->protocol = MQTT_PROTOCOL_V5;
    client->backoff_ms = BACKOFF_MIN_MS;
    net_address_format(&config->broker.url.address, client->name);
    mqtt_client_update(client);
    *out = client;
    return QRES_OK;
}

void mqtt_client_update(struct mqtt_client *client) {
    if (!client->is_closed) {
        (void)uv_timer_start(&client->timer, on_timer, 0, 0);
    }
}

void mqtt_client_want_retained(struct mqtt_client *client) {
    client->config.wants_retained = true;
}

void mqtt_client_request_retained(struct mqtt_client *client,
                                  const char *topic) {
    const struct string_array *filters = client->config.filters;

    if (client->connection == NULL || !client->connection->is_accepted) {
        return;
    }
    for (size_t i = 0; i < filters->count; i++) {
        client->subscriptions[i].is_repeated |=
            topic == NULL || mqtt_pattern_match(filters->items[i], topic, NULL);
    }
    client->connection->has_unsent_request = true;
    mqtt_client_update(client);
}

bool mqtt_client_publish_tracked(struct mqtt_client *client, const char *topic,
                                 struct qres_cell payload,
                                 struct mqtt_receipt receipt) {
    mqtt_client_update(client);
    return client->closing_ms == 0 &&
           mqtt_outbox_add(client, topic, payload, receipt);
}

void mqtt_client_discard(struct mqtt_client *client) {
    mqtt_outbox_free(client);
}

const struct mqtt_client_stats *
mqtt_client_stats(const struct mqtt_client *client) {
    return &client->stats;
}

void mqtt_client_close(struct mqtt_client *client) {
    if (client->closing_ms == 0) {
        client->closing_ms = mqtt_now_ms(client);
        client->retry_ms = 0; /* one more attempt for the outbox */
        mqtt_client_update(client);
    }
}

void mqtt_client_free(struct mqtt_client *client) {
    if (client != NULL) {
        mqtt_outbox_free(client);
        free(client->subscriptions);
        free(client);
    }
}

bool mqtt_client_publish(struct mqtt_client *client, const char *topic,
                         struct qres_cell payload) {
    return mqtt_client_publish_tracked(client, topic, payload,
                                       (struct mqtt_receipt){0});
}
