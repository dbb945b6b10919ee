/*
 * backup_command.c: qres backup and qres restore.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "options.h"
#include "replica_backup.h"
#include "state_paths.h"
#include "visible.h"
#include "wall_clock.h"

#define SNAPSHOT_FILES_WANTED 65536

static void say_backup_warning(const char *text) {
    say("%s", text);
}

static int check_backup_source(const char *state, struct damage_list *found,
                               struct fault *fault) {
    struct state_check check = {.state = state, .skips_tables = true};

    if (state_check_run(&check) != QRES_OK) {
        *fault = check.fault;
    }
    *found = check.problems;
    check.problems = (struct damage_list){0};
    state_check_free(&check);
    return fault->result;
}

/* Raises the limit on open files, and returns the snapshot's share. */
static size_t reserve_open_files(void) {
    struct rlimit limit = {0};

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max < SNAPSHOT_FILES_WANTED
                             ? limit.rlim_max
                             : SNAPSHOT_FILES_WANTED;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
        (void)getrlimit(RLIMIT_NOFILE, &limit);
    }
    return (size_t)(limit.rlim_cur / 2);
}

static void print_backup_report(const struct backup_report *report,
                                const char *target) {
    visible_print(stderr,
                  "%s: state of %s; copied %" PRIu64 " of %" PRIu64
                  " files, %" PRIu64 " of %" PRIu64 " bytes\n",
                  target, UTC_TEXT(report->time_s, SECOND),
                  report->copied_count, report->file_count, report->copied_size,
                  report->size);
}

static enum exit_code run_backup_request(const struct backup_request *request,
                                         bool restores, bool is_quiet) {
    const char *target = restores ? request->state : request->backup;
    struct backup_report report = {0};
    struct fault fault = {0};

    if ((restores ? backup_restore : backup_create)(request, &report, &fault) !=
        QRES_OK) {
        say("%s", fault.reason);
        return fault_exit_code(fault.result);
    }
    if (!report.is_committed) {
        say("%s: %s", target,
            restores ? "not restored; use another backup, or add --force and "
                       "then run `qres check --repair`"
                     : "not updated, because it may have the only intact copy; "
                       "run `qres check`, and back up to a new directory or "
                       "add --force");
        return EXIT_CODE_NO;
    }
    if (!is_quiet) {
        print_backup_report(&report, target);
    }
    return report.problem_count != 0 && !request->accepts_problems
               ? EXIT_CODE_NO
               : EXIT_CODE_DONE;
}

static enum exit_code run_backup_options(const struct options *options,
                                         bool restores) {
    char *state = state_folder(options->state);
    const struct backup_request request = {.state = state,
                                           .backup = options->operands[0],
                                           .accepts_problems = options->force,
                                           .verifies = options->check,
                                           .open_files_max =
                                               reserve_open_files(),
                                           .warn = say_backup_warning,
                                           .check = check_backup_source};
    enum exit_code code;

    if (state == NULL) {
        say("out of memory");
        return EXIT_CODE_INTERNAL;
    }
    code = request.backup[0] == '\0'
               ? say_usage(restores ? "restore" : "backup",
                           "the name of the backup directory is empty")
               : run_backup_request(&request, restores, options->quiet);
    free(state);
    return code;
}

enum exit_code run_backup(const struct options *options) {
    return run_backup_options(options, false);
}

enum exit_code run_restore(const struct options *options) {
    return run_backup_options(options, true);
}
