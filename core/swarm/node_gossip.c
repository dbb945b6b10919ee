/*
 * node_gossip.c: what a node tells its links, and when.
 *
 * Room: swarm (layer 4). Spec: spec/protocol.md 7.
 *
 * Two bits a slot and link: `marks`, nothing to send; `marks_more`, sent and
 * not yet confirmed. New slots are pushed along a tree; digests find what is
 * missing.
 */
#include "node.h"

#include "held.h"

#define TELL_MAX 4 /* datagrams to one link in a step */

/* Who holds a slot of an author has its certificate. */
static int knows_author(const struct step *step,
                        const struct qres_gossip_link *link, uint64_t author) {
    unsigned bit = link_bit(step, link);
    uint32_t i = 0;

    while (i < step->window->count) {
        const struct qres_held *held = qres_window_held(step->window, i++);

        if (held_author(step->window, held) == author &&
            (held->marks & bit) != 0) {
            return 1;
        }
    }
    return 0;
}

/* Its certificate is one's own, or came a moment ago: who else has it yet? */
static int is_new_author(const struct step *step, uint64_t author) {
    const struct qres_lacking *place =
        &step->node->lacking[author % QRES_LACKING_MAX];

    return author == step->parts->config->certificate.serial ||
           (place->came && place->author == author);
}

/* It asked for this certificate, or for all; or it can hardly have it yet. */
static int lacks_author(const struct step *step,
                        const struct qres_gossip_link *link, uint64_t author) {
    int is_likely = (link->flags & LINK_CERTIFICATES) != 0 ||
                    ((link->loss_out >= LOSS_HIGH || is_calm(step)) &&
                     is_new_author(step, author));
    uint64_t needed = link->needed[author % QRES_LACKING_MAX];

    return needed == author || (is_likely && needed != ~author &&
                                !knows_author(step, link, author));
}

/*
 * Writes the certificate of an author if the link lacks it. Returns 0 if there
 * is no room for it and `size` bytes more; if an empty datagram is too small
 * for both, the certificate goes alone, and the rest without it next time.
 */
static int put_author(struct step *step, struct qres_gossip_link *link,
                      uint64_t author, size_t size, struct qres_writer *out) {
    const struct qres_directory *directory = &step->parts->directory;
    const struct qres_certificate *certificate = NULL;
    uint64_t *needed = &link->needed[author % QRES_LACKING_MAX];
    size_t room = out->size - out->position;
    size_t whole = size;
    int is_alone;

    QRES_ASSERT(out->position <= out->size);
    if (lacks_author(step, link, author)) {
        certificate = directory->find(directory->context, author);
        whole += certificate == NULL ? 0 : 1 + QRES_CERTIFICATE_SIZE;
    }
    is_alone = certificate != NULL && out->position == HEAD_SIZE &&
               room > QRES_CERTIFICATE_SIZE;
    if (room < whole && !is_alone) {
        return 0;
    }
    if (certificate != NULL) {
        qres_writer_u8(out, FRAME_CERTIFICATE);
        qres_talk_certificate(out, certificate);
    }
    if (*needed == author || *needed == ~author || room < whole) {
        *needed = room < whole ? ~author : 0;
    }
    return room >= whole;
}

static int put_evidence(struct step *step, struct qres_gossip_link *link,
                        struct qres_writer *out) {
    unsigned bit = link_bit(step, link);

    for (uint32_t i = 0; i < step->window->banned_count; i++) {
        struct qres_banned *each = &held_bans_open(step->window)[i];
        size_t sizes[2];

        if ((each->marks & bit) != 0 || each->places[0] == QRES_NO_PLACE) {
            continue;
        }
        for (int k = 0; k < 2; k++) {
            sizes[k] = qres_window_bytes_size(step->window, each->places[k]);
        }
        if (!put_author(step, link, each->author, 1 + sizes[0] + sizes[1],
                        out)) {
            return 0;
        }
        qres_writer_u8(out, FRAME_EVIDENCE);
        for (int k = 0; k < 2; k++) {
            qres_writer_bytes(out,
                              qres_window_bytes(step->window, each->places[k]),
                              sizes[k]);
        }
        each->marks |= (uint8_t)bit;
    }
    return 1;
}

/* Writes one slot, behind its author's certificate if that is wanted. */
static int put_slot(struct step *step, struct qres_gossip_link *link,
                    const struct qres_held *held, struct qres_writer *out) {
    size_t size = held_size(step->window, held);

    if (!put_author(step, link, held_author(step->window, held), 1 + size,
                    out)) {
        return 0;
    }
    qres_writer_u8(out, FRAME_SLOT);
    qres_writer_bytes(out, qres_window_bytes(step->window, held->place), size);
    return 1;
}

