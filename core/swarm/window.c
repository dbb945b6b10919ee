/*
 * window.c: which slots a node holds: a function of the set that it was given.
 *
 * Room: swarm. Spec: spec/protocol.md 5.1, 5.2.
 *
 * With F(S) what is held of a set S of slots, F(F(A) + B) = F(A + B): it does
 * not matter in which order slots come, how often, or what was dropped in
 * between. So nodes agree without a leader or a vote, once they have heard the
 * same.
 *
 *     rounds   r0-H ........ r0-G-1 | r0-G ... r0+1       G ripening, H history
 *     held     of each author the   | of each round the
 *              newest, 2 M in all   | 2 K first by ticket
 */
#include "qres/window.h"

#include "held.h"
#include "places.h"

#include <string.h>

/* ---- the list ----------------------------------------------------------- */

/* Rounds before this one are older than the fringe. */
static uint64_t fringe_begin(const struct qres_window *window) {
    return window->round > window->policy.ripening
               ? window->round - window->policy.ripening
               : 0;
}

/* How many slots of the older rounds are held. */
static uint32_t old_limit(const struct qres_window *window) {
    uint32_t authors = window->policy.authors;

    QRES_ASSERT(authors != 0);
    return qres_policy_shards(&window->policy) *
           (2 * authors -
            (window->banned_count < authors ? window->banned_count : authors));
}

static int is_past(const struct qres_window *window, uint64_t round) {
    return round + window->policy.history < window->round;
}

static int is_before(const struct qres_window *window,
                     const struct qres_held *held,
                     const struct qres_slot *slot) {
    uint64_t round = held_round(window, held);
    uint64_t ticket = held_ticket(held);

    if (round != slot->round) {
        return round > slot->round;
    }
    return ticket != slot->ticket ? ticket < slot->ticket
                                  : held_author(window, held) < slot->author;
}

static void remove_held(struct qres_window *window, uint32_t index) {
    struct qres_held *list = held_open(window);

    QRES_ASSERT(index < window->count);
    qres_places_free(window, list[index].place);
    window->count--;
    memmove(list + index, list + index + 1,
            (window->count - index) * sizeof *list);
}

/* The proof against an author, wherever its entry lies. */
static void free_proof(struct qres_window *window,
                       const struct qres_banned *banned) {
    uint16_t first = banned->places[0];
    uint16_t second = banned->places[1];

    if (first != QRES_NO_PLACE) { /* what lies before a place never moves */
        qres_places_free(window, first > second ? first : second);
        qres_places_free(window, first > second ? second : first);
    }
}

/*
 * A small window has no room for all that can be: proofs go first, those
 * against the highest authors before others. Returns 0 if there is none.
 */
static int drop_proof(struct qres_window *window) {
    for (uint32_t i = window->banned_count; i-- > 0;) {
        struct qres_banned *banned = &held_bans_open(window)[i];

        if (banned->places[0] != QRES_NO_PLACE) {
            free_proof(window, banned);
            banned->places[0] = QRES_NO_PLACE;
            banned->places[1] = QRES_NO_PLACE;
            return 1;
        }
    }
    return 0;
}

/* Then the oldest slots go. Returns 0 if that is this one. */
static int find_place(struct qres_window *window,
                      const struct qres_slot *slot) {
    while (!qres_places_fit(window, 1, slot->size)) {
        if (drop_proof(window)) {
            continue;
        }
        if (window->count == 0 || is_before(window, held_list(window), slot)) {
            return 0;
        }
        remove_held(window, 0);
    }
    return 1;
}

static struct qres_held new_held(const struct qres_slot *slot) {
#ifdef QRES_WINDOW_LEAN
    struct qres_held held = {.marks = 0};

    qres_store64(held.ticket, slot->ticket);
#else
    struct qres_held held = {.round = slot->round,
                             .ticket = slot->ticket,
                             .author = slot->author,
                             .size = slot->size};

#endif
    memcpy(held.name, slot->name, sizeof held.name);
    return held;
}

/* Returns a qres_window_answer. */
static int insert_held(struct qres_window *window,
                       const struct qres_slot *slot) {
    struct qres_held *list = held_open(window);
    struct qres_held held;
    uint32_t index;

    if (!find_place(window, slot)) {
        return QRES_WINDOW_PASSED;
    }
    index = window->count;
    QRES_ASSERT(index < window->capacity);
    held = new_held(slot);
    held.place = qres_places_take(window, slot);
    while (index > 0 && is_before(window, &list[index - 1], slot)) {
        list[index] = list[index - 1];
        index--;
    }
    list[index] = held;
    window->count++;
    return QRES_WINDOW_NEW;
}

/* ---- evidence ----------------------------------------------------------- */

static uint32_t find_banned(const struct qres_window *window, uint64_t author) {
    uint32_t index = 0;

    while (index < window->banned_count &&
           held_bans(window)[index].author < author) {
        index++;
    }
    return index;
}

