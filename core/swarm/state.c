/*
 * state.c: the model that a set of slots means.
 *
 * Room: swarm. Spec: spec/protocol.md 6.
 *
 * window -> newest ripe slot of each author -> without those accused by more
 * than half -> the policy's rule (merge.c, aggregate.c) -> weights, digest
 *
 * The state of a vector swarm has a digest but no weights: averager_model.c.
 */
#include "qres/window.h"

#include "held.h"
#include "merge.h"

#include <string.h>

/* What the tail of a slot holds (4.1), from its beginning. */
enum { TAIL_DIGEST = 1, TAIL_ACCUSED = 11 };

static const uint8_t *tail_of(const struct qres_window *window,
                              uint32_t index) {
    const uint8_t *bytes = held_bytes(window, index);

    return bytes + qres_slot_tail(bytes, window->policy.dimension);
}

/* Where an author stands among the chosen, or `count`. */
static unsigned find_chosen(const struct qres_window *window,
                            const uint16_t *chosen, unsigned count,
                            uint64_t author) {
    unsigned i = 0;

    QRES_ASSERT(count <= QRES_AUTHORS_MAX);
    while (i < count &&
           held_author(window, &held_list(window)[chosen[i]]) != author) {
        i++;
    }
    return i;
}

/* The newest ripe slot of each author, the first M of them. */
static unsigned choose(const struct qres_window *window, uint64_t round,
                       uint16_t *chosen) {
    const struct qres_swarm_policy *policy = &window->policy;
    const struct qres_held *list = held_list(window);
    unsigned count = 0;
    uint32_t i = round < policy->ripening
                     ? 0
                     : held_before(window, round - policy->ripening + 1);

    while (i-- > 0 && count < policy->authors &&
           held_round(window, &list[i]) + policy->history > round) {
        uint64_t author = held_author(window, &list[i]);

        if (find_chosen(window, chosen, count, author) == count) {
            chosen[count++] = (uint16_t)i;
        }
    }
    return count;
}

/* Leaves out whom more than half accuse. Returns how many are left. */
static unsigned drop_accused(const struct qres_window *window, uint16_t *chosen,
                             unsigned count) {
    uint8_t votes[QRES_AUTHORS_MAX] = {0};
    unsigned left = 0;

    for (unsigned i = 0; i < count; i++) {
        const uint8_t *tail = tail_of(window, chosen[i]);
        unsigned accused = qres_slot_accused(held_bytes(window, chosen[i]));

        for (size_t k = 0; k < accused; k++) {
            uint64_t author = qres_load64(tail + TAIL_ACCUSED + 8 * k);
            unsigned at = find_chosen(window, chosen, count, author);

            if (at < count) {
                votes[at]++;
            }
        }
    }
    for (unsigned i = 0; i < count; i++) {
        if (2u * votes[i] <= count) {
            chosen[left++] = chosen[i];
        }
    }
    QRES_ASSERT(left <= count);
    return left;
}

/* The chosen slots of a state, the newest first, as input of an aggregation. */
struct chosen {
    const struct qres_window *window;
    const struct qres_state *state;
    const struct qres_reputation *reputation; /* NULL: not weighted by it */
    uint64_t own;
};

static int32_t chosen_value(const void *context, size_t member, size_t index) {
    const struct chosen *chosen = context;

    return qres_slot_value(
        held_bytes(chosen->window, chosen->state->work.chosen[member]), index);
}

static uint16_t chosen_weight(const void *context, size_t member) {
    const struct chosen *chosen = context;
    const struct qres_window *window = chosen->window;
    const uint16_t *indexes = chosen->state->work.chosen;
    const struct qres_held *held = &held_list(window)[indexes[member]];
    const struct qres_held *median =
        &held_list(window)[indexes[chosen->state->authors / 2]];
    uint16_t freshness = qres_aggregate_freshness(held_round(window, held),
                                                  held_round(window, median));

    return chosen->reputation == NULL
               ? freshness
               : merge_weigh(chosen->reputation, chosen->own,
                             held_author(window, held), freshness);
}

static struct qres_updates open_updates(const struct chosen *chosen,
                                        struct qres_state *state) {
    return (struct qres_updates){.value = chosen_value,
                                 .context = chosen,
                                 .count = state->authors,
                                 .length = state->dimension,
                                 .work = merge_work(state),
                                 .weight = chosen_weight};
}

static void apply_rule(const struct qres_window *window,
                       struct qres_state *state) {
    const struct chosen chosen = {.window = window, .state = state};
    struct qres_updates updates = open_updates(&chosen, state);

    if ((window->policy.reserved & QRES_POLICY_FRESHNESS) == 0) {
        updates.weight = NULL;
    }
    qres_aggregate(&updates, qres_policy_rule(&window->policy), state->values);
}

void qres_state_view(struct qres_state *state, const struct qres_window *window,
                     const struct qres_reputation *reputation, uint64_t own,
                     int32_t *view) {
    const struct chosen chosen = {window, state, reputation, own};
    const struct qres_updates updates = open_updates(&chosen, state);

    QRES_ASSERT(state->authors >= QRES_STATE_AUTHORS_MIN &&
                qres_policy_length(&window->policy) == 0);
    memcpy(view, state->values, state->dimension * sizeof *view);
    qres_aggregate_factors(&updates, view, updates.work->factors);
    qres_aggregate_move(&updates, updates.work->factors, view);
}

