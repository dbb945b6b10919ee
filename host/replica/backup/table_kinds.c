/*
 * table_kinds.c: verifies and repairs segments, rollups, day files and tails.
 *
 * Module: replica/backup. Spec: spec/damage.md 6.
 */
#include <inttypes.h>
#include <unistd.h>

#include "directories.h"
#include "file_wal.h"
#include "progress.h"
#include "replica_backup_private.h"
#include "rollup_list.h"
#include "series_cursor.h"
#include "series_run.h"
#include "stream_delete.h"
#include "verify.h"

#define NO_ROW_SAVED "none of its rows were readable"

/* Includes the rows of a tail, which must fit the file. */
static int verify_table_file(const struct examined_file *file,
                             struct fault *damage) {
    struct check *check = calloc(1, sizeof *check);
    struct input in;

    if (check == NULL) {
        return fault_memory(damage);
    }
    if (recorded_open(&in, file->path, damage) == QRES_OK) {
        check_all(check, &in, NULL, &(struct progress){0});
        *damage = check->faults[0];
    }
    check_close(check);
    free(check);
    recorded_close(&in);
    return damage->result;
}

/* ---- segments and rollups ----------------------------------------------- */

static int verify_segment_file(const struct examined_file *file,
                               struct fault *damage) {
    struct segment_reader reader;

    RETURN_IF_ERROR(verify_table_file(file, damage));
    if (segment_reader_open(&reader, strdup(file->path), SEGMENT_LOADED,
                            damage) == QRES_OK) {
        (void)segment_reader_keys(&reader, &(uint64_t){0}, damage);
    }
    segment_reader_free(&reader);
    return damage->result;
}

struct unsaved_rows {
    const struct examined_file *file;
    uint64_t count;
};

static bool count_unsaved(void *context, struct segment_reader *reader,
                          const struct fault *damage, uint64_t row_count) {
    struct unsaved_rows *lost = context;

    (void)reader;
    lost->count += row_count;
    return examined_cause(lost->file, damage->result) == CAUSE_DAMAGE;
}

static int save_readable_rows(struct examined_file *file,
                              struct segment_reader *reader, bool *has_rows,
                              struct fault *fault) {
    struct unsaved_rows lost = {file, 0};
    const struct series_selection all = {.sources = {reader, 1, NULL},
                                         .range = ALL_TIME,
                                         .fields = &reader->summary.fields,
                                         .has_sequences = true,
                                         .is_for_storage = true,
                                         .on_damage = count_unsaved,
                                         .context = &lost};
    struct series_cursor *cursor = NULL;
    struct segment_writer *writer;
    const struct series_run *run;

    if (segment_writer_open(&writer, file->path, &reader->summary, fault) ==
        QRES_OK) {
        (void)series_cursor_open(&cursor, &all, fault);
    }
    while ((run = series_cursor_next(cursor)) != NULL) {
        *has_rows = true;
        (void)segment_writer_put(writer, run, fault);
    }
    if (fault->result == QRES_OK && *has_rows &&
        examined_set_aside(
            file, lost.count != 0,
            STATE_PATH("%" PRIu64 " of its %" PRIu64 " rows were unreadable",
                       lost.count, reader->summary.table_row_count),
            fault) == QRES_OK) {
        (void)segment_writer_finish(writer, &(uint64_t){0}, fault);
    }
    series_cursor_close(cursor);
    segment_writer_close(writer);
    return fault->result;
}

/* Returns whether nothing was readable, so that the caller removes the file. */
static bool salvage_segment_file(struct examined_file *file,
                                 struct fault *fault) {
    struct segment_reader reader;
    struct fault unopened = {0};
    bool has_rows = false;
    int result = segment_reader_open(&reader, strdup(file->path),
                                     SEGMENT_LOADED, &unopened);

    if (result == QRES_OK) {
        (void)save_readable_rows(file, &reader, &has_rows, fault);
    } else if (examined_cause(file, result) != CAUSE_DAMAGE) {
        (void)fault_set(fault, result, "%s", unopened.reason);
    }
    segment_reader_free(&reader);
    return result != QRES_E_FOUND && fault->result == QRES_OK && !has_rows &&
           examined_set_aside(file, true, NO_ROW_SAVED, fault) == QRES_OK;
}

