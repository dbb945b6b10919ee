/*
 * watch_tables.h: the columns of tables as sensors with a common clock.
 *
 * Host room: sensors.
 */
#ifndef QRES_SENSORS_WATCH_TABLES_H
#define QRES_SENSORS_WATCH_TABLES_H

#include "files_text.h"
#include "watcher.h"
#include "watch_absent.h"

#define NO_TIME INT64_MIN

/* From this instant on the rows' clock shows so much more than UTC. */
struct zone_change {
    int64_t from_s;
    int32_t offset_s;
};

struct watch_table {
    const char *path;
    struct qres_file *file;
    struct time_key key; /* timestamp columns; no format: they are typed */
    int64_t *times;      /* [row_count] seconds since 1970, or NO_TIME */
    size_t row_count;
    size_t timeless;        /* rows without a time */
    uint32_t *fields;       /* [sensor_count] of the file */
    struct sensor *sensors; /* [sensor_count], within those of the watcher */
    char **names;           /* [sensor_count] */
    char **units;           /* [sensor_count] that names tell; or NULL */
    struct absent *absents; /* [sensor_count] */
    size_t sensor_count;
    int64_t last_s; /* of its rows */
};

struct watch_tables {
    struct watch_table *tables;
    size_t count;
    struct watcher watcher;
    int64_t first_s;           /* of all rows */
    struct zone_change *zones; /* of the first table */
    size_t zone_count;
    bool has_zone;
    struct qres_error date_warning; /* no text: the dates are not ambiguous */
};

/*
 * Reads all files. Errors have their file's name; the caller frees in any case.
 * `options` may be NULL; only `time`, `time_format` and `hints` are used.
 */
int watch_tables_read(struct watch_tables *all, const char *const *paths,
                      size_t count, const struct qres_options *options,
                      struct qres_error *error);
void watch_tables_free(struct watch_tables *all);

/* An instant as the first table's clock shows it. */
struct qres_moment watch_tables_moment(const struct watch_tables *all,
                                       int64_t time_s);

#endif
