/*
 * alert_journal.c: the file STATE/alerts/journal.
 *
 * Module: recorder/alerts. Spec: spec/alerts.md.
 */
#include "alert_journal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "archive_paths.h"
#include "output.h"
#include "writeback.h"

#define JOURNAL_PATH    "alerts/journal"
#define COMPACTION_SIZE (1L << 20)

bool alert_journal_read(const char *state, struct alert_list *list) {
    char *path = path_join(state, JOURNAL_PATH);
    FILE *file = path == NULL ? NULL : fopen(path, "re");
    char line[ALERT_RECORD_SIZE];
    bool is_read;

    free(path);
    if (file == NULL) {
        return false;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        struct alert alert;

        if (alert_parse(line, &alert)) {
            (void)alert_list_put(list, &alert);
        }
    }
    is_read = ferror(file) == 0;
    (void)fclose(file);
    return is_read;
}

struct rewrite {
    struct output output;
    struct fault fault;
    int result;
};

static void write_record(void *context, struct alert *alert) {
    struct rewrite *rewrite = context;
    char line[ALERT_RECORD_SIZE];

    if (rewrite->result == QRES_OK) {
        rewrite->result = output_write(
            &rewrite->output, line, alert_format(alert, line), &rewrite->fault);
    }
}

/* Starts from the file, which may also have the records of other recorders. */
static void compact(const char *state, const char *path) {
    struct alert_list list = {0};
    struct rewrite rewrite = {0};

    if (alert_journal_read(state, &list)) {
        rewrite.result =
            output_open(&rewrite.output, path, true, &rewrite.fault);
        alert_list_visit_past(&list, write_record, &rewrite);
        alert_list_visit_active(&list, write_record, &rewrite);
        (void)output_finish(&rewrite.output, rewrite.result, &rewrite.fault);
    }
    alert_list_free(&list);
}

static bool append_locked(const char *state, int directory,
                          const struct qres_buffer *records, bool needs_sync) {
    char *path = path_join(state, JOURNAL_PATH);
    int file =
        path == NULL ? -1 : open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    off_t size = file < 0 ? -1 : lseek(file, 0, SEEK_END);
    /* The line feed ends a record that a crash has truncated. */
    bool is_written =
        size >= 0 && write(file, "\n", 1) == 1 &&
        write(file, records->data, records->size) == (ssize_t)records->size &&
        (!needs_sync ||
         (writeback_sync_data(file) == 0 && writeback_sync(directory) == 0));

    /* A retry must not repeat the records that were written. */
    while (!is_written && size >= 0 && ftruncate(file, size) != 0 &&
           errno == EINTR) {
    }
    if (file >= 0) {
        (void)close(file);
    }
    if (is_written && size / COMPACTION_SIZE !=
                          (size + 1 + (off_t)records->size) / COMPACTION_SIZE) {
        compact(state, path);
    }
    free(path);
    return is_written;
}

bool alert_journal_append(const char *state, const struct qres_buffer *records,
                          bool needs_sync) {
    char *path = path_join(state, "alerts");
    struct fault fault = {0};
    int directory = -1;
    bool is_written;

    if (path != NULL && (access(path, F_OK) == 0 ||
                         archive_make_folder(path, &fault) == QRES_OK)) {
        directory = open(path, O_RDONLY | O_CLOEXEC);
    }
    free(path);
    if (directory < 0) {
        return false;
    }
    (void)flock(directory, LOCK_EX); /* some file systems have no locks */
    is_written = append_locked(state, directory, records, needs_sync);
    (void)close(directory);
    return is_written;
}
