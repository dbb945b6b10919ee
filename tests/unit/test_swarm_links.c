/*
 * test_swarm_links.c: a member keeps its links, and trusts what comes late.
 *
 * Tests: unit of room swarm. Spec: spec/protocol.md 8, 9.
 */
#include "internal/node_replay.h"
#include "made_net.h"

enum {
    LINK_FREE = 0,
    LINK_ASKED = 1,
    LINK_OPEN = 2,
    FRAME_SLOT = 3,
    FRAME_CERTIFICATE = 4,
    FRAME_HELLO = 7,
    FRAME_BYE = 8,
    FRAME_NEED = 17,
    LATE = 4
};

/* Links of a member to peers first..last. */
static unsigned count_links(const struct small_net *net, unsigned member,
                            unsigned first, unsigned last) {
    unsigned count = 0;

    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        const struct qres_gossip_link *link =
            &net->members[member].node.links[i];
        unsigned peer = qres_load16(link->peer.bytes + 16) - 1u;

        count += link->state == LINK_OPEN && peer >= first && peer <= last;
    }
    return count;
}

/*
 * A hundred strangers without links ask for one: a member takes two in and
 * keeps the rest of its links. Later ones get their turn.
 */
static void keep_links_among_newcomers(void **state) {
    static const uint8_t hello[] = {64, 0, 0, FRAME_HELLO, 1};
    struct small_net *net = made_net(2);
    unsigned links;

    (void)state;
    for (unsigned i = 0; i < NET_NODES; i++) {
        net_start(net, i, 0);
    }
    net_run(net, net_round_us(net, 8));
    links = count_links(net, 0, 1, NET_NODES - 1);
    assert_true(links >= 4);
    for (unsigned i = 0; i < 100; i++) {
        made_say(net, 0, 100 + i, hello, sizeof hello);
    }
    assert_true(count_links(net, 0, 1, NET_NODES - 1) >= links - 2);
    assert_int_equal(count_links(net, 0, 100, 199), 2);
    net->now_us += 2 * net->policy.period_us;
    made_say(net, 0, 200, hello, sizeof hello);
    assert_int_equal(count_links(net, 0, 200, 200), 1);
    assert_int_equal(count_links(net, 0, 100, 199), 1);
    free(net);
}

/* Tells a member all that another one holds of a round. */
static void tell_round(struct small_net *net, unsigned to, unsigned from,
                       uint64_t round) {
    struct qres_window *window = net->members[from].parts.window;
    uint8_t bytes[4 + QRES_SLOT_SIZE_MAX(8)] = {64, 0, 0, FRAME_SLOT};
    uint32_t count;
    uint32_t first = qres_window_find(window, round, &count);

    for (uint32_t i = first; i < first + count; i++) {
        const struct qres_held *held = qres_window_held(window, i);

        memcpy(bytes + 4, qres_window_bytes(window, held->place), held->size);
        made_say(net, to, from, bytes, 4u + held->size);
    }
}

/*
 * Where each slot takes 4 rounds to arrive, the witnesses of a state are as
 * old; a newcomer must know its own states of those rounds.
 */
static void believe_late_witnesses(void **state) {
    struct small_net *net = made_net(LATE + 1);
    struct net_member *own = &net->members[5];

    (void)state;
    own->config.certificate.roles = QRES_ROLE_GATEWAY; /* it only listens */
    for (unsigned i = 0; i < NET_NODES; i++) {
        net_start(net, i, 0);
    }
    own->is_off = 1; /* it hears what this test tells it */
    for (uint64_t round = LATE; round < 30; round++) {
        net_run(net, net_round_us(net, round) + 1000000);
        tell_round(net, 5, 0, round - LATE);
    }
    assert_int_equal(own->node.join.state, QRES_JOIN_SYNCED);
    free(net);
}

