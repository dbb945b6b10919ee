/*
 * dataset_partitions.c: columns from the paths of files, such as site=a/.
 *
 * Module: file/dataset. The rules are in spec/inference.md.
 */
#include <stdio.h>
#include <string.h>

#include "base_collections.h"
#include "file_dataset_private.h"
#include "table_batch.h"
#include "text_encoding.h"

/* From the most specific to the most general. */
enum key_type { KEY_EMPTY, KEY_INTEGER, KEY_DATE, KEY_TIMESTAMP, KEY_TEXT };

/* In a name such as 50%above, the percent sign stands for itself. */
static void decode_key_text(char *text) {
    char decoded[DATASET_PATH_SIZE];

    memcpy(decoded, text, strlen(text) + 1);
    qres_percent_decode(decoded, false);
    if (text_is_utf8(qres_cell_of(decoded))) {
        memcpy(text, decoded, strlen(decoded) + 1);
    }
}

bool dataset_next_key(struct key_reader *reader) {
    const char *end;

    while ((end = strchr(reader->rest, '/')) != NULL) {
        const char *name = reader->rest;
        size_t size = (size_t)(end - name);
        size_t split = strcspn(name, "=?/"); /* '?' begins a URL's query */

        reader->rest = end + 1;
        if (split == 0 || name[split] != '=' || size >= sizeof reader->key) {
            continue;
        }
        memcpy(reader->key, name, size);
        reader->key[split] = reader->key[size] = '\0';
        reader->value = reader->key + split + 1;
        decode_key_text(reader->key);
        if (strcmp(reader->value, PARTITION_NULL) == 0 ||
            strcmp(reader->value, "NULL") == 0) {
            reader->value = NULL;
        } else {
            decode_key_text(reader->value);
        }
        return true;
    }
    return false;
}

static const char *partitioned_part(const struct qres_dataset *dataset,
                                    const struct qres_dataset_plan *plan,
                                    size_t file) {
    const char *path = dataset->files.items[file].path;

    return plan->partitioning == QRES_PARTITIONS_NONE ? ""
           : plan->partitioning == QRES_PARTITIONS_ALL
               ? path
               : path + strnlen(path, strlen(dataset->root));
}

/* 007 and +7 stay text, because the number would not restore them. */
static enum key_type classify_key_value(const char *value) {
    size_t size = strlen(value);
    char digits[24];

    (void)snprintf(digits, sizeof digits, "%lld", strtoll(value, NULL, 10));
    if (strcmp(digits, value) == 0) {
        return KEY_INTEGER;
    }
    if (size < 10 || strspn(value, "0123456789-") != 10 || value[4] != '-' ||
        value[7] != '-' || strspn(value + 10, "0123456789 T:.") != size - 10) {
        return KEY_TEXT;
    }
    return size == 10 ? KEY_DATE : KEY_TIMESTAMP;
}

static enum key_type widen_key_type(enum key_type a, enum key_type b) {
    return a != KEY_EMPTY && (a == KEY_INTEGER) != (b == KEY_INTEGER) ? KEY_TEXT
           : a > b                                                    ? a
                                                                      : b;
}

static void set_key_type(struct dataset_schema *schema, uint32_t field,
                         enum key_type type) {
    struct qres_field *own = &schema->fields.items[field];
    bool is_time = type == KEY_DATE || type == KEY_TIMESTAMP;

    *own = (struct qres_field){.name = own->name,
                               .kind = type == KEY_INTEGER ? QRES_I64
                                       : is_time           ? QRES_TIME_US
                                                           : QRES_TEXT};
    schema->types.items[field] = (struct qres_logical){
        .type = type == KEY_DATE ? QRES_LOGICAL_DATE : QRES_LOGICAL_PLAIN,
        .time_unit =
            type == KEY_TIMESTAMP ? QRES_TIME_UNIT_US : QRES_TIME_UNIT_NONE};
}

static int put_path_text(struct batch_column *texts, const char *text) {
    const struct series_value value = {
        .type = text != NULL ? SERIES_STRING : SERIES_NULL,
        .text = qres_cell_of(text != NULL ? text : "")};

    return batch_column_put(texts, &value);
}

/* A stored column has precedence, and then the outermost directory. */
static int collect_key_values(const struct qres_dataset *dataset,
                              const struct qres_dataset_plan *plan,
                              uint32_t field, struct batch_column *texts,
                              enum key_type *type) {
    struct qres_cell name = column_union_name(&dataset->schema.names, field);
    struct key_reader reader;

    RETURN_IF_ERROR(batch_column_reset(texts, QRES_TEXT));
    for (size_t i = 0; i < dataset->files.count; i++) {
        const char *value = NULL;

        reader.rest = partitioned_part(dataset, plan, i);
        while (qres_dataset_column(dataset, i, field) < 0 &&
               dataset_next_key(&reader)) {
            if (column_names_match(qres_cell_of(reader.key), name,
                                   NAMES_IGNORE_CASE)) {
                value = reader.value;
                break;
            }
        }
        if (value != NULL) {
            *type = widen_key_type(*type, classify_key_value(value));
        }
        RETURN_IF_ERROR(put_path_text(texts, value));
    }
    return QRES_OK;
}

