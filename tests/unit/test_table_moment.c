/*
 * test_table_moment.c: texts as times, by formats given and found.
 *
 * Tests of host/text. Spec: spec/table.md 7.
 */
#include <string.h>

#include "rows.h"
#include "text_time.h"

/* ---- given formats ------------------------------------------------------ */

struct text_row {
    const char *name;
    const char *format;
    const char *text;
    const char *expected; /* NULL: no such time */
};

static const struct text_row texts[] = {
    {"ISO", "%Y-%m-%d %H:%M:%S", "2025-06-01 00:15:30", "2025-06-01 00:15:30"},
    {"month first", "%m/%d/%Y %H:%M", "06/13/2025 7:05", "2025-06-13 07:05:00"},
    {"decimals that others lack", "%F %T", "2025-06-01 00:15:30.500",
     "2025-06-01 00:15:30.5"},
    {"decimals behind a comma", "%F %T", "2025-06-01 00:15:30,25",
     "2025-06-01 00:15:30.25"},
    {"no time is midnight", "%F %T", "2025-06-01", "2025-06-01 00:00:00"},
    {"no seconds", "%F %T", "2025-06-01 10:15", "2025-06-01 10:15:00"},
    {"24:00", "%F %R", "2025-12-31 24:00", "2026-01-01 00:00:00"},
    {"24:01", "%F %R", "2025-12-31 24:01", NULL},
    {"leap day", "%F", "2024-02-29", "2024-02-29 00:00:00"},
    {"no leap day", "%F", "2025-02-29", NULL},
    {"no leap day in 1900", "%F", "1900-02-29", NULL},
    {"leap second", "%F %T", "2016-12-31 23:59:60", "2017-01-01 00:00:00"},
    {"zone", "%FT%T%z", "2025-06-01T00:00:00+02:00",
     "2025-06-01 00:00:00+02:00"},
    {"zone, not in the format", "%FT%T", "2025-06-01T00:00:00-0330",
     "2025-06-01 00:00:00-03:30"},
    {"Z", "%FT%T", "2025-06-01T00:00:00Z", "2025-06-01 00:00:00Z"},
    {"zone and its region", "%FT%T", "2025-06-01T00:00:00+02:00[Europe/Berlin]",
     "2025-06-01 00:00:00+02:00"},
    {"named zone", "%F %T", "2025-06-01 00:00:00 CEST",
     "2025-06-01 00:00:00+02:00"},
    {"zone that is missing", "%FT%T%z", "2025-06-01T00:00:00",
     "2025-06-01 00:00:00"},
    {"midnight, AM", "%m/%d/%Y %I:%M %p", "06/01/2025 12:15 AM",
     "2025-06-01 00:15:00"},
    {"noon, PM", "%m/%d/%Y %I:%M %p", "06/01/2025 12:15pm",
     "2025-06-01 12:15:00"},
    {"13 PM", "%m/%d/%Y %I:%M %p", "06/01/2025 13:15 PM", NULL},
    {"month by name", "%d-%b-%Y %H:%M", "01-Jun-2025 00:15",
     "2025-06-01 00:15:00"},
    {"weekday", "%A, %d %b %Y %T %z", "Sun, 01 Jun 2025 00:15:00 +0000",
     "2025-06-01 00:15:00Z"},
    {"two digits of the year", "%d/%m/%y", "01/06/69", "1969-06-01 00:00:00"},
    {"digits alone", "%Y%m%d%H%M%S", "20250601001500", "2025-06-01 00:15:00"},
    {"day of the year", "%Y-%j", "2024-366", "2024-12-31 00:00:00"},
    {"day 366 of 365", "%Y-%j", "2025-366", NULL},
    {"seconds", "%s", "1748736900", "2025-06-01 00:15:00Z"},
    {"seconds and decimals", "%s", "1748736900.25", "2025-06-01 00:15:00.25Z"},
    {"seconds of a logger without a clock", "%s", "0", "1970-01-01 00:00:00Z"},
    {"milliseconds", "%3s", "1748736900500", "2025-06-01 00:15:00.5Z"},
    {"nanoseconds", "%9s", "1748736900000000001",
     "2025-06-01 00:15:00.000000001Z"},
    {"milliseconds as seconds", "%s", "1748736900500", NULL},
    {"quoted, with spaces", "%F %R", "\" 2025-06-01 00:15\"",
     "2025-06-01 00:15:00"},
    {"time of day", "%H:%M", "00:15", "1970-01-01 00:15:00"},
    {"letters between", "%Hh%Mm%Ss", "12h05m30s", "1970-01-01 12:05:30"},
    {"hour and minute as a number", "%F %H%M", "2025-06-01 945",
     "2025-06-01 09:45:00"},
    {"minutes as a number", "%F %H%M", "2025-06-01 5", "2025-06-01 00:05:00"},
    {"no minute as a number", "%F %H%M", "2025-06-01 260", NULL},
    {"decimal hours", "%F %3600o", "2025-06-01 8,3333", "2025-06-01 08:20:00"},
    {"hour 24", "%F %3600o", "2025-06-01 24", "2025-06-02 00:00:00"},
    {"hour 25", "%F %3600o", "2025-06-01 25", "2025-06-01 23:59:59"},
    {"hour 26", "%F %3600o", "2025-06-01 26", NULL},
    {"period 48", "%F %1800n", "2025-06-01 48", "2025-06-01 23:30:00"},
    {"period 50", "%F %1800n", "2025-06-01 50", "2025-06-01 23:59:59.5"},
    {"period 96", "%F %1800n", "2025-06-01 96", "2025-06-01 23:59:59.9990846"},
    {"period 0", "%F %1800n", "2025-06-01 0", NULL},
    {"seconds beyond the day", "%F %1o", "2025-06-01 86401", NULL},
    {"hour and interval", "%F %3600n %900n", "2025-06-01 24 4",
     "2025-06-01 23:45:00"},
    {"dotted clock as a number", "%F %K", "2025-06-01 8.3",
     "2025-06-01 08:30:00"},
    {"interval", "%F %R%E", "2025-06-01 01:00-02:00", "2025-06-01 01:00:00"},
    {"half of the day", "%F %R %P", "2025-06-01 12:30 AM",
     "2025-06-01 00:30:00"},
    {"century", "%D %R%1940C", "06/01/60", "1960-06-01 00:00:00"},
    {"end of that century", "%D%1940C", "06/01/39", "2039-06-01 00:00:00"},
    {"text behind it", "%F", "2025-06-01 ok", NULL},
    {"nothing", "%F", "", NULL},
};

