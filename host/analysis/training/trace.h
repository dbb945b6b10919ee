/*
 * trace.h: traces a predictor sample by sample.
 *
 * Module: analysis/training.
 */
#ifndef QRES_HOST_TRACE_H
#define QRES_HOST_TRACE_H

#include <stddef.h>
#include <stdint.h>

#include "qres/regime.h"
#include "qres/vm.h"

struct fault;
struct sample_set;

/* Predictors whose coded bits are compared. */
enum trace_coder {
    TRACE_NEURON, /* the model: neuron, line and last, the best of them */
    TRACE_LAST,   /* last value */
    TRACE_LINE,   /* second difference */
    TRACE_CODERS
};

struct trace_row {
    double value;      /* NaN: none, and then the model sees nothing */
    double prediction; /* NaN: none, or no number of the column's type */
    uint16_t surprise; /* Q8.8 bits */
    uint8_t regime;    /* enum qres_regime */
    uint8_t cause;     /* enum qres_gauge_kind, of what is not calm */
    int8_t trend;      /* see qres_trend_step */
    uint8_t is_spike;
    uint8_t is_still; /* see qres_still_step */
    uint32_t alarm;   /* Q8.8, see qres_detector_alarm */
};

/* The regime to show: a trend is a warning too (spec/anomaly.md 8). */
static inline enum qres_regime trace_regime(const struct trace_row *row) {
    return row->trend != 0 && row->regime != QRES_REGIME_STORM
               ? QRES_REGIME_PRESTORM
               : (enum qres_regime)row->regime;
}

/* What a row looks like in a timeline: its regime, or that it stands still. */
enum { TRACE_STILL = QRES_REGIME_COUNT, TRACE_SHADES };

static inline unsigned trace_shade(const struct trace_row *row) {
    return row->is_still ? (unsigned)TRACE_STILL : (unsigned)trace_regime(row);
}

struct trace {
    const char *name; /* of the column */
    struct trace_row *rows;
    size_t count;
    size_t seen;                  /* rows with a sample */
    uint64_t surprise;            /* sum, Q8.8 bits */
    uint64_t coded[TRACE_CODERS]; /* bytes by the range coder of level 1 */
    uint64_t regimes[QRES_REGIME_COUNT]; /* samples in each */
    uint64_t still; /* samples at which the column stood still too long */
    uint32_t spikes;
    uint8_t gene[QRES_WEIGHTS_SIZE]; /* the neuron's at the end */
};

/*
 * Sees the linear model before the sample of a row, and what each candidate
 * (enum qres_candidate) expects of it, as a number of the column.
 */
typedef void trace_look(void *context, size_t row,
                        const struct qres_model *model,
                        const double guesses[QRES_CANDIDATE_COUNT]);

/* How: by the linear neuron, or by the program of a gene. */
struct trace_plan {
    const struct qres_program *program; /* NULL: none */
    trace_look *look;                   /* NULL: nobody; not with a program */
    void *context;
};

/* Runs the model of one column; to be freed. */
int trace_make(struct trace *trace, const struct sample_set *set,
               uint32_t index, const struct trace_plan *plan,
               struct fault *fault);
void trace_free(struct trace *trace);
double trace_bits(const struct trace *trace, enum trace_coder coder);
const char *trace_cause(unsigned cause);

#endif
