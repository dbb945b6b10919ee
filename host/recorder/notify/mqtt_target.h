/*
 * mqtt_target.h: publishes notifications to the topic `mqtt-events`.
 *
 * Module: recorder/notify. Spec: spec/notifications.md 7.
 */
#ifndef QRES_HOST_MQTT_TARGET_H
#define QRES_HOST_MQTT_TARGET_H

#include "notification.h"

struct json;

/* The owner of the connection sets the last two, unless the start fails. */
struct mqtt_target {
    const char *topic;
    const char *recorder;       /* the client identifier */
    struct mqtt_client *client; /* must outlive the target */
};

/* Its context is a struct mqtt_target. */
extern const struct target_type mqtt_target_type;

/* Writes the start of a payload, by which a recorder recognises its own. */
void mqtt_target_begin_payload(const char *recorder, struct json *json);

#endif
