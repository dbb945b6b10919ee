/*
 * files_fields.c: the columns of a file as fields, and a choice of them.
 *
 * Module: file/library; door: qres-files.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "describe.h"
#include "fields_note.h"
#include "file_library_private.h"
#include "files_row_time.h"
#include "native_only.h"
#include "open_file.h"

uint64_t files_kind(const struct qres_field *field, uint64_t as) {
    return as == QRES_AS_F64    ? QRES_F64
           : as == QRES_AS_TEXT ? QRES_TEXT
                                : field->kind;
}

/* The file owns the copy. */
static int keep(struct qres_file *file, const char *text, const char **copy) {
    RETURN_IF_ERROR(string_array_add(&file->texts, text));
    *copy = file->texts.items[file->texts.count - 1];
    return QRES_OK;
}

/* ---- kinds -------------------------------------------------------------- */

/* Whether the cells look like timestamps, but no format has been found. */
static bool lacks_format(const struct printer *printer, uint32_t index) {
    return printer->time_formats[index][0] == '\0' &&
           time_columns_need_format(file_meanings_of(&printer->meanings, index),
                                    &printer->table.group.column[index].shape);
}

static uint64_t kind_of(const struct printer *printer, uint32_t index) {
    const struct qres_meaning *meaning =
        file_meanings_of(&printer->meanings, index);

    if (meaning == NULL) {
        return batch_kind_of_page(
            (enum qres_type)printer->reader.schema.columns[index].type);
    }
    if (NATIVE_ONLY(meaning->is_declared &&
                    meaning->kind == QRES_MEANING_TIME)) {
        return QRES_TIME;
    }
    /* The column's meaning decides for a JSON string, unless it was named. */
    if (printer->time_formats[index][0] != '\0' &&
        !NATIVE_ONLY(meaning->is_declared) &&
        (!file_meanings_has_digit_strings(&printer->meanings, index) ||
         (printer->times.is_given && printer->times.key.columns[0] == index))) {
        return QRES_TIME;
    }
    switch ((enum qres_meaning_kind)meaning->kind) {
    case QRES_MEANING_TIME:
        /* For example, the zone is unknown. */
        return lacks_format(printer, index) ? QRES_TEXT : QRES_TIME;
    case QRES_MEANING_INTEGER:
        return QRES_I64;
    case QRES_MEANING_REAL:
    case QRES_MEANING_EMPTY:
        return QRES_F64;
    case QRES_MEANING_TEXT:
        break;
    }
    return QRES_TEXT;
}

/*
 * Who wrote the column may have said more than its texts: they look like
 * numbers, like whole ones, or like seconds since 1970, or there are none.
 */
static uint64_t kind_as_noted(const struct printer *printer, uint32_t index,
                              uint64_t kind, char letter) {
    const struct qres_meaning *meaning =
        file_meanings_of(&printer->meanings, index);
    bool is_number = kind == QRES_I64 || kind == QRES_TIME || meaning == NULL ||
                     meaning->kind == QRES_MEANING_EMPTY;

    if (NATIVE_ONLY(meaning != NULL && meaning->is_declared)) {
        return kind;
    }
    if (letter == FIELDS_NOTE_TEXT) {
        return QRES_TEXT;
    }
    if (is_number && letter != FIELDS_NOTE_TIME) {
        return letter == FIELDS_NOTE_REAL      ? QRES_F64
               : letter == FIELDS_NOTE_INTEGER ? QRES_I64
                                               : kind;
    }
    /* A float would round integers beyond 2^63. */
    return kind == QRES_F64 && letter == FIELDS_NOTE_INTEGER ? QRES_TEXT : kind;
}

/*
 * The format of timestamps is inferred from the first row group, in which a
 * column may be null throughout. A program wrote ISO 8601.
 */
static void declare_time(struct printer *printer, uint32_t index) {
    static const char iso[] = "%Y-%m-%dT%H:%M:%S";
    const struct qres_meaning *meaning =
        file_meanings_of(&printer->meanings, index);

    if (meaning == NULL || printer->time_formats[index][0] != '\0' ||
        (meaning->kind != QRES_MEANING_TIME &&
         meaning->kind != QRES_MEANING_EMPTY)) {
        return;
    }
    memcpy(printer->time_formats[index], iso, sizeof iso);
}

/*
 * Rows are selected by a column that was written as timestamps if inference
 * found none, or preferred numbers or strings to timestamps in the first
 * column, where a frame has its index.
 */
