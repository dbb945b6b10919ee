/*
 * fit.c: the cheapest byte of each estimate.
 *
 * Module: analysis/training. Spec: spec/format.md 5.5, 5.11.
 */
#include "trainer.h"

#include <stdlib.h>
#include <string.h>

#define ODDS   64                  /* upper six bits of a prior's byte */
#define TRUSTS 4                   /* its lower two */
#define ROUNDS 4                   /* behind them a fit moves little */
#define EVEN   ((uint64_t)1 << 31) /* weight of all bits of a trainer */

/*
 * One estimate as it would stand in this page, for every first byte. Those of
 * one trust move at one rate: side by side they are moved in one go.
 */
struct estimate {
    uint64_t cost[TRUSTS][ODDS]; /* of all pages, in 2^-12 bits */
    uint16_t chance[TRUSTS][ODDS];
    uint8_t seen[TRUSTS];
    uint64_t page; /* that chance and seen are of */
};

struct fit {
    uint64_t page;
    uint32_t weight;
    uint32_t costs[2][4097]; /* of a bit with this chance of a one, in 2^-12 */
    uint16_t first_chance[TRUSTS][ODDS];
    uint8_t first_seen[TRUSTS];
    struct qres_residual_coder coder; /* by the prior so far */
    struct estimate estimates[QRES_RESIDUAL_COUNT];
};

/* 12 bits behind the point of log2(x), x >= 1: one squaring each. */
static uint32_t log2_q12(uint32_t x) {
    unsigned whole = qres_bit_length64(x) - 1;
    uint64_t mantissa = (uint64_t)x << (31 - whole); /* 1..2, Q31 */
    uint32_t result = whole;

    for (unsigned i = 0; i < 12; i++) {
        mantissa = mantissa * mantissa >> 31;
        result <<= 1;
        if (mantissa >> 32 != 0) {
            mantissa >>= 1;
            result |= 1;
        }
    }
    return result;
}

static void prepare(struct fit *fit) {
    uint8_t prior[QRES_PRIOR_SIZE];

    for (uint32_t i = 1; i <= 4096; i++) {
        fit->costs[1][i] = (12 << 12) - log2_q12(i);
        fit->costs[0][4096 - i] = fit->costs[1][i];
    }
    for (unsigned i = 0; i < QRES_PRIOR_SIZE; i++) {
        prior[i] = (uint8_t)i;
    }
    qres_residual_init(&fit->coder, prior);
    for (unsigned i = 0; i < ODDS * TRUSTS; i++) {
        fit->first_chance[i % TRUSTS][i / TRUSTS] = fit->coder.chance[i];
        fit->first_seen[i % TRUSTS] = fit->coder.seen[i];
    }
}

/* Those of one trust; `other` is UINT32_MAX if the estimate stands alone. */
static void try_odds(const uint32_t *costs, uint32_t weight, uint32_t other,
                     const uint16_t *chance, uint64_t *cost) {
    for (unsigned i = 0; i < ODDS; i++) {
        uint32_t own = chance[i];
        uint32_t sum = own + (other != UINT32_MAX ? other : own);

        cost[i] += (uint64_t)weight * costs[qres_bit_chance(sum >> 5)];
    }
}

static void move_odds(uint16_t *chance, unsigned bit, unsigned rate) {
    uint16_t flip = bit ? 0xffff : 0;

    /* A one moves the chance of a zero down. */
    for (unsigned i = 0; i < ODDS; i++) {
        uint16_t down = chance[i] ^ flip;

        chance[i] = (uint16_t)(down - (down >> rate)) ^ flip;
    }
}

