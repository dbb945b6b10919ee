/*
 * private_steps.c: the arithmetic of private training steps, as a filter.
 *
 * Benchmarks: bench/run_private_training.py and run_class_sums.py.
 * Spec: spec/privacy.md 8.
 *
 * usage: private_steps NODES GROUP K EPSILON STEPS BOUND MOMENTUM ATTACKERS
 *                      SEED [BLOCKS]
 *
 * For each step, it reads K int32 changes per node and writes the K
 * coefficients. It clips, adds noise, quantises and aggregates with the
 * recorder's functions. Masks cancel and proofs change no value, so it omits
 * both. With GROUP 0, each node adds the full noise. BOUND 0 is the default.
 * The first ATTACKERS nodes add no noise. With masks they fill the whole proved
 * bound, and without masks they publish their input.
 *
 * With BLOCKS, EPSILON is per block, and the run repeats from a zero model
 * until the input ends.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "qres/change.h"
#include "swarm_privacy.h"

enum {
    FRACTION_BITS = 20,
    NODES_MAX = QRES_TRAINING_MEMBERS_MAX,
    ENCODED_SIZE = QRES_CHANGE_SIZE(CHANGE_LANES_MAX, 8)
};

struct run {
    struct privacy_fleet fleet;
    struct privacy_price price;
    struct noise_rules rules;
    struct qres_training training;
    uint32_t groups; /* without masks, each node is one */
    uint32_t attackers;
    uint64_t seed;
    uint8_t encoded[NODES_MAX][ENCODED_SIZE];
    uint8_t delta[ENCODED_SIZE];
    int32_t coefficients[CHANGE_LANES_MAX];
};

static void require(bool condition, const char *problem) {
    if (!condition) {
        (void)fprintf(stderr, "private_steps: %s\n", problem);
        exit(2);
    }
}

/* The top byte of a 64-bit linear congruential generator. */
static int fill(void *context, uint8_t *out, size_t size) {
    uint64_t *state = context;

    for (size_t i = 0; i < size; i++) {
        *state = *state * UINT64_C(6364136223846793005) + 1;
        out[i] = (uint8_t)(*state >> 56);
    }
    return QRES_OK;
}

static const uint8_t *get_change(const void *context, size_t member) {
    return ((const struct run *)context)->encoded[member];
}

static void sum_group(struct run *run, uint32_t first, uint32_t size) {
    const struct qres_random random = {fill, &run->seed};
    const struct noise_rules none = {0};
    uint32_t count = run->training.coefficients;
    uint32_t clip =
        (uint32_t)ceil(ldexp(run->fleet.terms.bound, FRACTION_BITS));
    const struct change_lanes malicious =
        change_lanes_of(&none, 1, count, size);
    const struct change_lanes lanes =
        run->training.is_masked
            ? change_lanes_of(&run->rules, clip, count, size)
            : change_lanes_alone(&run->price, clip, count);
    bool is_verbatim = !run->training.is_masked && first < run->attackers;
    int32_t sum[CHANGE_LANES_MAX] = {0};

    for (uint32_t node = first; node < first + size; node++) {
        int32_t values[CHANGE_LANES_MAX];

        require(fread(values, sizeof *values, count, stdin) == count,
                "truncated input");
        require(is_verbatim || change_lanes_draw(
                                   node < run->attackers ? &malicious : &lanes,
                                   values, values, &random) == QRES_OK,
                "cannot draw the noise");
        for (uint32_t i = 0; i < count; i++) {
            sum[i] += values[i];
        }
    }
    if (!is_verbatim) {
        change_lanes_mean(&lanes, sum, size, run->training.norm, sum);
    }
    for (uint32_t node = first; node < first + size; node++) {
        require(qres_change_encode(&run->training, sum, run->seed,
                                   run->encoded[node]) == QRES_OK &&
                    qres_change_is_valid(&run->training, run->encoded[node]),
                "a mean was refused");
    }
}

