/*
 * store_archive.h: the state directory of a recorder.
 *
 * Module: store/archive. It names streams and their files, keeps untagged rows
 * in one file per day, and applies retention.
 */
#ifndef QRES_HOST_STORE_ARCHIVE_H
#define QRES_HOST_STORE_ARCHIVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "base_io.h"
#include "file_wal.h"
#include "store_row.h"
#include "store_series.h"
#include "text_number.h"

/* ==== State directory (state_folder.c) ==================================== */

/* Where a recorder keeps all it has. */

/*
 * `given`, or $QRES_STATE, or /var/lib/qres for root and else
 * ~/.local/state/qres; allocated. NULL without memory.
 */
char *state_folder(const char *given);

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

/* Opens STATE/archive, with an entry for each stream, as dir_list_open(). */
bool archive_list_streams(struct dir_list *streams, const char *state);
/* The same, but a missing directory is empty, and other failures are faults. */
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
    bool quotes_strings;        /* of that file; see struct qres_dialect */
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

/* ==== Archive paths ======================================================= */

/* Where streams and their files are. */

/* STATE/archive/STREAM or STATE/archive/STREAM/NAME, allocated. */
char *archive_path(const char *state, const char *stream, const char *name);
/* Creates a directory and its parents, durably. `path` is restored. */
int archive_make_folder(char *path, struct fault *fault);

/* ==== Continuous list (continuous_list.c) ================================= */

/* The files of the continuous queries. Spec: spec/continuous.md 2. */

#define CONTINUOUS_QUERIES_PATH "%s/continuous/queries"
#define CONTINUOUS_RUNS_PATH    "%s/continuous/runs"
#define CONTINUOUS_COUNT_MAX    1000

struct continuous_query {
    int64_t created_ns; /* identifies it */
    const char *text;   /* its CREATE statement, in one line */
    int64_t done_ns;    /* all runs up to this time are complete */
    int64_t ahead_ns;   /* `done_ns` before the clock last went back; or 0 */
};

struct continuous_list {
    ARRAY(struct continuous_query) queries; /* in the order of creation */
    struct qres_buffer text;
};

/*
 * Reads the definitions, without a lock; a missing file has none. Returns 0,
 * QRES_E_DATA if it is damaged, or another error. Free the list in any case.
 */
int continuous_list_read(struct continuous_list *list, const char *state,
                         struct fault *fault);
/* Adds the times of their runs, and returns likewise. */
int continuous_list_read_runs(struct continuous_list *list, const char *state,
                              struct fault *fault);
/* Both replace their file durably. The caller holds its lock. */
int continuous_list_write(const struct continuous_list *list, const char *state,
                          struct fault *fault);
int continuous_list_write_runs(const struct continuous_list *list,
                               const char *state, struct fault *fault);
void continuous_list_free(struct continuous_list *list);

/* Changes when the definitions are replaced; 0 if there is no such file. */
uint64_t continuous_list_version(const char *state);

/* ==== Stream name (stream_name.c) ========================================= */

/*
 * Maps the names that devices choose to names of streams. Spec: spec/series.md
 * 5. A byte that a stream name cannot have becomes %XX, as does a leading dot
 * and the dot of a final .text or .hours. No result is therefore a path or the
 * name of an internal stream. Three such names form a *qualified* name,
 * MEASUREMENT@DATABASE@POLICY.
 */

#define STREAM_NAME_MAX  240 /* bytes after escaping */
#define STREAM_NAME_SIZE 256 /* with .hours and a NUL byte */

/* False if the name is empty or too long. */
bool stream_name_escape(struct qres_cell name, char out[STREAM_NAME_SIZE]);
/* Whether it is a valid name of a directory in STATE/archive. */
bool stream_name_is_stored(const char *stored);
/* Whether a stored name is that of STREAM.text or STREAM.hours. */
bool stream_name_is_internal(const char *stored);
/* The inverse of stream_name_escape(), with a NUL byte. Returns the size. */
size_t stream_name_unescape(const char *stored, char out[STREAM_NAME_SIZE]);
/* The same without the database and policy of a qualified name. */
size_t stream_name_measurement(const char *stored, char out[STREAM_NAME_SIZE]);
/* The most readable name that resolves to `stored`, such as Küche. */
void stream_name_show(const char *stored, char out[STREAM_NAME_SIZE]);
/*
 * The same for database_resolve_stream(): a measurement a@b@c keeps its @ signs
 * unless a stream of a database has that name.
 */