static void choose_time_key(struct printer *printer, const char *letters) {
    struct time_columns *times = &printer->times;
    const char *first = strchr(letters, FIELDS_NOTE_TIME);
    uint32_t index = first != NULL ? (uint32_t)(first - letters) : 0;

    if (first == NULL || times->is_given ||
        printer->time_formats[index][0] == '\0' ||
        (times->key.count != 0 &&
         (index != 0 || letters[times->key.columns[0]] == FIELDS_NOTE_TIME))) {
        return;
    }
    times->key = (struct time_key){{index}, 1, ""};
    memcpy(times->key.format, printer->time_formats[index],
           sizeof times->key.format);
    memset(&times->other, 0, sizeof times->other);
}

/* `letters` are those of the note, one for each column; NULL: no note. */
static void find_kinds(struct qres_file *file, const char *letters) {
    struct printer *printer = &file->printer;

    for (uint32_t i = 0; letters != NULL && i < printer->column_count; i++) {
        if (NATIVE_ONLY(i < printer->meanings.count)) {
            struct qres_meaning *meaning = &printer->meanings.known.of[i];

            if (meaning->is_declared) {
                continue;
            }
            if (meaning->is_vacant) {
                meaning->kind = QRES_MEANING_EMPTY;
            }
            if (letters[i] == FIELDS_NOTE_TEXT) {
                file_meanings_confirm_text(&printer->meanings, i);
            }
        }
        if (letters[i] == FIELDS_NOTE_TIME) {
            declare_time(printer, i);
        } else if (letters[i] == FIELDS_NOTE_REAL ||
                   letters[i] == FIELDS_NOTE_INTEGER) {
            file_meanings_declare(&printer->meanings, i,
                                  letters[i] == FIELDS_NOTE_REAL);
        }
    }
    if (letters != NULL) {
        choose_time_key(printer, letters);
    }
    time_numbers_settle(&printer->times, &printer->reader.schema,
                        &printer->table.dialect, &printer->meanings,
                        printer->time_formats);
    for (uint32_t i = 0; i < printer->column_count; i++) {
        uint64_t kind = kind_of(printer, i);

        file->fields[i].kind = letters != NULL
                                   ? kind_as_noted(printer, i, kind, letters[i])
                                   : kind;
    }
}

/* ---- times -------------------------------------------------------------- */

/* The zone is "+02:00", or "UTC"; see time_span_zone for `minutes`. */
static int keep_time_type(struct qres_file *file, uint32_t index, bool is_far,
                          int32_t minutes) {
    char zone[16] = "UTC";

    file->fields[index].kind = is_far ? QRES_TIME_US : QRES_TIME;
    if (minutes == TIME_SPAN_NO_ZONE) {
        return QRES_OK;
    }
    if (minutes != 0) {
        (void)qres_moment_write_zone(60 * minutes, zone);
    }
    return keep(file, zone, &file->fields[index].zone);
}

static bool lacks_formats(const struct printer *printer) {
    for (uint32_t i = 0; i < printer->column_count; i++) {
        if (lacks_format(printer, i)) {
            return true;
        }
    }
    return false;
}

static int keep_ambiguous_text(struct printer *printer, uint32_t index,
                               const struct time_columns *own,
                               struct fault *fault) {
    struct qres_meaning *meaning = &printer->meanings.known.of[index];

    if (NATIVE_ONLY(meaning->is_declared &&
                    printer->job->column_types != NULL)) {
        return time_columns_require(own, fault);
    }
    *meaning =
        (struct qres_meaning){.kind = QRES_MEANING_TEXT, .is_declared = true};
    if (printer->ambiguous[0].count == 0) {
        printer->ambiguous[0] = own->key;
        printer->ambiguous[1] = own->other;
    }
    return QRES_OK;
}

static int find_lacking_formats(struct printer *printer,
                                struct table_groups *groups,
                                struct fault *fault) {
    for (uint32_t i = 0; i < printer->column_count; i++) {
        struct time_columns own;

        if (lacks_format(printer, i)) {
            RETURN_IF_ERROR(
                selection_find_format(printer, groups, i, true, &own, fault));
            RETURN_IF_ERROR(time_columns_are_ambiguous(&own)
                                ? keep_ambiguous_text(printer, i, &own, fault)
                                : QRES_OK);
        }
    }
    return QRES_OK;
}

