/*
 * decoder.c: the bytes of a file in, rows out.
 *
 * Room: file. Spec: spec/format.md 3.
 *
 * Whole chunks gather in `chunk`; the schema in force is kept apart, as
 * names and notes point into it.
 */
#include "tasks.h"

#include <string.h>

#define CHUNK_DEFAULT (QRES_PAYLOAD_MAX + (size_t)16)
#define SCHEMA_MAX    ((size_t)4 << 20)

/* A page of the group at hand. */
struct page_task {
    const uint8_t *bytes;
    size_t size;
    int error;
};

struct qres_decoder {
    struct qres_schema schema;
    struct qres_schema_space space;
    struct qres_group_view group;
    uint8_t *schema_bytes; /* payload of the schema in force */
    uint8_t *chunk;
    size_t chunk_max;
    size_t chunk_size; /* bytes gathered */
    size_t consumed;   /* of them, by the event before */
    int64_t *cells;    /* column after column */
    int16_t *signals;  /* likewise, for columns that refer to them */
    size_t cell_max;
    unsigned depth; /* of the columns whose turn it is */
    struct qres_crew crew;
    struct page_task *pages; /* [column_max] */
    uint8_t *work;           /* [crew_size][work_size] */
    size_t work_size;
    uint8_t level_end;             /* of pages that fit it */
    struct qres_prior known_prior; /* for files that name it */
    const uint8_t *prior;          /* of the file; NULL: the shipped one */
    uint8_t prior_bytes[QRES_PRIOR_SIZE]; /* if the file brings it */
    int error;
    uint8_t has_magic;
    uint8_t has_chunk; /* one at least was read */
    uint8_t has_schema;
    uint8_t is_complete;
};

static size_t round_up(size_t size) {
    return (size + 7) & ~(size_t)7;
}

/* Fills in the stated limits; the fields of the config that are 0. */
static struct qres_decoder_config
with_defaults(const struct qres_decoder_config *config) {
    struct qres_decoder_config full = *config;

    full.chunk_max = full.chunk_max != 0 ? full.chunk_max : CHUNK_DEFAULT;
    full.cell_max = full.cell_max != 0 ? full.cell_max : QRES_CELLS_MAX;
    full.column_max = full.column_max != 0 ? full.column_max : QRES_COLUMNS_MAX;
    full.alphabet_max =
        full.alphabet_max != 0 ? full.alphabet_max : QRES_ALPHABETS_MAX;
    full.level_end = full.level_end != 0 ? full.level_end : QRES_LEVEL_BEST + 1;
    return full;
}

static size_t schema_room(const struct qres_decoder_config *full) {
    return full->chunk_max < SCHEMA_MAX ? full->chunk_max : SCHEMA_MAX;
}

static size_t rows_max(const struct qres_decoder_config *full) {
    return full->cell_max < QRES_ROWS_MAX ? full->cell_max : QRES_ROWS_MAX;
}

static size_t work_size(const struct qres_decoder_config *full) {
    return round_up(
        QRES_PAGE_WORK_SIZE_AT(rows_max(full), full->level_end - 1));
}

/* The cells, and after those in use each worker's memory for transforms. */
static size_t cells_size(const struct qres_decoder_config *full) {
    size_t each = full->level_end > QRES_LEVEL_EDGE
                      ? QRES_TRANSFORM_DECODE_SIZE(rows_max(full))
                      : 0;
    return full->cell_max * 8 +
           (each != 0 ? QRES_TRANSFORM_DECODE_SIZE(0) : 0) +
           (crew_size(&full->crew) - 1) * each;
}

