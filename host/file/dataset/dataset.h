/*
 * dataset.h: many files as one table.
 *
 * Module: file/dataset; public header: qres-scan.h. The rules are in
 * docs/reference/datasets.md.
 */
#ifndef QRES_DATASET_H
#define QRES_DATASET_H

#include "column_union.h"
#include "dataset_reader.h"
#include "group_scan.h"

#define DATASET_PATH_SIZE 4096

/* The statistics of one column over a whole file. */
struct column_summary {
    struct qres_statistics statistics;
    struct batch_type type;
};

struct dataset_file {
    char *path;
    struct qres_input input; /* without `path` and `listed_in` */
    bool is_listed;          /* by a directory or a pattern */
    bool is_dropped;
    bool is_text; /* not a .qres file */
    bool has_ambiguous_dates;
    uint64_t field_count;
    uint32_t names_checksum; /* to notice that it has been replaced */
    uint32_t layout;         /* see dataset_checksum_layout */
    struct qres_file *open;  /* NULL: scans open it again */
    /* By field of the dataset: 1 + its position in the file; 0: absent. */
    struct u32_array columns;
    struct column_summary *summaries; /* by position; NULL: unknown */
    uint64_t first_group;
    uint64_t end_group;
};

/* A difference between a file and the earlier ones. */
struct column_conflict {
    const char *path;
    const char *name; /* of the column in that file */
    const char *text; /* NULL: none */
};

/* The least that a type needs to hold the values of all files. 0: none. */
struct column_needs {
    uint8_t integer_bits; /* without the sign */
    bool is_signed;
    uint8_t float_bits;   /* of the significand */
    uint8_t whole_digits; /* of decimals */
    uint8_t scale;
    uint8_t time_unit; /* of timestamps; UINT8_MAX: some have none */
};

/* What the files so far have shown of a column. */
struct column_traits {
    const char *values; /* such as "numbers"; NULL: all were null */
    bool has_type;      /* otherwise its type is only a placeholder */
    bool has_words;     /* they made it text in some file */
    bool has_cell_unit; /* a text table has set `cell_unit` */
    uint8_t cell_unit;  /* written in the cells; 0: none */
    char decimal_mark;  /* of the first text table with fractions; or 0 */
    struct qres_meaning_counts cells; /* only numbers, words and others */
    struct column_needs needs;
    struct column_conflict type;
    struct column_conflict spelling;
    struct column_conflict format; /* unit, decimal mark or time zone */
};

/* The union of the columns of all files. Zeroed: empty. */
struct dataset_schema {
    struct column_union names;
    ARRAY(struct qres_field) fields; /* these three: [names.count] */
    ARRAY(struct qres_logical) types;
    ARRAY(struct column_traits) traits;
    struct column_union distinct; /* names that one file has in two cases */
    bool has_typed_table;
    bool finds_nulls; /* in typed tables, which may require decoding them */
    /* `distinct` or `finds_nulls` came too late: clear it and add all again. */
    bool is_stale;
    bool is_fixed; /* by a preset */
    struct batch_schema strings;
};

/* A partition key or the file name. */
struct path_column {
    uint32_t field;
    struct batch_column values; /* one row for each file */
    struct qres_cells *rows;    /* [files] each of these rows by itself */
};

struct qres_dataset {
    atomic_uint users;
    struct qres_dataset *self;
    /* Holds only the name and the options, for errors and notices. */
    struct qres_file reporter;
    struct qres_text_hints hints;
    bool selects_types; /* see struct files_access */
    uint8_t date_order;
    /* The first timestamp column with a zone other than UTC; or NULL. */
    const char *zoned_column;
    const char *zone;
    atomic_bool has_reported_zone;
    bool is_reopened;                  /* with a preset */
    char directory[DATASET_PATH_SIZE]; /* current when it was opened, or "" */
    char root[DATASET_PATH_SIZE];      /* common to all inputs and files */
    ARRAY(struct dataset_file) files;
    ARRAY(const char *) paths;
    ARRAY(struct qres_row_group) groups;
    ARRAY(struct path_column) path_columns;
    struct dataset_schema schema;
    uint32_t stored_count; /* fields before those that only paths supply */
    struct qres_dataset_info info;
};

struct qres_scan {
    struct qres_dataset *dataset;
    struct group_scan groups;
    /* With a row range: the row groups cut to it, and those within it. */
    ARRAY(struct qres_row_group) parts;
    uint64_t first_group;
    uint64_t end_group;
    struct qres_counts counts; /* omissions that have not been reported */
    struct unconverted unconverted;
    const char *unconverted_path; /* the first file with such cells; or NULL */
    bool keeps_omissions;         /* the caller reports both */
    struct fault fault;
    const char *path; /* of the latest row group */
    struct qres_batch batch;
    struct batch_columns *columns; /* the memory of `batch` */
};

