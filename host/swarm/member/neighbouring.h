/*
 * neighbouring.h: exchanges readings with neighbouring members.
 *
 * Module: swarm/member. Requires libsodium. Spec: spec/protocol.md 14.
 *
 * Readings become means of an hour by their own times, and the words of the
 * next round. What the words of all places say comes back as events, and as an
 * hour of all places once it does not change any more.
 */
#ifndef QRES_HOST_NEIGHBOURING_H
#define QRES_HOST_NEIGHBOURING_H

#include <stdbool.h>
#include <stdint.h>

#include "qres/trust.h"

struct join_column;
struct join_file;

struct neighbours;

#define NEIGHBOURS_ALL UINT32_MAX /* columns of a place */

/* A sensor is not as it was: suspect, still, missing, or well again. */
struct neighbour_event {
    uint64_t author; /* serial of who speaks for the place */
    uint64_t before; /* who did, if it was replaced; else 0 */
    uint32_t column; /* or NEIGHBOURS_ALL */
    uint8_t state;   /* enum qres_sensor_state */
    uint8_t was;     /* of an event that is over; else 0 */
    bool is_anew;    /* suspect for so long that it is known anew */
    int64_t since_s; /* when it began, which is before it was noticed */
    double off;      /* mean of own - expected of late */
    double expected; /* by the others, now; NaN: nothing */
    double bound;    /* 19 of 20 readings were within it */
};

enum neighbour_status {
    NEIGHBOUR_UNKNOWN,
    NEIGHBOUR_ESTIMATED, /* by the others; never a word of its own */
    NEIGHBOUR_EXACT,     /* the mean of what its sensor read */
    NEIGHBOUR_FROZEN,    /* that, but it stood still, */
    NEIGHBOUR_SUSPECT    /* or left what is usual between it and others */
};

struct neighbour_value {
    double value; /* NaN: unknown */
    double bound; /* of an estimate; else 0 */
    uint8_t status;
};

/* What a host hears. None of these calls the member. */
struct neighbours_port {
    void (*event)(void *context, const struct neighbour_event *event);
    /* Hours in order, each once; those in which nobody spoke are left out. */
    void (*hour)(void *context, int64_t time_s,
                 const struct neighbour_value *values); /* [places][columns] */
    void *context;
};

/* NULL: out of memory. `file` is one of a neighbourhood, and outlives it. */
struct neighbours *neighbours_open(const struct join_file *file,
                                   const struct qres_swarm_policy *policy,
                                   const struct neighbours_port *port);
void neighbours_close(struct neighbours *neighbours);

/*
 * A reading of a column, in units of 10^-decimals, 0..6, by its own time.
 * False: words do not reach that far.
 */
bool neighbours_read(struct neighbours *neighbours, uint32_t column,
                     int64_t time_s, int64_t reading, uint32_t decimals);

/* ---- what it knows ------------------------------------------------------ */

struct neighbour_view {
    uint64_t author; /* who speaks for the place; 0: nobody did yet */
    uint8_t state;   /* enum qres_sensor_state */
    double value;    /* its last word; NaN: none */
    double expected;
    double bound;
    int64_t since_s; /* of a state that is not well; else 0 */
};

uint32_t neighbours_places(const struct neighbours *neighbours);
/* Hours until there are verdicts, for who is heard the longest. */
uint32_t neighbours_wait(const struct neighbours *neighbours);
void neighbours_look(const struct neighbours *neighbours, uint32_t place,
                     uint32_t column, struct neighbour_view *view);
/* Digits behind the point that a mean of a column has. */
int neighbours_decimals(const struct join_column *column);

#endif
