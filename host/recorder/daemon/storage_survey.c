/*
 * storage_survey.c: disk use, the compression ratio and the rate of growth.
 *
 * Module: recorder/daemon.
 */
#include "recorder_daemon_private.h"

#include <math.h>
#include <sys/statvfs.h>

#include "directories.h"
#include "file_reader.h"
#include "group_index.h"
#include "segment_file.h"
#include "stream_catalog.h"

#define DAY_S            86400.0
#define RAW_VALUE_SIZE   8
#define STAT_BLOCK_SIZE  512
#define TREE_DEPTH_MAX   8
#define RATE_DAY_COUNT   7     /* whose median is the rate */
#define RATE_DAYS_MIN    2     /* so that one busy day is not the median */
#define EXPIRY_LAG_DAYS  2     /* the oldest day and today */
#define EXPIRY_FACTOR    1.125 /* a segment may span an eighth of keep-days */
#define UNSET_CLOCK_DAY  20010101 /* devices start in 1970, 1980 or 2000 */
#define HORIZON_DAYS     1e12
#define BISECTION_ROUNDS 64

/* Bytes that are added each day until retention deletes as many. */
struct growth {
    double daily_size;
    double days;
    bool obeys_keep_size;
};

/* Days count from 1970. */
struct disk_survey {
    const struct storage_request *request;
    struct storage_figures figures;
    struct database_catalog databases;
    ARRAY(struct growth) growths;
    double today;
    double block_size;
    double limited_size; /* that counts towards keep-size */
    bool is_incomplete;
    /* Of the current stream: */
    double first_day;             /* on which one of its files was stored */
    double sizes[RATE_DAY_COUNT]; /* of yesterday's rows, and earlier ones */
};

static double day_index(uint32_t day) {
    return (double)segment_day_start(day) / DAY_S;
}

static double size_on_disk(const struct disk_survey *survey, uint64_t size) {
    return ceil((double)size / survey->block_size) * survey->block_size;
}

/* Follows links down to a stream's directory, which may be on another disk. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by TREE_DEPTH_MAX */
static double measure_tree(const char *path, unsigned depth) {
    struct dir_list entries;
    struct stat facts;
    double size;

    if ((depth <= 2 ? stat(path, &facts) : lstat(path, &facts)) != 0) {
        return 0;
    }
    size = (double)facts.st_blocks * STAT_BLOCK_SIZE;
    if (S_ISDIR(facts.st_mode) && depth < TREE_DEPTH_MAX &&
        dir_list_open(&entries, path)) {
        for (const char *name; (name = dir_list_next(&entries)) != NULL;) {
            size += measure_tree(STATE_PATH("%s/%s", path, name), depth + 1);
        }
        dir_list_close(&entries);
    }
    return size;
}

/* ---- files -------------------------------------------------------------- */

/*
 * Spreads bytes evenly over a period. The part that is over a day older than
 * their file was imported, and is no evidence of growth.
 */
static void spread_size(struct disk_survey *survey, double size, double from,
                        double to, double stored_day) {
    for (unsigned i = 0; i < RATE_DAY_COUNT; i++) {
        double day = survey->today - 1 - i;
        double overlap = fmin(to, day + 1) - fmax(from, day);

        if (overlap > 0 && day >= stored_day - 1) {
            survey->sizes[i] += size * overlap / (to - from);
        }
    }
}

/* Such rows count on their days of arrival. */
static bool has_wrong_clock(const struct segment *extent) {
    return extent->last_day < UNSET_CLOCK_DAY ||
           extent->first_day > extent->arrival_day;
}

/* Its key table separates an import from live rows, even after compaction. */
static void spread_segment(struct disk_survey *survey,
                           struct segment_reader *reader,
                           const struct segment *extent) {
    double size = size_on_disk(survey, extent->size);
    double stored_day = day_index(reader->summary.oldest_day);
    struct fault ignored = {0};
    uint64_t lost_count = 0;

    survey->first_day = fmin(survey->first_day, stored_day);
    if (has_wrong_clock(extent)) {
        spread_size(survey, size, stored_day,
                    day_index(extent->arrival_day) + 1, stored_day);
    } else if (day_index(extent->last_day) >= survey->today - RATE_DAY_COUNT &&
               segment_reader_keys(reader, &lost_count, &ignored) == QRES_OK) {
        double row_size = size / (double)reader->summary.table_row_count;

        for (size_t i = 0; i < reader->keys.spans.count; i++) {
            const struct key_span *span = &reader->keys.spans.items[i];

            spread_size(survey, row_size * span->row_count,
                        (double)series_seconds(span->times.first) / DAY_S,
                        (double)(series_seconds(span->times.last) + 1) / DAY_S,
                        stored_day);
        }
    }
}

