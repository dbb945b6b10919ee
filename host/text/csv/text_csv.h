/*
 * text_csv.h: splits delimited text into rows and cells.
 *
 * Module: text/csv. It also finds the preamble and the header row, and encodes
 * cells that remain text.
 */
#ifndef QRES_HOST_TEXT_CSV_H
#define QRES_HOST_TEXT_CSV_H

#include "base_collections.h"
#include "input.h"
#include "qres/file.h"
#include "qres/fix.h"
#include "qres/kernels.h"
#include "qres/range.h"
#include "text_encoding.h"
#include "text_table.h"

/* ==== Row reader (row_reader.c) =========================================== */

/* Rows and cells of a text, a group at a time. Spec: spec/table.md 2. */

enum qres_ending { QRES_ENDING_NONE, QRES_ENDING_LF, QRES_ENDING_CRLF };

struct qres_row {
    size_t size;    /* bytes, ending included */
    uint32_t cells; /* may be more than there was room for */
    uint8_t ending;
    bool irregular; /* bad quotes or too long: a piece of the text as it is */
};

/* How rows are cut. */
struct qres_cut {
    uint8_t separator;
    bool flat;  /* quotes mean nothing */
    bool whole; /* nothing follows the text */
};

/*
 * Cuts the first row of a text; spans [room] are offsets in the text. False
 * if the row does not end in it and more text may follow.
 */
bool qres_row_cut(struct qres_row *row, const struct qres_cut *cut,
                  const uint8_t *text, size_t size, struct qres_span *spans,
                  uint32_t room);

#define QRES_BLANKS ' ' /* as a separator: any run of spaces and tabs */

/*
 * Takes the next cell, with its quotes, off a row that has no line ending. The
 * row's text becomes NULL with its last cell; then the result is false. Spaces
 * may precede an opening quote, and a quote that is not closed at the end of a
 * cell is an ordinary byte.
 */
bool qres_row_next_cell(struct qres_cell *row, uint8_t separator,
                        struct qres_cell *cell);
size_t qres_row_count_cells(struct qres_cell row, uint8_t separator);
/*
 * Cuts a line that has `count` cells only if spaces may surround the quotes of
 * a cell. The spans exclude all such padding.
 */
bool qres_row_cut_padded(struct qres_cell line, uint8_t separator,
                         struct qres_span *spans, uint32_t count);
/* Whether the cell is in quotes, and those inside it are doubled. */
bool qres_row_is_quoted(struct qres_cell cell);

/* Where text comes from, and the rows of the group in work. */
struct qres_row_reader {
    qres_table_read *read;
    void *context;
    struct qres_buffer text;
    size_t used; /* bytes of text that belong to the group */
    size_t most; /* of them */
    size_t lead; /* bytes of a line ending before the first row, which is odd */
    bool ended;
    bool flat;
    bool is_inside; /* the next bytes are the rest of a line that is too long */
    bool refuses_long_rows;  /* with QRES_E_LIMIT; `is_inside` is then set */
    uint32_t failures;       /* of quotes, so far */
    uint32_t rows;           /* in the group */
    bool open;               /* its last row has no line ending */
    struct span_array spans; /* [rows][columns or 1] */
    struct qres_buffer odd;  /* uint8_t [rows]: the row's first span is all */
};

/*
 * Most bytes of text of a group. A page writes some bytes twice and one behind
 * each text, and holds twice QRES_TABLE_TEXT_MAX: pieces without line ending,
 * of which a group has 17 at most, need a little room.
 */
#define QRES_ROW_READER_MOST (QRES_TABLE_TEXT_MAX - 64)

/* The reason for such a refusal, given the row's number as a uint64_t. */
#define QRES_LONG_ROW_REASON                                                   \
    "row %" PRIu64                                                             \
    " exceeds the limit of 1 MiB; correct it, or remove the zero bytes "       \
    "that a power cut left with `tr -d '\\000'`"

/* Has `size` bytes at hand beyond `used`, or all there are. */
int qres_row_reader_fill(struct qres_row_reader *rows_in, size_t size);
/* Takes up to `rows` rows; rows_in->rows = 0 at the end. */
int qres_row_reader_group(struct qres_row_reader *rows_in,
                          const struct qres_dialect *dialect, uint32_t rows);
/*
 * Tries to allocate a row group at once, so that its buffers need not move.
 * Estimates it from the buffered text and the size of the whole input.
 */
