/*
 * node.h: what the files of a node share: one step, its pace, its frames.
 *
 * Room: swarm (layer 4). Spec: spec/protocol.md 7 to 11.
 *
 * The way of a sample, and of the weights that it moves:
 *
 *     qres_node_step   node_effects.c an event comes in
 *     qres_node_handle node.c         with datagrams that go one by one
 *     a sample         node_learn.c   to the mind, which predicts and learns it
 *     own weights      node_speak.c   into a signed slot, if this node is drawn
 *     slots            node_gossip.c  to the links; node_slots.c has theirs
 *     what is held     window.c       the same at all nodes that heard the same
 *     merged weights   state.c        when a round begins; merge.c is the mean
 *                      node_learn.c   to the mind, which uses them if they help
 *
 * Beside that road: node_links.c keeps the neighbours, node_compare.c finds
 * what one of them lacks, node_join.c brings a newcomer in, node_exchange.c and
 * node_offer.c pass whole models (genes) to a stream in trouble. node_clocks.c
 * and node_address.c know what means something to a peer. For the host there
 * are node_report.c, node_save.c and roster.c. node_split.c reconnects a calm
 * swarm that has split.
 */
#ifndef NODE_H
#define NODE_H

#include <string.h>

#include "qres/bits.h"
#include "qres/outlet.h"

#define NEVER UINT64_MAX

/* Indexes into qres_node.reserved. */
enum {
    NODE_DISTRUST_ROUNDS, /* for which links to distrusted peers were kept */
    NODE_SPLIT_ROUNDS,    /* consecutive rounds with missing updates */
    NODE_LIMITS_REQUESTS  /* 1, but 0 in memory snapshots of release 0.5 */
};

/* A step under way: everything that its functions work with. */
struct step {
    struct qres_node *node;
    const struct qres_node_parts *parts;
    const struct qres_swarm_policy *policy;
    struct qres_window *window;
    struct qres_outlet *outlet;
    uint64_t now_us;
    unsigned checks; /* signatures that may still be verified */
};

/* Takes one of the checks of this step; 0: there is none left. */
static inline int take_check(struct step *step) {
    if (step->checks == 0) {
        return 0;
    }
    step->checks--;
    return 1;
}

static inline int is_vector_swarm(const struct step *step) {
    return qres_policy_length(step->policy) != 0;
}

/* With QRES_NODE_NO_MIND, the linker can drop the stream learner and genes. */
static inline int node_has_mind(const struct qres_node_parts *parts) {
#ifdef QRES_NODE_NO_MIND
    QRES_ASSERT(parts->mind == NULL);
    return 0;
#else
    return parts->mind != NULL;
#endif
}

/* Whether the swarm's model is the predictor of the node's own mind. */
static inline int shares_predictor(const struct step *step) {
    return node_has_mind(step->parts) && !is_vector_swarm(step) &&
           step->policy->dimension == QRES_LAG_COUNT;
}

/* Notes something for the host, whose values the caller fills in. */
struct qres_notice *qres_node_notice(struct step *step, enum qres_note note);

/* ---- pace --------------------------------------------------------------- */

/* Everything is paced by the length of a round, P (protocol.md 7.2). */
#define IDLE_MAX_US UINT64_C(3600000000)

static inline uint64_t flush_us(const struct step *step) {
    return step->policy->period_us / 64; /* news waits for company */
}

static inline uint64_t confirm_us(const struct step *step) {
    return step->policy->period_us / 16; /* then its sender is told */
}

static inline uint64_t resend_us(const struct step *step) {
    return step->policy->period_us / 4;
}

/* Questions to strangers are repeated sooner: nobody waits hours to join. */
#define ASK_MAX_US UINT64_C(10000000)

static inline uint64_t ask_us(const struct step *step) {
    uint64_t eighth = step->policy->period_us / 8;

    return eighth < ASK_MAX_US ? eighth : ASK_MAX_US;
}

static inline uint64_t idle_us(const struct step *step) {
    uint64_t quarter = step->policy->period_us / 4;

    return quarter < IDLE_MAX_US ? quarter : IDLE_MAX_US;
}

/*
 * A calm swarm has rounds of an hour and more, and counts every byte: fewer
 * links, so that no member carries much for others, and no confirmations.
 */
#define LOSS_LOW 20 /* Q0.8 */
#define CALM_US  UINT64_C(3600000000)

static inline int is_calm(const struct step *step) {
    return step->policy->period_us >= CALM_US;
}

/* A link of a calm swarm that loses next to nothing is not asked to confirm. */
static inline int is_trusted(const struct step *step,
                             const struct qres_gossip_link *link) {
    return is_calm(step) && link->loss_in < LOSS_LOW &&
           link->loss_out < LOSS_LOW;
}

