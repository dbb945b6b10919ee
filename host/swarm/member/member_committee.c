/*
 * member_committee.c: connects qres_committee to a member's links and disk.
 *
 * Module: swarm/member. Spec: spec/committee.md.
 */
#include "swarm_member_private.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "internal/committee_progress.h"

#include "certificate_file.h"
#include "payload_store.h"
#include "swarm_model.h"
#include "transfers.h"
#include "wall_clock.h"

#define CONVERGED_ERROR 0.01

enum { VOTE_RECORD_SIZE = 4 }; /* next_vote; a group's record may follow */

/* An idle member polls only a few times per step, and all may be lost. */
enum { RECENT_STEPS = 4, RECENT_US = 4000000 };

/* ---- the port ----------------------------------------------------------- */

static void on_send(void *context, const struct qres_address *to,
                    const uint8_t *bytes, size_t size) {
    const struct member *member = context;

    member->port.send(member->port.context, to, bytes, size);
}

static void on_reconnect(void *context, const struct qres_address *to) {
    const struct member *member = context;

    member->port.reconnect(member->port.context, to);
}

static int on_is_revoked(void *context, uint32_t number) {
    const struct member *member = context;

    return member->port.is_revoked(member->port.context, number);
}

/* The vote waits for the end of its event, which may ask to save first. */
static void on_store(void *context, uint32_t next_vote) {
    struct member *member = context;

    member->committee->next_vote = next_vote;
    member->committee->has_new_vote = true;
}

static void on_random(void *context, uint8_t *out, size_t size) {
    (void)context;
    node_keys_random(out, size);
}

static int on_agree(void *context, const uint8_t secret[32],
                    const uint8_t point[32], uint8_t out[32]) {
    (void)context;
    return crypto_scalarmult_curve25519(out, secret, point);
}

static void on_stream(void *context, const uint8_t key[32], uint8_t *out,
                      size_t size) {
    static const uint8_t nonce[crypto_stream_chacha20_ietf_NONCEBYTES];

    (void)context;
    (void)crypto_stream_chacha20_ietf(out, size, nonce, key);
}

static void on_store_record(void *context,
                            const uint8_t record[GROUP_RECORD_SIZE]) {
    struct member *member = context;

    memcpy(member->committee->record, record, GROUP_RECORD_SIZE);
    member->committee->has_record = true;
    member->committee->has_new_vote = true;
}

/* Returns the size of the journal's next entry. */
static uint32_t pack_vote(const struct member_committee *committee,
                          uint8_t *out) {
    qres_store32(out, committee->next_vote);
    memcpy(out + VOTE_RECORD_SIZE, committee->record, GROUP_RECORD_SIZE);
    return VOTE_RECORD_SIZE + (committee->has_record ? GROUP_RECORD_SIZE : 0);
}

/* One record is written at a time; a newer value follows it. */
static void write_vote(struct member *member) {
    member->committee->has_new_vote = false;
    if (member->storing == 0) {
        member->storing = pack_vote(member->committee, member->stored);
        member->port.store(member->port.context, member->stored,
                           member->storing);
    }
}

void member_committee_stored(struct member *member, int result) {
    struct member_committee *committee = member->committee;
    uint8_t newest[VOTE_RECORD_SIZE + GROUP_RECORD_SIZE];
    uint32_t size = pack_vote(committee, newest);

    if (result == QRES_OK) {
        qres_committee_stored(committee->core, qres_load32(member->stored));
    }
    if (result == QRES_OK && member->storing > VOTE_RECORD_SIZE) {
        qres_committee_record_stored(committee->core,
                                     member->stored + VOTE_RECORD_SIZE);
    }
    member->storing = 0;
    if (memcmp(member->stored, newest, size) != 0) {
        write_vote(member);
    }
}

/* ---- events ------------------------------------------------------------- */

static void start_core(struct member *member, uint64_t now_us) {
    const struct committee_mask_port port = {on_random, on_agree, on_stream,
                                             on_store_record, member};
    struct member_committee *committee = member->committee;

    committee->core =
        qres_committee_init(committee->memory, &committee->config, now_us);
    if (qres_training_has_groups(&committee->config.training)) {
        qres_committee_set_masks(committee->core, &port,
                                 committee->has_record ? committee->record
                                                       : NULL);
    }
    if (committee->payloads != NULL) {
        const struct committee_payload_port payloads =
            payload_store_port(committee->payloads);

        qres_committee_set_payloads(committee->core, &payloads);
    }
}

