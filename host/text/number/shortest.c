/*
 * shortest.c: the decimal of fewest digits that names a float, as an integer.
 *
 * Module: text/number. Spec: spec/table.md 3.2.
 *
 * One product tells the float in units of the last of all digits that it may
 * need. Fewer digits are a rounding of that number, and they name the float if
 * they are not further from it than half the gap to its neighbours.
 */
#include "text_number_private.h"

#include <string.h>

#include "digits.h"
#include "number_format.h"
#include "qres/fix.h"

struct qres_binary qres_binary_split(double value, bool narrow) {
    struct qres_binary binary;
    float single = (float)value;
    uint32_t word;
    uint64_t bits;
    int field;

    if (narrow) {
        memcpy(&word, &single, sizeof word);
        field = (int)(word >> 23 & 0xffu);
        binary.mantissa = word & 0x7fffffu;
        binary.edge = binary.mantissa == 0 && field > 1;
        binary.mantissa |= field != 0 ? (uint64_t)1 << 23 : 0;
        binary.exponent = (field != 0 ? field : 1) - 150;
    } else {
        memcpy(&bits, &value, sizeof bits);
        field = (int)(bits >> 52 & 0x7ffu);
        binary.mantissa = bits & (((uint64_t)1 << 52) - 1);
        binary.edge = binary.mantissa == 0 && field > 1;
        binary.mantissa |= field != 0 ? (uint64_t)1 << 52 : 0;
        binary.exponent = (field != 0 ? field : 1) - 1075;
    }
    return binary;
}

/* (quotient + rest / 2^shift) units; half the gap is reach / 2^shift. */
struct place {
    uint64_t quotient;
    uint64_t rest;
    uint64_t reach;
    unsigned shift; /* 1..62 */
};

/* In units of 10^-scale. False: 64 bits do not hold it. */
static inline bool find_place(struct place *place,
                              const struct qres_binary *binary, int scale) {
    int shift = -(binary->exponent + scale);
    uint64_t five;
    qres_u128 product;

    if (scale < 0 || scale > QRES_DECIMAL_PLACES_MAX || shift < 1 ||
        shift > 62) {
        return false;
    }
    five = qres_decimal_at((unsigned)scale)->power;
    product = qres_multiply64(binary->mantissa, five);
    if (product.high >> shift != 0) {
        return false;
    }
    place->quotient = product.high << (64 - shift) | product.low >> shift;
    place->rest = product.low & (((uint64_t)1 << shift) - 1);
    place->reach = five / 2;
    place->shift = (unsigned)shift;
    return true;
}

/* Finds the scale at which the quotient has `count` digits. */
static inline bool find_scale(struct place *place,
                              const struct qres_binary *binary, unsigned count,
                              int *scale) {
    int top = (int)qres_bit_length64(binary->mantissa) - 1 + binary->exponent;
    uint64_t end = qres_figures_powers[count];

    /* 1233 / 4096 is a little less than log10(2): one digit may be too many. */
    *scale = (int)count - 1 - (int)qres_asr32(top * 1233, 12);
    return find_place(place, binary, *scale) &&
           (place->quotient < end || find_place(place, binary, --*scale)) &&
           place->quotient < end &&
           place->quotient >= qres_figures_powers[count - 1];
}

/* The nearest integer, ties to even. */
static inline uint64_t round_place(const struct place *place) {
    return place->quotient + (place->rest + (place->quotient & 1u) >
                              (uint64_t)1 << (place->shift - 1));
}

/*
 * Drops one more digit if the nearest multiple of `unit`, ties to even, is read
 * as the float. Five to any power is odd, so no distance equals half the gap.
 * The outcome is unpredictable, so there is no branch.
 */
static inline void drop_digit(const struct place *place, uint64_t unit,
                              struct qres_shortest *found) {
    uint64_t low =
        place->quotient -
        (uint64_t)qres_asr64((int64_t)place->reach - (int64_t)place->rest,
                             place->shift);
    uint64_t high =
        place->quotient + ((place->reach + place->rest) >> place->shift);
    uint64_t raised = place->quotient + unit / 2;
    uint64_t near = raised / unit;
    unsigned names;

    near -= near & (((raised - near * unit) | place->rest) == 0);
    names = (near * unit >= low) & (near * unit <= high);
    found->mantissa ^= (found->mantissa ^ near) & (0 - (uint64_t)names);
    found->count -= names;
    found->power += (int)names;
}

bool qres_shortest_find(struct qres_shortest *found, double value,
                        bool narrow) {
    struct qres_binary binary = qres_binary_split(value, narrow);
    unsigned most = narrow ? 9 : 17;
    struct place place;
    int scale;

    if (binary.edge || !find_scale(&place, &binary, most, &scale)) {
        return false;
    }
    *found = (struct qres_shortest){round_place(&place), -scale, most};
    /* If a unit names the float, so do all smaller ones. */
    drop_digit(&place, 10, found);
    drop_digit(&place, 100, found);
    if (narrow) {
        drop_digit(&place, 1000, found);
    }
    return found->mantissa < qres_figures_powers[found->count];
}

bool qres_shortest_round(struct qres_shortest *found, double value,
                         unsigned count) {
    struct qres_binary binary = qres_binary_split(value, false);
    struct place place;
    int scale;

    if (!find_scale(&place, &binary, count, &scale)) {
        return false;
    }
    *found = (struct qres_shortest){round_place(&place), -scale, count};
    return found->mantissa < qres_figures_powers[count];
}
