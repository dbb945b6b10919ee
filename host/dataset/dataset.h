/*
 * dataset.h: many files as one table.
 *
 * Module: dataset; public header: qres-scan.h.
 */
#ifndef QRES_DATASET_H
#define QRES_DATASET_H

#include "group_scan.h"

#define DATASET_OPEN_MAX  8
#define DATASET_PATH_SIZE 4096

/* Parts of two notices, by which the command recognises them. */
#define DATASET_TYPE_REMEDY                                                    \
    ", so it is read as text; cast it, or use `qres compress --join` on the "  \
    "original files"
#define DATASET_CASE_WARNING "differs only in case from"

/* The statistics of one column over a whole file. */
struct column_summary {
    struct qres_statistics statistics;
    struct batch_type type;
    bool is_present;
};

struct dataset_file {
    struct qres_file *open; /* NULL: scans open it again */
    /* [summary_count] by field of the dataset; NULL: nothing is known. */
    struct column_summary *summaries;
    uint32_t summary_count;
    uint32_t names_checksum; /* to notice that it has been replaced */
    bool has_ambiguous_dates;
};

/* The union of the columns of all files. Zeroed: empty. */
struct dataset_schema {
    struct qres_buffer fields; /* struct qres_field [count] */
    struct qres_buffer types;  /* struct qres_logical [count] */
    struct qres_buffer traits; /* private [count] */
    uint32_t count;
    struct batch_schema strings;
};

struct qres_dataset {
    atomic_uint users;
    struct qres_dataset *self;
    /* Holds only the name and the options, for errors and notices. */
    struct qres_file reporter;
    struct qres_text_hints hints;
    uint8_t date_order;
    /* The first timestamp column with a zone other than UTC; or NULL. */
    const char *zoned_column;
    const char *zone;
    atomic_bool has_reported_zone;
    char directory[DATASET_PATH_SIZE]; /* current when it was opened, or "" */
    struct qres_buffer paths;          /* char * */
    struct qres_buffer groups;         /* struct qres_row_group */
    struct dataset_file *files;
    struct dataset_schema schema;
    struct qres_dataset_info info;
};

/* dataset_paths.c: appends allocated paths to an array of char *. */
int dataset_list_paths(const char *pattern, const struct qres_options *options,
                       struct qres_buffer *paths, struct fault *fault);
/* Warns if the paths of several patterns include two copies of a table. */
int dataset_check_paths(struct qres_buffer *paths,
                        const struct qres_options *options);

/* dataset_schema.c: adds the columns of a file, and widens known ones. */
int dataset_schema_add(struct dataset_schema *schema,
                       const struct qres_file *file, bool is_alone,
                       struct fault *fault);
void dataset_schema_free(struct dataset_schema *schema);

/* dataset_open.c */
struct scan_table dataset_table(const struct qres_dataset *dataset);
/* Reports a fault of the file `path`, and returns its code. */
int dataset_fail(const struct qres_dataset *dataset, const char *path,
                 const struct fault *fault, struct qres_error *error);

#endif
