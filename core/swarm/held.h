/*
 * held.h: the slots of a window as they lie in memory.
 *
 * Room: swarm. Spec: spec/protocol.md 5.1.
 *
 * They lie in reverse, the newest round last: most slots that come are of the
 * newest rounds, and only what lies behind them is moved.
 */
#ifndef QRES_HELD_H
#define QRES_HELD_H

#include "qres/window.h"

/* How many slots a window can hold. */
static inline uint32_t held_capacity(const struct qres_swarm_policy *policy) {
    uint32_t shards = qres_policy_shards(policy);
    uint32_t rounds = policy->ripening + 2u;

    /* A vector swarm publishes in S rounds and then pauses for G. */
    if (qres_policy_length(policy) != 0 && shards < rounds) {
        rounds = shards < 2 ? 2 : shards;
    }
    return 2u * policy->authors * shards + 2u * policy->speakers * rounds;
}

static inline const struct qres_held *
held_list(const struct qres_window *window) {
    return (const struct qres_held *)(window + 1);
}

/* The same, to be changed. */
static inline struct qres_held *held_open(struct qres_window *window) {
    return (struct qres_held *)(window + 1);
}

/* The bans, wherever they lie. */
static inline const struct qres_banned *
held_bans(const struct qres_window *window) {
#ifdef QRES_WINDOW_LEAN
    const void *end =
        (const uint8_t *)window + window->banned_end; /* aligned */

    return (const struct qres_banned *)end - window->banned_count;
#else
    return window->banned;
#endif
}

static inline struct qres_banned *held_bans_open(struct qres_window *window) {
#ifdef QRES_WINDOW_LEAN
    void *end = (uint8_t *)window + window->banned_end; /* aligned */

    return (struct qres_banned *)end - window->banned_count;
#else
    return window->banned;
#endif
}

/*
 * Memory for bans behind all else, with what is lost to their alignment. A
 * small window has less: each ban makes the list of older slots one shorter.
 */
#ifdef QRES_WINDOW_LEAN
#define HELD_BANS_ROOM (QRES_BANNED_MAX * sizeof(struct qres_banned) + 8)
#else
#define HELD_BANS_ROOM 0u
#endif

/* Bans end where the memory of the window does, `size` bytes of it. */
static inline void held_end_bans(struct qres_window *window, size_t size) {
#ifdef QRES_WINDOW_LEAN
    window->banned_end = (uint32_t)(size & ~(size_t)7);
#else
    (void)window;
    (void)size;
#endif
}

/* ---- what a slot in the list says --------------------------------------- */

#ifdef QRES_WINDOW_LEAN
static inline uint64_t held_author(const struct qres_window *window,
                                   const struct qres_held *held) {
    return qres_load64(qres_window_bytes(window, held->place) + 2);
}

/* No slot is as far from r0 as the 32 bits on the wire reach. */
static inline uint64_t held_round(const struct qres_window *window,
                                  const struct qres_held *held) {
    uint32_t low = qres_load32(qres_window_bytes(window, held->place) + 10);

    return window->round +
           (uint64_t)(int64_t)qres_int32(low - (uint32_t)window->round);
}

static inline uint64_t held_ticket(const struct qres_held *held) {
    return qres_load64(held->ticket);
}

static inline uint16_t held_size(const struct qres_window *window,
                                 const struct qres_held *held) {
    return qres_window_bytes_size(window, held->place);
}
#else
static inline uint64_t held_author(const struct qres_window *window,
                                   const struct qres_held *held) {
    (void)window;
    return held->author;
}

static inline uint64_t held_round(const struct qres_window *window,
                                  const struct qres_held *held) {
    (void)window;
    return held->round;
}

static inline uint64_t held_ticket(const struct qres_held *held) {
    return held->ticket;
}

static inline uint16_t held_size(const struct qres_window *window,
                                 const struct qres_held *held) {
    (void)window;
    return held->size;
}
#endif

/* ---- searches ----------------------------------------------------------- */

/* How many lie before a round: where its slots begin. */
static inline uint32_t held_before(const struct qres_window *window,
                                   uint64_t round) {
    const struct qres_held *list = held_list(window);
    uint32_t low = 0;
    uint32_t high = window->count;

    while (low < high) {
        uint32_t middle = (low + high) / 2;

        if (held_round(window, &list[middle]) < round) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Two draws that nobody knew when the names of slots were made. */
struct held_salts {
    uint64_t first;
    uint64_t second;
};

struct held_salts qres_held_salts(uint32_t salt);

/* qres_slot_short() with salts that were drawn. */
static inline uint32_t held_short(const uint8_t name[QRES_SLOT_NAME],
                                  const struct held_salts *salts) {
    return (uint32_t)((qres_load64(name) + salts->first) *
                          (qres_load64(name + 8) + salts->second) >>
                      32);
}

/* Goes through rounds from the newest on down. */
struct held_rounds {
    struct held_salts salts;
    uint32_t from; /* the slots of this round, as they lie */
    uint32_t to;
};

void qres_held_rounds(struct held_rounds *rounds,
                      const struct qres_window *window, uint64_t newest,
                      uint32_t salt);
/* The digest of the next one, which is at most that before. */
uint32_t qres_held_next(struct held_rounds *rounds,
                        const struct qres_window *window, uint64_t round);

/* Index of an author's slot among from..to - 1, or `to`. */
static inline uint32_t held_find(const struct qres_window *window,
                                 uint32_t from, uint32_t to, uint64_t author) {
    const struct qres_held *list = held_list(window);

    while (from < to && held_author(window, &list[from]) != author) {
        from++;
    }
    return from;
}

/*
 * The same, for the slot that carries the same shard as one of `round`. Only in
 * a vector swarm can there be several shards.
 */
static inline uint32_t held_find_shard(const struct qres_window *window,
                                       uint32_t from, uint32_t to,
                                       uint64_t author, uint64_t round) {
    uint32_t step_rounds = qres_policy_step_rounds(&window->policy);

    from = held_find(window, from, to, author);
    while (from < to && step_rounds > 1 &&
           held_round(window, &held_list(window)[from]) % step_rounds !=
               round % step_rounds) {
        from = held_find(window, from + 1, to, author);
    }
    return from;
}

/* The bytes of the slot at an index of the list. */
static inline const uint8_t *held_bytes(const struct qres_window *window,
                                        uint32_t index) {
    return qres_window_bytes(window, held_list(window)[index].place);
}

/* The error that its author reported, Q0.16. */
static inline uint16_t held_error(const struct qres_window *window,
                                  uint32_t index) {
    const uint8_t *bytes = held_bytes(window, index);

    return qres_load16(bytes + qres_slot_tail(bytes, window->policy.dimension) +
                       9);
}

#endif
