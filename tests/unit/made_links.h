/*
 * made_links.h: members that talk over a seeded channel which loses, delays,
 * doubles and reorders datagrams.
 *
 * Tests: support of host room link. Keys are real; signatures are modelled.
 */
#ifndef QRES_TESTS_MADE_LINKS_H
#define QRES_TESTS_MADE_LINKS_H

#include <stdlib.h>

#include "link_peers.h"
#include "made_swarm.h"
#include "swarm_crypto.h"

#ifndef MADE_ENDS
#define MADE_ENDS 4
#endif

enum { ENDS = MADE_ENDS, PLACES = 6, FLYING = 512, HEARD = 64 };

#define MADE_START_US UINT64_C(1800000000000000)
#define SECOND_US     UINT64_C(1000000)

struct flying {
    uint64_t time_us; /* 0: free */
    uint64_t order;   /* of those that arrive at one time */
    struct qres_address from;
    struct qres_address to;
    size_t size;
    uint8_t bytes[QRES_DATAGRAM_MAX + QRES_LINK_OVERHEAD];
};

struct made_end {
    struct qres_link_session session;
    struct qres_link_config config;
    struct qres_link_peer places[PLACES];
    struct link_tables tables;
    struct qres_certificate certificate;
    struct qres_address address;
    struct made_links *links;
    uint64_t refuses; /* this serial */
    /* What the host was told. */
    unsigned opened;
    unsigned closed;
    unsigned refused;
    unsigned revoked;
    enum qres_link_reason reason; /* of the last end */
    uint64_t claimed;             /* the serial of the last who was refused */
    uint64_t serial;              /* of the last peer that spoke */
    unsigned heard;               /* datagrams */
    uint8_t first[HEARD];         /* their first bytes */
};

struct made_links {
    struct made_swarm swarm;
    struct made_end ends[ENDS];
    struct flying flying[FLYING];
    uint64_t now_us;
    uint64_t draws;
    uint64_t sent;
    unsigned loss;        /* of 100 datagrams */
    unsigned doubled;     /* of 100 that arrive */
    uint64_t delay_us;    /* of the quickest */
    uint64_t spread_us;   /* the slowest take longer by that */
    unsigned kinds[5];    /* datagrams that were sent: call, answer, .. */
    size_t bytes;         /* of all of them */
    struct flying *taped; /* room for `tape` copies of what is sent, or NULL */
    unsigned tape;
    unsigned tape_size;
};

/* Ephemeral keys need not be secret here, but differ. */
static uint64_t made_seed = 1;

static inline void made_random(void *context, void *out, size_t size) {
    uint8_t *bytes = out;

    (void)context;
    for (size_t i = 0; i < size; i++) {
        bytes[i] = (uint8_t)(random_u64(&made_seed) >> 56);
    }
}

static inline struct qres_address made_address(unsigned number) {
    struct qres_address address = {{0xfd, 0}};

    address.bytes[15] = (uint8_t)number;
    address.bytes[17] = 7;
    return address;
}

static inline void made_fly(struct made_links *links,
                            const struct qres_address *from,
                            const struct qres_address *to, const uint8_t *bytes,
                            size_t size) {
    struct flying *free_one = links->flying;

    while (free_one->time_us != 0) {
        free_one++;
        assert_true(free_one < links->flying + FLYING);
    }
    free_one->time_us = links->now_us + links->delay_us +
                        random_u64(&links->draws) % (links->spread_us + 1);
    free_one->order = ++links->sent;
    free_one->from = *from;
    free_one->to = *to;
    free_one->size = size;
    memcpy(free_one->bytes, bytes, size);
}

static inline void made_carry(struct made_end *end,
                              const struct qres_link_effect *effect) {
    struct made_links *links = end->links;

    links->kinds[effect->bytes[0] - LINK_CALL]++;
    links->bytes += effect->size;
    if (links->tape_size < links->tape) {
        struct flying *copy = &links->taped[links->tape_size++];

        copy->from = end->address;
        copy->to = effect->address;
        copy->size = effect->size;
        memcpy(copy->bytes, effect->bytes, effect->size);
    }
    if (random_u64(&links->draws) % 100 < links->loss) {
        return;
    }
    made_fly(links, &end->address, &effect->address, effect->bytes,
             effect->size);
    if (random_u64(&links->draws) % 100 < links->doubled) {
        made_fly(links, &end->address, &effect->address, effect->bytes,
                 effect->size);
    }
}

