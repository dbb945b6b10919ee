/*
 * uplink_message.h: parses the messages that carry uplink frames.
 *
 * Module: radio/uplink. Extracts frames from network-server events and
 * envelopes. Spec: spec/uplink.md 6.
 */
#ifndef QRES_HOST_UPLINK_MESSAGE_H
#define QRES_HOST_UPLINK_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "uplink_receiver.h"

/* A message without a frame for us, such as a join event; not an error. */
#define UPLINK_IGNORED 1

/* Owns what `frame` points to, so it must not be copied. */
struct uplink_message {
    struct uplink_frame frame;
    bool has_time; /* otherwise frame.time_ns is `now_ns` */
    uint8_t device[UPLINK_DEVICE_NAME_MAX];
    uint8_t bytes[UPLINK_FRAME_MAX];
};

struct uplink_message_options {
    int64_t now_ns;
    unsigned port; /* the LoRaWAN port of the frames; 0: any of 1 to 223 */
};

/* Whether it has 1 to 64 printable ASCII characters, none of them a space. */
bool uplink_device_is_valid(struct qres_cell name);

/*
 * Parses one JSON event of The Things Stack or ChirpStack, or one line of the
 * form `[TIME ]DEVICE HEX`. Returns 0, UPLINK_IGNORED, QRES_E_DATA,
 * QRES_E_CHECKSUM or QRES_E_MEMORY; `fault` has the reason of an error.
 * Words before an event, such as its MQTT topic, are skipped. A blank line is
 * ignored.
 */
int uplink_message_parse(struct qres_cell text,
                         const struct uplink_message_options *options,
                         struct uplink_message *message, struct fault *fault);

/* The same for a datagram: a binary envelope, or else such a text. */
int uplink_message_parse_datagram(struct qres_cell datagram,
                                  const struct uplink_message_options *options,
                                  struct uplink_message *message,
                                  struct fault *fault);

enum uplink_message_format {
    UPLINK_FORMAT_LINE,       /* DEVICE HEX */
    UPLINK_FORMAT_TIMED_LINE, /* TIME DEVICE HEX */
    UPLINK_FORMAT_DATAGRAM,
    UPLINK_FORMAT_TTN,       /* on port 1 */
    UPLINK_FORMAT_CHIRPSTACK /* on port 1 */
};

/*
 * Appends a message without a line ending. The device name must be valid.
 * Returns 0, or QRES_E_MEMORY with `out` unchanged.
 */
int uplink_message_write(const struct uplink_frame *frame,
                         enum uplink_message_format format,
                         struct qres_buffer *out);

#endif
