/*
 * conform_codec.c: conformance of front ends, pages and taps.
 *
 * Tests: conformance of room codec. Spec: spec/format.md 4 and 5.
 */
#include "qres/codec.h"
#include "qres/fix.h"
#include "qres/nudge.h"

#include "conform.h"
#include "scratch.h"

#include <string.h>

#define ROWS     320
#define ROWS_MAX 640 /* enough that coefficients are looked for */

_Static_assert(QRES_PAGE_WORK_SIZE(ROWS_MAX) <= SCRATCH_SIZE, "room");

static int64_t cells[ROWS_MAX];
static int64_t decoded[ROWS_MAX];
static int64_t alphabet[QRES_ALPHABET_MAX];
uint64_t conform_scratch[SCRATCH_SIZE / 8];
static uint8_t page[QRES_PAGE_BOUND(ROWS_MAX, 8)];

static void fold_types(struct conform *c) {
    uint8_t bytes[80];

    conform_section(c, "codec.type");
    for (unsigned type = 0; type < QRES_TYPE_BYTES; type++) {
        size_t width = qres_type_width((enum qres_type)type);

        conform_u32(c, (uint32_t)width);
        conform_i64(c, qres_type_missing((enum qres_type)type));
        for (unsigned i = 0; i < sizeof bytes; i++) {
            bytes[i] = (uint8_t)conform_random(c);
        }
        qres_type_load((enum qres_type)type, bytes, 9, 8, cells);
        for (unsigned i = 0; i < 8; i++) {
            int64_t order = 0;

            conform_i64(c, cells[i]);
            conform_i32(
                c, qres_type_order((enum qres_type)type, cells[i], &order));
            conform_i64(c, order);
        }
        qres_type_store((enum qres_type)type, cells, 8, bytes + 1, 8);
        conform_bytes(c, bytes, sizeof bytes);
    }
}

/* A float of its kind: decimal, any bits, repeated with gaps. */
static int64_t float_cell(struct conform *c, unsigned type, unsigned kind,
                          unsigned index) {
    int64_t x = conform_sample(c, kind, index);
    uint64_t bits = (uint64_t)x;

    if (kind % 4 == 2) {
        /* A curve to the last bit, with noise now and then. */
        int64_t phase = (int64_t)(index % 96) - 48;

        x = phase * (2304 - phase * phase) * 104729;
        x += kind % 8 == 2 ? 0 : qres_asr64(conform_sample(c, 1, index), 40);
        bits = type == QRES_TYPE_F32 ? qres_float32_from_fixed(x, -33)
                                     : qres_float64_from_fixed(x * 3, -33);
        return qres_int64(bits);
    }
    if (kind % 6 == 5) {
        /* Eight digits, wherever the point stands. */
        x = qres_asr64(x, 9) % 100000000;
        return qres_int64(type == QRES_TYPE_F32
                              ? qres_decimal_to_float32(x / 1000, 4)
                              : qres_decimal_to_float64(x, 7 + (index & 1)));
    }
    if (kind % 4 != 1 || (x & 3) == 0) {
        unsigned places = kind % 7;

        if (kind % 4 == 3) {
            x = qres_asr64(x, 7) & 15;
        }
        bits = type == QRES_TYPE_F32 ? qres_decimal_to_float32(x, places)
                                     : qres_decimal_to_float64(x, places);
        if (kind % 5 == 4) {
            bits = qres_float32_widen(qres_decimal_to_float32(x, places));
        }
    }
    if (kind % 3 == 2 && (conform_random(c) & 15) == 0) {
        return qres_type_missing((enum qres_type)type);
    }
    return qres_int64(type == QRES_TYPE_F32 ? bits & UINT32_MAX : bits);
}

static void make_cells(struct conform *c, unsigned type, unsigned kind) {
    for (unsigned i = 0; i < ROWS; i++) {
        uint8_t bytes[8];

        if (type >= QRES_TYPE_F32) {
            cells[i] = float_cell(c, type, kind, i);
            continue;
        }
        qres_store64(bytes, (uint64_t)conform_sample(c, kind, i));
        qres_type_load((enum qres_type)type, bytes, 8, 1, &cells[i]);
        if (kind % 3 == 2 && (conform_random(c) & 15) == 0) {
            cells[i] = qres_type_missing((enum qres_type)type);
        }
    }
}

