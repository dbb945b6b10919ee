/*
 * day_rows.c: the table rows of a query, from the day files of its streams.
 *
 * Module: query.
 */
#include "day_rows.h"

#include "row_reader.h"

/* Opening a file compresses its logged rows, so the last ones stay open. */
#define OPEN_FILE_COUNT 4

static struct day_span *spans_of(const struct day_file *file) {
    return (struct day_span *)(void *)file->spans.data;
}

static size_t count_spans(const struct day_file *file) {
    return file->spans.size / sizeof(struct day_span);
}

int day_rows_add(struct day_rows *days, struct day_file file) {
    size_t count = day_rows_count(days);

    if (count >= OPEN_FILE_COUNT) {
        day_file_close(day_rows_file(days, count - OPEN_FILE_COUNT));
    }
    if (day_file_open(&file)) {
        day_survey(&file, days->range, days->with_types);
    }
    days->timeless_rows += file.timeless_rows;
    if (qres_buffer_put(&days->files, &file, sizeof file) != QRES_OK) {
        day_file_free(&file);
        return QRES_E_MEMORY;
    }
    return QRES_OK;
}

int day_rows_add_columns(struct day_file *file, struct query_columns *columns) {
    struct qres_cell header = {file->header.data, file->header.size};
    struct qres_buffer room = {0};
    int result = QRES_OK;

    for (uint32_t i = 0; i < file->column_count && result == QRES_OK; i++) {
        struct day_column *column = &file->columns[i];
        struct qres_cell heading = qres_cell_of("");
        struct qres_cell name;

        (void)qres_row_next_cell(&header, ',', &heading);
        name = query_cell_trim(heading);
        result = query_cell_unquote(&name, &room);
        if (i == 0) {
            query_columns_name_time(columns, query_cell_trim(name), heading);
        } else {
            column->column = query_columns_add(
                columns, query_cell_trim(name), heading, QUERY_STORED,
                query_cell_types(&column->format));
        }
    }
    qres_buffer_free(&room);
    qres_buffer_free(&file->header);
    return result;
}

/* ---- reading ------------------------------------------------------------ */

static void update_floor(struct day_rows *days) {
    const struct day_file *file;

    if (!day_rows_has_more(days)) {
        days->floor_ns = INT64_MAX;
        return;
    }
    file = day_rows_file(days, days->next);
    days->floor_ns = days->span < count_spans(file)
                         ? spans_of(file)[days->span].floor_ns
                         : file->later_ns;
}

void day_rows_begin(struct day_rows *days) {
    int64_t floor_ns = INT64_MAX;

    for (size_t i = day_rows_count(days); i-- > 0;) {
        struct day_file *file = day_rows_file(days, i);

        file->later_ns = floor_ns;
        for (size_t k = count_spans(file); k-- > 0;) {
            struct day_span *span = &spans_of(file)[k];

            floor_ns = span->floor_ns < floor_ns ? span->floor_ns : floor_ns;
            span->floor_ns = floor_ns;
        }
    }
    update_floor(days);
}

static bool is_decoded(const struct day_file *file,
                       const struct query_columns *columns, uint32_t index) {
    return index == 0 || columns->of[file->columns[index].column].is_needed;
}

static int open_reader(struct day_rows *days, struct day_file *file,
                       const struct query_columns *columns) {
    struct print_job job = {.format = &csv_format,
                            .first_row = file->first_row,
                            .end_row =
                                spans_of(file)[count_spans(file) - 1].end_row};
    bool is_prefix = true;

    days->chosen.size = 0;
    for (uint32_t i = 0; i < file->column_count; i++) {
        if (!is_decoded(file, columns, i)) {
            continue;
        }
        if (qres_buffer_put(&days->chosen, &i, sizeof i) != QRES_OK) {
            return fault_code(&file->damage, QRES_E_MEMORY);
        }
        is_prefix =
            is_prefix &&
            columns->of[file->columns[i].column].position == job.chosen_count;
        job.chosen_count++;
    }
    file->prefix_count = is_prefix ? job.chosen_count : 0;
    job.chosen = (uint32_t *)(void *)days->chosen.data;
    query_clock_start(&days->clock, file->zone, query_time_day(file->path));
    days->clock.previous = file->before;
    days->is_reading = true;
    return day_reader_open(&days->reader, &file->in, job);
}

