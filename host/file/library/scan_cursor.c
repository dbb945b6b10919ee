/*
 * scan_cursor.c: prunes, decodes and filters one row group at a time.
 *
 * Module: file/library.
 *
 * The columns that filters test are decoded first. The others are read only if
 * a row matches, which also helps where statistics cannot, as with strings.
 */
#include <stdlib.h>
#include <string.h>

#include "file_library_private.h"
#include "files_rows.h"
#include "group_scan.h"
#include "open_file.h"
#include "table_batch.h"

#define NOT_DECODED UINT32_MAX

/* ---- files -------------------------------------------------------------- */

static void release_cursor_file(struct scan_cursor *cursor) {
    for (unsigned i = 0; i < 2; i++) {
        qres_rows_close(cursor->decoders[i].rows);
        free(cursor->decoders[i].positions);
        cursor->decoders[i] = (struct scan_decoder){0};
    }
    qres_file_close(cursor->file);
    cursor->file = NULL;
}

static int move_cursor_to(struct scan_cursor *cursor, uint64_t index,
                          struct fault *fault) {
    const struct scan_table *table = &cursor->plan->table;

    if (cursor->file != NULL && cursor->file_index == index) {
        return QRES_OK;
    }
    release_cursor_file(cursor);
    cursor->file_index = index;
    return table->open_file(table->context, index, &cursor->file, fault);
}

static struct scan_origin locate_column(const struct scan_cursor *cursor,
                                        uint32_t column) {
    const struct scan_table *table = &cursor->plan->table;
    uint32_t field = cursor->plan->columns[column].field;
    uint32_t available = cursor->file->printer.column_count;

    if (table->locate != NULL) {
        return table->locate(table->context, cursor->file_index, field);
    }
    field = scan_find_field(cursor->file->fields, available,
                            table->fields[field].name, field);
    return (struct scan_origin){field != available ? field : NOT_DECODED, NULL};
}

/* Lists the file's columns for a decoder, and returns their number. */
static uint32_t list_decoded(struct scan_cursor *cursor, bool is_tested,
                             uint32_t *chosen) {
    const struct scan_plan *plan = cursor->plan;
    uint32_t *positions = cursor->decoders[is_tested].positions;
    uint32_t count = 0;

    for (uint32_t i = 0; i < plan->column_count; i++) {
        uint32_t field = locate_column(cursor, i).column;

        positions[i] = NOT_DECODED;
        if (plan->columns[i].is_tested == is_tested && field != NOT_DECODED) {
            positions[i] = count;
            chosen[count++] = field;
        }
    }
    return count;
}

static int open_scan_decoder(struct scan_cursor *cursor, bool is_tested,
                             struct fault *fault) {
    const struct scan_plan *plan = cursor->plan;
    struct scan_decoder *decoder = &cursor->decoders[is_tested];
    uint32_t *chosen;
    uint32_t count;
    int result;

    if (decoder->rows != NULL) {
        return QRES_OK;
    }
    decoder->positions =
        calloc(2 * (size_t)plan->column_count + 1, sizeof *chosen);
    if (decoder->positions == NULL) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    chosen = decoder->positions + plan->column_count;
    count = list_decoded(cursor, is_tested, chosen);
    /* Without columns, the first one is decoded to count the rows. */
    result =
        files_rows_open_columns(cursor->file, &plan->selection, chosen,
                                count != 0 ? count : 1, &decoder->rows, fault);
    for (uint32_t i = 0; i < plan->column_count && result == QRES_OK; i++) {
        /* Cells keep their text if another file makes the column strings. */
        if (decoder->positions[i] != NOT_DECODED &&
            plan->columns[i].type.kind == QRES_TEXT &&
            plan->table.fields[plan->columns[i].field].kind == QRES_TEXT &&
            cursor->file->printer.source.kind == SOURCE_CSV) {
            files_rows_keep_text(decoder->rows, decoder->positions[i]);
        }
    }
    return result;
}

/* ---- pruning ------------------------------------------------------------ */

