/*
 * query_engine_private.h: declarations that only this module uses.
 *
 * Module: query/engine.
 */
#ifndef QRES_HOST_QUERY_ENGINE_PRIVATE_H
#define QRES_HOST_QUERY_ENGINE_PRIVATE_H

#include "day_files.h"
#include "day_reader.h"
#include "hour_rollup.h"
#include "row_queue.h"
#include "row_sink.h"
#include "series_log.h"
#include "state_paths.h"

struct stream_snapshot;

/* ==== Query clock (query_clock.c) ========================================= */

/* False if the cell is not a timestamp. Does not change `previous`. */
bool query_clock_parse(struct query_clock *clock, struct qres_cell cell,
                       struct qres_moment *moment);
/* A local time that occurs twice is the instant nearer to `near_s`. */
struct query_instant query_clock_place(const struct query_clock *clock,
                                       const struct qres_moment *moment,
                                       int64_t near_s);
/* Sets `previous` to a time that follows it in the file. */
void query_clock_follow(struct query_clock *clock,
                        const struct qres_moment *moment);
/*
 * Sets `previous` to the time of the next row. A row without a timestamp keeps
 * the time of the row before it, and the result is false.
 */
bool query_clock_advance(struct query_clock *clock, struct qres_cell cell);

/* ==== Query time (query_time.c) =========================================== */

/* from <= time < to; INT64_MIN and INT64_MAX are open ends. */
struct query_range {
    struct query_bound from;
    struct query_bound to;
};

static inline bool query_range_overlaps(const struct query_range *range,
                                        struct query_instant first,
                                        struct query_instant last) {
    return (range->from.has_zone ? last.utc_ns : last.clock_ns) >=
               range->from.time_ns &&
           (range->to.has_zone ? first.utc_ns : first.clock_ns) <
               range->to.time_ns;
}

/* The last table row of a stream. */
struct query_latest {
    struct qres_buffer text; /* its timestamp as stored; empty: no row */
    char format[QRES_MOMENT_FORMAT_SIZE]; /* "" if that is not a timestamp */
    struct qres_moment moment;
};

/*
 * Days after tomorrow come from a wrong clock and are ignored. The caller frees
 * `latest->text`.
 */
void query_time_latest(struct query_latest *latest, const char *state,
                       const char *stream);
/*
 * The start of the last `duration_s` seconds. They count back from now, unless
 * the stream's timestamps have no zone: such a clock is known only by its last
 * row. `stream` is NULL if the zone is known by other means.
 */
struct query_bound query_time_since(const char *state, const char *stream,
                                    int64_t duration_s);

/* ==== Query cell (query_cell.c) =========================================== */

struct query_cell {
    uint32_t column; /* 0: the time, in nanoseconds unless it is stored text */
    /* If set, `value.text` is a cell of CSV, with any quotes. */
    const struct stored_format *format;
    struct series_value value;
};

static inline size_t query_cell_print(const struct query_cell *cell,
                                      unsigned time_digits,
                                      char out[BATCH_TEXT_SIZE]) {
    return cell->column == 0
               ? query_print_time(cell->value.integer, time_digits, out)
               : query_print_value(&cell->value, out);
}

enum stored_type { STORED_NULL, STORED_LITERAL, STORED_STRING };

/* What a stored cell is in JSON. `literal` receives a number or Boolean. */
enum stored_type query_cell_classify(const struct stored_format *format,
                                     struct qres_cell text,
                                     char literal[QRES_SHAPE_CELL_MAX]);
/*
 * A stored cell as a field. Numbers are floats, except integers that a float
 * cannot hold. A string may point into `room`. Returns 0 or QRES_E_MEMORY.
 */
int query_cell_value(const struct stored_format *format, struct qres_cell cell,
                     struct qres_buffer *room, struct series_value *value);
/* The types of a stored column in an array, as in struct query_column. */
unsigned query_cell_types(const struct stored_format *format);

