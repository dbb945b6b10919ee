/*
 * fold.c: recorded rows go into their .qres file.
 *
 * Module: file/wal.
 */
#include "directories.h"
#include "file_wal.h"

#include <stdlib.h>

#include "append_job.h"
#include "base_platform.h"
#include "qres/hash.h"

static const struct pack_job default_wish = {.level = QRES_LEVEL_DEFAULT};

/* ---- into the file ------------------------------------------------------ */

/* A missing file is empty. */
static int open_if_present(struct input *file, const char *path,
                           struct fault *fault) {
    input_memory(file, NULL, 0);
    return platform_exists(path) ? input_open(file, path, fault) : QRES_OK;
}

int fold_find(const struct tail_fold *fold, const struct input *file,
              uint8_t **chunks, struct fault *fault) {
    size_t size = (size_t)fold->size;
    size_t got = 0;
    int result;

    *chunks = NULL;
    if (size == 0 || fold->size > file->size ||
        fold->offset > file->size - fold->size) {
        return QRES_OK;
    }
    *chunks = malloc(size);
    result = *chunks != NULL
                 ? input_read_at(file, fold->offset, *chunks, size, &got, fault)
                 : fault_memory(fault);
    if (result != QRES_OK || got != fold->size ||
        qres_crc32c(0, *chunks, size) != fold->sum) {
        free(*chunks);
        *chunks = NULL;
    }
    return result;
}

static bool truncate_durably(const char *path, uint64_t size) {
    int fd = platform_open(path, PLATFORM_WRITE);
    bool is_done =
        fd >= 0 && platform_truncate(fd, size) == 0 && platform_sync(fd) == 0;

    if (fd >= 0) {
        (void)platform_close(fd);
    }
    return is_done;
}

/* A file of that name with other content belongs to another program. */
static bool remove_durably(const char *path, const struct tail_fold *fold) {
    struct fault ignored = {0};
    struct input file;
    uint8_t *chunks = NULL;
    bool is_gone = open_if_present(&file, path, &ignored) == QRES_OK &&
                   fold_find(fold, &file, &chunks, &ignored) == QRES_OK &&
                   (chunks == NULL || platform_unlink(path) == 0);

    free(chunks);
    input_close(&file);
    return is_gone && folder_sync(path) == 0;
}

/*
 * A write that failed may still have reached the disk. The mark is removed
 * only when the chunks are durably gone; otherwise the rows would count twice.
 */
static bool roll_back(const char *path, struct row_tail *marked,
                      const struct tail_fold *fold, bool is_new) {
    static const struct tail_fold none;
    struct fault ignored = {0};

    return (is_new ? remove_durably(path, fold)
                   : truncate_durably(path, fold->offset)) &&
           (marked == NULL ||
            row_tail_mark(marked, &none, &ignored) == QRES_OK);
}

static int write_file(const char *path, struct row_tail *tail,
                      const struct output *made, uint64_t offset,
                      struct fault *fault) {
    const struct tail_fold fold = {
        offset, made->size, qres_crc32c(0, made->memory, (size_t)made->size)};
    struct row_tail *marked = tail != NULL && tail->saved != 0 ? tail : NULL;
    bool is_new = !platform_exists(path);
    struct fault ignored = {0};
    int result = marked != NULL ? row_tail_mark(marked, &fold, fault) : QRES_OK;

    if (result == QRES_OK) {
        struct output out;

        result = is_new ? output_open(&out, path, false, fault)
                        : output_append(&out, path, offset, fault);
        if (result == QRES_OK) {
            result =
                output_write(&out, made->memory, (size_t)made->size, fault);
        }
        result = output_finish(&out, result, fault);
    }
    if (result != QRES_OK) {
        if (!roll_back(path, marked, &fold, is_new) && tail != NULL) {
            tail->is_in_doubt = true;
        }
        return result;
    }
    /* The rows are durable now. A tail that stays is marked as out of date. */
    if (tail != NULL) {
        (void)row_tail_clear(tail, &ignored);
    }
    return QRES_OK;
}

