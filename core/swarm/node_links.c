/*
 * node_links.c: whom a node speaks with, and whom it could ask instead.
 *
 * Room: swarm (layer 4). Spec: spec/protocol.md 8 (after HyParView, Leitao,
 * Pereira, Rodrigues 2007).
 */
#include "held.h"
#include "node.h"

#define ASK_TRIES  16u /* HELLOs to a peer that does not answer */
#define WALK_STEPS 4u  /* of a newcomer's address through the overlay */
#define SOUGHT_MAX 6u
#define QUIET_MAX  6u /* turns of greetings without a word from a link */

#define SMALL_SWARM 16u /* nodes whose link requests a contact can afford */

static int same_address(const struct qres_address *a,
                        const struct qres_address *b) {
    return memcmp(a, b, sizeof *a) == 0;
}

unsigned qres_links_open(const struct qres_node *node) {
    unsigned open = 0;

    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        open += node->links[i].state == LINK_OPEN;
    }
    return open;
}

int qres_links_company(const struct step *step) {
    int company = 0;

    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        const struct qres_gossip_link *link = &step->node->links[i];

        company |= link->state == LINK_OPEN && link->stubborn < FRUITLESS_MAX;
    }
    return company;
}

struct qres_gossip_link *qres_links_find(struct step *step,
                                         const struct qres_address *peer) {
    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        struct qres_gossip_link *link = &step->node->links[i];

        if (link->state != LINK_FREE && same_address(&link->peer, peer)) {
            return link;
        }
    }
    return NULL;
}

/* Nobody asks for a link with a peer that was dropped, or takes its word. */
static int is_dropped(const struct qres_node *node,
                      const struct qres_address *peer) {
    for (unsigned i = 0; i < node->dropped_count && i < QRES_DROPPED_MAX; i++) {
        if (same_address(&node->dropped[i], peer)) {
            return 1;
        }
    }
    return 0;
}

void qres_links_remember(struct step *step, const struct qres_address *peer) {
    struct qres_node *node = step->node;
    unsigned limit = step->parts->config->passive;
    unsigned place = node->passive_count;

    if (limit == 0 || limit > QRES_PASSIVE_MAX) {
        limit = QRES_PASSIVE_MAX;
    }
    if (step->parts->config->fixed || is_dropped(node, peer) ||
        same_address(peer, qres_address_own(step))) {
        return;
    }
    for (unsigned i = 0; i < node->passive_count; i++) {
        if (same_address(&node->passive[i], peer)) {
            return;
        }
    }
    if (place >= limit) {
        place = (unsigned)qres_rng_below(&node->rng, limit);
    } else {
        node->passive_count++;
    }
    node->passive[place] = *peer;
}

/* It did not answer: others need not hear of it. */
static void forget_peer(struct step *step, const struct qres_address *peer) {
    struct qres_node *node = step->node;

    for (unsigned i = node->passive_count; i-- > 0;) {
        if (same_address(&node->passive[i], peer)) {
            node->passive[i] = node->passive[--node->passive_count];
        }
    }
}

/* All that is held counts as known to a new link: digests tell better. */
static void forget_marks(struct step *step,
                         const struct qres_gossip_link *link) {
    unsigned bit = link_bit(step, link);

    for (uint32_t i = 0; i < step->window->count; i++) {
        struct qres_held *held = qres_window_held(step->window, i);

        held->marks |= (uint8_t)bit;
        held->marks_more &= (uint8_t)~bit;
    }
    for (uint32_t i = 0; i < step->window->banned_count; i++) {
        held_bans_open(step->window)[i].marks |= (uint8_t)bit;
    }
}

/* How many open links lose less than this one, or as much and come before. */
static unsigned loss_rank(const struct qres_node *node,
                          const struct qres_gossip_link *link) {
    unsigned rank = 0;

    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        const struct qres_gossip_link *other = &node->links[i];

        rank += other->state == LINK_OPEN &&
                (other->loss_in < link->loss_in ||
                 (other->loss_in == link->loss_in && other < link));
    }
    return rank;
}

/* The median: a peer that skips numbers to feign losses does not move it. */
uint8_t qres_links_loss(const struct qres_node *node) {
    unsigned open = qres_links_open(node);
    uint8_t loss = 0;

    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        const struct qres_gossip_link *link = &node->links[i];

        if (link->state == LINK_OPEN &&
            loss_rank(node, link) == (open - 1) / 2) {
            loss = link->loss_in;
        }
    }
    return loss;
}

