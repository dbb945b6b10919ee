/*
 * unpacker.c: the groups of a .qres file back to interleaved samples.
 *
 * Module: file/read.
 */
#include "file_read_private.h"

#include "base_collections.h"
#include "base_platform.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "native_only.h"
#include "thread_pool.h"
#include "unpacker.h"

/* Interleaving holds a row group twice, so larger ones are decoded in place. */
#define INTERLEAVED_SIZE_MAX ((size_t)8 << 20)

/* The header of an array to which rows were appended is in the last note. */
static int find_last_note(struct restorer *restorer, struct qres_array *array,
                          struct fault *fault) {
    struct input in = *restorer->job->in;
    struct group_index index;
    struct file_reader reader;
    struct source_format source;
    int result = group_index_read(&index, &in, GROUP_INDEX_NO_COLUMN, fault);

    if (result == QRES_OK &&
        index.schema_offset > restorer->reader.schema_offset) {
        result = file_reader_start(&reader, &in, NULL, index.schema_offset,
                                   &source, fault);
        if (result == QRES_OK) {
            qres_array_free(array);
            result =
                qres_array_unpack(array, source.detail, source.detail_size);
        }
        file_reader_close(&reader);
    }
    group_index_free(&index);
    return result;
}

/* Whether the schema holds what the header promises. */
static bool is_array_of(const struct qres_array *array,
                        const struct qres_schema *schema) {
    bool fits = array->channels == schema->column_count;

    for (uint32_t i = 0; fits && i < schema->column_count; i++) {
        fits = schema->columns[i].type == array->type;
    }
    return fits;
}

static int write_head(struct restorer *restorer, struct fault *fault) {
    struct qres_array *array = &restorer->npy.array;
    int result = qres_array_unpack(array, restorer->source.detail,
                                   restorer->source.detail_size);

    if (result == QRES_OK && restorer->job->in->can_seek) {
        result = find_last_note(restorer, array, fault);
    }
    if (result != QRES_OK || !is_array_of(array, &restorer->reader.schema)) {
        return fault_at(fault, QRES_E_DATA, restorer->chunk.offset,
                        "corrupt SCHEMA chunk: invalid NumPy header");
    }
    if (NATIVE_ONLY(restorer->job->reserves) &&
        array->rows < SIZE_MAX / 2 / qres_array_row_size(array)) {
        size_t size =
            array->head.size + (size_t)array->rows * qres_array_row_size(array);

        platform_hint_huge_pages(output_room(restorer->job->out, size), size);
    }
    return output_write(restorer->job->out, array->head.data, array->head.size,
                        fault);
}

/* ---- text --------------------------------------------------------------- */

static int write_text(void *context, const uint8_t *text, size_t size) {
    struct restorer *restorer = context;

    return rewritten_write(&restorer->spelled, restorer->job->out, text, size,
                           restorer->fault);
}

static int open_text(struct restorer *restorer, struct fault *fault) {
    struct text_encoding stored =
        table_encoding_stored(&restorer->reader.schema);
    int result = rewritten_open(&restorer->spelled, &restorer->source, fault);

    (void)snprintf(restorer->counts->encoding, ENCODING_NAME_SIZE, "%s",
                   stored.is_given ? text_encoding_name(&stored) : "");
    if (result == QRES_OK) {
        result = qres_table_decoder_open(
            &restorer->text, &restorer->table.dialect, write_text, restorer);
    }
    if (result == QRES_OK) {
        result = qres_table_decoder_finish(restorer->text); /* the head */
    }
    return result == QRES_OK || fault->result != QRES_OK
               ? result
               : fault_set(fault, result, "cannot restore the text: %s",
                           qres_result_text(result));
}

/* As restore_rows() does it, and the main loop behind that. */
static int take_text(void *context, const struct text_group *group,
                     struct fault *fault) {
    struct restorer *restorer = context;
    const struct unpack_job *job = restorer->job;
    int result = write_text(restorer, group->text, group->size);

    if (result != QRES_OK || group->result != QRES_OK) {
        return result;
    }
    restorer->counts->rows += group->rows;
    restorer->counts->groups++;
    return progress_tell(&job->progress, group->offset, job->in->size, fault);
}

static int restore_rows(struct restorer *restorer, struct fault *fault) {
    int result;

    if (NATIVE_ONLY(restorer->is_parallel)) {
        return text_pipeline_run(&restorer->reader, &restorer->chunk,
                                 restorer->job->threads, take_text, restorer,
                                 fault);
    }
    result = table_restorer_group(&restorer->table, &restorer->reader,
                                  &restorer->chunk, NULL, fault);
    if (result == QRES_OK) {
        result = table_restorer_write(&restorer->table, restorer->text,
                                      &restorer->chunk, fault);
    }
    if (result == QRES_OK) {
        restorer->counts->rows += restorer->table.group.rows;
        restorer->counts->groups++;
    }
    return result;
}

