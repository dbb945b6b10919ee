/*
 * cycle_predictor.c: a predictor for `qresd --predictor`, as a shared library.
 *
 * A machine with a fixed cycle, such as a freezer that defrosts every CYCLE
 * samples, makes its sensor jump at the same points of each cycle. The built-in
 * predictor reports every jump as an anomaly. This one expects the jumps of the
 * previous cycle, so that only a new or a missing jump is reported.
 *
 *     cc -shared -fPIC -Iinclude -DCYCLE=1000 examples/cycle_predictor.c \
 *         -o cycle.so
 *     chmod go-w cycle.so
 *     qresd --stdin freezer --predictor freezer:temp=cycle.so
 */
#include <qres/neuron.h>

#ifndef CYCLE
#define CYCLE 1000 /* samples */
#endif

#define JUMP_RATIO 8 /* a jump is larger than so many mean errors */
#define ERROR_MAX  ((uint64_t)1 << 40)

/* Samples are any int64_t, so differences are computed modulo 2^64. */
struct cycle {
    uint64_t last;
    uint64_t spread; /* 16 times the mean error */
    uint64_t jumps[CYCLE];
    unsigned phase;
};

static uint64_t magnitude(uint64_t difference) {
    uint64_t size = difference >> 63 != 0 ? 0 - difference : difference;

    return size < ERROR_MAX ? size : ERROR_MAX;
}

/* The recorder has zeroed the state. */
static void init(void *self, int64_t first, unsigned scale) {
    struct cycle *cycle = self;

    cycle->last = (uint64_t)first;
    cycle->spread = (uint64_t)8 << scale;
}

static int64_t predict(const void *self) {
    const struct cycle *cycle = self;

    return (int64_t)(cycle->last + cycle->jumps[cycle->phase]);
}

static uint64_t spread(const void *self) {
    const struct cycle *cycle = self;

    return cycle->spread;
}

static void learn(void *self, int64_t sample) {
    struct cycle *cycle = self;
    uint64_t step = (uint64_t)sample - cycle->last;
    uint64_t error = magnitude(step - cycle->jumps[cycle->phase]);
    uint64_t limit = JUMP_RATIO * (cycle->spread / 16 + 1);

    cycle->jumps[cycle->phase] = magnitude(step) > limit ? step : 0;
    cycle->spread += (error < limit ? error : limit) - cycle->spread / 16;
    cycle->last = (uint64_t)sample;
    cycle->phase = (cycle->phase + 1) % CYCLE;
}

/* A row without a value: the cycle goes on. */
static void tick(void *self) {
    struct cycle *cycle = self;

    cycle->last += cycle->jumps[cycle->phase];
    cycle->phase = (cycle->phase + 1) % CYCLE;
}

const uint32_t qres_predictor_abi = QRES_NEURON_ABI;
const struct qres_neuron_ops qres_predictor = {
    .name = "cycle",
    .size = sizeof(struct cycle),
    .init = init,
    .predict = predict,
    .spread = spread,
    .learn = learn,
    .tick = tick,
};
