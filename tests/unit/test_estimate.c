/*
 * test_estimate.c: a joining node obtains a first estimate from its peers.
 *
 * Tests: module swarm/estimate. Spec: spec/first_estimate.md.
 */
#include "bottleneck_gene.h"
#include "first_estimate.h"
#include "identity_gene.h"
#include "rows.h"

enum { NODES = 4, RETRY_MAX_MS = 8000, PAGED = 500 /* weights: 3 pages */ };

/* Node 0 joins and is linked to all others. Node i has the serial i + 1. */
static struct node {
    struct first_estimate estimate;
    struct qres_global_model model;
    unsigned sent;
    size_t size; /* of the datagram that waits; 0: none */
    size_t to;
    uint8_t datagram[QRES_DATAGRAM_MAX];
} nodes[NODES];

static struct qres_swarm_policy policy;
static int32_t weights[QRES_LENGTH_MAX];
static uint8_t body[QRES_BOTTLENECK_BODY_MAX];
static unsigned link_count;
static uint64_t now_ms;

static struct first_estimate_peer peer_of(size_t index) {
    return (struct first_estimate_peer){index + 1, {{(uint8_t)index}}};
}

static void keep_datagram(void *context, const struct qres_address *to,
                          const uint8_t *bytes, size_t size) {
    struct node *node = context;

    assert_in_range(size, FIRST_ESTIMATE_REQUEST_SIZE, policy.datagram);
    memcpy(node->datagram, bytes, size);
    node->size = size;
    node->to = to->bytes[0];
    node->sent++;
}

static unsigned list_links(void *context,
                           struct first_estimate_peer out[QRES_ACTIVE_MAX]) {
    (void)context;
    for (unsigned i = 0; i < link_count; i++) {
        out[i] = peer_of(i + 1);
    }
    return link_count;
}

static const struct qres_global_model *get_model(void *context,
                                                 const int32_t **out) {
    const struct node *node = context;

    *out = weights;
    return node->model.members != 0 ? &node->model : NULL;
}

static void set_up(uint32_t length, uint16_t datagram, uint8_t fraction) {
    struct first_estimate_config config = {
        .policy = &policy,
        .gene_id = {1, 2, 3, 4, 5, 6, 7, 8},
        .retry_max_ms = RETRY_MAX_MS,
        .port = {keep_datagram, list_links, get_model, NULL}};
    size_t size = identity_gene(bottleneck_block_width(length), body);
    uint64_t random = length;

    policy = (struct qres_swarm_policy){.authors = 8,
                                        .datagram = datagram,
                                        .norm = 1000u << 16,
                                        .reserved =
                                            length << QRES_POLICY_LENGTH_SHIFT};
    assert_int_equal(qres_bottleneck_open(&config.gene, body, size), QRES_OK);
    for (size_t i = 0; i < length; i++) { /* -2 to 2, in steps of 2^-12 */
        weights[i] = ((int32_t)(random_u64(&random) >> 50) - 8192) *
                     (1 << (fraction - 12));
    }
    memset(nodes, 0, sizeof nodes);
    for (size_t i = 0; i < NODES; i++) {
        config.port.context = &nodes[i];
        first_estimate_init(&nodes[i].estimate, &config);
        nodes[i].model = (struct qres_global_model){.step = 7,
                                                    .digest = {9},
                                                    .members = i ? 5 : 0,
                                                    .fraction = fraction};
    }
    link_count = NODES - 1;
    now_ms = 1000000;
}

/* Delivers the waiting datagram of a node as if node `as` had sent it. */
static enum first_estimate_result deliver_as(size_t from, size_t as) {
    const struct first_estimate_peer peer = peer_of(as);
    size_t size = nodes[from].size;

    nodes[from].size = 0;
    return first_estimate_receive(&nodes[nodes[from].to].estimate, now_ms,
                                  &peer, nodes[from].datagram, size);
}

static enum first_estimate_result deliver(size_t from) {
    return deliver_as(from, from);
}

static uint64_t tick(void) {
    return first_estimate_tick(&nodes[0].estimate, now_ms);
}

static const struct first_estimate_model *result(void) {
    return first_estimate_get(&nodes[0].estimate);
}

/* Runs the network, which loses `loss` per cent of the datagrams. */
static void run(uint64_t duration_ms, unsigned loss) {
    uint64_t random = 11;

    for (uint64_t end_ms = now_ms + duration_ms; now_ms < end_ms;
         now_ms += 10) {
        (void)tick();
        for (size_t i = 0; i < NODES; i++) {
            if (nodes[i].size != 0 && random_u64(&random) % 100 >= loss) {
                (void)deliver(i);
            } else {
                nodes[i].size = 0;
            }
        }
    }
}

