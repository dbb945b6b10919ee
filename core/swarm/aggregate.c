/*
 * aggregate.c: weighted and clipped means of model updates.
 *
 * Module: swarm. Spec: spec/protocol.md 6.2.
 *
 * The clipped mean is centred clipping (Karimireddy, He and Jaggi, Learning
 * from History for Byzantine Robust Optimization, 2021), started at the
 * coordinate-wise median and with the median distance as its radius. Unlike a
 * trimmed mean, it keeps a coordinate that only a few members have learned.
 * Distant outliers are ignored, because even clipped they would pull the model
 * the same way in every step.
 *
 * Every constant and rounding here is part of the protocol.
 */
#include "qres/aggregate.h"

#include "merge.h"

#define ITERATION_COUNT 2
#define OUTLIER_RADII   3 /* an update beyond this distance is ignored */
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
                        int32_t *column, int32_t *model) {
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

/* Distances in two parts, so that they fit into a small stack frame. */
struct distances {
    uint32_t *low;
    uint8_t *high;
};

static uint64_t distance_at(const struct distances *all, size_t index) {
    return (uint64_t)all->high[index] << 32 | all->low[index];
}

/* The distance at index count / 2 in ascending order. */
static uint64_t upper_median(const struct distances *all, size_t count) {
    uint64_t median = 0;

    for (size_t i = 0; i < count; i++) {
        uint64_t own = distance_at(all, i);
        size_t below = 0;

        for (size_t k = 0; k < count; k++) {
            below += distance_at(all, k) < own;
        }
        median = below <= count / 2 && own > median ? own : median;
    }
    return median;
}

static void find_clipping(const struct qres_updates *updates,
                          const int32_t *model, uint8_t *high,
                          uint32_t *factors) {
    const struct distances all = {factors, high};
    size_t count = updates->count;
    uint64_t radius;

    for (size_t i = 0; i < count; i++) {
        uint64_t distance = distance_of(updates, i, model);

        factors[i] = (uint32_t)distance;
        high[i] = (uint8_t)(distance >> 32);
    }
    radius = upper_median(&all, count);
    for (size_t i = 0; i < count; i++) {
        uint64_t distance = distance_at(&all, i);

        if (distance <= radius) {
            factors[i] = QRES_UNCLIPPED;
        } else if (distance <= OUTLIER_RADII * radius) {
            factors[i] = (uint32_t)((radius << FACTOR_BITS) / distance);
        } else {
            factors[i] = 0;
        }
    }
}

void qres_aggregate_factors(const struct qres_updates *updates,
                            const int32_t *model, uint32_t *factors) {
    uint8_t high[QRES_AUTHORS_MAX];

    assert_valid(updates);
    find_clipping(updates, model, high, factors);
}

static uint16_t weight_of(const struct qres_updates *updates, size_t member) {
    if (updates->weights != NULL) {
        return updates->weights[member];
    }
    return updates->weight != NULL ? updates->weight(updates->context, member)
                                   : 1;
}

static void move_by_offsets(const struct qres_updates *updates,
                            const uint32_t *factors, int32_t *model) {
    uint64_t total = 0;

    for (size_t i = 0; i < updates->count; i++) {
        total += weight_of(updates, i);
    }
    for (size_t j = 0; j < updates->length && total != 0; j++) {
        int64_t sum = 0; /* 2^32 * 2^16 * 2^8 at most */

        for (size_t i = 0; i < updates->count; i++) {
            int64_t offset = (int64_t)value_of(updates, i, j) - model[j];

            if (factors != NULL) {
                offset = offset * factors[i] / QRES_UNCLIPPED;
            }
            sum += offset * weight_of(updates, i);
        }
        /* The result lies between the old value and those of the members. */
        model[j] = (int32_t)(model[j] + qres_merge_divide(sum, total));
    }
}

void qres_aggregate_move(const struct qres_updates *updates,
                         const uint32_t *factors, int32_t *model) {
    assert_valid(updates);
    move_by_offsets(updates, factors, model);
}

void qres_merge_updates(const struct qres_updates *updates, enum qres_rule rule,
                        uint32_t *words, uint8_t *bytes, int32_t *model) {
    QRES_ASSERT(updates->count >= 1 && updates->count <= MERGE_COUNT_MAX);
    if (rule == QRES_RULE_MEAN) {
        for (size_t j = 0; j < updates->length; j++) {
            model[j] = 0;
        }
        move_by_offsets(updates, NULL, model);
        return;
    }
    find_centre(updates, rule == QRES_RULE_TRIMMED, (int32_t *)words, model);
    for (int i = 0; i < ITERATION_COUNT && rule == QRES_RULE_CLIPPED; i++) {
        find_clipping(updates, model, bytes, words);
        move_by_offsets(updates, words, model);
    }
}

void qres_aggregate(const struct qres_updates *updates, enum qres_rule rule,
                    int32_t *model) {
    uint8_t high[QRES_AUTHORS_MAX];

    assert_valid(updates);
    qres_merge_updates(updates, rule, updates->work->factors, high, model);
}

/*
 * Age is measured from the median, not from the newest update, so that a
 * minority gains no weight by publishing more often than the rest.
 */
uint16_t qres_aggregate_freshness(uint64_t step, uint64_t median_step) {
    uint64_t halvings = step < median_step ? median_step - step : 0;

    return (uint16_t)(QRES_FRESHNESS_MAX >>
                      (halvings < HALVINGS_MAX ? halvings : HALVINGS_MAX));
}
