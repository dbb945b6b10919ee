/*
 * port_float.c: floats to digits and back, rounded correctly.
 *
 * Bindings: wasm. A float is m * 2^e, and for e < 0 that is
 * m * 5^-e / 10^-e: so its digits are those of one large integer. A text is
 * read by a guess that is compared with the digits halfway to its neighbours.
 * strtod and strtof accept decimal numbers only: no leading space, hexadecimal,
 * "inf" or "nan". They do not set errno.
 */
#include "port_float.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define LIMB      1000000000 /* nine digits */
#define LIMBS_MAX (FLOAT_DIGITS_MAX / 9 + 1)

#define EXACT_DIGITS_MAX 15  /* integers below 2^53 */
#define EXACT_POWER_MAX  22  /* powers of ten that a float64 holds */
#define POWER_MAX        400 /* gives infinity or zero */
#define INTEGER_LIMIT    100000

void float_expand(struct float_digits *digits, uint64_t mantissa,
                  int exponent) {
    uint32_t limbs[LIMBS_MAX] = {0}; /* the lowest first */
    uint32_t base = exponent < 0 ? 5 : 2;
    int left = exponent < 0 ? -exponent : exponent;
    int count = 3;

    for (int i = 0; i < 3; i++) {
        limbs[i] = (uint32_t)(mantissa % LIMB);
        mantissa /= LIMB;
    }
    while (left > 0) {
        uint32_t factor = 1;
        uint32_t carry = 0;

        for (; left > 0 && factor <= LIMB / 5; left--) {
            factor *= base;
        }
        for (int i = 0; i < count; i++) {
            uint64_t product = (uint64_t)limbs[i] * factor + carry;

            limbs[i] = (uint32_t)(product % LIMB);
            carry = (uint32_t)(product / LIMB);
        }
        if (carry != 0) {
            limbs[count++] = carry;
        }
    }
    digits->count = 0;
    digits->exponent = 9 * count + (exponent < 0 ? exponent : 0);
    while (count-- > 0) {
        uint32_t limb = limbs[count];
        uint8_t nine[9];

        for (int i = 8; i >= 0; i--, limb /= 10) {
            nine[i] = (uint8_t)(limb % 10);
        }
        for (int i = 0; i < 9; i++) {
            if (digits->count != 0 || nine[i] != 0) {
                digits->digit[digits->count++] = nine[i];
            } else {
                digits->exponent--;
            }
        }
    }
    float_round(digits, digits->count);
}

void float_round(struct float_digits *digits, int count) {
    uint8_t *digit = digits->digit;
    bool is_up = false;

    if (count < digits->count) {
        int rest = count + 1; /* behind a 5 */

        while (rest < digits->count && digit[rest] == 0) {
            rest++;
        }
        is_up = count >= 0 &&
                (digit[count] > 5 ||
                 (digit[count] == 5 && (rest < digits->count ||
                                        (count > 0 && digit[count - 1] % 2))));
        digits->count = count > 0 ? count : 0;
    }
    while (digits->count > 0 && digit[digits->count - 1] == (is_up ? 9 : 0)) {
        digits->count--;
    }
    if (is_up && digits->count > 0) {
        digit[digits->count - 1]++;
    } else if (is_up) {
        digit[digits->count++] = 1;
        digits->exponent++;
    }
}

/* ---- text to float ------------------------------------------------------ */

static bool is_digit(char byte) {
    return byte >= '0' && byte <= '9';
}

/* As both are without zeros at either end. */
static int compare(const struct float_digits *a, const struct float_digits *b) {
    int count = a->count < b->count ? a->count : b->count;
    int order;

    if (a->count == 0 || b->count == 0 || a->exponent == b->exponent) {
        order = memcmp(a->digit, b->digit, (size_t)count);
        return order != 0 ? order : a->count - b->count;
    }
    return a->exponent - b->exponent;
}

/* Compares a text with what is halfway from a float to the next. */
static int compare_half(const struct float_digits *text, uint64_t bits,
                        bool is_narrow) {
    int width = is_narrow ? 23 : 52;
    int exponent = (int)(bits >> width);
    uint64_t mantissa = bits & ((UINT64_C(1) << width) - 1);
    struct float_digits half;

    mantissa |= (uint64_t)(exponent != 0) << width;
    exponent -= exponent != 0;
    float_expand(&half, 2 * mantissa + 1, exponent - (is_narrow ? 150 : 1075));
    return compare(text, &half);
}