static void assert_estimate(uint64_t peer) {
    size_t length = qres_policy_length(&policy);
    int32_t unit = 1 << (nodes[1].model.fraction - 16);

    assert_non_null(result());
    assert_true(peer == 0 || result()->peer == peer);
    assert_int_equal(result()->step, 7);
    assert_int_equal(result()->members, 5);
    for (size_t i = 0; i < length; i++) {
        bool passes = i % bottleneck_block_width(length) < IDENTITY_CODES;

        assert_int_equal(result()->weights[i], passes ? weights[i] / unit : 0);
    }
}

static const struct transfer {
    const char *name;
    uint32_t length;
    uint16_t datagram;
    uint8_t fraction;
    unsigned loss;
    unsigned pages; /* without loss */
} transfers[] = {
    {"one block", 6, 1200, 16, 0, 1},
    {"a padded block", 41, 1200, 16, 0, 1},
    {"a finer unit", 170, 1200, 24, 0, 1},
    {"a full page", 240, 100, 16, 0, 1},
    {"one block more than a page", 241, 100, 16, 0, 2},
    {"the longest vector", QRES_LENGTH_MAX, 1200, 16, 0, 3},
    {"the most pages", QRES_LENGTH_MAX, 100, 16, 0, 35},
    {"30 % loss", QRES_LENGTH_MAX, 100, 16, 30, 0},
    {"60 % loss", PAGED, 100, 16, 60, 0},
};

static void transfers_the_model(void **state) {
    const struct transfer *row = *state;
    size_t codes = 2 * bottleneck_block_count(row->length) * IDENTITY_CODES;

    set_up(row->length, row->datagram, row->fraction);
    run(300000, row->loss);
    assert_estimate(row->loss == 0 ? 2 : 0);
    assert_true(tick() == FIRST_ESTIMATE_NEVER);
    if (row->loss == 0) {
        assert_int_equal(nodes[0].sent, row->pages);
        assert_int_equal(nodes[0].estimate.bytes,
                         37 * (size_t)row->pages + codes);
    }
}

static void sends_the_specified_bytes(void **state) {
    static const uint8_t request[] = {0x84, 1, 2, 3, 4, 5, 6, 7, 8, 0};
    static const uint8_t page[] = {0x85, 1, 2, 3, 4, 5, 6, 7, 8, 0, 9,
                                   0,    0, 0, 0, 0, 0, 0, /* digest */
                                   7,    0, 0, 0, 0, 0, 0, 0, 5, 0, 0x40};

    (void)state;
    set_up(6, 1200, 16);
    weights[0] = 1 << 16;
    assert_int_equal(tick(), now_ms + 500);
    assert_memory_equal(nodes[0].datagram, request, sizeof request);
    (void)deliver(0);
    assert_memory_equal(nodes[1].datagram, page, sizeof page);
}

static void skips_peers_that_cannot_answer(void **state) {
    (void)state;
    set_up(PAGED, 100, 16);
    nodes[1].estimate.config.gene_id[7]++;
    nodes[2].model.members = 0;
    run(2000, 0);
    assert_estimate(4);
    assert_int_equal(nodes[1].sent + nodes[2].sent, 0);
}

static void waits_for_a_link_and_backs_off(void **state) {
    (void)state;
    set_up(PAGED, 100, 16);
    link_count = 0;
    assert_true(tick() == FIRST_ESTIMATE_NEVER);
    assert_int_equal(nodes[0].sent, 0);
    link_count = 1;
    run(12000, 100); /* 10 intervals of 0.5 s, then 1 s, 2 s and 4 s */
    assert_int_equal(nodes[0].sent, 13);
    run(100 * (uint64_t)RETRY_MAX_MS, 100);
    assert_int_equal(nodes[0].sent, 113);
    run(RETRY_MAX_MS, 0);
    assert_estimate(2);
}

static void abandons_a_peer_that_stops(void **state) {
    (void)state;
    set_up(PAGED, 100, 16);
    (void)tick();
    (void)deliver(0);
    (void)deliver(1);
    nodes[1].model.members = 0;
    run(5000, 0);
    assert_null(result());
    run(1000, 0);
    assert_estimate(3);
}

static void does_not_mix_two_models(void **state) {
    (void)state;
    set_up(PAGED, 100, 16);
    (void)tick();
    (void)deliver(0);
    (void)deliver(1);
    weights[0] = 12 << 12;
    nodes[1].model.digest[7]++;
    run(1000, 0);
    assert_estimate(3);
}

static void rejects_an_excessive_norm(void **state) {
    (void)state;
    set_up(6, 1200, 16);
    memset(weights, 0, sizeof weights);
    weights[0] = 3 << 12;
    weights[5] = -(4 << 12);
    policy.norm = (5 << 12) - 1;
    (void)tick();
    (void)deliver(0);
    assert_int_equal(deliver(1), FIRST_ESTIMATE_REJECTED);
    assert_null(result());
    policy.norm++;
    run(1000, 0);
    assert_estimate(3);
}

