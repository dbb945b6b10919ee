/*
 * batch_schema.c: the fields and logical types of a table.
 *
 * Module: table/batch.
 */
#include "fault.h"
#include "table_batch.h"

#include <stdlib.h>
#include <string.h>

#include "qres/hash.h"

int batch_schema_open(struct batch_schema *schema, uint32_t count) {
    memset(schema, 0, sizeof *schema);
    schema->fields = calloc((size_t)count + 1, sizeof *schema->fields);
    schema->types = calloc((size_t)count + 1, sizeof *schema->types);
    if (schema->fields == NULL || schema->types == NULL) {
        return QRES_E_MEMORY;
    }
    schema->count = count;
    return QRES_OK;
}

const char *batch_schema_keep(struct batch_schema *schema, const void *text,
                              size_t size) {
    char *copy = text != NULL ? malloc(size + 1) : NULL;

    if (copy == NULL || ARRAY_PUSH(&schema->strings, copy) != QRES_OK) {
        free(copy);
        schema->lacks_memory = schema->lacks_memory || text != NULL;
        return NULL;
    }
    memcpy(copy, text, size);
    copy[size] = '\0';
    return copy;
}

int batch_schema_categories(struct batch_schema *schema, uint32_t column,
                            const struct qres_cells *values, size_t count) {
    struct batch_columns *lists = &schema->categories;
    int result = lists->of == NULL
                     ? batch_columns_reset(lists, schema->fields, schema->count)
                     : QRES_OK;

    if (result != QRES_OK) {
        return result;
    }
    result =
        batch_column_reset(&lists->of[column], schema->fields[column].kind);
    if (result == QRES_OK) {
        result = batch_column_append(&lists->of[column], values, 0, count);
    }
    if (result == QRES_OK) {
        result =
            batch_column_lend(&lists->of[column], count, &lists->cells[column]);
    }
    schema->types[column].categories = &lists->cells[column];
    schema->types[column].category_count = result == QRES_OK ? count : 0;
    return result;
}

void batch_schema_free(struct batch_schema *schema) {
    string_array_free(&schema->strings);
    batch_columns_free(&schema->categories);
    free(schema->fields);
    free(schema->types);
    memset(schema, 0, sizeof *schema);
}

/* ---- a caller's fields -------------------------------------------------- */

static bool fits_kind(uint64_t kind, uint64_t type) {
    switch (type) {
    case QRES_LOGICAL_PLAIN:
        return true;
    case QRES_LOGICAL_BOOLEAN:
        return kind == QRES_U8;
    case QRES_LOGICAL_DATE:
        return batch_is_time(kind);
    case QRES_LOGICAL_DURATION:
    case QRES_LOGICAL_CLOCK:
    case QRES_LOGICAL_DECIMAL:
        return kind == QRES_I64;
    case QRES_LOGICAL_BINARY:
        return kind == QRES_TEXT;
    case QRES_LOGICAL_FLOAT16:
        return kind == QRES_F32;
    default:
        return false;
    }
}

enum logical_problem {
    PROBLEM_NONE,
    PROBLEM_KIND,
    PROBLEM_TYPE,
    PROBLEM_TIME_UNIT,
    PROBLEM_DIGITS,
    PROBLEM_NAN
};

/* Separate from the checks, so that a program that only reads omits them. */
static const char *const problem_texts[] = {
    [PROBLEM_KIND] = "invalid kind: expected a value of enum qres_kind",
    [PROBLEM_TYPE] = "the logical type is not valid for this kind",
    [PROBLEM_TIME_UNIT] = "the time unit is not valid for this type",
    [PROBLEM_DIGITS] =
        "precision (up to 76) and scale (up to 18) apply only to decimals",
    [PROBLEM_NAN] = "has_nan applies only to floating-point columns"};

