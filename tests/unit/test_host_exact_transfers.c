/*
 * test_host_exact_transfers.c: downloads over a seeded, simulated network.
 *
 * Tests: host module exact. Node 0 is the hub, and all others reach it through
 * one bottleneck with a queue. Timers fire on whole milliseconds. A node that
 * is paused keeps its datagrams in a socket buffer of 200 KB.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "qres/base.h"
#include "transfer_source.h"

#define MS     UINT64_C(1000)
#define SECOND UINT64_C(1000000)
#define MB     1000000u

enum { NODES = 256, SOCKET_SIZE = 200000, WIRE_OVERHEAD = 50, SERVED = 7 };

struct conditions {
    unsigned mbits;
    unsigned rtt_ms;
    unsigned queue;    /* bytes */
    unsigned loss;     /* percent, in each direction */
    unsigned jitter;   /* microseconds; reorders datagrams */
    unsigned datagram; /* 0: 1200 */
};

struct packet {
    struct packet *next;
    uint64_t at_us;
    unsigned from;
    unsigned to;
    size_t size;
    uint8_t bytes[];
};

struct packets {
    struct packet *first;
    struct packet *last;
};

struct node {
    struct transfers *all;
    uint64_t paused_until_us;
    struct packets socket;
    size_t socket_size;
};

struct fetch {
    struct payload_download *transfer;
    struct payload_spool *spool;
};

static struct network {
    struct conditions is;
    struct node nodes[NODES];
    unsigned node_count;
    struct fetch fetches[NODES];
    unsigned fetch_count;
    unsigned finished;
    struct packets wires[2]; /* to the hub, and from it */
    double free_us[2];       /* when the queue will be empty */
    uint64_t random;
    uint64_t now_us;
    uint64_t skew_us; /* of the nodes' clock */
    size_t size;      /* of the payload */
    bool is_unreadable;
    uint64_t piece_bytes; /* sent, without headers */
    uint64_t wire_bytes;
    uint64_t requests;
    uint64_t reads;
    uint64_t delay_max_us; /* in the queue */
} net;

static const struct payload_key served_key = {SERVED, {1, 2, 3}};

static unsigned draw_below(unsigned limit) {
    net.random = net.random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)((net.random >> 33) % limit);
}

static uint64_t node_time(void) {
    return net.now_us + net.skew_us;
}

static struct qres_address address_of(unsigned node) {
    return (struct qres_address){{(uint8_t)node}};
}

static void enqueue(struct packets *list, struct packet *packet) {
    struct packet **at = &list->first;

    if (list->first != NULL && list->last->at_us <= packet->at_us) {
        at = &list->last->next;
    }
    while (*at != NULL && (*at)->at_us <= packet->at_us) {
        at = &(*at)->next;
    }
    packet->next = *at;
    *at = packet;
    list->last = packet->next == NULL ? packet : list->last;
}

static struct packet *dequeue(struct packets *list) {
    struct packet *packet = list->first;

    list->first = packet->next;
    return packet;
}

static void transmit(void *context, const struct qres_address *to,
                     const uint8_t *bytes, size_t size) {
    unsigned from = (unsigned)((struct node *)context - net.nodes);
    double *free_us = &net.free_us[from == 0];
    double now_us = (double)net.now_us;
    double delay_us = *free_us > now_us ? *free_us - now_us : 0;
    struct packet *packet;

    assert_true(size <= net.is.datagram && transfers_is_datagram(bytes, size));
    net.wire_bytes += size + WIRE_OVERHEAD;
    net.requests += bytes[0] == TRANSFER_REQUEST;
    net.piece_bytes += bytes[0] == TRANSFER_PIECE ? size - 12 : 0;
    if (delay_us * net.is.mbits / 8 > net.is.queue) {
        return;
    }
    if (delay_us > (double)net.delay_max_us) {
        net.delay_max_us = (uint64_t)delay_us;
    }
    *free_us =
        now_us + delay_us + (double)(size + WIRE_OVERHEAD) * 8 / net.is.mbits;
    if (draw_below(100) < net.is.loss) {
        return;
    }
    packet = malloc(sizeof *packet + size);
    assert_non_null(packet);
    packet->at_us = (uint64_t)*free_us + net.is.rtt_ms * MS / 2 +
                    draw_below(net.is.jitter + 1);
    packet->from = from;
    packet->to = to->bytes[0];
    packet->size = size;
    memcpy(packet->bytes, bytes, size);
    enqueue(&net.wires[from == 0], packet);
}

