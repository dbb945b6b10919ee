/*
 * row_restore.h: adds missing rows from a backup to a state directory.
 *
 * Module: replica/backup. Spec: spec/backup_format.md, "Restoring rows".
 * Recorders may be running.
 */
#ifndef QRES_HOST_ROW_RESTORE_H
#define QRES_HOST_ROW_RESTORE_H

#include "state_paths.h"
#include "store_row.h"

struct row_restore {
    const char *state;
    const char *source;      /* a copy of the backup, which is modified */
    const char *measurement; /* NULL: all */
    const char *database;    /* NULL: all */
    struct ns_range range;
    const char *origin; /* from change_notes_origin() */
    void (*warn)(const char *text);

    /* Results. Those of several sources add up. */
    bool has_database; /* a source has the one that is named */
    uint64_t row_count;
    uint64_t unmerged_count; /* of those, the rows that merge with no copy */
    uint64_t present_count;  /* rows that were not missing */
    uint64_t hour_count;     /* of retained rollups, for each set of tags */
    uint64_t present_hour_count;
    uint64_t alert_count;   /* past alerts that were missing */
    uint64_t skipped_count; /* rows and hours; `warn` has reported them */
};

/* False if the path, below a state directory, belongs to no stream's rows. */
bool row_restore_measurement(const char *path, char name[STREAM_NAME_SIZE]);
/* Whether the copy needs a file of the backup. `restore` is such a struct. */
bool row_restore_needs(const void *restore, const char *path);
/* It replaces no row, and can be repeated after an error or a crash. */
int row_restore_run(struct row_restore *restore, struct fault *fault);

#endif
