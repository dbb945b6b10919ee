/*
 * blurring.c: what a node of the recorder says within its privacy budget.
 *
 * Program: qresd.
 *
 * A release is drawn on the loop, kept by a worker, and only then given to the
 * node, which says it again and again while it stands.
 */
#ifdef QRES_HAVE_SODIUM

#include "blurring.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "link_udp.h"
#include "hook.h"
#include "swarm_founding.h"
#include "wall_clock.h"

/* ---- terms --------------------------------------------------------------- */

void blurring_open(struct blurring *blurring, const struct settings *settings,
                   struct member *member, const struct join_file *file,
                   uv_loop_t *loop) {
    if (file->column_count != 0) {
        if (settings->privacy.epsilon > 0) {
            news("warning: `privacy` does not apply to a neighbourhood: hourly "
                 "sensor means are sent to neighbours without noise");
        }
        return;
    }
    memcpy(blurring->name, file->certificate.swarm, 8);
    qres_store64(blurring->name + 8, file->certificate.serial);
    blurring->own = settings->privacy;
    privacy_terms_complete(&blurring->own);
    blurring->own.dimension = QRES_LAG_COUNT;
    blurring->policy = &member_inside(member).config->policy;
    blurring->member = member;
    blurring->loop = loop;
    blurring->work.data = blurring;
    if (blurring->own.epsilon > 0) {
        member_blur(member);
    }
}

/* A node whose own budget is smaller than the roster's stays out. */
static enum blurring_mode choose_mode(const struct blurring *blurring) {
    const struct blurring_group *group = &blurring->group;
    struct privacy_terms terms;
    struct privacy_price own;

    if (!noise_is_shared(&group->noise)) {
        return BLURRING_ALONE;
    }
    terms = noise_rules_terms(&group->noise, QRES_LAG_COUNT);
    if (blurring->own.epsilon > 0 &&
        (privacy_price(&own, &blurring->own) != QRES_OK ||
         own.allowed < noise_rules_price(&group->noise).allowed)) {
        news("warning: the roster's privacy budget (epsilon %g, delta %g) "
             "exceeds this node's (epsilon %g, delta %g), so the node submits "
             "no model updates; relax `privacy` and `privacy-delta`, or create "
             "a stricter roster with `qres swarm roster --epsilon`",
             terms.epsilon, terms.delta, blurring->own.epsilon,
             blurring->own.delta);
        return BLURRING_SUSPENDED;
    }
    news("the roster shares the noise: epsilon %g and delta %g cover %" PRIu32
         " sum%s, provided that every sum contains %" PRIu32 " honest nodes, "
         "which holds if at most %" PRIu32 " of the group's %" PRIu32
         " collude",
         terms.epsilon, terms.delta, terms.releases,
         terms.releases == 1 ? "" : "s", noise_honest(group->members),
         noise_colluders(group->members), group->members);
    return BLURRING_SHARED;
}

static bool read_budget(struct blurring *blurring) {
    const struct noise_rules *noise = &blurring->group.noise;
    struct privacy_budget budget = {.path = blurring->path};
    struct fault fault = {0};
    int result;

    if (blurring->mode == BLURRING_SHARED) {
        budget.terms = noise_rules_terms(noise, QRES_LAG_COUNT);
        budget.price = noise_rules_price(noise);
        memcpy(budget.member, blurring->name, sizeof budget.member);
        result = privacy_budget_read(&budget, wall_clock_speed(), &fault);
    } else {
        result =
            privacy_budget_open(&budget, blurring->path, &blurring->own,
                                blurring->name, wall_clock_speed(), &fault);
    }
    if (result != QRES_OK) {
        news("%s: %s", blurring->path, fault.reason);
        return false;
    }
    if (budget.missing != 0) {
        news("%s: the privacy budget file is an old copy; counting %" PRIu64
             " noised updates that may have been published since as spent; no "
             "action is needed",
             blurring->path, budget.missing);
    }
    if (budget.spent < blurring->budget.spent) { /* the file was removed */
        budget.spent = blurring->budget.spent;
        budget.made = blurring->budget.made;
    }
    blurring->budget = budget;
    /* The previous process may have failed to sync the file. */
    blurring->is_durable = blurring->mode == BLURRING_ALONE &&
                           privacy_budget_stands(&budget, link_udp_now()) &&
                           privacy_budget_keep(&budget, &fault) == QRES_OK;
    return true;
}

