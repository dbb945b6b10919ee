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
#include "wall_clock.h"

bool blurring_open(struct blurring *blurring, const struct settings *settings,
                   struct member *member, const struct join_file *file,
                   uv_loop_t *loop) {
    const struct qres_certificate *own = &file->certificate;
    struct privacy_terms terms = settings->privacy;
    struct fault fault = {0};
    uint8_t name[16];

    if (file->column_count != 0) {
        if (terms.epsilon > 0) {
            news("warning: `privacy` does not apply to a neighbourhood: hourly "
                 "sensor means are sent to neighbours without noise");
        }
        return true;
    }
    if (!(terms.epsilon > 0)) {
        if (access(blurring->path, F_OK) == 0) {
            news("warning: this node used differential privacy before, but "
                 "`privacy` is now off: it publishes its weights without "
                 "noise; set `privacy` again if this is unintended");
        }
        return true;
    }
    memcpy(name, own->swarm, 8);
    qres_store64(name + 8, own->serial);
    terms_complete(&terms);
    terms.dimension = QRES_LAG_COUNT;
    if (privacy_budget_open(&blurring->budget, blurring->path, &terms, name,
                            wall_clock_speed(), &fault) != QRES_OK) {
        news("%s: %s", blurring->path, fault.reason);
        return false;
    }
    if (blurring->budget.missing != 0) {
        news("%s: the privacy budget file is an old copy; counting %" PRIu64
             " noised updates that may have been published since as spent; no "
             "action is needed",
             blurring->path, blurring->budget.missing);
    }
    /* The previous process may have failed to sync the file. */
    blurring->is_durable =
        privacy_budget_stands(&blurring->budget, link_udp_now()) &&
        privacy_budget_keep(&blurring->budget, &fault) == QRES_OK;
    blurring->member = member;
    blurring->loop = loop;
    blurring->work.data = blurring;
    blurring->is_on = true;
    member_blur(member);
    return true;
}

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

static void tell_spent(struct blurring *blurring) {
    if (!blurring->is_spent) {
        blurring->is_spent = true;
        news("the privacy budget is spent; the node publishes no more model "
             "updates unless `privacy` is raised");
    }
}

static void keep_next(struct blurring *blurring) {
    blurring->is_busy =
        uv_queue_work(blurring->loop, &blurring->work, keep, is_kept) == 0;
}

void blurring_tend(struct blurring *blurring, uint64_t now_us) {
    const struct qres_random random = {privacy_random, NULL};
    int32_t own[QRES_LAG_COUNT];
    int32_t common[QRES_LAG_COUNT];

    if (!blurring->is_on || blurring->is_busy) {
        return;
    }
    if (privacy_budget_stands(&blurring->budget, now_us)) {
        if (blurring->is_durable) {
            say(blurring, blurring->budget.said);
        } else {
            /* Rewriting the file failed in blurring_open. */
            blurring->next = blurring->budget;
            keep_next(blurring);
        }
        return;
    }
    say(blurring, NULL);
    if (privacy_budget_left(&blurring->budget) == 0) {
        tell_spent(blurring);
        return;
    }
    if (!member_models(blurring->member, own, common)) {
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
    return blurring->is_durable &&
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
              blurring_release(blurring, link_udp_now()) != NULL);
    json_close(json, '}');
}

#endif
