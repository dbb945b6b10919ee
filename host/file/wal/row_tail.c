/*
 * row_tail.c: rows that are recorded, but not in their .qres file yet.
 *
 * Module: file/wal. Spec: spec/table.md 9.
 *
 * A line of fixed size tells what the rows are; it is written anew when they go
 * into the file, with the place and the checksum of what is written there, so
 * that whoever comes after a power cut knows whether they are in.
 */
#include "directories.h"
#include "file_wal_private.h"
#include "input.h"
#include "lock_wait.h"

#include <errno.h>
#include <limits.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base_platform.h"
#include "expected_files.h"

#define LINE_SIZE TAIL_LINE_SIZE

/* ---- the line ----------------------------------------------------------- */

static void write_line(const struct row_text *rows,
                       const struct tail_fold *fold, char line[LINE_SIZE + 1]) {
    int size =
        snprintf(line, LINE_SIZE + 1,
                 "qres tail 1 %c %u %020" PRIu64 " %016" PRIu64 " %08" PRIx32,
                 (char)rows->kind, (unsigned)rows->head_lines, fold->offset,
                 fold->size, fold->sum);

    memset(line + size, ' ', (size_t)(LINE_SIZE - size));
    line[LINE_SIZE - 1] = '\n';
}

static int write_at(const struct row_tail *tail, const void *bytes, size_t size,
                    uint64_t offset, struct fault *fault) {
    return file_write_at(tail->fd, bytes, size, offset)
               ? QRES_OK
               : fault_system(fault, "cannot write the write-ahead log");
}

static int write_head(const struct row_tail *tail, const struct row_text *rows,
                      const struct tail_fold *fold, struct fault *fault) {
    char line[LINE_SIZE + 1];

    write_line(rows, fold, line);
    return write_at(tail, line, LINE_SIZE, 0, fault);
}

/* Places are fixed; what is not as it would be written is no such line. */
static bool read_line(struct row_tail *tail, const char *line) {
    char again[LINE_SIZE + 1];

    tail->rows.kind = (uint8_t)line[12];
    tail->rows.head_lines = (uint8_t)(line[14] - '0');
    tail->fold.offset = strtoull(line + 16, NULL, 10);
    tail->fold.size = strtoull(line + 37, NULL, 10);
    tail->fold.sum = (uint32_t)strtoul(line + 54, NULL, 16);
    write_line(&tail->rows, &tail->fold, again);
    return strncmp(line, again, LINE_SIZE) == 0 &&
           (rows_have_head(&tail->rows) || tail->rows.kind == ROWS_ONLY ||
            tail->rows.kind == ROWS_BY_NAME || tail->rows.kind == ROWS_TYPED);
}

/* ---- reading ------------------------------------------------------------ */

/*
 * What was not synced when the power went may be zeros, or a part of a row.
 */
/* The header is written last, over zeros, and that write may have failed. */
static bool is_incomplete(const uint8_t line[LINE_SIZE]) {
    static const char start[] = "qres tail 1 ";
    static const uint8_t zeros[LINE_SIZE];
    size_t size = strnlen((const char *)line, LINE_SIZE);

    return size == 0 ||
           (size < LINE_SIZE &&
            memcmp(line + size, zeros, LINE_SIZE - size) == 0 &&
            memcmp(line, start, size < strlen(start) ? size : strlen(start)) ==
                0);
}

