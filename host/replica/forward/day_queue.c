/*
 * day_queue.c: the rows of a day file as rows with typed fields.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 1. Cells are interpreted as
 * in a query. Numbers are floats, so that a field keeps its type from 20 to
 * 20.5.
 */
#include <stdio.h>

#include "day_files.h"
#include "day_reader.h"
#include "qres/hash.h"
#include "replica_forward_private.h"
#include "row_time.h"

/* A row without a timestamp has that of the row before it. */
#define CONTEXT_ROW_COUNT 256

#define CUT_COUNT_SHIFT  33 /* in a fingerprint */
#define DAY_POSITION_MAX (UINT64_C(1) << 48)

/* Sets the end and the fingerprint, unless the file has no rows. */
static void identify(struct day_file *file, struct day_cuts *cuts,
                     struct queue_mark *mark) {
    struct day_cuts before = {0};
    struct day_reader reader;

    (void)day_cuts_read(&before, file->path, &file->damage);
    if (day_reader_open(&reader, file, (struct day_selection){0}) &&
        day_reader_next(&reader)) {
        mark->end = day_reader_count(&reader);
        mark->fingerprint =
            1 + (uint64_t)qres_crc32c(0, reader.line.text, reader.line.size) +
            ((uint64_t)before.count << CUT_COUNT_SHIFT);
    }
    day_reader_close(&reader);
    (void)day_cuts_read(cuts, file->path, &file->damage);
    if (cuts->count != before.count) {
        (void)fault_set(&file->damage, QRES_E_FOUND,
                        "it has just been replaced");
    }
    qres_buffer_free(&before.bytes);
}

/* The current number of a position of the mark; 0 if that was another file. */
static uint64_t number_after_cuts(const struct day_cuts *cuts,
                                  uint64_t fingerprint, uint64_t position) {
    return day_cuts_move(cuts, (unsigned)(fingerprint >> CUT_COUNT_SHIFT),
                         (uint32_t)(fingerprint - 1), position);
}

static bool was_cut_since(const struct day_cuts *cuts, uint64_t fingerprint) {
    return number_after_cuts(cuts, fingerprint, DAY_POSITION_MAX) != 0;
}

/* The inverse: the position of a current row, which is at least `position`. */
static uint64_t position_before_cuts(const struct day_cuts *cuts,
                                     uint64_t fingerprint, uint64_t number,
                                     uint64_t position) {
    for (uint64_t step = 1; step != 0 && position < DAY_POSITION_MAX;) {
        if (number_after_cuts(cuts, fingerprint, position + step) <= number) {
            position += step;
            step *= 2;
        } else {
            step /= 2;
        }
    }
    return position;
}

/*
 * The receiver may have rows beyond the mark, and recognises them only by their
 * epoch and position. So the epoch is completed with the numbers it began with.
 */
static bool keep_epoch_after_cuts(struct queue_mark *mark,
                                  const struct day_cuts *cuts,
                                  uint64_t row_count) {
    uint64_t end;

    if (mark->epoch == 0 || !was_cut_since(cuts, mark->fingerprint)) {
        return false;
    }
    end = position_before_cuts(cuts, mark->fingerprint, row_count, 0);
    if (end < mark->end || end == mark->position) {
        return false;
    }
    mark->end = end;
    mark->limit = mark->limit != 0 ? mark->limit : end;
    mark->stamp = 0;
    return true;
}

int day_queue_survey(const char *path, struct queue_mark *mark,
                     struct fault *fault) {
    struct queue_mark found = {.stamp = forward_day_stamp(path)};
    struct day_file file = {.path = path};
    struct day_cuts cuts = {0};
    bool keeps_epoch;

    if (found.stamp != 0 && found.stamp == mark->stamp) {
        return QRES_OK;
    }
    identify(&file, &cuts, &found);
    keeps_epoch = file.damage.result == QRES_OK &&
                  keep_epoch_after_cuts(mark, &cuts, found.end);
    found.position =
        number_after_cuts(&cuts, mark->fingerprint, mark->position);
    found.position = found.position <= found.end ? found.position : 0;
    qres_buffer_free(&cuts.bytes);
    day_file_free(&file);
    RETURN_IF_ERROR(day_file_report(&file, fault));
    if (keeps_epoch) {
        return QRES_OK;
    }
    if (found.fingerprint != mark->fingerprint) {
        *mark = found;
        return QRES_OK;
    }
    if (found.end < mark->end) { /* truncated: positions will be used again */
        mark->position =
            mark->position < found.end ? mark->position : found.end;
        mark->epoch = mark->limit = 0;
    }
    mark->end = found.end;
    mark->stamp = found.stamp;
    return QRES_OK;
}

/* ---- rows --------------------------------------------------------------- */

struct day_read {
    struct forward_window *window;
    struct day_file file;
    struct unique_names names; /* of its columns */
    uint64_t position;         /* of the next row */
    struct query_clock clock;  /* continues after a damaged row group */
};

static int name_columns(struct day_read *read) {
    for (uint32_t i = 0; i < read->file.columns.count; i++) {
        struct qres_cell name =
            qres_buffer_view(&read->file.columns.items[i].name);
        char number[16];

        if (name.size == 0) {
            (void)snprintf(number, sizeof number, "%u", (unsigned)i);
            name = qres_cell_of(number);
        }
        if (!unique_names_add(&read->names, name.text, name.size)) {
            return QRES_E_MEMORY;
        }
    }
    return unique_names_finish(&read->names) ? QRES_OK : QRES_E_MEMORY;
}

