/*
 * module_schema.c: logical types, categories and the strings of a column.
 *
 * Bindings: wasm.
 */
#include <stdlib.h>
#include <string.h>

#include "files_rows.h"
#include "module.h"
#include "table_batch.h"
#include "typed_page.h"

/* The strings that were read last, and the view that qres.ts takes of them. */
static struct batch_column strings;
static struct u32_array codes;
static struct module_strings {
    const uint8_t *bytes;
    const int64_t *ends; /* [count + 1] */
    size_t count;
    /* Of texts: for each row, twice its string's index, plus 1 unless null. */
    const uint32_t *codes;
    size_t row_count;
} lent;

static const struct module_strings *lend_strings(int result) {
    if (result != QRES_OK) {
        (void)files_fail_early(NULL, &module_error);
        return NULL;
    }
    lent = (struct module_strings){strings.values.data, strings.ends.items,
                                   batch_column_rows(&strings), codes.items,
                                   codes.count};
    return &lent;
}

EXPORT("strings_free") void module_strings_free(void) {
    batch_column_free(&strings);
    ARRAY_FREE(&codes);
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

/* Finds the distinct strings of a batch. Keeps the text of a null, like NA. */
static int index_cells(const struct batch_column *column, uint32_t count,
                       uint32_t *indices) {
    const struct qres_cells all = {column->values.data, NULL,
                                   column->ends.items};
    struct typed_page_work work = {0};
    int64_t *found = malloc(count * sizeof *found);
    int result = found != NULL
                     ? typed_page_index(
                           &work, &(struct typed_slice){&all, 0, count}, found)
                     : QRES_E_MEMORY;

    for (uint32_t i = 0; result == QRES_OK && i < count; i++) {
        indices[i] = (uint32_t)found[i];
    }
    for (uint32_t i = 0; result == QRES_OK && i < work.words.count; i++) {
        const struct series_value word =
            value_of_text(work.words.cells.items[i]);

        result = batch_column_put(&strings, &word);
    }
    typed_page_free(&work);
    free(found);
    return result;
}

/* Takes the rows of a batch, and its stored dictionary if it has kept one. */
static int append_cells(struct batch_column *column, uint32_t count) {
    const struct batch_column *words = column->words;
    uint32_t first = (uint32_t)batch_column_rows(&strings);
    uint32_t *added;

    RETURN_IF_ERROR(ARRAY_EXTEND(&codes, count));
    added = codes.items + codes.count - count;
    if (column->has_words) {
        memcpy(added, column->values.data, count * sizeof *added);
        RETURN_IF_ERROR(
            batch_column_copy(&strings, words, 0, batch_column_rows(words)));
    } else {
        RETURN_IF_ERROR(index_cells(column, count, added));
    }
    for (uint32_t i = 0; i < count; i++) {
        added[i] = 2 * (first + added[i]) + column->marks.data[i];
    }
    return batch_column_reset(column, QRES_TEXT);
}

/* The cells of any column, as a dictionary of texts. NULL: module_error. */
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

    codes.count = 0;
    while (result == QRES_OK && stored == QRES_OK) {
        rows->columns.of->allows_words = true;
        result = qres_rows_next(rows, &batch, &module_error);
        if (result != QRES_OK || batch->row_count == 0) {
            break;
        }
        module_note_encoding(table, &rows->printer);
        stored = append_cells(rows->columns.of, (uint32_t)batch->row_count);
    }
    qres_rows_close(rows);
    return result == QRES_OK ? lend_strings(stored) : NULL;
}
