/*
 * day_delete.c: deletes rows from the day files of a stream.
 *
 * Module: query/engine. Spec: spec/deletion.md 3. Other programs read these
 * files directly, so they are rewritten at once instead of getting a tombstone.
 */
#include "query_engine_private.h"

#include <errno.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "damage_report.h"
#include "day_copy.h"
#include "deletion_notice.h"
#include "directories.h"
#include "file_wal.h"
#include "packer.h"
#include "qres/hash.h"
#include "rollup_list.h"
#include "row_time.h"
#include "stream_catalog.h"
#include "stream_delete.h"
#include "table_hours.h"

#define RELEASE_STEP_NS     20000000
#define RELEASE_STEPS_MAX   1000
#define DAY_FILE_NUMBER_END 1000
#define KEPT_TEXT_SIZE      ((size_t)4 << 20) /* is compressed at a time */

/* As the recorder writes them, because it may append to the result. */
static const struct pack_job day_rewrite_job = {.level = QRES_LEVEL_DEFAULT,
                                                .record_min = PACK_NO_RECORD};

/* The rows of STREAM.hours for an hour that keeps some of its readings. */
struct split_hour {
    struct ns_range times;
    struct string_array lines;
};

struct day_deletion {
    const char *state;
    const char *stream;
    struct time_zone *zone;
    struct ns_range range;
    int pause; /* the descriptor of the request; or negative */
    bool has_deleted;
    struct fault *fault;
    struct split_hour *split; /* [2] while STREAM.hours is cut; or NULL */
};

/* ---- reading and copying ------------------------------------------------ */

struct day_pass {
    struct ns_range removed;
    const struct day_copy *filter; /* replaces `removed`; or NULL */
    struct split_hour *split;
    const char *copy;      /* the file that receives the other rows; or NULL */
    struct u64_array runs; /* see day_cuts_add() */
    uint32_t first_sum;
    uint64_t kept_count;
    uint32_t kept_sum; /* of the text and time of those rows */
    struct qres_buffer text;
    uint8_t kind; /* of that text: enum row_kind */
};

static int flush_kept_rows(struct day_pass *pass, struct fault *fault) {
    const struct row_text rows = {pass->text.data, pass->text.size, pass->kind,
                                  pass->kind != ROWS_ONLY, 0};

    pass->text.size = 0;
    pass->kind = ROWS_ONLY;
    return rows.size == 0 || pass->kept_count == 0
               ? QRES_OK
               : fold_rows(pass->copy, NULL, &rows, &day_rewrite_job, fault);
}

static int begin_day_copy(struct day_pass *pass,
                          const struct day_reader *reader,
                          struct fault *fault) {
    const struct qres_dialect *dialect = &reader->printer.table.dialect;
    const struct qres_buffer *header = &reader->file->header;

    if (reader->printer.source.kind != SOURCE_CSV ||
        dialect->separator != ',' ||
        dialect->head.size > header->size + strlen("\r\n")) {
        return fault_set(fault, QRES_E_ARG,
                         "the recorder did not write this file; delete all "
                         "of its rows or none");
    }
    pass->kind = dialect->quotes_strings ? ROWS_FROM_JSON : ROWS_WITH_HEAD;
    RETURN_IF_ERROR(qres_buffer_put(&pass->text, header->data, header->size));
    return qres_buffer_put(&pass->text, "\n", 1);
}

static int extend_day_runs(struct day_pass *pass, bool is_removed,
                           uint64_t count) {
    while (pass->runs.count == 0 || (pass->runs.count % 2 == 0) != is_removed) {
        RETURN_IF_ERROR(ARRAY_PUSH(&pass->runs, 0));
    }
    pass->runs.items[pass->runs.count - 1] += count;
    return QRES_OK;
}

static int keep_day_row(struct day_pass *pass, const struct day_reader *reader,
                        struct qres_cell line, struct fault *fault) {
    int64_t time_ns = reader->clock.previous.utc_ns;

    pass->kept_count++;
    pass->kept_sum = qres_crc32c(pass->kept_sum, line.text, line.size);
    pass->kept_sum =
        qres_crc32c(pass->kept_sum, (const uint8_t *)&time_ns, sizeof time_ns);
    if (pass->copy == NULL) {
        return QRES_OK;
    }
    if (pass->kept_count == 1) {
        RETURN_IF_ERROR(begin_day_copy(pass, reader, fault));
    }
    RETURN_IF_ERROR(qres_buffer_put(&pass->text, line.text, line.size));
    RETURN_IF_ERROR(qres_buffer_put(&pass->text, "\n", 1));
    return pass->text.size < KEPT_TEXT_SIZE ? QRES_OK
                                            : flush_kept_rows(pass, fault);
}

