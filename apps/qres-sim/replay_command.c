/*
 * replay_command.c: repeats the runs of a JSON report and compares digests.
 *
 * Program: qres-sim. It reads the lines that report_json.c writes: those with
 * "command" and "digest" of a run, and the brace that ends them all. Logs of
 * events go to replay_events.c.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "outcome.h"

#define WORDS_MAX (2 * CHANGES_MAX + 16)

/* The text behind a key in this line, in place; NULL: it has another key. */
static char *value_of(char *line, const char *key) {
    char *at = line + strspn(line, " ");
    size_t size = strlen(key);
    char *value = at + size + 5;
    char *out = value;

    if (at[0] != '"' || strncmp(at + 1, key, size) != 0 ||
        strncmp(at + 1 + size, "\": \"", 4) != 0) {
        return NULL;
    }
    for (at = value; *at != '"' && *at != '\0'; at++) {
        if (strncmp(at, "\\u00", 4) == 0 &&
            scalar_read_hex(at + 4, (uint8_t *)out, 1) == 1) {
            out++; /* a control character */
            at += 5;
            continue;
        }
        at += *at == '\\' && at[1] != '\0';
        *out++ = *at;
    }
    *out = '\0';
    return value;
}

/* Runs a command of the report; says whether the digest is the same again. */
static enum exit_code repeat(const struct sim_options *options, char *command,
                             const char *digest, bool *is_same) {
    struct session *session = malloc(sizeof *session);
    const char *words[WORDS_MAX] = {NULL};
    int count = cut_replay(command, words, WORDS_MAX);
    struct sim_options own = {0};
    enum exit_code code;
    char text[33] = "";

    if (session == NULL) {
        return say(EXIT_CODE_FAULT, "out of memory");
    }
    code =
        count > 2
            ? sim_options_parse(&own, SIM_COMMAND_RUN, count - 2, words + 2)
            : say(EXIT_CODE_DATA, "the report contains an invalid command; "
                                  "create it again with `qres-sim run --json`");
    if (code == EXIT_CODE_DONE) {
        own.threads = options->threads;
        own.quiet = true;
        code = session_open(session, &own, own.operand);
        code = code == EXIT_CODE_DONE ? session_run(session) : code;
        if (code == EXIT_CODE_DONE) {
            (void)scalar_put_hex(
                session->outcomes[session->count - 1].verdict.digest, 16, text);
        }
        *is_same = strcmp(text, digest) == 0;
        session_close(session);
    }
    free(session);
    return code;
}

struct replay {
    const struct sim_options *options;
    char *command; /* of the run whose digest comes next, or NULL */
    unsigned runs;
    unsigned others; /* with another digest */
    bool is_whole;
};

static enum exit_code read_line(struct replay *replay, char *line) {
    char *command = value_of(line, "command");
    char *digest = command == NULL ? value_of(line, "digest") : NULL;
    enum exit_code code = EXIT_CODE_DONE;
    bool is_same = false;

    replay->is_whole = strcmp(line, "}\n") == 0;
    if (command != NULL) {
        free(replay->command);
        replay->command = strdup(command);
    } else if (digest != NULL && replay->command != NULL) {
        if (!replay->options->quiet) {
            (void)printf("%s: ", replay->command);
            (void)fflush(stdout);
        }
        code = repeat(replay->options, replay->command, digest, &is_same);
        free(replay->command);
        replay->command = NULL;
        replay->runs++;
        replay->others += is_same ? 0u : 1u;
        if (!replay->options->quiet) {
            (void)printf("%s\n", code != EXIT_CODE_DONE ? "failed to run"
                                 : is_same              ? "digest matches"
                                                        : "DIGEST DIFFERS");
        }
    }
    return code;
}

/* The first character, which stays: "QREV" begins a log of events. */
static int look_at(FILE *file) {
    return ungetc(getc(file), file);
}

static enum exit_code replay_log(const struct sim_options *options,
                                 FILE *file) {
    ARRAY(uint8_t) log = {0};
    enum exit_code code;

    while (!feof(file) && !ferror(file) &&
           ARRAY_RESERVE(&log, 65536) == QRES_OK) {
        log.count +=
            fread(log.items + log.count, 1, log.capacity - log.count, file);
    }
    code = ferror(file)
               ? say(EXIT_CODE_IO, "%s: cannot read the file", options->operand)
           : !feof(file)
               ? say(EXIT_CODE_FAULT, "%s: out of memory", options->operand)
               : replay_events(options, log.items, log.count);
    (void)fclose(file);
    ARRAY_FREE(&log);
    return code;
}

enum exit_code run_replay(const struct sim_options *options) {
    FILE *file = fopen(options->operand, "rb");
    struct replay replay = {.options = options};
    enum exit_code code = EXIT_CODE_DONE;
    char *line = NULL;
    size_t size = 0;
    int first;

    if (file == NULL) {
        return say(EXIT_CODE_IO, "%s: %s", options->operand, strerror(errno));
    }
    first = look_at(file);
    if (first == 'Q') {
        return replay_log(options, file);
    }
    if (first != EOF && (options->json != NULL || options->events != NULL ||
                         options->stop != NULL || options->trust)) {
        (void)fclose(file);
        return say(EXIT_CODE_USAGE,
                   "%s: not an event log; --json, --events, --break and "
                   "--trust apply only to event logs",
                   options->operand);
    }
    while (code == EXIT_CODE_DONE && getline(&line, &size, file) > 0) {
        code = read_line(&replay, line);
    }
    (void)fclose(file);
    free(line);
    free(replay.command);
    if (code == EXIT_CODE_DONE && replay.runs == 0) {
        return say(EXIT_CODE_DATA,
                   "%s: expected a report from `qres-sim run --json` or an "
                   "event log from `qresd --record-events`",
                   options->operand);
    }
    if (code == EXIT_CODE_DONE && !replay.is_whole) {
        return say(
            EXIT_CODE_DATA,
            "%s: truncated report; create it again with `qres-sim run --json`",
            options->operand);
    }
    return code == EXIT_CODE_DONE && replay.others != 0 ? EXIT_CODE_NO : code;
}
