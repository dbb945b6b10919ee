/*
 * typed_inference.c: finds the time of rows in a typed table without
 * timestamps.
 *
 * Module: file/library. Spec: spec/table.md 10.5. Strings and numbers say a
 * time as text does, so a sample of the rows is printed and given to the
 * detector of text tables.
 */
#include <stdio.h>
#include <string.h>

#include "open_file.h"
#include "row_time_choice.h"
#include "table_export.h"

/* The first rows are examined, up to so many cells. */
#define SAMPLE_CELLS_MAX ((uint32_t)1 << 20)

static int print_sample(const struct qres_file *file, struct output *text,
                        struct fault *fault) {
    struct input in;
    const struct print_job job = {.in = &in,
                                  .out = text,
                                  .format = &csv_format,
                                  .prior = &file->prior.prior,
                                  .end_row = SAMPLE_CELLS_MAX /
                                             file->info.field_count};
    struct qres_counts counts;
    struct fault damage = {0};
    int result = files_input(file, true, &in, fault);

    input_seek(&in, 0);
    /* Damage is reported when the rows are read. */
    return result == QRES_OK &&
                   print_rows(&job, &counts, &damage) == QRES_E_MEMORY
               ? fault_code(fault, QRES_E_MEMORY)
               : result;
}

static int infer_from_sample(const struct qres_file *file,
                             const struct time_key *given,
                             struct time_columns *times, struct fault *fault) {
    const struct batch_schema *schema = &file->printer.typed.schema;
    struct printed_rows rows = {.head_lines = 1, .column_count = schema->count};
    struct output text;
    int result;

    if (typed_is_date_and_clock(schema, given)) {
        times->key = (struct time_key){
            {given->columns[0], given->columns[1]}, 2, "%Y-%m-%d %H:%M:%S%L"};
        if (strstr(given->format, "%L") == NULL) {
            *strrchr(times->key.format, '%') = '\0';
        }
        return QRES_OK;
    }
    for (uint32_t i = 0; i < rows.column_count; i++) {
        rows.head_lines = file->fields[i].unit != NULL ? 2 : rows.head_lines;
    }
    output_memory(&text);
    result = print_sample(file, &text, fault);
    if (result == QRES_OK) {
        rows.text = (struct qres_cell){text.memory, (size_t)text.size};
        result = row_time_of_printed(&rows, given, times, fault);
    }
    output_close(&text);
    /* Appended dates with their own time of day; see typed_cells_time. */
    if (times->key.count == 0 && given->count == 2 &&
        !file->printer.typed_times.is_given &&
        batch_is_time(schema->fields[given->columns[0]].kind)) {
        times->key =
            (struct time_key){{given->columns[0]}, 1, "%Y-%m-%dT%H:%M:%S"};
    }
    return result;
}

int typed_infer_times(const struct qres_file *file,
                      const struct time_key *given, struct time_columns *times,
                      struct fault *fault) {
    struct qres_file *self = file->self;
    bool is_known;
    int result = files_know(file, fault);

    platform_mutex_lock(&self->lock);
    is_known = self->has_inferred_times;
    *times = self->inferred_times;
    platform_mutex_unlock(&self->lock);
    if (result != QRES_OK || is_known) {
        return result;
    }
    result = infer_from_sample(file, given, times, fault);
    times->is_given = file->printer.typed_times.is_given;
    platform_mutex_lock(&self->lock);
    if (result == QRES_OK) {
        self->inferred_times = *times;
        self->has_inferred_times = true;
    }
    platform_mutex_unlock(&self->lock);
    return result;
}
