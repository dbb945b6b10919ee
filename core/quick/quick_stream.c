/*
 * quick_stream.c: writes and reads zero, Rice, raw and sparse streams.
 *
 * Module: quick. Spec: spec/quick.md 4.
 *
 * A Rice code is a unary quotient and k low bits. Stored apart, quotients are
 * decoded a byte at a time and low bits a vector at a time, and neither waits
 * for the length of the previous code.
 */
#include "quick_stream.h"

#include <string.h>

#ifdef QRES_COMPUTED_TABLES /* bindings/wasm fills them at start-up */
extern const uint64_t unary_positions[256];
extern const uint8_t unary_counts[256];
#else
#include "unary_table.h"
#endif

#define RAW_BITS_MIN 30 /* mean parameter from which Rice codes do not pay */

static void clear_padding(uint32_t *values, size_t count) {
    memset(values + count, 0, (quick_padded(count) - count) * sizeof *values);
}

/* ---- writing ------------------------------------------------------------- */

/* Returns the number of low bits per lane. */
static size_t put_parameters(const uint8_t *parameters, size_t count,
                             struct quick_unary *unary) {
    struct quick_unary local = *unary;
    uint32_t previous = 0;
    size_t bits = 0;

    for (size_t b = 0; b < count; b++) {
        uint32_t code = quick_zigzag(parameters[b] - previous);

        for (; code >= QUICK_CONTINUE; code -= QUICK_CONTINUE) {
            quick_unary_put(&local, 1u << QUICK_CONTINUE, QUICK_CONTINUE + 1);
        }
        quick_unary_put(&local, 1u << code, code + 1);
        previous = parameters[b];
        bits += 4 * (previous - (previous != 0));
    }
    *unary = local;
    return bits;
}

static void write_low_bits(uint8_t *low, size_t bits, struct qres_writer *out) {
    size_t size = bits / 32 * 4 * QUICK_WORDS;
    const uint8_t *last = low + size;

    for (size_t lane = 0; lane < QUICK_WORDS; lane++) {
        qres_store32(low + size, qres_load32(last + 4 * lane));
        size += (bits % 32 + 7) / 8;
    }
    qres_writer_bytes(out, low, size);
}

static void write_escapes(const struct quick_blocks *blocks,
                          const uint32_t *values, size_t block_count,
                          struct qres_writer *out) {
    for (size_t b = 0; b < block_count; b++, values += QUICK_BLOCK) {
        for (uint32_t mask = blocks->escapes[b]; mask != 0; mask &= mask - 1) {
            uint32_t value = values[quick_position(quick_first_bit(mask))];

            qres_writer_varint(out, (value >> (blocks->parameters[b] - 1)) -
                                        QUICK_ESCAPE);
        }
    }
}

static void write_rice(struct quick_stream_writer *writer,
                       const uint32_t *values, size_t count,
                       struct qres_writer *out) {
    struct quick_blocks *blocks = &writer->blocks;
    size_t block_count = quick_block_count(count);

    if (block_count != 0) {
        struct quick_unary unary = {writer->unary, 0, 0};
        size_t bits = put_parameters(blocks->parameters, block_count, &unary);
        size_t size;

        writer->kernels->pack(values, block_count * QUICK_BLOCK, blocks,
                              &unary);
        size = (size_t)(unary.next - writer->unary) + (unary.count != 0);
        QRES_ASSERT(size <= QUICK_UNARY_MAX);
        qres_writer_varint(out, size);
        qres_writer_bytes(out, writer->unary, size);
        write_low_bits(blocks->low, bits, out);
        write_escapes(blocks, values, block_count, out);
    }
    for (size_t i = block_count * QUICK_BLOCK; i < count; i++) {
        qres_writer_varint(out, values[i]);
    }
}

static void choose_parameters(struct quick_stream_writer *writer,
                              uint32_t *values, size_t count) {
    clear_padding(values, count);
    writer->kernels->measure(values, quick_padded(count),
                             writer->blocks.parameters);
}

