/*
 * sample_set.c: a file as the interleaved samples that bench codes.
 *
 * Module: analysis/training.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "analysis_training_private.h"
#include "digits.h"
#include "fault.h"
#include "input.h"
#include "number_table.h"
#include "open_file.h"
#include "qres/file.h"
#include "sample_set.h"
#include "source_format.h"
#include "text_encoding.h"
#include "input_survey.h"

/* ---- the sensor's own width --------------------------------------------- */

static bool has_places(const double *values, size_t count, double scale,
                       double *low, double *high) {
    *low = 0;
    *high = 0;
    for (size_t i = 0; i < count; i++) {
        double scaled = nearbyint(values[i] * scale);

        if (isnan(values[i])) {
            continue;
        }
        /* Below 2^53 the quotient is the double nearest to the decimal. */
        if (!(fabs(scaled) < 9007199254740992.0) ||
            scaled / scale != values[i]) {
            return false;
        }
        *low = scaled < *low ? scaled : *low;
        *high = scaled > *high ? scaled : *high;
    }
    return true;
}

uint32_t own_width(const double *values, size_t count, uint32_t otherwise,
                   double *scale) {
    double low;
    double high;

    for (int places = 0; places <= 9; places++) {
        *scale = qres_power_of_ten(places);
        if (!has_places(values, count, *scale, &low, &high)) {
            continue;
        }
        for (uint32_t width = 1; width < 8; width *= 2) {
            double half = ldexp(1, 8 * (int)width - 1);

            if ((low >= -half && high < half) ||
                (low >= 0 && high < 2 * half)) {
                return width;
            }
        }
        return 8;
    }
    *scale = 0;
    return otherwise;
}

double sample_set_value(const struct sample_set *set, size_t index) {
    size_t width = qres_type_width(set->type);
    int64_t cell;
    double value;
    float single;

    qres_type_load(set->type, set->samples + index * width, width, 1, &cell);
    memcpy(&value, &cell, sizeof value);
    memcpy(&single, &(uint32_t){(uint32_t)cell}, sizeof single);
    return set->type == QRES_TYPE_F64   ? value
           : set->type == QRES_TYPE_F32 ? (double)single
                                        : (double)cell;
}

void sample_set_values(const struct sample_set *set, uint32_t index,
                       double *values) {
    QRES_ASSERT(index < set->series_count);
    for (size_t row = 0; row < set->rows; row++) {
        values[row] = sample_set_value(set, row * set->series_count + index);
    }
}

/* ---- loading ------------------------------------------------------------ */

static int allocate_samples(struct sample_set *set) {
    set->series = calloc((size_t)set->series_count + 1, sizeof *set->series);
    set->samples = malloc(
        (size_t)set->rows * set->series_count * qres_type_width(set->type) + 1);
    return set->series != NULL && set->samples != NULL ? QRES_OK
                                                       : QRES_E_MEMORY;
}

static int describe_series(struct sample_set *set, uint32_t index,
                           const char *name, const double *values) {
    struct series *series = &set->series[index];
    double scale;

    series->own_width = own_width(values, (size_t)set->rows,
                                  (uint32_t)qres_type_width(set->type), &scale);
    series->name = strdup(name);
    return series->name != NULL ? QRES_OK : QRES_E_MEMORY;
}

/* The series of an array are named c0, c1 and so on. */
static int describe_channels(struct sample_set *set) {
    double *values = calloc((size_t)set->rows + 1, sizeof *values);
    int result = values != NULL ? QRES_OK : QRES_E_MEMORY;

    for (uint32_t i = 0; i < set->series_count && result == QRES_OK; i++) {
        char name[16];

        (void)snprintf(name, sizeof name, "c%u", (unsigned)i);
        sample_set_values(set, i, values);
        result = describe_series(set, i, name, values);
    }
    free(values);
    return result;
}

/* NaN unless the cell is a plain number, with either decimal mark. */
static double parse_numeric_time(struct qres_cell cell) {
    char text[TIME_CELL_MAX + 1] = "";
    double value;
    char *end;

    for (size_t i = 0; i < cell.size && cell.size < sizeof text; i++) {
        text[i] = (char)(cell.text[i] == ',' ? '.' : cell.text[i]);
    }
    value = strtod(text, &end);
    return end != text && end[strspn(end, " ")] == '\0' ? value : (double)NAN;
}

