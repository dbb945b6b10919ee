/*
 * sample_table.c: the numeric columns of any readable file as a sample set.
 *
 * Module: analysis/samples. Input arrives as column batches of qres-files.h, so
 * it is interpreted as by every other reader. An array keeps its type; the
 * numbers of a table become float32 or float64.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "buffer.h"
#include "files_types.h"
#include "qres-files.h"
#include "sample_set.h"

#define TIME_TEXT_SIZE 48

struct sample_reader {
    struct input *in;
    struct fault *fault;
    struct qres_file *file;
    const struct qres_info *info;
    /* [info->field_count] values; empty for a column that is not numeric. */
    struct qres_buffer *columns;
    size_t width; /* of a value in `columns` */
    uint64_t malformed_rows;
};

static void on_sample_failure(void *context, const struct qres_failure *what) {
    struct sample_reader *reader = context;

    if (what->offset != UINT64_MAX) {
        (void)fault_at(reader->fault, what->code, what->offset, "%s",
                       what->reason);
    } else {
        (void)fault_set(reader->fault, what->code, "%s", what->reason);
    }
}

static int64_t on_sample_read(void *context, uint64_t offset, void *out,
                              size_t size) {
    struct sample_reader *reader = context;
    size_t got;

    return input_read_at(reader->in, offset, out, size, &got, reader->fault) ==
                   QRES_OK
               ? (int64_t)got
               : -1;
}

/* ---- columns ------------------------------------------------------------ */

static bool is_cell_present(const struct qres_cells *cells, uint64_t row) {
    return cells->present == NULL ||
           (cells->present[row / 8] >> row % 8 & 1) != 0;
}

static bool has_any_number(const struct qres_buffer *column) {
    const double *values = (const void *)column->data;

    for (size_t i = 0; i < column->size / sizeof *values; i++) {
        if (!isnan(values[i])) {
            return true;
        }
    }
    return false;
}

/* NaN unless the cell is a plain number, with either decimal mark. */
static double parse_numeric_time(const struct qres_cells *cells, uint64_t row) {
    size_t size = (size_t)(cells->offsets[row + 1] - cells->offsets[row]);
    char text[TIME_TEXT_SIZE] = "";
    double value;
    char *end;

    if (size >= sizeof text) {
        return (double)NAN;
    }
    memcpy(text, (const char *)cells->values + cells->offsets[row], size);
    end = strchr(text, ',');
    if (end != NULL) {
        *end = '.';
    }
    value = strtod(text, &end);
    return end != text && end[strspn(end, " ")] == '\0' ? value : (double)NAN;
}

/* QRES_E_RANGE if the first timestamp is not written as a number. */
static int put_numeric_times(struct qres_buffer *column,
                             const struct qres_cells *cells, uint64_t count) {
    int result = QRES_OK;

    for (uint64_t row = 0; row < count && result == QRES_OK; row++) {
        double value = parse_numeric_time(cells, row);

        if (isnan(value) && is_cell_present(cells, row) &&
            !has_any_number(column)) {
            return QRES_E_RANGE;
        }
        result = qres_buffer_put(column, &value, sizeof value);
    }
    return result;
}

/* Reads the fields that `names` lists; `indexes` has their positions. */
static int read_fields(struct sample_reader *reader, const char *const *names,
                       const uint32_t *indexes, enum qres_as as) {
    const struct qres_selection selection = {.names = names, .as = as};
    const struct qres_batch *batch;
    struct qres_rows *rows = NULL;
    int result = qres_file_read(reader->file, &selection, &rows, NULL);

    while (result == QRES_OK) {
        result = qres_rows_next(rows, &batch, NULL);
        if (result != QRES_OK) {
            break;
        }
        reader->malformed_rows = batch->left_out;
        if (batch->row_count == 0) {
            break;
        }
        for (size_t i = 0; names[i] != NULL && result == QRES_OK; i++) {
            struct qres_buffer *column = &reader->columns[indexes[i]];

            result =
                as == QRES_AS_TEXT
                    ? put_numeric_times(column, &batch->cells[i],
                                        batch->row_count)
                    : qres_buffer_put(column, batch->cells[i].values,
                                      (size_t)batch->row_count * reader->width);
        }
    }
    qres_rows_close(rows);
    return result;
}

