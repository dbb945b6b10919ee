/*
 * committee_groups.c: finds the masked groups that can train, and invites them.
 *
 * Module: swarm. Spec: spec/masked_groups.md 1 and 3.
 */
#include "committee_groups.h"

enum {
    PLACE_AT_FIRST = 16,
    PLACE_AT_STRIDE = 20,
    PLACE_AT_SIZE = 22,
    PLACE_AT_POSITION = 23,
    PLACE_SIZE = 32,
    ROLL_ENTRY_SIZE = 5,
    ROLL_PHASES = 24 /* so that the last one follows PHASE_PROPOSE_LATE */
};

_Static_assert(CHAINED_HEADER_SIZE + GROUP_SIZE_MAX * ROLL_ENTRY_SIZE +
                       (GROUP_SIZE_MAX - 1) * OFFER_SIZE <=
                   QRES_MASKED_DATAGRAM_MIN,
               "an invitation fits into one datagram");

/* ---- places -------------------------------------------------------------- */

void qres_group_write_place(struct mate_place place, uint8_t hardware[32]) {
    static const char context[PLACE_SIZE] = "qres/1/group";

    memcpy(hardware, context, PLACE_SIZE);
    qres_store32(hardware + PLACE_AT_FIRST, place.first);
    qres_store16(hardware + PLACE_AT_STRIDE, place.stride);
    hardware[PLACE_AT_SIZE] = place.size;
    hardware[PLACE_AT_POSITION] = place.position;
}

struct mate_place qres_group_read_place(const uint8_t hardware[32]) {
    const struct mate_place place = {qres_load32(hardware + PLACE_AT_FIRST),
                                     qres_load16(hardware + PLACE_AT_STRIDE),
                                     hardware[PLACE_AT_SIZE],
                                     hardware[PLACE_AT_POSITION]};
    uint8_t expected[PLACE_SIZE];

    qres_group_write_place(place, expected);
    return memcmp(hardware, expected, PLACE_SIZE) == 0 &&
                   place.size >= GROUP_SIZE_MIN &&
                   place.size <= GROUP_SIZE_MAX && place.position < place.size
               ? place
               : (struct mate_place){0};
}

void qres_committee_regroup(struct qres_committee *member) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    struct committee_mate *mates = committee_masks(member)->mates;

    for (uint32_t i = 0; i < member->peer_count; i++) {
        const uint8_t *hardware = peers[i].certificate.hardware;
        struct mate_place place = qres_group_read_place(hardware);
        uint16_t first = 0;
        uint16_t *holder;

        while (memcmp(peers[first].certificate.hardware, hardware,
                      PLACE_AT_POSITION) != 0) {
            first++;
        }
        memset(mates[i].holders, 0, sizeof mates[i].holders);
        mates[i].first = first;
        mates[i].size = 0;
        mates[i].position = place.position;
        holder = &mates[first].holders[place.position];
        if (place.size == 0 ||
            qres_committee_is_revoked(member, peers[i].number) ||
            (*holder != 0 && peers[*holder - 1].number > peers[i].number)) {
            continue;
        }
        if (*holder != 0) {
            mates[*holder - 1].size = 0;
        }
        *holder = (uint16_t)(i + 1);
        mates[i].size = place.size;
    }
}

static size_t list_holders(const struct qres_committee *member,
                           const struct committee_peer *peer,
                           uint32_t holders[GROUP_SIZE_MAX]) {
    struct mate_place place = qres_group_read_place(peer->certificate.hardware);
    const struct committee_mate *mate = committee_mate(member, peer);

    for (unsigned i = 0; i < place.size; i++) {
        holders[i] = committee_has_holder(member, mate, i)
                         ? committee_holder(member, mate, i)->number
                         : place.first + i * place.stride;
    }
    return place.size;
}

size_t qres_committee_get_mates(struct qres_committee *member, uint32_t number,
                                uint32_t holders[GROUP_SIZE_MAX]) {
    const struct committee_peer *peer = qres_committee_find(member, number);

    return peer == NULL ? 0 : list_holders(member, peer, holders);
}

