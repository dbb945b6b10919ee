/*
 * own_program.c: the program that runs, for its other processes.
 *
 * Module: recorder/config.
 */
#include "own_program.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

/* What Linux puts behind the name of a program that is not there any more. */
static const char gone[] = " (deleted)";

/* Where that begins; NULL: the program is where it was. */
static char *find_gone(char *path) {
    size_t size = strlen(path);
    char *end = size < sizeof gone ? path : path + size - (sizeof gone - 1);

    return strcmp(end, gone) == 0 && access(path, F_OK) != 0 ? end : NULL;
}

int own_program(char path[OWN_PROGRAM_SIZE]) {
    static const char same[] = "/proc/self/exe"; /* of a child, too */
    size_t size = OWN_PROGRAM_SIZE;
    int result = uv_exepath(path, &size);

    if (result == 0 && find_gone(path) != NULL) {
        memcpy(path, same, sizeof same);
    }
    return result;
}

int own_program_start(struct child **handle, struct child_config config) {
    char path[OWN_PROGRAM_SIZE];
    int error = own_program(path);

    config.program = path;
    config.name = OWN_PROGRAM_NAME;
    return error != 0 ? error : child_start(handle, &config);
}

void own_program_restart(char **words) {
    char path[OWN_PROGRAM_SIZE];
    size_t size = sizeof path;
    char *end;

    if (uv_exepath(path, &size) != 0) {
        errno = ENOENT;
        return;
    }
    end = find_gone(path);
    if (end != NULL) {
        *end = '\0';
    }
    (void)execv(path, words);
    if (end != NULL && own_program(path) == 0) { /* it was taken away */
        (void)execv(path, words);
    }
}