static struct qres_gossip_link *link_begin(struct step *step,
                                           const struct qres_address *peer,
                                           enum link_state state) {
    QRES_ASSERT(qres_links_find(step, peer) == NULL);
    for (unsigned i = 0; i < link_limit(step); i++) {
        struct qres_gossip_link *link = &step->node->links[i];

        if (link->state == LINK_FREE) {
            memset(link, 0, sizeof *link);
            link->loss_in = qres_links_loss(step->node);
            link->loss_out = link->loss_in;
            link->peer = *peer;
            link->state = (uint8_t)state;
            link->flags = LINK_PUSH_OUT | LINK_PUSH_IN;
            link->heard_us = step->now_us;
            link->due_us = step->now_us;
            link->resend_us = NEVER;
            link->standing = QRES_STANDING_FULL;
            forget_marks(step, link);
            return link;
        }
    }
    return NULL;
}

/* Each new peer costs a handshake, and this node does not depend on one. */
static int is_established(const struct step *step) {
    return is_calm(step) && step->node->authors != 0 &&
           qres_links_company(step);
}

/*
 * Who has two links or more takes its time to find another; in a calm swarm
 * each who asks in vain, but those without links at most until the next idle.
 */
void qres_links_close(struct step *step, struct qres_gossip_link *link) {
    struct qres_node *node = step->node;
    int has_links = qres_links_open(node) >= 2;
    uint64_t wait = confirm_us(step);

    if (link->state == LINK_ASKED && (has_links || is_calm(step))) {
        node->sought = (uint8_t)(node->sought + (node->sought < SOUGHT_MAX));
        wait = has_links ? wait << node->sought
                         : ask_us(step) * ASK_TRIES << node->sought;
        wait = has_links || wait < idle_us(step) ? wait : idle_us(step);
        if (is_established(step) && wait < step->policy->period_us / 2) {
            wait = step->policy->period_us / 2;
        }
    }
    link->state = LINK_FREE;
    node->tend_us = step->now_us + wait;
}

static void drop_peer(struct step *step, const struct qres_address *peer,
                      uint64_t serial, enum qres_drop_reason reason) {
    struct qres_outlet *outlet = step->outlet;
    struct qres_node *node = step->node;
    unsigned count = node->dropped_count;

    forget_peer(step, peer);
    if (!is_dropped(node, peer)) {
        node->dropped[count % QRES_DROPPED_MAX] = *peer;
        node->dropped_count =
            (uint8_t)(count + 1 < 2 * QRES_DROPPED_MAX ? count + 1
                                                       : QRES_DROPPED_MAX);
    }
    if (outlet->drop_count < outlet->drop_limit) {
        outlet->drops[outlet->drop_count++] =
            (struct qres_drop){.serial = serial,
                               .peer = *peer,
                               .reason = (uint8_t)reason,
                               .until_us = reason == QRES_DROP_DISTRUSTED
                                               ? qres_judge_until(step, serial)
                                               : 0};
    }
}

void qres_links_drop(struct step *step, struct qres_gossip_link *link,
                     enum qres_drop_reason reason) {
    if (link->serial != 0) {
        struct talk talk;

        qres_talk_begin(step, &talk, NULL, &link->peer);
        qres_writer_u8(&talk.writer, FRAME_BYE);
        qres_talk_end(step, &talk);
        qres_links_close(step, link);
        drop_peer(step, &link->peer, link->serial, reason);
    }
}

int qres_links_shun(struct step *step, const struct qres_node_event *event) {
    const struct qres_window *window = step->window;
    const struct qres_gossip_link *link = qres_links_find(step, &event->from);
    uint32_t i = 0;

    /* qres_judge_advance() closes the links that the peer already has. */
    if (!qres_judge_trusts(step, event->peer) &&
        (link == NULL || link->serial != event->peer)) {
        drop_peer(step, &event->from, event->peer, QRES_DROP_DISTRUSTED);
        return 1;
    }
    while (i < window->banned_count &&
           held_bans(window)[i].author < event->peer) {
        i++;
    }
    if (i == window->banned_count ||
        held_bans(window)[i].author != event->peer) {
        return 0;
    }
    drop_peer(step, &event->from, event->peer, QRES_DROP_BANNED);
    return 1;
}