/* These two return the number of timestamps and values, or 0 if unknown. */
static double survey_segment(struct disk_survey *survey,
                             const struct segment_list *list,
                             const struct catalog_file *file) {
    struct segment_reader reader = {0};
    struct fault ignored = {0};
    double count = 0;

    if (segment_deleted_part(list, &file->extent) != DELETED_ALL &&
        segment_reader_open(&reader, strdup(file->path), SEGMENT_LOADED,
                            &ignored) == QRES_OK) {
        count = (double)summary_cell_count(&reader.summary);
        spread_segment(survey, &reader, &file->extent);
    }
    segment_reader_free(&reader);
    return count;
}

static double survey_day_file(struct disk_survey *survey,
                              const struct catalog_file *file) {
    const struct segment *extent = &file->extent;
    double stored_day = day_index(extent->arrival_day);
    double day =
        has_wrong_clock(extent) ? stored_day : day_index(extent->first_day);
    struct group_index index = {0};
    struct file_reader reader = {0};
    struct file_chunk chunk;
    struct fault fault = {0};
    struct input in;
    double count = 0;

    survey->first_day = fmin(survey->first_day, stored_day);
    spread_size(survey, size_on_disk(survey, extent->size), day, day + 1,
                stored_day);
    if (input_open(&in, file->path, &fault) == QRES_OK &&
        file_reader_open(&reader, &in, NULL, &fault) == QRES_OK &&
        file_reader_next(&reader, &chunk, &fault) == QRES_OK &&
        group_index_read(&index, &in, GROUP_INDEX_NO_COLUMN, &fault) ==
            QRES_OK) {
        /* The last column has the side data. */
        count = (double)index.rows * (reader.schema.column_count - 1.0);
    }
    group_index_free(&index);
    file_reader_close(&reader);
    input_close(&in);
    return count;
}

/* ---- streams ------------------------------------------------------------ */

static int compare_daily_sizes(const void *left, const void *right) {
    double a = *(const double *)left;
    double b = *(const double *)right;

    return (a > b) - (a < b);
}

/* The lower median of the stream's complete days; 0 if they are too few. */
static double find_daily_size(struct disk_survey *survey, unsigned keep_days) {
    double age = survey->today - survey->first_day;
    /* Its first day is incomplete, unless retention has deleted that. */
    bool is_trimmed = keep_days != 0 && age >= keep_days;
    double count = fmin(is_trimmed ? keep_days : age - 1, RATE_DAY_COUNT);

    if (!is_trimmed && count < RATE_DAYS_MIN) {
        return 0;
    }
    qsort(survey->sizes, (size_t)count, sizeof *survey->sizes,
          compare_daily_sizes);
    return survey->sizes[((size_t)count - 1) / 2];
}

static void add_growth(struct disk_survey *survey, double daily_size,
                       unsigned keep_days, double kept_days,
                       bool obeys_keep_size) {
    const struct growth growth = {
        daily_size,
        keep_days == 0
            ? HORIZON_DAYS
            : fmax(keep_days * EXPIRY_FACTOR - kept_days, 0) + EXPIRY_LAG_DAYS,
        obeys_keep_size};

    survey->figures.daily_size += daily_size;
    survey->is_incomplete |= ARRAY_PUSH(&survey->growths, growth) != QRES_OK;
}

/* Rollups grow in proportion to their rows, and may outlive them. */
static void add_stream_growth(struct disk_survey *survey,
                              const struct stream_catalog *catalog,
                              double row_size) {
    const struct storage_request *request = survey->request;
    unsigned policy = database_stream_days(&survey->databases, catalog->stream);
    unsigned days = shorter_age_limit(
        request->keep_days, catalog->segments.count != 0 ? policy : 0);
    unsigned rollup_days = shorter_age_limit(request->keep_hours_days, policy);
    bool retains = request->keep_hours_days != 0;
    double daily_size = find_daily_size(survey, days);
    double rollup_day = survey->first_day;
    double rollup_size = 0;

    for (size_t i = 0; i < catalog->rollups.count; i++) {
        const struct rollup_file *file = &catalog->rollups.files[i];

        if (file->retained_day != 0) {
            rollup_day = fmin(rollup_day, day_index(file->retained_day));
        } else {
            rollup_size += size_on_disk(survey, file->size);
            survey->limited_size += (double)file->size;
        }
    }
    if (daily_size > 0) {
        add_growth(survey, daily_size, days, survey->today - survey->first_day,
                   true);
        add_growth(
            survey, daily_size * rollup_size / fmax(row_size, daily_size),
            retains && (days != 0 || request->keep_size != 0) ? rollup_days
                                                              : days,
            survey->today - rollup_day, !retains);
    }
}

