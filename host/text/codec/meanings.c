/*
 * meanings.c: gathers what the groups of a table tell about its columns.
 *
 * Module: text/codec.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "column_role.h"
#include "json_table.h"
#include "meaning.h"
#include "native_only.h"
#include "number_format.h"
#include "number_text.h"
#include "text_codec_private.h"
#include "text_csv.h"
#include "text_shape.h"

#define PRINTED_COUNT 128 /* cells at a time */
#define TALLY_BITS    9

int qres_meanings_open(struct qres_meanings *meanings,
                       const struct qres_dialect *dialect) {
    size_t room = (size_t)dialect->columns + 1;

    memset(meanings, 0, sizeof *meanings);
    meanings->dialect = dialect;
    meanings->is_json = dialect->quotes_strings;
    meanings->has_null_words = dialect->quotes_strings;
    meanings->counts = calloc(room, sizeof *meanings->counts);
    meanings->of = calloc(room, sizeof *meanings->of);
    meanings->wanted = calloc(room, sizeof *meanings->wanted);
    return meanings->counts != NULL && meanings->of != NULL &&
                   meanings->wanted != NULL
               ? QRES_OK
               : QRES_E_MEMORY;
}

void qres_meanings_close(struct qres_meanings *meanings) {
    free(meanings->counts);
    free(meanings->of);
    free(meanings->wanted);
    memset(meanings, 0, sizeof *meanings);
}

/* With the column's name, which may have moved since the last group. */
static struct qres_meaning_counts *counts_of(struct qres_meanings *meanings,
                                             uint32_t column) {
    struct qres_cell *name = &meanings->counts[column].name;

    name->text = qres_dialect_name(meanings->dialect, column, &name->size);
    meanings->counts[column].is_json = meanings->is_json;
    return &meanings->counts[column];
}

void qres_meanings_cell(struct qres_meanings *meanings, uint32_t column,
                        struct qres_cell cell) {
    qres_meaning_count_cell(counts_of(meanings, column), cell, 1);
}

/* ---- groups ------------------------------------------------------------- */

/* Short texts whose repeats are counted together. Zeroed is empty. */
struct text_tally {
    uint64_t keys[1u << TALLY_BITS];
    struct qres_cell cells[1u << TALLY_BITS];
    uint32_t repeats[1u << TALLY_BITS];
};

static void flush_tallied(struct text_tally *tally, size_t index,
                          struct qres_meaning_counts *counts) {
    if (tally->repeats[index] != 0) {
        qres_meaning_count_cell(counts, tally->cells[index],
                                tally->repeats[index]);
        tally->repeats[index] = 0;
    }
}

static void tally_text(struct text_tally *tally, struct qres_cell cell,
                       struct qres_meaning_counts *counts) {
    uint64_t units = counts->count[COUNT_UNIT];
    uint64_t key = 0;
    size_t index;

    if (!NATIVE_ONLY(cell.size - 1 < sizeof key)) {
        qres_meaning_count_cell(counts, cell, 1);
        return;
    }
    for (size_t i = 0; i < cell.size; i++) {
        key = key << 8 | cell.text[i];
    }
    index = (size_t)(key * HASH_MULTIPLIER >> (64 - TALLY_BITS));
    if (tally->keys[index] == key && tally->cells[index].size == cell.size) {
        tally->repeats[index]++;
        return;
    }
    qres_meaning_count_cell(counts, cell, 1);
    /* The vote on the unit depends on the order of the cells. */
    if (counts->count[COUNT_UNIT] == units) {
        flush_tallied(tally, index, counts);
        tally->keys[index] = key;
        tally->cells[index] = cell;
    }
}

static void finish_tally(struct text_tally *tally,
                         struct qres_meaning_counts *counts) {
    for (size_t i = 0; NATIVE_ONLY(i < 1u << TALLY_BITS); i++) {
        flush_tallied(tally, i, counts);
    }
}

static void note_texts(struct qres_meaning_counts *counts,
                       const struct qres_roll *roll,
                       const struct qres_buffer *text) {
    if (roll->count != 0) {
        struct text_tally tally = {0};

        for (size_t i = 0; i < roll->count; i++) {
            tally_text(&tally, qres_roll_text(roll, text, i), counts);
        }
        finish_tally(&tally, counts);
    }
}

