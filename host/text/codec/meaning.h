/*
 * meaning.h: infers the logical type of a column.
 *
 * Module: text/codec.
 */
#ifndef QRES_HOST_MEANING_H
#define QRES_HOST_MEANING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "text_table.h"

/* ==== Logical types (meaning.c) =========================================== */

/*
 * What a column means, whatever way its text is coded. A shape says how a text
 * is spelled by the fewest bits: its prefix may be a name, its comma may part
 * thousands, and its missing text may be any text that comes often. What the
 * column *is* to a person is decided here, from all of its cells, and asked for
 * here by all who print, round or export. What is doubtful is text.
 *
 *   groups or cells -> clues to each column -> meaning -> values
 */

enum qres_meaning_kind {
    QRES_MEANING_EMPTY, /* no cell has a value */
    QRES_MEANING_TEXT,
    QRES_MEANING_INTEGER, /* within 64 bits */
    QRES_MEANING_REAL,
    QRES_MEANING_TIME
};

/* Of a column, for the whole table. */
struct qres_meaning {
    uint8_t kind;
    uint8_t unit;      /* of numbers; see qres_meaning_unit */
    uint8_t digits;    /* TIME, epoch: it counts 10^-digits s */
    bool comma;        /* the decimal mark is ',', and points part thousands */
    bool epoch;        /* TIME: a number, counted from 1970 */
    bool mixed;        /* TEXT: numbers, and words between them */
    bool exact;        /* numbers that name something: rounding would harm */
    bool has_fraction; /* epoch: the numbers have decimals */
    bool is_ungrouped; /* neither '.' nor ',' separates thousands */
    bool is_unit_rare; /* few cells have `unit`, but the name ends in it */
    bool is_padded;    /* numbers, many of which have leading zeros */
    bool is_vacant;    /* TEXT: only markers such as NA, which may be values */
    bool is_declared;  /* by the user; cells that do not fit are not numbers */
    /*
     * TEXT that spells numbers: INTEGER or REAL; else 0. They are JSON strings
     * or, with `mixed`, have a few other values among them.
     */
    uint8_t spelled_kind;
};

/* "text", "integer", "real", "time" or "empty". */
const char *qres_meaning_name(const struct qres_meaning *meaning);
/* "kWh", "%"; "" without one. */
const char *qres_meaning_unit(const struct qres_meaning *meaning);
/*
 * Whether a cell is a marker for null: "", NA, null ... In text, that applies
 * only where writers quote such strings; see qres_meanings.has_null_words.
 */
bool qres_meaning_is_null(const struct qres_meaning *meaning,
                          struct qres_cell cell);
/*
 * A cell's number as JSON spells it, digit by digit: `out` gets a string.
 * False if the column has no numbers, or the cell is none.
 */
bool qres_meaning_number(const struct qres_meaning *meaning,
                         struct qres_cell cell, char out[QRES_SHAPE_CELL_MAX]);
/*
 * The same for any column, text included. False as well if the cell has another
 * unit than the column, or a thousands separator that the column does not use.
 */
bool qres_meaning_convert(const struct qres_meaning *meaning,
                          struct qres_cell cell, char out[QRES_SHAPE_CELL_MAX]);
/* Whether a cell that is not a number is an ordinary marker for null. */
bool qres_meaning_is_null_marker(struct qres_cell cell);
/*
 * The type of most cells, for readers that give each cell its own type: rare
 * values and markers for null do not make it text, but leading zeros do.
 */
struct qres_meaning qres_meaning_prevailing(const struct qres_meaning *meaning);
/* Makes plain numbers of a column in the range of Unix time. */
void qres_meaning_drop_epoch(struct qres_meaning *meaning);
/* A cell's time in ns since 1970 or midnight; `shape` is that of its group. */
bool qres_meaning_time(const struct qres_meaning *meaning,
                       const struct qres_shape *shape, struct qres_cell cell,
                       int64_t *time_ns);
/* Whether the numbers of a shape are the column's, and may be rounded. */
bool qres_meaning_rounds(const struct qres_meaning *meaning,
                         const struct qres_shape *shape);

/* ---- all columns of a table --------------------------------------------- */

#define QRES_MEANING_COUNT_MAX 23

/* What was seen of a column; zeroed: nothing. */
struct qres_meaning_counts {
    uint64_t count
        [QRES_MEANING_COUNT_MAX]; /* of cells, by enum qres_meaning_count */
    uint16_t tails; /* the last decimals behind a comma, a bit each */
    uint8_t unit;   /* the most frequent one */
    uint8_t digits;
    uint8_t padded_width; /* most whole digits of a cell in COUNT_LABEL */
    bool is_json;
    struct qres_cell name; /* of the column, from its dialect */
    /* Cells that are null only among values: that name, and words like NA. */
    uint64_t names;
};

/* The marks of the whole table, where a column's own leave it open. */
struct qres_marks {
    uint8_t separator;
    bool points; /* a column surely has decimal points */
    bool commas;
    bool flags;    /* one has "85,1", which may be a value and its quality */
    uint8_t known; /* the decimal mark by other evidence than cells; or 0 */
};

/* How far the decimal mark of a column is a guess. */
enum qres_mark_doubt {
    QRES_MARK_SURE,
    QRES_MARK_USUAL, /* it holds unless similar tables have the other one */
    QRES_MARK_OPEN
};