int qres_decoder_size(const struct qres_decoder_config *config, size_t *size) {
    struct qres_decoder_config full = with_defaults(config);

    if (full.chunk_max > SIZE_MAX / 4 || full.cell_max > QRES_CELLS_MAX ||
        full.column_max > QRES_COLUMNS_MAX ||
        full.alphabet_max > QRES_ALPHABETS_MAX ||
        full.level_end > QRES_LEVEL_BEST + 1 ||
        crew_check(&full.crew) != QRES_OK) {
        return QRES_E_ARG;
    }
    *size = round_up(sizeof(struct qres_decoder)) +
            full.column_max * round_up(sizeof(struct qres_column)) +
            full.column_max * round_up(sizeof(struct page_task)) +
            (size_t)full.alphabet_max * 8 + cells_size(&full) +
            round_up(full.cell_max * sizeof(int16_t)) +
            crew_size(&full.crew) * work_size(&full) +
            round_up(schema_room(&full)) + round_up(full.chunk_max);
    return QRES_OK;
}

int qres_decoder_init(struct qres_decoder **decoder_out,
                      const struct qres_decoder_config *config, void *memory,
                      size_t size) {
    struct qres_decoder_config full = with_defaults(config);
    struct qres_decoder *decoder = memory;
    uint8_t *next = (uint8_t *)memory + round_up(sizeof *decoder);
    size_t needed;
    int error = qres_decoder_size(config, &needed);

    if (error != QRES_OK || needed > size) {
        return error != QRES_OK ? error : QRES_E_SPACE;
    }
    memset(decoder, 0, sizeof *decoder);
    decoder->space.columns = (struct qres_column *)(void *)next;
    decoder->space.column_max = full.column_max;
    next += full.column_max * round_up(sizeof(struct qres_column));
    decoder->pages = (struct page_task *)(void *)next;
    next += full.column_max * round_up(sizeof(struct page_task));
    decoder->space.alphabets = (int64_t *)(void *)next;
    decoder->space.alphabet_max = full.alphabet_max;
    next += (size_t)full.alphabet_max * 8;
    decoder->cells = (int64_t *)(void *)next;
    decoder->cell_max = full.cell_max;
    next += cells_size(&full);
    decoder->signals = (int16_t *)(void *)next;
    next += round_up(full.cell_max * sizeof(int16_t));
    decoder->crew = full.crew;
    decoder->known_prior = full.prior;
    decoder->work = next;
    decoder->work_size = work_size(&full);
    decoder->level_end = full.level_end;
    next += crew_size(&full.crew) * decoder->work_size;
    decoder->schema_bytes = next;
    next += round_up(schema_room(&full));
    decoder->chunk = next;
    decoder->chunk_max = full.chunk_max;
    *decoder_out = decoder;
    return QRES_OK;
}

int qres_decoder_push(struct qres_decoder *decoder, const uint8_t *bytes,
                      size_t size, size_t *taken) {
    size_t room;
    size_t count;

    *taken = 0;
    if (decoder->error != QRES_OK) {
        return decoder->error;
    }
    if (decoder->consumed != 0) {
        return QRES_E_STATE;
    }
    room = decoder->chunk_max - decoder->chunk_size;
    count = size < room ? size : room;
    if (count != 0) {
        memcpy(decoder->chunk + decoder->chunk_size, bytes, count);
        decoder->chunk_size += count;
    }
    *taken = count;
    return QRES_OK;
}

static int read_prior(struct qres_decoder *decoder,
                      const struct qres_chunk_view *chunk) {
    struct qres_prior prior = {NULL, NULL};
    int error = decoder->has_chunk ? QRES_E_DATA
                                   : qres_prior_unpack(&prior, chunk->payload,
                                                       chunk->payload_size);

    if (error == QRES_OK && prior.bytes != NULL) {
        memcpy(decoder->prior_bytes, prior.bytes, QRES_PRIOR_SIZE);
        prior.bytes = decoder->prior_bytes;
    }
    return error == QRES_OK
               ? qres_prior_find(&prior, &decoder->known_prior, &decoder->prior)
               : error;
}

