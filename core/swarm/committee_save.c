/*
 * committee_save.c: the state that a committee member keeps across restarts.
 *
 * Module: swarm. Spec: spec/committee.md 6.
 */
#include "committee_state.h"

enum {
    SAVED_VERSION = 1,
    SAVED_HEADER_SIZE = 8 + QRES_SWARM_ID_SIZE,
    SAVED_PEER_SIZE = QRES_CERTIFICATE_SIZE + QRES_ADDRESS_SIZE
};

/* The vote of a trusting member, which its candidate follows. */
enum { SAVED_AT_BALLOT = 4, SAVED_AT_SIZE = 8, SAVED_VOTE_SIZE = 12 };

static const uint8_t committee_magic[4] = {'Q', 'R', 'C', 'S'};

static size_t saved_vote_size(const struct qres_committee_config *config) {
    return config->training.faults == 0 ? SAVED_VOTE_SIZE : 0;
}

static size_t committee_saved_size(const struct qres_committee_config *config,
                                   size_t peers, size_t runs) {
    struct committee_layout at = qres_committee_layout(config, runs);
    size_t candidate = config->training.faults == 0 ? at.coefficients : 0;

    return SAVED_HEADER_SIZE + saved_vote_size(config) + candidate +
           peers * SAVED_PEER_SIZE + at.end + 4;
}

size_t qres_committee_saved_min(const struct qres_committee_config *config) {
    size_t members = committee_capacity(config);
    size_t usual = committee_saved_size(config, members - 1, members);
    size_t bare = committee_saved_size(config, 0, QRES_TRAINING_MEMBERS_MAX);

    return usual > bare ? usual : bare;
}

size_t qres_committee_save_bound(const struct qres_committee *member) {
    return committee_saved_size(&member->config,
                                committee_peers_max(&member->config),
                                QRES_TRAINING_MEMBERS_MAX);
}

/* Returns the bytes written. */
static size_t save_vote(const struct qres_committee *member, uint8_t *out) {
    const uint8_t *candidate = committee_view(member, AREA_CANDIDATE);
    struct committee_candidate held = member->step.ballot == BALLOT_STORING
                                          ? member->step.chosen
                                          : member->accepted;
    size_t size =
        held.height == 0
            ? 0
            : qres_committee_layout_of(member, candidate).coefficients;
    int is_complete = member->lost_ballot <= held.ballot;

    qres_store32(out, is_complete ? member->next_vote : 0);
    qres_store32(out + SAVED_AT_BALLOT, held.ballot);
    qres_store32(out + SAVED_AT_SIZE, (uint32_t)size);
    memcpy(out + SAVED_VOTE_SIZE, candidate, size);
    return SAVED_VOTE_SIZE + size;
}

size_t qres_committee_save_within(const struct qres_committee *member,
                                  uint8_t *out, size_t size) {
    const struct committee_peer *peers = committee_view(member, AREA_PEERS);
    const uint8_t *result = committee_view(member, AREA_RESULT);
    size_t result_size =
        member->height == 0 ? 0 : qres_committee_layout_of(member, result).end;
    size_t at = SAVED_HEADER_SIZE;
    uint16_t count = 1;

    if (committee_is_trusting(member)) {
        at += save_vote(member, out + at);
    }
    QRES_ASSERT(at + result_size + 4 <= size);
    for (; count < member->peer_count &&
           at + SAVED_PEER_SIZE + result_size + 4 <= size;
         count++) {
        qres_committee_pack_peer(member, &peers[count], out + at);
        memcpy(out + at + QRES_CERTIFICATE_SIZE, &peers[count].address,
               QRES_ADDRESS_SIZE);
        at += SAVED_PEER_SIZE;
    }
    memcpy(out, committee_magic, sizeof committee_magic);
    qres_store16(out + 4, SAVED_VERSION);
    qres_store16(out + 6, (uint16_t)(count - 1));
    memcpy(out + 8, member->config.policy.swarm, QRES_SWARM_ID_SIZE);
    memcpy(out + at, result, result_size);
    at += result_size;
    qres_store32(out + at, qres_crc32c(0, out, at));
    return at + 4;
}

