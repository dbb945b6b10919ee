/*
 * files_rows.c: rows of a file as typed columns, batch by batch.
 *
 * Host room: file; door: qres-files.h.
 *
 * The printer decodes a group and hands its rows over; here their cells gather
 * column by column until there are enough for a batch.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "files_dates.h"
#include "files_rows.h"
#include "files_types.h"
#include "json_text.h"
#include "json_token.h"
#include "meaning.h"
#include "native_only.h"
#include "number_text.h"

/* ---- cells -------------------------------------------------------------- */

static int put_integer(struct batch_column *column, int64_t integer,
                       bool is_there) {
    const struct batch_value value = {
        .form = is_there ? BATCH_INTEGER : BATCH_NULL, .integer = integer};

    return batch_column_put(column, &value);
}

static int put_real(struct batch_column *column, double real, bool is_there) {
    const struct batch_value value = {
        .form = is_there ? BATCH_REAL : BATCH_NULL, .real = real};

    return batch_column_put(column, &value);
}

/* Without the quotes around it; two inside are one. */
static int put_text(struct batch_column *column, struct qres_cell cell,
                    bool is_json, bool is_there) {
    struct qres_buffer *out = &column->values;
    size_t start = out->size;
    bool is_quoted = cell.size >= 2 && cell.text[0] == '"' &&
                     cell.text[cell.size - 1] == '"';
    uint8_t mark = is_there;
    int64_t end;
    int result;

    if (!is_quoted) {
        result = cell.size != 0 ? qres_buffer_put(out, cell.text, cell.size)
                                : QRES_OK;
    } else {
        result = qres_buffer_put(out, NULL, cell.size);
        if (result == QRES_OK) {
            out->size -= cell.size;
        }
        for (size_t i = 1; result == QRES_OK && i + 1 < cell.size; i++) {
            out->data[out->size++] = cell.text[i];
            i += cell.text[i] == '"' && i + 2 < cell.size &&
                 cell.text[i + 1] == '"';
        }
        if (result == QRES_OK && is_json) {
            cell = (struct qres_cell){out->data + start, out->size - start};
            out->size = start + json_token_unescape(cell, out->data + start);
        }
    }
    end = (int64_t)out->size;
    if (result == QRES_OK) {
        result = ARRAY_PUSH(&column->ends, end);
    }
    return result == QRES_OK ? qres_buffer_put(&column->marks, &mark, 1)
                             : result;
}

/* Far years have no nanoseconds. */
static int64_t time_us(const struct printer *printer, uint32_t index,
                       struct qres_cell cell) {
    const char *format = printer->time_formats[printer->chosen[index]];
    int64_t time;

    return cell.size != 0 &&
                   (qres_moment_read_us(format, cell, &time) ||
                    qres_moment_read_us("%Y-%m-%d %H:%M:%S", cell, &time))
               ? time
               : INT64_MIN;
}

/* A column of times as numbers: seconds since 1970. */
static int put_seconds(struct batch_column *column, int64_t time,
                       double units) {
    return put_real(column,
                    time != INT64_MIN ? (double)time / units : (double)NAN,
                    time != INT64_MIN);
}

static struct qres_cell cell_at(const struct printer *printer, uint32_t index) {
    const struct printed_cell *place = &printer->row[index];

    return place->size != 0
               ? (struct qres_cell){printer->texts.data + place->from,
                                    place->size}
               : (struct qres_cell){(const uint8_t *)"", 0};
}

/* In a column of text, only a number with another unit or mark is a loss. */
static bool is_lost_number(const struct qres_rows *rows, uint32_t index,
                           struct qres_cell cell) {
    const struct qres_meaning *meaning = rows->gathered[index].meaning;
    struct qres_number_text figure;
    char number[QRES_SHAPE_CELL_MAX];

    if (meaning->kind == QRES_MEANING_TEXT && !meaning->mixed &&
        meaning->spelled_kind == 0) {
        return qres_number_text_read(&figure, cell, false, number) ||
               qres_number_text_read(&figure, cell, true, number);
    }
    return unconverted_is_notable(&rows->printer, index, cell);
}

