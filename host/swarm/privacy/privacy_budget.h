/*
 * privacy_budget.h: what a member has told, and may still tell, on the disk.
 *
 * Module: swarm/privacy. Spec: spec/privacy.md 5.
 *
 * A release counts as soon as its file is synced, and is said after that: no
 * loss of power gives one for free. Plain memory but for `path`, so that a
 * worker thread can write a copy while the member goes on.
 */
#ifndef PRIVACY_BUDGET_H
#define PRIVACY_BUDGET_H

#include "fault.h"
#include "qres/fix.h"
#include "qres/privacy.h"

/* What the owner of a member grants. */
struct privacy_terms {
    double epsilon;      /* over all releases, above 0 */
    double delta;        /* above 0, below 1 */
    double bound;        /* C, the longest step, as weights are */
    uint32_t releases;   /* that share the loss evenly, 1 or more */
    uint32_t dimension;  /* d */
    uint64_t standing_s; /* for how long a release is said, 1 or more */
};

/* Fills in the defaults, except for epsilon and the dimension. */
void privacy_terms_complete(struct privacy_terms *terms);

/* The same in integers, each rounded against the claim. */
struct privacy_price {
    uint64_t allowed; /* loss of all releases */
    uint64_t loss;    /* of one */
    uint64_t odds;    /* delta is 1 in these */
    struct qres_release release;
};

/* QRES_E_RANGE: so much noise, or so little, is none that can be made. */
QRES_MUST_CHECK int privacy_price(struct privacy_price *price,
                                  const struct privacy_terms *terms);

struct privacy_budget {
    const char *path;
    struct privacy_terms terms;
    struct privacy_price price;
    uint8_t member[16]; /* of the swarm's id, and its serial */
    uint64_t spent;
    uint64_t made;    /* releases */
    uint64_t made_us; /* the last one, by the node's clock; 0: it was a share */
    uint64_t missing; /* releases that a file from a backup had forgotten */
    int32_t said[QRES_DIMENSION_MAX]; /* the last one */
};

/*
 * Reads the budget of a member; without a file it is untouched.
 *
 *   path   in  outlives the budget
 *   speed  in  of the node's clock, mostly 1
 *
 * Returns 0, or QRES_E_RANGE (the terms), QRES_E_DATA (damaged, or of another
 * member), QRES_E_IO. After an error the member may only listen.
 */
QRES_MUST_CHECK int privacy_budget_open(struct privacy_budget *budget,
                                        const char *path,
                                        const struct privacy_terms *terms,
                                        const uint8_t member[16],
                                        uint32_t speed, struct fault *fault);

/* The same for a budget whose path, terms, price and member are set. */
QRES_MUST_CHECK int privacy_budget_read(struct privacy_budget *budget,
                                        uint32_t speed, struct fault *fault);

/* Whether the last release is still to be said. */
bool privacy_budget_stands(const struct privacy_budget *budget,
                           uint64_t now_us);
/* How many more there can be. */
uint64_t privacy_budget_left(const struct privacy_budget *budget);

/*
 * Makes the next release in memory; it must not be said before it is kept.
 *
 *   own, common  in  [d]  its model, and what all know already
 *
 * Returns 0, or QRES_E_LIMIT (spent), or what `random` returned; the budget is
 * untouched then.
 */
QRES_MUST_CHECK int privacy_budget_draw(struct privacy_budget *budget,
                                        uint64_t now_us, const int32_t *own,
                                        const int32_t *common,
                                        const struct qres_random *random);
/* Writes it; safe when this returns 0, else the member does not say it. */
QRES_MUST_CHECK int privacy_budget_keep(const struct privacy_budget *budget,
                                        struct fault *fault);

/*
 * Charges one update with shared noise and syncs the file, which then contains
 * no update that could be published. Returns 0, QRES_E_LIMIT if the budget is
 * spent, or an error of the file; on error `budget` is unchanged.
 */
QRES_MUST_CHECK int privacy_budget_charge(struct privacy_budget *budget,
                                          struct fault *fault);

/* The system's source: fails rather than waits or repeats. */
int privacy_random(void *context, uint8_t *out, size_t size);

#endif
