/*
 * dialect_line.h: delimiter and header detection for a stream of lines.
 *
 * Module: text/csv. qres_dialect_detect looks at up to 100 rows. A recorder has
 * to decide at the first one, so these functions apply the same delimiters and
 * header rules to a single row and the lines above it. Lines have no ending,
 * and the separator may be QRES_BLANKS.
 */
#ifndef QRES_DIALECT_LINE_H
#define QRES_DIALECT_LINE_H

#include "cell_text.h"
#include "row_reader.h"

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

#endif
