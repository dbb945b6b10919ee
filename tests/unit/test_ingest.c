/*
 * test_ingest.c: what programs print becomes rows, and nothing is lost.
 *
 * Tests: host room ingest.
 */
#include "protocol_ingest_private.h"

#include <stdio.h>
#include <string.h>

#include "rows.h"

static char came[4096];

/* "head|row", and "text|row" of what fits no table. */
static int note(void *context, bool is_text, struct qres_cell head,
                struct qres_cell row) {
    size_t size = strlen(came);

    (void)context;
    (void)snprintf(came + size, sizeof came - size, "%.*s|%.*s\n",
                   is_text ? 4 : (int)head.size,
                   is_text ? "text" : (const char *)head.text, (int)row.size,
                   (const char *)row.text);
    return QRES_OK;
}

/* The default settings, of a stream that has shown nothing yet. */
static const struct message_options *new_stream(void) {
    static struct stream_dialect dialect;
    static const struct message_options options = {.dialect = &dialect};

    dialect = (struct stream_dialect){0};
    return &options;
}

static const char *record(const char *text, size_t piece) {
    struct lines lines = {.put = note,
                          .options = new_stream(),
                          .clock = {.now_s = 1767323050},
                          .preamble = {.is_open = true}};
    size_t size = strlen(text);

    came[0] = '\0';
    for (size_t at = 0; at < size; at += piece) {
        size_t rest = size - at;

        assert_int_equal(
            lines_take(&lines, text + at, rest < piece ? rest : piece, "NOW"),
            QRES_OK);
    }
    assert_int_equal(lines_settle(&lines, true, "NOW"), QRES_OK);
    lines_free(&lines);
    return came;
}

