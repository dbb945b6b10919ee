/*
 * fuzz_query_clock.c: any lines as the timestamps of a day file.
 *
 * Tests: fuzz of query. The shortcut for timestamps within one hour gives the
 * result of the general parser, and no instant is an open end of a range.
 */
#include <string.h>

#include "fuzz.h"
#include "query_engine_private.h"

#define DAY_START_S INT64_C(1797724800) /* 2026-12-20 */

static void check_cell(struct query_clock *clock, struct qres_cell cell) {
    struct query_clock general = *clock;
    struct qres_moment wanted;
    struct qres_moment found;
    bool is_time;

    general.text_size = 0;
    is_time = query_clock_parse(&general, cell, &wanted);
    FUZZ_REQUIRE(query_clock_parse(clock, cell, &found) == is_time);
    FUZZ_REQUIRE(!is_time || (found.clock_ns == wanted.clock_ns &&
                              found.offset_s == wanted.offset_s &&
                              found.has_zone == wanted.has_zone));
    (void)query_clock_advance(clock, cell);
    FUZZ_REQUIRE(clock->previous.utc_ns != INT64_MIN &&
                 clock->previous.utc_ns != INT64_MAX);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct query_clock clock;

    query_clock_start(&clock, NULL, DAY_START_S);
    for (size_t at = 0; at < size;) {
        const uint8_t *end = memchr(data + at, '\n', size - at);
        size_t length = end != NULL ? (size_t)(end - data) - at : size - at;
        uint8_t *copy = fuzz_copy(data + at, length);

        check_cell(&clock, (struct qres_cell){copy, length});
        free(copy);
        at += length + 1;
    }
    return 0;
}