void stream_name_list(const char *state, const char *stored,
                      char out[STREAM_NAME_SIZE]);

/* ==== Databases =========================================================== */

/*
 * InfluxDB's databases and retention policies, and their streams. Spec:
 * spec/database_catalog.md. A stream is either *owned* by one policy of one
 * database, or *shared* by all. Names of databases and policies are unescaped
 * and never NULL; "" means that none was given.
 */

#define DATABASES_PATH     "%s/databases/catalog"
#define STREAM_OWNER_PATH  "%s/archive/%s/owner"
#define POLICY_AUTOGEN     "autogen"
#define POLICY_COUNT_MAX   4096 /* of all databases together */
#define DATABASE_NAME_SIZE STREAM_NAME_SIZE

/* ---- the catalog -------------------------------------------------------- */

struct policy {
    char name[DATABASE_NAME_SIZE];
    int64_t duration_ns;       /* 0: unlimited */
    int64_t shard_duration_ns; /* only reported, like `replication` */
    int64_t replication;
};

struct database {
    char name[DATABASE_NAME_SIZE];
    char default_policy[DATABASE_NAME_SIZE]; /* it may have been dropped */
    ARRAY(struct policy) policies;           /* in the order of creation */
    bool is_dropped; /* not listed, but it does not see other databases */
};

struct database_catalog {
    const char *state;
    ARRAY(struct database) databases; /* in the order of creation */
    bool is_separate;                 /* otherwise all streams are shared */
    bool is_stored;                   /* it comes from an intact file */
    struct fault damage;              /* why not, if there should be one */
};

/*
 * Takes no lock, and borrows `state`. Without an intact file, it derives the
 * catalog from the streams, with unlimited durations. Returns 0 or
 * QRES_E_MEMORY; free the catalog in either case.
 */
int database_catalog_read(struct database_catalog *catalog, const char *state,
                          struct fault *fault);
void database_catalog_free(struct database_catalog *catalog);
/* NULL if it does not exist or was dropped. */
struct database *database_find(const struct database_catalog *catalog,
                               const char *name);
/* "" finds the default policy. NULL if there is none, or `database` is NULL. */
struct policy *database_find_policy(const struct database *database,
                                    const char *name);

/* ---- changes ------------------------------------------------------------ */

enum database_action {
    DATABASE_CREATE, /* with a policy if one is named or has a value */
    DATABASE_DROP,
    POLICY_CREATE,
    POLICY_ALTER,
    POLICY_DROP,
    DATABASE_WRITE,     /* creates what a write names, if it is missing */
    DATABASES_SEPARATE, /* ends the single namespace, permanently */
    DATABASES_REPAIR    /* stores the derived catalog if the file is damaged */
};

struct database_change {
    enum database_action action;
    const char *database; /* here, NULL is the same as "" */
    const char *policy;
    bool has_duration;
    bool has_shard_duration;
    bool has_replication;
    bool is_default;
    int64_t duration_ns;
    int64_t shard_duration_ns;
    int64_t replication;
    /* Required for dropping: durably deletes all rows of a stream. */
    int (*drop_stream)(const char *state, const char *stream,
                       struct fault *fault);
};

/*
 * Applies a change durably, under a lock. Dropping deletes the rows of the
 * owned streams first. Returns 0, QRES_E_ARG with InfluxDB's message,
 * QRES_E_LIMIT, QRES_E_IO or QRES_E_MEMORY.
 */
int database_change_apply(const char *state,
                          const struct database_change *change,
                          struct fault *fault);

/* ---- streams ------------------------------------------------------------ */

/* Both are "" for a shared stream. */
struct stream_owner {
    char database[DATABASE_NAME_SIZE];
    char policy[DATABASE_NAME_SIZE];
};

/* After an error, QRES_E_DATA if the record is damaged, `owner` is empty. */
int stream_owner_read(const char *state, const char *stream,
                      struct stream_owner *owner, struct fault *fault);

/*
 * Appends the stored names of the streams that a query sees, shared ones
 * included. `policy` is "" for the default policy, or NULL for all policies.
 * An empty `measurement` selects all; stream_name_measurement() gives that of a
 * stream. One measurement may have several streams. Those whose rows were all
 * deleted are listed too.
 */
