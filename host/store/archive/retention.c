/*
 * retention.c: finds the age of each file and deletes the oldest.
 *
 * Module: store/archive.
 */
#include "store_archive_private.h"

#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "day_files.h"
#include "directories.h"
#include "expected_files.h"
#include "file_wal.h"
#include "retention.h"
#include "series_log.h"
#include "stream_catalog.h"
#include "wall_clock.h"

#define DAY_S INT64_C(86400)

/* A disk is nearly full if its free space is below both. */
#define FREE_SIZE_MIN (UINT64_C(256) << 20)
#define FREE_DIVISOR  10 /* of its size */

/* The last readings of a wrong clock may not have been recorded. */
#define MISDATED_MARGIN_S 3600

struct aged_file {
    const struct stream_catalog *catalog;
    struct catalog_file *stored;
    struct rollup_file *rollup; /* the current one, or NULL */
    uint64_t size;              /* of both */
    uint32_t day;               /* from which its age counts */
    bool is_past_policy;        /* older than the duration of its policy */
    bool is_spared;             /* by the guard */
};

struct pass {
    const char *state;
    struct dir_list streams;
    ARRAY(struct stream_catalog) catalogs; /* numbered like them */
    struct u32_array policy_days; /* the oldest that each keeps, or 0 */
    ARRAY(struct aged_file) files;
    char date[ARCHIVE_DAY_SIZE]; /* of today */
    uint32_t today;
    uint32_t recent_day;        /* no file from this day on is deleted */
    uint32_t oldest_day;        /* that `days` keeps; or 0 */
    uint32_t oldest_rollup_day; /* UINT32_MAX: no rollup is retained */
    uint32_t misdated_first;
    uint32_t misdated_last;     /* 0: there is no such period */
    struct segment_list locked; /* of the last segment that was changed */
    struct series_log log;      /* of that stream */
    const char *locked_stream;  /* or NULL */
};

/* The record that rows of a day file have arrived today. */
#define TODAYS_ARRIVAL(pass, file)                                             \
    STATE_PATH(ARRIVALS_DIRECTORY ARRIVAL_NAME, (pass)->state,                 \
               (file)->catalog->stream,                                        \
               strrchr((file)->stored->path, '/') + 1, (pass)->date)

static void unlock_stream(struct pass *pass) {
    segment_list_free(&pass->locked);
    series_log_free(&pass->log);
}

/*
 * Locking lists all segments, so consecutive changes share one lock. While the
 * stream is being merged, this fails, and the change is left to the next pass.
 */
static bool lock_stream(struct pass *pass, const char *stream) {
    struct fault ignored = {0};

    if (pass->locked_stream != stream) {
        unlock_stream(pass);
        pass->locked_stream = stream;
        (void)series_log_read(&pass->log, pass->state, stream,
                              &(struct fault){0});
        if (segment_list_lock(&pass->locked, pass->state, stream, false,
                              &ignored) != QRES_OK) {
            segment_list_free(&pass->locked);
        }
    }
    return pass->locked.is_locked;
}

/* ---- listing ------------------------------------------------------------ */

/* Whether that day of arrival was read from a clock that has since been set. */
static bool is_misdated(const struct pass *pass, uint32_t day) {
    uint32_t set_day = segment_day(CLOCK_SET_S);

    return day < pass->today &&
           ((day < set_day && pass->today >= set_day) ||
            (day >= pass->misdated_first && day <= pass->misdated_last));
}

static int redate(struct pass *pass, const struct aged_file *file,
                  struct fault *fault) {
    if (!catalog_is_segment(file->stored)) {
        return state_file_mark(TODAYS_ARRIVAL(pass, file), fault);
    }
    return lock_stream(pass, file->catalog->stream) &&
                   segment_list_redate(&pass->locked, &file->stored->extent,
                                       pass->today,
                                       &(struct fault){0}) == QRES_OK
               ? QRES_OK
               : fault_set(fault, QRES_E_IO,
                           "cannot correct the arrival date of %s",
                           file->stored->path);
}

/* The oldest day that an age limit keeps; 0 without a limit. */
static uint32_t find_oldest_day(const struct retention_clock *clock,
                                unsigned days) {
    int64_t oldest_s = clock->now_s - retention_clock_days(clock, days) * DAY_S;

    return days != 0 && oldest_s >= 0 ? segment_day(oldest_s) : 0;
}

