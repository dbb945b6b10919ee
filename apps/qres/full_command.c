/*
 * full_command.c: hands a command to another installation of qres.
 *
 * Program: qres.
 */
#include "full_command.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

void full_command_run(const char **argv) {
    const char *at = getenv("PATH");
    const char *name = argv[0];
    struct stat self = {0};

    /* The successor is started by its path, so it does not hand over again. */
    while (at != NULL && *at != '\0' && strchr(name, '/') == NULL) {
        int size = (int)strcspn(at, ":");
        char path[4096];
        int length = snprintf(path, sizeof path, "%.*s/%s", size, at, name);
        struct stat found;

        if (*at == '/' && length < (int)sizeof path &&
            stat(path, &found) == 0 && S_ISREG(found.st_mode) &&
            access(path, X_OK) == 0) {
            if (self.st_mode == 0) {
                self = found;
            } else if (found.st_ino != self.st_ino ||
                       found.st_dev != self.st_dev) {
                argv[0] = path;
                (void)execv(path, (void *)argv);
                argv[0] = name;
            }
        }
        at += size + (at[size] == ':');
    }
}
