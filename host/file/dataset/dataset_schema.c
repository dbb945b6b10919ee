/*
 * dataset_schema.c: finds a common type for each column of many files.
 *
 * Module: file/dataset. The rules are in spec/inference.md.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "file_dataset_private.h"
#include "files_rows.h"
#include "number_text.h"

#define LARGER(a, b) ((a) > (b) ? (a) : (b))

/* A column of the dataset, while a file is added. */
struct merged_column {
    struct dataset_schema *schema;
    const struct qres_file *file;
    const char *name; /* in the file */
    struct qres_field *field;
    struct qres_logical *type;
    struct column_traits *traits;
};

static const char *keep_schema_string(struct dataset_schema *schema,
                                      const char *text) {
    return batch_schema_keep(&schema->strings, text,
                             text != NULL ? strlen(text) : 0);
}

static bool counts_units(const struct qres_logical *type) {
    return type->type == QRES_LOGICAL_DURATION ||
           type->type == QRES_LOGICAL_CLOCK;
}

static uint64_t find_wider_kind(uint64_t a, uint64_t b) {
    if (a == b) {
        return a;
    }
    if (batch_is_time(a)) {
        return QRES_TIME;
    }
    if (batch_is_real(a) || batch_is_real(b)) {
        return QRES_F64;
    }
    return (a < QRES_U8) == (b < QRES_U8) ? LARGER(a, b) : QRES_I64;
}

static void widen_column_type(uint64_t *own_kind, struct qres_logical *type,
                              uint64_t kind, const struct qres_logical *other) {
    const struct qres_logical own = *type;
    struct qres_logical common = {0};

    if (!scalar_kinds_compare(*own_kind, kind) ||
        (own.type != other->type &&
         (counts_units(&own) || counts_units(other)))) {
        kind = QRES_TEXT;
    } else if (own.type != other->type &&
               (own.type == QRES_LOGICAL_DECIMAL ||
                other->type == QRES_LOGICAL_DECIMAL)) {
        kind = QRES_F64;
    } else {
        kind = find_wider_kind(*own_kind, kind);
        common.type = own.type == other->type ? own.type : QRES_LOGICAL_PLAIN;
        common.scale = LARGER(own.scale, other->scale);
        common.precision =
            own.scale == other->scale && own.precision * other->precision != 0
                ? LARGER(own.precision, other->precision)
                : 0;
        common.time_unit = own.time_unit * other->time_unit != 0
                               ? LARGER(own.time_unit, other->time_unit)
                               : 0;
    }
    if (own.type == QRES_LOGICAL_BINARY || other->type == QRES_LOGICAL_BINARY) {
        common.type = QRES_LOGICAL_BINARY;
    }
    common.has_nan = batch_is_real(kind) && (own.has_nan || other->has_nan);
    *own_kind = kind;
    *type = common;
}

static void raise_need(uint8_t *need, uint64_t least) {
    *need = (uint8_t)LARGER(*need, least);
}

static void add_column_needs(struct column_needs *needs, uint64_t kind,
                             const struct qres_logical *type) {
    if (batch_is_real(kind)) {
        raise_need(&needs->float_bits, type->type == QRES_LOGICAL_FLOAT16 ? 11
                                       : kind == QRES_F32                 ? 24
                                                                          : 53);
    } else if (type->type == QRES_LOGICAL_DECIMAL) {
        raise_need(&needs->scale, type->scale);
        raise_need(&needs->whole_digits, type->precision > type->scale
                                             ? type->precision - type->scale
                                             : 38);
    } else if (kind < QRES_TEXT && type->type != QRES_LOGICAL_BOOLEAN) {
        needs->is_signed |= kind < QRES_U8;
        raise_need(&needs->integer_bits,
                   8 * batch_width(kind) - (kind < QRES_U8));
    } else if (batch_is_time(kind) && type->type != QRES_LOGICAL_DATE) {
        raise_need(&needs->time_unit,
                   type->time_unit != 0 ? type->time_unit : UINT8_MAX);
    }
}

