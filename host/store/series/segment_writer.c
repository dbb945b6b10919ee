/*
 * segment_writer.c: writes sorted runs to a new segment.
 *
 * Module: store/series. Spec: spec/series.md 3.
 */
#include "store_series_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "packer.h"
#include "segment_file.h"
#include "series_cursor.h"
#include "utf8.h"

/* A field gets a column if one in so many rows has it, or if fields are few. */
#define DENSE_RATIO      32
#define COLUMN_COUNT_MAX 1024

/* A merge decodes one row group of each segment, and checkpoints are many. */
#define GROUP_CELL_COUNT    (1u << 17)
#define QUICK_CELL_COUNT    (1u << 15)
#define GROUP_ROW_COUNT_MIN 256u
#define GROUP_ROW_COUNT_MAX 32768u
#define GROUP_TEXT_SIZE     ((size_t)4 << 20)

/*
 * A key with so many rows ends its row group. Devices differ in precision and
 * range, and each row group chooses its own encodings.
 */
#define OWN_GROUP_ROW_COUNT 2048

#define SAMPLE_ROW_COUNT 2048
#define SAMPLE_RATIO_MIN 16 /* smaller segments always get the level archive */
#define SAVING_DIVISOR   10

/* Rows go straight to the pending columns of the packer. */
struct segment_writer {
    struct segment_summary summary;
    struct key_table keys;
    struct batch_schema schema;
    bool has_sparse;
    bool tries_levels;
    struct typed_packer packer;
    struct output out;
    char **temporary;     /* of segment_stage_file(); or NULL */
    uint32_t group;       /* that is being filled */
    size_t row_count;     /* of that row group, as are the next two */
    size_t key_row_count; /* of the last key */
    size_t text_size;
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
    schema->fields[column].kind = run_kind_of(type);
    if (type == SERIES_BOOLEAN) {
        schema->types[column].type = QRES_LOGICAL_BOOLEAN;
    }
}