/* ---- dataset_paths.c ---------------------------------------------------- */

/* Sets `files` and `root`, and reporter.blamed after an error. */
int dataset_list(struct qres_dataset *dataset,
                 const struct qres_dataset_plan *plan, struct fault *fault);
/* The file, directory or pattern that an input stands for. */
const char *dataset_place(const struct qres_input *input);
/* Whether a path names one table, and neither a directory nor a pattern. */
bool dataset_is_single(const char *path);

/* ---- dataset_schema.c --------------------------------------------------- */

/* Adds the columns of a file, and sets `columns` as in struct dataset_file. */
int dataset_schema_add(struct dataset_schema *schema,
                       const struct qres_file *file, bool is_alone,
                       struct u32_array *columns, struct fault *fault);
/* Adds a copy of a column. Returns 0 or QRES_E_MEMORY. */
int dataset_schema_append(struct dataset_schema *schema,
                          const struct qres_field *field,
                          const struct qres_logical *type);
/* Decides the types that depend on all files. */
void dataset_schema_finish(struct dataset_schema *schema);
/*
 * Gives mixed types the narrowest type that holds them instead of 64 bits, as
 * the Python package promises. Call it before the first scan.
 */
void dataset_schema_narrow(struct qres_dataset *dataset);
void dataset_schema_report(const struct qres_dataset *dataset);
/* Makes a file read words as null where the dataset has numbers. */
void dataset_schema_apply(const struct dataset_schema *schema,
                          const struct u32_array *columns,
                          struct qres_file *file);
/* Removes the columns; `distinct` and `strings` stay. */
void dataset_schema_clear(struct dataset_schema *schema);
void dataset_schema_free(struct dataset_schema *schema);

/* ---- dataset_partitions.c ----------------------------------------------- */

/* Adds the partition keys and the file name to a finished schema. */
int dataset_add_path_columns(struct qres_dataset *dataset,
                             const struct qres_dataset_plan *plan,
                             struct fault *fault);
/* One row with the value that a file's path gives a column; or NULL. */
const struct qres_cells *dataset_path_value(const struct qres_dataset *dataset,
                                            uint64_t file, uint32_t field);
void dataset_free_path_columns(struct qres_dataset *dataset);

/* ---- dataset_repeats.c -------------------------------------------------- */

/*
 * Sets `is_dropped` of listed text files whose rows a .qres file also has, and
 * warns. The first `field_count` columns are compared. Returns 0,
 * QRES_E_MEMORY or QRES_E_CANCEL; damage is reported when its rows are read.
 */
int dataset_find_repeats(struct qres_dataset *dataset, uint32_t field_count);

/* ---- dataset_open.c ----------------------------------------------------- */

/* What was decided for a dataset, so that another process can read a part. */
struct dataset_preset {
    const struct qres_field *fields;
    const struct qres_logical *types;
    uint64_t field_count; /* 0: the columns are decided again */
    uint8_t date_order;
    const char *root;
    const char *directory;
    /* [inputs] limits each file to the rows that it had; or NULL. */
    const struct dataset_member *members;
};

/* Valid until the dataset is closed. */
struct dataset_preset dataset_preset_of(const struct qres_dataset *dataset);
/*
 * Like qres_dataset_open_plan. With a preset, which is copied, the inputs must
 * be among the `paths` of its dataset, and opening reports no notices.
 */
int dataset_open_preset(struct qres_dataset **dataset,
                        const struct qres_dataset_plan *plan,
                        const struct qres_options *options,
                        const struct dataset_preset *preset,
                        struct qres_error *error);
/* Appends the files that NULL-terminated paths stand for, without opening. */
int dataset_list_names(const char *const *paths,
                       const struct qres_options *options,
                       struct string_array *names, struct qres_error *error);
struct scan_table dataset_table(const struct qres_dataset *dataset);
/* Removes the callbacks and threads. */
void dataset_mute(struct qres_options *options);
/* Closes and removes the files that have `is_dropped`. Returns their number. */
size_t dataset_drop_files(struct qres_dataset *dataset);
/* Reports a fault of the file `path`, and returns its code. */
int dataset_fail(const struct qres_dataset *dataset, const char *path,
                 const struct fault *fault, struct qres_error *error);
/* Passes a notice about `path`, unless the text is empty. */
void dataset_warn(const struct qres_dataset *dataset, const char *path,
                  const char *format, ...) PRINTF_LIKE(3, 4);

static inline bool dataset_is_local(const struct qres_input *input) {
    return input->bytes == NULL && input->read == NULL;
}

#endif
