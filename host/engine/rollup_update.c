/*
 * rollup_update.c: brings the rollups of a stream up to date.
 *
 * Module: engine. Spec: spec/rollups.md 1.
 */
#include "rollup_update.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "archive.h"
#include "dir_list.h"
#include "folder.h"
#include "query_time.h"
#include "rollup_list.h"
#include "rollup_writer.h"

struct rollup_pass {
    struct segment_list segments;
    struct archive_list days;
    struct rollup_list rollups;
    struct time_zone *zone;
    uint32_t today; /* 0: nothing is written */
    unsigned hour;  /* of the day */
    bool is_required;
    struct fault *fault;
};

static int list_files(struct rollup_pass *pass, const char *state,
                      const char *stream) {
    if (segment_list_read(&pass->segments, state, stream, pass->fault) !=
            QRES_OK ||
        archive_list(&pass->days, state, stream, "0000-00-00", "9999-99-99",
                     pass->fault) != QRES_OK) {
        return pass->fault->result;
    }
    return rollup_list_read(&pass->rollups, state, stream, pass->fault);
}

static int end_pass(struct rollup_pass *pass) {
    segment_list_free(&pass->segments);
    archive_list_free(&pass->days);
    rollup_list_free(&pass->rollups);
    time_zone_close(pass->zone);
    return pass->fault->result;
}

/* `index` is that of a segment or of a daily file. */
static void write_rollup(struct rollup_pass *pass,
                         const struct rollup_file *source, size_t index) {
    char *path = rollup_path(pass->rollups.directory, source);
    struct fault fault = {0};

    if (path == NULL ||
        folder_make_path(pass->rollups.directory, 2, &fault) != QRES_OK) {
        (void)fault_code(&fault, QRES_E_MEMORY);
    } else if (source->end_sequence != 0) {
        (void)rollup_write_segment(path, &pass->segments, index,
                                   pass->is_required, &fault);
    } else {
        (void)rollup_write_day(path, pass->days.paths[index], pass->zone,
                               pass->is_required, &fault);
    }
    if (fault.result != QRES_OK && fault.result != QRES_E_FOUND) {
        (void)fault_set(pass->fault, fault.result, "%s", fault.reason);
    }
    free(path);
}

/* Each rollup is verified once a day, while its rows can still replace it. */
static bool is_damaged(const struct rollup_pass *pass,
                       const struct rollup_file *file) {
    return file->version % 24 == pass->hour &&
           !rollup_is_intact(pass->rollups.directory, file);
}

static bool needs_rollup(struct rollup_pass *pass,
                         const struct rollup_file *source) {
    const struct rollup_file *current =
        rollup_list_match(&pass->rollups, source);

    return source->last_day < pass->today &&
           (current == NULL ||
            (current->size == 0 ? pass->is_required
                                : is_damaged(pass, current)));
}

static void visit_sources(struct rollup_pass *pass) {
    for (size_t i = 0; i < pass->segments.count; i++) {
        const struct rollup_file source = rollup_of_segment(&pass->segments, i);

        if (needs_rollup(pass, &source)) {
            write_rollup(pass, &source, i);
        }
    }
    for (size_t i = 0; i < pass->days.count; i++) {
        bool has_tail;
        const struct rollup_file source =
            rollup_of_day(pass->days.paths[i], &has_tail);

        if (needs_rollup(pass, &source) && (!has_tail || pass->is_required)) {
            write_rollup(pass, &source, i);
        }
    }
}

/* Deletes the temporary files of an interrupted update. */
static void remove_leftovers(const char *directory) {
    struct dir_list entries;
    const char *name;

    (void)dir_list_open(&entries, directory);
    while ((name = dir_list_next(&entries)) != NULL) {
        if (name[0] == '.' && strstr(name, ".rollup") != NULL) {
            dir_list_remove(&entries, name);
        }
    }
    dir_list_close(&entries);
}

int rollup_recover(const char *state, const char *stream, struct fault *fault) {
    struct rollup_pass pass = {.fault = fault};
    char *directory = rollup_directory(state, stream);
    int lock = directory == NULL ? -1 : rollup_lock(directory, true);

    free(directory);
    if (lock < 0) {
        return QRES_OK;
    }
    if (list_files(&pass, state, stream) == QRES_OK) {
        visit_sources(&pass);
        remove_leftovers(pass.rollups.directory);
    }
    for (size_t i = 0; i < pass.rollups.count; i++) {
        struct rollup_file *file = &pass.rollups.files[i];

        if (file->retained_day != 0 && file->has_source) {
            (void)rollup_rename(pass.rollups.directory, file, 0, fault);
        }
    }
    (void)close(lock);
    return end_pass(&pass);
}

int rollup_update(const char *state, const char *stream, int64_t now_s,
                  unsigned keep_days, struct fault *fault) {
    struct rollup_pass pass = {.today = segment_day(now_s),
                               .hour = (unsigned)((uint64_t)now_s / 3600 % 24),
                               .is_required = keep_days != 0,
                               .fault = fault};
    uint32_t oldest_day =
        keep_days == 0 ? 0 : segment_day(now_s - keep_days * QUERY_DAY_S);

    if (list_files(&pass, state, stream) != QRES_OK ||
        query_time_zone(&pass.zone, state, stream, fault) != QRES_OK) {
        return end_pass(&pass);
    }
    visit_sources(&pass);
    for (size_t i = 0; i < pass.rollups.count; i++) {
        const struct rollup_file *file = &pass.rollups.files[i];

        if (file->retained_day != 0 ? file->retained_day < oldest_day
                                    : !file->is_current) {
            rollup_delete(pass.rollups.directory, file);
        }
    }
    return end_pass(&pass);
}
