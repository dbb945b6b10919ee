/*
 * text_number.h: numbers as text, and the types of a text table.
 *
 * Module: text/number. The section on text tables is the vocabulary of all of
 * host/text; the higher modules there implement most of its functions.
 */
#ifndef QRES_HOST_TEXT_NUMBER_H
#define QRES_HOST_TEXT_NUMBER_H

#include <math.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "qres/bits.h"
#include "qres/codec.h"
#include "qres/fix.h"

/* ==== Text tables ========================================================= */

/*
 * Text tables and arrays as typed columns, and back to the byte. Spec:
 * spec/table.md.
 *
 * A text table is read in groups of rows. Each group gives, per column, an
 * array of numbers, missing ones among them, which the codec compresses,
 * and a little side data: the column's *shape* (how its numbers are
 * spelled), a text page (words and free text) and *escapes* (cells that the
 * shape does not reproduce). What belongs to no column is a row escape; the
 * table's *dialect* holds the rest. Every file comes back byte for byte.
 *
 *   bytes -> table_encoder -> dialect, groups -> (codec) -> groups
 *         <- table_decoder <-
 */

#define QRES_TABLE_ROWS_DEFAULT QRES_ROWS_DEFAULT
#define QRES_TABLE_ROWS_MAX     65536
#define QRES_TABLE_COLUMNS_MAX  (QRES_COLUMNS_MAX - 1) /* and side data */
#define QRES_TABLE_CELLS_MAX    (QRES_CELLS_MAX / 2)   /* rows x columns */
#define QRES_TABLE_TEXT_MAX     (1u << 24) /* bytes of text of a group */
#define QRES_TABLE_LINE_MAX     (1u << 20) /* a longer row is an escape */
#define QRES_TABLE_HEAD_MAX     (1u << 16) /* a preamble before format 1.2 */
#define QRES_TABLE_PREAMBLE_MAX (1u << 19) /* bytes before the first row */

/* A piece of a text. */
struct qres_span {
    uint32_t from;
    uint32_t size;
};

ARRAY_STRUCT(span_array, struct qres_span);

/* ---- dialect: what the whole table shares ------------------------------ */

/* Why the detected header row or first row may be wrong. */
enum qres_head_doubt {
    QRES_DOUBT_NONE,
    QRES_DOUBT_ROW,     /* a line of the preamble resembles the rows */
    QRES_DOUBT_NAMES,   /* a line among the first rows resembles a header row */
    QRES_DOUBT_SETTING, /* the header row resembles the settings above it */
    QRES_DOUBT_WIDTH,   /* a line of names has fewer cells than the rows */
    QRES_DOUBT_TABLE,   /* a table of another kind follows */
    QRES_DOUBT_LENGTH   /* the preamble exceeds QRES_TABLE_PREAMBLE_MAX */
};

/*
 * `head` is everything before the first row: byte order mark, titles,
 * comments, the header line, units. With `columns` = 0 there was nothing to
 * cut, and only a decoder takes rows: each of them is an odd row.
 */
struct qres_dialect {
    uint32_t columns;
    uint8_t separator; /* 0: one column, lines are never cut */
    bool crlf;
    bool header;          /* a line of head names the columns */
    bool quotes_strings;  /* a quoted cell is never a number or null */
    uint8_t json_depth;   /* keys of a column's path; 0: no JSON; not stored */
    uint32_t header_from; /* where in head that line begins */
    struct qres_buffer head;
    struct span_array names; /* where in head the names are */
    bool is_located;     /* the preamble ends at a run of data; not stored */
    uint8_t doubt;       /* enum qres_head_doubt; not stored */
    uint32_t doubt_line; /* from 1 */
};

/* Looks at the first bytes of a file; `whole`: there are no more. */
QRES_MUST_CHECK int qres_dialect_detect(struct qres_dialect *dialect,
                                        const uint8_t *text, size_t size,
                                        bool whole);
/*
 * What a user knows of the first lines; zeroed: nothing. Lines are counted as
 * an editor does, from 1, and those up to the header line are no rows.
 */
struct qres_head_choice {
    uint32_t header;   /* the line that names the columns; 0: to be found */
    uint32_t skip;     /* so many lines on top are no rows */
    uint8_t separator; /* whoever wrote the text knows it; 0: to be found */
};
#define QRES_HEADER_NONE UINT32_MAX /* no line does */

/* The same; QRES_E_RANGE if the text does not have these lines. */
QRES_MUST_CHECK int
qres_dialect_detect_as(struct qres_dialect *dialect,
                       const struct qres_head_choice *choice,
                       const uint8_t *text, size_t size, bool whole);
/*
 * How a text with so many lines of either kind is best cut. Where lines end in
 * LF, the CR of some is a part of their last cells, which costs little; where
 * they end in CRLF, a row without CR is odd and kept as text.
 */
