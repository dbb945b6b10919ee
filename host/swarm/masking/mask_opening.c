/*
 * mask_opening.c: secrets from shares, pads from secrets, the sum without them.
 *
 * Module: swarm/masking. Spec: spec/masking.md 4.
 */
#include "swarm_masking_private.h"

#include <string.h>

#include "mask_aggregator.h"
#include "shamir.h"

/* A sum in the making. */
struct opening {
    const struct mask_aggregator *aggregator;
    const struct mask_round *round;
    struct mask_pad masked;
};

static int is_in(uint32_t members, unsigned position) {
    return (members >> position & 1u) != 0;
}

/* The secret of a partner, from the first shares that there are. */
static struct scalar open_secret(const struct mask_aggregator *aggregator,
                                 unsigned dealer) {
    struct scalar shares[MASK_THRESHOLD_MAX];
    uint8_t positions[MASK_THRESHOLD_MAX];
    size_t count = 0;

    for (uint8_t i = 0; count < aggregator->round->threshold; i++) {
        if (is_in(aggregator->given[dealer], i)) {
            shares[count] = aggregator->shares[dealer][i];
            positions[count++] = i;
        }
    }
    return shamir_open(shares, positions, count);
}

/* Who is in the sum has its own pad on it. */
static int take_off_self(struct opening *opening, unsigned dealer) {
    struct scalar self = open_secret(opening->aggregator, dealer);
    uint8_t name[MASK_NAME_SIZE];
    struct mask_pad pad;

    mask_share_name(&self, name);
    if (memcmp(name, opening->aggregator->keys[dealer] + MASK_KEYS_NAME,
               sizeof name) != 0) {
        return QRES_E_DATA;
    }
    mask_pad_self(&pad, opening->round, &self);
    mask_pad_subtract(&opening->masked, &pad);
    return QRES_OK;
}

/* Who is not has left its pads with those who are. */
static int take_off_pairs(struct opening *opening, unsigned dealer) {
    const struct mask_aggregator *aggregator = opening->aggregator;
    struct scalar mask = open_secret(aggregator, dealer);
    struct mask_pair pair;

    mask_pair_derive(&pair, &mask);
    if (memcmp(pair.key, aggregator->keys[dealer] + MASK_BODY, MASK_KEY_SIZE) !=
        0) {
        return QRES_E_DATA;
    }
    for (unsigned i = 0; i < opening->round->count; i++) {
        struct mask_pad pad;

        if (!is_in(aggregator->uploaded, i)) {
            continue;
        }
        if (mask_pad_pair(&pad, opening->round, &pair,
                          aggregator->keys[i] + MASK_BODY) != QRES_OK) {
            return QRES_E_DATA;
        }
        if (dealer > i) {
            mask_pad_subtract(&opening->masked, &pad);
        } else {
            mask_pad_add(&opening->masked, &pad);
        }
    }
    return QRES_OK;
}

static int has_shares(const struct mask_aggregator *aggregator,
                      unsigned dealer) {
    unsigned count = 0;

    for (unsigned i = 0; i < aggregator->round->count; i++) {
        count += is_in(aggregator->given[dealer], i) != 0;
    }
    return count >= aggregator->round->threshold;
}

static void add_commitments(const struct opening *opening,
                            struct mask_total *total) {
    for (unsigned i = 0; i < opening->round->count; i++) {
        const struct mask_upload *upload = &opening->aggregator->uploads[i];

        if (is_in(opening->aggregator->uploaded, i)) {
            total->commitments =
                point_add(&total->commitments, &upload->commitment);
            total->count++;
        }
    }
}

enum mask_reason mask_opening_sum(const struct mask_aggregator *aggregator,
                                  struct mask_total *total, uint8_t *dealer) {
    struct opening opening = {.aggregator = aggregator,
                              .round = aggregator->round,
                              .masked = aggregator->masked};

    memset(total, 0, sizeof *total);
    for (uint8_t i = 0; i < opening.round->count; i++) {
        if (is_in(aggregator->keyed, i) && !has_shares(aggregator, i)) {
            return MASK_FEW_SHARES;
        }
    }
    add_commitments(&opening, total);
    for (uint8_t i = 0; i < opening.round->count; i++) {
        if (is_in(aggregator->keyed, i) &&
            (is_in(aggregator->uploaded, i)
                 ? take_off_self(&opening, i)
                 : take_off_pairs(&opening, i)) != QRES_OK) {
            *dealer = i;
            return MASK_BAD_SHARES;
        }
    }
    total->blinding = opening.masked.blinding;
    for (size_t i = 0; i < opening.round->rules.dimension; i++) {
        total->sums[i] = qres_int32(opening.masked.lanes[i]);
    }
    return mask_total_check(total, opening.round,
                            aggregator->ports->generators) == QRES_OK
               ? MASK_CLOSED
               : MASK_WRONG_SUM;
}
