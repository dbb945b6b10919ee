/*
 * module_guesses.c: how the model guesses each sample of a column.
 *
 * Bindings: wasm. Spec: spec/arithmetic.md 5. The run is that of `qres neuron`.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "module.h"
#include "module_samples.h"
#include "trace.h"

#define TAPS QRES_LAG_COUNT

#define NOTHING 255 /* is chosen where there was no sample */

/* A constant error of one step converges to this sum: 15 times 1.0 in Q4. */
#define ERROR_SCALE  240.0
#define CREDIT_SCALE 256.0 /* one bit */

struct guessing {
    struct guesses *out;
    size_t rows;
};

EXPORT("guesses_free") void module_guesses_free(struct guesses *guesses) {
    if (guesses != NULL) {
        free(guesses->values);
        free(guesses->changes);
        free(guesses->chosen);
        free(guesses);
    }
}

static struct guesses *make_guesses(size_t rows) {
    struct guesses *guesses = calloc(1, sizeof *guesses);

    if (guesses == NULL) {
        return NULL;
    }
    guesses->values = malloc(8 * rows * sizeof *guesses->values + 1);
    guesses->changes =
        calloc((2 * TAPS + 5) * rows + 1, sizeof *guesses->changes);
    guesses->chosen = malloc(rows + 1);
    if (guesses->values == NULL || guesses->changes == NULL ||
        guesses->chosen == NULL) {
        module_guesses_free(guesses);
        return NULL;
    }
    guesses->weights = guesses->changes + TAPS * rows;
    guesses->steps = guesses->weights + TAPS * rows;
    guesses->surprise = guesses->steps + 4 * rows;
    for (size_t i = 0; i < 8 * rows; i++) {
        guesses->values[i] = (double)NAN;
    }
    memset(guesses->chosen, NOTHING, rows);
    return guesses;
}

static int32_t narrow(int64_t x) {
    return (int32_t)(x > INT32_MAX ? INT32_MAX : x < INT32_MIN ? INT32_MIN : x);
}

/* Candidates may agree; the one heard is then the first of them. */
static enum qres_candidate chosen_of(const struct qres_model *model) {
    return model->chosen == 0             ? QRES_CANDIDATE_LAST
           : model->chosen == model->step ? QRES_CANDIDATE_LINE
                                          : QRES_CANDIDATE_NEURON;
}

static void look(void *context, size_t row, const struct qres_model *model,
                 const double candidates[QRES_CANDIDATE_COUNT]) {
    const struct guessing *run = context;
    struct guesses *out = run->out;
    const int64_t steps[4] = {model->chosen, 0, model->step, model->ahead};
    enum qres_candidate chosen = chosen_of(model);

    out->chosen[row] = (uint8_t)chosen;
    out->values[row] = candidates[chosen];
    for (unsigned i = 0; i < QRES_CANDIDATE_COUNT; i++) {
        out->values[run->rows + row * QRES_CANDIDATE_COUNT + i] = candidates[i];
        out->values[4 * run->rows + row * QRES_CANDIDATE_COUNT + i] =
            (double)model->errors[i] / ERROR_SCALE;
    }
    out->values[7 * run->rows + row] = model->neuron.credit / CREDIT_SCALE;
    out->steps[row] = narrow(steps[0]);
    for (unsigned i = 0; i < QRES_CANDIDATE_COUNT; i++) {
        out->steps[run->rows + row * QRES_CANDIDATE_COUNT + i] =
            narrow(steps[i + 1]);
    }
    for (unsigned i = 0; i < TAPS; i++) {
        out->changes[row * TAPS + i] = model->neuron.inputs[i] * 65536;
        out->weights[row * TAPS + i] = model->neuron.weights[i];
    }
    out->shift = model->neuron.shift;
}

EXPORT("guesses")
struct guesses *module_guesses(struct module_table *table, uint32_t column) {
    struct guessing run = {.rows = table->rows};
    const struct trace_plan plan = {.look = look, .context = &run};
    struct sample_set set = {0};
    struct fault fault = {0};
    struct trace trace = {0};
    int result = module_samples(table, column, &set, &fault);

    if (result == QRES_OK) {
        run.out = make_guesses(run.rows);
        result = run.out != NULL
                     ? trace_make(&trace, &set, 0, &plan, &fault)
                     : fault_set(&fault, QRES_E_MEMORY, "out of memory");
    }
    for (size_t i = 0; result == QRES_OK && run.out != NULL && i < run.rows;
         i++) {
        run.out->surprise[i] = trace.rows[i].surprise;
    }
    if (result != QRES_OK) {
        (void)module_fail(table->info->fields[column].name, &fault);
        module_guesses_free(run.out);
        run.out = NULL;
    }
    trace_free(&trace);
    sample_set_close(&set);
    return run.out;
}
