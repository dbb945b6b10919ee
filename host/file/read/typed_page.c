/*
 * typed_page.c: turns the values of a column into the cells of a page and its
 * side data.
 *
 * Module: file/read. Spec: spec/table.md 10.2.
 */
#include "file_read_private.h"

#include <string.h>

#include "fault.h"
#include "internal/effort.h"
#include "native_only.h"
#include "number_text.h"
#include "text_shape.h"
#include "typed_page.h"

/* A smaller dictionary costs little. */
#define SHAPE_WORDS_MIN    16
#define SHAPE_RUN_COUNT    128 /* words that are parsed together */
#define SHAPE_SAMPLE_COUNT 256

/* The sample that tests for distinct strings: first rows, then a stride. */
#define DISTINCT_FIRST_ROWS 2048
#define DISTINCT_STRIDE     16

/* ---- strings ------------------------------------------------------------ */

static bool is_integer_shape(const struct qres_shape *shape) {
    return shape->type == QRES_TYPE_I64 && shape->kind != QRES_SHAPE_WORDS &&
           !shape->nudged;
}

static bool parse_word(const struct qres_shape *shape, struct qres_cell word,
                       int64_t *number) {
    uint8_t text[QRES_SHAPE_CELL_MAX];
    uint64_t bits = 0;
    int nudge = 0;
    size_t size;

    if (word.size == 0 ||
        qres_shape_read(shape, word, &bits, &nudge) != QRES_OK) {
        return false;
    }
    *number = qres_int64(bits);
    size = *number != INT64_MIN ? qres_shape_write(shape, bits, 0, text) : 0;
    return size == word.size && memcmp(text, word.text, size) == 0;
}

/* Leaves INT64_MIN for the words that need parse_word. */
static void parse_word_run(const struct qres_shape *shape,
                           const struct qres_cell *words, size_t count,
                           int64_t *numbers) {
    /* First the padded words, then their numbers as readers print them. */
    struct qres_cell_slot slots[SHAPE_RUN_COUNT + QRES_CELL_SLOT_SLACK] = {0};
    struct qres_span spans[SHAPE_RUN_COUNT] = {0};
    const struct qres_cell_column column = {.text = (const uint8_t *)slots,
                                            .spans = spans,
                                            .stride = 1,
                                            .count = count};
    struct qres_cell_writer writer;
    struct qres_cell_run run;

    for (size_t i = 0; i < count; i++) {
        spans[i].from = (uint32_t)(i * sizeof *slots);
        spans[i].size = words[i].size <= QRES_CELL_SLOT_TEXT_MAX
                            ? (uint32_t)words[i].size
                            : 0;
        memcpy(slots[i].text, words[i].text, spans[i].size);
    }
    qres_cell_run_open(&run, shape);
    (void)qres_cell_run_read(&run, &column, numbers);
    qres_cell_writer_open(&writer, shape);
    qres_cell_writer_fill(&writer, numbers, count, slots);
    for (size_t i = 0; i < count; i++) {
        if (slots[i].size == 0 ||
            !qres_cell_same(words[i],
                            (struct qres_cell){slots[i].text, slots[i].size})) {
            numbers[i] = INT64_MIN;
        }
    }
}

/* Fills work->numbers. False unless the shape restores every word. */
static bool parse_words(struct typed_page_work *work,
                        const struct qres_shape *shape) {
    const struct qres_cell *words = work->words.cells.items;
    size_t count = work->words.count;
    int64_t *numbers = work->numbers.items;

    for (size_t i = 0; i < count; i++) {
        if (NATIVE_ONLY(i % SHAPE_RUN_COUNT == 0)) {
            parse_word_run(shape, words + i,
                           count - i < SHAPE_RUN_COUNT ? count - i
                                                       : SHAPE_RUN_COUNT,
                           numbers + i);
        }
        if (!NATIVE_ONLY(numbers[i] != INT64_MIN) &&
            !parse_word(shape, words[i], &numbers[i])) {
            return false;
        }
    }
    return true;
}

