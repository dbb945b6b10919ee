/*
 * topic_source.c: turns the MQTT messages of a stream's topics into rows.
 *
 * Module: recorder/source.
 */
#include "topic_source.h"

#include <stdlib.h>
#include <string.h>

#include "csv_output.h"
#include "line_protocol.h"
#include "measurement_input.h"
#include "setting_keys.h"
#include "settings_mqtt.h"
#include "source_set.h"
#include "source_table.h"
#include "uplink_input.h"
#include "utf8.h"
#include "wall_clock.h"

#define PAYLOAD_SIZE_MAX ((size_t)1 << 20)
/* Of one line of STREAM.text, before escaping multiplies them by up to 4. */
#define TEXT_PAYLOAD_SIZE_MAX 8192
#define TEXT_TOPIC_SIZE_MAX   4096

struct topic_reader {
    char *patterns; /* each ends with a NUL byte, and the list with another */
    bool has_several;
    bool is_telegraf;
    struct mqtt_client *const *client;
    uint64_t awaited[STREAM_INPUT_COUNT]; /* values for stats.durable */
    uint64_t awaited_journal_size;

    struct message_parser parser;
    struct line_protocol line_parser;
    struct series_builder envelope; /* the tags of the topic */
    struct series_builder renamed;
    struct qres_buffer field; /* the name that the topic selects */
    struct qres_buffer text;
    struct qres_buffer cells;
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
    bool is_lost;
};

/* ---- rejected messages -------------------------------------------------- */

static int put_text_line(const struct delivery *delivery,
                         struct qres_cell *rest) {
    struct topic_reader *reader = delivery->reader;
    struct qres_cell topic = qres_cell_of(delivery->message->topic);
    struct stream_row row = {.header = qres_cell_of("time,line"),
                             .time_s = wall_clock_s()};
    char now[40];

    wall_clock_text(now);
    reader->text.size = 0;
    reader->cells.size = 0;
    if (utf8_escape(&reader->text, &topic, TEXT_TOPIC_SIZE_MAX) != QRES_OK ||
        qres_buffer_put(&reader->text, " ", 1) != QRES_OK ||
        utf8_escape(&reader->text, rest, TEXT_PAYLOAD_SIZE_MAX) != QRES_OK ||
        csv_output_plain(&reader->cells, now) != QRES_OK ||
        csv_output_plain(&reader->cells, ",") != QRES_OK ||
        csv_output_string(&reader->cells, qres_buffer_view(&reader->text)) !=
            QRES_OK) {
        return QRES_E_MEMORY;
    }
    row.cells = qres_buffer_view(&reader->cells);
    return stream_put_row(&delivery->source->stream, STREAM_TEXT, &row);
}

/* Keeps `text` in STREAM.text, in several lines if it is long. */
static void keep_text(struct delivery *delivery, struct qres_cell text,
                      const struct fault *fault) {
    delivery->is_lost |= fault->result == QRES_E_MEMORY;
    while (text.size != 0 && !delivery->is_lost) {
        delivery->is_lost = put_text_line(delivery, &text) != QRES_OK;
    }
}

static void reject(struct delivery *delivery, struct qres_cell text,
                   const struct fault *fault) {
    char reason[400];

    if (delivery->message->is_retained && fault->result != QRES_E_MEMORY) {
        return; /* text would get the time of arrival */
    }
    (void)snprintf(reason, sizeof reason, "topic %.150s: %s",
                   delivery->message->topic, fault->reason);
    stream_reject(&delivery->source->stream, reason);
    keep_text(delivery, text, fault);
}

/* ---- tags and field names from the topic -------------------------------- */

