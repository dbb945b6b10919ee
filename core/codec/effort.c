/*
 * effort.c: the settings of the encoder's searches.
 *
 * Module: codec. Spec: spec/transforms.md 7 (informative).
 */
#include "internal/effort.h"

#include "qres/lanes.h"

/* Settings that several rows share. */
#define STRONG_RELATIONS .key_share = 32, .strong_share = 2, .relation_share = 2
#define SYMBOL_SEARCH                                                          \
    .lanes_rows_min = QRES_LANES_ROWS_MIN,                                     \
    .predictor_max = QRES_REFERENCES_MAX, .uses_contexts = 1,                  \
    .uses_symbols = 1, .match_share = 256, .match_bits = 64,                   \
    .rises_per_fall = 8
#define EDGE_SEARCH                                                            \
    SYMBOL_SEARCH, STRONG_RELATIONS, .budget = 7, .step_share = 12,            \
                                     .page_share = 32
#define BRIEF_SEARCH                                                           \
    .is_brief = 1, .regroups = 1, .trusts_samples = 1, .prunes = 1
#define BRIEF_TEXT                                                             \
    .trusts_parser = 1, .parses_apart = 1, .prefers_patterns = 1,              \
    .pattern_uses_min = 8
#define TABLE_SEARCH                                                           \
    BRIEF_SEARCH, BRIEF_TEXT,                                                  \
        .quick_share = 100, .lanes_rows_min = 256, .strong_share = 8,          \
        .reach_rows = 2048, .predicted_cost_min = 64, .budget = 24,            \
        .reserve_share = 4, .step_share = 32, .page_share = 128,               \
        .match_share = 64, .match_bits = 32, .tiny_size = 240,                 \
        .leaf_rows_min = 256, .doubts_segments = 1, .grid_bits_min = 3,        \
        .rises_per_fall = 3, .folds = 1, .hope_share = 16,                     \
        .range_rows_end = 2048, .range_bits_max = 4, .prefers_ranks = 1,       \
        .unsampled_rows = 512, .long_run_rows = 8192, .run_length = 16,        \
        .join_rows = 256, .samples_model = 1

const struct effort qres_efforts[EFFORT_COUNT] = {
    [EFFORT_EDGE] = {EDGE_SEARCH, .join_rows = 2048},
    [EFFORT_QUICK] = {EDGE_SEARCH, BRIEF_TEXT, .unsampled_rows = 256,
                      .long_run_rows = 3072, .run_length = 4,
                      .trusts_shapes = 1, .raw_text_max = 512},
    [EFFORT_ARRAY] = {BRIEF_SEARCH, STRONG_RELATIONS,
                      .lanes_rows_min = QRES_LANES_ROWS_MIN, .quick_share = 10,
                      .reach_rows = 4096, .predictor_max = QRES_REFERENCES_MAX,
                      .budget = 7, .step_share = 12, .page_share = 16,
                      .match_share = 256, .match_bits = 64,
                      .leaf_rows_min = QRES_LANES_ROWS_MIN, .grid_bits_min = 5,
                      .range_rows_end = 2048, .hope_share = 8,
                      .rises_per_fall = 8, .screens = 1},
    [EFFORT_BRIEF] = {BRIEF_SEARCH, STRONG_RELATIONS,
                      .lanes_rows_min = QRES_LANES_ROWS_MIN, .reach_rows = 2048,
                      .predictor_max = QRES_REFERENCES_MAX, .budget = 12,
                      .reserve_share = 4, .step_share = 32, .page_share = 32,
                      .match_share = 256, .match_bits = 32, .tiny_size = 240,
                      .range_rows_end = 2048, .hope_share = 8,
                      .grid_bits_min = 5, .rises_per_fall = 8},
    [EFFORT_TABLE] = {TABLE_SEARCH, .key_share = 8, .relation_share = 32,
                      .predictor_max = 3, .search_bits = 0},
    [EFFORT_STANDARD] = {TABLE_SEARCH, .relation_share = 8, .predictor_max = 2,
                         .search_bits = 64},
    [EFFORT_BEST] = {SYMBOL_SEARCH, .key_share = 4, .strong_share = 4,
                     .relation_share = 64, .is_thorough = 1, .budget = 48,
                     .reserve_share = 4, .step_share = 40, .page_share = 128,
                     .join_rows = 2048},
};

const struct effort *qres_effort_from_level(unsigned level) {
    return &qres_efforts[level == QRES_LEVEL_STANDARD  ? EFFORT_STANDARD
                         : level == QRES_LEVEL_ARCHIVE ? EFFORT_TABLE
                         : level == QRES_LEVEL_QUICK   ? EFFORT_QUICK
                         : level == QRES_LEVEL_BEST    ? EFFORT_BEST
                                                       : EFFORT_EDGE];
}