void qres_row_reader_reserve(struct qres_row_reader *rows_in, uint32_t columns,
                             uint32_t rows, uint64_t text_size);
void qres_row_reader_free(struct qres_row_reader *rows_in);

/* ==== Append head (append_head.c) ========================================= */

/* What a text that goes on a table has on top. */

/* What a text that is to go on a table has on top. */
struct qres_append_head {
    size_t skip;             /* bytes that are no rows */
    uint32_t lines;          /* the same in lines */
    uint32_t strange;        /* the first of them that the table lacks; or 0 */
    uint32_t row;            /* the first that may be a data row; 0: none */
    uint32_t units;          /* a line below the names that is another; or 0 */
    uint32_t columns;        /* that most rows have */
    uint32_t other;          /* the first column whose name is another */
    struct qres_cell name;   /* that one in the text */
    uint8_t other_separator; /* that the text evidently uses; or 0 */
    bool has_other_list;     /* see qres_name_lists_conflict */
};

/*
 * Finds the rows of a text that goes on a table, below a head that comes again.
 *
 *   dialect  in   of the table
 *   choice   in   what the user knows of the text; or NULL
 *   last     in   the table's last rows: what its columns hold; may be empty
 *   text     in   the first bytes, which must outlive `follow`
 *   follow   out  `other` is UINT32_MAX if all names are the same
 *
 * It is for the caller to refuse other columns, names and units.
 */
QRES_MUST_CHECK int qres_dialect_append(const struct qres_dialect *dialect,
                                        const struct qres_head_choice *choice,
                                        struct qres_cell last,
                                        struct qres_cell text,
                                        struct qres_append_head *follow);
/* Whether rows follow the table's own head, so that `last` adds nothing. */
bool qres_dialect_is_repeated(const struct qres_dialect *dialect,
                              struct qres_cell text);

/*
 * The first line of the preamble of `own` that may be a row of the table, from
 * 1; 0 if there is none. `rows` is a sample of rows. See spec/inference.md 10.
 */
uint32_t qres_dialect_find_row(const struct qres_dialect *dialect,
                               const struct qres_dialect *own,
                               struct qres_cell rows);

/*
 * Shortens the head of a text that goes on a table where it may have rows: only
 * names, what stands above them, and the lines that follow in the table's head
 * are no rows.
 */
void qres_dialect_keep_rows(const struct qres_dialect *dialect,
                            struct qres_dialect *own);

/* ==== Byte mask =========================================================== */

/*
 * Compares bytes of text in vectors, with one result bit for each. The first
 * byte has the lowest bit. SSE2, NEON and WebAssembly SIMD are chosen at
 * compile time.
 */

#if defined(__SSE2__)
#include <emmintrin.h>
#elif defined(QRES_NEON)
#include <arm_neon.h>
#elif defined(__wasm_simd128__)
#include <wasm_simd128.h>
#endif

#define EIGHT_BYTES(value) ((uint64_t)(value)*0x0101010101010101u)

/* For a function that is specialised by its constant arguments. */
#if defined(__GNUC__) && !defined(__OPTIMIZE_SIZE__)
#define SPECIALISED static inline __attribute__((always_inline))
#else
#define SPECIALISED static inline
#endif

/* The index of the lowest set bit; bits != 0. */
static inline unsigned byte_mask_first(uint64_t bits) {
#if defined(__GNUC__)
    return (unsigned)__builtin_ctzll(bits);
#else
    return 63 - qres_clz64(bits & (0 - bits));
#endif
}

/* Compilers recognise this form where the processor has an instruction. */
static inline unsigned byte_mask_count(uint64_t bits) {
    bits -= bits >> 1 & EIGHT_BYTES(0x55);
    bits = (bits & EIGHT_BYTES(0x33)) + (bits >> 2 & EIGHT_BYTES(0x33));
    bits = (bits + (bits >> 4)) & EIGHT_BYTES(0x0f);
    return (unsigned)(bits * EIGHT_BYTES(1) >> 56);
}

/*
 * Marks the bytes for which byte ^ value <= most, which is below 128: 0 finds
 * the value itself, and '0' with 9 finds digits. `size` is 32 or 64.
 */
