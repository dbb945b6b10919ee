/*
 * qres/range.h: the adaptive binary range coder.
 *
 * Module: range (layer 1). Spec: spec/format.md 2.5. After Martin, Range
 *
 * Based on Martin, Range encoding (1979). This is the inner loop of level 1, so
 * the per-bit code is inline, except with QRES_RANGE_SMALL (qres/bit_model.h).
 *
 * A coder's buffer belongs to the caller and must outlive it. No function
 * allocates. Threads must not share a coder.
 */
#ifndef QRES_RANGE_H
#define QRES_RANGE_H

#include "qres/bit_model.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * An encoder. The low 32 bits of `low` are the start of the range. Above them
 * are up to 24 pending output bits, and a carry into the bytes already stored.
 * It renormalises while range < 2^24, at most twice per bit, because the
 * clamped probability leaves at least 2^24 / 4096 * 4 = 2^14.
 *
 * To keep a coder in registers, copy it to a local variable around a loop, and
 * pass its address only to inline functions.
 */
struct qres_range_encoder {
    uint8_t *data;
    size_t size;
    size_t position; /* bytes written */
    uint64_t low;
    uint32_t range;
    unsigned waiting; /* pending bits: 0 or 8 between calls */
    int error;        /* 0 or QRES_E_SPACE */
};

/* A decoder. `code` has 32 code bits, followed by `ahead` bits of lookahead. */
struct qres_range_decoder {
    const uint8_t *data;
    size_t size;
    size_t next; /* the next byte to read; bytes past the end read as 0 */
    uint64_t code;
    uint32_t range;
    unsigned ahead; /* 16..32 between calls */
};

/* Initialises an encoder that writes up to `size` bytes to `data`. */
QRES_API void qres_range_encoder_init(struct qres_range_encoder *encoder,
                                      void *data, size_t size);

/*
 * Writes the fewest final bytes that decode correctly when followed by zeros.
 * encoder->position is then the output size. Returns 0, or QRES_E_SPACE if the
 * buffer was too small.
 */
QRES_MUST_CHECK QRES_API int
qres_range_encoder_finish(struct qres_range_encoder *encoder);

/* Propagates a carry into the bytes before `position`. */
QRES_API void qres_range_encoder_carry(uint8_t *data, size_t position);

/* Initialises a decoder that reads `size` bytes from `data`. */
QRES_API void qres_range_decoder_init(struct qres_range_decoder *decoder,
                                      const void *data, size_t size);

/* Returns the three bytes at offset `next`, big-endian, padded with zeros. */
QRES_API uint32_t qres_range_decoder_load(const uint8_t *data, size_t size,
                                          size_t next);

/* Returns 1 if the decoder has reached or passed the end of its input. */
static inline int
qres_range_decoder_is_done(const struct qres_range_decoder *decoder) {
    return decoder->next - decoder->ahead / 8 >= decoder->size;
}

/* Writes the pending bits to the buffer. */
QRES_RANGE_CALL void
qres_range_encoder_store(struct qres_range_encoder *encoder);

/*
 * Encodes a bit that is 1 with probability p, 4..4092 in units of 2^-12. It
 * branches on the bit, which suits predictable bits.
 */
QRES_RANGE_CALL void qres_range_put_at(struct qres_range_encoder *encoder,
                                       uint32_t p, unsigned bit);
/* Decodes and returns a bit written by qres_range_put_at with the same p. */
QRES_RANGE_CALL unsigned qres_range_get_at(struct qres_range_decoder *decoder,
                                           uint32_t p);

/* Encodes a bit with the probability of `model`, and updates the model. */
QRES_RANGE_CALL void qres_range_put(struct qres_range_encoder *encoder,
                                    struct qres_bit_model *model, unsigned bit);
/* Decodes and returns a bit, and updates `model`. */
QRES_RANGE_CALL unsigned qres_range_get(struct qres_range_decoder *decoder,
                                        struct qres_bit_model *model);

/* Encodes the low `count` bits, 0..64, as equally likely, highest first. */
QRES_RANGE_CALL void qres_range_put_bits(struct qres_range_encoder *encoder,
                                         uint64_t value, unsigned count);
/* Decodes and returns `count` equally likely bits, 0..64. */
QRES_RANGE_CALL uint64_t qres_range_get_bits(struct qres_range_decoder *decoder,
                                             unsigned count);

/* ---- variants that are always inline ------------------------------------- */

/* The inline form of qres_range_encoder_store. */
static inline void
qres_range_encoder_store_now(struct qres_range_encoder *encoder) {
    unsigned waiting = encoder->waiting;
    uint32_t bits = (uint32_t)(encoder->low >> 32);
    uint8_t *to = encoder->data + encoder->position;

    if (bits >> waiting != 0 && encoder->error == QRES_OK) {
        qres_range_encoder_carry(encoder->data, encoder->position);
    }
    if (encoder->size - encoder->position < 3) {
        bits <<= 24 - waiting;
        for (unsigned i = 0; i < waiting; i += 8) {
            if (encoder->position == encoder->size) {
                encoder->error = QRES_E_SPACE;
                break;
            }
            encoder->data[encoder->position++] = (uint8_t)(bits >> (16 - i));
        }
    } else {
        bits <<= 24 - waiting;
        to[0] = (uint8_t)(bits >> 16);
        to[1] = (uint8_t)(bits >> 8);
        to[2] = (uint8_t)bits;
        encoder->position += waiting / 8;
    }
    encoder->low = (uint32_t)encoder->low;
    encoder->waiting = 0;
}

