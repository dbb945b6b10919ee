/*
 * stall_watch.c: finds out why a committee member waits, and whether the wait
 * is a stall.
 *
 * Module: swarm/member.
 */
#include "stall_watch.h"

#include <stdlib.h>
#include <string.h>

#include "qres/bits.h"

enum {
    GRACE_STEPS = 5,
    GRACE_S = 15,
    PATIENCE_FACTOR = 4, /* times the recent duration of local training */
    PATIENCE_S = 60,
    PATIENCE_FIRST_S = 300,     /* while that duration is unknown */
    PATIENCE_TRAINING_S = 3600, /* for members that report their training */
    HANG_FACTOR = 8,            /* times the longest recent cycle */
    HANG_CYCLES = 3,            /* that must have been seen for that */
    CYCLE_DECAY = 32,           /* the longest loses this part in each cycle */
    CYCLE_MAX_S = 6 * 3600,     /* a longer pause is not local training */
    NEAR_STEPS = 256,           /* unlikely by chance, modulo 65536 */
    DELAY_US = 200000,          /* of a datagram on a busy machine */
    DELAY_MAX_S = 60,
    DUPLICATE_RETURNS = 6, /* more than a move or a restart causes */
    DATAGRAM_AT_HEIGHT = 5
};

/* ---- time ---------------------------------------------------------------- */

static uint64_t longer_of(uint64_t a_us, uint64_t b_us) {
    return a_us > b_us ? a_us : b_us;
}

/* Steps last from milliseconds to days, so every limit has both units. */
uint64_t stall_watch_span(const struct stall_watch *watch, uint64_t steps,
                          uint64_t seconds) {
    return longer_of(steps * watch->policy->period_us, seconds * 1000000);
}

static uint64_t age_of(const struct stall_watch *watch, uint64_t time_us) {
    return watch->elapsed_us - time_us;
}

bool stall_watch_remembers(const struct stall_watch *watch, uint64_t time_us) {
    return time_us != 0 &&
           age_of(watch, time_us) <=
               stall_watch_span(watch,
                                STALL_MEMORY_STEPS + watch->policy->fleet, 5);
}

/* A trusting swarm skips the steps of absent seats, up to half in a row. */
static uint64_t grace_of(const struct stall_watch *watch) {
    uint32_t skipped =
        watch->training->faults == 0 ? watch->policy->fleet / 2 : 0;

    return stall_watch_span(watch, GRACE_STEPS + skipped, GRACE_S);
}

/* Under early steps, every result advances the step number. */
static uint32_t count_early_steps(const struct stall_watch *watch) {
    struct qres_committee_summary summary;

    if (!qres_policy_has_early_steps(watch->policy)) {
        return 0;
    }
    qres_committee_get_summary(watch->member, &summary);
    return summary.results;
}

uint32_t stall_watch_skipped(const struct stall_watch *watch) {
    struct qres_committee_status status;

    qres_committee_get_status(watch->member, &status);
    return status.step - count_early_steps(watch) -
           qres_committee_get_progress(watch->member).clock_step;
}

static void advance_watch(struct stall_watch *watch) {
    uint64_t now_us = qres_committee_get_progress(watch->member).now_us;

    if (now_us - watch->now_us <= stall_watch_span(watch, 2, 5)) {
        watch->elapsed_us += now_us - watch->now_us;
    } else { /* the clock was set, or the process was suspended */
        for (uint32_t i = 0; i < watch->peer_count; i++) {
            watch->peers[i] =
                (struct stall_peer){.number = watch->peers[i].number,
                                    .omission = watch->peers[i].omission};
        }
        if (watch->stall.cause < STALL_DOWNLOAD) {
            watch->stall.cause = STALL_NONE;
        }
    }
    watch->now_us = now_us;
}

/* ---- peers --------------------------------------------------------------- */

struct stall_peer *stall_watch_track(struct stall_watch *watch,
                                     uint32_t number) {
    struct stall_peer *entry = watch->peers;

    for (uint32_t i = 0; i < watch->peer_count; i++) {
        if (watch->peers[i].number == number) {
            return &watch->peers[i];
        }
        if (watch->peers[i].heard_us < entry->heard_us) {
            entry = &watch->peers[i];
        }
    }
    if (watch->peer_count < STALL_PEERS_MAX) {
        entry = &watch->peers[watch->peer_count++];
    }
    *entry = (struct stall_peer){.number = number};
    return entry;
}

