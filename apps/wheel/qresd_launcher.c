/*
 * qresd_launcher.c: becomes the qres beside it, under the name qresd.
 *
 * Program: qresd in the release wheels, because a wheel cannot contain a link.
 * See two_names.c.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "own_program.h"

#define COMMAND "/qres"

int main(int argc, char **argv) {
    static char name[] = OWN_PROGRAM_NAME;
    char path[OWN_PROGRAM_SIZE + sizeof COMMAND] = "/proc/self/exe";
    char own[OWN_PROGRAM_SIZE] = {0};

    if (argc != 0 && readlink(path, own, sizeof own - 1) > 0) {
        *strrchr(own, '/') = '\0';
        (void)snprintf(path, sizeof path, "%s" COMMAND, own);
        argv[0] = name;
        (void)execv(path, argv);
    }
    (void)fprintf(stderr,
                  "qresd: cannot run %s: %s; keep qresd beside the qres of its "
                  "wheel, or use a symbolic link\n",
                  path, strerror(errno));
    return 3;
}
