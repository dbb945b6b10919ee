/*
 * qres/replay.h: a compressed ring buffer of a stream's recent samples.
 *
 * Module: gene (layer 3). Spec: spec/gene.md 5.
 *
 * The ring consists of slots in the caller's memory. Each holds one raw sample,
 * followed by differences in adaptive Rice codes. New samples overwrite the
 * oldest slot.
 *
 * No function allocates. Threads must not share a ring.
 */
#ifndef QRES_REPLAY_H
#define QRES_REPLAY_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_REPLAY_SLOT    256  /* bytes per slot */
#define QRES_REPLAY_DEFAULT 4096 /* default bytes per ring */

/*
 * The write position of a ring. Pass the same `memory` with it to every call.
 */
struct qres_replay {
    int64_t last;   /* the newest sample */
    uint64_t mean;  /* 16 * moving average of |difference| in this slot */
    uint32_t slots; /* slots in the memory */
    uint32_t slot;  /* the slot being written */
    uint32_t used;  /* slots that hold samples */
    uint32_t bits;  /* bits used in the slot being written */
};

/*
 * Initialises an empty ring for `size` bytes of memory, which it does not
 * touch. `size` is a multiple of QRES_REPLAY_SLOT, and at least two slots.
 */
QRES_API void qres_replay_init(struct qres_replay *replay, size_t size);

/* Appends a sample. `memory` has the size given to qres_replay_init. */
QRES_API void qres_replay_push(struct qres_replay *replay, uint8_t *memory,
                               int64_t sample);

/* Returns the number of samples in the ring. */
QRES_API size_t qres_replay_count(const struct qres_replay *replay,
                                  const uint8_t *memory);

/*
 * Writes up to `max` of the newest samples to `samples`, oldest first, and
 * returns their number. Cost: linear in the number of samples in the ring.
 */
QRES_API size_t qres_replay_read(const struct qres_replay *replay,
                                 const uint8_t *memory, int64_t *samples,
                                 size_t max);

#ifdef __cplusplus
}
#endif

#endif
