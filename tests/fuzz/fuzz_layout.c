/*
 * fuzz_layout.c: any delimited text survives the conversion to row layouts.
 *
 * Tests: fuzz of text/codec. fuzz_rewrite.c covers hostile stored forms.
 */
#include "fuzz.h"

#include "table_layout.h"

static int read_text(void *context, uint8_t *out, size_t size, size_t *got) {
    struct qres_cell *rest = context;

    *got = size < rest->size ? size : rest->size;
    memcpy(out, rest->text, *got);
    rest->text += *got;
    rest->size -= *got;
    return QRES_OK;
}

static void check_round_trip(const struct qres_layout_columns *columns,
                             const struct qres_dialect *stored,
                             const struct qres_layout_record *record,
                             struct qres_cell text) {
    struct qres_cell rest = text;
    struct qres_layout_converter converter = {
        .rows = {.read = read_text, .context = &rest}};
    struct qres_layout_restorer restorer = {0};
    struct qres_buffer pending = {0};
    struct qres_buffer back = {0};
    uint8_t piece[61];
    size_t got;

    FUZZ_REQUIRE(qres_layout_converter_open(&converter, columns,
                                            &stored->head) == QRES_OK);
    do {
        FUZZ_REQUIRE(qres_layout_converter_read(&converter, piece, sizeof piece,
                                                &got) == QRES_OK);
        FUZZ_REQUIRE(qres_buffer_put(&pending, piece, got) == QRES_OK);
        FUZZ_REQUIRE(qres_layout_restore(&restorer, record, &pending, got == 0,
                                         &back) == QRES_OK);
    } while (got != 0);
    FUZZ_REQUIRE(back.size == text.size);
    FUZZ_REQUIRE(memcmp(back.data, text.text, text.size) == 0);
    qres_layout_converter_close(&converter);
    qres_layout_restorer_free(&restorer);
    qres_buffer_free(&pending);
    qres_buffer_free(&back);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct qres_cell text = {data, size};
    struct qres_cell rest = text;
    struct qres_dialect dialect = {0};
    struct qres_dialect stored = {0};
    struct qres_layout_record record = {0};
    struct qres_layout_guard guard = {0};

    FUZZ_REQUIRE(qres_dialect_detect(&dialect, data, size, true) == QRES_OK);
    if (dialect.separator != 0) {
        FUZZ_REQUIRE(qres_layout_guard_open(&guard, &dialect) == QRES_OK);
        FUZZ_REQUIRE(qres_layout_guard_scan(&guard, read_text, &rest) ==
                     QRES_OK);
        if (qres_layout_columns_dialect(&guard.tracker.columns, &stored,
                                        &record) == QRES_OK) {
            check_round_trip(&guard.tracker.columns, &stored, &record, text);
        }
    }
    qres_layout_guard_close(&guard);
    ARRAY_FREE(&record.edits);
    qres_dialect_free(&stored);
    qres_dialect_free(&dialect);
    return 0;
}
