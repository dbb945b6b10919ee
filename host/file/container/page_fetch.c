/*
 * page_fetch.c: reads and verifies single pages of a row group.
 *
 * Module: file/container. Spec: spec/table.md 11.
 *
 * The pages are read to their places in an image of the GROUP chunk, whose
 * headers are rebuilt from the directory. The usual decoders then apply.
 */
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "file_container_private.h"
#include "file_reader.h"
#include "input.h"
#include "page_directory.h"
#include "qres/hash.h"
#include "source_format.h"

#define FETCH_GAP_MAX 256 /* unneeded bytes that are read to save a call */
#define NO_OWNER      UINT32_MAX

#define CRC32C_REFLECTED UINT32_C(0x82f63b78)
/* Other damage resembles one wrong byte with probability 255 size / 2^32. */
#define LOCATED_SIZE_MAX (1u << 17)

struct page_request {
    const struct file_reader *reader;
    const struct indexed_group *group;
    const bool *wanted;
    bool is_decoded[QRES_COLUMNS_MAX]; /* wanted, or predicts such a column */
    uint8_t *image;
};

/* The column of an extent. Malformed rows belong to none. */
static uint32_t find_extent_owner(const struct qres_schema *schema,
                                  const struct indexed_group *group,
                                  const struct page_extent *extent) {
    if (extent < group->extents + group->page_count) {
        return extent->key;
    }
    if (schema->note_size != 0 && schema->note[0] == SOURCE_TYPED) {
        return extent->key / 2 < group->page_count ? extent->key / 2 : NO_OWNER;
    }
    return extent->key != 0 ? (extent->key - 1) / 2 : NO_OWNER;
}

static bool is_extent_intact(const struct page_extent *extent,
                             const uint8_t *chunk) {
    return qres_crc32c(0, chunk + extent->offset, extent->size) ==
           extent->checksum;
}

static bool is_extent_needed(const struct page_request *request, uint32_t i) {
    const struct indexed_group *group = request->group;
    uint32_t owner =
        find_extent_owner(&request->reader->schema, group, &group->extents[i]);

    return i < group->page_count ? request->is_decoded[i]
                                 : owner == NO_OWNER || request->wanted[owner];
}

static void add_predictors(struct page_request *request) {
    const struct qres_column *columns = request->reader->schema.columns;
    uint32_t count = request->group->page_count;

    memcpy(request->is_decoded, request->wanted, count * sizeof(bool));
    for (unsigned depth = 0; depth < QRES_DEPTH_MAX; depth++) {
        for (uint32_t i = 0; i < count; i++) {
            for (unsigned j = 0;
                 request->is_decoded[i] && j < columns[i].reference_count;
                 j++) {
                request->is_decoded[columns[i].references[j]] = true;
            }
        }
    }
}

static bool read_image_range(const struct page_request *request, size_t from,
                             size_t to) {
    struct fault ignored = {0};
    size_t got = 0;

    return from == to || (input_read_at(request->reader->in,
                                        request->group->group.offset + from,
                                        request->image + from, to - from, &got,
                                        &ignored) == QRES_OK &&
                          got == to - from);
}

static bool read_needed_extents(const struct page_request *request) {
    size_t from = 0;
    size_t to = 0;

    for (uint32_t i = 0; i < request->group->extent_count; i++) {
        const struct page_extent *extent = &request->group->extents[i];

        if (!is_extent_needed(request, i)) {
            continue;
        }
        if (from == to || extent->offset - to > FETCH_GAP_MAX) {
            if (!read_image_range(request, from, to)) {
                return false;
            }
            from = extent->offset;
        }
        to = (size_t)extent->offset + extent->size;
    }
    return read_image_range(request, from, to);
}

