/*
 * text_shape.h: detects the format of a column's cells, and prints them.
 *
 * Module: text/shape. A shape is a cell format, such as two decimal places. It
 * turns a cell into an integer that prints as the same bytes.
 */
#ifndef QRES_HOST_TEXT_SHAPE_H
#define QRES_HOST_TEXT_SHAPE_H

#include <string.h>

#include "base_collections.h"
#include "qres/nudge.h"
#include "text_csv.h"

#if defined(__GNUC__)
#define QRES_PREFETCH(address) __builtin_prefetch(address)
#else
#define QRES_PREFETCH(address) ((void)(address))
#endif

/* ==== Cell run (cell_run.c) =============================================== */

/*
 * The usual cells of a column, many at a time. Spec: spec/table.md 3.
 *
 * A short way round qres_shape_read for what nearly all cells are: a number
 * of a few digits, or a time a little later than the one above it. It reads a
 * cell as qres_shape_read does or leaves it alone.
 */

#define QRES_CELL_RUN_SLACK 32 /* bytes behind the text that may be loaded */

enum qres_cell_run_kind {
    QRES_CELL_RUN_NONE, /* no cell has a short way */
    QRES_CELL_RUN_DECIMAL,
    QRES_CELL_RUN_EPOCH,
    QRES_CELL_RUN_REAL, /* without an exponent */
    QRES_CELL_RUN_SCIENTIFIC,
    QRES_CELL_RUN_TIME,
    QRES_CELL_RUN_WRITTEN /* a time with a format string */
};

/* What the cells of one shape have in common. */
struct qres_cell_run {
    struct qres_shape shape;
    enum qres_cell_run_kind kind;
    int64_t absent;  /* the number whose text stands for a missing one */
    uint64_t marks;  /* eight times the decimal mark, as load_digits has it */
    unsigned width;  /* digits before the mark that may be leading zeros */
    unsigned least;  /* decimals that a cell must have */
    unsigned padded; /* decimals that may be trailing zeros */
    unsigned scale;
    unsigned clock_size; /* time: bytes after the hour, without the suffix */
    bool uses_vectors;
    struct qres_real_cache *cache; /* or NULL */
};

void qres_cell_run_open(struct qres_cell_run *run,
                        const struct qres_shape *shape);
/*
 * Adds a cache if the shape's cells are slow to parse, sized for `rows` cells.
 * It does not change results, and is omitted if memory is short. The caller
 * frees run->cache, and only one thread at a time may use the run.
 */
void qres_cell_run_add_cache(struct qres_cell_run *run, size_t rows);
/* One column of some rows. */
struct qres_cell_column {
    const uint8_t *text;           /* QRES_CELL_RUN_SLACK bytes follow it */
    const struct qres_span *spans; /* those that are not empty ascend */
    size_t stride; /* from the span of a row to that of the next */
    size_t count;
};
/*
 * Fills cells [count], with qres_type_missing where a cell is not accepted.
 * Returns false if all are accepted.
 */
bool qres_cell_run_read(const struct qres_cell_run *run,
                        const struct qres_cell_column *column, int64_t *cells);

/* qres_shape_read for a cell that was not accepted. False if that fails. */
bool qres_cell_run_read_other(const struct qres_cell_run *run,
                              struct qres_cell cell, uint64_t *bits,
                              int *nudge);

/* Affixes are too short for memcmp to pay. */
static inline bool qres_affix_matches(const struct qres_affix *affix,
                                      const uint8_t *text) {
    for (size_t i = 0; i < affix->size; i++) {
        if (text[i] != affix->text[i]) {
            return false;
        }
    }
    return true;
}

/* The first eight bytes of a cell that eight bytes follow, or all of them. */
static inline uint64_t qres_cell_head(struct qres_cell cell) {
    /* Sizes vary from cell to cell, so a branch would be mispredicted. */
    static const int64_t ones_then_zeros[2] = {-1, 0};

    return qres_load64(cell.text) &
           qres_load64((const uint8_t *)ones_then_zeros + 8 -
                       (cell.size < 8 ? cell.size : 8));
}

