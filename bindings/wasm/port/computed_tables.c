/*
 * computed_tables.c: the large lookup tables, computed instead of stored.
 *
 * Bindings: wasm. Spec: spec/arithmetic.md 2.1, 3.1, 4.4, 5.11 and 6.1.
 *
 * Rooms below see constants, which is why no header that declares them is read
 * here. Floats of wasm have the same bits everywhere, and each value is farther
 * from a half than all roundings together: a test compares all of them.
 */
#include "computed_tables.h"

#include "qres/divisor.h"

#define SIZE       4096
#define TAIL_COUNT 481
#define LN_2       0.6931471805599453
#define TAIL_RATIO 1.0442737824274138 /* 2^(1 / 16) */

int16_t qres_logistic_stretch_table[SIZE];
int16_t qres_logistic_squash_table[SIZE];
uint32_t crc32c_byte_table[8][256];
uint8_t log_table[256];
uint32_t tail_table[TAIL_COUNT];
struct qres_decimal decimal_table[QRES_DECIMAL_PLACES_MAX + 1];
uint8_t refill_table[256][32];
uint8_t spill_table[256][8];
uint64_t unary_positions[256];
uint8_t unary_counts[256];
uint8_t qres_threes[1000][2][4];

static int16_t nearest(double value) {
    return (int16_t)__builtin_floor(value + 0.5);
}

/* ln((n + 1) / n) = 2 artanh(1 / (2n + 1)). */
static double log_step(int n) {
    double x = 1.0 / (2 * n + 1);
    double power = 2 * x;
    double sum = 0;

    for (int i = 1; i < 40; i += 2) {
        sum += power / i;
        power *= x * x;
    }
    return sum;
}

/* 256 ln(p / (4096 - p)), from the middle out, and 4096 / (1 + e^(-x / 256)) */
static void fill_logistic(void) {
    double stretch = 0;
    double power = 1; /* e^(x / 256) */
    double step = 1;

    for (int i = 20; i > 0; i--) {
        step = 1 + step / 256 / i;
    }
    for (int i = 0; i < SIZE / 2; i++) {
        qres_logistic_stretch_table[SIZE / 2 + i] = nearest(stretch);
        qres_logistic_stretch_table[SIZE / 2 - i] = nearest(-stretch);
        stretch += 256 * (log_step(SIZE / 2 + i) +
                          (i < SIZE / 2 - 1 ? log_step(SIZE / 2 - i - 1) : 0));
        qres_logistic_squash_table[SIZE / 2 + i] =
            nearest(SIZE / (1 + 1 / power));
        qres_logistic_squash_table[SIZE / 2 - i] = nearest(SIZE / (1 + power));
        power *= step;
    }
    qres_logistic_stretch_table[0] = qres_logistic_stretch_table[1];
    qres_logistic_squash_table[0] = nearest(SIZE / (1 + power));
}

/* See "Three-digit groups" in digits.h. */
static void fill_threes(void) {
    for (int i = 0; i < 1000; i++) {
        uint8_t *whole = qres_threes[i][0];
        uint8_t *part = qres_threes[i][1];
        int digits[] = {i / 100, i / 10 % 10, i % 10};
        int first = i >= 100 ? 0 : i >= 10 ? 1 : 2;

        for (int j = 0; j < 3; j++) {
            int from = first + j < 3 ? first + j : 2;

            whole[j] = (uint8_t)('0' + digits[from]);
            part[j] = (uint8_t)('0' + digits[j]);
            part[3] = digits[j] != 0 ? (uint8_t)(j + 1) : part[3];
        }
        whole[3] = (uint8_t)(3 - first);
    }
}

/* 256 log2(1 + i / 256) and 2^30 / (1 + 2^(i / 16)). */
static void fill_evidence(void) {
    double logarithm = 0;
    double power = 1;

    for (int i = 0; i < 256; i++) {
        log_table[i] = (uint8_t)nearest(logarithm);
        logarithm += 256 / LN_2 * log_step(256 + i);
    }
    for (int i = 0; i < TAIL_COUNT; i++) {
        tail_table[i] =
            (uint32_t)(int32_t)__builtin_floor((1 << 30) / (1 + power) + 0.5);
        power *= TAIL_RATIO;
    }
}

static void fill_decimals(void) {
    uint64_t power = 1;

    for (int places = 0; places <= QRES_DECIMAL_PLACES_MAX; places++) {
        int result = qres_divisor_init(&decimal_table[places], power, places);

        QRES_ASSERT(result == QRES_OK);
        power *= 5;
    }
}

static void fill_crc(void) {
    for (uint32_t byte = 0; byte < 256; byte++) {
        uint32_t crc = byte;

        for (int bit = 0; bit < 64; bit++) {
            crc = crc >> 1 ^ (crc & 1) * 0x82f63b78u;
            crc32c_byte_table[bit / 8][byte] = crc; /* then bit / 8 zeros */
        }
    }
}

/* These tables list the set bits of each byte in different layouts. */
static void fill_set_bits(void) {
    __builtin_memset(refill_table, 128, sizeof refill_table);
    for (unsigned byte = 0; byte < 256; byte++) {
        unsigned count = (unsigned)__builtin_popcount(byte);

        unary_counts[byte] = (uint8_t)count;
        for (unsigned i = 0, rest = byte; rest != 0; i++, rest &= rest - 1) {
            size_t bit = (size_t)__builtin_ctz(rest);

            refill_table[byte][4 * bit] = (uint8_t)(2 * i);
            refill_table[byte][4 * bit + 1] = (uint8_t)(2 * i + 1);
            spill_table[byte][8 - count + i] = (uint8_t)bit;
            unary_positions[byte] |= (uint64_t)bit << 8 * i;
        }
    }
}

void computed_tables_fill(void) {
    if (tail_table[0] == 0) {
        fill_logistic();
        fill_evidence();
        fill_decimals();
        fill_crc();
        fill_set_bits();
        fill_threes();
    }
}
