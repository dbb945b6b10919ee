/*
 * mqtt_topic.h: topic filters, and patterns whose wildcards have names.
 *
 * Module: protocol/mqtt. A pattern is a filter (MQTT 5, section 4.7) in which a
 * name may follow each wildcard: tele/+device/#rest.
 */
#ifndef QRES_MQTT_TOPIC_H
#define QRES_MQTT_TOPIC_H

#include "buffer.h"
#include "fault.h"
#include "typed_array.h"

#define MQTT_PATTERN_SIZE_MAX   1024 /* bytes */
#define MQTT_WILDCARD_COUNT_MAX 32

/* The name of the levels that select a field. Only this name may repeat. */
#define MQTT_FIELD_WILDCARD "field"

/* What the wildcards of a pattern matched, as views of pattern and topic. */
struct mqtt_match {
    struct {
        struct qres_cell name; /* empty if the wildcard has none */
        struct qres_cell value;
    } wildcards[MQTT_WILDCARD_COUNT_MAX];
    size_t count;
};

/* Whether it is non-empty UTF-8 without characters that brokers may refuse. */
bool mqtt_text_is_valid(const char *text);

/* Both return 0 or QRES_E_ARG. A topic is one that can be published to. */
int mqtt_topic_check(const char *topic, struct fault *fault);
int mqtt_pattern_check(const char *pattern, struct fault *fault);

/* Accepts any topic. The pattern must be valid unless `match` is NULL. */
bool mqtt_pattern_match(const char *pattern, const char *topic,
                        struct mqtt_match *match);

/*
 * Adds the filter of a valid pattern to a list that is initially empty.
 * A broker may send one copy of a message
 * for each matching subscription, so overlapping filters are replaced by the
 * narrowest one that covers them. Returns 0 or QRES_E_MEMORY.
 */
int mqtt_filters_add(struct string_array *filters, const char *pattern);

#endif
