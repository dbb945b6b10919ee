/*
 * interrupt.h: a signal that ends the program leaves no half of a file.
 *
 * Program: qres.
 */
#ifndef QRES_APP_INTERRUPT_H
#define QRES_APP_INTERRUPT_H

#include "fault.h"
#include "output.h"

/* As output_open; SIGHUP, SIGINT and SIGTERM take the temporary file away. */
int interrupt_open(struct output *output, const char *path, bool force,
                   struct fault *fault);
/* As output_close, for commands with many outputs: also forgets the file. */
void interrupt_close(struct output *output);
/* Registers a temporary file that a library has created. */
void interrupt_add(const char *path);

/* True for "-", pipes and devices, which have no temporary file. */
bool path_is_stream(const char *path);

#endif
