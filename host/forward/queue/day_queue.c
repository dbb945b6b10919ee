/*
 * day_queue.c: the rows of a day file as rows with typed fields.
 *
 * Module: forward/queue. Spec: spec/forwarding.md 1. Cells are interpreted as
 * in a query. Numbers are floats, so that a field keeps its type from 20 to
 * 20.5.
 */
#include <stdio.h>

#include "day_reader.h"
#include "day_survey.h"
#include "qres/hash.h"
#include "queue_kinds.h"
#include "row_reader.h"
#include "unique_names.h"

/* A row without a timestamp has that of the row before it. */
#define CONTEXT_ROW_COUNT 256

static int name_file(const char *path, const struct fault *cause,
                     struct fault *fault) {
    return cause->result == QRES_OK
               ? QRES_OK
               : fault_set(fault, cause->result, "%s: %s",
                           strrchr(path, '/') + 1, cause->reason);
}

/* False at the end of the file, and on an error. */
static bool next_line(struct day_reader *reader, struct qres_cell *line) {
    bool has_more = true;

    while (has_more && reader->fault.result == QRES_OK) {
        if (day_reader_line(reader, line)) {
            return true;
        }
        (void)day_reader_group(reader, &has_more);
    }
    return false;
}

/* Sets the end and the fingerprint of an open file. */
static int identify(const struct day_file *file, struct queue_mark *mark,
                    struct fault *fault) {
    struct day_reader reader;
    const struct group_index *index = &reader.printer.index;
    struct qres_cell line;

    (void)day_reader_open(&reader, &file->in,
                          (struct print_job){.format = &csv_format});
    if (next_line(&reader, &line) && index->places.count != 0) {
        const struct group_place *last =
            &index->places.items[index->places.count - 1];

        mark->end = last->first_row + last->group.row_count;
        mark->fingerprint = 1 + (uint64_t)qres_crc32c(0, line.text, line.size);
    }
    *fault = reader.fault;
    day_reader_close(&reader);
    return fault->result;
}

int day_queue_survey(const char *path, struct queue_mark *mark,
                     struct fault *fault) {
    struct queue_mark found = {.stamp = forward_day_stamp(path)};
    struct day_file file = {.path = path};

    if (found.stamp != 0 && found.stamp == mark->stamp) {
        return QRES_OK;
    }
    if (day_file_open(&file)) {
        (void)identify(&file, &found, &file.damage);
    }
    day_file_free(&file);
    if (file.damage.result != QRES_OK) {
        return name_file(path, &file.damage, fault);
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
    struct query_clock clock;
    struct qres_buffer room;
    uint64_t position; /* of the next row */
};

static int name_columns(struct day_read *read) {
    struct qres_cell header = qres_buffer_view(&read->file.header);

    for (uint32_t i = 0; i < read->file.column_count; i++) {
        struct qres_cell name = qres_cell_of("");
        char number[16];

        (void)qres_row_next_cell(&header, ',', &name);
        name = query_cell_trim(name);
        if (query_cell_unquote(&name, &read->room) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        name = query_cell_trim(name);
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

static int add_cell(struct day_read *read, uint32_t column,
                    struct qres_cell text) {
    struct query_cell cell = {.format = &read->file.columns[column].format,
                              .value = {.type = SERIES_STRING, .text = text}};
    struct series_value value;
    int result = query_cell_value(&cell, &read->room, &value);

    if (result != QRES_OK || value.type == SERIES_NULL) {
        return result;
    }
    return forward_rows_add_value(&read->window->rows,
                                  qres_buffer_view(&read->names.items[column]),
                                  &value);
}

static int add_line(struct day_read *read, struct qres_cell line) {
    struct series_row head = {.revision = read->position++,
                              .key = qres_cell_of("")};
    struct qres_cell cell = head.key;
    int result;

    (void)qres_row_next_cell(&line, ',', &cell);
    (void)query_clock_advance(&read->clock, cell);
    if (head.revision < read->window->first) {
        return QRES_OK;
    }
    head.time_ns = read->clock.previous.utc_ns;
    result = row_set_add(&read->window->rows.set, &head);
    for (uint32_t i = 1; i < read->file.column_count && result == QRES_OK &&
                         qres_row_next_cell(&line, ',', &cell);
         i++) {
        result = add_cell(read, i, cell);
    }
    return result;
}

/* When clocks go back, only the earlier rows tell which hour is meant. */
static uint64_t find_first_needed(const struct day_read *read) {
    const struct query_clock *clock = &read->clock;

    return read->window->first < CONTEXT_ROW_COUNT ||
                   time_zone_offset(clock->zone, clock->day_s - QUERY_DAY_S) !=
                       time_zone_offset(clock->zone,
                                        clock->day_s + 2 * QUERY_DAY_S)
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

static int read_lines(struct day_read *read, uint64_t first,
                      struct fault *fault) {
    struct forward_window *window = read->window;
    const struct print_job job = {
        .format = &csv_format, .first_row = first, .end_row = window->end};
    struct day_reader reader;
    struct qres_cell line;

    read->position = first;
    (void)day_reader_open(&reader, &read->file.in, job);
    while (read->position < window->end && next_line(&reader, &line)) {
        (void)fault_code(&reader.fault, add_line(read, line));
        if (row_set_size(&window->rows.set) > window->size_max) {
            window->end = read->position;
        }
    }
    *fault = reader.fault;
    if (queue_is_damage(fault->result) && read->position >= window->first) {
        (void)name_file(read->file.path, fault, &window->damage);
        skip_damage(read, &reader.printer.index);
        *fault = (struct fault){0};
    }
    day_reader_close(&reader);
    return fault->result;
}

static int read_file(struct day_read *read, uint64_t fingerprint,
                     struct fault *fault) {
    const struct query_range all = {{INT64_MIN, true}, {INT64_MAX, true}};
    struct day_file *file = &read->file;
    struct queue_mark found = {0};

    if (day_file_open(file) &&
        identify(file, &found, &file->damage) == QRES_OK) {
        day_survey(file, &all, true);
    }
    if (file->column_count == 0 && file->damage.result != QRES_OK) {
        *fault = file->damage;
        return fault->result;
    }
    if (found.fingerprint != fingerprint || found.end < read->window->end) {
        return fault_set(fault, QRES_E_FOUND, "it was deleted or replaced");
    }
    query_clock_start(&read->clock, file->zone, query_time_day(file->path));
    if (fault_code(fault, name_columns(read)) == QRES_OK &&
        queue_is_damage(read_lines(read, find_first_needed(read), fault))) {
        (void)read_lines(read, read->window->first, fault);
    }
    return fault->result;
}

int day_queue_read(const char *state, const char *stream, const char *path,
                   const struct queue_mark *mark, struct forward_window *window,
                   struct fault *fault) {
    struct day_read read = {.window = window, .file.path = path};
    struct time_zone *zone = NULL;
    struct fault cause = {0};

    if (query_time_zone(&zone, state, stream, &cause) == QRES_OK) {
        read.file.zone = zone;
        (void)read_file(&read, mark->fingerprint, &cause);
    }
    day_file_free(&read.file);
    unique_names_free(&read.names);
    qres_buffer_free(&read.room);
    time_zone_close(zone);
    return name_file(path, &cause, fault);
}