/* Returns QRES_E_FOUND if no shape restores every word. */
static int find_word_shape(struct typed_page_work *work,
                           struct qres_shape *shape) {
    const struct qres_cell *words = work->words.cells.items;
    size_t count = work->words.count;
    size_t step = count / SHAPE_SAMPLE_COUNT;

    for (size_t i = 0; i < count; i++) {
        if (!qres_cell_has_digit(words[i])) {
            return QRES_E_FOUND;
        }
    }
    RETURN_IF_ERROR(ARRAY_RESIZE(&work->numbers, count));
    if (step > 1 &&
        qres_effort_from_level(work->forms.level)->unsampled_rows != 0) {
        struct qres_cell sample[SHAPE_SAMPLE_COUNT];

        /* Runs of 16 words show the step of timestamps. */
        for (size_t i = 0; i < SHAPE_SAMPLE_COUNT; i++) {
            sample[i] = words[(i - i % 16) * step + i % 16];
        }
        RETURN_IF_ERROR(qres_shape_detect(shape, sample, SHAPE_SAMPLE_COUNT));
        if (!is_integer_shape(shape)) {
            return QRES_E_FOUND;
        }
        if (parse_words(work, shape)) {
            return QRES_OK;
        }
    }
    RETURN_IF_ERROR(qres_shape_detect(shape, words, count));
    return is_integer_shape(shape) && parse_words(work, shape) ? QRES_OK
                                                               : QRES_E_FOUND;
}

/*
 * Stores strings such as timestamps as the numbers of a shape, if one shape
 * restores all of them; else leaves work->part empty. `cells` are indices.
 */
static int try_shape(struct typed_page_work *work, int64_t *cells,
                     uint32_t rows) {
    struct qres_shape shape;
    int result = find_word_shape(work, &shape);

    if (result != QRES_OK) {
        return result == QRES_E_FOUND ? QRES_OK : result;
    }
    for (uint32_t i = 0; i < rows; i++) {
        cells[i] =
            cells[i] != INT64_MIN ? work->numbers.items[cells[i]] : INT64_MIN;
    }
    result = qres_buffer_varint(&work->part, 0);
    return result == QRES_OK ? qres_shape_pack(&shape, &work->part) : result;
}

/* The text of a null is NULL. */
static inline struct qres_cell slice_string(const struct typed_slice *slice,
                                            uint32_t row) {
    const int64_t *offsets = slice->cells->offsets + slice->first + row;

    return batch_is_present(slice->cells, slice->first + row)
               ? (struct qres_cell){(const uint8_t *)slice->cells->values +
                                        offsets[0],
                                    (size_t)(offsets[1] - offsets[0])}
               : (struct qres_cell){NULL, 0};
}

/*
 * Lists the first rows for qres_words_find_all, as long as their strings are
 * short on average and eight more bytes can be read. Returns their number.
 */
static uint32_t list_short_strings(struct typed_slice slice,
                                   struct qres_cell *strings) {
    struct qres_cell last = {NULL, 0};
    size_t size = 0;

    while (slice.count != 0 && last.text == NULL) {
        last = slice_string(&slice, --slice.count);
    }
    for (uint32_t i = 0; i < slice.count; i++) {
        struct qres_cell cell = slice_string(&slice, i);

        size += cell.size;
        if (cell.text != NULL &&
            (last.text - (cell.text + cell.size) < 8 || size / 16 > i + 64)) {
            return i;
        }
        strings[i] = cell;
    }
    return slice.count;
}

int typed_page_index(struct typed_page_work *work,
                     const struct typed_slice *slice, int64_t *cells) {
    const struct typed_slice rows = *slice;
    uint32_t first = 0;
    struct qres_cell last = {NULL, 0};
    uint32_t index = 0;

    RETURN_IF_ERROR(qres_words_reset(&work->words, rows.count));
    if (rows.count != 0) {
        RETURN_IF_ERROR(ARRAY_RESIZE(&work->strings, rows.count));
        first = list_short_strings(rows, work->strings.items);
        RETURN_IF_ERROR(qres_words_find_all(&work->words, work->strings.items,
                                            first, UINT32_MAX, cells));
    }
    for (uint32_t i = first; i < rows.count; i++) {
        struct qres_cell cell = slice_string(&rows, i);

        if (cell.text != NULL &&
            !NATIVE_ONLY(last.text != NULL && qres_cell_same(cell, last))) {
            RETURN_IF_ERROR(
                qres_words_find(&work->words, cell, UINT32_MAX, &index));
            last = cell;
        }
        cells[i] = cell.text != NULL ? index : INT64_MIN;
    }
    return QRES_OK;
}

