/*
 * lake_log.h: checks the logs of Delta Lake and Iceberg tables.
 *
 * Module: file/dataset. Spec: spec/inference.md 9.2.
 */
#ifndef QRES_HOST_LAKE_LOG_H
#define QRES_HOST_LAKE_LOG_H

#include <stdbool.h>
#include <stddef.h>

#include "base_collections.h"
#include "qres-scan.h"

/* The files of a directory or archive. Paths use '/'. */
struct lake_listing {
    struct qres_input *logs; /* [log_count] see lake_is_log; get reordered */
    size_t log_count;
    const char *const *paths; /* [path_count] files that are not skipped */
    size_t path_count;
    size_t next; /* the first log that has not been checked; initially 0 */
};

struct lake_verdict {
    char root[4096]; /* the table's directory, with a final slash; or "" */
    bool is_refused;
    char text[200]; /* the error, or otherwise a warning */
};

/* Whether a file is a commit, a checkpoint or the metadata of such a table. */
bool lake_is_log(const char *path);

/* Adds the logs in a local directory, if it is named like one that has some. */
int lake_list_logs(const char *directory, struct string_array *paths);

/*
 * Judges the next table. A Parquet checkpoint is used only if its input yields
 * the actions as JSON Lines. Returns 1, 0 after the last, or QRES_E_MEMORY.
 */
int lake_check_next(struct lake_listing *listing, struct lake_verdict *verdict);

#endif