static inline uint64_t byte_mask_scalar(const uint8_t *text, unsigned size,
                                        uint8_t value, uint8_t most) {
    uint64_t mask = 0;

    for (unsigned i = 0; i < size; i += 8) {
        uint64_t word = qres_load64(text + i) ^ EIGHT_BYTES(value);
        uint64_t above =
            ((word & EIGHT_BYTES(0x7f)) + EIGHT_BYTES(0x7fu - most)) | word;
        uint64_t hits = (~above & EIGHT_BYTES(0x80)) >> 7;

        /* Bit 8k times 2^(56 - 7k) is bit 56 + k; the rest is below them. */
        mask |= (hits * 0x0102040810204080u) >> 56 << i;
    }
    return mask;
}

#if defined(__SSE2__) || defined(__wasm_simd128__)

SPECIALISED uint64_t byte_mask_16(const uint8_t *text, uint8_t value,
                                  uint8_t most) {
#if defined(__SSE2__)
    __m128i bytes = _mm_loadu_si128((const void *)text);
    __m128i other = _mm_set1_epi8((char)value);

    if (most != 0) {
        bytes = _mm_xor_si128(bytes, other);
        other = _mm_min_epu8(bytes, _mm_set1_epi8((char)most));
    }
    return (uint32_t)_mm_movemask_epi8(_mm_cmpeq_epi8(bytes, other));
#else
    v128_t bytes = wasm_v128_xor(wasm_v128_load(text), wasm_u8x16_splat(value));

    return (uint32_t)wasm_i8x16_bitmask(
        wasm_u8x16_le(bytes, wasm_u8x16_splat(most)));
#endif
}

SPECIALISED uint64_t byte_mask(const uint8_t *text, unsigned size,
                               uint8_t value, uint8_t most) {
    uint64_t mask = byte_mask_16(text, value, most) |
                    byte_mask_16(text + 16, value, most) << 16;

    return size == 32 ? mask
                      : mask | byte_mask_16(text + 32, value, most) << 32 |
                            byte_mask_16(text + 48, value, most) << 48;
}

#elif defined(QRES_NEON)

/* NEON has no instruction for the mask, so pairwise sums collect its bits. */
SPECIALISED uint8x16_t byte_mask_bits(const uint8_t *text, uint8_t value,
                                      uint8_t most) {
    uint8x16_t bytes = vld1q_u8(text);
    uint8x16_t values = vdupq_n_u8(value);

    return vandq_u8(most == 0
                        ? vceqq_u8(bytes, values)
                        : vcleq_u8(veorq_u8(bytes, values), vdupq_n_u8(most)),
                    vreinterpretq_u8_u64(vdupq_n_u64(0x8040201008040201u)));
}

SPECIALISED uint64_t byte_mask(const uint8_t *text, unsigned size,
                               uint8_t value, uint8_t most) {
    uint8x16_t low = vpaddq_u8(byte_mask_bits(text, value, most),
                               byte_mask_bits(text + 16, value, most));
    uint8x16_t high = size == 32
                          ? vdupq_n_u8(0)
                          : vpaddq_u8(byte_mask_bits(text + 32, value, most),
                                      byte_mask_bits(text + 48, value, most));
    uint8x16_t sums = vpaddq_u8(low, high);

    return vgetq_lane_u64(vreinterpretq_u64_u8(vpaddq_u8(sums, sums)), 0);
}

#else
#define byte_mask byte_mask_scalar
#endif

/* ==== Cell form (cell_form.c) ============================================= */

/*
 * What a cell looks like to somebody who reads a table. Who looks for header
 * lines asks.
 */

enum qres_cell_form {
    QRES_CELL_EMPTY, /* nothing, or a word for a missing value */
    QRES_CELL_NUMBER,
    QRES_CELL_TIME,
    QRES_CELL_MIXED, /* digits and letters: 2m_temp, node-001, 10 kW */
    QRES_CELL_WORD
};
#define QRES_CELL_FORMS 5

static inline bool qres_form_is_value(unsigned form) {
    return form == QRES_CELL_NUMBER || form == QRES_CELL_TIME;
}

/* A cell without the spaces and quotes around it. */
struct qres_cell qres_cell_bare(struct qres_cell cell);
/* Also without zero bytes, which a power failure leaves in a header row. */
struct qres_cell qres_cell_bare_name(struct qres_cell name);

