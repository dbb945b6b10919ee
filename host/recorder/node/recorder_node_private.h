/*
 * recorder_node_private.h: declarations that only this module uses.
 *
 * Module: recorder/node. Other modules include recorder_node.h.
 */
#ifndef QRES_HOST_RECORDER_NODE_PRIVATE_H
#define QRES_HOST_RECORDER_NODE_PRIVATE_H

#include "base_os.h"
#include "census.h"
#include "certificate_file.h"
#include "day_files.h"
#include "estimate_host.h"
#include "fleet_view.h"
#include "join_file.h"
#include "link_udp.h"
#include "mask_post.h"
#include "mask_seat.h"
#include "mask_storage.h"
#include "member_disk.h"
#include "model_history.h"
#include "neighbouring.h"
#include "node_contacts.h"
#include "qres/committee.h"
#include "recorder_node.h"
#include "submission_record.h"
#include "stall_watch.h"
#include "traffic_budget.h"
#include "swarm_crypto.h"
#include "swarm_proof.h"

struct event_log;
struct member_status;

/* ==== Noise (blurring.c) ================================================== */

/*
 * What a node of the recorder says within its privacy budget. Spec:
 * spec/privacy.md 3 and 5. Needs libsodium.
 */

#define BLURRING_NO_RANDOMNESS                                                 \
    "the system's random number generator failed, so the change was "          \
    "discarded; repair it and submit again"

enum blurring_mode {
    BLURRING_ALONE,    /* the node adds the full noise to its updates */
    BLURRING_SHARED,   /* it adds a share: masked_noise.c */
    BLURRING_SUSPENDED /* it makes no updates */
};

/* What a roster means for the budget. */
struct blurring_group {
    struct noise_rules noise;
    uint32_t nodes;   /* in the roster */
    uint32_t most;    /* the maximum size of a group */
    uint32_t members; /* in the group of this node */
};

/* Zeroed: the node says what its model is. */
struct blurring {
    struct privacy_budget budget;
    struct privacy_budget next;  /* the worker's: to be kept, then said */
    struct privacy_terms own;    /* from the settings; epsilon 0: none */
    struct blurring_group group; /* zeroed without a roster */
    enum blurring_mode mode;
    const struct qres_swarm_policy *policy;
    uint8_t name[16];                /* of the member, in the budget file */
    char warning[PRIVACY_TEXT_SIZE]; /* if the settings are useless */
    uv_work_t work;
    uv_loop_t *loop;
    struct member *member;
    char *path; /* of the budget; allocated */
    int result; /* the worker's */
    bool is_on;
    bool is_durable; /* this process has synced `budget` */
    bool is_masked;  /* its releases go into masked sums alone */
    bool is_busy;    /* the worker is */
    bool is_failing; /* that was said */
    bool is_spent;   /* the same */
    bool has_sum;    /* the node publishes the mean of its group */
    bool has_ended;
    bool is_named; /* the settings have `privacy`, which may be `off` */

    /* In a committee swarm; otherwise `training` is NULL. */
    const struct qres_training *training;
    int32_t noised[CHANGE_LANES_MAX]; /* waits for its charge to be durable */
    /* Set by the owner: receives the result of blurring_charge(). */
    void (*on_change)(void *context, const int32_t *noised);
    void *context;
};

/* Takes the settings; `path` was set. blurring_apply() must follow. */
void blurring_open(struct blurring *blurring, const struct settings *settings,
                   struct member *member, const struct join_file *file,
                   uv_loop_t *loop);
/* The same in a committee swarm. `file` and `policy` outlive `blurring`. */
void blurring_open_committee(struct blurring *blurring,
                             const struct settings *settings,
                             const struct join_file *file,
                             const struct qres_swarm_policy *policy,
                             uv_loop_t *loop);
/*
 * Reads the budget under the terms of the settings and of the roster, before
 * the member starts and whenever there may be a new roster. `group` is NULL
 * without secure aggregation. Must not be called while the worker is busy.
 * Returns false after logging an error; the node then makes no updates.
 */
