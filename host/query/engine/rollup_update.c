/*
 * rollup_update.c: brings the rollups of a stream up to date.
 *
 * Module: query/engine. Spec: spec/rollups.md 1.
 */
#include "query_engine_private.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "directories.h"
#include "hour_rollup.h"
#include "retention.h"
#include "row_time.h"
#include "state_file.h"
#include "stream_catalog.h"

struct rollup_pass {
    struct stream_catalog catalog;
    struct time_zone *zone;
    uint32_t today; /* 0: nothing is written */
    unsigned hour;  /* of the day */
    bool is_required;
    struct fault *fault;
};

static int end_pass(struct rollup_pass *pass) {
    stream_catalog_free(&pass->catalog);
    time_zone_close(pass->zone);
    return pass->fault->result;
}

static void write_rollup(struct rollup_pass *pass,
                         const struct rollup_file *source, size_t index) {
    char *path = rollup_path(pass->catalog.rollups.directory, source);
    struct fault fault = {0};

    if (path == NULL || folder_make_path(pass->catalog.rollups.directory, 2,
                                         &fault) != QRES_OK) {
        (void)fault_code(&fault, QRES_E_MEMORY);
    } else if (source->end_sequence != 0) {
        (void)rollup_write_segment(path, &pass->catalog.segments, index,
                                   pass->is_required, &fault);
    } else {
        (void)rollup_write_day(path, pass->catalog.files.items[index].path,
                               pass->zone, pass->is_required, &fault);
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
           !rollup_is_intact(pass->catalog.rollups.directory, file);
}

static bool needs_rollup(struct rollup_pass *pass,
                         const struct rollup_file *source) {
    const struct rollup_file *current =
        rollup_list_match(&pass->catalog.rollups, source);

    return source->last_day < pass->today &&
           (current == NULL ||
            (current->size == 0 ? pass->is_required
                                : is_damaged(pass, current)));
}

static bool awaits_purge(const struct segment_list *list, size_t index) {
    return index < list->count &&
           segment_deleted_part(list, &list->segments[index]) != DELETED_NONE;
}

static void visit_sources(struct rollup_pass *pass) {
    for (size_t i = 0; i < pass->catalog.files.count; i++) {
        bool has_tail;
        const struct rollup_file source =
            stream_catalog_rollup(&pass->catalog, i, &has_tail);

        if (needs_rollup(pass, &source) && (!has_tail || pass->is_required) &&
            !awaits_purge(&pass->catalog.segments, i)) {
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
    const char *directory = STATE_PATH(ROLLUP_DIRECTORY, state, stream);
    int lock = rollup_lock(directory, true);

    if (lock < 0) {
        return QRES_OK;
    }
    if (stream_catalog_read(&pass.catalog, state, stream, fault, fault) ==
        QRES_OK) {
        visit_sources(&pass);
        remove_leftovers(directory);
    }
    for (size_t i = 0; i < pass.catalog.rollups.count; i++) {
        struct rollup_file *file = &pass.catalog.rollups.files[i];

        if (file->retained_day != 0 && file->has_source) {
            (void)rollup_rename(directory, file, 0, fault);
        }
    }
    (void)close(lock);
    return end_pass(&pass);
}

static void add_expired_days(struct retention_removal *expired,
                             const struct rollup_file *file) {
    if (expired->first_day == 0 || file->first_day < expired->first_day) {
        expired->first_day = file->first_day;
    }
    if (file->last_day > expired->last_day) {
        expired->last_day = file->last_day;
    }
}

int rollup_update(const char *state, const char *stream, int64_t now_s,
                  unsigned keep_days, struct retention_removal *expired,
                  struct fault *fault) {
    struct rollup_pass pass = {.today = segment_day(now_s),
                               .hour = (unsigned)((uint64_t)now_s / 3600 % 24),
                               .is_required = keep_days != 0,
                               .fault = fault};
    uint32_t oldest_day =
        keep_days == 0 ? 0 : segment_day(now_s - keep_days * QUERY_DAY_S);

    if (stream_catalog_read(&pass.catalog, state, stream, fault, fault) !=
            QRES_OK ||
        query_time_zone(&pass.zone, state, stream, fault) != QRES_OK) {
        return end_pass(&pass);
    }
    visit_sources(&pass);
    for (size_t i = 0; i < pass.catalog.rollups.count; i++) {
        const struct rollup_file *file = &pass.catalog.rollups.files[i];

        if (file->retained_day != 0 ? file->retained_day < oldest_day
                                    : !file->is_current) {
            rollup_delete(pass.catalog.rollups.directory, file);
            if (file->retained_day != 0 && expired != NULL) {
                add_expired_days(expired, file);
            }
        }
    }
    return end_pass(&pass);
}