/* How often each word comes is not known: names among them are no slips. */
static void note_words(struct qres_meaning_counts *counts,
                       const struct qres_roll *words,
                       const struct qres_buffer *text, uint32_t rows) {
    struct qres_meaning_counts seen = {.tails = counts->tails,
                                       .padded_width = counts->padded_width,
                                       .is_json = counts->is_json,
                                       .name = counts->name};

    note_texts(&seen, words, text);
    if (seen.count[COUNT_UNIT] != 0) {
        qres_meaning_count_unit(counts, seen.unit, rows);
        seen.count[COUNT_UNIT] = 0;
    }
    for (unsigned i = 0; i < QRES_MEANING_COUNT_MAX; i++) {
        counts->count[i] += seen.count[i] != 0 ? rows : 0;
    }
    counts->tails = seen.tails;
    counts->padded_width = seen.padded_width;
    counts->names += seen.names;
}

/* A number with all decimals that the shape may have: 1, 1.11. */
static uint64_t example_of(const struct qres_shape *shape) {
    uint64_t ones = 1;

    for (unsigned i = 0; i < shape->scale && i < 18; i++) {
        ones = ones * 10 + 1;
    }
    return ones;
}

static void note_number(struct qres_meaning_counts *counts,
                        const struct qres_shape *shape, uint64_t bits,
                        uint64_t weight) {
    uint8_t text[QRES_SHAPE_CELL_MAX];
    struct qres_cell cell = {text, 0};

    cell.size = qres_shape_write(shape, bits, 0, text);
    if (cell.size != 0) {
        qres_meaning_count_cell(counts, cell, weight);
    }
}

/* Counts a number that stands between the affixes of the shape. */
static void note_example(struct qres_meaning_counts *counts,
                         const struct qres_shape *shape, const char *number,
                         uint64_t weight) {
    uint8_t text[2 * QRES_SHAPE_AFFIX_MAX + 8];
    size_t size = shape->prefix.size;

    memcpy(text, shape->prefix.text, size);
    while (*number != '\0') {
        text[size++] = (uint8_t)*number++;
    }
    memcpy(text + size, shape->suffix.text, shape->suffix.size);
    qres_meaning_count_cell(
        counts, (struct qres_cell){text, size + shape->suffix.size}, weight);
}

/* What the shape tells of so many numbers. */
static void note_shape(struct qres_meaning_counts *counts,
                       const struct qres_shape *shape, uint64_t count) {
    if (shape->kind == QRES_SHAPE_DECIMAL) {
        note_number(counts, shape, example_of(shape), count);
    } else if (shape->kind == QRES_SHAPE_EPOCH) {
        note_example(counts, shape,
                     shape->scale == 0 ? "1"
                     : shape->comma    ? "1,11"
                                       : "1.11",
                     count);
        counts->count[COUNT_EPOCH] += count;
        counts->digits = shape->digits;
    } else {
        note_example(counts, shape, "1e+1", count);
    }
}

/* False if the name has a letter that no number of this shape has. */
static bool may_repeat_name(const struct qres_shape *shape,
                            struct qres_cell name) {
    for (size_t i = 0; i < name.size; i++) {
        uint8_t byte = name.text[i];

        if ((uint8_t)((byte | 0x20) - 'a') < 26 && (byte | 0x20) != 'e' &&
            memchr(shape->prefix.text, byte, shape->prefix.size) == NULL &&
            memchr(shape->suffix.text, byte, shape->suffix.size) == NULL) {
            return false;
        }
    }
    return qres_cell_has_digit(name);
}

/* Whether numbers of one class may differ in what they add to the counts. */
static bool needs_each_number(const struct qres_shape *shape,
                              struct qres_cell name) {
    /* A cell may repeat the name, or have its last decimal anywhere. */
    return may_repeat_name(shape, name) ||
           memchr(shape->prefix.text, ',', shape->prefix.size) != NULL ||
           (shape->comma && shape->kind != QRES_SHAPE_DECIMAL) ||
           shape->dress.pad == QRES_PAD_BEHIND || shape->dress.quoted;
}

/*
 * Coarser than cell_class_key, for numbers without decoration: the positions of
 * the digits and the mark, and whether the first digit is 0.
 */
