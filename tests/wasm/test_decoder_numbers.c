/*
 * test_decoder_numbers.c: what the wasm modules compute in place of tables
 * and of a C library, beside both.
 *
 * Tests: wasm. Its functions have other names here; see CMakeLists.txt.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "computed_tables.h"
#include "digits.h"
#include "evidence.h"
#include "refill_table.h"
#include "spill_table.h"
#include "unary_table.h"
#include "qres/bits.h"
#include "qres/fix.h"
#include "qres/hash.h"

#define CASES 20000
#define SIZE  400 /* of texts */

extern int16_t decoder_stretch_table[4096];
extern int16_t decoder_squash_table[4096];
extern uint8_t decoder_threes[1000][2][4];
extern uint8_t decoder_log_table[256];
extern uint32_t crc32c_byte_table[8][256];
extern uint32_t decoder_tail_table[481];
extern uint8_t decoder_refill_table[256][32];
extern uint8_t decoder_spill_table[256][8];
extern uint64_t decoder_unary_positions[256];
extern uint8_t decoder_unary_counts[256];
extern struct qres_decimal decoder_decimal_table[QRES_DECIMAL_PLACES_MAX + 1];
double decoder_strtod(const char *text, char **end);
float decoder_strtof(const char *text, char **end);
int decoder_snprintf(char *out, size_t size, const char *format, ...);
long long decoder_strtoll(const char *text, char **end, int base);
unsigned long long decoder_strtoull(const char *text, char **end, int base);
void decoder_qsort(void *list, size_t count, size_t size,
                   int (*compare)(const void *, const void *));

/* Renamed here, because the macros of math.h need the original names. */
double decoder_log2(double value);
double decoder_exp2(double value);
#define log2 decoder_log2
#define exp2 decoder_exp2
#include "port_math.c" /* NOLINT(bugprone-suspicious-include) */
#undef log2
#undef exp2

static unsigned compare_tables(void) {
    unsigned wrong = 0;

    computed_tables_fill();
    for (unsigned i = 0; i < 8 * 256; i++) {
        const uint8_t bytes[8] = {(uint8_t)i};

        wrong += crc32c_byte_table[i / 256][i % 256] !=
                 ~qres_crc32c(UINT32_MAX, bytes, i / 256 + 1);
    }
    return wrong +
           (memcmp(decoder_stretch_table, qres_logistic_stretch_table,
                   sizeof decoder_stretch_table) != 0) +
           (memcmp(decoder_squash_table, qres_logistic_squash_table,
                   sizeof decoder_squash_table) != 0) +
           (memcmp(decoder_log_table, log_table, sizeof log_table) != 0) +
           (memcmp(decoder_tail_table, tail_table, sizeof tail_table) != 0) +
           (memcmp(decoder_decimal_table, qres_decimal_at(0),
                   sizeof decoder_decimal_table) != 0) +
           (memcmp(decoder_refill_table, refill_table, sizeof refill_table) !=
            0) +
           (memcmp(decoder_spill_table, spill_table, sizeof spill_table) != 0) +
           (memcmp(decoder_unary_positions, unary_positions,
                   sizeof unary_positions) != 0) +
           (memcmp(decoder_unary_counts, unary_counts, sizeof unary_counts) !=
            0) +
           (memcmp(decoder_threes, qres_threes, sizeof decoder_threes) != 0);
}

/* Any float64; two of three within 2^-60 and 2^60, some of them float32. */
static double make_value(struct qres_rng *random, unsigned i) {
    uint64_t bits = (uint64_t)qres_rng_below(random, UINT32_MAX) << 32 |
                    qres_rng_below(random, UINT32_MAX);
    double value;

    if (i % 3 != 0 || (bits >> 52 & 0x7ff) == 0x7ff) {
        bits = (bits & 0x800fffffffffffff) | (963 + (bits >> 52) % 120) << 52;
    }
    memcpy(&value, &bits, sizeof value);
    return i % 3 == 1 && i % 7 == 1 ? (double)(float)value : value;
}

static int is_same(double a, double b) {
    return a == b && !signbit(a) == !signbit(b);
}

static int compare_value(double value, unsigned i) {
    static const char *const formats[] = {"%.*e", "%.*f", "%.*g"};
    const char *format = formats[i % 3];
    int precision = (int)(i / 3 % 20);
    char expected[SIZE];
    char text[SIZE];
    double wide[2];
    float narrow[2];

    (void)snprintf(expected, SIZE, format, precision, value);
    (void)decoder_snprintf(text, SIZE, format, precision, value);
    wide[0] = strtod(expected, NULL);
    wide[1] = decoder_strtod(expected, NULL);
    narrow[0] = strtof(expected, NULL);
    narrow[1] = decoder_strtof(expected, NULL);
    if (strcmp(text, expected) == 0 && is_same(wide[0], wide[1]) &&
        is_same((double)narrow[0], (double)narrow[1])) {
        return 0;
    }
    printf("%s of %a: %s, not %s; read as %a and %a\n", format, value, text,
           expected, wide[1], (double)narrow[1]);
    return 1;
}