int fold_rows(const char *path, struct row_tail *tail,
              const struct row_text *rows, const struct pack_job *wish,
              struct fault *fault) {
    struct input file;
    struct output made = {0};
    uint64_t offset;
    int lock = -1;
    int result = tail != NULL ? row_tail_repair(tail, fault) : QRES_OK;

    input_memory(&file, NULL, 0);
    if (result == QRES_OK && platform_exists(path)) {
        result =
            append_lock_take(&lock, path, tail != NULL && tail->waits, fault);
        if (result == QRES_OK) {
            result = input_open(&file, path, fault);
        }
    }
    if (result == QRES_OK) {
        result = grow_pack(rows, &file, wish, &made, &offset, fault);
    }
    if (result == QRES_OK && wish->check != NULL && file.size != 0) {
        struct file_growth growth = {path,
                                     &file,
                                     offset,
                                     {made.memory, (size_t)made.size},
                                     wish->check_context};

        result = wish->check(&growth, fault);
    }
    if (result == QRES_OK) {
        result = write_file(path, tail, &made, offset, fault);
    }
    output_close(&made);
    input_close(&file);
    if (lock >= 0) {
        (void)platform_close(lock);
    }
    return result;
}

/* ---- after a kill or a power cut ---------------------------------------- */

/* Good chunks up to an END: not the half of what was to be written. */
static bool has_others(const struct input *file, uint64_t offset,
                       struct fault *fault) {
    struct qres_chunk_view view;
    struct chunk_head head = {0};

    while (offset < file->size && chunk_head_read(file, offset, &head, fault)) {
        uint8_t *chunk =
            chunk_read(file, offset, (size_t)head.size, &view, fault);

        if (chunk == NULL) {
            return false;
        }
        free(chunk);
        offset += head.size;
    }
    return offset == file->size && head.type == QRES_CHUNK_END;
}

/*
 * Bytes that can be read need not be on the disk, and after a failed sync only
 * writing them again makes the next sync store them.
 */
static int write_again(const char *path, const struct tail_fold *fold,
                       const uint8_t *chunks, struct fault *fault) {
    int fd = platform_open(path, PLATFORM_WRITE);
    int result =
        fd >= 0 &&
                file_write_at(fd, chunks, (size_t)fold->size, fold->offset) &&
                platform_sync(fd) == 0
            ? folder_keep(path, fault)
            : fault_system(fault, "cannot sync the rows of the previous run");

    if (fd >= 0) {
        (void)platform_close(fd);
    }
    return result;
}

/* Completes or undoes an interrupted fold. The tail keeps only missing rows. */
static int settle_fold(const char *path, struct row_tail *tail,
                       struct fault *fault) {
    const struct tail_fold *fold = &tail->fold;
    struct input file;
    uint8_t *chunks = NULL;
    int result;

    if (tail->rows.size == 0) {
        return row_tail_clear(tail, fault);
    }
    if (fold->size == 0) {
        return QRES_OK;
    }
    result = open_if_present(&file, path, fault);
    if (result == QRES_OK) {
        result = fold_find(fold, &file, &chunks, fault);
    }
    if (chunks != NULL) {
        result = write_again(path, fold, chunks, fault);
        result = result == QRES_OK ? row_tail_clear(tail, fault) : result;
    } else if (result != QRES_OK || file.size <= fold->offset) {
    } else if (has_others(&file, fold->offset, fault)) {
        result = fault_set(
            fault, QRES_E_DATA,
            "the file was appended to during an interrupted merge of "
            "its write-ahead log (-tail); check both files for duplicate rows");
    } else if (!truncate_durably(path, fold->offset)) {
        result =
            fault_system(fault, "cannot remove a partially written row group");
    }
    free(chunks);
    input_close(&file);
    return result;
}

int fold_recover(const char *path, struct row_tail *tail,
                 const struct pack_job *wish, struct fault *fault) {
    RETURN_IF_ERROR(settle_fold(path, tail, fault));
    return tail->rows.size == 0
               ? QRES_OK
               : fold_rows(path, tail, &tail->rows, wish, fault);
}

