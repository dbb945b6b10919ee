/*
 * selection.c: which columns, rows and times are to be printed.
 *
 * Module: file/read.
 */
#include <stdlib.h>
#include <string.h>

#include "base_collections.h"
#include "column_list.h"
#include "fault.h"
#include "file_read_private.h"
#include "native_only.h"
#include "printer.h"

/* ---- columns ------------------------------------------------------------ */

static int take_column(struct printer *printer, uint32_t column,
                       struct fault *fault) {
    if (NATIVE_ONLY(column >= printer->column_count)) {
        return fault_set(fault, QRES_E_ARG, "the file has no column %u",
                         (unsigned)column);
    }
    if (printer->positions[column] != UINT32_MAX) {
        return fault_set(
            fault, QRES_E_ARG,
            "--columns: column %u is listed twice; list each column once",
            (unsigned)column);
    }
    printer->is_whole = printer->is_whole && column == printer->chosen_count;
    printer->positions[column] = printer->chosen_count;
    printer->chosen[printer->chosen_count++] = column;
    printer->is_chosen[column] = true;
    printer->is_decoded[column] = true;
    return QRES_OK;
}

/*
 * Only the original text needs the order of keys or the layout of rows. A range
 * of rows may lack the header row that explains their layout.
 */
static bool hides_last_column(const struct printer *printer) {
    const struct print_job *job = printer->job;

    if (source_has_layouts(&printer->source)) {
        return job->format != &csv_format || job->rows != NULL ||
               job->first_row != 0 || job->end_row != 0 || job->from != NULL ||
               job->to != NULL;
    }
    return printer->spelled.how.order_count != 0 &&
           (job->format != &csv_format || NATIVE_ONLY(printer->is_converted));
}

static int choose_columns(struct printer *printer, struct fault *fault) {
    size_t room = (size_t)printer->column_count + 1;
    const struct print_job *job = printer->job;
    const uint32_t *listed = job->chosen;
    uint32_t count = listed != NULL
                         ? job->chosen_count
                         : printer->column_count - hides_last_column(printer);

    printer->chosen = calloc(room, sizeof *printer->chosen);
    printer->positions = malloc(room * sizeof *printer->positions);
    printer->is_chosen = calloc(room, sizeof *printer->is_chosen);
    printer->is_decoded = calloc(room, sizeof *printer->is_decoded);
    printer->row = calloc(room, sizeof *printer->row);
    if (printer->chosen == NULL || printer->positions == NULL ||
        printer->is_chosen == NULL || printer->is_decoded == NULL ||
        printer->row == NULL) {
        return fault_set(fault, QRES_E_MEMORY, "out of memory");
    }
    memset(printer->positions, 0xff, room * sizeof *printer->positions);
    if (NATIVE_ONLY(listed == NULL && job->columns != NULL)) {
        const struct column_list list = {job->columns, printer->column_count,
                                         NULL, &printer->reader.schema};

        RETURN_IF_ERROR(column_list_parse(list, "--columns", printer->chosen,
                                          &count, fault));
        listed = printer->chosen;
    }
    printer->is_whole = count == printer->column_count;
    for (uint32_t i = 0; i < count; i++) {
        RETURN_IF_ERROR(
            take_column(printer, listed != NULL ? listed[i] : i, fault));
    }
    return QRES_OK;
}

/* ---- rows --------------------------------------------------------------- */

/* Digits to a number; none: `otherwise`. */
static bool read_row(const char **at, uint64_t otherwise, uint64_t *row) {
    *row = otherwise;
    return !is_ascii_digit(**at) ||
           (scalar_scan_digits(at, row) && *row != UINT64_MAX);
}

int selection_parse_rows(const char *text, uint64_t *first, uint64_t *end,
                         struct fault *fault) {
    const char *at = text;
    bool good = *at != '\0' && read_row(&at, 0, first);

    if (good && *at == '\0') {
        *end = *first + 1;
    } else {
        good = good && *at++ == ':' && read_row(&at, UINT64_MAX, end) &&
               *at == '\0';
    }
    if (!good || *end < *first) {
        return fault_set(fault, QRES_E_ARG,
                         "invalid --rows value '%.60s': expected a row number "
                         "or a range I:J with I <= J, such as 0:100",
                         text);
    }
    return QRES_OK;
}

int selection_begin(struct printer *printer, struct fault *fault) {
    const struct print_job *job = printer->job;

    RETURN_IF_ERROR(choose_columns(printer, fault));
    printer->first_row = job->first_row;
    printer->end_row = job->end_row != 0 ? job->end_row : UINT64_MAX;
    if (NATIVE_ONLY(job->rows != NULL)) {
        RETURN_IF_ERROR(selection_parse_rows(job->rows, &printer->first_row,
                                             &printer->end_row, fault));
    }
    return selection_times(printer, fault);
}

/* ---- in a group --------------------------------------------------------- */

int selection_rows(struct printer *printer) {
    uint32_t rows = printer->group_rows;
    uint64_t first = printer->first_row > printer->group_row
                         ? printer->first_row - printer->group_row
                         : 0;
    uint64_t end = printer->end_row > printer->group_row
                       ? printer->end_row - printer->group_row
                       : 0;

    if (rows > printer->mask_room) {
        RETURN_IF_ERROR(
            array_grow(&printer->mask, &printer->mask_room, 0, rows, 1));
    }
    end = end < rows ? end : rows;
    memset(printer->mask, 0, rows);
    if (first < end) {
        memset(printer->mask + first, 1, (size_t)(end - first));
    }
    return NATIVE_ONLY(printer->has_filter && !printer->is_within_times)
               ? selection_rows_by_time(printer)
               : QRES_OK;
}

bool selection_has_place(const struct printer *printer,
                         const struct group_place *place) {
    return place->first_row + place->group.row_count > printer->first_row &&
           place->first_row < printer->end_row &&
           !NATIVE_ONLY(!selection_has_place_by_time(printer, place));
}
