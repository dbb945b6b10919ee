/*
 * blurring.c: what a node of the recorder says within its privacy budget.
 *
 * Module: recorder/node.
 *
 * A release is drawn on the loop, kept by a worker, and only then given to the
 * node, which says it again and again while it stands.
 */

#include "recorder_node_private.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base_json.h"
#include "hook.h"
#include "host_member.h"
#include "link_udp.h"
#include "settings.h"
#include "swarm_founding.h"
#include "wall_clock.h"

/* ---- terms --------------------------------------------------------------- */

static void take_settings(struct blurring *blurring,
                          const struct settings *settings,
                          const struct join_file *file, uv_loop_t *loop) {
    memcpy(blurring->name, file->certificate.swarm, 8);
    qres_store64(blurring->name + 8, file->certificate.serial);
    blurring->own = settings->privacy;
    blurring->is_named = protection_is_named(settings, "privacy");
    privacy_terms_complete(&blurring->own);
    if (file->privacy.blocks != 0) { /* settings can only tighten these terms */
        struct privacy_terms terms = join_privacy_terms(&file->privacy);

        if (blurring->own.epsilon > 0) {
            terms.epsilon = fmin(terms.epsilon, blurring->own.epsilon);
            terms.delta = fmin(terms.delta, blurring->own.delta);
        }
        blurring->own = terms;
    }
    blurring->own.dimension = QRES_LAG_COUNT;
    blurring->loop = loop;
    blurring->work.data = blurring;
}

void blurring_open_committee(struct blurring *blurring,
                             const struct settings *settings,
                             const struct join_file *file,
                             const struct qres_swarm_policy *policy,
                             uv_loop_t *loop) {
    take_settings(blurring, settings, file, loop);
    blurring->own.standing_s = (policy->period_us + 999999) / 1000000;
    blurring->policy = policy;
    blurring->training = &file->training;
    blurring->is_masked = file->training.is_masked != 0;
    if (settings->privacy.standing_s != 0) {
        news("warning: `privacy-days` has no effect in this swarm, where each "
             "submission is one noised update");
    }
}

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
    take_settings(blurring, settings, file, loop);
    blurring->policy = &member_inside(member).config->policy;
    blurring->member = member;
    if (blurring->own.epsilon > 0) {
        member_blur(member);
    }
}

static struct privacy_price find_shared_price(const struct blurring *blurring) {
    return blurring->training != NULL
               ? noise_rules_even_price(&blurring->group.noise)
               : noise_rules_price(&blurring->group.noise);
}

/* A node whose own budget is smaller than the roster's stays out. */
static enum blurring_mode choose_mode(const struct blurring *blurring) {
    const struct blurring_group *group = &blurring->group;
    struct privacy_terms terms;
    struct privacy_price own;
    uint32_t honest = noise_honest(group->members);

    if (!noise_is_shared(&group->noise)) {
        if (blurring->training != NULL && blurring->is_masked &&
            blurring->own.epsilon > 0) {
            news("warning: `privacy` is set, but the roster adds no noise, so "
                 "the node submits no model updates; create a roster with "
                 "`qres swarm roster DIR --epsilon %g`%s",
                 fmin(blurring->own.epsilon, NOISE_EPSILON_MAX),
                 blurring->own.blocks != 0 ? " and this node's --privacy-blocks"
                                           : "");
            return BLURRING_SUSPENDED;
        }
        return BLURRING_ALONE;
    }
    terms = noise_rules_terms(&group->noise, QRES_LAG_COUNT);
    if (blurring->own.epsilon > 0 && blurring->own.blocks != terms.blocks) {
        news("warning: the roster has %s and privacy-blocks %u, but this node "
             "has privacy-blocks %u, where 0 means a budget per member; the "
             "node submits no model updates until they match",
             privacy_describe(&terms, honest).text, terms.blocks,
             blurring->own.blocks);
        return BLURRING_SUSPENDED;
    }
    if (blurring->own.epsilon > 0 &&
        (privacy_price(&own, &blurring->own) != QRES_OK ||
         own.allowed < find_shared_price(blurring).allowed)) {
        news("warning: the roster's privacy budget (%s, delta %g) "
             "exceeds this node's (%s, delta %g), so the node submits "
             "no model updates; relax `privacy` and `privacy-delta`, or create "
             "a stricter roster with `qres swarm roster --epsilon`",
             privacy_describe(&terms, honest).text, terms.delta,
             privacy_describe(&blurring->own, honest).text,
             blurring->own.delta);
        return BLURRING_SUSPENDED;
    }
    news("the roster shares the noise: %s and delta %g cover %" PRIu32
         " sum%s, provided that every sum contains %" PRIu32 " honest nodes, "
         "which holds if at most %" PRIu32 " of the group's %" PRIu32
         " collude",
         privacy_describe(&terms, honest).text, terms.delta, terms.releases,
         terms.releases == 1 ? "" : "s", honest,
         noise_colluders(group->members), group->members);
    return BLURRING_SHARED;
}

