/*
 * qres/link.h: encrypted, authenticated datagrams between swarm members.
 *
 * Module: link. Spec: spec/link.md.
 *
 * The application supplies memory, cryptography, the time and the received
 * datagrams, and a callback receives the effects. No function allocates, and a
 * session is not thread-safe. `now_us` is in microseconds since 1970 and may
 * step in either direction.
 */
#ifndef QRES_LINK_H
#define QRES_LINK_H

#include "qres/crypto.h"
#include "qres/swarm.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Sizes of the wire format. */
#define QRES_LINK_CALL_SIZE        258
#define QRES_LINK_ANSWER_SIZE      258
#define QRES_LINK_PROOF_SIZE       226
#define QRES_LINK_CERTIFICATE_SIZE 154
#define QRES_LINK_OVERHEAD         24 /* added to each payload */
#define QRES_LINK_DATAGRAM_MAX     (QRES_DATAGRAM_MAX + QRES_LINK_OVERHEAD)

#define QRES_REVOCATION_SERIAL_SIZE 8 /* followed by the signature */
#define QRES_REVOCATION_SIZE        72
#define QRES_REVOCATIONS_MAX        128

/* The actions and events that a session reports. */
enum qres_link_effect_kind {
    QRES_LINK_SEND = 1, /* transmit `bytes` to the address */
    QRES_LINK_DATAGRAM, /* a peer sent the payload `bytes` */
    QRES_LINK_OPENED,   /* a peer is new, or has a new address */
    QRES_LINK_CLOSED,   /* the address is unreachable */
    QRES_LINK_REFUSED,  /* an initiator's certificate was rejected */
    QRES_LINK_REVOKED   /* `bytes` is a new revocation: store it */
};

/* Why a link was closed or a certificate was rejected. */
enum qres_link_reason {
    QRES_LINK_SILENT = 1, /* no response */
    QRES_LINK_MOVED,      /* the peer moved, or another has its address */
    QRES_LINK_CROWDED,    /* evicted from the full peer table */
    QRES_LINK_DROPPED,    /* dropped by the application, or revoked */
    QRES_LINK_EXPIRED,    /* the certificate is not valid in this epoch */
    QRES_LINK_FORGED,     /* it is malformed, or from another authority */
    QRES_LINK_ITSELF      /* it belongs to this node */
};

/* The argument of the `effect` callback. Some fields depend on `kind`. */
struct qres_link_effect {
    enum qres_link_effect_kind kind;
    enum qres_link_reason reason; /* CLOSED, REFUSED */
    struct qres_address address;
    uint64_t serial; /* 0 if unknown; unverified for REFUSED */
    const struct qres_certificate *certificate; /* OPENED, DATAGRAM */
    const uint8_t *bytes;                       /* SEND, DATAGRAM, REVOKED */
    size_t size;
};

/* ---- state: allocated by the application, written only by the library --- */

/* An X25519 key pair. */
struct qres_link_pair {
    uint8_t secret[QRES_KEY_SIZE];
    uint8_t key[QRES_KEY_SIZE]; /* public */
};

/* The HandshakeState of the Noise Protocol Framework. */
struct qres_link_noise {
    const struct qres_crypto *crypto;
    uint8_t chain[64];             /* ck */
    uint8_t hash[64];              /* h */
    uint8_t cipher[QRES_KEY_SIZE]; /* k */
    uint8_t count;                 /* n */
    struct qres_link_pair ephemeral;
    uint8_t their_ephemeral[QRES_KEY_SIZE];
    uint8_t their_static[QRES_KEY_SIZE];
};

/* The encryption key for each direction. */
struct qres_link_ciphers {
    uint8_t send[QRES_KEY_SIZE];
    uint8_t receive[QRES_KEY_SIZE];
};

/* The result of one handshake. */
struct qres_link_keys {
    struct qres_link_ciphers keys;
    uint64_t sent;   /* the next counter to send */
    uint64_t opened; /* the highest counter received, plus 1 */
    uint64_t window; /* bit i: counter opened - 2 - i was received */
    uint64_t epoch;
    uint32_t serial;      /* higher for a peer's newer keys; 0: unused */
    uint8_t name;         /* the handshake id */
    uint8_t is_confirmed; /* the peer is known to have these keys */
};

#define QRES_LINK_KEYS 3 /* handshakes kept per peer */

