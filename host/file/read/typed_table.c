/*
 * typed_table.c: decodes the row groups of a typed table or an array into
 * columns.
 *
 * Module: file/read. Spec: spec/table.md 5 and 10.
 */
#include "file_read_private.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "native_only.h"
#include "table_batch.h"
#include "text_csv.h"
#include "text_shape.h"
#include "typed_table.h"

/* ---- schemas ------------------------------------------------------------ */

static int open_typed_table(struct typed_table *table, uint32_t count) {
    table->storage = calloc((size_t)count + 1, sizeof *table->storage);
    table->parts = calloc((size_t)count + 1, sizeof *table->parts);
    return table->storage != NULL && table->parts != NULL
               ? batch_schema_open(&table->schema, count)
               : QRES_E_MEMORY;
}

static int adopt_channel(struct typed_table *table,
                         const struct qres_schema *schema, uint32_t column,
                         bool is_first) {
    struct batch_type *type = &table->storage[column].type;
    char name[COLUMN_NAME_SIZE];

    type->kind = (uint8_t)batch_kind_of_page(
        (enum qres_type)schema->columns[column].type);
    type->has_nan = batch_is_real(type->kind);
    if (is_first) {
        (void)column_name(schema, column, name);
        table->schema.fields[column].name =
            batch_schema_keep(&table->schema, name, strlen(name));
        table->schema.types[column].has_nan = type->has_nan;
    }
    return table->schema.lacks_memory ? QRES_E_MEMORY : QRES_OK;
}

static int adopt_column(struct typed_table *table,
                        const struct qres_schema *schema, uint32_t column,
                        bool is_first) {
    const struct qres_column *record = &schema->columns[column];
    struct typed_storage *storage = &table->storage[column];
    struct qres_logical *logical = &table->schema.types[column];
    int result =
        table->is_array
            ? adopt_channel(table, schema, column, is_first)
            : typed_field_unpack(record, storage,
                                 is_first ? &table->schema : NULL, column);

    if (result == QRES_OK &&
        (record->type != batch_page_type(storage->type.kind) ||
         storage->type.logical != logical->type)) {
        result = QRES_E_DATA;
    }
    if (result == QRES_OK && !table->is_final) {
        table->schema.fields[column].kind = storage->type.kind;
        logical->time_unit = storage->type.time_unit;
        logical->has_nan = storage->type.has_nan;
    }
    return result;
}

int typed_table_schema(struct typed_table *table,
                       const struct file_reader *reader, struct fault *fault) {
    const struct qres_schema *schema = &reader->schema;
    bool is_first = table->storage == NULL;
    bool is_array = schema->note_size == 0 || schema->note[0] != SOURCE_TYPED;
    uint32_t count = schema->column_count - !is_array;
    int result = is_first ? open_typed_table(table, count) : QRES_OK;

    if (result != QRES_OK) {
        return fault_code(fault, result);
    }
    table->is_array = is_first ? is_array : table->is_array;
    table->first_offset = NATIVE_ONLY(is_first) ? reader->schema_offset : 0;
    if (count == 0 || count != table->schema.count ||
        is_array != table->is_array ||
        (!is_array && schema->columns[count].type != QRES_TYPE_BYTES)) {
        return fault_at(fault, QRES_E_DATA, reader->schema_offset,
                        "corrupt SCHEMA chunk: wrong number of columns");
    }
    for (uint32_t i = 0; i < count; i++) {
        result = adopt_column(table, schema, i, is_first);
        if (result == QRES_E_MEMORY) {
            return fault_code(fault, result);
        }
        if (result != QRES_OK) {
            return fault_at(
                fault, result, reader->schema_offset,
                is_array ? "corrupt SCHEMA chunk: column %u is not numeric"
                         : "cannot read SCHEMA chunk: column %u has an invalid "
                           "or unknown type",
                (unsigned)i);
        }
    }
    return QRES_OK;
}