/* Without the file, a restored backup would look like a new member. */
static void store_unused_budget(const struct privacy_budget *budget) {
    struct fault fault = {0};

    if (access(budget->path, F_OK) != 0) {
        news(
            "%s: starting a new privacy budget; if this node has spent one "
            "before its state was lost or restored, its real epsilon is higher",
            budget->path);
    }
    if (privacy_budget_keep(budget, &fault) != QRES_OK) {
        news("%s: %s", budget->path, fault.reason);
    }
}

static void count_restored_budget(const struct blurring *blurring,
                                  struct privacy_budget *budget) {
    const char *remedy = budget->made == budget->missing
                             ? "if this node has never published an update, "
                               "delete the file and restart it"
                             : "no action is needed";

    if (blurring->training != NULL && !blurring->is_masked) {
        /* A client may have submitted any number of changes per step. */
        budget->spent += privacy_budget_left(budget) * budget->price.loss;
        news("%s: the privacy budget file is an old copy, so the whole budget "
             "counts as spent; %s",
             budget->path, remedy);
    } else {
        news("%s: the privacy budget file is an old copy; counting %" PRIu64
             " noised updates that may have been published since as spent; %s",
             budget->path, budget->missing, remedy);
    }
}

static bool read_budget(struct blurring *blurring) {
    const struct noise_rules *noise = &blurring->group.noise;
    struct privacy_budget budget = {.path = blurring->path};
    uint32_t honest = blurring->mode == BLURRING_SHARED
                          ? noise_honest(blurring->group.members)
                          : 1;
    struct fault fault = {0};
    int result;

    if (blurring->mode == BLURRING_SHARED) {
        budget.terms = noise_rules_terms(noise, QRES_LAG_COUNT);
        budget.price = find_shared_price(blurring);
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
        count_restored_budget(blurring, &budget);
    }
    if (blurring->budget.spent != 0 &&
        blurring->budget.terms.blocks != budget.terms.blocks) {
        news("privacy-blocks cannot change after a release; restore the "
             "roster's previous value");
        return false;
    }
    if (budget.spent < blurring->budget.spent) { /* the file was removed */
        budget.spent = blurring->budget.spent;
        budget.made = blurring->budget.made;
        budget.honest = blurring->budget.honest;
    }
    budget.honest = budget.honest > honest ? budget.honest : honest;
    blurring->budget = budget;
    if (budget.made == 0) {
        store_unused_budget(&budget);
    }
    /* The previous process may have failed to sync the file. */
    blurring->is_durable = blurring->mode == BLURRING_ALONE &&
                           privacy_budget_stands(&budget, link_udp_now()) &&
                           privacy_budget_keep(&budget, &fault) == QRES_OK;
    return true;
}

