/*
 * aggregation.c: the plain and the clipped mean of the members' models.
 *
 * Module: swarm/exact. Spec: spec/exact_steps.md 5.
 *
 * Each pass decodes one block of every payload at a time, so its memory does
 * not depend on the model.
 */
#include "aggregation.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "internal/exact_clipping.h"
#include "model_values.h"
#include "qres/aggregate.h"

enum {
    ROWS_MAX = QRES_TRAINING_MEMBERS_MAX + 1, /* with the centre */
    MODEL_BLOCKS_MAX =
        QRES_TRAINING_WEIGHTS_MAX / MODEL_BLOCK_COUNT + VALUE_TYPE_COUNT
};

/* Integers are clipped separately, so that a counter cannot hide an attack. */
enum clipping_class { CLASS_FLOATS, CLASS_INTEGERS, CLASS_COUNT };

/* The current block of one member, and its distances from the centre. */
struct member_block {
    struct difference_reader reader;
    uint8_t buffer[MODEL_BLOCK_SIZE];
    uint8_t distances[CLASS_COUNT][8 * MODEL_BLOCKS_MAX];
};

struct mean_pass {
    const struct aggregation *step;
    struct model_block block;
    const uint8_t *rows[ROWS_MAX];
    uint32_t weights[CLASS_COUNT][ROWS_MAX];
    size_t measured[CLASS_COUNT]; /* blocks that have a distance */
    uint8_t scratch[2][MODEL_BLOCK_SIZE];
    struct member_block members[];
};

/* Processes the current block. `out` is that block of the new model. */
typedef void block_visitor(struct mean_pass *pass, uint8_t *out);

static enum clipping_class class_of(const struct model_block *block) {
    return block->type == VALUE_I64 ? CLASS_INTEGERS : CLASS_FLOATS;
}

static struct mean_pass *open_mean_pass(const struct aggregation *step) {
    struct mean_pass *pass =
        malloc(sizeof *pass + step->count * sizeof *pass->members);

    if (pass != NULL) {
        pass->step = step;
    }
    return pass;
}

static int run_mean_pass(struct mean_pass *pass, block_visitor *visit,
                         uint8_t *model) {
    const struct aggregation *step = pass->step;

    pass->block = (struct model_block){0};
    memset(pass->measured, 0, sizeof pass->measured);
    for (size_t i = 0; i < step->count; i++) {
        pass->members[i].reader =
            (struct difference_reader){step->payloads[i], 0};
    }
    while (model_layout_next(&step->base->layout, &pass->block)) {
        for (size_t i = 0; i < step->count; i++) {
            RETURN_IF_ERROR(difference_read(
                step->base, &pass->members[i].reader, &pass->block,
                pass->members[i].buffer, &pass->rows[i]));
        }
        visit(pass, model + pass->block.offset);
    }
    return QRES_OK;
}

/* ---- the plain mean ------------------------------------------------------ */

static void average_block(struct mean_pass *pass, uint8_t *out) {
    const struct value_rows rows = {
        pass->rows, pass->weights[class_of(&pass->block)], pass->step->count};

    value_rows_mean(&rows, &pass->block, out);
}

int aggregate_plain(const struct aggregation *step, uint8_t *model) {
    struct mean_pass *pass = open_mean_pass(step);
    int result;

    if (pass == NULL) {
        return QRES_E_MEMORY;
    }
    for (size_t i = 0; i < step->count; i++) {
        pass->weights[CLASS_FLOATS][i] = step->terms[i].examples;
        pass->weights[CLASS_INTEGERS][i] = step->terms[i].examples;
    }
    result = run_mean_pass(pass, average_block, model);
    free(pass);
    return result;
}

/* ---- the clipped mean ---------------------------------------------------- */

/* Integers are relative to the centre, as binary64 cannot hold large ones. */
static void widen_block(const struct model_block *block, const uint8_t *values,
                        const uint8_t *centre, uint8_t *out) {
    const enum value_type type = block->type;

    for (size_t i = 0; i < block->count; i++) {
        uint64_t bits = value_load(type, values, i);
        double value =
            type == VALUE_I64
                ? value_subtract(type, bits, value_load(type, centre, i))
                : value_to_double(type, bits);

        memcpy(&bits, &value, sizeof bits);
        qres_store64(out + 8 * i, bits);
    }
}

