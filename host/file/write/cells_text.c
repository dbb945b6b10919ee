/*
 * cells_text.c: columns of numbers, times and texts as rows of a text table.
 *
 * Host room: file.
 */
#include "cells_text.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "meaning.h"
#include "number.h"

#define SECONDS_MIN INT64_C(-62135596800) /* 0001-01-01 */
#define SECONDS_MAX INT64_C(253402300799) /* 9999-12-31 23:59:59 */

/* ---- the columns -------------------------------------------------------- */

/* A copy that the columns keep; NULL stays NULL. */
static int keep_text(struct cells_text *text, const char **place,
                     const char *from) {
    char *copy = from != NULL ? strdup(from) : NULL;

    text->texts[text->text_count++] = copy;
    *place = copy;
    return from == NULL || copy != NULL ? QRES_OK : QRES_E_MEMORY;
}

static int keep_field(struct cells_text *text, const struct qres_field *field,
                      struct qres_field *own) {
    int result = keep_text(text, &own->name, field->name);

    own->kind = field->kind;
    if (result == QRES_OK) {
        result = keep_text(text, &own->unit, field->unit);
    }
    if (result == QRES_OK) {
        result = keep_text(text, &own->zone, field->zone);
    }
    /* The default replaces a spelling of null that would break the row. */
    if (result == QRES_OK && field->missing != NULL &&
        field->missing[0] != '\0' &&
        strpbrk(field->missing, ",\"\r\n") == NULL) {
        result = keep_text(text, &own->missing, field->missing);
    }
    return result;
}

/*
 * A cell with what would end it stands in quotes, and one that would say
 * without them that there is no value, or that starts with a byte order mark.
 */
static int put_text(struct qres_buffer *out, const uint8_t *text, size_t size) {
    static const struct qres_meaning meaning = {.kind = QRES_MEANING_TEXT};
    bool is_plain =
        size != 0 && text[0] != ' ' && text[size - 1] != ' ' &&
        (size < 3 || memcmp(text, "\xef\xbb\xbf", 3) != 0) &&
        !qres_meaning_is_null(&meaning, (struct qres_cell){text, size});
    int result;

    for (size_t i = 0; i < size && is_plain; i++) {
        is_plain = text[i] != ',' && text[i] != '"' && text[i] != '\n' &&
                   text[i] != '\r';
    }
    if (is_plain) {
        return qres_buffer_put(out, text, size);
    }
    result = qres_buffer_put(out, "\"", 1);
    for (size_t i = 0; i < size && result == QRES_OK; i++) {
        result = qres_buffer_put(out, "\"\"", text[i] == '"');
        if (result == QRES_OK) {
            result = qres_buffer_put(out, &text[i], 1);
        }
    }
    return result == QRES_OK ? qres_buffer_put(out, "\"", 1) : result;
}

static int put_line(struct cells_text *text, bool is_units) {
    int result = QRES_OK;

    for (uint32_t i = 0; i < text->count && result == QRES_OK; i++) {
        const char *cell =
            is_units ? text->fields[i].unit : text->fields[i].name;

        if (i != 0) {
            result = qres_buffer_put(&text->head, ",", 1);
        }
        if (result == QRES_OK && cell != NULL) {
            result = put_text(&text->head, (const uint8_t *)cell, strlen(cell));
        }
    }
    text->head_lines++;
    return result == QRES_OK ? qres_buffer_put(&text->head, "\n", 1) : result;
}

/* Seconds east of Greenwich: "+02:00", "Z"; NULL is UTC. */
static bool read_zone(const char *zone, int64_t *seconds) {
    bool is_zone;

    *seconds = 0;
    if (zone == NULL || strcmp(zone, "Z") == 0 || strcmp(zone, "UTC") == 0) {
        return true;
    }
    is_zone = strlen(zone) == 6 && (zone[0] == '+' || zone[0] == '-') &&
              zone[3] == ':';
    for (unsigned i = 1; i < 6 && is_zone; i++) {
        is_zone = i == 3 || (zone[i] >= '0' && zone[i] <= '9');
    }
    if (is_zone) {
        *seconds = ((zone[1] - '0') * 10 + zone[2] - '0') * 3600 +
                   ((zone[4] - '0') * 10 + zone[5] - '0') * 60;
        *seconds = zone[0] == '-' ? -*seconds : *seconds;
    }
    return is_zone;
}