static size_t measure(void *context, const struct payload_key *key) {
    (void)context;
    return memcmp(key, &served_key, sizeof *key) == 0 ? net.size : 0;
}

/* The payload repeats a pattern whose length is prime. */
static void fill(size_t offset, uint8_t *out, size_t size) {
    static uint8_t pattern[65521];

    if (pattern[0] == 0) {
        for (uint32_t i = 0; i < sizeof pattern; i++) {
            pattern[i] = (uint8_t)((i + 1) * (i + 1) * 2654435761u >> 24);
        }
    }
    while (size != 0) {
        size_t at = offset % sizeof pattern;
        size_t part = sizeof pattern - at < size ? sizeof pattern - at : size;

        memcpy(out, pattern + at, part);
        out += part;
        offset += part;
        size -= part;
    }
}

static bool read_part(void *context, const struct payload_key *key,
                      size_t offset, uint8_t *out, size_t size) {
    assert_true(offset + size <= measure(context, key));
    net.reads++;
    fill(offset, out, size);
    return !net.is_unreadable;
}

static void begin(struct conditions is, unsigned node_count, size_t size,
                  unsigned seed) {
    net = (struct network){.is = is,
                           .node_count = node_count,
                           .random = seed,
                           .skew_us = 1700000000 * SECOND,
                           .size = size};
    net.is.datagram = is.datagram != 0 ? is.datagram : 1200;
    for (unsigned i = 0; i < node_count; i++) {
        struct transfer_port port = {transmit, measure, read_part,
                                     &net.nodes[i]};

        net.nodes[i].all = transfers_open(&port, net.is.datagram);
        assert_non_null(net.nodes[i].all);
    }
}

static void set_source(struct payload_download *transfer, unsigned source) {
    struct qres_address from = address_of(source);

    transfer_set_source(transfer, node_time(), &from);
}

static struct payload_download *start(unsigned receiver, unsigned source,
                                      const struct payload_key *key,
                                      size_t size_max) {
    struct fetch *fetch = &net.fetches[net.fetch_count++];

    fetch->spool = spool_open(".", size_max);
    assert_non_null(fetch->spool);
    fetch->transfer =
        transfer_open(net.nodes[receiver].all, key, size_max, fetch->spool);
    assert_non_null(fetch->transfer);
    set_source(fetch->transfer, source);
    return fetch->transfer;
}

static void deliver(struct packet *packet) {
    struct node *node = &net.nodes[packet->to];
    struct qres_address from = address_of(packet->from);

    if (node->paused_until_us == 0) {
        net.finished += transfers_receive(node->all, node_time(), &from,
                                          packet->bytes, packet->size);
    } else if (node->socket_size + packet->size <= SOCKET_SIZE) {
        node->socket_size += packet->size;
        enqueue(&node->socket, packet);
        return;
    }
    free(packet);
}

/* As in libuv, timers run before the socket is read. */
static void wake(struct node *node) {
    if (node->paused_until_us > net.now_us) {
        return;
    }
    node->paused_until_us = 0;
    if (transfers_due(node->all) <= node_time() || net.now_us % SECOND == 0) {
        transfers_tick(node->all, node_time());
    }
    for (node->socket_size = 0; node->socket.first != NULL;) {
        deliver(dequeue(&node->socket));
    }
}

static void run_millisecond(void) {
    uint64_t end_us = net.now_us + MS;

    for (;;) {
        struct packet *in = net.wires[0].first;
        struct packet *out = net.wires[1].first;
        struct packets *wire =
            &net.wires[in == NULL || (out != NULL && out->at_us < in->at_us)];

        if (wire->first == NULL || wire->first->at_us > end_us) {
            break;
        }
        net.now_us = wire->first->at_us;
        deliver(dequeue(wire));
    }
    net.now_us = end_us;
    for (unsigned i = 0; i < net.node_count; i++) {
        wake(&net.nodes[i]);
    }
}

