/*
 * committee_pace.c: makes the steps of a chained swarm wait for its trainers.
 *
 * Module: swarm. Spec: spec/committee.md 7.2, 8.4 and 8.5.
 *
 * Members report their activity to the aggregators, which invite the updates
 * once nobody is awaited. Aggregators rotate, so the waiting members keep the
 * time: their reports show how much patience they have left.
 */
#include "committee_groups.h"

#define PACE_SECOND_US       UINT64_C(1000000)
#define PACE_GRACE_US        (3 * PACE_SECOND_US) /* for a silent contributor */
#define PACE_START_US        (60 * PACE_SECOND_US) /* for the first changes */
#define PACE_PATIENCE_MAX_US (3600 * PACE_SECOND_US)
#define PACE_MARGIN_US       (10 * PACE_SECOND_US)
#define PACE_ESTIMATE_MAX_US (600 * PACE_SECOND_US)
#define PACE_DEADLINE_MIN_US (30 * PACE_SECOND_US)
#define PACE_FIRST_CHANGE_US (600 * PACE_SECOND_US)
#define PACE_HOLD_MIN_US     UINT64_C(30000)

enum {
    PACE_PATIENCE_FACTOR = 8, /* times the member's own training time */
    PACE_ESTIMATE_FACTOR = 3,
    PACE_INVITE_TRIES = 8,
    PACE_GROUP_INVITE_TRIES = 32, /* a group may complete at any time */
    PACE_HOLD_PHASES = 4,
    PACE_PAYLOAD_HOLD_UNITS = 6
};

static uint64_t limit_time(uint64_t time_us, uint64_t limit_us) {
    return time_us < limit_us ? time_us : limit_us;
}

/* ---- the trainer --------------------------------------------------------- */

void qres_committee_expect(struct qres_committee *member, uint64_t now_us,
                           uint64_t duration_us) {
    struct committee_trainer *trainer = &member->trainer;

    if (trainer->expected_us <= now_us && !committee_has_submission(member)) {
        trainer->started_us = now_us;
    }
    trainer->expected_us =
        now_us + limit_time(duration_us, UINT64_MAX - now_us);
    trainer->is_requested = 1;
    member->due_us = 0;
}

/* Returns the deadline that the policy sets, or 0. */
static uint64_t fixed_deadline(const struct qres_committee *member) {
    return qres_policy_get_limits(&member->config.policy).deadline_s *
           PACE_SECOND_US;
}

/* Returns how long the member's trainer may take under an extended policy. */
static uint64_t own_deadline(const struct qres_committee *member) {
    uint64_t usual_us = committee_schedule_view(member)->usual_us;

    if (fixed_deadline(member) != 0) {
        return fixed_deadline(member);
    }
    return usual_us == 0
               ? PACE_FIRST_CHANGE_US
               : PACE_PATIENCE_FACTOR * usual_us + PACE_DEADLINE_MIN_US;
}

/*
 * Follows a longer time at once, and a shorter one slowly. A hang counts only
 * until its deadline, or it would prolong the wait for the next one.
 */
static uint64_t find_usual_time(const struct qres_committee *member,
                                unsigned kind) {
    const struct committee_trainer *trainer = &member->trainer;
    uint64_t usual_us = committee_schedule_view(member)->usual_us;
    uint64_t last_us = trainer->submitted_us - trainer->started_us + 1;
    int has_trained = kind == QRES_SUBMIT_CHANGE;

    if (usual_us == 0 && !has_trained) {
        return 0;
    }
    last_us = limit_time(last_us, own_deadline(member));
    usual_us -= has_trained ? usual_us / 4 : 0;
    return last_us > usual_us ? last_us : usual_us;
}

int qres_committee_is_late(const struct qres_committee *member) {
    const struct committee_trainer *trainer = &member->trainer;

    return committee_is_extended(member) && !committee_has_submission(member) &&
           trainer->expected_us > member->now_us &&
           member->now_us > trainer->started_us + own_deadline(member);
}

