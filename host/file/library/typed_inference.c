/*
 * typed_inference.c: finds the time of rows in a typed table without
 * timestamps.
 *
 * Module: file/library. Spec: spec/table.md 10.5. Strings and numbers say a
 * time as text does, so a sample of the rows is printed and given to the
 * detector of text tables.
 */
#include <stdio.h>

#include "open_file.h"
#include "table_export.h"
#include "table_head.h"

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

static int pack_sample(const struct qres_file *file, const struct output *text,
                       struct output *packed, struct fault *fault) {
    struct table_head head = {
        .choice = {.header = 1, .skip = 1, .separator = ','}};
    struct pack_counts counts;
    struct input in;
    struct pack_job job = {.in = &in,
                           .out = packed,
                           .kind = SOURCE_CSV,
                           .no_check = true,
                           .before = text->memory};
    int result;

    for (uint64_t i = 0; i < file->info.field_count; i++) {
        head.choice.skip = file->fields[i].unit != NULL ? 2 : head.choice.skip;
    }
    input_memory(&in, text->memory, (size_t)text->size);
    job.before_size =
        text->size < PACK_DETECT_SIZE ? (size_t)text->size : PACK_DETECT_SIZE;
    in.offset = job.before_size;
    result = table_head_detect(&head, &job, fault);
    if (result == QRES_OK) {
        result = pack(&job, &counts, fault);
    }
    table_head_free(&head);
    return result;
}

static int infer_from_sample(const struct qres_file *file,
                             const struct time_key *given,
                             struct time_columns *times, struct fault *fault) {
    struct table_groups groups = {0};
    struct output text;
    struct output packed;
    struct input in;
    int result;

    output_memory(&text);
    output_memory(&packed);
    result = print_sample(file, &text, fault);
    if (result == QRES_OK) {
        result = pack_sample(file, &text, &packed, fault);
    }
    if (result == QRES_OK) {
        input_memory(&in, packed.memory, (size_t)packed.size);
        result = table_groups_open(&groups, &in, NULL, fault);
    }
    if (result == QRES_OK && groups.column_count == file->info.field_count) {
        result = time_columns_guess(times, &groups, given, fault);
        if (result == QRES_OK) {
            result = time_columns_settle(times, &groups, fault);
        }
    }
    table_groups_close(&groups);
    output_close(&packed);
    output_close(&text);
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
    platform_mutex_lock(&self->lock);
    if (result == QRES_OK) {
        self->inferred_times = *times;
        self->has_inferred_times = true;
    }
    platform_mutex_unlock(&self->lock);
    return result;
}
