/*
 * node_join.c: the node around the join machine: nonces, witnesses, time.
 *
 * Room: swarm (layer 4). Spec: spec/protocol.md 9.
 */
#include "qres/summary.h"

#include "held.h"
#include "node.h"

#define WITNESSES_MIN 3 /* fewer say nothing */
#define WITNESSES     8 /* the newest ones count, once there are so many */
#define CONTEXT       "qres/1/summary"
#define CONTEXT_SIZE  (sizeof CONTEXT - 1)
#define SUMMARY_SIZE  QRES_SUMMARY_SIZE(QRES_SUMMARY_DIMENSION_MAX)
#define SIGNED_MAX    (CONTEXT_SIZE + QRES_SWARM_ID_SIZE + 8 + SUMMARY_SIZE)

/* Larger models are not told to newcomers: those wait for slots. */
static int is_told(const struct step *step) {
    return step->policy->dimension <= QRES_SUMMARY_DIMENSION_MAX &&
           !is_vector_swarm(step);
}

/* What a link showed last is a state of this node's, or it has none. */
static int is_level(const struct step *step,
                    const struct qres_gossip_link *link) {
    int is_same = link->shown == 0;

    for (uint64_t back = 0; back < QRES_DIGESTS; back++) {
        const uint8_t *own = qres_node_digest(step, step->node->round - back);

        is_same |= own != NULL && qres_load32(own) == link->shown;
    }
    return is_same && (link->flags & LINK_SHOWN) != 0;
}

/*
 * Asks one link for all that it holds; another one at the next time. In a calm
 * swarm witnesses take a day to speak, and no question brings them sooner.
 */
static void pull(struct step *step) {
    struct qres_node *node = step->node;

    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        struct qres_gossip_link *link;

        node->rotation = (uint8_t)((node->rotation + 1u) % QRES_ACTIVE_MAX);
        link = &node->links[node->rotation];
        if (link->state == LINK_OPEN &&
            !(is_trusted(step, link) && is_level(step, link))) {
            link->flags |= LINK_OLD;
            link->lists = UINT64_MAX;
            link->due_us = step->now_us;
            return;
        }
    }
}

static void ask(struct step *step) {
    const struct qres_node_config *config = step->parts->config;
    struct qres_node *node = step->node;
    unsigned start = (unsigned)qres_rng_below(&node->rng, QRES_ACTIVE_MAX);
    const struct qres_address *to = NULL;
    struct talk talk;

    for (unsigned i = 0; i < QRES_ACTIVE_MAX && to == NULL; i++) {
        const struct qres_gossip_link *link =
            &node->links[(start + i) % QRES_ACTIVE_MAX];

        to = link->state == LINK_OPEN ? &link->peer : NULL;
    }
    if (to == NULL && config->contact_count != 0) {
        to = &config
                  ->contacts[qres_rng_below(&node->rng, config->contact_count)];
    }
    if (to == NULL || !is_told(step)) {
        return;
    }
    node->nonce = qres_rng_u64(&node->rng);
    qres_talk_begin(step, &talk, NULL, to);
    if (talk_room(&talk) >= 9 + QRES_CERTIFICATE_SIZE) {
        qres_writer_u8(&talk.writer, FRAME_JOIN);
        qres_talk_put64(&talk.writer, node->nonce);
        qres_talk_certificate(&talk.writer, &config->certificate);
        qres_talk_end(step, &talk);
    }
}

unsigned qres_join_feed(struct step *step, enum qres_join_event event) {
    struct qres_node *node = step->node;
    unsigned before = node->join.state;
    unsigned actions = qres_join_step(&node->join, event);

    if (actions & QRES_JOIN_ASK) {
        ask(step);
    }
    if (actions & QRES_JOIN_PULL) {
        pull(step);
    }
    if (actions & (QRES_JOIN_ANNOUNCE | QRES_JOIN_HUSH)) {
        qres_speak_plan(step);
    }
    if (node->join.state == QRES_JOIN_SYNCED && before != QRES_JOIN_SYNCED) {
        qres_node_notice(step, QRES_NOTE_JOINED)->value = node->authors;
    }
    if (node->join.state == QRES_JOIN_SYNCED ||
        node->join.state == QRES_JOIN_BANNED) {
        node->ask_us = NEVER;
    } else if (node->join.state != before || node->ask_us == NEVER) {
        node->asked_us = ask_us(step);
        node->ask_us = step->now_us + node->asked_us;
    }
    return actions;
}