static const struct {
    const char *name;
    const char *lines;
    const char *rows;
} forms[] = {
    {"commas", "a,b\n1,2\n3,4\n", "time,a,b|NOW,1,2\ntime,a,b|NOW,3,4\n"},
    {"a row of only delimiters", "a,b\n1,2\n,\n",
     "time,a,b|NOW,1,2\ntext|NOW,\",\"\n"},
    {"no names", "1;2,5\n", "time,c1,c2|NOW,1,2.5\n"},
    {"decimal commas between semicolons", "a;b\n1,234;-2,5\n1,2,3;x,5\n",
     "time,a,b|NOW,1.234,-2.5\ntime,a,b|NOW,\"1,2,3\",\"x,5\"\n"},
    {"decimal commas between tabs", "1,234\t2,5\n1,234\t2\n",
     "time,c1,c2|NOW,1.234,2.5\ntime,c1,c2|NOW,1.234,2\n"},
    {"decimal commas between blanks", "21 3\n21,5 3\n 7  0,234\n",
     "time,c1,c2|NOW,21,3\ntime,c1,c2|NOW,21.5,3\ntime,c1,c2|NOW,7,0.234\n"},
    {"day and clock between blanks",
     "time temp\n2026-12-20 10:15:00 21.5\n2026-12-20 10:15:01.5 21\n",
     "time,temp|2026-12-20 10:15:00,21.5\n"
     "time,temp|2026-12-20 10:15:01.5,21\n"},
    {"a time behind the values", "us UTC\n5 20.12.2026 10:15\n",
     "UTC,us|20.12.2026 10:15,5\n"},
    {"names of the day and of the clock",
     "date clock temp\n2026-12-20 10:15:00 21.5\n",
     "date,temp|2026-12-20 10:15:00,21.5\n"},
    {"numbers that are no time", "1.5.2026 10 7\n1.5.2026 3 4\n",
     "time,c1,c2,c3|NOW,1.5.2026,10,7\ntime,c1,c2,c3|NOW,1.5.2026,3,4\n"},
    {"JSON", "{\"temp\": 21.5, \"hum\": 40}\n{\"hum\":41,\"temp\":-2}\n",
     "time,temp,hum|NOW,21.5,40\ntime,temp,hum|NOW,-2,41\n"},
    {"JSON with objects, lists and a time",
     "{\"Time\":\"2026-12-20T10:15:00\",\"AM\":{\"t\":1,\"d\":{}},"
     "\"l\":[1,\"a,]\"],\"s\":\"a \\\"b\\\"\",\"n\":null}\n",
     "time,AM.t,l.0,l.1,s,n|2026-12-20T10:15:00,1,1,\"a,]\","
     "\"a \"\"b\"\"\",\n"},
    {"arrays in arrays", "{\"a\":[[1,[]],{},{\"b\":{\"c\":[2]}},3],\"d\":4}\n",
     "time,a.0.0,a.2.b.c.0,a.3,d|NOW,1,2,3,4\n"},
    {"a text that reads null", "{\"s\":\"null\",\"v\":1}\n",
     "time,s,v|NOW,\"null\",1\n"},
    {"a name with a comma", "{\"a,b\":1,\"c\":2}\n",
     "time,\"a,b\",c|NOW,1,2\n"},
    {"words with names", "temp=21.5 hum=40\nhum=41,wind=3\n1 2\n",
     "time,temp,hum|NOW,21.5,40\ntime,temp,hum,wind|NOW,,41,3\n"
     "time,c1,c2|NOW,1,2\n"},
    {"no pairs",
     "{\"log\":\"a b\"}\n"
     "{\"a\":1,\"a\":2}\n"
     "{\"a\":1\n"
     "a=1 b\n"
     "{\"a\":1}}\n"
     "{\"a\"1}\n"
     "{{}}\n"
     "{\"a\":1}x\n",
     "text|NOW,\"{\"\"log\"\":\"\"a b\"\"}\"\n"
     "text|NOW,\"{\"\"a\"\":1,\"\"a\"\":2}\"\n"
     "text|NOW,\"{\"\"a\"\":1\"\n"
     "text|NOW,a=1 b\n"
     "text|NOW,\"{\"\"a\"\":1}}\"\n"
     "text|NOW,\"{\"\"a\"\"1}\"\n"
     "text|NOW,{{}}\n"
     "text|NOW,\"{\"\"a\"\":1}x\"\n"},
    {"blanks in cells between commas", "Unit 7,5\n2026-01-02 03:04,1\n1, 2\n",
     "time,c1,c2|NOW,Unit 7,5\ntime,c1,c2|NOW,2026-01-02 03:04,1\n"
     "time,c1,c2|NOW,1, 2\n"},
    {"thousands with decimal commas", "-1.311,5;2 000 001,25;1.31,5;1.311\n",
     "time,c1,c2,c3,c4|NOW,-1311.5,2000001.25,\"1.31,5\",1311\n"},
    {"thousands or decimals", "1,234\t2\n", "text|NOW,\"1,234\t2\"\n"},
    {"blanks, two titles, names again",
     "procs --mem--\n r  b\n 1  2 \n r  b\n 3  4\n",
     "text|NOW,procs --mem--\ntime,r,b|NOW,1,2\ntime,r,b|NOW,3,4\n"},
    {"tabs and a cell without text", "a\tb\tc\n1\t\t3\n",
     "time,a,b,c|NOW,1,,3\n"},
    {"times of their own",
     "when,t\n2026-01-02T03:04:05,7\n2026-01-02T03:04:06,8",
     "when,t|2026-01-02T03:04:05,7\nwhen,t|2026-01-02T03:04:06,8\n"},
    {"a date and a time", "date,time,v\n13.06.2025,10:15,7\n13.06.2025,,8\n",
     "timestamp,date,time,v|2025-06-13T10:15:00,13.06.2025,10:15,7\n"
     "timestamp,date,time,v|NOW,13.06.2025,,8\n"},
    {"a date and a time without names", "2025-06-13,10:15,7\n",
     "timestamp,c1,c2,c3|2025-06-13T10:15:00,2025-06-13,10:15,7\n"},
    {"a time of day that gains digits",
     "Date,Time,v\n2025-06-13,0,7\n2025-06-13,100,8\n",
     "timestamp,Date,Time,v|2025-06-13T00:00:00,2025-06-13,0,7\n"
     "timestamp,Date,Time,v|2025-06-13T01:00:00,2025-06-13,100,8\n"},
    {"a timestamp with any name", "id,taken\n1,2025-06-13 10:15\n",
     "taken,id|2025-06-13 10:15,1\n"},
    {"the time of another event", "v,bootTime\n1,2025-06-13 10:15\n",
     "time,v,bootTime|NOW,1,2025-06-13 10:15\n"},
    {"a damaged first date",
     "Date,Time,v\n2025-00-00,10:15,7\n2025-06-13,10:16,8\n",
     "time,Date,Time,v|NOW,2025-00-00,10:15,7\n"
     "timestamp,Date,Time,v|2025-06-13T10:16:00,2025-06-13,10:16,8\n"},
    {"daily rows", "date,rain\n2025-06-13,7\n", "date,rain|2025-06-13,7\n"},
    {"today's date", "date,v\n2026-01-02,7\n",
     "time,date,v|NOW,2026-01-02,7\n"},
    {"a counter like a date", "n,v\n20250613,7\n", "time,n,v|NOW,20250613,7\n"},
    {"settings above the header row",
     "Serial,12\nRate=5\ntime,v\n2025-06-13 10:15,7\n",
     "text|NOW,\"Serial,12\"\ntext|NOW,Rate=5\ntime,v|2025-06-13 10:15,7\n"},
    {"size bins as names",
     "n,Date,0.5,0.6,0.7,0.8,0.9\n1,2025-06-13,1,2,3,4,5\n",
     "Date,n,0.5,0.6,0.7,0.8,0.9|2025-06-13,1,1,2,3,4,5\n"},
    {"a word in the first row", "ERR,1,2\n5,6,7\n",
     "time,c1,c2,c3|NOW,ERR,1,2\ntime,c1,c2,c3|NOW,5,6,7\n"},
    {"words in the first rows", "a,b\nERR,1\nLOW,2\n5,6\n",
     "time,a,b|NOW,ERR,1\ntime,a,b|NOW,LOW,2\ntime,a,b|NOW,5,6\n"},
    {"seconds since 1970", "1767323045 7\n", "time,c1|1767323045,7\n"},
    {"a counter without a name", "1512345678 7\n",
     "time,c1,c2|NOW,1512345678,7\n"},
    {"a counter with a name", "energy_wh,w\n1512345678,7\n",
     "time,energy_wh,w|NOW,1512345678,7\n"},
    {"a counter in JSON", "{\"energy_wh\":1512345678000,\"w\":7}\n",
     "time,energy_wh,w|NOW,1512345678000,7\n"},
    {"a counter of received bytes", "bytes_received=1512345678 w=7\n",
     "time,bytes_received,w|NOW,1512345678,7\n"},
    {"a counter at a place", "energy_at_meter=1512345678 w=7\n",
     "time,energy_at_meter,w|NOW,1512345678,7\n"},
    {"an old time of arrival", "received=1512345678 w=7\n",
     "time,w|1512345678,7\n"},
    {"an old timestamp of a device", "Timestamp_on_device=1512345678 w=7\n",
     "time,w|1512345678,7\n"},
    {"a duration", "runTime=1512345678 w=7\n",
     "time,runTime,w|NOW,1512345678,7\n"},
    {"an uptime in milliseconds", "time_ms,w\n1512345678,7\n",
     "time,time_ms,w|NOW,1512345678,7\n"},
    {"an old timestamp with a name", "\"Unix Time\",w\n1512345678,7\n",
     "\"Unix Time\",w|1512345678,7\n"},
    {"an old timestamp in milliseconds", "time_ms=1512345678000 w=7\n",
     "time,w|1512345678000,7\n"},
    {"a current timestamp with any name", "x,w\n1767323045,7\n",
     "x,w|1767323045,7\n"},
    {"a line that fits nowhere", "a,b\n1,2\n3,4,5\n6,7\nbye\n",
     "time,a,b|NOW,1,2\ntext|NOW,\"3,4,5\"\ntime,a,b|NOW,6,7\ntext|NOW,bye\n"},
    {"another table", "a,b\n1,2\nx,y,z\n3,4,5\n",
     "time,a,b|NOW,1,2\ntime,x,y,z|NOW,3,4,5\n"},
    {"quotes", "a,b\n1,\"x, \"\"y\"\"\"\n",
     "time,a,b|NOW,1,\"x, \"\"y\"\"\"\n"},
    {"a quote without its other half", "\"a\"b\"\n\"5\"\"\n",
     "time,\"\"\"a\"\"b\"\"\"|NOW,\"\"\"5\"\"\"\"\"\n"},
    {"words only", "one \"two\"\nthree\n",
     "text|NOW,\"one \"\"two\"\"\"\ntext|NOW,three\n"},
    {"names that begin with a digit", "pm25,10m_wind\n1,2\n",
     "time,pm25,10m_wind|NOW,1,2\n"},
    {"names that look like quantities", "wind,10m,20m\n1,2,3\n",
     "time,wind,10m,20m|NOW,1,2,3\n"},
    {"quantities without names", "kitchen,21C\nbath,22.5C\n",
     "time,c1,c2|NOW,kitchen,21C\ntime,c1,c2|NOW,bath,22.5C\n"},
    {"a single row of quantities", "21C 40kW\n", "time,c1,c2|NOW,21C,40kW\n"},
    {"quantities among numbers", "a b\n12k 3M\n900 5\n1k 2M\n",
     "time,a,b|NOW,12k,3M\ntime,a,b|NOW,900,5\ntime,a,b|NOW,1k,2M\n"},
    {"a row that looks like names", "a,b\ndoor,1st floor\n",
     "time,a,b|NOW,door,1st floor\n"},
    {"another table with such names", "a,b\n1,2\nx,2m_temp\n3,4\n",
     "time,a,b|NOW,1,2\ntime,x,2m_temp|NOW,3,4\n"},
    {"pipes", "a|b\n1,5|2\n", "time,a,b|NOW,1.5,2\n"},
    {"bars that group cells", "temp 21 | hum 40\ntemp 22 | hum 41\n",
     "time,c1,c2,c3,c4,c5|NOW,temp,21,|,hum,40\n"
     "time,c1,c2,c3,c4,c5|NOW,temp,22,|,hum,41\n"},
    {"a units row, twice", "x,y\ns,1/min\n1,2\nx,y\ns,1/min\n3,4\n",
     "text|NOW,\"s,1/min\"\ntime,x,y|NOW,1,2\n"
     "text|NOW,\"s,1/min\"\ntime,x,y|NOW,3,4\n"},
    {"a comment between rows", "a,b\n1,2\n# door, window\n3,4\n",
     "time,a,b|NOW,1,2\ntext|NOW,\"# door, window\"\ntime,a,b|NOW,3,4\n"},
    {"a comment with a number", "# serial 12\nx,y\n1,2\n",
     "text|NOW,# serial 12\ntime,x,y|NOW,1,2\n"},
    {"hexadecimal values", "ok,3fa9\nbad,1234\n",
     "time,c1,c2|NOW,ok,3fa9\ntime,c1,c2|NOW,bad,1234\n"},
    {"numbered sensors", "#1 21.5\n", "time,c1,c2|NOW,#1,21.5\n"},
    {"names after a comment mark", "# x y\n1 2\n", "time,x,y|NOW,1,2\n"},
    {"a separator after the last name", "x,y,\n1,2\n", "time,x,y|NOW,1,2\n"},
    {"a byte order mark before JSON", "\xef\xbb\xbf{\"v\":1}\n",
     "time,v|NOW,1\n"},
    {"CR endings", "a,b\r1,\"x\ry\"\r2,z",
     "time,a,b|NOW,1,\"x\ry\"\ntime,a,b|NOW,2,z\n"},
    {"a CR in a cell", "a,b\n1,x\ry\n", "time,a,b|NOW,1,\"x\ry\"\n"},
    {"a line break in a name", "\"a\n(C)\";b\n1;2\n",
     "time,\"a (C)\",b|NOW,1,2\n"},
    {"a stray quote", "a,b\n1,\"x\n2,y\n3,\"z\"\n",
     "time,a,b|NOW,1,\"\"\"x\"\ntime,a,b|NOW,2,y\ntime,a,b|NOW,3,\"z\"\n"},
    {"a space before a quote", "1, \"x,y\"\n",
     "time,c1,c2|NOW,1,\" \"\"x,y\"\"\"\n"},
    {"JSON escapes", "{\"\\u00fc\\n\":1,\"s\":\"\\\"a\\u0000\\\"\"}\n",
     "time,\"\xc3\xbc \",s|NOW,1,\"\"\"a?\"\"\"\n"},
    {"JSON as firmware prints it", "{\"a\":,\"b\":1 \"c\":nan,}\n",
     "time,a,b,c|NOW,,1,nan\n"},
    {"ends of lines of Windows, blank lines", "a,b\r\n\r\n1,2\r\n",
     "time,a,b|NOW,1,2\n"},
};

