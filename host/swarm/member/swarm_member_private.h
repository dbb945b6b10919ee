/*
 * swarm_member_private.h: declarations that only this module uses.
 *
 * Module: swarm/member.
 */
#ifndef QRES_HOST_SWARM_MEMBER_PRIVATE_H
#define QRES_HOST_SWARM_MEMBER_PRIVATE_H

#include "event_log.h"
#include "internal/committee_masks.h"
#include "neighbouring.h"
#include "qres/committee.h"
#include "qres/neighbourhood.h"
#include "qres/roster.h"
#include "swarm_crypto.h"

struct output;
struct zip_archive;

/* ==== Member vector (member_vector.c) ===================================== */

/*
 * Allocates a zeroed `vector`; does nothing for other kinds of swarm. Returns
 * false if memory runs out. Close it in either case.
 */
bool member_vector_open(struct member_vector *vector,
                        const struct qres_swarm_policy *policy);
void member_vector_close(struct member_vector *vector);

/*
 * Call after every step of the node. With a new global model, this updates
 * `reputation` and the local view. Returns a set of enum qres_averager_event.
 */
unsigned member_vector_update(struct member_vector *vector,
                              const struct qres_node *node,
                              const struct qres_node_parts *parts,
                              uint32_t store_size,
                              struct qres_reputation *reputation);

enum {
    MEMBER_VECTOR_PACKED_MAX =
        QRES_AVERAGER_SAVED_SIZE(2 * QRES_LENGTH_MAX, QRES_AUTHORS_MAX)
};

/*
 * Writes the global model and the local view. Returns their size, or 0 if they
 * have not changed since the last call.
 */
size_t member_vector_pack(struct member_vector *vector,
                          uint8_t out[MEMBER_VECTOR_PACKED_MAX]);

/* Restores them. Anything else is ignored, like a missing file. */
void member_vector_unpack(struct member_vector *vector, const uint8_t *in,
                          size_t size);

/* ==== Neighbourhood (neighbouring.c) ====================================== */

/* The words of a round: [d], for struct qres_node_parts. */
void neighbours_speak(const struct neighbours *neighbours, uint64_t round,
                      int32_t *model);
/* To be called behind each step of the node; judges once in a round. */
void neighbours_listen(struct neighbours *neighbours,
                       struct qres_window *window);

/* ---- kept for the next start: spec/store.md 7 --------------------------- */

/* Returns the size, at most NEIGHBOURS_PACKED_MAX. */
enum { NEIGHBOURS_PACKED_MAX = 1 << 15 };
size_t neighbours_pack(struct neighbours *neighbours, uint8_t *out);
/* QRES_E_DATA: not of this neighbourhood; nothing has changed then. */
QRES_MUST_CHECK int neighbours_unpack(struct neighbours *neighbours,
                                      uint8_t *in, size_t size);

/* ==== Host member ========================================================= */

/* ---- what it holds ------------------------------------------------------ */

/* Returns the size; 0: there is nothing to keep yet. */
size_t member_pack_mind(const struct member *member,
                        uint8_t out[QRES_MIND_PACKED_MAX]);
/*
 * MEMBER_WINDOW_MAX bytes hold the window of 64 members with the longest
 * vector. Only the part that a window fills is ever touched.
 */
enum { MEMBER_WINDOW_MAX = 8 << 20 };
size_t member_pack_window(const struct member *member, uint8_t *out,
                          size_t room);

/* What it thinks of the others: spec/store.md 7 and 8. */
enum { MEMBER_OTHERS_MAX = NEIGHBOURS_PACKED_MAX };
size_t member_pack_others(const struct member *member,
                          uint8_t out[MEMBER_OTHERS_MAX]);

/* Writes the global model. Returns its size, or 0 if it has not changed. */
enum { MEMBER_MODEL_MAX = 21 * QRES_TRAINING_COEFFICIENTS_MAX };
/* `out` has member_disk_slot_size() bytes. */
size_t member_pack_model(struct member *member, uint8_t *out);

/* ==== Event record (event_record.c) ======================================= */

enum event_record_kind {
    EVENT_RECORD_NODE = 1, /* whose events follow */
    EVENT_RECORD_BEGIN,    /* the node is made anew */
    EVENT_RECORD_MEMORY,   /* it goes on from here, as it lies in memory */
    EVENT_RECORD_EVENT,
    EVENT_RECORD_EFFECTS, /* of the event above */
    EVENT_RECORD_LEARNER  /* the host replaced the stream learner */
};