/* qres_cell_same for such cells. */
static inline bool qres_cell_same_in_text(struct qres_cell a,
                                          struct qres_cell b) {
    if (a.size != b.size ||
        qres_cell_head(a) !=
            qres_cell_head((struct qres_cell){b.text, a.size})) {
        return false;
    }
    if (a.size > 32) {
        return memcmp(a.text, b.text, a.size) == 0;
    }
    for (size_t end = a.size; end > 8; end -= 8) {
        if (qres_load64(a.text + end - 8) != qres_load64(b.text + end - 8)) {
            return false;
        }
    }
    return true;
}

#define QRES_CELL_CACHE_BITS 10

/* Hashes the first and last bytes of such a cell. Use the top bits. */
static inline uint64_t qres_cell_hash_ends(struct qres_cell cell) {
    uint64_t last_bytes =
        cell.size > 8 ? qres_load64(cell.text + cell.size - 8) : 0;

    return (qres_cell_head(cell) + (last_bytes << 29 | last_bytes >> 35)) *
           HASH_MULTIPLIER;
}

/* The place of such a cell in a direct-mapped cache. */
static inline size_t qres_cell_cache_index(struct qres_cell cell) {
    return (size_t)(qres_cell_hash_ends(cell) >> (64 - QRES_CELL_CACHE_BITS));
}

/* ==== Cell class ========================================================== */

/*
 * Counts numbers that differ only in the values of their digits. The cells of a
 * class have the same sign, marks, exponent, and numbers of digits, leading
 * zeros and trailing zeros. A column has few classes, so statistics on its
 * format need to examine only one cell of each.
 */

#define CELL_CLASS_BITS  8
#define CELL_CLASS_COUNT (1u << CELL_CLASS_BITS)

/* An entry of a direct-mapped cache. Zeroed is free. */
struct cell_class {
    uint64_t key;
    uint32_t example; /* the index of one cell */
    uint32_t repeats; /* cells that the statistics do not include yet */
};

/* The text with 0x7f for the digits 1 to 9; 0 if it has letters. */
static inline uint64_t cell_class_short_key(struct qres_cell cell) {
    unsigned shift = 64 - 8 * (unsigned)cell.size;
    uint64_t word = (qres_load64(cell.text) ^ EIGHT_BYTES('0')) << shift;
    uint64_t digits = (word + EIGHT_BYTES(0x7f)) & ~(word + EIGHT_BYTES(0x76)) &
                      EIGHT_BYTES(0x80);

    return (word & EIGHT_BYTES(0xc0)) != 0
               ? 0
               : word | (digits - (digits >> 7)) | EIGHT_BYTES(0x80) << shift;
}

/* Positions, and up to four bytes after the digits. The top bit is clear. */
static inline uint64_t cell_class_long_key(struct qres_cell cell,
                                           uint8_t mark) {
    uint64_t negative = cell.text[0] == '-';
    uint64_t others = (~byte_mask(cell.text, 32, '0', 9) ^ negative) |
                      UINT64_MAX << cell.size;
    unsigned point = byte_mask_first(others);
    unsigned end = point < cell.size && cell.text[point] == mark
                       ? byte_mask_first(others & (others - 1))
                       : point;
    uint64_t figures = ~(others | negative | byte_mask(cell.text, 32, '0', 0)) &
                       (((uint64_t)1 << end) - 1);
    uint64_t key = negative << 5 | cell.size;

    /* Only its digits show whether a longer integer fits 64 bits. */
    if (cell.size - end > 4 || point > 18) {
        return 0;
    }
    key = (key << 5 | point) << 5 | end;
    key = key << 5 | byte_mask_first(figures | (uint64_t)1 << 31);
    key = key << 6 | qres_clz64(figures << 1 | 1);
    return key << 32 | (qres_load32(cell.text + end) &
                        (((uint64_t)1 << 8 * (cell.size - end)) - 1));
}