/* Authors whose certificates are missing here, for those who showed them. */
static void put_need(struct step *step, const struct qres_gossip_link *link,
                     struct qres_writer *out) {
    unsigned index = (unsigned)(link - step->node->links);

    for (unsigned i = 0; i < QRES_LACKING_MAX; i++) {
        struct qres_lacking *each = &step->node->lacking[i];

        if (each->wanted && each->link == index &&
            out->size - out->position >= 9) {
            qres_writer_u8(out, FRAME_NEED);
            qres_talk_put64(out, each->author);
            each->wanted = 0;
        }
    }
}

/* Slots that wait for this link, newest first; 1 if all of them fitted. */
static int put_slots(struct step *step, struct qres_gossip_link *link,
                     struct qres_writer *out) {
    unsigned bit = link_bit(step, link);

    if (!put_evidence(step, link, out)) {
        return 0;
    }
    for (uint32_t i = 0; i < step->window->count; i++) {
        struct qres_held *held = qres_window_held(step->window, i);

        if (((held->marks | held->marks_more) & bit) != 0 ||
            !qres_clocks_take(step, link, held_round(step->window, held))) {
            continue;
        }
        if (!put_slot(step, link, held, out)) {
            return 0;
        }
        if (is_trusted(step, link) ||
            !qres_clocks_confirm(step, link, held_round(step->window, held))) {
            held->marks |= (uint8_t)bit; /* a digest will tell if it is lost */
            continue;
        }
        held->marks_more |= (uint8_t)bit;
        sooner(&link->resend_us, step->now_us + resend_us(step));
    }
    return 1;
}

/* Without a state or company, a peer that is full makes room for this node. */
static uint8_t is_urgent(const struct step *step) {
    return step->node->authors == 0 || !qres_links_company(step);
}

static void put_hello(struct step *step, struct qres_gossip_link *link,
                      struct qres_writer *out) {
    /* qres_split_check() marks its request as that of a guest. */
    uint8_t urgent = is_urgent(step) || link->guest_us != 0;

    if (urgent && qres_address_is_sought(step)) {
        urgent = HELLO_ADDRESS;
        link->flags |= LINK_QUIZZED;
    }
    qres_writer_u8(out, FRAME_HELLO);
    qres_writer_u8(out, urgent);
}

/* Until the next greeting: the more gets lost, the more are sent. */
static uint64_t greeting_us(const struct step *step) {
    unsigned loss = qres_links_loss(step->node);

    return idle_us(step) * (256 - loss) / (256 + loss);
}

/*
 * All pieces of a datagram must come through: the more get lost, the fewer it
 * has. 1 / p of them carry most, and a digest has room. What finds none in
 * `stuck` datagrams gets that of a certificate, and then all there is.
 */
static size_t lossy_size(const struct step *step,
                         const struct qres_gossip_link *link, unsigned stuck,
                         size_t size) {
    size_t piece = (size_t)step->policy->datagram - FRAGMENT_HEAD;
    size_t pieces = 256u / (link->loss_out + 1u);
    size_t fewer = piece * (pieces < 2 ? 2 : pieces);
    size_t least = stuck == 1 ? HEAD_SIZE + 1 + QRES_CERTIFICATE_SIZE
                              : HEAD_SIZE + 2 + 9 +
                                    4 * (step->policy->ripening + (size_t)1);

    fewer = fewer < least ? least : fewer;
    return size <= step->policy->datagram || stuck > 1 || size < fewer ? size
                                                                       : fewer;
}

/*
 * Fills one datagram, without a digest if the last one had no room behind it
 * for what waits. Returns 1 if nothing waits any more.
 */
static int fill_datagram(struct step *step, struct qres_gossip_link *link,
                         unsigned *stuck, struct qres_writer *out) {
    size_t begin;
    int done;

    out->size = lossy_size(step, link, *stuck, out->size);
    if (link->state == LINK_ASKED) {
        put_hello(step, link, out);
    }
    if (*stuck == 0 && (!is_calm(step) || (link->flags & LINK_NEWS) == 0)) {
        qres_compare_tell_digest(step, out);
    }
    put_need(step, link, out);
    begin = out->position;
    done = qres_compare_tell_names(step, link, out);
    if (link->state == LINK_OPEN && (link->flags & LINK_NEWS) != 0) {
        done &= put_slots(step, link, out);
    }
    *stuck = !done && out->position == begin ? *stuck + 1 : 0;
    return done;
}

/*
 * Until the next HELLO to a peer that does not answer. In a calm swarm that is
 * later each time, and the later the more peers before it were silent, too.
 */
