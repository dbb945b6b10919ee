/*
 * test_swarm_split.c: a calm swarm that splits into closed groups reconnects.
 *
 * Tests: unit of room swarm. Spec: spec/protocol.md 7.7.
 */
#define NET_MEMBERS 8

#include "made_net.h"

enum {
    LINK_OPEN = 2,
    CALM_LINKS = 3,
    GROUP = CALM_LINKS + 1,
    SEEDS = 8,
    /* The periodic link changes nearest to this round are weeks apart. */
    SETTLED_ROUND = 35
};

static void run_to(struct small_net *net, uint64_t round) {
    net_run(net, net_round_us(net, round) + net->policy.period_us * 3 / 4);
}

/* Eight nodes with one contact and rounds of a day. */
static struct small_net *settled_swarm(uint64_t seed) {
    struct small_net *net = malloc(sizeof *net);

    assert_non_null(net);
    assert_int_equal(net_init(net, seed, 1200), QRES_OK);
    net->policy.period_us = UINT64_C(86400000000);
    assert_int_equal(net_found(net), QRES_OK);
    for (unsigned i = 0; i < NET_NODES; i++) {
        net->members[i].config.contacts[0] = net_address(0);
        net_start(net, i, 0);
    }
    run_to(net, SETTLED_ROUND);
    assert_int_equal(net_equal(net), NET_NODES);
    return net;
}

/* Links each node to the three others of its half, and to no other node. */
static void split_in_halves(struct small_net *net) {
    for (unsigned i = 0; i < NET_NODES; i++) {
        for (unsigned k = 0; k < CALM_LINKS; k++) {
            net->members[i].node.links[k] = (struct qres_gossip_link){
                .peer = net_address(i / GROUP * GROUP + (i + k + 1) % GROUP),
                .state = LINK_OPEN,
                .heard_us = net->now_us,
                .due_us = net->now_us,
                .resend_us = UINT64_MAX};
        }
    }
}

static void reconnect_two_groups_of_four(void **state) {
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct small_net *net = settled_swarm(seed);

        split_in_halves(net);
        for (uint64_t later = 4; later < 10; later++) {
            run_to(net, SETTLED_ROUND + later);
            assert_int_equal(net_equal(net), NET_NODES);
        }
        free(net);
    }
}

/* Each new link costs a handshake. */
static void keep_links_if_few_nodes_are_offline(void **state) {
    struct small_net *net = settled_swarm(1);

    (void)state;
    net->members[NET_NODES - 1].is_off = 1;
    for (uint64_t later = 1; later < 10; later++) {
        run_to(net, SETTLED_ROUND + later);
        for (unsigned i = 0; i < NET_NODES - 1; i++) {
            for (unsigned k = 0; k < CALM_LINKS; k++) {
                assert_true(net->members[i].node.links[k].guest_us <
                            net_round_us(net, SETTLED_ROUND));
            }
        }
    }
    free(net);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reconnect_two_groups_of_four),
        cmocka_unit_test(keep_links_if_few_nodes_are_offline),
    };

    return cmocka_run_group_tests_name("swarm_split", tests, NULL, NULL);
}
