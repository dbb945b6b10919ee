/*
 * test_os_child.c: starts, reads and stops child processes.
 *
 * Tests: module base/os, "Child process" in base_os.h.
 */
#include "base_os.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include "rows.h"

#define LARGE_SIZE 1000000 /* more than a pipe or a socket holds */
#define FOREVER    "exec sleep 9999"

struct job {
    uv_loop_t loop;
    struct child *child;
    struct child_result result; /* its `output` has been freed */
    char output[64];            /* the start of that output */
    size_t consumed;
    unsigned output_count;
    unsigned end_count;
};

static const char *own_path;

static void on_end(void *context, const struct child_result *result) {
    struct job *job = context;

    assert_null(job->child);
    assert_int_equal(strlen(result->output), result->size);
    (void)snprintf(job->output, sizeof job->output, "%s",
                   (const char *)result->output);
    job->result = *result;
    job->end_count++;
}

static size_t consume_and_pause(void *context, void *output, size_t size) {
    struct job *job = context;

    (void)output;
    job->consumed += size;
    job->output_count++;
    child_pause(job->child);
    return size;
}

static size_t consume_triples(void *context, void *output, size_t size) {
    struct job *job = context;
    size_t used = size - size % 3;

    for (size_t i = 0; i < used; i += 3) {
        assert_memory_equal((char *)output + i, "ab\n", 3);
    }
    job->consumed += used;
    return used;
}

/* Runs `script` in a shell, or without one if `config.program` is set. */
static int start(struct job *job, const char *script,
                 struct child_config config) {
    const char *arguments[] = {script, NULL};

    *job = (struct job){0};
    assert_int_equal(uv_loop_init(&job->loop), 0);
    if (config.program == NULL) {
        config.program = "sh";
        config.subcommand = "-c";
    }
    config.loop = &job->loop;
    config.arguments = arguments;
    config.output_max += config.output_max == 0 ? 2 * LARGE_SIZE : 0;
    config.on_end = on_end;
    config.context = job;
    return child_start(&job->child, &config);
}

static void hold_loop(uv_handle_t *handle, void *context) {
    (void)context;
    uv_ref(handle);
}

/* The loop closes only when all handles have, those of `cat` included. */
static void finish(struct job *job, unsigned end_count) {
    (void)uv_run(&job->loop, UV_RUN_DEFAULT);
    uv_walk(&job->loop, hold_loop, NULL);
    (void)uv_run(&job->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&job->loop), 0);
    assert_int_equal(job->end_count, end_count);
}

static void wait_for_output(struct job *job) {
    for (unsigned count = job->output_count;
         count == job->output_count && job->child != NULL;) {
        (void)uv_run(&job->loop, UV_RUN_ONCE);
    }
}

struct ending {
    const char *name;
    const char *script;
    enum child_channel channel;
    const char *output;
    const char *failure; /* its start */
};

static const struct ending endings[] = {
    {"success", "printf out", CHILD_STDOUT, "out", ""},
    {"no output", "cat", CHILD_STDOUT, "", ""},
    {"status", "printf a; exit 3", CHILD_STDOUT, "a", "exited with status 3"},
    {"signal", "kill -TERM $$", CHILD_STDOUT, "",
     "was terminated by signal 15"},
    {"variable", "printf $ADDED", CHILD_STDOUT, "yes", ""},
    {"output ends first", "exec >&-; sleep 0.1; exit 4", CHILD_STDOUT, "",
     "exited with status 4"},
    {"exit comes first",
     "(while kill -0 $$ 2>&-; do sleep 0.01; done; printf late) &",
     CHILD_STDOUT, "late", ""},
    {"standard error", "printf no; printf a >&2; printf b >/dev/stderr",
     CHILD_STDERR, "ab", ""}};