const struct group_report *
qres_committee_get_group(const struct qres_committee *member) {
    QRES_ASSERT(committee_has_groups(member));
    return &committee_masks_view(member)->report;
}

void qres_committee_note_fault(struct qres_committee *member,
                               enum group_fault fault, uint32_t number) {
    struct group_report *report = &committee_masks(member)->report;

    report->fault = (uint8_t)fault;
    report->faulty_node = number;
    report->faults++;
}

/* ---- attendance ---------------------------------------------------------- */

/* A leader hears a member once per turn of the seats. */
static int is_recent(const struct qres_committee *member,
                     const struct committee_peer *peer) {
    return peer == committee_view(member, AREA_PEERS) ||
           (peer->heard != 0 && member->step.index + 1 - peer->heard <=
                                    member->config.policy.fleet + 1);
}

static int is_active_holder(const struct qres_committee *member,
                            const struct committee_peer *holder,
                            int is_impatient) {
    return is_recent(member, holder) && holder->activity != ACTIVITY_IDLE &&
           !qres_committee_is_excused(member, holder, is_impatient);
}

static int offers_evaluation(const struct qres_committee *member,
                             const struct committee_peer *peer) {
    return peer->step.has_offer &&
           committee_mate(member, peer)->offer[0] == QRES_SUBMIT_EVALUATION;
}

static int offers_training(const struct qres_committee *member,
                           const struct committee_peer *peer) {
    return peer->step.has_offer && !offers_evaluation(member, peer);
}

int qres_committee_is_complete(const struct qres_committee *member,
                               const struct committee_mate *mate) {
    int is_evaluation = committee_has_payloads(member) &&
                        mate->offer[0] == QRES_SUBMIT_EVALUATION;

    for (unsigned i = 0; i < mate->size; i++) {
        const struct committee_peer *holder;

        if (!committee_has_holder(member, mate, i)) {
            return 0;
        }
        holder = committee_holder(member, mate, i);
        if (!holder->step.has_offer ||
            offers_evaluation(member, holder) != is_evaluation ||
            qres_committee_is_revoked(member, holder->number)) {
            return 0;
        }
    }
    return mate->size != 0;
}

int qres_committee_is_viable(const struct qres_committee *member,
                             const struct committee_peer *peer,
                             int is_impatient) {
    const struct committee_mate *mate = committee_mate(member, peer);

    for (unsigned i = 0; i < mate->size; i++) {
        if (!committee_has_holder(member, mate, i) ||
            !is_active_holder(member, committee_holder(member, mate, i),
                              is_impatient)) {
            return 0;
        }
    }
    return mate->size != 0;
}

int qres_committee_is_usable(const struct qres_committee *member,
                             const struct committee_peer *peer, int is_viable) {
    const struct committee_mate *mate = committee_mate(member, peer);

    if (!is_viable || !offers_training(member, peer)) {
        return is_viable || offers_evaluation(member, peer);
    }
    for (unsigned i = 0; i < mate->size; i++) {
        if (offers_evaluation(member, committee_holder(member, mate, i))) {
            return 0;
        }
    }
    return 1;
}

/* ---- as the leader ------------------------------------------------------- */

static enum group_state find_state(struct qres_committee *member,
                                   const struct committee_peer *holder) {
    struct committee_peer_state state;
    const uint8_t *update;

    if (!is_recent(member, holder)) {
        return GROUP_SILENT;
    }
    update = qres_committee_update(member, holder);
    if (committee_mate(member, holder)->is_corrupt) {
        return GROUP_CORRUPT;
    }
    if (offers_training(member, holder)) {
        return update == NULL ? GROUP_OFFERED
               : committee_kind_of(member, update) == QRES_SUBMIT_CHANGE
                   ? GROUP_UPLOADED
                   : GROUP_ABSTAINED;
    }
    state = qres_committee_get_peer_state(member, holder->number);
    return state.has_change    ? GROUP_READY
           : state.is_late     ? GROUP_LATE
           : state.is_training ? GROUP_TRAINING
                               : GROUP_IDLE;
}

