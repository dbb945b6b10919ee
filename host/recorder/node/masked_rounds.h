/*
 * masked_rounds.h: a node of the recorder that tells its model in masked sums.
 *
 * Module: recorder/node. Spec: spec/masking.md 9. Needs libsodium.
 *
 * The loop carries datagrams and knows the time (masked_rounds.c). All that
 * takes long, proofs and the disk, is done by a worker, which has the seat
 * and the memory to itself while it is busy (masked_work.c).
 */
#ifndef QRESD_MASKED_ROUNDS_H
#define QRESD_MASKED_ROUNDS_H

#include <uv.h>

#include "blurring.h"
#include "link_udp.h"
#include "mask_memory.h"
#include "mask_post.h"
#include "mask_roster_file.h"
#include "mask_seat.h"
#include "host_member.h"
#include "json_writer.h"

enum { MASKED_REASONS = MASK_LEFT_OUT + 1, MASKED_BLAMES = 8 };

/* Something for the worker, or from it: a message to or from a member. */
struct masked_note {
    struct masked_note *next;
    size_t size;
    uint8_t kind; /* enum masked_kind; of the worker's: 0 */
    uint8_t to;
    uint8_t bytes[];
};

enum masked_kind { MASKED_BEGIN = 1, MASKED_JOIN, MASKED_HEAR, MASKED_PASS };

/* The node's part in a round. */
enum masked_part {
    MASKED_COLLECTS, /* it has no update, but aggregates if it is its turn */
    MASKED_SUBMITS,
    MASKED_RESTS /* no sum with shared noise is due */
};

/* What came of a round, or of several steps of it. */
struct masked_outcome {
    bool is_over;
    bool has_sum;
    bool is_in; /* its own update is in the sum */
    bool is_gathering;
    bool is_charged; /* the budget, for an update with shared noise */
    bool is_failing; /* the disk */
    bool is_late;    /* the update missed its deadline and was withheld */
    bool is_waiting; /* it goes on when `out` has left */
    enum mask_reason reason;
    unsigned proved;               /* updates, on demand */
    struct mask_verdicts verdicts; /* of the whole round so far */
    uint8_t blame_count;
    struct {
        uint8_t who;
        enum mask_fault fault;
    } blames[MASKED_BLAMES];
};

/* Where the aggregator of a group is, as others say. */
struct masked_place {
    struct qres_address address;
    uint32_t round; /* in which, plus 1 */
    uint8_t turn;   /* the last one in which that was said */
};

/* The state in a committee swarm; zeroed in other swarms. */
struct masked_training {
    struct committee_host *committee;
    const struct qres_training *policy;
    bool has_change;
    bool is_in_round;   /* the current round's update was drawn from `change` */
    bool has_joined;    /* the current round has an update */
    bool expects_noise; /* `change` must not enter a sum without noise */
    unsigned charges;   /* to the budget since an update last entered a sum */
    uint8_t hash[MASK_HASH_SIZE]; /* of the values that the client submitted */
    uint8_t parent[MASK_HASH_SIZE];     /* from which `change` was trained */
    int32_t change[MASK_DIMENSION_MAX]; /* from the client; secret */
    int32_t mean[MASK_DIMENSION_MAX];   /* of the last sum; set by the worker */
};

struct masked_rounds {
    struct masked_training training;
    /* The loop's. */
    struct node_host *node;
    struct mask_verdicts rated; /* in this round */
    struct member *member;
    struct link_udp *link;
    struct blurring *blurring;
    const struct qres_swarm_policy *policy;
    uv_loop_t *loop;
    uv_timer_t timer;
    uv_work_t work;
    char *roster_path;
    struct mask_roster_file roster;
    struct mask_post post;
    struct masked_note *waiting;               /* for the worker */
    struct qres_address heard[MASK_GROUP_MAX]; /* where members spoke from */
    struct masked_place *places;               /* [groups] */
    uint64_t serial;
    uint32_t readings; /* since it handed in an update */
    uint16_t groups;   /* of the roster */
    uint8_t turn;
    uint8_t passed; /* steps of the round whose time is over */
    bool is_on;
    bool is_open;              /* its timer is */
    bool is_busy;              /* the worker is */
    bool is_stale;             /* the roster, that was said */
    bool proofs_always;        /* as in the settings */
    bool is_failing;           /* that was said */
    bool is_charged;           /* the budget, in this round */
    enum mask_reason reported; /* why the previous round had no sum */
    /* What is told of it. */
    uint64_t done;
    uint64_t voids[MASKED_REASONS];
    uint64_t proofs[2];  /* of others' updates: good ones in sums, false ones */
    uint64_t sent;       /* bytes of the node's own part, with all heads, */
    uint64_t passed_on;  /* and as aggregator and for others */
    uint32_t last_round; /* with a sum, plus 1 */
    int32_t own[MASK_MODEL_DIMENSION_MAX]; /* what it had in there, */
    bool is_in;                            /* if it had */
    struct mask_memory shown;              /* copy of `memory` */
    /* The worker's while it is busy. */
    struct mask_round round;
    struct mask_sitter sitter;
    struct generators generators;
    struct node_keys keys;
    uint8_t secret[32];
    struct mask_seat *seat;
    struct mask_memory memory;
    char *memory_path;
    struct masked_note *taken; /* from `waiting` */
    struct masked_note *out;
    struct masked_outcome outcome;
    int32_t values[MASK_DIMENSION_MAX];
    bool is_release; /* `values`: with noise of their own */
    /* In a committee swarm: */
    uint64_t upload_end_us;
    uint8_t submission_hash[MASK_HASH_SIZE]; /* of the source of `values` */
    /* With shared noise: */
    struct privacy_budget budget;             /* a copy of that in `blurring` */
    int32_t period[MASK_MODEL_DIMENSION_MAX]; /* in which it enters one sum */
};