static int check_field(const struct qres_field *fields, uint64_t index,
                       struct fault *fault) {
    const struct qres_field *field = &fields[index];
    int64_t zone;

    for (size_t i = 0; i < sizeof field->later / sizeof field->later[0]; i++) {
        if (field->later[i] != 0) {
            return fault_set(fault, QRES_E_ARG,
                             "fields: later must be 0 in this version");
        }
    }
    if (field->name == NULL || field->name[0] == '\0' ||
        strpbrk(field->name, "\r\n") != NULL ||
        (field->unit != NULL && strpbrk(field->unit, "\r\n") != NULL)) {
        return fault_set(fault, QRES_E_ARG,
                         "column %llu: needs a name of one line",
                         (unsigned long long)index + 1);
    }
    if (field->kind > QRES_TIME_US) {
        return fault_set(fault, QRES_E_ARG, "column %.100s: no such kind",
                         field->name);
    }
    if (!read_zone(field->zone, &zone)) {
        return fault_set(fault, QRES_E_ARG,
                         "column %.100s: its zone is not like +02:00",
                         field->name);
    }
    for (uint64_t i = 0; i < index; i++) {
        if (strcmp(fields[i].name, field->name) == 0) {
            return fault_set(fault, QRES_E_ARG, "there are two columns %.100s",
                             field->name);
        }
    }
    return QRES_OK;
}

