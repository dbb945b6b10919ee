/*
 * table_check.c: whether the groups of a table give their text back.
 *
 * Module: file/write. Spec: spec/table.md 1, 6.
 */
#include "file_write_private.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "text_shape.h"
#include "thread_pool.h"

static int compare(void *context, const uint8_t *text, size_t size) {
    struct table_check *check = context;

    if (check->expected == NULL) {
        return QRES_OK;
    }
    if (size > check->left || memcmp(text, check->expected, size) != 0) {
        return QRES_E_STATE;
    }
    check->expected += size;
    check->left -= size;
    return QRES_OK;
}

static int expect_end(struct table_check *check) {
    int result = qres_table_decoder_finish(check->decoder);

    return result == QRES_OK && check->left != 0 ? QRES_E_STATE : result;
}

int table_check_open(struct table_check *check,
                     const struct qres_dialect *dialect) {
    RETURN_IF_ERROR(qres_dialect_pack(dialect, &check->note));
    RETURN_IF_ERROR(qres_dialect_unpack(&check->dialect, check->note.data,
                                        check->note.size));
    RETURN_IF_ERROR(qres_table_group_open(&check->group, dialect->columns));
    RETURN_IF_ERROR(qres_table_decoder_open(&check->decoder, &check->dialect,
                                            compare, check));
    check->expected = dialect->head.data;
    check->left = dialect->head.size;
    return expect_end(check);
}

/* The shape through its bytes; the cells are the encoder's to check. */
static int read_column(struct table_check *check,
                       const struct qres_table_column *from,
                       struct qres_table_column *column) {
    int result;

    check->note.size = 0;
    result = qres_shape_pack(&from->shape, &check->note);
    if (result == QRES_OK) {
        result = qres_shape_unpack(&column->shape, check->note.data,
                                   check->note.size);
    }
    column->cells = from->cells;
    column->text.size = 0;
    return result == QRES_OK && from->shape.type == QRES_TYPE_BYTES
               ? qres_buffer_put(&column->text, from->text.data,
                                 from->text.size)
               : result;
}

static int compare_source_cell(struct qres_column_cells *cells,
                               const struct qres_table_group *group,
                               uint32_t row, uint32_t index) {
    uint8_t room[QRES_SHAPE_CELL_MAX];
    struct qres_cell cell;

    RETURN_IF_ERROR(qres_column_cells_take(cells, row, room, &cell));
    return qres_cell_same(cell, qres_group_source_cell(group, row, index))
               ? QRES_OK
               : QRES_E_STATE;
}

static int compare_words(const struct qres_column_cells *cells,
                         const struct qres_table_group *group, uint32_t index) {
    const uint32_t *ends = cells->texts.ends.items;

    for (uint32_t row = 0; row < group->rows; row++) {
        struct qres_cell cell = qres_group_source_cell(group, row, index);
        uint64_t word = (uint64_t)cells->column->cells[row];

        if (word >= cells->texts.count ||
            ends[word + 1] - ends[word] != cell.size ||
            (cell.size != 0 && memcmp(cells->text->data + ends[word], cell.text,
                                      cell.size) != 0)) {
            return QRES_E_STATE;
        }
    }
    return QRES_OK;
}

/* The first row is included, as a test of the stored shape. */
static int compare_general_cells(struct qres_column_cells *cells,
                                 const struct qres_table_group *group,
                                 uint32_t index) {
    const struct qres_table_column *column = &group->column[index];
    const struct u32_array *general = &column->general_rows;
    uint32_t first_rows =
        column->shape.kind == QRES_SHAPE_TEXT ? group->rows : 1;
    uint8_t *offsets = cells->ulp_offsets.data;

    if (column->shape.kind == QRES_SHAPE_WORDS) {
        RETURN_IF_ERROR(compare_words(cells, group, index));
    }
    for (uint32_t row = 0; row < first_rows; row++) {
        RETURN_IF_ERROR(compare_source_cell(cells, group, row, index));
    }
    for (size_t i = 0; i < general->count; i++) {
        uint32_t row = general->items[i];

        RETURN_IF_ERROR(row != 0 ? compare_source_cell(cells, group, row, index)
                                 : QRES_OK);
        if (offsets != NULL) {
            offsets[row] = 0;
        }
    }
    QRES_ASSERT(offsets != NULL || cells->ulp_offsets.size == 0);
    /* No other cell may have a ULP offset or an escape. */
    for (size_t row = 0; row < cells->ulp_offsets.size; row++) {
        if (cells->ulp_offsets.data[row] != 0) {
            return QRES_E_STATE;
        }
    }
    return cells->escapes.next == cells->escapes.count ? QRES_OK : QRES_E_STATE;
}

