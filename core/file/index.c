/*
 * index.c: where the groups of a file are and what range they hold.
 *
 * Room: file. Spec: spec/format.md 3.5.
 */
#include "index.h"

#include "qres/fix.h"
#include "qres/simd.h"

#include <string.h>

/* What qres_type_order says of each cell, without a call for each. */
static inline int order_of(enum qres_type type, int64_t cell, int64_t *order) {
    if (type == QRES_TYPE_F32) {
        *order = qres_float32_order((uint32_t)cell);
        return ((uint32_t)cell & 0x7fffffff) <= 0x7f800000;
    }
    if (type <= QRES_TYPE_U32) {
        *order = cell;
        return 1;
    }
    return qres_type_order(type, cell, order);
}

static inline void extend_range(struct qres_index_column *column,
                                int64_t order) {
    column->min = order < column->min ? order : column->min;
    column->max = order > column->max ? order : column->max;
}

#ifdef QRES_SIMD

#define CELL_LANES (SIMD_SIZE / 8)

/* As measure_vectors, for binary32: two cells share a 64-bit lane. */
QRES_SIMD static size_t measure_binary32(uint32_t missing, const int64_t *cells,
                                         size_t count,
                                         struct qres_index_column *column) {
    simd_u32 min = simd_splat(UINT32_MAX); /* of the order plus 2^31 */
    simd_u32 inverted_max = min;
    simd_u32 nulls = {0};
    size_t i = 0;

    for (; i + SIMD_LANES <= count; i += SIMD_LANES) {
        simd_u64 second = (simd_u64)simd_load(cells + i + CELL_LANES);
        simd_u32 x = simd_load(cells + i) | (simd_u32)(second << 32);
        simd_u32 is_omitted = (simd_u32)(x == missing);

        nulls -= is_omitted;
        is_omitted |= (simd_u32)((simd_i32)(x & 0x7fffffffu) > 0x7f800000);
        x ^= simd_asr(x, 31) | 0x80000000u;
        min = simd_min(min, x | is_omitted);
        inverted_max = simd_min(inverted_max, ~x | is_omitted);
    }
    column->missing += simd_sum(nulls);
    for (size_t lane = 0; lane < SIMD_LANES; lane++) {
        if (min[lane] != UINT32_MAX) {
            extend_range(column, (int64_t)min[lane] + INT32_MIN);
            extend_range(column, INT32_MAX - (int64_t)inverted_max[lane]);
        }
    }
    return i;
}

/* The vector form of the loop below; returns the number of cells measured. */
QRES_SIMD static size_t measure_vectors(enum qres_type type, int64_t missing,
                                        const int64_t *cells, size_t count,
                                        struct qres_index_column *column) {
    int64_t magnitude = type == QRES_TYPE_F64 ? INT64_MAX : 0;
    int64_t infinity = 0x7ff0000000000000;
    int64_t flip = type == QRES_TYPE_U64 ? INT64_MIN : 0;
    simd_i64 min = (simd_i64)simd_splat64(INT64_MAX);
    simd_i64 max = ~min;
    simd_i64 nulls = {0};
    size_t i = 0;

    for (; i + CELL_LANES <= count; i += CELL_LANES) {
        simd_i64 x = (simd_i64)simd_load(cells + i);
        simd_i64 is_omitted = (simd_i64)(x == missing);

        nulls -= is_omitted;
        is_omitted |= (simd_i64)((x & magnitude) > infinity);
        x ^= ((simd_i64)(x < 0) & magnitude) ^ flip;
        min ^= (min ^ x) & ~is_omitted & (simd_i64)(x < min);
        max ^= (max ^ x) & ~is_omitted & (simd_i64)(x > max);
    }
    for (size_t lane = 0; lane < CELL_LANES; lane++) {
        column->missing += (uint32_t)nulls[lane];
        if (min[lane] <= max[lane]) {
            extend_range(column, min[lane]);
            extend_range(column, max[lane]);
        }
    }
    return i;
}

#endif

void qres_index_measure(const struct qres_column *of, const int64_t *cells,
                        size_t count, struct qres_index_column *column) {
    enum qres_type type = (enum qres_type)of->type;
    int64_t missing = qres_front_missing(type, &of->front);
    struct qres_index_column found = {.min = INT64_MAX, .max = INT64_MIN};
    size_t i = 0;

#ifdef QRES_SIMD
    if (simd_is_available()) {
        i = type == QRES_TYPE_F32
                ? measure_binary32((uint32_t)missing, cells, count, &found)
                : measure_vectors(type, missing, cells, count, &found);
    }
#endif
    for (; i < count; i++) {
        int64_t order;

        if (cells[i] == missing) {
            found.missing++;
        } else if (order_of(type, cells[i], &order)) {
            extend_range(&found, order);
        }
    }
    found.has_range = found.min <= found.max;
    if (!found.has_range) {
        found.min = found.max = 0;
    }
    *column = found;
}

