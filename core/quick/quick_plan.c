/*
 * quick_plan.c: chooses the mapping and the step of a sequence from samples.
 *
 * Module: quick. Spec: spec/quick.md 5.
 */
#include "quick_encoder.h"

#include <string.h>

#define PICK_COUNT      64
#define PLACES32_MAX    10 /* 10^10 is the last power that binary32 holds */
#define ROWS_PER_SAMPLE 24 /* of the sequence, per row that is scored */

/*
 * Puts PICK_COUNT cells into encoder->cells, in pairs of neighbours. Repeated
 * values and nulls cost little under any mapping, and are skipped.
 */
static void pick_cells(struct quick_encoder *encoder,
                       const struct quick_sequence *sequence) {
    const int64_t *cells = sequence->cells;
    int64_t *picks = encoder->cells;
    int64_t null = sequence->header.null;
    int64_t last = null;
    size_t count = 0;
    size_t row = 0;

    for (size_t i = 0; i < PICK_COUNT - 1; i++) {
        size_t start = i / 2 * sequence->count / (PICK_COUNT / 2);

        row = row < start ? start : row;
        while (row < sequence->count &&
               (cells[row] == last || cells[row] == null)) {
            row++;
        }
        if (row < sequence->count) {
            last = picks[count++] = cells[row];
        }
    }
    picks[count++] = cells[sequence->count - 1];
    for (size_t i = count; i < PICK_COUNT; i++) {
        picks[i] = picks[i - count];
    }
}

/* The estimated bits of the mapped picks, comparable with their mantissas. */
static unsigned score_decimals(const struct quick_encoder *encoder,
                               const struct quick_header *header) {
    unsigned bits = 0;

    for (size_t i = 0; i < PICK_COUNT; i++) {
        uint32_t offset = encoder->planes[QUICK_OFFSET][i];
        unsigned length = qres_bit_length64(quick_zigzag(offset));

        if (offset == QUICK_NOT_DECIMAL) {
            bits += header->is_wide ? 80 : 48;
        } else {
            bits += qres_bit_length64(
                qres_abs64(qres_int64(quick_integer(encoder, header, i))));
            bits += length + (length < 5 ? length : 5);
        }
    }
    return bits;
}

static void choose_mapping(struct quick_encoder *encoder,
                           struct quick_header *header) {
    const uint32_t *offsets = encoder->planes[QUICK_OFFSET];
    unsigned most = header->is_wide ? QUICK_PLACES_MAX : PLACES32_MAX;
    unsigned least = PICK_COUNT * (header->is_wide ? 52u : 23u);
    uint8_t best = QUICK_ORDERED;
    uint64_t used = (uint64_t)1 << 29;

    /* Ordered bits with a step omit the zeros of a widened binary32. */
    for (size_t i = 0; header->is_wide && i < PICK_COUNT; i++) {
        used |= (uint64_t)encoder->cells[i];
    }
    if (header->is_wide && used << 35 == 0) {
        least = PICK_COUNT * 24;
    }
    for (header->mapping = 0; header->mapping <= most; header->mapping++) {
        uint32_t inexact = 0;
        uint32_t near = 0;
        unsigned bits;

        (void)qres_quick_tile_map(encoder, header, encoder->cells, PICK_COUNT);
        for (size_t i = 0; i < PICK_COUNT; i++) {
            inexact |= offsets[i];
            near += offsets[i] + 64 <= 128;
        }
        bits = near > PICK_COUNT / 2 ? score_decimals(encoder, header) : least;
        if (bits < least) {
            least = bits;
            best = header->mapping;
        }
        if (inexact == 0) {
            break;
        }
    }
    header->mapping = best;
}

/* The greatest common divisor of the differences between the picks. */
static void choose_step(struct quick_encoder *encoder,
                        struct quick_header *header) {
    uint64_t step = 0;
    uint64_t base = 0;
    int has_base = 0;

    (void)qres_quick_tile_map(encoder, header, encoder->cells, PICK_COUNT);
    for (size_t i = 0; i < PICK_COUNT && step != 1; i++) {
        uint64_t x = quick_integer(encoder, header, i);

        if (!quick_is_patch(encoder, i)) {
            base = has_base ? base : x;
            has_base = 1;
            step = qres_gcd64(qres_abs64(qres_int64(x - base)), step);
        }
    }
    if (step > 1) {
        header->step = step;
        header->base = base;
    }
}

/* Maps evenly spaced runs to planes, and returns their number. */
static size_t sample_runs(struct quick_encoder *encoder,
                          const struct quick_sequence *sequence) {
    size_t runs =
        2 + sequence->count / (ROWS_PER_SAMPLE * 2 * QUICK_RUN_SCORED) * 2;

    runs = runs < QUICK_RUNS_MAX ? runs : QUICK_RUNS_MAX;
    for (size_t i = 0; i < runs; i++) {
        qres_quick_tile_load(encoder, sequence, i * sequence->count / runs,
                             QUICK_RUN, encoder->cells + i * QUICK_RUN);
    }
    (void)qres_quick_tile_map(encoder, &sequence->header, encoder->cells,
                              runs * QUICK_RUN);
    return runs;
}

/* The patches of the sample that need a new value. */
static size_t count_outliers(const struct quick_encoder *encoder, int64_t null,
                             size_t count) {
    int64_t last = null;
    size_t outliers = 0;

    for (size_t b = 0; b < count / QUICK_BLOCK; b++) {
        for (uint32_t mask = encoder->patches[b]; mask != 0; mask &= mask - 1) {
            int64_t cell =
                encoder->cells[b * QUICK_BLOCK + quick_first_bit(mask)];

            outliers += cell != last;
            last = cell;
        }
    }
    return outliers;
}

static void choose_predictors(struct quick_encoder *encoder,
                              struct quick_sequence *sequence) {
    struct quick_header *header = &sequence->header;
    size_t runs = sample_runs(encoder, sequence);
    size_t count = runs * QUICK_RUN;
    size_t outliers = count_outliers(encoder, header->null, count);
    size_t first = 0;

    QRES_ASSERT(count != 0);
    sequence->has_outliers = outliers > count / 64;
    sequence->estimate =
        outliers * (header->is_wide ? 7 : 4) * sequence->count / count;
    while (first < count && quick_is_patch(encoder, first)) {
        first++;
    }
    memset(header->predictors, 0, sizeof header->predictors);
    for (unsigned plane = 0; plane < QUICK_PLANES; plane++) {
        struct quick_predictor *predictor = &header->predictors[plane];
        uint32_t *values = encoder->planes[plane];

        if (quick_has_plane(header, plane)) {
            predictor->kind =
                plane == QUICK_OFFSET ? QUICK_CONSTANT : QUICK_DELTA;
            predictor->previous = values[-1] =
                first < count ? values[first] : 0;
            qres_quick_tile_fill(encoder, predictor, values, count);
            sequence->estimate +=
                qres_quick_predictor_choose(encoder, sequence, plane, runs);
        }
    }
}

void qres_quick_plan(struct quick_encoder *encoder, enum qres_type type,
                     const int64_t *cells, size_t count,
                     struct quick_sequence *sequence) {
    sequence->cells = cells;
    sequence->count = count;
    sequence->null_count = 0;
    quick_header_init(&sequence->header, type);
    if (cells != NULL) {
        pick_cells(encoder, sequence);
        if (type >= QRES_TYPE_F32) {
            choose_mapping(encoder, &sequence->header);
        }
        choose_step(encoder, &sequence->header);
    }
    choose_predictors(encoder, sequence);
}
