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
#define GAPS_MAX       8

/* The file's lines: the last backup, then the start and end of each gap. */
struct backup_times {
    int64_t lines[1 + 2 * GAPS_MAX]; /* BACKUP_UNKNOWN after the end */
};

struct row_count {
    struct ns_range range;
    uint64_t count;
    int64_t newest_ns;
};

static struct backup_times read_backup_times(const char *state) {
    struct backup_times times;
    struct qres_buffer text = {0};
    size_t at = 0;

    (void)state_file_read(STATE_PATH(LAST_TIME_PATH, state), &text,
                          &(struct fault){0});
    for (unsigned i = 0; i < 1 + 2 * GAPS_MAX; i++) {
        const char *digits = state_file_line(&text, &at);

        if (digits == NULL || !scalar_parse_integer(digits, 0, INT64_MAX / 1000,
                                                    &times.lines[i])) {
            times.lines[i] = BACKUP_UNKNOWN;
        }
    }
    qres_buffer_free(&text);
    return times;
}

/* Nothing rewrites the identifier, so its change time dates a copy. */
static int64_t time_of_copy(const char *state) {
    struct stat facts;

    return stat(STATE_PATH("%s/" SOURCE_ID_FILE, state), &facts) == 0
               ? (int64_t)facts.st_ctime
               : BACKUP_UNKNOWN;
}

static void format_backup_times(char text[STATE_PATH_SIZE], const char *state,
                                int64_t time_s) {
    const struct backup_times old = read_backup_times(state);
    struct backup_times next = old;
    int64_t copy_s = time_of_copy(state);
    size_t size = 0;

    if (old.lines[0] > 0 && old.lines[0] < copy_s) {
        next.lines[1] = old.lines[0];
        next.lines[2] = copy_s;
        memcpy(&next.lines[3], &old.lines[1],
               sizeof next.lines - 3 * sizeof *next.lines);
    }
    next.lines[0] = time_s;
    for (unsigned i = 0; i < 1 + 2 * GAPS_MAX && next.lines[i] >= 0; i++) {
        size += (size_t)snprintf(text + size, STATE_PATH_SIZE - size,
                                 "%" PRId64 "\n", next.lines[i]);
    }
}

void backup_record_time(const char *state, int64_t time_s) {
    const char *path = STATE_PATH(LAST_TIME_PATH, state);
    char text[STATE_PATH_SIZE] = "";
    const struct timespec times[] = {{.tv_nsec = UTIME_OMIT},
                                     {.tv_sec = (time_t)time_s}};
    struct fault ignored = {0};
    struct stat facts;

    format_backup_times(text, state, time_s);
    if (!backup_has(state, "") && stat(state, &facts) == 0 &&
        state_file_cache(path, qres_cell_of(text), 0644, &ignored) == QRES_OK) {
        (void)utimensat(AT_FDCWD, path, times, AT_SYMLINK_NOFOLLOW);
        (void)!lchown(path, facts.st_uid, facts.st_gid);
    }
}

int64_t backup_last_time(const char *state) {
    int64_t time_s = read_backup_times(state).lines[0];

    return time_s != BACKUP_UNKNOWN || time_of_copy(state) != BACKUP_UNKNOWN
               ? time_s
               : BACKUP_NEVER;
}

static void count_row(struct row_count *rows, int64_t time_ns) {
    if (ns_range_has(rows->range, time_ns)) {
        rows->count++;
        rows->newest_ns = time_ns > rows->newest_ns ? time_ns : rows->newest_ns;
    }
}

static void count_series_rows(struct row_count *rows, const char *state,
                              const char *stream, struct fault *fault) {
    const struct series_filter filter = {.from_ns = rows->range.first,
                                         .to_ns = rows->range.last + 1,
                                         .fields = &(struct name_table){0}};
    struct series_scan *scan = NULL;
    const struct series_row *row;

    if (series_scan_open(&scan, state, stream, &filter, fault) == QRES_OK) {
        while (series_scan_next(scan, &row, fault) == QRES_OK && row != NULL) {
            count_row(rows, row->time_ns);
        }
    }
    series_scan_close(scan);
}

/* A time zone can put a row into the file of the next or previous day. */
static void count_table_rows(struct row_count *rows, const char *state,
                             const char *stream, struct fault *fault) {
    char days[2][ARCHIVE_DAY_SIZE];
    struct time_zone *zone = NULL;
    struct archive_list files;

    archive_day_of(series_seconds(rows->range.first) - QUERY_DAY_S, days[0]);
    archive_day_of(series_seconds(rows->range.last) + QUERY_DAY_S, days[1]);
    (void)query_time_zone(&zone, state, stream, fault);
    (void)archive_list(&files, state, stream, days[0], days[1], fault);
    for (size_t i = 0; i < files.count && fault->result == QRES_OK; i++) {
        struct day_file file = {.path = files.paths[i], .zone = zone};
        struct day_reader reader;

        (void)day_reader_open(&reader, &file,
                              (struct day_selection){.is_time_only = true});
        while (day_reader_next(&reader)) {
            count_row(rows, reader.clock.previous.utc_ns);
        }
        day_reader_close(&reader);
        day_file_free(&file);
        (void)day_file_report(&file, fault);
    }
    archive_list_free(&files);
    time_zone_close(zone);
}

static struct row_count count_stream_rows(const char *state, const char *stream,
                                          struct ns_range range,
                                          struct fault *fault) {
    struct row_count rows = {.range = range, .newest_ns = range.first};

    count_series_rows(&rows, state, stream, fault);
    count_table_rows(&rows, state, stream, fault);
    return rows;
}

/* If the source does not know that backup, returns the one that it knew. */
static int64_t find_divergence(const char *state, int64_t backup_s) {
    const struct backup_times times = read_backup_times(state);

    /* A read-only source cannot record its own backups. */
    if (access(state, W_OK) != 0 ||
        backup_s >= INT64_MAX / SERIES_SECOND_NS - QUERY_DAY_S) {
        return BACKUP_UNKNOWN;
    }
    for (unsigned i = 1; i < 1 + 2 * GAPS_MAX; i += 2) {
        if (times.lines[i] < backup_s && backup_s < times.lines[i + 1]) {
            return times.lines[i];
        }
    }
    return times.lines[0] < backup_s ? times.lines[0] : BACKUP_UNKNOWN;
}

/* A crash also leaves a backup unrecorded, so the rows must confirm it. */
void backup_compare_history(struct backup_job *job, const char *stream) {
    const struct backup_request *request = job->request;
    int64_t backup_s = (int64_t)job->earlier.time_s;
    int64_t known_s = find_divergence(request->state, backup_s);
    struct fault damage = {0}; /* other checks report it */
    struct ns_range range;
    struct row_count then;
    struct row_count now;

    if (known_s <= 0 || !stream_name_is_ordinary(stream)) {
        return;
    }
    /* Rows can be late, or have local times without a zone. */
    range = (struct ns_range){(known_s - QUERY_DAY_S) * SERIES_SECOND_NS,
                              (backup_s + QUERY_DAY_S) * SERIES_SECOND_NS};
    then = count_stream_rows(request->backup, stream, range, &damage);
    range.last = then.newest_ns;
    now = count_stream_rows(request->state, stream, range, &damage);
    if (now.count < then.count && damage.result == QRES_OK) {
        backup_job_problem(
            job, STATE_PATH("archive/%s: the state directory is older than the "
                            "backup, and lacks at least %" PRIu64 " of its "
                            "rows; add them with `qres restore --state %s %s "
                            "--from 1970-01-01`",
                            stream, then.count - now.count, request->state,
                            request->backup));
    }
}