void qres_links_ban(struct step *step, uint64_t author,
                    enum qres_drop_reason reason) {
    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        struct qres_gossip_link *link = &step->node->links[i];

        if (link->state == LINK_OPEN && link->serial == author) {
            qres_gossip_tell(step, link); /* the evidence, so that it knows */
            qres_links_drop(step, link, reason);
        }
    }
}

static void put_peers(struct step *step, struct qres_writer *out,
                      const struct qres_address *not_this) {
    const struct qres_node *node = step->node;
    const struct qres_address *own = qres_address_own(step);
    unsigned count = node->passive_count < ADDRESS_BUNCH ? node->passive_count
                                                         : ADDRESS_BUNCH;
    unsigned first = count == 0 ? 0
                                : (unsigned)qres_rng_below(&step->node->rng,
                                                           node->passive_count);

    QRES_ASSERT(node->passive_count <= QRES_PASSIVE_MAX);
    qres_writer_u8(out, FRAME_PEERS);
    qres_writer_u8(out, (uint8_t)count);
    for (unsigned i = 0; i < count; i++) {
        const struct qres_address *each =
            &node->passive[(first + i) % node->passive_count];

        /* Its own address tells a peer nothing: it gets ours instead. */
        if (same_address(each, not_this) ||
            !qres_address_reaches(each, not_this)) {
            each = own;
        }
        qres_address_put(out, each);
    }
}

int qres_links_peers(struct step *step, const struct qres_address *from,
                     struct qres_reader *in) {
    unsigned count = qres_reader_u8(in);

    if (count > ADDRESS_BUNCH) {
        return QRES_E_DATA;
    }
    for (unsigned i = 0; i < count; i++) {
        struct qres_address peer;

        if (qres_address_take(in, from, &peer)) {
            qres_links_remember(step, &peer);
        } else if (in->error != QRES_OK) {
            return in->error;
        }
    }
    return QRES_E_LIMIT; /* no one fills the memory with one datagram */
}

void qres_links_refuse(struct step *step, const struct qres_address *peer) {
    struct talk talk;

    qres_talk_begin(step, &talk, NULL, peer);
    qres_writer_u8(&talk.writer, FRAME_BYE);
    put_peers(step, &talk.writer, peer);
    qres_talk_end(step, &talk);
}

static void walk_on(struct step *step, const struct qres_address *newcomer,
                    const struct qres_gossip_link *from, unsigned steps) {
    unsigned start =
        (unsigned)qres_rng_below(&step->node->rng, QRES_ACTIVE_MAX);

    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        struct qres_gossip_link *link =
            &step->node->links[(start + i) % QRES_ACTIVE_MAX];
        struct talk talk;

        if (link->state != LINK_OPEN || link == from ||
            same_address(&link->peer, newcomer) ||
            !qres_address_reaches(newcomer, &link->peer)) {
            continue;
        }
        qres_talk_begin(step, &talk, link, &link->peer);
        qres_writer_u8(&talk.writer, FRAME_WALK);
        qres_writer_u8(&talk.writer, (uint8_t)steps);
        qres_address_put(&talk.writer, newcomer);
        qres_talk_end(step, &talk);
        return;
    }
}

int qres_links_walk(struct step *step, struct qres_gossip_link *from,
                    struct qres_reader *in) {
    unsigned steps = qres_reader_u8(in);
    struct qres_address newcomer;

    if (!qres_address_take(in, &from->peer, &newcomer)) {
        return in->error;
    }
    if (steps == 0) { /* it stands still: it is the address of this node */
        if ((from->flags & LINK_QUIZZED) != 0) { /* a vote a question */
            from->flags &= (uint8_t)~LINK_QUIZZED;
            qres_address_learn(step, &newcomer);
        }
        return QRES_OK;
    }
    qres_links_remember(step, &newcomer);
    if (steps > 1 && steps <= WALK_STEPS) {
        walk_on(step, &newcomer, from, steps - 1);
    }
    return QRES_OK;
}

struct qres_gossip_link *qres_links_accept(struct step *step,
                                           const struct qres_address *peer) {
    return link_begin(step, peer, LINK_OPEN);
}

