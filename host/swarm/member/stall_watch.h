/*
 * stall_watch.h: finds out why a committee member waits, and whether the wait
 * is a stall.
 *
 * Module: swarm/member.
 *
 * The watch only observes. It sends nothing and changes no decision of the
 * member, and it judges each peer by that peer's own datagrams.
 */
#ifndef QRES_HOST_STALL_WATCH_H
#define QRES_HOST_STALL_WATCH_H

#include <stdbool.h>

#include "internal/committee_progress.h"

enum {
    STALL_TEXT_SIZE = 320,
    STALL_PEERS_MAX = QRES_TRAINING_MEMBERS_MAX,
    STALL_MEMORY_STEPS = 10 /* in addition to one rotation of the seats */
};

/* The first one that applies is reported. */
enum stall_cause {
    STALL_NONE,
    /* Faults of this member, whether or not a change waits. */
    STALL_EARLY_CLOCK, /* it precedes the creation of the swarm */
    STALL_OWN_CLOCK,
    STALL_FUTURE_MODEL,
    STALL_FUTURE_VOTE,
    STALL_SCRIPT_FAILED,
    STALL_DOWNLOAD,
    /* Reasons why a change waits. */
    STALL_MASKING,
    STALL_UNREACHABLE,
    STALL_PEER_CLOCK,
    STALL_TRAINING,
    /* Reasons why the member's masked group does not count, gravest first. */
    STALL_REPLACED, /* another node holds its position */
    STALL_MATE_REVOKED,
    STALL_MATE_SILENT,
    STALL_MATE_IDLE,
    STALL_MATE_LATE,
    STALL_MATE_TRAINING,
    STALL_MATE_UPLOAD,
    STALL_GROUP_FAULT,
    STALL_MATE_ABSTAINS,
    STALL_ZERO_CHANGE,
    STALL_GROUP_REPEATED,
    STALL_MATE_WITHHOLDS, /* it offered a change, and uploaded an abstention */
    /* Further reasons why a change waits. */
    STALL_FEW_CHANGES, /* the others abstain (spec/committee.md 8.2) */
    STALL_NOT_SUBMITTING,
    STALL_HANDOVER,
    STALL_NO_RESULT,
    /* Reasons why the swarm lacks this member's changes. */
    STALL_LEFT_OUT, /* they do not arrive */
    STALL_LATE      /* its trainer hangs, or is too slow */
};

/* Node numbers, ascending. */
struct stall_nodes {
    uint32_t count;
    uint32_t numbers[STALL_PEERS_MAX];
};

/* Who keeps a masked group from training. */
struct stall_blame {
    enum stall_cause cause;
    struct stall_nodes members; /* valid unless the cause is STALL_NONE */
};

struct stall_diagnosis {
    enum stall_cause cause;
    struct stall_nodes members; /* that the cause refers to */
    struct stall_nodes silent;  /* seat holders that do not respond */
    struct committee_download download;
    enum committee_handover handover;
    uint32_t present;  /* aggregators or changes, of the quorum */
    int64_t ahead_us;  /* of the wrong clock, the model or the vote */
    bool is_ambiguous; /* ahead_us is known modulo 65536 steps */
    bool is_late;      /* `members` are training beyond their deadline */
    bool is_blocking;  /* other members wait for this one's trainer */
};

/* Bounds on a peer's clock minus the member's. */
struct stall_clock {
    int64_t low_us;
    int64_t high_us;
    uint64_t first_us; /* the first and last proof of a difference; or 0 */
    uint64_t last_us;
    bool is_ambiguous;
};

enum stall_work {
    WORK_UNKNOWN,
    WORK_IDLE,
    WORK_TRAINING,
    WORK_LATE, /* training beyond its deadline */
    WORK_SUBMITTED
};

/* Whether the models keep leaving a member out. */
struct stall_omission {
    uint64_t first_us; /* when the score left 0 */
    uint64_t seen_us;
    uint64_t working_us;
    uint32_t unjudged; /* models without it since it was seen */
    int score;
    int lateness; /* points for training, minus those for a waiting change */
    enum stall_work work;
    enum stall_cause cause; /* NONE, LEFT_OUT, LATE or UNREACHABLE */
};

struct stall_peer {
    struct stall_clock clock;
    struct stall_omission omission;
    uint64_t heard_us;
    uint64_t submitted_us;
    uint64_t uploaded_us; /* its first upload since it was listed; or 0 */
    uint64_t returned_us; /* to its previous address */
    struct qres_address addresses[2]; /* the current and the previous one */
    uint32_t returns;                 /* in close succession */
    uint32_t number;
    enum stall_work work;
    enum stall_cause blame; /* how it stops its masked group */
    bool has_newer_model;
    bool abstains; /* as of the last update that this member aggregated */
};

/* Where the member's change is. */
enum stall_change { CHANGE_NONE, CHANGE_MASKING, CHANGE_WAITING };