static void measure_distances(struct mean_pass *pass, const uint8_t *centre) {
    const struct model_block *block = &pass->block;
    const enum clipping_class kind = class_of(block);

    widen_block(block, centre, centre, pass->scratch[0]);
    for (size_t i = 0; i < pass->step->count; i++) {
        uint64_t distance = 0;

        if (memcmp(pass->rows[i], centre, block->size) != 0) {
            widen_block(block, pass->rows[i], centre, pass->scratch[1]);
            distance = qres_exact_distance(pass->scratch[1], pass->scratch[0],
                                           8 * block->count);
        }
        qres_store64(pass->members[i].distances[kind] +
                         8 * pass->measured[kind],
                     distance);
    }
    pass->measured[kind]++;
}

/* Stores the two middle values of a column in the scratch rows. */
static void find_middle(struct mean_pass *pass, size_t index) {
    const enum value_type type = pass->block.type;
    const uint64_t sign = value_sign(type);
    const size_t count = pass->step->count;
    uint64_t ranks[QRES_TRAINING_MEMBERS_MAX];

    QRES_ASSERT(count != 0);
    for (size_t i = 0; i < count; i++) {
        uint64_t rank =
            value_key(type, value_load(type, pass->rows[i], index)) ^ sign;
        size_t at = i;

        for (; at > 0 && ranks[at - 1] > rank; at--) {
            ranks[at] = ranks[at - 1];
        }
        ranks[at] = rank;
    }
    value_store(type, pass->scratch[0], index,
                value_key(type, ranks[(count - 1) / 2] ^ sign));
    value_store(type, pass->scratch[1], index,
                value_key(type, ranks[count / 2] ^ sign));
}

static void start_centre(struct mean_pass *pass, uint8_t *centre) {
    static const uint32_t ones[] = {1, 1};
    const uint8_t *const middle[] = {pass->scratch[0], pass->scratch[1]};

    for (size_t i = 0; i < pass->block.count; i++) {
        find_middle(pass, i);
    }
    value_rows_mean(&(struct value_rows){middle, ones, 2}, &pass->block,
                    centre);
    measure_distances(pass, centre);
}

static void move_centre(struct mean_pass *pass, uint8_t *centre) {
    const uint32_t *factors = pass->weights[class_of(&pass->block)];
    const uint8_t *rows[ROWS_MAX];
    uint32_t weights[ROWS_MAX];
    size_t count = 0;

    pass->rows[pass->step->count] = centre;
    for (size_t i = 0; i <= pass->step->count; i++) {
        rows[count] = pass->rows[i];
        weights[count] = factors[i];
        count += factors[i] != 0;
    }
    value_rows_mean(&(struct value_rows){rows, weights, count}, &pass->block,
                    centre);
}

static void move_and_measure(struct mean_pass *pass, uint8_t *centre) {
    move_centre(pass, centre);
    measure_distances(pass, centre);
}

/* What the members lose by clipping is the weight of the centre. */
static void weigh_by_distance(struct mean_pass *pass,
                              enum clipping_class kind) {
    const size_t count = pass->step->count;
    const size_t size = 8 * pass->measured[kind];
    uint32_t *weights = pass->weights[kind];
    uint64_t distances[QRES_TRAINING_MEMBERS_MAX];
    uint64_t sorted[QRES_TRAINING_MEMBERS_MAX];
    uint64_t radius;

    memset(pass->scratch[0], 0, size);
    for (size_t i = 0; i < count; i++) {
        distances[i] = qres_exact_distance(pass->members[i].distances[kind],
                                           pass->scratch[0], size);
        sorted[i] = distances[i];
    }
    radius = qres_exact_median(sorted, count);
    weights[count] = 0;
    for (size_t i = 0; i < count; i++) {
        weights[i] = qres_exact_clipping_factor(distances[i], radius);
        weights[count] += QRES_UNCLIPPED - weights[i];
    }
}

int aggregate_clipped(const struct aggregation *step, uint8_t *model) {
    struct mean_pass *pass = open_mean_pass(step);
    int result =
        pass == NULL ? QRES_E_MEMORY : run_mean_pass(pass, start_centre, model);

    for (int left = EXACT_CLIPPING_ITERATIONS; result == QRES_OK && left != 0;
         left--) {
        weigh_by_distance(pass, CLASS_FLOATS);
        weigh_by_distance(pass, CLASS_INTEGERS);
        result = run_mean_pass(pass, left > 1 ? move_and_measure : move_centre,
                               model);
    }
    free(pass);
    return result;
}
