/*
 * follow_checkpoint.c: saves and restores the position in a followed file.
 *
 * Module: recorder/source. "Position" in recorder_source_private.h explains why
 * no row is lost or repeated.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "file_wal.h"
#include "recorder_source_private.h"
#include "recorder_stream.h"
#include "wall_clock.h"

/* An old position costs only the time to parse the lines after it again. */
#define SAVE_INTERVAL_S     3600
#define SAVE_INTERVAL_MIN_S 60
/* So many bytes of input select the shorter interval. */
#define SAVE_SIZE ((uint64_t)1 << 20)

/*
 * Ends the saved names if a preamble was found after the position. Its lines
 * may be rows after a timeout or in an earlier release, so a replay must know.
 */
#define PREAMBLE_MARK "\x1e"

_Static_assert(POSITION_KINDS == STREAM_INPUT_COUNT, "rows and text");
_Static_assert(POSITION_FILE_COUNT_MAX >= STREAM_FILE_COUNT_MAX,
               "all open files");

static bool has_preamble_mark(const struct position *position) {
    const struct qres_buffer *title = &position->title;

    return title->size != 0 && title->data[title->size - 1] == PREAMBLE_MARK[0];
}

/* ---- restoring ---------------------------------------------------------- */

/*
 * The rows of a file, or for a part its own after the first `file->rows`. They
 * are skipped, so they must be durable: the last run may have ended before it
 * synced them. An error in counting alone is left in `of_count`.
 */
static uint64_t count_file(const struct source *source,
                           enum stream_content content,
                           const struct position_file *file,
                           struct fault *of_count, struct fault *fault) {
    const struct stream_config *config = &source->stream.config;
    bool is_of_table = content == STREAM_ROWS && source->part != NULL;
    char archive[STREAM_NAME_SIZE];
    uint64_t rows = 0;
    char *path;

    if (strcmp(file->name, STREAM_JOURNAL_FILE) == 0) {
        return config->journal != NULL ? config->journal->message_count : 0;
    }
    if (strcmp(file->name, STREAM_SERIES_FILE) == 0) {
        struct checkpoint_report report = {0};

        if (!config->group->is_recovering) {
            checkpoint_unlocked_logs(config->state, &report);
        }
        if (checkpoint_failure(&report, config->name) != NULL) {
            *fault = report.fault;
            return 0;
        }
        (void)series_store_count(config->state, config->name, &rows, of_count);
        return rows;
    }
    stream_archive_name(is_of_table ? source->stream.table->config.name
                                    : config->name,
                        content, archive);
    path = archive_path(config->state, archive, file->name);
    if (path == NULL) {
        (void)fault_code(fault, QRES_E_MEMORY);
    } else if (fold_secure(path, fault) != QRES_OK) {
    } else if (is_of_table) {
        rows =
            file->rows + parts_count(source->part, path, file->rows, of_count);
    } else {
        (void)archive_count(path, &rows, of_count);
    }
    free(path);
    return rows;
}

/* Rows that came to the archive since the position was saved. */
static int count_rows(struct follow *follow, enum stream_content content,
                      struct fault *fault) {
    const struct source *source = follow->source;
    struct follow_checkpoint *own = &follow->checkpoint;
    const struct position_kept *kept = &own->saved.kept[content];
    struct fault of_count = {0};
    uint64_t rows = kept->done;
    uint64_t before = 0;

    for (size_t i = 0; i < kept->count && fault->result == QRES_OK; i++) {
        const struct position_file *file = &kept->files[i];
        uint64_t count =
            file->name[0] == '\0'
                ? 0
                : count_file(source, content, file, &of_count, fault);

        /* Release 0.3 raised ROWS of its one file instead of lowering DONE. */
        if (kept->count == 1 || count > file->rows) {
            rows += count;
            before += file->rows;
        }
    }
    if (of_count.result != QRES_OK) {
        news("%s: cannot count the rows already stored, so the last lines may "
             "be recorded twice: %s",
             source->stream.config.name, of_count.reason);
    }
    own->since[content] = rows > before ? rows - before : 0;
    return fault->result;
}

