/*
 * fleet_roll.h: who is a member, over restarts: whoever died is missed then.
 *
 * Module: swarm/fleet. A text with a line for each: its serial, when it was
 * heard last, in seconds since 1970, and 1 if it answers questions, else 0.
 */
#ifndef FLEET_ROLL_H
#define FLEET_ROLL_H

#include "fault.h"
#include "fleet_view.h"

struct fleet_roll;

/* A copy, for whoever writes it while the node goes on. NULL: out of memory. */
struct fleet_roll *fleet_roll_take(const struct fleet_view *view);
void fleet_roll_free(struct fleet_roll *roll);

/* Returns 0, or QRES_E_IO or QRES_E_MEMORY with `fault`; the old file stays. */
QRES_MUST_CHECK int fleet_roll_write(const struct fleet_roll *roll,
                                     const char *path, struct fault *fault);
/* Takes in those of a file, as far as it can be read. */
void fleet_roll_read(struct fleet_view *view, const char *path);

#endif