static enum logical_problem find_problem(uint64_t kind,
                                         const struct qres_logical *logical) {
    bool needs_unit = logical->type == QRES_LOGICAL_DURATION ||
                      logical->type == QRES_LOGICAL_CLOCK;

    if (kind > QRES_TIME_US) {
        return PROBLEM_KIND;
    }
    if (!fits_kind(kind, logical->type)) {
        return PROBLEM_TYPE;
    }
    if (logical->time_unit > QRES_TIME_UNIT_NS ||
        (needs_unit != (logical->time_unit != 0) && !batch_is_time(kind))) {
        return PROBLEM_TIME_UNIT;
    }
    if (logical->type == QRES_LOGICAL_DECIMAL
            ? logical->precision > 76 || logical->scale > 18
            : logical->precision != 0 || logical->scale != 0) {
        return PROBLEM_DIGITS;
    }
    return logical->has_nan > (uint64_t)batch_is_real(kind) ? PROBLEM_NAN
                                                            : PROBLEM_NONE;
}

bool batch_logical_is_valid(uint64_t kind, const struct qres_logical *logical) {
    return find_problem(kind, logical) == PROBLEM_NONE;
}

static bool has_values(uint64_t kind, const struct qres_cells *cells) {
    return cells != NULL && cells->values != NULL &&
           (kind != QRES_TEXT || cells->offsets != NULL);
}

/* Returns `count` if all offsets are valid. */
static uint64_t find_bad_offset(const struct qres_cells *cells,
                                uint64_t count) {
    uint64_t row = 0;

    while (row < count && (!batch_is_present(cells, row) ||
                           (cells->offsets[row] >= 0 &&
                            cells->offsets[row + 1] >= cells->offsets[row]))) {
        row++;
    }
    return row;
}

static const char *field_problem(const struct qres_field *field,
                                 const struct qres_logical *logical) {
    const struct qres_cells *list = logical->categories;
    uint64_t count = logical->category_count;

    for (size_t i = 0; i < 4; i++) {
        if (field->later[i] != 0 || logical->later[i] != 0) {
            return "the reserved field 'later' must be 0";
        }
    }
    if (list != NULL && count != 0 &&
        (!has_values(field->kind, list) || list->present != NULL ||
         count > UINT32_MAX ||
         (field->kind == QRES_TEXT && find_bad_offset(list, count) != count))) {
        return "categories must be non-null values of the column's kind";
    }
    return problem_texts[find_problem(field->kind, logical)];
}

/* `hashes` has those of the earlier names, and receives this one's. */
static int check_field(const struct qres_field *fields,
                       const struct qres_logical *logical, uint32_t column,
                       uint16_t *hashes, struct fault *fault) {
    const char *name = fields[column].name;
    const char *problem = field_problem(&fields[column], logical);

    if (name == NULL || name[0] == '\0') {
        return fault_set(fault, QRES_E_ARG, "column %u has no name",
                         (unsigned)column + 1);
    }
    if (problem != NULL) {
        return fault_set(fault, QRES_E_ARG, "column %.100s: %s", name, problem);
    }
    hashes[column] = (uint16_t)qres_crc32c(0, name, strlen(name));
    for (uint32_t i = 0; i < column; i++) {
        if (hashes[i] == hashes[column] && strcmp(fields[i].name, name) == 0) {
            return fault_set(
                fault, QRES_E_ARG,
                "duplicate column name \"%.100s\"; rename one of the columns",
                name);
        }
    }
    return QRES_OK;
}

static const char *keep_string(struct batch_schema *schema, const char *text) {
    return batch_schema_keep(schema, text, text != NULL ? strlen(text) : 0);
}