/*
 * Which link gives way to a newcomer: one that is not open yet, or any that
 * was no newcomer itself.
 */
static struct qres_gossip_link *draw_victim(struct step *step) {
    unsigned limit = link_limit(step);
    unsigned start = (unsigned)qres_rng_below(&step->node->rng, limit);
    struct qres_gossip_link *victim = NULL;

    for (unsigned i = 0; i < limit; i++) {
        struct qres_gossip_link *link = &step->node->links[(start + i) % limit];

        if ((link->state == LINK_FREE || link->guest_us == 0) &&
            (victim == NULL || link->state < victim->state)) {
            victim = link;
        }
    }
    return victim;
}

/*
 * Takes in a peer without any link. Fewer than half of the places are for
 * such, each for the time in which slots spread: else a wave of newcomers, or
 * of strangers that pretend, would cut all links between members.
 */
static struct qres_gossip_link *take_guest(struct step *step,
                                           const struct qres_address *peer) {
    unsigned limit = link_limit(step);
    struct qres_gossip_link *old = NULL;
    struct qres_gossip_link *link;
    unsigned guests = 0;

    for (unsigned i = 0; i < limit; i++) {
        link = &step->node->links[i];
        if (link->state != LINK_FREE && link->guest_us != 0) {
            guests++;
            old = old == NULL || link->guest_us < old->guest_us ? link : old;
        }
    }
    if (old == NULL || guests < limit / 2) {
        old = draw_victim(step);
    } else if (step->now_us < old->guest_us) {
        return NULL;
    }
    QRES_ASSERT(old != NULL);
    if (old->state != LINK_FREE) {
        qres_links_refuse(step, &old->peer);
        qres_links_remember(step, &old->peer);
        old->state = LINK_FREE;
    }
    link = link_begin(step, peer, LINK_OPEN);
    QRES_ASSERT(link != NULL);
    link->guest_us =
        step->now_us + step->policy->ripening * step->policy->period_us;
    return link;
}

/* It asked for its own address, as this node sees it. */
static void tell_address(struct step *step, struct qres_gossip_link *link) {
    struct talk talk;

    qres_talk_begin(step, &talk, link, &link->peer);
    qres_writer_u8(&talk.writer, FRAME_WALK);
    qres_writer_u8(&talk.writer, 0);
    qres_address_put(&talk.writer, &link->peer);
    qres_talk_end(step, &talk);
}

int qres_links_hello(struct step *step, const struct qres_address *peer,
                     struct qres_reader *in) {
    unsigned urgent = qres_reader_u8(in);
    struct qres_gossip_link *link = qres_links_find(step, peer);

    if (in->error != QRES_OK) {
        return in->error;
    }
    if (link != NULL) {
        link->state = LINK_OPEN;
        link->flags &= (uint8_t)~LINK_HEARD; /* it counts from 0 again */
        sooner(&link->due_us, step->now_us);
        return QRES_OK;
    }
    if (!urgent || step->node->authors == 0 || step->parts->config->fixed) {
        link = link_begin(step, peer, LINK_OPEN);
    }
    if (link == NULL && urgent && !step->parts->config->fixed) {
        link = take_guest(step, peer);
    }
    if (link == NULL) {
        qres_links_refuse(step, peer);
        qres_links_remember(step, peer);
        return QRES_E_LIMIT; /* what follows it is for a link */
    }
    if (urgent) {
        walk_on(step, peer, link, WALK_STEPS);
    }
    if (urgent == HELLO_ADDRESS) {
        tell_address(step, link);
    }
    return QRES_OK;
}

int qres_links_draw(struct step *step, struct qres_address *peer) {
    const struct qres_node_config *config = step->parts->config;
    unsigned known = step->node->passive_count + config->contact_count;

    for (int tries = 0; tries < 4 && known != 0; tries++) {
        unsigned k = (unsigned)qres_rng_below(&step->node->rng, known);

        *peer = k < config->contact_count
                    ? config->contacts[k]
                    : step->node->passive[k - config->contact_count];
        if (qres_links_find(step, peer) == NULL &&
            !is_dropped(step->node, peer) &&
            !same_address(peer, qres_address_own(step))) {
            return 1;
        }
    }
    return 0;
}

