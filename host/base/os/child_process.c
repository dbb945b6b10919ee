/*
 * child_process.c: starts child processes, reads their output and stops them.
 *
 * Module: base/os.
 */
#include "base_os.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include "base_collections.h"
#ifdef __linux__
#include <sys/prctl.h>
#endif

#include "qres/base.h"

#define PARENT_VARIABLE "QRES_PARENT_PID"
#define FIRST_CAPACITY  16384
#define DRAIN_SIZE_MAX  262144 /* more than a full pipe holds */

extern char **environ;

struct child {
    struct child_config config;
    struct child **handle; /* NULL: there is nobody to notify */
    uv_process_t process;
    uv_pipe_t channel;
    uv_timer_t timer;
    unsigned open_count; /* of those three */
    struct child_result result;
    size_t capacity; /* of result.output, without the NUL */
};

/* Returns a new list that omits `first` and `middle` where they are NULL. */
static char **prepend(const char *first, const char *const *middle,
                      const char *const *rest) {
    const char *const *parts[] = {(const char *const[]){first, NULL}, middle,
                                  rest};
    ARRAY(const char *) list = {0};
    bool is_complete = true;

    for (size_t i = 0; i < 3; i++) {
        for (size_t k = 0; parts[i] != NULL && parts[i][k] != NULL; k++) {
            is_complete &= ARRAY_PUSH(&list, parts[i][k]) == QRES_OK;
        }
    }
    if (!is_complete || ARRAY_PUSH(&list, NULL) != QRES_OK) {
        ARRAY_FREE(&list);
    }
    return (void *)list.items; /* exec does not write to the strings */
}

/* ---- handles ------------------------------------------------------------ */

/* False at the limit, or without memory. */
static bool grow_buffer(struct child *child) {
    size_t limit = child->config.output_max;
    size_t wanted = 2 * child->capacity + FIRST_CAPACITY;
    size_t capacity = wanted < limit ? wanted : limit;
    void *larger = realloc(child->result.output, capacity + 1);

    if (larger != NULL) {
        child->result.output = larger;
        child->capacity = capacity;
    }
    return child->result.size < child->capacity;
}

static struct child *create_child(const struct child_config *config) {
    struct child *child = malloc(sizeof *child);

    if (child == NULL) {
        return NULL;
    }
    *child = (struct child){.config = *config, .open_count = 2};
    (void)uv_pipe_init(config->loop, &child->channel, 0);
    (void)uv_timer_init(config->loop, &child->timer);
    child->process.data = child->channel.data = child->timer.data = child;
    return child;
}

/* The exit and the end of the output close their handles in either order. */
static void on_closed(uv_handle_t *handle) {
    struct child *child = handle->data;

    if (--child->open_count != 0) {
        return;
    }
    if (child->handle != NULL) {
        *child->handle = NULL;
        ((char *)child->result.output)[child->result.size] = '\0';
        child->config.on_end(child->config.context, &child->result);
    }
    free(child->result.output);
    free(child);
}

static void close_handle(void *handle) {
    if (!uv_is_closing(handle)) {
        uv_close(handle, on_closed);
    }
}

static void drain_channel(struct child *child);

void child_detach(struct child *child) {
    if (child == NULL) {
        return;
    }
    if (child->config.channel == CHILD_STDERR) {
        drain_channel(child);
    }
    close_handle(&child->process);
    close_handle(&child->timer);
}

static void on_process_exit(uv_process_t *process, int64_t status, int signal) {
    struct child *child = process->data;
    struct child_result *result = &child->result;

    result->has_failed = status != 0 || signal != 0;
    result->has_timed_out &= signal == SIGKILL; /* else it was just in time */
    if (result->has_timed_out) {
        (void)snprintf(result->failure, sizeof result->failure,
                       "exceeded its time limit");
    } else if (signal != 0) {
        (void)snprintf(result->failure, sizeof result->failure,
                       "was terminated by signal %d (%s)", signal,
                       strsignal(signal));
    } else if (status != 0) {
        (void)snprintf(result->failure, sizeof result->failure,
                       "exited with status %d", (int)status);
    }
    child_detach(child);
}