static int is_banned(const struct qres_window *window, uint64_t author) {
    uint32_t index = find_banned(window, author);

    return index < window->banned_count &&
           held_bans(window)[index].author == author;
}

static void insert_banned(struct qres_window *window, uint32_t index,
                          const struct qres_banned *banned) {
    struct qres_banned *list;

    QRES_ASSERT(index <= window->banned_count &&
                window->banned_count < QRES_BANNED_MAX);
    window->banned_count++;
    list = held_bans_open(window);
#ifdef QRES_WINDOW_LEAN /* its end stays where it is, else its begin */
    memmove(list, list + 1, index * sizeof *list);
#else
    memmove(list + index + 1, list + index,
            (window->banned_count - 1 - index) * sizeof *list);
#endif
    list[index] = *banned;
}

/* Its proof is the caller's to free. */
static struct qres_banned remove_banned(struct qres_window *window,
                                        uint32_t index) {
    struct qres_banned *list = held_bans_open(window);
    const struct qres_banned gone = list[index];

    QRES_ASSERT(index < window->banned_count);
    window->banned_count--;
#ifdef QRES_WINDOW_LEAN
    memmove(list + 1, list, index * sizeof *list);
#else
    memmove(list + index, list + index + 1,
            (window->banned_count - index) * sizeof *list);
#endif
    return gone;
}

/* Drops an author's slots, and more if the limit fell below the count. */
static void drop_author(struct qres_window *window, uint64_t author) {
    for (uint32_t i = window->count; i-- > 0;) {
        if (held_author(window, &held_list(window)[i]) == author) {
            remove_held(window, i);
        }
    }
    while (held_before(window, fringe_begin(window)) > old_limit(window)) {
        remove_held(window, 0);
    }
}

/* Makes room for two slots that are a proof, if that can be. */
static int find_proof_places(struct qres_window *window, size_t size) {
    while (!qres_places_fit(window, 2, size)) {
        if (!drop_proof(window)) {
            return 0;
        }
    }
    return 1;
}

static size_t larger(size_t first, size_t second) {
    return first > second ? first : second;
}

int qres_window_ban(struct qres_window *window, const struct qres_slot *first,
                    const struct qres_slot *second) {
    struct qres_banned found = {.author = first->author,
                                .end = first->end,
                                .places = {QRES_NO_PLACE, QRES_NO_PLACE}};
    struct qres_banned gone = found;
    uint32_t index = find_banned(window, found.author);

    if (is_banned(window, found.author)) {
        return QRES_WINDOW_BANNED;
    }
    if (second->author != found.author || first->round != second->round ||
        memcmp(first->name, second->name, QRES_SLOT_NAME) == 0 ||
        is_past(window, found.end) || index == QRES_BANNED_MAX) {
        return QRES_WINDOW_PASSED;
    }
    if (find_proof_places(window, larger(first->size, second->size))) {
        found.places[0] = qres_places_take(window, first);
        found.places[1] = qres_places_take(window, second);
    }
    if (window->banned_count == QRES_BANNED_MAX) {
        gone = remove_banned(window, QRES_BANNED_MAX - 1);
    }
    insert_banned(window, index, &found);
    free_proof(window, &gone);
    drop_author(window, found.author);
    while (!qres_places_fit(window, 0, 0)) {
        if (!drop_proof(window)) {
            remove_held(window, 0);
        }
    }
    return QRES_WINDOW_BAN;
}

/* ---- the door ----------------------------------------------------------- */

size_t qres_window_size(const struct qres_swarm_policy *policy) {
    size_t capacity = held_capacity(policy);

    return sizeof(struct qres_window) + capacity * sizeof(struct qres_held) +
           (capacity + 2 * QRES_BANNED_MAX) *
               QRES_SLOT_SIZE_MAX(policy->dimension) +
           HELD_BANS_ROOM;
}

size_t qres_window_pooled_size(const struct qres_swarm_policy *policy) {
    return sizeof(struct qres_window) +
           held_capacity(policy) * sizeof(struct qres_held) + HELD_BANS_ROOM;
}

void qres_window_pooled_init(struct qres_window *window,
                             const struct qres_slot_pool *pool,
                             const struct qres_swarm_policy *policy,
                             uint64_t round) {
    qres_window_init(window, policy, round);
    window->pool = pool;
    held_end_bans(window, qres_window_pooled_size(policy));
}

void qres_window_init(struct qres_window *window,
                      const struct qres_swarm_policy *policy, uint64_t round) {
    memset(window, 0, sizeof *window);
    window->policy = *policy;
    window->round = round;
    window->capacity = held_capacity(policy);
    window->slot_size = (uint32_t)QRES_SLOT_SIZE_MAX(policy->dimension);
    window->free_place = QRES_NO_PLACE;
    held_end_bans(window, qres_window_size(policy));
}

