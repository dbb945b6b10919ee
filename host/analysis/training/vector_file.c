/*
 * vector_file.c: reads lists of numbers, such as the weights of models.
 *
 * Module: analysis/training.
 */
#include "analysis_training_private.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "base_json.h"
#include "fault.h"
#include "sample_set.h"
#include "source_format.h"
#include "text_csv.h"

/* What may be between the numbers of a text. */
enum list_syntax {
    LIST_BLANKS, /* commas are left to tables, where they may be decimal */
    LIST_LOOSE,  /* also commas and nested brackets */
    LIST_JSON    /* one flat array, and only JSON numbers */
};

struct list_reader {
    struct qres_buffer bytes;
    struct sample_set set; /* of a table */
    ARRAY(double) numbers; /* row by row */
    bool follows_value;    /* where parsing stopped */
    struct fault *fault;
};

static int close_list(struct list_reader *reader, int result) {
    qres_buffer_free(&reader->bytes);
    sample_set_close(&reader->set);
    ARRAY_FREE(&reader->numbers);
    return fault_code(reader->fault, result);
}

/* ---- tables and texts ---------------------------------------------------- */

/* Uses the bytes of the file if they have been read. */
static int read_cells(struct list_reader *reader, const char *path,
                      struct sample_choice choice, struct fault *fault) {
    const struct sample_set *set = &reader->set;

    choice.view = VIEW_F64;
    choice.reading = (struct qres_options){.bytes = reader->bytes.data,
                                           .size = reader->bytes.size};
    if (sample_set_load(&reader->set, path, &choice, fault) != QRES_OK &&
        strstr(fault->reason, " is malformed, ") != NULL) {
        *fault = (struct fault){0}; /* vectors are never partial */
        (void)fault_set(fault, QRES_E_RANGE,
                        "rows have different lengths; separate the numbers "
                        "with spaces, or complete each row");
    }
    RETURN_IF_ERROR(fault->result);
    RETURN_IF_ERROR(
        ARRAY_RESIZE(&reader->numbers, (size_t)set->rows * set->series_count));
    for (size_t i = 0; i < reader->numbers.count; i++) {
        reader->numbers.items[i] = sample_set_value(set, i);
    }
    return QRES_OK;
}

static bool read_literal(struct json_token token, double *number) {
    return token.kind == JSON_TOKEN_LITERAL &&
           scalar_read_real(token.span, number);
}

/* A truncated string or a NUL byte also ends the tokens. */
static bool has_more(struct json_scanner scanner) {
    return json_token_next(&scanner).span.size != 0 ||
           scanner.at < scanner.input.size;
}

/* Appends the numbers of a text. Bad syntax is QRES_E_DATA without a fault. */
static int read_sequence(struct list_reader *reader, struct qres_cell text,
                         enum list_syntax syntax) {
    struct json_scanner scanner = {.input = text};
    bool is_loose = syntax == LIST_LOOSE;
    bool is_json = syntax == LIST_JSON;
    size_t depth = 0;

    for (reader->follows_value = false; has_more(scanner);) {
        struct json_token token = json_token_next(&scanner);
        bool follows = reader->follows_value;
        double number;

        if (token.kind == JSON_TOKEN_ARRAY &&
            (is_loose || (is_json && depth == 0))) {
            depth++;
        } else if (token.kind == JSON_TOKEN_ARRAY_END && depth != 0 &&
                   (is_loose || follows)) {
            depth--;
        } else if (read_literal(token, &number) &&
                   (!is_json ||
                    (!follows &&
                     json_is_number(token.span.text, token.span.size)))) {
            RETURN_IF_ERROR(ARRAY_PUSH(&reader->numbers, number));
        } else if (token.kind != JSON_TOKEN_COMMA || !follows ||
                   syntax == LIST_BLANKS) {
            return QRES_E_DATA;
        }
        reader->follows_value =
            token.kind != JSON_TOKEN_COMMA && token.kind != JSON_TOKEN_ARRAY;
    }
    return depth == 0 ? QRES_OK : QRES_E_DATA;
}

/* Reads an object; JSON_TOKEN_END unless it has exactly one key "weights". */
static struct json_token read_model(struct json_scanner *scanner) {
    struct json_scanner object = {.input = json_token_value(scanner).span};
    struct json_token weights = {.kind = JSON_TOKEN_END};
    struct json_token_member member;
    unsigned found = 0;

