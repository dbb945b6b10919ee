/*
 * shortest.h: the decimal of fewest digits that names a float, as an integer.
 *
 * Module: text/number. Spec: spec/table.md 3.2.
 */
#ifndef QRES_SHORTEST_H
#define QRES_SHORTEST_H

#include <stdbool.h>
#include <stdint.h>

/* The magnitude of a finite float: mantissa * 2^exponent. */
struct qres_binary {
    uint64_t mantissa;
    int exponent;
    bool edge; /* the gap below is half the gap above */
};

/* With `narrow` as the float32 that the value is. */
struct qres_binary qres_binary_split(double value, bool narrow);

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

#endif
