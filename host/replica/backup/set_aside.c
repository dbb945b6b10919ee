/*
 * set_aside.c: keeps the original of each file that a repair changes.
 *
 * Module: replica/backup. Spec: spec/damage.md 6.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "directories.h"
#include "expected_files.h"
#include "replica_backup_private.h"

#define ASIDE_LEVELS 5 /* as in damage/files/archive/STREAM/series */

/* Returns the errno of reading the whole file, or 0. */
static int find_read_error(const char *path) {
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    uint8_t bytes[4096];
    ssize_t got;
    int error;

    if (fd < 0) {
        return errno;
    }
    do {
        got = read(fd, bytes, sizeof bytes);
    } while (got > 0);
    error = got < 0 ? errno : 0;
    (void)close(fd);
    return error;
}

enum failure_cause examined_cause(const struct examined_file *file,
                                  int result) {
    if (result != QRES_E_IO) {
        return result == QRES_E_MEMORY    ? CAUSE_TRANSIENT
               : result == QRES_E_VERSION ? CAUSE_NO_ACCESS
                                          : CAUSE_DAMAGE;
    }
    switch (find_read_error(file->path)) {
    case EIO:
    case EBADMSG: /* a checksum of the file system */
#ifdef EUCLEAN
    case EUCLEAN:
#endif
        return CAUSE_DAMAGE;
    case EACCES:
    case EPERM:
    case EISDIR:
    case ENOTDIR:
    case ELOOP:
        return CAUSE_NO_ACCESS;
    default:
        return CAUSE_TRANSIENT;
    }
}

/* Some file systems have no hard links. */
static int copy_aside(const char *path, const char *kept, struct fault *fault) {
    struct qres_buffer bytes = {0};
    int result = state_file_read(path, &bytes, fault);

    if (result == QRES_OK) {
        result = state_file_write(kept, 0, qres_buffer_view(&bytes), fault);
    }
    qres_buffer_free(&bytes);
    return result;
}

int examined_keep(const struct examined_file *file, struct fault *fault) {
    const char *first =
        STATE_PATH("%s/damage/files/%s", file->state, examined_name(file));
    char *kept = STATE_PATH("%s", first);
    struct stat original;
    struct stat other;

    if (stat(file->path, &original) != 0) {
        return errno == ENOENT ? QRES_OK : fault_system(fault, "cannot read");
    }
    RETURN_IF_ERROR(folder_make_path(
        STATE_PATH("%.*s", (int)(strrchr(first, '/') - first), first),
        ASIDE_LEVELS, fault));
    for (unsigned number = 2; stat(kept, &other) == 0; number++) {
        if (other.st_dev == original.st_dev &&
            other.st_ino == original.st_ino) {
            return folder_keep(kept, fault); /* of an interrupted repair */
        }
        (void)state_path(kept, "%s.%u", first, number);
    }
    return link(file->path, kept) == 0 ? folder_keep(kept, fault)
                                       : copy_aside(file->path, kept, fault);
}

int examined_set_aside(struct examined_file *file, bool is_loss,
                       const char *outcome, struct fault *fault) {
    RETURN_IF_ERROR(examined_keep(file, fault));
    (void)snprintf(file->outcome, sizeof file->outcome, "%.199s", outcome);
    return is_loss
               ? damage_record(file->state,
                               damage_report_make(DAMAGE_LOST,
                                                  examined_name(file), outcome),
                               fault)
               : QRES_OK;
}

int examined_remove(const struct examined_file *file, struct fault *fault) {
    return expected_remove(expected_kind_of(examined_name(file)), file->path) &&
                   (unlink(file->path) == 0 || errno == ENOENT)
               ? folder_keep(file->path, fault)
               : fault_system(fault, "cannot remove");
}
