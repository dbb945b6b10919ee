/*
 * typed_details.c: what qres_file_details reports of a typed table.
 *
 * Module: file/library.
 */
#include "typed_details.h"

#include <stdio.h>

void typed_details_column(const struct typed_table *table, uint32_t column,
                          struct qres_stored_column *out,
                          char spelled[DESCRIBE_SIZE]) {
    const struct qres_field *field = &table->schema.fields[column];
    const struct qres_logical *logical = &table->schema.types[column];
    struct batch_type type = batch_type_of(field, logical);
    char name[BATCH_TYPE_NAME_SIZE];
    char categories[48] = "";

    if (logical->categories != NULL) {
        (void)snprintf(categories, sizeof categories, ", %llu %scategories",
                       (unsigned long long)logical->category_count,
                       logical->is_ordered != 0 ? "ordered " : "");
    }
    (void)snprintf(spelled, DESCRIBE_SIZE, "%s%s%.40s%s",
                   batch_type_name(&type, name), type.has_zone ? " " : "",
                   type.has_zone ? field->zone : "", categories);
    out->meaning = batch_is_time(type.kind)                      ? "time"
                   : type.kind == QRES_TEXT                      ? "text"
                   : batch_is_real(type.kind) || type.scale != 0 ? "real"
                                                                 : "integer";
    out->unit = field->unit != NULL ? field->unit : "";
    out->scale = type.scale;
    out->max_error = table->storage[column].bound;
}

int typed_details_times(const struct qres_file *file, struct input *in,
                        struct typed_table *table, struct time_columns *times,
                        struct time_span *span, struct fault *fault) {
    const struct print_job job = {.in = in,
                                  .time = file->time,
                                  .infer_times = typed_infer_times,
                                  .file = file,
                                  .wants_times = true,
                                  .prior = &file->prior.prior};
    struct qres_counts counts;
    struct printer printer;
    int result = printer_open(&printer, &job, &counts, fault);

    *times = printer.times;
    if (result == QRES_OK) {
        result = selection_time_span(&printer, span);
    }
    if (result == QRES_OK) {
        result = typed_table_finalize(table, in, &printer.index, fault);
    }
    printer_close(&printer);
    return result;
}
