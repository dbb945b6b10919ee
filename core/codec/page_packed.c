/*
 * page_packed.c: the page of fixed-width blocks, for short or noisy runs.
 *
 * Room: codec. Spec: spec/format.md 5.3.
 *
 * Nothing is predicted: a block of 128 values takes as many bits each as its
 * widest, but for exceptions (qres_pack_put). What is packed is the distance
 * from the smallest value of the page, or the zigzag step from the value
 * before.
 *
 * Example: 1000 1003 1001 1002 have the offsets 0 3 1 2, two bits each.
 */
#include "page.h"

/* Choices of the encoder, which looks at a few blocks before it counts all. */
#define STRIDE      8 /* of the blocks that are looked at first */
#define SAMPLED_MIN (4 * STRIDE * QRES_PACK_BLOCK) /* values, for that */

enum packed_mode {
    PACKED_OFFSET, /* value - smallest */
    PACKED_DELTA,  /* zigzag of value - value before */
    PACKED_MODE_COUNT
};

/* What goes into the header: the smallest value, or the first. */
static int64_t find_reference(const struct page *page, unsigned mode) {
    const int64_t *values = page->values;
    int64_t reference = page->value_count != 0 ? values[0] : 0;

    for (size_t i = 1; mode == PACKED_OFFSET && i < page->value_count; i++) {
        reference = values[i] < reference ? values[i] : reference;
    }
    return reference;
}

/* Fills page->packed with the block that starts at `start`; its length. */
static size_t transform(struct page *page, unsigned mode, int64_t reference,
                        size_t start) {
    const int64_t *values = page->values + start;
    uint64_t *packed = page->packed + start;
    size_t left = page->value_count - start;
    size_t count = left < QRES_PACK_BLOCK ? left : QRES_PACK_BLOCK;

    QRES_ASSERT(start < page->value_count);
    if (mode == PACKED_OFFSET) {
        for (size_t i = 0; i < count; i++) {
            packed[i] = (uint64_t)values[i] - (uint64_t)reference;
        }
        return count;
    }
    packed[0] =
        qres_zigzag(start != 0 ? qres_sub64_wrap(values[0], values[-1]) : 0);
    for (size_t i = 1; i < count; i++) {
        packed[i] = qres_zigzag(qres_sub64_wrap(values[i], values[i - 1]));
    }
    return count;
}

/* Bits of each `stride`-th block; no more are counted past `limit` bytes. */
static size_t count_bits(struct page *page, unsigned mode, int64_t reference,
                         size_t stride, size_t limit) {
    size_t bits = 0;

    for (size_t i = 0; i < page->value_count && bits / 8 <= limit;
         i += stride * QRES_PACK_BLOCK) {
        size_t count = transform(page, mode, reference, i);

        bits += qres_pack_cost(page->packed + i, count);
    }
    return bits;
}

/* Bits of all blocks; more than `limit` bytes where a few say so clearly. */
static size_t blocks_cost(struct page *page, unsigned mode, int64_t reference,
                          size_t limit) {
    size_t fair =
        limit / STRIDE + limit / STRIDE / (page->quick_size != 0 ? 32 : 4);

    if (page->value_count >= SAMPLED_MIN) {
        size_t bits = count_bits(page, mode, reference, STRIDE, fair);

        if (bits / 8 > fair) {
            return 8 * limit + 8;
        }
    }
    return count_bits(page, mode, reference, 1, limit);
}

/*
 * Bytes behind the method byte in the better mode, without marks and
 * what is added: a lower bound, exact if there are none and it is below
 * `limit`.
 */
size_t qres_page_packed_size(struct page *page, size_t limit, unsigned *mode) {
    size_t best = limit;

    for (unsigned m = 0; m < PACKED_MODE_COUNT; m++) {
        int64_t reference = find_reference(page, m);
        size_t size = 1 + (blocks_cost(page, m, reference, best) + 7) / 8 +
                      page->escapes * page->width;
        uint64_t head = qres_zigzag(reference);

        do {
            size++;
            head >>= 7;
        } while (head != 0);
        if (size < best) {
            best = size;
            *mode = m;
        }
    }
    return best;
}

int qres_page_packed_encode(struct page *page, const int64_t *cells,
                            unsigned mode, struct qres_writer *out) {
    int64_t reference = find_reference(page, mode);
    struct qres_bit_writer bits;

    QRES_ASSERT(mode < PACKED_MODE_COUNT && page->value_count <= page->count);
    qres_writer_u8(out, (uint8_t)mode);
    qres_writer_varint(out, qres_zigzag(reference));
    if (out->error != QRES_OK) {
        return out->error;
    }
    qres_bit_writer_init(&bits, out->data + out->position,
                         out->size - out->position);
    qres_page_marks_put(page, cells, &bits);
    for (size_t i = 0; i < page->value_count; i += QRES_PACK_BLOCK) {
        size_t count = transform(page, mode, reference, i);

        qres_pack_put(&bits, page->packed + i, count);
    }
    out->error = qres_bit_writer_finish(&bits);
    out->position += bits.position;
    return out->error;
}

static void get_blocks(struct page *page, struct qres_bit_reader *bits,
                       unsigned mode, int64_t reference) {
    uint64_t *packed = page->packed;

    QRES_ASSERT(page->value_count <= page->count);
    for (size_t done = 0; done < page->value_count; done += QRES_PACK_BLOCK) {
        size_t left = page->value_count - done;
        size_t count = left < QRES_PACK_BLOCK ? left : QRES_PACK_BLOCK;
        int64_t *values = page->values + done;

        qres_pack_get(bits, packed, count);
        for (size_t i = 0; i < count; i++) {
            if (mode == PACKED_DELTA) {
                reference =
                    qres_add64_wrap(reference, qres_unzigzag(packed[i]));
                values[i] = reference;
            } else {
                values[i] = qres_int64((uint64_t)reference + packed[i]);
            }
        }
    }
}

int qres_page_packed_decode(struct page *page, int64_t *cells, unsigned flags,
                            struct qres_reader *in) {
    struct qres_bit_reader bits;
    unsigned mode = qres_reader_u8(in);
    int64_t reference = qres_unzigzag(qres_reader_varint(in));
    int error;

    if (in->error != QRES_OK || mode >= PACKED_MODE_COUNT) {
        return in->error != QRES_OK ? in->error : QRES_E_DATA;
    }
    qres_bit_reader_init(&bits, in->data + in->position,
                         in->size - in->position);
    error = qres_page_marks_get(page, cells, flags, &bits);
    if (error != QRES_OK) {
        return error;
    }
    qres_page_values_aim(page, cells);
    get_blocks(page, &bits, mode, reference);
    error = qres_bit_reader_finish(&bits);
    if (error != QRES_OK) {
        return error;
    }
    if (page->links->signal != NULL) {
        page->scale = qres_model_scale(page->values, page->value_count);
    }
    return qres_page_values_place(page, cells);
}