int database_list_streams(const struct database_catalog *catalog,
                          const char *database, const char *policy,
                          struct qres_cell measurement,
                          struct string_array *streams, struct fault *fault);

/*
 * Finds the owner of the rows of a write. If the database or policy is missing,
 * it creates them and reads `catalog` again. Returns as
 * database_change_apply().
 */
int database_begin_write(struct database_catalog *catalog, const char *database,
                         const char *policy, struct stream_owner *owner,
                         struct fault *fault);
/*
 * Chooses the stream for rows of `owner`, and reserves the plain name if that
 * is free and `may_reserve`. Call stream_owner_sync() before storing rows.
 * Returns 0, QRES_E_LIMIT for a name that is too long, or QRES_E_IO.
 */
int stream_owner_route(const char *state, const struct stream_owner *owner,
                       struct qres_cell measurement, bool may_reserve,
                       char stream[STREAM_NAME_SIZE], struct fault *fault);
/* Makes the reservation of a stream durable, if it has one. */
int stream_owner_sync(const char *state, const char *stream,
                      struct fault *fault);
/* Durably makes a stream with a plain name shared. */
int stream_owner_release(const char *state, const char *stream,
                         struct fault *fault);
/* All steps from database_begin_write() to stream_owner_sync(). */
int database_stream_for_write(const char *state, const char *database,
                              const char *policy, struct qres_cell measurement,
                              char stream[STREAM_NAME_SIZE],
                              struct fault *fault);

/* As stream_name_resolve(), but cpu@db@policy finds cpu if that owns it. */
bool database_resolve_stream(const char *state, const char *typed,
                             char stream[STREAM_NAME_SIZE]);

/* ---- durations ---------------------------------------------------------- */

/* 0 stands for no limit. */
static inline unsigned shorter_age_limit(unsigned a, unsigned b) {
    return a == 0 || (b != 0 && b < a) ? b : a;
}

/* Both are 0 if no policy has a limit. */
struct policy_days {
    unsigned shortest;
    unsigned longest;
};

/* The duration of the stream's policy in days, rounded up; 0: unlimited. */
unsigned database_stream_days(const struct database_catalog *catalog,
                              const char *stream);
struct policy_days database_policy_days(const struct database_catalog *catalog);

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
/*
 * Removes such a file on purpose, and returns as unlink(). The stream's other
 * files are unlisted until the next update, so that many removals share a sync.
 */
int day_manifest_unlink(const char *path);

/* ==== Deletion notice (deletion_notice.c) ================================= */

/*
 * The requests of a deletion to the recorders. Spec: spec/deletion.md 3.1 and
 * 5.
 */

#define DROP_NOTICE_DIRECTORY "%s/dropped"
#define PURGE_REQUEST_PATH    "%s/deletes/.purge"

/* Series that no longer exist. Zeroed is empty. */
struct drop_notice {
    char stream[STREAM_NAME_SIZE];
    struct name_table keys; /* empty: the whole stream */
    struct name_table fields;
};

int drop_notice_write(const struct drop_notice *notice, const char *state,
                      struct fault *fault);
/* QRES_E_DATA if it is damaged or missing. Free the notice in any case. */
int drop_notice_read(struct drop_notice *notice, const char *path,
                     struct fault *fault);
void drop_notice_free(struct drop_notice *notice);

/*
 * Under the deletion lock: requests that recorders close the day files of a
 * stream and buffer its rows. Returns a descriptor or an error.
 */
int deletion_pause_begin(const char *state, const char *stream,
                         struct fault *fault);
void deletion_pause_end(const char *state, int descriptor);
/* The stream of the current request, or "". */
void deletion_pause_find(const char *state, char stream[STREAM_NAME_SIZE]);
/* Whether a request applies to a stream, which may be a part of a table. */
bool deletion_pause_covers(const char *requested, const char *stream);

/* ==== Log gaps (log_gaps.c) =============================================== */

/*
 * Finds rows that have left the log and are in no segment. Spec: spec/damage.md
 * 3.
 */

/*
 * Appends a report for each stream with a gap. If it `settles` them, it also
 * records each report and moves the stream's sequence past the gap.
 */
int log_gaps_find(const char *state, bool settles, struct damage_list *found,
                  struct fault *fault);

/* ==== Pin list (pin_list.c) =============================================== */