/*
 * A datagram shows its sender's step modulo 65536, which bounds the sender's
 * clock to one step. The height of a recent result supplies the upper bits.
 */
static struct stall_clock
sample_clock(const struct stall_watch *watch,
             const struct qres_committee_status *status, uint32_t height) {
    uint64_t period_us = watch->policy->period_us;
    uint64_t phase_us = (watch->now_us - watch->policy->start_us) % period_us;
    uint16_t lag = (uint16_t)(status->peer_step + 1 - height);
    int64_t steps = (int64_t)status->peer_step - status->step;
    struct stall_clock sample = {.is_ambiguous = llabs(steps) > NEAR_STEPS};

    if (sample.is_ambiguous && height != 0 && height <= status->step &&
        lag <= NEAR_STEPS &&
        qres_committee_get_progress(watch->member).clock_step == status->step) {
        steps = (int64_t)height - 1 + lag - status->step;
        sample.is_ambiguous = false;
    }
    sample.low_us = steps * (int64_t)period_us - (int64_t)phase_us;
    sample.high_us = sample.low_us + (int64_t)period_us;
    return sample;
}

static bool differs_by(const struct stall_clock *clock, uint64_t least_us) {
    return clock->low_us > (int64_t)least_us ||
           clock->high_us < -(int64_t)least_us;
}

/* Intersects the bounds, or starts again if they contradict each other. */
static void narrow_clock(const struct stall_watch *watch,
                         struct stall_clock *clock, struct stall_clock sample) {
    uint64_t period_us = watch->policy->period_us;
    int64_t low_us =
        sample.low_us > clock->low_us ? sample.low_us : clock->low_us;
    int64_t high_us =
        sample.high_us < clock->high_us ? sample.high_us : clock->high_us;
    bool was_doubted = stall_watch_remembers(watch, clock->last_us);

    if (was_doubted && low_us - high_us <= (int64_t)period_us / 8) {
        clock->low_us = low_us;
        clock->high_us = high_us;
    } else {
        sample.first_us = clock->first_us;
        *clock = sample;
    }
    if (differs_by(&sample, longer_of(period_us / 4, DELAY_US))) {
        clock->first_us = was_doubted ? clock->first_us : watch->elapsed_us;
        clock->last_us = watch->elapsed_us;
    }
}

/* A delayed datagram resembles a slow clock, but does not persist. */
static bool is_skewed(const struct stall_watch *watch,
                      const struct stall_clock *clock) {
    return stall_watch_remembers(watch, clock->last_us) &&
           (clock->last_us - clock->first_us >= stall_watch_span(watch, 2, 3) ||
            differs_by(clock, stall_watch_span(watch, 1, DELAY_MAX_S)));
}

static enum stall_work classify_work(struct committee_peer_state state) {
    return state.has_change    ? WORK_SUBMITTED
           : state.is_late     ? WORK_LATE
           : state.is_training ? WORK_TRAINING
                               : WORK_IDLE;
}

void stall_watch_receive(struct stall_watch *watch, uint32_t sender,
                         const uint8_t *datagram, size_t size) {
    struct committee_peer_state state =
        qres_committee_get_peer_state(watch->member, sender);
    struct qres_committee_status status;
    struct stall_peer *peer;

    if (!qres_committee_is_datagram(datagram, size)) {
        return;
    }
    advance_watch(watch);
    qres_committee_get_status(watch->member, &status);
    peer = stall_watch_track(watch, sender);
    peer->heard_us = watch->elapsed_us;
    peer->has_newer_model = state.has_newer_result;
    narrow_clock(watch, &peer->clock,
                 sample_clock(watch, &status,
                              qres_load32(datagram + DATAGRAM_AT_HEIGHT)));
    if (state.has_update && peer->uploaded_us == 0 &&
        watch->height <= status.step) {
        peer->uploaded_us = watch->elapsed_us;
    }
    if (state.has_update || !state.has_change) {
        peer->abstains = state.abstains;
    }
    if (state.has_change) {
        peer->work = WORK_SUBMITTED;
        peer->submitted_us = watch->elapsed_us;
    } else if (qres_policy_is_chained(watch->policy) ||
               (status.is_aggregator && age_of(watch, peer->submitted_us) >
                                            stall_watch_span(watch, 2, 0))) {
        peer->work = classify_work(state);
    }
    stall_omission_observe(watch, &peer->omission, classify_work(state));
}