static int open_typed(struct restorer *restorer, struct fault *fault) {
    struct format_writer *writer = &restorer->export.writer;
    int result;

    writer->format = &csv_format;
    writer->out = restorer->job->out;
    writer->fault = fault;
    result = typed_export_open(&restorer->export, &restorer->typed, NULL,
                               restorer->typed.schema.count);
    return result == QRES_OK ? fault_code(fault, csv_format.begin(writer))
                             : result;
}

static int restore_typed(struct restorer *restorer, struct fault *fault) {
    int result = typed_table_group(&restorer->typed, &restorer->reader,
                                   &restorer->chunk, fault);

    if (result == QRES_OK) {
        result = typed_export_group(&restorer->export, &restorer->typed,
                                    &restorer->reader, NULL);
    }
    if (result == QRES_OK) {
        restorer->counts->rows += restorer->typed.rows;
        restorer->counts->groups++;
    }
    return result;
}

static int begin(struct restorer *restorer, struct fault *fault) {
    enum source_kind wanted = restorer->job->wanted;
    int result = QRES_OK;

    if (!restorer->begun) {
        result = source_format_read(&restorer->reader.schema, &restorer->source,
                                    fault);
    }
    if (result == QRES_OK && restorer->source.kind == SOURCE_CSV) {
        restorer->counts->is_text = true;
        result =
            table_restorer_schema(&restorer->table, &restorer->reader, fault);
    }
    if (result == QRES_OK && restorer->source.kind == SOURCE_TYPED) {
        result = typed_table_schema(&restorer->typed, &restorer->reader, fault);
    }
    if (result != QRES_OK || restorer->begun) {
        return result;
    }
    restorer->begun = true;
    if (NATIVE_ONLY(restorer->job->form != QRES_ORIGINAL &&
                    restorer->job->form != source_form(&restorer->source))) {
        return fault_set(fault, QRES_E_ARG,
                         "cannot convert a file from a pipe to the format of "
                         "the output's extension; specify the file by name, "
                         "or use `qres cat`");
    }
    if (restorer->source.kind == SOURCE_TYPED &&
        (wanted == SOURCE_COUNT || wanted == SOURCE_CSV)) {
        return open_typed(restorer, fault);
    }
    if (wanted != SOURCE_COUNT && wanted != restorer->source.kind &&
        (wanted != SOURCE_RAW || restorer->source.kind != SOURCE_NPY)) {
        return fault_set(
            fault, QRES_E_ARG,
            "the file was created from %s input and cannot be restored as %s; "
            "keep the original extension, or convert it with `qres cat`",
            source_suffix(restorer->source.kind), source_suffix(wanted));
    }
    if (restorer->source.kind == SOURCE_CSV) {
        return open_text(restorer, fault);
    }
    return restorer->source.kind == SOURCE_NPY && wanted != SOURCE_RAW
               ? write_head(restorer, fault)
               : QRES_OK;
}

/* ---- samples ------------------------------------------------------------ */

static int make_room(struct restorer *restorer, size_t rows, size_t row_size) {
    restorer->rows = output_room(restorer->job->out, rows * row_size);
    if (restorer->rows == NULL) {
        RETURN_IF_ERROR(ARRAY_RESIZE(&restorer->own_rows, rows * row_size));
        restorer->rows = restorer->own_rows.items;
    }
    return ARRAY_RESIZE(&restorer->cells, rows);
}

/* The width of all samples; 0 if the columns differ. */
static size_t common_width(const struct qres_schema *schema) {
    for (uint32_t i = 1; i < schema->column_count; i++) {
        if (schema->columns[i].type != schema->columns[0].type) {
            return 0;
        }
    }
    return qres_type_width((enum qres_type)schema->columns[0].type);
}

/* Pages decode fastest into contiguous columns, which are then interleaved. */
static int decode_sample_rows(struct restorer *restorer,
                              const struct file_group *group, size_t row_size,
                              struct fault *fault) {
    struct file_reader *reader = &restorer->reader;
    struct file_samples samples = {.cells = restorer->cells.items};
    struct sample_columns columns = {.width = common_width(&reader->schema),
                                     .count = reader->schema.column_count,
                                     .row_count = group->view.row_count};

    if (columns.count == 1 || columns.width == 0 ||
        columns.row_count * row_size > INTERLEAVED_SIZE_MAX) {
        samples.bytes = restorer->rows;
        samples.row_size = row_size;
        return file_reader_columns(reader, group, &samples, fault);
    }
    /* An odd multiple of 16 rows spreads the columns over the cache sets. */
    samples.array_rows = ((columns.row_count + 15) / 16 | 1) * 16;
    restorer->columns.size = 0;
    if (qres_buffer_put(&restorer->columns, NULL,
                        samples.array_rows * row_size + 63) != QRES_OK) {
        return fault_memory(fault);
    }
    samples.bytes = restorer->columns.data;
    samples.bytes += (0 - (uintptr_t)samples.bytes) % 64; /* a cache line */
    RETURN_IF_ERROR(file_reader_columns(reader, group, &samples, fault));
    columns.bytes = samples.bytes;
    columns.stride = samples.array_rows * columns.width;
    interleave_samples(&columns, restorer->rows);
    return QRES_OK;
}

