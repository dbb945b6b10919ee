/*
 * stream_catalog.c: the segments and day files of a stream, with their ages.
 *
 * Module: store/archive.
 */
#include "store_archive_private.h"

#include <errno.h>
#include <sys/stat.h>

#include "damage_report.h"
#include "day_files.h"
#include "directories.h"
#include "series_snapshot.h"
#include "state_file.h"
#include "stream_catalog.h"
#include "wall_clock.h"

#define DATE_LENGTH (ARCHIVE_DAY_SIZE - 1)

/* Takes over `path`, which is allocated or NULL. */
static void add_catalog_file(struct stream_catalog *catalog, char *path,
                             struct segment extent, struct fault *fault) {
    if (path == NULL ||
        ARRAY_PUSH(&catalog->files, (struct catalog_file){path, extent}) !=
            QRES_OK) {
        free(path);
        (void)fault_memory(fault);
    }
}

/* A file whose name is not a date never expires. */
static uint32_t read_date(const char *name) {
    return strspn(name, "0123456789-") >= DATE_LENGTH && name[4] == '-' &&
                   name[7] == '-'
               ? archive_day_number(name)
               : 99991231;
}

int stream_catalog_read(struct stream_catalog *catalog, const char *state,
                        const char *stream, struct fault *rollup_fault,
                        struct fault *fault) {
    struct segment_list *list = &catalog->segments;
    struct archive_list days;

    *catalog = (struct stream_catalog){.state = state, .stream = stream};
    (void)archive_list(&days, state, stream, "0000-00-00", "9999-99-99", fault);
    (void)segment_list_read(list, state, stream, fault);
    for (size_t i = 0; i < list->count; i++) {
        add_catalog_file(catalog, segment_path(list, &list->segments[i]),
                         list->segments[i], fault);
    }
    for (size_t i = 0; i < days.count; i++) {
        uint32_t day = read_date(strrchr(days.paths[i], '/') + 1);
        struct segment extent = {day, day, day, .size = 0};
        struct stat facts;

        if (stat(days.paths[i], &facts) == 0) {
            extent.size = (uint64_t)facts.st_size;
        }
        add_catalog_file(catalog, strdup(days.paths[i]), extent, fault);
    }
    archive_list_free(&days);
    if (stream_name_is_stored(stream) && !stream_name_is_internal(stream)) {
        (void)rollup_list_read(&catalog->rollups, state, stream, rollup_fault);
    }
    return fault->result;
}

int archive_note_arrival(const char *state, const char *stream, const char *day,
                         struct fault *fault) {
    return state_file_mark(STATE_PATH(ARRIVALS_DIRECTORY ARRIVAL_NAME, state,
                                      stream, day,
                                      UTC_TEXT(wall_clock_s(), DAY)),
                           fault);
}

int stream_catalog_read_arrivals(struct stream_catalog *catalog,
                                 uint32_t kept_day, struct fault *fault) {
    struct catalog_file *files = catalog->files.items;
    size_t end = catalog->files.count;
    struct dir_list records;

    if (!dir_list_open(&records, STATE_PATH(ARRIVALS_DIRECTORY, catalog->state,
                                            catalog->stream)) &&
        errno != ENOENT) {
        return fault_system(fault,
                            "cannot list the arrival dates of late rows");
    }
    /* Both lists are sorted. Backwards, a file meets its last arrival first. */
    for (size_t i = records.names.count; i-- > 0;) {
        const char *name = records.names.items[i];
        bool is_used = false;
        uint32_t day;

        if (strlen(name) != 2 * DATE_LENGTH + 1 || name[DATE_LENGTH] != '_') {
            continue;
        }
        day = read_date(name + DATE_LENGTH + 1);
        for (; end > catalog->segments.count &&
               files[end - 1].extent.first_day >= read_date(name);
             end--) {
            if (files[end - 1].extent.first_day == read_date(name)) {
                files[end - 1].extent.arrival_day = day;
                is_used = true;
            }
        }
        /* spec/recorder.md 8.1: this record lasts as long as its file. */
        is_used |= day == read_date(name) && end < catalog->files.count &&
                   files[end].extent.first_day == day;
        if (!is_used && day < kept_day) {
            dir_list_remove(&records, name);
        }
    }
    dir_list_close(&records);
    return QRES_OK;
}

