/*
 * files_rows.c: rows of a file as typed columns, batch by batch.
 *
 * Module: file/library; door: qres-files.h.
 *
 * The printer decodes a group and hands its rows over; here their cells gather
 * column by column until there are enough for a batch.
 */
#include <stdlib.h>
#include <string.h>

#include "file_library_private.h"
#include "files_rows.h"
#include "native_only.h"
#include "open_file.h"
#include "thread_pool.h"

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

static int read_next_group(struct qres_rows *rows) {
    int result = NATIVE_ONLY(true) ? group_cache_read(rows) : QRES_E_FOUND;

    if (result != QRES_E_FOUND) {
        return result;
    }
    RETURN_IF_ERROR(printer_next(&rows->printer, &rows->more, &rows->fault));
    return rows->printer.group_rows != 0 ? files_rows_take_group(rows)
                                         : QRES_OK;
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
    result = NATIVE_ONLY(rows->scan != NULL) ? files_scan_next(rows)
                                             : read_next_group(rows);
    if (result == QRES_OK && memory_of(rows) > options->memory_max) {
        result = fault_set(&rows->fault, QRES_E_LIMIT,
                           "a batch exceeds memory_max (%llu bytes); raise the "
                           "limit or select fewer columns",
                           (unsigned long long)options->memory_max);
    }
    if (result != QRES_OK) {
        keep_rows(rows, 0, before);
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
    for (uint32_t i = 0; printer->next_place < last && i < rows->columns.count;
         i++) {
        rows->columns.of[i].allows_words = false; /* row groups are joined */
    }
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
        result = gather(rows) == QRES_OK
                     ? QRES_OK
                     : files_skip_damage(rows->file, &rows->fault);
        if (result == QRES_OK && !rows->more && NATIVE_ONLY(!rows->is_export)) {
            files_say_omitted(rows->file, &rows->counts);
            files_say_cells(rows->file, &rows->unconverted, "read as null");
            if (rows->as != QRES_AS_TEXT && rows->counts.rows != 0) {
                files_dates_notify(rows->file, &rows->printer);
            }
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

static const struct qres_meaning plain_text = {.kind = QRES_MEANING_TEXT};

void files_rows_keep_text(struct qres_rows *rows, uint32_t index) {
    rows->fields[index].kind = QRES_TEXT;
    rows->meanings[index] = &plain_text;
}

static int open_columns(struct qres_rows *rows) {
    const struct printer *printer = &rows->printer;
    size_t room = (size_t)printer->chosen_count + 1;

    rows->fields = calloc(room, sizeof *rows->fields);
    rows->types = calloc(room, sizeof *rows->types);
    rows->meanings = calloc(room, sizeof(const struct qres_meaning *));
    if (rows->fields == NULL || rows->types == NULL || rows->meanings == NULL) {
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
                        rows->types[i].type != QRES_LOGICAL_PLAIN)) {
            rows->types[i].time_unit = QRES_TIME_UNIT_NS; /* like timestamps */
        }
        /* Strings stay strings, whatever they look like. */
        rows->meanings[i] =
            meaning == NULL || (rows->fields[i].kind == QRES_TEXT &&
                                rows->file->fields[index].kind == QRES_TEXT)
                ? &plain_text
                : meaning;
    }
    return batch_columns_reset(&rows->columns, rows->fields,
                               printer->chosen_count);
}

/* They decode whole groups ahead, which a part of them would waste. */
static void lend_threads(struct qres_rows *rows) {
    struct qres_crew crew;

    if (rows->printer.is_whole && rows->printer.first_row == 0 &&
        rows->printer.end_row == UINT64_MAX && !rows->printer.has_filter) {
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

/* `chosen` [count] replaces the columns of the selection; or NULL. */
static int open_row_printer(struct qres_rows *rows,
                            const struct qres_selection *selection,
                            const uint32_t *chosen, uint32_t count) {
    struct print_job *job = &rows->job;

    RETURN_IF_ERROR(files_know(rows->file, &rows->fault));
    RETURN_IF_ERROR(files_input(rows->file, true, &rows->in, &rows->fault));
    RETURN_IF_ERROR(files_select(rows->file, selection, job, &rows->fault));
    RETURN_IF_ERROR(copy_text(job->from, &rows->start));
    RETURN_IF_ERROR(copy_text(job->to, &rows->stop));
    job->from = rows->start;
    job->to = rows->stop;
    job->in = &rows->in;
    if (NATIVE_ONLY(chosen != NULL)) {
        struct u32_array copy = {0};

        RETURN_IF_ERROR(
            files_directory(rows->file, &job->directory, &rows->fault));
        RETURN_IF_ERROR(ARRAY_APPEND(&copy, chosen, count));
        job->chosen = copy.items;
        job->chosen_count = count;
    }
    RETURN_IF_ERROR(
        printer_open(&rows->printer, job, &rows->counts, &rows->fault));
    return open_columns(rows);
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
    const struct qres_options *options = &file->options;
    struct qres_rows *made = make_rows(file, given);
    int result;

    *rows = made;
    if (made == NULL) {
        return fault_memory(fault);
    }
    made->is_export = is_export;
    result = open_row_printer(made, given, NULL, 0);
    made->job.refuse = files_refusal(file);
    made->job.progress = (struct progress){options->progress, options->context};
    if (result == QRES_OK) {
        result = printer_check_text(&made->printer, false);
    }
    if (result == QRES_OK && NATIVE_ONLY(!is_export) &&
        (given->filter_count != 0 || options->threads != 0)) {
        result = files_scan_open(made, given);
    }
    if (fault_code(&made->fault, result) != QRES_OK) {
        *fault = made->fault;
    } else if (NATIVE_ONLY(made->scan == NULL)) {
        lend_threads(made);
    }
    return made->fault.result;
}

int files_rows_open_columns(const struct qres_file *file,
                            const struct qres_selection *selection,
                            const uint32_t *chosen, uint32_t count,
                            struct qres_rows **rows, struct fault *fault) {
    int result = QRES_E_MEMORY;

    QRES_ASSERT(count != 0 && selection->names == NULL);
    *rows = make_rows(file, selection);
    if (*rows != NULL) {
        result = open_row_printer(*rows, selection, chosen, count);
        *fault = (*rows)->fault;
    }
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
    if (result == QRES_OK &&
        printer_check_text(&made->printer, true) != QRES_OK) {
        fault = made->fault;
        result = fault.result;
    }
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
    ARRAY_FREE(&rows->codes);
    unconverted_free(&rows->unconverted);
    free(rows->fields);
    free(rows->types);
    free((void *)rows->meanings);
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