static int restore_samples(struct restorer *restorer, struct fault *fault) {
    const struct qres_schema *schema = &restorer->reader.schema;
    struct file_group group;
    size_t row_size = 0;
    int result =
        file_reader_group(&restorer->reader, &restorer->chunk, &group, fault);

    for (uint32_t i = 0; i < schema->column_count; i++) {
        row_size += qres_type_width((enum qres_type)schema->columns[i].type);
    }
    if (result == QRES_OK && row_size == 0) {
        return fault_at(fault, QRES_E_DATA, restorer->chunk.offset,
                        "corrupt GROUP chunk: no numeric columns");
    }
    if (result == QRES_OK) {
        result = fault_code(
            fault, make_room(restorer, group.view.row_count, row_size));
    }
    if (result == QRES_OK) {
        result = decode_sample_rows(restorer, &group, row_size, fault);
    }
    if (result == QRES_OK) {
        restorer->counts->rows += group.view.row_count;
        restorer->counts->groups++;
        result = npy_output_write(&restorer->npy, restorer->rows,
                                  group.view.row_count, row_size,
                                  restorer->job->out, fault);
    }
    return result;
}

static int restore_chunk(struct restorer *restorer, struct fault *fault) {
    switch (restorer->chunk.view.type) {
    case QRES_CHUNK_SCHEMA:
        return begin(restorer, fault);
    case QRES_CHUNK_GROUP:
        return restorer->source.kind == SOURCE_CSV
                   ? restore_rows(restorer, fault)
               : restorer->source.kind == SOURCE_TYPED
                   ? restore_typed(restorer, fault)
                   : restore_samples(restorer, fault);
    default:
        return QRES_OK;
    }
}

/*
 * Threads take groups of text side by side where there are several, else the
 * pages of one.
 */
static int next_chunk(struct restorer *restorer, struct fault *fault) {
    const struct qres_crew none = {0};
    struct qres_crew crew = qres_threads_crew(restorer->job->threads);

    restorer->is_parallel = crew.worker_count > 1 && restorer->text != NULL &&
                            file_reader_has_groups(&restorer->reader);
    file_reader_lend(&restorer->reader, restorer->is_parallel ? &none : &crew);
    return file_reader_next(&restorer->reader, &restorer->chunk, fault);
}

int unpack(const struct unpack_job *job, struct unpack_counts *counts,
           struct fault *fault) {
    struct restorer restorer = {0};
    int result;

    QRES_ASSERT(job->wanted <= SOURCE_COUNT && job->out != NULL);
    memset(counts, 0, sizeof *counts);
    restorer.job = job;
    restorer.counts = counts;
    restorer.fault = fault;
    result = file_reader_open(&restorer.reader, job->in, job->prior, fault);
    while (result == QRES_OK) {
        result = next_chunk(&restorer, fault);
        if (result != QRES_OK || restorer.chunk.view.type == 0) {
            break;
        }
        result = restore_chunk(&restorer, fault);
        if (result == QRES_OK) {
            result = progress_tell(&job->progress, restorer.reader.offset,
                                   job->in->size, fault);
        }
    }
    if (result == QRES_OK && restorer.text != NULL) {
        result = qres_table_decoder_finish(restorer.text);
        if (result == QRES_OK) {
            result = rewritten_finish(&restorer.spelled, job->out, fault);
        }
    }
    if (result == QRES_OK && !restorer.reader.is_complete) {
        result = fault_at(fault, QRES_E_END, restorer.reader.offset,
                          "truncated file: missing END chunk");
    }
    if (result == QRES_OK && restorer.source.kind == SOURCE_NPY &&
        job->wanted != SOURCE_RAW && counts->rows != restorer.npy.array.rows) {
        result =
            fault_set(fault, QRES_E_DATA,
                      job->in->can_seek
                          ? "corrupt file: the row count does not match the "
                            "stored NumPy header"
                          : "a NumPy array with appended rows cannot be "
                            "restored from a pipe; specify the file by name");
    }
    if (result == QRES_OK) {
        result = npy_output_finish(&restorer.npy, job->out, fault);
    }
    npy_output_close(&restorer.npy);
    qres_table_decoder_close(restorer.text);
    table_restorer_close(&restorer.table);
    typed_export_close(&restorer.export);
    typed_table_close(&restorer.typed);
    rewritten_close(&restorer.spelled);
    file_reader_close(&restorer.reader);
    ARRAY_FREE(&restorer.cells);
    ARRAY_FREE(&restorer.own_rows);
    qres_buffer_free(&restorer.columns);
    return result;
}
