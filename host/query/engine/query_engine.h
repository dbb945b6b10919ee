/*
 * query_engine.h: reads, aggregates and deletes the rows of a stream.
 *
 * Module: query/engine. Rows come from day files, segments and the write-ahead
 * log, and pass through a chain of stages.
 */
#ifndef QRES_HOST_QUERY_ENGINE_H
#define QRES_HOST_QUERY_ENGINE_H

#include "base_collections.h"
#include "base_io.h"
#include "file_container.h"
#include "file_read.h"
#include "protocol_ingest.h"
#include "qres-files.h"
#include "store_archive.h"
#include "store_row.h"
#include "store_series.h"
#include "table_batch.h"
#include "text_codec.h"
#include "text_csv.h"
#include "text_time.h"

/* ==== Query clock (query_clock.c) ========================================= */

/*
 * Parses the timestamps of table rows, each on its own. Formats and zones may
 * change from row to row.
 */

#define QUERY_DAY_S INT64_C(86400)

/* Nanoseconds since 1970, strictly between INT64_MIN and INT64_MAX. */
struct query_instant {
    int64_t utc_ns;
    int64_t clock_ns; /* as the row shows it, whatever its zone */
};

struct query_clock {
    const struct time_zone *zone; /* of timestamps without one; NULL: UTC */
    int64_t day_s; /* of the file; it decides between 03/04 and 04/03 */
    struct query_instant previous;
    char format[QRES_MOMENT_FORMAT_SIZE]; /* that was used last, or "" */
    /* The last ISO 8601 timestamp: the next one rarely differs in the hour. */
    uint8_t text[QRES_MOMENT_TEXT_SIZE];
    size_t text_size;
    size_t zone_at;
    struct qres_moment hour;
};

void query_clock_start(struct query_clock *clock, const struct time_zone *zone,
                       int64_t day_s);

/* ==== Query time (query_time.c) =========================================== */

/* The time range of a query. */

struct query_bound {
    int64_t time_ns;
    /* Otherwise it is compared with the time that a row shows. */
    bool has_zone;
};

/* from <= time < to; INT64_MIN and INT64_MAX are open ends. */
struct query_range {
    struct query_bound from;
    struct query_bound to;
};

/* The zone of a stream's timestamps that lack one; NULL if it is not set. */
int query_time_zone(struct time_zone **zone, const char *state,
                    const char *stream, struct fault *fault);
/* The seconds of "5m" or "90 s"; 0 if the text is not a duration. */
int64_t query_time_duration(const char *text);
/* The first second of the day of a path that archive_list() returned. */
int64_t query_time_day(const char *path);

/* ==== Archive query (archive_query.c) ===================================== */

/*
 * Reads the rows of a stream as one table in time order. `qres query` and the
 * HTTP API both use it. It merges the day files and the series of a stream, and
 * of the measurements that its source fed, with the rows in the write-ahead
 * log. Memory does not grow with the number of rows: those that must be sorted
 * may go to a temporary file.
 */

#define QUERY_WHERE_MAX 16

/* Its strings must outlive the query. */
struct query_request {
    const char *state;  /* directory */
    const char *stream; /* see stream_name_resolve() */
    const char *from;   /* from <= time < to; NULL: open */
    const char *to;
    int64_t last_s;      /* instead of `from`; see query_time_since(); or 0 */
    const char *columns; /* "temp,3"; NULL: all */
    const char *const *where; /* [where_count] TAG=VALUE, all must match */
    size_t where_count;
    enum qres_form form;   /* QRES_CSV, QRES_JSONL or QRES_NPY */
    bool escapes_formulas; /* in CSV; see query_writer.c */
    const char *prefix;    /* of the parameters in messages: "--" or "" */
    /* Receives the output. Anything but 0 ends the query. */
    int (*write)(void *context, const void *bytes, size_t size);
    /* A file cannot be read. Returns whether to read the others. */
    bool (*on_damage)(void *context, const struct qres_error *error);
    void *context;
    /* Opening appends the missing files and losses in the range; or NULL. */
    struct damage_list *losses;
};

struct query_counts {
    uint64_t rows; /* that were written */
    /*
     * A row without a readable timestamp has the time of the row before it in
     * its file. The range left out so many of them.
     */
    uint64_t timeless_rows;
};

struct archive_query;

