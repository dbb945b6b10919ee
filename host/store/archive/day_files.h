/*
 * day_files.h: stores untagged rows in one .qres file per day.
 *
 * Module: store/archive.
 */
#ifndef QRES_HOST_DAY_FILES_H
#define QRES_HOST_DAY_FILES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "fault.h"

/* ==== Day files (archive.c) =============================================== */

/*
 * Rows of a stream, kept in one .qres file a day. Files are
 * STATE/archive/STREAM/2026-12-20.qres, the day being that of UTC; rows of
 * other columns on the same day, and those behind a damaged file, go to
 * 2026-12-20.2.qres and so on. There is no catalogue: names say it all, and
 * each file is whole by itself.
 */

struct dir_list;
struct row_tail;
struct shared_log_writer;

#define ARCHIVE_DAY_SIZE 11 /* "2026-12-20" */

/*
 * Compresses the rows of a locked tail, `size` bytes with the logged ones, into
 * the file beside it, and empties the tail. If that file was deleted, `names`
 * is the header row of a new one.
 */
typedef int archive_coder(const char *path, int tail, uint64_t size,
                          const char *names, struct fault *fault);
archive_coder archive_code;

struct archive_gain {
    uint64_t before; /* bytes */
    uint64_t after;  /* 0: nothing was done */
};

struct archive {
    archive_coder *coder;    /* the caller sets it */
    char *folder;            /* of the stream */
    char *path;              /* of the file that grows; NULL: none does */
    struct row_tail *tail;   /* beside it */
    struct qres_buffer head; /* names of its columns */
    struct fault passed; /* why another file of the day was not taken, or 0 */
    uint64_t waiting;    /* rows in the tail */
    uint64_t coded;      /* rows in the file */
    bool is_begun;       /* the head went in before the next rows */
    bool is_locked;      /* another process kept archive_turn() from the file */
    /* The caller sets the first; rows only go to a file that agrees. */
    bool quotes_strings;
    bool file_quotes_strings;
    char day[ARCHIVE_DAY_SIZE];
    char put_day[ARCHIVE_DAY_SIZE]; /* when rows last went to it; or "" */
    char *arrivals;                 /* directory, see stream_catalog.c */
    /*
     * After some files of earlier days than this the next ones end as plain
     * rows, which archive_pack codes: history comes with hundreds. "": none do.
     */
    char coded_since[ARCHIVE_DAY_SIZE];
    unsigned old_files;       /* that ended */
    bool is_behind;           /* more rows come at once: larger groups */
    struct archive_gain gain; /* of the rows that were coded since it opened */
    uint64_t gain_rows;
    bool uses_log;        /* the caller sets it; see archive_log() */
    uint64_t link;        /* of the tail, see tail_link.c; or 0 */
    uint64_t logged_size; /* of the rows that follow tail->saved */
};

/* Makes the folder. Names have letters, digits, '-', '_' and '.'. */
int archive_open(struct archive *archive, const char *state, const char *stream,
                 struct fault *fault);
bool archive_is_name(const char *stream);
/*
 * Rows, each with its end of line, below the names of their columns. On success
 * they survive a crash and a power cut. On an error none were taken, and the
 * caller passes the same rows again.
 */
int archive_put(struct archive *archive, const char *day, struct qres_cell head,
                struct qres_cell rows, struct fault *fault);
/*
 * Opens the file that such rows go to, which archive_put does as well, to
 * look at its path and rows before.
 */
int archive_turn(struct archive *archive, const char *day,
                 struct qres_cell head, struct fault *fault);
/* Whether the open file is the one for such rows. */
bool archive_is_at(const struct archive *archive, const char *day,
                   struct qres_cell head);
/*
 * Whether the open file can take so many bytes of rows through a recorder's
 * log. Its first rows and large amounts need archive_put().
 */
bool archive_can_log(const struct archive *archive, size_t size);
/*
 * Adds `count` rows to the next commit of the log. The caller commits them
 * before any call that writes or closes the file. Returns as shared_log_add().
 */
int archive_log(struct archive *archive, struct qres_cell rows, uint64_t count,
                struct shared_log_writer *log, struct fault *fault);
/* Closes the open file, if there is one. Its logged rows stay in the log. */
void archive_leave(struct archive *archive);
/* The same, if its tail was deleted or moved. Its logged rows follow it. */
void archive_leave_if_moved(struct archive *archive);
/* Compresses and closes the open file, if there is one. */
void archive_end(struct archive *archive);
/* Rows in a file and its tail; 0 if it is not there. */
int archive_count(const char *path, uint64_t *rows, struct fault *fault);
/*
 * Closes the open file if no rows went to it since `day`, so that compaction
 * and retention can lock it.
 */
void archive_release(struct archive *archive, const char *day);
/*
 * Whether enough rows wait in the tail to be coded as a group, which takes
 * memory for some thousand of them: several archives do it in turn.
 */
