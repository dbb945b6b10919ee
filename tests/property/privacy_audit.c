/*
 * privacy_audit.c: what a listener really learns, against what is claimed.
 *
 * Tests: property of room privacy. Spec: spec/privacy.md 1.
 *
 * usage: privacy_audit COUNT [alone|shared|shared-halved [COEFFICIENTS]]
 *
 * A device with samples and one without make COUNT releases each. A listener
 * who knows everything but the noise tells them apart by the best test there
 * is, how far the release lies in the direction of the step. Clopper and
 * Pearson's bounds on how often it is right give an epsilon that the truth is
 * not below (but once in 1,000 audits). It has to be below the claim, and
 * above it when the noise is halved on purpose, or else the audit is blind.
 *
 * With "shared", the listener sees the sum of a group in the worst case: all
 * members that may drop out do, and all that may collude subtract their
 * updates. It also knows the models of the remaining honest members.
 * "shared-halved" is the negative control, which must refute every claim.
 *
 * With COEFFICIENTS, the device submits a change of a user's model, which is
 * converted to lanes and back (spec/privacy.md 8).
 *
 * block_audit.py adds a fourth argument, the number of blocks, and sends two
 * int32 sums, without and with one block. It receives each claim with its lower
 * bound, and may also choose "alone-halved".
 */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rows.h"
#include "swarm_privacy.h"

enum { COORDINATES = 8, CUTS = 40, BLOCK_NORM = 1 << 20 };

#define BOUND  13107                /* 0.2 */
#define CLIP   (16 * BOUND)         /* the same in training units */
#define DOUBT  (0.001 / (2 * CUTS)) /* of each bound */
#define HALVED 4                    /* as a variance */

static uint32_t coefficients; /* 0: the built-in model */
static uint32_t blocks;       /* 0: the claims are per member */
static int32_t neighbours[2][CHANGE_LANES_MAX];

struct claim {
    const char *name;
    double epsilon;
    uint64_t odds;  /* delta is 1 in these */
    uint32_t group; /* for shared noise */
};

static const struct claim claims[] = {{"epsilon 0.5, delta 1/10", 0.5, 10, 32},
                                      {"epsilon 1.7, delta 1/10", 1.7, 10, 16},
                                      {"epsilon 2.5, delta 1/50", 2.5, 50, 5}};

static int pour(void *context, uint8_t *out, size_t size) {
    for (size_t i = 0; i < size; i++) {
        out[i] = (uint8_t)(random_u64(context) >> 56);
    }
    return QRES_OK;
}

/* Either of the two ways in which recorders add noise. */
struct mechanism {
    struct qres_release alone;
    struct noise_rules shared;
    struct change_lanes lanes; /* for a user's model */
    uint32_t group;            /* 0: alone */
};

static struct mechanism make_mechanism(const struct claim *claim,
                                       bool is_shared, unsigned thinner) {
    const struct privacy_terms terms = {
        .epsilon = claim->epsilon,
        .delta = 1.0 / (double)claim->odds,
        .bound = blocks != 0 ? blocks : (double)BOUND / QRES_Q16_ONE,
        .blocks = blocks,
        .releases = 1,
        .dimension = coefficients != 0 ? coefficients : COORDINATES,
        .standing_s = 1};
    struct mechanism mechanism = {.group = is_shared ? claim->group : 0};
    uint32_t clip = blocks != 0 ? blocks * BLOCK_NORM : CLIP;
    struct privacy_price price;

    if (privacy_price(&price, &terms) != QRES_OK ||
        (coefficients != 0
             ? change_lanes_rules(&mechanism.shared, &terms, claim->group)
             : noise_rules_make(&mechanism.shared, &terms)) != QRES_OK) {
        abort();
    }
    price.release.variance /= thinner;
    mechanism.alone = price.release;
    mechanism.shared.variance /= thinner;
    mechanism.lanes = is_shared
                          ? change_lanes_of(&mechanism.shared, clip,
                                            coefficients, claim->group)
                          : change_lanes_alone(&price, clip, coefficients);
    return mechanism;
}