/* A time of day or a duration in a text table. */
static bool is_clock_field(const struct qres_rows *rows, uint32_t index) {
    return NATIVE_ONLY(rows->file->types[rows->printer.chosen[index]].type !=
                       QRES_LOGICAL_PLAIN);
}

static bool is_time_field(const struct qres_rows *rows, uint32_t index) {
    return batch_is_time(
               rows->file->fields[rows->printer.chosen[index]].kind) ||
           is_clock_field(rows, index);
}

bool files_rows_needs_texts(const struct qres_rows *rows, uint32_t index) {
    return NATIVE_ONLY(
        is_clock_field(rows, index) ||
        selection_is_combined(&rows->printer, rows->printer.chosen[index]));
}

int files_rows_cell(struct qres_rows *rows, uint32_t index) {
    struct printer *printer = &rows->printer;
    struct batch_column *column = &rows->columns.of[index];
    const struct qres_meaning *meaning = rows->gathered[index].meaning;
    struct qres_cell cell = cell_at(printer, index);
    uint64_t stored = rows->file->fields[printer->chosen[index]].kind;
    char number[QRES_SHAPE_CELL_MAX];
    int64_t time;
    bool is_there;

    if (column->kind == QRES_TEXT) {
        return put_text(column, cell, printer->is_json,
                        !qres_meaning_is_null(meaning, cell));
    }
    if (is_time_field(rows, index)) {
        time = stored != QRES_TIME_US ? selection_time_ns(printer, index)
                                      : time_us(printer, index, cell);
        if (is_clock_field(rows, index) && column->kind == QRES_I64) {
            time = files_types_count(&rows->types[index], time);
        }
        rows->counts.text_cells +=
            time == INT64_MIN && unconverted_is_notable(printer, index, cell);
        return column->kind != QRES_F64
                   ? put_integer(column, time, time != INT64_MIN)
                   : put_seconds(column, time,
                                 stored != QRES_TIME_US ? 1e9 : 1e6);
    }
    is_there =
        cell.size != 0 && (meaning->kind == QRES_MEANING_TEXT
                               ? qres_meaning_convert(meaning, cell, number)
                               : qres_meaning_number(meaning, cell, number));
    rows->counts.text_cells += !is_there && is_lost_number(rows, index, cell);
    return column->kind == QRES_I64
               ? put_integer(column, is_there ? strtoll(number, NULL, 10) : 0,
                             is_there)
               : put_real(column, is_there ? strtod(number, NULL) : (double)NAN,
                          is_there);
}

static int take_row(void *context, struct printer *printer, uint32_t row) {
    struct qres_rows *rows = context;
    int result = QRES_OK;

    (void)row;
    for (uint32_t i = 0; i < printer->chosen_count && result == QRES_OK; i++) {
        uint64_t lost = rows->counts.text_cells;

        result =
            rows->gathered[i].is_taken ? QRES_OK : files_rows_cell(rows, i);
        if (result == QRES_OK && rows->counts.text_cells != lost) {
            result =
                unconverted_add(&rows->unconverted, printer, i,
                                cell_at(printer, i), is_time_field(rows, i));
        } else if (result == QRES_OK &&
                   NATIVE_ONLY(rows->as == QRES_AS_IS &&
                               rows->columns.of[i].kind == QRES_TEXT)) {
            result = unconverted_add_text(&rows->unconverted, printer, i,
                                          cell_at(printer, i));
        }
    }
    rows->count += result == QRES_OK;
    return result;
}

/* ---- batches ------------------------------------------------------------ */

static void keep_rows(struct qres_rows *rows, uint64_t first, uint64_t count) {
    for (uint32_t i = 0; i < rows->columns.count; i++) {
        batch_column_keep(&rows->columns.of[i], (size_t)first, (size_t)count);
    }
    rows->count = count;
}

static uint64_t memory_of(const struct qres_rows *rows) {
    uint64_t sum = 0;

    for (uint32_t i = 0; i < rows->printer.chosen_count; i++) {
        const struct batch_column *column = &rows->columns.of[i];

        sum += column->values.size + column->ends.count * sizeof(int64_t) +
               column->marks.size;
    }
    return sum;
}

