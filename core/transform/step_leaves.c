/*
 * step_leaves.c: writes steps, and chooses the entropy coder of a sequence.
 *
 * Module: transform. Spec: spec/transforms.md 2 and 5.
 */
#include "step_search.h"

#include "qres/lanes.h"

#include <string.h>

#define SHORT_PAGE      4096 /* values: the tables of lanes may not pay */
#define PRECISION       8    /* SYMBOL_PRECISION where differences recur */
#define NOISE_PRECISION 3

/* At level archive, a decision per row must save this share of a leaf. */
#define DECISION_SHARE 512

#define RANGE_SHARE        8    /* of the rows: values of a range leaf */
#define TINY_COUNT_MAX     1024 /* values of a tiny leaf */
#define LONG_LEAF_SIZE_MIN 256  /* bytes: a long leaf rarely has fewer */
#define LONG_LEAF_SHARE    32  /* values per byte: less is not worth its time */
#define QUICK_COUNT_MIN    256 /* values: fewer do not pay for its header */

void qres_step_put(const struct tree_step *step, unsigned kind_bits,
                   struct qres_writer *out) {
    unsigned count = STEP_PARAMETERS_MAX;

    while (count != 0 && step->parameters[count - 1] == 0) {
        count--;
    }
    qres_writer_varint(out, count << kind_bits | step->kind);
    for (unsigned i = 0; i < count; i++) {
        qres_writer_varint(out, qres_zigzag(step->parameters[i]));
    }
}

int qres_trial_begin(const struct step_search *search,
                     const struct encoding *best, const struct tree_step *step,
                     struct encoding *trial) {
    struct qres_writer out;

    trial->bytes = best->bytes + best->size;
    qres_writer_init(&out, trial->bytes, (size_t)(search->end - trial->bytes));
    qres_step_put(step, TREE_KIND_BITS, &out);
    trial->size = out.position;
    trial->cost = out.position;
    trial->estimate = out.position;
    trial->step_count = 1;
    trial->operands = 0;
    return out.error == QRES_OK && trial->cost < best->cost;
}

void qres_trial_keep(struct encoding *best, const struct encoding *trial) {
    uint8_t *bytes = best->bytes;

    if (trial->cost < best->cost && trial->step_count <= STEP_COUNT_MAX) {
        memmove(bytes, trial->bytes, trial->size);
        *best = *trial;
        best->bytes = bytes;
    }
}

/* A leaf that is being tried. */
struct leaf {
    struct tree_step step;
    struct step_search *search;
    const struct sequence *sequence;
    struct encoding *best;
    uint8_t *payload; /* [best->cost] */
    size_t estimate;
    unsigned operands;
};

static void offer_leaf(struct leaf *leaf, size_t size, size_t price) {
    struct encoding trial;

    leaf->step.parameters[0] = (int64_t)size;
    if (qres_trial_begin(leaf->search, leaf->best, &leaf->step, &trial) &&
        size <= (size_t)(leaf->search->end - trial.bytes) - trial.size) {
        memcpy(trial.bytes + trial.size, leaf->payload, size);
        trial.size += size;
        trial.estimate += leaf->estimate;
        trial.cost += size + price;
        trial.operands = leaf->operands;
        qres_trial_keep(leaf->best, &trial);
    }
}

static void try_page(struct leaf *leaf, unsigned level) {
    struct page_frame *frame = &leaf->search->frame;
    const struct sequence *sequence = leaf->sequence;
    struct scratch saved = frame->scratch;
    unsigned signals =
        sequence->is_main ? leaf->search->input->plan.signal_count : 0;
    struct qres_page_input input = {
        .column = &frame->leaf,
        .cells = sequence->values,
        .count = sequence->count,
        .level = (uint8_t)level,
        .is_brief = leaf->search->input->page.is_brief,
        .may_be_swift = leaf->search->input->page.may_be_swift};
    struct qres_page_summary summary;

    memset(&leaf->step, 0, sizeof leaf->step);
    leaf->step.kind = QRES_TRANSFORM_PAGE;
    leaf->operands = 0;
    leaf->step.parameters[1] = signals;
    qres_frame_leaf(frame, sequence, signals, &input.links);
    qres_sequence_to_cells(sequence);
    if (qres_page_encode_with(&input, leaf->search->effort, frame->page_work,
                              leaf->payload, leaf->best->cost,
                              &summary) == QRES_OK) {
        /* Readers need not decode the signals that a method ignores. */
        if (leaf->search->effort->prunes &&
            (summary.method <= QRES_METHOD_RICE ||
             summary.method == QRES_METHOD_QUICK)) {
            leaf->step.parameters[1] = 0;
        }
        offer_leaf(leaf, summary.size,
                   price_cost(leaf->search,
                              qres_transform_leaf_cost(
                                  leaf->payload, sequence->count, signals)));
    }
    qres_sequence_from_cells(sequence);
    frame->scratch = saved;
}

