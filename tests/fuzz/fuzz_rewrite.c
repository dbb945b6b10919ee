/*
 * fuzz_rewrite.c: texts rewritten as lines with tabs, and hostile notes.
 *
 * Tests: fuzz of host/text. The first byte chooses: any text, there and back,
 * or a note and the lines that it is told to turn into a text.
 */
#include "fuzz.h"

#include "../unit/rewrite_round.h"

static void check_text(struct dice dice) {
    size_t piece = 1u + dice_u8(&dice);
    uint8_t *copy = fuzz_copy(dice.data, dice.size);
    struct qres_cell text = {copy, dice.size};
    struct qres_buffer lines = {0};
    struct qres_buffer back = {0};
    struct qres_rewrite how = {0};
    bool found;

    FUZZ_REQUIRE(rewrite_find(&how, text, &found) == QRES_OK);
    if (found) {
        struct qres_cell cells;

        FUZZ_REQUIRE(rewrite_all(&how, false, text, piece, &lines) == QRES_OK);
        cells.text = lines.data;
        cells.size = lines.size;
        FUZZ_REQUIRE(rewrite_all(&how, true, cells, piece, &back) == QRES_OK);
        FUZZ_REQUIRE(back.size == dice.size);
        FUZZ_REQUIRE(dice.size == 0 || memcmp(back.data, copy, dice.size) == 0);
    }
    qres_buffer_free(&lines);
    qres_buffer_free(&back);
    qres_rewrite_free(&how);
    free(copy);
}

static void check_note(struct dice dice) {
    struct dice note = dice_part(&dice, 4096);
    uint8_t *copy = fuzz_copy(note.data, note.size);
    struct qres_rewrite how = {0};
    struct qres_buffer back = {0};
    struct qres_cell lines = {dice.data, dice.size < 500 ? dice.size : 500};

    if (note.size != 0 &&
        qres_rewrite_unpack(&how, copy, note.size) == QRES_OK) {
        int result = rewrite_all(&how, true, lines, 50, &back);

        FUZZ_REQUIRE(result == QRES_OK || (result == QRES_E_DATA &&
                                           how.kind == QRES_REWRITE_LAYOUT));
        qres_rewrite_free(&how);
    }
    qres_buffer_free(&back);
    free(copy);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct dice dice = {data, size};

    if (dice_u8(&dice) % 2 == 0) {
        check_text(dice);
    } else {
        check_note(dice);
    }
    return 0;
}
