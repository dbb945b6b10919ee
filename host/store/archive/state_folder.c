/*
 * state_folder.c: the same default for who records and who asks.
 *
 * Module: store/archive.
 */
#include "directories.h"
#include "fault.h"
#include "input.h"
#include "state_file.h"
#include "state_paths.h"

#include <errno.h>
#include <libgen.h>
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

int state_folder_create(const char *state, struct fault *fault) {
    RETURN_IF_ERROR(folder_make_path(
        STATE_PATH("%s", dirname(STATE_PATH("%s", state))), 0, fault));
    return folder_make(state, 0700) == 0
               ? QRES_OK
               : fault_system(fault, "cannot create the directory");
}

int state_folder_check_access(const char *state, struct fault *fault) {
    static const char problem[] = "this user cannot open the state directory; "
                                  "run the command with sudo";
    const unsigned long user = geteuid();
    const char *longer =
        STATE_PATH("%s, or once `sudo setfacl -Rm u:%lu:rX,d:u:%lu:rX %s`",
                   problem, user, user, SHELL_WORD(state));

    if (access(STATE_PATH("%s/archive/.", state), F_OK) == 0 ||
        errno != EACCES) {
        return QRES_OK;
    }
    /* An ACL is useless below a closed parent, such as /var/lib/private. */
    return fault_set(fault, QRES_E_IO, "%s",
                     access(state, F_OK) == 0 &&
                             strlen(longer) < sizeof fault->reason
                         ? longer
                         : problem);
}
