/*
 * submission_values.c: checks, fingerprints and converts submitted values.
 *
 * Module: recorder/node. Spec: spec/model_history.md 3.
 */
#include "hook.h"
#include "recorder_node.h"

#include <float.h>
#include <math.h>
#include <string.h>

#include "host_member.h"
#include "payload_store.h"
#include "qres/bits.h"
#include "qres/committee.h"
#include "recorder_node_private.h"

#define UNITS_LIMIT 1e150 /* keeps the norm of any finite values finite */

#define MASKED_VALUE_MAX 0x1p62

enum { FINGERPRINT_SEGMENT_SIZE = 4096 }; /* format */

bool submission_is_protected(const struct committee_host *committee) {
    return committee->node->file.training.is_masked ||
           committee->node->blurring.is_on;
}

/* Noise is added to units, also where other members send binary64. */
static bool sends_binary64(const struct committee_host *committee) {
    return committee->exact != NULL && !submission_is_protected(committee);
}

/* Returns the coefficients to subtract from a submission, or NULL. */
static const int32_t *find_base(const struct committee_host *committee,
                                bool is_change) {
    struct qres_committee_model model;

    return !is_change && qres_committee_get_model(
                             member_committee(committee->node->member), &model)
               ? model.coefficients
               : NULL;
}

static inline double to_units(double scale, const double *values,
                              const int32_t *base, size_t index) {
    double units = values[index] * scale;

    return (fabs(units) < UNITS_LIMIT ? units : copysign(UNITS_LIMIT, units)) -
           (base == NULL ? 0 : base[index]);
}

static double measure_norm(const struct qres_training *training,
                           const double *values, const int32_t *base) {
    const size_t count = qres_training_coefficients(training);
    const double scale = 1 << training->fraction_bits;
    double squares[2] = {0, 0}; /* alternating, so that additions overlap */

    for (size_t i = 0; i < count; i++) {
        double units = to_units(scale, values, base, i);
        double sum = squares[0] + units * units;

        squares[0] = squares[1];
        squares[1] = sum;
    }
    return sqrt(squares[0] + squares[1]);
}

/* ---- checks ------------------------------------------------------------- */

static const char *name_range_remedy(const struct committee_host *committee) {
    if (qres_training_has_groups(&committee->node->file.training)) {
        return "scale the features and targets, or create the swarm with a "
               "larger --range, which makes its resolution coarser";
    }
    return qres_policy_is_chained(&committee->node->policy)
               ? "create the swarm with a larger --range, or an exact one with "
                 "the default settings"
               : "create the swarm with a larger --norm";
}

static int check_masked_values(const struct model_submission *submission,
                               struct fault *fault) {
    double largest =
        isfinite(submission->loss) ? fabs((double)(float)submission->loss) : 0;

    for (uint32_t i = 0; i < submission->metric_count; i++) {
        largest =
            fmax(largest, fabs(swarm_binary64(submission->metrics[i].value)));
    }
    return largest < MASKED_VALUE_MAX
               ? QRES_OK
               : fault_set(fault, QRES_E_RANGE,
                           "a loss or metric of %.9g is beyond the range of "
                           "the masks, %.2g; unless training has diverged, "
                           "scale it or omit it",
                           largest, MASKED_VALUE_MAX);
}

