/*
 * decoder_typed.c: the columns of a typed table as numbers, strings or CSV.
 *
 * Bindings: wasm, decoder. Spec: spec/table.md 10.
 *
 * Each row group is decoded in the type that it was stored in. Only single
 * values are widened, which takes far less code than batch_cast.c.
 */
#include "decoder_typed.h"

#include <stdlib.h>

#include "number_format.h"
#include "table_batch.h"

#define NS_PER_US 1000

/* typed_table.c casts only after typed_table_finalize, which is not used. */
int batch_cast(const struct batch_view *from, const struct batch_type *to,
               struct batch_column *out, size_t *row) {
    (void)from;
    (void)to;
    (void)out;
    (void)row;
    __builtin_trap();
}

int decoder_typed_schema(struct decoder_typed *typed,
                         const struct file_reader *reader,
                         struct fault *fault) {
    int result = typed_table_schema(&typed->table, reader, fault);

    if (result != QRES_OK || typed->kinds != NULL) {
        return result;
    }
    /* One allocation for both arrays. */
    typed->printed =
        calloc(typed->table.schema.count, sizeof *typed->printed + 1);
    if (typed->printed == NULL) {
        return QRES_E_MEMORY;
    }
    typed->kinds = (uint8_t *)(typed->printed + typed->table.schema.count);
    decoder_typed_note_kinds(typed);
    return QRES_OK;
}

void decoder_typed_note_kinds(struct decoder_typed *typed) {
    for (uint32_t i = 0; i < typed->table.schema.count; i++) {
        typed->kinds[i] = typed->table.storage[i].type.kind;
    }
}

static struct format_writer writer_of(const struct decoder_typed *typed) {
    return (struct format_writer){.fields = typed->table.schema.fields,
                                  .types = typed->table.schema.types,
                                  .count = typed->table.schema.count,
                                  .has_units = true};
}

int decoder_typed_group(struct decoder_typed *typed, struct file_reader *reader,
                        const struct file_chunk *chunk, const bool *wanted,
                        struct fault *fault) {
    struct typed_table *table = &typed->table;
    struct batch_columns *columns = &typed->columns;
    int result = typed_table_group(table, reader, chunk, fault);

    if (result == QRES_OK) {
        result = batch_columns_reset(columns, table->schema.fields,
                                     table->schema.count);
    }
    for (uint32_t i = 0; i < table->schema.count && result == QRES_OK; i++) {
        struct printed_column *printed = &typed->printed[i];
        unsigned decimals;

        if (wanted != NULL && !wanted[i]) {
            continue;
        }
        result =
            typed_table_read(table, reader, i, NULL, &columns->of[i], fault);
        if (result == QRES_OK) {
            result = batch_column_lend(&columns->of[i], table->rows,
                                       &columns->cells[i]);
        }
        if (result != QRES_OK) {
            return result;
        }
        printed->type = batch_schema_type(&table->schema, i);
        decimals = batch_text_decimals(&printed->type, &columns->cells[i],
                                       table->rows);
        /* In CSV the digits of the second only grow, as in value_printer.c. */
        if (wanted != NULL || decimals > printed->decimals) {
            printed->decimals = (uint8_t)decimals;
        }
    }
    return result;
}

/* ---- values ------------------------------------------------------------- */

static struct series_value stored_value(const struct decoder_typed *typed,
                                        uint32_t column, uint32_t row) {
    return batch_value_at(&typed->printed[column].type,
                          &typed->columns.cells[column], row);
}

static double number_of(const struct series_value *value, unsigned scale) {
    return value->type == SERIES_NULL    ? __builtin_nan("")
           : value->type == SERIES_FLOAT ? value->real
           : value->type == SERIES_UNSIGNED
               ? (double)(uint64_t)value->integer
               : (double)value->integer / (double)qres_number_power(scale);
}

double decoder_typed_number(const struct decoder_typed *typed, uint32_t column,
                            uint32_t row) {
    const struct batch_type *type = &typed->printed[column].type;
    struct series_value value = stored_value(typed, column, row);
    uint8_t kind = typed->kinds[column];

    if (!batch_is_time(kind)) {
        return number_of(&value, type->scale);
    }
    if (kind != type->kind) {
        value.integer = kind == QRES_TIME
                            ? qres_int64((uint64_t)value.integer * NS_PER_US)
                            : value.integer / NS_PER_US;
    }
    return number_of(&value, kind == QRES_TIME ? 6 : 3);
}

struct qres_cell decoder_typed_text(const struct decoder_typed *typed,
                                    uint32_t column, uint32_t row,
                                    char room[BATCH_TEXT_SIZE]) {
    struct batch_type type = typed->printed[column].type;
    struct series_value value = stored_value(typed, column, row);

    if (value.type == SERIES_NULL || value.type == SERIES_STRING) {
        return value.text;
    }
    if (batch_is_real(typed->kinds[column])) {
        value.real = number_of(&value, 0);
        value.type = SERIES_FLOAT;
        type.kind = typed->kinds[column];
    }
    return (struct qres_cell){
        (const uint8_t *)room,
        batch_text_write(&type, &value, typed->printed[column].decimals, room)};
}

/* ---- CSV ---------------------------------------------------------------- */

int decoder_typed_header(const struct decoder_typed *typed,
                         struct qres_buffer *out) {
    const struct format_writer writer = writer_of(typed);
    uint32_t lines;

    for (uint32_t i = 0; i < writer.count; i++) {
        typed->printed[i].decimals = 0;
    }
    return csv_put_header(&writer, out, &lines);
}

int decoder_typed_rows(const struct decoder_typed *typed,
                       struct qres_buffer *out) {
    const struct format_writer writer = writer_of(typed);
    int result = QRES_OK;

    for (uint32_t row = 0; row < typed->table.rows; row++) {
        for (uint32_t i = 0; i < writer.count && result == QRES_OK; i++) {
            struct series_value value = stored_value(typed, i, row);

            result = csv_put_cell(&writer, i, &typed->printed[i], &value,
                                  writer.count == 1, out);
            if (result == QRES_OK) {
                result =
                    qres_buffer_put(out, i + 1 < writer.count ? "," : "\n", 1);
            }
        }
    }
    return result;
}

void decoder_typed_close(struct decoder_typed *typed) {
    typed_table_close(&typed->table);
    batch_columns_free(&typed->columns);
    free(typed->printed);
}