/* Requires the parameters of the values. */
static void write_dense(struct quick_stream_writer *writer,
                        const uint32_t *values, size_t count,
                        struct qres_writer *out) {
    size_t sum = 0;

    for (size_t b = 0; b * QUICK_BLOCK < count; b++) {
        sum += writer->blocks.parameters[b];
    }
    if (sum == 0) {
        qres_writer_u8(out, QUICK_ZERO);
    } else if (sum * QUICK_BLOCK < RAW_BITS_MIN * quick_padded(count)) {
        qres_writer_u8(out, QUICK_RICE);
        write_rice(writer, values, count, out);
    } else {
        for (size_t i = 0; i < count; i++) {
            qres_store32(writer->blocks.low + 4 * i, values[i]);
        }
        qres_writer_u8(out, QUICK_RAW);
        qres_writer_bytes(out, writer->blocks.low, 4 * count);
    }
}

static uint32_t count_ones(uint32_t x) {
    x -= x >> 1 & 0x55555555;
    x = (x & 0x33333333) + (x >> 2 & 0x33333333);
    return ((x + (x >> 4)) & 0x0f0f0f0f) * 0x01010101 >> 24;
}

/* Whether the codes of the zeros cost more than the positions of the others. */
static int prefers_sparse(struct quick_stream_writer *writer,
                          const uint32_t *values, size_t count) {
    size_t zero_bits = 0;
    size_t others = 0;

    if (!writer->kernels->match(values, quick_padded(count), 0,
                                writer->zeros)) {
        return 0;
    }
    for (size_t b = 0; b < count / QUICK_BLOCK; b++) {
        uint32_t zeros = count_ones(writer->zeros[b]);

        zero_bits += zeros * writer->blocks.parameters[b] + 1;
        others += QUICK_BLOCK - zeros;
    }
    return others != 0 && zero_bits > 5 * others / 2 + 48;
}

static void write_sparse(struct quick_stream_writer *writer, uint32_t *values,
                         size_t count, struct qres_writer *out) {
    size_t kept = 0;
    size_t next = 0;

    for (size_t b = 0; b * QUICK_BLOCK < count; b++) {
        for (uint32_t mask = ~writer->zeros[b]; mask != 0; mask &= mask - 1) {
            size_t i = b * QUICK_BLOCK + quick_first_bit(mask);

            writer->gaps[kept] = (uint32_t)(i - next);
            values[kept++] = values[i] - 1;
            next = i + 1;
        }
    }
    qres_writer_u8(out, QUICK_SPARSE);
    qres_writer_varint(out, kept);
    choose_parameters(writer, writer->gaps, kept);
    write_dense(writer, writer->gaps, kept, out);
    choose_parameters(writer, values, kept);
    write_dense(writer, values, kept, out);
}

void qres_quick_stream_write(struct quick_stream_writer *writer,
                             uint32_t *values, size_t count,
                             struct qres_writer *out) {
    QRES_ASSERT(count <= QUICK_TILE);
    choose_parameters(writer, values, count);
    if (prefers_sparse(writer, values, count)) {
        write_sparse(writer, values, count, out);
    } else {
        write_dense(writer, values, count, out);
    }
}

/* ---- reading ------------------------------------------------------------- */

static inline uint8_t *expand_byte(uint8_t byte, int is_odd, uint8_t *ends) {
    qres_store64(ends,
                 unary_positions[byte] | (is_odd ? 0x0808080808080808u : 0));
    return ends + unary_counts[byte];
}

/* Lists the positions of the set bits, mod 16; returns the end of the list. */
static const uint8_t *expand_unary(const uint8_t *bytes, size_t size,
                                   uint8_t *ends) {
    size_t i = 0;

    for (; i + 4 <= size; i += 4) {
        ends = expand_byte(bytes[i], 0, ends);
        ends = expand_byte(bytes[i + 1], 1, ends);
        ends = expand_byte(bytes[i + 2], 0, ends);
        ends = expand_byte(bytes[i + 3], 1, ends);
    }
    for (; i < size; i++) {
        ends = expand_byte(bytes[i], i % 2 != 0, ends);
    }
    return ends;
}

/*
 * Decodes the parameters from the codes in [at, end). Returns the first
 * quotient, or NULL unless exactly the quotients remain.
 */
static const uint8_t *get_parameters(const uint8_t *at, const uint8_t *end,
                                     size_t count, uint8_t *parameters,
                                     size_t *low_bits) {
    uint32_t parameter = 0;
    size_t used = 0;
    size_t sum = 0;

    for (size_t b = 0; b < count; b++) {
        uint32_t change = 0;
        uint32_t code;

        do {
            if (at == end) {
                return NULL;
            }
            code = (at[0] - 1u - at[-1]) % 16;
            change += code;
            at++;
        } while (code == QUICK_CONTINUE);
        parameter += quick_unzigzag(change);
        if (parameter > 32) {
            return NULL;
        }
        parameters[b] = (uint8_t)parameter;
        used += parameter != 0;
        sum += parameter;
    }
    *low_bits = 4 * (sum - used);
    return (size_t)(end - at) == used * QUICK_BLOCK ? at : NULL;
}

