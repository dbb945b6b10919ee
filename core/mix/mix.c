/*
 * mix.c: a sample as a walk of binary decisions, each well informed.
 *
 * Room: mix. Spec: spec/arithmetic.md 6.3, 6.6.
 *
 * Context mixing on numbers. The step from the last sample is told by
 * decisions:
 *
 *     is it 0? - up or down? - at least 2^t? ... - its lower bits
 *
 * Each cuts the set of values that are left in two. Experts say what share of
 * their mass lies on either side (expert.c), a histogram how many past samples
 * did (histogram.h), counters how such decisions went in like contexts; the
 * mixer makes one probability of all (mixer.c), and the range coder takes the
 * bit.
 *
 * Example: a step of -5 is: not 0, down, at least 4, not at least 8, then the
 * bits 0 and 1 below its leading one.
 *
 * Both ends do the same work on the same samples. So decoding costs as much as
 * coding, and all constants of this room are format.
 */
#include "mixing.h"

#include <string.h>

#define NEIGHBOURS 8
#define GROUP_MASK 0x0fffffffu /* a place is a group and 4 bits, in 32 */

/* A side of the sample before: steps of one sign, by their size. */
struct mix_side {
    int down;       /* 1: negative steps */
    unsigned class; /* bit length of the size */
};

/* NOLINTNEXTLINE(bugprone-sizeof-expression): it is as large as that */
_Static_assert(sizeof(struct qres_mix) + CACHE_LINE - 8 <= QRES_MIX_SIZE,
               "memory size, wherever it begins");

/* The last sample enters the histogram. */
static void count_last(struct qres_mix *mix) {
    mix->away = qres_sub64_sat(mix->last, mix->plan.first);
    histogram_add(&mix->histogram, mix->away);
}

struct qres_mix *qres_mix_init(void *memory, const struct qres_mix_plan *plan) {
    size_t beyond = (uintptr_t)memory % CACHE_LINE;
    struct qres_mix *mix =
        (void *)((uint8_t *)memory + (beyond != 0 ? CACHE_LINE - beyond : 0));
    unsigned scale;

    QRES_ASSERT(plan->scale <= QRES_SCALE_MAX && plan->reach <= QRES_SCALE_MAX);
    QRES_ASSERT(plan->references <= QRES_MIX_REFERENCES_MAX);
    QRES_ASSERT(plan->period != 1 && plan->period <= QRES_MIX_PERIOD_MAX);
    mix->plan = *plan;
    mix->shift = qres_line_shift(plan);
    scale = plan->reach - mix->shift;
    mix->unit = ((int32_t)scale - plan->scale) * 256;
    mix->start = plan->scale == 0 ? 1 : plan->scale;
    mix->last = plan->first;
    memset(mix->steps, 0, sizeof mix->steps);
    memset(&mix->histogram, 0, sizeof mix->histogram);
    qres_experts_init(&mix->experts, plan, scale);
    qres_mixer_init(&mix->mixer);
    qres_counters_init(&mix->counters, plan->count);
    count_last(mix);
    return mix;
}

/* The place in the middle of integers last + step - 1 and last + step. */
static int64_t edge_place(const struct qres_mix *mix, int64_t step) {
    if (mix->plan.line == QRES_LINE_INTEGER && mix->shift == 0) {
        int64_t limit = QRES_LINE_MAX;
        int64_t near = step < -limit ? -limit : step > limit ? limit : step;

        return near * 64 - 32;
    }
    return (qres_line_place(mix, qres_add64_sat(step, -1)) +
            qres_line_place(mix, step)) *
           32;
}

/* Experts' evidence for a size that reaches `step`, in what is left. */
static void split(struct qres_mix *mix, const struct mix_side *side,
                  int64_t step) {
    qres_experts_split(&mix->experts, edge_place(mix, step),
                       side->down ? -1 : 1, &mix->interval, mix->mixer.inputs);
}

static void keep_above(struct qres_mix *mix, int above) {
    struct mix_interval *interval = &mix->interval;

    memcpy(above ? interval->low : interval->high, interval->middle,
           sizeof interval->middle);
}

/* As soon as a group is known, for its counters are far. */
static void turn(struct qres_mix *mix, uint32_t group) {
    if (group != mix->counters.group) {
        qres_counters_turn(&mix->counters, group);
    }
}

