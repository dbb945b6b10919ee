/*
 * swarm_member.h: runs a swarm node with its storage and its event log.
 *
 * Module: swarm/member. The node itself is in core/swarm. The module also has
 * the model's weights as files and as first estimates. Requires libsodium.
 */
#ifndef QRES_HOST_SWARM_MEMBER_H
#define QRES_HOST_SWARM_MEMBER_H

#include <stdbool.h>

#include "analysis_training.h"
#include "base_collections.h"
#include "base_io.h"
#include "qres/averager.h"
#include "qres/committee.h"
#include "qres/journal.h"
#include "qres/link.h"
#include "qres/mind.h"
#include "qres/neighbourhood.h"
#include "qres/outlet.h"
#include "qres/projection.h"
#include "qres/report.h"
#include "qres/summary.h"
#include "qres/window.h"
#include "swarm_crypto.h"
#include "swarm_fleet.h"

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

/* ==== Neighbourhood (neighbouring.c) ====================================== */

/*
 * What a member tells its neighbourhood, and what that knows. Spec:
 * spec/protocol.md 14.
 *
 * Readings become means of an hour by their own times, and the words of the
 * next round. What the words of all places say comes back as events, and as an
 * hour of all places once it does not change any more.
 */

struct neighbours;

#define NEIGHBOURS_ALL UINT32_MAX /* columns of a place */

/* A sensor is not as it was: suspect, still, missing, or well again. */
struct neighbour_event {
    uint64_t author; /* serial of who speaks for the place */
    uint64_t before; /* who did, if it was replaced; else 0 */
    uint32_t column; /* or NEIGHBOURS_ALL */
    uint8_t state;   /* enum qres_sensor_state */
    uint8_t was;     /* of an event that is over; else 0 */
    bool is_anew;    /* suspect for so long that it is known anew */
    int64_t since_s; /* when it began, which is before it was noticed */
    double off;      /* mean of own - expected of late */
    double expected; /* by the others, now; NaN: nothing */
    double bound;    /* 19 of 20 readings were within it */
};

enum neighbour_status {
    NEIGHBOUR_UNKNOWN,
    NEIGHBOUR_ESTIMATED, /* by the others; never a word of its own */
    NEIGHBOUR_EXACT,     /* the mean of what its sensor read */
    NEIGHBOUR_FROZEN,    /* that, but it stood still, */
    NEIGHBOUR_SUSPECT    /* or left what is usual between it and others */
};

struct neighbour_value {
    double value; /* NaN: unknown */
    double bound; /* of an estimate; else 0 */
    uint8_t status;
};

/* What a host hears. None of these calls the member. */
struct neighbours_port {
    void (*event)(void *context, const struct neighbour_event *event);
    /* Hours in order, each once; those in which nobody spoke are left out. */
    void (*hour)(void *context, int64_t time_s,
                 const struct neighbour_value *values); /* [places][columns] */
    void *context;
};

/* NULL: out of memory. `file` is one of a neighbourhood, and outlives it. */
struct neighbours *neighbours_open(const struct join_file *file,
                                   const struct qres_swarm_policy *policy,
                                   const struct neighbours_port *port);
void neighbours_close(struct neighbours *neighbours);

/*
 * A reading of a column, in units of 10^-decimals, 0..6, by its own time.
 * False: words do not reach that far.
 */
bool neighbours_read(struct neighbours *neighbours, uint32_t column,
                     int64_t time_s, int64_t reading, uint32_t decimals);

/* ---- what it knows ------------------------------------------------------ */

struct neighbour_view {
    uint64_t author; /* who speaks for the place; 0: nobody did yet */
    uint8_t state;   /* enum qres_sensor_state */
    double value;    /* its last word; NaN: none */
    double expected;
    double bound;
    int64_t since_s; /* of a state that is not well; else 0 */
};

uint32_t neighbours_places(const struct neighbours *neighbours);
/* Hours until there are verdicts, for who is heard the longest. */
uint32_t neighbours_wait(const struct neighbours *neighbours);
void neighbours_look(const struct neighbours *neighbours, uint32_t place,
                     uint32_t column, struct neighbour_view *view);
/* Digits behind the point that a mean of a column has. */
int neighbours_decimals(const struct join_column *column);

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

/* What outlives a process: "Member disk". All of it may be missing. */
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
    MEMBER_DISAGREES /* most publishers report another model */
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

/* ==== Event record (event_record.c) ======================================= */

/* The records of an event log, as bytes. Spec: spec/event_log.md. */