static void note_roll(struct qres_committee *member, const uint8_t *roll,
                      int is_inviting) {
    struct committee_masks *masks = committee_masks(member);
    struct group_report *report = &masks->report;

    for (unsigned i = 0; i < report->place.size; i++, roll += ROLL_ENTRY_SIZE) {
        report->holders[i] = qres_load32(roll);
        report->states[i] = roll[4] <= GROUP_CORRUPT ? roll[4] : GROUP_READY;
        /* Only these two states can lead to the offer of an evaluation. */
        if (is_inviting && roll[4] != GROUP_TRAINING &&
            roll[4] != GROUP_READY) {
            masks->step.is_alone = 1;
        }
    }
    report->rolls++;
}

void qres_committee_send_group(struct qres_committee *member,
                               const struct committee_peer *peer,
                               int is_inviting) {
    const struct committee_mate *mate = committee_mate(member, peer);
    uint8_t *body = qres_committee_body(member);
    uint32_t holders[GROUP_SIZE_MAX];
    size_t count = list_holders(member, peer, holders);
    size_t size = 0;

    for (unsigned i = 0; i < count; i++, size += ROLL_ENTRY_SIZE) {
        qres_store32(body + size, holders[i]);
        body[size + 4] =
            (uint8_t)(committee_has_holder(member, mate, i)
                          ? find_state(member,
                                       committee_holder(member, mate, i))
                          : GROUP_SILENT);
    }
    if (peer == committee_view(member, AREA_PEERS)) {
        note_roll(member, body, is_inviting);
        return;
    }
    is_inviting = is_inviting && qres_committee_is_complete(member, mate);
    for (unsigned i = 0; is_inviting && i < count; i++) {
        const struct committee_peer *holder = committee_holder(member, mate, i);

        if (holder != peer) {
            memcpy(body + size, committee_mate(member, holder)->offer,
                   OFFER_SIZE);
            size += OFFER_SIZE;
        }
    }
    qres_committee_send(member, &peer->address, COMMITTEE_GROUP, size);
}

void qres_committee_run_groups(struct qres_committee *member) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);

    if (!qres_committee_is_due(member,
                               qres_committee_time(member, PHASE_CLOSE)) ||
        !qres_committee_try(member, &committee_masks(member)->step.roll,
                            ROLL_PHASES)) {
        return;
    }
    for (uint32_t i = 0; i < member->peer_count; i++) {
        if (peers[i].step.has_offer ||
            (peers[i].step.is_present && peers[i].activity >= ACTIVITY_READY)) {
            qres_committee_send_group(member, &peers[i], 0);
        }
    }
}

/* ---- as a contributor ---------------------------------------------------- */

static void take_offers(struct qres_committee *member,
                        const struct committee_message *message,
                        const uint8_t *offer) {
    const struct group_report *report = &committee_masks(member)->report;

    for (unsigned i = 0; i < report->place.size; i++) {
        struct committee_peer *holder;

        if (i == report->place.position) {
            continue;
        }
        holder = qres_committee_find_valid(member, report->holders[i],
                                           member->step.index);
        if (holder == NULL) {
            qres_committee_send_get(member, &message->peer->address,
                                    OBJECT_CERTIFICATE, report->holders[i], 0);
        } else {
            qres_committee_take_offer(member, holder, offer);
        }
        offer += OFFER_SIZE;
    }
}

void qres_committee_on_group(struct qres_committee *member,
                             const struct committee_message *message) {
    const struct committee_peer *self = committee_view(member, AREA_PEERS);
    const struct group_report *report = &committee_masks(member)->report;
    size_t count = report->place.size;
    size_t roll_size = count * ROLL_ENTRY_SIZE;

    if (!message->is_same_step || message->height != member->height ||
        count == 0 ||
        qres_committee_rank(member, message->peer, member->step.index) != 0) {
        return;
    }
    if (message->size != roll_size &&
        message->size != roll_size + (count - 1) * OFFER_SIZE) {
        member->rejected++;
        return;
    }
    note_roll(member, message->body, (message->pace & PACE_INVITING) != 0);
    if (message->size != roll_size) {
        take_offers(member, message, message->body + roll_size);
    } else if (offers_training(member, self) &&
               report->states[report->place.position] < GROUP_OFFERED) {
        committee_rank_at(member, 0)->has_report = 0;
    }
}
