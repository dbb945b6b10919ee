/*
 * committee.c: the memory, the clock and the events of a committee member.
 *
 * Module: swarm. Spec: spec/committee.md 2.
 */
#include "committee_groups.h"
#include "exact.h"

/* ---- memory -------------------------------------------------------------- */

/* Firmware has fixed buffers, so no policy of a release may need more. */
static size_t place_areas(const struct qres_committee_config *config,
                          uint32_t areas[AREA_COUNT]) {
    const struct qres_training *training = &config->training;
    size_t has_seat = (config->certificate.roles & QRES_ROLE_AGGREGATOR) != 0;
    size_t peers = committee_peers_max(config);
    size_t capacity = committee_capacity(config);
    size_t update = committee_update_size(config);
    size_t result =
        qres_committee_layout(config, QRES_TRAINING_MEMBERS_MAX).end;
    size_t is_extended = (size_t)qres_policy_is_extended(&config->policy);
    size_t work = committee_coefficients(training) * sizeof(int32_t) +
                  capacity * (is_extended ? EXACT_WORK_SIZE : 8);
    size_t hash = sizeof(struct qres_blake3) - QRES_TRAINING_DATAGRAM_MIN;
    const size_t sizes[AREA_COUNT] = {
        [AREA_PEERS] = peers * sizeof(struct committee_peer),
        [AREA_RANKS] =
            committee_ranks(training) * sizeof(struct committee_rank),
        [AREA_REPORTS] =
            qres_policy_is_chained(&config->policy)
                ? committee_ranks(training) * sizeof(struct committee_retry) +
                      is_extended * sizeof(struct committee_schedule)
                : 0,
        [AREA_ROUTES] = (config->policy.fleet + config->contact_count) *
                        sizeof(struct committee_route),
        [AREA_UPDATES] = (has_seat ? peers : 1) * update,
        [AREA_SUBMISSION] = update - QRES_SIGNATURE_SIZE,
        [AREA_PROPOSAL] =
            qres_training_has_groups(training)
                ? sizeof(struct committee_masks) +
                      peers * sizeof(struct committee_mate)
                : PROPOSAL_HEADER_SIZE + capacity * PROPOSAL_ENTRY_SIZE,
        [AREA_ORDER] = (1 + is_extended) * peers * sizeof(uint16_t),
        [AREA_RESULT] = result,
        [AREA_CANDIDATE] =
            has_seat * qres_committee_layout(config, capacity).end,
        [AREA_DOWNLOAD] = result,
        [AREA_COEFFICIENTS] =
            qres_training_has_payloads(training)
                ? sizeof(struct committee_payloads) +
                      capacity * sizeof(struct payload_term)
                : committee_coefficients(training) * sizeof(int32_t),
        [AREA_WORK] = work > hash ? work : hash,
        [AREA_DATAGRAM] = config->policy.datagram};
    size_t offset = sizeof(struct qres_committee);

    for (unsigned i = 0; i < AREA_COUNT; i++) {
        areas[i] = (uint32_t)offset;
        offset += (sizes[i] + 7) / 8 * 8;
    }
    return offset;
}

size_t qres_committee_size(const struct qres_committee_config *config) {
    uint32_t areas[AREA_COUNT];

    QRES_ASSERT(config->capacity <= QRES_TRAINING_MEMBERS_MAX);
    QRES_ASSERT(committee_capacity(config) >= config->policy.fleet);
    QRES_ASSERT(config->contact_count <= QRES_COMMITTEE_CONTACTS_MAX);
    QRES_ASSERT(config->policy.datagram >= QRES_TRAINING_DATAGRAM_MIN);
    QRES_ASSERT(config->training.faults != 0 ||
                qres_policy_is_chained(&config->policy));
    QRES_ASSERT(config->training.faults <= QRES_TRAINING_FAULTS_MAX);
    QRES_ASSERT(committee_ranks(&config->training) <= config->policy.fleet);
    return place_areas(config, areas);
}

struct qres_committee_sizes
qres_committee_get_sizes(const struct qres_committee_config *config) {
    uint32_t areas[AREA_COUNT];
    uint32_t end = (uint32_t)place_areas(config, areas);

    return (struct qres_committee_sizes){
        .saved = (uint32_t)qres_committee_saved_min(config),
        .scratch = end - areas[AREA_DOWNLOAD]};
}