static void reports_the_end(void **state) {
    const struct ending *row = *state;
    const struct child_config config = {
        .channel = row->channel,
        .variables = (const char *[]){"ADDED=yes", NULL}};
    struct job job;

    assert_int_equal(start(&job, row->script, config), 0);
    finish(&job, 1);
    assert_string_equal(job.output, row->output);
    assert_int_equal(job.result.has_failed, row->failure[0] != '\0');
    assert_memory_equal(job.result.failure, row->failure, strlen(row->failure));
    assert_false(job.result.has_timed_out);
}

static void reports_a_missing_program(void **state) {
    const struct child_config config = {.program = "/no/such/program"};
    struct job job;

    (void)state;
    assert_int_equal(start(&job, "", config), UV_ENOENT);
    assert_null(job.child);
    child_kill(job.child, SIGKILL);
    child_detach(job.child);
    assert_int_equal(child_descriptor(job.child), -1);
    finish(&job, 0);
}

static void collects_up_to_the_limit(void **state) {
    struct job job;

    (void)state;
    assert_int_equal(
        start(&job, "yes | head -c 1000000", (struct child_config){0}), 0);
    finish(&job, 1);
    assert_int_equal(job.result.size, LARGE_SIZE);
    assert_int_equal(start(&job, "exec yes 2>&-",
                           (struct child_config){.output_max = 50001}),
                     0);
    finish(&job, 1);
    assert_int_equal(job.result.size, 50001);
    assert_true(job.result.has_failed);
}

static void keeps_what_is_not_consumed(void **state) {
    struct child_config config = {.output_max = 1000,
                                  .on_output = consume_triples};
    struct job job;

    (void)state;
    for (int i = 0; i < 2; i++) {
        config.channel = i == 0 ? CHILD_STDOUT : CHILD_STDERR;
        assert_int_equal(start(&job,
                               i == 0 ? "yes ab | head -c 1000000"
                                      : "yes ab | head -c 1000000 >&2",
                               config),
                         0);
        finish(&job, 1);
        assert_int_equal(job.consumed, LARGE_SIZE - 1);
        assert_string_equal(job.output, "a");
    }
}

static void pauses_without_loss(void **state) {
    const struct child_config config = {.on_output = consume_and_pause};
    struct job job;

    (void)state;
    assert_int_equal(start(&job, "head -c 1000000 /dev/zero", config), 0);
    for (wait_for_output(&job); job.child != NULL; wait_for_output(&job)) {
        size_t consumed = job.consumed;

        (void)uv_run(&job.loop, UV_RUN_NOWAIT);
        assert_int_equal(job.consumed, consumed);
        child_resume(job.child);
    }
    finish(&job, 1);
    assert_int_equal(job.consumed, LARGE_SIZE);
}

static void talks_through_a_socket(void **state) {
    const struct child_config config = {.channel = CHILD_SOCKET};
    struct job job;

    (void)state;
    assert_int_equal(start(&job, "cat >&0", config), 0);
    assert_int_equal(write(child_descriptor(job.child), "echo", 4), 4);
    assert_int_equal(shutdown(child_descriptor(job.child), SHUT_WR), 0);
    finish(&job, 1);
    assert_string_equal(job.output, "echo");
}

static void stops_a_child(void **state) {
    struct job job;

    (void)state;
    assert_int_equal(start(&job, FOREVER, (struct child_config){0}), 0);
    child_kill(job.child, SIGKILL);
    finish(&job, 1);
    assert_true(job.result.has_failed && !job.result.has_timed_out);

    assert_int_equal(start(&job, FOREVER, (struct child_config){0}), 0);
    child_set_timeout(job.child, 1);
    finish(&job, 1);
    assert_true(job.result.has_failed && job.result.has_timed_out);
    assert_string_equal(job.result.failure, "exceeded its time limit");

    /* The exit cancels the limit, or else the loop would not return. */
    assert_int_equal(start(&job, "", (struct child_config){0}), 0);
    child_set_timeout(job.child, 9999000);
    finish(&job, 1);
    assert_false(job.result.has_failed);
}

