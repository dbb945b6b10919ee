/*
 * small_net.h: a few members of a swarm and the datagrams between them.
 *
 * Tests: support of room swarm; no library, so that it runs on every target.
 */
#ifndef SMALL_NET_H
#define SMALL_NET_H

#include <string.h>

#include "conform_signer.h"
#include "qres/averager.h"

#ifndef NET_WINDOW /* bytes; tests of large models take more than a board has */
#define NET_WINDOW 40000
#endif

#ifndef NET_MEMBERS
#define NET_MEMBERS 6
#endif

#ifndef NET_DIMENSION /* at most */
#define NET_DIMENSION 60
#endif

enum { NET_NODES = NET_MEMBERS, NET_QUEUE = 256, NET_PIECES = 4 };

struct net_datagram {
    uint64_t at_us; /* 0: free */
    uint16_t to;
    uint16_t from;
    uint16_t size;
    uint8_t bytes[QRES_DATAGRAM_MAX];
};

struct net_member {
    uint64_t window[NET_WINDOW / 8];
    struct qres_node node;
    struct qres_node_parts parts;
    struct qres_node_config config;
    struct qres_assembly pieces[NET_PIECES];
    int32_t model[NET_DIMENSION];
    uint8_t key[QRES_KEY_SIZE];
    uint8_t stored[QRES_STORED_MAX(NET_DIMENSION)];
    uint32_t stored_size;
    uint32_t notes;            /* all that were ever raised */
    struct qres_notice notice; /* the last one of those that are watched */
    uint64_t timer_us;
    uint64_t clock_us;              /* its own clock minus the right time */
    uint64_t sent;                  /* bytes */
    struct qres_averager *averager; /* in a vector swarm; or NULL */
    unsigned averager_events;       /* of the last step */
    uint8_t is_off;
};

struct small_net {
    struct qres_swarm_policy policy;
    struct net_member members[NET_NODES];
    struct net_datagram queue[NET_QUEUE];
    struct qres_node_work work;
    struct qres_effects effects;
    struct qres_rng rng;
    uint64_t now_us;
    uint64_t sent;       /* bytes */
    unsigned loss;       /* of 256 */
    uint32_t watched;    /* of enum qres_note */
    uint8_t knows_peers; /* 1: hosts say whose datagrams come */
    /* Sees each event of a member and its effects; or NULL. */
    void (*watch)(struct small_net *net, unsigned index,
                  const struct qres_node_event *event);
};

static inline struct qres_address net_address(unsigned index) {
    struct qres_address address = {{0xfd}};

    qres_store16(address.bytes + 16, (uint16_t)(index + 1));
    return address;
}

/* All certificates are known to all, as from a list of founders. */
static inline const struct qres_certificate *net_find(void *context,
                                                      uint64_t serial) {
    struct small_net *net = context;

    return serial - 100 < NET_NODES
               ? &net->members[serial - 100].config.certificate
               : NULL;
}

static inline void net_put(void *context,
                           const struct qres_certificate *certificate) {
    (void)context;
    (void)certificate;
}

static inline void net_post(struct small_net *net, unsigned from,
                            const struct qres_send *send) {
    unsigned to = qres_load16(send->to.bytes + 16) - 1u;
    struct net_datagram *free = NULL;

    net->sent += send->size;
    for (unsigned i = 0; i < NET_QUEUE; i++) {
        free = net->queue[i].at_us == 0 ? &net->queue[i] : free;
    }
    if (free == NULL || to >= NET_NODES ||
        qres_rng_below(&net->rng, 256) < net->loss) {
        return;
    }
    free->at_us = net->now_us + 10000 + qres_rng_below(&net->rng, 50000);
    free->to = (uint16_t)to;
    free->from = (uint16_t)from;
    free->size = send->size;
    memcpy(free->bytes, send->bytes, send->size);
}

/* What a member did with an event. */
static inline void net_take(struct small_net *net, unsigned index,
                            const struct qres_node_event *event) {
    struct net_member *own = &net->members[index];

    if (net->watch != NULL) {
        net->watch(net, index, event);
    }
    own->notes |= net->effects.notes;
    own->timer_us = net->effects.timer_us - own->clock_us;
    for (uint32_t i = 0; i < net->effects.notice_count; i++) {
        if ((net->effects.notices[i].note & net->watched) != 0) {
            own->notice = net->effects.notices[i];
        }
    }
    for (uint32_t i = 0; i < net->effects.send_count; i++) {
        own->sent += net->effects.sends[i].size;
        net_post(net, index, &net->effects.sends[i]);
    }
}

/* One event of a member; what it wants stored is safe at once. */
static inline void net_step(struct small_net *net, unsigned index,
                            struct qres_node_event *event) {
    struct net_member *own = &net->members[index];
    struct qres_node_event stored = {.kind = QRES_EVENT_STORED,
                                     .bytes = own->stored};

    event->now_us = stored.now_us = net->now_us + own->clock_us;
    for (;;) {
        if (own->averager != NULL) {
            qres_averager_prepare(own->averager, &own->config, &own->parts,
                                  event->now_us);
        }
        qres_node_step(&own->node, &own->parts, event, &net->effects);
        if (own->averager != NULL) {
            own->averager_events =
                qres_averager_update(own->averager, &own->node, &own->parts,
                                     net->effects.store_size);
        }
        net_take(net, index, event);
        if (net->effects.store_size == 0) {
            return;
        }
        own->stored_size = net->effects.store_size;
        stored.size = own->stored_size;
        memcpy(own->stored, net->effects.store, own->stored_size);
        event = &stored;
    }
}

