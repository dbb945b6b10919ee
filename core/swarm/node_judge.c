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
#include "stability.h"

static int is_kin(const struct step *step,
                  const struct qres_certificate *author) {
    const struct qres_certificate *own = &step->parts->config->certificate;

    return author->serial != own->serial &&
           memcmp(author->hardware, own->hardware, sizeof own->hardware) == 0;
}

/* The other nodes of this node's kind may have any sensor. */
static int has_unspecified_kind(const struct step *step) {
    static const char unspecified[32] = QRES_KIND_UNSPECIFIED;

    return memcmp(step->parts->config->certificate.hardware, unspecified,
                  sizeof unspecified) == 0;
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

static void rate_update(struct step *step, uint64_t author,
                        const uint8_t *update) {
    struct qres_judge *judge = step->parts->judge;
    int32_t weights[QRES_LAG_COUNT];
    enum qres_verdict verdict;

    read_word(update, weights);
    verdict = qres_measure_verdict(&judge->measure, weights);
    if (verdict != QRES_VERDICT_GOOD && has_unspecified_kind(step) &&
        qres_weights_are_stable(weights)) {
        verdict = QRES_VERDICT_GOOD;
    }
    qres_reputation_note(&judge->reputation, author, verdict);
}

static int is_rated(const struct qres_reputation *reputation, uint64_t author) {
    for (uint32_t i = 0; i < reputation->count; i++) {
        if (reputation->authors[i] % QRES_SERIAL_STRIDE ==
            author % QRES_SERIAL_STRIDE) {
            return 1;
        }
    }
    return 0;
}

void qres_judge_slot(struct step *step, const struct qres_slot *slot,
                     const struct qres_certificate *author) {
    const struct qres_window *window = step->window;

    if (!is_judge(step) || !is_kin(step, author) || !take_measure(step) ||
        step->parts->judge->measure.moved < QRES_MEASURE_VERDICT) {
        return;
    }
    if (is_rated(&step->parts->judge->reputation, slot->author)) {
        rate_update(step, slot->author, slot->bytes);
        return;
    }
    /* Includes those that arrived before the node had enough samples. */
    for (uint32_t i = 0; i < window->count; i++) {
        const struct qres_held *held = &held_list(window)[i];

        if (held_author(window, held) == slot->author) {
            rate_update(step, slot->author,
                        qres_window_bytes(window, held->place));
        }
    }
}

int qres_judge_trusts(const struct step *step, uint64_t author) {
    return !is_judge(step) ||
           qres_reputation_points(&step->parts->judge->reputation, author) >=
               QRES_POINTS_LEAST;
}

/* Whether an author that is still trusted has recently been harmful. */
static int has_suspects(const struct qres_reputation *reputation) {
    for (uint32_t i = 0; i < reputation->count; i++) {
        if (reputation->points[i] >= QRES_POINTS_LEAST &&
            reputation->points[i] < QRES_POINTS_START) {
            return 1;
        }
    }
    return 0;
}

/*
 * A distrusted peer may be the node's only source of its accomplices' updates.
 * Its link is therefore closed between rounds, and up to G rounds late.
 */
static void drop_distrusted(struct step *step) {
    uint8_t *waited = &step->node->reserved[NODE_DISTRUST_ROUNDS];
    int may_wait = *waited + 1u < step->policy->ripening &&
                   has_suspects(&step->parts->judge->reputation);
    int is_waiting = 0;

    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        const struct qres_gossip_link *link = &step->node->links[i];

        if (link->state != LINK_OPEN || qres_judge_trusts(step, link->serial)) {
            continue;
        }
        if (may_wait) {
            is_waiting = 1;
        } else {
            qres_links_ban(step, link->serial, QRES_DROP_DISTRUSTED);
        }
    }
    *waited = is_waiting ? (uint8_t)(*waited + 1) : 0;
}

void qres_judge_advance(struct step *step) {
    uint64_t window = step->node->round / step->policy->history;

    if (!is_judge(step)) {
        return;
    }
    if (qres_reputation_advance(&step->parts->judge->reputation, window) != 0) {
        step->node->dropped_count = 0; /* they may be asked again */
    }
    drop_distrusted(step);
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

void qres_judge_stabilise(const struct step *step,
                          struct qres_statement *statement) {
    const struct qres_swarm_policy *policy = step->policy;
    int is_short = statement->is_short &&
                   (policy->reserved & QRES_POLICY_SHORT_STORMS) != 0;

    if (has_unspecified_kind(step) && !is_vector_swarm(step) &&
        policy->dimension == QRES_LAG_COUNT) {
        qres_weights_stabilise(statement->values, policy->norm, is_short);
    }
}