enum {
    EVENT_MARK_SIZE = 6,
    EVENT_HEAD_MAX = 11, /* bytes of a record above its body */
    EVENT_EVENT_MAX = 64 + 10 * QRES_DIMENSION_MAX, /* of an event, without
                                                       what it carries */
    EVENT_SIGNATURES_MAX = 8,                       /* of a step */
    EVENT_EFFECTS_MAX = 32 + EVENT_SIGNATURES_MAX * (4 + QRES_SIGNATURE_SIZE),
    EVENT_NODE_MAX = JOIN_FILE_SIZE_MAX
};

/* ---- a log -------------------------------------------------------------- */

struct event_reader {
    const uint8_t *bytes;
    size_t size;
    size_t position; /* of the next record */
};

/* ---- bodies: those that read return 0 or QRES_E_DATA --------------------- */

/* A join file without its secret. */
struct event_node {
    struct join_file file;
    uint8_t flags; /* enum event_node_flag */
};

/* How the node was set when the event came. */
enum event_flag { EVENT_RELAYS = 16, EVENT_PAUSED = 32, EVENT_TOLD = 64 };

struct event_setting {
    unsigned flags;                        /* enum event_flag */
    uint16_t dimension;                    /* event_model_count() */
    int32_t model[QRES_DIMENSION_MAX + 1]; /* with EVENT_TOLD: parts.model */
};

/* What a step did. */
struct event_effects {
    uint32_t sent;    /* CRC-32C of its datagrams, with their addresses */
    uint32_t wanted;  /* and of all else that it wants of its host */
    uint16_t authors; /* of a state that it computed; 0: none */
    uint8_t signature_count;
    uint8_t digest[8]; /* of that state */
    struct {
        uint32_t message; /* CRC-32C of what was signed */
        uint8_t signature[QRES_SIGNATURE_SIZE];
    } signatures[EVENT_SIGNATURES_MAX];
};

/* ==== Event tap (event_tap.c) ============================================= */

/*
 * Sums up what a step of a node does. Spec: spec/event_log.md 4.
 *
 * A daemon that records and a replay listen to a step in the same way.
 */

struct event_tap {
    struct event_effects effects; /* of the step that was last */
    /* Where its datagrams go, as its outlet said; NULL: nowhere. */
    void (*send)(void *context, const struct qres_address *to,
                 const uint8_t *bytes, size_t size);
    void *context;
    struct qres_signer signer; /* the node's own */
};

/* ==== Event log (event_log.c) ============================================= */

/*
 * Writes down what happens to a node, so that it can be replayed. Spec:
 * spec/event_log.md.
 *
 * An event is in the file before the node handles it: what brings a process
 * down is there as well. Secret keys are not.
 */

struct event_log;

/*
 * Opens or goes on with a log that its owner alone can read.
 *
 *   size  in  bytes that it may take on the disk. When it has half of them, it
 *             becomes PATH.1 in the place of an older one, and PATH begins
 *             anew. Eight times what the node has in memory is the least
 *
 * NULL: it cannot be, which `fault` says.
 */
struct event_log *event_log_open(const char *path, uint64_t size,
                                 const struct join_file *file, int has_sensor,
                                 struct fault *fault);
void event_log_close(struct event_log *log);

/* Whether the disk has not taken what came last; it is tried again. */
int event_log_is_failing(const struct event_log *log);

/* ==== Event replay (event_replay.c) ======================================= */

/*
 * Does again what a node did, from its log of events. Spec: spec/event_log.md.
 *
 * Signatures that the node made are taken from the log; those of others are
 * verified, for which public keys are enough.
 */

/* What a look at the log brought. */
enum event_look {
    EVENT_LOOK_END,    /* there is no more */
    EVENT_LOOK_NODE,   /* the events of a node follow: `node` */
    EVENT_LOOK_EVENT,  /* it is there, to be handled: `event` */
    EVENT_LOOK_FAULT,  /* bytes from `position` on were left out: `reason` */
    EVENT_LOOK_MISSING /* there is no memory */
};

/* Where a replay and the log differ; bits. */
enum event_difference {
    EVENT_OTHER_STATE = 1,  /* the model of the round */
    EVENT_OTHER_SIGNED = 2, /* what it signs */
    EVENT_OTHER_SENT = 4,   /* datagrams */
    EVENT_OTHER_WANTED = 8  /* the time it waits for, what it stores or notes */
};