bool qres_dialect_is_crlf(uint64_t crlf, uint64_t lf);
/* Lines above the first row, and which of them is the header; 0: none. */
uint32_t qres_dialect_lines(const struct qres_dialect *dialect);
uint32_t qres_dialect_header(const struct qres_dialect *dialect);
QRES_MUST_CHECK int qres_dialect_pack(const struct qres_dialect *dialect,
                                      struct qres_buffer *out);
/* QRES_E_DATA, QRES_E_END or QRES_E_LIMIT on bytes that are no dialect. */
QRES_MUST_CHECK int qres_dialect_unpack(struct qres_dialect *dialect,
                                        const uint8_t *data, size_t size);
/* The column's name without quotes and spaces around it; "" without a header.
 * A quote that is doubled in the header stays doubled. */
const uint8_t *qres_dialect_name(const struct qres_dialect *dialect,
                                 uint32_t column, size_t *size);
void qres_dialect_free(struct qres_dialect *dialect);

/* ---- shape: how a column's numbers are spelled ------------------------- */

enum qres_shape_kind {
    QRES_SHAPE_DECIMAL,     /* fixed, minimal, integer; scale, least, width */
    QRES_SHAPE_SIGNIFICANT, /* `digits` significant digits */
    QRES_SHAPE_SCIENTIFIC,  /* `digits` of them, always an exponent */
    QRES_SHAPE_SHORTEST32,  /* fewest digits that name the float32 */
    QRES_SHAPE_SHORTEST64,  /* fewest digits that name the float64 */
    QRES_SHAPE_WIDENED,     /* float32, spelled as the float64 it equals */
    QRES_SHAPE_TIME,        /* date and time; see struct qres_layout */
    QRES_SHAPE_EPOCH,       /* decimal count since 1970; `scale` and `digits` */
    QRES_SHAPE_WORDS,       /* int64: index into the text page's words */
    QRES_SHAPE_TEXT         /* no numbers */
};
#define QRES_SHAPE_KINDS 10

#define QRES_SHAPE_AFFIX_MAX 15  /* bytes of prefix, suffix, missing text */
#define QRES_SHAPE_CELL_MAX  128 /* bytes of a spelled number, affixes in */
#define QRES_SHAPE_PACK_MAX  128
#define QRES_SHAPE_UNIT_MAX  ((uint64_t)INT64_MAX / 4) /* of times */

#define QRES_SHAPE_WRITTEN_SIZE 40 /* bytes, with the zero at the end */

/* A short text that all cells share. */
struct qres_affix {
    uint8_t size;
    uint8_t text[QRES_SHAPE_AFFIX_MAX];
};

/* How numbers with an exponent are spelled. */
struct qres_notation {
    int16_t low;      /* below 10^low: with an exponent */
    int16_t high;     /* from 10^high on: with an exponent */
    uint8_t exponent; /* least number of exponent digits, 1..4 */
    bool upper;       /* E, not e */
    bool plus;        /* 1e+05 */
    bool point;       /* 1.0e5: a decimal also with an exponent */
    bool keep;        /* trailing zeros stay: exactly `digits` digits */
};

enum qres_pad {
    QRES_PAD_NONE,
    QRES_PAD_BEFORE, /* right-aligned by spaces */
    QRES_PAD_BEHIND, /* left-aligned */
    QRES_PAD_ZEROS   /* zeros between sign and digits, the sign counts */
};

/* As the letters of printf. */
enum qres_print { QRES_PRINT_NONE, QRES_PRINT_F, QRES_PRINT_G, QRES_PRINT_E };

/*
 * What people and programs put round the digits of a number; see "Number
 * decoration".
 */
struct qres_dress {
    uint8_t pad;    /* enum qres_pad, to at least `width` bytes */
    uint8_t width;  /* of number and thousands' marks, without affixes */
    uint8_t mark;   /* of thousands; 0: none, 1..3: enum qres_dress_mark */
    uint8_t print;  /* enum qres_print: a float with more digits than it has */
    uint8_t digits; /* precision of `print` */
    bool quoted;    /* "1,737" but 840: quotes only where there is a comma */
};

enum qres_order {
    QRES_ORDER_NONE, /* time of day only */
    QRES_ORDER_YMD,
    QRES_ORDER_DMY,
    QRES_ORDER_MDY
};

/*
 * Marks are the bytes between the fields; 0 = none. `scale` of the shape is
 * the number of digits of the second's fraction.
 */
struct qres_layout {
    uint8_t order;
    uint8_t date_mark;
    uint8_t join;      /* between date and time */
    uint8_t time_mark; /* between hour, minute and second */
    uint8_t fields;    /* of the time: 0, 2 (h:m) or 3 */
    bool lone_day;     /* without leading zero */
    bool lone_month;
    bool lone_hour;
};

