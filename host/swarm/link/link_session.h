/*
 * link_session.h: encrypted datagrams with many peers, from start to stop.
 *
 * Host room: link. Spec: spec/link.md.
 *
 * No socket, no clock, no memory of its own: a host says what came, what is to
 * be sent and what time it is, and hears of the rest by a callback. For a node
 * (qres/swarm.h) an effect DATAGRAM is its event of that name, CLOSED its event
 * GONE; its sends go to link_session_send(), its drops to link_session_drop().
 */
#ifndef LINK_SESSION_H
#define LINK_SESSION_H

#include "link_peers.h"

enum link_effect_kind {
    LINK_SEND = 1, /* bytes are to go to the address */
    LINK_DATAGRAM, /* a peer said bytes */
    LINK_OPENED,   /* a peer is there, or at another address than before */
    LINK_CLOSED,   /* an address is out of reach; reason */
    LINK_REFUSED,  /* somebody who called is no member; reason */
    LINK_REVOKED   /* a peer said that a serial is; bytes: REVOCATION_SIZE */
};

enum link_reason {
    LINK_SILENT = 1, /* no answer */
    LINK_MOVED,      /* the peer or the address belongs to another one now */
    LINK_CROWDED,    /* its place went to another peer */
    LINK_DROPPED,    /* as the host wanted, or the certificate is revoked */
    LINK_EXPIRED,    /* the certificate does not hold in this epoch */
    LINK_FORGED,     /* no certificate, or not of this authority */
    LINK_ITSELF      /* this node's own certificate */
};

struct link_effect {
    enum link_effect_kind kind;
    enum link_reason reason;     /* CLOSED, REFUSED */
    struct qres_address address; /* all */
    uint64_t serial; /* 0 if it is not known; of REFUSED: what it claims */
    const struct qres_certificate *certificate; /* OPENED, DATAGRAM */
    const uint8_t *bytes;                       /* SEND, DATAGRAM, REVOKED */
    size_t size;
};

struct link_tables;

struct link_config {
    const struct qres_swarm_policy *policy;
    const struct qres_certificate *certificate; /* of this node */
    struct noise_pair pair;                     /* of its `transport` */
    struct qres_signer signer;                  /* verifies */
    struct link_peer *peers;                    /* places for peers */
    uint32_t peer_count;                        /* 1 or more */
    struct link_tables *tables; /* replace the session's own; or NULL */
    /* How often `now_us` is as fast as peers answer: wall_clock.h; 0: as 1. */
    uint32_t clock_speed;
    /* The system's randomness: node_keys_random(). */
    void (*random)(void *out, size_t size);
    /* 1: the certificate of this serial is revoked or was dropped; or NULL. */
    int (*is_refused)(void *context, uint64_t serial);
    /*
     * Hears what is to be done. What an effect points to is valid until the
     * callback returns. It may call the session for a DATAGRAM only.
     */
    void (*effect)(void *context, const struct link_effect *effect);
    void *context;
};

/* What was dropped: spec 7. */
struct link_counts {
    uint64_t shapeless; /* no datagram of a link */
    uint64_t foreign;   /* of another swarm, or of none */
    uint64_t unknown;   /* there is no such handshake or peer */
    uint64_t crowded;   /* no place for a call */
    uint64_t forged;    /* not sealed with the keys that it names */
    uint64_t replayed;
    uint64_t refused; /* by its certificate */
};

enum { LINK_CALLS = 16, LINK_ANSWERS = 32 };

/* One end of a handshake that is under way. */
struct link_handshake {
    struct noise noise;
    struct qres_address address;
    uint8_t is_used;
    uint8_t is_done; /* a caller has the answer, an answerer the proof */
    uint8_t repeats; /* of an answer, that are left */
    enum link_reason reason; /* why the other end was refused, or SILENT */
    uint64_t begun_us;
    uint64_t marked_us; /* when the message was made */
    uint64_t due_us;    /* and when it goes again */
    uint16_t size;
    uint8_t message[LINK_ANSWER_SIZE];
};