/* Power comes to a member; `stored` is what its store still has. */
static inline void net_start(struct small_net *net, unsigned index,
                             uint32_t stored_size) {
    struct net_member *own = &net->members[index];
    struct qres_node_event start = {
        .kind = QRES_EVENT_START, .bytes = own->stored, .size = stored_size};

    own->is_off = 0;
    own->notes = 0;
    qres_node_init(&own->node, &own->parts, index + net->now_us);
    net_step(net, index, &start);
}

static inline void net_member_init(struct small_net *net, unsigned index) {
    struct net_member *own = &net->members[index];
    struct qres_signer signer = conform_signer(net->policy.authority);
    struct qres_certificate *certificate = &own->config.certificate;

    own->key[0] = (uint8_t)(index + 1);
    own->config.policy = net->policy;
    certificate->roles = QRES_ROLE_MEMBER;
    certificate->serial = 100 + index;
    certificate->last_epoch = 1000;
    memcpy(certificate->swarm, net->policy.swarm, QRES_SWARM_ID_SIZE);
    memcpy(certificate->key, own->key, QRES_KEY_SIZE);
    qres_certificate_sign(certificate, &signer);
    own->config.address = net_address(index);
    own->config.contacts[0] = net_address((index + 1) % NET_NODES);
    own->config.contact_count = 1;
    for (int i = 0; i < NET_DIMENSION; i++) {
        own->model[i] = (int32_t)(index * 1000) + i;
    }
    own->parts.config = &own->config;
    own->parts.signer = conform_signer(own->key);
    own->parts.directory = (struct qres_directory){net_find, net_put, net};
    own->parts.window = (struct qres_window *)(void *)own->window;
    own->parts.model = own->model;
    own->parts.work = &net->work;
    own->parts.assemblies = own->pieces;
    own->parts.assembly_count = NET_PIECES;
}

/* Its policy is signed, and nobody has power yet. */
static inline int net_found(struct small_net *net) {
    struct qres_signer signer = conform_signer(net->policy.authority);
    uint8_t bytes[QRES_POLICY_SIZE];
    int result = qres_policy_sign(&net->policy, &signer, bytes);

    if (result == QRES_OK && qres_window_size(&net->policy) > NET_WINDOW) {
        return QRES_E_SPACE;
    }
    for (unsigned i = 0; i < NET_NODES && result == QRES_OK; i++) {
        net_member_init(net, i);
        net->members[i].is_off = 1;
    }
    return result;
}

/* A swarm that begins in a second; `datagram` as in its policy. */
static inline int net_init(struct small_net *net, uint64_t seed,
                           uint16_t datagram) {
    memset(net, 0, sizeof *net);
    qres_rng_init(&net->rng, seed, 1);
    net->now_us = 1000000;
    net->policy = (struct qres_swarm_policy){.authority = {0xaa},
                                             .start_us = 2000000,
                                             .period_us = 4000000,
                                             .fleet = NET_NODES,
                                             .speakers = NET_NODES,
                                             .history = 16,
                                             .authors = 8,
                                             .ripening = 2,
                                             .dimension = 8,
                                             .datagram = datagram};
    return net_found(net);
}

/* Lets the swarm live until a time: the earliest event first. */
static inline void net_run(struct small_net *net, uint64_t until_us) {
    for (;;) {
        struct qres_node_event event = {.kind = QRES_EVENT_TICK};
        struct net_datagram *next = NULL;
        uint64_t when = until_us;
        unsigned to = 0;

        for (unsigned i = 0; i < NET_NODES; i++) {
            if (!net->members[i].is_off && net->members[i].timer_us < when) {
                when = net->members[i].timer_us;
                to = i;
            }
        }
        for (unsigned i = 0; i < NET_QUEUE; i++) {
            if (net->queue[i].at_us != 0 && net->queue[i].at_us < when) {
                next = &net->queue[i];
                when = next->at_us;
                to = next->to;
            }
        }
        net->now_us = when > net->now_us ? when : net->now_us;
        if (when == until_us) {
            return;
        }
        if (next != NULL) {
            event = (struct qres_node_event){
                .kind = QRES_EVENT_DATAGRAM,
                .from = net_address(next->from),
                .peer = net->knows_peers ? 100u + next->from : 0,
                .bytes = next->bytes,
                .size = next->size};
            next->at_us = 0;
        }
        if (!net->members[to].is_off) {
            net_step(net, to, &event);
        }
    }
}

static inline uint64_t net_round_us(const struct small_net *net,
                                    uint64_t round) {
    return net->policy.start_us + round * net->policy.period_us;
}

/* How many members have the state of the first one that is on. */
static inline unsigned net_equal(struct small_net *net) {
    static struct qres_state first;
    static struct qres_state each;
    unsigned equal = 0;

    for (unsigned i = 0; i < NET_NODES; i++) {
        struct net_member *own = &net->members[i];

        if (own->is_off || !qres_node_state(&own->node, &own->parts, &each)) {
            continue;
        }
        first = equal == 0 ? each : first;
        equal += memcmp(first.digest, each.digest, sizeof each.digest) == 0;
    }
    return equal;
}

#endif
