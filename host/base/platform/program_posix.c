/*
 * program_posix.c: base_platform.h for POSIX systems.
 *
 * Module: base/platform.
 */
/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-*): for fopencookie */
#define _GNU_SOURCE

#include "base_platform.h"

#include <fcntl.h>
#include <locale.h>
#include <signal.h>
#include <string.h>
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

/* ---- interrupts --------------------------------------------------------- */

static char temporary_path[4096];
static int stop_pipe[2];
static volatile sig_atomic_t interrupt_count;

/* A signal that is ignored, as under nohup, stays ignored. */
static void catch_signals(void (*handler)(int)) {
    static const int numbers[] = {SIGHUP, SIGINT, SIGTERM};
    const struct sigaction action = {.sa_handler = handler};

    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        struct sigaction before;

        if (sigaction(numbers[i], NULL, &before) == 0 &&
            before.sa_handler != SIG_IGN) {
            (void)sigaction(numbers[i], &action, NULL);
        }
    }
}

static void on_fatal_signal(int number) {
    (void)unlink(temporary_path);
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

void platform_unlink_on_interrupt(const char *path) {
    if (strlen(path) < sizeof temporary_path) {
        memcpy(temporary_path, path, strlen(path) + 1);
        catch_signals(on_fatal_signal);
    }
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
