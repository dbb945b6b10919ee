/*
 * follow_checkpoint.c: saves and restores the position in a followed file.
 *
 * Module: recorder/source. position.h explains why no row is lost or repeated.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive_paths.h"
#include "fold.h"
#include "follow.h"
#include "parts.h"
#include "wall_clock.h"

#define SAVE_INTERVAL_S 60

_Static_assert(POSITION_KINDS == STREAM_INPUT_COUNT, "rows and text");

/* ---- restoring ---------------------------------------------------------- */

/*
 * Rows that came to the archive since the position was saved. They are skipped,
 * so they must be durable: the last run may have ended before it synced them.
 */
static int count_rows(struct follow *follow, enum stream_content content,
                      struct fault *fault) {
    const struct source *source = follow->source;
    const struct stream_config *config = &source->stream.config;
    struct follow_checkpoint *own = &follow->checkpoint;
    const char *file = own->saved.kept[content].file;
    uint64_t before = own->saved.kept[content].rows;
    bool is_of_table = content == STREAM_ROWS && source->part != NULL;
    uint64_t rows = is_of_table ? before : 0;
    struct fault of_count = {0};
    char archive[STREAM_NAME_SIZE];
    char *path;

    stream_archive_name(is_of_table ? source->stream.table->config.name
                                    : config->name,
                        content, archive);
    path = file[0] == '\0' ? NULL : archive_path(config->state, archive, file);
    if (path == NULL || fold_secure(path, fault) != QRES_OK) {
    } else if (is_of_table) {
        rows += parts_count(source->part, path, before, &of_count);
    } else {
        (void)archive_count(path, &rows, &of_count);
    }
    free(path);
    if (of_count.result != QRES_OK) {
        news("%s: cannot count the rows already stored, so the last lines may "
             "be recorded twice: %s",
             config->name, of_count.reason);
    }
    rows += own->saved.kept[content].done;
    own->since[content] = rows > before ? rows - before : 0;
    return fault->result;
}

static int load_position(struct follow *follow, struct fault *fault) {
    struct source *source = follow->source;
    const struct stream_config *config = &source->stream.config;
    struct position *saved = &follow->checkpoint.saved;
    int found = position_load(saved, config->state, config->name);

    if (found < 0) {
        (void)fault_system(fault, "cannot read the saved read position");
    }
    if (found != 1) {
        position_free(saved);
        return fault->result;
    }
    if (count_rows(follow, STREAM_ROWS, fault) != QRES_OK ||
        count_rows(follow, STREAM_TEXT, fault) != QRES_OK) {
        position_free(saved);
        return fault->result;
    }
    if (lines_resume(&source->lines, (struct qres_cell){saved->title.data,
                                                        saved->title.size}) !=
        QRES_OK) {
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
    if (follow->lock < 0 && errno == EWOULDBLOCK) {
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

static bool save(const struct follow *follow, const struct position *position) {
    const struct stream_config *config = &follow->source->stream.config;

    return position_save(position, config->state, config->name);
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

/*
 * Saves the position first if the next rows go to another file than the one
 * that it names, or if that file was deleted.
 */
static int before_append(void *context, enum stream_content content,
                         const struct archive *archive, struct fault *fault) {
    struct follow *follow = context;
    struct follow_checkpoint *own = &follow->checkpoint;
    const char *file = strrchr(archive->path, '/') + 1;
    const struct place *now = &own->next.place;
    struct position *saved = &own->saved;

    if (saved->place.inode == 0 ||
        (strcmp(file, saved->kept[content].file) == 0 &&
         (archive->coded + archive->waiting != 0 ||
          (saved->kept[content].rows == 0 &&
           saved->kept[content].done == own->since[content])))) {
        return QRES_OK;
    }
    (void)snprintf(saved->kept[content].file, POSITION_FILE_SIZE, "%s", file);
    if (now->inode == saved->place.inode && now->begun == saved->place.begun) {
        /* Nothing had been read when the place was noted. */
        saved->place.head_size = now->head_size;
        saved->place.head = now->head;
    }
    saved->kept[content].rows = archive->coded + archive->waiting;
    saved->kept[content].done = own->since[content];
    if (save(follow, saved)) {
        return QRES_OK;
    }
    saved->kept[content].file[0] = '\0'; /* not yet */
    return fault_system(fault, "cannot save the read position");
}

static void after_append(void *context, enum stream_content content,
                         uint64_t row_count) {
    struct follow *follow = context;

    follow->checkpoint.since[content] += row_count;
}

/* Once a minute is enough, unless the followed file has been replaced. */
static bool is_due(const struct follow_checkpoint *own, int64_t now_s) {
    const struct place *next = &own->next.place;
    const struct place *saved = &own->saved.place;

    return now_s < own->saved_s || now_s >= own->saved_s + SAVE_INTERVAL_S ||
           next->inode != saved->inode || next->begun != saved->begun ||
           next->offset < saved->offset;
}

/* All input before `next` is durable, so the next run may start there. */
static int commit(void *context, struct fault *fault) {
    struct follow *follow = context;
    struct follow_checkpoint *own = &follow->checkpoint;
    struct position *saved = &own->saved;
    const struct position *next = &own->next;
    const struct qres_buffer *title = &next->title;
    const struct stream *table = follow->source->stream.table;
    const struct archive *rows =
        table == NULL ? NULL : &table->writer.archives[STREAM_ROWS];
    int64_t now = wall_clock_s();

    if (next->place.inode == 0 || (rows != NULL && rows->path == NULL) ||
        !is_due(own, now)) {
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
        if (rows != NULL && i == STREAM_ROWS) { /* shared with other parts */
            saved->kept[i].rows = rows->coded + rows->waiting;
            saved->kept[i].done = own->next_skip[i];
        } else {
            saved->kept[i].rows += own->since[i] - own->next_skip[i];
        }
        own->since[i] = own->next_skip[i];
    }
    if (!save(follow, saved)) {
        return fault_system(fault, "cannot save the read position");
    }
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
    (void)save(follow, &own->next);
}

const struct stream_checkpoint follow_checkpoint_calls = {
    prepare, before_append, after_append, commit, finish};
