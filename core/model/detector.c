/*
 * detector.c: the regime of a stream, by what its own calm was like.
 *
 * Room: model. Spec: spec/arithmetic.md 7.6.
 *
 * Six gauges are near 0 while a stream is what it was. Two are the surprise of
 * the last samples and its rise; four are cumulated sums,
 *
 *     S = max(S + deviation - allowance, 0)
 *
 * which stay near 0 under noise and grow without end under a small but lasting
 * shift (CUSUM; Page, Continuous Inspection Schemes, 1954). A gauge alarms
 * above a threshold that it learned in calm, so that nothing is tuned to a
 * sensor.
 *
 * The constants are specified, for all nodes are to judge alike; no file
 * depends on them.
 */
#include "qres/regime.h"

#include <string.h>

#define REACH       ((int64_t)1 << 40) /* of a deviation, shifted */
#define WIDTH_BITS  16                 /* fraction of width and error */
#define MEAN_MIN    (1u << (WIDTH_BITS - 4))
#define Z_MAX       128     /* a deviation counts as 8 means at most */
#define ALLOWANCE   8       /* half a mean */
#define VALUE_MAX   1000000 /* of a cumulated gauge */
#define MEAN_BITS   9       /* of a gauge's mean: Q9, and its window */
#define PLACE_BITS  10      /* window of place and width in calm */
#define YOUNG       64      /* calm samples before outliers are cut */
#define STEADY      2       /* width / error of a stream that has a level */
#define ALARM_MAX   (1u << 24)
#define QUIET_PRE   16 /* samples without a cause: back to calm */
#define QUIET_STORM 32
#define LONG        256 /* samples of a storm that is the new state */
#define ADAPT_MIN   128
#define ADAPT_MAX   512

#if defined(__GNUC__) && UINTPTR_MAX > UINT32_MAX
#define UNROLL_GAUGES _Pragma("GCC unroll 6")
#else
#define UNROLL_GAUGES
#endif

/* Threshold = mean + factor / 8 of (largest - mean). */
static const uint8_t factors[2][QRES_GAUGE_COUNT] = {
    {11, 11, 16, 16, 14, 14}, /* prestorm */
    {13, 13, 18, 18, 16, 16}, /* storm */
};

static const struct qres_policy policies[QRES_REGIME_COUNT] = {
    {"calm", 0, 1, 3600, 0},
    {"prestorm", 0, 0, 600, 0},
    {"storm", 1, 0, 60, 50},
    {"adapting", 0, 0, 600, 0},
};

const struct qres_policy *qres_regime_policy(enum qres_regime regime) {
    QRES_ASSERT((unsigned)regime < QRES_REGIME_COUNT);
    return &policies[regime];
}

void qres_detector_init(struct qres_detector *detector, unsigned shift,
                        unsigned kinds) {
    QRES_ASSERT(shift <= QRES_SHIFT_MAX && kinds <= QRES_GAUGES_ALL);
    memset(detector, 0, sizeof *detector);
    detector->shift = (uint8_t)shift;
    detector->kinds = kinds != 0 ? kinds : QRES_GAUGES_ALL;
}

/* With one branch, because few values are outside. */
static int64_t clamp(int64_t x, int64_t low, int64_t high) {
    if ((uint64_t)x - (uint64_t)low <= (uint64_t)(high - low)) {
        return x;
    }
    return x < low ? low : high;
}

/* ---- gauges ------------------------------------------------------------- */

/* n / d, d > 0, towards zero, within -Z_MAX..Z_MAX. */
static inline int32_t ratio(int64_t n, uint64_t d) {
    QRES_ASSERT(d != 0 && d <= INT64_MAX);
    /* Many processors divide 32 bits several times faster. */
    return (int32_t)clamp(n >= INT32_MIN && n <= INT32_MAX && d <= INT32_MAX
                              ? (int32_t)n / (int32_t)d
                              : n / (int64_t)d,
                          -Z_MAX, Z_MAX);
}

