/*
 * planner_prior.h: fits the priors of a schema to sample rows.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 1.1 and 3.3.
 */
#ifndef QRES_PLANNER_PRIOR_H
#define QRES_PLANNER_PRIOR_H

#include "planner_sender.h"
#include "planner_step.h"

/*
 * Sets the prior of each column and the text of the schema, for frames that
 * this firmware fills. Returns 0, QRES_E_MEMORY, or QRES_E_ARG if the text gets
 * too long.
 */
int planner_prior_fit(struct uplink_schema *schema,
                      const struct planner_rows *rows,
                      const struct planner_firmware *firmware,
                      struct fault *fault);

#endif
