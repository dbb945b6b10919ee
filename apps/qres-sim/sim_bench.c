/*
 * sim_bench.c: speed and memory by the size of the swarm.
 *
 * Program: qres-sim. Each size runs in a process of its own, so that its peak
 * memory is its own.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "outcome.h"

/* One size, in the child. */
static enum exit_code measure(const struct sim_options *options,
                              const char *nodes) {
    struct session *session = malloc(sizeof *session);
    struct sim_options own = *options;
    struct outcome *outcome;
    struct rusage usage;
    enum exit_code code;

    if (session == NULL) {
        return say(EXIT_CODE_FAULT, "out of memory");
    }
    own.nodes = nodes;
    own.quiet = true;
    code = session_open(session, &own,
                        own.operand != NULL ? own.operand : "partition-heal");
    if (code == EXIT_CODE_DONE) {
        outcome = &session->outcomes[0];
        code = outcome_make(outcome, &session->scenarios.runs[0], &own, NULL,
                            NULL);
    }
    if (code == EXIT_CODE_DONE) {
        (void)getrusage(RUSAGE_SELF, &usage);
        (void)printf(
            "%7s %9.2f %9.0f %9.0f %9.1f %9.0f %8zu %8zu %8zu\n", nodes,
            outcome->seconds, (double)outcome->events / outcome->seconds / 1e3,
            (double)outcome->verdict.total.ends[SIM_END_ARRIVED] /
                outcome->seconds / 1e3,
            (double)usage.ru_maxrss / 1e3,
            (double)usage.ru_maxrss * 1024 / outcome->scenario->world.nodes,
            outcome->sizes.node, outcome->sizes.window, outcome->sizes.packed);
        (void)fflush(stdout);
    }
    session_close(session);
    free(session);
    return code;
}

enum exit_code run_sim_bench(const struct sim_options *options) {
    static const char *const sizes[] = {"100", "300", "1000", "3000"};
    size_t first = 0;
    size_t count = sizeof sizes / sizeof sizes[0];
    const char *one[] = {options->nodes};
    const char *const *list = options->nodes != NULL ? one : sizes;

    count = options->nodes != NULL ? 1 : count;
    (void)printf("  nodes   seconds  kevent/s  kdgram/s   peak MB    B/node   "
                 "node B window B packed B\n");
    (void)fflush(stdout);
    for (; first < count; first++) {
        pid_t child = fork();
        int status = 0;

        if (child == 0) {
            _exit((int)measure(options, list[first]));
        }
        if (child < 0 || waitpid(child, &status, 0) != child ||
            !WIFEXITED(status)) {
            return say(EXIT_CODE_FAULT,
                       "the benchmark process for %s nodes crashed or could "
                       "not start; check that enough memory is free",
                       list[first]);
        }
        if (WEXITSTATUS(status) != 0) { /* and has said why */
            return (enum exit_code)WEXITSTATUS(status);
        }
    }
    return EXIT_CODE_DONE;
}
