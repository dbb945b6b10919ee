/*
 * test_full_sync.c: when a sync falls back from F_FULLFSYNC to fsync.
 *
 * Tests: portability. This program replaces both system calls.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <unistd.h>

#include "base_platform.h"

static const struct sync_case {
    const char *name;
    int full_error;
    int plain_error;
    int expected_error;
    unsigned expected_plain_calls;
} cases[] = {
    {"a full sync suffices", 0, 0, 0, 0},
    {"ENOTSUP falls back", ENOTSUP, 0, 0, 1},
    {"ENOTTY falls back", ENOTTY, 0, 0, 1},
    {"EINVAL falls back", EINVAL, 0, 0, 1},
    {"ENODEV falls back", ENODEV, 0, 0, 1},
    {"fsync decides about EBADF", EBADF, EINVAL, EINVAL, 1},
    {"a failed fallback is reported", ENOTSUP, EIO, EIO, 1},
    {"a disk error is reported", EIO, 0, EIO, 0},
    {"a full disk is reported", ENOSPC, 0, ENOSPC, 0},
    {"an interruption is reported", EINTR, 0, EINTR, 0},
};

static const struct sync_case *current = cases;
static unsigned full_calls;
static unsigned plain_calls;

int fcntl(int fd, int request, ...) {
    (void)fd;
    full_calls += request == F_FULLFSYNC;
    errno = current->full_error;
    return errno != 0 ? -1 : 0;
}

int fsync(int fd) {
    (void)fd;
    plain_calls++;
    errno = current->plain_error;
    return errno != 0 ? -1 : 0;
}

static bool passes(int (*sync_file)(int)) {
    full_calls = 0;
    plain_calls = 0;
    return (sync_file(-1) == 0 ? 0 : errno) == current->expected_error &&
           full_calls == 1 && plain_calls == current->expected_plain_calls;
}

int main(void) {
    bool has_failed = false;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        bool is_ok;

        current = &cases[i];
        is_ok = passes(platform_sync) && passes(platform_sync_data);
        printf("%sok %zu - %s\n", is_ok ? "" : "not ", i + 1, current->name);
        has_failed |= !is_ok;
    }
    current = cases; /* libgcov calls fcntl at exit */
    return has_failed;
}
