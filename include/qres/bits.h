/*
 * qres/bits.h: byte streams, bit streams and simple entropy codes.
 *
 * Module: bits (layer 1). Spec: spec/format.md 2 and 3.
 *
 * A writer or reader refers to the caller's buffer, which must outlive it.
 * Errors are sticky: after a failure, further calls are safe and `error` stays
 * non-zero, so one check at the end suffices. No function allocates. Threads
 * must not share a writer or reader.
 */
#ifndef QRES_BITS_H
#define QRES_BITS_H

#include "qres/base.h"
#include "qres/range.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Zigzag encoding: maps 0, -1, 1, -2, 2 ... to 0, 1, 2, 3, 4 ... */
static inline uint64_t qres_zigzag(int64_t x) {
    return x < 0 ? ~((uint64_t)x << 1) : (uint64_t)x << 1;
}

/* The inverse of qres_zigzag. */
static inline int64_t qres_unzigzag(uint64_t z) {
    return qres_int64((z >> 1) ^ (0u - (z & 1u)));
}

/* ---- bytes ---------------------------------------------------------- */

#define QRES_VARINT_MAX 10 /* bytes of the longest varint */

/* Appends bytes to a buffer. After an error, writes have no effect. */
struct qres_writer {
    uint8_t *data;
    size_t size;     /* capacity of `data` in bytes */
    size_t position; /* bytes written */
    int error;       /* 0 or QRES_E_SPACE */
};

/* Reads bytes from a buffer. After an error, reads return 0 or NULL. */
struct qres_reader {
    const uint8_t *data;
    size_t size;     /* bytes in `data` */
    size_t position; /* bytes consumed */
    int error;       /* 0, QRES_E_END, QRES_E_DATA or QRES_E_LIMIT */
};

/* Starts writing to a buffer of `size` bytes. */
QRES_API void qres_writer_init(struct qres_writer *writer, void *data,
                               size_t size);

/* Starts reading from a buffer of `size` bytes. */
QRES_API void qres_reader_init(struct qres_reader *reader, const void *data,
                               size_t size);

/* Writes `count` bytes verbatim. */
QRES_API void qres_writer_bytes(struct qres_writer *writer, const void *bytes,
                                size_t count);
/*
 * Consumes `count` bytes and returns a pointer to them in the buffer. If fewer
 * remain, returns NULL and sets the error to QRES_E_END.
 */
QRES_API const uint8_t *qres_reader_bytes(struct qres_reader *reader,
                                          size_t count);

/* Writes one byte. */
QRES_API void qres_writer_u8(struct qres_writer *writer, uint8_t value);

/* Reads one byte. */
QRES_API uint8_t qres_reader_u8(struct qres_reader *reader);

/*
 * Writes a LEB128 varint: seven bits per byte, least significant first, with
 * bit 7 set if more bytes follow. For example, 300 is AC 02. Apply qres_zigzag
 * to a signed value first.
 */
QRES_API void qres_writer_varint(struct qres_writer *writer, uint64_t value);

/*
 * Reads a varint. Sets the error to QRES_E_DATA if it exceeds 64 bits or ends
 * in a redundant zero byte, so that each value has only one encoding.
 */
QRES_API uint64_t qres_reader_varint(struct qres_reader *reader);
/* Like qres_reader_varint, but sets QRES_E_LIMIT for a value above `limit`. */
QRES_API size_t qres_reader_size(struct qres_reader *reader, size_t limit);

/* ---- bits, least significant first ----------------------------------- */

/* Appends bits to a buffer. */
struct qres_bit_writer {
    uint8_t *data;
    size_t size;     /* capacity of `data` in bytes */
    size_t position; /* bytes stored */
    uint64_t held;   /* bits not yet stored, the oldest lowest */
    unsigned count;  /* bits in `held`, below 32 between calls */
    int error;       /* 0 or QRES_E_SPACE */
};

/* Reads bits from a buffer. */
struct qres_bit_reader {
    const uint8_t *data;
    size_t size;      /* bytes in `data` */
    size_t position;  /* bytes loaded */
    uint64_t held;    /* bits loaded but not yet consumed */
    unsigned count;   /* bits in `held` */
    unsigned padding; /* zero bits in `held` from past the end */
    int error;        /* 0, QRES_E_END (padding was consumed) or QRES_E_DATA */
};

/* Starts writing bits to a buffer of `size` bytes. */
QRES_API void qres_bit_writer_init(struct qres_bit_writer *writer, void *data,
                                   size_t size);

/* Starts reading bits from a buffer of `size` bytes. */
QRES_API void qres_bit_reader_init(struct qres_bit_reader *reader,
                                   const void *data, size_t size);

/*
 * Stores the pending bits, padded with zeros to a byte boundary. Returns the
 * writer's error: 0 or QRES_E_SPACE.
 */
QRES_MUST_CHECK QRES_API int
qres_bit_writer_finish(struct qres_bit_writer *writer);

/*
 * Checks that the input was consumed exactly. Returns the reader's error if it
 * is set, QRES_E_END if bits past the end were consumed, QRES_E_DATA if whole
 * bytes or non-zero bits remain, and otherwise 0.
 */
QRES_MUST_CHECK QRES_API int
qres_bit_reader_finish(const struct qres_bit_reader *reader);

/*
 * Skips to the next byte boundary, so that the data from `position` onwards can
 * be read as bytes. Returns 0, the reader's error, QRES_E_END if bits past the
 * end were consumed, or QRES_E_DATA if a skipped bit is not zero.
 */
QRES_MUST_CHECK QRES_API int
qres_bit_reader_align(struct qres_bit_reader *reader);

