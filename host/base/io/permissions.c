/*
 * permissions.c: who may read what is written, and how old it says it is.
 *
 * Host room: io.
 */
#include "permissions.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/*
 * umask() can read the mask only by changing it for all threads. Linux also
 * lists it near the top of the status file.
 */
static bool read_umask(mode_t *mask) {
    static const char key[] = "\nUmask:";
    char status[512];
    int file = open("/proc/thread-self/status", O_RDONLY | O_CLOEXEC);
    ssize_t size = file >= 0 ? read(file, status, sizeof status - 1) : 0;
    const char *line;

    if (file >= 0) {
        (void)close(file);
    }
    status[size > 0 ? size : 0] = '\0';
    line = strstr(status, key);
    if (line != NULL) {
        *mask = (mode_t)strtoul(line + sizeof key - 1, NULL, 8);
    }
    return line != NULL;
}

/* Elsewhere, an empty file shows which permissions new files get. */
static mode_t creation_mode(const char *spare_path) {
    struct stat status;
    mode_t mode = S_IRUSR | S_IWUSR;
    mode_t mask;
    int file;

    if (read_umask(&mask)) {
        return 0666 & ~mask;
    }
    file = open(spare_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
    if (file >= 0) {
        mode = fstat(file, &status) == 0 ? status.st_mode & 0666 : mode;
        (void)close(file);
        (void)unlink(spare_path);
    }
    return mode;
}

void permissions_init(struct permissions *permissions) {
    memset(permissions, 0, sizeof *permissions);
    permissions->mode = 0666;
}

void permissions_limit(struct permissions *permissions,
                       const struct stat *status) {
    permissions->mode =
        status->st_mode & (permissions->has_owner ? permissions->mode : 0777);
    permissions->owner = status->st_uid;
    permissions->group = status->st_gid;
    permissions->has_owner = true;
}

void permissions_hide(struct permissions *permissions) {
    permissions->mode &= S_IRUSR | S_IWUSR;
}

void permissions_hide_file(int file) {
    struct stat status;

    if (fstat(file, &status) == 0 && S_ISREG(status.st_mode) &&
        (status.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
        (void)fchmod(file, status.st_mode & S_IRWXU);
    }
}

void permissions_give(const struct permissions *permissions, int file,
                      const char *spare_path) {
    mode_t mode = permissions->mode;

    if (permissions->has_owner) {
        /* Only the superuser gives files away; others keep them. */
        int refused = fchown(file, permissions->owner, (gid_t)-1);

        (void)refused;
        /* In another group than before, nobody may do what others may not. */
        if (fchown(file, (uid_t)-1, permissions->group) != 0) {
            mode_t both = (mode >> 3) & mode & 0007;

            mode = (mode_t)((mode & 0700) | both << 3 | both);
        }
    } else {
        mode &= creation_mode(spare_path);
    }
    (void)fchmod(file, mode);
    if (permissions->has_time) {
        struct timespec times[2] = {permissions->time, permissions->time};

        (void)futimens(file, times);
    }
}
