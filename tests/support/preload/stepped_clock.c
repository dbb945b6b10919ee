/*
 * stepped_clock.c: lets a test advance the time of a libuv program, and
 * reports every UDP datagram that the program sends.
 *
 * Loaded with LD_PRELOAD by stepped_swarm.py and stepped_recorder.py. In the
 * directory STEPPED_CLOCK, the file `clock` holds the time in microseconds and
 * `control` is a socket. The program answers each packet on that socket as soon
 * as it is idle, with a struct report. The test advances the time only when all
 * programs are idle, so a slow machine does not change what they do.
 * STEPPED_LOSS=PERCENT,SEED drops that share of the datagrams.
 * A second number in `clock` sets the time of day ahead of the timers' clock,
 * and a third adds time in which the machine was suspended.
 *
 * Child processes fail to start unless STEPPED_CHILDREN is set. They then read
 * the same time of day, and the program is not idle until they have exited. A
 * file in the directory refuses the children whose first argument is its name.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

#define NEXT(name) (__extension__(__typeof__(name) *) dlsym(RTLD_NEXT, #name))

enum { DATAGRAMS_MAX = 16384, JOBS_MAX = 64 };

static struct report {
    int64_t timer_us; /* of the program's next timer */
    struct {
        uint16_t port;
        uint16_t size;
        uint16_t first_byte;
    } sent[DATAGRAMS_MAX]; /* since the previous report */
} report;
static size_t sent_count;

/* Jobs in the thread pool: the program is not idle until they are done. */
static struct {
    uv_work_t *work;
    uv_after_work_cb after;
} jobs[JOBS_MAX];
static size_t job_count;

static struct {
    uv_process_t *process;
    uv_exit_cb on_exit;
} children[JOBS_MAX];
static size_t child_count;

static const volatile int64_t *clock_us;
static int control;
static int is_report_due;
static __thread int is_main_thread;

__attribute__((constructor)) static void connect_to_test(void) {
    const char *directory = getenv("STEPPED_CLOCK");
    const char *parent = getenv("STEPPED_PARENT");
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    char path[4096];
    char process[16];

    (void)snprintf(path, sizeof path, "%s/clock", directory);
    (void)snprintf(address.sun_path, sizeof address.sun_path, "%s/control",
                   directory);
    clock_us = mmap(NULL, 3 * sizeof *clock_us, PROT_READ, MAP_SHARED,
                    open(path, O_RDONLY | O_CLOEXEC), 0);
    /* A reload executes the recorder again in the same process. */
    (void)snprintf(process, sizeof process, "%d", (int)getpid());
    if (clock_us != MAP_FAILED && parent != NULL &&
        strcmp(parent, process) != 0) {
        return;
    }
    control = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (clock_us == MAP_FAILED ||
        connect(control, (struct sockaddr *)&address, sizeof address) != 0) {
        abort();
    }
    is_main_thread = 1;
    if (getenv("STEPPED_CHILDREN") == NULL) {
        (void)unsetenv("LD_PRELOAD");
    }
    (void)setenv("STEPPED_PARENT", process, 1);
}

/* Each reading is later than the last, or a loop that waits would not end. */
int gettimeofday(struct timeval *restrict now, void *restrict zone) {
    static __thread int64_t last_us;
    int64_t now_us;

    if (clock_us == NULL) {
        return NEXT(gettimeofday)(now, zone);
    }
    now_us = clock_us[0] + clock_us[1];
    if (now_us < last_us - 60000000) { /* the test has set it back */
        last_us = 0;
    }
    last_us = now_us > last_us ? now_us : last_us + 1;
    *now = (struct timeval){last_us / 1000000, last_us % 1000000};
    return 0;
}

int clock_gettime(clockid_t id, struct timespec *now) {
    if (is_main_thread && id == CLOCK_BOOTTIME) {
        *now = (struct timespec){1 + clock_us[2] / 1000000, 0};
        return 0;
    }
    if (!is_main_thread ||
        (id != CLOCK_MONOTONIC && id != CLOCK_MONOTONIC_COARSE)) {
        return NEXT(clock_gettime)(id, now);
    }
    *now = (struct timespec){*clock_us / 1000000, *clock_us % 1000000 * 1000};
    return 0;
}

/* Syncs would only slow the test down. */
int fsync(int fd) {
    (void)fd;
    return 0;
}

int fdatasync(int fd) {
    return fsync(fd);
}

int syncfs(int fd) {
    return fsync(fd);
}

