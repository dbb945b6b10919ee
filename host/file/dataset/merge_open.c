/*
 * merge_open.c: opens the inputs of a merge.
 *
 * Module: file/dataset.
 */
#include <string.h>

#include "appender_copy.h"
#include "compress_job.h"
#include "header_cache.h"
#include "merge_private.h"
#include "new_rows.h"
#include "stored_kind.h"
#include "thread_pool.h"

/* Inputs that the threads convert between two reports of progress. */
#define CONVERTED_INPUTS_MAX 32

/* Inputs are read several times, and only the target is locked. */
static bool has_input_changed(struct merge_input *input) {
    struct platform_status now = {0};

    (void)platform_stat(input->path, &now);
    if (!input->was_opened) {
        input->status = now;
    }
    input->was_opened = true;
    return now.inode != input->status.inode || now.size != input->status.size ||
           now.modified.seconds != input->status.modified.seconds;
}

static int64_t read_piece(void *context, uint64_t offset, void *out,
                          size_t size) {
    const struct merge_member *piece = context;
    uint64_t left = offset < piece->size ? piece->size - offset : 0;

    return platform_read_at(piece->scratch->fd, out,
                            size < left ? size : (size_t)left,
                            piece->offset + offset);
}

/* It applies to new rows that show no dialect of their own. */
static struct table_dialect find_target_dialect(const struct merge_job *merge) {
    struct table_dialect dialect = {0};

    if (merge->first != NULL) {
        dialect = files_dialect(merge->first);
    }
    for (uint8_t order = 1; order < QRES_DATE_ORDER_COUNT; order++) {
        if (merge_share_of(merge)->date_orders >> 1 == 1u << (order - 1)) {
            dialect.date_order = order;
        }
    }
    return dialect;
}

struct qres_file *merge_open_file(const struct merge_job *merge, size_t index,
                                  const struct qres_options *options,
                                  struct fault *fault) {
    static const struct header_cache none;
    const struct merge_input *input = &merge->inputs[index];
    struct qres_options own = *options;
    struct qres_file *file;

    if (input->converted.size != 0) {
        own.bytes = input->converted.data;
        own.size = input->converted.size;
        own.hints = NULL;
        file = files_open(input->path, &own, fault);
    } else if (input->member != NULL && input->member->scratch != NULL) {
        own.read = read_piece;
        own.size = input->member->size;
        file = files_open_member(
            input->path, &own,
            &(struct files_access){.read_context = input->member,
                                   .earlier = &none},
            fault);
    } else {
        file = files_open_new_rows(input->path, &own, fault);
    }
    if (fault->result == QRES_OK &&
        (input->member == NULL || input->member->scratch != NULL)) {
        file->assumed = find_target_dialect(merge);
    }
    return file;
}

/* Compresses the converted text, with the input's types and error bounds. */
static int keep_converted(const struct merge_job *merge,
                          struct merge_input *input, struct new_rows *rows,
                          struct fault *fault) {
    const char *declared = rows->input->printer.types;
    double bounds[QRES_COLUMNS_MAX] = {0};
    char types[QRES_COLUMNS_MAX + 1] = "";
    const struct pack_kept kept = {.types = declared != NULL ? types : NULL,
                                   .dialect = find_target_dialect(merge)};
    struct output packed;
    struct input text;
    struct compress_job job = {.pack = {.in = &text,
                                        .out = &packed,
                                        .level = QRES_LEVEL_QUICK,
                                        .format = QRES_FORMAT_NEWEST,
                                        .kept = &kept,
                                        .kept_bounds = bounds}};
    const struct input_choice choice = {
        .header = rows->head.header == QRES_HEADER_NONE ? "none" : "1",
        .skip = rows->head.skip};
    int result;

    memset(types, COLUMN_TYPE_INFERRED, rows->width);
    for (size_t i = 0; declared != NULL && i < rows->places.count; i++) {
        if (rows->places.items[i] != COLUMN_NONE) {
            types[rows->places.items[i]] = declared[i];
        }
    }
    RETURN_IF_ERROR(
        files_raise_bounds(rows->input, rows->places.items, bounds, fault));
    RETURN_IF_ERROR(output_reread(&rows->text, &text, fault));
    output_memory(&packed);
    job.head.choice.separator = rows->head.separator;
    job.pack.quotes_strings =
        merge->first->printer.table.dialect.quotes_strings;
    result = compress_job_open(&job, &choice, fault);
    if (result == QRES_OK) {
        result = pack(&job.pack, &(struct pack_counts){0}, fault);
    }
    if (result == QRES_OK) {
        result = qres_buffer_put(&input->converted, packed.memory,
                                 (size_t)packed.size);
    }
    compress_job_close(&job);
    output_close(&packed);
    return result;
}