/*
 * One decision, a member of the group: the bit is coded, or comes from the
 * data; all learn it.
 */
static unsigned decide(struct qres_mix *mix, uint32_t node, uint32_t member,
                       unsigned bit) {
    struct mixer *mixer = &mix->mixer;
    uint32_t common = node < NODE_BITS ? node : NODE_BITS;
    uint32_t first = node < 31 ? node : 31;

    QRES_ASSERT(node < NODE_COUNT && member < 16);
    qres_counters_predict(&mix->counters, member,
                          mixer->inputs + EXPERT_COUNT + 2);
    mixer->sets[0] = (uint16_t)node;
    mixer->sets[1] = (uint16_t)(SETS_SPREAD + common * (SPREAD_CLASSES / 2) +
                                mix->spread / 2);
    mixer->sets[2] = (uint16_t)(SETS_TREND + common * 4 + mix->trend);
    mixer->final = mixer->last[node < 255 ? node : 255];
    mixer->knots[0] = mixer->refine[0][first * SPREAD_CLASSES + mix->spread];
    mixer->knots[1] =
        mixer->refine[1][mix_hash((uint32_t)mix->last, node) % REFINE_CONTEXTS];
    qres_mixer_predict(mixer);
    if (mix->out != NULL) {
        qres_range_put_fine(mix->out, mixer->probability, bit);
    } else {
        bit = qres_range_get_fine(mix->in, mixer->probability);
    }
    qres_mixer_learn(mixer, bit);
    qres_counters_learn(&mix->counters, bit);
    return bit;
}

/* ---- what the histogram says ------------------------------------------ */

/* Samples below last + step. */
static uint32_t count_below(const struct qres_mix *mix, int64_t step) {
    return histogram_below(&mix->histogram, qres_add64_sat(mix->away, step));
}

/* log2 of (a + 1/60) to (b + 1/60), counts of samples. */
static int16_t weigh_counts(uint32_t a, uint32_t b) {
    return (int16_t)logistic_weigh((uint64_t)a * 60 + 1, (uint64_t)b * 60 + 1);
}

static void count_zero(struct qres_mix *mix) {
    int16_t *inputs = mix->mixer.inputs + EXPERT_COUNT;
    uint32_t low = count_below(mix, 0);
    uint32_t here = count_below(mix, 1) - low;
    uint32_t near =
        count_below(mix, 1 + NEIGHBOURS) - count_below(mix, -NEIGHBOURS) - here;

    inputs[0] = (int16_t)evidence_limit(
        logistic_log((uint64_t)here * 120 + 1) -
        logistic_log((uint64_t)near * 120 + 16) + 4 * 256);
    inputs[1] = (int16_t)logistic_weigh(
        (uint64_t)here * 1200 + 1,
        (uint64_t)(mix->histogram.total - here) * 1200 + 50);
}

static void count_sign(struct qres_mix *mix) {
    int16_t *inputs = mix->mixer.inputs + EXPERT_COUNT;
    uint32_t below = count_below(mix, 0);
    uint32_t above = count_below(mix, 1);

    inputs[0] = weigh_counts(count_below(mix, 1 + NEIGHBOURS) - above,
                             below - count_below(mix, -NEIGHBOURS));
    inputs[1] = weigh_counts(mix->histogram.total - above, below);
}

/* The lowest step of at least `size`, or the one above those, if down. */
static int64_t size_edge(const struct mix_side *side, uint64_t size) {
    if (side->down) {
        return qres_int64(1 - size);
    }
    return size > INT64_MAX ? INT64_MAX : (int64_t)size;
}

/*
 * Samples by their size on a side: from a up to b against those from b up to c
 * or, in the second input, against all from b on.
 */
static void count_sizes(struct qres_mix *mix, const struct mix_side *side,
                        uint64_t a, uint64_t b, uint64_t c) {
    int16_t *inputs = mix->mixer.inputs + EXPERT_COUNT;
    uint32_t from = count_below(mix, size_edge(side, a));
    uint32_t middle = count_below(mix, size_edge(side, b));
    uint32_t to = count_below(mix, size_edge(side, c));
    uint32_t near = side->down ? from - middle : middle - from;

    inputs[0] = weigh_counts(side->down ? middle - to : to - middle, near);
    inputs[1] =
        weigh_counts(side->down ? middle : mix->histogram.total - middle, near);
}

