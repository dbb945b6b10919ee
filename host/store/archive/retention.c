/*
 * retention.c: finds the age of each file and deletes expired ones.
 *
 * Module: store/archive.
 */
#include "store_archive_private.h"

#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "expected_files.h"
#include "file_wal.h"
#include "retention_pass.h"
#include "segment_trim.h"
#include "wall_clock.h"

#define DAY_S        INT64_C(86400)
#define POLICY_LIMIT "retention policy"

/* A disk is nearly full if its free space is below both. */
#define FREE_SIZE_MIN (UINT64_C(256) << 20)
#define FREE_DIVISOR  10 /* of its size */

/* The last readings of a wrong clock may not have been recorded. */
#define MISDATED_MARGIN_S 3600

/* The record that rows of a day file have arrived today. */
#define TODAYS_ARRIVAL(pass, file)                                             \
    STATE_PATH(ARRIVALS_DIRECTORY ARRIVAL_NAME, (pass)->state,                 \
               (file)->catalog->stream,                                        \
               strrchr((file)->stored->path, '/') + 1, (pass)->date)

static void report_removal(struct retention_pass *pass) {
    if (pass->removal.stream != NULL) {
        pass->limits->on_removed(&pass->removal);
    }
    pass->removal.stream = NULL;
}

/* Adjacent months of a stream are reported together. */
static void add_removal(struct retention_pass *pass,
                        struct retention_removal next) {
    struct retention_removal *all = &pass->removal;

    pass->result->deleted++;
    if (all->stream != next.stream || strcmp(all->limit, next.limit) != 0 ||
        all->is_rollup != next.is_rollup ||
        segment_month(next.first_day) > segment_month(all->last_day) + 1 ||
        segment_month(all->first_day) > segment_month(next.last_day) + 1) {
        report_removal(pass);
        *all = next;
    }
    all->first_day =
        next.first_day < all->first_day ? next.first_day : all->first_day;
    all->last_day =
        next.last_day > all->last_day ? next.last_day : all->last_day;
}

void retention_note(struct retention_pass *pass, const struct aged_file *file,
                    struct segment days, uint64_t row_count) {
    const struct retention_guard *guard = &pass->limits->guard;
    uint64_t *size = &pass->result->bytes;
    const char *limit = pass->is_for_size      ? "keep-size"
                        : file->is_past_policy ? POLICY_LIMIT
                                               : "keep-days";

    if (file->is_spared) {
        guard->on_deleted(guard->context, row_count);
    }
    *size -= file->size < *size ? file->size : *size;
    add_removal(pass, (struct retention_removal){file->catalog->stream, limit,
                                                 days.first_day, days.last_day,
                                                 false});
}

void retention_pass_unlock(struct retention_pass *pass) {
    report_removal(pass);
    segment_list_free(&pass->locked);
    series_log_free(&pass->log);
    pass->locked_stream = NULL;
}

/* If this fails during a merge, the change is left to the next pass. */
bool retention_pass_lock(struct retention_pass *pass, const char *stream,
                         bool waits) {
    struct fault ignored = {0};

    if (pass->locked_stream != stream) {
        retention_pass_unlock(pass);
        pass->locked_stream = stream;
        if (segment_list_lock(&pass->locked, pass->state, stream, waits,
                              &ignored) != QRES_OK) {
            segment_list_free(&pass->locked);
        }
        (void)series_log_read(&pass->log, pass->state, stream,
                              &(struct fault){0});
    }
    return pass->locked.is_locked;
}

/* ---- listing ------------------------------------------------------------ */

/* Whether that day of arrival was read from a clock that has since been set. */
static bool is_misdated(const struct retention_pass *pass, uint32_t day) {
    uint32_t set_day = segment_day(CLOCK_SET_S);

    return day < pass->today &&
           ((day < set_day && pass->today >= set_day) ||
            (day >= pass->misdated_first && day <= pass->misdated_last));
}

