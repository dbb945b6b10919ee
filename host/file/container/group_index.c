/*
 * group_index.c: the groups of a .qres file, from INDEX or from chunk heads.
 *
 * Module: file/container.
 */
#include "file_container_private.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "file_reader.h"
#include "group_index.h"
#include "input.h"
#include "native_only.h"
#include "table_dialect.h"

static int add(struct group_index *index, const struct group_place *place,
               struct fault *fault) {
    return fault_code(fault, ARRAY_PUSH(&index->places, *place));
}

/* ---- heads -------------------------------------------------------------- */

/* Walks from index->end to `until`, or as far as chunks are whole. */
static int walk_heads(struct group_index *index, const struct input *in,
                      uint64_t until, struct fault *fault) {
    struct chunk_head head = {0};

    while (index->end < until &&
           chunk_head_read(in, index->end, &head, fault)) {
        struct group_place place = {0};

        index->is_appended |= index->is_complete;
        index->is_complete = head.type == QRES_CHUNK_END;
        if (head.type == QRES_CHUNK_SCHEMA) {
            index->schema_offset = index->end;
        } else if (head.type == QRES_CHUNK_INDEX) {
            index->index_offset = index->end;
        } else if (chunk_has_tag(&head, TIME_NOTE_TAG)) {
            index->note_offset = index->end;
        } else if (chunk_has_tag(&head, FIELDS_NOTE_TAG)) {
            index->fields_offset = index->end;
        } else if (NATIVE_ONLY(chunk_has_tag(&head, COLUMN_TYPES_TAG))) {
            index->types_offset = index->end;
        } else if (chunk_has_tag(&head, DIALECT_TAG)) {
            index->dialect_offset = index->end;
        } else if (head.type == QRES_CHUNK_GROUP) {
            int result;

            place.group.offset = index->end;
            place.group.schema_offset = index->schema_offset;
            place.group.size = head.size;
            place.group.row_count = head.rows;
            result = add(index, &place, fault);
            if (result != QRES_OK) {
                return result;
            }
        }
        index->end += head.size;
    }
    return fault->result;
}

/* ---- indexes ------------------------------------------------------------ */

static int read_entries(struct group_index *index,
                        struct qres_index_reader *reader, uint32_t watched,
                        struct fault *fault) {
    int result = QRES_OK;

    uint64_t row = reader->first_row;

    while (result == QRES_OK && reader->group_count != 0) {
        struct group_place place = {0};

        result = qres_index_next(reader, &place.group);
        place.first_row = row;
        row += place.group.row_count;
        for (uint32_t i = 0; result == QRES_OK && i < reader->column_count;
             i++) {
            struct qres_index_column column;

            result = qres_index_next_column(reader, &column);
            if (result == QRES_OK && i == watched) {
                place.has_range = column.has_range != 0;
                place.low = column.min;
                place.high = column.max;
                place.missing = column.missing;
            }
        }
        if (result == QRES_OK) {
            result = add(index, &place, fault);
        }
    }
    return result;
}

/* One INDEX chunk; *offset becomes that of the one before. */
static int read_index(struct group_index *index, const struct input *in,
                      uint64_t *offset, uint32_t watched, struct fault *fault) {
    struct qres_index_reader reader;
    struct qres_chunk_view view;
    struct chunk_head head;
    uint8_t *bytes;
    int result;

    if (!chunk_head_read(in, *offset, &head, fault) ||
        head.type != QRES_CHUNK_INDEX) {
        return QRES_E_DATA;
    }
    bytes = chunk_read(in, *offset, (size_t)head.size, &view, fault);
    if (bytes == NULL) {
        return QRES_E_DATA;
    }
    result = qres_index_open(&reader, view.payload, view.payload_size);
    if (result == QRES_OK && reader.previous >= *offset &&
        reader.previous != 0) {
        result = QRES_E_DATA;
    }
    if (result == QRES_OK) {
        result = read_entries(index, &reader, watched, fault);
        *offset = reader.previous;
    }
    free(bytes);
    return result;
}

static int compare_places(const void *a, const void *b) {
    uint64_t left = ((const struct group_place *)a)->group.offset;
    uint64_t right = ((const struct group_place *)b)->group.offset;

    return (left > right) - (left < right);
}

/* All INDEX chunks, last first; QRES_E_DATA if they make no sense. */
static int read_indexes(struct group_index *index, const struct input *in,
                        uint64_t last, uint32_t watched, struct fault *fault) {
    uint64_t offset = last;
    int result = QRES_OK;

    while (result == QRES_OK && offset != 0) {
        result = read_index(index, in, &offset, watched, fault);
    }
    if (result == QRES_OK) {
        ARRAY_SORT(&index->places, compare_places);
    }
    return result;
}

