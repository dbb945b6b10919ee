/*
 * state_access.c: closes an existing state directory to other users.
 *
 * Module: replica/backup. Spec: spec/recorder.md 9.3.
 */
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "directories.h"
#include "replica_backup_private.h"

#define STICKY_BIT 01000

static bool is_top_entry(const char *name) {
    const size_t size = strlen(name);

    for (const struct state_entry *at = state_table; at->path != NULL; at++) {
        if (strcspn(at->path, "/") == size &&
            strncmp(at->path, name, size) == 0) {
            return true;
        }
    }
    return false;
}

/* Never changes a home directory, or a sticky one such as /tmp. */
static bool close_path(const char *path) {
    const char *home = getenv("HOME");
    struct stat facts;
    struct stat own;

    if (stat(path, &facts) != 0 || (facts.st_mode & S_IRWXO) == 0) {
        return true;
    }
    if ((facts.st_mode & STICKY_BIT) != 0 ||
        (home != NULL && stat(home, &own) == 0 && own.st_dev == facts.st_dev &&
         own.st_ino == facts.st_ino)) {
        return false;
    }
    return chmod(path, facts.st_mode & 07770) == 0;
}

bool state_close_to_others(const char *state) {
    struct dir_list files;
    bool is_closed = dir_list_open(&files, state);
    struct stat facts;
    const char *name;

    while ((name = dir_list_next(&files)) != NULL) {
        is_closed &= is_top_entry(name) || strcmp(name, "lost+found") == 0;
    }
    is_closed = stat(state, &facts) == 0 && ((facts.st_mode & S_IRWXO) == 0 ||
                                             (is_closed && close_path(state)));
    for (size_t i = 0; i < files.names.count; i++) {
        const char *path = STATE_PATH("%s/%s", state, files.names.items[i]);

        /*
         * A link may lead to another disk, but another user's may be a trap.
         * `run` has no data, and may be the system's.
         */
        if (is_top_entry(files.names.items[i]) &&
            strcmp(files.names.items[i], "run") != 0 &&
            lstat(path, &facts) == 0 &&
            (S_ISLNK(facts.st_mode)
                 ? facts.st_uid == geteuid() || facts.st_uid == 0
                 : !is_closed)) {
            (void)close_path(path);
        }
    }
    dir_list_close(&files);
    return is_closed;
}
