/*
 * qres/swarm.h: a member of a swarm, as a function of what happens to it.
 *
 * Room: swarm (layer 4). Spec: spec/protocol.md 7 to 12.
 *
 * step(node, event) -> effects: no clock, no socket, no memory of its own.
 * Daemon, simulator, browser and firmware feed the same function.
 *
 * What the host owes a node: datagrams come from holders of certificates, one
 * address each (spec 7.3); its clock may be wrong by less than half a round and
 * set back a little. The node says (QRES_NOTE_CLOCK, QRES_NOTE_PARKED) if not.
 */
#ifndef QRES_SWARM_H
#define QRES_SWARM_H

#include "qres/join.h"
#include "qres/mind.h"
#include "qres/reputation.h"
#include "qres/singularity.h"
#include "qres/summary.h"
#include "qres/window.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Where a datagram goes: an IPv6 address (or ::ffff:IPv4) and a port. */
#define QRES_ADDRESS_SIZE 18
struct qres_address {
    uint8_t bytes[QRES_ADDRESS_SIZE];
};

#define QRES_DATAGRAM_MAX 1200
#define QRES_ACTIVE_MAX   5
#ifndef QRES_PASSIVE_MAX /* the build of one member may lower it */
#define QRES_PASSIVE_MAX 30
#endif

/* ---- events ------------------------------------------------------------- */

enum qres_node_event_kind {
    QRES_EVENT_START = 1, /* power came: bytes are what was stored last */
    QRES_EVENT_TICK,      /* the time that was asked for has come */
    QRES_EVENT_SAMPLE,    /* of the node's sensor */
    QRES_EVENT_DATAGRAM,  /* from, bytes */
    QRES_EVENT_STORED,    /* bytes are safe, or result says why not */
    QRES_EVENT_FOUND,     /* from: a peer that the host found, as by mDNS */
    QRES_EVENT_GONE,      /* from: a peer that cannot be reached any more */
    QRES_EVENT_STOP,      /* says goodbye; nothing until the next START */
    QRES_EVENT_LEARNED    /* in the place of SAMPLE, if no tick was due: the
                             host gave it to the mind, which returned `size` */
};

struct qres_node_event {
    uint8_t kind;
    int32_t result;           /* STORED */
    uint64_t now_us;          /* by the node's own clock; all events */
    struct qres_address from; /* DATAGRAM: of the peer, whom the link knows */
    const uint8_t *bytes;     /* DATAGRAM, START, STORED */
    uint32_t size;            /* of bytes */
    int64_t sample;           /* SAMPLE */
    uint64_t peer; /* DATAGRAM: serial of its certificate; 0: not known, and
                       no peer is dropped */
};

/* ---- effects ------------------------------------------------------------ */

#define QRES_SENDS_MAX     16
#define QRES_STORED_MAX(d) (16 + QRES_SLOT_SIZE_MAX(d))

enum qres_note {                       /* for logs, metrics and checkers */
                 QRES_NOTE_SPOKE = 1,  /* value: round */
                 QRES_NOTE_STATE = 2,  /* a state was computed; value: round */
                 QRES_NOTE_JOINED = 4, /* it became SYNCED */
                 QRES_NOTE_BAN = 8, /* an author was proved to say two things */
                 QRES_NOTE_GENE = 16,      /* a gene was installed */
                 QRES_NOTE_REGIME = 32,    /* the regime changed */
                 QRES_NOTE_SINGULAR = 64,  /* nothing left to learn */
                 QRES_NOTE_CURED = 128,    /* a gene of a peer helped */
                 QRES_NOTE_STILL = 256,    /* qres_mind_is_still has changed */
                 QRES_NOTE_CLOCK = 512,    /* a clock is rounds off */
                 QRES_NOTE_PARKED = 1024,  /* the own clock was far ahead for a
                                             moment: start the node again */
                 QRES_NOTE_ADDRESS = 2048, /* peers told the own address */
                 QRES_NOTE_FEW = 4096,     /* too few members for a model */
                 QRES_NOTE_HASTY = 8192    /* too few rounds to ripen: members
                                              will differ at this loss */
};