/* Unix times, and counters in their range, are series like any other. */
static int load_numeric_times(struct number_table *table, uint32_t field,
                              struct fault *fault) {
    struct table_cursor cursor =
        table_cursor_open(table, &field, 1, QRES_AS_TEXT, fault);
    bool has_number = false;

    while (table_cursor_next(&cursor)) {
        for (size_t i = 0; i < cursor.count && cursor.result == QRES_OK; i++) {
            double value = parse_numeric_time(table_cursor_text(&cursor, 0, i));

            has_number |= !isnan(value);
            if (!has_number && batch_is_present(cursor.cells, i)) {
                return table_cursor_close(&cursor, QRES_OK);
            }
            cursor.result =
                qres_buffer_put(&table->columns[field], &value, sizeof value);
        }
    }
    return number_table_finish(table, &cursor);
}

/* Loads the columns that become series, and lists them in `fields`. */
static int load_series(struct number_table *table, struct u32_array *fields,
                       struct fault *fault) {
    for (uint32_t i = 0; i < table->field_count; i++) {
        /* Numbers with a few other cells are a series; JSON strings are not. */
        if (table->fields[i].kind < QRES_TEXT ||
            (files_spells_numbers(table->file, i) &&
             file_meanings_of(&table->file->printer.meanings, i)->mixed)) {
            RETURN_IF_ERROR(ARRAY_PUSH(fields, i));
        }
    }
    RETURN_IF_ERROR(
        number_table_load(table, fields->items, fields->count,
                          table->is_array ? QRES_AS_IS : QRES_AS_F64, fault));
    fields->count = 0;
    for (uint32_t i = 0; i < table->field_count; i++) {
        if (batch_is_time(table->fields[i].kind)) {
            RETURN_IF_ERROR(load_numeric_times(table, i, fault));
        }
        if (table->is_array ||
            numbers_exist(number_table_values(table, i),
                          table->columns[i].size / sizeof(double))) {
            RETURN_IF_ERROR(ARRAY_PUSH(fields, i));
        }
    }
    return fields->count != 0
               ? QRES_OK
               : fault_set(fault, QRES_E_DATA, NO_NUMBERS_REASON);
}

static void store_float(uint8_t *at, double value, enum qres_type type) {
    int64_t cell = qres_type_missing(type);
    float single = (float)value;

    if (!isnan(value)) {
        batch_load(batch_kind_of_page(type),
                   type == QRES_TYPE_F32 ? (void *)&single : &value, 1, &cell);
    }
    qres_type_store(type, &cell, 1, at, qres_type_width(type));
}

/* An array keeps its type; the numbers of a table become floats. */
static int take_table(struct sample_set *set, struct number_table *table,
                      struct u32_array *fields, struct fault *fault) {
    size_t width;

    RETURN_IF_ERROR(number_table_describe(table, TIMES_IGNORED, fault));
    RETURN_IF_ERROR(load_series(table, fields, fault));
    set->type =
        table->is_array ? batch_page_type(table->fields->kind) : set->type;
    set->series_count = (uint32_t)fields->count;
    set->left_out = table->field_count - set->series_count;
    set->rows = table->row_count;
    width = qres_type_width(set->type);
    RETURN_IF_ERROR(allocate_samples(set));
    for (uint32_t i = 0; i < set->series_count; i++) {
        uint32_t field = fields->items[i];
        const double *values = number_table_values(table, field);

        for (size_t row = 0; row < set->rows; row++) {
            uint8_t *at = set->samples + (row * set->series_count + i) * width;

            if (table->is_array) {
                memcpy(at, table->columns[field].data + row * width, width);
            } else {
                store_float(at, values[row], set->type);
            }
        }
        if (!table->is_array) {
            RETURN_IF_ERROR(
                describe_series(set, i, table->fields[field].name, values));
        }
    }
    return table->is_array ? describe_channels(set) : QRES_OK;
}

static int take_samples(struct sample_set *set, const uint8_t *bytes,
                        size_t size, struct fault *fault) {
    size_t row_size = qres_type_width(set->type) * set->series_count;

    if (set->series_count == 0 || set->series_count > QRES_COLUMNS_MAX) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid --channels value '%u': expected 1 to %d",
                         (unsigned)set->series_count, QRES_COLUMNS_MAX);
    }
    if (size % row_size != 0) {
        return fault_at(fault, QRES_E_DATA, size - size % row_size,
                        "incomplete last row (%zu of %zu bytes); check --type "
                        "and --channels",
                        size % row_size, row_size);
    }
    set->rows = size / row_size;
    RETURN_IF_ERROR(allocate_samples(set));
    if (bytes != NULL) {
        memcpy(set->samples, bytes, size);
    }
    return describe_channels(set);
}

