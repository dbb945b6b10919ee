/*
 * device_message.c: turns a device's message into rows.
 *
 * Module: protocol/ingest. Rules: spec/recorder.md.
 */
#include "protocol_ingest_private.h"

#include <string.h>

#include "base_collections.h"
#include "device_message.h"
#include "utf8.h"

#define STATE_SIZE_MAX 80
#define STATE_WORD_MAX 4

/* ---- members to a row --------------------------------------------------- */

bool message_key_next(const char **rest, struct qres_cell *name) {
    size_t size;

    if (*rest == NULL) {
        return false;
    }
    size = strcspn(*rest, ",");
    *name = message_trim((struct qres_cell){(const uint8_t *)*rest, size});
    *rest = (*rest)[size] == '\0' ? NULL : *rest + size + 1;
    return true;
}

static void add_tags(struct message_parser *parser) {
    struct message_member *members = (void *)parser->members.data;
    size_t count = parser->members.size / sizeof *members;
    struct qres_cell path;

    for (const char *rest = parser->options.key;
         message_key_next(&rest, &path);) {
        for (size_t i = 0; i < count; i++) {
            struct qres_cell text = message_member_text(parser, &members[i]);

            if (!message_name_is(message_member_name(parser, &members[i]), path,
                                 parser->options.separator)) {
                continue;
            }
            members[i].is_tag = true;
            if (members[i].is_string || text.size != 4 ||
                memcmp(text.text, "null", 4) != 0) {
                series_builder_tag(&parser->builder,
                                   message_member_name(parser, &members[i]),
                                   text);
            }
        }
    }
}

static void add_field(struct message_parser *parser,
                      const struct table_row *table, size_t index) {
    const struct message_member *member =
        (const struct message_member *)(void *)parser->members.data + index;
    struct series_value value = {.type = SERIES_STRING,
                                 .text = message_member_text(parser, member)};

    if (table != NULL) {
        value = table->read(table->context, index, value.text);
    } else if (!member->is_string) {
        value = device_message_value(value.text);
    }
    series_builder_field(&parser->builder, message_member_name(parser, member),
                         value);
}

/* Empty CSV cells become nulls only in a row that has no other field. */
static void add_fields(struct message_parser *parser,
                       const struct table_row *table,
                       const struct message_member *timestamp, bool are_empty) {
    const struct message_member *members = (void *)parser->members.data;
    size_t count = parser->members.size / sizeof *members;

    for (size_t i = 0; i < count; i++) {
        bool is_empty = members[i].text_size == 0 && !members[i].is_string;

        if (!members[i].is_tag && &members[i] != timestamp &&
            is_empty == are_empty) {
            add_field(parser, table, i);
        }
    }
}

/* A bare value is a reading, even if its topic names it "time". */
static int build_row(struct message_parser *parser,
                     const struct device_message *message, bool is_bare,
                     struct series_row *row, struct fault *fault) {
    const struct table_row *table = message->table;
    const struct message_member *timestamp = NULL;

    *row = (struct series_row){.time_ns = message->now_ns};
    series_builder_reset(&parser->builder);
    add_tags(parser);
    if (message->key.size != 0) {
        series_builder_key(&parser->builder, message->key);
    }
    if (table != NULL) {
        timestamp = table->omits_first ? (void *)parser->members.data : NULL;
        row->has_own_time = table->has_own_time;
    } else if (!is_bare && !parser->options.uses_arrival) {
        RETURN_IF_ERROR(message_time_find(parser, message, &timestamp,
                                          &row->time_ns, fault));
        row->has_own_time = timestamp != NULL;
    }
    add_fields(parser, table, timestamp, false);
    if (parser->builder.fields.count == 0) {
        add_fields(parser, table, timestamp, true);
    }
    /* A doorbell sends only its identity and the time; a row needs a field. */
    if (parser->builder.fields.count == 0 && row->has_own_time) {
        series_builder_field(
            &parser->builder, (struct qres_cell){(const uint8_t *)"seen", 4},
            (struct series_value){.type = SERIES_BOOLEAN, .integer = 1});
    }
    return series_builder_finish(&parser->builder, row, fault);
}

int device_message_from_csv(struct message_parser *parser,
                            const struct device_message *message,
                            const struct qres_cell header_and_cells[2],
                            struct series_row *row, struct fault *fault) {
    struct fault cause = {0};

    if (message_members_from_csv(parser, message, header_and_cells, &cause) !=
        QRES_OK) {
        return fault_set(fault, cause.result, "%s", cause.reason);
    }
    return build_row(parser, message, false, row, fault);
}

/* ---- payloads ----------------------------------------------------------- */

struct reading {
    struct message_parser *parser;
    const struct device_message *message;
    struct json_scanner scanner;
    series_row_put *put;
    void *context;
    bool is_bare; /* the payload is not an object */
    struct fault fault;
};

static int put_members(struct reading *reading, bool is_trial) {
    struct series_row row;
    int result = build_row(reading->parser, reading->message, reading->is_bare,
                           &row, &reading->fault);

    return result != QRES_OK || is_trial
               ? result
               : reading->put(reading->context, &row, &reading->fault);
}

static enum json_token_kind peek_kind(struct json_scanner scanner) {
    return json_token_next(&scanner).kind;
}

static bool accept_token(struct json_scanner *scanner,
                         enum json_token_kind kind) {
    return peek_kind(*scanner) == kind && json_token_next(scanner).kind == kind;
}

static int expect_token(struct reading *reading, const char *expected) {
    struct json_token found = json_token_next(&reading->scanner);

    return message_syntax_error(&reading->scanner, found, expected,
                                &reading->fault);
}

