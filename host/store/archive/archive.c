/*
 * archive.c: the file of the day grows.
 *
 * Module: store/archive.
 */
#include "store_archive_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "file_wal.h"

#include "day_files.h"
#include "directories.h"
#include "expected_files.h"
#include "packer.h"
#include "wall_clock.h"

/* Tables of other columns on one day, and damaged files. */
#define FILES_A_DAY 1000

/*
 * Rows of a group. Few compress badly, and many take memory. The more rows a
 * file has, the more are waited for, or a fast stream would have thousands of
 * groups by the evening.
 */
#define GROUP_LEAST  512
#define GROUP_MOST   QRES_ROWS_DEFAULT
#define GROUPS_A_DAY 64 /* about; more by their logarithm */

/* Bytes of rows that a group of history has: it takes as much memory. */
#define BEHIND_SIZE ((uint64_t)4 << 20)

/* More bytes are worth a sync of their own, and are then written only once. */
#define LOGGED_SIZE_MAX ((size_t)1 << 14)

#define OLD_FILES_CODED 8 /* at once; see coded_since */

#define TELLING_ROWS 20 /* that surely tell how a table is written */

bool archive_is_name(const char *stream) {
    size_t size = strspn(stream, "abcdefghijklmnopqrstuvwxyz"
                                 "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.");

    return size != 0 && size <= 100 && stream[size] == '\0' && stream[0] != '.';
}

int archive_open(struct archive *archive, const char *state, const char *stream,
                 struct fault *fault) {
    memset(archive, 0, sizeof *archive);
    if (!stream_name_is_stored(stream)) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid stream name \"%.100s\": expected 1 to 100 "
                         "letters, digits, '-', '_' or '.'",
                         stream);
    }
    archive->folder = archive_path(state, stream, NULL);
    archive->arrivals = strdup(STATE_PATH(ARRIVALS_DIRECTORY, state, stream));
    if (archive->folder == NULL || archive->arrivals == NULL) {
        (void)fault_set(fault, QRES_E_MEMORY, "out of memory");
    } else {
        (void)archive_make_folder(archive->folder, fault);
    }
    if (fault->result != QRES_OK) {
        archive_close(archive);
    }
    return fault->result;
}

/* ---- the file that grows ------------------------------------------------ */

/* Appends stay small; compaction records the schema. */
static const struct pack_job by_day = {.level = QRES_LEVEL_DEFAULT,
                                       .record_min = PACK_NO_RECORD};

void archive_leave(struct archive *archive) {
    if (archive->link != 0 && archive->logged_size == 0) {
        row_tail_unlink_log(archive->tail);
    } else if (archive->logged_size != 0 && !row_tail_has_name(archive->tail)) {
        /* A checkpoint would not find the tail. */
        (void)row_tail_restore(archive->tail, &(struct fault){0});
    }
    if (archive->tail != NULL) {
        row_tail_close(archive->tail);
    }
    archive->link = archive->logged_size = 0;
    free(archive->tail);
    archive->tail = NULL;
    free(archive->path);
    archive->path = NULL;
    archive->waiting = 0;
    archive->put_day[0] = '\0';
}

/*
 * Detection would miss a header such as "a1,a2" above mostly nulls. It is left
 * only a header that may exceed the limit of the format.
 */
static uint8_t count_head_lines(size_t head_size) {
    return head_size < QRES_TABLE_HEAD_MAX;
}

int archive_code(const char *path, int tail, uint64_t size, const char *names,
                 struct fault *fault) {
    struct row_tail rows;
    struct row_text text;
    struct qres_buffer named = {0};
    bool is_new = access(path, F_OK) != 0;
    int result;

    day_manifest_settle(path);
    result = row_tail_borrow(&rows, path, tail, fault);
    if (result == QRES_OK && rows.saved != size) {
        result = fault_set(
            fault, QRES_E_DATA,
            "the write-ahead log differs from the data written to it, so rows "
            "may be lost; check whether another program modified it");
    }
    text = rows.rows;
    if (result == QRES_OK && text.kind == ROWS_ONLY && is_new) {
        if (qres_buffer_put(&named, names, strlen(names)) != QRES_OK ||
            qres_buffer_put(&named, text.bytes, text.size) != QRES_OK) {
            result = fault_set(fault, QRES_E_MEMORY, "out of memory");
        }
        text = (struct row_text){named.data, named.size, ROWS_WITH_HEAD,
                                 count_head_lines(strlen(names)), 0};
    }
    if (result == QRES_OK) {
        result = fold_rows(path, &rows, &text, &by_day, fault);
    }
    if (result == QRES_OK && is_new) {
        day_manifest_add(path);
    }
    qres_buffer_free(&named);
    row_tail_close(&rows);
    return result;
}

