/*
 * quick_encoder.h: the state that the parts of the quick encoder share.
 *
 * Module: quick. Spec: spec/quick.md 5.
 *
 * The encoder chooses a header from small samples (quick_plan.c and
 * quick_predictor.c), and then makes one pass over the tiles (quick_encode.c).
 * Cells that do not suit the header become patches, so no choice can be wrong.
 */
#ifndef QRES_QUICK_ENCODER_H
#define QRES_QUICK_ENCODER_H

#include "quick_stream.h"

#define QUICK_RUN        80 /* consecutive rows in the predictor's sample */
#define QUICK_RUN_SCORED 64 /* the last of them; the others start the filter */
#define QUICK_RUNS_MAX   16
#define QUICK_MARGIN     (QUICK_ALIGNMENT / 4) /* values before a plane */

struct quick_dictionary {
    int64_t keys[QUICK_DICTIONARY_MAX + 2];  /* by identifier; 1 is the null */
    int32_t ranks[QUICK_DICTIONARY_MAX + 2]; /* by identifier */
    int64_t entries[QUICK_DICTIONARY_MAX];   /* by rank */
    union {
        uint16_t slots[8 * QUICK_DICTIONARY_MAX]; /* identifiers; 0: empty */
        uint64_t sorting[2][QUICK_DICTIONARY_MAX];
    };
    uint16_t buckets[256];
    uint16_t identifiers[QRES_ROWS_MAX]; /* by row */
};

struct quick_sequence {
    struct quick_header header;
    const int64_t *cells; /* NULL: the dictionary's index of each row */
    size_t count;
    size_t null_count; /* in the tiles written so far */
    size_t estimate;   /* of the encoded size */
    int has_outliers;  /* many cells of the sample were patches, and not null */
};

struct quick_fit {
    int64_t correlations[QUICK_ORDER_MAX + 1];
    int64_t filters[QUICK_ORDER_MAX + 1][QUICK_ORDER_MAX]; /* by order */
    int64_t errors[QUICK_ORDER_MAX + 1];
    int32_t differences[QUICK_RUN];
    int16_t run[QUICK_RUN + QUICK_ORDER_MAX];
    unsigned bits; /* of the largest difference */
};

struct quick_encoder {
    uint32_t values[QUICK_PLANES][QUICK_MARGIN + QUICK_TILE];
    uint32_t residuals[QUICK_TILE];
    int64_t cells[QUICK_TILE];
    union {
        int64_t ordered[QUICK_TILE];
        uint8_t trial[8 * QUICK_TILE];
    };
    struct quick_stream_writer streams;
    struct quick_dictionary dictionary;
    const struct quick_write_kernels *kernels;
    uint32_t *planes[QUICK_PLANES];
    struct quick_sequence direct;
    struct quick_sequence entries;
    struct quick_sequence indexes;
    struct quick_fit fit;
    unsigned used;                  /* see quick_planes_used */
    uint64_t patch;                 /* the last one */
    uint32_t patches[QUICK_BLOCKS]; /* a mask */
};

/* The integer in the planes at row i. */
static inline uint64_t quick_integer(const struct quick_encoder *encoder,
                                     const struct quick_header *header,
                                     size_t i) {
    return quick_join(encoder->planes[QUICK_LOW][i],
                      header->is_wide ? encoder->planes[QUICK_HIGH][i] : 0);
}

static inline int quick_is_patch(const struct quick_encoder *encoder,
                                 size_t i) {
    return (encoder->patches[i / QUICK_BLOCK] >> i % QUICK_BLOCK & 1) != 0;
}

/* Copies `count` cells from row `first` on, repeating the sequence's last. */
void qres_quick_tile_load(const struct quick_encoder *encoder,
                          const struct quick_sequence *sequence, size_t first,
                          size_t count, int64_t *cells);

/* Converts whole blocks to planes and marks patches; returns whether any. */
int qres_quick_tile_map(struct quick_encoder *encoder,
                        const struct quick_header *header, const int64_t *cells,
                        size_t count);

/* Gives the patched rows of a plane the values that cost least. */
void qres_quick_tile_fill(const struct quick_encoder *encoder,
                          const struct quick_predictor *predictor,
                          uint32_t *values, size_t count);

/* Sets all fields of a sequence. */
void qres_quick_plan(struct quick_encoder *encoder, enum qres_type type,
                     const int64_t *cells, size_t count,
                     struct quick_sequence *sequence);

/*
 * Improves a plane's predictor on a sample of `runs` runs, an even number.
 * Returns the estimated size of the whole plane.
 */
size_t qres_quick_predictor_choose(struct quick_encoder *encoder,
                                   struct quick_sequence *sequence,
                                   unsigned plane, size_t runs);

/*
 * Builds the dictionary of a planned sequence. Returns the number of entries,
 * or 0 if a sample shows no promise or there are too many.
 */
size_t qres_quick_dictionary_build(struct quick_encoder *encoder,
                                   const struct quick_sequence *sequence);

#endif
