/*
 * schema_record.c: writes and reads the META chunk with the inferred schema.
 *
 * Module: file/read. Spec: spec/table.md 7.2.
 */
#include "file_read_private.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "file_meanings.h"
#include "native_only.h"
#include "number_text.h"
#include "schema_record.h"
#include "wall_clock.h"

#define RECORD_TAG      "schema\n"
#define RECORD_TAG_SIZE (sizeof RECORD_TAG - 1)
/* The payload's last field, the checksum and the END chunk. */
#define RECORD_FOOT_SIZE (4 + 4 + QRES_END_SIZE)
/* Upper bound of the bytes for one column, and for all other fields. */
#define RECORD_PART_MAX 512
#define RECORD_ZONE_MAX 65535
/* The earliest revision that keeps the same counts. */
#define RECORD_REVISION_MIN 2
/* Part of the revision; see `ignores_key`. */
#define RECORD_IGNORES_KEY 0x80
/* Precedes the revision; earlier releases ignore a record of revision 0. */
#define RECORD_SHORT_MARK     0
#define RECORD_SHORT_ROWS_MAX 8192 /* so that their inference is cheap */
#define RECORD_SAVING_MIN     64
#define RECORD_DISTANCE_MAX   1024 /* that a writer tries */

int schema_record_open(struct schema_record *record, uint32_t column_count) {
    memset(record, 0, sizeof *record);
    record->revision = SCHEMA_RECORD_REVISION;
    record->column_count = column_count;
    record->columns = calloc((size_t)column_count + 1, sizeof *record->columns);
    return record->columns != NULL ? QRES_OK : QRES_E_MEMORY;
}

void schema_record_close(struct schema_record *record) {
    free(record->columns);
    record->columns = NULL;
}

/* ---- the payload -------------------------------------------------------- */

/*
 * The transfer functions describe the layout once for both directions. Each
 * writes its argument and returns it, or ignores it and returns what it read.
 */
struct record_stream {
    struct qres_writer *writer; /* NULL: reading */
    struct qres_reader reader;
    uint8_t revision;
    bool is_short;
    bool is_invalid;
};

static uint64_t transfer(struct record_stream *stream, uint64_t value,
                         uint64_t limit) {
    if (stream->writer != NULL) {
        qres_writer_varint(stream->writer, value);
    } else {
        value = qres_reader_varint(&stream->reader);
    }
    stream->is_invalid = stream->is_invalid || value > limit;
    return value <= limit ? value : 0;
}

static void transfer_count(struct record_stream *stream, uint64_t *count) {
    *count = transfer(stream, *count, UINT64_MAX);
}

static void transfer_byte(struct record_stream *stream, uint8_t *byte,
                          uint8_t limit) {
    *byte = (uint8_t)transfer(stream, *byte, limit);
}

static void transfer_flag(struct record_stream *stream, bool *flag) {
    *flag = transfer(stream, *flag, 1) != 0;
}

static void transfer_text(struct record_stream *stream,
                          char text[QRES_MOMENT_FORMAT_SIZE]) {
    size_t size =
        (size_t)transfer(stream, strlen(text), QRES_MOMENT_FORMAT_SIZE - 1);

    if (stream->writer != NULL) {
        qres_writer_bytes(stream->writer, text, size);
        return;
    }
    for (size_t i = 0; i < size; i++) {
        text[i] = (char)qres_reader_u8(&stream->reader);
    }
    text[size] = '\0';
}

/* By name, because the numbers of units are not part of the format. */
static uint8_t transfer_unit(struct record_stream *stream, uint8_t unit) {
    const char *known = qres_number_text_unit(unit);
    char name[QRES_MOMENT_FORMAT_SIZE];

    memcpy(name, known, strlen(known) + 1);
    transfer_text(stream, name);
    for (unsigned i = 0; i <= UINT8_MAX; i++) {
        if (strcmp(name, qres_number_text_unit((uint8_t)i)) == 0) {
            return (uint8_t)i;
        }
    }
    stream->is_invalid = true;
    return 0;
}