bool member_committee_open(struct member *member,
                           const struct qres_training *training) {
    struct qres_committee_config config = {
        .policy = member->config.policy,
        .training = *training,
        .certificate = member->config.certificate,
        .signer = member->parts.signer,
        .port = {.send = on_send,
                 .reconnect = on_reconnect,
                 .store = on_store,
                 .is_revoked = on_is_revoked,
                 .context = member},
        .contact_count = member->contact_count};
    struct member_committee *committee;

    _Static_assert(sizeof config.contacts == sizeof member->config.contacts,
                   "all contacts fit");
    memcpy(config.contacts, member->config.contacts, sizeof config.contacts);
    node_keys_random(&config.seed, sizeof config.seed);
    committee = calloc(1, sizeof *committee + qres_committee_size(&config));
    if (committee == NULL) {
        return false;
    }
    committee->config = config;
    member->committee = committee;
    start_core(member, 0);
    QRES_ASSERT(qres_committee_save_bound(committee->core) <= MEMBER_MODEL_MAX);
    link_config_enlarge(&member->link, &committee->tables);
    member->link.peers = committee->peers;
    member->link.peer_count = COMMITTEE_PEERS;
    return true;
}

bool member_open_payloads(struct member *member, const char *directory) {
    const struct qres_committee_config *config = &member->committee->config;
    const struct payload_store_config store = {
        .training = config->training,
        .directory = directory,
        .number = (uint32_t)node_number(config->certificate.serial),
        .datagram = config->policy.datagram,
        .send = on_send,
        .context = member};

    member->committee->payloads = payload_store_open(&store);
    return member->committee->payloads != NULL;
}

void member_committee_close(struct member *member) {
    if (member->committee != NULL) {
        payload_store_close(member->committee->payloads);
    }
    free(member->committee);
}

/* Transfers follow the network, also if a test accelerates the clock. */
static uint64_t to_network_time(uint64_t now_us) {
    return now_us / wall_clock_speed();
}

static void begin_event(struct member_committee *committee, uint64_t now_us) {
    if (committee->payloads != NULL) {
        payload_store_begin(committee->payloads, to_network_time(now_us));
    }
}

static void end_event(struct member_committee *committee) {
    if (committee->payloads != NULL) {
        payload_store_end(committee->payloads,
                          qres_committee_candidate_id(committee->core));
    }
}

static void restore_core(struct member_committee *committee,
                         struct qres_cell bytes) {
    struct saved_payloads saved = {.state = bytes};

    /* If it is invalid, peers have the model. */
    if (committee->payloads == NULL ||
        (saved_payloads_split(&saved, bytes) &&
         payload_store_restore(committee->payloads, &saved))) {
        (void)!qres_committee_restore(committee->core, saved.state.text,
                                      saved.state.size);
    }
    end_event(committee);
}

size_t member_committee_save(struct member *member, uint8_t *out) {
    struct member_committee *committee = member->committee;
    size_t size;

    committee->is_unsaved = false;
    if (committee->payloads == NULL) {
        return qres_committee_save(committee->core, out);
    }
    size = qres_committee_save(committee->core, out + 4);
    qres_store32(out, (uint32_t)size);
    return 4 + size +
           payload_store_save(committee->payloads,
                              qres_committee_candidate_id(committee->core),
                              out + 4 + size);
}

static void read_model(struct member_committee *committee) {
    struct qres_committee_summary summary;

    if (!qres_committee_get_model(committee->core, &committee->model)) {
        committee->model.contributors = 0;
    }
    qres_committee_get_summary(committee->core, &summary);
    if (summary.is_evaluation) {
        memcpy(committee->model.digest, summary.digest, sizeof summary.digest);
    }
}

void member_committee_start(struct member *member, uint64_t now_us,
                            const struct member_past *past) {
    struct member_committee *committee = member->committee;

    committee->config.certificate = member->config.certificate;
    committee->has_record =
        past->spoken_size == VOTE_RECORD_SIZE + GROUP_RECORD_SIZE;
    if (committee->has_record) {
        memcpy(committee->record, past->spoken + VOTE_RECORD_SIZE,
               GROUP_RECORD_SIZE);
    }
    if (past->spoken_size == VOTE_RECORD_SIZE || committee->has_record) {
        committee->config.next_vote = qres_load32(past->spoken);
        committee->next_vote = committee->config.next_vote;
    }
    start_core(member, now_us);
    if (past->model_size != 0) {
        restore_core(committee,
                     (struct qres_cell){past->model, past->model_size});
    }
    read_model(committee);
}

