/*
 * column_learner.c: the model of a trained column or a custom predictor.
 *
 * Module: recorder/monitor. Spec: spec/mind.md 10.
 */
#include "recorder_monitor_private.h"

#include <stdlib.h>
#include <string.h>

#include "analysis_hourly.h"
#include "column_learner.h"

#define SAVED_VERSION 1
/* A pause costs a sample, so a sparse column must not pause at every gap. */
#define RUN_BEFORE_PAUSE 16
/* Samples in which an inherited learner finds its unit: 20.5, then 20.55. */
#define UNIT_SAMPLES 16

enum { AT_VERSION = 2, AT_REPORTED, AT_DECIMALS, AT_ID };

/* ---- state -------------------------------------------------------------- */

const struct qres_mind *learner_mind(const struct learner *learner) {
    return learner->file.neuron != NULL ? NULL
           : learner->node != NULL      ? learner->node->mind
                                        : &learner->mind;
}

const struct qres_detector *learner_detector(const struct learner *learner) {
    const struct qres_mind *mind = learner_mind(learner);

    return mind != NULL ? &mind->detector : &learner->neuron.detector;
}

enum qres_regime learner_regime(const struct learner *learner) {
    const struct qres_mind *mind = learner_mind(learner);

    return mind != NULL ? qres_mind_regime(mind)
                        : (enum qres_regime)learner->neuron.detector.regime;
}

int64_t learner_predict(const struct learner *learner) {
    const struct qres_mind *mind = learner_mind(learner);

    if (mind != NULL) {
        return qres_mind_predict(mind);
    }
    return learner->neuron.seen == LEARNER_FIRST
               ? learner->file.neuron->predict(learner->neuron.state)
               : learner->last;
}

static void start_afresh(struct learner *learner, uint64_t seed) {
    /* Generative replay would reinstall a user's gene and clear its states. */
    const struct qres_mind_config config = {
        .seed = seed, .is_dreamless = learner->file.gene != NULL};
    int result = QRES_OK;

    learner->neuron.seen = 0;
    qres_detector_init(&learner->neuron.detector, 0, 0);
    qres_mind_init(&learner->mind, &config);
    if (learner->file.gene != NULL) {
        result =
            qres_mind_start_gene(&learner->mind, learner->desk,
                                 learner->file.gene, learner->file.gene_size);
    }
    QRES_ASSERT(result == QRES_OK); /* predictor_file_open() checked it */
    (void)result;
}

static size_t pack_mind(const struct qres_mind *mind,
                        uint8_t out[QRES_MIND_PACKED_MAX]) {
    size_t size = 0;

    return qres_mind_pack(mind, out, QRES_MIND_PACKED_MAX, &size) == QRES_OK
               ? size
               : 0;
}

/* With a neuron, the node gets an empty learner and so publishes nothing. */
static void hand_over(const struct learner *learner) {
    uint8_t packed[QRES_MIND_PACKED_MAX];

    learner->node->restore(learner->node->context, packed,
                           pack_mind(&learner->mind, packed));
}

static void show_regime(const struct learner *learner) {
    if (learner->node != NULL) {
        learner->node->show(learner->node->context, learner_regime(learner));
    }
}

/* The NLMS weights do not depend on the unit, so they are kept. */
static void restart(struct learner *learner) {
    const struct qres_mind *mind = learner_mind(learner);
    int32_t weights[QRES_LAG_COUNT] = {0};

    if (mind != NULL) {
        qres_mind_weights(mind, weights);
    }
    start_afresh(learner, learner->mind.config.seed);
    (void)qres_mind_install_weights(&learner->mind, learner->desk, weights);
    if (learner->node != NULL) {
        hand_over(learner);
    }
    show_regime(learner);
}

int learner_begin(struct learner *learner, uint64_t seed) {
    start_afresh(learner, seed);
    learner->is_blank = learner->file.path == NULL;
    if (learner->file.neuron == NULL) {
        return QRES_OK;
    }
    learner->neuron.state = calloc(1, learner->file.neuron->size);
    return learner->neuron.state != NULL ? QRES_OK : QRES_E_MEMORY;
}

void learner_free(struct learner *learner) {
    free(learner->neuron.state);
    free(learner->column);
    predictor_file_close(&learner->file);
    free(learner);
}

void learner_take_weights(struct learner *learner,
                          const struct qres_mind *other) {
    int32_t weights[QRES_LAG_COUNT];

    if (other != NULL) {
        qres_mind_weights(other, weights);
        (void)qres_mind_install_weights(&learner->mind, learner->desk, weights);
    }
    learner->is_blank = false;
}

void learner_move(struct learner *learner, const struct learner_node *node) {
    if (learner->node != NULL && learner->file.neuron == NULL) {
        learner->mind = *learner->node->mind;
    }
    learner->node = node;
    if (node != NULL && !learner->is_blank) {
        hand_over(learner);
    } else if (node != NULL) {
        learner->is_inherited = node->mind->seen != 0;
    }
    show_regime(learner);
}

/* ---- samples ------------------------------------------------------------ */