bool blurring_apply(struct blurring *blurring,
                    const struct blurring_group *group);
/* Instead of that, for a node that cannot take part in any sum. */
bool blurring_suspend(struct blurring *blurring);
/* Whether the budget allows another update; logs once if it does not. */
bool blurring_can_spend(struct blurring *blurring);
/* Now and then: makes the next release when it is time. */
void blurring_tend(struct blurring *blurring, uint64_t now_us);
/* The release that stands; NULL: there is none. */
const int32_t *blurring_release(const struct blurring *blurring,
                                uint64_t now_us);
/* Explains why the node accepts no change from its client, or returns NULL. */
const char *blurring_refusal(struct blurring *blurring, bool is_block_sum);
/*
 * Clips a change of K values and adds the full noise, into `noised`. Requires
 * `is_on`, no masks and no refusal. Fails if the random number generator does.
 */
bool blurring_draw(struct blurring *blurring, const int32_t *change);
/*
 * Charges the budget for `noised`, and calls on_change() once that is durable.
 * A failure is logged, and nothing is published.
 */
void blurring_charge(struct blurring *blurring);
void blurring_end(struct blurring *blurring);
void blurring_free(struct blurring *blurring);

/* The epsilon per member of all releases so far. */
double blurring_epsilon(const struct blurring *blurring);
/* A JSON object, or null. */
void blurring_write(const struct blurring *blurring, struct json *json,
                    const char *key);

/* ==== History host (history_host.c) ======================================= */

struct node_host;

/* Stays zeroed outside a committee swarm. No failure here stops training. */
struct history_host {
    struct model_history models;
    struct history_batch batch; /* the worker's */
    uint64_t discarded;         /* since the start */
    uint64_t gaps;              /* untraced models since the start */
    int64_t untraced_logged_s;
    bool is_failing;
};

void history_host_open(struct node_host *host, const struct settings *settings);
/* Adds the node's newest result, unless the history contains it. */
void history_host_add(struct node_host *host, const struct swarm_model *model,
                      bool has_forked);
/* Call it when the worker has saved `batch`. */
void history_host_finish(struct history_host *history);
/* Saves the remaining models. The worker must be idle. */
void history_host_close(struct history_host *history);

/* ==== Single release (single_release.c) =================================== */

struct node_host;

/* The values are in blurring.noised. These functions log their errors. */
struct single_release {
    int64_t made_s;
    uint64_t loss;
    bool is_doubtful;  /* the state was restored, and may lack a release */
    char refusal[200]; /* names an unusable copy; or "" */
};

/* How much longer the only step of a swarm waits for the other members. */
uint32_t single_release_patience_s(const struct node_host *host);
/* Call the first before the charge, and the second before sending. */
bool single_release_save(struct node_host *host);
void single_release_copy(const struct node_host *host);
/* Corrects the budget at startup. Returns true if it has loaded a release. */
bool single_release_recover(struct node_host *host);

/* ==== Submission store (submission_store.c) =============================== */

/* Failures are logged, and do not stop training. */
struct submission_store {
    struct submission_record record;
    const char *directory;
    uint64_t delivered_ms; /* when it was forgotten; 0: the file is current */
    int file;
    uint8_t boot[BOOT_ID_SIZE]; /* of the machine; zeros if unknown */
    bool is_doubtful; /* the record of a later submission may be lost */
    bool is_unsynced; /* the worker has yet to sync a new submission */
    bool is_failing;
};

void submission_store_open(struct submission_store *store,
                           const char *directory);
void submission_store_close(struct submission_store *store);
/* Replaces the record. Call it before the change can leave the node. */
void submission_store_begin(struct submission_store *store,
                            const struct submission_record *record);
/* Erases the first `size` bytes of the fingerprint: no answer is owed. */
void submission_store_forget_values(struct submission_store *store,
                                    size_t size);
/* Writes a modified record. */
void submission_store_save(struct submission_store *store);
/* Clears the record. A later tick clears the file, in case of a crash now. */
void submission_store_forget(struct submission_store *store);
void submission_store_tick(struct submission_store *store);

