/*
 * http_library.h: libwebsockets, loaded when it is asked for.
 *
 * Host room: api. With OpenSSL behind it, the library takes 2.2 MB of memory
 * as soon as a program is linked with it, also where nothing is served.
 */
#ifndef HTTP_LIBRARY_H
#define HTTP_LIBRARY_H

#include <libwebsockets.h>
#include <stddef.h>

/* What the server calls of it: CALL(name here, name there). */
#define HTTP_LIBRARY_CALLS(CALL)                                               \
    CALL(adopt_socket_vhost, lws_adopt_socket_vhost)                           \
    CALL(callback_on_writable, lws_callback_on_writable)                       \
    CALL(context_destroy, lws_context_destroy)                                 \
    CALL(context_user, lws_context_user)                                       \
    CALL(create_context, lws_create_context)                                   \
    CALL(get_context, lws_get_context)                                         \
    CALL(get_opaque_user_data, lws_get_opaque_user_data)                       \
    CALL(get_vhost_by_name, lws_get_vhost_by_name)                             \
    CALL(hdr_copy, lws_hdr_copy)                                               \
    CALL(hdr_copy_fragment, lws_hdr_copy_fragment)                             \
    CALL(hdr_total_length, lws_hdr_total_length)                               \
    CALL(http_get_uri_and_method, lws_http_get_uri_and_method)                 \
    CALL(http_transaction_completed, lws_http_transaction_completed)           \
    CALL(set_log_level, lws_set_log_level)                                     \
    CALL(set_opaque_user_data, lws_set_opaque_user_data)                       \
    CALL(set_timeout, lws_set_timeout)                                         \
    CALL(write, lws_write)

#define HTTP_LIBRARY_POINTER(here, there) __typeof__(there) *(here);

struct http_library {
    HTTP_LIBRARY_CALLS(HTTP_LIBRARY_POINTER)
};

/* NULL: `reason` says why. */
const struct http_library *http_library_load(char *reason, size_t room);
/* What was loaded: callbacks come without it. */
const struct http_library *http_library(void);

#endif