/* Whether inference has read every row, and met no zone and no far year. */
static bool has_only_plain_times(const struct printer *printer,
                                 const struct time_key *key) {
    const struct time_trial *trial =
        date_evidence_find(&printer->times.evidence, key);

    return trial != NULL && printer->index.places.count == 1 &&
           trial->known == printer->index.places.items[0].group.row_count &&
           !trial->has_zone && trial->low != -QRES_MOMENT_FAR &&
           trial->high != QRES_MOMENT_FAR;
}

/* Which times are too far for nanoseconds, and in which zone they are. */
static int look_at_times(struct qres_file *file, struct table_groups *groups,
                         struct fault *fault) {
    const struct printer *printer = &file->printer;
    int result = QRES_OK;

    for (uint32_t i = 0; i < printer->column_count && result == QRES_OK; i++) {
        struct time_key key = {{i}, 1, ""};
        struct time_span span;

        memcpy(key.format, printer->time_formats[i], sizeof key.format);
        if (NATIVE_ONLY(selection_is_combined(printer, i))) {
            key = printer->times.key;
        }
        if (file->fields[i].kind != QRES_TIME || key.format[0] == '\0' ||
            NATIVE_ONLY(!files_types_lacks_date(file, i) &&
                        has_only_plain_times(printer, &key))) {
            continue;
        }
        result = time_span_find(&span, &key, groups, fault);
        if (result == QRES_OK && NATIVE_ONLY(files_types_lacks_date(file, i))) {
            files_types_find_clock(file, i, &span);
        } else if (result == QRES_OK &&
                   files_types_lose_times(file, i, &span)) {
            file->fields[i].kind = QRES_TEXT;
        } else if (result == QRES_OK) {
            result = keep_time_type(file, i, span.far != 0 && key.count == 1,
                                    time_span_zone(&span));
        }
    }
    return result;
}

/* ---- all of them -------------------------------------------------------- */

static int keep_texts(struct qres_file *file, uint32_t index) {
    struct printer *printer = &file->printer;
    const struct qres_column *column = &printer->reader.schema.columns[index];
    bool is_table = printer->source.kind == SOURCE_CSV;
    char spelled[DESCRIBE_SIZE];
    const char *unit;
    int result;

    (void)file_meanings_say(&printer->meanings, column, index, &unit);
    if (unit[0] == '\0') {
        unit = files_preamble_unit(&file->preamble, index);
    }
    describe_spelling(column, is_table, spelled);
    table_encoding_string(&printer->encoding, spelled, sizeof spelled);
    result = keep(file, spelled, &file->fields[index].spelled);
    if (result == QRES_OK && unit[0] != '\0') {
        result = keep(file, unit, &file->fields[index].unit);
    }
    if (result == QRES_OK && is_table &&
        (file->fields[index].kind != QRES_TEXT ||
         printer->meanings.known.has_null_words) &&
        printer->table.group.column[index].shape.absent) {
        const struct qres_affix *missing =
            &printer->table.group.column[index].shape.missing;

        (void)snprintf(spelled, sizeof spelled, "%.*s", (int)missing->size,
                       (const char *)missing->text);
        table_encoding_string(&printer->encoding, spelled, sizeof spelled);
        result = keep(file, spelled, &file->fields[index].missing);
    }
    return result;
}

/*
 * The printer's index lists only the row groups. The note is found by a full
 * index, which also walks the chunks between and after them.
 */
static int look_at_table(struct qres_file *file, struct fault *fault) {
    struct fields_note note = {0};
    struct table_groups groups;
    bool is_noted;
    int result =
        table_groups_open(&groups, &file->qres, &file->prior.prior, fault);

    if (result == QRES_OK) {
        result = fields_note_read(&note, &file->qres,
                                  groups.index.fields_offset, fault);
    }
    /* Rows that came later may have brought columns. */
    is_noted =
        note.text != NULL && strlen(note.kinds) == file->printer.column_count;
    if (result == QRES_OK && !is_noted) {
        result = find_lacking_formats(&file->printer, &groups, fault);
    }
    if (result == QRES_OK) {
        find_kinds(file, is_noted ? note.kinds : NULL);
        result = field_names_unique(&file->printer, is_noted, file->fields);
    }
    if (result == QRES_OK && note.text != NULL && note.own[0] != '\0') {
        result = keep(file, note.own, &file->info.note);
    }
    if (result == QRES_OK) {
        result = look_at_times(file, &groups, fault);
    }
    free(note.text);
    table_groups_close(&groups);
    return result;
}