/* ==== Day reader (day_reader.c) =========================================== */

/* The times of a row group, and where it ends. */
struct day_bounds {
    struct query_instant first; /* the lowest values of both clocks */
    struct query_instant last;
    uint64_t timeless_rows;
    uint64_t end_row;
    bool needs_previous; /* its first row may take the time of the one before */
};

void day_bounds_join(struct day_bounds *bounds, const struct day_bounds *next);

/* Fails a new reader if its file no longer has the described columns. */
void day_reader_check_header(struct day_reader *reader);
/* These four return false at the end and after an error. */
bool day_reader_group(struct day_reader *reader);
/* Moves to the next row of the current row group. */
bool day_reader_row(struct day_reader *reader);
/* Passes over a row group. Decodes it only if the index lacks its times. */
bool day_reader_bounds(struct day_reader *reader, struct day_bounds *bounds);
/*
 * Consumes a new row group at once and returns its `numeric_rows` times in UTC,
 * if they ascend and all selected columns are numeric. Otherwise returns NULL.
 */
const int64_t *day_reader_times(struct day_reader *reader);
/* Whether a selected column has numbers, not text, in the current group. */
static inline bool day_reader_is_numeric(const struct day_reader *reader,
                                         uint32_t index) {
    return reader->numeric_rows != 0 && reader->cells.items[index].is_numeric;
}

/* ==== Query columns (query_columns.c) ===================================== */

/*
 * The columns of a query's result. Day files and series contribute columns,
 * which are matched by name. Column 0 is the timestamp, whatever they call it.
 */

#define QUERY_NO_COLUMN UINT32_MAX
#define QUERY_TIME_TYPE (1u << SERIES_TYPE_COUNT) /* beside enum series_type */

struct day_file;

/* What a column is in the sources that have it. */
enum query_role {
    QUERY_TAG = 1,
    QUERY_STORED = 2, /* a column of a day file */
    QUERY_FIELD = 4
};

struct query_column {
    uint32_t position; /* in the output, or QUERY_NO_COLUMN */
    uint8_t roles;     /* of enum query_role */
    uint8_t types;     /* bit 1 << enum series_type, or QUERY_TIME_TYPE */
    bool is_needed;    /* for the output or a condition */
    bool has_title;
    struct qres_buffer heading; /* CSV as in a day file; empty: the title */
    struct qres_buffer title;   /* unique UTF-8, with a NUL byte after `size` */
};

struct query_columns {
    struct query_column *of; /* [count] */
    uint32_t count;
    struct qres_buffer memory;
    struct column_union names; /* of the columns from 1 on */
    struct qres_buffer time_name;
    bool has_time_name;
    uint32_t time_alias; /* a column `time` that repeats column 0; or 0 */
    struct name_table titles;
    uint32_t *output; /* [output_count] columns */
    uint32_t output_count;
    bool is_selection; /* the output is not simply all columns */
    bool has_values;   /* it has a column that is neither the time nor a tag */
    bool lacks_memory; /* query_columns_finish() reports it */
};

/* Adds column 0. Returns 0 or QRES_E_MEMORY. */
int query_columns_open(struct query_columns *columns);
/* The columns that follow belong to one source, and are therefore distinct. */
static inline void query_columns_next_source(struct query_columns *columns) {
    column_union_next_table(&columns->names);
}
/*
 * The first column of that name which the source does not have yet, or a new
 * one. A field never shares the column of a tag, so add all tags first.
 * `heading` may be empty. Returns 0 without memory.
 */
uint32_t query_columns_add(struct query_columns *columns, struct qres_cell name,
                           struct qres_cell heading, enum query_role role,
                           unsigned types);
/* Column 0 is called `time` unless all sources give it one other name. */
void query_columns_name_time(struct query_columns *columns,
                             struct qres_cell name, struct qres_cell heading);
