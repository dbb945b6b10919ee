/*
 * number_list.c: a few numbers of a file, however they are written down.
 *
 * Host room: samples.
 */
#include "number_list.h"

#include <math.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "json_token.h"
#include "packed_input.h"
#include "sample_set.h"
#include "source_format.h"

enum { WORD_MAX = 64 };

static bool is_blank(uint8_t letter) {
    return letter == ' ' || (letter >= '\t' && letter <= '\r');
}

/*
 * Numbers between blanks and line ends; false if there is anything else. Tables
 * are cut by other signs, as names and times may have blanks.
 */
static bool take_words(const uint8_t *text, size_t size, double *numbers,
                       size_t max, size_t *count) {
    bool has_mark = size >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0;
    size_t at = has_mark ? 3 : 0; /* of UTF-8, as editors of Windows write */

    *count = 0;
    while (at < size) {
        char word[WORD_MAX];
        size_t length = 0;
        double number;
        char *end;

        if (is_blank(text[at])) {
            at++;
            continue;
        }
        while (at < size && !is_blank(text[at]) && length < WORD_MAX - 1) {
            word[length++] = (char)text[at++];
        }
        word[length] = '\0';
        number = strtod(word, &end);
        if (end != word + length || length == WORD_MAX - 1) {
            return false;
        }
        if (*count < max) {
            numbers[*count] = number;
        }
        ++*count;
    }
    return true;
}