static int read_tail_rows(struct row_tail *tail, struct fault *fault) {
    struct input in = {.fd = tail->fd, .can_seek = true};
    struct qres_buffer *text = &tail->text;
    char line[LINE_SIZE + 1] = "";
    const uint8_t *zero;

    qres_buffer_free(text);
    tail->rows = (struct row_text){0};
    tail->fold = (struct tail_fold){0};
    RETURN_IF_ERROR(input_take_all(&in, &text->data, &text->size, fault));
    text->capacity = text->size;
    if (text->size < LINE_SIZE || is_incomplete(text->data)) {
        text->size = 0;
        return QRES_OK;
    }
    memcpy(line, text->data, LINE_SIZE);
    if (!read_line(tail, line)) {
        return fault_set(fault, QRES_E_DATA,
                         "%s is not a QRES write-ahead log; move it elsewhere",
                         tail->path);
    }
    text->size -= LINE_SIZE;
    memmove(text->data, text->data + LINE_SIZE, text->size);
    zero = text->size != 0 ? memchr(text->data, '\0', text->size) : NULL;
    text->size = zero != NULL ? (size_t)(zero - text->data) : text->size;
    text->size = rows_end(text->data, text->size);
    tail->rows.bytes = text->data;
    tail->rows.size = text->size;
    tail->saved = text->size;
    return QRES_OK;
}