static inline uint64_t outline_number(struct qres_cell cell) {
    uint64_t end = (uint64_t)1 << cell.size % 32;
    uint64_t others = (~byte_mask(cell.text, 32, '0', 9) & (end - 1)) | end;
    uint64_t marks = byte_mask(cell.text, 32, '.', 0) & (end - 1);

    /* Only its digits show whether a longer integer fits 64 bits. */
    return cell.size > (marks == 0 ? 18u : 30u)
               ? 0
               : marks << 33 | others << 1 | (cell.text[others & 1] == '0');
}

/* The same from the number of a decimal: its sign, digits and final zeros. */
static inline uint64_t outline_decimal(int64_t number,
                                       const struct qres_shape *shape) {
    uint64_t magnitude = qres_abs64(number);
    unsigned length = qres_figures_length(magnitude);
    unsigned zeros = 0;

    for (; shape->least + zeros < shape->scale && magnitude % 10 == 0;
         magnitude /= 10) {
        zeros++;
    }
    return length > 18 ? 0 : (length + 1) << 6 | zeros << 1 | (number < 0);
}

/* The class of a printed number; 0 if it must be counted by itself. */
static uint64_t classify_number(const struct qres_shape *shape,
                                struct qres_cell cell, unsigned tails) {
    size_t affix_size = (size_t)shape->prefix.size + shape->suffix.size;
    struct qres_cell bare;

    if (cell.size <= affix_size) {
        return 0;
    }
    bare = (struct qres_cell){cell.text + shape->prefix.size,
                              cell.size - affix_size};
    while (shape->prefix.size == 0 && bare.size > 1 && bare.text[0] == ' ') {
        bare = qres_cell_after(bare, 1);
    }
    /* The counts record which single decimals occur after a comma. */
    if (shape->comma && qres_cell_byte(bare, bare.size - 2) == ',' &&
        (tails >> (bare.text[bare.size - 1] & 15) & 1u) == 0) {
        return 0;
    }
    return cell_class_key(bare, shape->comma ? ',' : '.');
}

/* What shows the class of a column's numbers, from the cheapest on. */
enum class_source {
    CLASS_SHARED,  /* all have a decimal point and an exponent */
    CLASS_DECIMAL, /* the number */
    CLASS_OUTLINE, /* the source text, which has no affixes */
    CLASS_WIDENED, /* the same, although it may include a ULP offset */
    CLASS_TEXT,    /* the source text */
    CLASS_PRINTED,
    CLASS_NONE
};

static enum class_source choose_class_source(const struct qres_shape *shape,
                                             struct qres_cell name,
                                             bool has_source) {
    bool is_plain =
        NATIVE_ONLY(!shape->comma && qres_dress_is_plain(&shape->dress));

    if (needs_each_number(shape, name)) {
        return CLASS_NONE;
    }
    if (is_plain && shape->kind == QRES_SHAPE_DECIMAL) {
        return CLASS_DECIMAL;
    }
    if (!has_source || !is_plain ||
        shape->prefix.size + shape->suffix.size != 0) {
        return has_source && !shape->nudged ? CLASS_TEXT : CLASS_PRINTED;
    }
    if (shape->nudged) {
        return shape->kind == QRES_SHAPE_WIDENED ? CLASS_WIDENED
                                                 : CLASS_PRINTED;
    }
    return shape->kind == QRES_SHAPE_SCIENTIFIC && shape->notation.keep &&
                   shape->digits > 1
               ? CLASS_SHARED
               : CLASS_OUTLINE;
}

/* Only multiples of 1/8 have few decimals, and many with a ULP offset. */
static inline bool may_hide_offset(int64_t bits, struct qres_cell cell) {
    double eighths = 8 * qres_float_value(QRES_TYPE_F32, (uint64_t)bits);

    return cell.size >= 15 &&
           (!(fabs(eighths) < 0x1p24) || eighths == (int32_t)eighths);
}

static void note_repeats(struct qres_meaning_counts *counts,
                         const struct qres_table_column *column,
                         const struct cell_class *entry) {
    if (entry->repeats != 0) {
        note_number(counts, &column->shape,
                    (uint64_t)column->cells[entry->example], entry->repeats);
    }
}

