/*
 * damage_report.h: damage reports, and manifests that reveal lost files.
 *
 * Module: file/wal.
 */
#ifndef QRES_HOST_DAMAGE_REPORT_H
#define QRES_HOST_DAMAGE_REPORT_H

#include <stdbool.h>
#include <stdint.h>

#include "base_collections.h"

struct fault;

/* ==== Damage report (damage_report.c) ===================================== */

/*
 * The known damage and losses of a state directory. Spec: spec/damage.md 4. The
 * process that finds a problem records it, and recorders and queries read the
 * list.
 */

#define DAMAGE_REPORTS_FILE "damage/reports"
#define DAMAGE_LAST_DAY     99991231

enum damage_kind {
    DAMAGE_UNREADABLE, /* these two end when the file is restored */
    DAMAGE_MISSING,
    DAMAGE_LOST, /* ends when the operator accepts it */
    DAMAGE_KIND_COUNT
};

extern const char *const damage_kind_names[DAMAGE_KIND_COUNT];

/* The kind and the file identify a report. */
struct damage_report {
    enum damage_kind kind;
    uint32_t first_day; /* of the affected rows, such as 20261220 */
    uint32_t last_day;
    char file[384]; /* below the state directory */
    char reason[200];
};

ARRAY_STRUCT(damage_list, struct damage_report);

/* The number, such as 20261220, of a date such as 2026-12-20. */
uint32_t archive_day_number(const char *date);
/* The days follow from the name of the file. */
struct damage_report damage_report_make(enum damage_kind kind, const char *file,
                                        const char *reason);
struct damage_report damage_report_of_missing(const char *file);
/* Sequences of a stream that are neither stored nor logged. */
struct damage_report damage_report_of_gap(const char *stream, uint64_t count);
/* Parses a line of the list, without its checksum. */
bool damage_report_parse(const char *line, struct damage_report *report);
/*
 * Finds the data file that the error of a reader begins with, or the log that
 * it names. False if there is none, or if the cause is not its content.
 */
bool damage_report_of_error(const struct fault *error,
                            struct damage_report *report);
/* Fails a read with QRES_E_GAP, and names the file, its days and the remedy. */
int damage_report_fail(const struct damage_report *report, struct fault *fault);
/* Rewrites the error of a reader like that, if it is damage. */
int damage_explain(struct fault *error);

bool damage_list_has(const struct damage_list *list, enum damage_kind kind,
                     const char *file);
/* Fills an empty list. Damage to the list itself becomes one of its reports. */
int damage_list_read(struct damage_list *list, const char *state,
                     struct fault *fault);
/*
 * Durably adds reports, and removes those of `ended` that `found` lacks. Writes
 * nothing if that changes nothing.
 */
int damage_list_update(const char *state, const struct damage_list *found,
                       const struct damage_list *ended, struct fault *fault);
int damage_record(const char *state, struct damage_report report,
                  struct fault *fault);
/* Records the error of a reader, if possible and if it is damage. */
void damage_record_error(const char *state, const struct fault *error);

/* ==== Manifest (manifest.c) =============================================== */

/*
 * The names of the files that a stream should have. Spec: spec/damage.md 2. A
 * manifest only reveals missing files, so it may lag behind or be lost, and
 * normally needs no sync.
 */

#define MANIFEST_OF_SERIES "%s/manifest/series/%s"
#define MANIFEST_OF_DAYS   "%s/manifest/days/%s"

/* Creates the directories of a manifest, if possible. */
void manifest_prepare(const char *path);
/* Sorts the names, and writes them unless the manifest already has them. */
int manifest_write(const char *path, struct string_array *names,
                   bool has_missing, struct fault *fault);
/* Before files are removed on purpose: durably keeps only the missing ones. */
int manifest_reduce(const char *path, const struct string_array *missing,
                    struct fault *fault);
/*
 * Appends the missed and lost files of those days that have a witness in a
 * directory, such as "wal" (expected_files.h). Returns 0, QRES_E_MEMORY or
 * QRES_E_IO.
 */
int manifest_find_missed(const char *state, const char *directory,
                         uint32_t first_day, uint32_t last_day,
                         struct damage_list *found);
bool manifest_lists(const struct string_array *names, const char *name);
/* Whether a day file is absent, and its tail does not stand in for it. */
bool day_is_missing(const char *path);
/* Fills an empty list with the names of the missing files of some days. */
int day_manifest_missing(const char *state, const char *stream,
                         uint32_t first_day, uint32_t last_day,
                         struct string_array *missing);

/* ==== Stream losses (manifest.c) ========================================== */

/* A stream, and the days that a reader needs. Spec: spec/damage.md 5. */
struct loss_search {
    const char *state;
    const char *stream;
    uint32_t first_day;
    uint32_t last_day;
    bool needs_rollups; /* those of expired rows */
    bool has_tails;     /* whose latest rows are in the logs; or may have */
};

/* Appends its missing day files. */
int day_manifest_report(const struct loss_search *search,
                        struct damage_list *found);
/* Appends its missing files, except segments, and its unaccepted losses. */
int stream_losses_list(const struct loss_search *search,
                       struct damage_list *found);

#endif