static int prepare(struct row_tail *tail, const char *path,
                   struct fault *fault) {
    size_t size = strlen(path) + sizeof "-tail";

    memset(tail, 0, sizeof *tail);
    tail->fd = -1;
    tail->path = malloc(size);
    if (tail->path == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    (void)snprintf(tail->path, size, "%s-tail", path);
    return QRES_OK;
}

static int open_failed(struct fault *fault) {
    return fault_system(fault, "cannot open the write-ahead log (-tail)");
}

/* The descriptor stays -1 if there is no tail. */
static int open_existing(struct row_tail *tail, const char *path, unsigned mode,
                         struct fault *fault) {
    RETURN_IF_ERROR(prepare(tail, path, fault));
    tail->fd = platform_open(tail->path, mode);
    /* A file whose name leaves no room for the suffix has no log. */
    return tail->fd >= 0 || errno == ENOENT || errno == ENOTDIR ||
                   (errno == ENAMETOOLONG &&
                    strlen(tail->path) < platform_path_limit())
               ? QRES_OK
               : open_failed(fault);
}

int row_tail_peek(struct row_tail *tail, const char *path,
                  struct fault *fault) {
    RETURN_IF_ERROR(open_existing(tail, path, PLATFORM_READ, fault));
    return tail->fd < 0 ? QRES_OK : read_tail_rows(tail, fault);
}

bool row_tail_has_name(const struct row_tail *tail) {
    return folder_has_file(tail->fd, tail->path);
}

/* ---- rows in a recorder's log (spec/wal.md 7) --------------------------- */

enum tail_role {
    TAIL_READER,
    TAIL_CHECKPOINT,
    TAIL_UNSYNCED_CHECKPOINT,
    TAIL_OWNER
};

static uint64_t link_of(const struct row_tail *tail) {
    return tail->fold.size == 0 ? tail->fold.offset : 0;
}

/*
 * The tail is read after the log, because rows move that way. Logged rows that
 * it has are written again, as they need not be durable. Closing the gap of a
 * lost record moves rows, so it requires the owner: a checkpoint gets
 * QRES_E_STATE without a fault.
 */
static int merge_records(struct row_tail *tail, enum tail_role role,
                         uint64_t link, const struct qres_buffer *records,
                         struct fault *fault) {
    struct qres_buffer *text = &tail->text;
    size_t begin;
    int result;

    RETURN_IF_ERROR(read_tail_rows(tail, fault));
    if (link_of(tail) != link) {
        return QRES_OK;
    }
    result = tail_link_apply(records, text, &begin);
    tail->rows.bytes = text->data;
    tail->rows.size = text->size;
    if (result == QRES_E_MEMORY) {
        return fault_memory(fault);
    }
    if (role != TAIL_READER && role != TAIL_OWNER && result == QRES_E_DATA) {
        return QRES_E_STATE;
    }
    if (role != TAIL_READER && begin != text->size) {
        RETURN_IF_ERROR(write_at(tail, text->data + begin, text->size - begin,
                                 LINE_SIZE + begin, fault));
        if (role != TAIL_UNSYNCED_CHECKPOINT) {
            RETURN_IF_ERROR(row_tail_sync(tail, fault));
            expected_grow_tail(tail->path, 0, qres_buffer_view(text));
        }
        tail->saved = text->size;
    }
    /* A tail that was moved together with the log still needs its link. */
    if (role != TAIL_OWNER ||
        (records->size == 0 && !row_tail_has_name(tail))) {
        return QRES_OK;
    }
    tail->fold = (struct tail_fold){0};
    RETURN_IF_ERROR(write_head(tail, &tail->rows, &tail->fold, fault));
    return result == QRES_E_DATA ? row_tail_sync(tail, fault) : QRES_OK;
}

/* The lock keeps a checkpoint from writing after the link has been removed. */
static int merge_locked(struct row_tail *tail, enum tail_role role,
                        uint64_t link, const struct qres_buffer *records,
                        struct fault *fault) {
    int lock = folder_lock(tail->path);
    int result;

    tail->has_name = true; /* it was synced before the link was written */
    result = lock >= 0 || errno == ENOENT
                 ? merge_records(tail, role, link, records, fault)
                 : fault_system(fault, "cannot lock the directory");
    if (lock >= 0) {
        (void)platform_close(lock);
    }
    return result;
}

/* A link that replaces this one meanwhile has only rows that came later. */
static int follow_link(struct row_tail *tail, enum tail_role role,
                       struct fault *fault) {
    struct qres_buffer records = {0};
    uint64_t link = link_of(tail);
    int result;

    if (link == 0) {
        return QRES_OK;
    }
    result = tail_link_collect(tail->path, link, &records, fault);
    if (result == QRES_OK) {
        result = role == TAIL_READER
                     ? merge_records(tail, role, link, &records, fault)
                     : merge_locked(tail, role, link, &records, fault);
    }
    qres_buffer_free(&records);
    return result;
}

int row_tail_look(struct row_tail *tail, const char *path,
                  struct fault *fault) {
    RETURN_IF_ERROR(row_tail_peek(tail, path, fault));
    return follow_link(tail, TAIL_READER, fault);
}

int row_tail_restore(struct row_tail *tail, struct fault *fault) {
    RETURN_IF_ERROR(read_tail_rows(tail, fault));
    RETURN_IF_ERROR(follow_link(tail, TAIL_OWNER, fault));
    expected_settle(EXPECTED_TAIL, tail->path);
    return QRES_OK;
}

int row_tail_checkpoint(const char *path, uint64_t link,
                        const struct qres_buffer *records, bool defers_sync,
                        struct fault *fault) {
    struct row_tail tail;
    int result = open_existing(&tail, path, PLATFORM_READ_WRITE, fault);

    if (tail.fd >= 0) {
        result = merge_locked(
            &tail, defers_sync ? TAIL_UNSYNCED_CHECKPOINT : TAIL_CHECKPOINT,
            link, records, fault);
    }
    if (result == QRES_E_STATE) {
        row_tail_close(&tail);
        result = row_tail_try_claim(&tail, path, fault);
    }
    row_tail_close(&tail);
    return result;
}

/* ---- locking ------------------------------------------------------------ */

static _Thread_local const struct row_tail *lent_tail;

const struct row_tail *row_tail_lend(const struct row_tail *tail) {
    const struct row_tail *previous = lent_tail;

    lent_tail = tail;
    return previous;
}

static int refuse_lock(const struct row_tail *tail, struct fault *fault) {
    RETURN_IF_ERROR(tail->waits ? lock_wait_fault(fault, "file") : QRES_OK);
    return fault_set(fault, QRES_E_IO,
                     "file is locked by another process that is writing to it; "
                     "retry when it has finished");
}

/* Without `creates`, the descriptor stays -1 if there is no tail. */
static int lock_tail(struct row_tail *tail, const char *path, bool creates,
                     bool waits, struct fault *fault) {
    RETURN_IF_ERROR(prepare(tail, path, fault));
    tail->waits = waits;
    if (!creates && !platform_exists(tail->path)) {
        return QRES_OK;
    }
    if (lent_tail != NULL && folder_has_file(lent_tail->fd, tail->path)) {
        tail->fd = platform_duplicate(lent_tail->fd);
    } else if (lock_wait_open(tail->path, PLATFORM_READ_WRITE | PLATFORM_CREATE,
                              PLATFORM_LOCK_TRY, waits, &tail->fd) == 0) {
        tail->is_own = true;
    } else if (tail->fd >= 0) {
        return refuse_lock(tail, fault);
    }
    return tail->fd < 0 ? open_failed(fault) : row_tail_restore(tail, fault);
}

int row_tail_open(struct row_tail *tail, const char *path,
                  struct fault *fault) {
    return lock_tail(tail, path, true, false, fault);
}

int row_tail_await(struct row_tail *tail, const char *path,
                   struct fault *fault) {
    return lock_tail(tail, path, true, true, fault);
}

int row_tail_borrow(struct row_tail *tail, const char *path, int fd,
                    struct fault *fault) {
    RETURN_IF_ERROR(prepare(tail, path, fault));
    tail->fd = platform_duplicate(fd);
    tail->has_name = true;
    return tail->fd < 0 ? open_failed(fault) : row_tail_restore(tail, fault);
}

int row_tail_claim(struct row_tail *tail, const char *path, bool replaces,
                   struct fault *fault) {
    RETURN_IF_ERROR(lock_tail(tail, path, false, true, fault));
    return tail->rows.size != 0 && !replaces
               ? fault_set(fault, QRES_E_EXISTS,
                           "a write-ahead log (-tail) with rows from an "
                           "earlier recording already exists for this file; "
                           "use -f to overwrite it")
               : QRES_OK;
}

int row_tail_try_claim(struct row_tail *tail, const char *path,
                       struct fault *fault) {
    return lock_tail(tail, path, false, false, fault);
}

/* ---- writing ------------------------------------------------------------ */

int row_tail_repair(struct row_tail *tail, struct fault *fault) {
    uint64_t size = tail->saved == 0 ? 0 : LINE_SIZE + tail->saved;

    if (tail->is_in_doubt) {
        return fault_set(fault, QRES_E_IO,
                         "a failed write could not be rolled back; open the "
                         "file again to recover it");
    }
    if (tail->has_excess &&
        ((size == 0 && !expected_remove(EXPECTED_TAIL, tail->path)) ||
         platform_truncate(tail->fd, size) != 0)) {
        return fault_system(fault, "cannot truncate the write-ahead log");
    }
    tail->has_excess = false;
    return QRES_OK;
}

/* The header comes last: without it the file has no rows. */
static int write_pieces(struct row_tail *tail, const struct row_text *pieces,
                        size_t count, uint64_t *size, struct fault *fault) {
    const struct tail_fold link = {.offset = tail->new_link};
    int result = QRES_OK;

    *size = tail->saved;
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = write_at(tail, pieces[i].bytes, pieces[i].size,
                          LINE_SIZE + *size, fault);
        *size += pieces[i].size;
    }
    if (result != QRES_OK || tail->saved != 0) {
        return result;
    }
    tail->rows.kind = pieces[0].kind;
    tail->rows.head_lines = pieces[0].head_lines;
    return write_head(tail, pieces, &link, fault);
}

