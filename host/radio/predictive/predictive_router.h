/*
 * predictive_router.h: assigns datagrams to devices, and answers them.
 *
 * Module: radio/predictive. Spec: spec/predictive.md 1. It has no socket and no
 * clock.
 */
#ifndef QRES_PREDICTIVE_ROUTER_H
#define QRES_PREDICTIVE_ROUTER_H

#include "predictive_catalog.h"
#include "predictive_device.h"

#define PREDICTIVE_DEVICE_MAX    1000
#define PREDICTIVE_HELD_SIZE_MAX ((size_t)32 << 20) /* bytes, of all devices */

/* What a datagram gives reason to log. Those before NOTICE_SHARED reject it. */
enum predictive_notice {
    NOTICE_FOREIGN,
    NOTICE_WRONG_LINK,
    NOTICE_NO_KEY,
    NOTICE_INVALID,
    NOTICE_DEVICE_LIMIT,
    NOTICE_SHARED,
    NOTICE_INCOMPLETE,
    NOTICE_MEMORY_LIMIT,
    NOTICE_COUNT
};

/* The caller zeroes it, loads the catalog, and fills in the next three. */
struct predictive_router {
    struct predictive_catalog catalog;
    void (*send)(void *context, const struct net_endpoint *to,
                 struct qres_cell frame);
    /* `sender` is a device's name or an address. */
    void (*notify)(void *context, enum predictive_notice notice,
                   const char *sender);
    void *context;
    /* Whether more datagrams are waiting to be read. May be NULL. */
    bool (*has_backlog)(void *context);
    /* A device keeps its slot, unless a new one replaces it. NULL: free. */
    struct predictive_device *devices[PREDICTIVE_DEVICE_MAX];
    size_t slot_count; /* the rest is free */
    size_t held_size;  /* at least that of all held rows */
};

/*
 * Handles a datagram. Returns the device that it changed, whose outbox may have
 * new rows, or NULL.
 */
struct predictive_device *
predictive_router_put(struct predictive_router *router,
                      struct qres_cell datagram,
                      const struct net_endpoint *from, int64_t now_us);
/* Once a second: repeats the request of a device that lacks frames. */
void predictive_router_retry(const struct predictive_router *router,
                             struct predictive_device *device);
void predictive_router_free(struct predictive_router *router);

#endif
