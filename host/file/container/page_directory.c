/*
 * page_directory.c: reads the INDEX chunks and page directories of a file.
 *
 * Module: file/container. Spec: spec/format.md 3.5, spec/table.md 11.
 */
#include "fault.h"
#include "file_container_private.h"
#include "file_reader.h"
#include "input.h"
#include "page_directory.h"

#include <stdlib.h>
#include <string.h>

static int compare_indexed(const void *a, const void *b) {
    uint64_t left = ((const struct indexed_group *)a)->group.offset;
    uint64_t right = ((const struct indexed_group *)b)->group.offset;

    return (left > right) - (left < right);
}

static struct indexed_group *
find_indexed(const struct page_directory *directory, uint64_t offset) {
    const struct indexed_group key = {.group.offset = offset};

    return directory->groups.count != 0
               ? bsearch(&key, directory->groups.items, directory->groups.count,
                         sizeof key, compare_indexed)
               : NULL;
}

/* ---- INDEX chunks ------------------------------------------------------- */

static int read_index_record(struct page_directory *directory,
                             struct qres_index_reader *reader) {
    struct indexed_group record = {.column_count = reader->column_count};
    int result = qres_index_next(reader, &record.group);

    record.columns = calloc(record.column_count + 1u, sizeof *record.columns);
    if (record.columns == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < record.column_count && result == QRES_OK; i++) {
        result = qres_index_next_column(reader, &record.columns[i]);
    }
    if (result == QRES_OK) {
        result = ARRAY_PUSH(&directory->groups, record);
    }
    if (result != QRES_OK) {
        free(record.columns);
    }
    return result;
}

/* Moves `offset` to the previous INDEX, and appends its own end to `ends`. */
static int read_index_chunk(struct page_directory *directory,
                            const struct input *in, uint64_t *offset,
                            struct u64_array *ends, struct fault *fault) {
    struct qres_index_reader reader;
    struct qres_chunk_view view;
    struct chunk_head head;
    uint8_t *bytes = NULL;
    uint64_t end;
    int result;

    if (chunk_head_read(in, *offset, &head, fault) &&
        head.type == QRES_CHUNK_INDEX && head.size <= FILE_CHUNK_MAX) {
        bytes = chunk_read(in, *offset, (size_t)head.size, &view, fault);
    }
    if (bytes == NULL) {
        return QRES_E_DATA;
    }
    result = qres_index_open(&reader, view.payload, view.payload_size);
    while (result == QRES_OK && reader.group_count != 0) {
        result = read_index_record(directory, &reader);
    }
    free(bytes);
    end = *offset + head.size;
    *offset =
        result == QRES_OK && reader.previous < *offset ? reader.previous : 0;
    return result == QRES_OK ? ARRAY_PUSH(ends, end) : result;
}

/* ---- directory entries -------------------------------------------------- */

ARRAY_STRUCT(extent_array, struct page_extent);

/* Parses the checksums of one entry. A part's `offset` is its header's size. */
static int parse_extents(struct qres_reader *in, uint32_t page_count,
                         struct extent_array *extents) {
    int result = QRES_OK;

    extents->count = 0;
    for (uint32_t i = 0; result == QRES_OK; i++) {
        struct page_extent extent = {.key = i};
        size_t start = in->position;
        const uint8_t *checksum;

        if (i >= page_count) {
            extent.size = (uint32_t)qres_reader_size(in, FILE_CHUNK_MAX);
            if (extent.size == 0) {
                return in->error;
            }
            extent.key = (uint32_t)qres_reader_size(in, 2 * (size_t)page_count);
            extent.offset = (uint32_t)(in->position - start);
        }
        checksum = qres_reader_bytes(in, 4);
        if (in->error != QRES_OK || i > 3 * page_count) {
            return QRES_E_DATA;
        }
        extent.checksum = qres_load32(checksum);
        result = ARRAY_PUSH(extents, extent);
    }
    return result;
}

/* Positions the extents by the INDEX; false if they do not fill the chunk. */
static bool place_extents(const struct indexed_group *group,
                          uint32_t page_count, struct page_extent *extents,
                          size_t count) {
    uint64_t at = group->group.size - 4;

    if (at > FILE_CHUNK_MAX || group->column_count - page_count > 1) {
        return false;
    }
    for (uint32_t i = 0; i < group->column_count; i++) {
        if (group->columns[i].page_size > at) {
            return false;
        }
        at -= group->columns[i].page_size;
    }
    for (size_t i = 0; i < count; i++) {
        if (i < page_count) {
            extents[i].size = (uint32_t)group->columns[i].page_size;
        }
        at += extents[i].offset;
        extents[i].offset = (uint32_t)at;
        at += extents[i].size;
    }
    return at == group->group.size - 4;
}