static int redate(struct retention_pass *pass, const struct aged_file *file,
                  struct fault *fault) {
    if (!catalog_is_segment(file->stored)) {
        const char *name = strrchr(file->stored->path, '/') + 1;

        /* This record keeps the days from looking like an import. */
        if (file->stored->extent.arrival_day == file->stored->extent.last_day) {
            RETURN_IF_ERROR(state_file_mark(
                STATE_PATH(ARRIVALS_DIRECTORY ARRIVAL_NAME, pass->state,
                           file->catalog->stream, name, name),
                fault));
        }
        return state_file_mark(TODAYS_ARRIVAL(pass, file), fault);
    }
    return retention_pass_lock(pass, file->catalog->stream, false) &&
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

static int add_files(struct retention_pass *pass,
                     struct stream_catalog *catalog, uint32_t policy_day,
                     struct fault *fault) {
    bool is_summary =
        access(STATE_PATH(SUMMARY_MARK_PATH, pass->state, catalog->stream),
               F_OK) == 0;

    RETURN_IF_ERROR(
        stream_catalog_read_arrivals(catalog, pass->recent_day, fault));
    for (size_t i = 0; i < catalog->files.count; i++) {
        struct aged_file file = {.catalog = catalog,
                                 .stored = &catalog->files.items[i],
                                 .is_summary = is_summary};
        struct segment *extent = &file.stored->extent;

        if (catalog->rollups.count != 0) {
            bool has_tail;
            const struct rollup_file name =
                stream_catalog_rollup(catalog, i, &has_tail);

            file.rollup = rollup_list_match(&catalog->rollups, &name);
        }
        /* Rows that arrive on the day of their file leave no record. */
        if (!catalog_is_segment(file.stored) &&
            extent->last_day <= pass->today) {
            extent->arrival_day = segment_expiry_day(extent);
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

static int compare_arrivals(const void *left, const void *right) {
    const struct aged_file *a = left;
    const struct aged_file *b = right;
    uint64_t a_end = a->stored->extent.end_sequence;
    uint64_t b_end = b->stored->extent.end_sequence;

    return a->catalog != b->catalog ? (int)(a->catalog - b->catalog)
           : a_end != b_end         ? (a_end < b_end ? -1 : 1)
                                    : (int)(a->stored - b->stored);
}

static int compare_ages(const void *left, const void *right) {
    const struct aged_file *a = left;
    const struct aged_file *b = right;

    return a->day != b->day ? (a->day < b->day ? -1 : 1)
                            : compare_arrivals(a, b);
}

void retention_pass_sort(struct retention_pass *pass) {
    ARRAY_SORT(&pass->files, compare_arrivals);
}

/*
 * A stream that cannot be listed must not let the others fill the disk, so it
 * is skipped. Without the list of its rollups, rows would be deleted whose
 * rollups are not retained.
 */
int retention_pass_list(struct retention_pass *pass, size_t stream,
                        struct fault *fault) {
    const struct retention *limits = pass->limits;
    struct stream_catalog *catalog = &pass->catalogs.items[stream];
    const char *name = pass->streams.names.items[stream];
    struct fault unlisted = {0};
    struct fault ignored = {0};
    unsigned days = limits->databases != NULL
                        ? database_stream_days(limits->databases, name)
                        : 0;

    if (name[0] == '.' || (days == 0 && limits->days == 0 &&
                           limits->bytes == 0 && pass->misdated_last == 0)) {
        return QRES_OK;
    }
    pass->policy_days.items[stream] = find_oldest_day(limits->clock, days);
    stream_catalog_free(catalog);
    if (stream_catalog_read(catalog, pass->state, name,
                            pass->oldest_rollup_day != UINT32_MAX ? &unlisted
                                                                  : &ignored,
                            &unlisted) == QRES_OK) {
        return add_files(pass, catalog, pass->policy_days.items[stream], fault);
    }
    if (pass->result->unlisted[0] == '\0' &&
        archive_is_stream(&pass->streams, name)) {
        memcpy(pass->result->unlisted, name, strlen(name) + 1);
        pass->result->unlisted_fault = unlisted;
    }
    return QRES_OK;
}

/* ---- deleting ----------------------------------------------------------- */

/*
 * A recorder adds rows only while it holds the lock of the write-ahead log, and
 * records their arrival first. If there is no log, a new one stays untouched.
 */
static bool delete_file(const struct retention_pass *pass,
                        const struct aged_file *file) {
    struct fault ignored = {0};
    struct row_tail tail;
    bool is_deleted = false;

    (void)row_tail_try_claim(&tail, file->stored->path, &ignored);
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

static bool delete_rows(struct retention_pass *pass,
                        const struct aged_file *file) {
    return catalog_is_segment(file->stored)
               ? segment_list_delete(&pass->locked, &file->stored->extent,
                                     &(struct fault){0}) == QRES_OK
               : delete_file(pass, file);
}

/* Also true if that is unknown. */
static bool corrects_segment(const struct aged_file *file,
                             const struct tombstones *kept,
                             const char *earlier) {
    struct segment_reader pair[2] = {{0}, {0}};
    struct fault fault = {0};
    bool corrects = true;

    if (segment_reader_open(&pair[0], strdup(earlier), SEGMENT_LOADED,
                            &fault) == QRES_OK &&
        segment_reader_open(&pair[1], strdup(file->stored->path),
                            SEGMENT_LOADED, &fault) == QRES_OK) {
        pair[1].tombstones = kept;
        corrects = segments_share_rows(pair);
    }
    segment_reader_free(&pair[0]);
    segment_reader_free(&pair[1]);
    return corrects;
}

/*
 * Without the segment, the values that it replaces would count again. So would
 * those of a deleted segment that a power failure brings back.
 */
static bool hides_earlier_values(const struct segment_list *list,
                                 const struct aged_file *file,
                                 const struct tombstones *kept) {
    bool needs_sync = list->has_leftovers;
    bool hides = false;

    for (size_t i = 0; i < list->count && !hides; i++) {
        if (rollup_is_successor(&file->stored->extent, &list->segments[i])) {
            char *path = segment_path(list, &list->segments[i]);

            hides = path == NULL || (access(path, F_OK) == 0 &&
                                     corrects_segment(file, kept, path));
            needs_sync = true;
            free(path);
        }
    }
    return hides || (needs_sync && folder_keep(file->stored->path,
                                               &(struct fault){0}) != QRES_OK);
}

static int stop_at_row(void *context, const struct logged_row *row) {
    (void)context;
    (void)row;
    return QRES_E_EXISTS;
}

/* Without the segment, a checkpoint would store those rows again. */
static bool has_logged_rows(const struct retention_pass *pass,
                            const struct segment *segment) {
    const struct logged_range range = {INT64_MIN, INT64_MAX,
                                       segment->first_sequence,
                                       segment->end_sequence - 1};

    return logged_stream_rows(series_log_find(&pass->log, pass->locked_stream),
                              range, stop_at_row, NULL) == QRES_E_EXISTS;
}

bool retention_may_remove(struct retention_pass *pass,
                          const struct aged_file *file,
                          const struct tombstones *kept) {
    return retention_pass_lock(pass, file->catalog->stream, false) &&
           !has_logged_rows(pass, &file->stored->extent) &&
           !hides_earlier_values(&pass->locked, file, kept);
}

/* spec/rollups.md 1. The lock of the stream keeps compaction out. */
static bool replace_by_rollup(struct retention_pass *pass,
                              const struct aged_file *file) {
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

bool retention_needs_rollup(const struct retention_pass *pass,
                            const struct aged_file *file) {
    return file->catalog->rollups.directory != NULL && !file->is_past_policy &&
           file->day >= pass->oldest_rollup_day;
}

bool retention_verify_rollup(const struct aged_file *file) {
    const char *directory = file->catalog->rollups.directory;

    if (file->rollup == NULL || file->rollup->size == 0) {
        return false;
    }
    if (rollup_is_intact(directory, file->rollup)) {
        return true;
    }
    rollup_delete(directory, file->rollup);
    return false;
}

bool retention_is_needed(const struct retention_pass *pass,
                         const struct aged_file *file) {
    const struct retention_guard *guard = &pass->limits->guard;

    return guard->is_needed != NULL &&
           guard->is_needed(guard->context, file->catalog->stream, file->stored,
                            file->is_spared);
}

bool retention_expire(struct retention_pass *pass, const struct aged_file *file,
                      bool is_urgent) {
    bool needs_rollup = retention_needs_rollup(pass, file);
    bool is_retained = needs_rollup && retention_verify_rollup(file);

    if ((needs_rollup && !is_retained && !is_urgent) ||
        (catalog_is_segment(file->stored) &&
         !retention_may_remove(pass, file, NULL))) {
        return false;
    }
    if (file->is_spared) {
        (void)retention_is_needed(pass, file);
    }
    if (!(is_retained ? replace_by_rollup(pass, file)
                      : delete_rows(pass, file))) {
        return false;
    }
    if (!is_retained && file->rollup != NULL) {
        rollup_delete(file->catalog->rollups.directory, file->rollup);
    }
    retention_note(pass, file, file->stored->extent, UINT64_MAX);
    return true;
}

/* ---- the pass ----------------------------------------------------------- */

int retention_pass_begin(struct retention_pass *pass, struct fault *fault) {
    const struct retention *limits = pass->limits;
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
    *pass->result = (struct retention_result){0};
    RETURN_IF_ERROR(archive_open_streams(&pass->streams, pass->state, fault));
    return ARRAY_PAD(&pass->catalogs, pass->streams.names.count) == QRES_OK &&
                   ARRAY_PAD(&pass->policy_days, pass->streams.names.count) ==
                       QRES_OK
               ? QRES_OK
               : fault_memory(fault);
}

void retention_pass_end(struct retention_pass *pass) {
    const struct retention_guard *guard = &pass->limits->guard;

    retention_pass_unlock(pass);
    if (guard->on_end != NULL) {
        guard->on_end(guard->context);
    }
    for (size_t i = 0; i < pass->catalogs.count; i++) {
        struct stream_catalog *catalog = &pass->catalogs.items[i];

        if (pass->result->deleted != 0 &&
            catalog->files.count > catalog->segments.count) {
            (void)day_manifest_update(pass->state, catalog->stream, false,
                                      &(struct fault){0});
        }
        stream_catalog_free(catalog);
    }
    ARRAY_FREE(&pass->catalogs);
    ARRAY_FREE(&pass->policy_days);
    dir_list_close(&pass->streams);
    ARRAY_FREE(&pass->files);
}

/* ---- limits of age ------------------------------------------------------ */

static bool is_disk_nearly_full(const char *path) {
    struct statvfs disk;

    return statvfs(path, &disk) == 0 &&
           disk.f_bavail < disk.f_blocks / FREE_DIVISOR &&
           (uint64_t)disk.f_bavail * disk.f_frsize < FREE_SIZE_MIN;
}

static void delete_due(struct retention_pass *pass) {
    retention_pass_sort(pass);
    for (size_t i = 0; i < pass->files.count; i++) {
        struct aged_file *file = &pass->files.items[i];

        pass->result->bytes += file->size;
        if ((file->day >= pass->oldest_day && !file->is_past_policy) ||
            file->day >= pass->recent_day) {
            continue;
        }
        file->is_spared = retention_is_needed(pass, file);
        if (!file->is_spared) {
            (void)retention_expire(pass, file, false);
        }
    }
}

static void delete_spared(struct retention_pass *pass) {
    ARRAY_SORT(&pass->files, compare_ages);
    for (size_t i = 0; i < pass->files.count; i++) {
        const struct aged_file *file = &pass->files.items[i];

        if (file->is_spared && is_disk_nearly_full(file->stored->path)) {
            (void)retention_expire(pass, file, true);
        }
    }
}

/* Rollups that outlived their rows end with the duration of their policy. */
static void delete_retained(struct retention_pass *pass) {
    for (size_t i = 0; i < pass->catalogs.count; i++) {
        const struct rollup_list *rollups = &pass->catalogs.items[i].rollups;

        for (size_t k = 0; k < rollups->count; k++) {
            const struct rollup_file *file = &rollups->files[k];

            if (file->retained_day != 0 && !file->has_source &&
                file->retained_day < pass->policy_days.items[i]) {
                rollup_delete(rollups->directory, file);
                add_removal(pass,
                            (struct retention_removal){
                                pass->catalogs.items[i].stream, POLICY_LIMIT,
                                file->first_day, file->last_day, true});
            }
        }
    }
}

int retention_apply(const char *state, const struct retention *limits,
                    struct retention_result *result, struct fault *fault) {
    struct retention_pass pass = {
        .state = state, .limits = limits, .result = result};
    int error = retention_pass_begin(&pass, fault);

    for (size_t i = 0; i < pass.catalogs.count && error == QRES_OK; i++) {
        error = retention_pass_list(&pass, i, fault);
    }
    if (error == QRES_OK) {
        delete_due(&pass);
        delete_spared(&pass);
        delete_retained(&pass);
    }
    retention_pass_end(&pass);
    return error;
}
