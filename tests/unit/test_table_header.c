/*
 * test_table_header.c: the names that a person would read, for tables as
 * loggers, databases and spreadsheets write them.
 *
 * Tests of host/text. Each text is tried with LF, with CRLF, and behind a byte
 * order mark.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rows.h"
#include "text_table.h"

#define ROWS                                                                   \
    "2025-06-01 00:00,15.0,50\n2025-06-01 00:15,15.5,51\n"                     \
    "2025-06-01 00:30,16.0,52\n2025-06-01 00:45,16.5,53\n"
#define NAMES "time|temp|hum"

struct row {
    const char *name;
    const char *text;
    const char *names; /* NULL: no line has names */
    uint32_t header;   /* its line, from 1 */
    uint32_t lines;    /* above the first row */
};

static const struct row rows[] = {
    {"plain", "time,temp,hum\n" ROWS, NAMES, 1, 1},
    {"one row", "time,temp,hum\n2025-06-01 00:00,15.0,50\n", NAMES, 1, 1},
    {"nothing but names", "time,temp,hum\n", NAMES, 1, 1},
    {"none", ROWS, NULL, 0, 0},
    {"digits first", "time,2m_temp,10 m wind\n" ROWS, "time|2m_temp|10 m wind",
     1, 1},
    {"numbers of channels", "time,101,102\n" ROWS, "time|101|102", 1, 1},
    {"years", "country,2023,2024\nchile,1.5,2.5\nperu,3.5,0.5\nchad,4.5,2\n",
     "country|2023|2024", 1, 1},
    {"an empty name", "time,,hum\n" ROWS, "time||hum", 1, 1},
    {"spaces", "time, temp , \"hum\"\n" ROWS, NAMES, 1, 1},
    {"a comma at the end of all lines", "a,b,\n1,2,\n3,4,\n5,6,\n", "a|b|", 1,
     1},
    {"a comma at the end of the names", "time,temp,hum,\n" ROWS, NAMES, 1, 1},
    {"a comma at the end of the rows", "a,b\n1,2,\n3,4,\n5,6,\n", "a|b|", 1, 1},
    {"a title", "Station GH3\n\ntime,temp,hum\n" ROWS, NAMES, 3, 3},
    {"a title of as many cells", "logger,GH3,v2\ntime,temp,hum\n" ROWS, NAMES,
     2, 2},
    {"a title with a date", "2025-06-01,GH3,\ntime,temp,hum\n" ROWS, NAMES, 2,
     2},
    {"empty rows on top", ",,\nReport,,\n,,\ntime,temp,hum\n" ROWS, NAMES, 4,
     4},
    {"a title in the first cell", "Report,,\n,,\ntime,temp,hum\n" ROWS, NAMES,
     3, 3},
    {"a title and no names", "Report,,\n,,\n" ROWS, NULL, 0, 2},
    {"no units", "time,temp,hum\n,-,-\n" ROWS, NAMES, 1, 2},
    {"keys and values on top",
     "Serial,12345\nVersion,v1.2\nPeriod,15 min\n\ntime,temp,hum\n" ROWS, NAMES,
     5, 5},
    {"comments", "# made by hand\n# v2, 3\ntime,temp,hum\n" ROWS, NAMES, 3, 3},
    {"spreadsheet error", "time,temp,hum\n#DIV/0!,1.5,2\n" ROWS, NAMES, 1, 1},
    {"only errors", "Log\ntime,temp,hum\n#N/A,#REF!,#N/A\n" ROWS, NAMES, 2, 2},
    {"errors without names", "#VALUE!,#DIV/0!,#NUM!\n" ROWS, NULL, 0, 0},
    {"comment about errors", "time,temp,hum\n#N/A is null\n" ROWS, NAMES, 1, 2},
    {"names in a comment", "# time, temp, hum\n" ROWS, NAMES, 1, 1},
    {"annotations",
     "#group,false,true\n#datatype,double,long\n#default,,\n,_value,hum\n"
     ",1.5,2\n,1.6,2\n,1.7,3\n",
     "|_value|hum", 4, 4},
    {"units below",
     "time,temp,hum\n,\xc2\xb0"
     "C,%\n" ROWS,
     NAMES, 1, 2},
    {"units in brackets", "time,temp,hum\n[s],[C],[%]\n" ROWS, NAMES, 1, 2},
    {"types below", "time,temp,hum\ndatetime,float,int\n" ROWS, NAMES, 1, 2},
    {"a ruled line", "time,temp,hum\n----,----,---\n" ROWS, NAMES, 1, 2},
    {"four lines of a logger",
     "\"TOA5\",\"Mill\",\"CR1000\",\"77\"\n\"TIMESTAMP\",\"RECORD\",\"T\"\n"
     "\"TS\",\"RN\",\"Deg C\"\n\"\",\"\",\"Avg\"\n" ROWS,
     "TIMESTAMP|RECORD|T", 2, 4},
    {"missing values first", "NaN,NaN,ok\n1,2,ok\n3,4,ok\n5,6,bad\n", NULL, 0,
     0},
    {"an error first", "12:00,ERR,1\n12:01,2,1\n12:02,3,1\n", NULL, 0, 0},
    {"errors below names", "time,a\n12:00,ERR\n12:01,2\n12:02,3\n", "time|a", 1,
     1},
    {"words", "name,city\nalice,paris\nbob,rome\ncarol,oslo\n", "name|city", 1,
     1},
    {"words without names", "alice,paris\nbob,rome\ncarol,oslo\n", NULL, 0, 0},
    {"states", "link,power\nup,ok\ndown,bad\nup,ok\nup,ok\ndown,ok\n",
     "link|power", 1, 1},
    {"states without names", "up,ok\ndown,bad\nup,ok\nup,ok\ndown,ok\n", NULL,
     0, 0},
    {"ids", "device\nnode-001\nnode-002\nnode-003\n", "device", 1, 1},
    {"ids without a name", "node-001\nnode-002\nnode-003\n", NULL, 0, 0},
    {"digests without a name", "3f2a\nc81e\neccb\na87f\n1679\n45c4\n", NULL, 0,
     0},
    {"dates", "when\n2025-06-01\n2025-06-02\n", "when", 1, 1},
    {"dates without a name", "2025-06-01\n2025-06-01 01:00\n2025-06-01 02:00\n",
     NULL, 0, 0},
    {"lines of a log", "start\nrun\nstop\nfail\n", NULL, 0, 0},
    {"prose", "The first line\nand a second one\nhave nothing to say\n", NULL,
     0, 0},
    {"values with units", "1 kW,5 V\n2 kW,6 V\n3 kW,5 V\n", NULL, 0, 0},
    {"a column of units", "unit\nC\nF\nK\n", "unit", 1, 1},
    {"a ragged row first", "1\n2,3\n4,5\n6,7\n", NULL, 0, 0},
};