struct event_replay {
    struct event_reader reader;
    struct event_tap tap;
    struct member *member; /* NULL: its events were not found yet */
    struct member_inside inside;
    struct event_node node;
    struct qres_node_event event; /* that is next, or was last */
    struct event_effects wanted;  /* of it, by the log */
    uint64_t last_us;
    size_t position;    /* where in the log the last look began */
    const char *reason; /* of a fault */
    uint8_t is_trusted; /* set it behind open: memory is taken up as it is.
                           Wrong bytes there can do anything */
    uint8_t has_begun;  /* its state is known */
    uint8_t goes_on;    /* its events began in another file */
    uint8_t is_last;    /* the log ends with this event: its effects may be
                           missing */
    uint8_t has_effects;
    struct event_setting setting;
    /* What it did with the event, for who looks on. */
    struct qres_outlet outlet;
    uint8_t datagram[QRES_DATAGRAM_MAX]; /* the last one */
    uint8_t store[QRES_STORED_MAX(QRES_DIMENSION_MAX)];
    struct qres_notice notices[QRES_NOTICES_MAX];
    struct qres_drop drops[QRES_DROPS_MAX];
};

/* `bytes` must outlive it. Zeroed, it may be closed. */
void event_replay_open(struct event_replay *replay, const uint8_t *bytes,
                       size_t size);
void event_replay_close(struct event_replay *replay);

/* Looks for the next event, and prepares the node for it. */
enum event_look event_replay_look(struct event_replay *replay);
/* Handles the event; 0, or the differences: enum event_difference. */
unsigned event_replay_handle(struct event_replay *replay);

/* ==== Member disk (member_disk.c) ========================================= */

/*
 * What a node has to know after its next start, in a folder. Spec:
 * spec/store.md 3 and 6.
 */

struct member_disk {
    uint64_t saves; /* the clock of the stores, so that none defers a save */
    struct store_folder spoken_files;
    struct store_folder mind_files;
    struct store_folder window_files;
    struct store_folder others_files;
    struct store_folder model_files;
    struct qres_journal spoken;
    struct qres_store mind;
    struct qres_store window;
    struct qres_store others;
    struct qres_store model; /* opened by member_disk_open_model() */
    uint8_t *bytes;          /* of member_disk_past(), and to be saved */
    uint32_t mind_size;
    uint32_t window_size;
    uint32_t others_size;
    uint32_t model_size; /* taken and not saved yet */
    bool has_model_store;
};

/*
 * Opens or makes a folder, which no other process may have. What is damaged is
 * as if it had never been: peers give the window back, and what was said last
 * is not needed to be silent for two rounds.
 */
int member_disk_open(struct member_disk *disk, const char *folder,
                     struct fault *fault);
/* Adds the store for the global model of a vector swarm. */
int member_disk_open_model(struct member_disk *disk, const char *folder,
                           struct fault *fault);
void member_disk_close(struct member_disk *disk);

/* What was kept; valid until something else is. */
void member_disk_past(struct member_disk *disk, struct member_past *past);

/* The slot that was signed last is safe when this returns 0. */
QRES_MUST_CHECK int member_disk_speak(struct member_disk *disk,
                                      const uint8_t *bytes, uint32_t size);

/* Takes what a member holds, to be saved by another thread. */
void member_disk_take(struct member_disk *disk, const struct member *member);
QRES_MUST_CHECK int member_disk_save(struct member_disk *disk);

/* The same for a new global model of a vector swarm, if there is one. */
void member_disk_take_model(struct member_disk *disk, struct member *member);
QRES_MUST_CHECK int member_disk_save_model(struct member_disk *disk);

/* ==== Member renewals (member_renewals.c) ================================= */

/*
 * Renewed certificates and bans in a member's directory. Spec:
 * spec/certificates.md 3 and 5.
 */

/* Results as for certificate_file_read(). */
QRES_MUST_CHECK int member_renewals_read(const char *directory,
                                         struct certificate_file *file);
/*
 * Adds verified certificates to those that are stored. What root creates gets
 * the owner of the directory.
 */
QRES_MUST_CHECK int member_renewals_store(const char *directory,
                                          const struct certificate_file *added,
                                          struct fault *fault);

/* Reads what member_certificate_store() wrote. */
QRES_MUST_CHECK int member_certificate_read(const char *directory,
                                            struct certificate_file *file);
/* Stores the certificate of the join file, for an authority that lacks it. */
QRES_MUST_CHECK int
member_certificate_store(const char *directory,
                         const struct qres_certificate *certificate,
                         struct fault *fault);