static uint64_t size_of(const char *path) {
    struct stat facts;

    return stat(path, &facts) == 0 ? (uint64_t)facts.st_size : 0;
}

int archive_fold(struct archive *archive, struct fault *fault) {
    struct row_tail *tail = archive->tail;
    uint64_t text_size = tail->saved + archive->logged_size;
    uint64_t size = size_of(archive->path);

    RETURN_IF_ERROR(row_tail_repair(tail, fault));
    archive->link = archive->logged_size = 0; /* the coder removes the link */
    if (archive->coder(archive->path, tail->fd, text_size,
                       (const char *)archive->head.data, fault) != QRES_OK) {
        /* An unchanged tail can take further rows until the next attempt. */
        bool is_usable =
            fault->result == QRES_E_IO &&
            row_tail_restore(tail, &(struct fault){0}) == QRES_OK &&
            tail->saved == text_size && tail->fold.size == 0;

        tail->new_link = 0;
        qres_buffer_free(&tail->text);
        if (!is_usable) {
            archive_leave(archive);
        }
        return fault->result;
    }
    archive->gain.before += text_size;
    /* A group that was small may have been coded anew with these. */
    archive->gain.after += size_of(archive->path) - size;
    archive->gain_rows += archive->waiting;
    tail->saved = 0;
    tail->has_excess = true; /* the coder may have failed to empty it */
    archive->coded += archive->waiting;
    archive->waiting = 0;
    archive->is_begun = true;
    return QRES_OK;
}

bool archive_has_left(const struct archive *archive) {
    return archive->old_files > OLD_FILES_CODED;
}

/* The day is over, or the table: its last rows are coded as well. */
void archive_end(struct archive *archive) {
    struct fault ignored = {0};

    /* Where that fails they stay in the tail, which readers know. */
    if (archive->tail != NULL && archive->tail->saved != 0) {
        archive->old_files += strcmp(archive->day, archive->coded_since) < 0;
        if (strcmp(archive->day, archive->coded_since) >= 0 ||
            !archive_has_left(archive)) {
            (void)archive_fold(archive, &ignored);
        }
    }
    archive_leave(archive);
}

/* Whether the next file may do, where this one did not. */
static bool is_of_file(int result) {
    return result != QRES_OK && result != QRES_E_IO && result != QRES_E_MEMORY;
}

static uint8_t head_kind(const struct archive *archive) {
    return archive->file_quotes_strings ? ROWS_FROM_JSON : ROWS_WITH_HEAD;
}

/* Whether the file goes on below this head, and how many rows it has. */
static int look_at_file(struct archive *archive, struct fault *fault) {
    struct row_text head = {archive->head.data, archive->head.size,
                            head_kind(archive), 0, 0};
    struct output made = {0};
    struct input file;
    uint64_t offset;
    int result;

    archive->coded = 0;
    if (access(archive->path, F_OK) != 0) {
        return QRES_OK;
    }
    result = input_open(&file, archive->path, fault);
    if (result == QRES_OK) {
        result = grow_check_names(&file, &head, &archive->coded, fault);
    }
    if (result == QRES_OK) {
        result = grow_pack(&head, &file, &by_day, &made, &offset, fault);
    }
    output_close(&made);
    input_close(&file);
    return result;
}

/*
 * Rows that the file beside them does not take, whoever put them there, would
 * keep readers from both: they become the first ones of another file.
 */
