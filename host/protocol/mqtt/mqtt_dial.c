/*
 * mqtt_dial.c: opens a connection to a broker on a thread of its own.
 *
 * Module: protocol/mqtt.
 */
#include "fault.h"
#include "mqtt_dial.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#define SESSION_EXPIRY_S     (7 * 86400)
#define PACKET_SIZE_MAX      (UINT32_C(16) << 20)
#define HANDSHAKE_TIMEOUT_NS UINT64_C(30000000000)
#define HANDSHAKE_STEP_MS    100

/* The library accepts a client certificate only together with a CA path. */
#define SYSTEM_CA_DIRECTORY "/etc/ssl/certs"

struct mqtt_dial {
    struct mosquitto *connection;
    mosquitto_property *properties;
    struct net_address address;
    uint16_t keep_alive_s;
    bool has_failed;
    char reason[MQTT_REASON_SIZE];

    pthread_t thread;
    pthread_mutex_t lock; /* for the following */
    uv_async_t *done;     /* NULL: abandoned, so the thread frees all */
    bool is_done;
};

void mqtt_keep_error(char reason[MQTT_REASON_SIZE], int level,
                     const char *text) {
    const char *remedy = "";

    if (level != MOSQ_LOG_ERR || reason[0] != '\0') {
        return;
    }
    if (strncmp(text, "OpenSSL", 7) == 0 || strncmp(text, "Error:", 6) == 0) {
        text = strrchr(text, ':') == NULL ? text : strrchr(text, ':') + 1;
        text += strspn(text, " ");
    }
    if (strstr(text, "host name verification") != NULL) {
        text = "the broker's certificate is for another host name";
        remedy = "; use the name that it contains";
    } else if (strstr(text, "certificate verify failed") != NULL) {
        text = "the broker's certificate is not trusted or has expired";
        remedy = "; check the CA file and the clock";
    }
    (void)snprintf(reason, MQTT_REASON_SIZE, "TLS: %.160s%s", text, remedy);
}

const char *mqtt_error_text(int result) {
    switch (result) {
    case MOSQ_ERR_ERRNO:
        return strerror(errno);
    case MOSQ_ERR_EAI:
        return "cannot resolve the host name";
    case MOSQ_ERR_CONN_LOST:
        return "the broker closed the connection";
    case MOSQ_ERR_KEEPALIVE:
        return "the broker did not answer in time";
    case MOSQ_ERR_PROTOCOL:
    case MOSQ_ERR_MALFORMED_PACKET:
        return "received data that is not valid MQTT";
    default:
        return mqtt_library()->strerror(result);
    }
}

static void fail(struct mqtt_dial *dial, const char *reason) {
    dial->has_failed = true;
    if (dial->reason[0] == '\0') {
        (void)snprintf(dial->reason, sizeof dial->reason, "%s", reason);
    }
}

static void free_dial(struct mqtt_dial *dial) {
    mqtt_library()->destroy(dial->connection);
    mqtt_library()->property_free_all(&dial->properties);
    (void)pthread_mutex_destroy(&dial->lock);
    free(dial);
}

/* ---- on the thread ------------------------------------------------------ */

static void on_log(struct mosquitto *connection, void *context, int level,
                   const char *text) {
    (void)connection;
    mqtt_keep_error(((struct mqtt_dial *)context)->reason, level, text);
}

/* Without this, OpenSSL would ask for a passphrase on the terminal. */
static int refuse_passphrase(char *buffer, int size, int is_writing,
                             void *context) {
    (void)is_writing;
    (void)context;
    if (size > 0) {
        buffer[0] = '\0';
    }
    return 0;
}

static bool is_abandoned(struct mqtt_dial *dial) {
    bool result;

    (void)pthread_mutex_lock(&dial->lock);
    result = dial->done == NULL;
    (void)pthread_mutex_unlock(&dial->lock);
    return result;
}