struct event_record {
    uint8_t kind;
    const uint8_t *body;
    size_t size;
};

/* ---- a log -------------------------------------------------------------- */

/* Whether bytes begin as a log does. */
int event_reader_knows(const uint8_t *bytes, size_t size);

/*
 * The next record. Returns 0, or with the reader where it was
 *   QRES_E_END       there is none: the log ends here
 *   QRES_E_VERSION   what follows is of a later version
 *   QRES_E_CHECKSUM  what follows is damaged, or cut
 */
int event_reader_next(struct event_reader *reader, struct event_record *record);

/* Goes on at the next mark behind a fault. Returns 0 if there is none. */
int event_reader_skip(struct event_reader *reader);

void event_mark(uint8_t out[EVENT_MARK_SIZE]);
/* What stands above the body of a record; returns its size. */
size_t event_head(enum event_record_kind kind, size_t size,
                  uint8_t out[EVENT_HEAD_MAX]);

/* ---- bodies: those that read return 0 or QRES_E_DATA --------------------- */

enum event_node_flag {
    EVENT_HAS_SENSOR = 1,
    EVENT_IS_TOLD = 2,        /* it has no mind: its host says what it speaks */
    EVENT_LIMITS_REQUESTS = 4 /* absent from logs up to release 0.5 */
};

size_t event_node_pack(const struct event_node *node,
                       uint8_t out[EVENT_NODE_MAX]);
int event_node_read(struct event_node *node, const struct event_record *record);

struct event_begin {
    uint64_t now_us;
    uint64_t seed;      /* of the node */
    uint64_t mind_seed; /* 0: the mind goes on as it is */
    const uint8_t *mind;
    size_t mind_size;
    const uint8_t *others; /* what it thinks of them */
    size_t others_size;
    const uint8_t *window;
    size_t window_size;
};

enum { EVENT_BEGIN_HEAD = 32 }; /* then mind, others and window */

void event_begin_pack(const struct event_begin *begin,
                      uint8_t out[EVENT_BEGIN_HEAD]);
int event_begin_read(struct event_begin *begin,
                     const struct event_record *record);

/* Values in parts.model: a shard is followed by its error, scale and form. */
static inline uint16_t
event_model_count(const struct qres_swarm_policy *policy) {
    return (uint16_t)(policy->dimension + (qres_policy_length(policy) != 0));
}

/* All of an event but the bytes it carries, which follow. */
size_t event_event_pack(const struct qres_node_event *event,
                        const struct event_setting *setting, uint64_t before_us,
                        uint8_t out[EVENT_EVENT_MAX]);
/* `setting` has the dimension of the swarm, and its model stays unless told. */
int event_event_read(struct qres_node_event *event,
                     struct event_setting *setting, uint64_t before_us,
                     const struct event_record *record);

size_t event_effects_pack(const struct event_effects *effects,
                          uint8_t out[EVENT_EFFECTS_MAX]);
int event_effects_read(struct event_effects *effects,
                       const struct event_record *record);

/* ==== Event tap (event_tap.c) ============================================= */

/* The signer for the node's parts; `tap` must outlive them. */
struct qres_signer event_tap_signer(struct event_tap *tap,
                                    const struct qres_signer *signer);

/* Around qres_node_handle(). */
void event_tap_open(struct event_tap *tap, struct qres_outlet *outlet);
/* Returns 0 if the step did nothing but wait. */
int event_tap_close(struct event_tap *tap, const struct qres_node *node,
                    const struct qres_node_parts *parts,
                    const struct qres_outlet *outlet);

/* ==== Event log (event_log.c) ============================================= */

/* ---- for member.c; a log that is NULL takes nothing ---------------------- */

/* Returns the signer for the parts of this node. */
struct qres_signer event_log_attach(struct event_log *log,
                                    const struct member_inside *inside);
/* The node was made anew; `past` as in member_start(), or NULL. */
void event_log_begin(struct event_log *log, uint64_t now_us, uint64_t seed,
                     const struct member_past *past);
/* The mind was told that samples are missing. */
/* The certificate has changed; a running node continues from a snapshot. */
void event_log_renew(struct event_log *log,
                     const struct qres_certificate *certificate);
void event_log_pause(struct event_log *log);
/* The stream learner was replaced with this packed one. */
void event_log_learner(struct event_log *log, const uint8_t *packed,
                       size_t size);
