/*
 * file_reader.c: chunks and pages of a .qres file.
 *
 * Module: file/container.
 */
#include "base_json.h"
#include "file_container_private.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "file_reader.h"
#include "header_cache.h"
#include "input.h"
#include "prior_file.h"
#include "source_format.h"

#define STEP_SIZE ((size_t)1 << 16)
#define STEP_MIN  ((size_t)1 << 12) /* opening a file needs only its head */
#define HEAD_SIZE (1 + QRES_VARINT_MAX)

const char *chunk_name(unsigned type) {
    switch (type) {
    case QRES_CHUNK_SCHEMA:
        return "SCHEMA";
    case QRES_CHUNK_GROUP:
        return "GROUP";
    case QRES_CHUNK_INDEX:
        return "INDEX";
    case QRES_CHUNK_END:
        return "END";
    case QRES_CHUNK_PRIOR:
        return "PRIOR";
    case QRES_CHUNK_META:
        return "META";
    default:
        return "unknown";
    }
}

/* ---- bytes -------------------------------------------------------------- */

static int make_room(struct file_reader *reader, size_t size,
                     struct fault *fault) {
    uint8_t *grown;

    if (reader->start != 0) {
        memmove(reader->own, reader->own + reader->start,
                reader->end - reader->start);
        reader->end -= reader->start;
        reader->start = 0;
    }
    if (size <= reader->room) {
        return QRES_OK;
    }
    grown = realloc(reader->own, size);
    if (grown == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    reader->own = grown;
    reader->bytes = grown;
    reader->room = size;
    return QRES_OK;
}

/* An input in memory has all bytes, which stay where they are. */
static void borrow(struct file_reader *reader) {
    struct input *in = reader->in;
    uint64_t offset = in->offset < in->size ? in->offset : in->size;

    if (reader->start == reader->end) {
        reader->bytes = in->memory + offset;
        reader->start = 0;
        reader->end = (size_t)(in->size - offset);
        input_seek(in, in->size);
    }
}

/* Until `size` bytes are there or the input ends. */
static int fill(struct file_reader *reader, size_t size, struct fault *fault) {
    int result = QRES_OK;

    if (!NATIVE_ONLY(reader->in->memory == NULL ||
                     reader->in->source != NULL)) {
        borrow(reader);
        return QRES_OK;
    }
    while (result == QRES_OK && reader->end - reader->start < size) {
        size_t have = reader->end - reader->start;
        size_t step =
            reader->has_schema && !reader->skips ? STEP_SIZE : STEP_MIN;
        size_t room = 2 * have + STEP_SIZE; /* not what a length promises */
        size_t most = size < step ? step : size;
        size_t got = 0;

        room = room < most ? room : most;
        result =
            make_room(reader, room > reader->room ? room : reader->room, fault);
        if (result == QRES_OK) {
            room = reader->skips && most < reader->room ? most : reader->room;
            result = input_read(reader->in, reader->own + reader->end,
                                room - reader->end, &got, fault);
            reader->end += got;
        }
        if (got == 0) {
            break;
        }
    }
    return result;
}

static int read_magic(struct file_reader *reader, struct fault *fault) {
    bool is_tail; /* see row_tail.c */
    int result = fill(reader, QRES_MAGIC_SIZE, fault);

    if (result != QRES_OK) {
        return result;
    }
    if (reader->end < QRES_MAGIC_SIZE) {
        return reader->end == 0
                   ? fault_at(fault, QRES_E_END, 0, "file is empty")
                   : fault_at(fault, QRES_E_DATA, 0, "not a .qres file");
    }
    is_tail =
        NATIVE_ONLY(memcmp(reader->bytes, "qres tail", QRES_MAGIC_SIZE) == 0);
    result = fault_magic(
        fault, reader->bytes,
        is_tail ? "this is a write-ahead log, which is read together with its "
                  ".qres file; remove '-tail' from the name"
                : "not a .qres file");
    if (result != QRES_OK) {
        return result;
    }
    reader->start = QRES_MAGIC_SIZE;
    reader->offset = QRES_MAGIC_SIZE;
    return QRES_OK;
}

void file_reader_seek(struct file_reader *reader, uint64_t offset) {
    QRES_ASSERT(reader->in->can_seek);
    input_seek(reader->in, offset);
    reader->skips = NATIVE_ONLY(true);
    reader->start = 0;
    reader->end = 0;
    reader->current = 0;
    reader->offset = offset;
    decode_ahead_clear(&reader->ahead);
    reader->ahead.end = 0;
}

/* ---- chunks ------------------------------------------------------------- */

/* The columns of JSON Lines are stored under their keys, escapes included. */
static void unescape_json_keys(struct file_reader *reader) {
    struct fault ignored = {0};
    struct source_format source;

    if (source_format_read(&reader->schema, &source, &ignored) != QRES_OK ||
        !source_is_json(&source)) {
        return;
    }
    for (uint32_t i = 0; i < reader->schema.column_count; i++) {
        struct qres_column *column = &reader->columns[i];

        if (column->name_size != 0) {
            column->name_size = (uint16_t)json_token_unescape(
                (struct qres_cell){column->name, column->name_size},
                reader->schema_bytes + (column->name - reader->schema_bytes));
        }
    }
}

/* Fills in what the SCHEMA of a text table omits; spec/table.md 6. */
static int expand_schema(struct file_reader *reader) {
    const struct qres_schema *schema = &reader->schema;
    uint32_t count = schema->column_count - 1; /* without the side data */
    struct qres_column *columns = reader->columns;
    bool has_names = false;
    int result = QRES_OK;

    if (schema->note_size < 2 || schema->note[0] != SOURCE_CSV) {
        return QRES_OK;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (i != 0 && columns[i].note_size == 0) {
            columns[i].note = columns[i - 1].note;
            columns[i].note_size = columns[i - 1].note_size;
        }
        has_names |= columns[i].name_size != 0;
    }
    if (!has_names && (schema->note[1] & 2u) != 0) { /* it has a header row */
        qres_dialect_free(&reader->dialect);
        result = input_dialect(reader->in, &reader->dialect, schema->note + 1,
                               schema->note_size - 1);
        for (uint32_t i = 0; i < count && result == QRES_OK; i++) {
            size_t size;

            columns[i].name = qres_dialect_name(&reader->dialect, i, &size);
            columns[i].name_size =
                (uint16_t)(size < QRES_NAME_MAX ? size : QRES_NAME_MAX);
        }
    }
    return result;
}

static int adopt_schema(struct file_reader *reader,
                        const struct file_chunk *chunk, struct fault *fault) {
    const struct qres_chunk_view *view = &chunk->view;
    struct qres_schema_space space = {0};
    size_t column_count;
    size_t alphabet_count;
    uint8_t *bytes;
    int result = qres_schema_measure(view->payload, view->payload_size,
                                     &column_count, &alphabet_count);

    if (result != QRES_OK) {
        return fault_at(fault, result, chunk->offset,
                        "cannot read SCHEMA chunk: %s",
                        qres_result_text(result));
    }
    bytes = malloc(view->payload_size + 1);
    space.columns = calloc(column_count + 1, sizeof *space.columns);
    space.alphabets = calloc(alphabet_count + 1, sizeof *space.alphabets);
    space.column_max = column_count;
    space.alphabet_max = alphabet_count;
    free(reader->schema_bytes);
    free(reader->columns);
    free(reader->alphabets);
    reader->schema_bytes = bytes;
    reader->columns = space.columns;
    reader->alphabets = space.alphabets;
    reader->has_schema = false;
    if (bytes == NULL || space.columns == NULL || space.alphabets == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    memcpy(bytes, view->payload, view->payload_size);
    result =
        qres_schema_unpack(&reader->schema, &space, bytes, view->payload_size);
    if (result == QRES_OK) {
        result = expand_schema(reader);
    }
    if (result != QRES_OK) {
        return fault_at(fault, result, chunk->offset,
                        "cannot read SCHEMA chunk: %s",
                        qres_result_text(result));
    }
    for (size_t i = 0; i < column_count; i++) {
        reader->columns[i].prior = reader->prior;
    }
    unescape_json_keys(reader);
    reader->has_utf8_names = false;
    reader->has_schema = true;
    reader->schema_offset = chunk->offset;
    return QRES_OK;
}

/* Gets the whole chunk at reader->start into memory. */
static int take_chunk(struct file_reader *reader, struct file_chunk *chunk,
                      struct fault *fault) {
    size_t wanted = HEAD_SIZE;
    int result;

    for (;;) {
        size_t have;

        result = fill(reader, wanted, fault);
        if (result != QRES_OK) {
            return result;
        }
        have = reader->end - reader->start;
        if (have == 0) {
            chunk->view.type = 0;
            chunk->view.size = 0;
            return QRES_OK;
        }
        result = qres_chunk_unpack(reader->bytes + reader->start, have,
                                   FILE_CHUNK_MAX, &chunk->view);
        if (result != QRES_E_END) {
            break;
        }
        if (have < wanted || chunk->view.size <= have) {
            return fault_at(fault, result, reader->offset,
                            "truncated file: incomplete %s chunk",
                            chunk_name(reader->bytes[reader->start]));
        }
        wanted = chunk->view.size;
    }
    if (NATIVE_ONLY(result == QRES_E_CHECKSUM &&
                    chunk->view.type == QRES_CHUNK_GROUP)) {
        page_report_damage(reader, chunk, fault);
    }
    if (result != QRES_OK) {
        return fault_at(fault, result, reader->offset,
                        "cannot read %s chunk: %s",
                        chunk_name(chunk->view.type), qres_result_text(result));
    }
    return QRES_OK;
}

/* ---- the prior ---------------------------------------------------------- */

/* The first chunk, if it is PRIOR. */
static int take_prior(struct file_reader *reader,
                      const struct qres_prior *known, struct fault *fault) {
    static const struct qres_prior none;
    struct file_chunk chunk = {0};
    int result = fill(reader, 1, fault);

    if (result != QRES_OK || reader->start == reader->end ||
        reader->bytes[reader->start] != QRES_CHUNK_PRIOR) {
        return result;
    }
    result = take_chunk(reader, &chunk, fault);
    if (result != QRES_OK) {
        return result;
    }
    result = qres_prior_unpack(&reader->own_prior, chunk.view.payload,
                               chunk.view.payload_size);
    if (result != QRES_OK) {
        return fault_at(fault, result, reader->offset,
                        "cannot read PRIOR chunk: %s",
                        qres_result_text(result));
    }
    QRES_ASSERT(chunk.view.payload != NULL);
    memcpy(reader->prior_payload, chunk.view.payload, chunk.view.payload_size);
    result = qres_prior_unpack(&reader->own_prior, reader->prior_payload,
                               chunk.view.payload_size);
    reader->has_prior = true;
    reader->lacks_prior =
        qres_prior_find(&reader->own_prior, known != NULL ? known : &none,
                        &reader->prior) != QRES_OK;
    reader->start += chunk.view.size;
    reader->offset += chunk.view.size;
    return result;
}

int file_reader_refuse(const struct file_reader *reader, struct fault *fault) {
    char name[PRIOR_NAME_SIZE];

    prior_name(&reader->own_prior, name);
    return fault_set(fault, QRES_E_FOUND,
                     "the file requires the external prior %s; specify the "
                     "prior file with --prior",
                     name);
}

int file_reader_open(struct file_reader *reader, struct input *in,
                     const struct qres_prior *known, struct fault *fault) {
    int result;

    memset(reader, 0, sizeof *reader);
    reader->in = in;
    result = read_magic(reader, fault);
    return result == QRES_OK ? take_prior(reader, known, fault) : result;
}

void file_reader_share(struct file_reader *reader,
                       const struct file_reader *owner) {
    memset(reader, 0, sizeof *reader);
    reader->schema = owner->schema;
    reader->schema_offset = owner->schema_offset;
    reader->has_schema = owner->has_schema;
    reader->own_prior = owner->own_prior;
    reader->prior = owner->prior;
    reader->has_prior = owner->has_prior;
    reader->lacks_prior = owner->lacks_prior;
}

/* ---- from chunk to chunk ---------------------------------------------- */

void file_reader_lend(struct file_reader *reader,
                      const struct qres_crew *crew) {
    reader->ahead.crew = *crew;
}

/*
 * The GROUP chunk `distance` bytes from here, 0 if there is none or anything
 * is wrong with it: that will be said when its turn comes.
 */
static size_t find_group(struct file_reader *reader, size_t distance,
                         struct file_group *group) {
    struct fault ignored = {0};
    struct file_chunk chunk;
    size_t wanted = distance + HEAD_SIZE;
    int result = QRES_E_END;

    chunk.offset = reader->offset + distance;
    while (result == QRES_E_END && fill(reader, wanted, &ignored) == QRES_OK &&
           reader->end - reader->start > distance) {
        size_t have = reader->end - reader->start;

        result =
            qres_chunk_unpack(reader->bytes + reader->start + distance,
                              have - distance, FILE_CHUNK_MAX, &chunk.view);
        if (have < wanted) {
            break;
        }
        wanted = distance + chunk.view.size;
    }
    return result == QRES_OK && chunk.view.type == QRES_CHUNK_GROUP &&
                   file_reader_group(reader, &chunk, group, &ignored) == QRES_OK
               ? chunk.view.size
               : 0;
}

unsigned file_reader_peek(struct file_reader *reader) {
    struct fault ignored = {0};

    return fill(reader, reader->current + 1, &ignored) == QRES_OK &&
                   reader->end - reader->start > reader->current
               ? reader->bytes[reader->start + reader->current]
               : 0;
}

bool file_reader_has_groups(struct file_reader *reader) {
    struct file_group group;
    size_t first =
        reader->has_schema ? find_group(reader, reader->current, &group) : 0;

    return first != 0 &&
           find_group(reader, reader->current + first, &group) != 0;
}

/* Decodes the groups that follow, as many as keep all threads at work. */
static void look_ahead(struct file_reader *reader) {
    struct file_group group;
    size_t distance = 0;
    size_t size = 1;

    if (reader->ahead.crew.worker_count < 2 || !reader->has_schema ||
        reader->lacks_prior || reader->offset < reader->ahead.end) {
        return;
    }
    decode_ahead_clear(&reader->ahead);
    while (size != 0 && !decode_ahead_is_full(&reader->ahead)) {
        size = find_group(reader, distance, &group);
        if (size != 0 && !decode_ahead_add(&reader->ahead, &reader->schema,
                                           &group.view, group.offset)) {
            size = 0;
        }
        distance += size;
    }
    reader->ahead.end = reader->offset + distance;
    decode_ahead_run(&reader->ahead, reader->bytes + reader->start,
                     reader->offset);
}

int file_reader_next(struct file_reader *reader, struct file_chunk *chunk,
                     struct fault *fault) {
    int result;

    reader->start += reader->current;
    reader->offset += reader->current;
    reader->current = 0;
    chunk->offset = reader->offset;
    chunk->view.size = 0; /* a read error does not set it */
    look_ahead(reader);
    result = take_chunk(reader, chunk, fault);
    reader->current = chunk->view.size;
    if (result != QRES_OK || chunk->view.type == 0) {
        return result;
    }
    reader->is_complete = false;
    switch (chunk->view.type) {
    case QRES_CHUNK_SCHEMA:
        return adopt_schema(reader, chunk, fault);
    case QRES_CHUNK_END:
        reader->is_complete = true;
        result = qres_end_unpack(&chunk->view, &reader->index_offset);
        break;
    case QRES_CHUNK_GROUP:
    case QRES_CHUNK_INDEX:
        break;
    case QRES_CHUNK_LINK:
        return fault_set(
            fault, QRES_E_DATA,
            "this file contains packets; read it with `qres packets decode`");
    case QRES_CHUNK_PRIOR:
        return fault_at(fault, QRES_E_DATA, chunk->offset,
                        "corrupt file: the PRIOR chunk is not the first chunk");
    default:
        result = (chunk->view.type & 0x80) != 0 ? QRES_OK : QRES_E_VERSION;
        break;
    }
    return result == QRES_OK ? result
                             : fault_at(fault, result, chunk->offset,
                                        "cannot read %s chunk: %s",
                                        chunk_name(chunk->view.type),
                                        qres_result_text(result));
}

int file_reader_at(struct file_reader *reader, uint64_t offset, unsigned type,
                   struct file_chunk *chunk, struct fault *fault) {
    if (!reader->is_sequential || reader->offset + reader->current != offset) {
        file_reader_seek(reader, offset);
    }
    RETURN_IF_ERROR(file_reader_next(reader, chunk, fault));
    return chunk->view.type == type
               ? QRES_OK
               : fault_at(
                     fault, QRES_E_DATA, offset,
                     "corrupt INDEX chunk: no %s chunk at the listed offset",
                     chunk_name(type));
}

int file_reader_start(struct file_reader *reader, struct input *in,
                      const struct qres_prior *known, uint64_t offset,
                      struct source_format *source, struct fault *fault) {
    struct file_chunk chunk;

    input_seek(in, 0);
    RETURN_IF_ERROR(file_reader_open(reader, in, known, fault));
    if (offset != 0) {
        file_reader_seek(reader, offset);
    }
    RETURN_IF_ERROR(file_reader_next(reader, &chunk, fault));
    return reader->has_schema
               ? source_format_read(&reader->schema, source, fault)
               : fault_at(fault, QRES_E_DATA, chunk.offset,
                          "corrupt file: expected a SCHEMA chunk");
}

void file_reader_close(struct file_reader *reader) {
    qres_dialect_free(&reader->dialect);
    free(reader->own);
    free(reader->schema_bytes);
    free(reader->columns);
    free(reader->alphabets);
    free(reader->work);
    free(reader->names.data);
    file_reader_drop_early(reader);
    free(reader->signals);
    free(reader->marks);
    decode_ahead_close(&reader->ahead);
    memset(reader, 0, sizeof *reader);
}