static void transfer_meaning(struct record_stream *stream,
                             struct qres_meaning *meaning) {
    uint64_t flags = (meaning->comma ? 1u : 0) | (meaning->epoch ? 2u : 0) |
                     (meaning->mixed ? 4u : 0) | (meaning->exact ? 8u : 0) |
                     (meaning->spelled_kind == QRES_MEANING_INTEGER ? 16u : 0) |
                     (meaning->spelled_kind == QRES_MEANING_REAL ? 32u : 0) |
                     (meaning->has_fraction || meaning->is_padded ? 64u : 0) |
                     (meaning->is_ungrouped ? 128u : 0) |
                     (meaning->is_unit_rare ? 256u : 0);

    transfer_byte(stream, &meaning->kind, QRES_MEANING_TIME);
    flags = transfer(stream, flags, 511);
    stream->is_invalid = stream->is_invalid || (flags & 48) == 48;
    meaning->is_unit_rare = (flags & 256) != 0;
    meaning->has_fraction = (flags & 66) == 66;
    meaning->is_padded = (flags & 66) == 64;
    meaning->is_ungrouped = (flags & 128) != 0;
    meaning->comma = (flags & 1) != 0;
    meaning->epoch = (flags & 2) != 0;
    meaning->mixed = (flags & 4) != 0;
    meaning->exact = (flags & 8) != 0;
    meaning->spelled_kind = (flags & 16) != 0   ? QRES_MEANING_INTEGER
                            : (flags & 32) != 0 ? QRES_MEANING_REAL
                                                : 0;
    if (meaning->epoch) {
        transfer_byte(stream, &meaning->digits, 9);
    }
    meaning->unit = transfer_unit(stream, meaning->unit);
}

static void transfer_column(struct record_stream *stream,
                            struct recorded_column *column) {
    uint64_t zone =
        column->zone != TIME_SPAN_NO_ZONE ? qres_zigzag(column->zone) + 1 : 0;

    transfer_meaning(stream, &column->meaning);
    transfer_flag(stream, &column->has_digit_strings);
    transfer_text(stream, column->time_format);
    if (column->time_format[0] != '\0') {
        transfer_flag(stream, &column->is_far);
        zone = transfer(stream, zone, RECORD_ZONE_MAX);
        column->zone =
            zone != 0 ? (int32_t)qres_unzigzag(zone - 1) : TIME_SPAN_NO_ZONE;
    }
}

static void transfer_times(struct record_stream *stream,
                           struct time_columns *times, uint32_t last_column) {
    struct time_key *key = &times->key;

    transfer_flag(stream, &times->is_given);
    times->looked_at =
        (uint32_t)transfer(stream, times->looked_at, last_column);
    key->count = (uint32_t)transfer(stream, key->count, TIME_COLUMNS_MAX);
    for (uint32_t i = 0; i < key->count; i++) {
        key->columns[i] =
            (uint32_t)transfer(stream, key->columns[i], last_column);
    }
    transfer_text(stream, key->format);
    transfer_text(stream, times->other.format);
    if (times->other.format[0] != '\0') {
        times->other.count = key->count;
        memcpy(times->other.columns, key->columns, sizeof key->columns);
    }
}

static void transfer_moment(struct record_stream *stream,
                            struct qres_moment *moment) {
    moment->clock_ns = qres_unzigzag(
        transfer(stream, qres_zigzag(moment->clock_ns), UINT64_MAX));
    moment->offset_s = (int32_t)qres_unzigzag(transfer(
        stream, qres_zigzag(moment->offset_s), RECORD_ZONE_MAX * UINT64_C(30)));
    transfer_flag(stream, &moment->has_zone);
}

static void transfer_state(struct record_stream *stream,
                           struct recorded_column *column) {
    struct qres_meaning_counts *counts = &column->counts;
    uint64_t nonzero = 0;

    for (unsigned i = 0; i < QRES_MEANING_COUNT_MAX; i++) {
        nonzero |= (uint64_t)(counts->count[i] != 0) << i;
    }
    transfer_count(stream, &nonzero);
    for (unsigned i = 0; i < QRES_MEANING_COUNT_MAX; i++) {
        if ((nonzero >> i & 1) != 0) {
            transfer_count(stream, &counts->count[i]);
        }
    }
    counts->tails = (uint16_t)transfer(stream, counts->tails, UINT16_MAX);
    counts->unit = transfer_unit(stream, counts->unit);
    transfer_byte(stream, &counts->digits, 9);
    transfer_count(stream, &counts->names);
    if (stream->revision > 3 && counts->count[COUNT_LABEL] != 0) {
        transfer_byte(stream, &counts->padded_width, UINT8_MAX);
    }
    if (column->time_format[0] != '\0') {
        transfer_count(stream, &column->span.known);
        transfer_count(stream, &column->span.far);
        transfer_moment(stream, &column->span.first);
        transfer_moment(stream, &column->span.last);
        if (stream->revision > 3) {
            transfer_count(stream, &column->span.invalid);
        } else { /* an estimate, which a reader checks against the cells */
            column->span.invalid = qres_meaning_counts_non_times(counts);
        }
    }
}