static void narrow_column_type(struct column_needs needs, uint64_t *kind,
                               struct qres_logical *type) {
    unsigned bits = LARGER(needs.integer_bits, needs.float_bits);

    if (batch_is_time(*kind) && needs.time_unit != UINT8_MAX) {
        type->time_unit = LARGER(type->time_unit, needs.time_unit);
    } else if (needs.whole_digits != 0) {
        unsigned digits = needs.whole_digits + needs.scale;
        bool fits = digits < 38 && bits * 3 / 10 < needs.whole_digits;

        /* A larger scale would leave less than 32 bits for integers. */
        if (*kind < QRES_TEXT && type->precision == 0 &&
            needs.float_bits == 0 && needs.scale <= 9) {
            *kind = QRES_I64;
            *type = (struct qres_logical){.type = QRES_LOGICAL_DECIMAL,
                                          .precision = fits ? digits : 0,
                                          .scale = needs.scale};
        }
    } else if (*kind == QRES_F64 && needs.float_bits != 0 && bits <= 24) {
        *kind = QRES_F32;
        type->type = bits <= 11 ? QRES_LOGICAL_FLOAT16 : QRES_LOGICAL_PLAIN;
    } else if (*kind == QRES_I64 && needs.is_signed && bits < 32) {
        *kind = bits < 8 ? QRES_I8 : bits < 16 ? QRES_I16 : QRES_I32;
    }
}

void dataset_common_type(uint64_t *kind, struct qres_logical *type,
                         uint64_t other_kind,
                         const struct qres_logical *other) {
    struct column_needs needs = {0};

    add_column_needs(&needs, *kind, type);
    add_column_needs(&needs, other_kind, other);
    widen_column_type(kind, type, other_kind, other);
    narrow_column_type(needs, kind, type);
}

void dataset_schema_narrow(struct qres_dataset *dataset) {
    struct dataset_schema *schema = &dataset->schema;

    for (uint32_t i = 0; i < schema->names.count; i++) {
        bool is_key = false; /* its values already have the wide type */

        for (size_t k = 0; k < dataset->path_columns.count; k++) {
            is_key |= dataset->path_columns.items[k].field == i;
        }
        if (!is_key) {
            narrow_column_type(schema->traits.items[i].needs,
                               &schema->fields.items[i].kind,
                               &schema->types.items[i]);
        }
    }
}

/* ---- words among numbers ------------------------------------------------ */

/* A schema record may lack the counts, so that the cells must be read. */
static struct qres_meaning_counts
count_column_cells(const struct qres_file *file, uint32_t index) {
    const struct file_meanings *known = &file->printer.meanings;
    struct qres_meaning_counts counts = known->known.counts[index];
    struct input in = file->qres;
    struct file_meanings read;
    struct fault ignored = {0}; /* the column then stays text */

    if (known->known.of[index].mixed && counts.count[COUNT_NUMBER] == 0) {
        if (file_meanings_read(&read, &in, &file->prior.prior, &ignored) ==
                QRES_OK &&
            index < read.count) {
            counts = read.known.counts[index];
        }
        file_meanings_close(&read);
    }
    return counts;
}

/*
 * Whether only words make a column of a text table text. If so, sets `counts`,
 * and `numbers` to the type of the other cells, which may be empty.
 */
static bool has_only_words(const struct qres_file *file, uint32_t index,
                           struct qres_meaning_counts *counts,
                           struct qres_meaning *numbers) {
    const struct file_meanings *all = &file->printer.meanings;
    const struct qres_meaning *meaning = file_meanings_of(all, index);
    struct qres_cell name = qres_cell_of(file->fields[index].name);
    struct qres_meaning_counts rest;

    if (meaning == NULL || meaning->kind != QRES_MEANING_TEXT ||
        meaning->is_declared || file->fields[index].kind != QRES_TEXT ||
        file_meanings_is_open(all, index)) {
        return false;
    }
    rest = *counts = count_column_cells(file, index);
    if ((rest.count[COUNT_WORD] == 0 && !meaning->is_vacant) ||
        rest.count[COUNT_STRING] != 0) {
        return false;
    }
    if (qres_meaning_counts_are_settled(counts) &&
        file->printer.index.places.count > 1) {
        counts->count[COUNT_WORD] = file->info.row_count; /* counting stopped */
    }
    rest.count[COUNT_WORD] = rest.names = 0;
    qres_meaning_counts_decide(&rest, &all->known.marks, numbers);
    qres_meaning_drop_epoch(numbers);
    qres_meaning_heed(numbers, name.text, name.size);
    qres_meaning_keep_values(numbers, &rest, name);
    return numbers->kind != QRES_MEANING_TEXT &&
           numbers->kind != QRES_MEANING_TIME;
}