static bool may_file_match(const struct scan_plan *plan, uint64_t file,
                           struct qres_statistics *statistics) {
    const struct scan_table *table = &plan->table;

    if (table->summarize == NULL) {
        return true;
    }
    for (uint32_t i = 0; i < plan->column_count; i++) {
        if (plan->columns[i].is_tested) {
            statistics[i] = plan->selection.as == QRES_AS_IS
                                ? table->summarize(table->context, file,
                                                   plan->columns[i].field)
                                : statistics_unknown();
        }
    }
    return scan_plan_may_match(plan, statistics);
}

static int get_tested_statistics(struct scan_cursor *cursor, uint32_t column,
                                 const struct qres_row_group *group,
                                 struct qres_statistics *out,
                                 struct fault *fault) {
    struct qres_rows *rows = cursor->decoders[true].rows;
    uint32_t at = cursor->decoders[true].positions[column];
    struct batch_type stored;

    if (at == NOT_DECODED) {
        if (locate_column(cursor, column).constant == NULL) {
            *out = (struct qres_statistics){.may_have_nulls = 1};
        } /* or else it keeps the summary of the file */
        return QRES_OK;
    }
    stored = batch_type_of(&rows->fields[at], &rows->types[at]);
    if (!batch_cast_keeps_scalars(&stored,
                                  &cursor->plan->columns[column].type)) {
        *out = statistics_unknown();
        return QRES_OK;
    }
    return files_rows_statistics(rows, at, group, out, fault);
}

int scan_cursor_may_match(struct scan_cursor *cursor,
                          const struct qres_row_group *group, bool *may_match,
                          struct fault *fault) {
    const struct scan_plan *plan = cursor->plan;
    struct qres_statistics *statistics;
    int result;

    cursor->statistics.size = 0;
    if (qres_buffer_put(&cursor->statistics, NULL,
                        plan->column_count * sizeof *statistics) != QRES_OK) {
        return fault_code(fault, QRES_E_MEMORY);
    }
    statistics = (void *)cursor->statistics.data;
    *may_match = may_file_match(plan, group->file, statistics);
    result = *may_match ? move_cursor_to(cursor, group->file, fault) : QRES_OK;
    if (result != QRES_OK || !*may_match || plan->filter_count == 0) {
        return result;
    }
    result = open_scan_decoder(cursor, true, fault);
    for (uint32_t i = 0; i < plan->column_count && result == QRES_OK; i++) {
        if (plan->columns[i].is_tested) {
            result =
                get_tested_statistics(cursor, i, group, &statistics[i], fault);
        }
    }
    *may_match = result == QRES_OK && scan_plan_may_match(plan, statistics);
    return result;
}

int scan_cursor_may_select(struct scan_cursor *cursor,
                           const struct qres_row_group *group, bool *may_match,
                           struct fault *fault) {
    const struct qres_selection *selection = &cursor->plan->selection;
    bool has_range = selection->start != NULL || selection->stop != NULL;
    struct printer *printer;
    size_t at;

    *may_match = true;
    if (has_range || cursor->plan->filter_count != 0) {
        RETURN_IF_ERROR(scan_cursor_may_match(cursor, group, may_match, fault));
    }
    if (!has_range || !*may_match) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(open_scan_decoder(cursor, true, fault));
    printer = &cursor->decoders[true].rows->printer;
    at = printer_find_place(printer, group->first_row);
    /* A file that was rewritten meanwhile may have other row groups. */
    if (at < printer->index.places.count &&
        at == printer_find_place(printer,
                                 group->first_row + group->row_count - 1)) {
        const struct group_place *place = &printer->index.places.items[at];

        RETURN_IF_ERROR(printer_adopt(printer, place, fault));
        *may_match = selection_has_place(printer, place);
    }
    return QRES_OK;
}

/* ---- decoding ----------------------------------------------------------- */

static bool needs_no_cast(const struct qres_rows *rows, uint32_t at,
                          const struct batch_type *type) {
    struct batch_type stored =
        batch_type_of(&rows->fields[at], &rows->types[at]);

    return stored.kind == type->kind && batch_cast_keeps_scalars(&stored, type);
}

