/*
 * typed_schema.c: the logical schema of a typed table as bytes.
 *
 * Module: file/read. Spec: spec/table.md 10.
 */
#include "typed_table.h"

#include <math.h>
#include <string.h>

#include "fault.h"
#include "table_batch.h"

#define EXTRAS_TAG "fields\n\n"

/* The first five announce strings, in this order. */
enum field_flag {
    FIELD_NAME = 1,
    FIELD_UNIT = 2,
    FIELD_ZONE = 4,
    FIELD_NULL_TEXT = 8,
    FIELD_ORIGIN = 16,
    FIELD_BOUND = 32,
    FIELD_PHASE = 64,
    FIELD_NAN = 128
};
#define FIELD_STRING_COUNT 5

/* A record grows by at most a phase and a bound when rows are written. */
#define FIELD_STORAGE_MAX (QRES_VARINT_MAX + 8)

size_t typed_short_name(const char *name) {
    size_t size = strlen(name);

    if (size > QRES_NAME_MAX) {
        size = QRES_NAME_MAX;
        while (size > 1 && ((uint8_t)name[size] & 0xc0) == 0x80) {
            size--;
        }
    }
    return size;
}

static int put_sized(struct qres_buffer *out, const char *text) {
    return qres_buffer_put_sized(out, text, strlen(text));
}

/* ---- fields ------------------------------------------------------------- */

int typed_field_pack(const struct batch_schema *schema, uint32_t column,
                     const struct typed_storage *storage,
                     struct qres_buffer *out) {
    const struct qres_field *field = &schema->fields[column];
    const struct qres_logical *logical = &schema->types[column];
    const char *const strings[FIELD_STRING_COUNT] = {
        strlen(field->name) > QRES_NAME_MAX ? field->name : NULL, field->unit,
        field->zone, field->missing, logical->origin};
    uint8_t head[] = {(uint8_t)field->kind,
                      (uint8_t)(logical->type | logical->time_unit << 4), 0,
                      (uint8_t)logical->precision, (uint8_t)logical->scale};
    uint8_t bound[8];
    uint64_t bits;
    int result;

    for (unsigned i = 0; i < FIELD_STRING_COUNT; i++) {
        head[2] |= (uint8_t)((strings[i] != NULL) << i);
    }
    head[2] |= (uint8_t)((storage->bound != 0 ? FIELD_BOUND : 0) |
                         (storage->phase != 0 ? FIELD_PHASE : 0) |
                         (logical->has_nan != 0 ? FIELD_NAN : 0));
    result = qres_buffer_put(out, head,
                             logical->type == QRES_LOGICAL_DECIMAL ? 5 : 3);
    for (unsigned i = 0; i < FIELD_STRING_COUNT && result == QRES_OK; i++) {
        result = strings[i] != NULL ? put_sized(out, strings[i]) : QRES_OK;
    }
    memcpy(&bits, &storage->bound, sizeof bits);
    qres_store64(bound, bits);
    if (result == QRES_OK && storage->bound != 0) {
        result = qres_buffer_put(out, bound, sizeof bound);
    }
    return result == QRES_OK && storage->phase != 0
               ? qres_buffer_varint(out, (uint64_t)storage->phase)
               : result;
}

static int read_field_type(struct qres_reader *in, struct qres_field *field,
                           struct qres_logical *logical, unsigned *flags) {
    unsigned types;

    field->kind = qres_reader_u8(in);
    types = qres_reader_u8(in);
    *flags = qres_reader_u8(in);
    logical->type = types & 15;
    logical->time_unit = types >> 4;
    logical->has_nan = (*flags & FIELD_NAN) != 0;
    if (logical->type == QRES_LOGICAL_DECIMAL) {
        logical->precision = qres_reader_u8(in);
        logical->scale = qres_reader_u8(in);
    }
    if (field->kind > QRES_TIME_US || logical->type > QRES_LOGICAL_FLOAT16) {
        return QRES_E_VERSION;
    }
    return batch_logical_is_valid(field->kind, logical) ? QRES_OK : QRES_E_DATA;
}

