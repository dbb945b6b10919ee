/*
 * merge_job.h: rewrites tables into one file, which appears on commit.
 *
 * Module: file/dataset; public header: qres-merge.h. An append that adds
 * columns writes to the uncommitted copy, so that both changes are one atomic
 * step.
 */
#ifndef QRES_MERGE_JOB_H
#define QRES_MERGE_JOB_H

#include "joined.h"
#include "qres-merge.h"

struct merge_job;

/* What it points to must stay valid until merge_close. */
struct merge_request {
    const char *const *paths; /* [path_count], at least 1 */
    size_t path_count;
    struct qres_merge_plan plan;
    struct qres_options options;
    uint32_t group_rows; /* 0: the default */
    /* Further inputs contribute their columns, but no rows. */
    bool adds_columns_only;
    /* With adds_columns_only: [field_count] as for qres_add_columns. */
    const struct qres_field *fields;
    const struct qres_logical *types;
    uint64_t field_count;
    /*
     * So many fields, which come first, are new types for columns of a typed
     * table. QRES_E_RANGE if one of these columns has a value.
     */
    uint32_t retyped_count;
    const char *note; /* of a typed table; NULL keeps that of the file */
    /* NULL: output_open. */
    int (*open_output)(struct output *output, const char *path, bool force,
                       struct fault *fault);
};

/*
 * Locks the output until merge_close, and writes the result to a temporary
 * file. Errors also go to the `failure` callback of the options.
 */
int merge_open(struct merge_job **merge, const struct merge_request *request,
               struct qres_error *error);
/* The temporary file; NULL if adds_columns_only has nothing to change. */
const char *merge_copy_path(const struct merge_job *merge);
const struct qres_merged *merge_result(const struct merge_job *merge);
/* Gives the temporary file its name, and then reports the notices. */
int merge_commit(struct merge_job *merge, struct qres_error *error);
/* Discards a result that was not committed. Accepts NULL. */
void merge_close(struct merge_job *merge);

/* Whether the path is a .qres file, or has only a write-ahead log so far. */
bool merge_is_stored(const char *path);
/* Like joined_add, for the text that a .qres file restores. */
int merge_join_stored(struct joined *joined, const char *path,
                      const struct qres_options *options, struct fault *fault);

#endif
