/*
 * host_member.h: runs a node of core/swarm with its storage and log.
 *
 * Module: swarm/member. Requires libsodium.
 */
#ifndef QRES_HOST_HOST_MEMBER_H
#define QRES_HOST_HOST_MEMBER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "qres/averager.h"
#include "qres/link.h"
#include "qres/report.h"
#include "qres/training.h"

struct fault;
struct join_file;
struct neighbours;
struct payload_store;
struct qres_committee;
struct swarm_model;

/* ==== Delivery times (member.c) =========================================== */

/* How soon what members say in a round is here. */

enum { DELIVERY_BOUNDS = 8, DELIVERY_ROUNDS = 16 };

/* Seconds since the round began. */
extern const double delivery_bounds[DELIVERY_BOUNDS];

/* Zeroed is a start. */
struct delivery {
    uint64_t within[DELIVERY_BOUNDS + 1]; /* a bound but not the one before */
    double sum_s;
    uint64_t round;                 /* the newest that was looked at */
    uint32_t held[DELIVERY_ROUNDS]; /* slots of the last rounds: round mod 16 */
};

/* ==== Member vector (member_vector.c) ===================================== */

/* The averager of a member of a vector swarm. Spec: spec/vector.md. */

struct member_vector {
    struct qres_averager *averager; /* NULL: this is not a vector swarm */
    int32_t *view;                  /* the local view of averager->model */
    int32_t *scratch;               /* a submission in fixed point */
    uint64_t submissions;           /* accepted since the member was opened */
    bool is_unsaved;   /* the model is newer than member_vector_pack() */
    uint32_t vanished; /* weights of the last one that were rounded to 0 */
    /*
     * Called after a step that produced a new global model, with a set of enum
     * qres_averager_event. It may submit. Optional.
     */
    void (*on_model)(void *context, unsigned events);
    void *context;
};

/* Convert a model's error to Q0.16 and back. NAN means unknown. */
uint16_t member_encode_error(double error);
double member_decode_error(uint16_t error);

/*
 * Submits weights, replacing any earlier submission.
 *
 *   error  in  0 or more, or NAN if unknown; 1 and above count as unknown
 *
 * Returns 0, or QRES_E_ARG or QRES_E_RANGE with the reason in `fault`. On error
 * the earlier submission stays.
 */
int member_vector_submit(struct member_vector *vector, const double *weights,
                         size_t count, double error, struct fault *fault);

/* ==== Host member ========================================================= */

/*
 * A node of a swarm with all that belongs to it. Spec: spec/protocol.md 7 to
 * 10.
 *
 * No loop, no socket, no clock and no file: a host says what happened and what
 * time it is, and hears by callbacks what the node wants. Its datagrams go by
 * a session of host/swarm/fleet, which takes member_link_config().
 */

struct member;

/* What a host does for its node. None of these calls the member. */
struct member_port {
    /* qres_link_send(), or link_udp_send() */
    void (*send)(void *context, const struct qres_address *to,
                 const uint8_t *bytes, size_t size);
    /* qres_link_drop(), or link_udp_drop() */
    void (*drop)(void *context, const struct qres_drop *peer);
    /*
     * Bytes are to be kept, and synced, before the node says them: then
     * member_stored(). They stay there until that.
     */
    void (*store)(void *context, const uint8_t *bytes, uint32_t size);
    void (*note)(void *context, const struct qres_notice *notice);
    /* Only in a committee swarm: see struct qres_committee_port. */
    void (*reconnect)(void *context, const struct qres_address *to);
    int (*is_revoked)(void *context, uint32_t number);
    void *context;
};

/* What outlives a process: member_disk.h. All of it may be missing. */
struct member_past {
    const uint8_t *spoken; /* what was stored last */
    uint32_t spoken_size;
    const uint8_t *mind; /* of member_pack_mind() */
    uint32_t mind_size;
    const uint8_t *window; /* of member_pack_window() */
    uint32_t window_size;
    uint8_t *others; /* of member_pack_others() */
    uint32_t others_size;
    const uint8_t *model; /* of member_pack_model() */
    uint32_t model_size;
};

/*
 * Makes a node of a join file that was read.
 *
 *   has_sensor  in  0: it only relays
 *
 * NULL: out of memory.
 */
