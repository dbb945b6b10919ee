/*
 * change_lanes.c: clips a change of a user's model and adds noise to it.
 *
 * Module: swarm/privacy. Spec: spec/privacy.md 8.
 */
#include "swarm_privacy_private.h"

#include <math.h>

enum { TAIL_EXPONENT = 72 }; /* the noise exceeds its room once in e^72 */

/* ---- parameters ---------------------------------------------------------- */

/* 1/512 covers earlier rounding, and the root that of the lanes. */
uint32_t change_lanes_sensitivity(uint32_t bound, uint32_t count,
                                  uint32_t blocks) {
    uint64_t divisor = UINT64_C(512) * blocks;

    return (uint32_t)((UINT64_C(513) * bound + divisor - 1) / divisor) +
           qres_square_root64(count) + 1;
}

struct change_lanes change_lanes_of(const struct noise_rules *rules,
                                    uint32_t clip, uint32_t count,
                                    uint32_t group_size) {
    struct change_lanes lanes = {.clip = clip,
                                 .bound = CHANGE_LANES_NORM,
                                 .norm = CHANGE_LANES_NORM,
                                 .count = count};

    if (noise_is_shared(rules)) {
        lanes.variance = noise_share_variance(rules, noise_honest(group_size));
        lanes.bound = rules->bound;
        lanes.has_blocks = rules->blocks != 0;
    }
    return lanes;
}

struct change_lanes change_lanes_alone(const struct privacy_price *price,
                                       uint32_t clip, uint32_t count) {
    return (struct change_lanes){.variance = price->release.variance,
                                 .clip = clip,
                                 .bound = price->release.bound,
                                 .norm = UINT32_MAX,
                                 .has_blocks = price->has_blocks,
                                 .count = count};
}

/*
 * The squared norm of K subgaussian values exceeds u (K + 2 sqrt(K t) + 2 t)
 * with a probability of at most e^-t.
 */
static uint64_t find_tail(uint64_t count) {
    uint64_t root = qres_square_root64(count * TAIL_EXPONENT) + UINT64_C(1);

    return count + 2 * root + 2 * TAIL_EXPONENT;
}

bool change_lanes_fit(const struct change_lanes *lanes) {
    uint64_t count = lanes->count;
    uint64_t room = lanes->norm - lanes->bound;

    return count != 0 && count <= CHANGE_LANES_MAX && lanes->clip != 0 &&
           lanes->bound != 0 && lanes->bound <= lanes->norm &&
           lanes->variance <= room * room / find_tail(count);
}

/* Solves C + room S = B for the lanes per block, C / N. */
double change_lanes_overhead(const struct privacy_terms *terms, double share) {
    double room = share * sqrt((double)find_tail(terms->dimension));
    double rounding = qres_square_root64(terms->dimension) + 1;
    double spare = fmax(1, CHANGE_LANES_NORM - room * rounding);

    return 1 + rounding * (terms->blocks + room) / spare;
}

int change_lanes_rules(struct noise_rules *rules,
                       const struct privacy_terms *terms, uint32_t group_size) {
    struct privacy_terms trial = *terms;
    uint32_t bound = 0;

    for (uint32_t bit = (CHANGE_LANES_NORM + 1) / 2; bit != 0; bit >>= 1) {
        struct noise_rules made;
        struct change_lanes lanes;

        trial.bound = (double)(bound + bit) / QRES_Q16_ONE;
        if (noise_rules_make(&made, &trial) != QRES_OK) {
            continue;
        }
        lanes = change_lanes_of(&made, 1, terms->dimension, group_size);
        if (change_lanes_fit(&lanes)) {
            bound += bit;
            *rules = made;
        }
    }
    return bound != 0 ? QRES_OK : QRES_E_RANGE;
}

/* ---- updates ------------------------------------------------------------- */

