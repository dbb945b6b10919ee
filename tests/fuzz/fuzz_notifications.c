/*
 * fuzz_notifications.c: any lines as a notification queue.
 *
 * Tests: fuzz of module recorder/notify. The input has no checksums.
 */
#include "fuzz.h"
#include "notify_queue.h"
#include "state_file.h"

/* Replaces the lines by those of a saved queue. Returns its waiting entries. */
static size_t load_and_save(struct string_array *lines) {
    struct notify_queue queue = {.lanes = {{.digest = 1, .classes = ~0u},
                                           {.digest = 2,
                                            .classes = NOTIFY_ALERTS,
                                            .kind = "ntfy",
                                            .name = "service"}},
                                 .lane_count = 2};
    size_t count;

    (void)notify_records_match(&queue, 1, lines);
    (void)notify_records_load(&queue, lines);
    count = queue.waiting_count;
    string_array_free(lines);
    notify_print_start(&queue, 1);
    notify_print_entries(&queue, SIZE_MAX);
    FUZZ_REQUIRE(!queue.lacks_records);
    FUZZ_REQUIRE(checked_lines_parse(&queue.records, lines) == QRES_OK);
    notify_queue_clear(&queue);
    FUZZ_REQUIRE(queue.count == 0 && queue.waiting_count == 0 &&
                 queue.expendable_counts[0] == 0 &&
                 queue.expendable_counts[1] == 0);
    return count;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct qres_buffer text = {0};
    struct string_array lines = {0};
    const char *line;
    size_t at = 0;
    size_t count;

    FUZZ_REQUIRE(qres_buffer_put(&text, data, size) == QRES_OK);
    FUZZ_REQUIRE(qres_buffer_put(&text, "\n", 1) == QRES_OK);
    while ((line = state_file_line(&text, &at)) != NULL) {
        FUZZ_REQUIRE(string_array_add(&lines, line) == QRES_OK);
    }
    count = load_and_save(&lines);
    FUZZ_REQUIRE(load_and_save(&lines) == count);
    string_array_free(&lines);
    qres_buffer_free(&text);
    return 0;
}
