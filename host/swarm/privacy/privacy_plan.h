/*
 * privacy_plan.h: what noise does to the model of a fleet.
 *
 * Host room: privacy. Spec: spec/privacy.md 6.
 */
#ifndef PRIVACY_PLAN_H
#define PRIVACY_PLAN_H

#include "privacy_budget.h"

/*
 * What good weights take off the squared error of a prediction on common
 * sensors. A model that loses more than half of it is weak.
 */
#define PRIVACY_GAIN      0.4
#define PRIVACY_HARM_MOST (PRIVACY_GAIN / 2)

enum privacy_verdict { PRIVACY_USEFUL, PRIVACY_WEAK, PRIVACY_USELESS };

struct privacy_fleet {
    struct privacy_terms terms;
    uint32_t nodes;   /* that speak, 1 or more */
    uint32_t authors; /* M of the policy: words in a model at most */
    double norm;      /* C of the policy: longer words are cut to it */
    uint32_t group;   /* they hand in masked sums of so many, 2 or more; 0: each
                         speaks for itself */
};

struct privacy_plan {
    double deviation; /* of what a member says, each weight */
    double noise;     /* the same of the merged model */
    double length;    /* of the noise in what a member says */
    bool is_cut;      /* it is longer than a word may be: nothing is left */
    double harm;      /* added to the squared error of a prediction, in parts of
                         that without weights */
    double epsilon_between; /* for two devices with different samples */
    double epsilon_least;   /* that does no more than PRIVACY_HARM_MOST */
    uint32_t releases_most; /* the same; 0: not even one */
    uint32_t nodes_least;   /* the same; 0: no number of them */
};

enum privacy_verdict privacy_verdict(const struct privacy_plan *plan);

/* QRES_E_RANGE: the terms, or a group that is larger than the fleet. */
QRES_MUST_CHECK int privacy_plan(struct privacy_plan *plan,
                                 const struct privacy_fleet *fleet);

#endif
