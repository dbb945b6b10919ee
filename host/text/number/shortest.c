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

/* In units of 10^-scale. False: 64 bits do not hold it, or the gaps differ. */
static inline bool find_place(struct place *place,
                              const struct qres_binary *binary, int scale) {
    int shift = -(binary->exponent + scale);
    uint64_t five;
    qres_u128 product;

    if (binary->edge || scale < 0 || scale > QRES_DECIMAL_PLACES_MAX ||
        shift < 1 || shift > 62) {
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

/*
 * The nearest multiple of `unit`, ties to even, as its factor; *names: it is
 * read as the float. Five to any power is odd, so that no distance equals half
 * the gap.
 */
static inline uint64_t round_to(const struct place *place, uint64_t unit,
                                bool *names) {
    uint64_t near = place->quotient / unit;
    uint64_t steps = place->quotient - near * unit;
    /* Halves of a unit, and whether there is more. */
    uint64_t twice = unit == 1 ? place->rest >> (place->shift - 1) : steps * 2;
    uint64_t more =
        place->rest &
        (((uint64_t)1 << (unit == 1 ? place->shift - 1 : place->shift)) - 1);
    bool above = twice > unit || (twice == unit && (more | (near & 1u)) != 0);
    uint64_t most = place->reach >> place->shift;

    /* What is shifted is below 2^shift * (most + 2) < 2^64. */
    if (above) {
        steps = unit - steps;
        *names = steps <= most + 1 &&
                 (steps << place->shift) - place->rest <= place->reach;
    } else {
        *names = steps <= most &&
                 (steps << place->shift) + place->rest <= place->reach;
    }
    return near + above;
}

/* Constant units, so that nothing is divided. Returns how many digits go. */
static unsigned drop_digits(const struct place *place, bool narrow,
                            uint64_t *mantissa) {
    bool names = false;

    if (narrow) {
        *mantissa = round_to(place, 1000, &names);
        if (names) {
            return 3;
        }
    }
    *mantissa = round_to(place, 100, &names);
    if (names) {
        return 2;
    }
    *mantissa = round_to(place, 10, &names);
    if (names) {
        return 1;
    }
    *mantissa = round_to(place, 1, &names);
    return 0;
}

bool qres_shortest_find(struct qres_shortest *found, double value,
                        bool narrow) {
    struct qres_binary binary = qres_binary_split(value, narrow);
    int top = (int)qres_bit_length64(binary.mantissa) - 1 + binary.exponent;
    int scale = (narrow ? 8 : 16) - (int)qres_asr32(top * 1233, 12);
    unsigned most = narrow ? 9 : 17;
    uint64_t end = narrow ? 1000000000u : 100000000000000000u;
    struct place place;
    unsigned dropped;

    /* 1233 / 4096 is a little less than log10(2): one digit may be too many. */
    if (binary.mantissa == 0 || !find_place(&place, &binary, scale) ||
        (place.quotient >= end && !find_place(&place, &binary, --scale)) ||
        place.quotient >= end || place.quotient < end / 10) {
        return false;
    }
    dropped = drop_digits(&place, narrow, &found->mantissa);
    found->count = most - dropped;
    found->power = (int)dropped - scale;
    return found->mantissa < qres_number_power(found->count);
}
