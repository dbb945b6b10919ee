/*
 * bottleneck.c: an autoencoder of four integer layers.
 *
 * Room: gene. Spec: spec/gene.md 10.
 *
 *     D numbers -> H -> B codes of n bits -> H -> D numbers    B n < 32 D
 *
 * Layers 1 and 3 cut below 0 (ReLU). It is lossy by itself; Rice codes of what
 * is left make it exact.
 */
#include "qres/summary.h"

#include "qres/bits.h"

#include <string.h>

#define INPUTS_MAX QRES_BOTTLENECK_INPUTS_MAX
#define HEAD_SIZE  QRES_BOTTLENECK_HEAD_SIZE
#define NORM_SIZE  9 /* i32 mean, u32 deviation, u8 Rice parameter */
#define LAYERS     4
#define SHIFT_MAX  14
/* Arrays of one stage do not stand on the stack of the next. */
#if defined(__GNUC__)
#define STAGE static __attribute__((noinline))
#else
#define STAGE static
#endif
#define UNIT_BITS 12 /* fraction of inputs, activations and biases */

/* The width of layer `index`, from 0, the inputs, to 4, the outputs. */
static unsigned width_of(const struct qres_bottleneck *own, unsigned index) {
    return index == 2 ? own->codes : index % 4 == 0 ? own->inputs : own->hidden;
}

/* Where layer `index` (1..4) begins: biases, then rows of weights. */
static size_t layer_at(const struct qres_bottleneck *own, unsigned index) {
    size_t at = HEAD_SIZE + (size_t)NORM_SIZE * own->inputs;

    for (unsigned i = 1; i < index; i++) {
        at += (size_t)width_of(own, i) * (2 + width_of(own, i - 1));
    }
    return at;
}

int qres_bottleneck_open(struct qres_bottleneck *own, const uint8_t *body,
                         size_t size) {
    struct qres_bottleneck found = {.body = body};

    if (size < HEAD_SIZE) {
        return QRES_E_END;
    }
    found.inputs = body[0];
    found.hidden = body[1];
    found.codes = body[2];
    found.bits = body[3];
    if (found.inputs < 1 || found.inputs > INPUTS_MAX || found.hidden < 1 ||
        found.hidden > QRES_BOTTLENECK_HIDDEN_MAX || found.codes < 1 ||
        found.codes > QRES_BOTTLENECK_CODES_MAX || found.bits < 2 ||
        found.bits > 16) {
        return QRES_E_DATA;
    }
    if (size < layer_at(&found, LAYERS + 1)) {
        return QRES_E_END;
    }
    if (size > layer_at(&found, LAYERS + 1) ||
        size > QRES_BOTTLENECK_BODY_MAX) {
        return QRES_E_DATA;
    }
    for (unsigned i = 0; i < LAYERS; i++) {
        if (body[4 + i] > SHIFT_MAX) {
            return QRES_E_DATA;
        }
    }
    for (unsigned i = 0; i < found.inputs; i++) {
        const uint8_t *norm = body + HEAD_SIZE + (size_t)NORM_SIZE * i;

        if (qres_load32(norm + 4) < 1 || qres_load32(norm + 4) > INT32_MAX ||
            norm[8] > 31) {
            return QRES_E_DATA;
        }
    }
    found.size = (uint16_t)size;
    *own = found;
    return QRES_OK;
}

/* ---- layers ------------------------------------------------------------- */

static int16_t cut(int64_t x) {
    return (int16_t)(x < INT16_MIN ? INT16_MIN : x > INT16_MAX ? INT16_MAX : x);
}

/* n / d, half up, for d > 0: the one rounding of an input. */
static int64_t divide(int64_t n, int64_t d) {
    int64_t twice = 2 * n + d;
    int64_t quotient = twice / (2 * d);

    return quotient - (twice % (2 * d) < 0);
}

/* |sum| <= 40 * 2^7 * 2^15. */
static void run_layer(const struct qres_bottleneck *own, unsigned index,
                      const int16_t *in, int16_t *out) {
    unsigned from = width_of(own, index - 1);
    unsigned to = width_of(own, index);
    const uint8_t *biases = own->body + layer_at(own, index);
    const uint8_t *weights = biases + 2 * (size_t)to;
    unsigned shift = own->body[3 + index];

    for (unsigned i = 0; i < to; i++) {
        int32_t sum = 0;

        for (unsigned k = 0; k < from; k++) {
            sum += (int32_t)(int8_t)weights[(size_t)i * from + k] * in[k];
        }
        if (shift != 0) {
            sum = qres_asr32(sum + ((int32_t)1 << (shift - 1)), shift);
        }
        sum += (int16_t)qres_load16(biases + 2 * (size_t)i);
        /* Hidden layers, 1 and 3, give nothing below 0. */
        out[i] = cut(index % 2 != 0 && sum < 0 ? 0 : sum);
    }
}

static const uint8_t *norm_of(const struct qres_bottleneck *own, unsigned i) {
    return own->body + HEAD_SIZE + (size_t)NORM_SIZE * i;
}

/* A code: a signed number of `bits` bits, the top ones of 16. */
static int16_t round_code(const struct qres_bottleneck *own, int16_t x) {
    unsigned drop = 16u - own->bits;
    int32_t most = ((int32_t)1 << (own->bits - 1)) - 1;
    int32_t code =
        drop == 0 ? x : qres_asr32(x + ((int32_t)1 << (drop - 1)), drop);

    return (int16_t)(code > most ? most : code);
}

