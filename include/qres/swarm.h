/*
 * qres/swarm.h: a swarm node, as a state machine from events to effects.
 *
 * Module: swarm (layer 4). Spec: spec/protocol.md 7 to 12.
 *
 * A node has no clock, socket or memory of its own. The recorder, simulator,
 * browser and firmware all drive it through the same step function.
 * qres/trust.h defines updates and the policy, whose dimension is d.
 *
 * The host must deliver datagrams only from certificate holders, with one
 * address each (spec/protocol.md 7.3). Its clock may be wrong by less than half
 * a round, and may step back slightly. The node reports larger errors with
 * QRES_NOTE_CLOCK and QRES_NOTE_PARKED.
 *
 * No function allocates. Threads must not share a node or its parts.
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

/* The size of an address in bytes. */
#define QRES_ADDRESS_SIZE 18
/* An IPv6 address (or ::ffff:IPv4) and a port. */
struct qres_address {
    uint8_t bytes[QRES_ADDRESS_SIZE];
};

#define QRES_DATAGRAM_MAX 1200 /* bytes */
#define QRES_ACTIVE_MAX   5    /* links per node */
#ifndef QRES_PASSIVE_MAX /* known peers without a link; a build may lower it */
#define QRES_PASSIVE_MAX 30
#endif

/* ---- events ------------------------------------------------------------- */

/*
 * The inputs of a node. If no tick is due, the host may call qres_mind_push
 * itself and send LEARNED instead of SAMPLE.
 */
enum qres_node_event_kind {
    QRES_EVENT_START = 1, /* power-on; `bytes` is the data last stored */
    QRES_EVENT_TICK,      /* the requested time, timer_us, has come */
    QRES_EVENT_SAMPLE,    /* `sample` is from the node's sensor */
    QRES_EVENT_DATAGRAM,  /* `bytes` arrived from `from` */
    QRES_EVENT_STORED,    /* `bytes` is durable, or `result` is the error */
    QRES_EVENT_FOUND,     /* the host discovered `from`, e.g. by mDNS */
    QRES_EVENT_GONE,      /* `from` is no longer reachable */
    QRES_EVENT_STOP,      /* notifies peers; idle until the next START */
    QRES_EVENT_LEARNED    /* `size` is the result of qres_mind_push */
};

/*
 * An event. Each field lists the kinds that use it. If `peer` is 0, the sender
 * is unknown and is never dropped.
 */
struct qres_node_event {
    uint8_t kind;             /* enum qres_node_event_kind */
    int32_t result;           /* STORED */
    uint64_t now_us;          /* by the node's own clock; all events */
    struct qres_address from; /* DATAGRAM, FOUND, GONE: the peer */
    const uint8_t *bytes;     /* DATAGRAM, START, STORED */
    uint32_t size;            /* of `bytes`; also LEARNED */
    int64_t sample;           /* SAMPLE */
    uint64_t peer;            /* DATAGRAM: serial of the sender's certificate */
};

/* ---- effects ------------------------------------------------------------ */

/* The most datagrams to send, and bytes to store, per step. */
#define QRES_SENDS_MAX     16
#define QRES_STORED_MAX(d) (16 + QRES_SLOT_SIZE_MAX(d))

/* Notifications for logs, metrics and checkers, as flags. */
enum qres_note {
    QRES_NOTE_SPOKE = 1,     /* the node published an update */
    QRES_NOTE_STATE = 2,     /* it computed a global model */
    QRES_NOTE_JOINED = 4,    /* it became SYNCED */
    QRES_NOTE_BAN = 8,       /* an author was proven to equivocate */
    QRES_NOTE_GENE = 16,     /* a gene was installed */
    QRES_NOTE_REGIME = 32,   /* the regime changed */
    QRES_NOTE_SINGULAR = 64, /* the model has converged */
    QRES_NOTE_CURED = 128,   /* a peer's gene improved prediction */
    QRES_NOTE_STILL = 256,   /* qres_mind_is_still has changed */
    QRES_NOTE_CLOCK = 512,   /* a clock is wrong by whole rounds */
    /* Its clock was briefly far ahead; restart the node. */
    QRES_NOTE_PARKED = 1024,
    QRES_NOTE_ADDRESS = 2048, /* peers reported its address */
    QRES_NOTE_FEW = 4096,     /* too few members for a model */
    QRES_NOTE_HASTY = 8192    /* ripening is too short for the loss */
};