const struct stall_peer *stall_watch_locate(struct stall_watch *watch,
                                            uint32_t sender,
                                            const struct qres_address *from) {
    struct stall_peer *peer = stall_watch_track(watch, sender);
    bool is_return = memcmp(from, &peer->addresses[1], sizeof *from) == 0;

    if (memcmp(from, &peer->addresses[0], sizeof *from) == 0) {
        return NULL;
    }
    peer->addresses[1] = peer->addresses[0];
    peer->addresses[0] = *from;
    if (!is_return) {
        return NULL;
    }
    peer->returns =
        stall_watch_remembers(watch, peer->returned_us) ? peer->returns + 1 : 1;
    peer->returned_us = watch->elapsed_us;
    return peer->returns == DUPLICATE_RETURNS ? peer : NULL;
}

/* ---- the diagnosis ------------------------------------------------------- */

/* The peers that were heard recently and still respond. */
struct peer_survey {
    struct stall_nodes skewed;
    struct stall_nodes abstaining; /* among those that have submitted */
    struct stall_nodes by_work[WORK_SUBMITTED + 1]; /* the others */
    struct stall_clock clocks[STALL_PEERS_MAX];     /* of `skewed`, sorted */
    uint32_t count;
    uint32_t newer; /* with a newer model */
};

void stall_nodes_insert(struct stall_nodes *nodes, uint32_t number) {
    uint32_t at = nodes->count++;

    for (; at > 0 && nodes->numbers[at - 1] > number; at--) {
        nodes->numbers[at] = nodes->numbers[at - 1];
    }
    nodes->numbers[at] = number;
}

static bool lists_node(const struct stall_nodes *nodes, uint32_t number) {
    for (uint32_t i = 0; i < nodes->count; i++) {
        if (nodes->numbers[i] == number) {
            return true;
        }
    }
    return false;
}

static int compare_clocks(const void *first, const void *second) {
    const struct stall_clock *a = first;
    const struct stall_clock *b = second;

    return (a->low_us > b->low_us) - (a->low_us < b->low_us);
}

static void survey_seats(const struct stall_watch *watch,
                         struct stall_nodes *voters,
                         struct stall_nodes *silent) {
    for (uint32_t i = 0; i < watch->policy->fleet; i++) {
        struct committee_seat_state seat =
            qres_committee_get_seat_state(watch->member, i);

        if (seat.is_silent) {
            stall_nodes_insert(silent, seat.holder);
        } else if (seat.is_voting) {
            stall_nodes_insert(voters, seat.holder);
        }
    }
}

static void survey_peers(const struct stall_watch *watch,
                         const struct stall_nodes *silent,
                         struct peer_survey *survey) {
    for (uint32_t i = 0; i < watch->peer_count; i++) {
        const struct stall_peer *peer = &watch->peers[i];

        if (!stall_watch_remembers(watch, peer->heard_us) ||
            lists_node(silent, peer->number)) {
            continue;
        }
        survey->count++;
        survey->newer += peer->has_newer_model;
        if (is_skewed(watch, &peer->clock)) {
            survey->clocks[survey->skewed.count] = peer->clock;
            stall_nodes_insert(&survey->skewed, peer->number);
        } else {
            stall_nodes_insert(&survey->by_work[peer->work], peer->number);
            if (peer->work == WORK_SUBMITTED && peer->abstains) {
                stall_nodes_insert(&survey->abstaining, peer->number);
            }
        }
    }
    qsort(survey->clocks, survey->skewed.count, sizeof survey->clocks[0],
          compare_clocks);
}