static void warn_if_useless(struct blurring *blurring) {
    const struct blurring_group *group = &blurring->group;
    struct privacy_fleet fleet = {
        .terms = blurring->budget.terms,
        .nodes = group->nodes != 0 ? group->nodes
                                   : swarm_policy_nodes(blurring->policy),
        .authors = blurring->policy->authors,
        .norm = (double)blurring->policy->norm / QRES_Q16_ONE,
        .group = group->most < group->nodes ? group->most : group->nodes,
        .is_unshared = blurring->mode != BLURRING_SHARED,
        .is_training = blurring->training != NULL};

    if (fleet.is_training) {
        fleet.terms.dimension = qres_training_coefficients(blurring->training);
    }
    if (fleet.nodes != 0 && blurring->mode != BLURRING_SUSPENDED) {
        privacy_format_warning(&fleet, blurring->warning);
    }
    if (blurring->warning[0] != '\0') {
        news("warning: %s", blurring->warning);
    }
}

static bool check_length(const struct blurring *blurring) {
    if (blurring->training != NULL &&
        qres_training_coefficients(blurring->training) > CHANGE_LANES_MAX) {
        news("`privacy` supports at most %d coefficients, but this swarm has "
             "%u; create one with `qres swarm init DIR --model FILE "
             "--coefficients %d`",
             CHANGE_LANES_MAX, qres_training_coefficients(blurring->training),
             CHANGE_LANES_MAX);
        return false;
    }
    return true;
}

static bool check_unit(const struct blurring *blurring) {
    uint32_t blocks = blurring->mode == BLURRING_SHARED
                          ? blurring->group.noise.blocks
                          : blurring->own.blocks;
    struct fault fault = {0};

    if (privacy_blocks_check(blocks, blurring->training, &fault) != QRES_OK) {
        news("%s", fault.reason);
        return false;
    }
    return true;
}

static bool counts_blocks(const struct blurring *blurring) {
    return blurring->is_on && blurring->budget.terms.blocks != 0;
}

static bool is_same(const struct blurring_group *left,
                    const struct blurring_group *right) {
    return noise_rules_equal(&left->noise, &right->noise) &&
           left->nodes == right->nodes && left->most == right->most &&
           left->members == right->members;
}

bool blurring_apply(struct blurring *blurring,
                    const struct blurring_group *group) {
    if (blurring->policy == NULL ||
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
        /* A roster can arrive after membership_check_protection(). */
        if (!blurring->is_named && access(blurring->path, F_OK) == 0) {
            news("this node submits no model updates, because "
                 "it " PROTECTION_NO_NOISE);
            blurring->mode = BLURRING_SUSPENDED;
            blurring->is_on = true; /* or its weights would enter a sum */
            return false;
        }
        return true;
    }
    if (!check_unit(blurring) || !check_length(blurring) ||
        !read_budget(blurring)) {
        blurring->mode = BLURRING_SUSPENDED;
        blurring->is_on = blurring->own.epsilon > 0;
        return false;
    }
    if (counts_blocks(blurring) && blurring->mode != BLURRING_SUSPENDED) {
        news("the privacy budget is %s; " PRIVACY_BLOCK_CAVEAT,
             privacy_describe(&blurring->budget.terms, blurring->budget.honest)
                 .text);
    }
    warn_if_useless(blurring);
    return true;
}

