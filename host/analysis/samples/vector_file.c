/*
 * vector_file.c: reads a series of vectors, such as the models of a run.
 *
 * Module: analysis/samples.
 */
#include "vector_file.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "dialect_line.h"
#include "json_text.h"
#include "json_token.h"
#include "packed_input.h"

enum { NUMBER_SIZE_MAX = 128 };

/* Converts the value at a position, which only the error message uses. */
static int to_fixed(double value, size_t vector, size_t index, int32_t *out,
                    struct fault *fault) {
    double scaled = floor(value * 65536 + 0.5);

    if (isnan(value)) {
        return fault_set(fault, QRES_E_DATA,
                         "vector %zu: value %zu is missing or not a number; "
                         "complete or remove this vector",
                         vector + 1, index + 1);
    }
    if (scaled < INT32_MIN || scaled > INT32_MAX) {
        return fault_set(fault, QRES_E_RANGE,
                         "vector %zu: value %zu is %g, but must be between "
                         "-32768 and 32768; scale the values, or remove a "
                         "column that is not a weight",
                         vector + 1, index + 1, value);
    }
    *out = (int32_t)scaled;
    return QRES_OK;
}

/* ---- tables and arrays -------------------------------------------------- */

static int convert_set(struct vector_file *file, const struct sample_set *set,
                       struct fault *fault) {
    double *column;
    int result = QRES_OK;

    /* Skipping a column would shift all later weights. */
    if (set->left_out != 0) {
        return fault_set(fault, QRES_E_DATA,
                         "found columns that are empty or not numeric (%u of "
                         "%u); correct them, or remove all but the weights",
                         (unsigned)set->left_out,
                         (unsigned)(set->left_out + set->series_count));
    }
    column = malloc((size_t)set->rows * sizeof *column + 1);
    file->count = (size_t)set->rows;
    file->length = set->series_count;
    file->malformed_rows = set->malformed_rows;
    file->is_raw = set->type == QRES_TYPE_I32;
    file->values = calloc(file->count * file->length + 1, sizeof(int32_t));
    if (column == NULL || file->values == NULL) {
        free(column);
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    for (uint32_t i = 0; result == QRES_OK && i < set->series_count; i++) {
        sample_set_values(set, i, column);
        for (size_t row = 0; result == QRES_OK && row < file->count; row++) {
            result =
                to_fixed(file->is_raw ? column[row] / 65536 : column[row], row,
                         i, &file->values[row * file->length + i], fault);
        }
    }
    free(column);
    return result;
}

/* ---- JSON --------------------------------------------------------------- */

static double parse_number(struct json_token token) {
    char text[NUMBER_SIZE_MAX] = "";

    if (token.span.size >= sizeof text ||
        !json_is_number(token.span.text, token.span.size)) {
        return (double)NAN;
    }
    memcpy(text, token.span.text, token.span.size);
    return strtod(text, NULL);
}

/* The member "weights" of an object; JSON_TOKEN_END if there is none. */
static struct json_token find_weights(struct qres_cell object) {
    static const char key[] = "\"weights\"";
    struct json_scanner scanner = {.input = object};
    struct json_token_member member;

    while (json_token_member(&scanner, &member)) {
        if (member.key.size == sizeof key - 1 &&
            memcmp(member.key.text, key, sizeof key - 1) == 0) {
            return member.value;
        }
    }
    return (struct json_token){.kind = JSON_TOKEN_END};
}

/* Appends the numbers of a JSON array to `values` as the next vector. */
static int append_vector(struct vector_file *file, struct qres_cell array,
                         struct qres_buffer *values, struct fault *fault) {
    struct json_scanner scanner = {.input = array};
    struct json_token separator;
    size_t length = 0;

    (void)json_token_next(&scanner); /* the opening bracket */
    do {
        int32_t value = 0;
        int result = to_fixed(parse_number(json_token_value(&scanner)),
                              file->count, length++, &value, fault);

        if (result != QRES_OK) {
            return result;
        }
        if (qres_buffer_put(values, &value, sizeof value) != QRES_OK) {
            return fault_set(fault, QRES_E_MEMORY, "out of memory");
        }
        separator = json_token_next(&scanner);
    } while (separator.kind == JSON_TOKEN_COMMA);
    if (separator.kind != JSON_TOKEN_ARRAY_END) {
        return fault_set(fault, QRES_E_DATA,
                         "vector %zu: invalid JSON after value %zu; expected a "
                         "comma or ]",
                         file->count + 1, length);
    }
    if (file->count != 0 && length != file->length) {
        return fault_set(fault, QRES_E_DATA,
                         "vector %zu has %zu values, but the first has %zu; "
                         "use the models of one swarm",
                         file->count + 1, length, file->length);
    }
    file->length = length;
    file->count++;
    return QRES_OK;
}

static bool has_more(struct json_scanner scanner) {
    struct json_token next = json_token_next(&scanner);

    /* A truncated string or a NUL byte also ends the tokens. */
    return next.kind != JSON_TOKEN_END || next.span.size != 0 ||
           scanner.at < scanner.input.size;
}

static int read_models(struct vector_file *file, struct qres_cell text,
                       struct fault *fault) {
    struct json_scanner scanner = {.input = text};
    struct qres_buffer values = {0};
    int result = QRES_OK;

    while (result == QRES_OK && has_more(scanner)) {
        struct json_token model = json_token_value(&scanner);
        struct json_token weights =
            model.kind == JSON_TOKEN_OBJECT
                ? find_weights(model.span)
                : (struct json_token){.kind = JSON_TOKEN_END};

        result = weights.kind == JSON_TOKEN_ARRAY
                     ? append_vector(file, weights.span, &values, fault)
                     : fault_set(fault, QRES_E_DATA,
                                 "vector %zu is not a complete JSON object "
                                 "with an array \"weights\"; expected the "
                                 "output of `qres swarm model --json`",
                                 file->count + 1);
    }
    file->values = (void *)values.data;
    return result;
}

/* ---- the file ----------------------------------------------------------- */

static int read_content(struct vector_file *file, const char *name,
                        struct qres_cell content, struct fault *fault) {
    struct json_scanner scanner = {.input = qres_line_unmarked(content)};
    struct sample_set set = {0};
    struct input in;
    int result;

    if (json_token_next(&scanner).kind == JSON_TOKEN_OBJECT) {
        return read_models(file, scanner.input, fault);
    }
    input_memory(&in, content.text, content.size);
    result = sample_set_read(&set, name, &in,
                             &(struct sample_choice){.view = VIEW_F64}, fault);
    if (result == QRES_OK) {
        result = convert_set(file, &set, fault);
    }
    sample_set_close(&set);
    return result;
}

static int read_raw(struct vector_file *file, const char *path,
                    const struct sample_choice *choice, struct fault *fault) {
    struct sample_set set;
    int result = sample_set_load(&set, path, choice, fault);

    if (result == QRES_OK) {
        result = convert_set(file, &set, fault);
    }
    sample_set_close(&set);
    return result;
}

int vector_file_read(struct vector_file *file, const char *path,
                     const struct sample_choice *choice, struct fault *fault) {
    uint8_t *bytes = NULL;
    size_t size = 0;
    struct input in;
    int result;

    memset(file, 0, sizeof *file);
    if (choice->type != 0) {
        return read_raw(file, path, choice, fault);
    }
    result = input_open(&in, path, fault);
    if (result == QRES_OK) {
        result = input_unpack(&in, fault);
    }
    if (result == QRES_OK) {
        result = input_take_all(&in, &bytes, &size, fault);
    }
    if (result == QRES_OK) {
        result =
            read_content(file, in.name, (struct qres_cell){bytes, size}, fault);
    }
    input_close(&in);
    free(bytes);
    return result;
}

void vector_file_free(struct vector_file *file) {
    free(file->values);
    memset(file, 0, sizeof *file);
}