/*
 * A notification with its details. `round` defaults to the node's current
 * round, and other unused fields are 0.
 *
 *   SPOKE, SINGULAR  round
 *   STATE, JOINED    round; value: the number of authors aggregated
 *   BAN              author; round: when it equivocated
 *   GENE             value: enum qres_gene_kind
 *   CURED            author, peer: the source of the gene
 *   REGIME           value: enum qres_regime
 *   STILL            value: 1 if the sensor is stuck
 *   CLOCK            author, peer: the clock's owner, which may be this node;
 *                    offset_us: its lead over the others, to within a round,
 *                    negative if it lags
 *   PARKED           round: the round awaited; offset_us: the time until then
 *   ADDRESS          peer: this node's address as others see it
 *   FEW              value: the number of members, below 5
 *   HASTY            value: the policy.ripening required for members to agree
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

#define QRES_NOTICES_MAX 8 /* per step; excess notices overwrite the last */

/* A datagram of `size` bytes to send. */
struct qres_send {
    struct qres_address to;
    uint16_t size;
    uint8_t bytes[QRES_DATAGRAM_MAX];
};

/* The reason for dropping a peer. */
enum qres_drop_reason {
    QRES_DROP_BANNED = 1, /* it was proven to equivocate */
    QRES_DROP_FORGED,     /* it sent an update that no honest node forwards */
    QRES_DROP_DISTRUSTED  /* its updates are harmful on local samples */
};

/*
 * A peer whose datagrams the host must ignore until `until_us` or the node's
 * next start. This step's datagrams to it must still be sent.
 */
struct qres_drop {
    uint64_t serial;
    struct qres_address peer;
    uint8_t reason; /* enum qres_drop_reason */
    uint8_t reserved[5];
    uint64_t until_us; /* by the node's clock; 0: until it starts again */
};

#define QRES_DROPS_MAX QRES_ACTIVE_MAX /* per step */

/*
 * The actions that a step requests of the host. The caller owns the struct, and
 * each step overwrites it. If `store_size` is not 0, make `store` durable (see
 * qres/journal.h), then send QRES_EVENT_STORED.
 */
struct qres_effects {
    uint32_t notes; /* a set of enum qres_note */
    uint32_t send_count;
    uint64_t timer_us;   /* when to send the next TICK, by the node's clock */
    uint32_t store_size; /* bytes in `store` */
    uint8_t store[QRES_STORED_MAX(QRES_DIMENSION_MAX)];
    struct qres_send sends[QRES_SENDS_MAX];
    uint32_t notice_count;
    uint32_t drop_count;
    struct qres_notice notices[QRES_NOTICES_MAX];
    struct qres_drop drops[QRES_DROPS_MAX];
};

/* ---- the node ----------------------------------------------------------- */

/*
 * Signature checks per step, enough for any datagram. Peers resend data that a
 * lower limit skips.
 */
#define QRES_CHECKS_MAX 16

/* Callbacks for a cache of verified certificates; see qres/roster.h. */
struct qres_directory {
    /* Returns a certificate, valid until the next call, or NULL if unknown. */
    const struct qres_certificate *(*find)(void *context, uint64_t serial);
    /* Adds a certificate. A full cache may evict another or ignore it. */
    void (*put)(void *context, const struct qres_certificate *certificate);
    void *context;
};

/* Settings for a node. */
struct qres_node_config {
    struct qres_swarm_policy policy;
    struct qres_certificate certificate; /* the node's own */
    struct qres_address address;     /* its public address; zeros: ask peers */
    struct qres_address contacts[4]; /* the peers to connect to first */
    uint8_t contact_count;
    uint8_t fixed;   /* 1: links only to its contacts, as in a radio network */
    uint8_t silent;  /* 1: only listens, for control runs */
    uint8_t checks;  /* signature checks per step, >= 2; 0: QRES_CHECKS_MAX */
    uint8_t relays;  /* 1: from the next round, forwards but does not publish */
    uint8_t passive; /* limit on known unlinked peers; 0: QRES_PASSIVE_MAX */
};

/*
 * A reassembly buffer, for links that carry fewer than 500 bytes. A node needs
 * one for each datagram that can arrive while a fragment is delayed. With too
 * few, none is completed and peers resend everything.
 */
struct qres_assembly {
    struct qres_address from;
    uint8_t id;
    uint8_t total; /* fragments; 0: not in use */
    uint16_t have; /* one bit per fragment received */
    uint16_t last; /* bytes of the last fragment */
    uint64_t begun_us;
    uint8_t bytes[QRES_ASSEMBLY_SIZE];
};