static void run_step(struct run *run, bool is_first) {
    uint32_t nodes = run->fleet.nodes;
    size_t count = run->training.coefficients;
    int32_t work[CHANGE_LANES_MAX + 2 * NODES_MAX];
    const struct qres_changes changes = {get_change, run, nodes, work};
    uint8_t previous[ENCODED_SIZE];

    for (uint32_t group = 0; group < run->groups; group++) {
        uint32_t first = group * nodes / run->groups;

        sum_group(run, first, (group + 1) * nodes / run->groups - first);
    }
    memcpy(previous, run->delta, sizeof previous);
    require(qres_change_aggregate(&run->training, &changes,
                                  is_first ? NULL : previous,
                                  run->delta) == QRES_OK,
            "the step has no result");
    qres_change_apply(&run->training, run->delta, run->coefficients);
    require(fwrite(run->coefficients, sizeof(int32_t), count, stdout) ==
                    count &&
                fflush(stdout) == 0,
            "cannot write the coefficients");
}

static uint32_t read_count(const char *text, uint32_t least, uint32_t most) {
    unsigned long value = strtoul(text, NULL, 10);

    require(value >= least && value <= most, "an argument is out of range");
    return (uint32_t)value;
}

static void configure(struct run *run, char **argv) {
    uint32_t blocks =
        argv[10] != NULL ? read_count(argv[10], 1, PRIVACY_BLOCKS_MAX) : 0;
    uint32_t nodes = read_count(argv[1], blocks != 0 ? 1 : 10, NODES_MAX);
    uint32_t group = read_count(argv[2], 0, PRIVACY_GROUP_MAX);
    const struct privacy_terms *terms = &run->fleet.terms;

    run->fleet = (struct privacy_fleet){
        .terms = {.dimension = read_count(argv[3], 1, CHANGE_LANES_MAX),
                  .epsilon = strtod(argv[4], NULL),
                  .blocks = blocks,
                  .releases = read_count(argv[5], 1, NOISE_RELEASES_MAX),
                  .bound = strtod(argv[6], NULL)},
        .nodes = nodes,
        .group = group,
        .is_training = true};
    privacy_complete_training(&run->fleet);
    run->training = (struct qres_training){
        .norm = 1000 << FRACTION_BITS,
        .coefficients = (uint16_t)terms->dimension,
        .fraction_bits = FRACTION_BITS,
        .change_bits = group != 0 || blocks != 0 ? 8 : 4,
        .momentum = (uint8_t)lround(256 * strtod(argv[7], NULL)),
        .rule = QRES_RULE_CLIPPED,
        .faults = (uint8_t)(nodes >= 10 ? 3 : (nodes - 1) / 3),
        .is_masked = group != 0};
    run->attackers = read_count(argv[8], 0, nodes);
    run->seed = read_count(argv[9], 0, UINT32_MAX);
    run->groups = group != 0 ? (nodes + group - 1) / group : nodes;
    if (group == 0) {
        require(privacy_price(&run->price, terms) == QRES_OK, "invalid budget");
    } else if (terms->epsilon > 0) {
        require(change_lanes_rules(&run->rules, terms, nodes / run->groups) ==
                    QRES_OK,
                "no roster satisfies the budget");
    }
}

int main(int argc, char **argv) {
    static struct run run;

    require(argc == 10 || argc == 11,
            "expected NODES GROUP K EPSILON STEPS BOUND MOMENTUM "
            "ATTACKERS SEED [BLOCKS]");
    configure(&run, argv);
    do {
        memset(run.coefficients, 0, sizeof run.coefficients);
        for (uint32_t step = 0; step < run.fleet.terms.releases; step++) {
            run_step(&run, step == 0);
        }
    } while (run.fleet.terms.blocks != 0 && ungetc(getchar(), stdin) != EOF);
    return 0;
}
