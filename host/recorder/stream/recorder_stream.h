/*
 * recorder_stream.h: makes rows durable, and maintains their files.
 *
 * Module: recorder/stream. Each stream buffers its rows, and one group commit
 * syncs those of all streams.
 */
#ifndef QRES_HOST_RECORDER_STREAM_H
#define QRES_HOST_RECORDER_STREAM_H

#include <sys/stat.h>
#include <uv.h>

#include "base_collections.h"
#include "damage_report.h"
#include "databases.h"
#include "file_wal.h"
#include "log_checkpoint.h"
#include "qres-files.h"
#include "recent_series.h"
#include "size_limit.h"
#include "row_time.h"
#include "series_store.h"
#include "store_row.h"
#include "stream_monitor.h"

struct journal_contents;
struct row_batch;

/* ==== Stream (stream.c) =================================================== */

/*
 * Buffers the rows of one stream and makes them durable. All functions run on
 * the thread of the event loop. A group commit hands the buffered rows to a
 * worker thread, because a disk can be slow. A stream does not know where its
 * rows come from.
 */

/* A stream has one archive for each of these. */
enum stream_content {
    STREAM_ROWS,
    STREAM_TEXT,  /* lines that fit no table */
    STREAM_HOURS, /* hourly summaries of the columns */
    STREAM_CONTENT_COUNT,
    STREAM_JOURNAL = STREAM_CONTENT_COUNT /* frames; it has no archive */
};

#define STREAM_INPUT_COUNT 2 /* rows and text, which come from a source */
/* Of a line of stream_put_text(), before escaping multiplies it by up to 4. */
#define STREAM_TEXT_SIZE_MAX 8192

/* The name of an archive: "oven", "oven.text" or "oven.hours". */
void stream_archive_name(const char *stream, enum stream_content content,
                         char out[STREAM_NAME_SIZE]);

/* One row in the form of the write-ahead log: CSV without a line ending. */
struct stream_row {
    struct qres_cell header;
    struct qres_cell cells; /* the first is the timestamp */
    int64_t time_s;         /* since 1970; selects the day file */
    bool has_own_time;      /* otherwise `time_s` is the time of arrival */
    bool quotes_strings;    /* a quoted cell is never a number or null */
};

/* Rows of several days may alternate, so that many day files can be open. */
#define STREAM_DAY_COUNT_MAX  8
#define STREAM_FILE_COUNT_MAX (STREAM_DAY_COUNT_MAX + 1)
#define STREAM_SERIES_FILE    "series"  /* stands for all series rows */
#define STREAM_JOURNAL_FILE   "uplinks" /* stands for the journal's messages */

/* A day file of a stream, or its series. */
struct stream_file {
    const char *name;
    uint64_t row_count;
};

/*
 * Lets a source that can replay its input store its position in step with the
 * archive. Errors are QRES_E_* codes; the stream then retries the flush.
 */
struct stream_checkpoint {
    /* Loop: every row that was put so far is about to be written. */
    void (*prepare)(void *context);
    /* Worker: the next rows go to this file. It may call stream_sync(). */
    int (*before_append)(void *context, enum stream_content content,
                         const struct stream_file *file, struct fault *fault);
    /* Worker: so many rows of the source are durable. */
    void (*after_append)(void *context, enum stream_content content,
                         uint64_t row_count);
    /* Worker: all rows up to the last `prepare` are durable. */
    int (*commit)(void *context, struct fault *fault);
    /* Loop: the stream is being closed and every row is durable. */
    void (*finish)(void *context);
};

struct group_commit;
struct membership;
struct uplink_journal;

/* The caller fills in the first eleven; a source may set the others. */
struct stream_config {
    const char *name;
    const char *state; /* directory */
    struct hook *hook;
    struct group_commit *group;   /* shared by all streams */
    struct series_budget *budget; /* shared by all streams; NULL: no limit */
    struct learner_set *learners; /* or NULL */
    struct detector_saver *detectors;
    uint32_t sensitivity;      /* of those; see stream_monitor.c */
    int64_t late_after_s;      /* likewise */
    struct membership **swarm; /* shares the readings; either may be NULL */
    bool is_test;              /* print the first row and store nothing */
    bool is_ordered; /* write rows in order of arrival, also across days */
    bool is_lossy;   /* input cannot wait, so buffer more before dropping it */
    bool has_owner;  /* its rows belong to a database (databases.h) */
    bool is_predictive; /* the source reports silence and storms itself */
    const struct stream_checkpoint *checkpoint; /* or NULL */
    void *checkpoint_context;
    /* With one, the checkpoint counts its messages as rows, and no others. */
    struct uplink_journal *journal;
    void (*on_flushed)(void *context); /* there is room again; or NULL */
    void *context;
};