/* Runs until all downloads are final, or for `limit_ms`. Returns the time. */
static unsigned run(unsigned limit_ms) {
    unsigned ms = 0;

    for (; ms < limit_ms && net.finished < net.fetch_count; ms++) {
        run_millisecond();
    }
    return ms;
}

static enum transfer_state state_of(const struct payload_download *transfer) {
    return transfer_get_state(transfer, node_time());
}

static void assert_content(const struct payload_spool *spool) {
    static uint8_t expected[1 << 16];
    static uint8_t actual[1 << 16];

    assert_int_equal(spool_size(spool), net.size);
    for (size_t at = 0; at < net.size; at += sizeof actual) {
        size_t size =
            net.size - at < sizeof actual ? net.size - at : sizeof actual;

        fill(at, expected, size);
        assert_true(spool_read(spool, at, actual, size));
        assert_int_equal(memcmp(actual, expected, size), 0);
    }
}

/* Closes the downloads. Returns the excess of sent pieces, in thousandths. */
static unsigned finish(enum transfer_state expected) {
    uint64_t needed = (uint64_t)net.size * net.fetch_count;
    uint64_t sent = net.piece_bytes;

    for (unsigned i = 0; i < net.fetch_count; i++) {
        assert_int_equal(state_of(net.fetches[i].transfer), expected);
        if (expected == TRANSFER_COMPLETE) {
            assert_content(net.fetches[i].spool);
        }
        transfer_close(net.fetches[i].transfer);
        spool_close(net.fetches[i].spool);
    }
    net.fetch_count = 0;
    net.finished = 0;
    net.piece_bytes = 0;
    return sent > needed ? (unsigned)(((sent - needed) * 1000 - 1) / needed + 1)
                         : 0;
}

static void end(void) {
    for (unsigned i = 0; i < net.node_count; i++) {
        assert_true(transfers_due(net.nodes[i].all) == UINT64_MAX);
        transfers_close(net.nodes[i].all);
        while (net.nodes[i].socket.first != NULL) {
            free(dequeue(&net.nodes[i].socket));
        }
    }
    for (unsigned i = 0; i < 2; i++) {
        while (net.wires[i].first != NULL) {
            free(dequeue(&net.wires[i]));
        }
    }
}

/* ---- time and waste ----------------------------------------------------- */

struct limits {
    unsigned ms;
    unsigned waste; /* thousandths */
};

struct scenario {
    const char *name;
    struct conditions is;
    int peers; /* sources of the hub; if negative, its receivers */
    size_t size;
    struct limits first;
    struct limits again; /* on the paths that are now known */
};

