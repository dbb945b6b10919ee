/*
 * aggregate.c: weighted and clipped means of model updates.
 *
 * Module: swarm. Spec: spec/protocol.md 6.2.
 *
 * The clipped mean is centred clipping (Karimireddy, He and Jaggi, Learning
 * from History for Byzantine Robust Optimization, 2021), started at the
 * coordinate-wise median and with the median distance as its radius. Unlike a
 * trimmed mean, it keeps a coordinate that only a few members have learned.
 *
 * Every constant and rounding here is part of the protocol.
 */
#include "qres/aggregate.h"

#include "merge.h"

#define ITERATION_COUNT 2
#define FACTOR_BITS     24
#define HALVINGS_MAX    8 /* log2 of QRES_FRESHNESS_MAX */

static int32_t value_of(const struct qres_updates *updates, size_t member,
                        size_t index) {
    const int32_t *rows = updates->context;

    return updates->value != NULL
               ? updates->value(updates->context, member, index)
               : rows[member * updates->length + index];
}

static void assert_valid(const struct qres_updates *updates) {
    QRES_ASSERT(updates->count >= 1 && updates->count <= QRES_AUTHORS_MAX);
    QRES_ASSERT(updates->length >= 1 && updates->length <= QRES_LENGTH_MAX);
    QRES_ASSERT(updates->work != NULL);
    (void)updates;
}

/* The median or the trimmed mean of each coordinate. */
static void find_centre(const struct qres_updates *updates, int is_trimmed,
                        int32_t *model) {
    int32_t *column = (int32_t *)updates->work->factors;
    size_t count = updates->count;

    for (size_t j = 0; j < updates->length; j++) {
        for (size_t i = 0; i < count; i++) {
            column[i] = value_of(updates, i, j);
        }
        if (is_trimmed) {
            model[j] = qres_merge_trimmed(column, count);
        } else {
            qres_merge_sort(column, count);
            model[j] = (int32_t)qres_merge_divide(
                (int64_t)column[(count - 1) / 2] + column[count / 2], 2);
        }
    }
}

/* The Euclidean distance, rounded down; below 2^39. */
static uint64_t distance_of(const struct qres_updates *updates, size_t member,
                            const int32_t *model) {
    qres_u128 sum = {0, 0};

    for (size_t j = 0; j < updates->length; j++) {
        uint64_t size =
            qres_abs64((int64_t)value_of(updates, member, j) - model[j]);

        sum.low += size * size;
        sum.high += sum.low < size * size;
    }
    return qres_square_root128(sum);
}

/* The value at index count / 2 in ascending order. */
static uint64_t upper_median(const uint64_t *values, size_t count) {
    uint64_t median = 0;

    for (size_t i = 0; i < count; i++) {
        size_t below = 0;

        for (size_t k = 0; k < count; k++) {
            below += values[k] < values[i];
        }
        median = below <= count / 2 && values[i] > median ? values[i] : median;
    }
    return median;
}

void qres_aggregate_factors(const struct qres_updates *updates,
                            const int32_t *model, uint32_t *factors) {
    uint64_t *distances = updates->work->distances;
    uint64_t radius;

    assert_valid(updates);
    for (size_t i = 0; i < updates->count; i++) {
        distances[i] = distance_of(updates, i, model);
    }
    radius = upper_median(distances, updates->count);
    for (size_t i = 0; i < updates->count; i++) {
        factors[i] = distances[i] <= radius
                         ? QRES_UNCLIPPED
                         : (uint32_t)((radius << FACTOR_BITS) / distances[i]);
    }
}

void qres_aggregate_move(const struct qres_updates *updates,
                         const uint32_t *factors, int32_t *model) {
    const uint16_t *weights = updates->weights;
    uint64_t total = 0;

    assert_valid(updates);
    for (size_t i = 0; i < updates->count; i++) {
        total += weights != NULL ? weights[i] : 1u;
    }
    for (size_t j = 0; j < updates->length && total != 0; j++) {
        int64_t sum = 0; /* 2^32 * 2^16 * 2^7 at most */

        for (size_t i = 0; i < updates->count; i++) {
            int64_t offset = (int64_t)value_of(updates, i, j) - model[j];

            if (factors != NULL) {
                offset = offset * factors[i] / QRES_UNCLIPPED;
            }
            sum += offset * (weights != NULL ? weights[i] : 1);
        }
        /* The result lies between the old value and those of the members. */
        model[j] = (int32_t)(model[j] + qres_merge_divide(sum, total));
    }
}

void qres_aggregate(const struct qres_updates *updates, enum qres_rule rule,
                    int32_t *model) {
    assert_valid(updates);
    if (rule == QRES_RULE_MEAN) {
        for (size_t j = 0; j < updates->length; j++) {
            model[j] = 0;
        }
        qres_aggregate_move(updates, NULL, model);
        return;
    }
    find_centre(updates, rule == QRES_RULE_TRIMMED, model);
    for (int i = 0; i < ITERATION_COUNT && rule == QRES_RULE_CLIPPED; i++) {
        qres_aggregate_factors(updates, model, updates->work->factors);
        qres_aggregate_move(updates, updates->work->factors, model);
    }
}

/*
 * Age is measured from the median, not from the newest update, so that a
 * minority gains no weight by publishing more often than the rest.
 */
void qres_aggregate_freshness(const uint64_t *ages, size_t count,
                              uint16_t *weights) {
    uint64_t median = upper_median(ages, count);

    for (size_t i = 0; i < count; i++) {
        uint64_t halvings = ages[i] > median ? ages[i] - median : 0;

        weights[i] =
            (uint16_t)(QRES_FRESHNESS_MAX >>
                       (halvings < HALVINGS_MAX ? halvings : HALVINGS_MAX));
    }
}