/* sixteenths of the mean |error|: 12 errors of the mean make a spread. */
static int64_t error_ratio(int64_t error, uint64_t spread) {
    if (qres_abs64(error) >= spread) {
        return error < 0 ? -Z_MAX : error > 0 ? Z_MAX : 0;
    }
    while (spread >> 48 != 0) {
        spread >>= 8;
        error = qres_asr64(error, 8);
    }
    return ratio(192 * error, spread);
}

static uint32_t cumulate(uint32_t value, int64_t z) {
    int32_t sum = (int32_t)(value + z - ALLOWANCE);

    sum = sum < VALUE_MAX ? sum : VALUE_MAX;
    return (uint32_t)(sum > 0 ? sum : 0);
}

static void take_surprise(struct qres_detector *detector, uint32_t bits) {
    uint32_t *recent = detector->recent;

    if (!detector->begun) {
        recent[0] = recent[1] = recent[2] = bits;
        detector->surprise = bits << 4;
    }
    recent[3] = recent[2];
    recent[2] = recent[1];
    recent[1] = recent[0];
    recent[0] = bits;
    detector->surprise += bits - (detector->surprise >> 4);
    detector->gauges[QRES_GAUGE_LEVEL].value =
        recent[0] + recent[1] + recent[2];
    /* The sums of three differ by their ends. */
    detector->gauges[QRES_GAUGE_RISE].value =
        bits - (bits < recent[3] ? bits : recent[3]);
}

static void take_deviations(struct qres_detector *detector, int64_t deviation,
                            int64_t error, uint64_t spread) {
    struct qres_gauge *gauges = detector->gauges;
    int64_t z = ratio(deviation * (1 << (WIDTH_BITS + 4)), detector->width);
    int64_t ahead = error_ratio(error, spread);

    gauges[QRES_GAUGE_ABOVE].value =
        cumulate(gauges[QRES_GAUGE_ABOVE].value, z);
    gauges[QRES_GAUGE_BELOW].value =
        cumulate(gauges[QRES_GAUGE_BELOW].value, -z);
    gauges[QRES_GAUGE_FASTER].value =
        cumulate(gauges[QRES_GAUGE_FASTER].value, ahead);
    gauges[QRES_GAUGE_SLOWER].value =
        cumulate(gauges[QRES_GAUGE_SLOWER].value, -ahead);
}

uint32_t qres_gauge_threshold(const struct qres_gauge *gauge,
                              enum qres_gauge_kind kind,
                              enum qres_regime regime) {
    uint32_t factor = factors[regime == QRES_REGIME_STORM][kind];
    uint32_t mean = gauge->mean >> MEAN_BITS;
    uint32_t largest = mean;

    QRES_ASSERT(kind < QRES_GAUGE_COUNT);
    for (unsigned i = 0; i < QRES_GAUGE_BLOCKS; i++) {
        largest = gauge->maxima[i] > largest ? gauge->maxima[i] : largest;
    }
    return mean + (factor * (largest - mean) >> 3) + 1;
}

/* The gauges that may alarm now. */
static unsigned kinds_in_use(const struct qres_detector *detector) {
    unsigned kinds = detector->kinds;

    if (detector->calm < QRES_DETECTOR_ARM) {
        return 0;
    }
    if (detector->width > STEADY * detector->error) {
        /* A stream that wanders has no level to leave. */
        kinds &= ~(1u << QRES_GAUGE_ABOVE | 1u << QRES_GAUGE_BELOW);
    }
    return kinds;
}

/* Whether one is over its threshold; notes which. */
static inline int is_over(struct qres_detector *detector,
                          enum qres_regime regime) {
    unsigned kinds = kinds_in_use(detector);

    UNROLL_GAUGES
    for (unsigned i = 0; i < QRES_GAUGE_COUNT; i++) {
        const struct qres_gauge *gauge = &detector->gauges[i];

        /* The threshold exceeds every maximum, so one decides most samples. */
        if ((kinds >> i & 1) != 0 &&
            gauge->value > gauge->maxima[QRES_GAUGE_BLOCKS - 1] &&
            gauge->value >
                qres_gauge_threshold(gauge, (enum qres_gauge_kind)i, regime)) {
            if (detector->regime == QRES_REGIME_CALM) {
                detector->cause = (uint8_t)i;
            }
            return 1;
        }
    }
    return 0;
}

