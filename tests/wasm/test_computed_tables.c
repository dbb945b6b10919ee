/*
 * test_computed_tables.c: the tables that the wasm modules compute at start-up
 * equal the stored ones.
 *
 * Tests: wasm. The computed tables have other names here; see CMakeLists.txt.
 */
#include <stdio.h>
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

extern int16_t computed_stretch_table[4096];
extern int16_t computed_squash_table[4096];
extern uint8_t computed_threes[1000][2][4];
extern uint8_t computed_log_table[256];
extern uint32_t crc32c_byte_table[8][256];
extern uint32_t computed_tail_table[481];
extern uint8_t computed_refill_table[256][32];
extern uint8_t computed_spill_table[256][8];
extern uint64_t computed_unary_positions[256];
extern uint8_t computed_unary_counts[256];
extern struct qres_decimal computed_decimal_table[QRES_DECIMAL_PLACES_MAX + 1];

static unsigned compare_tables(void) {
    unsigned wrong = 0;

    computed_tables_fill();
    for (unsigned i = 0; i < 8 * 256; i++) {
        const uint8_t bytes[8] = {(uint8_t)i};

        wrong += crc32c_byte_table[i / 256][i % 256] !=
                 ~qres_crc32c(UINT32_MAX, bytes, i / 256 + 1);
    }
    return wrong +
           (memcmp(computed_stretch_table, qres_logistic_stretch_table,
                   sizeof computed_stretch_table) != 0) +
           (memcmp(computed_squash_table, qres_logistic_squash_table,
                   sizeof computed_squash_table) != 0) +
           (memcmp(computed_log_table, log_table, sizeof log_table) != 0) +
           (memcmp(computed_tail_table, tail_table, sizeof tail_table) != 0) +
           (memcmp(computed_decimal_table, qres_decimal_at(0),
                   sizeof computed_decimal_table) != 0) +
           (memcmp(computed_refill_table, refill_table, sizeof refill_table) !=
            0) +
           (memcmp(computed_spill_table, spill_table, sizeof spill_table) !=
            0) +
           (memcmp(computed_unary_positions, unary_positions,
                   sizeof unary_positions) != 0) +
           (memcmp(computed_unary_counts, unary_counts, sizeof unary_counts) !=
            0) +
           (memcmp(computed_threes, qres_threes, sizeof computed_threes) != 0);
}

int main(void) {
    unsigned wrong = compare_tables();

    printf("%u tables differ\n", wrong);
    return wrong != 0;
}