/*
 * Arithmetic leaves floats beside the decimal or float32 that was meant:
 * 0.20199999999999999 is 0.202 less one unit in the last place. Such a cell
 * keeps its plain number and a *nudge* (qres/nudge.h), the distance in these
 * units, and is spelled as a shortest float64.
 *
 * A shape, a number and a nudge give one text. Time values are stored as
 * (time - phase) / unit, where time counts 10^-scale s since 1970 (QRES_
 * SHAPE_TIME) or 10^-digits s (QRES_SHAPE_EPOCH).
 */
struct qres_shape {
    uint8_t kind;
    uint8_t type;   /* of the cells: I64, F32, F64 or BYTES (no cells) */
    uint8_t scale;  /* int64: value * 10^scale */
    uint8_t least;  /* decimals that stay even if zero; may pass scale */
    uint8_t width;  /* digits before the point: zeros fill; 0: ".5" */
    uint8_t digits; /* significant digits, 1..17 */
    bool plus;      /* '+' before numbers that are not negative */
    bool nudged;    /* DECIMAL: long cells are a nearby float64, see below */
    bool comma;     /* the decimal mark is ',' */
    bool absent;    /* `missing` is in use */
    struct qres_affix missing; /* the text of a missing cell */
    struct qres_affix prefix;
    struct qres_affix suffix;
    struct qres_notation notation;
    struct qres_layout layout;
    struct qres_dress dress; /* numbers; zeroed: nothing, as format 0.2 has */
    char written[QRES_SHAPE_WRITTEN_SIZE]; /* TIME: see written.c; "": layout */
    uint64_t unit;
    uint64_t phase;
    double bound; /* cells are at most so far from the original; 0: the same */
};

/*
 * Finds the shape that tells the most cells by the fewest bits. Cells whose
 * text is NULL are not looked at.
 */
QRES_MUST_CHECK int qres_shape_detect(struct qres_shape *shape,
                                      const struct qres_cell *cells,
                                      size_t count);
/* The same with the shapes that readers of this format have (QRES_FORMAT). */
QRES_MUST_CHECK int qres_shape_detect_for(struct qres_shape *shape,
                                          const struct qres_cell *cells,
                                          size_t count, unsigned format);
/* From this on there are dressed numbers, and times by a format. */
#define QRES_SHAPE_FORMAT_WRITTEN QRES_FORMAT(1, 0)
/* The lowest format whose readers know the shape. */
unsigned qres_shape_format(const struct qres_shape *shape);
/* The number of a cell: 0, or QRES_E_RANGE if the shape does not spell it as
 * exactly this text (then the outputs are untouched). */
QRES_MUST_CHECK int qres_shape_read(const struct qres_shape *shape,
                                    struct qres_cell cell, uint64_t *bits,
                                    int *nudge);
/* The text of a number: its size, or 0 if the number has none. */
size_t qres_shape_write(const struct qres_shape *shape, uint64_t bits,
                        int nudge, uint8_t out[QRES_SHAPE_CELL_MAX]);
QRES_MUST_CHECK int qres_shape_pack(const struct qres_shape *shape,
                                    struct qres_buffer *out);
QRES_MUST_CHECK int qres_shape_unpack(struct qres_shape *shape,
                                      const uint8_t *data, size_t size);
/* Like printf: "fixed(2)", "time 1 s", "words" ... */
int qres_shape_describe(const struct qres_shape *shape, char *out,
                        size_t out_size);
/* True, and the value of a number that is neither time nor word. */
bool qres_shape_value(const struct qres_shape *shape, uint64_t bits,
                      double *value);
/* True, and nanoseconds since 1970 (or midnight), if the shape is a time. */
bool qres_shape_time(const struct qres_shape *shape, uint64_t bits,
                     int64_t *time_ns);

/* ---- groups of rows ---------------------------------------------------- */

/*
 * One column of a group. A cell is as in qres/codec.h, of shape.type: an
 * integer or the bits of a float. Where it is qres_type_missing(type) the
 * text stands in `escapes`, or its row in the group's `odd` rows, or else
 * it is the shape's missing text. Under QRES_TYPE_BYTES there are no cells
 * and `text` holds the column.
 */
struct qres_table_column {
    struct qres_shape shape;
    bool changed;               /* encoder: not the shape of the last group */
    int64_t *cells;             /* [rows] */
    uint32_t missing_count;     /* encoder: cells without a number */
    struct qres_buffer text;    /* words, free text or nudges; or empty */
    struct qres_buffer escapes; /* often empty */
    /* encoder: the rows whose cells needed the general parser */
    struct u32_array general_rows;
};

