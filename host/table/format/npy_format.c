/*
 * npy_format.c: column batches as a NumPy array.
 *
 * Module: table/format. Columns of one type make a two-dimensional array,
 * others an array of records. Strings are left out.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "format_table.h"
#include "native_only.h"
#include "sample_array.h"
#include "table_batch.h"

#define NPY_PREFIX_SIZE 12    /* magic, version and length in version 3 */
#define NPY_HEADER_MAX  10000 /* bytes that np.load() accepts by default */
#define NPY_EXACT_MAX   (INT64_C(1) << 53) /* of integers in a float64 */

struct npy_column {
    struct batch_type type;
    uint64_t kind; /* in the array; QRES_TEXT: left out */
    bool has_nulls;
    bool is_wide; /* a float64 would change one of its integers */
};

struct npy_state {
    uint64_t row_count;
    struct batch_column reals;
    ARRAY(int64_t) cells; /* of a batch */
    struct npy_column columns[];
};

static bool npy_detect(const uint8_t *bytes, size_t size) {
    return size >= 6 && memcmp(bytes, "\x93NUMPY", 6) == 0;
}

/* ---- types -------------------------------------------------------------- */

static bool is_npy_time(const struct npy_column *column) {
    return batch_is_time(column->kind) ||
           column->type.logical == QRES_LOGICAL_DURATION ||
           column->type.logical == QRES_LOGICAL_CLOCK;
}

static bool is_npy_integer(const struct npy_column *column) {
    return batch_is_integer(column->kind) && !is_npy_time(column);
}

static struct npy_state *npy_state_of(struct format_writer *writer) {
    struct npy_state *state = writer->state;

    if (state != NULL) {
        return state;
    }
    state = calloc(1, sizeof *state + writer->count * sizeof *state->columns);
    for (uint32_t i = 0; state != NULL && i < writer->count; i++) {
        struct npy_column *column = &state->columns[i];

        column->type = batch_type_of(&writer->fields[i], &writer->types[i]);
        column->kind = column->type.logical == QRES_LOGICAL_DECIMAL
                           ? QRES_F64
                           : column->type.kind;
    }
    writer->state = state;
    return state;
}

/* For an array, `cells` may be NULL: only the number of rows is needed. */
static int npy_survey(struct format_writer *writer,
                      const struct qres_batch *batch) {
    struct npy_state *state = npy_state_of(writer);

    if (state == NULL) {
        return QRES_E_MEMORY;
    }
    state->row_count += batch->row_count;
    for (uint32_t i = 0; i < writer->count && !writer->is_array; i++) {
        struct npy_column *column = &state->columns[i];

        for (uint64_t row = 0; is_npy_integer(column) && row < batch->row_count;
             row++) {
            struct series_value value =
                batch_value_at(&column->type, &batch->cells[i], row);

            column->has_nulls |= value.type == SERIES_NULL;
            column->is_wide |= value.type == SERIES_UNSIGNED ||
                               qres_abs64(value.integer) > NPY_EXACT_MAX;
        }
    }
    return QRES_OK;
}

/*
 * Integers with nulls become float64. Numbers of different types become one
 * type, so that they form a plain array, unless that would change a value.
 */
static void choose_kinds(struct format_writer *writer) {
    struct npy_column *columns = ((struct npy_state *)writer->state)->columns;
    unsigned kinds = 0;
    bool can_merge = true;
    bool has_reals;

    for (uint32_t i = 0; i < writer->count; i++) {
        struct npy_column *column = &columns[i];

        if (column->has_nulls && !column->is_wide) {
            column->kind = QRES_F64;
        }
        writer->counts->gap_columns += column->has_nulls && column->is_wide;
        can_merge = can_merge && !is_npy_time(column) && !column->is_wide;
        kinds |= column->kind != QRES_TEXT ? 1u << column->kind : 0;
    }
    has_reals = (kinds & (1u << QRES_F64 | 1u << QRES_F32)) != 0;
    for (uint32_t i = 0;
         can_merge && (kinds & (kinds - 1)) != 0 && i < writer->count; i++) {
        if (columns[i].kind != QRES_TEXT) {
            columns[i].kind = has_reals ? QRES_F64 : QRES_I64;
        }
    }
}