static int read_extras(struct batch_schema *schema, const struct input *in,
                       uint64_t offset, struct fault *fault) {
    struct qres_chunk_view view;
    uint8_t *bytes = chunk_read_meta(in, offset, &view, fault);
    int result =
        bytes != NULL
            ? typed_extras_unpack(
                  schema, (struct qres_cell){view.payload, view.payload_size})
            : QRES_E_CHECKSUM;

    free(bytes);
    return result == QRES_OK || result == QRES_E_MEMORY
               ? fault_code(fault, result)
               : fault_at(fault, result, offset, "corrupt META chunk");
}

/* Only a SCHEMA that has rows counts: a killed append may leave another. */
static int read_last_schema(struct typed_table *last, const struct input *in,
                            const struct group_index *index,
                            struct fault *fault) {
    struct input own = *in;
    struct file_reader reader;
    struct source_format source;
    int result = file_reader_start(
        &reader, &own, NULL,
        index->places.items[index->places.count - 1].group.schema_offset,
        &source, fault);

    if (result == QRES_OK) {
        result = typed_table_schema(last, &reader, fault);
    }
    file_reader_close(&reader);
    return result;
}

int typed_table_finalize(struct typed_table *table, const struct input *in,
                         const struct group_index *index, struct fault *fault) {
    struct typed_table last = {0};
    struct fault damage = {0}; /* reported when its rows are read */

    if (index->places.count != 0 &&
        !NATIVE_ONLY(
            index->places.items[index->places.count - 1].group.schema_offset ==
            table->first_offset) &&
        read_last_schema(&last, in, index, &damage) == QRES_OK &&
        last.schema.count == table->schema.count) {
        struct batch_schema first = table->schema;

        table->schema = last.schema;
        last.schema = first;
    }
    typed_table_close(&last);
    table->is_final = true;
    if (damage.result == QRES_E_MEMORY) {
        return fault_code(fault, damage.result);
    }
    return index->fields_offset != 0
               ? read_extras(&table->schema, in, index->fields_offset, fault)
               : QRES_OK;
}

/* ---- row groups --------------------------------------------------------- */

static int locate_side_data(struct typed_table *table,
                            const struct file_page *page) {
    struct qres_reader in;
    size_t least = 0;

    qres_reader_init(&in, page->bytes, page->size);
    while (in.position < in.size) {
        size_t key = qres_reader_size(&in, 2 * (size_t)table->schema.count - 1);
        size_t size = qres_reader_size(&in, in.size);
        struct qres_cell part = {qres_reader_bytes(&in, size), size};
        bool is_string = table->storage[key / 2].type.kind == QRES_TEXT;

        if (in.error != QRES_OK || key < least || size == 0 ||
            is_string != (key % 2 == 1)) {
            return in.error != QRES_OK ? in.error : QRES_E_DATA;
        }
        *(is_string ? &table->parts[key / 2].dictionary
                    : &table->parts[key / 2].presence) = part;
        least = key + 1;
    }
    return QRES_OK;
}

int typed_table_group(struct typed_table *table, struct file_reader *reader,
                      const struct file_chunk *chunk, struct fault *fault) {
    struct file_page side = {0};
    int result = file_reader_group(reader, chunk, &table->group, fault);

    if (result != QRES_OK) {
        return result;
    }
    table->rows = table->group.view.row_count;
    memset(table->parts, 0, table->schema.count * sizeof *table->parts);
    for (uint32_t i = 0; i < table->schema.count; i++) {
        file_group_page(&table->group, &table->parts[i].page);
    }
    if (!table->is_array) {
        file_group_page(&table->group, &side);
        result = locate_side_data(table, &side);
    }
    return result == QRES_OK
               ? result
               : fault_at(fault, result, side.offset,
                          "cannot decode the side data of a row group: %s",
                          qres_result_text(result));
}

/* ---- columns ------------------------------------------------------------ */

#define STRING_RUN_COUNT 128
#define NUMBER_SLOT_BITS 11 /* four slots for each of BATCH_WORDS_MAX */

/* The strings of one column of a row group. */
struct typed_strings {
    size_t count; /* of the dictionary */
    bool has_shape;
    struct qres_shape shape;
};