/* Whether the signal is the same with and without the cells. */
static int has_one_signal(struct qres_page_output output, size_t size) {
    static int16_t signals[2][ROWS];
    int status;

    output.links.signal = signals[0];
    status = qres_page_decode_linked(&output, page, size, conform_scratch);
    output.links.signal = signals[1];
    return qres_page_decode_signal(&output, page, size, conform_scratch) ==
               status &&
           memcmp(signals[0], signals[1], output.count * sizeof **signals) == 0;
}

/* By way of samples: folded only where they are not what they should be. */
static void fold_samples(struct conform *c, const struct qres_column *column,
                         size_t size, size_t count) {
    static int64_t way[ROWS];
    struct qres_page_output output = {column, way, count, 0, {{0}, 0}};
    static uint8_t samples[8 * ROWS];
    int status = qres_page_decode_samples(&output, page, size, conform_scratch,
                                          samples, 8);

    if (status == QRES_OK && !has_one_signal(output, size)) {
        conform_u32(c, 0);
    }
    for (size_t i = 0; status == QRES_OK && i < count; i++) {
        int64_t cell;

        qres_type_load((enum qres_type)column->type, samples + 8 * i, 8, 1,
                       &cell);
        if (cell != decoded[i]) {
            conform_i64(c, cell);
        }
    }
}

static void fold_decode(struct conform *c, const struct qres_column *column,
                        size_t size, size_t count) {
    int status =
        qres_page_decode(column, page, size, conform_scratch, decoded, count);

    conform_i32(c, status);
    for (size_t i = 0; status == QRES_OK && i < count; i++) {
        conform_i64(c, decoded[i]);
    }
    fold_samples(c, column, size, count);
}

/* A bit of a page, as training sees it. */
static void fold_bit(void *context, struct qres_residual_coder *coder,
                     unsigned slow, unsigned quick, unsigned bit,
                     unsigned even) {
    conform_u32(context, slow << 16 | quick << 2 | even << 1 | bit);
    qres_residual_update(coder, slow, quick, bit);
}

static void fold_page(struct conform *c, const struct qres_column *column,
                      unsigned level, size_t count) {
    struct qres_page_input input = {.column = column,
                                    .cells = cells,
                                    .count = count,
                                    .level = (uint8_t)level};
    struct qres_page_summary summary = {0, 0, 0, 0};

    conform_i32(c, qres_page_encode(&input, conform_scratch, page,
                                    QRES_PAGE_BOUND(count, 8), &summary));
    conform_u32(c, (uint32_t)summary.size);
    conform_u32(c, summary.missing);
    conform_u32(c, summary.escapes);
    conform_u32(c, summary.method);
    conform_bytes(c, page, summary.size);
    fold_decode(c, column, summary.size, count);
    conform_i32(c, qres_page_observe(&input, conform_scratch, fold_bit, c));
    for (unsigned i = 0; i < 3; i++) {
        uint64_t x = conform_random(c);

        page[(size_t)((x >> 16) % summary.size)] ^= (uint8_t)x;
        fold_decode(c, column, summary.size - (size_t)(x >> 62), count);
    }
    conform_i32(c, qres_page_encode_plain(&input, conform_scratch, page,
                                          sizeof page, &summary));
    conform_bytes(c, page, summary.size);
}

static void fold_pages(struct conform *c) {
    conform_section(c, "codec.page");
    for (unsigned round = 0; round < 4 * QRES_TYPE_BYTES; round++) {
        unsigned type = round % QRES_TYPE_BYTES;
        unsigned kind = round / QRES_TYPE_BYTES + type;
        struct qres_column column = {.type = (uint8_t)type};

        make_cells(c, type, kind);
        qres_front_detect((enum qres_type)type, cells, ROWS, &column.front,
                          alphabet, conform_scratch);
        conform_u32(c, column.front.base);
        conform_u32(c, column.front.narrow);
        conform_u32(c, column.front.places);
        conform_u32(c, column.front.alphabet_count);
        for (uint32_t i = 0; i < column.front.alphabet_count; i++) {
            conform_i64(c, column.front.alphabet[i]);
        }
        make_cells(c, type, kind + (round % 3 == 0));
        fold_page(c, &column, round & 1, ROWS);
        fold_page(c, &column, ~round & 1, 1 + (round * 7 & 63));
        fold_page(c, &column, QRES_LEVEL_BEST, 1 + (round * 13 & 127));
    }
}