static const struct damage {
    const char *name;
    size_t at;
    uint8_t value;
    int extra_size;
    size_t sender;
} damages[] = {
    {"another gene", 8, 0, 0, 1},
    {"another page", 9, 1, 0, 1},
    {"an impossible step", 23, 1, 0, 1},
    {"no members", 26, 0, 0, 1},
    {"too many members", 26, 9, 0, 1},
    {"a truncated page", 0, 0x85, -1, 1},
    {"a truncated header", 0, 0x85, -35, 1},
    {"trailing bytes", 0, 0x85, 1, 1},
    {"a peer that was not asked", 0, 0x85, 0, 2},
};

static void ignores_a_bad_page(void **state) {
    const struct damage *row = *state;

    set_up(6, 1200, 16);
    (void)tick();
    (void)deliver(0);
    nodes[1].datagram[row->at] = row->value;
    nodes[1].size = (size_t)((int)nodes[1].size + row->extra_size);
    assert_int_equal(deliver_as(1, row->sender), FIRST_ESTIMATE_HANDLED);
    assert_null(result());
    run(1000, 0);
    assert_estimate(3);
}

static void yields_to_the_verified_model(void **state) {
    const struct first_estimate_peer peer = peer_of(1);
    const uint8_t request[] = {0x84, 1, 2, 3, 4, 5, 6, 7, 8, 0};
    const uint8_t census[] = {0x81, 1, 2, 3, 4, 5, 6, 7, 8, 0};
    struct first_estimate *joining = &nodes[0].estimate;

    (void)state;
    set_up(6, 1200, 16);
    run(100, 0);
    assert_estimate(2);
    assert_int_equal(first_estimate_receive(joining, now_ms, &peer, census, 10),
                     FIRST_ESTIMATE_FOREIGN);
    (void)first_estimate_receive(joining, now_ms, &peer, request, 10);
    assert_int_equal(nodes[0].size, 0); /* an estimate is never forwarded */
    nodes[0].model.members = 5;
    assert_null(result());
    assert_true(first_estimate_tick(&nodes[1].estimate, now_ms) ==
                FIRST_ESTIMATE_NEVER);
}

/* Returns how many of `count` requests of one peer are answered. */
static unsigned count_answers(size_t client, uint8_t page, unsigned count) {
    const struct first_estimate_peer peer = peer_of(client);
    const uint8_t request[] = {0x84, 1, 2, 3, 4, 5, 6, 7, 8, page};

    nodes[1].sent = 0;
    for (unsigned i = 0; i < count; i++) {
        (void)first_estimate_receive(&nodes[1].estimate, now_ms, &peer, request,
                                     sizeof request);
    }
    return nodes[1].sent;
}

static void limits_the_rate_per_peer(void **state) {
    (void)state;
    set_up(QRES_LENGTH_MAX, 1200, 16); /* full pages have 1,191 bytes */
    assert_int_equal(count_answers(10, 3, 1), 0);
    for (size_t i = 0; i < FIRST_ESTIMATE_CLIENTS; i++) {
        assert_int_equal(count_answers(10 + i, 0, 40), 32768 / 1191);
    }
    now_ms += FIRST_ESTIMATE_WINDOW_MS - 1;
    assert_int_equal(count_answers(30, 0, 1), 0);
    now_ms++;
    assert_int_equal(count_answers(30, 0, 1), 1);
    assert_int_equal(count_answers(10, 0, 1), 1);
}

static void cuts_every_length_into_blocks(void **state) {
    const int32_t vector[41] = {384, -384, 383, INT32_MAX, [40] = 256};
    int32_t block[21];

    (void)state;
    for (size_t length = 1; length <= QRES_LENGTH_MAX; length++) {
        size_t width = bottleneck_block_width(length);
        size_t count = bottleneck_block_count(length);

        assert_in_range(width, 1, QRES_BOTTLENECK_INPUTS_MAX);
        assert_in_range(length, (count - 1) * width + 1, count * width);
    }
    bottleneck_block_get(vector, 41, 24, 0, block);
    assert_memory_equal(block, ((int32_t[]){2, -1, 1, 1 << 23}), 16);
    block[20] = 1;
    bottleneck_block_get(vector, 41, 24, 1, block);
    assert_memory_equal(block + 19, ((int32_t[]){1, 0}), 8);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, transfers_the_model, transfers);
    ROWS_TABLE(&rows, ignores_a_bad_page, damages);
    ROWS_TEST(&rows, sends_the_specified_bytes);
    ROWS_TEST(&rows, skips_peers_that_cannot_answer);
    ROWS_TEST(&rows, waits_for_a_link_and_backs_off);
    ROWS_TEST(&rows, abandons_a_peer_that_stops);
    ROWS_TEST(&rows, does_not_mix_two_models);
    ROWS_TEST(&rows, rejects_an_excessive_norm);
    ROWS_TEST(&rows, yields_to_the_verified_model);
    ROWS_TEST(&rows, limits_the_rate_per_peer);
    ROWS_TEST(&rows, cuts_every_length_into_blocks);
    return rows_run("estimate", &rows);
}