/* Time goes on for one member; 1 once a datagram of its begins like this. */
static int says(struct small_net *net, unsigned member, const uint8_t *begin,
                size_t size) {
    struct qres_node_event tick = {.kind = QRES_EVENT_TICK};
    int said = 0;

    net->now_us = net->members[member].timer_us;
    net_step(net, member, &tick);
    for (uint32_t i = 0; i < net->effects.send_count; i++) {
        const struct qres_send *send = &net->effects.sends[i];

        for (size_t k = 3; k + size <= send->size; k++) {
            said |= memcmp(send->bytes + k, begin, size) == 0;
        }
    }
    return said;
}

/*
 * Liars that show another window for ever would be company enough for a member
 * that they surround. It lets them go, and asks others as a newcomer does.
 */
static void leave_those_who_never_agree(void **state) {
    static const uint8_t urgent[] = {FRAME_HELLO, 1};
    struct small_net *net = made_net(2);
    struct net_member *own = &net->members[0];
    uint64_t end;
    int asked = 0;

    (void)state;
    for (unsigned i = 0; i < NET_NODES; i++) {
        net_start(net, i, 0);
    }
    net_run(net, net_round_us(net, 8));
    end = net->now_us + net->policy.period_us;
    while (!asked && own->timer_us < end) {
        for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
            own->node.links[i].stubborn = 8;
        }
        asked = says(net, 0, urgent, sizeof urgent);
    }
    assert_true(asked);
    free(net);
}

/*
 * Numbers count what is sent: one given to nothing would be a loss to the
 * peer. So does the wish for no more pushes: it waits for a datagram.
 */
static void number_what_is_sent(void **state) {
    struct small_net *net = made_net(2);
    struct qres_node *node = &net->members[0].node;
    uint64_t end;

    (void)state;
    for (unsigned i = 0; i < NET_NODES; i++) {
        net->members[i].config.policy.period_us = UINT64_C(3600000000);
        net_start(net, i, 0); /* calm: what is pushed carries no digest */
    }
    end = net->now_us + UINT64_C(36000000000);
    while (net->members[0].timer_us < end) {
        struct qres_node_event tick = {.kind = QRES_EVENT_TICK};
        struct qres_gossip_link *link = &node->links[1];
        uint8_t sent;

        net_run(net, net->members[0].timer_us);
        link->prune = 1;
        link->flags |= 8; /* news that is none */
        link->due_us = net->now_us;
        sent = link->sent;
        net_step(net, 0, &tick);
        if (net->effects.send_count == 0) {
            assert_int_equal(link->sent, sent);
            assert_int_equal(link->prune, 1);
        }
    }
    free(net);
}

/* A peer skips numbers, as if 15 of 16 datagrams got lost: on its own link. */
static void doubt_one_lossy_link(void **state) {
    static const uint8_t bye[] = {64, 0, 0, FRAME_BYE};
    static const uint8_t hello[] = {64, 0, 0, FRAME_HELLO, 0};
    struct small_net *net = made_net(2);
    uint8_t need[3 + 1 + 8] = {64, 0, 0, FRAME_NEED};
    const struct qres_gossip_link *links = net->members[0].node.links;
    struct qres_address stranger = net_address(100);
    unsigned feigned = 0;

    (void)state;
    for (unsigned i = 0; i < NET_NODES; i++) {
        net_start(net, i, 0);
    }
    net_run(net, net_round_us(net, 8));
    for (unsigned i = 0; i < 40; i++) {
        need[1] = (uint8_t)(need[1] + 16);
        made_say(net, 0, 1, need, sizeof need);
    }
    made_say(net, 0, 2, bye, sizeof bye);
    made_say(net, 0, 100, hello, sizeof hello);
    for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
        feigned = links[i].loss_in > feigned ? links[i].loss_in : feigned;
        if (memcmp(&links[i].peer, &stranger, sizeof stranger) == 0) {
            assert_int_equal(links[i].state, LINK_OPEN);
            assert_true(links[i].loss_in < 16);
            stranger.bytes[0] = 0; /* found */
        }
    }
    assert_int_equal(stranger.bytes[0], 0);
    assert_true(feigned > 128);
    free(net);
}

/* A directory that lacks the last member until it is put there. */
struct young_directory {
    struct small_net *net;
    int is_known;
};

