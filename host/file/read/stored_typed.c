/*
 * stored_typed.c: the operations on typed tables, which are restored as CSV.
 *
 * Module: file/read. Spec: spec/table.md 10.
 */
#include "file_read_private.h"

#include "fault.h"
#include "native_only.h"
#include "stored_kind.h"
#include "unpacker.h"

static int read_typed_bound(const struct qres_column *column, double *bound) {
    struct typed_storage storage = {0};

    RETURN_IF_ERROR(typed_field_unpack(column, &storage, NULL, 0));
    *bound = storage.bound;
    return QRES_OK;
}

int stored_typed_adopt(const struct stored_walk *walk, struct fault *fault) {
    return typed_table_schema(walk->typed, walk->reader, fault);
}

int stored_typed_load(const struct stored_walk *walk, const bool *wanted,
                      uint32_t *row_count, struct fault *fault) {
    (void)wanted; /* typed_table_read decodes a column when it is needed */
    RETURN_IF_ERROR(
        typed_table_group(walk->typed, walk->reader, walk->chunk, fault));
    *row_count = walk->typed->rows;
    return QRES_OK;
}

/* Nulls and dictionaries must agree with the pages. */
static int verify_typed_group(const struct stored_walk *walk,
                              struct fault *fault) {
    struct typed_table *table = walk->typed;
    struct batch_column values = {0};
    int result = QRES_OK;

    for (uint32_t i = 0; i < table->schema.count && result == QRES_OK; i++) {
        if (table->parts[i].presence.size == 0 &&
            table->schema.fields[i].kind != QRES_TEXT) {
            continue;
        }
        result = batch_column_reset(&values, table->schema.fields[i].kind);
        if (result == QRES_OK) {
            result =
                typed_table_read(table, walk->reader, i, NULL, &values, fault);
        }
    }
    batch_column_free(&values);
    return fault_code(fault, result);
}

/* ---- restoring ---------------------------------------------------------- */

static int open_typed(struct restorer *restorer, struct fault *fault) {
    struct format_writer *writer = &restorer->export.writer;

    writer->format = &csv_format;
    writer->out = restorer->job->out;
    writer->fault = fault;
    RETURN_IF_ERROR(typed_export_open(&restorer->export, &restorer->typed, NULL,
                                      restorer->typed.schema.count));
    return fault_code(fault, csv_format.begin(writer));
}

static int restore_typed(struct restorer *restorer, struct fault *fault) {
    RETURN_IF_ERROR(typed_table_group(&restorer->typed, &restorer->reader,
                                      &restorer->chunk, fault));
    RETURN_IF_ERROR(typed_export_group(&restorer->export, &restorer->typed,
                                       &restorer->reader, NULL));
    restorer->counts->rows += restorer->typed.rows;
    return QRES_OK;
}

const struct stored_kind stored_typed = {
    .origin = "typed",
    .words = "typed table",
    .is_table = true,
    .read_bound = read_typed_bound,
    .adopt_schema = stored_typed_adopt,
    .load_group = stored_typed_load,
    .verify_group = NATIVE_FUNCTION(verify_typed_group),
    .restore_begin = open_typed,
    .restore_group = restore_typed,
};
