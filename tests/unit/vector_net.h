/*
 * vector_net.h: eight members of a vector swarm on a simulated network.
 *
 * Tests: support of module swarm.
 */
#ifndef QRES_TESTS_VECTOR_NET_H
#define QRES_TESTS_VECTOR_NET_H

#define NET_MEMBERS   8
#define NET_DIMENSION 179
#define NET_WINDOW    600000
#include "made_net.h"

enum { ONE = 1 << 16, LOSS_30 = 77, STEPS_MAX = 256 };

/* What the members' applications have received. */
static struct {
    uint8_t digests[STEPS_MAX][QRES_BLAKE3_SIZE];
    unsigned results[STEPS_MAX];
    unsigned included[NET_NODES];
    unsigned converged[NET_NODES];
    unsigned signed_updates[NET_NODES];
    int is_training; /* members submit again as soon as they have a result */
} seen;

static inline int submit_ramp(struct small_net *net, unsigned index,
                              int32_t first, unsigned fraction,
                              uint16_t error) {
    static int32_t weights[QRES_LENGTH_MAX];
    uint32_t length = qres_policy_length(&net->policy);

    for (uint32_t i = 0; i < length; i++) {
        weights[i] = first + (int32_t)(i % 8) * 256;
    }
    return qres_averager_submit(net->members[index].averager, weights, length,
                                fraction, error);
}

static inline void submit(struct small_net *net, unsigned index,
                          int32_t first) {
    assert_int_equal(submit_ramp(net, index, first, 16, QRES_ERROR_UNKNOWN),
                     QRES_OK);
}

static inline void watch(struct small_net *net, unsigned index,
                         const struct qres_node_event *event) {
    const struct net_member *own = &net->members[index];
    const struct qres_global_model *model = &own->averager->model;

    (void)event;
    assert_false(net->effects.notes & QRES_NOTE_BAN);
    seen.signed_updates[index] += net->effects.store_size != 0;
    seen.converged[index] +=
        (own->averager_events & QRES_AVERAGER_CONVERGED) != 0;
    if ((own->averager_events & QRES_AVERAGER_INCLUDED) == 0) {
        return;
    }
    assert_true(model->step < STEPS_MAX);
    if (seen.results[model->step]++ == 0) {
        memcpy(seen.digests[model->step], model->digest, QRES_BLAKE3_SIZE);
    }
    assert_memory_equal(seen.digests[model->step], model->digest,
                        QRES_BLAKE3_SIZE);
    seen.included[index]++;
    if (seen.is_training) {
        submit(net, index, (int32_t)(index * 4096 + model->step * 512));
    }
}

static inline void start(struct small_net *net, unsigned index) {
    qres_averager_init(net->members[index].averager, &net->policy);
    net_start(net, index, net->members[index].stored_size);
}

static inline void run_steps(struct small_net *net, uint64_t steps) {
    net_run(net, net->now_us + steps * qres_policy_step_rounds(&net->policy) *
                                   net->policy.period_us);
}

/*
 * The first `running` members have joined, and none has submitted. `options`
 * are those that differ from the default.
 */
static inline struct small_net *open_swarm(uint32_t length, uint32_t options,
                                           unsigned running, uint64_t seed) {
    struct small_net *net = malloc(sizeof *net);

    assert_non_null(net);
    memset(&seen, 0, sizeof seen);
    assert_int_equal(net_init(net, seed, 1200), QRES_OK);
    net->policy.ripening = 4;
    assert_int_equal(qres_policy_set_vector(&net->policy, length), QRES_OK);
    net->policy.reserved ^= options;
    assert_int_equal(net_found(net), QRES_OK);
    net->watch = watch;
    for (unsigned i = 0; i < NET_NODES; i++) {
        net->members[i].averager = malloc(qres_averager_size(&net->policy));
        assert_non_null(net->members[i].averager);
        net->members[i].config.contacts[1] = net_address(i == 0 ? 2 : 0);
        net->members[i].config.contact_count = 2;
        if (i < running) {
            start(net, i);
        }
    }
    net_run(net, net_round_us(net, 3));
    return net;
}

static inline void close_swarm(struct small_net *net) {
    for (unsigned i = 0; i < NET_NODES; i++) {
        free(net->members[i].averager);
    }
    free(net);
}

static inline void submit_all(struct small_net *net, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        submit(net, i, ONE + (int32_t)i * 1024);
    }
}

#endif