static int load_position(struct follow *follow, struct fault *fault) {
    struct source *source = follow->source;
    const struct stream_config *config = &source->stream.config;
    struct position *saved = &follow->checkpoint.saved;
    struct held_preamble *preamble = &source->lines.preamble;

    if (position_load(saved, config->state, config->name, fault) != 1) {
        position_free(saved);
        return fault->result;
    }
    if (count_rows(follow, STREAM_ROWS, fault) != QRES_OK ||
        count_rows(follow, STREAM_TEXT, fault) != QRES_OK) {
        position_free(saved);
        return fault->result;
    }
    preamble->is_open = saved->place.offset == 0;
    preamble->was_found = has_preamble_mark(saved);
    if (lines_resume(&source->lines,
                     (struct qres_cell){saved->title.data,
                                        saved->title.size -
                                            preamble->was_found}) != QRES_OK) {
        position_free(saved);
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    /* Without a file, the position is saved again before the first row. */
    memset(saved->kept, 0, sizeof saved->kept);
    for (unsigned i = 0; i < STREAM_INPUT_COUNT; i++) {
        saved->kept[i].done = source->skip[i] = follow->checkpoint.since[i];
    }
    follow->at = saved->place;
    line_marks_copy(&follow->marks, &saved->marks, saved->place.offset);
    return QRES_OK;
}

bool follow_checkpoint_resume(struct follow *follow) {
    struct source *source = follow->source;
    const struct stream_config *config = &source->stream.config;
    struct fault fault = {0};

    if (follow->is_resumed) {
        return true;
    }
    if (follow->lock < 0) {
        follow->lock = position_lock(config->state, config->name);
    }
    if (follow->lock == QRES_E_STATE) {
        if (!follow->is_blocked) {
            news("%s: another recorder is following this stream; waiting for "
                 "it to exit",
                 config->name);
        }
        follow->is_blocked = true;
        return false;
    }
    follow->is_resumed = load_position(follow, &fault) == QRES_OK;
    source->stream.is_recovering = !follow->is_resumed;
    if (!follow->is_resumed && source->part == NULL) {
        stream_fail(&source->stream, &fault);
    } else if (!follow->is_resumed) {
        source_report(source, "cannot resume", errno);
    }
    return follow->is_resumed;
}

/* ---- saving ------------------------------------------------------------- */

static bool save(const struct follow *follow, const struct position *position,
                 struct fault *fault) {
    const struct stream_config *config = &follow->source->stream.config;

    return position_save(position, config->state, config->name, fault) ==
           QRES_OK;
}

/* After a failure the disk has either position, so the next rows save again. */
static int save_kept(struct follow *follow, struct fault *fault) {
    struct follow_checkpoint *own = &follow->checkpoint;

    if (save(follow, &own->saved, fault)) {
        return QRES_OK;
    }
    for (unsigned i = 0; i < STREAM_INPUT_COUNT; i++) {
        own->saved.kept[i].count = 0;
    }
    return fault->result;
}

/* Notes the end of the complete lines, and the header row in use there. */
static void prepare(void *context) {
    struct follow *follow = context;
    struct follow_checkpoint *own = &follow->checkpoint;
    const struct source *source = follow->source;
    const struct lines *lines = &source->lines;
    struct position *next = &own->next;
    uint64_t waiting = source->part != NULL ? parts_waiting(source->part)
                                            : lines_waiting(lines);

    own->next_has_preamble = lines->preamble.is_found;
    next->place = follow->at;
    if (waiting != 0) {
        next->place.offset -= waiting;
        next->place.sum =
            follow->fd < 0 ? 0 : place_sum(follow->fd, next->place.offset);
    }
    line_marks_copy(&next->marks, &follow->marks, next->place.offset);
    next->title.size = 0;
    if (lines_save_names(lines, &next->title) != QRES_OK) {
        news("%s: out of memory", source->stream.config.name);
    }
    memcpy(own->next_skip, source->skip, sizeof source->skip);
    if (source->part != NULL) {
        own->next_skip[STREAM_TEXT] += parts_texts(source->part);
    } else if (waiting > lines->begun.size) {
        own->next_skip[STREAM_TEXT] += lines->texts;
    }
}

/* Notes the open files and their rows, all of which must be durable. */
static void note_files(struct follow *follow, enum stream_content content) {
    const struct stream *stream = &follow->source->stream;
    struct position_kept *kept = &follow->checkpoint.saved.kept[content];
    struct stream_file files[STREAM_FILE_COUNT_MAX];

    kept->count = stream_open_files(stream, content, files);
    kept->done = follow->checkpoint.since[content];
    for (size_t i = 0; i < kept->count; i++) {
        (void)snprintf(kept->files[i].name, POSITION_FILE_SIZE, "%s",
                       files[i].name);
        kept->files[i].rows = files[i].row_count;
    }
}

/* An empty file may have been deleted since the position named it. */
static bool is_counted(const struct follow_checkpoint *own,
                       enum stream_content content,
                       const struct stream_file *file) {
    const struct position_kept *kept = &own->saved.kept[content];

    for (size_t i = 0; i < kept->count; i++) {
        if (strcmp(file->name, kept->files[i].name) == 0) {
            return file->row_count != 0 || (kept->files[i].rows == 0 &&
                                            kept->done == own->since[content]);
        }
    }
    return false;
}

/* Saves the position first unless it counts the rows that the file gains. */
static int before_append(void *context, enum stream_content content,
                         const struct stream_file *file, struct fault *fault) {
    struct follow *follow = context;
    struct follow_checkpoint *own = &follow->checkpoint;
    const struct place *now = &own->next.place;
    struct position *saved = &own->saved;
    bool needs_mark =
        own->next_has_preamble && !has_preamble_mark(saved) &&
        (saved->place.offset == 0 || now->begun != saved->place.begun);

    if (saved->place.inode == 0 ||
        (!needs_mark && is_counted(own, content, file))) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(stream_sync(&follow->source->stream, fault));
    if (needs_mark &&
        csv_output_plain(&saved->title, PREAMBLE_MARK) != QRES_OK) {
        return fault_memory(fault);
    }
    if (now->inode == saved->place.inode && now->begun == saved->place.begun) {
        /* Nothing had been read when the place was noted. */
        saved->place.head_size = now->head_size;
        saved->place.head = now->head;
    }
    for (unsigned i = 0; i < STREAM_INPUT_COUNT; i++) {
        note_files(follow, i);
    }
    return save_kept(follow, fault);
}

static void after_append(void *context, enum stream_content content,
                         uint64_t row_count) {
    struct follow *follow = context;

    follow->checkpoint.since[content] += row_count;
}

/* A followed file that has been replaced needs a new position at once. */
static bool is_due(const struct follow_checkpoint *own, int64_t now_s) {
    const struct place *next = &own->next.place;
    const struct place *saved = &own->saved.place;

    return now_s < own->saved_s || now_s >= own->saved_s + SAVE_INTERVAL_S ||
           next->inode != saved->inode || next->begun != saved->begun ||
           next->offset < saved->offset ||
           (now_s >= own->saved_s + SAVE_INTERVAL_MIN_S &&
            next->offset - saved->offset >= SAVE_SIZE);
}

/* All input before `next` is durable, so the next run may start there. */
static int commit(void *context, struct fault *fault) {
    struct follow *follow = context;
    struct follow_checkpoint *own = &follow->checkpoint;
    struct position *saved = &own->saved;
    const struct position *next = &own->next;
    const struct qres_buffer *title = &next->title;
    int64_t now = wall_clock_s();

    if (next->place.inode == 0 ||
        !(is_due(own, now) ||
          stream_owner(&follow->source->stream)->writer.must_close)) {
        return QRES_OK;
    }
    saved->title.size = 0;
    if (qres_buffer_put(&saved->title, title->data, title->size) != QRES_OK) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    saved->place = next->place;
    line_marks_copy(&saved->marks, &next->marks, next->place.offset);
    own->saved_s = 0; /* due until it is saved */
    for (unsigned i = 0; i < STREAM_INPUT_COUNT; i++) {
        own->since[i] = own->next_skip[i];
        note_files(follow, i);
    }
    RETURN_IF_ERROR(save_kept(follow, fault));
    own->saved_s = now;
    return QRES_OK;
}

/*
 * After an orderly end the position is exact. It then names no file, so the
 * next start does not depend on what happens to the archive in the meantime.
 */
static void finish(void *context) {
    struct follow *follow = context;
    struct follow_checkpoint *own = &follow->checkpoint;

    if (!follow->has_read || follow->at.inode == 0) {
        return;
    }
    prepare(follow);
    for (unsigned i = 0; i < STREAM_INPUT_COUNT; i++) {
        own->next.kept[i].done = own->next_skip[i];
    }
    /* If this fails, the previous position is still valid. */
    (void)save(follow, &own->next, &(struct fault){0});
}

const struct stream_checkpoint follow_checkpoint_calls = {
    prepare, before_append, after_append, commit, finish};
