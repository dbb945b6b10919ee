/*
 * packed_input.h: inputs that another program has packed.
 *
 * Module: base/io. gzip is read as what is in it; of other formats the reader
 * is told by which program they are unpacked.
 */
#ifndef QRES_PACKED_INPUT_H
#define QRES_PACKED_INPUT_H

#include "input.h"

/*
 * Looks at the first bytes of an input that is at its start. A gzip file turns
 * into its text: it is read once to the end, which finds damage and its size,
 * and can then seek; a pipe is read as it comes. The formats of
 * foreign_format.h give QRES_E_ARG; everything else is left as it is.
 */
int input_unpack(struct input *input, struct fault *fault);

#endif