/*
 * A note with its values; what a kind of note does not have is 0.
 *
 *   SPOKE, SINGULAR         round
 *   STATE, JOINED           round; value: authors that were merged
 *   BAN                     author; round in which it said two things
 *   GENE                    value: enum qres_gene_kind
 *   CURED                   author, peer: whose gene it was
 *   REGIME, STILL           value: enum qres_regime; 1: it is still
 *   CLOCK                   author, peer: whose clock; the own serial if it is
 *                           the node's. offset_us: by how much it is ahead of
 *                           the others, below 0 behind, to within a round
 *   PARKED                  round that it waits for; offset_us: until then
 *   ADDRESS                 peer: the own address, as others see it
 *   FEW                     value: members that there are, below 5
 *   HASTY                   value: the ripening that a policy would need
 */
struct qres_notice {
    uint32_t note; /* enum qres_note */
    uint32_t value;
    uint64_t author; /* a serial */
    uint64_t round;
    int64_t offset_us;
    struct qres_address peer;
    uint8_t reserved[6];
};

#define QRES_NOTICES_MAX 8 /* a step; if there are more, the last one counts */

struct qres_send {
    struct qres_address to;
    uint16_t size;
    uint8_t bytes[QRES_DATAGRAM_MAX];
};

enum qres_drop_reason {
    QRES_DROP_BANNED = 1, /* it was proved to say two things */
    QRES_DROP_FORGED,     /* it sent a slot that no honest member hands on */
    QRES_DROP_DISTRUSTED  /* what it says does harm here */
};

/*
 * A peer that the host is to hear no more, until a stated time or the next
 * start of the node; what this step sends to it still goes.
 */
struct qres_drop {
    uint64_t serial;
    struct qres_address peer;
    uint8_t reason; /* enum qres_drop_reason */
    uint8_t reserved[5];
    uint64_t until_us; /* by the node's clock; 0: until it starts again */
};

#define QRES_DROPS_MAX QRES_ACTIVE_MAX

/* What a step wants done; the caller's memory, written anew by each step. */
struct qres_effects {
    uint32_t notes; /* of enum qres_note */
    uint32_t send_count;
    uint64_t timer_us;   /* TICK me then, by my clock */
    uint32_t store_size; /* 0: nothing to store; else answer with STORED:
                            qres/journal.h */
    uint8_t store[QRES_STORED_MAX(QRES_DIMENSION_MAX)];
    struct qres_send sends[QRES_SENDS_MAX];
    uint32_t notice_count;
    uint32_t drop_count;
    struct qres_notice notices[QRES_NOTICES_MAX];
    struct qres_drop drops[QRES_DROPS_MAX];
};

/* ---- the node ----------------------------------------------------------- */

/* As many as a datagram can need. What is left over comes again. */
#define QRES_CHECKS_MAX 16

/* Certificates that a node knows; only checked ones are put in. */
struct qres_directory {
    /* NULL if unknown. Valid until the next call. */
    const struct qres_certificate *(*find)(void *context, uint64_t serial);
    /* May forget others, or refuse when full. */
    void (*put)(void *context, const struct qres_certificate *certificate);
    void *context;
};

struct qres_node_config {
    struct qres_swarm_policy policy;
    struct qres_certificate certificate; /* its own */
    struct qres_address address;         /* where others reach it; zeros: they
                                            tell */
    struct qres_address contacts[4];     /* where to begin */
    uint8_t contact_count;
    uint8_t fixed;   /* 1: links to its contacts only, as radio allows */
    uint8_t silent;  /* 1: hears and never says anything (control runs) */
    uint8_t checks;  /* signatures that a step verifies at most, 2 or more; 0:
                       QRES_CHECKS_MAX */
    uint8_t relays;  /* 1: hands on what others say, and has nothing to say
                       itself; holds from the next round on */
    uint8_t passive; /* peers that it remembers at most, besides those it has
                        links to; 0: QRES_PASSIVE_MAX */
};

/*
 * A datagram that comes in pieces, where links carry less than 500 bytes. A
 * node has use for as many as reach it while a piece may be late: with too few
 * none gets whole, and peers say everything again.
 */
struct qres_assembly {
    struct qres_address from;
    uint8_t id;
    uint8_t total; /* pieces; 0: not in use */
    uint16_t have; /* bits of pieces that came */
    uint16_t last; /* bytes of the last piece */
    uint64_t begun_us;
    uint8_t bytes[QRES_ASSEMBLY_SIZE];
};

/* ---- cures -------------------------------------------------------------- */

