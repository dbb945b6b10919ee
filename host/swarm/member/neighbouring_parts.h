/*
 * neighbouring_parts.h: what is between neighbouring.c and neighbouring_pack.c.
 *
 * Module: swarm/member.
 */
#ifndef NEIGHBOURING_PARTS_H
#define NEIGHBOURING_PARTS_H

#include "neighbouring.h"

enum { MEANS = 256, COLUMNS_MOST = QRES_NEIGHBOURS_MAX * JOIN_COLUMNS };

/* Readings of an hour. */
struct mean {
    uint64_t hour; /* since round 0, plus 1; 0: free */
    int64_t sum;   /* above the middle, in millionths */
    int64_t count;
};

/* What was said of a place and column. */
struct told {
    uint8_t state;   /* enum qres_sensor_state, or 0: nothing that lasts */
    int32_t off;     /* mean of own - expected, in 1/64 of a word's unit */
    int64_t since_s; /* of that state */
};

struct neighbours {
    const struct join_file *file;
    struct neighbours_port port;
    struct qres_swarm_policy policy;
    uint64_t hour_us;
    uint64_t heard;                        /* the round that was judged last */
    uint64_t authors[QRES_NEIGHBOURS_MAX]; /* of places; 0: nobody spoke */
    struct told told[COLUMNS_MOST];        /* [columns][places] */
    bool is_gone[QRES_NEIGHBOURS_MAX];     /* all columns, that was told */
    struct mean means[JOIN_COLUMNS][MEANS];
    struct qres_neighbourhood *hood;
};

#endif
