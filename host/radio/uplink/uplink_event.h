/*
 * uplink_event.h: the JSON events of LoRaWAN network servers.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 6.
 */
#ifndef QRES_UPLINK_EVENT_H
#define QRES_UPLINK_EVENT_H

#include "uplink_message.h"

/*
 * Fills in the device, the bytes and, if the event has one, the time. Returns
 * 0, UPLINK_IGNORED or QRES_E_DATA.
 */
int uplink_event_parse(struct qres_cell json, unsigned port,
                       struct uplink_message *message, struct fault *fault);

#endif