/* Replaces the distance 0 at `start` and the part after it, if that repeats. */
static void shorten_part(struct qres_writer *writer, size_t start) {
    const uint8_t *part = writer->data + start + 1;
    size_t size = writer->position - start - 1;

    for (size_t distance = size;
         distance <= RECORD_DISTANCE_MAX && distance <= start - RECORD_TAG_SIZE;
         distance++) {
        const uint8_t *earlier = writer->data + start - distance;

        if (earlier[0] == part[0] && memcmp(earlier, part, size) == 0) {
            writer->position = start;
            qres_writer_varint(writer, distance);
            return;
        }
    }
}

static void transfer_part(struct record_stream *stream,
                          void (*transfer_fields)(struct record_stream *,
                                                  struct recorded_column *),
                          struct recorded_column *column) {
    struct qres_writer *writer = stream->writer;
    size_t start = writer != NULL ? writer->position : stream->reader.position;
    size_t distance = stream->is_short ? (size_t)transfer(stream, 0, start) : 0;

    if (distance != 0) {
        struct record_stream earlier = {.revision = stream->revision};

        qres_reader_init(&earlier.reader,
                         stream->reader.data + start - distance, distance);
        transfer_fields(&earlier, column);
        stream->is_invalid |=
            earlier.is_invalid || earlier.reader.error != QRES_OK;
        return;
    }
    transfer_fields(stream, column);
    if (stream->is_short && writer != NULL && writer->error == QRES_OK) {
        shorten_part(writer, start);
    }
}

static void transfer_record(struct record_stream *stream,
                            struct schema_record *record) {
    uint32_t count = record->column_count;
    uint8_t revision =
        (uint8_t)(record->revision |
                  (record->ignores_key ? RECORD_IGNORES_KEY : 0));

    if (stream->is_short) {
        (void)transfer(stream, RECORD_SHORT_MARK, RECORD_SHORT_MARK);
    }
    transfer_byte(stream, &revision, UINT8_MAX);
    record->revision = revision & (uint8_t)~RECORD_IGNORES_KEY;
    stream->revision = record->revision;
    record->ignores_key = (revision & RECORD_IGNORES_KEY) != 0;
    transfer_count(stream, &record->row_count);
    if (transfer(stream, count, count) != count || count == 0) {
        stream->is_invalid = true;
        return;
    }
    transfer_times(stream, &record->times, count - 1);
    for (uint32_t i = 0; i < count; i++) {
        transfer_part(stream, transfer_column, &record->columns[i]);
    }
    transfer_flag(stream, &record->has_state);
    if (record->revision > RECORD_REVISION_MIN) {
        transfer_flag(stream, &record->has_types);
    }
    record->has_state =
        record->has_state && record->revision <= SCHEMA_RECORD_REVISION;
    record->has_counts =
        record->has_state || (record->revision > RECORD_REVISION_MIN &&
                              record->revision <= SCHEMA_RECORD_REVISION &&
                              (stream->writer != NULL ||
                               stream->reader.position < stream->reader.size));
    for (uint32_t i = 0; record->has_counts && i < count; i++) {
        transfer_part(stream, transfer_state, &record->columns[i]);
    }
}

/* ---- the chunk ---------------------------------------------------------- */

static size_t record_size_max(uint32_t column_count) {
    return ((size_t)column_count + 1) * RECORD_PART_MAX;
}

/* Type, length and checksum around a payload. */
static size_t record_chunk_size(size_t payload_size) {
    size_t size = 1 + 1 + payload_size + 4;

    for (; payload_size >= 0x80; payload_size >>= 7) {
        size++;
    }
    return size;
}

/* Writes the tag and the fields from the start of the writer's memory. */
static size_t write_fields(struct record_stream *stream,
                           struct schema_record *record, bool is_short) {
    stream->is_short = is_short;
    stream->writer->position = 0;
    qres_writer_bytes(stream->writer, RECORD_TAG, RECORD_TAG_SIZE);
    transfer_record(stream, record);
    return stream->writer->position;
}