static void warn_if_useless(struct blurring *blurring) {
    const struct blurring_group *group = &blurring->group;
    const struct privacy_fleet fleet = {
        .terms = blurring->budget.terms,
        .nodes = group->nodes != 0 ? group->nodes
                                   : swarm_policy_nodes(blurring->policy),
        .authors = blurring->policy->authors,
        .norm = (double)blurring->policy->norm / QRES_Q16_ONE,
        .group = group->most < group->nodes ? group->most : group->nodes,
        .is_unshared = blurring->mode != BLURRING_SHARED};

    if (fleet.nodes != 0 && blurring->mode != BLURRING_SUSPENDED) {
        privacy_format_warning(&fleet, blurring->warning);
    }
    if (blurring->warning[0] != '\0') {
        news("warning: %s", blurring->warning);
    }
}

static bool is_same(const struct blurring_group *left,
                    const struct blurring_group *right) {
    return noise_rules_equal(&left->noise, &right->noise) &&
           left->nodes == right->nodes && left->most == right->most &&
           left->members == right->members;
}

bool blurring_apply(struct blurring *blurring,
                    const struct blurring_group *group) {
    if (blurring->member == NULL ||
        (group != NULL && is_same(group, &blurring->group))) {
        return true;
    }
    if (group != NULL) {
        blurring->group = *group;
    }
    blurring->mode = choose_mode(blurring);
    blurring->is_on =
        blurring->own.epsilon > 0 || blurring->mode == BLURRING_SHARED;
    blurring->is_spent = false;
    blurring->warning[0] = '\0';
    if (!blurring->is_on) {
        if (access(blurring->path, F_OK) == 0) {
            news("warning: this node used differential privacy before, but "
                 "`privacy` is now off: it publishes its weights without "
                 "noise; set `privacy` again if this is unintended");
        }
        return true;
    }
    if (!read_budget(blurring)) {
        blurring->mode = BLURRING_SUSPENDED;
        blurring->is_on = blurring->own.epsilon > 0;
        return false;
    }
    warn_if_useless(blurring);
    return true;
}

bool blurring_suspend(struct blurring *blurring) {
    blurring->mode = BLURRING_SUSPENDED;
    blurring->is_on = blurring->own.epsilon > 0;
    return !blurring->is_on || read_budget(blurring);
}

/* ---- updates with the full noise ----------------------------------------- */

/* What the node says from now on; NULL: nothing. */
static void say(const struct blurring *blurring, const int32_t *release) {
    if (!blurring->is_masked) {
        member_say(blurring->member, release);
    }
}

static void keep(uv_work_t *work) {
    struct blurring *blurring = work->data;
    struct fault fault = {0};

    blurring->result = privacy_budget_keep(&blurring->next, &fault);
}

static void is_kept(uv_work_t *work, int status) {
    struct blurring *blurring = work->data;
    bool has_failed = status != 0 || blurring->result != QRES_OK;

    blurring->is_busy = false;
    if (has_failed != blurring->is_failing) {
        blurring->is_failing = has_failed;
        news("%s: %s", blurring->path,
             has_failed ? "cannot write the privacy budget; the node publishes "
                          "no model updates until it can; check the free space "
                          "and permissions"
                        : "the privacy budget can be written again; publishing "
                          "resumes");
    }
    if (!has_failed) {
        blurring->budget = blurring->next;
        blurring->is_durable = true;
        if (!blurring->has_ended) {
            say(blurring, blurring->budget.said);
        }
    }
}

