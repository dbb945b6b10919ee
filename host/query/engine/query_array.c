/*
 * query_array.c: writes the rows of a query as a NumPy array.
 *
 * Module: query/engine.
 */
#include "query_engine_private.h"

#include <errno.h>
#include <stdlib.h>

#include "number_format.h"
#include "number_text.h"

#define BATCH_CELL_COUNT ((size_t)1 << 17)

/* In the temporary file: the bits of a value, then whether it is present. */
#define SAVED_CELL_SIZE (sizeof(int64_t) + 1)

struct query_array {
    const struct query_columns *columns;
    struct fault *fault;
    struct qres_field *fields;  /* [output_count] */
    struct qres_logical *types; /* [output_count] */
    struct output file;         /* all cells of all rows */
    struct qres_buffer cells;   /* of a row, or of a batch that is read back */
    uint64_t row_count;
    struct query_clock clock; /* for timestamps in other columns than 0 */
    struct batch_columns batch;
};

/* Strings are omitted, or become NaN where a column also has numbers. */
static void choose_type(unsigned types, struct qres_field *field,
                        struct qres_logical *logical) {
    const unsigned no_number = 1u << SERIES_NULL | 1u << SERIES_STRING;

    switch (types & ~no_number) {
    case 0:
        field->kind = (types & 1u << SERIES_STRING) != 0 ? QRES_TEXT : QRES_F64;
        break;
    case QUERY_TIME_TYPE:
        field->kind = QRES_TIME;
        break;
    case 1u << SERIES_BOOLEAN:
        field->kind = QRES_U8;
        logical->type = QRES_LOGICAL_BOOLEAN;
        break;
    case 1u << SERIES_INTEGER:
    case 1u << SERIES_INTEGER | 1u << SERIES_BOOLEAN:
        field->kind = QRES_I64;
        break;
    case 1u << SERIES_UNSIGNED:
        field->kind = QRES_U64;
        break;
    default:
        field->kind = QRES_F64;
        break;
    }
}

