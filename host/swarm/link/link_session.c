/*
 * link_session.c: what happens to a session, and what time it is.
 *
 * Host room: link. Spec: spec/link.md 4 to 8.
 */
#include "link_parts.h"

#include <sodium.h>
#include <string.h>

#include "link_address.h"

enum { SILENT_ROUNDS = 4 }; /* without a reply, until keys are renewed */

#define KEEP_US UINT64_C(20000000) /* routers forget after 30 s and more */

/* ---- behind a router ---------------------------------------------------- */

/* When a peer is to be told something, whatever it is: spec 6. */
static uint64_t alive_until(const struct link_session *session,
                            struct link_peer *peer) {
    uint64_t period_us = session->config->policy->period_us;

    return session->is_hidden && period_us < LINK_CALM_US && peer->is_used &&
                   link_peer_keys(peer)->is_confirmed &&
                   session->now_us - peer->said_us < SILENT_ROUNDS * period_us
               ? peer->told_us + KEEP_US
               : UINT64_MAX;
}

static void keep_alive(struct link_session *session) {
    for (uint32_t i = 0; i < session->peers.count; i++) {
        struct link_peer *peer = &session->peers.list[i];

        if (alive_until(session, peer) <= session->now_us) {
            link_seal_to(session, peer, NULL, 0);
            session->kept_bytes +=
                link_address_cost(&peer->address, LINK_SEALED_ADDS);
        }
    }
}

void link_session_hide(struct link_session *session, int is_hidden) {
    session->is_hidden = is_hidden != 0 && !link_is_committee(session);
}

/* ---- time --------------------------------------------------------------- */

/* Keys and certificates end with their epochs. */
static void end_epoch(struct link_session *session) {
    for (uint32_t i = 0; i < session->peers.count; i++) {
        struct link_peer *peer = &session->peers.list[i];

        if (!peer->is_used) {
            continue;
        }
        if (session->epoch > peer->last_epoch) {
            link_close_peer(session, peer, LINK_EXPIRED);
        } else if (!link_peer_age(peer, session->epoch)) {
            link_close_peer(session, peer, LINK_SILENT);
        }
    }
}

/*
 * Waits are counted on a clock that never goes back. The host's may: it would
 * stop a handshake for as long as it went back. Epochs follow the host's, also
 * where that runs faster than datagrams do.
 */
static void advance(struct link_session *session, uint64_t host_us) {
    const struct qres_swarm_policy *policy = session->config->policy;
    uint64_t round = host_us < policy->start_us
                         ? 0
                         : (host_us - policy->start_us) / policy->period_us;

    if (host_us > session->host_us) {
        session->now_us +=
            (host_us - session->host_us) / link_clock_speed(session);
    }
    session->host_us = host_us;
    if (round / QRES_EPOCH_ROUNDS != session->epoch) {
        session->epoch = round / QRES_EPOCH_ROUNDS;
        end_epoch(session);
    }
}

/* A revoked member neither sends nor answers: spec 10. */
static int is_silenced(const struct link_session *session) {
    return session->silent_us != 0 && session->now_us >= session->silent_us;
}

void link_session_tick(struct link_session *session, uint64_t now_us) {
    advance(session, now_us);
    if (is_silenced(session)) {
        link_session_restart(session);
    }
    for (unsigned i = 0; i < session->call_count; i++) {
        struct link_call *call = &session->calls[i];

        if (call->handshake.is_used &&
            call->handshake.due_us <= session->now_us) {
            link_call_tick(session, call);
        }
    }
    for (unsigned i = 0; i < session->answer_count; i++) {
        struct link_handshake *answer = &session->answers[i];

        if (answer->is_used && answer->due_us <= session->now_us) {
            link_answer_tick(session, answer);
        }
    }
    keep_alive(session);
}

