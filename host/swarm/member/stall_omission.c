/*
 * stall_omission.c: finds the members that the models keep leaving out.
 *
 * Module: swarm/member.
 *
 * Each member has a score. A model without the member adds to it only if the
 * member was working both before and after that model, so members that are idle
 * or absent score nothing. A model that lists the member subtracts more than
 * one miss adds, so losing a part of the steps does no harm either.
 */
#include "stall_watch.h"

enum {
    SCORE_MAX = 2 * QRES_SUBMISSION_AGE_MAX, /* the member is reported */
    SCORE_STRIDE = 4, /* of a listing, and at most of an observation */
    LASTING_STEPS = 5,
    LASTING_S = 30,
    QUIET_S = 60
};

static int limit_score(int score, int least) {
    return score < least ? least : score > SCORE_MAX ? SCORE_MAX : score;
}

static bool is_training(enum stall_work work) {
    return work == WORK_TRAINING || work == WORK_LATE;
}

static void add_misses(const struct stall_watch *watch,
                       struct stall_omission *omission, enum stall_work work) {
    int points = work == WORK_LATE || omission->unjudged > SCORE_STRIDE
                     ? SCORE_STRIDE
                     : (int)omission->unjudged;

    if (omission->score == 0) {
        omission->first_us = watch->elapsed_us;
    }
    omission->score = limit_score(omission->score + points, 0);
    omission->lateness =
        limit_score(omission->lateness + (is_training(work) ? points : -points),
                    -SCORE_MAX);
    if (omission->score == SCORE_MAX &&
        watch->elapsed_us - omission->first_us >=
            stall_watch_span(watch, LASTING_STEPS, LASTING_S) &&
        (omission->cause == STALL_NONE || omission->lateness == SCORE_MAX ||
         omission->lateness == -SCORE_MAX)) {
        omission->cause = omission->lateness > 0 ? STALL_LATE : STALL_LEFT_OUT;
    }
}

void stall_omission_observe(const struct stall_watch *watch,
                            struct stall_omission *omission,
                            enum stall_work work) {
    bool is_working = work == WORK_SUBMITTED || is_training(work);

    if (omission->cause == STALL_UNREACHABLE) {
        *omission = (struct stall_omission){0};
    }
    if (omission->unjudged != 0 && is_working &&
        (work == omission->work ||
         (is_training(work) && is_training(omission->work)))) {
        add_misses(watch, omission, work);
    }
    omission->unjudged = 0;
    omission->work = work;
    omission->seen_us = watch->elapsed_us;
    if (is_working) {
        omission->working_us = watch->elapsed_us;
    }
}

void stall_omission_count(const struct stall_watch *watch,
                          struct stall_omission *omission, bool is_listed) {
    if (!is_listed) {
        omission->unjudged++;
        return;
    }
    omission->score = limit_score(omission->score - SCORE_STRIDE, 0);
    if (omission->score == 0 || omission->cause == STALL_UNREACHABLE) {
        *omission = (struct stall_omission){0};
    }
    omission->unjudged = 0;
    omission->work = WORK_UNKNOWN;
    omission->seen_us = omission->working_us = watch->elapsed_us;
}

void stall_omission_review(const struct stall_watch *watch,
                           struct stall_omission *omission, bool is_missed) {
    /* Only in a chained swarm does a member that trains differ from idle. */
    bool is_idle =
        omission->work == WORK_IDLE && qres_policy_is_chained(watch->policy);
    uint64_t quiet_us = stall_watch_span(
        watch, is_idle ? 2 : STALL_MEMORY_STEPS + watch->policy->fleet,
        QUIET_S);

    if (omission->seen_us == 0) {
        omission->seen_us = watch->elapsed_us;
    }
    if (is_missed && omission->unjudged >= SCORE_STRIDE &&
        watch->elapsed_us - omission->seen_us >=
            stall_watch_span(watch, STALL_MEMORY_STEPS + watch->policy->fleet,
                             QUIET_S)) {
        omission->cause = STALL_UNREACHABLE;
    } else if (!is_missed && omission->cause != STALL_UNREACHABLE &&
               watch->elapsed_us - omission->working_us >= quiet_us) {
        /* Half remains, for a trainer that pauses after each expired change. */
        omission->cause = STALL_NONE;
        omission->first_us = watch->elapsed_us;
        if (omission->score > SCORE_MAX / 2) {
            omission->score = SCORE_MAX / 2;
        }
    }
}