static int sync_name(struct row_tail *tail, struct fault *fault) {
    if (!tail->has_name) {
        RETURN_IF_ERROR(folder_keep(tail->path, fault));
        tail->has_name = true;
    }
    return QRES_OK;
}

/* Only a recorder links its tails. */
static void witness_pieces(const struct row_tail *tail,
                           const struct row_text *pieces, size_t count) {
    uint64_t offset = tail->saved;

    if (tail->new_link == 0) {
        return;
    }
    expected_add(EXPECTED_TAIL, tail->path);
    for (size_t i = 0; i < count; offset += pieces[i++].size) {
        expected_grow_tail(tail->path, offset,
                           (struct qres_cell){pieces[i].bytes, pieces[i].size});
    }
}

int row_tail_add(struct row_tail *tail, const struct row_text *pieces,
                 size_t count, struct fault *fault) {
    struct fault ignored = {0};
    uint64_t size;
    int result = row_tail_repair(tail, fault);

    QRES_ASSERT(count != 0);
    if (result != QRES_OK) {
        return result;
    }
    /* If this failed after the rows were synced, they might not go away. */
    RETURN_IF_ERROR(sync_name(tail, fault));
    result = write_pieces(tail, pieces, count, &size, fault);
    if (result == QRES_OK) {
        result = row_tail_sync(tail, fault);
    }
    if (result == QRES_OK) {
        witness_pieces(tail, pieces, count);
        tail->saved = size;
        return QRES_OK;
    }
    tail->has_excess = true;
    if (row_tail_repair(tail, &ignored) == QRES_OK) {
        (void)platform_sync_data(
            tail->fd); /* otherwise the next sync covers it */
    }
    return result;
}

