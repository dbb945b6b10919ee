/*
 * merge_output.c: writes the selected rows, between the copied row groups.
 *
 * Module: file/dataset. Spec: spec/format.md 3. Each run of other rows is
 * encoded as an append to an empty scratch file. The row groups of both sources
 * then get new schema versions, and a new index.
 */
#include <string.h>

#include "compress_job.h"
#include "merge_private.h"

#define INDEX_GROUP_COUNT 256 /* the limit of the format */
#define INDEX_SIZE_MAX    65536
/* From this file size on, a text table gets a schema record. */
#define RECORD_FILE_SIZE_MIN 65536

struct splice {
    struct merge_job *merge;
    const struct qres_buffer *notes;
    uint16_t format;
    struct qres_buffer chunk;  /* the last one that was read */
    struct qres_buffer packed; /* to be written */
    struct qres_buffer schema; /* the payload in force, without its version */
    uint64_t source_schema;    /* its offset in the current source; or 0 */
    uint64_t schema_offset;
    uint32_t schema_count;
    struct qres_buffer entries; /* of the next INDEX */
    uint32_t entry_count;
    uint64_t entry_offset; /* of the last listed row group */
    uint64_t index_offset;
    uint64_t indexed_rows;
    uint64_t row_count;
    struct page_directory_writer directory;
};

/* ---- chunks ------------------------------------------------------------- */

static int put_chunks(struct splice *splice, const uint8_t *bytes,
                      size_t size) {
    RETURN_IF_ERROR(page_directory_add(&splice->directory, bytes, size));
    return output_write(&splice->merge->out, bytes, size,
                        &splice->merge->fault);
}

/* The payload consists of some varints and the rest. */
static int put_chunk(struct splice *splice, unsigned type, const uint64_t *head,
                     size_t count, struct qres_cell rest) {
    struct qres_buffer *packed = &splice->packed;
    size_t size;

    packed->size = 0;
    for (size_t i = 0; i < count; i++) {
        /* cppcheck-suppress objectIndex ; a single value has the count 1 */
        RETURN_IF_ERROR(qres_buffer_varint(packed, head[i]));
    }
    RETURN_IF_ERROR(qres_buffer_put(packed, rest.text, rest.size));
    size = packed->size;
    RETURN_IF_ERROR(qres_buffer_put(packed, NULL, QRES_CHUNK_EXTRA));
    RETURN_IF_ERROR(qres_chunk_pack(type, packed->data, size, packed->data,
                                    packed->size, &size));
    return put_chunks(splice, packed->data, size);
}

/* Verifies a SCHEMA or GROUP chunk, and splits its payload at the version. */
static int read_versioned(struct splice *splice, const struct input *in,
                          uint64_t offset, unsigned type, uint64_t *version,
                          struct qres_cell *rest) {
    struct fault *fault = &splice->merge->fault;
    struct qres_buffer *chunk = &splice->chunk;
    struct qres_chunk_view view;
    struct qres_reader reader;
    struct chunk_head head;

    chunk->size = 0;
    if (chunk_head_read(in, offset, &head, fault) && head.type == type) {
        RETURN_IF_ERROR(qres_buffer_put(chunk, NULL, (size_t)head.size));
        RETURN_IF_ERROR(input_read_at(in, offset, chunk->data, chunk->size,
                                      &chunk->size, fault));
    }
    if (chunk->size == 0 ||
        qres_chunk_unpack(chunk->data, chunk->size, chunk->size + 64, &view) !=
            QRES_OK) {
        return fault_at(fault, QRES_E_CHECKSUM, offset, "corrupt %s chunk",
                        type == QRES_CHUNK_GROUP ? "GROUP" : "SCHEMA");
    }
    qres_reader_init(&reader, view.payload, view.payload_size);
    *version = qres_reader_varint(&reader);
    *rest = (struct qres_cell){view.payload + reader.position,
                               view.payload_size - reader.position};
    return reader.error;
}

static int copy_schema(struct splice *splice, const struct input *in,
                       uint64_t offset) {
    struct qres_cell rest = {0};
    uint64_t version;

    if (offset == splice->source_schema) {
        return QRES_OK;
    }
    splice->source_schema = offset;
    RETURN_IF_ERROR(
        read_versioned(splice, in, offset, QRES_CHUNK_SCHEMA, &version, &rest));
    if (qres_cell_same(rest, qres_buffer_view(&splice->schema))) {
        return QRES_OK;
    }
    splice->schema.size = 0;
    RETURN_IF_ERROR(qres_buffer_put(&splice->schema, rest.text, rest.size));
    splice->schema_offset = splice->merge->out.size;
    version = splice->schema_count++;
    return put_chunk(splice, QRES_CHUNK_SCHEMA, &version, 1, rest);
}

/* ---- the index ---------------------------------------------------------- */

static int put_index(struct splice *splice) {
    const uint64_t head[] = {splice->index_offset, splice->indexed_rows,
                             splice->directory.column_count,
                             splice->entry_count};
    const struct qres_cell entries = qres_buffer_view(&splice->entries);

    splice->index_offset = splice->merge->out.size;
    splice->indexed_rows = splice->row_count;
    splice->entries.size = splice->entry_offset = splice->entry_count = 0;
    return put_chunk(splice, QRES_CHUNK_INDEX, head, 4, entries);
}

