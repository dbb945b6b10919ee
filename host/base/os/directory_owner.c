/*
 * directory_owner.c: keeps root from leaving its files in a service's state.
 *
 * Module: base/os.
 */
/* NOLINTNEXTLINE(bugprone-reserved-identifier): declares setgroups() */
#define _DEFAULT_SOURCE

#include "base_os.h"
#include "fault.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool become_owner(char *state, int directory, const struct stat *owner) {
    if (setgroups(1, &owner->st_gid) != 0 || setgid(owner->st_gid) != 0 ||
        setuid(owner->st_uid) != 0) {
        return false;
    }
    if (access(state, X_OK) == 0) {
        return true;
    }
    if (fchdir(directory) != 0) {
        return false;
    }
    memcpy(state, ".", sizeof ".");
    return true;
}

int directory_owner_adopt(char *state, struct fault *fault) {
    int directory =
        geteuid() == 0 ? open(state, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    struct stat owner;
    int result = QRES_OK;

    if (directory < 0) {
        return QRES_OK;
    }
    /* The recorder creates archive/, but the top may be a mounted volume. */
    if (fstatat(directory, "archive", &owner, AT_SYMLINK_NOFOLLOW) != 0 ||
        !S_ISDIR(owner.st_mode)) {
        result = fstat(directory, &owner) == 0
                     ? QRES_OK
                     : fault_system(fault, "cannot find the owner");
    }
    if (result == QRES_OK && owner.st_uid != 0 &&
        !become_owner(state, directory, &owner)) {
        result = fault_set(fault, QRES_E_IO,
                           "cannot become user %lu, who owns the state "
                           "directory: %s; run the command as that user",
                           (unsigned long)owner.st_uid, strerror(errno));
    }
    (void)close(directory);
    return result;
}
