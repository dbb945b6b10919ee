/*
 * file_wal.h: write-ahead logs for rows that are not yet compressed.
 *
 * Module: file/wal. A single file has a -tail, and the streams of a recorder
 * share one log. Readers see logged rows as part of the file.
 */
#ifndef QRES_HOST_FILE_WAL_H
#define QRES_HOST_FILE_WAL_H

#include <stdbool.h>
#include <stddef.h>

#include "base_collections.h"
#include "fault.h"
#include "qres-files.h"
#include "state_file.h"

struct batch_schema;
struct input;
struct output;
struct pack_job;

/* ==== Appended chunks (grow.c) ============================================ */

/*
 * The text of some rows as the chunks that make a .qres file longer. The chunks
 * are made in memory, so that a file grows by all of them or not at all.
 */

enum row_kind {
    ROWS_WITH_HEAD = 't', /* a text table; append compares its head */
    ROWS_FROM_JSON = 'q', /* the same, and its quoted cells are strings */
    ROWS_ONLY = 'r',      /* they go on where the last ones ended */
    ROWS_TYPED = 'b',     /* column batches, see wal_batches.c */
    ROWS_BY_NAME = 'n'    /* a table whose columns go to those of their names */
};

struct row_text {
    const uint8_t *bytes;
    size_t size;
    uint8_t kind;       /* enum row_kind */
    uint8_t head_lines; /* names first; 0: the head is to be found */
    uint8_t separator;  /* 0: it is to be found, too */
};

static inline bool rows_have_head(const struct row_text *rows) {
    return rows->kind == ROWS_WITH_HEAD || rows->kind == ROWS_FROM_JSON;
}

/* Up to which byte the rows are whole. */
size_t rows_end(const uint8_t *text, size_t size);
/* Rows with a line ending; quoted cells are recognised between commas. */
uint64_t rows_count(const uint8_t *text, size_t size);
/*
 * Codes the rows as what follows `file`, which may be empty.
 *
 *   wish    in   level, group, bounds, threads
 *   made    out  of output_memory
 *   offset  out  where these bytes belong; what stands there is cut off
 */
int grow_pack(const struct row_text *rows, struct input *file,
              const struct pack_job *wish, struct output *made,
              uint64_t *offset, struct fault *fault);
/*
 * QRES_E_DATA if the rows of a file stand below other names than these, with
 * their end of line. To leave that to grow_pack takes a row: names alone with
 * a column more may be rows of text. The meaning of quotes must agree too.
 */
int grow_check_names(const struct input *file, const struct row_text *names,
                     uint64_t *row_count, struct fault *fault);

/* ==== Row tail (row_tail.c) =============================================== */

/*
 * Rows that are recorded, but not in their .qres file yet. Spec: spec/table.md
 * 9. A recorder's rows stand as plain text in PATH-tail until there are enough
 * for a group: few rows compress badly. The file is made and locked for as long
 * as someone records.
 */

/* Chunks that were to be written behind the file when the rows went into it. */
struct tail_fold {
    uint64_t offset;
    uint64_t size; /* 0: none were */
    uint32_t sum;  /* CRC-32C of them */
};

struct row_tail {
    char *path;
    int fd;
    bool is_own;          /* the caller records */
    bool waits;           /* for the locks of other writers; not a recorder */
    bool has_name;        /* on the disk */
    bool has_excess;      /* bytes after `saved`, removed before any write */
    bool is_in_doubt;     /* a rollback failed: only recovery may write */
    uint64_t saved;       /* bytes of text in it, all of them durable */
    struct row_text rows; /* `bytes` are those of `text` */
    struct qres_buffer text;
    struct tail_fold fold;
    uint64_t new_link; /* for the header of the next first rows; or 0 */
};

/*
 * Makes it if need be; QRES_E_IO if another recorder has it. Rows that a
 * recorder left in its log ("Tail link") are copied into it.
 */
int row_tail_open(struct row_tail *tail, const char *path, struct fault *fault);
/* The same, but it and the folds of its rows wait as in lock_wait.h. */
int row_tail_await(struct row_tail *tail, const char *path,
                   struct fault *fault);
