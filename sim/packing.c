/*
 * packing.c: members between their steps, in a few hundred bytes.
 *
 * Simulator.
 *
 * A packed member is its node, its round, the authors that it banned, and its
 * slots in the order of the window. Slots are named by their places in the
 * pool. Those of older rounds are the same for most members, so a list of
 * places is shared, and a member names how many of them it has:
 *
 *     shared list   a b c d e f g h i j
 *     member        a b c d e f g h + p q
 *
 * Members with these slots have the digests of their states in common, too. So
 * a list has a node that is usual among them, and of a member's own only words
 * that differ from it are kept.
 */
#include "packing.h"

#include <stdlib.h>
#include <string.h>

/* Fewer places than these are not worth a list. */
#define LIST_MIN 32

/*
 * Bytes that nearly all members need. All of them have so many, as blocks whose
 * sizes come and go leave gaps that are larger than what this wastes. It does
 * for rounds with many speakers, in which all members need more at once.
 */
#define ROOM_USUAL 472
/* What the others have to spare: at first, and at most. */
#define SLACK     8
#define SLACK_MAX 40

/* Bytes that most members have. */
#define EXPECTED 512

/* Marks of a slot that is of no more use to any link. */
#define MARKED ((1u << QRES_ACTIVE_MAX) - 1)

struct place_list {
    uint32_t uses; /* by members, and by the packing */
    uint32_t count;
    union node_blocks usual; /* as it is packed */
    uint16_t places[];
};

struct packed {
    struct place_list *list; /* NULL: none is shared */
    uint64_t round;
    uint16_t room;
    uint16_t shared; /* places of the list, */
    uint16_t count;  /* and all */
    uint16_t banned;
    uint8_t bytes[]; /* other places, bans, marks, and the node */
};

/* ---- lists of places ----------------------------------------------------- */

static void release_list(struct packing *packing, struct place_list *list) {
    if (list != NULL && --list->uses == 0) {
        if (packing->unpacked == list) {
            packing->unpacked = NULL;
        }
        if (packing->like == &list->usual) {
            packing->like = NULL;
        }
        free(list);
    }
}

static uint32_t count_common(const struct place_list *list,
                             const uint16_t *places, uint32_t count) {
    uint32_t common = 0;

    while (common + 32 <= count && common + 32 <= list->count &&
           memcmp(list->places + common, places + common, 64) == 0) {
        common += 32;
    }
    while (common < count && common < list->count &&
           list->places[common] == places[common]) {
        common++;
    }
    return common;
}

/* A node as those are that hold the same as the one on the desk. */
static void make_usual(const struct packing *packing,
                       union node_blocks *usual) {
    const struct qres_node *own = &packing->own.node;

    *usual = packing->typical;
    usual->node.round = own->round;
    usual->node.computed = own->computed;
    usual->node.authors = own->authors;
    memcpy(usual->node.digests, own->digests, sizeof own->digests);
    usual->node.begun = own->begun;
    usual->node.quiet_until = own->quiet_until;
    usual->node.asked_us = own->asked_us;
    usual->node.join = own->join;
    usual->node.singularity = own->singularity;
}

/* In a later round its usual node has too little in common with members. */
static int is_current(const struct packing *packing,
                      const struct place_list *list) {
    return list->usual.node.round == packing->own.node.round;
}

/* The list that has most in common with these places, or a new one of them. */
static struct place_list *find_list(struct packing *packing,
                                    const uint16_t *places, uint32_t count,
                                    uint32_t *shared) {
    struct place_list *best = NULL;

    *shared = 0;
    if (count < LIST_MIN) {
        return NULL;
    }
    for (unsigned i = 0; i < PACKING_LISTS; i++) {
        struct place_list *list = packing->lists[i];
        uint32_t common = list != NULL && is_current(packing, list)
                              ? count_common(list, places, count)
                              : 0;

        if (common > *shared) {
            *shared = common;
            best = list;
        }
    }
    if (count - *shared < LIST_MIN) {
        return best;
    }
    best = malloc(sizeof *best + count * sizeof *places);
    if (best == NULL) {
        *shared = 0;
        return NULL;
    }
    best->uses = 1;
    best->count = count;
    make_usual(packing, &best->usual);
    memcpy(best->places, places, count * sizeof *places);
    release_list(packing, packing->lists[packing->list_next]);
    packing->lists[packing->list_next] = best;
    packing->list_next = (packing->list_next + 1) % PACKING_LISTS;
    *shared = count;
    return best;
}

/* ---- marks --------------------------------------------------------------- */

/*
 * What links know of the slots, MARKS_GROUP slots to 8 bytes: 5 bits of each
 * for `marks_more`. The highest bit is set if any of them still is of use to a
 * link: then as many bytes with `marks` follow.
 */
#define MARKS_GROUP 12
_Static_assert(MARKS_GROUP *QRES_ACTIVE_MAX < 64, "and a bit is left");

