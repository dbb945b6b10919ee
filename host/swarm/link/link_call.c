/*
 * link_call.c: the end that begins a handshake.
 *
 * Host room: link. Spec: spec/link.md 4.
 */
#include "link_parts.h"

#include <sodium.h>
#include <string.h>

enum { COPIES = 20 }; /* of what was said first, without a reply */

/* In a committee swarm: spec 11. */
enum {
    FIRST_CREDIT = 4, /* copies of a call that follow the first by themselves */
    IDLE_STEPS = 2,   /* without a send, until a call ends */
    CALL_STEPS = 16   /* until it ends in any case */
};

struct link_call *link_call_at(struct link_session *session,
                               const struct qres_address *address) {
    QRES_ASSERT(session->config != NULL); /* it has begun */
    for (unsigned i = 0; i < session->call_count; i++) {
        if (link_is_at(&session->calls[i].handshake, address)) {
            return &session->calls[i];
        }
    }
    return NULL;
}

void link_call_end(struct link_call *call) {
    sodium_memzero(call, sizeof *call);
}

/*
 * The end of a call that was not confirmed. A peer with older keys stays if it
 * was heard since then.
 */
static void give_up(struct link_session *session, struct link_call *call,
                    uint64_t since_us) {
    struct qres_address address = call->handshake.address;
    enum link_reason reason = call->handshake.reason;
    struct link_peer *peer = link_peers_at(&session->peers, &address);
    int is_alive = peer != NULL && link_peer_keys(peer)->is_confirmed &&
                   peer->heard_us >= since_us;

    link_call_end(call);
    if (peer == NULL) {
        link_close(session, &address, 0, reason);
    } else if (!is_alive) {
        link_close_peer(session, peer, reason);
    }
}

/* A free place, or that of the oldest call. */
static struct link_call *place_call(struct link_session *session) {
    struct link_call *oldest = session->calls;

    for (unsigned i = 0; i < session->call_count; i++) {
        struct link_call *call = &session->calls[i];

        if (!call->handshake.is_used) {
            return call;
        }
        if (call->handshake.begun_us < oldest->handshake.begun_us) {
            oldest = call;
        }
    }
    give_up(session, oldest, 0);
    return oldest;
}

static uint64_t call_end_us(const struct link_session *session,
                            const struct link_call *call) {
    const struct link_handshake *handshake = &call->handshake;
    uint64_t step_us = link_step_us(session);
    uint64_t idle_us = call->needed_us + IDLE_STEPS * step_us;
    uint64_t last_us = handshake->begun_us + CALL_STEPS * step_us;

    if (!link_is_committee(session)) {
        return handshake->begun_us + LINK_PATIENCE_US;
    }
    if (handshake->is_done) { /* the responder may have lost its state */
        return handshake->marked_us +
               (step_us < LINK_PATIENCE_US ? step_us : LINK_PATIENCE_US);
    }
    return idle_us < last_us ? idle_us : last_us;
}

void link_call_extend(const struct link_session *session,
                      struct link_call *call) {
    call->needed_us = session->now_us;
    if (call->credit == 0) {
        call->credit = 1;
    }
    if (call->is_paused && !call->handshake.is_done) {
        call->handshake.due_us = session->now_us;
    }
}

void link_call_tick(struct link_session *session, struct link_call *call) {
    if (session->now_us >= call_end_us(session, call)) {
        give_up(session, call, call->handshake.begun_us);
        return;
    }
    if (link_is_committee(session) && !call->handshake.is_done) {
        call->is_paused = call->credit == 0;
        if (call->is_paused) {
            call->handshake.due_us = call_end_us(session, call);
            return;
        }
        call->credit--;
    }
    if (call->handshake.reason == LINK_ITSELF && !call->handshake.is_done) {
        link_wait(session, &call->handshake); /* a copy would fare the same */
    } else if (call->left == 0) {
        link_say(session, &call->handshake);
    }
    if (call->sealed != 0) {
        link_wait(session, &call->handshake);
        link_put(session, &call->handshake.address, call->bytes, call->sealed);
    }
    if (call->left != 0 && --call->left == 0) {
        link_call_end(call);
    }
}

void link_call_confirm(const struct link_session *session,
                       struct link_call *call, int is_reply) {
    if (is_reply || call->sealed == 0 || !link_is_lossy(session)) {
        link_call_end(call);
    } else if (call->left == 0) {
        call->left = COPIES;
    }
}

struct link_call *link_call_begin(struct link_session *session,
                                  const struct qres_address *to) {
    static const uint8_t padding[LINK_CALL_SIZE - LINK_BODY - NOISE_FIRST_SIZE];
    struct link_call *call = place_call(session);
    struct link_handshake *handshake = &call->handshake;

    call->needed_us = session->now_us;
    call->credit = FIRST_CREDIT;
    link_handshake_begin(session, handshake, to);
    noise_write_first(&handshake->noise, padding, sizeof padding,
                      handshake->message + LINK_BODY);
    link_mark(session, handshake, LINK_CALL, LINK_CALL_SIZE,
              handshake->noise.ephemeral.key[0]);
    link_say(session, handshake);
    return call;
}