static int read_dictionary(struct typed_table *table, struct qres_cell page,
                           struct typed_strings *strings) {
    struct qres_reader in;

    RETURN_IF_ERROR(batch_column_reset(&table->words, QRES_TEXT));
    table->ends.count = 0;
    if (page.size == 0) {
        return QRES_OK;
    }
    qres_reader_init(&in, page.text, page.size);
    strings->count = qres_reader_size(&in, table->rows);
    strings->has_shape = strings->count == 0;
    if (in.error != QRES_OK) {
        return in.error;
    }
    page = (struct qres_cell){page.text + in.position, page.size - in.position};
    if (strings->has_shape) {
        int result = qres_shape_unpack(&strings->shape, page.text, page.size);

        return result == QRES_OK && (strings->shape.type != QRES_TYPE_I64 ||
                                     strings->shape.kind == QRES_SHAPE_WORDS)
                   ? QRES_E_DATA
                   : result;
    }
    return qres_text_unpack(page.text, page.size, strings->count,
                            &table->words.values, &table->ends);
}

/* `ends` [count] gets the size of `text` after each cell. */
static int print_strings(const struct qres_shape *shape, const int64_t *cells,
                         size_t count, struct qres_buffer *text,
                         int64_t *ends) {
    struct qres_cell_slot slots[STRING_RUN_COUNT + QRES_CELL_SLOT_SLACK];
    struct qres_cell_writer writer;
    size_t end = text->size;

    qres_cell_writer_open(&writer, shape);
    for (size_t i = 0; i < count; i++) {
        const struct qres_cell_slot *slot = &slots[i % STRING_RUN_COUNT];

        if (slot == slots) {
            size_t run =
                count - i < STRING_RUN_COUNT ? count - i : STRING_RUN_COUNT;

            text->size = end;
            RETURN_IF_ERROR(
                qres_buffer_put(text, NULL, run * QRES_SHAPE_CELL_MAX));
            qres_cell_writer_fill(&writer, cells + i, run, slots);
        }
        if (cells[i] != INT64_MIN) {
            size_t size;

            memcpy(text->data + end, slot, sizeof *slot);
            size = slot->size != 0 ? slot->size
                                   : qres_shape_write(shape, (uint64_t)cells[i],
                                                      0, text->data + end);
            if (size == 0) {
                return QRES_E_DATA;
            }
            end += size;
        }
        ends[i] = (int64_t)end;
    }
    text->size = end;
    return QRES_OK;
}

/*
 * Lists the distinct cells, and gives each row the code of its cell. Returns
 * their number, or 0 if a dictionary cannot hold them.
 */
static size_t index_shaped_cells(const int64_t *cells, size_t count,
                                 int64_t distinct[BATCH_WORDS_MAX],
                                 uint32_t *codes) {
    uint16_t slots[1 << NUMBER_SLOT_BITS] = {0}; /* a code plus 1 */
    size_t found = 0;

    for (size_t i = 0; i < count; i++) {
        int64_t cell = cells[i];
        size_t at = (size_t)((uint64_t)cell * HASH_MULTIPLIER >>
                             (64 - NUMBER_SLOT_BITS));

        while (slots[at] == 0 || distinct[slots[at] - 1] != cell) {
            if (slots[at] != 0) {
                at = (at + 1) % (1 << NUMBER_SLOT_BITS);
            } else if (found == BATCH_WORDS_MAX) {
                return 0;
            } else {
                distinct[found++] = cell;
                slots[at] = (uint16_t)found;
            }
        }
        codes[i] = slots[at] - 1u;
    }
    return found;
}

static int append_shaped(const struct qres_shape *shape, const int64_t *cells,
                         size_t count, struct batch_column *out) {
    size_t before = batch_column_rows(out);

    RETURN_IF_ERROR(ARRAY_EXTEND(&out->ends, count));
    RETURN_IF_ERROR(qres_buffer_put(&out->marks, NULL, count));
    kernel_mark_present(cells, count, INT64_MIN, out->marks.data + before);
    return print_strings(shape, cells, count, &out->values,
                         out->ends.items + before + 1);
}

