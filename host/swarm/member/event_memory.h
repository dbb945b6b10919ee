/*
 * event_memory.h: a node as it lies in memory, to go on from there.
 *
 * Module: swarm/member. Spec: spec/event_log.md 3.
 */
#ifndef EVENT_MEMORY_H
#define EVENT_MEMORY_H

#include "host_member.h"

enum { EVENT_MEMORY_PARTS = 11 };

struct event_memory {
    struct {
        void *bytes;
        size_t size;
    } parts[EVENT_MEMORY_PARTS];
};

/* Where a node has its state. */
struct event_memory event_memory_of(const struct member_inside *inside);

/*
 * Puts back what was written. Returns 0, or QRES_E_VERSION with the node
 * untouched: another build, or a processor that keeps it otherwise.
 */
int event_memory_restore(const struct event_memory *memory, const uint8_t *in,
                         size_t size);

#endif