static int read_storage(struct qres_reader *in, unsigned flags,
                        struct typed_storage *storage) {
    const uint8_t *bytes =
        (flags & FIELD_BOUND) != 0 ? qres_reader_bytes(in, 8) : NULL;
    uint64_t bits = bytes != NULL ? qres_load64(bytes) : 0;

    memcpy(&storage->bound, &bits, sizeof bits);
    storage->phase =
        (flags & FIELD_PHASE) != 0 ? qres_int64(qres_reader_varint(in)) : 0;
    if (in->error != QRES_OK) {
        return in->error;
    }
    return in->position == in->size && storage->bound >= 0 &&
                   isfinite(storage->bound) &&
                   (storage->phase == 0 ||
                    (storage->phase > 0 && batch_is_time(storage->type.kind)))
               ? QRES_OK
               : QRES_E_DATA;
}

int typed_field_unpack(const struct qres_column *record,
                       struct typed_storage *storage,
                       struct batch_schema *schema, uint32_t column) {
    struct qres_field field = {0};
    struct qres_logical logical = {0};
    const char **const strings[FIELD_STRING_COUNT] = {
        &field.name, &field.unit, &field.zone, &field.missing, &logical.origin};
    struct qres_reader in;
    unsigned flags;
    int result;

    if (record->note_size == 0 || record->name_size == 0 ||
        memchr(record->name, 0, record->name_size) != NULL) {
        return QRES_E_DATA;
    }
    qres_reader_init(&in, record->note, record->note_size);
    result = read_field_type(&in, &field, &logical, &flags);
    for (unsigned i = 0; i < FIELD_STRING_COUNT && result == QRES_OK; i++) {
        size_t size = flags >> i & 1 ? qres_reader_size(&in, in.size) : 0;
        const uint8_t *text =
            flags >> i & 1 ? qres_reader_bytes(&in, size) : NULL;

        *strings[i] =
            schema != NULL ? batch_schema_keep(schema, text, size) : NULL;
    }
    storage->type = batch_type_of(&field, &logical);
    if (result == QRES_OK) {
        result = read_storage(&in, flags, storage);
    }
    if (result != QRES_OK || schema == NULL) {
        return result;
    }
    if (field.name == NULL || field.name[0] == '\0') {
        field.name = batch_schema_keep(schema, record->name, record->name_size);
    }
    schema->fields[column] = field;
    schema->types[column] = logical;
    return schema->lacks_memory ? QRES_E_MEMORY : QRES_OK;
}

/* ---- the note and the categories ---------------------------------------- */

static int pack_categories(const struct batch_schema *schema, uint32_t column,
                           struct qres_buffer *out) {
    const struct qres_logical *logical = &schema->types[column];
    const uint8_t head[] = {(uint8_t)schema->fields[column].kind,
                            logical->is_ordered != 0};
    int result = qres_buffer_varint(out, column);

    if (result == QRES_OK) {
        result = qres_buffer_put(out, head, sizeof head);
    }
    if (result == QRES_OK) {
        result = qres_buffer_varint(out, logical->category_count);
    }
    return result == QRES_OK
               ? batch_cells_pack(head[0], logical->categories, 0,
                                  (size_t)logical->category_count, out)
               : result;
}

int typed_extras_pack(const struct batch_schema *schema,
                      struct qres_buffer *out) {
    const char *note = schema->note != NULL ? schema->note : "";
    size_t before = out->size;
    int result;

    if (note[0] == '\0' && schema->categories.of == NULL) {
        return QRES_OK;
    }
    result = qres_buffer_put(out, EXTRAS_TAG, strlen(EXTRAS_TAG));
    if (result == QRES_OK) {
        result = qres_buffer_put(out, note, strlen(note) + 1);
    }
    for (uint32_t i = 0; i < schema->count && result == QRES_OK; i++) {
        if (schema->types[i].categories != NULL) {
            result = pack_categories(schema, i, out);
        }
    }
    return result == QRES_OK &&
                   out->size - before > TYPED_EXTRAS_MAX + sizeof EXTRAS_TAG
               ? QRES_E_LIMIT
               : result;
}