size_t qres_committee_save(const struct qres_committee *member, uint8_t *out) {
    return qres_committee_save_within(member, out, SIZE_MAX);
}

static void restore_peer(struct qres_committee *member, const uint8_t *in) {
    struct qres_certificate *certificate = &member->unpacked;
    struct qres_address address;
    struct committee_peer *peer =
        qres_certificate_unpack(certificate, in) == QRES_OK
            ? qres_committee_admit(member, certificate)
            : NULL;

    if (peer != NULL && !qres_committee_is_revoked(member, peer->number)) {
        memcpy(&address, in + QRES_CERTIFICATE_SIZE, sizeof address);
        qres_committee_set_address(member, peer, &address);
    }
}

/* Returns the offset of the peers, or 0 if the vote is malformed. */
static size_t skip_vote(const struct qres_committee *member, const uint8_t *in,
                        size_t size) {
    size_t at = SAVED_HEADER_SIZE + saved_vote_size(&member->config);
    size_t count;

    if (at > size) {
        return 0;
    }
    count = committee_is_trusting(member)
                ? qres_load32(in + SAVED_HEADER_SIZE + SAVED_AT_SIZE)
                : 0;
    return count == 0 || (count <= size - at &&
                          qres_committee_is_well_formed(member, in + at, count))
               ? at + count
               : 0;
}

/* Copies the saved candidate, without its coefficients, and returns it. */
static struct committee_candidate restore_vote(struct qres_committee *member,
                                               const uint8_t *in) {
    const uint8_t *candidate = in + SAVED_VOTE_SIZE;
    size_t size = qres_load32(in + SAVED_AT_SIZE);
    uint32_t covered = qres_load32(in);
    struct committee_candidate restored = {0};

    if (size != 0) {
        if (!qres_committee_can_hold(member, candidate)) {
            return restored;
        }
        memcpy(committee_area(member, AREA_CANDIDATE), candidate, size);
        restored.ballot = qres_load32(in + SAVED_AT_BALLOT);
        restored.height = qres_load32(candidate);
    }
    if (covered == member->lost_ballot) {
        member->lost_ballot = 0;
    } else if (covered == restored.ballot && covered > member->next_vote) {
        member->next_vote = covered; /* it crashed before it stored this */
    }
    return restored;
}

int qres_committee_restore(struct qres_committee *member, const uint8_t *in,
                           size_t size) {
    struct committee_candidate candidate = {0};
    size_t peers;
    size_t at;

    QRES_ASSERT(member->height == 0);
    if (size < SAVED_HEADER_SIZE + 4 ||
        memcmp(in, committee_magic, sizeof committee_magic) != 0) {
        return QRES_E_DATA;
    }
    if (qres_load16(in + 4) != SAVED_VERSION) {
        return QRES_E_VERSION;
    }
    size -= 4;
    if (qres_load32(in + size) != qres_crc32c(0, in, size)) {
        return QRES_E_CHECKSUM;
    }
    peers = skip_vote(member, in, size);
    at = peers + (size_t)qres_load16(in + 6) * SAVED_PEER_SIZE;
    if (peers == 0 || at > size ||
        memcmp(in + 8, member->config.policy.swarm, QRES_SWARM_ID_SIZE) != 0) {
        return QRES_E_DATA;
    }
    if (at < size &&
        (!qres_committee_is_well_formed(member, in + at, size - at) ||
         qres_committee_layout_of(member, in + at).end != size - at)) {
        return QRES_E_DATA;
    }
    if (committee_is_trusting(member)) {
        candidate = restore_vote(member, in + SAVED_HEADER_SIZE);
    }
    for (size_t i = peers; i < at; i += SAVED_PEER_SIZE) {
        restore_peer(member, in + i);
    }
    /* A result of this step could list an update from before the restart. */
    member->step.may_have_signed |=
        committee_is_chained(member) && member->step.is_partial;
    if (at < size) { /* last, because it overwrites `in` if that is scratch */
        qres_committee_adopt(member, in + at);
    }
    if (candidate.height != 0) {
        qres_committee_derive(member, committee_area(member, AREA_CANDIDATE));
        member->accepted = candidate;
    }
    return QRES_OK;
}