uint32_t qres_detector_alarm(const struct qres_detector *detector) {
    unsigned kinds = kinds_in_use(detector);
    uint32_t most = 0;

    for (unsigned i = 0; i < QRES_GAUGE_COUNT; i++) {
        const struct qres_gauge *gauge = &detector->gauges[i];
        uint32_t threshold = qres_gauge_threshold(
            gauge, (enum qres_gauge_kind)i, QRES_REGIME_PRESTORM);
        /* Values are up to 10^6, thresholds at least 1. */
        uint32_t part = gauge->value * 256 / threshold;

        if ((kinds >> i & 1) != 0 && part > most) {
            most = part;
        }
    }
    return most < ALARM_MAX ? most : ALARM_MAX;
}

/* ---- what calm is ------------------------------------------------------- */

/* The window of a mean over `count` samples so far, at most 2^max. */
static unsigned window(uint32_t count, unsigned max) {
    unsigned bits = 31 - qres_clz32(count | 8);

    return bits < max ? bits : max;
}

/* Moves a mean towards `size`, which is cut to 8 means. */
static inline void approach(uint64_t *mean, uint64_t size, int is_cut,
                            unsigned n) {
    if (is_cut && size > 8 * *mean) {
        size = 8 * *mean;
    }
    *mean = (uint64_t)((int64_t)*mean +
                       qres_asr64((int64_t)size - (int64_t)*mean, n));
    /* A sixteenth of a unit, so that all may be divided by it. */
    *mean = *mean > MEAN_MIN ? *mean : MEAN_MIN;
}

static void learn_place(struct qres_detector *detector, int64_t deviation) {
    unsigned n = window(detector->seen, PLACE_BITS);
    int is_cut = detector->regime == QRES_REGIME_CALM && detector->seen > YOUNG;
    int64_t cut = (int64_t)(detector->width >> (WIDTH_BITS - 2)) + 1;
    int64_t pull = is_cut ? clamp(deviation, -cut, cut) : deviation;

    pull = detector->rest + qres_asr64(pull * 65536, n);
    detector->place = qres_add64_wrap(
        detector->place,
        qres_int64((uint64_t)qres_asr64(pull, 16) << detector->shift));
    detector->rest = pull & 65535;
    approach(&detector->width, qres_abs64(deviation) << WIDTH_BITS, is_cut, n);
    detector->seen += detector->seen != UINT32_MAX;
}

static void learn_gauges(struct qres_detector *detector) {
    unsigned n = window(detector->calm, MEAN_BITS);

    detector->calm = detector->calm != UINT32_MAX ? detector->calm + 1
                                                  : 0u - QRES_GAUGE_BLOCK;
    UNROLL_GAUGES
    for (unsigned i = 0; i < QRES_GAUGE_COUNT; i++) {
        struct qres_gauge *gauge = &detector->gauges[i];
        uint32_t *now = &gauge->maxima[QRES_GAUGE_BLOCKS + 1];
        int64_t away = ((int64_t)gauge->value << MEAN_BITS) - gauge->mean;

        gauge->mean = (uint32_t)(gauge->mean + qres_asr64(away, n));
        *now = gauge->value > *now ? gauge->value : *now;
    }
    if (detector->calm % QRES_GAUGE_BLOCK != 0) {
        return;
    }
    for (unsigned i = 0; i < QRES_GAUGE_COUNT; i++) {
        struct qres_gauge *gauge = &detector->gauges[i];

        /* The last block waits: a slow rise must not raise its threshold. */
        memmove(gauge->maxima, gauge->maxima + 1,
                (QRES_GAUGE_BLOCKS + 1) * sizeof *gauge->maxima);
        /* How the first block begins says nothing. */
        gauge->maxima[QRES_GAUGE_BLOCKS] =
            detector->calm == QRES_GAUGE_BLOCK
                ? 0
                : gauge->maxima[QRES_GAUGE_BLOCKS];
        gauge->maxima[QRES_GAUGE_BLOCKS + 1] = 0;
    }
}