static int make_schema(struct segment_writer *writer) {
    static const char *const names[COLUMN_SPARSE_END] = {
        "time",   "_key",     "_sequence", "_revision", "_field",
        "_float", "_integer", "_unsigned", "_boolean",  "_string"};
    struct segment_summary *summary = &writer->summary;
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
    writer->has_sparse = has_sparse;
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

int segment_writer_open(struct segment_writer **writer, const char *path,
                        const struct segment_summary *outline,
                        struct fault *fault) {
    struct segment_writer *made = calloc(1, sizeof *made);
    struct pack_job job = {.level = outline->is_quick ? QRES_LEVEL_QUICK
                                                      : QRES_LEVEL_ARCHIVE};

    *writer = made;
    if (made == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    made->out.fd = -1;
    if (summary_add_summary(&made->summary, outline) != QRES_OK ||
        make_schema(made) != QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    /* From here on, the summary counts what is written. */
    made->summary.is_quick = outline->is_quick;
    made->tries_levels =
        !outline->is_quick &&
        outline->row_count / SAMPLE_ROW_COUNT >= SAMPLE_RATIO_MIN;
    made->summary.row_count = 0;
    for (uint32_t i = 0; i < made->summary.fields.count; i++) {
        struct field_summary *field = summary_field(&made->summary, i);

        memset(field->counts, 0, sizeof field->counts);
    }
    RETURN_IF_ERROR(output_open(&made->out, path, true, fault));
    job.out = &made->out;
    job.group = (outline->is_quick ? QUICK_CELL_COUNT : GROUP_CELL_COUNT) /
                made->schema.count;
    job.group = job.group < GROUP_ROW_COUNT_MIN   ? GROUP_ROW_COUNT_MIN
                : job.group > GROUP_ROW_COUNT_MAX ? GROUP_ROW_COUNT_MAX
                                                  : job.group;
    return typed_packer_open(&made->packer, &job, &made->schema, fault);
}

/* ---- columns ------------------------------------------------------------ */

/* Appends nulls until a column has so many rows. */
static int pad_column(struct batch_column *column, size_t row_count) {
    size_t first = batch_column_rows(column);
    size_t count = row_count - first;

    if (count == 0) {
        return QRES_OK;
    }
    if (column->kind == QRES_TEXT) {
        RETURN_IF_ERROR(batch_column_put(
            column, &(struct series_value){.type = SERIES_NULL}));
        return count == 1 ? QRES_OK : batch_column_repeat(column, count - 1);
    }
    RETURN_IF_ERROR(qres_buffer_put(&column->marks, NULL, count));
    RETURN_IF_ERROR(
        qres_buffer_put(&column->values, NULL, count * column->width));
    memset(column->marks.data + first, 0, count);
    memset(column->values.data + first * column->width, 0,
           count * column->width);
    return QRES_OK;
}

/* The bytes of the first pending rows at a level; 0 after an error. */
static uint64_t measure_level(struct segment_writer *writer, uint8_t level) {
    struct batch_columns *pending = &writer->packer.pending;
    const struct qres_batch sample = {pending->cells, SAMPLE_ROW_COUNT, 0};
    struct pack_job job = writer->packer.job;
    struct typed_packer packer = {0};
    struct fault ignored = {0};
    struct output out;
    uint64_t size = 0;

    output_memory(&out);
    job.out = &out;
    job.level = level;
    job.group = SAMPLE_ROW_COUNT;
    if (batch_columns_lend(pending, SAMPLE_ROW_COUNT) == QRES_OK &&
        typed_packer_open(&packer, &job, &writer->schema, &ignored) ==
            QRES_OK &&
        typed_packer_push(&packer, &sample, &ignored) == QRES_OK &&
        packer_flush(&packer.packer, &ignored) == QRES_OK) {
        size = out.size;
    }
    typed_packer_close(&packer);
    output_close(&out);
    return size;
}

/* Level archive takes several times as long, so a sample must justify it. */
static void choose_level(struct segment_writer *writer) {
    uint64_t quick = measure_level(writer, QRES_LEVEL_QUICK);

    if (measure_level(writer, QRES_LEVEL_ARCHIVE) >
        quick - quick / SAVING_DIVISOR) {
        writer->packer.job.level = QRES_LEVEL_QUICK;
    }
}

static int end_group(struct segment_writer *writer, struct fault *fault) {
    for (uint32_t i = 0; i < writer->schema.count; i++) {
        RETURN_IF_ERROR(
            pad_column(&writer->packer.pending.of[i], writer->row_count));
    }
    if (writer->group == 0 && writer->tries_levels &&
        writer->row_count >= SAMPLE_ROW_COUNT) {
        choose_level(writer);
    }
    writer->summary.table_row_count += writer->row_count;
    writer->group++;
    writer->row_count = writer->key_row_count = writer->text_size = 0;
    return typed_packer_flush(&writer->packer, fault);
}

/* Sets a string of the last table row. */
static int put_string(struct segment_writer *writer, uint32_t index,
                      struct qres_cell text) {
    struct batch_column *column = &writer->packer.pending.of[index];

    writer->text_size += text.size;
    RETURN_IF_ERROR(pad_column(column, writer->row_count - 1));
    return batch_column_put(
        column, &(struct series_value){.type = SERIES_STRING, .text = text});
}

/* Sets a column of the last `count` table rows. Strings come one at a time. */
static int put_cells(struct segment_writer *writer, uint32_t index,
                     const struct run_column *from, size_t first,
                     size_t count) {
    struct batch_column *column = &writer->packer.pending.of[index];
    size_t value_count = count;

    if (memchr(from->marks + first, 0, count) != NULL) {
        for (size_t i = 0; i < count; i++) {
            value_count -= from->marks[first + i] == 0;
        }
    }
    summary_field(&writer->summary, from->field)->counts[from->type] +=
        value_count;
    if (from->type == SERIES_STRING) {
        return put_string(writer, index, run_value(from, first).text);
    }
    RETURN_IF_ERROR(pad_column(column, writer->row_count - count));
    RETURN_IF_ERROR(
        qres_buffer_put(&column->marks, from->marks + first, count));
    return qres_buffer_put(
        &column->values, (const uint8_t *)from->values + first * column->width,
        count * column->width);
}

/* ---- rows --------------------------------------------------------------- */

/*
 * Adds table rows with the fixed columns, to a new row group if one is due.
 * Lowers `*count` to what the row group holds.
 */
static int begin_rows(struct segment_writer *writer,
                      const struct series_run *run, size_t first, size_t *count,
                      struct fault *fault) {
    const int64_t *fixed[COLUMN_FIELD] = {run->times_ns + first, NULL,
                                          run->sequences + first,
                                          run->revisions + first};
    struct batch_column *columns = writer->packer.pending.of;
    int64_t *keys;

    if (writer->row_count == writer->packer.group_rows ||
        writer->text_size > GROUP_TEXT_SIZE) {
        RETURN_IF_ERROR(end_group(writer, fault));
    }
    if (*count > writer->packer.group_rows - writer->row_count) {
        *count = writer->packer.group_rows - writer->row_count;
    }
    for (unsigned i = 0; i < COLUMN_FIELD; i++) {
        RETURN_IF_ERROR(qres_buffer_put(&columns[i].marks, NULL, *count));
        RETURN_IF_ERROR(qres_buffer_put(&columns[i].values, fixed[i],
                                        *count * sizeof(int64_t)));
        memset(columns[i].marks.data + writer->row_count, 1, *count);
    }
    keys = (void *)columns[COLUMN_KEY].values.data;
    for (size_t i = 0; i < *count; i++) {
        keys[writer->row_count + i] = (int64_t)writer->keys.ends.count - 1;
    }
    writer->row_count += *count;
    writer->key_row_count += *count;
    return key_table_add_rows(
        &writer->keys, writer->group,
        (struct ns_range){fixed[0][0], fixed[0][*count - 1]}, (uint32_t)*count);
}

static uint32_t column_of(const struct segment_writer *writer,
                          const struct run_column *column) {
    return summary_field(&writer->summary, column->field)
        ->columns[column->type];
}

/* A row becomes one for its dense values and one for each sparse value. */
static int put_pieces(struct segment_writer *writer,
                      const struct series_run *run, size_t row,
                      struct fault *fault) {
    bool has_piece = false;
    size_t one = 1;

    for (size_t i = 0; i < run->column_count; i++) {
        const struct run_column *from = &run->columns[i];

        if (from->marks[row] == 0 || column_of(writer, from) == 0) {
            continue;
        }
        /* Merging can give a row more text than a row group holds. */
        if (!has_piece || writer->text_size > GROUP_TEXT_SIZE) {
            RETURN_IF_ERROR(begin_rows(writer, run, row, &one, fault));
        }
        RETURN_IF_ERROR(
            put_cells(writer, column_of(writer, from), from, row, 1));
        has_piece = true;
    }
    for (size_t i = 0; i < run->column_count; i++) {
        const struct run_column *from = &run->columns[i];

        if (from->marks[row] == 0 || column_of(writer, from) != 0) {
            continue;
        }
        if (!writer->has_sparse) {
            return fault_set(fault, QRES_E_DATA,
                             "a value contradicts the series index");
        }
        RETURN_IF_ERROR(begin_rows(writer, run, row, &one, fault));
        RETURN_IF_ERROR(
            put_string(writer, COLUMN_FIELD,
                       name_table_at(&writer->summary.fields, from->field)));
        RETURN_IF_ERROR(put_cells(writer, COLUMN_FIELD + (unsigned)from->type,
                                  from, row, 1));
        has_piece = true;
    }
    return has_piece ? QRES_OK : begin_rows(writer, run, row, &one, fault);
}

static int put_run_rows(struct segment_writer *writer,
                        const struct series_run *run, struct fault *fault) {
    bool has_pieces = false;

    for (size_t i = 0; i < run->column_count; i++) {
        has_pieces |= run->columns[i].type == SERIES_STRING ||
                      column_of(writer, &run->columns[i]) == 0;
    }
    for (size_t row = run->first, count = 1; row < run->end; row += count) {
        if (has_pieces) {
            RETURN_IF_ERROR(put_pieces(writer, run, row, fault));
            continue;
        }
        count = run->end - row;
        RETURN_IF_ERROR(begin_rows(writer, run, row, &count, fault));
        for (size_t i = 0; i < run->column_count; i++) {
            const struct run_column *from = &run->columns[i];

            RETURN_IF_ERROR(
                put_cells(writer, column_of(writer, from), from, row, count));
        }
    }
    return QRES_OK;
}

int segment_writer_put(struct segment_writer *writer,
                       const struct series_run *run, struct fault *fault) {
    size_t key_count = writer->keys.ends.count;
    int result = key_table_add(&writer->keys, run->key);

    if (writer->keys.ends.count != key_count) {
        if (writer->key_row_count >= OWN_GROUP_ROW_COUNT) {
            result = end_group(writer, fault);
        }
        writer->key_row_count = 0;
    }
    for (size_t row = run->first; row < run->end; row++) {
        summary_add_time(&writer->summary, run->times_ns[row]);
        writer->summary.has_readings |=
            run->key.size != 0 && run->revisions[row] <= RUN_NEWER_CLASS;
    }
    return fault_code(
        fault, result == QRES_OK ? put_run_rows(writer, run, fault) : result);
}

int segment_writer_finish(struct segment_writer *writer, uint64_t *size,
                          struct fault *fault) {
    struct pack_counts counts = {0};

    RETURN_IF_ERROR(fault_code(fault, end_group(writer, fault)));
    RETURN_IF_ERROR(fault_code(
        fault, summary_format(&writer->summary, &writer->keys, &writer->note)));
    writer->schema.note = (const char *)writer->note.data;
    RETURN_IF_ERROR(typed_packer_finish(&writer->packer, &counts, fault));
    RETURN_IF_ERROR(writer->temporary != NULL
                        ? output_stage(&writer->out, writer->temporary, fault)
                        : output_commit(&writer->out, fault));
    *size = writer->out.size;
    return QRES_OK;
}

void segment_writer_close(struct segment_writer *writer) {
    if (writer == NULL) {
        return;
    }
    typed_packer_close(&writer->packer);
    output_close(&writer->out);
    batch_schema_free(&writer->schema);
    summary_free(&writer->summary);
    key_table_free(&writer->keys);
    qres_buffer_free(&writer->note);
    free(writer);
}

/* Writes all rows of the sources, and finishes. */
static void copy_sources(struct segment_writer *writer,
                         const struct series_sources *sources,
                         const struct segment_summary *outline, uint64_t *size,
                         struct fault *fault) {
    const struct series_selection all = {.sources = *sources,
                                         .range = ALL_TIME,
                                         .fields = &outline->fields,
                                         .has_sequences = true,
                                         .is_for_storage = true};
    struct series_cursor *cursor = NULL;
    const struct series_run *run;

    if (series_cursor_open(&cursor, &all, fault) == QRES_OK) {
        while ((run = series_cursor_next(cursor)) != NULL) {
            (void)segment_writer_put(writer, run, fault);
        }
        if (fault->result == QRES_OK) {
            (void)segment_writer_finish(writer, size, fault);
        }
    }
    series_cursor_close(cursor);
}

int segment_stage_file(const char *path, const struct series_sources *sources,
                       const struct segment_summary *outline, uint64_t *size,
                       char **temporary, struct fault *fault) {
    struct segment_writer *writer;

    if (segment_writer_open(&writer, path, outline, fault) == QRES_OK) {
        writer->temporary = temporary;
        copy_sources(writer, sources, outline, size, fault);
    }
    segment_writer_close(writer);
    return fault->result;
}

int segment_write_file(const char *path, const struct series_sources *sources,
                       const struct segment_summary *outline, uint64_t *size,
                       struct fault *fault) {
    return segment_stage_file(path, sources, outline, size, NULL, fault);
}

int segment_write(const struct segment_list *list, struct segment *segment,
                  const struct series_sources *sources,
                  const struct segment_summary *outline, struct fault *fault) {
    char *path = segment_path(list, segment);
    int result = path == NULL ? fault_memory(fault)
                              : segment_write_file(path, sources, outline,
                                                   &segment->size, fault);

    free(path);
    return result;
}
