/*
 * day_reader.c: reads a day file together with its tail and its logged rows.
 *
 * Module: query/engine. A value is what its text says. Where the stored numbers
 * of a row group say the same, a typed reader uses them instead.
 */
#include "query_engine_private.h"

#include "column_numbers.h"
#include "day_reader.h"
#include "file_wal.h"
#include "lines.h"
#include "table_batch.h"
#include "text_csv.h"

/* The bits of 2^53, from where a double no longer holds every integer. */
#define INEXACT_BITS INT64_C(0x4340000000000000)

/* ---- lines -------------------------------------------------------------- */

static uint8_t delimiter_of(const struct day_reader *reader) {
    return reader->printer.source.kind == SOURCE_CSV
               ? reader->printer.table.dialect.separator
               : ',';
}

/* Only a file that was put into the archive by other means needs this. */
static bool change_delimiter(struct day_reader *reader,
                             struct qres_cell *line) {
    struct qres_cell cell;
    int result = QRES_OK;

    reader->converted.size = 0;
    while (result == QRES_OK &&
           qres_row_next_cell(line, delimiter_of(reader), &cell)) {
        result = csv_output_cell(&reader->converted, cell);
        if (result == QRES_OK) {
            result = qres_buffer_put(&reader->converted, ",", 1);
        }
    }
    *line =
        (struct qres_cell){reader->converted.data, reader->converted.size - 1};
    return fault_code(&reader->fault, result) == QRES_OK;
}

/* Returns the size of the first row with its ending. */
static size_t cut_line(const struct day_reader *reader, struct qres_cell text,
                       struct qres_cell *line) {
    const uint8_t *end = memchr(text.text, '\n', text.size);
    size_t size = end != NULL ? (size_t)(end - text.text) + 1 : text.size;

    if (memchr(text.text, '"', size) != NULL) {
        const struct qres_cut cut = {delimiter_of(reader), false, true};
        struct qres_span span;
        struct qres_row row;

        (void)qres_row_cut(&row, &cut, text.text, text.size, &span, 1);
        size = row.size;
    }
    *line = (struct qres_cell){text.text, size};
    if (line->text[size - 1] == '\n') {
        line->size -= size > 1 && line->text[size - 2] == '\r' ? 2 : 1;
    }
    return size;
}