void qres_committee_expect_next(struct qres_committee *member, unsigned kind) {
    struct committee_trainer *trainer = &member->trainer;
    uint64_t expected_us =
        member->now_us +
        limit_time(PACE_ESTIMATE_FACTOR *
                           (trainer->submitted_us - trainer->started_us) +
                       PACE_MARGIN_US,
                   PACE_ESTIMATE_MAX_US);

    if (committee_is_extended(member)) {
        committee_schedule(member)->usual_us = find_usual_time(member, kind);
    }
    trainer->started_us = member->now_us;
    if (!trainer->is_requested || expected_us > trainer->expected_us) {
        trainer->is_requested = 0;
        trainer->expected_us = expected_us;
    }
}

void qres_committee_skip_submission(struct qres_committee *member,
                                    uint64_t now_us,
                                    enum qres_submission_kind kind) {
    if (!committee_has_submission(member) && now_us >= member->now_us) {
        member->now_us = now_us;
        member->trainer.submitted_us = now_us;
        qres_committee_time_trainer(member, now_us);
        qres_committee_expect_next(member, kind);
        member->due_us = 0;
    }
}

void qres_committee_time_trainer(struct qres_committee *member,
                                 uint64_t now_us) {
    struct committee_trainer *trainer = &member->trainer;

    if (now_us < member->now_us) { /* a corrected clock prolongs no wait */
        trainer->expected_us -=
            limit_time(member->now_us - now_us, trainer->expected_us);
        trainer->progress_us = limit_time(trainer->progress_us, now_us);
    }
    if (trainer->started_us == 0 || trainer->started_us > now_us) {
        trainer->started_us = now_us;
    }
    if (trainer->submitted_us == 0 || trainer->submitted_us > now_us) {
        trainer->submitted_us = now_us;
    }
}

/* Returns how long a member with a submission waits for a trainer. */
static uint64_t find_patience(const struct qres_committee *member) {
    const struct committee_trainer *trainer = &member->trainer;
    uint64_t own_us = trainer->submitted_us - trainer->started_us;
    uint64_t fixed_us = fixed_deadline(member);
    uint64_t patience_us;

    if (fixed_us != 0) {
        return fixed_us - limit_time(own_us, fixed_us);
    }
    if (committee_is_extended(member)) {
        uint64_t usual_us = find_usual_time(member, committee_own_kind(member));

        if (usual_us == 0) { /* it has only abstained or evaluated */
            return committee_is_trusting(member) ? PACE_PATIENCE_MAX_US
                                                 : PACE_FIRST_CHANGE_US;
        }
        own_us = usual_us > own_us ? usual_us : own_us;
    }
    patience_us = PACE_PATIENCE_FACTOR * own_us +
                  (member->height == 0 ? PACE_START_US : PACE_GRACE_US);
    return committee_is_trusting(member)
               ? patience_us
               : limit_time(patience_us, PACE_PATIENCE_MAX_US);
}

/* Patience is judged at the time of the proposal, so long steps never slip. */
static int is_impatient(const struct qres_committee *member) {
    uint64_t time_us = committee_has_early_steps(member)
                           ? member->now_us
                           : qres_committee_time(member, PHASE_PROPOSE);

    return time_us > member->trainer.submitted_us + find_patience(member);
}

static int awaits_downloads(const struct qres_committee *member) {
    return committee_has_payloads(member) && committee_is_trusting(member);
}

/* Whether the member makes a step wait, as if it were training. */
static int holds_step(const struct qres_committee *member) {
    if (committee_is_early(member) && committee_is_over_budget(member)) {
        return 1;
    }
    return (committee_is_early(member) || awaits_downloads(member)) &&
           member->now_us < committee_schedule_view(member)->hold_us;
}

static enum committee_activity
find_activity(const struct qres_committee *member) {
    const struct committee_trainer *trainer = &member->trainer;
    uint64_t deadline_us = qres_committee_time(member, PHASE_PROPOSE);

    if ((holds_step(member) || (committee_has_groups(member) &&
                                qres_committee_has_stale_offer(member))) &&
        !member->step.has_update) {
        return ACTIVITY_TRAINING;
    }
    if (!committee_has_submission(member) || member->step.may_have_signed ||
        (!committee_has_early_steps(member) &&
         trainer->submitted_us >= qres_committee_time(member, PHASE_CLOSE))) {
        return trainer->expected_us > member->now_us ||
                       (committee_has_early_steps(member) &&
                        committee_has_submission(member))
                   ? ACTIVITY_TRAINING
                   : ACTIVITY_IDLE;
    }
    if (deadline_us <
        trainer->submitted_us + trainer->patience_s * PACE_SECOND_US) {
        return ACTIVITY_READY;
    }
    if (!committee_is_trusting(member) && is_impatient(member)) {
        return ACTIVITY_IMPATIENT;
    }
    return deadline_us > trainer->submitted_us + PACE_GRACE_US &&
                   deadline_us > trainer->progress_us + PACE_GRACE_US
               ? ACTIVITY_OVERDUE
               : ACTIVITY_READY;
}