static void test_texts(void **state) {
    const struct text_row *row = *state;
    struct qres_cell cell = {(const uint8_t *)row->text, strlen(row->text)};
    char format[QRES_MOMENT_FORMAT_SIZE];
    char text[QRES_MOMENT_TEXT_SIZE] = "";
    struct qres_moment moment;

    assert_true(qres_moment_format(row->format, format));
    if (row->expected == NULL) {
        assert_false(qres_moment_read(format, cell, &moment));
        return;
    }
    assert_true(qres_moment_read(format, cell, &moment));
    qres_moment_write(&moment, text);
    assert_string_equal(text, row->expected);
}

/* ---- found formats ------------------------------------------------------ */

static const struct text_row guesses[] = {
    {"ISO", "%Y-%m-%d %H:%M", "2025-06-01 00:15", NULL},
    {"ISO with T and zone", "%Y-%m-%dT%H:%M:%S", "2025-06-01T00:15:00+02:00",
     NULL},
    {"one reading", "%m/%d/%Y %H:%M", "06/13/2025 00:15", NULL},
    {"day first stands first", "%d/%m/%Y", "06/01/2025", NULL},
    {"half days", "%m/%d/%Y %I:%M:%S %p", "6/13/2025 12:15:00 AM", NULL},
    {"colon between day and time", "%Y%m%d:%H%M", "20250601:0015", NULL},
    {"14 digits", "%Y%m%d%H%M%S", "20250601001500", NULL},
    {"month by name", "%d-%b-%Y %H:%M", "01-Jun-2025 00:15", NULL},
    {"as ctime writes it", "%a %b %d %H:%M:%S %Y", "Sun Jun  1 00:15:00 2025",
     NULL},
    {"seconds", "%s", "1712010112", NULL},
    {"milliseconds", "%3s", "1712010112000", NULL},
    {"time of day", "%H:%M", "00:15", NULL},
    {"time of day with points", "%H.%M.%S", "18.00.00", NULL},
    {"a version", NULL, "1.20.33", NULL},
    {"a number", NULL, "1013.25", NULL},
    {"an address", NULL, "10.0.0.1", NULL},
    {"a name", NULL, "node-017", NULL},
    {"a count", NULL, "123456", NULL},
};

static void test_guesses(void **state) {
    const struct text_row *row = *state;
    struct qres_cell cell = {(const uint8_t *)row->text, strlen(row->text)};
    char formats[8][QRES_MOMENT_FORMAT_SIZE];
    size_t count = qres_moment_guess(cell, formats, 8);

    assert_int_equal(count != 0, row->format != NULL);
    if (count != 0) {
        assert_string_equal(formats[0], row->format);
    }
}

/* ---- formats that are none ---------------------------------------------- */

static void test_formats(void **state) {
    static const char too_long[] = "%F ---------------------------------"
                                   "-----------------------------------";
    static const char *const wrong[] = {
        "", "%Q", "%", "%Y-%m", "%M:%S", "time", "%s %F", "%F\n", too_long};
    char format[QRES_MOMENT_FORMAT_SIZE];

    (void)state;
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_false(qres_moment_format(wrong[i], format));
    }
    assert_true(qres_moment_format("%F %T", format));
    assert_string_equal(format, "%Y-%m-%d %H:%M:%S");
}

int main(void) {
    static struct rows tests;

    ROWS_TABLE(&tests, test_texts, texts);
    ROWS_TABLE(&tests, test_guesses, guesses);
    ROWS_TEST(&tests, test_formats);
    return rows_run("table_moment", &tests);
}