/* 0: the cell has no class. QRES_CELL_RUN_SLACK bytes must follow it. */
SPECIALISED uint64_t cell_class_key(struct qres_cell cell, uint8_t mark) {
    return cell.size - 1 < 8    ? cell_class_short_key(cell)
           : cell.size - 1 < 31 ? cell_class_long_key(cell, mark)
                                : 0;
}

static inline size_t cell_class_index(uint64_t key) {
    return (size_t)((key ^ key >> 29) * UINT64_C(0x9e3779b97f4a7c15) >>
                    (64 - CELL_CLASS_BITS));
}

/* ==== Cell writer (cell_writer.c) ========================================= */

/*
 * The numbers of one column as text, many after each other. Spec: spec/table.md
 * 3.
 */

#define QRES_CELL_WRITER_TIME_MAX 64 /* bytes of a time that is remembered */

/* A magnitude as 16 decimal digits, the last `places` of them decimals. */
struct qres_cell_digits {
    uint64_t lead[2]; /* ones in digits that stay though zeros in front */
    uint64_t tail[2]; /* the same at the end */
    uint64_t factor;  /* from a cell to a magnitude */
    uint64_t most;    /* a larger cell has too many digits */
    uint8_t places;
    uint8_t mark;  /* of the decimals */
    bool is_short; /* with small magnitudes the last 8 digits are all */
    bool plus;
};

/* A timestamp's text. Others of its period differ only in the clock digits. */
struct qres_cell_time {
    int64_t day;   /* the time at which its day begins */
    uint64_t from; /* the period, as times of that day; empty: no text */
    uint64_t to;
    uint64_t second;    /* units of time in one */
    uint64_t count_max; /* of units that cannot overflow a time */
    size_t size;        /* of text */
    size_t end;         /* of the clock in it */
    bool has_short_hour;
    uint8_t text[QRES_CELL_WRITER_TIME_MAX];
};

#define QRES_CELL_SLOT_TEXT_MAX 31
/* Slots after the last cell that may change. */
#define QRES_CELL_SLOT_SLACK (QRES_SHAPE_CELL_MAX / 32)

/* The text of a cell, padded so that one wide move copies it. */
struct qres_cell_slot {
    uint8_t text[QRES_CELL_SLOT_TEXT_MAX];
    uint8_t size; /* 0: the cell needs the general path */
};

/* What is the same for all cells of a column, found out once. */
struct qres_cell_writer {
    const struct qres_shape *shape;
    uint8_t way; /* enum way in cell_writer.c */
    bool is_affixed;
    bool uses_vectors;
    uint64_t few_end;    /* decimals: magnitudes below it take eight digits */
    uint64_t threes_end; /* those below it go by threes of digits */
    uint64_t float_end;  /* the same of floats */
    uint32_t to_thousandths;
    uint8_t least; /* decimals, of these */
    struct qres_cell_digits digits;
    struct qres_cell_time time;
    double power;        /* floats: 10^places */
    uint64_t plain_from; /* floats: magnitudes without exponent */
    uint64_t plain_end;
};

/* `shape` must outlive the writer. */
void qres_cell_writer_open(struct qres_cell_writer *writer,
                           const struct qres_shape *shape);
/* As qres_cell_writer_put(), for any cell. */
size_t qres_cell_writer_put_any(struct qres_cell_writer *writer, uint64_t bits,
                                uint8_t out[QRES_SHAPE_CELL_MAX]);
/* Prints cells [count], except those that are null, invalid or too long. */
void qres_cell_writer_fill(struct qres_cell_writer *writer,
                           const int64_t *cells, size_t count,
                           struct qres_cell_slot *slots);

/* ==== Column cells (column_cells.c) ======================================= */

/*
 * The cells of a column of a group, each as its text. Spec: spec/table.md 3, 4.
 */

struct qres_column_cells {
    const struct qres_table_column *column;
    const struct qres_buffer *text; /* has all texts below */
    struct qres_roll texts;         /* words, or the cells of free text */
    struct qres_roll escapes;
    struct qres_buffer ulp_offsets; /* int8_t [rows], of nudged columns */
    struct qres_cell_writer writer; /* of numbers */
    int64_t missing;                /* the cell without a number */
    uint64_t cache_tag;             /* see column_slots.c; 0: none yet */
    int32_t cache_credit;
    uint32_t piece_pause; /* blocks that go into slots without a trial */
    bool is_plain;        /* numbers without offsets, and no cell is escaped */
};