/* Results are combined with |, because the only error is QRES_E_MEMORY. */
static int list_group(struct splice *splice, const struct indexed_group *group,
                      uint64_t offset) {
    struct qres_buffer *out = &splice->entries;
    int result = qres_buffer_varint(out, offset - splice->entry_offset);

    result |= qres_buffer_varint(out, splice->schema_offset);
    result |= qres_buffer_varint(out, splice->merge->out.size - offset);
    result |= qres_buffer_varint(out, group->group.row_count);
    for (uint32_t i = 0; i < group->column_count; i++) {
        const struct qres_index_column *column = &group->columns[i];

        result |= qres_buffer_varint(out, column->page_size);
        result |= qres_buffer_varint(out, column->missing);
        result |= qres_buffer_varint(out, column->has_range);
        if (column->has_range != 0) {
            result |= qres_buffer_varint(out, qres_zigzag(column->min));
            result |= qres_buffer_varint(out, (uint64_t)column->max -
                                                  (uint64_t)column->min);
        }
    }
    splice->entry_offset = offset;
    splice->entry_count++;
    splice->row_count += group->group.row_count;
    return result;
}

/* ---- row groups --------------------------------------------------------- */

static bool is_text_table(const struct merge_job *merge) {
    return merge->first->printer.source.kind == SOURCE_CSV;
}

static int copy_group(struct splice *splice, const struct input *in,
                      const struct indexed_group *group) {
    bool is_first = splice->row_count == 0;
    struct qres_cell rest = {0};
    uint64_t stored = 0;
    uint64_t version;
    uint64_t offset;

    if (splice->entry_count == INDEX_GROUP_COUNT ||
        splice->entries.size > INDEX_SIZE_MAX) {
        RETURN_IF_ERROR(put_index(splice));
    }
    RETURN_IF_ERROR(copy_schema(splice, in, group->group.schema_offset));
    RETURN_IF_ERROR(read_versioned(splice, in, group->group.offset,
                                   QRES_CHUNK_GROUP, &stored, &rest));
    offset = splice->merge->out.size;
    version = splice->schema_count - 1;
    RETURN_IF_ERROR(
        stored == version
            ? put_chunks(splice, splice->chunk.data, splice->chunk.size)
            : put_chunk(splice, QRES_CHUNK_GROUP, &version, 1, rest));
    RETURN_IF_ERROR(list_group(splice, group, offset));
    /* A truncated text table keeps its notes. */
    return is_first && is_text_table(splice->merge)
               ? put_chunks(splice, splice->notes->data, splice->notes->size)
               : QRES_OK;
}

static int copy_stored_group(struct splice *splice, const uint8_t *queued) {
    struct merge_job *merge = splice->merge;
    const struct qres_index_group *group;
    size_t index;

    memcpy(&index, queued, sizeof index);
    group = &merge->first->printer.index.places.items[index].group;
    RETURN_IF_ERROR(progress_tell(&merge->pack.progress, splice->row_count,
                                  merge->result.row_count, &merge->fault));
    RETURN_IF_ERROR(
        copy_group(splice, &merge->first->qres,
                   page_directory_find(&merge->first->directory, group->offset,
                                       group->size)));
    return row_queue_pop(&merge->rows, &merge->fault);
}

static int encode_run(struct splice *splice, merge_pack *pack_rows,
                      void *context, struct output *scratch) {
    struct merge_job *merge = splice->merge;
    const struct printer *first = &merge->first->printer;
    const struct tail tail = {.file = &merge->first->qres,
                              .schema = &first->reader.schema,
                              .source = first->source,
                              .offset = QRES_MAGIC_SIZE};
    struct pack_job job = merge->pack;
    uint8_t magic[QRES_MAGIC_SIZE];
    uint64_t row_count;

    job.out = scratch;
    job.tail = &tail;
    job.format = splice->format;
    if (job.format < level_format(job.level)) {
        job.level = job.format >= QRES_FORMAT_LANES ? QRES_LEVEL_ARCHIVE
                                                    : QRES_LEVEL_DEFAULT;
    }
    RETURN_IF_ERROR(row_queue_scratch(scratch, &merge->fault));
    RETURN_IF_ERROR(qres_magic_pack_format(magic, splice->format));
    RETURN_IF_ERROR(output_write(scratch, magic, sizeof magic, &merge->fault));
    return pack_rows(context, &job, &row_count);
}

static int insert_run(struct splice *splice, merge_pack *pack_rows,
                      void *context) {
    struct fault *fault = &splice->merge->fault;
    struct page_directory directory = {0};
    struct output scratch = {.fd = -1};
    struct input in;
    int result = encode_run(splice, pack_rows, context, &scratch);

    if (result == QRES_OK) {
        result = output_reread(&scratch, &in, fault);
    }
    if (result == QRES_OK) {
        result = page_directory_read(&directory, &in, fault);
    }
    splice->source_schema = 0;
    for (size_t i = 0; result == QRES_OK && i < directory.groups.count; i++) {
        result = copy_group(splice, &in, &directory.groups.items[i]);
    }
    splice->source_schema = 0;
    page_directory_free(&directory);
    output_close(&scratch);
    return result;
}

