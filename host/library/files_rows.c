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

#include "files_rows.h"
#include "json_text.h"
#include "meaning.h"
#include "number_text.h"

/* ---- cells -------------------------------------------------------------- */

static int put_number(struct gathered *column, const void *value,
                      bool is_there) {
    uint8_t mark = is_there;
    int result = qres_buffer_put(&column->values, value, column->width);

    return result == QRES_OK ? qres_buffer_put(&column->marks, &mark, 1)
                             : result;
}

static int put_integer(struct gathered *column, int64_t value, bool is_there) {
    return put_number(column, &value, is_there);
}

static int put_real(struct gathered *column, double value, bool is_there) {
    return put_number(column, &value, is_there);
}

/* Without the quotes around it; two inside are one. */
static int put_text(struct gathered *column, struct qres_cell cell,
                    bool is_there) {
    struct qres_buffer *out = &column->values;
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
    }
    end = (int64_t)out->size;
    if (result == QRES_OK) {
        result = qres_buffer_put(&column->ends, &end, sizeof end);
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
static int put_seconds(struct gathered *column, int64_t time, double units) {
    return put_real(column,
                    time != INT64_MIN ? (double)time / units : (double)NAN,
                    time != INT64_MIN);
}

int files_rows_cell(struct qres_rows *rows, uint32_t index) {
    struct printer *printer = &rows->printer;
    struct gathered *column = &rows->columns[index];
    const struct printed_cell *place = &printer->row[index];
    struct qres_cell cell = {(const uint8_t *)"", place->size};
    uint64_t stored = rows->file->fields[printer->chosen[index]].kind;
    struct qres_number_text figure;
    char number[QRES_SHAPE_CELL_MAX];
    int64_t time;
    bool is_there;

    if (place->size != 0) {
        cell.text = printer->texts.data + place->from;
    }
    if (column->kind == QRES_TEXT) {
        is_there = column->meaning != NULL
                       ? !qres_meaning_is_null(column->meaning, cell)
                       : !place->is_missing;
        return put_text(column, cell, is_there);
    }
    if (stored == QRES_TIME || stored == QRES_TIME_US) {
        time = stored == QRES_TIME ? array_time(printer, index)
                                   : time_us(printer, index, cell);
        return column->kind != QRES_F64
                   ? put_integer(column, time, time != INT64_MIN)
                   : put_seconds(column, time, stored == QRES_TIME ? 1e9 : 1e6);
    }
    is_there =
        cell.size != 0 &&
        (column->meaning->kind == QRES_MEANING_TEXT && !column->meaning->mixed
             ? qres_number_text_read(&figure, cell, column->meaning->comma,
                                     number)
             : qres_meaning_number(column->meaning, cell, number));
    return column->kind == QRES_I64
               ? put_integer(column, is_there ? strtoll(number, NULL, 10) : 0,
                             is_there)
               : put_real(column, is_there ? strtod(number, NULL) : (double)NAN,
                          is_there);
}

/* ---- samples ------------------------------------------------------------ */

double files_rows_sample(uint8_t type, int64_t cell) {
    uint32_t word = (uint32_t)cell;
    float narrow;
    double wide;

    if (type == QRES_TYPE_F32) {
        memcpy(&narrow, &word, sizeof narrow);
        return (double)narrow;
    }
    if (type == QRES_TYPE_F64) {
        memcpy(&wide, &cell, sizeof wide);
        return wide;
    }
    return type == QRES_TYPE_U64 ? (double)(uint64_t)cell : (double)cell;
}

static int put_sample(struct qres_rows *rows, uint32_t index, uint32_t row) {
    struct printer *printer = &rows->printer;
    struct gathered *column = &rows->columns[index];
    int64_t cell = printer->cells[index][row];
    uint8_t type = column->type;
    bool is_there = (type != QRES_TYPE_F32 && type != QRES_TYPE_F64) ||
                    cell != qres_type_missing((enum qres_type)type);
    uint8_t bytes[8];
    int result;

    if (column->kind == QRES_TEXT) {
        result = form_sample(printer, index, cell);
        return result == QRES_OK ? files_rows_cell(rows, index) : result;
    }
    if (rows->as == QRES_AS_F64) {
        return put_real(column,
                        is_there ? files_rows_sample(type, cell) : (double)NAN,
                        is_there);
    }
    qres_type_store((enum qres_type)type, &cell, 1, bytes, column->width);
    return put_number(column, bytes, is_there);
}

static int take_row(void *context, struct printer *printer, uint32_t row) {
    struct qres_rows *rows = context;
    bool is_table = printer->source.kind == SOURCE_CSV;
    int result = QRES_OK;

    for (uint32_t i = 0; i < printer->chosen_count && result == QRES_OK; i++) {
        result = rows->columns[i].is_taken ? QRES_OK
                 : is_table                ? files_rows_cell(rows, i)
                                           : put_sample(rows, i, row);
    }
    rows->count += result == QRES_OK;
    return result;
}

/* ---- batches ------------------------------------------------------------ */

/* Drops rows from the front, or all behind `count`. */
static void drop(struct gathered *column, uint64_t first, uint64_t count) {
    size_t from = (size_t)first;
    size_t rows = (size_t)count;

    if (column->width != 0) {
        memmove(column->values.data, column->values.data + from * column->width,
                rows * column->width);
        column->values.size = rows * column->width;
    } else {
        int64_t *ends = (void *)column->ends.data;
        int64_t before = ends[from];

        memmove(column->values.data, column->values.data + before,
                (size_t)(ends[from + rows] - before));
        for (size_t i = 0; i <= rows; i++) {
            ends[i] = ends[from + i] - before;
        }
        column->values.size = (size_t)ends[rows];
        column->ends.size = (rows + 1) * sizeof *ends;
    }
    memmove(column->marks.data, column->marks.data + from, rows);
    column->marks.size = rows;
}

static void keep_rows(struct qres_rows *rows, uint64_t first, uint64_t count) {
    if (rows->count == 0 && rows->columns[0].marks.size == 0) {
        return;
    }
    for (uint32_t i = 0; i < rows->printer.chosen_count; i++) {
        drop(&rows->columns[i], first, count);
    }
    rows->count = count;
}

static uint64_t memory_of(const struct qres_rows *rows) {
    uint64_t sum = 0;

    for (uint32_t i = 0; i < rows->printer.chosen_count; i++) {
        const struct gathered *column = &rows->columns[i];

        sum += column->values.size + column->ends.size + column->marks.size;
    }
    return sum;
}

/* The next group; one that fails half way gives no rows. */
static int gather(struct qres_rows *rows) {
    const struct qres_options *options = &rows->file->options;
    uint64_t before = rows->count;
    int result = progress_tell(&rows->job.progress, rows->printer.next_place,
                               rows->printer.index.count, &rows->fault);

    if (result != QRES_OK) {
        return result;
    }
    result = printer_next(&rows->printer, &rows->more, &rows->fault);
    if (result == QRES_OK && memory_of(rows) > options->memory_max) {
        result = fault_set(&rows->fault, QRES_E_LIMIT,
                           "a batch needs more than memory_max, %llu bytes",
                           (unsigned long long)options->memory_max);
    }
    if (result != QRES_OK) {
        keep_rows(rows, 0, before);
        rows->printer.texts.size = 0;
        rows->more = false;
        (void)fault_set(&rows->fault, result, "%s", qres_result_text(result));
    }
    return result;
}

static void pack_bits(struct gathered *column, size_t from, size_t count,
                      const uint8_t **present) {
    const uint8_t *marks = column->marks.data + from;

    *present = NULL;
    if (count == 0 || memchr(marks, 0, count) == NULL) {
        return;
    }
    memset(column->bits.data, 0, (count + 7) / 8);
    for (size_t i = 0; i < count; i++) {
        column->bits.data[i / 8] |= (uint8_t)(marks[i] << (i % 8));
    }
    *present = column->bits.data;
}

static int give(struct qres_rows *rows) {
    uint64_t most = rows->batch_rows != 0 ? rows->batch_rows : UINT64_MAX;
    uint64_t count = rows->count < most ? rows->count : most;

    for (uint32_t i = 0; i < rows->printer.chosen_count; i++) {
        struct gathered *column = &rows->columns[i];
        size_t size = (size_t)(count + 7) / 8;

        column->bits.size = 0;
        if (qres_buffer_put(&column->bits, NULL, size + 1) != QRES_OK) {
            return fault_set(&rows->fault, QRES_E_MEMORY, "out of memory");
        }
        pack_bits(column, 0, (size_t)count, &rows->cells[i].present);
        rows->cells[i].values = column->values.data;
        rows->cells[i].offsets =
            column->width == 0 ? (const int64_t *)(void *)column->ends.data
                               : NULL;
    }
    rows->given = count;
    rows->batch.cells = rows->cells;
    rows->batch.row_count = count;
    rows->batch.left_out = rows->counts.odd_rows;
    if (rows->told != NULL) {
        *rows->told = rows->counts;
    }
    return QRES_OK;
}

static int next(struct qres_rows *rows) {
    uint64_t wanted = rows->batch_rows != 0 ? rows->batch_rows : 1;
    int result = rows->fault.result;

    if (rows->given != 0) {
        keep_rows(rows, rows->given, rows->count - rows->given);
        rows->given = 0;
    }
    while (rows->more && rows->count < wanted && result == QRES_OK) {
        result = gather(rows);
        if (result == QRES_OK && !rows->more) {
            files_say_times(rows->file, &rows->counts);
        }
    }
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
    result = next(rows);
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

static int open_columns(struct qres_rows *rows) {
    static const struct qres_meaning text = {.kind = QRES_MEANING_TEXT};
    const struct printer *printer = &rows->printer;
    const int64_t zero = 0;
    int result = QRES_OK;

    rows->columns =
        calloc((size_t)printer->chosen_count + 1, sizeof *rows->columns);
    rows->cells =
        calloc((size_t)printer->chosen_count + 1, sizeof *rows->cells);
    if (rows->columns == NULL || rows->cells == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < printer->chosen_count && result == QRES_OK; i++) {
        struct gathered *column = &rows->columns[i];
        uint32_t index = printer->chosen[i];

        column->kind = files_kind(&rows->file->fields[index], rows->as);
        column->width = files_width(column->kind);
        column->type = printer->reader.schema.columns[index].type;
        column->meaning = file_meanings_of(&printer->meanings, index);
        if (column->meaning != NULL && column->kind == QRES_TEXT &&
            rows->file->fields[index].kind == QRES_TEXT) {
            column->meaning = &text; /* whatever its texts look like */
        }
        /* None is NULL, also where there is no row. */
        result = qres_buffer_put(&column->values, &zero, sizeof zero);
        if (result == QRES_OK) {
            result = qres_buffer_put(&column->ends, &zero, sizeof zero);
        }
        if (result == QRES_OK) {
            result = qres_buffer_put(&column->marks, &zero, 1);
        }
        column->values.size = 0;
        column->marks.size = 0;
    }
    return result;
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

static int begin(struct qres_rows *rows,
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
    job->form = PRINT_CALL;
    job->take = take_row;
    job->take_columns = files_rows_columns;
    job->context = rows;
    job->progress.call = rows->file->options.progress;
    job->progress.context = rows->file->options.context;
    if (result == QRES_OK) {
        result = printer_open(&rows->printer, job, &rows->counts, &rows->fault);
    }
    if (result == QRES_OK) {
        result = open_columns(rows);
    }
    if (result == QRES_OK) {
        lend_threads(rows);
    }
    return result == QRES_OK ? result
                             : fault_set(&rows->fault, result, "%s",
                                         qres_result_text(result));
}

int qres_file_read(const struct qres_file *file,
                   const struct qres_selection *selection,
                   struct qres_rows **rows, struct qres_error *error) {
    struct qres_rows *made = calloc(1, sizeof *made);
    struct fault fault = {0};
    struct files_locale locale;

    if (made == NULL) {
        (void)fault_set(&fault, QRES_E_MEMORY, "out of memory");
        return files_fail(file->name, &fault, error);
    }
    made->file = files_share(file);
    made->more = true;
    if (selection != NULL) {
        made->as = selection->as;
        made->batch_rows = selection->batch_rows;
        made->told = selection->counts;
    }
    files_enter(&locale);
    (void)begin(made, selection);
    files_leave(&locale);
    fault = made->fault;
    if (fault.result != QRES_OK) {
        (void)files_fail_at(file, &fault, error);
        qres_rows_close(made);
        return fault.result;
    }
    *rows = made;
    return QRES_OK;
}

void qres_rows_close(struct qres_rows *rows) {
    if (rows == NULL) {
        return;
    }
    for (uint32_t i = 0;
         rows->columns != NULL && i < rows->printer.chosen_count; i++) {
        qres_buffer_free(&rows->columns[i].values);
        qres_buffer_free(&rows->columns[i].ends);
        qres_buffer_free(&rows->columns[i].marks);
        qres_buffer_free(&rows->columns[i].bits);
    }
    free(rows->columns);
    free(rows->cells);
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
