/*
 * fold.c: recorded rows go into their .qres file.
 *
 * Host room: file.
 */
#include "fold.h"
#include "folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "append_job.h"
#include "chunks.h"
#include "qres/hash.h"
#include "writeback.h"

#define PIECE_SIZE ((size_t)1 << 16)

/* ---- into the file ------------------------------------------------------ */

/* A new file gets its name when it is whole. */
static int make_file(const char *path, const struct output *made,
                     struct fault *fault) {
    struct output out;
    int result = output_open(&out, path, false, fault);

    if (result == QRES_OK) {
        result = output_write(&out, made->memory, (size_t)made->size, fault);
    }
    result = output_finish(&out, result, fault);
    return result == QRES_OK ? folder_keep(path, fault) : result;
}

/* Whether the file has the chunks that `fold` describes. */
static int find_chunks(const char *path, const struct tail_fold *fold,
                       bool *is_found, struct fault *fault) {
    const struct row_tail marked = {.fold = *fold};
    struct input file;
    int result;

    *is_found = false;
    if (fold->size == 0 || access(path, F_OK) != 0) {
        return QRES_OK;
    }
    result = input_open(&file, path, fault);
    if (result == QRES_OK) {
        result = fold_is_done(&marked, &file, is_found, fault);
    }
    input_close(&file);
    return result;
}

static bool truncate_durably(const char *path, uint64_t size) {
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    bool is_done =
        fd >= 0 && ftruncate(fd, (off_t)size) == 0 && writeback_sync(fd) == 0;

    if (fd >= 0) {
        (void)close(fd);
    }
    return is_done;
}

