/*
 * dataset_export.c: writes the rows of a dataset in a file format.
 *
 * Module: file/dataset.
 */
#include "file_dataset_private.h"

#include "column_list.h"
#include "format_table.h"
#include "thread_pool.h"

struct scan_export {
    struct u32_array chosen;
    ARRAY(const char *) names;
    struct batch_schema schema; /* borrows its strings from the dataset */
    struct qres_query query;
    struct qres_scan *scan;
    struct fault fault; /* not those of the scan, which reports its own */
};

static const char *name_dataset_field(const void *fields, uint32_t column) {
    return ((const struct qres_field *)fields)[column].name;
}

static int plan_scan_export(struct scan_export *export,
                            const struct qres_dataset_info *info,
                            const struct qres_selection *selection) {
    struct qres_query *query = &export->query;
    uint32_t count = (uint32_t)info->field_count;
    const struct column_list list = {selection->columns, count,
                                     name_dataset_field, info->fields};

    RETURN_IF_ERROR(ARRAY_PAD(&export->chosen, count + 1u));
    RETURN_IF_ERROR(ARRAY_PAD(&export->names, count + 1u));
    if (list.rest != NULL) {
        RETURN_IF_ERROR(column_list_parse(
            list, "--columns", export->chosen.items, &count, &export->fault));
    }
    RETURN_IF_ERROR(batch_schema_open(&export->schema, count));
    for (uint32_t i = 0; i < count; i++) {
        uint32_t field = list.rest != NULL ? export->chosen.items[i] : i;

        export->names.items[i] = info->fields[field].name;
        export->schema.fields[i] = info->fields[field];
        export->schema.fields[i].missing = NULL; /* it differs between files */
        export->schema.types[i] = info->types[field];
    }
    *query = (struct qres_query){.names = export->names.items,
                                 .start = selection->start,
                                 .stop = selection->stop,
                                 .end_row = UINT64_MAX};
    if (selection->rows != NULL) {
        RETURN_IF_ERROR(selection_parse_rows(selection->rows, &query->first_row,
                                             &query->end_row, &export->fault));
    }
    if (query->end_row ==
        0) { /* which a query takes for the end of the table */
        query->first_row = query->end_row = 1;
    }
    return QRES_OK;
}

static int pass_scan_batches(void *context, struct format_writer *writer,
                             format_take *take) {
    struct qres_scan *scan = context;
    const struct qres_batch *batch;

    qres_scan_seek(scan, 0, UINT64_MAX);
    RETURN_IF_ERROR(qres_scan_next(scan, &batch, NULL));
    while (batch->row_count != 0) {
        RETURN_IF_ERROR(take(writer, batch));
        RETURN_IF_ERROR(qres_scan_next(scan, &batch, NULL));
    }
    if (take == writer->format->survey) { /* the next pass counts them again */
        memset(&scan->counts, 0, sizeof scan->counts);
        unconverted_free(&scan->unconverted);
    }
    return QRES_OK;
}

static int write_scan(struct scan_export *export,
                      const struct format_entry *format, output_sink *write,
                      void *context) {
    struct qres_scan *scan = export->scan;
    struct qres_threads *threads = files_threads(&scan->dataset->reporter);
    struct output out;
    struct format_writer writer = {.format = format,
                                   .fields = export->schema.fields,
                                   .types = export->schema.types,
                                   .count = export->schema.count,
                                   .out = &out,
                                   .counts = &scan->counts,
                                   .fault = &export->fault,
                                   .crew = qres_threads_crew(threads)};
    int result = output_call(&out, write, context, &export->fault);

    scan->keeps_omissions = true;
    if (result == QRES_OK) {
        result = format_write_table(&writer, pass_scan_batches, scan);
    }
    format_close(&writer);
    qres_threads_close(threads);
    files_say_omitted(&scan->dataset->reporter, &scan->counts);
    files_say_cells(&scan->dataset->reporter, &scan->unconverted,
                    "written as null");
    /* The rows before a damaged row group are still written. */
    (void)output_finish(&out,
                        scan->fault.result != QRES_OK
                            ? QRES_OK
                            : fault_code(&export->fault, result),
                        &export->fault);
    return result;
}

int dataset_export(const struct qres_dataset *dataset,
                   const struct qres_selection *selection,
                   const struct format_entry *format, output_sink *write,
                   void *context) {
    struct scan_export export = {0};
    struct files_locale locale;
    int result = fault_code(
        &export.fault, plan_scan_export(&export, &dataset->info, selection));

    if (result == QRES_OK) {
        result = qres_scan_open(dataset, &export.query, &export.scan, NULL);
    }
    if (result == QRES_OK) {
        files_enter(&locale);
        result = write_scan(&export, format, write, context);
        files_leave(&locale);
        *selection->counts = export.scan->counts;
    }
    qres_scan_close(export.scan);
    batch_schema_free(&export.schema);
    ARRAY_FREE(&export.names);
    ARRAY_FREE(&export.chosen);
    return export.fault.result != QRES_OK
               ? dataset_fail(dataset, dataset->reporter.name, &export.fault,
                              NULL)
               : result;
}
