/*
 * queue.h: events in their order, and the datagrams that they carry.
 *
 * Simulator.
 */
#ifndef SIM_QUEUE_H
#define SIM_QUEUE_H

#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"

#define MESSAGE_TALK 0x8000u

/* Bytes on their way, from malloc(). */
struct sim_message {
    uint16_t size;   /* of the datagram; with MESSAGE_TALK: by `talk` */
    uint8_t bytes[]; /* packed: quotes.h */
};

/* Ordered by time, host, source, sequence: no two are equal. */
struct sim_event {
    uint64_t time_us;
    uint32_t host;
    uint32_t source;
    uint64_t sequence; /* of the source; its lowest 4 bits are the kind */
    union {
        struct sim_message *message; /* of a datagram */
        uintptr_t life;              /* of the host that it is for */
    } of;
};

/*
 * A heap with four children to a node: two levels to a cache miss. Beside it is
 * a ring for events that mostly come in their order, such as samples.
 */
struct sim_queue {
    ARRAY(struct sim_event) heap;
    struct sim_event *ring;
    size_t ring_first;
    size_t ring_count;
    size_t ring_capacity; /* a power of two, or 0 */
};

/* Both return 0 or QRES_E_MEMORY. */
int sim_queue_push(struct sim_queue *queue, const struct sim_event *event);
/* The same, quicker if the event is behind all that were appended before. */
int sim_queue_append(struct sim_queue *queue, const struct sim_event *event);
/* The next event, until the queue changes; NULL: there is none. */
const struct sim_event *sim_queue_first(const struct sim_queue *queue);
/* The first event leaves; there must be one. */
void sim_queue_pop(struct sim_queue *queue, struct sim_event *event);
void sim_queue_close(struct sim_queue *queue);

#endif
