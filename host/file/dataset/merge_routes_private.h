/*
 * merge_routes_private.h: assigns new rows to the files of a directory.
 *
 * Module: file/dataset, and private to it. Spec: spec/inference.md 10.4.
 */
#ifndef QRES_HOST_MERGE_ROUTES_PRIVATE_H
#define QRES_HOST_MERGE_ROUTES_PRIVATE_H

#include "merge_private.h"

/* A stored file, or one that a new partition gets. */
struct routed_file {
    struct merge_member member; /* of a new file: only the path */
    uint32_t partition;
    uint32_t series;
    struct time_span span;
    uint64_t row_count;
    uint64_t size;
    bool may_be_in_range;
    bool has_timeless_rows;
    struct u32_array pieces; /* in the order of the inputs */
};

/* The files whose partition keys agree, except for those of the calendar. */
struct routed_series {
    struct merge_periods periods; /* of its new rows */
    struct time_array instants;   /* of those in the current input */
    struct time_span added;       /* those that are within none of its files */
    uint32_t family; /* also ignores keys that only have a calendar's name */
    /* For all instants of this closed range: */
    int64_t from_ns;
    int64_t to_ns;
    struct u32_array covering; /* the files whose span contains them */
    uint32_t neighbours[2];    /* the files before and after; or NAME_NONE */
};

struct partition_key {
    const char *name;
    const char *format; /* if each file's timestamps give its value; or NULL */
    bool has_calendar_name;
    bool is_exact; /* 7 and 07 are both values of it */
};

/* Zeroed, apart from `merge` and `dataset`. */
struct routes {
    struct merge_job *merge;
    const struct qres_dataset *dataset;
    ARRAY(struct routed_file) files; /* those of the dataset come first */
    ARRAY(struct partition_key) keys;
    struct name_table partitions; /* their values of all keys */
    struct name_table series_names;
    struct name_table families;
    ARRAY(struct routed_series) series;
    ARRAY(struct merge_member) pieces; /* the new rows for one set of files */
    struct output scratch;             /* of the pieces */
    uint64_t timed_rows;               /* new ones with a timestamp */
    uint32_t shadowed_keys; /* bit i: a stored column of that name differs */
    /* As the stored files have them: */
    char time_name[128];
    char
        time_format[QRES_MOMENT_FORMAT_SIZE]; /* if a few rows cannot show it */
    unsigned date_orders;                     /* of its files, a bit each */
};

/* Compares the path of a stored file with its first rows: `shadowed_keys`. */
void routes_find_shadowed_keys(struct routes *routes, size_t index,
                               const struct qres_file *file);
/* Finds the partitions and series of the stored files, which have a `span`. */
int routes_group_files(struct routes *routes);
/* Divides one table of new rows into pieces. */
int routes_add_input(struct routes *routes, const char *path);
/* Warns of new rows whose period is stored under other calendar keys. */
int routes_check_calendar(struct routes *routes);
void routes_close(struct routes *routes);

#endif
