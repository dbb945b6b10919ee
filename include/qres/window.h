/*
 * qres/window.h: a node's recent model updates, and the global model.
 *
 * Module: swarm (layer 4). Spec: spec/protocol.md 5, 6.
 *
 * The global model (`state` in names) is a pure function of a bounded set of
 * updates (`slot`), the window. Neither depends on the order of arrival, so
 * nodes that hold the same updates compute bit-identical models. A place is a
 * handle for the stored bytes of an update.
 *
 * No function allocates. Threads must not share a window.
 */
#ifndef QRES_WINDOW_H
#define QRES_WINDOW_H

#include "qres/trust.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_STATE_AUTHORS_MIN 5          /* required for a global model */
#define QRES_BANNED_MAX        64         /* bans per window */
#define QRES_NO_PLACE          UINT16_MAX /* the bytes are not stored */

/*
 * Firmware may compile the core and itself with QRES_WINDOW_LEAN to hold the
 * same updates in less memory. An update's author, round and size are then read
 * from its bytes, and bans reuse the space of the banned authors' updates. Such
 * a program must use qres_window_slot().
 */

/*
 * A struct qres_held is the entry of an update in a window. qres_window_bytes()
 * returns its bytes.
 */
#ifdef QRES_WINDOW_LEAN
struct qres_held {
    uint8_t ticket[8]; /* little-endian */
    uint8_t name[QRES_SLOT_NAME];
    uint16_t place; /* of its bytes */
    uint8_t marks;  /* for the caller's use; initially 0 */
    uint8_t marks_more;
};
#else
struct qres_held {
    uint64_t round;
    uint64_t ticket;
    uint64_t author;
    uint8_t name[QRES_SLOT_NAME];
    uint16_t size;
    uint16_t place; /* of its bytes */
    uint8_t marks;  /* for the caller's use; initially 0 */
    uint8_t marks_more;
    uint8_t reserved[2];
};
#endif

/*
 * An author that equivocated, with two updates of one round as evidence. If a
 * small window has no space for them, the ban still applies.
 */
struct qres_banned {
    uint64_t author;
    uint64_t end;       /* last round of its certificate */
    uint16_t places[2]; /* of the evidence, or QRES_NO_PLACE */
    uint8_t marks;      /* for the caller's use */
    uint8_t reserved[3];
};

/*
 * Shared storage for the updates of many windows in one process, such as a
 * simulator or gateway. The callbacks must not call window functions.
 */
struct qres_slot_pool {
    /*
     * Acquires a reference to an update's bytes, and returns their place, below
     * QRES_NO_PLACE. They must not move or change while referenced.
     */
    uint16_t (*take)(void *context, const struct qres_slot *slot);
    /* Releases one reference. */
    void (*give)(void *context, uint16_t place);
    /* Returns the bytes at a place. */
    const uint8_t *(*bytes)(void *context, uint16_t place);
    /*
     * Returns 1 if an identical update is stored, and thus verified, and then
     * fills in `slot` like qres_slot_check(). May be NULL.
     */
    int (*recall)(void *context, struct qres_slot *slot);
    void *context;
};

/*
 * The start of a block of qres_window_size() bytes, aligned to 8, that the
 * caller owns. Its only pointer is `pool`, so a byte copy is a snapshot.
 * Updates are ordered by round (newest first), ticket and author. Memory is not
 * touched until it is needed.
 */
struct qres_window {
    struct qres_swarm_policy policy;
    uint64_t round;    /* the node's current round, r0 */
    uint32_t capacity; /* the maximum number of updates */
    uint32_t count;
    uint32_t banned_count;
    uint32_t slot_size;   /* bytes per update; in a small window, per place */
    uint16_t free_place;  /* head of the free list */
    uint16_t fresh_place; /* places from this one on are unused */
    uint32_t reserved;
#ifndef QRES_WINDOW_LEAN
    struct qres_banned banned[QRES_BANNED_MAX]; /* by author, ascending */
#endif
    uint32_t units;      /* places of a small window; otherwise 0 */
    uint32_t banned_end; /* QRES_WINDOW_LEAN: end offset of the bans; else 0 */
    const struct qres_slot_pool *pool; /* NULL: the window stores the bytes */
    /* Followed by struct qres_held[capacity] and the updates' bytes. */
};

/* Returns the size in bytes of a window for a policy. */
QRES_API size_t qres_window_size(const struct qres_swarm_policy *policy);
/* Initialises an empty window at `round`. `policy` is copied. */
QRES_API void qres_window_init(struct qres_window *window,
                               const struct qres_swarm_policy *policy,
                               uint64_t round);

/*
 * Returns the minimum size in bytes of a small window, for devices with little
 * memory. It has space for updates without accusations, which members normally
 * publish, and for the evidence of one ban.
 */
QRES_API size_t qres_window_small_size(const struct qres_swarm_policy *policy);
/*
 * Initialises a small window of `size` bytes, at least
 * qres_window_small_size().
 *
 * It holds the same updates as other windows unless Byzantine nodes fill it. It
 * then discards evidence first, and the oldest updates next. The evidence of
 * each further ban requires the space of two updates. Removing an update moves
 * all data after it.
 */
QRES_API void qres_window_small_init(struct qres_window *window, size_t size,
                                     const struct qres_swarm_policy *policy,
                                     uint64_t round);

/* Returns the size in bytes of a window whose updates are stored in a pool. */
QRES_API size_t qres_window_pooled_size(const struct qres_swarm_policy *policy);
/*
 * Like qres_window_init, for a window of qres_window_pooled_size() bytes.
 * `pool` must outlive it.
 */