static int read_numeric_fields(struct sample_reader *reader, enum qres_as as) {
    size_t field_count = (size_t)reader->info->field_count;
    const char **names = calloc(field_count + 1, sizeof *names);
    uint32_t *indexes = calloc(field_count + 1, sizeof *indexes);
    size_t count = 0;
    int result = names != NULL && indexes != NULL ? QRES_OK : QRES_E_MEMORY;

    for (uint32_t i = 0; i < field_count && result == QRES_OK; i++) {
        if (reader->info->fields[i].kind < QRES_TEXT) {
            names[count] = reader->info->fields[i].name;
            indexes[count++] = i;
        }
    }
    if (count != 0) {
        result = read_fields(reader, names, indexes, as);
    }
    free((void *)names);
    free(indexes);
    return result;
}

/* Unix times, and counters in their range, are series like any other. */
static int read_numeric_times(struct sample_reader *reader) {
    int result = QRES_OK;

    for (uint32_t i = 0; i < reader->info->field_count && result == QRES_OK;
         i++) {
        const struct qres_field *field = &reader->info->fields[i];
        const char *const names[] = {field->name, NULL};

        if (field->kind == QRES_TIME || field->kind == QRES_TIME_US) {
            result = read_fields(reader, names, &i, QRES_AS_TEXT);
        }
        if (result == QRES_E_RANGE && reader->fault->result == QRES_OK) {
            qres_buffer_free(&reader->columns[i]);
            result = QRES_OK;
        }
    }
    return result;
}

/* ---- the set ------------------------------------------------------------ */

