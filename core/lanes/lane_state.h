/*
 * lane_state.h: what the parts of a run in lanes share.
 *
 * Room: lanes. Spec: spec/format.md 5.14.
 *
 * All arrays of a run are [step][lane]: lane l holds the integers l * steps ..
 * l * steps + steps - 1, and what one step does to all lanes lies together.
 */
#ifndef QRES_LANE_STATE_H
#define QRES_LANE_STATE_H

#include "qres/lanes.h"

/* 0: the portable form, for tests. */
#ifndef LANES_VECTORS
#define LANES_VECTORS 1
#endif

#define LANES_MAX        32
#define LANES_GROUP      8 /* lanes that share words, in order */
#define LANES_CELLS      (QRES_LANES_ROWS_MAX + LANES_MAX)
#define LANES_LAGS       8
#define LANES_INPUTS     (LANES_LAGS + 2 * QRES_TAP_COUNT_MAX)
#define LANES_INPUT      8191 /* inputs are -8191..8191 */
#define LANES_SLOTS      16384
#define LANES_LEAPS      (QRES_LANES_ROWS_MAX / LANES_LEAP_RUN)
#define LANES_LEAP_RUN   32 /* integers for each leap, at least */
#define LANES_TOKENS     256
#define LANES_REGULAR    128 /* tokens from here on are favourites */
#define LANES_FAVOURITES (LANES_TOKENS - LANES_REGULAR)
#define LANES_CONTEXTS   16
#define LANES_OCTAVES    26 /* 0..25, of the sum of both means */
#define LANES_WEIGHT     13 /* fraction bits of weights */
#define LANES_COARSE     4  /* of them that a page leaves out */
#define LANES_SIZE_MAX   ((uint32_t)1 << 19)

/* Of an error, where predictors are compared. */
#define LANES_ERROR_MAX ((1 << 24) - 2)

#define LANES_FIT_ROWS 2048 /* by which weights are fitted */

#define LANES_STATE_LEAST ((uint32_t)1 << 16) /* of the entropy coder */

#define LANES_SPARE_SLOTS 32 /* that filling a table may overwrite */

enum lanes_predictor {
    LANES_CENTER, /* one number for all */
    LANES_LAST,
    LANES_LINE,
    LANES_ADAPTIVE /* a neuron a lane */
};

/* What a page says of how it is coded. */
struct lanes_plan {
    uint8_t lane_bits; /* 8 << lane_bits lanes */
    uint8_t predictor;
    uint8_t is_wide;   /* integers do not fit 32 bits */
    uint8_t slot_bits; /* 9..12 */
    uint8_t contexts;  /* 1..LANES_CONTEXTS */
    uint8_t lowest;    /* octave of the first */
    uint8_t mantissa;  /* bits of a token behind its octave */
    uint8_t cut;       /* low bits that go as they are */
    uint8_t spread;    /* octave of both means at the start */
    uint8_t rate;      /* 0: weights stay, else they move by inputs / 2^rate */
    int16_t up;        /* own inputs are differences times 2^up */
    uint8_t reference_up[QRES_TAP_COUNT_MAX];
    uint8_t references;            /* 0, or all of the run */
    uint32_t center;               /* 0 but for LANES_CENTER */
    int16_t weights[LANES_INPUTS]; /* 2^13 is 1 */
};

/* What a page of a curve says beside: how floats are predicted. */
struct lanes_curve {
    int32_t coefficients[QRES_ORDER_MAX]; /* in units of 2^-shift */
    uint8_t top;                          /* the largest exponent field */
    uint8_t order;                        /* 1..QRES_ORDER_MAX */
    uint8_t shift;                        /* 1..32 */
};

/* Where neighbours are more than 2^31 apart: the part above 32 bits. */
struct lanes_leap {
    uint32_t index;
    int32_t high;
};

/* Octave of means: a context. */
struct lanes_means {
    int32_t slow[LANES_MAX]; /* of 16 values */
    int32_t fast[LANES_MAX]; /* of 2 */
};

/* Words to come, for the steps from `step` on; one may begin up to `end`. */
struct lanes_words {
    const uint8_t *next;
    const uint8_t *end;
    size_t step;
};

