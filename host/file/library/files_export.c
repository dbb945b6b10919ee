/*
 * files_export.c: a file, or chosen rows of it, as text or as an array.
 *
 * Module: file/library; door: qres-files.h.
 */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "file_library_private.h"
#include "files_rows.h"
#include "native_only.h"
#include "open_file.h"
#include "table_export.h"
#include "thread_pool.h"
#include "unpacker.h"

struct export {
    const struct qres_file *file;
    struct input in; /* with a position of its own */
    struct output out;
    struct qres_selection selection;
    struct qres_rows *rows;         /* of a binary format */
    struct unconverted unconverted; /* of JSON Lines */
    struct fault fault;
};

/* Byte for byte: there is no choice of rows. */
static int export_original(struct export *export,
                           const struct qres_selection *selection) {
    const struct qres_options *options = &export->file->options;
    struct qres_threads *threads;
    struct unpack_counts counts;
    struct unpack_job job = {0};
    int result;

    if (selection->names != NULL || selection->start != NULL ||
        selection->stop != NULL || selection->first_row != 0 ||
        selection->end_row != 0 || selection->columns != NULL ||
        selection->rows != NULL) {
        return fault_set(&export->fault, QRES_E_ARG,
                         "QRES_ORIGINAL restores the entire file and cannot be "
                         "combined with a selection");
    }
    result = files_input(export->file, false, &export->in, &export->fault);
    if (result != QRES_OK) {
        return result;
    }
    input_seek(&export->in, 0);
    threads = files_threads(export->file);
    job.in = &export->in;
    job.out = &export->out;
    job.progress.call = options->progress;
    job.progress.context = options->context;
    job.prior = &export->file->prior.prior;
    job.wanted = SOURCE_COUNT;
    job.threads = threads;
    result = unpack(&job, &counts, &export->fault);
    qres_threads_close(threads);
    return result;
}

static void pass_notice(const void *file, const char *text) {
    files_notice(file, text);
}

void files_say_cells(const struct qres_file *file, struct unconverted *cells,
                     const char *fate) {
    unconverted_report(cells, fate, pass_notice, file);
}

/* What an export lacks is nowhere else to be seen. */
static void say_left_out(const struct qres_file *file,
                         const struct qres_counts *counts) {
    char text[80];

    files_say_omitted(file, counts);
    if (counts->text_columns != 0) {
        (void)snprintf(text, sizeof text,
                       "text columns omitted from the array: %llu",
                       (unsigned long long)counts->text_columns);
        files_notice(file, text);
    }
}

/* ---- rows --------------------------------------------------------------- */

static int print_export(struct export *export, struct print_job *job,
                        const struct format_entry *format,
                        struct qres_counts *counts) {
    const struct qres_options *options = &export->file->options;
    /* What columns mean, and which say the time, follows from all rows. */
    bool whole = format != &csv_format || job->from != NULL || job->to != NULL;
    int result = files_input(export->file, whole, &export->in, &export->fault);

    job->unconverted = &export->unconverted;
    job->in = &export->in;
    job->out = &export->out;
    job->format = format;
    job->refuse = files_refusal(export->file);
    job->skip_damage = files_skip_damage;
    job->progress.call = options->progress;
    job->progress.context = options->context;
    RETURN_IF_ERROR(result);
    job->threads = files_threads(export->file);
    result = print_rows(job, counts, &export->fault);
    qres_threads_close(job->threads);
    return result;
}

static int pass_rows(struct qres_rows *rows, struct format_writer *writer,
                     format_take *take) {
    while (files_rows_next(rows) == QRES_OK && rows->batch.row_count != 0) {
        RETURN_IF_ERROR(take(writer, &rows->batch));
    }
    *writer->fault = rows->fault;
    return rows->fault.result;
}

static int pass_batches(void *context, struct format_writer *writer,
                        format_take *take) {
    struct export *export = context;
    const struct printer *printer = &export->rows->printer;
    uint64_t count = export->file->info.row_count;
    uint64_t end = printer->end_row < count ? printer->end_row : count;
    struct qres_batch all = {
        NULL, end > printer->first_row ? end - printer->first_row : 0, 0};
    struct qres_rows *again;
    int result;

    if (take != writer->format->survey) {
        return pass_rows(export->rows, writer, take);
    }
    /* An intact array has no nulls to look for, and its index has its size. */
    if (writer->is_array && printer->index.is_complete &&
        export->file->options.partial == 0) {
        return take(writer, &all);
    }
    result = files_rows_open(export->file, &export->selection, true, &again,
                             writer->fault);
    if (result == QRES_OK) {
        result = pass_rows(again, writer, take);
    }
    qres_rows_close(again);
    return result;
}

