/*
 * shared_library.h: finds the functions of a library that is loaded on demand.
 *
 * Module: base/os.
 */
#ifndef QRES_SHARED_LIBRARY_H
#define QRES_SHARED_LIBRARY_H

#include <dlfcn.h>
#include <stdbool.h>
#include <string.h>

/*
 * Sets the function pointer at `out`. POSIX, unlike ISO C, lets an object
 * pointer hold a function's address.
 */
static inline bool shared_library_find(void *handle, const char *name,
                                       void *out) {
    void *found = dlsym(handle, name);

    memcpy(out, &found, sizeof found);
    return found != NULL;
}

#endif