/* The bytes that so many slow decisions in a leaf of `size` must save. */
static size_t price_of(const struct leaf *leaf, size_t decisions, size_t size) {
    const struct qres_transform_input *input = leaf->search->input;

    if (leaf->search->price != 0) {
        return price_cost(
                   leaf->search,
                   (uint64_t)decisions * DECISION_COST +
                       qres_step_cost(QRES_TRANSFORM_SYMBOLS, leaf->sequence)) +
               (input->is_thorough ? 0 : decisions / 32);
    }
    if (input->page.level == QRES_LEVEL_BEST) {
        return 0;
    }
    if (!input->is_thorough) {
        return decisions / 32;
    }
    return decisions / (input->page.level == QRES_LEVEL_ARCHIVE ? 4096 : 512) +
           (size_t)((uint64_t)decisions *
                    (input->page.level == QRES_LEVEL_ARCHIVE ? size : 0) /
                    DECISION_SHARE / input->page.count);
}

static void try_symbols(struct leaf *leaf) {
    void *work = leaf->search->frame.page_work;
    struct qres_range_encoder out;
    size_t decisions;

    qres_range_encoder_init(&out, leaf->payload, leaf->best->cost);
    qres_symbols_begin(leaf->sequence, &leaf->step, work, &out, NULL);
    decisions = qres_symbols_code(work, 0, leaf->sequence->count);
    if (qres_range_encoder_finish(&out) == QRES_OK) {
        offer_leaf(leaf, out.position, price_of(leaf, decisions, out.position));
    }
}

static void choose_contexts(struct leaf *leaf) {
    int64_t *contexts = leaf->step.parameters + SYMBOL_CONTEXTS;

    if (!has_column_operands(leaf->search, leaf->sequence)) {
        contexts[0] = operand_cells(leaf->sequence, 1) != NULL;
        return;
    }
    for (unsigned i = 0; i < QRES_CONTEXTS_MAX; i++) {
        unsigned number = leaf->search->input->plan.contexts[i];

        if (operand_cells(leaf->sequence, number) != NULL) {
            *contexts++ = number;
            leaf->operands |= 1u << (number - 1);
        }
    }
}

/* Sets the parameters for coding values. Returns the decisions, roughly. */
static size_t measure_symbols(const struct sequence *sequence,
                              int64_t *parameters) {
    const int64_t *values = sequence->values;
    int64_t least = values[0];
    int64_t most = values[0];
    uint32_t lengths = 0;
    uint32_t changes = 0;

    for (size_t i = 1; i < sequence->count; i++) {
        least = values[i] < least ? values[i] : least;
        most = values[i] > most ? values[i] : most;
        lengths += qres_bit_length64(
            qres_abs64(qres_sub64_wrap(values[i], values[i - 1])));
        changes += values[i] != values[i - 1];
    }
    parameters[SYMBOL_ORIGIN] = least;
    parameters[SYMBOL_WIDTH] =
        qres_bit_length64((uint64_t)most - (uint64_t)least);
    parameters[SYMBOL_LENGTH] = changes != 0 ? lengths / changes - 1 : 0;
    return 2 * changes + lengths;
}

/* A mix of contexts gains more than the best single one. */
static size_t hoped_gain(const struct leaf *leaf, size_t size) {
    return leaf->search->input->is_thorough ? size / 5 : 0;
}

/* Codes values or differences, whichever looks smaller, if that may win. */
static void consider_symbols(struct leaf *leaf) {
    const struct sequence *sequence = leaf->sequence;
    struct scratch scratch = leaf->search->frame.scratch;
    int64_t *parameters = leaf->step.parameters;
    size_t decisions = measure_symbols(sequence, parameters);
    int64_t width = parameters[SYMBOL_WIDTH];
    uint32_t of_values = UINT32_MAX;
    uint32_t share;
    size_t price;
    size_t size;

    leaf->step.kind = QRES_TRANSFORM_SYMBOLS;
    choose_contexts(leaf);
    if (width <= SYMBOL_WIDTH_MAX) {
        of_values = qres_estimate_symbols(scratch, sequence, &leaf->step);
    }
    parameters[SYMBOL_WIDTH] = 0;
    share = qres_estimate_symbols(scratch, sequence, &leaf->step);
    if (of_values < share) {
        share = of_values;
        parameters[SYMBOL_WIDTH] = width;
        parameters[SYMBOL_LENGTH] = 0;
    } else {
        parameters[SYMBOL_ORIGIN] = sequence->values[0];
        parameters[SYMBOL_PRECISION] =
            share < 256 ? PRECISION : NOISE_PRECISION;
    }
    share = share < 256 ? share : 256;
    size =
        (size_t)(qres_estimate_step_bits(scratch, sequence) / 8) * share / 256;
    price = price_of(leaf, sequence->count + decisions * share / 256, size);
    if (size - hoped_gain(leaf, size) + price < leaf->best->cost) {
        try_symbols(leaf);
    }
}