struct member *member_open(const struct join_file *file,
                           const struct qres_swarm_policy *policy,
                           int has_sensor, const struct member_port *port);
/* Overwrites its keys. */
void member_close(struct member *member);

/*
 * What a node of a neighbourhood says and hears, before it is started. It stays
 * the host's, and outlives the member.
 */
void member_listen(struct member *member, struct neighbours *neighbours);

/*
 * Before it starts: nothing that it sends depends on its samples, but for what
 * member_say() gives it. It learns from them all the same (spec/privacy.md 3).
 */
void member_blur(struct member *member);
/* What such a member says from now on, [d]; NULL: nothing, it only listens. */
void member_say(struct member *member, const int32_t *release);
/*
 * What it would say of its model, and the common one, zeros if there is none;
 * [d]. 0: it has learned too little.
 */
int member_models(struct member *member, int32_t *own, int32_t *common);

/*
 * For its session. `effect`, `is_refused` and `context` are left to the host,
 * which asks member_refuses().
 */
struct qres_link_config *member_link_config(struct member *member);
int member_refuses(const struct member *member, uint64_t serial);

/*
 * Continues under a later certificate of the same node, with all of its state.
 * The host then calls qres_link_restart().
 */
void member_renew(struct member *member,
                  const struct qres_certificate *certificate);

/* Gives a started member an address for a named contact of its join file. */
void member_locate_contact(struct member *member, uint64_t now_us,
                           unsigned named, const struct qres_address *address);

/* Where a log of events and its replay find the node. */
struct member_inside {
    struct qres_node *node;
    struct qres_node_config *config;
    struct qres_node_parts *parts;
    struct qres_roster *roster;
};
struct member_inside member_inside(struct member *member);
/* Before it starts: writes its events into a log, which must outlive it. */
struct event_log;
void member_record(struct member *member, struct event_log *log);

/* ---- events, by the node's clock: microseconds since 1970 --------------- */

void member_start(struct member *member, uint64_t now_us,
                  const struct member_past *past);
/* Says goodbye. */
void member_stop(struct member *member, uint64_t now_us);
/* To be called at member_due(), which changes with every event. */
void member_tick(struct member *member, uint64_t now_us);
uint64_t member_due(const struct member *member);
/* All effects of the session but QRES_LINK_SEND. */
void member_link(struct member *member, uint64_t now_us,
                 const struct qres_link_effect *effect);
/* A reading of its sensor. */
void member_sample(struct member *member, uint64_t now_us, int64_t sample);
/* The readings to come have another unit, or some are missing. */
void member_pause(struct member *member);
/* What was to be stored is safe, or `result` says why not. */
void member_stored(struct member *member, uint64_t now_us, int result);

/* ---- what it holds ------------------------------------------------------ */

/* Its stream learner, also if that is private. Valid until member_close(). */
const struct qres_mind *member_learner(const struct member *member);
/*
 * Replaces the learner of a started member with the result of qres_mind_pack().
 * Returns 0, or the error of qres_mind_unpack() with the member unchanged.
 */
int member_restore_learner(struct member *member, const uint8_t *packed,
                           size_t size);

/* NULL: it judges nobody. */
const struct qres_reputation *member_reputation(const struct member *member);
/* With secure aggregation, the host rates the proofs and counts the windows. */
void member_rate_proof(struct member *member, uint64_t number, bool is_valid);
void member_advance_reputation(struct member *member, uint64_t window);
/* Returns how many invalid proofs a node has signed, up to 255. */
unsigned member_invalid_proofs(const struct member *member, uint64_t number);

/* Never NULL, but only a member of a vector swarm has an averager. */
struct member_vector *member_vector(struct member *member);

/* Whether member_pack_model() has something to write. */
bool member_has_unsaved_model(const struct member *member);

/*
 * Returns NULL unless this is a committee swarm. Such a member has no gossip
 * node and no reputation scores. The next function requires one.
 */
struct qres_committee *member_committee(const struct member *member);
/* Returns the set of enum qres_committee_event since the last call. */
unsigned member_take_events(struct member *member);
/*
 * A member under an exact policy requires this before it starts. Its spools are
 * in `directory`, which outlives it. Returns false if memory runs out.
 */
