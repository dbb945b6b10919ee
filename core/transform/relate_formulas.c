/*
 * relate_formulas.c: finds columns that are formulas or integrals of others.
 *
 * Module: transform. Spec: spec/transforms.md 7 (informative).
 *
 * A column is a multiple of an expression if their logarithms differ by a
 * constant. Every expression of one or two columns is screened in that way on a
 * few rows, and only the best ones for each column are fitted.
 */
#include "relations.h"

#include <string.h>

#define PROBE_ROWS    32
#define COST_MIN      256  /* Q8 bits per row of a column worth a formula */
#define ERROR_MAX     4096 /* Q16 octaves: about 4 % */
#define LOG_OF_ZERO   (-(1 << 28))
#define SCORE_MIN     (PROBE_ROWS * 512) /* of a brief search: 2 bits per row */
#define PAIR_DISTANCE 24 /* between the columns of an expression */

enum { VIEW_COUNT = FACTOR_PAIR_SUM + 1 };

struct probed_column {
    soft_float values[PROBE_ROWS];
    int32_t logs[VIEW_COUNT][PROBE_ROWS]; /* Q16, by enum factor_view */
    int32_t earlier_logs[PROBE_ROWS];     /* of the rows before */
    /* For formulas and integrals: the rows at which the logarithm changes to
     * that of a number other than 0, followed by 0. */
    uint8_t changes[2][PROBE_ROWS];
};

struct formula_search {
    struct column_block *block;
    struct scratch scratch;
    struct probed_column *columns;
    struct relation expression;
    int32_t logs[PROBE_ROWS]; /* of the expression */
    uint32_t pending; /* bits of the rows at which a sum has no logarithm yet */
    int sign;         /* of its second column */
    unsigned near;    /* the span of all but linear expressions */
    unsigned span;    /* from its first column to those that it may predict */
    struct operands operands;
    struct formula formula;
};

static int32_t log_of(soft_float x) {
    return x.mantissa == 0 ? LOG_OF_ZERO
                           : qres_q16_log2_u64(qres_abs64(x.mantissa)).raw +
                                 x.exponent * 65536;
}

static soft_float cell_value(const struct related_column *column, size_t row) {
    unsigned format = number_format_of(column->column->type);
    int64_t cell = column->cells[row];
    soft_float value = qres_number_value(
        format,
        operand_is_null(format, cell) ? 0 : number_from_cell(format, cell));

    return column->column->scale == 0
               ? value
               : qres_soft_divide(
                     value, qres_soft_power_of_ten(column->column->scale));
}

static void list_log_changes(const int32_t *logs, uint8_t *rows) {
    for (uint8_t i = 1, last = 0; i < PROBE_ROWS; i++) {
        if (logs[i] != LOG_OF_ZERO && logs[i] != logs[last]) {
            *rows++ = last = i;
        }
    }
    *rows = 0;
}

static void probe_column(struct formula_search *search, unsigned index) {
    const struct related_column *column = &search->block->columns[index];
    struct probed_column *probed = &search->columns[index];

    for (uint32_t i = 0; i < PROBE_ROWS; i++) {
        /* Irregular rows, so that no period hides a column's range. */
        size_t row =
            1 + (((i + 1) * 40503u & 0xffff) * (search->block->row_count - 1) >>
                 16);
        soft_float before = cell_value(column, row - 1);

        probed->values[i] = cell_value(column, row);
        probed->logs[FACTOR_VALUE][i] = log_of(probed->values[i]);
        probed->earlier_logs[i] = log_of(before);
        probed->logs[FACTOR_RECIPROCAL][i] = -probed->logs[FACTOR_VALUE][i];
        probed->logs[FACTOR_DIFFERENCE][i] =
            log_of(soft_subtract(probed->values[i], before));
        probed->logs[FACTOR_PAIR_SUM][i] =
            log_of(soft_add(probed->values[i], before));
    }
    list_log_changes(probed->logs[FACTOR_VALUE], probed->changes[0]);
    list_log_changes(probed->logs[FACTOR_DIFFERENCE], probed->changes[1]);
}

static void compute_sum_log(struct formula_search *search, size_t row) {
    const uint8_t *sources = search->expression.sources;
    soft_float second = search->columns[sources[1]].values[row];

    second.mantissa *= search->sign;
    search->logs[row] =
        log_of(soft_add(search->columns[sources[0]].values[row], second));
    search->pending &= ~((uint32_t)1 << row);
}

/* Sums the bits to which the ratios of a column and the expression agree
 * between rows. Most comparisons end within a few rows. */
