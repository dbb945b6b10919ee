/*
 * process_tree.h: runs a command whose processes cannot outlive this program.
 *
 * Program: qres. Unlike child_start(), it does not require libuv. The caller
 * must have only one thread.
 */
#ifndef QRES_APP_PROCESS_TREE_H
#define QRES_APP_PROCESS_TREE_H

#include <stdbool.h>
#include <sys/types.h>

/* Added to the number of a fatal signal, as in a shell. */
#define PROCESS_SIGNAL_STATUS 128

/* Zeroed: not running. */
struct process_tree {
    pid_t guard;
    int status; /* the command's exit status, once it has ended */
};

/*
 * Starts a command in a new session, without standard input.
 *
 *   words     in  the program, its arguments and NULL; PATH is searched
 *   out, err  in  its standard output and error, which the caller closes
 *
 * Returns 0, or the errno value with which it could not be started.
 */
int process_tree_start(struct process_tree *tree, const char *const *words,
                       int out, int err);

/* False once the command and its descendants have ended. Does not block. */
bool process_tree_is_running(struct process_tree *tree);

/* Sends SIGTERM, and SIGKILL a few seconds later. Does not block. */
void process_tree_stop(const struct process_tree *tree);
void process_tree_wait(struct process_tree *tree);

/* As pipe(), but commands inherit neither end. */
int process_pipe(int ends[2]);

#endif
