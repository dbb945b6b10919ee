/*
 * day_survey.c: the columns of a day file, and the times of its row groups.
 *
 * Module: query.
 */
#include "day_survey.h"

#include <stdlib.h>

#include "csv_format.h"
#include "day_reader.h"
#include "query_columns.h"
#include "recorded.h"
#include "time_span.h"

struct group_times {
    struct query_instant first; /* the lowest values of both clocks */
    struct query_instant last;
    uint64_t timeless_rows;
};

struct survey {
    struct day_file *file;
    const struct query_range *range;
    struct query_clock clock;
    struct day_reader reader;   /* of the timestamps as text */
    struct table_groups groups; /* of the same as numbers */
    bool *wanted;               /* [column_count]; NULL: there are no numbers */
    size_t wanted_size;         /* of the spans up to the last one in range */
    uint64_t timeless_rows;     /* after that span */
};

bool day_file_open(struct day_file *file) {
    struct fault fault = {0};

    if (!file->is_open) {
        file->is_open = recorded_open(&file->in, file->path, &fault) == QRES_OK;
    }
    if (!file->is_open) {
        recorded_close(&file->in);
        if (fault.result != QRES_E_FOUND) {
            file->damage = fault;
        }
    }
    return file->is_open;
}

void day_file_close(struct day_file *file) {
    if (file->is_open) {
        recorded_close(&file->in);
    }
    file->is_open = false;
}

void day_file_free(struct day_file *file) {
    day_file_close(file);
    qres_buffer_free(&file->header);
    qres_buffer_free(&file->spans);
    free(file->columns);
}

/* ---- columns ------------------------------------------------------------ */

static int read_header(struct day_file *file, struct day_reader *reader) {
    const struct printer *printer = &reader->printer;
    struct qres_cell line;
    int result = QRES_OK;

    if (day_reader_header(reader, &line)) {
        return qres_buffer_put(&file->header, line.text, line.size);
    }
    for (uint32_t i = 0; i < printer->column_count && result == QRES_OK; i++) {
        char room[COLUMN_NAME_SIZE];
        struct qres_cell name =
            qres_cell_of(column_name(&printer->reader.schema, i, room));

        result = qres_buffer_put(&file->header, ",", i != 0);
        if (result == QRES_OK) {
            result = csv_put_string(&file->header, name.text, name.size);
        }
    }
    return result;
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
        format.meaning = *meaning;
        format.quotes_strings =
            printer->is_json || printer->table.dialect.quotes_strings;
    }
    return format;
}

static int read_columns(struct day_file *file, struct day_reader *reader) {
    uint32_t count = reader->printer.column_count;

    file->columns = calloc((size_t)count + 1, sizeof *file->columns);
    if (file->columns == NULL || read_header(file, reader) != QRES_OK) {
        return fault_code(&reader->fault, QRES_E_MEMORY);
    }
    for (uint32_t i = 0; i < count; i++) {
        file->columns[i].format = format_of(&reader->printer, i);
    }
    file->column_count = count;
    return QRES_OK;
}

/* ---- times from the stored numbers -------------------------------------- */

static void open_numbers(struct survey *survey) {
    struct table_groups *groups = &survey->groups;
    struct fault ignored = {0}; /* reading the text reports it */

    if (table_groups_open(groups, &survey->file->in, NULL, &ignored) !=
        QRES_OK) {
        return;
    }
    group_index_free(&groups->index);
    if (group_index_read(&groups->index, &groups->in, 0, &ignored) == QRES_OK &&
        groups->index.places.count ==
            survey->reader.printer.index.places.count) {
        survey->wanted = calloc((size_t)groups->column_count + 1, sizeof(bool));
    }
    if (survey->wanted != NULL) {
        survey->wanted[0] = true;
    }
}

/* A file with a single row group has no index. */
static bool find_range(struct survey *survey, size_t index,
                       struct group_place *place) {
    const struct qres_table_group *group = &survey->groups.table.group;
    struct fault ignored = {0};

    if (place->has_range) {
        return place->missing == 0;
    }
    if (table_groups_read(&survey->groups, index, survey->wanted, &ignored) !=
        QRES_OK) {
        return false;
    }
    *place = (struct group_place){
        .has_range = true, .low = INT64_MAX, .high = INT64_MIN};
    for (uint32_t row = 0; row < group->rows; row++) {
        int64_t cell = group->column[0].cells[row];

        place->low = cell < place->low ? cell : place->low;
        place->high = cell > place->high ? cell : place->high;
    }
    return group->rows != 0 && place->low != qres_type_missing(QRES_TYPE_I64);
}

/* The format of a stored number, as the rows will be parsed. */
static bool find_format(struct survey *survey, const struct qres_shape *shape,
                        int64_t number, char format[QRES_MOMENT_FORMAT_SIZE]) {
    uint8_t text[QRES_SHAPE_CELL_MAX];
    struct qres_cell cell = {
        text, qres_shape_write(shape, (uint64_t)number, 0, text)};
    struct qres_moment moment;

    if (!query_clock_parse(&survey->clock, cell, &moment)) {
        return false;
    }
    memcpy(format, survey->clock.format, QRES_MOMENT_FORMAT_SIZE);
    return true;
}

