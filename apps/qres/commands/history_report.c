/*
 * history_report.c: qres merge --history: lists the changes that can be undone.
 *
 * Program: qres.
 */
#include <inttypes.h>
#include <stdio.h>

#include "base_json.h"
#include "merge_command.h"
#include "wall_clock.h"

#define TIME_TEXT(time_us) UTC_TEXT((int64_t)((time_us) / 1000000), SECOND)

static void add_change(struct json *json, const struct qres_change *change) {
    json_open(json, NULL, '{');
    json_text(json, "time", TIME_TEXT(change->time_us));
    json_text(json, "action", qres_change_name(change->action));
    json_count(json, "files", change->file_count);
    json_count(json, "kept_files", change->kept_files);
    json_count(json, "removed_rows", change->removed_rows);
    json_count(json, "added_rows", change->added_rows);
    json_count(json, "bytes", change->size);
    if (change->first[0] != '\0') {
        json_text(json, "first_removed", change->first);
        json_text(json, "last_removed", change->last);
    }
    if (change->expires_us != 0) {
        json_text(json, "expires", TIME_TEXT(change->expires_us));
    }
    json_close(json, '}');
}

static void print_change(const struct qres_change *change) {
    printf("%s  %-7s %6" PRIu64 " %9" PRIu64 " %9" PRIu64 " %11" PRIu64,
           TIME_TEXT(change->time_us), qres_change_name(change->action),
           change->kept_files, change->removed_rows, change->added_rows,
           change->size);
    if (change->first[0] != '\0') {
        printf("  %s to %s", change->first, change->last);
    }
    if (change->kept_files != change->file_count) {
        printf("  (part of a change to %" PRIu64 " files)", change->file_count);
    }
    printf("\n");
}

static void print_changes(const struct options *options,
                          const struct qres_change *changes, uint64_t count) {
    struct json json = {0};

    if (options->json) {
        json_open(&json, NULL, '[');
        for (uint64_t i = 0; i < count; i++) {
            add_change(&json, &changes[i]);
        }
        json_close(&json, ']');
    } else if (count == 0) {
        printf("no change is kept\n");
    } else {
        printf("time                  action   files   removed     added  "
               "kept bytes  removed period\n");
        for (uint64_t i = 0; i < count; i++) {
            print_change(&changes[i]);
        }
    }
}

enum exit_code history_print(const struct options *options) {
    const char *path = options->operands[0];
    ARRAY(struct qres_change) changes = {0};
    struct fault fault = {0};
    uint64_t count = 16;

    if (options->operand_count != 1 || options->output != NULL ||
        options->delete_range || options->replace_range || options->update ||
        options->key != NULL || options->unique || options->sort ||
        options->compact || options->undo || options->discard_previous) {
        return say_usage("merge", "--history requires one file or directory, "
                                  "and no change");
    }
    while (fault.result == QRES_OK && count > changes.count) {
        int result = ARRAY_RESIZE(&changes, (size_t)count);

        (void)fault_code(&fault,
                         result == QRES_OK
                             ? qres_history(path, changes.items, &count, NULL)
                             : result);
    }
    if (fault.result == QRES_OK) {
        print_changes(options, changes.items, count);
    }
    ARRAY_FREE(&changes);
    return fault.result == QRES_OK ? EXIT_CODE_DONE : fault_say(&fault, path);
}
