/*
 * lock_wait.c: waits for the lock of another writer, up to a limit.
 *
 * Module: base/io. It polls, because no system has a lock call with a timeout,
 * and a library may not interrupt a blocking one with a signal.
 */
#include "lock_wait.h"

#include <errno.h>
#include <stdlib.h>

#include "directories.h"

#define LIMIT_NAME      "QRES_LOCK_WAIT"
#define LIMIT_DEFAULT_S 60
#define PAUSE_MAX_MS    32

static int (*poll_binding)(void);

void lock_wait_poll_with(int (*poll)(void)) {
    poll_binding = poll;
}

static double read_limit_s(void) {
    const char *text = platform_getenv(LIMIT_NAME);
    char *end = NULL;
    double limit_s = text != NULL ? strtod(text, &end) : 0;

    return end != text && *end == '\0' && limit_s >= 0 ? limit_s
                                                       : LIMIT_DEFAULT_S;
}

/* After a failed attempt: pauses if the lock was taken and time remains. */
static bool await_attempt(uint64_t start_us) {
    uint64_t now_us;

    if (errno != EAGAIN) {
        return false;
    }
    now_us = platform_monotonic_us();
    if ((double)(now_us - start_us) >= read_limit_s() * 1e6) {
        errno = EAGAIN;
        return false;
    }
    /* The clock's last digits keep writers from retrying in step. */
    platform_sleep_ms(1 + (uint32_t)(now_us % PAUSE_MAX_MS));
    if (poll_binding != NULL && poll_binding() != 0) {
        errno = ECANCELED;
        return false;
    }
    return true;
}

static int retry_lock(int fd, enum platform_lock kind, uint64_t start_us) {
    int result;

    do {
        result = platform_lock(fd, kind);
    } while (result != 0 && await_attempt(start_us));
    return result;
}

int lock_wait(int fd, enum platform_lock kind) {
    return retry_lock(fd, kind, platform_monotonic_us());
}

int lock_wait_open(const char *path, unsigned flags, enum platform_lock kind,
                   bool waits, int *fd) {
    uint64_t start_us = platform_monotonic_us();

    while ((*fd = platform_open(path, flags)) >= 0) {
        int result =
            waits ? retry_lock(*fd, kind, start_us) : platform_lock(*fd, kind);

        if (result != 0 || folder_has_file(*fd, path)) {
            return result;
        }
        (void)platform_close(*fd);
    }
    return -1;
}

int lock_wait_fault(struct fault *fault, const char *subject) {
    if (errno == ECANCELED) {
        return fault_set(fault, QRES_E_CANCEL, "cancelled by the caller");
    }
    if (errno != EAGAIN) {
        return QRES_OK;
    }
    return fault_set(fault, QRES_E_IO,
                     "%.70s is locked by another writer after a wait of %g s; "
                     "retry when it has finished, or set " LIMIT_NAME
                     " to more seconds",
                     subject, read_limit_s());
}