static bool is_plain_text(const uint8_t *bytes, size_t size) {
    struct qres_cell first = {bytes, size < 65536 ? size : 65536};
    const struct input_survey survey = input_survey_bytes(first);

    return !input_survey_needs_reader(survey) &&
           (input_survey_is_text(survey) ||
            encoding_guess_utf16(first) != ENCODING_UTF8);
}

int sample_bytes_read(struct qres_buffer *bytes, const char *path, bool unpacks,
                      struct fault *fault) {
    struct input in;
    int result = input_open(&in, path, fault);

    if (result == QRES_OK && unpacks) {
        result = input_unpack(&in, fault);
    }
    if (result == QRES_OK) {
        result = input_take_all(&in, &bytes->data, &bytes->size, fault);
        bytes->capacity = bytes->size;
    }
    input_close(&in);
    return result;
}

static int load_samples(struct sample_set *set, struct sample_choice choice,
                        struct qres_buffer *bytes, struct fault *fault) {
    struct u32_array fields = {0};
    struct number_table table;
    int result;

    if (choice.type != 0 || choice.view == VIEW_TEXT) {
        RETURN_IF_ERROR(
            sample_bytes_read(bytes, set->path, choice.type == 0, fault));
        set->is_text =
            choice.type == 0 && is_plain_text(bytes->data, bytes->size);
        choice.reading.bytes = bytes->data;
        choice.reading.size = bytes->size;
    }
    if (choice.type != 0 || set->is_text) {
        set->type =
            set->is_text ? QRES_TYPE_U8 : (enum qres_type)(choice.type - 1);
        set->series_count =
            set->is_text || choice.channels == 0 ? 1 : choice.channels;
        return take_samples(set, bytes->data, bytes->size, fault);
    }
    set->type = choice.view == VIEW_F64 ? QRES_TYPE_F64 : QRES_TYPE_F32;
    result = number_table_open(&table, set->path, &choice.reading, fault);
    if (result == QRES_OK) {
        result = take_table(set, &table, &fields, fault);
    }
    number_table_close(&table);
    ARRAY_FREE(&fields);
    return result;
}

int sample_set_load(struct sample_set *set, const char *path,
                    const struct sample_choice *choice, struct fault *fault) {
    struct qres_buffer bytes = {0};
    int result;

    *set = (struct sample_set){.path = path};
    result = load_samples(set, *choice, &bytes, fault);
    qres_buffer_free(&bytes);
    return fault_code(fault, result);
}

void sample_set_close(struct sample_set *set) {
    for (uint32_t i = 0; set->series != NULL && i < set->series_count; i++) {
        free(set->series[i].name);
    }
    free(set->series);
    free(set->samples);
    memset(set, 0, sizeof *set);
}

/* ---- other forms, to compare like with like ----------------------------- */

int sample_set_pick(struct sample_set *set, const char *column,
                    struct fault *fault) {
    size_t width = qres_type_width(set->type);
    uint32_t found = 0;

    while (found < set->series_count &&
           strcmp(set->series[found].name, column) != 0) {
        found++;
    }
    if (found == set->series_count) {
        return fault_set(fault, QRES_E_DATA, "no numeric column '%s'", column);
    }
    for (uint64_t row = 0; row < set->rows; row++) {
        memmove(set->samples + row * width,
                set->samples + (row * set->series_count + found) * width,
                width);
    }
    for (uint32_t i = 0; i < set->series_count; i++) {
        if (i != found) {
            free(set->series[i].name);
        }
    }
    set->series[0] = set->series[found];
    set->series_count = 1;
    return QRES_OK;
}

int sample_set_single(const struct sample_set *from, struct sample_set *to,
                      struct fault *fault) {
    size_t count = (size_t)from->rows * from->series_count;

    *to = *from;
    to->type = QRES_TYPE_F32;
    to->samples = malloc(4 * count + 1);
    if (to->samples == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    for (size_t i = 0; i < count; i++) {
        store_float(to->samples + 4 * i, sample_set_value(from, i), to->type);
    }
    return QRES_OK;
}

bool sample_set_integers(const double *values, double scale, uint32_t width,
                         struct sample_set *column) {
    if (scale == 0 || width > 4) {
        return false;
    }
    for (uint64_t row = 0; row < column->rows; row++) {
        uint64_t cell;

        if (isnan(values[row])) {
            return false;
        }
        cell = (uint64_t)(int64_t)nearbyint(values[row] * scale);
        for (uint32_t i = 0; i < width; i++) {
            column->samples[row * width + i] = (uint8_t)(cell >> 8 * i);
        }
    }
    column->type = width == 1   ? QRES_TYPE_I8
                   : width == 2 ? QRES_TYPE_I16
                                : QRES_TYPE_I32;
    return true;
}
