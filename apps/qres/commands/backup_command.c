/*
 * backup_command.c: qres backup and qres restore.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base_os.h"
#include "change_notes.h"
#include "directories.h"
#include "options.h"
#include "query_time.h"
#include "row_restore.h"
#include "state_file.h"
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
    if (restores && platform_exists(STATE_PATH("%s/tokens", target))) {
        say("the tokens of the backup are valid again, including any that were "
            "revoked since; check them with `qres token list --state %s`",
            SHELL_WORD(target));
    }
    return report.problem_count != 0 && !request->accepts_problems
               ? EXIT_CODE_NO
               : EXIT_CODE_DONE;
}

/* ---- a measurement, a database or a time range -------------------------- */

/* Gives the tree to `owner`, its top last, or removes it if that is NULL. */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as a state directory */
static void release_tree(const char *path, const struct stat *owner) {
    struct dir_list entries;
    const char *name;

    if (owner == NULL && unlink(path) == 0) {
        return;
    }
    (void)dir_list_open(&entries, path);
    while ((name = dir_list_next(&entries)) != NULL) {
        release_tree(STATE_PATH("%s/%s", path, name), owner);
    }
    dir_list_close(&entries);
    (void)!(owner != NULL ? lchown(path, owner->st_uid, owner->st_gid)
                          : rmdir(path));
}

static uint64_t count_matches(const struct row_restore *restore) {
    return restore->row_count + restore->present_count + restore->hour_count +
           restore->present_hour_count + restore->skipped_count;
}

static enum exit_code report_restored_rows(const struct row_restore *restore,
                                           const struct options *options) {
    struct string_array cursors = {0};

    if (!restore->has_database) {
        say("database not found in the backup: %.80s", restore->database);
        return EXIT_CODE_USAGE;
    }
    if (count_matches(restore) == 0 && restore->alert_count == 0) {
        say("%s: no rows match; `qres query --state BACKUP` lists its streams",
            options->operands[0]);
        return EXIT_CODE_NO;
    }
    if (!options->quiet) {
        visible_print(stderr,
                      "restored %" PRIu64 " row(s) and %" PRIu64
                      " hourly rollup(s); %" PRIu64 " row(s) and %" PRIu64
                      " rollup(s) were present and are unchanged\n",
                      restore->row_count, restore->hour_count,
                      restore->present_count, restore->present_hour_count);
    }
    if (!options->quiet && restore->alert_count != 0) {
        visible_print(stderr, "restored %" PRIu64 " past alert(s)\n",
                      restore->alert_count);
    }
    (void)path_match(restore->state, "forward/*/cursor", &cursors);
    if (cursors.count != 0 && restore->unmerged_count != 0) {
        say("warning: %" PRIu64 " restored row(s) lack tags or their own "
            "timestamp; a recorder that they were forwarded to before will "
            "store them twice",
            restore->unmerged_count);
    }
    string_array_free(&cursors);
    return EXIT_CODE_DONE;
}

static enum exit_code copy_chosen_files(const struct backup_request *request,
                                        const char *state,
                                        struct backup_report *report) {
    struct fault fault = {0};
    struct stat owner;

    if (stat(STATE_PATH("%s/archive", state), &owner) != 0 &&
        stat(state, &owner) != 0) {
        (void)fault_system(&fault, "cannot open the state directory");
        return fault_say(&fault, state);
    }
    if (backup_forbid_change(state, &fault) != QRES_OK ||
        backup_restore(request, report, &fault) != QRES_OK) {
        say("%s", fault.reason);
        return fault_exit_code(fault.result);
    }
    if (!report->is_committed) {
        say("%s: %s; use another backup or time range", state,
            request->version == 0 ? "not restored"
                                  : "some deleted rows were not restored");
        return EXIT_CODE_NO;
    }
    if (geteuid() == 0) {
        release_tree(request->state, &owner);
    }
    return EXIT_CODE_DONE;
}

/* The rows are written as the recorder's user, who may not read the backup. */
static enum exit_code add_copied_rows(struct row_restore *restore,
                                      char *state) {
    struct fault fault = {0};

    if (directory_owner_adopt(state, &fault) == QRES_OK &&
        access(restore->source, R_OK) != 0) {
        (void)fault_set(&fault, QRES_E_IO,
                        "the recorder's user cannot reach %.100s; remove it, "
                        "and set TMPDIR to another directory",
                        restore->source);
    }
    if (fault.result == QRES_OK &&
        row_restore_run(restore, &fault) == QRES_OK) {
        return EXIT_CODE_DONE;
    }
    say("%s", fault.reason);
    if (fault_exit_code(fault.result) == EXIT_CODE_DATA) {
        say("if that file is damaged, run `qres check --repair --state %s` "
            "first",
            state);
    }
    say("the restore is incomplete; repeating it adds no row twice");
    return fault_exit_code(fault.result);
}

