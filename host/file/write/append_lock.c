/*
 * append_lock.c: the lock of a .qres file that is extended or replaced.
 *
 * Module: file/write.
 */
#include <errno.h>
#include <string.h>

#include "append_job.h"
#include "fault.h"

/* A merge may replace the file between opening and locking it. */
static bool is_lock_stale(int lock, const char *path) {
    struct platform_status locked;
    struct platform_status named;

    return platform_fstat(lock, &locked) == 0 &&
           platform_stat(path, &named) == 0 && locked.inode != named.inode;
}

int append_lock(int *lock, const char *path, struct fault *fault) {
    *lock = platform_open(path, PLATFORM_READ_WRITE);
    if (*lock < 0) {
        return errno == ENOENT && strstr(path, "://") == NULL
                   ? fault_set(fault, QRES_E_FOUND,
                               "file does not exist; create it with `qres "
                               "compress` before appending")
                   : fault_path(fault, "cannot open for writing", path);
    }
    if ((platform_lock(*lock, PLATFORM_LOCK_TRY_RECORD) != 0 &&
         errno == EAGAIN) ||
        is_lock_stale(*lock, path)) {
        return fault_set(
            fault, QRES_E_IO,
            "file is locked by another append; retry when it has finished");
    }
    return QRES_OK;
}
