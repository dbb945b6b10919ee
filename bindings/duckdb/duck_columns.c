/*
 * duck_columns.c: maps columns to SQL types and copies batches into vectors.
 *
 * Module: duckdb. The types are those that DuckDB gives to Parquet columns.
 */
#include <assert.h>
#include <string.h>

#include "duck_extension.h"
#include "text_encoding.h"

#define DECIMAL_DIGITS_MAX 38

/* ---- types --------------------------------------------------------------- */

static void map_decimal(struct duck_column *column,
                        const struct qres_logical *logical) {
    uint64_t digits =
        logical->precision != 0 ? logical->precision : DECIMAL_DIGITS_MAX;

    digits = digits > logical->scale ? digits : logical->scale;
    column->precision = (int32_t)digits;
    column->scale = (int32_t)logical->scale;
    for (int32_t i = 0; i < column->scale; i++) {
        column->factor *= 10;
    }
    if (digits > DECIMAL_DIGITS_MAX) {
        column->type = DUCK_TYPE_DOUBLE;
        column->conversion = CONVERT_DECIMAL_TO_DOUBLE;
        return;
    }
    column->type = DUCK_TYPE_DECIMAL;
    column->width = digits <= 4 ? 2 : digits <= 9 ? 4 : digits <= 18 ? 8 : 16;
    column->conversion = column->width == 8 ? CONVERT_COPY : CONVERT_DECIMAL;
}

static void map_clock(struct duck_column *column, uint64_t unit) {
    column->type =
        unit == QRES_TIME_UNIT_NS ? DUCK_TYPE_TIME_NS : DUCK_TYPE_TIME;
    if (unit == QRES_TIME_UNIT_S || unit == QRES_TIME_UNIT_MS) {
        column->conversion = CONVERT_CLOCK;
        column->factor = unit == QRES_TIME_UNIT_S ? 1000000 : 1000;
    }
}

static void map_timestamp(struct duck_column *column, bool has_zone,
                          bool is_ns) {
    if (column->kind == QRES_TIME && is_ns) {
        column->type =
            has_zone ? DUCK_TYPE_TIMESTAMP_TZ_NS : DUCK_TYPE_TIMESTAMP_NS;
        return;
    }
    column->type = has_zone ? DUCK_TYPE_TIMESTAMP_TZ : DUCK_TYPE_TIMESTAMP;
    column->conversion =
        column->kind == QRES_TIME ? CONVERT_NS_TO_US : CONVERT_COPY;
}

/* Older releases get microseconds, or on request a plainer type. */
static void replace_missing_type(const struct duck_table *table,
                                 struct duck_column *column) {
    bool is_ns = duck_table_has_flag(table, PARAMETER_NANOSECONDS);

    if (column->type == DUCK_TYPE_TIMESTAMP_TZ_NS && table->lacks_zoned_ns) {
        map_timestamp(column, !is_ns, is_ns);
    } else if (column->type == DUCK_TYPE_TIME_NS && table->lacks_clock_ns) {
        column->type = is_ns ? DUCK_TYPE_BIGINT : DUCK_TYPE_TIME;
        column->conversion = is_ns ? CONVERT_COPY : CONVERT_NS_TO_US;
    }
}

static const uint8_t plain_types[] = {
    [QRES_F64] = DUCK_TYPE_DOUBLE,       [QRES_F32] = DUCK_TYPE_FLOAT,
    [QRES_I8] = DUCK_TYPE_TINYINT,       [QRES_I16] = DUCK_TYPE_SMALLINT,
    [QRES_I32] = DUCK_TYPE_INTEGER,      [QRES_I64] = DUCK_TYPE_BIGINT,
    [QRES_U8] = DUCK_TYPE_UTINYINT,      [QRES_U16] = DUCK_TYPE_USMALLINT,
    [QRES_U32] = DUCK_TYPE_UINTEGER,     [QRES_U64] = DUCK_TYPE_UBIGINT,
    [QRES_TEXT] = DUCK_TYPE_VARCHAR,     [QRES_TIME] = DUCK_TYPE_TIMESTAMP,
    [QRES_TIME_US] = DUCK_TYPE_TIMESTAMP};