int cells_text_open(struct cells_text *text, const struct qres_field *fields,
                    uint64_t count, struct fault *fault) {
    bool has_units = false;
    int result = QRES_OK;

    memset(text, 0, sizeof *text);
    if (count == 0 || count > QRES_TABLE_COLUMNS_MAX) {
        return fault_set(fault, QRES_E_ARG, "a table has 1 to %d columns",
                         QRES_TABLE_COLUMNS_MAX);
    }
    for (uint64_t i = 0; i < count && result == QRES_OK; i++) {
        result = check_field(fields, i, fault);
    }
    if (result != QRES_OK) {
        return result;
    }
    text->fields = calloc(count, sizeof *text->fields);
    text->decimals = calloc(count, 1);
    text->texts = calloc(4 * count, sizeof *text->texts);
    if (text->fields == NULL || text->decimals == NULL || text->texts == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    text->count = (uint32_t)count;
    text->width = text->count;
    text->row_max = QRES_TABLE_LINE_MAX;
    for (uint64_t i = 0; i < count && result == QRES_OK; i++) {
        result = keep_field(text, &fields[i], &text->fields[i]);
        has_units = has_units || fields[i].unit != NULL;
    }
    result = result == QRES_OK ? put_line(text, false) : result;
    if (result == QRES_OK && has_units) {
        result = put_line(text, true);
    }
    if (result == QRES_OK && text->head.size > QRES_TABLE_HEAD_MAX) {
        return fault_set(fault, QRES_E_ARG,
                         "column names and units total %zu bytes, the limit "
                         "is %u; shorten them",
                         text->head.size, QRES_TABLE_HEAD_MAX);
    }
    return result == QRES_OK
               ? result
               : fault_set(fault, result, "%s", qres_result_text(result));
}

void cells_text_close(struct cells_text *text) {
    for (uint32_t i = 0; i < text->text_count; i++) {
        free(text->texts[i]);
    }
    free((void *)text->texts);
    free(text->fields);
    free(text->decimals);
    free(text->sources);
    qres_buffer_free(&text->head);
    memset(text, 0, sizeof *text);
}

/* ---- numbers ------------------------------------------------------------ */

/* Digits of `value`, at least `least` of them. */
static size_t write_digits(uint64_t value, unsigned least, char *out) {
    char digits[20];
    size_t count = 0;

    do {
        digits[count++] = (char)('0' + value % 10);
        value /= 10;
    } while (value != 0 || count < least);
    for (size_t i = 0; i < count; i++) {
        out[i] = digits[count - 1 - i];
    }
    return count;
}

/*
 * Few decimals, as most readings have: n / 10^d is rounded once, as reading
 * the text is, if both are whole numbers below 2^53. 0: it has more.
 */
static size_t write_decimal(double value, bool is_narrow, char *out) {
    double size = fabs(value);
    size_t used = 0;

    for (unsigned decimals = 0; decimals <= 9; decimals++) {
        double scale = (double)qres_number_power(decimals);
        double whole = nearbyint(size * scale);
        double back = whole / scale;
        uint64_t digits;

        if (whole >= (is_narrow ? 1e7 : 1e15)) {
            return 0;
        }
        if (is_narrow ? (float)back != (float)size : back != size) {
            continue;
        }
        digits = (uint64_t)whole;
        if (signbit(value) != 0) {
            out[used++] = '-';
        }
        used +=
            write_digits(digits / qres_number_power(decimals), 1, out + used);
        if (decimals != 0) {
            out[used++] = '.';
            used += write_digits(digits % qres_number_power(decimals), decimals,
                                 out + used);
        }
        return used;
    }
    return 0;
}

static size_t write_real(double value, bool is_narrow, char *out, size_t room) {
    size_t used = write_decimal(value, is_narrow, out);

    for (int digits = is_narrow ? 6 : 15; used == 0; digits++) {
        int size = snprintf(out, room, "%.*g", digits, value);
        double back = strtod(out, NULL);

        /* Readers get a float32 directly or by way of a float64. */
        if (is_narrow ? (strtof(out, NULL) == (float)value &&
                         (float)back == (float)value) ||
                            digits == 9
                      : back == value || digits == 17) {
            used = size > 0 ? (size_t)size : 1;
        }
    }
    return used;
}

static size_t write_integer(int64_t value, char *out) {
    size_t sign = value < 0;

    out[0] = '-';
    return sign +
           write_digits(value < 0 ? 0 - (uint64_t)value : (uint64_t)value, 1,
                        out + sign);
}

/* ---- times -------------------------------------------------------------- */

static int64_t load_time(const struct qres_cells *cells, uint64_t row) {
    int64_t value;

    memcpy(&value, (const char *)cells->values + row * sizeof value,
           sizeof value);
    return value;
}

/* As many decimals as any time has had: 0, 3, 6 or 9. */
static uint8_t find_decimals(const struct qres_cells *cells, uint64_t count,
                             bool is_us, uint8_t decimals) {
    unsigned most = is_us ? 6 : 9;

    for (uint64_t row = 0; row < count && decimals < most; row++) {
        int64_t value = load_time(cells, row);

        while (value != INT64_MIN && decimals < most &&
               value % (int64_t)qres_number_power(most - decimals) != 0) {
            decimals = (uint8_t)(decimals + 3);
        }
    }
    return decimals;
}

/* 0: the year has not four digits. */
static size_t write_time(const struct qres_field *field, int64_t value,
                         unsigned decimals, char *out) {
    struct qres_shape shape = {0};
    int64_t per_second = field->kind == QRES_TIME ? 1000000000 : 1000000;
    int64_t seconds = value / per_second - (value % per_second < 0);
    int64_t fraction = value - seconds * per_second;
    const char *zone =
        field->zone != NULL && field->zone[0] != 'U' ? field->zone : "Z";
    int64_t offset;
    size_t size;

    (void)read_zone(field->zone, &offset);
    seconds += offset;
    if (seconds < SECONDS_MIN || seconds > SECONDS_MAX) {
        return 0;
    }
    shape.layout.order = QRES_ORDER_YMD;
    shape.layout.date_mark = '-';
    shape.layout.join = 'T';
    shape.layout.time_mark = ':';
    shape.layout.fields = 3;
    size = qres_timestamp_write(&shape, seconds, (uint8_t *)out);
    if (decimals != 0) {
        unsigned all = field->kind == QRES_TIME ? 9 : 6;

        out[size++] = '.';
        size +=
            write_digits((uint64_t)fraction / qres_number_power(all - decimals),
                         decimals, out + size);
    }
    while (*zone != '\0') {
        out[size++] = *zone++;
    }
    return size;
}

/* ---- rows --------------------------------------------------------------- */

#define CELL_SIZE 64

static bool is_there(const struct qres_cells *cells, uint64_t row) {
    return cells->present == NULL ||
           (cells->present[row / 8] >> (row % 8) & 1) != 0;
}

/* Signed or not, of 8 to 64 bits. */
static size_t write_whole(uint64_t kind, const void *values, uint64_t row,
                          char *out) {
    switch (kind) {
    case QRES_I8:
        return write_integer(((const int8_t *)values)[row], out);
    case QRES_I16:
        return write_integer(((const int16_t *)values)[row], out);
    case QRES_I32:
        return write_integer(((const int32_t *)values)[row], out);
    case QRES_I64:
        return write_integer(((const int64_t *)values)[row], out);
    case QRES_U8:
        return write_digits(((const uint8_t *)values)[row], 1, out);
    case QRES_U16:
        return write_digits(((const uint16_t *)values)[row], 1, out);
    case QRES_U32:
        return write_digits(((const uint32_t *)values)[row], 1, out);
    default:
        return write_digits(((const uint64_t *)values)[row], 1, out);
    }
}

static int put_string(const struct qres_cells *cells, uint64_t row,
                      struct qres_buffer *out) {
    int64_t from = cells->offsets[row];
    int64_t to = cells->offsets[row + 1];
    const uint8_t *text;

    if (from < 0 || to < from) {
        return QRES_E_DATA;
    }
    if (to - from > QRES_TABLE_LINE_MAX) {
        return QRES_E_LIMIT;
    }
    text = (const uint8_t *)cells->values + from;
    if (memchr(text, '\0', (size_t)(to - from)) != NULL) {
        return QRES_E_DATA;
    }
    return put_text(out, text, (size_t)(to - from));
}

/* An empty line would be no row. */
static int put_missing(const struct cells_text *text, uint32_t column,
                       struct qres_buffer *out) {
    const char *missing = text->fields[column].missing;

    missing = missing != NULL ? missing : text->width == 1 ? "NA" : "";
    return qres_buffer_put(out, missing, strlen(missing));
}

static int put_cell(struct cells_text *text, uint32_t column,
                    const struct qres_cells *cells, uint64_t row,
                    struct qres_buffer *out) {
    const struct qres_field *field = &text->fields[column];
    char cell[CELL_SIZE];
    size_t size;
    double value;

    if (!is_there(cells, row)) {
        return put_missing(text, column, out);
    }
    switch (field->kind) {
    case QRES_TEXT:
        return put_string(cells, row, out);
    case QRES_F64:
    case QRES_F32:
        value = field->kind == QRES_F64 ? ((const double *)cells->values)[row]
                                        : ((const float *)cells->values)[row];
        if (isnan(value)) {
            return put_missing(text, column, out);
        }
        size = write_real(value, field->kind == QRES_F32, cell, sizeof cell);
        break;
    case QRES_TIME:
    case QRES_TIME_US:
        if (load_time(cells, row) == INT64_MIN) {
            return put_missing(text, column, out);
        }
        size = write_time(field, load_time(cells, row), text->decimals[column],
                          cell);
        break;
    default:
        size = write_whole(field->kind, cells->values, row, cell);
    }
    return size != 0 ? qres_buffer_put(out, cell, size) : QRES_E_RANGE;
}

static int check_cells(const struct cells_text *text,
                       const struct qres_cells *cells, uint64_t row_count,
                       struct fault *fault) {
    for (uint32_t i = 0; i < text->count && row_count != 0; i++) {
        if (cells == NULL || cells[i].values == NULL ||
            (text->fields[i].kind == QRES_TEXT && cells[i].offsets == NULL)) {
            return fault_set(fault, QRES_E_ARG, "column %.100s has no values",
                             text->fields[i].name);
        }
    }
    return QRES_OK;
}

static int refuse_cell(const struct cells_text *text, uint64_t row,
                       uint32_t field, int result, struct fault *fault) {
    if (result == QRES_E_MEMORY) {
        return fault_set(fault, result, "out of memory");
    }
    if (result == QRES_E_LIMIT) {
        return fault_set(fault, result,
                         "row %llu, column %.80s: the row exceeds the limit of "
                         "%zu bytes; shorten or split its strings",
                         (unsigned long long)row + 1, text->fields[field].name,
                         text->row_max);
    }
    return fault_set(fault, result, "row %llu, column %.80s: %s",
                     (unsigned long long)row + 1, text->fields[field].name,
                     result == QRES_E_RANGE
                         ? "its year is not of 1 to 9999"
                         : "the string contains a NUL byte or has invalid "
                           "offsets; remove or escape the byte");
}

/* A longer row than the table reader accepts would be stored as malformed. */
static int put_row(struct cells_text *text, const struct qres_cells *cells,
                   uint64_t row, struct qres_buffer *out, struct fault *fault) {
    size_t before = out->size;
    uint32_t field = 0;
    int result = QRES_OK;

    for (uint32_t i = 0; i < text->width && result == QRES_OK; i++) {
        uint32_t source = text->sources != NULL ? text->sources[i] : i;

        if (source != CELLS_TEXT_ABSENT) {
            field = source;
            result = put_cell(text, field, &cells[field], row, out);
        }
        if (result == QRES_OK) {
            result = qres_buffer_put(out, i + 1 < text->width ? "," : "\n", 1);
        }
        if (result == QRES_OK && out->size - before > text->row_max) {
            result = QRES_E_LIMIT;
        }
    }
    return result == QRES_OK
               ? result
               : refuse_cell(text, text->row_count + row, field, result, fault);
}

int cells_text_put(struct cells_text *text, const struct qres_cells *cells,
                   uint64_t row_count, struct qres_buffer *out,
                   struct fault *fault) {
    size_t before = out->size;
    int result = check_cells(text, cells, row_count, fault);

    if (result != QRES_OK) {
        return result;
    }
    for (uint32_t i = 0; i < text->count && row_count != 0; i++) {
        uint64_t kind = text->fields[i].kind;

        if (kind == QRES_TIME || kind == QRES_TIME_US) {
            text->decimals[i] = find_decimals(
                &cells[i], row_count, kind == QRES_TIME_US, text->decimals[i]);
        }
    }
    for (uint64_t row = 0; row < row_count && result == QRES_OK; row++) {
        result = put_row(text, cells, row, out, fault);
    }
    if (result == QRES_OK) {
        text->row_count += row_count;
    } else {
        out->size = before;
    }
    return result;
}
