/*
 * mqtt_session.h: what the recorder remembers of its session at the broker.
 *
 * Module: recorder/source. STATE/mqtt/client-id holds the generated client ID.
 * STATE/mqtt/ID.topics lists the filters that the session may be subscribed to,
 * one per line, because MQTT has no request to list them. STATE/mqtt/ID.new
 * exists until the first connection, before which no session can be lost.
 */
#ifndef QRESD_MQTT_SESSION_H
#define QRESD_MQTT_SESSION_H

#include "mqtt_topic.h"
#include "settings_mqtt.h"

struct mqtt_session {
    char client_id[MQTT_CLIENT_ID_MAX + 1];
    const struct string_array *filters;
    struct string_array obsolete; /* filters of earlier configurations */
    char *prefix;     /* STATE/mqtt/ID; NULL if the session has no files */
    bool has_existed; /* at the broker, with subscriptions */
    int lock;
    bool has_lock;
};

/*
 * Opens a zeroed session. `client_id` may be NULL. Returns 0, QRES_E_STATE if
 * another recorder uses it, QRES_E_DATA, QRES_E_IO or QRES_E_MEMORY.
 */
int mqtt_session_open(struct mqtt_session *session, const char *state,
                      const char *client_id, const struct string_array *filters,
                      struct fault *fault);
/* The same with a random client ID and no files. */
int mqtt_session_open_temporary(struct mqtt_session *session,
                                struct fault *fault);
/* Notes a connection. Returns whether the broker has lost the session. */
bool mqtt_session_connect(struct mqtt_session *session, bool is_resumed);
/* The broker has removed the obsolete subscriptions. */
void mqtt_session_forget_obsolete(const struct mqtt_session *session);
/* Also after an error. */
void mqtt_session_free(struct mqtt_session *session);

#endif