static void lowers_the_priority(void **state) {
    const struct child_config config = {.channel = CHILD_SOCKET,
                                        .priority = UV_PRIORITY_LOW};
    struct job job;

    (void)state;
    assert_int_equal(start(&job, "cat; nice >&0", config), 0);
    assert_int_equal(shutdown(child_descriptor(job.child), SHUT_WR), 0);
    finish(&job, 1);
    assert_int_equal(strtol(job.output, NULL, 10), UV_PRIORITY_LOW);
}

/* SIGUSR1 makes the child write again, which must not kill it. */
static void detaches_a_child(void **state) {
    const struct child_config config = {.channel = CHILD_STDERR};
    const char *script = "trap 'echo late >&2; exit 7' USR1; echo $$ >&2; "
                         "while :; do sleep 0.01; done";
    struct job job;
    struct pollfd output = {.events = POLLIN};
    int status;
    pid_t pid;

    (void)state;
    assert_int_equal(start(&job, script, config), 0);
    output.fd = child_descriptor(job.child);
    assert_int_equal(poll(&output, 1, -1), 1);
    child_detach(job.child);
    (void)uv_run(&job.loop, UV_RUN_DEFAULT);
    assert_false(job.result.has_failed);
    pid = (pid_t)strtol(job.output, NULL, 10);
    assert_true(pid > 1);
    assert_int_equal(kill(pid, SIGUSR1), 0);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 7);
    finish(&job, 1);
}

/* The child is this program; see main(). */
static void notices_a_parent_that_has_ended(void **state) {
    struct child_config config = {.program = own_path};
    struct job job;

    (void)state;
    for (int i = 0; i < 3; i++) {
        config.ends_with_parent = i == 1;
        config.variables =
            (const char *[]){i == 2 ? "QRES_PARENT_PID=-1" : NULL, NULL};
        assert_int_equal(start(&job, "bind", config), 0);
        finish(&job, 1);
        assert_int_equal(job.result.has_failed, i == 2);
    }
}

static void runs_without_a_loop(void **state) {
    const char *copy[] = {"-c", "cat", NULL};
    char output[8];
    int ends[2];

    (void)state;
    assert_int_equal(uv_pipe(ends, 0, 0), 0);
    assert_int_equal(write(ends[1], "input", 5), 5);
    assert_int_equal(close(ends[1]), 0);
    assert_int_equal(child_run("/bin/sh", "sh", copy, ends[0], output, 8), 5);
    assert_memory_equal(output, "input", 5);
    assert_int_equal(close(ends[0]), 0);
    assert_int_equal(child_run(own_path, own_path,
                               (const char *[]){"raise", NULL}, -1, output, 8),
                     8);
    assert_memory_equal(output, "survived", 8);
    /* Some systems report this by an exit status only. */
    assert_true(child_run("/no/such/program", "program", copy, -1, output, 8) <=
                0);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1); /* all were reaped */
}

int main(int argc, char **argv) {
    static struct rows rows;

    if (argc == 2) {
        child_bind_to_parent();
        if (strcmp(argv[1], "raise") == 0) {
            (void)raise(SIGTERM);
        }
        return puts("survived") < 0 || getenv("QRES_PARENT_PID") != NULL;
    }
    own_path = argv[0];
    ROWS_TABLE(&rows, reports_the_end, endings);
    ROWS_TEST(&rows, reports_a_missing_program);
    ROWS_TEST(&rows, collects_up_to_the_limit);
    ROWS_TEST(&rows, keeps_what_is_not_consumed);
    ROWS_TEST(&rows, pauses_without_loss);
    ROWS_TEST(&rows, talks_through_a_socket);
    ROWS_TEST(&rows, stops_a_child);
    ROWS_TEST(&rows, lowers_the_priority);
    ROWS_TEST(&rows, detaches_a_child);
    ROWS_TEST(&rows, notices_a_parent_that_has_ended);
    ROWS_TEST(&rows, runs_without_a_loop);
    return rows_run("child processes", &rows);
}