/* Returns the shift, 8 or 16 bits, that renormalises a range below 2^24. */
QRES_RANGE_HOT unsigned qres_range_short(uint32_t range) {
#ifdef QRES_RANGE_SMALL
    return qres_clz32(range) & 24;
#else
    return range < (uint32_t)1 << 16 ? 16 : 8; /* range >= 2^12 */
#endif
}

/* Renormalises the encoder if its range is below 2^24. */
QRES_RANGE_HOT void
qres_range_encoder_fill(struct qres_range_encoder *encoder) {
    if (encoder->range < (uint32_t)1 << 24) {
        unsigned shift = qres_range_short(encoder->range);

        encoder->range <<= shift;
        encoder->low <<= shift;
        encoder->waiting += shift;
        if (encoder->waiting >= 16) {
            qres_range_encoder_store(encoder);
        }
    }
}

/* The inline form of qres_range_put_at. */
QRES_RANGE_HOT void qres_range_put_now(struct qres_range_encoder *encoder,
                                       uint32_t p, unsigned bit) {
    uint32_t bound = (encoder->range >> 12) * p;

    if (bit != 0) {
        encoder->range = bound;
    } else {
        encoder->low += bound;
        encoder->range -= bound;
    }
    qres_range_encoder_fill(encoder);
}

/* The inline form of qres_range_put. */
static inline void qres_range_put_model_now(struct qres_range_encoder *encoder,
                                            struct qres_bit_model *model,
                                            unsigned bit) {
    qres_range_put_now(encoder, qres_bit_model_probability(model), bit);
    qres_bit_model_update(model, bit);
}

/*
 * Like qres_range_put_at, with the same output, but avoids the branch, which
 * suits unpredictable bits.
 */
static inline void qres_range_put_even_at(struct qres_range_encoder *encoder,
                                          uint32_t p, unsigned bit) {
#ifdef QRES_RANGE_SMALL
    qres_range_put_now(encoder, p, bit);
#else
    uint32_t bound = (encoder->range >> 12) * p;
    uint32_t zero = bit - 1; /* all ones for a 0 */

    encoder->low += bound & zero;
    encoder->range = bound + ((encoder->range - 2 * bound) & zero);
    qres_range_encoder_fill(encoder);
#endif
}

/* Returns the next three input bytes without consuming them. */
QRES_RANGE_HOT uint32_t
qres_range_decoder_next(const struct qres_range_decoder *decoder) {
#ifndef QRES_RANGE_SMALL
    if (decoder->next + 3 <= decoder->size) {
        const uint8_t *from = decoder->data + decoder->next;

        return (uint32_t)from[0] << 16 | (uint32_t)from[1] << 8 | from[2];
    }
#endif
    return qres_range_decoder_load(decoder->data, decoder->size, decoder->next);
}

/* Renormalises the decoder if its range is below 2^24. */
QRES_RANGE_HOT void
qres_range_decoder_fill(struct qres_range_decoder *decoder) {
    if (decoder->range < (uint32_t)1 << 24) {
        unsigned shift = qres_range_short(decoder->range);

        decoder->range <<= shift;
        decoder->code <<= shift;
        decoder->ahead -= shift;
        if (decoder->ahead < 16) {
            decoder->code |= (uint64_t)qres_range_decoder_next(decoder)
                             << (8 - decoder->ahead);
            decoder->ahead += 24;
            decoder->next += 3;
        }
    }
}

/* The inline form of qres_range_get_at. */
QRES_RANGE_HOT unsigned qres_range_get_now(struct qres_range_decoder *decoder,
                                           uint32_t p) {
    uint32_t bound = (decoder->range >> 12) * p;
    unsigned bit = (uint32_t)(decoder->code >> 32) < bound;

    if (bit != 0) {
        decoder->range = bound;
    } else {
        decoder->code -= (uint64_t)bound << 32;
        decoder->range -= bound;
    }
    qres_range_decoder_fill(decoder);
    return bit;
}

/* The inline form of qres_range_get. */
static inline unsigned
qres_range_get_model_now(struct qres_range_decoder *decoder,
                         struct qres_bit_model *model) {
    unsigned bit =
        qres_range_get_now(decoder, qres_bit_model_probability(model));

    qres_bit_model_update(model, bit);
    return bit;
}