bool archive_is_due(const struct archive *archive);
/* An error may close the file, and opening it again recovers it. */
int archive_fold(struct archive *archive, struct fault *fault);
/* Whether files ended as plain rows. */
bool archive_has_left(const struct archive *archive);
void archive_close(struct archive *archive);

/*
 * Codes what waits beside a file, and the file anew in large groups if it has
 * many small ones, unless somebody records to it. A kill at any moment leaves
 * the old file or the new one.
 */
int archive_pack(const char *path, struct archive_gain *gain,
                 struct fault *fault);

/* Codes the rows that wait beside files which nobody records to. */
void archive_code_left(const char *state, const char *stream,
                       const char *last_day);

/* Release 0.4 cached summaries of rows that were still stored. */
void archive_remove_hour_cache(const char *state, const char *stream);

/* The UTC day of a time in seconds since 1970; "9999-12-31" if it has none. */
void archive_day_of(int64_t time_s, char out[ARCHIVE_DAY_SIZE]);

/* ---- reading, also while others write ----------------------------------- */

/* Opens STATE/archive as dir_list_open() does, but omits ALERT_STREAM. */
bool archive_list_streams(struct dir_list *streams, const char *state);
/* Lists all. A missing directory is empty, and other failures are faults. */
int archive_open_streams(struct dir_list *streams, const char *state,
                         struct fault *fault);
/* False for an entry that cannot be a stream, such as a file or lost+found. */
bool archive_is_stream(const struct dir_list *streams, const char *name);

struct archive_list {
    char **paths; /* [count], by day */
    size_t count;
};

/* The files of a stream from one day to another; QRES_E_FOUND: no stream. */
int archive_list(struct archive_list *list, const char *state,
                 const char *stream, const char *first_day,
                 const char *last_day, struct fault *fault);
void archive_list_free(struct archive_list *list);

/* Zeroed before the first file is read. */
struct archive_columns {
    struct qres_buffer head;    /* the header row of the file read last */
    struct qres_buffer heads;   /* those of all files, each ending in LF */
    bool quotes_strings;        /* of the last file; see struct qres_dialect */
    struct qres_buffer numeric; /* as CSV: names with numbers in any file */
};

int archive_columns_read(struct archive_columns *columns, const char *path,
                         struct fault *fault);
void archive_columns_free(struct archive_columns *columns);
/* The first cell of its last row; false: it has none, or cannot be read. */
bool archive_last_time(const char *path, struct qres_buffer *cell);
/* Appends the rows of a file from one on as CSV. A missing file has none. */
int archive_text(const char *path, uint64_t first_row, struct qres_buffer *text,
                 struct fault *fault);

/* ==== Day cuts (day_cuts.c) =============================================== */

/*
 * The row numbers that deletions have removed from a day file. Spec:
 * spec/deletion.md 3.2. Forwarding identifies rows by number, and moves its
 * positions with this record.
 */

#define DAY_CUTS_PATH "%s.cuts"
/* The next version of a day file that has had so many cuts. */
#define DAY_REWRITE_PATH "%s.%u~"

/* Zeroed is empty. Free `bytes` after use. */
struct day_cuts {
    struct qres_buffer bytes;
    unsigned count;
    bool has_incomplete; /* the file has another, which was interrupted */
};

/* `path` is that of the day file. A damaged record is empty. */
int day_cuts_read(struct day_cuts *cuts, const char *path, struct fault *fault);
/*
 * `first_sum` is the checksum of the first row before the cut. `runs` counts
 * kept and removed rows alternately. Returns 0 or QRES_E_MEMORY.
 */
int day_cuts_add(struct day_cuts *cuts, uint32_t first_sum,
                 const struct u64_array *runs);
int day_cuts_write(const struct day_cuts *cuts, const char *path,
                   struct fault *fault);
/*
 * Records that a file is gone, so that a later one with its name and first row
 * is forwarded from the start. Call it with the tail's lock. Ignores errors,
 * because a deletion must work on a full disk.
 */
void day_cuts_retire(const char *state, const char *path);
/*
 * The current number of a position from the time when the file had `count` cuts
 * and that first row. Returns 0 if that was another file.
 */
uint64_t day_cuts_move(const struct day_cuts *cuts, unsigned count,
                       uint32_t first_sum, uint64_t position);

/* ==== Day manifest (day_manifest.c) ======================================= */

/* The day files that a stream should have. Spec: spec/damage.md 2. */

/*
 * Adds the present files. If it `accepts` their loss, drops the missing ones.
 */
int day_manifest_update(const char *state, const char *stream, bool accepts,
                        struct fault *fault);
/* Before a day file may be created: records the loss of an earlier one. */
void day_manifest_settle(const char *path);
/*
 * Removes such a file on purpose, and returns as unlink(). The stream's other
 * files are unlisted until the next update, so that many removals share a sync.
 */
int day_manifest_unlink(const char *path);

#endif
