/*
 * receiver_link.h: connects the receiver to an MQTT broker.
 *
 * Module: recorder/source. Spec: spec/forwarding.md 2.1. It has a
 * connection of its own, because that of the topics writes only between syncs.
 */
#ifndef QRESD_RECEIVER_LINK_H
#define QRESD_RECEIVER_LINK_H

#include "forward_receiver.h"
#include "mqtt_client.h"

/* Zeroed is closed. */
struct receiver_link {
    struct forward_receiver *receiver;
    struct mqtt_client *client; /* or NULL */
    struct string_array filters;
    char client_id[24];
};

/* Whether receive-secret-file can be used, before a start or a reload. */
bool receiver_link_check(const struct settings *settings,
                         char reason[REASON_SIZE]);
/* Starts connecting if `receive` is set. False after logging an error. */
bool receiver_link_open(struct receiver_link *link,
                        struct forward_receiver *receiver);
void receiver_link_close(struct receiver_link *link);
/* After the event loop has ended. */
void receiver_link_free(struct receiver_link *link);

#endif