void link_call_tell(const struct link_session *session, struct link_call *call,
                    struct link_peer *peer, const uint8_t *bytes, size_t size) {
    link_keys_seal(link_peer_keys(peer), bytes, size, call->bytes);
    call->waiting = 0;
    call->sealed = (uint16_t)(size + LINK_SEALED_ADDS);
    peer->told_us = session->now_us;
    link_put(session, &peer->address, call->bytes, call->sealed);
}

void link_call_release(const struct link_session *session,
                       struct link_call *call, struct link_peer *peer) {
    if (call->waiting != 0) {
        link_seal_to(session, peer, call->bytes, call->waiting);
        call->waiting = 0;
    }
}

/*
 * Completes a copy of the handshake only to send the revoked responder its
 * revocation. The keys are not kept.
 */
static void tell_revoked_responder(const struct link_session *session,
                                   const struct link_handshake *handshake,
                                   struct noise *noise, uint64_t serial) {
    const struct link_config *config = session->config;
    uint8_t payload[LINK_CERTIFICATE_SIZE];
    uint8_t proof[LINK_PROOF_SIZE];
    uint8_t notice[LINK_REFUSAL_SIZE];

    link_certificate_pack(config->certificate, payload);
    if (noise_write_third(noise, &config->pair, payload, sizeof payload,
                          proof + LINK_BODY) == 0) {
        link_message_mark(proof, sizeof proof, LINK_PROOF,
                          handshake->noise.ephemeral.key[0],
                          config->policy->swarm);
        link_seal_revocation(session, noise, 1, serial, notice);
        link_put(session, &handshake->address, proof, sizeof proof);
        link_put(session, &handshake->address, notice, sizeof notice);
    }
}

/*
 * Reads the answer to a call and writes the proof. Returns 0, or why not; then
 * nothing has changed, as another answer may be the right one.
 */
static int read_answer(struct link_session *session, struct link_call *call,
                       const uint8_t *bytes,
                       struct qres_certificate *certificate) {
    const struct link_config *config = session->config;
    struct link_handshake *handshake = &call->handshake;
    struct noise next = handshake->noise;
    uint8_t payload[LINK_CERTIFICATE_SIZE];
    uint8_t proof[LINK_PROOF_SIZE];
    int reason = LINK_FORGED;

    if (noise_read_second(&next, bytes + LINK_BODY,
                          LINK_ANSWER_SIZE - LINK_BODY, payload) != 0) {
        session->counts.forged++;
        noise_forget(&next);
        return reason;
    }
    reason = link_certificate_read(session, &next, payload, certificate);
    if (reason == LINK_DROPPED && handshake->reason != LINK_DROPPED &&
        link_is_revoked(session, certificate->serial)) {
        tell_revoked_responder(session, handshake, &next, certificate->serial);
    }
    if (reason != 0) {
        handshake->reason = (enum link_reason)reason;
        session->counts.refused++;
        noise_forget(&next);
        return reason;
    }
    link_certificate_pack(config->certificate, payload);
    if (noise_write_third(&next, &config->pair, payload, sizeof payload,
                          proof + LINK_BODY) != 0) {
        noise_forget(&next);
        return LINK_FORGED;
    }
    handshake->noise = next;
    memcpy(handshake->message, proof, sizeof proof);
    link_mark(session, handshake, LINK_PROOF, LINK_PROOF_SIZE, bytes[1]);
    noise_forget(&next);
    return 0;
}

void link_answer_hear(struct link_session *session,
                      const struct qres_address *from, const uint8_t *bytes) {
    struct link_call *call = link_call_at(session, from);
    struct qres_certificate certificate;
    uint8_t waiting[QRES_DATAGRAM_MAX];
    struct link_peer *peer;
    int is_new;

    if (call == NULL || call->handshake.is_done ||
        call->handshake.noise.ephemeral.key[0] != bytes[1]) {
        session->counts.unknown++;
        return;
    }
    if (read_answer(session, call, bytes, &certificate) != 0) {
        return;
    }
    peer = link_settle(session, from, &certificate, &is_new);
    (void)link_peer_renew(&session->peers, peer, &call->handshake.noise, 1,
                          session->epoch);
    noise_forget(&call->handshake.noise);
    call->handshake.is_done = 1;
    link_say(session, &call->handshake);
    if (call->waiting != 0) {
        memcpy(waiting, call->bytes, call->waiting);
        link_call_tell(session, call, peer, waiting, call->waiting);
    }
    if (link_session_is_revoked(session)) { /* it may not send again in time */
        link_notice_tell(session, peer);
    }
    if (is_new) {
        link_tell_opened(session, peer, &certificate);
    }
}