/* QRES_E_FOUND if a string repeats within a sample of the rows. */
static int check_sample_distinct(const struct typed_slice *slice) {
    struct qres_words seen = {0};
    int result = QRES_OK;

    for (uint32_t i = 0; i < slice->count && result == QRES_OK;
         i += i < DISTINCT_FIRST_ROWS ? 1 : DISTINCT_STRIDE) {
        struct qres_cell cell = slice_string(slice, i);
        uint32_t known = seen.count;
        uint32_t index;

        result = cell.text != NULL
                     ? qres_words_find(&seen, cell, UINT32_MAX, &index)
                     : QRES_OK;
        if (result == QRES_OK && seen.count == known) {
            result = QRES_E_FOUND; /* as do nulls */
        }
    }
    qres_words_free(&seen);
    return result;
}

/*
 * Like typed_page_index, but identifiers and timestamps are not looked up: a
 * dictionary may list a string twice.
 */
static int index_briefly(struct typed_page_work *work,
                         const struct typed_slice *slice, int64_t *cells) {
    struct qres_words *words = &work->words;
    int result = check_sample_distinct(slice);

    if (result != QRES_OK) {
        return result == QRES_E_FOUND ? typed_page_index(work, slice, cells)
                                      : result;
    }
    RETURN_IF_ERROR(qres_words_reset(words, 0));
    for (uint32_t i = 0; i < slice->count; i++) {
        struct qres_cell cell = slice_string(slice, i);

        cells[i] = cell.text != NULL ? words->count : INT64_MIN;
        if (cell.text != NULL) {
            RETURN_IF_ERROR(ARRAY_PUSH(&words->cells, cell));
            words->count++;
        }
    }
    return QRES_OK;
}

static int fill_strings(struct typed_page_work *work,
                        const struct typed_slice *slice, int64_t *cells) {
    struct qres_words *words = &work->words;
    bool is_brief = slice->count > 2 * DISTINCT_FIRST_ROWS &&
                    qres_effort_from_level(work->forms.level)->prefers_patterns;

    RETURN_IF_ERROR(is_brief ? index_briefly(work, slice, cells)
                             : typed_page_index(work, slice, cells));
    if (words->count >= SHAPE_WORDS_MIN) {
        RETURN_IF_ERROR(try_shape(work, cells, slice->count));
    }
    if (words->count == 0 || work->part.size != 0) {
        return QRES_OK;
    }
    /* Sorting mostly distinct strings only moves their order to the indices. */
    if (!is_brief || words->count <= slice->count / 2) {
        RETURN_IF_ERROR(qres_words_sort(words->cells.items, words->count, cells,
                                        slice->count));
    }
    RETURN_IF_ERROR(qres_buffer_varint(&work->part, words->count));
    return qres_strings_pack(words->cells.items, words->count, &work->forms,
                             &work->part);
}

/* ---- numbers ------------------------------------------------------------ */

static size_t count_nans(uint64_t kind, const int64_t *cells, uint32_t count) {
    bool is_narrow = kind == QRES_F32;
    size_t found;

    kernel_count_above(cells, count, is_narrow ? INT32_MAX : INT64_MAX,
                       is_narrow ? 0x7f800000 : INT64_C(0x7ff0000000000000),
                       &found);
    return found;
}

/* Sets every NaN to the missing cell. */
static void unify_nans(uint64_t kind, int64_t *cells, uint32_t count) {
    bool is_narrow = kind == QRES_F32;
    int64_t magnitude = is_narrow ? INT32_MAX : INT64_MAX;
    int64_t infinity = is_narrow ? 0x7f800000 : INT64_C(0x7ff0000000000000);
    int64_t missing = qres_type_missing(batch_page_type(kind));

    for (uint32_t i = 0; i < count; i++) {
        if ((cells[i] & magnitude) > infinity) {
            cells[i] = missing;
        }
    }
}

/* One bit for each missing cell, of which some are values: 1 for those. */
static int put_presence(const struct typed_slice *slice, const int64_t *cells,
                        int64_t missing, struct qres_buffer *part) {
    size_t seen = 0;
    int result = qres_buffer_put(part, "\1", 1);

    for (uint32_t i = 0; i < slice->count && result == QRES_OK; i++) {
        if (cells[i] == missing && seen++ % 8 == 0) {
            result = qres_buffer_put(part, "", 1);
        }
        if (cells[i] == missing && result == QRES_OK &&
            batch_is_present(slice->cells, slice->first + i)) {
            part->data[part->size - 1] |= (uint8_t)(1u << ((seen - 1) % 8));
        }
    }
    return result;
}

