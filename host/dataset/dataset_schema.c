/*
 * dataset_schema.c: finds a common type for each column of many files.
 *
 * Module: dataset. The rules are in docs/reference/data-types.md.
 */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "dataset.h"
#include "number_text.h"

#define LARGER(a, b) ((a) > (b) ? (a) : (b))

struct column_traits {
    bool has_values;   /* otherwise its type is only a placeholder */
    uint8_t cell_unit; /* written in the cells of a text table; 0: none */
    bool was_reported;
};

struct merged_column {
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

static uint64_t find_common_kind(uint64_t a, uint64_t b) {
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

static void widen_column_type(struct merged_column column, uint64_t kind,
                              const struct qres_logical *other) {
    const struct qres_logical own = *column.type;
    struct qres_logical common = {0};

    if (!scalar_kinds_compare(column.field->kind, kind) ||
        (own.type != other->type &&
         (counts_units(&own) || counts_units(other)))) {
        kind = QRES_TEXT;
    } else if (own.type != other->type &&
               (own.type == QRES_LOGICAL_DECIMAL ||
                other->type == QRES_LOGICAL_DECIMAL)) {
        kind = QRES_F64;
    } else {
        kind = find_common_kind(column.field->kind, kind);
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
    column.field->kind = kind;
    *column.type = common;
}

static void report_column(struct merged_column column,
                          const struct qres_file *file, const char *problem) {
    char text[300];

    if (!column.traits->was_reported) {
        column.traits->was_reported = true;
        (void)snprintf(text, sizeof text, "column \"%.80s\" %s",
                       column.field->name, problem);
        files_notice(file, text);
    }
}

/* Cells such as 20 °C and 68 °F must not become comparable numbers. */
static void compare_column_units(struct merged_column column,
                                 const struct qres_file *file, const char *unit,
                                 uint8_t cell_unit) {
    uint8_t known = column.traits->cell_unit;

    if (known != 0 && cell_unit != 0) {
        if (!qres_number_text_same_unit(known, cell_unit)) {
            column.field->kind = QRES_TEXT;
            *column.type = (struct qres_logical){0};
            report_column(column, file,
                          "has another unit than in earlier files, so it is "
                          "read as text");
        }
    } else if (column.field->unit != NULL && unit != NULL &&
               strcmp(column.field->unit, unit) != 0) {
        report_column(column, file,
                      "has another unit than in earlier files; the numbers are "
                      "not converted");
    }
    column.traits->cell_unit = known != 0 ? known : cell_unit;
}

static const char *name_values(uint64_t kind, const struct qres_logical *type) {
    return kind == QRES_TEXT                     ? "text"
           : batch_is_time(kind)                 ? "timestamps"
           : type->type == QRES_LOGICAL_DURATION ? "durations"
           : type->type == QRES_LOGICAL_CLOCK    ? "times of day"
                                                 : "numbers";
}

/* One word among the numbers of a short file is enough to make them text. */
static void compare_column_values(struct merged_column column,
                                  const struct qres_file *file,
                                  uint32_t index) {
    const char *known = name_values(column.field->kind, column.type);
    const char *own =
        name_values(file->fields[index].kind, &file->types[index]);
    char problem[200];

    if (strcmp(known, own) != 0) {
        (void)snprintf(
            problem, sizeof problem,
            "has %s in this file but %s in earlier files" DATASET_TYPE_REMEDY,
            own, known);
        report_column(column, file, problem);
    }
}

static void merge_column(struct dataset_schema *schema,
                         struct merged_column column,
                         const struct qres_file *file, uint32_t index,
                         bool is_null) {
    const struct qres_meaning *meaning =
        file_meanings_of(&file->printer.meanings, index);
    const struct qres_field *field = &file->fields[index];
    bool has_values = !is_null && file->info.row_count != 0 &&
                      (meaning == NULL || meaning->kind != QRES_MEANING_EMPTY);

    if (!column.traits->has_values) {
        *column.field = (struct qres_field){.name = column.field->name,
                                            .kind = field->kind};
        *column.type = file->types[index];
    } else if (!has_values) {
        return;
    } else if (batch_is_time(field->kind) &&
               batch_is_time(column.field->kind) &&
               (field->zone == NULL) != (column.field->zone == NULL)) {
        report_column(column, file,
                      "has a time zone in only some files; timestamps without "
                      "one are assumed to be UTC");
    } else {
        compare_column_values(column, file, index);
    }
    column.traits->has_values = has_values;
    widen_column_type(column, field->kind, &file->types[index]);
    compare_column_units(
        column, file, field->unit,
        meaning != NULL && !meaning->is_unit_rare ? meaning->unit : 0);
    if (column.field->unit == NULL) {
        column.field->unit = keep_schema_string(schema, field->unit);
    }
    if (!batch_is_time(column.field->kind)) {
        column.field->zone = NULL;
    } else if (column.field->zone == NULL) {
        column.field->zone = keep_schema_string(schema, field->zone);
    }
}

static bool append_column(struct dataset_schema *schema, const char *name) {
    const struct qres_field field = {.name = keep_schema_string(schema, name)};
    const struct qres_logical type = {0};
    const struct column_traits traits = {0};

    schema->count++;
    return field.name != NULL &&
           qres_buffer_put(&schema->fields, &field, sizeof field) == QRES_OK &&
           qres_buffer_put(&schema->types, &type, sizeof type) == QRES_OK &&
           qres_buffer_put(&schema->traits, &traits, sizeof traits) == QRES_OK;
}

/* For a new column. A file that has both spellings means two columns. */
static void compare_column_case(const struct dataset_schema *schema,
                                const struct qres_file *file,
                                const char *name) {
    const struct qres_field *fields = (const void *)schema->fields.data;
    uint32_t count = (uint32_t)file->info.field_count;
    char text[400];

    for (uint32_t i = 0; i < schema->count; i++) {
        if (strcasecmp(fields[i].name, name) == 0 &&
            scan_find_field(file->fields, count, fields[i].name, i) == count) {
            (void)snprintf(text, sizeof text,
                           "column \"%.80s\" " DATASET_CASE_WARNING
                           " \"%.80s\" in earlier files, so they are two "
                           "columns with part of the values each; combine "
                           "them, or rename one",
                           name, fields[i].name);
            files_notice(file, text);
            return;
        }
    }
}

/* Whether the file would set or change the type of any column. */
static bool affects_types(const struct dataset_schema *schema,
                          const struct qres_file *file) {
    const struct qres_field *fields = (const void *)schema->fields.data;
    const struct qres_logical *types = (const void *)schema->types.data;
    const struct column_traits *traits = (const void *)schema->traits.data;

    for (uint32_t i = 0; i < file->info.field_count; i++) {
        uint32_t at =
            scan_find_field(fields, schema->count, file->fields[i].name, i);

        if (at == schema->count || !traits[at].has_values ||
            fields[at].kind != file->fields[i].kind ||
            types[at].type != file->types[i].type) {
            return true;
        }
    }
    return false;
}

/* Only a first row group can lack statistics, and then it is decoded. */
static int find_null_columns(struct qres_rows *rows, bool *is_null,
                             struct fault *fault) {
    const struct group_index *index = &rows->printer.index;
    int result = files_directory(rows->file, &rows->job.directory, fault);

    memset(is_null, true, rows->columns.count * sizeof *is_null);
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
            struct qres_statistics statistics;

            if (decodes) {
                is_null[i] = memchr(marks->data, 1, marks->size) == NULL;
            } else if (is_null[i]) {
                result =
                    files_rows_statistics(rows, i, &group, &statistics, fault);
                is_null[i] = !statistics.may_have_values;
            }
        }
    }
    return result;
}

int dataset_schema_add(struct dataset_schema *schema,
                       const struct qres_file *file, bool is_alone,
                       struct fault *fault) {
    bool is_null[QRES_COLUMNS_MAX] = {false};
    struct qres_rows *rows = NULL;