static const struct qres_certificate *find_young(void *context,
                                                 uint64_t serial) {
    struct young_directory *own = context;

    return serial == 105 && !own->is_known ? NULL : net_find(own->net, serial);
}

static void put_young(void *context,
                      const struct qres_certificate *certificate) {
    struct young_directory *own = context;

    own->is_known |= certificate->serial == 105;
}

/*
 * Over lossy links the certificate of a new author goes along with its slot:
 * each hop would lose it, ask for it, and lose the answer. Over good links it
 * is sent to those who ask.
 */
static void introduce_new_authors(void **state) {
    (void)state;
    for (unsigned loss = 0; loss <= 128; loss += 128) {
        struct small_net *net = made_net(2);
        struct young_directory young = {.net = net};
        struct net_member *own = &net->members[0];
        uint8_t frame[4 + QRES_CERTIFICATE_SIZE] = {64, 0, 0,
                                                    FRAME_CERTIFICATE};
        uint64_t end;
        int told = 0;

        own->parts.directory =
            (struct qres_directory){find_young, put_young, &young};
        for (unsigned i = 0; i < NET_NODES; i++) {
            net_start(net, i, 0);
        }
        own->is_off = 1; /* it hears what this test tells it */
        net_run(net, net_round_us(net, 4) + 1000000);
        for (unsigned i = 1; i < 5; i++) {
            tell_round(net, 0, i, 3);
        }
        for (unsigned i = 0; i < QRES_ACTIVE_MAX; i++) {
            own->node.links[i].loss_out = (uint8_t)loss;
        }
        qres_certificate_pack(&net->members[5].config.certificate, frame + 4);
        made_say(net, 0, 1, frame, sizeof frame);
        assert_true(young.is_known);
        tell_round(net, 0, 1, 4);
        end = net->now_us + net->policy.period_us / 16;
        while (own->timer_us < end) {
            told |= says(net, 0, frame + 3, sizeof frame - 3);
        }
        assert_int_equal(told, loss != 0);
        free(net);
    }
}

/* Names of cut datagrams come round: what is old is no part of a new one. */
static void forget_old_pieces(void **state) {
    struct small_net *net = malloc(sizeof *net);
    struct qres_gossip_link *link;
    uint8_t piece[100] = {64 | 16, 0, 0, 7, 1}; /* the first of two */

    (void)state;
    assert_non_null(net);
    assert_int_equal(net_init(net, 1, sizeof piece), QRES_OK);
    for (unsigned i = 0; i < NET_NODES; i++) {
        net_start(net, i, 0);
    }
    net_run(net, net_round_us(net, 8));
    link = net->members[0].node.links;
    while (link->state != LINK_OPEN) {
        link++;
    }
    memset(piece + 5, 99, sizeof piece - 5);
    piece[5] = 64;
    made_say(net, 0, qres_load16(link->peer.bytes + 16) - 1u, piece,
             sizeof piece);
    net->now_us += 2 * net->policy.period_us;
    piece[4] = 1 << 4 | 1;
    made_say(net, 0, qres_load16(link->peer.bytes + 16) - 1u, piece,
             sizeof piece);
    assert_int_equal(link->state, LINK_OPEN);
    free(net);
}

/*
 * Whose peers are all dead, or have all dropped it, asks them seldom in a calm
 * swarm; but when one is there again, the two find each other soon.
 */
static void ask_the_dead_seldom(void **state) {
    const uint64_t hour_us = UINT64_C(3600000000);
    struct small_net *net = made_net(2);
    uint64_t sent;

    (void)state;
    net->policy.period_us = 4 * hour_us;
    assert_int_equal(net_found(net), QRES_OK);
    net_start(net, 0, 0);
    net_run(net, net->now_us + 12 * hour_us);
    sent = net->members[0].sent;
    net_run(net, net->now_us + 24 * hour_us);
    assert_in_range(net->members[0].sent - sent, 1, 8000);
    net_start(net, 1, 0);
    net_run(net, net->now_us + hour_us);
    assert_int_equal(count_links(net, 0, 1, 1), 1);
    free(net);
}