/* ---- the walk --------------------------------------------------------- */

/* Whether the size is 2^t or more. */
static unsigned decide_class(struct qres_mix *mix, const struct mix_side *side,
                             unsigned t, uint64_t size) {
    unsigned down = (unsigned)side->down;
    uint64_t middle = (uint64_t)1 << t;
    uint64_t next = t < 63 ? 2 * middle : UINT64_MAX;
    unsigned bit;

    turn(mix, t / 7);
    count_sizes(mix, side, middle / 2, middle, next);
    split(mix, side, size_edge(side, middle));
    bit = decide(mix, NODE_CLASS + 2 * t + down, 2 + 2 * (t % 7) + down,
                 size >= middle);
    keep_above(mix, side->down ? !bit : bit != 0);
    return bit;
}

static void walk_class(struct qres_mix *mix, struct mix_side *side,
                       uint64_t size) {
    unsigned t = mix->start;

    if (decide_class(mix, side, t, size)) {
        t++;
        while (t < 64 && decide_class(mix, side, t, size)) {
            t++;
        }
        side->class = t;
        return;
    }
    while (t > 1 && !decide_class(mix, side, t - 1, size)) {
        t--;
    }
    side->class = t;
    QRES_ASSERT(side->class >= 1);
}

/* The bits under the leading one of the size; the last `raw` as they are. */
static uint64_t walk_bits(struct qres_mix *mix, const struct mix_side *side,
                          uint64_t size) {
    int16_t *inputs = mix->mixer.inputs + EXPERT_COUNT;
    unsigned down = (unsigned)side->down;
    unsigned left = side->class - 1;
    unsigned class =
        side->class < NODE_CLASSES ? side->class : NODE_CLASSES - 1;
    uint64_t low = (uint64_t)1 << left;
    uint32_t path = 1;
    uint32_t root = 1; /* the path three bits up, at most */

    for (unsigned depth = 0; left > mix->plan.raw; depth++) {
        uint64_t half = (uint64_t)1 << --left;
        uint32_t place = path < 8 ? path : 8 + (depth < 15 ? depth : 15);
        unsigned bit;

        turn(mix, (root * 64 + side->class + 16) & GROUP_MASK);
        count_sizes(mix, side, low, low + half, low + 2 * half - 1);
        inputs[1] = 0;
        split(mix, side, size_edge(side, low + half));
        bit = decide(mix, NODE_BITS + 2 * (class * NODE_DEPTHS + place) + down,
                     8 * down + (1u << depth % 3) +
                         (path & ((1u << depth % 3) - 1)),
                     (unsigned)(size >> left & 1));
        keep_above(mix, side->down ? !bit : bit != 0);
        low += bit != 0 ? half : 0;
        path = 2 * path + bit;
        root = depth % 3 == 2 ? path : root;
    }
    if (mix->out != NULL) {
        qres_range_put_bits(mix->out, size, left);
        return size;
    }
    return low | qres_range_get_bits(mix->in, left);
}

/* Evidence for a step of zero; the intervals above and below are kept. */
static void weigh_zero(struct qres_mix *mix) {
    int64_t ends[2] = {edge_place(mix, 0), edge_place(mix, 1)};

    count_zero(mix);
    qres_experts_zero(&mix->experts, ends, &mix->interval, mix->mixer.inputs);
}

static void weigh_sign(struct qres_mix *mix) {
    count_sign(mix);
    qres_experts_sign(&mix->experts, &mix->interval, mix->mixer.inputs);
}

/* Leaves the interval on one side of zero. */
static void keep_side(struct qres_mix *mix, int down) {
    struct mix_interval *interval = &mix->interval;

    for (unsigned i = 0; i < EXPERT_LANES; i++) {
        if (down) {
            interval->high[i] = interval->low[i];
            interval->low[i] = MASS_ALL;
        } else {
            interval->low[i] = interval->high[i];
            interval->high[i] = 0;
        }
    }
}