/* The new summaries take the place of the first old one. */
static int renew_split_hour(struct day_pass *pass,
                            const struct day_reader *reader,
                            struct split_hour *hour, struct fault *fault) {
    if (reader->clock.previous.utc_ns != hour->times.first) {
        return QRES_OK;
    }
    for (size_t i = 0; i < hour->lines.count; i++) {
        RETURN_IF_ERROR(keep_day_row(
            pass, reader, qres_cell_of(hour->lines.items[i]), fault));
    }
    hour->times = NO_SPAN;
    return QRES_OK;
}

static int sort_day_row(struct day_pass *pass, const struct day_reader *reader,
                        struct fault *fault) {
    struct qres_cell line = reader->line;
    int64_t time_ns = reader->clock.previous.utc_ns;
    bool is_removed = pass->filter != NULL
                          ? !pass->filter->keeps(pass->filter->context, time_ns)
                          : ns_range_has(pass->removed, time_ns);

    if (pass->runs.count == 0) {
        pass->first_sum = qres_crc32c(0, line.text, line.size);
    }
    RETURN_IF_ERROR(extend_day_runs(pass, is_removed, 1));
    for (unsigned i = 0; i < 2 && pass->split != NULL; i++) {
        RETURN_IF_ERROR(renew_split_hour(pass, reader, &pass->split[i], fault));
    }
    return is_removed ? QRES_OK : keep_day_row(pass, reader, line, fault);
}

/* The caller frees `runs`. A missing file has no rows. */
static int run_day_pass(const struct day_deletion *work, const char *path,
                        struct day_pass *pass) {
    struct day_file file = {.path = path, .zone = work->zone};
    struct day_reader reader = {0};

    if (day_file_describe(&file, false) &&
        day_reader_open(&reader, &file, (struct day_selection){0})) {
        while (day_reader_next(&reader)) {
            (void)fault_code(&reader.fault,
                             sort_day_row(pass, &reader, &reader.fault));
        }
    }
    day_reader_close(&reader);
    day_file_free(&file);
    if (day_file_report(&file, work->fault) == QRES_OK) {
        (void)flush_kept_rows(pass, work->fault);
    }
    qres_buffer_free(&pass->text);
    return work->fault->result;
}

/* When clocks go back, only the earlier rows tell which hour is meant. */
static int verify_day_copy(const struct day_deletion *work,
                           const struct day_pass *written) {
    struct day_pass read = {.removed = NO_SPAN};
    int result = run_day_pass(work, written->copy, &read);

    ARRAY_FREE(&read.runs);
    return result == QRES_OK && (read.kept_count != written->kept_count ||
                                 read.kept_sum != written->kept_sum)
               ? fault_set(work->fault, QRES_E_ARG,
                           "the timestamps of the remaining rows of %.10s "
                           "would become ambiguous; choose another time range",
                           strrchr(written->copy, '/') + 1)
               : result;
}

/* ---- taking a file from the recorder ------------------------------------ */

/* A position that counts the rows of a file would repeat input after a cut. */
static int check_read_positions(const struct day_deletion *work,
                                const char *file, struct fault *fault) {
    struct dir_list positions;
    const char *name;

    if (!dir_list_open(&positions, STATE_PATH("%s/follow", work->state))) {
        return errno == ENOENT
                   ? QRES_OK
                   : fault_system(fault, "cannot list the read positions");
    }
    while ((name = dir_list_next(&positions)) != NULL) {
        struct qres_buffer text = {0};

        if (deletion_pause_covers(work->stream, name) &&
            state_file_read(STATE_PATH("%s/follow/%s", work->state, name),
                            &text, fault) == QRES_OK &&
            text.data != NULL && strstr((char *)text.data, file) != NULL) {
            (void)fault_set(fault, QRES_E_EXISTS,
                            "the read position follow/%.40s depends on its "
                            "rows; start the recorder and try again",
                            name);
        }
        qres_buffer_free(&text);
    }
    dir_list_close(&positions);
    return fault->result;
}