/* Adds the columns of a described file, and sets their `column`. */
void query_columns_add_day(struct query_columns *columns,
                           struct day_file *file);
/* The first column after the timestamp with that name, or QUERY_NO_COLUMN. */
uint32_t query_columns_find(const struct query_columns *columns,
                            struct qres_cell name);
/*
 * Makes the titles, and selects the output by a list of titles or indices such
 * as "temp,3"; NULL selects all. Returns 0, QRES_E_MEMORY, or QRES_E_ARG with a
 * reason that begins with `option`.
 */
int query_columns_finish(struct query_columns *columns, const char *list,
                         const char *option, struct fault *fault);
void query_columns_free(struct query_columns *columns);

/* Rows that have none of the selected values are left out. */
static inline bool
query_columns_need_value(const struct query_columns *columns) {
    return columns->is_selection && columns->has_values;
}
static inline bool query_columns_is_value(const struct query_columns *columns,
                                          uint32_t column) {
    return column != 0 && columns->of[column].position != QUERY_NO_COLUMN &&
           (columns->of[column].roles & QUERY_TAG) == 0;
}

/* ==== Query array (query_array.c) ========================================= */

/*
 * Writes the rows of a query as a NumPy array. The header of an array depends
 * on all of its rows, so they go to a temporary file first. Functions return 0
 * or an error in `fault`.
 */

struct query_array;

/* `columns` and `fault` must outlive the array. Close it in any case. */
int query_array_open(struct query_array **array,
                     const struct query_columns *columns, struct fault *fault);
/* See query_writer_row(). */
int query_array_add(struct query_array *array, int64_t time_ns,
                    const struct query_cell *cells, size_t count);
int query_array_write(struct query_array *array, output_sink *write,
                      void *context);
/* Accepts NULL. */
void query_array_close(struct query_array *array);

/* ==== Query writer (query_writer.c) ======================================= */

/*
 * Writes the rows of a query as CSV, JSON Lines or an array. A row lists only
 * the cells that it has.
 */

struct query_array;

/* The caller zeroes it and sets the fields above `row_count`. */
struct query_writer {
    const struct query_columns *columns;
    enum qres_form form;
    bool escapes_formulas;
    unsigned time_digits; /* 0, 3, 6 or 9 */
    output_sink *write;
    void *context;
    struct fault *fault;

    uint64_t row_count;
    int result; /* the first error, which all functions return */
    const struct query_cell **slots; /* [output_count] of the current row */
    struct format_writer rows;       /* its text is not yet written */
    struct qres_buffer unquoted;
    struct qres_buffer escaped;
    struct query_array *array;
};

int query_writer_open(struct query_writer *writer);
/* `time_ns` is the row's instant, or INT64_MIN if it has no timestamp. */
int query_writer_row(struct query_writer *writer, int64_t time_ns,
                     const struct query_cell *cells, size_t count);
/* A row of CSV, without its line ending, that has the first `count` columns. */
int query_writer_line(struct query_writer *writer, struct qres_cell line,
                      uint32_t count);
int query_writer_flush(struct query_writer *writer);
/* CSV has a header row even without rows. */
int query_writer_finish(struct query_writer *writer);
void query_writer_close(struct query_writer *writer);

/* ==== Exports (archive_query.c) =========================================== */

/* The queried stream, or the stream of a measurement that its source fed. */
struct query_part {
    char stream[STREAM_NAME_SIZE];
    char measurement[STREAM_NAME_SIZE]; /* "" for the queried stream */
    struct u32_array columns; /* of its schema's tags, and then its fields */
    struct series_tag tags[QUERY_WHERE_MAX]; /* these two narrow its scan */
    struct name_table fields;
};

/* TAG=VALUE; an empty value selects the rows that lack the tag. */
struct query_condition {
    struct series_tag tag;
    uint32_t column;
    bool is_in_name; /* the column has names of series, such as t{TAG=VALUE} */
};

