/*
 * relations.c: turns the relations between columns into references.
 *
 * Module: transform. Spec: spec/format.md 4.6.
 *
 * References may be only two levels deep, so that reading one column decodes
 * few others. They are granted greedily: first strong relations by their gain,
 * then the linear predictors, then weak relations.
 */
#include "relations.h"

#include <string.h>

#define GAIN_MIN 4 /* Q8 bits per row */

struct linker {
    struct column_block block;
    struct qres_schema schema;
    const uint8_t *is_text; /* [schema.column_count], or NULL */
};

static int is_real(const struct qres_column *column) {
    return column->type == QRES_TYPE_F32 || column->type == QRES_TYPE_F64 ||
           column->scale != 0;
}

/* Returns the number of the operand, or 0 if it cannot be added. */
static uint8_t add_reference(const struct linker *linker,
                             struct qres_column *column, uint16_t source) {
    for (uint8_t i = 0; i < column->reference_count; i++) {
        if (column->references[i] == source) {
            return i + 1;
        }
    }
    if (column->reference_count == QRES_REFERENCES_MAX ||
        (linker->is_text != NULL &&
         linker->is_text[column - linker->schema.columns] &&
         is_real(&linker->schema.columns[source]))) {
        return 0;
    }
    column->references[column->reference_count++] = source;
    for (unsigned i = 0; i < linker->block.count; i++) {
        if (qres_schema_depth(&linker->schema, linker->block.columns[i].index) >
            QRES_DEPTH_MAX) {
            column->reference_count--;
            return 0;
        }
    }
    return column->reference_count;
}

/* numbers[n] is the new number of operand n; numbers[0] is 0. */
static uint16_t renumber_term(unsigned term, const uint8_t *numbers) {
    return (
        uint16_t)((term & ~(unsigned)TERM(7, 7)) |
                  TERM(numbers[term & 7], numbers[term >> FACTOR_BITS & 7]));
}

static void add_context(struct qres_transform_plan *plan, uint8_t number) {
    for (unsigned i = 0; i < QRES_CONTEXTS_MAX; i++) {
        if (plan->contexts[i] == 0 || plan->contexts[i] == number) {
            plan->contexts[i] = number;
            return;
        }
    }
}

static void grant_relation(const struct linker *linker,
                           struct related_column *target, unsigned kind) {
    const struct relation *relation = &target->relations[kind];
    struct qres_transform_plan *plan = target->plan;
    uint8_t before = target->column->reference_count;
    uint8_t numbers[3] = {0};

    /* A second key would only be a context. */
    if (!linker->block.effort->uses_contexts && plan->keys[0] != 0 &&
        (kind == RELATION_KEY || kind == RELATION_OTHER_KEY)) {
        return;
    }
    if (kind <= RELATION_INTEGRAL
            ? plan->terms[0] != 0
            : plan->contexts[QRES_CONTEXTS_MAX - 1] != 0) {
        return;
    }
    for (unsigned i = 0; i < 2; i++) {
        numbers[1 + i] =
            add_reference(linker, target->column,
                          linker->block.columns[relation->sources[i]].index);
    }
    if (numbers[1] == 0 || numbers[2] == 0) {
        target->column->reference_count = before;
    } else if (kind <= RELATION_INTEGRAL) {
        plan->is_integral = kind == RELATION_INTEGRAL;
        plan->terms[0] = renumber_term(relation->terms[0], numbers);
        plan->terms[1] = renumber_term(relation->terms[1], numbers);
    } else {
        add_context(plan, numbers[1]);
        add_context(plan, numbers[2]);
        if (kind == RELATION_KEY_PAIR ||
            (kind < RELATION_KEY_PAIR && plan->keys[0] == 0)) {
            plan->keys[0] = numbers[1];
            plan->keys[1] = kind == RELATION_KEY_PAIR ? numbers[2] : 0;
        }
    }
    /* What this relation saves, no other one can save again. */
    for (unsigned i = 0;
         numbers[1] != 0 && numbers[2] != 0 && i < RELATION_COUNT; i++) {
        if (i != kind && i != RELATION_KEY_PAIR) {
            target->relations[i].gain /= 4;
        }
    }
}

/*
 * A sum can be solved for any of its columns. Against the order of the linear
 * predictors, which capture it too, it would displace them for little gain.
 */
static int is_reversed_sum(const struct column_block *block,
                           const struct related_column *target,
                           const struct relation *relation) {
    return relation->terms[1] != 0 &&
           (block->columns[relation->sources[0]].depth > target->depth ||
            block->columns[relation->sources[1]].depth > target->depth);
}

/* Grants the relations that save at least 1 / `share` of their column. */
static void grant_relations(struct linker *linker, int32_t share,
                            int is_final) {
    for (;;) {
        struct related_column *best = NULL;
        unsigned best_kind = 0;
        int32_t most = GAIN_MIN;

        for (unsigned i = 0; i < linker->block.count * RELATION_COUNT; i++) {
            struct related_column *column =
                &linker->block.columns[i / RELATION_COUNT];
            const struct relation *relation =
                &column->relations[i % RELATION_COUNT];
            int32_t gain = relation->gain;

            if (gain > most && gain * share > column->cost &&
                (is_final ||
                 !is_reversed_sum(&linker->block, column, relation))) {
                most = gain;
                best = column;
                best_kind = i % RELATION_COUNT;
            }
        }
        if (best == NULL) {
            return;
        }
        grant_relation(linker, best, best_kind);
        best->relations[best_kind].gain = 0;
    }
}