static void merge(const struct qres_window *window, struct qres_state *state) {
    int is_trimmed = qres_policy_rule(&window->policy) == QRES_RULE_TRIMMED;
    int32_t *column = state->work.column;
    size_t count = state->authors;

    QRES_ASSERT(count >= QRES_STATE_AUTHORS_MIN && count <= QRES_AUTHORS_MAX);
    if (!is_trimmed) {
        apply_rule(window, state);
    }
    for (size_t j = 0; j < state->dimension; j++) {
        for (size_t i = 0; i < count; i++) {
            column[i] =
                qres_slot_value(held_bytes(window, state->work.chosen[i]), j);
        }
        if (is_trimmed) {
            state->values[j] = qres_merge_trimmed(column, count);
        } else {
            qres_merge_sort(column, count);
        }
        state->variance[j] =
            qres_merge_variance(column, count, state->values[j]);
    }
    for (size_t i = 0; i < count; i++) {
        column[i] = held_error(window, state->work.chosen[i]);
    }
    state->error = (uint16_t)qres_merge_trimmed(column, count);
}

static void push_number(struct qres_blake3 *hash, uint64_t number,
                        size_t size) {
    uint8_t bytes[8];

    qres_store64(bytes, number);
    qres_blake3_push(hash, bytes, size);
}

/* The newest final slot of each author and shard, in the window's order. */
static void push_shards(const struct qres_window *window, uint64_t round,
                        struct qres_blake3 *hash) {
    const struct qres_swarm_policy *policy = &window->policy;
    const struct qres_held *list = held_list(window);
    uint32_t end = round < policy->ripening
                       ? 0
                       : held_before(window, round - policy->ripening + 1);

    for (uint32_t i = end; i-- > 0;) {
        uint64_t own = held_round(window, &list[i]);

        if (own + policy->history > round &&
            held_find_shard(window, i + 1, end, held_author(window, &list[i]),
                            own) == end) {
            qres_blake3_push(hash, list[i].name, QRES_SLOT_NAME);
        }
    }
}

static void make_digest(const struct qres_window *window,
                        struct qres_state *state) {
    struct qres_blake3 *hash = &state->work.hash;
    const struct qres_banned *banned = held_bans(window);
    uint32_t banned_count = 0;

    for (uint32_t i = 0; i < window->banned_count; i++) {
        banned_count += banned[i].end + window->policy.history > state->round;
    }
    qres_blake3_init(hash);
    qres_blake3_push(hash, "qres/1/state", 12);
    push_number(hash, state->round, 8);
    push_number(hash, state->authors, 2);
    push_number(hash, banned_count, 2);
    for (size_t i = 0; i < state->dimension; i++) {
        push_number(hash, (uint32_t)state->values[i], 4);
    }
    for (unsigned i = 0; i < state->authors; i++) {
        qres_blake3_push(hash, held_list(window)[state->work.chosen[i]].name,
                         QRES_SLOT_NAME);
    }
    if (qres_policy_length(&window->policy) != 0) {
        push_shards(window, state->round, hash);
    }
    for (uint32_t i = 0; i < window->banned_count; i++) {
        if (banned[i].end + window->policy.history > state->round) {
            push_number(hash, banned[i].author, 8);
        }
    }
    qres_blake3_pull(hash, 0, state->digest, sizeof state->digest);
}

int qres_window_state(const struct qres_window *window, uint64_t round,
                      struct qres_state *state) {
    unsigned count;

    memset(state->values, 0, sizeof state->values);
    memset(state->variance, 0, sizeof state->variance);
    state->round = round;
    state->dimension = window->policy.dimension;
    state->error = 0;
    count = choose(window, round, state->work.chosen);
    state->authors = (uint16_t)drop_accused(window, state->work.chosen, count);
    state->dropped = (uint16_t)(count - state->authors);
    if (qres_policy_length(&window->policy) != 0) {
        state->error = UINT16_MAX;
    } else if (state->authors >= QRES_STATE_AUTHORS_MIN) {
        merge(window, state);
    }
    make_digest(window, state);
    return state->authors >= QRES_STATE_AUTHORS_MIN;
}

/* The age that a slot shows its digest with; 0 without one is no digest. */
static int shows(const struct qres_window *window, uint32_t index,
                 uint64_t round) {
    const struct qres_held *held = &held_list(window)[index];

    return (held_bytes(window, index)[1] & QRES_SLOT_HAS_DIGEST) != 0 &&
           held_round(window, held) - tail_of(window, index)[0] == round;
}

uint32_t qres_window_witnesses(const struct qres_window *window, uint64_t round,
                               const uint8_t digest[8], uint32_t *shown) {
    uint32_t agree = 0;

    *shown = 0;
    for (uint32_t i = held_before(window, round); i < window->count; i++) {
        uint64_t author = held_author(window, &held_list(window)[i]);

        if (shows(window, i, round) &&
            held_find(window, i + 1, window->count, author) == window->count) {
            ++*shown;
            agree += memcmp(tail_of(window, i) + TAIL_DIGEST, digest, 8) == 0;
        }
    }
    return agree;
}
