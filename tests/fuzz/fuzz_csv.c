/*
 * fuzz_csv.c: any bytes as a text table, there and back.
 *
 * Tests: fuzz of host/text. The first bytes choose the rows a group and
 * the pieces in which the text is read.
 */
#include "fuzz.h"
#include "text_csv.h"

#include "../unit/table_round.h"

static bool is_inside(struct qres_cell part, struct qres_cell text) {
    return part.size == 0 || (part.text >= text.text &&
                              part.text + part.size <= text.text + text.size);
}

/* A list in the preamble names every column. */
static void check_names(const struct qres_dialect *dialect) {
    static const struct text_encoding utf8;
    struct table_names names = {0};

    if (table_names_open(&names, dialect, &utf8) == QRES_OK) {
        size_t count = 0;

        for (size_t i = 0; i < names.listed.size; i++) {
            count += names.listed.data[i] == 0;
        }
        FUZZ_REQUIRE(count == 0 || count == dialect->columns);
    }
    table_names_close(&names);
}

/* Settings and units are parts of the preamble. */
static void check_preamble(const uint8_t *data, size_t size) {
    struct qres_dialect dialect;
    struct qres_cell *units;
    struct qres_cell head;

    FUZZ_REQUIRE(qres_dialect_detect(&dialect, data, size, true) == QRES_OK);
    head = (struct qres_cell){dialect.head.data, dialect.head.size};
    units = calloc((size_t)dialect.columns + 1, sizeof *units);
    FUZZ_REQUIRE(units != NULL);
    check_names(&dialect);
    (void)qres_preamble_units(&dialect, units);
    for (uint32_t i = 0; i < dialect.columns; i++) {
        FUZZ_REQUIRE(is_inside(units[i], head));
    }
    for (size_t at = 0; at < head.size;) {
        struct qres_cell line = qres_line_next(head, &at);
        struct qres_cell key;
        struct qres_cell value;

        if (qres_preamble_setting(line, dialect.separator, &key, &value)) {
            FUZZ_REQUIRE(is_inside(key, line) && is_inside(value, line));
        }
    }
    free(units);
    qres_dialect_free(&dialect);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct dice dice = {data, size};
    struct round round = {0};
    unsigned head = dice_u8(&dice);
    uint8_t *copy;

    round.rows = head % 64;
    round.piece = head & 0x40 ? 1u + dice_u8(&dice) : 0;
    copy = fuzz_copy(dice.data, dice.size);
    round.text = copy;
    round.size = dice.size;
    FUZZ_REQUIRE(round_trip(&round) == QRES_OK);
    FUZZ_REQUIRE(!round.differs && round.written == dice.size);
    check_preamble(copy, dice.size);
    free(copy);
    return 0;
}