static int repair_segment_file(struct examined_file *file,
                               struct fault *fault) {
    struct segment_list list;

    (void)segment_list_lock(&list, file->state, file->stream, true, fault);
    for (size_t i = 0; i < list.count && fault->result == QRES_OK; i++) {
        char *path = segment_path(&list, &list.segments[i]);

        if (path != NULL && strcmp(path, file->path) == 0 &&
            salvage_segment_file(file, fault) &&
            segment_list_delete(&list, &list.segments[i], fault) == QRES_OK) {
            (void)folder_keep(path, fault);
        }
        free(path);
    }
    segment_list_free(&list);
    return fault->result;
}

static int repair_retained_file(struct examined_file *file,
                                struct fault *fault) {
    int lock = rollup_lock(
        STATE_PATH(ROLLUP_DIRECTORY, file->state, file->stream), true);

    if (lock < 0) {
        return fault_system(fault, "cannot lock the rollups");
    }
    if (salvage_segment_file(file, fault)) {
        (void)examined_remove(file, fault);
    }
    (void)close(lock);
    return fault->result;
}

static int repair_rollup_file(struct examined_file *file, struct fault *fault) {
    RETURN_IF_ERROR(
        examined_set_aside(file, false, "rebuilt from its rows", fault));
    return examined_remove(file, fault);
}

const struct file_kind segment_file_kind = {
    verify_segment_file, repair_segment_file, .is_table = true,
    .is_listed = true};
const struct file_kind retained_file_kind = {
    verify_segment_file, repair_retained_file, .is_table = true,
    .is_listed = true};
const struct file_kind rollup_file_kind = {verify_segment_file,
                                           repair_rollup_file, .is_table = true,
                                           .is_listed = true};

/* ---- day files and tails ------------------------------------------------ */

#define DAY_OF_TAIL(path)                                                      \
    STATE_PATH("%.*s", (int)(strlen(path) - strlen("-tail")), path)

static int verify_tail_file(const struct examined_file *file,
                            struct fault *damage) {
    struct row_tail tail;

    if (row_tail_peek(&tail, DAY_OF_TAIL(file->path), damage) == QRES_E_DATA) {
        *damage = (struct fault){.result = QRES_E_DATA,
                                 .reason = "its header line is damaged"};
    }
    row_tail_close(&tail);
    return damage->result;
}

static int repair_tail_file(struct examined_file *file, struct fault *fault) {
    struct fault cause = {0};
    struct row_tail tail;

    if (row_tail_open(&tail, DAY_OF_TAIL(file->path), &cause) != QRES_OK &&
        cause.result != QRES_E_DATA) {
        *fault = cause;
    } else if (tail.text.size != 0 &&
               examined_set_aside(file, true,
                                  "its rows are left as text in damage/files",
                                  fault) == QRES_OK) {
        (void)examined_remove(file, fault);
    }
    row_tail_close(&tail);
    return fault->result;
}

static int set_day_aside(void *context, uint64_t kept_count, bool is_loss,
                         struct fault *fault) {
    return examined_set_aside(
        context, is_loss,
        kept_count == 0 ? NO_ROW_SAVED
                        : STATE_PATH("%s %" PRIu64 " of its rows were readable",
                                     is_loss ? "only" : "all", kept_count),
        fault);
}

static int repair_day_file(struct examined_file *file, struct fault *fault) {
    struct examined_file tail = {file->state, file->stream,
                                 STATE_PATH("%s-tail", file->path), ""};

    if (access(file->path, F_OK) == 0) {
        RETURN_IF_ERROR(day_salvage(file->state, file->stream, file->path,
                                    set_day_aside, file, fault));
    }
    /* The rows of the tail may not fit the file. */
    return verify_table_file(file, &(struct fault){0}) == QRES_E_DATA
               ? repair_tail_file(&tail, fault)
               : QRES_OK;
}

const struct file_kind tail_file_kind = {verify_tail_file, repair_tail_file,
                                         .is_listed = true};
const struct file_kind day_file_kind = {verify_table_file, repair_day_file,
                                        .is_table = true, .is_listed = true};
