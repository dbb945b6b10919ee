/*
 * append_lock.c: the lock of a .qres file that is extended or replaced.
 *
 * Module: file/write.
 */
#include <errno.h>
#include <string.h>

#include "append_job.h"
#include "lock_wait.h"

int append_lock_take(int *lock, const char *path, bool waits,
                     struct fault *fault) {
    if (lock_wait_open(path, PLATFORM_READ_WRITE, PLATFORM_LOCK_TRY_RECORD,
                       waits, lock) == 0) {
        return QRES_OK;
    }
    if (*lock < 0) {
        return errno == ENOENT && strstr(path, "://") == NULL
                   ? fault_set(fault, QRES_E_FOUND,
                               "file does not exist; create it with `qres "
                               "compress` before appending")
                   : fault_path(fault, "cannot open for writing", path);
    }
    if (!waits && errno == EAGAIN) {
        return fault_set(
            fault, QRES_E_IO,
            "file is locked by another append; retry when it has finished");
    }
    return lock_wait_fault(fault, "file");
}

int append_lock(int *lock, const char *path, struct fault *fault) {
    return append_lock_take(lock, path, true, fault);
}