/* A file of that name with other content belongs to another program. */
static bool remove_durably(const char *path, const struct tail_fold *fold) {
    struct fault ignored = {0};
    bool is_own;

    return find_chunks(path, fold, &is_own, &ignored) == QRES_OK &&
           (!is_own || unlink(path) == 0) && folder_sync(path) == 0;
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
    bool is_new = access(path, F_OK) != 0;
    struct fault ignored = {0};
    int result = marked != NULL ? row_tail_mark(marked, &fold, fault) : QRES_OK;

    if (result == QRES_OK) {
        result = is_new ? make_file(path, made, fault)
                        : grow_write(path, made, offset, fault);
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
    if (result == QRES_OK && access(path, F_OK) == 0) {
        result = append_lock(&lock, path, fault);
        if (result == QRES_OK) {
            result = input_open(&file, path, fault);
        }
    }
    if (result == QRES_OK) {
        result = grow_pack(rows, &file, wish, &made, &offset, fault);
    }
    if (result == QRES_OK) {
        result = write_file(path, tail, &made, offset, fault);
    }
    output_close(&made);
    input_close(&file);
    if (lock >= 0) {
        (void)close(lock);
    }
    return result;
}

/* ---- after a kill or a power cut ---------------------------------------- */

int fold_is_done(const struct row_tail *tail, const struct input *file,
                 bool *is_done, struct fault *fault) {
    const struct tail_fold *fold = &tail->fold;
    uint8_t *piece = malloc(PIECE_SIZE);
    uint64_t done = 0;
    uint32_t sum = 0;
    size_t got = 1;
    int result = QRES_OK;

    *is_done = false;
    if (piece == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    while (done < fold->size && got != 0 && result == QRES_OK) {
        uint64_t rest = fold->size - done;

        result = input_read_at(file, fold->offset + done, piece,
                               rest < PIECE_SIZE ? (size_t)rest : PIECE_SIZE,
                               &got, fault);
        if (result == QRES_OK) {
            sum = qres_crc32c(sum, piece, got);
            done += got;
        }
    }
    free(piece);
    *is_done = fold->size != 0 && done == fold->size && sum == fold->sum;
    return result;
}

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

static int cut_half(const char *path, const struct tail_fold *fold,
                    struct fault *fault) {
    struct input file;
    int result;

    if (fold->size == 0 || access(path, F_OK) != 0) {
        return QRES_OK;
    }
    result = input_open(&file, path, fault);
    if (result != QRES_OK || file.size <= fold->offset) {
    } else if (has_others(&file, fold->offset, fault)) {
        result = fault_set(
            fault, QRES_E_DATA,
            "the file was appended to during an interrupted merge of "
            "its write-ahead log (-tail); check both files for duplicate rows");
    } else if (!truncate_durably(path, fold->offset)) {
        result =
            fault_system(fault, "cannot remove a partially written row group");
    }
    input_close(&file);
    return result;
}

/* Up to `end` or the end of the file; false and errno on an error. */
static bool copy_in_place(int fd, uint8_t *piece, uint64_t offset,
                          uint64_t end) {
    while (offset < end) {
        size_t wanted =
            end - offset < PIECE_SIZE ? (size_t)(end - offset) : PIECE_SIZE;
        ssize_t count = pread(fd, piece, wanted, (off_t)offset);

        if (count == 0) {
            break;
        }
        if (count > 0) {
            count = pwrite(fd, piece, (size_t)count, (off_t)offset);
        }
        if (count < 0 && errno != EINTR) {
            return false;
        }
        offset += count > 0 ? (uint64_t)count : 0;
    }
    return true;
}

/*
 * Bytes that can be read need not be on the disk, and after a failed sync only
 * writing them again makes the next sync store them.
 */
static int write_again(const char *path, uint64_t offset, uint64_t end,
                       struct fault *fault) {
    uint8_t *piece = malloc(PIECE_SIZE);
    int fd = piece == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
    int result =
        fd >= 0 && copy_in_place(fd, piece, offset, end) &&
                writeback_sync(fd) == 0
            ? folder_keep(path, fault)
            : fault_system(fault, "cannot sync the rows of the previous run");

    if (fd >= 0) {
        (void)close(fd);
    }
    free(piece);
    return result;
}

/* Whether the rows of the tail are in the file; if so, durably. */
static int confirm(const char *path, const struct tail_fold *fold,
                   bool *is_done, struct fault *fault) {
    int result = find_chunks(path, fold, is_done, fault);

    if (result != QRES_OK || !*is_done) {
        return result;
    }
    result = write_again(path, fold->offset, fold->offset + fold->size, fault);
    /* The kernel may have evicted the pages since the first check. */
    return result == QRES_OK ? find_chunks(path, fold, is_done, fault) : result;
}

int fold_recover(const char *path, struct row_tail *tail,
                 const struct pack_job *wish, struct fault *fault) {
    bool is_done = true;
    int result = tail->rows.size == 0
                     ? QRES_OK
                     : confirm(path, &tail->fold, &is_done, fault);

    if (result != QRES_OK) {
        return result;
    }
    if (is_done) {
        return row_tail_clear(tail, fault);
    }
    result = cut_half(path, &tail->fold, fault);
    return result == QRES_OK ? fold_rows(path, tail, &tail->rows, wish, fault)
                             : result;
}

int fold_secure(const char *path, struct fault *fault) {
    struct fault of_claim = {0};
    struct row_tail tail;
    bool is_done = false;
    int result = QRES_OK;

    /* A program that holds the lock has recovered the tail already. */
    if (row_tail_claim(&tail, path, true, &of_claim) == QRES_E_IO &&
        tail.is_own) {
        *fault = of_claim;
        result = QRES_E_IO;
    } else if (of_claim.result == QRES_OK && tail.rows.size != 0) {
        result = confirm(path, &tail.fold, &is_done, fault);
        if (result == QRES_OK) {
            result = write_again(tail.path, 0, UINT64_MAX, fault);
        }
    }
    row_tail_close(&tail);
    return result;
}

int fold_left(const char *path, struct fault *fault) {
    const struct pack_job wish = {.level = QRES_LEVEL_DEFAULT};
    struct row_tail tail;
    int result = row_tail_claim(&tail, path, true, fault);

    if (result == QRES_OK && tail.fd >= 0) {
        result = fold_recover(path, &tail, &wish, fault);
    }
    row_tail_close(&tail);
    return result;
}