/* Version 2.0.11 retries a handshake forever after the peer has closed. */
static bool wait_for_peer(int fd) {
    struct pollfd wait = {.fd = fd, .events = POLLIN};
    char byte;

    return poll(&wait, 1, HANDSHAKE_STEP_MS) <= 0 ||
           recv(fd, &byte, 1, MSG_PEEK) > 0;
}

/* Completes the TLS handshake, if any, and sends the queued CONNECT packet. */
static void send_connect(struct mqtt_dial *dial) {
    const struct mqtt_library *library = mqtt_library();
    struct mosquitto *connection = dial->connection;
    uint64_t deadline_ns = uv_hrtime() + HANDSHAKE_TIMEOUT_NS;
    int result = MOSQ_ERR_SUCCESS;

    (void)fcntl(library->socket(connection), F_SETFD, FD_CLOEXEC);
    while (result == MOSQ_ERR_SUCCESS) {
        if (is_abandoned(dial) || uv_hrtime() > deadline_ns) {
            fail(dial, "TLS: the handshake timed out");
            return;
        }
        if (library->want_write(connection)) {
            result = library->loop_write(connection, 1);
            if (result != MOSQ_ERR_SUCCESS ||
                !library->want_write(connection)) {
                break;
            }
        }
        if (!wait_for_peer(library->socket(connection))) {
            fail(dial, "TLS: the broker closed the connection; check that "
                       "this port uses TLS");
            return;
        }
        result = library->loop_read(connection, 1);
    }
    if (result != MOSQ_ERR_SUCCESS) {
        fail(dial, mqtt_error_text(result));
    }
}

static void *run_dial(void *context) {
    struct mqtt_dial *dial = context;
    int result = mqtt_library()->connect_bind_v5(
        dial->connection, dial->address.host, dial->address.port,
        dial->keep_alive_s, NULL, dial->properties);
    bool is_orphan;

    if (result == MOSQ_ERR_SUCCESS) {
        send_connect(dial);
    } else {
        fail(dial, mqtt_error_text(result));
    }
    (void)pthread_mutex_lock(&dial->lock);
    dial->is_done = true;
    is_orphan = dial->done == NULL;
    if (!is_orphan) {
        (void)uv_async_send(dial->done);
    }
    (void)pthread_mutex_unlock(&dial->lock);
    if (is_orphan) {
        free_dial(dial);
    }
    return NULL;
}

/* ---- on the loop -------------------------------------------------------- */

static void check(struct mqtt_dial *dial, int result) {
    if (result != MOSQ_ERR_SUCCESS) {
        fail(dial, mqtt_error_text(result));
    }
}

/* The files are read for each attempt, so renewing them needs no restart. */
static void set_login(struct mqtt_dial *dial,
                      const struct mqtt_broker *broker) {
    const struct mqtt_library *library = mqtt_library();
    struct mqtt_credentials credentials = {.user = NULL};
    struct fault fault = {0};

    if (mqtt_broker_check(broker, &fault) != QRES_OK ||
        (broker->credentials_file != NULL &&
         mqtt_credentials_read(&credentials, broker->credentials_file,
                               &fault) != QRES_OK)) {
        fail(dial, fault.reason);
        return;
    }
    check(dial, library->username_pw_set(dial->connection, credentials.user,
                                         credentials.password));
    if (broker->url.is_secure) {
        bool uses_system = broker->ca_file == NULL;

        check(dial,
              library->int_option(dial->connection, MOSQ_OPT_TLS_USE_OS_CERTS,
                                  uses_system));
        check(dial, library->tls_set(dial->connection, broker->ca_file,
                                     uses_system ? SYSTEM_CA_DIRECTORY : NULL,
                                     broker->cert_file, broker->key_file,
                                     refuse_passphrase));
    }
}