static int add_files(struct pass *pass, struct stream_catalog *catalog,
                     uint32_t policy_day, struct fault *fault) {
    RETURN_IF_ERROR(
        stream_catalog_read_arrivals(catalog, pass->recent_day, fault));
    for (size_t i = 0; i < catalog->files.count; i++) {
        struct aged_file file = {.catalog = catalog,
                                 .stored = &catalog->files.items[i]};
        struct segment *extent = &file.stored->extent;

        if (catalog->rollups.count != 0) {
            bool has_tail;
            const struct rollup_file name =
                stream_catalog_rollup(catalog, i, &has_tail);

            file.rollup = rollup_list_match(&catalog->rollups, &name);
        }
        if (is_misdated(pass, extent->arrival_day)) {
            RETURN_IF_ERROR(redate(pass, &file, fault));
            extent->arrival_day = pass->today;
        }
        file.size =
            extent->size + (file.rollup != NULL ? file.rollup->size : 0);
        file.day = segment_expiry_day(extent);
        file.is_past_policy =
            file.day < policy_day && catalog_is_segment(file.stored);
        RETURN_IF_ERROR(fault_code(fault, ARRAY_PUSH(&pass->files, file)));
    }
    return QRES_OK;
}

/* The segments of a stream and a day stay together, for lock_stream(). */
static uint64_t rank_file(const struct aged_file *file) {
    return (uint64_t)file->day << 32 |
           (catalog_is_segment(file->stored) ? UINT32_MAX
                                             : file->stored->extent.first_day);
}

static int compare_files(const void *left, const void *right) {
    const struct aged_file *a = left;
    const struct aged_file *b = right;

    if (rank_file(a) != rank_file(b)) {
        return rank_file(a) < rank_file(b) ? -1 : 1;
    }
    return a->catalog != b->catalog ? (int)(a->catalog - b->catalog)
                                    : (int)(a->stored - b->stored);
}

/*
 * Lists the files of all streams, the oldest first. A stream that cannot be
 * listed must not let the others fill the disk, so it is skipped. Without the
 * list of its rollups, rows would be deleted whose rollups are not retained.
 */
static int list_files(struct pass *pass, const struct retention *limits,
                      struct retention_result *outcome, struct fault *fault) {
    RETURN_IF_ERROR(archive_open_streams(&pass->streams, pass->state, fault));
    if (ARRAY_PAD(&pass->catalogs, pass->streams.names.count) != QRES_OK ||
        ARRAY_PAD(&pass->policy_days, pass->streams.names.count) != QRES_OK) {
        return fault_memory(fault);
    }
    for (size_t i = 0; i < pass->catalogs.count; i++) {
        struct stream_catalog *catalog = &pass->catalogs.items[i];
        const char *stream = pass->streams.names.items[i];
        struct fault unlisted = {0};
        struct fault ignored = {0};
        unsigned days = limits->databases != NULL
                            ? database_stream_days(limits->databases, stream)
                            : 0;

        if (stream[0] == '.' ||
            (days == 0 && limits->days == 0 && limits->bytes == 0 &&
             pass->misdated_last == 0)) {
            continue;
        }
        pass->policy_days.items[i] = find_oldest_day(limits->clock, days);
        if (stream_catalog_read(
                catalog, pass->state, stream,
                pass->oldest_rollup_day != UINT32_MAX ? &unlisted : &ignored,
                &unlisted) == QRES_OK) {
            RETURN_IF_ERROR(
                add_files(pass, catalog, pass->policy_days.items[i], fault));
        } else if (outcome->unlisted[0] == '\0' &&
                   archive_is_stream(&pass->streams, stream)) {
            memcpy(outcome->unlisted, stream, strlen(stream) + 1);
            outcome->unlisted_fault = unlisted;
        }
    }
    ARRAY_SORT(&pass->files, compare_files);
    return QRES_OK;
}

/* ---- deleting ----------------------------------------------------------- */

/*
 * A recorder adds rows only while it holds the lock of the write-ahead log, and
 * records their arrival first. If there is no log, a new one stays untouched.
 */
static bool delete_file(const struct pass *pass, const struct aged_file *file) {
    struct fault ignored = {0};
    struct row_tail tail;
    bool is_deleted = false;

    (void)row_tail_claim(&tail, file->stored->path, true, &ignored);
    if ((tail.fd < 0 || tail.is_own) &&
        access(TODAYS_ARRIVAL(pass, file), F_OK) != 0 &&
        (!tail.is_own || expected_remove(EXPECTED_TAIL, tail.path))) {
        is_deleted = day_manifest_unlink(file->stored->path) == 0;
        if (is_deleted) {
            (void)unlink(STATE_PATH(DAY_CUTS_PATH, file->stored->path));
        }
        if (tail.is_own) {
            is_deleted |= unlink(tail.path) == 0;
        }
    }
    row_tail_close(&tail);
    return is_deleted;
}