static const char *npy_descr(const struct npy_column *column) {
    static const char *const kinds[] = {
        "<f8", "<f4", "|i1", "<i2", "<i4",     "<i8",    "|u1",
        "<u2", "<u4", "<u8", "",    "<M8[ns]", "<M8[us]"};
    static const char *const durations[] = {"", "<m8[s]", "<m8[ms]", "<m8[us]",
                                            "<m8[ns]"};

    if (column->kind == QRES_U8 &&
        column->type.logical == QRES_LOGICAL_BOOLEAN) {
        return "|b1";
    }
    return is_npy_time(column) && column->kind == QRES_I64
               ? durations[column->type.time_unit]
               : kinds[column->kind];
}

/* ---- header ------------------------------------------------------------- */

/* A Python string literal. */
static int put_npy_name(struct format_writer *writer, const char *name) {
    int result = format_put(writer, "('");

    for (; *name != '\0' && result == QRES_OK; name++) {
        char escaped[8] = {*name};

        if ((uint8_t)*name < ' ' || *name == '\'' || *name == '\\') {
            (void)snprintf(escaped, sizeof escaped,
                           (uint8_t)*name < ' ' ? "\\x%02x" : "\\%c", *name);
        }
        result = format_put(writer, escaped);
    }
    return result;
}

/* ('name', '<f8'), or ('3:7', '<f8', (4,)) for adjacent columns of one type. */
static int put_npy_fields(struct format_writer *writer, bool merges) {
    const struct npy_column *columns =
        ((struct npy_state *)writer->state)->columns;
    int result = QRES_OK;
    uint32_t end;

    for (uint32_t i = 0; result == QRES_OK && i < writer->count; i = end) {
        const char *descr = npy_descr(&columns[i]);
        char tail[64];

        end = i + 1;
        while (merges && end < writer->count &&
               strcmp(npy_descr(&columns[end]), descr) == 0) {
            end++;
        }
        if (columns[i].kind == QRES_TEXT) {
            continue;
        }
        if (end == i + 1) {
            result = put_npy_name(writer, writer->fields[i].name);
            (void)snprintf(tail, sizeof tail, "', '%s'), ", descr);
        } else {
            (void)snprintf(tail, sizeof tail, "('%u:%u', '%s', (%u,)), ",
                           (unsigned)i, (unsigned)end, descr,
                           (unsigned)(end - i));
        }
        result = result == QRES_OK ? format_put(writer, tail) : result;
    }
    return result;
}

static int put_records(struct format_writer *writer, bool merges) {
    const struct npy_state *state = writer->state;
    struct qres_buffer *out = &writer->text;
    char tail[96];
    int result;

    out->size = 0;
    result = qres_buffer_put(
        out, "\x93NUMPY\x03\x00\x00\x00\x00\x00{'descr': [", 23);
    if (result == QRES_OK) {
        result = put_npy_fields(writer, merges);
    }
    (void)snprintf(tail, sizeof tail,
                   "], 'fortran_order': False, 'shape': (%llu,), }",
                   (unsigned long long)state->row_count);
    if (result == QRES_OK) {
        result = format_put(writer, tail);
    }
    while (result == QRES_OK && out->size % 64 != 63) {
        result = format_put(writer, " ");
    }
    if (result == QRES_OK) {
        result = format_put(writer, "\n");
    }
    if (result == QRES_OK) {
        qres_store32(out->data + 8, (uint32_t)(out->size - NPY_PREFIX_SIZE));
    }
    return result;
}

/*
 * If the names make the header too long for NumPy, adjacent columns of one type
 * become one field, and then integers become float64 to make more of them.
 */
static int put_records_header(struct format_writer *writer) {
    struct npy_column *columns = ((struct npy_state *)writer->state)->columns;
    int result = put_records(writer, false);

    if (result != QRES_OK || writer->text.size <= NPY_HEADER_MAX) {
        return result;
    }
    writer->counts->has_merged = true;
    result = put_records(writer, true);
    if (result == QRES_OK && writer->text.size > NPY_HEADER_MAX) {
        for (uint32_t i = 0; i < writer->count && !writer->is_array; i++) {
            if (is_npy_integer(&columns[i]) && !columns[i].is_wide) {
                columns[i].kind = QRES_F64;
            }
        }
        result = put_records(writer, true);
    }
    return result != QRES_OK || writer->text.size <= NPY_HEADER_MAX
               ? result
               : fault_set(writer->fault, QRES_E_ARG,
                           "too many columns of different types for a NumPy "
                           "array; select fewer with --columns");
}

