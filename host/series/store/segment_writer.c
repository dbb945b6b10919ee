/*
 * segment_writer.c: writes sorted rows to a new segment.
 *
 * Module: series/store. Spec: spec/series.md 3.
 */
#include "segment_writer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "segment_columns.h"
#include "typed_packer.h"
#include "utf8.h"

/* A field gets a column if one in so many rows has it, or if fields are few. */
#define DENSE_RATIO      32
#define COLUMN_COUNT_MAX 1024

#define GROUP_CELL_COUNT    (1u << 18) /* bounds the memory of a row group */
#define GROUP_ROW_COUNT_MAX 32768u
#define GROUP_TEXT_SIZE     ((size_t)4 << 20)

/*
 * A key with so many rows ends its row group. Devices differ in precision and
 * range, and each row group chooses its own encodings.
 */
#define OWN_GROUP_ROW_COUNT 2048

/* The values of a row group. Null cells are never touched. */
struct group_column {
    uint64_t
        *values; /* [rows + 1]; of strings their offsets, of Booleans bytes */
    uint8_t *present;
    struct qres_buffer text;
};

struct segment_writer {
    struct segment_summary *summary;
    struct batch_schema schema;
    struct group_column *columns; /* [schema.count] */
    struct qres_cells *cells;     /* [schema.count], views of them */
    size_t text_size;             /* of their strings */
    uint64_t key_row_count;       /* of the last key, in this row group */
    struct typed_packer packer;
    struct output out;
    struct group_summary group; /* that is being filled */
    struct qres_buffer last_key;
    struct qres_buffer note;
};

/* ---- the schema --------------------------------------------------------- */

/* Numbers the columns of dense fields from `first`, and returns their end. */
static uint32_t place_fields(struct segment_summary *summary, uint32_t first,
                             bool *has_sparse) {
    uint32_t end = first;

    *has_sparse = false;
    for (uint32_t i = 0; i < summary->fields.count; i++) {
        struct field_summary *field = summary_field(summary, i);

        for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
            uint64_t count = field->counts[type];
            bool is_dense = count != 0 && end - first < COLUMN_COUNT_MAX &&
                            (summary->fields.count <= DENSE_RATIO ||
                             count >= summary->row_count / DENSE_RATIO);

            field->columns[type] = is_dense ? end++ : 0;
            *has_sparse |= count != 0 && !is_dense;
        }
    }
    return end;
}

static bool is_utf8(struct qres_cell text) {
    size_t step = 1;

    for (size_t at = 0; at < text.size && step != 0; at += step) {
        step = utf8_sequence_size(text.text + at, text.size - at);
    }
    return step != 0;
}

/* The summary has the field's name; the column's is for other readers. */
static void describe_column(struct batch_schema *schema, uint32_t column,
                            struct qres_cell field, unsigned type,
                            bool is_second) {
    char name[SERIES_NAME_MAX + 16];
    int size;

    if (!is_utf8(field)) {
        field.size = 0;
    }
    size = snprintf(name, sizeof name, "%.*s", (int)field.size,
                    (const char *)field.text);
    if (is_second || size == 0 || name[0] == '_' || strcmp(name, "time") == 0 ||
        strstr(name, "::") != NULL) {
        size += snprintf(name + size, sizeof name - (size_t)size, "::%u",
                         (unsigned)column);
    }
    schema->fields[column].name = batch_schema_keep(schema, name, (size_t)size);
    schema->fields[column].kind = segment_kind_of(type);
    if (type == SERIES_BOOLEAN) {
        schema->types[column].type = QRES_LOGICAL_BOOLEAN;
    }
}