/* Records durably that a serial has equivocated. */
QRES_MUST_CHECK int member_ban_store(const char *directory, uint64_t serial,
                                     struct fault *fault);
/* True if a ban is recorded for this serial. */
bool member_is_banned(const char *directory, uint64_t serial);
/* True if one is recorded for an earlier certificate of the same node. */
bool member_is_banned_before(const char *directory, uint64_t serial);

/* ==== Member search (member_search.c) ===================================== */

/*
 * Finds the members that a revocation applies to. Spec: spec/link.md 10. A
 * member's directory is STATE/swarm/ID-SERIAL, where ID is the start of its
 * swarm's identifier. Its file `policy` holds the signed policy, and with it
 * the authority's key.
 */

enum { MEMBER_DIRECTORY_SIZE = 40 };

void member_directory_name(const struct qres_swarm_policy *policy,
                           uint64_t serial, char name[MEMBER_DIRECTORY_SIZE]);

/* Stores the policy in a member's directory, unless it is there already. */
QRES_MUST_CHECK int member_policy_store(const char *directory,
                                        const uint8_t policy[QRES_POLICY_SIZE],
                                        struct fault *fault);

/* False if the stored policy is missing or invalid. */
bool member_policy_read(const char *directory,
                        struct qres_swarm_policy *policy);

/* Numbers of members in a state directory. */
struct member_search {
    unsigned matching; /* of the swarm that issued the revocation */
    unsigned unknown;  /* whose authority cannot be determined */
    unsigned foreign;  /* of other swarms */
    bool is_running;   /* one that is not foreign */
    uint8_t authority[QRES_KEY_SIZE]; /* of the matching ones */
};

/*
 * Members that last ran with release 0.3 have no `policy`. For them, join files
 * in `hints` (a directory) and in `state` decide. Writes nothing. Returns 0,
 * also if `state` does not exist, or QRES_E_IO with `fault`.
 */
QRES_MUST_CHECK int
member_search(struct member_search *search, const char *state,
              const uint8_t revocation[QRES_REVOCATION_SIZE], const char *hints,
              struct fault *fault);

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

/* ==== First estimate (first_estimate.c) =================================== */

/*
 * Sends a joining node an approximate global model. Spec:
 * spec/first_estimate.md.
 *
 * The module has no socket and no clock and does not allocate. The host passes
 * in datagrams and the time of a monotonic clock.
 */

enum {
    FIRST_ESTIMATE_REQUEST = 0x84,
    FIRST_ESTIMATE_PAGE = 0x85,
    FIRST_ESTIMATE_ID_SIZE = 8, /* prefix of a gene's id or a model's digest */
    FIRST_ESTIMATE_REQUEST_SIZE = 10,
    FIRST_ESTIMATE_HEADER_SIZE = 27, /* of a page */
    FIRST_ESTIMATE_RETRY_MS = 500,
    FIRST_ESTIMATE_RETRIES = 10, /* before the interval starts to double */
    /* A node sends BUDGET bytes per WINDOW_MS to each of CLIENTS peers. */
    FIRST_ESTIMATE_BUDGET = 32768,
    FIRST_ESTIMATE_WINDOW_MS = 10000,
    FIRST_ESTIMATE_CLIENTS = 8
};

#define FIRST_ESTIMATE_NEVER UINT64_MAX

struct first_estimate_peer {
    uint64_t serial; /* of its certificate, not 0 */
    struct qres_address address;
};

/* What the host provides. None of these may call the module. */
struct first_estimate_port {
    void (*send)(void *context, const struct qres_address *to,
                 const uint8_t *bytes, size_t size);
    /* Lists the peers of the open links and returns their number. */
    unsigned (*links)(void *context,
                      struct first_estimate_peer out[QRES_ACTIVE_MAX]);
    /* The verified global model and its weights; NULL if there is none. */
    const struct qres_global_model *(*model)(void *context,
                                             const int32_t **weights);
    void *context;
};

struct first_estimate_config {
    const struct qres_swarm_policy *policy; /* of a vector swarm */
    /* Its inputs are bottleneck_block_width() of the policy's length. */
    struct qres_bottleneck gene;
    uint8_t gene_id[FIRST_ESTIMATE_ID_SIZE];
    uint64_t retry_max_ms; /* longest interval between two requests */
    struct first_estimate_port port;
};

