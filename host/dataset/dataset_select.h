/*
 * dataset_select.h: which entries of a listing are read, and which get a
 * warning.
 *
 * Module: dataset. Datasets and the Python package both follow these rules.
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
    DATASET_DIRECTORY_TEXT /* also .csv, .csv.gz and .npy files */
};

struct dataset_listing {
    const char *const *paths; /* [count]; a remote directory ends in '/' */
    size_t count;
    enum dataset_origin origin;
    bool is_remote;    /* only the names are examined */
    const char *prior; /* as in qres_options */
};

/* Each is a complete warning, or "". */
struct dataset_omissions {
    char skipped[DATASET_WARNING_SIZE]; /* other formats and subdirectories */
    char copies[DATASET_WARNING_SIZE];  /* such as a.csv beside a.qres */
};

/*
 * Sets `is_read` [count]. A text file is skipped silently if the .qres file of
 * the same name contains all of it. Returns 0 or QRES_E_MEMORY.
 */
int dataset_select(const struct dataset_listing *listing, bool *is_read,
                   struct dataset_omissions *omissions);

#endif