/* Changes only that input, so several threads may call it. */
static int convert_input(const struct merge_job *merge, size_t index,
                         struct fault *fault) {
    const struct merge_request *request = &merge->request;
    struct merge_input *input = &merge->inputs[index];
    struct qres_options options = request->options;
    struct new_rows rows = {
        .target = merge->first,
        .is_correction = merge_corrects_rows(merge),
        .find_index =
            merge_corrects_rows(merge) ? frame_note_row_numbers : NULL,
        .may_lack_time = !merge_corrects_rows(merge) &&
                         (request->plan.replaces != 0 || merge->has_listing ||
                          request->adds_columns_only)};
    struct fault unread = {0}; /* merge_open_input reports it */
    int result = QRES_OK;

    if (input->was_compared) {
        return QRES_OK;
    }
    dataset_mute(&options);
    options.hints = input->is_stored ? NULL : options.hints;
    options.memory_max = 0;
    (void)has_input_changed(input);
    rows.input = merge_open_file(merge, index, &options, &unread);
    if (unread.result == QRES_OK) {
        result = new_rows_convert(&rows, fault);
    }
    if (result == QRES_OK && rows.is_converted) {
        result = keep_converted(merge, input, &rows, fault);
        input->loses_types = rows.input->printer.source.kind == SOURCE_TYPED &&
                             !merge_corrects_rows(merge);
    }
    new_rows_close(&rows);
    input->was_compared = result == QRES_OK;
    return result;
}

static void try_conversion(void *context, uint32_t index, uint32_t worker) {
    const struct merge_job *merge = context;

    (void)worker;
    (void)convert_input(merge, merge->tried_count + 1 + index,
                        &(struct fault){0});
}

int merge_convert_input(struct merge_job *merge, size_t index) {
    struct merge_input *input = &merge->inputs[index];
    size_t count = merge->input_count - 1 - merge->tried_count;

    /* A probe compares stored files, and counts on their row numbers. */
    if (index == 0 || merge_share_of(merge)->is_probe) {
        return QRES_OK;
    }
    if (index == merge->tried_count + 1) {
        const struct qres_options options = merge->first->options;

        count = count < CONVERTED_INPUTS_MAX ? count : CONVERTED_INPUTS_MAX;
        dataset_mute(&merge->first->options);
        qres_threads_run(&merge->pack.crew, try_conversion, merge,
                         (uint32_t)count);
        merge->first->options = options;
        merge->tried_count += count;
    }
    /* A failure is repeated here, so that errors come in the inputs' order. */
    RETURN_IF_ERROR(convert_input(merge, index, &merge->fault));
    if (!input->loses_types) {
        return QRES_OK;
    }
    input->loses_types = false;
    return merge_notice(
        merge,
        "the columns of %.200s are stored as text, like those of the first "
        "input; to keep their types, list that file first",
        input->path);
}

int merge_open_input(struct merge_job *merge, size_t index,
                     struct qres_file **file) {
    struct merge_input *input = &merge->inputs[index];
    struct qres_options options = merge->request.options;
    struct fault *fault = &merge->fault;
    const struct printer *printer;

    merge->blamed = input->path;
    if (index == 0 && merge->first != NULL) {
        *file = files_share(merge->first);
        return QRES_OK;
    }
    RETURN_IF_ERROR(merge_convert_input(merge, index));
    options.hints = input->is_stored ? NULL : options.hints;
    options.notice = input->is_muted ? NULL : options.notice;
    input->is_muted = true;
    options.failure = NULL;
    options.memory_max = 0; /* it limits the sort, not a row group */
    *file = merge_open_file(merge, index, &options, fault);
    RETURN_IF_ERROR(fault->result);
    RETURN_IF_ERROR(files_know(*file, fault));
    printer = &(*file)->printer;
    if (has_input_changed(input)) {
        return fault_set(fault, QRES_E_IO,
                         "the file changed during the merge; retry when it is "
                         "no longer being written");
    }
    if (!stored_kind_of(printer->source.kind)->is_table) {
        return fault_set(fault, QRES_E_DATA,
                         "contains an array, not a table; use `qres append`, "
                         "or decompress and recompress it");
    }
    /* Like any append, this one discards the rest of an interrupted one. */
    return printer->index.is_complete || (merge->request.adds_columns_only &&
                                          !printer->index.is_damaged)
               ? QRES_OK
               : fault_at(fault, QRES_E_END, printer->index.end,
                          "truncated file: no further complete chunk");
}
