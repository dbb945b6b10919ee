/*
 * recorder_node.h: the recorder as a member of a swarm.
 *
 * Module: recorder/node. It supplies samples, time and storage to swarm/member,
 * and shares forecast weights.
 */
#ifndef QRES_HOST_RECORDER_NODE_H
#define QRES_HOST_RECORDER_NODE_H

#include <uv.h>

#include "analysis_hourly.h"
#include "base_collections.h"
#include "qres/averager.h"
#include "qres/training.h"
#include "swarm_model.h"

struct hook;
struct learner_node;
struct model_history;
struct settings;
struct stream_monitor;

/* ==== Membership (membership.c) =========================================== */

/*
 * The recorder as a member of a swarm, of neighbours, or of both. One column
 * speaks for the node: what its model has learned is shared. Neighbours are
 * told what sensors read.
 */

struct membership;

/*
 * Returns false, with the reason and the remedy, if a node of `state` would end
 * its earlier noise or masks although the settings do not ask for that.
 */
bool membership_check_protection(const struct settings *settings,
                                 const char *state, char *reason, size_t size);
/*
 * Joins by the files of the settings; false: it cannot be, which is said. End
 * and free it in any case. `settings` and `hook` must outlive it.
 */
bool membership_open(struct membership **membership,
                     const struct settings *settings, const char *state,
                     struct hook *hook);
/*
 * Passes a row of the stream that `speaks` names to a neighbourhood, after
 * `monitor` has seen it.
 */
void membership_row(struct membership *membership,
                    const struct stream_monitor *monitor, struct qres_cell head,
                    struct qres_cell row, int64_t time_s);
/* The same for a row of series. */
void membership_series(struct membership *membership,
                       const struct series_row *row);
/* Fills in `node` for learner_set_attach(); false: there is no swarm node. */
bool membership_learner(struct membership *membership,
                        struct learner_node *node);
/*
 * Adds "node" and "neighbourhood" to the open JSON object. They list the
 * members of the swarm that changed after `stamp`, and start a census unless it
 * is MEMBERSHIP_NO_CENSUS.
 */
#define MEMBERSHIP_NO_CENSUS UINT64_MAX
void membership_write(struct membership *membership, uint64_t stamp,
                      struct json *json);

/* A dashboard is open: see fleet_watch(). `membership` may be NULL. */
void membership_watch_fleet(struct membership *membership);

/* Adds objects to the open JSON array, each with the name of its swarm. */
enum membership_list {
    MEMBERSHIP_ROUNDS,     /* the last ones */
    MEMBERSHIP_REPUTATION, /* of other members */
    MEMBERSHIP_GENES       /* in use */
};
void membership_write_list(struct membership *membership,
                           enum membership_list list, struct json *json);

/* A peer that the models keep leaving out. */
struct left_out_member {
    uint32_t number;
    const char *cause; /* a result of stall_cause_name() */
};

/* Numbers of the node, or of its neighbourhood. */
struct membership_counts {
    const char *swarm; /* its name */
    double round;
    double bytes[2];  /* sent and received, without what the link adds */
    double peers;     /* linked now */
    double expires_s; /* of its certificate, since 1970 */
    double is_healthy;
    double is_revoked;
    double distrusted;
    double bans;          /* in this run */
    double epsilon;       /* of all that it said; NAN: it has no budget */
    double releases_left; /* the same */
    /* Of masked rounds; NAN: it takes no part. */
    double masked[2];       /* with a sum, and void */
    double masked_bytes[2]; /* sent, and sent as aggregator */
    double proofs[2];       /* that others sent: good, and false */
    double owing;           /* members that owe one */
    /* Of the global model; NAN: there is none. */
    double model_step;
    double model_members;
    double model_error; /* also NAN if it is unknown */
    double model_converged;
    double discarded_models; /* NAN outside a committee swarm */
    double model_gaps;       /* the same */
    /* Of a vector swarm; else NAN. The last two require a submission. */
    double submissions;
    double scale;
    double vanished;
    /* Of a committee swarm; else NAN or NULL. */
    double applied_steps;
    double loss;
    double is_stalled;
    double stall_ahead_s;
    const char *stall_cause;
    const uint32_t *stall_members;
    uint32_t stall_member_count;
    const struct left_out_member *left_out;
    uint32_t left_out_count;
    double daily_bytes;    /* also NAN without a budget */
    double is_over_budget; /* the same */
    double group_faults;   /* also NAN without masked groups */
    /* What members said and the node heard, by seconds since its round began:
     * up to each bound, but not to the one before, and above all. */
    const double *bounds;
    const uint64_t *within;
    unsigned bound_count;
    double sum_s;
};