struct archive_query {
    struct row_sink sink;
    struct query_control control;
    struct query_request request;
    struct query_range range;
    struct query_condition conditions[QUERY_WHERE_MAX];
    ARRAY(struct query_part) parts;    /* the queried stream first */
    struct stream_snapshot *snapshots; /* [parts.count] */
    /* The stream whose series STREAM.hours summarises, or "". */
    char summarised[STREAM_NAME_SIZE];
    struct query_columns columns;
    bool has_columns;            /* false until the stream has a row */
    uint32_t measurement_column; /* or QUERY_NO_COLUMN */
    int64_t last_series_ns;      /* INT64_MIN: there are none */
    struct series_log log;       /* if there are several parts */
    int damage_result;           /* the first that was reported */

    struct query_writer writer;
    ARRAY(struct query_cell) cells; /* of one row */
    ARRAY(uint8_t) texts;           /* its tag values */
    struct qres_buffer room;
};

/*
 * export_sink.c: joins the columns of the snapshots, tells them which ones to
 * read, and sets `sink`.
 */
int export_sink_open(struct archive_query *query, const char **parameter);

/* query_condition.c */
int query_conditions_parse(struct archive_query *query);
/* Finds their columns, once all are known. */
int query_conditions_resolve(struct archive_query *query);
/* Whether they allow the rows of a measurement. */
bool query_conditions_allow(const struct archive_query *query,
                            const char *measurement);
/* Sets `is_match` for the row in query->cells. */
int query_conditions_match(struct archive_query *query, bool *is_match);

/* ==== Day delete (day_delete.c) =========================================== */

/*
 * Under the deletion lock. It includes STREAM.hours and, with ALL_TIME,
 * STREAM.text. Each file changes atomically, after tombstones_note_deletion().
 */
int day_delete(const char *state, const char *stream, struct ns_range range,
               bool *has_deleted, struct fault *fault);

/* ==== Row sink (row_sink.c) =============================================== */

/* Returns 0 if the query continues after this result of reading a file. */
int query_control_skip(struct query_control *control,
                       const struct fault *error);

/* Passes on the rows that have a value. `values` is scratch for one row. */
int row_request_put_run(const struct row_request *request,
                        const struct series_run *run,
                        struct series_value *values);

/* ==== Day scan (day_scan.c) =============================================== */

/*
 * The rows of a daily file as typed values. The rows have no tags. Numbers are
 * floats, except integers that a float cannot hold. QRES_E_FOUND: the file has
 * been deleted.
 */

/* Adds the columns after the timestamp, with a count of 1 for their type. */
int day_scan_fields(const char *path, struct segment_summary *schema,
                    struct fault *fault);
/* The type of the timestamp column if it has that name, or else SERIES_NULL. */
enum series_type day_scan_time_type(const char *path, struct qres_cell name);
/* Reads the rows at the given times, in any order. */
int day_scan(const char *path, const struct time_zone *zone,
             const struct time_ranges *times,
             const struct row_request *request);

/* Opening a file compresses its logged rows, so a few files stay open. */
#define OPEN_PLAN_COUNT 4

struct day_step {
    uint64_t end_row;
    int64_t floor_ns; /* no row of the range here or later is earlier */
};

/*
 * The row groups of a file from the first to the last in a range. The caller
 * zeroes it and sets the first three fields.
 */
struct day_plan {
    struct day_file file;
    struct query_range range;
    bool is_tight; /* the range is within the known times of the file */
    ARRAY(struct day_step) steps;
    size_t next_step;
    uint64_t first_row;
    struct query_instant before; /* the time of the row before that one */
    uint64_t timeless_rows;      /* that the range has left out so far */
    int64_t rest_floor_ns; /* for a merge: of this file and all later ones */
    /* A sink of originals sets these two. */
    struct u32_array columns; /* to read, ascending from 0 */
    bool is_verbatim;         /* it writes their line unchanged */
};

struct scanned_day;