/*
 * From now on, calls on this thread share the lock of this tail instead of
 * waiting for it, so that a binding can read a file and then extend it as one
 * writer. Returns the previous argument, or NULL; pass it to end the loan.
 */
const struct row_tail *row_tail_lend(const struct row_tail *tail);
/* Whether its name still leads to it: somebody may have taken it away. */
bool row_tail_has_name(const struct row_tail *tail);
/* For reading only; without rows if there is none. */
int row_tail_look(struct row_tail *tail, const char *path, struct fault *fault);
/* The same without the rows in a recorder's log, which follow the others. */
int row_tail_peek(struct row_tail *tail, const char *path, struct fault *fault);
/*
 * Makes the collected records of a link durable in the tail, unless they are
 * obsolete. A recorder may hold the tail's lock and log further rows meanwhile.
 * With `defers_sync`, the caller syncs the tail.
 */
int row_tail_checkpoint(const char *path, uint64_t link,
                        const struct qres_buffer *records, bool defers_sync,
                        struct fault *fault);
/* Removes the link, so that readers skip the log. No row may depend on it. */
void row_tail_unlink_log(struct row_tail *tail);
/*
 * For whoever makes a new file of that path: what was recorded for an old one
 * must not come to it. Without a tail nothing is opened. QRES_E_EXISTS if it
 * has rows and nobody `replaces` them; else they go with row_tail_clear.
 * Waits like row_tail_await.
 */
int row_tail_claim(struct row_tail *tail, const char *path, bool replaces,
                   struct fault *fault);
/* The same for a recorder: it accepts rows, and never waits. */
int row_tail_try_claim(struct row_tail *tail, const char *path,
                       struct fault *fault);
/* Reads a locked tail again, adds its logged rows and removes its link. */
int row_tail_restore(struct row_tail *tail, struct fault *fault);
/* As row_tail_open(), with a copy of the descriptor that a recorder locked. */
int row_tail_borrow(struct row_tail *tail, const char *path, int fd,
                    struct fault *fault);
/*
 * Appends `count` pieces of text and syncs them. On an error nothing is added
 * and the caller must pass the text again: after a failed sync the kernel
 * discards the data, and a second sync would succeed without storing it.
 */
int row_tail_add(struct row_tail *tail, const struct row_text *pieces,
                 size_t count, struct fault *fault);
/* The same for the part of `rows` that the tail does not have yet. */
int row_tail_save(struct row_tail *tail, const struct row_text *rows,
                  struct fault *fault);
/*
 * Completes the rollback of a failed write. Fails while the tail is in doubt
 * or holds more than its saved rows.
 */
int row_tail_repair(struct row_tail *tail, struct fault *fault);
/* Syncs the file and, once, its directory entry. */
int row_tail_sync(struct row_tail *tail, struct fault *fault);
/* Makes the rows that were read durable, even if their sync had failed. */
int row_tail_rewrite(struct row_tail *tail, struct fault *fault);
/* Its rows go into the file now. */
int row_tail_mark(struct row_tail *tail, const struct tail_fold *fold,
                  struct fault *fault);
/* They are in it, or not wanted any more. */
int row_tail_clear(struct row_tail *tail, struct fault *fault);
/* Takes it away if it has no rows. */
void row_tail_close(struct row_tail *tail);

/* ==== Checkpoints (fold.c) ================================================ */

/*
 * Recorded rows go into their .qres file. Whatever ends the program or the
 * power meanwhile, the rows are afterwards either in the file or still beside
 * it, never both.
 */

/* Chunks that are about to be written at `offset` of an existing file. */
struct file_growth {
    const char *path;
    const struct input *file;
    uint64_t offset;
    struct qres_cell chunks;
    void *context; /* of the check */
};

/*
 * Puts rows at the end of the file of that path, which is made if it is not
 * there. On an error, file and tail are as they were. If even the rollback
 * fails, the tail is in doubt and must be reopened for fold_recover.
 *
 *   tail  inout  where some of the rows are, which is emptied; or NULL
 *   wish  in     as in grow_pack
 */
