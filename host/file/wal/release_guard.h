/*
 * release_guard.h: keeps older releases out of a state directory.
 *
 * Module: file/wal. Spec: spec/wal.md 8.
 */
#ifndef QRES_HOST_RELEASE_GUARD_H
#define QRES_HOST_RELEASE_GUARD_H

#include <stdbool.h>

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

/* Whether it has streams, databases, logs or the state of a swarm. */
bool state_has_recordings(const char *state);
/* Whether the directory keeps the defaults of release 0.5. Writes nothing. */
bool release_defaults_are_old(const char *state);
/* Stores that choice unless the disk refuses, and creates the directory. */
void release_defaults_store(const char *state);
/*
 * Call it before creating a file that marks release 0.6. False: that must wait,
 * because the directory has the old defaults and that cannot be made durable.
 */
bool release_defaults_secure(const char *state);

#endif
