/*
 * files_row_time.c: the timestamp columns of an open file, text or typed.
 *
 * Module: file/library. Spec: spec/inference.md 7.3.
 */
#include "files_row_time.h"

#include <stdio.h>
#include <string.h>

#include "file_library_private.h"
#include "files_rows.h"
#include "open_file.h"
#include "row_time_choice.h"

/* As opposed to columns that a writer inferred and stored. */
static bool is_chosen_by_user(const struct qres_file *file) {
    const struct printer *printer = &file->printer;
    struct group_index index = {0};
    bool is_chosen;

    if (printer->source.kind == SOURCE_TYPED) {
        return printer->typed_times.is_given;
    }
    if (!printer->times.is_given || file->time.columns != NULL) {
        return printer->times.is_given;
    }
    is_chosen = group_index_read(&index, &file->qres, GROUP_INDEX_NO_COLUMN,
                                 &(struct fault){0}) == QRES_OK &&
                !time_note_is_inferred(&file->qres, index.note_offset);
    group_index_free(&index);
    return is_chosen;
}

bool files_has_chosen_format(const struct qres_file *file) {
    struct group_index index = {0};
    struct fault ignored = {0};
    struct time_key key = {0};

    if (file->time.format == NULL && file->time.columns == NULL &&
        is_chosen_by_user(file) &&
        group_index_read(&index, &file->qres, GROUP_INDEX_NO_COLUMN,
                         &ignored) == QRES_OK) {
        (void)time_note_read(&key, &file->qres, index.note_offset, &ignored);
    }
    group_index_free(&index);
    return file->time.format != NULL || key.format[0] != '\0';
}

int files_current_time(const struct qres_file *file, struct time_columns *times,
                       struct fault *fault) {
    const struct printer *printer = &file->printer;

    memset(times, 0, sizeof *times);
    RETURN_IF_ERROR(files_know(file, fault));
    *times = printer->times;
    if (printer->source.kind == SOURCE_TYPED &&
        !printer->typed_times.is_timestamp && file->info.row_count != 0) {
        RETURN_IF_ERROR(
            typed_infer_times(file, &printer->typed_times.key, times, fault));
    }
    times->is_given = is_chosen_by_user(file);
    return QRES_OK;
}

/* ---- doubts ------------------------------------------------------------- */

static int choose_again_for_text(const struct qres_file *file,
                                 struct time_columns *times,
                                 struct fault *fault) {
    struct table_groups groups;
    int result =
        table_groups_open(&groups, &file->qres, &file->prior.prior, fault);

    if (result == QRES_OK) {
        result = time_columns_guess_new(times, &groups, fault);
    }
    table_groups_close(&groups);
    return result;
}

static int choose_again_for_typed(const struct qres_file *file,
                                  struct time_columns *times,
                                  struct fault *fault) {
    /* A file that grew by appends may begin with very small row groups. */
    const uint64_t count = QRES_TABLE_CELLS_MAX / (file->info.field_count + 32);
    const struct qres_selection first = {.end_row = count, .batch_rows = count};
    struct qres_rows *rows = NULL;
    int result = files_rows_open(file, &first, false, &rows, fault);

    if (result == QRES_OK && (result = files_rows_next(rows)) != QRES_OK) {
        *fault = rows->fault;
    }
    if (result == QRES_OK) {
        const struct batch_schema schema = {.fields = rows->fields,
                                            .types = rows->types,
                                            .count = rows->columns.count,
                                            .note = file->info.note};
        const struct typed_slice slice = {rows->batch.cells, 0,
                                          (uint32_t)rows->batch.row_count};

        result = row_time_choose(&schema, &slice, times);
    }
    qres_rows_close(rows);
    return fault_code(fault, result);
}

