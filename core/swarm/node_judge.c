/*
 * node_judge.c: whose words a node learns from, and what it vouches for.
 *
 * Room: swarm (layer 4). Spec: spec/protocol.md 13.
 *
 * Every word is tried on the node's own last samples (qres/reputation.h). So
 * liars do no harm here, however many they are: the mean of words that each
 * beat a bar beats it, too. The state that the swarm computes is not touched.
 */
#include "held.h"
#include "node.h"

static int is_kin(const struct step *step,
                  const struct qres_certificate *author) {
    const struct qres_certificate *own = &step->parts->config->certificate;

    return author->serial != own->serial &&
           memcmp(author->hardware, own->hardware, sizeof own->hardware) == 0;
}

static int is_judge(const struct step *step) {
    return step->parts->judge != NULL && shares_predictor(step);
}

/* 1 if there are samples to measure by. */
static int take_measure(struct step *step) {
    const struct qres_node_parts *parts = step->parts;

    qres_mind_measure(parts->mind, parts->desk, &parts->judge->measure);
    return parts->judge->measure.none != 0;
}

static void read_word(const uint8_t *slot, int32_t weights[QRES_LAG_COUNT]) {
    for (unsigned i = 0; i < QRES_LAG_COUNT; i++) {
        weights[i] = qres_slot_value(slot, i);
    }
}

void qres_judge_slot(struct step *step, const struct qres_slot *slot,
                     const struct qres_certificate *author) {
    int32_t weights[QRES_LAG_COUNT];

    if (is_judge(step) && is_kin(step, author) && take_measure(step) &&
        step->parts->judge->measure.moved >= QRES_MEASURE_VERDICT) {
        read_word(slot->bytes, weights);
        qres_reputation_note(
            &step->parts->judge->reputation, slot->author,
            qres_measure_verdict(&step->parts->judge->measure, weights));
        if (!qres_judge_trusts(step, slot->author)) {
            qres_links_ban(step, slot->author, QRES_DROP_DISTRUSTED);
        }
    }
}

int qres_judge_trusts(const struct step *step, uint64_t author) {
    return !is_judge(step) ||
           qres_reputation_points(&step->parts->judge->reputation, author) >=
               QRES_POINTS_LEAST;
}

void qres_judge_advance(struct step *step) {
    uint64_t window = step->node->round / step->policy->history;

    if (is_judge(step) &&
        qres_reputation_advance(&step->parts->judge->reputation, window) != 0) {
        step->node->dropped_count = 0; /* they may be asked again */
    }
}

uint64_t qres_judge_until(const struct step *step, uint64_t author) {
    const struct qres_swarm_policy *policy = step->policy;
    uint64_t window =
        step->node->round / policy->history +
        qres_reputation_wait(&step->parts->judge->reputation, author);

    return policy->start_us + window * policy->history * policy->period_us;
}

/* The mean of the words that beat `bar`; returns how many there are. */
static unsigned ask_all(const struct step *step, const struct qres_state *state,
                        uint64_t bar, int32_t mean[QRES_LAG_COUNT]) {
    int64_t sums[QRES_LAG_COUNT] = {0};
    unsigned count = 0;

    for (unsigned i = 0; i < state->authors; i++) {
        const struct qres_held *held =
            &held_list(step->window)[state->work.chosen[i]];

        read_word(qres_window_bytes(step->window, held->place), mean);
        if (qres_measure_cost(&step->parts->judge->measure, mean) < bar) {
            for (unsigned k = 0; k < QRES_LAG_COUNT; k++) {
                sums[k] += mean[k];
            }
            count++;
        }
    }
    for (unsigned k = 0; k < QRES_LAG_COUNT && count != 0; k++) {
        mean[k] = (int32_t)(sums[k] / (int64_t)count);
    }
    return count;
}

/*
 * Weights w leave 1 + |w|^2 of the power of steps that nobody can foresee. Up
 * to the length 1 that is half a bit a sample; real sensors have less.
 */
static int is_modest(const int32_t weights[QRES_LAG_COUNT]) {
    int64_t room = (int64_t)QRES_Q16_ONE * QRES_Q16_ONE;

    for (unsigned i = 0; i < QRES_LAG_COUNT && room >= 0; i++) {
        room -= (int64_t)weights[i] * weights[i]; /* at most 2^62 */
    }
    return room >= 0;
}

void qres_judge_guess(struct step *step, const int32_t *weights) {
    if (!is_judge(step) || is_modest(weights)) {
        qres_learn_weights(step, weights);
    }
}

void qres_judge_state(struct step *step, const struct qres_state *state) {
    const struct qres_node_parts *parts = step->parts;
    int32_t weights[QRES_LAG_COUNT];
    uint64_t own;

    if (!is_judge(step) || !take_measure(step)) {
        qres_judge_guess(step, state->values);
        return;
    }
    qres_mind_weights(parts->mind, weights);
    own = qres_measure_cost(&parts->judge->measure, weights);
    if (ask_all(step, state,
                own < parts->judge->measure.none ? own
                                                 : parts->judge->measure.none,
                weights) != 0) {
        qres_learn_weights(step, weights);
    }
}

void qres_judge_own(struct step *step, int32_t weights[QRES_LAG_COUNT]) {
    if (is_judge(step)) {
        (void)take_measure(step);
        (void)qres_measure_vouch(&step->parts->judge->measure, weights);
    }
}