/* The same however the bytes are cut. */
static void takes_form(void **state) {
    size_t i = (size_t)*state;

    for (size_t piece = 1; piece < 9; piece++) {
        assert_string_equal(record(forms[i].lines, piece), forms[i].rows);
    }
    assert_string_equal(record(forms[i].lines, 1000), forms[i].rows);
}

static void cuts_endless_lines(void **state) {
    static char line[3 * LINE_MOST / 2];
    struct lines lines = {.put = note, .options = new_stream()};

    (void)state;
    came[0] = '\0';
    memset(line, '7', sizeof line);
    assert_int_equal(lines_take(&lines, line, sizeof line, "NOW"), QRES_OK);
    assert_true(lines.begun.size < LINE_MOST);
    assert_true(strlen(came) > 1000);
    lines_free(&lines);
}

/* Names may come long before their first row: they are kept as text, too. */
static void waits_for_rows(void **state) {
    struct lines lines = {.put = note, .options = new_stream()};

    (void)state;
    came[0] = '\0';
    assert_int_equal(lines_take(&lines, "a,b\n", 4, "1"), QRES_OK);
    assert_int_equal(lines_settle(&lines, false, "2"), QRES_OK);
    assert_int_equal(lines_settle(&lines, false, "3"), QRES_OK);
    assert_int_equal(lines_take(&lines, "1,2\n", 4, "4"), QRES_OK);
    assert_string_equal(came, "text|2,\"a,b\"\ntime,a,b|4,1,2\n");
    lines_free(&lines);
}

