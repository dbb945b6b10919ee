/*
 * invariants.h: looks at all members of a run, and what must always hold.
 *
 * Simulator.
 */
#ifndef SIM_INVARIANTS_H
#define SIM_INVARIANTS_H

#include "runs.h"

/* Adds a row. */
void watch_look(struct sim_run *run);

/* Adds a finding; the text is printf's. */
__attribute__((format(printf, 3, 4))) void
watch_find(struct sim_run *run, int broken, const char *format, ...);

/* Whom honest members trust, and what their models are worth to them. */
void trust_look(struct sim_run *run);
void judge_trust(struct sim_run *run);
/* judge_exclusion.c: the rounds until all attackers are distrusted. */
void exclusion_look(struct sim_run *run);
void judge_exclusion(struct sim_run *run);
/* judge_releases.c: the same, of members with a privacy budget. */
void judge_releases(struct sim_run *run);
/* How far attackers move what honest members merge. */
void judge_drift(struct sim_run *run);

#endif