/* ==== Committee host (committee_host.c) =================================== */

/*
 * Submissions and models of a node in a committee swarm. Spec:
 * spec/committee.md. Requires libsodium. Call these functions on the loop.
 * "Membership model" in recorder_node.h is the interface for other modules.
 */

struct node_host;

/* A client waits for a late result during this fraction of the next step. */
enum { COMMITTEE_GRACE_DIVISOR = 16 };

enum submission_stage {
    SUBMISSION_NONE,
    SUBMISSION_HELD,       /* weights or a retry, until the node is current */
    SUBMISSION_PROTECTING, /* it receives noise, or waits for a masked sum */
    SUBMISSION_RELEASED,   /* to qres_committee */
    SUBMISSION_INCLUDED
};

struct payload_submission;

struct committee_host {
    const char *failure;    /* why the last submission failed */
    struct node_host *node; /* NULL: this is not a committee swarm */
    double *values;         /* [K] the submission, as the client sent it */
    int32_t *change;        /* [K] the same as a change, in units */
    uint64_t *exact;        /* [K] instead, in binary64; NULL: units are sent */
    /* Under an exact policy, the first two exist only for noise. */
    struct qres_cell trained; /* until it is routed; in a request or `copy` */
    uint8_t *copy;
    struct fault refusal; /* of a trained model, by the payload store */
    int64_t spool_logged_s;
    double norm; /* of `values` in units, if they are a change */
    enum qres_submission_kind kind;
    struct qres_metric metrics[QRES_METRICS_MAX];
    uint32_t metric_count;
    uint64_t submissions; /* accepted since the start */
    uint64_t included;    /* the last step that included one, plus 1 */
    enum submission_stage stage;
    struct submission_store store;
    uint64_t abandoned_us; /* when the last client left; 0: one is waiting */
    uint64_t grace_us;     /* from then until the steps to its expiry count */
    uint32_t expiry_steps;
    uint32_t sent_height; /* as in struct qres_committee_submission */
    uint32_t loss;
    uint32_t examples;
    uint32_t vanished;      /* values rounded to 0; 0 if they are protected */
    uint32_t routed_step;   /* in which route_change() last ran */
    uint32_t refused_depth; /* at the last outdated change, plus 1 */
    uint32_t mean_step;     /* of the last masked mean */
    uint8_t parent[QRES_BLAKE3_SIZE]; /* from which it was trained */
    uint16_t error;
    bool is_supervised; /* see TRAINER_SUPERVISED */
    bool is_retry;      /* after a restart or a withdrawal */
    bool has_parent;    /* the client named it */
    bool is_block_sum;  /* as the client declared */
    bool expects_noise; /* the roster had noise when it was accepted */
    bool is_change;     /* false: `values` are weights */
    bool has_joined;
    bool is_converged;
};

/* Requires the member. Returns false, and logs why, if the node cannot run. */
bool committee_host_open(struct node_host *host,
                         const struct settings *settings);
/* Examines the model that the member has restored. */
void committee_host_start(struct committee_host *committee);
void committee_host_free(struct committee_host *committee);

/* membership_submit() for this node. */
int committee_host_submit(struct committee_host *committee,
                          const struct model_submission *submission,
                          struct fault *fault);

void committee_host_note_trainer(struct committee_host *committee,
                                 enum trainer_event event);
/* Withdraws an abandoned submission. Call it before each tick and datagram. */
void committee_host_expire(struct committee_host *committee);

/*
 * Passes the mean of a step's masked round to the aggregators, unless the step
 * is over. If it `has_submission`, the step's result answers the client.
 */
void committee_host_release_mean(struct committee_host *committee,
                                 const int32_t *mean, uint32_t step,
                                 bool has_submission);

/* Fails a submission whose masked mean can no longer be certified. */
void committee_host_expire_mean(struct committee_host *committee);

/* Ends a submission that cannot be protected. Both strings are static. */
void committee_host_fail(struct committee_host *committee, const char *code,
                         const char *message);

