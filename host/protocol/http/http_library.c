/*
 * http_library.c: libwebsockets, loaded when it is asked for.
 *
 * Host room: api.
 */
#include "http_library.h"

#include <dlfcn.h>
#include <stdio.h>
#include <string.h>

/* What the dynamic linker keeps for libraries that it loads itself. */
static struct http_library loaded;

const struct http_library *http_library(void) {
    return &loaded;
}

/* Function pointers are no object pointers in ISO C, but are in POSIX. */
static int find(void *handle, const char *name, void *out, size_t size) {
    void *found = dlsym(handle, name);

    memcpy(out, &found, size);
    return found != NULL;
}

#define FIND(here, there)                                                      \
    found += find(handle, #there, &loaded.here, sizeof loaded.here);
#define NUMBER(here, there) NUMBER_##here,

enum { HTTP_LIBRARY_CALLS(NUMBER) CALL_COUNT };

const struct http_library *http_library_load(char *reason, size_t room) {
    /* Its exit handlers, and those of OpenSSL, do not bear to be unloaded. */
    void *handle = dlopen(QRES_WEBSOCKETS_NAME, RTLD_NOW | RTLD_NODELETE);
    int found = 0;

    if (handle == NULL) {
        (void)snprintf(reason, room, "%s", dlerror());
        return NULL;
    }
    HTTP_LIBRARY_CALLS(FIND)
    if (found != CALL_COUNT) {
        (void)snprintf(
            reason, room,
            "%s is incompatible: it lacks required functions; install the "
            "libwebsockets version that qresd was built with",
            QRES_WEBSOCKETS_NAME);
        return NULL;
    }
    return &loaded;
}