int schema_record_pack(struct schema_record *record, struct qres_buffer *out) {
    size_t room = record_size_max(record->column_count);
    struct qres_writer writer;
    struct record_stream stream = {.writer = &writer};
    uint8_t size[4];
    size_t full_size;
    int result = qres_buffer_put(out, NULL, room);

    QRES_ASSERT(result != QRES_OK || out->size == room);
    if (result != QRES_OK) {
        return result;
    }
    out->size = 0;
    qres_writer_init(&writer, out->data + QRES_CHUNK_EXTRA,
                     room - QRES_CHUNK_EXTRA);
    full_size = write_fields(&stream, record, false);
    if (record->is_optional && record->row_count <= RECORD_SHORT_ROWS_MAX &&
        write_fields(&stream, record, true) + RECORD_SAVING_MIN > full_size) {
        (void)write_fields(&stream, record, false);
    }
    qres_store32(size,
                 (uint32_t)record_chunk_size(writer.position + sizeof size));
    qres_writer_bytes(&writer, size, sizeof size);
    if (stream.is_invalid || writer.error != QRES_OK) {
        return QRES_E_LIMIT;
    }
    return qres_chunk_pack(QRES_CHUNK_META, writer.data, writer.position,
                           out->data, room, &out->size);
}

static bool is_short_record(const struct qres_chunk_view *view) {
    return view->payload[RECORD_TAG_SIZE] == RECORD_SHORT_MARK;
}

/* The record's chunk, which the caller frees; or NULL. */
static uint8_t *find_record(const struct input *in, uint32_t column_count,
                            uint64_t *offset, struct qres_chunk_view *view) {
    struct fault ignored = {0};
    uint8_t foot[RECORD_FOOT_SIZE];
    struct chunk_head head;
    uint8_t *bytes;
    size_t size = 0;

    if (!in->can_seek || in->size < sizeof foot ||
        input_read_at(in, in->size - sizeof foot, foot, sizeof foot, &size,
                      &ignored) != QRES_OK ||
        size != sizeof foot ||
        qres_chunk_unpack(foot + 8, QRES_END_SIZE, 64, view) != QRES_OK ||
        qres_end_unpack(view, offset) != QRES_OK) {
        return NULL;
    }
    size = qres_load32(foot);
    if (size > record_size_max(column_count) ||
        size > in->size - QRES_END_SIZE) {
        return NULL;
    }
    *offset = in->size - QRES_END_SIZE - size;
    if (!chunk_head_read(in, *offset, &head, &ignored) ||
        head.type != QRES_CHUNK_META || head.size != size) {
        return NULL;
    }
    bytes = chunk_read(in, *offset, size, view, &ignored);
    if (bytes != NULL &&
        (view->payload_size < RECORD_TAG_SIZE + 4 ||
         memcmp(view->payload, RECORD_TAG, RECORD_TAG_SIZE) != 0 ||
         (view->payload[RECORD_TAG_SIZE + is_short_record(view)] &
          ~RECORD_IGNORES_KEY) < RECORD_REVISION_MIN)) {
        free(bytes);
        return NULL;
    }
    return bytes;
}

/* Reads only the last INDEX. */
static bool has_row_count(const struct input *in, uint64_t row_count) {
    struct fault ignored = {0};
    struct group_index index;
    bool is_equal = group_index_read_rows(&index, in, UINT64_MAX - 1,
                                          UINT64_MAX, &ignored) == QRES_OK &&
                    index.places.count != 0;

    if (is_equal) {
        const struct group_place *last =
            &index.places.items[index.places.count - 1];

        is_equal = last->first_row + last->group.row_count == row_count;
    }
    group_index_free(&index);
    return is_equal;
}

/* Revision 2 counted 1.850e-04 as possible thousands. */
static bool differs_in_revision_2(const struct recorded_column *column) {
    const uint64_t *count = column->counts.count;

    return count[COUNT_E] + count[COUNT_BARE_E] != 0 &&
           count[COUNT_POINT_3] + count[COUNT_COMMA_3] != 0;
}

/*
 * Revision 2 did not flag padded numbers. Returns false unless the counts show
 * that it inferred the same otherwise.
 */
static bool upgrade_record(struct schema_record *record) {
    for (uint32_t i = 0; record->has_state && i < record->column_count; i++) {
        struct recorded_column *column = &record->columns[i];
        const struct qres_marks marks = {0};
        struct qres_meaning decided;

        if (differs_in_revision_2(column)) {
            return false;
        }
        qres_meaning_counts_decide(&column->counts, &marks, &decided);
        column->meaning.is_padded =
            decided.is_padded && column->meaning.kind == QRES_MEANING_TEXT;
    }
    return record->has_state;
}

