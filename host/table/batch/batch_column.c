/*
 * batch_column.c: a growable column of values.
 *
 * Module: table/batch.
 */
#include "table_batch.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "fault.h"
#include "native_only.h"
#include "utf8.h"

#define WIDE_MOVE_SIZE 32 /* bytes */

int batch_column_reset(struct batch_column *column, uint64_t kind) {
    const int64_t zero = 0;
    int result;

    column->kind = kind;
    column->width = batch_width(kind);
    column->has_words = false;
    column->values.size = 0;
    column->ends.count = 0;
    column->marks.size = 0;
    /* No buffer is NULL, even without rows. */
    result = ARRAY_PUSH(&column->ends, zero);
    if (result == QRES_OK) {
        result = qres_buffer_put(&column->values, &zero, sizeof zero);
    }
    if (result == QRES_OK) {
        result = qres_buffer_put(&column->marks, &zero, 1);
    }
    column->values.size = 0;
    column->marks.size = 0;
    return result;
}

static void free_column_buffers(struct batch_column *column) {
    batch_buffer_free(&column->values);
    ARRAY_FREE(&column->ends);
    qres_buffer_free(&column->marks);
    qres_buffer_free(&column->bits);
}

void batch_column_free(struct batch_column *column) {
    free_column_buffers(column);
    if (NATIVE_ONLY(column->words != NULL)) {
        free_column_buffers(column->words);
        free(column->words);
        column->words = NULL;
    }
}

/* ---- adding rows -------------------------------------------------------- */

static int add_string(struct batch_column *column, struct qres_cell text) {
    int result = text.size != 0
                     ? qres_buffer_put(&column->values, text.text, text.size)
                     : QRES_OK;
    int64_t end = (int64_t)column->values.size;

    return result == QRES_OK ? ARRAY_PUSH(&column->ends, end) : result;
}

static int add_number(struct batch_column *column,
                      const struct series_value *value) {
    bool is_null = value->type == SERIES_NULL;
    double wide = is_null ? (double)NAN : value->real;
    int64_t integer = value->integer;
    uint8_t bytes[sizeof integer];

    if (column->kind == QRES_F64) {
        return qres_buffer_put(&column->values, &wide, sizeof wide);
    }
    if (column->kind == QRES_F32) {
        float narrow = (float)wide;

        return qres_buffer_put(&column->values, &narrow, sizeof narrow);
    }
    if (is_null) {
        integer = batch_is_time(column->kind) ? INT64_MIN : 0;
    }
    batch_store(column->kind, &integer, 1, bytes);
    return qres_buffer_put(&column->values, bytes, column->width);
}

int batch_column_put(struct batch_column *column,
                     const struct series_value *value) {
    uint8_t mark = value->type != SERIES_NULL;
    struct qres_cell text = {value->text.text, mark ? value->text.size : 0};
    int result = column->width == 0 ? add_string(column, text)
                                    : add_number(column, value);

    return result == QRES_OK ? qres_buffer_put(&column->marks, &mark, 1)
                             : result;
}