static void note_awaited_trainer(struct qres_committee *member) {
    member->trainer.progress_us = member->now_us;
    member->awaited_height = member->step.index + 1;
}

int qres_committee_is_waiting(const struct qres_committee *member) {
    return member->awaited_height != 0 &&
           (member->awaited_height - member->step.index <= 1 ||
            member->now_us < member->trainer.progress_us + PACE_GRACE_US);
}

/* ---- headers ------------------------------------------------------------- */

uint8_t qres_committee_pace(const struct qres_committee *member) {
    enum committee_activity activity = find_activity(member);
    int has_deadline =
        committee_is_extended(member) && committee_is_trusting(member);

    return (uint8_t)(activity |
                     (member->step.invite.tries != 0 ? PACE_INVITING : 0) |
                     (member->step.is_awaiting ? PACE_AWAITING : 0) |
                     (qres_committee_is_late(member) && !holds_step(member)
                          ? PACE_LATE
                          : 0) |
                     (has_deadline && activity >= ACTIVITY_READY &&
                              is_impatient(member)
                          ? PACE_IMPATIENT
                          : 0));
}

static void note_pace(const struct qres_committee *member,
                      struct committee_peer *peer, uint8_t pace) {
    peer->activity = pace & PACE_ACTIVITY_MASK;
    peer->is_late = committee_is_extended(member) && (pace & PACE_LATE) != 0;
    peer->is_impatient =
        committee_is_extended(member) && (pace & PACE_IMPATIENT) != 0;
}

void qres_committee_on_pace(struct qres_committee *member,
                            const struct committee_message *message) {
    struct committee_peer *peer = message->peer;
    unsigned index = qres_committee_rank(member, peer, member->step.index);
    int was_present = peer->step.is_present;

    if (awaits_downloads(member) && message->height == member->height &&
        peer->number == committee_payloads(member)->held_peer) {
        committee_schedule(member)->hold_us = 0;
    }
    if (message->is_same_period) {
        note_pace(member, peer, message->pace);
    }
    if (!message->is_same_step) {
        return;
    }
    peer->step.is_present = message->height == member->height;
    if (index != RANK_NONE && peer->step.is_present) {
        struct committee_rank *rank = committee_rank_at(member, index);

        rank->is_inviting |= (message->pace & PACE_INVITING) != 0;
        if (!was_present && committee_is_early(member)) {
            rank->is_reporting = 0; /* a report may have come too soon */
        }
        if ((message->pace & PACE_AWAITING) != 0) {
            note_awaited_trainer(member);
        }
    }
}

/* Results could otherwise follow each other faster than it can fetch one. */
void qres_committee_on_fetch(struct qres_committee *member,
                             const struct committee_message *message,
                             uint32_t height) {
    const struct committee_peer *peer = message->peer;
    uint64_t hold_us =
        member->config.policy.period_us / PHASE_COUNT * PACE_HOLD_PHASES;

    if ((message->pace & PACE_ACTIVITY_MASK) == ACTIVITY_IDLE ||
        (message->pace & PACE_LATE) != 0 || peer->step.is_present) {
        return;
    }
    if (awaits_downloads(member) && height == member->height) {
        committee_payloads(member)->held_peer = peer->number;
        hold_us = PACE_PAYLOAD_HOLD_UNITS * qres_committee_unit_us(member);
    } else if (!committee_has_early_steps(member) || awaits_downloads(member) ||
               qres_committee_lists(member, committee_view(member, AREA_RESULT),
                                    peer->number)) {
        return;
    }
    committee_schedule(member)->hold_us =
        member->now_us + hold_us + PACE_HOLD_MIN_US;
}

/* ---- as a contributor ---------------------------------------------------- */