/*
 * Finds the rows and the columns. Returns 0, QRES_E_FOUND if there is no such
 * stream, QRES_E_ARG with the name of the invalid `parameter`, such as "from",
 * or another error. Close the query in any case.
 */
int archive_query_open(struct archive_query **query,
                       const struct query_request *request,
                       const char **parameter, struct fault *fault);
/*
 * Writes the table, once. Rows of equal time are in the order of their day
 * files, followed by series rows in the order of arrival.
 *
 * Returns 0, an error in `fault`, which may be that of `write`, or else the
 * first error that `on_damage` received.
 */
int archive_query_run(struct archive_query *query, struct query_counts *counts,
                      struct fault *fault);
/* The timestamp of the stream's latest row; false if it has none. */
bool archive_query_latest(const struct archive_query *query, char *out,
                          size_t size);
/* Accepts NULL. */
void archive_query_close(struct archive_query *query);

/* ==== Query cell (query_cell.c) =========================================== */

/* One cell of a query's result, from a day file or a series. */

/* How a column of one day file is written. */
struct stored_format {
    struct qres_meaning meaning;
    bool quotes_strings; /* see struct qres_dialect */
};

/* Both format as in CSV and return the size. `value` is no null or string. */
size_t query_print_value(const struct series_value *value, char *out);
size_t query_print_time(int64_t time_ns, unsigned digits, char *out);

/* ==== Day reader (day_reader.c) =========================================== */

/*
 * Reads a day file together with its tail and its logged rows. The timestamp of
 * a row is its first cell, where the recorder puts it. Rows are identified by
 * number, which appends and compaction preserve. Unlike a scan_cursor, the
 * reader keeps malformed rows and quotes, and accepts a different time format
 * in each row.
 */

struct day_column {
    struct qres_cell heading; /* its cell of the header row */
    struct qres_buffer name;  /* without quotes and surrounding spaces */
    struct stored_format format;
    uint32_t column; /* see query_columns_add_day() */
};

/* The caller zeroes it and sets `path` and `zone`. Readers open it. */
struct day_file {
    const char *path;
    const struct time_zone *zone; /* NULL: UTC */
    struct input in;
    bool is_open;
    struct fault damage; /* the latest error; a deleted file has none */

    /* Set by day_file_describe(). */
    struct qres_buffer header; /* a row of CSV */
    ARRAY(struct day_column) columns;
};

/* False if it is deleted or damaged. Formats are inferred `with_types`. */
bool day_file_describe(struct day_file *file, bool with_types);
/* Returns the result of the damage, and reports it with the file's name. */
int day_file_report(const struct day_file *file, struct fault *fault);
/* Keeps the description. The next reader opens the file again. */
void day_file_close(struct day_file *file);
void day_file_free(struct day_file *file);

/* Zeroed selects the text of all rows. It borrows what it points to. */
struct day_selection {
    struct u32_array columns; /* ascending from 0; empty: all */
    bool is_time_only;        /* instead of `columns` */
    /*
     * Stored numbers are not printed, so `line` is incomplete. Columns other
     * than the time must have been described with types.
     */
    bool is_typed;
    bool skips_damage; /* of a row group, which becomes that of the file */
    uint64_t first_row;
    uint64_t end_row;                /* 0: all */
    const struct query_range *range; /* allows row groups to be skipped */
};

/* A selected column in the current row group. */
struct day_cells {
    bool is_numeric;         /* see day_reader_is_numeric() */
    ARRAY(int64_t) reals;    /* the bits of a double for each row */
    ARRAY(uint8_t) marks;    /* 0: null */
    struct qres_buffer room; /* for a string of the current row */
};

/* The times of a row group, and where it ends. */
struct day_bounds {
    struct query_instant first; /* the lowest values of both clocks */
    struct query_instant last;
    uint64_t timeless_rows;
    uint64_t end_row;
};

/* It must not move while it is open. */
struct day_reader {
    /* The current row, whose time is clock.previous. */
    struct query_clock clock;
    bool has_time;         /* otherwise the time is that of the row before */
    struct qres_cell line; /* the selected cells as CSV, without an ending */
    uint32_t next;         /* rows of the group up to and including it */

    ARRAY(struct day_cells) cells; /* one for each selected column */
    uint32_t numeric_rows;         /* of the numeric ones; 0: there are none */
    struct fault fault;            /* ends the reading */