int batch_column_repeat(struct batch_column *column, size_t count) {
    size_t rows = batch_column_rows(column);
    int64_t *ends = column->ends.items;
    size_t end_count = column->width == 0 ? count : 0;
    size_t start = column->width == 0 ? (size_t)ends[rows - 1]
                                      : (rows - 1) * column->width;
    size_t size = column->values.size - start;
    size_t total = (count + 1) * size;

    if (qres_buffer_put(&column->values, NULL, count * size) != QRES_OK ||
        ARRAY_EXTEND(&column->ends, end_count) != QRES_OK ||
        qres_buffer_put(&column->marks, NULL, count) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    for (size_t done = size; done < total; done *= 2) {
        uint8_t *text = column->values.data + start;

        memcpy(text + done, text, done < total - done ? done : total - done);
    }
    ends = column->ends.items;
    for (size_t i = 0; i < end_count; i++) {
        ends[rows + 1 + i] = (int64_t)(start + (i + 2) * size);
    }
    memset(column->marks.data + rows, column->marks.data[rows - 1], count);
    return QRES_OK;
}

uint64_t batch_strings_size(const struct qres_cells *cells, uint64_t first,
                            uint64_t count) {
    const int64_t *offsets = cells->offsets;
    uint64_t size = 0;

    if (cells->present == NULL) {
        return (uint64_t)(offsets[first + count] - offsets[first]);
    }
    for (uint64_t i = first; i < first + count && size <= UINT32_MAX; i++) {
        size += batch_is_present(cells, i)
                    ? (uint64_t)(offsets[i + 1] - offsets[i])
                    : 0;
    }
    return size;
}

/* Copies runs of strings, which end where a null has text. */
static int append_strings(struct batch_column *column,
                          const struct qres_cells *cells, uint64_t first,
                          size_t count) {
    const uint8_t *values = cells->values;
    const int64_t *offsets = cells->offsets + first;
    int64_t *ends;

    RETURN_IF_ERROR(ARRAY_EXTEND(&column->ends, count));
    ends = column->ends.items + column->ends.count - count;
    for (size_t i = 0; i < count; i++) {
        int64_t start = offsets[i];
        int64_t before = (int64_t)column->values.size;

        for (; i < count && (batch_is_present(cells, first + i) ||
                             offsets[i + 1] == offsets[i]);
             i++) {
            ends[i] = before + (offsets[i + 1] - start);
        }
        if (i < count) {
            ends[i] = before + (offsets[i] - start);
        }
        if (offsets[i] != start) {
            RETURN_IF_ERROR(qres_buffer_put(&column->values, values + start,
                                            (size_t)(offsets[i] - start)));
        }
    }
    return QRES_OK;
}

int batch_column_append(struct batch_column *column,
                        const struct qres_cells *cells, uint64_t first,
                        size_t count) {
    const uint8_t *values = cells->values;
    size_t before = column->marks.size;
    int result;

    if (count == 0) {
        return QRES_OK;
    }
    result =
        column->width == 0
            ? append_strings(column, cells, first, count)
            : qres_buffer_put(&column->values, values + first * column->width,
                              count * column->width);
    if (result == QRES_OK) {
        result = qres_buffer_put(&column->marks, NULL, count);
    }
    if (result != QRES_OK) {
        return result;
    }
    memset(column->marks.data + before, 1, count);
    for (size_t i = 0; cells->present != NULL && i < count; i++) {
        column->marks.data[before + i] = batch_is_present(cells, first + i);
    }
    return QRES_OK;
}

int batch_column_copy(struct batch_column *column,
                      const struct batch_column *from, size_t first,
                      size_t count) {
    const struct qres_cells all = {from->values.data, NULL, from->ends.items};

    RETURN_IF_ERROR(batch_column_append(column, &all, first, count));
    memcpy(column->marks.data + column->marks.size - count,
           from->marks.data + first, count);
    return QRES_OK;
}

/* ---- dictionaries ------------------------------------------------------- */

static bool can_keep_words(const struct batch_column *words) {
    const int64_t *ends = words->ends.items;
    size_t count = batch_column_rows(words);
    size_t size = count <= BATCH_WORDS_MAX;

    for (size_t i = 0; i < count && size != 0; i++) {
        for (size_t at = (size_t)ends[i]; at < (size_t)ends[i + 1] && size != 0;
             at += size) {
            size = utf8_sequence_size(words->values.data + at,
                                      (size_t)ends[i + 1] - at);
        }
    }
    return size != 0;
}

static int keep_words(struct batch_column *column, struct batch_column *words,
                      const uint32_t *codes, size_t count) {
    if (column->words == NULL) {
        column->words = calloc(1, sizeof *words);
    }
    if (column->words == NULL) {
        return QRES_E_MEMORY;
    }
    batch_column_swap(column->words, words);
    column->kind = QRES_U32;
    column->width = sizeof *codes;
    column->has_words = true;
    return qres_buffer_put(&column->values, codes, count * sizeof *codes);
}

/* Exact unless all words are short and cannot exceed `size_max`. */
static uint64_t bound_gathered_size(const struct batch_column *words,
                                    const uint32_t *codes, size_t count,
                                    size_t size_max) {
    const int64_t *ends = words->ends.items;
    int64_t longest = 0;
    uint64_t size = 0;

    for (size_t i = 0; i < batch_column_rows(words); i++) {
        longest =
            ends[i + 1] - ends[i] > longest ? ends[i + 1] - ends[i] : longest;
    }
    if (longest <= WIDE_MOVE_SIZE && (uint64_t)longest * count <= size_max) {
        return (uint64_t)longest * count;
    }
    for (size_t i = 0; i < count; i++) {
        size += (uint64_t)(ends[codes[i] + 1] - ends[codes[i]]);
    }
    return size;
}

static int gather_strings(struct batch_column *column,
                          struct batch_column *words, const uint32_t *codes,
                          size_t count, size_t size_bound) {
    const int64_t *starts = words->ends.items;
    size_t at = column->values.size;
    const uint8_t *text;
    uint8_t *values;
    int64_t *ends;

    RETURN_IF_ERROR(qres_buffer_put(&words->values, NULL, WIDE_MOVE_SIZE));
    RETURN_IF_ERROR(
        batch_buffer_extend(&column->values, size_bound + WIDE_MOVE_SIZE));
    RETURN_IF_ERROR(ARRAY_EXTEND(&column->ends, count));
    text = words->values.data;
    values = column->values.data;
    ends = column->ends.items + column->ends.count - count;
    for (size_t i = 0; i < count; i++) {
        const int64_t *start = starts + codes[i];
        size_t size = (size_t)(start[1] - start[0]);

        if (NATIVE_ONLY(size <= WIDE_MOVE_SIZE)) {
            memcpy(values + at, text + *start, WIDE_MOVE_SIZE);
        } else {
            memcpy(values + at, text + *start, size);
        }
        at += size;
        ends[i] = (int64_t)at;
    }
    column->values.size = at;
    return QRES_OK;
}

static int gather_numbers(struct batch_column *column,
                          const struct batch_column *words,
                          const uint32_t *codes, size_t count) {
    const int64_t *numbers = (const void *)words->values.data;
    size_t before = column->values.size;
    int64_t *values;

    QRES_ASSERT(column->width == sizeof *values);
    RETURN_IF_ERROR(
        qres_buffer_put(&column->values, NULL, count * sizeof *values));
    values = (void *)(column->values.data + before);
    for (size_t i = 0; i < count; i++) {
        values[i] = numbers[codes[i]];
    }
    return QRES_OK;
}

int batch_column_gather(struct batch_column *column, struct batch_column *words,
                        const uint32_t *codes, size_t count, size_t size_max) {
    const uint8_t *word_marks = words->marks.data;
    bool has_nulls = memchr(word_marks, 0, batch_column_rows(words)) != NULL;
    size_t before = batch_column_rows(column);
    uint8_t *marks;
    uint64_t size;

    QRES_ASSERT(column->kind == words->kind);
    RETURN_IF_ERROR(qres_buffer_put(&column->marks, NULL, count));
    marks = memset(column->marks.data + before, 1, count);
    for (size_t i = 0; has_nulls && i < count; i++) {
        marks[i] = word_marks[codes[i]];
    }
    if (NATIVE_ONLY(column->width != 0)) {
        return gather_numbers(column, words, codes, count);
    }
    size = bound_gathered_size(words, codes, count, size_max);
    if (size > size_max) {
        return QRES_E_LIMIT;
    }
    return column->allows_words && before == 0 && can_keep_words(words)
               ? keep_words(column, words, codes, count)
               : gather_strings(column, words, codes, count, (size_t)size);
}

int batch_column_expand(struct batch_column *column) {
    struct qres_buffer codes = column->values;
    size_t count = batch_column_rows(column);
    int result;

    QRES_ASSERT(column->has_words);
    column->values = (struct qres_buffer){0};
    column->allows_words = false;
    result = batch_column_reset(column, QRES_TEXT);
    if (result == QRES_OK) {
        result = batch_column_gather(column, column->words,
                                     (const void *)codes.data, count, SIZE_MAX);
    }
    qres_buffer_free(&codes);
    return result;
}

/* ---- handing rows out --------------------------------------------------- */

void batch_column_keep(struct batch_column *column, size_t first,
                       size_t count) {
    uint8_t *values = column->values.data;

    if (column->width != 0) {
        memmove(values, values + first * column->width, count * column->width);
        column->values.size = count * column->width;
    } else {
        int64_t *ends = column->ends.items;
        int64_t before = ends[first];

        memmove(values, values + before,
                (size_t)(ends[first + count] - before));
        for (size_t i = 0; i <= count; i++) {
            ends[i] = ends[first + i] - before;
        }
        column->values.size = (size_t)ends[count];
        column->ends.count = count + 1;
    }
    memmove(column->marks.data, column->marks.data + first, count);
    column->marks.size = count;
}

int batch_column_lend(struct batch_column *column, size_t count,
                      struct qres_cells *cells) {
    const uint8_t *marks = column->marks.data;
    size_t size = (count + 7) / 8;

    QRES_ASSERT(count <= column->marks.size);
    cells->values = column->values.data;
    cells->offsets = column->width == 0 ? column->ends.items : NULL;
    cells->present = NULL;
    if (memchr(marks, 0, count) == NULL) {
        return QRES_OK;
    }
    column->bits.size = 0;
    if (qres_buffer_put(&column->bits, NULL, size) != QRES_OK) {
        return QRES_E_MEMORY;
    }
    column->bits.data[size - 1] = 0;
    /* The product moves the low bits of eight bytes into its top byte. */
    for (size_t i = 0; i < count / 8; i++) {
        column->bits.data[i] = (uint8_t)(qres_load64(marks + 8 * i) *
                                             UINT64_C(0x0102040810204080) >>
                                         56);
    }
    for (size_t i = count - count % 8; i < count; i++) {
        column->bits.data[i / 8] |= (uint8_t)(marks[i] << (i % 8));
    }
    cells->present = column->bits.data;
    return QRES_OK;
}

/* ---- bytes -------------------------------------------------------------- */

#define PACK_RUN_COUNT 512

static int pack_presence(const struct qres_cells *cells, uint64_t first,
                         size_t count, struct qres_buffer *out) {
    int result = qres_buffer_varint(out, cells->present != NULL);

    for (size_t i = 0; cells->present != NULL && i < count && result == QRES_OK;
         i += 8) {
        uint8_t byte = 0;

        for (size_t bit = 0; bit < 8 && i + bit < count; bit++) {
            byte |= (uint8_t)(batch_is_present(cells, first + i + bit) << bit);
        }
        result = qres_buffer_put(out, &byte, 1);
    }
    return result;
}

int batch_cells_pack(uint64_t kind, const struct qres_cells *cells,
                     uint64_t first, size_t count, struct qres_buffer *out) {
    const struct batch_type strings = {.kind = QRES_TEXT};
    const uint8_t *values = cells->values;
    size_t width = batch_width(kind);
    int result = pack_presence(cells, first, count, out);

    for (size_t i = 0; width == 0 && i < count && result == QRES_OK; i++) {
        struct qres_cell text = batch_value_at(&strings, cells, first + i).text;

        result = qres_buffer_varint(out, text.size);
        if (result == QRES_OK && text.size != 0) {
            result = qres_buffer_put(out, text.text, text.size);
        }
    }
    for (size_t i = 0; width != 0 && i < count && result == QRES_OK;
         i += PACK_RUN_COUNT) {
        size_t run = count - i < PACK_RUN_COUNT ? count - i : PACK_RUN_COUNT;
        int64_t loaded[PACK_RUN_COUNT];
        uint8_t bytes[sizeof loaded];

        batch_load(kind, values + (first + i) * width, run, loaded);
        qres_type_store(batch_page_type(kind), loaded, run, bytes, width);
        result = qres_buffer_put(out, bytes, run * width);
    }
    return result;
}

static int unpack_values(struct batch_column *column, struct qres_reader *in,
                         size_t count) {
    size_t width = column->width;
    int result = QRES_OK;

    for (size_t i = 0; i < count && result == QRES_OK;) {
        size_t run = width == 0                   ? 1
                     : count - i < PACK_RUN_COUNT ? count - i
                                                  : PACK_RUN_COUNT;
        size_t size = width == 0 ? qres_reader_size(in, in->size) : run * width;
        const uint8_t *bytes = qres_reader_bytes(in, size);
        int64_t loaded[PACK_RUN_COUNT];
        uint8_t values[sizeof loaded];

        if (in->error != QRES_OK) {
            return in->error;
        }
        if (width == 0) {
            result = add_string(column, (struct qres_cell){bytes, size});
        } else {
            qres_type_load(batch_page_type(column->kind), bytes, width, run,
                           loaded);
            batch_store(column->kind, loaded, run, values);
            result = qres_buffer_put(&column->values, values, size);
        }
        i += run;
    }
    return result;
}

int batch_column_unpack(struct batch_column *column, struct qres_reader *in,
                        size_t count) {
    struct qres_cells bitmap = {0};
    size_t before = column->marks.size;
    int result;

    if (qres_reader_size(in, 1) != 0) {
        bitmap.present = qres_reader_bytes(in, (count + 7) / 8);
    }
    result =
        in->error != QRES_OK ? in->error : unpack_values(column, in, count);
    if (result == QRES_OK) {
        result = qres_buffer_put(&column->marks, NULL, count);
    }
    for (size_t i = 0; i < count && result == QRES_OK; i++) {
        column->marks.data[before + i] = batch_is_present(&bitmap, i);
    }
    return result;
}

/* ---- several columns ---------------------------------------------------- */

int batch_columns_reset(struct batch_columns *columns,
                        const struct qres_field *fields, uint32_t count) {
    int result = QRES_OK;

    if (columns->of == NULL || columns->count != count) {
        batch_columns_free(columns);
        columns->of = calloc((size_t)count + 1, sizeof *columns->of);
        columns->cells = calloc((size_t)count + 1, sizeof *columns->cells);
        if (columns->of == NULL || columns->cells == NULL) {
            batch_columns_free(columns);
            return QRES_E_MEMORY;
        }
        columns->count = count;
    }
    for (uint32_t i = 0; i < count && result == QRES_OK; i++) {
        result = batch_column_reset(&columns->of[i], fields[i].kind);
    }
    return result;
}

int batch_columns_lend(struct batch_columns *columns, size_t row_count) {
    int result = QRES_OK;

    for (uint32_t i = 0; i < columns->count && result == QRES_OK; i++) {
        result =
            batch_column_lend(&columns->of[i], row_count, &columns->cells[i]);
    }
    return result;
}

void batch_columns_free(struct batch_columns *columns) {
    QRES_ASSERT(columns->of != NULL || columns->count == 0);
    for (uint32_t i = 0; i < columns->count; i++) {
        batch_column_free(&columns->of[i]);
    }
    free(columns->of);
    free(columns->cells);
    memset(columns, 0, sizeof *columns);
}