/* Counts the number of a row, or defers that if the entry has its class. */
SPECIALISED void note_class(struct qres_meaning_counts *counts,
                            const struct qres_table_column *column,
                            struct cell_class *entry, uint64_t key,
                            uint32_t row) {
    uint64_t numbers;

    if (key != 0 && entry->key == key) {
        entry->repeats++;
        return;
    }
    numbers = counts->count[COUNT_NUMBER];
    note_number(counts, &column->shape, (uint64_t)column->cells[row], 1);
    /* With its affixes, the cell may be a time or a word instead. */
    key = counts->count[COUNT_NUMBER] != numbers ? key : 0;
    note_repeats(counts, column, entry);
    *entry = (struct cell_class){key, row, 0};
}

/* Counts every number of the column, and returns how many cells have none. */
SPECIALISED uint64_t note_classes(struct qres_meaning_counts *counts,
                                  const struct qres_table_group *group,
                                  uint32_t index, enum class_source source) {
    const struct qres_table_column *column = &group->column[index];
    const struct qres_table_group view = *group;
    const struct qres_shape shape = column->shape;
    const int64_t *cells = column->cells;
    int64_t missing = qres_type_missing(shape.type);
    struct qres_cell_slot slots[PRINTED_COUNT + QRES_CELL_SLOT_SLACK] = {
        {{0}, 0}};
    struct cell_class classes[CELL_CLASS_COUNT] = {{0, 0, 0}};
    struct cell_class *entry = classes; /* of the last number */
    struct qres_cell_writer writer;
    uint64_t gaps = 0;

    qres_cell_writer_open(&writer, &shape);
    for (uint32_t row = 0; row < view.rows; row++) {
        const struct qres_cell_slot *slot = &slots[row % PRINTED_COUNT];
        struct qres_cell cell = {slot->text, 0};
        uint64_t key;

        if (source == CLASS_PRINTED && slot == slots) {
            qres_cell_writer_fill(&writer, cells + row,
                                  view.rows - row < PRINTED_COUNT
                                      ? view.rows - row
                                      : PRINTED_COUNT,
                                  slots);
        }
        if (cells[row] == missing) {
            gaps++;
            continue;
        }
        if (source >= CLASS_DECIMAL && row != 0 &&
            cells[row] == cells[row - 1] && entry->key != 0) {
            entry->repeats++;
            continue;
        }
        cell.size = slot->size;
        if (source >= CLASS_OUTLINE && source <= CLASS_TEXT) {
            qres_group_prefetch(&view, index, row);
            cell = qres_group_source_cell(&view, row, index);
        }
        key = source == CLASS_SHARED    ? 1
              : source == CLASS_DECIMAL ? outline_decimal(cells[row], &shape)
              : source == CLASS_WIDENED && may_hide_offset(cells[row], cell) ? 0
              : source <= CLASS_WIDENED ? outline_number(cell)
              : source != CLASS_NONE
                  ? classify_number(&shape, cell, counts->tails)
                  : 0;
        entry = &classes[cell_class_index(key)];
        note_class(counts, column, entry, key, row);
    }
    for (size_t i = 0; i < CELL_CLASS_COUNT; i++) {
        note_repeats(counts, column, &classes[i]);
    }
    return gaps;
}

/* `has_source`: the group's text has the numbers, so they need no printing. */
static uint64_t note_all_numbers(struct qres_meaning_counts *counts,
                                 const struct qres_table_group *group,
                                 uint32_t index, bool has_source) {
    enum class_source source = choose_class_source(&group->column[index].shape,
                                                   counts->name, has_source);

    return source == CLASS_SHARED
               ? note_classes(counts, group, index, CLASS_SHARED)
           : source == CLASS_DECIMAL
               ? note_classes(counts, group, index, CLASS_DECIMAL)
           : source == CLASS_OUTLINE
               ? note_classes(counts, group, index, CLASS_OUTLINE)
               : note_classes(counts, group, index, source);
}

