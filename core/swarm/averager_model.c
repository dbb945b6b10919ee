/*
 * averager_model.c: the global model of a vector swarm, and a node's own view.
 *
 * Module: swarm. Spec: spec/vector.md 4 and 6.
 */
#include "averager_memory.h"
#include "held.h"
#include "merge.h"

#include <string.h>

#define HARMFUL_FACTOR (QRES_UNCLIPPED / 2) /* below: twice the median offset */

/* The complete vectors in a window, read at one common scale. */
struct vectors {
    const struct qres_window *window;
    uint16_t *indexes; /* [count][shards], into the window's list */
    uint32_t shards;
    uint32_t count;
    unsigned scale;
};

static uint32_t index_of(const struct vectors *vectors, size_t member,
                         size_t shard) {
    return vectors->indexes[member * vectors->shards + shard];
}

static const struct qres_held *first_of(const struct vectors *vectors,
                                        size_t member) {
    return &held_list(vectors->window)[index_of(vectors, member, 0)];
}

static uint64_t step_of(const struct qres_window *window,
                        const struct qres_held *held) {
    return held_round(window, held) / qres_policy_step_rounds(&window->policy);
}

static int32_t read_value(const void *context, size_t member, size_t index) {
    const struct vectors *vectors = context;
    size_t dimension = vectors->window->policy.dimension;
    const uint8_t *bytes = held_bytes(
        vectors->window, index_of(vectors, member, index / dimension));
    int64_t value = qres_slot_value(bytes, index % dimension);
    unsigned scale = qres_slot_scale(bytes);

    if (scale > vectors->scale) {
        return (int32_t)(value / ((int64_t)1 << (scale - vectors->scale)));
    }
    value *= (int64_t)1 << (vectors->scale - scale);
    return value > INT32_MAX    ? INT32_MAX
           : value < -INT32_MAX ? -INT32_MAX
                                : (int32_t)value;
}

/* ---- selection ---------------------------------------------------------- */

/*
 * Finds all shards of the vector that ends with the slot at `last`. Returns 0
 * if one is missing, their scales differ or they exceed the norm together.
 */
static int find_shards(const struct qres_window *window, uint32_t last,
                       uint16_t *indexes) {
    const struct qres_swarm_policy *policy = &window->policy;
    const struct qres_held *held = &held_list(window)[last];
    uint64_t first = step_of(window, held) * qres_policy_step_rounds(policy);
    unsigned scale = qres_slot_scale(held_bytes(window, last));
    uint64_t norm = qres_policy_norm(policy, scale);
    uint64_t room = norm * norm;

    for (uint32_t shard = 0; shard < qres_policy_shards(policy); shard++) {
        uint32_t end = held_before(window, first + shard + 1);
        uint32_t index = held_find(window, held_before(window, first + shard),
                                   end, held_author(window, held));

        if (index == end ||
            qres_slot_scale(held_bytes(window, index)) != scale) {
            return 0;
        }
        for (size_t i = 0; i < policy->dimension; i++) {
            uint64_t size =
                qres_abs64(qres_slot_value(held_bytes(window, index), i));

            if (size * size > room) {
                return 0;
            }
            room -= size * size;
        }
        indexes[shard] = (uint16_t)index;
    }
    return 1;
}

/*
 * Selects the contributors from the authors of a state. Returns 0 while the
 * newest step is not final, and once its oldest inputs may have expired.
 */
static int select_vectors(const struct qres_state *state,
                          struct vectors *vectors) {
    const struct qres_window *window = vectors->window;
    const struct qres_held *list = held_list(window);
    uint64_t rounds = qres_policy_step_rounds(&window->policy);
    uint64_t steps = window->policy.history / (2 * rounds);
    uint64_t newest = step_of(window, &list[state->work.chosen[0]]);
    uint64_t oldest = newest < steps ? 0 : newest - steps + 1;

    if (state->round + 1 < (newest + 1) * rounds ||
        oldest * rounds + window->policy.history <= state->round) {
        return 0;
    }
    for (unsigned i = 0; i < state->authors; i++) {
        uint32_t last = state->work.chosen[i];

        vectors->count +=
            step_of(window, &list[last]) >= oldest &&
            find_shards(window, last,
                        vectors->indexes +
                            (size_t)vectors->count * vectors->shards);
    }
    return 1;
}

