/*
 * output_inner.h: functions that output.c and output_commit.c share.
 *
 * Module: base/io.
 */
#ifndef QRES_OUTPUT_INNER_H
#define QRES_OUTPUT_INNER_H

#include "output.h"

/* Reports errno as an error of the output file. */
int output_blame(struct fault *fault, const char *action);
/* Reports that the output file exists. */
int output_refuse(struct fault *fault);
/* Writes the buffered bytes. */
int output_flush(struct output *output, struct fault *fault);

#endif