/* qres_committee_locate(), which also schedules the lookup. */
bool committee_host_locate(struct committee_host *committee, uint32_t number,
                           bool is_silent, struct qres_address *address);

/* Handles new models. Call it after each tick and datagram of the member. */
void committee_host_update(struct committee_host *committee);

/*
 * Reads the digest of the newest certified model, or zeros if there is none.
 * Returns whether the node has caught up with its peers.
 */
bool committee_host_digest(const struct committee_host *committee,
                           uint8_t digest[QRES_BLAKE3_SIZE]);

/* Reads the newest certified model. Returns false if there is none. */
bool committee_host_read(const struct committee_host *committee,
                         struct swarm_model *model);
/* Unlike that, this returns an evaluation as it is. */
bool committee_host_read_result(const struct committee_host *committee,
                                struct swarm_model *result);

/* membership_evaluated() for this node. */
bool committee_host_read_evaluated(const struct committee_host *committee,
                                   struct swarm_model *model);

/* ---- submission_age.c --------------------------------------------------- */

#define OVERTAKEN_MESSAGE                                                      \
    "the swarm has a newer model than the one that was evaluated; continue "   \
    "from the current model"

/* Returns why a submission from `parent` comes too late, or NULL. */
const char *submission_find_outdated(const struct committee_host *committee,
                                     enum qres_submission_kind kind,
                                     const uint8_t *parent);
/* Returns `reason`, or a text that names who keeps a masked group waiting. */
const char *submission_explain_outdated(struct committee_host *committee,
                                        enum qres_submission_kind kind,
                                        const char *reason);
/* Returns the error of membership_submit() for a new, outdated submission. */
int submission_refuse_outdated(struct committee_host *committee,
                               enum qres_submission_kind kind,
                               const char *reason, struct fault *fault);

/* ---- submission_values.c ------------------------------------------------ */

/* If so, neither the submission nor its error may leave the node. */
bool submission_is_protected(const struct committee_host *committee);
/* Checks the length and the norm, which it returns in units. */
int submission_check(const struct committee_host *committee,
                     const struct model_submission *submission, double *norm,
                     struct fault *fault);
/* Checks that the change cannot saturate a coefficient. */
int submission_check_range(const struct committee_host *committee,
                           const struct model_submission *submission,
                           struct fault *fault);
/* The number of a fingerprint's first bytes that do not cover the parent. */
size_t submission_values_part(const struct committee_host *committee,
                              enum qres_submission_kind kind);
/* Computes the fingerprint: spec/model_history.md 3. */
void submission_hash(const struct committee_host *committee,
                     const struct model_submission *submission,
                     uint8_t fingerprint[QRES_BLAKE3_SIZE]);
/* Computes committee->exact or committee->change from committee->values. */
void submission_convert(struct committee_host *committee);
/*
 * Under an exact policy, these two return 0, or an error with the reason in
 * committee->refusal. The first sets `values` to the change, for noise.
 */
int submission_subtract(struct committee_host *committee);
/* Compresses the trained model, or the member's plus `noised` if given. */
int submission_spool(struct committee_host *committee, const int32_t *noised,
                     struct payload_submission *payload);

/* ---- committee_settings.c ----------------------------------------------- */

/* Returns false, and logs why, if the swarm cannot honour a setting. */
bool committee_settings_check(const struct node_host *host,
                              const struct settings *settings);

/* ---- earlier_protection.c ----------------------------------------------- */

#define PROTECTION_NO_NOISE                                                    \
    "has used differential privacy, but its roster adds no noise; create one " \
    "with `qres swarm roster DIR --epsilon E`, restore any earlier `privacy` " \
    "setting, or end the noise with `privacy = off` (--privacy off)"

/* Whether the user has set `privacy` or `masked`, even to `off` or `no`. */
bool protection_is_named(const struct settings *settings, const char *key);
/* Whether the policy or the settings select the rounds of spec/masking.md. */
bool protection_has_masked_rounds(const struct settings *settings,
                                  const struct join_file *file,
                                  const struct qres_swarm_policy *policy);