/* A short update costs less than a report and an invitation would. */
static int needs_invitation(const struct qres_committee *member) {
    size_t size = committee_update_size(&member->config);

    return committee_is_trusting(member) || committee_has_payloads(member) ||
           (committee_is_chained(member) &&
            qres_committee_piece_size(member, COMMITTEE_PUSH, size) < size);
}

int qres_committee_may_push(const struct qres_committee *member,
                            unsigned rank) {
    return !needs_invitation(member) ||
           committee_rank_view(member, rank)->is_inviting;
}

int qres_committee_is_open(const struct qres_committee *member) {
    if (!needs_invitation(member)) {
        return member->now_us < qres_committee_time(member, PHASE_CLOSE);
    }
    for (unsigned i = 0; i < committee_ranks(&member->config.training); i++) {
        if (committee_rank_view(member, i)->is_inviting) {
            return find_activity(member) >= ACTIVITY_READY;
        }
    }
    return 0;
}

static void send_report(struct qres_committee *member, unsigned index) {
    struct committee_rank *rank = committee_rank_at(member, index);
    struct committee_retry *retry =
        (struct committee_retry *)committee_area(member, AREA_REPORTS) + index;
    const struct qres_address *to;

    if (!rank->is_reporting) {
        rank->is_reporting = 1;
        *retry = (struct committee_retry){0};
    }
    if (index == member->step.rank || rank->has_report ||
        retry->tries >= qres_committee_tries_max(member, index) ||
        !qres_committee_try(member, retry, retry->tries < 4 ? 4 : 8)) {
        return;
    }
    to = qres_committee_use(member, committee_route(member, index));
    if (!qres_committee_send_promise(member, to)) {
        qres_committee_send(member, to, COMMITTEE_PUSH, 0);
    }
}

static void report_activity(struct qres_committee *member,
                            enum committee_activity activity) {
    struct committee_step *step = &member->step;
    uint8_t kind =
        (uint8_t)(activity < ACTIVITY_READY ? activity : ACTIVITY_READY);
    int is_changed = kind != step->activity;

    step->activity = kind;
    step->is_reporting |= is_changed || committee_is_trusting(member);
    if (!step->is_reporting ||
        (kind == ACTIVITY_READY && !needs_invitation(member))) {
        return;
    }
    for (unsigned i = 0; i < committee_ranks(&member->config.training); i++) {
        if (is_changed) {
            committee_rank_at(member, i)->is_reporting = 0;
            committee_rank_at(member, i)->has_report = 0;
        }
        send_report(member, i);
    }
}

void qres_committee_on_receipt(struct qres_committee *member,
                               const struct committee_message *message) {
    unsigned rank =
        qres_committee_rank(member, message->peer, member->step.index);

    if (message->is_same_step && rank != RANK_NONE) {
        committee_rank_at(member, rank)->has_report = 1;
        /* A leader announces its result to everyone who has reported. */
        member->step.has_polled |= committee_is_trusting(member) &&
                                   (!committee_has_submission(member) ||
                                    qres_committee_is_waiting(member));
    }
}

/* ---- as an aggregator ---------------------------------------------------- */

/* Numbers of members. Regulars are the contributors of the parent. */
struct attendance {
    uint32_t training; /* that are awaited */
    uint32_t ready;
    uint32_t overdue;   /* of those that are ready */
    uint32_t impatient; /* of those that are ready */
    uint32_t absent;    /* regulars that have not reported */
    uint32_t owing;     /* regulars whose update has yet to arrive */
    uint32_t arriving;  /* any active members whose update has yet to arrive */
};

static int is_regular(const struct qres_committee *member,
                      const struct committee_peer *peer) {
    return member->height == 0
               ? qres_committee_seat_of(member, peer) != UINT32_MAX
               : qres_committee_lists(
                     member, committee_view(member, AREA_RESULT), peer->number);
}

/* A late member is awaited only once, and not beyond the others' patience. */
int qres_committee_is_excused(const struct qres_committee *member,
                              const struct committee_peer *peer,
                              int is_impatient) {
    return peer->is_late && peer->activity == ACTIVITY_TRAINING &&
           (is_impatient || (member->height != 0 && !is_regular(member, peer)));
}