QRES_API void qres_window_pooled_init(struct qres_window *window,
                                      const struct qres_slot_pool *pool,
                                      const struct qres_swarm_policy *policy,
                                      uint64_t round);

/* Advances to `round` and drops expired updates. Ignores earlier rounds. */
QRES_API void qres_window_advance(struct qres_window *window, uint64_t round);

/* The result of adding an update or evidence. */
enum qres_window_answer {
    QRES_WINDOW_NEW = 0, /* added */
    QRES_WINDOW_KNOWN,   /* already held */
    QRES_WINDOW_PASSED,  /* not held: too old, or displaced by others */
    QRES_WINDOW_EARLY,   /* after round r0 + 1: ignored until it is resent */
    QRES_WINDOW_BAN,     /* proves an equivocation; the author is now banned */
    QRES_WINDOW_BANNED   /* the author was already banned */
};

/*
 * Returns 1 if a parsed update is worth verifying, or 0 if it is already held
 * or would not be kept. A different update from the same author and round is
 * worth verifying.
 */
QRES_API int qres_window_wants(const struct qres_window *window,
                               const struct qres_slot *slot);

/*
 * Adds an update that passed qres_slot_check, and returns an enum
 * qres_window_answer. Cost: a binary search and a copy, and a shift if its
 * round is full.
 */
QRES_API int qres_window_add(struct qres_window *window,
                             const struct qres_slot *slot);

/*
 * Adds two valid updates as evidence of equivocation. Unlike qres_window_add,
 * this works even if they are too old to be held.
 *
 * Returns QRES_WINDOW_BAN, QRES_WINDOW_BANNED, or QRES_WINDOW_PASSED if they
 * prove nothing or there is no space for the ban.
 */
QRES_API int qres_window_ban(struct qres_window *window,
                             const struct qres_slot *first,
                             const struct qres_slot *second);

/* Returns the entry at `index` < window->count; 0 is the newest. */
QRES_API struct qres_held *qres_window_held(struct qres_window *window,
                                            uint32_t index);
/* Gets the update at `index` as it was added, except that `end` is 0. */
QRES_API void qres_window_slot(const struct qres_window *window, uint32_t index,
                               struct qres_slot *slot);
/* Returns the serialised update at a place. The window or pool owns it. */
QRES_API const uint8_t *qres_window_bytes(const struct qres_window *window,
                                          uint16_t place);
/* Returns the size in bytes of the update at a place. */
QRES_API uint16_t qres_window_bytes_size(const struct qres_window *window,
                                         uint16_t place);

/* Returns the number of authors with updates in the window. */
QRES_API uint32_t qres_window_authors(const struct qres_window *window);

/* Returns the index of a round's first update, and their number in `*count`. */
QRES_API uint32_t qres_window_find(const struct qres_window *window,
                                   uint64_t round, uint32_t *count);

/*
 * Returns a digest of all updates and banned authors, for comparing windows.
 * Use a salt that authors could not know when signing, such as the sender's
 * round; otherwise an author could craft two updates that collide.
 */
QRES_API uint64_t qres_window_digest(const struct qres_window *window,
                                     uint32_t salt);
/* Returns a salted digest of the updates of one round. */
QRES_API uint32_t qres_window_round_digest(const struct qres_window *window,
                                           uint64_t round, uint32_t salt);
/* Returns a salted digest of one update's content id. */
QRES_API uint32_t qres_slot_short(const uint8_t name[QRES_SLOT_NAME],
                                  uint32_t salt);

/* ---- the global model ---------------------------------------------------- */

/* Scratch memory for computing a global model. */
struct qres_state_work {
    uint16_t chosen[QRES_AUTHORS_MAX];
    int32_t column[QRES_AUTHORS_MAX];
    struct qres_blake3 hash;
};

/* The global model of one round, with `dimension` coordinates. */
struct qres_state {
    uint64_t round;
    uint8_t digest[QRES_BLAKE3_SIZE];
    int32_t values[QRES_DIMENSION_MAX];   /* Q16.16 */
    int32_t variance[QRES_DIMENSION_MAX]; /* of the contributions, Q16.16 */
    uint16_t authors;                     /* contributors; below 5: no model */
    uint16_t dropped; /* authors excluded by majority accusation */
    uint16_t error;   /* aggregated relative error, Q0.16 */
    uint16_t dimension;
    struct qres_state_work work; /* private */
};

/*
 * Computes the global model of `round`, which is within 1 of window->round,
 * from the updates now held. Returns 1 if there is a model, or else 0 with its
 * values set to 0.
 */
QRES_API int qres_window_state(const struct qres_window *window, uint64_t round,
                               struct qres_state *state);

/*
 * Returns the number of authors whose newest update reports `digest` for
 * `round`. Sets `*shown` to the number that report any digest for it.
 */
QRES_API uint32_t qres_window_witnesses(const struct qres_window *window,
                                        uint64_t round, const uint8_t digest[8],
                                        uint32_t *shown);

/* ---- aggregation --------------------------------------------------------- */

/*
 * Returns the mean without the floor(9 * count / 20) lowest and highest values,
 * rounded half to even.
 *
 *   values  inout  [count]  1..QRES_AUTHORS_MAX values; sorted on return
 */
QRES_API int32_t qres_merge_trimmed(int32_t *values, size_t count);

#ifdef __cplusplus
}
#endif

#endif