/* Errors become the damage of the file. */
void day_plan_make(struct day_plan *plan);
/*
 * Closes the file until its first step, unless the plan skips rows: a deletion
 * would move others into their place.
 */
void day_plan_suspend(struct day_plan *plan);
/*
 * Reads the next step into a sorter. `*day` starts as NULL, and `source` has
 * the snapshot and origin of original rows.
 */
int day_plan_step(struct day_plan *plan, struct scanned_day **day,
                  struct original_row source,
                  const struct row_request *request);
/* Closes the file and `*day`. Reports any damage, unless `request` is NULL. */
int day_plan_end(struct day_plan *plan, struct scanned_day **day,
                 const struct row_request *request);
void day_plan_free(struct day_plan *plan);

/* ==== Day merge (day_merge.c) ============================================= */

/* Merges the day files of snapshots with the other rows of a sorter. */

/* The caller zeroes it and sets the first three fields. */
struct day_merge {
    struct row_sorter *sorter;         /* ascending */
    const struct row_request *request; /* whose sink it is */
    struct ns_range range;             /* for snapshots without plans */
    ARRAY(struct day_cursor) cursors;
    struct day_cursor *lowest; /* NULL: all files have ended */
};

/* Close the merge in any case. */
int day_merge_open(struct day_merge *merge, struct stream_snapshot *snapshots,
                   size_t count);
/* Passes on all rows up to and including a time. */
int day_merge_pass(struct day_merge *merge, int64_t time_ns);
/* Returns `result`, or else that of reporting damage in a partly read file. */
int day_merge_close(struct day_merge *merge, int result);

/* ==== Segment scan (segment_scan.c) ======================================= */

/* Passes the rows of segments and the log to a stage. */

/*
 * Reads the rows at the given times, unsorted. A stage with find_needed() gets
 * each key in growing steps from its oldest or its newest row on.
 */
int segment_scan(const struct series_sources *sources,
                 const struct time_ranges *times, bool is_newest_first,
                 const struct row_request *request);

/* ==== Hour rollup (hour_rollup.c) ========================================= */

#define ROLLUP_NAME_MAX 246 /* bytes; longer field names have no rollups */

void hour_rollup_add(struct hour_rollup *rollup,
                     const struct series_value *value);
/* Adds the rows `first` to `end - 1` of a column. */
void hour_rollup_add_cells(struct hour_rollup *rollup,
                           const struct run_column *column, size_t first,
                           size_t end);
static inline bool hour_rollup_is_empty(const struct hour_rollup *rollup) {
    return rollup->count + rollup->boolean_count + rollup->string_count == 0;
}

/* The values to store. */
void hour_rollup_split(const struct hour_rollup *rollup,
                       struct series_value parts[ROLLUP_PART_COUNT]);
/* The stored name of a part, such as `sum:temp`. */
struct qres_cell hour_rollup_name(struct qres_cell field, unsigned part,
                                  char out[SERIES_NAME_MAX + 1]);

/* Adds the tags and the original fields of a rollup file to a schema. */
int hour_rollup_fields(const struct segment_reader *reader,
                       struct segment_summary *schema);
/* Passes the requested parts of a file to put_hour(). */
int hour_rollup_scan(struct segment_reader *reader,
                     const struct time_ranges *hours,
                     const struct row_request *request);

/* ==== Rollup writer (rollup_writer.c) ===================================== */

/* Computes and writes the rollup of one source. Spec: spec/rollups.md 2. */

/*
 * Both create `path` durably. Unless the rollup `is_required`, the file is
 * empty if the source has few rows per hour. QRES_E_FOUND: a source has been
 * replaced.
 */
int rollup_write_segment(const char *path, const struct segment_list *list,
                         size_t index, bool is_required, struct fault *fault);
int rollup_write_day(const char *path, const char *source,
                     const struct time_zone *zone, bool is_required,
                     struct fault *fault);

#endif
