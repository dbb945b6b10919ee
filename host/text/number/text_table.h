/*
 * text_table.h: the types and interfaces that all of host/text shares.
 *
 * Module: text/number. Text tables and arrays as typed columns, and back to the
 * byte. Spec: spec/table.md.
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
#ifndef QRES_HOST_TEXT_TABLE_H
#define QRES_HOST_TEXT_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base_collections.h"
#include "qres/front.h"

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

/* Why the detected header row may be wrong. */
enum qres_head_doubt {
    QRES_DOUBT_NONE,
    QRES_DOUBT_NAMES,   /* a line among the first rows resembles a header row */
    QRES_DOUBT_SETTING, /* the header row resembles the settings above it */
    QRES_DOUBT_WIDTH,   /* a line of names has fewer cells than the rows */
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

    /* Set by readers, from the first SCHEMA. */
    uint8_t rewrite_kind;  /* spec/table.md 8 */
    bool leads_with_value; /* the first column has numbers or timestamps */
    bool is_padded;        /* spaces around cells are not part of them */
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
 * What people and programs put round the digits of a number; see
 * number_format.h.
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
    uint8_t level; /* quick and archive search less than the others */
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
    bool is_last;                  /* encoder: no rows can follow */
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
/*
 * Groups from here on have at most so many bytes of text, 2^20 and more: for
 * a caller that makes cells longer. QRES_TABLE_TEXT_MAX holds for what comes
 * of it.
 */
void qres_table_encoder_limit(struct qres_table_encoder *encoder,
                              size_t text_max);
/* From here on, a row beyond QRES_TABLE_LINE_MAX fails with QRES_E_LIMIT. */
void qres_table_encoder_refuse_long_rows(struct qres_table_encoder *encoder);
/* The place of that row after the last group, from 1; 0 without a refusal. */
uint32_t qres_table_encoder_long_row(const struct qres_table_encoder *encoder);
/*
 * Groups from here on have only shapes that readers of this format know
 * (QRES_FORMAT); without a call, of the newest.
 */
void qres_table_encoder_format(struct qres_table_encoder *encoder,
                               unsigned format);
struct qres_crew;
/* A sampling encoder then parses the columns of large groups in parallel. */
void qres_table_encoder_lend(struct qres_table_encoder *encoder,
                             const struct qres_crew *crew);
/* Allocates for an input of about this size, before the first row group. */
void qres_table_encoder_reserve(struct qres_table_encoder *encoder,
                                uint64_t text_size);
/* Levels quick and archive detect shapes on samples, and try fewer forms. */
void qres_table_encoder_level(struct qres_table_encoder *encoder,
                              unsigned level);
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
/* After qres_table_decoder_tell: hands over only the group's odd rows. */
int qres_table_decoder_odd(struct qres_table_decoder *decoder,
                           const struct qres_table_group *group);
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

#endif