/*
 * `text` gets the column's texts, behind those of others; `odd` has the rows
 * that are no cells. What was opened, also in vain, is to be closed.
 */
QRES_MUST_CHECK int
qres_column_cells_open(struct qres_column_cells *cells,
                       const struct qres_table_column *column, uint32_t rows,
                       const struct qres_roll *odd, struct qres_buffer *text);
/*
 * The text of the next row that is not odd: in `room` or elsewhere, valid until
 * the next call. QRES_E_DATA if it has none.
 */
QRES_MUST_CHECK int qres_column_cells_take(struct qres_column_cells *cells,
                                           uint32_t row,
                                           uint8_t room[QRES_SHAPE_CELL_MAX],
                                           struct qres_cell *cell);
void qres_column_cells_close(struct qres_column_cells *cells);

/* A cell of a row that is not odd, as the encoder of the group read it. */
static inline struct qres_cell
qres_group_source_cell(const struct qres_table_group *group, size_t row,
                       uint32_t column) {
    struct qres_span span = group->spans[row * group->columns + column];

    return (struct qres_cell){group->text + span.from, span.size};
}

/*
 * The cells of a column are a row apart, so each span and each text is in
 * another cache line. Requests those of later rows.
 */
static inline void qres_group_prefetch(const struct qres_table_group *group,
                                       uint32_t column, size_t row) {
    if (row + 16 < group->rows) {
        QRES_PREFETCH(&group->spans[(row + 16) * group->columns + column]);
        QRES_PREFETCH(qres_group_source_cell(group, row + 8, column).text);
    }
}

/* The same for the rows that follow item `at` of a list. */
static inline void
qres_group_prefetch_listed(const struct qres_table_group *group,
                           uint32_t column, const struct u32_array *rows,
                           size_t at) {
    if (at + 16 < rows->count) {
        QRES_PREFETCH(
            &group->spans[(size_t)rows->items[at + 16] * group->columns +
                          column]);
        QRES_PREFETCH(
            qres_group_source_cell(group, rows->items[at + 8], column).text);
    }
}

/* Reads the cells of a column in any order, and without decoding its pages. */
struct qres_cell_seeker {
    const struct qres_table_group *group;
    uint32_t column;
    bool has_source; /* the cells are in the group's text */
    bool strips_cr;
    struct qres_cell_writer writer;
    uint8_t room[QRES_SHAPE_CELL_MAX];
};

/* False if the column can only be read by qres_table_decoder_tell. */
bool qres_cell_seeker_open(struct qres_cell_seeker *seeker,
                           const struct qres_dialect *dialect,
                           const struct qres_table_group *group,
                           uint32_t column);
/* The cell as that function gives it. QRES_E_DATA if it has no text. */
QRES_MUST_CHECK int qres_cell_seeker_get(struct qres_cell_seeker *seeker,
                                         uint32_t row, struct qres_cell *cell);

/* Opens only cells->escapes and, if `with_page`, cells->texts. */
QRES_MUST_CHECK int qres_column_texts_open(
    struct qres_column_cells *cells, const struct qres_table_column *column,
    uint32_t rows, size_t odd_count, bool with_page, struct qres_buffer *text);

/* Opens the malformed rows of a group, which follow a byte of flags. */
QRES_MUST_CHECK int qres_odd_rows_open(struct qres_roll *odd,
                                       const struct qres_table_group *group,
                                       struct qres_buffer *text);

/* ==== Pattern encoder (pattern_encoder.c) ================================= */

/*
 * Splits strings into patterns and series of numbers. Spec: spec/table.md 4.4.
 */

/*
 * Like qres_text_pack, but appends a pattern page if `forms` allows it and it
 * is smaller. A quick writer does not compare the two.
 * Returns 0 or QRES_E_MEMORY.
 */