/* An authenticated peer. */
struct qres_link_peer {
    struct qres_address address;
    uint8_t is_used;
    uint8_t notice;      /* index of the next revocation to send */
    uint64_t serial;     /* of its certificate */
    uint64_t heard_us;   /* last datagram received */
    uint64_t asked_us;   /* first payload sent since then, or 0 */
    uint64_t said_us;    /* last payload sent */
    uint64_t told_us;    /* last payload or keep-alive sent */
    uint64_t noticed_us; /* last revocation sent */
    struct qres_certificate certificate; /* verified in the last handshake */
    struct qres_link_keys keys[QRES_LINK_KEYS];
    uint8_t knows[QRES_REVOCATIONS_MAX / 8]; /* acknowledged revocations */
};

/* The peer table. */
struct qres_link_peers {
    struct qres_link_peer *list;
    uint32_t count;
};

/* Either end of a handshake in progress. */
struct qres_link_handshake {
    struct qres_link_noise noise;
    struct qres_address address;
    uint8_t is_used;
    uint8_t is_done;              /* the other end's last message has arrived */
    uint8_t repeats;              /* remaining retransmissions of an answer */
    enum qres_link_reason reason; /* of a rejection, or SILENT */
    uint64_t begun_us;
    uint64_t marked_us; /* when `message` was created */
    uint64_t due_us;    /* when it is retransmitted */
    uint16_t size;
    uint8_t message[QRES_LINK_ANSWER_SIZE];
};

/* An outgoing handshake and its queued datagram. */
struct qres_link_call {
    struct qres_link_handshake handshake;
    uint64_t needed_us; /* last send to this address */
    uint16_t waiting;   /* size of `bytes` before encryption, or 0 */
    uint16_t sealed;    /* size of `bytes` after encryption, or 0 */
    uint8_t left;       /* retransmissions of `bytes` after confirmation */
    uint8_t credit;     /* retransmissions allowed without another send */
    uint8_t is_paused;  /* one is due, but there is no credit */
    uint8_t bytes[QRES_LINK_DATAGRAM_MAX];
};

/* Discarded datagrams, by cause. */
struct qres_link_counts {
    uint64_t shapeless; /* malformed */
    uint64_t foreign;   /* not from this swarm */
    uint64_t unknown;   /* no such handshake or peer */
    uint64_t crowded;   /* a handshake table was full */
    uint64_t forged;    /* failed authentication */
    uint64_t replayed;
    uint64_t refused; /* unacceptable certificate */
};

/* The state of all links of one member. */
struct qres_link_session {
    const struct qres_link_config *config;
    uint64_t host_us; /* the last `now_us` argument */
    uint64_t now_us;  /* monotonic: the sum of its forward steps */
    uint64_t epoch;
    struct qres_link_counts counts;
    struct qres_link_peers peers;
    uint64_t kept_bytes;    /* of keep-alives, with UDP and IP headers */
    uint64_t silent_us;     /* when this revoked member stops, or 0 */
    uint32_t revoked_count; /* entries used in config->revoked */
    uint8_t is_hidden;
    uint8_t has_lost_revocation; /* a valid one did not fit into the table */
    /* Buffers that are too large for the stack of a microcontroller. */
    struct qres_certificate sender;
    union {
        uint8_t plain[QRES_DATAGRAM_MAX];
        struct {
            struct qres_link_noise noise;
            uint8_t payload[QRES_LINK_CERTIFICATE_SIZE];
        } trial;
    } in;
    uint8_t out[QRES_LINK_DATAGRAM_MAX];
};

/* ---- sessions ----------------------------------------------------------- */

/* The credentials, tables and callbacks of a session. */
struct qres_link_config {
    const struct qres_crypto *crypto;
    const struct qres_swarm_policy *policy;
    const struct qres_certificate *certificate; /* of this node */
    struct qres_link_pair pair; /* link_secret and link_public of qres_keys */
    struct qres_signer signer;  /* only verifies */
    /* Tables of at least one entry each. For overflow, see spec/link.md 8. */
    struct qres_link_peer *peers;
    struct qres_link_call *calls;        /* outgoing handshakes */
    struct qres_link_handshake *answers; /* incoming handshakes */
    uint8_t (*revoked)[QRES_REVOCATION_SIZE];
    uint32_t peer_count;
    uint32_t call_count;
    uint32_t answer_count;
    uint32_t revoked_max; /* at most QRES_REVOCATIONS_MAX */
    uint32_t clock_speed; /* of `now_us` relative to real time; 0 means 1 */
    /* Cryptographically secure bytes, which must not repeat after a reset. */
    void (*random)(void *context, void *out, size_t size);
    /* Optional. Returns 1 to reject the certificate with this serial. */
    int (*is_refused)(void *context, uint64_t serial);
    /*
     * The effect's pointers are valid until the callback returns. Only for a
     * DATAGRAM may it call the session, and never qres_link_receive().
     */
    void (*effect)(void *context, const struct qres_link_effect *effect);
    void *context;
};