static bool read_day_line(struct day_reader *reader, struct qres_cell *line) {
    size_t size = (size_t)reader->text.size;

    /* An empty line is a row only if it is a single, empty cell. */
    do {
        if (reader->at == size) {
            return false;
        }
        reader->at +=
            cut_line(reader,
                     (struct qres_cell){reader->text.memory + reader->at,
                                        size - reader->at},
                     line);
    } while (line->size == 0 && reader->printer.chosen_count != 1);
    return delimiter_of(reader) == ',' || change_delimiter(reader, line);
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

/* ---- stored numbers ----------------------------------------------------- */

/* Parses the lowest and the highest timestamp, if they bound all others. */
static bool parse_time_ends(struct day_reader *reader,
                            const struct key_range *ticks) {
    const struct qres_shape *shape =
        &reader->printer.table.group.column[0].shape;
    struct query_clock clock = reader->clock;
    char format[QRES_MOMENT_FORMAT_SIZE];

    for (unsigned i = 0; i < 2; i++) {
        uint64_t tick = (uint64_t)(i == 0 ? ticks->low : ticks->high);
        uint8_t text[QRES_SHAPE_CELL_MAX];
        struct qres_cell cell = {text, qres_shape_write(shape, tick, 0, text)};

        memcpy(format, clock.format, sizeof format);
        if (!query_clock_parse(&clock, cell, &reader->ends[i]) ||
            !qres_moment_read(clock.format, cell, &reader->ends[i])) {
            return false;
        }
    }
    if (strcmp(format, clock.format) != 0 ||
        !time_span_is_ordered(shape, format)) {
        return false;
    }
    reader->clock = clock;
    return true;
}

static bool has_ticks(const struct qres_shape *shape) {
    return (shape->kind == QRES_SHAPE_TIME ||
            shape->kind == QRES_SHAPE_EPOCH) &&
           shape->type == QRES_TYPE_I64;
}

static bool take_day_times(struct day_reader *reader) {
    const struct printer *printer = &reader->printer;
    const struct qres_table_column *column = &printer->table.group.column[0];
    const struct qres_moment *ends = reader->ends;
    uint8_t *marks = reader->cells.items[0].marks.items;
    uint32_t rows = printer->group_rows;
    struct key_range ticks;
    int64_t low_ns;
    int64_t high_ns;
    int64_t span_ns;

    if (!has_ticks(&column->shape) || column->escapes.size != 0) {
        return false;
    }
    kernel_mark_present(column->cells, rows, INT64_MIN, marks);
    kernel_find_range(column->cells, rows, &ticks);
    if (rows == 0 || memchr(marks, 0, rows) != NULL ||
        !qres_shape_time(&column->shape, (uint64_t)ticks.low, &low_ns) ||
        !qres_shape_time(&column->shape, (uint64_t)ticks.high, &high_ns) ||
        series_seconds(high_ns) - series_seconds(low_ns) > 2 * QUERY_DAY_S ||
        !parse_time_ends(reader, &ticks)) {
        return false;
    }
    span_ns = high_ns - low_ns;
    reader->ticks = column->cells;
    if (printer->first_row > printer->group_row) {
        reader->ticks += printer->first_row - printer->group_row;
    }
    reader->low_tick = ticks.low;
    reader->tick_ns = span_ns != 0 ? span_ns / (ticks.high - ticks.low) : 0;
    return ends[0].offset_s == ends[1].offset_s &&
           qres_sub64_wrap(ends[1].clock_ns, ends[0].clock_ns) == span_ns;
}

static const struct stored_format *
selected_format(const struct day_reader *reader, uint32_t index) {
    return &reader->file->columns.items[reader->printer.chosen[index]].format;
}

/* A cell that is neither a float nor null requires the text of its column. */
static int parse_day_number(void *context, uint32_t index,
                            struct qres_cell cell, int64_t *bits,
                            uint8_t *mark) {
    struct day_reader *reader = context;
    struct series_value value;

    RETURN_IF_ERROR(query_cell_value(selected_format(reader, index), cell,
                                     &reader->cells.items[index].room, &value));
    *mark = value.type == SERIES_FLOAT;
    *bits = *mark != 0 ? value.integer : 0;
    return *mark != 0 || value.type == SERIES_NULL ? QRES_OK : QRES_E_RANGE;
}

static bool take_day_numbers(struct day_reader *reader, uint32_t index) {
    const struct column_numbers numbers = {
        .printer = &reader->printer,
        .index = index,
        .meaning = &selected_format(reader, index)->meaning,
        .kind = QRES_F64,
        .read = parse_day_number,
        .context = reader};
    struct day_cells *cells = &reader->cells.items[index];
    uint32_t count = 0;
    bool is_exact = !numbers.meaning->is_declared &&
                    column_numbers_take(&numbers, cells->reals.items,
                                        cells->marks.items, &count) == QRES_OK;

    for (uint32_t row = 0; row < count && is_exact; row++) {
        is_exact = (cells->reals.items[row] & INT64_MAX) < INEXACT_BITS;
    }
    return is_exact;
}

/* The printer leaves out the cells of the columns that this takes. */
static int take_day_columns(struct day_reader *reader) {
    struct printer *printer = &reader->printer;

    if (!reader->is_typed || printer->source.kind != SOURCE_CSV ||
        printer->group_rows == 0 || printer->table.group.odd.size != 0 ||
        printer->spelled.how.swaps) {
        return QRES_OK;
    }
    reader->numeric_rows =
        kernel_count_marks(printer->mask, printer->group_rows);
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        struct day_cells *cells = &reader->cells.items[i];

        RETURN_IF_ERROR(ARRAY_RESIZE(&cells->reals, printer->group_rows));
        RETURN_IF_ERROR(ARRAY_RESIZE(&cells->marks, printer->group_rows));
        cells->is_numeric =
            i == 0 ? take_day_times(reader) : take_day_numbers(reader, i);
        printer->is_chosen[printer->chosen[i]] = !cells->is_numeric;
    }
    return QRES_OK;
}