    if (!is_alone && file->printer.source.kind == SOURCE_TYPED &&
        affects_types(schema, file) &&
        files_rows_open(file, NULL, true, &rows, fault) == QRES_OK) {
        (void)find_null_columns(rows, is_null, fault);
    }
    qres_rows_close(rows);
    if (fault->result != QRES_OK) {
        return fault->result;
    }
    for (uint32_t i = 0; i < file->info.field_count; i++) {
        const char *name = file->fields[i].name;
        uint32_t at = scan_find_field((void *)schema->fields.data,
                                      schema->count, name, i);
        struct merged_column column;

        if (at == schema->count && !is_alone) {
            compare_column_case(schema, file, name);
        }
        if (at == schema->count && !append_column(schema, name)) {
            return fault_code(fault, QRES_E_MEMORY);
        }
        column.field = (struct qres_field *)(void *)schema->fields.data + at;
        column.type = (struct qres_logical *)(void *)schema->types.data + at;
        column.traits =
            (struct column_traits *)(void *)schema->traits.data + at;
        merge_column(schema, column, file, i, is_null[i]);
    }
    return schema->strings.lacks_memory ? fault_code(fault, QRES_E_MEMORY)
                                        : QRES_OK;
}

void dataset_schema_free(struct dataset_schema *schema) {
    qres_buffer_free(&schema->fields);
    qres_buffer_free(&schema->types);
    qres_buffer_free(&schema->traits);
    batch_schema_free(&schema->strings);
}