    while (json_token_member(&object, &member)) {
        if (qres_cell_is(member.key, "\"weights\"")) {
            weights = member.value;
            found++;
        }
    }
    if (found != 1 || json_token_next(&object).kind != JSON_TOKEN_OBJECT_END) {
        weights.kind = JSON_TOKEN_END;
    }
    return weights;
}

static enum json_token_kind first_token(struct qres_cell text) {
    return json_token_next(&(struct json_scanner){.input = text}).kind;
}

/* ---- one list ------------------------------------------------------------ */

/* A table can have a header row, or semicolons; a list cannot. */
static bool is_meant_as_list(struct qres_cell text) {
    const uint8_t *end = memchr(text.text, '\n', text.size);
    struct json_scanner line = {
        .input = {text.text,
                  end != NULL ? (size_t)(end - text.text) : text.size}};
    struct json_token token;
    double number;

    do {
        token = json_token_next(&line);
    } while (token.kind != JSON_TOKEN_END && !read_literal(token, &number));
    return first_token(text) == JSON_TOKEN_ARRAY ||
           (token.kind != JSON_TOKEN_END &&
            source_detect(text.text, text.size) == SOURCE_CSV &&
            !qres_cell_has(text, ';'));
}

static int read_list_table(struct list_reader *reader, const char *path) {
    enum source_kind kind =
        source_detect(reader->bytes.data, reader->bytes.size);
    struct fault *fault = reader->fault;
    int result;

    /* UTF-16 begins with 0xfe or 0xff. */
    if (kind == SOURCE_RAW && reader->bytes.data[0] < 0xfe) {
        return fault_set(fault, QRES_E_DATA,
                         "unsupported file type: expected text or .npy");
    }
    result = read_cells(reader, path, (struct sample_choice){0}, fault);
    if (result == QRES_E_DATA && kind == SOURCE_CSV) {
        *fault = (struct fault){0}; /* its advice is about tables */
        return fault_set(fault, result, "expected a list of numbers");
    }
    if (result == QRES_OK && reader->set.left_out != 0) {
        return fault_set(fault, QRES_E_DATA,
                         "contains non-numeric or out-of-range values; "
                         "expected only finite numbers");
    }
    return result;
}

static int read_list(struct list_reader *reader, const char *path,
                     bool is_model) {
    struct qres_cell text;
    bool is_object;
    int result;

    RETURN_IF_ERROR(
        sample_bytes_read(&reader->bytes, path, true, reader->fault));
    text = qres_line_unmarked(qres_buffer_view(&reader->bytes));
    is_object = is_model && first_token(text) == JSON_TOKEN_OBJECT;
    if (is_object) {
        struct json_scanner scanner = {.input = text};
        struct json_token weights = read_model(&scanner);

        if (weights.kind == JSON_TOKEN_END || has_more(scanner)) {
            return fault_set(
                reader->fault, QRES_E_DATA,
                "expected one complete JSON object with the key \"weights\"");
        }
        text = weights.span;
    }
    result = read_sequence(reader, text, is_model ? LIST_LOOSE : LIST_BLANKS);
    if (result == QRES_E_DATA && is_model &&
        (is_object || is_meant_as_list(text))) {
        return fault_set(reader->fault, result,
                         "value %zu is missing or not a number, or the "
                         "brackets do not match",
                         reader->numbers.count + 1);
    }
    return result == QRES_E_DATA ? read_list_table(reader, path) : result;
}

int number_list_read(const char *path, bool is_model, double *numbers,
                     size_t max, size_t *count, struct fault *fault) {
    struct list_reader reader = {.fault = fault};
    int result = read_list(&reader, path, is_model);

    *count = reader.numbers.count;
    if (result == QRES_OK && (*count == 0 || *count > max)) {
        result = fault_set(fault, QRES_E_DATA,
                           "found %zu numbers; expected 1 to %zu", *count, max);
    }
    for (size_t i = 0; result == QRES_OK && i < *count; i++) {
        numbers[i] = reader.numbers.items[i];
        if (isnan(numbers[i]) || (is_model && isinf(numbers[i]))) {
            result = fault_set(
                fault, QRES_E_DATA, "value %zu is %s", i + 1,
                isnan(numbers[i])
                    ? "missing or not a number"
                    : "infinite; check whether training has diverged");
        }
    }
    return close_list(&reader, result);
}

