/*
 * joined_layouts.c: finds repeated header rows and short rows in joined files.
 *
 * Module: file/append.
 */
#include <stdlib.h>

#include "data_run.h"
#include "joined.h"

static int detect_dialect(struct joined *joined, struct qres_dialect *dialect) {
    struct qres_row_reader rows = {.read = joined_read, .context = joined};
    int result = qres_row_reader_fill(&rows, QRES_TABLE_HEAD_MAX);

    if (result == QRES_OK &&
        qres_data_run_needs_more(
            (struct qres_cell){rows.text.data, rows.text.size},
            &joined->table.choice)) {
        result = qres_row_reader_fill(&rows, QRES_LONG_LOOK_SIZE);
    }
    if (result == QRES_OK) {
        result =
            qres_dialect_detect_as(dialect, &joined->table.choice,
                                   rows.text.data, rows.text.size, rows.ended);
    }
    qres_row_reader_free(&rows);
    return result;
}

/* QRES_E_RANGE if the file is joined as it is. */
static int scan(struct joined *joined, const struct joined_part *part,
                struct joined_layouts *layouts) {
    struct qres_layout_guard guard = {0};
    uint64_t offset = joined->in.offset;
    int result;

    joined_begin(joined, part);
    result = detect_dialect(joined, &layouts->first);
    input_seek(&joined->in, offset);
    if (result != QRES_OK || layouts->first.separator == 0 ||
        !layouts->first.header) {
        return result != QRES_OK ? result : QRES_E_RANGE;
    }
    joined_begin(joined, part);
    result = qres_layout_guard_open(&guard, &layouts->first);
    if (result == QRES_OK) {
        result = qres_layout_guard_scan(&guard, joined_read, joined);
    }
    input_seek(&joined->in, offset);
    layouts->columns = guard.tracker.columns;
    guard.tracker.columns = (struct qres_layout_columns){0};
    if (result == QRES_OK) {
        result = guard.differs || guard.is_truncated
                     ? qres_layout_columns_dialect(&layouts->columns,
                                                   &layouts->all, NULL)
                     : QRES_E_RANGE;
    }
    qres_layout_guard_close(&guard);
    return result;
}

int joined_find_layouts(struct joined *joined, struct joined_part *part) {
    struct joined_layouts *layouts;
    int result;

    /* Generated text and JSON have a single header row. */
    if (joined->table.choice.separator != 0 ||
        (part->rewrite.kind != QRES_REWRITE_BYTES &&
         part->rewrite.kind != QRES_REWRITE_SPACES)) {
        return QRES_OK;
    }
    layouts = calloc(1, sizeof *layouts);
    if (layouts == NULL) {
        return QRES_E_MEMORY;
    }
    result = scan(joined, part, layouts);
    part->layouts = layouts;
    if (result != QRES_OK) {
        joined_free_layouts(part);
    }
    return result == QRES_E_RANGE ? QRES_OK : result;
}

void joined_free_layouts(struct joined_part *part) {
    if (part->layouts != NULL) {
        qres_layout_columns_free(&part->layouts->columns);
        qres_dialect_free(&part->layouts->first);
        qres_dialect_free(&part->layouts->all);
        free(part->layouts);
        part->layouts = NULL;
    }
}