static int32_t score_ratio(struct formula_search *search, const int32_t *target,
                           const uint8_t *rows) {
    const int32_t *logs = search->logs;
    int32_t score = 0;
    unsigned misses = 0;
    size_t last = 0;

    for (size_t i = *rows; i != 0; i = *++rows) {
        int32_t change = target[i] - target[last];
        uint64_t limit = qres_abs64(change) / 4;
        uint64_t error;

        if (search->pending >> i & 1) {
            compute_sum_log(search, i);
        }
        error = qres_abs64((int64_t)change - logs[i] + logs[last]);
        limit = limit < ERROR_MAX ? limit : ERROR_MAX;
        if (error <= limit) {
            score += (int32_t)(256 + log2_q8(limit + 2) - log2_q8(error + 2));
        } else if (++misses > 3 + (unsigned)score / 1024) {
            return 0;
        }
        last = i;
    }
    return score;
}

/* Compares the expression with every column, or with its differences. */
static void screen(struct formula_search *search, enum relation_kind kind) {
    const struct relation *expression = &search->expression;
    unsigned view =
        kind == RELATION_INTEGRAL ? FACTOR_DIFFERENCE : FACTOR_VALUE;
    unsigned source = expression->sources[0];
    unsigned end = source + search->span + 1;

    for (unsigned i = source > search->span ? source - search->span : 0;
         i < end && i < search->block->count; i++) {
        struct related_column *column = &search->block->columns[i];
        int32_t score;

        if (column->cost < 256 || i == expression->sources[0] ||
            i == expression->sources[1]) {
            continue;
        }
        score =
            score_ratio(search, search->columns[i].logs[view],
                        search->columns[i].changes[kind == RELATION_INTEGRAL]);
        if (score >
            column->relations[kind].gain + column->relations[kind].gain / 32) {
            column->relations[kind] = *expression;
            column->relations[kind].gain = score;
        }
    }
}

static void screen_term(struct formula_search *search, unsigned term,
                        enum relation_kind kind) {
    search->expression.terms[0] = (uint16_t)term;
    search->expression.terms[1] = 0;
    search->pending = 0;
    memset(search->logs, 0, sizeof search->logs);
    for (; term != 0; term >>= FACTOR_BITS) {
        const int32_t *logs =
            search->columns[search->expression.sources[(term & 7) - 1]]
                .logs[term >> 3 & 3];

        for (size_t i = 0; i < PROBE_ROWS; i++) {
            search->logs[i] += logs[i];
        }
    }
    screen(search, kind);
}

static void screen_sum(struct formula_search *search, int sign) {
    search->expression.terms[0] = FACTOR(1, FACTOR_VALUE);
    search->expression.terms[1] = FACTOR(2, FACTOR_VALUE);
    search->sign = sign;
    search->pending = UINT32_MAX;
    compute_sum_log(search, 0);
    screen(search, RELATION_OTHER_FORMULA);
}

/* Tables for forecasting repeat a column a row later: its value minus its
 * difference. */
static void screen_delay(struct formula_search *search) {
    search->expression.terms[0] = FACTOR(1, FACTOR_VALUE);
    search->expression.terms[1] = FACTOR(1, FACTOR_DIFFERENCE);
    search->pending = 0;
    memcpy(search->logs,
           search->columns[search->expression.sources[0]].earlier_logs,
           sizeof search->logs);
    screen(search, RELATION_FORMULA);
}

static void screen_columns(struct formula_search *search, unsigned a,
                           unsigned b) {
    const unsigned value = FACTOR(1, FACTOR_VALUE);

    search->expression.sources[0] = (uint8_t)a;
    search->expression.sources[1] = (uint8_t)b;
    if (a == b) {
        search->span = BLOCK_COLUMNS;
        screen_term(search, value, RELATION_FORMULA);
        screen_term(search, FACTOR(1, FACTOR_DIFFERENCE), RELATION_INTEGRAL);
        search->span = search->near;
        screen_delay(search);
        screen_term(search, FACTOR(1, FACTOR_RECIPROCAL), RELATION_FORMULA);
        screen_term(search, FACTOR(1, FACTOR_DIFFERENCE), RELATION_FORMULA);
        screen_term(search, value, RELATION_INTEGRAL);
        screen_term(search, FACTOR(1, FACTOR_PAIR_SUM), RELATION_INTEGRAL);
        return;
    }
    screen_sum(search, a < b ? 1 : -1);
    if (a < b) {
        screen_term(search, TERM(value, FACTOR(2, FACTOR_VALUE)),
                    RELATION_OTHER_FORMULA);
    }
    screen_term(search, TERM(value, FACTOR(2, FACTOR_RECIPROCAL)),
                RELATION_OTHER_FORMULA);
    screen_term(search, TERM(value, FACTOR(2, FACTOR_DIFFERENCE)),
                RELATION_INTEGRAL);
    screen_term(search,
                TERM(FACTOR(1, FACTOR_PAIR_SUM), FACTOR(2, FACTOR_DIFFERENCE)),
                RELATION_INTEGRAL);
}

