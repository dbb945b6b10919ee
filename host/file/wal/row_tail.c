/*
 * row_tail.c: rows that are recorded, but not in their .qres file yet.
 *
 * Host room: file. Spec: spec/table.md 9.
 *
 * A line of fixed size tells what the rows are; it is written anew when they go
 * into the file, with the place and the checksum of what is written there, so
 * that whoever comes after a power cut knows whether they are in.
 */
#include "row_tail.h"
#include "folder.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tail_link.h"
#include "writeback.h"

#define LINE_SIZE      64
#define PIECE_SIZE     ((size_t)1 << 16)
#define LOOK_COUNT_MAX 100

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

static int read_text(struct row_tail *tail, struct fault *fault) {
    struct input in = {0};
    uint8_t *piece = malloc(PIECE_SIZE);
    size_t got = PIECE_SIZE;
    int result = QRES_OK;

    if (piece == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    in.fd = tail->fd;
    in.can_seek = true;
    while (got == PIECE_SIZE && result == QRES_OK) {
        result = input_read(&in, piece, PIECE_SIZE, &got, fault);
        if (result == QRES_OK &&
            qres_buffer_put(&tail->text, piece, got) != QRES_OK) {
            result = fault_set(fault, QRES_E_MEMORY, "out of memory");
        }
    }
    free(piece);
    return result;
}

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

static int take_rows(struct row_tail *tail, struct fault *fault) {
    struct qres_buffer *text = &tail->text;
    char line[LINE_SIZE + 1] = "";
    const uint8_t *zero;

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

bool row_tail_has_name(const struct row_tail *tail) {
    struct stat own;
    struct stat named;

    return fstat(tail->fd, &own) == 0 && stat(tail->path, &named) == 0 &&
           own.st_ino == named.st_ino && own.st_dev == named.st_dev;
}

uint64_t row_tail_link(const struct row_tail *tail) {
    return tail->fold.size == 0 ? tail->fold.offset : 0;
}

static int apply_records(struct row_tail *tail,
                         const struct qres_buffer *records,
                         struct fault *fault) {
    int result = fault_code(fault, tail_link_apply(records, &tail->text));

    tail->rows.bytes = tail->text.data;
    tail->rows.size = tail->text.size;
    return result;
}

static int write_at(const struct row_tail *tail, const void *bytes, size_t size,
                    uint64_t offset, struct fault *fault);

/* All rows are written again: those that can be read need not be durable. */
static int restore_logged_rows(struct row_tail *tail, struct fault *fault) {
    static const struct tail_fold none;
    struct qres_buffer records = {0};
    int result =
        tail_link_collect(tail->path, row_tail_link(tail), &records, fault);
    bool has_records = records.size != 0;

    if (result == QRES_OK) {
        result = apply_records(tail, &records, fault);
    }
    qres_buffer_free(&records);
    if (result != QRES_OK || !has_records) {
        return result;
    }
    result = write_at(tail, tail->text.data, tail->text.size, LINE_SIZE, fault);
    if (result == QRES_OK) {
        result = row_tail_sync(tail, fault);
    }
    if (result != QRES_OK) {
        return result;
    }
    tail->saved = tail->text.size;
    tail->fold = none;
    return row_tail_mark(tail, &none, fault);
}

int row_tail_open(struct row_tail *tail, const char *path,
                  struct fault *fault) {
    int result = prepare(tail, path, fault);

    while (result == QRES_OK && tail->fd < 0) {
        tail->fd = open(tail->path, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
        if (tail->fd < 0) {
            return fault_system(fault,
                                "cannot open the write-ahead log (-tail)");
        }
        if (flock(tail->fd, LOCK_EX | LOCK_NB) != 0) {
            return fault_set(fault, QRES_E_IO,
                             "file is locked by another process that is "
                             "writing to it; retry when it has finished");
        }
        /* Whoever closed it just now has taken its name away. */
        if (!row_tail_has_name(tail)) {
            (void)close(tail->fd);
            tail->fd = -1;
        }
    }
    tail->is_own = result == QRES_OK;
    if (result == QRES_OK) {
        result = row_tail_read(tail, fault);
    }
    return result == QRES_OK && row_tail_link(tail) != 0
               ? restore_logged_rows(tail, fault)
               : result;
}

int row_tail_read(struct row_tail *tail, struct fault *fault) {
    int result;

    tail->text.size = 0;
    tail->rows.size = 0;
    tail->fold = (struct tail_fold){0};
    result = read_text(tail, fault);
    return result == QRES_OK ? take_rows(tail, fault) : result;
}

int row_tail_borrow(struct row_tail *tail, const char *path, int fd,
                    uint64_t size, struct fault *fault) {
    int result = prepare(tail, path, fault);

    tail->fd = fd;
    tail->has_name = true;
    if (result == QRES_OK) {
        result = row_tail_read(tail, fault);
    }
    if (result == QRES_OK && tail->saved < size) {
        result = fault_set(
            fault, QRES_E_DATA,
            "the write-ahead log (-tail) is shorter than the data written to "
            "it, so rows were lost; check whether another program modified it");
    }
    tail->saved = size;
    tail->rows.size = (size_t)size;
    return result;
}

void row_tail_give_back(struct row_tail *tail) {
    tail->fd = -1;
    row_tail_close(tail);
}

int row_tail_peek(struct row_tail *tail, const char *path,
                  struct fault *fault) {
    int result = prepare(tail, path, fault);

    if (result != QRES_OK) {
        return result;
    }
    tail->fd = open(tail->path, O_RDONLY | O_CLOEXEC);
    if (tail->fd < 0) {
        /* A file whose name leaves no room for the suffix has no log. */
        return errno == ENOENT || errno == ENOTDIR ||
                       (errno == ENAMETOOLONG && strlen(tail->path) < PATH_MAX)
                   ? QRES_OK
                   : fault_system(fault,
                                  "cannot open the write-ahead log (-tail)");
    }
    return row_tail_read(tail, fault);
}

/* The tail is read after the log, because a checkpoint moves rows that way. */
int row_tail_look(struct row_tail *tail, const char *path,
                  struct fault *fault) {
    int result = row_tail_peek(tail, path, fault);
    uint64_t link = 0;

    for (unsigned i = 0; result == QRES_OK && row_tail_link(tail) != link;
         i++) {
        struct qres_buffer records = {0};

        link = row_tail_link(tail);
        if (link == 0) {
            break;
        }
        result = i < LOOK_COUNT_MAX
                     ? tail_link_collect(tail->path, link, &records, fault)
                     : fault_set(fault, QRES_E_IO,
                                 "cannot get a consistent snapshot because the "
                                 "file keeps changing; try again");
        if (result == QRES_OK) {
            result = row_tail_read(tail, fault);
        }
        if (result == QRES_OK && row_tail_link(tail) == link) {
            result = apply_records(tail, &records, fault);
        }
        qres_buffer_free(&records);
    }
    return result;
}

int row_tail_claim(struct row_tail *tail, const char *path, bool replaces,
                   struct fault *fault) {
    int result = prepare(tail, path, fault);

    if (result != QRES_OK || access(tail->path, F_OK) != 0) {
        return result;
    }
    row_tail_close(tail);
    result = row_tail_open(tail, path, fault);
    return result == QRES_OK && tail->rows.size != 0 && !replaces
               ? fault_set(fault, QRES_E_EXISTS,
                           "a write-ahead log (-tail) with rows from an "
                           "earlier recording already exists for this file; "
                           "use -f to overwrite it")
               : result;
}

/* ---- writing ------------------------------------------------------------ */

static int write_at(const struct row_tail *tail, const void *bytes, size_t size,
                    uint64_t offset, struct fault *fault) {
    const uint8_t *at = bytes;

    while (size != 0) {
        ssize_t count = pwrite(tail->fd, at, size, (off_t)offset);

        if (count < 0 && errno != EINTR) {
            return fault_system(fault, "cannot write the write-ahead log");
        }
        at += count > 0 ? count : 0;
        offset += count > 0 ? (uint64_t)count : 0;
        size -= count > 0 ? (size_t)count : 0;
    }
    return QRES_OK;
}

static int write_head(const struct row_tail *tail, const struct row_text *rows,
                      const struct tail_fold *fold, struct fault *fault) {
    char line[LINE_SIZE + 1];

    write_line(rows, fold, line);
    return write_at(tail, line, LINE_SIZE, 0, fault);
}

int row_tail_repair(struct row_tail *tail, struct fault *fault) {
    off_t size = tail->saved == 0 ? 0 : (off_t)(LINE_SIZE + tail->saved);

    if (tail->is_in_doubt) {
        return fault_set(fault, QRES_E_IO,
                         "a failed write could not be rolled back; open the "
                         "file again to recover it");
    }
    if (tail->has_excess && ftruncate(tail->fd, size) != 0) {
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
        tail->saved = size;
        return QRES_OK;
    }
    tail->has_excess = true;
    if (row_tail_repair(tail, &ignored) == QRES_OK) {
        (void)writeback_sync_data(
            tail->fd); /* otherwise the next sync covers it */
    }
    return result;
}

int row_tail_sync(struct row_tail *tail, struct fault *fault) {
    int result = writeback_sync_data(tail->fd) == 0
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

/* Not synced: a link without records only costs readers time. */
void row_tail_unlink_log(struct row_tail *tail) {
    static const struct tail_fold none;
    struct fault ignored = {0};

    (void)write_head(tail, &tail->rows, &none, &ignored);
}

/* Synced, so that the rows cannot return beside a file that has changed. */
int row_tail_clear(struct row_tail *tail, struct fault *fault) {
    struct stat status;
    int result;

    if (tail->fd < 0) {
        return QRES_OK;
    }
    tail->saved = 0;
    tail->text.size = 0;
    tail->rows.size = 0;
    memset(&tail->fold, 0, sizeof tail->fold);
    if (fstat(tail->fd, &status) == 0 && status.st_size == 0) {
        return QRES_OK;
    }
    tail->has_excess = true;
    result = row_tail_repair(tail, fault);
    return result == QRES_OK && writeback_sync_data(tail->fd) != 0
               ? fault_system(fault, "cannot empty the write-ahead log")
               : result;
}

void row_tail_close(struct row_tail *tail) {
    struct fault ignored = {0};
    struct stat status;

    if (tail->fd >= 0) {
        (void)row_tail_repair(tail, &ignored);
        if (tail->is_own && fstat(tail->fd, &status) == 0 &&
            status.st_size == 0 && row_tail_has_name(tail)) {
            (void)unlink(tail->path);
        }
        (void)close(tail->fd);
    }
    qres_buffer_free(&tail->text);
    free(tail->path);
    memset(tail, 0, sizeof *tail);
    tail->fd = -1;
}
