/*
 * archive_rows.c: rows of several days, one file behind the other.
 *
 * Host room: archive.
 */
#include "archive_rows.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "row_time.h"

int archive_rows_head(struct archive_rows *rows) {
    struct qres_buffer before = rows->head;

    if (before.size == rows->begun.size &&
        (before.size == 0 ||
         memcmp(before.data, rows->begun.data, before.size) == 0)) {
        return QRES_OK;
    }
    rows->head = rows->begun;
    rows->begun = before;
    return rows->take(rows->context, rows->head.data, rows->head.size);
}

static int take_below(void *context, const void *bytes, size_t size) {
    struct archive_rows *rows = context;
    int result = QRES_OK;

    if (!rows->is_past_head) {
        const char *end = memchr(bytes, '\n', size);
        size_t head =
            end == NULL ? size : (size_t)(end - (const char *)bytes) + 1;

        if (qres_buffer_put(&rows->begun, bytes, head) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        bytes = (const char *)bytes + head;
        size -= head;
        rows->is_past_head = end != NULL;
    }
    if (size != 0) {
        if (!rows->has_rows) {
            result = archive_rows_head(rows);
        }
        rows->has_rows = true;
        if (result == QRES_OK) {
            result = rows->take(rows->context, bytes, size);
        }
    }
    return result;
}

/* The reason with the names of options, as the command words it. */
static void take_failure(void *context, const struct qres_failure *what) {
    struct archive_rows *rows = context;

    (void)snprintf(rows->misfit, sizeof rows->misfit, "%s", what->reason);
}

static int discard(void *context, const void *bytes, size_t size) {
    (void)context;
    (void)bytes;
    (void)size;
    return QRES_OK;
}

/* Whether the reader would select rows by numbers that only look like times. */
static bool selects_by_counter(const struct archive_rows *rows,
                               struct qres_file *file) {
    struct qres_counts counts = {0};
    const struct qres_selection probe = {.start = rows->wish.start,
                                         .stop = rows->wish.stop,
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

int archive_rows_open(struct archive_rows *rows, struct qres_file **file,
                      const char *path, struct qres_error *error) {
    struct qres_options how = {
        .only_qres = 1, .failure = take_failure, .context = rows};
    int result = qres_open(file, path, &how, error);

    if (result == QRES_OK && selects_by_counter(rows, *file)) {
        qres_file_close(*file);
        *file = NULL;
        how.time = "0"; /* where the recorder puts the timestamp */
        result = qres_open(file, path, &how, error);
    }
    return result == QRES_E_FOUND ? QRES_OK : result;
}

int archive_rows_take(struct archive_rows *rows, const char *path,
                      struct qres_error *error) {
    bool is_csv = rows->form == QRES_CSV;
    struct qres_file *file = NULL;
    int result = archive_rows_open(rows, &file, path, error);

    rows->begun.size = 0;
    rows->is_past_head = false;
    rows->has_rows = false;
    rows->wish.counts = &rows->counts;
    if (file != NULL) {
        result = qres_file_export(file, &rows->wish, rows->form,
                                  is_csv ? take_below : rows->take,
                                  is_csv ? rows : rows->context, error);
        rows->count += rows->counts.rows;
    }
    qres_file_close(file);
    return result;
}

void archive_rows_free(struct archive_rows *rows) {
    qres_buffer_free(&rows->head);
    qres_buffer_free(&rows->begun);
}

int archive_rows_list(struct archive_list *list, const char *state,
                      const char *stream, const char *start, const char *stop,
                      struct fault *fault) {
    char first[ARCHIVE_DAY_SIZE];
    char last[ARCHIVE_DAY_SIZE];
    int result;

    /* Rows near midnight and with zones may be in the file beside. */
    if (start == NULL || !archive_day(start, -1, first)) {
        memcpy(first, "0000-00-00", sizeof first);
    }
    if (stop == NULL || !archive_day(stop, 1, last)) {
        memcpy(last, "9999-99-99", sizeof last);
    }
    result = archive_list(list, state, stream, first, last, fault);
    if (result == QRES_OK && list->count == 0) {
        result = archive_list(list, state, stream, "0000-00-00", "9999-99-99",
                              fault);
        while (list->count > 1) {
            free(list->paths[--list->count - 1]);
            list->paths[list->count - 1] = list->paths[list->count];
        }
    }
    return result;
}
