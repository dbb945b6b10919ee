/*
 * swarm_actions.h: the actions of qres swarm that have files of their own.
 *
 * Program: qres.
 */
#ifndef QRES_APP_SWARM_ACTIONS_H
#define QRES_APP_SWARM_ACTIONS_H

#include "options.h"

enum exit_code run_swarm_average(const struct options *options);
enum exit_code run_swarm_model(const struct options *options);

/* Exists only in a build with libsodium. */
enum exit_code run_swarm_init(const struct options *options);

#endif
