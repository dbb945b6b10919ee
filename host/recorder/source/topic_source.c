/*
 * topic_source.c: turns the MQTT messages of a stream's topics into rows.
 *
 * Module: recorder/source.
 */
#include "recorder_source_private.h"

#include <stdlib.h>
#include <string.h>

#include "availability.h"
#include "setting_keys.h"
#include "rule_set.h"
#include "unprotected.h"
#include "wall_clock.h"

#define PAYLOAD_SIZE_MAX ((size_t)1 << 20)

struct topic_reader {
    char *patterns; /* each ends with a NUL byte, and the list with another */
    bool has_several;
    bool is_telegraf;
    struct mqtt_client *const *client;
    struct stream_mark awaited;

    struct message_parser parser;
    struct line_protocol line_parser;
    struct series_builder envelope; /* the tags of the topic */
    struct qres_buffer
        field; /* the name that the topic selects, and a separator */
};

/* One message on its way into a stream. */
struct delivery {
    struct source *source;
    struct topic_reader *reader;
    const struct mqtt_message *message;
    struct qres_cell key;
    int64_t now_ns;
    bool has_names; /* the payload names its own fields */
    bool has_rows;
    bool is_entity_field; /* a state or attribute of Home Assistant */
    bool is_repeat;
    bool is_lost;
};

/* ---- rejected messages -------------------------------------------------- */

static void keep_text(struct delivery *delivery, struct qres_cell text,
                      const struct fault *fault) {
    struct stream *stream = &delivery->source->stream;
    const char *topic = delivery->message->topic;
    char reason[400];

    (void)snprintf(reason, sizeof reason, "topic %.150s: %s", topic,
                   fault->reason);
    stream_reject(stream, reason);
    delivery->is_lost |= fault->result == QRES_E_MEMORY ||
                         stream_put_text(stream, topic, text) != QRES_OK;
}

/* The text of a retained message would get the time of arrival. */
static void reject(struct delivery *delivery, struct qres_cell text,
                   const struct fault *fault) {
    if (!delivery->message->is_retained || fault->result == QRES_E_MEMORY) {
        keep_text(delivery, text, fault);
    }
}

/* ---- tags and field names from the topic -------------------------------- */

static int append_level(struct qres_buffer *name, struct qres_cell level,
                        char separator) {
    for (size_t i = 0; i < level.size; i++) {
        uint8_t byte =
            level.text[i] == '/' ? (uint8_t)separator : level.text[i];

        RETURN_IF_ERROR(qres_buffer_put(name, &byte, 1));
    }
    return qres_buffer_put(name, &separator, level.size != 0);
}

static char separator_of(const struct topic_reader *reader) {
    return reader->is_telegraf ? '_' : '.';
}

/* Adds the tag `topic` wherever different topics would share a series. */
static int read_topic(struct delivery *delivery, const struct mqtt_match *match,
                      struct fault *fault) {
    struct topic_reader *reader = delivery->reader;
    struct series_builder *builder = &reader->envelope;
    bool needs_topic = reader->is_telegraf;
    bool has_tags = false;

    series_builder_reset(builder);
    reader->field.size = 0;
    for (size_t i = 0; i < match->count; i++) {
        struct qres_cell name = match->wildcards[i].name;
        struct qres_cell value = match->wildcards[i].value;

        if (name.size == 0) {
            needs_topic = true;
        } else if (qres_cell_compare(name, qres_cell_of(MQTT_FIELD_WILDCARD)) !=
                   0) {
            series_builder_tag(builder, name, value);
            has_tags = true;
        } else if (append_level(&reader->field, value, separator_of(reader)) !=
                   QRES_OK) {
            return fault_code(fault, QRES_E_MEMORY);
        }
    }
    needs_topic |=
        reader->has_several &&
        (!has_tags || (!delivery->has_names && reader->field.size == 0));
    if (needs_topic) {
        series_builder_tag(builder, qres_cell_of("topic"),
                           qres_cell_of(delivery->message->topic));
    }
    return series_builder_join(builder, &delivery->key, fault);
}

/* ---- entities of Home Assistant ----------------------------------------- */