/* Converts the values to the type of their field, or else makes that text. */
static int convert_key_values(struct qres_dataset *dataset,
                              struct path_column *column) {
    struct dataset_schema *schema = &dataset->schema;
    struct batch_type type = batch_type_of(&schema->fields.items[column->field],
                                           &schema->types.items[column->field]);
    struct batch_column typed = {0};
    struct qres_cells cells;
    const struct batch_view view = {
        {.kind = QRES_TEXT}, &cells, dataset->files.count};
    size_t row = 0;
    int result;

    RETURN_IF_ERROR(batch_column_lend(&column->values, view.count, &cells));
    RETURN_IF_ERROR(batch_column_reset(&typed, type.kind));
    result = batch_cast(&view, &type, &typed, &row);
    if (result == QRES_OK) {
        batch_column_swap(&column->values, &typed);
    } else if (result == QRES_E_RANGE && !schema->is_fixed) {
        set_key_type(schema, column->field, KEY_TEXT);
        schema->traits.items[column->field].type = (struct column_conflict){
            dataset->files.items[row].path,
            schema->fields.items[column->field].name,
            "has a value in this path that does not fit its type"};
        result = QRES_OK;
    }
    batch_column_free(&typed);
    return result;
}

static int lend_path_rows(struct path_column *column) {
    const struct batch_column *values = &column->values;
    size_t count = batch_column_rows(values);
    struct qres_cells all;

    RETURN_IF_ERROR(batch_column_lend(&column->values, count, &all));
    column->rows = calloc(count + 1, sizeof *column->rows);
    for (size_t i = 0; column->rows != NULL && i < count; i++) {
        column->rows[i] =
            values->kind == QRES_TEXT
                ? (struct qres_cells){all.values, NULL, all.offsets + i}
                : (struct qres_cells){.values = values->values.data +
                                                i * values->width};
    }
    return column->rows != NULL ? QRES_OK : QRES_E_MEMORY;
}

static struct path_column *find_path_column(const struct qres_dataset *dataset,
                                            uint32_t field) {
    for (size_t i = 0; i < dataset->path_columns.count; i++) {
        if (dataset->path_columns.items[i].field == field) {
            return &dataset->path_columns.items[i];
        }
    }
    return NULL;
}

/* Creates the field unless it exists. Returns NULL without memory. */
static struct path_column *add_path_column(struct qres_dataset *dataset,
                                           const char *name, uint32_t field) {
    const struct qres_field text = {.name = name, .kind = QRES_TEXT};
    const struct path_column column = {
        .field = field != COLUMN_NONE ? field : dataset->schema.names.count};

    return (field != COLUMN_NONE ||
            dataset_schema_append(&dataset->schema, &text, NULL) == QRES_OK) &&
                   ARRAY_PUSH(&dataset->path_columns, column) == QRES_OK
               ? &dataset->path_columns.items[dataset->path_columns.count - 1]
               : NULL;
}

static int add_partition_key(struct qres_dataset *dataset,
                             const struct qres_dataset_plan *plan,
                             const char *key) {
    struct dataset_schema *schema = &dataset->schema;
    uint32_t field =
        column_union_find(&schema->names, qres_cell_of(key), NAMES_IGNORE_CASE);
    enum key_type type = KEY_EMPTY;
    struct path_column *column;

    if (find_path_column(dataset, field) != NULL) {
        return QRES_OK;
    }
    column = add_path_column(dataset, key, field);
    if (column == NULL) {
        return QRES_E_MEMORY;
    }
    RETURN_IF_ERROR(collect_key_values(dataset, plan, column->field,
                                       &column->values, &type));
    if (field == COLUMN_NONE) {
        set_key_type(schema, column->field, type);
    }
    RETURN_IF_ERROR(convert_key_values(dataset, column));
    return lend_path_rows(column);
}

static int add_file_names(struct qres_dataset *dataset, const char *name,
                          struct fault *fault) {
    uint32_t field = column_union_find(&dataset->schema.names,
                                       qres_cell_of(name), NAMES_IGNORE_CASE);
    struct path_column *column;

    if (name[0] == '\0' ||
        (field != COLUMN_NONE && !dataset->schema.is_fixed)) {
        return fault_set(fault, QRES_E_ARG,
                         "cannot add the file name as column \"%.80s\": the "
                         "name is %s; choose another one",
                         name, name[0] == '\0' ? "empty" : "already in use");
    }
    column = add_path_column(dataset, name, field);
    if (column == NULL) {
        return QRES_E_MEMORY;
    }
    RETURN_IF_ERROR(batch_column_reset(&column->values, QRES_TEXT));
    for (size_t i = 0; i < dataset->files.count; i++) {
        RETURN_IF_ERROR(
            put_path_text(&column->values, dataset->files.items[i].path));
    }
    return lend_path_rows(column);
}

int dataset_add_path_columns(struct qres_dataset *dataset,
                             const struct qres_dataset_plan *plan,
                             struct fault *fault) {
    struct key_reader reader;

    for (size_t i = 0; i < dataset->files.count; i++) {
        reader.rest = partitioned_part(dataset, plan, i);
        while (dataset_next_key(&reader)) {
            RETURN_IF_ERROR(add_partition_key(dataset, plan, reader.key));
        }
    }
    return plan->filename != NULL
               ? add_file_names(dataset, plan->filename, fault)
               : QRES_OK;
}

const struct qres_cells *dataset_path_value(const struct qres_dataset *dataset,
                                            uint64_t file, uint32_t field) {
    const struct path_column *column = find_path_column(dataset, field);

    return column != NULL && column->values.marks.data[file] != 0
               ? &column->rows[file]
               : NULL;
}

void dataset_free_path_columns(struct qres_dataset *dataset) {
    for (size_t i = 0; i < dataset->path_columns.count; i++) {
        batch_column_free(&dataset->path_columns.items[i].values);
        free(dataset->path_columns.items[i].rows);
    }
    ARRAY_FREE(&dataset->path_columns);
}
