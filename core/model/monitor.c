/*
 * monitor.c: the loss scale of updates, and weights that small ones move.
 *
 * Room: model. Spec: spec/arithmetic.md 7.8.
 */
#include "qres/monitor.h"

#include "nlms.h"
#include "qres/fix.h"

#include <string.h>

#define WANTED_LENGTH 20 /* bits of the largest Q16.16 of a window */
#define LOST_LENGTH   4  /* below, this very update would be lost */
#define LOW_LENGTH    12 /* below, too few digits are left */
#define HIGH_LENGTH   26 /* above, it may saturate before the next window */
#define VECTOR_LENGTH 17 /* bits of the largest value of a vector, at least */
#define WORD_LENGTH   32 /* saturated */
#define VALUE_LIMIT   ((int64_t)32767 << 16) /* a mantissa, exactly */
#define RETREAT       8                      /* of the scale after saturation */
#define MASTER_LIMIT  ((int64_t)QRES_WEIGHT_MAX << (QRES_MASTER_BITS - 16))

/* gradient * 2^scale in units of 2^-16, half up, saturating. */
static int64_t scaled(int64_t gradient, unsigned fraction, unsigned scale) {
    unsigned bits = scale + 16;

    if (bits >= fraction) {
        unsigned up = bits - fraction;
        int64_t most = (int64_t)((uint64_t)INT64_MAX >> up);

        return gradient > most    ? INT64_MAX
               : gradient < -most ? -INT64_MAX
                                  : gradient * ((int64_t)1 << up);
    }
    bits = fraction - bits;
    /* gradient >> (bits - 1) has a bit to spare. */
    return qres_asr64(qres_asr64(gradient, bits - 1) + 1, 1);
}

static void set_scale(struct qres_monitor *monitor, int scale) {
    monitor->scale = (uint8_t)neuron_clamp(scale, 0, QRES_LOSS_SCALE_MAX);
}

/* The longest of the window, and what follows from it. */
static void close_window(struct qres_monitor *monitor) {
    int length = WORD_LENGTH;

    while (length > 0 && monitor->lengths[length] == 0) {
        length--;
    }
    if (!monitor->is_fixed && (length < LOW_LENGTH || length > HIGH_LENGTH)) {
        set_scale(monitor, monitor->scale + WANTED_LENGTH - length);
    }
    memset(monitor->lengths, 0, sizeof monitor->lengths);
    monitor->updates = 0;
    monitor->zeros = 0;
}

static void note(struct qres_monitor *monitor, unsigned length,
                 unsigned zeros) {
    QRES_ASSERT(length <= WORD_LENGTH && monitor->scale <= QRES_LOSS_SCALE_MAX);
    monitor->lengths[length]++;
    monitor->zeros += zeros;
    monitor->updates++;
    if (length == WORD_LENGTH && !monitor->is_fixed) {
        /* At once: what was cut cannot be made good. */
        set_scale(monitor, monitor->scale - RETREAT);
        memset(monitor->lengths, 0, sizeof monitor->lengths);
        monitor->updates = 0;
        monitor->zeros = 0;
    } else if (monitor->updates == QRES_MONITOR_WINDOW) {
        close_window(monitor);
    }
}

/* Scales and rounds; returns the bit length of the largest. */
static unsigned round_all(const struct qres_monitor *monitor,
                          const int64_t *gradients, unsigned fraction,
                          int64_t *values) {
    unsigned length = 0;

    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        int64_t wide = scaled(gradients[i], fraction, monitor->scale);
        unsigned own;

        values[i] = neuron_clamp(wide, -VALUE_LIMIT, VALUE_LIMIT);
        own = values[i] == wide ? qres_bit_length64(qres_abs64(wide))
                                : WORD_LENGTH;
        length = own > length ? own : length;
    }
    return length;
}

static int is_zero(const int64_t *gradients) {
    int64_t any = 0;

    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        any |= gradients[i];
    }
    return any == 0;
}

