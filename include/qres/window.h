/*
 * qres/window.h: the slots that a node holds, and the model they mean.
 *
 * Room: swarm (layer 4). Spec: spec/protocol.md 5, 6.
 *
 * The state of a swarm is a pure function of a bounded set of slots. Two
 * nodes that hold the same set have the same model to the bit, whatever came
 * first: what is held of a set does not depend on the order of arrival, and
 * neither does what is made of it.
 */
#ifndef QRES_WINDOW_H
#define QRES_WINDOW_H

#include "qres/trust.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_STATE_AUTHORS_MIN 5 /* fewer: no state */
#define QRES_BANNED_MAX        64
#define QRES_NO_PLACE          UINT16_MAX

/*
 * A firmware may compile core and itself with QRES_WINDOW_LEAN. Windows then
 * hold the same in less memory: a slot's author, round and size are read from
 * its bytes, and the list of bans lies where the slots of the banned were. Such
 * a program asks qres_window_slot().
 */

/* A slot in a window; its bytes are qres_window_bytes(). */
#ifdef QRES_WINDOW_LEAN
struct qres_held {
    uint8_t ticket[8]; /* little-endian */
    uint8_t name[QRES_SLOT_NAME];
    uint16_t place; /* of its bytes */
    uint8_t marks;  /* the caller's; 0 when it comes in */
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
    uint8_t marks;  /* the caller's; 0 when it comes in */
    uint8_t marks_more;
    uint8_t reserved[2];
};
#endif

/* An author that said two things in one round, proved by two slots. */
struct qres_banned {
    uint64_t author;
    uint64_t end;       /* last round of its certificate */
    uint16_t places[2]; /* of the slots' bytes; QRES_NO_PLACE: a small window
                           had no room for them, and the ban holds */
    uint8_t marks;      /* the caller's */
    uint8_t reserved[3];
};

/*
 * Keeps the bytes of slots for many windows of one process, a simulator or a
 * gateway, which mostly hold the same. Its functions do not call windows.
 */
struct qres_slot_pool {
    /*
     * The place of a slot's bytes, below QRES_NO_PLACE. They stay there, and
     * stay the same, until give() was called as often as this for that place.
     */
    uint16_t (*take)(void *context, const struct qres_slot *slot);
    void (*give)(void *context, uint16_t place);
    const uint8_t *(*bytes)(void *context, uint16_t place);
    /*
     * 1 if a slot with all these bytes has a place, and so was checked: then it
     * is filled as qres_slot_check() does. May be NULL.
     */
    int (*recall)(void *context, struct qres_slot *slot);
    void *context;
};

/*
 * A window in the caller's memory of qres_window_size() bytes, aligned to 8;
 * no pointers but `pool`, so a byte copy is a snapshot. Slots are in the order
 * of round (newest first), ticket, author. Memory that was never needed is not
 * touched.
 */
struct qres_window {
    struct qres_swarm_policy policy;
    uint64_t round;    /* r0, the node's own */
    uint32_t capacity; /* slots */
    uint32_t count;
    uint32_t banned_count;
    uint32_t slot_size;   /* bytes reserved for each; of a small window: by
                             which its places are counted */
    uint16_t free_place;  /* the first of a list */
    uint16_t fresh_place; /* this and above: not used */
    uint32_t reserved;
#ifndef QRES_WINDOW_LEAN
    struct qres_banned banned[QRES_BANNED_MAX]; /* by author, rising */
#endif
    uint32_t units;      /* places of a small window; 0: it is none */
    uint32_t banned_end; /* QRES_WINDOW_LEAN: bytes from here to behind the last
                            ban; else 0 */
    const struct qres_slot_pool *pool; /* NULL: it keeps the bytes itself */
    /* struct qres_held[capacity] and the slots' bytes follow */
};

QRES_API size_t qres_window_size(const struct qres_swarm_policy *policy);
QRES_API void qres_window_init(struct qres_window *window,
                               const struct qres_swarm_policy *policy,
                               uint64_t round);

/*
 * A window for members with little memory: it reserves what slots take that
 * accuse nobody, as those of members do, and one proof. It holds the same as
 * others. Only if liars fill it, it forgets proofs, then the oldest slots;
 * more memory than the least moves that away, by two slots a proof.
 *
 *   size  in  bytes of `window`: qres_window_small_size() or more
 *
 * Cost: whenever a slot goes, what lies behind it is moved.
 */
QRES_API size_t qres_window_small_size(const struct qres_swarm_policy *policy);
QRES_API void qres_window_small_init(struct qres_window *window, size_t size,
                                     const struct qres_swarm_policy *policy,
                                     uint64_t round);

/*
 * A window whose slots lie in a pool; it needs qres_window_pooled_size() bytes
 * and does the same as others. `pool` must outlive it.
 */
