/*
 * retention.c: finds the age of each file and deletes the oldest.
 *
 * Module: archive.
 */
#include "retention.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "archive_paths.h"
#include "arrivals.h"
#include "dir_list.h"
#include "rollup_list.h"
#include "row_tail.h"
#include "segment_list.h"
#include "series_log.h"
#include "stream_name.h"

#define DAY_LENGTH (ARCHIVE_DAY_SIZE - 1)
#define DAY_S      INT64_C(86400)

/* A disk is nearly full if its free space is below both. */
#define FREE_SIZE_MIN (UINT64_C(256) << 20)
#define FREE_DIVISOR  10 /* of its size */

/* The last readings of a wrong clock may not have been recorded. */
#define MISDATED_MARGIN_S 3600

struct day_file {
    char *path;
    char *arrivals; /* the directory of its stream; NULL for a segment */
    char *stream;   /* of a segment */
    struct segment segment;
    size_t order; /* of listing, which is by day within a stream */
    uint64_t size;
    char arrived[ARCHIVE_DAY_SIZE];
    bool is_spared;            /* by the guard */
    char *rollups;             /* directory; NULL if the stream never has any */
    struct rollup_file rollup; /* the current one; size 0: none */
};

struct pass {
    const char *state;
    int64_t now_s;
    ARRAY(struct day_file) files;
    char today[ARCHIVE_DAY_SIZE];
    char recent[ARCHIVE_DAY_SIZE];    /* no file from this day on is deleted */
    char oldest[ARCHIVE_DAY_SIZE];    /* that `days` keeps; or "" */
    uint32_t oldest_rollup_day;       /* UINT32_MAX: no rollup is retained */
    struct rollup_list rollups;       /* of the stream that is being listed */
    char clock_set[ARCHIVE_DAY_SIZE]; /* the day of CLOCK_SET_S */
    char misdated_first[ARCHIVE_DAY_SIZE];
    char misdated_last[ARCHIVE_DAY_SIZE]; /* "": there is no such period */
    struct segment_list locked; /* of the last segment that was changed */
    struct series_log log;      /* of that stream */
    char *locked_stream;        /* or NULL */
};

static const char *name_of(const char *path) {
    return strrchr(path, '/') + 1;
}

/* Whether that day of arrival was read from a clock that has since been set. */
static bool is_misdated(const struct pass *pass, const char *arrived) {
    if (strcmp(arrived, pass->today) >= 0) {
        return false;
    }
    return (strcmp(arrived, pass->clock_set) < 0 &&
            pass->now_s >= CLOCK_SET_S) ||
           (strcmp(arrived, pass->misdated_first) >= 0 &&
            strcmp(arrived, pass->misdated_last) <= 0);
}

/* NULL without memory. */
static struct day_file *new_file(struct pass *pass) {
    const char *rollups = pass->rollups.directory;
    struct day_file file = {.order = pass->files.count};

    if ((rollups != NULL && (file.rollups = strdup(rollups)) == NULL) ||
        ARRAY_PUSH(&pass->files, file) != QRES_OK) {
        free(file.rollups);
        return NULL;
    }
    return &pass->files.items[file.order];
}

static void find_rollup(struct pass *pass, struct day_file *file,
                        struct rollup_file source) {
    const struct rollup_file *current =
        rollup_list_match(&pass->rollups, &source);

    if (current != NULL) {
        file->rollup = *current;
        file->size += current->size;
    }
}