/* Whether a writer may use the forms of format 1.3, and whether it has. */
struct qres_text_forms {
    bool allows_series;
    bool has_series;
    bool is_quick; /* takes the first form that applies, without a search */
};

struct qres_table_group {
    uint32_t rows;
    uint32_t columns;
    struct qres_table_column *column; /* [columns] */
    struct qres_buffer odd; /* rows that no column holds; often empty */
    uint32_t room;          /* encoder: rows that the cells have memory for */
    const uint8_t *text;    /* encoder: the rows as they were read */
    size_t text_size;       /* encoder: their bytes */
    const struct qres_span *spans; /* encoder: [rows][columns] in the text */
    bool is_open;                  /* encoder: the last row has no ending */
    struct qres_text_forms forms;  /* encoder: of the text pages */
    /* encoder: the memory of a group that was taken away */
    struct qres_buffer held_text;
    struct span_array held_spans;
};

/* Zeroed columns, as yet without memory for cells; QRES_E_MEMORY. */
QRES_MUST_CHECK int qres_table_group_open(struct qres_table_group *group,
                                          uint32_t columns);
void qres_table_group_free(struct qres_table_group *group);

/* ---- text to groups ---------------------------------------------------- */

/*
 * Reads up to `size` bytes into `out`; *got = 0 means the end. Returns 0 or
 * an error, which the caller of the encoder gets.
 */
typedef int qres_table_read(void *context, uint8_t *out, size_t size,
                            size_t *got);
/* Takes all `size` bytes; returns 0 or an error. */
typedef int qres_table_write(void *context, const uint8_t *data, size_t size);
/* Takes a cell, or an odd row as column QRES_TABLE_ODD; 0 or an error. */
#define QRES_TABLE_ODD UINT32_MAX
typedef int qres_table_cell(void *context, uint32_t row, uint32_t column,
                            struct qres_cell cell);

struct qres_table_encoder;

/*
 * Begins a table; reads what the dialect needs.
 *
 *   encoder     out  to be closed with qres_table_encoder_close
 *   group_rows  in   1..QRES_TABLE_ROWS_MAX; 0: the default
 *   read        in   the source, called with `context`
 *
 * Returns 0, QRES_E_ARG, QRES_E_MEMORY or what `read` returned.
 */
QRES_MUST_CHECK int qres_table_encoder_open(struct qres_table_encoder **encoder,
                                            uint32_t group_rows,
                                            qres_table_read *read,
                                            void *context);

struct qres_row_reader;

/* What is known of a text before it is read. */
struct qres_table_start {
    const struct qres_dialect *dialect; /* by which its rows are cut */
    size_t skip;                        /* bytes on top that are no rows */
    bool joins; /* the table's last row has no line ending yet */
    /* Sees each group before its cells are read, and may fail; or NULL. */
    int (*inspect)(void *inspector, struct qres_row_reader *group);
    void *inspector;
};
/*
 * Begins a text that continues a table, in that table's dialect. QRES_E_ARG
 * also if the dialect has no columns and the text is not empty.
 */
QRES_MUST_CHECK int qres_table_encoder_start(
    struct qres_table_encoder **encoder, const struct qres_table_start *start,
    uint32_t group_rows, qres_table_read *read, void *context);
/* The first row that could not be split into cells. */
struct qres_unsplit_rows {
    uint64_t first;   /* counted from 1; 0: there is none */
    bool is_too_long; /* otherwise its quotes do not match */
};
struct qres_unsplit_rows
qres_table_encoder_unsplit(const struct qres_table_encoder *encoder);
/*
 * Groups from here on have at most so many bytes of text, 2^20 and more: for
 * a caller that makes cells longer. QRES_TABLE_TEXT_MAX holds for what comes
 * of it.
 */
void qres_table_encoder_limit(struct qres_table_encoder *encoder,
                              size_t text_max);
/*
 * Groups from here on have only shapes that readers of this format know
 * (QRES_FORMAT); without a call, of the newest.
 */
void qres_table_encoder_format(struct qres_table_encoder *encoder,
                               unsigned format);
/* From here on, detects shapes on samples and does not search for forms. */
void qres_table_encoder_quick(struct qres_table_encoder *encoder);
const struct qres_dialect *
qres_table_encoder_dialect(const struct qres_table_encoder *encoder);
/*
 * The next group, valid until the next call; *group = NULL at the end.
 * Memory is bounded by the limits above, whatever the file's size.
 */
QRES_MUST_CHECK int
qres_table_encoder_next(struct qres_table_encoder *encoder,
                        const struct qres_table_group **group);
/*
 * Makes the last group again, with the same shapes, such that its rows are
 * kept as lines of text: for one that did not give its text back.
 */