static bool has_wildcard(const char *pattern, const char *name) {
    const char *found = strstr(pattern, name);

    return found != NULL && strcspn(found, "/") == strlen(name);
}

static bool names_entities(const char *pattern) {
    return has_wildcard(pattern, "+domain") &&
           has_wildcard(pattern, "+entity_id");
}

bool topic_source_has_entities(const struct source *source) {
    const struct topic_reader *reader = source->state;
    const char *pattern = reader->patterns;

    while (*pattern != '\0' && !names_entities(pattern)) {
        pattern += strlen(pattern) + 1;
    }
    return *pattern != '\0';
}

/* The row has a null for both `unavailable` and `unknown`. */
static void note_entity(struct delivery *delivery,
                        const struct mqtt_match *match,
                        struct availability *entities) {
    const struct mqtt_message *message = delivery->message;
    const char *last = strrchr(message->topic, '/');

    if (last != NULL && strcmp(last, "/state") == 0 &&
        read_topic(delivery, match, &(struct fault){0}) == QRES_OK) {
        struct qres_cell field = qres_buffer_view(&delivery->reader->field);

        field.size -= field.size != 0;
        availability_note(entities, delivery->source,
                          field.size != 0 ? field : qres_cell_of("value"),
                          delivery->key, message_trim(message->payload),
                          message->is_retained);
    }
}

/* The broker also retains the readings that an entity had before it failed. */
static bool is_outdated(const struct stream_config *config,
                        const struct series_row *row) {
    char label[SERIES_LABEL_SIZE];

    device_silence_name(row->key, label);
    return row->fields[0].value.type != SERIES_NULL &&
           hook_find_entity(
               config->hook,
               (struct alert_key){.stream = config->name, .series = label})
                   .state != ENTITY_AVAILABLE;
}

/* ---- payloads ----------------------------------------------------------- */

/* A retained value that is undated or repeated is still the newest. */
static void check_retained(const struct stream_config *config,
                           const struct series_row *row) {
    const struct rule_row origin = {
        .stream = config->name,
        .time_ms = row->time_ns / 1000000,
        .now_s = wall_clock_s(),
        .has_own_time = row->has_own_time,
        .is_retained =
            !row->has_own_time || rule_time_is_unset(row->time_ns / 1000000)};

    if (!config->is_test) {
        display_names_note(&config->hook->names, config->name, row);
    }
    if (config->hook->rules != NULL && !is_outdated(config, row)) {
        rule_set_put_series(config->hook->rules, &origin, row);
    }
}

static int on_row(void *context, const struct series_row *parsed,
                  struct fault *fault) {
    struct delivery *delivery = context;
    struct series_row row = *parsed;

    source_time_check_row(delivery->source, &row);
    if (delivery->is_repeat ||
        (!row.has_own_time && delivery->message->is_retained)) {
        check_retained(&delivery->source->stream.config, &row);
        return QRES_OK;
    }
    delivery->has_rows = true;
    return stream_put_series(&delivery->source->stream, &row, fault);
}

/* A state can be any sentence, and an attribute any list or object. */
static int put_as_text(struct delivery *delivery,
                       const struct device_message *message,
                       struct fault *fault) {
    struct series_builder *builder = &delivery->reader->parser.builder;
    struct series_row row = {.time_ns = message->now_ns};

    *fault = (struct fault){0};
    series_builder_reset(builder);
    builder->prefix = qres_cell_of("");
    series_builder_key(builder, message->key);
    series_builder_field(
        builder, message->name,
        (struct series_value){.type = SERIES_STRING, .text = message->payload});
    RETURN_IF_ERROR(series_builder_finish(builder, &row, fault));
    return on_row(delivery, &row, fault);
}

/* The keys and times in an attribute, such as a forecast, are only its data. */
static bool is_structured(struct qres_cell payload) {
    struct qres_cell text = message_trim(payload);

    return text.size != 0 && (text.text[0] == '[' || text.text[0] == '{');
}

