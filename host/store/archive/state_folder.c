/*
 * state_folder.c: the same default for who records and who asks.
 *
 * Module: store/archive.
 */
#include "directories.h"
#include "state_paths.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

char *state_folder(const char *given) {
    const char *home = getenv("HOME");

    if (given == NULL) {
        given = getenv("QRES_STATE");
    }
    if (given != NULL && given[0] != '\0') {
        return strdup(given);
    }
    return geteuid() == 0 || home == NULL
               ? strdup("/var/lib/qres")
               : path_join(home, ".local/state/qres");
}