    struct day_file *file;
    bool is_typed;
    bool skips_damage;
    const struct query_range *range;
    struct input in;
    struct print_job job;
    uint32_t time_column; /* 0, for job.chosen */
    struct qres_counts counts;
    struct printer printer;
    struct text_export export;
    struct group_index time_index; /* with the ranges of the timestamps */
    struct output text;            /* of the current row group */
    size_t at;                     /* of its next line */
    struct qres_buffer converted;  /* a line that had another delimiter */
    /* Numeric timestamps are ends[0] + (tick - low_tick) * tick_ns. */
    struct qres_moment ends[2];
    const int64_t *ticks;
    int64_t low_tick;
    int64_t tick_ns;
};

/* A reader that could not be opened has no rows. Close it in any case. */
bool day_reader_open(struct day_reader *reader, struct day_file *file,
                     struct day_selection selection);
/* The rows of the file, if all are selected. */
uint64_t day_reader_count(const struct day_reader *reader);
/* Moves to the next row of the file. */
bool day_reader_next(struct day_reader *reader);
/*
 * A cell of any `row` of the current group, as in query_cell_value(). Call it
 * for each selected column from `index` 1 on; it consumes the row's `line`.
 */
int day_reader_value(struct day_reader *reader, uint32_t row, uint32_t index,
                     struct qres_cell *line, struct series_value *value);
/* Its error becomes the damage of the file. It may be zeroed or closed. */
void day_reader_close(struct day_reader *reader);

/* ==== Day delete (day_delete.c) =========================================== */

/* Deletes rows from the day files of a stream. Spec: spec/deletion.md 3. */

/* Must succeed before a damaged file is replaced. */
typedef int day_salvage_notice(void *context, uint64_t kept_count, bool is_loss,
                               struct fault *fault);
/*
 * Under the deletion lock: removes the unreadable rows of a day file, or the
 * file if it has no others. The rows of its tail stay.
 */
int day_salvage(const char *state, const char *stream, const char *path,
                day_salvage_notice *notice, void *context, struct fault *fault);

/* ==== Row sink (row_sink.c) =============================================== */

/*
 * The interface between the stages of a query. A stage pushes rows to the next
 * one. All stages report errors to the fault of the query.
 */

struct hour_rollup;

/* The first member of a stage. Arguments are valid only during a call. */
struct row_sink {
    /* Announces the key of the next rows, which follow only if it is wanted. */
    int (*select_key)(struct row_sink *sink, struct qres_cell key,
                      bool *is_wanted);
    /* `values` has each requested field, and nulls for missing ones. */
    int (*put_row)(struct row_sink *sink, int64_t time_ns,
                   const struct series_value *values);
    /* The same for a run without strings, in any order; or NULL. */
    int (*put_run)(struct row_sink *sink, const struct series_run *run);
    /* The same for some of the rows of an hour, if rollups were requested. */
    int (*put_hour)(struct row_sink *sink, int64_t hour_ns,
                    const struct hour_rollup *rollups);
    /*
     * The times that still matter for the key in an ordered read; or NULL. It
     * is called only when all rows up to some time have been passed.
     */
    struct ns_range (*find_needed)(struct row_sink *sink);
    /* Set by the stage if later rows of an ordered read would not matter. */
    bool is_complete;
} __attribute__((aligned(8))); /* as its stage is, also on 32-bit Arm */

enum read_order {
    ROWS_UNORDERED,
    ROWS_ASCENDING,
    ROWS_DESCENDING,
    ROWS_OLDEST_FIRST, /* periods in order, and their rows in any order */
    ROWS_NEWEST_FIRST
};

/* What all stages of a query share. */
struct query_control {
    struct fault fault;
    struct fault damage;        /* the first reason why a read was incomplete */
    damage_callback *on_damage; /* NULL: an unreadable part is an error */
    void *context;
    unsigned timeout_s; /* 0: no limit */
    uint64_t spill_max; /* bytes of rows that a sorter holds; 0: no limit */
    int64_t start_ms;
    unsigned step_count;
};

void query_control_start(struct query_control *control, unsigned timeout_s);
/* Returns 0, or QRES_E_LIMIT once the time is up. */
int query_control_check(struct query_control *control);
/* The same for loops with small steps; it rarely reads the clock. */
static inline int query_control_step(struct query_control *control) {
    return ++control->step_count % 1024 != 0 ? QRES_OK
                                             : query_control_check(control);
}

