/*
 * series_record.c: rows as the payload of a record of the write-ahead log.
 *
 * Module: series/row. Spec: spec/series.md 2.
 */
#include "series_record.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "qres/bits.h"
#include "qres/fix.h"

#define HAS_OWN_TIME 1u
#define HAS_NAMES    2u /* otherwise those of the previous row apply */
#define IS_NOTE      4u

/* ---- writing ------------------------------------------------------------ */

static void put_text(struct qres_writer *out, struct qres_cell text) {
    qres_writer_varint(out, text.size);
    qres_writer_bytes(out, text.text, text.size);
}

static struct qres_cell take_text(struct qres_reader *in) {
    uint64_t size = qres_reader_varint(in);
    const uint8_t *text =
        size > SERIES_ROW_SIZE_MAX ? NULL : qres_reader_bytes(in, (size_t)size);

    if (text == NULL) {
        in->error = QRES_E_DATA;
        return (struct qres_cell){(const uint8_t *)"", 0};
    }
    return (struct qres_cell){text, (size_t)size};
}

static bool repeats_names(const struct series_record_writer *writer,
                          const struct qres_buffer *payload,
                          const struct series_row *row) {
    struct qres_reader in;

    if (writer->names_at == 0) {
        return false;
    }
    qres_reader_init(&in, payload->data + writer->names_at,
                     payload->size - writer->names_at);
    if (qres_reader_varint(&in) != row->field_count) {
        return false;
    }
    for (size_t i = 0; i < row->field_count; i++) {
        if (qres_cell_compare(take_text(&in), row->fields[i].name) != 0) {
            return false;
        }
    }
    return true;
}

static void put_value(struct qres_writer *out,
                      const struct series_value *value) {
    qres_writer_u8(out, (uint8_t)value->type);
    if (value->type == SERIES_FLOAT) {
        uint8_t bytes[8];

        qres_store64(bytes, value->natural);
        qres_writer_bytes(out, bytes, sizeof bytes);
    } else if (value->type == SERIES_STRING) {
        put_text(out, value->text);
    } else if (value->type != SERIES_NULL) {
        qres_writer_varint(out, qres_zigzag(value->integer));
    }
}

static size_t bound_row(const struct series_row *row) {
    size_t size = 1 + 3 * QRES_VARINT_MAX + row->key.size;

    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_field *field = &row->fields[i];

        size += field->name.size + 1 + 2 * QRES_VARINT_MAX;
        size += field->value.type == SERIES_STRING ? field->value.text.size : 0;
    }
    return size;
}