/* The next group; one that fails half way gives no rows. */
static int gather(struct qres_rows *rows) {
    const struct qres_options *options = &rows->file->options;
    uint64_t before = rows->count;
    int result = progress_tell(&rows->job.progress, rows->printer.next_place,
                               rows->printer.index.places.count, &rows->fault);

    if (result != QRES_OK) {
        return result;
    }
    result = NATIVE_ONLY(rows->scan != NULL)
                 ? files_scan_next(rows)
                 : printer_next(&rows->printer, &rows->more, &rows->fault);
    if (result == QRES_OK && memory_of(rows) > options->memory_max) {
        result = fault_set(&rows->fault, QRES_E_LIMIT,
                           "a batch exceeds memory_max (%llu bytes); raise the "
                           "limit or select fewer columns",
                           (unsigned long long)options->memory_max);
    }
    if (result != QRES_OK) {
        keep_rows(rows, 0, before);
        rows->printer.texts.size = 0;
        rows->more = false;
        (void)fault_set(&rows->fault, result, "cannot read rows: %s",
                        qres_result_text(result));
    }
    return result;
}

int files_rows_decode(struct qres_rows *rows, const struct qres_row_group *part,
                      struct fault *fault) {
    struct printer *printer = &rows->printer;
    size_t last =
        printer_find_place(printer, part->first_row + part->row_count - 1);
    int result = batch_columns_reset(&rows->columns, rows->fields,
                                     printer->chosen_count);

    if (last == printer->index.places.count) {
        return fault_set(
            fault, QRES_E_DATA,
            "the file has fewer rows than when it was opened; open it again");
    }
    memset(&rows->counts, 0, offsetof(struct qres_counts, time_name));
    rows->count = 0;
    printer->first_row = part->first_row;
    printer->end_row = part->first_row + part->row_count;
    printer->next_place = printer_find_place(printer, part->first_row);
    while (result == QRES_OK && printer->next_place <= last) {
        result = gather(rows);
    }
    *fault = rows->fault;
    return result;
}

static int give(struct qres_rows *rows) {
    uint64_t most = rows->batch_rows != 0 ? rows->batch_rows : UINT64_MAX;
    uint64_t count = rows->count < most ? rows->count : most;

    if (batch_columns_lend(&rows->columns, (size_t)count) != QRES_OK) {
        return fault_code(&rows->fault, QRES_E_MEMORY);
    }
    rows->given = count;
    rows->batch.cells = rows->columns.cells;
    rows->batch.row_count = count;
    rows->batch.left_out = rows->counts.odd_rows;
    if (rows->told != NULL) {
        *rows->told = rows->counts;
    }
    return QRES_OK;
}

int files_rows_next(struct qres_rows *rows) {
    uint64_t wanted = rows->batch_rows != 0 ? rows->batch_rows : 1;
    int result = rows->fault.result;

    if (rows->given != 0) {
        /* An Arrow stream may have taken the values of a complete batch. */
        keep_rows(rows, rows->given % rows->count, rows->count - rows->given);
        rows->given = 0;
    }
    while (rows->more && rows->count < wanted && result == QRES_OK) {
        result = gather(rows);
        if (result == QRES_OK && !rows->more && NATIVE_ONLY(!rows->is_export)) {
            files_say_times(rows->file, &rows->counts);
            files_say_cells(rows->file, &rows->unconverted, "read as null");
            if (rows->as != QRES_AS_TEXT && rows->counts.rows != 0) {
                files_dates_notify(rows->file, &rows->printer);
            }
        }
    }
    files_check_encoding(rows->file, &rows->printer.encoding.converter);
    /* Whoever wants all rows at once must not take some for all. */
    return result != QRES_OK &&
                   (rows->count == 0 || rows->batch_rows == UINT64_MAX ||
                    result == QRES_E_CANCEL)
               ? result
               : give(rows);
}

int qres_rows_next(struct qres_rows *rows, const struct qres_batch **batch,
                   struct qres_error *error) {
    struct files_locale locale;
    int result;

    QRES_ASSERT(rows->given <= rows->count);
    files_enter(&locale);
    result = files_rows_next(rows);
    files_leave(&locale);
    if (result == QRES_OK) {
        *batch = &rows->batch;
        return QRES_OK;
    }
    result = files_fail_at(rows->file, &rows->fault, error);
    if (result == QRES_E_CANCEL) {
        /* Nothing was lost: the caller may go on. */
        memset(&rows->fault, 0, sizeof rows->fault);
    }
    return result;
}

