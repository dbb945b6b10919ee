/*
 * receiver_link.c: connects the receiver to an MQTT broker.
 *
 * Module: recorder/source. Spec: spec/forwarding.md 2.1.
 */
#include "recorder_source.h"

#include <inttypes.h>
#include <sys/stat.h>

#include "replica_forward.h"

#define KEEP_ALIVE_S 60

static const struct forward_settings *
settings_of(const struct receiver_link *link) {
    return &link->receiver->set->settings->forward;
}

static bool is_directory(const char *path) {
    struct stat facts;

    return stat(path, &facts) == 0 && S_ISDIR(facts.st_mode);
}

/* It is read for each request, so adding or revoking a site needs no reload. */
static int read_key(const char *secrets, const char *site,
                    struct forward_key *key, struct fault *fault) {
    const char *path = STATE_PATH("%s/%s", secrets, site);

    return forward_key_read(key, is_directory(secrets) ? path : secrets, fault);
}

static void publish_reply(void *context, const char *site,
                          struct qres_cell reply) {
    struct receiver_link *link = context;
    char topic[FORWARD_TOPIC_SIZE];

    (void)snprintf(topic, sizeof topic, "%s" FORWARD_REPLY_LEVEL "%s",
                   settings_of(link)->receive, site);
    if (reply.size != 0) {
        (void)mqtt_client_publish(link->client, topic, reply);
    }
}

static bool on_message(void *context, const struct mqtt_message *message) {
    struct receiver_link *link = context;
    struct reply_route route = {.send = publish_reply, .context = link};
    const char *level = strrchr(message->topic, '/');
    struct forward_request request;
    struct fault fault = {0};
    const char *problem = NULL;

    if (!forward_request_read(&request, message->payload)) {
        problem = "it is malformed, or from a newer release";
    } else if (level == NULL || strcmp(level + 1, request.site) != 0) {
        problem = "it was published to the topic of another site";
    } else if (read_key(settings_of(link)->receive_secret_file, request.site,
                        &route.key, &fault) != QRES_OK) {
        problem = fault.reason;
    } else if (!forward_request_is_authentic(message->payload, &route.key)) {
        problem = "authentication failed; its forward-secret-file must match "
                  "receive-secret-file";
    }
    if (problem != NULL) {
        forward_receiver_refuse(link->receiver, request.site, problem);
    } else {
        (void)forward_receiver_take(link->receiver, &request, &route);
    }
    return true;
}

static void on_notice(void *context, const char *text) {
    (void)context;
    news("receive: %s", text);
}

bool receiver_link_check(const struct settings *settings,
                         char reason[REASON_SIZE]) {
    const char *path = settings->forward.receive_secret_file;
    struct fault fault = {0};
    struct forward_key key;

    if (path != NULL && !is_directory(path) &&
        forward_key_read(&key, path, &fault) != QRES_OK) {
        (void)snprintf(reason, REASON_SIZE, "receive: %s", fault.reason);
    }
    return fault.result == QRES_OK;
}

static int open_client(struct receiver_link *link, struct fault *fault) {
    static const struct mqtt_callbacks callbacks = {.on_message = on_message,
                                                    .on_notice = on_notice};
    const struct source_set *set = link->receiver->set;
    const struct mqtt_client_config config = {
        .loop = set->config.hook->loop,
        .broker = settings_mqtt_broker(set->settings),
        .client_id = link->client_id,
        .keep_alive_s = KEEP_ALIVE_S,
        .filters = &link->filters,
        .callbacks = &callbacks,
        .context = link};
    char filter[FORWARD_TOPIC_SIZE];
    uint64_t random = 0;

    (void)snprintf(filter, sizeof filter, "%s" FORWARD_REQUEST_LEVEL "+",
                   settings_of(link)->receive);
    if (forward_random(&random, fault) != QRES_OK ||
        fault_code(fault, mqtt_filters_add(&link->filters, filter)) !=
            QRES_OK) {
        return fault->result;
    }
    (void)snprintf(link->client_id, sizeof link->client_id, "qres%016" PRIx64,
                   random);
    return mqtt_client_open(&link->client, &config, fault);
}

bool receiver_link_open(struct receiver_link *link,
                        struct forward_receiver *receiver) {
    struct fault fault = {0};

    link->receiver = receiver;
    if (settings_of(link)->receive != NULL &&
        open_client(link, &fault) != QRES_OK) {
        on_notice(link, fault.reason);
    }
    return fault.result == QRES_OK;
}

void receiver_link_close(struct receiver_link *link) {
    if (link->client != NULL) {
        mqtt_client_close(link->client);
    }
}

void receiver_link_free(struct receiver_link *link) {
    mqtt_client_free(link->client);
    string_array_free(&link->filters);
}
