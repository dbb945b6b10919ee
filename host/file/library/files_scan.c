/*
 * files_scan.c: filters and threads for the iterator of one file.
 *
 * Module: file/library; public headers: qres-files.h, qres-scan.h.
 */
#include <stdlib.h>

#include "file_library_private.h"
#include "files_rows.h"
#include "group_scan.h"
#include "open_file.h"

struct files_scan {
    struct group_scan scan;
    size_t first_place; /* of groups[0] in the printer's index */
    struct qres_row_group groups[];
};

static int share_scanned_file(const void *context, uint64_t index,
                              struct qres_file **file, struct fault *fault) {
    (void)index;
    (void)fault;
    *file = files_share(context);
    return QRES_OK;
}

/* Lists the parts of row groups that lie in the range of rows. */
static size_t list_selected_groups(const struct printer *printer,
                                   struct files_scan *own) {
    size_t count = 0;

    own->first_place = printer_find_place(printer, printer->first_row);
    for (size_t i = own->first_place; i < printer->index.places.count; i++) {
        uint64_t first = printer->index.places.items[i].first_row;
        uint64_t end = first + printer->index.places.items[i].group.row_count;

        first = first > printer->first_row ? first : printer->first_row;
        end = end < printer->end_row ? end : printer->end_row;
        if (first >= printer->end_row) {
            break;
        }
        own->groups[count++] = (struct qres_row_group){0, first, end - first};
    }
    return count;
}

int files_scan_open(struct qres_rows *rows,
                    const struct qres_selection *selection) {
    const struct printer *printer = &rows->printer;
    const struct qres_file *file = rows->file;
    struct files_scan *own = calloc(
        1, sizeof *own + printer->index.places.count * sizeof *own->groups);
    int result;

    if (own == NULL) {
        return fault_code(&rows->fault, QRES_E_MEMORY);
    }
    rows->scan = own;
    own->scan.plan.table =
        (struct scan_table){.fields = file->fields,
                            .types = file->types,
                            .field_count = (uint32_t)file->info.field_count,
                            .groups = own->groups,
                            .group_count = list_selected_groups(printer, own),
                            .open_file = share_scanned_file,
                            .context = file,
                            .options = &file->options};
    result = scan_plan_make(&own->scan.plan, selection, printer->chosen,
                            printer->chosen_count, &rows->fault);
    if (result == QRES_OK) {
        result = group_scan_open(&own->scan, &rows->fault);
    }
    if (selection->filter_count == 0 && own->scan.worker_count < 2) {
        files_scan_close(rows);
    }
    return result;
}

static int adopt_scan_batch(struct qres_rows *rows, struct scan_batch *batch) {
    size_t count = (size_t)batch->counts.rows;
    int result = QRES_OK;

    for (uint32_t i = 0; i < rows->columns.count && result == QRES_OK; i++) {
        struct qres_cells cells;

        if (rows->count == 0) {
            batch_column_swap(&rows->columns.of[i], &batch->columns.of[i]);
            continue;
        }
        result = batch_column_lend(&batch->columns.of[i], count, &cells);
        if (result == QRES_OK) {
            result =
                batch_column_append(&rows->columns.of[i], &cells, 0, count);
        }
    }
    rows->count += count;
    return result;
}

int files_scan_next(struct qres_rows *rows) {
    struct group_scan *scan = &rows->scan->scan;
    struct printer *printer = &rows->printer;
    struct scan_batch *batch;
    int result;

    if (scan->next == scan->end) {
        printer->next_place =
            printer->index.places.count; /* it reports truncation */
        return printer_next(printer, &rows->more, &rows->fault);
    }
    result = group_scan_next(scan, &batch, &rows->counts, &rows->unconverted,
                             &rows->fault);
    if (result != QRES_OK) {
        return result;
    }
    printer->next_place = rows->scan->first_place + (size_t)scan->next;
    return batch->counts.rows != 0 ? adopt_scan_batch(rows, batch) : QRES_OK;
}

void files_scan_close(struct qres_rows *rows) {
    group_scan_close(&rows->scan->scan);
    free(rows->scan);
    rows->scan = NULL;
}

/* ---- listing row groups ------------------------------------------------- */

uint64_t qres_file_group_count(const struct qres_file *file) {
    return qres_file_info(file)->field_count != 0
               ? file->printer.index.places.count
               : 0;
}

static int list_unpruned(struct qres_rows *rows, struct qres_row_group *groups,
                         uint64_t *count, struct fault *fault) {
    struct printer *printer = &rows->printer;
    uint64_t listed = 0;

    for (size_t i = 0; i < printer->index.places.count; i++) {
        const struct group_place *place = &printer->index.places.items[i];
        const struct qres_row_group group = {0, place->first_row,
                                             place->group.row_count};
        int result = printer->has_filter ? printer_adopt(printer, place, fault)
                                         : QRES_OK;
        bool may_match =
            result == QRES_OK && selection_has_place(printer, place);

        if (may_match && rows->scan != NULL) {
            result = scan_cursor_may_match(rows->scan->scan.cursors, &group,
                                           &may_match, fault);
        }
        if (result != QRES_OK) {
            return fault_code(fault, result);
        }
        if (may_match && listed == rows->file->printer.index.places.count) {
            return fault_set(fault, QRES_E_DATA,
                             "corrupt INDEX chunk: it omits row groups");
        }
        if (may_match) {
            groups[listed++] = group;
        }
    }
    *count = listed;
    return QRES_OK;
}

int qres_file_groups(const struct qres_file *file,
                     const struct qres_selection *selection,
                     struct qres_row_group *groups, uint64_t *count,
                     struct qres_error *error) {
    struct files_locale locale;
    struct fault fault = {0};
    struct qres_rows *rows;

    files_enter(&locale);
    if (files_rows_open(file, selection, false, &rows, &fault) == QRES_OK) {
        (void)list_unpruned(rows, groups, count, &fault);
    }
    qres_rows_close(rows);
    files_leave(&locale);
    return files_fail_at(file, &fault, error);
}