/* The first arrays begin on cache lines if the structure does. */
struct lanes {
    uint32_t cells[LANES_CELLS]; /* integers, low 32 bits */
    /* Decoders keep a table with pointers here first. */
    _Alignas(8) int16_t references[QRES_TAP_COUNT_MAX][LANES_CELLS];
    struct qres_squares squares; /* encoders only */
    /* Of a context and a slot: frequency, then from bit 12 on slot - first slot
     * and from bit 24 on the label of the token. Aligned to 8, and memory for
     * others before there are slots and after. */
    uint32_t slots[LANES_SLOTS + LANES_SPARE_SLOTS];
    struct lanes_plan plan;
    struct lanes_curve curve;
    size_t steps;
    unsigned width; /* lanes */
    uint32_t favourites[LANES_FAVOURITES];
    unsigned favourite_count;
    struct lanes_means means;
    uint64_t highs[LANES_MAX]; /* of the lanes' first integers */
    int64_t firsts[LANES_MAX];
    uint16_t lows[LANES_MAX];
    uint32_t states[LANES_MAX]; /* of the entropy coder */
    struct lanes_leap leaps[LANES_LEAPS];
    unsigned leap_count;
    /* Encoders only. */
    uint32_t residuals[LANES_CELLS];
    uint16_t codes[LANES_CELLS]; /* lanes_code of each */
    uint32_t counts[LANES_OCTAVES][LANES_TOKENS];
    uint32_t sums[LANES_TOKENS]; /* of two octaves */
    uint16_t frequencies[LANES_CONTEXTS][LANES_TOKENS];
    uint8_t rests[LANES_CONTEXTS]; /* the token that takes what is left */
    uint8_t is_brief;              /* search less */
    unsigned token_end;            /* no token from here on occurs */
    size_t estimate;               /* bytes of the tables and the residuals */
};
_Static_assert(sizeof(struct lanes) / 8 <= QRES_LANES_SIZE / 8, "work size");

static inline int64_t lanes_low_part(int64_t x) {
    return qres_int32((uint32_t)(uint64_t)x);
}

/* The largest input that stays one when it is shifted up. */
static inline int32_t lanes_input_most(unsigned up) {
    return (int32_t)((uint32_t)LANES_INPUT >> up);
}

/* A weight behind a step: it moves by +-input / 2^rate, rounded half up. */
static inline int16_t lanes_adapt(int16_t weight, int32_t input, int32_t half,
                                  unsigned rate) {
    int32_t x = weight + qres_asr32(input + half, rate);

    return (int16_t)(x > INT16_MAX ? INT16_MAX : x < INT16_MIN ? INT16_MIN : x);
}

/*
 * log2(x) in units of 2^-8, straight between powers of two; 1 <= x < 2^24. It
 * is the head of x as a binary32, which is how vectors find it.
 */
static inline uint32_t lanes_log(uint32_t x) {
    unsigned octave = qres_bit_length64(x) - 1;

    return (octave << 8) + ((x << 8 >> octave) & 255);
}

static inline uint32_t lanes_zigzag(uint32_t x) {
    return x << 1 ^ (0u - (x >> 31));
}

static inline uint32_t lanes_unzigzag(uint32_t z) {
    return z >> 1 ^ (0u - (z & 1u));
}

static inline void lanes_means_init(struct lanes_means *means,
                                    const struct lanes_plan *plan) {
    for (unsigned l = 0; l < LANES_MAX; l++) {
        means->slow[l] = (int32_t)1 << plan->spread;
        means->fast[l] = (int32_t)1 << plan->spread;
    }
}

static inline unsigned lanes_octave(const struct lanes_means *means,
                                    unsigned l) {
    return qres_bit_length64((uint32_t)(means->slow[l] + means->fast[l]));
}

static inline void lanes_means_learn(struct lanes_means *means, unsigned l,
                                     uint32_t value) {
    int32_t size =
        (int32_t)(16 * (value < LANES_SIZE_MAX ? value : LANES_SIZE_MAX));

    means->slow[l] += qres_asr32(size - means->slow[l], 4);
    means->fast[l] += qres_asr32(size - means->fast[l], 1);
}

static inline unsigned lanes_context(const struct lanes_plan *plan,
                                     unsigned octave) {
    unsigned context = octave > plan->lowest ? octave - plan->lowest : 0;

    return context < plan->contexts ? context : plan->contexts - 1u;
}

/* Raw bits behind a regular token. */
static inline unsigned lanes_raw_bits(unsigned token, unsigned mantissa) {
    unsigned octave = token >> mantissa;

    return octave > 1 ? octave - 1 : 0;
}

/*
 * Decoders find what a token means by a label: its raw bits and from bit 3 down
 * what stands before them, if it fits. Favourites leave no room for that.
 */
static inline int lanes_is_split(const struct lanes *lanes) {
    return lanes->favourite_count == 0 && lanes->plan.mantissa <= 2;
}

static inline uint32_t lanes_label(const struct lanes *lanes, unsigned token) {
    unsigned raw = lanes_raw_bits(token, lanes->plan.mantissa);

    return lanes_is_split(lanes)
               ? raw << 3 | (token - (raw << lanes->plan.mantissa))
               : token;
}

/* The next token in a table whose regular tokens stop before `end`. */
static inline unsigned lanes_next_token(unsigned token, unsigned end) {
    return token + 1 == end ? LANES_REGULAR : token + 1;
}

/* Smallest value of a regular token. */
static inline uint32_t lanes_token_least(unsigned token, unsigned mantissa) {
    unsigned raw = lanes_raw_bits(token, mantissa);

    return (uint32_t)(token - (raw << mantissa)) << raw;
}

