/*
 * coding.c: starts itself to code a group, and waits for it.
 *
 * Program: qresd.
 */
#include "coding.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <uv.h>

#include "log_recovery.h"
#include "own_program.h"

extern char **environ;

/*
 * The other process has `tail` as its input and tells its fault through `told`.
 * No signal but SIGKILL ends it: Ctrl-C is for all that a terminal runs.
 */
static int start(pid_t *child, char **words, int tail, int told) {
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t all;
    int error = posix_spawn_file_actions_init(&files);

    if (error != 0) {
        return error;
    }
    error = posix_spawnattr_init(&attributes);
    if (error == 0) {
        (void)sigfillset(&all);
        error = posix_spawnattr_setsigmask(&attributes, &all);
        if (error == 0) {
            error =
                posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
        }
        if (error == 0 && tail >= 0) {
            error = posix_spawn_file_actions_adddup2(&files, tail, 0);
        }
        if (error == 0) {
            error = posix_spawn_file_actions_adddup2(&files, told, 1);
        }
        if (error == 0) {
            error = posix_spawn(child, words[0], &files, &attributes, words,
                                environ);
        }
        (void)posix_spawnattr_destroy(&attributes);
    }
    (void)posix_spawn_file_actions_destroy(&files);
    return error;
}

/* False if the process could not start, as without memory. */
static bool run_apart(char **words, int tail, const char *task,
                      struct fault *fault) {
    struct fault told = {0};
    ssize_t got = 0;
    pid_t child;
    int ends[2];
    int error;

    if (own_program(words[0]) != 0 || uv_pipe(ends, 0, 0) != 0) {
        return false;
    }
    error = start(&child, words, tail, ends[1]);
    (void)close(ends[1]);
    if (error == 0) {
        do {
            got = read(ends[0], &told, sizeof told);
        } while (got < 0 && errno == EINTR);
        while (waitpid(child, NULL, 0) < 0 && errno == EINTR) {
        }
    }
    (void)close(ends[0]);
    if (got == (ssize_t)sizeof told) {
        *fault = told;
    } else if (error == 0) {
        (void)fault_set(fault, QRES_E_STATE,
                        "the %s process exited unexpectedly; check the system "
                        "log for an out-of-memory kill, or else report this "
                        "bug",
                        task);
    }
    return error == 0;
}

static int report(const struct fault *fault) {
    return write(STDOUT_FILENO, fault, sizeof *fault) == (ssize_t)sizeof *fault
               ? 0
               : 1;
}

int code_apart(const char *path, int tail, uint64_t size, const char *names,
               struct fault *fault) {
    char program[OWN_PROGRAM_SIZE];
    char number[24];
    char option[] = CODING_OPTION;
    char *copy = strdup(path);
    char *head = strdup(names);
    char *words[] = {program, option, copy, number, head, NULL};
    bool has_run;

    (void)snprintf(number, sizeof number, "%" PRIu64, size);
    has_run = copy != NULL && head != NULL &&
              run_apart(words, tail, "compression", fault);
    free(copy);
    free(head);
    return has_run ? fault->result
                   : archive_code(path, tail, size, names, fault);
}

int code_here(const char *path, const char *size, const char *names) {
    struct fault fault = {0};

    (void)archive_code(path, STDIN_FILENO, strtoull(size, NULL, 10), names,
                       &fault);
    return report(&fault);
}

int checkpoint_apart(const char *state, struct fault *fault) {
    char program[OWN_PROGRAM_SIZE];
    char option[] = CHECKPOINT_OPTION;
    char *copy = strdup(state);
    char *words[] = {program, option, copy, NULL};
    bool has_run = copy != NULL && run_apart(words, -1, "checkpoint", fault);

    free(copy);
    return has_run ? fault->result : log_recovery_run(state, fault);
}

int checkpoint_here(const char *state) {
    struct fault fault = {0};

    (void)log_recovery_run(state, &fault);
    return report(&fault);
}