/* Names such as "pump-7" are stored as numbers, but are still a dictionary. */
static int gather_shaped(struct typed_table *table,
                         const struct qres_shape *shape, const int64_t *cells,
                         size_t count, struct batch_column *out) {
    int64_t distinct[BATCH_WORDS_MAX];
    size_t found;

    RETURN_IF_ERROR(ARRAY_RESERVE(&table->ends, count));
    found = index_shaped_cells(cells, count, distinct, table->ends.items);
    if (found == 0) {
        return append_shaped(shape, cells, count, out);
    }
    RETURN_IF_ERROR(append_shaped(shape, distinct, found, &table->words));
    return batch_column_gather(out, &table->words, table->ends.items, count,
                               SIZE_MAX);
}

/* Appends the rows whose cells are indices into the dictionary. */
static int gather_words(struct typed_table *table, const int64_t *cells,
                        size_t count, struct batch_column *out) {
    static const struct series_value null = {.type = SERIES_NULL};
    struct batch_column *words = &table->words;
    size_t word_count = table->ends.count;
    struct code_counts found;

    RETURN_IF_ERROR(ARRAY_EXTEND(&words->ends, word_count));
    RETURN_IF_ERROR(qres_buffer_put(&words->marks, NULL, word_count));
    memset(words->marks.data, 1, word_count);
    for (size_t i = 0; i < word_count; i++) {
        words->ends.items[i + 1] = table->ends.items[i];
    }
    RETURN_IF_ERROR(ARRAY_RESERVE(&table->ends, count));
    kernel_make_codes(cells, count, (uint32_t)word_count, table->ends.items,
                      &found);
    if (found.invalid != 0) {
        return QRES_E_DATA;
    }
    if (found.nulls != 0) {
        RETURN_IF_ERROR(batch_column_put(words, &null));
    }
    return batch_column_gather(out, words, table->ends.items, count,
                               TYPED_STRINGS_MAX);
}

static int expand_strings(struct typed_table *table, struct qres_cell page,
                          const uint8_t *mask, struct batch_column *out) {
    int64_t *cells = (void *)table->cells.data;
    struct typed_strings strings = {0};
    size_t count = mask != NULL ? 0 : table->rows;

    RETURN_IF_ERROR(read_dictionary(table, page, &strings));
    for (uint32_t row = 0; mask != NULL && row < table->rows; row++) {
        cells[count] = cells[row];
        count += mask[row] != 0;
    }
    return strings.has_shape
               ? gather_shaped(table, &strings.shape, cells, count, out)
               : gather_words(table, cells, count, out);
}

/* Marks the nulls, and gives them the value that batches have for null. */
static int mark_nulls(const struct typed_table *table, uint32_t column,
                      int64_t *cells, uint8_t *marks) {
    uint64_t kind = table->storage[column].type.kind;
    struct qres_cell presence = table->parts[column].presence;
    int64_t missing = qres_type_missing(batch_page_type(kind));
    int64_t null = batch_is_integer(kind) ? 0 : missing;
    size_t seen = 0;

    memset(marks, 1, table->rows);
    if (table->is_array ? !batch_is_real(kind)
                        : presence.size == 1 && presence.text[0] == 0) {
        return QRES_OK;
    }
    if (NATIVE_ONLY(table->omits_float_nulls && presence.size == 0 &&
                    batch_is_real(kind) &&
                    kind == table->schema.fields[column].kind)) {
        return QRES_OK;
    }
    if (presence.size != 0 && presence.text[0] != 1) {
        return QRES_E_DATA;
    }
    if (NATIVE_ONLY(presence.size == 0)) {
        size_t null_count;

        kernel_count_equal(cells, table->rows, missing, &null_count);
        if (null_count != 0) {
            kernel_mark_present(cells, table->rows, missing, marks);
        }
        if (null == missing || null_count == 0) {
            return QRES_OK;
        }
    }
    for (uint32_t row = 0; row < table->rows; row++) {
        if (cells[row] != missing) {
            continue;
        }
        if (presence.size != 0 && 1 + seen / 8 >= presence.size) {
            return QRES_E_DATA;
        }
        marks[row] = presence.size != 0
                         ? presence.text[1 + seen / 8] >> (seen % 8) & 1
                         : 0;
        cells[row] = marks[row] != 0 ? missing : null;
        seen++;
    }
    return QRES_OK;
}

