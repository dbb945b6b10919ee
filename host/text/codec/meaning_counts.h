/*
 * meaning_counts.h: what the cells of one column tell about its meaning.
 *
 * Module: text/codec.
 */
#ifndef QRES_MEANING_COUNTS_H
#define QRES_MEANING_COUNTS_H

#include "meaning.h"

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

/* The marks of the whole table, where a column's own leave it open. */
struct qres_marks {
    uint8_t separator;
    bool points; /* a column surely has decimal points */
    bool commas;
};

/* `weight` cells that are alike. */
void qres_meaning_count_cell(struct qres_meaning_counts *counts,
                             struct qres_cell cell, uint64_t weight);
/* Adds `weight` cells that have a unit. */
void qres_meaning_count_unit(struct qres_meaning_counts *counts, uint8_t unit,
                             uint64_t weight);
/* Whether no other cells can make numbers of these any more. */
bool qres_meaning_counts_are_settled(const struct qres_meaning_counts *counts);
/* Adds what a column tells of the marks of the table. */
void qres_meaning_counts_mark(const struct qres_meaning_counts *counts,
                              struct qres_marks *marks);
void qres_meaning_counts_decide(const struct qres_meaning_counts *counts,
                                const struct qres_marks *marks,
                                struct qres_meaning *meaning);

/*
 * meanings.c: after qres_meanings_choose, does without the numbers of columns
 * that are known to have fractions, as it would in a later row group.
 */
void qres_meanings_skip_reals(struct qres_meanings *meanings,
                              const struct qres_table_group *group,
                              const struct qres_buffer *is_real);

#endif
