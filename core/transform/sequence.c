/*
 * sequence.c: operations on sequences that encoding and decoding share.
 *
 * Module: transform. Spec: spec/transforms.md 2, 4 and 5.
 */
#include "sequence.h"

#include "qres/cells.h"
#include "scan_simd.h"
#include "value_scans.h"

#include <string.h>

#define SORTED_RUN_MIN                                                         \
    16 /* mean length from which runs are sorted as a whole */

#ifdef SCAN_SIMD
QRES_SIMD static size_t put_index_vectors(uint16_t *out, size_t first,
                                          size_t count) {
    simd_u32 pairs = (simd_prefix_sum(simd_splat(1)) - 1) * 0x20002 +
                     ((uint32_t)first * 0x10001 + 0x10000);
    size_t i = 0;

    for (; i + SIMD_SIZE / 2 <= count; i += SIMD_SIZE / 2) {
        simd_store(out + i, pairs);
        pairs += 0x10001 * (SIMD_SIZE / 2);
    }
    return i;
}

QRES_SIMD static size_t total_signal_vectors(const int16_t *signal,
                                             size_t count, uint16_t *totals) {
    simd_u32 total = {0};
    size_t i = 0;

    for (; i + SIMD_SIZE / 2 <= count; i += SIMD_SIZE / 2) {
        simd_u32 pairs = simd_load(signal + i);
        simd_u32 sums = simd_prefix_sum(pairs + (pairs >> 16));
        simd_u32 odd = total + sums;

        simd_store(totals + i, odd << 16 | ((odd - (pairs >> 16)) & 0xffff));
        total += simd_last(sums);
    }
    return i;
}

/* Converts the cells of floats to ordinals, or the reverse. */
QRES_SIMD static size_t flip_float_vectors(const int64_t *from, int64_t *values,
                                           size_t count, unsigned format,
                                           int to_cells) {
    uint64_t sign = (uint64_t)1 << (format == NUMBER_FLOAT32 ? 31 : 63);
    uint64_t flipped = to_cells ? sign - 1 : ~sign;
    size_t i = 0;

    for (; i + SCAN_LANES <= count; i += SCAN_LANES) {
        simd_u64 x = scan_load(from + i) & (2 * sign - 1);

        simd_store(values + i,
                   (simd_u32)(x ^ ((simd_u64)((x & sign) == sign) & flipped)));
    }
    return i;
}
#endif

static void put_indexes(uint16_t *out, size_t first, size_t count) {
    for (size_t i = SCAN_VECTORS(put_index_vectors(out, first, count));
         i < count; i++) {
        out[i] = (uint16_t)(first + i);
    }
}

