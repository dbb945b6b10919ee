/*
 * privacy_plan.h: what noise does to the model of a fleet.
 *
 * Module: swarm/privacy. Spec: spec/privacy.md 6.
 */
#ifndef PRIVACY_PLAN_H
#define PRIVACY_PLAN_H

#include "change_lanes.h"

/*
 * What good weights take off the squared error of a prediction on common
 * sensors. A model that loses more than half of it is weak.
 */
#define PRIVACY_GAIN      0.4
#define PRIVACY_HARM_MOST (PRIVACY_GAIN / 2)

/*
 * The noise ratio above which a user's model is no better than that of the best
 * member alone, in bench/run_private_training.py. Above half of it, only the
 * small model is better.
 */
#define PRIVACY_RATIO_MAX 0.1

enum {
    PRIVACY_NODES_MIN = 5, /* of a roster */
    PRIVACY_GROUP_MIN = 9, /* the range of a roster's maximum group size */
    PRIVACY_GROUP_MAX = 32,
    PRIVACY_TEXT_SIZE = 400
};

enum privacy_verdict { PRIVACY_USEFUL, PRIVACY_WEAK, PRIVACY_USELESS };

struct privacy_fleet {
    struct privacy_terms terms;
    uint32_t nodes;   /* that speak, 1 or more */
    uint32_t authors; /* M of the policy: words in a model at most */
    double norm;      /* C of the policy: longer words are cut to it */
    uint32_t group;   /* maximum size of a secure-aggregation group, 2 or more;
                         0: each member publishes its own update */
    bool is_unshared; /* the members of a group each add the full noise */
    bool is_training; /* a committee swarm, with terms.dimension coefficients;
                         `authors` and `norm` are unused */
};

/*
 * Fills in the default terms of a committee swarm. With masks, the clipping
 * bound depends on the noise, and epsilon may be 0.
 */
void privacy_complete_training(struct privacy_fleet *fleet);

struct privacy_plan {
    double deviation; /* of the full noise, per weight */
    double share;     /* of the noise that one member adds */
    double noise;     /* of the noise in the global model */
    double length;    /* of the noise in what a member publishes */
    bool is_cut;      /* it is longer than a word may be: nothing is left */
    double harm;      /* added to the squared error of a prediction by noise and
                         clipping, in parts of that without weights */
    double ratio;     /* in a committee swarm: the noise of all steps in one
                         coefficient, divided by the length of all steps */
    uint32_t groups;  /* 0 without secure aggregation */
    uint32_t members; /* of the smallest group */
    uint32_t honest;  /* whose noise a guarantee relies on; 1 if unshared */
    double epsilon_between; /* for two devices with different samples */
    double epsilon_least;   /* that does no more than PRIVACY_HARM_MOST; 0:
                               there is none */
    uint32_t releases_most; /* the same; 0: no number of them */
    uint32_t nodes_least;   /* the same */
};

enum privacy_verdict privacy_verdict(const struct privacy_plan *plan);

/* QRES_E_RANGE: the terms, or a group that is larger than the fleet. */
QRES_MUST_CHECK int privacy_plan(struct privacy_plan *plan,
                                 const struct privacy_fleet *fleet);

/*
 * Finds a useful plan with shared noise for the same nodes and delta. It keeps
 * epsilon if it can, and otherwise raises it as little as possible. Returns
 * false if there is none.
 */
bool privacy_suggest(struct privacy_fleet *better,
                     const struct privacy_fleet *fleet);
/* Writes the `qres swarm roster` command for such a plan. */
void privacy_format_roster(const struct privacy_fleet *fleet,
                           char text[PRIVACY_TEXT_SIZE]);
/* Writes a warning with a remedy if the plan is useless, or else "". */
void privacy_format_warning(const struct privacy_fleet *fleet,
                            char text[PRIVACY_TEXT_SIZE]);

#endif