static struct qres_cell first_cell(struct qres_cell line) {
    const uint8_t *comma = memchr(line.text, ',', line.size);
    struct qres_cell cell = line;

    if (comma != NULL && line.text[0] != '"' && line.text[0] != ' ') {
        cell.size = (size_t)(comma - line.text);
    } else {
        (void)qres_row_next_cell(&line, ',', &cell);
    }
    return cell;
}

static int queue_lines(struct day_rows *days, struct row_queue *queue,
                       struct fault *fault) {
    const struct query_instant *time = &days->clock.previous;
    struct qres_cell line;
    int result = QRES_OK;

    while (result == QRES_OK && day_reader_line(&days->reader, &line)) {
        bool has_time = query_clock_advance(&days->clock, first_cell(line));
        const struct queued_row row = {
            .time_ns = time->utc_ns,
            .origin = (uint32_t)days->next | (has_time ? 0 : DAY_ROW_TIMELESS),
            .size = (uint32_t)line.size};

        if (query_range_overlaps(days->range, *time, *time)) {
            result = row_queue_add(queue, row, line.text, fault);
        } else {
            days->timeless_rows += !has_time;
        }
    }
    return result;
}

static void end_file(struct day_rows *days, struct day_file *file) {
    if (days->is_reading) {
        if (days->reader.fault.result != QRES_OK) {
            file->damage = days->reader.fault;
        }
        day_reader_close(&days->reader);
    }
    day_file_close(file);
    days->is_reading = false;
    days->next++;
    days->span = 0;
}

int day_rows_load(struct day_rows *days, const struct query_columns *columns,
                  struct row_queue *queue, const struct day_file **damaged,
                  struct fault *fault) {
    struct day_file *file = day_rows_file(days, days->next);
    bool has_more =
        days->span < count_spans(file) &&
        (days->is_reading ||
         (day_file_open(file) && open_reader(days, file, columns) == QRES_OK));
    int result = QRES_OK;

    if (has_more && day_reader_group(&days->reader, &has_more) == QRES_OK &&
        has_more) {
        result = queue_lines(days, queue, fault);
        while (days->span < count_spans(file) &&
               spans_of(file)[days->span].end_row <=
                   days->reader.printer.group_row) {
            days->span++;
        }
    }
    *damaged = NULL;
    if (!has_more || days->reader.fault.result != QRES_OK) {
        end_file(days, file);
        *damaged = file->damage.result != QRES_OK ? file : NULL;
    }
    update_floor(days);
    return result;
}

/* The surplus cells of a malformed row are dropped. */
int day_rows_cells(const struct day_file *file,
                   const struct query_columns *columns, struct qres_cell line,
                   struct qres_buffer *cells) {
    struct query_cell cell = {.value.type = SERIES_STRING};
    int result = QRES_OK;

    for (uint32_t i = 0; i < file->column_count && result == QRES_OK; i++) {
        if (is_decoded(file, columns, i) &&
            qres_row_next_cell(&line, ',', &cell.value.text)) {
            cell.column = file->columns[i].column;
            cell.format = &file->columns[i].format;
            result = qres_buffer_put(cells, &cell, sizeof cell);
        }
    }
    return result;
}

void day_rows_free(struct day_rows *days) {
    if (days->is_reading) {
        day_reader_close(&days->reader);
    }
    for (size_t i = 0; i < day_rows_count(days); i++) {
        day_file_free(day_rows_file(days, i));
    }
    qres_buffer_free(&days->files);
    qres_buffer_free(&days->chosen);
}
