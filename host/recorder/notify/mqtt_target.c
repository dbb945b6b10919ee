/*
 * mqtt_target.c: publishes notifications to the topic `mqtt-events`.
 *
 * Module: recorder/notify. Spec: spec/notifications.md 7.
 */
#include "mqtt_target.h"

#include <stdio.h>
#include <stdlib.h>

#include "base_json.h"
#include "protocol_mqtt.h"

void mqtt_target_begin_payload(const char *recorder, struct json *json) {
    json_open_compact(json, NULL, '{');
    json_text(json, "recorder", recorder);
}

static void write_payload(const struct mqtt_target *target,
                          const struct notification *notification,
                          struct json *json) {
    mqtt_target_begin_payload(target->recorder, json);
    notification_write_time(json, "time", notification->time_ms);
    json_text(json, "kind", notification->kind);
    json_text(json, "stream", notification->stream);
    json_text(json, "text", notification->text);
    notification_write_id(json, "id", notification->id);
    notification_write_id(json, "alert_id", notification->alert_id);
    json_count(json, "repeat", notification->repeat);
    json_text(json, "series", notification->series);
    json_text(json, "title", notification->title);
    json_text(json, "message", notification->message);
    notification_write_extras(notification, json);
    json_close(json, '}');
}

static void on_receipt(void *context, const char *problem) {
    struct notify_delivery *delivery = context;

    delivery->on_done(
        delivery, problem == NULL ? DELIVERY_DONE : DELIVERY_FAILED, problem);
}

/* The client keeps a publication across connections until it is confirmed. */
static void send_to_broker(void *context, struct notify_delivery *delivery) {
    const struct mqtt_target *target = context;
    char *payload = NULL;
    size_t size = 0;
    struct json json = {0};

    if (target->client == NULL) {
        on_receipt(delivery, "the recorder has not started");
        return;
    }
    json.to = open_memstream(&payload, &size);
    if (json.to != NULL) {
        write_payload(target, delivery->notification, &json);
    }
    if (json.to == NULL || fclose(json.to) != 0 || size == 0 ||
        !mqtt_client_publish_tracked(
            target->client, target->topic,
            /* without the line break */
            (struct qres_cell){(const uint8_t *)payload, size - 1},
            (struct mqtt_receipt){on_receipt, delivery})) {
        on_receipt(delivery, "the MQTT client accepts no more messages");
    }
    free(payload);
}

static const char *find_broker_obstacle(const void *context) {
    const struct mqtt_target *target = context;
    const struct mqtt_client_stats *stats;

    if (target->client == NULL) {
        return NULL;
    }
    stats = mqtt_client_stats(target->client);
    return stats->protocol == NULL && stats->problem[0] != '\0' ? stats->problem
                                                                : NULL;
}

static void close_broker_target(void *context) {
    const struct mqtt_target *target = context;

    if (target->client != NULL) {
        mqtt_client_discard(target->client);
    }
}

/* It sends ahead, because the client reads nothing while the disk fails. */
const struct target_type mqtt_target_type = {
    .name = "mqtt",
    .running_max = 500, /* half of the client's outbox */
    .send = send_to_broker,
    .close = close_broker_target,
    .find_obstacle = find_broker_obstacle,
    .keeps_order = true};