/* `sign` is 1 if the peers are wrong, and -1 if the member is. */
static void report_clocks(const struct peer_survey *survey, int sign,
                          struct stall_diagnosis *diagnosis) {
    const struct stall_clock *median =
        &survey->clocks[survey->skewed.count / 2];

    diagnosis->members = survey->skewed;
    diagnosis->ahead_us = sign * (median->low_us + median->high_us) / 2;
    diagnosis->is_ambiguous = median->is_ambiguous;
}

static enum stall_cause
find_own_fault(const struct stall_watch *watch,
               const struct peer_survey *survey,
               const struct qres_committee_status *status,
               struct stall_diagnosis *diagnosis) {
    struct committee_progress own = qres_committee_get_progress(watch->member);
    int64_t period_us = (int64_t)watch->policy->period_us;
    uint32_t skewed = survey->skewed.count;
    uint32_t step = status->step;

    if (watch->now_us + stall_watch_span(watch, 1, 1) <
        watch->policy->start_us) {
        diagnosis->ahead_us =
            -(int64_t)(watch->policy->start_us - watch->now_us);
        return STALL_EARLY_CLOCK;
    }
    if (skewed != 0 &&
        (skewed == survey->count || 2 * skewed > survey->count + 1)) {
        report_clocks(survey, -1, diagnosis);
        return STALL_OWN_CLOCK;
    }
    if (own.height > (uint64_t)step + 2) {
        diagnosis->ahead_us = (own.height - 1 - step) * period_us;
        return STALL_FUTURE_MODEL;
    }
    /* Under early steps, a member that lacks results is in an earlier step. */
    if (own.next_vote > (uint64_t)step + STALL_MEMORY_STEPS &&
        (status->is_current || !qres_policy_has_early_steps(watch->policy))) {
        diagnosis->ahead_us = (own.next_vote - 1 - step) * period_us;
        return STALL_FUTURE_VOTE;
    }
    if (watch->has_failed) {
        stall_nodes_insert(&diagnosis->members, watch->number);
        return STALL_SCRIPT_FAILED;
    }
    /* A faulty peer can announce a model that does not exist. */
    if (watch->download.height != 0 && survey->newer != 0 &&
        (survey->newer > watch->training->faults ||
         survey->newer == survey->count)) {
        stall_nodes_insert(&diagnosis->members, watch->download.source);
        diagnosis->download = watch->download;
        return STALL_DOWNLOAD;
    }
    return STALL_NONE;
}

static enum stall_cause report_blame(const struct stall_watch *watch,
                                     struct stall_diagnosis *diagnosis) {
    diagnosis->members = watch->blame.members;
    diagnosis->is_late = watch->blame.cause == STALL_MATE_LATE;
    return watch->blame.cause;
}

/* An untrusted step has no change or at least a quorum of them. */
static bool lacks_changes(const struct stall_watch *watch,
                          const struct peer_survey *survey,
                          struct stall_diagnosis *diagnosis) {
    struct stall_nodes abstaining = survey->abstaining;
    uint32_t changes;

    if (qres_committee_get_peer_state(watch->member, watch->number).abstains) {
        stall_nodes_insert(&abstaining, watch->number);
    }
    changes = survey->by_work[WORK_SUBMITTED].count + 1 - abstaining.count;
    if (abstaining.count == 0 || changes == 0 ||
        changes > 2u * watch->training->faults) {
        return false;
    }
    diagnosis->members = abstaining;
    diagnosis->present = changes;
    return true;
}

