/*
 * forward_line.c: writes a row as InfluxDB line protocol.
 *
 * Module: forward/wire. It is the inverse of line_protocol.c.
 */
#include "forward_line.h"

#include <math.h>

#include "batch_text.h"

/* Keeps the first error, so that the caller checks once. */
struct line {
    struct qres_buffer *out;
    struct fault *fault;
};

static void put(struct line *line, const void *bytes, size_t size) {
    if (qres_buffer_put(line->out, bytes, size) != QRES_OK) {
        (void)fault_code(line->fault, QRES_E_MEMORY);
    }
}

static void refuse(struct line *line, const char *subject) {
    (void)fault_set(line->fault, QRES_E_DATA, "line protocol cannot express %s",
                    subject);
}

static void put_escaped(struct line *line, struct qres_cell text,
                        const char *special) {
    size_t start = 0;

    for (size_t i = 0; i < text.size; i++) {
        if (is_byte_in(text.text[i], special)) {
            put(line, text.text + start, i - start);
            put(line, "\\", 1);
            start = i;
        }
    }
    put(line, text.text + start, text.size - start);
}

/* Servers disagree about a backslash that precedes a delimiter. */
static void put_name(struct line *line, struct qres_cell name,
                     const char *special) {
    for (size_t i = 0; i < name.size; i++) {
        if (name.text[i] == '\n' ||
            (name.text[i] == '\\' &&
             (i + 1 == name.size || is_byte_in(name.text[i + 1], ", =\"")))) {
            refuse(line, "a name or tag with a line feed, or with a backslash "
                         "before a delimiter");
        }
    }
    put_escaped(line, name, special);
}

static void put_number(struct line *line, const struct series_value *value) {
    struct batch_type type = {.kind = QRES_I64};
    struct batch_value typed = {.form = BATCH_INTEGER,
                                .integer = value->integer};
    char text[BATCH_TEXT_SIZE];

    if (value->type == SERIES_FLOAT) {
        type.kind = QRES_F64;
        typed = (struct batch_value){.form = BATCH_REAL, .real = value->real};
    } else if (value->type == SERIES_UNSIGNED) {
        typed.form = BATCH_LARGE;
    }
    put(line, text, batch_text_write(&type, &typed, 0, text));
}

static void put_value(struct line *line, const struct series_value *value) {
    if (value->type == SERIES_STRING) {
        put(line, "\"", 1);
        put_escaped(line, value->text, "\"\\");
        put(line, "\"", 1);
    } else if (value->type == SERIES_BOOLEAN) {
        put(line, value->integer != 0 ? "t" : "f", 1);
    } else {
        bool is_large =
            value->type == SERIES_UNSIGNED && value->natural > INT64_MAX;

        put_number(line, value);
        put(line, is_large ? "u" : "i", value->type != SERIES_FLOAT);
    }
}

static void put_fields(struct line *line, const struct series_row *row) {
    size_t count = 0;

    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_field *field = &row->fields[i];

        if (field->value.type == SERIES_NULL ||
            (field->value.type == SERIES_FLOAT && isinf(field->value.real))) {
            continue;
        }
        if (is_byte_in(field->name.text[0], "\t\r")) {
            refuse(line, "a field name that starts with white space");
        }
        put(line, count++ == 0 ? " " : ",", 1);
        put_name(line, field->name, ", =");
        put(line, "=", 1);
        put_value(line, &field->value);
    }
    if (count == 0) {
        refuse(line, "a row that has only infinite values");
    }
}

int forward_line_put(struct qres_cell measurement, const struct series_row *row,
                     struct qres_buffer *out, struct fault *fault) {
    const struct series_value time = {.type = SERIES_INTEGER,
                                      .integer = row->time_ns};
    struct line line = {out, fault};
    struct series_key_reader reader;
    struct series_tag tag;
    size_t start = out->size;

    QRES_ASSERT(measurement.size != 0 && fault->result == QRES_OK);
    if (measurement.text[0] == '#' || measurement.text[0] < ' ') {
        refuse(&line,
               "a measurement that starts with # or a control character");
    }
    put_name(&line, measurement, ", ");
    reader.rest = row->key;
    while (series_key_next(&reader, &tag)) {
        put(&line, ",", 1);
        put_name(&line, tag.name, ", =");
        put(&line, "=", 1);
        put_name(&line, tag.value, ", =");
    }
    put_fields(&line, row);
    put(&line, " ", 1);
    put_number(&line, &time);
    put(&line, "\n", 1);
    if (fault->result != QRES_OK) {
        out->size = start;
    }
    return fault->result;
}
