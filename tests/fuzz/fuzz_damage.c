/*
 * fuzz_damage.c: any bytes as the list of damage reports.
 *
 * Tests: fuzz of base/io and file/wal. A report that was read stays the
 * same when it is written and read again.
 */
#include "damage_report.h"
#include "fuzz.h"
#include "state_file.h"

static void check_report_line(const char *line) {
    struct damage_report report;
    struct damage_report again = {0};

    if (!damage_report_parse(line, &report)) {
        return;
    }
    line = STATE_PATH("%s %s %s", damage_kind_names[report.kind], report.file,
                      report.reason);
    FUZZ_REQUIRE(strchr(line, '\n') == NULL);
    FUZZ_REQUIRE(damage_report_parse(line, &again));
    FUZZ_REQUIRE(again.kind == report.kind &&
                 strcmp(again.file, report.file) == 0 &&
                 strcmp(again.reason, report.reason) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct qres_buffer text = {0};
    struct string_array lines = {0};

    if (qres_buffer_put(&text, data, size) == QRES_OK &&
        qres_buffer_put(&text, "", 1) == QRES_OK) {
        text.size--;
        check_report_line((const char *)text.data); /* without a checksum */
        (void)checked_lines_parse(&text, &lines);
    }
    for (size_t i = 0; i < lines.count; i++) {
        check_report_line(lines.items[i]);
    }
    string_array_free(&lines);
    qres_buffer_free(&text);
    return 0;
}