static enum stall_cause find_wait(const struct stall_watch *watch,
                                  const struct peer_survey *survey,
                                  const struct stall_nodes *voters,
                                  uint32_t updates,
                                  struct stall_diagnosis *diagnosis) {
    uint32_t quorum = qres_training_quorum(watch->training, watch->policy);
    uint32_t changes = survey->by_work[WORK_SUBMITTED].count + 1;
    uint32_t timely = 0;

    if (watch->change == CHANGE_MASKING) {
        return STALL_MASKING;
    }
    if (voters->count < quorum) {
        diagnosis->members = diagnosis->silent;
        diagnosis->present = voters->count;
        return STALL_UNREACHABLE;
    }
    for (uint32_t i = 0; i < voters->count; i++) {
        timely += !lists_node(&survey->skewed, voters->numbers[i]);
    }
    if (timely < quorum) {
        report_clocks(survey, 1, diagnosis);
        return STALL_PEER_CLOCK;
    }
    if (watch->blame.cause != STALL_NONE) {
        return report_blame(watch, diagnosis);
    }
    if (qres_training_has_groups(watch->training)) {
        quorum = 0; /* a step requires one group, and no number of changes */
    }
    if (survey->by_work[WORK_LATE].count != 0 &&
        changes + survey->by_work[WORK_TRAINING].count < quorum) {
        diagnosis->members = survey->by_work[WORK_LATE];
        diagnosis->is_late = true;
        return STALL_TRAINING;
    }
    if (qres_committee_is_waiting(watch->member)) {
        diagnosis->members = survey->by_work[WORK_TRAINING];
        return STALL_TRAINING;
    }
    if (lacks_changes(watch, survey, diagnosis)) {
        return STALL_FEW_CHANGES;
    }
    diagnosis->present = updates > changes ? updates : changes;
    if (diagnosis->present < quorum && watch->missed < GRACE_STEPS) {
        diagnosis->members = survey->by_work[WORK_IDLE];
        return STALL_NOT_SUBMITTING;
    }
    diagnosis->members = diagnosis->silent;
    diagnosis->handover = qres_committee_get_handover(watch->member);
    return diagnosis->handover != HANDOVER_DONE ? STALL_HANDOVER
                                                : STALL_NO_RESULT;
}

void stall_watch_diagnose(const struct stall_watch *watch,
                          struct stall_diagnosis *diagnosis) {
    struct peer_survey survey = {.count = 0};
    struct stall_nodes voters = {0};
    struct qres_committee_status status;

    memset(diagnosis, 0, sizeof *diagnosis);
    qres_committee_get_status(watch->member, &status);
    survey_seats(watch, &voters, &diagnosis->silent);
    survey_peers(watch, &diagnosis->silent, &survey);
    diagnosis->cause = find_own_fault(watch, &survey, &status, diagnosis);
    if (diagnosis->cause == STALL_NONE) {
        diagnosis->cause =
            find_wait(watch, &survey, &voters, status.updates, diagnosis);
    }
}

/* ---- from a wait to a stall ---------------------------------------------- */

static bool awaits_trainer(enum stall_cause cause) {
    return cause == STALL_TRAINING || cause == STALL_MATE_TRAINING;
}

/* Whether other members may simply need longer for their local training. */
static bool is_ordinary(enum stall_cause cause) {
    return awaits_trainer(cause) || cause == STALL_NOT_SUBMITTING ||
           cause == STALL_MASKING || cause == STALL_MATE_SILENT ||
           cause == STALL_MATE_IDLE;
}

/*
 * Without a deadline, one trainer that hangs stops the swarm. The cycles seen
 * so far include the slowest member's training, so they show what is usual.
 */
static uint64_t patience_for_trainer(const struct stall_watch *watch) {
    if (watch->cycles < HANG_CYCLES || qres_policy_is_extended(watch->policy)) {
        return stall_watch_span(watch, GRACE_STEPS, PATIENCE_TRAINING_S);
    }
    return longer_of(stall_watch_span(watch, GRACE_STEPS, PATIENCE_S),
                     HANG_FACTOR * watch->longest_us);
}

static uint64_t patience_for(const struct stall_watch *watch,
                             enum stall_cause cause) {
    uint64_t usual_us =
        longer_of(watch->cycle_us, watch->wait_first_us - watch->included_us);
    uint64_t limit_us = stall_watch_span(watch, GRACE_STEPS, CYCLE_MAX_S);
    unsigned least_s = watch->included_us == 0 ? PATIENCE_FIRST_S : PATIENCE_S;

    if (cause == STALL_LATE) { /* no change of this member waits */
        usual_us = watch->cycle_us;
    }
    return longer_of(awaits_trainer(cause) || cause == STALL_LATE
                         ? patience_for_trainer(watch)
                         : stall_watch_span(watch, GRACE_STEPS, least_s),
                     PATIENCE_FACTOR *
                         (usual_us < limit_us ? usual_us : limit_us));
}

