/*
 * payload_submission.c: turns a trained model into the member's own payload.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 3 and 6.
 */
#include "payload_store_private.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "model_values.h"

enum { LANE_RANGE_BITS = 62 };

static int check_trained_layout(const struct payload_store *store,
                                struct qres_cell trained, struct fault *fault) {
    QRES_ASSERT(store->model.bytes != NULL);
    if (trained.size == store->model.size &&
        memcmp(trained.text, store->model.bytes, MODEL_HEADER_SIZE) == 0) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_ARG,
                     "the arrays differ from those of the initial weights in "
                     "their types, shapes or marks; use the same model on all "
                     "members");
}

static int refuse_infinite(struct fault *fault) {
    return fault_set(fault, QRES_E_ARG,
                     "a weight is NaN or infinite; check whether training has "
                     "diverged");
}

/* The size of a change. */
struct change_measure {
    double largest;
    double squares;
    double *values; /* [weights] or NULL */
};

static int measure_change(const struct payload_store *store,
                          struct qres_cell trained,
                          struct change_measure *measure, struct fault *fault) {
    double *out = measure->values;

    RETURN_IF_ERROR(check_trained_layout(store, trained, fault));
    for (struct model_block block = {0};
         model_layout_next(&store->base.layout, &block);) {
        for (size_t i = 0; i < block.count; i++) {
            uint64_t value =
                value_load(block.type, trained.text + block.offset, i);
            double change = value_subtract(
                block.type, value,
                value_load(block.type, store->model.bytes + block.offset, i));

            if (value_overflow(block.type, value) != 0) {
                return refuse_infinite(fault);
            }
            if (fabs(change) > measure->largest) {
                measure->largest = fabs(change);
            }
            measure->squares += change * change;
            if (out != NULL) {
                *out++ = change;
            }
        }
    }
    return QRES_OK;
}

int payload_store_subtract(const struct payload_store *store,
                           struct qres_cell trained, double *change,
                           struct fault *fault) {
    struct change_measure measure = {0};

    measure.values = change;
    return measure_change(store, trained, &measure, fault);
}

/* Only masks and the option --range limit a change. */
static int check_limits(const struct payload_store *store,
                        struct qres_cell trained,
                        struct payload_submission *submission,
                        struct fault *fault) {
    const struct qres_training *training = &store->config.training;
    const int lane_bits = qres_training_lane_bits(training);
    const double limit = ldexp(training->norm, -training->fraction_bits);
    struct change_measure measure = {0};

    if (!qres_training_has_groups(training) && training->norm == INT32_MAX) {
        return check_trained_layout(store, trained, fault);
    }
    RETURN_IF_ERROR(measure_change(store, trained, &measure, fault));
    if (training->norm != INT32_MAX &&
        sqrt(measure.squares) > limit * (1 + 1e-6)) {
        return fault_set(fault, QRES_E_RANGE,
                         "the Euclidean norm of the change is %.9g, above the "
                         "swarm's limit of %.9g; lower the learning rate, or "
                         "create the swarm with a larger --range or none",
                         sqrt(measure.squares), limit);
    }
    if (!qres_training_has_groups(training)) {
        return QRES_OK;
    }
    if (measure.largest >= ldexp(1, LANE_RANGE_BITS - lane_bits)) {
        return fault_set(fault, QRES_E_RANGE,
                         "a weight has changed by %.9g, beyond the range of "
                         "the masks, %.9g; unless training has diverged, "
                         "create the swarm with a larger --range",
                         measure.largest,
                         ldexp(1, LANE_RANGE_BITS - lane_bits));
    }
    submission->largest = (uint64_t)ldexp(measure.largest, lane_bits);
    return QRES_OK;
}

