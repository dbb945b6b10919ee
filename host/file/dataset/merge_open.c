/*
 * merge_open.c: opens the inputs of a merge.
 *
 * Module: file/dataset.
 */
#include "header_cache.h"
#include "merge_private.h"
#include "stored_kind.h"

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

    if (input->member != NULL && input->member->scratch != NULL) {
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