/* Samples the rows of a column that are not null. */
static const struct sequence *
sample_target(struct formula_search *search,
              const struct related_column *column) {
    uint32_t row_count = search->block->row_count;
    struct sequence *all = SCRATCH_ARRAY(&search->scratch, struct sequence, 1);
    uint16_t *rows = SCRATCH_ARRAY(&search->scratch, uint16_t, row_count);
    unsigned format = number_format_of(column->column->type);
    const struct sequence *sample;

    *all = (struct sequence){
        .rows = rows, .operands = &search->operands, .format = (uint8_t)format};
    all->values = SCRATCH_ARRAY(&search->scratch, int64_t, row_count);
    for (size_t i = 0; i < row_count; i++) {
        rows[all->count] = (uint16_t)i;
        all->values[all->count] = column->cells[i];
        all->count += !operand_is_null(format, column->cells[i]);
    }
    sample = qres_sample_take(&search->scratch, all);
    qres_sequence_from_cells(sample);
    return sample;
}

/* Replaces the score of a relation by its gain. */
static void fit_relation(struct formula_search *search,
                         struct related_column *column, unsigned kind) {
    struct relation *relation = &column->relations[kind];
    struct formula *formula = &search->formula;
    struct scratch saved = search->scratch;
    const struct sequence *sample = sample_target(search, column);
    struct sequence errors = *sample;
    int32_t gain;

    for (unsigned i = 0; i < 2; i++) {
        const struct related_column *source =
            &search->block->columns[relation->sources[i]];

        search->operands.cells[i] = source->cells;
        search->operands.formats[i] =
            (uint8_t)number_format_of(source->column->type);
        formula->terms[1 + i] = relation->terms[i];
    }
    formula->terms[0] = 0;
    formula->term_count = relation->terms[1] != 0 ? 3 : 2;
    formula->is_integral = kind == RELATION_INTEGRAL;
    relation->gain = 0;
    if (qres_formula_fit(search->scratch, formula, sample) > 0) {
        QRES_ASSERT(sample->count != 0);
        errors.values = SCRATCH_ARRAY(&search->scratch, int64_t, sample->count);
        qres_formula_subtract(formula, sample,
                              scratch_take(&search->scratch, FORMULA_WORK_SIZE),
                              errors.values);
        gain = ((int32_t)qres_estimate_bits(search->scratch, sample) -
                (int32_t)qres_estimate_bits(search->scratch, &errors)) *
               256 / (int32_t)sample->count;
        relation->gain = gain < column->cost ? gain : column->cost;
    }
    search->scratch = saved;
}

void qres_relate_formulas(struct column_block *block) {
    struct scratch scratch = block->scratch;
    struct formula_search *search =
        SCRATCH_ARRAY(&scratch, struct formula_search, 1);
    /* The screening costs the same for any number of rows. */
    uint32_t rows = block->effort->reach_rows;
    uint32_t reach = rows != 0 && 2 + block->row_count / rows < PAIR_DISTANCE
                         ? 2 + block->row_count / rows
                         : PAIR_DISTANCE;
    int32_t score_min = rows != 0 ? SCORE_MIN : 1;

    search->block = block;
    search->near = rows != 0 ? 2 * reach : BLOCK_COLUMNS;
    search->columns =
        SCRATCH_ARRAY(&scratch, struct probed_column, block->count);
    search->scratch = scratch;
    for (unsigned i = 0; i < block->count; i++) {
        probe_column(search, i);
    }
    /* Simple expressions are first, and win ties. */
    for (unsigned distance = 0; distance <= reach; distance++) {
        for (unsigned i = 0; i + distance < block->count; i++) {
            screen_columns(search, i, i + distance);
            if (distance != 0) {
                screen_columns(search, i + distance, i);
            }
        }
    }
    for (unsigned i = 0; i < block->count; i++) {
        for (unsigned kind = 0; kind <= RELATION_INTEGRAL; kind++) {
            if (block->columns[i].relations[kind].gain >= score_min) {
                fit_relation(search, &block->columns[i], kind);
            } else {
                block->columns[i].relations[kind].gain = 0;
            }
        }
    }
}
