/*
 * blurring.h: what a node of the recorder says within its privacy budget.
 *
 * Module: recorder/node. Spec: spec/privacy.md 3 and 5. Needs libsodium.
 */
#ifndef QRESD_BLURRING_H
#define QRESD_BLURRING_H

#include <uv.h>

#include "change_lanes.h"
#include "host_member.h"
#include "privacy_plan.h"
#include "settings.h"
#include "json_writer.h"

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

    /* In a committee swarm; otherwise `training` is NULL. */
    const struct qres_training *training;
    int32_t noised[CHANGE_LANES_MAX]; /* waits for its charge to be durable */
    /* Set by the owner: receives the result of blurring_submit(). */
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
const char *blurring_refusal(struct blurring *blurring);
/*
 * Clips a change of K values, adds the full noise and charges the budget. Calls
 * on_change() once the charge is durable. A failure is logged, and nothing is
 * published. Requires `is_on`, no masks and no refusal. Returns false, without
 * a charge, if the random number generator fails.
 */
bool blurring_submit(struct blurring *blurring, const int32_t *change);
void blurring_end(struct blurring *blurring);
void blurring_free(struct blurring *blurring);

/* The epsilon of all that was said. */
double blurring_epsilon(const struct blurring *blurring);
/* A JSON object, or null. */
void blurring_write(const struct blurring *blurring, struct json *json,
                    const char *key);

#endif
