/*
 * describe.c: columns and front ends in words.
 *
 * Module: file/container.
 */
#include "describe.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "digits.h"
#include "qres/transform.h"
#include "text_table.h"

const char *method_name(enum qres_method method) {
    static const char *const names[QRES_METHOD_COUNT] = {
        "raw",    "constant",    "packed", "rice",    "range",
        "mix",    "smooth",      "direct", "lanes",   "swift",
        "listed", "transformed", "quick",  "pipeline"};
    _Static_assert(QRES_METHOD_COUNT == 14, "a name for each");

    return names[method];
}

const char *method_words(enum qres_method method) {
    static const char *const words[QRES_METHOD_COUNT] = {
        "uncompressed",
        "constant",
        "bit-packed",
        "Rice codes",
        "range coder",
        "context mixing",
        "forward prediction",
        "dictionary indexes",
        "lanes",
        "single lane",
        "lanes with correction list",
        "transformed",
        "split Rice codes",
        "pipeline"};

    return words[method];
}

double decimal_unit(const struct qres_front *front) {
    return front->unit.power != 0
               ? ldexp(1 / (double)front->unit.power, -front->unit.places)
               : qres_power_of_ten(-front->places);
}

static int is_float(const struct qres_column *column) {
    return column->type == QRES_TYPE_F32 || column->type == QRES_TYPE_F64;
}

/* Decimals behind the point of what the model sees. */
static unsigned places_of(const struct qres_column *column) {
    return is_float(column) ? column->front.places : column->scale;
}

static bool is_decimal(const struct qres_column *column) {
    return is_float(column) ? column->front.base == QRES_BASE_DECIMAL
                            : column->scale != 0;
}

static size_t describe_base(const struct qres_column *column,
                            char out[DESCRIBE_SIZE]) {
    const char *narrow = column->front.narrow ? "float32 in float64, " : "";
    unsigned places = places_of(column);

    if (column->front.unit.power != 0) {
        double step = column->front.step != 0 ? (double)column->front.step : 1;

        return (size_t)snprintf(out, DESCRIBE_SIZE,
                                "%sinteger multiples of %.9g", narrow,
                                step * decimal_unit(&column->front));
    }
    if (is_decimal(column) && places != 0) {
        return (size_t)snprintf(out, DESCRIBE_SIZE, "%sdecimal, %u place%s",
                                narrow, places, places == 1 ? "" : "s");
    }
    if (column->front.base == QRES_BASE_DIGITS) {
        return (size_t)snprintf(out, DESCRIBE_SIZE, "decimal, %u digit%s",
                                column->front.digits,
                                column->front.digits == 1 ? "" : "s");
    }
    return (size_t)snprintf(out, DESCRIBE_SIZE, "%s%s", narrow,
                            !is_float(column)    ? "integer"
                            : is_decimal(column) ? "integer-valued floats"
                                                 : "float bit patterns");
}

void describe_front(const struct qres_column *column, char out[DESCRIBE_SIZE]) {
    const struct qres_front *front = &column->front;
    size_t size;

    if (column->type == QRES_TYPE_BYTES) {
        (void)snprintf(out, DESCRIBE_SIZE, "text");
        return;
    }
    size = describe_base(column, out);
    if (front->alphabet_count != 0) {
        (void)snprintf(out + size, DESCRIBE_SIZE - size,
                       ", dictionary of %u values",
                       (unsigned)front->alphabet_count);
    } else if (front->step != 0 && front->unit.power == 0) {
        (void)snprintf(out + size, DESCRIBE_SIZE - size, ", in steps of %.10g",
                       (double)front->step /
                           qres_power_of_ten((int)places_of(column)));
    }
}

void describe_transforms(unsigned steps, char *text, size_t size) {
    static const char *const names[QRES_TRANSFORM_COUNT] = {
        [QRES_TRANSFORM_SYMBOLS] = "symbols",
        "partition",
        "key",
        "period",
        "decimal",
        "grid",
        "formula",
        "divide",
        "dictionary",
        "runs",
        "matches",
        "delta",
        "wrap",
        "sparse",
        "filter"};
    const char *separator = "; transforms: ";

    for (unsigned i = 0; i < QRES_TRANSFORM_COUNT; i++) {
        if ((steps >> i & 1) != 0 && names[i] != NULL) {
            size_t length = strlen(text);

            (void)snprintf(text + length, size - length, "%s%s", separator,
                           names[i]);
            separator = ", ";
        }
    }
}

void describe_spelling(const struct qres_column *column, bool is_table,
                       char out[DESCRIBE_SIZE]) {
    struct qres_shape shape;

    out[0] = '\0';
    if (is_table && column->note_size != 0 &&
        qres_shape_unpack(&shape, column->note, column->note_size) == QRES_OK) {
        (void)qres_shape_describe(&shape, out, DESCRIBE_SIZE);
    }
}