static void make_numeric(struct qres_field *field,
                         const struct qres_meaning *numbers) {
    field->kind = numbers->kind == QRES_MEANING_INTEGER ? QRES_I64 : QRES_F64;
    field->unit = numbers->unit != 0 ? qres_meaning_unit(numbers) : field->unit;
}

void dataset_schema_apply(const struct dataset_schema *schema,
                          const struct u32_array *columns,
                          struct qres_file *file) {
    for (size_t i = 0; i < columns->count; i++) {
        uint32_t index = columns->items[i] - 1;
        struct qres_meaning_counts counts;
        struct qres_meaning numbers;

        if (index != COLUMN_NONE && schema->fields.items[i].kind != QRES_TEXT &&
            has_only_words(file, index, &counts, &numbers)) {
            make_numeric(&file->fields[index], &numbers);
            if (numbers.kind == QRES_MEANING_EMPTY) {
                numbers.kind = QRES_MEANING_REAL;
            }
            numbers.mixed = true; /* QRES_AS_TEXT returns the words */
            file->printer.meanings.known.of[index] = numbers;
        }
    }
}

/* The cells of all files are judged like those of one joined file. */
void dataset_schema_finish(struct dataset_schema *schema) {
    const struct qres_marks marks = {0};

    for (uint32_t i = 0; i < schema->names.count; i++) {
        const struct column_traits *traits = &schema->traits.items[i];
        struct qres_field *field = &schema->fields.items[i];
        struct qres_meaning pooled;

        qres_meaning_counts_decide(&traits->cells, &marks, &pooled);
        if ((traits->has_markers && !traits->has_type) ||
            (traits->has_words &&
             (pooled.kind == QRES_MEANING_TEXT || field->kind >= QRES_TEXT ||
              schema->types.items[i].type != QRES_LOGICAL_PLAIN))) {
            field->kind = QRES_TEXT;
            field->zone = NULL;
            schema->types.items[i] = (struct qres_logical){0};
        }
        if (field->kind == QRES_TEXT && traits->cell_unit != 0) {
            field->unit = NULL; /* the strings contain it */
        }
    }
}

/* ---- differences between files ------------------------------------------ */

static void __attribute__((format(printf, 3, 4)))
note_conflict(struct merged_column column, struct column_conflict *conflict,
              const char *format, ...) {
    char text[300];
    va_list arguments;

    if (conflict->text == NULL) {
        va_start(arguments, format);
        (void)vsnprintf(text, sizeof text, format, arguments);
        va_end(arguments);
        conflict->path = keep_schema_string(column.schema, column.file->name);
        conflict->name = keep_schema_string(column.schema, column.name);
        conflict->text = !column.schema->strings.lacks_memory
                             ? keep_schema_string(column.schema, text)
                             : NULL;
    }
}

int dataset_add_refusal(struct qres_dataset *dataset, const char *reason) {
    const char *kept = keep_schema_string(&dataset->schema, reason);

    return dataset->schema.strings.lacks_memory
               ? QRES_E_MEMORY
               : ARRAY_PUSH(&dataset->refusals, kept);
}

int dataset_schema_report(struct qres_dataset *dataset) {
    for (uint32_t i = 0; i < dataset->info.field_count; i++) {
        const struct column_traits *traits = &dataset->schema.traits.items[i];
        bool is_text = dataset->info.fields[i].kind == QRES_TEXT;

        RETURN_IF_ERROR(dataset_add_refusal(dataset, traits->refusal));
        if (is_text && traits->type.text != NULL) {
            dataset_warn(dataset, traits->type.path,
                         "column \"%.80s\" %s, so it is read as text; cast it, "
                         "or declare it as real, integer or time with "
                         "column_types",
                         traits->type.name, traits->type.text);
        }
    }
    return QRES_OK;
}

