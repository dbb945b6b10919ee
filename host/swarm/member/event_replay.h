/*
 * event_replay.h: does again what a node did, from its log of events.
 *
 * Module: swarm/member. Spec: spec/event_log.md.
 *
 * Signatures that the node made are taken from the log; those of others are
 * verified, for which public keys are enough.
 */
#ifndef EVENT_REPLAY_H
#define EVENT_REPLAY_H

#include "event_memory.h"
#include "event_tap.h"

/* What a look at the log brought. */
enum event_look {
    EVENT_LOOK_END,    /* there is no more */
    EVENT_LOOK_NODE,   /* the events of a node follow: `node` */
    EVENT_LOOK_EVENT,  /* it is there, to be handled: `event` */
    EVENT_LOOK_FAULT,  /* bytes from `position` on were left out: `reason` */
    EVENT_LOOK_MISSING /* there is no memory */
};

/* Where a replay and the log differ; bits. */
enum event_difference {
    EVENT_OTHER_STATE = 1,  /* the model of the round */
    EVENT_OTHER_SIGNED = 2, /* what it signs */
    EVENT_OTHER_SENT = 4,   /* datagrams */
    EVENT_OTHER_WANTED = 8  /* the time it waits for, what it stores or notes */
};

struct event_replay {
    struct event_reader reader;
    struct event_tap tap;
    struct member *member; /* NULL: its events were not found yet */
    struct member_inside inside;
    struct event_node node;
    struct qres_node_event event; /* that is next, or was last */
    struct event_effects wanted;  /* of it, by the log */
    uint64_t last_us;
    size_t position;    /* where in the log the last look began */
    const char *reason; /* of a fault */
    uint8_t is_trusted; /* set it behind open: memory is taken up as it is.
                           Wrong bytes there can do anything */
    uint8_t has_begun;  /* its state is known */
    uint8_t goes_on;    /* its events began in another file */
    uint8_t is_last;    /* the log ends with this event: its effects may be
                           missing */
    uint8_t has_effects;
    struct event_setting setting;
    /* What it did with the event, for who looks on. */
    struct qres_outlet outlet;
    uint8_t datagram[QRES_DATAGRAM_MAX]; /* the last one */
    uint8_t store[QRES_STORED_MAX(QRES_DIMENSION_MAX)];
    struct qres_notice notices[QRES_NOTICES_MAX];
    struct qres_drop drops[QRES_DROPS_MAX];
};

/* `bytes` must outlive it. Zeroed, it may be closed. */
void event_replay_open(struct event_replay *replay, const uint8_t *bytes,
                       size_t size);
void event_replay_close(struct event_replay *replay);

/* Looks for the next event, and prepares the node for it. */
enum event_look event_replay_look(struct event_replay *replay);
/* Handles the event; 0, or the differences: enum event_difference. */
unsigned event_replay_handle(struct event_replay *replay);

#endif