/* The payload has no white space at its end. */
static bool is_at_end(const struct reading *reading) {
    return reading->scanner.at == reading->scanner.input.size;
}

static int read_object(struct reading *reading) {
    return peek_kind(reading->scanner) != JSON_TOKEN_OBJECT
               ? expect_token(reading, "an object")
               : message_members_from_json(reading->parser, &reading->scanner,
                                           (struct qres_cell){0},
                                           &reading->fault);
}

/* An array of objects, or objects that follow each other as in JSON Lines. */
static int put_objects(struct reading *reading, bool is_trial) {
    struct json_scanner *scanner = &reading->scanner;
    bool is_array;
    bool has_more = true;

    scanner->at = 0;
    is_array = accept_token(scanner, JSON_TOKEN_ARRAY);
    while (has_more) {
        int result = read_object(reading);

        if (result == QRES_OK) {
            result = put_members(reading, is_trial);
        }
        if (result != QRES_OK) {
            return result;
        }
        has_more = is_array ? accept_token(scanner, JSON_TOKEN_COMMA) &&
                                  peek_kind(*scanner) != JSON_TOKEN_ARRAY_END
                            : !is_at_end(reading);
    }
    if (is_array && !accept_token(scanner, JSON_TOKEN_ARRAY_END)) {
        return expect_token(reading, "',' or ']'");
    }
    return is_at_end(reading) ? QRES_OK : expect_token(reading, "the end");
}

static int check_and_put_objects(struct reading *reading) {
    struct stream_dialect *dialect = reading->parser->options.dialect;
    const struct stream_dialect before = *dialect;
    int result;

    dialect->is_in_batch = true;
    result = put_objects(reading, true);
    dialect->course = before.course;
    dialect->repeated_s = before.repeated_s;
    if (result == QRES_OK && !before.is_in_batch) {
        stream_dialect_check_zone(dialect, &dialect->local,
                                  series_seconds(reading->message->now_ns));
    }
    result = result != QRES_OK ? result : put_objects(reading, false);
    dialect->is_in_batch = before.is_in_batch;
    return result;
}

/* A few printable words, which do not end like a sentence. */
static bool is_state(struct qres_cell text) {
    size_t words = 1;

    if (text.size == 0 || text.size > STATE_SIZE_MAX) {
        return false;
    }
    for (size_t at = 0, size; at < text.size; at += size) {
        uint8_t byte = text.text[at];

        size = byte < 0x80 ? 1
                           : utf8_sequence_size(text.text + at, text.size - at);
        if (size == 0 || byte < ' ' || byte == 0x7f || byte == '{' ||
            byte == '}') {
            return false;
        }
        words += byte == ' ' && text.text[at - 1] != ' ';
    }
    return words == 1 || (words <= STATE_WORD_MAX &&
                          strchr(".!?", text.text[text.size - 1]) == NULL);
}

static int put_payload(struct reading *reading) {
    struct qres_cell payload = reading->scanner.input;
    struct qres_cell name = reading->message->name;
    struct json_scanner ahead = reading->scanner;
    enum json_token_kind first = json_token_next(&ahead).kind;
    int result;

    if (name.size == 0) {
        name = (struct qres_cell){(const uint8_t *)"value", 5};
    }
    if (first == JSON_TOKEN_ARRAY && peek_kind(ahead) == JSON_TOKEN_OBJECT) {
        return check_and_put_objects(reading);
    }
    reading->is_bare = first != JSON_TOKEN_OBJECT;
    if (!reading->is_bare) {
        result = read_object(reading);
        if (result == QRES_OK && !is_at_end(reading)) {
            return check_and_put_objects(reading);
        }
    } else if (first == JSON_TOKEN_STRING ||
               (first == JSON_TOKEN_ARRAY &&
                device_message_value(payload).type != SERIES_NULL)) {
        result = message_members_from_json(reading->parser, &reading->scanner,
                                           name, &reading->fault);
        if (result == QRES_OK && !is_at_end(reading)) {
            return expect_token(reading, "the end");
        }
    } else if (is_state(payload)) {
        result = message_members_from_word(reading->parser, name, payload,
                                           &reading->fault);
    } else {
        return fault_set(&reading->fault, QRES_E_DATA,
                         "the message is not a number, a state or JSON");
    }
    return result != QRES_OK ? result : put_members(reading, false);
}

/* Windows adds a byte order mark, and firmware the terminator of a C string. */
static struct qres_cell trim_payload(struct qres_cell payload) {
    payload = qres_line_unmarked(payload);
    if (payload.size > 1 && payload.text[payload.size - 1] == '\0') {
        payload.size--;
    }
    return message_trim(payload);
}

bool device_message_has_objects(struct qres_cell payload) {
    payload = trim_payload(payload);
    return json_begins(payload, "{") || json_begins(payload, "[{");
}

int device_message_parse(struct message_parser *parser,
                         const struct device_message *message,
                         series_row_put *put, void *context,
                         struct fault *fault) {
    struct reading reading = {
        .parser = parser,
        .message = message,
        .scanner = {.input = trim_payload(message->payload)},
        .put = put,
        .context = context};
    int result = put_payload(&reading);

    return reading.fault.result == QRES_OK
               ? result
               : fault_set(fault, result, "%s", reading.fault.reason);
}

void message_parser_free(struct message_parser *parser) {
    series_builder_free(&parser->builder);
    qres_buffer_free(&parser->scratch);
    qres_buffer_free(&parser->members);
}
