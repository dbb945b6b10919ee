/*
 * beside_program.h: finds a file in the directory of this program.
 *
 * Program: qres.
 */
#ifndef QRES_APP_BESIDE_PROGRAM_H
#define QRES_APP_BESIDE_PROGRAM_H

#include "options.h"

/* Returns a path to free, or NULL unless access() with `mode` succeeds. */
char *find_beside_program(const struct options *options, const char *name,
                          int mode);

#endif
