/*
 * writing.c: rows gather, and a worker brings them to the disk.
 *
 * Program: qresd.
 */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "coding.h"
#include "heap.h"
#include "parts.h"
#include "retention.h"
#include "source.h"
#include "wall_clock.h"

#define SPARE_MOST 16384 /* bytes of rows */
#define KEPT_S     60    /* between two positions of a file on the disk */

const char *const kept_endings[KEPT_COUNT] = {"", ".text", ".hours"};

static void free_batch(struct batch *batch) {
    qres_buffer_free(&batch->head);
    qres_buffer_free(&batch->rows);
    free(batch->by_part);
    free(batch);
}

/* ---- the loop's side ---------------------------------------------------- */

static bool belongs(const struct batch *batch, enum kept kind,
                    struct qres_cell head, const char *day) {
    return batch->kind == kind && batch->head.size == head.size &&
           memcmp(batch->head.data, head.text, head.size) == 0 &&
           memcmp(batch->day, day, ARCHIVE_DAY_SIZE - 1) == 0;
}

/* The batch that a row goes to: order within each table is kept. */
static struct batch *find_batch(struct source *source, enum kept kind,
                                struct qres_cell head, const char *day) {
    struct batch **at = &source->waiting;
    struct batch *latest = NULL;

    for (; *at != NULL; at = &(*at)->next) {
        /* Rows of a followed file are counted: they go in as they came. */
        if (source->kind != SOURCE_FOLLOW && source->kind != SOURCE_PARTS &&
            belongs(*at, kind, head, day)) {
            return *at;
        }
        latest = (*at)->kind == kind ? *at : latest;
    }
    if (latest != NULL && belongs(latest, kind, head, day)) {
        return latest;
    }
    *at = source->spare != NULL ? source->spare : calloc(1, sizeof **at);
    source->spare = NULL;
    if (*at != NULL &&
        qres_buffer_put(&(*at)->head, head.text, head.size) != QRES_OK) {
        free_batch(*at);
        *at = NULL;
    }
    if (*at == NULL) {
        return NULL;
    }
    (*at)->kind = kind;
    (void)snprintf((*at)->day, sizeof(*at)->day, "%.10s", day);
    return *at;
}

/* The batch that has the row now; NULL: out of memory. */
static struct batch *put_row(struct source *source, enum kept kind,
                             struct qres_cell head, struct qres_cell row,
                             int64_t time_s) {
    char day[ARCHIVE_DAY_SIZE];
    struct batch *batch;
    size_t before;

    archive_day_of(time_s, day);
    batch = find_batch(source, kind, head, day);
    if (batch == NULL) {
        return NULL;
    }
    before = batch->rows.size;
    if (qres_buffer_put(&batch->rows, row.text, row.size) != QRES_OK ||
        qres_buffer_put(&batch->rows, "\n", 1) != QRES_OK) {
        batch->rows.size = before;
        return NULL;
    }
    source->waiting_size += row.size + 1;
    return batch;
}

static void keep_hours(struct source *source) {
    static const char head[] = GAUGES_HOURS;
    struct qres_buffer *past = &source->gauges.past;
    struct qres_cell rows = {past->data, past->size};

    if (past->size != 0) {
        struct qres_cell names = {(const uint8_t *)head, sizeof head - 1};

        rows.size--; /* each row gets its end of line */
        (void)put_row(source, KEPT_HOURS, names, rows, source->gauges.past_s);
        past->size = 0;
    }
}

void source_end_hour(struct source *source) {
    const struct qres_buffer *head = &source->lines.head;

    gauges_end_hour(&source->gauges,
                    (struct qres_cell){head->data, head->size});
    keep_hours(source);
}

static bool count_parts(const struct source *table, struct batch *batch) {
    if (batch->by_part == NULL) {
        batch->by_part = calloc(table->part_count, sizeof *batch->by_part);
    }
    for (const struct source *each = table->next_part;
         each != NULL && batch->by_part != NULL; each = each->next_part) {
        batch->by_part[each->part_number] += each->is_in_row;
    }
    return batch->by_part != NULL;
}

