/*
 * test_table_limits.c: shapes at the ends of what their notes can say.
 *
 * Tests of host/text. Spec: spec/table.md 3.
 *
 * A cell is prefix, whole number, mark, decimals and suffix. A row drives one
 * of them to its end or beyond, where another shape takes over; the text comes
 * back through the bytes of the shape.
 */
#include <stdio.h>
#include <stdlib.h>

#include "rows.h"
#include "table_round.h"

#define CELLS     40
#define CELL_SIZE 160

struct limit_row {
    const char *name;
    const char *prefix;
    int width; /* digits of the whole number, at least */
    uint64_t most;
    const char *mark;
    int places;
    const char *suffix;
    const char *shape;
};

#define FULL  UINT64_MAX
#define S15   "abcdefg hijklm-"
#define ZEROS "00000000000000000"

static const struct limit_row limit_rows[] = {
    {"scale 17", "", 1, 9, ".", 17, "", "fixed(17)"},
    {"scale 18", "", 1, 9, ".", 18, "", "fixed(18)"},
    {"scale 19", "", 1, 9, ".", 19, "", "text"},
    {"scale 18 alone", ".", 18, 9999, "", 0, "", "fixed(18)"},
    {"19 digits", "", 1, INT64_MAX, "", 0, "", "integer"},
    {"20 digits", "", 20, FULL, "", 0, "", "text"},
    {"width 19", "", 19, 99999, "", 0, "", "integer(width 19)"},
    {"width 20", "", 20, 99999, "", 0, "", "integer"},
    {"18 decimals that stay", "", 1, 9, "." ZEROS, 1, "", "fixed(18)"},
    {"19 decimals that stay", "", 1, 9, "." ZEROS "0", 1, "", "f32 as %.19f"},
    {"a prefix of 15 bytes", S15, 1, 999, "", 0, "", "integer"},
    {"a prefix of 16 bytes", S15 "x", 1, 999, "", 0, "", "text"},
    {"a suffix of 15 bytes", "", 1, 999, "", 0, S15, "integer"},
    {"a suffix of 16 bytes", "", 1, 999, "", 0, S15 "x", "text"},
    {"exponents of 3 digits", "", 1, 999, ".", 5, "e-100", "shortest f64"},
    {"exponents of 4 digits", "", 1, 999, ".", 5, "e-0100", "shortest f64"},
    {"exponents of 5 digits", "", 1, 999, ".", 5, "e-00100", "text"},
    {"40 zeros behind the mark", "0." ZEROS ZEROS "00000", 17,
     99999999999999999, "", 0, "", "significant(17) f64"},
    {"44 zeros behind the mark", "0." ZEROS ZEROS "000000000", 17,
     99999999999999999, "", 0, "", "integer"},
    {"39 zeros before the mark", "", 1, 99, ZEROS ZEROS, 1, "", "text"},
    {"seconds of 9 decimals", "2024-02-29 23:59:", 2, 59, ".", 9, "Z",
     "y-m-d, step 1e-9 s"},
    {"seconds of 10 decimals", "2024-02-29 23:59:", 2, 59, ".", 10, "Z",
     "text"},
    {"years up to 9999", "", 4, 9999, "-12-31", 0, "", "y-m-d, step 86400 s"},
    {"a zone of 15 bytes", "2024-02-29 23:59:", 2, 59, "", 0, S15,
     "y-m-d, step 1 s"},
    {"a zone of 16 bytes", "2024-02-29 23:59:", 2, 59, "", 0, S15 "x", "text"},
    {"time of day, 9 decimals", "23:59:", 2, 59, ".", 9, "",
     "time, step 1e-9 s"},
};

static size_t put_cell(const struct limit_row *row, uint64_t *seed, char *out) {
    uint64_t number = random_u64(seed) % (row->most + (row->most != FULL));
    uint64_t decimals = random_u64(seed) >> 4;
    char places[24];

    (void)snprintf(places, sizeof places, "%020llu",
                   (unsigned long long)decimals);
    return (size_t)snprintf(out, CELL_SIZE, "%s%0*llu%s%.*s%s\n", row->prefix,
                            row->width, (unsigned long long)number, row->mark,
                            row->places, places + 1, row->suffix);
}

static void limit_comes_back(void **state) {
    const struct limit_row *row = *state;
    char text[CELLS * CELL_SIZE];
    struct round round = {.text = (const uint8_t *)text};
    uint64_t seed = 2;

    for (size_t i = 0; i < CELLS; i++) {
        round.size += put_cell(row, &seed, text + round.size);
    }
    assert_int_equal(round_trip(&round), QRES_OK);
    assert_false(round.differs);
    assert_int_equal(round.written, round.size);
    assert_string_equal(round.shape, row->shape);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, limit_comes_back, limit_rows);
    return rows_run("table limits", &rows);
}
