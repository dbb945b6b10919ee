/*
 * sample_csv.c: the numbers of a CSV file as floats, for bench.
 *
 * Host room: samples. compress keeps the text; here only the numbers count, as
 * an array of floats would hold them.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sample_set.h"
#include "meaning.h"

struct numbers {
    double *values; /* row by row, all columns */
    size_t rows;
    uint32_t columns;
    struct qres_meanings meanings;
    bool is_first_look; /* at what the columns mean */
};

/* Whether the column holds numbers; times and names with digits are none. */
static bool is_number(const struct numbers *numbers, uint32_t column) {
    uint8_t kind = numbers->meanings.of[column].kind;

    return kind == QRES_MEANING_INTEGER || kind == QRES_MEANING_REAL;
}

static void put_cell(struct numbers *numbers, size_t row, uint32_t column,
                     const char *text, size_t size) {
    struct qres_cell cell = {(const uint8_t *)text, size};
    char number[QRES_SHAPE_CELL_MAX];
    double *value;

    if (numbers->is_first_look) {
        qres_meanings_cell(&numbers->meanings, column, cell);
        return;
    }
    value = &numbers->values[row * numbers->columns + column];
    *value =
        is_number(numbers, column) &&
                qres_meaning_number(&numbers->meanings.of[column], cell, number)
            ? strtod(number, NULL)
            : (double)NAN;
}

/* Where the cell ends: at the separator, not inside quotes, or the line. */
static size_t cell_size(const char *cell, size_t rest, char separator) {
    bool quoted = false;
    size_t size = 0;

    while (size < rest && (quoted || cell[size] != separator)) {
        quoted = quoted != (cell[size] == '"');
        size++;
    }
    return size;
}

static void put_line(struct numbers *numbers, const char *line, size_t size,
                     char separator) {
    size_t row = numbers->rows++;
    size_t at = 0;

    for (uint32_t i = 0; i < numbers->columns; i++) {
        size_t count =
            at <= size ? cell_size(line + at, size - at, separator) : 0;

        put_cell(numbers, row, i, at <= size ? line + at : line, count);
        at += count + 1;
    }
}

static void put_lines(struct numbers *numbers, const char *text, size_t size,
                      char separator) {
    numbers->rows = 0;
    while (size != 0) {
        const char *end = memchr(text, '\n', size);
        size_t line = end != NULL ? (size_t)(end - text) : size;
        size_t next = end != NULL ? line + 1 : line;

        line -= line != 0 && text[line - 1] == '\r';
        if (line != 0) {
            put_line(numbers, text, line, separator);
        }
        text += next;
        size -= next;
    }
}

/* Twice: for what the columns mean, and for their numbers. */
static int read_lines(struct numbers *numbers, const char *text, size_t size,
                      char separator) {
    numbers->is_first_look = true;
    put_lines(numbers, text, size, separator);
    qres_meanings_decide(&numbers->meanings);
    numbers->is_first_look = false;
    numbers->values =
        calloc(numbers->rows * numbers->columns + 1, sizeof *numbers->values);
    if (numbers->values == NULL) {
        return QRES_E_MEMORY;
    }
    put_lines(numbers, text, size, separator);
    return QRES_OK;
}

/* ---- the set ------------------------------------------------------------ */

static void store(uint8_t *at, double value, enum qres_type type) {
    float single = (float)value;
    uint64_t bits64;
    uint32_t bits32;

    memcpy(&bits32, &single, sizeof bits32);
    memcpy(&bits64, &value, sizeof bits64);
    if (isnan(value)) {
        bits32 = (uint32_t)qres_type_missing(QRES_TYPE_F32);
        bits64 = (uint64_t)qres_type_missing(QRES_TYPE_F64);
    }
    if (type == QRES_TYPE_F32) {
        qres_store32(at, bits32);
    } else {
        qres_store64(at, bits64);
    }
}

static int name_series(struct series *series,
                       const struct qres_dialect *dialect, uint32_t column,
                       struct fault *fault) {
    size_t size;
    const uint8_t *name = qres_dialect_name(dialect, column, &size);

    series->name = malloc(size + 16);
    if (series->name == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    (void)snprintf(series->name, size + 16, "c%u", (unsigned)column);
    if (size != 0) {
        memcpy(series->name, name, size);
        series->name[size] = '\0';
    }
    return QRES_OK;
}

static int fill(struct sample_set *set, const struct numbers *numbers,
                const struct qres_dialect *dialect, struct fault *fault) {
    size_t width = qres_type_width(set->type);
    double *column = malloc(numbers->rows * sizeof *column + 1);
    uint32_t index = 0;
    double scale;
    int result = QRES_OK;

    if (column == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    for (uint32_t i = 0; result == QRES_OK && i < numbers->columns; i++) {
        if (!is_number(numbers, i)) {
            continue;
        }
        for (size_t row = 0; row < numbers->rows; row++) {
            column[row] = numbers->values[row * numbers->columns + i];
            store(set->samples + (row * set->series_count + index) * width,
                  column[row], set->type);
        }
        set->series[index].own_width =
            own_width(column, numbers->rows, (uint32_t)width, &scale);
        result = name_series(&set->series[index], dialect, i, fault);
        index++;
    }
    free(column);
    return result;
}

static int take_numbers(struct sample_set *set, const struct numbers *numbers,
                        const struct qres_dialect *dialect,
                        struct fault *fault) {
    for (uint32_t i = 0; i < numbers->columns; i++) {
        set->series_count += is_number(numbers, i);
        set->left_out += !is_number(numbers, i);
    }
    if (set->series_count == 0) {
        return fault_set(fault, QRES_E_DATA, "holds no column of numbers");
    }
    set->rows = numbers->rows;
    set->series = calloc(set->series_count, sizeof *set->series);
    set->samples = malloc(
        numbers->rows * set->series_count * qres_type_width(set->type) + 1);
    if (set->series == NULL || set->samples == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    return fill(set, numbers, dialect, fault);
}

int sample_set_read_csv(struct sample_set *set, const uint8_t *text,
                        size_t size, uint32_t view, struct fault *fault) {
    struct qres_dialect dialect = {0};
    struct numbers numbers = {0};
    size_t first = size < 65536 ? size : 65536;
    int result = qres_dialect_detect(&dialect, text, first, first == size);

    set->type = view == VIEW_F64 ? QRES_TYPE_F64 : QRES_TYPE_F32;
    if (result == QRES_OK && dialect.columns == 0) {
        result = fault_set(fault, QRES_E_DATA, "holds no column of numbers");
    }
    if (result == QRES_OK) {
        numbers.columns = dialect.columns;
        result = qres_meanings_open(&numbers.meanings, &dialect);
    }
    if (result == QRES_OK) {
        result = read_lines(&numbers, (const char *)text + dialect.head.size,
                            size - dialect.head.size, (char)dialect.separator);
    }
    if (result != QRES_OK) {
        (void)fault_set(fault, result, "%s", qres_result_text(result));
    }
    if (result == QRES_OK) {
        result = take_numbers(set, &numbers, &dialect, fault);
    }
    qres_dialect_free(&dialect);
    free(numbers.values);
    qres_meanings_close(&numbers.meanings);
    return result;
}