/* Close the tail in any case. */
static int take_day_file(struct day_deletion *work, const char *path,
                         struct row_tail *tail) {
    const char *name = strrchr(path, '/') + 1;

    for (unsigned step = 0;; step++) {
        struct fault cause = {0};
        bool is_busy;

        if (row_tail_open(tail, path, &cause) == QRES_E_DATA &&
            ns_range_is_all(work->range)) {
            cause = (struct fault){0};
        }
        is_busy =
            cause.result == QRES_OK
                ? check_read_positions(work, name, &cause) == QRES_E_EXISTS
                : tail->fd >= 0 && !tail->is_own;
        if (cause.result == QRES_OK) {
            return QRES_OK;
        }
        if (!is_busy || step == RELEASE_STEPS_MAX) {
            return fault_set(work->fault, QRES_E_IO, "%s: %s", name,
                             cause.reason);
        }
        row_tail_close(tail);
        if (work->pause < 0) {
            work->pause =
                deletion_pause_begin(work->state, work->stream, work->fault);
            RETURN_IF_ERROR(work->fault->result);
        }
        (void)nanosleep(&(struct timespec){.tv_nsec = RELEASE_STEP_NS}, NULL);
    }
}

/* ---- changing a file ---------------------------------------------------- */

static int remove_day_file(const char *state, const char *path,
                           struct row_tail *tail, struct fault *fault) {
    RETURN_IF_ERROR(row_tail_clear(tail, fault));
    RETURN_IF_ERROR(row_tail_sync(tail, fault));
    if (day_manifest_unlink(path) != 0 && errno != ENOENT) {
        return fault_system(fault, "cannot delete a day file");
    }
    day_cuts_retire(state, path);
    (void)unlink(STATE_PATH("%s~", path)); /* of an interrupted compaction */
    return QRES_OK;
}

/* The cut counts from the moment at which the copy loses its name. */
static int install_day_copy(const struct day_deletion *work, const char *path,
                            const struct day_pass *pass,
                            struct day_cuts *cuts) {
    struct stat before;

    if (stat(path, &before) != 0) {
        return fault_system(work->fault, "cannot read a day file");
    }
    (void)chmod(pass->copy, before.st_mode & 0777);
    purge_advance_mtime(pass->copy, before.st_mtime);
    RETURN_IF_ERROR(day_cuts_add(cuts, pass->first_sum, &pass->runs));
    RETURN_IF_ERROR(day_cuts_write(cuts, path, work->fault));
    return state_file_rename(pass->copy, path, work->fault);
}

/* Of an interrupted attempt. */
static int discard_day_copy(const char *path, const char *copy,
                            const struct day_cuts *cuts, struct fault *fault) {
    if (cuts->has_incomplete) {
        RETURN_IF_ERROR(day_cuts_write(cuts, path, fault));
    }
    return unlink(copy) == 0 || errno == ENOENT
               ? QRES_OK
               : fault_system(fault, "cannot delete a temporary file");
}

static int cut_day_file(const struct day_deletion *work, const char *path,
                        struct row_tail *tail, struct day_cuts *cuts) {
    struct day_pass pass = {
        .removed = work->range,
        .split = work->split,
        .copy = STATE_PATH(DAY_REWRITE_PATH, path, cuts->count)};
    struct fault *fault = work->fault;

    RETURN_IF_ERROR(discard_day_copy(path, pass.copy, cuts, fault));
    if (ns_range_is_all(work->range)) {
        /* This makes it atomic, but damage or a full disk must not stop it. */
        (void)fold_recover(path, tail, &day_rewrite_job, &(struct fault){0});
        return remove_day_file(work->state, path, tail, fault);
    }
    day_manifest_settle(path);
    /* An old tail must not return beside the new file after a power cut. */
    RETURN_IF_ERROR(fold_recover(path, tail, &day_rewrite_job, fault));
    RETURN_IF_ERROR(row_tail_repair(tail, fault));
    RETURN_IF_ERROR(row_tail_sync(tail, fault));
    if (run_day_pass(work, path, &pass) != QRES_OK ||
        verify_day_copy(work, &pass) != QRES_OK) {
        (void)unlink(pass.copy);
    } else if (pass.kept_count == 0) {
        (void)remove_day_file(work->state, path, tail, fault);
    } else {
        (void)fault_code(fault, install_day_copy(work, path, &pass, cuts));
    }
    ARRAY_FREE(&pass.runs);
    return fault->result;
}

static bool has_rows_in(const struct day_deletion *work, const char *path,
                        struct ns_range range) {
    struct day_pass pass = {.removed = range};
    bool has_rows =
        ns_range_is_all(range) ||
        (run_day_pass(work, path, &pass) == QRES_OK && pass.runs.count > 1);

    ARRAY_FREE(&pass.runs);
    return has_rows;
}

