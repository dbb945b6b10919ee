/*
 * uplink_actions.h: the actions of `qres uplink`; operand 0 is the action.
 *
 * Program: qres.
 */
#ifndef QRES_APP_UPLINK_ACTIONS_H
#define QRES_APP_UPLINK_ACTIONS_H

#include "options.h"

enum exit_code run_uplink_plan(const struct options *options);
enum exit_code run_uplink_send(const struct options *options);
enum exit_code run_uplink_decode(const struct options *options);
enum exit_code run_uplink_formatter(const struct options *options);

#endif
