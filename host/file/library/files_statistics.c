/*
 * files_statistics.c: derives bounds on a column's values from the index.
 *
 * Module: file/library; public header: qres-scan.h. Spec: spec/table.md 11.1.
 * Whatever cannot be proved is reported as unknown.
 */

#include "file_library_private.h"
#include "files_rows.h"
#include "open_file.h"
#include "qres/fix.h"
#include "qres/hash.h"
#include "qres/nudge.h"
#include "table_batch.h"
#include "text_csv.h"

#define ESCAPES_SIZE_MAX 2048 /* more are not worth reading just to prune */

/* The stored cells of a page, as keys of qres_type_order. */
struct cell_range {
    int64_t low; /* above `high`: there are none */
    int64_t high;
    bool may_have_sentinel; /* of the page type, which is not in the range */
};

static void widen_cell_range(struct cell_range *range, enum qres_type type,
                             int64_t cell) {
    int64_t order;

    if (qres_type_order(type, cell, &order)) {
        range->low = order < range->low ? order : range->low;
        range->high = order > range->high ? order : range->high;
    }
}

static struct cell_range find_cell_range(const struct qres_column *column,
                                         const struct qres_index_column *page) {
    enum qres_type type = (enum qres_type)column->type;
    bool has_sentinel = column->front.has_missing &&
                        column->front.missing != qres_type_missing(type);
    struct cell_range range = {INT64_MAX, INT64_MIN,
                               page->missing != 0 || has_sentinel};

    if (page->has_range) {
        range.low = page->min;
        range.high = page->max;
    }
    if (has_sentinel && page->missing != 0) {
        widen_cell_range(&range, type, column->front.missing);
    }
    return range;
}

static bool may_have_part(const struct indexed_group *group, uint32_t key) {
    return group->extents == NULL || page_directory_part(group, key) != NULL;
}

/* ---- typed tables and arrays -------------------------------------------- */

static bool bound_typed_column(const struct typed_table *table, uint32_t column,
                               const struct indexed_group *group,
                               struct cell_range range,
                               struct qres_statistics *out) {
    const struct typed_storage *storage = &table->storage[column];
    uint64_t kind = storage->type.kind;
    enum qres_type type = batch_page_type(kind);
    bool may_have_record = table->is_array || may_have_part(group, 2 * column);

    if (batch_is_integer(kind) && range.may_have_sentinel && may_have_record) {
        widen_cell_range(&range, type, qres_type_missing(type));
    }
    if (kind == QRES_TEXT) {
        out->may_have_values = range.low <= range.high;
    } else if (range.low <= range.high) {
        if (range.high > INT64_MAX - storage->phase) {
            return false;
        }
        statistics_add(out, scalar_of_order(kind, range.low + storage->phase));
        statistics_add(out, scalar_of_order(kind, range.high + storage->phase));
    }
    out->may_have_nan = storage->type.has_nan && may_have_record;
    out->may_have_values |= out->may_have_nan;
    /* Widening may turn NaN into null. */
    out->may_have_nulls = range.may_have_sentinel || out->may_have_nan;
    return true;
}

/* ---- text tables -------------------------------------------------------- */

static struct qres_scalar scalar_of_bits(uint64_t kind, int64_t bits,
                                         int ulps) {
    return scalar_of_order(kind, kind == QRES_F64
                                     ? qres_float64_order((uint64_t)bits) + ulps
                                     : bits);
}

static bool add_text_cell(const struct column_numbers *numbers,
                          struct qres_cell cell, struct qres_statistics *out) {
    int64_t bits = 0;
    uint8_t mark = 0;
    int result =
        column_numbers_parse(numbers, cell.text, cell.size, &bits, &mark);

    if (mark != 0) {
        statistics_add(out, scalar_of_bits(numbers->kind, bits, 0));
    }
    /* Other cells are null, unless reading them fails. */
    return result == QRES_OK ||
           (result == QRES_E_RANGE &&
            (batch_is_time(numbers->kind) ||
             (numbers->meaning != NULL && numbers->meaning->is_declared)));
}

static bool add_escaped_cells(const struct column_numbers *numbers,
                              const struct indexed_group *group,
                              const struct page_extent *part,
                              struct qres_statistics *out) {
    uint8_t bytes[ESCAPES_SIZE_MAX];
    struct qres_buffer packed = {.data = bytes};
    struct qres_roll escapes = {0};
    struct qres_buffer texts = {0};
    struct fault ignored = {0};
    bool is_known =
        part->size <= sizeof bytes &&
        input_read_at(numbers->printer->job->in,
                      group->group.offset + part->offset, bytes, part->size,
                      &packed.size, &ignored) == QRES_OK &&
        qres_crc32c(0, bytes, packed.size) == part->checksum &&
        qres_roll_escapes(&escapes, &packed, group->group.row_count, &texts) ==
            QRES_OK;

    for (size_t i = 0; is_known && i < escapes.count; i++) {
        is_known =
            add_text_cell(numbers, qres_roll_text(&escapes, &texts, i), out);
    }
    qres_roll_free(&escapes);
    qres_buffer_free(&texts);
    return is_known;
}