static int spool_submission(struct payload_store *store, const uint8_t *trained,
                            struct payload_submission *submission,
                            struct fault *fault) {
    struct payload_spool *spool = spool_open(
        store->config.directory, difference_bound(&store->base.layout));
    int result = spool == NULL
                     ? QRES_E_IO
                     : difference_encode(&store->base, trained, spool);

    if (result == QRES_OK &&
        payload_store_identify(store, spool, submission->id)) {
        spool_close(store->submitted);
        store->submitted = spool;
        memcpy(store->submitted_id, submission->id, PAYLOAD_ID_SIZE);
        return QRES_OK;
    }
    result = result == QRES_E_DATA
                 ? refuse_infinite(fault)
                 : fault_set(fault, QRES_E_IO,
                             "the recorder cannot spool the change: %s; check "
                             "the free space of its state directory",
                             strerror(errno));
    spool_close(spool);
    return result;
}

int payload_store_submit(struct payload_store *store, struct qres_cell trained,
                         struct payload_submission *submission,
                         struct fault *fault) {
    RETURN_IF_ERROR(check_limits(store, trained, submission, fault));
    return spool_submission(store, trained.text, submission, fault);
}

int payload_store_submit_units(struct payload_store *store,
                               const int32_t *change,
                               struct payload_submission *submission,
                               struct fault *fault) {
    const struct qres_training *training = &store->config.training;
    const struct qres_cell model = payload_store_model(store);
    uint8_t *trained = malloc(model.size);
    struct exact_sum sum = {0};
    int result;

    if (trained == NULL) {
        return fault_memory(fault);
    }
    memcpy(trained, model.text, model.size);
    for (struct model_block block = {0};
         model_layout_next(&store->base.layout, &block);) {
        uint8_t *values = trained + block.offset;

        for (size_t i = 0; i < block.count; i++) {
            value_add(&sum, block.type, value_load(block.type, values, i), 1);
            qres_wide_add_integer(&sum, *change++, -training->fraction_bits, 1);
            value_store(block.type, values, i, value_take(&sum, block.type, 1));
        }
    }
    /* The noise is clipped to the norm already, but rounding can exceed it. */
    result = qres_training_has_groups(training)
                 ? payload_store_submit(store,
                                        (struct qres_cell){trained, model.size},
                                        submission, fault)
                 : spool_submission(store, trained, submission, fault);
    free(trained);
    return result;
}

/* ---- publishing ---------------------------------------------------------- */

static bool mask_submission(struct payload_store *store,
                            const struct payload_masking *masking,
                            struct payload_arrival *own) {
    const struct qres_training *training = &store->config.training;

    own->spool =
        spool_open(store->config.directory, 8 * (size_t)training->weights);
    if (own->spool != NULL &&
        lanes_mask(&store->base, store->submitted, masking,
                   qres_training_lane_bits(training), own->spool) == QRES_OK &&
        payload_store_identify(store, own->spool, own->key.id)) {
        return true;
    }
    store->error = errno;
    arrival_clear(own);
    return false;
}

/* An unmasked difference never becomes a payload of a swarm with masks. */
int payload_publish(void *context, const struct payload_masking *masking,
                    uint8_t *id) {
    struct payload_store *store = context;
    struct authored_change *change =
        payload_store_find_author(store, store->config.number);
    struct payload_arrival *own;

    QRES_ASSERT((masking != NULL) ==
                qres_training_has_groups(&store->config.training));
    if (change == NULL) {
        return 0;
    }
    own = &change->payload;
    if (store->submitted == NULL) { /* it was published in an earlier step */
        return masking == NULL;
    }
    arrival_clear(own);
    if (masking == NULL) {
        own->spool = store->submitted;
        store->submitted = NULL;
        memcpy(own->key.id, store->submitted_id, PAYLOAD_ID_SIZE);
    } else if (!mask_submission(store, masking, own)) {
        return 0;
    }
    own->verdict = PAYLOAD_READY;
    memcpy(id, own->key.id, PAYLOAD_ID_SIZE);
    return 1;
}