static int is_lost(void) {
    static unsigned seed;
    const char *loss = getenv("STEPPED_LOSS");
    char *rest;
    long percent;

    if (loss == NULL) {
        return 0;
    }
    percent = strtol(loss, &rest, 10);
    seed = seed != 0 ? seed : (unsigned)strtoul(rest + 1, NULL, 10);
    return rand_r(&seed) % 100 < percent;
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags) {
    const struct sockaddr_in *to = message->msg_name;
    int is_udp = to != NULL && to->sin_family == AF_INET;
    ssize_t size;

    if (message->msg_controllen != 0 && is_udp) { /* a batch: send it singly */
        errno = EIO;
        return -1;
    }
    size = is_udp && is_lost() ? (ssize_t)message->msg_iov->iov_len
                               : NEXT(sendmsg)(fd, message, flags);

    if (size > 0 && is_udp) {
        if (sent_count == DATAGRAMS_MAX) {
            abort();
        }
        report.sent[sent_count].port = ntohs(to->sin_port);
        report.sent[sent_count].size = (uint16_t)size;
        report.sent[sent_count++].first_byte =
            *(const uint8_t *)message->msg_iov->iov_base;
    }
    return size;
}

static void on_job_done(uv_work_t *work, int status) {
    uv_after_work_cb after;
    size_t i = 0;

    while (jobs[i].work != work) {
        i++;
    }
    after = jobs[i].after;
    jobs[i] = jobs[--job_count];
    if (after != NULL) {
        after(work, status);
    }
}

int uv_queue_work(uv_loop_t *loop, uv_work_t *work, uv_work_cb run,
                  uv_after_work_cb after) {
    if (job_count == JOBS_MAX) {
        abort();
    }
    jobs[job_count].work = work;
    jobs[job_count++].after = after;
    return NEXT(uv_queue_work)(loop, work, run, on_job_done);
}

static void on_child_exit(uv_process_t *process, int64_t status, int signal) {
    uv_exit_cb callback;
    size_t i = 0;

    while (children[i].process != process) {
        i++;
    }
    callback = children[i].on_exit;
    children[i] = children[--child_count];
    callback(process, status, signal);
}

static int is_refused(const char *argument) {
    char path[4096];

    (void)snprintf(path, sizeof path, "%s/%s", getenv("STEPPED_CLOCK"),
                   argument != NULL ? argument : "-");
    return getenv("STEPPED_CHILDREN") == NULL || access(path, F_OK) == 0;
}

int uv_spawn(uv_loop_t *loop, uv_process_t *process,
             const uv_process_options_t *options) {
    _Static_assert(sizeof(uv_idle_t) <= sizeof *process, "the handle fits");
    uv_process_options_t watched = *options;
    int error;

    if (is_refused(options->args[1])) { /* the caller closes the handle */
        (void)uv_idle_init(loop, (uv_idle_t *)process);
        return UV_ENOSYS;
    }
    /* A test awaits the answer itself, and the process then stays for more. */
    if (options->args[1] != NULL &&
        strcmp(options->args[1], "--influxql-json") == 0) {
        return NEXT(uv_spawn)(loop, process, options);
    }
    if (child_count == JOBS_MAX) {
        abort();
    }
    watched.exit_cb = on_child_exit;
    error = NEXT(uv_spawn)(loop, process, &watched);
    if (error == 0) {
        children[child_count].process = process;
        children[child_count++].on_exit = options->exit_cb;
    }
    return error;
}

static void send_report(int64_t timer_us) {
    report.timer_us = timer_us;
    (void)send(control, &report,
               offsetof(struct report, sent) + sent_count * sizeof *report.sent,
               MSG_NOSIGNAL);
    sent_count = 0;
    is_report_due = 0;
}

int epoll_pwait(int fd, struct epoll_event *events, int limit, int timeout_ms,
                const sigset_t *mask) {
    int64_t timer_us =
        timeout_ms < 0 ? INT64_MAX : *clock_us + timeout_ms * INT64_C(1000);

    if (!is_main_thread && getenv("STEPPED_CHILDREN") != NULL) {
        return NEXT(epoll_pwait)(fd, events, limit, timeout_ms, mask);
    }
    for (;;) {
        struct pollfd ready[] = {{fd, POLLIN, 0}, {control, POLLIN, 0}};
        int count = NEXT(epoll_pwait)(fd, events, limit, 0, mask);
        char request;

        if (count != 0 || *clock_us >= timer_us) {
            return count;
        }
        if (is_report_due && job_count == 0 && child_count == 0) {
            send_report(timer_us);
        }
        if (poll(ready, 2, -1) > 0 && ready[1].revents != 0) {
            if (read(control, &request, 1) != 1) {
                _exit(1); /* the test has ended */
            }
            is_report_due = 1;
        }
    }
}

int epoll_wait(int fd, struct epoll_event *events, int limit, int timeout_ms) {
    return epoll_pwait(fd, events, limit, timeout_ms, NULL);
}