static void set_protocol(struct mqtt_dial *dial, int protocol,
                         bool is_persistent) {
    const struct mqtt_library *library = mqtt_library();
    mosquitto_property **list = &dial->properties;

    library->log_callback_set(dial->connection, on_log);
    /* Packets are then only queued, until mosquitto_loop_write() is called. */
    check(dial, library->threaded_set(dial->connection, true));
    check(dial, library->int_option(dial->connection, MOSQ_OPT_PROTOCOL_VERSION,
                                    protocol));
    check(dial, library->int_option(dial->connection, MOSQ_OPT_TCP_NODELAY, 1));
    if (protocol == MQTT_PROTOCOL_V5) {
        check(dial, library->property_add_int16(list, MQTT_PROP_RECEIVE_MAXIMUM,
                                                MQTT_RECEIVE_COUNT_MAX));
        check(dial, library->property_add_int32(
                        list, MQTT_PROP_MAXIMUM_PACKET_SIZE, PACKET_SIZE_MAX));
        check(dial, library->property_add_int32(
                        list, MQTT_PROP_SESSION_EXPIRY_INTERVAL,
                        is_persistent ? SESSION_EXPIRY_S : 0));
    }
}

/* A signal on this thread would interrupt connect(). */
static void start_thread(struct mqtt_dial *dial) {
    sigset_t all;
    sigset_t old;
    int error;

    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &old);
    error = pthread_create(&dial->thread, NULL, run_dial, dial);
    (void)pthread_sigmask(SIG_SETMASK, &old, NULL);
    if (error != 0) {
        fail(dial, strerror(error));
        dial->done = NULL;
    }
}

struct mqtt_dial *mqtt_dial_start(const struct mqtt_client_config *config,
                                  int protocol, uv_async_t *done,
                                  char reason[MQTT_REASON_SIZE]) {
    struct mqtt_dial *dial = calloc(1, sizeof *dial);

    if (dial == NULL || pthread_mutex_init(&dial->lock, NULL) != 0) {
        (void)snprintf(reason, MQTT_REASON_SIZE, "out of memory");
        free(dial);
        return NULL;
    }
    dial->address = config->broker.url.address;
    dial->keep_alive_s = config->keep_alive_s;
    dial->connection =
        mqtt_library()->new (config->client_id, !config->is_persistent, dial);
    if (dial->connection == NULL) {
        fail(dial, strerror(errno));
    } else {
        set_protocol(dial, protocol, config->is_persistent);
        set_login(dial, &config->broker);
    }
    if (!dial->has_failed) {
        dial->done = done;
        start_thread(dial);
    }
    if (dial->done != NULL) {
        return dial;
    }
    memcpy(reason, dial->reason, MQTT_REASON_SIZE);
    free_dial(dial);
    return NULL;
}

bool mqtt_dial_is_done(struct mqtt_dial *dial) {
    bool result;

    (void)pthread_mutex_lock(&dial->lock);
    result = dial->is_done;
    (void)pthread_mutex_unlock(&dial->lock);
    return result;
}

struct mosquitto *mqtt_dial_finish(struct mqtt_dial *dial,
                                   char reason[MQTT_REASON_SIZE]) {
    struct mosquitto *connection = NULL;

    (void)pthread_join(dial->thread, NULL);
    if (dial->has_failed) {
        memcpy(reason, dial->reason, MQTT_REASON_SIZE);
    } else {
        connection = dial->connection;
        dial->connection = NULL;
    }
    free_dial(dial);
    return connection;
}

void mqtt_dial_abandon(struct mqtt_dial *dial) {
    pthread_t thread = dial->thread;
    bool is_done;

    (void)pthread_mutex_lock(&dial->lock);
    is_done = dial->is_done;
    dial->done = NULL;
    (void)pthread_mutex_unlock(&dial->lock);
    if (is_done) {
        (void)pthread_join(thread, NULL);
        free_dial(dial);
    } else {
        (void)pthread_detach(thread);
    }
}
