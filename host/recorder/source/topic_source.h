/*
 * topic_source.h: turns the MQTT messages of a stream's topics into rows.
 *
 * Module: recorder/source. Rules: docs/guides/mqtt.md. The connection is in
 * mqtt_link.h.
 */
#ifndef QRESD_TOPIC_SOURCE_H
#define QRESD_TOPIC_SOURCE_H

#include "mqtt_client.h"
#include "source.h"

enum topic_outcome {
    TOPIC_NO_MATCH,
    TOPIC_EMPTY,
    TOPIC_OLD,  /* retained, and without a timestamp */
    TOPIC_KEPT, /* as rows or as text */
    TOPIC_LOST  /* out of memory */
};

/*
 * Adds the filters of an open source. It updates `*client`, unless that is
 * NULL, after each flush. Returns 0 or QRES_E_MEMORY.
 */
int topic_source_attach(struct source *source, struct string_array *filters,
                        struct mqtt_client *const *client);
/* Stores a message under the first of the source's patterns that matches. */
enum topic_outcome topic_source_put(struct source *source,
                                    const struct mqtt_message *message);
/* Whether all messages that need an acknowledgement are durable. */
bool topic_source_is_durable(const struct source *source);

#endif
