/*
 * table_check.c: whether the groups of a table give their text back.
 *
 * Module: file/write. Spec: spec/table.md 1, 6.
 */
#include "file_write_private.h"

#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "native_only.h"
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
    RETURN_IF_ERROR(qres_dialect_pack(dialect, &check->packed));
    RETURN_IF_ERROR(qres_dialect_unpack(&check->dialect, check->packed.data,
                                        check->packed.size));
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

/* A malformed row has one span. Only for tables of several columns. */
static bool is_malformed_row(const struct qres_table_group *group, size_t row) {
    return group->odd.size > 1 &&
           group->spans[row * group->columns + 1].from == 0;
}

static int compare_malformed_rows(struct qres_roll odd,
                                  const struct qres_buffer *text,
                                  const struct qres_table_group *group) {
    for (uint32_t row = 0; group->odd.size > 1 && row < group->rows; row++) {
        struct qres_cell line;

        if (is_malformed_row(group, row) &&
            !(qres_roll_take(&odd, row, text, &line) &&
              qres_cell_same(line, qres_group_source_cell(group, row, 0)))) {
            return QRES_E_STATE;
        }
    }
    return odd.next == odd.count ? QRES_OK : QRES_E_STATE;
}

static int compare_strings(const struct qres_column_cells *cells,
                           const struct qres_table_group *group,
                           uint32_t index) {
    const uint32_t *ends = cells->texts.ends.items;
    bool is_words = cells->column->shape.kind == QRES_SHAPE_WORDS;
    uint64_t next = 0;

    for (uint32_t row = 0; row < group->rows; row++) {
        uint64_t at;

        qres_group_prefetch(group, index, row);
        if (is_malformed_row(group, row)) {
            continue;
        }
        at = is_words ? (uint64_t)cells->column->cells[row] : next++;
        if (at >= cells->texts.count ||
            !qres_cell_same_in_text(
                (struct qres_cell){cells->text->data + ends[at],
                                   ends[at + 1] - ends[at]},
                qres_group_source_cell(group, row, index))) {
            return QRES_E_STATE;
        }
    }
    return QRES_OK;
}

/* Whether two rows have the same number, ULP offset and source text. */
static bool repeats_number(const struct qres_column_cells *cells,
                           const struct qres_table_group *group, uint32_t index,
                           uint32_t row, uint32_t earlier) {
    const int64_t *numbers = cells->column->cells;
    const uint8_t *offsets = cells->ulp_offsets.data;

    return numbers[row] != cells->missing && numbers[row] == numbers[earlier] &&
           (offsets == NULL || offsets[row] == offsets[earlier]) &&
           qres_cell_same_in_text(
               qres_group_source_cell(group, row, index),
               qres_group_source_cell(group, earlier, index));
}

/* The first row is included, as a test of the stored shape. */
static int compare_general_cells(struct qres_column_cells *cells,
                                 const struct qres_table_group *group,
                                 uint32_t index) {
    const struct u32_array *general = &group->column[index].general_rows;
    const struct qres_buffer *offsets = &cells->ulp_offsets;
    uint32_t printed[1u << QRES_CELL_CACHE_BITS] = {0}; /* rows, from 1 */
    size_t offset_count = 0;

    if (!is_malformed_row(group, 0) &&
        (general->count == 0 || general->items[0] != 0)) {
        RETURN_IF_ERROR(compare_source_cell(cells, group, 0, index));
    }
    for (size_t i = 0; i < general->count; i++) {
        uint32_t row = general->items[i];
        uint32_t *earlier = &printed[qres_cell_cache_index(
            qres_group_source_cell(group, row, index))];

        qres_group_prefetch_listed(group, index, general, i);
        if (!NATIVE_ONLY(*earlier != 0) ||
            !repeats_number(cells, group, index, row, *earlier - 1)) {
            RETURN_IF_ERROR(compare_source_cell(cells, group, row, index));
            *earlier = row + 1;
        }
        offset_count += offsets->size != 0 && offsets->data[row] != 0;
    }
    /* No other cell may have a ULP offset. */
    for (size_t row = 0; row < offsets->size; row++) {
        offset_count -= offsets->data[row] != 0;
    }
    return offset_count == 0 ? QRES_OK : QRES_E_STATE;
}

struct column_checks {
    const struct qres_table_group *stored;
    const struct qres_table_group *source;
    struct qres_roll odd;
    struct qres_buffer odd_text;
    bool has_failed[QRES_WORKERS_MAX];
};

static void check_general_column(void *context, uint32_t index,
                                 uint32_t worker) {
    static const uint8_t slack[8] = {0};
    struct column_checks *checks = context;
    const struct qres_table_group *group = checks->source;
    const struct qres_table_column *column = &checks->stored->column[index];
    struct qres_column_cells cells = {0};
    struct qres_buffer text = {0};
    /* The reader of ULP offsets expects the malformed rows in the text. */
    int result =
        qres_buffer_put(&text, checks->odd_text.data,
                        column->shape.nudged ? checks->odd_text.size : 0);

    if (result == QRES_OK) {
        result = qres_column_cells_open(&cells, column, group->rows,
                                        &checks->odd, &text);
    }
    if (result == QRES_OK) {
        result = qres_buffer_put(&text, slack, sizeof slack);
    }
    if (result == QRES_OK) {
        result = column->shape.kind >= QRES_SHAPE_WORDS
                     ? compare_strings(&cells, group, index)
                     : compare_general_cells(&cells, group, index);
    }
    checks->has_failed[worker] |=
        result != QRES_OK || cells.escapes.next != cells.escapes.count;
    qres_column_cells_close(&cells);
    qres_buffer_free(&text);
}

/*
 * Omits delimiters, line endings, null markers and the cells that
 * qres_cell_run_read accepted. The property tests in test_table_cells.c and
 * test_host_file_check.c show that these print as they were read.
 */
static int check_general_cells(const struct table_check *check,
                               const struct qres_table_group *group) {
    const struct qres_buffer *flags = &check->group.odd;
    struct column_checks checks = {.stored = &check->group, .source = group};
    int result;

    if ((flags->size != 0 ? flags->data[0] : 0) != group->is_open ||
        (group->odd.size > 1 && !NATIVE_ONLY(group->columns > 1))) {
        return QRES_E_STATE;
    }
    result = qres_odd_rows_open(&checks.odd, &check->group, &checks.odd_text);
    if (result == QRES_OK) {
        result = compare_malformed_rows(checks.odd, &checks.odd_text, group);
    }
    if (result == QRES_OK) {
        qres_threads_run(&check->crew, check_general_column, &checks,
                         group->columns);
    }
    for (uint32_t i = 0; i < QRES_WORKERS_MAX; i++) {
        result = checks.has_failed[i] ? QRES_E_STATE : result;
    }
    qres_roll_free(&checks.odd);
    qres_buffer_free(&checks.odd_text);
    return result;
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
    /* If the short check fails, the complete one decides. */
    if (result == QRES_OK && check->trusts_parser && !is_rounded &&
        check_general_cells(check, group) == QRES_OK) {
        return QRES_OK;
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
    qres_buffer_free(&check->packed);
    qres_buffer_free(&check->note);
    qres_dialect_free(&check->dialect);
}