static bool is_history(const struct source *source) {
    return (source->kind == SOURCE_FOLLOW || source->kind == SOURCE_PARTS) &&
           !source->is_at_end;
}

static void count_outliers(struct source *source, int64_t time_s) {
    uint64_t found = time_outliers_add(&source->times, time_s, wall_clock_s());

    if (found != 0 && source->time_outliers == 0) {
        news("%s: received a timestamp far from those of the other rows; "
             "check the clock of the device. Such rows are stored under their "
             "own date, and retention counts from their arrival",
             source->name);
    }
    source->time_outliers += found;
}

int source_put(void *context, bool is_text, struct qres_cell head,
               struct qres_cell row) {
    struct source *source = context;
    struct batch *batch;
    int64_t time_s = wall_clock_s();

    if (source->is_test) {
        if (source->read[is_text]++ == 0 && !is_text) {
            (void)printf("%s\n%.*s\n%.*s\n", source->name, (int)head.size,
                         (const char *)head.text, (int)row.size,
                         (const char *)row.text);
        }
        return QRES_OK;
    }
    if (source->skip[is_text] != 0) {
        source->skip[is_text]--;
        return QRES_OK;
    }
    /* A row is looked for by its own time. */
    if (!is_text && lines_time(&source->lines, row, &time_s)) {
        count_outliers(source, time_s);
    }
    batch = put_row(source, is_text ? KEPT_TEXT : KEPT_ROWS, head, row, time_s);
    if (batch == NULL) {
        return QRES_E_MEMORY;
    }
    batch->count++;
    source->read[is_text]++;
    if (source->kind == SOURCE_PARTS && !count_parts(source, batch)) {
        return QRES_E_MEMORY;
    }
    if (!is_text) {
        /* What a file tells of the past is no event. */
        gauges_row(&source->gauges, head, row, time_s,
                   is_history(source) ? NULL : source->hook, source->name);
        keep_hours(source);
        if (source->membership != NULL) {
            membership_row(source->membership, &source->gauges, head, row,
                           time_s, !is_history(source));
        }
    }
    return QRES_OK;
}

/* ---- the worker's ------------------------------------------------------- */

/*
 * The rows to come go to another file than the position tells of, or to one
 * that somebody took away.
 */
static int note_file(struct source *source, enum kept kind,
                     const struct archive *archive, struct fault *fault) {
    const char *file = strrchr(archive->path, '/') + 1;
    const struct place *now = &source->writing_at.place;
    struct place *kept = &source->kept.place;

    if (source->kind != SOURCE_FOLLOW || kind >= POSITION_KINDS ||
        source->kept.place.inode == 0 ||
        (strcmp(file, source->kept.kept[kind].file) == 0 &&
         (archive->coded + archive->waiting != 0 ||
          (source->kept.kept[kind].rows == 0 &&
           source->kept.kept[kind].done == source->since[kind])))) {
        return QRES_OK;
    }
    (void)snprintf(source->kept.kept[kind].file, POSITION_FILE_SIZE, "%s",
                   file);
    if (now->inode == kept->inode && now->begun == kept->begun) {
        kept->head_size = now->head_size; /* nothing was read at its start */
        kept->head = now->head;
    }
    source->kept.kept[kind].rows = archive->coded + archive->waiting;
    source->kept.kept[kind].done = source->since[kind];
    if (position_save(&source->kept, source->state, source->name)) {
        return QRES_OK;
    }
    source->kept.kept[kind].file[0] = '\0'; /* not yet */
    return fault_system(fault, "cannot keep how far it was read");
}

/* The hourly look at old days codes those that are over for an hour. */
static void leave_history(struct archive *archive) {
    archive_day_of(wall_clock_s() - 3600, archive->coded_since);
}