/* A deadline that is always missed causes one stall, and not one per step. */
static uint64_t patience_after_deadline(const struct stall_watch *watch) {
    return longer_of(grace_of(watch),
                     watch->cycles == 0 ? 0 : 2 * watch->cycle_us);
}

static bool is_stall(const struct stall_watch *watch,
                     const struct stall_diagnosis *diagnosis) {
    enum stall_cause cause = diagnosis->cause;
    uint64_t waited_us =
        watch->wait_first_us == 0 ? 0 : age_of(watch, watch->wait_first_us);

    if (cause == STALL_OWN_CLOCK) { /* a fraction of a step may do no harm */
        uint64_t least_us = stall_watch_span(watch, GRACE_STEPS, 0);

        return waited_us >= least_us ||
               ((uint64_t)llabs(diagnosis->ahead_us) >=
                    watch->policy->period_us / 3 * 2 &&
                (watch->included_us == 0 ||
                 age_of(watch, watch->included_us) >= least_us));
    }
    if (cause < STALL_DOWNLOAD) {
        return true;
    }
    if (cause == STALL_DOWNLOAD) {
        return age_of(watch, watch->fetch_first_us) >= grace_of(watch);
    }
    if (waited_us < grace_of(watch)) {
        return false;
    }
    if (diagnosis->is_late) {
        return waited_us >= patience_after_deadline(watch);
    }
    if (watch->stall.cause != STALL_NONE && !awaits_trainer(cause)) {
        return true; /* it has only changed its cause */
    }
    return is_ordinary(cause)
               ? waited_us >= patience_for(watch, cause)
               : age_of(watch, watch->ordinary_us) >= grace_of(watch);
}

/*
 * A missing quorum outlasts a trainer that has given up. A trainer whose change
 * has expired needs time for the next one.
 */
static bool is_abandoned(const struct stall_watch *watch,
                         enum stall_cause cause) {
    unsigned pause_s = watch->missed >= GRACE_STEPS ? PATIENCE_S : 5;

    return cause != STALL_UNREACHABLE && cause != STALL_PEER_CLOCK &&
           age_of(watch, watch->wait_last_us) >
               stall_watch_span(watch, 2, pause_s);
}

/* Whether this member has trained for too long since a peer submitted. */
static bool is_overdue(struct stall_watch *watch) {
    enum stall_work own = watch->omission.work;

    if ((own != WORK_TRAINING && own != WORK_LATE) || watch->has_single_step) {
        return false;
    }
    for (uint32_t i = 0; i < watch->peer_count; i++) {
        if (watch->awaited_us == 0 && watch->peers[i].work == WORK_SUBMITTED &&
            stall_watch_remembers(watch, watch->peers[i].heard_us)) {
            watch->awaited_us = watch->elapsed_us;
        }
    }
    return watch->awaited_us != 0 &&
           age_of(watch, watch->awaited_us) >=
               (own == WORK_LATE ? patience_after_deadline(watch)
                                 : patience_for(watch, STALL_LATE));
}

/*
 * Models that others certify interrupt every wait, and an expired change ends
 * it, so these causes do not depend on its length.
 */
static bool find_omission(struct stall_watch *watch,
                          struct stall_diagnosis *diagnosis) {
    enum stall_cause cause = watch->omission.cause;

    if (!is_overdue(watch) && cause == STALL_NONE) {
        return false;
    }
    if (cause != STALL_NONE && watch->blame.cause != STALL_NONE &&
        watch->omission.work != WORK_LATE) {
        diagnosis->cause = report_blame(watch, diagnosis);
        return true;
    }
    diagnosis->is_blocking = watch->omission.score == 0;
    diagnosis->cause = cause == STALL_NONE ? STALL_LATE : cause;
    diagnosis->members.count = 0;
    stall_nodes_insert(&diagnosis->members, watch->number);
    return true;
}