/* Stores the complete 32-bit words of `held`, for qres_bit_writer_put. */
QRES_API void qres_bit_writer_spill(struct qres_bit_writer *writer);

/* Refills `held` to at least 32 bits, for qres_bit_reader_get. */
QRES_API void qres_bit_reader_fill(struct qres_bit_reader *reader);

/* Writes `count` bits, 0 to 32. The higher bits of `value` must be zero. */
static inline void qres_bit_writer_put(struct qres_bit_writer *writer,
                                       uint32_t value, unsigned count) {
    writer->held |= (uint64_t)value << writer->count;
    writer->count += count;
    if (writer->count >= 32) {
        qres_bit_writer_spill(writer);
    }
}

/*
 * Reads `count` bits, 0 to 32. Bits past the end are zero; a later read or
 * qres_bit_reader_finish then reports QRES_E_END.
 */
static inline uint32_t qres_bit_reader_get(struct qres_bit_reader *reader,
                                           unsigned count) {
    uint32_t value;

    if (reader->count < count) {
        qres_bit_reader_fill(reader);
    }
    value = (uint32_t)(reader->held & (((uint64_t)1 << count) - 1));
    reader->held >>= count;
    reader->count -= count;
    return value;
}

/* Like qres_bit_writer_put, for 0 to 64 bits. */
QRES_API void qres_bit_writer_put64(struct qres_bit_writer *writer,
                                    uint64_t value, unsigned count);

/* Like qres_bit_reader_get, for 0 to 64 bits. */
QRES_API uint64_t qres_bit_reader_get64(struct qres_bit_reader *reader,
                                        unsigned count);

/* ---- Rice ------------------------------------------------------------ */

#define QRES_RICE_QUOTIENT_MAX 24 /* unary ones before the long form */
#define QRES_RICE_BITS_MAX     (QRES_RICE_QUOTIENT_MAX + 64) /* per value */

/*
 * Writes a Rice code with parameter k, 0 to 63: the quotient value >> k in
 * unary (ones, then a zero), followed by the low k bits. A quotient of
 * QRES_RICE_QUOTIENT_MAX or more uses the long form: QRES_RICE_QUOTIENT_MAX
 * ones and all 64 bits of the value.
 *
 * See Rice, Some Practical Universal Noiseless Coding Techniques, JPL 79-22.
 */
QRES_API void qres_rice_put(struct qres_bit_writer *writer, uint64_t value,
                            unsigned k);

/* Reads a Rice code. Sets QRES_E_DATA if it uses the long form needlessly. */
QRES_API uint64_t qres_rice_get(struct qres_bit_reader *reader, unsigned k);

/*
 * Writes the exponent code of a value below 2^63, which suits run lengths and
 * rare large values. It consists of n = floor(log2(value + 1)) as a Rice code
 * with k = 2, and the low n bits of value + 1. In stream order, 0 is 000 and 5
 * is 001 01.
 */
QRES_API void qres_exponent_put(struct qres_bit_writer *writer, uint64_t value);

/* Reads an exponent code. Sets QRES_E_DATA if the exponent exceeds 63. */
QRES_API uint64_t qres_exponent_get(struct qres_bit_reader *reader);

/* ---- bit-packing ------------------------------------------------------ */

#define QRES_PACK_BLOCK       128 /* maximum values per block */
#define QRES_PACK_HEADER_BITS 14  /* per block */

/* The maximum size of `count` packed values, in bits. */
#define QRES_PACK_BOUND_BITS(count)                                            \
    ((((count) + QRES_PACK_BLOCK - 1) / QRES_PACK_BLOCK) *                     \
         QRES_PACK_HEADER_BITS +                                               \
     (count)*64)

/*
 * Writes a block of 1 to QRES_PACK_BLOCK values, from which the caller has
 * subtracted the frame of reference.
 *
 * The block contains the width (7 bits), the number of exceptions (7 bits) and
 * the low `width` bits of each value. Each exception follows as its index (7
 * bits), its extra width minus one (6 bits) and its high bits. The width is the
 * smallest that minimises the size of the block.
 */
QRES_API void qres_pack_put(struct qres_bit_writer *writer,
                            const uint64_t *values, size_t count);
/* Reads a block of `count` values. Sets QRES_E_DATA for an invalid header. */
QRES_API void qres_pack_get(struct qres_bit_reader *reader, uint64_t *values,
                            size_t count);
/* Returns the exact number of bits that qres_pack_put would write. */
QRES_API size_t qres_pack_cost(const uint64_t *values, size_t count);

/* ---- probabilities ------------------------------------------------------ */

/*
 * Tables of the logit ln(p / (1 - p)) in Q8, with p in units of 2^-12, and of
 * its inverse. Mixers combine models by adding logits (spec/arithmetic.md 4.4).
 */
QRES_API extern const int16_t qres_logistic_stretch_table[4096];
QRES_API extern const int16_t qres_logistic_squash_table[4096];

/* Returns the logit of p / 4096, for p in 1..4095: -2129..2129, in Q8. */
static inline int32_t qres_logistic_stretch(uint32_t p) {
    return qres_logistic_stretch_table[p];
}

/* Returns the probability for any Q8 logit: 4..4092, in units of 2^-12. */
static inline uint32_t qres_logistic_squash(int64_t x) {
    uint32_t p = (uint32_t)qres_logistic_squash_table[2048 + (x < -2048  ? -2048
                                                              : x > 2047 ? 2047
                                                                         : x)];

    return p < 4 ? 4 : p > 4092 ? 4092 : p;
}

#ifdef __cplusplus
}
#endif

#endif