/* `list` is in lower case, with a space around each word. */
bool is_word_in(const char *list, struct qres_cell cell);
enum qres_cell_form qres_cell_form_of(struct qres_cell cell);
/* Begins with '#', but not with a spreadsheet error such as #DIV/0!. */
bool qres_line_has_hash(struct qres_cell line);
/* Same letters, digits and marks in the same order: node-001 and node-17. */
bool qres_cell_alike(struct qres_cell a, struct qres_cell b);
/* Spaces, tabs and line endings only. */
bool qres_cell_is_blank(struct qres_cell cell);
/* A unit, a type or a way to sum up, as they stand below names. */
bool qres_cell_is_unit(struct qres_cell cell);
/* Ends in a word that columns are often called by. */
bool qres_cell_is_name(struct qres_cell cell);
/* Is a usual name of a timestamp column. */
bool qres_cell_is_time_name(struct qres_cell cell);
/* Begins with such a name: "Time (s)", "Date/Time". */
bool qres_cell_starts_time_name(struct qres_cell cell);
/* A unit, type, date pattern or rule; stricter than qres_cell_is_unit. */
bool qres_cell_describes_column(struct qres_cell cell);
/* The offset of the comma in a number such as -12,5 or 1,5e-3; otherwise 0. */
size_t qres_cell_decimal_comma(struct qres_cell cell);

/* ==== Cell quotes ========================================================= */

/* Removes the quoting of a CSV cell. */

/* Unlike qres_row_is_quoted, this accepts undoubled quotes inside the cell. */
static inline bool cell_has_quotes(struct qres_cell cell) {
    return cell.size >= 2 && cell.text[0] == '"' &&
           cell.text[cell.size - 1] == '"';
}

/* A cell in quotes is written to `out`, which may be its own text. */
static inline struct qres_cell cell_unquote(struct qres_cell cell,
                                            uint8_t *out) {
    size_t size = 0;

    if (!cell_has_quotes(cell)) {
        return cell;
    }
    for (size_t i = 1; i + 1 < cell.size; i++) {
        out[size++] = cell.text[i];
        i += cell.text[i] == '"' && cell.text[i + 1] == '"';
    }
    return (struct qres_cell){out, size};
}

/* The result may point into `room`. Returns 0 or QRES_E_MEMORY. */
static inline int cell_unquote_into(struct qres_cell *cell,
                                    struct qres_buffer *room) {
    if (cell_has_quotes(*cell)) {
        room->size = 0;
        if (qres_buffer_put(room, NULL, cell->size) != QRES_OK) {
            return QRES_E_MEMORY;
        }
        *cell = cell_unquote(*cell, room->data);
    }
    return QRES_OK;
}

/* ==== Text line (text_line.c) ============================================= */

/* Splits and classifies lines before the dialect is known. */

enum qres_cell_role {
    QRES_ROLE_NULL,
    QRES_ROLE_NUMBER,
    QRES_ROLE_DATE, /* also with a month name, a zone or AM and PM */
    QRES_ROLE_WORD
};
#define QRES_ROLE_COUNT 4

/* The role of a cell without its quotes and padding. */
enum qres_cell_role qres_cell_role_of(struct qres_cell cell);

static inline bool qres_role_is_value(enum qres_cell_role role) {
    return role == QRES_ROLE_NUMBER || role == QRES_ROLE_DATE;
}

/*
 * The line at *at without its ending; advances *at to the next. A quoted cell
 * may contain line breaks.
 */
struct qres_cell qres_line_next(struct qres_cell text, size_t *at);
static inline struct qres_cell qres_line_at(struct qres_cell text, size_t at) {
    return qres_line_next(text, &at);
}
/* Takes the next cell off a line, without quotes and padding. */
bool qres_line_next_bare(struct qres_cell *line, uint8_t separator,
                         struct qres_cell *cell);
/* The number of cells that pass a test, without their quotes and padding. */
size_t qres_line_count_if(struct qres_cell line, uint8_t separator,
                          bool (*test)(struct qres_cell));
/* Such tests: a number or timestamp; a word or code; not empty. */
bool qres_cell_is_value(struct qres_cell cell);
bool qres_cell_is_word(struct qres_cell cell);
bool qres_cell_is_filled(struct qres_cell cell);
static inline bool qres_cell_has_only(struct qres_cell cell, const char *set) {
    return qres_cell_trim(cell, set, "").size == 0;
}
/* The first usual delimiter that splits the line; else QRES_BLANKS. */
uint8_t qres_line_guess_separator(struct qres_cell line);
/*
 * Whether a line of space-delimited text is a comment. The header "# a b",
 * whose first name is '#', and the flagged row "* 1 2" are not.
 */