/* ---- committee_status.c ------------------------------------------------- */

/* Sets the fields that differ from those of a gossip swarm. */
void committee_host_describe(const struct committee_host *committee,
                             struct swarm_info *info);
/* Explains why a healthy node has no model with its submission yet. */
void committee_host_explain_wait(const struct committee_host *committee,
                                 char reason[MEMBERSHIP_REASON_SIZE]);
/* Adds "committee" to the open JSON object. */
void committee_host_write(const struct committee_host *committee,
                          struct json *json);

/* ==== Fleet host (fleet_host.c) =========================================== */

/*
 * What a node of the recorder knows of all members, and says. Needs libsodium.
 */

struct node_host;

/* Zeroed. */
struct fleet_host {
    struct fleet_view view;
    struct census_config terms;
    struct census census;
    struct process_load load;
    struct fleet_roll *roll; /* the worker's */
    char *path;              /* of that */
    uint64_t storm_us; /* when the node's last storm began; 0: it had none, */
    uint64_t ended_us; /* and when it ended; 0: it lasts */
};

void fleet_begin(struct node_host *host);
void fleet_end(struct node_host *host);
/*
 * Something happened to the node itself. False: it is no news, as the same
 * member has helped in this storm before.
 */
bool fleet_note(struct node_host *host, const struct qres_notice *notice);
/* host->regime has changed. */
void fleet_note_regime(struct node_host *host);
/* Copies what outlives the process, and writes that: the worker's. */
void fleet_take(struct node_host *host);
int fleet_save(struct node_host *host, struct fault *fault);
/* How it and those around it are doing, each few seconds. */
void fleet_look(struct node_host *host, const struct member_status *status);
/* Asks all members how they are, unless it did so of late. */
void fleet_ask(struct node_host *host);
/* The same for a dashboard, with details and prompt overdue alerts. */
void fleet_watch(struct node_host *host);
void fleet_count(struct node_host *host, struct fleet_counts *counts);
/*
 * Asks, and writes members of a JSON object: "healed_by" of this node, "fleet",
 * and "members" that changed after a stamp; 0: all. FLEET_LISTED at most.
 */
enum { FLEET_LISTED = 1000 };
void fleet_write(struct node_host *host, uint64_t stamp, struct json *json);

/* ==== Masked rounds (masked_rounds.c) ===================================== */

/*
 * A node of the recorder that tells its model in masked sums. Spec:
 * spec/masking.md 9. Needs libsodium.
 *
 * The loop carries datagrams and knows the time (masked_rounds.c). All that
 * takes long, proofs and the disk, is done by a worker, which has the seat
 * and the memory to itself while it is busy (masked_work.c).
 */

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
    bool is_block_sum;  /* as the client declared of `change` */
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

/* Returns the allocated path of the roster beside a join file, or NULL. */
char *masked_roster_path(const char *join_path);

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

/* ---- masked_noise.c ----------------------------------------------------- */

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

/* ---- masked_trust.c ----------------------------------------------------- */

/* Makes the node's global model the parent of a round that has no seat yet. */
void masked_bind_parent(struct masked_rounds *masked);
/* At the start of a round: ends expired distrust. */
void masked_begin_rating(struct masked_rounds *masked);
/* After the worker: applies each new verdict to the reputation scores. */
void masked_rate(struct masked_rounds *masked);
/* Whether the node ignores the member at this position as distrusted. */
bool masked_excludes(const struct masked_rounds *masked, uint8_t position);

/* ---- masked_training.c: committee swarms -------------------------------- */

/*
 * Copies a change of K values, which replaces any earlier one. `submitted` are
 * the client's K values, from which it was computed.
 */
void masked_submit(struct masked_rounds *masked, const int32_t *change,
                   const double *submitted, bool expects_noise);
/* Keeps the change out of later rounds. */
void masked_withdraw(struct masked_rounds *masked);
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

/* ---- masked_work.c ------------------------------------------------------ */