int submission_check(const struct committee_host *committee,
                     const struct model_submission *submission, double *norm,
                     struct fault *fault) {
    const struct qres_training *training = &committee->node->file.training;
    double limit = training->norm;

    if (qres_training_has_payloads(training)) { /* see submission_spool() */
        return qres_training_has_groups(training) &&
                       !submission_is_protected(committee)
                   ? check_masked_values(submission, fault)
                   : QRES_OK;
    }
    if (submission->kind != QRES_SUBMIT_CHANGE) {
        return QRES_OK;
    }
    if (submission->count != qres_training_coefficients(training)) {
        return fault_set(
            fault, QRES_E_ARG,
            "wrong number of %s: expected %u (the swarm's %s), got %zu",
            submission->is_change ? "values in the change" : "weights",
            qres_training_coefficients(training),
            training->projection == QRES_PROJECTION_NONE ? "--vector"
                                                         : "--coefficients",
            submission->count);
    }
    if (sends_binary64(committee) && training->norm == INT32_MAX) {
        if (!submission->is_packed) {
            return QRES_OK; /* the swarm has no limit */
        }
        limit /= 2; /* such integers may have saturated */
    }
    *norm = measure_norm(training, submission->values,
                         find_base(committee, submission->is_change));
    /* A refusal would reveal something about a protected change. */
    if (!submission_is_protected(committee) && *norm > limit * (1 + 1e-6)) {
        return fault_set(
            fault, QRES_E_RANGE,
            "the Euclidean norm of the change is %.9g, above the swarm's limit "
            "of %.9g; lower the learning rate, or %s",
            ldexp(*norm, -training->fraction_bits),
            ldexp(limit, -training->fraction_bits),
            name_range_remedy(committee));
    }
    return QRES_OK;
}

/* Coefficients saturate, which would silently stop a weight from learning. */
int submission_check_range(const struct committee_host *committee,
                           const struct model_submission *submission,
                           struct fault *fault) {
    const struct qres_training *training = &committee->node->file.training;
    const double scale = 1 << training->fraction_bits;
    const int32_t *model = find_base(committee, false);

    if (model == NULL || !submission->is_change || committee->exact != NULL ||
        submission_is_protected(committee) ||
        !qres_policy_is_chained(&committee->node->policy)) {
        return QRES_OK;
    }
    for (size_t i = 0; i < submission->count; i++) {
        if (fabs(model[i] + submission->values[i] * scale) > 0x1p31) {
            return fault_set(fault, QRES_E_RANGE,
                             "a weight has moved by more than %.0f in total, "
                             "the swarm's limit; unless training has diverged, "
                             "%s",
                             ldexp(0x1p31, -training->fraction_bits),
                             name_range_remedy(committee));
        }
    }
    return QRES_OK;
}

/* ---- the fingerprint ---------------------------------------------------- */

/* It only tells a client's own changes apart, so checksums can shorten it. */
static void hash_segments(struct qres_blake3 *hash, const uint8_t *bytes,
                          size_t size) {
    for (; size > FINGERPRINT_SEGMENT_SIZE; size -= FINGERPRINT_SEGMENT_SIZE) {
        uint8_t checksum[4];

        qres_store32(checksum, qres_crc32c(0, bytes, FINGERPRINT_SEGMENT_SIZE));
        qres_blake3_push(hash, checksum, sizeof checksum);
        bytes += FINGERPRINT_SEGMENT_SIZE;
    }
    qres_blake3_push(hash, bytes, size);
}

static void hash_evaluation(struct qres_blake3 *hash,
                            const struct model_submission *submission) {
    qres_blake3_push(hash, &submission->loss, sizeof submission->loss);
    qres_blake3_push(hash, &submission->examples, sizeof submission->examples);
    qres_blake3_push(hash, submission->metrics,
                     submission->metric_count * sizeof *submission->metrics);
}

size_t submission_values_part(const struct committee_host *committee,
                              enum qres_submission_kind kind) {
    return kind == QRES_SUBMIT_CHANGE &&
                   qres_training_has_payloads(&committee->node->file.training)
               ? QRES_BLAKE3_SIZE / 2
               : 0;
}