/*
 * The charts that are pinned to the dashboard's overview. Spec:
 * spec/pin_list.md.
 */

#define PINS_PATH     "%s/dashboard/pins"
#define PIN_COUNT_MAX 24
#define PIN_VIEW_MAX  8192 /* bytes */
#define PIN_TITLE_MAX 400

struct pin {
    const char *view;
    const char *title; /* in a change, NULL removes the pin */
};

/* Zero it before any of these calls, and free it in any case. */
struct pin_list {
    ARRAY(struct pin) pins;
    struct qres_buffer text; /* that they point into */
};

/* Returns 0 or QRES_E_ARG. */
int pin_validate(struct pin pin, struct fault *fault);
/* Splits `text`, which a NUL byte follows. Returns QRES_E_DATA if invalid. */
int pin_list_parse(struct pin_list *list);
int pin_list_read(struct pin_list *list, const char *state,
                  struct fault *fault);
/*
 * Durably adds, renames or removes one pin, and leaves all pins in `list`,
 * which borrows the strings. Returns QRES_E_LIMIT if there is no room.
 */
int pin_list_change(struct pin_list *list, const char *state, struct pin pin,
                    struct fault *fault);
void pin_list_free(struct pin_list *list);

/* ==== Retention clock (retention_clock.c) ================================= */

/*
 * Decides which time counts towards the age of data. A wrong clock and a long
 * stop look the same, so neither counts. STATE/retention-clock lists the
 * periods that do: those in which a recorder ran, joined across stops of a
 * plausible length. All time before the first period counts too. Times are
 * seconds since 1970.
 */

#define CLOCK_PERIODS_MAX 64

struct clock_period {
    int64_t first_s;
    int64_t last_s;
};

struct retention_clock {
    struct clock_period periods[CLOCK_PERIODS_MAX + 1]; /* [count], sorted */
    size_t count;
    int64_t now_s;
    int64_t stop_max_s; /* the longest stop that counts */
    /* Readings of a clock that was behind; `last_s` is 0 if there are none. */
    struct clock_period misdated;
    bool is_partial; /* derived from an archive that could not all be listed */
};

/*
 * Reads the record. If it is missing or damaged, the periods are derived from
 * the dates of the stored files. `keep_days` is the shortest age limit, which
 * determines `stop_max_s`; with 0, the recorded value stays.
 */
void retention_clock_load(struct retention_clock *clock, const char *state,
                          unsigned keep_days, int64_t now_s);
/* Not synced: a lost or outdated record only delays retention. */
int retention_clock_save(const struct retention_clock *clock, const char *state,
                         struct fault *fault);

/* Notes that the clock ran through `period`, and makes its end `now_s`. */
void retention_clock_add(struct retention_clock *clock,
                         struct clock_period period);
void retention_clock_add_misdated(struct retention_clock *clock,
                                  struct clock_period period);
/* Lets all time up to `now_s` count, and forgets later readings. */
void retention_clock_trust(struct retention_clock *clock);

/* Whether `now_s` is implausibly far before earlier readings. */
bool retention_clock_is_behind(const struct retention_clock *clock);
/* The time that counts between `from_s` and `to_s`. */
int64_t retention_clock_count_s(const struct retention_clock *clock,
                                int64_t from_s, int64_t to_s);
/* The time that does not count in the life of data whose age is `age_s`. */
int64_t retention_clock_skipped_s(const struct retention_clock *clock,
                                  int64_t age_s);
/* Converts an age limit to calendar days before `now_s`. 0 stays 0. */
unsigned retention_clock_days(const struct retention_clock *clock,
                              unsigned keep_days);

/* ==== Rollup list (rollup_list.c) ========================================= */

/* The names of a stream's rollups. Spec: spec/rollups.md 1. */

#define ROLLUP_DIRECTORY "%s/rollups/%s"

/* Days are numbers such as 20261220. */
struct rollup_file {
    uint32_t first_day;
    uint32_t last_day;
    uint64_t first_sequence; /* of a daily file: a hash of its content */
    uint64_t end_sequence;   /* 0: the source is a daily file */
    uint32_t version;
    uint32_t retained_day; /* from which its retention counts; or 0 */
    uint64_t size;         /* bytes; 0: the source needs no rollup */
    bool has_source;       /* these two are set by rollup_list_match() */
    bool is_current;
};

