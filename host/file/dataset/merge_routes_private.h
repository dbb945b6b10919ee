/*
 * merge_routes_private.h: assigns new rows to the files of a directory.
 *
 * Module: file/dataset. Private to this module. Spec: spec/inference.md 10.4.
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
    uint32_t dialect; /* see merge_checksum_dialect */
    bool may_be_in_range;
    bool has_timeless_rows;
    struct u32_array pieces; /* in the order of the inputs */
};

/*
 * The files whose partition keys agree, except for those of the calendar. If
 * they cover one period, those with each value of the key are a series as well.
 */
struct routed_series {
    struct u32_array files; /* those with timestamps, by their first one */
    uint32_t twins[2];      /* two that cover one period; or NAME_NONE */
    bool is_split;          /* some twins are in different directories */
    struct time_span added; /* those that are within none of its files */
    uint32_t family; /* also ignores keys that only have a calendar's name */
    /* For all instants of this closed range: */
    int64_t from_ns;
    int64_t to_ns;
    struct u32_array covering; /* the files whose span contains them */
    uint32_t neighbours[2];    /* the files before and after; or NAME_NONE */
};

#define ROUTED_SERIES_INIT                                                     \
    ((struct routed_series){.twins = {NAME_NONE}, .from_ns = 1})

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
    struct u32_array by_time; /* the stored files, by their first timestamp */
    ARRAY(struct partition_key) keys;
    struct name_table partitions; /* their values of all keys */
    struct name_table series_names;
    struct name_table families;
    ARRAY(struct routed_series) series;
    ARRAY(struct merge_member) pieces; /* the new rows for one set of files */
    struct output scratch;             /* of the pieces */
    size_t input_count;                /* that have been divided */
    /* Replaced rows in the overlap of two files; equal ones cancel out. */
    uint64_t unpaired;
    uint32_t unpaired_file;
    uint32_t shadowed_keys; /* bit i: a stored column of that name differs */
    /* As the stored files have them: */
    char time_name[128];
    char
        time_format[QRES_MOMENT_FORMAT_SIZE]; /* if a few rows cannot show it */
    unsigned date_orders;                     /* of its files, a bit each */
};

/* ---- merge_routes.c ----------------------------------------------------- */

/* Compares the path of a stored file with its first rows: `shadowed_keys`. */
void routes_find_shadowed_keys(struct routes *routes, size_t index,
                               const struct qres_file *file);
/* Finds the partitions and series of the stored files, which have a `span`. */
int routes_group_files(struct routes *routes);
/* Sets `covering` and `neighbours` of a series. */
int routes_locate_instant(struct routes *routes, uint32_t number,
                          int64_t instant);
/* Divides one table of new rows into pieces. */
int routes_add_input(struct routes *routes, const char *path);
/* Refuses new rows whose period is stored under other calendar keys. */
int routes_check_calendar(struct routes *routes);
void routes_close(struct routes *routes);

/* ---- merge_twins.c ------------------------------------------------------ */

/* Fills `by_time`, and the `files` and `twins` of each series. */
int routes_find_twins(struct routes *routes);
/*
 * Finds the files of a row among those of the series `partition`, which only
 * its partition keys give. Refuses if they may be of several sensors.
 */
int routes_find_series(struct routes *routes, uint32_t partition,
                       const struct merge_row *row, uint32_t *number);

/* The `partition` of merge_series.h. */
static inline uint64_t routes_partition_of(uint32_t series) {
    return (series + UINT64_C(1)) * HASH_MULTIPLIER;
}

/* The `on_replaced` of a share. */
int routes_note_replaced(void *context, uint32_t number,
                         const struct merge_row *row);
/* Refuses if such rows differ between consecutive files. */
int routes_check_overlaps(struct routes *routes);

#endif