struct rollup_file stream_catalog_rollup(const struct stream_catalog *catalog,
                                         size_t index, bool *has_tail) {
    *has_tail = false;
    return index < catalog->segments.count
               ? rollup_of_segment(&catalog->segments, index)
               : rollup_of_day(catalog->files.items[index].path, has_tail);
}

void stream_catalog_free(struct stream_catalog *catalog) {
    for (size_t i = 0; i < catalog->files.count; i++) {
        free(catalog->files.items[i].path);
    }
    ARRAY_FREE(&catalog->files);
    segment_list_free(&catalog->segments);
    rollup_list_free(&catalog->rollups);
}

/* ---- stream losses ------------------------------------------------------- */

/*
 * The rows that a query of a stream cannot find any more. Spec: spec/damage.md
 * 5.
 */

/* A time zone can put a row into the file of the next or previous day. */
static struct segment days_near(struct ns_range range) {
    return (struct segment){
        .first_day = segment_day(series_seconds(ns_add(range.first, -DAY_NS))),
        .last_day = segment_day(series_seconds(ns_add(range.last, DAY_NS)))};
}

int stream_losses_missing(const char *state, const char *stream,
                          const struct segment_list *list,
                          struct ns_range range, struct damage_list *found) {
    const struct segment near = days_near(range);
    struct string_array days = {0};
    int result = day_manifest_missing(state, stream, near.first_day,
                                      near.last_day, &days);

    for (size_t i = 0; i < days.count && result == QRES_OK; i++) {
        result =
            ARRAY_PUSH(found, damage_report_of_missing(STATE_PATH(
                                  "archive/%s/%s", stream, days.items[i])));
    }
    string_array_free(&days);
    for (size_t i = 0; i < list->missing.count && result == QRES_OK; i++) {
        const struct segment *segment = &list->missing.items[i];

        if (segment->last_day >= segment_day(series_seconds(range.first)) &&
            segment->first_day <= segment_day(series_seconds(range.last))) {
            char *path = segment_path(list, segment);

            result = path == NULL
                         ? QRES_E_MEMORY
                         : ARRAY_PUSH(found, damage_report_of_missing(
                                                 path + strlen(state) + 1));
            free(path);
        }
    }
    return result;
}

/* A log had the rows of any stream. */
static bool concerns_stream(const char *file, const char *stream) {
    const char *rest = file + strcspn(file, "/");
    size_t size = strlen(stream);

    return strncmp(file, "wal/", strlen("wal/")) == 0 ||
           (*rest == '/' && strncmp(rest + 1, stream, size) == 0 &&
            rest[1 + size] == '/');
}

static int add_recorded_losses(const char *state, const char *stream,
                               struct segment days, struct damage_list *found) {
    const char *const witnessed[] = {"wal", STATE_PATH("archive/%s", stream),
                                     STATE_PATH("rollups/%s", stream)};
    struct damage_list all = {0};
    int result = QRES_OK;

    for (size_t i = 0; i < sizeof witnessed / sizeof *witnessed; i++) {
        (void)manifest_find_missed(state, witnessed[i], days.first_day,
                                   days.last_day, found);
    }
    (void)damage_list_read(&all, state, &(struct fault){0});
    for (size_t i = 0; i < all.count && result == QRES_OK; i++) {
        const struct damage_report *report = &all.items[i];

        if (report->kind == DAMAGE_LOST && report->last_day >= days.first_day &&
            report->first_day <= days.last_day &&
            concerns_stream(report->file, stream) &&
            !damage_list_has(found, DAMAGE_LOST, report->file)) {
            result = ARRAY_PUSH(found, *report);
        }
    }
    ARRAY_FREE(&all);
    return result;
}

int stream_losses_find(const char *state, const char *stream,
                       const struct series_snapshot *series,
                       struct ns_range range, struct damage_list *found) {
    struct segment_list own = {0};
    int result;

    if (series == NULL) {
        (void)segment_list_read(&own, state, stream, &(struct fault){0});
    } else if (series->gap_count != 0) {
        RETURN_IF_ERROR(
            ARRAY_PUSH(found, damage_report_of_gap(stream, series->gap_count)));
    }
    result = stream_losses_missing(
        state, stream, series != NULL ? &series->list : &own, range, found);
    segment_list_free(&own);
    return result != QRES_OK
               ? result
               : add_recorded_losses(state, stream, days_near(range), found);
}