/* Around qres_node_handle(). */
void event_log_event(struct event_log *log, const struct qres_node_event *event,
                     struct qres_outlet *outlet);
void event_log_effects(struct event_log *log, const struct qres_outlet *outlet);

/* ==== Event memory (event_log.c) ========================================== */

/*
 * A node as it lies in memory, to go on from there. Spec: spec/event_log.md 3.
 */

enum { EVENT_MEMORY_PARTS = 11 };

struct event_memory {
    struct {
        void *bytes;
        size_t size;
    } parts[EVENT_MEMORY_PARTS];
};

/* Where a node has its state. */
struct event_memory event_memory_of(const struct member_inside *inside);

/*
 * Puts back what was written. Returns 0, or QRES_E_VERSION with the node
 * untouched: another build, or a processor that keeps it otherwise.
 */
int event_memory_restore(const struct event_memory *memory, const uint8_t *in,
                         size_t size);

/* ==== Member committee (member_committee.c) =============================== */

/*
 * The part of a member that runs qres/committee.h. private. Spec:
 * spec/committee.md. In a committee swarm, the functions of "Host member" in
 * host_member.h call these instead of the gossip node.
 */

/* The spare entries hold replaced nodes. */
enum { COMMITTEE_PEERS = QRES_TRAINING_MEMBERS_MAX + 16 };

/* The last datagram of the committee protocol from a peer. */
struct peer_activity {
    uint64_t serial; /* the entry of the link may have changed hands since */
    uint32_t step;   /* by this member's clock */
    int64_t ahead;   /* steps by which the peer's number was higher */
};

struct member_committee {
    struct qres_committee *core; /* in `memory` */
    struct qres_committee_config config;
    struct payload_store *payloads; /* only under an exact policy */
    struct link_committee_tables tables;
    struct qres_link_peer peers[COMMITTEE_PEERS];
    struct peer_activity activity[COMMITTEE_PEERS]; /* of each of `peers` */
    uint32_t next_vote; /* the newest value that is to be stored */
    uint8_t record[GROUP_RECORD_SIZE]; /* the same, with masked groups */
    bool has_record;
    unsigned events;                   /* for member_take_events() */
    struct qres_committee_model model; /* the newest; no contributors: none */
    bool has_new_vote;                 /* from the current event */
    bool is_unsaved;
    uint64_t memory[];
};

/* Requires the member's keys. Returns false if memory runs out. */
bool member_committee_open(struct member *member,
                           const struct qres_training *training);
void member_committee_start(struct member *member, uint64_t now_us,
                            const struct member_past *past);
void member_committee_tick(struct member *member, uint64_t now_us);
void member_committee_link(struct member *member, uint64_t now_us,
                           const struct qres_link_effect *effect);
void member_committee_stored(struct member *member, int result);
uint64_t member_committee_due(const struct member *member);
size_t member_committee_save(struct member *member, uint8_t *out);
void member_committee_close(struct member *member);
/* Lists up to `limit` recent peers, and returns their number. */
size_t member_committee_links(struct member *member,
                              struct qres_link_report *links, size_t limit);
void member_committee_report(struct member *member, struct qres_report *report);
int member_committee_round(const struct member *member, unsigned back,
                           struct member_round *round);
int member_committee_next_speaker(const struct member *member, uint32_t *slot,
                                  struct member_speaker *speaker);

/* ==== Member state ======================================================== */

/* The memory of a member; private to this module. */

#define SAMPLES_LEAST 64u /* before its weights are worth publishing */

enum {
    PEERS = 64,   /* that have keys: 5 links, and who asks for one */
    GONE = 16,    /* addresses out of reach that the node is to be told */
    DROPPED = 16, /* peers that are heard no more */
    PIECES = 16   /* datagrams in pieces that are under way, or lost */
};