bool qres_line_is_remark(struct qres_cell line);
/* A word followed by values, as in "Date,2025-06-01". */
bool qres_line_is_setting(struct qres_cell line, uint8_t separator);
/* The size of a leading comment marker and the spaces after it, or 0. */
size_t qres_line_marker_size(struct qres_cell line);
/* The size of a label of column names, with any marker before it, or 0. */
size_t qres_line_label_size(struct qres_cell line);
/* Whether a line is one timestamp with spaces, such as "2025-06-01 12:30". */
bool qres_line_is_one_time(struct qres_cell line);
/* The offset after so many lines; the size if there are fewer. */
size_t qres_lines_skip(struct qres_cell text, uint32_t count);

/* The number of line feeds. */
uint32_t qres_lines_count(const uint8_t *text, size_t size);

/* Whether a text begins like the files of Campbell Scientific loggers. */
bool qres_line_is_toa5(struct qres_cell text);

/* ==== Data run (data_run.c) =============================================== */

/*
 * Locates the data rows of a text below a preamble. A run is a sequence of
 * lines with the same delimiter and with numbers or timestamps in the same
 * places. Settings form runs too, but they begin with a key that does not
 * repeat.
 */

#define QRES_LOOK_SIZE ((size_t)1 << 16) /* suffices for most texts */
/* The longest preamble and enough rows after it. */
#define QRES_LONG_LOOK_SIZE (QRES_TABLE_PREAMBLE_MAX + QRES_LOOK_SIZE)

/*
 * Whether the first QRES_LOOK_SIZE bytes of a longer text may all be preamble,
 * so that detection needs QRES_LONG_LOOK_SIZE bytes.
 */
bool qres_data_run_needs_more(struct qres_cell text,
                              const struct qres_head_choice *choice);

/* The text from its header row on, or from the line above its data rows. */
struct qres_cell qres_data_run_rows(const struct qres_dialect *dialect,
                                    struct qres_cell text);

/* ==== Dialect line (dialect_line.c) ======================================= */

/*
 * Delimiter and header detection for a stream of lines. qres_dialect_detect
 * looks at up to 100 rows. A recorder has to decide at the first one, so these
 * functions apply the same delimiters and header rules to a single row and the
 * lines above it. Lines have no ending, and the separator may be QRES_BLANKS.
 */

/* The separator of a row; `above` is the line before it, or empty. */
uint8_t qres_line_separator(struct qres_cell above, struct qres_cell row);
/*
 * The first of `separators` that cuts the row, else QRES_BLANKS. "21,5 3,2" is
 * cut by blanks, and with `has_labels` so is "north 21,5".
 */
uint8_t qres_line_first_separator(struct qres_cell row, const char *separators,
                                  bool has_labels);

/* What a line is, judged without the next one. */
enum qres_line_kind {
    QRES_LINE_WORDS,        /* no cell begins with a number */
    QRES_LINE_LIKELY_NAMES, /* time,pm25,10m_wind */
    QRES_LINE_LIKELY_ROW,   /* kitchen,21C; but also wind,10m,20m */
    QRES_LINE_ROW
};
enum qres_line_kind qres_line_classify(struct qres_cell line,
                                       uint8_t separator);
/* The number of cells that begin with a number. */
size_t qres_line_numbers(struct qres_cell line, uint8_t separator);
/* Whether most cells are units. */
bool qres_line_has_units(struct qres_cell line, uint8_t separator);
/* Whether the line has nulls wherever `row` has numbers. */
bool qres_line_has_nulls(struct qres_cell line, struct qres_cell row,
                         uint8_t separator);

/* Indexes into the lines above a row; their count stands for none. */
struct qres_line_header {
    size_t names;
    size_t rows_from; /* the first line that is a row itself */
};

/* Finds the header among the `count` lines above a row. QRES_E_MEMORY. */
QRES_MUST_CHECK int qres_line_find_header(struct qres_line_header *header,
                                          const struct qres_cell *above,
                                          size_t count, struct qres_cell row,
                                          uint8_t separator);

/* ==== Header row (header.c) =============================================== */

