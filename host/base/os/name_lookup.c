/*
 * name_lookup.c: resolves a host name on a detached thread.
 *
 * Module: base/os. A lookup cannot be cancelled. In libuv's thread pool, a
 * silent name server would therefore delay the end of the process.
 */
#include "name_lookup.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>

struct name_lookup {
    atomic_int owners; /* the caller, and the thread until it is done */
    struct net_address address;
    struct net_endpoints found;
    const char *error;
};

static void *run_name_lookup(void *context) {
    struct name_lookup *lookup = context;

    lookup->error = net_address_resolve(&lookup->address, &lookup->found);
    name_lookup_release(lookup);
    return NULL;
}

struct name_lookup *name_lookup_start(const struct net_address *address) {
    struct name_lookup *lookup = malloc(sizeof *lookup);
    pthread_t thread;
    sigset_t all;
    sigset_t old;
    int error;

    if (lookup == NULL) {
        return NULL;
    }
    atomic_init(&lookup->owners, 2);
    lookup->address = *address;
    (void)sigfillset(&all); /* signals belong to the caller's threads */
    (void)pthread_sigmask(SIG_SETMASK, &all, &old);
    error = pthread_create(&thread, NULL, run_name_lookup, lookup);
    (void)pthread_sigmask(SIG_SETMASK, &old, NULL);
    if (error != 0) {
        free(lookup);
        return NULL;
    }
    (void)pthread_detach(thread);
    return lookup;
}

bool name_lookup_poll(struct name_lookup *lookup, struct net_endpoints *found,
                      const char **error) {
    if (atomic_load(&lookup->owners) != 1) {
        return false;
    }
    *found = lookup->found;
    *error = lookup->error;
    return true;
}

void name_lookup_release(struct name_lookup *lookup) {
    if (lookup != NULL && atomic_fetch_sub(&lookup->owners, 1) == 1) {
        free(lookup);
    }
}