/* Whether the selected updates differ from those of the current model. */
static int are_new(struct qres_averager *averager,
                   const struct vectors *vectors, struct qres_blake3 *hash) {
    uint8_t found[sizeof averager->members_hash];

    qres_blake3_init(hash);
    qres_blake3_push(hash, "qres/1/vector-updates", 21);
    for (size_t i = 0; i < (size_t)vectors->count * vectors->shards; i++) {
        qres_blake3_push(hash,
                         held_list(vectors->window)[vectors->indexes[i]].name,
                         QRES_SLOT_NAME);
    }
    qres_blake3_pull(hash, 0, found, sizeof found);
    if (memcmp(found, averager->members_hash, sizeof found) == 0) {
        return 0;
    }
    memcpy(averager->members_hash, found, sizeof found);
    return 1;
}

/* ---- aggregation -------------------------------------------------------- */

/* The plain mean must clamp nothing; a robust rule must ignore a minority. */
static unsigned common_scale(const struct vectors *vectors, int32_t *column) {
    int is_plain = qres_policy_rule(&vectors->window->policy) == QRES_RULE_MEAN;

    for (size_t i = 0; i < vectors->count; i++) {
        column[i] = (int32_t)qres_slot_scale(
            held_bytes(vectors->window, index_of(vectors, i, 0)));
    }
    qres_merge_sort(column, vectors->count);
    return (unsigned)column[is_plain ? 0 : (vectors->count - 1) / 2];
}

static uint16_t merge_errors(const struct vectors *vectors, int32_t *column) {
    for (size_t i = 0; i < vectors->count; i++) {
        column[i] = held_error(vectors->window, index_of(vectors, i, 0));
    }
    return (uint16_t)qres_merge_trimmed(column, vectors->count);
}

/* Returns the weights of the contributors, set to their freshness. */
static uint16_t *weigh_freshness(struct qres_averager *averager) {
    const struct qres_contributor *all = qres_averager_contributors(averager);
    uint16_t *weights = averager_member_weights(averager);
    size_t count = averager->model.members;

    for (size_t i = 0; i < count; i++) {
        weights[i] = qres_aggregate_freshness(all[i].step, all[count / 2].step);
    }
    return weights;
}

static struct qres_updates open_updates(const struct vectors *vectors,
                                        struct qres_aggregate_work *work) {
    return (struct qres_updates){
        .value = read_value,
        .context = vectors,
        .count = vectors->count,
        .length = qres_policy_length(&vectors->window->policy),
        .work = work};
}

static void aggregate(struct qres_averager *averager,
                      const struct vectors *vectors,
                      struct qres_aggregate_work *work) {
    const struct qres_swarm_policy *policy = &averager->policy;
    struct qres_updates updates = open_updates(vectors, work);

    if ((policy->reserved & QRES_POLICY_FRESHNESS) != 0) {
        updates.weights = weigh_freshness(averager);
    }
    qres_aggregate(&updates, qres_policy_rule(policy),
                   averager_model(averager));
    qres_aggregate_factors(&updates, averager_model(averager), work->factors);
    for (size_t i = 0; i < vectors->count; i++) {
        averager_contributors(averager)[i].factor = work->factors[i];
    }
}

