/*
 * test_io_clock.c: a clock that runs as fast as it was told to.
 *
 * Tests: host room io.
 */
#include <stdio.h>
#include <time.h>

#include "rows.h"
#include "wall_clock.h"

#define SECOND_US INT64_C(1000000)

struct clock {
    const char *name;
    const char *text; /* behind the REAL of ten seconds ago */
    int64_t told_s;   /* that it shows, and up to 100 real seconds more */
    uint32_t speed;
};

static const struct clock clocks[] = {
    {"as fast as time", ",1456790400,1", 1456790410, 1},
    {"an hour a second", ",1456790400,3600", 1456826400, 3600},
    {"far away", ",253402300799,1000000", 253412300799, 1000000},
};

static void runs_as_it_was_told(void **state) {
    const struct clock *clock = *state;
    char text[80];
    int64_t late_s;

    (void)snprintf(text, sizeof text, "%lld%s", (long long)time(NULL) - 10,
                   clock->text);
    assert_true(wall_clock_set(text));
    late_s = wall_clock_s() - clock->told_s;
    assert_true(late_s >= 0 && late_s < 100 * (int64_t)clock->speed);
    assert_int_equal(wall_clock_speed(), clock->speed);
}

static void refuses_other_forms(void **state) {
    static const char *const wrong[] = {"",
                                        "1",
                                        "1,2",
                                        "1,2,0",
                                        "1,2,1000001",
                                        "1,2,3,",
                                        " 1,2,3",
                                        "1, 2,3",
                                        "-1,2,3",
                                        "1,2,-3",
                                        "1;2;3",
                                        "1,2,3x",
                                        "1,,3",
                                        ",2,3",
                                        "1,2,",
                                        "1,2,0x10",
                                        "1,253402300800,3",
                                        "99999999999999999999,2,3"};

    (void)state;
    for (unsigned i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        if (wall_clock_set(wrong[i])) {
            fail_msg("took \"%s\"", wrong[i]);
        }
        assert_int_equal(wall_clock_speed(), 1);
        assert_true(wall_clock_s() - (int64_t)time(NULL) <= 1);
    }
}

/* A timer runs on real time, and never longer than a second. */
static void timers_wait_for_real(void **state) {
    uint64_t now_us;

    (void)state;
    assert_true(wall_clock_set("0,0,1000000")); /* a microsecond is a second */
    now_us = wall_clock_us();
    assert_int_equal(wall_clock_wait_ms(now_us), 0);
    assert_int_equal(wall_clock_wait_ms(UINT64_MAX), 1000);
    assert_in_range(wall_clock_wait_ms(now_us + 900000 * 1000000ull), 0, 900);
    assert_true(wall_clock_set(NULL));
    now_us = wall_clock_us();
    assert_in_range(wall_clock_wait_ms(now_us + 900000), 0, 900);
    assert_int_equal(wall_clock_wait_ms(now_us + 5000000), 1000);
}

static void formats_times(void **state) {
    char text[40];

    (void)state;
    assert_string_equal(wall_clock_format(-1, WALL_CLOCK_DAY, text, 11),
                        "1969-12-31");
    assert_string_equal(UTC_TEXT(1456790399, MINUTE), "2016-02-29 23:59 UTC");
    assert_string_equal(UTC_TEXT(1456790399, SECOND), "2016-02-29T23:59:59Z");
    wall_clock_format_us(1009999, 3, text);
    assert_string_equal(text, "1970-01-01T00:00:01.009Z");
    wall_clock_format_us(1009999, 6, text);
    assert_string_equal(text, "1970-01-01T00:00:01.009999Z");
    assert_string_equal(wall_clock_format(0, WALL_CLOCK_DAY, text, 10), "");
    assert_string_equal(UTC_TEXT(INT64_MAX, DAY), "");
}

int main(void) {
    struct rows rows = {0};

    ROWS_TABLE(&rows, runs_as_it_was_told, clocks);
    ROWS_TEST(&rows, refuses_other_forms);
    ROWS_TEST(&rows, timers_wait_for_real);
    ROWS_TEST(&rows, formats_times);
    return rows_run("io", &rows);
}
