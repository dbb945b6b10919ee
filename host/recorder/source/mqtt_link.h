/*
 * mqtt_link.h: the recorder's one connection to an MQTT broker.
 *
 * Module: recorder/source. It passes messages to the streams whose topics
 * match, and publishes the recorder's events.
 */
#ifndef QRESD_MQTT_LINK_H
#define QRESD_MQTT_LINK_H

#include "json_writer.h"
#include "mqtt_client.h"
#include "source_set.h"

struct mqtt_link;

/* Why a message was acknowledged without being stored. */
enum mqtt_skip {
    MQTT_SKIP_RETAINED, /* and without a timestamp */
    MQTT_SKIP_EMPTY,
    MQTT_SKIP_UNMATCHED,
    MQTT_SKIP_OWN_EVENT,
    MQTT_SKIP_COUNT
};

/* For the status and the metrics. */
extern const char *const mqtt_skip_names[MQTT_SKIP_COUNT];

/*
 * Starts connecting if the settings name a broker; otherwise `*link` is NULL.
 * The set's sources must be open. False after logging an error; close and free
 * the link in either case.
 */
bool mqtt_link_open(struct mqtt_link **link, struct source_set *set);
/* After the last sync: acknowledges and disconnects. Accepts NULL. */
void mqtt_link_close(struct mqtt_link *link);
/* After the event loop has ended. Accepts NULL. */
void mqtt_link_free(struct mqtt_link *link);

const struct mqtt_client_stats *mqtt_link_stats(const struct mqtt_link *link);
uint64_t mqtt_link_skipped(const struct mqtt_link *link, enum mqtt_skip why);
/* Adds the object "mqtt" to the open JSON object, unless `link` is NULL. */
void mqtt_link_write_status(const struct mqtt_link *link, struct json *json);

#endif