/* ---- opening ------------------------------------------------------------ */

static bool open_day_file(struct day_file *file, struct fault *fault) {
    if (!file->is_open) {
        file->is_open = recorded_open(&file->in, file->path, fault) == QRES_OK;
    }
    if (!file->is_open) {
        recorded_close(&file->in);
    }
    return file->is_open;
}

static int open_day_printer(struct day_reader *reader) {
    struct printer *printer = &reader->printer;

    output_memory(&reader->text);
    if (!open_day_file(reader->file, &reader->fault)) {
        return reader->fault.result;
    }
    reader->in = reader->file->in;
    reader->job.in = &reader->in;
    reader->job.out = &reader->text;
    RETURN_IF_ERROR(
        printer_open(printer, &reader->job, &reader->counts, &reader->fault));
    RETURN_IF_ERROR(ARRAY_PAD(&reader->cells, printer->column_count + 1));
    return reader->job.format == &csv_format
               ? text_export_open(&reader->export, printer, false)
               : QRES_OK;
}

bool day_reader_open(struct day_reader *reader, struct day_file *file,
                     struct day_selection selection) {
    if (selection.is_time_only) {
        selection.columns = (struct u32_array){&reader->time_column, 1, 1};
    }
    *reader = (struct day_reader){
        .file = file,
        .range = selection.range,
        .is_typed = selection.is_typed,
        .skips_damage = selection.skips_damage,
        .job = {.format = &csv_format,
                .chosen = selection.columns.items,
                .chosen_count = (uint32_t)selection.columns.count,
                .first_row = selection.first_row,
                .end_row = selection.end_row}};
    query_clock_start(&reader->clock, file->zone, query_time_day(file->path));
    return fault_code(&reader->fault, open_day_printer(reader)) == QRES_OK;
}

void day_reader_close(struct day_reader *reader) {
    if (reader->file == NULL) {
        return;
    }
    if (reader->fault.result != QRES_OK &&
        (reader->file->is_open || reader->fault.result != QRES_E_FOUND)) {
        reader->file->damage = reader->fault;
    }
    for (size_t i = 0; i < reader->cells.count; i++) {
        ARRAY_FREE(&reader->cells.items[i].reals);
        ARRAY_FREE(&reader->cells.items[i].marks);
        qres_buffer_free(&reader->cells.items[i].room);
    }
    ARRAY_FREE(&reader->cells);
    if (reader->printer.job != NULL) {
        printer_close(&reader->printer);
    }
    typed_export_close(&reader->export.table);
    group_index_free(&reader->time_index);
    output_close(&reader->text);
    qres_buffer_free(&reader->converted);
    reader->file = NULL;
}

/* ---- row groups --------------------------------------------------------- */

uint64_t day_reader_count(const struct day_reader *reader) {
    const struct group_place *places = reader->printer.index.places.items;
    size_t count = reader->printer.index.places.count;

    return count == 0 ? 0
                      : places[count - 1].first_row +
                            places[count - 1].group.row_count;
}

/* A local time that occurs twice may be either instant. */
static void place_time_ends(const struct day_reader *reader,
                            struct day_bounds *bounds) {
    const struct qres_moment *ends = reader->ends;

    bounds->first =
        query_clock_place(&reader->clock, &ends[0],
                          series_seconds(ends[0].clock_ns) - QUERY_DAY_S);
    bounds->last =
        query_clock_place(&reader->clock, &ends[1],
                          series_seconds(ends[1].clock_ns) + QUERY_DAY_S);
}

