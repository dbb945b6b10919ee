/*
 * uplink_field.c: checks device names, arrival times and envelopes.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 6.
 */
#include "radio_uplink_private.h"

#include <string.h>

#include "qres/hash.h"
#include "text_time.h"

#define EXCERPT_MAX 40 /* bytes of a value in a message */

uint16_t uplink_field_crc(const struct uplink_frame *frame) {
    uint16_t crc = qres_crc16(0, frame->device.text, frame->device.size);

    crc = qres_crc16(crc, "", 1);
    return qres_crc16(crc, frame->bytes.text, frame->bytes.size);
}

bool uplink_field_time(struct qres_cell text, int64_t *time_ns) {
    struct qres_moment moment;
    int64_t utc_ns;

    if (!qres_moment_read_whole("%Y-%m-%dT%H:%M:%S", text, &moment) ||
        !moment.has_zone) {
        return false;
    }
    utc_ns = qres_moment_utc(&moment);
    if (utc_ns < 0 || utc_ns == QRES_MOMENT_FAR) {
        return false;
    }
    *time_ns = utc_ns;
    return true;
}

bool uplink_device_is_valid(struct qres_cell name) {
    for (size_t i = 0; i < name.size; i++) {
        if (name.text[i] <= ' ' || name.text[i] > '~') {
            return false;
        }
    }
    return name.size >= 1 && name.size <= UPLINK_DEVICE_NAME_MAX;
}

int uplink_field_set_device(struct uplink_message *message,
                            struct qres_cell name, struct fault *fault) {
    if (!uplink_device_is_valid(name)) {
        return uplink_field_refuse(
            fault, "device name", name,
            "1 to 64 printable ASCII characters without a space");
    }
    memcpy(message->device, name.text, name.size);
    message->frame.device = (struct qres_cell){message->device, name.size};
    return QRES_OK;
}

int uplink_field_refuse(struct fault *fault, const char *field,
                        struct qres_cell value, const char *expected) {
    char excerpt[EXCERPT_MAX + 1] = "";

    for (size_t i = 0; i < value.size && i < EXCERPT_MAX; i++) {
        uint8_t byte = value.text[i];

        excerpt[i] = (char)(byte >= ' ' && byte <= '~' ? byte : '?');
    }
    return fault_set(fault, QRES_E_DATA, "invalid %s '%s%s': expected %s",
                     field, excerpt, value.size > EXCERPT_MAX ? "..." : "",
                     expected);
}