#define QRES_CURE_OFFERS 8  /* heard at a time */
#define QRES_CURE_TRIES  16 /* questions for missing pieces without an answer */

/* What a node asks for, was offered, fetches, and offers itself. */
struct qres_cures {
    uint64_t errand_us; /* before it no other node's request is passed on */
    struct qres_cure_request request;
    struct qres_cure_offer offers[QRES_CURE_OFFERS];
    uint32_t standings[QRES_CURE_OFFERS];
    struct qres_address peers[QRES_CURE_OFFERS];
    struct qres_address from;     /* of the gene that is fetched */
    uint8_t id[QRES_BLAKE3_SIZE]; /* its name */
    uint32_t missing;             /* bits of pieces */
    uint16_t size;
    uint8_t chosen; /* index of its offer */
    uint8_t tries;
    uint8_t state; /* enum exchange_state */
    uint8_t wanted;
    uint8_t offer_count;
    uint8_t patience;   /* questions in a row without an offer */
    uint8_t is_carried; /* 1: the gene below is another's, never tried here */
    uint8_t reserved;
    uint16_t gene_size; /* of the own gene that was offered last */
    struct qres_cure_offer own;
    uint8_t gene[QRES_GENE_SIZE_MAX];
    uint8_t fetched[QRES_GENE_SIZE_MAX];
};

/* What a step works on; nodes that take turns may share it. */
struct qres_node_work {
    struct qres_state state;
    struct qres_statement statement;
    struct qres_summary summary;
    struct qres_certificate certificate;
    uint8_t message[320]; /* that is signed */
};

/*
 * What a node thinks of others. Zeroed is a start; all of it outlives one. If
 * its own sensor was ill, it may have taken honest members for liars. That ends
 * by itself (qres_reputation_advance), and at once if the host zeroes this and
 * stops and starts the node.
 */
struct qres_judge {
    struct qres_reputation reputation;
    struct qres_measure measure; /* scratch */
};

/*
 * In a vector swarm, parts.model has one more value after the d of a shard: the
 * error in bits 0 to 15, the scale in bits 16 to 20, and this flag.
 */
#define QRES_SHARD_SCALE_SHIFT 16
#define QRES_SHARD_IS_SHORT    (1 << 24)

/* What belongs to a node besides its own struct; the same at every step. */
struct qres_node_parts {
    const struct qres_node_config *config;
    struct qres_signer signer;
    struct qres_directory directory;
    struct qres_window *window;  /* qres_window_size(policy) bytes */
    struct qres_mind *mind;      /* of its stream; NULL: it learns elsewhere */
    struct qres_mind_desk *desk; /* scratch of minds, with a mind only */
    struct qres_cures *cures;    /* with a mind only */
    const int32_t *model;        /* without a mind: d values, Q16.16; in a
                                    vector swarm set by qres/averager.h */
    uint16_t model_error;        /* and its relative error, Q0.16 */
    struct qres_node_work *work; /* scratch, free between two steps */
    struct qres_assembly *assemblies; /* for small datagrams, or NULL */
    uint8_t assembly_count;
    struct qres_judge *judge; /* with a mind only, or NULL */
    int32_t *merged; /* d values: the newest merged model, Q16.16; or NULL */
    uint32_t window_size; /* of a small one, qres_window_small_size() or more;
                             0: it is none */
};

#define QRES_LACKING_MAX 8

/* A peer that a node speaks with. Fields belong to core/swarm. */
struct qres_gossip_link {
    struct qres_address peer;
    uint8_t state;     /* enum link_state */
    uint8_t flags;     /* enum link_flag */
    uint8_t sent;      /* sequence number of the next datagram */
    uint8_t heard;     /* of the newest one that came */
    uint8_t loss_in;   /* share of its datagrams that get lost, Q0.8 */
    uint8_t loss_out;  /* of ours, as it says */
    uint8_t fruitless; /* answers in a row that brought nothing new */
    uint8_t stubborn;  /* the same, of answers to what should be settled */
    uint8_t regime;    /* of its stream */
    uint8_t prune;     /* 1: it pushed what was known; to be told */
    uint16_t came;     /* which of the last 16 came */
    uint8_t reserved[2];
    uint64_t guest_us;  /* until then its place is safe; 0: it had links */
    uint64_t heard_us;  /* when it was heard last */
    uint64_t due_us;    /* when it is to be told something */
    uint64_t resend_us; /* when what it did not confirm goes again */
    uint32_t standing;  /* of its offers: qres/cure.h */
    uint32_t shown;     /* the state it showed last, 0: none */
    /* Authors it lacks certificates of; ~author: that one went ahead alone. */
    uint64_t needed[QRES_LACKING_MAX];
    uint64_t lists; /* rounds (mod 64) it wants to hear the names of */
    int32_t ahead;  /* its round minus ours, by the last digest */
    uint8_t told;   /* 1: the host knows that its clock is off */
    uint8_t reserved_too[3];
    uint64_t serial; /* of its certificate; 0: not known */
};

