/*
 * forward_rejects.c: sets rejected rows aside as line protocol.
 *
 * Module: replica/forward.
 */
#include "replica_forward_private.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

/* Then it replaces FILE.old. Each fits the default max-body of a recorder. */
#define FILE_SIZE_MAX ((uint64_t)15 << 20)

/* InfluxDB looks for the end of a string or an escape even in a comment. */
static void put_comment(struct forward_rejects *rejects, const char *text) {
    char line[2 * FORWARD_PROBLEM_SIZE];

    (void)snprintf(line, sizeof line, "# %s\n", text);
    for (const char *at = line; *at != '\0'; at++) {
        rejects->lacks_memory |=
            qres_buffer_put(&rejects->text, *at == '"' ? "'" : at,
                            *at != '\\') != QRES_OK;
    }
}

void forward_rejects_add(struct forward_rejects *rejects,
                         const struct series_row *row, const char *reason) {
    struct fault fault = {0};

    if (strcmp(rejects->reason, reason) != 0) {
        (void)snprintf(rejects->reason, sizeof rejects->reason, "%s", reason);
        put_comment(rejects, rejects->reason);
    }
    if (forward_line_put_for(rejects->kind, rejects->measurement, row,
                             &rejects->text, &fault) != QRES_OK) {
        char name[FORWARD_TEXT_SIZE];
        char key[FORWARD_TEXT_SIZE];
        char text[2 * FORWARD_TEXT_SIZE + 64];

        forward_copy_text(rejects->measurement, name);
        forward_copy_text(row->key, key);
        (void)snprintf(text, sizeof text, "only in the archive: %s,%s %" PRId64,
                       name, key, row->time_ns);
        put_comment(rejects, text);
    }
}

void forward_rejects_explain(struct forward_rejects *rejects,
                             struct qres_cell field, const char *reason) {
    char stream[FORWARD_TEXT_SIZE];
    char name[FORWARD_TEXT_SIZE];

    forward_copy_text(rejects->measurement, stream);
    forward_copy_text(field, name);
    (void)snprintf(rejects->omission, sizeof rejects->omission,
                   "field %.40s of %.40s: %.220s", name, stream, reason);
}

static int append(const char *path, struct qres_cell text,
                  struct fault *fault) {
    struct stat facts = {0};

    if (stat(path, &facts) != 0 && errno != ENOENT) {
        return fault_system(fault, "cannot open " FORWARD_REJECTED_FILE);
    }
    if (facts.st_size != 0 &&
        (uint64_t)facts.st_size + text.size > FILE_SIZE_MAX) {
        RETURN_IF_ERROR(
            state_file_rename(path, STATE_PATH("%s.old", path), fault));
        facts.st_size = 0;
    }
    return state_file_write(path, (uint64_t)facts.st_size, text, fault);
}

int forward_rejects_save(const struct forward_rejects *rejects,
                         const struct forward_config *config,
                         struct forward_report *report, struct fault *fault) {
    const char *path =
        FORWARD_PATH(config->state, config->target->options[FORWARD_URL],
                     FORWARD_REJECTED_FILE);

    if (rejects->lacks_memory) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    if (rejects->text.size != 0) {
        RETURN_IF_ERROR(append(path, qres_buffer_view(&rejects->text), fault));
    }
    if (rejects->count != 0) {
        report->rejected += rejects->count;
        memcpy(report->rejection, rejects->reason, sizeof report->rejection);
    }
    if (rejects->omitted_count != 0) {
        report->omitted += rejects->omitted_count;
        memcpy(report->omission, rejects->omission, sizeof report->omission);
    }
    return QRES_OK;
}
