/*
 * mqtt_library.h: libmosquitto, loaded on demand.
 *
 * Module: protocol/mqtt. Linking it would load OpenSSL into every recorder.
 *
 * Private to this module.
 */
#ifndef QRES_MQTT_LIBRARY_H
#define QRES_MQTT_LIBRARY_H

#include <mosquitto.h>
#if LIBMOSQUITTO_VERSION_NUMBER >= 2001000
#include <mosquitto/mqtt_protocol.h>
#else
#include <mqtt_protocol.h>
#endif

struct fault;

/* The functions that are used, without their prefix "mosquitto_". */
#define MQTT_LIBRARY_CALLS(CALL)                                               \
    CALL(connack_string)                                                       \
    CALL(connect_bind_v5)                                                      \
    CALL(connect_v5_callback_set)                                              \
    CALL(destroy)                                                              \
    CALL(disconnect)                                                           \
    CALL(disconnect_callback_set)                                              \
    CALL(int_option)                                                           \
    CALL(lib_init)                                                             \
    CALL(log_callback_set)                                                     \
    CALL(loop_misc)                                                            \
    CALL(loop_read)                                                            \
    CALL(loop_write)                                                           \
    CALL(message_callback_set)                                                 \
    CALL(new)                                                                  \
    CALL(property_add_int16)                                                   \
    CALL(property_add_int32)                                                   \
    CALL(property_free_all)                                                    \
    CALL(property_read_int16)                                                  \
    CALL(publish)                                                              \
    CALL(publish_v5_callback_set)                                              \
    CALL(reason_string)                                                        \
    CALL(socket)                                                               \
    CALL(strerror)                                                             \
    CALL(subscribe_callback_set)                                               \
    CALL(subscribe_v5)                                                         \
    CALL(threaded_set)                                                         \
    CALL(tls_set)                                                              \
    CALL(unsubscribe)                                                          \
    CALL(unsubscribe_callback_set)                                             \
    CALL(user_data_set)                                                        \
    CALL(username_pw_set)                                                      \
    CALL(want_write)

#define MQTT_LIBRARY_POINTER(name) __typeof__(mosquitto_##name) *(name);

struct mqtt_library {
    MQTT_LIBRARY_CALLS(MQTT_LIBRARY_POINTER)
};

/* Loads it on the first call. Returns 0 or QRES_E_FOUND. Not thread-safe. */
int mqtt_library_load(struct fault *fault);
/* The functions, once they are loaded. */
const struct mqtt_library *mqtt_library(void);

#endif