/*
 * A link that does not answer makes room; a word lost on the way does not.
 * Returns whether one was asked in vain.
 */
static int drop_silent(struct step *step) {
    int in_vain = 0;

    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        struct qres_gossip_link *link = &step->node->links[i];
        uint64_t turn = link->state == LINK_ASKED
                            ? ask_us(step) * ASK_TRIES
                            : idle_us(step) * QRES_ACTIVE_MAX * QUIET_MAX;
        uint64_t patience = turn * (64u + link->loss_in) / 64;

        if (link->state == LINK_FREE) {
            continue;
        }
        if (step->now_us > link->heard_us + patience) {
            in_vain |= link->state == LINK_ASKED;
            forget_peer(step, &link->peer);
            qres_links_close(step, link);
        }
    }
    return in_vain;
}

/*
 * Now and then one link gives way to another peer, so that no group closes; at
 * once if none of them is company.
 */
static void mix_links(struct step *step) {
    struct qres_node *node = step->node;
    struct qres_gossip_link *link =
        &node->links[qres_rng_below(&node->rng, link_limit(step))];

    if (step->parts->config->fixed ||
        (step->now_us < node->mix_us && qres_links_company(step))) {
        return;
    }
    if (step->now_us >= node->mix_us) {
        node->mix_us = step->now_us + (ask_us(step) * 4 << node->mixed);
        node->mixed = (uint8_t)(node->mixed + (node->mixed < 16));
    }
    if (qres_links_open(step->node) == link_limit(step) &&
        link->state == LINK_OPEN) {
        qres_links_refuse(step, &link->peer);
        qres_links_remember(step, &link->peer);
        qres_links_close(step, link);
    }
}

static int is_contact(const struct step *step,
                      const struct qres_address *peer) {
    const struct qres_node_config *config = step->parts->config;
    int found = 0;

    for (unsigned i = 0; i < config->contact_count; i++) {
        found |= same_address(&config->contacts[i], peer);
    }
    return found;
}

/*
 * All nodes know the contacts, whose handshakes would otherwise grow with the
 * size of the swarm (protocol.md 7.6).
 */
static void request_links(struct step *step) {
    struct qres_node *node = step->node;
    int is_limited = node->reserved[NODE_LIMITS_REQUESTS] &&
                     is_established(step) && !step->parts->config->fixed &&
                     step->policy->fleet > SMALL_SWARM;
    struct qres_address peer;

    for (unsigned i = 0; i < link_limit(step); i++) {
        if (node->links[i].state != LINK_FREE ||
            !qres_links_draw(step, &peer) ||
            (is_limited && is_contact(step, &peer) &&
             qres_rng_below(&node->rng, step->policy->fleet) >= SMALL_SWARM)) {
            continue;
        }
        (void)link_begin(step, &peer, LINK_ASKED);
        sooner(&node->tend_us, step->now_us + ASK_TRIES * ask_us(step));
        if (is_limited) {
            return;
        }
    }
}

void qres_links_tend(struct step *step) {
    struct qres_node *node = step->node;

    if (step->now_us < node->tend_us) {
        return;
    }
    node->tend_us = step->now_us + idle_us(step);
    if (!step->parts->config->fixed) {
        sooner(&node->tend_us, node->mix_us);
    }
    if (drop_silent(step) && is_calm(step)) {
        return; /* the next one is asked later */
    }
    mix_links(step);
    request_links(step);
}

void qres_links_found(struct step *step, const struct qres_address *peer) {
    qres_links_remember(step, peer);
    if (!step->parts->config->fixed && !is_dropped(step->node, peer) &&
        !same_address(peer, qres_address_own(step)) &&
        qres_links_find(step, peer) == NULL) {
        (void)link_begin(step, peer, LINK_ASKED);
    }
}

void qres_links_gone(struct step *step, const struct qres_address *peer) {
    struct qres_gossip_link *link = qres_links_find(step, peer);

    forget_peer(step, peer);
    if (link != NULL) {
        qres_links_close(step, link);
    }
}

void qres_links_leave(struct step *step) {
    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        struct qres_gossip_link *link = &step->node->links[i];

        if (link->state != LINK_FREE) {
            qres_links_refuse(step, &link->peer);
            link->state = LINK_FREE;
        }
    }
}
