/*
 * threes.h: the numbers 0 to 999 as text.
 *
 * Module: text/number. Spec: spec/table.md 3.
 */
#ifndef QRES_THREES_H
#define QRES_THREES_H

#include <stdint.h>

/* Four bytes each, so that a copy is one instruction. */
struct qres_three {
    uint8_t whole[4]; /* without zeros in front, and how many digits */
    uint8_t part[4];  /* three decimals, and how many without zeros behind */
};

extern const struct qres_three qres_threes[1000];

#endif