uint64_t link_session_due(const struct link_session *session) {
    uint64_t due = UINT64_MAX;

    for (unsigned i = 0; i < session->call_count; i++) {
        const struct link_handshake *call = &session->calls[i].handshake;

        if (call->is_used && call->due_us < due) {
            due = call->due_us;
        }
    }
    for (unsigned i = 0; i < session->answer_count; i++) {
        const struct link_handshake *answer = &session->answers[i];

        if (answer->is_used && answer->due_us < due) {
            due = answer->due_us;
        }
    }
    for (uint32_t i = 0; session->is_hidden && i < session->peers.count; i++) {
        uint64_t until = alive_until(session, &session->peers.list[i]);

        due = until < due ? until : due;
    }
    return due == UINT64_MAX ? due
           : due <= session->now_us
               ? session->host_us
               : session->host_us +
                     (due - session->now_us) * link_clock_speed(session);
}

/* ---- what goes ---------------------------------------------------------- */

/* In a committee swarm, silence is normal, and the host reconnects. */
static int needs_new_keys(const struct link_session *session,
                          struct link_peer *peer) {
    return link_keys_are_old(link_peer_keys(peer), session->epoch) ||
           (!link_is_committee(session) &&
            (session->now_us - peer->asked_us) / SILENT_ROUNDS >=
                link_round_us(session));
}

/* Data for a peer that has ignored a call for half a step would be wasted. */
static int is_unreachable(const struct link_session *session,
                          const struct link_handshake *call,
                          const struct link_peer *peer) {
    return !call->is_done && peer->heard_us <= call->begun_us &&
           session->now_us - call->begun_us >= link_step_us(session) / 2;
}

void link_session_send(struct link_session *session, uint64_t now_us,
                       const struct qres_address *to, const uint8_t *bytes,
                       size_t size) {
    struct link_peer *peer;
    struct link_call *call;

    QRES_ASSERT(size >= 1 && size <= QRES_DATAGRAM_MAX);
    advance(session, now_us);
    if (is_silenced(session)) {
        return;
    }
    peer = link_peers_at(&session->peers, to);
    call = link_call_at(session, to);
    if (call != NULL && link_is_committee(session)) {
        link_call_extend(session, call);
        if (peer != NULL && is_unreachable(session, &call->handshake, peer)) {
            return;
        }
    }
    if (peer == NULL) {
        if (call == NULL) {
            call = link_call_begin(session, to);
        }
        memcpy(call->bytes, bytes, size);
        call->waiting = (uint16_t)size;
        call->sealed = 0;
        return;
    }
    if (call != NULL && call->handshake.is_done &&
        !link_peer_keys(peer)->is_confirmed) {
        link_call_tell(session, call, peer, bytes, size);
    } else {
        link_seal_to(session, peer, bytes, size);
    }
    peer->said_us = session->now_us;
    link_notice_tell(session, peer);
    if (peer->asked_us == 0) {
        peer->asked_us = session->now_us;
    }
    if (call == NULL && needs_new_keys(session, peer)) {
        (void)link_call_begin(session, to);
    }
}

void link_session_reconnect(struct link_session *session, uint64_t now_us,
                            const struct qres_address *to) {
    advance(session, now_us);
    if (!is_silenced(session) && link_peers_at(&session->peers, to) != NULL &&
        link_call_at(session, to) == NULL) {
        (void)link_call_begin(session, to);
    }
}

/* ---- what comes --------------------------------------------------------- */

