/*
 * change_notes.h: passes log lines from a command to a recorder.
 *
 * Module: store/archive. Spec: spec/deletion.md. The lines wait in a file,
 * because the recorder may be stopped, and not every file system has sockets.
 */
#ifndef QRES_HOST_CHANGE_NOTES_H
#define QRES_HOST_CHANGE_NOTES_H

#include "base_collections.h"

#define CHANGE_ORIGIN_SIZE 128

/* Names the command, its user and the time. Call it before setuid(). */
void change_notes_origin(const char *command, char out[CHANGE_ORIGIN_SIZE]);
/* Appends a line that has no line break. Returns whether it did. */
bool change_notes_add(const char *state, const char *line);
/* Passes each line to `log`, and then removes them all. Never waits. */
void change_notes_take(const char *state,
                       void (*log)(void *context, char *line), void *context);

#endif
