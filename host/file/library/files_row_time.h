/*
 * files_row_time.h: the timestamp columns of an open file, text or typed.
 *
 * Module: file/library. Spec: spec/inference.md 7.3.
 */
#ifndef QRES_HOST_FILES_ROW_TIME_H
#define QRES_HOST_FILES_ROW_TIME_H

#include "qres-files.h"
#include "time_check.h"
#include "time_columns.h"

struct batch_schema;
struct print_job;

/*
 * Finds the columns that time ranges apply to. `is_given` is set only if a user
 * chose them. Otherwise `rival` has any other columns that fit as well, or that
 * a new file with these rows would use. Decodes the first row group.
 */
int files_row_time(const struct qres_file *file, struct time_columns *times,
                   struct fault *fault);

/* The same without `rival`, which usually needs no rows. */
int files_current_time(const struct qres_file *file, struct time_columns *times,
                       struct fault *fault);
/* Whether a user has stated the time format, now or when it was written. */
bool files_has_chosen_format(const struct qres_file *file);

/*
 * files_time_check.c: tests `key` against at most 4,096 rows from four places.
 * Unless `has_labels` is NULL, it gets the result of time_check_has_labels.
 */
int files_check_row_times(const struct qres_file *file,
                          const struct time_key *key,
                          struct time_verdict *verdict, bool *has_labels,
                          struct fault *fault);

/* Clock times. A missing bound is INT64_MIN or INT64_MAX. */
struct clock_range {
    int64_t from;
    int64_t to;
    bool is_given;
};

struct clock_range files_read_range(const char *start, const char *stop,
                                    const char *format);
/* False if no reading of the dates of a text table is in the range. */
bool files_range_may_touch(const struct qres_file *file, const char *start,
                           const char *stop);
/* Refuses a range whose rows depend on a doubt of the verdict. */
int files_check_range(const struct qres_file *file,
                      const struct time_columns *own,
                      const struct clock_range *range,
                      struct time_verdict *verdict, struct fault *fault);
/* The same for the range of a query, with a cheaper test of the rows. */
int files_check_query(const struct print_job *job, struct fault *fault);

/*
 * Writes the value of qres_options.time that gives a copy with these columns
 * the same row times; "" if the copy must decide. Only the names of the fields
 * are used. Returns whether a user made the choice.
 */
bool files_time_for_copy(const struct qres_file *file,
                         const struct qres_field *fields, uint32_t count,
                         char out[TIME_NOTE_SIZE]);

/* Whether the row times of a text table differ in their UTC offset. */
bool files_has_mixed_offsets(const struct qres_file *file);

/*
 * Passes a notice if the typed columns `target` give the rows of a text table
 * other clock times.
 */
void files_notify_lost_offsets(const struct qres_file *file,
                               const struct batch_schema *target);

/* The same after an append, if the row times of `path` have a zone. */
void files_check_appended_offsets(const char *path, const char *input,
                                  const struct qres_options *options);

#define FILES_TIME_TEXT_SIZE 320

/* Names the timestamp columns and their format; false if there are no rows. */
bool files_describe_time(const char *path, const char *prior,
                         char out[FILES_TIME_TEXT_SIZE]);

/* Whether a file exists, and `time` does not name its timestamp columns. */
bool files_has_other_time(const char *path, const char *time);

/* ==== Zones of time ranges (files_zones.c) ================================ */

#define FILES_ZONE_SIZE 64

/* Whether it is neither NULL, UTC nor an offset such as "+02:00". */
bool files_zone_is_named(const char *zone);
/* Finds the zone of the row times, if they are read as UTC although local. */
bool files_find_zone(const struct qres_file *file, char zone[FILES_ZONE_SIZE]);
/*
 * If a bound, which may be NULL, lacks an offset, points it to a copy in `room`
 * with that of the zone. QRES_E_ARG if the zone's rules are unavailable.
 */
int files_place_bound(const char *zone, const char **bound,
                      char room[QRES_MOMENT_TEXT_SIZE], struct fault *fault);

#endif