/* The values of the current file and of earlier ones are not comparable. */
static void refuse_column(struct merged_column column, const char *own,
                          const char *earlier) {
    char text[200];

    (void)snprintf(text, sizeof text,
                   "column \"%.30s\" has %.20s in %.40s, but %.20s in earlier "
                   "files; omit the column, or read the files separately",
                   column.name, own, platform_base_name(column.file->name),
                   earlier);
    if (column.traits->refusal == NULL) {
        column.traits->refusal = keep_schema_string(column.schema, text);
    }
}

/* Skips what varies among spellings of a unit, as in [deg C] and °C. */
static const char *skip_unit_marks(const char *unit) {
    for (;;) {
        unit += strspn(unit, " _()[]\xC2\xB0\xBA");
        if (strncasecmp(unit, "deg", 3) != 0) {
            return unit;
        }
        unit += strncasecmp(unit, "degree", 6) == 0 ? 6 + (unit[6] == 's') : 3;
    }
}

static bool are_same_units(const char *a, const char *b) {
    for (;; a++, b++) {
        a = skip_unit_marks(a);
        b = skip_unit_marks(b);
        if (*a != *b || *a == '\0') {
            return *a == *b;
        }
    }
}

/* Cells such as 20 °C and 68 °F must not become comparable numbers. */
static void compare_column_units(struct merged_column column, const char *unit,
                                 const struct qres_meaning *meaning) {
    struct column_traits *traits = column.traits;
    uint8_t own = meaning != NULL && !meaning->is_unit_rare ? meaning->unit : 0;
    const char *known = column.field->unit;
    bool are_named = known != NULL && unit != NULL;
    bool in_cells = meaning != NULL && traits->has_cell_unit &&
                    (own != 0 || traits->cell_unit != 0);
    bool differ = own != 0 && traits->cell_unit != 0
                      ? !qres_number_text_same_unit(traits->cell_unit, own)
                  : are_named ? !are_same_units(known, unit)
                              : in_cells;

    if (differ && in_cells) {
        column.field->kind = QRES_TEXT;
        *column.type = (struct qres_logical){0};
        note_conflict(column, &traits->type,
                      "has %.40s in earlier files but %.40s in this file",
                      known != NULL ? known : "no unit",
                      unit != NULL ? unit : "no unit");
    } else if (differ) {
        refuse_column(column, unit, known);
    }
    traits->cell_unit = traits->cell_unit != 0 ? traits->cell_unit : own;
    traits->has_cell_unit |= meaning != NULL;
}

/* A type chooses the mark only in files that leave it open. */
static void compare_declared_marks(struct merged_column column,
                                   const struct qres_meaning *meaning,
                                   const uint64_t *count) {
    static const char *const readings[] = {"decimals", "thousands"};

    for (size_t i = 0; i < 2; i++) {
        bool is_grouped = meaning->comma != (i == 1);
        uint8_t mark = meaning->comma ? ',' : '.';

        if (count[i == 1 ? COUNT_COMMA_3 : COUNT_POINT_3] == 0) {
            continue;
        }
        if (column.traits->marks[i] != 0 && column.traits->marks[i] != mark) {
            refuse_column(column, readings[is_grouped], readings[!is_grouped]);
        }
        column.traits->marks[i] = mark;
    }
}

/* The usual reading of 1.100 is unsafe if a similar file has the other mark. */
static void compare_usual_marks(struct merged_column column, uint32_t index) {
    static const char *const names[] = {"decimal points", "decimal commas"};
    const struct qres_meanings *known = &column.file->printer.meanings.known;
    const struct qres_marks *marks = &known->marks;
    struct column_traits *traits = column.traits;
    bool comma = known->of[index].comma;

    if (marks->commas != marks->points) {
        traits->shown_with[marks->commas] = marks->separator;
        if (traits->presumed_with[!marks->commas] == marks->separator) {
            refuse_column(column, names[marks->commas], "an unclear mark");
        }
    } else if (!marks->points &&
               qres_meaning_counts_doubt(&known->counts[index], marks) ==
                   QRES_MARK_USUAL) {
        traits->presumed_with[comma] = marks->separator;
        if (traits->shown_with[!comma] == marks->separator) {
            refuse_column(column, "an unclear mark", names[!comma]);
        }
    }
}