QRES_MUST_CHECK int
qres_table_encoder_plain(struct qres_table_encoder *encoder);
/* The same for a group that was taken away. */
QRES_MUST_CHECK int qres_table_group_plain(struct qres_table_group *group);
/*
 * Takes the last group away, which is the caller's then, with its text; the
 * encoder goes on with the memory of `spare`, zeroed or such a group.
 */
QRES_MUST_CHECK int qres_table_encoder_trade(struct qres_table_encoder *encoder,
                                             struct qres_table_group *spare);
void qres_table_encoder_close(struct qres_table_encoder *encoder);

/* ---- groups to text ---------------------------------------------------- */

struct qres_table_decoder;

/* `dialect` must outlive the decoder; its head comes first. */
QRES_MUST_CHECK int qres_table_decoder_open(struct qres_table_decoder **decoder,
                                            const struct qres_dialect *dialect,
                                            qres_table_write *write,
                                            void *context);
/* Leaves the head out; call it before the first group. */
void qres_table_decoder_skip_head(struct qres_table_decoder *decoder);
/*
 * Of the groups from here on only rows whose byte in `mask` is not 0 are
 * written, each with a line ending. The mask must stay until the next call;
 * NULL: all rows as they were.
 */
void qres_table_decoder_choose(struct qres_table_decoder *decoder,
                               const uint8_t *mask);
/*
 * Hands each cell of the wanted columns (NULL: all) to `cell`, with the
 * context of the decoder and the row in the group, instead of writing; call
 * it before the first group. Cells come row by row and are valid for the
 * call only. An odd row that only has another line ending than the table comes
 * in cells, too; others come whole.
 */
void qres_table_decoder_tell(struct qres_table_decoder *decoder,
                             const bool *wanted, qres_table_cell *cell);
/*
 * Writes the group's rows. Trusts the sizes of the arrays of cells, and nothing
 * else in the group: QRES_E_DATA, QRES_E_END or QRES_E_LIMIT when
 * the side data is malformed; what was written until then stands.
 */
QRES_MUST_CHECK int
qres_table_decoder_group(struct qres_table_decoder *decoder,
                         const struct qres_table_group *group);
/* Writes what is still held back. */
QRES_MUST_CHECK int
qres_table_decoder_finish(struct qres_table_decoder *decoder);
void qres_table_decoder_close(struct qres_table_decoder *decoder);

/* ==== Digits (digits.c) =================================================== */

/* The decimal digits that name a float. Spec: spec/table.md 3.2. */

#define QRES_DIGITS_MAX 19 /* of an int64 */

/* Eight digits, 0 to 9 each, the first in the lowest byte; value < 10^8. */
static inline uint64_t qres_digits_split(uint32_t value) {
    uint64_t fours = value / 10000 | (uint64_t)(value % 10000) << 32;
    /* Exact quotients by 100 below 10^4, and by 10 below 100. */
    uint64_t high = fours * 10486 >> 20 & 0x0000007f0000007f;
    uint64_t twos = high | (fours - high * 100) << 16;

    high = twos * 103 >> 10 & 0x000f000f000f000f;
    return high | (twos - high * 10) << 8;
}

#define QRES_DIGITS_POWER_MAX 22 /* of ten that is exact as a float64 */

static inline double qres_digits_power(unsigned n) {
    static const double powers[QRES_DIGITS_POWER_MAX + 1] = {
        1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,  1e7,  1e8,  1e9,  1e10, 1e11,
        1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22};

    return powers[n];
}

/*
 * Rounds value * 10^places to an integer of `count` digits, at most 15. False
 * if it has more or fewer, or if the product's own error could affect it.
 */
static inline bool qres_digits_scale(double value, int places, unsigned count,
                                     uint64_t *rounded) {
    double scaled;
    int64_t nearest;

    if (places < 0 || places > QRES_DIGITS_POWER_MAX) {
        return false;
    }
    scaled = value * qres_digits_power((unsigned)places);
    if (!(scaled >= qres_digits_power(count - 1) &&
          scaled + 0.5 < qres_digits_power(count))) {
        return false;
    }
    nearest = (int64_t)(scaled + 0.5);
    *rounded = (uint64_t)nearest;
    return fabs(scaled - (double)nearest) < 0.5 - scaled * 0x1p-51;
}

/* ==== Number decoration (dress.c) ========================================= */

/*
 * What stands round the digits of a number. Spec: spec/table.md 3.4.
 *
 *   -1234.5  ->  -1,234.5  ->  "  -1,234.5"  ->  with affixes and quotes
 *    bare         marks          padded
 */