/* `apart`: cells whose text stands elsewhere. */
static void note_numbers(struct qres_meanings *meanings,
                         const struct qres_table_group *group, uint32_t index,
                         size_t apart) {
    struct qres_meaning_counts *counts = &meanings->counts[index];
    const struct qres_shape *shape = &group->column[index].shape;
    struct qres_cell missing = {shape->missing.text, shape->missing.size};
    uint32_t rows = group->rows;
    bool wanted = meanings->wanted[index];
    bool has_source =
        NATIVE_ONLY(meanings->is_lossless && group->spans != NULL);
    uint64_t gaps =
        wanted ? note_all_numbers(counts, group, index, has_source) : 0;

    if (!wanted && rows > apart) {
        note_shape(counts, shape, rows - apart);
    }
    if (shape->absent && (!wanted || gaps > apart)) {
        qres_meaning_count_cell(counts, missing, wanted ? gaps - apart : rows);
    }
}

/* Whether cells without a number have another text than NA and its like. */
static bool has_own_missing(const struct qres_shape *shape) {
    struct qres_cell missing = {shape->missing.text, shape->missing.size};

    return shape->absent && !qres_meaning_is_null_marker(missing);
}

/* `commas`: the table has decimal commas, so that 1.237 may be 1237. */
static bool is_wanted(const struct qres_meaning_counts *counts,
                      const struct qres_shape *shape, bool commas) {
    bool thousands = shape->least == 3 && shape->scale <= 3;

    if (qres_meaning_counts_are_settled(counts)) {
        return false;
    }
    switch ((enum qres_shape_kind)shape->kind) {
    case QRES_SHAPE_DECIMAL:
        /* All cells may be missing. */
        return shape->comma || (commas && thousands) ||
               shape->dress.mark != 0 || /* 20,058 may be 20.058 */
               has_own_missing(shape) ||
               (shape->absent && counts->count[COUNT_NUMBER] == 0);
    case QRES_SHAPE_TEXT:
        return true;
    case QRES_SHAPE_EPOCH:
        return has_own_missing(shape);
    case QRES_SHAPE_TIME:
    case QRES_SHAPE_WORDS:
        return false;
    case QRES_SHAPE_SIGNIFICANT:
    case QRES_SHAPE_SCIENTIFIC:
    case QRES_SHAPE_SHORTEST32:
    case QRES_SHAPE_SHORTEST64:
    case QRES_SHAPE_WIDENED:
        break;
    }
    return has_own_missing(shape) ||
           (shape->comma && counts->count[COUNT_COMMA] == 0) ||
           counts->count[shape->comma ? COUNT_POINT : COUNT_COMMA] != 0 ||
           counts->count[COUNT_POINT] + counts->count[COUNT_COMMA] +
                   counts->count[COUNT_E] ==
               0;
}

static bool is_named_as_number(struct qres_cell name, bool counts_seconds) {
    return qres_column_role(name, counts_seconds) > QRES_ROLE_TIME;
}

/* A meter that passes 20,250,601 may be stored as a date. */
static void note_times(struct qres_meaning_counts *counts,
                       const struct qres_shape *shape, uint32_t rows) {
    uint8_t text[QRES_SHAPE_CELL_MAX];
    struct qres_cell cell = {text, qres_shape_write(shape, 0, 0, text)};
    struct qres_cell bare = qres_number_text_bare(cell);
    size_t digits = 0;

    while (digits < bare.size && (uint8_t)(bare.text[digits] - '0') <= 9) {
        digits++;
    }
    if (digits != 0 && digits == bare.size && bare.text[0] != '0' &&
        is_named_as_number(counts->name, false)) {
        qres_meaning_count_cell(counts, cell, rows);
    } else {
        counts->count[qres_meaning_is_time(shape) ? COUNT_TIME : COUNT_OTHER] +=
            rows;
    }
}

static void note_source_cells(struct qres_meaning_counts *counts,
                              const struct qres_table_group *group,
                              uint32_t index) {
    struct text_tally tally = {0};

    for (size_t row = 0; row < group->rows; row++) {
        tally_text(&tally, qres_group_source_cell(group, row, index), counts);
    }
    finish_tally(&tally, counts);
}