static const char *name_values(uint64_t kind, const struct qres_logical *type) {
    return kind == QRES_TEXT                     ? "text"
           : batch_is_time(kind)                 ? "timestamps"
           : type->type == QRES_LOGICAL_DURATION ? "durations"
           : type->type == QRES_LOGICAL_CLOCK    ? "times of day"
                                                 : "numbers";
}

static void compare_column_values(struct merged_column column,
                                  const char *values) {
    if (column.traits->values == NULL) {
        column.traits->values = values;
    } else if (strcmp(column.traits->values, values) != 0) {
        note_conflict(column, &column.traits->type,
                      "has %s in this file but %s in earlier files", values,
                      column.traits->values);
    }
}

/* ---- adding a file ------------------------------------------------------ */

static void merge_column_type(struct merged_column column,
                              const struct qres_field *field,
                              const struct qres_logical *type,
                              const struct qres_meaning *meaning) {
    if (!column.traits->has_type) {
        *column.field = (struct qres_field){.name = column.field->name,
                                            .kind = field->kind};
        *column.type = *type;
    } else if (batch_is_time(field->kind) &&
               batch_is_time(column.field->kind) &&
               (field->zone == NULL) != (column.field->zone == NULL)) {
        refuse_column(column,
                      field->zone != NULL ? "a time zone" : "no time zone",
                      field->zone != NULL ? "none" : "one");
    }
    widen_column_type(&column.field->kind, column.type, field->kind, type);
    if (column.field->kind < QRES_TEXT) {
        compare_column_units(column, field->unit, meaning);
    }
    if (column.field->unit == NULL) {
        column.field->unit = keep_schema_string(column.schema, field->unit);
    }
    if (!batch_is_time(column.field->kind)) {
        column.field->zone = NULL;
    } else if (column.field->zone == NULL) {
        column.field->zone = keep_schema_string(column.schema, field->zone);
    }
}

static void merge_column(struct merged_column column, uint32_t index,
                         bool is_null, bool is_alone) {
    const struct qres_file *file = column.file;
    const struct qres_meaning *meaning =
        file_meanings_of(&file->printer.meanings, index);
    struct qres_field field = file->fields[index];
    uint64_t *pooled = column.traits->cells.count;
    struct qres_meaning_counts counts = {0};
    struct qres_meaning numbers;
    bool has_values = !is_null && file->info.row_count != 0 &&
                      (meaning == NULL || meaning->kind != QRES_MEANING_EMPTY);

    if (has_values && (meaning == NULL || !meaning->is_vacant)) {
        compare_column_values(column,
                              name_values(field.kind, &file->types[index]));
    }
    if (!is_alone && has_only_words(file, index, &counts, &numbers)) {
        column.traits->has_markers |= meaning->is_vacant;
        column.traits->has_words |= !meaning->is_vacant;
        meaning = &numbers;
        make_numeric(&field, meaning);
        has_values = numbers.kind != QRES_MEANING_EMPTY;
    } else if (meaning != NULL) {
        counts = file->printer.meanings.known.counts[index];
    }
    if (file->hints.column_types != NULL && meaning != NULL &&
        meaning->is_declared && field.kind < QRES_TEXT) {
        compare_declared_marks(column, meaning, counts.count);
    } else if (meaning != NULL && !meaning->is_declared && has_values &&
               field.kind < QRES_TEXT && !file->printer.is_json &&
               file->printer.meanings.known.marks.separator != 0) {
        compare_usual_marks(column, index);
    }
    pooled[COUNT_WORD] += counts.count[COUNT_WORD];
    pooled[COUNT_NUMBER] += has_values && counts.count[COUNT_NUMBER] == 0
                                ? file->info.row_count
                                : counts.count[COUNT_NUMBER];
    if (has_values) {
        add_column_needs(&column.traits->needs, field.kind,
                         &file->types[index]);
    }
    if (has_values || !column.traits->has_type) {
        merge_column_type(column, &field, &file->types[index],
                          has_values ? meaning : NULL);
        column.traits->has_type = has_values;
    }
}

