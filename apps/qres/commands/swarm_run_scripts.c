/*
 * swarm_run_scripts.c: runs a script per member and labels its output.
 *
 * Program: qres.
 */
#include "swarm_run.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "base_platform.h"

#define STREAM_READS_MAX 64 /* in one turn; enough to empty a full pipe */

/* ---- output ------------------------------------------------------------- */

static void print_script_line(struct script_stream *stream, unsigned member) {
    size_t size = stream->size;

    size -= size != 0 && stream->line[size - 1] == '\r';
    (void)fprintf(stream->to, "[%u] ", member);
    (void)fwrite(stream->line, 1, size, stream->to);
    (void)fputc('\n', stream->to);
    stream->size = 0;
}

static void put_script_byte(struct script_stream *stream, unsigned member,
                            char byte) {
    if (byte == '\n' || stream->size == sizeof stream->line) {
        print_script_line(stream, member);
    } else if (stream->size != 0 && stream->line[stream->size - 1] == '\r') {
        stream->size = 0; /* a progress bar is redrawn; keep its last state */
    }
    if (byte != '\n') {
        stream->line[stream->size++] = byte;
    }
}

static void relay_stream(struct script_stream *stream, unsigned member) {
    char bytes[TRIAL_LINE_SIZE];
    ssize_t got = 1;

    for (unsigned i = 0; i < STREAM_READS_MAX && got > 0; i++) {
        got = read(stream->from, bytes, sizeof bytes);
        for (ssize_t k = 0; k < got; k++) {
            put_script_byte(stream, member, bytes[k]);
        }
    }
    if (got == 0 && stream->size != 0) {
        print_script_line(stream, member);
    }
    (void)fflush(stream->to);
    if (got == 0) {
        (void)close(stream->from);
        stream->to = NULL;
    }
}

void trial_relay_output(struct trial *trial, int timeout_ms) {
    struct pollfd pipes[2 * TRIAL_MEMBERS_MAX] = {0};
    const unsigned count = 2 * trial->member_count;

    for (unsigned i = 0; i < count; i++) {
        const struct script_stream *stream =
            &trial->members[i / 2].streams[i % 2];

        pipes[i].fd = stream->to != NULL ? stream->from : -1;
        pipes[i].events = POLLIN;
    }
    (void)poll(pipes, count, timeout_ms);
    for (unsigned i = 0; i < count; i++) {
        if (pipes[i].revents != 0) {
            struct trial_member *member = &trial->members[i / 2];

            relay_stream(&member->streams[i % 2], member->index);
        }
    }
}

/* Returns the end for the script, or -1 with errno. */
static int open_script_stream(struct script_stream *stream, FILE *to) {
    int ends[2];

    if (process_pipe(ends) != 0) {
        return -1;
    }
    (void)fcntl(ends[0], F_SETFL, O_NONBLOCK);
    stream->from = ends[0];
    stream->to = to;
    return ends[1];
}

/* ---- environment -------------------------------------------------------- */

static void export_number(const char *name, long long value) {
    char text[24];

    (void)snprintf(text, sizeof text, "%lld", value);
    (void)setenv(name, text, 1);
}

/* Otherwise each script starts a thread for every processor. */
static void share_processors(unsigned members) {
    static const char *const names[] = {
        "OMP_NUM_THREADS", "OPENBLAS_NUM_THREADS", "MKL_NUM_THREADS",
        "VECLIB_MAXIMUM_THREADS", "TF_NUM_INTRAOP_THREADS"};
    const uint32_t share = platform_processor_count() / members;

    if (getenv(names[0]) != NULL) {
        return; /* the others would override the user's choice */
    }
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (getenv(names[i]) == NULL) {
            export_number(names[i], share != 0 ? share : 1);
        }
    }
}

static void export_common_variables(const struct trial *trial) {
    export_number("QRES_MEMBERS", trial->swarm_size);
    (void)setenv("QRES_INITIAL", trial->initial, 1);
    (void)setenv("PYTHONUNBUFFERED", "1", 0);
    share_processors(trial->member_count);
}

/* ---- processes ---------------------------------------------------------- */

/* Returns 0 or an errno value. */
static int start_script(struct trial_member *member, const char *const *words) {
    int out = open_script_stream(&member->streams[0], stdout);
    int err = out < 0 ? -1 : open_script_stream(&member->streams[1], stderr);
    int error = errno;

    if (err >= 0) {
        export_number("QRES_MEMBER", member->index);
        (void)setenv("QRES_SWARM_URL", member->url, 1);
        error = process_tree_start(&member->script, words, out, err);
        (void)close(err);
    }
    if (out >= 0) {
        (void)close(out);
    }
    return error;
}

enum exit_code trial_start_scripts(struct trial *trial) {
    const struct flower_command *flower = &trial->flower;
    const char *const *command =
        flower->count != 0 ? flower->words : trial->options->operands + 2;
    const size_t count =
        flower->count != 0 ? flower->count : trial->options->operand_count - 2;
    const char **words = calloc(count + 1, sizeof *words);
    int error = 0;

    if (words == NULL) {
        say("swarm: out of memory");
        return EXIT_CODE_INTERNAL;
    }
    memcpy(words, command, count * sizeof *words);
    export_common_variables(trial);
    for (unsigned i = 0; i < trial->member_count && error == 0; i++) {
        error = start_script(&trial->members[i], words);
    }
    free(words);
    if (error != 0 && flower->count != 0) {
        return flower_report_start(flower, error);
    }
    if (error != 0) {
        say("%s: cannot run: %s%s", command[0], strerror(error),
            error == ENOENT || error == EACCES
                ? "; expected a program after --, as in `-- python3 train.py`"
                : "");
        return EXIT_CODE_IO;
    }
    return EXIT_CODE_DONE;
}

unsigned trial_count_scripts(struct trial *trial) {
    unsigned count = 0;

    for (unsigned i = 0; i < trial->member_count; i++) {
        count += process_tree_is_running(&trial->members[i].script);
    }
    return count;
}

void trial_stop_scripts(struct trial *trial) {
    for (unsigned i = 0; i < trial->member_count; i++) {
        process_tree_stop(&trial->members[i].script);
    }
    while (trial_count_scripts(trial) != 0) {
        trial_relay_output(trial, TRIAL_POLL_MS);
    }
    trial_relay_output(trial, 0);
}