/* ---- the beginning ------------------------------------------------------ */

/* An array keeps numbers that are JSON strings, or are mixed with words. */
static uint64_t returned_kind(const struct qres_rows *rows, uint32_t column) {
    const struct qres_field *field = &rows->file->fields[column];
    const struct qres_meaning *meaning =
        file_meanings_of(&rows->printer.meanings, column);

    if (rows->is_export && meaning != NULL && meaning->spelled_kind != 0 &&
        field->kind == QRES_TEXT) {
        return meaning->spelled_kind == QRES_MEANING_REAL ? QRES_F64 : QRES_I64;
    }
    if (rows->is_export && field->kind == QRES_TEXT &&
        rows->printer.source.kind == SOURCE_CSV &&
        (meaning == NULL || meaning->mixed ||
         meaning->kind == QRES_MEANING_REAL)) {
        return QRES_F64;
    }
    return files_kind(field, rows->as);
}

static int open_columns(struct qres_rows *rows) {
    static const struct qres_meaning text = {.kind = QRES_MEANING_TEXT};
    const struct printer *printer = &rows->printer;
    size_t room = (size_t)printer->chosen_count + 1;

    rows->fields = calloc(room, sizeof *rows->fields);
    rows->types = calloc(room, sizeof *rows->types);
    rows->gathered = calloc(room, sizeof *rows->gathered);
    if (rows->fields == NULL || rows->types == NULL || rows->gathered == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < printer->chosen_count; i++) {
        uint32_t index = printer->chosen[i];
        const struct qres_meaning *meaning =
            file_meanings_of(&printer->meanings, index);

        rows->fields[i] = rows->file->fields[index];
        rows->fields[i].kind = returned_kind(rows, index);
        if (rows->as == QRES_AS_IS &&
            !NATIVE_ONLY(meaning != NULL &&
                         rows->fields[i].kind == QRES_TEXT)) {
            rows->types[i] = rows->file->types[index];
        }
        if (NATIVE_ONLY(rows->is_export && meaning != NULL &&
                        is_clock_field(rows, i))) {
            rows->types[i].time_unit = QRES_TIME_UNIT_NS; /* like timestamps */
        }
        /* Strings stay strings, whatever they look like. */
        rows->gathered[i].meaning =
            meaning == NULL || (rows->fields[i].kind == QRES_TEXT &&
                                rows->file->fields[index].kind == QRES_TEXT)
                ? &text
                : meaning;
    }
    return batch_columns_reset(&rows->columns, rows->fields,
                               printer->chosen_count);
}

/* They decode whole groups ahead, which a part of them would waste. */
static void lend_threads(struct qres_rows *rows) {
    struct qres_crew crew;

    if (rows->printer.is_whole && rows->printer.first_row == 0 &&
        rows->printer.end_row == UINT64_MAX &&
        rows->printer.filter_count == 0) {
        rows->threads = files_threads(rows->file);
        crew = qres_threads_crew(rows->threads);
        file_reader_lend(&rows->printer.reader, &crew);
    }
}

static int copy_text(const char *text, char **copy) {
    if (text != NULL) {
        *copy = strdup(text);
        return *copy != NULL ? QRES_OK : QRES_E_MEMORY;
    }
    return QRES_OK;
}

static int prepare_job(struct qres_rows *rows,
                       const struct qres_selection *selection) {
    struct print_job *job = &rows->job;
    int result = files_know(rows->file, &rows->fault);

    if (result == QRES_OK) {
        result = files_input(rows->file, true, &rows->in, &rows->fault);
    }
    if (result == QRES_OK) {
        input_seek(&rows->in, 0);
        result = files_select(rows->file, selection, job, &rows->fault);
    }
    if (result == QRES_OK) {
        result = copy_text(job->from, &rows->start);
    }
    if (result == QRES_OK) {
        result = copy_text(job->to, &rows->stop);
    }
    job->from = rows->start;
    job->to = rows->stop;
    job->in = &rows->in;
    job->take = take_row;
    job->take_columns = files_rows_columns;
    job->context = rows;
    return result;
}

