/*
 * committee_pace.c: makes the steps of a chained swarm wait for its trainers.
 *
 * Module: swarm. Spec: spec/committee.md 7.2.
 *
 * Members report their activity to the aggregators, which invite the updates
 * once nobody is awaited. Aggregators rotate, so the waiting members keep the
 * time: their reports show how much patience they have left.
 */
#include "committee_state.h"

#define PACE_SECOND_US       UINT64_C(1000000)
#define PACE_GRACE_US        (3 * PACE_SECOND_US) /* for a silent contributor */
#define PACE_START_US        (60 * PACE_SECOND_US) /* for the first changes */
#define PACE_PATIENCE_MAX_US (3600 * PACE_SECOND_US)
#define PACE_MARGIN_US       (10 * PACE_SECOND_US)
#define PACE_ESTIMATE_MAX_US (600 * PACE_SECOND_US)

enum {
    PACE_PATIENCE_FACTOR = 8, /* times the member's own training time */
    PACE_ESTIMATE_FACTOR = 3,
    PACE_INVITE_TRIES = 8
};

/* The last byte of a chained header. */
enum { PACE_ACTIVITY_MASK = 7, PACE_INVITING = 8, PACE_AWAITING = 16 };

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

void qres_committee_expect_next(struct qres_committee *member) {
    struct committee_trainer *trainer = &member->trainer;
    uint64_t expected_us =
        member->now_us +
        limit_time(PACE_ESTIMATE_FACTOR *
                           (trainer->submitted_us - trainer->started_us) +
                       PACE_MARGIN_US,
                   PACE_ESTIMATE_MAX_US);

    trainer->started_us = member->now_us;
    if (!trainer->is_requested || expected_us > trainer->expected_us) {
        trainer->is_requested = 0;
        trainer->expected_us = expected_us;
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

/* Patience is judged at the time of the proposal, so long steps never slip. */
static enum committee_activity
find_activity(const struct qres_committee *member) {
    const struct committee_trainer *trainer = &member->trainer;
    uint64_t deadline_us = qres_committee_time(member, PHASE_PROPOSE);
    uint64_t patience_us = limit_time(
        PACE_PATIENCE_FACTOR * (trainer->submitted_us - trainer->started_us) +
            (member->height == 0 ? PACE_START_US : PACE_GRACE_US),
        PACE_PATIENCE_MAX_US);

    if (!committee_has_submission(member) || member->step.may_have_signed ||
        trainer->submitted_us >= qres_committee_time(member, PHASE_CLOSE)) {
        return trainer->expected_us > member->now_us ? ACTIVITY_TRAINING
                                                     : ACTIVITY_IDLE;
    }
    if (deadline_us <
        trainer->submitted_us + trainer->patience_s * PACE_SECOND_US) {
        return ACTIVITY_READY;
    }
    if (!committee_is_trusting(member) &&
        deadline_us > trainer->submitted_us + patience_us) {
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
    return (uint8_t)(find_activity(member) |
                     (member->step.invite.tries != 0 ? PACE_INVITING : 0) |
                     (member->step.is_awaiting ? PACE_AWAITING : 0));
}

void qres_committee_on_pace(struct qres_committee *member,
                            const struct committee_message *message,
                            uint8_t pace) {
    struct committee_peer *peer = message->peer;
    unsigned rank = qres_committee_rank(member, peer, member->step.index);

    if (!message->is_same_step) {
        return;
    }
    peer->activity = pace & PACE_ACTIVITY_MASK;
    peer->step.is_present = message->height == member->height;
    if (rank != RANK_NONE && peer->step.is_present) {
        committee_rank_at(member, rank)->is_inviting |=
            (pace & PACE_INVITING) != 0;
        if ((pace & PACE_AWAITING) != 0) {
            note_awaited_trainer(member);
        }
    }
}

/* ---- as a contributor ---------------------------------------------------- */

/* A short update costs less than a report and an invitation would. */
static int needs_invitation(const struct qres_committee *member) {
    size_t size = committee_update_size(&member->config);

    return committee_is_trusting(member) ||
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
    uint32_t training;
    uint32_t ready;
    uint32_t overdue;   /* of those that are ready */
    uint32_t impatient; /* of those that are overdue */
    uint32_t absent;    /* regulars that have not reported */
    uint32_t owing;     /* regulars whose update has yet to arrive */
    uint32_t arriving;  /* any active members whose update has yet to arrive */
};

static int is_regular(const struct qres_committee *member,
                      const struct committee_peer *peer) {
    return member->height == 0
               ? qres_committee_seat_of(member, peer) != UINT32_MAX
               : qres_committee_lists(committee_view(member, AREA_RESULT),
                                      peer->number);
}

static struct attendance take_attendance(const struct qres_committee *member) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    struct qres_committee_model parent;
    struct attendance count = {.absent =
                                   qres_committee_get_model(member, &parent)
                                       ? parent.contributors
                                       : member->config.policy.fleet};

    for (uint32_t i = 0; i < member->peer_count; i++) {
        const struct committee_peer *peer = &peers[i];
        unsigned activity = i == 0 ? find_activity(member) : peer->activity;
        uint32_t is_owing = activity != ACTIVITY_IDLE &&
                            qres_committee_update(member, peer) == NULL;

        count.arriving +=
            is_owing && (i == 0 || peer->heard == member->step.index + 1);
        if (i != 0 && !peer->step.is_present) {
            continue;
        }
        count.training += is_owing && activity == ACTIVITY_TRAINING;
        count.ready += activity >= ACTIVITY_READY;
        count.overdue += activity >= ACTIVITY_OVERDUE;
        count.impatient += activity >= ACTIVITY_IMPATIENT;
        if (is_regular(member, peer)) {
            count.absent -= count.absent != 0;
            count.owing += is_owing;
        }
    }
    return count;
}

/* Majorities decide, so that f members can neither prolong nor end a wait. */
static int awaits_trainer(const struct attendance *count) {
    return count->training != 0 && 2 * count->impatient <= count->ready;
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
    if (awaits_trainer(&count) ||
        (count.absent + count.owing != 0 && !is_grace_over(&count))) {
        return 0;
    }
    if (!committee_is_trusting(member)) {
        return 1;
    }
    if (count.arriving != 0) {
        return is_phase_due(member, PHASE_PROPOSE_LATE);
    }
    return is_phase_due(member, count.absent == 0 && member->height != 0
                                    ? PHASE_PROPOSE_EARLY
                                    : PHASE_CLOSE);
}

static int may_invite(struct qres_committee *member,
                      const struct attendance *count) {
    return needs_invitation(member) && !awaits_trainer(count) &&
           count->ready >= qres_training_quorum(&member->config.training,
                                                &member->config.policy) &&
           member->now_us < qres_committee_time(member, PHASE_TIMELY) &&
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
    step->is_awaiting = (uint8_t)awaits_trainer(&count);
    if (step->is_awaiting) {
        note_awaited_trainer(member);
    }
    if ((step->invite.tries == 0 && !may_invite(member, &count)) ||
        step->invite.tries >= PACE_INVITE_TRIES ||
        !qres_committee_try(member, &step->invite, 4)) {
        return;
    }
    committee_rank_at(member, step->rank)->is_inviting = 1;
    for (uint32_t i = 1; i < member->peer_count; i++) {
        if (peers[i].step.is_present && peers[i].activity >= ACTIVITY_READY &&
            peers[i].step.update.held == 0) {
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
    report_activity(member, find_activity(member));
    if (member->step.rank != RANK_NONE) {
        invite_updates(member);
    }
    if (member->step.is_awaiting && is_phase_due(member, PHASE_CLOSE)) {
        explain_wait(member);
    }
}
