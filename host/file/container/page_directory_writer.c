/*
 * page_directory_writer.c: builds a page directory from the encoder's output.
 *
 * Module: file/container. Spec: spec/table.md 11.
 */
#include "file_container_private.h"
#include "file_reader.h"
#include "page_directory.h"
#include "qres/hash.h"

#define LISTED_BYTES_MIN 32768
#define LISTED_SHARE     200 /* bytes of row groups per byte of directory */

static int put_page_checksum(struct qres_buffer *out, const uint8_t *bytes,
                             size_t size) {
    uint8_t checksum[4];

    qres_store32(checksum, qres_crc32c(0, bytes, size));
    return qres_buffer_put(out, checksum, sizeof checksum);
}

/* Results are combined with |, because the only error is QRES_E_MEMORY. */
static int put_directory_entry(struct page_directory_writer *writer,
                               const struct qres_group_view *group) {
    uint32_t count = writer->column_count - writer->has_side_data;
    struct qres_buffer *out = &writer->payload;
    struct qres_reader sizes;
    struct qres_reader pages;
    int result = QRES_OK;

    if (out->size == 0) {
        writer->previous = 0;
        result |=
            qres_buffer_put(out, PAGE_DIRECTORY_TAG, PAGE_DIRECTORY_TAG_SIZE);
        result |= qres_buffer_varint(out, count);
    }
    result |= qres_buffer_varint(out, writer->offset - writer->previous);
    writer->previous = writer->offset;
    qres_reader_init(&sizes, group->sizes, group->sizes_size);
    qres_reader_init(&pages, group->pages, group->pages_size);
    for (uint32_t i = 0; i < count; i++) {
        size_t size = (size_t)qres_reader_varint(&sizes);

        result |= put_page_checksum(out, qres_reader_bytes(&pages, size), size);
    }
    while (pages.position < pages.size) {
        uint64_t key = qres_reader_varint(&pages);
        size_t size = (size_t)qres_reader_varint(&pages);

        QRES_ASSERT(size != 0 && size <= pages.size - pages.position);
        result |= qres_buffer_varint(out, size);
        result |= qres_buffer_varint(out, key);
        result |= put_page_checksum(out, qres_reader_bytes(&pages, size), size);
    }
    return result | qres_buffer_varint(out, 0);
}

static int end_directory_chunk(struct page_directory_writer *writer) {
    size_t size = writer->payload.size;

    writer->payload.size = 0;
    return size != 0
               ? chunk_put_meta(&writer->chunks, writer->payload.data, size)
               : QRES_OK;
}

static int list_row_group(struct page_directory_writer *writer,
                          const struct qres_chunk_view *chunk) {
    struct qres_group_view group;
    int result = qres_group_unpack(&group, chunk->payload, chunk->payload_size,
                                   writer->column_count);

    writer->group_bytes += chunk->size;
    /* A directory that will be dropped must not keep growing. */
    if (result != QRES_OK ||
        writer->chunks.size >
            writer->group_bytes / LISTED_SHARE + LISTED_BYTES_MIN) {
        return result;
    }
    result = put_directory_entry(writer, &group);
    /* A decoder with room for the row groups has room for these chunks. */
    return result == QRES_OK && writer->payload.size > chunk->size / 2
               ? end_directory_chunk(writer)
               : result;
}

int page_directory_add(struct page_directory_writer *writer,
                       const uint8_t *bytes, size_t size) {
    int result = QRES_OK;

    if (writer->column_count - writer->has_side_data < 2) {
        return QRES_OK;
    }
    while (size != 0 && result == QRES_OK) {
        struct qres_chunk_view chunk = {.size = QRES_MAGIC_SIZE};

        if (writer->offset != 0) {
            result = qres_chunk_unpack(bytes, size, FILE_CHUNK_MAX, &chunk);
        }
        if (result == QRES_OK && chunk.type == QRES_CHUNK_GROUP) {
            result = list_row_group(writer, &chunk);
        }
        if (chunk.type != QRES_CHUNK_END) {
            writer->follows_index = chunk.type == QRES_CHUNK_INDEX;
        }
        writer->offset += chunk.size;
        bytes += chunk.size;
        size -= chunk.size;
    }
    return result;
}

int page_directory_finish(struct page_directory_writer *writer,
                          struct qres_buffer *out) {
    int result = end_directory_chunk(writer);

    return result == QRES_OK && writer->follows_index &&
                   writer->group_bytes >= LISTED_BYTES_MIN &&
                   writer->chunks.size <= writer->group_bytes / LISTED_SHARE
               ? qres_buffer_put(out, writer->chunks.data, writer->chunks.size)
               : result;
}