/* Walks the gaps between the groups that the indexes named. */
static int fill_gaps(struct group_index *index, const struct input *in,
                     struct fault *fault) {
    struct group_index full = {0};
    int result = QRES_OK;

    full.end = QRES_MAGIC_SIZE;
    for (size_t i = 0; result == QRES_OK && i < index->places.count; i++) {
        const struct group_place *place = &index->places.items[i];

        result = walk_heads(&full, in, place->group.offset, fault);
        if (result == QRES_OK && full.end != place->group.offset) {
            result = QRES_E_DATA;
        }
        if (result == QRES_OK) {
            result = add(&full, place, fault);
            full.end += place->group.size;
        }
    }
    if (result == QRES_OK) {
        result = walk_heads(&full, in, in->size, fault);
    }
    if (result == QRES_OK && full.end != in->size) {
        result = QRES_E_DATA;
    }
    ARRAY_FREE(&index->places);
    *index = full;
    return result;
}

static void count_rows(struct group_index *index, size_t first) {
    for (size_t i = first; i < index->places.count; i++) {
        index->places.items[i].first_row = index->rows;
        index->rows += index->places.items[i].group.row_count;
    }
}

/* ---- some rows ---------------------------------------------------------- */

/* What the head of an INDEX tells, without its groups. */
static bool peek_index(const struct input *in, uint64_t offset,
                       uint64_t *previous, uint64_t *first_row,
                       struct fault *fault) {
    uint8_t bytes[1 + 3 * QRES_VARINT_MAX];
    struct qres_reader reader;
    size_t got = 0;

    if (input_read_at(in, offset, bytes, sizeof bytes, &got, fault) !=
        QRES_OK) {
        return false;
    }
    qres_reader_init(&reader, bytes, got);
    if (qres_reader_u8(&reader) != QRES_CHUNK_INDEX) {
        return false;
    }
    (void)qres_reader_varint(&reader);
    *previous = qres_reader_varint(&reader);
    *first_row = qres_reader_varint(&reader);
    return reader.error == QRES_OK && *previous < offset;
}

/* False where INDEX chunks do not tell of all these rows. */
static bool read_needed(struct group_index *index, const struct input *in,
                        uint64_t from, uint64_t to, struct fault *fault) {
    uint64_t behind = UINT64_MAX; /* first row of the INDEX behind */
    uint64_t previous = 0;
    uint64_t first_row = 0;
    uint64_t offset;

    (void)chunk_find_end(in, &offset, fault);
    while (offset != 0 && behind > from) {
        size_t first = index->places.count;

        if (!peek_index(in, offset, &previous, &first_row, fault) ||
            first_row > behind) {
            return false;
        }
        if (first_row < to) {
            const struct group_place *last;

            if (read_index(index, in, &offset, GROUP_INDEX_NO_COLUMN, fault) !=
                    QRES_OK ||
                index->places.count == first) {
                return false;
            }
            last = &index->places.items[index->places.count - 1];
            if (behind != UINT64_MAX && behind > from &&
                last->first_row + last->group.row_count != behind) {
                return false;
            }
        }
        offset = previous;
        behind = first_row;
    }
    return behind <= from && fault->result == QRES_OK;
}

int group_index_read_rows(struct group_index *index, const struct input *in,
                          uint64_t from, uint64_t to, struct fault *fault) {
    QRES_ASSERT(in->can_seek && from <= to);
    memset(index, 0, sizeof *index);
    if (!read_needed(index, in, from, to, fault)) {
        group_index_free(index);
        return fault->result == QRES_OK
                   ? group_index_read(index, in, GROUP_INDEX_NO_COLUMN, fault)
                   : fault->result;
    }
    index->is_complete = true;
    ARRAY_SORT(&index->places, compare_places);
    return QRES_OK;
}

/* ---- all of them -------------------------------------------------------- */

int group_index_read(struct group_index *index, const struct input *in,
                     uint32_t watched, struct fault *fault) {
    uint64_t last;
    bool has_end = chunk_find_end(in, &last, fault);
    int result = QRES_E_DATA;

    QRES_ASSERT(in->can_seek);
    memset(index, 0, sizeof *index);
    if (last != 0) {
        result = read_indexes(index, in, last, watched, fault);
        if (result == QRES_OK) {
            result = fill_gaps(index, in, fault);
        }
    }
    if (result != QRES_OK && fault->result == QRES_OK) {
        /* The groups are believed, whatever an INDEX says. */
        group_index_free(index);
        index->end = QRES_MAGIC_SIZE;
        result = walk_heads(index, in, in->size, fault);
        index->is_appended |= index->is_complete && index->end != in->size;
        index->is_complete = index->is_complete && index->end == in->size;
        index->is_damaged =
            index->end != in->size &&
            (has_end || chunk_group_behind(in, index->end, fault));
    }
    count_rows(index, 0);
    return result;
}

int group_index_extend(struct group_index *index, const struct input *in,
                       struct fault *fault) {
    size_t known = index->places.count;
    int result = walk_heads(index, in, in->size, fault);

    count_rows(index, known);
    return result;
}

void group_index_free(struct group_index *index) {
    ARRAY_FREE(&index->places);
    memset(index, 0, sizeof *index);
}