static inline unsigned link_limit(const struct step *step) {
    return is_calm(step) ? 3 : QRES_ACTIVE_MAX;
}

static inline void sooner(uint64_t *when, uint64_t other) {
    if (other < *when) {
        *when = other;
    }
}

/* ---- links -------------------------------------------------------------- */

enum link_state { LINK_FREE, LINK_ASKED, LINK_OPEN };

enum link_flag {
    LINK_PUSH_OUT = 1,     /* it wants new slots at once */
    LINK_PUSH_IN = 2,      /* we want them from it */
    LINK_CERTIFICATES = 4, /* it lacks many certificates: attach them */
    LINK_NEWS = 8,         /* slots wait for it */
    LINK_OLD = 16,         /* it wants to hear the names of old slots */
    LINK_SHOWN = 32,       /* it showed a digest: `shown` holds */
    LINK_HEARD = 64,       /* a datagram of it came: `heard` holds */
    LINK_QUIZZED = 128     /* it was asked for this node's address */
};

#define LOSS_HIGH 64 /* Q0.8: from here on every link is pushed to */

#define FRUITLESS_MAX 8 /* answers in a row that brought nothing new */

static inline unsigned link_bit(const struct step *step,
                                const struct qres_gossip_link *link) {
    return 1u << (link - step->node->links);
}

struct qres_gossip_link *qres_links_find(struct step *step,
                                         const struct qres_address *peer);
void qres_links_close(struct step *step, struct qres_gossip_link *link);
/* Closes a link for good, if the host knows who is at the other end. */
void qres_links_drop(struct step *step, struct qres_gossip_link *link,
                     enum qres_drop_reason reason);
/* Whether a datagram comes from a banned author, who is dropped then. */
int qres_links_shun(struct step *step, const struct qres_node_event *event);
/* An author was banned: its link is dropped. */
void qres_links_ban(struct step *step, uint64_t author,
                    enum qres_drop_reason reason);
void qres_links_tend(struct step *step);
/* A peer to ask next: one that is known and is no link yet. */
int qres_links_draw(struct step *step, struct qres_address *peer);
/* A round began: looks for other nodes if many updates are missing. */
void qres_split_check(struct step *step);
/* The host found a peer, or knows that one is gone. */
void qres_links_found(struct step *step, const struct qres_address *peer);
void qres_links_gone(struct step *step, const struct qres_address *peer);
/* Says goodbye to all. */
void qres_links_leave(struct step *step);
int qres_links_hello(struct step *step, const struct qres_address *peer,
                     struct qres_reader *in);
int qres_links_peers(struct step *step, const struct qres_address *from,
                     struct qres_reader *in);
int qres_links_walk(struct step *step, struct qres_gossip_link *from,
                    struct qres_reader *in);
void qres_links_refuse(struct step *step, const struct qres_address *peer);
/* A peer that speaks as if it were a link becomes one, if there is room. */
struct qres_gossip_link *qres_links_accept(struct step *step,
                                           const struct qres_address *peer);
void qres_links_remember(struct step *step, const struct qres_address *peer);
unsigned qres_links_open(const struct qres_node *node);
/* Is there a link that agrees, or brings something new now and then? */
int qres_links_company(const struct step *step);
/* What gets lost, as a new link will find it: Q0.8. */
uint8_t qres_links_loss(const struct qres_node *node);

/* ---- addresses ---------------------------------------------------------- */

/* Returns 0 for the address that consists of zeros. */
int qres_address_is_set(const struct qres_address *address);
/* Whether an address means anything to a peer: a link-local one may not. */
int qres_address_reaches(const struct qres_address *address,
                         const struct qres_address *peer);
void qres_address_put(struct qres_writer *out,
                      const struct qres_address *address);
/* Reads one that a peer tells; 0: cut short, or of no use here. */
int qres_address_take(struct qres_reader *in, const struct qres_address *from,
                      struct qres_address *address);
/* Zeros as long as nobody has told it. */
const struct qres_address *qres_address_own(const struct step *step);
/* Whether the host left it to the peers to tell the own address. */
int qres_address_is_sought(const struct step *step);
void qres_address_learn(struct step *step, const struct qres_address *told);

/* ---- clocks ------------------------------------------------------------- */

/*
 * Whose clock is rounds off takes other slots than we, and confirms others:
 * without these two questions it would get the same ones again for ever.
 */
static inline int is_apart(const struct qres_gossip_link *link) {
    return link->ahead > 1 || link->ahead < -1;
}
/* Whether its window has a place for slots of this round. */
int qres_clocks_take(const struct step *step,
                     const struct qres_gossip_link *link, uint64_t round);