/* An estimate. All of it is the unverified claim of one peer. */
struct first_estimate_model {
    uint64_t peer; /* serial */
    uint64_t step;
    uint8_t digest[FIRST_ESTIMATE_ID_SIZE]; /* only tells models apart */
    uint8_t members;
    int32_t weights[QRES_LENGTH_MAX]; /* Q16.16 */
};

/* The host may read `bytes`; the other fields are private. */
struct first_estimate {
    uint64_t bytes; /* of the node's requests and of the pages it accepted */

    struct first_estimate_config config;
    struct first_estimate_model model;
    uint64_t due_ms;                 /* of the next request */
    uint64_t asked[QRES_ACTIVE_MAX]; /* recent recipients of requests, a ring */
    uint64_t request_count;          /* for first pages */
    struct qres_address source;      /* of the pages so far */
    unsigned next_page;
    unsigned retries; /* of that page, unless it is the first */
    bool is_complete;
    uint64_t window_ms; /* when the window of the rate limit began */
    struct {
        uint64_t serial;
        size_t bytes;
    } clients[FIRST_ESTIMATE_CLIENTS];
};

enum first_estimate_result {
    FIRST_ESTIMATE_FOREIGN, /* the datagram belongs to another protocol */
    FIRST_ESTIMATE_HANDLED,
    FIRST_ESTIMATE_COMPLETE, /* it completed the estimate */
    FIRST_ESTIMATE_REJECTED  /* it completed one above the norm limit */
};

/* Copies `config`. The policy and the gene's body must outlive `estimate`. */
void first_estimate_init(struct first_estimate *estimate,
                         const struct first_estimate_config *config);

/*
 * Sends a request if one is due. Returns the time of the next call, or
 * FIRST_ESTIMATE_NEVER if the node needs no estimate or has no open link. Also
 * call it after a datagram, which may have opened a link.
 */
uint64_t first_estimate_tick(struct first_estimate *estimate, uint64_t now_ms);

/* Handles a datagram from an authenticated peer. */
enum first_estimate_result
first_estimate_receive(struct first_estimate *estimate, uint64_t now_ms,
                       const struct first_estimate_peer *from,
                       const uint8_t *bytes, size_t size);

/* NULL until the estimate is complete, and once there is a verified model. */
const struct first_estimate_model *
first_estimate_get(const struct first_estimate *estimate);

/* Whether the node has neither an estimate nor a verified model. */
bool first_estimate_is_needed(const struct first_estimate *estimate);

/* ==== ZIP archive (zip_archive.c) ========================================= */

/* Reads and writes the ZIP container of .npz files. */

struct zip_member {
    char *name;
    uint8_t *bytes;
    size_t size;
};

ARRAY_STRUCT(zip_archive, struct zip_member);

/* ==== Model file (model_file.c) =========================================== */

/*
 * The weights of a model in an .npz file. Spec: spec/projection.md.
 *
 * Functions that can fail return 0, or an error code with the reason in
 * `fault`.
 */

#define MODEL_DIGEST_SIZE 32

struct model_array;

struct model_file {
    struct zip_archive archive;       /* all arrays, as in the file */
    ARRAY(struct model_array) arrays; /* in canonical order */
    size_t shared;                    /* arrays, which precede the local ones */
    uint32_t weights;                 /* in the shared arrays; at least 1 */
};

/* Reads a file, or standard input for "-". On error the model is empty. */
int model_file_read(struct model_file *model, const char *path,
                    struct fault *fault);
int model_file_parse(struct model_file *model, const uint8_t *data, size_t size,
                     struct fault *fault);
void model_file_free(struct model_file *model);

void model_file_digest(const struct model_file *model,
                       uint8_t digest[MODEL_DIGEST_SIZE]);

/*
 * Checks that the shared arrays have the names, shapes and types of those in
 * `initial`. The next two functions require this of their models.
 */
int model_file_match(const struct model_file *model,
                     const struct model_file *initial, struct fault *fault);

/* Computes the K coefficients of the change from `base` to `model`. */
int model_file_project(const struct model_file *model,
                       const struct model_file *base,
                       const struct qres_training *training, int32_t *change,
                       struct fault *fault);

/* Sets the shared arrays to the global model. `model` may be `initial`. */
int model_file_rebuild(struct model_file *model,
                       const struct model_file *initial,
                       const struct qres_training *training,
                       const int32_t *coefficients, struct fault *fault);

/* Writes all arrays in the order and layout in which they were read. */
int model_file_write(const struct model_file *model, struct output *out,
                     struct fault *fault);

#endif