static void put_device_message(struct delivery *delivery) {
    struct message_parser *parser = &delivery->reader->parser;
    struct qres_cell field = qres_buffer_view(&delivery->reader->field);
    const struct device_message message = {
        .payload = delivery->message->payload,
        .key = delivery->key,
        .name = {field.text, field.size - (field.size != 0)},
        .now_ns = delivery->now_ns};
    struct fault fault = {0};
    int result = QRES_E_DATA;

    parser->builder.prefix = delivery->has_names ? field : qres_cell_of("");
    if (!delivery->is_entity_field || !is_structured(message.payload)) {
        result =
            device_message_parse(parser, &message, on_row, delivery, &fault);
    }
    if (result == QRES_E_DATA && delivery->is_entity_field) {
        result = put_as_text(delivery, &message, &fault);
    }
    if (result != QRES_OK) {
        reject(delivery, message.payload, &fault);
    }
}

static void put_lines(struct delivery *delivery) {
    struct line_protocol *parser = &delivery->reader->line_parser;
    struct qres_cell rest = delivery->message->payload;

    parser->now_ns = delivery->now_ns;
    parser->key = delivery->key;
    parser->builder.prefix = qres_buffer_view(&delivery->reader->field);
    for (struct qres_cell line = line_protocol_next(&rest);
         line.size != 0 && !delivery->is_lost;
         line = line_protocol_next(&rest)) {
        struct fault fault = {0};
        struct qres_cell measurement;
        struct series_row row;

        if (line_protocol_parse(parser, line, &measurement, &row, &fault) !=
            QRES_OK) {
            reject(delivery, line, &fault);
        } else if (on_row(delivery, &row, &fault) != QRES_OK) {
            keep_text(delivery, line, &fault);
        }
    }
    parser->key = parser->builder.prefix = qres_cell_of("");
}

/* The first line may be as plain as "room temp=21.5", or be the bad one. */
static bool is_line_protocol(struct topic_reader *reader,
                             struct qres_cell rest) {
    struct qres_cell line;
    struct qres_cell measurement;
    struct series_row row;
    struct fault ignored = {0};

    if (memchr(rest.text, '=', rest.size) == NULL) {
        return false;
    }
    line = line_protocol_next(&rest);
    if (line.size != 0 &&
        line_protocol_parse(&reader->line_parser, line, &measurement, &row,
                            &ignored) == QRES_OK) {
        return true;
    }
    while (line.size != 0 && !line_protocol_detect(line)) {
        line = line_protocol_next(&rest);
    }
    return line.size != 0;
}

/* A retained frame would come again with every connection. */
static void put_uplink(struct delivery *delivery) {
    const struct uplink_tally *tally =
        uplink_input_tally(delivery->source->uplinks);
    uint64_t lost = tally->lost;

    if (!delivery->message->is_retained) {
        source_force_message(delivery->source, delivery->message->payload);
    }
    delivery->is_lost = tally->lost != lost;
}

static void deliver(struct delivery *delivery, const struct mqtt_match *match) {
    struct qres_cell payload = delivery->message->payload;
    struct fault fault = {0};
    bool is_object = device_message_has_objects(payload);
    bool has_lines = false;

    if (payload.size > PAYLOAD_SIZE_MAX) {
        (void)fault_set(&fault, QRES_E_LIMIT,
                        "the message has %zu bytes, and the limit is %zu; "
                        "only its first %d are kept",
                        payload.size, PAYLOAD_SIZE_MAX, STREAM_TEXT_SIZE_MAX);
        if (!delivery->message->is_retained) {
            const struct stream_config *config =
                &delivery->source->stream.config;

            unprotected_limit(
                config->hook, "mqtt-payload", config->name,
                "an MQTT message of over 1 MiB was rejected, and the log names "
                "its topic; send smaller messages, or select fewer topics");
        }
        payload.size = STREAM_TEXT_SIZE_MAX;
        reject(delivery, payload, &fault);
        return;
    }
    if (delivery->source->uplinks != NULL) {
        put_uplink(delivery);
        return;
    }
    if (!delivery->is_entity_field) {
        has_lines = !is_object && is_line_protocol(delivery->reader, payload);
        delivery->has_names = is_object || has_lines;
    }
    if (read_topic(delivery, match, &fault) != QRES_OK) {
        reject(delivery, payload, &fault);
    } else if (has_lines) {
        put_lines(delivery);
    } else {
        put_device_message(delivery);
    }
}