static bool bound_text_column(struct qres_rows *rows, uint32_t index,
                              const struct indexed_group *group,
                              struct cell_range range,
                              struct qres_statistics *out) {
    uint32_t column = rows->printer.chosen[index];
    const struct qres_shape *shape =
        &rows->printer.table.group.column[column].shape;
    const struct qres_cell null_text = {shape->missing.text,
                                        shape->missing.size};
    const struct column_numbers numbers = files_rows_numbers(rows, index);
    const struct page_extent *escapes =
        page_directory_part(group, 2 * column + 2);
    int ulps = shape->nudged ? QRES_NUDGE_MAX : 0;
    int64_t bounds[2] = {range.low, range.high};

    if (numbers.kind == QRES_TEXT || shape->type == QRES_TYPE_BYTES ||
        files_rows_needs_texts(rows, index) ||
        (range.may_have_sentinel && may_have_part(group, 0))) {
        return false;
    }
    if (range.low <= range.high) {
        if (!column_numbers_bound(&numbers, shape, bounds)) {
            return false;
        }
        statistics_add(out, scalar_of_bits(numbers.kind, bounds[0], -ulps));
        statistics_add(out, scalar_of_bits(numbers.kind, bounds[1], ulps));
    }
    out->may_have_nulls = range.may_have_sentinel;
    return !range.may_have_sentinel ||
           ((!shape->absent || add_text_cell(&numbers, null_text, out)) &&
            (escapes == NULL ||
             add_escaped_cells(&numbers, group, escapes, out)));
}

/* ---- any table ---------------------------------------------------------- */

/* The row group that contains all these rows, or NULL. */
static const struct group_place *
find_enclosing(const struct printer *printer,
               const struct qres_row_group *part) {
    size_t at = printer_find_place(printer, part->first_row);

    return at < printer->index.places.count &&
                   at == printer_find_place(printer, part->first_row +
                                                         part->row_count - 1)
               ? &printer->index.places.items[at]
               : NULL;
}

static const struct indexed_group *
find_index_record(const struct printer *printer,
                  const struct group_place *place) {
    return place != NULL && printer->job->directory != NULL
               ? page_directory_find(printer->job->directory,
                                     place->group.offset, place->group.size)
               : NULL;
}

/* One byte of that part only says that the last row has no line ending. */
bool files_group_is_well_formed(const struct indexed_group *group) {
    return group != NULL && group->extents != NULL &&
           (!may_have_part(group, 0) ||
            page_directory_part(group, 0)->size == 1);
}

bool files_are_well_formed(const struct qres_file *file) {
    const struct group_index *index = &file->printer.index;
    const struct page_directory *directory;
    struct fault ignored = {0};
    bool are = true;

    if (file->printer.source.kind == SOURCE_CSV) {
        are = files_directory(file, &directory, &ignored) == QRES_OK;
        for (size_t i = 0; are && i < index->places.count; i++) {
            const struct qres_index_group *group =
                &index->places.items[i].group;

            are = files_group_is_well_formed(
                page_directory_find(directory, group->offset, group->size));
        }
    }
    return are;
}

bool files_rows_are_well_formed(const struct qres_rows *rows,
                                const struct qres_row_group *part) {
    const struct group_place *place = find_enclosing(&rows->printer, part);
    const struct indexed_group *group =
        find_index_record(&rows->printer, place);

    return rows->printer.source.kind != SOURCE_CSV
               ? place != NULL
               : files_group_is_well_formed(group) &&
                     !rows->printer.spelled.how.is_incomplete;
}

int files_rows_statistics(struct qres_rows *rows, uint32_t index,
                          const struct qres_row_group *part,
                          struct qres_statistics *out, struct fault *fault) {
    struct printer *printer = &rows->printer;
    const struct group_place *place = find_enclosing(printer, part);
    const struct indexed_group *group = find_index_record(printer, place);
    uint32_t column = printer->chosen[index];
    struct qres_statistics found = {0};
    struct cell_range range;
    int result;

    *out = statistics_unknown();
    if (group == NULL ||
        rows->fields[index].kind != rows->file->fields[column].kind) {
        return QRES_OK;
    }
    result = printer_adopt(printer, place, fault);
    if (result != QRES_OK ||
        group->column_count != printer->reader.schema.column_count) {
        return fault_code(fault, result);
    }
    range = find_cell_range(&printer->reader.schema.columns[column],
                            &group->columns[column]);
    if (printer->source.kind == SOURCE_CSV
            ? bound_text_column(rows, index, group, range, &found)
            : bound_typed_column(&printer->typed, column, group, range,
                                 &found)) {
        *out = found;
    }
    return QRES_OK;
}

bool files_rows_reach_bounds(const struct qres_rows *rows, uint32_t index,
                             const struct qres_row_group *part) {
    const struct printer *printer = &rows->printer;
    const struct group_place *place = find_enclosing(printer, part);

    return place != NULL && place->group.row_count == part->row_count &&
           (printer->source.kind != SOURCE_CSV ||
            !printer->table.group.column[printer->chosen[index]].shape.nudged);
}

int qres_file_statistics(const struct qres_file *file, const char *name,
                         struct qres_statistics *statistics,
                         struct qres_error *error) {
    const char *const names[] = {name, NULL};
    const struct qres_selection selection = {.names = names};
    struct files_locale locale;
    struct fault fault = {0};
    struct qres_rows *rows;
    int result;

    files_enter(&locale);
    result = files_rows_open(file, &selection, false, &rows, &fault);
    for (size_t i = 0;
         result == QRES_OK && i < file->printer.index.places.count; i++) {
        const struct group_place *place = &file->printer.index.places.items[i];
        const struct qres_row_group group = {0, place->first_row,
                                             place->group.row_count};

        result = files_rows_statistics(rows, 0, &group, &statistics[i], &fault);
    }
    qres_rows_close(rows);
    files_leave(&locale);
    return files_fail_at(file, &fault, error);
}