/* What the status and the metrics report. */
struct stream_stats {
    size_t columns; /* of the input; 0: unknown */
    uint64_t read[STREAM_INPUT_COUNT];
    uint64_t durable[STREAM_INPUT_COUNT]; /* with all rows before them */
    uint64_t journal_size; /* bytes of records that were put in this run */
    uint64_t durable_journal_size;
    struct archive_gain gain; /* of rows that were compressed in this run */
    uint64_t gain_rows;
    uint64_t dropped;       /* messages that the source had to drop */
    uint64_t rejected;      /* rows that were malformed or exceeded a limit */
    uint64_t time_outliers; /* rows with an implausible timestamp */
    int64_t last_input_s;   /* 0: never */
    bool is_silent;
    uint32_t silent_devices; /* these two only if the stream is predictive */
    uint32_t storm_devices;
};

struct stream_mark {
    uint64_t read[STREAM_INPUT_COUNT];
    uint64_t journal_size;
};

struct row_buffer;
struct stream_archive;

/* The worker owns this while the stream, or its table, is busy. */
struct stream_writer {
    struct stream_archive *archives; /* a table has those of its parts */
    struct series_claim claim;
    bool has_claim;
    struct numbered_scope scope;
    uint64_t epoch; /* of the commit batch, when the scope began */
    const struct fault *unstored; /* why it may not use the log; or NULL */
    struct row_buffer *queue;     /* oldest first */
    struct row_buffer *staged;    /* in the log, but not committed yet */
    struct row_buffer *spent;
    uint64_t appended[STREAM_INPUT_COUNT]; /* earlier rows may be missing */
    uint64_t appended_journal_size;
    struct fault fault; /* of the last flush */
    bool is_locked_out; /* it failed because a day file was locked */
    bool is_stalled;    /* the queue waits for room in the log, or for a lock */
    bool is_behind;     /* has_backlog when the commit started */
    bool must_close;    /* its day files, at the end of this commit */
};

/* The place of a stream that is not a part in its group commit. */
struct stream_turn {
    struct stream *next;          /* of all that ever had rows */
    struct stream *next_in_batch; /* of the running commit */
    bool is_listed;
    bool is_urgent;  /* it does not wait for the sync interval */
    bool must_pause; /* see stream_pause() */
    bool is_paused;
    bool needs_compression;
    bool has_failed_compression;
    uint64_t lock_retry_ms; /* 0 unless it waits for the lock of a day file */
    uint64_t lock_since_ms;
    struct stream_mark acknowledged; /* before its sync */
};

/* Zeroed, and after stream_init(), it is ready for rows. It must not move. */
struct stream {
    struct stream_config config;
    struct stream_stats stats;
    struct stream_writer writer;
    struct stream_turn turn;
    struct stream_monitor monitor;
    struct series_index series;  /* that it received in this run */
    struct recent_series recent; /* that max-series must not refuse */
    struct row_numbering numbering;

    struct row_buffer *pending;      /* oldest first */
    struct row_buffer *pending_last; /* of that list, if it is not empty */
    struct row_buffer *spare;
    size_t pending_size; /* bytes */
    size_t writing_size;
    bool is_busy;
    bool is_failing;
    struct fault failure; /* if `is_failing` */

    /* The source keeps these up to date. */
    size_t upstream_size; /* bytes of rows that it still holds back */
    bool is_history;      /* rows are from the past and raise no events */
    bool has_backlog;     /* more input is ready than the buffer holds */
    bool is_recovering;   /* it retries after stream_fail(), not the stream */
    uint64_t approximate_fields; /* of the next series row, a bit for each */

    /* A table's worker also writes for its parts; see stream_add_part(). */
    struct stream *table;     /* of a part; otherwise NULL */
    struct stream *next_part; /* the first of a table, the next of a part */
    size_t part_count;        /* of a table */
    size_t part_number;
    bool is_in_row; /* the part contributes to the table's next row */

    struct time_outliers times;
    struct cadence cadence;
    int64_t grace_end_s; /* of a restored cadence */
    int64_t reject_logged_s;
    bool has_logged_columns;
    bool has_logged_text;
    int64_t series_limit_s; /* when a stored row first exceeded it; or 0 */
};

void stream_init(struct stream *stream, const struct stream_config *config);

