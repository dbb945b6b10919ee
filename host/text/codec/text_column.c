/*
 * text_column.c: stores a column of strings as words or as a text page.
 *
 * Module: text/codec. Spec: spec/table.md 3.5.
 */
#include "text_codec_private.h"

#include "fault.h"
#include "internal/effort.h"
#include "meaning.h"
#include "qres/file.h"
#include "text_shape.h"

#define TYPE_SAMPLE_COUNT 512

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

uint32_t qres_text_column_word_limit(const struct qres_table_column *column,
                                     uint32_t rows, unsigned level) {
    /* The shape may come from a sample, in which few words repeat. */
    return column->shape.kind == QRES_SHAPE_WORDS ? rows
           : qres_effort_from_level(level)->unsampled_rows != 0
               ? qres_words_limit(rows)
               : 0;
}

/* QRES_E_LIMIT if the column has too many words. */
static int find_column_words(struct qres_words *words,
                             struct qres_table_column *column,
                             const struct qres_cell *cells, uint32_t rows,
                             unsigned level) {
    uint32_t few = qres_text_column_word_limit(column, rows, level);
    uint32_t limit = few > rows / 4 * 3 ? few : rows / 4 * 3;
    int result = qres_words_find_all(words, cells, rows, limit, column->cells);

    return result == QRES_OK && (few == 0 || words->count > few) &&
                   !is_inferred_as_text(cells, rows)
               ? QRES_E_LIMIT
               : result;
}

int qres_text_column_put_words(struct qres_table_column *column,
                               struct qres_words *words, uint32_t rows,
                               struct qres_text_forms *forms) {
    uint32_t nulls = 0;

    for (uint32_t row = 0; row < rows; row++) {
        nulls += column->cells[row] < 0;
    }
    column->missing_count = nulls;
    column->shape.kind = QRES_SHAPE_WORDS;
    column->shape.type = QRES_TYPE_I64;
    column->text.size = 0;
    RETURN_IF_ERROR(
        qres_words_sort(words->cells.items, words->count, column->cells, rows));
    RETURN_IF_ERROR(qres_buffer_varint(&column->text, words->count));
    return qres_strings_pack(words->cells.items, words->count, forms,
                             &column->text);
}

int qres_text_column_fill(struct qres_table_column *column,
                          struct qres_cell *cells, uint32_t rows,
                          struct qres_text_forms *forms) {
    struct qres_words words = {0};
    size_t count = 0;
    int result = find_column_words(&words, column, cells, rows, forms->level);

    if (result == QRES_OK) {
        result = qres_text_column_put_words(column, &words, rows, forms);
    }
    qres_words_free(&words);
    if (result != QRES_E_LIMIT) {
        return result;
    }
    column->text.size = 0;
    column->missing_count = 0;
    for (uint32_t row = 0; row < rows; row++) {
        if (cells[row].text != NULL) {
            cells[count++] = cells[row];
        }
    }
    return qres_strings_pack(cells, count, forms, &column->text);
}