static int put_batch(struct source *source, const struct batch *batch,
                     struct fault *fault) {
    struct archive *archive = &source->archives[batch->kind];
    struct qres_cell head = {batch->head.data, batch->head.size};
    struct qres_cell rows = {batch->rows.data, batch->rows.size};
    char name[128];
    int result = QRES_OK;

    (void)snprintf(name, sizeof name, "%s%s", source->name,
                   kept_endings[batch->kind]);
    if (archive->folder == NULL) {
        result = archive_open(archive, source->state, name, fault);
        archive->coder = code_apart;
    }
    leave_history(archive);
    if (result == QRES_OK) {
        result = archive_turn(archive, batch->day, head, fault);
    }
    for (struct source *each = source; each != NULL && result == QRES_OK;
         each = source->table == NULL ? each->next_part : NULL) {
        result = note_file(each, batch->kind, archive, fault);
    }
    if (result == QRES_OK) {
        result = archive_put(archive, batch->day, head, rows, fault);
    }
    if (result == QRES_OK && batch->kind < POSITION_KINDS) {
        source->since[batch->kind] += batch->count;
    }
    for (struct source *each = source->next_part;
         each != NULL && result == QRES_OK && batch->by_part != NULL;
         each = each->next_part) {
        each->since[KEPT_ROWS] += batch->by_part[each->part_number];
        each->put[KEPT_ROWS] += batch->by_part[each->part_number];
    }
    return result;
}

static int put_all(struct source *source, struct fault *fault) {
    int result = QRES_OK;

    while (result == QRES_OK && source->writing != NULL) {
        struct batch *batch = source->writing;

        result = put_batch(source, batch, fault);
        if (result == QRES_OK) {
            if (batch->kind < POSITION_KINDS) {
                source->put[batch->kind] += batch->count;
            }
            source->writing = batch->next;
            batch->next = source->spent;
            source->spent = batch;
        }
    }
    return result;
}

/*
 * All that was read up to `writing_at` is safe: the next start may read from
 * there. Once a minute will do, or if the file has become another one.
 */
static int keep_position(struct source *source, struct fault *fault) {
    struct position *kept = &source->kept;
    const struct position *next = &source->writing_at;
    const struct qres_buffer *title = &next->title;
    const struct archive *rows =
        source->table == NULL ? NULL : &source->table->archives[KEPT_ROWS];
    int64_t now = wall_clock_s();

    if (source->kind != SOURCE_FOLLOW || next->place.inode == 0 ||
        (source->table != NULL && rows->path == NULL) ||
        (now >= source->kept_s && now < source->kept_s + KEPT_S &&
         next->place.inode == kept->place.inode &&
         next->place.begun == kept->place.begun &&
         next->place.offset >= kept->place.offset)) {
        return QRES_OK;
    }
    kept->title.size = 0;
    if (qres_buffer_put(&kept->title, title->data, title->size) != QRES_OK) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    kept->place = next->place;
    line_marks_copy(&kept->marks, &next->marks, next->place.offset);
    source->kept_s = 0; /* due until it is saved */
    for (unsigned i = 0; i < POSITION_KINDS; i++) {
        if (rows != NULL && i == KEPT_ROWS) { /* others have rows there, too */
            kept->kept[i].rows = rows->coded + rows->waiting;
            kept->kept[i].done = source->writing_skip[i];
        } else {
            kept->kept[i].rows += source->since[i] - source->writing_skip[i];
        }
        source->since[i] = source->writing_skip[i];
    }
    if (!position_save(kept, source->state, source->name)) {
        return fault_system(fault, "cannot keep how far it was read");
    }
    source->kept_s = now;
    return QRES_OK;
}

/*
 * One worker has rows coded at a time, and others leave theirs in the tail for
 * a second more.
 */
static pthread_mutex_t coding = PTHREAD_MUTEX_INITIALIZER;

static int fold_if_due(struct archive *archive, struct fault *fault) {
    int result = QRES_OK;

    if (archive_is_due(archive) && pthread_mutex_trylock(&coding) == 0) {
        result = archive_fold(archive, fault);
        (void)pthread_mutex_unlock(&coding);
    }
    return result;
}