/* Random loss of 10 % alone costs 111 thousandths. */
/* clang-format off */
static const struct scenario scenarios[] = {
    {"one byte", {100, 50, MB, 0, 0, 0}, 1, 1, {51, 0}, {51, 0}},
    {"small", {100, 50, MB, 0, 0, 0}, 1, 39000, {54, 0}, {54, 0}},
    {"100 Mbit/s", {100, 50, MB, 0, 0, 0}, 1, 28 * MB, {2750, 0}, {2500, 0}},
    {"1 Gbit/s", {1000, 50, 16 * MB, 0, 0, 0}, 1, 60 * MB, {1150, 0}, {600, 0}},
    {"local", {1000, 0, SOCKET_SIZE, 0, 0, 0}, 1, 10 * MB, {90, 0}, {90, 0}},
    {"satellite", {20, 600, 4 * MB, 0, 0, 0}, 1, 10 * MB, {9500, 0}, {5300, 0}},
    {"shallow", {100, 50, 64000, 0, 0, 0}, 1, 28 * MB, {2900, 80}, {2600, 50}},
    {"reordered", {100, 50, 2 * MB, 0, 5000, 0}, 1, 10 * MB,
     {1250, 5}, {950, 5}},
    {"short datagrams", {10, 50, MB, 0, 0, 256}, 1, 2 * MB,
     {2250, 0}, {2150, 0}},
    {"lossy", {100, 50, MB, 10, 0, 0}, 1, 28 * MB, {3800, 125}, {3400, 125}},
    {"lossy, small", {100, 50, MB, 10, 0, 0}, 1, 30000, {600, 250}, {600, 250}},
    {"lossy, slow", {1, 50, 30000, 10, 0, 0}, 1, 2 * MB,
     {22500, 150}, {22500, 150}},
    {"short queue", {1, 50, 6000, 0, 0, 0}, 1, 2 * MB,
     {17800, 50}, {17800, 30}},
    {"short queue, small", {1, 50, 6000, 0, 0, 0}, 1, 30000,
     {700, 900}, {450, 450}},
    {"bloated queue", {1, 50, 2 * MB, 0, 0, 0}, 1, 2 * MB,
     {17000, 0}, {17000, 0}},
    {"4 sources", {100, 50, SOCKET_SIZE, 0, 0, 0}, 4, 7 * MB,
     {2700, 30}, {2600, 20}},
    {"4 lossy sources", {100, 50, MB, 10, 0, 0}, 4, 7 * MB,
     {3600, 125}, {3500, 125}},
    {"lossy, jittery", {100, 2, MB, 10, 10000, 0}, 1, 4 * MB,
     {3500, 350}, {3500, 350}},
    {"9 jittery sources", {100, 0, MB, 10, 10000, 0}, 9, 3 * MB,
     {6000, 160}, {6000, 160}},
    {"255 sources", {100, 50, SOCKET_SIZE, 0, 0, 0}, 255, 200000,
     {4800, 20}, {4600, 20}},
    {"255 local sources", {1000, 0, SOCKET_SIZE, 0, 0, 0}, 255, 100000,
     {240, 25}, {230, 10}},
    {"255 tiny sources", {100, 50, SOCKET_SIZE, 0, 0, 0}, 255, 500,
     {1100, 0}, {950, 0}},
    {"30 slow sources", {1, 50, 20000, 0, 0, 0}, 30, 100000,
     {26500, 80}, {26500, 80}},
    {"255 receivers", {100, 50, SOCKET_SIZE, 0, 0, 0}, -255, 200000,
     {6500, 650}, {6500, 850}},
    {"8 receivers", {10, 50, 64000, 0, 0, 0}, -8, 2 * MB,
     {15000, 190}, {15000, 190}},
};
/* clang-format on */

static void check_downloads(const struct scenario *is, unsigned seed,
                            struct limits limits) {
    unsigned ms;
    unsigned waste;

    for (unsigned i = 1; i < net.node_count; i++) {
        (void)start(is->peers < 0 ? i : 0, is->peers < 0 ? 0 : i, &served_key,
                    is->size + 100000);
    }
    ms = run(200000);
    waste = finish(TRANSFER_COMPLETE);
    if (ms > limits.ms || waste > limits.waste) {
        fail_msg("%s, seed %u: %u ms and %u/1000 wasted", is->name, seed, ms,
                 waste);
    }
    for (unsigned i = 0; i < 1000; i++) {
        run_millisecond();
    }
}

static void downloads_are_fast_and_waste_little(void **state) {
    (void)state;
    for (size_t i = 0; i < sizeof scenarios / sizeof scenarios[0]; i++) {
        const struct scenario *is = &scenarios[i];
        unsigned seeds = is->is.loss != 0 ? 3 : 1;

        for (unsigned seed = 1; seed <= seeds; seed++) {
            begin(is->is, (unsigned)abs(is->peers) + 1, is->size, seed);
            check_downloads(is, seed, is->first);
            check_downloads(is, seed, is->again);
            end();
        }
    }
}

/* ---- events during a download ------------------------------------------- */

static const struct conditions fast = {100, 50, 2 * MB, 0, 0, 0};

static void overhead_is_small(void **state) {
    (void)state;
    begin(fast, 2, 10 * MB, 1);
    (void)start(0, 1, &served_key, 10 * MB);
    (void)run(5000);
    assert_int_equal(finish(TRANSFER_COMPLETE), 0);
    /* The pieces alone cost 5.2 %. */
    assert_in_range(net.wire_bytes, 10520000, 10570000);
    assert_in_range(net.reads, 1, 10 * MB / 20000);
    end();
}

static void a_paused_source_sends_nothing_twice(void **state) {
    (void)state;
    for (unsigned at_ms = 0; at_ms < 1000; at_ms += 130) {
        begin(fast, 2, 10 * MB, 1);
        (void)start(0, 1, &served_key, 10 * MB);
        (void)run(at_ms);
        net.nodes[1].paused_until_us = net.now_us + 2 * SECOND;
        assert_in_range(at_ms + run(20000), 2800, 3600);
        assert_int_equal(finish(TRANSFER_COMPLETE), 0);
        end();
    }
}

