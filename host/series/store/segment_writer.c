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

struct segment_writer {
    struct segment_summary *summary;
    struct batch_schema schema;
    struct batch_columns columns; /* rows that wait for the packer */
    struct batch_value *cells;    /* [schema.count], the next row */
    size_t text_size;             /* of the strings in `columns` */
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
    writer->cells = calloc(count, sizeof *writer->cells);
    return schema->lacks_memory || writer->cells == NULL
               ? QRES_E_MEMORY
               : batch_columns_reset(&writer->columns, schema->fields, count);
}

int segment_writer_open(struct segment_writer **writer, const char *path,
                        struct segment_summary *summary, struct fault *fault) {
    struct segment_writer *made = calloc(1, sizeof *made);
    struct pack_job job = {.level = QRES_LEVEL_ARCHIVE};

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
    return typed_packer_open(&made->packer, &job, &made->schema, fault);
}

/* ---- rows --------------------------------------------------------------- */

static int push_columns(struct segment_writer *writer, struct fault *fault) {
    struct batch_columns *columns = &writer->columns;
    const struct qres_batch batch = {columns->cells,
                                     batch_column_rows(columns->of), 0};
    int result = batch_columns_lend(columns, (size_t)batch.row_count);

    if (result == QRES_OK) {
        result = typed_packer_push(&writer->packer, &batch, fault);
    }
    writer->text_size = 0;
    return result == QRES_OK
               ? batch_columns_reset(columns, writer->schema.fields,
                                     columns->count)
               : result;
}

static int end_group(struct segment_writer *writer, struct fault *fault) {
    struct segment_summary *summary = writer->summary;
    struct group_summary *group = &writer->group;

    group->last_key = name_table_add(
        &summary->keys,
        (struct qres_cell){writer->last_key.data, writer->last_key.size});
    if (group->first_key == NAME_NONE || group->last_key == NAME_NONE ||
        qres_buffer_put(&summary->groups, group, sizeof *group) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    *group = (struct group_summary){.first_row =
                                        group->first_row + group->row_count};
    return push_columns(writer, fault);
}

static int extend_group(struct segment_writer *writer,
                        const struct series_row *head) {
    struct group_summary *group = &writer->group;

    if (group->row_count++ == 0) {
        group->first_key = name_table_add(&writer->summary->keys, head->key);
        group->first_ns = group->last_ns = head->time_ns;
    }
    if (head->time_ns < group->first_ns) {
        group->first_ns = head->time_ns;
    }
    if (head->time_ns > group->last_ns) {
        group->last_ns = head->time_ns;
    }
    writer->last_key.size = 0;
    return qres_buffer_put(&writer->last_key, head->key.text, head->key.size);
}

static struct batch_value integer_cell(int64_t integer) {
    return (struct batch_value){.form = BATCH_INTEGER, .integer = integer};
}

static struct batch_value text_cell(struct qres_cell text) {
    return (struct batch_value){.form = BATCH_TEXT, .text = text};
}

static struct batch_value value_cell(struct series_value value) {
    if (value.type == SERIES_FLOAT) {
        return (struct batch_value){.form = BATCH_REAL, .real = value.real};
    }
    if (value.type == SERIES_UNSIGNED && value.integer < 0) {
        return (struct batch_value){.form = BATCH_LARGE,
                                    .integer = value.integer};
    }
    return value.type == SERIES_STRING ? text_cell(value.text)
                                       : integer_cell(value.integer);
}

/* Appends writer->cells and resets them to null. */
static int put_cells(struct segment_writer *writer,
                     const struct series_row *head, struct fault *fault) {
    struct batch_value *cells = writer->cells;
    int result = extend_group(writer, head);

    cells[COLUMN_TIME] = integer_cell(head->time_ns);
    cells[COLUMN_KEY] = text_cell(head->key);
    cells[COLUMN_SEQUENCE] = integer_cell((int64_t)head->sequence);
    cells[COLUMN_REVISION] = integer_cell(
        head->has_own_time ? (int64_t)(head->revision - head->sequence) : -1);
    for (uint32_t i = 0; i < writer->schema.count && result == QRES_OK; i++) {
        result = batch_column_put(&writer->columns.of[i], &cells[i]);
        writer->text_size += cells[i].text.size;
        cells[i] = (struct batch_value){.form = BATCH_NULL};
    }
    if (result != QRES_OK) {
        return result;
    }
    if (writer->group.row_count == writer->packer.group_rows) {
        return end_group(writer, fault);
    }
    return writer->text_size > GROUP_TEXT_SIZE ? push_columns(writer, fault)
                                               : QRES_OK;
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
    size_t text_size = 0;
    int result = QRES_OK;

    for (uint32_t i = 0; i < row->value_count && result == QRES_OK; i++) {
        const struct set_value *value =
            &row_set_values(set)[row->first_value + i];
        uint32_t column = column_of(writer, value);

        /* Merging can give a row more text than a row group holds. */
        if (column != 0 && text_size > GROUP_TEXT_SIZE) {
            result = put_cells(writer, &head, fault);
            text_size = 0;
        }
        if (column != 0) {
            writer->cells[column] = value_cell(row_set_value(set, value));
            text_size += writer->cells[column].text.size;
            sparse_count--;
        }
    }
    if (result == QRES_OK &&
        (sparse_count == 0 || sparse_count != row->value_count)) {
        result = put_cells(writer, &head, fault);
    }
    for (uint32_t i = 0; sparse_count != 0 && result == QRES_OK; i++) {
        const struct set_value *value =
            &row_set_values(set)[row->first_value + i];

        if (column_of(writer, value) == 0) {
            writer->cells[COLUMN_FIELD] = text_cell(
                name_table_at(&writer->summary->fields, value->field));
            writer->cells[COLUMN_FIELD + value->type] =
                value_cell(row_set_value(set, value));
            result = put_cells(writer, &head, fault);
            sparse_count--;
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
    batch_columns_free(&writer->columns);
    batch_schema_free(&writer->schema);
    qres_buffer_free(&writer->last_key);
    qres_buffer_free(&writer->note);
    free(writer->cells);
    free(writer);
}
