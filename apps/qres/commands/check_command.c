/*
 * check_command.c: qres check: verifies and repairs a state directory.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <unistd.h>

#include "base_json.h"
#include "base_os.h"
#include "options.h"
#include "replica_backup.h"
#include "state_file.h"
#include "state_paths.h"

static bool is_state_good(const struct state_check *check) {
    return check->problems.count == 0 && check->fault.result == QRES_OK;
}

static void write_findings(struct json *json, const char *key,
                           const struct damage_list *list) {
    json_open(json, key, '[');
    for (size_t i = 0; i < list->count; i++) {
        json_open_compact(json, NULL, '{');
        json_text(json, "kind", damage_kind_names[list->items[i].kind]);
        json_text(json, "file", list->items[i].file);
        json_text(json, "reason", list->items[i].reason);
        json_close(json, '}');
    }
    json_close(json, ']');
}

static void write_check_report(const struct state_check *check) {
    struct json json = {0};

    json_open(&json, NULL, '{');
    json_bool(&json, "good", is_state_good(check));
    json_count(&json, "streams", check->stream_count);
    json_count(&json, "files", check->file_count);
    json_count(&json, "bytes", check->size);
    write_findings(&json, "problems", &check->problems);
    write_findings(&json, "repaired", &check->repaired);
    write_findings(&json, "accepted", &check->accepted);
    json_close(&json, '}');
}

/* Without a label, each line begins with its kind. */
static void print_findings(const char *label, const struct damage_list *list) {
    for (size_t i = 0; i < list->count; i++) {
        const struct damage_report *report = &list->items[i];

        print_visible("%-8s  %s: %s\n",
                      label != NULL ? label : damage_kind_names[report->kind],
                      report->file, report->reason);
    }
}

static void print_check_summary(const struct state_check *check) {
    size_t count = check->problems.count;
    size_t unreadable_count = 0;

    for (size_t i = 0; i < count; i++) {
        unreadable_count += check->problems.items[i].kind == DAMAGE_UNREADABLE;
    }
    print_visible("Checked %" PRIu64 " file%s of %" PRIu64
                  " stream%s: %zu problem%s.\n",
                  check->file_count, check->file_count == 1 ? "" : "s",
                  check->stream_count, check->stream_count == 1 ? "" : "s",
                  count, count == 1 ? "" : "s");
    if (check->repaired.count != 0) {
        print_visible(
            "The original files are in damage/files in the state directory.\n");
    }
    if (count != 0 &&
        backup_forbid_change(check->state, &(struct fault){0}) != QRES_OK) {
        print_visible(
            "Make a new backup, or restore this one and repair the copy.\n");
    } else if (unreadable_count != 0) {
        print_visible("Restore the damaged files from a backup, or %s.\n",
                      check->repairs
                          ? "remove the cause and try again"
                          : "keep their readable rows with --repair");
    } else if (count != 0) {
        print_visible(
            "Restore a backup, or accept the loss with --accept-loss.\n");
    }
}

/* A wrong path must not pass for an intact directory. */
static int require_state(const char *state, struct fault *fault) {
    static const char *const parts[] = {"archive", "wal", "manifest",
                                        "databases", "run"};

    RETURN_IF_ERROR(state_folder_check_access(state, fault));
    if (access(state, R_OK | X_OK) != 0) {
        return fault_system(fault, "cannot open the state directory");
    }
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        if (access(STATE_PATH("%s/%s", state, parts[i]), F_OK) == 0) {
            return QRES_OK;
        }
    }
    return fault_set(
        fault, QRES_E_FOUND,
        "not the state directory of a recorder; select one with --state");
}

enum exit_code run_check(const struct options *options) {
    char *state = state_folder(options->state);
    struct state_check check = {.state = state,
                                .repairs =
                                    options->repair || options->accept_loss,
                                .accepts_loss = options->accept_loss};
    enum exit_code code;

    if (state == NULL) {
        return EXIT_CODE_INTERNAL;
    }
    /* As the owner, root also finds the files that the service cannot read. */
    if (backup_require_complete(state, &check.fault) == QRES_OK &&
        require_state(state, &check.fault) == QRES_OK &&
        (!check.repairs ||
         backup_forbid_change(state, &check.fault) == QRES_OK) &&
        directory_owner_adopt(state, &check.fault) == QRES_OK) {
        (void)state_check_run(&check);
        if (options->json) {
            write_check_report(&check);
        } else if (options->quiet) {
            print_findings(NULL, &check.problems);
        } else {
            print_findings("repaired", &check.repaired);
            print_findings("accepted", &check.accepted);
            print_findings(NULL, &check.problems);
            print_check_summary(&check);
        }
    }
    code = check.fault.result != QRES_OK ? fault_say(&check.fault, state)
           : is_state_good(&check)       ? EXIT_CODE_DONE
                                         : EXIT_CODE_NO;
    state_check_free(&check);
    free(state);
    return code;
}