/* An append may have widened the column since its categories were written. */
static int adopt_categories(struct batch_schema *schema, uint32_t column,
                            struct batch_column *listed) {
    struct batch_type type = batch_schema_type(schema, column);
    struct qres_cells cells;
    struct batch_view view = {type, &cells, batch_column_rows(listed)};
    struct batch_column cast = {0};
    size_t row;
    int result = batch_column_lend(listed, view.count, &cells);

    if (result == QRES_OK && listed->kind != type.kind) {
        view.type = (struct batch_type){.kind = (uint8_t)listed->kind};
        result = batch_column_reset(&cast, type.kind);
        if (result == QRES_OK) {
            result = batch_cast(&view, &type, &cast, &row);
        }
        if (result == QRES_OK) {
            result = batch_column_lend(&cast, view.count, &cells);
        }
    }
    if (result == QRES_OK) {
        result =
            cells.present == NULL
                ? batch_schema_categories(schema, column, &cells, view.count)
                : QRES_E_DATA;
    }
    batch_column_free(&cast);
    return result == QRES_E_RANGE ? QRES_OK : result; /* the list is dropped */
}

static int unpack_categories(struct batch_schema *schema,
                             struct qres_reader *in) {
    uint32_t column = (uint32_t)qres_reader_size(in, schema->count - 1);
    size_t kind = qres_reader_size(in, QRES_TIME_US);
    size_t is_ordered = qres_reader_size(in, 1);
    size_t count = qres_reader_size(in, in->size);
    struct batch_column listed = {0};
    int result =
        in->error != QRES_OK ? in->error : batch_column_reset(&listed, kind);

    if (result == QRES_OK) {
        result = batch_column_unpack(&listed, in, count);
    }
    if (result == QRES_OK) {
        schema->types[column].is_ordered = is_ordered;
        result = adopt_categories(schema, column, &listed);
    }
    batch_column_free(&listed);
    return result;
}

int typed_extras_unpack(struct batch_schema *schema, struct qres_cell payload) {
    size_t tag = strlen(EXTRAS_TAG);
    const uint8_t *end =
        payload.size > tag && memcmp(payload.text, EXTRAS_TAG, tag) == 0
            ? memchr(payload.text, 0, payload.size)
            : NULL;
    struct qres_reader in;
    int result = QRES_OK;

    if (end == NULL) {
        return payload.size == 0 ? QRES_OK : QRES_E_DATA;
    }
    if (end != payload.text + tag) {
        schema->note = batch_schema_keep(schema, payload.text + tag,
                                         (size_t)(end - payload.text) - tag);
    }
    qres_reader_init(&in, end + 1,
                     payload.size - (size_t)(end + 1 - payload.text));
    while (result == QRES_OK && in.position < in.size) {
        result = unpack_categories(schema, &in);
    }
    return schema->lacks_memory ? QRES_E_MEMORY : result;
}

/* ---- limits ------------------------------------------------------------- */

int typed_schema_check(const struct batch_schema *schema, struct fault *fault) {
    const struct typed_storage exact = {0};
    struct qres_buffer bytes = {0};
    size_t size = 1; /* the note of the table */
    int result = QRES_OK;

    for (uint32_t i = 0; i < schema->count && result == QRES_OK; i++) {
        size += typed_short_name(schema->fields[i].name) + FIELD_STORAGE_MAX;
        result = typed_field_pack(schema, i, &exact, &bytes);
    }
    size += bytes.size;
    if (result == QRES_OK && size > QRES_NOTE_MAX) {
        result = fault_set(fault, QRES_E_ARG,
                           "column names, units and types total %zu bytes, the "
                           "limit is %d; shorten them",
                           size, QRES_NOTE_MAX);
    }
    if (result == QRES_OK) {
        result = typed_extras_pack(schema, &bytes);
    }
    qres_buffer_free(&bytes);
    return result == QRES_E_LIMIT
               ? fault_set(fault, result,
                           "the note and the categories exceed the limit of "
                           "%zu bytes; store the largest categorical columns "
                           "as plain columns",
                           TYPED_EXTRAS_MAX)
               : fault_code(fault, result);
}