static void a_paused_receiver_loses_only_its_overflow(void **state) {
    static const struct conditions local = {1000, 0, MB, 0, 0, 0};
    struct payload_download *transfer;

    (void)state;
    begin(local, NODES, 100000, 1);
    for (unsigned i = 1; i < NODES; i++) {
        transfer = start(0, i, &served_key, 100000);
    }
    (void)run(100);
    net.nodes[0].paused_until_us = net.now_us + 5 * SECOND;
    (void)run(4999);
    assert_int_equal(state_of(transfer), TRANSFER_RUNNING);
    assert_in_range(run(20000), 100, 400);
    assert_in_range(finish(TRANSFER_COMPLETE), 0, 15); /* one window */
    end();

    begin(fast, 2, 28 * MB, 1);
    (void)start(0, 1, &served_key, 28 * MB);
    (void)run(1500);
    net.nodes[0].paused_until_us = net.now_us + SECOND;
    assert_in_range(run(20000), 2000, 2700);
    assert_in_range(finish(TRANSFER_COMPLETE), 0, 25);
    end();
}

static void silent_sources_do_not_block_the_others(void **state) {
    struct payload_download *last = NULL;

    (void)state;
    begin(fast, 101, MB, 1);
    for (unsigned i = 1; i <= 100; i++) {
        net.nodes[i].paused_until_us = i < 100 ? UINT64_MAX : 0;
        last = start(0, i, &served_key, MB);
    }
    (void)run(2500);
    assert_int_equal(state_of(last), TRANSFER_COMPLETE);
    transfer_close(last);
    spool_close(net.fetches[--net.fetch_count].spool);
    (void)run(3000);
    (void)finish(TRANSFER_STALLED);
    end();
}

static void a_stalled_download_probes_and_resumes(void **state) {
    struct payload_download *transfer;

    (void)state;
    begin(fast, 2, 10 * MB, 1);
    transfer = start(0, 1, &served_key, 10 * MB);
    (void)run(500);
    net.is.loss = 100;
    (void)run(3000);
    assert_int_equal(state_of(transfer), TRANSFER_RUNNING);
    (void)run(600);
    assert_int_equal(state_of(transfer), TRANSFER_STALLED);
    net.requests = 0;
    (void)run(60000);
    assert_in_range(net.requests, 14, 18);
    net.is.loss = 0;
    assert_in_range(run(20000), 500, 5500);
    (void)finish(TRANSFER_COMPLETE);
    end();
}

static void another_source_continues_a_download(void **state) {
    struct payload_download *transfer;

    (void)state;
    begin(fast, 3, 20 * MB, 1);
    transfer = start(0, 1, &served_key, 20 * MB);
    (void)run(1500);
    transfer_set_source(transfer, node_time(), NULL);
    assert_int_equal(state_of(transfer), TRANSFER_STALLED);
    assert_true(transfers_due(net.nodes[0].all) == UINT64_MAX);
    for (unsigned ms = 0; ms < 1200; ms += 10) {
        set_source(transfer, 2);
        (void)run(10);
    }
    assert_in_range(finish(TRANSFER_COMPLETE), 1, 70); /* one window */
    end();
}

static void the_clock_may_jump(void **state) {
    static const uint64_t jumps_us[] = {3600 * SECOND, -(3600 * SECOND)};

    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        struct payload_download *transfer;

        begin(fast, 2, 10 * MB, 1);
        transfer = start(0, 1, &served_key, 10 * MB);
        (void)run(600);
        net.skew_us += jumps_us[i];
        assert_int_equal(state_of(transfer), TRANSFER_RUNNING);
        assert_in_range(run(20000), 400, 900);
        assert_int_equal(finish(TRANSFER_COMPLETE), 0);
        end();
    }
}