/* |value| * factor / divisor, to the nearest integer, and below 2^31. */
static uint64_t scale_magnitude(int32_t value, uint32_t factor,
                                uint64_t divisor) {
    uint64_t scaled = (qres_abs64(value) * factor + divisor / 2) / divisor;

    return scaled < INT32_MAX ? scaled : INT32_MAX;
}

static int32_t scale_value(int32_t value, uint32_t factor, uint64_t divisor) {
    int32_t magnitude = (int32_t)scale_magnitude(value, factor, divisor);

    return value < 0 ? -magnitude : magnitude;
}

static bool exceeds_bound(const struct change_lanes *lanes,
                          const int32_t *change, uint64_t divisor) {
    uint64_t left = (uint64_t)lanes->bound * lanes->bound;
    bool exceeds = false;

    for (uint32_t i = 0; i < lanes->count; i++) {
        uint64_t lane = scale_magnitude(change[i], lanes->bound, divisor);

        exceeds |= lane * lane > left;
        left -= lane * lane;
    }
    return exceeds;
}

/*
 * The least divisor, from `clip` on, for which the rounded lanes are within C.
 * Testing after rounding makes the sensitivity exact. qres_clip() would round
 * towards 0, which loses a third of a change whose lanes are near 1.
 *
 * Rounding at most doubles a value, and a change is shorter than 2^36, so 2^37
 * always suffices. The number of trials does not depend on the change.
 */
static uint64_t find_divisor(const struct change_lanes *lanes,
                             const int32_t *change) {
    uint64_t below = lanes->clip - 1;

    for (uint64_t bit = UINT64_C(1) << 36; bit != 0; bit >>= 1) {
        below += exceeds_bound(lanes, change, below + bit) ? bit : 0;
    }
    return below + 1;
}

static void scale_change(const struct change_lanes *lanes,
                         const int32_t *change, int32_t *update) {
    uint64_t divisor = find_divisor(lanes, change);

    for (uint32_t i = 0; i < lanes->count; i++) {
        update[i] = scale_value(change[i], lanes->bound, divisor);
    }
}

/*
 * A projection onto a fixed ball cannot move two changes apart. find_divisor()
 * has no such proof, because it depends on the rounding. The radius leaves room
 * for rounding, so the result is within C and is not clipped again.
 */
static void project_change(const struct change_lanes *lanes,
                           const int32_t *change, int32_t *update) {
    double radius = fmax(0, lanes->bound - (sqrt(lanes->count) + 1) / 2);
    double squares = 0;
    double factor;

    for (uint32_t i = 0; i < lanes->count; i++) {
        squares += (double)change[i] * change[i];
    }
    factor = fmin((double)lanes->bound / lanes->clip,
                  radius / fmax(1, sqrt(squares)));
    for (uint32_t i = 0; i < lanes->count; i++) {
        update[i] = (int32_t)lround(change[i] * factor);
    }
}

int change_lanes_draw(const struct change_lanes *lanes, const int32_t *change,
                      int32_t *update, const struct qres_random *random) {
    static const int32_t origin[CHANGE_LANES_MAX] = {0};
    const struct qres_release release = {.variance = lanes->variance,
                                         .bound = lanes->bound};
    int result = QRES_OK;

    QRES_ASSERT(lanes->count <= CHANGE_LANES_MAX && lanes->clip != 0);
    if (lanes->has_blocks) {
        project_change(lanes, change, update);
    } else {
        scale_change(lanes, change, update);
    }
    if (lanes->variance != 0) {
        result =
            qres_release_make(&release, update, origin, lanes->count, random);
    }
    qres_clip(update, lanes->count, lanes->norm);
    return result;
}

void change_lanes_mean(const struct change_lanes *lanes, const int32_t *sum,
                       uint32_t updates, uint32_t norm, int32_t *change) {
    uint64_t divisor = (uint64_t)lanes->bound * updates;

    QRES_ASSERT(divisor != 0);
    for (uint32_t i = 0; i < lanes->count; i++) {
        change[i] = scale_value(sum[i], lanes->clip, divisor);
    }
    qres_clip(change, lanes->count, norm);
}