static inline void made_effect(void *context,
                               const struct qres_link_effect *effect) {
    struct made_end *end = context;

    switch (effect->kind) {
    case QRES_LINK_SEND:
        made_carry(end, effect);
        break;
    case QRES_LINK_DATAGRAM:
        assert_true(end->heard < HEARD);
        end->first[end->heard++] = effect->bytes[0];
        end->serial = effect->serial;
        assert_int_equal(effect->certificate->serial, effect->serial);
        break;
    case QRES_LINK_OPENED:
        end->opened++;
        assert_int_equal(effect->certificate->serial, effect->serial);
        break;
    case QRES_LINK_CLOSED:
        end->closed++;
        end->reason = effect->reason;
        break;
    case QRES_LINK_REFUSED:
        end->refused++;
        end->reason = effect->reason;
        end->claimed = effect->serial;
        break;
    case QRES_LINK_REVOKED:
        end->revoked++;
        break;
    }
}

static inline int made_refuses(void *context, uint64_t serial) {
    return ((struct made_end *)context)->refuses == serial;
}

/* An end starts, or starts again: it knows nobody. */
static inline void made_begin(struct made_links *links, unsigned number) {
    struct made_end *end = &links->ends[number];

    qres_link_begin(&end->session, &end->config, links->now_us);
}

/* The authority signs a certificate that was changed. */
static inline void made_sign(struct made_links *links, struct made_end *end) {
    struct qres_signer port = modelled_signer_port(&links->swarm.authority);

    qres_certificate_sign(&end->certificate, &port);
}

static inline struct made_links *made_links(uint64_t seed) {
    struct made_links *links = calloc(1, sizeof *links);

    assert_non_null(links);
    made_seed = seed;
    links->swarm = made_swarm();
    links->swarm.policy.start_us = MADE_START_US;
    links->now_us = MADE_START_US + SECOND_US;
    links->draws = seed * 2 + 1;
    links->delay_us = 5000;
    for (unsigned i = 0; i < ENDS; i++) {
        struct made_end *end = &links->ends[i];
        struct made_member member = made_member(&links->swarm, 100 + i);
        struct qres_signer port = modelled_signer_port(&links->swarm.authority);
        uint8_t secret[NOISE_KEY_SIZE] = {0, (uint8_t)(i + 1)};

        end->links = links;
        end->address = made_address(i);
        end->certificate = member.certificate;
        end->config =
            (struct qres_link_config){.policy = &links->swarm.policy,
                                      .certificate = &end->certificate,
                                      .signer = port,
                                      .peers = end->places,
                                      .peer_count = PLACES,
                                      .random = made_random,
                                      .is_refused = made_refuses,
                                      .effect = made_effect,
                                      .context = end};
        link_config_complete(&end->config, &end->tables, secret);
        memcpy(end->certificate.transport, end->config.pair.key, QRES_KEY_SIZE);
        made_sign(links, end);
        made_begin(links, i);
    }
    return links;
}

static inline void made_arrive(struct made_links *links, struct flying *place) {
    struct flying arrived = *place;
    const struct flying *flying = &arrived;

    place->time_us = 0;
    for (unsigned i = 0; i < ENDS; i++) {
        struct made_end *end = &links->ends[i];

        if (memcmp(&end->address, &flying->to, sizeof flying->to) == 0) {
            qres_link_receive(&end->session, links->now_us, &flying->from,
                              flying->bytes, flying->size);
        }
    }
}

/* The next thing that happens until then: 0 if there is none. */
static inline int made_step(struct made_links *links, uint64_t until_us) {
    struct flying *next = NULL;
    struct made_end *due = NULL;
    uint64_t time_us = until_us;

    for (unsigned i = 0; i < FLYING; i++) {
        struct flying *flying = &links->flying[i];

        if (flying->time_us != 0 &&
            (flying->time_us < time_us ||
             (flying->time_us == time_us &&
              (next == NULL || flying->order < next->order)))) {
            next = flying;
            time_us = next->time_us;
        }
    }
    for (unsigned i = 0; i < ENDS; i++) {
        uint64_t due_us = qres_link_due(&links->ends[i].session);

        if (due_us < time_us) {
            due = &links->ends[i];
            time_us = due_us;
        }
    }
    links->now_us = time_us;
    if (due != NULL) {
        qres_link_tick(&due->session, time_us);
    } else if (next != NULL) {
        made_arrive(links, next);
    }
    return due != NULL || next != NULL;
}

static inline void made_run(struct made_links *links, uint64_t for_us) {
    uint64_t until_us = links->now_us + for_us;

    while (made_step(links, until_us)) {
    }
}

/* One end says a datagram of 50 bytes that begins with `first`. */
static inline void made_say(struct made_links *links, unsigned from,
                            unsigned to, uint8_t first) {
    uint8_t bytes[50] = {first};

    qres_link_send(&links->ends[from].session, links->now_us,
                   &links->ends[to].address, bytes, sizeof bytes);
}

/* 1 if an end has keys for another, and knows that they are there as well. */
static inline int made_is_linked(struct made_links *links, unsigned from,
                                 unsigned to) {
    struct qres_link_peer *peer = qres_link_peers_at(
        &links->ends[from].session.peers, &links->ends[to].address);

    return peer != NULL && qres_link_peer_keys(peer)->is_confirmed;
}

#endif
