/*
 * qres/join.h: the state machine with which a node joins a swarm.
 *
 * Module: swarm (layer 4). Spec: spec/protocol.md 9,
 * spec/tla/MidFlightJoin.tla.
 *
 * The node (qres/swarm.h) verifies signatures, compares nonces and runs timers,
 * and reports the results as events. The machine itself is small enough for
 * tests to explore every order of events. The swarm state includes the global
 * model, and is computed from the model updates that authors publish. JOIN and
 * STATE are protocol messages.
 */
#ifndef QRES_JOIN_H
#define QRES_JOIN_H

#include "qres/base.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The progress of a joining node. */
enum qres_join_state {
    QRES_JOIN_OFFLINE = 0,       /* not started, or without peers */
    QRES_JOIN_JOINING,           /* waiting for a response to JOIN */
    QRES_JOIN_RECEIVING_SUMMARY, /* provisional model; fetching updates */
    QRES_JOIN_VERIFYING,         /* swarm state computed, but unconfirmed */
    QRES_JOIN_SYNCED,            /* more than half of the authors agree */
    QRES_JOIN_BANNED,  /* permanent; rejoining requires a new certificate */
    QRES_JOIN_FOUNDING /* helping to create the first swarm state */
};
#define QRES_JOIN_STATE_COUNT 7

/* The inputs of the state machine. */
enum qres_join_event {
    QRES_JOIN_START = 0, /* power-on, or the first contact */
    QRES_JOIN_TIMEOUT,   /* no progress for a while */
    QRES_JOIN_SUMMARY,   /* received a signed STATE with the latest nonce */
    QRES_JOIN_STRANGE,   /* received any other STATE; ignored */
    QRES_JOIN_COMPUTED,  /* the stored updates yield a swarm state */
    QRES_JOIN_CONFIRMED, /* more than half of the authors report its digest */
    QRES_JOIN_CONTRADICTED, /* they do not, or the swarm state is gone */
    QRES_JOIN_LOST,    /* no peers remain; a computed swarm state is kept */
    QRES_JOIN_EVICTED, /* this node's certificate ended, or it equivocated */
    /*
     * Peers respond, but there is no swarm state: too few authors exist, or too
     * few have published within the time that an update needs to propagate.
     */
    QRES_JOIN_NOBODY
};
#define QRES_JOIN_EVENT_COUNT 10

/* Flags for the actions that the node must perform. */
enum qres_join_action {
    QRES_JOIN_NOTHING = 0,
    QRES_JOIN_ASK = 1,      /* send JOIN with a fresh nonce, to another peer */
    QRES_JOIN_PULL = 2,     /* request missing updates from another peer */
    QRES_JOIN_ADOPT = 4,    /* use the STATE's model, but do not publish it */
    QRES_JOIN_ANNOUNCE = 8, /* start publishing updates when selected */
    QRES_JOIN_DROP = 16,    /* discard the provisional model */
    QRES_JOIN_HUSH = 32     /* stop publishing updates */
};

/* The state machine. Zero it (OFFLINE) at start-up, also after a crash. */
struct qres_join {
    uint8_t state;       /* enum qres_join_state */
    uint8_t provisional; /* 1: the model was received, not computed */
    uint8_t may_speak;   /* 1: may publish; never while provisional */
    uint8_t asked;       /* 1: a JOIN is awaiting its response */
};

/*
 * Applies an event, updating the state and flags. An event that the current
 * state does not expect is ignored.
 *
 * Returns a set of enum qres_join_action. Cost: one scan of a small table. Does
 * not allocate. Not thread-safe for one machine.
 */
QRES_API unsigned qres_join_step(struct qres_join *join,
                                 enum qres_join_event event);

#ifdef __cplusplus
}
#endif

#endif