struct link_call {
    struct link_handshake handshake;
    uint8_t left;     /* copies of what is sealed, once it is confirmed */
    uint16_t waiting; /* bytes that wait for the keys, */
    uint16_t sealed;  /* or that these have sealed, and that go again */
    uint8_t bytes[QRES_DATAGRAM_MAX + LINK_SEALED_ADDS];
    /* In a committee swarm: spec 11. */
    uint64_t needed_us; /* when the host last sent to this address */
    uint8_t credit;     /* copies that may follow without another send */
    uint8_t is_paused;  /* a copy is due, but there is no credit */
};

/* For a committee swarm, where all members call the same aggregator at once. */
enum { LINK_COMMITTEE_CALLS = 64, LINK_COMMITTEE_ANSWERS = 256 };
struct link_tables {
    struct link_call calls[LINK_COMMITTEE_CALLS];
    struct link_handshake answers[LINK_COMMITTEE_ANSWERS];
};

/*
 * Fields belong to the session, which must not move. It holds secrets until
 * link_session_end().
 */
struct link_session {
    const struct link_config *config;
    uint64_t host_us; /* the host's clock, when it was read last */
    uint64_t now_us;  /* its steps forward, added up */
    uint64_t epoch;
    struct link_counts counts;
    struct link_peers peers;
    struct link_call *calls;
    struct link_handshake *answers;
    unsigned call_count;
    unsigned answer_count;
    struct link_call own_calls[LINK_CALLS];
    struct link_handshake own_answers[LINK_ANSWERS];
    uint64_t kept_bytes; /* that only kept mappings alive, with UDP and IP */
    uint8_t is_hidden;   /* link_session_hide() */
    uint64_t silent_us;  /* this member is revoked and stops then; or 0 */
    uint32_t revoked_count;
    uint8_t revoked[REVOCATIONS_MAX][REVOCATION_SIZE];
};

/*
 * Begins without any keys. `config` must outlive it; libsodium is initialised.
 * `now_us` is the node's clock here and below, microseconds since 1970. It may
 * step either way.
 */
void link_session_begin(struct link_session *session,
                        const struct link_config *config, uint64_t now_us);

/*
 * Forgets all peers and handshakes without an effect, after the certificate of
 * this member has changed. Revocations are kept.
 */
void link_session_restart(struct link_session *session);

/* 1 if any certificate of the node with this serial is revoked. */
int link_is_revoked(const struct link_session *session, uint64_t serial);

/* 1 if this member holds its own revocation. */
int link_session_is_revoked(const struct link_session *session);

/* Overwrites all keys. Nobody is told. */
void link_session_end(struct link_session *session);

/* A datagram came from an address. */
void link_session_hear(struct link_session *session, uint64_t now_us,
                       const struct qres_address *from, const uint8_t *bytes,
                       size_t size);

/* Says 1 to QRES_DATAGRAM_MAX bytes to an address, as soon as there are keys.
 */
void link_session_send(struct link_session *session, uint64_t now_us,
                       const struct qres_address *to, const uint8_t *bytes,
                       size_t size);

/*
 * Starts a new handshake with a peer that may have restarted. Does nothing if
 * one is under way, or if there are no keys for the address.
 */
void link_session_reconnect(struct link_session *session, uint64_t now_us,
                            const struct qres_address *to);

/*
 * Does what is due. Call it again at link_session_due(), which changes with
 * every call of the functions above.
 */
void link_session_tick(struct link_session *session, uint64_t now_us);
uint64_t link_session_due(const struct link_session *session);

/*
 * Whether this end is behind a router that forgets, within half a minute, with
 * whom it speaks; if so, peers that it speaks with are told something earlier.
 */
void link_session_hide(struct link_session *session, int is_hidden);

/*
 * Takes a revocation that the host has, and hands it on to all peers: who holds
 * that certificate is heard and told nothing more. Returns 0, also if it was
 * known; QRES_E_CHECKSUM: it is not of this swarm's authority; QRES_E_SPACE:
 * there are REVOCATIONS_MAX.
 */
QRES_MUST_CHECK int
link_session_revoke(struct link_session *session, uint64_t now_us,
                    const uint8_t revocation[REVOCATION_SIZE]);

/* Hears and tells a peer nothing more; is_refused() must say so from now on. */
void link_session_drop(struct link_session *session, uint64_t serial);

#endif