/* ---- gene transfer ------------------------------------------------------- */

#define QRES_CURE_OFFERS 8  /* offers held at a time */
#define QRES_CURE_TRIES  16 /* unanswered requests for missing fragments */

/*
 * The state of a node's gene transfers (qres/cure.h). The fields are private.
 */
struct qres_cures {
    uint64_t errand_us; /* no peer's request is forwarded before this time */
    struct qres_cure_request request;
    struct qres_cure_offer offers[QRES_CURE_OFFERS];
    uint32_t standings[QRES_CURE_OFFERS];
    struct qres_address peers[QRES_CURE_OFFERS];
    struct qres_address from;     /* source of the gene being fetched */
    uint8_t id[QRES_BLAKE3_SIZE]; /* that gene's id */
    uint32_t missing;             /* one bit per missing fragment */
    uint16_t size;
    uint8_t chosen; /* index of its offer */
    uint8_t tries;
    uint8_t state; /* enum exchange_state */
    uint8_t wanted;
    uint8_t offer_count;
    uint8_t patience;   /* consecutive requests without an offer */
    uint8_t is_carried; /* 1: `gene` is a peer's, and untested here */
    uint8_t reserved;
    uint16_t gene_size; /* of the gene that this node last offered */
    struct qres_cure_offer own;
    uint8_t gene[QRES_GENE_SIZE_MAX];
    uint8_t fetched[QRES_GENE_SIZE_MAX];
};

/* Scratch memory for a step. The nodes of one thread may share it. */
struct qres_node_work {
    struct qres_state state;
    struct qres_statement statement;
    struct qres_summary summary;
    struct qres_certificate certificate;
    uint8_t message[320]; /* a message to sign or verify */
};

/*
 * A node's evaluation of its peers. Zero it initially; it persists across
 * QRES_EVENT_START.
 *
 * A node whose own sensor was faulty may distrust honest members. That expires
 * (qres_reputation_advance). To end it at once, zero this struct, then stop and
 * start the node.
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

/*
 * A node's configuration, callbacks and memory, which the caller owns. Pass the
 * same parts to every step. In a vector swarm, qres/averager.h sets `model`.
 */
struct qres_node_parts {
    const struct qres_node_config *config;
    struct qres_signer signer;
    struct qres_directory directory;
    struct qres_window *window;  /* qres_window_size(policy) bytes */
    struct qres_mind *mind;      /* stream learner; NULL: publish `model` */
    struct qres_mind_desk *desk; /* scratch; only with `mind` */
    struct qres_cures *cures;    /* only with `mind` */
    const int32_t *model;        /* [d] Q16.16; only without `mind` */
    uint16_t model_error;        /* relative error of `model`, Q0.16 */
    struct qres_node_work *work; /* scratch, free between steps */
    struct qres_assembly *assemblies; /* for small datagrams, or NULL */
    uint8_t assembly_count;
    struct qres_judge *judge; /* only with `mind`; may be NULL */
    int32_t *merged; /* [d] receives the global model, Q16.16; may be NULL */
    /*
     * 0, or a small window's size in bytes: at least qres_window_small_size().
     */
    uint32_t window_size;
};

#define QRES_LACKING_MAX 8 /* missing certificates that are tracked */

/* A link to a peer. The fields are private. */
struct qres_gossip_link {
    struct qres_address peer;
    uint8_t state;     /* enum link_state */
    uint8_t flags;     /* enum link_flag */
    uint8_t sent;      /* sequence number of the next datagram */
    uint8_t heard;     /* newest sequence number received */
    uint8_t loss_in;   /* incoming loss rate, Q0.8 */
    uint8_t loss_out;  /* outgoing loss rate, as the peer reports it */
    uint8_t fruitless; /* consecutive replies with nothing new */
    uint8_t stubborn;  /* the same, for rounds that should be final */
    uint8_t regime;    /* of the peer's stream */
    uint8_t prune;     /* 1: notify the peer that it pushed a duplicate */
    uint16_t came;     /* which of the last 16 datagrams arrived */
    uint8_t reserved[2];
    uint64_t guest_us;  /* not evicted until then; 0: the peer had links */
    uint64_t heard_us;  /* when its last datagram arrived */
    uint64_t due_us;    /* when the next message to it is due */
    uint64_t resend_us; /* when unacknowledged data is resent */
    uint32_t standing;  /* of its offers: qres/cure.h */
    uint32_t shown;     /* its last reported model digest; 0: none */
    /*
     * Authors whose certificates the peer lacks; ~author if the certificate was
     * sent ahead on its own.
     */
    uint64_t needed[QRES_LACKING_MAX];
    uint64_t lists; /* rounds (mod 64) whose update ids it requested */
    int32_t ahead;  /* its round minus ours, by the last digest */
    uint8_t told;   /* 1: its clock error was reported to the host */
    uint8_t reserved_too[3];
    uint64_t serial; /* of its certificate; 0: not known */
};

