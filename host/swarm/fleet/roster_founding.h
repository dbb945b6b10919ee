/*
 * roster_founding.h: who takes part in the masked rounds of a swarm.
 *
 * Module: swarm/fleet. Spec: spec/masking.md 2.
 */
#ifndef ROSTER_FOUNDING_H
#define ROSTER_FOUNDING_H

#include "fault.h"
#include "mask_roster_file.h"
#include "privacy_plan.h"

enum { ROSTER_PERIOD_S = 86400, ROSTER_PERIOD_MIN_S = 4, ROSTER_GROUP = 17 };

struct roster_founding {
    const char *folder; /* of swarm_found() */
    uint32_t period_s;  /* length of a masked round; 0: ROSTER_PERIOD_S, or
 the step of a committee swarm */
    uint16_t share;     /* of 256 updates are proved on demand; 0: each comes
                           with its proof */
    /* Of shared noise. A field that is 0 keeps the value of the previous
     * roster, or has its default; the default epsilon is none. */
    struct privacy_terms noise;
    bool removes_noise; /* or confirms that a first roster has none */
    uint8_t most; /* members of a group; 0: the same rule as for `noise` */
};

/* What came of it. */
struct roster_summary {
    bool binds_parent; /* the swarm has transition proofs */
    uint32_t period_s;
    uint16_t members;
    uint16_t groups;
    uint16_t least;             /* members of the smallest group */
    struct privacy_fleet fleet; /* its epsilon is 0 without shared noise */
};

/*
 * Makes FOLDER/masked.roster, or a new one in its place. Members are the
 * machines whose join files are there, and those of the roster before whose
 * files are not; without who is revoked or replaced. Returns 0, or an error
 * with `fault`; then the old one stays.
 */
QRES_MUST_CHECK int roster_found(const struct roster_founding *founding,
                                 struct roster_summary *summary,
                                 struct fault *fault);

#endif