static int remove_day_rollups(const struct day_deletion *work,
                              const char *archive, const char *path) {
    const struct rollup_file source = rollup_of_day(path, &(bool){false});
    struct rollup_list rollups;

    if (rollup_list_read(&rollups, work->state, archive, work->fault) ==
        QRES_OK) {
        (void)rollup_list_match(&rollups, &source);
        (void)rollup_list_remove_matched(&rollups, work->fault);
    }
    rollup_list_free(&rollups);
    return work->fault->result;
}

/* Returns whether the archive exists. Free the list in any case. */
static bool list_days_near(struct archive_list *days, const char *state,
                           const char *archive, struct ns_range range,
                           struct fault *fault) {
    struct fault unlisted = {0};
    char first[ARCHIVE_DAY_SIZE] = "0000-00-00";
    char last[ARCHIVE_DAY_SIZE] = "9999-99-99";

    if (!ns_range_is_all(range)) {
        archive_day_of(series_seconds(range.first) - QUERY_DAY_S, first);
        archive_day_of(series_seconds(range.last) + QUERY_DAY_S, last);
    }
    if (archive_list(days, state, archive, first, last, &unlisted) != QRES_OK &&
        unlisted.result != QRES_E_FOUND) {
        (void)fault_set(fault, unlisted.result, "%s", unlisted.reason);
    }
    return unlisted.result == QRES_OK;
}

static void delete_in_archive(struct day_deletion *work, const char *archive) {
    struct fault *fault = work->fault;
    struct archive_list days;
    bool exists =
        list_days_near(&days, work->state, archive, work->range, fault);

    for (size_t i = 0; i < days.count && fault->result == QRES_OK; i++) {
        const char *path = days.paths[i];
        struct row_tail tail = {.fd = -1};
        struct day_cuts cuts = {0};

        if (has_rows_in(work, path, work->range) &&
            take_day_file(work, path, &tail) == QRES_OK &&
            remove_day_rollups(work, archive, path) == QRES_OK &&
            day_cuts_read(&cuts, path, fault) == QRES_OK &&
            tombstones_note_deletion(work->state, work->stream,
                                     &work->has_deleted, fault) == QRES_OK) {
            (void)cut_day_file(work, path, &tail, &cuts);
        }
        qres_buffer_free(&cuts.bytes);
        row_tail_close(&tail);
    }
    /* An earlier attempt may have removed the rows, but failed to sync. */
    if (exists) {
        (void)folder_keep(STATE_PATH("%s/archive/%s/DAY", work->state, archive),
                          fault);
    }
    if (fault->result == QRES_OK &&
        (days.count != 0 ||
         access(STATE_PATH(MANIFEST_OF_DAYS, work->state, archive), F_OK) ==
             0)) {
        (void)day_manifest_update(work->state, archive,
                                  ns_range_is_all(work->range),
                                  &(struct fault){0});
    }
    archive_list_free(&days);
}

/* Taking the files makes a recorder store the summary of its current hour. */
static void summarise_split_hour(struct day_deletion *work,
                                 struct split_hour *split) {
    struct table_hour hour = {.times = split->times};
    struct archive_list days;

    (void)list_days_near(&days, work->state, work->stream, hour.times,
                         work->fault);
    for (size_t i = 0; i < days.count && work->fault->result == QRES_OK; i++) {
        struct day_file file = {.path = days.paths[i], .zone = work->zone};
        struct row_tail tail = {.fd = -1};

        if (has_rows_in(work, file.path, hour.times) &&
            take_day_file(work, file.path, &tail) == QRES_OK) {
            table_hour_add_file(&hour, &file);
        }
        row_tail_close(&tail);
        day_file_free(&file);
        (void)day_file_report(&file, work->fault);
    }
    (void)fault_code(work->fault, table_hour_finish(&hour, &split->lines));
    archive_list_free(&days);
}