/* Starts the process with `fd` as its standard stream number `stream`. */
static int spawn(struct child *child, int stream, int fd) {
    const struct child_config *config = &child->config;
    char parent[sizeof PARENT_VARIABLE + 24];
    uv_stdio_container_t streams[3] = {
        [STDERR_FILENO] = {.flags = config->channel == CHILD_STDERR
                                        ? UV_IGNORE
                                        : UV_INHERIT_FD,
                           .data.fd = STDERR_FILENO}};
    uv_process_options_t options = {.exit_cb = on_process_exit,
                                    .file = config->program,
                                    .stdio_count = 3,
                                    .stdio = streams};
    int error = UV_ENOMEM;

    streams[stream].flags = UV_INHERIT_FD;
    streams[stream].data.fd = fd;
    (void)snprintf(parent, sizeof parent, PARENT_VARIABLE "=%ld",
                   (long)getpid());
    options.args = prepend(
        config->name != NULL ? config->name : config->program,
        (const char *const[]){config->subcommand, NULL}, config->arguments);
    options.env = prepend(config->ends_with_parent ? parent : NULL,
                          config->variables, (const char *const *)environ);
    if (options.args != NULL && options.env != NULL) {
        child->open_count++;
        error = uv_spawn(config->loop, &child->process, &options);
        if (error != 0) { /* libuv has registered the handle all the same */
            close_handle(&child->process);
        }
    }
    free(options.args);
    free(options.env);
    return error;
}

/* ---- output ------------------------------------------------------------- */

static void on_allocate(uv_handle_t *channel, size_t hint, uv_buf_t *space) {
    struct child *child = channel->data;
    size_t size = child->result.size;

    (void)hint;
    *space = uv_buf_init((char *)child->result.output + size,
                         (unsigned)(child->capacity - size));
}

static void on_read(uv_stream_t *channel, ssize_t got, const uv_buf_t *space) {
    struct child *child = channel->data;
    char *output = child->result.output;
    size_t *size = &child->result.size;

    (void)space;
    *size += got > 0 ? (size_t)got : 0;
    if (got > 0 && child->config.on_output != NULL) {
        size_t used =
            child->config.on_output(child->config.context, output, *size);

        QRES_ASSERT(used <= *size);
        *size -= used;
        memmove(output, output + used, *size);
    }
    if (got < 0 || (*size == child->capacity && !grow_buffer(child))) {
        close_handle(channel);
    }
}

/*
 * Without a reader, SIGPIPE would kill the processes that still write to the
 * pipe. `cat` discards their output, and ends with the last of them.
 */
static void discard_rest(uv_loop_t *loop, int fd) {
    const struct child_config config = {.loop = loop,
                                        .program = "cat",
                                        .arguments = (const char *[]){NULL},
                                        .channel = CHILD_STDERR};
    struct child *cat = create_child(&config);

    if (cat != NULL) {
        (void)fcntl(fd, F_SETFL, 0); /* blocking */
        if (spawn(cat, STDIN_FILENO, fd) == 0) {
            uv_unref((uv_handle_t *)&cat->process);
        }
        close_handle(&cat->channel);
        close_handle(&cat->timer);
    }
}

/* Delivers the output that is in the pipe now, and closes the channel. */
static void drain_channel(struct child *child) {
    size_t total = 0;

    while (child_descriptor(child) >= 0) {
        uv_buf_t space;
        ssize_t got;

        on_allocate((uv_handle_t *)&child->channel, 0, &space);
        got = read(child_descriptor(child), space.base, space.len);
        total += got > 0 ? (size_t)got : 0;
        if (got < 0 || total > DRAIN_SIZE_MAX) {
            discard_rest(child->config.loop, child_descriptor(child));
            close_handle(&child->channel);
        }
        on_read((uv_stream_t *)&child->channel, got > 0 ? got : UV_EOF, &space);
    }
}

/* ---- children of a loop ------------------------------------------------- */

int child_start(struct child **handle, const struct child_config *config) {
    static const int streams[] = {[CHILD_STDOUT] = STDOUT_FILENO,
                                  [CHILD_SOCKET] = STDIN_FILENO,
                                  [CHILD_STDERR] = STDERR_FILENO};
    struct child *child = create_child(config);
    int ends[2];
    int error;

    QRES_ASSERT(config->output_max != 0 && config->on_end != NULL);
    if (child == NULL) {
        return UV_ENOMEM;
    }
    /* Scripts open /dev/stderr, which fails for a socket. */
    error = !grow_buffer(child) ? UV_ENOMEM
            : config->channel == CHILD_STDERR
                ? uv_pipe(ends, 0, 0)
                : uv_socketpair(SOCK_STREAM, 0, ends, 0, 0);
    if (error == 0) {
        error = uv_pipe_open(&child->channel, ends[0]);
        if (error == 0) {
            error = spawn(child, streams[config->channel], ends[1]);
        } else {
            (void)close(ends[0]);
        }
        (void)close(ends[1]);
    }
    if (error != 0) {
        close_handle(&child->channel);
        close_handle(&child->timer);
        return error;
    }
    if (config->priority != 0) {
        (void)uv_os_setpriority(child->process.pid, config->priority);
    }
    child_resume(child);
    child->handle = handle;
    *handle = child;
    return 0;
}