/* Turns the model or the change of one device into its update. */
static void draw(const struct mechanism *mechanism, int32_t *values,
                 const struct qres_random *random) {
    const int32_t common[COORDINATES] = {0};
    const struct noise_group group = {noise_honest(mechanism->group),
                                      2 * QRES_Q16_ONE, COORDINATES};
    int result;

    if (coefficients != 0) {
        result = change_lanes_draw(&mechanism->lanes, values, values, random);
    } else if (mechanism->group == 0) {
        result = qres_release_make(&mechanism->alone, values, common,
                                   COORDINATES, random);
    } else {
        result = noise_share_draw(&mechanism->shared, &group, values, common,
                                  random);
    }
    if (result != QRES_OK) {
        abort();
    }
}

/* Turns the model of the device into what the listener sees. */
static void observe(const struct mechanism *mechanism, int32_t *values,
                    const struct qres_random *random) {
    uint32_t threshold = 2 * mechanism->group / 3 + 1;
    uint32_t colluders = 2 * threshold - mechanism->group - 1;

    draw(mechanism, values, random);
    for (uint32_t i = 1; i < threshold - colluders; i++) {
        int32_t other[CHANGE_LANES_MAX] = {0};

        draw(mechanism, other, random);
        for (unsigned k = 0; k < CHANGE_LANES_MAX; k++) {
            values[k] += other[k];
        }
    }
    if (coefficients != 0) {
        change_lanes_mean(&mechanism->lanes, values, 1, INT32_MAX, values);
    }
}

/* How far releases lie in the direction of `own`, in units of the bound. */
static void release(const struct mechanism *mechanism, int has_samples,
                    uint64_t *seed, double *out, unsigned count) {
    static const int32_t own[COORDINATES] = {90000, -90000, 90000,  90000,
                                             90000, 90000,  -90000, 90000};
    const struct qres_random random = {pour, seed};
    unsigned length = coefficients != 0 ? coefficients : COORDINATES;

    for (unsigned i = 0; i < count; i++) {
        int32_t said[CHANGE_LANES_MAX] = {0};
        double sum = 0;

        /* The small slope lets rounded lanes use the whole bound. */
        for (int k = 0; k < (int)length && has_samples; k++) {
            said[k] = own[k % COORDINATES] + k / COORDINATES;
        }
        observe(mechanism, said, &random);
        for (unsigned k = 0; k < length; k++) {
            sum += own[k % COORDINATES] > 0 ? said[k] : -said[k];
        }
        out[i] = sum / sqrt(length) / (coefficients != 0 ? CLIP : BOUND);
    }
}

/* The same along the line between the two sums, in units of one block. */
static void release_sum(const struct mechanism *mechanism, int has_block,
                        uint64_t *seed, double *out, unsigned count) {
    const struct qres_random random = {pour, seed};

    for (unsigned i = 0; i < count; i++) {
        int32_t seen[CHANGE_LANES_MAX];
        double product = 0;
        double squares = 0;

        memcpy(seen, neighbours[has_block], sizeof seen);
        observe(mechanism, seen, &random);
        for (unsigned k = 0; k < coefficients; k++) {
            double step = (double)neighbours[1][k] - neighbours[0][k];

            product += step * ((double)seen[k] - neighbours[0][k]);
            squares += step * step;
        }
        out[i] = product / sqrt(squares) / BLOCK_NORM;
    }
}

/* P[at most `hits` of `count`] if each comes with probability p. */
static double at_most(unsigned hits, unsigned count, double p) {
    double sum = 0;

    for (unsigned k = hits + 1; k-- > 0;) {
        double term =
            exp(lgamma(count + 1.0) - lgamma(k + 1.0) -
                lgamma(count - k + 1.0) + k * log(p) + (count - k) * log1p(-p));

        sum += term;
        if (term < sum * 1e-12 && k < count * p) {
            break;
        }
    }
    return sum;
}

/* The greatest probability with which so few hits are not strange. */
static double upper(unsigned hits, unsigned count) {
    double low = 0;
    double high = 1;

    for (unsigned i = 0; i < 40 && hits < count; i++) {
        double p = (low + high) / 2;

        *(at_most(hits, count, p) > DOUBT ? &low : &high) = p;
    }
    return high;
}

static unsigned count_above(const double *values, unsigned count, double cut) {
    unsigned above = 0;

    for (unsigned i = 0; i < count; i++) {
        above += values[i] > cut;
    }
    return above;
}

