/*
 * curl_library.h: libcurl, loaded on demand.
 *
 * Module: replica/forward. Linking it would load it into every recorder.
 */
#ifndef QRES_CURL_LIBRARY_H
#define QRES_CURL_LIBRARY_H

#include <curl/curl.h>

#include "base_io.h"

/* The functions that are used, without their prefix "curl_". */
#define CURL_LIBRARY_CALLS(CALL)                                               \
    CALL(easy_cleanup)                                                         \
    CALL(easy_getinfo)                                                         \
    CALL(easy_init)                                                            \
    CALL(easy_perform)                                                         \
    CALL(easy_setopt)                                                          \
    CALL(easy_strerror)                                                        \
    CALL(global_init)                                                          \
    CALL(slist_append)                                                         \
    CALL(slist_free_all)

#define CURL_LIBRARY_POINTER(name) __typeof__(curl_##name) *(name);

struct curl_library {
    CURL_LIBRARY_CALLS(CURL_LIBRARY_POINTER)
};

/* Returns 0 or QRES_E_FOUND. It is never unloaded. Not thread-safe. */
int curl_library_load(struct curl_library *library, struct fault *fault);

#endif
