/*
 * uplink_message.c: tells events from envelopes, and parses the envelopes.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 6.
 */
#include "radio_uplink_private.h"

#include <stdio.h>
#include <string.h>

#include "base64.h"
#include "base_collections.h"
#include "base_json.h"
#include "text_time.h"
#include "uplink_message.h"

#define SEALED_MAX (UPLINK_FRAME_MAX + UPLINK_CRC_SIZE)

static bool is_blank(uint8_t byte) {
    return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

/* Also removes a byte order mark, a C string's end and a serial break. */
static struct qres_cell trim(struct qres_cell text) {
    text = qres_line_unmarked(text);
    while (text.size != 0 && (is_blank(text.text[0]) || text.text[0] == 0)) {
        text = qres_cell_after(text, 1);
    }
    while (text.size != 0 && (is_blank(text.text[text.size - 1]) ||
                              text.text[text.size - 1] == 0)) {
        text.size--;
    }
    return text;
}

static bool is_binary(struct qres_cell text) {
    for (size_t i = 0; i < text.size; i++) {
        if (text.text[i] < ' ' && !is_blank(text.text[i])) {
            return true;
        }
    }
    return false;
}

/* Removes and returns the last word of a trimmed text, or an empty one. */
static struct qres_cell take_last_word(struct qres_cell *text) {
    size_t start = text->size;
    struct qres_cell word;

    while (start != 0 && !is_blank(text->text[start - 1])) {
        start--;
    }
    word = qres_cell_after(*text, start);
    *text = trim((struct qres_cell){text->text, start});
    return word;
}

/* The offset of the first word that begins with a brace, or the size. */
static size_t find_json(struct qres_cell text) {
    size_t at = 0;

    while (at < text.size && (text.text[at] != '{' ||
                              (at != 0 && !is_blank(text.text[at - 1])))) {
        at++;
    }
    return at;
}

static bool decode_hex(struct qres_cell digits, uint8_t out[SEALED_MAX]) {
    size_t size = digits.size / 2;

    return digits.size % 2 == 0 && size > UPLINK_CRC_SIZE &&
           size <= SEALED_MAX &&
           scalar_read_hex((const char *)digits.text, out, size) == size;
}

/* `sealed` is a frame of a valid size followed by its checksum. */
static int open_envelope(struct qres_cell device, struct qres_cell sealed,
                         struct uplink_message *message, struct fault *fault) {
    size_t size = sealed.size - UPLINK_CRC_SIZE;
    unsigned found = sealed.text[size] | (unsigned)sealed.text[size + 1] << 8;
    unsigned expected;
    int result = uplink_field_set_device(message, device, fault);

    if (result != QRES_OK) {
        return result;
    }
    memcpy(message->bytes, sealed.text, size);
    message->frame.bytes = (struct qres_cell){message->bytes, size};
    expected = uplink_field_crc(&message->frame);
    if (found != expected) {
        return fault_set(fault, QRES_E_CHECKSUM,
                         "envelope of device '%.*s' has checksum %04x instead "
                         "of %04x; check the link, and that the sender uses "
                         "qres_uplink_wrap()",
                         (int)device.size, device.text, found, expected);
    }
    return QRES_OK;
}

static int parse_line(struct qres_cell line, struct uplink_message *message,
                      struct fault *fault) {
    struct qres_cell rest = line;
    struct qres_cell hex = take_last_word(&rest);
    struct qres_cell device = take_last_word(&rest);
    struct qres_cell time = take_last_word(&rest);
    size_t json_at = find_json(line);
    uint8_t sealed[SEALED_MAX];

    if (device.size == 0 || rest.size != 0 || !decode_hex(hex, sealed)) {
        if (json_at < line.size) {
            return uplink_field_refuse(
                fault, "JSON", qres_cell_after(line, json_at),
                "one complete event per line or message");
        }
        return uplink_field_refuse(fault, "line", line,
                                   "a JSON event, or [TIME] DEVICE HEX with a "
                                   "frame of 1 to 255 bytes and its checksum");
    }
    message->has_time = time.size != 0;
    message->frame.stamp =
        message->has_time ? UPLINK_STAMP_LINK : UPLINK_STAMP_READER;
    if (message->has_time &&
        !uplink_field_time(time, &message->frame.time_ns)) {
        return uplink_field_refuse(fault, "time", time, UPLINK_TIME_EXPECTED);
    }
    return open_envelope(device, (struct qres_cell){sealed, hex.size / 2},
                         message, fault);
}

static void begin_message(struct uplink_message *message,
                          const struct uplink_message_options *options) {
    message->frame = (struct uplink_frame){.time_ns = options->now_ns,
                                           .stamp = UPLINK_STAMP_READER};
    message->has_time = false;
}

int uplink_message_parse(struct qres_cell text,
                         const struct uplink_message_options *options,
                         struct uplink_message *message, struct fault *fault) {
    size_t json_at;

    begin_message(message, options);
    text = trim(text);
    if (text.size == 0) {
        return UPLINK_IGNORED;
    }
    if (is_binary(text)) {
        return fault_set(fault, QRES_E_DATA,
                         "binary data instead of a JSON event or a line; if it "
                         "comes from a network server, select the JSON "
                         "encoding there instead of Protobuf");
    }
    json_at = find_json(text);
    if (json_at < text.size && text.text[text.size - 1] == '}') {
        return uplink_event_parse(qres_cell_after(text, json_at), options->port,
                                  message, fault);
    }
    return parse_line(text, message, fault);
}

int uplink_message_parse_datagram(struct qres_cell datagram,
                                  const struct uplink_message_options *options,
                                  struct uplink_message *message,
                                  struct fault *fault) {
    struct qres_cell device = {datagram.text, 0};
    struct qres_cell sealed;

    while (device.size < datagram.size && datagram.text[device.size] != 0) {
        device.size++;
    }
    if (device.size == datagram.size || !uplink_device_is_valid(device)) {
        if (is_binary(trim(datagram))) {
            return uplink_field_refuse(fault, "datagram", datagram,
                                       "the envelope of qres_uplink_wrap(), "
                                       "which begins with a device name");
        }
        return uplink_message_parse(datagram, options, message, fault);
    }
    begin_message(message, options);
    sealed = qres_cell_after(datagram, device.size + 1);
    if (sealed.size <= UPLINK_CRC_SIZE || sealed.size > SEALED_MAX) {
        return fault_set(fault, QRES_E_DATA,
                         "envelope of device '%.*s' has %zu bytes after the "
                         "name: expected a frame of 1 to 255 bytes and its "
                         "checksum",
                         (int)device.size, device.text, sealed.size);
    }
    return open_envelope(device, sealed, message, fault);
}

/* ---- uplink message write ------------------------------------------------ */

/* Writes a frame as an envelope or a server's event. Spec: spec/uplink.md 6. */

#define MESSAGE_MAX 1024 /* bytes; more than any format needs */

static void format_time(int64_t time_ns, char out[QRES_MOMENT_TEXT_SIZE]) {
    const struct qres_moment moment = {.clock_ns = time_ns, .has_zone = true};

    (void)qres_moment_write_iso(&moment, out);
}

static size_t write_datagram(const struct uplink_frame *frame, uint8_t *out) {
    uint16_t crc = uplink_field_crc(frame);
    size_t size = frame->device.size;

    memcpy(out, frame->device.text, size);
    out[size++] = 0;
    memcpy(out + size, frame->bytes.text, frame->bytes.size);
    size += frame->bytes.size;
    out[size++] = (uint8_t)crc;
    out[size++] = (uint8_t)(crc >> 8);
    return size;
}

static size_t write_line(const struct uplink_frame *frame, bool has_time,
                         char out[MESSAGE_MAX]) {
    uint8_t datagram[MESSAGE_MAX];
    size_t datagram_size = write_datagram(frame, datagram);
    char time[QRES_MOMENT_TEXT_SIZE] = "";
    size_t size;

    if (has_time) {
        format_time(frame->time_ns, time);
    }
    size = (size_t)snprintf(out, MESSAGE_MAX, "%s%s%.*s ", time,
                            has_time ? " " : "", (int)frame->device.size,
                            frame->device.text);
    return size + strlen(scalar_put_hex(datagram + frame->device.size + 1,
                                        datagram_size - frame->device.size - 1,
                                        out + size));
}

static size_t write_event(const struct uplink_frame *frame, bool is_chirpstack,
                          char out[MESSAGE_MAX]) {
    char device[JSON_QUOTE_BOUND(UPLINK_DEVICE_NAME_MAX) + 1] = "";
    uint8_t payload[BASE64_ENCODED_SIZE(UPLINK_FRAME_MAX) + 3] = {0};
    char time[QRES_MOMENT_TEXT_SIZE];

    device[json_quote(frame->device.text, frame->device.size, device)] = '\0';
    base64_encode(frame->bytes, payload);
    for (size_t i = BASE64_ENCODED_SIZE(frame->bytes.size); i % 4 != 0; i++) {
        payload[i] = '=';
    }
    format_time(frame->time_ns, time);
    if (is_chirpstack) {
        return (size_t)snprintf(out, MESSAGE_MAX,
                                "{\"time\":\"%s\",\"deviceInfo\":{\"devEui\":"
                                "%s},\"fPort\":1,\"data\":\"%s\"}",
                                time, device, payload);
    }
    return (size_t)snprintf(out, MESSAGE_MAX,
                            "{\"end_device_ids\":{\"device_id\":%s},"
                            "\"received_at\":\"%s\",\"uplink_message\":"
                            "{\"f_port\":1,\"frm_payload\":\"%s\"}}",
                            device, time, payload);
}

int uplink_message_write(const struct uplink_frame *frame,
                         enum uplink_message_format format,
                         struct qres_buffer *out) {
    char text[MESSAGE_MAX];
    size_t size;

    QRES_ASSERT(uplink_device_is_valid(frame->device));
    QRES_ASSERT(frame->bytes.size >= 1 &&
                frame->bytes.size <= UPLINK_FRAME_MAX);
    if (format == UPLINK_FORMAT_DATAGRAM) {
        size = write_datagram(frame, (uint8_t *)text);
    } else if (format == UPLINK_FORMAT_LINE ||
               format == UPLINK_FORMAT_TIMED_LINE) {
        size = write_line(frame, format == UPLINK_FORMAT_TIMED_LINE, text);
    } else {
        size = write_event(frame, format == UPLINK_FORMAT_CHIRPSTACK, text);
    }
    return qres_buffer_put(out, text, size);
}
