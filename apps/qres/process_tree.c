/*
 * process_tree.c: runs a command whose processes cannot outlive this program.
 *
 * Program: qres.
 *
 * A program that receives SIGKILL cannot clean up, so each command runs under a
 * guard: a forked process in a session of its own. When the command or this
 * program ends, the guard kills the command's process group. On Linux, it also
 * adopts and kills the descendants that have left that group.
 */
#include "process_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif

#include "base_collections.h"
#include "directories.h"
#include "wall_clock.h"

#define GUARD_INTERVAL_MS 100
#define GUARD_GRACE_MS    5000 /* from SIGTERM to SIGKILL */

struct launch {
    const char *const *words;
    int out;
    int err;
    int failure[2]; /* a pipe for errno; a successful exec closes it */
    pid_t owner;
};

static volatile sig_atomic_t is_guard_stopped;

int process_pipe(int ends[2]) {
    if (pipe(ends) != 0) {
        return -1;
    }
    (void)fcntl(ends[0], F_SETFD, FD_CLOEXEC);
    (void)fcntl(ends[1], F_SETFD, FD_CLOEXEC);
    return 0;
}

static int decode_wait_status(int status) {
    return WIFSIGNALED(status) ? PROCESS_SIGNAL_STATUS + WTERMSIG(status)
                               : WEXITSTATUS(status);
}

/* ---- the guard ---------------------------------------------------------- */

static _Noreturn void fail_launch(const struct launch *launch) {
    int error = errno;

    (void)!write(launch->failure[1], &error, sizeof error);
    _exit(EXIT_FAILURE);
}

static _Noreturn void exec_command(const struct launch *launch) {
    int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);
    union {
        const char *const *given;
        char *const *for_exec; /* which does not write to the strings */
    } words = {launch->words};

#ifdef __linux__
    (void)prctl(PR_SET_PDEATHSIG, (unsigned long)SIGKILL);
#endif
    (void)signal(SIGXFSZ, SIG_DFL);
    if (nothing >= 0 && setpgid(0, 0) == 0 &&
        dup2(nothing, STDIN_FILENO) >= 0 &&
        dup2(launch->out, STDOUT_FILENO) >= 0 &&
        dup2(launch->err, STDERR_FILENO) >= 0) {
        (void)execvp(words.given[0], words.for_exec);
    }
    fail_launch(launch);
}

static void on_guard_signal(int number) {
    if (number == SIGTERM) {
        is_guard_stopped = 1;
    }
}

static int await_command(pid_t command, pid_t owner) {
    uint64_t kill_ms = UINT64_MAX;
    int status = 0;
    pid_t ended;

    while ((ended = waitpid(-1, &status, WNOHANG)) != command && ended >= 0) {
        if (kill_ms == UINT64_MAX && (is_guard_stopped || getppid() != owner)) {
            (void)kill(-command, SIGTERM);
            kill_ms = monotonic_ms() + GUARD_GRACE_MS;
        } else if (monotonic_ms() >= kill_ms) {
            (void)kill(command, SIGKILL);
        }
        if (ended == 0) {
            (void)poll(NULL, 0, GUARD_INTERVAL_MS); /* a signal ends it early */
        }
    }
    return decode_wait_status(status);
}

/* Returns false if none was found. Their own children are adopted in turn. */
static bool kill_adopted_children(void) {
    struct dir_list processes;
    const char *name;
    bool has_found = false;

    (void)dir_list_open(&processes, "/proc");
    while ((name = dir_list_next(&processes)) != NULL) {
        pid_t pid = (pid_t)scalar_parse_count(name, INT32_MAX);
        /* It fails for any process but a child. */
        pid_t ended = pid > 0 ? waitpid(pid, NULL, WNOHANG) : -1;

        if (ended == 0 && kill(pid, SIGKILL) == 0) {
            ended = waitpid(pid, NULL, 0);
        }
        has_found |= ended > 0;
    }
    dir_list_close(&processes);
    return has_found;
}

static _Noreturn void run_guard(const struct launch *launch) {
    struct sigaction action = {.sa_handler = on_guard_signal,
                               .sa_flags = SA_RESTART};
    pid_t command;
    int status;

    (void)setsid();
    (void)sigemptyset(&action.sa_mask);
    (void)sigaction(SIGTERM, &action, NULL);
    (void)sigaction(SIGCHLD, &action, NULL);
#ifdef __linux__
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1UL);
#endif
    command = fork();
    if (command < 0) {
        fail_launch(launch);
    }
    if (command == 0) {
        exec_command(launch);
    }
    (void)close(launch->failure[1]);
    status = await_command(command, launch->owner);
    (void)kill(-command, SIGKILL);
    while (waitpid(-1, NULL, WNOHANG) >= 0 && kill_adopted_children()) {
    }
    _exit(status);
}

/* ---- the owner ---------------------------------------------------------- */

int process_tree_start(struct process_tree *tree, const char *const *words,
                       int out, int err) {
    struct launch launch = {words, out, err, {-1, -1}, getpid()};
    pid_t guard;
    int error;

    if (process_pipe(launch.failure) != 0) {
        return errno;
    }
    guard = fork();
    if (guard == 0) {
        run_guard(&launch);
    }
    error = guard < 0 ? errno : 0;
    *tree = (struct process_tree){.guard = guard < 0 ? 0 : guard};
    (void)close(launch.failure[1]);
    while (read(launch.failure[0], &error, sizeof error) < 0 &&
           errno == EINTR) {
    }
    (void)close(launch.failure[0]);
    if (error != 0) {
        process_tree_wait(tree);
    }
    return error;
}

static void reap_guard(struct process_tree *tree, int flags) {
    int status = 0;
    pid_t ended = tree->guard != 0 ? waitpid(tree->guard, &status, flags) : 0;

    if (ended > 0 || (ended < 0 && errno != EINTR)) {
        *tree = (struct process_tree){.status = decode_wait_status(status)};
    }
}

bool process_tree_is_running(struct process_tree *tree) {
    reap_guard(tree, WNOHANG);
    return tree->guard != 0;
}

void process_tree_stop(const struct process_tree *tree) {
    if (tree->guard != 0) {
        (void)kill(tree->guard, SIGTERM);
    }
}

void process_tree_wait(struct process_tree *tree) {
    while (tree->guard != 0) {
        reap_guard(tree, 0);
    }
}