/* Within a few units in the last place; *is_exact: it was rounded only once. */
static double guess(const struct float_digits *text, bool *is_exact) {
    int count = text->count < 17 ? text->count : 17;
    int exponent = text->exponent - count;
    int left = exponent < 0 ? -exponent : exponent;
    uint64_t whole = 0;
    double value;

    for (int i = 0; i < count; i++) {
        whole = 10 * whole + text->digit[i];
    }
    *is_exact = count <= EXACT_DIGITS_MAX && left <= EXACT_POWER_MAX;
    value = (double)whole;
    for (left = left < POWER_MAX ? left : POWER_MAX; left > 0;) {
        double power = 1;

        for (int i = 0; i < EXACT_POWER_MAX && left > 0; i++, left--) {
            power *= 10;
        }
        value = exponent < 0 ? value / power : value * power;
    }
    return value;
}

int float_read_integer(const char **text) {
    bool is_negative = **text == '-';
    int value = 0;

    *text += is_negative || **text == '+';
    for (; is_digit(**text); ++*text) {
        value = value < INTEGER_LIMIT ? 10 * value + (**text - '0') : value;
    }
    return is_negative ? -value : value;
}

static const char *read_digits(const char *text, struct float_digits *digits) {
    bool has_point = false;
    int exponent = 0;

    digits->count = 0;
    for (; is_digit(*text) || (*text == '.' && !has_point); text++) {
        if (*text == '.') {
            has_point = true;
            continue;
        }
        exponent += !has_point;
        if (digits->count == 0 && *text == '0') {
            exponent--;
        } else if (digits->count < FLOAT_DIGITS_MAX) {
            digits->digit[digits->count++] = (uint8_t)(*text - '0');
        }
    }
    digits->exponent = exponent;
    if ((*text == 'e' || *text == 'E') &&
        is_digit(text[1 + (text[1] == '-' || text[1] == '+')])) {
        text++;
        digits->exponent += float_read_integer(&text);
    }
    float_round(digits, digits->count);
    return text;
}

/* The bits of the nearest float without a sign. */
static uint64_t nearest_bits(const struct float_digits *text, bool is_narrow) {
    uint64_t end = is_narrow ? UINT64_C(0xff) << 23 : UINT64_C(0x7ff) << 52;
    bool is_exact;
    double wide = guess(text, &is_exact);
    float narrow = (float)wide;
    uint64_t bits = 0;

    if (text->count == 0) {
        return 0;
    }
    memcpy(&bits, is_narrow ? (void *)&narrow : (void *)&wide,
           is_narrow ? sizeof narrow : sizeof wide);
    while (is_narrow || !is_exact) {
        int order = bits < end ? compare_half(text, bits, is_narrow) : -1;

        if (order > 0 || (order == 0 && bits % 2 != 0)) {
            bits++;
            continue;
        }
        order = bits != 0 ? compare_half(text, bits - 1, is_narrow) : 1;
        if (order > 0 || (order == 0 && bits % 2 == 0)) {
            break;
        }
        bits--;
    }
    return bits;
}

static uint64_t read_bits(const char *text, char **end, bool is_narrow) {
    struct float_digits digits;
    const char *first = text + (*text == '-' || *text == '+');
    uint64_t bits = 0;

    if (is_digit(first[*first == '.'])) {
        bits = (uint64_t)(*text == '-') << (is_narrow ? 31 : 63);
        text = read_digits(first, &digits);
        bits |= nearest_bits(&digits, is_narrow);
    }
    if (end != NULL) {
        *end = (char *)text;
    }
    return bits;
}

double strtod(const char *text, char **end) {
    uint64_t bits = read_bits(text, end, false);
    double value;

    memcpy(&value, &bits, sizeof value);
    return value;
}

float strtof(const char *text, char **end) {
    uint32_t bits = (uint32_t)read_bits(text, end, true);
    float value;

    memcpy(&value, &bits, sizeof value);
    return value;
}
