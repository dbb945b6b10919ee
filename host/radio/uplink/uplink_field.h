/*
 * uplink_field.h: the fields that events and envelopes have in common.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 6.
 */
#ifndef QRES_UPLINK_FIELD_H
#define QRES_UPLINK_FIELD_H

#include "uplink_message.h"

#define UPLINK_CRC_SIZE 2
#define UPLINK_TIME_EXPECTED                                                   \
    "RFC 3339 from 1970 to 2261, such as 2026-03-01T12:00:00Z"

/* The checksum of an envelope. */
uint16_t uplink_field_crc(const struct uplink_frame *frame);

/* Parses an RFC 3339 time from 1970 to 2261. */
bool uplink_field_time(struct qres_cell text, int64_t *time_ns);

/* Copies the name into the message. Returns 0 or QRES_E_DATA. */
int uplink_field_set_device(struct uplink_message *message,
                            struct qres_cell name, struct fault *fault);

/* Reports an invalid field with the start of its value. Returns QRES_E_DATA. */
int uplink_field_refuse(struct fault *fault, const char *field,
                        struct qres_cell value, const char *expected);

#endif