enum topic_outcome topic_source_put(struct source *source,
                                    struct availability *entities,
                                    const struct mqtt_message *message,
                                    bool is_repeat) {
    struct topic_reader *reader = source->state;
    struct delivery delivery = {.source = source,
                                .reader = reader,
                                .message = message,
                                .is_repeat = is_repeat};
    const char *pattern = reader->patterns;
    struct mqtt_match match;

    while (*pattern != '\0' &&
           !mqtt_pattern_match(pattern, message->topic, &match)) {
        pattern += strlen(pattern) + 1;
    }
    if (*pattern == '\0') {
        return TOPIC_NO_MATCH;
    }
    if (names_entities(pattern)) {
        delivery.is_entity_field =
            has_wildcard(pattern, "+field") || has_wildcard(pattern, "#field");
        note_entity(&delivery, &match, entities);
    }
    /* The bytes 11 and 12 are more likely a binary value than white space. */
    if (message_trim(message->payload).size == 0 &&
        !qres_cell_has(message->payload, '\v') &&
        !qres_cell_has(message->payload, '\f')) {
        return TOPIC_EMPTY;
    }
    if (!message->is_retained) {
        stream_note_input(&source->stream);
    }
    delivery.now_ns = wall_clock_ns() / 1000000 * 1000000;
    deliver(&delivery, &match);
    if (message->needs_acknowledgement && !source->stream.config.is_test) {
        reader->awaited = stream_mark_input(&source->stream);
    }
    if (delivery.is_lost) {
        return TOPIC_LOST;
    }
    return message->is_retained && !delivery.has_rows ? TOPIC_OLD : TOPIC_KEPT;
}

bool topic_source_is_durable(const struct source *source) {
    const struct topic_reader *reader = source->state;

    return stream_has_synced(&source->stream, reader->awaited);
}

/* ---- life cycle --------------------------------------------------------- */

static bool check_pattern(const char *place, char reason[REASON_SIZE]) {
    struct fault fault = {0};

    return mqtt_pattern_check(place, &fault) == QRES_OK ||
           setting_refuse(reason, "invalid topic pattern", place, fault.reason);
}

static int open_topics(struct source *source) {
    struct topic_reader *reader = source->state;
    size_t size = strlen(source->place);

    reader->patterns = calloc(1, size + 2);
    if (reader->patterns == NULL) {
        return UV_ENOMEM;
    }
    for (size_t i = 0; i < size; i++) {
        if (source->place[i] == '\n') {
            reader->has_several = true;
        } else {
            reader->patterns[i] = source->place[i];
        }
    }
    reader->is_telegraf =
        strcmp(source->set->settings->mqtt.naming, "telegraf") == 0;
    reader->parser.options = source->options;
    reader->line_parser.tags_measurement = true;
    reader->line_parser.uses_arrival = source->options.uses_arrival;
    reader->parser.options.separator = separator_of(reader);
    return 0;
}

int topic_source_attach(struct source *source, struct string_array *filters,
                        struct mqtt_client *const *client) {
    struct topic_reader *reader = source->state;
    int result = QRES_OK;

    reader->client = client;
    for (const char *pattern = reader->patterns;
         *pattern != '\0' && result == QRES_OK;
         pattern += strlen(pattern) + 1) {
        result = mqtt_filters_add(filters, pattern);
    }
    return result;
}

static void update_client(struct source *source) {
    const struct topic_reader *reader = source->state;

    if (reader->client != NULL && *reader->client != NULL) {
        mqtt_client_update(*reader->client);
    }
}

/* The client asks all streams, because they share its connection. */
static void pause_topics(struct source *source, bool is_paused) {
    (void)is_paused;
    update_client(source);
}

static void release_topics(struct source *source) {
    struct topic_reader *reader = source->state;

    free(reader->patterns);
    message_parser_free(&reader->parser);
    line_protocol_free(&reader->line_parser);
    series_builder_free(&reader->envelope);
    qres_buffer_free(&reader->field);
}

const struct source_type topic_source = {
    .key = "topic",
    .has_place = true,
    .can_repeat = true,
    .check = check_pattern,
    .state_size = sizeof(struct topic_reader),
    .open = open_topics,
    .pause = pause_topics,
    .close = update_client,
    .release = release_topics,
};