static void make_digest(struct qres_averager *averager,
                        struct qres_blake3 *hash) {
    uint8_t bytes[11];

    qres_store64(bytes, averager->model.step);
    qres_store16(bytes + 8, averager->model.members);
    bytes[10] = averager->model.fraction;
    qres_blake3_init(hash);
    qres_blake3_push(hash, "qres/1/vector-model", 19);
    qres_blake3_push(hash, bytes, sizeof bytes);
    qres_blake3_push(hash, averager->members_hash,
                     sizeof averager->members_hash);
    for (size_t i = 0; i < qres_policy_length(&averager->policy); i++) {
        qres_store32(bytes, (uint32_t)averager_model(averager)[i]);
        qres_blake3_push(hash, bytes, 4);
    }
    qres_blake3_pull(hash, 0, averager->model.digest, QRES_BLAKE3_SIZE);
}

static struct vectors open_vectors(struct qres_averager *averager,
                                   const struct qres_window *window) {
    return (struct vectors){.window = window,
                            .indexes = averager_indexes(averager),
                            .shards = qres_policy_shards(&window->policy)};
}

int qres_averager_compute(struct qres_averager *averager,
                          const struct qres_node_parts *parts, uint64_t round) {
    struct vectors vectors = open_vectors(averager, parts->window);
    struct qres_state *state = &parts->work->state;
    struct qres_global_model *model = &averager->model;

    if (!qres_window_state(parts->window, round, state) ||
        memcmp(state->digest, averager->state_digest,
               sizeof averager->state_digest) != 0 ||
        !select_vectors(state, &vectors) ||
        vectors.count < QRES_STATE_AUTHORS_MIN ||
        !are_new(averager, &vectors, &state->work.hash)) {
        return 0;
    }
    for (size_t i = 0; i < vectors.count; i++) {
        averager_contributors(averager)[i] = (struct qres_contributor){
            .author = held_author(parts->window, first_of(&vectors, i)),
            .step = step_of(parts->window, first_of(&vectors, i))};
    }
    vectors.scale = common_scale(&vectors, state->work.column);
    model->members = (uint16_t)vectors.count;
    model->fraction = (uint8_t)(16 + vectors.scale);
    model->error = merge_errors(&vectors, state->work.column);
    averager_describe_model(averager);
    aggregate(averager, &vectors, merge_work(state));
    make_digest(averager, &state->work.hash);
    return 1;
}

/* ---- the local view ----------------------------------------------------- */

/* Each vector is rated once, when the node first sees it in a model. */
static void rate(struct qres_averager *averager, uint64_t own,
                 struct qres_reputation *reputation) {
    const struct qres_contributor *all = qres_averager_contributors(averager);

    (void)qres_reputation_advance(reputation, averager->model.round /
                                                  averager->policy.history);
    for (size_t i = 0; i < averager->model.members; i++) {
        if (all[i].author != own && all[i].step >= averager->rated_step) {
            qres_reputation_note(reputation, all[i].author,
                                 all[i].factor < HARMFUL_FACTOR
                                     ? QRES_VERDICT_HARM
                                     : QRES_VERDICT_GOOD);
        }
    }
    averager->rated_step = averager->model.step + 1;
}

void qres_averager_view(struct qres_averager *averager,
                        const struct qres_node_parts *parts,
                        struct qres_reputation *reputation, int32_t *view) {
    const struct qres_contributor *all = qres_averager_contributors(averager);
    struct vectors vectors = open_vectors(averager, parts->window);
    uint64_t own = parts->config->certificate.serial;
    struct qres_aggregate_work *work = merge_work(&parts->work->state);
    uint16_t *weights = weigh_freshness(averager);
    struct qres_updates updates;

    QRES_ASSERT(averager->model.members >= QRES_STATE_AUTHORS_MIN);
    vectors.count = averager->model.members;
    vectors.scale = averager->model.fraction - 16u;
    rate(averager, own, reputation);
    updates = open_updates(&vectors, work);
    updates.weights = weights;
    for (size_t i = 0; i < vectors.count; i++) {
        weights[i] = merge_weigh(reputation, own, all[i].author, weights[i]);
        work->factors[i] = all[i].factor;
    }
    memcpy(view, qres_averager_weights(averager),
           updates.length * sizeof *view);
    qres_aggregate_move(&updates, work->factors, view);
}
