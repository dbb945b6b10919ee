/*
 * link_peers.h: peers with their keys, and the datagrams that these seal.
 *
 * Host room: link. Spec: spec/link.md 6.
 */
#ifndef LINK_PEERS_H
#define LINK_PEERS_H

#include "link_message.h"
#include "qres/swarm.h"
#include "revocation.h"

/* What came of one handshake. All zeros: none. */
struct link_keys {
    struct noise_keys keys;
    uint64_t sent;   /* the count of the next datagram */
    uint64_t opened; /* the highest count that came, plus 1; 0: none */
    uint64_t window; /* bit i: opened - 2 - i came */
    uint64_t epoch;  /* of the handshake */
    uint64_t serial; /* the order of keys: the higher, the newer; 0: unused */
    uint8_t name;
    uint8_t is_confirmed; /* 1: the peer is known to have them */
};

enum { LINK_KEYS = 3 }; /* the last handshakes of a peer */

/* Whoever has proved to hold a certificate. */
struct link_peer {
    struct qres_address address;
    uint8_t is_used;
    uint8_t notice;      /* the revocation that it is told next */
    uint64_t serial;     /* of its certificate */
    uint64_t last_epoch; /* in which that holds */
    uint64_t heard_us;   /* when it was heard last */
    uint64_t asked_us;   /* when something was sent first since then; 0: never
                          */
    uint64_t said_us;    /* when its host said something last */
    uint64_t told_us;    /* and when anything was sealed for it */
    struct qres_certificate certificate; /* verified in the last handshake */
    struct link_keys keys[LINK_KEYS];
    /* Of revocations, by their place in the session's list: */
    uint64_t noticed_us;                /* when it was told one last */
    uint8_t knows[REVOCATIONS_MAX / 8]; /* bits: it has said so */
};

struct link_peers {
    struct link_peer *list;
    uint32_t count;
    uint64_t handshakes; /* that there were: numbers the keys */
};

/* NULL if there is none. */
struct link_peer *link_peers_at(const struct link_peers *peers,
                                const struct qres_address *address);
struct link_peer *link_peers_of(const struct link_peers *peers,
                                uint64_t serial);

/* A place: a free one, or that of whoever was silent the longest. */
struct link_peer *link_peers_place(const struct link_peers *peers);

/* Gives a peer new keys, in place of its oldest that are not in use. */
struct link_keys *link_peer_renew(struct link_peers *peers,
                                  struct link_peer *peer,
                                  const struct noise *noise, int is_caller,
                                  uint64_t epoch);

/* The keys to seal with: the newest that are confirmed, or else the newest. */
struct link_keys *link_peer_keys(struct link_peer *peer);

/* 1 if they are to be renewed in this epoch. */
int link_keys_are_old(const struct link_keys *keys, uint64_t epoch);

/* Forgets keys of distant epochs. Returns 0 if none are left. */
int link_peer_age(struct link_peer *peer, uint64_t epoch);

/* Returns the share of the peer's last 64 datagrams that were lost, Q0.8. */
uint8_t link_peer_loss(struct link_peer *peer);

void link_peer_forget(struct link_peer *peer);

/* Seals to size + LINK_SEALED_ADDS bytes. */
void link_keys_seal(struct link_keys *keys, const uint8_t *in, size_t size,
                    uint8_t *out);
void link_keys_seal_notice(struct link_keys *keys, const uint8_t *in,
                           size_t size, uint8_t *out);

/*
 * Opens a sealed datagram of a peer to size - LINK_SEALED_ADDS bytes, and gives
 * the keys that opened it. Returns 0, or QRES_E_FOUND: there are no keys of
 * that name; QRES_E_CHECKSUM; QRES_E_STATE: it came before, or is too old.
 */
QRES_MUST_CHECK int link_peer_open(struct link_peer *peer, const uint8_t *in,
                                   size_t size, uint8_t *out,
                                   struct link_keys **opened);

#endif