/* Series on lattices of their own: numbers, points, pages. */
static void fold_segments(struct conform *c) {
    conform_section(c, "front.segment");
    for (unsigned round = 0; round < 16; round++) {
        struct qres_column column = {.type = QRES_TYPE_F32};
        struct qres_front_map map;
        unsigned digits = round % 4 < 2 ? 8 : 0;

        column.front.base = QRES_BASE_ORDERED;
        if (round % 2 == 1) {
            column.type = QRES_TYPE_F64;
            column.front.base = QRES_BASE_DIGITS;
            column.front.digits = (uint8_t)(4 + round % 9);
        }
        conform_i32(c, qres_front_map_init(&map, (enum qres_type)column.type,
                                           &column.front));
        for (unsigned start = 0; start < ROWS; start += 40) {
            struct qres_segment segment = {
                .kind = (uint8_t)(1 + conform_random(c) % 3), .length = 40};

            segment.factor = 1;
            segment.exponent = -30 - (int32_t)(round % 8);
            segment.scale = (int64_t)(conform_random(c) >> 38) + 1;
            segment.origin = qres_asr64(qres_int64(conform_random(c)), 28);
            for (unsigned i = 0; i < 40; i++) {
                decoded[i] = qres_asr64(conform_sample(c, 0, start + i), 4);
            }
            if (segment.kind != QRES_SEGMENT_AFFINE) {
                qres_segment_normalise(&segment, decoded);
            }
            conform_u64(c, segment.factor);
            conform_i32(c, segment.exponent);
            for (unsigned i = 0; i < 40; i++) {
                struct qres_point point =
                    qres_segment_point(&segment, decoded[i] - decoded[0]);

                cells[start + i] = qres_front_map_backward(
                    &map, qres_point_round(&map, point, digits));
                conform_i64(c, cells[start + i]);
            }
        }
        fold_page(c, &column, round / 2 & 1, ROWS);
    }
}

static void fold_untap(struct conform *c, size_t size, unsigned count) {
    struct qres_untap untap;
    int status = qres_untap_init(&untap, page, size);

    conform_i32(c, status);
    for (unsigned i = 0; status == QRES_OK && i < count; i++) {
        int64_t sample = 0;

        status = qres_untap_pull(&untap, &sample);
        conform_i64(c, sample);
    }
    conform_i32(c, status == QRES_OK ? qres_untap_finish(&untap) : status);
}

static void fold_taps(struct conform *c) {
    struct qres_column column = {.type = QRES_TYPE_I64};
    struct qres_tap tap;
    unsigned scale = 0;

    conform_section(c, "codec.tap");
    for (unsigned kind = 0; kind < 16; kind++) {
        unsigned count = kind * 20;
        size_t size = 0;

        qres_tap_init(&tap, kind < 12 ? scale : 4 * kind % (QRES_SCALE_MAX + 1),
                      page, sizeof page);
        for (unsigned i = 0; i < count; i++) {
            conform_i32(c, qres_tap_push(&tap, conform_sample(c, kind, i)));
        }
        conform_i32(c, qres_tap_finish(&tap, &size));
        scale = qres_tap_scale(&tap);
        conform_u32(c, scale);
        conform_bytes(c, page, size);
        if (count != 0) {
            fold_decode(c, &column, size, count);
        }
        fold_untap(c, size, count);
        fold_untap(c, size / 2, count);
        page[0] ^= (uint8_t)(kind & 1);
        fold_untap(c, size, count + 1);
    }
}

static void fold_linked_page(struct conform *c,
                             const struct qres_column *column,
                             int16_t signals[][ROWS_MAX], unsigned level) {
    static int16_t signal[ROWS_MAX];
    struct qres_page_input input = {.column = column,
                                    .cells = cells,
                                    .count = ROWS_MAX,
                                    .level = (uint8_t)level};
    struct qres_page_output output = {
        .column = column, .cells = decoded, .count = ROWS_MAX};
    struct qres_page_summary summary = {0, 0, 0, 0};

    for (unsigned i = 0; i < column->reference_count; i++) {
        input.links.references[i] = signals[column->references[i]];
    }
    output.links = input.links;
    output.links.signal = signal;
    conform_i32(c, qres_page_encode(&input, conform_scratch, page, sizeof page,
                                    &summary));
    conform_bytes(c, page, summary.size);
    conform_i32(c, qres_page_decode_linked(&output, page, summary.size,
                                           conform_scratch));
    for (unsigned i = 0; i < ROWS_MAX; i++) {
        conform_i64(c, decoded[i]);
        conform_i32(c, signal[i]);
    }
}