/* Like qres_range_get_at, but avoids branching on the bit. */
static inline unsigned
qres_range_get_even_at(struct qres_range_decoder *decoder, uint32_t p) {
#ifdef QRES_RANGE_SMALL
    return qres_range_get_now(decoder, p);
#else
    uint32_t bound = (decoder->range >> 12) * p;
    unsigned bit = (uint32_t)(decoder->code >> 32) < bound;
    uint32_t zero = bit - 1;

    decoder->code -= (uint64_t)(bound & zero) << 32;
    decoder->range = bound + ((decoder->range - 2 * bound) & zero);
    qres_range_decoder_fill(decoder);
    return bit;
#endif
}

/* The inline form of qres_range_put_bits. */
static inline void qres_range_put_bits_now(struct qres_range_encoder *encoder,
                                           uint64_t value, unsigned count) {
    while (count != 0) {
        unsigned step = count > 12 ? 12 : count;
        uint32_t part =
            (uint32_t)(value >> (count - step)) & (((uint32_t)1 << step) - 1);

        encoder->range >>= step;
        encoder->low += (uint64_t)part * encoder->range;
        qres_range_encoder_fill(encoder);
        count -= step;
    }
}

/* The inline form of qres_range_get_bits. */
static inline uint64_t
qres_range_get_bits_now(struct qres_range_decoder *decoder, unsigned count) {
    uint64_t value = 0;

    while (count != 0) {
        unsigned step = count > 12 ? 12 : count;
        uint32_t last = ((uint32_t)1 << step) - 1;
        uint32_t part;

        decoder->range >>= step;
        QRES_ASSERT(decoder->range != 0);
        part = (uint32_t)(decoder->code >> 32) / decoder->range;
        part = part < last ? part : last;
        decoder->code -= (uint64_t)(part * decoder->range) << 32;
        value = value << step | part;
        qres_range_decoder_fill(decoder);
        count -= step;
    }
    return value;
}

/* ---- inline definitions of the functions declared above ------------------ */

#ifndef QRES_RANGE_SMALL
static inline void
qres_range_encoder_store(struct qres_range_encoder *encoder) {
    qres_range_encoder_store_now(encoder);
}

static inline void qres_range_put_at(struct qres_range_encoder *encoder,
                                     uint32_t p, unsigned bit) {
    qres_range_put_now(encoder, p, bit);
}

static inline unsigned qres_range_get_at(struct qres_range_decoder *decoder,
                                         uint32_t p) {
    return qres_range_get_now(decoder, p);
}

static inline void qres_range_put(struct qres_range_encoder *encoder,
                                  struct qres_bit_model *model, unsigned bit) {
    qres_range_put_model_now(encoder, model, bit);
}

static inline unsigned qres_range_get(struct qres_range_decoder *decoder,
                                      struct qres_bit_model *model) {
    return qres_range_get_model_now(decoder, model);
}

static inline void qres_range_put_bits(struct qres_range_encoder *encoder,
                                       uint64_t value, unsigned count) {
    qres_range_put_bits_now(encoder, value, count);
}

static inline uint64_t qres_range_get_bits(struct qres_range_decoder *decoder,
                                           unsigned count) {
    return qres_range_get_bits_now(decoder, count);
}
#endif

/* ---- other distributions ------------------------------------------------- */

/* Encodes a bit that is 1 with probability p, 16..65520 in units of 2^-16. */
static inline void qres_range_put_fine(struct qres_range_encoder *encoder,
                                       uint32_t p, unsigned bit) {
    uint32_t bound = (uint32_t)((uint64_t)encoder->range * p >> 16);

    encoder->low += bit != 0 ? 0 : bound;
    encoder->range = bit != 0 ? bound : encoder->range - bound;
    qres_range_encoder_fill(encoder);
}

/* Decodes and returns a bit written by qres_range_put_fine with the same p. */
static inline unsigned qres_range_get_fine(struct qres_range_decoder *decoder,
                                           uint32_t p) {
    uint32_t bound = (uint32_t)((uint64_t)decoder->range * p >> 16);
    unsigned bit = (uint32_t)(decoder->code >> 32) < bound;

    decoder->code -= (uint64_t)(bit != 0 ? 0 : bound) << 32;
    decoder->range = bit != 0 ? bound : decoder->range - bound;
    qres_range_decoder_fill(decoder);
    return bit;
}

/* Encodes `value` < `count`, one of 2..4096 equally likely values. */
static inline void qres_range_put_uniform(struct qres_range_encoder *encoder,
                                          uint32_t value, uint32_t count) {
    QRES_ASSERT(count >= 2 && count <= 4096 && value < count);
    encoder->range /= count;
    encoder->low += (uint64_t)value * encoder->range;
    qres_range_encoder_fill(encoder);
}

/* Decodes and returns one of `count` equally likely values, 2..4096. */
static inline uint32_t
qres_range_get_uniform(struct qres_range_decoder *decoder, uint32_t count) {
    uint32_t value;

    QRES_ASSERT(count >= 2 && count <= 4096);
    decoder->range /= count;
    value = (uint32_t)(decoder->code >> 32) / decoder->range;
    value = value < count ? value : count - 1;
    decoder->code -= (uint64_t)(value * decoder->range) << 32;
    qres_range_decoder_fill(decoder);
    return value;
}

#ifdef __cplusplus
}
#endif

#endif