/* Questions that are not answered are repeated, later each time. */
void qres_join_tend(struct step *step) {
    struct qres_node *node = step->node;

    if (step->now_us >= node->ask_us) {
        node->asked_us = 2 * node->asked_us < idle_us(step) ? 2 * node->asked_us
                                                            : idle_us(step);
        node->ask_us = step->now_us + node->asked_us;
        (void)qres_join_feed(step, QRES_JOIN_TIMEOUT);
    }
}

/*
 * Peers answer, and none of them has a state either. A liar may show one that
 * does not exist: what no slot has borne out for a whole window is none.
 */
static int is_nobody(const struct step *step) {
    const struct qres_node *node = step->node;
    unsigned shown = 0;

    if (!node->join.may_speak &&
        node->round > node->begun + step->policy->history) {
        return 1;
    }
    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        const struct qres_gossip_link *link = &node->links[i];

        if (link->state == LINK_OPEN && (link->flags & LINK_SHOWN) != 0) {
            if (link->shown != 0) {
                return 0;
            }
            shown++;
        }
    }
    return shown != 0;
}

/*
 * There is a state, but nobody speaks who could confirm it: in all the rounds
 * that slots take to spread, while this node was here, fewer than 3 came.
 *
 * In a vector swarm, a node waits no longer than that to publish: there may be
 * no honest witnesses, and its averager has each model confirmed anyway.
 */
static int is_mute(const struct step *step) {
    const struct qres_node *node = step->node;
    uint64_t spread = step->policy->ripening + 2u;
    uint32_t recent = 0;

    while (recent < step->window->count &&
           held_round(step->window, qres_window_held(step->window, recent)) +
                   spread >
               node->round) {
        recent++;
    }
    return node->join.state == QRES_JOIN_VERIFYING &&
           (recent < WITNESSES_MIN ||
            (is_vector_swarm(step) && !node->join.may_speak)) &&
           node->round > node->begun + spread;
}

void qres_join_judge(struct step *step) {
    uint32_t agree = 0;
    uint32_t all = 0;

    if (step->node->authors == 0) {
        (void)qres_join_feed(step, is_nobody(step) ? QRES_JOIN_NOBODY
                                                   : QRES_JOIN_CONTRADICTED);
        return;
    }
    (void)qres_join_feed(step, QRES_JOIN_COMPUTED);
    if (is_mute(step)) {
        (void)qres_join_feed(step, QRES_JOIN_NOBODY);
        return;
    }
    /* Behind lossy links a slot is many rounds old when it comes. */
    for (uint64_t back = 0; back < QRES_DIGESTS && all < WITNESSES; back++) {
        uint64_t round = step->node->round - back;
        const uint8_t *digest =
            back > step->node->round ? NULL : qres_node_digest(step, round);
        uint32_t shown = 0;

        if (digest != NULL) {
            agree += qres_window_witnesses(step->window, round, digest, &shown);
            all += shown;
        }
    }
    if (all >= WITNESSES_MIN) {
        (void)qres_join_feed(step, 2 * agree > all ? QRES_JOIN_CONFIRMED
                                                   : QRES_JOIN_CONTRADICTED);
    }
}

/* "qres/1/summary", the swarm, the nonce, the summary: what is signed. */
static size_t signed_bytes(const struct step *step, uint64_t nonce,
                           const uint8_t *summary, size_t size, uint8_t *out) {
    uint8_t *place = out;

    QRES_ASSERT(size <= SUMMARY_SIZE);
    memcpy(place, CONTEXT, CONTEXT_SIZE);
    place += CONTEXT_SIZE;
    memcpy(place, step->policy->swarm, QRES_SWARM_ID_SIZE);
    place += QRES_SWARM_ID_SIZE;
    qres_store64(place, nonce);
    memcpy(place + 8, summary, size);
    return (size_t)(place - out) + 8 + size;
}

