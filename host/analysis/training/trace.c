/*
 * trace.c: runs the model, the coders and the detector over a column.
 *
 * Module: analysis/training.
 */
#include "trace.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "describe.h"
#include "fault.h"
#include "native_only.h"
#include "qres/residual.h"
#include "qres/still.h"
#include "qres/trend.h"
#include "sample_set.h"

#define SPREAD_MAX    ((uint64_t)1 << 54)
#define CODED_MAX     13 /* bytes of a residual, at most */
#define SCALE_SAMPLES 65536
#define SCALED_BITS   30
#define OFF_SHARE     16 /* a part of the cells that may be off the grid */
#define INTEGER_MAX   4e18

/* One predictor with coder and spread of its own. */
struct lane {
    struct qres_residual_coder coder;
    struct qres_range_encoder out;
    struct qres_spread spread;
    uint8_t *bytes;
};

struct run {
    enum qres_type type;
    bool is_scaled; /* real numbers: samples are value * 2^exponent */
    int exponent;
    struct qres_front front;
    struct qres_front_map map;
    int64_t *alphabet; /* [QRES_ALPHABET_MAX] */
    int64_t *cells;    /* [rows] */
    int64_t *samples;  /* [rows] what the model sees */
    uint8_t *present;  /* [rows] */
    struct lane lanes[TRACE_CODERS];
    const struct qres_neuron_ops *neuron;
    union {
        struct qres_model linear;
        struct qres_vm_neuron code;
    } state;
    int64_t last; /* sample */
    int64_t step; /* and how far it was from the one before */
    struct qres_detector detector;
    struct qres_spike spike;
    struct qres_still still;
    struct qres_trend trend;
};

static void close_run(struct run *run) {
    for (unsigned i = 0; i < TRACE_CODERS; i++) {
        free(run->lanes[i].bytes);
    }
    free(run->alphabet);
    free(run->cells);
    free(run->samples);
    free(run->present);
    free(run);
}

static struct run *open_run(size_t rows) {
    struct run *run = calloc(1, sizeof *run);
    bool is_ready;

    if (run == NULL) {
        return NULL;
    }
    run->alphabet = malloc(QRES_ALPHABET_MAX * sizeof *run->alphabet);
    run->cells = calloc(rows + 1, sizeof *run->cells);
    run->samples = calloc(rows + 1, sizeof *run->samples);
    run->present = calloc(rows + 1, 1);
    is_ready = run->alphabet != NULL && run->cells != NULL &&
               run->samples != NULL && run->present != NULL;
    for (unsigned i = 0; i < TRACE_CODERS; i++) {
        run->lanes[i].bytes = malloc(CODED_MAX * rows + 64);
        is_ready = is_ready && run->lanes[i].bytes != NULL;
    }
    if (!is_ready) {
        close_run(run);
        return NULL;
    }
    return run;
}

/* ---- cells and samples --------------------------------------------------- */

static double number_of(enum qres_type type, int64_t cell) {
    uint64_t bits = (uint64_t)cell;
    double value;

    if (type == QRES_TYPE_F32) {
        bits = qres_float32_widen((uint32_t)bits);
    } else if (type != QRES_TYPE_F64) {
        return type == QRES_TYPE_U64 ? (double)bits : (double)cell;
    }
    memcpy(&value, &bits, sizeof value);
    return value;
}

static bool is_number(const struct run *run, int64_t cell) {
    return cell != qres_front_missing(run->type, &run->front) &&
           isfinite(number_of(run->type, cell));
}

/* The nearest integer of the front end, for a cell that has none. */
static bool nearest_of(const struct run *run, int64_t cell, int64_t *base) {
    double value = number_of(run->type, cell);

    if (run->front.base != QRES_BASE_DECIMAL) {
        return qres_front_map_base(&run->map, cell, base) != 0;
    }
    value /= decimal_unit(&run->front) * (double)run->map.step;
    if (!(fabs(value) < INTEGER_MAX)) {
        return false;
    }
    *base = llrint(value);
    return true;
}

