/*
 * files_dates.h: one date order for all files of a table.
 *
 * Module: file/library. Rules: spec/inference.md. Open the files, add each in
 * the order of their rows, decide, and apply the result before a file is first
 * used. `option` is as in "Time warning" in time_columns.h.
 */
#ifndef QRES_HOST_FILES_DATES_H
#define QRES_HOST_FILES_DATES_H

#include <stdbool.h>
#include <stdint.h>

#include "source_format.h"
#include "time_columns.h"

struct qres_file;

#define FILES_DATES_NAME_SIZE 101

struct printer;

struct dated_file {
    char name[FILES_DATES_NAME_SIZE]; /* the end of its path */
    char column[COLUMN_NAME_SIZE];
    char format[QRES_MOMENT_FORMAT_SIZE]; /* "": no file */
};

/* Zeroed: no files. */
struct files_dates {
    struct dated_file certain;     /* the first that decides its own order */
    struct dated_file contrary;    /* the first that decides on another */
    struct dated_file ambiguous;   /* the first of the others */
    struct date_evidence evidence; /* of all of these others */
};

/*
 * Returns whether the dates of the file are ambiguous by themselves. A file
 * that cannot be read is ignored, because reading its rows reports the error.
 */
bool files_dates_add(struct files_dates *dates, const struct qres_file *file);
/* Returns the order for the ambiguous files. warning->text may be empty. */
uint8_t files_dates_decide(const struct files_dates *dates, const char *option,
                           struct qres_error *warning);
void files_dates_apply(struct qres_file *file, uint8_t order);

/*
 * Whether the timestamps of a file's rows are still ambiguous; if so, fills in
 * the warning. Call it after qres_file_info has returned fields.
 */
bool files_dates_warning(const struct qres_file *file, const char *option,
                         struct qres_error *warning);
/* Passes a notice for each ambiguous timestamp column that `printer` reads. */
void files_dates_notify(const struct qres_file *file,
                        const struct printer *printer);

#endif