static void offer_symbols(struct leaf *leaf) {
    size_t count = leaf->sequence->count;

    if (count >= SYMBOL_COUNT_MIN &&
        !is_skipped(leaf->search, QRES_TRANSFORM_SYMBOLS) &&
        price_of(leaf, count, 0) < leaf->best->cost) {
        consider_symbols(leaf);
    }
}

/* Whether the tables of a lane page would be a large part of a leaf. In a short
 * page, too many leaves would be slow. */
static int is_tiny(const struct leaf *leaf) {
    return leaf->sequence->count <= TINY_COUNT_MAX &&
           leaf->search->frame.root.count >= TINY_COUNT_MAX &&
           leaf->estimate < leaf->search->effort->tiny_size;
}

/* Whether a leaf may still beat the steps that were found. */
static int may_beat_steps(const struct leaf *leaf) {
    const struct encoding *best = leaf->best;
    unsigned kind = best->bytes[0] & 15;
    size_t count = leaf->sequence->count;
    size_t hope = 2 * leaf->estimate / leaf->search->effort->hope_share;

    /* These two steps have just tried a leaf with the same differences. */
    return kind != QRES_TRANSFORM_DELTA && kind != QRES_TRANSFORM_WRAP &&
           leaf->estimate - hope < best->estimate &&
           (count < QRES_LANES_ROWS_MIN || is_tiny(leaf) ||
            (best->cost >= LONG_LEAF_SIZE_MIN &&
             best->cost >= count / LONG_LEAF_SHARE));
}

/* Range pages are slow, but they store no tables and adapt quickly. */
static int suits_range(const struct leaf *leaf) {
    const struct step_search *search = leaf->search;
    size_t count = leaf->sequence->count;
    unsigned bits_max = search->effort->range_bits_max;

    if (count > TINY_COUNT_MAX && bits_max != 0 &&
        leaf->estimate >= count * bits_max / 8) {
        return 0;
    }
    return count >= SYMBOL_COUNT_MIN &&
           count < search->effort->range_rows_end &&
           (count < search->frame.root.count / RANGE_SHARE || is_tiny(leaf));
}

/* Chooses the coder by the length of the sequence. */
static void try_briefly(struct leaf *leaf) {
    const struct effort *effort = leaf->search->effort;
    const struct qres_page_input *page = &leaf->search->input->page;
    size_t count = leaf->sequence->count;

    if (suits_range(leaf)) {
        try_page(leaf, QRES_LEVEL_EDGE);
    } else if (count >= effort->leaf_rows_min) {
        try_page(leaf, page->level);
    } else {
        try_page(leaf, QRES_LEVEL_FAST);
        if (count >= QUICK_COUNT_MIN && effort->quick_share != 0) {
            try_page(leaf, QRES_LEVEL_QUICK);
        }
    }
}

void qres_leaves_try(struct step_search *search,
                     const struct sequence *sequence, size_t estimate,
                     struct encoding *best) {
    struct leaf *leaf = SCRATCH_ARRAY(&search->frame.scratch, struct leaf, 1);
    unsigned level = search->input->page.level;
    size_t expected =
        estimate * (sequence->is_main ? search->page_ratio : PAGE_RATIO_LOW) /
        256;
    int is_short = search->input->is_thorough && level == QRES_LEVEL_ARCHIVE &&
                   sequence->count >= QRES_LANES_ROWS_MIN &&
                   sequence->count < SHORT_PAGE;

    memset(leaf, 0, sizeof *leaf);
    leaf->search = search;
    leaf->sequence = sequence;
    leaf->best = best;
    leaf->estimate = estimate;
    leaf->payload = scratch_take(&search->frame.scratch, best->cost);
    if (!search->effort->uses_symbols) {
        /* The values that made the rival page large may have been removed. */
        if (sequence->count < search->frame.root.count * 7 / 8 &&
            expected > estimate) {
            expected = estimate;
        }
        if (expected < best->cost &&
            (best->size == 0 || may_beat_steps(leaf))) {
            try_briefly(leaf);
        }
        return;
    }
    if (expected < best->cost) {
        try_page(leaf, level);
    }
    /* Level 2 must not lose to the methods of the other levels. */
    if (expected - expected / 8 < best->cost) {
        if (is_short || level == QRES_LEVEL_BEST) {
            try_page(leaf, QRES_LEVEL_EDGE);
        }
        if (level == QRES_LEVEL_BEST) {
            try_page(leaf, QRES_LEVEL_ARCHIVE);
        }
    }
    offer_symbols(leaf);
}
