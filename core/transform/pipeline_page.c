/*
 * pipeline_page.c: passes a column through a fixed series of steps.
 *
 * Module: transform. Spec: spec/pipeline.md 5 (informative).
 *
 * Each stage decides from a sample whether it applies. Nothing is encoded
 * twice, so stages work in place where they can.
 */
#include "pipeline_stages.h"

#include "tokens.h"
#include "value_scans.h"

#include <string.h>

#define SAMPLES_SIZE    32768 /* bytes that a stage needs beside its split */
#define STEP_BITS       96    /* about, of a step and its children */
#define STAGE_COUNT_MIN 16    /* values: fewer do not pay for a step's header */

/* In the order in which they apply. */
enum {
    MORE_KEYS,
    NULLS,
    CLOCK,
    PERIOD,
    RUNS,
    DECIMAL,
    EXACT_FORMULA,
    OUTLIERS,
    DIVISOR,
    DICTIONARY,
    HELD,
    REMAINDERS,
    NARROW,
    GRID,
    NEAR_DECIMAL,
    FORMULA,
    COLUMNS,
    MATCHES,
    WRAP,
    PREDICT,
    USUAL,
    EQUAL_RESIDUALS,
    PEAKS,
    STAGE_COUNT
};

#define ONLY(stage)  ((uint32_t)1 << (stage))
#define BELOW(stage) (ONLY(stage) - 1)
#define FROM(stage)  (ONLY(STAGE_COUNT) - ONLY(stage))

/* The stages that find the integers behind numbers. */
#define NUMBERS (FROM(REMAINDERS) & BELOW(FORMULA))

/* The stages for lengths and positions, corrections, and sorted entries. */
#define LISTS (ONLY(RUNS) | ONLY(MATCHES) | FROM(PREDICT))
#define RESTS (ONLY(RUNS) | FROM(PREDICT))
#define ENTRIES                                                                \
    (ONLY(DECIMAL) | ONLY(DIVISOR) | (NUMBERS & ~ONLY(REMAINDERS)) |           \
     FROM(PREDICT))

/* One child of a step continues with the later stages. */
struct stage {
    pipeline_stage *apply;
    uint32_t skipped;     /* the stages that it leaves out */
    uint32_t side_stages; /* those of the other children */
    uint8_t main_child;
    uint8_t kind; /* enum qres_transform */
};

#define STAGE(name, kind, main_child, skipped, side_stages)                    \
    {                                                                          \
        qres_stage_##name, skipped, side_stages, main_child,                   \
            QRES_TRANSFORM_##kind                                              \
    }

static const struct stage stages[STAGE_COUNT] = {
    [MORE_KEYS] = STAGE(more_keys, KEY, 0, 0, 0),
    [NULLS] = STAGE(nulls, SPARSE, 2, 0, LISTS),
    [CLOCK] = STAGE(clock, DELTA, 0, BELOW(USUAL), 0),
    [PERIOD] = STAGE(period, PERIOD, 0, 0, 0),
    [RUNS] = STAGE(runs, RUNS, 1, ONLY(HELD), LISTS),
    [DECIMAL] = STAGE(decimal, DECIMAL, 0, 0, RESTS),
    [EXACT_FORMULA] = STAGE(exact_formula, FORMULA, 0, BELOW(PREDICT), 0),
    [OUTLIERS] = STAGE(outliers, PARTITION, 1, 0, LISTS),
    [DIVISOR] = STAGE(divisor, DIVIDE, 0, 0, RESTS),
    [DICTIONARY] =
        STAGE(dictionary, DICTIONARY, 1, NUMBERS | ONLY(FORMULA), ENTRIES),
    [HELD] = STAGE(held, RUNS, 1, 0, LISTS),
    [REMAINDERS] = STAGE(remainders, DIVIDE, 0, 0, RESTS),
    [NARROW] = STAGE(narrow, GRID, 0, 0, RESTS),
    [GRID] = STAGE(grid, GRID, 0, 0, RESTS),
    [NEAR_DECIMAL] = STAGE(near_decimal, DECIMAL, 0, 0, RESTS),
    [FORMULA] = STAGE(formula, FORMULA, 0, ONLY(COLUMNS), 0),
    [COLUMNS] = STAGE(columns, FORMULA, 0, 0, 0),
    [MATCHES] = STAGE(matches, MATCHES, 3, ONLY(WRAP), FROM(PREDICT)),
    [WRAP] = STAGE(wrap, WRAP, 0, 0, 0),
    [PREDICT] = STAGE(predict, DELTA, 0, 0, 0),
    [USUAL] = STAGE(usual, SPARSE, 2, 0, LISTS),
    [EQUAL_RESIDUALS] = STAGE(held, RUNS, 1, 0, LISTS),
    [PEAKS] = STAGE(peaks, DICTIONARY, 1, 0, ENTRIES)};