struct duck_column duck_column_of(const struct duck_table *table,
                                  const struct qres_field *field,
                                  const struct qres_logical *logical,
                                  bool keeps_ns) {
    struct duck_column column = {
        .kind = field->kind,
        .type = plain_types[field->kind],
        .conversion = field->kind == QRES_TEXT ? CONVERT_STRING : CONVERT_COPY,
        .width = batch_width(field->kind),
        .factor = 1};

    if (table->aggregate == DATASET_COUNT) {
        return (struct duck_column){.kind = QRES_I64,
                                    .type = DUCK_TYPE_BIGINT,
                                    .width = sizeof(int64_t),
                                    .factor = 1};
    }
    if (logical->type == QRES_LOGICAL_BOOLEAN) {
        column.type = DUCK_TYPE_BOOLEAN;
    } else if (logical->type == QRES_LOGICAL_BINARY) {
        column.type = DUCK_TYPE_BLOB;
    } else if (logical->type == QRES_LOGICAL_DECIMAL) {
        map_decimal(&column, logical);
    } else if (logical->type == QRES_LOGICAL_CLOCK) {
        map_clock(&column, logical->time_unit);
    } else if (logical->type == QRES_LOGICAL_DATE) {
        column.type = DUCK_TYPE_DATE;
        column.conversion = CONVERT_DATE;
        column.width = sizeof(int32_t);
        column.factor = DUCK_DAY_US * (field->kind == QRES_TIME ? 1000 : 1);
    } else if (column.type == DUCK_TYPE_TIMESTAMP) {
        map_timestamp(&column, field->zone != NULL,
                      logical->time_unit == QRES_TIME_UNIT_NONE
                          ? keeps_ns
                          : logical->time_unit == QRES_TIME_UNIT_NS);
    }
    replace_missing_type(table, &column);
    return column;
}

/* ---- values -------------------------------------------------------------- */

static bool check_utf8(const struct duck_column *column, struct duck_call call,
                       const struct duck_slice *slice) {
    const int64_t *offsets = slice->cells->offsets + slice->first;
    const char *bytes = slice->cells->values;
    const struct qres_cell all = {(const uint8_t *)bytes + offsets[0],
                                  (size_t)(offsets[slice->count] - offsets[0])};
    bool is_ascii = text_ascii_size(all) == all.size;

    for (size_t i = 0; !is_ascii && i < slice->count; i++) {
        struct duck_str text = {bytes + offsets[i],
                                (uint64_t)(offsets[i + 1] - offsets[i])};

        if (batch_is_present(slice->cells, slice->first + i) &&
            !duck_str_is_utf8(text)) {
            return duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                             "%s: column \"%s\" contains a string that is not "
                             "valid UTF-8; write it as a binary column",
                             slice->path, column->name);
        }
    }
    return true;
}

static bool fill_strings(struct duck_call call, const struct duck_slice *slice,
                         duck_vector vector, struct duck_bytes *out) {
    const int64_t *offsets = slice->cells->offsets + slice->first;
    const char *bytes = slice->cells->values;

    memset(out, 0, slice->count * sizeof *out);
    for (size_t i = 0; i < slice->count; i++) {
        size_t size = (size_t)(offsets[i + 1] - offsets[i]);
        struct duck_str text;

        if (size == 0 || !batch_is_present(slice->cells, slice->first + i)) {
            continue;
        }
        text = (struct duck_str){bytes + offsets[i], size};
        if (size <= sizeof out->head) {
            out[i].size = (uint32_t)size;
            memcpy(out[i].head, text.text, size);
        } else if (i != 0 && out[i - 1].size == size &&
                   memcmp(text.text - size, text.text, size) == 0) {
            out[i] = out[i - 1]; /* such as a file name: share one copy */
        } else if (!call.api->store_string(call, vector, out, i, text)) {
            return false;
        }
    }
    return true;
}