static void hear_sealed(struct link_session *session,
                        const struct qres_address *from, const uint8_t *bytes,
                        size_t size) {
    struct link_peer *peer = link_peers_at(&session->peers, from);
    uint8_t plain[QRES_DATAGRAM_MAX];
    struct qres_certificate certificate; /* a reply may evict the peer */
    struct link_effect effect = {.kind = LINK_DATAGRAM,
                                 .address = *from,
                                 .certificate = &certificate,
                                 .bytes = plain,
                                 .size = size - LINK_SEALED_ADDS};
    struct link_call *call = link_call_at(session, from);
    struct link_keys *keys;
    int result = peer == NULL ? QRES_E_FOUND
                              : link_peer_open(peer, bytes, size, plain, &keys);

    if (result != QRES_OK) {
        ++*(result == QRES_E_FOUND   ? &session->counts.unknown
            : result == QRES_E_STATE ? &session->counts.replayed
                                     : &session->counts.forged);
        return;
    }
    link_count_heard(session, peer);
    if (call != NULL && (!keys->is_confirmed || call->left != 0)) {
        link_call_confirm(session, call, effect.size != 0);
    } else if (call != NULL && link_is_committee(session) &&
               !call->handshake.is_done &&
               !link_keys_are_old(keys, session->epoch)) {
        link_call_end(call); /* the peer has not restarted */
    }
    certificate = peer->certificate;
    keys->is_confirmed = 1;
    effect.serial = peer->serial;
    if (bytes[0] == LINK_NOTICE) {
        link_notice_hear(session, peer, plain, effect.size);
    } else if (effect.size != 0) {
        link_tell(session, &effect); /* last: the host may answer at once */
    }
}

void link_session_hear(struct link_session *session, uint64_t now_us,
                       const struct qres_address *from, const uint8_t *bytes,
                       size_t size) {
    advance(session, now_us);
    if (is_silenced(session)) {
        return;
    }
    if (!link_message_fits(bytes, size)) {
        session->counts.shapeless++;
    } else if (bytes[0] == LINK_SEALED || bytes[0] == LINK_NOTICE) {
        hear_sealed(session, from, bytes, size);
    } else if (!link_message_is_marked(bytes, size,
                                       session->config->policy->swarm)) {
        session->counts.foreign++;
    } else if (bytes[0] == LINK_CALL) {
        link_call_hear(session, from, bytes);
    } else if (bytes[0] == LINK_ANSWER) {
        link_answer_hear(session, from, bytes);
    } else {
        link_proof_hear(session, from, bytes);
    }
}

/* ---- begin and end ------------------------------------------------------ */

void link_session_begin(struct link_session *session,
                        const struct link_config *config, uint64_t now_us) {
    memset(session, 0, sizeof *session);
    session->config = config;
    session->peers.list = config->peers;
    session->peers.count = config->peer_count;
    session->calls = session->own_calls;
    session->call_count = LINK_CALLS;
    session->answers = session->own_answers;
    session->answer_count = LINK_ANSWERS;
    if (config->tables != NULL) {
        session->calls = config->tables->calls;
        session->call_count = LINK_COMMITTEE_CALLS;
        session->answers = config->tables->answers;
        session->answer_count = LINK_COMMITTEE_ANSWERS;
    }
    link_session_restart(session);
    session->host_us = now_us;
    session->now_us = 1; /* 0 is never */
    advance(session, now_us);
}

void link_session_restart(struct link_session *session) {
    sodium_memzero(session->peers.list,
                   session->peers.count * sizeof *session->peers.list);
    sodium_memzero(session->calls,
                   session->call_count * sizeof *session->calls);
    sodium_memzero(session->answers,
                   session->answer_count * sizeof *session->answers);
}

int link_session_is_revoked(const struct link_session *session) {
    return session->silent_us != 0;
}

void link_session_end(struct link_session *session) {
    link_session_restart(session);
    sodium_memzero(session, sizeof *session);
}

int link_session_revoke(struct link_session *session, uint64_t now_us,
                        const uint8_t revocation[REVOCATION_SIZE]) {
    advance(session, now_us);
    return link_revoke(session, revocation);
}

void link_session_drop(struct link_session *session, uint64_t serial) {
    struct link_peer *peer = link_peers_of(&session->peers, serial);

    if (peer != NULL) {
        link_close_peer(session, peer, LINK_DROPPED);
    }
}