static bool delete_rows(struct pass *pass, const struct aged_file *file) {
    return catalog_is_segment(file->stored)
               ? segment_list_delete(&pass->locked, &file->stored->extent,
                                     &(struct fault){0}) == QRES_OK
               : delete_file(pass, file);
}

/* Without the segment, the values that it replaces would count again. */
static bool has_predecessor(const struct segment_list *list,
                            const struct segment *segment) {
    bool exists = false;

    for (size_t i = 0; i < list->count && !exists; i++) {
        if (rollup_is_successor(segment, &list->segments[i])) {
            char *path = segment_path(list, &list->segments[i]);

            exists = path == NULL || access(path, F_OK) == 0;
            free(path);
        }
    }
    return exists;
}

static int stop_at_row(void *context, const struct logged_row *row) {
    (void)context;
    (void)row;
    return QRES_E_EXISTS;
}

/* Without the segment, a checkpoint would store those rows again. */
static bool has_logged_rows(const struct pass *pass,
                            const struct segment *segment) {
    const struct logged_range range = {INT64_MIN, INT64_MAX,
                                       segment->first_sequence,
                                       segment->end_sequence - 1};

    return logged_stream_rows(series_log_find(&pass->log, pass->locked_stream),
                              range, stop_at_row, NULL) == QRES_E_EXISTS;
}

/* spec/rollups.md 1. The lock of the stream keeps compaction out. */
static bool replace_by_rollup(struct pass *pass, const struct aged_file *file) {
    const char *directory = file->catalog->rollups.directory;
    struct fault ignored = {0};
    int lock = rollup_lock(directory, false);
    bool is_deleted;

    if (lock < 0) {
        return false;
    }
    is_deleted = rollup_rename(directory, file->rollup, file->day, &ignored) ==
                     QRES_OK &&
                 delete_rows(pass, file);
    if (!is_deleted) {
        (void)rollup_rename(directory, file->rollup, 0, &ignored);
    }
    (void)close(lock);
    return is_deleted;
}

static bool needs_rollup(const struct pass *pass,
                         const struct aged_file *file) {
    return file->catalog->rollups.directory != NULL && !file->is_past_policy &&
           file->day >= pass->oldest_rollup_day;
}

static bool has_rollup(const struct aged_file *file) {
    return file->rollup != NULL && file->rollup->size != 0;
}

/* Returns whether the file was deleted. */
static bool expire(struct pass *pass, const struct aged_file *file,
                   bool is_urgent) {
    const char *directory = file->catalog->rollups.directory;
    const struct segment *extent = &file->stored->extent;
    bool is_retained = needs_rollup(pass, file);

    if (catalog_is_segment(file->stored) &&
        (!lock_stream(pass, file->catalog->stream) ||
         has_logged_rows(pass, extent) ||
         (is_retained && !is_urgent &&
          has_predecessor(&pass->locked, extent)))) {
        return false;
    }
    if (is_retained && has_rollup(file)) {
        if (rollup_is_intact(directory, file->rollup)) {
            return replace_by_rollup(pass, file);
        }
        rollup_delete(directory, file->rollup); /* to be written again */
    }
    if ((is_retained && !is_urgent) || !delete_rows(pass, file)) {
        return false;
    }
    if (file->rollup != NULL) {
        rollup_delete(directory, file->rollup);
    }
    return true;
}

static void begin_pass(struct pass *pass, const struct retention *limits) {
    const struct retention_clock *clock = limits->clock;
    int64_t now_s = clock->now_s;
    unsigned rollup_days = retention_clock_days(clock, limits->rollup_days);

    archive_day_of(now_s, pass->date);
    pass->today = segment_day(now_s);
    pass->recent_day =
        segment_day(now_s - RETENTION_GRACE_S -
                    retention_clock_skipped_s(clock, RETENTION_GRACE_S));
    pass->oldest_rollup_day = rollup_days == 0
                                  ? UINT32_MAX
                                  : segment_day(now_s - rollup_days * DAY_S);
    pass->oldest_day = find_oldest_day(clock, limits->days);
    if (clock->misdated.last_s != 0) {
        pass->misdated_first = segment_day(clock->misdated.first_s);
        pass->misdated_last =
            segment_day(clock->misdated.last_s + MISDATED_MARGIN_S);
    }
}