/* `odd`: rows that no column holds. */
static int note_column(struct qres_meanings *meanings,
                       const struct qres_table_group *group, uint32_t index,
                       size_t odd) {
    struct qres_meaning_counts *counts = counts_of(meanings, index);
    bool wanted = meanings->wanted[index];
    const struct qres_table_column *column = &group->column[index];
    bool is_words = column->shape.kind == QRES_SHAPE_WORDS;
    /* A writer still has the text, and need not decode the page. */
    bool has_source = group->spans != NULL && odd == 0;
    struct qres_column_cells cells = {0};
    struct qres_buffer text = {0};
    int result;

    if (column->shape.kind == QRES_SHAPE_TIME) {
        note_times(counts, &column->shape, group->rows);
        return QRES_OK;
    }
    if (qres_meaning_counts_are_settled(counts)) {
        return QRES_OK;
    }
    result = qres_column_texts_open(&cells, column, group->rows, odd,
                                    is_words || (wanted && !has_source), &text);
    if (result == QRES_OK) {
        note_texts(counts, &cells.escapes, &text);
        if (is_words) {
            note_words(counts, &cells.texts, &text, group->rows);
        } else if (column->shape.kind != QRES_SHAPE_TEXT) {
            note_numbers(meanings, group, index, odd + cells.escapes.count);
        } else if (wanted && has_source) {
            note_source_cells(counts, group, index);
        } else {
            note_texts(counts, &cells.texts, &text);
        }
    }
    qres_column_cells_close(&cells);
    qres_buffer_free(&text);
    return result;
}

void qres_meanings_choose(struct qres_meanings *meanings,
                          const struct qres_table_group *group) {
    bool commas = meanings->is_thorough;

    for (uint32_t i = 0; i < group->columns; i++) {
        commas = commas || group->column[i].shape.comma;
    }
    for (uint32_t i = 0; i < group->columns; i++) {
        const struct qres_shape *shape = &group->column[i].shape;
        uint8_t separator = meanings->dialect->separator;
        bool may_have_thousands = shape->least == 3
                                      ? separator == ';'
                                      : separator != ',' && shape->scale == 3;

        meanings->wanted[i] =
            is_wanted(&meanings->counts[i], shape, commas) ||
            (may_have_thousands && shape->kind == QRES_SHAPE_DECIMAL &&
             meanings->counts[i].count[COUNT_POINT] == 0);
    }
}

void qres_meanings_skip_reals(struct qres_meanings *meanings,
                              const struct qres_table_group *group,
                              const struct qres_buffer *is_real) {
    for (uint32_t i = 0; i < group->columns && i < is_real->size; i++) {
        struct qres_meaning_counts counts = meanings->counts[i];

        counts.count[COUNT_NUMBER] += is_real->data[i];
        counts.count[COUNT_E] += is_real->data[i];
        meanings->wanted[i] &=
            is_wanted(&counts, &group->column[i].shape, true);
    }
}

/* Readers split stored lines that are JSON objects or have padded quotes. */
static int note_objects(struct qres_meanings *meanings,
                        const struct qres_roll *odd,
                        const struct qres_buffer *text) {
    uint32_t columns = meanings->dialect->columns;
    struct qres_span *spans = calloc((size_t)columns + 1, sizeof *spans);
    struct qres_buffer object = {0};
    int result = spans != NULL ? QRES_OK : QRES_E_MEMORY;

    for (size_t row = 0; result == QRES_OK && row < odd->count; row++) {
        struct qres_cell line = qres_roll_text(odd, text, row);

        if (meanings->dialect->json_depth != 0 ||
            !qres_row_cut_padded(line, meanings->dialect->separator, spans,
                                 columns)) {
            result = qres_json_row_cut(meanings->dialect, line, &object, spans);
            result = result == QRES_E_FOUND ? QRES_OK : result;
            line = qres_buffer_view(&object);
        }
        for (uint32_t i = 0; result == QRES_OK && i < columns; i++) {
            qres_meanings_cell(
                meanings, i,
                (struct qres_cell){line.text + spans[i].from, spans[i].size});
        }
        result = result == QRES_E_RANGE ? QRES_OK : result;
    }
    qres_buffer_free(&object);
    free(spans);
    return result;
}