/*
 * The position is kept before rows are coded, which takes longest: if each run
 * was killed meanwhile, the next ones would read more and more again.
 */
static void write_all(uv_work_t *work) {
    struct source *source = work->data;
    struct fault fault = {0};

    for (struct source *each = source; each != NULL; each = each->next_part) {
        struct fault other = {0};

        (void)put_all(each, &other);
        fault = other.result != QRES_OK ? other : fault;
    }
    for (struct source *each = source; each != NULL && fault.result == QRES_OK;
         each = each->next_part) {
        (void)keep_position(each, &fault);
    }
    for (struct source *each = source; each != NULL; each = each->next_part) {
        for (unsigned i = 0; i < KEPT_COUNT; i++) { /* also on a full disk */
            struct fault other = {0};

            if (fold_if_due(&each->archives[i], &other) != QRES_OK) {
                fault = other;
            }
        }
    }
    source->fault = fault;
}

/* ---- the loop's again --------------------------------------------------- */

static void say_passed(struct source *source) {
    for (unsigned i = 0; i < KEPT_COUNT; i++) {
        struct fault *passed = &source->archives[i].passed;

        if (passed->result != QRES_OK) {
            hook_tell(source->hook, "new-file", source->name,
                      "goes on in a new file, as %s", passed->reason);
            *passed = (struct fault){0};
        }
    }
}

/*
 * A small one is used again: a heap in which the same pieces come and go each
 * second spreads over more and more pages.
 */
static void take_spent(struct source *source) {
    while (source->spent != NULL) {
        struct batch *batch = source->spent;

        source->spent = batch->next;
        if (source->spare != NULL || batch->rows.capacity > SPARE_MOST) {
            free_batch(batch);
            continue;
        }
        batch->next = NULL;
        batch->head.size = 0;
        batch->rows.size = 0;
        batch->count = 0;
        free(batch->by_part);
        batch->by_part = NULL;
        source->spare = batch;
    }
}

void source_fail(struct source *source, const struct fault *fault) {
    if (!source->is_failing) {
        hook_tell(source->hook, "unwritten", source->name,
                  "cannot write, and will try again: %s", fault->reason);
    }
    source->failed = *fault;
    source->is_failing = true;
    hook_tell_written(source->hook);
}

static void is_written(uv_work_t *work, int status) {
    struct source *source = work->data;

    (void)status;
    source->is_busy = false;
    for (struct source *each = source; each != NULL; each = each->next_part) {
        take_spent(each);
        say_passed(each);
        each->gain = each->archives[KEPT_ROWS].gain;
        each->gain_rows = each->archives[KEPT_ROWS].gain_rows;
    }
    if (source->fault.result != QRES_OK) {
        source_fail(source, &source->fault);
        return;
    }
    for (struct source *each = source; each != NULL; each = each->next_part) {
        for (unsigned i = 0; i < POSITION_KINDS; i++) {
            each->safe[i] += each->put[i];
            each->put[i] = 0;
        }
        each->writing_size = 0;
    }
    if (source->is_failing) {
        hook_tell(source->hook, "written", source->name,
                  "writes again; nothing was lost");
        source->is_failing = false;
    }
    hook_tell_written(source->hook);
    source_go_on(source, work->loop);
}

/* Whole lines that were read, and the names that stand above what follows. */
static void note_position(struct source *source) {
    const struct lines *lines = &source->lines;
    /* The first names may still wait for their first row. */
    const struct qres_buffer *title = lines->is_fresh && lines->named.size == 0
                                          ? &lines->title
                                          : &lines->named;
    struct position *next = &source->writing_at;
    uint64_t waiting =
        source->table != NULL ? parts_waiting(source) : lines_waiting(lines);

    next->place = source->at;
    if (waiting != 0) {
        next->place.offset -= waiting;
        next->place.sum =
            source->fd < 0 ? 0 : place_sum(source->fd, next->place.offset);
    }
    line_marks_copy(&next->marks, &source->marks, next->place.offset);
    next->title.size = 0;
    if (qres_buffer_put(&next->title, title->data, title->size) != QRES_OK) {
        news("%s: out of memory", source->name);
    }
    memcpy(source->writing_skip, source->skip, sizeof source->skip);
    if (source->table != NULL) {
        source->writing_skip[KEPT_TEXT] += parts_texts(source);
    } else if (waiting > lines->begun.size) {
        source->writing_skip[KEPT_TEXT] += lines->texts;
    }
}

