/*
 * qres/neighbourhood.h: finds faulty, stuck and offline sensors in a swarm.
 *
 * Module: swarm (layer 4). Spec: spec/protocol.md 14.
 *
 * A neighbourhood is a separate swarm of up to 16 ordinary nodes, with rounds
 * of one or a few hours. Its updates carry hourly sensor means instead of a
 * model. Verdicts depend only on the updates, so members that hold the same
 * updates reach identical verdicts. A member's place is its serial modulo
 * policy.fleet.
 *
 * When a round begins, call qres_neighbourhood_listen. Then pass the previous
 * round's means to qres_neighbourhood_speak, and set parts.model to the result.
 * The node publishes it when due.
 *
 * No function allocates. Threads must not share a neighbourhood.
 */
#ifndef QRES_NEIGHBOURHOOD_H
#define QRES_NEIGHBOURHOOD_H

#include "qres/watch.h"
#include "qres/window.h"

#ifdef __cplusplus
extern "C" {
#endif

#define QRES_NEIGHBOURS_MAX 16    /* places */
#define QRES_WORD_MOST      32766 /* means are clamped to +- this */
#define QRES_FORGET_HOURS   672   /* history spans 1 to 2 times this */
#define QRES_HOUR_US        UINT64_C(3600000000)
#define QRES_MISSING_HOURS  6 /* the shortest gap that counts as missing */

/* The verdict on a sensor. */
enum qres_sensor_state {
    QRES_SENSOR_NEW,     /* observed for at most QRES_WATCH_READY hours */
    QRES_SENSOR_WELL,    /* healthy */
    QRES_SENSOR_MISSING, /* no value for QRES_MISSING_HOURS */
    QRES_SENSOR_STILL,   /* stuck while the others change */
    QRES_SENSOR_SUSPECT  /* disagrees with its neighbours */
};

/* The state of one column at one place, as of its newest hour. */
struct qres_sensor {
    struct qres_watch watch;
    int32_t value;    /* its last mean, or QRES_WATCH_NONE */
    int32_t expected; /* the neighbours' estimate, or QRES_WATCH_NONE */
    uint32_t bound;   /* 95% of readings were this close to the estimate */
    int32_t low;      /* lowest estimate since `value` changed */
    int32_t high;     /* highest estimate since then */
    uint16_t same;    /* hours since then */
    uint16_t longest; /* the longest such run while not stuck */
    uint16_t silent;  /* consecutive hours without a value */
    uint8_t state;    /* enum qres_sensor_state */
    uint8_t reserved;
};

/*
 * The start of a block of qres_neighbourhood_size() bytes, aligned to 8, that
 * the caller owns. It has no pointers, so a byte copy is a snapshot.
 */
struct qres_neighbourhood {
    uint64_t settled; /* the next round to become final */
    uint64_t seen;    /* the first round that the verdicts do not include */
    uint16_t forget;  /* rounds after which half of the history is dropped */
    uint8_t places;
    uint8_t columns;
    uint8_t hours; /* per round */
    uint8_t reserved[3];
    /*
     * Followed by struct qres_sensor[3][columns][places]: two generations of
     * final state, and the current state.
     */
};

/*
 * Returns the size of a neighbourhood in bytes, 324 per place and column plus
 * the struct, or 0 if the policy does not define one (spec/protocol.md 14.1).
 */
QRES_API size_t qres_neighbourhood_size(const struct qres_swarm_policy *policy);

/*
 * Initialises a neighbourhood. qres_neighbourhood_size(policy) must not be 0.
 */
QRES_API void qres_neighbourhood_init(struct qres_neighbourhood *hood,
                                      const struct qres_swarm_policy *policy);

/*
 * Converts the hourly means of a round to the model that a node publishes.
 *
 *   means  in   [policy->dimension]  by hour, then by column; QRES_WATCH_NONE
 *               if missing
 *   model  out  [policy->dimension]  Q16.16, for struct qres_node_parts
 *
 * Means are integers in a unit that all members share; 1/16 of a sensor's
 * resolution is fine enough. Subtract a shared offset from values far from
 * zero.
 */
QRES_API void qres_neighbourhood_speak(const struct qres_swarm_policy *policy,
                                       const int32_t *means, int32_t *model);

/*
 * Recomputes the verdicts from a node's window. Call it once, early in each
 * round; a round without a call counts as having no values. Updates may be up
 * to G = policy.ripening rounds late.
 *
 * Cost: G + 1 rounds of qres_watch_step for each place and column.
 */
QRES_API void qres_neighbourhood_listen(struct qres_neighbourhood *hood,
                                        struct qres_window *window);

/* A callback that receives final results. */
struct qres_settled {
    /*
     * Receives each hour once, oldest first. Hours that were not evaluated in
     * time are included, without values.
     *
     *   round    in  the round whose updates carried the hour
     *   hour     in  its index within that round, from 0
     *   sensors  in  [columns][places]  the state as of that hour
     */
    void (*take)(void *context, uint64_t round, unsigned hour,
                 const struct qres_sensor *sensors);
    void *context;
};

/* Like qres_neighbourhood_listen, but also passes final hours to `settled`. */
QRES_API void qres_neighbourhood_follow(struct qres_neighbourhood *hood,
                                        struct qres_window *window,
                                        const struct qres_settled *settled);

/* Returns the state of one column at one place, as a pointer into `hood`. */
QRES_API const struct qres_sensor *
qres_neighbourhood_look(const struct qres_neighbourhood *hood, unsigned place,
                        unsigned column);

#ifdef __cplusplus
}
#endif

#endif
