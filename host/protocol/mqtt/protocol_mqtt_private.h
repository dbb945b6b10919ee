/*
 * protocol_mqtt_private.h: declarations that only this module uses.
 *
 * Module: protocol/mqtt. Other modules include protocol_mqtt.h.
 */
#ifndef QRES_HOST_PROTOCOL_MQTT_PRIVATE_H
#define QRES_HOST_PROTOCOL_MQTT_PRIVATE_H

#include "protocol_mqtt.h"

/* ==== MQTT client (mqtt_client.c) ========================================= */

#define MQTT_OUTBOX_COUNT_MAX 1000 /* unconfirmed publications */

#endif