struct column_checks {
    const struct qres_table_group *stored;
    const struct qres_table_group *source;
    int results[QRES_WORKERS_MAX]; /* the first error of each worker */
};

static void check_general_column(void *context, uint32_t index,
                                 uint32_t worker) {
    struct column_checks *checks = context;
    const struct qres_roll no_odd_rows = {0};
    struct qres_column_cells cells = {0};
    struct qres_buffer text = {0};
    int result =
        qres_column_cells_open(&cells, &checks->stored->column[index],
                               checks->source->rows, &no_odd_rows, &text);

    if (result == QRES_OK) {
        result = compare_general_cells(&cells, checks->source, index);
    }
    if (checks->results[worker] == QRES_OK) {
        checks->results[worker] = result;
    }
    qres_column_cells_close(&cells);
    qres_buffer_free(&text);
}

/*
 * Omits null markers and the cells that qres_cell_run_read accepted, which
 * print as they were read. The group must have no odd rows.
 */
static int check_general_cells(const struct table_check *check,
                               const struct qres_table_group *group) {
    struct column_checks checks = {&check->group, group, {0}};
    int result = QRES_OK;

    qres_threads_run(&check->crew, check_general_column, &checks,
                     group->columns);
    for (uint32_t i = 0; result == QRES_OK && i < QRES_WORKERS_MAX; i++) {
        result = checks.results[i];
    }
    return result == QRES_OK || result == QRES_E_MEMORY ? result : QRES_E_STATE;
}

static int table_check_group(struct table_check *check,
                             const struct qres_table_group *group,
                             const struct qres_buffer *side, bool is_rounded) {
    int result = QRES_OK;

    check->group.rows = group->rows;
    for (uint32_t i = 0; result == QRES_OK && i < group->columns; i++) {
        result = read_column(check, &group->column[i], &check->group.column[i]);
    }
    if (result == QRES_OK) {
        result = side_unpack(&check->group, side->data, side->size);
    }
    if (result == QRES_OK && check->trusts_parser && !is_rounded &&
        check->group.odd.size == group->is_open) {
        return check_general_cells(check, group);
    }
    check->expected = is_rounded ? NULL : group->text;
    check->left = is_rounded ? 0 : group->text_size;
    if (result == QRES_OK) {
        result = qres_table_decoder_group(check->decoder, &check->group);
    }
    if (result == QRES_OK) {
        result = expect_end(check);
    }
    if (result != QRES_OK) {
        check->expected = NULL; /* what is held back is of no use */
        result = qres_table_decoder_finish(check->decoder) != QRES_OK ||
                         result == QRES_E_MEMORY
                     ? QRES_E_MEMORY
                     : QRES_E_STATE;
    }
    return result;
}

int table_check_side(struct table_check *check,
                     const struct qres_table_group *group,
                     struct qres_buffer *side, bool is_rounded) {
    int result;

    side->size = 0;
    result = side_pack(group, side);
    return result == QRES_OK && !check->is_off
               ? table_check_group(check, group, side, is_rounded)
               : result;
}

void table_check_close(struct table_check *check) {
    qres_table_decoder_close(check->decoder);
    for (uint32_t i = 0; i < check->group.columns; i++) {
        check->group.column[i].cells = NULL; /* borrowed */
    }
    qres_table_group_free(&check->group);
    qres_buffer_free(&check->note);
    qres_dialect_free(&check->dialect);
}
