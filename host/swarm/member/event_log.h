/*
 * event_log.h: records and replays the events of a node.
 *
 * Module: swarm/member. Requires libsodium.
 */
#ifndef QRES_HOST_EVENT_LOG_H
#define QRES_HOST_EVENT_LOG_H

#include <stddef.h>
#include <stdint.h>

#include "host_member.h"
#include "join_file.h"
#include "qres/outlet.h"

/* ==== Event record (event_record.c) ======================================= */

/* The records of an event log, as bytes. Spec: spec/event_log.md. */

enum {
    EVENT_MARK_SIZE = 6,
    EVENT_HEAD_MAX = 11, /* bytes of a record above its body */
    EVENT_EVENT_MAX = 64 + 10 * QRES_DIMENSION_MAX, /* of an event, without
                                                       what it carries */
    EVENT_SIGNATURES_MAX = 8,                       /* of a step */
    EVENT_EFFECTS_MAX = 32 + EVENT_SIGNATURES_MAX * (4 + QRES_SIGNATURE_SIZE),
    EVENT_NODE_MAX = JOIN_FILE_SIZE_MAX
};

/* ---- a log -------------------------------------------------------------- */

struct event_reader {
    const uint8_t *bytes;
    size_t size;
    size_t position; /* of the next record */
};

/* ---- bodies: those that read return 0 or QRES_E_DATA --------------------- */

/* A join file without its secret. */
struct event_node {
    struct join_file file;
    uint8_t flags; /* enum event_node_flag */
};

/* How the node was set when the event came. */
enum event_flag { EVENT_RELAYS = 16, EVENT_PAUSED = 32, EVENT_TOLD = 64 };

struct event_setting {
    unsigned flags;                        /* enum event_flag */
    uint16_t dimension;                    /* event_model_count() */
    int32_t model[QRES_DIMENSION_MAX + 1]; /* with EVENT_TOLD: parts.model */
};

/* What a step did. */
struct event_effects {
    uint32_t sent;    /* CRC-32C of its datagrams, with their addresses */
    uint32_t wanted;  /* and of all else that it wants of its host */
    uint16_t authors; /* of a state that it computed; 0: none */
    uint8_t signature_count;
    uint8_t digest[8]; /* of that state */
    struct {
        uint32_t message; /* CRC-32C of what was signed */
        uint8_t signature[QRES_SIGNATURE_SIZE];
    } signatures[EVENT_SIGNATURES_MAX];
};

/* ==== Event tap (event_tap.c) ============================================= */

/*
 * Sums up what a step of a node does. Spec: spec/event_log.md 4.
 *
 * A daemon that records and a replay listen to a step in the same way.
 */

struct event_tap {
    struct event_effects effects; /* of the step that was last */
    /* Where its datagrams go, as its outlet said; NULL: nowhere. */
    void (*send)(void *context, const struct qres_address *to,
                 const uint8_t *bytes, size_t size);
    void *context;
    struct qres_signer signer; /* the node's own */
};

/* ==== Event log (event_log.c) ============================================= */

/*
 * Writes down what happens to a node, so that it can be replayed. Spec:
 * spec/event_log.md.
 *
 * An event is in the file before the node handles it: what brings a process
 * down is there as well. Secret keys are not.
 */

struct event_log;

/*
 * Opens or goes on with a log that its owner alone can read.
 *
 *   size  in  bytes that it may take on the disk. When it has half of them, it
 *             becomes PATH.1 in the place of an older one, and PATH begins
 *             anew. Eight times what the node has in memory is the least
 *
 * NULL: it cannot be, which `fault` says.
 */
struct event_log *event_log_open(const char *path, uint64_t size,
                                 const struct join_file *file, int has_sensor,
                                 struct fault *fault);
void event_log_close(struct event_log *log);

/* Whether the disk has not taken what came last; it is tried again. */
int event_log_is_failing(const struct event_log *log);

/* ==== Event replay (event_replay.c) ======================================= */

/*
 * Does again what a node did, from its log of events. Spec: spec/event_log.md.
 *
 * Signatures that the node made are taken from the log; those of others are
 * verified, for which public keys are enough.
 */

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