int query_array_open(struct query_array **array,
                     const struct query_columns *columns, struct fault *fault) {
    struct query_array *made = calloc(1, sizeof *made);
    uint32_t count = columns->output_count;

    *array = made;
    if (made == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    made->columns = columns;
    made->fault = fault;
    made->file.fd = -1;
    made->fields = calloc(count, sizeof *made->fields);
    made->types = calloc(count, sizeof *made->types);
    if (made->fields == NULL || made->types == NULL ||
        qres_buffer_put(&made->cells, NULL,
                        (BATCH_CELL_COUNT + count) * SAVED_CELL_SIZE) !=
            QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct query_column *column = &columns->of[columns->output[i]];

        made->fields[i].name = (const char *)column->title.data;
        choose_type(column->types, &made->fields[i], &made->types[i]);
    }
    return row_queue_scratch(&made->file, fault);
}

/* ---- collecting the values ---------------------------------------------- */

static int64_t bits_of(double real) {
    int64_t bits;

    memcpy(&bits, &real, sizeof bits);
    return bits;
}

/*
 * Most cells are plain decimals. With up to 15 digits, one division rounds as
 * strtod() does.
 */
static bool convert_decimal(struct qres_cell text, uint64_t kind,
                            int64_t *bits) {
    size_t first = text.size != 0 && text.text[0] == '-';
    size_t point = 0;
    int64_t digits = 0;
    double real;

    if (text.size == first || text.size > 15) {
        return false;
    }
    for (size_t at = first; at < text.size; at++) {
        if (text.text[at] == '.' && point == 0 && at != first) {
            point = at;
        } else if (text.text[at] >= '0' && text.text[at] <= '9') {
            digits = 10 * digits + (text.text[at] - '0');
        } else {
            return false;
        }
    }
    if (kind != QRES_F64) {
        *bits = first != 0 ? -digits : digits;
        return kind == QRES_I64 && point == 0;
    }
    real = (double)digits /
           (double)qres_number_power(
               point != 0 ? (unsigned)(text.size - point - 1) : 0);
    *bits = bits_of(first != 0 ? -real : real);
    return true;
}

static bool read_time_of_day(struct qres_cell text,
                             struct qres_moment *moment) {
    char format[1][QRES_MOMENT_FORMAT_SIZE];

    return qres_moment_read_whole("%H:%M:%S", text, moment) ||
           (qres_moment_guess(text, format, 1) == 1 &&
            qres_moment_parts(format[0]) == QRES_MOMENT_CLOCK &&
            qres_moment_read(format[0], text, moment));
}

/* Its first value decides whether a column has timestamps or times of day. */
static bool convert_time(struct query_array *array,
                         const struct query_cell *cell, int64_t *bits) {
    struct qres_logical *type =
        &array->types[array->columns->of[cell->column].position];
    bool is_first = type->time_unit == QRES_TIME_UNIT_NONE;
    struct qres_moment moment;

    if (is_first && read_time_of_day(cell->value.text, &moment)) {
        type->type = QRES_LOGICAL_CLOCK;
    } else if (type->type == QRES_LOGICAL_CLOCK
                   ? !read_time_of_day(cell->value.text, &moment)
                   : !query_clock_parse(&array->clock, cell->value.text,
                                        &moment)) {
        return false;
    }
    type->time_unit = QRES_TIME_UNIT_NS;
    *bits = type->type == QRES_LOGICAL_CLOCK ? moment.clock_ns
                                             : qres_moment_utc(&moment);
    return true;
}

static bool convert_stored(struct query_array *array,
                           const struct query_cell *cell, uint64_t kind,
                           int64_t *bits) {
    struct qres_number_text figure;
    char number[QRES_SHAPE_CELL_MAX];
    char *end;

    if (kind == QRES_TIME) {
        return convert_time(array, cell, bits);
    }
    if (!cell->format->meaning.comma &&
        convert_decimal(cell->value.text, kind, bits)) {
        return true;
    }
    if (!qres_number_text_read(&figure, cell->value.text,
                               cell->format->meaning.comma, number)) {
        return false;
    }
    if (kind == QRES_F64) {
        *bits = bits_of(strtod(number, NULL));
        return true;
    }
    errno = 0;
    *bits = strtoll(number, &end, 10);
    return errno == 0 && *end == '\0' &&
           (kind == QRES_I64 || (kind == QRES_U64 && *bits >= 0));
}

static bool convert_typed(const struct series_value *value, uint64_t kind,
                          int64_t *bits) {
    if (value->type == SERIES_STRING || kind == QRES_TIME) {
        return false;
    }
    if (kind != QRES_F64) {
        *bits = value->integer;
        return value->type != SERIES_FLOAT;
    }
    *bits = bits_of(value_to_real(value));
    return true;
}

int query_array_add(struct query_array *array, int64_t time_ns,
                    const struct query_cell *cells, size_t count) {
    size_t size = array->columns->output_count * SAVED_CELL_SIZE;

    memset(array->cells.data, 0, size);
    array->clock.day_s = series_seconds(time_ns);
    for (size_t i = 0; i < count; i++) {
        const struct query_cell *cell = &cells[i];
        uint32_t position = array->columns->of[cell->column].position;
        uint64_t kind = position == QUERY_NO_COLUMN
                            ? QRES_TEXT
                            : array->fields[position].kind;
        int64_t bits = time_ns;
        bool is_present =
            kind != QRES_TEXT &&
            (cell->column == 0 || cell->column == array->columns->time_alias ||
             (cell->format != NULL ? convert_stored(array, cell, kind, &bits)
                                   : convert_typed(&cell->value, kind, &bits)));

        /* Nanoseconds cannot represent the years before 1678 or after 2261. */
        if (is_present &&
            (kind != QRES_TIME || qres_abs64(bits) < INT64_MAX - 1)) {
            uint8_t *saved = array->cells.data + position * SAVED_CELL_SIZE;

            memcpy(saved, &bits, sizeof bits);
            saved[sizeof bits] = 1;
        }
    }
    array->row_count++;
    return output_write(&array->file, array->cells.data, size, array->fault);
}

/* ---- writing the array -------------------------------------------------- */

static int fill_batch(struct query_array *array, size_t row_count) {
    uint32_t count = array->columns->output_count;

    RETURN_IF_ERROR(batch_columns_reset(&array->batch, array->fields, count));
    for (size_t i = 0; i < row_count * count; i++) {
        const uint8_t *saved = array->cells.data + i * SAVED_CELL_SIZE;
        struct series_value value = {
            .type = saved[sizeof(int64_t)] != 0 ? SERIES_INTEGER : SERIES_NULL};

        /* The kind of the column decides whether the bits are a float. */
        memcpy(&value.integer, saved, sizeof value.integer);
        RETURN_IF_ERROR(batch_column_put(&array->batch.of[i % count], &value));
    }
    return batch_columns_lend(&array->batch, row_count);
}

static int pass_batches(void *context, struct format_writer *writer,
                        format_take *take) {
    struct query_array *array = context;
    size_t row_size = writer->count * SAVED_CELL_SIZE;
    struct qres_batch batch = {0};
    struct input file;

    QRES_ASSERT(row_size != 0);
    RETURN_IF_ERROR(output_reread(&array->file, &file, array->fault));
    for (uint64_t row = 0; row < array->row_count; row += batch.row_count) {
        size_t size = 0;

        RETURN_IF_ERROR(input_read_at(&file, row * row_size, array->cells.data,
                                      array->cells.size, &size, array->fault));
        RETURN_IF_ERROR(size < row_size ? QRES_E_IO
                                        : fill_batch(array, size / row_size));
        batch.row_count = size / row_size;
        batch.cells = array->batch.cells;
        RETURN_IF_ERROR(take(writer, &batch));
    }
    return QRES_OK;
}

int query_array_write(struct query_array *array, output_sink *write,
                      void *context) {
    struct qres_counts counts = {0};
    struct output out;
    struct format_writer writer = {.format = &npy_format,
                                   .fields = array->fields,
                                   .types = array->types,
                                   .count = array->columns->output_count,
                                   .out = &out,
                                   .counts = &counts,
                                   .fault = array->fault};
    int result = output_call(&out, write, context, array->fault);

    for (uint32_t i = 0; i < writer.count; i++) {
        if (array->types[i].type == QRES_LOGICAL_CLOCK) {
            array->fields[i].kind = QRES_I64;
        }
    }
    if (result == QRES_OK) {
        result = format_write_table(&writer, pass_batches, array);
    }
    format_close(&writer);
    return output_finish(&out, fault_code(array->fault, result), array->fault);
}

void query_array_close(struct query_array *array) {
    if (array == NULL) {
        return;
    }
    output_close(&array->file);
    batch_columns_free(&array->batch);
    qres_buffer_free(&array->cells);
    free(array->fields);
    free(array->types);
    free(array);
}
