/*
 * fuzz_lines.c: any bytes as the output of a program, cut anywhere.
 *
 * Tests: fuzz of protocol/lines. Each row of a table has as many cells as its
 * head, line breaks are inside quoted cells only, series rows are in bounds,
 * and the bytes that wait were all read. The first byte selects the size of the
 * pieces and, with it, ticks between them, stored names, a key and a restart.
 */
#include "fuzz.h"
#include "lines.h"

#define NOW "2026-01-02T03:04:05Z"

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

/* Refuses some rows, as a recorder does at its limit. */
static int check_series(void *context, struct qres_cell measurement,
                        const struct series_row *row, struct fault *fault) {
    size_t *rows = context;
    struct name_table names = {0};
    size_t size = row->key.size;

    (void)measurement;
    FUZZ_REQUIRE(row->time_ns != INT64_MIN && size <= SERIES_KEY_MAX);
    FUZZ_REQUIRE(row->field_count != 0 &&
                 row->field_count <= SERIES_FIELD_COUNT_MAX);
    for (size_t i = 0; i < row->field_count; i++) {
        const struct series_field *field = &row->fields[i];

        FUZZ_REQUIRE(field->name.size != 0 &&
                     field->name.size <= SERIES_NAME_MAX);
        FUZZ_REQUIRE(name_table_add(&names, field->name) == i);
        FUZZ_REQUIRE(field->value.type < SERIES_TYPE_COUNT);
        size += field->name.size;
        size += field->value.type == SERIES_STRING ? field->value.text.size : 0;
    }
    FUZZ_REQUIRE(size <= SERIES_ROW_SIZE_MAX);
    name_table_free(&names);
    if (row->field_count == 7) {
        return fault_set(fault, QRES_E_LIMIT, "too many series");
    }
    ++*rows;
    return QRES_OK;
}

static void check_reason(void *context, const char *reason) {
    (void)context;
    FUZZ_REQUIRE(reason[0] != '\0');
}

/* Continues with the saved state, as after a crash. */
static void restart(struct lines *lines, const struct lines *fresh) {
    struct qres_buffer saved = {0};

    FUZZ_REQUIRE(lines_save_names(lines, &saved) == QRES_OK);
    FUZZ_REQUIRE(saved.size == 0 ||
                 memchr(saved.data, '\n', saved.size) == NULL);
    lines_free(lines);
    *lines = *fresh;
    FUZZ_REQUIRE(lines_resume(lines, (struct qres_cell){
                                         saved.data, saved.size}) == QRES_OK);
    qres_buffer_free(&saved);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct dice dice = {data, size};
    size_t piece = 1u + dice_u8(&dice);
    size_t rows = 0;
    struct stream_dialect dialect = {.seeks_time_field = piece % 2 == 0};
    const struct message_options options = {
        .key = piece % 11 < 3 ? "id,a" : NULL, .dialect = &dialect};
    const struct lines fresh = {.put = check,
                                .context = &rows,
                                .put_series =
                                    piece % 7 != 0 ? check_series : NULL,
                                .reject = check_reason,
                                .options = &options,
                                .clock = {.now_s = 1767323045},
                                .preamble = {.is_open = piece % 4 != 0},
                                .is_part = piece % 14 == 0,
                                .by_name = (piece & 1) != 0,
                                .come_again = piece % 13 < 4};
    struct lines lines = fresh;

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

        FUZZ_REQUIRE(lines_take(&lines, (char *)copy, part, NOW) == QRES_OK);
        free(copy);
        if (piece % 5 < 2) {
            FUZZ_REQUIRE(lines_settle(&lines, false, NOW) == QRES_OK);
        }
        FUZZ_REQUIRE(lines_waiting(&lines) <= at + part);
        if (lines.come_again && at == 2 * piece) {
            restart(&lines, &fresh);
        }
    }
    FUZZ_REQUIRE(lines_settle(&lines, true, NOW) == QRES_OK);
    if (lines.come_again) { /* its last row waits for the file to grow */
        FUZZ_REQUIRE(lines_end_file(&lines, NOW) == QRES_OK);
    }
    FUZZ_REQUIRE(rows <= dice.size && lines_waiting(&lines) == 0);
    lines_free(&lines);
    return 0;
}