/* A curve of which every number has eight digits, the point where it may. */
static void fold_digits(struct conform *c) {
    conform_section(c, "codec.digits");
    for (unsigned round = 0; round < 4; round++) {
        struct qres_column column = {.type = QRES_TYPE_F64};

        column.front.base = QRES_BASE_DECIMAL;
        column.front.places = 12;
        conform_i32(c, qres_front_check(QRES_TYPE_F64, &column.front));
        for (unsigned i = 0; i < ROWS; i++) {
            int64_t phase = (int64_t)((i + 5 * round) % 96) - 48;
            int64_t x = phase * (2304 - phase * phase) * 1301000077;
            unsigned places = 12;

            x += (int64_t)(conform_random(c) & 0xffffffff) >> round;
            while (qres_abs64(x) >= 100000000) {
                x /= 10;
                places--;
            }
            cells[i] = qres_int64(qres_decimal_to_float64(x, places));
        }
        fold_page(c, &column, QRES_LEVEL_EDGE, ROWS);
    }
}

/* Decimals as arithmetic leaves them: some floats beside. */
static void fold_nudges(struct conform *c) {
    conform_section(c, "codec.nudges");
    for (unsigned round = 0; round < 4; round++) {
        struct qres_column column = {.type = round & 1 ? QRES_TYPE_F32
                                                       : QRES_TYPE_F64};
        struct qres_front_map map;

        column.front.base = QRES_BASE_DECIMAL;
        column.front.places = 2;
        conform_i32(c, qres_front_map_init(&map, (enum qres_type)column.type,
                                           &column.front));
        for (unsigned i = 0; i < ROWS; i++) {
            int64_t k = 400 - 3 * (int64_t)(i % 97);
            int nudge = (int)(conform_random(c) >> 60) - 8;

            cells[i] = qres_front_map_backward(&map, k);
            if (k % (2 + (int64_t)round) == 0) {
                cells[i] = qres_nudge_apply(&map, cells[i], nudge);
            }
            conform_i32(c, (int32_t)qres_nudge_forward(&map, cells[i], &k));
            conform_i64(c, k);
        }
        fold_page(c, &column, round % (QRES_LEVEL_BEST + 1), ROWS);
    }
}

/* What column `index` measures: the later ones hear the ones before. */
static void make_linked(struct conform *c, unsigned index,
                        int16_t signals[][ROWS_MAX]) {
    for (unsigned i = 0; i < ROWS_MAX; i++) {
        cells[i] = (int64_t)(conform_random(c) & 255);
        if (index > 2 && i > 0) {
            cells[i] += 3 * signals[index / 2][i];
        }
        if (index == 7 && i > 1) {
            cells[i] += 2 * cells[i - 1] - cells[i - 2] - cells[i - 2] / 16;
        } else if (index == 6) {
            cells[i] = cells[i] / 8 + conform_sample(c, 0, i % 24) % 5000;
        }
    }
}

/* Columns of which the later ones follow others, and their pages. */
static void fold_links(struct conform *c) {
    static struct qres_column columns[8];
    static int16_t signals[8][ROWS_MAX];
    struct qres_link_input input = {.rows = ROWS_MAX, .count = 8};

    conform_section(c, "codec.links");
    for (unsigned k = 0; k < 8; k++) {
        struct qres_page_input page_input = {.column = &columns[k],
                                             .cells = cells,
                                             .count = ROWS_MAX,
                                             .level = QRES_LEVEL_EDGE};

        columns[k].type = QRES_TYPE_I32;
        make_linked(c, k, signals);
        conform_i32(c,
                    qres_page_signal(&page_input, conform_scratch, signals[k]));
        input.signals[k] = signals[k];
    }
    qres_columns_link(columns, &input, conform_scratch);
    for (unsigned k = 0; k < 8; k++) {
        conform_u32(c, columns[k].reference_count);
        for (unsigned i = 0; i < columns[k].reference_count; i++) {
            conform_u32(c, columns[k].references[i]);
        }
    }
    for (unsigned k = 4; k < 8; k++) {
        make_linked(c, k, signals);
        fold_linked_page(c, &columns[k], signals, QRES_LEVEL_EDGE);
        fold_linked_page(c, &columns[k], signals, QRES_LEVEL_BEST);
    }
}

void conform_codec(struct conform *c) {
    fold_types(c);
    fold_pages(c);
    fold_segments(c);
    fold_taps(c);
    fold_digits(c);
    fold_nudges(c);
    fold_links(c);
}