void qres_update_pack(struct qres_monitor *monitor, const int64_t *gradients,
                      unsigned fraction, uint8_t *out) {
    int64_t values[QRES_LAG_COUNT];
    struct qres_bfp block;
    unsigned length;
    unsigned zeros = 0;
    int result;

    QRES_ASSERT(fraction >= 16 && fraction <= 62);
    length = round_all(monitor, gradients, fraction, values);
    while (length < LOST_LENGTH && !monitor->is_fixed &&
           monitor->scale < QRES_LOSS_SCALE_MAX && !is_zero(gradients)) {
        set_scale(monitor, monitor->scale + RETREAT);
        length = round_all(monitor, gradients, fraction, values);
    }
    result = qres_bfp_encode(&block, values, QRES_LAG_COUNT, 16);
    QRES_ASSERT(result == QRES_OK);
    (void)result;
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        zeros += block.mantissas[i] == 0 && gradients[i] != 0;
    }
    out[0] = monitor->scale;
    qres_bfp_pack(&block, out + 1);
    note(monitor, length, zeros);
}

int qres_update_unpack(int64_t *gradients, const uint8_t *in) {
    struct qres_bfp block;
    int result;

    if (in[0] > QRES_LOSS_SCALE_MAX) {
        return QRES_E_DATA;
    }
    result = qres_bfp_unpack(&block, QRES_LAG_COUNT, in + 1);
    if (result == QRES_OK && block.exponent > 0) {
        result = QRES_E_DATA; /* no update is so large */
    }
    return result == QRES_OK
               ? qres_bfp_decode(&block, QRES_MASTER_BITS - in[0], gradients)
               : result;
}

/* value * 2^shift, rounded towards 0 and saturated. */
static int32_t shift_value(int32_t value, int shift) {
    uint64_t size = qres_abs64(value);

    size = shift < 0 ? size >> -shift : size << (shift < 32 ? shift : 32);
    size = size < INT32_MAX ? size : INT32_MAX;
    return value < 0 ? -(int32_t)size : (int32_t)size;
}

void qres_monitor_scale(struct qres_monitor *monitor, const int32_t *values,
                        size_t count, unsigned fraction, unsigned scale_max,
                        int32_t *out) {
    uint64_t bits = 0;
    int shift;

    QRES_ASSERT(fraction <= 62 && scale_max <= QRES_LOSS_SCALE_MAX);
    for (size_t i = 0; i < count; i++) {
        bits |= qres_abs64(values[i]);
    }
    if (!monitor->is_fixed) {
        unsigned length = qres_bit_length64(bits) + 16;

        monitor->scale = 0;
        while (
            monitor->scale < scale_max &&
            (bits == 0 || length + monitor->scale < VECTOR_LENGTH + fraction)) {
            monitor->scale += RETREAT;
        }
    }
    shift = 16 + monitor->scale - (int)fraction;
    monitor->zeros = 0;
    for (size_t i = 0; i < count && out != NULL; i++) {
        out[i] = shift_value(values[i], shift);
        monitor->zeros += out[i] == 0 && values[i] != 0;
    }
}

uint32_t qres_monitor_vanished(const struct qres_monitor *monitor) {
    uint32_t all = (uint32_t)monitor->updates * QRES_LAG_COUNT;

    return all != 0 ? (monitor->zeros << 16) / all : 0;
}

void qres_master_apply(struct qres_master *master, const int64_t *gradients,
                       int rate) {
    QRES_ASSERT(rate >= -30 && rate <= 30);
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        int64_t gradient = gradients[i];
        int64_t weight;

        if (rate < 0) {
            gradient =
                qres_asr64(qres_add64_sat(gradient, (int64_t)1 << (-rate - 1)),
                           (unsigned)-rate);
        } else {
            /* More than 16 moves any weight to its end. */
            int64_t most = (int64_t)(((uint64_t)2 * MASTER_LIMIT) >> rate);

            gradient =
                neuron_clamp(gradient, -most, most) * ((int64_t)1 << rate);
        }
        weight = qres_sub64_sat(master->weights[i], gradient);
        master->weights[i] =
            neuron_clamp(weight, -MASTER_LIMIT, MASTER_LIMIT - 1);
    }
}

void qres_master_round(const struct qres_master *master, int32_t *weights) {
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        int64_t half = (int64_t)1 << (QRES_MASTER_BITS - 17);
        int64_t weight =
            qres_asr64(master->weights[i] + half, QRES_MASTER_BITS - 16);

        weights[i] = (int32_t)neuron_clamp(weight, -QRES_WEIGHT_MAX,
                                           QRES_WEIGHT_MAX - 1);
    }
}