/* Marks of thousands that are more than one byte in UTF-8. */
enum qres_dress_mark {
    QRES_MARK_SPACE = 1,  /* U+00A0, no-break space */
    QRES_MARK_NARROW = 2, /* U+202F, narrow no-break space */
    QRES_MARK_QUOTE = 3   /* U+2019, as in Switzerland */
};
#define QRES_MARK_SIZE 4

#define QRES_DRESS_WIDTH_MAX 64
#define QRES_PRINT_MAX       40 /* digits */

bool qres_dress_is_plain(const struct qres_dress *dress);
/* The bytes of a mark, as a string. */
void qres_dress_mark_text(uint8_t mark, char text[QRES_MARK_SIZE]);
/*
 * Takes everything round the number off, affixes too. What is left is in the
 * cell itself or in `room`. False, if the shape would dress it another way.
 */
bool qres_dress_off(const struct qres_shape *shape, struct qres_cell *cell,
                    uint8_t room[QRES_SHAPE_CELL_MAX]);
/* Puts it on again; returns the size, or 0 if that is above the limit. */
size_t qres_dress_on(const struct qres_shape *shape, const uint8_t *bare,
                     size_t size, uint8_t out[QRES_SHAPE_CELL_MAX]);

/* Counts over the numbers among the cells of a column. */
#define QRES_DRESS_MARKS 7 /* that may part thousands */
struct qres_dress_looks {
    uint32_t cells;
    uint32_t quoted;
    uint32_t before;   /* with spaces before the number */
    uint32_t behind;   /* or behind it */
    uint32_t zeros;    /* with a zero before other digits */
    uint32_t negative; /* of these, with a minus */
    uint32_t points;   /* the last mark is a point */
    uint32_t commas;
    uint32_t mark[QRES_DRESS_MARKS + 1];
    uint32_t sizes[QRES_DRESS_WIDTH_MAX + 1]; /* of padded cells */
};
void qres_dress_look(struct qres_dress_looks *looks,
                     const struct qres_cell *cells, size_t count);
/*
 * Ways in which such numbers may be dressed, affixes as those of `probe`;
 * returns how many. None if nothing but affixes is there.
 */
#define QRES_DRESS_FRAMES 6
size_t qres_dress_guess(struct qres_cell probe,
                        const struct qres_dress_looks *looks,
                        struct qres_shape frames[QRES_DRESS_FRAMES]);

/* A float as printf spells it, with more digits than name it. */
int qres_print_read(const struct qres_shape *shape, struct qres_cell cell,
                    uint64_t *bits);
size_t qres_print_write(const struct qres_shape *shape, uint64_t bits,
                        uint8_t out[QRES_SHAPE_CELL_MAX]);

/* The formats of printf that may have given a text of many digits. */
#define QRES_PRINT_GUESSES 4
size_t qres_print_guess(struct qres_cell probe,
                        struct qres_shape shapes[QRES_PRINT_GUESSES]);

/* ==== Number (number.c) =================================================== */

/* The text of numbers, taken apart and put together. Spec: spec/table.md 3. */

/* A number as it is spelled: value = mantissa * 10^power. */
struct qres_number {
    uint64_t mantissa;
    int32_t power;
    int32_t written;  /* the exponent as spelled */
    uint8_t whole;    /* digits before the mark, leading zeros counted */
    uint8_t decimals; /* digits after it */
    uint8_t digits;   /* of the mantissa, without leading zeros */
    uint8_t trimmed;  /* of the mantissa, without trailing zeros as well */
    uint8_t exponent; /* digits of the exponent; 0: there is none */
    uint8_t sign;     /* '+', '-' or 0 */
    bool lead;        /* the first of several whole digits is 0 */
    bool zero_end;    /* the last decimal is 0 */
    bool marked;      /* there is a decimal mark */
    bool upper;       /* E */
    bool plus;        /* e+ */
};

/* False if the text is no number or has too many digits. */
bool qres_number_scan(struct qres_number *number, const uint8_t *text,
                      size_t size, uint8_t mark);
/* The power of ten of the first significant digit; 0 for zero. */
int32_t qres_number_magnitude(const struct qres_number *number);

/* 10^n, 0 <= n <= 19. */
uint64_t qres_number_power(unsigned n);

/* Whether a * b exceeds INT64_MAX. A division would take ten times as long. */
static inline bool qres_number_overflows(uint64_t a, uint64_t b) {
    qres_u128 product = qres_multiply64(a, b);

    return (product.high | product.low >> 63) != 0;
}

/* The kinds of shape; texts come without affixes. */
int qres_plain_read(const struct qres_shape *shape,
                    const struct qres_number *number, uint64_t *bits);
size_t qres_plain_write(const struct qres_shape *shape, uint64_t bits,
                        uint8_t *out);
int qres_real_read(const struct qres_shape *shape,
                   const struct qres_number *number, struct qres_cell cell,
                   uint64_t *bits);
