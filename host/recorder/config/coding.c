/*
 * coding.c: starts itself to code a group, and waits for it.
 *
 * Program: qresd.
 */
#include "coding.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "own_program.h"

struct child_report {
    struct fault fault;
    struct unstored_streams unstored;
};

/*
 * False if the process could not start, as without memory. It finishes even if
 * the recorder is killed: its work is short, and it holds the locks it needs.
 */
static bool run_apart(const char *const *arguments, int tail, const char *task,
                      struct unstored_streams *unstored, struct fault *fault) {
    char program[OWN_PROGRAM_SIZE];
    struct child_report told = {0};
    ssize_t got = own_program(program);

    if (got == 0) {
        got = child_run(program, arguments, tail, &told, sizeof told);
    }
    if (got == (ssize_t)sizeof told) {
        *fault = told.fault;
        if (unstored != NULL) {
            *unstored = told.unstored;
        }
    } else if (got >= 0) {
        (void)fault_set(fault, QRES_E_STATE,
                        "the %s process exited unexpectedly; check the system "
                        "log for an out-of-memory kill, or else report this "
                        "bug",
                        task);
    }
    return got >= 0;
}

static int report(const struct child_report *told) {
    return write(STDOUT_FILENO, told, sizeof *told) == (ssize_t)sizeof *told
               ? 0
               : 1;
}

int code_apart(const char *path, int tail, uint64_t size, const char *names,
               struct fault *fault) {
    char number[24];
    const char *arguments[] = {CODING_OPTION, path, number, names, NULL};

    (void)snprintf(number, sizeof number, "%" PRIu64, size);
    return run_apart(arguments, tail, "compression", NULL, fault)
               ? fault->result
               : archive_code(path, tail, size, names, fault);
}

int code_here(const char *path, const char *size, const char *names) {
    struct child_report told = {0};

    (void)archive_code(path, STDIN_FILENO, strtoull(size, NULL, 10), names,
                       &told.fault);
    return report(&told);
}

int checkpoint_apart(const char *state, struct unstored_streams *unstored,
                     struct fault *fault) {
    const char *arguments[] = {CHECKPOINT_OPTION, state, NULL};

    return run_apart(arguments, -1, "checkpoint", unstored, fault)
               ? fault->result
               : log_recovery_run(state, unstored, fault);
}

int checkpoint_here(const char *state) {
    struct child_report told = {0};

    (void)log_recovery_run(state, &told.unstored, &told.fault);
    return report(&told);
}