/* The summary of the newest state, packed; 0 if there is none to tell. */
static size_t pack_summary(struct step *step, uint8_t *out) {
    struct qres_state *state = &step->parts->work->state;
    struct qres_summary *summary = &step->parts->work->summary;
    unsigned dimension = step->policy->dimension;

    if (!is_told(step) || step->node->join.state != QRES_JOIN_SYNCED ||
        !qres_window_state(step->window, step->node->round, state)) {
        return 0;
    }
    summary->round = state->round;
    summary->dimension = (uint8_t)dimension;
    memcpy(summary->digest, state->digest, sizeof summary->digest);
    memcpy(summary->consensus, state->values, dimension * sizeof(int32_t));
    memcpy(summary->variance, state->variance, dimension * sizeof(int32_t));
    return qres_summary_pack(summary, out) == QRES_OK
               ? QRES_SUMMARY_SIZE(dimension)
               : 0;
}

int qres_join_question(struct step *step, const struct qres_address *from,
                       struct qres_reader *in) {
    const struct qres_directory *directory = &step->parts->directory;
    uint64_t nonce = qres_talk_take64(in);
    int result = qres_gossip_certificate(step, in);
    uint8_t *message = step->parts->work->message;
    uint8_t signature[QRES_SIGNATURE_SIZE];
    uint8_t *summary = message + SIGNED_MAX;
    struct talk talk;
    size_t size;

    if (result != QRES_OK) {
        return result;
    }
    size = directory->find(directory->context,
                           step->parts->work->certificate.serial) == NULL
               ? 0
               : pack_summary(step, summary);
    if (size == 0) {
        return QRES_OK;
    }
    step->parts->signer.sign(step->parts->signer.context, message,
                             signed_bytes(step, nonce, summary, size, message),
                             signature);
    qres_talk_begin(step, &talk, NULL, from);
    qres_writer_u8(&talk.writer, FRAME_STATE);
    qres_talk_put64(&talk.writer, nonce);
    qres_talk_certificate(&talk.writer, &step->parts->config->certificate);
    qres_writer_bytes(&talk.writer, summary, size);
    qres_writer_bytes(&talk.writer, signature, sizeof signature);
    qres_talk_end(step, &talk);
    return QRES_E_LIMIT; /* one signature a datagram */
}

int qres_join_answer(struct step *step, struct qres_reader *in) {
    const struct qres_directory *directory = &step->parts->directory;
    size_t size = QRES_SUMMARY_SIZE(step->policy->dimension);
    uint8_t *message = step->parts->work->message;
    uint64_t nonce = qres_talk_take64(in);
    int result = qres_gossip_certificate(step, in);
    const uint8_t *summary = qres_reader_bytes(in, size);
    const uint8_t *signature = qres_reader_bytes(in, QRES_SIGNATURE_SIZE);
    const struct qres_certificate *server;

    if (!is_told(step)) {
        return QRES_E_VERSION;
    }
    if (result != QRES_OK || signature == NULL) {
        return result != QRES_OK ? result : in->error;
    }
    server = directory->find(directory->context,
                             step->parts->work->certificate.serial);
    if (nonce != step->node->nonce || server == NULL || !take_check(step) ||
        !step->parts->signer.verify(
            step->parts->signer.context, server->key, message,
            signed_bytes(step, nonce, summary, size, message), signature)) {
        (void)qres_join_feed(step, QRES_JOIN_STRANGE);
        return QRES_OK;
    }
    result = qres_summary_unpack(&step->parts->work->summary, summary, size);
    if (result == QRES_OK &&
        (qres_join_feed(step, QRES_JOIN_SUMMARY) & QRES_JOIN_ADOPT) != 0) {
        qres_judge_guess(step, step->parts->work->summary.consensus);
    }
    return result;
}
