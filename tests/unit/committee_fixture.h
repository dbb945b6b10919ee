/*
 * committee_fixture.h: a committee swarm with injected network faults.
 *
 * Tests: module swarm.
 */
#ifndef COMMITTEE_FIXTURE_H
#define COMMITTEE_FIXTURE_H

#include "rows.h"

#include "../conformance/committee_net.h"

enum { QUERY = 1, STATUS, PUSH, ACK, GET, PIECE, VOTE };
enum { RESULT, PROPOSAL, UPDATE, CERTIFICATE };
enum { AT_BODY = 9, AT_PIECE = 18, ALL = 0xff };
enum {
    UPDATE_SIZE =
        2 + QRES_CHANGE_SIZE(NET_COEFFICIENTS, 8) + QRES_SIGNATURE_SIZE
};

/* Drops the matching datagrams, or flips bits in them. */
struct fault {
    uint8_t type; /* 0: any */
    uint8_t from; /* one bit per node */
    uint8_t to;
    uint8_t object; /* of a PIECE */
    uint8_t at;
    uint8_t flip; /* 0: drop */
};

static struct committee_net net;
static struct net_node *const nodes = net.nodes;
static struct fault fault;
static unsigned votes[NET_NODES_MAX]; /* received from others */
static unsigned pieces[CERTIFICATE + 1];
static uint8_t updates[NET_NODES_MAX][UPDATE_SIZE]; /* last sent */

static inline int apply_fault(void *context, struct net_datagram *datagram) {
    uint8_t *bytes = datagram->bytes;

    (void)context;
    votes[datagram->to] += bytes[0] == VOTE && datagram->size > AT_BODY;
    if (bytes[0] == PIECE) {
        pieces[bytes[AT_BODY]]++;
    } else if (bytes[0] == PUSH) {
        memcpy(updates[datagram->from] + qres_load16(bytes + AT_BODY),
               bytes + AT_BODY + 2, datagram->size - AT_BODY - 2);
    }
    if ((fault.from >> datagram->from & fault.to >> datagram->to & 1) == 0 ||
        (fault.type != 0 && fault.type != bytes[0]) ||
        (fault.type == PIECE && fault.object != bytes[AT_BODY])) {
        return 1;
    }
    bytes[fault.at] ^= fault.flip;
    return fault.flip != 0;
}

static inline void drop(uint8_t type, uint8_t from, uint8_t to) {
    fault = (struct fault){.type = type, .from = from, .to = to};
}

static inline void open_swarm(unsigned count) {
    net_open(&net, count);
    net.filter = apply_fault;
    drop(0, 0, 0);
    memset(votes, 0, sizeof votes);
    memset(pieces, 0, sizeof pieces);
}

static inline struct qres_committee_model model_of(unsigned node) {
    struct qres_committee_model model;

    (void)qres_committee_get_model(nodes[node].member, &model);
    return model;
}

static inline struct qres_committee_status status_of(unsigned node) {
    struct qres_committee_status status;

    qres_committee_get_status(nodes[node].member, &status);
    return status;
}

/* One bit per node; 0 without a model. */
static inline unsigned contributors_of(unsigned node) {
    unsigned set = 0;

    for (uint32_t i = 0; i < model_of(node).contributors; i++) {
        set |= 1u << (qres_committee_contributor(nodes[node].member, i) - 1);
    }
    return set;
}

/* All running nodes hold the same result. */
static inline void expect_result(uint32_t step, unsigned contributors) {
    const struct qres_committee_model expected = model_of(1);

    assert_int_equal(contributors_of(1), contributors);
    assert_int_equal(expected.step, step);
    for (unsigned i = 0; i < NET_NODES_MAX; i++) {
        if (nodes[i].member != NULL) {
            const struct qres_committee_model model = model_of(i);

            assert_memory_equal(model.digest, expected.digest,
                                sizeof model.digest);
            assert_memory_equal(model.coefficients, expected.coefficients,
                                NET_COEFFICIENTS * sizeof(int32_t));
        }
    }
}

#endif