static int add_day_row(struct day_read *read, struct day_reader *reader) {
    const struct series_row head = {.time_ns = reader->clock.previous.utc_ns,
                                    .revision = read->position++,
                                    .key = qres_cell_of("")};

    if (head.revision < read->window->first) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(row_set_add(&read->window->rows.set, &head));
    for (uint32_t i = 1; i < reader->printer.chosen_count; i++) {
        struct series_value value;

        RETURN_IF_ERROR(day_reader_value(reader, reader->next - 1, i,
                                         &reader->line, &value));
        if (value.type != SERIES_NULL) {
            RETURN_IF_ERROR(forward_rows_add_value(
                &read->window->rows, qres_buffer_view(&read->names.items[i]),
                &value));
        }
    }
    return QRES_OK;
}

/* When clocks go back, only the earlier rows tell which hour is meant. */
static uint64_t find_first_needed(const struct day_read *read) {
    const struct time_zone *zone = read->file.zone;
    int64_t day_s = read->clock.day_s;

    return read->window->first < CONTEXT_ROW_COUNT ||
                   time_zone_offset(zone, day_s - QUERY_DAY_S) !=
                       time_zone_offset(zone, day_s + 2 * QUERY_DAY_S)
               ? 0
               : read->window->first - CONTEXT_ROW_COUNT;
}

/* Ends the window after the row group that cannot be decoded. */
static void skip_damage(struct day_read *read,
                        const struct group_index *index) {
    struct forward_window *window = read->window;

    for (size_t i = 0; i < index->places.count; i++) {
        uint64_t first = index->places.items[i].first_row;

        if (first > read->position && first < window->end) {
            window->end = first;
        }
    }
    window->lost_count = window->end - read->position;
}

static int read_day_rows(struct day_read *read, uint64_t first) {
    struct forward_window *window = read->window;
    const struct day_selection selection = {
        .is_typed = true, .first_row = first, .end_row = window->end};
    struct day_reader reader;

    read->position = first;
    (void)day_reader_open(&reader, &read->file, selection);
    reader.clock = read->clock;
    while (read->position < window->end && day_reader_next(&reader)) {
        (void)fault_code(&reader.fault, add_day_row(read, &reader));
        if (row_set_size(&window->rows.set) > window->size_max) {
            window->end = read->position;
        }
    }
    read->clock = reader.clock;
    read->file.damage = reader.fault;
    if (queue_is_damage(reader.fault.result) &&
        read->position >= window->first) {
        (void)day_file_report(&read->file, &window->damage);
        skip_damage(read, &reader.printer.index);
        read->file.damage = reader.fault = (struct fault){0};
    }
    day_reader_close(&reader);
    return read->file.damage.result;
}

/* `row_count` is 0 if it is another file. Errors become its damage. */
static void read_day_window(struct day_read *read, uint64_t row_count) {
    struct day_file *file = &read->file;

    if (row_count < read->window->end) {
        (void)fault_set(&file->damage, QRES_E_FOUND,
                        "it was deleted or replaced");
    } else if (day_file_describe(file, true) &&
               fault_code(&file->damage, name_columns(read)) == QRES_OK &&
               queue_is_damage(read_day_rows(read, find_first_needed(read)))) {
        (void)read_day_rows(read, read->window->first);
    }
}

/* The same for a window whose positions precede some cuts. */
static void read_cut_window(struct day_read *read, uint64_t row_count,
                            const struct day_cuts *cuts, uint64_t fingerprint) {
    struct forward_window *window = read->window;
    const uint64_t first = window->first;
    const uint64_t end = window->end;
    uint64_t position = first;

    window->first = number_after_cuts(cuts, fingerprint, first);
    window->end = number_after_cuts(cuts, fingerprint, end);
    if (window->first < window->end) {
        read_day_window(read, row_count);
    }
    for (size_t i = 0; i < window->rows.set.rows.count; i++) {
        struct set_row *row = &window->rows.set.rows.items[i];

        row->revision = position =
            position_before_cuts(cuts, fingerprint, row->revision, position);
    }
    position = position_before_cuts(cuts, fingerprint, window->end, position);
    window->first = first;
    window->end = position < end ? position : end;
}

static void read_file(struct day_read *read, uint64_t fingerprint) {
    struct day_file *file = &read->file;
    struct queue_mark found = {0};
    struct day_cuts cuts = {0};

    query_clock_start(&read->clock, file->zone, query_time_day(file->path));
    identify(file, &cuts, &found);
    if (file->damage.result == QRES_OK && was_cut_since(&cuts, fingerprint)) {
        read_cut_window(read, found.end, &cuts, fingerprint);
    } else {
        read_day_window(read, found.fingerprint == fingerprint ? found.end : 0);
    }
    qres_buffer_free(&cuts.bytes);
}

int day_queue_read(const char *state, const char *stream, const char *path,
                   const struct queue_mark *mark, struct forward_window *window,
                   struct fault *fault) {
    struct day_read read = {.window = window, .file.path = path};
    struct time_zone *zone = NULL;

    if (query_time_zone(&zone, state, stream, &read.file.damage) == QRES_OK) {
        read.file.zone = zone;
        read_file(&read, mark->fingerprint);
    }
    day_file_free(&read.file);
    unique_names_free(&read.names);
    time_zone_close(zone);
    return day_file_report(&read.file, fault);
}