static int add_file(struct pass *pass, const char *path, const char *directory,
                    const struct arrivals *arrivals, struct fault *fault) {
    struct day_file *file = new_file(pass);
    struct stat facts;

    if (file != NULL) {
        file->path = strdup(path);
        file->arrivals = strdup(directory);
        file->size = stat(path, &facts) == 0 ? (uint64_t)facts.st_size : 0;
    }
    if (file == NULL || file->path == NULL || file->arrivals == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    if (pass->rollups.count != 0) {
        bool has_tail;

        find_rollup(pass, file, rollup_of_day(path, &has_tail));
    }
    memcpy(file->arrived, arrivals_last(arrivals, name_of(path)), DAY_LENGTH);
    if (!is_misdated(pass, file->arrived)) {
        return QRES_OK;
    }
    memcpy(file->arrived, pass->today, DAY_LENGTH);
    return arrivals_add(file->arrivals, name_of(path), pass->today, fault);
}

/* Removes entries that a later one replaces and those of deleted files. */
static void prune_arrivals(const struct pass *pass, const char *directory,
                           const struct arrivals *arrivals,
                           const struct archive_list *days) {
    size_t at = 0;

    for (size_t i = 0; i < arrivals->count; i++) {
        const struct late_day *arrival = &arrivals->items[i];
        bool has_file;

        while (at < days->count &&
               memcmp(name_of(days->paths[at]), arrival->day, DAY_LENGTH) < 0) {
            at++;
        }
        has_file = at < days->count && memcmp(name_of(days->paths[at]),
                                              arrival->day, DAY_LENGTH) == 0;
        if (strcmp(arrival->arrived, pass->recent) < 0 &&
            (!has_file ||
             arrivals_last(arrivals, arrival->day) != arrival->arrived)) {
            arrivals_remove(directory, arrival);
        }
    }
}

static int add_days(struct pass *pass, const char *stream,
                    const struct archive_list *days, struct fault *fault) {
    char *directory = arrivals_path(pass->state, stream);
    struct arrivals arrivals;
    int result;

    if (directory == NULL) {
        return fault_memory(fault);
    }
    result = arrivals_read(&arrivals, directory, fault);
    for (size_t i = 0; i < days->count && result == QRES_OK; i++) {
        result = add_file(pass, days->paths[i], directory, &arrivals, fault);
    }
    if (result == QRES_OK) {
        prune_arrivals(pass, directory, &arrivals, days);
    }
    ARRAY_FREE(&arrivals);
    free(directory);
    return result;
}

/* ---- segments of series ------------------------------------------------- */

static void unlock_stream(struct pass *pass) {
    segment_list_free(&pass->locked);
    series_log_free(&pass->log);
    free(pass->locked_stream);
    pass->locked_stream = NULL;
}

/* Locking lists all segments, so consecutive changes share one lock. */
static bool lock_stream(struct pass *pass, const char *stream) {
    struct fault ignored = {0};

    if (pass->locked_stream == NULL ||
        strcmp(pass->locked_stream, stream) != 0) {
        unlock_stream(pass);
        pass->locked_stream = strdup(stream);
        (void)series_log_read(&pass->log, pass->state, stream,
                              &(struct fault){0});
        if (segment_list_lock(&pass->locked, pass->state, stream, false,
                              &ignored) != QRES_OK) {
            segment_list_free(&pass->locked);
        }
    }
    return pass->locked.is_locked;
}

/*
 * Sets the arrival day of a segment or, if that is 0, deletes it. While its
 * stream is being merged, this fails and is left to the next pass.
 */
static bool change_segment(struct pass *pass, const struct day_file *file,
                           uint32_t arrival_day) {
    struct segment_list *list = &pass->locked;
    struct fault ignored = {0};

    if (!lock_stream(pass, file->stream)) {
        return false;
    }
    return (arrival_day != 0 ? segment_list_redate(list, &file->segment,
                                                   arrival_day, &ignored)
                             : segment_list_delete(list, &file->segment,
                                                   &ignored)) == QRES_OK;
}

static int add_segment(struct pass *pass, const char *stream,
                       const struct segment_list *list,
                       const struct segment *segment, struct fault *fault) {
    struct day_file *file = new_file(pass);

    if (file != NULL) {
        file->path = segment_path(list, segment);
        file->stream = strdup(stream);
    }
    if (file == NULL || file->path == NULL || file->stream == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    file->segment = *segment;
    file->size = segment->size;
    if (pass->rollups.count != 0) {
        find_rollup(
            pass, file,
            rollup_of_segment(list, (size_t)(segment - list->segments)));
    }
    archive_day_of(segment_day_start(segment->arrival_day), file->arrived);
    if (is_misdated(pass, file->arrived)) {
        if (!change_segment(pass, file, segment_day(pass->now_s))) {
            return fault_set(fault, QRES_E_IO,
                             "cannot correct the arrival date of %s",
                             file->path);
        }
        file->segment.arrival_day = segment_day(pass->now_s);
    }
    archive_day_of(segment_day_start(segment_expiry_day(&file->segment)),
                   file->arrived);
    return QRES_OK;
}

/* ---- all files ---------------------------------------------------------- */

static int compare_files(const void *a, const void *b) {
    const struct day_file *first = a;
    const struct day_file *second = b;
    int order = strcmp(first->arrived, second->arrived);

    if (order == 0) {
        order = (first->stream != NULL) - (second->stream != NULL);
    }
    /* The segments of a stream stay together, for lock_stream(). */
    if (order == 0 && first->stream == NULL) {
        order = memcmp(name_of(first->path), name_of(second->path), DAY_LENGTH);
    }
    return order != 0 ? order : first->order < second->order ? -1 : 1;
}

/*
 * A stream that cannot be listed must not let the others fill the disk, so it
 * is skipped, with the reason in `unlisted`. Without the list of its rollups,
 * rows would be deleted whose rollups are then not retained.
 */
static int add_stream(struct pass *pass, const char *stream,
                      struct fault *unlisted, struct fault *fault) {
    struct fault ignored = {0};
    struct archive_list days;
    struct segment_list list;
    int result = QRES_OK;

    if (stream_name_is_stored(stream) && !stream_name_is_internal(stream)) {
        (void)rollup_list_read(
            &pass->rollups, pass->state, stream,
            pass->oldest_rollup_day != UINT32_MAX ? unlisted : &ignored);
    }
    (void)archive_list(&days, pass->state, stream, "0000-00-00", "9999-99-99",
                       unlisted);
    (void)segment_list_read(&list, pass->state, stream, unlisted);
    if (unlisted->result == QRES_OK) {
        result = add_days(pass, stream, &days, fault);
        for (size_t i = 0; i < list.count && result == QRES_OK; i++) {
            result = add_segment(pass, stream, &list, &list.segments[i], fault);
        }
    }
    segment_list_free(&list);
    archive_list_free(&days);
    rollup_list_free(&pass->rollups);
    return result;
}

/* The files of all streams, the oldest first. */
static int list_files(struct pass *pass, struct retention_result *outcome,
                      struct fault *fault) {
    struct dir_list streams;
    const char *stream;
    int result = archive_open_streams(&streams, pass->state, fault);

    while (result == QRES_OK && (stream = dir_list_next(&streams)) != NULL) {
        struct fault unlisted = {0};

        if (stream[0] != '.') {
            result = add_stream(pass, stream, &unlisted, fault);
        }
        if (unlisted.result != QRES_OK && outcome->unlisted[0] == '\0' &&
            archive_is_stream(&streams, stream)) {
            memcpy(outcome->unlisted, stream, strlen(stream) + 1);
            outcome->unlisted_fault = unlisted;
        }
    }
    dir_list_close(&streams);
    ARRAY_SORT(&pass->files, compare_files);
    return result;
}

/*
 * A recorder adds rows only while it holds the lock of the write-ahead log, and
 * records their arrival first. If there is no log, a new one stays untouched.
 */
static bool delete_file(const struct pass *pass, const struct day_file *file) {
    struct fault ignored = {0};
    struct row_tail tail;
    bool is_deleted = false;

    (void)row_tail_claim(&tail, file->path, true, &ignored);
    if ((tail.fd < 0 || tail.is_own) &&
        !arrivals_has(file->arrivals, name_of(file->path), pass->today)) {
        is_deleted = unlink(file->path) == 0;
        if (tail.is_own) {
            is_deleted |= unlink(tail.path) == 0;
        }
    }
    row_tail_close(&tail);
    return is_deleted;
}

static bool delete_rows(struct pass *pass, const struct day_file *file) {
    return file->stream != NULL ? change_segment(pass, file, 0)
                                : delete_file(pass, file);
}

/* Without the segment, the values that it replaces would count again. */
static bool has_predecessor(struct pass *pass, const struct day_file *file) {
    const struct segment_list *list = &pass->locked;
    bool exists = false;

    if (file->stream == NULL || !lock_stream(pass, file->stream)) {
        return false;
    }
    for (size_t i = 0; i < list->count && !exists; i++) {
        if (rollup_is_successor(&file->segment, &list->segments[i])) {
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
static bool has_logged_rows(struct pass *pass, const struct day_file *file) {
    const struct logged_range range = {INT64_MIN, INT64_MAX,
                                       file->segment.first_sequence,
                                       file->segment.end_sequence - 1};

    return file->stream != NULL && lock_stream(pass, file->stream) &&
           logged_stream_rows(series_log_find(&pass->log, file->stream), range,
                              stop_at_row, NULL) == QRES_E_EXISTS;
}

/* spec/rollups.md 1. The lock of the stream keeps compaction out. */
static bool replace_by_rollup(struct pass *pass, const struct day_file *file) {
    struct rollup_file rollup = file->rollup;
    struct fault ignored = {0};
    int lock = file->stream == NULL || lock_stream(pass, file->stream)
                   ? rollup_lock(file->rollups, false)
                   : -1;
    bool is_deleted;

    if (lock < 0) {
        return false;
    }
    is_deleted =
        rollup_rename(file->rollups, &rollup, archive_day_number(file->arrived),
                      &ignored) == QRES_OK &&
        delete_rows(pass, file);
    if (!is_deleted) {
        (void)rollup_rename(file->rollups, &rollup, 0, &ignored);
    }
    (void)close(lock);
    return is_deleted;
}

static bool needs_rollup(const struct pass *pass, const struct day_file *file) {
    return file->rollups != NULL &&
           archive_day_number(file->arrived) >= pass->oldest_rollup_day;
}

/* Returns whether the file was deleted. */
static bool expire(struct pass *pass, const struct day_file *file,
                   bool is_urgent) {
    bool is_retained = needs_rollup(pass, file);

    if (has_logged_rows(pass, file) ||
        (is_retained && !is_urgent && has_predecessor(pass, file))) {
        return false;
    }
    if (is_retained && file->rollup.size != 0) {
        if (rollup_is_intact(file->rollups, &file->rollup)) {
            return replace_by_rollup(pass, file);
        }
        rollup_delete(file->rollups, &file->rollup); /* to be written again */
    }
    if ((is_retained && !is_urgent) || !delete_rows(pass, file)) {
        return false;
    }
    if (file->rollup.is_current) {
        rollup_delete(file->rollups, &file->rollup);
    }
    return true;
}

static void begin_pass(struct pass *pass, const struct retention *limits) {
    const struct retention_clock *clock = limits->clock;
    int64_t now_s = clock->now_s;
    int64_t oldest_s =
        now_s - retention_clock_days(clock, limits->days) * DAY_S;
    unsigned rollup_days = retention_clock_days(clock, limits->rollup_days);

    archive_day_of(now_s, pass->today);
    archive_day_of(now_s - RETENTION_GRACE_S -
                       retention_clock_skipped_s(clock, RETENTION_GRACE_S),
                   pass->recent);
    archive_day_of(CLOCK_SET_S, pass->clock_set);
    pass->oldest_rollup_day = rollup_days == 0
                                  ? UINT32_MAX
                                  : segment_day(now_s - rollup_days * DAY_S);
    if (limits->days != 0 && oldest_s >= 0) {
        archive_day_of(oldest_s, pass->oldest);
    }
    if (clock->misdated.last_s != 0) {
        archive_day_of(clock->misdated.first_s, pass->misdated_first);
        archive_day_of(clock->misdated.last_s + MISDATED_MARGIN_S,
                       pass->misdated_last);
    }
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
                      const struct day_file *file) {
    return guard->is_needed != NULL &&
           guard->is_needed(guard->context, file->path,
                            file->stream != NULL ? &file->segment : NULL);
}

/* Returns false if the rest has to wait for maintenance. */
static bool delete_due(struct pass *pass, const struct retention *limits,
                       struct retention_result *result) {
    for (size_t i = 0; i < pass->files.count; i++) {
        struct day_file *file = &pass->files.items[i];
        bool is_urgent = is_over_size(limits, result);

        if ((strcmp(file->arrived, pass->oldest) >= 0 && !is_urgent) ||
            strcmp(file->arrived, pass->recent) >= 0) {
            continue;
        }
        /* Newer files must not be deleted in place of one that waits. */
        if (is_urgent && !limits->has_maintenance_run &&
            needs_rollup(pass, file) && file->rollup.size == 0) {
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

    if (guard->is_needed == NULL) {
        return;
    }
    for (size_t i = 0; i < pass->files.count; i++) {
        const struct day_file *file = &pass->files.items[i];

        if (file->is_spared &&
            (is_over_size(limits, result) ||
             (strcmp(file->arrived, pass->oldest) < 0 &&
              is_disk_nearly_full(file->path))) &&
            is_needed(guard, file) && expire(pass, file, true)) {
            guard->on_deleted(guard->context);
            result->bytes -= file->size;
            result->deleted++;
        }
    }
}

int retention_apply(const char *state, const struct retention *limits,
                    struct retention_result *result, struct fault *fault) {
    struct pass pass = {.state = state, .now_s = limits->clock->now_s};
    int error;

    *result = (struct retention_result){0};
    begin_pass(&pass, limits);
    error = list_files(&pass, result, fault);
    for (size_t i = 0; i < pass.files.count; i++) {
        result->bytes += pass.files.items[i].size;
    }
    if (error == QRES_OK && delete_due(&pass, limits, result)) {
        delete_spared(&pass, limits, result);
    }
    if (limits->guard.on_end != NULL) {
        limits->guard.on_end(limits->guard.context);
    }
    for (size_t i = 0; i < pass.files.count; i++) {
        const struct day_file *file = &pass.files.items[i];

        free(file->path);
        free(file->arrivals);
        free(file->stream);
        free(file->rollups);
    }
    unlock_stream(&pass);
    ARRAY_FREE(&pass.files);
    return error;
}