/* What has been put after two ticks without input, and after more input. */
static const struct {
    const char *name;
    const char *before;
    const char *early;
    const char *after;
    const char *all;
} pauses[] = {
    {"likely names wait for their row", "x,10m_wind\n",
     "text|3,\"x,10m_wind\"\n", "1,2\n",
     "text|3,\"x,10m_wind\"\ntime,x,10m_wind|4,1,2\n"},
    {"a likely row does not wait", "x,21C\n", "time,c1,c2|1,x,21C\n", "",
     "time,c1,c2|1,x,21C\n"},
    {"likely names turn out to be a row", "x,1st floor\n",
     "text|3,\"x,1st floor\"\n", "y,2nd floor\n",
     "text|3,\"x,1st floor\"\ntime,c1,c2|1,x,1st floor\n"
     "time,c1,c2|4,y,2nd floor\n"},
    {"a pause inside a quoted cell", "1,\"x\ny", "", "z\"\n",
     "time,c1,c2|4,1,\"x\nyz\"\n"},
    {"a quote that stays open", "1,\"x\n", "time,c1,c2|3,1,\"\"\"x\"\n", "",
     "time,c1,c2|3,1,\"\"\"x\"\n"},
};

static void decides_in_a_pause(void **state) {
    size_t i = (size_t)*state;
    struct lines lines = {.put = note, .options = new_stream()};

    came[0] = '\0';
    assert_int_equal(
        lines_take(&lines, pauses[i].before, strlen(pauses[i].before), "1"),
        QRES_OK);
    assert_int_equal(lines_settle(&lines, false, "2"), QRES_OK);
    assert_int_equal(lines_waiting(&lines), strlen(pauses[i].before));
    assert_int_equal(lines_settle(&lines, false, "3"), QRES_OK);
    assert_string_equal(came, pauses[i].early);
    assert_int_equal(
        lines_take(&lines, pauses[i].after, strlen(pauses[i].after), "4"),
        QRES_OK);
    assert_string_equal(came, pauses[i].all);
    assert_int_equal(lines_waiting(&lines), 0);
    lines_free(&lines);
}