static bool read_numbers(struct survey *survey, size_t index,
                         struct group_times *times) {
    const struct query_clock *clock = &survey->clock;
    struct time_key key = {.count = 1};
    char last_format[QRES_MOMENT_FORMAT_SIZE];
    const struct qres_shape *shape;
    struct fault ignored = {0};
    struct group_place place;
    struct time_span span;

    if (survey->wanted == NULL ||
        table_groups_schema(&survey->groups, index, &ignored) != QRES_OK) {
        return false;
    }
    place = survey->groups.index.places.items[index];
    shape = &survey->groups.table.group.column[0].shape;
    if ((shape->kind != QRES_SHAPE_TIME && shape->kind != QRES_SHAPE_EPOCH) ||
        shape->type != QRES_TYPE_I64 || !find_range(survey, index, &place) ||
        !find_format(survey, shape, place.low, key.format) ||
        !find_format(survey, shape, place.high, last_format) ||
        strcmp(key.format, last_format) != 0 ||
        !time_span_place(&span, &key, shape, &place)) {
        return false;
    }
    /* A local time that occurs twice may be either instant. */
    times->first = query_clock_place(
        clock, &span.first, series_seconds(span.first.clock_ns) - QUERY_DAY_S);
    times->last = query_clock_place(
        clock, &span.last, series_seconds(span.last.clock_ns) + QUERY_DAY_S);
    query_clock_follow(&survey->clock, &span.last);
    return true;
}

/* ---- times from the text ------------------------------------------------ */

static void widen(int64_t *low, int64_t *high, int64_t value) {
    *low = value < *low ? value : *low;
    *high = value > *high ? value : *high;
}

static void add_previous(struct group_times *times,
                         const struct query_clock *clock) {
    widen(&times->first.utc_ns, &times->last.utc_ns, clock->previous.utc_ns);
    widen(&times->first.clock_ns, &times->last.clock_ns,
          clock->previous.clock_ns);
}

static int read_text(struct survey *survey, size_t index,
                     struct group_times *times) {
    struct day_reader *reader = &survey->reader;
    uint64_t malformed = reader->counts.odd_rows;
    struct qres_cell cell;
    bool has_more;

    reader->printer.next_place = index;
    if (day_reader_group(reader, &has_more) != QRES_OK) {
        return reader->fault.result;
    }
    /* A malformed row has no cells here, so it may be at any time. */
    if (reader->counts.odd_rows != malformed) {
        times->first = (struct query_instant){INT64_MIN, INT64_MIN};
        times->last = (struct query_instant){INT64_MAX - 1, INT64_MAX - 1};
    }
    while (day_reader_line(reader, &cell)) {
        times->timeless_rows += !query_clock_advance(&survey->clock, cell);
        add_previous(times, &survey->clock);
    }
    return reader->fault.result;
}

/* ---- the file ----------------------------------------------------------- */

static int add_group(struct survey *survey, size_t index) {
    const struct group_place *place =
        &survey->reader.printer.index.places.items[index];
    struct day_file *file = survey->file;
    struct day_span span = {place->first_row + place->group.row_count,
                            INT64_MAX};
    struct group_times times = {
        {INT64_MAX, INT64_MAX}, {INT64_MIN, INT64_MIN}, 0};
    int result = read_numbers(survey, index, &times)
                     ? QRES_OK
                     : read_text(survey, index, &times);

    if (result != QRES_OK) {
        return result;
    }
    if (query_range_overlaps(survey->range, times.first, times.last)) {
        span.floor_ns = times.first.utc_ns;
        survey->wanted_size = file->spans.size + sizeof span;
        survey->timeless_rows = 0;
    } else if (file->spans.size == 0) {
        file->first_row = span.end_row;
        file->before = survey->clock.previous;
        file->timeless_rows += times.timeless_rows;
        return QRES_OK;
    } else {
        survey->timeless_rows += times.timeless_rows;
    }
    return fault_code(&survey->reader.fault,
                      qres_buffer_put(&file->spans, &span, sizeof span));
}

static void add_groups(struct survey *survey) {
    struct printer *printer = &survey->reader.printer;
    bool has_more;
    int result = QRES_OK;

    open_numbers(survey);
    for (size_t i = 0; i < printer->index.places.count && result == QRES_OK;
         i++) {
        result = add_group(survey, i);
    }
    if (result == QRES_OK) { /* a truncated file fails here */
        printer->next_place = printer->index.places.count;
        (void)day_reader_group(&survey->reader, &has_more);
    }
    survey->file->spans.size = survey->wanted_size;
    survey->file->timeless_rows += survey->timeless_rows;
    table_groups_close(&survey->groups);
    free(survey->wanted);
}

void day_survey(struct day_file *file, const struct query_range *range,
                bool with_types) {
    struct survey survey = {.file = file, .range = range};
    struct day_reader *reader = &survey.reader;
    uint32_t time_column = 0;
    struct print_job job = {.format = with_types ? &jsonl_format : &csv_format,
                            .chosen = &time_column,
                            .chosen_count = 1};
    int result = day_reader_open(reader, &file->in, job);

    query_clock_start(&survey.clock, file->zone, query_time_day(file->path));
    file->before = survey.clock.previous;
    if (result == QRES_OK) {
        result = read_columns(file, reader);
    }
    if (result == QRES_OK && with_types) {
        day_reader_close(reader);
        job.format = &csv_format;
        result = day_reader_open(reader, &file->in, job);
    }
    if (result == QRES_OK) {
        add_groups(&survey);
    }
    file->damage = reader->fault;
    day_reader_close(reader);
}