/* An author whose certificate is missing, or was a moment ago. */
struct qres_lacking {
    uint64_t author;
    uint8_t link;   /* that showed a slot */
    uint8_t wanted; /* 1: not asked for yet */
    uint8_t came;   /* 1: it is here; others will lack it too */
    uint8_t reserved[5];
};

#define QRES_DIGESTS     16
#define QRES_DROPPED_MAX 16 /* peers that are not asked again */

/* Plain memory without pointers: a byte copy is a snapshot. */
struct qres_node {
    struct qres_gossip_link links[QRES_ACTIVE_MAX];
    struct qres_address passive[QRES_PASSIVE_MAX];
    struct qres_lacking lacking[QRES_LACKING_MAX];
    uint64_t lacking_us; /* until when it counts as lacking certificates */
    struct qres_rng rng;
    struct qres_join join;
    struct qres_singularity singularity;
    uint64_t round;       /* r0, by its clock */
    uint64_t quiet_until; /* the first round in which it may speak */
    uint64_t idle_us;     /* when it next greets a link without news */
    uint64_t speak_us;    /* when it speaks in this round; 0: it does not */
    uint64_t begun;       /* r0 when power came */
    uint64_t nonce;       /* of its question for the state */
    uint64_t asked_us;    /* between two questions: doubles */
    uint64_t ask_us;      /* when it asks again */
    uint64_t cure_us;     /* when it may ask for a cure again */
    uint64_t tend_us;     /* when it looks after its links again */
    uint64_t mix_us;      /* when one of them gives way to another peer */
    uint64_t spoken;      /* the newest round it spoke in, plus 1 */
    uint8_t digests[QRES_DIGESTS][8]; /* of its states: round mod 16 */
    uint32_t refused;                 /* invalid slots that came */
    uint16_t computed; /* which of them there are: bit 0 is of `round` */
    uint16_t authors;  /* merged in the newest state */
    uint8_t stale;     /* 1: the state must be computed anew */
    uint8_t renewed;   /* round in which a link was asked to push again */
    uint8_t sought;    /* peers in a row that had no room */
    uint8_t mixed;     /* how often a link gave way */
    uint8_t passive_count;
    uint8_t rotation;      /* the link that is greeted next */
    uint8_t regime;        /* of its stream, as it tells its peers */
    uint8_t fragment;      /* name of the next datagram in pieces */
    uint8_t lost;          /* 1: the host knows that the own clock is off, */
    uint8_t parked;        /* or that it went back by rounds */
    uint8_t dropped_count; /* in a ring, mod 2 QRES_DROPPED_MAX behind it */
    uint8_t stopped;       /* 1: until the next START */
    uint8_t votes;         /* of peers, for its own address */
    uint8_t few;           /* 1: the host knows that there are too few */
    struct qres_address address; /* as peers see it */
    struct qres_address dropped[QRES_DROPPED_MAX];
    uint8_t hasty; /* rounds in a row that were too lossy for the policy */
    uint8_t reserved[5];
};

QRES_API void qres_node_init(struct qres_node *node,
                             const struct qres_node_parts *parts,
                             uint64_t seed);

/* One event, start to end; bounded work, at most QRES_SENDS_MAX datagrams. */
QRES_API void qres_node_step(struct qres_node *node,
                             const struct qres_node_parts *parts,
                             const struct qres_node_event *event,
                             struct qres_effects *effects);

/*
 * The state of the newest round, of what is held now. Returns 1 if there is
 * a model in it.
 */
QRES_API int qres_node_state(const struct qres_node *node,
                             const struct qres_node_parts *parts,
                             struct qres_state *state);

#ifdef __cplusplus
}
#endif

#endif
