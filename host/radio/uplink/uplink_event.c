/*
 * uplink_event.c: parses the events of The Things Stack 3 and ChirpStack 4.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 6.
 *
 * Both servers write protocol buffers as JSON (ApplicationUp and UplinkEvent),
 * so a field that is absent or null is zero. Fields are found by their exact
 * path, because a payload formatter may produce keys of the same names.
 */
#include "radio_uplink_private.h"

#include <stdlib.h>
#include <string.h>

#include "base64.h"
#include "base_collections.h"
#include "base_json.h"
#include "qres/hash.h"
#include "text_csv.h"

#define APPLICATION_PORT_MAX 223
#define EUI_DIGIT_COUNT      16
/* The longest payload, with every digit written as a \u escape. */
#define STRING_MAX (6 * (BASE64_ENCODED_SIZE(UPLINK_FRAME_MAX) + 2))

/* The fields of an uplink; the kind of an absent one is JSON_TOKEN_END. */
struct event {
    bool is_malformed;
    struct json_token device;
    struct json_token eui;         /* if `device` is not the EUI itself */
    struct json_token application; /* the same */
    struct json_token port;
    struct json_token payload;
    struct json_token key; /* present if the payload is still encrypted */
    struct json_token best_time;
    struct json_token other_time;
};

static const struct json_token absent = {JSON_TOKEN_END, {NULL, 0}};

/* ---- JSON ---------------------------------------------------------------- */

static bool is_present(struct json_token token) {
    return token.kind != JSON_TOKEN_END;
}

static bool is_exactly(struct json_token token, const char *text) {
    return is_present(token) && qres_cell_same(token.span, qres_cell_of(text));
}

/* The text of a literal, or that between the quotes of a string. */
static struct qres_cell body_of(struct json_token token) {
    return token.kind == JSON_TOKEN_STRING
               ? (struct qres_cell){token.span.text + 1, token.span.size - 2}
               : token.span;
}

/* Returns a member's value, and notes syntax errors anywhere in the object. */
static struct json_token find(struct event *event, struct json_token object,
                              const char *key) {
    const struct qres_cell wanted = {(const uint8_t *)key, strlen(key)};
    struct json_scanner scanner = {.input = object.span};
    struct json_token_member member;
    struct json_token found = absent;

    if (object.kind != JSON_TOKEN_OBJECT) {
        event->is_malformed |= is_present(object);
        return absent;
    }
    while (json_token_member(&scanner, &member)) {
        struct json_token name = {JSON_TOKEN_STRING, member.key};

        if (qres_cell_same(body_of(name), wanted)) {
            found = member.value;
        }
    }
    if (scanner.at == 0) {
        (void)json_token_next(&scanner); /* the brace of an empty object */
    }
    event->is_malformed |=
        json_token_next(&scanner).kind != JSON_TOKEN_OBJECT_END ||
        is_present(json_token_next(&scanner));
    return is_exactly(found, "null") ? absent : found;
}

static bool read_string(struct json_token token, uint8_t room[STRING_MAX],
                        struct qres_cell *text) {
    struct qres_cell body = body_of(token);

    if (token.kind != JSON_TOKEN_STRING || body.size > STRING_MAX) {
        return false;
    }
    *text = (struct qres_cell){room, json_token_unescape(body, room)};
    return true;
}

static bool read_time(struct json_token token, int64_t *time_ns) {
    uint8_t room[STRING_MAX];
    struct qres_cell text;

    return read_string(token, room, &text) && uplink_field_time(text, time_ns);
}

/* ---- the two servers ----------------------------------------------------- */

/*
 * The outer `received_at` is that of the Application Server, which may process
 * an uplink long after the Network Server received it.
 */
static void find_things_stack_fields(struct event *event,
                                     struct json_token root) {
    struct json_token uplink = find(event, root, "uplink_message");
    struct json_token ids = find(event, root, "end_device_ids");

    event->device = find(event, ids, "device_id");
    event->eui = find(event, ids, "dev_eui");
    event->application =
        find(event, find(event, ids, "application_ids"), "application_id");
    event->port = find(event, uplink, "f_port");
    event->payload = find(event, uplink, "frm_payload");
    event->key = find(event, uplink, "app_s_key");
    event->best_time = find(event, uplink, "received_at");
    event->other_time = find(event, root, "received_at");
}

static struct json_token find_earliest_reception(struct event *event,
                                                 struct json_token gateways) {
    struct json_scanner scanner = {.input = gateways.span};
    struct json_token earliest = absent;
    int64_t earliest_ns = INT64_MAX;

    if (json_token_next(&scanner).kind != JSON_TOKEN_ARRAY) {
        return absent;
    }
    do {
        struct json_token time =
            find(event, json_token_value(&scanner), "nsTime");
        int64_t time_ns;

        if (read_time(time, &time_ns) && time_ns < earliest_ns) {
            earliest = time;
            earliest_ns = time_ns;
        }
    } while (json_token_next(&scanner).kind == JSON_TOKEN_COMMA);
    return earliest;
}

/*
 * `time` comes from a gateway's clock if one reports it, so it may be wrong and
 * vary with the gateway. `nsTime` always comes from the server's clock.
 */
static void find_chirpstack_fields(struct event *event,
                                   struct json_token root) {
    event->device = find(event, find(event, root, "deviceInfo"), "devEui");
    event->port = find(event, root, "fPort");
    event->payload = find(event, root, "data");
    event->key = find(event, root, "joinServerContext");
    event->best_time =
        find_earliest_reception(event, find(event, root, "rxInfo"));
    event->other_time = find(event, root, "time");
}