/* A member that takes no part may have an outdated view of the seats. */
static void review_omissions(struct stall_watch *watch,
                             const struct stall_nodes *silent) {
    bool knows_seats = qres_policy_is_chained(watch->policy) &&
                       (watch->training->faults == 0 ||
                        stall_watch_remembers(watch, watch->included_us));

    stall_omission_review(watch, &watch->omission, false);
    for (uint32_t i = 0; knows_seats && i < silent->count; i++) {
        (void)stall_watch_track(watch, silent->numbers[i]);
    }
    for (uint32_t i = 0; i < watch->peer_count; i++) {
        struct stall_peer *peer = &watch->peers[i];

        if (peer->omission.cause == STALL_UNREACHABLE &&
            peer->number !=
                qres_committee_get_seat_state(
                    watch->member, (peer->number - 1) % watch->policy->fleet)
                    .holder) {
            peer->omission = (struct stall_omission){0}; /* it was replaced */
        }
        stall_omission_review(watch, &peer->omission,
                              knows_seats && lists_node(silent, peer->number));
    }
    if (qres_training_has_groups(watch->training)) {
        stall_group_review(watch);
    }
}

static void judge_wait(struct stall_watch *watch) {
    struct stall_diagnosis diagnosis;
    bool is_stalled;

    stall_watch_diagnose(watch, &diagnosis);
    review_omissions(watch, &diagnosis.silent);
    if (is_ordinary(diagnosis.cause) || diagnosis.cause == STALL_DOWNLOAD) {
        watch->ordinary_us = watch->elapsed_us;
    }
    if (is_abandoned(watch, diagnosis.cause)) {
        watch->wait_first_us = 0;
    }
    is_stalled = is_stall(watch, &diagnosis);
    if (!is_stalled || diagnosis.cause >= STALL_TRAINING) {
        is_stalled |= find_omission(watch, &diagnosis);
    }
    if (is_stalled) {
        if (watch->stall.cause == STALL_NONE) {
            watch->stall_first_us = watch->elapsed_us;
        } else if (diagnosis.cause != watch->stall.cause &&
                   age_of(watch, watch->stall_last_us) <
                       stall_watch_span(watch, 3, 3)) {
            return; /* a recovery passes through other causes */
        }
        watch->stall = diagnosis;
        watch->stall_last_us = watch->elapsed_us;
    } else if (age_of(watch, watch->stall_last_us) >=
               stall_watch_span(watch, 2, 1)) {
        watch->stall.cause = STALL_NONE;
    }
}

static bool lists_contributor(const struct stall_watch *watch, uint32_t count,
                              uint32_t number) {
    uint32_t low = 0;

    while (low < count) {
        uint32_t middle = (low + count) / 2;
        uint32_t found = qres_committee_contributor(watch->member, middle);

        if (found == number) {
            return true;
        }
        if (found < number) {
            low = middle + 1;
        } else {
            count = middle;
        }
    }
    return false;
}

/* Evaluations are not masked, so they show nothing about a group. */
static bool bypasses_groups(const struct stall_watch *watch) {
    struct qres_committee_summary summary;

    qres_committee_get_summary(watch->member, &summary);
    return qres_training_has_groups(watch->training) && summary.is_evaluation;
}

/* The contributors of a masked swarm submit for whole groups. */
static void count_omissions(struct stall_watch *watch, unsigned events) {
    struct qres_committee_model model;
    /*
     * These changes end with the model that misses them, which can even list a
     * masked group without counting it.
     */
    bool is_dropped = (qres_training_has_groups(watch->training) ||
                       qres_training_has_payloads(watch->training)) &&
                      (events & QRES_COMMITTEE_DROPPED) != 0;

    if (watch->training->is_masked || bypasses_groups(watch) ||
        !qres_committee_get_model(watch->member, &model)) {
        return;
    }
    stall_omission_count(
        watch, &watch->omission,
        !is_dropped &&
            lists_contributor(watch, model.contributors, watch->number));
    if (is_dropped) {
        stall_omission_observe(watch, &watch->omission, WORK_SUBMITTED);
    }
    for (uint32_t i = 0; i < watch->peer_count; i++) {
        struct stall_peer *peer = &watch->peers[i];
        bool is_listed =
            lists_contributor(watch, model.contributors, peer->number);

        stall_omission_count(watch, &peer->omission, is_listed);
        peer->uploaded_us = is_listed ? 0 : peer->uploaded_us;
        /* A masked upload is spent, so the peer then reports no change. */
        if (qres_training_has_groups(watch->training) &&
            peer->uploaded_us != 0 && peer->omission.work == WORK_SUBMITTED) {
            stall_omission_observe(watch, &peer->omission, WORK_SUBMITTED);
        }
    }
}