int dataset_schema_append(struct dataset_schema *schema,
                          const struct qres_field *field,
                          const struct qres_logical *type) {
    const struct qres_field own = {
        .name = keep_schema_string(schema, field->name),
        .unit = keep_schema_string(schema, field->unit),
        .zone = keep_schema_string(schema, field->zone),
        .kind = field->kind};

    if (schema->strings.lacks_memory) {
        return QRES_E_MEMORY;
    }
    RETURN_IF_ERROR(ARRAY_PUSH(&schema->fields, own));
    RETURN_IF_ERROR(ARRAY_PUSH(
        &schema->types, type != NULL ? *type : (struct qres_logical){0}));
    RETURN_IF_ERROR(ARRAY_PAD(&schema->traits, schema->fields.count));
    return column_union_add(&schema->names, qres_cell_of(field->name));
}

/* Finds or adds the column of a field of the current file. */
static int match_column(struct dataset_schema *schema, const char *text,
                        bool is_alone, uint32_t *at) {
    const struct qres_field field = {.name = text};
    struct qres_cell name = qres_cell_of(text);
    uint32_t other = COLUMN_NONE;

    *at = column_union_take(&schema->names, name, NAMES_EXACT);
    if (*at == COLUMN_NONE && (!is_alone || schema->is_fixed) &&
        column_union_find(&schema->distinct, name, NAMES_IGNORE_CASE) ==
            COLUMN_NONE) {
        other = column_union_find(&schema->names, name, NAMES_IGNORE_CASE);
    }
    if (other != COLUMN_NONE) {
        *at = column_union_take(&schema->names, name, NAMES_IGNORE_CASE);
    }
    if (*at != COLUMN_NONE || schema->is_fixed) {
        return QRES_OK;
    }
    if (other != COLUMN_NONE) { /* this file has both spellings */
        schema->is_stale |= schema->traits.items[other].spelling.text != NULL;
        RETURN_IF_ERROR(column_union_add(&schema->distinct, name));
    }
    *at = schema->names.count;
    return dataset_schema_append(schema, &field, NULL);
}