static int read_schema(struct qres_decoder *decoder,
                       const struct qres_chunk_view *view) {
    size_t column_count;
    size_t alphabet_count;
    /* Measured first, so that a bad schema leaves the old one whole. */
    int error = qres_schema_measure(view->payload, view->payload_size,
                                    &column_count, &alphabet_count);

    if (error != QRES_OK) {
        return error;
    }
    if (view->payload_size > SCHEMA_MAX) {
        return QRES_E_LIMIT;
    }
    memcpy(decoder->schema_bytes, view->payload, view->payload_size);
    error = qres_schema_unpack(&decoder->schema, &decoder->space,
                               decoder->schema_bytes, view->payload_size);
    decoder->has_schema = error == QRES_OK;
    for (size_t i = 0; error == QRES_OK && i < column_count; i++) {
        decoder->schema.columns[i].prior = decoder->prior;
    }
    return error;
}

/* Task: the page of one column. */
static void decode_page(void *context, uint32_t index, uint32_t worker) {
    struct qres_decoder *decoder = context;
    const struct qres_column *column = &decoder->schema.columns[index];
    struct page_task *page = &decoder->pages[index];
    size_t rows = decoder->group.row_count;
    struct qres_page_output output = {.column = column,
                                      .cells = decoder->cells + index * rows,
                                      .count = rows,
                                      .level_end = decoder->level_end,
                                      .links.signal =
                                          decoder->signals + index * rows};
    uint8_t *work = decoder->work + worker * decoder->work_size;
    struct qres_transform_context operands = {.page_work = work};

    QRES_ASSERT((index + 1) * rows <= decoder->cell_max);
    if (column->type == QRES_TYPE_BYTES ||
        qres_schema_depth(&decoder->schema, index) != decoder->depth) {
        return;
    }
    page->error = QRES_OK;
    if (qres_transform_has_steps(page->bytes, page->size)) {
        if (decoder->level_end <= QRES_LEVEL_EDGE ||
            rows * (decoder->schema.column_count + QRES_TRANSFORM_CELLS) >
                decoder->cell_max) {
            page->error = QRES_E_LIMIT;
            return;
        }
        operands.work =
            (uint8_t *)(decoder->cells + rows * decoder->schema.column_count) +
            worker * QRES_TRANSFORM_DECODE_SIZE(rows);
    }
    for (unsigned i = 0; i < column->reference_count; i++) {
        const struct page_task *other = &decoder->pages[column->references[i]];

        /* What leans on a bad page is as bad. */
        page->error = page->error != QRES_OK ? page->error : other->error;
        output.links.references[i] =
            decoder->signals + column->references[i] * rows;
        operands.cells[i] = decoder->cells + column->references[i] * rows;
        operands.types[i] = decoder->schema.columns[column->references[i]].type;
    }
    if (page->error == QRES_OK) {
        page->error =
            qres_transform_decode(&output, &operands, page->bytes, page->size);
    }
}

/* All pages; the error of the first bad one. */
static int decode_pages(struct qres_decoder *decoder) {
    const struct qres_group_view *group = &decoder->group;
    uint32_t count = decoder->schema.column_count;
    const uint8_t *bytes = group->pages;
    struct qres_reader sizes;
    int error = QRES_OK;

    qres_reader_init(&sizes, group->sizes, group->sizes_size);
    for (uint32_t i = 0; i < count; i++) {
        decoder->pages[i].bytes = bytes;
        decoder->pages[i].size = (size_t)qres_reader_varint(&sizes);
        decoder->pages[i].error = QRES_OK;
        bytes += decoder->pages[i].size;
    }
    QRES_ASSERT(bytes == group->pages + group->pages_size);
    for (decoder->depth = 0; decoder->depth <= QRES_DEPTH_MAX;
         decoder->depth++) {
        crew_run(&decoder->crew, decode_page, decoder, count);
    }
    for (uint32_t i = 0; error == QRES_OK && i < count; i++) {
        error = decoder->pages[i].error;
    }
    return error;
}