static void store_float(uint8_t *at, double value, enum qres_type type) {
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

static int fill_from_table(struct sample_set *set,
                           struct sample_reader *reader) {
    size_t width = qres_type_width(set->type);
    struct series *series = set->series;
    uint8_t *first = set->samples;

    for (uint32_t i = 0; i < reader->info->field_count; i++) {
        const double *values = (const void *)reader->columns[i].data;
        double scale;

        if (reader->columns[i].size == 0) {
            continue;
        }
        if (reader->columns[i].size != set->rows * sizeof *values) {
            return fault_set(reader->fault, QRES_E_DATA,
                             "file changed while it was being read; retry when "
                             "it is no longer being written");
        }
        for (size_t row = 0; row < set->rows; row++) {
            store_float(first + row * set->series_count * width, values[row],
                        set->type);
        }
        series->own_width =
            own_width(values, (size_t)set->rows, (uint32_t)width, &scale);
        series->name = strdup(reader->info->fields[i].name);
        if (series->name == NULL) {
            return QRES_E_MEMORY;
        }
        qres_buffer_free(&reader->columns[i]);
        series++;
        first += width;
    }
    return QRES_OK;
}

static int load_table(struct sample_set *set, struct sample_reader *reader,
                      uint32_t view) {
    int result;

    set->type = view == VIEW_F64 ? QRES_TYPE_F64 : QRES_TYPE_F32;
    reader->width = sizeof(double);
    result = read_numeric_times(reader);
    if (result == QRES_OK) {
        result = read_numeric_fields(reader, QRES_AS_F64);
    }
    if (result != QRES_OK) {
        return result;
    }
    for (uint32_t i = 0; i < reader->info->field_count; i++) {
        if (has_any_number(&reader->columns[i])) {
            set->rows = reader->columns[i].size / sizeof(double);
            set->series_count++;
        } else {
            qres_buffer_free(&reader->columns[i]);
            set->left_out++;
        }
    }
    if (set->series_count == 0) {
        return fault_set(reader->fault, QRES_E_DATA,
                         "no numeric columns found; check the header row and "
                         "the number format");
    }
    set->malformed_rows = reader->malformed_rows;
    set->series = calloc(set->series_count, sizeof *set->series);
    set->samples = malloc(
        (size_t)set->rows * set->series_count * qres_type_width(set->type) + 1);
    return set->series != NULL && set->samples != NULL
               ? fill_from_table(set, reader)
               : QRES_E_MEMORY;
}

static int load_array(struct sample_set *set, struct sample_reader *reader) {
    static const uint8_t types[QRES_TEXT] = {
        [QRES_F64] = QRES_TYPE_F64, [QRES_F32] = QRES_TYPE_F32,
        [QRES_I8] = QRES_TYPE_I8,   [QRES_I16] = QRES_TYPE_I16,
        [QRES_I32] = QRES_TYPE_I32, [QRES_I64] = QRES_TYPE_I64,
        [QRES_U8] = QRES_TYPE_U8,   [QRES_U16] = QRES_TYPE_U16,
        [QRES_U32] = QRES_TYPE_U32, [QRES_U64] = QRES_TYPE_U64};
    size_t width;
    int result;

    set->type = (enum qres_type)types[reader->info->fields[0].kind];
    set->series_count = (uint32_t)reader->info->field_count;
    width = reader->width = qres_type_width(set->type);
    result = read_numeric_fields(reader, QRES_AS_IS);
    if (result != QRES_OK) {
        return result;
    }
    set->rows = reader->columns[0].size / width;
    set->samples = malloc(reader->columns[0].size * set->series_count + 1);
    if (set->samples == NULL) {
        return QRES_E_MEMORY;
    }
    for (uint32_t i = 0; i < set->series_count; i++) {
        for (size_t row = 0; row < set->rows; row++) {
            memcpy(set->samples + (row * set->series_count + i) * width,
                   reader->columns[i].data + row * width, width);
        }
        qres_buffer_free(&reader->columns[i]);
    }
    return sample_set_number_series(set, reader->fault);
}

/* ---- the file ----------------------------------------------------------- */

/* Whether the file was made from samples of one type. */
static int detect_array(const struct sample_reader *reader, bool *is_array) {
    const struct qres_info *info = reader->info;
    const struct qres_details *details;
    int result;

    *is_array = false;
    for (uint64_t i = 0; i < info->field_count; i++) {
        if (info->fields[i].kind >= QRES_TEXT ||
            info->fields[i].kind != info->fields[0].kind) {
            return QRES_OK;
        }
    }
    /* A file without fields may be unreadable, which this reports. */
    result = qres_file_details(reader->file, &details, NULL);
    *is_array = result == QRES_OK && info->field_count != 0 &&
                (strcmp(details->origin, "npy") == 0 ||
                 strcmp(details->origin, "raw") == 0);
    return result;
}

static int load_file(struct sample_set *set, struct sample_reader *reader,
                     uint32_t view) {
    bool is_array;
    int result;

    reader->info = qres_file_info(reader->file);
    reader->columns =
        calloc((size_t)reader->info->field_count + 1, sizeof *reader->columns);
    if (reader->columns == NULL) {
        return QRES_E_MEMORY;
    }
    result = detect_array(reader, &is_array);
    if (result == QRES_OK) {
        result =
            is_array ? load_array(set, reader) : load_table(set, reader, view);
    }
    for (uint64_t i = 0; i < reader->info->field_count; i++) {
        qres_buffer_free(&reader->columns[i]);
    }
    free(reader->columns);
    return result;
}

int sample_set_read(struct sample_set *set, const char *path, struct input *in,
                    const struct sample_choice *choice, struct fault *fault) {
    struct sample_reader reader = {.in = in, .fault = fault};
    struct qres_options options = {.time = choice->reading.time,
                                   .time_format = choice->reading.time_format,
                                   .hints = choice->reading.hints,
                                   .failure = on_sample_failure,
                                   .context = &reader};
    int result;

    if (in != NULL) {
        options.read = on_sample_read;
        options.in_order = !in->can_seek;
    }
    result = qres_open(&reader.file, path, &options, NULL);
    if (result == QRES_OK) {
        files_types_keep_timestamps(reader.file);
        result = load_file(set, &reader, choice->view);
    }
    qres_file_close(reader.file);
    return result == QRES_OK
               ? result
               : fault_set(fault, result, "cannot read the table: %s",
                           qres_result_text(result));
}