/* What the model sees of a cell; 0 if it sees nothing. */
static bool sample_of(const struct run *run, int64_t cell, int64_t *sample) {
    int found;

    if (!is_number(run, cell)) {
        return false;
    }
    if (run->is_scaled) {
        *sample = llrint(ldexp(number_of(run->type, cell), run->exponent));
        return true;
    }
    if (!qres_front_map_forward(&run->map, cell, sample) &&
        !nearest_of(run, cell, sample)) {
        return false;
    }
    if (run->front.alphabet_count != 0) {
        *sample = (int64_t)qres_alphabet_rank(
            run->alphabet, run->front.alphabet_count, *sample, &found);
    }
    return true;
}

/* Whether the front end itself has an integer for the cell. */
static bool is_mapped(const struct run *run, int64_t cell) {
    int64_t base;
    int found = 1;

    if (!qres_front_map_forward(&run->map, cell, &base)) {
        return false;
    }
    if (run->front.alphabet_count != 0) {
        (void)qres_alphabet_rank(run->alphabet, run->front.alphabet_count, base,
                                 &found);
    }
    return found != 0;
}

static double number_at(const struct run *run, int64_t sample) {
    double value;

    if (run->is_scaled) {
        return ldexp((double)sample, -run->exponent);
    }
    if (run->front.alphabet_count != 0) {
        int64_t top = (int64_t)run->front.alphabet_count - 1;

        sample = run->alphabet[sample < 0 ? 0 : sample > top ? top : sample];
    }
    value = number_of(run->type, qres_front_map_backward(&run->map, sample));
    return isfinite(value) ? value : NAN;
}

/*
 * Floats that neither a decimal grid nor an alphabet holds are seen as
 * numbers, not as the order of their bits: rounded to 30 bits below the
 * largest. A few cells off the grid are seen as their neighbours on it.
 */
static void take_scale(struct run *run, size_t rows) {
    double largest = 0;
    size_t numbers = 0;
    size_t off = 0;

    for (size_t i = 0; i < rows; i++) {
        int64_t cell = run->cells[i];

        if (is_number(run, cell)) {
            largest = fmax(largest, fabs(number_of(run->type, cell)));
            numbers++;
            off += !is_mapped(run, cell);
        }
    }
    run->is_scaled =
        off > numbers / OFF_SHARE || (run->front.base != QRES_BASE_DECIMAL &&
                                      run->front.alphabet_count == 0);
    (void)frexp(largest, &run->exponent);
    run->exponent = SCALED_BITS - run->exponent;
}

/* Of what the codec skips as gaps only -9999 and its like are none: a pump at
 * rest is a sample. */
static bool is_filler(const struct run *run) {
    char text[32];

    (void)snprintf(text, sizeof text, "%.9g",
                   fabs(number_of(run->type, run->front.missing)));
    return strlen(text) >= 3 && text[strspn(text, "9.")] == '\0';
}