static void track_models(struct stall_watch *watch, unsigned events) {
    struct committee_progress own = qres_committee_get_progress(watch->member);

    if (own.height != watch->height) {
        watch->height = own.height;
        watch->missed += watch->change != CHANGE_NONE;
        count_omissions(watch, events);
        watch->download.height = 0;
        for (uint32_t i = 0; i < watch->peer_count; i++) {
            watch->peers[i].work = WORK_UNKNOWN;
            watch->peers[i].has_newer_model = false;
            watch->peers[i].abstains = false;
        }
    }
    if (own.download.height == 0) {
        if (!stall_watch_remembers(watch, watch->fetch_last_us)) {
            watch->download.height = 0;
        }
        return;
    }
    watch->fetch_last_us = watch->elapsed_us;
    if (watch->download.height == 0 ||
        own.download.held > watch->download.held) {
        watch->fetch_first_us = watch->elapsed_us;
        watch->download.held = own.download.held;
    }
    watch->download.height = own.download.height;
    watch->download.source = own.download.source;
}

/* A slow trainer that was taken for a hung one is expected from then on. */
static void time_cycle(struct stall_watch *watch) {
    enum stall_cause cause = watch->stall.cause;
    uint64_t cycle_us = age_of(watch, watch->included_us);
    uint64_t limit_us = PATIENCE_TRAINING_S * UINT64_C(1000000) / HANG_FACTOR;

    if (cause != STALL_NONE && !awaits_trainer(cause) && cause != STALL_LATE) {
        return;
    }
    watch->cycle_us = cycle_us;
    if (watch->included_us != 0) {
        watch->longest_us =
            longer_of(watch->longest_us - watch->longest_us / CYCLE_DECAY,
                      cycle_us < limit_us ? cycle_us : limit_us);
        watch->cycles += watch->cycles < HANG_CYCLES;
    }
}

static void observe_self(struct stall_watch *watch, enum stall_change change) {
    struct committee_peer_state state;

    if (watch->number != 0) {
        state = qres_committee_get_peer_state(watch->member, watch->number);
        state.has_change = change != CHANGE_NONE;
        if (state.has_change || !state.is_training) {
            watch->awaited_us = 0;
        }
        stall_omission_observe(watch, &watch->omission, classify_work(state));
    }
}

void stall_watch_update(struct stall_watch *watch, unsigned events,
                        enum stall_change change) {
    advance_watch(watch);
    track_models(watch, events);
    if (qres_training_has_groups(watch->training)) {
        stall_group_update(watch,
                           events != 0 && bypasses_groups(watch) ? 0 : events);
    }
    observe_self(watch, change);
    if ((events & QRES_COMMITTEE_INCLUDED) != 0) {
        time_cycle(watch);
        watch->included_us = watch->elapsed_us;
        watch->wait_first_us = 0;
        if (watch->stall.cause != STALL_FUTURE_VOTE &&
            watch->stall.cause != STALL_SCRIPT_FAILED &&
            watch->omission.cause == STALL_NONE) {
            watch->stall.cause = STALL_NONE;
        }
    }
    watch->change = change;
    if (change != CHANGE_NONE) {
        watch->wait_last_us = watch->elapsed_us;
        if (watch->wait_first_us == 0) {
            watch->wait_first_us = watch->elapsed_us;
            watch->missed = 0;
        }
    }
    if (age_of(watch, watch->judged_us) >= DELAY_US) {
        watch->judged_us = watch->elapsed_us;
        judge_wait(watch);
    }
}

void stall_watch_set_failed(struct stall_watch *watch, bool has_failed) {
    watch->has_failed = has_failed;
    if (!has_failed && watch->stall.cause == STALL_SCRIPT_FAILED) {
        watch->stall.cause = STALL_NONE;
    }
}

void stall_watch_init(struct stall_watch *watch, struct qres_committee *member,
                      const struct qres_swarm_policy *policy,
                      const struct qres_training *training) {
    memset(watch, 0, sizeof *watch);
    watch->member = member;
    watch->policy = policy;
    watch->training = training;
    watch->elapsed_us = 1;
}