/* Copies an X25519 secret and computes its public key. */
QRES_API void qres_link_pair_derive(struct qres_link_pair *pair,
                                    const struct qres_crypto *crypto,
                                    const uint8_t secret[QRES_KEY_SIZE]);

/*
 * Starts a session without keys; `config` must outlive it. After a reset, one
 * handshake per peer restores the links.
 */
QRES_API void qres_link_begin(struct qres_link_session *session,
                              const struct qres_link_config *config,
                              uint64_t now_us);

/*
 * Wipes all peers and handshakes without effects, and keeps the revocations.
 * Call it when this member's certificate has changed.
 */
QRES_API void qres_link_restart(struct qres_link_session *session);

/* Wipes the session and its keys. The application wipes config->pair. */
QRES_API void qres_link_end(struct qres_link_session *session);

/* Processes a datagram from the network. An invalid one is only counted. */
QRES_API void qres_link_receive(struct qres_link_session *session,
                                uint64_t now_us,
                                const struct qres_address *from,
                                const uint8_t *bytes, size_t size);

/*
 * Sends 1 to QRES_DATAGRAM_MAX bytes. Without keys for the address, it starts a
 * handshake and queues the newest datagram. In a committee swarm, it discards
 * the datagram if the call table is full of recent calls (spec 11).
 */
QRES_API void qres_link_send(struct qres_link_session *session, uint64_t now_us,
                             const struct qres_address *to,
                             const uint8_t *bytes, size_t size);

/*
 * Starts a new handshake with a peer that may have restarted. Does nothing if
 * one is under way, or if there are no keys for the address.
 */
QRES_API void qres_link_reconnect(struct qres_link_session *session,
                                  uint64_t now_us,
                                  const struct qres_address *to);

/* Runs the retransmissions and timeouts that are due. */
QRES_API void qres_link_tick(struct qres_link_session *session,
                             uint64_t now_us);

/* Returns the time of the next tick, or UINT64_MAX. Any call may change it. */
QRES_API uint64_t qres_link_due(const struct qres_link_session *session);

/* Turns keep-alives on or off, for a member behind a NAT router. */
QRES_API void qres_link_hide(struct qres_link_session *session, int is_hidden);

/* Closes the link to a peer. is_refused() must reject it from now on. */
QRES_API void qres_link_drop(struct qres_link_session *session,
                             uint64_t serial);

/* Returns the peer at an address, or NULL. */
QRES_API struct qres_link_peer *
qres_link_peers_at(const struct qres_link_peers *peers,
                   const struct qres_address *address);

/* Returns the peer with any certificate of this serial's node, or NULL. */
QRES_API struct qres_link_peer *
qres_link_peers_of(const struct qres_link_peers *peers, uint64_t serial);

/* Returns the share of the peer's last 64 datagrams that were lost, Q0.8. */
QRES_API uint8_t qres_link_peer_loss(struct qres_link_peer *peer);

/* Returns `size` plus the UDP and IP headers for this address. */
QRES_API size_t qres_link_address_cost(const struct qres_address *to,
                                       size_t size);

/* ---- revocations -------------------------------------------------------- */

/*
 * Applies a revocation and forwards it to all peers. Returns 0, also if it was
 * known; QRES_E_CHECKSUM if the swarm's authority did not sign it; or
 * QRES_E_SPACE if the table is full. The link is then still closed, but the
 * revoked node can open another.
 */
QRES_MUST_CHECK QRES_API int
qres_link_revoke(struct qres_link_session *session, uint64_t now_us,
                 const uint8_t revocation[QRES_REVOCATION_SIZE]);

/* Returns 1 if any certificate of the node with this serial is revoked. */
QRES_API int qres_link_is_revoked(const struct qres_link_session *session,
                                  uint64_t serial);

/* Returns 1 if this member holds its own revocation. */
QRES_API int qres_link_is_self_revoked(const struct qres_link_session *session);

/* Writes the revocation of `serial`, signed by `authority`. */
QRES_API void qres_revocation_sign(uint8_t out[QRES_REVOCATION_SIZE],
                                   uint64_t serial,
                                   const struct qres_signer *authority);

/* Returns 1 if this authority signed the revocation, or else 0. */
QRES_API int qres_revocation_check(const uint8_t in[QRES_REVOCATION_SIZE],
                                   const uint8_t authority[QRES_KEY_SIZE],
                                   const struct qres_signer *signer);

#ifdef __cplusplus
}
#endif

#endif