struct member {
    struct member_port port;
    struct node_keys keys;
    struct qres_node node;
    struct qres_node_config config;
    struct qres_node_parts parts;
    struct qres_node_work work;
    struct qres_mind mind;
    struct qres_mind_desk desk;
    struct qres_cures cures;
    struct qres_judge judge;
    uint8_t invalid_proofs[QRES_REPUTATION_MAX]; /* by entry of its scores */
    struct neighbours *neighbours; /* in the place of a mind; or NULL */
    struct member_vector vector;
    struct member_committee *committee; /* replaces `node`; or NULL */
    struct qres_roster roster;
    struct event_log *log; /* or NULL */
    struct qres_link_config link;
    struct qres_link_peer peers[PEERS];
    struct link_tables link_tables;
    int32_t merged[QRES_DIMENSION_MAX];
    int32_t model[QRES_DIMENSION_MAX]; /* the words of neighbours */
    struct delivery delivery;
    struct qres_address gone[GONE];
    struct qres_drop dropped[DROPPED]; /* a ring */
    uint64_t foreign;                  /* datagrams, while it had links */
    uint64_t now_us;                   /* of the last event */
    uint64_t due_us;
    uint32_t gone_count;
    uint32_t dropped_count;
    uint32_t samples; /* up to SAMPLES_LEAST */
    uint32_t spoken_size;
    uint32_t storing; /* bytes that are on their way to the disk */
    uint8_t has_sensor;
    /* Of config.contacts, where named ones follow the config.contact_count. */
    uint8_t contact_count;
    uint8_t own_contacts; /* bits of contacts that are its own addresses */
    uint8_t is_parked;    /* 1: it has to begin anew */
    uint32_t learned;     /* samples, also of replaced learners; saturating */
    uint8_t is_blurred;   /* its mind is its own, and the node has none */
    uint8_t spoken[QRES_STORED_MAX(QRES_DIMENSION_MAX)];
    uint8_t stored[QRES_STORED_MAX(QRES_DIMENSION_MAX)];
    uint8_t store[QRES_STORED_MAX(QRES_DIMENSION_MAX)];
    uint8_t datagram[QRES_DATAGRAM_MAX];
    struct qres_notice notices[QRES_NOTICES_MAX];
    struct qres_drop drops[QRES_DROPS_MAX];
};

/* ==== Neighbouring parts ================================================== */

/* What is between neighbouring.c and neighbouring_pack.c. */

enum { MEANS = 256, COLUMNS_MOST = QRES_NEIGHBOURS_MAX * JOIN_COLUMNS };

/* Readings of an hour. */
struct mean {
    uint64_t hour; /* since round 0, plus 1; 0: free */
    int64_t sum;   /* above the middle, in millionths */
    int64_t count;
};

/* What was said of a place and column. */
struct told {
    uint8_t state;   /* enum qres_sensor_state, or 0: nothing that lasts */
    int32_t off;     /* mean of own - expected, in 1/64 of a word's unit */
    int64_t since_s; /* of that state */
};

struct neighbours {
    const struct join_file *file;
    struct neighbours_port port;
    struct qres_swarm_policy policy;
    uint64_t hour_us;
    uint64_t heard;                        /* the round that was judged last */
    uint64_t authors[QRES_NEIGHBOURS_MAX]; /* of places; 0: nobody spoke */
    struct told told[COLUMNS_MOST];        /* [columns][places] */
    bool is_gone[QRES_NEIGHBOURS_MAX];     /* all columns, that was told */
    struct mean means[JOIN_COLUMNS][MEANS];
    struct qres_neighbourhood *hood;
};

/* ==== Reputation pack (reputation_pack.c) ================================= */

/* What a member thinks of others, as bytes. Spec: spec/store.md 7.1. */

enum {
    REPUTATION_AUTHOR_SIZE = 11,
    REPUTATION_PACKED_MAX =
        8 + (REPUTATION_AUTHOR_SIZE + 1) * QRES_REPUTATION_MAX
};

/*
 * `invalid` counts the invalid proofs of each entry. Returns the size, or 0 if
 * there are no entries.
 */
size_t reputation_pack(const struct qres_reputation *reputation,
                       const uint8_t invalid[QRES_REPUTATION_MAX],
                       uint8_t out[REPUTATION_PACKED_MAX]);
/* QRES_E_DATA: it is none; the outputs are then unchanged. */
QRES_MUST_CHECK int reputation_unpack(struct qres_reputation *reputation,
                                      uint8_t invalid[QRES_REPUTATION_MAX],
                                      const uint8_t *in, size_t size);

/* ==== ZIP archive (zip_archive.c) ========================================= */

/*
 * Unpacks all members into an empty archive and verifies their checksums.
 * Supports stored and deflated members, and ZIP64. Call zip_archive_free() even
 * after an error.
 */
int zip_archive_read(struct zip_archive *archive, const uint8_t *data,
                     size_t size, struct fault *fault);

/* Writes the members uncompressed to an empty output, up to 4 GiB in all. */
int zip_archive_write(const struct zip_archive *archive, struct output *out,
                      struct fault *fault);

void zip_archive_free(struct zip_archive *archive);

#endif