static int has_viable_group(const struct qres_committee *member,
                            int is_impatient) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);

    for (uint32_t i = 0; i < member->peer_count; i++) {
        if (qres_committee_is_viable(member, &peers[i], is_impatient)) {
            return 1;
        }
    }
    return 0;
}

/* Steps wait only for masked groups that can complete, and for evaluations. */
static int is_ignored(const struct qres_committee *member,
                      const struct committee_peer *peer, int is_viable,
                      int is_any_viable) {
    return peer->activity >= ACTIVITY_READY
               ? !qres_committee_is_usable(member, peer, is_viable)
               : !is_viable && is_any_viable;
}

static struct attendance count_members(const struct qres_committee *member,
                                       int is_impatient) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    struct qres_committee_model parent;
    struct attendance count = {.absent =
                                   qres_committee_get_model(member, &parent)
                                       ? parent.contributors
                                       : member->config.policy.fleet};
    int has_groups = committee_has_groups(member);
    int is_any_viable = has_groups && has_viable_group(member, is_impatient);
    uint32_t returning = 0; /* absent members of viable groups */

    for (uint32_t i = 0; i < member->peer_count; i++) {
        const struct committee_peer *peer = &peers[i];
        int is_viable =
            has_groups && qres_committee_is_viable(member, peer, is_impatient);
        unsigned activity =
            qres_committee_is_excused(member, peer, is_impatient) ||
                    (has_groups &&
                     is_ignored(member, peer, is_viable, is_any_viable))
                ? ACTIVITY_IDLE
                : peer->activity;
        uint32_t is_owing = activity != ACTIVITY_IDLE &&
                            qres_committee_update(member, peer) == NULL;

        count.arriving +=
            is_owing && (i == 0 || peer->heard == member->step.index + 1);
        if (i != 0 && !peer->step.is_present) {
            returning += is_viable && !is_regular(member, peer);
            continue;
        }
        /* A masked upload ends with the step, so waiting longer is useless. */
        count.training +=
            is_owing && (activity == ACTIVITY_TRAINING ||
                         (peer->step.is_uploading && !has_groups));
        count.ready += activity >= ACTIVITY_READY;
        count.overdue += activity >= ACTIVITY_OVERDUE;
        count.impatient += activity >= ACTIVITY_IMPATIENT ||
                           (activity >= ACTIVITY_READY && peer->is_impatient);
        if (is_regular(member, peer)) {
            count.absent -= count.absent != 0;
            count.owing += is_owing;
        } else if (is_viable) {
            count.owing += is_owing;
        }
    }
    count.absent += returning;
    return count;
}

/*
 * Majorities decide, so that f members can neither prolong nor end a wait. In a
 * trusting swarm they decide only about members that are late.
 */
static struct attendance take_attendance(struct qres_committee *member) {
    struct committee_peer *self = committee_area(member, AREA_PEERS);
    struct attendance count;

    note_pace(member, self, qres_committee_pace(member));
    count = count_members(member, 0);
    if (2 * count.impatient > count.ready && count.training != 0) {
        if (committee_is_trusting(member) && committee_is_extended(member)) {
            count = count_members(member, 1);
        } else {
            count.training = 0;
        }
    }
    note_pace(member, self, ACTIVITY_IDLE);
    return count;
}

static int is_grace_over(const struct attendance *count) {
    return 2 * count->overdue > count->ready;
}

static int is_phase_due(struct qres_committee *member, unsigned phase) {
    return qres_committee_is_due(member, qres_committee_time(member, phase));
}

int qres_committee_may_propose(struct qres_committee *member) {
    struct attendance count;

    if (!committee_is_chained(member)) {
        return 1;
    }
    count = take_attendance(member);
    if (count.training != 0 ||
        (count.absent + count.owing != 0 && !is_grace_over(&count))) {
        return 0;
    }
    if (!committee_is_trusting(member)) {
        return 1;
    }
    if (count.arriving != 0) {
        return is_phase_due(member, PHASE_PROPOSE_LATE);
    }
    if (count.absent != 0 || member->height == 0) {
        return is_phase_due(member, PHASE_CLOSE);
    }
    return committee_has_early_steps(member) ||
           is_phase_due(member, PHASE_PROPOSE_EARLY);
}

