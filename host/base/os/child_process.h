/*
 * child_process.h: starts child processes, reads their output and stops them.
 *
 * Module: base/os. Requires libuv.
 *
 *   const char *arguments[] = {"-c", path, NULL};
 *   const struct child_config config = {
 *       .loop = loop, .program = "wc", .arguments = arguments,
 *       .output_max = 256, .on_end = on_counted, .context = job};
 *   int error = child_start(&job->child, &config);
 *
 * A child stays in the caller's process group. Errors are libuv's codes. Except
 * for child_run(), call these functions on the thread of the loop.
 */
#ifndef QRES_CHILD_PROCESS_H
#define QRES_CHILD_PROCESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

struct child;

/*
 * The standard stream of the child that the caller reads. Of the other two,
 * standard error is inherited, and input and output are /dev/null.
 */
enum child_channel {
    /* Standard output, until the last process that has it open closes it. */
    CHILD_STDOUT,
    /* The same with standard input, as a socket for both directions. */
    CHILD_SOCKET,
    /*
     * Standard error, until the child exits. Processes that it leaves running
     * can still write there, and their output is discarded.
     */
    CHILD_STDERR
};

struct child_result {
    bool has_failed; /* a signal ended it, or its exit status is not 0 */
    bool has_timed_out;
    char failure[80]; /* "exited with status 3"; empty unless it has failed */
    void *output;     /* [size] not consumed; aligned, and followed by a NUL */
    size_t size;
};

/* The strings are needed only during child_start(). */
struct child_config {
    uv_loop_t *loop;
    const char *program;          /* searched for in PATH if it has no slash */
    const char *subcommand;       /* the first argument; or NULL */
    const char *const *arguments; /* the others, followed by NULL */
    const char *variable;         /* "NAME=VALUE" to add; or NULL */
    enum child_channel channel;
    int priority;          /* UV_PRIORITY_*; 0: inherited */
    bool ends_with_parent; /* requires child_bind_to_parent() in the child */
    /*
     * Output collects in a buffer that grows up to this size. If that stays
     * full, the channel is closed, and the child's next write gets SIGPIPE.
     */
    size_t output_max;
    /*
     * Optional. Receives the whole buffer whenever it has grown, and returns
     * the number of bytes to remove from its start.
     */
    size_t (*on_output)(void *context, void *output, size_t size);
    /*
     * Called once, from the loop, after both the exit and the end of the
     * output. It may free `context` or start another child.
     */
    void (*on_end)(void *context, const struct child_result *result);
    void *context;
};

/*
 * Starts a child with default signal handling. Returns 0 and sets `*handle`,
 * which is reset to NULL just before on_end() and must not move until then.
 * After an error, `*handle` is unchanged and no callback follows.
 */
int child_start(struct child **handle, const struct child_config *config);

/* Back pressure: the child blocks once the channel is full. */
void child_pause(struct child *child);
void child_resume(struct child *child);

/* Sends a signal, unless the child is NULL or has exited. Reading continues. */
void child_kill(struct child *child, int signal);
/* Sends SIGKILL if the child still runs `timeout_ms` from now. */
void child_set_timeout(struct child *child, uint64_t timeout_ms);
/*
 * Lets a child with CHILD_STDERR run on, and calls on_end() without a failure.
 * Nothing reaps that child, so use this only when the caller is about to exit.
 * Accepts NULL.
 */
void child_detach(struct child *child);

/* The non-blocking descriptor of the channel; -1 if it is closed or NULL. */
int child_descriptor(const struct child *child);

/*
 * For main() of a program that is started with `ends_with_parent`: on Linux,
 * the process gets SIGKILL when its parent ends. Other systems notice only a
 * parent that has ended already. Does nothing in any other process.
 */
void child_bind_to_parent(void);

/*
 * Runs a child to its end, on any thread and without a loop. All its signals
 * are blocked, so that a Ctrl-C meant for the caller does not interrupt it.
 *
 *   program    in              a path
 *   arguments  in              followed by NULL
 *   input      in              a descriptor for its standard input; or -1
 *   output     out  [size]     the start of its standard output
 *
 * Returns the number of bytes in `output`, or an error if it did not start.
 */
ssize_t child_run(const char *program, const char *const *arguments, int input,
                  void *output, size_t size);

#endif
