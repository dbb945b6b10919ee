/*
 * membership.h: the recorder as a member of a swarm, of neighbours, or of both.
 *
 * Module: recorder/node. One column speaks for the node: what its model has
 * learned is shared. Neighbours are told what sensors read. Without libsodium
 * there is no membership.
 */
#ifndef QRESD_MEMBERSHIP_H
#define QRESD_MEMBERSHIP_H

#include "stream_monitor.h"
#include "settings.h"
#include "json_writer.h"

struct membership;

/*
 * Joins by the files of the settings; false: it cannot be, which is said. End
 * and free it in any case. `settings` and `hook` must outlive it.
 */
bool membership_open(struct membership **membership,
                     const struct settings *settings, const char *state,
                     struct hook *hook);
/*
 * Passes a row of the stream that `speaks` names to a neighbourhood, after
 * `monitor` has seen it.
 */
void membership_row(struct membership *membership,
                    const struct stream_monitor *monitor, struct qres_cell head,
                    struct qres_cell row, int64_t time_s);
/* The same for a row of series. */
void membership_series(struct membership *membership,
                       const struct series_row *row);
/* Fills in `node` for learner_set_attach(); false: there is no swarm node. */
bool membership_learner(struct membership *membership,
                        struct learner_node *node);
/*
 * Adds "node" and "neighbourhood" to the open JSON object. They list the
 * members of the swarm that changed after `stamp`, and start a census unless it
 * is MEMBERSHIP_NO_CENSUS.
 */
#define MEMBERSHIP_NO_CENSUS UINT64_MAX
void membership_write(struct membership *membership, uint64_t stamp,
                      struct json *json);

/* A dashboard is open: see fleet_watch(). `membership` may be NULL. */
void membership_watch_fleet(struct membership *membership);

/* Adds objects to the open JSON array, each with the name of its swarm. */
enum membership_list {
    MEMBERSHIP_ROUNDS,     /* the last ones */
    MEMBERSHIP_REPUTATION, /* of other members */
    MEMBERSHIP_GENES       /* in use */
};
void membership_write_list(struct membership *membership,
                           enum membership_list list, struct json *json);

/* Numbers of the node, or of its neighbourhood. */
struct membership_counts {
    const char *swarm; /* its name */
    double round;
    double bytes[2];  /* sent and received, without what the link adds */
    double peers;     /* linked now */
    double expires_s; /* of its certificate, since 1970 */
    double is_healthy;
    double is_revoked;
    double distrusted;
    double bans;          /* in this run */
    double epsilon;       /* of all that it said; NAN: it has no budget */
    double releases_left; /* the same */
    /* Of masked rounds; NAN: it takes no part. */
    double masked[2];       /* with a sum, and void */
    double masked_bytes[2]; /* sent, and sent as aggregator */
    double proofs[2];       /* that others sent: good, and false */
    double owing;           /* members that owe one */
    /* Of the global model; NAN: there is none. */
    double model_step;
    double model_members;
    double model_error; /* also NAN if it is unknown */
    double model_converged;
    /* Of a vector swarm; else NAN. The last two require a submission. */
    double submissions;
    double scale;
    double vanished;
    /* What members said and the node heard, by seconds since its round began:
     * up to each bound, but not to the one before, and above all. */
    const double *bounds;
    const uint64_t *within;
    unsigned bound_count;
    double sum_s;
};

/* False: there are fewer than `number` + 1. */
bool membership_count(struct membership *membership, size_t number,
                      struct membership_counts *counts);
/*
 * Members of the swarm of a node: calm, prestorm, storm, adapting, those that
 * do not say, and silent ones. False: there is no such node, or NULL.
 *
 *   asks  in  true: all members are asked, for the next time
 */
enum { MEMBERSHIP_STATES = 6 };
bool membership_fleet(struct membership *membership, size_t number, bool asks,
                      const char **swarm, uint32_t counts[MEMBERSHIP_STATES]);
/* Says goodbye and closes its handles; NULL: nothing. */
void membership_end(struct membership *membership);
/*
 * Whether nothing of it is at work any more, once it ended and the loop has run
 * since.
 */
bool membership_is_over(const struct membership *membership);
/* It is over: what it holds is kept. */
void membership_free(struct membership *membership);

#endif