static int may_invite(struct qres_committee *member,
                      const struct attendance *count) {
    return needs_invitation(member) && count->training == 0 &&
           count->ready >= qres_committee_updates_min(member) &&
           (member->now_us < qres_committee_time(member, PHASE_TIMELY) ||
            committee_has_early_steps(member)) &&
           (!committee_is_trusting(member) ||
            qres_committee_may_extend(member)) &&
           (count->absent == 0 ||
            (is_grace_over(count) && is_phase_due(member, PHASE_INVITE)));
}

static void invite_updates(struct qres_committee *member) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    struct committee_step *step = &member->step;
    struct attendance count = take_attendance(member);

    step->ready = (uint16_t)count.ready;
    step->is_awaiting = count.training != 0;
    if (step->is_awaiting) {
        note_awaited_trainer(member);
    }
    if ((step->invite.tries == 0 && !may_invite(member, &count)) ||
        step->invite.tries >= (committee_has_groups(member)
                                   ? PACE_GROUP_INVITE_TRIES
                                   : PACE_INVITE_TRIES) ||
        !qres_committee_try(member, &step->invite, 4)) {
        return;
    }
    if (step->invite.tries == 1 && committee_has_early_steps(member)) {
        qres_committee_set_phase(member,
                                 PHASE_INVITE); /* time for the uploads */
    }
    committee_rank_at(member, step->rank)->is_inviting = 1;
    for (uint32_t i = 1; i < member->peer_count; i++) {
        if (!peers[i].step.is_present || peers[i].activity < ACTIVITY_READY ||
            peers[i].step.update.held != 0) {
            continue;
        }
        if (committee_has_groups(member)) {
            qres_committee_send_group(member, &peers[i], 1);
        } else {
            qres_committee_send_status(member, &peers[i].address);
        }
    }
}

/* Members that reported before the trainer learn here why the step waits. */
static void explain_wait(struct qres_committee *member) {
    struct committee_peer *peers = committee_area(member, AREA_PEERS);

    for (uint32_t i = 1; i < member->peer_count; i++) {
        if (peers[i].step.is_present && peers[i].activity >= ACTIVITY_READY &&
            !peers[i].step.is_informed) {
            peers[i].step.is_informed = 1;
            qres_committee_send_status(member, &peers[i].address);
        }
    }
}

/* Peers that had the result first may have reported in vain. */
static void open_early_step(struct qres_committee *member) {
    struct committee_peer *peers = committee_area(member, AREA_PEERS);

    for (uint32_t i = 1; i < member->peer_count && member->step.rank == 0;
         i++) {
        if (peers[i].was_ahead && !peers[i].step.is_present) {
            qres_committee_send_status(member, &peers[i].address);
        }
        peers[i].was_ahead = 0;
    }
}

void qres_committee_on_report(struct qres_committee *member,
                              const struct committee_message *message) {
    struct committee_peer *peer = message->peer;

    if (message->is_same_step && member->step.rank != RANK_NONE &&
        !peer->is_ahead) {
        peer->step.is_informed |= member->step.is_awaiting;
        qres_committee_send(member, &peer->address, COMMITTEE_ACK, 0);
    } else {
        qres_committee_send_status(member, &peer->address);
    }
}

void qres_committee_run_pace(struct qres_committee *member) {
    if (!committee_is_chained(member) || committee_is_certified(member) ||
        member->step.ballot != BALLOT_NONE ||
        !is_phase_due(member, PHASE_SEND)) {
        return;
    }
    (void)qres_committee_is_due(member, member->trainer.expected_us);
    if (holds_step(member)) {
        (void)qres_committee_is_due(member,
                                    committee_schedule(member)->hold_us);
    }
    if (committee_is_early(member)) {
        open_early_step(member);
    }
    if (committee_has_groups(member) &&
        find_activity(member) >= ACTIVITY_READY) {
        qres_committee_make_offer(member);
    }
    report_activity(member, find_activity(member));
    if (member->step.rank != RANK_NONE) {
        invite_updates(member);
    }
    if (committee_has_groups(member) && member->step.rank == 0) {
        qres_committee_run_groups(member);
    }
    if (member->step.is_awaiting && is_phase_due(member, PHASE_CLOSE)) {
        explain_wait(member);
    }
}