static inline bool masked_has_committee(const struct masked_rounds *masked) {
    return masked->training.policy != NULL;
}

/* What a node has that takes part. */
struct masked_terms {
    struct member *member;
    struct link_udp *link;
    struct blurring *blurring;
    const struct qres_swarm_policy *policy;
    const struct join_file *file;
    const char *join_path; /* the roster is beside it */
    const char *folder;    /* of the node's state */
    const struct settings *settings;
    struct node_host *node;
};

/*
 * Reads the roster, if the settings or training policy ask for masks. Logs
 * the problem and returns false if it is unusable. End and free it in any case.
 */
bool masked_open(struct masked_rounds *masked,
                 const struct masked_terms *terms);
/* Its links are open. */
void masked_start(struct masked_rounds *masked, uv_loop_t *loop);
/* The node has learned another reading. */
void masked_read(struct masked_rounds *masked);
/* A datagram came; false: it is none of masked rounds. */
bool masked_hear(struct masked_rounds *masked,
                 const struct qres_link_effect *datagram);
void masked_end(struct masked_rounds *masked);
/* The loop is over. */
void masked_free(struct masked_rounds *masked);

/* Reschedules the timer after the client has submitted a change. */
void masked_wake(struct masked_rounds *masked);

/* Whether the time of the last round is over. */
bool masked_is_over(const struct masked_rounds *masked);

/* The settings do not have it: says what that means if they had it before. */
void masked_left(const char *folder);

/* masked_answer.c: rounds without a sum. */
uint64_t masked_void(const struct masked_rounds *masked);
/* The name of a reason in the status. */
const char *masked_reason(enum mask_reason reason);
/* Logs the fault of the member at a position. */
void masked_report_blame(const struct masked_rounds *masked, uint8_t who,
                         enum mask_fault fault);
/* Members that owe the proof of an update. */
unsigned masked_owing(const struct masked_rounds *masked);
/* A JSON object, or null. */
void masked_write(const struct masked_rounds *masked, struct json *json,
                  const char *key);

/* ---- masked_noise.c ------------------------------------------------------ */

/* Whether the roster of the current round has shared noise. */
bool masked_shares_noise(const struct masked_rounds *masked);
/* Passes the roster to blurring_apply(), and returns its result. */
bool masked_apply_roster(struct masked_rounds *masked);
/* At the start of such a round: sets `period`, and `values` if it submits. */
enum masked_part masked_draw_share(struct masked_rounds *masked);
/* In the worker: UPLOAD may be sent only if this returns 0. */
QRES_MUST_CHECK int masked_charge_share(struct masked_rounds *masked);
/* After the worker: adopts the charge, and logs a round without a sum. */
void masked_settle_share(struct masked_rounds *masked);

/* ---- masked_trust.c ------------------------------------------------------ */

/* Makes the node's global model the parent of a round that has no seat yet. */
void masked_bind_parent(struct masked_rounds *masked);
/* At the start of a round: ends expired distrust. */
void masked_begin_rating(struct masked_rounds *masked);
/* After the worker: applies each new verdict to the reputation scores. */
void masked_rate(struct masked_rounds *masked);
/* Whether the node ignores the member at this position as distrusted. */
bool masked_excludes(const struct masked_rounds *masked, uint8_t position);

/* ---- masked_training.c: committee swarms --------------------------------- */

/*
 * Copies a change of K values, which replaces any earlier one. `submitted` are
 * the client's K values, from which it was computed.
 */
void masked_submit(struct masked_rounds *masked, const int32_t *change,
                   const double *submitted, bool expects_noise);
/* Fails a waiting change if the global model is no longer its parent. */
void masked_discard_if_stale(struct masked_rounds *masked);
/* Explains why the change is in no sum yet, or returns NULL. */
const char *masked_explain_wait(const struct masked_rounds *masked);
/* Sets `values` from the change. Returns false if the node has no update. */
bool masked_draw_change(struct masked_rounds *masked);
/* In the worker: converts a verified sum to training units. */
void masked_compute_mean(struct masked_rounds *masked,
                         const struct mask_effect *sum);
/* When a round is over: passes its outcome to the committee and the client. */
void masked_settle_change(struct masked_rounds *masked);
/* Finds a member's address. Returns false if nothing is to be sent to it. */
bool masked_locate(struct masked_rounds *masked, uint8_t position,
                   struct qres_address *address);

/* ---- masked_work.c ------------------------------------------------------- */

/* Does all that was taken: the worker's. */
void masked_work(struct masked_rounds *masked);
struct masked_note *masked_note_add(struct masked_note **list,
                                    const uint8_t *bytes, size_t size);
void masked_notes_free(struct masked_note **list);

#endif
