/*
 * release_guard.h: keeps older releases out of a state directory.
 *
 * Module: file/wal. Spec: spec/wal.md 8.
 */
#ifndef QRES_HOST_RELEASE_GUARD_H
#define QRES_HOST_RELEASE_GUARD_H

struct fault;

#define RELEASE_GUARD_FILE "999999999.wal" /* part of the format */

/* Returns 0, or QRES_E_VERSION if a newer release has changed the directory. */
int release_guard_check(const char *state, struct fault *fault);
/*
 * The same before a change. It also writes the guard, if the directory has
 * streams. A failure to do so is no error: a full disk must not stop a delete.
 */
int release_guard_place(const char *state, struct fault *fault);
/*
 * The same for a command. It returns QRES_E_IO while a recorder of an earlier
 * release has a log open, because the guard would disable that recorder.
 */
int release_guard_admit_command(const char *state, struct fault *fault);

#endif