/* Partial, malformed and extreme numbers: the value and where it ends. */
static unsigned compare_texts(void) {
    static const char *const texts[] = {"",
                                        ".",
                                        "-",
                                        "+.e1",
                                        "e5",
                                        "1e",
                                        "1e+",
                                        "1.e-2x",
                                        "-.5",
                                        "-0",
                                        "1..2",
                                        "1e999",
                                        "-1e-999",
                                        "0e999",
                                        "1e99999999999",
                                        "1e22",
                                        "1e23",
                                        "4.9e-324",
                                        "2.4e-324",
                                        "1.8e308",
                                        "3.5e38",
                                        "0.1e-44",
                                        "9007199254740993",
                                        "1.7976931348623157e308"};
    unsigned wrong = 0;

    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        char *ends[2];
        double wide[] = {strtod(texts[i], &ends[0]),
                         decoder_strtod(texts[i], &ends[1])};
        float narrow[] = {strtof(texts[i], NULL),
                          decoder_strtof(texts[i], NULL)};

        if (ends[0] != ends[1] || !is_same(wide[0], wide[1]) ||
            !is_same((double)narrow[0], (double)narrow[1])) {
            printf("'%s' is read as %a\n", texts[i], wide[1]);
            wrong++;
        }
    }
    return wrong;
}

static unsigned compare_conversions(void) {
#define CONVERSIONS                                                            \
    "%02d|%5d|%-4u|%0*u|%*s|%-6.2s|%016llx|%lld|%c|%g|%f|%8.1f|%g|%.3e|%f|%%", \
        -5, -42, 7u, 4, 31u, 5, "ab", "cde", 0xabcull, -1ll, 'x', 1234567.0,   \
        0.5, -2.25, (double)INFINITY, -(double)INFINITY, (double)NAN
    char expected[SIZE];
    char text[SIZE];

    if (snprintf(expected, SIZE, CONVERSIONS) ==
            decoder_snprintf(text, SIZE, CONVERSIONS) &&
        strcmp(text, expected) == 0) {
        return 0;
    }
    printf("%s, not %s\n", text, expected);
    return 1;
}

static unsigned compare_integers(void) {
    static const char *const texts[] = {"",
                                        "-",
                                        "+7x",
                                        "-0012,",
                                        "9223372036854775807",
                                        "9223372036854775808",
                                        "-9223372036854775808",
                                        "-9223372036854775809",
                                        "18446744073709551615",
                                        "99999999999999999999999"};
    unsigned wrong = 0;

    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        const char *text = texts[i];
        char *ends[2];

        if (decoder_strtoll(text, &ends[0], 10) !=
                strtoll(text, &ends[1], 10) ||
            ends[0] != ends[1] ||
            (text[0] != '-' &&
             decoder_strtoull(text, NULL, 10) != strtoull(text, NULL, 10))) {
            printf("wrong integer for \"%s\"\n", text);
            wrong++;
        }
    }
    return wrong;
}

static int compare_triples(const void *a, const void *b) {
    return memcmp(a, b, 3);
}

static unsigned compare_sorting(struct qres_rng *random) {
    for (size_t count = 0; count < SIZE; count++) {
        uint8_t lists[2][3 * SIZE] = {{0}};

        for (size_t i = 0; i < 3 * count; i++) {
            lists[0][i] = lists[1][i] = (uint8_t)qres_rng_below(random, 7);
        }
        decoder_qsort(lists[0], count, 3, compare_triples);
        qsort(lists[1], count, 3, compare_triples);
        if (memcmp(lists[0], lists[1], sizeof lists[0]) != 0) {
            printf("wrong order of %zu elements\n", count);
            return 1;
        }
    }
    return 0;
}

static unsigned compare_powers(void) {
    for (int i = -CASES; i < CASES; i++) {
        double exponent = i / 199.0;
        double power = exp2(exponent);

        if (!(fabs(decoder_exp2(exponent) - power) <= 1e-15 * power &&
              fabs(decoder_log2(power) - log2(power)) <=
                  1e-15 * fabs(exponent))) {
            printf("wrong exp2 or log2 at %.17g\n", exponent);
            return 1;
        }
    }
    return 0;
}

int main(void) {
    unsigned wrong = compare_tables();
    struct qres_rng random;

    printf("%u tables differ\n", wrong);
    wrong += compare_texts() + compare_conversions();
    qres_rng_init(&random, 2026, 0);
    for (unsigned i = 0; i < CASES && wrong < 10; i++) {
        wrong += (unsigned)compare_value(make_value(&random, i), i);
    }
    wrong += compare_integers() + compare_sorting(&random) + compare_powers();
    return wrong != 0;
}
