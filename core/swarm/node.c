/*
 * node.c: one event through a node.
 *
 * Room: swarm (layer 4). Spec: spec/protocol.md 7.1.
 */
#include "node.h"

#include "internal/node_replay.h"

#define HASTY_ROUNDS  16 /* in a row, before the host hears of it */
#define LOSS_SLACK    16 /* Q0.8: a measured loss is off by as much */
#define RIPENING_CALM 2  /* rounds that are enough without losses */

void qres_node_init(struct qres_node *node, const struct qres_node_parts *parts,
                    uint64_t seed) {
    memset(node, 0, sizeof *node);
    qres_rng_init(&node->rng, seed, parts->config->certificate.serial);
    node->speak_us = NEVER;
    node->ask_us = NEVER;
    node->cure_us = NEVER;
    node->reserved[NODE_LIMITS_REQUESTS] = 1;
    if (parts->window_size != 0) {
        qres_window_small_init(parts->window, parts->window_size,
                               &parts->config->policy, 0);
    } else {
        qres_window_init(parts->window, &parts->config->policy, 0);
    }
}

void qres_node_use_legacy_requests(struct qres_node *node) {
    node->reserved[NODE_LIMITS_REQUESTS] = 0;
}

struct qres_notice *qres_node_notice(struct step *step, enum qres_note note) {
    struct qres_outlet *outlet = step->outlet;
    struct qres_notice *notice;

    QRES_ASSERT(outlet->notice_limit != 0);
    outlet->notes |= note;
    outlet->notice_count += outlet->notice_count < outlet->notice_limit;
    notice = &outlet->notices[outlet->notice_count - 1];
    memset(notice, 0, sizeof *notice);
    notice->note = note;
    notice->round = step->node->round;
    return notice;
}

const uint8_t *qres_node_digest(const struct step *step, uint64_t round) {
    uint64_t back = step->node->round - round; /* a later one wraps */

    return back < QRES_DIGESTS && (step->node->computed >> back & 1) != 0
               ? step->node->digests[round % QRES_DIGESTS]
               : NULL;
}

/* Computes the state of the round, if a slot that counts has come or gone. */
void qres_node_refresh(struct step *step) {
    struct qres_node *node = step->node;
    struct qres_state *state = &step->parts->work->state;

    if (!node->stale) {
        return;
    }
    node->stale = 0;
    node->authors = 0;
    node->computed &= (uint16_t)~1u;
    if (qres_window_state(step->window, node->round, state)) {
        memcpy(node->digests[node->round % QRES_DIGESTS], state->digest, 8);
        node->computed |= 1;
        node->authors = state->authors;
        qres_node_notice(step, QRES_NOTE_STATE)->value = state->authors;
        if (step->parts->merged != NULL) {
            memcpy(step->parts->merged, state->values,
                   step->policy->dimension * sizeof *state->values);
        }
        qres_judge_state(step, state);
    }
    qres_join_judge(step);
}

/*
 * What no member can help: a swarm of fewer than 5 never has a model, and in
 * one whose slots ripen too soon for its losses members differ.
 */
static void see_if_founded_well(struct step *step) {
    const struct qres_swarm_policy *policy = step->policy;
    struct qres_node *node = step->node;
    unsigned loss = qres_links_loss(node);
    unsigned wanted =
        qres_policy_ripening(loss > LOSS_SLACK ? loss - LOSS_SLACK : 0);

    if (node->authors != 0) {
        node->few = 0;
    } else if (!node->few && (policy->fleet < QRES_STATE_AUTHORS_MIN ||
                              node->round > node->begun + policy->history)) {
        node->few = 1;
        qres_node_notice(step, QRES_NOTE_FEW)->value =
            qres_window_authors(step->window);
    }
    node->hasty = wanted > policy->ripening && wanted > RIPENING_CALM
                      ? (uint8_t)(node->hasty + (node->hasty <= HASTY_ROUNDS))
                      : 0;
    if (node->hasty == HASTY_ROUNDS) {
        qres_node_notice(step, QRES_NOTE_HASTY)->value = wanted;
    }
}

/*
 * Rounds never go back. So one reading far ahead leaves a node waiting, and
 * nothing but a new start helps.
 */
static void see_if_parked(struct step *step, uint64_t round) {
    const struct qres_swarm_policy *policy = step->policy;
    struct qres_node *node = step->node;
    int is_parked = round + 1 < node->round;

    if (is_parked && !node->parked) {
        struct qres_notice *notice = qres_node_notice(step, QRES_NOTE_PARKED);

        notice->author = step->parts->config->certificate.serial;
        notice->offset_us =
            (int64_t)(policy->start_us + node->round * policy->period_us -
                      step->now_us);
    }
    node->parked = (uint8_t)is_parked;
}

/*
 * In the last round of a training step, all links get the node's digest at
 * once: their averagers wait for it (spec/vector.md 5).
 */
static void announce_step(struct step *step) {
    struct qres_node *node = step->node;

    if (!is_vector_swarm(step) || node->authors == 0 ||
        (node->round + 1) % qres_policy_step_rounds(step->policy) != 0) {
        return;
    }
    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        if (node->links[i].state == LINK_OPEN) {
            sooner(&node->links[i].due_us, step->now_us + flush_us(step));
        }
    }
}