static void note_events(struct member *member, unsigned events) {
    struct member_committee *committee = member->committee;

    end_event(committee);
    committee->events |= events;
    committee->is_unsaved |= (events & QRES_COMMITTEE_UNSAVED) != 0;
    if ((events & QRES_COMMITTEE_MODEL) != 0) {
        read_model(committee);
    }
    if (committee->has_new_vote) {
        write_vote(member);
    }
}

void member_committee_tick(struct member *member, uint64_t now_us) {
    struct member_committee *committee = member->committee;

    begin_event(committee, now_us);
    note_events(member, qres_committee_tick(committee->core, now_us));
    if (committee->payloads != NULL) {
        transfers_tick(payload_store_transfers(committee->payloads),
                       to_network_time(now_us));
    }
}

uint64_t member_committee_due(const struct member *member) {
    const struct member_committee *committee = member->committee;
    uint64_t due_us = qres_committee_due(committee->core);
    uint64_t transfer_us =
        committee->payloads == NULL
            ? UINT64_MAX
            : transfers_due(payload_store_transfers(committee->payloads));

    return transfer_us < to_network_time(due_us)
               ? transfer_us * wall_clock_speed()
               : due_us;
}

bool member_receive_payload(struct member *member, uint64_t now_us,
                            const struct qres_link_effect *effect) {
    struct payload_store *payloads = member_payloads(member);

    if (payloads == NULL ||
        !transfers_is_datagram(effect->bytes, effect->size)) {
        return false;
    }
    if (transfers_receive(payload_store_transfers(payloads),
                          to_network_time(now_us), &effect->address,
                          effect->bytes, effect->size)) {
        qres_committee_wake_fetch(member->committee->core);
    }
    return true;
}

/* Unlike step numbers, it measures time even with early steps. */
static uint32_t read_clock_step(const struct member_committee *committee) {
    return qres_committee_get_progress(committee->core).clock_step;
}

void member_committee_link(struct member *member, uint64_t now_us,
                           const struct qres_link_effect *effect) {
    struct member_committee *committee = member->committee;
    const struct qres_link_peers peers = {.list = committee->peers,
                                          .count = COMMITTEE_PEERS};
    struct qres_committee_status status;
    const struct qres_link_peer *peer;

    if (effect->kind != QRES_LINK_DATAGRAM ||
        !qres_committee_is_datagram(effect->bytes, effect->size)) {
        return;
    }
    begin_event(committee, now_us);
    note_events(member, qres_committee_receive(
                            committee->core, now_us, &effect->address,
                            effect->certificate, effect->bytes, effect->size));
    peer = qres_link_peers_at(&peers, &effect->address);
    if (peer != NULL) {
        qres_committee_get_status(committee->core, &status);
        committee->activity[peer - committee->peers] =
            (struct peer_activity){peer->serial, read_clock_step(committee),
                                   (int64_t)status.peer_step - status.step};
    }
}

unsigned member_take_events(struct member *member) {
    unsigned events = member->committee->events;

    member->committee->events = 0;
    return events;
}

/* ---- state -------------------------------------------------------------- */

struct qres_committee *member_committee(const struct member *member) {
    return member->committee == NULL ? NULL : member->committee->core;
}

struct payload_store *member_payloads(const struct member *member) {
    return member->committee == NULL ? NULL : member->committee->payloads;
}

/* Adds what only a result under an extended policy has. */
static void read_extension(const struct qres_committee *core,
                           struct swarm_model *model) {
    const uint32_t listed = model->members;
    struct qres_committee_summary summary;

    qres_committee_get_summary(core, &summary);
    model->is_extended = true;
    model->is_evaluation = summary.is_evaluation;
    model->results = summary.results;
    memcpy(model->digest, summary.digest, sizeof model->digest);
    if (summary.coefficients != NULL) {
        model->is_exact = true;
        model->coefficients = summary.coefficients;
    }
    model->metrics.count = summary.metric_count;
    memcpy(model->metrics.items, summary.metrics,
           summary.metric_count * sizeof *summary.metrics);
    model->members = 0;
    for (uint32_t i = 0; i < listed; i++) {
        if (!qres_committee_has_abstained(core, i)) {
            model->contributors[model->members++] =
                qres_committee_contributor(core, i);
        }
    }
    for (uint32_t i = 0; i < listed; i++) {
        if (qres_committee_has_abstained(core, i)) {
            model->contributors[model->members + model->abstained++] =
                qres_committee_contributor(core, i);
        }
    }
}