/* Times are values of `elapsed_us`, which ignores jumps of the clock. */
struct stall_watch {
    struct qres_committee *member;
    const struct qres_swarm_policy *policy;
    const struct qres_training *training;
    struct stall_peer peers[STALL_PEERS_MAX];
    struct stall_omission omission; /* of this member */
    struct stall_blame blame;       /* since its masked group last counted */
    uint32_t rolls;         /* of struct group_report, at the last update */
    uint32_t counted_rolls; /* the same, when the group last counted */
    uint32_t successor;     /* that a leader has named in its place, or 0 */
    uint32_t number; /* of this member; with 0, it is not checked for that */
    uint32_t peer_count;
    uint32_t height;
    uint32_t missed; /* models that were certified during the wait */
    uint64_t now_us; /* by the clock */
    uint64_t elapsed_us;
    uint64_t judged_us;
    uint64_t included_us;   /* 0: no change of this member has counted yet */
    uint64_t cycle_us;      /* between the last two that counted */
    uint64_t longest_us;    /* of the recent cycles */
    uint32_t cycles;        /* that it covers */
    uint64_t awaited_us;    /* since when a peer waits for the trainer; or 0 */
    uint64_t wait_first_us; /* 0: no change has waited since then */
    uint64_t wait_last_us;
    uint64_t ordinary_us;    /* when the wait last had an ordinary reason */
    uint64_t fetch_first_us; /* when `download` last advanced */
    uint64_t fetch_last_us;
    uint64_t stall_first_us;
    uint64_t stall_last_us;
    struct committee_download download; /* the furthest attempt */
    bool has_single_step;               /* the swarm averages class sums once */
    bool has_failed;                    /* the member's script */
    enum stall_change change;
    struct stall_diagnosis stall; /* STALL_NONE unless training is stalled */
};

/* The arguments must outlive the watch. */
void stall_watch_init(struct stall_watch *watch, struct qres_committee *member,
                      const struct qres_swarm_policy *policy,
                      const struct qres_training *training);

/* Call it after qres_committee_receive(), with the sender's node number. */
void stall_watch_receive(struct stall_watch *watch, uint32_t sender,
                         const uint8_t *datagram, size_t size);

/*
 * Notes the address of a datagram. Returns the sender once if it keeps
 * alternating between addresses, and otherwise NULL.
 */
const struct stall_peer *stall_watch_locate(struct stall_watch *watch,
                                            uint32_t sender,
                                            const struct qres_address *from);

/* Updates watch->stall after a tick or datagram that returned `events`. */
void stall_watch_update(struct stall_watch *watch, unsigned events,
                        enum stall_change change);

/* Notes that the member's script has failed, or that one works again. */
void stall_watch_set_failed(struct stall_watch *watch, bool has_failed);

/* Finds why a change would wait now, however briefly. Never STALL_NONE. */
void stall_watch_diagnose(const struct stall_watch *watch,
                          struct stall_diagnosis *diagnosis);

/* Returns the longer of two durations, in microseconds. */
uint64_t stall_watch_span(const struct stall_watch *watch, uint64_t steps,
                          uint64_t seconds);

/* Returns the steps that the member has skipped (spec/committee.md 2.4). */
uint32_t stall_watch_skipped(const struct stall_watch *watch);

/* Whether a time is not 0, and at most a few turns of the seats ago. */
bool stall_watch_remembers(const struct stall_watch *watch, uint64_t time_us);

/* Returns a peer's entry. A new one may replace that of the longest silence. */
struct stall_peer *stall_watch_track(struct stall_watch *watch,
                                     uint32_t number);

void stall_nodes_insert(struct stall_nodes *nodes, uint32_t number);

/* ---- stall_group.c ------------------------------------------------------- */

/* Finds why the member's masked group, if any, failed in the latest step. */
void stall_group_read(const struct stall_watch *watch,
                      struct stall_blame *blame);

/* Updates watch->blame. `events` must not concern an evaluation. */
void stall_group_update(struct stall_watch *watch, unsigned events);

/* Updates the `blame` of all peers. */
void stall_group_review(struct stall_watch *watch);

/* Returns what to report about a peer, in a swarm with or without groups. */
enum stall_cause stall_group_find_cause(const struct stall_watch *watch,
                                        const struct stall_peer *peer);

/* ---- stall_omission.c ---------------------------------------------------- */

/* Notes what a member is doing now. */
void stall_omission_observe(const struct stall_watch *watch,
                            struct stall_omission *omission,
                            enum stall_work work);

/* Notes a new model, which lists the member or not. */
void stall_omission_count(const struct stall_watch *watch,
                          struct stall_omission *omission, bool is_listed);

/* Lets time pass. `is_missed`: it holds a seat, and does not respond. */
void stall_omission_review(const struct stall_watch *watch,
                           struct stall_omission *omission, bool is_missed);

/* ---- stall_text.c -------------------------------------------------------- */

/* Returns the stable name of a cause, such as "unreachable". */
const char *stall_cause_name(enum stall_cause cause);

/* Writes the problem and its remedy. */
void stall_describe(const struct stall_watch *watch,
                    const struct stall_diagnosis *diagnosis,
                    char text[STALL_TEXT_SIZE]);

/* The same for a blame that has a cause. */
void stall_describe_group(enum stall_cause cause,
                          const struct stall_nodes *members,
                          char text[STALL_TEXT_SIZE]);

/* The same for a peer for which stall_group_find_cause() has a cause. */
void stall_describe_peer(const struct stall_peer *peer,
                         char text[STALL_TEXT_SIZE]);

#endif