/* Of the next row group. A file with a single one has no index. */
static bool look_up_bounds(struct day_reader *reader,
                           struct day_bounds *bounds) {
    struct printer *printer = &reader->printer;
    struct group_index *index = &reader->time_index;
    const struct group_place *place;
    struct fault ignored = {0}; /* decoding reports it */

    if (reader->fault.result != QRES_OK || printer->source.kind != SOURCE_CSV ||
        printer->next_place == printer->index.places.count) {
        return false;
    }
    if (printer->next_place == 0) {
        (void)group_index_read(index, &reader->in, 0, &ignored);
    }
    if (index->places.count != printer->index.places.count) {
        return false;
    }
    place = &index->places.items[printer->next_place];
    if (!place->has_range || place->missing != 0 ||
        printer_adopt(printer, place, &reader->fault) != QRES_OK ||
        !has_ticks(&printer->table.group.column[0].shape) ||
        !parse_time_ends(reader, &(struct key_range){.low = place->low,
                                                     .high = place->high})) {
        return false;
    }
    place_time_ends(reader, bounds);
    bounds->end_row = place->first_row + place->group.row_count;
    return true;
}

static void skip_day_group(struct day_reader *reader) {
    query_clock_follow(&reader->clock, &reader->ends[1]);
    reader->printer.next_place++;
}

static bool read_day_group(struct day_reader *reader) {
    struct fault *fault = &reader->fault;
    struct day_bounds bounds;
    bool has_more = true;

    while (reader->range != NULL && look_up_bounds(reader, &bounds) &&
           !query_range_overlaps(reader->range, bounds.first, bounds.last)) {
        skip_day_group(reader);
    }
    reader->at = 0;
    reader->next = reader->numeric_rows = 0;
    return fault->result == QRES_OK &&
           output_restart(&reader->text, 0, fault) == QRES_OK &&
           fault_code(fault, printer_next(&reader->printer, &has_more,
                                          fault)) == QRES_OK &&
           has_more && fault_code(fault, take_day_columns(reader)) == QRES_OK &&
           fault_code(fault, text_export_group(&reader->export)) == QRES_OK;
}

bool day_reader_group(struct day_reader *reader) {
    for (;;) {
        size_t place = reader->printer.next_place;

        if (read_day_group(reader)) {
            return true;
        }
        if (!reader->skips_damage || !fault_is_outside(reader->fault.result) ||
            reader->printer.next_place == place) {
            return false;
        }
        reader->file->damage = reader->fault;
        reader->fault = (struct fault){0};
    }
}

static void widen(int64_t *low, int64_t *high, int64_t value) {
    *low = value < *low ? value : *low;
    *high = value > *high ? value : *high;
}

void day_bounds_join(struct day_bounds *bounds, const struct day_bounds *next) {
    for (unsigned i = 0; i < 2; i++) {
        const struct query_instant *time = i == 0 ? &next->first : &next->last;

        widen(&bounds->first.utc_ns, &bounds->last.utc_ns, time->utc_ns);
        widen(&bounds->first.clock_ns, &bounds->last.clock_ns, time->clock_ns);
    }
    bounds->timeless_rows += next->timeless_rows;
    bounds->end_row = next->end_row;
}

bool day_reader_bounds(struct day_reader *reader, struct day_bounds *bounds) {
    const struct query_instant *time = &reader->clock.previous;

    *bounds = (struct day_bounds){.first = {INT64_MAX, INT64_MAX},
                                  .last = {INT64_MIN, INT64_MIN}};
    if (look_up_bounds(reader, bounds)) {
        skip_day_group(reader);
        return true;
    }
    if (!day_reader_group(reader)) {
        return false;
    }
    bounds->end_row = reader->printer.group_row + reader->printer.group_rows;
    if (day_reader_is_numeric(reader, 0)) {
        place_time_ends(reader, bounds);
        query_clock_follow(&reader->clock, &reader->ends[1]);
        return true;
    }
    /* A malformed row has no cells here, so it may be at any time. */
    if (reader->printer.table.group.odd.size > 1) {
        bounds->needs_previous = true;
        bounds->first = (struct query_instant){INT64_MIN, INT64_MIN};
        bounds->last = (struct query_instant){INT64_MAX - 1, INT64_MAX - 1};
    }
    while (day_reader_row(reader)) {
        bounds->needs_previous |= !reader->has_time && reader->next == 1;
        bounds->timeless_rows += !reader->has_time;
        widen(&bounds->first.utc_ns, &bounds->last.utc_ns, time->utc_ns);
        widen(&bounds->first.clock_ns, &bounds->last.clock_ns, time->clock_ns);
    }
    return reader->fault.result == QRES_OK;
}