struct rollup_list {
    char *directory;
    struct rollup_file *files; /* [count] */
    size_t count;
};

/* The name that the current rollup of a source has. */
struct rollup_file rollup_of_segment(const struct segment_list *list,
                                     size_t index);
/* `has_tail` is set if a recorder may have further rows for the file. */
struct rollup_file rollup_of_day(const char *path, bool *has_tail);
/* Whether a segment may replace values of another. */
bool rollup_is_successor(const struct segment *segment,
                         const struct segment *other);

/* A missing directory is empty. Free the list in any case. */
int rollup_list_read(struct rollup_list *list, const char *state,
                     const char *stream, struct fault *fault);
/* Records that a source exists, and returns its current rollup or NULL. */
struct rollup_file *rollup_list_match(struct rollup_list *list,
                                      const struct rollup_file *source);
void rollup_list_free(struct rollup_list *list);

/* Valid once all sources of its days have been matched. */
static inline bool rollup_is_retained(const struct rollup_file *file) {
    return file->retained_day != 0 && !file->has_source;
}

/*
 * Takes the lock for renaming rollups. Returns a descriptor to close, or -1 if
 * the stream has no rollups or, unless it `waits`, another process has the
 * lock.
 */
int rollup_lock(const char *directory, bool waits);
/* Allocated; NULL without memory. */
char *rollup_path(const char *directory, const struct rollup_file *file);
/* Verifies the checksums, without the memory that decoding requires. */
bool rollup_is_intact(const char *directory, const struct rollup_file *file);
/* The same for any .qres file. */
bool stored_file_is_intact(const char *path);
struct input;
bool stored_content_is_intact(const struct input *in);
/* Durably changes `retained_day`. */
int rollup_rename(const char *directory, struct rollup_file *file,
                  uint32_t retained_day, struct fault *fault);
void rollup_delete(const char *directory, const struct rollup_file *file);
/* The same, but it reports a failure. It does not sync the directory. */
int rollup_remove(const char *directory, const struct rollup_file *file,
                  struct fault *fault);
/* Durably deletes all versions for the sources that have been matched. */
int rollup_list_remove_matched(const struct rollup_list *list,
                               struct fault *fault);

/* ==== Stream catalog (stream_catalog.c) =================================== */

/*
 * The segments and day files of a stream, with their ages. A day file is named
 * for its rows' timestamps, which a wrong clock or a backlog may put far in the
 * past. The empty file STATE/arrivals/STREAM/1970-01-01_2026-12-20 records that
 * rows of the first day arrived on the second. Being only a name, it is written
 * atomically and survives compaction and copying, unlike a modification time.
 */

struct catalog_file {
    char *path;
    struct segment extent; /* a day file has no sequences */
};

static inline bool catalog_is_segment(const struct catalog_file *file) {
    return file->extent.end_sequence != 0;
}

struct stream_catalog {
    const char *state;
    const char *stream;
    ARRAY(struct catalog_file) files; /* the segments, then the day files */
    struct segment_list segments;
    struct rollup_list rollups; /* zeroed if the stream never has any */
};

/*
 * Lists what it can, and borrows both names. An error that concerns only the
 * rollups goes to `rollup_fault`. Free the catalog in any case.
 */
int stream_catalog_read(struct stream_catalog *catalog, const char *state,
                        const char *stream, struct fault *rollup_fault,
                        struct fault *fault);
/*
 * Sets the arrival days of late day files. Of the records before `kept_day`, it
 * removes those of deleted files and those that a later one replaces.
 */
int stream_catalog_read_arrivals(struct stream_catalog *catalog,
                                 uint32_t kept_day, struct fault *fault);
/* The name that the current rollup of a file has; see rollup_of_day(). */
struct rollup_file stream_catalog_rollup(const struct stream_catalog *catalog,
                                         size_t index, bool *has_tail);
void stream_catalog_free(struct stream_catalog *catalog);

/* ==== Retention (retention.c) ============================================= */

/*
 * Deletes the oldest files of all streams. The age of a file counts from its
 * day, or from the last arrival of a row if that is later ("Stream catalog").
 */

/* Rows that arrived within this time are never deleted, even after midnight. */
#define RETENTION_GRACE_S 3600

/*
 * Protects files that are still needed. They are deleted last, and only to meet
 * the limit of bytes or if they have expired and the disk is nearly full.
 */