int fold_rows(const char *path, struct row_tail *tail,
              const struct row_text *rows, const struct pack_job *wish,
              struct fault *fault);
/* The same for what an earlier program has left in the tail. */
int fold_recover(const char *path, struct row_tail *tail,
                 const struct pack_job *wish, struct fault *fault);
/* The same for a file whose tail is not open. Never waits. */
int fold_left(const char *path, struct fault *fault);
/*
 * As row_tail_await, and also waits for a running append or merge. The file
 * then stays as it is until the tail is closed.
 */
int fold_await(const char *path, struct row_tail *tail, struct fault *fault);
/*
 * Before a file is extended without a log: waits for other writers, and moves
 * the logged rows into it. Close `*lock`, which starts as -1, in any case.
 */
int fold_lock_end(const char *path, int *lock, struct fault *fault);
/*
 * Makes durable the rows that a reader now sees in the file and its tail. The
 * process that wrote them may have ended before its sync or after a failed one.
 */
int fold_secure(const char *path, struct fault *fault);
/*
 * Reads the chunks that a marked tail describes. `*chunks`, which the caller
 * frees, is NULL unless the file has them, and with them the tail's rows.
 */
int fold_find(const struct tail_fold *fold, const struct input *file,
              uint8_t **chunks, struct fault *fault);
/*
 * Before a file is rewritten: moves the logged rows into it, empties the log
 * durably, and excludes all writers. Close `tail` and `*lock` in any case.
 */
int fold_lock(const char *path, struct row_tail *tail, int *lock,
              struct fault *fault);
/*
 * As output_commit. The rows in the old file's write-ahead log never appear in
 * the new file, and after an error they are still part of the old one.
 *
 *   tail  inout  from row_tail_claim; its descriptor is -1 if there is no log
 */
int fold_replace(struct output *out, struct row_tail *tail,
                 struct fault *fault);

/* ==== Files with logged rows (recorded.c) ================================= */

/*
 * A .qres file as a reader wants it, with the rows in its -tail. Spec:
 * spec/table.md 9. The rows that still wait beside the file are coded in
 * memory, as they would be on the disk, and stand behind its last byte: whoever
 * reads .qres files need not know of them.
 */

/* As input_open; to be closed with recorded_close. */
int recorded_open(struct input *input, const char *path, struct fault *fault);
/* Closes inputs of input_open as well. */
void recorded_close(struct input *input);

/* ==== Recorded names (recorded_names.c) =================================== */

/*
 * Which directory entries are tables, and in which order. Spec: spec/table.md
 * 9. Every reader that lists the files of a stream follows this rule, so that
 * all return the same rows.
 */

/*
 * The length of the prefix of `path` that names its table: "a.qres-tail" is
 * the write-ahead log of "a.qres", which may not exist yet.
 */
size_t recorded_name_size(const char *path);
/*
 * Orders the paths of tables like strcmp, except that the parts of a day
 * follow by number: 2026-12-20.qres, 2026-12-20.2.qres, 2026-12-20.10.qres.
 */
int recorded_name_compare(const char *left, const char *right);
/*
 * Whether a listed table has nothing to read: it has been deleted, or it is
 * only a write-ahead log without rows. False if that cannot be determined, so
 * that opening the table reports the cause.
 */
bool recorded_is_absent(const char *path);

/* ==== Shared log (shared_log.c) =========================================== */

/*
 * Reads the write-ahead logs in STATE/wal. Spec: spec/wal.md. Each recorder
 * process has one log for all of its streams.
 */

#define SHARED_LOG_PAYLOAD_MAX ((size_t)1 << 18)

/* The values are part of the format. */
enum shared_log_kind {
    SHARED_LOG_TABLE = 't',   /* text for the -tail of a day file */
    SHARED_LOG_SERIES = 's',  /* rows of release 0.4 */
    SHARED_LOG_NUMBERED = 'n' /* numbered_rows.c; selected along with 's' */
};

struct shared_log_record {
    uint8_t kind;      /* enum shared_log_kind */
    const char *name;  /* of a series record: its stream */
    uint64_t position; /* of a series record: the sequence of its first row */
    struct qres_cell payload;
};

