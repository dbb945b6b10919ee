/*
 * sequence.c: operations on sequences that encoding and decoding share.
 *
 * Module: transform. Spec: spec/transforms.md 2, 4 and 5.
 */
#include "sequence.h"

#include "qres/cells.h"

#include <string.h>

#define SORTED_RUN_MIN                                                         \
    16 /* mean length from which runs are sorted as a whole */

static void put_indexes(uint16_t *out, size_t first, size_t count) {
    uint16_t index = (uint16_t)first;

    for (size_t i = 0; i < count; i++) {
        out[i] = index++;
    }
}

int qres_frame_init(struct page_frame *frame,
                    const struct qres_transform_context *context,
                    unsigned operands, size_t count) {
    uint16_t *rows = SCRATCH_ARRAY(&frame->scratch, uint16_t, count);

    put_indexes(rows, 0, count);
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
static void sort_indexes(struct scratch scratch, const int64_t *keys,
                         uint16_t *order, size_t count) {
    uint16_t *before = SCRATCH_ARRAY(&scratch, uint16_t, count);
    uint32_t *starts = SCRATCH_ARRAY(&scratch, uint32_t, 257);
    uint64_t varying = 0;

    for (size_t i = 0; i < count; i++) {
        varying |= (uint64_t)keys[order[i]] ^ (uint64_t)keys[0];
    }
    for (unsigned shift = 0; shift < 64; shift += 8) {
        if ((varying >> shift & 255) == 0) {
            continue;
        }
        memcpy(before, order, count * sizeof *order);
        memset(starts, 0, 257 * sizeof *starts);
        for (size_t i = 0; i < count; i++) {
            starts[key_byte(keys[before[i]], shift) + 1]++;
        }
        for (unsigned i = 0; i < 256; i++) {
            starts[i + 1] += starts[i];
        }
        for (size_t i = 0; i < count; i++) {
            order[starts[key_byte(keys[before[i]], shift)]++] = before[i];
        }
    }
}

#ifndef QRES_SMALL
#define KEY_SLOT_BITS 14
#define KEY_SLOTS     (1u << KEY_SLOT_BITS)

/* A hash table of the distinct keys. */
struct key_table {
    uint32_t places[KEY_SLOTS]; /* counts, then places in the order */
    uint16_t firsts[KEY_SLOTS]; /* the first index of each key */
    uint16_t slots[];           /* of each index */
};

/*
 * Sorts only the distinct keys, which saves floats seven passes of eight.
 * Returns 0 if there are too many keys or collisions, or too little memory.
 */
static int sort_by_counting(struct scratch scratch, const int64_t *keys,
                            uint16_t *order, size_t count) {
    struct key_table *table;
    size_t collisions = 0;
    size_t distinct = 0;

    if (count < KEY_SLOTS / 4 ||
        (size_t)(scratch.end - scratch.next) < sizeof *table + 5 * count) {
        return 0;
    }
    table =
        scratch_take(&scratch, sizeof *table + count * sizeof *table->slots);
    memset(table->places, 0, sizeof table->places);
    for (size_t i = 0; i < count; i++) {
        uint32_t slot = hash_value((uint64_t)keys[i]) >> (32 - KEY_SLOT_BITS);

        while (table->places[slot] != 0 &&
               keys[table->firsts[slot]] != keys[i]) {
            if (++collisions > count) {
                return 0;
            }
            slot = (slot + 1) % KEY_SLOTS;
        }
        if (table->places[slot]++ == 0) {
            table->firsts[slot] = order[distinct++] = (uint16_t)i;
        }
        table->slots[i] = (uint16_t)slot;
    }
    sort_indexes(scratch, keys, order, distinct);
    for (uint32_t end = (uint32_t)count; distinct-- != 0;) {
        uint32_t *place = &table->places[table->slots[order[distinct]]];

        end -= *place;
        *place = end;
    }
    for (size_t i = 0; i < count; i++) {
        order[table->places[table->slots[i]]++] = (uint16_t)i;
    }
    return 1;
}

static size_t find_run_end(const int64_t *keys, size_t at, size_t count) {
    int64_t key = keys[at];

    while (at + 4 <= count &&
           ((keys[at] ^ key) | (keys[at + 1] ^ key) | (keys[at + 2] ^ key) |
            (keys[at + 3] ^ key)) == 0) {
        at += 4;
    }
    while (at < count && keys[at] == key) {
        at++;
    }
    return at;
}

/*
 * Nulls and outliers leave long runs, of which only the starts are sorted.
 * Returns 0 if the runs are short.
 */
static int sort_by_runs(struct scratch scratch, const int64_t *keys,
                        uint16_t *order, size_t count) {
    size_t runs = 0;

    for (size_t i = 0; i < count; i = find_run_end(keys, i, count)) {
        if (runs == count / SORTED_RUN_MIN) {
            return 0;
        }
        order[runs++] = (uint16_t)i;
    }
    sort_indexes(scratch, keys, order, runs);
    for (size_t end = count; runs-- != 0;) {
        size_t length = find_run_end(keys, order[runs], count) - order[runs];

        end -= length;
        put_indexes(order + end, order[runs], length);
    }
    return 1;
}
#endif

uint16_t *qres_sequence_sort(struct scratch *scratch, const int64_t *keys,
                             size_t count) {
    uint16_t *order = SCRATCH_ARRAY(scratch, uint16_t, count);

#ifndef QRES_SMALL
    if (sort_by_runs(*scratch, keys, order, count) ||
        sort_by_counting(*scratch, keys, order, count)) {
        return order;
    }
#endif
    put_indexes(order, 0, count);
    sort_indexes(*scratch, keys, order, count);
    return order;
}

void qres_sequence_keys(const struct sequence *sequence,
                        const struct tree_step *step, int64_t *keys) {
    const int64_t *cells = operand_cells(sequence, step->parameters[1]);
    const int64_t *second = operand_cells(sequence, step->parameters[2]);

    for (uint32_t i = 0, phase = 0; i < sequence->count; i++) {
        keys[i] =
            step->kind == QRES_TRANSFORM_KEY ? cells[sequence->rows[i]] : phase;
        phase = phase + 1 != (uint32_t)step->parameters[1] ? phase + 1 : 0;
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
