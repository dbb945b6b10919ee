/*
 * stream_simulate.h: qres stream simulate.
 *
 * Program: qres.
 */
#ifndef QRES_APP_STREAM_SIMULATE_H
#define QRES_APP_STREAM_SIMULATE_H

#include "options.h"

/* Both ends in one process, with losses; prints what it took. */
enum exit_code stream_simulate(const char *path, const struct options *options);

#endif
