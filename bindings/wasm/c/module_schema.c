/*
 * module_schema.c: logical types, categories and the strings of a column.
 *
 * Bindings: wasm.
 */
#include "files_rows.h"
#include "module.h"
#include "table_batch.h"
#include "text_shape.h"

#define RUN_COUNT 256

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

/* Finds the distinct strings of one batch at a time. */
struct word_finder {
    struct qres_words words;
    struct qres_buffer text; /* the batch's, with the padding that words need */
};

/* Adds a code for each of at most RUN_COUNT rows. */
static int append_run(struct word_finder *finder,
                      const struct qres_cells *cells, size_t first,
                      size_t count) {
    const int64_t *offsets = cells->offsets + first;
    struct qres_cell run[RUN_COUNT];
    int64_t indices[RUN_COUNT];
    size_t before = codes.count;

    for (size_t i = 0; i < count; i++) {
        run[i] = (struct qres_cell){finder->text.data + offsets[i],
                                    (size_t)(offsets[i + 1] - offsets[i])};
    }
    RETURN_IF_ERROR(
        qres_words_find_all(&finder->words, run, count, UINT32_MAX, indices));
    RETURN_IF_ERROR(ARRAY_EXTEND(&codes, count));
    for (size_t i = 0; i < count; i++) {
        uint32_t word = (uint32_t)(batch_column_rows(&strings) + indices[i]);

        codes.items[before + i] = 2 * word + batch_is_present(cells, first + i);
    }
    return QRES_OK;
}

/* Keeps the text of a null, such as NA. */
static int append_cells(struct word_finder *finder,
                        const struct qres_cells *cells, size_t count) {
    finder->text.size = 0;
    RETURN_IF_ERROR(qres_buffer_put(&finder->text, cells->values,
                                    (size_t)cells->offsets[count]));
    RETURN_IF_ERROR(qres_buffer_put(&finder->text, NULL, sizeof(uint64_t)));
    RETURN_IF_ERROR(qres_words_reset(&finder->words, RUN_COUNT));
    for (size_t first = 0; first < count; first += RUN_COUNT) {
        size_t left = count - first;

        RETURN_IF_ERROR(append_run(finder, cells, first,
                                   left < RUN_COUNT ? left : RUN_COUNT));
    }
    for (uint32_t i = 0; i < finder->words.count; i++) {
        const struct series_value word = {.type = SERIES_STRING,
                                          .text = finder->words.cells.items[i]};

        RETURN_IF_ERROR(batch_column_put(&strings, &word));
    }
    return QRES_OK;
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
    struct word_finder finder = {0};
    int stored = batch_column_reset(&strings, QRES_TEXT);
    int result = qres_file_read(table->file, &selection, &rows, &module_error);

    codes.count = 0;
    while (result == QRES_OK && stored == QRES_OK) {
        result = qres_rows_next(rows, &batch, &module_error);
        if (result != QRES_OK || batch->row_count == 0) {
            break;
        }
        module_note_encoding(table, &rows->printer);
        stored = append_cells(&finder, batch->cells, (size_t)batch->row_count);
    }
    qres_words_free(&finder.words);
    qres_buffer_free(&finder.text);
    qres_rows_close(rows);
    return result == QRES_OK ? lend_strings(stored) : NULL;
}