static void the_pace_follows_a_changing_path(void **state) {
    (void)state;
    begin((struct conditions){1, 50, 2 * MB, 0, 0, 0}, 2, 20 * MB, 1);
    (void)start(0, 1, &served_key, 20 * MB);
    (void)run(10000);
    assert_in_range(net.delay_max_us, 0, 400 * MS);
    net.is.mbits = 100;
    (void)run(2500);
    assert_in_range(net.piece_bytes, 8 * MB, 19 * MB);
    net.is.mbits = 2;
    net.is.queue = 20000;
    net.is.rtt_ms = 200;
    (void)run(100000);
    assert_in_range(finish(TRANSFER_COMPLETE), 0, 120);
    end();
}

/* ---- refusals ----------------------------------------------------------- */

static void assert_refused(const struct payload_key *key, size_t size_max) {
    (void)start(0, 1, key, size_max);
    assert_int_equal(run(1000), 51);
    (void)finish(TRANSFER_REFUSED);
}

static void a_source_refuses_what_it_cannot_serve(void **state) {
    struct payload_key other = served_key;
    struct payload_download *transfer;

    (void)state;
    begin(fast, 3, 500000, 1);
    other.kind++;
    assert_refused(&other, 500000);
    assert_refused(&served_key, 499999);
    (void)start(0, 1, &other, 1); /* the excess pieces drain meanwhile */
    (void)run(1000);
    (void)finish(TRANSFER_REFUSED);
    net.is_unreadable = true;
    assert_refused(&served_key, 500000);
    net.is_unreadable = false;
    transfer = start(0, 1, &served_key, 500000);
    (void)run(60);
    net.size--;
    set_source(transfer, 2);
    (void)run(1000);
    (void)finish(TRANSFER_REFUSED);
    end();
}

static void a_peer_draws_eight_copies_a_day(void **state) {
    (void)state;
    begin(fast, 3, 500000, 1);
    for (unsigned i = 0; i < 9; i++) {
        (void)start(1, 0, &served_key, 500000);
        (void)run(5000);
        assert_true(i < 8 || net.piece_bytes <= 64 * 1188);
        (void)finish(i < 8 ? TRANSFER_COMPLETE : TRANSFER_REFUSED);
    }
    (void)start(2, 0, &served_key, 500000);
    (void)run(5000);
    (void)finish(TRANSFER_COMPLETE);
    net.skew_us += 86400 * SECOND;
    (void)start(1, 0, &served_key, 500000);
    (void)run(5000);
    (void)finish(TRANSFER_COMPLETE);
    end();
}

/* The last piece of the largest payload, in the smallest datagrams. */
static void datagrams_have_the_specified_bytes(void **state) {
    static const uint8_t header[] = {0x87, 1, 2,    3,    4,    0,
                                     0,    0, 0x20, 0xe2, 0x92, 0x21};
    uint8_t request[48] = {0x86, 1, 2, 3, 4, SERVED, 1, 2, 3};
    struct qres_address from = address_of(1);
    uint8_t expected[152];
    const struct packet *reply;

    (void)state;
    begin((struct conditions){100, 50, MB, 0, 0, 256}, 2, 1 << 29, 1);
    qres_store16(request + 38, 2200290 / 64);
    qres_store64(request + 40, UINT64_MAX << 2200290 % 64);
    assert_false(
        transfers_receive(net.nodes[0].all, 0, &from, request, sizeof request));
    reply = net.wires[1].first;
    assert_null(reply->next);
    assert_int_equal(reply->size, sizeof header + sizeof expected);
    assert_memory_equal(reply->bytes, header, sizeof header);
    fill(net.size - sizeof expected, expected, sizeof expected);
    assert_memory_equal(reply->bytes + sizeof header, expected,
                        sizeof expected);
    end();
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(downloads_are_fast_and_waste_little),
        cmocka_unit_test(overhead_is_small),
        cmocka_unit_test(a_paused_source_sends_nothing_twice),
        cmocka_unit_test(a_paused_receiver_loses_only_its_overflow),
        cmocka_unit_test(silent_sources_do_not_block_the_others),
        cmocka_unit_test(a_stalled_download_probes_and_resumes),
        cmocka_unit_test(another_source_continues_a_download),
        cmocka_unit_test(the_clock_may_jump),
        cmocka_unit_test(the_pace_follows_a_changing_path),
        cmocka_unit_test(a_source_refuses_what_it_cannot_serve),
        cmocka_unit_test(a_peer_draws_eight_copies_a_day),
        cmocka_unit_test(datagrams_have_the_specified_bytes)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
