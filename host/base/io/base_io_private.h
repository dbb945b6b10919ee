/*
 * base_io_private.h: declarations that only this module uses.
 *
 * Module: base/io.
 */
#ifndef QRES_HOST_BASE_IO_PRIVATE_H
#define QRES_HOST_BASE_IO_PRIVATE_H

struct fault;
struct input;
struct output;

/* ==== Inflater (inflater.c) =============================================== */

/* A gzip file as the text in it. */

/* See input_unpack. QRES_E_ARG in WebAssembly, which has no zlib. */
int input_inflate(struct input *input, struct fault *fault);

/* ==== Output errors and flushing ========================================== */

/* Functions that output.c and output_commit.c share. */

/* Reports errno as an error of the output file. */
int output_blame(struct fault *fault, const char *action);
/* Writes the buffered bytes. */
int output_flush(struct output *output, struct fault *fault);

#endif