void qres_node_advance(struct step *step) {
    const struct qres_swarm_policy *policy = step->policy;
    struct qres_node *node = step->node;
    uint64_t round = qres_node_round(policy, step->now_us);
    uint64_t ahead = round - node->round;

    see_if_parked(step, round);
    if (round <= node->round) {
        return;
    }
    node->computed =
        ahead < QRES_DIGESTS ? (uint16_t)(node->computed << ahead) : 0;
    node->round = round;
    if (ahead > policy->history) {
        qres_speak_doubt(step);
    }
    node->stale = 1;
    qres_window_advance(step->window, round);
    qres_judge_advance(step);
    qres_node_refresh(step);
    if (node->authors != 0 &&
        qres_singularity_step(&node->singularity,
                              (qres_q16){step->parts->work->state.error})) {
        (void)qres_node_notice(step, QRES_NOTE_SINGULAR);
    }
    see_if_founded_well(step);
    if (ahead == 1) {
        qres_split_check(step);
    }
    announce_step(step);
    qres_speak_plan(step);
}

static void start(struct step *step, const struct qres_node_event *event) {
    struct qres_node *node = step->node;

    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        node->links[i].state = LINK_FREE;
    }
    node->join = (struct qres_join){0};
    node->dropped_count = 0; /* the host hears them again, too */
    node->tend_us = step->now_us;
    node->idle_us = step->now_us + idle_us(step);
    node->mix_us = step->now_us + 4 * ask_us(step);
    qres_speak_recall(step, event);
    node->begun = node->round;
    (void)qres_join_feed(step, QRES_JOIN_START);
    if (node->authors != 0) { /* it came back with its window: to be judged */
        node->stale = 1;
    }
}

/* What was signed and is not safe yet is said after the next start, if ever. */
static void stop(struct step *step) {
    qres_links_leave(step);
    step->node->join = (struct qres_join){0};
    step->node->speak_us = NEVER;
    step->node->stopped = 1;
}

/* The earliest of all that this node waits for. */
static uint64_t next_time(const struct step *step) {
    const struct qres_node *node = step->node;
    const struct qres_swarm_policy *policy = step->policy;
    uint64_t next = policy->start_us + (node->round + 1) * policy->period_us;

    sooner(&next, node->idle_us);
    sooner(&next, node->tend_us);
    sooner(&next, node->speak_us);
    sooner(&next, node->ask_us);
    sooner(&next, node->cure_us);
    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        if (node->links[i].state != LINK_FREE) {
            sooner(&next, node->links[i].due_us);
            sooner(&next, node->links[i].resend_us);
        }
    }
    return next > step->now_us ? next : step->now_us + 1;
}

static void handle(struct step *step, const struct qres_node_event *event) {
    switch (event->kind) {
    case QRES_EVENT_START:
        start(step, event);
        break;
    case QRES_EVENT_DATAGRAM:
        qres_hear_datagram(step, event);
        break;
    case QRES_EVENT_STORED:
        qres_speak_release(step, event);
        break;
    case QRES_EVENT_SAMPLE:
        qres_learn_sample(step, event->sample);
        break;
    case QRES_EVENT_LEARNED:
        qres_learn_events(step, event->size);
        break;
    case QRES_EVENT_FOUND:
        qres_links_found(step, &event->from);
        break;
    case QRES_EVENT_GONE:
        qres_links_gone(step, &event->from);
        break;
    case QRES_EVENT_STOP:
        stop(step);
        break;
    default:
        break; /* a tick: what is due is done behind it */
    }
}

void qres_node_handle(struct qres_node *node,
                      const struct qres_node_parts *parts,
                      const struct qres_node_event *event,
                      struct qres_outlet *outlet) {
    struct step step = {.node = node,
                        .parts = parts,
                        .policy = &parts->config->policy,
                        .window = parts->window,
                        .outlet = outlet,
                        .now_us = event->now_us};
    unsigned checks = parts->config->checks;

    step.checks = checks != 0 ? checks : QRES_CHECKS_MAX;

    QRES_ASSERT(parts->mind == NULL ||
                (parts->desk != NULL && parts->cures != NULL));
    outlet->notes = 0;
    outlet->send_count = 0;
    outlet->store_size = 0;
    outlet->notice_count = 0;
    outlet->drop_count = 0;
    if (event->kind == QRES_EVENT_START) {
        node->stopped = 0;
    } else if (node->stopped) {
        outlet->timer_us = NEVER;
        return;
    }
    qres_node_advance(&step);
    handle(&step, event);
    if (node->stopped) {
        outlet->timer_us = NEVER;
        return;
    }
    qres_node_refresh(&step);
    qres_links_tend(&step);
    qres_join_tend(&step);
    qres_exchange_tend(&step);
    qres_speak_due(&step);
    qres_gossip_due(&step);
    outlet->timer_us = next_time(&step);
    QRES_ASSERT(outlet->timer_us > step.now_us);
    QRES_ASSERT(outlet->send_count <= QRES_SENDS_MAX);
}

int qres_node_state(const struct qres_node *node,
                    const struct qres_node_parts *parts,
                    struct qres_state *state) {
    return qres_window_state(parts->window, node->round, state);
}