void qres_index_begin(struct index_writer *index, void *memory, size_t size,
                      uint32_t column_count, uint64_t first_row) {
    QRES_ASSERT(size > INDEX_HEAD_MAX);
    qres_writer_init(&index->entries, (uint8_t *)memory + INDEX_HEAD_MAX,
                     size - INDEX_HEAD_MAX);
    index->offset = 0;
    index->first_row = first_row;
    index->row_count = 0;
    index->column_count = (uint16_t)column_count;
    index->group_count = 0;
}

void qres_index_put_group(struct index_writer *index,
                          const struct qres_index_group *group) {
    QRES_ASSERT(index->group_count < INDEX_GROUPS_MAX);
    QRES_ASSERT(group->row_count != 0 && group->offset >= index->offset);
    qres_writer_varint(&index->entries, group->offset - index->offset);
    qres_writer_varint(&index->entries, group->schema_offset);
    qres_writer_varint(&index->entries, group->size);
    qres_writer_varint(&index->entries, group->row_count);
    index->offset = group->offset;
    index->row_count += group->row_count;
    index->group_count++;
}

void qres_index_put_column(struct index_writer *index,
                           const struct qres_index_column *column) {
    uint64_t extent = (uint64_t)column->max - (uint64_t)column->min;

    QRES_ASSERT(!column->has_range || column->min <= column->max);
    qres_writer_varint(&index->entries, column->page_size);
    qres_writer_varint(&index->entries, column->missing);
    qres_writer_u8(&index->entries, (uint8_t)column->has_range);
    if (column->has_range) {
        qres_writer_varint(&index->entries, qres_zigzag(column->min));
        qres_writer_varint(&index->entries, extent);
    }
}

int qres_index_is_full(const struct index_writer *index) {
    size_t need =
        INDEX_GROUP_MAX + (size_t)index->column_count * INDEX_COLUMN_MAX;

    return index->group_count >= INDEX_GROUPS_MAX ||
           index->entries.size - index->entries.position < need;
}

size_t qres_index_finish(struct index_writer *index, uint64_t previous,
                         const uint8_t **payload) {
    uint8_t head[INDEX_HEAD_MAX];
    struct qres_writer writer;

    QRES_ASSERT(index->group_count != 0);
    qres_writer_init(&writer, head, sizeof head);
    qres_writer_varint(&writer, previous);
    qres_writer_varint(&writer, index->first_row);
    qres_writer_varint(&writer, index->column_count);
    qres_writer_varint(&writer, index->group_count);
    QRES_ASSERT(writer.error == QRES_OK && index->entries.error == QRES_OK);
    memcpy(index->entries.data - writer.position, head, writer.position);
    *payload = index->entries.data - writer.position;
    return writer.position + index->entries.position;
}

/* ---- reading -------------------------------------------------------- */

int qres_index_open(struct qres_index_reader *reader, const uint8_t *payload,
                    size_t size) {
    memset(reader, 0, sizeof *reader);
    qres_reader_init(&reader->in, payload, size);
    reader->previous = qres_reader_varint(&reader->in);
    reader->first_row = qres_reader_varint(&reader->in);
    reader->column_count =
        (uint32_t)qres_reader_size(&reader->in, QRES_COLUMNS_MAX);
    reader->group_count =
        (uint32_t)qres_reader_size(&reader->in, INDEX_GROUPS_MAX);
    return reader->in.error;
}

int qres_index_next(struct qres_index_reader *reader,
                    struct qres_index_group *group) {
    if (reader->columns_left != 0 || reader->group_count == 0) {
        return QRES_E_STATE;
    }
    reader->offset += qres_reader_varint(&reader->in);
    group->offset = reader->offset;
    group->schema_offset = qres_reader_varint(&reader->in);
    group->size = qres_reader_varint(&reader->in);
    group->row_count = (uint32_t)qres_reader_size(&reader->in, QRES_ROWS_MAX);
    reader->group_count--;
    reader->columns_left = reader->column_count;
    return reader->in.error;
}

int qres_index_next_column(struct qres_index_reader *reader,
                           struct qres_index_column *column) {
    if (reader->columns_left == 0) {
        return QRES_E_STATE;
    }
    memset(column, 0, sizeof *column);
    column->page_size = qres_reader_varint(&reader->in);
    column->missing = (uint32_t)qres_reader_size(&reader->in, QRES_ROWS_MAX);
    column->has_range = qres_reader_u8(&reader->in);
    if (column->has_range == 1) {
        column->min = qres_unzigzag(qres_reader_varint(&reader->in));
        column->max =
            qres_int64((uint64_t)column->min + qres_reader_varint(&reader->in));
    } else if (column->has_range != 0) {
        return QRES_E_DATA;
    }
    reader->columns_left--;
    if (reader->columns_left == 0 && reader->group_count == 0 &&
        reader->in.error == QRES_OK && reader->in.position != reader->in.size) {
        return QRES_E_DATA;
    }
    return reader->in.error;
}