static void delete_table_hours(struct day_deletion *work) {
    const struct ns_range range = work->range;
    struct split_hour split[2] = {{.times = NO_SPAN}, {.times = NO_SPAN}};

    for (unsigned i = 0; i < 2 && !ns_range_is_all(range); i++) {
        int64_t edge_ns = i == 0 ? range.first : range.last;
        struct ns_range hour =
            ns_range_outer_hours((struct ns_range){edge_ns, edge_ns});

        if ((hour.first < range.first || hour.last > range.last) &&
            hour.first != split[0].times.first) {
            split[i].times = hour;
            summarise_split_hour(work, &split[i]);
        }
    }
    work->range = ns_range_is_all(range) ? range : ns_range_outer_hours(range);
    work->split = split;
    delete_in_archive(work, STATE_PATH("%s.hours", work->stream));
    work->split = NULL;
    string_array_free(&split[0].lines);
    string_array_free(&split[1].lines);
}

int day_delete(const char *state, const char *stream, struct ns_range range,
               bool *has_deleted, struct fault *fault) {
    struct day_deletion work = {state, stream,       NULL,          range,
                                -1,    *has_deleted, .fault = fault};

    if (ns_range_is_all(range)) {
        delete_in_archive(&work, STATE_PATH("%s.text", stream));
    } else {
        (void)query_time_zone(&work.zone, state, stream, fault);
    }
    delete_in_archive(&work, stream);
    delete_table_hours(&work);
    if (work.pause >= 0) {
        deletion_pause_end(state, work.pause);
    }
    time_zone_close(work.zone);
    *has_deleted = work.has_deleted;
    return fault->result;
}

/* ---- restored rows ------------------------------------------------------ */

/* A recorder may begin a file at any time, but first locks its tail. */
static int take_vacant_day(const struct day_deletion *work, const char *stem,
                           char path[STATE_PATH_SIZE], struct row_tail *tail) {
    struct fault cause = {0};

    for (unsigned number = 1; number < DAY_FILE_NUMBER_END; number++) {
        (void)state_path(path, "%s%s%.0u.qres", stem, number > 1 ? "." : "",
                         number > 1 ? number : 0);
        if (access(path, F_OK) == 0 ||
            access(STATE_PATH("%s-tail", path), F_OK) == 0) {
            continue;
        }
        cause = (struct fault){0};
        day_manifest_settle(path);
        if (row_tail_open(tail, path, &cause) == QRES_OK && tail->saved == 0 &&
            access(path, F_OK) != 0 &&
            check_read_positions(work, strrchr(path, '/') + 1, &cause) ==
                QRES_OK) {
            return QRES_OK;
        }
        row_tail_close(tail);
    }
    return fault_set(work->fault, QRES_E_IO, "cannot add a file for %s: %s",
                     strrchr(stem, '/') + 1,
                     cause.result != QRES_OK ? cause.reason
                                             : "it has too many");
}

int day_copy_add(const struct day_copy *copy, const char *source,
                 const char *archive, struct fault *fault) {
    const struct day_deletion work = {copy->state, copy->stream, copy->zone,
                                      .fault = fault};
    const char *day = STATE_PATH("%.10s", strrchr(source, '/') + 1);
    const char *stem =
        STATE_PATH("%s/archive/%s/%s", copy->state, archive, day);
    /* No day file has the number 1, so compaction never uses this name. */
    struct day_pass pass = {.filter = copy,
                            .copy = STATE_PATH("%s.1.qres~", stem)};
    struct row_tail tail = {.fd = -1};
    char path[STATE_PATH_SIZE];

    RETURN_IF_ERROR(
        discard_day_copy(source, pass.copy, &(struct day_cuts){0}, fault));
    if (run_day_pass(&work, source, &pass) == QRES_OK && pass.kept_count != 0 &&
        verify_day_copy(&work, &pass) == QRES_OK &&
        archive_note_arrival(copy->state, archive, day, fault) == QRES_OK &&
        take_vacant_day(&work, stem, path, &tail) == QRES_OK) {
        if (access(STATE_PATH(DAY_CUTS_PATH, path), F_OK) == 0) {
            day_cuts_retire(copy->state, path); /* its file may be lost */
        }
        (void)state_file_rename(pass.copy, path, fault);
        row_tail_close(&tail);
        (void)day_manifest_update(copy->state, archive, false,
                                  &(struct fault){0});
    }
    (void)unlink(pass.copy);
    ARRAY_FREE(&pass.runs);
    return fault->result;
}

int day_copy_summarise(const struct day_copy *copy, struct ns_range hour,
                       struct fault *fault) {
    struct day_deletion work = {copy->state, copy->stream,
                                copy->zone,  {hour.first, hour.first},
                                -1,          .fault = fault};

    delete_table_hours(&work);
    if (work.pause >= 0) {
        deletion_pause_end(copy->state, work.pause);
    }
    return fault->result;
}

