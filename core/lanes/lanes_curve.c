/*
 * lanes_curve.c: floats of a smooth curve, predicted as real numbers.
 *
 * Room: lanes. Spec: spec/format.md 5.14, spec/arithmetic.md 5.12.
 *
 *     p[t] = c[0] h[t-1] + c[1] h[t-2] + ... + c[order-1] h[t-order]
 *
 * The history h has what is known of the samples: where the prediction rounds
 * to the float that came, it is better than the float itself. What is coded
 * is how many floats lie between the prediction and the sample.
 */
#include "lanes_curve.h"

#include "qres/simd.h"

#include <string.h>

#if LANES_VECTORS && defined(QRES_SIMD)
#include "curve_simd.h"
#endif

/* Rows of a history, [lane] each, the newest first; new ones go in front. */
struct past {
    int32_t rows[CURVE_ROWS][LANES_MAX];
    size_t newest;
};

_Static_assert(sizeof(struct past) <= sizeof(uint32_t) * LANES_SLOTS, "room");

/* ---- on the wire ------------------------------------------------------ */

void qres_lanes_curve_put(const struct lanes *lanes,
                          struct qres_bit_writer *out) {
    const struct lanes_curve *curve = &lanes->curve;

    qres_bit_writer_put(out, curve->top, 8);
    qres_bit_writer_put(out, curve->order - 1u, 4);
    qres_bit_writer_put(out, curve->shift - 1u, 5);
    for (unsigned i = 0; i < curve->order; i++) {
        qres_bit_writer_put(out, (uint32_t)curve->coefficients[i], 32);
    }
}

int qres_lanes_curve_get(struct lanes *lanes, struct qres_bit_reader *in) {
    struct lanes_curve *curve = &lanes->curve;

    curve->top = (uint8_t)qres_bit_reader_get(in, 8);
    curve->order = (uint8_t)(qres_bit_reader_get(in, 4) + 1);
    curve->shift = (uint8_t)(qres_bit_reader_get(in, 5) + 1);
    for (unsigned i = 0; i < curve->order; i++) {
        curve->coefficients[i] = qres_int32(qres_bit_reader_get(in, 32));
    }
    if (curve->top < 1 || curve->top > CURVE_TOP_MAX || lanes->plan.is_wide ||
        lanes->plan.predictor != LANES_LAST) {
        return QRES_E_DATA;
    }
    return in->error;
}

/* ---- a step of a lane ------------------------------------------------- */

static void past_init(struct past *past, const struct lanes *lanes) {
    past->newest = CURVE_ROWS - QRES_ORDER_MAX;
    for (size_t i = past->newest; i < CURVE_ROWS; i++) {
        for (unsigned l = 0; l < lanes->width; l++) {
            uint32_t base = lanes->cells[l];

            past->rows[i][l] =
                curve_sample(base, curve_depth(lanes->curve.top, base));
        }
    }
}

/* The row in front of the newest. */
static int32_t *past_room(struct past *past) {
    if (past->newest == 0) {
        past->newest = CURVE_ROWS - QRES_ORDER_MAX;
        memcpy(past->rows[past->newest], past->rows[0],
               QRES_ORDER_MAX * sizeof past->rows[0]);
    }
    return past->rows[past->newest - 1];
}

/* What is expected of all lanes at step t, in sample units. */
static void follow(const struct lanes *lanes, const struct past *past, size_t t,
                   int32_t *expected) {
    const struct lanes_curve *curve = &lanes->curve;
    const int32_t(*rows)[LANES_MAX] = &past->rows[past->newest];

    if (t < curve->order) {
        for (unsigned l = 0; l < lanes->width; l++) {
            expected[l] =
                qres_int32(2 * (uint32_t)rows[0][l] - (uint32_t)rows[1][l]);
        }
        return;
    }
    for (unsigned l = 0; l < lanes->width; l++) {
        uint64_t sum = (uint64_t)1 << (curve->shift - 1);

        for (unsigned i = 0; i < curve->order; i++) {
            sum += (uint64_t)((int64_t)curve->coefficients[i] * rows[i][l]);
        }
        expected[l] = qres_int32((uint32_t)(sum >> curve->shift));
    }
}

/* The float next to a sample, as an ordered integer. */
static uint32_t order_of(unsigned top, int32_t sample) {
    uint32_t sign = 0u - ((uint32_t)sample >> 31);
    uint32_t size = ((uint32_t)sample ^ sign) - sign;
    unsigned length = qres_bit_length64(size);
    int32_t order;

    if (size == 0) {
        return 0;
    }
    /* 24 bits and one by which they are rounded. */
    size = ((size << (32 - length) >> 7) + 1) >> 1;
    order =
        ((int32_t)(length + top) - CURVE_BITS - 1) * (1 << 23) + (int32_t)size;
    return (uint32_t)(order > 0 ? order : 0) ^ sign;
}

/* What is known of a sample once its float is there. */
static inline int32_t learn(unsigned top, uint32_t base, int32_t expected) {
    unsigned depth = curve_depth(top, base);
    int32_t sample = curve_sample(base, depth);
    int32_t slack = (int32_t)((uint64_t)1 << (CURVE_BITS - 25) >> depth);
    int32_t least = sample - slack;
    int32_t most = sample + slack;

    expected = expected < most ? expected : most;
    return expected > least ? expected : least;
}

/* ---- all steps -------------------------------------------------------- */

#if LANES_VECTORS && defined(QRES_SIMD)
QRES_SIMD static void curve_run(struct lanes *lanes, struct past *past,
                                size_t steps, uint32_t *out) {
    unsigned top = lanes->curve.top;

    past_init(past, lanes);
    for (size_t t = 1; t < steps; t++) {
        (void)past_room(past);
        past->newest--;
        curve_step(lanes, top, past->rows + past->newest, t, out);
    }
}
#endif

void qres_lanes_curve_predict(struct lanes *lanes, size_t steps,
                              uint32_t *out) {
    struct past *past = (void *)lanes->slots; /* free by now */
    unsigned top = lanes->curve.top;
    size_t i = lanes->width;

#if LANES_VECTORS && defined(QRES_SIMD)
    if (simd_is_available()) {
        curve_run(lanes, past, steps, out);
        return;
    }
#endif
    past_init(past, lanes);
    for (size_t t = 1; t < steps; t++) {
        int32_t *row = past_room(past);

        follow(lanes, past, t, row);
        for (unsigned l = 0; l < lanes->width; l++, i++) {
            out[i] = lanes_zigzag(lanes->cells[i] - order_of(top, row[l]));
            row[l] = learn(top, lanes->cells[i], row[l]);
        }
        past->newest--;
    }
}

void qres_lanes_curve_restore(struct lanes *lanes) {
    struct past *past = (void *)lanes->slots; /* free by now */
    unsigned top = lanes->curve.top;
    size_t i = lanes->width;

#if LANES_VECTORS && defined(QRES_SIMD)
    if (simd_is_available()) {
        curve_run(lanes, past, lanes->steps, NULL);
        return;
    }
#endif
    past_init(past, lanes);
    for (size_t t = 1; t < lanes->steps; t++) {
        int32_t *row = past_room(past);

        follow(lanes, past, t, row);
        for (unsigned l = 0; l < lanes->width; l++, i++) {
            lanes->cells[i] =
                order_of(top, row[l]) + lanes_unzigzag(lanes->cells[i]);
            row[l] = learn(top, lanes->cells[i], row[l]);
        }
        past->newest--;
    }
}