/* A file with a schema record has no fields note. */
static int look_at_record(struct qres_file *file) {
    const struct schema_record *record = &file->printer.record;
    int result;

    find_kinds(file, NULL);
    result = field_names_unique(&file->printer, false, file->fields);
    for (uint32_t i = 0; i < record->column_count && result == QRES_OK; i++) {
        const struct recorded_column *column = &record->columns[i];

        if (column->time_format[0] != '\0' &&
            NATIVE_ONLY(files_types_lacks_date(file, i))) {
            files_types_find_clock(file, i, &column->span);
        } else if (file->fields[i].kind == QRES_TIME &&
                   column->time_format[0] != '\0') {
            result = keep_time_type(file, i, column->is_far, column->zone);
        }
    }
    return result;
}

/* Whether a type depends on a time span that the schema record lacks. */
static bool lacks_spans(const struct printer *printer) {
    for (uint32_t i = 0; i < printer->column_count; i++) {
        if (selection_is_combined(printer, i) ||
            printer->record.columns[i].span.invalid != 0 ||
            (!printer->record.has_counts &&
             qres_moment_parts(printer->time_formats[i]) ==
                 QRES_MOMENT_CLOCK)) {
            return true;
        }
    }
    return false;
}

/* Of a text table or an array. */
static int infer_fields(struct qres_file *file, struct fault *fault) {
    struct printer *printer = &file->printer;
    uint32_t count = printer->column_count;
    int result = files_preamble_read(&file->preamble, &file->qres,
                                     &printer->source, &printer->encoding);

    if (result == QRES_OK && selection_has_recorded_times(printer) &&
        !lacks_formats(printer) && !NATIVE_ONLY(lacks_spans(printer))) {
        result = look_at_record(file);
    } else if (result == QRES_OK && printer->source.kind == SOURCE_CSV) {
        result = look_at_table(file, fault);
    } else if (result == QRES_OK) {
        find_kinds(file, NULL);
        result = field_names_unique(&file->printer, false, file->fields);
    }
    for (uint32_t i = 0; i < count && result == QRES_OK; i++) {
        if (NATIVE_ONLY(printer->source.kind == SOURCE_CSV &&
                        files_types_lacks_date(file, i))) {
            files_types_find_clock(file, i, NULL); /* 36:30:00 has no format */
        }
        result = keep_texts(file, i);
    }
    return result;
}

int files_fields(struct qres_file *file, struct fault *fault) {
    const struct batch_schema *schema = &file->printer.typed.schema;
    const struct group_index *groups = &file->printer.index;
    uint32_t count = file->printer.column_count;
    int result = QRES_OK;

    file->fields = calloc((size_t)count + 1, sizeof *file->fields);
    file->types = calloc((size_t)count + 1, sizeof *file->types);
    if (file->fields == NULL || file->types == NULL) {
        result = QRES_E_MEMORY;
    } else if (file->printer.source.kind != SOURCE_TYPED) {
        result = infer_fields(file, fault);
    } else {
        for (uint32_t i = 0; i < count; i++) {
            file->fields[i] = schema->fields[i];
            file->fields[i].spelled = "";
            file->types[i] = schema->types[i];
        }
        file->info.note = schema->note;
    }
    file->info.fields = file->fields;
    /* Without the column that records the key order of JSON objects. */
    file->info.field_count = file->printer.chosen_count;
    file->info.row_count =
        groups->places.count != 0
            ? groups->places.items[groups->places.count - 1].first_row +
                  groups->places.items[groups->places.count - 1].group.row_count
            : 0;
    return result == QRES_OK
               ? result
               : fault_set(fault, result,
                           "cannot determine the column types: %s",
                           qres_result_text(result));
}

/* ---- a choice ----------------------------------------------------------- */

static int find_field(const struct qres_file *file, const char *name,
                      uint32_t *index, struct fault *fault) {
    for (uint32_t i = 0; i < file->info.field_count; i++) {
        if (strcmp(file->fields[i].name, name) == 0) {
            *index = i;
            return QRES_OK;
        }
    }
    /* The schema has names without a leading '#' and surrounding spaces. */
    for (uint32_t i = 0; i < file->info.field_count; i++) {
        char trimmed[COLUMN_NAME_SIZE];

        if (strcmp(column_name(&file->printer.reader.schema, i, trimmed),
                   name) == 0) {
            *index = i;
            return QRES_OK;
        }
    }
    return fault_set(fault, QRES_E_FOUND, "unknown column \"%.80s\"", name);
}