int qres_meanings_take(struct qres_meanings *meanings,
                       const struct qres_table_group *group) {
    struct qres_buffer text = {0};
    struct qres_roll odd = {0};
    int result = qres_odd_rows_open(&odd, group, &text);

    if (result == QRES_OK && odd.count != 0) {
        result = note_objects(meanings, &odd, &text);
    }
    for (uint32_t i = 0; result == QRES_OK && i < group->columns; i++) {
        result = note_column(meanings, group, i, odd.count);
    }
    qres_roll_free(&odd);
    qres_buffer_free(&text);
    return result;
}

/* JSON strings are text, even if all of them spell numbers. */
static void keep_strings(struct qres_meaning *meaning) {
    if (meaning->kind == QRES_MEANING_INTEGER ||
        meaning->kind == QRES_MEANING_REAL || meaning->epoch) {
        *meaning = (struct qres_meaning){.kind = QRES_MEANING_TEXT,
                                         .unit = meaning->unit,
                                         .comma = meaning->comma,
                                         .is_ungrouped = meaning->is_ungrouped,
                                         .spelled_kind =
                                             meaning->kind == QRES_MEANING_REAL
                                                 ? QRES_MEANING_REAL
                                                 : QRES_MEANING_INTEGER};
    }
}

bool qres_meaning_name_has_unit(const uint8_t *name, size_t size,
                                uint8_t unit) {
    const char *text = qres_number_text_unit(unit);
    size_t length = strlen(text);

    size -= size != 0 && (name[size - 1] == ')' || name[size - 1] == ']');
    if (length == 0 || size <= length ||
        strchr(" _([", name[size - length - 1]) == NULL) {
        return false;
    }
    for (size_t i = 0; i < length; i++) {
        uint8_t byte = (uint8_t)text[i];
        uint8_t lower =
            byte >= 'A' && byte <= 'Z' && byte != 'M' ? byte | 0x20 : byte;

        if (name[size - length + i] != byte &&
            name[size - length + i] != lower) {
            return false;
        }
    }
    return true;
}

void qres_meanings_decide(struct qres_meanings *meanings) {
    const struct qres_dialect *dialect = meanings->dialect;
    struct qres_marks marks = {.separator = dialect->separator,
                               .known = meanings->marks.known};
    bool has_time = false;

    for (uint32_t i = 0; i < dialect->columns; i++) {
        qres_meaning_counts_mark(&meanings->counts[i], &marks);
    }
    if (marks.known != 0) {
        marks.commas = marks.known == ',';
        marks.points = !marks.commas;
    }
    meanings->marks = marks;
    for (uint32_t i = 0; i < dialect->columns; i++) {
        size_t size;
        const uint8_t *name = qres_dialect_name(dialect, i, &size);

        qres_meaning_counts_decide(&meanings->counts[i], &marks,
                                   &meanings->of[i]);
        if (meanings->of[i].epoch &&
            is_named_as_number((struct qres_cell){name, size},
                               meanings->of[i].digits == 0)) {
            qres_meaning_drop_epoch(&meanings->of[i]);
        }
        if (meanings->of[i].unit == 0 &&
            qres_meaning_name_has_unit(name, size, meanings->counts[i].unit)) {
            meanings->of[i].unit = meanings->counts[i].unit;
            meanings->of[i].is_unit_rare = true;
        }
        qres_meaning_heed(&meanings->of[i], name, size);
        has_time |= meanings->of[i].kind == QRES_MEANING_TIME &&
                    (!meanings->of[i].epoch ||
                     meanings->counts[i].count[COUNT_STRING] == 0);
    }
    for (uint32_t i = 0; i < dialect->columns; i++) {
        if (!has_time && meanings->of[i].epoch) {
            has_time = true; /* the table has no other timestamps */
        } else if (meanings->counts[i].count[COUNT_STRING] != 0) {
            keep_strings(&meanings->of[i]);
        }
        qres_meaning_keep_values(&meanings->of[i], &meanings->counts[i],
                                 counts_of(meanings, i)->name);
    }
}

enum qres_mark_doubt qres_meanings_doubt(const struct qres_meanings *meanings) {
    enum qres_mark_doubt worst = QRES_MARK_SURE;

    for (uint32_t i = 0; i < meanings->dialect->columns && !meanings->is_json;
         i++) {
        enum qres_mark_doubt own =
            qres_meaning_counts_doubt(&meanings->counts[i], &meanings->marks);

        worst = own > worst ? own : worst;
    }
    return worst;
}