static const struct {
    const char *name;
    const char *lines;
    const char *rows;
} ticks[] = {
    {"names that speak in turn", "north 1\nsouth 2,5\nnorth 3\nsouth 4\n",
     "time,north,south|NOW,1,2.5\ntime,north,south|NOW,3,4\n"},
    {"one that is silent, and one that is new", "a;1\nb;2\na;3\na;4\nc;5\n",
     "time,a,b|NOW,1,2\ntime,a,b|NOW,3,\ntime,a,b,c|NOW,4,,5\n"},
    {"several values, and what is none", "a 1 2\nhm\ndoor open\nb 3\n7\n",
     "text|NOW,hm\ntext|NOW,7\ntime,a,a.2,door,b|NOW,1,2,open,3\n"},
    {"a name like another one's second value", "a 1 2\na.2 3\na.2 4\na 5 6\n",
     "time,a,a.2|NOW,1,2\ntime,a,a.2|NOW,,3\ntime,a,a.2|NOW,,4\n"
     "time,a,a.2|NOW,5,6\n"},
    {"a greeting", "connected to host\na;1\nb;2\n",
     "text|NOW,connected to host\ntime,a,b|NOW,1,2\n"},
    {"times of their own",
     "2026-01-02T03:04:05 a 1\n2026-01-02T03:04:05 b 2\n"
     "2026-01-02T03:04:06 b 3\nb 4\n",
     "time,a,b|2026-01-02T03:04:05,1,2\n"
     "time,a,b|2026-01-02T03:04:06,,3\ntime,a,b|NOW,,4\n"},
    {"decimal commas between blanks", "home/a 1,5\nhome/b 2,25 3\n",
     "time,home/a,home/b,home/b.2|NOW,1.5,2.25,3\n"},
    {"times with commas",
     "1.2.2026 03:04:05,5;a;1\n1.2.2026 03:04:05,5;b;2,5\n",
     "time,a,b|\"1.2.2026 03:04:05,5\",1,2.5\n"},
    {"names that want quotes", "a,b\t1\n\"c\"\t2 \t3\n",
     "time,\"a,b\",\"c\",\"c.2\"|NOW,1,2 ,3\n"},
};