struct pipeline {
    struct step_search *search;
    struct qres_writer *out;
    unsigned operands;   /* bits of the references that the steps read */
    unsigned step_count; /* including those that are promised to children */
};

uint32_t qres_passage_bits(struct passage *passage) {
    if (passage->bits == 0) {
        passage->bits = 1 + qres_estimate_bits(passage->search->frame.scratch,
                                               &passage->sequence);
    }
    return passage->bits;
}

int qres_passage_try(struct passage *passage, transform_split *split,
                     unsigned share_q8) {
    struct step_search *search = passage->search;
    struct candidate *candidate = &passage->candidate;
    const struct sequence *sample = candidate->sample;
    struct scratch saved = search->frame.scratch;
    uint32_t before = qres_passage_bits(passage);
    uint64_t bits = 0;

    split(search, sample, candidate);
    for (unsigned i = 0; i < candidate->child_count; i++) {
        bits +=
            qres_estimate_bits(search->frame.scratch, &candidate->children[i]);
    }
    if (bits * passage->sequence.count / sample->count + STEP_BITS >
        (uint64_t)before * share_q8 / 256) {
        return 0;
    }
    if (sample != &passage->sequence) {
        search->frame.scratch = saved;
        candidate->child_count = 0;
        split(search, &passage->sequence, candidate);
    }
    return 1;
}

struct sequence *qres_passage_reuse(struct passage *passage) {
    struct candidate *candidate = &passage->candidate;
    struct sequence *child = &candidate->children[candidate->child_count++];

    *child = passage->sequence;
    return child;
}

struct sequence *qres_passage_list(struct passage *passage, size_t count) {
    static const struct operands none;
    struct sequence *list = qres_child_add(passage->search, &passage->candidate,
                                           &passage->sequence, count, 0);

    list->operands = &none;
    return list;
}

static void put_leaf(struct pipeline *pipeline, struct passage *passage) {
    struct tree_step *step = &passage->candidate.step;
    const uint8_t *payload =
        qres_tokens_encode(passage->sequence.values, passage->sequence.count,
                           pipeline->search->frame.page_work, step);

    qres_step_put(step, PIPELINE_KIND_BITS, pipeline->out);
    if (payload != NULL) {
        qres_writer_bytes(pipeline->out, payload,
                          (size_t)step->parameters[TOKEN_SIZE]);
    }
}

/* The stages that the limits of the format and of the memory still allow. */
static uint32_t possible_stages(const struct pipeline *pipeline,
                                const struct sequence *sequence) {
    if (sequence->count < STAGE_COUNT_MIN ||
        sequence->depth == STEP_DEPTH_MAX ||
        pipeline->step_count + 4 > STEP_COUNT_MAX ||
        !scratch_has(pipeline->search->frame.scratch,
                     TRANSFORM_SCRATCH_SIZE(sequence->count) + SAMPLES_SIZE) ||
        (memcmp(sequence->values, sequence->values + 1,
                (sequence->count - 1) * sizeof *sequence->values) == 0)) {
        return 0;
    }
    /* The last level is kept for the prediction, which saves most. */
    return sequence->depth + 1 == STEP_DEPTH_MAX ? FROM(PREDICT) : FROM(0);
}