/* Adds the linear predictors that still fit, and moves them to the front. */
static void grant_predictors(const struct linker *linker,
                             const struct related_column *target) {
    struct qres_transform_plan *plan = target->plan;
    struct qres_column *column = target->column;
    uint8_t numbers[QRES_REFERENCES_MAX + 1] = {0};
    uint16_t before[QRES_REFERENCES_MAX];
    const struct effort *effort = linker->block.effort;
    unsigned most =
        target->cost < effort->predicted_cost_min ? 0 : effort->predictor_max;
    uint8_t count = 0;

    for (unsigned i = 0; i < target->predictor_count && count < most; i++) {
        uint8_t number = add_reference(linker, column, target->predictors[i]);

        numbers[number] = number != 0 ? ++count : 0;
    }
    plan->signal_count = count;
    memcpy(before, column->references, sizeof before);
    for (unsigned i = 1; i <= column->reference_count; i++) {
        numbers[i] = numbers[i] != 0 ? numbers[i] : ++count;
        column->references[numbers[i] - 1] = before[i - 1];
    }
    for (unsigned i = 0; i < 2; i++) {
        plan->keys[i] = numbers[plan->keys[i]];
        plan->terms[i] = renumber_term(plan->terms[i], numbers);
    }
    for (unsigned i = 0; i < QRES_CONTEXTS_MAX; i++) {
        plan->contexts[i] = numbers[plan->contexts[i]];
    }
}

static void gather_block(struct linker *linker,
                         const struct qres_transform_table *table,
                         uint32_t first) {
    struct column_block *block = &linker->block;
    uint32_t end = first + BLOCK_COLUMNS;

    end = end < table->column_count ? end : table->column_count;
    memset(block->columns, 0, sizeof block->columns);
    block->count = 0;
    for (uint32_t i = first; i < end; i++) {
        struct related_column *related = &block->columns[block->count];
        struct qres_column *column = &table->columns[i];

        related->cells = table->cells[i];
        related->column = column;
        related->plan = &table->plans[i];
        related->index = (uint16_t)i;
        related->predictor_count = column->reference_count;
        memcpy(related->predictors, column->references,
               sizeof column->references);
        memset(related->plan, 0, sizeof *related->plan);
        related->depth = (uint8_t)qres_schema_depth(&linker->schema, i);
        block->count += column->type != QRES_TYPE_BYTES &&
                        memcmp(related->cells, related->cells + 1,
                               (table->row_count - 1) * sizeof(int64_t)) != 0;
    }
    for (uint32_t i = first; i < end; i++) {
        table->columns[i].reference_count = 0;
    }
}

void qres_transform_relate(const struct qres_transform_table *table,
                           void *work) {
    qres_transform_relate_with(
        table, effort_from_flags(table->is_thorough, table->is_brief), NULL,
        work);
}

/* The key comes first, because no other relation saves as much. */
static void grant_key(struct linker *linker, const struct shared_key *key) {
    for (unsigned i = 0; i < linker->block.count; i++) {
        struct related_column *column = &linker->block.columns[i];
        unsigned count = key->is_keyed[column->index] ? key->columns->count : 0;
        uint8_t numbers[KEY_COLUMNS_MAX] = {0};

        column->cost = key->costs[column->index];
        for (unsigned k = 0; k < count; k++) {
            numbers[k] =
                add_reference(linker, column->column, key->columns->of[k]);
        }
        memcpy(column->plan->keys, numbers, 2);
        /* Pipeline pages have no contexts, so those hold further keys. */
        memcpy(column->plan->contexts, numbers + 2, 2);
    }
}

void qres_transform_relate_with(const struct qres_transform_table *table,
                                const struct effort *effort,
                                const uint8_t *is_text, void *work) {
    struct scratch scratch = {
        work, (uint8_t *)work + QRES_TRANSFORM_ENCODE_SIZE(table->row_count)};

    qres_relate_by_key(table, effort, is_text, NULL, scratch);
}

/* Whether a formula saves half of a column. */
static int has_strong_formula(const struct column_block *block) {
    for (unsigned i = 0; i < block->count; i++) {
        const struct related_column *column = &block->columns[i];

        for (unsigned kind = 0; kind <= RELATION_INTEGRAL; kind++) {
            if (2 * column->relations[kind].gain > column->cost) {
                return 1;
            }
        }
    }
    return 0;
}

void qres_relate_by_key(const struct qres_transform_table *table,
                        const struct effort *effort, const uint8_t *is_text,
                        const struct shared_key *key, struct scratch scratch) {
    struct linker *linker = SCRATCH_ARRAY(&scratch, struct linker, 1);
    struct column_block *block = &linker->block;
    int has_formulas = 0;

    QRES_ASSERT(table->row_count >= QRES_TRANSFORM_ROWS_MIN &&
                table->row_count <= QRES_ROWS_MAX);
    linker->schema.columns = table->columns;
    linker->schema.column_count = table->column_count;
    linker->is_text = is_text;
    block->scratch = scratch;
    block->effort = effort;
    block->row_count = table->row_count;
    for (uint32_t first = 0; first < table->column_count;
         first += BLOCK_COLUMNS) {
        gather_block(linker, table, first);
        if (key != NULL) {
            grant_key(linker, key);
        } else if (block->count > 1) {
            qres_relate_keys(block);
        }
        /* The quickest search gives up on a wide table without formulas. */
        if (block->count > 1 && (effort->key_share != 0 || has_formulas ||
                                 first < 2 * BLOCK_COLUMNS)) {
            qres_relate_formulas(block);
            has_formulas |= has_strong_formula(block);
        }
        if (table->is_thorough || !table->keeps_predictors) {
            grant_relations(linker, effort->strong_share, 0);
        }
        for (unsigned i = 0; i < block->count; i++) {
            grant_predictors(linker, &block->columns[i]);
        }
        grant_relations(linker, effort->relation_share, 1);
    }
}