static int npy_begin(struct format_writer *writer) {
    const struct npy_state *state = npy_state_of(writer);
    struct qres_array array = {0};
    bool is_plain = true;
    int result;

    if (state == NULL) {
        return QRES_E_MEMORY;
    }
    if (!writer->is_array) {
        choose_kinds(writer);
    }
    for (uint32_t i = 0; i < writer->count; i++) {
        const struct npy_column *column = &state->columns[i];

        if (column->kind != QRES_TEXT) {
            is_plain = is_plain && !is_npy_time(column) &&
                       (array.channels == 0 ||
                        array.type == batch_page_type(column->kind));
            array.type = batch_page_type(column->kind);
            array.channels++;
        }
    }
    writer->counts->text_columns = writer->count - array.channels;
    if (array.channels == 0) {
        return fault_set(writer->fault, QRES_E_ARG,
                         "cannot create a NumPy array: no numeric columns; "
                         "select a numeric column, or export CSV");
    }
    array.rows = state->row_count;
    array.flat = array.channels == 1;
    result = is_plain ? qres_array_write_npy(&array, &writer->text)
                      : put_records_header(writer);
    return result == QRES_OK ? format_flush(writer, 0) : result;
}

/* ---- rows --------------------------------------------------------------- */

/* The values of a column as cells of its kind in the array. */
static int load_npy_cells(struct npy_state *state,
                          const struct npy_column *column,
                          const struct qres_cells *cells, size_t count) {
    const struct batch_view view = {column->type, cells, count};
    int64_t *out = state->cells.items;

    if (column->kind == QRES_F64 && column->type.kind != QRES_F64) {
        int result = batch_column_reset(&state->reals, QRES_F64);

        if (result == QRES_OK) {
            result = batch_cast_real(&view, &state->reals);
        }
        if (result == QRES_OK) {
            batch_load(QRES_F64, state->reals.values.data, count, out);
        }
        return result;
    }
    batch_load(column->type.kind, cells->values, count, out);
    for (size_t row = 0; cells->present != NULL &&
                         batch_is_integer(column->kind) && row < count;
         row++) {
        out[row] = batch_is_present(cells, row) ? out[row] : INT64_MIN;
    }
    return QRES_OK;
}

static int npy_write(struct format_writer *writer,
                     const struct qres_batch *batch) {
    struct npy_state *state = writer->state;
    size_t count = (size_t)batch->row_count;
    size_t row_size = 0;
    size_t offset = 0;
    int result;

    for (uint32_t i = 0; i < writer->count; i++) {
        row_size += batch_width(state->columns[i].kind);
    }
    result = ARRAY_RESIZE(&state->cells, count);
    if (result == QRES_OK) {
        result = qres_buffer_put(&writer->text, NULL, count * row_size);
    }
    for (uint32_t i = 0; i < writer->count && result == QRES_OK; i++) {
        const struct npy_column *column = &state->columns[i];

        if (column->kind == QRES_TEXT) {
            continue;
        }
        result = load_npy_cells(state, column, &batch->cells[i], count);
        if (result == QRES_OK) {
            qres_type_store(batch_page_type(column->kind), state->cells.items,
                            count, writer->text.data + offset, row_size);
        }
        offset += batch_width(column->kind);
    }
    return result == QRES_OK ? format_flush(writer, 0) : result;
}

static void npy_close(struct format_writer *writer) {
    struct npy_state *state = writer->state;

    batch_column_free(&state->reals);
    ARRAY_FREE(&state->cells);
}

const struct format_entry npy_format = {.name = "npy",
                                        .extensions = {".npy"},
                                        .detect = npy_detect,
                                        .survey = NATIVE_FUNCTION(npy_survey),
                                        .begin = NATIVE_FUNCTION(npy_begin),
                                        .write = NATIVE_FUNCTION(npy_write),
                                        .close = NATIVE_FUNCTION(npy_close)};