/* Which rows go to which stage. */
struct row_request {
    struct row_sink *sink;
    struct query_control *control;
    const struct name_table *fields; /* numbers the values of a row */
    /* Tags that every wanted key has; they allow row groups to be skipped. */
    const struct series_tag *tags;
    size_t tag_count;
    unsigned rollup_parts; /* bits 1 << enum rollup_part; 0: rows only */
    uint64_t key_limit; /* the rows per key that a sorted read needs; 0: all */
    struct fault *damage; /* why unreadable series were skipped; or NULL */
};

/* ==== Value math (value_math.c) =========================================== */

/* Comparisons and sums of field values. Spec: spec/rollups.md 3. */

/* Orders null, then numbers of any type, then Booleans, then strings. */
int value_compare(const struct series_value *a, const struct series_value *b);

/* Bytes that the values take with their strings. */
size_t values_size(const struct series_value *values, size_t count);
/* Copies them to so many bytes. */
void values_copy(const struct series_value *values, size_t count,
                 struct series_value *out);

/* A sum with its accumulated rounding error. Zeroed is 0. */
struct wide_sum {
    double high;
    double low;
};

/* Knuth's TwoSum yields the exact error of the addition. */
static inline void wide_sum_add_real(struct wide_sum *sum, double term) {
    double total = sum->high + term;
    double applied = total - sum->high;

    sum->low += (sum->high - (total - applied)) + (term - applied);
    sum->high = total;
}

static inline void wide_sum_add(struct wide_sum *sum,
                                const struct series_value *number) {
    struct series_value upper;

    if (number->type == SERIES_FLOAT) {
        wide_sum_add_real(sum, number->real);
        return;
    }
    upper = *number;
    upper.natural &= ~(uint64_t)UINT32_MAX;
    wide_sum_add_real(sum, value_to_real(&upper));
    wide_sum_add_real(sum, (double)(uint32_t)number->natural);
}

/* NaN if the sum has overflowed. */
static inline double wide_sum_real(const struct wide_sum *sum) {
    return sum->high + sum->low;
}

/* A sum of integers: exact if 64 bits hold it, and otherwise a float. */
struct series_value wide_sum_integer(const struct wide_sum *sum);

/* Counts the values in some rows of a column, and adds up those of numbers. */
uint64_t cells_total(const struct run_column *column, size_t first, size_t end,
                     struct wide_sum *sum);
/*
 * The row with the lowest or highest number, of which there must be one. Among
 * equal ones it is the earliest, or the first if `times_ns` is NULL.
 */
size_t cells_extreme(const struct run_column *column, const int64_t *times_ns,
                     size_t first, size_t end, bool is_highest);

/* ==== Hour rollup (hour_rollup.c) ========================================= */

/*
 * The summary of one field and hour, and how it is stored. Spec:
 * spec/rollups.md 2.
 */

enum rollup_part {
    ROLLUP_COUNT,
    ROLLUP_SUM,
    ROLLUP_REST,
    ROLLUP_MIN,
    ROLLUP_MAX,
    ROLLUP_BOOLEANS,
    ROLLUP_STRINGS,
    ROLLUP_PART_COUNT
};

/* Zeroed is empty. */
struct hour_rollup {
    uint64_t count; /* of numbers */
    uint64_t boolean_count;
    uint64_t string_count;
    struct wide_sum sum;
    struct series_value min;
    struct series_value max;
};

/* ==== Rollup update (rollup_update.c) ===================================== */

/* Brings the rollups of a stream up to date. Spec: spec/rollups.md 1. */

/*
 * Undoes what an interrupted deletion has done to the rollups. Call it before
 * their sources can change, or the rows of those would count twice.
 */
int rollup_recover(const char *state, const char *stream, struct fault *fault);
/*
 * Writes the missing rollups of the days before `now_s`, and deletes outdated
 * ones. If `keep_days` is not 0, every source gets a rollup, and retained ones
 * expire after so many days. After an error, it continues with the other files.
 */
int rollup_update(const char *state, const char *stream, int64_t now_s,
                  unsigned keep_days, struct fault *fault);

/* ==== Row sorter (row_sorter.c) =========================================== */

/*
 * A stage that sorts rows by time, in bounded memory. Rows of equal time keep
 * their order.
 */

struct row_sorter {
    struct row_sink sink;
    struct row_request output;
    bool is_descending;
    size_t
        value_count; /* of a row; the caller sets it if there are no fields */
    uint64_t size;   /* bytes of the rows since the last flush */
    struct row_queue queue;
    struct name_table keys;
    uint32_t key;
    uint64_t key_row_count; /* since it was selected */
    struct qres_buffer record;
};

