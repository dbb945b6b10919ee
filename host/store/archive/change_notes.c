/*
 * change_notes.c: passes log lines from a command to a recorder.
 *
 * Module: store/archive. Spec: spec/deletion.md.
 */
#include "change_notes.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fault.h"
#include "state_file.h"
#include "wall_clock.h"

#define CHANGE_NOTES_PATH "%s/run/.changes"

void change_notes_origin(const char *command, char out[CHANGE_ORIGIN_SIZE]) {
    const char *sudo = getenv("SUDO_UID");
    char now[40];

    wall_clock_text(now);
    (void)snprintf(out, CHANGE_ORIGIN_SIZE, "%.24s (user ID %lu, %s)", command,
                   sudo != NULL && getuid() == 0 ? strtoul(sudo, NULL, 10)
                                                 : (unsigned long)getuid(),
                   now);
}

bool change_notes_add(const char *state, const char *line) {
    int file = state_file_lock(STATE_PATH(CHANGE_NOTES_PATH, state), NULL,
                               &(struct fault){0});
    bool is_added;

    if (file < 0) {
        return false;
    }
    /* The line break comes first, so that it also ends a truncated line. */
    is_added = lseek(file, 0, SEEK_END) >= 0 && dprintf(file, "\n%s", line) > 0;
    return close(file) == 0 && is_added;
}

void change_notes_take(const char *state,
                       void (*log)(void *context, char *line), void *context) {
    const char *path = STATE_PATH(CHANGE_NOTES_PATH, state);
    struct qres_buffer text = {0};
    struct fault fault = {0};
    struct stat facts;
    int file;

    if (stat(path, &facts) != 0 || facts.st_size == 0 ||
        (file = state_file_lock(path, "in use", &fault)) < 0) {
        return;
    }
    if (state_file_read(path, &text, &fault) == QRES_OK) {
        size_t at = 0;

        for (char *line; (line = state_file_line(&text, &at)) != NULL;) {
            if (line[0] != '\0') {
                log(context, line);
            }
        }
        (void)!ftruncate(file, 0);
    }
    qres_buffer_free(&text);
    (void)close(file);
}