QRES_API size_t qres_window_pooled_size(const struct qres_swarm_policy *policy);
QRES_API void qres_window_pooled_init(struct qres_window *window,
                                      const struct qres_slot_pool *pool,
                                      const struct qres_swarm_policy *policy,
                                      uint64_t round);

/* Moves r0 on and drops what is no longer held. Never back. */
QRES_API void qres_window_advance(struct qres_window *window, uint64_t round);

enum qres_window_answer {
    QRES_WINDOW_NEW = 0, /* it is held now */
    QRES_WINDOW_KNOWN,   /* it was held */
    QRES_WINDOW_PASSED,  /* too old, or pushed out by others; not held */
    QRES_WINDOW_EARLY,   /* of a round after r0 + 1: not judged, comes again */
    QRES_WINDOW_BAN,     /* its author is banned by it from now on */
    QRES_WINDOW_BANNED   /* its author was */
};

/*
 * Whether a slot that was read is worth a check: 0 if it is held, or would
 * not be. A second content of one author and round is worth one.
 */
QRES_API int qres_window_wants(const struct qres_window *window,
                               const struct qres_slot *slot);

/*
 * Takes a valid slot in (qres_slot_check). Returns a qres_window_answer.
 * Cost: a binary search and a copy; of a full round also a shift.
 */
QRES_API int qres_window_add(struct qres_window *window,
                             const struct qres_slot *slot);

/*
 * Takes evidence in, two valid slots of any round: one after the other would
 * prove nothing where both are too old to be held. Returns QRES_WINDOW_BAN,
 * QRES_WINDOW_BANNED or, if they prove nothing or there is no room for this
 * author, QRES_WINDOW_PASSED.
 */
QRES_API int qres_window_ban(struct qres_window *window,
                             const struct qres_slot *first,
                             const struct qres_slot *second);

/* The slot at an index below `count`: 0 is the newest. */
QRES_API struct qres_held *qres_window_held(struct qres_window *window,
                                            uint32_t index);
/* The same as it was when it came in, but for `end`, which is 0. */
QRES_API void qres_window_slot(const struct qres_window *window, uint32_t index,
                               struct qres_slot *slot);
QRES_API const uint8_t *qres_window_bytes(const struct qres_window *window,
                                          uint16_t place);
QRES_API uint16_t qres_window_bytes_size(const struct qres_window *window,
                                         uint16_t place);

/* How many authors have slots in it. */
QRES_API uint32_t qres_window_authors(const struct qres_window *window);

/* Index of the first slot of a round, and how many there are. */
QRES_API uint32_t qres_window_find(const struct qres_window *window,
                                   uint64_t round, uint32_t *count);

/*
 * Sums to compare what is held: of all, the banned by name; of one round; of
 * one slot. The salt is one that authors could not know when they signed, as
 * the sender's round: else one could say two things that look alike.
 */
QRES_API uint64_t qres_window_digest(const struct qres_window *window,
                                     uint32_t salt);
QRES_API uint32_t qres_window_round_digest(const struct qres_window *window,
                                           uint64_t round, uint32_t salt);
QRES_API uint32_t qres_slot_short(const uint8_t name[QRES_SLOT_NAME],
                                  uint32_t salt);

/* ---- the state ---------------------------------------------------------- */

/* What the computation of a state works on. */
struct qres_state_work {
    uint16_t chosen[QRES_AUTHORS_MAX];
    int32_t column[QRES_AUTHORS_MAX];
    struct qres_blake3 hash;
};

struct qres_state {
    uint64_t round;
    uint8_t digest[QRES_BLAKE3_SIZE];
    int32_t values[QRES_DIMENSION_MAX];   /* Q16.16 */
    int32_t variance[QRES_DIMENSION_MAX]; /* Q16.16, of what was merged */
    uint16_t authors;                     /* merged; below 5: no model */
    uint16_t dropped;                     /* by a majority's accusation */
    uint16_t error;                       /* relative, merged, Q0.16 */
    uint16_t dimension;
    struct qres_state_work work; /* belongs to core/swarm */
};

/*
 * The state of a round, r0 - 1 .. r0 + 1, of what is held now. Returns 1 if
 * there is a model; else its values are 0.
 */
QRES_API int qres_window_state(const struct qres_window *window, uint64_t round,
                               struct qres_state *state);

/*
 * How many authors of the window show this digest in their newest slots, and
 * how many show any of that round.
 */
QRES_API uint32_t qres_window_witnesses(const struct qres_window *window,
                                        uint64_t round, const uint8_t digest[8],
                                        uint32_t *shown);

/* ---- merging ------------------------------------------------------------ */

/*
 * Trimmed mean: F = floor(9 n / 20) values are left out at each end, the mean
 * of the others is rounded half to even.
 *
 *   values  inout  [count]  sorted when it returns
 *   count   in     1..QRES_AUTHORS_MAX
 */
QRES_API int32_t qres_merge_trimmed(int32_t *values, size_t count);

#ifdef __cplusplus
}
#endif

#endif