/* The cells of a table, row by row. */
static int take_cells(const struct sample_set *set, double *numbers, size_t max,
                      size_t *count, struct fault *fault) {
    double *column;

    if (set->left_out != 0) {
        return fault_set(fault, QRES_E_DATA,
                         "contains non-numeric or out-of-range values; "
                         "expected only finite numbers");
    }
    if (set->malformed_rows != 0) {
        return fault_set(fault, QRES_E_DATA,
                         "rows have different lengths; separate the numbers "
                         "with spaces, or complete each row");
    }
    *count = (size_t)set->rows * set->series_count;
    if (*count == 0 || *count > max) {
        return QRES_OK; /* the caller says so */
    }
    column = malloc((size_t)set->rows * sizeof *column);
    if (column == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    for (uint32_t i = 0; i < set->series_count; i++) {
        sample_set_values(set, i, column);
        for (size_t row = 0; row < set->rows; row++) {
            numbers[row * set->series_count + i] = column[row];
        }
    }
    free(column);
    return QRES_OK;
}

static int take(const uint8_t *bytes, size_t size, double *numbers, size_t max,
                size_t *count, struct fault *fault) {
    struct input in;
    struct sample_set set = {0};
    struct fault own = {0}; /* tables are not what is asked for */
    int result;

    if (take_words(bytes, size, numbers, max, count)) {
        return QRES_OK;
    }
    *count = 0;
    if (source_detect(bytes, size) == SOURCE_RAW && bytes[0] < 0xfe) {
        /* UTF-16 begins with 0xfe or 0xff, and gets better advice below. */
        return fault_set(fault, QRES_E_DATA,
                         "unsupported file type: expected text or .npy");
    }
    input_memory(&in, bytes, size);
    result = sample_set_read(&set, in.name, &in,
                             &(struct sample_choice){.view = VIEW_F64}, &own);
    if (result == QRES_E_DATA && source_detect(bytes, size) == SOURCE_CSV) {
        result = fault_set(fault, result, "expected a list of numbers");
    } else if (result != QRES_OK) {
        *fault = own;
    } else {
        result = take_cells(&set, numbers, max, count, fault);
    }
    sample_set_close(&set);
    return result;
}

static bool read_literal(struct json_token token, double *number) {
    char word[400]; /* "%f" prints up to 317 characters */
    char *end;

    if (token.kind != JSON_TOKEN_LITERAL || token.span.size == 0 ||
        token.span.size >= sizeof word) {
        return false;
    }
    memcpy(word, token.span.text, token.span.size);
    word[token.span.size] = '\0';
    *number = strtod(word, &end);
    return end == word + token.span.size;
}

/*
 * Reads numbers that are separated by a comma or by white space, and that may
 * be grouped in brackets. Returns false at any other token.
 */
static bool take_sequence(struct json_scanner *scanner, double *numbers,
                          size_t max, size_t *count) {
    bool follows_value = false;
    size_t depth = 0;

    for (*count = 0;;) {
        struct json_token token = json_token_next(scanner);
        double number;

        if (token.kind == JSON_TOKEN_END) {
            return depth == 0 && token.span.size == 0 &&
                   scanner->at == scanner->input.size;
        }
        if (token.kind == JSON_TOKEN_ARRAY) {
            depth++;
        } else if (token.kind == JSON_TOKEN_ARRAY_END && depth != 0) {
            depth--;
        } else if (read_literal(token, &number)) {
            if (*count < max) {
                numbers[*count] = number;
            }
            ++*count;
        } else if (token.kind != JSON_TOKEN_COMMA || !follows_value) {
            return false;
        }
        follows_value =
            token.kind != JSON_TOKEN_COMMA && token.kind != JSON_TOKEN_ARRAY;
    }
}

/* Replaces an object by the value of its key "weights", if it has just one. */
static bool select_weights(struct json_scanner *scanner) {
    struct json_token_member member;
    struct qres_cell weights = {0};
    unsigned found = 0;

    while (json_token_member(scanner, &member)) {
        if (member.key.size == 9 &&
            memcmp(member.key.text, "\"weights\"", 9) == 0) {
            weights = member.value.span;
            found++;
        }
    }
    if (found != 1 || json_token_next(scanner).kind != JSON_TOKEN_OBJECT_END ||
        json_token_next(scanner).span.size != 0 ||
        scanner->at != scanner->input.size) {
        return false;
    }
    *scanner = (struct json_scanner){.input = weights};
    return true;
}

static bool first_line_has_number(const uint8_t *bytes, size_t size) {
    const uint8_t *end = memchr(bytes, '\n', size);
    struct json_scanner scanner = {
        .input = {bytes, end != NULL ? (size_t)(end - bytes) : size}};
    struct json_token token;
    double number;

    do {
        token = json_token_next(&scanner);
    } while (token.kind != JSON_TOKEN_END && !read_literal(token, &number));
    return token.kind != JSON_TOKEN_END;
}

static int take_weights(const uint8_t *bytes, size_t size, double *numbers,
                        size_t max, size_t *count, struct fault *fault) {
    size_t mark = size >= 3 && memcmp(bytes, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    struct json_scanner scanner;
    struct json_scanner ahead;
    enum json_token_kind first;

    if (size == mark) {
        *count = 0;
        return QRES_OK;
    }
    scanner = (struct json_scanner){.input = {bytes + mark, size - mark}};
    ahead = scanner;
    first = json_token_next(&ahead).kind;
    if (first == JSON_TOKEN_OBJECT && !select_weights(&scanner)) {
        return fault_set(
            fault, QRES_E_DATA,
            "expected one complete JSON object with the key \"weights\"");
    }
    if (take_sequence(&scanner, numbers, max, count)) {
        return QRES_OK;
    }
    /* A table can have a header row, or semicolons; a list cannot. */
    if (first == JSON_TOKEN_OBJECT || first == JSON_TOKEN_ARRAY ||
        (source_detect(bytes, size) == SOURCE_CSV &&
         memchr(bytes, ';', size) == NULL &&
         first_line_has_number(bytes + mark, size - mark))) {
        return fault_set(fault, QRES_E_DATA,
                         "value %zu is missing or not a number, or the "
                         "brackets do not match",
                         *count + 1);
    }
    return take(bytes, size, numbers, max, count, fault);
}

typedef int list_parser(const uint8_t *bytes, size_t size, double *numbers,
                        size_t max, size_t *count, struct fault *fault);

static int read_list(const char *path, list_parser *parse, double *numbers,
                     size_t max, size_t *count, struct fault *fault) {
    uint8_t *bytes = NULL;
    size_t size = 0;
    struct input in;
    int result = input_open(&in, path, fault);

    *count = 0;
    if (result == QRES_OK) {
        result = input_unpack(&in, fault);
    }
    if (result == QRES_OK) {
        result = input_take_all(&in, &bytes, &size, fault);
    }
    input_close(&in);
    if (result == QRES_OK) {
        result = parse(bytes, size, numbers, max, count, fault);
    }
    free(bytes);
    if (result == QRES_OK && (*count == 0 || *count > max)) {
        result = fault_set(fault, QRES_E_DATA,
                           "found %zu numbers; expected 1 to %zu", *count, max);
    }
    for (size_t i = 0; result == QRES_OK && i < *count; i++) {
        if (isnan(numbers[i])) {
            result = fault_set(fault, QRES_E_DATA,
                               "value %zu is missing or not a number", i + 1);
        }
    }
    return result;
}

int number_list_read(const char *path, double *numbers, size_t max,
                     size_t *count, struct fault *fault) {
    return read_list(path, take, numbers, max, count, fault);
}

int number_list_read_weights(const char *path, double *numbers, size_t max,
                             size_t *count, struct fault *fault) {
    int result = read_list(path, take_weights, numbers, max, count, fault);

    for (size_t i = 0; result == QRES_OK && i < *count; i++) {
        if (isinf(numbers[i])) {
            result = fault_set(
                fault, QRES_E_DATA,
                "value %zu is infinite; check whether training has diverged",
                i + 1);
        }
    }
    return result;
}