static inline unsigned lanes_token(uint32_t value, unsigned mantissa) {
    unsigned length = qres_bit_length64(value);
    unsigned raw = length > mantissa + 1 ? length - mantissa - 1 : 0;

    return (raw << mantissa) + (unsigned)(value >> raw);
}

/*
 * A token and the octave of the means before it, for encoders: the place of
 * their count.
 */
static inline uint16_t lanes_code(unsigned octave, unsigned token) {
    return (uint16_t)(octave * LANES_TOKENS + token);
}

/* Words of a lane that its low bits take. */
static inline size_t lanes_plane_words(const struct lanes *lanes) {
    return ((lanes->steps - 1) * lanes->plan.cut + 31) / 32;
}

/* Steps that all of eight lanes have; the last lane may be shorter. */
static inline size_t lanes_common_steps(const struct lanes *lanes, size_t first,
                                        size_t count) {
    size_t last = (first + LANES_GROUP - 1) * lanes->steps;
    size_t left = count > last ? count - last : 0;

    return left < lanes->steps ? left : lanes->steps;
}

static inline unsigned lanes_hash(uint32_t value, unsigned bits) {
    return value * (uint32_t)2654435769u >> (32 - bits);
}

/* lanes_head.c */
void qres_lanes_plan_put(const struct lanes_plan *plan,
                         struct qres_bit_writer *out);
int qres_lanes_plan_get(struct lanes_plan *plan, unsigned references,
                        struct qres_bit_reader *in);
/* What of a plan is said of an adaptive predictor alone. */
void qres_lanes_neuron_put(const struct lanes_plan *plan,
                           struct qres_bit_writer *out);
int qres_lanes_neuron_get(struct lanes_plan *plan, unsigned references,
                          struct qres_bit_reader *in);

/* lanes_tables.c */
/* Returns what all residuals take, 2^-16 bit, about. */
uint64_t qres_lanes_tables_choose(struct lanes *lanes);
void qres_lanes_tables_put(const struct lanes *lanes,
                           struct qres_bit_writer *out);
int qres_lanes_tables_get(struct lanes *lanes, struct qres_bit_reader *in);

/* lanes_predict.c: residuals of steps 1 .. steps - 1, and back in place. */
void qres_lanes_predict(struct lanes *lanes, size_t steps, uint32_t *out);
void qres_lanes_restore(struct lanes *lanes);

/* lanes_favourites.c */
/* By the residuals of the first steps; none where they would not pay.
 * Returns their estimated saving there, in units of 2^-8 bit. */
uint64_t qres_lanes_favourites_choose(struct lanes *lanes, size_t steps);
unsigned qres_lanes_favourite_token(const struct lanes *lanes, uint32_t value);
void qres_lanes_favourites_put(const struct lanes *lanes,
                               struct qres_bit_writer *out);
int qres_lanes_favourites_get(struct lanes *lanes, struct qres_bit_reader *in);

/* lanes.c */
void qres_lanes_arrange_references(struct lanes *lanes,
                                   const struct qres_lanes_run *run);

/* lanes_choose.c */
void qres_lanes_choose(struct lanes *lanes, const struct qres_lanes_run *run,
                       const int64_t *values);

/* What the errors in `residuals` take, about; and how they are coded. */
uint64_t qres_lanes_weigh(const struct lanes *lanes, size_t steps);
uint64_t qres_lanes_code(struct lanes *lanes);

/* lanes_curve.c: as the plan, and as predict and restore. */
void qres_lanes_curve_put(const struct lanes *lanes,
                          struct qres_bit_writer *out);
int qres_lanes_curve_get(struct lanes *lanes, struct qres_bit_reader *in);
void qres_lanes_curve_predict(struct lanes *lanes, size_t steps, uint32_t *out);
void qres_lanes_curve_restore(struct lanes *lanes);

/* lanes_curve_find.c: 0, or QRES_E_RANGE if the integers are no curve. */
int qres_lanes_curve_choose(struct lanes *lanes, const int64_t *values,
                            size_t count);
/* The adaptive predictor of a run by least squares, but for its rate. */
struct lanes_fit {
    int16_t *own;                 /* [LANES_FIT_ROWS] scratch */
    int16_t *references;          /* [QRES_TAP_COUNT_MAX * LANES_FIT_ROWS] */
    struct qres_squares *squares; /* scratch */
    int is_brief;
};
void qres_lanes_fit(struct lanes_plan *plan, const struct qres_lanes_run *run,
                    const int64_t *values, const struct lanes_fit *space);

/* lanes_tokens.c: finds the codes of all residuals and counts them; returns
 * their raw bits. */
uint64_t qres_lanes_tokens_find(struct lanes *lanes);

/* lanes_words_put.c: entropy coding of all residuals. */
int qres_lanes_words_put(struct lanes *lanes, const uint16_t *lows,
                         struct qres_bit_writer *bits);

/* lanes_words.c */
int qres_lanes_words_get(struct lanes *lanes, struct qres_bit_reader *bits,
                         uint16_t *lows);

#endif