/* This process stays root, so that it can read the backup's next version. */
static enum exit_code add_rows_in_child(struct row_restore *restore,
                                        char *state) {
    int ends[2];
    int status = 0;
    bool has_counts;
    pid_t child;

    if (pipe(ends) != 0) {
        say("cannot create a pipe; try again");
        return EXIT_CODE_INTERNAL;
    }
    child = fork();
    if (child == 0) {
        enum exit_code code = add_copied_rows(restore, state);

        (void)!write(ends[1], restore, sizeof *restore);
        _exit((int)code);
    }
    (void)close(ends[1]);
    has_counts = read(ends[0], restore, sizeof *restore) == sizeof *restore;
    (void)close(ends[0]);
    if (child < 0 || waitpid(child, &status, 0) != child || !has_counts ||
        !WIFEXITED(status)) {
        say("the restore is incomplete; repeating it adds no row twice");
        return EXIT_CODE_INTERNAL;
    }
    return (enum exit_code)WEXITSTATUS(status);
}

/* Sets `*last` to the number of the last version that is to be restored. */
static enum exit_code restore_version(struct backup_request request,
                                      struct row_restore *restore, char *state,
                                      unsigned *last) {
    const char *scratch = getenv("TMPDIR");
    char *copy =
        STATE_PATH("%s/qres-restore.XXXXXX",
                   scratch != NULL && *scratch == '/' ? scratch : "/tmp");
    struct backup_report report = {0};
    struct fault fault = {0};
    enum exit_code code;

    if (mkdtemp(copy) == NULL) {
        (void)fault_system(&fault, "cannot create a directory in TMPDIR");
        return fault_say(&fault, copy);
    }
    request.state = restore->source = copy;
    request.selects = row_restore_needs;
    request.context = restore;
    code = copy_chosen_files(&request, state, &report);
    if (restore->measurement != NULL || restore->database != NULL) {
        *last = report.previous_count;
    } else if (report.previous_count != 0) {
        say("%s: to restore rows that were deleted before its last update, "
            "name a measurement or database",
            request.backup);
    }
    if (code == EXIT_CODE_DONE) {
        code = geteuid() == 0 && request.version < *last
                   ? add_rows_in_child(restore, state)
                   : add_copied_rows(restore, state);
    }
    release_tree(copy, NULL);
    restore->source = NULL;
    return code;
}

/* The newest version comes first, so that each row gets its last values. */
static enum exit_code restore_versions(struct backup_request request,
                                       struct row_restore *restore,
                                       char *state) {
    enum exit_code code = EXIT_CODE_DONE;
    struct row_restore first = *restore;

    for (unsigned last = 0; request.version <= last && code == EXIT_CODE_DONE;
         request.version++) {
        bool has_matched = count_matches(restore) != 0;

        code = restore_version(request, restore, state, &last);
        /* Versions overlap, so only one of them counts the present rows. */
        if (!has_matched) {
            first = *restore;
        }
    }
    restore->present_count = first.present_count;
    restore->present_hour_count = first.present_hour_count;
    return code;
}

static enum exit_code restore_chosen_rows(const struct backup_request *request,
                                          const struct options *options,
                                          char *state) {
    const char *const texts[] = {options->from, options->to};
    struct query_bound bounds[] = {{INT64_MIN, true}, {INT64_MAX, true}};
    char origin[CHANGE_ORIGIN_SIZE];
    struct row_restore restore = {
        .state = state,
        .measurement = options->operand_count > 1 ? options->operands[1] : NULL,
        .database = options->database,
        .origin = origin,
        .warn = say_backup_warning};
    enum exit_code code;

    if (options->force) {
        return say_usage("restore", "--force applies only to a full restore");
    }
    for (unsigned i = 0; i < 2; i++) {
        if (texts[i] != NULL &&
            !query_time_bound(&bounds[i], texts[i], request->backup, "")) {
            return say_usage("restore",
                             "invalid time '%s': expected one such as "
                             "2016-01-31 or 2016-01-31T12:00:00Z",
                             texts[i]);
        }
    }
    restore.range =
        (struct ns_range){bounds[0].time_ns,
                          ns_add(bounds[1].time_ns, texts[1] != NULL ? -1 : 0)};
    if (ns_range_is_empty(restore.range)) {
        return say_usage("restore", "--to must be later than --from");
    }
    change_notes_origin("qres restore", origin);
    code = restore_versions(*request, &restore, state);
    return code == EXIT_CODE_DONE ? report_restored_rows(&restore, options)
                                  : code;
}

/* ---- the commands ------------------------------------------------------- */

static enum exit_code run_backup_options(const struct options *options,
                                         bool restores) {
    char *state = state_folder(options->state);
    const struct backup_request request = {
        .state = state,
        .backup = options->operands[0],
        .accepts_problems = options->force,
        .verifies = options->check,
        .discards_previous = options->discard_previous,
        .open_files_max = reserve_open_files(),
        .warn = say_backup_warning,
        .check = check_backup_source};
    struct fault fault = {0};
    enum exit_code code;

    if (state == NULL) {
        say("out of memory");
        return EXIT_CODE_INTERNAL;
    }
    code = state_folder_check_access(state, &fault) != QRES_OK
               ? fault_say(&fault, state)
           : request.backup[0] == '\0'
               ? say_usage(restores ? "restore" : "backup",
                           "the name of the backup directory is empty")
           : options->operand_count > 1 || options->database != NULL ||
                   options->from != NULL || options->to != NULL
               ? restore_chosen_rows(&request, options, state)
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
