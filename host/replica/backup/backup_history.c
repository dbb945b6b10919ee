/*
 * backup_history.c: records the times of a state directory's backups, and
 * recognises a backup that has rows from another history.
 *
 * Module: replica/backup. Spec: spec/backup_format.md 1.
 */
#include "replica_backup_private.h"

#include <fcntl.h>
#include <inttypes.h>
#include <unistd.h>

#include "base_collections.h"
#include "day_files.h"
#include "day_reader.h"
#include "series_scan.h"
#include "row_time.h"
#include "state_paths.h"
#include "wall_clock.h"

#define LAST_TIME_PATH "%s/backup-time"

/* The time in that line of the file, counted from 0, or BACKUP_UNKNOWN. */
static int64_t read_backup_time(const char *state, unsigned line) {
    struct qres_buffer text = {0};
    const char *digits = NULL;
    int64_t time_s;
    size_t at = 0;

    (void)state_file_read(STATE_PATH(LAST_TIME_PATH, state), &text,
                          &(struct fault){0});
    for (unsigned i = 0; i <= line; i++) {
        digits = state_file_line(&text, &at);
    }
    if (digits == NULL ||
        !scalar_parse_integer(digits, 0, INT64_MAX / 1000, &time_s)) {
        time_s = BACKUP_UNKNOWN;
    }
    qres_buffer_free(&text);
    return time_s;
}

/* Nothing rewrites the identifier, so its change time dates a copy. */
static int64_t time_of_copy(const char *state) {
    struct stat facts;

    return stat(STATE_PATH("%s/" SOURCE_ID_FILE, state), &facts) == 0
               ? (int64_t)facts.st_ctime
               : BACKUP_UNKNOWN;
}

void backup_record_time(const char *state, int64_t time_s) {
    int64_t last_s = read_backup_time(state, 0);
    int64_t before_copy_s =
        last_s < time_of_copy(state) ? last_s : read_backup_time(state, 1);
    const char *path = STATE_PATH(LAST_TIME_PATH, state);
    const char *text = STATE_PATH(
        "%" PRId64 "\n%s", time_s,
        before_copy_s > 0 ? STATE_PATH("%" PRId64 "\n", before_copy_s) : "");
    const struct timespec times[] = {{.tv_nsec = UTIME_OMIT},
                                     {.tv_sec = (time_t)time_s}};
    struct fault ignored = {0};
    struct stat facts;

    if (!backup_has(state, "") && stat(state, &facts) == 0 &&
        state_file_cache(path, qres_cell_of(text), 0644, &ignored) == QRES_OK) {
        (void)utimensat(AT_FDCWD, path, times, AT_SYMLINK_NOFOLLOW);
        (void)!lchown(path, facts.st_uid, facts.st_gid);
    }
}

int64_t backup_last_time(const char *state) {
    int64_t time_s = read_backup_time(state, 0);

    return time_s != BACKUP_UNKNOWN || time_of_copy(state) != BACKUP_UNKNOWN
               ? time_s
               : BACKUP_NEVER;
}

static uint64_t count_series_rows(const char *state, const char *stream,
                                  struct ns_range range, struct fault *fault) {
    const struct series_filter filter = {.from_ns = range.first,
                                         .to_ns = range.last + 1,
                                         .fields = &(struct name_table){0}};
    struct series_scan *scan = NULL;
    const struct series_row *row;
    uint64_t count = 0;

    if (series_scan_open(&scan, state, stream, &filter, fault) == QRES_OK) {
        while (series_scan_next(scan, &row, fault) == QRES_OK && row != NULL) {
            count++;
        }
    }
    series_scan_close(scan);
    return count;
}

/* A time zone can put a row into the file of the next or previous day. */
static uint64_t count_table_rows(const char *state, const char *stream,
                                 struct ns_range range, struct fault *fault) {
    char days[2][ARCHIVE_DAY_SIZE];
    struct time_zone *zone = NULL;
    struct archive_list files;
    uint64_t count = 0;

    archive_day_of(range.first / SERIES_SECOND_NS - QUERY_DAY_S, days[0]);
    archive_day_of(range.last / SERIES_SECOND_NS + QUERY_DAY_S, days[1]);
    (void)query_time_zone(&zone, state, stream, fault);
    (void)archive_list(&files, state, stream, days[0], days[1], fault);
    for (size_t i = 0; i < files.count && fault->result == QRES_OK; i++) {
        struct day_file file = {.path = files.paths[i], .zone = zone};
        struct day_reader reader;

        (void)day_reader_open(&reader, &file,
                              (struct day_selection){.is_time_only = true});
        while (day_reader_next(&reader)) {
            count += ns_range_has(range, reader.clock.previous.utc_ns);
        }
        day_reader_close(&reader);
        day_file_free(&file);
        (void)day_file_report(&file, fault);
    }
    archive_list_free(&files);
    time_zone_close(zone);
    return count;
}

static uint64_t count_stream_rows(const char *state, const char *stream,
                                  struct ns_range range, struct fault *fault) {
    uint64_t count = count_series_rows(state, stream, range, fault);

    return count + count_table_rows(state, stream, range, fault);
}

/* If the source does not know that backup, returns the one that it knew. */
static int64_t find_divergence(const char *state, int64_t backup_s) {
    int64_t known_s = read_backup_time(state, 0);

    if (known_s >= backup_s && backup_s < time_of_copy(state)) {
        known_s = read_backup_time(state, 1);
    }
    /* A read-only source cannot record its own backups. */
    return known_s < backup_s && backup_s < INT64_MAX / SERIES_SECOND_NS &&
                   access(state, W_OK) == 0
               ? known_s
               : BACKUP_UNKNOWN;
}

/* A crash also leaves a backup unrecorded, so the rows must confirm it. */
void backup_compare_history(struct backup_job *job, const char *stream) {
    const struct backup_request *request = job->request;
    int64_t backup_s = (int64_t)job->earlier.time_s;
    int64_t known_s = find_divergence(request->state, backup_s);
    struct fault damage = {0}; /* other checks report it */
    struct ns_range range;
    uint64_t then;
    uint64_t now;

    if (known_s <= 0 || stream_name_is_internal(stream)) {
        return;
    }
    range = (struct ns_range){known_s * SERIES_SECOND_NS,
                              (backup_s + 1) * SERIES_SECOND_NS - 1};
    then = count_stream_rows(request->backup, stream, range, &damage);
    now = count_stream_rows(request->state, stream, range, &damage);
    if (now < then && damage.result == QRES_OK) {
        backup_job_problem(
            job, STATE_PATH("archive/%s: the state directory is older than the "
                            "backup, and lacks %" PRIu64 " of its rows; add "
                            "them with `qres restore --from %s`",
                            stream, then - now, UTC_TEXT(known_s, SECOND)));
    }
}
