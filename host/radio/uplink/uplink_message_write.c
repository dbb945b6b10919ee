/*
 * uplink_message_write.c: writes a frame as an envelope or a server's event.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 6.
 */
#include <stdio.h>
#include <string.h>

#include "base64.h"
#include "json_text.h"
#include "moment.h"
#include "scalar_text.h"
#include "uplink_field.h"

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