int qres_frame_init(struct page_frame *frame,
                    const struct qres_transform_context *context,
                    unsigned operands, size_t count) {
    uint16_t *rows = SCRATCH_ARRAY(&frame->scratch, uint16_t, count);

    put_indexes(rows, 0, count);
    frame->page_work = context->page_work;
    frame->totals = NULL;
    frame->order = NULL;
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

static void total_signal(const int16_t *signal, size_t count,
                         uint16_t *totals) {
    size_t row = SCAN_VECTORS(total_signal_vectors(signal, count, totals));
    uint16_t total = row != 0 ? totals[row - 1] : 0;

    for (; row < count; row++) {
        total = (uint16_t)(total + signal[row]);
        totals[row] = total;
    }
}

/* Sums a signal between the rows of consecutive values, in either direction. */
static const int16_t *gather_signal(struct page_frame *frame,
                                    const struct sequence *sequence,
                                    unsigned reference, uint16_t *totals) {
    uint16_t *sums = SCRATCH_ARRAY(&frame->scratch, uint16_t, sequence->count);
    int is_summed = frame->totals != NULL && reference < frame->total_count;
    uint16_t total = 0;

    if (frame->totals != NULL) {
        totals = frame->totals + (size_t)reference * frame->root.count;
        frame->total_count += is_summed ? 0u : 1u;
    }
    if (!is_summed) {
        total_signal(frame->links->references[reference], frame->root.count,
                     totals);
    }
    for (size_t i = 0; i < sequence->count; i++) {
        uint16_t next = totals[sequence->rows[i]];

        sums[i] = (uint16_t)(next - total);
        total = next;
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
        links->references[i] = sequence->rows == frame->root.rows
                                   ? frame->links->references[i]
                                   : gather_signal(frame, sequence, i, totals);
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
        varying |= (uint64_t)keys[order[i]] ^ (uint64_t)keys[order[0]];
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
#define INSERTED_MAX  24 /* keys that are sorted by insertion */
#define KEY_SLOT_BITS 14
#define KEY_SLOTS     (1u << KEY_SLOT_BITS)

static void sort_part(struct scratch scratch, const int64_t *keys,
                      uint16_t *order, size_t count) {
    if (count > INSERTED_MAX) {
        sort_indexes(scratch, keys, order, count);
        return;
    }
    for (size_t i = 1; i < count; i++) {
        uint16_t index = order[i];
        size_t at = i;

        for (; at != 0 && keys[order[at - 1]] > keys[index]; at--) {
            order[at] = order[at - 1];
        }
        order[at] = index;
    }
}

/* A part of the distance between a key and the least one. */
struct key_digit {
    uint64_t least;
    uint64_t mask;
    unsigned shift;
};

static size_t digit_of_key(struct key_digit digit, int64_t key) {
    return (size_t)(((uint64_t)key - digit.least) >> digit.shift & digit.mask);
}

/* Places both ends of `before` at once, as equal digits delay each other. */
static void sort_by_digit(struct scratch scratch, const int64_t *keys,
                          struct key_digit digit, const uint16_t *before,
                          uint16_t *order, size_t count) {
    size_t size = (size_t)digit.mask + 1;
    uint32_t *starts = SCRATCH_ARRAY(&scratch, uint32_t, 2 * size);
    uint32_t *ends = starts + size;
    uint32_t total = 0;

    memset(starts, 0, 2 * size * sizeof *starts);
    for (size_t i = 0; i < count / 2; i++) {
        starts[digit_of_key(digit, keys[2 * i])]++;
        ends[digit_of_key(digit, keys[2 * i + 1])]++;
    }
    starts[digit_of_key(digit, keys[count - 1])] += (uint32_t)(count % 2);
    for (size_t i = 0; i < size; i++) {
        uint32_t equal = starts[i] + ends[i];

        starts[i] = total;
        ends[i] = total += equal;
    }
    for (size_t i = 0; i < (count + 1) / 2; i++) {
        uint16_t front = before[i];
        uint16_t back = before[count - 1 - i];

        order[starts[digit_of_key(digit, keys[front])]++] = front;
        order[--ends[digit_of_key(digit, keys[back])]] = back;
    }
}

/* The widest digit whose table is small beside the keys. */
static unsigned key_digit_bits(size_t count) {
    return count < 2048 ? qres_bit_length64(count) : 12;
}

/*
 * Radix sort over the two leading digits, which separate most keys; ties are
 * sorted afterwards. Returns 0 if there is too little memory.
 */
static int sort_by_prefix(struct scratch scratch, const int64_t *keys,
                          value_bounds bounds, uint16_t *order, size_t count) {
    unsigned bits = qres_bit_length64(bounds.span);
    unsigned width = key_digit_bits(count);
    unsigned ignored = bits > 2 * width ? bits - 2 * width : 0;
    unsigned low = bits > width ? (bits - ignored) / 2 : 0;
    struct key_digit digit = {(uint64_t)bounds.least, (1u << low) - 1, ignored};
    struct scratch rest = scratch;
    uint16_t *before = SCRATCH_ARRAY(&rest, uint16_t, count);

    if (!scratch_has(rest, 2 * sizeof(uint32_t) << width)) {
        return 0;
    }
    put_indexes(low != 0 ? order : before, 0, count);
    if (low != 0) {
        sort_by_digit(rest, keys, digit, order, before, count);
    }
    digit.shift += low;
    digit.mask = (1u << (bits - digit.shift)) - 1;
    sort_by_digit(rest, keys, digit, before, order, count);
    digit = (struct key_digit){digit.least, UINT32_MAX, ignored};
    for (size_t end = 1; ignored != 0 && end < count; end++) {
        if (keys[order[end]] < keys[order[end - 1]]) {
            size_t prefix = digit_of_key(digit, keys[order[end]]);
            size_t start = end - 1;

            while (start != 0 &&
                   digit_of_key(digit, keys[order[start - 1]]) == prefix) {
                start--;
            }
            while (end < count &&
                   digit_of_key(digit, keys[order[end]]) == prefix) {
                end++;
            }
            sort_part(scratch, keys, order + start, end - start);
        }
    }
    return 1;
}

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
        !scratch_has(scratch, sizeof *table + 5 * count)) {
        return 0;
    }
    table =
        scratch_take(&scratch, sizeof *table + count * sizeof *table->slots);
    memset(table->places, 0, sizeof table->places);
    for (size_t i = 0; i < count; i++) {
        uint32_t slot = hash_value((uint64_t)keys[i]) >> (32 - KEY_SLOT_BITS);

        while (table->places[slot] != 0 &&
               keys[table->firsts[slot]] != keys[i]) {
            if (++collisions > count || distinct > 1024 + i / 4) {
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

/*
 * Nulls and outliers leave long runs, of which only the starts are sorted.
 * Returns 0 if the runs are short.
 */
static int sort_by_runs(struct scratch scratch, const int64_t *keys,
                        uint16_t *order, size_t count) {
    size_t runs = qres_scan_runs(keys, count, count / SORTED_RUN_MIN, order);
    uint16_t *starts;
    int64_t *heads;

    if (runs > count / SORTED_RUN_MIN) {
        return 0;
    }
    starts = SCRATCH_ARRAY(&scratch, uint16_t, runs);
    heads = SCRATCH_ARRAY(&scratch, int64_t, runs);
    for (size_t i = 0; i < runs; i++) {
        starts[i] = order[i];
        heads[i] = keys[order[i]];
        order[i] = (uint16_t)i;
    }
    sort_part(scratch, heads, order, runs);
    for (size_t i = runs, end = count; i-- != 0;) {
        size_t run = order[i];
        size_t length =
            (run + 1 < runs ? starts[run + 1] : count) - starts[run];

        end -= length;
        put_indexes(order + end, starts[run], length);
    }
    return 1;
}

/* Two keys, as of nulls and values: both counters stay in registers. */
static void sort_two_keys(const int64_t *keys, int64_t least, uint16_t *order,
                          size_t count) {
    size_t low = 0;
    size_t high = 0;

    for (size_t i = 0; i < count; i++) {
        high += keys[i] == least;
    }
    for (size_t i = 0; i < count; i++) {
        size_t is_low = keys[i] == least;

        order[high + ((low - high) & (0 - is_low))] = (uint16_t)i;
        low += is_low;
        high += 1 - is_low;
    }
}

static int sort_quickly(struct scratch scratch, const int64_t *keys,
                        uint16_t *order, size_t count) {
    value_bounds bounds;

    if (count <= INSERTED_MAX) {
        put_indexes(order, 0, count);
        sort_part(scratch, keys, order, count);
        return 1;
    }
    if (sort_by_runs(scratch, keys, order, count)) {
        return 1;
    }
    bounds = qres_scan_bounds(keys, count);
    if (bounds.span == 1) {
        sort_two_keys(keys, bounds.least, order, count);
        return 1;
    }
    return (bounds.span >> key_digit_bits(count) != 0 &&
            sort_by_counting(scratch, keys, order, count)) ||
           sort_by_prefix(scratch, keys, bounds, order, count);
}
#endif

uint16_t *qres_sequence_sort(struct scratch *scratch, const int64_t *keys,
                             size_t count) {
    uint16_t *order = SCRATCH_ARRAY(scratch, uint16_t, count);

#ifndef QRES_SMALL
    if (sort_quickly(*scratch, keys, order, count)) {
        return order;
    }
#endif
    put_indexes(order, 0, count);
    sort_indexes(*scratch, keys, order, count);
    return order;
}

/* Devices usually have small numbers, and then one count places their rows. */
static void sort_rows(struct scratch scratch, const int64_t *keys, size_t count,
                      const struct key_order *order) {
    value_bounds bounds = qres_scan_bounds(keys, count);
    uint16_t *places = order->places;
    uint16_t *rows = order->rows;
    uint16_t *starts;

    if (bounds.span >= count) {
        memcpy(rows, qres_sequence_sort(&scratch, keys, count),
               count * sizeof *rows);
        for (size_t i = 0; i < count; i++) {
            places[rows[i]] = (uint16_t)i;
        }
        return;
    }
    starts = SCRATCH_ARRAY(&scratch, uint16_t, (size_t)bounds.span + 2);
    memset(starts, 0, ((size_t)bounds.span + 2) * sizeof *starts);
    for (size_t i = 0; i < count; i++) {
        starts[keys[i] - bounds.least + 1]++;
    }
    for (size_t key = 0; key < bounds.span; key++) {
        starts[key + 1] = (uint16_t)(starts[key + 1] + starts[key]);
    }
    for (size_t i = 0; i < count; i++) {
        uint16_t place = starts[keys[i] - bounds.least]++;

        places[i] = place;
        rows[place] = (uint16_t)i;
    }
}

const struct key_order *qres_frame_order(const struct page_frame *frame,
                                         const struct sequence *sequence,
                                         const struct tree_step *step) {
    const int64_t *keys = operand_cells(sequence, step->parameters[1]);
    const uint16_t *references = frame->column->references;
    int64_t second = step->parameters[2];
    struct key_order *order = frame->order;
    uint32_t key;

    if (order == NULL || keys == NULL || step->kind != QRES_TRANSFORM_KEY ||
        step->parameters[0] == 0 || sequence->depth > 1 ||
        (second != 0 && operand_cells(sequence, second) == NULL)) {
        return NULL;
    }
    key = references[step->parameters[1] - 1] + 1u;
    key += second != 0 ? (references[second - 1] + 1u) << 16 : 0;
    if (order->key != key) {
        order->key = key;
        if (second != 0) {
            qres_sequence_keys(sequence, step, sequence->values);
            keys = sequence->values;
        }
        sort_rows(frame->scratch, keys, sequence->count, order);
    }
    return order;
}

uint32_t qres_sequence_key_end(const int64_t *keys, const uint16_t *order,
                               uint32_t start, uint32_t end) {
    while (end - start > 1) {
        uint32_t middle = (start + end) / 2;

        *(keys[order[middle]] == keys[order[start]] ? &start : &end) = middle;
    }
    return end;
}

void qres_sequence_keys(const struct sequence *sequence,
                        const struct tree_step *step, int64_t *keys) {
    const int64_t *cells = operand_cells(sequence, step->parameters[1]);
    const int64_t *second = operand_cells(sequence, step->parameters[2]);
    uint32_t period = (uint32_t)step->parameters[1];

    if (step->kind == QRES_TRANSFORM_KEY) {
        for (size_t i = 0; i < sequence->count; i++) {
            keys[i] = cells[sequence->rows[i]];
        }
    } else {
        for (uint32_t i = 0, phase = 0; i < sequence->count; i++) {
            keys[i] = phase;
            phase = phase + 1 != period ? phase + 1 : 0;
        }
    }
    for (size_t i = 0; second != NULL && i < sequence->count; i++) {
        keys[i] = combine_keys(keys[i], second[sequence->rows[i]]);
    }
}

void qres_sequence_to_cells(const struct sequence *sequence) {
    unsigned format = sequence->format;
    size_t count = format > NUMBER_DIGITS_MAX ? sequence->count : 0;
    size_t i = SCAN_VECTORS(flip_float_vectors(
        sequence->values, sequence->values, count, format, 1));

    for (; i < count; i++) {
        sequence->values[i] = number_to_cell(format, sequence->values[i]);
    }
}

void qres_sequence_load(const struct sequence *sequence, const int64_t *cells) {
    unsigned format = sequence->format;
    size_t count = sequence->count;

    if (format <= NUMBER_DIGITS_MAX) {
        if (cells != sequence->values) {
            memcpy(sequence->values, cells, count * sizeof *cells);
        }
        return;
    }
    for (size_t i = SCAN_VECTORS(
             flip_float_vectors(cells, sequence->values, count, format, 0));
         i < count; i++) {
        sequence->values[i] = number_from_cell(format, cells[i]);
    }
}

void qres_sequence_from_cells(const struct sequence *sequence) {
    qres_sequence_load(sequence, sequence->values);
}

void qres_sequence_from_decimals(const struct sequence *sequence,
                                 unsigned places) {
    struct qres_front_map map = {.decimal = qres_decimal_at(places),
                                 .step = 1,
                                 .base = QRES_BASE_DECIMAL,
                                 .wide = sequence->format == NUMBER_FLOAT64};

    qres_cells_map(&map, sequence->values, sequence->count);
    if (!sequence->wants_cells) {
        qres_sequence_from_cells(sequence);
    }
}