/* All bytes of one estimate, beside what the other one says. */
static void try_bit(struct fit *fit, unsigned index, uint32_t other,
                    unsigned bit) {
    struct estimate *estimate = &fit->estimates[index];
    unsigned rate_max = index < QRES_RESIDUAL_QUICK_ZERO ? QRES_RESIDUAL_SLOW
                                                         : QRES_RESIDUAL_QUICK;

    if (estimate->page != fit->page) {
        estimate->page = fit->page;
        memcpy(estimate->chance, fit->first_chance, sizeof estimate->chance);
        memcpy(estimate->seen, fit->first_seen, sizeof estimate->seen);
    }
    for (unsigned i = 0; i < TRUSTS; i++) {
        unsigned rate = 32 - qres_clz32((uint32_t)estimate->seen[i] + 1);

        try_odds(fit->costs[bit], fit->weight, other, estimate->chance[i],
                 estimate->cost[i]);
        move_odds(estimate->chance[i], bit, rate);
        estimate->seen[i] = (uint8_t)(estimate->seen[i] + (rate < rate_max));
    }
}

/* The pages of one trainer, for the slow or for the quick estimates. */
static void try_pages(struct fit *fit, const struct qres_trainer *trainer,
                      const uint8_t *prior, unsigned quick) {
    for (size_t i = 0; i < trainer->bits.count; i++) {
        const struct seen_bit *seen = &trainer->bits.items[i];
        unsigned is_alone = seen->quick == QRES_RESIDUAL_NONE;

        if (seen->is_first) {
            fit->page++;
            qres_residual_init(&fit->coder, prior);
        }
        if (!quick) {
            try_bit(fit, seen->slow,
                    is_alone ? UINT32_MAX : fit->coder.chance[seen->quick],
                    seen->bit);
        } else if (!is_alone) {
            try_bit(fit, seen->quick, fit->coder.chance[seen->slow], seen->bit);
        }
        qres_residual_update(&fit->coder, seen->slow, seen->quick, seen->bit);
    }
}

static unsigned selection_begin(const struct estimate *estimate,
                                unsigned shipped, uint64_t worth) {
    uint64_t kept = estimate->cost[shipped % TRUSTS][shipped / TRUSTS];
    uint64_t least = kept;
    unsigned best = shipped;

    for (unsigned i = 0; i < ODDS * TRUSTS; i++) {
        uint64_t cost = estimate->cost[i % TRUSTS][i / TRUSTS];

        best = cost < least ? i : best;
        least = cost < least ? cost : least;
    }
    return kept - least < worth ? shipped : best;
}

/* Returns how many bytes changed. */
static unsigned improve(struct fit *fit,
                        const struct qres_trainer_choice *choice,
                        uint8_t *prior, unsigned quick) {
    unsigned first = quick ? QRES_RESIDUAL_QUICK_ZERO : 0;
    unsigned end = quick ? QRES_RESIDUAL_COUNT : QRES_RESIDUAL_QUICK_ZERO;
    unsigned changed = 0;

    for (unsigned i = first; i < end; i++) {
        memset(fit->estimates[i].cost, 0, sizeof fit->estimates[i].cost);
    }
    for (uint32_t i = 0; i < choice->count; i++) {
        const struct qres_trainer *trainer = choice->trainers[i];

        if (trainer != NULL && trainer->bits.count != 0) {
            fit->weight = (uint32_t)(choice->even ? EVEN / trainer->bits.count
                                                  : trainer->stride);
            try_pages(fit, trainer, prior, quick);
        }
    }
    for (unsigned i = first; i < end; i++) {
        unsigned byte = selection_begin(&fit->estimates[i], choice->shipped[i],
                                        (uint64_t)choice->worth << 12);

        changed += byte != prior[i];
        prior[i] = (uint8_t)byte;
    }
    return changed;
}

int qres_trainer_fit(const struct qres_trainer_choice *choice,
                     uint8_t prior[QRES_PRIOR_SIZE]) {
    struct fit *fit = calloc(1, sizeof *fit);
    unsigned changed = 1;

    if (fit == NULL) {
        return QRES_E_MEMORY;
    }
    prepare(fit);
    memmove(prior, choice->shipped, QRES_PRIOR_SIZE);
    for (unsigned i = 0; changed != 0 && i < ROUNDS; i++) {
        changed = improve(fit, choice, prior, 0);
        changed += improve(fit, choice, prior, 1);
    }
    free(fit);
    return QRES_OK;
}