/*
 * Whether all links are rounds ahead, or all behind: then the own clock is the
 * wrong one. Who could make it seem so could also drop all that is said.
 */
int qres_clocks_are_off(const struct step *step);
/* A digest came: the host hears of clocks that are off, once of each. */
void qres_clocks_compare(struct step *step, struct qres_gossip_link *link);
/* Whether digests of both tell this round. */
int qres_clocks_confirm(const struct step *step,
                        const struct qres_gossip_link *link, uint64_t round);

/* ---- datagrams ---------------------------------------------------------- */

enum frame {
    FRAME_DIGEST = 1,
    FRAME_LIST,
    FRAME_SLOT,
    FRAME_CERTIFICATE,
    FRAME_OLD,
    FRAME_EVIDENCE,
    FRAME_HELLO,
    FRAME_BYE,
    FRAME_PEERS,
    FRAME_WALK,
    FRAME_JOIN,
    FRAME_STATE,
    FRAME_REQUEST,
    FRAME_OFFER,
    FRAME_FETCH,
    FRAME_GENE,
    FRAME_NEED
};

#define HEAD_SIZE     3
#define HEAD_VERSION  (1u << 6)
#define HEAD_VERSIONS (3u << 6)
#define HEAD_PRUNE    32u /* it was known: no pushes over this link */
#define HEAD_REGIME   3u
#define HEAD_FRAGMENT 16u
#define HEAD_LACKING  8u /* attach certificates, please */
#define HEAD_PUSH     4u /* push new slots to me, please */
#define FRAGMENT_HEAD QRES_PIECE_HEAD
#define ADDRESS_BUNCH 4 /* peers told at a time */
#define HELLO_ADDRESS 3 /* in the place of 1: and tell me my own address */

/*
 * Begins a datagram for a peer, over a link or, with NULL, to a stranger; its
 * head is written. Fails softly: with no datagram left, the writer has no
 * room. `qres_talk_end` gives it to the host, in pieces if it has to be.
 */
struct talk {
    struct qres_writer writer;
    const struct qres_address *to; /* NULL: there is no datagram left */
    struct qres_gossip_link *link;
};

void qres_talk_begin(struct step *step, struct talk *talk,
                     struct qres_gossip_link *link,
                     const struct qres_address *to);
void qres_talk_end(struct step *step, struct talk *talk);

/*
 * Takes a piece of FRAGMENT_HEAD bytes or more in; the whole datagram once it
 * is complete, else NULL.
 */
const uint8_t *qres_talk_assemble(struct step *step,
                                  const struct qres_node_event *event,
                                  size_t *size);

static inline size_t talk_room(const struct talk *talk) {
    return talk->writer.size - talk->writer.position;
}

void qres_talk_put16(struct qres_writer *writer, uint16_t value);
void qres_talk_put32(struct qres_writer *writer, uint32_t value);
void qres_talk_put64(struct qres_writer *writer, uint64_t value);
void qres_talk_certificate(struct qres_writer *writer,
                           const struct qres_certificate *certificate);
uint32_t qres_talk_take32(struct qres_reader *reader);
uint64_t qres_talk_take64(struct qres_reader *reader);

/* ---- what is said and heard --------------------------------------------- */

/* Tells a link what it may lack: digest, names, slots. */
void qres_gossip_tell(struct step *step, struct qres_gossip_link *link);
void qres_gossip_due(struct step *step);
/* Reads the frames of gossip; 0, or a result for a malformed one. */
int qres_gossip_slot(struct step *step, struct qres_gossip_link *link,
                     struct qres_reader *in);
int qres_gossip_evidence(struct step *step, struct qres_gossip_link *link,
                         struct qres_reader *in);
int qres_gossip_need(struct step *step, struct qres_gossip_link *link,
                     struct qres_reader *in);
int qres_gossip_certificate(struct step *step, struct qres_reader *in);
/* A slot that is held since now is news for the links but `from`. */
void qres_gossip_spread(struct step *step, const struct qres_gossip_link *from,
                        uint64_t author, uint64_t round);

/* Writes a digest of what is held. */
void qres_compare_tell_digest(struct step *step, struct qres_writer *out);
/* Writes the names that a link is to hear; 1 if there was room for all. */
int qres_compare_tell_names(struct step *step, struct qres_gossip_link *link,
                            struct qres_writer *out);
/* Reads such; 0, or a result for a malformed frame. */
int qres_compare_digest(struct step *step, struct qres_gossip_link *link,
                        struct qres_reader *in);