/* In a masked swarm, the command's retry can name another parent. */
void submission_hash(const struct committee_host *committee,
                     const struct model_submission *submission,
                     uint8_t fingerprint[QRES_BLAKE3_SIZE]) {
    const uint8_t form = (uint8_t)(submission->is_change + submission->kind);
    /* Whether two sums are equal depends on single blocks. */
    const size_t size = submission->is_block_sum
                            ? 0
                            : submission->count * sizeof *submission->values;
    const size_t shared = submission_values_part(committee, submission->kind);
    struct qres_blake3 hash;

    qres_blake3_init(&hash);
    if (submission->kind == QRES_SUBMIT_EVALUATION) {
        if (!submission_is_protected(committee)) { /* a retry would show them */
            hash_evaluation(&hash, submission);
        }
    } else if (submission->trained.size != 0) {
        hash_segments(&hash, submission->trained.text,
                      submission->trained.size);
    } else if (qres_policy_is_extended(&committee->node->policy)) {
        hash_segments(&hash, (const uint8_t *)submission->values, size);
    } else {
        qres_blake3_push(&hash, submission->values, size);
    }
    qres_blake3_push(&hash, &form, 1);
    qres_blake3_pull(&hash, 0, fingerprint, shared);
    if (submission->parent != NULL &&
        !committee->node->file.training.is_masked) {
        qres_blake3_push(&hash, submission->parent, QRES_BLAKE3_SIZE);
    }
    qres_blake3_pull(&hash, shared, fingerprint + shared,
                     QRES_BLAKE3_SIZE - shared);
}

/* ---- conversion --------------------------------------------------------- */

static void convert_to_binary64(struct committee_host *committee) {
    const size_t count =
        qres_training_coefficients(&committee->node->file.training);
    struct swarm_model base;

    memcpy(committee->exact, committee->values,
           count * sizeof *committee->exact);
    if (committee->is_change || !committee_host_read(committee, &base)) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        double change = committee->values[i] - swarm_model_value(&base, i);

        committee->exact[i] =
            swarm_binary64_bits(fmax(-DBL_MAX, fmin(change, DBL_MAX)));
    }
}

/* The change is scaled down to the swarm's norm if necessary. */
static void convert_to_units(struct committee_host *committee) {
    const struct qres_training *training = &committee->node->file.training;
    const size_t count = qres_training_coefficients(training);
    const double scale = 1 << training->fraction_bits;
    const double *values = committee->values;
    const int32_t *base = find_base(committee, committee->is_change);
    double norm = committee->is_change ? committee->norm
                                       : measure_norm(training, values, base);
    double limit = training->norm * (1 - 1e-9);
    double shrink = norm > limit ? limit / norm : 1;
    /*
     * Near the limit, only rounding towards 0 cannot exceed it. Otherwise,
     * adding the largest number below 0.5 makes truncation equal to round().
     */
    double half = norm + sqrt((double)count) < limit ? 0x1.fffffffffffffp-2 : 0;
    int32_t *change = committee->change;
    uint32_t vanished = 0;

    for (size_t i = 0; i < count; i++) {
        double units = to_units(scale, values, base, i) * shrink;

        change[i] = (int32_t)(units + copysign(half, units));
        vanished += (uint32_t)((change[i] == 0) & (units != 0));
    }
    committee->vanished = submission_is_protected(committee) ? 0 : vanished;
}

void submission_convert(struct committee_host *committee) {
    if (sends_binary64(committee)) {
        convert_to_binary64(committee);
    } else {
        convert_to_units(committee);
    }
}

/* ---- trained models ----------------------------------------------------- */

static int check_own_model(struct committee_host *committee) {
    committee->refusal = (struct fault){0};
    if (payload_store_model(member_payloads(committee->node->member)).size !=
        0) {
        return QRES_OK;
    }
    return fault_set(&committee->refusal, QRES_E_ARG,
                     "the recorder lacks the initial model; send it at the end "
                     "of the body, or call start() again");
}

int submission_subtract(struct committee_host *committee) {
    RETURN_IF_ERROR(check_own_model(committee));
    if (committee->trained.size != 0) { /* an abstention has zeros */
        RETURN_IF_ERROR(payload_store_subtract(
            member_payloads(committee->node->member), committee->trained,
            committee->values, &committee->refusal));
    }
    committee->norm =
        measure_norm(&committee->node->file.training, committee->values, NULL);
    return QRES_OK;
}

int submission_spool(struct committee_host *committee, const int32_t *noised,
                     struct payload_submission *payload) {
    struct payload_store *store = member_payloads(committee->node->member);

    RETURN_IF_ERROR(check_own_model(committee));
    return noised != NULL ? payload_store_submit_units(store, noised, payload,
                                                       &committee->refusal)
                          : payload_store_submit(store, committee->trained,
                                                 payload, &committee->refusal);
}