static int append_level(struct qres_buffer *name, struct qres_cell level,
                        char separator) {
    size_t start = name->size;

    if (level.size == 0) {
        return QRES_OK;
    }
    if ((start != 0 && qres_buffer_put(name, &separator, 1) != QRES_OK) ||
        qres_buffer_put(name, level.text, level.size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    for (size_t i = start; i < name->size; i++) {
        name->data[i] =
            name->data[i] == '/' ? (uint8_t)separator : name->data[i];
    }
    return QRES_OK;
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
    struct series_row row = {0};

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
    /* Only the key is used, but a row must have a field. */
    series_builder_field(builder, qres_cell_of("value"),
                         (struct series_value){0});
    (void)series_builder_finish(builder, &row, fault);
    delivery->key = row.key;
    return fault->result;
}

/* Puts the name that the topic selects before those of the payload. */
static int prefix_fields(const struct delivery *delivery,
                         struct series_row *row, struct fault *fault) {
    struct topic_reader *reader = delivery->reader;
    struct qres_buffer *name = &reader->field;
    size_t prefix_size = name->size;
    char separator = separator_of(reader);

    if (prefix_size == 0 || !delivery->has_names) {
        return QRES_OK;
    }
    series_builder_reset(&reader->renamed);
    series_builder_key(&reader->renamed, row->key);
    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_field *field = &row->fields[i];

        if (qres_buffer_put(name, &separator, 1) != QRES_OK ||
            qres_buffer_put(name, field->name.text, field->name.size) !=
                QRES_OK) {
            return fault_code(fault, QRES_E_MEMORY);
        }
        series_builder_field(&reader->renamed, qres_buffer_view(name),
                             field->value);
        name->size = prefix_size;
    }
    return series_builder_finish(&reader->renamed, row, fault);
}

/* ---- payloads ----------------------------------------------------------- */

static bool is_timely(const struct delivery *delivery,
                      const struct series_row *row) {
    return row->has_own_time || !delivery->message->is_retained;
}

static int on_row(void *context, const struct series_row *parsed,
                  struct fault *fault) {
    struct delivery *delivery = context;
    struct series_row row = *parsed;

    RETURN_IF_ERROR(prefix_fields(delivery, &row, fault));
    source_time_check_row(delivery->source, &row, false);
    if (!is_timely(delivery, &row)) {
        return QRES_OK;
    }
    delivery->has_rows = true;
    return stream_put_series(&delivery->source->stream, &row, fault);
}

static void put_device_message(struct delivery *delivery) {
    struct topic_reader *reader = delivery->reader;
    struct device_message message = {.payload = delivery->message->payload,
                                     .key = delivery->key,
                                     .now_ns = delivery->now_ns};
    struct fault fault = {0};

    if (!delivery->has_names) {
        message.name = qres_buffer_view(&reader->field);
    }
    if (device_message_parse(&reader->parser, &message, on_row, delivery,
                             &fault) != QRES_OK) {
        reject(delivery, message.payload, &fault);
    }
}

static void put_lines(struct delivery *delivery) {
    struct line_protocol *parser = &delivery->reader->line_parser;
    struct qres_cell rest = delivery->message->payload;

    parser->now_ns = delivery->now_ns;
    parser->key = delivery->key;
    for (struct qres_cell line = line_protocol_next(&rest);
         line.size != 0 && !delivery->is_lost;
         line = line_protocol_next(&rest)) {
        struct fault fault = {0};
        struct qres_cell measurement;
        struct series_row row;

        if (line_protocol_parse(parser, line, &measurement, &row, &fault) !=
                QRES_OK ||
            prefix_fields(delivery, &row, &fault) != QRES_OK) {
            reject(delivery, line, &fault);
        } else if (is_timely(delivery, &row)) {
            delivery->has_rows = true;
            if (measurement_input_put(delivery->source, measurement, &row,
                                      &fault) != QRES_OK) {
                keep_text(delivery, line, &fault);
            }
        }
    }
}

static size_t skip_blanks(struct qres_cell text, size_t at) {
    while (at < text.size && text.text[at] != '\0' &&
           strchr(" \t\r\n", text.text[at]) != NULL) {
        at++;
    }
    return at;
}

/* An object, or an array of objects. */
static bool is_json_object(struct qres_cell payload) {
    bool has_mark =
        payload.size >= 3 && memcmp(payload.text, "\xef\xbb\xbf", 3) == 0;
    size_t at = skip_blanks(payload, has_mark ? 3 : 0);

    if (at < payload.size && payload.text[at] == '[') {
        at = skip_blanks(payload, at + 1);
    }
    return at < payload.size && payload.text[at] == '{';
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
    reader->line_parser.key = (struct qres_cell){0};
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
    bool is_object = is_json_object(payload);

    if (payload.size > PAYLOAD_SIZE_MAX) {
        (void)fault_set(&fault, QRES_E_LIMIT,
                        "the message has %zu bytes, and the limit is %zu; "
                        "only its first %d are kept",
                        payload.size, PAYLOAD_SIZE_MAX, TEXT_PAYLOAD_SIZE_MAX);
        payload.size = TEXT_PAYLOAD_SIZE_MAX;
        reject(delivery, payload, &fault);
        return;
    }
    if (delivery->source->uplinks != NULL) {
        put_uplink(delivery);
        return;
    }
    delivery->has_names =
        is_object || is_line_protocol(delivery->reader, payload);
    if (read_topic(delivery, match, &fault) != QRES_OK) {
        reject(delivery, payload, &fault);
    } else if (delivery->has_names && !is_object) {
        put_lines(delivery);
    } else {
        put_device_message(delivery);
    }
}

enum topic_outcome topic_source_put(struct source *source,
                                    const struct mqtt_message *message) {
    struct topic_reader *reader = source->state;
    struct delivery delivery = {
        .source = source, .reader = reader, .message = message};
    const char *pattern = reader->patterns;
    struct mqtt_match match;

    while (*pattern != '\0' &&
           !mqtt_pattern_match(pattern, message->topic, &match)) {
        pattern += strlen(pattern) + 1;
    }
    if (*pattern == '\0') {
        return TOPIC_NO_MATCH;
    }
    if (skip_blanks(message->payload, 0) == message->payload.size) {
        return TOPIC_EMPTY;
    }
    if (!message->is_retained) {
        stream_note_input(&source->stream);
    }
    delivery.now_ns = (int64_t)(wall_clock_us() / 1000) * 1000000;
    deliver(&delivery, &match);
    if (message->needs_acknowledgement && !source->stream.config.is_test) {
        memcpy(reader->awaited, source->stream.stats.read,
               sizeof reader->awaited);
        reader->awaited_journal_size = source->stream.stats.journal_size;
    }
    if (delivery.is_lost) {
        return TOPIC_LOST;
    }
    return message->is_retained && !delivery.has_rows ? TOPIC_OLD : TOPIC_KEPT;
}

bool topic_source_is_durable(const struct source *source) {
    const struct topic_reader *reader = source->state;
    const uint64_t *durable = source->stream.stats.durable;

    return durable[STREAM_ROWS] >= reader->awaited[STREAM_ROWS] &&
           durable[STREAM_TEXT] >= reader->awaited[STREAM_TEXT] &&
           source->stream.stats.durable_journal_size >=
               reader->awaited_journal_size;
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
    series_builder_free(&reader->renamed);
    qres_buffer_free(&reader->field);
    qres_buffer_free(&reader->text);
    qres_buffer_free(&reader->cells);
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
