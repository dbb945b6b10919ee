/*
 * query_command.c: qres query: prints the recorded rows of a stream.
 *
 * Program: qres. "Archive query" in archive_query.h reads them, also while the
 * recorder runs.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive_query.h"
#include "base_os.h"
#include "change_notes.h"
#include "choices.h"
#include "day_files.h"
#include "directories.h"
#include "interrupt.h"
#include "options.h"
#include "query_influxql.h"
#include "query_time.h"
#include "release_guard.h"
#include "replica_backup.h"
#include "state_paths.h"
#include "stream_delete.h"
#include "visible.h"
#include "wall_clock.h"

#define INFLUXQL_POINT_MAX 20000000

struct query_output {
    struct output to;
    struct visible_rows visible;
    struct fault fault;
    char *state; /* for InfluxQL, as is the next */
    bool is_change;
};

static int write_rows(void *context, const void *bytes, size_t size) {
    struct query_output *output = context;

    return visible_rows_write(&output->visible, &output->to, bytes, size,
                              &output->fault);
}

static void say_counts(const struct archive_query *query,
                       const struct query_counts *counts,
                       const struct options *options) {
    const char *stream = options->operands[0];
    const char *none = options->where_count != 0
                           ? "no rows in this time range match --where"
                           : "no rows in this time range";
    char latest[80];

    if (counts->timeless_rows != 0) {
        say("%s: left out %llu row(s) without a readable timestamp; a query "
            "without a time range prints them",
            stream, (unsigned long long)counts->timeless_rows);
    }
    if (counts->rows != 0) {
        return;
    }
    if (archive_query_latest(query, latest, sizeof latest)) {
        say("%s: %s; the latest row is from %s", stream, none, latest);
    } else {
        say("%s: %s", stream, none);
    }
}

static enum exit_code list_streams(const char *state) {
    enum exit_code code = EXIT_CODE_NO;
    struct dropped_probe probe = {0};
    struct dir_list streams;
    const char *stream;

    if (!archive_list_streams(&streams, state) && errno != ENOENT &&
        errno != ENOTDIR) {
        say("%s: cannot list the streams: %s", state, strerror(errno));
        return EXIT_CODE_IO;
    }
    while ((stream = dir_list_next(&streams)) != NULL) {
        char name[STREAM_NAME_SIZE];

        if (stream_name_is_stored(stream) &&
            !stream_is_dropped(&probe, state, stream)) {
            stream_name_list(state, stream, name);
            print_visible("%s\n", name);
            code = EXIT_CODE_DONE;
        }
    }
    dir_list_close(&streams);
    series_log_free(&probe.log);
    if (code != EXIT_CODE_DONE) {
        say("no streams in the state directory %s; use --state to select "
            "another",
            state);
    }
    return code;
}

static enum exit_code check_options(const struct options *options) {
    if (options->json) {
        return say_usage(
            "query",
            "--json requires --influxql; use --jsonl for the rows of a stream");
    }
    if (options->database != NULL) {
        return say_usage("query",
                         "--database requires --influxql; name the stream of a "
                         "database as STREAM@DATABASE@POLICY");
    }
    if (options->csv + options->npy + options->jsonl > 1) {
        return say_usage("query", "use only one of --csv, --npy and --jsonl");
    }
    if (options->output != NULL && options->operand_count == 0) {
        return say_usage(
            "query", "-o requires a STREAM; `qres query` lists the streams");
    }
    if (options->last != NULL && query_time_duration(options->last) == 0) {
        return say_usage("query",
                         "invalid --last value '%s': expected a number "
                         "followed by s, m, h or d, as in 5m",
                         options->last);
    }
    if (options->last != NULL && options->from != NULL) {
        return say_usage("query", "--last cannot be combined with --from");
    }
    return EXIT_CODE_DONE;
}

static int open_output(struct query_output *output,
                       const struct options *options) {
    const char *name = options->output != NULL ? options->output : "-";
    int result =
        interrupt_open(&output->to, name, options->force, &output->fault);

    return result == QRES_OK && output->to.is_terminal && options->npy
               ? fault_set(
                     &output->fault, QRES_E_ARG,
                     "will not write binary data to a terminal; use -o FILE")
               : result;
}

/* An output file gets its name only if it is complete. */
static enum exit_code close_output(struct query_output *output,
                                   const struct options *options, int result) {
    if (output->fault.result == QRES_OK &&
        (result == QRES_OK || options->output == NULL)) {
        (void)output_commit(&output->to, &output->fault);
    }
    output_close(&output->to);
    return output->fault.result != QRES_OK
               ? fault_say(&output->fault, output->to.name)
               : fault_exit_code(result);
}

static enum exit_code print_table(struct archive_query *query,
                                  struct query_output *output,
                                  const struct options *options) {
    struct query_counts counts = {0};
    struct fault fault = {0};
    int result = open_output(output, options);

    if (result == QRES_OK) {
        result = archive_query_run(query, &counts, &fault);
    }
    if (fault.result != QRES_OK && output->fault.result == QRES_OK) {
        (void)fault_say(&fault, options->operands[0]);
    }
    if (result == QRES_OK && !options->quiet) {
        say_counts(query, &counts, options);
    }
    return close_output(output, options, result);
}

