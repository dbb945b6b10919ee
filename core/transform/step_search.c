/*
 * step_search.c: finds a cheap tree of steps for a page.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 *
 * Branch and bound: a transform is encoded only if its children are estimated
 * to be smaller than both the sequence and the best encoding so far. Its main
 * child continues with the transforms that follow it in the table.
 */
#include "step_search.h"

#include "value_scans.h"

#include <string.h>

#define SPLIT_COUNT_MIN 24 /* values: fewer do not pay for a step's header */
#define DERIVATIONS_MAX 2  /* nested side streams that are searched */
#define PAGE_RATIO_HIGH 320
#define CHILD_OVERHEAD  4 /* bytes */

struct transform {
    transform_detect *detect;
    transform_split *split;
    uint8_t kind;  /* enum qres_transform */
    uint8_t flags; /* enum transform_flag */
};

#define ENTRY(detect, split, kind, flags)                                      \
    { qres_detect_##detect, qres_split_##split, QRES_TRANSFORM_##kind, flags }

static const struct transform transforms[] = {
    ENTRY(nulls, partition, PARTITION, TRANSFORM_CERTAIN),
    ENTRY(keyed_series, series, KEY, TRANSFORM_WHOLE),
    ENTRY(float_dictionary, dictionary, DICTIONARY, TRANSFORM_WHOLE),
    ENTRY(decimal, decimal, DECIMAL, 0),
    ENTRY(multiples, divide, DIVIDE, TRANSFORM_CERTAIN),
    ENTRY(key, series, KEY, TRANSFORM_WHOLE),
    ENTRY(period, series, PERIOD, TRANSFORM_WHOLE | TRANSFORM_SCREEN),
    ENTRY(idle, partition, PARTITION, 0),
    ENTRY(runs, runs, RUNS, TRANSFORM_ALWAYS | TRANSFORM_SCREEN),
    ENTRY(matches, matches, MATCHES, TRANSFORM_WHOLE),
    ENTRY(outliers, partition, PARTITION, 0),
    ENTRY(float32, grid, GRID, TRANSFORM_SCREEN),
    ENTRY(digits, grid, GRID, 0),
    ENTRY(grid, grid, GRID, TRANSFORM_SCREEN),
    ENTRY(remainders, divide, DIVIDE, TRANSFORM_SCREEN),
    ENTRY(formula, formula, FORMULA, 0),
    ENTRY(sum, formula, FORMULA, TRANSFORM_RIVAL),
    ENTRY(dictionary, dictionary, DICTIONARY, TRANSFORM_WHOLE),
    ENTRY(skew, folded, DICTIONARY, TRANSFORM_WHOLE),
    ENTRY(wrap, wrap, WRAP, TRANSFORM_ALWAYS | TRANSFORM_SCREEN),
    ENTRY(delta, delta, DELTA, TRANSFORM_ALWAYS),
};

#define TRANSFORM_COUNT (sizeof transforms / sizeof *transforms)

#define STEP(kind)   (1 << QRES_TRANSFORM_##kind)
#define NUMBER_STEPS (STEP(GRID) | STEP(WRAP))
#define REPEAT_STEPS (STEP(PERIOD) | STEP(MATCHES))

/* The steps that a brief search skips in the side streams of each step. */
static const uint16_t unlikely_steps[QRES_TRANSFORM_COUNT] = {
    [QRES_TRANSFORM_PARTITION] = NUMBER_STEPS | STEP(PARTITION) | STEP(DIVIDE) |
                                 STEP(DICTIONARY) | STEP(DELTA),
    [QRES_TRANSFORM_DECIMAL] = NUMBER_STEPS | REPEAT_STEPS,
    [QRES_TRANSFORM_GRID] = NUMBER_STEPS | REPEAT_STEPS,
    [QRES_TRANSFORM_FORMULA] = NUMBER_STEPS | REPEAT_STEPS,
    [QRES_TRANSFORM_DIVIDE] = NUMBER_STEPS | STEP(MATCHES),
    [QRES_TRANSFORM_DICTIONARY] = REPEAT_STEPS,
    [QRES_TRANSFORM_RUNS] = NUMBER_STEPS | STEP(PARTITION),
    [QRES_TRANSFORM_MATCHES] = UINT16_MAX,
    [QRES_TRANSFORM_DELTA] = STEP(GRID)};

/* A sequence that is being searched. */
struct node {
    struct candidate candidate;
    struct sequence sequence;
    const struct sequence *sample;
    struct encoding *best;
    size_t estimate;    /* bytes */
    unsigned excluded;  /* bits of table entries */
    int has_dictionary; /* one was encoded */
};

struct sequence *qres_child_add(struct step_search *search,
                                struct candidate *candidate,
                                const struct sequence *parent, size_t count,
                                int is_main) {
    struct sequence *child = &candidate->children[candidate->child_count++];

    QRES_ASSERT(candidate->child_count <= CHILDREN_MAX);
    *child = *parent;
    child->values = SCRATCH_ARRAY(&search->frame.scratch, int64_t, count);
    child->count = (uint32_t)count;
    child->format = NUMBER_INTEGER;
    child->places = 0;
    child->is_main = is_main && parent->is_main;
    child->is_derived = !is_main;
    return child;
}

static void encode_sequence(struct step_search *search,
                            const struct sequence *sequence, unsigned excluded,
                            struct encoding *best);

/* The bytes that pay for the time of a step in a brief search. */
static size_t saving_min(const struct step_search *search,
                         const struct sequence *sequence) {
    uint64_t share = (uint64_t)search->input->rival_size *
                     (sequence->count + SAMPLE_MAX) /
                     (search->frame.root.count + SAMPLE_MAX);

    return CHILD_OVERHEAD + sequence->count / 2048 + (size_t)(share / 512);
}

/*
 * Whether a brief search encodes children that are estimated at `size`. Rival
 * steps are compared by their estimates, whose errors are alike.
 */
static int is_worth_encoding(const struct step_search *search,
                             const struct node *node, uint64_t size) {
    unsigned step = 1u << node->candidate.step.kind;
    size_t saving = saving_min(search, &node->sequence);
    /* Further steps may follow, except after the last ones of the table. */
    uint64_t hoped = step & (STEP(WRAP) | STEP(DELTA))
                         ? size + size / 16
                         : size - size / search->effort->hope_share;

    if (size * 3 / 8 > node->best->cost ||
        (node->best->size != 0 && hoped + saving >= node->best->estimate)) {
        return 0;
    }
    saving += (size_t)size / search->effort->step_share;
    return (node->candidate.flags & TRANSFORM_ALWAYS) != 0 ||
           size + saving < node->estimate;
}

/* Whether a step would mostly repeat the ranks of the rival page. */
static int repeats_ranks(const struct step_search *search,
                         const struct node *node) {
    unsigned step = 1u << node->candidate.step.kind;

    return search->effort->prefers_ranks && node->sequence.is_main &&
           search->frame.column->front.alphabet_count != 0 &&
           (step & (STEP(GRID) | STEP(DIVIDE))) != 0;
}

/* Whether the children of `source`, the sequence or its sample, look small. */
static int is_promising(const struct step_search *search,
                        const struct node *node,
                        const struct sequence *source) {
    const struct candidate *candidate = &node->candidate;
    int is_rival =
        (candidate->flags & TRANSFORM_RIVAL) || repeats_ranks(search, node);
    uint64_t size = 0;

    for (unsigned i = 0; i < candidate->child_count; i++) {
        uint32_t bits =
            qres_estimate_bits(search->frame.scratch, &candidate->children[i]);

        /* Sorted entries usually have further structure. */
        size += i == 0 && candidate->step.kind == QRES_TRANSFORM_DICTIONARY
                    ? bits / 2
                    : bits;
    }
    size = size * node->sequence.count / source->count / 8 +
           (uint64_t)CHILD_OVERHEAD * candidate->child_count;
    /* Small differences hide no grid. */
    if ((candidate->flags & TRANSFORM_ENABLER) && !is_rival &&
        (size > node->sequence.count || search->input->plan.terms[0] != 0)) {
        return size <= node->estimate + 2 * CHILD_OVERHEAD;
    }
    /* A formula is slow, and its corrections rarely hide a further gain. */
    if (search->effort->prunes &&
        candidate->step.kind == QRES_TRANSFORM_FORMULA &&
        size - size / 8 > node->best->cost) {
        return 0;
    }
    if (is_rival) {
        return size + size / 16 < node->best->cost &&
               size + size / 8 < node->estimate;
    }
    if (search->effort->prunes && search->input->plan.is_promising) {
        return is_worth_encoding(search, node, size);
    }
    return size + size / search->effort->step_share < node->estimate &&
           (node->best->size == 0 ||
            (size - size / 8) *
                    (node->sequence.is_main && search->page_ratio < 256
                         ? search->page_ratio
                         : 256) /
                    256 <
                node->best->cost);
}

/* The entries that are not tried on the side streams of an entry, as bits. */
static unsigned side_exclusions(const struct step_search *search,
                                const struct node *node, unsigned entry) {
    unsigned steps =
        search->effort->prunes ? unlikely_steps[transforms[entry].kind] : 0;
    unsigned excluded = 1u << entry;

    for (unsigned i = 0; i < TRANSFORM_COUNT; i++) {
        excluded |= (steps >> transforms[i].kind & 1) << i;
    }
    return node->sequence.derivations >= DERIVATIONS_MAX ? ~0u : excluded;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by STEP_DEPTH_MAX */
static void encode_children(struct step_search *search, struct node *node,
                            unsigned entry) {
    const struct candidate *candidate = &node->candidate;
    unsigned excluded = node->excluded | 1u << entry;
    struct encoding trial;

    if (!qres_trial_begin(search, node->best, &candidate->step, &trial)) {
        return;
    }
    trial.operands = candidate->operands;
    trial.cost += price_cost(
        search, qres_step_cost(candidate->step.kind, &node->sequence));
    if (trial.cost >= node->best->cost) {
        return;
    }
    for (unsigned i = 0; i < candidate->child_count; i++) {
        const struct sequence *child = &candidate->children[i];
        struct encoding part = {.bytes = trial.bytes + trial.size,
                                .cost = node->best->cost - trial.cost};

        encode_sequence(search, child,
                        child->is_derived ? side_exclusions(search, node, entry)
                                          : excluded | ((1u << entry) - 1),
                        &part);
        if (part.size == 0) {
            return;
        }
        trial.size += part.size;
        trial.cost += part.cost;
        trial.estimate += part.estimate;
        trial.step_count += part.step_count;
        trial.operands |= part.operands;
    }
    qres_trial_keep(node->best, &trial);
}

static size_t stake_of(const struct node *node) {
    return node->estimate < node->best->cost ? node->estimate
                                             : node->best->cost;
}

static int detect(struct step_search *search, struct node *node,
                  const struct transform *transform) {
    struct candidate *candidate = &node->candidate;

    memset(&candidate->step, 0, sizeof candidate->step);
    candidate->step.kind = transform->kind;
    candidate->flags = transform->flags;
    candidate->sample = node->sample;
    candidate->stake = stake_of(node);
    candidate->child_count = 0;
    candidate->operands = 0;
    candidate->hints[0] = candidate->hints[1] = 0;
    return transform->detect(search, &node->sequence, candidate);
}

/* A poor first choice must leave some of the budget to its alternatives. */
static int64_t reserved_budget(const struct step_search *search,
                               const struct candidate *candidate) {
    return search->effort->reserve_share != 0 && search->budget > 0 &&
                   !(candidate->flags & TRANSFORM_CERTAIN)
               ? search->budget / search->effort->reserve_share
               : 0;
}

/* Whether a brief search looks at a transform. */
static int is_worth_detecting(const struct step_search *search,
                              const struct node *node,
                              const struct transform *transform) {
    const struct encoding *best = node->best;

    /* After a screening, the first gain suffices. Matches are slow to find,
     * and the child of an earlier step has tried them. */
    if (best->size != 0 && (!search->input->plan.is_promising ||
                            transform->kind == QRES_TRANSFORM_MATCHES)) {
        return 0;
    }
    if (transform->kind == QRES_TRANSFORM_GRID &&
        node->estimate <
            node->sequence.count * search->effort->grid_bits_min / 8) {
        return 0;
    }
    if (node->has_dictionary && transform->split == qres_split_dictionary) {
        return 0;
    }
    return (transform->flags & (TRANSFORM_ALWAYS | TRANSFORM_CERTAIN)) != 0 ||
           stake_of(node) >= 6 * saving_min(search, &node->sequence);
}

/* Returns 1 if the transform applies and leaves no alternative. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by STEP_DEPTH_MAX */
static int try_transform(struct step_search *search, struct node *node,
                         unsigned entry) {
    const struct transform *transform = &transforms[entry];
    const struct sequence *sequence = &node->sequence;
    struct candidate *candidate = &node->candidate;
    struct scratch saved = search->frame.scratch;
    const struct sequence *source = NULL;
    int64_t reserve;

    if ((search->effort->prunes &&
         !is_worth_detecting(search, node, transform)) ||
        !detect(search, node, transform)) {
        return 0;
    }
    if (!(candidate->flags & TRANSFORM_CERTAIN) &&
        (!(candidate->flags & TRANSFORM_ALWAYS) ||
         (search->effort->prunes && node->best->size != 0))) {
        source = candidate->flags & TRANSFORM_WHOLE ? sequence : node->sample;
        search->frame.scratch = saved;
        transform->split(search, source, candidate);
        if (!is_promising(search, node, source)) {
            return 0;
        }
    }
    if (source != sequence) {
        search->frame.scratch = saved;
        candidate->child_count = 0;
        transform->split(search, sequence, candidate);
    }
    if (candidate->child_count == 0) {
        return 0;
    }
    node->has_dictionary |= transform->kind == QRES_TRANSFORM_DICTIONARY;
    search->budget -= sequence->count;
    reserve = reserved_budget(search, candidate);
    search->budget -= reserve;
    encode_children(search, node, entry);

    search->budget += reserve;
    return (candidate->flags & TRANSFORM_CERTAIN) != 0;
}

static int try_constant(const struct step_search *search, struct node *node) {
    const int64_t *values = node->sequence.values;
    struct tree_step *step = &node->candidate.step;
    struct encoding trial;

    if (memcmp(values, values + 1,
               (node->sequence.count - 1) * sizeof *values) != 0) {
        return 0;
    }
    memset(step, 0, sizeof *step);
    step->kind = QRES_TRANSFORM_CONSTANT;
    step->parameters[0] = values[0];
    if (qres_trial_begin(search, node->best, step, &trial)) {
        qres_trial_keep(node->best, &trial);
    }
    return 1;
}

static int may_split(const struct step_search *search,
                     const struct sequence *sequence) {
    const struct scratch *scratch = &search->frame.scratch;

    /* The children must still find memory for their leaves. */
    return sequence->depth < STEP_DEPTH_MAX &&
           sequence->count >= SPLIT_COUNT_MIN && search->budget > 0 &&
           (size_t)(scratch->end - scratch->next) >=
               TRANSFORM_SCRATCH_SIZE(sequence->count) +
                   TRANSFORM_SCRATCH_SIZE(search->frame.root.count);
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by STEP_DEPTH_MAX */
static void encode_sequence(struct step_search *search,
                            const struct sequence *sequence, unsigned excluded,
                            struct encoding *best) {
    struct scratch *scratch = &search->frame.scratch;
    struct scratch outer = *scratch;
    struct node *node = SCRATCH_ARRAY(scratch, struct node, 1);
    int is_done;

    node->sequence = *sequence;
    node->sequence.depth++;
    node->sequence.derivations += sequence->is_derived;
    node->best = best;
    node->excluded = excluded;
    node->has_dictionary = 0;
    is_done = try_constant(search, node);
    if (!is_done) {
        node->sample = qres_sample_take(scratch, &node->sequence);
        /* Only the shallow trees of a brief search leave enough memory. */
        node->candidate.distinct =
            search->effort->prunes
                ? SCRATCH_ARRAY(scratch, int64_t, node->sample->count)
                : NULL;
        node->candidate.distinct_count = 0;
        node->estimate = qres_estimate_bits(*scratch, sequence) / 8;
    }
    for (unsigned i = 0; !is_done && i < TRANSFORM_COUNT; i++) {
        struct scratch saved = *scratch;

        is_done = (node->excluded >> i & 1) == 0 &&
                  !is_skipped(search, transforms[i].kind) &&
                  may_split(search, &node->sequence) &&
                  try_transform(search, node, i);
        *scratch = saved;
    }
    if (!is_done) {
        qres_leaves_try(search, sequence, node->estimate, best);
    }
    *scratch = outer;
}

static int favours_symbols(const struct step_search *search,
                           struct node *node) {
    struct scratch scratch = search->frame.scratch;
    uint64_t share;

    memset(&node->candidate.step, 0, sizeof node->candidate.step);
    share = qres_estimate_symbols(scratch, node->sample, &node->candidate.step);
    return qres_estimate_step_bits(scratch, node->sample) / 8 * share / 256 <
           node->estimate * 3 / 4;
}

/* Whether one step would clearly beat the rival page on its own integers. */
static int shows_structure(struct step_search *search,
                           const struct sequence *sample, size_t limit) {
    struct node *node = SCRATCH_ARRAY(&search->frame.scratch, struct node, 1);
    struct scratch saved = search->frame.scratch;
    struct encoding none = {0};

    node->sequence = *sample;
    node->sample = sample;
    node->candidate.distinct = NULL;
    node->best = &none;
    node->estimate = limit;
    for (unsigned i = 0; i < TRANSFORM_COUNT; i++) {
        const struct transform *transform = &transforms[i];

        search->frame.scratch = saved;
        if ((transform->flags & TRANSFORM_SCREEN) &&
            detect(search, node, transform)) {
            search->frame.scratch = saved;
            transform->split(search, sample, &node->candidate);
            if (node->candidate.child_count != 0 &&
                is_promising(search, node, sample)) {

                return 1;
            }
        }
    }
    search->frame.scratch = saved;
    return search->effort->uses_symbols && favours_symbols(search, node);
}

/* Whether a varying stretch repeats an earlier one, which no sample shows. */
static int repeats_stretch(const int64_t *cells, size_t count) {
    enum { LENGTH = 128, DISTANCE_MAX = 4096 };
    const int64_t *stretch = cells + count / 2;
    size_t distance = count / 2 < DISTANCE_MAX ? count / 2 : DISTANCE_MAX;

    if (count / 2 < LENGTH ||
        qres_scan_leaps(stretch, LENGTH, 0) < LENGTH / 2) {
        return 0;
    }
    for (const int64_t *at = stretch - distance; at < stretch; at++) {
        if (((at[0] ^ stretch[0]) | (at[1] ^ stretch[1])) == 0 &&
            memcmp(at, stretch, LENGTH * sizeof *at) == 0) {
            return 1;
        }
    }
    return 0;
}

/* Copies the cells that are not null, or at least their sample. Returns the
 * number of gaps. */
static uint32_t gather_present(const struct qres_page_input *page,
                               struct sequence *present) {
    int64_t null = qres_front_missing((enum qres_type)page->column->type,
                                      &page->column->front);
    const int64_t *cells = page->cells;
    int64_t *values = present->values;
    uint32_t count = 0;
    uint32_t gaps = 0;

    if (page->is_brief && qres_sample_copy(page->cells, null, present)) {
        return 0;
    }
    for (size_t i = 0, end = page->count; i < end; i++) {
        if (cells[i] != null) {
            values[count++] = cells[i];
        } else {
            gaps += i == 0 || cells[i - 1] != null;
        }
    }
    present->count = count;
    return gaps;
}

/*
 * Estimates ignore linear prediction and overhead. The rival page shows by how
 * much, so a leaf that would merely repeat that page is not encoded. Returns 0
 * if the search is not thorough and unlikely to reach `limit`.
 */
static int survey(struct step_search *search, size_t limit) {
    const struct qres_transform_input *input = search->input;
    const struct qres_front *front = &input->page.column->front;
    struct scratch saved = search->frame.scratch;
    struct sequence present = search->frame.root;
    uint64_t extra = 8 * (uint64_t)gather_present(&input->page, &present);
    const struct sequence *sample;
    uint64_t bits;
    /* Quiet floats exceed their estimate without having any structure. */
    uint32_t ratio_max =
        search->effort->prunes && front->base != QRES_BASE_NATIVE
            ? 3 * PAGE_RATIO_HIGH
            : PAGE_RATIO_HIGH;
    int is_worthwhile;

    search->page_ratio = PAGE_RATIO_LOW;
    if (present.count < SYMBOL_COUNT_MIN || input->rival_size == 0) {
        return 1;
    }
    if (front->base != QRES_BASE_ORDERED || front->alphabet_count != 0) {
        present.format = NUMBER_INTEGER;
    } else if (front->narrow) {
        present.format = NUMBER_FLOAT32;
    }
    sample = qres_sample_take(&search->frame.scratch, &present);
    extra += (uint64_t)qres_estimate_integers(input->page.column,
                                              sample->values, sample->count) *
             present.count / sample->count;
    bits = (uint64_t)qres_estimate_bits(search->frame.scratch, sample) *
           present.count / sample->count;
    bits = input->rival_size * (uint64_t)2048 / (bits + extra + 1);
    search->page_ratio =
        bits < PAGE_RATIO_HIGH ? (uint32_t)bits : PAGE_RATIO_HIGH;
    /* A limit above the rival's size means that its dictionary is large. */
    is_worthwhile =
        input->is_thorough || input->plan.is_promising ||
        limit > input->rival_size || bits >= ratio_max ||
        extra / 8 > input->rival_size / (search->effort->prunes ? 3 : 4) ||
        input->plan.keys[0] != 0 || input->plan.terms[0] != 0 ||
        (!search->effort->uses_symbols &&
         repeats_stretch(input->page.cells, input->page.count)) ||
        shows_structure(
            search, sample,
            (size_t)((uint64_t)limit * sample->count / present.count));
    search->frame.scratch = saved;
    return is_worthwhile;
}

int qres_search_begin(const struct qres_transform_input *input,
                      const struct effort *effort) {
    struct step_search *search = input->context.work;
    struct page_frame *frame = &search->frame;
    size_t count = input->page.count;

    memset(search, 0, sizeof *search);
    search->input = input;
    search->budget = (int64_t)count * effort->budget;
    search->effort = effort;
    frame->scratch.next = input->context.work;
    frame->scratch.end =
        frame->scratch.next + QRES_TRANSFORM_ENCODE_SIZE(count);
    (void)scratch_take(&frame->scratch, sizeof *search);
    frame->column = input->page.column;
    frame->links = &input->page.links;
    frame->root.values = SCRATCH_ARRAY(&frame->scratch, int64_t, count);
    frame->root.is_main = 1;
    frame->root.places = frame->column->scale;
    if (qres_frame_init(frame, &input->context, ~0u, count) != QRES_OK) {
        return QRES_E_ARG;
    }
    return QRES_OK;
}

int qres_transform_encode(const struct qres_transform_input *input,
                          uint8_t *page, size_t size, size_t *written) {
    return qres_transform_encode_priced(input, 0, page, size, written);
}

int qres_transform_encode_priced(const struct qres_transform_input *input,
                                 uint32_t price, uint8_t *page, size_t size,
                                 size_t *written) {
    return qres_transform_encode_with(
        input, effort_from_flags(input->is_thorough, input->page.is_brief),
        price, page, size, written);
}

int qres_transform_encode_with(const struct qres_transform_input *input,
                               const struct effort *effort, uint32_t price,
                               uint8_t *page, size_t size, size_t *written) {
    struct step_search *search = input->context.work;
    size_t bound = QRES_PAGE_BOUND(input->page.count, 8);
    struct encoding best = {0};

    if (input->page.count - 1 >= QRES_ROWS_MAX ||
        input->page.level == QRES_LEVEL_FAST ||
        input->page.level > QRES_LEVEL_ARCHIVE ||
        input->page.column->type >= QRES_TYPE_BYTES ||
        input->plan.signal_count > input->page.column->reference_count ||
        qres_search_begin(input, effort) != QRES_OK) {
        return QRES_E_ARG;
    }
    search->price = price;
    best.bytes = scratch_take(&search->frame.scratch, 3 * bound);
    search->end = best.bytes + 3 * bound;
    if (size > 2 && survey(search, size)) {
        qres_sequence_load(&search->frame.root, input->page.cells);
        best.cost = (size < bound ? size : bound) - 1;
        encode_sequence(search, &search->frame.root, 0, &best);
    }
    if (best.size == 0) {
        return QRES_E_SPACE;
    }
    page[0] = QRES_METHOD_TRANSFORMED;
    page[1] = (uint8_t)(best.operands | (unsigned)input->page.level
                                            << QRES_REFERENCES_MAX);
    memcpy(page + 2, best.bytes, best.size);
    *written = 2 + best.size;
    return QRES_OK;
}
