/*
 * difference.c: encodes a model against a base, without loss.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 3.
 *
 * Keys count the representable numbers between two values, so a small change is
 * a small integer at any magnitude.
 */
#include "difference.h"

#include <string.h>

#include "fault.h"
#include "model_values.h"
#include "qres/fix.h"

enum { BLOCK_PREFIX_SIZE = 4 };

size_t difference_bound(const struct model_layout *layout) {
    size_t size = 0;

    for (struct model_block block = {0}; model_layout_next(layout, &block);) {
        size += BLOCK_PREFIX_SIZE + block.size;
    }
    return size;
}

static struct qres_quick describe_page(struct difference_base *base,
                                       const struct model_block *block) {
    size_t width = value_width(block->type);

    return (struct qres_quick){.work = base->work,
                               .count = block->count,
                               .type = width == 8   ? QRES_TYPE_I64
                                       : width == 4 ? QRES_TYPE_I32
                                                    : QRES_TYPE_I16};
}

/* ---- encoding ------------------------------------------------------------ */

/* Returns false if a value is not finite. */
static inline bool subtract_keys(enum value_type type, const uint8_t *values,
                                 const uint8_t *base, size_t count,
                                 int64_t *restrict cells) {
    const uint64_t sign = value_sign(type);
    uint64_t infinite = 0;

    for (size_t i = 0; i < count; i++) {
        uint64_t bits = value_load(type, values, i);
        uint64_t cell =
            value_key(type, bits) - value_key(type, value_load(type, base, i));

        infinite |= value_overflow(type, bits);
        cells[i] = qres_int64(((cell & (2 * sign - 1)) ^ sign) - sign);
    }
    return infinite == 0;
}

/* Writes the bytes of a changed block after the prefix, and sets their size. */
static int encode_block(struct difference_base *base,
                        const struct model_block *block, const uint8_t *values,
                        size_t *size) {
    const struct qres_quick page = describe_page(base, block);
    const uint8_t *before = base->model + block->offset;
    uint8_t *out = base->page + BLOCK_PREFIX_SIZE;
    struct qres_writer writer;
    size_t nulls;

    if (block->type == VALUE_F32 /* a constant type is faster */
            ? !subtract_keys(VALUE_F32, values, before, block->count,
                             base->cells)
            : !subtract_keys(block->type, values, before, block->count,
                             base->cells)) {
        return QRES_E_DATA;
    }
    qres_writer_init(&writer, out, block->size - 1);
    if (qres_quick_encode(&page, base->cells, &writer, &nulls) == QRES_OK) {
        *size = writer.position;
        return QRES_OK;
    }
    for (size_t i = 0; i < block->count; i++) {
        value_store(block->type, out, i, (uint64_t)base->cells[i]);
    }
    *size = block->size;
    return QRES_OK;
}

int difference_encode(struct difference_base *base, const uint8_t *model,
                      struct payload_spool *out) {
    for (struct model_block block = {0};
         model_layout_next(&base->layout, &block);) {
        const uint8_t *values = model + block.offset;
        size_t size = 0;

        if (memcmp(values, base->model + block.offset, block.size) != 0) {
            RETURN_IF_ERROR(encode_block(base, &block, values, &size));
        }
        qres_store32(base->page, (uint32_t)size);
        if (!spool_write(out, spool_size(out), base->page,
                         BLOCK_PREFIX_SIZE + size)) {
            return QRES_E_IO;
        }
    }
    return QRES_OK;
}

/* ---- decoding ------------------------------------------------------------ */

/* Replaces cells by values, and returns false if one is not finite. */
static inline bool add_base_keys(enum value_type type, const uint8_t *base,
                                 size_t count, uint8_t *restrict values) {
    uint64_t infinite = 0;

    for (size_t i = 0; i < count; i++) {
        uint64_t bits =
            value_key(type, value_key(type, value_load(type, base, i)) +
                                value_load(type, values, i));

        infinite |= value_overflow(type, bits);
        value_store(type, values, i, bits);
    }
    return infinite == 0;
}

static int read_spooled(struct difference_reader *reader, uint8_t *out,
                        size_t size) {
    if (size > spool_size(reader->spool) - reader->at) {
        return QRES_E_DATA;
    }
    reader->at += size;
    return spool_read(reader->spool, reader->at - size, out, size) ? QRES_OK
                                                                   : QRES_E_IO;
}

static int read_block_cells(struct difference_base *base,
                            struct difference_reader *reader,
                            const struct model_block *block, size_t size,
                            uint8_t *out) {
    const struct qres_quick page = describe_page(base, block);
    struct qres_reader in;

    if (size >= block->size) {
        return size == block->size ? read_spooled(reader, out, size)
                                   : QRES_E_DATA;
    }
    RETURN_IF_ERROR(read_spooled(reader, base->page, size));
    qres_reader_init(&in, base->page, size);
    return qres_quick_decode(&page, &in, base->cells, out,
                             value_width(block->type)) == QRES_OK
               ? QRES_OK
               : QRES_E_DATA;
}

int difference_read(struct difference_base *base,
                    struct difference_reader *reader,
                    const struct model_block *block, uint8_t *buffer,
                    const uint8_t **values) {
    const uint8_t *before = base->model + block->offset;
    uint8_t prefix[BLOCK_PREFIX_SIZE];
    bool is_finite;

    *values = before;
    RETURN_IF_ERROR(read_spooled(reader, prefix, sizeof prefix));
    if (qres_load32(prefix) == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(
        read_block_cells(base, reader, block, qres_load32(prefix), buffer));
    is_finite = block->type == VALUE_F32 /* a constant type is faster */
                    ? add_base_keys(VALUE_F32, before, block->count, buffer)
                    : add_base_keys(block->type, before, block->count, buffer);
    *values = buffer;
    return is_finite ? QRES_OK : QRES_E_DATA;
}

int difference_decode(struct difference_base *base,
                      const struct payload_spool *spool, uint8_t *out) {
    struct difference_reader reader = {spool, 0};

    if (out != NULL) {
        memcpy(out, base->model, MODEL_HEADER_SIZE);
    }
    for (struct model_block block = {0};
         model_layout_next(&base->layout, &block);) {
        uint8_t *buffer = out != NULL ? out + block.offset : base->values;
        const uint8_t *values;

        RETURN_IF_ERROR(
            difference_read(base, &reader, &block, buffer, &values));
        if (out != NULL && values != buffer) {
            memcpy(buffer, values, block.size);
        }
    }
    return reader.at == spool_size(spool) ? QRES_OK : QRES_E_DATA;
}
