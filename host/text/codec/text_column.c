/*
 * text_column.c: stores a column of strings as words or as a text page.
 *
 * Module: text/codec. Spec: spec/table.md 3.5.
 */
#include "text_codec_private.h"

#include "meaning.h"
#include "qres/file.h"
#include "text_shape.h"

#define TYPE_SAMPLE_COUNT 512

/* QRES_E_LIMIT if there are more than `limit` words. */
static int fill_words(struct qres_table_column *column,
                      const struct qres_cell *cells, uint32_t rows,
                      uint32_t limit, struct qres_text_forms *forms) {
    struct qres_words words = {0};
    int result = qres_words_find_all(&words, cells, rows, limit, column->cells);
    uint32_t nulls = 0;

    for (uint32_t row = 0; row < rows; row++) {
        nulls += cells[row].text == NULL;
    }
    column->missing_count = nulls;
    if (result == QRES_OK) {
        column->shape.kind = QRES_SHAPE_WORDS;
        column->shape.type = QRES_TYPE_I64;
        result = qres_words_sort(words.cells.items, words.count, column->cells,
                                 rows);
    }
    if (result == QRES_OK) {
        result = qres_buffer_varint(&column->text, words.count);
    }
    if (result == QRES_OK) {
        result = qres_strings_pack(words.cells.items, words.count, forms,
                                   &column->text);
    }
    qres_words_free(&words);
    return result;
}

/*
 * Type inference ignores how often a word occurs, so one stray word would turn
 * a dictionary of numbers or timestamps into text.
 */
static bool is_inferred_as_text(const struct qres_cell *cells, uint32_t rows) {
    struct qres_meaning_counts counts = {0};

    for (uint32_t row = 0; row < rows && row < TYPE_SAMPLE_COUNT; row++) {
        if (cells[row].text != NULL) {
            qres_meaning_count_cell(&counts, cells[row], 1);
        }
    }
    return qres_meaning_counts_are_settled(&counts);
}

int qres_text_column_fill(struct qres_table_column *column,
                          struct qres_cell *cells, uint32_t rows,
                          struct qres_text_forms *forms) {
    bool is_words = column->shape.kind == QRES_SHAPE_WORDS;
    size_t count = 0;
    int result = QRES_E_LIMIT;

    column->text.size = 0;
    /* These levels have seen only a sample, in which few words repeat. */
    if (is_words || forms->level >= QRES_LEVEL_ARCHIVE) {
        result = fill_words(column, cells, rows,
                            is_words ? rows : qres_words_limit(rows), forms);
    }
    if (result == QRES_E_LIMIT && is_inferred_as_text(cells, rows)) {
        result = fill_words(column, cells, rows, rows / 4 * 3, forms);
    }
    if (result != QRES_E_LIMIT) {
        return result;
    }
    column->missing_count = 0;
    for (uint32_t row = 0; row < rows; row++) {
        if (cells[row].text != NULL) {
            cells[count++] = cells[row];
        }
    }
    return qres_strings_pack(cells, count, forms, &column->text);
}