size_t qres_real_write(const struct qres_shape *shape, uint64_t bits,
                       uint8_t *out);
/* The same for texts that stand beside the number: *nudge is not 0. */
int qres_ulp_text_read(const struct qres_shape *shape,
                       const struct qres_number *number, struct qres_cell cell,
                       uint64_t *bits, int *nudge);
size_t qres_ulp_text_write(const struct qres_shape *shape, uint64_t bits,
                           int nudge, uint8_t *out);
/* The nearest float64 of a number, whose text is at hand. */
double qres_real_value(const struct qres_number *number, struct qres_cell cell);
/* Days since 1970-01-01 in the proleptic Gregorian calendar. */
int64_t qres_timestamp_days(int year, int month, int day);
bool qres_timestamp_is_day(int year, int month, int day);
/* Year, month, day; false outside the years 1 to 9999. */
bool qres_timestamp_date(int64_t days, int date[3]);
int qres_timestamp_read(const struct qres_shape *shape, struct qres_cell cell,
                        int64_t *time);
size_t qres_timestamp_write(const struct qres_shape *shape, int64_t time,
                            uint8_t *out);
/* Guesses layout, scale and suffix from one cell; `order` settles what
 * 03/04/2005 leaves open. */
bool qres_timestamp_guess(struct qres_shape *shape, struct qres_cell cell,
                          uint8_t order);
/* time = phase + unit * count, and back; QRES_E_RANGE if it is no multiple
 * or overflows. */
int qres_timestamp_count(const struct qres_shape *shape, int64_t time,
                         int64_t *count);
int qres_timestamp_time(const struct qres_shape *shape, int64_t count,
                        int64_t *time);

/* The value of a stored float32 or, for any other type, float64. */
static inline double qres_float_value(unsigned type, uint64_t bits) {
    uint32_t word = (uint32_t)bits;
    float narrow;
    double wide;

    memcpy(&narrow, &word, sizeof narrow);
    memcpy(&wide, &bits, sizeof wide);
    return type == QRES_TYPE_F32 ? (double)narrow : wide;
}

/* The reverse, which rounds for a float32. */
static inline uint64_t qres_float_bits(unsigned type, double value) {
    float narrow = type == QRES_TYPE_F32 ? (float)value : 0;
    uint32_t word;
    uint64_t bits;

    memcpy(&word, &narrow, sizeof word);
    memcpy(&bits, &value, sizeof bits);
    return type == QRES_TYPE_F32 ? word : bits;
}

/* ==== Number text (number_text.c) ========================================= */

/* A number as people write it. */

struct qres_number_text {
    uint8_t whole;    /* digits before the decimal mark */
    uint8_t decimals; /* digits after it */
    uint8_t unit;
    uint8_t last;  /* the last decimal, 0..9 */
    bool sign;     /* + or - */
    bool lead;     /* the first of several whole digits is 0 */
    bool grouped;  /* thousands are parted */
    bool marked;   /* there is a decimal mark */
    bool exponent; /* 12E4 */
    bool scaled;   /* 1.2E4, 12E-4: surely an exponent */
    bool tight;    /* 12A: the unit is a letter right behind an integer */
    bool infinite;
    bool has_other_mark; /* the thousands separator is '.' or ',' */
};

/* Without the spaces and quotes round it. */
struct qres_cell qres_number_text_bare(struct qres_cell cell);
/*
 * Reads a cell whose decimal mark is '.', or ',' with `comma`; the other one,
 * spaces or apostrophes may part thousands. `out` gets it as JSON spells it.
 */
bool qres_number_text_read(struct qres_number_text *figure,
                           struct qres_cell cell, bool comma,
                           char out[QRES_SHAPE_CELL_MAX]);
/* Writes (1.5) and 1.5- as -1.5 into `room`. Returns other cells unchanged. */
struct qres_cell qres_number_text_lead_sign(struct qres_cell cell,
                                            uint8_t room[QRES_SHAPE_CELL_MAX]);
/* The text of a unit; "" is 0. */
const char *qres_number_text_unit(uint8_t unit);
/* The unit that is spelled so; 0 if it is unknown. */
uint8_t qres_number_text_find_unit(const char *name);
/* Whether two units are the same or are spellings of one, as µs and us. */
bool qres_number_text_same_unit(uint8_t a, uint8_t b);

static inline bool qres_cell_has_digit(struct qres_cell cell) {
    while (cell.size != 0 && !is_ascii_digit(cell.text[cell.size - 1])) {
        cell.size--;
    }
    return cell.size != 0;
}

/* ==== Pattern page (pattern_page.c) ======================================= */

/*
 * Decodes strings that are stored as patterns and numbers. Spec: spec/table.md
 * 4.4. All constants are part of the format.
 */

