/*
 * pipeline.c: passes a column through a fixed series of steps.
 *
 * Module: transform. Spec: spec/pipeline.md 5 (informative).
 *
 * Each stage decides from a sample whether it applies. Nothing is encoded twice,
 * so stages work in place where they can.
 */
#include "pipeline.h"

#include "tokens.h"

#include <string.h>

#define STAGE_COUNT_MIN 16 /* values: fewer do not pay for a step's header */

enum {
    KEY,
    NULLS,
    CLOCK,
    EXACT_FORMULA,
    PERIOD,
    RUNS,
    DECIMAL,
    DIVISOR,
    HELD,
    DICTIONARY,
    REMAINDERS,
    NARROW,
    GRID,
    NEAR_DECIMAL,
    FORMULA,
    COLUMNS,
    WRAP,
    MATCHES,
    PREDICT,
    USUAL,
    EQUAL_STEPS,
    PEAKS,
    STAGE_COUNT
};

#define ONLY(stage) ((uint32_t)1 << (stage))
#define FROM(stage) (ONLY(STAGE_COUNT) - ONLY(stage))

/* The stages for lengths and positions, corrections, and sorted entries. */
#define LISTS   (ONLY(RUNS) | FROM(MATCHES))
#define RESTS   (ONLY(RUNS) | FROM(PREDICT))
#define ENTRIES                                                                \
    (ONLY(NEAR_DECIMAL) | ONLY(DECIMAL) | ONLY(DIVISOR) | ONLY(NARROW) | ONLY(GRID) | FROM(PREDICT))

struct stage {
    pipeline_stage *apply;
    uint32_t side_stages; /* of the other children */
    uint8_t kind;         /* enum qres_transform */
    uint8_t main_child;   /* which continues */
    uint8_t next;         /* its first stage; 0: the following one */
};

#define STAGE(name, kind, main_child, side_stages, next)                       \
    { qres_stage_##name, side_stages, QRES_TRANSFORM_##kind, main_child, next }

static const struct stage stages[STAGE_COUNT] = {
    [KEY] = STAGE(key, KEY, 0, 0, 0),
    [NULLS] = STAGE(nulls, SPARSE, 2, LISTS, 0),
    [CLOCK] = STAGE(clock, DELTA, 0, 0, USUAL),
    [EXACT_FORMULA] = STAGE(exact_formula, FORMULA, 0, 0, PREDICT),
    [PERIOD] = STAGE(period, PERIOD, 0, 0, 0),
    [RUNS] = STAGE(runs, RUNS, 1, LISTS, 0),
    [DECIMAL] = STAGE(decimal, DECIMAL, 0, RESTS, 0),
    [DIVISOR] = STAGE(divisor, DIVIDE, 0, RESTS, 0),
    [HELD] = STAGE(held, RUNS, 1, LISTS, 0),
    [DICTIONARY] = STAGE(dictionary, DICTIONARY, 1, ENTRIES, COLUMNS),
    [REMAINDERS] = STAGE(remainders, DIVIDE, 0, RESTS, 0),
    [NARROW] = STAGE(narrow, GRID, 0, RESTS, 0),
    [GRID] = STAGE(grid, GRID, 0, RESTS, 0),
    [NEAR_DECIMAL] = STAGE(near_decimal, DECIMAL, 0, RESTS, 0),
    [FORMULA] = STAGE(formula, FORMULA, 0, 0, WRAP),
    [COLUMNS] = STAGE(columns, FORMULA, 0, 0, 0),
    [WRAP] = STAGE(wrap, WRAP, 0, 0, 0),
    [MATCHES] = STAGE(matches, MATCHES, 3, FROM(PREDICT), 0),
    [PREDICT] = STAGE(predict, DELTA, 0, 0, 0),
    [USUAL] = STAGE(usual, SPARSE, 2, LISTS, 0),
    [EQUAL_STEPS] = STAGE(held, RUNS, 1, LISTS, 0),
    [PEAKS] = STAGE(peaks, DICTIONARY, 1, ENTRIES, 0)};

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
                     unsigned share) {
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
    if (bits * passage->sequence.count / sample->count + 96 >
        (share != 0 ? before - before / share : before / 8)) {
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
                     TRANSFORM_SCRATCH_SIZE(sequence->count) + 32768) ||
        memcmp(sequence->values, sequence->values + 1,
               (sequence->count - 1) * sizeof *sequence->values) == 0) {
        return 0;
    }
    /* The last level is kept for the prediction, which saves most. */
    return (sequence->depth + 1 == STEP_DEPTH_MAX ? FROM(PREDICT) : FROM(0)) & ~(uint32_t)0;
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
        unsigned next = stage->next != 0 ? stage->next : found + 1;

        qres_step_put(&candidate->step, PIPELINE_KIND_BITS, pipeline->out);
        pipeline->operands |= candidate->operands;
        pipeline->step_count += candidate->child_count;
        for (unsigned i = 0; i < candidate->child_count; i++) {
            put_sequence(pipeline, &candidate->children[i],
                         i == stage->main_child ? wanted & FROM(next) & ~(found == KEY ? ONLY(PERIOD) : 0)
                                                : stage->side_stages);
        }
    }
    *scratch = saved;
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
    memcpy(root->values, input->page.cells, root->count * sizeof *root->values);
    qres_sequence_from_cells(root);
    qres_writer_u8(out, QRES_METHOD_PIPELINE);
    qres_writer_u8(out, 0);
    put_sequence(&pipeline, root, FROM(0));
    if (out->error == QRES_OK) {
        unsigned level = input->page.level == QRES_LEVEL_ARCHIVE ? 3 : 0;

        out->data[start + 1] =
            (uint8_t)(pipeline.operands | level << QRES_REFERENCES_MAX);
    }
    return out->error;
}
