/*
 * member_vector.h: the averager of a member of a vector swarm.
 *
 * Module: swarm/member. Spec: spec/vector.md.
 */
#ifndef MEMBER_VECTOR_H
#define MEMBER_VECTOR_H

#include "fault.h"
#include "qres/averager.h"

struct member_vector {
    struct qres_averager *averager; /* NULL: this is not a vector swarm */
    int32_t *view;                  /* the local view of averager->model */
    int32_t *scratch;               /* a submission in fixed point */
    uint64_t submissions;           /* accepted since the member was opened */
    bool is_unsaved;   /* the model is newer than member_vector_pack() */
    uint32_t vanished; /* weights of the last one that were rounded to 0 */
    /*
     * Called after a step that produced a new global model, with a set of enum
     * qres_averager_event. It may submit. Optional.
     */
    void (*on_model)(void *context, unsigned events);
    void *context;
};

/*
 * Allocates a zeroed `vector`; does nothing for other kinds of swarm. Returns
 * false if memory runs out. Close it in either case.
 */
bool member_vector_open(struct member_vector *vector,
                        const struct qres_swarm_policy *policy);
void member_vector_close(struct member_vector *vector);

/* Convert a model's error to Q0.16 and back. NAN means unknown. */
uint16_t member_encode_error(double error);
double member_decode_error(uint16_t error);

/*
 * Submits weights, replacing any earlier submission.
 *
 *   error  in  0 or more, or NAN if unknown; 1 and above count as unknown
 *
 * Returns 0, or QRES_E_ARG or QRES_E_RANGE with the reason in `fault`. On error
 * the earlier submission stays.
 */
int member_vector_submit(struct member_vector *vector, const double *weights,
                         size_t count, double error, struct fault *fault);

/*
 * Call after every step of the node. With a new global model, this updates
 * `reputation` and the local view. Returns a set of enum qres_averager_event.
 */
unsigned member_vector_update(struct member_vector *vector,
                              const struct qres_node *node,
                              const struct qres_node_parts *parts,
                              uint32_t store_size,
                              struct qres_reputation *reputation);

enum {
    MEMBER_VECTOR_PACKED_MAX =
        QRES_AVERAGER_SAVED_SIZE(2 * QRES_LENGTH_MAX, QRES_AUTHORS_MAX)
};

/*
 * Writes the global model and the local view. Returns their size, or 0 if they
 * have not changed since the last call.
 */
size_t member_vector_pack(struct member_vector *vector,
                          uint8_t out[MEMBER_VECTOR_PACKED_MAX]);

/* Restores them. Anything else is ignored, like a missing file. */
void member_vector_unpack(struct member_vector *vector, const uint8_t *in,
                          size_t size);

#endif
