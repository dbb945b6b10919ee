/*
 * conform_node.c: conformance of nodes: a small swarm lives for a while.
 *
 * Tests: conformance of room swarm. Spec: spec/protocol.md 7 to 10.
 */
#include "internal/node_replay.h"
#include "qres/outlet.h"
#include "qres/report.h"
#include "qres/roster.h"

#include "conform.h"
#include "scratch.h"
#include "small_net.h"

static void fold_member(struct conform *c, const struct net_member *own) {
    static struct qres_state state;

    conform_i32(c, qres_node_state(&own->node, &own->parts, &state));
    conform_bytes(c, state.digest, sizeof state.digest);
    conform_u32(c, state.authors);
    conform_u32(c, own->notes);
    conform_u32(c, own->node.join.state);
    conform_u64(c, own->timer_us);
}

/* What a host sees of each member, and a goodbye. */
static void fold_reports(struct conform *c, struct small_net *net) {
    static struct qres_report report;

    conform_section(c, "node.report");
    for (unsigned i = 0; i < NET_NODES; i++) {
        struct qres_node_event stop = {.kind = QRES_EVENT_STOP};

        qres_node_report(&net->members[i].node, &net->members[i].parts,
                         &report);
        conform_u64(c, report.round);
        conform_u64(c, report.spoken);
        conform_u32(c, report.held);
        conform_u32(c, report.authors);
        conform_u32(c, report.loss);
        conform_bytes(c, report.digest, sizeof report.digest);
        for (unsigned k = 0; k < report.link_count; k++) {
            conform_bytes(c, report.links[k].peer.bytes, QRES_ADDRESS_SIZE);
            conform_u32(c, report.links[k].loss_in);
        }
        net_step(net, i, &stop);
        conform_u32(c, net->effects.send_count);
    }
}

/* The same with a small roster gives this window, or the digest tells. */
static void restore_small(struct conform *c, const struct small_net *net,
                          struct net_member *own, const uint8_t *image,
                          size_t size) {
    static struct qres_roster_card cards[2];
    struct qres_small_roster roster;
    uint64_t digest = qres_window_digest(own->parts.window, 1);

    qres_small_roster_init(&roster, cards, 2, &own->config.certificate,
                           &own->parts.work->certificate, own->parts.window);
    own->parts.directory = qres_small_roster_directory(&roster);
    qres_node_init(&own->node, &own->parts, 1);
    if (qres_node_restore(&own->parts, net->now_us, image, size) != QRES_OK ||
        qres_window_digest(own->parts.window, 1) != digest) {
        conform_u64(c, qres_window_digest(own->parts.window, 1));
    }
}

/* A member with room for few certificates is saved and comes back. */
static void fold_save(struct conform *c, struct small_net *net) {
    static struct qres_roster_entry entries[3];
    struct net_member *own = &net->members[0];
    struct qres_roster roster;
    uint8_t *image = (uint8_t *)net->queue; /* nothing is under way */
    size_t size = qres_node_save(&own->parts, image, sizeof net->queue);

    conform_section(c, "node.save");
    conform_bytes(c, image, size);
    qres_roster_init(&roster, entries, 3, &own->config.certificate,
                     own->parts.window);
    own->parts.directory = qres_roster_directory(&roster);
    qres_node_init(&own->node, &own->parts, 1);
    conform_i32(c, qres_node_restore(&own->parts, net->now_us, image, size));
    conform_u64(c, qres_window_digest(own->parts.window, 1));
    conform_u32(c, qres_window_authors(own->parts.window));
    conform_u32(c, roster.count);
    conform_u64(c, entries[2].certificate.serial);
    restore_small(c, net, own, image, size);
}

static void fold_send(void *context, const struct qres_address *to,
                      const uint8_t *bytes, size_t size) {
    conform_bytes(context, to->bytes, sizeof to->bytes);
    conform_bytes(context, bytes, size);
}

/* Members in small frames whose datagrams go one by one. */
static void fold_outlet(struct conform *c, struct small_net *net) {
    static uint8_t datagram[QRES_DATAGRAM_MAX];
    struct qres_outlet outlet = {.send = fold_send,
                                 .context = c,
                                 .datagram = datagram,
                                 .store = net->effects.store,
                                 .notices = net->effects.notices,
                                 .drops = net->effects.drops,
                                 .notice_limit = QRES_NOTICES_MAX,
                                 .drop_limit = QRES_DROPS_MAX};

    conform_section(c, "node.outlet");
    conform_i32(c, net_init(net, 5, 100));
    for (unsigned i = 0; i < NET_NODES; i++) {
        net_start(net, i, 0);
    }
    /* In a small swarm, this must not change any datagram. */
    qres_node_use_legacy_requests(&net->members[0].node);
    net_run(net, net_round_us(net, 6));
    for (unsigned i = 0; i < NET_NODES; i++) {
        struct qres_node_event tick = {.kind = QRES_EVENT_TICK};

        tick.now_us = net->now_us + net->policy.period_us / 4;
        qres_node_handle(&net->members[i].node, &net->members[i].parts, &tick,
                         &outlet);
        conform_u32(c, outlet.notes);
        conform_u64(c, outlet.timer_us);
        conform_u32(c, outlet.send_count);
        conform_bytes(c, outlet.store, outlet.store_size);
    }
}

void conform_node(struct conform *c) {
    struct small_net *net = (struct small_net *)(void *)conform_scratch;

    _Static_assert(sizeof *net <= SCRATCH_SIZE, "the net fits");
    conform_section(c, "node");
    for (unsigned loss = 0; loss <= 100; loss += 100) {
        conform_i32(c, net_init(net, loss + 1, loss == 0 ? 1200 : 100));
        net->loss = loss;
        for (unsigned i = 0; i < NET_NODES; i++) {
            net_start(net, i, 0);
        }
        for (uint64_t round = 4; round <= 12; round += 4) {
            net_run(net, net_round_us(net, round));
            conform_u64(c, net->sent);
            for (unsigned i = 0; i < NET_NODES; i++) {
                fold_member(c, &net->members[i]);
            }
        }
    }
    fold_reports(c, net);
    fold_save(c, net);
    fold_outlet(c, net);
}