void *qres_committee_scratch(struct qres_committee *member) {
    if (member->download_height != 0 &&
        (member->download.size != 0 || member->carry.parent != 0)) {
        qres_committee_restart_download(member);
        member->due_us = 0;
    }
    return committee_area(member, AREA_DOWNLOAD);
}

/* ---- time ---------------------------------------------------------------- */

uint64_t qres_committee_time(const struct qres_committee *member,
                             unsigned phase) {
    return member->step.start_us +
           member->config.policy.period_us / PHASE_COUNT * phase;
}

void qres_committee_set_phase(struct qres_committee *member, unsigned phase) {
    uint64_t time_us = qres_committee_time(member, phase);

    if (member->now_us > time_us) {
        member->step.start_us += member->now_us - time_us;
    }
}

int qres_committee_is_due(struct qres_committee *member, uint64_t time_us) {
    if (time_us > member->now_us && time_us < member->due_us) {
        member->due_us = time_us;
    }
    return time_us <= member->now_us;
}

/* A shorter step does not make a busy peer respond sooner. */
uint64_t qres_committee_unit_us(const struct qres_committee *member) {
    uint64_t period_us = member->config.policy.period_us;

    return (period_us > 1000000 ? period_us : 1000000) / PHASE_COUNT;
}

int qres_committee_try(struct qres_committee *member,
                       struct committee_retry *retry, unsigned gap) {
    if (!qres_committee_is_due(member, retry->due_us)) {
        return 0;
    }
    retry->tries++;
    retry->due_us = member->now_us + qres_committee_unit_us(member) * gap;
    (void)qres_committee_is_due(member, retry->due_us);
    return 1;
}

/* Returns the step with these low bits that is nearest to the current one. */
static uint32_t expand_step(const struct qres_committee *member, uint16_t low) {
    uint32_t period = committee_period(member);
    uint32_t first = period < 0x8000 ? 0 : period - 0x8000;

    return first + (uint16_t)(low - first) + (member->step.index - period);
}

static uint64_t clock_step_start(const struct qres_committee *member) {
    const struct qres_swarm_policy *policy = &member->config.policy;

    return policy->start_us +
           qres_committee_clock_step(member) * policy->period_us;
}

static uint64_t period_start(const struct qres_committee *member) {
    return committee_has_early_steps(member)
               ? committee_schedule_view(member)->period_start_us
               : member->step.start_us;
}

/*
 * An early step starts at PHASE_SEND. Until the clock's step ends, a restarted
 * member cannot know in which early steps it has signed or voted.
 */
static void clear_step(struct qres_committee *member, uint32_t index) {
    struct committee_step *step = &member->step;
    uint8_t may_have_signed = step->may_have_signed;
    uint8_t is_partial = step->is_partial;

    memset(step, 0, sizeof *step);
    step->index = index;
    step->start_us = clock_step_start(member);
    if (committee_has_early_steps(member)) {
        committee_schedule(member)->period_start_us = step->start_us;
        committee_schedule(member)->lead = member->depth;
    }
    if (committee_is_early(member)) {
        qres_committee_set_phase(member, PHASE_SEND);
        step->may_have_signed = may_have_signed;
        step->is_partial = is_partial;
        if (is_partial && !committee_has_voted(member) &&
            member->next_vote <= index) {
            member->next_vote = index + 1;
        }
    }
}

/*
 * A silent leader would hold up early steps until the clock moves on, so the
 * turn passes to a founder that has contributed. The steps that the clock
 * starts keep the plain rotation, which probes the others.
 */
static uint32_t find_leader_offset(const struct qres_committee *member,
                                   uint32_t index) {
    const struct qres_swarm_policy *policy = &member->config.policy;

    for (uint32_t i = 0; committee_has_early_steps(member) &&
                         index == member->height && i < policy->fleet;
         i++) {
        if (qres_committee_lists(member, committee_view(member, AREA_RESULT),
                                 qres_committee_seat(policy, index, i) + 1)) {
            return i;
        }
    }
    return 0;
}