int schema_record_read(struct schema_record *record, const struct input *in,
                       uint32_t column_count) {
    struct record_stream stream = {0};
    struct qres_chunk_view view;
    uint64_t offset = 0;
    uint8_t *bytes = find_record(in, column_count, &offset, &view);
    int result;

    record->columns = NULL;
    if (bytes == NULL) {
        return QRES_E_FOUND;
    }
    result = schema_record_open(record, column_count);
    record->offset = offset;
    if (result == QRES_OK) {
        qres_reader_init(&stream.reader, view.payload + RECORD_TAG_SIZE,
                         view.payload_size - RECORD_TAG_SIZE - 4);
        stream.is_short = is_short_record(&view);
        transfer_record(&stream, record);
        if (stream.is_invalid || stream.reader.error != QRES_OK ||
            !has_row_count(in, record->row_count)) {
            schema_record_close(record);
            result = QRES_E_DATA;
        } else if (record->revision == RECORD_REVISION_MIN &&
                   !NATIVE_ONLY(upgrade_record(record))) {
            schema_record_close(record);
            result = QRES_E_FOUND;
        }
    }
    free(bytes);
    return result;
}

/* Whether an earlier release has recorded two-digit years in the future. */
static bool lacks_century(const struct schema_record *record) {
    const struct time_key *key = &record->times.key;
    const struct time_span *span = &record->columns[key->columns[0]].span;

    return NATIVE_ONLY(qres_moment_find(key->format, "y") != NULL) &&
           (!record->has_counts ||
            span->last.clock_ns / 1000000000 > wall_clock_s());
}

bool schema_record_has_times(const struct schema_record *record,
                             const struct time_choice *choice) {
    return record->columns != NULL && !record->ignores_key &&
           choice->columns == NULL && choice->format == NULL &&
           !time_columns_are_ambiguous(&record->times) &&
           !lacks_century(record);
}

bool schema_record_read_current(struct schema_record *record,
                                const struct input *in, uint32_t column_count) {
    if (schema_record_read(record, in, column_count) == QRES_OK &&
        (record->revision != SCHEMA_RECORD_REVISION || !record->has_counts)) {
        schema_record_close(record);
    }
    return record->columns != NULL;
}

/*
 * Revision 3 counted neither markers for null nor the width of padded numbers.
 * The format of the first row group shows both.
 */
static void complete_counts(struct qres_meaning_counts *counts,
                            const struct qres_meaning *meaning,
                            const struct qres_shape *shape) {
    if (meaning->kind == QRES_MEANING_EMPTY && shape->absent) {
        qres_meaning_count_cell(
            counts,
            (struct qres_cell){shape->missing.text, shape->missing.size}, 1);
    }
    if (meaning->is_padded) {
        counts->padded_width =
            shape->kind == QRES_SHAPE_DECIMAL && shape->width > 1 ? shape->width
                                                                  : UINT8_MAX;
    }
}

int schema_record_meanings(const struct schema_record *record,
                           const struct table_restorer *table, bool is_json,
                           struct file_meanings *meanings) {
    struct qres_meanings *known = &meanings->known;
    int result = qres_meanings_open(known, &table->dialect);

    QRES_ASSERT(table->dialect.columns == record->column_count);
    known->marks.separator = table->dialect.separator;
    meanings->count = result == QRES_OK ? record->column_count : 0;
    known->has_null_words |= is_json;
    for (uint32_t i = 0; i < meanings->count; i++) {
        struct qres_meaning_counts *counts = &known->counts[i];
        struct qres_cell name = {NULL, 0};

        known->of[i] = record->columns[i].meaning;
        *counts = record->columns[i].counts;
        counts->count[COUNT_STRING] = record->columns[i].has_digit_strings;
        counts->is_json = known->has_null_words;
        if (record->revision < SCHEMA_RECORD_REVISION) {
            complete_counts(counts, &known->of[i],
                            &table->group.column[i].shape);
        }
        /* Only these cells need the name. */
        if (counts->count[COUNT_LABEL] + counts->count[COUNT_UNIT] != 0) {
            name.text = qres_dialect_name(&table->dialect, i, &name.size);
        }
        qres_meaning_keep_values(&known->of[i], counts, name);
        qres_meaning_counts_mark(counts, &known->marks);
    }
    return result;
}
