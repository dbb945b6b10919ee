/*
 * archive_pack.c: a day that is over, coded anew in large groups.
 *
 * Module: store/archive.
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "append_job.h"
#include "day_files.h"
#include "directories.h"
#include "open_file.h"
#include "file_wal.h"

/* Cells of a group at least, where a file was coded at once: 16 MB of text. */
#define CELLS_LEAST ((uint64_t)1 << 19)

/* Whether it has many more groups than it need have. */
static int look(const char *path, bool *is_worth, struct fault *fault) {
    struct group_index index = {0};
    struct qres_error error = {0};
    struct qres_file *file = NULL;
    struct input in;
    int result = input_open(&in, path, fault);

    *is_worth = false;
    if (result != QRES_OK) {
        return result;
    }
    result = group_index_read(&index, &in, GROUP_INDEX_NO_COLUMN, fault);
    if (result == QRES_OK && index.places.count > 2) {
        result = qres_open(&file, path, NULL, &error);
        if (result != QRES_OK) {
            (void)fault_set(fault, result, "%s", error.text);
        }
    }
    if (file != NULL) {
        uint64_t cells = index.rows * qres_file_info(file)->field_count;

        *is_worth = index.places.count >
                    2 + index.rows / QRES_ROWS_DEFAULT + cells / CELLS_LEAST;
        qres_file_close(file);
    }
    group_index_free(&index);
    input_close(&in);
    return result;
}

/* What a kill left of earlier tries: ".NAME~.XXXXXX". */
static void clean(const char *path) {
    const char *name = strrchr(path, '/') + 1;
    struct dir_list files;
    const char *entry;

    (void)dir_list_open(&files, STATE_PATH("%.*s", (int)(name - path), path));
    while ((entry = dir_list_next(&files)) != NULL) {
        if (entry[0] == '.' && strncmp(entry + 1, name, strlen(name)) == 0) {
            dir_list_remove(&files, entry);
        }
    }
    dir_list_close(&files);
}

/* An empty file whose permissions its successor takes over. */
static int make_like(const char *next, const struct stat *before,
                     struct fault *fault) {
    int file = open(next, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    bool is_like = file >= 0 && fchmod(file, before->st_mode & 0777) == 0;

    if (file >= 0) {
        (void)close(file);
    }
    return is_like ? QRES_OK
                   : fault_system(fault, "cannot create the compacted file");
}

/* All rows of `path` in a new file, which is on the disk then. */
static int copy(const char *path, const char *next, const char *level,
                const struct stat *before, struct fault *fault) {
    const struct qres_plan plan = {.mode = QRES_REPLACE, .level = level};
    struct qres_appender *made = NULL;
    struct qres_error error = {0};
    struct qres_file *file = NULL;
    int result;

    clean(next);
    RETURN_IF_ERROR(make_like(next, before, fault));
    result = qres_open(&file, path, NULL, &error);
    if (result == QRES_OK) {
        result = qres_appender_open(&made, next, &plan, NULL, &error);
    }
    if (result == QRES_OK) {
        file->omits_rows = true; /* line noise must not stop a repack */
        result = qres_appender_file(made, file, NULL, &error);
    }
    if (result == QRES_OK) {
        result = qres_appender_finish(made, &error);
    }
    qres_appender_close(made);
    qres_file_close(file);
    return result == QRES_OK ? QRES_OK
                             : fault_set(fault, result, "%s", error.text);
}

/* While nobody can add to it; not if somebody did since `before`. */
static int swap(const char *path, const char *next, const struct stat *before,
                struct fault *fault) {
    struct row_tail tail;
    struct stat facts;
    int lock = -1;
    int result = row_tail_open(&tail, path, fault);

    if (result == QRES_OK) {
        result = append_lock_take(&lock, path, false, fault);
    }
    if (result == QRES_OK &&
        (tail.rows.size != 0 || stat(path, &facts) != 0 ||
         facts.st_ino != before->st_ino || facts.st_size != before->st_size)) {
        result = fault_set(fault, QRES_E_STATE,
                           "rows were appended during compaction");
    }
    /* An old tail must not return beside the new file after a power cut. */
    if (result == QRES_OK) {
        result = row_tail_sync(&tail, fault);
    }
    if (result == QRES_OK && rename(next, path) != 0) {
        result = fault_system(fault, "cannot rename the compacted file");
    }
    if (result == QRES_OK) {
        result = folder_keep(path, fault);
    }
    if (lock >= 0) {
        (void)close(lock);
    }
    row_tail_close(&tail);
    return result;
}

void archive_code_left(const char *state, const char *stream,
                       const char *last_day) {
    struct archive_list list;
    struct fault fault = {0};

    if (archive_list(&list, state, stream, "0000-00-00", last_day, &fault) !=
        QRES_OK) {
        return;
    }
    for (size_t i = 0; i < list.count; i++) {
        struct fault of_file = {0};

        day_manifest_settle(list.paths[i]);
        (void)fold_left(list.paths[i], &of_file); /* readers know its rows */
    }
    archive_list_free(&list);
}

static int compact_file(const char *path, const char *next,
                        struct archive_gain *gain, struct fault *fault) {
    /* Floats of many digits take more room in the lanes of the first. */
    static const char *const levels[] = {"archive", "edge"};
    struct stat before;
    struct stat after;
    size_t level = 0;

    if (stat(path, &before) != 0) {
        return fault_system(fault, "cannot read");
    }
    do {
        RETURN_IF_ERROR(copy(path, next, levels[level], &before, fault));
        if (stat(next, &after) != 0) {
            return fault_system(fault, "cannot find the compacted file");
        }
    } while (after.st_size > before.st_size && ++level < 2);
    RETURN_IF_ERROR(swap(path, next, &before, fault));
    *gain = (struct archive_gain){(uint64_t)before.st_size,
                                  (uint64_t)after.st_size};
    return QRES_OK;
}

int archive_pack(const char *path, struct archive_gain *gain,
                 struct fault *fault) {
    const char *next = STATE_PATH("%s~", path);
    bool is_worth = false;
    int result;

    day_manifest_settle(path);
    result = fold_left(path, fault);
    if (result == QRES_E_IO) {
        *fault = (struct fault){0}; /* a recorder has it: another time */
    } else if (result == QRES_OK && access(path, F_OK) == 0 &&
               look(path, &is_worth, fault) == QRES_OK && is_worth) {
        (void)compact_file(path, next, gain, fault);
        (void)unlink(next);
    }
    return fault->result;
}
