/*
 * fleet.h: the prior of a fleet, from the files of its devices.
 *
 * Module: analysis/training. Spec: spec/format.md 5.11.
 */
#ifndef QRES_HOST_FLEET_H
#define QRES_HOST_FLEET_H

#include "compress_job.h"
#include "trainer.h"

/* Filled in are `known` and `input`; the rest is 0. */
struct fleet {
    const struct qres_prior *known; /* of .qres files that name it, or NULL */
    struct input_choice input;      /* how other files are read */
    struct qres_trainer *trainer;
    uint64_t rows;                 /* learned from */
    ARRAY(int64_t) cells;          /* of a group, column after column */
    ARRAY(const int64_t *) starts; /* of the columns */
};

/*
 * Learns from a file. One that is not a .qres file yet is coded into a scratch
 * file first.
 */
int fleet_learn(struct fleet *fleet, const char *path, struct fault *fault);
/* QRES_E_DATA: it saw too little to know more than the shipped prior. */
int fleet_fit(const struct fleet *fleet, uint8_t prior[QRES_PRIOR_SIZE],
              struct fault *fault);
void fleet_free(struct fleet *fleet);

#endif
