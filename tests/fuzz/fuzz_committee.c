/*
 * fuzz_committee.c: a committee swarm in which the input controls node 0.
 *
 * Tests: fuzz. Spec: spec/committee.md. The input is a script that injects and
 * alters that node's datagrams, damages its saved state, partitions the network
 * and restarts nodes. Honest nodes must never hold two results for one step.
 */
#include "fuzz.h"

#include "../conformance/committee_net.h"

enum { NODE_COUNT = 6, STEPS_MAX = 6, ACTIONS_MAX = 200 };
enum { RUN, INJECT, ALTER, PARTITION, RESTART, SUBMIT, ACTION_COUNT };

static struct committee_net net;
static struct {
    struct qres_committee_model results[STEPS_MAX];
    uint8_t type; /* of the datagrams that are altered */
    uint8_t at;
    uint8_t flip;
    uint8_t left; /* how many more */
    uint8_t side; /* one bit per node */
} script;

static int filter(void *context, struct net_datagram *datagram) {
    (void)context;
    if (datagram->from == 0 && datagram->bytes[0] == script.type &&
        script.left != 0) {
        datagram->bytes[script.at] ^= script.flip;
        script.left--;
    }
    return ((script.side >> datagram->from ^ script.side >> datagram->to) &
            1) == 0;
}

static void check_results(void) {
    for (unsigned i = 1; i < NODE_COUNT; i++) {
        struct qres_committee_model model;

        if (!qres_committee_get_model(net.nodes[i].member, &model)) {
            continue;
        }
        FUZZ_REQUIRE(model.step < STEPS_MAX && model.contributors >= 3);
        if (script.results[model.step].contributors == 0) {
            script.results[model.step] = model;
        }
        FUZZ_REQUIRE(memcmp(script.results[model.step].digest, model.digest,
                            sizeof model.digest) == 0);
    }
}

static void inject(struct dice *dice) {
    struct net_datagram datagram = {.to = dice_u8(dice) % NODE_COUNT};
    struct dice part = dice_part(dice, NET_DATAGRAM_SIZE);

    datagram.size = part.size;
    memcpy(datagram.bytes, part.data, part.size);
    net_deliver(&net, &datagram);
}

static void restart(struct dice *dice) {
    static uint8_t saved[NET_SAVED_SIZE];
    struct net_node *node = &net.nodes[dice_u8(dice) % NODE_COUNT];
    size_t size = qres_committee_save(node->member, saved);
    uint8_t *copy;

    if (node->index == 0) {
        size_t at = dice_u16(dice) % size;

        saved[at] ^= dice_u8(dice);
        size -= dice_u16(dice) % (size - 4);
        qres_store32(saved + size - 4, qres_crc32c(0, saved, size - 4));
        node->config.next_vote = 1; /* it forgets its vote */
    }
    copy = fuzz_copy(saved, size);
    net_start(node);
    FUZZ_REQUIRE(qres_committee_restore(node->member, copy, size) == QRES_OK ||
                 node->index == 0);
    free(copy);
}

static void act(struct dice *dice) {
    unsigned left =
        STEPS_MAX * NET_STEP - (unsigned)(net.now_us / NET_PHASE_US);

    switch (dice_u8(dice) % ACTION_COUNT) {
    case RUN:
        net_run(&net, dice_u8(dice) % NET_STEP % left);
        break;
    case INJECT:
        inject(dice);
        break;
    case ALTER:
        script.type = dice_u8(dice) % 8;
        script.at = dice_u8(dice);
        script.flip = dice_u8(dice);
        script.left = dice_u8(dice);
        break;
    case PARTITION:
        script.side = dice_u8(dice);
        break;
    case RESTART:
        restart(dice);
        break;
    default:
        net_submit_all(&net);
        (void)net_submit(&net.nodes[0], dice_u8(dice));
        break;
    }
}

static void run_script(const uint8_t *data, size_t size) {
    struct dice dice = {data, size};

    memset(&script, 0, sizeof script);
    net.filter = filter;
    for (unsigned i = 0; i < ACTIONS_MAX && dice.size != 0; i++) {
        act(&dice);
        /* A trusting swarm promises only memory safety against node 0. */
        if (net.nodes[0].config.training.faults != 0) {
            check_results();
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    net_open(&net, NODE_COUNT);
    run_script(data, size);
    net_open_chained(&net, NODE_COUNT, NET_SEATS, (uint8_t)(size % 2));
    run_script(data, size);
    return 0;
}