bool member_open_payloads(struct member *member, const char *directory);
/* Returns NULL under any other policy. */
struct payload_store *member_payloads(const struct member *member);
/* Returns false unless the datagram belongs to the transfer of a payload. */
bool member_receive_payload(struct member *member, uint64_t now_us,
                            const struct qres_link_effect *effect);
/*
 * Reads the newest result, which may be an evaluation, except for the name of
 * its swarm. Returns false if there is none. Its coefficients are valid until
 * `core` changes. Under an exact policy, they are `arrays`.
 */
bool member_read_model(const struct qres_committee *core,
                       const struct qres_swarm_policy *policy,
                       const struct qres_training *training,
                       struct qres_cell arrays, struct swarm_model *model);

const struct delivery *member_delivery(const struct member *member);

/* What it knows of a round. */
struct member_round {
    uint64_t round;
    uint32_t words;       /* slots of that round that it holds */
    const uint8_t *model; /* 8 bytes, as in a report; NULL: it made none */
    uint32_t shown;       /* members whose newest slot shows a model of then, */
    uint32_t same;        /* and of them those with the same one */
};
/* That of `back` rounds ago; 0: it knows nothing of that. */
int member_round(const struct member *member, unsigned back,
                 struct member_round *round);

/* Who spoke in the rounds that it holds, and when last. */
struct member_speaker {
    uint64_t author; /* serial of its certificate */
    uint64_t round;
};
/*
 * The next one; `*slot` is 0 for the first, and then left alone. 0: no more.
 *
 * Cost: slots that others said since its last one.
 */
int member_next_speaker(const struct member *member, uint32_t *slot,
                        struct member_speaker *speaker);

/*
 * The gene by which it predicts its sensor, and its id. Returns the size; 0:
 * there is none.
 */
size_t member_gene(struct member *member, uint8_t out[QRES_GENE_SIZE_MAX],
                   uint8_t id[QRES_BLAKE3_SIZE]);

/* Why a node has no model to share. */
enum member_trouble {
    MEMBER_WELL,
    MEMBER_EXPIRED,     /* its certificate does not hold in this epoch */
    MEMBER_NO_CONTACT,  /* it knows no address but its own, and nobody called */
    MEMBER_NO_ANSWER,   /* from its contacts */
    MEMBER_FOREIGN,     /* only members of other swarms have called */
    MEMBER_CLOCK,       /* it is not in the round of its peers: clock_us */
    MEMBER_FEW,         /* authors of the 5 that a model takes have spoken */
    MEMBER_YOUNG,       /* what was said has to spread first */
    MEMBER_UNCONFIRMED, /* it has a model that few others have shown */
    /* These values are sent in a census, where 9 is FLEET_UNWRITTEN. */
    MEMBER_REVOKED = 10, /* set by the host */
    MEMBER_BANNED,
    MEMBER_DISAGREES, /* most publishers report another model */
    MEMBER_STALLED    /* set by the host: stall_watch.h */
};

struct member_status {
    struct qres_report report;
    enum member_trouble trouble;
    int64_t clock_us;     /* by how much it is ahead of its peers */
    uint32_t authors;     /* that have spoken of late */
    uint32_t wanted;      /* readings that it takes before it speaks */
    uint8_t own_contacts; /* bits of contacts that are this node itself */
};

/* `counts`: of its session. */
void member_look(struct member *member, const struct qres_link_counts *counts,
                 struct member_status *status);

/*
 * Lists all links and returns their number. In a committee swarm, the report
 * in `status` has room only for the first ones.
 */
enum { MEMBER_LINKS_MAX = QRES_TRAINING_MEMBERS_MAX };
size_t member_links(struct member *member, const struct member_status *status,
                    struct qres_link_report links[MEMBER_LINKS_MAX]);

/* ==== Diagnoses (member_words.c) ========================================== */

/* Why a node has no common model, for people. */

enum { MEMBER_WORDS_SIZE = 240 };

/* Explains why the node has no global model; empty if it has one. */
void member_words(const struct member_status *status,
                  const struct join_file *file, char out[MEMBER_WORDS_SIZE]);
/* The same in a few words, for whoever hears of it from afar. */
const char *member_trouble_words(unsigned trouble);

/* The stable name of a trouble in the status, such as "disconnected". */
const char *member_state_name(unsigned trouble);

#endif