int row_tail_sync(struct row_tail *tail, struct fault *fault) {
    int result = platform_sync_data(tail->fd) == 0
                     ? QRES_OK
                     : fault_system(fault, "cannot write the write-ahead log");

    return result == QRES_OK ? sync_name(tail, fault) : result;
}

int row_tail_save(struct row_tail *tail, const struct row_text *rows,
                  struct fault *fault) {
    struct row_text rest = *rows;

    if (rows->size == tail->saved) {
        return QRES_OK;
    }
    rest.bytes += tail->saved;
    rest.size -= (size_t)tail->saved;
    return row_tail_add(tail, &rest, 1, fault);
}

int row_tail_mark(struct row_tail *tail, const struct tail_fold *fold,
                  struct fault *fault) {
    int result = write_head(tail, &tail->rows, fold, fault);

    return result == QRES_OK ? row_tail_sync(tail, fault) : result;
}

int row_tail_rewrite(struct row_tail *tail, struct fault *fault) {
    RETURN_IF_ERROR(
        write_at(tail, tail->rows.bytes, tail->rows.size, LINE_SIZE, fault));
    return row_tail_mark(tail, &tail->fold, fault);
}

/* Not synced: a link without records only costs readers time. */
void row_tail_unlink_log(struct row_tail *tail) {
    static const struct tail_fold none;
    struct fault ignored = {0};

    (void)write_head(tail, &tail->rows, &none, &ignored);
}

/* Synced, so that the rows cannot return beside a file that has changed. */
int row_tail_clear(struct row_tail *tail, struct fault *fault) {
    struct platform_status status;
    int result;

    if (tail->fd < 0) {
        return QRES_OK;
    }
    tail->saved = 0;
    tail->text.size = 0;
    tail->rows.size = 0;
    memset(&tail->fold, 0, sizeof tail->fold);
    if (platform_fstat(tail->fd, &status) == 0 && status.size == 0) {
        return QRES_OK;
    }
    tail->has_excess = true;
    result = row_tail_repair(tail, fault);
    return result == QRES_OK && platform_sync_data(tail->fd) != 0
               ? fault_system(fault, "cannot empty the write-ahead log")
               : result;
}

void row_tail_close(struct row_tail *tail) {
    struct fault ignored = {0};
    struct platform_status status;

    if (tail->fd >= 0) {
        (void)row_tail_repair(tail, &ignored);
        if (tail->is_own && platform_fstat(tail->fd, &status) == 0 &&
            status.size == 0 && row_tail_has_name(tail)) {
            (void)platform_unlink(tail->path);
        }
        (void)platform_close(tail->fd);
    }
    qres_buffer_free(&tail->text);
    free(tail->path);
    memset(tail, 0, sizeof *tail);
    tail->fd = -1;
}