/* ---- regimes ------------------------------------------------------------ */

/* Within a tenth of the calm mean: 3 x surprise against the level's. */
static int is_as_calm(const struct qres_detector *detector) {
    uint64_t calm = detector->gauges[QRES_GAUGE_LEVEL].mean; /* 3 x, Q17 */
    uint64_t now = (uint64_t)3 * detector->surprise << 5;    /* 3 x, Q17 */

    return 10 * now <= 11 * calm;
}

static enum qres_regime next_regime(struct qres_detector *detector) {
    int alarm = is_over(detector, QRES_REGIME_PRESTORM);
    int storm = alarm && is_over(detector, QRES_REGIME_STORM);
    enum qres_regime regime = (enum qres_regime)detector->regime;

    detector->quiet = alarm ? 0 : detector->quiet + 1;
    switch (regime) {
    case QRES_REGIME_CALM:
        return storm   ? QRES_REGIME_STORM
               : alarm ? QRES_REGIME_PRESTORM
                       : regime;
    case QRES_REGIME_PRESTORM:
        return storm                          ? QRES_REGIME_STORM
               : detector->quiet >= QUIET_PRE ? QRES_REGIME_CALM
               : detector->age >= LONG        ? QRES_REGIME_ADAPTING
                                              : regime;
    case QRES_REGIME_STORM:
        return detector->quiet >= QUIET_STORM || detector->age >= LONG
                   ? QRES_REGIME_ADAPTING
                   : regime;
    case QRES_REGIME_ADAPTING:
    case QRES_REGIME_COUNT:
        break;
    }
    return (detector->age >= ADAPT_MIN && is_as_calm(detector)) ||
                   detector->age >= ADAPT_MAX
               ? QRES_REGIME_CALM
               : regime;
}

static void enter(struct qres_detector *detector, enum qres_regime regime,
                  int64_t sample) {
    int is_after = detector->regime == QRES_REGIME_ADAPTING;

    if (regime == QRES_REGIME_ADAPTING || is_after) {
        for (unsigned i = QRES_GAUGE_ABOVE; i < QRES_GAUGE_COUNT; i++) {
            detector->gauges[i].value = 0;
        }
    }
    if (regime == QRES_REGIME_ADAPTING) {
        detector->place = sample;
        detector->rest = 0;
        detector->seen = 0;
    } else if (is_after && !is_as_calm(detector)) {
        /* It will not be as it was: calm is learned from the start. */
        detector->calm = 0;
        memset(detector->gauges, 0, sizeof detector->gauges);
    }
    detector->regime = (uint8_t)regime;
    detector->age = 0;
    detector->quiet = 0;
}

enum qres_regime qres_detector_step(struct qres_detector *detector,
                                    int64_t sample, int64_t error,
                                    uint64_t spread) {
    int64_t deviation;
    enum qres_regime regime;

    take_surprise(detector, qres_surprise_bits(error, spread));
    if (!detector->begun) {
        detector->begun = 1;
        detector->place = sample;
        detector->width = detector->error = (uint64_t)1 << WIDTH_BITS;
    }
    deviation = clamp(
        qres_asr64(qres_sub64_wrap(sample, detector->place), detector->shift),
        -REACH, REACH);
    take_deviations(detector, deviation, error, spread);
    regime = next_regime(detector);
    if (regime != (enum qres_regime)detector->regime) {
        enter(detector, regime, sample);
        deviation = regime == QRES_REGIME_ADAPTING ? 0 : deviation;
    }
    detector->age += detector->age != UINT32_MAX;
    if (regime == QRES_REGIME_CALM || regime == QRES_REGIME_ADAPTING) {
        learn_place(detector, deviation);
    }
    if (regime == QRES_REGIME_CALM) {
        uint64_t size = (uint64_t)clamp(
            qres_asr64(qres_int64(qres_abs64(error) & INT64_MAX),
                       detector->shift),
            0, REACH);

        approach(&detector->error, size << WIDTH_BITS, detector->calm > YOUNG,
                 window(detector->calm, PLACE_BITS));
        learn_gauges(detector);
    }
    return regime;
}