/* Verifies what was read, and restores the layout of the side data. */
static bool complete_extents(const struct page_request *request) {
    const struct indexed_group *group = request->group;
    size_t end = 0;

    for (uint32_t i = 0; i < group->extent_count; i++) {
        const struct page_extent *extent = &group->extents[i];
        bool is_needed = is_extent_needed(request, i);

        if (is_needed && !is_extent_intact(extent, request->image)) {
            return false;
        }
        if (i >= group->page_count) {
            struct qres_writer header;

            qres_writer_init(&header, request->image + end,
                             extent->offset - end);
            qres_writer_varint(&header, extent->key);
            qres_writer_varint(&header, extent->size);
            memset(request->image + extent->offset, 0,
                   is_needed ? 0 : extent->size);
        }
        end = (size_t)extent->offset + extent->size;
    }
    return true;
}

/* Writes the start of the payload so that it ends at the first page. */
static bool rebuild_group_header(const struct page_request *request,
                                 struct file_chunk *chunk) {
    const struct indexed_group *group = request->group;
    struct qres_writer header;
    size_t start;

    qres_writer_init(&header, request->image, group->extents[0].offset);
    qres_writer_varint(&header, request->reader->schema.version);
    qres_writer_varint(&header, group->group.row_count);
    for (uint32_t i = 0; i < group->column_count; i++) {
        qres_writer_varint(&header, group->columns[i].page_size);
    }
    if (header.error != QRES_OK) {
        return false;
    }
    start = header.size - header.position;
    memmove(request->image + start, request->image, header.position);
    chunk->offset = group->group.offset;
    chunk->view.type = QRES_CHUNK_GROUP;
    chunk->view.size = (size_t)group->group.size;
    chunk->view.payload = request->image + start;
    chunk->view.payload_size = chunk->view.size - 4 - start;
    return true;
}

static bool suits_schema(const struct indexed_group *group,
                         const struct file_reader *reader) {
    const struct qres_schema *schema = &reader->schema;

    return group != NULL && group->extents != NULL && reader->has_schema &&
           group->group.schema_offset == reader->schema_offset &&
           group->column_count == schema->column_count &&
           (group->page_count < group->column_count) ==
               (schema->columns[schema->column_count - 1].type ==
                QRES_TYPE_BYTES);
}

static bool fetch_request(struct page_request *request,
                          struct qres_buffer *room, struct file_chunk *chunk) {
    room->size = 0;
    if (qres_buffer_put(room, NULL, (size_t)request->group->group.size) !=
        QRES_OK) {
        return false;
    }
    request->image = room->data;
    return read_needed_extents(request) && complete_extents(request) &&
           rebuild_group_header(request, chunk);
}

bool page_fetch(const struct file_reader *reader,
                const struct indexed_group *group, const bool *wanted,
                struct qres_buffer *room, struct file_chunk *chunk) {
    struct page_request request = {reader, group, wanted, {false}, NULL};

    if (!suits_schema(group, reader)) {
        return false;
    }
    add_predictors(&request);
    return fetch_request(&request, room, chunk);
}

bool page_fetch_texts(const struct file_reader *reader,
                      const struct indexed_group *group, bool has_cells,
                      struct qres_buffer *room, struct file_chunk *chunk) {
    bool wanted[QRES_COLUMNS_MAX];
    struct page_request request = {reader, group, wanted, {false}, NULL};

    if (!suits_schema(group, reader)) {
        return false;
    }
    for (uint32_t i = 0; i < group->page_count; i++) {
        wanted[i] = has_cells;
        request.is_decoded[i] =
            has_cells && reader->schema.columns[i].type == QRES_TYPE_BYTES;
    }
    return fetch_request(&request, room, chunk);
}

/* ---- damage ------------------------------------------------------------- */

const struct page_extent *page_find_damage(const struct indexed_group *group,
                                           const uint8_t *chunk) {
    for (uint32_t i = 0; i < group->extent_count; i++) {
        if (!is_extent_intact(&group->extents[i], chunk)) {
            return &group->extents[i];
        }
    }
    return NULL;
}

/*
 * The offset of one wrong byte that explains the checksum, or `size`. A CRC is
 * linear, so the difference of the checksums is that byte's error, advanced
 * through the rest of the chunk. This runs the register backwards.
 */
