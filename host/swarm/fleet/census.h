/*
 * census.h: requests and forwards the status of all members.
 *
 * Module: swarm/fleet. Requires libsodium. Spec: spec/census.md.
 *
 * No socket and no clock: a host says what came and what time it is. Answers
 * go into a fleet_view, checked.
 */
#ifndef QRES_HOST_CENSUS_H
#define QRES_HOST_CENSUS_H

#include <stddef.h>
#include <stdint.h>

#include "qres/swarm.h"
#include "qres/training.h"

struct census_answer;
struct census_detail;
struct fleet_member;
struct fleet_view;

/* An aggregator of a committee swarm has a link to every member. */
enum { CENSUS_LINKS_MAX = QRES_TRAINING_MEMBERS_MAX };

enum { CENSUS_WAYS = 32, CENSUS_NAMES = 256, CENSUS_COPIES = 16 };

enum {
    CENSUS_BUDGET = 32768, /* bytes per minute: spec 4 */
    CENSUS_BUDGET_EACH = 512,
    CENSUS_MISSES_MAX = 8
};

/* What a host does for its census. */
struct census_port {
    void (*send)(void *context, const struct qres_address *to,
                 const uint8_t *bytes, size_t size);
    /* Peers of its open links. Returns how many; `loss` is theirs, Q0.8. */
    unsigned (*links)(void *context, struct qres_address out[CENSUS_LINKS_MAX],
                      unsigned *loss);
    /* How the node is, but for serial, turn and signature; 0: it is private. */
    int (*look)(void *context, struct census_answer *own);
    void (*random)(void *out, size_t size);
    void *context;
};

struct census_config {
    const struct qres_swarm_policy *policy;
    const struct qres_certificate *certificate; /* of this node */
    struct qres_signer signer;                  /* signs and verifies */
    struct fleet_view *view;                    /* of all members */
    uint32_t speed; /* of `now_us`: see qres/link.h */
    struct census_port port;
    /* Gets the context of the port. NULL: the node reports no details. */
    void (*describe)(void *context, struct census_detail *own);
};

/* A question of another member, and what goes back to it. */
struct census_way {
    uint64_t name;                             /* 0: unused */
    struct qres_address from[QRES_ACTIVE_MAX]; /* it came from; back to [0] */
    uint64_t begun_us;
    uint64_t due_us; /* 0: nothing waits */
    uint8_t from_count;
    uint8_t steps;
    uint8_t wants_certificate;
    uint8_t is_asked; /* it was handed on, and answered */
    uint8_t turn;     /* of this node's next answer */
    uint8_t copy;     /* the next place in `copies` */
    uint8_t answer_steps;
    uint16_t size; /* of what waits in `answers` */
    uint64_t copies[CENSUS_COPIES];
    uint8_t answers[QRES_DATAGRAM_MAX];
};

struct census_watch {
    uint64_t tried_us[CENSUS_MISSES_MAX + 1]; /* queries, newest first */
    uint64_t detailed_us;                     /* the last query for details */
    unsigned copies; /* of each datagram, against loss */
};

/* Fields belong to census.c. */
struct census {
    const struct census_config *config;
    uint64_t own[2];   /* names of its last questions, the newest first; or 0 */
    uint64_t asked_us; /* when it asked last; 0: never */
    uint64_t first_us; /* when it did so after a pause */
    uint64_t minute_us;
    uint64_t spent;  /* bytes for others in this minute */
    uint64_t sent;   /* bytes in all, with UDP and IP */
    uint64_t forged; /* answers that were none */
    uint8_t asked;   /* questions since that pause, but for the first */
    uint8_t lacks_certificates;
    uint8_t is_changed; /* that is still to be told */
    uint8_t name;       /* the next place in `names`, */
    uint8_t way;        /* and in `ways` */
    struct census_watch watch;
    uint64_t names[CENSUS_NAMES];
    struct census_way ways[CENSUS_WAYS];
};

/* It is zeroed; `config` must outlive it. */
void census_begin(struct census *census, const struct census_config *config);

/* Somebody looks: asks, unless it did a moment ago. */
void census_ask(struct census *census, uint64_t now_us);
/* The same, but also for details, and sooner if a member is late: spec 6. */
void census_watch(struct census *census, uint64_t now_us);
/* Whether a member has missed enough rounds and queries to be overdue. */
int census_is_missed(const struct census *census,
                     const struct fleet_member *member, uint64_t now_us);
/* What came of its questions so far. */
enum census_state {
    CENSUS_IDLE,      /* it did not ask of late */
    CENSUS_GATHERING, /* the first answers after a pause are on their way */
    CENSUS_ASKED      /* who is there has answered, but for losses */
};
enum census_state census_state(const struct census *census, uint64_t now_us);
/* The node's own regime, trouble or healer has changed. */
void census_change(struct census *census);
/* A datagram came; 0: it is none of a census. */
int census_hear(struct census *census, uint64_t now_us,
                const struct qres_address *from, const uint8_t *bytes,
                size_t size);
/* To be called at census_due(), which changes with every call. */
void census_tick(struct census *census, uint64_t now_us);
uint64_t census_due(const struct census *census);

#endif