static int expand_numbers(struct typed_table *table, uint32_t column,
                          int64_t *cells, const uint8_t *mask,
                          struct batch_column *out) {
    int64_t phase = table->storage[column].phase;
    size_t before = batch_column_rows(out);
    size_t count = mask != NULL ? 0 : table->rows;
    uint8_t *marks;
    int result = qres_buffer_put(&out->marks, NULL, table->rows);

    if (result != QRES_OK) {
        return result;
    }
    marks = out->marks.data + before;
    out->marks.size = before;
    result = mark_nulls(table, column, cells, marks);
    for (uint32_t row = 0; phase != 0 && row < table->rows; row++) {
        cells[row] = typed_phase_add(cells[row], phase);
    }
    for (uint32_t row = 0; mask != NULL && row < table->rows; row++) {
        cells[count] = cells[row];
        marks[count] = marks[row];
        count += mask[row] != 0;
    }
    if (result == QRES_OK) {
        result = batch_buffer_extend(&out->values, count * out->width);
    }
    if (result == QRES_OK) {
        void *values = out->values.data + before * out->width;

        if (!NATIVE_ONLY(values == cells)) {
            batch_store(out->kind, cells, count, values);
        }
        out->marks.size += count;
    }
    return result;
}

static int widen_stored(struct typed_table *table, uint32_t column,
                        struct batch_column *out) {
    struct batch_type type = batch_schema_type(&table->schema, column);
    struct qres_cells cells;
    struct batch_view view = {table->storage[column].type, &cells,
                              batch_column_rows(&table->stored)};
    size_t row;
    int result = batch_column_lend(&table->stored, view.count, &cells);

    if (result == QRES_OK) {
        result = batch_cast(&view, &type, out, &row);
    }
    return result == QRES_E_RANGE ? QRES_E_DATA : result;
}

int typed_table_read(struct typed_table *table, struct file_reader *reader,
                     uint32_t column, const uint8_t *mask,
                     struct batch_column *out, struct fault *fault) {
    const struct typed_parts *parts = &table->parts[column];
    uint64_t kind = table->storage[column].type.kind;
    struct batch_column *stored = kind == out->kind ? out : &table->stored;
    /* Values of 64 bits are decoded where they belong. */
    struct qres_buffer *room =
        NATIVE_ONLY(stored == out && out->width == sizeof(int64_t))
            ? &out->values
            : &table->cells;
    size_t used = room->size;
    int result = batch_buffer_extend(room, table->rows * sizeof(int64_t));
    int64_t *cells = NULL;

    QRES_ASSERT(out->kind == table->schema.fields[column].kind);
    if (result == QRES_OK) {
        room->size = used;
        cells = (void *)(room->data + used);
        result = file_reader_decode(reader, &table->group, column, &parts->page,
                                    cells, fault);
    }
    if (result == QRES_OK && stored != out) {
        result = batch_column_reset(stored, kind);
    }
    if (result == QRES_OK) {
        result = kind == QRES_TEXT
                     ? expand_strings(table, parts->dictionary, mask, stored)
                     : expand_numbers(table, column, cells, mask, stored);
    }
    if (result == QRES_OK && stored != out) {
        result = widen_stored(table, column, out);
    }
    return result == QRES_OK || result == QRES_E_MEMORY
               ? fault_code(fault, result)
               : fault_at(fault, result, parts->page.offset,
                          "cannot decode the values of column %u: %s",
                          (unsigned)column, qres_result_text(result));
}

void typed_table_close(struct typed_table *table) {
    batch_schema_free(&table->schema);
    free(table->storage);
    free(table->parts);
    qres_buffer_free(&table->cells);
    batch_column_free(&table->words);
    ARRAY_FREE(&table->ends);
    batch_column_free(&table->stored);
    memset(table, 0, sizeof *table);
}
