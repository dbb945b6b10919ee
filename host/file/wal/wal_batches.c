/*
 * wal_batches.c: column batches as lines of a write-ahead log.
 *
 * Module: file/wal. Spec: spec/table.md 10.4. The log holds whole lines without
 * zero bytes, so binary records are in base64.
 */
#include "file_wal_private.h"

#include <string.h>

#include "append_job.h"
#include "base64.h"
#include "typed_table.h"

/* A line has at most this many rows. */
#define LINE_ROWS_MAX QRES_ROWS_MAX

/* ---- lines -------------------------------------------------------------- */

/* Appends `bytes` as a line of base64 without padding, and empties them. */
static int put_base64_line(struct qres_buffer *bytes, struct qres_buffer *out) {
    size_t size = BASE64_ENCODED_SIZE(bytes->size);

    if (qres_buffer_put(out, NULL, size + 1) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    base64_encode((struct qres_cell){bytes->data, bytes->size},
                  out->data + out->size - size - 1);
    out->data[out->size - 1] = '\n';
    bytes->size = 0;
    return QRES_OK;
}

/* Decodes and removes the first line of `lines`. */
static int take_base64_line(struct qres_cell *lines, struct qres_buffer *bytes,
                            struct qres_reader *in) {
    const uint8_t *end = memchr(lines->text, '\n', lines->size);
    size_t size = end != NULL ? (size_t)(end - lines->text) : 0;

    bytes->size = 0;
    if (size == 0 || qres_buffer_put(bytes, NULL, size) != QRES_OK) {
        return size == 0 ? QRES_E_DATA : QRES_E_MEMORY;
    }
    bytes->size = BASE64_DECODED_SIZE(size);
    if (!base64_decode((struct qres_cell){lines->text, size}, bytes->data)) {
        return QRES_E_DATA;
    }
    *lines = (struct qres_cell){end + 1, lines->size - size - 1};
    qres_reader_init(in, bytes->data, bytes->size);
    return QRES_OK;
}

/* ---- writing ------------------------------------------------------------ */

int wal_batches_put_schema(const struct batch_schema *schema, bool has_extras,
                           struct qres_buffer *out) {
    const struct typed_storage exact = {0};
    struct qres_buffer bytes = {0};
    struct qres_buffer record = {0};
    int result = qres_buffer_varint(&bytes, schema->count);

    for (uint32_t i = 0; i < schema->count && result == QRES_OK; i++) {
        const char *name = schema->fields[i].name;

        record.size = 0;
        result = typed_field_pack(schema, i, &exact, &record);
        if (result == QRES_OK) {
            result =
                qres_buffer_put_sized(&bytes, name, typed_short_name(name));
        }
        if (result == QRES_OK) {
            result = qres_buffer_put_sized(&bytes, record.data, record.size);
        }
    }
    if (result == QRES_OK && has_extras) {
        result = typed_extras_pack(schema, &bytes);
    }
    if (result == QRES_OK) {
        result = put_base64_line(&bytes, out);
    }
    qres_buffer_free(&bytes);
    qres_buffer_free(&record);
    return result;
}

int wal_batches_put_rows(const struct batch_schema *schema,
                         const struct qres_batch *batch,
                         struct qres_buffer *out) {
    struct qres_buffer bytes = {0};
    int result = QRES_OK;

    for (uint64_t first = 0; first < batch->row_count && result == QRES_OK;
         first += LINE_ROWS_MAX) {
        uint64_t left = batch->row_count - first;
        size_t count = left < LINE_ROWS_MAX ? (size_t)left : LINE_ROWS_MAX;

        result = qres_buffer_varint(&bytes, count);
        for (uint32_t i = 0; i < schema->count && result == QRES_OK; i++) {
            result = batch_cells_pack(schema->fields[i].kind, &batch->cells[i],
                                      first, count, &bytes);
        }
        if (result == QRES_OK) {
            result = put_base64_line(&bytes, out);
        }
    }
    qres_buffer_free(&bytes);
    return result;
}

/* ---- reading ------------------------------------------------------------ */

static int read_schema_line(struct qres_reader *in,
                            struct batch_schema *schema) {
    uint32_t count = (uint32_t)qres_reader_size(in, BATCH_COLUMNS_MAX);
    int result = count != 0 ? batch_schema_open(schema, count) : QRES_E_DATA;

    for (uint32_t i = 0; i < count && result == QRES_OK; i++) {
        struct qres_column record = {0};
        struct typed_storage storage;

        record.name_size = (uint16_t)qres_reader_size(in, QRES_NAME_MAX);
        record.name = qres_reader_bytes(in, record.name_size);
        record.note_size = (uint32_t)qres_reader_size(in, QRES_NOTE_MAX);
        record.note = qres_reader_bytes(in, record.note_size);
        result = in->error != QRES_OK
                     ? in->error
                     : typed_field_unpack(&record, &storage, schema, i);
    }
    return result == QRES_OK
               ? typed_extras_unpack(
                     schema, (struct qres_cell){in->data + in->position,
                                                in->size - in->position})
               : result;
}

/* The log of another table must not be added to this one. */
static bool has_same_columns(const struct batch_schema *schema,
                             const struct append_job *job) {
    const struct qres_schema *stored = job->tail.schema;
    bool is_same = job->tail.source.kind == SOURCE_TYPED &&
                   stored->column_count == schema->count + 1;

    for (uint32_t i = 0; is_same && i < schema->count; i++) {
        const struct qres_column *column = &stored->columns[i];
        const char *name = schema->fields[i].name;

        is_same = column->name_size == typed_short_name(name) &&
                  memcmp(column->name, name, column->name_size) == 0;
    }
    return is_same;
}

static int push_rows_line(struct qres_reader *in, struct typed_packer *packer,
                          struct batch_columns *columns, struct fault *fault) {
    const struct batch_schema *schema = packer->schema;
    size_t count = qres_reader_size(in, LINE_ROWS_MAX);
    int result = batch_columns_reset(columns, schema->fields, schema->count);
    const struct qres_batch batch = {columns->cells, count, 0};

    for (uint32_t i = 0; i < schema->count && result == QRES_OK; i++) {
        result = batch_column_unpack(&columns->of[i], in, count);
    }
    if (result == QRES_OK) {
        result = in->position == in->size ? batch_columns_lend(columns, count)
                                          : QRES_E_DATA;
    }
    if (result == QRES_OK) {
        result = batch_check_cells(schema, &batch, 0, TYPED_STRINGS_MAX, fault);
    }
    return result == QRES_OK ? typed_packer_push(packer, &batch, fault)
                             : result;
}

int wal_batches_pack(struct qres_cell lines, struct append_job *job,
                     struct pack_job *next, struct fault *fault) {
    struct batch_schema schema = {0};
    struct typed_packer packer = {.chooses_time = true, .checks_times = true};
    struct batch_columns columns = {0};
    struct qres_buffer bytes = {0};
    struct pack_counts counts;
    struct qres_reader in;
    int result = take_base64_line(&lines, &bytes, &in);

    if (result == QRES_OK) {
        result = read_schema_line(&in, &schema);
    }
    if (result == QRES_OK && job != NULL) {
        result = has_same_columns(&schema, job)
                     ? append_job_continue(job, next, fault)
                     : fault_set(fault, QRES_E_DATA,
                                 "the write-ahead log (-tail) has different "
                                 "columns from the file; move it elsewhere to "
                                 "use the file without its rows");
    }
    if (result == QRES_OK) {
        result = typed_packer_open(&packer, next, &schema, fault);
    }
    while (result == QRES_OK && lines.size != 0) {
        result = take_base64_line(&lines, &bytes, &in);
        if (result == QRES_OK) {
            result = push_rows_line(&in, &packer, &columns, fault);
        }
    }
    if (result == QRES_OK) {
        result = typed_packer_finish(&packer, &counts, fault);
    }
    typed_packer_close(&packer);
    batch_columns_free(&columns);
    batch_schema_free(&schema);
    qres_buffer_free(&bytes);
    return result == QRES_OK || result == QRES_E_MEMORY
               ? fault_code(fault, result)
               : fault_set(fault, result,
                           "the write-ahead log (-tail) is corrupt; move it "
                           "elsewhere to use the file without its rows");
}