/* Returns the first of some stages that applies, or STAGE_COUNT. */
static unsigned apply_stage(struct passage *passage, uint32_t wanted) {
    struct scratch *scratch = &passage->search->frame.scratch;
    struct candidate *candidate = &passage->candidate;

    passage->bits = 0;
    candidate->distinct = NULL;
    for (unsigned i = 0; wanted >> i != 0; i++) {
        struct scratch saved = *scratch;

        if ((wanted >> i & 1) == 0) {
            continue;
        }
        memset(&candidate->step, 0, sizeof candidate->step);
        candidate->step.kind = stages[i].kind;
        candidate->child_count = 0;
        candidate->operands = 0;
        candidate->flags = 0;
        if (stages[i].apply(passage)) {
            return i;
        }
        *scratch = saved;
    }
    return STAGE_COUNT;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by STEP_DEPTH_MAX */
static void put_sequence(struct pipeline *pipeline,
                         const struct sequence *sequence, uint32_t wanted) {
    struct scratch *scratch = &pipeline->search->frame.scratch;
    struct scratch saved = *scratch;
    struct passage *passage = SCRATCH_ARRAY(scratch, struct passage, 1);
    struct candidate *candidate = &passage->candidate;
    unsigned found = STAGE_COUNT;

    passage->search = pipeline->search;
    passage->sequence = *sequence;
    passage->sequence.depth++;
    wanted &= possible_stages(pipeline, &passage->sequence);
    if (wanted != 0) {
        candidate->sample = qres_sample_take(scratch, &passage->sequence);
        found = apply_stage(passage, wanted);
    }
    if (found == STAGE_COUNT) {
        put_leaf(pipeline, passage);
    } else {
        const struct stage *stage = &stages[found];
        /* There may be several kinds of outliers. */
        unsigned next = found + (found != OUTLIERS);
        uint32_t rest = wanted & FROM(next) & ~stage->skipped;

        qres_step_put(&candidate->step, PIPELINE_KIND_BITS, pipeline->out);
        pipeline->operands |= candidate->operands;
        pipeline->step_count += candidate->child_count;
        for (unsigned i = 0; i < candidate->child_count; i++) {
            put_sequence(pipeline, &candidate->children[i],
                         i == stage->main_child ? rest : stage->side_stages);
        }
    }
    *scratch = saved;
}

/* Loads the cells in the order of the row group's key. */
static void put_ordered(struct pipeline *pipeline) {
    const struct qres_transform_input *input = pipeline->search->input;
    struct page_frame *frame = &pipeline->search->frame;
    struct tree_step *step =
        SCRATCH_ARRAY(&frame->scratch, struct tree_step, 1);
    struct sequence sorted = frame->root;
    const int64_t *cells = input->page.cells;
    const uint8_t *keys = input->plan.keys;

    *step = (struct tree_step){{1, keys[0], keys[1]}, QRES_TRANSFORM_KEY};
    qres_step_put(step, PIPELINE_KIND_BITS, pipeline->out);
    pipeline->operands = (1u << keys[0] | 1u << keys[1]) >> 1;
    pipeline->step_count++;
    sorted.depth = 1;
    sorted.rows = qres_frame_order(frame, &sorted, step)->rows;
    for (size_t i = 0, count = sorted.count; i < count; i++) {
        sorted.values[i] = cells[sorted.rows[i]];
    }
    qres_sequence_from_cells(&sorted);
    put_sequence(pipeline, &sorted, FROM(0));
}

size_t qres_pipeline_changes(const int64_t *cells, size_t count) {
    enum { PROBES = 256 };
    size_t changes = 0;

    if (count <= 8 * PROBES) {
        return qres_scan_leaps(cells, count, 0);
    }
    for (size_t i = 0; i < PROBES; i++) {
        const int64_t *at = cells + spread_index(i, count - 1);

        changes += at[0] != at[1];
    }
    return changes * count / PROBES;
}

int qres_pipeline_encode(const struct qres_transform_input *input,
                         const struct effort *effort, struct key_order *order,
                         struct qres_writer *out) {
    struct step_search *search = input->context.work;
    struct pipeline pipeline = {search, out, 0, 1};
    struct sequence *root = &search->frame.root;
    size_t start = out->position;

    if (qres_search_begin(input, effort) != QRES_OK) {
        return QRES_E_ARG;
    }
    search->frame.order = order;
    qres_writer_u8(out, QRES_METHOD_PIPELINE);
    qres_writer_u8(out, 0);
    if (input->plan.keys[0] != 0) {
        put_ordered(&pipeline);
    } else {
        qres_sequence_load(root, input->page.cells);
        put_sequence(&pipeline, root, FROM(NULLS));
    }
    if (out->error == QRES_OK) {
        unsigned level = input->page.level == QRES_LEVEL_ARCHIVE ? 3 : 0;

        out->data[start + 1] =
            (uint8_t)(pipeline.operands | level << QRES_REFERENCES_MAX);
    }
    return out->error;
}