static int parse_directory_chunk(struct page_directory *directory,
                                 const struct qres_chunk_view *view) {
    struct extent_array extents = {0};
    struct qres_reader in;
    uint64_t offset = 0;
    uint32_t page_count;
    int result = QRES_OK;

    qres_reader_init(&in, view->payload, view->payload_size);
    (void)qres_reader_bytes(&in, PAGE_DIRECTORY_TAG_SIZE);
    page_count = (uint32_t)qres_reader_size(&in, QRES_COLUMNS_MAX);
    while (result == QRES_OK && page_count != 0 && in.position < in.size) {
        struct indexed_group *group;
        size_t count;

        offset += qres_reader_varint(&in);
        result = parse_extents(&in, page_count, &extents);
        count = extents.count;
        group = find_indexed(directory, offset);
        if (result == QRES_OK && group != NULL && group->extents == NULL &&
            place_extents(group, page_count, extents.items, count)) {
            group->extents = extents.items;
            group->page_count = page_count;
            group->extent_count = (uint32_t)count;
            extents = (struct extent_array){0};
        }
    }
    ARRAY_FREE(&extents);
    return result;
}

/* Returns the size of the directory chunk at `offset`, or 0 if it is none. */
static size_t measure_directory_chunk(const struct input *in, uint64_t offset,
                                      struct fault *fault) {
    uint8_t bytes[1 + QRES_VARINT_MAX + PAGE_DIRECTORY_TAG_SIZE];
    struct qres_reader head;
    const uint8_t *tag;
    size_t size = 0;

    if (input_read_at(in, offset, bytes, sizeof bytes, &size, fault) !=
        QRES_OK) {
        return 0;
    }
    qres_reader_init(&head, bytes, size);
    if (qres_reader_u8(&head) != QRES_CHUNK_META) {
        return 0;
    }
    size = qres_reader_size(&head, FILE_CHUNK_MAX);
    size += head.position + 4;
    tag = qres_reader_bytes(&head, PAGE_DIRECTORY_TAG_SIZE);
    return head.error == QRES_OK && size <= in->size &&
                   memcmp(tag, PAGE_DIRECTORY_TAG, PAGE_DIRECTORY_TAG_SIZE) == 0
               ? size
               : 0;
}

static int read_directory_chunks(struct page_directory *directory,
                                 const struct input *in, uint64_t offset,
                                 struct fault *fault) {
    int result = QRES_OK;
    size_t size;

    while (result == QRES_OK &&
           (size = measure_directory_chunk(in, offset, fault)) != 0) {
        struct qres_chunk_view view;
        uint8_t *bytes = chunk_read(in, offset, size, &view, fault);

        result = bytes != NULL ? parse_directory_chunk(directory, &view)
                               : QRES_E_CHECKSUM;
        free(bytes);
        offset += size;
    }
    return result;
}

/* ---- the directory ------------------------------------------------------ */

int page_directory_read(struct page_directory *directory,
                        const struct input *in, struct fault *fault) {
    struct u64_array ends = {0};
    int result = QRES_OK;
    uint64_t offset;

    QRES_ASSERT(in->can_seek && directory->groups.count == 0);
    (void)chunk_find_end(in, &offset, fault);
    while (offset != 0 && result == QRES_OK) {
        result = read_index_chunk(directory, in, &offset, &ends, fault);
    }
    ARRAY_SORT(&directory->groups, compare_indexed);
    for (size_t at = 0; at < ends.count && result != QRES_E_MEMORY; at++) {
        offset = ends.items[at];
        result = read_directory_chunks(directory, in, offset, fault);
    }
    ARRAY_FREE(&ends);
    return result == QRES_E_MEMORY ? fault_code(fault, result) : fault->result;
}

const struct indexed_group *
page_directory_at(const struct page_directory *directory, uint64_t offset) {
    return find_indexed(directory, offset);
}

const struct indexed_group *
page_directory_find(const struct page_directory *directory, uint64_t offset,
                    uint64_t size) {
    const struct indexed_group *found = find_indexed(directory, offset);

    return found != NULL && found->group.size == size ? found : NULL;
}

const struct page_extent *page_directory_part(const struct indexed_group *group,
                                              uint32_t key) {
    for (uint32_t i = group->page_count; i < group->extent_count; i++) {
        if (group->extents[i].key == key) {
            return &group->extents[i];
        }
    }
    return NULL;
}

void page_directory_free(struct page_directory *directory) {
    struct indexed_group *groups = directory->groups.items;

    for (size_t i = 0; i < directory->groups.count; i++) {
        free(groups[i].columns);
        free(groups[i].extents);
    }
    ARRAY_FREE(&directory->groups);
}