/* The neuron learns from the very first sample, so that it can count them. */
static void start_neuron(struct learner_neuron *own,
                         const struct qres_neuron_ops *ops) {
    /* A level that the neuron expects is not an anomaly, however unusual. */
    const unsigned gauges =
        QRES_GAUGES_ALL & ~(1u << QRES_GAUGE_ABOVE | 1u << QRES_GAUGE_BELOW);
    unsigned scale = qres_model_scale(own->first, LEARNER_FIRST);
    struct qres_model model;

    qres_model_init(&model, own->first[0], scale);
    qres_detector_init(&own->detector, model.neuron.shift, gauges);
    memset(own->state, 0, ops->size);
    ops->init(own->state, own->first[0], scale);
    for (unsigned i = 1; i < LEARNER_FIRST; i++) {
        ops->learn(own->state, own->first[i]);
    }
}

static void step_neuron(struct learner_neuron *own,
                        const struct qres_neuron_ops *ops, int64_t sample) {
    const uint64_t spread_max = (uint64_t)1 << 58; /* as qres_model_spread() */
    uint64_t spread;

    if (own->seen < LEARNER_FIRST) {
        own->first[own->seen++] = sample;
        if (own->seen == LEARNER_FIRST) {
            start_neuron(own, ops);
        }
        return;
    }
    spread = ops->spread(own->state);
    (void)qres_detector_step(&own->detector, sample,
                             qres_sub64_wrap(sample, ops->predict(own->state)),
                             spread < spread_max ? spread : spread_max);
    ops->learn(own->state, sample);
}

static void change_unit(struct learner *learner) {
    if (learner->is_inherited && learner->samples < UNIT_SAMPLES) {
        learner->is_apart = true;
    } else if (!learner->is_blank) {
        restart(learner);
    }
}

static bool is_detector_in_storm(const struct learner *learner) {
    return learner_detector(learner)->regime == QRES_REGIME_STORM;
}

void learner_step(struct learner *learner, int64_t sample, uint32_t decimals) {
    bool is_lingering;

    if (decimals != learner->decimals) {
        change_unit(learner);
    }
    /* The storm outlasts the detector's for as long as errors remain high. */
    is_lingering = learner_regime(learner) == QRES_REGIME_STORM &&
                   !is_detector_in_storm(learner);
    if (learner->file.neuron != NULL) {
        step_neuron(&learner->neuron, learner->file.neuron, sample);
    } else if (learner->node != NULL) {
        learner->node->push(learner->node->context, sample, learner->is_apart);
    } else {
        if (learner->is_apart) {
            qres_mind_pause(&learner->mind);
        }
        (void)qres_mind_push(&learner->mind, learner->desk, sample);
    }
    learner->has_new_anomaly |= is_lingering && is_detector_in_storm(learner);
    learner->decimals = (uint8_t)decimals;
    learner->last = sample;
    learner->samples++;
    learner->run += learner->run < RUN_BEFORE_PAUSE;
    learner->is_blank = false;
    learner->is_apart = false;
    show_regime(learner);
}

void learner_skip(struct learner *learner) {
    if (learner->file.neuron != NULL && learner->neuron.seen == LEARNER_FIRST) {
        learner->file.neuron->tick(learner->neuron.state);
    }
    learner->is_apart |= learner->run == RUN_BEFORE_PAUSE;
    learner->run = 0;
}

void learner_unbind(struct learner *learner) {
    if (learner_regime(learner) == QRES_REGIME_STORM) {
        restart(learner);
    }
    learner->is_apart = true;
    learner->is_bound = false;
    learner_note_event(learner, false);
}

void learner_note_event(struct learner *learner, bool is_storm) {
    bool was_reported = learner->is_reported;

    learner->is_reported =
        is_storm &&
        (was_reported || learner_regime(learner) == QRES_REGIME_STORM);
    learner->is_unsaved |= learner->is_reported != was_reported;
    learner->has_new_anomaly = false;
}

/* ---- saved form --------------------------------------------------------- */

size_t learner_pack(const struct learner *learner,
                    uint8_t out[LEARNER_SAVED_MAX]) {
    const struct qres_mind *mind = learner_mind(learner);

    out[0] = 'Q';
    out[1] = 'L';
    out[AT_VERSION] = SAVED_VERSION;
    out[AT_REPORTED] = learner->is_reported;
    out[AT_DECIMALS] = learner->decimals;
    memcpy(out + AT_ID, learner->file.id, QRES_BLAKE3_SIZE);
    return LEARNER_HEAD_SIZE +
           (mind != NULL ? pack_mind(mind, out + LEARNER_HEAD_SIZE) : 0);
}

int learner_unpack(struct learner *learner, const uint8_t *in, size_t size) {
    int result = QRES_OK;

    if (size < LEARNER_HEAD_SIZE || memcmp(in, "QL", 2) != 0) {
        return QRES_E_DATA;
    }
    if (in[AT_VERSION] != SAVED_VERSION) {
        return QRES_E_VERSION;
    }
    if (in[AT_REPORTED] > 1 || in[AT_DECIMALS] > READING_DECIMALS_MAX) {
        return QRES_E_DATA;
    }
    learner->is_reported = in[AT_REPORTED] != 0;
    learner->is_blank = false;
    if (memcmp(in + AT_ID, learner->file.id, QRES_BLAKE3_SIZE) != 0 ||
        (size == LEARNER_HEAD_SIZE) != (learner->file.neuron != NULL)) {
        return QRES_E_STATE;
    }
    if (learner->file.neuron == NULL) {
        result =
            qres_mind_unpack(&learner->mind, learner->desk,
                             in + LEARNER_HEAD_SIZE, size - LEARNER_HEAD_SIZE);
    }
    if (result == QRES_OK) {
        learner->decimals = in[AT_DECIMALS];
    }
    return result;
}