static int copy_field(struct batch_schema *schema, uint32_t column,
                      const struct qres_field *field,
                      const struct qres_logical *logical) {
    struct qres_field *own = &schema->fields[column];

    own->kind = field->kind;
    own->name = keep_string(schema, field->name);
    own->unit = keep_string(schema, field->unit);
    own->zone = keep_string(schema, field->zone);
    /* The default replaces a text for null that would break a CSV row. */
    if (field->missing != NULL && field->missing[0] != '\0' &&
        strpbrk(field->missing, ",\"\r\n") == NULL) {
        own->missing = keep_string(schema, field->missing);
    }
    schema->types[column] = *logical;
    schema->types[column].origin = keep_string(schema, logical->origin);
    return logical->categories != NULL
               ? batch_schema_categories(schema, column, logical->categories,
                                         (size_t)logical->category_count)
               : QRES_OK;
}

int batch_schema_copy(struct batch_schema *schema,
                      const struct qres_field *fields,
                      const struct qres_logical *types, uint64_t count,
                      const char *note, struct fault *fault) {
    static const struct qres_logical plain;
    uint16_t hashes[BATCH_COLUMNS_MAX];
    int result;

    memset(schema, 0, sizeof *schema);
    if (fields == NULL || count == 0 || count > BATCH_COLUMNS_MAX) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid number of columns %llu: expected 1 to %d",
                         fields != NULL ? (unsigned long long)count : 0,
                         BATCH_COLUMNS_MAX);
    }
    result = batch_schema_open(schema, (uint32_t)count);
    for (uint32_t i = 0; i < count && result == QRES_OK; i++) {
        const struct qres_logical *logical = types != NULL ? &types[i] : &plain;

        result = check_field(fields, logical, i, hashes, fault);
        if (result == QRES_OK) {
            result = copy_field(schema, i, &fields[i], logical);
        }
    }
    schema->note = keep_string(schema, note);
    return fault_code(fault, schema->lacks_memory ? QRES_E_MEMORY : result);
}

/* ---- a caller's rows ---------------------------------------------------- */

static int check_row_sizes(const struct batch_schema *schema,
                           const struct qres_batch *batch, uint64_t first_row,
                           size_t row_max, struct fault *fault) {
    for (uint64_t row = 0; row < batch->row_count; row++) {
        uint64_t size = 0;

        for (uint32_t i = 0; i < schema->count; i++) {
            const struct qres_cells *cells = &batch->cells[i];

            if (schema->fields[i].kind == QRES_TEXT &&
                batch_is_present(cells, row)) {
                size +=
                    (uint64_t)(cells->offsets[row + 1] - cells->offsets[row]);
            }
            if (size > row_max) {
                return fault_set(fault, QRES_E_LIMIT,
                                 "row %llu, column %.80s: the row exceeds the "
                                 "limit of %zu bytes; shorten or split its "
                                 "strings",
                                 (unsigned long long)(first_row + row) + 1,
                                 schema->fields[i].name, row_max);
            }
        }
    }
    return QRES_OK;
}

int batch_check_cells(const struct batch_schema *schema,
                      const struct qres_batch *batch, uint64_t first_row,
                      size_t row_max, struct fault *fault) {
    uint64_t size = 0; /* of all strings, until it exceeds row_max */

    for (uint32_t i = 0; i < schema->count && batch->row_count != 0; i++) {
        const struct qres_field *field = &schema->fields[i];
        uint64_t row = batch->row_count;

        if (batch->cells == NULL ||
            !has_values(field->kind, &batch->cells[i])) {
            return fault_set(fault, QRES_E_ARG,
                             "column %.100s: the batch has no value buffer",
                             field->name);
        }
        if (field->kind == QRES_TEXT) {
            row = find_bad_offset(&batch->cells[i], row);
        }
        if (row != batch->row_count) {
            return fault_set(fault, QRES_E_DATA,
                             "row %llu, column %.80s: the string has invalid "
                             "offsets; they must not be negative or decrease",
                             (unsigned long long)(first_row + row) + 1,
                             field->name);
        }
        if (field->kind == QRES_TEXT && size <= row_max) {
            size += batch_strings_size(&batch->cells[i], 0, row);
        }
    }
    return size > row_max
               ? check_row_sizes(schema, batch, first_row, row_max, fault)
               : QRES_OK;
}
