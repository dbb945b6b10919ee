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
    if (stream_name_is_stored(stream) && stream_name_is_ordinary(stream)) {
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