/* ---- several vectors ----------------------------------------------------- */

static int refuse_missing(size_t vector, size_t index, struct fault *fault) {
    return fault_set(fault, QRES_E_DATA,
                     "vector %zu: value %zu is missing or not a number; "
                     "complete or remove this vector",
                     vector + 1, index + 1);
}

static int add_model(struct vector_file *file, struct list_reader *reader,
                     struct json_token weights) {
    size_t length;
    int result;

    if (weights.kind != JSON_TOKEN_ARRAY) {
        return fault_set(reader->fault, QRES_E_DATA,
                         "vector %zu is not a complete JSON object "
                         "with an array \"weights\"; expected the "
                         "output of `qres swarm model --json`",
                         file->count + 1);
    }
    result = read_sequence(reader, weights.span, LIST_JSON);
    length = reader->numbers.count - file->count * file->length;
    if (result == QRES_E_DATA && !reader->follows_value) {
        return refuse_missing(file->count, length, reader->fault);
    }
    if (result != QRES_OK) {
        return fault_set(reader->fault, result,
                         "vector %zu: invalid JSON after value %zu; expected a "
                         "comma or ]",
                         file->count + 1, length);
    }
    if (file->count++ != 0 && length != file->length) {
        return fault_set(reader->fault, QRES_E_DATA,
                         "vector %zu has %zu values, but the first has %zu; "
                         "use the models of one swarm",
                         file->count, length, file->length);
    }
    file->length = length;
    return QRES_OK;
}

static int read_vectors(struct vector_file *file, struct list_reader *reader,
                        const char *path, const struct sample_choice *choice) {
    const struct sample_set *set = &reader->set;
    struct json_scanner scanner = {0};

    if (choice->type == 0) {
        RETURN_IF_ERROR(
            sample_bytes_read(&reader->bytes, path, true, reader->fault));
        scanner.input = qres_line_unmarked(qres_buffer_view(&reader->bytes));
    }
    if (first_token(scanner.input) == JSON_TOKEN_OBJECT) {
        while (has_more(scanner)) {
            RETURN_IF_ERROR(add_model(file, reader, read_model(&scanner)));
        }
        return QRES_OK;
    }
    RETURN_IF_ERROR(read_cells(reader, path, *choice, reader->fault));
    file->count = (size_t)set->rows;
    file->length = set->series_count;
    file->is_raw = set->type == QRES_TYPE_I32;
    /* Skipping a column would shift all later weights. */
    return set->left_out == 0
               ? QRES_OK
               : fault_set(reader->fault, QRES_E_DATA,
                           "found columns that are empty or not numeric (%u of "
                           "%u); correct them, or remove all but the weights",
                           (unsigned)set->left_out,
                           (unsigned)(set->left_out + set->series_count));
}

static int round_vectors(struct vector_file *file,
                         const struct list_reader *reader) {
    file->values = calloc(reader->numbers.count + 1, sizeof *file->values);
    for (size_t i = 0; file->values != NULL && i < reader->numbers.count; i++) {
        double value = reader->numbers.items[i];
        double scaled = file->is_raw ? value : floor(value * 65536 + 0.5);

        if (isnan(value)) {
            return refuse_missing(i / file->length, i % file->length,
                                  reader->fault);
        }
        if (scaled < INT32_MIN || scaled > INT32_MAX) {
            return fault_set(reader->fault, QRES_E_RANGE,
                             "vector %zu: value %zu is %g, but must be between "
                             "-32768 and 32768; scale the values, or remove a "
                             "column that is not a weight",
                             i / file->length + 1, i % file->length + 1, value);
        }
        file->values[i] = (int32_t)scaled;
    }
    return file->values != NULL ? QRES_OK : QRES_E_MEMORY;
}

int vector_file_read(struct vector_file *file, const char *path,
                     const struct sample_choice *choice, struct fault *fault) {
    struct list_reader reader = {.fault = fault};
    int result;

    memset(file, 0, sizeof *file);
    result = read_vectors(file, &reader, path, choice);
    return close_list(&reader, result == QRES_OK ? round_vectors(file, &reader)
                                                 : result);
}

void vector_file_free(struct vector_file *file) {
    free(file->values);
    memset(file, 0, sizeof *file);
}
