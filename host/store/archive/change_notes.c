/*
 * change_notes.c: the record of who changed what in a state directory.
 *
 * Module: store/archive. Spec: spec/deletion.md 5.1.
 */
#include "change_notes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fault.h"
#include "state_file.h"
#include "wall_clock.h"

#define CHANGE_NOTES_PATH "%s/run/.changes"
#define RECORD_SIZE_MAX   ((size_t)256 << 10)

bool change_note_parse(char *line, struct change_note *note) {
    size_t digits = strspn(line, "0123456789");
    char *text = line[digits] == '\t' ? strchr(line + digits + 1, '\t') : NULL;

    if (digits == 0 || digits > 12 || text == NULL) {
        return false;
    }
    *text++ = '\0';
    *note =
        (struct change_note){strtoll(line, NULL, 10), line + digits + 1, text};
    return true;
}

/* Appends the note to the record, of which `text` is the present content. */
static int extend_record(const char *path, struct qres_buffer *text,
                         const struct change_note *note, struct fault *fault) {
    size_t kept;
    size_t start;

    while (text->size != 0 && text->data[text->size - 1] != '\n') {
        text->size--; /* a crash has truncated this line */
    }
    kept = start = text->size;
    RETURN_IF_ERROR(state_file_print(text, "%" PRId64 "\t%s\t%s\n",
                                     note->time_s, note->by, note->text));
    if (text->size > RECORD_SIZE_MAX) {
        kept = 0;
        start = text->size - RECORD_SIZE_MAX / 2;
        while (text->data[start - 1] != '\n') {
            start++;
        }
    }
    return state_file_write(
        path, kept, (struct qres_cell){text->data + start, text->size - start},
        fault);
}

bool change_record_add(const char *state, const struct change_note *note) {
    const char *path = STATE_PATH(CHANGE_RECORD_PATH, state);
    struct qres_buffer text = {0};
    struct fault fault = {0};
    int lock =
        state_file_lock(STATE_PATH("%s/changes/.lock", state), NULL, &fault);
    bool is_added;

    if (lock < 0) {
        return false;
    }
    is_added = state_file_read(path, &text, &fault) == QRES_OK &&
               extend_record(path, &text, note, &fault) == QRES_OK;
    qres_buffer_free(&text);
    (void)close(lock);
    return is_added;
}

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
    is_added = lseek(file, 0, SEEK_END) >= 0 &&
               dprintf(file, "\n%" PRId64 "\t\t%s", wall_clock_s(), line) > 0 &&
               fsync(file) == 0;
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
            struct change_note note = {wall_clock_s(), "", line};

            if (line[0] != '\0') {
                (void)change_note_parse(line, &note); /* 0.7 left only text */
                log(context, note.text);
                (void)change_record_add(state, &note);
            }
        }
        (void)!ftruncate(file, 0);
    }
    qres_buffer_free(&text);
    (void)close(file);
}
