/*
 * lock_wait.h: waits for the lock of another writer, up to a limit.
 *
 * Module: base/io. The limit is 60 seconds, or $QRES_LOCK_WAIT; 0 disables the
 * wait. Waiting writers are not served in order. All functions that wait are
 * thread-safe, and fail with -1 and errno: EAGAIN at the limit, and ECANCELED
 * if the function of lock_wait_poll_with has ended the wait.
 */
#ifndef QRES_HOST_LOCK_WAIT_H
#define QRES_HOST_LOCK_WAIT_H

#include "fault.h"

/* Retries platform_lock with one of the PLATFORM_LOCK_TRY kinds. */
int lock_wait(int fd, enum platform_lock kind);
/*
 * Opens a file and locks it, and starts again if the previous holder has
 * replaced or removed it. Unless it `waits`, a taken lock fails at once. `*fd`
 * is -1 if the file cannot be opened; otherwise close it, also after a failure.
 */
int lock_wait_open(const char *path, unsigned flags, enum platform_lock kind,
                   bool waits, int *fd);

/*
 * Call after a failed wait. Returns QRES_E_IO at the limit and QRES_E_CANCEL,
 * with a reason that starts with `subject`, such as "file". Any other errno
 * gives 0, because some file systems have no locks.
 */
int lock_wait_fault(struct fault *fault, const char *subject);

/*
 * For a binding whose signal handlers only set a flag, so that Ctrl-C would not
 * end a wait: every waiting thread calls `poll` between its attempts, and gives
 * up if the result is not 0. Call this once, before any wait.
 */
void lock_wait_poll_with(int (*poll)(void));

#endif
