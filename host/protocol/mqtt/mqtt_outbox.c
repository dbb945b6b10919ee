/*
 * mqtt_outbox.c: keeps publications until the broker has confirmed them.
 *
 * Module: protocol/mqtt.
 */
#include <stdlib.h>
#include <string.h>

#include "mqtt_state.h"
#include "protocol_mqtt_private.h"

static void count_unpublished(struct mqtt_client *client, const char *topic,
                              const char *problem) {
    client->stats.unpublished++;
    if (!client->has_logged_unpublished) {
        client->has_logged_unpublished = true;
        mqtt_notice(client,
                    "cannot publish to %.200s: %s; check the connection and "
                    "the broker's access rules",
                    topic, problem);
    }
}

bool mqtt_outbox_add(struct mqtt_client *client, const char *topic,
                     struct qres_cell payload, struct mqtt_receipt receipt) {
    size_t topic_size = strlen(topic) + 1;
    struct mqtt_publication **last = &client->outbox;

    if (client->outbox_count == MQTT_OUTBOX_COUNT_MAX) {
        count_unpublished(client, topic, "too many messages are waiting");
        return false;
    }
    while (*last != NULL) {
        last = &(*last)->next;
    }
    *last = calloc(1, sizeof **last + topic_size + payload.size);
    if (*last == NULL) {
        count_unpublished(client, topic, "out of memory");
        return false;
    }
    (*last)->size = payload.size;
    (*last)->receipt = receipt;
    memcpy((*last)->text, topic, topic_size);
    if (payload.size != 0) {
        memcpy((*last)->text + topic_size, payload.text, payload.size);
    }
    client->outbox_count++;
    return true;
}

bool mqtt_outbox_has_unsent(const struct mqtt_client *client) {
    const struct mqtt_publication *each = client->outbox;

    while (each != NULL && each->was_sent) {
        each = each->next;
    }
    return each != NULL;
}

static void remove_publication(struct mqtt_client *client,
                               struct mqtt_publication **link,
                               const char *problem) {
    struct mqtt_publication *publication = *link;

    if (problem != NULL) {
        count_unpublished(client, publication->text, problem);
    } else {
        client->stats.published++;
        client->has_logged_unpublished = false;
    }
    *link = publication->next;
    client->outbox_count--;
    if (publication->receipt.on_settled != NULL) {
        publication->receipt.on_settled(publication->receipt.context, problem);
    }
    free(publication);
}

static int queue_publication(struct mosquitto *handle,
                             struct mqtt_publication *publication, int qos) {
    const char *topic = publication->text;

    return mqtt_library()->publish(handle, &publication->id, topic,
                                   (int)publication->size,
                                   topic + strlen(topic) + 1, qos, false);
}

void mqtt_outbox_send(struct mqtt_client *client) {
    struct mosquitto *handle = client->connection->handle;
    struct mqtt_publication **link = &client->outbox;

    while (*link != NULL) {
        int result = (*link)->id != 0 ? MOSQ_ERR_SUCCESS
                                      : queue_publication(handle, *link, 1);

        if (result == MOSQ_ERR_QOS_NOT_SUPPORTED) {
            result = queue_publication(handle, *link, 0);
        }
        if (result == MOSQ_ERR_SUCCESS) {
            (*link)->was_sent = true;
            link = &(*link)->next;
        } else {
            remove_publication(client, link, mqtt_error_text(result));
        }
    }
}

void mqtt_outbox_settle(struct mqtt_client *client, int id,
                        const char *problem) {
    struct mqtt_publication **link = &client->outbox;

    while (*link != NULL && (*link)->id != id) {
        link = &(*link)->next;
    }
    if (*link != NULL) {
        remove_publication(client, link, problem);
    }
}

void mqtt_outbox_rewind(struct mqtt_client *client) {
    for (struct mqtt_publication *each = client->outbox; each != NULL;
         each = each->next) {
        each->id = 0;
    }
}

void mqtt_outbox_free(struct mqtt_client *client) {
    while (client->outbox != NULL) {
        struct mqtt_publication *next = client->outbox->next;

        free(client->outbox);
        client->outbox = next;
    }
    client->outbox_count = 0;
}