bool blurring_suspend(struct blurring *blurring) {
    blurring->mode = BLURRING_SUSPENDED;
    blurring->is_on = blurring->own.epsilon > 0;
    if (blurring->is_on && !read_budget(blurring)) {
        return false;
    }
    blurring->budget.price.allowed = 0; /* the price of a sum is unknown */
    return true;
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
        if (blurring->has_ended) {
            return;
        }
        if (blurring->training != NULL) {
            blurring->on_change(blurring->context, blurring->noised);
        } else {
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
        blurring->is_busy || blurring->training != NULL) {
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

/* ---- changes of a user's model ------------------------------------------- */

const char *blurring_refusal(struct blurring *blurring, bool is_block_sum) {
    if (blurring->mode == BLURRING_SUSPENDED) {
        return "the node submits no updates, because the roster does not "
               "satisfy its `privacy` setting or its privacy state is "
               "unreadable; see the recorder's log";
    }
    if (is_block_sum != counts_blocks(blurring)) {
        return is_block_sum
                   ? "the submission requires a privacy budget per block, but "
                     "this node has none; use `qres swarm create "
                     "--block-epsilon`, or set `privacy` and `privacy-blocks` "
                     "as in any roster"
                   : "this node's privacy budget is per block, which does not "
                     "protect ordinary training; submit the result of "
                     "qres.class_sums, or use a swarm without block privacy";
    }
    if (blurring->is_on && !blurring_can_spend(blurring)) {
        return blurring->mode == BLURRING_SHARED
                   ? "the privacy budget is spent; stop training and keep the "
                     "current model, or raise the roster's epsilon"
                   : "the privacy budget is spent; stop training and keep the "
                     "current model, or raise `privacy`";
    }
    return NULL;
}

static void charge(uv_work_t *work) {
    struct blurring *blurring = work->data;
    struct fault fault = {0};

    blurring->result = privacy_budget_charge(&blurring->next, &fault);
}

bool blurring_draw(struct blurring *blurring, const int32_t *change) {
    const struct qres_random random = {privacy_random, NULL};
    const struct qres_training *training = blurring->training;
    double clip = ldexp(blurring->own.bound, training->fraction_bits);
    const struct change_lanes lanes = change_lanes_alone(
        &blurring->budget.price, (uint32_t)fmax(1, fmin(clip, training->norm)),
        qres_training_coefficients(training));
    int32_t update[CHANGE_LANES_MAX];

    QRES_ASSERT(blurring->is_on && !blurring->is_masked);
    if (change_lanes_draw(&lanes, change, update, &random) != QRES_OK) {
        news(BLURRING_NO_RANDOMNESS);
        return false;
    }
    change_lanes_mean(&lanes, update, 1, training->norm, blurring->noised);
    return true;
}

void blurring_charge(struct blurring *blurring) {
    /* A change that is replaced here has not left, so one charge suffices. */
    if (!blurring->is_busy) {
        blurring->next = blurring->budget;
        blurring->is_busy = uv_queue_work(blurring->loop, &blurring->work,
                                          charge, is_kept) == 0;
    }
}

/* ---- shutdown and status ------------------------------------------------- */

void blurring_end(struct blurring *blurring) {
    blurring->has_ended = true;
    blurring->is_on = false;
}

void blurring_free(struct blurring *blurring) {
    free(blurring->path);
}

/* In the unit of the budget. */
static double find_spent_epsilon(const struct privacy_budget *budget) {
    return (double)qres_loss_epsilon(budget->spent, budget->price.odds) /
           (double)QRES_LOSS_ONE;
}

double blurring_epsilon(const struct blurring *blurring) {
    const struct privacy_budget *budget = &blurring->budget;

    return counts_blocks(blurring)
               ? privacy_member_epsilon(budget->spent, budget->price.odds,
                                        budget->terms.blocks, budget->honest)
               : find_spent_epsilon(budget);
}

static bool is_publishing(const struct blurring *blurring) {
    if (blurring->training != NULL) {
        return blurring->mode != BLURRING_SUSPENDED && !blurring->is_failing &&
               privacy_budget_left(&blurring->budget) != 0;
    }
    return blurring->mode == BLURRING_SHARED
               ? blurring->has_sum
               : blurring_release(blurring, link_udp_now()) != NULL;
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

static void write_block_budget(const struct privacy_budget *budget,
                               struct json *json) {
    if (budget->terms.blocks == 0) {
        json_null(json, "block");
        return;
    }
    json_open(json, "block", '{');
    json_count(json, "blocks", budget->terms.blocks);
    json_approximate(json, "epsilon", budget->terms.epsilon);
    json_real(json, "spent_epsilon", find_spent_epsilon(budget), 6);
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
    json_approximate(json, "epsilon",
                     privacy_member_budget(&budget->terms, budget->honest));
    json_approximate(json, "delta", budget->terms.delta);
    json_real(json, "spent_epsilon", blurring_epsilon(blurring), 6);
    json_count(json, "releases", budget->made);
    json_count(json, "releases_left", privacy_budget_left(budget));
    json_bool(json, "speaks", is_publishing(blurring));
    json_text(json, "warning",
              blurring->warning[0] != '\0' ? blurring->warning : NULL);
    write_shared(blurring, json);
    write_block_budget(budget, json);
    json_close(json, '}');
}