static inline uint8_t *pack_group(uint8_t *out, const struct qres_held *held,
                                  uint32_t count) {
    uint64_t marks = 0;
    uint64_t more = 0;

    for (uint32_t i = 0; i < count; i++) {
        marks |= (uint64_t)(held[i].marks ^ MARKED) << i * QRES_ACTIVE_MAX;
        more |= (uint64_t)held[i].marks_more << i * QRES_ACTIVE_MAX;
    }
    qres_store64(out, more | (uint64_t)(marks != 0) << 63);
    if (marks != 0) {
        out += 8;
        qres_store64(out, marks);
    }
    return out + 8;
}

static uint8_t *pack_marks(uint8_t *out, const struct qres_held *held,
                           uint32_t count) {
    for (; count >= MARKS_GROUP; count -= MARKS_GROUP) {
        out = pack_group(out, held, MARKS_GROUP);
        held += MARKS_GROUP;
    }
    return count != 0 ? pack_group(out, held, count) : out;
}

static inline const uint8_t *
unpack_group(const uint8_t *in, struct qres_held *held, uint32_t count) {
    uint64_t more = qres_load64(in);
    uint64_t marks = 0;

    if (more >> 63 != 0) {
        in += 8;
        marks = qres_load64(in);
    }
    for (uint32_t i = 0; i < count; i++) {
        held[i].marks = (marks >> i * QRES_ACTIVE_MAX & MARKED) ^ MARKED;
        held[i].marks_more = more >> i * QRES_ACTIVE_MAX & MARKED;
    }
    return in + 8;
}

static const uint8_t *unpack_marks(const uint8_t *in, struct qres_held *held,
                                   uint32_t count) {
    for (; count >= MARKS_GROUP; count -= MARKS_GROUP) {
        in = unpack_group(in, held, MARKS_GROUP);
        held += MARKS_GROUP;
    }
    return count != 0 ? unpack_group(in, held, count) : in;
}

/* ---- members ------------------------------------------------------------- */

static struct qres_held *list_of(struct qres_window *window) {
    return (struct qres_held *)(window + 1); /* qres/window.h */
}

static const union node_blocks *usual_of(const struct packing *packing,
                                         const struct place_list *list) {
    return list != NULL ? &list->usual : &packing->typical;
}

/* Writes what is not in `packed` itself; returns the end. */
static uint8_t *pack_rest(struct packing *packing,
                          const struct place_list *list, uint32_t shared,
                          uint8_t *out) {
    const struct qres_window *window = packing->window;
    size_t size = (window->count - shared) * sizeof *packing->places;

    memcpy(out, packing->places + shared, size);
    out += size;
    memcpy(out, window->banned, window->banned_count * sizeof *window->banned);
    out += window->banned_count * sizeof *window->banned;
    out = pack_marks(out, list_of(packing->window), window->count);
    if (packing->is_quick) {
        memcpy(out, &packing->own.node, sizeof packing->own.node);
        return out + sizeof packing->own.node;
    }
    packing->like = usual_of(packing, list);
    return packing_node_pack(out, &packing->own, packing->like,
                             &packing->others);
}

/* Makes `packed` as large as is usual, or else little more than it needs. */
static int fit(struct packed **packed, size_t size) {
    size_t room = size <= ROOM_USUAL ? ROOM_USUAL : size + SLACK;
    struct packed *old = *packed;
    struct packed *other;

    if (old != NULL && old->room >= size && old->room < room + SLACK_MAX) {
        return QRES_OK;
    }
    QRES_ASSERT(room <= UINT16_MAX);
    other = realloc(old, sizeof *other + room + 8);
    if (other == NULL) {
        return QRES_E_MEMORY;
    }
    if (old == NULL) {
        memset(other, 0, sizeof *other);
    }
    other->room = (uint16_t)room;
    *packed = other;
    return QRES_OK;
}

/*
 * Which slots are on the desk. Most steps neither bring nor lose one: then
 * that is as it was.
 */
static struct place_list *list_slots(struct packing *packing,
                                     const struct packed *packed,
                                     uint32_t *shared) {
    const struct qres_held *held = list_of(packing->window);

    if (packed != NULL && packing->changes == packing->pool.changes &&
        (packed->list == NULL || is_current(packing, packed->list))) {
        *shared = packed->shared;
        return packed->list;
    }
    for (uint32_t i = 0; i < packing->window->count; i++) {
        packing->places[i] = held[i].place;
    }
    return find_list(packing, packing->places, packing->window->count, shared);
}

