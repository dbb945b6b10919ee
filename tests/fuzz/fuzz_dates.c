/*
 * fuzz_dates.c: any lines as dates whose order of fields is not evident.
 *
 * Tests: fuzz of text/time and protocol/lines. A stream reads each valid date
 * in an order in which it exists, or refuses it, and the two parsers agree.
 */
#include <string.h>

#include "fuzz.h"
#include "protocol_ingest_private.h"

#define NOW_S INT64_C(1797724800) /* 2026-12-20 */

static void check_order(struct qres_cell cell,
                        const struct qres_short_date *date, uint8_t order) {
    char format[QRES_MOMENT_FORMAT_SIZE] = "%d/%m/%y %H:%M";
    struct qres_moment moment;
    int64_t days;

    format[2] = format[5] = (char)date->mark;
    format[7] = date->has_century ? 'Y' : 'y';
    if (!qres_date_reorder(format, order)) {
        return;
    }
    FUZZ_REQUIRE(qres_date_order(format) == order);
    if (qres_moment_read_whole(format, cell, &moment)) {
        FUZZ_REQUIRE(qres_date_days(date, order, &days) ||
                     date->fields[0] + date->fields[1] + date->fields[2] == 0);
    }
    (void)qres_moment_read_cell(format, cell, &moment);
}

static void check_cell(struct stream_dialect *dialect, struct qres_cell cell) {
    uint8_t chosen;
    struct qres_short_date date;
    struct qres_moment moment;
    bool is_valid = false;
    int64_t days;

    FUZZ_REQUIRE(qres_date_hint(cell) < QRES_DATE_ORDER_COUNT);
    (void)qres_moment_read_cell("%Y%m%d %H%M%S", cell, &moment);
    if (!qres_date_scan(cell, &date)) {
        return;
    }
    for (uint8_t order = 0; order < QRES_DATE_ORDER_COUNT; order++) {
        check_order(cell, &date, order);
        is_valid = is_valid || qres_date_days(&date, order, &days);
    }
    if (stream_dialect_order(dialect, cell, NOW_S, &chosen) && is_valid) {
        FUZZ_REQUIRE(qres_date_days(&date, chosen, &days));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct stream_dialect dialect = {0};

    FUZZ_REQUIRE(stream_dialect_survey_named(&dialect, qres_cell_of("\n"),
                                             (struct qres_cell){data, size}) ==
                 QRES_OK);
    for (size_t at = 0; at < size;) {
        const uint8_t *end = memchr(data + at, '\n', size - at);
        size_t length = end != NULL ? (size_t)(end - data) - at : size - at;
        uint8_t *copy = fuzz_copy(data + at, length);

        check_cell(&dialect, (struct qres_cell){copy, length});
        free(copy);
        at += length + 1;
    }
    return 0;
}