static void survey_stream(struct disk_survey *survey, const char *stream) {
    struct stream_catalog catalog;
    struct fault fault = {0};
    double row_size = 0; /* of the files that are old enough for a rollup */

    survey->first_day = survey->today;
    memset(survey->sizes, 0, sizeof survey->sizes);
    (void)stream_catalog_read(&catalog, survey->request->state, stream, &fault,
                              &fault);
    (void)stream_catalog_read_arrivals(&catalog, 0, &fault);
    survey->is_incomplete |=
        fault.result != QRES_OK && fault.result != QRES_E_FOUND;
    for (size_t i = 0; i < catalog.files.count; i++) {
        const struct catalog_file *file = &catalog.files.items[i];
        double count = catalog_is_segment(file)
                           ? survey_segment(survey, &catalog.segments, file)
                           : survey_day_file(survey, file);

        if (count > 0 && stream_name_is_ordinary(stream)) {
            survey->figures.raw_size += count * RAW_VALUE_SIZE;
            survey->figures.compressed_size += (double)file->extent.size;
        }
        if (day_index(file->extent.last_day) < survey->today) {
            row_size += size_on_disk(survey, file->extent.size);
        }
        survey->limited_size += (double)file->extent.size;
    }
    add_stream_growth(survey, &catalog, row_size);
    stream_catalog_free(&catalog);
}

/* ---- the forecast ------------------------------------------------------- */

/* Retention spares today's rows, so they may come on top of keep-size. */
static double find_headroom(const struct disk_survey *survey) {
    double limit = (double)survey->request->keep_size;

    return limit > 0 ? fmax(limit - survey->limited_size, 0) +
                           survey->figures.daily_size
                     : HUGE_VAL;
}

static bool is_full_after(const struct disk_survey *survey, double days) {
    double sizes[2] = {0, 0};

    for (size_t i = 0; i < survey->growths.count; i++) {
        const struct growth *growth = &survey->growths.items[i];

        sizes[growth->obeys_keep_size] +=
            growth->daily_size * fmin(days, growth->days);
    }
    return sizes[0] + fmin(sizes[1], find_headroom(survey)) >=
           survey->figures.free_size;
}

static double forecast_full_s(const struct disk_survey *survey) {
    double early = 0;
    double late = HORIZON_DAYS;

    if (survey->figures.free_size <= 0) {
        return 0;
    }
    if (survey->is_incomplete || isnan(survey->figures.free_size)) {
        return (double)NAN;
    }
    if (survey->growths.count == 0) {
        return survey->request->keep_hours_days == 0 &&
                       find_headroom(survey) < survey->figures.free_size
                   ? HUGE_VAL
                   : (double)NAN;
    }
    if (!is_full_after(survey, late)) {
        return HUGE_VAL;
    }
    for (unsigned i = 0; i < BISECTION_ROUNDS; i++) {
        double middle = (early + late) / 2;

        *(is_full_after(survey, middle) ? &late : &early) = middle;
    }
    return round(late * DAY_S);
}

static void survey_disk(struct disk_survey *survey) {
    const char *state = survey->request->state;
    struct storage_figures *figures = &survey->figures;
    struct statvfs disk;

    figures->used_size = measure_tree(state, 0);
    figures->disk_size = figures->free_size = (double)NAN;
    survey->block_size = 1;
    if ((statvfs(STATE_PATH("%s/archive", state), &disk) == 0 ||
         statvfs(state, &disk) == 0) &&
        disk.f_blocks != 0 && disk.f_frsize != 0) {
        /* ZFS and NFS report a size of transfer, not of allocation. */
        survey->block_size = fmin((double)disk.f_frsize, 4096);
        figures->disk_size = (double)disk.f_blocks * (double)disk.f_frsize;
        figures->free_size = (double)disk.f_bavail * (double)disk.f_frsize;
    }
}

struct storage_figures storage_survey(const struct storage_request *request) {
    struct disk_survey survey = {
        .request = request, .today = floor((double)request->now_s / DAY_S)};
    struct storage_figures *figures = &survey.figures;
    struct dir_list streams;
    struct fault fault = {0};

    survey_disk(&survey);
    (void)database_catalog_read(&survey.databases, request->state, &fault);
    (void)archive_open_streams(&streams, request->state, &fault);
    survey.is_incomplete = fault.result != QRES_OK;
    for (const char *stream; (stream = dir_list_next(&streams)) != NULL;) {
        if (archive_is_stream(&streams, stream)) {
            survey_stream(&survey, stream);
        }
    }
    figures->ratio = figures->compressed_size > 0
                         ? figures->raw_size / figures->compressed_size
                         : (double)NAN;
    figures->full_s = forecast_full_s(&survey);
    figures->daily_size = survey.growths.count == 0 || survey.is_incomplete
                              ? (double)NAN
                              : round(figures->daily_size);
    dir_list_close(&streams);
    database_catalog_free(&survey.databases);
    ARRAY_FREE(&survey.growths);
    return *figures;
}