static double audit(const struct claim *claim, bool is_shared, unsigned thinner,
                    unsigned count) {
    double *with = calloc(count, sizeof *with);
    double *without = calloc(count, sizeof *without);
    const struct mechanism mechanism =
        make_mechanism(claim, is_shared, thinner);
    double deviation = sqrt((double)mechanism.alone.variance) /
                       (blocks != 0 ? QRES_Q16_ONE : BOUND);
    uint64_t seed = 19;
    double best = 0;

    if (with == NULL || without == NULL) {
        abort();
    }
    (blocks != 0 ? release_sum : release)(&mechanism, 1, &seed, with, count);
    (blocks != 0 ? release_sum : release)(&mechanism, 0, &seed, without, count);
    for (unsigned i = 0; i < CUTS; i++) {
        double cut = deviation * (i / 10.0 - 0.5);
        double seldom = 1 - upper(count - count_above(with, count, cut), count);
        double often = upper(count_above(without, count, cut), count);
        double rest = seldom - 1.0 / (double)claim->odds;

        if (rest > 0 && log(rest / often) > best) {
            best = log(rest / often);
        }
    }
    free(with);
    free(without);
    return best;
}

static bool check_alone(size_t number, unsigned count) {
    const struct claim *claim = &claims[number];
    double found = audit(claim, false, 1, count);
    double halved = audit(claim, false, HALVED, count);
    bool is_good = found <= claim->epsilon && halved > claim->epsilon;

    printf("%s %zu - %s: at least %.2f, with half the noise %.2f\n",
           is_good ? "ok" : "not ok", number + 1, claim->name, found, halved);
    return is_good;
}

static bool check_shared(size_t number, unsigned count, bool is_halved) {
    const struct claim *claim = &claims[number];
    double found = audit(claim, true, is_halved ? HALVED : 1, count);
    bool passes = found <= claim->epsilon;

    printf("%s %zu - %s, group of %" PRIu32 "%s: at least %.2f, the audit %s\n",
           passes != is_halved ? "ok" : "not ok", number + 1, claim->name,
           claim->group, is_halved ? ", half the noise" : "", found,
           passes ? "passes" : "fails");
    return passes != is_halved;
}

static int measure_blocks(const char *mode, unsigned count) {
    bool is_shared = strstr(mode, "shared") != NULL;
    unsigned thinner = strstr(mode, "halved") != NULL ? HALVED : 1;

    for (unsigned i = 0; i < 2; i++) {
        if (fread(neighbours[i], sizeof(int32_t), coefficients, stdin) !=
            coefficients) {
            return 2;
        }
    }
    for (size_t i = 0; i < sizeof claims / sizeof claims[0]; i++) {
        printf("%g %.3f\n", claims[i].epsilon,
               audit(&claims[i], is_shared, thinner, count));
    }
    return 0;
}

int main(int argc, char **argv) {
    unsigned count = argc >= 2 ? (unsigned)strtoul(argv[1], NULL, 10) : 0;
    size_t claim_count = sizeof claims / sizeof claims[0];
    const char *mode = argc >= 3 ? argv[2] : "alone";
    bool is_halved = strcmp(mode, "shared-halved") == 0;
    bool is_shared = is_halved || strcmp(mode, "shared") == 0;
    int failed = 0;

    coefficients = argc >= 4 ? (uint32_t)strtoul(argv[3], NULL, 10) : 0;
    blocks = argc == 5 ? (uint32_t)strtoul(argv[4], NULL, 10) : 0;
    if (blocks != 0 && count != 0 && coefficients <= CHANGE_LANES_MAX) {
        return measure_blocks(mode, count);
    }
    if (count == 0 || argc > 4 || coefficients > CHANGE_LANES_MAX ||
        (!is_shared && strcmp(mode, "alone") != 0)) {
        (void)fputs("usage: privacy_audit COUNT [alone|shared|shared-halved "
                    "[COEFFICIENTS]]\n",
                    stderr);
        return 2;
    }
    printf("1..%zu\n", claim_count);
    for (size_t i = 0; i < claim_count; i++) {
        failed |= !(is_shared ? check_shared(i, count, is_halved)
                              : check_alone(i, count));
    }
    return failed;
}