/* Copies the low bits, so that vectors can be loaded beyond their end. */
static void read_low_bits(struct qres_reader *in, size_t bits, uint8_t *low) {
    size_t size = bits / 32 * 4 * QUICK_WORDS;
    size_t rest = (bits % 32 + 7) / 8;
    const uint8_t *bytes = qres_reader_bytes(in, size + rest * QUICK_WORDS);

    if (bytes != NULL) {
        memset(low + size, 0, 8 * QUICK_WORDS);
        memcpy(low, bytes, size + rest * QUICK_WORDS);
        low += size;
        for (size_t lane = QUICK_WORDS - 1; lane > 0; lane--) {
            qres_store32(low + 4 * lane, qres_load32(low + rest * lane));
        }
    }
}

static void read_blocks(struct quick_stream_reader *reader,
                        struct qres_reader *in, size_t block_count,
                        uint32_t *values) {
    struct quick_blocks *blocks = &reader->blocks;
    size_t size = quick_read_number(in, QUICK_UNARY_MAX);
    const uint8_t *unary = qres_reader_bytes(in, size);
    const uint8_t *quotients;
    size_t bits = 0;

    if (unary == NULL) {
        return;
    }
    reader->ends[0] = 15; /* position -1 */
    quotients = get_parameters(reader->ends + 1,
                               expand_unary(unary, size, reader->ends + 1),
                               block_count, blocks->parameters, &bits);
    read_low_bits(in, bits, blocks->low);
    if (!quick_require(in, quotients != NULL)) {
        return;
    }
    reader->kernels->unpack(blocks, quotients, block_count * QUICK_BLOCK,
                            values);
    for (size_t b = 0; b < block_count; b++, values += QUICK_BLOCK) {
        for (uint32_t mask = blocks->escapes[b]; mask != 0; mask &= mask - 1) {
            values[quick_position(quick_first_bit(mask))] +=
                quick_read_number(in, UINT32_MAX)
                << (blocks->parameters[b] - 1);
        }
    }
}

static void read_dense(struct quick_stream_reader *reader,
                       struct qres_reader *in, unsigned coding, size_t count,
                       uint32_t *values) {
    size_t block_count = quick_block_count(count);

    if (coding == QUICK_RICE) {
        if (block_count != 0) {
            read_blocks(reader, in, block_count, values);
        }
        for (size_t i = block_count * QUICK_BLOCK; i < count; i++) {
            values[i] = quick_read_number(in, UINT32_MAX);
        }
    } else if (coding == QUICK_RAW) {
        const uint8_t *bytes = qres_reader_bytes(in, 4 * count);

        for (size_t i = 0; bytes != NULL && i < count; i++) {
            values[i] = qres_load32(bytes + 4 * i);
        }
    } else if (quick_require(in, coding == QUICK_ZERO)) {
        memset(values, 0, count * sizeof *values);
    }
}

static void read_sparse(struct quick_stream_reader *reader,
                        struct qres_reader *in, size_t count,
                        uint32_t *values) {
    size_t kept = quick_read_number(in, (uint32_t)count);
    size_t next = 0;
    size_t i = 0;

    read_dense(reader, in, qres_reader_u8(in), kept, reader->gaps);
    read_dense(reader, in, qres_reader_u8(in), kept, reader->nonzeros);
    if (in->error != QRES_OK) {
        return;
    }
    memset(values, 0, count * sizeof *values);
    for (; i < kept && reader->gaps[i] < count - next; i++) {
        next += reader->gaps[i];
        values[next++] = reader->nonzeros[i] + 1;
    }
    (void)quick_require(in, i == kept);
}

void qres_quick_stream_read(struct quick_stream_reader *reader,
                            struct qres_reader *in, size_t count,
                            uint32_t *values) {
    unsigned coding = qres_reader_u8(in);

    QRES_ASSERT(count <= QUICK_TILE);
    if (coding == QUICK_SPARSE) {
        read_sparse(reader, in, count, values);
    } else {
        read_dense(reader, in, coding, count, values);
    }
    clear_padding(values, count);
}