/* An array of one type of number has none. */
static bool has_names(const struct qres_rows *rows,
                      const struct format_entry *format) {
    bool has = format != format_of_form(QRES_NPY);

    for (uint32_t i = 0; i < rows->columns.count; i++) {
        uint64_t kind = rows->fields[i].kind;

        has |= batch_is_time(kind) || kind != rows->fields[0].kind;
    }
    return has;
}

static int write_batches(struct export *export,
                         const struct format_entry *format,
                         struct qres_counts *counts) {
    struct format_writer writer = {
        .format = format, .out = &export->out, .fault = &export->fault};
    struct qres_rows *rows;
    int result;

    export->selection.batch_rows = 0;
    export->selection.counts = NULL;
    RETURN_IF_ERROR(files_rows_open(export->file, &export->selection, true,
                                    &export->rows, &export->fault));
    rows = export->rows;
    if (printer_check_text(&rows->printer, has_names(rows, format)) !=
        QRES_OK) {
        export->fault = rows->fault;
        return export->fault.result;
    }
    RETURN_IF_ERROR(field_names_make(&rows->printer, rows->fields));
    writer.fields = rows->fields;
    writer.types = rows->types;
    writer.count = rows->columns.count;
    writer.is_array = rows->printer.typed.is_array;
    writer.counts = &rows->counts;
    result = format_write_table(&writer, pass_batches, export);
    if (result == QRES_OK) {
        files_say_cells(export->file, &rows->unconverted, "written as null");
        files_dates_notify(export->file, &rows->printer);
    }
    *counts = rows->counts;
    format_close(&writer);
    return result;
}

static int export_rows(struct export *export,
                       const struct qres_selection *selection,
                       struct print_job *job,
                       const struct format_entry *format) {
    struct qres_counts counts = {0};
    int result = format->row_end != NULL
                     ? print_export(export, job, format, &counts)
                     : write_batches(export, format, &counts);

    if (result == QRES_OK) {
        say_left_out(export->file, &counts);
        files_say_cells(export->file, &export->unconverted,
                        "written as text or null");
    }
    qres_rows_close(export->rows);
    unconverted_free(&export->unconverted);
    if (selection->counts != NULL) {
        *selection->counts = counts;
    }
    return result;
}

static int run(struct export *export, const struct qres_selection *selection,
               enum qres_form form) {
    const struct format_entry *format =
        format_of_form(form == QRES_SOURCE_TEXT ? QRES_CSV : form);
    struct print_job job;
    int result = files_select(export->file, selection, &job, &export->fault);

    export->selection = *selection;
    job.converts_syntax = NATIVE_ONLY(form == QRES_CSV);
    if (result == QRES_OK && NATIVE_ONLY(selection->filter_count != 0)) {
        result = fault_set(&export->fault, QRES_E_ARG,
                           "filters do not apply to exports or to copies into "
                           "a text table; use qres_file_read");
    }
    if (result == QRES_OK &&
        ((format == NULL && form != QRES_ORIGINAL) || selection->as != 0)) {
        result = fault_set(&export->fault, QRES_E_ARG,
                           "export: form must be a value of enum qres_form, "
                           "and selection.as must be 0");
    }
    if (result == QRES_OK) {
        result = format == NULL ? export_original(export, selection)
                                : export_rows(export, selection, &job, format);
    }
    if (result == QRES_OK || fault_is_outside(result)) {
        struct fault late = {0};

        /* What was readable goes out, also when the rest is not. */
        if (output_commit(&export->out, &late) != QRES_OK &&
            result == QRES_OK) {
            export->fault = late;
        }
    }
    free(job.chosen);
    return result;
}

int qres_file_export(const struct qres_file *file,
                     const struct qres_selection *selection,
                     enum qres_form form,
                     int (*write)(void *context, const void *bytes,
                                  size_t size),
                     void *context, struct qres_error *error) {
    static const struct qres_selection all;
    struct export export = {.file = file};
    struct files_locale locale;
    int result;

    QRES_ASSERT(write != NULL);
    files_enter(&locale);
    result = output_call(&export.out, write, context, &export.fault);
    if (result == QRES_OK) {
        result = run(&export, selection != NULL ? selection : &all, form);
    }
    output_close(&export.out);
    files_leave(&locale);
    if (result != QRES_OK) {
        (void)fault_set(&export.fault, result, "cannot read rows: %s",
                        qres_result_text(result));
    }
    return files_fail_at(file, &export.fault, error);
}