/* False: there are fewer than `number` + 1. */
bool membership_count(struct membership *membership, size_t number,
                      struct membership_counts *counts);
/*
 * Members of the swarm of a node: calm, prestorm, storm, adapting, those that
 * do not say, and silent ones. False: there is no such node, or NULL.
 *
 *   asks  in  true: all members are asked, for the next time
 */
enum { MEMBERSHIP_STATES = 6 };
bool membership_fleet(struct membership *membership, size_t number, bool asks,
                      const char **swarm, uint32_t counts[MEMBERSHIP_STATES]);
/* Says goodbye and closes its handles; NULL: nothing. */
void membership_end(struct membership *membership);
/*
 * Whether nothing of it is at work any more, once it ended and the loop has run
 * since.
 */
bool membership_is_over(const struct membership *membership);
/* It is over: what it holds is kept. */
void membership_free(struct membership *membership);

/* ==== Membership model (membership_model.c) =============================== */

/*
 * Submits weights to a swarm and reads its global model. All functions accept a
 * NULL membership. Call them on the recorder's loop only.
 */

#define MEMBERSHIP_REASON_SIZE 576

/* The swarm whose model the recorder shares. A neighbourhood is not one. */
struct swarm_info {
    const char *name;
    const struct qres_training *training; /* NULL: a gossip swarm */
    const struct qres_swarm_policy *policy;
    const struct privacy_terms *privacy; /* if the join file sets them */
    const struct group_report *group;    /* with masked groups, or NULL */
    const char *warning;  /* for the script, and static; or NULL */
    double norm;          /* of a gossip swarm: the limit for weights */
    uint64_t sent_bytes;  /* with IP, UDP and link headers */
    bool is_current;      /* it has peers, and knows of no newer model */
    uint32_t length;      /* weights of a vector swarm; 0: the built-in model */
    unsigned quorum;      /* members whose updates a model requires */
    bool binds_parent;    /* a change must start from the newest model */
    bool carries_loss;    /* its models have the mean of the members' losses */
    bool is_protected;    /* by `privacy` or secure aggregation */
    bool is_paced;        /* steps wait for members that are training */
    bool is_waiting;      /* they do so now, or the trainer is supervised */
    bool is_weighted;     /* by the members' numbers of examples */
    bool is_forecast;     /* the recorder submits the weights itself */
    uint64_t step_us;     /* duration of a training step, by the wall clock */
    uint64_t start_us;    /* when step 0 began */
    uint64_t valid_steps; /* in which a vector counts towards global models */
    uint64_t submissions; /* accepted in this membership */
    enum qres_submission submission; /* state of the last one */
    unsigned scale;                  /* it was multiplied by 2^scale */
    uint32_t blocks;                 /* N of its privacy budget, or 0 */
    uint32_t honest;                 /* h of its privacy budget, or 0 */
    uint32_t vanished;               /* its weights that were rounded to 0 */
};

/* Returns false if the recorder is in no such swarm. */
bool membership_describe(struct membership *membership,
                         struct swarm_info *info);

/* A committee swarm requires finite values. */
struct model_submission {
    const double *values;
    size_t count;
    /* Instead, under an exact policy. `base` is the initial model, or empty. */
    struct qres_cell trained;
    struct qres_cell base;
    double error;          /* the model's error, 0 or more; NAN if unknown */
    bool is_change;        /* instead of weights; only in a committee swarm */
    bool is_block_sum;     /* one block moves `values` by at most 1 */
    bool is_packed;        /* they came as 32-bit integers */
    const uint8_t *parent; /* [32] digest of the starting model; or NULL */
    double loss;           /* NAN if unknown; only in a committee swarm */
    uint32_t examples;     /* 0 if unknown */
    /* Only under an extended policy. Only a change has values. */
    enum qres_submission_kind kind;
    const struct qres_metric *metrics; /* valid, with distinct names */
    uint32_t metric_count;             /* up to qres_policy_metrics() */
};

/*
 * Submits weights to a vector swarm, replacing any earlier submission. They are
 * published in each step until a global model includes them.
 *
 * Returns 0, QRES_E_STATE outside a vector swarm or if privacy forbids it,
 * QRES_E_ARG for a wrong length or a value that is not finite, QRES_E_RANGE
 * for an excessive norm, QRES_E_END if its parent is outdated, QRES_E_VERSION
 * if that recurs for one model of a swarm with masked groups, or QRES_E_IO or
 * QRES_E_MEMORY if a trained model cannot be kept.
 */
int membership_submit(struct membership *membership,
                      const struct model_submission *submission,
                      struct fault *fault);

