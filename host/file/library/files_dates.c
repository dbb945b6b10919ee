/*
 * files_dates.c: the dialect of an open file, and notices about its dates.
 *
 * Module: file/library. Rules: spec/inference.md.
 */
#include "file_library_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "directories.h"
#include "native_only.h"
#include "open_file.h"

/* NULL if the name is absolute already. */
static char *make_absolute(const char *name) {
    char *current =
        platform_root_size(name) == 0 ? platform_current_directory() : NULL;
    char *path = current != NULL ? path_join(current, name) : NULL;

    free(current);
    return path;
}

void files_use_directory(struct qres_file *file, struct dialect_memo *memo) {
    /* The working directory may change; a dataset reads its files at once. */
    file->absolute_path = memo == NULL ? make_absolute(file->name) : NULL;
    file->scope = (struct dialect_scope){
        .path = file->absolute_path != NULL ? file->absolute_path : file->name,
        .hints = {.header = file->hints.header,
                  .skip = file->hints.skip,
                  .encoding = file->hints.encoding},
        .memo = memo};
}

uint8_t files_ask_dialect(void *context, enum dialect_question question,
                          uint32_t header) {
    struct qres_file *file = context;
    struct dialect_scope scope = file->scope;
    uint8_t answer = 0;

    if (NATIVE_ONLY(scope.path != NULL)) {
        char *absolute = make_absolute(scope.path);

        scope.path = absolute != NULL ? absolute : scope.path;
        answer = dialect_survey(&scope, question, header);
        free(absolute);
    }
    if (answer != 0) {
        return answer;
    }
    return question == DIALECT_DATE_ORDER ? file->assumed.date_order
                                          : file->assumed.mark;
}

/* Decimal points are the usual reading, unless commas compete with them. */
static uint8_t find_mark_to_keep(const struct file_meanings *meanings) {
    const struct qres_marks *marks = &meanings->known.marks;
    bool is_needed = marks->commas;

    for (uint32_t i = 0; i < meanings->count; i++) {
        const uint64_t *count = meanings->known.counts[i].count;

        if (file_meanings_is_open(meanings, i)) {
            return 0;
        }
        is_needed |= count[COUNT_COMMA_3] + count[COUNT_GROUPED] != 0 ||
                     (marks->separator == ';' && count[COUNT_POINT_3] != 0);
    }
    return is_needed ? qres_marks_shown(marks) : 0;
}

static bool has_short_dates(const struct printer *printer) {
    for (uint32_t i = 0; i < printer->column_count; i++) {
        if (qres_date_order(printer->time_formats[i]) != QRES_ORDER_NONE) {
            return true;
        }
    }
    return false;
}

struct table_dialect files_dialect(const struct qres_file *file) {
    struct table_dialect dialect = {0};
    struct table_groups groups;
    struct date_spans spans;

    if (table_groups_open(&groups, &file->qres, &file->prior.prior,
                          &(struct fault){0}) == QRES_OK) {
        uint8_t mark = find_mark_to_keep(&file->printer.meanings);

        dialect = table_dialect_at(&groups.in, groups.index.dialect_offset);
        dialect.mark = mark != 0 ? mark : dialect.mark;
        if (has_short_dates(&file->printer)) {
            dialect.date_order = time_columns_witness(&groups, &spans);
        }
    }
    table_groups_close(&groups);
    return dialect;
}

static void notify_open_dates(const struct qres_file *file,
                              const struct printer *printer) {
    const struct time_key *keys = file->printer.ambiguous;
    char name[COLUMN_NAME_SIZE];
    char text[TIME_WARNING_SIZE];

    if (keys[1].count == 0 ||
        printer->positions[keys->columns[0]] == UINT32_MAX) {
        return;
    }
    time_key_name(keys, &printer->reader.schema, name, sizeof name);
    time_warning_ambiguous(name, keys[0].format, keys[1].format, "time_format",
                           text);
    files_notice(file, text);
}

static void notify_open_mark(const struct qres_file *file,
                             const struct printer *printer) {
    const struct file_meanings *meanings = &file->printer.meanings;
    char text[TIME_WARNING_SIZE];

    for (uint32_t i = 0; i < meanings->count; i++) {
        const struct qres_meaning *meaning = &meanings->known.of[i];

        if (meaning->kind == QRES_MEANING_TEXT && !meaning->is_declared &&
            printer->positions[i] != UINT32_MAX &&
            meanings->known.counts[i].count[COUNT_COMMA] == 0 &&
            file_meanings_is_open(meanings, i)) {
            (void)snprintf(text, sizeof text,
                           "column \"%.60s\" is text, because its decimal mark "
                           "is ambiguous; choose real for decimals or integer "
                           "for thousands with --column-types",
                           file->fields[i].name);
            files_notice_options(file, text);
            return;
        }
    }
}

void files_dates_notify(const struct qres_file *file,
                        const struct printer *printer) {
    notify_open_dates(file, printer);
    notify_open_mark(file, printer);
}