bool member_read_model(const struct qres_committee *core,
                       const struct qres_swarm_policy *policy,
                       const struct qres_training *training,
                       struct qres_cell arrays, struct swarm_model *model) {
    struct qres_committee_model certified;
    struct qres_committee_lineage lineage;
    float loss;

    if (!qres_committee_get_model(core, &certified)) {
        return false;
    }
    qres_committee_get_lineage(core, &lineage);
    memcpy(&loss, &lineage.loss, sizeof loss);
    *model =
        (struct swarm_model){.step = certified.step,
                             .round = certified.step,
                             .members = certified.contributors,
                             .error = member_decode_error(certified.error),
                             .is_certified = true,
                             .length = qres_training_coefficients(training),
                             .training = training,
                             .coefficients = certified.coefficients,
                             .applied_steps = lineage.depth,
                             .results = lineage.depth,
                             .parent_height = lineage.parent_height,
                             .loss = (double)loss};
    model->is_converged = model->error < CONVERGED_ERROR;
    memcpy(model->digest, certified.digest, sizeof model->digest);
    for (uint32_t i = 0; i < model->members; i++) {
        model->contributors[i] = qres_committee_contributor(core, i);
    }
    if (qres_policy_is_extended(policy)) {
        read_extension(core, model);
    }
    if (qres_training_has_payloads(training)) {
        model->has_arrays = true;
        model->coefficients = arrays.text;
        model->length = arrays.size;
    }
    return true;
}

/* Trusting members meet only when one of them leads. */
static uint64_t recent_steps(const struct qres_committee_config *config) {
    uint64_t steps = RECENT_US / config->policy.period_us;

    return (steps > RECENT_STEPS ? steps : RECENT_STEPS) +
           (config->training.faults == 0 ? config->policy.fleet : 0);
}

size_t member_committee_links(struct member *member,
                              struct qres_link_report *links, size_t limit) {
    struct member_committee *committee = member->committee;
    const uint32_t step = read_clock_step(committee);
    size_t count = 0;

    for (size_t i = 0; i < COMMITTEE_PEERS && count < limit; i++) {
        const struct peer_activity *last = &committee->activity[i];
        struct qres_link_peer *peer = &committee->peers[i];

        if (peer->is_used && peer->serial == last->serial &&
            step - last->step <= recent_steps(&committee->config)) {
            links[count++] =
                (struct qres_link_report){.serial = peer->serial,
                                          .peer = peer->address,
                                          .is_open = 1,
                                          .loss_in = qres_link_peer_loss(peer),
                                          .ahead = last->ahead};
        }
    }
    return count;
}

void member_committee_report(struct member *member,
                             struct qres_report *report) {
    const struct qres_committee_model *model = &member->committee->model;
    struct qres_committee_status status;
    unsigned loss = 0;

    qres_committee_get_status(member->committee->core, &status);
    *report = (struct qres_report){.round = read_clock_step(member->committee),
                                   .refused = status.rejected,
                                   .authors = (uint16_t)model->contributors};
    memcpy(report->digest, model->digest, sizeof report->digest);
    report->link_count =
        (uint8_t)member_committee_links(member, report->links, QRES_ACTIVE_MAX);
    report->open_count = report->link_count;
    for (unsigned i = 0; i < report->link_count; i++) {
        loss += report->links[i].loss_in;
        report->loss = (uint8_t)(loss / (i + 1));
    }
}

int member_committee_round(const struct member *member, unsigned back,
                           struct member_round *round) {
    const struct qres_committee_model *model = &member->committee->model;

    *round = (struct member_round){.round = model->step,
                                   .words = model->contributors,
                                   .model = model->digest};
    return back == 0 && model->contributors != 0;
}

int member_committee_next_speaker(const struct member *member, uint32_t *slot,
                                  struct member_speaker *speaker) {
    const struct member_committee *committee = member->committee;

    if (*slot >= committee->model.contributors) {
        return 0;
    }
    speaker->author = qres_committee_contributor(committee->core, (*slot)++);
    speaker->round = committee->model.step;
    return 1;
}
