/*
 * files_export.c: a file, or chosen rows of it, as text or as an array.
 *
 * Host room: file; door: qres-files.h.
 */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "files_door.h"
#include "unpacker.h"

struct export {
    const struct qres_file *file;
    struct input in; /* with a position of its own */
    struct output out;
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

    if (selection != NULL &&
        (selection->names != NULL || selection->start != NULL ||
         selection->stop != NULL || selection->first_row != 0 ||
         selection->end_row != 0 || selection->columns != NULL ||
         selection->rows != NULL)) {
        return fault_set(&export->fault, QRES_E_ARG,
                         "QRES_ORIGINAL is the whole file: nothing of it can "
                         "be chosen");
    }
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

void files_say_times(const struct qres_file *file,
                     const struct qres_counts *counts) {
    uint64_t timeless = counts->timeless_rows + counts->unread_rows;
    char text[400];

    if (timeless != 0) {
        (void)snprintf(text, sizeof text,
                       "%llu rows have no time in column \"%s\" that reads "
                       "as %s: they are left out",
                       (unsigned long long)timeless, counts->time_name,
                       counts->time_format);
        files_notice(file, text);
    }
    if (counts->doubtful_rows != 0) {
        (void)snprintf(text, sizeof text,
                       "column \"%s\" was read as %s; as %s it gives other "
                       "rows",
                       counts->time_name, counts->time_format,
                       counts->other_format);
        files_notice(file, text);
    }
}

static void say_count(const struct qres_file *file, uint64_t count,
                      const char *what) {
    char text[160];

    if (count != 0) {
        (void)snprintf(text, sizeof text, "%s: %llu", what,
                       (unsigned long long)count);
        files_notice(file, text);
    }
}

/* What an export lacks is nowhere else to be seen. */
static void say_left_out(const struct qres_file *file,
                         const struct qres_counts *counts) {
    say_count(file, counts->odd_rows,
              "rows without the table's columns are left out");
    say_count(file, counts->text_columns,
              "columns of text are left out of the array");
    say_count(file, counts->text_cells, "cells of text among numbers are NaN");
    files_say_times(file, counts);
}

static int export_rows(struct export *export, struct print_job *job,
                       struct qres_counts *told, enum qres_form form) {
    const struct qres_options *options = &export->file->options;
    struct qres_counts counts;
    int result;

    job->in = &export->in;
    job->out = &export->out;
    job->form = form == QRES_CSV     ? PRINT_CSV
                : form == QRES_JSONL ? PRINT_JSONL
                                     : PRINT_NPY;
    job->progress.call = options->progress;
    job->progress.context = options->context;
    result = print_rows(job, &counts, &export->fault);
    if (result == QRES_OK) {
        say_left_out(export->file, &counts);
    }
    if (told != NULL) {
        *told = counts;
    }
    return result;
}

static int run(struct export *export, const struct qres_selection *selection,
               enum qres_form form) {
    struct print_job job;
    int result = files_select(export->file, selection, &job, &export->fault);

    if (result == QRES_OK && ((unsigned)form > QRES_NPY ||
                              (selection != NULL && selection->as != 0))) {
        result = fault_set(&export->fault, QRES_E_ARG,
                           "an export has a form of enum qres_form, and its "
                           "selection no `as`");
    }
    if (result == QRES_OK) {
        /* What columns mean, and which say the time, follows from all. */
        bool whole = form == QRES_JSONL || job.from != NULL || job.to != NULL;

        /* An array begins with the number of its rows. */
        whole =
            whole || (form == QRES_NPY && export->file->options.in_order == 0);
        result = files_input(export->file, whole, &export->in, &export->fault);
    }
    if (result == QRES_OK) {
        input_seek(&export->in, 0);
        result = form == QRES_ORIGINAL
                     ? export_original(export, selection)
                     : export_rows(export, &job,
                                   selection != NULL ? selection->counts : NULL,
                                   form);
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
    struct export export = {.file = file};
    struct files_locale locale;
    int result;

    QRES_ASSERT(write != NULL);
    files_enter(&locale);
    result = output_call(&export.out, write, context, &export.fault);
    if (result == QRES_OK) {
        result = run(&export, selection, form);
    }
    output_close(&export.out);
    files_leave(&locale);
    if (result != QRES_OK) {
        (void)fault_set(&export.fault, result, "%s", qres_result_text(result));
    }
    return files_fail_at(file, &export.fault, error);
}