struct qres_meanings {
    const struct qres_dialect *dialect;
    struct qres_meaning_counts *counts; /* [dialect->columns] */
    struct qres_meaning *of;            /* [dialect->columns] */
    bool *wanted;                       /* [dialect->columns] */
    bool is_json;     /* set after opening: a quoted cell is never a number */
    bool is_thorough; /* tells 0.212 from 25.212 even without decimal commas */
    struct qres_marks marks; /* qres_meanings_decide keeps only `known` */
    bool is_lossless;    /* a writer has not rounded the numbers of its text */
    bool has_null_words; /* in text too, a bare word such as null is null */
};

/* `dialect` must outlive them. QRES_E_MEMORY; close them in any case. */
QRES_MUST_CHECK int qres_meanings_open(struct qres_meanings *meanings,
                                       const struct qres_dialect *dialect);
/*
 * Finds out which columns of a group have to be decoded, into `wanted`:
 * mostly the shape of numbers tells enough. Only the shapes are read.
 */
void qres_meanings_choose(struct qres_meanings *meanings,
                          const struct qres_table_group *group);
/*
 * Takes in a group: its side data, and the cells and pages of the columns in
 * `wanted`. QRES_E_MEMORY, or QRES_E_DATA, QRES_E_END, QRES_E_LIMIT when the
 * group is malformed.
 */
QRES_MUST_CHECK int qres_meanings_take(struct qres_meanings *meanings,
                                       const struct qres_table_group *group);
/* Puts what follows from all that was taken into `of`. */
void qres_meanings_decide(struct qres_meanings *meanings);
/* After that, the greatest doubt of any column. */
enum qres_mark_doubt qres_meanings_doubt(const struct qres_meanings *meanings);
void qres_meanings_close(struct qres_meanings *meanings);

/* Whether a cell is a date or a time, and how it is written. */
bool qres_meaning_find_time(struct qres_cell cell, struct qres_shape *shape);
/* What a column's name says about its numbers: an id is not rounded, and a
 * version is no number. */
void qres_meaning_heed(struct qres_meaning *meaning, const uint8_t *name,
                       size_t size);
/* "battery_v" and "P (kW)". Only the case tells mW from MW. */
bool qres_meaning_name_has_unit(const uint8_t *name, size_t size, uint8_t unit);

/* ==== Evidence for logical types (meaning_counts.c) ======================= */

/* What the cells of one column tell about its meaning. */

/* What is counted, in clues->count. */
enum qres_meaning_count {
    COUNT_NUMBER,
    COUNT_TIME,
    COUNT_EPOCH,
    COUNT_WORD,  /* no digit in it, and not a known missing one */
    COUNT_OTHER, /* a name with digits, a version ... */
    COUNT_DECIMALS,
    COUNT_POINT,   /* surely a decimal point, or parted by commas */
    COUNT_COMMA,   /* surely a decimal comma, or parted by points */
    COUNT_POINT_3, /* 1.237: thousands, or three decimals */
    COUNT_COMMA_3, /* 1,237 */
    COUNT_COMMA_1, /* 85,5: a decimal, or a value and its flag */
    COUNT_PADDED,  /* +0085,5 */
    COUNT_LABEL,   /* 007 */
    COUNT_BARE_E,  /* 12E4: an exponent, or a name */
    COUNT_E,
    COUNT_HUGE,   /* an integer beyond 64 bits */
    COUNT_LOOSE,  /* 12A */
    COUNT_STRING, /* "12" in JSON */
    COUNT_UNIT,
    COUNT_NO_UNIT,
    COUNT_OTHER_UNIT, /* cells outvoted by those with the column's unit */
    COUNT_HUNDREDS,   /* 950, without a mark */
    COUNT_GROUPED     /* 1.237,5 and 1,234,567: surely thousands */
};
_Static_assert(COUNT_GROUPED + 1 == QRES_MEANING_COUNT_MAX, "see meaning.h");

/* `weight` cells that are alike. */
void qres_meaning_count_cell(struct qres_meaning_counts *counts,
                             struct qres_cell cell, uint64_t weight);
/* Whether no other cells can make numbers of these any more. */
bool qres_meaning_counts_are_settled(const struct qres_meaning_counts *counts);
/* Adds what a column tells of the marks of the table. */
void qres_meaning_counts_mark(const struct qres_meaning_counts *counts,
                              struct qres_marks *marks);
/* The decimal mark of the table; 0: it has none, or both. */
uint8_t qres_marks_shown(const struct qres_marks *marks);
enum qres_mark_doubt
qres_meaning_counts_doubt(const struct qres_meaning_counts *counts,
                          const struct qres_marks *marks);
void qres_meaning_counts_decide(const struct qres_meaning_counts *counts,
                                const struct qres_marks *marks,
                                struct qres_meaning *meaning);
/* Whether numbers of this meaning have other cells with digits among them. */
bool qres_meaning_counts_have_strays(const struct qres_meaning_counts *counts,
                                     const struct qres_meaning *meaning);
/* The cells of a column of times that have a digit, but look like no time. */
uint64_t
qres_meaning_counts_non_times(const struct qres_meaning_counts *counts);
/*
 * The last step of a decision, which also applies to a stored one: makes the
 * column text if a value would become null or an identifier lose its zeros,
 * and makes numbers of zero-padded readings.
 */
void qres_meaning_keep_values(struct qres_meaning *meaning,
                              const struct qres_meaning_counts *counts,
                              struct qres_cell name);

/*
 * meanings.c: after qres_meanings_choose, does without the numbers of columns
 * that are known to have fractions, as it would in a later row group.
 */
void qres_meanings_skip_reals(struct qres_meanings *meanings,
                              const struct qres_table_group *group,
                              const struct qres_buffer *is_real);

#endif
