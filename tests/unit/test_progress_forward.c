/*
 * test_progress_forward.c: the cursors and receipts of forwarding.
 *
 * Tests: unit of forward/progress.
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "replica_forward_private.h"
#include "rows.h"

#define GOLDEN "tests/golden/1.3" /* serves as a state directory */

static struct queue_mark *mark_of(struct forward_cursor *cursor,
                                  const char *stream) {
    return &forward_cursor_at(cursor,
                              forward_cursor_add(cursor, stream, "series"))
                ->mark;
}

static void golden_receipts_confirm_the_golden_request(void **state) {
    struct forward_receipts receipts = {0};
    struct forward_request request;
    struct forward_receipt receipt;
    struct qres_buffer bytes = {0};
    struct fault fault = {0};

    (void)state;
    assert_false(state_file_read(GOLDEN "/forward/request", &bytes, &fault));
    assert_true(forward_request_read(&request, qres_buffer_view(&bytes)));
    assert_false(forward_receipts_load(&receipts, GOLDEN, &fault));
    receipt = forward_receipt_of(&request, 0);
    assert_int_equal(forward_receipts_position(&receipts, &receipt), 4);
    request.site[0]++;
    receipt = forward_receipt_of(&request, 0);
    assert_int_equal(forward_receipts_position(&receipts, &receipt), 0);
    forward_receipts_free(&receipts);
    qres_buffer_free(&bytes);
}

static struct forward_receipt receipt_of(uint64_t epoch) {
    const struct forward_request request = {
        .site = "a", .epoch = epoch, .end = 9};

    return forward_receipt_of(&request, 60 * (int64_t)epoch);
}

static void only_the_oldest_receipts_are_forgotten(void **state) {
    struct forward_receipts receipts = {0};
    const uint64_t count = FORWARD_RECEIPTS_KEPT * 3 / 2;

    (void)state;
    for (uint64_t i = 0; i < count; i++) {
        const struct forward_receipt receipt = receipt_of(i);

        assert_false(forward_receipts_add(
            &receipts, (struct qres_cell){receipt.bytes, sizeof receipt}));
    }
    assert_true(receipts.identifiers.count < count);
    for (uint64_t i = count - FORWARD_RECEIPTS_KEPT; i < count; i++) {
        const struct forward_receipt receipt = receipt_of(i);

        assert_int_equal(forward_receipts_position(&receipts, &receipt), 9);
    }
    forward_receipts_free(&receipts);
}

static uint64_t parse_position(const uint8_t *text, size_t size) {
    struct forward_cursor cursor = {0};
    uint64_t position;

    (void)forward_cursor_parse(&cursor, (struct qres_cell){text, size});
    position = mark_of(&cursor, "m")->position;
    forward_cursor_free(&cursor);
    return position;
}

static void damage_never_advances_the_golden_cursor(void **state) {
    struct qres_buffer text = {0};
    struct fault fault = {0};

    (void)state;
    assert_false(state_file_read(GOLDEN "/forward/cursor", &text, &fault));
    assert_int_equal(parse_position(text.data, text.size), 4);
    for (size_t i = 0; i < text.size; i++) {
        assert_int_equal(parse_position(text.data, i), 0);
        text.data[i] ^= 1;
        assert_in_range(parse_position(text.data, text.size), 0, 4);
        text.data[i] ^= 1;
    }
    qres_buffer_free(&text);
}

static void cursor_writes_only_its_changes(void **state) {
    const char *scratch = getenv("TMPDIR");
    struct forward_cursor cursor = {0};
    struct fault fault = {0};
    char root[1024];

    (void)state;
    (void)snprintf(root, sizeof root, "%s/cursor.XXXXXX",
                   scratch != NULL ? scratch : "/tmp");
    assert_non_null(mkdtemp(root));
    for (uint64_t i = 1; i <= 5; i++) {
        mark_of(&cursor, "waiting")->end = i;
        *mark_of(&cursor, "m") = (struct queue_mark){.position = i, .end = i};
        assert_false(forward_cursor_save(&cursor, root, "url", &fault));
        assert_int_equal(cursor.line_count, 1 + i);
    }
    cursor.line_count = 100000;
    assert_false(forward_cursor_save(&cursor, root, "url", &fault));
    forward_cursor_free(&cursor);
    assert_false(forward_cursor_load(&cursor, root, "url", &fault));
    assert_int_equal(cursor.line_count, 3); /* with the header */
    assert_int_equal(mark_of(&cursor, "m")->position, 5);
    forward_cursor_free(&cursor);
    assert_false(remove(FORWARD_PATH(root, "url", "cursor")));
    assert_false(remove(FORWARD_PATH(root, "url", "")));
    assert_false(remove(STATE_PATH("%s/forward", root)));
    assert_false(remove(root));
}

int main(void) {
    static struct rows rows;

    ROWS_TEST(&rows, golden_receipts_confirm_the_golden_request);
    ROWS_TEST(&rows, only_the_oldest_receipts_are_forgotten);
    ROWS_TEST(&rows, damage_never_advances_the_golden_cursor);
    ROWS_TEST(&rows, cursor_writes_only_its_changes);
    return rows_run("progress_forward", &rows);
}