int files_row_time(const struct qres_file *file, struct time_columns *times,
                   struct fault *fault) {
    struct time_columns again = {0};

    RETURN_IF_ERROR(files_current_time(file, times, fault));
    if (times->is_given || times->key.count == 0 || file->info.row_count == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(file->printer.source.kind == SOURCE_TYPED
                        ? choose_again_for_typed(file, &again, fault)
                        : choose_again_for_text(file, &again, fault));
    if (again.key.count != 0) {
        bool is_completed = qres_moment_is_extended(times->key.format) &&
                            time_key_has(&times->key, again.key.columns[0]);

        times->rival =
            is_completed || time_key_same_columns(&again.key, &times->key)
                ? again.rival
                : again.key;
    }
    return QRES_OK;
}

/* ---- copies and appends ------------------------------------------------- */

bool files_time_for_copy(const struct qres_file *file,
                         const struct qres_field *fields, uint32_t count,
                         char out[TIME_NOTE_SIZE]) {
    const struct printer *printer = &file->printer;
    struct time_key key;
    bool is_given;

    out[0] = '\0';
    if (qres_file_info(file)->field_count == 0) {
        return false;
    }
    key = printer->source.kind == SOURCE_TYPED ? printer->typed_times.key
                                               : printer->times.key;
    is_given = is_chosen_by_user(file);
    if (!is_given && (key.count == 0 ||
                      qres_moment_parts(key.format) == QRES_MOMENT_CLOCK)) {
        return false;
    }
    if (!is_given || printer->times.other.count != 0) {
        row_time_drop_format(&key);
    }
    for (uint32_t i = 0; i < key.count; i++) {
        key.columns[i] = scan_find_field(
            fields, count, file->fields[key.columns[i]].name, key.columns[i]);
        if (key.columns[i] == count) {
            return false;
        }
    }
    out[time_note_pack(&key, !is_given, (uint8_t *)out)] = '\0';
    return is_given;
}

bool files_has_mixed_offsets(const struct qres_file *file) {
    const struct time_key *key = &file->printer.times.key;
    struct time_span span = {0};
    struct table_groups groups;
    struct fault ignored = {0}; /* reading the rows reports it */

    if (qres_file_info(file)->field_count == 0 ||
        file->printer.source.kind != SOURCE_CSV || key->count == 0) {
        return false;
    }
    if (table_groups_open(&groups, &file->qres, &file->prior.prior, &ignored) ==
        QRES_OK) {
        (void)time_span_find(&span, key, &groups, &ignored);
    }
    table_groups_close(&groups);
    return span.has_mixed_offsets;
}

void files_notify_lost_offsets(const struct qres_file *file,
                               const struct batch_schema *target) {
    const struct time_key *key = &file->printer.times.key;
    const struct qres_field *field;
    struct batch_type type;
    char text[TIME_WARNING_SIZE];
    uint32_t place;

    if (file->options.notice == NULL || key->count == 0 ||
        file->printer.source.kind != SOURCE_CSV) {
        return;
    }
    field = &file->fields[key->columns[0]];
    place = scan_find_field(target->fields, target->count, field->name, 0);
    if (field->zone == NULL || place == target->count) {
        return;
    }
    type = batch_schema_type(target, place);
    if (batch_is_time(type.kind) &&
        ((type.offset_s != 0 &&
          strcmp(field->zone, target->fields[place].zone) != 0) ||
         files_has_mixed_offsets(file))) {
        (void)snprintf(text, sizeof text,
                       "column \"%.60s\" has several UTC offsets, but its copy "
                       "has one zone, so a time range without an offset may "
                       "select other rows; add offsets to ranges",
                       field->name);
        files_notice(file, text);
    }
}

void files_check_appended_offsets(const char *path, const char *input,
                                  const struct qres_options *options) {
    const struct qres_options silent = {.prior = options->prior};
    struct fault fault = {0}; /* the rows are stored in any case */
    struct qres_file *target = files_open(path, &silent, &fault);
    struct qres_file *file = NULL;

    if (fault.result == QRES_OK && files_know(target, &fault) == QRES_OK &&
        target->printer.typed_times.is_timestamp &&
        batch_schema_type(&target->printer.typed.schema,
                          target->printer.typed_times.key.columns[0])
            .has_zone) {
        file = files_open(input, &silent, &fault);
        if (fault.result == QRES_OK && files_know(file, &fault) == QRES_OK) {
            file->options.notice = options->notice;
            file->options.context = options->context;
            files_notify_lost_offsets(file, &target->printer.typed.schema);
        }
    }
    qres_file_close(file);
    qres_file_close(target);
}

bool files_describe_time(const char *path, const char *prior,
                         char out[FILES_TIME_TEXT_SIZE]) {
    const struct qres_options options = {.prior = prior, .only_qres = 1};
    char name[FILES_TIME_TEXT_SIZE / 2];
    struct time_columns times = {0};
    struct fault fault = {0};
    struct qres_file *file = files_open(path, &options, &fault);
    bool has_rows =
        fault.result == QRES_OK && qres_file_info(file)->row_count != 0;

    (void)snprintf(out, FILES_TIME_TEXT_SIZE, "no column");
    if (has_rows && files_current_time(file, &times, &fault) == QRES_OK &&
        times.key.count != 0) {
        time_key_name(&times.key, &file->printer.reader.schema, name,
                      sizeof name);
        (void)snprintf(out, FILES_TIME_TEXT_SIZE, "\"%s\" (%.100s)", name,
                       times.key.format);
    }
    qres_file_close(file);
    return has_rows;
}

bool files_has_other_time(const char *path, const char *time) {
    const struct qres_options options = {.only_qres = 1};
    const struct time_choice choice = {.columns = time};
    struct time_key named = {0};
    struct files_locale locale;
    struct time_columns times;
    struct fault fault = {0};
    struct qres_file *file;
    bool is_other = false;

    files_enter(&locale);
    file = files_open(path, &options, &fault);
    if (fault.result == QRES_OK &&
        files_current_time(file, &times, &fault) == QRES_OK &&
        (file->info.row_count != 0 || times.key.count != 0)) {
        is_other = time_key_parse(&named, &choice, &file->printer.reader.schema,
                                  (uint32_t)file->info.field_count,
                                  &fault) != QRES_OK ||
                   !time_key_same_columns(&named, &times.key);
    }
    files_leave(&locale);
    qres_file_close(file);
    return is_other;
}