/* ---- the file ----------------------------------------------------------- */

static int finish_splice(struct splice *splice) {
    struct merge_job *merge = splice->merge;
    const struct printer *first = &merge->first->printer;
    bool had_record = first->record.columns != NULL;
    struct qres_buffer *trailer = &splice->chunk;
    uint8_t end[QRES_END_SIZE];
    struct input written;

    RETURN_IF_ERROR(put_index(splice));
    trailer->size = 0;
    RETURN_IF_ERROR(page_directory_finish(&splice->directory, trailer));
    if (!is_text_table(merge)) {
        RETURN_IF_ERROR(
            qres_buffer_put(trailer, splice->notes->data, splice->notes->size));
    }
    RETURN_IF_ERROR(
        output_write(&merge->out, trailer->data, trailer->size, &merge->fault));
    RETURN_IF_ERROR(output_reread(&merge->out, &written, &merge->fault));
    trailer->size = 0;
    if (is_text_table(merge) && first->index.fields_offset == 0 &&
        (had_record || written.size >= RECORD_FILE_SIZE_MIN)) {
        schema_builder_rebuild(&written, had_record, trailer);
    }
    qres_end_pack(splice->index_offset, end);
    RETURN_IF_ERROR(qres_buffer_put(trailer, end, sizeof end));
    return output_write(&merge->out, trailer->data, trailer->size,
                        &merge->fault);
}

static int splice_rows(struct splice *splice, merge_pack *pack_rows,
                       void *context) {
    struct merge_job *merge = splice->merge;
    const struct queued_row *row;
    uint8_t magic[QRES_MAGIC_SIZE];
    const uint8_t *bytes = NULL;

    RETURN_IF_ERROR(
        magic_read(&merge->first->qres, &splice->format, &merge->fault));
    RETURN_IF_ERROR(qres_magic_pack_format(magic, splice->format));
    RETURN_IF_ERROR(put_chunks(splice, magic, sizeof magic));
    while ((row = row_queue_peek(&merge->rows, &bytes)) != NULL) {
        RETURN_IF_ERROR(row->origin == MERGE_COPIED_GROUP
                            ? copy_stored_group(splice, bytes)
                            : insert_run(splice, pack_rows, context));
    }
    RETURN_IF_ERROR(merge_check_row_count(merge, splice->row_count,
                                          merge->result.row_count));
    return finish_splice(splice);
}

/* Each part of a router's rows is a file of its own. */
static int write_parts(struct merge_job *merge, merge_pack *pack_rows,
                       void *context) {
    const struct merge_router *router = merge->request.share->router;
    struct pack_job job = merge->pack;
    const struct queued_row *row;
    const uint8_t *bytes = NULL;
    uint64_t total = 0;

    job.out = router->scratch;
    while ((row = row_queue_peek(&merge->rows, &bytes)) != NULL) {
        uint64_t offset = job.out->size;
        uint64_t row_count = 0;

        merge->groups.part = row->time_ns;
        RETURN_IF_ERROR(pack_rows(context, &job, &row_count));
        RETURN_IF_ERROR(router->add_part(router->context, merge->groups.part,
                                         offset, row_count));
        total += row_count;
    }
    return merge_check_row_count(merge, total, merge->result.row_count);
}

const struct queued_row *merge_peek_row(const struct merge_job *merge,
                                        const uint8_t **bytes) {
    const struct queued_row *row = row_queue_peek(&merge->rows, bytes);

    return row == NULL || row->origin == MERGE_COPIED_GROUP ||
                   (merge_share_of(merge)->router != NULL &&
                    row->time_ns != merge->groups.part)
               ? NULL
               : row;
}

bool merge_splices(const struct merge_job *merge) {
    return merge->groups.is_used && merge_share_of(merge)->new_path == NULL;
}

int merge_write_rows(struct merge_job *merge, merge_pack *pack_rows,
                     void *context, const struct qres_buffer *notes) {
    struct splice splice = {
        .merge = merge,
        .notes = notes,
        .directory = {.column_count =
                          merge->first->printer.reader.schema.column_count,
                      .has_side_data = true}};
    uint64_t row_count = 0;
    int result;

    if (merge_share_of(merge)->router != NULL) {
        return write_parts(merge, pack_rows, context);
    }
    if (!merge_splices(merge)) {
        RETURN_IF_ERROR(pack_rows(context, &merge->pack, &row_count));
        return merge_check_row_count(merge, row_count, merge->result.row_count);
    }
    result = splice_rows(&splice, pack_rows, context);
    qres_buffer_free(&splice.chunk);
    qres_buffer_free(&splice.packed);
    qres_buffer_free(&splice.schema);
    qres_buffer_free(&splice.entries);
    qres_buffer_free(&splice.directory.payload);
    qres_buffer_free(&splice.directory.chunks);
    return result;
}
