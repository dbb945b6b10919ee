/*
 * protocol_committee.c: runs qres/committee.h in a firmware member.
 *
 * Module: member. Spec: spec/member.md.
 */
#include "member_private.h"

enum { MEMBER_VOTE_SIZE = MEMBER_TAG_SIZE + 4 };

static void on_committee_reconnect(void *context,
                                   const struct qres_address *to) {
    struct qres_member *member = context;

    qres_link_reconnect(&member->session, member->now_us, to);
}

static void on_committee_store(void *context, uint32_t next_vote) {
    ((struct qres_member *)context)->next_vote = next_vote;
}

static int on_committee_is_revoked(void *context, uint32_t number) {
    const struct qres_member *member = context;

    return qres_link_is_revoked(&member->session, number);
}

static int plan_committee(struct qres_member *member) {
    const struct qres_join_file *join = &member->join;
    struct qres_committee_config *config = &member->setup;
    size_t count = qres_training_coefficients(&join->training);
    size_t scratch = 0;
    struct qres_committee_sizes sizes;

    if ((join->policy.reserved & ~QRES_POLICY_CHAINED) !=
            QRES_POLICY_COMMITTEE ||
        join->training.is_masked) {
        return QRES_E_STATE;
    }
    config->policy = join->policy;
    config->training = join->training;
    config->certificate = join->certificate;
    config->signer = member->link.signer;
    config->port = (struct qres_committee_port){
        qres_member_send, on_committee_reconnect, on_committee_store,
        on_committee_is_revoked, member};
    memcpy(config->contacts, join->contacts, sizeof config->contacts);
    config->contact_count = join->contact_count;
    config->capacity = member->capacity;

    sizes = qres_committee_get_sizes(config);
    member->record_size = MEMBER_VOTE_SIZE;
    member->checkpoint_size += sizes.saved;
    qres_member_reserve_links(member, member->capacity - 1,
                              2 + (member->capacity - 1) / 16);
    if (join->training.projection == QRES_PROJECTION_FIXED) {
        member->base = qres_member_reserve(member, count * sizeof(int32_t));
        scratch = count * (sizeof(int64_t) + sizeof(int32_t));
    }
    if (scratch < member->checkpoint_size) {
        scratch = member->checkpoint_size;
    }
    member->state = qres_member_reserve(
        member, qres_committee_size(config) +
                    (scratch > sizes.scratch ? scratch - sizes.scratch : 0));
    return QRES_OK;
}

static int start_committee(struct qres_member *member) {
    struct qres_committee_config *config = &member->setup;
    uint8_t record[MEMBER_VOTE_SIZE];
    uint32_t size = sizeof record;
    int result = qres_member_recall(member, &member->journal, record, &size);

    if (size == sizeof record) {
        config->next_vote = qres_load32(record + MEMBER_TAG_SIZE);
    }
    config->seed = qres_member_seed(member);
    (void)qres_committee_init(member->state, config, 0);
    return result;
}

static void *borrow_committee_scratch(struct qres_member *member) {
    return qres_committee_scratch(member->state);
}

static size_t save_committee(const struct qres_member *member, uint8_t *out,
                             size_t size) {
    return qres_committee_save_within(member->state, out, size);
}

static int restore_committee(struct qres_member *member, const uint8_t *in,
                             size_t size) {
    return qres_committee_restore(member->state, in, size);
}

static void resume_committee(struct qres_member *member) {
    qres_committee_resume(member->state, member->now_us);
}

static void renew_committee(struct qres_member *member) {
    qres_committee_renew(member->state, &member->certificate);
}

/* If a vote cannot be stored, the member abstains in this step. */
static void end_committee_event(struct qres_member *member, unsigned events) {
    uint8_t record[MEMBER_VOTE_SIZE];

    _Static_assert((int)QRES_COMMITTEE_MODEL == QRES_MEMBER_MODEL &&
                       (int)QRES_COMMITTEE_INCLUDED == QRES_MEMBER_INCLUDED &&
                       (int)QRES_COMMITTEE_DROPPED == QRES_MEMBER_DROPPED,
                   "the events have the same bits");
    member->events |= events & (QRES_MEMBER_MODEL | QRES_MEMBER_INCLUDED |
                                QRES_MEMBER_DROPPED);
    member->is_unsaved |= (events & QRES_COMMITTEE_UNSAVED) != 0;
    if (member->next_vote == 0) {
        return;
    }
    qres_store32(record + MEMBER_TAG_SIZE, member->next_vote);
    if (qres_member_store(member, &member->journal, record, sizeof record) ==
        QRES_OK) {
        qres_committee_stored(member->state, member->next_vote);
    }
    member->next_vote = 0;
}

static void on_committee_link(struct qres_member *member,
                              const struct qres_link_effect *effect) {
    struct qres_committee_status status;

    member->is_crowded |= effect->reason == QRES_LINK_CROWDED;
    if (effect->kind != QRES_LINK_DATAGRAM ||
        !qres_committee_is_datagram(effect->bytes, effect->size)) {
        return;
    }
    end_committee_event(
        member, qres_committee_receive(member->state, member->now_us,
                                       &effect->address, effect->certificate,
                                       effect->bytes, effect->size));
    /* One peer with a wrong clock must not change the member's state. */
    qres_committee_get_status(member->state, &status);
    if (status.peer_step + 1 - status.step <= 2) {
        member->agreed_step = status.step + 2;
    }
    member->is_clock_wrong = status.step + 2 - member->agreed_step > 1;
}

static void tick_committee(struct qres_member *member) {
    end_committee_event(member,
                        qres_committee_tick(member->state, member->now_us));
}

static uint64_t get_committee_due(const struct qres_member *member) {
    return qres_committee_due(member->state);
}

static int submit_to_committee(struct qres_member *member,
                               const int32_t *values, size_t count,
                               uint16_t error) {
    return count == qres_training_coefficients(&member->join.training)
               ? qres_committee_submit(member->state, values, error)
               : QRES_E_ARG;
}

static void get_committee_model(const struct qres_member *member,
                                struct qres_member_model *model) {
    struct qres_committee_model newest;

    (void)qres_committee_get_model(member->state, &newest);
    *model = (struct qres_member_model){
        .values = newest.coefficients,
        .count = qres_training_coefficients(&member->join.training),
        .contributors = newest.contributors,
        .step = newest.step,
        .error = newest.error,
        .fraction_bits = member->join.training.fraction_bits};
    memcpy(model->digest, newest.digest, sizeof model->digest);
}

static void get_committee_status(const struct qres_member *member,
                                 struct qres_member_status *status) {
    struct qres_committee_status own;

    qres_committee_get_status(member->state, &own);
    status->step = own.step;
    status->peers = own.peers;
    status->rejected += own.rejected;
    status->is_aggregator = own.is_aggregator;
    status->has_submission = own.has_submission;
    if (member->is_clock_wrong && own.peers != 0) {
        status->state = QRES_MEMBER_CLOCK;
    } else if (own.is_current && own.peers != 0) {
        status->state = QRES_MEMBER_READY;
    }
}

const struct qres_member_protocol *qres_member_committee(void) {
    static const struct qres_member_protocol protocol = {
        .plan = plan_committee,
        .start = start_committee,
        .scratch = borrow_committee_scratch,
        .save = save_committee,
        .restore = restore_committee,
        .resume = resume_committee,
        .renew = renew_committee,
        .on_link = on_committee_link,
        .tick = tick_committee,
        .due = get_committee_due,
        .submit = submit_to_committee,
        .get_model = get_committee_model,
        .get_status = get_committee_status};

    return &protocol;
}
