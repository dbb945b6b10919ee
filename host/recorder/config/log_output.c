/*
 * log_output.c: writes the log to standard error without waiting for a reader.
 *
 * Module: recorder/config. Spec: spec/recorder.md 9.
 */
#include "log_output.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BACKLOG_SIZE      ((size_t)1 << 20)
#define DRAIN_PATIENCE_MS 1000

static pthread_mutex_t log_lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    char text[BACKLOG_SIZE];
    size_t start;
    size_t end;
    unsigned long long dropped_count; /* of lines after `text` */
} log_backlog;
static _Thread_local size_t put_count;

/*
 * Another process may fill a pipe after poll(), and a terminal may have room
 * for only a part. O_NONBLOCK on the inherited descriptor would affect all who
 * share it, so this opens another one where the system allows that.
 */
static ssize_t write_available(const char *text, size_t size) {
    struct stat facts;
    int own = fstat(STDERR_FILENO, &facts) == 0 &&
                      (S_ISFIFO(facts.st_mode) || S_ISCHR(facts.st_mode))
                  ? open("/proc/self/fd/2",
                         O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
                  : -1;
    ssize_t written = write(own >= 0 ? own : STDERR_FILENO, text, size);
    int error = errno;

    if (own >= 0) {
        (void)close(own);
    }
    errno = error;
    return written;
}

/* One line at a time, so that those of other processes do not split it. */
static void write_backlog(int patience_ms) {
    struct pollfd log = {.fd = STDERR_FILENO, .events = POLLOUT};

    while (log_backlog.start < log_backlog.end &&
           poll(&log, 1, patience_ms) == 1) {
        const char *line = log_backlog.text + log_backlog.start;
        const char *end =
            memchr(line, '\n', log_backlog.end - log_backlog.start);
        size_t size = (size_t)(end + 1 - line);
        ssize_t written =
            write_available(line, size < PIPE_BUF ? size : PIPE_BUF);

        if (written < 0 && (errno == EAGAIN || errno == EINTR)) {
            return;
        }
        /* A closed pipe or a full disk loses the line. */
        log_backlog.start += written > 0 ? (size_t)written : size;
    }
}

/* The count follows the last line that was kept. */
static void flush_backlog(int patience_ms) {
    write_backlog(patience_ms);
    if (log_backlog.start < log_backlog.end) {
        return;
    }
    log_backlog.start = log_backlog.end = 0;
    if (log_backlog.dropped_count != 0) {
        log_backlog.end = (size_t)snprintf(
            log_backlog.text, BACKLOG_SIZE,
            "qresd: %llu log lines were dropped, because standard error was "
            "not being read\n",
            log_backlog.dropped_count);
        log_backlog.dropped_count = 0;
        write_backlog(patience_ms);
    }
}

void log_output_put(const char *line, size_t size) {
    int error = errno;

    put_count++;
    (void)pthread_mutex_lock(&log_lock);
    flush_backlog(0);
    if (log_backlog.dropped_count != 0 ||
        size > BACKLOG_SIZE - log_backlog.end) {
        log_backlog.dropped_count++;
    } else {
        memcpy(log_backlog.text + log_backlog.end, line, size);
        log_backlog.end += size;
        write_backlog(0);
    }
    (void)pthread_mutex_unlock(&log_lock);
    errno = error;
}

size_t log_output_count(void) {
    return put_count;
}

void log_output_tick(void) {
    (void)pthread_mutex_lock(&log_lock);
    flush_backlog(0);
    (void)pthread_mutex_unlock(&log_lock);
}

void log_output_drain(void) {
    (void)pthread_mutex_lock(&log_lock);
    flush_backlog(DRAIN_PATIENCE_MS);
    (void)pthread_mutex_unlock(&log_lock);
}