STAGE void find_codes(const struct qres_bottleneck *own, const int32_t *values,
                      int16_t *codes) {
    int16_t inputs[INPUTS_MAX];
    int16_t hidden[QRES_BOTTLENECK_HIDDEN_MAX];

    for (unsigned i = 0; i < own->inputs; i++) {
        const uint8_t *norm = norm_of(own, i);
        int64_t distance = (int64_t)values[i] - qres_int32(qres_load32(norm));

        inputs[i] = cut(divide(distance * ((int64_t)1 << UNIT_BITS),
                               (int64_t)qres_load32(norm + 4)));
    }
    run_layer(own, 1, inputs, hidden);
    run_layer(own, 2, hidden, codes);
    for (unsigned i = 0; i < own->codes; i++) {
        codes[i] = round_code(own, codes[i]);
    }
}

STAGE void find_values(const struct qres_bottleneck *own, int16_t *codes,
                       int32_t *values) {
    int16_t outputs[INPUTS_MAX];
    int16_t hidden[QRES_BOTTLENECK_HIDDEN_MAX];

    /* Without this bound, GCC 16 unrolls the layers past the array. */
    QRES_ASSERT(own->hidden <= QRES_BOTTLENECK_HIDDEN_MAX);
    for (unsigned i = 0; i < own->codes; i++) {
        codes[i] = (int16_t)(codes[i] * ((int32_t)1 << (16 - own->bits)));
    }
    run_layer(own, 3, codes, hidden);
    run_layer(own, 4, hidden, outputs);
    for (unsigned i = 0; i < own->inputs; i++) {
        const uint8_t *norm = norm_of(own, i);
        /* 2^15 * 2^31 stays below 2^47. */
        int64_t value = qres_int32(qres_load32(norm)) +
                        qres_asr64(outputs[i] * (int64_t)qres_load32(norm + 4) +
                                       ((int64_t)1 << (UNIT_BITS - 1)),
                                   UNIT_BITS);

        values[i] = (int32_t)(value < INT32_MIN   ? INT32_MIN
                              : value > INT32_MAX ? INT32_MAX
                                                  : value);
    }
}

/* ---- vectors ------------------------------------------------------------ */

static void put_codes(const struct qres_bottleneck *own, const int16_t *codes,
                      struct qres_bit_writer *writer) {
    for (unsigned i = 0; i < own->codes; i++) {
        qres_bit_writer_put(
            writer, (uint32_t)codes[i] & ((1u << own->bits) - 1), own->bits);
    }
    qres_bit_writer_put(writer, 0, (8u - own->codes * own->bits % 8u) % 8u);
}

/* What the codes lose. */
STAGE void put_rest(const struct qres_bottleneck *own, int16_t *codes,
                    const int32_t *values, struct qres_bit_writer *writer) {
    int32_t near[INPUTS_MAX];

    find_values(own, codes, near);
    for (unsigned i = 0; i < own->inputs; i++) {
        qres_rice_put(writer, qres_zigzag((int64_t)values[i] - near[i]),
                      norm_of(own, i)[8]);
    }
}

int qres_bottleneck_pack(const struct qres_bottleneck *own,
                         const int32_t *values, int exact, uint8_t *out,
                         size_t out_size, size_t *out_written) {
    int16_t codes[QRES_BOTTLENECK_CODES_MAX];
    struct qres_bit_writer writer;
    int result;

    find_codes(own, values, codes);
    qres_bit_writer_init(&writer, out, out_size);
    put_codes(own, codes, &writer);
    if (exact) {
        put_rest(own, codes, values, &writer);
    }
    result = qres_bit_writer_finish(&writer);
    if (result == QRES_OK) {
        *out_written = writer.position;
    }
    return result;
}

static int take_codes(const struct qres_bottleneck *own, int16_t *codes,
                      struct qres_bit_reader *reader) {
    uint32_t sign = 1u << (own->bits - 1);

    for (unsigned i = 0; i < own->codes; i++) {
        uint32_t bits = qres_bit_reader_get(reader, own->bits);

        codes[i] = (int16_t)((int32_t)(bits ^ sign) - (int32_t)sign);
    }
    return qres_bit_reader_get(reader,
                               (8u - own->codes * own->bits % 8u) % 8u) == 0
               ? QRES_OK
               : QRES_E_DATA;
}

int qres_bottleneck_unpack(const struct qres_bottleneck *own, const uint8_t *in,
                           size_t size, int32_t *values) {
    int16_t codes[QRES_BOTTLENECK_CODES_MAX];
    struct qres_bit_reader reader;

    if (size < qres_bottleneck_size(own)) {
        return QRES_E_END;
    }
    qres_bit_reader_init(&reader, in, size);
    if (take_codes(own, codes, &reader) != QRES_OK) {
        return QRES_E_DATA;
    }
    find_values(own, codes, values);
    if (size == qres_bottleneck_size(own)) {
        return QRES_OK;
    }
    for (unsigned i = 0; i < own->inputs; i++) {
        int64_t value = qres_add64_wrap(
            values[i],
            qres_unzigzag(qres_rice_get(&reader, norm_of(own, i)[8])));

        if (value < INT32_MIN || value > INT32_MAX) {
            return QRES_E_DATA;
        }
        values[i] = (int32_t)value;
    }
    return qres_bit_reader_finish(&reader);
}