static bool is_past_age(const struct pass *pass, const struct aged_file *file) {
    return file->day < pass->oldest_day || file->is_past_policy;
}

static bool is_over_size(const struct retention *limits,
                         const struct retention_result *result) {
    return limits->bytes != 0 && result->bytes > limits->bytes;
}

static bool is_disk_nearly_full(const char *path) {
    struct statvfs disk;

    return statvfs(path, &disk) == 0 &&
           disk.f_bavail < disk.f_blocks / FREE_DIVISOR &&
           (uint64_t)disk.f_bavail * disk.f_frsize < FREE_SIZE_MIN;
}

static bool is_needed(const struct retention_guard *guard,
                      const struct aged_file *file) {
    return guard->is_needed != NULL &&
           guard->is_needed(guard->context, file->catalog->stream, file->stored,
                            file->is_spared);
}

/* Returns false if the rest has to wait for maintenance. */
static bool delete_due(struct pass *pass, const struct retention *limits,
                       struct retention_result *result) {
    for (size_t i = 0; i < pass->files.count; i++) {
        struct aged_file *file = &pass->files.items[i];
        bool is_urgent = is_over_size(limits, result);

        if ((!is_past_age(pass, file) && !is_urgent) ||
            file->day >= pass->recent_day) {
            continue;
        }
        /* Newer files must not be deleted in place of one that waits. */
        if (is_urgent && !limits->has_maintenance_run &&
            needs_rollup(pass, file) && !has_rollup(file)) {
            return false;
        }
        file->is_spared = is_needed(&limits->guard, file);
        if (!file->is_spared && expire(pass, file, is_urgent)) {
            result->bytes -= file->size;
            result->deleted++;
        }
    }
    return true;
}

static void delete_spared(struct pass *pass, const struct retention *limits,
                          struct retention_result *result) {
    const struct retention_guard *guard = &limits->guard;

    for (size_t i = 0; i < pass->files.count; i++) {
        const struct aged_file *file = &pass->files.items[i];

        if (!file->is_spared || !(is_over_size(limits, result) ||
                                  (is_past_age(pass, file) &&
                                   is_disk_nearly_full(file->stored->path)))) {
            continue;
        }
        (void)is_needed(guard, file);
        if (expire(pass, file, true)) {
            guard->on_deleted(guard->context);
            result->bytes -= file->size;
            result->deleted++;
        }
    }
}

/* Rollups that outlived their rows end with the duration of their policy. */
static void delete_retained(const struct pass *pass,
                            struct retention_result *result) {
    for (size_t i = 0; i < pass->catalogs.count; i++) {
        const struct rollup_list *rollups = &pass->catalogs.items[i].rollups;

        for (size_t k = 0; k < rollups->count; k++) {
            const struct rollup_file *file = &rollups->files[k];

            if (file->retained_day != 0 && !file->has_source &&
                file->retained_day < pass->policy_days.items[i]) {
                rollup_delete(rollups->directory, file);
                result->deleted++;
            }
        }
    }
}

int retention_apply(const char *state, const struct retention *limits,
                    struct retention_result *result, struct fault *fault) {
    struct pass pass = {.state = state};
    int error;

    *result = (struct retention_result){0};
    begin_pass(&pass, limits);
    error = list_files(&pass, limits, result, fault);
    for (size_t i = 0; i < pass.files.count; i++) {
        result->bytes += pass.files.items[i].size;
    }
    if (error == QRES_OK && delete_due(&pass, limits, result)) {
        delete_spared(&pass, limits, result);
    }
    if (error == QRES_OK) {
        delete_retained(&pass, result);
    }
    if (limits->guard.on_end != NULL) {
        limits->guard.on_end(limits->guard.context);
    }
    for (size_t i = 0; i < pass.catalogs.count; i++) {
        struct stream_catalog *catalog = &pass.catalogs.items[i];

        if (result->deleted != 0 &&
            catalog->files.count > catalog->segments.count) {
            (void)day_manifest_update(state, catalog->stream, false,
                                      &(struct fault){0});
        }
        stream_catalog_free(catalog);
    }
    ARRAY_FREE(&pass.catalogs);
    ARRAY_FREE(&pass.policy_days);
    dir_list_close(&pass.streams);
    unlock_stream(&pass);
    ARRAY_FREE(&pass.files);
    return error;
}