static void set_apart(const struct archive *archive, const char *day) {
    for (unsigned number = 2; number < FILES_A_DAY; number++) {
        const char *path =
            STATE_PATH("%s/%s.%u.qres", archive->folder, day, number);
        const char *tail = STATE_PATH("%s-tail", path);

        if (access(path, F_OK) != 0 && access(tail, F_OK) != 0 &&
            expected_remove(EXPECTED_TAIL, archive->tail->path) &&
            rename(archive->tail->path, tail) == 0) {
            return;
        }
    }
}

static int try_file(struct archive *archive, const char *day, unsigned number,
                    struct fault *fault) {
    char name[48];
    int result;

    /* With this precision, 0 has no digits. */
    (void)snprintf(name, sizeof name, "%s%s%.0u.qres", day,
                   number > 1 ? "." : "", number > 1 ? number : 0);
    archive->path = path_join(archive->folder, name);
    archive->tail = calloc(1, sizeof *archive->tail);
    if (archive->path == NULL || archive->tail == NULL) {
        free(archive->tail);
        archive->tail = NULL;
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    archive->is_begun = false;
    archive->waiting = 0;
    day_manifest_settle(archive->path);
    result = row_tail_open(archive->tail, archive->path, fault);
    archive->is_locked = archive->tail->fd >= 0 && !archive->tail->is_own;
    if (result == QRES_OK) {
        result = fold_recover(archive->path, archive->tail, &by_day, fault);
        if (is_of_file(result) && rows_have_head(&archive->tail->rows) &&
            archive->tail->rows.size != 0) {
            set_apart(archive, day);
        }
    }
    qres_buffer_free(&archive->tail->text);
    if (result == QRES_OK) {
        result = look_at_file(archive, fault);
    }
    if (result != QRES_OK) {
        archive_leave(archive);
    }
    return result;
}

static int begin_file(struct archive *archive, const char *day,
                      struct qres_cell head, struct fault *fault) {
    const struct fault unreported = archive->passed;
    int result;

    if (access(archive->folder, F_OK) != 0) {
        RETURN_IF_ERROR(archive_make_folder(archive->folder, fault));
    }
    archive->file_quotes_strings = archive->quotes_strings;
    archive->head.size = 0;
    if (qres_buffer_put(&archive->head, head.text, head.size) != QRES_OK ||
        qres_buffer_put(&archive->head, "\n", sizeof "\n") != QRES_OK) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    archive->head.size--; /* the zero stays behind it */
    for (unsigned number = 1; number < FILES_A_DAY; number++) {
        *fault = (struct fault){0};
        result = try_file(archive, day, number, fault);
        if (result == QRES_OK && archive->coded != 0) {
            archive->passed = unreported; /* this file is not new */
        }
        if (!is_of_file(result)) {
            (void)snprintf(archive->day, sizeof archive->day, "%s", day);
            return result;
        }
        archive->passed = *fault;
    }
    return fault_set(
        fault, QRES_E_LIMIT,
        "reached the limit of %d files for the day %s; each change of columns "
        "starts a file, so keep the columns constant or use separate streams",
        FILES_A_DAY - 1, day);
}

/* ---- rows ---------------------------------------------------------------- */

static bool is_open(const struct archive *archive) {
    return archive->tail != NULL;
}

/* The first rows of a file stand below the names of their columns. */
static int add_rows(struct archive *archive, struct qres_cell rows,
                    struct fault *fault) {
    uint8_t kind = archive->is_begun ? ROWS_ONLY : head_kind(archive);
    bool is_first = archive->tail->saved == 0;
    size_t head_size = is_first && !archive->is_begun ? archive->head.size : 0;
    uint8_t head_lines =
        archive->is_begun ? 0 : count_head_lines(archive->head.size);
    const struct row_text pieces[] = {
        {archive->head.data, head_size, kind, head_lines, 0},
        {rows.text, rows.size, kind, 0, 0}};

    if (is_first && archive->uses_log) {
        archive->tail->new_link = tail_link_make();
    }
    RETURN_IF_ERROR(row_tail_add(archive->tail, pieces, 2, fault));
    archive->link = archive->tail->new_link;
    archive->waiting += rows_count(rows.text, rows.size);
    return QRES_OK;
}

/* A pending truncation would remove the rows that a checkpoint has added. */
bool archive_can_log(const struct archive *archive, size_t size) {
    return archive->link != 0 && !archive->tail->has_excess && size != 0 &&
           size <= (archive->logged_size == 0 ? LOGGED_SIZE_MAX
                                              : SHARED_LOG_PAYLOAD_MAX);
}

int archive_log(struct archive *archive, struct qres_cell rows, uint64_t count,
                struct shared_log_writer *log, struct fault *fault) {
    RETURN_IF_ERROR(tail_link_log(log, archive->tail->path, archive->link,
                                  archive->tail->saved + archive->logged_size,
                                  rows, fault));
    archive->logged_size += rows.size;
    archive->waiting += count;
    return QRES_OK;
}

/* Retention must know of late and early rows before they are acknowledged. */
static int note_arrival(struct archive *archive, struct fault *fault) {
    char today[ARCHIVE_DAY_SIZE];
    int result = QRES_OK;

    archive_day_of(wall_clock_s(), today);
    if (strcmp(archive->day, today) != 0 &&
        strcmp(archive->put_day, today) != 0) {
        result =
            state_file_mark(STATE_PATH("%s" ARRIVAL_NAME, archive->arrivals,
                                       archive->day, today),
                            fault);
    }
    if (result == QRES_OK) {
        memcpy(archive->put_day, today, sizeof today);
    }
    return result;
}

bool archive_is_at(const struct archive *archive, const char *day,
                   struct qres_cell head) {
    return is_open(archive) && strcmp(day, archive->day) == 0 &&
           archive->quotes_strings == archive->file_quotes_strings &&
           archive->head.size == head.size + 1 &&
           memcmp(archive->head.data, head.text, head.size) == 0;
}

void archive_leave_if_moved(struct archive *archive) {
    if (is_open(archive) && !row_tail_has_name(archive->tail)) {
        (void)fault_set(&archive->passed, QRES_E_FOUND,
                        "its write-ahead log was deleted or moved");
        archive_leave(archive);
    }
}

int archive_turn(struct archive *archive, const char *day,
                 struct qres_cell head, struct fault *fault) {
    QRES_ASSERT(archive->folder != NULL && strlen(day) < ARCHIVE_DAY_SIZE);
    archive->is_locked = false;
    archive_leave_if_moved(archive);
    if (!archive_is_at(archive, day, head)) {
        archive_end(archive);
        RETURN_IF_ERROR(begin_file(archive, day, head, fault));
    }
    return note_arrival(archive, fault);
}

int archive_put(struct archive *archive, const char *day, struct qres_cell head,
                struct qres_cell rows, struct fault *fault) {
    RETURN_IF_ERROR(archive_turn(archive, day, head, fault));
    /* Only checkpoints write to a tail that continues in the log. */
    if (archive->logged_size != 0) {
        RETURN_IF_ERROR(archive_fold(archive, fault));
    }
    QRES_ASSERT(is_open(archive));
    return add_rows(archive, rows, fault);
}

void archive_release(struct archive *archive, const char *day) {
    if (is_open(archive) && !archive->tail->has_excess &&
        strcmp(archive->put_day, day) < 0) {
        archive_leave(archive);
    }
}

bool archive_is_due(const struct archive *archive) {
    uint64_t enough = archive->coded / GROUPS_A_DAY;

    enough = enough < GROUP_LEAST  ? GROUP_LEAST
             : enough > GROUP_MOST ? GROUP_MOST
                                   : enough;
    if (archive->is_behind) {
        return archive->waiting != 0 &&
               archive->tail->saved + archive->logged_size >= BEHIND_SIZE;
    }
    /* The sooner there is a file, the sooner others find it. */
    return archive->waiting >= (archive->coded == 0 ? TELLING_ROWS : enough);
}

void archive_close(struct archive *archive) {
    archive_leave(archive);
    qres_buffer_free(&archive->head);
    free(archive->folder);
    free(archive->arrivals);
    memset(archive, 0, sizeof *archive);
}