static int make_schema(struct segment_writer *writer) {
    static const char *const names[COLUMN_SPARSE_END] = {
        "time",   "_key",     "_sequence", "_revision", "_field",
        "_float", "_integer", "_unsigned", "_boolean",  "_string"};
    struct segment_summary *summary = writer->summary;
    struct batch_schema *schema = &writer->schema;
    bool has_sparse;
    uint32_t count = place_fields(summary, COLUMN_FIELD, &has_sparse);

    if (has_sparse) {
        count = place_fields(summary, COLUMN_SPARSE_END, &has_sparse);
    }
    if (batch_schema_open(schema, count) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    for (unsigned i = 0; i < (has_sparse ? COLUMN_SPARSE_END : COLUMN_FIELD);
         i++) {
        schema->fields[i].name = names[i];
        schema->fields[i].kind = segment_fixed_kind(i);
    }
    schema->fields[COLUMN_TIME].zone = "UTC";
    for (uint32_t i = 0; i < summary->fields.count; i++) {
        const uint32_t *columns = summary_field(summary, i)->columns;
        bool is_second = false;

        for (unsigned type = SERIES_FLOAT; type < SERIES_TYPE_COUNT; type++) {
            if (columns[type] != 0) {
                describe_column(schema, columns[type],
                                name_table_at(&summary->fields, i), type,
                                is_second);
                is_second = true;
            }
        }
    }
    return schema->lacks_memory ? QRES_E_MEMORY : QRES_OK;
}

static int make_columns(struct segment_writer *writer) {
    size_t rows = writer->packer.group_rows;

    writer->columns = calloc(writer->schema.count, sizeof *writer->columns);
    writer->cells = calloc(writer->schema.count, sizeof *writer->cells);
    if (writer->columns == NULL || writer->cells == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < writer->schema.count; i++) {
        struct group_column *column = &writer->columns[i];

        column->values = calloc(rows + 1, sizeof *column->values);
        column->present = calloc(rows / 8 + 1, 1);
        if (column->values == NULL || column->present == NULL) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

int segment_writer_open(struct segment_writer **writer, const char *path,
                        struct segment_summary *summary, struct fault *fault) {
    struct segment_writer *made = calloc(1, sizeof *made);
    struct pack_job job = {.level = QRES_LEVEL_ARCHIVE, .prefers_speed = true};

    *writer = made;
    if (made == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    made->summary = summary;
    made->out.fd = -1;
    if (fault_code(fault, make_schema(made)) != QRES_OK ||
        output_open(&made->out, path, true, fault) != QRES_OK) {
        return fault->result;
    }
    job.out = &made->out;
    job.group = GROUP_CELL_COUNT / made->schema.count;
    job.group =
        job.group < GROUP_ROW_COUNT_MAX ? job.group : GROUP_ROW_COUNT_MAX;
    return typed_packer_open(&made->packer, &job, &made->schema, fault) ==
                   QRES_OK
               ? fault_code(fault, make_columns(made))
               : fault->result;
}

/* ---- rows --------------------------------------------------------------- */

static struct qres_cells view_column(struct group_column *column, uint64_t kind,
                                     size_t row_count) {
    struct qres_cells cells = {column->values, column->present, NULL};

    if (kind != QRES_TEXT) {
        return cells;
    }
    for (size_t row = 0; row < row_count; row++) {
        if (!batch_is_present(&cells, row)) {
            column->values[row + 1] = column->values[row];
        }
    }
    cells.offsets = (const int64_t *)column->values;
    cells.values =
        column->text.size != 0 ? (const void *)column->text.data : "";
    return cells;
}

static int end_group(struct segment_writer *writer, struct fault *fault) {
    struct segment_summary *summary = writer->summary;
    struct group_summary *group = &writer->group;
    const struct qres_batch batch = {writer->cells, group->row_count, 0};
    size_t row_count = (size_t)group->row_count;
    int result;

    group->last_key = name_table_add(
        &summary->keys,
        (struct qres_cell){writer->last_key.data, writer->last_key.size});
    if (group->first_key == NAME_NONE || group->last_key == NAME_NONE ||
        qres_buffer_put(&summary->groups, group, sizeof *group) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < writer->schema.count; i++) {
        writer->cells[i] = view_column(
            &writer->columns[i], writer->schema.fields[i].kind, row_count);
    }
    result = typed_packer_push(&writer->packer, &batch, fault);
    for (uint32_t i = 0; i < writer->schema.count; i++) {
        memset(writer->columns[i].present, 0, row_count / 8 + 1);
        writer->columns[i].text.size = 0;
    }
    *group = (struct group_summary){.first_row = group->first_row + row_count};
    writer->text_size = 0;
    writer->key_row_count = 0;
    return result == QRES_OK ? typed_packer_flush(&writer->packer, fault)
                             : result;
}

/* Sets a cell of the last row. */
static int put_cell(struct segment_writer *writer, uint32_t index,
                    const struct series_value *value) {
    struct group_column *column = &writer->columns[index];
    size_t row = (size_t)writer->group.row_count - 1;

    column->present[row / 8] |= (uint8_t)(1u << row % 8);
    if (value->type == SERIES_STRING) {
        writer->text_size += value->text.size;
        column->values[row + 1] = column->text.size + value->text.size;
        return qres_buffer_put(&column->text, value->text.text,
                               value->text.size);
    }
    if (value->type == SERIES_BOOLEAN) {
        ((uint8_t *)column->values)[row] = (uint8_t)value->integer;
    } else {
        column->values[row] = value->natural;
    }
    return QRES_OK;
}

static int put_integer(struct segment_writer *writer, uint32_t index,
                       int64_t integer) {
    const struct series_value value = {SERIES_INTEGER, {.integer = integer}};

    return put_cell(writer, index, &value);
}

static int put_text(struct segment_writer *writer, uint32_t index,
                    struct qres_cell text) {
    const struct series_value value = {SERIES_STRING, {.text = text}};

    return put_cell(writer, index, &value);
}

/* Adds a table row with the fixed columns, to a new row group if one is due. */
static int begin_row(struct segment_writer *writer,
                     const struct series_row *head, struct fault *fault) {
    struct group_summary *group = &writer->group;
    struct qres_buffer *key = &writer->last_key;
    bool is_new_key =
        qres_cell_compare((struct qres_cell){key->data, key->size},
                          head->key) != 0;
    int result = QRES_OK;

    if (group->row_count == writer->packer.group_rows ||
        writer->text_size > GROUP_TEXT_SIZE ||
        (is_new_key && writer->key_row_count >= OWN_GROUP_ROW_COUNT)) {
        result = end_group(writer, fault);
    }
    if (result == QRES_OK && is_new_key) {
        writer->key_row_count = 0;
        key->size = 0;
        result = qres_buffer_put(key, head->key.text, head->key.size);
    }
    if (result != QRES_OK) {
        return result;
    }
    writer->key_row_count++;
    if (group->row_count++ == 0) {
        group->first_key = name_table_add(&writer->summary->keys, head->key);
        group->first_ns = group->last_ns = head->time_ns;
    }
    group->first_ns =
        head->time_ns < group->first_ns ? head->time_ns : group->first_ns;
    group->last_ns =
        head->time_ns > group->last_ns ? head->time_ns : group->last_ns;
    (void)put_integer(writer, COLUMN_TIME, head->time_ns);
    (void)put_integer(writer, COLUMN_SEQUENCE, (int64_t)head->sequence);
    (void)put_integer(
        writer, COLUMN_REVISION,
        head->has_own_time ? (int64_t)(head->revision - head->sequence) : -1);
    return put_text(writer, COLUMN_KEY, head->key);
}

static uint32_t column_of(const struct segment_writer *writer,
                          const struct set_value *value) {
    return summary_field(writer->summary, value->field)->columns[value->type];
}

/* A row becomes one for its dense values and one for each sparse value. */
static int put_row(struct segment_writer *writer, const struct row_set *set,
                   const struct set_row *row, struct fault *fault) {
    const struct series_row head = row_set_head(set, row);
    uint32_t sparse_count = row->value_count;
    int result = sparse_count == 0 ? begin_row(writer, &head, fault) : QRES_OK;

    for (uint32_t i = 0; i < row->value_count && result == QRES_OK; i++) {
        const struct set_value *stored =
            &row_set_values(set)[row->first_value + i];
        const struct series_value value = row_set_value(set, stored);
        uint32_t column = column_of(writer, stored);

        /* Merging can give a row more text than a row group holds. */
        if (column != 0 && (sparse_count == row->value_count ||
                            writer->text_size > GROUP_TEXT_SIZE)) {
            result = begin_row(writer, &head, fault);
        }
        if (column != 0 && result == QRES_OK) {
            result = put_cell(writer, column, &value);
            sparse_count--;
        }
    }
    for (uint32_t i = 0; sparse_count != 0 && result == QRES_OK; i++) {
        const struct set_value *stored =
            &row_set_values(set)[row->first_value + i];
        const struct series_value value = row_set_value(set, stored);

        if (column_of(writer, stored) != 0) {
            continue;
        }
        sparse_count--;
        result = begin_row(writer, &head, fault);
        if (result == QRES_OK) {
            result = put_text(
                writer, COLUMN_FIELD,
                name_table_at(&writer->summary->fields, stored->field));
        }
        if (result == QRES_OK) {
            result = put_cell(writer, COLUMN_FIELD + stored->type, &value);
        }
    }
    return result;
}

int segment_writer_put(struct segment_writer *writer, const struct row_set *set,
                       size_t first, size_t count, struct fault *fault) {
    int result = QRES_OK;

    for (size_t i = first; i < first + count && result == QRES_OK; i++) {
        result = put_row(writer, set, &row_set_rows(set)[i], fault);
    }
    return fault_code(fault, result);
}

int segment_writer_finish(struct segment_writer *writer, uint64_t *size,
                          struct fault *fault) {
    struct pack_counts counts = {0};
    int result =
        writer->group.row_count != 0 ? end_group(writer, fault) : QRES_OK;

    if (result == QRES_OK) {
        result = summary_format(writer->summary, &writer->note);
    }
    if (result == QRES_OK) {
        writer->schema.note = (const char *)writer->note.data;
        result = typed_packer_finish(&writer->packer, &counts, fault);
    }
    if (result == QRES_OK) {
        result = output_commit(&writer->out, fault);
        *size = writer->out.size;
    }
    return fault_code(fault, result);
}

void segment_writer_close(struct segment_writer *writer) {
    if (writer == NULL) {
        return;
    }
    typed_packer_close(&writer->packer);
    output_close(&writer->out);
    for (uint32_t i = 0; writer->columns != NULL && i < writer->schema.count;
         i++) {
        free(writer->columns[i].values);
        free(writer->columns[i].present);
        qres_buffer_free(&writer->columns[i].text);
    }
    free(writer->columns);
    batch_schema_free(&writer->schema);
    qres_buffer_free(&writer->last_key);
    qres_buffer_free(&writer->note);
    free(writer->cells);
    free(writer);
}