static int64_t walk(struct qres_mix *mix, int64_t step) {
    uint64_t size = qres_abs64(step);
    struct mix_side side = {0};

    weigh_zero(mix);
    if (decide(mix, NODE_ZERO, 0, step == 0)) {
        return 0;
    }
    weigh_sign(mix);
    side.down = !decide(mix, NODE_SIGN, 1, step > 0);
    keep_side(mix, side.down);
    walk_class(mix, &side, size);
    /* class 64 is -2^63 alone */
    size = side.class < 64 ? walk_bits(mix, &side, size) : (uint64_t)1 << 63;
    return qres_int64(side.down ? 0 - size : size);
}

/* ---- contexts --------------------------------------------------------- */

/* Signed logarithm, four classes an octave. */
static uint32_t octaves(int64_t x) {
    uint64_t size = qres_abs64(x);
    unsigned length = qres_bit_length64(size);

    if (length > 2) {
        size = 4 * (length - 1) + (size >> (length - 3) & 3);
    }
    return (uint32_t)(2 * size + (x < 0));
}

static void set_contexts(struct qres_mix *mix, unsigned best) {
    const struct mix_experts *experts = &mix->experts;
    uint32_t *contexts = mix->counters.contexts;
    uint32_t one = octaves(mix->steps[0]);
    uint32_t two = octaves(mix->steps[1]);
    uint32_t step = (uint32_t)mix->steps[0];
    uint32_t last = (uint32_t)mix->last;
    unsigned shift = mix->unit > 0 ? 3 + (unsigned)mix->unit / 256 : 3;
    int32_t spread = logistic_log(qres_experts_spread(experts, best));
    uint64_t slow = experts->slow[best];
    uint64_t fast = experts->fast[best];

    QRES_ASSERT(best < EXPERT_COUNT);
    spread = qres_asr32(spread - 768 - mix->unit + 64, 7);
    mix->spread = spread < 0                    ? 0
                  : spread > SPREAD_CLASSES - 1 ? SPREAD_CLASSES - 1
                                                : (unsigned)spread;
    mix->trend = fast < slow / 2   ? 0
                 : fast < slow     ? 1
                 : fast / 2 < slow ? 2
                                   : 3;
    contexts[0] = mix->spread;
    contexts[1] = mix_hash(one, two + 64);
    contexts[2] = mix_hash(step, 8);
    contexts[3] = mix_hash(last, step * 31 + 7);
    contexts[4] =
        mix_hash(octaves(qres_asr64(experts->ahead[EXPERT_MEAN], shift)) + 100,
                 mix->spread / 2);
    contexts[5] = mix->plan.references == 0
                      ? mix_hash(last, 5)
                      : mix_hash(octaves(experts->signals[0][0]),
                                 mix->plan.references > 1
                                     ? octaves(experts->signals[0][1]) + 99
                                     : 5);
    contexts[6] = mix_hash(one * 1024 + two, octaves(mix->steps[2]) + 3);
    contexts[7] = 0;
    if (experts->period != 0) {
        contexts[7] = mix_hash(octaves(qres_experts_season(experts, 0)),
                               experts->age % experts->period);
    }
    qres_counters_turn(&mix->counters, mix->start / 7);
}

static int64_t code(struct qres_mix *mix, const int16_t *signals,
                    int64_t step) {
    set_contexts(mix, qres_experts_predict(&mix->experts, signals,
                                           mix->plan.references));
    step = walk(mix, step);
    qres_experts_learn(&mix->experts, qres_line_place(mix, step));
    mix->steps[2] = mix->steps[1];
    mix->steps[1] = mix->steps[0];
    mix->steps[0] = step;
    mix->last = qres_add64_wrap(mix->last, step);
    count_last(mix);
    return mix->last;
}

void qres_mix_encode(struct qres_mix *mix, const int16_t *signals,
                     int64_t sample, struct qres_range_encoder *out) {
    mix->out = out;
    mix->in = NULL;
    (void)code(mix, signals, qres_sub64_wrap(sample, mix->last));
}

int64_t qres_mix_decode(struct qres_mix *mix, const int16_t *signals,
                        struct qres_range_decoder *in) {
    mix->out = NULL;
    mix->in = in;
    return code(mix, signals, 0);
}
