/*
 * module_schema.c: logical types, categories and the strings of a column.
 *
 * Bindings: wasm.
 */
#include "files_rows.h"
#include "module.h"
#include "table_batch.h"

/* The strings that were read last, and the view that qres.ts takes of them. */
static struct batch_column strings;
static struct module_strings {
    const uint8_t *bytes;
    const int64_t *ends;  /* [count + 1] */
    const uint8_t *marks; /* [count]; 0: null */
    size_t count;
} lent;

static const struct module_strings *lend_strings(int result) {
    if (result != QRES_OK) {
        (void)files_fail_early(NULL, &module_error);
        return NULL;
    }
    lent = (struct module_strings){strings.values.data, strings.ends.items,
                                   strings.marks.data,
                                   batch_column_rows(&strings)};
    return &lent;
}

EXPORT("strings_free") void module_strings_free(void) {
    batch_column_free(&strings);
}

/* 0: type, 1: time unit, 2: precision, 3: scale, 4: 0 without categories, 1
 * with unordered ones, 2 with ordered ones. */
EXPORT("logical")
uint32_t module_logical(const struct module_table *table, uint32_t column,
                        uint32_t what) {
    const struct qres_logical *logical =
        &qres_file_logical(table->file)[column];
    const uint64_t parts[] = {
        logical->type, logical->time_unit, logical->precision, logical->scale,
        logical->categories == NULL ? 0u : 1u + (logical->is_ordered != 0)};

    return what < sizeof parts / sizeof *parts ? (uint32_t)parts[what] : 0;
}

/* The categories of a column that has some, as text. NULL: module_error. */
EXPORT("categories")
const struct module_strings *module_categories(const struct module_table *table,
                                               uint32_t column) {
    static const struct batch_type text = {.kind = QRES_TEXT};
    const struct qres_logical *logical =
        &qres_file_logical(table->file)[column];
    const struct batch_view view = {
        batch_type_of(&table->info->fields[column], logical),
        logical->categories, (size_t)logical->category_count};
    size_t row;
    int result = batch_column_reset(&strings, QRES_TEXT);

    return lend_strings(
        result == QRES_OK ? batch_cast(&view, &text, &strings, &row) : result);
}

/* Unlike batch_column_append alone, keeps the text of a null, such as NA. */
static int append_cells(const struct qres_cells *cells, size_t count) {
    struct qres_cells unmarked = *cells;
    size_t before = batch_column_rows(&strings);

    unmarked.present = NULL;
    RETURN_IF_ERROR(batch_column_append(&strings, &unmarked, 0, count));
    for (size_t i = 0; i < count; i++) {
        strings.marks.data[before + i] = batch_is_present(cells, i);
    }
    return QRES_OK;
}

/* The cells of any column, as text. NULL: module_error. */
EXPORT("texts")
const struct module_strings *module_texts(struct module_table *table,
                                          uint32_t column) {
    const char *names[] = {table->info->fields[column].name, NULL};
    const struct qres_selection selection = {.names = names,
                                             .as = QRES_AS_TEXT};
    const struct qres_batch *batch;
    struct qres_rows *rows = NULL;
    int stored = batch_column_reset(&strings, QRES_TEXT);
    int result = qres_file_read(table->file, &selection, &rows, &module_error);

    while (result == QRES_OK && stored == QRES_OK) {
        result = qres_rows_next(rows, &batch, &module_error);
        if (result != QRES_OK || batch->row_count == 0) {
            break;
        }
        module_note_encoding(table, &rows->printer);
        stored = append_cells(batch->cells, (size_t)batch->row_count);
    }
    qres_rows_close(rows);
    return result == QRES_OK ? lend_strings(stored) : NULL;
}
