/*
 * fuzz_lines.c: any bytes as the output of a program, cut anywhere.
 *
 * Tests: fuzz of host/ingest. Each row of a table has as many cells as its
 * head, line breaks are inside quoted cells only, and the bytes that wait were
 * all read. Some runs have ticks between the pieces, or stored names.
 */
#include "fuzz.h"
#include "lines.h"

static size_t count_cells(struct qres_cell row) {
    size_t count = 1;
    int is_quoted = 0;

    for (size_t i = 0; i < row.size; i++) {
        is_quoted ^= row.text[i] == '"';
        FUZZ_REQUIRE(row.text[i] != '\0');
        FUZZ_REQUIRE(is_quoted || (row.text[i] != '\n' && row.text[i] != '\r'));
        count += row.text[i] == ',' && !is_quoted;
    }
    FUZZ_REQUIRE(!is_quoted);
    return count;
}

static int check(void *context, bool is_text, struct qres_cell head,
                 struct qres_cell row) {
    size_t *rows = context;

    (void)is_text;
    ++*rows;
    FUZZ_REQUIRE(row.size != 0 && head.size != 0);
    FUZZ_REQUIRE(memchr(head.text, '\n', head.size) == NULL);
    FUZZ_REQUIRE(count_cells(row) == count_cells(head));
    return QRES_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct dice dice = {data, size};
    size_t piece = 1u + dice_u8(&dice);
    size_t rows = 0;
    struct lines lines = {
        .put = check, .context = &rows, .by_name = (piece & 1) != 0};

    if (piece % 3 == 0 && !lines.by_name) {
        static const char stored[] = "time,c1,c2";
        struct qres_cell head = {(const uint8_t *)stored, sizeof stored - 1};

        FUZZ_REQUIRE(lines_know_stored(&lines, head, head, NULL) == QRES_OK);
        FUZZ_REQUIRE(lines_resume(&lines, (struct qres_cell){NULL, 0}) ==
                     QRES_OK);
    }
    for (size_t at = 0; at < dice.size; at += piece) {
        size_t rest = dice.size - at;
        size_t part = rest < piece ? rest : piece;
        uint8_t *copy = fuzz_copy(dice.data + at, part);

        FUZZ_REQUIRE(lines_take(&lines, (char *)copy, part, "NOW") == QRES_OK);
        free(copy);
        if (piece % 5 < 2) {
            FUZZ_REQUIRE(lines_settle(&lines, false, "NOW") == QRES_OK);
        }
        FUZZ_REQUIRE(lines_waiting(&lines) <= at + part);
    }
    FUZZ_REQUIRE(lines_settle(&lines, true, "NOW") == QRES_OK);
    FUZZ_REQUIRE(rows <= dice.size && lines_waiting(&lines) == 0);
    lines_free(&lines);
    return 0;
}