/* ---- damaged files (spec/damage.md 6) ----------------------------------- */

static int copy_readable_groups(struct day_pass *pass,
                                struct day_reader *reader,
                                struct fault *fault) {
    const struct printer *printer = &reader->printer;
    uint64_t position = 0;

    while (day_reader_group(reader)) {
        uint64_t first = printer->group_row;

        if (first > position) {
            RETURN_IF_ERROR(extend_day_runs(pass, true, first - position));
        }
        while (day_reader_row(reader)) {
            RETURN_IF_ERROR(sort_day_row(pass, reader, fault));
        }
        position = first + printer->group_rows;
    }
    RETURN_IF_ERROR(
        extend_day_runs(pass, true, day_reader_count(reader) - position));
    RETURN_IF_ERROR(extend_day_runs(pass, false, UINT32_MAX)); /* the tail */
    return flush_kept_rows(pass, fault);
}

/* Reads the file without its tail, and finds out whether it has those rows. */
static int copy_readable_day(struct day_pass *pass, struct day_file *file,
                             const struct tail_fold *fold, bool *is_folded,
                             struct fault *fault) {
    struct day_reader reader = {0};
    uint8_t *chunks;

    RETURN_IF_ERROR(input_open(&file->in, file->path, fault));
    file->is_open = true;
    RETURN_IF_ERROR(fold_find(fold, &file->in, &chunks, fault));
    *is_folded = chunks != NULL;
    free(chunks);
    if (!*is_folded && fold->size != 0 && fold->offset < file->in.size) {
        file->in.size = fold->offset;
    }
    if (day_file_describe(file, false) &&
        day_reader_open(&reader, file,
                        (struct day_selection){.skips_damage = true})) {
        (void)fault_code(fault, copy_readable_groups(pass, &reader, fault));
    }
    day_reader_close(&reader);
    return file->damage.result == QRES_E_MEMORY ? fault_memory(fault)
                                                : fault->result;
}

/* The mark of an interrupted append describes the old file. */
static int install_salvaged_day(const struct day_deletion *work,
                                const char *path, const struct day_pass *pass,
                                struct day_cuts *cuts, struct row_tail *tail) {
    RETURN_IF_ERROR(
        tail->fold.size != 0
            ? row_tail_mark(tail, &(struct tail_fold){0}, work->fault)
            : row_tail_sync(tail, work->fault));
    if (pass->kept_count != 0) {
        return install_day_copy(work, path, pass, cuts);
    }
    if (day_manifest_unlink(path) != 0) {
        return fault_system(work->fault, "cannot remove a day file");
    }
    (void)unlink(STATE_PATH(DAY_CUTS_PATH, path));
    return folder_keep(path, work->fault);
}

int day_salvage(const char *state, const char *stream, const char *path,
                day_salvage_notice *notice, void *context,
                struct fault *fault) {
    char *owner = STATE_PATH("%s", stream);
    struct day_deletion work = {state,   owner, NULL,
                                NO_SPAN, -1,    .fault = fault};
    char copy[STATE_PATH_SIZE];
    struct day_pass pass = {.removed = NO_SPAN, .copy = copy};
    struct day_file file = {.path = path};
    struct row_tail tail = {.fd = -1};
    struct day_cuts cuts = {0};
    bool is_folded = false;

    if (stream_name_is_internal(owner)) {
        *strrchr(owner, '.') = '\0';
    }
    if (take_day_file(&work, path, &tail) == QRES_OK &&
        day_cuts_read(&cuts, path, fault) == QRES_OK &&
        discard_day_copy(path,
                         state_path(copy, DAY_REWRITE_PATH, path, cuts.count),
                         &cuts, fault) == QRES_OK &&
        copy_readable_day(&pass, &file, &tail.fold, &is_folded, fault) ==
            QRES_OK &&
        notice(context, pass.kept_count, file.damage.result != QRES_OK,
               fault) == QRES_OK &&
        (!is_folded || row_tail_clear(&tail, fault) == QRES_OK)) {
        (void)fault_code(
            fault, install_salvaged_day(&work, path, &pass, &cuts, &tail));
    }
    day_file_free(&file);
    ARRAY_FREE(&pass.runs);
    qres_buffer_free(&pass.text);
    qres_buffer_free(&cuts.bytes);
    row_tail_close(&tail);
    if (work.pause >= 0) {
        deletion_pause_end(state, work.pause);
    }
    return fault->result;
}
