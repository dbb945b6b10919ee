/*
 * inflater.h: a gzip file as the text in it.
 *
 * Module: base/io.
 */
#ifndef QRES_INFLATER_H
#define QRES_INFLATER_H

#include "input.h"

/* See input_unpack. QRES_E_ARG if this program was built without zlib. */
int input_inflate(struct input *input, struct fault *fault);

#endif
