/*
 * test_table_tail.c: a text larger than a group, which takes long.
 *
 * Tests of host/text. Spec: spec/table.md.
 */
#include <stdlib.h>

#include "rows.h"
#include "table_round.h"

/* What a log that was made long beforehand has behind its rows. */
static void long_tail_of_nul(void **state) {
    struct round round = {.size = QRES_TABLE_TEXT_MAX + 1};
    uint8_t *text = calloc(round.size, 1);

    (void)state;
    assert_non_null(text);
    round.text = text;
    assert_int_equal(round_trip(&round), QRES_OK);
    assert_int_equal(round.written, round.size);
    free(text);
}

int main(void) {
    static struct rows tests;

    ROWS_TEST(&tests, long_tail_of_nul);
    return rows_run("table_tail", &tests);
}