static void enter_step(struct qres_committee *member, uint32_t index) {
    const struct qres_swarm_policy *policy = &member->config.policy;
    struct committee_peer *peers = committee_area(member, AREA_PEERS);
    struct committee_step *step = &member->step;

    if (committee_has_early_steps(member)) {
        committee_schedule(member)->is_early =
            member->depth != 0 &&
            period_start(member) == clock_step_start(member);
    }
    qres_committee_age_routes(member);
    qres_committee_age_candidate(member, index);
    for (uint32_t i = 0; i < member->peer_count; i++) {
        memset(&peers[i].step, 0, sizeof peers[i].step);
    }
    if (committee_has_groups(member)) {
        qres_committee_discard_offers(member);
        qres_committee_regroup(member);
    }
    member->reported = committee_offers(step) > step->reported
                           ? committee_offers(step)
                           : step->reported;
    if (index != step->index + 1) { /* the clock may have been set back */
        member->download.retry.due_us = 0;
    }
    member->download.steps++;
    if (member->has_peer && member->connected_steps < UINT16_MAX) {
        member->connected_steps++;
    }
    member->is_looking_up = 0;
    member->backlog = (uint8_t)(member->backlog * 7 / 8);
    clear_step(member, index);
    for (unsigned i = 0; i < committee_ranks(&member->config.training); i++) {
        *committee_rank_at(member, i) = (struct committee_rank){
            .seat = (uint16_t)qres_committee_seat(
                policy, index, i + find_leader_offset(member, index))};
    }
    step->rank = (uint8_t)qres_committee_rank(member, &peers[0], index);
}

/* ---- events -------------------------------------------------------------- */

struct qres_committee *
qres_committee_init(void *memory, const struct qres_committee_config *config,
                    uint64_t now_us) {
    struct qres_committee *member = memory;
    size_t size = qres_committee_size(config);
    struct committee_route *routes;

    memset(member, 0, sizeof *member);
    member->config = *config;
    member->config.capacity = committee_capacity(config);
    (void)place_areas(&member->config, member->areas);
    /* The updates of absent peers stay untouched, and so cost a host no RAM. */
    memset(member + 1, 0, member->areas[AREA_UPDATES] - sizeof *member);
    memset(committee_area(member, AREA_SUBMISSION), 0,
           size - member->areas[AREA_SUBMISSION]);
    routes = committee_area(member, AREA_ROUTES);
    for (uint32_t i = 0; i < config->contact_count; i++) {
        routes[config->policy.fleet + i].address = config->contacts[i];
    }
    qres_rng_init(&member->rng, config->seed, 0);
    (void)qres_committee_admit(member, &config->certificate);
    member->now_us = now_us;
    enter_step(member, qres_committee_clock_step(member));
    member->step.is_partial = now_us >= qres_committee_time(member, PHASE_SEND);
    member->next_vote = config->next_vote;
    member->lost_ballot = config->next_vote;
    qres_committee_assume_lost_vote(member);
    return member;
}

void qres_committee_renew(struct qres_committee *member,
                          const struct qres_certificate *certificate) {
    (void)qres_committee_admit(member, certificate);
}

static void update_step(struct qres_committee *member) {
    uint32_t index = qres_committee_current_step(member);

    if (index != member->step.index ||
        clock_step_start(member) != period_start(member)) {
        enter_step(member, index);
        qres_committee_revise_lost_vote(member);
    }
}

/* Starts an early step if a result has been adopted, and then returns 1. */
static int follow_result(struct qres_committee *member) {
    if (!committee_has_early_steps(member) ||
        committee_schedule(member)->lead == member->depth) {
        return 0;
    }
    enter_step(member, qres_committee_current_step(member));
    return 1;
}

static void start_event(struct qres_committee *member, uint64_t now_us) {
    qres_committee_time_trainer(member, now_us);
    member->now_us = now_us;
    member->events = 0;
    update_step(member);
}

void qres_committee_resume(struct qres_committee *member, uint64_t now_us) {
    start_event(member, now_us);
    qres_committee_assume_lost_vote(member);
    member->step.may_have_signed =
        now_us >= qres_committee_time(member, PHASE_SEND);
}

