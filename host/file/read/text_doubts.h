/*
 * text_doubts.h: finds text columns that were probably meant to be numbers.
 *
 * Module: file/read. Rules: docs/reference/text-tables.md. The cells are
 * classified as they are read, so the result never changes a type.
 */
#ifndef QRES_FILE_TEXT_DOUBTS_H
#define QRES_FILE_TEXT_DOUBTS_H

#include "file_meanings.h"

/* Each description contains one of these remedies. */
#define TEXT_DOUBTS_TYPE_REMEDY  " with --column-types"
#define TEXT_DOUBTS_INPUT_REMEDY " the original file and compress it again"

#define TEXT_DOUBTS_QUOTE_SIZE 64

enum text_class {
    TEXT_CLASS_NUMBER,
    TEXT_CLASS_TIME,
    TEXT_CLASS_MARKED,   /* a number with '.' or ',' */
    TEXT_CLASS_NEGATIVE, /* (1.5) and 1.5- */
    TEXT_CLASS_UNIT,     /* a number with another unit than the column's */
    TEXT_CLASS_SUFFIX,   /* 4.1 furlongs */
    TEXT_CLASS_ROW,      /* several delimited values */
    TEXT_CLASS_OTHER,
    TEXT_CLASS_COUNT
};

/* Of one column. Zeroed: no cells. */
struct text_doubts {
    uint64_t counts[TEXT_CLASS_COUNT];
    char examples[TEXT_CLASS_COUNT][TEXT_DOUBTS_QUOTE_SIZE];
    uint64_t totals;                   /* cells such as "Total" */
    char last[TEXT_DOUBTS_QUOTE_SIZE]; /* the last cell, if it is one */
    bool is_open;                      /* the following fields are set */
    bool is_settled;                   /* further cells are not classified */
    bool is_identifier;                /* by its name */
    bool is_padded;                    /* as in struct qres_meaning */
    bool is_mark_ambiguous;            /* see file_meanings_doubts_mark */
    bool may_have_rows;                /* no column of the table has values */
};

/* Classifies a cell of a column whose logical type is text. */
void text_doubts_add(struct text_doubts *doubts,
                     const struct file_meanings *meanings, uint32_t column,
                     struct qres_cell name, struct qres_cell cell);
/* Adds the cells of `from`, which follow those of `to`, and removes them. */
void text_doubts_move(struct text_doubts *to, struct text_doubts *from);

/* Each writes a warning and returns true, if the cells call for one. */
bool text_doubts_describe(const struct text_doubts *doubts, const char *name,
                          char *text, size_t size);
bool text_doubts_describe_total(const struct text_doubts *doubts,
                                const char *name, char *text, size_t size);

/* Truncates between characters, and replaces control characters. */
void text_doubts_quote(struct qres_cell text, char out[TEXT_DOUBTS_QUOTE_SIZE]);

#endif