/* ---- rows --------------------------------------------------------------- */

static void follow_tick(struct day_reader *reader, uint32_t row) {
    struct qres_moment moment = reader->ends[0];

    moment.clock_ns +=
        (reader->ticks[row] - reader->low_tick) * reader->tick_ns;
    query_clock_follow(&reader->clock, &moment);
}

bool day_reader_row(struct day_reader *reader) {
    bool has_numbers = reader->numeric_rows != 0;

    reader->line = qres_cell_of("");
    if (reader->fault.result != QRES_OK ||
        (has_numbers && reader->next == reader->numeric_rows) ||
        (reader->text.size != 0 ? !read_day_line(reader, &reader->line)
                                : !has_numbers)) {
        return false;
    }
    if (day_reader_is_numeric(reader, 0)) {
        follow_tick(reader, reader->next);
        reader->has_time = true;
    } else {
        reader->has_time =
            query_clock_advance(&reader->clock, first_cell(reader->line));
    }
    reader->next++;
    return true;
}

bool day_reader_next(struct day_reader *reader) {
    while (!day_reader_row(reader)) {
        if (!day_reader_group(reader)) {
            return false;
        }
    }
    return true;
}

const int64_t *day_reader_times(struct day_reader *reader) {
    const struct query_instant before = reader->clock.previous;
    int64_t *times_ns = reader->cells.items[0].reals.items;
    bool is_ascending = true;

    if (reader->numeric_rows == 0 || reader->text.size != 0) {
        return NULL;
    }
    for (uint32_t row = 0; row < reader->numeric_rows && is_ascending; row++) {
        follow_tick(reader, row);
        times_ns[row] = reader->clock.previous.utc_ns;
        is_ascending = row == 0 || times_ns[row] >= times_ns[row - 1];
    }
    if (!is_ascending) {
        reader->clock.previous = before;
        return NULL;
    }
    reader->next = reader->numeric_rows;
    return times_ns;
}

int day_reader_value(struct day_reader *reader, uint32_t row, uint32_t index,
                     struct qres_cell *line, struct series_value *value) {
    struct day_cells *cells = &reader->cells.items[index];
    struct qres_cell text = qres_cell_of("");

    if (index == 1) {
        (void)qres_row_next_cell(line, ',', &(struct qres_cell){0});
    }
    (void)qres_row_next_cell(line, ',', &text);
    if (!day_reader_is_numeric(reader, index)) {
        return query_cell_value(selected_format(reader, index), text,
                                &cells->room, value);
    }
    value->type = cells->marks.items[row] != 0 ? SERIES_FLOAT : SERIES_NULL;
    memcpy(&value->real, &cells->reals.items[row], sizeof value->real);
    return QRES_OK;
}

/* ---- the file ----------------------------------------------------------- */

static int read_header(struct day_reader *reader, struct qres_buffer *header) {
    const struct printer *printer = &reader->printer;
    const struct qres_dialect *dialect = &printer->table.dialect;
    struct qres_cell line = qres_buffer_view(&dialect->head);

    if (printer->source.kind == SOURCE_CSV && dialect->header &&
        dialect->header_from < line.size) {
        (void)cut_line(reader, qres_cell_after(line, dialect->header_from),
                       &line);
        return delimiter_of(reader) == ',' || change_delimiter(reader, &line)
                   ? qres_buffer_put(header, line.text, line.size)
                   : QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < printer->column_count; i++) {
        char room[COLUMN_NAME_SIZE];
        struct qres_cell name =
            qres_cell_of(column_name(&printer->reader.schema, i, room));

        RETURN_IF_ERROR(qres_buffer_put(header, ",", i != 0));
        RETURN_IF_ERROR(csv_put_string(header, name.text, name.size));
    }
    return QRES_OK;
}

