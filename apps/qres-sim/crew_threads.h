/*
 * crew_threads.h: the pool of host/base/io as a crew of the simulator.
 *
 * Program: qres-sim. Apart from others, as qres/file.h is.
 */
#ifndef QRES_SIM_CREW_THREADS_H
#define QRES_SIM_CREW_THREADS_H

#include "crew.h"

/* Returns 0 or QRES_E_MEMORY. */
int crew_open(struct sim_crew *crew, uint32_t worker_count);
void crew_close(struct sim_crew *crew);

#endif