/* Lends the batch's columns to the decoder; a second call takes them back. */
static void exchange_columns(const struct scan_plan *plan,
                             struct scan_decoder *decoder,
                             struct scan_batch *batch) {
    for (uint32_t i = 0; i < plan->column_count; i++) {
        uint32_t at = decoder->positions[i];

        if (at != NOT_DECODED &&
            needs_no_cast(decoder->rows, at, &plan->columns[i].type)) {
            batch_column_swap(&batch->columns.of[i],
                              &decoder->rows->columns.of[at]);
        }
    }
}

/* Fills a column that the file does not store. */
static int fill_absent_column(const struct scan_cursor *cursor, uint32_t column,
                              size_t count, struct batch_column *out) {
    const struct series_value null = {.type = SERIES_NULL};
    const struct scan_table *table = &cursor->plan->table;
    const struct scan_column *own = &cursor->plan->columns[column];
    const struct batch_view view = {
        batch_type_of(&table->fields[own->field], &table->types[own->field]),
        locate_column(cursor, column).constant, 1};
    size_t row;

    if (count == 0) {
        return QRES_OK;
    }
    RETURN_IF_ERROR(view.cells == NULL ? batch_column_put(out, &null)
                    : out->kind == QRES_F64
                        ? batch_cast_real(&view, out)
                        : batch_cast(&view, &own->type, out, &row));
    return batch_column_repeat(out, count - 1);
}

/* Gives a column the type of the table. */
static int complete_column(const struct scan_cursor *cursor,
                           struct scan_decoder *decoder, uint32_t column,
                           struct scan_batch *batch) {
    const struct scan_plan *plan = cursor->plan;
    const struct batch_type *type = &plan->columns[column].type;
    struct batch_column *out = &batch->columns.of[column];
    struct qres_rows *rows = decoder->rows;
    uint32_t at = decoder->positions[column];
    char name[BATCH_TYPE_NAME_SIZE];
    int result = QRES_OK;

    if (at == NOT_DECODED) {
        return fill_absent_column(cursor, column, (size_t)rows->count, out);
    }
    if (!needs_no_cast(rows, at, type)) {
        struct qres_cells cells;
        struct batch_view view = {
            batch_type_of(&rows->fields[at], &rows->types[at]), &cells,
            (size_t)rows->count};
        size_t row;

        result = batch_column_lend(&rows->columns.of[at], view.count, &cells);
        result =
            result == QRES_OK ? batch_cast(&view, type, out, &row) : result;
    }
    if (result == QRES_E_RANGE) {
        return fault_set(
            &batch->fault, result,
            "column \"%.60s\" has a value that does not fit %s, the "
            "common type of all files; read this file separately",
            rows->fields[at].name, batch_type_name(type, name));
    }
    return result == QRES_OK
               ? unconverted_move(&batch->unconverted, plan->column_count,
                                  column, &rows->unconverted, at)
               : result;
}

static int decode_scan_columns(struct scan_cursor *cursor, bool is_tested,
                               const struct qres_row_group *group,
                               struct scan_batch *batch) {
    const struct scan_plan *plan = cursor->plan;
    struct scan_decoder *decoder = &cursor->decoders[is_tested];
    uint64_t text_cells = batch->counts.text_cells;
    int result = open_scan_decoder(cursor, is_tested, &batch->fault);

    if (result != QRES_OK) {
        return result;
    }
    decoder->rows->job.refuse = files_refusal(cursor->file);
    if (printer_check_text(&decoder->rows->printer, true) != QRES_OK) {
        batch->fault = decoder->rows->fault;
        return batch->fault.result;
    }
    exchange_columns(plan, decoder, batch);
    result = files_rows_decode(decoder->rows, group, &batch->fault);
    exchange_columns(plan, decoder, batch);
    for (uint32_t i = 0; i < plan->column_count && result == QRES_OK; i++) {
        if (plan->columns[i].is_tested == is_tested) {
            result = complete_column(cursor, decoder, i, batch);
        }
    }
    batch->counts = decoder->rows->counts;
    batch->counts.rows = decoder->rows->count;
    batch->counts.text_cells += text_cells;
    return result;
}

/* ---- filtering ---------------------------------------------------------- */

