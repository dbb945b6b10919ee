/*
 * forward_sender.h: sends an archive to one target until it is stopped.
 *
 * Module: replica/forward. Spec: spec/forwarding.md. It blocks and loads large
 * libraries, so a recorder runs it in a child process.
 */
#ifndef QRES_FORWARD_SENDER_H
#define QRES_FORWARD_SENDER_H

#include "forward_target.h"

#define FORWARD_PROBLEM_SIZE  320
#define FORWARD_REJECTED_FILE "rejected.lp"

/* Counts are since the start. A text is empty if there is nothing to report. */
struct forward_report {
    uint64_t backlog; /* rows; those that have merged count separately */
    uint64_t sent;
    uint64_t rejected;
    uint64_t dropped;
    uint64_t omitted;   /* values */
    uint64_t held;      /* values that wait for the type of their field */
    uint64_t sent_size; /* bytes of request bodies */
    uint64_t failures;
    enum forward_kind kind;
    int64_t contact_s;                    /* 0: never */
    char problem[FORWARD_PROBLEM_SIZE];   /* of the last round */
    char rejection[FORWARD_PROBLEM_SIZE]; /* the reason of the last one */
    char omission[FORWARD_PROBLEM_SIZE];  /* the same for omitted values */
    char damage[FORWARD_PROBLEM_SIZE];    /* that dropped the last rows */
};

enum forward_command {
    FORWARD_CONTINUE,
    FORWARD_FINISH, /* after one more round */
    FORWARD_STOP
};

struct forward_config {
    const char *state;
    const char *site;
    const struct forward_target *target;
    uint64_t interval_ms;
    /*
     * Returns the current command, after waiting at most so long for a new one.
     */
    enum forward_command (*wait)(void *context, int timeout_ms);
    /* The first call tells that the recorder may accept input. */
    void (*on_report)(void *context, const struct forward_report *report);
    void *context;
};

static inline bool forward_must_stop(const struct forward_config *config) {
    return config->wait(config->context, 0) == FORWARD_STOP;
}

/* Checks this build and the target's files, without loading a library. */
int forward_sender_check(const struct forward_target *target,
                         struct fault *fault);
/* Returns when it is told to, or after reporting why it cannot start. */
void forward_sender_run(const struct forward_config *config);

#endif
