/*
 * conform_vector.c: conformance of aggregation rules and vector swarms.
 *
 * Tests: conformance of module swarm. Spec: spec/protocol.md 6.2,
 * spec/vector.md.
 */
#include "conform.h"
#include "scratch.h"
#include "small_net.h"

enum { MEMBER_COUNT = 12, ROW_LENGTH = 10, LENGTH = 40, AVERAGER_SIZE = 1024 };

struct memory {
    struct small_net net;
    uint64_t averagers[NET_NODES][AVERAGER_SIZE / 8];
    struct qres_reputation reputation;
    int32_t rows[MEMBER_COUNT][ROW_LENGTH];
    int32_t values[LENGTH];
    uint16_t weights[MEMBER_COUNT];
    struct qres_aggregate_work work;
    struct conform *conform;
};

static struct memory *const memory = (void *)conform_scratch;

static void fold_values(struct conform *c, const int32_t *values,
                        size_t count) {
    for (size_t i = 0; i < count; i++) {
        conform_i32(c, values[i]);
    }
}

static void fold_rules(struct conform *c) {
    struct qres_updates updates = {
        .context = memory->rows, .length = ROW_LENGTH, .work = &memory->work};

    conform_section(c, "aggregate");
    for (unsigned turn = 0; turn < 72; turn++) {
        updates.count = 1 + turn / 6;
        updates.weights = turn % 2 != 0 ? memory->weights : NULL;
        for (size_t i = 0; i < updates.count; i++) {
            memory->weights[i] =
                qres_aggregate_freshness(conform_random(c) % 12, 10);
            for (size_t j = 0; j < ROW_LENGTH; j++) {
                memory->rows[i][j] = qres_int32((uint32_t)conform_wild(c));
            }
        }
        qres_aggregate(&updates, (enum qres_rule)(turn % 3), memory->values);
        fold_values(c, memory->values, ROW_LENGTH);
    }
}

static void start_all(struct conform *c, struct small_net *net) {
    conform_i32(c, net_found(net));
    for (unsigned i = 0; i < NET_NODES; i++) {
        if (qres_policy_length(&net->policy) != 0) {
            net->members[i].averager = (void *)memory->averagers[i];
            qres_averager_init(net->members[i].averager, &net->policy);
        }
        net_start(net, i, 0);
    }
}

static void fold_built_in(struct conform *c, struct small_net *net) {
    const struct net_member *own = &net->members[0];
    struct qres_state *state = &net->work.state;

    conform_section(c, "aggregate.state");
    conform_i32(c, net_init(net, 3, 1200));
    net->policy.reserved = QRES_POLICY_CLIPPED | QRES_POLICY_FRESHNESS;
    start_all(c, net);
    net_run(net, net_round_us(net, 6));
    if (qres_node_state(&own->node, &own->parts, state)) {
        conform_bytes(c, state->digest, sizeof state->digest);
        qres_state_view(state, own->parts.window, &memory->reputation, 100,
                        memory->values);
        fold_values(c, memory->values, state->dimension);
    }
}

/* Member 5 submits outliers, and the others weights of several scales. */
static void submit(struct conform *c, struct small_net *net, unsigned index) {
    for (size_t i = 0; i < LENGTH; i++) {
        memory->values[i] = (int32_t)(conform_random(c) % 100000) - 50000;
    }
    conform_i32(c, qres_averager_submit(net->members[index].averager,
                                        memory->values, LENGTH,
                                        index == 5 ? 10 : 22 + index,
                                        (uint16_t)(conform_random(c) % 1000)));
}

static void watch(struct small_net *net, unsigned index,
                  const struct qres_node_event *event) {
    struct net_member *own = &net->members[index];
    struct conform *c = memory->conform;

    (void)event;
    if ((own->averager_events & QRES_AVERAGER_INCLUDED) == 0) {
        return;
    }
    conform_u32(c, own->averager_events);
    conform_bytes(c, own->averager->model.digest, QRES_BLAKE3_SIZE);
    conform_u32(c, qres_averager_contributors(own->averager)[0].factor);
    fold_values(c, qres_averager_weights(own->averager), LENGTH);
    qres_averager_view(own->averager, &own->parts, &memory->reputation,
                       memory->values);
    fold_values(c, memory->values, LENGTH);
    submit(c, net, index);
}

static void fold_training(struct conform *c, struct small_net *net) {
    conform_section(c, "vector");
    conform_i32(c, net_init(net, 4, 100));
    conform_i32(c, qres_policy_set_vector(&net->policy, LENGTH));
    conform_u32(c, qres_averager_size(&net->policy) <= AVERAGER_SIZE);
    net->policy.reserved |= QRES_POLICY_SHORT_STORMS;
    net->loss = 25;
    net->watch = watch;
    start_all(c, net);
    net->members[2].averager->is_storm = 1;
    for (unsigned i = 0; i < NET_NODES; i++) {
        submit(c, net, i);
    }
    net_run(net, net_round_us(net, 17));
    conform_u64(c, net->members[0].averager->model.step);
}

static void fold_saved(struct conform *c, struct small_net *net) {
    struct qres_averager *averager = net->members[0].averager;
    uint8_t *bytes = (uint8_t *)net->queue; /* the swarm has stopped */
    size_t size = qres_averager_save(averager, bytes);

    conform_section(c, "vector.saved");
    conform_bytes(c, bytes, size);
    qres_averager_init(averager, &net->policy);
    conform_i32(c, qres_averager_restore(averager, bytes, size));
    conform_u64(c, averager->model.round);
    fold_values(c, qres_averager_weights(averager), LENGTH);
}

void conform_vector(struct conform *c) {
    _Static_assert(sizeof *memory <= SCRATCH_SIZE, "the swarm fits");
    memset(memory, 0, sizeof *memory);
    memory->conform = c;
    fold_rules(c);
    fold_built_in(c, &memory->net);
    fold_training(c, &memory->net);
    fold_saved(c, &memory->net);
}