/* `matches` has room for twice the rows. */
static void match_scan_rows(const struct scan_plan *plan,
                            const struct scan_batch *batch, uint8_t *matches) {
    size_t count = (size_t)batch->counts.rows;
    uint8_t *clause = matches + count;

    memset(matches, 1, count);
    memset(clause, 0, count);
    for (size_t i = 0; i < plan->filter_count; i++) {
        const struct scan_filter *own = &plan->filters[i];

        filter_mark(&own->filter, &batch->columns.of[own->column], clause);
        if (!own[1].filter.is_alternative) {
            for (size_t row = 0; row < count; row++) {
                matches[row] &= clause[row];
            }
            memset(clause, 0, count);
        }
    }
}

static bool has_untested_columns(const struct scan_plan *plan) {
    for (uint32_t i = 0; i < plan->output_count; i++) {
        if (!plan->columns[i].is_tested) {
            return true;
        }
    }
    return false;
}

static int read_matching_rows(struct scan_cursor *cursor,
                              const struct qres_row_group *group,
                              struct scan_batch *batch) {
    const struct scan_plan *plan = cursor->plan;
    int result = decode_scan_columns(cursor, true, group, batch);
    size_t count = (size_t)batch->counts.rows;
    size_t matched;

    if (result != QRES_OK || count == 0) {
        return result;
    }
    cursor->matches.size = 0;
    if (qres_buffer_put(&cursor->matches, NULL, 2 * count) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    match_scan_rows(plan, batch, cursor->matches.data);
    matched = kernel_count_marks(cursor->matches.data, count);
    if (matched != 0 && has_untested_columns(plan)) {
        result = decode_scan_columns(cursor, false, group, batch);
    }
    if (result != QRES_OK || batch->counts.rows != count) {
        return result != QRES_OK ? result : QRES_E_DATA;
    }
    for (uint32_t i = 0; matched % count != 0 && i < plan->output_count; i++) {
        filter_compact(&batch->columns.of[i], cursor->matches.data);
    }
    for (uint32_t i = 0; matched != 0 && i < plan->output_count; i++) {
        if (batch->columns.of[i].has_words && !plan->allows_words) {
            RETURN_IF_ERROR(batch_column_expand(&batch->columns.of[i]));
        }
    }
    batch->counts.rows = matched;
    return QRES_OK;
}

static int read_scan_group(struct scan_cursor *cursor,
                           const struct qres_row_group *group,
                           struct scan_batch *batch) {
    const struct scan_plan *plan = cursor->plan;
    int result = batch_columns_reset(&batch->columns, plan->kept.fields,
                                     plan->column_count);

    for (uint32_t i = 0; result == QRES_OK && i < plan->column_count; i++) {
        batch->columns.of[i].allows_words =
            plan->allows_words || plan->columns[i].is_tested;
    }
    if (result != QRES_OK || plan->filter_count != 0) {
        return result == QRES_OK ? read_matching_rows(cursor, group, batch)
                                 : result;
    }
    if (plan->column_count == 0 && plan->selection.start == NULL &&
        plan->selection.stop == NULL) {
        result = open_scan_decoder(cursor, false, &batch->fault);
        if (result != QRES_OK ||
            files_rows_are_well_formed(cursor->decoders[false].rows, group)) {
            batch->counts.rows = group->row_count;
            return result;
        }
    }
    return decode_scan_columns(cursor, false, group, batch);
}

void scan_cursor_read(struct scan_cursor *cursor,
                      const struct qres_row_group *group,
                      struct scan_batch *batch) {
    bool may_match = false;
    int result;

    memset(&batch->counts, 0, sizeof batch->counts);
    memset(&batch->fault, 0, sizeof batch->fault);
    unconverted_free(&batch->unconverted);
    result = scan_cursor_may_match(cursor, group, &may_match, &batch->fault);
    if (result == QRES_OK && may_match) {
        result = read_scan_group(cursor, group, batch);
    }
    if (fault_code(&batch->fault, result) != QRES_OK) {
        release_cursor_file(cursor); /* the next row group starts afresh */
    }
}

void scan_cursor_close(struct scan_cursor *cursor) {
    release_cursor_file(cursor);
    qres_buffer_free(&cursor->statistics);
    qres_buffer_free(&cursor->matches);
}