static void gathers_a_tick(void **state) {
    size_t i = (size_t)*state;

    for (size_t piece = 1; piece < 40; piece++) {
        struct lines lines = {
            .put = note, .options = new_stream(), .by_name = true};
        size_t size = strlen(ticks[i].lines);

        came[0] = '\0';
        for (size_t at = 0; at < size; at += piece) {
            size_t rest = size - at;

            assert_int_equal(lines_take(&lines, ticks[i].lines + at,
                                        rest < piece ? rest : piece, "NOW"),
                             QRES_OK);
        }
        assert_int_equal(lines_settle(&lines, true, "NOW"), QRES_OK);
        assert_string_equal(came, ticks[i].rows);
        assert_int_equal(lines_waiting(&lines), 0);
        lines_free(&lines);
    }
}

/* A row ends when nothing came between two looks; not if it comes again. */
static void ends_a_tick(void **state) {
    for (int comes_again = 0; comes_again < 2; comes_again++) {
        struct lines lines = {.put = note,
                              .options = new_stream(),
                              .by_name = true,
                              .come_again = comes_again};

        (void)state;
        came[0] = '\0';
        assert_int_equal(lines_take(&lines, "a 1\nb 2\nc", 9, "1"), QRES_OK);
        assert_int_equal(lines_settle(&lines, false, "2"), QRES_OK);
        assert_string_equal(came, "");
        assert_int_equal(lines_waiting(&lines), 9);
        assert_int_equal(lines_settle(&lines, false, "3"), QRES_OK);
        assert_string_equal(came, comes_again ? "" : "time,a,b|1,1,2\n");
        assert_int_equal(lines_waiting(&lines), comes_again ? 9 : 1);
        lines_free(&lines);
    }
}