/* An author whose certificate is, or recently was, missing. */
struct qres_lacking {
    uint64_t author;
    uint8_t link;   /* the link that delivered its update */
    uint8_t wanted; /* 1: not yet requested */
    uint8_t came;   /* 1: received; other peers will lack it too */
    uint8_t reserved[5];
};

#define QRES_DIGESTS     16 /* rounds whose model digests are kept */
#define QRES_DROPPED_MAX 16 /* dropped peers that are not contacted again */

/*
 * A node. It has no pointers, so a byte copy is a snapshot. Read its status
 * with qres/report.h.
 */
struct qres_node {
    struct qres_gossip_link links[QRES_ACTIVE_MAX];
    struct qres_address passive[QRES_PASSIVE_MAX];
    struct qres_lacking lacking[QRES_LACKING_MAX];
    uint64_t lacking_us; /* certificates count as missing until then */
    struct qres_rng rng;
    struct qres_join join;
    struct qres_singularity singularity;
    uint64_t round;       /* the current round, r0, by its clock */
    uint64_t quiet_until; /* the first round in which it may publish */
    uint64_t idle_us;     /* time of the next keep-alive */
    uint64_t speak_us; /* when it publishes in this round; UINT64_MAX: never */
    uint64_t begun;    /* the round at power-on */
    uint64_t nonce;    /* of its request for the global model */
    uint64_t asked_us; /* interval between such requests; doubles */
    uint64_t ask_us;   /* time of the next request */
    uint64_t cure_us;  /* earliest time of the next gene request */
    uint64_t tend_us;  /* time of the next link maintenance */
    uint64_t mix_us;   /* when a link is next replaced */
    uint64_t spoken;   /* 1 + the last round in which it published */
    uint8_t digests[QRES_DIGESTS][8]; /* of global models, by round mod 16 */
    uint32_t refused;                 /* invalid updates received */
    uint16_t computed; /* which digests exist; bit 0 is for `round` */
    uint16_t authors;  /* contributors to the newest global model */
    uint8_t stale;     /* 1: the global model must be recomputed */
    uint8_t renewed;   /* round in which a link was asked to push again */
    uint8_t sought;    /* consecutive peers that had no free link */
    uint8_t mixed;     /* the number of links replaced */
    uint8_t passive_count;
    uint8_t rotation;      /* the link that gets the next keep-alive */
    uint8_t regime;        /* of its stream, as reported to peers */
    uint8_t fragment;      /* id of the next fragmented datagram */
    uint8_t lost;          /* 1: its own clock error was reported to the host */
    uint8_t parked;        /* 1: a clock step back by rounds was reported */
    uint8_t dropped_count; /* ring position, below 2 * QRES_DROPPED_MAX */
    uint8_t stopped;       /* 1: until the next START */
    uint8_t votes;         /* of peers, for its own address */
    uint8_t few;           /* 1: QRES_NOTE_FEW was reported */
    struct qres_address address; /* as peers see it */
    struct qres_address dropped[QRES_DROPPED_MAX];
    uint8_t hasty; /* consecutive rounds too lossy for the policy */
    uint8_t reserved[5];
};

/*
 * Initialises a node and parts->window. `seed` and the node's serial determine
 * its random choices. Send QRES_EVENT_START as the first event.
 */
QRES_API void qres_node_init(struct qres_node *node,
                             const struct qres_node_parts *parts,
                             uint64_t seed);

/*
 * Processes one event completely and overwrites `effects`. The work is bounded,
 * and produces at most QRES_SENDS_MAX datagrams.
 */
QRES_API void qres_node_step(struct qres_node *node,
                             const struct qres_node_parts *parts,
                             const struct qres_node_event *event,
                             struct qres_effects *effects);

/*
 * Computes the global model of the current round from the node's window.
 * Returns 1 if `state` contains a model, or else 0.
 */
QRES_API int qres_node_state(const struct qres_node *node,
                             const struct qres_node_parts *parts,
                             struct qres_state *state);

#ifdef __cplusplus
}
#endif

#endif
