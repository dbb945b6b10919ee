/*
 * qres/roster.h: certificate caches, and saving a node's window.
 *
 * Module: swarm (layer 4). Spec: spec/protocol.md 2.1, 5.4.
 *
 * A roster here is a node's cache of its peers' certificates. No function
 * allocates. Threads must not share a roster or a node.
 */
#ifndef QRES_ROSTER_H
#define QRES_ROSTER_H

#include "qres/swarm.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- certificates ------------------------------------------------------- */

/* A cached certificate. */
struct qres_roster_entry {
    struct qres_certificate certificate;
    uint64_t used; /* the roster's `uses` at its last lookup */
};

/*
 * A qres_directory of fixed size in the caller's memory. When full, it evicts
 * the least recently used certificate, preferring authors with no update or
 * evidence in the window. Peers resend certificates on demand. The fields are
 * private.
 */
struct qres_roster {
    struct qres_roster_entry *entries; /* [capacity] */
    const struct qres_window *window;
    uint32_t capacity;
    uint32_t count;
    uint64_t uses;
};

/*
 * Initialises a roster with the node's own certificate, which is never evicted.
 * `entries` and `window` must outlive the roster.
 *
 *   entries   out  [capacity]
 *   capacity  in   at least 2. With twice policy.authors, requests are seldom
 *                  repeated. With fewer entries than publishing members, peers
 *                  send certificates up to 10 times more often
 */
QRES_API void qres_roster_init(struct qres_roster *roster,
                               struct qres_roster_entry *entries,
                               uint32_t capacity,
                               const struct qres_certificate *own,
                               const struct qres_window *window);

/* Returns a directory for qres_node_parts. `roster` must outlive it. */
QRES_API struct qres_directory
qres_roster_directory(struct qres_roster *roster);

/* A certificate without the fields that the whole swarm shares. */
struct qres_roster_card {
    uint16_t roles;
    uint16_t age;      /* other certificates looked up since this one */
    uint8_t serial[8]; /* little-endian, like the epochs */
    uint8_t first_epoch[8];
    uint8_t last_epoch[8];
    uint8_t key[QRES_KEY_SIZE];
    uint8_t transport[QRES_KEY_SIZE];
    uint8_t hardware[32];
    uint8_t signature[QRES_SIGNATURE_SIZE];
};

/* Like struct qres_roster, in 4/5 of the memory. The fields are private. */
struct qres_small_roster {
    struct qres_roster_card *cards; /* [capacity] */
    const struct qres_certificate *own;
    struct qres_certificate *found;
    const struct qres_window *window;
    uint16_t capacity;
    uint16_t count;
};

/*
 * Initialises a small roster. All pointer arguments must outlive it.
 *
 *   cards  out      [capacity]  at least 1; `own` does not occupy one
 *   own    in       the node's certificate
 *   found  scratch  holds the result of a lookup; may be the node's
 *                   parts.work->certificate
 */
QRES_API void qres_small_roster_init(struct qres_small_roster *roster,
                                     struct qres_roster_card *cards,
                                     uint16_t capacity,
                                     const struct qres_certificate *own,
                                     struct qres_certificate *found,
                                     const struct qres_window *window);

/* Returns a directory for qres_node_parts. `roster` must outlive it. */
QRES_API struct qres_directory
qres_small_roster_directory(struct qres_small_roster *roster);

/* ---- persistence --------------------------------------------------------- */

/*
 * Serialises a node's evidence and updates, newest first, with their authors'
 * certificates, as far as they fit in the `room` bytes of `out`. An update of 8
 * weights requires about 110 bytes, and an author about 190.
 *
 * Returns the size in bytes, or 0 if `room` is below 12.
 */
QRES_API size_t qres_node_save(const struct qres_node_parts *parts,
                               uint8_t *out, size_t room);

/*
 * Restores the output of qres_node_save. Call it between qres_node_init and
 * QRES_EVENT_START, with that event's `now_us`. Entries are verified as if a
 * peer had sent them, at one signature check per update and per author.
 *
 * Returns 0, QRES_E_DATA or QRES_E_VERSION if the data is invalid, or
 * QRES_E_END if it is truncated. Entries before the error remain restored.
 */
QRES_MUST_CHECK QRES_API int
qres_node_restore(const struct qres_node_parts *parts, uint64_t now_us,
                  const uint8_t *in, size_t size);

#ifdef __cplusplus
}
#endif

#endif