void child_pause(struct child *child) {
    (void)uv_read_stop((uv_stream_t *)&child->channel);
}

void child_resume(struct child *child) {
    /* It fails, harmlessly, if the channel is closed or not paused. */
    (void)uv_read_start((uv_stream_t *)&child->channel, on_allocate, on_read);
}

void child_kill(struct child *child, int signal) {
    /* After the exit, the process ID may belong to another process. */
    if (child != NULL && !uv_is_closing((uv_handle_t *)&child->process)) {
        (void)uv_process_kill(&child->process, signal);
    }
}

static void on_timeout(uv_timer_t *timer) {
    struct child *child = timer->data;

    child->result.has_timed_out = true;
    child_kill(child, SIGKILL);
}

void child_set_timeout(struct child *child, uint64_t timeout_ms) {
    /* It fails, harmlessly, if the exit has closed the timer. */
    (void)uv_timer_start(&child->timer, on_timeout, timeout_ms, 0);
}

int child_process_id(const struct child *child) {
    return child->process.pid;
}

int child_descriptor(const struct child *child) {
    int fd;

    return child != NULL &&
                   uv_fileno((const uv_handle_t *)&child->channel, &fd) == 0
               ? fd
               : -1;
}

/* libuv runs no code of ours between fork and exec, so the child does this. */
void child_bind_to_parent(void) {
    const char *parent = getenv(PARENT_VARIABLE);

    if (parent == NULL) {
        return;
    }
#ifdef __linux__
    (void)prctl(PR_SET_PDEATHSIG, (unsigned long)SIGKILL);
#endif
    if (strtol(parent, NULL, 10) != getppid()) { /* it ended before that */
        (void)raise(SIGKILL);
    }
    (void)unsetenv(PARENT_VARIABLE);
}

/* ---- children without a loop -------------------------------------------- */

/* uv_spawn() requires a loop, and unblocks all signals. */
static int spawn_blocked(pid_t *pid, const char *program, const char *name,
                         const char *const *arguments, int input, int output) {
    char **words = prepend(name, NULL, arguments);
    posix_spawn_file_actions_t files;
    sigset_t all;
    sigset_t before;
    int error = UV_ENOMEM; /* the preparations have no other reason to fail */

    if (words == NULL || posix_spawn_file_actions_init(&files) != 0) {
        free(words);
        return error;
    }
    if ((input < 0 ||
         posix_spawn_file_actions_adddup2(&files, input, 0) == 0) &&
        posix_spawn_file_actions_adddup2(&files, output, 1) == 0) {
        (void)sigfillset(&all);
        (void)pthread_sigmask(SIG_SETMASK, &all, &before); /* is inherited */
        error = uv_translate_sys_error(
            posix_spawn(pid, program, &files, NULL, words, environ));
        (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    }
    (void)posix_spawn_file_actions_destroy(&files);
    free(words);
    return error;
}

ssize_t child_run(const char *program, const char *name,
                  const char *const *arguments, int input, void *output,
                  size_t size) {
    size_t total = 0;
    pid_t pid;
    int ends[2];
    int error = uv_pipe(ends, 0, 0);

    if (error != 0) {
        return error;
    }
    error = spawn_blocked(&pid, program, name, arguments, input, ends[1]);
    (void)close(ends[1]);
    while (error == 0 && total < size) {
        ssize_t got = read(ends[0], (char *)output + total, size - total);

        if (got > 0) {
            total += (size_t)got;
        } else if (got == 0 || errno != EINTR) {
            break;
        }
    }
    (void)close(ends[0]);
    while (error == 0 && waitpid(pid, NULL, 0) < 0 && errno == EINTR) {
    }
    return error != 0 ? error : (ssize_t)total;
}