const char *const files_no_names[] = {NULL};

static int choose(const struct qres_file *file, const char *const *names,
                  struct print_job *job, struct fault *fault) {
    uint32_t *chosen;
    size_t count = 0;
    int result = files_know(file, fault);

    if (result != QRES_OK) {
        return result;
    }
    while (names[count] != NULL) {
        count++;
    }
    if ((count == 0 && names != files_no_names) ||
        count > file->info.field_count) {
        return fault_set(fault, QRES_E_ARG,
                         count == 0 ? "names: no columns are selected"
                                    : "names: more names than columns; remove "
                                      "duplicate or unknown names");
    }
    chosen = calloc(count + 1, sizeof *chosen);
    if (chosen == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        result = find_field(file, names[i], &chosen[i], fault);
    }
    job->chosen = chosen;
    job->chosen_count = (uint32_t)count;
    return result;
}

static int check(const struct qres_selection *selection, struct fault *fault) {
    for (size_t i = 0; i < sizeof selection->later / sizeof selection->later[0];
         i++) {
        if (selection->later[i] != 0) {
            return fault_set(fault, QRES_E_ARG,
                             "selection: the reserved field 'later' must be 0");
        }
    }
    if (selection->as > QRES_AS_TEXT) {
        return fault_set(fault, QRES_E_ARG,
                         "selection: invalid 'as' value %llu",
                         (unsigned long long)selection->as);
    }
    if (selection->end_row != 0 && selection->end_row < selection->first_row) {
        return fault_set(fault, QRES_E_ARG,
                         "selection: end_row %llu is less than first_row %llu",
                         (unsigned long long)selection->end_row,
                         (unsigned long long)selection->first_row);
    }
    if ((selection->names != NULL && selection->columns != NULL) ||
        (selection->rows != NULL &&
         (selection->first_row != 0 || selection->end_row != 0))) {
        return fault_set(fault, QRES_E_ARG,
                         "selection: columns cannot be combined with names, "
                         "nor rows with first_row and end_row");
    }
    return QRES_OK;
}

/* What was found out about the columns, if it was. */
static const struct printer *known(const struct qres_file *file) {
    struct qres_file *self = file->self;
    bool is_known;

    platform_mutex_lock(&self->lock);
    is_known = self->is_known && self->fault.result == QRES_OK;
    platform_mutex_unlock(&self->lock);
    return is_known ? &self->printer : NULL;
}

/* A file that cannot be described fails when its rows are read. */
static int place_range(const struct qres_file *file, struct print_job *job,
                       struct fault *fault) {
    char zone[FILES_ZONE_SIZE];

    if (!file->qres.can_seek ||
        files_know(file, &(struct fault){0}) != QRES_OK) {
        return QRES_OK;
    }
    job->check_range = files_check_query;
    if (!files_find_zone(file, zone)) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(files_place_bound(zone, &job->from, job->bounds[0], fault));
    return files_place_bound(zone, &job->to, job->bounds[1], fault);
}

int files_select(const struct qres_file *file,
                 const struct qres_selection *selection, struct print_job *job,
                 struct fault *fault) {
    static const struct qres_selection all;
    int result;

    selection = selection != NULL ? selection : &all;
    memset(job, 0, sizeof *job);
    result = NATIVE_ONLY(selection != &all) ? check(selection, fault) : QRES_OK;
    if (result == QRES_OK && selection->names != NULL) {
        result = choose(file, selection->names, job, fault);
    }
    if (result == QRES_OK &&
        NATIVE_ONLY(selection->names != NULL || selection->columns != NULL)) {
        result = files_directory(file, &job->directory, fault);
    }
    job->from = selection->start;
    job->to = selection->stop;
    if (result == QRES_OK &&
        NATIVE_ONLY(job->from != NULL || job->to != NULL)) {
        result = place_range(file, job, fault);
    }
    job->known = known(file);
    job->time = file->time;
    job->column_types = file->hints.column_types;
    job->infer_times = typed_infer_times;
    job->file = file;
    job->prior = &file->prior.prior;
    job->columns = selection->columns;
    job->rows = selection->rows;
    job->first_row = selection->first_row;
    job->end_row = selection->end_row;
    if (selection->counts != NULL) {
        memset(selection->counts, 0, sizeof *selection->counts);
    }
    return result;
}