static enum exit_code query_stream(const struct options *options,
                                   const char *state) {
    struct query_output output = {.to = {.fd = -1}};
    const struct query_request request = {
        .state = state,
        .stream = options->operands[0],
        .from = options->from,
        .to = options->to,
        .last_s =
            options->last == NULL ? 0 : query_time_duration(options->last),
        .columns = options->columns,
        .where = options->where,
        .where_count = options->where_count,
        .prefix = "--",
        .form = choice_of_form(options),
        .write = write_rows,
        .context = &output};
    struct archive_query *query = NULL;
    const char *parameter = NULL;
    struct fault fault = {0};
    int result = archive_query_open(&query, &request, &parameter, &fault);
    enum exit_code code;

    if (result == QRES_E_FOUND) {
        fault = (struct fault){0};
        (void)fault_set(&fault, result,
                        "no such stream; `qres query` lists the streams");
    }
    code = result == QRES_OK ? print_table(query, &output, options)
                             : fault_say(&fault, request.stream);
    archive_query_close(query);
    return code;
}

/* ---- InfluxQL ----------------------------------------------------------- */

static enum exit_code check_influxql_options(const struct options *options) {
    if (options->operand_count != 0 || options->from != NULL ||
        options->to != NULL || options->last != NULL ||
        options->columns != NULL || options->where_count != 0) {
        return say_usage(
            "query",
            "--influxql cannot be combined with a STREAM, --from, --to, "
            "--last, --where or --columns; select the rows in the statement");
    }
    if (format_is_binary(choice_of_form(options)) ||
        options->csv + options->jsonl + options->json > 1) {
        return say_usage(
            "query", "with --influxql, use one of --csv, --jsonl and --json");
    }
    return EXIT_CODE_DONE;
}

static void on_warning(void *context, const char *text) {
    (void)context;
    say("warning: %s", text);
}

static int become_state_owner(void *context, struct fault *fault) {
    struct query_output *output = context;
    struct stat facts;

    output->is_change = true;
    RETURN_IF_ERROR(backup_forbid_change(output->state, fault));
    if (output->to.fd != STDOUT_FILENO && geteuid() == 0 &&
        stat(output->state, &facts) == 0 && facts.st_uid != 0) {
        return fault_set(fault, QRES_E_ARG,
                         "changes run as the owner of the state directory; "
                         "redirect the output instead of using -o");
    }
    RETURN_IF_ERROR(directory_owner_adopt(output->state, fault));
    return release_guard_admit_command(output->state, fault);
}

static enum exit_code query_influxql(const struct options *options,
                                     char *state) {
    struct query_output output = {.to = {.fd = -1}, .state = state};
    char origin[CHANGE_ORIGIN_SIZE];
    const struct influxql_request request = {
        .state = state,
        .text = {(const uint8_t *)options->influxql, strlen(options->influxql)},
        .database = options->database,
        .now_ns = wall_clock_ns(),
        .format = options->json                           ? INFLUXQL_JSON
                  : choice_of_form(options) == QRES_JSONL ? INFLUXQL_JSON_LINES
                                                          : INFLUXQL_CSV,
        .point_max = INFLUXQL_POINT_MAX,
        .write = write_rows,
        .on_warning = on_warning,
        .before_change = become_state_owner,
        .log_change = change_notes_add,
        .origin = origin,
        .context = &output};
    struct fault fault = {0};

    change_notes_origin("qres query", origin);
    if (access(state, X_OK) != 0) {
        (void)fault_system(&fault, "cannot open the state directory");
        return fault_say(&fault, state);
    }
    if (open_output(&output, options) == QRES_OK &&
        influxql_run(&request, &fault) == QRES_OK && output.to.size == 0 &&
        !output.is_change && !options->quiet) {
        say("no rows match the query");
    }
    if (fault.result != QRES_OK && output.fault.result == QRES_OK) {
        say("--influxql: %s", fault.reason);
    }
    return close_output(&output, options, fault.result);
}

enum exit_code run_query(const struct options *options) {
    char *state = state_folder(options->state);
    enum exit_code code = options->influxql != NULL
                              ? check_influxql_options(options)
                              : check_options(options);
    struct fault fault = {0};

    if (state == NULL) {
        return EXIT_CODE_INTERNAL;
    }
    if (code == EXIT_CODE_DONE &&
        state_folder_check_access(state, &fault) != QRES_OK) {
        code = fault_say(&fault, state);
    }
    if (code == EXIT_CODE_DONE &&
        backup_require_complete(state, &fault) != QRES_OK) {
        say("%s", fault.reason);
        code = EXIT_CODE_IO;
    }
    if (code == EXIT_CODE_DONE) {
        code = options->influxql != NULL     ? query_influxql(options, state)
               : options->operand_count == 0 ? list_streams(state)
                                             : query_stream(options, state);
    }
    free(state);
    return code;
}