/* Returns `output` with the sorter as its sink. */
struct row_request row_sorter_open(struct row_sorter *sorter,
                                   const struct row_request *output,
                                   bool is_descending);
/*
 * Arranges the rows by key, then by time. `order` lists the numbers of `keys`.
 */
int row_sorter_group(struct row_sorter *sorter, const uint32_t *order);
/* Passes on the rows so far. */
int row_sorter_flush(struct row_sorter *sorter);
void row_sorter_close(struct row_sorter *sorter);

/* ==== Stream delete (stream_delete.c) ===================================== */

/*
 * Deletes rows from all files of a stream. Spec: spec/deletion.md. Recorders
 * may be running.
 */

struct stream_deletion {
    const char *state;
    const char *stream;
    struct ns_range range;
    /* NULL selects all keys. It reports errors in the fault of the deletion. */
    bool (*selects_key)(void *context, struct qres_cell key);
    void *context;
};

/*
 * Changes nothing. Returns QRES_E_ARG if the range has only part of an hour
 * whose rows have expired, because stream_delete() would keep its rollup.
 */
int stream_delete_check(const struct stream_deletion *deletion,
                        struct fault *fault);
/*
 * Durably deletes the selected rows that were durable at the call. After an
 * error, some of them may be deleted, and the call can be repeated. Segments
 * keep their size until segment_purge_stream().
 */
int stream_delete(const struct stream_deletion *deletion, struct fault *fault);
/* Deletes and purges all rows. The directory stays, if there is one. */
int stream_drop(const char *state, const char *stream, struct fault *fault);

/* The logs, which are read on first use. Zero it, and free `log`. */
struct dropped_probe {
    struct series_log log;
    bool is_read;
};

/* Whether deletions have left nothing of a stream, so that listings omit it. */
bool stream_is_dropped(struct dropped_probe *probe, const char *state,
                       const char *stream);

/* ==== Stream snapshot (stream_snapshot.c) ================================= */

/*
 * The files and logged rows of a stream at one moment. It adds day files and
 * rollups to a series_snapshot.
 */

/* A day file or the rollup of expired rows. Its rows merge with no others. */
struct snapshot_file {
    const char *path;             /* NULL: the rows have expired */
    struct ns_range times;        /* includes those of its rows */
    struct segment_reader rollup; /* without a path if there is none */
};

struct stream_snapshot {
    struct segment_summary schema; /* tags, and fields with their types */
    struct time_ranges times;      /* includes those of all rows */
    struct ns_range span;          /* and of all rollups */
    struct series_snapshot series;
    ARRAY(struct segment_reader) rollups; /* of some of its segments */
    struct time_ranges row_hours;      /* that the log or the others overlap */
    ARRAY(struct snapshot_file) files; /* those of `paths` first */
    struct time_zone *zone;
    struct archive_list paths;
    /*
     * Set by a read whose range has rollups of deleted rows that it cannot use.
     */
    bool omits_expired;
};

/*
 * Opens the files that overlap a time range. A missing stream is empty. The
 * snapshot must not move. Close it in any case.
 */
int stream_snapshot_open(struct stream_snapshot *snapshot, const char *state,
                         const char *stream, struct ns_range range,
                         struct query_control *control);
/* The same with a choice of `log` and `pins_files`. It sets `logged_range`. */
int stream_snapshot_open_as(struct stream_snapshot *snapshot,
                            struct snapshot_request request,
                            struct query_control *control);
/*
 * A zeroed snapshot whose `series` the caller has opened can be read unordered.
 * This allows those reads to request rollups.
 */
void stream_snapshot_add_rollups(struct stream_snapshot *snapshot,
                                 const char *state, const char *stream);
/* Reads all or part of that range. Only ROWS_UNORDERED can use rollups. */
int stream_snapshot_read(struct stream_snapshot *snapshot,
                         struct ns_range range, enum read_order order,
                         const struct row_request *request);
/* The same for the union of snapshots. Rows of different ones do not merge. */
int stream_snapshot_read_all(struct stream_snapshot *snapshots, size_t count,
                             struct ns_range range, enum read_order order,
                             const struct row_request *request);
void stream_snapshot_close(struct stream_snapshot *snapshot);

#endif
