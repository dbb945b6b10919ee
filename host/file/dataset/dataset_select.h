/*
 * dataset_select.h: which entries of a listing are read, and which get a
 * warning.
 *
 * Module: file/dataset. The rules are in docs/reference/datasets.md.
 */
#ifndef QRES_DATASET_SELECT_H
#define QRES_DATASET_SELECT_H

#include <stdbool.h>
#include <stddef.h>

#define DATASET_WARNING_SIZE 400

enum dataset_origin {
    DATASET_LIST,          /* every entry is read */
    DATASET_PATTERN,       /* all but other copies of a table */
    DATASET_DIRECTORY,     /* .qres files */
    DATASET_DIRECTORY_TEXT /* also text tables and arrays */
};

struct dataset_listing {
    const char *const *paths; /* [count] files */
    size_t count;
    enum dataset_origin origin;
    bool is_remote;    /* only the names are examined */
    const char *prior; /* as in qres_options */
};

/* Each is a complete warning, or "". */
struct dataset_omissions {
    char skipped[DATASET_WARNING_SIZE]; /* other formats */
    char copies[DATASET_WARNING_SIZE];  /* such as a.csv beside a.qres */
};

/*
 * Sets `is_read` [count]. A text file is skipped silently if the .qres file of
 * the same name contains all of it. Returns 0 or QRES_E_MEMORY.
 */
int dataset_select(const struct dataset_listing *listing, bool *is_read,
                   struct dataset_omissions *omissions);

/* Whether recursion passes over a name. Paths of directories end in '/'. */
bool dataset_skips_directory(const char *path, enum dataset_origin origin);
/* Whether it is neither a partition nor always skipped. */
bool dataset_is_plain_directory(const char *path);
/* It is local unless `remote_file` is the relative path of a file in it. */
bool dataset_holds_series(const char *path, const char *remote_file);
/* For a daily file of a stream, the length of its directory; otherwise 0. */
size_t dataset_stream_size(const char *remote_file);
/* Whether a local directory is within a stream's, and may contain tables. */
bool dataset_is_in_stream(const char *path);

#endif