enum trainer_event {
    TRAINER_WAITS,    /* for the outcome, which watchers may receive at once */
    TRAINER_LEFT,     /* without the outcome, so the submission will expire */
    TRAINER_DETACHED, /* it never meant to wait, so expiry is an hour later */
    TRAINER_ANSWERED, /* with the outcome */
    TRAINER_STARTS,   /* from the newest model, withdrawing the submission */
    TRAINER_WORKS,    /* so steps wait for it a little longer */
    TRAINER_IDLES,    /* so steps do not wait for it */
    TRAINER_FAILS,    /* which is a stall, until it starts or changes */
    TRAINER_CHANGES,  /* the model: it has submitted a change */
    TRAINER_SUPERVISED, /* steps wait for it until the node stops */
    TRAINER_ENDS        /* without the outcome, withdrawing the submission */
};

/* Reports the state of the client. Only a committee swarm uses it. */
void membership_note_trainer(struct membership *membership,
                             enum trainer_event event);

/* Explains why no global model includes the submission yet. */
void membership_explain_wait(struct membership *membership,
                             char reason[MEMBERSHIP_REASON_SIZE]);

enum swarm_view {
    SWARM_VIEW_GLOBAL, /* identical on all members */
    SWARM_VIEW_LOCAL   /* weighted by this node's reputation scores */
};

/*
 * Reads the newest model, whose values are valid until the next call or event.
 * Returns false if there is none yet.
 */
bool membership_model(struct membership *membership, enum swarm_view view,
                      struct swarm_model *model);

/*
 * Reads the model that the last submission evaluated, without its values. It
 * may be the initial one. Returns false if the node no longer knows it.
 */
bool membership_evaluated(struct membership *membership,
                          struct swarm_model *model);

/* Returns the past models, or NULL outside a committee swarm. */
const struct model_history *membership_history(struct membership *membership);

/*
 * Reads the first estimate (spec/first_estimate.md), which has no digest and no
 * contributors. Returns false if there is none, or there is a global model.
 */
bool membership_estimate(struct membership *membership,
                         struct swarm_model *model);

/* Receives the new models of a vector swarm. */
struct model_watcher {
    /*
     * `events` is a set of enum qres_averager_event. The callback may read the
     * model and submit. A last call with 0 reports that the membership has
     * ended; the watcher is then no longer registered.
     */
    void (*on_model)(void *context, unsigned events);
    /* Optional: the node discarded the submission. The strings stay valid. */
    void (*on_failure)(void *context, const char *code, const char *message);
    /* Optional: the node stopped sending it; submitting it again resumes. */
    void (*on_withdrawal)(void *context);
    void *context;
    struct model_watcher *next; /* private */
};

/*
 * Registers a watcher, which must stay valid until the membership ends. Does
 * nothing if it is registered already, or outside a vector swarm.
 */
void membership_watch(struct membership *membership,
                      struct model_watcher *watcher);

/* ==== Fit child (forecast_sharing.c) ====================================== */

/* The child process that fits a recorder's forecast weights. */

#define FIT_OPTION "--forecast-fit" /* STATE STREAM COLUMN; "": the default */

/* Writes a struct fit_result to standard output. Returns the exit code. */
int fit_child_run(char **words);

/* ==== Forecast sharing (forecast_sharing.c) =============================== */

/*
 * The recorder's part in a forecast swarm. Spec: spec/forecasting.md 6 and 7. A
 * child process fits the weights and a worker thread stores the global model,
 * so neither delays recording.
 */

struct forecast_sharing;

struct forecast_sharing_config {
    uv_loop_t *loop;
    const struct settings *settings;
    const char *state;
    struct membership *membership; /* the current one, or NULL */
    bool is_behind; /* a backlog is being recorded, so a fit would be early */
};

/*
 * Call once a second. Submits weights when they are due and stores new global
 * models. Allocates `*sharing`, which starts as NULL, in a forecast swarm only.
 */
void forecast_sharing_tick(struct forecast_sharing **sharing,
                           const struct forecast_sharing_config *config);

/* Ends a running fit, so that the loop can return. Accepts NULL. */
void forecast_sharing_stop(struct forecast_sharing *sharing);

/* Call after the loop has returned. Accepts NULL. */
void forecast_sharing_free(struct forecast_sharing *sharing);

/* ==== Boot identifier (submission_store.c) ================================ */

enum { BOOT_ID_SIZE = 36 };

/* It changes whenever the machine starts. False if the system has none. */
bool boot_id_read(uint8_t id[BOOT_ID_SIZE]);

#endif