static int read_group(struct qres_decoder *decoder,
                      const struct qres_chunk_view *view) {
    const struct qres_schema *schema = &decoder->schema;
    struct qres_group_view *group = &decoder->group;
    int error;

    if (!decoder->has_schema) {
        return QRES_E_DATA;
    }
    error = qres_group_unpack(group, view->payload, view->payload_size,
                              schema->column_count);
    if (error != QRES_OK) {
        return error;
    }
    if (group->schema_version != schema->version) {
        return QRES_E_DATA;
    }
    if ((size_t)group->row_count * schema->column_count > decoder->cell_max) {
        return QRES_E_LIMIT;
    }
    return decode_pages(decoder);
}

static int read_chunk(struct qres_decoder *decoder,
                      const struct qres_chunk_view *view,
                      enum qres_event *event) {
    uint64_t index_offset;

    decoder->is_complete = 0;
    switch (view->type) {
    case QRES_CHUNK_SCHEMA:
        *event = QRES_EVENT_SCHEMA;
        return read_schema(decoder, view);
    case QRES_CHUNK_GROUP:
        *event = QRES_EVENT_GROUP;
        return read_group(decoder, view);
    case QRES_CHUNK_END:
        *event = QRES_EVENT_END;
        decoder->is_complete = 1;
        return qres_end_unpack(view, &index_offset);
    case QRES_CHUNK_INDEX:
        return QRES_OK;
    case QRES_CHUNK_PRIOR:
        return read_prior(decoder, view);
    default:
        return view->type & 0x80 ? QRES_OK : QRES_E_VERSION;
    }
}

/* Drops what the last event left in front of the chunk buffer. */
static void drop_consumed(struct qres_decoder *decoder) {
    QRES_ASSERT(decoder->consumed <= decoder->chunk_size);
    if (decoder->consumed != 0) {
        decoder->chunk_size -= decoder->consumed;
        memmove(decoder->chunk, decoder->chunk + decoder->consumed,
                decoder->chunk_size);
        decoder->consumed = 0;
    }
}

static int next_event(struct qres_decoder *decoder, enum qres_event *event) {
    *event = QRES_EVENT_MORE;
    if (!decoder->has_magic) {
        if (decoder->chunk_size < QRES_MAGIC_SIZE) {
            return QRES_OK;
        }
        decoder->has_magic = 1;
        decoder->consumed = QRES_MAGIC_SIZE;
        if (qres_magic_check(decoder->chunk) != QRES_OK) {
            return qres_magic_check(decoder->chunk);
        }
    }
    while (*event == QRES_EVENT_MORE) {
        struct qres_chunk_view view;
        int error;

        drop_consumed(decoder);
        error = qres_chunk_unpack(decoder->chunk, decoder->chunk_size,
                                  decoder->chunk_max, &view);
        if (error == QRES_E_END) {
            return QRES_OK;
        }
        if (error == QRES_OK) {
            decoder->consumed = view.size;
            error = read_chunk(decoder, &view, event);
            decoder->has_chunk = 1;
        }
        if (error != QRES_OK) {
            return error;
        }
    }
    return QRES_OK;
}

int qres_decoder_next(struct qres_decoder *decoder, enum qres_event *event) {
    drop_consumed(decoder);
    if (decoder->error == QRES_OK) {
        decoder->error = next_event(decoder, event);
    }
    return decoder->error;
}

const struct qres_schema *
qres_decoder_schema(const struct qres_decoder *decoder) {
    return decoder->has_schema ? &decoder->schema : NULL;
}

uint32_t qres_decoder_rows(const struct qres_decoder *decoder) {
    return decoder->group.row_count;
}

const int64_t *qres_decoder_cells(const struct qres_decoder *decoder,
                                  uint32_t column) {
    QRES_ASSERT(column < decoder->schema.column_count);
    return decoder->cells + (size_t)column * decoder->group.row_count;
}

const uint8_t *qres_decoder_blob(const struct qres_decoder *decoder,
                                 uint32_t column, size_t *size) {
    return qres_group_page(&decoder->group, column, size);
}

int qres_decoder_is_complete(const struct qres_decoder *decoder) {
    return decoder->is_complete && decoder->chunk_size - decoder->consumed == 0;
}
