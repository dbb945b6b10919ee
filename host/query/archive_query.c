/*
 * archive_query.c: reads the rows of a stream from its day files.
 *
 * Module: query.
 */
#include "archive_query.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "moment.h"
#include "row_time.h"

/* ---- output ------------------------------------------------------------- */

static int write_output(void *context, const void *bytes, size_t size) {
    struct archive_query *query = context;

    if (query->write_result == QRES_OK) {
        query->write_result =
            query->request.write(query->request.context, bytes, size);
    }
    return query->write_result;
}

/* Writes the header row of the current file, unless it is the previous one. */
static int write_header(struct archive_query *query) {
    struct qres_buffer before = query->header;

    if (before.size == query->file_header.size &&
        (before.size == 0 ||
         memcmp(before.data, query->file_header.data, before.size) == 0)) {
        return QRES_OK;
    }
    query->header = query->file_header;
    query->file_header = before;
    return write_output(query, query->header.data, query->header.size);
}

/* Holds the header row of a file back until its first row comes. */
static int write_csv(void *context, const void *bytes, size_t size) {
    struct archive_query *query = context;

    if (!query->is_past_header) {
        const char *end = memchr(bytes, '\n', size);
        size_t header =
            end == NULL ? size : (size_t)(end - (const char *)bytes) + 1;

        if (qres_buffer_put(&query->file_header, bytes, header) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        bytes = (const char *)bytes + header;
        size -= header;
        query->is_past_header = end != NULL;
    }
    if (size == 0) {
        return QRES_OK;
    }
    if (!query->has_rows) {
        query->has_rows = true;
        (void)write_header(query); /* the next write returns its error */
    }
    return write_output(query, bytes, size);
}

/* ---- one file ----------------------------------------------------------- */

static void on_failure(void *context, const struct qres_failure *what) {
    struct archive_query *query = context;

    (void)snprintf(query->option_error, sizeof query->option_error, "%s",
                   what->reason);
}

/* The path is left out: an HTTP client knows no files. */
static void note_misfit(struct archive_query *query, const char *path,
                        const struct qres_error *error) {
    size_t size = strlen(path);
    bool has_path = strncmp(error->text, path, size) == 0 &&
                    strncmp(error->text + size, ": ", 2) == 0;

    (void)snprintf(query->parameter_error, sizeof query->parameter_error, "%s",
                   error->text + (has_path ? size + 2 : 0));
}

static int discard(void *context, const void *bytes, size_t size) {
    (void)context;
    (void)bytes;
    (void)size;
    return QRES_OK;
}

/* Whether the reader would select rows by numbers that only look like times. */
static bool selects_by_counter(const struct qres_selection *selection,
                               struct qres_file *file) {
    struct qres_counts counts = {0};
    const struct qres_selection probe = {.start = selection->start,
                                         .stop = selection->stop,
                                         .columns = "0",
                                         .end_row = 1,
                                         .counts = &counts};

    if (probe.start == NULL && probe.stop == NULL) {
        return false;
    }
    (void)qres_file_export(file, &probe, QRES_CSV, discard, NULL, NULL);
    return counts.time_format[0] != '\0' &&
           (qres_moment_parts(counts.time_format) & QRES_MOMENT_EPOCH) != 0 &&
           !row_time_is_named(
               (struct qres_cell){(const uint8_t *)counts.time_name,
                                  strlen(counts.time_name)},
               counts.time_format);
}

/* No file and no error if it has no rows yet, or retention has deleted it. */
static int open_file(struct archive_query *query, const char *path,
                     struct qres_file **file, struct qres_error *error) {
    struct qres_options options = {
        .only_qres = 1, .failure = on_failure, .context = query};
    int result = qres_open(file, path, &options, error);

    if (result == QRES_OK && selects_by_counter(&query->selection, *file)) {
        qres_file_close(*file);
        *file = NULL;
        options.time = "0"; /* where the recorder puts the timestamp */
        result = qres_open(file, path, &options, error);
    }
    return result == QRES_E_FOUND ? QRES_OK : result;
}

static int export_file(struct archive_query *query, const char *path,
                       struct qres_error *error) {
    enum qres_form form = query->request.form;
    struct qres_selection selection = query->selection;
    struct qres_counts counts = {0};
    struct qres_file *file = NULL;
    int result = open_file(query, path, &file, error);

    if (file == NULL) {
        return result;
    }
    query->file_header.size = 0;
    query->is_past_header = false;
    query->has_rows = false;
    selection.counts = &counts;
    result = qres_file_export(file, &selection, form,
                              form == QRES_CSV ? write_csv : write_output,
                              query, error);
    query->row_count += counts.rows;
    qres_file_close(file);
    return result;
}

/* ---- all files ---------------------------------------------------------- */

/* Columns may exist on some days only, so one fitting day is enough. */
static int export_days(struct archive_query *query) {
    const struct archive_list *files = &query->files;
    size_t misfits = 0;
    int result = QRES_OK;

    for (size_t i = 0; i < files->count; i++) {
        struct qres_error error = {0};
        int of_file = export_file(query, files->paths[i], &error);

        if (query->write_result != QRES_OK) {
            return query->write_result;
        }
        if (of_file == QRES_E_ARG) {
            note_misfit(query, files->paths[i], &error);
            misfits++;
        } else if (of_file != QRES_OK) {
            result = result == QRES_OK ? of_file : result;
            if (!query->request.on_damage(query->request.context, &error)) {
                break;
            }
        }
    }
    return misfits != 0 && misfits == files->count ? QRES_E_ARG : result;
}

static int join_days(struct archive_query *query, const char *path,
                     struct qres_error *error) {
    const struct archive_list *files = &query->files;
    const struct qres_plan plan = {.mode = QRES_REPLACE};
    struct qres_appender *joined = NULL;
    size_t misfits = 0;
    int result = qres_appender_open(&joined, path, &plan, NULL, error);

    for (size_t i = 0; i < files->count && result == QRES_OK; i++) {
        struct qres_file *file = NULL;

        result = open_file(query, files->paths[i], &file, error);
        if (file != NULL) {
            result = qres_appender_file(joined, file, &query->selection, error);
        }
        qres_file_close(file);
        if (result == QRES_E_ARG) {
            note_misfit(query, files->paths[i], error);
            result = ++misfits < files->count ? QRES_OK : result;
        }
    }
    if (result == QRES_OK) {
        result = qres_appender_finish(joined, error);
    }
    qres_appender_close(joined);
    return result;
}

/* An array has one header, so the days become one temporary table first. */
static int export_joined(struct archive_query *query) {
    const char *directory = getenv("TMPDIR");
    struct qres_error error = {0};
    char path[4096];
    int result = QRES_E_IO;
    int fd;

    directory = directory != NULL && directory[0] != '\0' ? directory : "/tmp";
    (void)snprintf(path, sizeof path, "%s/qres-query-XXXXXX", directory);
    fd = mkstemp(path);
    if (fd < 0) {
        error.code = result;
        (void)snprintf(error.text, sizeof error.text,
                       "%.300s: cannot create a temporary file: %s; set TMPDIR "
                       "to a writable directory",
                       directory, strerror(errno));
    } else {
        (void)close(fd);
        result = join_days(query, path, &error);
        if (result == QRES_OK) {
            query->selection = (struct qres_selection){0}; /* it was applied */
            result = export_file(query, path, &error);
        }
        (void)unlink(path);
    }
    if (query->write_result != QRES_OK) {
        return query->write_result;
    }
    if (result != QRES_OK && result != QRES_E_ARG) {
        (void)query->request.on_damage(query->request.context, &error);
    }
    return result;
}

/* Without a day in the range, the latest one provides the header row. */
static int list_files(struct archive_query *query, struct fault *fault) {
    const struct query_request *request = &query->request;
    const char *start = query->selection.start;
    struct archive_list *files = &query->files;
    char first[ARCHIVE_DAY_SIZE];
    char last[ARCHIVE_DAY_SIZE];
    int result;

    /* A time zone can put a row into the file of the next or previous day. */
    if (start == NULL || !archive_day(start, -1, first)) {
        memcpy(first, "0000-00-00", sizeof first);
    }
    if (request->to == NULL || !archive_day(request->to, 1, last)) {
        memcpy(last, "9999-99-99", sizeof last);
    }
    result = archive_list(files, request->state, request->stream, first, last,
                          fault);
    if (result == QRES_OK && files->count == 0) {
        result = archive_list(files, request->state, request->stream,
                              "0000-00-00", "9999-99-99", fault);
        while (files->count > 1) {
            free(files->paths[--files->count - 1]);
            files->paths[files->count - 1] = files->paths[files->count];
        }
    }
    return result;
}

int archive_query_open(struct archive_query *query,
                       const struct query_request *request,
                       struct fault *fault) {
    QRES_ASSERT(request->write != NULL && request->on_damage != NULL);
    QRES_ASSERT(request->from == NULL || request->last_s == 0);
    *query = (struct archive_query){.request = *request,
                                    .selection = {.start = request->from,
                                                  .stop = request->to,
                                                  .columns = request->columns}};
    if (!archive_is_name(request->stream)) {
        return fault_set(fault, QRES_E_FOUND, "no such stream");
    }
    if (request->last_s != 0) {
        query_time_since(request->state, request->stream, request->last_s,
                         query->since);
        query->selection.start = query->since;
    }
    return list_files(query, fault);
}

int archive_query_run(struct archive_query *query) {
    int result = query->request.form == QRES_NPY && query->files.count > 1
                     ? export_joined(query)
                     : export_days(query);

    return result == QRES_OK && query->row_count == 0 ? write_header(query)
                                                      : result;
}

void archive_query_close(struct archive_query *query) {
    archive_list_free(&query->files);
    qres_buffer_free(&query->header);
    qres_buffer_free(&query->file_header);
}
