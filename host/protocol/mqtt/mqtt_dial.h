/*
 * mqtt_dial.h: opens a connection to a broker on a thread of its own.
 *
 * Module: protocol/mqtt. libmosquitto blocks while it resolves a name, and only
 * its blocking connect accepts MQTT 5 properties. A thread of libuv's pool
 * would delay disk writes and the exit of the program.
 *
 * Private to this module.
 */
#ifndef QRES_MQTT_DIAL_H
#define QRES_MQTT_DIAL_H

#include <uv.h>

#include "mqtt_library.h"
#include "protocol_mqtt.h"

#define MQTT_RECEIVE_COUNT_MAX 10000 /* unacknowledged messages in MQTT 5 */
#define MQTT_REASON_SIZE       240

struct mqtt_dial;

/* Signals `done` at its end. NULL, with a reason, if it cannot start. */
struct mqtt_dial *mqtt_dial_start(const struct mqtt_client_config *config,
                                  int protocol, uv_async_t *done,
                                  char reason[MQTT_REASON_SIZE]);
bool mqtt_dial_is_done(struct mqtt_dial *dial);
/*
 * Frees a finished attempt. Returns its connection, on which CONNECT has been
 * sent, or NULL with a reason.
 */
struct mosquitto *mqtt_dial_finish(struct mqtt_dial *dial,
                                   char reason[MQTT_REASON_SIZE]);
/* Gives up an attempt without waiting; `done` is no longer used. */
void mqtt_dial_abandon(struct mqtt_dial *dial);

/* A log callback's part: keeps the first error, which is the most specific. */
void mqtt_keep_error(char reason[MQTT_REASON_SIZE], int level,
                     const char *text);
/* The text of a result of the library; call it before errno changes. */
const char *mqtt_error_text(int result);

#endif
