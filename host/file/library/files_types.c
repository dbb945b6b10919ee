/*
 * files_types.c: times of day and declared types in text tables.
 *
 * Module: file/library.
 */
#include "file_library_private.h"
#include "files_row_time.h"
#include "files_rows.h"
#include "open_file.h"

#include <stdlib.h>
#include <string.h>

#define CLOCK_DAY_NS INT64_C(86400000000000)

/* ---- times without a date ----------------------------------------------- */

static const struct qres_shape *first_shape(const struct qres_file *file,
                                            uint32_t index) {
    return &file->printer.table.group.column[index].shape;
}

bool files_types_lacks_date(const struct qres_file *file, uint32_t index) {
    const struct printer *printer = &file->printer;
    const struct qres_shape *shape = first_shape(file, index);
    const char *format = printer->time_formats[index];

    if (file->keeps_timestamps || file->fields[index].kind != QRES_TIME ||
        selection_is_combined(printer, index)) {
        return false;
    }
    return format[0] != '\0' ? qres_moment_parts(format) == QRES_MOMENT_CLOCK
                             : shape->kind == QRES_SHAPE_TIME &&
                                   shape->layout.order == QRES_ORDER_NONE;
}

bool files_types_lose_times(const struct qres_file *file, uint32_t index,
                            const struct time_span *span) {
    const struct printer *printer = &file->printer;

    return (span == NULL || span->invalid != 0) &&
           !printer->meanings.known.of[index].is_declared &&
           !(time_key_has(&printer->times.key, index) &&
             files_has_chosen_format(file));
}

void files_types_find_clock(struct qres_file *file, uint32_t index,
                            const struct time_span *span) {
    static const struct time_span unknown;
    const struct qres_shape *shape = first_shape(file, index);
    bool is_stored_time = shape->kind == QRES_SHAPE_TIME;
    bool is_duration =
        span == NULL || span->last.clock_ns >= CLOCK_DAY_NS ||
        (is_stored_time && strpbrk(shape->written, "ED") != NULL);
    /* 36:30:00 and an appended 13:30:00 fit no format, but can be read. */
    bool has_strays =
        (qres_meaning_counts_non_times(
             &file->printer.meanings.known.counts[index]) != 0 ||
         (!is_duration &&
          strcmp(file->printer.time_formats[index], "%H:%M:%S") == 0)) &&
        files_types_lose_times(file, index, span);

    span = span != NULL ? span : &unknown;
    /* The type of a time of day cannot hold an offset either. */
    if (has_strays || span->first.offset_s != 0 || span->last.offset_s != 0) {
        file->fields[index].kind = QRES_TEXT;
        return;
    }
    file->fields[index].kind = QRES_I64;
    file->types[index].type =
        is_duration ? QRES_LOGICAL_DURATION : QRES_LOGICAL_CLOCK;
    /* Few libraries compute with a time of day in nanoseconds. */
    file->types[index].time_unit = (is_stored_time && shape->scale > 6) ||
                                           span->first.clock_ns % 1000 != 0 ||
                                           span->last.clock_ns % 1000 != 0
                                       ? QRES_TIME_UNIT_NS
                                       : QRES_TIME_UNIT_US;
}

int64_t files_types_count(const struct qres_logical *type, int64_t time_ns) {
    int64_t unit_ns = type->time_unit == QRES_TIME_UNIT_US ? 1000 : 1;

    return time_ns == INT64_MIN || time_ns % unit_ns != 0 ||
                   (type->type == QRES_LOGICAL_CLOCK &&
                    (time_ns < 0 || time_ns >= CLOCK_DAY_NS))
               ? INT64_MIN
               : time_ns / unit_ns;
}

void files_types_keep_timestamps(struct qres_file *file) {
    QRES_ASSERT(!file->is_known);
    file->keeps_timestamps = true;
}

/* ---- declared types ----------------------------------------------------- */

static void read_declared_columns(const struct qres_file *file) {
    const struct qres_info *info = qres_file_info(file);
    const char **names = calloc(info->field_count + 1, sizeof *names);
    const struct qres_selection selection = {.names = names};
    const struct qres_batch *batch = NULL;
    struct qres_rows *rows = NULL;
    size_t count = 0;
    int result;

    for (uint32_t i = 0; names != NULL && i < info->field_count; i++) {
        const struct qres_meaning *meaning =
            file_meanings_of(&file->printer.meanings, i);

        if (meaning != NULL && meaning->is_declared &&
            meaning->kind != QRES_MEANING_TEXT) {
            names[count++] = info->fields[i].name;
        }
    }
    result = count != 0 ? qres_file_read(file, &selection, &rows, NULL)
                        : QRES_E_FOUND;
    while (result == QRES_OK && (batch == NULL || batch->row_count != 0)) {
        result = qres_rows_next(rows, &batch, NULL);
    }
    qres_rows_close(rows);
    free((void *)names);
}

void files_types_check(const char *path, const struct qres_options *options) {
    const struct qres_options own = {.notice = options->notice,
                                     .context = options->context,
                                     .prior = options->prior,
                                     .only_qres = 1};
    struct qres_file *file = NULL;

    if (own.notice != NULL && qres_open(&file, path, &own, NULL) == QRES_OK) {
        file->omits_rows = true;
        read_declared_columns(file);
    }
    qres_file_close(file);
}