static bool are_same_strings(const char *a, const char *b) {
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

/* Whether a field would set or change the type of the column `at`. */
static bool affects_type(const struct dataset_schema *schema, uint32_t at,
                         const struct qres_file *file, uint32_t index) {
    const struct qres_field *field = &file->fields[index];
    const struct qres_logical *type = &file->types[index];

    return at == COLUMN_NONE || !schema->traits.items[at].has_type ||
           schema->fields.items[at].kind != field->kind ||
           !are_same_strings(schema->fields.items[at].zone, field->zone) ||
           !are_same_strings(schema->fields.items[at].unit, field->unit) ||
           schema->types.items[at].type != type->type ||
           schema->types.items[at].time_unit != type->time_unit ||
           schema->types.items[at].scale != type->scale;
}

/* Only a first row group can lack statistics, and then it is decoded. */
static int find_null_columns(struct qres_rows *rows, bool *is_null,
                             struct fault *fault) {
    const struct group_index *index = &rows->printer.index;
    int result = QRES_OK;

    for (size_t k = 0; k < index->places.count && result == QRES_OK; k++) {
        const struct qres_index_group *stored = &index->places.items[k].group;
        const struct qres_row_group group = {
            0, index->places.items[k].first_row, stored->row_count};
        bool decodes =
            k == 0 && page_directory_find(rows->job.directory, stored->offset,
                                          stored->size) == NULL;

        result = decodes ? files_rows_decode(rows, &group, fault) : QRES_OK;
        for (uint32_t i = 0; i < rows->columns.count && result == QRES_OK;
             i++) {
            const struct qres_buffer *marks = &rows->columns.of[i].marks;
            bool *own = &is_null[rows->job.chosen[i]];
            struct qres_statistics statistics;

            if (decodes) {
                *own = memchr(marks->data, 1, marks->size) == NULL;
            } else if (*own) {
                result =
                    files_rows_statistics(rows, i, &group, &statistics, fault);
                *own = !statistics.may_have_values;
            }
        }
    }
    return result;
}

/* Examines only the columns whose type matters. */
static int mark_null_columns(const struct dataset_schema *schema,
                             const struct qres_file *file, bool *is_null,
                             struct fault *fault) {
    const struct qres_selection all = {0};
    uint32_t chosen[QRES_COLUMNS_MAX];
    struct qres_rows *rows = NULL;
    uint32_t count = 0;

    for (uint32_t i = 0; i < file->info.field_count; i++) {
        uint32_t at = column_union_find(
            &schema->names, qres_cell_of(file->fields[i].name), NAMES_EXACT);

        is_null[i] = affects_type(schema, at, file, i);
        chosen[count] = i;
        count += is_null[i];
    }
    if (count != 0 && files_rows_open_columns(file, &all, chosen, count, &rows,
                                              fault) == QRES_OK) {
        (void)fault_code(fault, find_null_columns(rows, is_null, fault));
    }
    qres_rows_close(rows);
    return fault->result;
}

int dataset_schema_add(struct dataset_schema *schema,
                       const struct qres_file *file, bool is_alone,
                       struct u32_array *columns, struct fault *fault) {
    bool is_null[QRES_COLUMNS_MAX] = {false};
    bool is_typed = file->printer.source.kind == SOURCE_TYPED;
    uint32_t numbers =
        schema->names.count != 0 ? frame_note_row_numbers(file) : COLUMN_NONE;

    schema->has_typed_table |= is_typed;
    if (is_typed && schema->finds_nulls && !schema->is_stale) {
        RETURN_IF_ERROR(mark_null_columns(schema, file, is_null, fault));
    }
    column_union_next_table(&schema->names);
    for (uint32_t i = 0; i < file->info.field_count; i++) {
        const char *name = file->fields[i].name;
        struct merged_column column;
        uint32_t at;

        if (i == numbers &&
            column_union_find(&schema->names, qres_cell_of(name),
                              NAMES_EXACT) == COLUMN_NONE &&
            (schema->is_fixed || frame_note_has_range(file))) {
            continue;
        }
        RETURN_IF_ERROR(match_column(schema, name, is_alone, &at));
        if (at == COLUMN_NONE) {
            continue; /* it was added after the preset was made */
        }
        RETURN_IF_ERROR(ARRAY_PAD(columns, schema->names.count));
        columns->items[at] = i + 1;
        column = (struct merged_column){schema,
                                        file,
                                        name,
                                        &schema->fields.items[at],
                                        &schema->types.items[at],
                                        &schema->traits.items[at]};
        if (strcmp(column.field->name, name) != 0) {
            note_conflict(
                column, &column.traits->spelling,
                "differs only in case from \"%.80s\" in earlier files",
                column.field->name);
        }
        if (schema->is_fixed) {
            continue;
        }
        /* As long as all files agree on the types, nulls change nothing. */
        if (!schema->finds_nulls && schema->has_typed_table &&
            column.traits->values != NULL &&
            affects_type(schema, at, file, i)) {
            schema->is_stale = schema->finds_nulls = true;
        }
        merge_column(column, i, is_null[i], is_alone);
    }
    schema->row_count += file->info.row_count;
    return schema->strings.lacks_memory ? QRES_E_MEMORY : QRES_OK;
}

void dataset_schema_clear(struct dataset_schema *schema) {
    column_union_free(&schema->names);
    ARRAY_FREE(&schema->fields);
    ARRAY_FREE(&schema->types);
    ARRAY_FREE(&schema->traits);
    schema->is_stale = false;
    schema->row_count = 0;
}

void dataset_schema_free(struct dataset_schema *schema) {
    dataset_schema_clear(schema);
    column_union_free(&schema->distinct);
    batch_schema_free(&schema->strings);
}