int fold_secure(const char *path, struct fault *fault) {
    struct fault own = {0};
    struct row_tail tail;
    int result = row_tail_try_claim(&tail, path, &own);

    if (result == QRES_OK && tail.rows.size != 0) {
        result = settle_fold(path, &tail, &own);
    }
    if (result == QRES_OK && tail.rows.size != 0) {
        result = row_tail_rewrite(&tail, &own);
    }
    /* A program that holds the lock has recovered the tail already. */
    if (result != QRES_OK && result != QRES_E_DATA &&
        result != QRES_E_VERSION && tail.is_own) {
        *fault = own;
    }
    row_tail_close(&tail);
    return fault->result;
}

int fold_left(const char *path, struct fault *fault) {
    struct row_tail tail;
    int result = row_tail_try_claim(&tail, path, fault);

    if (result == QRES_OK) {
        result = fold_recover(path, &tail, &default_wish, fault);
    }
    row_tail_close(&tail);
    return result;
}

/* ---- waiting for other writers ------------------------------------------ */

int fold_await(const char *path, struct row_tail *tail, struct fault *fault) {
    int lock = -1;
    int result = row_tail_await(tail, path, fault);

    /* An append holds only this lock, and so does a merge while it commits. */
    if (result == QRES_OK && platform_is_writable(path)) {
        result = append_lock(&lock, path, fault);
    }
    if (lock >= 0) {
        (void)platform_close(lock);
    }
    return result;
}

int fold_lock_end(const char *path, int *lock, struct fault *fault) {
    for (;;) {
        struct row_tail tail;
        int result = row_tail_claim(&tail, path, true, fault);
        bool has_new_log;

        if (result == QRES_OK) {
            result = fold_recover(path, &tail, &default_wish, fault);
        }
        if (result == QRES_OK) {
            result = append_lock(lock, path, fault);
        }
        /* Its writer may still be at work, or may have crashed in a fold. */
        has_new_log =
            result == QRES_OK && tail.fd < 0 && platform_exists(tail.path);
        row_tail_close(&tail);
        if (!has_new_log) {
            return result;
        }
        (void)platform_close(*lock);
        *lock = -1;
    }
}

/* ---- replacing the file ------------------------------------------------- */

int fold_lock(const char *path, struct row_tail *tail, int *lock,
              struct fault *fault) {
    RETURN_IF_ERROR(row_tail_await(tail, path, fault));
    RETURN_IF_ERROR(fold_recover(path, tail, &default_wish, fault));
    /* The mark of an obsolete log would not match the new file. */
    RETURN_IF_ERROR(row_tail_repair(tail, fault));
    RETURN_IF_ERROR(row_tail_sync(tail, fault));
    return append_lock(lock, path, fault);
}

/* Its truncation may not be durable, so the old rows could return. */
static int remove_empty_log(struct row_tail *tail, struct fault *fault) {
    int result;

    if (!tail->is_own) { /* the lender's lock ends with the log's name */
        return row_tail_sync(tail, fault);
    }
    result = platform_unlink(tail->path) == 0
                 ? folder_keep(tail->path, fault)
                 : fault_system(fault, "cannot remove the write-ahead log");
    tail->is_own = false;
    row_tail_close(tail);
    return result;
}

/* Two files cannot be replaced atomically, so the rows move to the old one. */
int fold_replace(struct output *out, struct row_tail *tail,
                 struct fault *fault) {
    struct fault folding = {0};
    int result;

    /* A damaged old file must remain replaceable: only I/O errors count. */
    if (tail->fd >= 0 && tail->rows.size != 0 &&
        fold_recover(out->name, tail, &default_wish, &folding) == QRES_E_IO) {
        *fault = folding;
        fault->is_output = true;
        return QRES_E_IO;
    }
    result = tail->fd >= 0 && tail->rows.size == 0
                 ? remove_empty_log(tail, fault)
                 : QRES_OK;
    if (result != QRES_OK) {
        fault->is_output = true;
        return result;
    }
    result = output_commit(out, fault);
    if (result == QRES_OK) {
        result = row_tail_clear(tail, fault);
    }
    if (result != QRES_OK) {
        output_revert(out, fault);
    }
    return result;
}
