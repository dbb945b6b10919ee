/*
 * watch_tables.h: turns tables into hourly readings and imputes gaps.
 *
 * Module: analysis/detection.
 */
#ifndef QRES_HOST_WATCH_TABLES_H
#define QRES_HOST_WATCH_TABLES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "number_table.h"
#include "row_labels.h"
#include "watcher.h"

struct output;

/* ==== Watch tables (watch_tables.c) ======================================= */

/*
 * The columns of tables as sensors with a common clock. Rows may be in any
 * order. Each sensor is a column of a wide table, or a value column for one
 * label of a long table.
 */

#define WATCH_SENSORS_MAX 16384
#define NO_SENSOR         UINT32_MAX

/* From this instant on the rows' clock shows so much more than UTC. */
struct zone_change {
    int64_t from_s;
    int32_t offset_s;
};

struct watch_table {
    const char *path;
    struct number_table data;
    struct row_order order;
    int64_t first_s; /* of its rows */
    int64_t last_s;
    int64_t interval_s;               /* between readings, mostly */
    bool keeps_file_order;            /* its readings are not sorted by time */
    struct label_fields label_fields; /* none: the table is wide */
    struct row_labels labels;
    uint32_t *fields; /* [field_count] of the file, which hold readings */
    size_t field_count;
    uint32_t *sensors; /* [labels][field_count] index, or NO_SENSOR */
};

/* The successive readings of a sensor, as far as they have been read. */
struct watch_steps {
    int64_t last_s;
    double last;
    bool has_last;         /* false after a missing value */
    size_t repeats;        /* readings equal to the one before */
    size_t late;           /* readings that come after the usual interval */
    double smallest;       /* change between two readings; 0: none yet */
    size_t by_smallest[2]; /* such changes downwards and upwards */
};

/* What the tables contribute to a sensor. */
struct watch_column {
    char *name;
    char *unit;     /* or NULL */
    char *quantity; /* or NULL */
    uint32_t field; /* in the first table that has the sensor */
    int64_t end_s;
    struct watch_steps steps;
};

struct watch_tables {
    struct watch_table *tables;
    size_t count;
    /* Timestamps stay as they are; without any, time_s is the row number. */
    bool is_unaligned;
    bool is_one_table; /* the files follow each other in time, in this order */
    bool is_on_change; /* long tables have rows only when a value changes */
    ARRAY(struct watch_column) columns; /* like watcher.sensors */
    struct absent *absents;             /* likewise */
    struct name_table names; /* of the listed columns, if is_one_table */
    size_t skipped;          /* labels without numeric readings */
    struct watcher watcher;
    int64_t last_row_s; /* of the readings that it was fed, or NO_TIME */
    ARRAY(struct zone_change) zones; /* of the first table */
    bool has_zone;
    struct qres_options options; /* the caller's */
    const char *sensor;          /* likewise */
    bool is_muted;               /* notices are not passed on */
    struct qres_error notice;    /* the last that was */
};

/*
 * Reads all files. Errors have their file's name; the caller frees in any case.
 * `options` may be NULL; only `time`, `time_format`, `hints`, `notice` and
 * `context` are used. `sensor` is the value of --sensor, or NULL.
 */
int watch_tables_read(struct watch_tables *all, const char *const *paths,
                      size_t count, const struct qres_options *options,
                      const char *sensor, struct qres_error *error);
/*
 * The first part of that: opens the files and lists their columns. `all` must
 * be zeroed, except for `is_unaligned`.
 */
int watch_tables_open(struct watch_tables *all, const char *const *paths,
                      size_t count, const struct qres_options *options,
                      const char *sensor, struct qres_error *error);
void watch_tables_free(struct watch_tables *all);

/* An instant as the first table's clock shows it. */
struct qres_moment watch_tables_moment(const struct watch_tables *all,
                                       int64_t time_s);

/* The sensor of a row's cell in table->fields[index], or NO_SENSOR. */
static inline uint32_t watch_table_sensor(const struct watch_table *table,
                                          size_t row, size_t index) {
    return table
        ->sensors[row_labels_of(&table->labels, row) * table->field_count +
                  index];
}

static inline bool watch_table_is_long(const struct watch_table *table) {
    return table->label_fields.count != 0;
}

/* Writes "PATH: reason" to `error` unless `result` is 0; returns `result`. */
int watch_table_fail(const struct watch_table *table, int result,
                     struct fault *fault, struct qres_error *error);

/* ==== Watch fill (watch_fill.c) =========================================== */

/* A table whose missing cells are what the neighbours say. */

/*
 * Writes all rows and columns of the only table, and beside each watched column
 * NAME.status: exact, estimated, unknown. As CSV, which the caller commits:
 */
int watch_fill_csv(const struct watch_tables *all, struct output *out,
                   struct qres_error *error);
/* As a .qres file; `force`: it may replace another. */
int watch_fill_qres(const struct watch_tables *all, const char *path,
                    bool force, struct qres_error *error);

/* ==== Watch layout (watch_layout.c) ======================================= */

/* Tells the user how tables were turned into sensors. */

#define WATCH_LAYOUT_SIZE 1024

/* Writes one line without its ending, or "" if each column is one sensor. */
void watch_layout_describe(const struct watch_tables *all,
                           char out[WATCH_LAYOUT_SIZE]);

/* ==== Watch readings (watch_readings.c) =================================== */

/*
 * Passes the cells of tables to their sensors in time order. The functions
 * return 0 or an error code, and do not set `fault` for QRES_E_MEMORY.
 */

struct watch_reading {
    const struct watch_table *table;
    size_t row;
    uint32_t sensor;
    int64_t time_s;
    double value; /* NaN: missing */
};
typedef int watch_visitor(void *context, const struct watch_reading *reading);

/* Instead of those passes: gives every reading, as it is, to `visit`. */
int watch_readings_visit(struct watch_tables *all, watch_visitor *visit,
                         void *context, struct qres_error *error);

#endif
