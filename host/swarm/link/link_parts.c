/*
 * link_parts.c: what calls and answers have in common.
 *
 * Host room: link. Spec: spec/link.md 2 to 6.
 */
#include "link_parts.h"

#include <sodium.h>
#include <string.h>

#include "node_number.h"

#define SLOW_US  UINT64_C(60000000) /* a round that leaves time for a call */
#define HASTE_US UINT64_C(50000)    /* the first wait where most is lost */

#define FIRST_WAIT_MAX_US UINT64_C(1000000) /* in a committee swarm */

enum { LOSSY_ROUNDS = 16 }; /* of ripening */

static const char context[] = "qres/1/link";

/* ---- effects ------------------------------------------------------------ */

void link_tell(const struct link_session *session,
               const struct link_effect *effect) {
    session->config->effect(session->config->context, effect);
}

void link_put(const struct link_session *session, const struct qres_address *to,
              const uint8_t *bytes, size_t size) {
    struct link_effect effect = {
        .kind = LINK_SEND, .address = *to, .bytes = bytes, .size = size};

    link_tell(session, &effect);
}

void link_close(const struct link_session *session,
                const struct qres_address *address, uint64_t serial,
                enum link_reason reason) {
    struct link_effect effect = {.kind = LINK_CLOSED,
                                 .reason = reason,
                                 .address = *address,
                                 .serial = serial};

    link_tell(session, &effect);
}

void link_tell_opened(const struct link_session *session,
                      const struct link_peer *peer,
                      const struct qres_certificate *certificate) {
    struct link_effect effect = {.kind = LINK_OPENED,
                                 .address = peer->address,
                                 .serial = peer->serial,
                                 .certificate = certificate};

    link_tell(session, &effect);
}

void link_seal_to(const struct link_session *session, struct link_peer *peer,
                  const uint8_t *bytes, size_t size) {
    uint8_t sealed[QRES_DATAGRAM_MAX + LINK_SEALED_ADDS];

    link_keys_seal(link_peer_keys(peer), bytes, size, sealed);
    peer->told_us = session->now_us;
    link_put(session, &peer->address, sealed, size + LINK_SEALED_ADDS);
}

/* ---- handshakes --------------------------------------------------------- */

int link_is_at(const struct link_handshake *handshake,
               const struct qres_address *address) {
    return handshake->is_used &&
           memcmp(&handshake->address, address, sizeof *address) == 0;
}

void link_handshake_begin(struct link_session *session,
                          struct link_handshake *handshake,
                          const struct qres_address *address) {
    uint8_t prologue[sizeof context - 1 + QRES_SWARM_ID_SIZE];
    uint8_t ephemeral[NOISE_KEY_SIZE];

    memcpy(prologue, context, sizeof context - 1);
    memcpy(prologue + sizeof context - 1, session->config->policy->swarm,
           QRES_SWARM_ID_SIZE);
    session->config->random(ephemeral, sizeof ephemeral);
    noise_begin(&handshake->noise, prologue, sizeof prologue, ephemeral);
    sodium_memzero(ephemeral, sizeof ephemeral);
    handshake->address = *address;
    handshake->is_used = 1;
    handshake->reason = LINK_SILENT;
    handshake->begun_us = session->now_us;
}

int link_is_lossy(const struct link_session *session) {
    const struct qres_swarm_policy *policy = session->config->policy;

    return !link_is_committee(session) && policy->period_us < SLOW_US &&
           policy->ripening >= LOSSY_ROUNDS;
}

static uint64_t between(uint64_t value, uint64_t least, uint64_t most) {
    return value < least ? least : value > most ? most : value;
}

/*
 * A swarm with rounds of an hour and more counts every byte, and loses little:
 * there, each wait is as long as all before it together. Rounds of a minute
 * leave time for a second call: each wait is an eighth of that. Where slots
 * have long to ripen most datagrams are lost, and members that wait for their
 * links would speak a round late: there, the first waits are short.
 */
static uint64_t next_time(const struct link_session *session,
                          const struct link_handshake *handshake) {
    uint64_t end_us = handshake->begun_us + LINK_PATIENCE_US;
    uint64_t period_us = session->config->policy->period_us;
    uint64_t wait_us = session->now_us - handshake->marked_us;
    uint64_t least_us = LINK_REPEAT_US;

    if (period_us < SLOW_US) {
        if (link_is_lossy(session)) {
            least_us = between(wait_us / 32, HASTE_US, LINK_REPEAT_US);
        }
        wait_us = 0;
    } else if (period_us < LINK_CALM_US) {
        wait_us /= 8;
    }
    if (wait_us < least_us) {
        wait_us = least_us;
    }
    return session->now_us + wait_us < end_us ? session->now_us + wait_us
                                              : end_us;
}