/* Does all that was taken: the worker's. */
void masked_work(struct masked_rounds *masked);
struct masked_note *masked_note_add(struct masked_note **list,
                                    const uint8_t *bytes, size_t size);
void masked_notes_free(struct masked_note **list);

/* ==== Model host ========================================================== */

/*
 * The part of a node that serves its swarm's model. Requires libsodium.
 * "Membership model" in recorder_node.h is the interface for other modules.
 */

struct node_host;

struct model_host {
    struct model_watcher *watchers;
    double *weights; /* of the model that was read last */
};

/* Requires the member. Returns false, and logs why, if the node cannot run. */
bool model_host_open(struct node_host *host, const struct settings *settings);
/* Returns the number of values in a submission; 0 outside a vector swarm. */
uint32_t model_host_length(const struct node_host *host);
/* membership_describe() for this node. */
void model_host_describe(struct node_host *host, struct swarm_info *info);
/* Passes a set of enum qres_averager_event to the watchers of a node. */
void model_host_notify(void *context, unsigned events);
/* membership_model() for this node, which is not in a neighbourhood. */
bool model_host_read(struct node_host *host, enum swarm_view view,
                     struct swarm_model *model);
/* membership_explain_wait() for this node, which is in a vector swarm. */
void model_host_explain_wait(struct node_host *host,
                             char reason[MEMBERSHIP_REASON_SIZE]);
/* Reports the event "converged". */
void model_host_tell_converged(struct node_host *host);
/* Tells the watchers that the membership has ended. */
void model_host_end(struct node_host *host);
void model_host_free(struct node_host *host);

/* membership.c: the running node that is not in a neighbourhood, or NULL. */
struct node_host *membership_swarm_node(struct membership *membership);

/* ==== Neighbour news (neighbour_news.c) =================================== */

/*
 * What neighbours find out, for people and for the archive. Needs libsodium.
 * Events are told as any others. The hours of all places are a stream that has
 * the name of the neighbourhood: a dead sensor's column goes on there, with
 * what the others say that it would read.
 */

/* The loop fills `waiting`; the rest is the worker's while it writes. */
struct neighbour_news {
    const struct join_file *file;
    const char *state; /* folder */
    struct hook *hook;
    uint32_t places;
    struct qres_buffer waiting; /* rows, as CSV */
    struct qres_buffer writing;
    struct qres_buffer head;
    struct archive archive;
    struct fault fault; /* why rows are not safe; that was said */
    char last[32];      /* time of the last row; "": there is none */
};

/* False: out of memory. `file`, `state` and `hook` must outlive it. */
bool neighbour_news_open(struct neighbour_news *own,
                         const struct join_file *file, uint32_t places,
                         const char *state, struct hook *hook);
/* For neighbours_open(). */
struct neighbours_port neighbour_news_port(struct neighbour_news *own);
/* "missing", "frozen", "suspect", "healthy" or "new". */
const char *neighbour_news_state(unsigned state);

/* The loop's: false if there is nothing to write. */
bool neighbour_news_take(struct neighbour_news *own);
/* The worker's: rows are safe, or stay for the next time. */
void neighbour_news_keep(struct neighbour_news *own);
void neighbour_news_free(struct neighbour_news *own);

/* ==== Node validity (node_validity.c) ===================================== */

/*
 * Expiry, renewal, revocation and ban of a running node. Spec:
 * spec/certificates.md. Requires libsodium.
 */

struct node_host;

struct node_validity {
    struct certificate_file renewals; /* verified */
    uint8_t seen[QRES_BLAKE3_SIZE];   /* hash of the file as last examined */
    uint64_t due_us;                  /* of the next node_validity_tend() */
    uint64_t warned_us;               /* last `expiring` event; or 0 */
    bool is_expired;
    bool is_banned;
    bool has_told_revoked;
};

/* Before the member starts: loads the renewals and selects a certificate. */
void node_validity_start(struct node_host *host);
/* Reads new renewals, switches certificates and raises events when due. */
void node_validity_tend(struct node_host *host, uint64_t now_us);