void qres_window_advance(struct qres_window *window, uint64_t round) {
    struct qres_held *list = held_open(window);
    uint32_t old;
    uint32_t to;

    if (round <= window->round) {
        return;
    }
    while (window->count > 0 && round - window->round > UINT16_MAX) {
        remove_held(window, window->count - 1); /* held_round() sees no more */
    }
    window->round = round;
    for (uint32_t i = window->banned_count; i-- > 0;) {
        if (is_past(window, held_bans(window)[i].end)) {
            const struct qres_banned gone = remove_banned(window, i);

            free_proof(window, &gone);
        }
    }
    old = held_before(window, fringe_begin(window));
    to = old;
    for (uint32_t i = old; i-- > 0;) {
        uint64_t own = held_round(window, &list[i]);

        if (!is_past(window, own) && old - to < old_limit(window) &&
            held_find_shard(window, to, old, held_author(window, &list[i]),
                            own) == old) {
            list[--to] = list[i];
        } else {
            qres_places_free(window, list[i].place);
        }
    }
    window->count -= to;
    memmove(list, list + to, window->count * sizeof *list);
    QRES_ASSERT(window->count <= window->capacity);
}

/* What can be told from author and round alone. */
static int foresee(const struct qres_window *window,
                   const struct qres_slot *slot) {
    uint32_t old;
    uint32_t other;

    if (slot->round > window->round && slot->round - window->round > 1) {
        return QRES_WINDOW_EARLY;
    }
    if (is_past(window, slot->round)) {
        return QRES_WINDOW_PASSED;
    }
    if (is_banned(window, slot->author)) {
        return QRES_WINDOW_BANNED;
    }
    if (slot->round >= fringe_begin(window)) {
        return QRES_WINDOW_NEW;
    }
    old = held_before(window, fringe_begin(window));
    other = held_find_shard(window, 0, old, slot->author, slot->round);
    return other < old &&
                   held_round(window, &held_list(window)[other]) > slot->round
               ? QRES_WINDOW_PASSED
               : QRES_WINDOW_NEW;
}

/* Index of the slot of the same author and round, or `count`. */
static uint32_t find_same(const struct qres_window *window,
                          const struct qres_slot *slot) {
    uint32_t end = held_before(window, slot->round + 1);
    uint32_t index =
        held_find(window, held_before(window, slot->round), end, slot->author);

    return index < end ? index : window->count;
}

int qres_window_wants(const struct qres_window *window,
                      const struct qres_slot *slot) {
    const struct qres_held *same = held_list(window);
    uint32_t index;

    if (foresee(window, slot) != QRES_WINDOW_NEW) {
        return 0;
    }
    index = find_same(window, slot);
    same += index;
    return index == window->count || held_size(window, same) != slot->size ||
           memcmp(qres_window_bytes(window, same->place), slot->bytes,
                  slot->size - QRES_SIGNATURE_SIZE) != 0;
}

/* The author said something else in this round. */
static int add_second(struct qres_window *window, uint32_t index,
                      const struct qres_slot *slot) {
    const struct qres_held *held = &held_list(window)[index];
    struct qres_slot first = *slot;
    int order = memcmp(held->name, slot->name, QRES_SLOT_NAME);
    int answer;

    if (order == 0) {
        return QRES_WINDOW_KNOWN;
    }
    /* Nothing may move while `first` lies in the window. */
    first.size = held_size(window, held);
    (void)find_proof_places(window, larger(first.size, slot->size));
    memcpy(first.name, held->name, QRES_SLOT_NAME);
    first.bytes = qres_window_bytes(window, held->place);
    answer = qres_window_ban(window, &first, slot);
    if (answer == QRES_WINDOW_PASSED && order > 0) {
        remove_held(window, index);
        answer = insert_held(window, slot);
    }
    return answer;
}

/*
 * Makes room for a slot: its author's older one goes, or the last of a full
 * round or of the full list of older rounds. Returns 0 if that is the slot.
 */
static int make_room(struct qres_window *window, const struct qres_slot *slot) {
    uint32_t from = held_before(window, slot->round);
    uint32_t to = held_before(window, slot->round + 1);
    uint32_t limit = 2u * window->policy.speakers;

    if (slot->round < fringe_begin(window)) {
        uint32_t other;

        from = 0;
        to = held_before(window, fringe_begin(window));
        other = held_find_shard(window, from, to, slot->author, slot->round);
        if (other < to) {
            remove_held(window, other);
            return 1;
        }
        limit = old_limit(window);
    }
    if (to - from < limit) {
        return 1;
    }
    if (is_before(window, &held_list(window)[from], slot)) {
        return 0;
    }
    remove_held(window, from);
    return 1;
}

int qres_window_add(struct qres_window *window, const struct qres_slot *slot) {
    int answer = foresee(window, slot);
    uint32_t same;

    if (answer != QRES_WINDOW_NEW) {
        return answer;
    }
    same = find_same(window, slot);
    if (same < window->count) {
        return add_second(window, same, slot);
    }
    if (!make_room(window, slot)) {
        return QRES_WINDOW_PASSED;
    }
    return insert_held(window, slot);
}