static uint64_t again_us(const struct step *step,
                         const struct qres_gossip_link *link) {
    unsigned tries = link->sent < 8 ? link->sent : 8;

    return is_calm(step) ? ask_us(step) / 2 << (tries + step->node->sought)
                         : ask_us(step);
}

void qres_gossip_tell(struct step *step, struct qres_gossip_link *link) {
    unsigned stuck = 0;
    int done = 0;

    QRES_ASSERT(link->state != LINK_FREE);
    link->due_us = NEVER;
    if (link->state == LINK_OPEN) { /* who is only asked is no company */
        step->node->idle_us = step->now_us + greeting_us(step);
    }
    for (int i = 0; i < TELL_MAX && !done; i++) {
        struct talk talk;

        qres_talk_begin(step, &talk, link, &link->peer);
        if (talk.to == NULL) {
            break;
        }
        done = fill_datagram(step, link, &stuck, &talk.writer);
        qres_talk_end(step, &talk);
    }
    if (link->state == LINK_ASKED) {
        link->due_us = step->now_us + again_us(step, link);
    } else if (done) {
        link->flags &= (uint8_t)~LINK_NEWS;
    } else {
        link->due_us = step->now_us + flush_us(step);
    }
}

/* What was sent and not confirmed in time is news again. */
static void resend(struct step *step, struct qres_gossip_link *link) {
    unsigned bit = link_bit(step, link);

    link->resend_us = NEVER;
    for (uint32_t i = 0; i < step->window->count; i++) {
        struct qres_held *held = qres_window_held(step->window, i);

        if ((held->marks & bit) == 0 && (held->marks_more & bit) != 0) {
            held->marks_more &= (uint8_t)~bit;
            link->flags |= LINK_NEWS;
            link->due_us = step->now_us;
        }
    }
}

/*
 * Greets the next link without news. In a calm swarm that waits for the second
 * half of a round, when slots have spread; and one link a round is to push
 * again, so that no tree of pushes lasts and its inner nodes change.
 */
static void greet(struct step *step) {
    struct qres_node *node = step->node;
    uint64_t half = step->policy->start_us +
                    node->round * step->policy->period_us +
                    step->policy->period_us / 2;

    if (is_calm(step) && step->now_us < half &&
        qres_links_loss(step->node) < LOSS_HIGH / 2) {
        node->idle_us =
            half + qres_rng_below(&node->rng, step->policy->period_us / 8);
        return;
    }
    node->idle_us = step->now_us + greeting_us(step);
    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        struct qres_gossip_link *link;

        node->rotation = (uint8_t)((node->rotation + 1u) % QRES_ACTIVE_MAX);
        link = &node->links[node->rotation];
        if (link->state == LINK_OPEN) {
            if (is_calm(step) && node->renewed != (uint8_t)node->round) {
                node->renewed = (uint8_t)node->round;
                link->flags |= LINK_PUSH_IN;
            }
            if (is_apart(link)) {
                link->flags |= LINK_NEWS; /* slots may wait for its clock */
            }
            link->due_us = step->now_us;
            return;
        }
    }
}

void qres_gossip_due(struct step *step) {
    struct qres_node *node = step->node;

    if (step->now_us >= node->idle_us) {
        greet(step);
    }
    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        struct qres_gossip_link *link = &node->links[i];

        if (link->state == LINK_OPEN && step->now_us >= link->resend_us) {
            resend(step, link);
        }
        if (link->state != LINK_FREE && step->now_us >= link->due_us) {
            qres_gossip_tell(step, link);
        }
    }
}

void qres_gossip_spread(struct step *step, const struct qres_gossip_link *from,
                        uint64_t author, uint64_t round) {
    uint32_t count;
    uint32_t first = qres_window_find(step->window, round, &count);
    struct qres_held *held = NULL;

    for (uint32_t i = 0; i < count; i++) {
        struct qres_held *each = qres_window_held(step->window, first + i);

        held = held_author(step->window, each) == author ? each : held;
    }
    for (unsigned i = 0; i < QRES_ACTIVE_MAX && held != NULL; i++) {
        struct qres_gossip_link *link = &step->node->links[i];

        if (link == from || link->state != LINK_OPEN ||
            (!(link->flags & LINK_PUSH_OUT) && link->loss_out < LOSS_HIGH)) {
            held->marks |= (uint8_t)(1u << i);
            continue;
        }
        if (!qres_clocks_take(step, link, round)) {
            continue;
        }
        link->flags |= LINK_NEWS;
        sooner(&link->due_us, step->now_us + flush_us(step));
    }
}