int packing_pack(struct packing *packing, struct packed **packed) {
    const struct qres_window *window = packing->window;
    uint32_t shared;
    struct place_list *list = list_slots(packing, *packed, &shared);
    size_t size = (size_t)(pack_rest(packing, list, shared, packing->buffer) -
                           packing->buffer);

    packing->unpacked = NULL;
    if (fit(packed, size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    if (list != NULL) {
        list->uses++;
    }
    release_list(packing, (*packed)->list);
    (*packed)->list = list;
    (*packed)->shared = (uint16_t)shared;
    (*packed)->count = (uint16_t)window->count;
    (*packed)->banned = (uint16_t)window->banned_count;
    (*packed)->round = window->round;
    memcpy((*packed)->bytes, packing->buffer, size);
    packing->unpacked = list;
    packing->unpacked_count = shared;
    return QRES_OK;
}

/*
 * Puts the slots of a member on the desk. Those that it shares with the member
 * before lie there already, but for their marks.
 */
static const uint8_t *unpack_slots(struct packing *packing,
                                   const struct packed *packed) {
    const struct qres_held *heads = packing->pool.heads;
    struct qres_held *held = list_of(packing->window);
    size_t own = (size_t)(packed->count - packed->shared);
    uint32_t there = 0;

    if (packed->list != NULL) {
        if (packed->list == packing->unpacked) {
            there = packing->unpacked_count < packed->shared
                        ? packing->unpacked_count
                        : packed->shared;
        }
        memcpy(packing->places + there, packed->list->places + there,
               (packed->shared - there) * sizeof *packing->places);
    }
    memcpy(packing->places + packed->shared, packed->bytes,
           own * sizeof *packing->places);
    for (uint32_t i = there; i < packed->count; i++) {
        held[i] = heads[packing->places[i]];
    }
    packing->unpacked = packed->list;
    packing->unpacked_count = packed->shared;
    packing->changes = packing->pool.changes;
    return packed->bytes + own * sizeof *packing->places;
}

void packing_expect(const struct packed *packed) {
    const char *bytes = (const char *)packed;

    for (size_t i = 0; packed != NULL && i < EXPECTED; i += 64) {
        __builtin_prefetch(bytes + i);
    }
}

void packing_unpack(struct packing *packing, const struct packed *packed) {
    struct qres_window *window = packing->window;
    const uint8_t *in;

    if (packed == NULL) {
        memset(&packing->own, 0, sizeof packing->own);
        packing->like = NULL;
        window->round = 0;
        window->count = 0;
        window->banned_count = 0;
        return;
    }
    window->round = packed->round;
    window->count = packed->count;
    window->banned_count = packed->banned;
    in = unpack_slots(packing, packed);
    memcpy(window->banned, in, packed->banned * sizeof *window->banned);
    in += packed->banned * sizeof *window->banned;
    in = unpack_marks(in, list_of(window), packed->count);
    if (packing->is_quick) {
        memcpy(&packing->own.node, in, sizeof packing->own.node);
        return;
    }
    if (packing->like != usual_of(packing, packed->list)) {
        packing->own = *usual_of(packing, packed->list);
    }
    packing->like = NULL;
    packing_node_unpack(in, &packing->own);
}

void packing_clear(struct packing *packing, struct packed *packed) {
    struct qres_window *window = packing->window;
    const struct qres_slot_pool *pool = &packing->pool.port;

    if (packed == NULL) {
        return;
    }
    packing_unpack(packing, packed);
    for (uint32_t i = 0; i < window->count; i++) {
        pool->give(pool->context, list_of(window)[i].place);
    }
    for (uint32_t i = 0; i < window->banned_count; i++) {
        pool->give(pool->context, window->banned[i].places[0]);
        pool->give(pool->context, window->banned[i].places[1]);
    }
    packing->unpacked = NULL;
}

void packing_free(struct packing *packing, struct packed *packed) {
    if (packed != NULL) {
        release_list(packing, packed->list);
        free(packed);
    }
}

size_t packing_size(const struct packed *packed) {
    return packed == NULL ? 0 : sizeof *packed + packed->room;
}

/* ---- the desk ------------------------------------------------------------ */

int packing_open(struct packing *packing,
                 const struct qres_swarm_policy *policy) {
    size_t room = qres_window_pooled_size(policy);

    memset(packing, 0, sizeof *packing);
    packing->window = calloc(1, room);
    if (packing->window == NULL ||
        slot_pool_open(&packing->pool, policy->dimension) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    qres_window_pooled_init(packing->window, &packing->pool.port, policy, 0);
    packing->places =
        calloc(packing->window->capacity, sizeof *packing->places);
    packing->buffer = malloc(room + PACKING_NODE_MAX);
    if (packing->places == NULL || packing->buffer == NULL) {
        return QRES_E_MEMORY;
    }
    packing_node_usual(&packing->typical, &packing->others);
    return QRES_OK;
}

void packing_close(struct packing *packing) {
    for (unsigned i = 0; i < PACKING_LISTS; i++) {
        release_list(packing, packing->lists[i]);
    }
    slot_pool_close(&packing->pool);
    free(packing->places);
    free(packing->buffer);
    free(packing->window);
}