/* Returns the number of nulls. Visits only those, a byte of rows at a time. */
static size_t mark_nulls(const struct typed_slice *slice, int64_t missing,
                         int64_t *cells) {
    uint64_t end = slice->first + slice->count;
    size_t nulls = 0;

    for (uint64_t first = slice->first / 8 * 8; first < end; first += 8) {
        unsigned absent = slice->cells->present[first / 8] ^ 255u;

        for (; absent != 0; absent &= absent - 1) {
            uint64_t row = first + (unsigned)__builtin_ctz(absent);

            if (row >= slice->first && row < end) {
                cells[row - slice->first] = missing;
                nulls++;
            }
        }
    }
    return nulls;
}

static int fill_numbers(const struct typed_storage *storage,
                        const struct typed_slice *slice, int64_t *cells,
                        struct qres_buffer *part) {
    uint64_t kind = storage->type.kind;
    const uint8_t *values = slice->cells->values;
    enum qres_type type = batch_page_type(kind);
    int64_t missing = qres_type_missing(type);
    bool is_ambiguous = batch_is_integer(kind) || storage->type.has_nan;
    size_t nulls = 0;
    size_t same = 0;

    batch_load(kind, values + slice->first * batch_width(kind), slice->count,
               cells);
    if (batch_is_real(kind) && !is_ambiguous &&
        count_nans(kind, cells, slice->count) != 0) {
        unify_nans(kind, cells, slice->count);
    }
    if (slice->cells->present != NULL) {
        nulls = mark_nulls(slice, missing, cells);
    }
    for (uint32_t i = 0; storage->phase != 0 && i < slice->count; i++) {
        cells[i] = typed_phase_remove(cells[i], storage->phase);
    }
    if (is_ambiguous && batch_is_real(kind)) {
        /* Any NaN needs the record: its absence allows pruning (11.1). */
        same = count_nans(kind, cells, slice->count);
    } else if (is_ambiguous) {
        kernel_count_equal(cells, slice->count, missing, &same);
    }
    if (same <= nulls) {
        return QRES_OK;
    }
    return nulls == 0 ? qres_buffer_put(part, "", 1)
                      : put_presence(slice, cells, missing, part);
}

int typed_page_fill(struct typed_page_work *work, uint32_t column,
                    const struct typed_storage *storage,
                    const struct typed_slice *slice, int64_t *cells,
                    struct qres_buffer *side) {
    bool is_string = storage->type.kind == QRES_TEXT;
    int result;

    work->part.size = 0;
    result = is_string ? fill_strings(work, slice, cells)
                       : fill_numbers(storage, slice, cells, &work->part);
    if (result != QRES_OK || work->part.size == 0) {
        return result;
    }
    result = qres_buffer_varint(side, 2 * (uint64_t)column + is_string);
    if (result == QRES_OK) {
        result = qres_buffer_varint(side, work->part.size);
    }
    return result == QRES_OK
               ? qres_buffer_put(side, work->part.data, work->part.size)
               : result;
}

int64_t typed_page_phase(const struct typed_slice *slice) {
    int64_t last = INT64_MIN;
    uint64_t divisor = 0;

    for (uint32_t i = 0; i < slice->count && divisor != 1; i++) {
        int64_t time = typed_slice_time(slice, i);
        uint64_t distance;

        if (time == INT64_MIN) {
            continue;
        }
        last = last != INT64_MIN ? last : time;
        distance = time > last ? (uint64_t)time - (uint64_t)last
                               : (uint64_t)last - (uint64_t)time;
        last = time;
        while (distance != 0 && distance != divisor) {
            uint64_t rest = divisor % distance;

            divisor = distance;
            distance = rest;
        }
    }
    if (divisor < 2 || divisor > INT64_MAX) {
        return 0;
    }
    last %= (int64_t)divisor;
    return last < 0 ? last + (int64_t)divisor : last;
}

void typed_page_free(struct typed_page_work *work) {
    qres_words_free(&work->words);
    ARRAY_FREE(&work->strings);
    ARRAY_FREE(&work->numbers);
    qres_buffer_free(&work->part);
}