/* The record is valid during the call. A result other than 0 ends the read. */
typedef int shared_log_visit(void *context,
                             const struct shared_log_record *record,
                             struct fault *fault);

/* Where a reader of the only log can continue. Zeroed is nowhere. */
struct shared_log_bookmark {
    uint32_t salt; /* of the header, as is `first` */
    uint64_t first;
    uint64_t end_number;
    size_t offset; /* of the last record */
};

/* Zeroed, it selects every record. */
struct shared_log_selection {
    uint8_t kind;        /* or 0 */
    const char *name;    /* or NULL */
    const char *file;    /* only this log, such as "0.wal"; or NULL */
    const int *fd;       /* of that log, if it is open; or NULL */
    struct fault damage; /* out: QRES_E_DATA if durable records are missing */
    uint64_t end_number; /* out: after the last record of the last log */
    /*
     * An earlier `next`, to select only the records after it. If that yields
     * no `next`, discard all records, the earlier ones too, and read again.
     */
    struct shared_log_bookmark bookmark;
    struct shared_log_bookmark next; /* out */
    /* Gets the checkpointed records that are still in the ring; or NULL. */
    int (*on_released)(void *context, const char *name, uint64_t position);
    const char *skipped_file; /* all logs but this one; or NULL */
};

/*
 * Passes on the selected records of all logs of a state directory, those of
 * each log oldest first, also while recorders write. Every such record that was
 * durable at the call is either passed on or checkpointed before the call
 * returns, and may be both. A directory without logs has no records. Damaged
 * records are skipped and reported in `selection->damage`. It needs memory only
 * for the selected records, and does not verify the payloads of the others.
 * Without `visit`, it only looks for damage.
 */
int shared_log_select(const char *state, struct shared_log_selection *selection,
                      shared_log_visit *visit, void *context,
                      struct fault *fault);

/* Calls `visit` with the file name of each log, such as "0.wal". */
int shared_log_list(const char *state,
                    int (*visit)(void *context, const char *file,
                                 struct fault *fault),
                    void *context, struct fault *fault);
#define SHARED_LOG_PATH(state, file) STATE_PATH("%s/wal/%s", state, file)

/* ==== Shared log format (shared_log_format.c) ============================= */

/*
 * The header and the records of a recorder's log. Spec: spec/wal.md 2 and 3.
 * Internal to the module.
 */

/* Part of the format. */
#define SHARED_LOG_PAGE_SIZE   ((size_t)4096)
#define SHARED_LOG_RING_OFFSET (2 * SHARED_LOG_PAGE_SIZE)
#define SHARED_LOG_SIZE_MAX    ((size_t)64 << 20)
#define SHARED_LOG_HEADER_SIZE 24
#define SHARED_LOG_EXTENT_SIZE 12
#define SHARED_LOG_FRAME_SIZE  38
#define SHARED_LOG_NAME_MAX    255
#define SHARED_LOG_RECORD_MAX                                                  \
    (SHARED_LOG_FRAME_SIZE + SHARED_LOG_NAME_MAX + SHARED_LOG_PAYLOAD_MAX)

/* ==== Shared log image (shared_log_writer.c) ============================== */

/* Builds the file of a log in memory, for a backup. Spec: spec/wal.md. */

/* Zeroed is empty. The caller frees `bytes`. */
struct shared_log_image {
    struct qres_buffer bytes;
    uint32_t salt;
    uint64_t count;
};

/* Adds all records, or none with QRES_E_LIMIT if they exceed a log's size. */
int shared_log_image_add(struct shared_log_image *image,
                         const struct shared_log_record *records, size_t count);

/* ==== Shared log writer (shared_log_writer.c) ============================= */

/*
 * Writes the write-ahead log of one recorder. Spec: spec/wal.md 5. One thread
 * at a time may use a writer.
 */

/* A place between two commits. */
struct shared_log_mark {
    uint64_t number; /* of the next record */
    uint64_t used;   /* bytes of the ring that were passed since it opened */
    size_t offset;
};

