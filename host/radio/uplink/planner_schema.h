/*
 * planner_schema.h: writes schema texts.
 *
 * Module: radio/uplink. Spec: spec/uplink.md 1.1.
 */
#ifndef QRES_PLANNER_SCHEMA_H
#define QRES_PLANNER_SCHEMA_H

#include "uplink_schema.h"

#define PLANNER_PERIOD_SIZE 32
#define PLANNER_NO_PRIOR    ((struct uplink_prior){.reach = 26, .scale = 12})

/* Turns a title such as "T (degC)" into a valid name, "T_degC". */
void planner_schema_name(const char *title, char name[UPLINK_NAME_MAX + 1]);

/* Writes a period in the largest unit that divides it, such as "10m". */
void planner_period_write(int64_t period_ns, char out[PLANNER_PERIOD_SIZE]);
/* Parses a schema's period, or a number of seconds. Returns 0 if invalid. */
int64_t planner_period_parse(const char *text);

/*
 * Sets the text, hash and check byte from the other members. Returns 0, or
 * QRES_E_ARG if they are not a valid schema.
 */
int planner_schema_write(struct uplink_schema *schema, struct fault *fault);

#endif