static void pass_on(struct source *source) {
    struct batch **last = &source->writing;

    while (*last != NULL) {
        last = &(*last)->next;
    }
    *last = source->waiting;
    source->waiting = NULL;
    source->writing_size += source->waiting_size;
    source->waiting_size = 0;
    source->archives[KEPT_ROWS].is_behind = source->is_cut_short;
    note_position(source);
}

void source_release_files(struct source *source) {
    char day[ARCHIVE_DAY_SIZE];

    archive_day_of(wall_clock_s() - RETENTION_GRACE_S, day);
    for (unsigned i = 0; i < KEPT_COUNT && source->writing == NULL; i++) {
        archive_release(&source->archives[i], day);
    }
}

void source_write(struct source *source, uv_loop_t *loop) {
    /* Until a followed file is resumed, source_resume does the retrying. */
    bool is_work = source->is_failing && (source->kind != SOURCE_FOLLOW ||
                                          source->is_begun || source->is_over);

    for (struct source *each = source; each != NULL; each = each->next_part) {
        is_work |= each->waiting != NULL;
    }
    if (source->table != NULL || source->is_busy || !is_work) {
        return; /* a table has the rows of its parts written, too */
    }
    for (struct source *each = source; each != NULL; each = each->next_part) {
        pass_on(each);
    }
    source->work.data = source;
    source->is_busy =
        uv_queue_work(loop, &source->work, write_all, is_written) == 0;
}

static bool has_unwritten(const struct source *source) {
    return source != NULL && (source->is_failing || source->waiting != NULL ||
                              source->writing != NULL);
}

/*
 * After an orderly end the position is exact. It then names no file, so the
 * next start does not depend on what happens to the archive in the meantime.
 */
static void keep_last_position(struct source *source) {
    struct position *last = &source->writing_at;

    if (source->kind != SOURCE_FOLLOW || source->is_test || !source->has_read ||
        source->at.inode == 0 || has_unwritten(source) ||
        has_unwritten(source->table)) {
        return;
    }
    note_position(source);
    for (unsigned i = 0; i < POSITION_KINDS; i++) {
        last->kept[i].done = source->writing_skip[i];
    }
    /* If this fails, the previous position is still valid. */
    (void)position_save(last, source->state, source->name);
}

void source_close(struct source *source, bool has_time) {
    struct batch *lists[] = {source->writing, source->waiting, source->spare};

    keep_last_position(source);
    if (source->fd > STDIN_FILENO) {
        (void)close(source->fd);
    }
    for (unsigned i = 0; i < KEPT_COUNT; i++) {
        bool has_left = archive_has_left(&source->archives[i]);
        char name[128];

        archive_close(&source->archives[i]);
        if (has_left && has_time) {
            (void)snprintf(name, sizeof name, "%s%s", source->name,
                           kept_endings[i]);
            archive_code_left(source->state, name);
        }
    }
    if (source->kind == SOURCE_FOLLOW && source->lock >= 0) {
        (void)close(source->lock);
    }
    for (unsigned i = 0; i < 3; i++) {
        while (lists[i] != NULL) {
            struct batch *next = lists[i]->next;

            free_batch(lists[i]);
            lists[i] = next;
        }
    }
    position_free(&source->kept);
    position_free(&source->writing_at);
    line_marks_free(&source->marks);
    lines_free(&source->lines);
    gauges_free(&source->gauges);
    qres_buffer_free(&source->head);
    qres_buffer_free(&source->names);
}