/* The front end that a file of these cells would have. */
static int take_column(struct run *run, const struct sample_set *set,
                       uint32_t index, struct fault *fault) {
    size_t width = qres_type_width(set->type);
    void *work = malloc(QRES_DETECT_WORK_SIZE);
    int result;

    if (work == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    run->type = set->type;
    qres_type_load(set->type, set->samples + index * width,
                   width * set->series_count, (size_t)set->rows, run->cells);
    qres_front_detect(set->type, run->cells, (size_t)set->rows, &run->front,
                      run->alphabet, work);
    free(work);
    if (run->front.has_missing && !is_filler(run)) {
        run->front.has_missing = 0;
        run->front.alphabet_count = 0;
    }
    result = qres_front_map_init(&run->map, set->type, &run->front);
    if (result == QRES_OK &&
        (set->type == QRES_TYPE_F32 || set->type == QRES_TYPE_F64)) {
        take_scale(run, (size_t)set->rows);
    }
    return result == QRES_OK
               ? QRES_OK
               : fault_set(fault, result, "cannot analyse the column: %s",
                           qres_result_text(result));
}

/* ---- the run ------------------------------------------------------------- */

static void widen_spread(struct qres_spread *spread, int64_t error) {
    uint64_t size = qres_abs64(error);

    size = size < SPREAD_MAX ? size : SPREAD_MAX;
    spread->slow += size;
    spread->slow -= spread->slow >> 4;
    spread->fast += 8 * size;
    spread->fast -= spread->fast >> 1;
}

static void code(struct lane *lane, int64_t last, int64_t step, int64_t lean,
                 int64_t sample) {
    int64_t error = qres_sub64_wrap(qres_sub64_wrap(sample, last), step);

    qres_residual_put(&lane->coder, &lane->out, error,
                      (lane->spread.slow >> 1) + (lane->spread.fast >> 1),
                      lean);
    widen_spread(&lane->spread, error);
}

/* The first sample says where all begin, and is not coded. */
static int begin(struct run *run, const struct trace_plan *plan, size_t rows,
                 size_t seen) {
    size_t count = seen < SCALE_SAMPLES ? seen : SCALE_SAMPLES;
    unsigned scale = qres_model_scale(run->samples, count);
    struct qres_model model; /* for the shift and the spread it begins with */
    int result = QRES_OK;

    run->last = seen != 0 ? run->samples[0] : 0;
    qres_model_init(&model, run->last, scale);
    run->neuron = plan->program != NULL ? &qres_neuron_vm : &qres_neuron_linear;
    run->neuron->init(&run->state, run->last, scale);
    if (plan->program != NULL) {
        result = run->neuron->install_gene(&run->state, plan->program->body,
                                           plan->program->layout.size);
    }
    qres_detector_init(&run->detector, model.neuron.shift, 0);
    for (unsigned i = 0; i < TRACE_CODERS; i++) {
        struct lane *lane = &run->lanes[i];

        qres_residual_init(&lane->coder, NULL);
        qres_range_encoder_init(&lane->out, lane->bytes, CODED_MAX * rows + 64);
        lane->spread = model.spread;
    }
    return result;
}

/* Ranks in an alphabet would distort the slope. */
static int8_t follow_trend(struct run *run, int64_t sample) {
    int64_t top = (int64_t)run->front.alphabet_count - 1;

    if (!run->is_scaled && top >= 0) {
        sample = run->alphabet[sample < top ? sample : top];
    }
    return (int8_t)qres_trend_step(&run->trend, sample);
}

static void follow(struct run *run, struct trace *trace, struct trace_row *row,
                   int64_t sample) {
    const struct qres_neuron_ops *neuron = run->neuron;
    int64_t prediction = neuron->predict(&run->state);
    int64_t error = qres_sub64_wrap(sample, prediction);
    uint64_t spread = neuron->spread(&run->state);
    uint32_t bits = qres_surprise_bits(error, spread);
    int64_t step = qres_sub64_wrap(prediction, run->last);

    code(&run->lanes[TRACE_NEURON], run->last, step,
         neuron == &qres_neuron_linear ? qres_model_lean(&run->state.linear)
                                       : step,
         sample);
    code(&run->lanes[TRACE_LAST], run->last, 0, 0, sample);
    code(&run->lanes[TRACE_LINE], run->last, run->step, run->step, sample);
    row->prediction = number_at(run, prediction);
    row->surprise = (uint16_t)bits;
    row->is_spike = (uint8_t)qres_spike_step(&run->spike, error, spread);
    row->regime =
        (uint8_t)qres_detector_step(&run->detector, sample, error, spread);
    row->cause = run->detector.cause;
    row->alarm = qres_detector_alarm(&run->detector);
    neuron->learn(&run->state, sample);
    run->step = qres_sub64_wrap(sample, run->last);
    run->last = sample;
    trace->surprise += bits;
    if (NATIVE_ONLY(true)) {
        row->trend = follow_trend(run, sample);
    }
    trace->regimes[trace_regime(row)]++;
}

static void show_model(const struct run *run, const struct trace_plan *plan,
                       size_t row) {
    const struct qres_model *model = &run->state.linear;
    const double guesses[QRES_CANDIDATE_COUNT] = {
        [QRES_CANDIDATE_LAST] = number_at(run, model->last),
        [QRES_CANDIDATE_LINE] =
            number_at(run, qres_add64_wrap(model->last, model->step)),
        [QRES_CANDIDATE_NEURON] =
            number_at(run, qres_add64_wrap(model->last, model->ahead))};

    plan->look(plan->context, row, model, guesses);
}

static void run_model(struct run *run, struct trace *trace,
                      const struct trace_plan *plan) {
    size_t at = 0;
    size_t size = 0;

    for (size_t i = 0; i < trace->count; i++) {
        struct trace_row *row = &trace->rows[i];

        row->value = row->prediction = NAN;
        row->regime = run->detector.regime;
        row->trend = run->trend.direction;
        row->is_still = run->still.is_still;
        if (!run->present[i]) {
            continue;
        }
        row->value = number_of(run->type, run->cells[i]);
        row->is_still = (uint8_t)qres_still_step(&run->still, run->cells[i]);
        trace->still += row->is_still;
        if (at++ != 0) {
            if (plan->look != NULL) {
                show_model(run, plan, i);
            }
            follow(run, trace, row, run->samples[at - 1]);
        }
    }
    trace->spikes = run->spike.count;
    for (unsigned i = 0; i < TRACE_CODERS; i++) {
        int result = qres_range_encoder_finish(&run->lanes[i].out);

        QRES_ASSERT(result == QRES_OK);
        (void)result;
        trace->coded[i] = run->lanes[i].out.position;
    }
    if (run->neuron == &qres_neuron_linear) {
        (void)run->neuron->export_gene(&run->state, trace->gene,
                                       sizeof trace->gene, &size);
    }
}

int trace_make(struct trace *trace, const struct sample_set *set,
               uint32_t index, const struct trace_plan *plan,
               struct fault *fault) {
    size_t rows = (size_t)set->rows;
    struct run *run = open_run(rows);
    int result;

    QRES_ASSERT(index < set->series_count);
    QRES_ASSERT(plan->program == NULL || plan->look == NULL);
    memset(trace, 0, sizeof *trace);
    trace->name = set->series[index].name;
    trace->rows = calloc(rows + 1, sizeof *trace->rows);
    trace->count = rows;
    if (run == NULL || trace->rows == NULL) {
        if (run != NULL) {
            close_run(run);
        }
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    result = take_column(run, set, index, fault);
    if (result == QRES_OK) {
        for (size_t i = 0; i < rows; i++) {
            run->present[i] =
                sample_of(run, run->cells[i], &run->samples[trace->seen]);
            trace->seen += run->present[i];
        }
        result = begin(run, plan, rows, trace->seen);
        if (result == QRES_OK) {
            run_model(run, trace, plan);
        } else {
            (void)fault_set(fault, result, "cannot analyse the column: %s",
                            qres_result_text(result));
        }
    }
    close_run(run);
    return result;
}

void trace_free(struct trace *trace) {
    free(trace->rows);
    memset(trace, 0, sizeof *trace);
}

double trace_bits(const struct trace *trace, enum trace_coder coder) {
    return trace->seen > 1
               ? 8.0 * (double)trace->coded[coder] / (double)(trace->seen - 1)
               : 0;
}

const char *trace_cause(unsigned cause) {
    static const char *const names[QRES_GAUGE_COUNT] = {
        "high anomaly score",          "rising anomaly score",
        "values above the calm mean",  "values below the calm mean",
        "values above the prediction", "values below the prediction"};

    return names[cause];
}
