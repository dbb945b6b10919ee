/*
 * sample_input.h: the input of the commands that work on numeric series.
 *
 * Program: qres.
 */
#ifndef QRES_SAMPLE_INPUT_H
#define QRES_SAMPLE_INPUT_H

#include "fault.h"
#include "sample_set.h"

/* sample_set_load, which also reports malformed rows on standard error. */
int sample_input_load(struct sample_set *set, const char *path,
                      const struct sample_choice *choice, struct fault *fault);

#endif
