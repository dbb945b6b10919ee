/*
 * own_program.h: runs the recorder's program as a child process.
 *
 * Module: recorder/config.
 */
#ifndef QRES_HOST_OWN_PROGRAM_H
#define QRES_HOST_OWN_PROGRAM_H

#include "base_os.h"

#define OWN_PROGRAM_SIZE 4096
/* The argv[0] of children. In a wheel, the same file is also qres. */
#define OWN_PROGRAM_NAME "qresd"

/*
 * Where it can be run from: the very same program, also where an upgrade has
 * put another one in its place. Returns 0, or an error of libuv.
 */
int own_program(char path[OWN_PROGRAM_SIZE]);

/* child_start() with this program as `config.program`. */
int own_program_start(struct child **handle, struct child_config config);

/*
 * Begins anew in this process, with the program that is in its place now.
 * Returns only if that cannot be, with errno.
 */
void own_program_restart(char **words);

#endif