/* Returns false if the object comes from neither server. */
static bool find_fields(struct event *event, struct json_token root) {
    /* The Things Stack's HTTP API wraps each item of a streamed response. */
    struct json_token result = find(event, root, "result");

    root = result.kind == JSON_TOKEN_OBJECT ? result : root;
    if (is_present(find(event, root, "identifiers"))) {
        /* Other events repeat the uplink, some with the encrypted payload. */
        if (is_exactly(find(event, root, "name"), "\"as.up.data.forward\"")) {
            find_things_stack_fields(event, find(event, root, "data"));
        }
    } else if (is_present(find(event, root, "end_device_ids"))) {
        find_things_stack_fields(event, root);
    } else if (is_present(find(event, root, "deviceInfo"))) {
        find_chirpstack_fields(event, root);
    } else {
        /* Wildcard subscriptions include other clients' downlink commands. */
        return is_present(find(event, root, "downlinks")) ||
               is_present(find(event, root, "devEui"));
    }
    return true;
}

/* ---- values -------------------------------------------------------------- */

static int check_port(struct json_token token, unsigned wanted,
                      struct fault *fault) {
    struct qres_cell digits = body_of(token);
    uint64_t port = 0;

    if (digits.size != 0 &&
        (!scalar_read_unsigned(digits, &port) || port > UINT8_MAX)) {
        return uplink_field_refuse(fault, "port", digits, "0 to 255");
    }
    if (wanted != 0) {
        return port == wanted ? QRES_OK : UPLINK_IGNORED;
    }
    return port >= 1 && port <= APPLICATION_PORT_MAX ? QRES_OK : UPLINK_IGNORED;
}

static int set_device(struct uplink_message *message, struct json_token token,
                      struct fault *fault) {
    uint8_t room[STRING_MAX];
    struct qres_cell name;

    if (!read_string(token, room, &name)) {
        return uplink_field_refuse(fault, "device name", body_of(token),
                                   "a string in end_device_ids.device_id or "
                                   "deviceInfo.devEui");
    }
    return uplink_field_set_device(message, name, fault);
}

static int set_bytes(struct uplink_message *message, struct json_token token,
                     struct fault *fault) {
    uint8_t room[STRING_MAX];
    struct qres_cell digits = {room, 0};
    bool is_string = read_string(token, room, &digits);
    size_t size;

    for (int i = 0; i < 2 && digits.size != 0; i++) {
        digits.size -= room[digits.size - 1] == '=';
    }
    size = BASE64_DECODED_SIZE(digits.size);
    if (!is_string || size == 0 || size > UPLINK_FRAME_MAX ||
        !base64_decode(digits, message->bytes)) {
        return uplink_field_refuse(fault, "payload", body_of(token),
                                   "1 to 255 bytes in base64");
    }
    message->frame.bytes = (struct qres_cell){message->bytes, size};
    return QRES_OK;
}

static int set_time(struct uplink_message *message, const struct event *event,
                    struct fault *fault) {
    struct json_token given =
        is_present(event->best_time) ? event->best_time : event->other_time;

    message->has_time = read_time(event->best_time, &message->frame.time_ns) ||
                        read_time(event->other_time, &message->frame.time_ns);
    if (!message->has_time && is_present(given)) {
        return uplink_field_refuse(fault, "time", body_of(given),
                                   UPLINK_TIME_EXPECTED);
    }
    message->frame.stamp =
        message->has_time ? UPLINK_STAMP_LINK : UPLINK_STAMP_READER;
    return QRES_OK;
}

/* An EUI of another form than 16 hexadecimal digits counts as unknown. */
static struct uplink_identity read_identity(const struct event *event) {
    struct uplink_identity identity = {0};
    uint8_t room[STRING_MAX + 1];
    struct qres_cell text;

    if (read_string(event->eui, room, &text) && text.size == EUI_DIGIT_COUNT) {
        room[text.size] = '\0';
        if (strspn((const char *)room, "0123456789abcdefABCDEF") == text.size) {
            identity.eui = strtoull((const char *)room, NULL, 16);
        }
    }
    if (read_string(event->application, room, &text)) {
        identity.application = qres_crc32c(0, text.text, text.size);
    }
    return identity;
}

static int read_uplink(const struct event *event,
                       struct uplink_message *message, struct fault *fault) {
    int result = set_device(message, event->device, fault);

    if (result != QRES_OK) {
        return result;
    }
    if (is_present(event->key)) {
        return fault_set(fault, QRES_E_DATA,
                         "the payload of device '%.*s' is encrypted; let the "
                         "network server decrypt it",
                         (int)message->frame.device.size, message->device);
    }
    message->frame.identity = read_identity(event);
    result = set_bytes(message, event->payload, fault);
    return result == QRES_OK ? set_time(message, event, fault) : result;
}

int uplink_event_parse(struct qres_cell json, unsigned port,
                       struct uplink_message *message, struct fault *fault) {
    struct event event = {.payload = absent};
    bool is_known =
        find_fields(&event, (struct json_token){JSON_TOKEN_OBJECT, json});
    int result;

    if (event.is_malformed) {
        return uplink_field_refuse(fault, "JSON", json,
                                   "one complete event per line or message");
    }
    if (!is_known) {
        return uplink_field_refuse(
            fault, "event", json,
            "end_device_ids (The Things Stack 3) or deviceInfo (ChirpStack 4)");
    }
    if (!is_present(event.payload) || is_exactly(event.payload, "\"\"")) {
        return UPLINK_IGNORED;
    }
    result = check_port(event.port, port, fault);
    return result == QRES_OK ? read_uplink(&event, message, fault) : result;
}