static unsigned finish_event(struct qres_committee *member) {
    member->due_us = UINT64_MAX;
    (void)qres_committee_is_due(member, period_start(member) +
                                            member->config.policy.period_us);
    qres_committee_run_fetch(member);
    (void)follow_result(member);
    if (committee_has_payloads(member)) {
        qres_committee_run_payloads(member);
    }
    qres_committee_run_pace(member);
    qres_committee_run_update(member);
    if (committee_is_trusting(member)) {
        qres_committee_run_majority(member);
    } else {
        qres_committee_run_vote(member);
    }
    if (follow_result(member)) {
        member->due_us = 0;
    }
    qres_committee_run_queries(member);
    return member->events;
}

uint64_t qres_committee_due(const struct qres_committee *member) {
    return member->due_us;
}

unsigned qres_committee_tick(struct qres_committee *member, uint64_t now_us) {
    start_event(member, now_us);
    return finish_event(member);
}

int qres_committee_is_datagram(const uint8_t *bytes, size_t size) {
    return size >= COMMITTEE_HEADER_SIZE && bytes[0] >= COMMITTEE_QUERY &&
           bytes[0] <=
               (QRES_HAVE_EXTENDED_POLICY ? COMMITTEE_GROUP : COMMITTEE_VOTE);
}

/* Removes the offer from the end of a report. */
static void detach_offer(struct qres_committee *member,
                         struct committee_message *message) {
    if ((message->pace & PACE_OFFER) == 0 || message->size < OFFER_SIZE) {
        return;
    }
    message->size -= OFFER_SIZE;
    if (message->is_same_step && message->height == member->height &&
        member->step.rank == 0) {
        qres_committee_take_offer(member, message->peer,
                                  message->body + message->size);
    }
}

unsigned qres_committee_receive(struct qres_committee *member, uint64_t now_us,
                                const struct qres_address *from,
                                const struct qres_certificate *sender,
                                const uint8_t *bytes, size_t size) {
    size_t header_size = committee_header_size(&member->config);
    struct committee_message message = {0};

    start_event(member, now_us);
    if (qres_committee_is_datagram(bytes, size) && size >= header_size &&
        size <= member->config.policy.datagram &&
        (!QRES_HAVE_EXTENDED_POLICY || bytes[0] != COMMITTEE_GROUP ||
         committee_has_groups(member))) {
        message.peer = qres_committee_admit(member, sender);
    }
    if (message.peer == NULL ||
        message.peer == committee_area(member, AREA_PEERS) ||
        qres_committee_is_revoked(member, message.peer->number)) {
        return finish_event(member);
    }
    member->has_peer = 1;
    message.depth = qres_load16(bytes + 3);
    message.height = qres_load32(bytes + 5);
    message.body = bytes + header_size;
    message.size = size - header_size;
    if (committee_is_chained(member)) {
        message.depth |= (uint32_t)qres_load16(bytes + 9) << 16;
        message.pace = bytes[11];
        if (committee_may_show_candidate(member, &message)) {
            qres_committee_learn(member, message.height);
        }
        (void)follow_result(member);
        message.peer->step.is_pinned = 1;
    }
    member->peer_step = expand_step(member, qres_load16(bytes + 1));
    message.is_same_period = member->peer_step == member->step.index &&
                             !qres_committee_is_replaced(member, message.peer);
    message.is_same_step =
        message.is_same_period && committee_lead(member, message.depth) ==
                                      committee_lead(member, member->depth);
    message.peer->step.has_other_clock =
        member->peer_step - member->step.index + 1 > 2;
    if (committee_is_chained(member)) {
        qres_committee_on_pace(member, &message);
    }
    message.peer->is_ahead =
        (uint8_t)committee_is_newer(member, message.depth, message.height);
    message.peer->was_level |= !message.peer->is_ahead;
    qres_committee_set_address(member, message.peer, from);
    qres_committee_mark_heard(member, message.peer);
    qres_committee_on_height(member, &message);
    if (committee_has_groups(member)) {
        detach_offer(member, &message);
    }
    qres_committee_dispatch(member, bytes[0], &message);
    return finish_event(member);
}

void qres_committee_stored(struct qres_committee *member, uint32_t next_vote) {
    member->stored_vote = next_vote;
    member->due_us = 0;
}

void qres_committee_set_over_budget(struct qres_committee *member,
                                    int is_over_budget) {
    if (committee_is_extended(member) &&
        committee_is_over_budget(member) != (is_over_budget != 0)) {
        committee_schedule(member)->is_over_budget = is_over_budget != 0;
        member->due_us = 0;
    }
}
