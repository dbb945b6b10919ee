/*
 * permissions.c: who may read what is written, and how old it says it is.
 *
 * Module: base/io.
 */
#include "output.h"

#include <string.h>

/* Where the umask is unreadable, an empty file shows what new files get. */
static uint32_t creation_mode(const char *spare_path) {
    struct platform_status status;
    uint32_t mode = 0600;
    uint32_t mask;
    int file;

    if (platform_get_umask(&mask)) {
        return 0666 & ~mask;
    }
    file = platform_open(spare_path,
                         PLATFORM_WRITE | PLATFORM_CREATE | PLATFORM_EXCLUSIVE);
    if (file >= 0) {
        mode = platform_fstat(file, &status) == 0 ? status.mode & 0666 : mode;
        (void)platform_close(file);
        (void)platform_unlink(spare_path);
    }
    return mode;
}

void permissions_init(struct permissions *permissions) {
    memset(permissions, 0, sizeof *permissions);
    permissions->mode = 0666;
}

void permissions_limit(struct permissions *permissions,
                       const struct platform_status *status) {
    permissions->mode =
        status->mode & (permissions->has_owner ? permissions->mode : 0777);
    permissions->owner = status->owner;
    permissions->group = status->group;
    permissions->has_owner = true;
}

void permissions_hide(struct permissions *permissions) {
    permissions->mode &= 0600;
}

void permissions_hide_file(int file) {
    struct platform_status status;

    if (platform_fstat(file, &status) == 0 && status.kind == PLATFORM_REGULAR &&
        (status.mode & 0077) != 0) {
        (void)platform_set_mode(file, status.mode & 0700);
    }
}

void permissions_give(const struct permissions *permissions, int file,
                      const char *spare_path) {
    uint32_t mode = permissions->mode;

    if (permissions->has_owner) {
        /* Only the superuser gives files away; others keep them. */
        (void)platform_set_owner(file, permissions->owner, PLATFORM_KEEP_ID);
        /* In another group than before, nobody may do what others may not. */
        if (platform_set_owner(file, PLATFORM_KEEP_ID, permissions->group) !=
            0) {
            uint32_t both = (mode >> 3) & mode & 0007;

            mode = (mode & 0700) | both << 3 | both;
        }
    } else {
        mode &= creation_mode(spare_path);
    }
    (void)platform_set_mode(file, mode);
    if (permissions->has_time) {
        (void)platform_set_time(file, permissions->time);
    }
}
