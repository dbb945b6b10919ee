/*
 * hook_process.c: runs the `exec` program and logs its errors.
 *
 * Program: qresd.
 */
#include "hook_process.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LINE_SIZE   4096 /* a longer line is logged in pieces */
#define FINAL_READS 64   /* more than it takes to empty a full pipe */

struct hook_process {
    uv_process_t process;
    uv_poll_t poll;
    struct hook *hook;
    struct hook_process *next; /* in hook->processes */
    unsigned handles;          /* that are not closed yet */
    int errors;                /* read end of its standard error; or -1 */
    size_t size;               /* of the incomplete line */
    char line[LINE_SIZE];
    char name[]; /* of the program */
};

static void on_closed(uv_handle_t *handle) {
    struct hook_process *own = handle->data;

    if (--own->handles == 0) {
        free(own);
    }
}

/* ---- standard error ----------------------------------------------------- */

static void log_lines(struct hook_process *own, bool is_final) {
    size_t start = 0;

    while (start < own->size) {
        const char *line = own->line + start;
        size_t left = own->size - start;
        const char *end = memchr(line, '\n', left);

        if (end == NULL && !is_final && left < LINE_SIZE) {
            break;
        }
        left = end == NULL ? left : (size_t)(end - line);
        news("%s: %.*s", own->name, (int)left, line);
        start += left + (end != NULL);
    }
    own->size -= start;
    memmove(own->line, own->line + start, own->size);
}

/* Returns the result of read(). */
static ssize_t read_errors(struct hook_process *own) {
    ssize_t got =
        read(own->errors, own->line + own->size, LINE_SIZE - own->size);

    if (got > 0) {
        own->size += (size_t)got;
        log_lines(own, false);
    }
    return got;
}

static void on_readable(uv_poll_t *poll, int status, int events) {
    (void)events;
    if (status != 0 || read_errors(poll->data) == 0) {
        (void)uv_poll_stop(poll);
    }
}

static void on_reader_closed(uv_handle_t *handle) {
    free(handle);
}

static void on_reader_exit(uv_process_t *process, int64_t code, int signal) {
    (void)code;
    (void)signal;
    uv_close((uv_handle_t *)process, on_reader_closed);
}

/*
 * Without a reader, SIGPIPE would kill whoever still writes to the pipe. `cat`
 * discards that output, and ends with the last writer.
 */
static void discard_rest(uv_loop_t *loop, int fd) {
    char name[] = "cat";
    char *words[] = {name, NULL};
    uv_stdio_container_t input = {.flags = UV_INHERIT_FD, .data.fd = fd};
    uv_process_options_t options = {.exit_cb = on_reader_exit,
                                    .file = name,
                                    .args = words,
                                    .stdio_count = 1,
                                    .stdio = &input};
    uv_process_t *process = calloc(1, sizeof *process);

    (void)fcntl(fd, F_SETFL, 0);
    if (process != NULL && uv_spawn(loop, process, &options) != 0) {
        uv_close((uv_handle_t *)process, on_reader_closed);
    } else if (process != NULL) {
        uv_unref((uv_handle_t *)process);
    }
}

/* Logs what is in the pipe, and closes it. */
static void close_errors(struct hook_process *own) {
    ssize_t got = 1;

    if (own->errors < 0) {
        return;
    }
    uv_close((uv_handle_t *)&own->poll, on_closed);
    for (unsigned i = 0; i < FINAL_READS && got > 0; i++) {
        got = read_errors(own);
    }
    log_lines(own, true);
    if (got != 0) {
        discard_rest(own->hook->loop, own->errors);
    }
    (void)close(own->errors);
    own->errors = -1;
}

/* Returns the write end of the pipe, or -1 if there is none. */
static int open_errors(struct hook_process *own) {
    int ends[2];

    own->errors = -1;
    if (pipe(ends) != 0) {
        news("%s: cannot log its standard error: %s", own->name,
             strerror(errno));
        return -1;
    }
    (void)fcntl(ends[0], F_SETFD, FD_CLOEXEC);
    (void)fcntl(ends[1], F_SETFD, FD_CLOEXEC);
    if (uv_poll_init(own->hook->loop, &own->poll, ends[0]) != 0) {
        (void)close(ends[0]);
        (void)close(ends[1]);
        return -1;
    }
    own->errors = ends[0];
    own->handles++;
    own->poll.data = own;
    (void)uv_poll_start(&own->poll, UV_READABLE, on_readable);
    return ends[1];
}

/* ---- the process -------------------------------------------------------- */

static void on_process_exit(uv_process_t *process, int64_t code, int signal) {
    struct hook_process *own = process->data;
    struct hook_process **link = &own->hook->processes;

    while (*link != own) {
        link = &(*link)->next;
    }
    *link = own->next;
    own->hook->running--;
    close_errors(own);
    if (signal != 0) {
        news("%s: the exec program was terminated by signal %d (%s)", own->name,
             signal, strsignal(signal));
    } else if (code != 0) {
        news("%s: the exec program exited with status %lld", own->name,
             (long long)code);
    }
    uv_close((uv_handle_t *)process, on_closed);
}

void hook_process_start(struct hook *hook, char **words) {
    size_t size = strlen(words[0]) + 1;
    struct hook_process *own = calloc(1, sizeof *own + size);
    uv_stdio_container_t files[3] = {{.flags = UV_IGNORE}};
    uv_process_options_t options = {.exit_cb = on_process_exit,
                                    .file = words[0],
                                    .args = words,
                                    .stdio_count = 3,
                                    .stdio = files};
    int result;

    if (own == NULL) {
        news("%s: not run: out of memory", words[0]);
        return;
    }
    memcpy(own->name, words[0], size);
    own->hook = hook;
    own->handles = 1;
    own->process.data = own;
    files[2].data.fd = open_errors(own);
    files[2].flags = own->errors >= 0 ? UV_INHERIT_FD : UV_IGNORE;
    result = uv_spawn(hook->loop, &own->process, &options);
    if (own->errors >= 0) {
        (void)close(files[2].data.fd);
    }
    if (result != 0) {
        news("%s: cannot run the exec program: %s", words[0],
             uv_strerror(result));
        close_errors(own);
        uv_close((uv_handle_t *)&own->process, on_closed);
        return;
    }
    own->next = hook->processes;
    hook->processes = own;
    hook->running++;
}

void hook_process_detach_all(struct hook *hook) {
    for (struct hook_process *own = hook->processes; own != NULL;
         own = own->next) {
        close_errors(own);
        uv_unref((uv_handle_t *)&own->process);
    }
}