/* Which of the first lines of a table names its columns. */

/* The separators that are detected; the earlier one wins a tie. */
#define QRES_SEPARATORS "\t;,|"

/* The size of the UTF-8 byte order mark that the text begins with, or 0. */
size_t qres_dialect_mark_size(const uint8_t *text, size_t size);

/* What stands above the first row, as offsets in the text. */
struct qres_header {
    size_t rows_from; /* the first row of data */
    size_t from;      /* the line with the names */
    bool is_there;    /* one of the lines has names */
};

/* Takes over what stands above the rows of a text, and cuts the names. */
QRES_MUST_CHECK int qres_dialect_take(struct qres_dialect *dialect,
                                      const struct qres_header *header,
                                      const uint8_t *text);

/* Replaces `copy`, which may be zeroed. QRES_E_MEMORY. */
QRES_MUST_CHECK int qres_dialect_copy(struct qres_dialect *copy,
                                      const struct qres_dialect *dialect);

/* qres_dialect_name() as a view. */
static inline struct qres_cell
qres_dialect_column(const struct qres_dialect *dialect, uint32_t column) {
    struct qres_cell name;

    name.text = qres_dialect_name(dialect, column, &name.size);
    return name;
}

/* ==== Input encoding (input_encoding.c) =================================== */

/*
 * The character encoding of text that is compressed. Spec: spec/table.md 6.1
 * and 8.9.
 */

#define INPUT_START_SIZE 65536

/* An input and its first bytes, which were read already. */
struct input_start {
    struct input *in;
    uint8_t *bytes; /* [INPUT_START_SIZE]; NULL: none were read */
    size_t size;
};

/* Zeroed, except for `text` if the user chose it. */
struct input_encoding {
    struct text_encoding text;
    struct input view; /* replaces the input if that is converted */
};

/*
 * Finds the encoding of a new table, after text_encoding_find_utf16. If the
 * text needs a layer, `start` then gives its stored form.
 */
int input_encoding_detect(struct input_encoding *encoding,
                          struct input_start *start, struct fault *fault);
/* Makes `start` give converted text. */
int input_encoding_recode(struct input_encoding *encoding,
                          struct input_start *start, const struct recoding *how,
                          struct fault *fault);
void input_encoding_close(struct input_encoding *encoding);

/* ==== Name list (name_list.c) ============================================= */

/*
 * Column names that a preamble lists, one in each line. Spec: spec/table.md 6.
 * Examples are "Field1: Depth (m)" and "# name 0 = prDM: Pressure". A header
 * row takes precedence over a list.
 */

/* The preamble from a list of all columns on; empty if there is no list. */
struct qres_cell qres_name_list_find(const struct qres_dialect *dialect);
/* The name in the line at *at, which advances to the next line. */
struct qres_cell qres_name_list_next(struct qres_cell list, size_t *at);
/* Whether both tables have a list, and their names or orders differ. */
bool qres_name_lists_conflict(const struct qres_dialect *a,
                              const struct qres_dialect *b);

/* ==== Preamble parts (preamble_parts.c) =================================== */

/*
 * The settings and units in the preamble of a table. Results point into the
 * text that they come from.
 */

/*
 * Splits a line of the form "key = value", "key: value" or, outside comments,
 * "key,value". `separator` is the table's, or 0. False for any other line.
 */
bool qres_preamble_setting(struct qres_cell line, uint8_t separator,
                           struct qres_cell *key, struct qres_cell *value);

/*
 * Sets units [dialect->columns], which the caller has zeroed, from the units
 * row. Returns the row's line in the preamble, from 1, or 0 if there is none.
 */
uint32_t qres_preamble_units(const struct qres_dialect *dialect,
                             struct qres_cell *units);

/* ==== Table names (table_names.c) ========================================= */

/*
 * The column names of a text table, as stored and in UTF-8. Spec: spec/table.md
 * 6.
 */

/* The names in UTF-8, as options and readers have them. Zeroed: none. */
struct table_names {
    struct qres_schema schema; /* only its columns' names are set */
    struct qres_column *columns;
    struct qres_buffer texts;
    struct qres_buffer listed; /* from name_list.c; each name ends in 0 */
};

/* `dialect` must outlive the names. Returns 0 or QRES_E_MEMORY. */
int table_names_open(struct table_names *names,
                     const struct qres_dialect *dialect,
                     const struct text_encoding *encoding);