/* ---- input -------------------------------------------------------------- */

/*
 * Buffers a row and, if it is STREAM_ROWS, monitors it. Returns 0 or
 * QRES_E_MEMORY.
 */
int stream_put_row(struct stream *stream, enum stream_content content,
                   const struct stream_row *row);

/*
 * Buffers a row with tags and typed fields, and passes it to the monitor. It
 * counts as one of STREAM_ROWS. Returns 0, QRES_E_MEMORY, or QRES_E_LIMIT if it
 * would exceed max-series, is not from a followed file or a journal, and fails
 * stream_admit_recent().
 */
int stream_put_series(struct stream *stream, const struct series_row *row,
                      struct fault *fault);
/* The same, and faster. `now_s` is the time of arrival. */
int stream_put_memoized(struct stream *stream, const struct series_row *row,
                        struct row_memo *memo, int64_t now_s,
                        struct fault *fault);
/*
 * The same for rows that become durable atomically, with a note. Rows beyond
 * max-series are stored too. Returns 0, or without buffering any row
 * QRES_E_MEMORY, or QRES_E_SPACE if they exceed a record.
 */
int stream_put_batch(struct stream *stream, const struct row_batch *batch,
                     struct qres_cell note);
/* The same for rows of a backup, which rules and detectors have seen before. */
int stream_put_restored(struct stream *stream, const struct row_batch *batch);
/* Stores a row that is no sign of life, and that no rule or check sees. */
int stream_put_imported(struct stream *stream, const struct series_row *row,
                        struct row_memo *memo);
/* Whether a row continues recent ones, so that max-series does not apply. */
bool stream_admit_recent(struct stream *stream, const struct series_row *row);
/* Keeps any bytes in STREAM.text, each line after `label` unless it is NULL. */
int stream_put_text(struct stream *stream, const char *label,
                    struct qres_cell text);
/* Counts a row that was refused, and logs the reason at most once a minute. */
void stream_reject(struct stream *stream, const char *reason);

/*
 * Buffers a record for config.journal. Returns 0 or QRES_E_MEMORY. A commit
 * adds its size to stats.durable_journal_size.
 */
int stream_put_journal(struct stream *stream, struct qres_cell record,
                       bool is_message);
/* The same for a new journal, which waits until all rows so far are durable. */
int stream_replace_journal(struct stream *stream, struct qres_cell records);

/* Whether the source must pause, or drop its input. */
bool stream_is_full(const struct stream *stream);
/* Input arrived, even if it is not a row yet. */
void stream_note_input(struct stream *stream);
/* The timestamp of a row, also of one that is stored in another stream. */
void stream_note_time(struct stream *stream, int64_t time_s);
/* No more rows follow: the monitor puts what it holds back. */
void stream_end(struct stream *stream);

/* ---- once a second ------------------------------------------------------ */

/* Logs the number of columns, or that the input is only text, once each. */
void stream_log_format(struct stream *stream);
/* Ticks the monitor, and finds out whether the stream is due. */
void stream_check_silence(struct stream *stream);
/* Its `silent` alert is active. */
void stream_set_silent(struct stream *stream);
/* Closes the files of past days, unless the worker is busy. */
void stream_release_files(struct stream *stream);

/* ---- durability --------------------------------------------------------- */

/*
 * Syncs the buffered rows without waiting for the sync interval. All calls of
 * one iteration of the loop, or during a running sync, share one commit.
 */
void stream_flush(struct stream *stream);
/* Once a second: the same if the interval has passed or a write has failed. */
void stream_flush_if_due(struct stream *stream);
/*
 * For a deletion: commits the rows, closes the day files, and then only buffers
 * rows until a call with `false`. Parts pause with their table.
 */
void stream_pause(struct stream *stream, bool must_pause);
/* Worker: makes the rows that were appended so far durable. */
int stream_sync(const struct stream *stream, struct fault *fault);
/* Worker: lists the open files of the stream. Returns their number. */
size_t stream_open_files(const struct stream *stream,
                         enum stream_content content,
                         struct stream_file files[STREAM_FILE_COUNT_MAX]);
/* Reports that rows cannot be written, until a flush succeeds. */
void stream_fail(struct stream *stream, const struct fault *fault);
/* Marks all input so far, and tells whether that has become durable. */
struct stream_mark stream_mark_input(const struct stream *stream);
bool stream_has_synced(const struct stream *stream, struct stream_mark mark);
/*
 * Whether all input so far may be acknowledged before its sync, which requires
 * that writing is known to work. If so, the stream notes that it has been.
 */
