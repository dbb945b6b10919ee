/*
 * number_text.h: parses numbers with separators and units.
 *
 * Module: text/number.
 */
#ifndef QRES_HOST_NUMBER_TEXT_H
#define QRES_HOST_NUMBER_TEXT_H

#include <stdbool.h>
#include <stdint.h>

#include "text_table.h"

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

#endif