/*
 * Members of a calm swarm that wait for its first state do not ask each other
 * every hour for all that they hold: their digests say that it is the same.
 */
static void wait_for_witnesses_quietly(void **state) {
    const uint64_t hour_us = UINT64_C(3600000000);
    struct small_net *net = made_net(2);
    uint64_t sent;

    (void)state;
    net->policy.period_us = 4 * hour_us;
    assert_int_equal(net_found(net), QRES_OK);
    for (unsigned i = 0; i < 4; i++) { /* too few for a state */
        net->members[i].config.relays = 1;
        net_start(net, i, 0);
    }
    net_run(net, net->now_us + 48 * hour_us);
    sent = net->members[0].sent;
    net_run(net, net->now_us + 24 * hour_us);
    assert_int_equal(net->members[0].node.join.state, QRES_JOIN_FOUNDING);
    /* Two digests of 24 bytes a round. */
    assert_in_range(net->members[0].sent - sent, 1, 6 * 2 * 24);
    free(net);
}

/*
 * The requests in 400 attempts of a node of a calm swarm that has a model and
 * `open` links. It knows four peers: its contacts, or else learned addresses.
 */
static unsigned count_requests(uint32_t fleet, unsigned open, int are_contacts,
                               int is_legacy) {
    struct small_net *net = made_net(2);
    struct net_member *member = &net->members[0];
    struct qres_node *node = &member->node;
    unsigned requests = 0;

    net->policy.period_us = UINT64_C(3600000000);
    assert_int_equal(net_found(net), QRES_OK);
    for (unsigned i = 0; i < NET_NODES; i++) {
        net_start(net, i, 0);
    }
    net_run(net, net_round_us(net, 8) + 1000000);
    assert_true(node->authors != 0 && node->links[0].state == LINK_OPEN);
    if (is_legacy) {
        qres_node_use_legacy_requests(node);
    }
    member->config.policy.fleet = fleet;
    member->config.contact_count = are_contacts ? 4 : 0;
    node->passive_count = 4;
    for (unsigned i = 0; i < 4; i++) {
        node->passive[i] = member->config.contacts[i] = net_address(100 + i);
    }
    for (unsigned attempt = 0; attempt < 400; attempt++) {
        struct qres_node_event tick = {.kind = QRES_EVENT_TICK};

        for (unsigned i = open; i < QRES_ACTIVE_MAX; i++) {
            node->links[i].state = LINK_FREE;
        }
        node->tend_us = net->now_us;
        net_step(net, 0, &tick);
        for (unsigned i = open; i < QRES_ACTIVE_MAX; i++) {
            requests += node->links[i].state == LINK_ASKED;
        }
    }
    free(net);
    return requests;
}

static void limit_requests_in_large_swarms(void **state) {
    (void)state;
    assert_int_equal(count_requests(200, 1, 0, 0), 400);
    /* Two draws, each with a probability of 16 / 200. */
    assert_in_range(count_requests(200, 1, 1, 0), 40, 85);
    /* No limit in a small swarm, in an old log, or without a link. */
    assert_in_range(count_requests(16, 1, 1, 0), 780, 800);
    assert_in_range(count_requests(200, 1, 1, 1), 780, 800);
    assert_in_range(count_requests(200, 0, 1, 0), 1100, 1200);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keep_links_among_newcomers),
        cmocka_unit_test(believe_late_witnesses),
        cmocka_unit_test(leave_those_who_never_agree),
        cmocka_unit_test(number_what_is_sent),
        cmocka_unit_test(doubt_one_lossy_link),
        cmocka_unit_test(introduce_new_authors),
        cmocka_unit_test(forget_old_pieces),
        cmocka_unit_test(ask_the_dead_seldom),
        cmocka_unit_test(wait_for_witnesses_quietly),
        cmocka_unit_test(limit_requests_in_large_swarms),
    };

    return cmocka_run_group_tests_name("swarm_links", tests, NULL, NULL);
}