int series_record_put(struct series_record_writer *writer,
                      struct qres_buffer *payload,
                      const struct series_row *row) {
    bool has_names = !repeats_names(writer, payload, row);
    size_t start = payload->size;
    size_t bound = bound_row(row);
    struct qres_writer out;

    if (qres_buffer_put(payload, NULL, bound) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    qres_writer_init(&out, payload->data + start, bound);
    qres_writer_u8(&out, (row->has_own_time ? HAS_OWN_TIME : 0) |
                             (has_names ? HAS_NAMES : 0));
    qres_writer_varint(
        &out, qres_zigzag(qres_sub64_wrap(row->time_ns, writer->time_ns)));
    put_text(&out, row->key);
    if (has_names) {
        writer->names_at = start + out.position;
        qres_writer_varint(&out, row->field_count);
        for (size_t i = 0; i < row->field_count; i++) {
            put_text(&out, row->fields[i].name);
        }
    }
    for (size_t i = 0; i < row->field_count; i++) {
        put_value(&out, &row->fields[i].value);
    }
    writer->time_ns = row->time_ns;
    payload->size = start + out.position;
    return QRES_OK;
}

int series_record_put_note(struct qres_buffer *payload, struct qres_cell note) {
    QRES_ASSERT(payload->size == 0 && note.size != 0);
    return qres_buffer_varint(payload, IS_NOTE) == QRES_OK &&
                   qres_buffer_varint(payload, note.size) == QRES_OK
               ? qres_buffer_put(payload, note.text, note.size)
               : QRES_E_MEMORY;
}

/* ---- reading ------------------------------------------------------------ */

static void take_value(struct qres_reader *in, struct series_value *value) {
    uint8_t type = qres_reader_u8(in);

    *value = (struct series_value){.type = (enum series_type)type};
    if (type == SERIES_FLOAT) {
        const uint8_t *bytes = qres_reader_bytes(in, 8);

        value->natural = bytes == NULL ? 0 : qres_load64(bytes);
    } else if (type == SERIES_STRING) {
        value->text = take_text(in);
    } else if (type != SERIES_NULL) {
        value->integer = qres_unzigzag(qres_reader_varint(in));
    }
    if (type >= SERIES_TYPE_COUNT ||
        (type == SERIES_FLOAT && isnan(value->real)) ||
        (type == SERIES_BOOLEAN && value->natural > 1)) {
        in->error = QRES_E_DATA;
    }
}

static int take_names(struct qres_reader *in, struct qres_buffer *fields) {
    uint64_t count = qres_reader_varint(in);

    fields->size = 0;
    if (count > SERIES_FIELD_COUNT_MAX) {
        return QRES_E_DATA;
    }
    for (uint64_t i = 0; i < count; i++) {
        struct series_field field = {.name = take_text(in)};

        if (field.name.size == 0 || field.name.size > SERIES_NAME_MAX ||
            memchr(field.name.text, 0, field.name.size) != NULL) {
            return QRES_E_DATA;
        }
        if (qres_buffer_put(fields, &field, sizeof field) != QRES_OK) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

static int take_row(struct qres_reader *in, struct qres_buffer *names,
                    struct series_row *row) {
    uint8_t flags = qres_reader_u8(in);
    int64_t step_ns = qres_unzigzag(qres_reader_varint(in));
    struct series_field *fields;
    int result = QRES_OK;

    row->time_ns = qres_add64_wrap(row->time_ns, step_ns);
    row->has_own_time = (flags & HAS_OWN_TIME) != 0;
    row->key = take_text(in);
    if ((flags & HAS_NAMES) != 0) {
        result = take_names(in, names);
    }
    row->fields = fields = (void *)names->data;
    row->field_count = names->size / sizeof *fields;
    for (size_t i = 0; i < row->field_count; i++) {
        take_value(in, &fields[i].value);
    }
    if (result == QRES_OK &&
        (in->error != QRES_OK || flags > (HAS_OWN_TIME | HAS_NAMES) ||
         row->time_ns == INT64_MIN || row->key.size > SERIES_KEY_MAX)) {
        return QRES_E_DATA;
    }
    return result;
}

struct qres_cell series_record_note(struct qres_cell payload) {
    struct qres_reader in;

    qres_reader_init(&in, payload.text, payload.size);
    return qres_reader_u8(&in) == IS_NOTE ? take_text(&in)
                                          : (struct qres_cell){NULL, 0};
}

int series_record_read(struct qres_cell payload, uint64_t first_sequence,
                       series_row_put *put, void *context,
                       struct fault *fault) {
    struct series_row row = {.sequence = first_sequence};
    struct qres_buffer fields = {0};
    struct qres_reader in;
    int result = QRES_OK;

    qres_reader_init(&in, payload.text, payload.size);
    if (series_record_note(payload).size != 0) {
        (void)qres_reader_u8(&in);
        (void)take_text(&in);
    }
    for (; in.position < payload.size && result == QRES_OK; row.sequence++) {
        row.revision = row.sequence;
        result = take_row(&in, &fields, &row);
        if (result == QRES_E_DATA) {
            (void)fault_set(fault, result,
                            "a row in the write-ahead log is malformed");
        } else if (result == QRES_OK) {
            result = put(context, &row, fault);
        }
    }
    qres_buffer_free(&fields);
    return fault_code(fault, result);
}
