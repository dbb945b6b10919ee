/*
 * fuzz_patterns.c: pattern pages of arbitrary strings, intact and corrupt.
 *
 * Tests: fuzz of text/shape and text/number. The input is a list of byte
 * changes and then lines. The lines must survive a round trip, and the changed
 * page must decode within the limits or fail.
 */
#include "fuzz.h"
#include "text_shape.h"

#define LINES_MAX 300

static size_t split_lines(struct dice text, struct qres_cell *lines) {
    size_t count = 0;

    for (size_t at = 0, from = 0; at < text.size && count < LINES_MAX; at++) {
        if (text.data[at] == '\n') {
            lines[count++] = (struct qres_cell){text.data + from, at - from};
            from = at + 1;
        }
    }
    return count;
}

/* `lines` is NULL for a corrupt page. */
static void check_page(const struct qres_buffer *page,
                       const struct qres_cell *lines, size_t count) {
    uint8_t *exact = fuzz_copy(page->data, page->size);
    struct qres_buffer text = {0};
    struct qres_roll roll = {0};
    int result;

    FUZZ_REQUIRE(ARRAY_PUSH(&roll.ends, 0) == QRES_OK);
    result = qres_text_unpack(exact, page->size, count, &text, &roll.ends);
    FUZZ_REQUIRE(text.size <= QRES_TABLE_TEXT_MAX);
    FUZZ_REQUIRE(result == QRES_OK ? roll.ends.count == count + 1
                                   : lines == NULL);
    for (size_t i = 0; lines != NULL && i < count; i++) {
        struct qres_cell line = qres_roll_text(&roll, &text, i);

        FUZZ_REQUIRE(line.size == lines[i].size &&
                     memcmp(line.text, lines[i].text, line.size) == 0);
    }
    qres_roll_free(&roll);
    qres_buffer_free(&text);
    free(exact);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct dice dice = {data, size};
    struct dice changes = dice_part(&dice, 48);
    struct qres_cell lines[LINES_MAX] = {{0}};
    struct qres_text_forms forms = {.allows_series = true, .has_series = true};
    struct qres_buffer page = {0};
    size_t count = split_lines(dice, lines);

    forms.level = (uint8_t)(QRES_LEVEL_BEST + size % 3);
    FUZZ_REQUIRE(qres_strings_pack(lines, count, &forms, &page) == QRES_OK);
    check_page(&page, lines, count);
    while (changes.size != 0) {
        size_t at = dice_u16(&changes) % page.size;

        page.data[at] ^= dice_u8(&changes);
        check_page(&page, NULL, count);
    }
    qres_buffer_free(&page);
    return 0;
}