struct retention_guard {
    /* `is_doomed`: it is about to be deleted even if it is needed. */
    bool (*is_needed)(void *context, const char *stream,
                      const struct catalog_file *file, bool is_doomed);
    /* The file of the last call was deleted although it is needed. */
    void (*on_deleted)(void *context);
    void (*on_end)(void *context); /* of each pass */
    void *context;
};

struct retention {
    const struct retention_clock *clock;
    unsigned days;  /* 0: no limit */
    uint64_t bytes; /* of all .qres files and their rollups; 0: no limit */
    /*
     * The rollup of a deleted file remains up to this age; 0: it does not. A
     * file waits for such a rollup, unless `bytes` is exceeded and maintenance
     * has had its turn.
     */
    unsigned rollup_days;
    /* Its policies limit both ages further for their streams; or NULL. */
    const struct database_catalog *databases;
    bool has_maintenance_run;
    struct retention_guard guard; /* zeroed: none */
};

struct retention_result {
    size_t deleted; /* files */
    uint64_t bytes; /* that remain */
    /* The first stream that was skipped as it cannot be listed; or "". */
    char unlisted[STREAM_NAME_SIZE];
    struct fault unlisted_fault;
};

/*
 * Deletes files, the oldest first, until both limits hold. Files of today and
 * files that a recorder has open remain. On an error, such as an arrival that
 * cannot be read or recorded, nothing is deleted. Rows from the misdated period
 * of the clock, which must not be behind, count as arriving now.
 */
int retention_apply(const char *state, const struct retention *limits,
                    struct retention_result *result, struct fault *fault);

/* ==== Stream losses (stream_catalog.c) ==================================== */

/*
 * The rows that a query of a stream cannot find any more. Spec: spec/damage.md
 * 5.
 */

/* Appends the missing segments of `list` and day files that overlap a range. */
int stream_losses_missing(const char *state, const char *stream,
                          const struct segment_list *list,
                          struct ns_range range, struct damage_list *found);
/* The same, and the losses that were not accepted. `series` may be NULL. */
int stream_losses_find(const char *state, const char *stream,
                       const struct series_snapshot *series,
                       struct ns_range range, struct damage_list *found);

/* ==== Row delivery (row_delivery.c) ======================================= */

/*
 * Stores rows from a process that is not a recorder. Spec: spec/continuous.md
 * 1. Only the holder of a stream's claim numbers its rows. So batches go to a
 * running recorder, and without one this process takes the claim and writes a
 * log of its own.
 */

#define INBOX_PREFIX    ".rows-"
#define INBOX_PATH      "%s/run/" INBOX_PREFIX "%ld"
#define INBOX_HEAD_SIZE 5 /* the kind of request, and the size of its body */
#define INBOX_BODY_MAX  (STREAM_NAME_SIZE + SHARED_LOG_PAYLOAD_MAX)

enum inbox_request {
    INBOX_NOTICE = 'n',
    INBOX_ROWS = 'r',
    INBOX_CHILD_ROWS = 'c' /* from a child process of that recorder */
};

enum inbox_reply {
    INBOX_DONE = 'y',
    INBOX_DECLINED = 'd', /* it accepts no measurements, or is stopping */
    INBOX_CLAIMED = 'c',  /* by another process */
    INBOX_REFUSED = 'r',  /* this and the next are followed by a reason */
    INBOX_FAILED = 'f'
};

/* The caller zeroes it and fills in the first two. */
struct row_delivery {
    const char *state;
    char stream[STREAM_NAME_SIZE];
    struct row_batch batch;
    struct shared_log_writer log; /* open while this process has the claim */
    struct series_claim claim;
};

/*
 * Adds a row, which must merge with a copy of itself: a batch is sent again if
 * its reply is lost. Returns 0, QRES_E_ARG if the stream accepts no such rows,
 * or the error of a file. Earlier batches stay stored after an error.
 */
int row_delivery_put(struct row_delivery *delivery,
                     const struct series_row *row, struct fault *fault);
/*
 * Makes all rows durable and visible, unless `fault` has an error already, and
 * frees the delivery. Returns the result in `fault`.
 */
int row_delivery_close(struct row_delivery *delivery, struct fault *fault);

/* Waits briefly until the running recorders have noticed a changed state. */
void row_delivery_notify(const char *state);

#endif
