/*
 * link_notice.c: revocations, from member to member.
 *
 * Host room: link. Spec: spec/link.md 10.
 */
#include "link_parts.h"

#include <stdbool.h>
#include <string.h>

#include "node_number.h"

enum { NOTICES = 4 }; /* in a round, to each peer */

/* Its place in the list, or where it would go. */
static uint32_t place_of(const struct link_session *session, uint64_t serial) {
    uint32_t place = 0;

    while (place < session->revoked_count &&
           qres_load64(session->revoked[place]) != serial) {
        place++;
    }
    return place;
}

static bool is_held(const struct link_session *session, uint64_t serial) {
    return place_of(session, serial) != session->revoked_count;
}

const uint8_t *link_find_revocation(const struct link_session *session,
                                    uint64_t serial) {
    for (uint32_t i = 0; i < session->revoked_count; i++) {
        if (node_number(qres_load64(session->revoked[i])) ==
            node_number(serial)) {
            return session->revoked[i];
        }
    }
    return NULL;
}

int link_is_revoked(const struct link_session *session, uint64_t serial) {
    return link_find_revocation(session, serial) != NULL;
}

static void put(const struct link_session *session, struct link_peer *peer,
                const uint8_t *bytes, size_t size) {
    uint8_t sealed[REVOCATION_SIZE + LINK_SEALED_ADDS];

    link_keys_seal_notice(link_peer_keys(peer), bytes, size, sealed);
    link_put(session, &peer->address, sealed, size + LINK_SEALED_ADDS);
}

/* A member that is revoked itself has a short time to pass that on. */
static void announce_own(struct link_session *session,
                         const uint8_t *revocation) {
    if (session->silent_us == 0) {
        session->silent_us = session->now_us + LINK_PATIENCE_US;
    }
    for (uint32_t i = 0; i < session->peers.count; i++) {
        if (session->peers.list[i].is_used) {
            put(session, &session->peers.list[i], revocation, REVOCATION_SIZE);
        }
    }
}

static bool is_own_serial(const struct link_session *session, uint64_t serial) {
    return node_number(serial) ==
           node_number(session->config->certificate->serial);
}

void link_seal_revocation(const struct link_session *session,
                          const struct noise *noise, int is_caller,
                          uint64_t serial, uint8_t out[LINK_REFUSAL_SIZE]) {
    struct link_peers none = {0};
    struct link_peer peer = {0};

    link_keys_seal_notice(
        link_peer_renew(&none, &peer, noise, is_caller, session->epoch),
        link_find_revocation(session, serial), REVOCATION_SIZE, out);
    link_peer_forget(&peer);
}

int link_revoke(struct link_session *session, const uint8_t *revocation) {
    const struct link_config *config = session->config;
    uint64_t serial = qres_load64(revocation);
    struct link_peer *peer = link_peers_of(&session->peers, serial);

    if (is_held(session, serial)) {
        return QRES_OK;
    }
    if (!revocation_check(revocation, config->policy->authority,
                          &config->signer)) {
        return QRES_E_CHECKSUM;
    }
    if (session->revoked_count == REVOCATIONS_MAX) {
        return QRES_E_SPACE;
    }
    memcpy(session->revoked[session->revoked_count++], revocation,
           REVOCATION_SIZE);
    if (peer != NULL) {
        put(session, peer, revocation, REVOCATION_SIZE);
        link_close_peer(session, peer, LINK_DROPPED);
    } else if (is_own_serial(session, serial)) {
        announce_own(session, revocation);
    }
    return QRES_OK;
}

/* ---- telling it --------------------------------------------------------- */

static int knows(const struct link_peer *peer, uint32_t place) {
    return peer->knows[place / 8] >> place % 8 & 1;
}

/* One at a time, in turn: one that gets lost does not hold up the others. */
void link_notice_tell(const struct link_session *session,
                      struct link_peer *peer) {
    uint32_t count = session->revoked_count;

    if (peer->noticed_us != 0 &&
        (session->now_us - peer->noticed_us) * NOTICES <
            link_round_us(session)) {
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        uint32_t place = (peer->notice + i) % count;

        if (!knows(peer, place)) {
            peer->notice = (uint8_t)(place + 1);
            peer->noticed_us = session->now_us;
            put(session, peer, session->revoked[place], REVOCATION_SIZE);
            return;
        }
    }
}

/* A peer holds a revocation; this end may not. */
static void note_known(const struct link_session *session,
                       struct link_peer *peer, uint64_t serial) {
    uint32_t place = place_of(session, serial);

    if (place != session->revoked_count) {
        peer->knows[place / 8] |= (uint8_t)(1u << place % 8);
    }
}

void link_notice_hear(struct link_session *session, struct link_peer *peer,
                      const uint8_t *bytes, size_t size) {
    struct link_effect effect = {.kind = LINK_REVOKED,
                                 .address = peer->address,
                                 .serial = qres_load64(bytes),
                                 .bytes = bytes,
                                 .size = REVOCATION_SIZE};
    int is_news = size == REVOCATION_SIZE && !is_held(session, effect.serial);
    int result = is_news ? link_revoke(session, bytes) : QRES_OK;

    if (result == QRES_E_CHECKSUM) {
        session->counts.forged++;
        return;
    }
    if (is_news && result == QRES_OK) {
        link_tell(session, &effect);
    }
    if (is_own_serial(session, effect.serial) &&
        is_held(session, effect.serial)) {
        session->silent_us = session->now_us; /* the swarm has it */
    }
    if (peer->is_used) { /* it was not itself that is revoked */
        note_known(session, peer, effect.serial);
        if (size == REVOCATION_SIZE) { /* also without room: it would go on */
            put(session, peer, bytes, REVOCATION_NAME);
        }
    }
}