bool blurring_can_spend(struct blurring *blurring) {
    if (privacy_budget_left(&blurring->budget) == 0 && !blurring->is_spent) {
        blurring->is_spent = true;
        news(
            "the privacy budget is spent; the node %s",
            blurring->mode == BLURRING_SHARED
                ? "enters no more sums unless the roster's epsilon is raised"
                : "publishes no more model updates unless `privacy` is raised");
    }
    return !blurring->is_spent;
}

static void keep_next(struct blurring *blurring) {
    blurring->is_busy =
        uv_queue_work(blurring->loop, &blurring->work, keep, is_kept) == 0;
}

void blurring_tend(struct blurring *blurring, uint64_t now_us) {
    const struct qres_random random = {privacy_random, NULL};
    int32_t own[QRES_LAG_COUNT];
    int32_t common[QRES_LAG_COUNT];

    if (!blurring->is_on || blurring->mode != BLURRING_ALONE ||
        blurring->is_busy) {
        return;
    }
    if (privacy_budget_stands(&blurring->budget, now_us)) {
        if (blurring->is_durable) {
            say(blurring, blurring->budget.said);
        } else {
            /* Rewriting the file failed in read_budget. */
            blurring->next = blurring->budget;
            keep_next(blurring);
        }
        return;
    }
    say(blurring, NULL);
    if (!blurring_can_spend(blurring) ||
        !member_models(blurring->member, own, common)) {
        return;
    }
    blurring->next = blurring->budget;
    if (privacy_budget_draw(&blurring->next, now_us, own, common, &random) ==
        QRES_OK) {
        keep_next(blurring);
    }
}

const int32_t *blurring_release(const struct blurring *blurring,
                                uint64_t now_us) {
    return blurring->mode == BLURRING_ALONE && blurring->is_durable &&
                   privacy_budget_stands(&blurring->budget, now_us)
               ? blurring->budget.said
               : NULL;
}

void blurring_end(struct blurring *blurring) {
    blurring->has_ended = true;
    blurring->is_on = false;
}

void blurring_free(struct blurring *blurring) {
    free(blurring->path);
}

double blurring_epsilon(const struct blurring *blurring) {
    const struct privacy_budget *budget = &blurring->budget;

    return (double)qres_loss_epsilon(budget->spent, budget->price.odds) /
           (double)QRES_LOSS_ONE;
}

static void write_shared(const struct blurring *blurring, struct json *json) {
    uint32_t members = blurring->group.members;

    if (!noise_is_shared(&blurring->group.noise)) {
        json_null(json, "shared_noise");
        return;
    }
    json_open(json, "shared_noise", '{');
    json_bool(json, "takes_part", blurring->mode == BLURRING_SHARED);
    json_count(json, "honest_min", noise_honest(members));
    json_count(json, "colluders_max", noise_colluders(members));
    json_close(json, '}');
}

void blurring_write(const struct blurring *blurring, struct json *json,
                    const char *key) {
    const struct privacy_budget *budget = &blurring->budget;

    if (!blurring->is_on) {
        json_null(json, key);
        return;
    }
    json_open(json, key, '{');
    json_approximate(json, "epsilon", budget->terms.epsilon);
    json_approximate(json, "delta", budget->terms.delta);
    json_real(json, "spent_epsilon", blurring_epsilon(blurring), 6);
    json_count(json, "releases", budget->made);
    json_count(json, "releases_left", privacy_budget_left(budget));
    json_bool(json, "speaks",
              blurring->mode == BLURRING_SHARED
                  ? blurring->has_sum
                  : blurring_release(blurring, link_udp_now()) != NULL);
    json_text(json, "warning",
              blurring->warning[0] != '\0' ? blurring->warning : NULL);
    write_shared(blurring, json);
    json_close(json, '}');
}

#endif