void day_reader_check_header(struct day_reader *reader) {
    struct qres_buffer header = {0};
    bool is_replaced = reader->fault.result == QRES_E_ARG; /* lacks a column */

    if (reader->fault.result == QRES_OK &&
        fault_code(&reader->fault, read_header(reader, &header)) == QRES_OK) {
        is_replaced = !qres_cell_same(qres_buffer_view(&header),
                                      qres_buffer_view(&reader->file->header));
    }
    qres_buffer_free(&header);
    if (is_replaced) {
        reader->fault = (struct fault){0};
        (void)fault_set(&reader->fault, QRES_E_IO,
                        "its columns changed during the query; try again");
    }
}

static struct stored_format format_of(const struct printer *printer,
                                      uint32_t column) {
    const struct qres_meaning *meaning =
        file_meanings_of(&printer->meanings, column);
    struct stored_format format = {.meaning.kind = QRES_MEANING_TEXT};

    if (printer->source.kind != SOURCE_CSV) {
        uint64_t kind = printer->typed.schema.fields[column].kind;

        format.meaning.kind = batch_is_time(kind)      ? QRES_MEANING_TIME
                              : batch_is_integer(kind) ? QRES_MEANING_INTEGER
                              : batch_is_real(kind)    ? QRES_MEANING_REAL
                                                       : QRES_MEANING_TEXT;
    } else if (meaning != NULL) {
        format.meaning = qres_meaning_prevailing(meaning);
        format.quotes_strings =
            printer->is_json || printer->table.dialect.quotes_strings;
    }
    return format;
}

static int read_columns(struct day_reader *reader, struct day_file *file) {
    struct qres_cell header;

    RETURN_IF_ERROR(open_day_printer(reader));
    RETURN_IF_ERROR(read_header(reader, &file->header));
    RETURN_IF_ERROR(ARRAY_PAD(&file->columns, reader->printer.column_count));
    header = qres_buffer_view(&file->header);
    for (uint32_t i = 0; i < file->columns.count; i++) {
        struct day_column *column = &file->columns.items[i];
        struct qres_cell name;

        column->format = format_of(&reader->printer, i);
        (void)qres_row_next_cell(&header, ',', &column->heading);
        name = qres_cell_trim(column->heading, " ", " ");
        RETURN_IF_ERROR(cell_unquote_into(&name, &reader->converted));
        name = qres_cell_trim(name, " ", " ");
        RETURN_IF_ERROR(qres_buffer_put(&column->name, name.text, name.size));
    }
    return QRES_OK;
}

bool day_file_describe(struct day_file *file, bool with_types) {
    /* The printer infers types for every format but CSV. */
    struct day_reader reader = {
        .file = file, .job.format = with_types ? &jsonl_format : &csv_format};
    int result = fault_code(&reader.fault, read_columns(&reader, file));

    day_reader_close(&reader);
    return result == QRES_OK;
}

int day_file_report(const struct day_file *file, struct fault *fault) {
    return file->damage.result == QRES_OK
               ? QRES_OK
               : fault_set(fault, file->damage.result, "%s: %s",
                           strrchr(file->path, '/') + 1, file->damage.reason);
}

void day_file_close(struct day_file *file) {
    if (file->is_open) {
        recorded_close(&file->in);
    }
    file->is_open = false;
}

void day_file_free(struct day_file *file) {
    day_file_close(file);
    for (size_t i = 0; i < file->columns.count; i++) {
        qres_buffer_free(&file->columns.items[i].name);
    }
    ARRAY_FREE(&file->columns);
    qres_buffer_free(&file->header);
}
