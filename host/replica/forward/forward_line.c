/*
 * forward_line.c: writes a row as InfluxDB line protocol.
 *
 * Module: replica/forward. It is the inverse of line_protocol.c. Servers read
 * the same line differently, so nothing is written that the target could take
 * for another line, series or value.
 */
#include "replica_forward_private.h"

#include <math.h>

#include "series_run.h"
#include "table_batch.h"

#define INFLUXDB_SEPARATOR "#!~#" /* between a series and a field on its disk */

/* ---- what a target can read --------------------------------------------- */

static bool is_line_break(enum forward_kind kind, uint8_t byte) {
    return byte == '\n' || (byte == '\r' && kind == FORWARD_TO_GENERIC);
}

/* Only VictoriaMetrics has an escape for a backslash before a delimiter. */
static bool can_escape(enum forward_kind kind, struct qres_cell name) {
    for (size_t i = 0; i < name.size; i++) {
        if (is_line_break(kind, name.text[i]) ||
            (name.text[i] == '\\' && kind != FORWARD_TO_VICTORIAMETRICS &&
             (i + 1 == name.size || is_byte_in(name.text[i + 1], ", =\"")))) {
            return false;
        }
    }
    return true;
}

static const char *find_name_obstacle(enum forward_kind kind,
                                      struct qres_cell name) {
    if (!can_escape(kind, name) || is_byte_in(name.text[0], "\t\r")) {
        return "line protocol cannot express a name with a line break, a "
               "leading tab, or a backslash before a delimiter";
    }
    if (kind == FORWARD_TO_INFLUXDB) {
        return qres_cell_is(name, "time") ? "InfluxDB has no field named time"
                                          : NULL;
    }
    /* VictoriaMetrics would store the value 0 at the current time. */
    return kind != FORWARD_TO_QRESD && qres_cell_has(name, '"')
               ? "the target would take the quote in the name for a string"
               : NULL;
}

const char *forward_line_obstacle(enum forward_kind kind,
                                  const struct series_field *field) {
    const struct series_value *value = &field->value;

    if (value->type == SERIES_FLOAT && isinf(value->real)) {
        return "line protocol has no infinity";
    }
    if (value->type == SERIES_STRING && kind == FORWARD_TO_VICTORIAMETRICS) {
        return "VictoriaMetrics stores no text";
    }
    if (value->type == SERIES_STRING && kind == FORWARD_TO_GENERIC &&
        (qres_cell_has(value->text, '\n') ||
         qres_cell_has(value->text, '\r'))) {
        return "the target might split the text at its line break; if it reads "
               "lines as InfluxDB does, set forward-kind to influxdb";
    }
    return find_name_obstacle(kind, field->name);
}

static int refuse(struct fault *fault, const char *subject) {
    return fault_set(fault, QRES_E_DATA, "line protocol cannot express %s",
                     subject);
}

static int check_name(enum forward_kind kind, struct qres_cell name,
                      struct fault *fault) {
    if (!can_escape(kind, name)) {
        return refuse(fault, "a measurement or tag with a line break, or with "
                             "a backslash before a delimiter");
    }
    return kind == FORWARD_TO_INFLUXDB &&
                   forward_text_has(name, INFLUXDB_SEPARATOR)
               ? refuse(fault, "a measurement or tag with " INFLUXDB_SEPARATOR)
               : QRES_OK;
}

int forward_line_check(enum forward_kind kind, struct qres_cell measurement,
                       struct qres_cell key, struct fault *fault) {
    struct series_key_reader reader;
    struct series_tag tag;

    QRES_ASSERT(measurement.size != 0 && kind != FORWARD_TO_UNKNOWN);
    if (measurement.text[0] == '#' || measurement.text[0] < ' ') {
        return refuse(
            fault, "a measurement that starts with # or a control character");
    }
    RETURN_IF_ERROR(check_name(kind, measurement, fault));
    reader.rest = key;
    while (series_key_next(&reader, &tag)) {
        RETURN_IF_ERROR(check_name(kind, tag.name, fault));
        RETURN_IF_ERROR(check_name(kind, tag.value, fault));
        if (kind != FORWARD_TO_INFLUXDB && kind != FORWARD_TO_QRESD &&
            qres_cell_is(tag.name, "__name__")) {
            return refuse(fault, "the tag __name__, which names a metric");
        }
    }
    return QRES_OK;
}

/* ---- writing ------------------------------------------------------------ */

/* Keeps the first error, so that the caller checks once. */
struct line {
    enum forward_kind kind;
    struct qres_buffer *out;
    struct fault *fault;
};

static void put(struct line *line, const void *bytes, size_t size) {
    if (qres_buffer_put(line->out, bytes, size) != QRES_OK) {
        (void)fault_code(line->fault, QRES_E_MEMORY);
    }
}

/* No special byte sorts after the backslash. */
static void put_escaped(struct line *line, struct qres_cell text,
                        const char *special) {
    size_t start = 0;

    for (size_t i = 0; i < text.size; i++) {
        if ((text.text[i] <= '\\' && is_byte_in(text.text[i], special)) ||
            (text.text[i] == '\\' &&
             line->kind == FORWARD_TO_VICTORIAMETRICS)) {
            put(line, text.text + start, i - start);
            put(line, "\\", 1);
            start = i;
        }
    }
    put(line, text.text + start, text.size - start);
}

static void put_number(struct line *line, const struct series_value *value) {
    char text[BATCH_TEXT_SIZE];

    put(line, text, value_format(value, text));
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
            forward_line_obstacle(line->kind, field) != NULL) {
            continue;
        }
        put(line, count++ == 0 ? " " : ",", 1);
        put_escaped(line, field->name, ", =");
        put(line, "=", 1);
        put_value(line, &field->value);
    }
    if (count == 0) {
        (void)refuse(line->fault, "any value of the row");
    }
}

int forward_line_put_for(enum forward_kind kind, struct qres_cell measurement,
                         const struct series_row *row, struct qres_buffer *out,
                         struct fault *fault) {
    const struct series_value time = value_of_integer(row->time_ns);
    struct line line = {kind, out, fault};
    struct series_key_reader reader;
    struct series_tag tag;
    size_t start = out->size;

    QRES_ASSERT(fault->result == QRES_OK);
    RETURN_IF_ERROR(forward_line_check(kind, measurement, row->key, fault));
    put_escaped(&line, measurement, ", ");
    reader.rest = row->key;
    while (series_key_next(&reader, &tag)) {
        put(&line, ",", 1);
        put_escaped(&line, tag.name, ", =");
        put(&line, "=", 1);
        put_escaped(&line, tag.value, ", =");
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

int forward_line_put(struct qres_cell measurement, const struct series_row *row,
                     struct qres_buffer *out, struct fault *fault) {
    return forward_line_put_for(FORWARD_TO_QRESD, measurement, row, out, fault);
}
