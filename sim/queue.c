/*
 * queue.c: a heap of events.
 *
 * Simulator.
 */
#include "queue.h"

#include <stdlib.h>

#include "qres/base.h"

static int is_before(const struct sim_event *a, const struct sim_event *b) {
    if (a->time_us != b->time_us) {
        return a->time_us < b->time_us;
    }
    if (a->host != b->host) {
        return a->host < b->host;
    }
    if (a->source != b->source) {
        return a->source < b->source;
    }
    return a->sequence < b->sequence;
}

int sim_queue_push(struct sim_queue *queue, const struct sim_event *event) {
    size_t at = queue->heap.count;

    if (ARRAY_RESIZE(&queue->heap, at + 1) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    while (at != 0 && is_before(event, &queue->heap.items[(at - 1) / 4])) {
        queue->heap.items[at] = queue->heap.items[(at - 1) / 4];
        at = (at - 1) / 4;
    }
    queue->heap.items[at] = *event;
    return QRES_OK;
}

/* The first of up to four children that begin at `child`. */
static size_t first_child(const struct sim_queue *queue, size_t child) {
    size_t end = child + 4 < queue->heap.count ? child + 4 : queue->heap.count;
    size_t first = child;

    for (size_t i = child + 1; i < end; i++) {
        if (is_before(&queue->heap.items[i], &queue->heap.items[first])) {
            first = i;
        }
    }
    return first;
}

/* ---- the ring ------------------------------------------------------------ */

static struct sim_event *ring_at(const struct sim_queue *queue, size_t index) {
    return &queue->ring[(queue->ring_first + index) &
                        (queue->ring_capacity - 1)];
}

static int widen(struct sim_queue *queue) {
    size_t capacity = queue->ring_capacity != 0 ? 2 * queue->ring_capacity : 64;
    struct sim_event *ring = malloc(capacity * sizeof *ring);

    if (ring == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < queue->ring_count; i++) {
        ring[i] = *ring_at(queue, i);
    }
    free(queue->ring);
    queue->ring = ring;
    queue->ring_first = 0;
    queue->ring_capacity = capacity;
    return QRES_OK;
}

int sim_queue_append(struct sim_queue *queue, const struct sim_event *event) {
    size_t count = queue->ring_count;

    if (count != 0 && is_before(event, ring_at(queue, count - 1))) {
        return sim_queue_push(queue, event);
    }
    if (count == queue->ring_capacity && widen(queue) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    *ring_at(queue, count) = *event;
    queue->ring_count++;
    return QRES_OK;
}

/* ---- both ---------------------------------------------------------------- */

static int is_ring_next(const struct sim_queue *queue) {
    return queue->ring_count != 0 &&
           (queue->heap.count == 0 ||
            is_before(ring_at(queue, 0), &queue->heap.items[0]));
}

const struct sim_event *sim_queue_first(const struct sim_queue *queue) {
    if (is_ring_next(queue)) {
        return ring_at(queue, 0);
    }
    return queue->heap.count != 0 ? &queue->heap.items[0] : NULL;
}

void sim_queue_pop(struct sim_queue *queue, struct sim_event *event) {
    struct sim_event last;
    size_t at = 0;

    if (is_ring_next(queue)) {
        *event = *ring_at(queue, 0);
        queue->ring_first++;
        queue->ring_count--;
        return;
    }
    QRES_ASSERT(queue->heap.count != 0);
    *event = queue->heap.items[0];
    last = queue->heap.items[--queue->heap.count];
    while (4 * at + 1 < queue->heap.count) {
        size_t child = first_child(queue, 4 * at + 1);

        if (!is_before(&queue->heap.items[child], &last)) {
            break;
        }
        queue->heap.items[at] = queue->heap.items[child];
        at = child;
    }
    queue->heap.items[at] = last;
}

void sim_queue_close(struct sim_queue *queue) {
    ARRAY_FREE(&queue->heap);
    free(queue->ring);
    *queue = (struct sim_queue){0};
}