int qres_strings_pack(const struct qres_cell *cells, size_t count,
                      struct qres_text_forms *forms, struct qres_buffer *out);

/* ==== Shape detect (shape_detect.c) ======================================= */

/* The parts of finding a shape. Spec: spec/table.md 3.6. */

/* 1990-01-01 in seconds. Lower numbers are not detected as times. */
#define QRES_EPOCH_LEAST INT64_C(631152000)

/*
 * As qres_shape_detect_for, without a copy. Here and below, the cells are parts
 * of one text, in its order, and QRES_CELL_RUN_SLACK bytes follow that text.
 */
QRES_MUST_CHECK int qres_shape_detect_in_text(struct qres_shape *shape,
                                              const struct qres_cell *cells,
                                              size_t count, unsigned format);

/* ==== Column survey (survey.c) ============================================ */

/* What the cells of a column look like. Spec: spec/table.md 3.6. */

/* The text of a missing cell that is sure to be one: "", NA, null ... */
bool qres_survey_is_absent(struct qres_cell cell);

/* ==== ULP offsets (ulp_offsets.c) ========================================= */

/* The nudges of a column as a coded stream. Spec: spec/table.md 4.3. */

struct qres_nudge_model;

/* One nudge a number, in the order of rows; missing cells have none. */
struct qres_ulp_offsets {
    struct qres_nudge_model *model; /* NULL: all are 0 */
    struct qres_range_decoder decoder;
};

/*
 * Appends the coded stream of offsets [rows], or nothing if all are 0. Null
 * cells must have the offset 0. Returns 0 or QRES_E_MEMORY.
 */
int qres_ulp_offsets_pack(const struct qres_table_column *column,
                          const int8_t *offsets, uint32_t rows,
                          struct qres_buffer *out);

/* Decodes from a packed stream, which must stay where it is. */
int qres_ulp_offsets_open(struct qres_ulp_offsets *ulp_offsets,
                          const struct qres_buffer *packed);
/* The nudge that belongs to the next number. */
int qres_ulp_offsets_get(struct qres_ulp_offsets *ulp_offsets, uint64_t bits);
/* Applies the next offsets, those of `numbers`, to the bits of float64s. */
void qres_ulp_offsets_apply(struct qres_ulp_offsets *ulp_offsets,
                            const int64_t *numbers, int64_t *floats,
                            size_t count);
void qres_ulp_offsets_free(struct qres_ulp_offsets *ulp_offsets);

/* ==== Word dictionary (words.c) =========================================== */

/* The dictionary of a column of words. Spec: spec/table.md 3.5. */

#define QRES_WORDS_MAX 65535

/* Distinct texts in the order they came. */
struct qres_words {
    struct cell_array cells;
    struct hash_table index;
    uint32_t *recent; /* a cache before the index: numbers of words, from 1 */
    uint32_t count;
};

/*
 * The index of a word, new ones at the end. QRES_E_LIMIT when there are
 * `limit` others already.
 */
int qres_words_find(struct qres_words *words, struct qres_cell cell,
                    uint32_t limit, uint32_t *index);
/*
 * The same for cells [count] that eight bytes follow. indices [count], unless
 * NULL, gets INT64_MIN where the text is NULL.
 */
int qres_words_find_all(struct qres_words *words, const struct qres_cell *cells,
                        size_t count, uint32_t limit, int64_t *indices);
/* Removes all words and expects up to `capacity`. 0 or QRES_E_MEMORY. */
int qres_words_reset(struct qres_words *words, size_t capacity);
void qres_words_free(struct qres_words *words);

/* How many words a column of `count` cells may have. */
uint32_t qres_words_limit(size_t count);

/*
 * Sorts words by their label and then by their number, so that an
 * index becomes a quantity, unless most have no digits or their present order
 * is much smoother. Renumbers indices[rows], of which negative ones are null.
 * Returns 0 or QRES_E_MEMORY.
 */
int qres_words_sort(struct qres_cell *words, uint32_t count, int64_t *indices,
                    uint32_t rows);

#endif