/* Zeroed, it is closed. */
struct shared_log_writer {
    char *path; /* NULL: closed */
    char file[16];
    int fd;
    uint32_t salt;
    size_t size;                  /* of the file */
    size_t size_max;              /* the caller may change it, up to 64 MiB */
    struct shared_log_mark begin; /* the last checkpoint */
    struct shared_log_mark end;   /* the last commit */
    uint64_t added_size;          /* bytes of all records so far */
    uint32_t extent_end;          /* as it is durable; 0: unknown */
    struct qres_buffer staged;    /* records of the next commit */
    uint32_t staged_count;
    size_t staged_offset; /* where a failed commit wrote them; otherwise 0 */
    uint64_t modified_ns; /* of the file, after the last own write */
    bool is_suspect;      /* another program wrote to it before that */
    unsigned false_hint_count; /* of those two, since the last checkpoint */
};

/* Creates and locks a new log in STATE/wal. Returns 0 or QRES_E_IO. */
int shared_log_create(struct shared_log_writer *log, const char *state,
                      struct fault *fault);
/*
 * Adds a record to the next commit. Returns 0, QRES_E_MEMORY, QRES_E_SPACE if
 * it must wait for a commit or a checkpoint (`fault` is unchanged), or
 * QRES_E_IO if the file could not grow. On an error nothing is added.
 */
int shared_log_add(struct shared_log_writer *log,
                   const struct shared_log_record *record, struct fault *fault);
/*
 * Makes the added records durable. After an error they stay added, readers may
 * see them, and the next call writes the same bytes again.
 */
int shared_log_commit(struct shared_log_writer *log, struct fault *fault);
/* The size that the file can reach before records must be freed. */
size_t shared_log_capacity(const struct shared_log_writer *log);
/* Frees the records before `mark`, an earlier value of log->end. */
int shared_log_release(struct shared_log_writer *log,
                       const struct shared_log_mark *mark, struct fault *fault);
/* Whether the file was deleted, moved, truncated or overwritten. */
bool shared_log_is_lost(struct shared_log_writer *log);
/* A quick hint that another program has changed or deleted the file. */
bool shared_log_is_touched(const struct shared_log_writer *log);
/*
 * Leaves the remains of a lost log where readers and recovery find them.
 * Returns whether no record is missing. The caller then closes the log.
 */
bool shared_log_salvage(struct shared_log_writer *log, const char *state);
/* Removes the file if the caller has checkpointed all of its records. */
void shared_log_close(struct shared_log_writer *log, bool is_checkpointed);

/* Locks a log that no process has locked. Returns its descriptor, or -1. */
int shared_log_lock(const char *path);
/* Makes all that can be read from such a log durable; false after an error. */
bool shared_log_secure(int fd);

/* ==== Tail link (tail_link.c) ============================================= */

/*
 * Rows of a -tail that are still in a recorder's log. Spec: spec/wal.md 7. The
 * header of such a tail has a random number, its link, which the records
 * repeat. Replacing the header therefore cancels them all at once.
 */

/* A new link; 0 if the system has no random bytes. */
uint64_t tail_link_make(void);

/*
 * Adds rows that belong at `offset` of the text of a tail to the next commit.
 * `path` is STATE/archive/STREAM/FILE-tail. Returns as shared_log_add().
 */
int tail_link_log(struct shared_log_writer *log, const char *path,
                  uint64_t link, uint64_t offset, struct qres_cell rows,
                  struct fault *fault);
/* The link in the name of a record, "STREAM/FILE-tail LINK"; or 0. */
uint64_t tail_link_of(const char *name);

/* Adds a record to the collected ones, which are its context. */
shared_log_visit tail_link_keep;

/* ==== WAL batches (wal_batches.c) ========================================= */

/* Column batches as lines of a write-ahead log. Spec: spec/table.md 10.4. */

/* Each appends whole lines, and returns 0 or QRES_E_MEMORY. */
int wal_batches_put_schema(const struct batch_schema *schema, bool has_extras,
                           struct qres_buffer *out);
int wal_batches_put_rows(const struct batch_schema *schema,
                         const struct qres_batch *batch,
                         struct qres_buffer *out);

#endif
