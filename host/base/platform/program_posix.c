/*
 * program_posix.c: base_platform.h for POSIX systems.
 *
 * Module: base/platform.
 */
/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-*): for fopencookie */
#define _GNU_SOURCE

#include "base_platform.h"
#include "program_threads.h"

#include <fcntl.h>
#include <locale.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>
#include <wchar.h>
#if defined(__APPLE__)
#include <xlocale.h>
#endif

/* ---- standard streams --------------------------------------------------- */

#if defined(__GLIBC__) || defined(__APPLE__)

/* Returns the number of bytes written, which is short after an error. */
static ssize_t write_waiting(void *original, const char *bytes, size_t size) {
    int fd = fileno(original);
    size_t done = 0;

    while (done < size) {
        ssize_t count = write(fd, bytes + done, size - done);

        if (count < 0 && !platform_await_retry(fd, PLATFORM_WRITE)) {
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

void platform_block_streams(void) {
    stdout = make_blocking(stdout, isatty(STDOUT_FILENO) ? _IOLBF : _IOFBF);
    stderr = make_blocking(stderr, _IONBF);
}

#else

void platform_block_streams(void) {
}

#endif

/* A closed stream is opened in the wrong direction, so that using it fails. */
/* NOLINTNEXTLINE(readability-non-const-parameter): Windows changes *argc */
void platform_program_start(int *argc, const char ***argv) {
    (void)argc, (void)argv;
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) == -1) {
            (void)open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
        }
    }
    platform_block_streams();
    (void)signal(SIGXFSZ, SIG_IGN);
}

bool platform_shell_expands_patterns(void) {
    return true;
}