/* Waits double, from a 64th of a step to half of one: spec 11. */
static uint64_t next_committee_time(const struct link_session *session,
                                    const struct link_handshake *handshake) {
    uint64_t step_us = link_step_us(session);

    return session->now_us +
           between(session->now_us - handshake->marked_us,
                   between(step_us / 64, 0, FIRST_WAIT_MAX_US), step_us / 2);
}

void link_wait(const struct link_session *session,
               struct link_handshake *handshake) {
    handshake->due_us = link_is_committee(session)
                            ? next_committee_time(session, handshake)
                            : next_time(session, handshake);
}

void link_say(const struct link_session *session,
              struct link_handshake *handshake) {
    link_wait(session, handshake);
    link_put(session, &handshake->address, handshake->message, handshake->size);
}

void link_mark(const struct link_session *session,
               struct link_handshake *handshake, enum link_kind kind,
               size_t size, uint8_t name) {
    handshake->size = (uint16_t)size;
    handshake->marked_us = session->now_us;
    link_message_mark(handshake->message, size, kind, name,
                      session->config->policy->swarm);
}

int link_is_over(const struct link_session *session,
                 const struct link_handshake *handshake) {
    return session->now_us - handshake->begun_us >= LINK_PATIENCE_US;
}

/* ---- peers -------------------------------------------------------------- */

void link_close_peer(struct link_session *session, struct link_peer *peer,
                     enum link_reason reason) {
    struct qres_address address = peer->address;
    uint64_t serial = peer->serial;
    struct link_call *call = link_call_at(session, &address);

    link_peer_forget(peer);
    if (call != NULL) {
        link_call_end(call);
    }
    link_close(session, &address, serial, reason);
}

struct link_peer *link_settle(struct link_session *session,
                              const struct qres_address *address,
                              const struct qres_certificate *certificate,
                              int *is_new) {
    struct link_peer *there = link_peers_at(&session->peers, address);
    struct link_peer *peer =
        link_peers_of(&session->peers, certificate->serial);

    *is_new = there == NULL || there != peer;
    if (!*is_new) { /* possibly with another of its certificates */
        peer->certificate = *certificate;
        peer->serial = certificate->serial;
        peer->last_epoch = certificate->last_epoch;
        return peer;
    }
    if (there != NULL) { /* the call to this address has found the new one */
        uint64_t serial = there->serial;

        link_peer_forget(there);
        link_close(session, address, serial, LINK_MOVED);
    }
    if (peer != NULL) {
        link_close_peer(session, peer, LINK_MOVED);
    } else {
        peer = link_peers_place(&session->peers);
        if (peer->is_used) {
            link_close_peer(session, peer, LINK_CROWDED);
        }
    }
    peer->is_used = 1;
    peer->address = *address;
    peer->certificate = *certificate;
    peer->serial = certificate->serial;
    peer->last_epoch = certificate->last_epoch;
    peer->heard_us = session->now_us;
    return peer;
}

void link_count_heard(const struct link_session *session,
                      struct link_peer *peer) {
    peer->heard_us = session->now_us;
    peer->asked_us = 0;
}

int link_certificate_read(const struct link_session *session,
                          const struct noise *noise, const uint8_t *payload,
                          struct qres_certificate *certificate) {
    const struct link_config *config = session->config;

    if (link_certificate_unpack(certificate, config->policy->swarm,
                                noise->their_static, payload) != QRES_OK) {
        return LINK_FORGED;
    }
    if (node_number(certificate->serial) ==
        node_number(config->certificate->serial)) {
        return LINK_ITSELF;
    }
    /* Only the holder of a genuine certificate is sent its revocation. */
    if (link_is_revoked(session, certificate->serial)) {
        return qres_certificate_check(certificate, config->policy,
                                      &config->signer)
                   ? LINK_DROPPED
                   : LINK_FORGED;
    }
    if (session->epoch < certificate->first_epoch ||
        session->epoch > certificate->last_epoch) {
        return LINK_EXPIRED;
    }
    if (config->is_refused != NULL &&
        config->is_refused(config->context, certificate->serial)) {
        return LINK_DROPPED;
    }
    return qres_certificate_check(certificate, config->policy, &config->signer)
               ? 0
               : LINK_FORGED;
}