/* After a crash the file is read in one piece, and must give the same rows. */
static void splits_a_followed_file_without_a_clock(void **state) {
    static const char text[] = "a,b\n0,w\n1,\"x\n2,y\n3,z\"\n";

    (void)state;
    for (size_t pause = 8; pause < sizeof text; pause++) {
        struct lines lines = {
            .put = note, .options = new_stream(), .come_again = true};

        came[0] = '\0';
        assert_int_equal(lines_take(&lines, text, pause, "1"), QRES_OK);
        for (int tick = 0; tick < 3; tick++) {
            assert_int_equal(lines_settle(&lines, false, "1"), QRES_OK);
        }
        assert_int_equal(
            lines_take(&lines, text + pause, sizeof text - 1 - pause, "1"),
            QRES_OK);
        assert_int_equal(lines_settle(&lines, true, "1"), QRES_OK);
        assert_non_null(strstr(came, "time,a,b|1,2,y\n"));
        lines_free(&lines);
    }
}

static int note_row(void *context, bool is_text, struct qres_cell head,
                    struct qres_cell row) {
    size_t *columns = context;

    *columns = is_text ? *columns : qres_row_count_cells(head, ',');
    return is_text ? note(context, is_text, head, row) : QRES_OK;
}

/* Without series rows, as in a part, further names are text. */
static void bounds_the_names(void **state) {
    size_t columns = 0;
    struct lines lines = {
        .put = note_row, .options = new_stream(), .context = &columns};
    char line[32];

    (void)state;
    came[0] = '\0';
    for (unsigned i = 0; i < TICK_COLUMNS_MOST + 2; i++) {
        int size = snprintf(line, sizeof line, "n%u=1\n", i);

        assert_int_equal(lines_take(&lines, line, (size_t)size, "NOW"),
                         QRES_OK);
    }
    assert_int_equal(lines_take(&lines, "n7=3\n", 5, "NOW"), QRES_OK);
    assert_string_equal(came, "text|NOW,n1000=1\ntext|NOW,n1001=1\n");
    assert_int_equal(columns, 1 + TICK_COLUMNS_MOST);
    lines_free(&lines);
}

int main(void) {
    static struct rows rows;

    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        rows_add(&rows, forms[i].name, takes_form, (void *)i);
    }
    for (size_t i = 0; i < sizeof ticks / sizeof ticks[0]; i++) {
        rows_add(&rows, ticks[i].name, gathers_a_tick, (void *)i);
    }
    for (size_t i = 0; i < sizeof pauses / sizeof pauses[0]; i++) {
        rows_add(&rows, pauses[i].name, decides_in_a_pause, (void *)i);
    }
    ROWS_TEST(&rows, ends_a_tick);
    ROWS_TEST(&rows, splits_a_followed_file_without_a_clock);
    ROWS_TEST(&rows, bounds_the_names);
    ROWS_TEST(&rows, cuts_endless_lines);
    ROWS_TEST(&rows, waits_for_rows);
    return rows_run("ingest", &rows);
}