int qres_compare_list(struct step *step, struct qres_gossip_link *link,
                      struct qres_reader *in);
int qres_compare_old(struct step *step, struct qres_gossip_link *link,
                     struct qres_reader *in);

void qres_hear_datagram(struct step *step, const struct qres_node_event *event);

/* ---- rounds, speaking, joining ------------------------------------------ */

/* The round at a time: r0 of a clock that shows it. */
static inline uint64_t qres_node_round(const struct qres_swarm_policy *policy,
                                       uint64_t now_us) {
    return now_us < policy->start_us
               ? 0
               : (now_us - policy->start_us) / policy->period_us;
}

void qres_node_advance(struct step *step);
void qres_node_refresh(struct step *step);
/* The digest that this node computed for a recent round; NULL: none. */
const uint8_t *qres_node_digest(const struct step *step, uint64_t round);

void qres_speak_plan(struct step *step);
void qres_speak_due(struct step *step);
void qres_speak_release(struct step *step, const struct qres_node_event *event);
void qres_speak_recall(struct step *step, const struct qres_node_event *event);
/* The clock went far ahead: nothing is signed before it has stayed there. */
void qres_speak_doubt(struct step *step);
/* A peer showed a slot of this node's own, of that round. */
void qres_speak_seen(struct step *step, uint64_t round);

/* An event of the join machine; returns the actions that were taken. */
unsigned qres_join_feed(struct step *step, enum qres_join_event event);
void qres_join_tend(struct step *step);
int qres_join_question(struct step *step, const struct qres_address *from,
                       struct qres_reader *in);
int qres_join_answer(struct step *step, struct qres_reader *in);
/* Looks for witnesses of the own state. */
void qres_join_judge(struct step *step);

/* ---- learning ----------------------------------------------------------- */

/* A sample of the node's stream: the mind learns it, and may want a gene. */
void qres_learn_sample(struct step *step, int64_t sample);
/* What its mind said to it: QRES_MIND_*. */
void qres_learn_events(struct step *step, unsigned events);

/*
 * Weights that the swarm merged, Q16.16, one a lag: from a state that was
 * computed here, or told by a peer when the node joined.
 */
void qres_learn_weights(struct step *step, const int32_t *weights);

/* A valid slot came in: its author gains or loses standing here. */
void qres_judge_slot(struct step *step, const struct qres_slot *slot,
                     const struct qres_certificate *author);
int qres_judge_trusts(const struct step *step, uint64_t author);
/* When an author that is not trusted is heard again, by the node's clock. */
uint64_t qres_judge_until(const struct step *step, uint64_t author);
/* A round began: ends expired distrust, and drops distrusted peers. */
void qres_judge_advance(struct step *step);
/* Learns from the words in a state that help on one's own samples. */
void qres_judge_state(struct step *step, const struct qres_state *state);
/* Weights that it has not tried: a judge takes none that could cost much. */
void qres_judge_guess(struct step *step, const int32_t *weights);
/* What this node is to say of its weights: zeros if it can't vouch for them. */
void qres_judge_own(struct step *step, int32_t weights[QRES_LAG_COUNT]);
/* Makes an update harmless to its author if the kind of sensor is unknown. */
void qres_judge_stabilise(const struct step *step,
                          struct qres_statement *statement);

/* ---- model exchange ----------------------------------------------------- */

enum exchange_state {
    EXCHANGE_NONE,
    EXCHANGE_ASKED,
    EXCHANGE_FETCHING,
    EXCHANGE_FETCHED
};

/* Of a gene, as much as a datagram takes. */
static inline size_t piece_size(const struct step *step) {
    size_t room = (size_t)step->policy->datagram - HEAD_SIZE - 1 - 8 - 3;

    return room < QRES_GENE_SIZE_MAX ? room : QRES_GENE_SIZE_MAX;
}

/* The node's own model fails: it asks until one helps, or calm returns. */
void qres_exchange_want(struct step *step);
void qres_exchange_tend(struct step *step);
/* Asks all links for a gene, for itself or for one of them. */
void qres_exchange_ask(struct step *step,
                       const struct qres_cure_request *request);
int qres_exchange_frame(struct step *step, unsigned type,
                        struct qres_gossip_link *link, struct qres_reader *in);

/* The gene that was fetched is one's own now, and offered where it is due. */
void qres_offer_pass_on(struct step *step, uint32_t cost);
int qres_offer_hear_request(struct step *step, struct qres_gossip_link *link,
                            const uint8_t *bytes);
int qres_offer_hear_fetch(struct step *step, struct qres_gossip_link *link,
                          const uint8_t *bytes);

#endif