static size_t locate_wrong_byte(const uint8_t *chunk, size_t size) {
    size_t at = size - 4;
    uint32_t error = qres_crc32c(0, chunk, at) ^ qres_load32(chunk + at);

    while (at-- != 0) {
        for (unsigned bit = 0; bit < 8; bit++) {
            error = error >> 31 != 0 ? (error ^ CRC32C_REFLECTED) << 1 | 1
                                     : error << 1;
        }
        if (error <= UINT8_MAX) {
            return at;
        }
    }
    return size;
}

/* Damaged pages often decode, especially quick ones. */
static uint32_t find_wrong_byte_owner(struct file_reader *reader,
                                      const struct file_chunk *chunk) {
    struct fault ignored = {0};
    struct file_group group;
    uint64_t offset;

    if (chunk->view.size > LOCATED_SIZE_MAX ||
        file_reader_group(reader, chunk, &group, &ignored) != QRES_OK) {
        return NO_OWNER;
    }
    offset = chunk->offset +
             locate_wrong_byte(reader->bytes + reader->start, chunk->view.size);
    for (uint32_t i = 0; i < reader->schema.column_count; i++) {
        struct file_page page;

        file_group_page(&group, &page);
        if (offset >= page.offset && offset < group.offset &&
            reader->schema.columns[i].type != QRES_TYPE_BYTES) {
            return i;
        }
    }
    return NO_OWNER;
}

/* Damage may also derail the entropy decoder. Predictors are tried first. */
static uint32_t find_undecodable(struct file_reader *reader,
                                 const struct file_chunk *chunk) {
    const struct qres_schema *schema = &reader->schema;
    struct fault fault = {0};
    struct file_group group;
    uint32_t column = 0;
    int64_t *cells;

    if (reader->lacks_prior ||
        file_reader_group(reader, chunk, &group, &fault) != QRES_OK) {
        return NO_OWNER;
    }
    cells = malloc(group.view.row_count * sizeof *cells);
    for (unsigned depth = 0; cells != NULL && depth <= QRES_DEPTH_MAX;
         depth++) {
        struct file_group pages = group;

        while (fault.result == QRES_OK && pages.index < schema->column_count) {
            struct file_page page;

            column = pages.index;
            file_group_page(&pages, &page);
            if (schema->columns[column].type != QRES_TYPE_BYTES &&
                qres_schema_depth(schema, column) == depth) {
                (void)file_reader_decode(reader, &pages, column, &page, cells,
                                         &fault);
            }
        }
    }
    free(cells);
    return fault.result != QRES_OK && fault.result != QRES_E_MEMORY ? column
                                                                    : NO_OWNER;
}

void page_report_damage(struct file_reader *reader,
                        const struct file_chunk *chunk, struct fault *fault) {
    struct page_directory directory = {0};
    const struct indexed_group *group;
    struct fault ignored = {0};
    char name[COLUMN_NAME_SIZE];
    uint32_t owner;

    if (reader->in->can_seek) {
        (void)page_directory_read(&directory, reader->in, &ignored);
    }
    group = page_directory_find(&directory, chunk->offset, chunk->view.size);
    if (suits_schema(group, reader)) {
        const struct page_extent *damaged =
            page_find_damage(group, reader->bytes + reader->start);

        owner = damaged != NULL
                    ? find_extent_owner(&reader->schema, group, damaged)
                    : NO_OWNER;
    } else {
        owner = find_wrong_byte_owner(reader, chunk);
        owner = owner != NO_OWNER ? owner : find_undecodable(reader, chunk);
    }
    if (owner != NO_OWNER) {
        (void)fault_at(fault, QRES_E_CHECKSUM, reader->offset,
                       "cannot read GROUP chunk: %s in column \"%.80s\"",
                       qres_result_text(QRES_E_CHECKSUM),
                       column_name(&reader->schema, owner, name));
    }
    page_directory_free(&directory);
}
