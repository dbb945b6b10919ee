/*
 * change_notes.h: the record of who changed what in a state directory.
 *
 * Module: store/archive. Spec: spec/deletion.md 5.1. A recorder writes the
 * record. A command leaves notes, which a recorder logs and records, because
 * only it can remove the tokens from them. The notes wait in a file, because
 * the recorder may be stopped, and not every file system has sockets.
 */
#ifndef QRES_HOST_CHANGE_NOTES_H
#define QRES_HOST_CHANGE_NOTES_H

#include "base_collections.h"

#define CHANGE_ORIGIN_SIZE 128
#define CHANGE_RECORD_PATH "%s/changes/record"

struct change_note {
    int64_t time_s;
    const char *by; /* the name of a token; empty for a command */
    char *text;     /* the log line, without line breaks */
};

/* Names the command, its user and the time. Call it before setuid(). */
void change_notes_origin(const char *command, char out[CHANGE_ORIGIN_SIZE]);
/* Leaves a command's line, which has no line break. Returns whether it did. */
bool change_notes_add(const char *state, const char *line);
/*
 * Passes each line to `log`, which may overwrite secrets in it, and then moves
 * it to the record. Never waits for a command.
 */
void change_notes_take(const char *state,
                       void (*log)(void *context, char *line), void *context);

/* Durably appends, which may drop the oldest. Returns whether it did. */
bool change_record_add(const char *state, const struct change_note *note);
/* Splits a line of the record. If it is malformed, changes neither argument. */
bool change_note_parse(char *line, struct change_note *note);

#endif