void table_names_close(struct table_names *names);

/* Sets the stored names of `columns`, which point into the other arguments. */
void table_names_store(const struct table_names *names,
                       const struct qres_dialect *dialect,
                       struct qres_column *columns);
/* Describes the column of side data; its note points into `encoding`. */
void table_side_column(const struct text_encoding *encoding,
                       struct qres_column *column);

/*
 * Converts the names of `count` columns. Those that change then point into
 * `names`, which is emptied first. `suspects`, unless NULL, receives the
 * columns whose names may be wrong. Returns 0 or QRES_E_MEMORY.
 */
int column_names_to_utf8(struct text_converter *converter,
                         struct qres_column *columns, uint32_t count,
                         struct qres_buffer *names, struct u32_array *suspects);
/* Converts the preamble of a dialect; on error the dialect must be freed. */
int dialect_to_utf8(struct text_converter *converter,
                    struct qres_dialect *dialect);

/* ==== Text coder (text_coder.c) =========================================== */

/* Pages of text, words, escapes and quotes. Spec: spec/table.md 4. */

/* Appends a page with the texts of all cells. */
int qres_text_pack(const struct qres_cell *cells, size_t count,
                   struct qres_buffer *out);
/* The same without compression. */
int qres_text_pack_raw(const struct qres_cell *cells, size_t count,
                       struct qres_buffer *out);
/*
 * Appends the `count` texts of a page to `text` and their ends (offsets in
 * `text`) to `ends`, an array of uint32_t. QRES_E_LIMIT when `text` would
 * exceed QRES_TABLE_TEXT_MAX.
 */
int qres_text_unpack(const uint8_t *page, size_t size, size_t count,
                     struct qres_buffer *text, struct u32_array *ends);

struct qres_remix {
    size_t budget;      /* bytes of text that may still be mixed */
    size_t long_budget; /* the same for long strings; not less */
    size_t gain_min;    /* bytes that a page must save */
    uint32_t pages;     /* replaced so far */
    /* Unless empty, only pages are mixed that may exceed this text's LZ77. */
    struct qres_cell source;
};

/*
 * Replaces the text page at the end of `part`, which starts at `from`, with one
 * of form 2 if that is smaller by enough. Form 2 is ten times slower.
 */
int qres_text_remix(struct qres_buffer *part, size_t from,
                    struct qres_remix *remix);

/* Added to the count of escapes whose row distances are a series. */
#define QRES_ESCAPES_SERIES ((size_t)1 << 17)

/* Rows that stand apart, and the texts they have. */
struct qres_escapes {
    struct u32_array rows; /* rising */
    struct cell_array cells;
};

int qres_escapes_add(struct qres_escapes *escapes, uint32_t row,
                     struct qres_cell cell);
/* Nothing is appended when there are none. */
int qres_escapes_pack(const struct qres_escapes *escapes,
                      struct qres_text_forms *forms, struct qres_buffer *out);
/* Odd rows: u8 flags (1: the last row has no line ending), escapes; or none. */
int qres_escapes_pack_odd(const struct qres_escapes *lines, bool is_open,
                          struct qres_text_forms *forms,
                          struct qres_buffer *odd);
void qres_escapes_free(struct qres_escapes *escapes);

/* A list of texts by row, as the decoder walks it. */
struct qres_roll {
    struct u32_array rows; /* empty: every row has a text */
    struct u32_array ends;
    size_t count;
    size_t next;
};

/* Texts go to the end of `text`; rows are checked: rising, below `rows`. */
int qres_roll_escapes(struct qres_roll *roll, const struct qres_buffer *packed,
                      uint32_t rows, struct qres_buffer *text);
/* Text `index` of the roll. */
struct qres_cell qres_roll_text(const struct qres_roll *roll,
                                const struct qres_buffer *text, size_t index);
/* True, and the text, if `row` is the next row of the roll. */
bool qres_roll_take(struct qres_roll *roll, uint32_t row,
                    const struct qres_buffer *text, struct qres_cell *cell);
void qres_roll_free(struct qres_roll *roll);

/* ==== Text mixer (text_mixer.c) =========================================== */

/* The context-mixing model of text pages of form 2. Spec: spec/table.md 4.1. */

#define QRES_MIXER_TEXT_MAX ((size_t)1 << 20) /* bytes of stuffed text */

#endif
