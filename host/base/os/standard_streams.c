/*
 * standard_streams.c: stdout and stderr on non-blocking descriptors.
 *
 * Module: base/os.
 */
/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-*): for fopencookie */
#define _GNU_SOURCE

#include "standard_streams.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "input.h"

#if defined(__GLIBC__) || defined(__APPLE__)

/* Returns the number of bytes written, which is short after an error. */
static ssize_t write_waiting(void *original, const char *bytes, size_t size) {
    int fd = fileno(original);
    size_t done = 0;

    while (done < size) {
        ssize_t count = write(fd, bytes + done, size - done);

        if (count < 0 && !input_await_retry(fd, POLLOUT)) {
            break;
        }
        done += count > 0 ? (size_t)count : 0;
    }
    return (ssize_t)done;
}

#if defined(__APPLE__)
static int write_bsd(void *original, const char *bytes, int size) {
    return write_waiting(original, bytes, (size_t)size) == size ? size : -1;
}

static FILE *open_waiting(FILE *original) {
    return funopen(original, NULL, write_bsd, NULL, NULL);
}
#else
static FILE *open_waiting(FILE *original) {
    return fopencookie(original, "w",
                       (cookie_io_functions_t){.write = write_waiting});
}
#endif

static FILE *make_blocking(FILE *original, int buffering) {
    int flags = fcntl(fileno(original), F_GETFL);
    FILE *waiting = flags != -1 && (flags & O_NONBLOCK) != 0
                        ? open_waiting(original)
                        : NULL;

    if (waiting == NULL) {
        return original;
    }
    (void)setvbuf(waiting, NULL, buffering, 0);
    return waiting;
}

void standard_streams_block(void) {
    stdout = make_blocking(stdout, isatty(STDOUT_FILENO) ? _IOLBF : _IOFBF);
    stderr = make_blocking(stderr, _IONBF);
}

#else

void standard_streams_block(void) {
}

#endif