void node_validity_tell_revoked(struct node_host *host);
/* Records the ban of any node, so that it also covers that node's renewals. */
void node_validity_note_ban(struct node_host *host, uint64_t serial);
/* After the member has started: the same for the evidence that it restored. */
void node_validity_note_stored_bans(struct node_host *host);

/* False if the node is expired, revoked or banned. */
bool node_validity_can_publish(const struct node_host *host);
/* When its certificate and the renewals that follow without a gap expire. */
int64_t node_validity_expiry_s(const struct node_host *host);
/* Adds "certificate" to the open JSON object. */
void node_validity_write(const struct node_host *host, struct json *json);

/* ==== Stalls (stall_report.c) ============================================= */

/* Zeroed outside a committee swarm. */
struct stall_report {
    struct stall_watch watch;
    struct traffic_budget budget;
    struct left_out_member left_out[STALL_PEERS_MAX]; /* that were reported */
    uint32_t left_out_count;
    uint64_t warned_us;      /* the watch's judged_us at the last warnings */
    int64_t fault_s;         /* of the last event `group-fault` */
    uint32_t faults;         /* that it covered */
    bool has_drifted;        /* `examples`, from the weight within the group */
    bool has_ended_restored; /* warnings of an earlier run */
    char expiry[MEMBERSHIP_REASON_SIZE];
    unsigned raised;  /* one bit per cause that had an event in this stall */
    bool is_skipping; /* steps; that was logged */
};

/* Starts to watch the member of a committee swarm. */
void stall_report_open(struct node_host *host);
/* Observes a datagram that the member has received. */
void stall_report_receive(struct node_host *host,
                          const struct qres_link_effect *effect);
/* Raises events, after a tick or datagram that returned `events`. */
void stall_report_update(struct node_host *host, unsigned events);
/* Sets status->trouble during a stall, unless it names a deeper problem. */
void stall_report_amend(const struct node_host *host,
                        struct member_status *status);
/* Returns the current step minus that of the clock. */
uint32_t stall_report_lead(const struct node_host *host);
/* Returns the message for an expired change, which the next call replaces. */
const char *stall_report_explain_expiry(struct node_host *host);
/* Adds "stall" and "skipped_steps" to the open JSON object. */
void stall_report_write(const struct node_host *host, struct json *json);
void stall_report_count(const struct node_host *host,
                        struct membership_counts *counts);
/* Describes status->trouble and any stall, in every kind of swarm. */
void node_host_explain(const struct node_host *host,
                       const struct member_status *status,
                       char reason[MEMBERSHIP_REASON_SIZE]);

/* ==== Warnings (warning_report.c) ========================================= */

/* Applies the traffic budget, and raises events. Follows the stall watch. */
void warning_report_update(struct node_host *host);
/* Returns a static warning about the weight in a masked group, or NULL. */
const char *warning_report_explain_weight(const struct node_host *host);
/* Adds "group", "left_out" and "budget" to the open JSON object. */
void warning_report_write(const struct node_host *host, struct json *json);
void warning_report_count(const struct node_host *host,
                          struct membership_counts *counts);

/* ==== Node host (node_host.c) ============================================= */

/*
 * A node of host/swarm/member on the loop of the recorder. Needs libsodium. A
 * recorder may have two: one that shares what its model learns, and one that
 * tells neighbours what its sensors read.
 */