bool stream_acknowledge_early(struct stream *stream);
/* Whether no row is buffered and the worker is idle. */
bool stream_is_flushed(const struct stream *stream);
/* The same, and the last flush succeeded. Also valid after stream_close(). */
bool stream_is_durable(const struct stream *stream);
/*
 * Frees the stream. The worker must be idle. With `has_time`, it
 * first compresses the days that a backlog left in write-ahead logs.
 */
void stream_close(struct stream *stream, bool has_time);

/* ---- tables of parts ---------------------------------------------------- */

/* Makes `part` the first part of `table`. Call it before the first row. */
void stream_add_part(struct stream *table, struct stream *part);
/* The stream that stores the rows: the table of a part, otherwise itself. */
const struct stream *stream_owner(const struct stream *stream);

/* ---- earlier runs ------------------------------------------------------- */

/*
 * As cadence_restore(). `saved_s` is the last time at which an earlier run was
 * waiting for input, or 0 if that is unknown.
 */
void stream_restore_cadence(struct stream *stream,
                            const struct cadence *earlier, int64_t saved_s,
                            int64_t start_s);
/* Forgets that cadence, and ends its alert without an event. */
void stream_withdraw_cadence(struct stream *stream);
/* The start of the latest recorded day up to today; false if there is none. */
bool stream_last_day(const struct stream *stream, int64_t *time_s);
/* Reads the latest files, oldest first; false if the last one fails. */
bool stream_last_columns(const struct stream *stream, size_t file_count,
                         struct archive_columns *columns);

/* ==== Group commit (group_commit.c) ======================================= */

/*
 * Syncs the rows of all streams of a recorder together. Three kinds of work run
 * on worker threads, each at most once at a time: a commit of the write-ahead
 * log, its checkpoint, and the compression of one stream's day files.
 */

/* The worker of the commit owns this while it runs. */
struct commit_batch {
    struct stream *streams; /* linked by turn.next_in_batch */
    struct shared_log_writer log;
    struct claim_pool claims;
    struct name_table claimed; /* the streams that may have rows in `log` */
    uint64_t number;
    uint64_t loss_number; /* of the last batch that found its log lost */
    uint64_t now_ms;
    struct fault failure; /* of the log; it is not retried in this batch */
    uint64_t row_count;   /* of series, since the last checkpoint began */
    uint64_t key_count;
    uint64_t epoch; /* changes when keys must be defined again */
    struct checkpoint_report report; /* of the last checkpoint */
    bool needs_room;
    bool must_release; /* the records before `release` */
    struct shared_log_mark release;
};

struct log_checkpoint {
    uv_work_t work;
    bool is_running;
    bool is_storing;
    bool is_pinned; /* only a few failing streams keep the log from reuse */
    bool seals;     /* commits wait for it, so that the log can be set aside */
    struct checkpoint_report report; /* the worker's */
    struct shared_log_mark mark;
    uint32_t salt;        /* of the log that the mark belongs to */
    uint64_t loss_number; /* of the batch, when it started */
    uint64_t ended_ms;
};

/* The caller zeroes it and fills in the first three. */
struct group_commit {
    const char *state;
    struct hook *hook;
    uint64_t interval_ms;

    struct stream *streams; /* linked by turn.next */
    uv_timer_t timer;
    uint64_t due_ms;     /* of the oldest row that waits; 0: none does */
    uint64_t started_ms; /* of the last commit */
    size_t pending_size; /* bytes since then */
    bool is_stopped;

    uv_work_t commit_work;
    struct commit_batch batch;
    bool is_committing;
    bool syncs_rules; /* the running commit does */
    /* Of their notifications, or empty. A reload frees the original. */
    char queue_path[STATE_PATH_SIZE];
    bool is_queue_unsynced;

    uv_work_t compression; /* its data is the stream, or NULL */

    struct log_checkpoint checkpoint;
    bool has_checkpoint_ended; /* since the last commit started */
    bool is_crowded;    /* bulk input must wait for the running checkpoint */
    bool is_recovering; /* it has logs of a crash, which are durable by now */

    bool acknowledges_early; /* set once readers can request a sync */
    bool is_failing;         /* some stream was, after the last commit */
    unsigned waiting_count;  /* of readers that await acknowledged rows */
};

