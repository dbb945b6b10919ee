/*
 * member_state.h: the memory of a member; private to this module.
 *
 * Module: swarm/member.
 */
#ifndef MEMBER_STATE_H
#define MEMBER_STATE_H

#include "known_keys.h"
#include "member_committee.h"
#include "qres/roster.h"

#define SAMPLES_LEAST 64u /* before its weights are worth publishing */

enum {
    PEERS = 64,   /* that have keys: 5 links, and who asks for one */
    GONE = 16,    /* addresses out of reach that the node is to be told */
    DROPPED = 16, /* peers that are heard no more */
    PIECES = 16   /* datagrams in pieces that are under way, or lost */
};

struct member {
    struct member_port port;
    struct node_keys keys;
    struct known_keys *known;
    struct qres_node node;
    struct qres_node_config config;
    struct qres_node_parts parts;
    struct qres_node_work work;
    struct qres_mind mind;
    struct qres_mind_desk desk;
    struct qres_cures cures;
    struct qres_judge judge;
    uint8_t invalid_proofs[QRES_REPUTATION_MAX]; /* by entry of its scores */
    struct neighbours *neighbours; /* in the place of a mind; or NULL */
    struct member_vector vector;
    struct member_committee *committee; /* replaces `node`; or NULL */
    struct qres_roster roster;
    struct event_log *log; /* or NULL */
    struct qres_link_config link;
    struct qres_link_peer peers[PEERS];
    struct link_tables link_tables;
    int32_t merged[QRES_DIMENSION_MAX];
    int32_t model[QRES_DIMENSION_MAX]; /* the words of neighbours */
    struct delivery delivery;
    struct qres_address gone[GONE];
    struct qres_drop dropped[DROPPED]; /* a ring */
    uint64_t foreign;                  /* datagrams, while it had links */
    uint64_t now_us;                   /* of the last event */
    uint64_t due_us;
    uint32_t gone_count;
    uint32_t dropped_count;
    uint32_t samples; /* up to SAMPLES_LEAST */
    uint32_t spoken_size;
    uint32_t storing; /* bytes that are on their way to the disk */
    uint8_t has_sensor;
    uint8_t own_contacts; /* bits of contacts that are its own addresses */
    uint8_t is_parked;    /* 1: it has to begin anew */
    uint32_t learned;     /* samples, also of replaced learners; saturating */
    uint8_t is_blurred;   /* its mind is its own, and the node has none */
    uint8_t spoken[QRES_STORED_MAX(QRES_DIMENSION_MAX)];
    uint8_t stored[QRES_STORED_MAX(QRES_DIMENSION_MAX)];
    uint8_t store[QRES_STORED_MAX(QRES_DIMENSION_MAX)];
    uint8_t datagram[QRES_DATAGRAM_MAX];
    struct qres_notice notices[QRES_NOTICES_MAX];
    struct qres_drop drops[QRES_DROPS_MAX];
};

#endif