#define QRES_PAGE_PATTERN       3
#define QRES_PATTERN_VALUES_MAX ((size_t)1 << 22)

enum qres_field_style {
    QRES_STYLE_HEX = 1,
    QRES_STYLE_LOWER = 2,
    QRES_STYLE_PADDED = 4,  /* an extra first digit protects leading zeros */
    QRES_STYLE_TRIMMED = 8, /* without trailing zeros */
    QRES_STYLE_MAX = 15
};

/* The decoded text page of the patterns. */
struct qres_patterns {
    struct qres_buffer text;
    struct u32_array ends;
};

/* Appends a series of 1 to QRES_TABLE_ROWS_MAX values. */
int qres_text_series_put(const int64_t *values, size_t count, bool is_quick,
                         struct qres_buffer *out);
/* Reads a series and appends it to `values`, an array of int64_t. */
int qres_text_series_get(struct qres_reader *reader, struct u64_array *values);

/* Like qres_text_unpack; `reader` is at the first series of the page. */
int qres_pattern_expand(struct qres_reader *reader,
                        const struct qres_patterns *patterns, size_t count,
                        struct qres_buffer *text, struct u32_array *ends);

/* ==== Power of ten ======================================================== */

/* Powers of ten that do not depend on the C library's pow(). */

/* 10^exponent; correctly rounded from 10^-22 to 10^22. */
static inline double qres_power_of_ten(int exponent) {
    double power = 1;

    for (int left = exponent < 0 ? -exponent : exponent; left != 0; left--) {
        power *= 10;
    }
    return exponent < 0 ? 1 / power : power;
}

/* ==== Quantisation (quantum.c) ============================================ */

/*
 * Values rounded as coarsely as a bound of the error allows. Spec:
 * spec/format.md 4.5.
 */

/* A column and the error that it may have. */
struct qres_quantum_goal {
    enum qres_type type;
    unsigned scale; /* of integers: value = cell / 10^scale */
    double bound;   /* largest distance, 0: none */
    bool is_narrow; /* the values are also compared as float32 */
    bool is_quick;  /* the pages will have level quick */
};

struct qres_quantum {
    struct qres_front front; /* for the encoder; step 0: cells stay as is */
    struct qres_front_map map;
    enum qres_type type;
    unsigned scale;
    bool is_narrow;
    bool is_quick;
    double unit;    /* integers: 10^scale, floats: 1 */
    double bound;   /* of the values */
    uint64_t reach; /* integers: the same in cells */
};

/*
 * Chooses the quantum of a column.
 *
 *   quantum  out
 *   goal     in
 *   cells    in  [count]  the first ones: their decimals make a better grid
 *
 * Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_quantum_init(struct qres_quantum *quantum,
                                      const struct qres_quantum_goal *goal,
                                      const int64_t *cells, size_t count);
/* The nearest cell of the quantum; the same cell if none is within the bound:
 * NaNs, infinities and missing cells among them. */
int64_t qres_quantum_round(const struct qres_quantum *quantum, int64_t cell);
/* The same for `count` cells in place. No value becomes the missing cell. */
void qres_quantum_round_cells(const struct qres_quantum *quantum,
                              int64_t *cells, size_t count);
/* Whether `coded` may stand for `cell`: the same, or numbers within bound. */
bool qres_quantum_allows(const struct qres_quantum *quantum, int64_t cell,
                         int64_t coded);
/* The test that a user applies: |a - b| <= bound in float64. */
bool qres_quantum_is_near(const struct qres_quantum *quantum, double original,
                          double restored);
/* A cell as a number; NaN if it is missing. */
double qres_quantum_value(enum qres_type type, double unit, int64_t cell);

/* ==== Shortest decimals (shortest.c) ====================================== */

/*
 * The decimal of fewest digits that names a float, as an integer. Spec:
 * spec/table.md 3.2.
 */

/* mantissa * 10^power; at the end of `count` digits there may be zeros. */
struct qres_shortest {
    uint64_t mantissa;
    int power;
    unsigned count;
};

/*
 * The magnitude of a finite value rounded to 15, 16 or 17 digits (`narrow`: 6
 * to 9), whichever first gives it back. False for the few that 64 bits do not
 * settle: zero, powers of two, very small and very large ones.
 */
bool qres_shortest_find(struct qres_shortest *found, double value, bool narrow);

/* ==== Three-digit groups (threes.c) ======================================= */

/* The numbers 0 to 999 as text. Spec: spec/table.md 3. */

/* Four bytes each, so that a copy is one instruction. */
struct qres_three {
    uint8_t whole[4]; /* without zeros in front, and how many digits */
    uint8_t part[4];  /* three decimals, and how many without zeros behind */
};

extern const struct qres_three qres_threes[1000];

#endif