static int open_printer(struct qres_rows *rows) {
    int result =
        printer_open(&rows->printer, &rows->job, &rows->counts, &rows->fault);

    return result == QRES_OK ? open_columns(rows) : result;
}

static int begin(struct qres_rows *rows,
                 const struct qres_selection *selection) {
    const struct qres_options *options = &rows->file->options;
    int result = prepare_job(rows, selection);

    rows->job.progress = (struct progress){options->progress, options->context};
    if (result == QRES_OK) {
        result = open_printer(rows);
    }
    if (result == QRES_OK && NATIVE_ONLY(!rows->is_export) &&
        (selection->filter_count != 0 || options->threads != 0)) {
        result = files_scan_open(rows, selection);
    }
    if (result == QRES_OK && NATIVE_ONLY(rows->scan == NULL)) {
        lend_threads(rows);
    }
    return result == QRES_OK
               ? result
               : fault_set(&rows->fault, result, "cannot read rows: %s",
                           qres_result_text(result));
}

static struct qres_rows *make_rows(const struct qres_file *file,
                                   const struct qres_selection *selection) {
    struct qres_rows *made = calloc(1, sizeof *made);

    if (made != NULL) {
        made->file = files_share(file);
        made->more = true;
        made->as = selection->as;
        made->batch_rows = selection->batch_rows;
        made->told = selection->counts;
    }
    return made;
}

int files_rows_open(const struct qres_file *file,
                    const struct qres_selection *selection, bool is_export,
                    struct qres_rows **rows, struct fault *fault) {
    static const struct qres_selection all;
    const struct qres_selection *given = selection != NULL ? selection : &all;
    struct qres_rows *made = make_rows(file, given);

    *rows = made;
    if (made == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    made->is_export = is_export;
    if (begin(made, given) != QRES_OK) {
        *fault = made->fault;
    }
    return made->fault.result;
}

int files_rows_open_columns(const struct qres_file *file,
                            const struct qres_selection *selection,
                            const uint32_t *chosen, uint32_t count,
                            struct qres_rows **rows, struct fault *fault) {
    struct qres_rows *made = make_rows(file, selection);
    int result;

    QRES_ASSERT(count != 0 && selection->names == NULL);
    *rows = made;
    if (made == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    result = prepare_job(made, selection);
    if (result == QRES_OK) {
        result = files_directory(file, &made->job.directory, &made->fault);
    }
    if (result == QRES_OK) {
        made->job.chosen = malloc(count * sizeof *chosen);
        made->job.chosen_count = count;
        result = made->job.chosen != NULL ? QRES_OK : QRES_E_MEMORY;
    }
    if (result == QRES_OK) {
        memcpy(made->job.chosen, chosen, count * sizeof *chosen);
        result = open_printer(made);
    }
    *fault = made->fault;
    return fault_code(fault, result);
}

int qres_file_read(const struct qres_file *file,
                   const struct qres_selection *selection,
                   struct qres_rows **rows, struct qres_error *error) {
    struct qres_rows *made;
    struct fault fault = {0};
    struct files_locale locale;
    int result;

    files_enter(&locale);
    result = files_rows_open(file, selection, false, &made, &fault);
    files_leave(&locale);
    if (result != QRES_OK) {
        (void)files_fail_at(file, &fault, error);
        qres_rows_close(made);
        return result;
    }
    *rows = made;
    return QRES_OK;
}

void qres_rows_close(struct qres_rows *rows) {
    if (rows == NULL) {
        return;
    }
    if (NATIVE_ONLY(rows->scan != NULL)) {
        files_scan_close(rows);
    }
    batch_columns_free(&rows->columns);
    batch_column_free(&rows->stored);
    unconverted_free(&rows->unconverted);
    free(rows->fields);
    free(rows->types);
    free(rows->gathered);
    if (rows->printer.job != NULL) {
        printer_close(&rows->printer);
    }
    qres_threads_close(rows->threads);
    free(rows->job.chosen);
    free(rows->start);
    free(rows->stop);
    qres_file_close(rows->file);
    free(rows);
}