double platform_benchmark_seconds(void) {
    struct timespec now;

    (void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

bool platform_flush_stdout(void) {
    return fflush(stdout) == 0 && ferror(stdout) == 0;
}

/* freopen() would crash on the stream of platform_block_streams(). */
void platform_discard_stdout(void) {
    int null = open("/dev/null", O_WRONLY);

    if (null >= 0) {
        (void)dup2(null, STDOUT_FILENO);
        (void)close(null);
    }
    (void)fflush(stdout);
    clearerr(stdout);
}

void platform_ignore_closed_pipes(void) {
    (void)signal(SIGPIPE, SIG_IGN);
}

/* Without the locale C.UTF-8, every character counts as one column. */
int platform_character_width(uint32_t code) {
    static locale_t utf8; /* kept until the program ends */
    locale_t before;
    int width;

    if (utf8 == (locale_t)0) {
        utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
    }
    before = uselocale(utf8);
    width = wcwidth((wchar_t)code);
    (void)uselocale(before);
    return width >= 0 ? width : 1;
}

/* ---- resource limits ---------------------------------------------------- */

static void lower_limit(uint64_t *limit, uint64_t value) {
    if (value != 0 && value < *limit) {
        *limit = value;
    }
}

#if defined(__linux__)

#define CGROUP_PATH_SIZE 1024

/* Number 0 or 1 of a file; 0 if it is missing, negative or "max". */
static uint64_t read_cgroup(const char *directory, const char *name,
                            unsigned position) {
    char text[CGROUP_PATH_SIZE + 64];
    long long value = 0;
    char *at;
    FILE *file;

    (void)snprintf(text, sizeof text, "/sys/fs/cgroup/%s/%s", directory, name);
    file = fopen(text, "re");
    if (file == NULL) {
        return 0;
    }
    at = fgets(text, sizeof text, file);
    for (unsigned i = 0; at != NULL && i <= position; i++) {
        value = strtoll(at, &at, 10);
    }
    (void)fclose(file);
    return value > 0 ? (uint64_t)value : 0;
}

static void apply_cgroup_cpu(struct platform_limits *limits,
                             const char *directory, bool is_v2) {
    uint64_t quota =
        read_cgroup(directory, is_v2 ? "cpu.max" : "cpu.cfs_quota_us", 0);
    uint64_t period = quota == 0 ? 0
                      : is_v2    ? read_cgroup(directory, "cpu.max", 1)
                              : read_cgroup(directory, "cpu.cfs_period_us", 0);

    if (period != 0) {
        lower_limit(&limits->processors, (quota + period - 1) / period);
    }
}

/*
 * `path` is "CONTROLLERS:/GROUP", without controllers in version 2. The limits
 * of all ancestors apply too, and a container may see its group as the root.
 */
static void apply_cgroup(struct platform_limits *limits, char *path) {
    char *end = strchr(path, ':');
    bool is_v2 = end == path;
    bool is_memory = strncmp(path, "memory:", 7) == 0;
    bool is_cpu = strncmp(path, "cpu:", 4) == 0 ||
                  strncmp(path, "cpu,", 4) == 0 ||
                  strstr(path, ",cpu:") != NULL;

    if (end == NULL) {
        return;
    }
    memmove(end, end + 1, strlen(end));
    for (end = strchr(path, '\n'); end != NULL; end = strrchr(path, '/')) {
        *end = '\0';
        if (is_v2 || is_cpu) {
            apply_cgroup_cpu(limits, path, is_v2);
        }
        if (is_v2) {
            lower_limit(&limits->memory, read_cgroup(path, "memory.max", 0));
            lower_limit(&limits->memory, read_cgroup(path, "memory.high", 0));
        } else if (is_memory) {
            lower_limit(&limits->memory,
                        read_cgroup(path, "memory.limit_in_bytes", 0));
        }
    }
}

static void apply_linux_limits(struct platform_limits *limits) {
    FILE *groups = fopen("/proc/self/cgroup", "re");
    char line[CGROUP_PATH_SIZE];
    cpu_set_t allowed;

    if (sched_getaffinity(0, sizeof allowed, &allowed) == 0) {
        lower_limit(&limits->processors, (uint64_t)CPU_COUNT(&allowed));
    }
    if (groups == NULL) {
        return;
    }
    while (fgets(line, sizeof line, groups) != NULL) {
        char *colon = strchr(line, ':');

        if (colon != NULL) {
            apply_cgroup(limits, colon + 1);
        }
    }
    (void)fclose(groups);
}

#endif

struct platform_limits platform_program_limits(void) {
    struct platform_limits limits = {platform_processor_count(),
                                     SIZE_MAX / 2 + 1, UINT64_MAX};
    long pages = sysconf(_SC_PHYS_PAGES);
    struct rlimit limit;

    if (pages > 0) {
        lower_limit(&limits.memory,
                    (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE));
    }
    if (getrlimit(RLIMIT_AS, &limit) == 0) {
        lower_limit(&limits.memory, (uint64_t)limit.rlim_cur);
    }
    if (getrlimit(RLIMIT_DATA, &limit) == 0) {
        lower_limit(&limits.memory, (uint64_t)limit.rlim_cur);
    }
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        lower_limit(&limits.open_files, (uint64_t)limit.rlim_cur);
    }
#if defined(__linux__)
    apply_linux_limits(&limits);
#endif
    return limits;
}

/* ---- interrupts --------------------------------------------------------- */

static pthread_mutex_t interrupt_lock = PTHREAD_MUTEX_INITIALIZER;
/* Set by the holder of the lock, or for good by a signal handler. */
static atomic_flag is_interrupt_held = ATOMIC_FLAG_INIT;
static atomic_int pending_signal;
static void (*interrupt_clean_up)(void);
static int stop_pipe[2];
static volatile sig_atomic_t interrupt_count;

/* A signal that is ignored, as under nohup, stays ignored. */
static void catch_signal(int number, void (*handler)(int)) {
    const struct sigaction action = {.sa_handler = handler};
    struct sigaction before;

    if (sigaction(number, NULL, &before) == 0 && before.sa_handler != SIG_IGN) {
        (void)sigaction(number, &action, NULL);
    }
}

static void catch_signals(void (*handler)(int)) {
    catch_signal(SIGHUP, handler);
    catch_signal(SIGINT, handler);
    catch_signal(SIGTERM, handler);
}

/* Must not wait: the holder may need a lock of the interrupted thread. */
static void on_fatal_signal(int number) {
    pending_signal = number;
    if (!atomic_flag_test_and_set(&is_interrupt_held)) {
        sigset_t blocked;

        interrupt_clean_up();
        (void)signal(number, SIG_DFL);
        (void)sigemptyset(&blocked);
        (void)sigaddset(&blocked, number);
        (void)pthread_sigmask(SIG_UNBLOCK, &blocked, NULL);
        (void)raise(number);
        _exit(128 + number); /* process 1 of a container survives the signal */
    }
}

void platform_hold_interrupts(void (*clean_up)(void)) {
    (void)pthread_mutex_lock(&interrupt_lock);
    while (atomic_flag_test_and_set(&is_interrupt_held)) {
        (void)pause(); /* another thread is ending the program */
    }
    if (interrupt_clean_up == NULL) {
        catch_signals(on_fatal_signal);
        catch_signal(SIGPIPE, on_fatal_signal);
    }
    interrupt_clean_up = clean_up;
}

void platform_release_interrupts(void) {
    atomic_flag_clear(&is_interrupt_held);
    if (pending_signal != 0) {
        on_fatal_signal(pending_signal);
    }
    (void)pthread_mutex_unlock(&interrupt_lock);
}

/* timeout(1) may send two signals. */
static void on_stop_signal(int number) {
    if (++interrupt_count > 2) {
        (void)signal(number, SIG_DFL);
        (void)raise(number);
    }
    (void)!write(stop_pipe[1], "", 1);
}

int platform_catch_interrupts(void) {
    if (pipe(stop_pipe) != 0) {
        return 0;
    }
    catch_signals(on_stop_signal);
    return stop_pipe[0];
}

bool platform_was_interrupted(void) {
    return interrupt_count != 0;
}