/* Starts to recover the logs of crashes. Its own log is created on demand. */
void group_commit_open(struct group_commit *group);
/* Once a second: starts a checkpoint if one is due. */
void group_commit_tick(struct group_commit *group);
/*
 * Returns 0 if the rows that were acknowledged early are durable, QRES_E_STATE
 * while some are waiting, or else QRES_E_IO. With `flushes`, starts their sync.
 */
int group_commit_check_acknowledged(struct group_commit *group, bool flushes,
                                    struct fault *fault);
/* Starts no more work, so that the event loop can end. */
void group_commit_stop(struct group_commit *group);
/* After all streams are closed: checkpoints and removes the log. */
void group_commit_close(struct group_commit *group);

/* ==== Uplink journal (uplink_journal.c) =================================== */

/*
 * The file in which a stream keeps its frames. Spec: spec/uplink_journal.md 1,
 * 4 and 5. It is opened on the event loop and then belongs to the worker of its
 * stream.
 */

struct uplink_journal {
    char *directory;
    int lock;
    /* The synced content, from which a deleted file is written again. */
    struct qres_buffer image;
    bool must_rewrite;
    uint64_t message_count; /* that are synced */
};

/*
 * Locks and reads the journal of a stream. Returns 0, QRES_E_IO,
 * QRES_E_VERSION or QRES_E_MEMORY. Close it and free `found` in either case.
 */
int uplink_journal_open(struct uplink_journal *journal, const char *state,
                        const char *stream, struct journal_contents *found,
                        struct fault *fault);
/*
 * Keeps a damaged journal under another name, logs that, and continues with
 * its first `kept_size` bytes. Returns 0, QRES_E_IO or QRES_E_MEMORY.
 */
int uplink_journal_set_aside(struct uplink_journal *journal, const char *stream,
                             size_t kept_size, struct fault *fault);
/* Both sync. After an error, the same call may be repeated. */
int uplink_journal_append(struct uplink_journal *journal,
                          struct qres_cell records, uint64_t message_count,
                          struct fault *fault);
int uplink_journal_replace(struct uplink_journal *journal,
                           struct qres_cell records, struct fault *fault);
void uplink_journal_close(struct uplink_journal *journal);

/* ==== Damage watch (damage_watch.c) ======================================= */

/* Follows the reports of damaged and missing data. Spec: spec/damage.md 4. */

/* Zeroed is empty. Free `reports` after use. */
struct damage_watch {
    struct damage_list reports;
    struct stat facts; /* of their file */
    int64_t summarised_s;
    unsigned logged_count; /* since then */
};

/* Reads the reports if they have changed, and logs the new ones. */
void damage_watch_update(struct damage_watch *watch, const char *state);
size_t damage_watch_count(const struct damage_watch *watch,
                          enum damage_kind kind);

/* ==== Hourly maintenance (tending.c) ====================================== */

/*
 * What is done once an hour: old days coded anew, columns watched. Another
 * process of this program does it, with the option --tend and little priority,
 * so that the recorder neither waits nor grows.
 */

struct tending {
    struct hook *hook;
    char **words;        /* of the command line, ended by NULL */
    struct child *child; /* NULL: it is not running */
    char *lasting;       /* "suspect oven: temp_c reads ...", a line each */
    uint64_t next_ms;    /* time of the loop */
    struct policy_days policies; /* when retention last ran */
    struct retention_guard guard;
    struct size_limit size_limit;
    unsigned trim_ticks;
    bool awaits_recovery; /* of the logs of a crash */
    /* Readings of the wall clock that are not yet in its record. */
    struct clock_period readings;
    uint64_t clock_ms; /* monotonic time of the last reading */
    int64_t warned_s;  /* the clock at the last warning about it; or 0 */
    int64_t warned_skipped_s;
    bool has_warned_unsaved;
    bool has_warned_unlisted;
    bool has_run; /* the other process has ended, or failed to start */
    bool has_new_rollups;
    bool awaits_rollups; /* retention depends on the other process */
};

/* Says if settings keep columns from ever being told apart. */
void tending_warn(const struct settings *settings);
/* Starts it where an hour is over; `hook` and `words` are filled in. */
void tending_tick(struct tending *tending);
/* Ends it: the loop waits for that. */
void tending_stop(struct tending *tending);
void tending_free(struct tending *tending);

/* What the other process does. */
int tend(const struct settings *settings, const char *state);

/* For --trust-clock: lets the time up to now count towards the age of data. */
int tending_trust_clock(const char *state);

/* Once a second: applies keep-days and keep-size when that is due. */
void tending_trim(struct tending *tending, const struct settings *settings,
                  const char *state);

#endif