/* Zeroed, but for `lock`, which is -1. */
struct node_host {
    struct hook *hook;
    struct link_udp link;
    uv_timer_t timer;
    uv_work_t work;
    struct member *member;
    struct event_log *log; /* or NULL */
    struct member_disk disk;
    struct blurring blurring; /* what it says, where its samples are private */
    struct masked_rounds masked; /* or in which sums it says that */
    char *join_path;
    struct join_file file;
    struct qres_swarm_policy policy;
    uint64_t number; /* of this node, whichever certificate it uses */
    struct node_validity validity;
    struct node_contacts contacts;
    const char *column;            /* that `speaks` names; or NULL */
    uint8_t regime;                /* of the column on which it trains */
    const char *state;             /* its folder */
    struct neighbours *neighbours; /* of a neighbourhood; or NULL */
    struct neighbour_news news;    /* of that */
    struct fleet_host fleet;       /* of a swarm that shares models */
    struct model_host model;
    struct committee_host committee;
    struct single_release release;
    struct stall_report stall;
    struct history_host history;
    struct estimate_host estimate;
    const uint8_t *next; /* slot to be stored; NULL: nothing */
    const uint8_t *slot; /* the worker's */
    uint32_t next_size;
    uint32_t slot_size;
    int slot_result; /* the worker's */
    int save_result;
    uint64_t saved_ms;               /* when it was saved last, by the loop */
    uint64_t looked_ms;              /* when its state was looked at last */
    uint64_t joined_ms;              /* when it had a common model last */
    uint64_t sent;                   /* bytes that the node said to others, */
    uint64_t heard;                  /* and they to it */
    uint32_t bans;                   /* in this run */
    char *folder;                    /* of what the node keeps */
    char *reputation;                /* file for people; or NULL */
    struct qres_reputation thoughts; /* the worker's: of others */
    int64_t shared_ns[JOIN_COLUMNS]; /* see series_is_next() */
    uint32_t said; /* columns that neighbours cannot be told of */
    int lock;      /* the join file */
    bool is_busy;  /* the worker is */
    bool is_saving;
    bool syncs_submission; /* the worker does */
    bool must_save;        /* without waiting for the next regular save */
    bool has_hours;        /* of neighbours, that it writes */
    bool is_failing;       /* that was said */
    bool is_alone;         /* that was said */
    bool is_lossy;         /* that was said: its links */
    bool is_unlogged;      /* that was said: of its events */
    bool is_open;          /* its handles are */
    bool is_started;
};

/* Saves the node's state as soon as the worker is free. */
void node_host_save(struct node_host *host);

/*
 * Joins by a file, at a place such as "7300" or "192.0.2.7:7300"; false: it
 * cannot be, which is said. End and free it in any case. `settings` and `hook`
 * must outlive it.
 */
bool node_host_open(struct node_host *host, const char *file,
                    const struct net_address *place,
                    const struct settings *settings, const char *state,
                    struct hook *hook);
/* Trains the node on a sample, after a pause if `is_apart`. */
void node_host_learn(struct node_host *host, int64_t sample, bool is_apart);
/* Restarts the timer after the member has changed. */
void node_host_schedule(struct node_host *host);
void node_host_look(struct node_host *host, struct member_status *status);
/* Says goodbye and closes its handles. */
void node_host_end(struct node_host *host);
/* The loop is over: what it holds is kept. */
void node_host_free(struct node_host *host);

/* node_readings.c: passes a row to a node of a neighbourhood. */
void node_host_tell_neighbours(struct node_host *host,
                               const struct stream_monitor *monitor,
                               struct qres_cell head, struct qres_cell row,
                               int64_t time_s);
void node_host_share_series(struct node_host *host,
                            const struct series_row *row);

/* node_notes.c: for struct member_port. */
void node_host_note(void *context, const struct qres_notice *notice);

/* node_answer.c: where it is reached; false: it is closed. */
bool node_host_address(const struct node_host *host,
                       struct qres_address *address);
/* status->trouble, or FLEET_UNWRITTEN if only its disk fails. */
unsigned node_host_trouble(const struct node_host *host,
                           const struct member_status *status);
/* Fills the open JSON object; lists members that changed after `stamp`. */
void node_host_write(struct node_host *host, uint64_t stamp, struct json *json);

/* node_lists.c: adds objects to the open JSON array. */
typedef void node_list(struct node_host *host, struct json *json);
node_list node_host_write_rounds;
node_list node_host_write_reputation;
node_list node_host_write_genes;
/* Adds the array `distrusted` to the open JSON object. */
void node_host_write_distrusted(const struct node_host *host,
                                struct json *json);
unsigned node_host_count_distrusted(const struct node_host *host);

#endif