/*
 * The first rows of the vector, whose capacity is 2,048, convert the words, and
 * all rows share those copies.
 */
static bool fill_words(struct duck_call call, const struct duck_slice *slice,
                       duck_vector vector, struct duck_bytes *out) {
    const struct batch_column *words = slice->words;
    const struct qres_cells cells = {words->values.data, NULL,
                                     words->ends.items};
    const struct duck_slice all = {.cells = &cells,
                                   .count = batch_column_rows(words)};
    const uint32_t *codes =
        (const uint32_t *)slice->cells->values + slice->first;
    struct duck_bytes strings[BATCH_WORDS_MAX];
    size_t count = slice->count;

    if (!fill_strings(call, &all, vector, out)) {
        return false;
    }
    memcpy(strings, out, all.count * sizeof *out);
    for (size_t i = 0; i < count; i++) {
        out[i] = strings[codes[i]];
    }
    return true;
}

static bool fill_microseconds(const struct duck_column *column,
                              struct duck_call call,
                              const struct duck_slice *slice, int64_t *out) {
    const int64_t *values =
        (const int64_t *)slice->cells->values + slice->first;

    return kernel_divide_exactly(values, slice->count, 1000, out) ||
           duck_fail(call, DUCK_ERROR_INPUT_INVALID,
                     "%s: column \"%s\" has timestamps finer than a "
                     "microsecond; use read_qres(..., nanoseconds=true)",
                     slice->path, column->name);
}

static void fill_rescaled(struct duck_column column, const int64_t *values,
                          size_t count, void *out) {
    for (size_t i = 0; i < count; i++) {
        int64_t value = values[i];

        if (column.conversion == CONVERT_DATE) {
            ((int32_t *)out)[i] = (int32_t)(value / column.factor);
        } else if (column.conversion == CONVERT_CLOCK) {
            ((uint64_t *)out)[i] = (uint64_t)value * (uint64_t)column.factor;
        } else if (column.conversion == CONVERT_DECIMAL_TO_DOUBLE) {
            ((double *)out)[i] = (double)value / (double)column.factor;
        } else if (column.width == sizeof(int16_t)) {
            ((int16_t *)out)[i] = (int16_t)value;
        } else if (column.width == sizeof(int32_t)) {
            ((int32_t *)out)[i] = (int32_t)value;
        } else {
            ((struct duck_hugeint *)out)[i] =
                (struct duck_hugeint){(uint64_t)value, value < 0 ? -1 : 0};
        }
    }
}

bool duck_column_fill(const struct duck_column *column, struct duck_call call,
                      const struct duck_slice *slice, duck_vector vector) {
    const struct qres_cells *cells = slice->cells;
    void *out = call.api->vector_data(call, vector, slice->count);

    assert(slice->first % 8 == 0);
    if (out == NULL ||
        (slice->words != NULL && !fill_words(call, slice, vector, out))) {
        return false;
    }
    if (cells->present != NULL) {
        uint64_t *validity = call.api->vector_validity(call, vector);

        if (validity == NULL) {
            return false;
        }
        /* DuckDB's platforms are little-endian, so the bitmaps agree. */
        memcpy(validity, cells->present + slice->first / 8,
               (slice->count + 7) / 8);
    }
    if (column->conversion == CONVERT_STRING) {
        return slice->words != NULL || ((column->type == DUCK_TYPE_BLOB ||
                                         check_utf8(column, call, slice)) &&
                                        fill_strings(call, slice, vector, out));
    }
    if (column->conversion == CONVERT_NS_TO_US) {
        return fill_microseconds(column, call, slice, out);
    }
    if (column->conversion == CONVERT_COPY) {
        memcpy(out, (const char *)cells->values + slice->first * column->width,
               slice->count * column->width);
    } else {
        fill_rescaled(*column, (const int64_t *)cells->values + slice->first,
                      slice->count, out);
    }
    return true;
}