static void join_names(const struct qres_dialect *dialect, char *out) {
    for (uint32_t i = 0; i < dialect->columns; i++) {
        size_t size;
        const uint8_t *name = qres_dialect_name(dialect, i, &size);

        if (i != 0) {
            *out++ = '|';
        }
        if (size != 0) {
            memcpy(out, name, size);
        }
        out += size;
    }
    *out = '\0';
}

static void check(const struct row *row, const char *text) {
    struct qres_dialect dialect;
    struct qres_dialect stored = {0};
    struct qres_buffer pack = {0};
    char names[400];

    assert_int_equal(qres_dialect_detect(&dialect, (const uint8_t *)text,
                                         strlen(text), true),
                     QRES_OK);
    assert_int_equal(qres_dialect_pack(&dialect, &pack), QRES_OK);
    assert_int_equal(qres_dialect_unpack(&stored, pack.data, pack.size),
                     QRES_OK);
    assert_int_equal(stored.header, row->names != NULL);
    assert_int_equal(qres_dialect_header(&stored), row->header);
    assert_int_equal(qres_dialect_lines(&stored), row->lines);
    if (row->names != NULL) {
        join_names(&stored, names);
        assert_string_equal(names, row->names);
    }
    qres_buffer_free(&pack);
    qres_dialect_free(&stored);
    qres_dialect_free(&dialect);
}

static void reads(void **state) {
    const struct row *row = *state;
    char text[2000] = "\xef\xbb\xbf";
    char *out = text;

    check(row, row->text);
    memcpy(text + 3, row->text, strlen(row->text) + 1);
    check(row, text);
    for (const char *at = row->text; *at != '\0'; at++) {
        if (*at == '\n') {
            *out++ = '\r';
        }
        *out++ = *at;
    }
    *out = '\0';
    check(row, text);
}

struct choice {
    const char *name;
    struct qres_head_choice choice;
    const char *text;
    const char *names;
    uint32_t lines;
    int result;
};

static const struct choice choices[] = {
    {"years as names",
     {1, 0, 0},
     "x,2023,2024\n1,2,3\n4,5,6\n",
     "x|2023|2024",
     1,
     QRES_OK},
    {"no names",
     {QRES_HEADER_NONE, 0, 0},
     "id,name\nno,yes\n",
     "||",
     0,
     QRES_OK},
    {"lines to leave out",
     {0, 2, 0},
     "1,2\n3,4\na,b\n1,2\n",
     "a|b",
     3,
     QRES_OK},
    {"units that look like rows",
     {1, 2, 0},
     "a,b\n1,2\n3,4\n5,6\n",
     "a|b",
     2,
     QRES_OK},
    {"no names behind a title",
     {QRES_HEADER_NONE, 1, 0},
     "1,2\nx,y\nz,y\n",
     "|",
     1,
     QRES_OK},
    {"no such line", {5, 0, 0}, "a,b\n1,2\n", NULL, 0, QRES_E_RANGE},
    {"nothing is left", {0, 5, 0}, "a,b\n1,2\n", NULL, 0, QRES_E_RANGE},
    {"a line of nothing", {1, 0, 0}, "", NULL, 0, QRES_E_RANGE},
};

static void obeys(void **state) {
    const struct choice *row = *state;
    struct qres_dialect dialect;
    char names[400];

    assert_int_equal(qres_dialect_detect_as(&dialect, &row->choice,
                                            (const uint8_t *)row->text,
                                            strlen(row->text), true),
                     row->result);
    if (row->result != QRES_OK) {
        return;
    }
    assert_int_equal(qres_dialect_lines(&dialect), row->lines);
    if (dialect.header) {
        join_names(&dialect, names);
        assert_string_equal(names, row->names);
    }
    qres_dialect_free(&dialect);
}

int main(void) {
    static struct rows tests;

    ROWS_TABLE(&tests, reads, rows);
    ROWS_TABLE(&tests, obeys, choices);
    return rows_run("table_header", &tests);
}
