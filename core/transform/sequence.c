/*
 * sequence.c: operations on sequences that encoding and decoding share.
 *
 * Module: transform. Spec: spec/transforms.md 2, 4 and 5.
 */
#include "sequence.h"

#include "qres/cells.h"

#include <string.h>

int qres_frame_init(struct page_frame *frame,
                    const struct qres_transform_context *context,
                    unsigned operands, size_t count) {
    uint16_t *rows = SCRATCH_ARRAY(&frame->scratch, uint16_t, count);

    for (uint32_t i = 0; i < (uint32_t)count; i++) {
        rows[i] = (uint16_t)i;
    }
    frame->page_work = context->page_work;
    frame->root.rows = rows;
    frame->root.operands = &frame->operands;
    frame->root.count = (uint32_t)count;
    frame->root.format = (uint8_t)number_format_of(frame->column->type);
    for (unsigned i = 0; i < frame->column->reference_count; i++) {
        int is_used = (operands >> i & 1) != 0;

        if (frame->links->references[i] == NULL ||
            (is_used && context->cells[i] == NULL)) {
            return QRES_E_ARG;
        }
        frame->operands.cells[i] = is_used ? context->cells[i] : NULL;
        frame->operands.formats[i] =
            (uint8_t)number_format_of(context->types[i]);
    }
    return QRES_OK;
}

/* Sums a signal between the rows of consecutive values, in either direction. */
static const int16_t *gather_signal(struct page_frame *frame,
                                    const struct sequence *sequence,
                                    const int16_t *signal, uint16_t *totals) {
    uint16_t *sums = SCRATCH_ARRAY(&frame->scratch, uint16_t, sequence->count);
    uint16_t total = 0;

    for (size_t row = 0; row < frame->root.count; row++) {
        total = (uint16_t)(total + signal[row]);
        totals[row] = total;
    }
    total = 0;
    for (size_t i = 0; i < sequence->count; i++) {
        sums[i] = (uint16_t)(totals[sequence->rows[i]] - total);
        total = totals[sequence->rows[i]];
    }
    return (const int16_t *)sums;
}

void qres_frame_leaf(struct page_frame *frame, const struct sequence *sequence,
                     unsigned signal_count, struct qres_page_links *links) {
    uint16_t *totals =
        SCRATCH_ARRAY(&frame->scratch, uint16_t, frame->root.count);
    struct qres_column *leaf = &frame->leaf;

    leaf->type = sequence->format == NUMBER_FLOAT32   ? QRES_TYPE_F32
                 : sequence->format == NUMBER_FLOAT64 ? QRES_TYPE_F64
                                                      : QRES_TYPE_I64;
    leaf->front.base =
        leaf->type == QRES_TYPE_I64 ? QRES_BASE_NATIVE : QRES_BASE_ORDERED;
    leaf->prior = frame->column->prior;
    leaf->reference_count = (uint8_t)signal_count;
    for (unsigned i = 0; i < signal_count; i++) {
        const int16_t *signal = frame->links->references[i];

        links->references[i] =
            sequence->rows == frame->root.rows
                ? signal
                : gather_signal(frame, sequence, signal, totals);
    }
}

void qres_frame_sibling(struct page_frame *frame, struct sequence *sequence,
                        const struct sequence *sibling) {
    struct operands *operands =
        SCRATCH_ARRAY(&frame->scratch, struct operands, 1);

    memset(operands, 0, sizeof *operands);
    operands->cells[0] = sibling->values;
    operands->formats[0] = sibling->format;
    sequence->operands = operands;
    sequence->rows = frame->root.rows;
}

static unsigned key_byte(int64_t key, unsigned shift) {
    return (unsigned)(((uint64_t)key ^ (uint64_t)1 << 63) >> shift) & 255;
}

/* Radix sort, least significant byte first, over the bytes that vary. */
uint16_t *qres_sequence_sort(struct scratch *scratch, const int64_t *keys,
                             size_t count) {
    uint16_t *order = SCRATCH_ARRAY(scratch, uint16_t, count);
    struct scratch temporary = *scratch;
    uint16_t *before = SCRATCH_ARRAY(&temporary, uint16_t, count);
    uint32_t *starts = SCRATCH_ARRAY(&temporary, uint32_t, 257);
    uint64_t varying = 0;

    for (size_t i = 0; i < count; i++) {
        order[i] = (uint16_t)i;
        varying |= (uint64_t)keys[i] ^ (uint64_t)keys[0];
    }
    for (unsigned shift = 0; shift < 64; shift += 8) {
        if ((varying >> shift & 255) == 0) {
            continue;
        }
        memcpy(before, order, count * sizeof *order);
        memset(starts, 0, 257 * sizeof *starts);
        for (size_t i = 0; i < count; i++) {
            starts[key_byte(keys[i], shift) + 1]++;
        }
        for (unsigned i = 0; i < 256; i++) {
            starts[i + 1] += starts[i];
        }
        for (size_t i = 0; i < count; i++) {
            order[starts[key_byte(keys[before[i]], shift)]++] = before[i];
        }
    }
    return order;
}

void qres_sequence_keys(const struct sequence *sequence,
                        const struct tree_step *step, int64_t *keys) {
    const int64_t *cells = operand_cells(sequence, step->parameters[1]);
    const int64_t *second = operand_cells(sequence, step->parameters[2]);

    for (uint32_t i = 0; i < sequence->count; i++) {
        keys[i] = step->kind == QRES_TRANSFORM_KEY
                      ? cells[sequence->rows[i]]
                      : i % (uint32_t)step->parameters[1];
        if (second != NULL) {
            keys[i] = combine_keys(keys[i], second[sequence->rows[i]]);
        }
    }
}

void qres_sequence_to_cells(const struct sequence *sequence) {
    unsigned format = sequence->format;
    size_t count = format > NUMBER_DIGITS_MAX ? sequence->count : 0;

    for (size_t i = 0; i < count; i++) {
        sequence->values[i] = number_to_cell(format, sequence->values[i]);
    }
}

void qres_sequence_from_cells(const struct sequence *sequence) {
    unsigned format = sequence->format;
    size_t count = format > NUMBER_DIGITS_MAX ? sequence->count : 0;

    for (size_t i = 0; i < count; i++) {
        sequence->values[i] = number_from_cell(format, sequence->values[i]);
    }
}

void qres_sequence_from_decimals(const struct sequence *sequence,
                                 unsigned places) {
    struct qres_front_map map = {.decimal = qres_decimal_at(places),
                                 .step = 1,
                                 .base = QRES_BASE_DECIMAL,
                                 .wide = sequence->format == NUMBER_FLOAT64};

    qres_cells_map(&map, sequence->values, sequence->count);
    qres_sequence_from_cells(sequence);
}
