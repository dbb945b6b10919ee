/*
 * test_line_protocol.c: splits, parses and detects InfluxDB line protocol.
 *
 * Tests: module protocol/message, line_protocol.h.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "line_protocol.h"
#include "rows.h"

#define NOW_NS 77

static struct qres_cell cell_of(const char *text) {
    return (struct qres_cell){(const uint8_t *)text, strlen(text)};
}

static void print_value(FILE *out, struct series_value value) {
    if (value.type == SERIES_FLOAT) {
        (void)fprintf(out, "%.15g", value.real);
    } else if (value.type == SERIES_UNSIGNED) {
        (void)fprintf(out, "%" PRIu64 "u", value.natural);
    } else if (value.type == SERIES_STRING) {
        (void)fprintf(out, "<%.*s>", (int)value.text.size, value.text.text);
    } else {
        (void)fprintf(out, "%" PRId64 "%c", value.integer,
                      value.type == SERIES_BOOLEAN ? 'b' : 'i');
    }
}

/* Each line as "measurement|key|field:value|time;", or as "!;". */
static void expect_rows(struct line_protocol *parser, const char *text,
                        const char *expected) {
    struct qres_cell rest = cell_of(text);
    struct qres_cell line;
    char *printed;
    size_t size;
    FILE *out = open_memstream(&printed, &size);

    while ((line = line_protocol_next(&rest)).size != 0) {
        struct fault fault = {0};
        struct qres_cell name;
        struct series_row row;

        if (line_protocol_parse(parser, line, &name, &row, &fault) != 0) {
            assert_int_equal(fault.result, QRES_E_DATA);
            (void)fputs("!;", out);
            continue;
        }
        (void)fprintf(out, "%.*s|%.*s|", (int)name.size, name.text,
                      (int)row.key.size,
                      row.key.size == 0 ? "" : (const char *)row.key.text);
        for (size_t i = 0; i < row.field_count; i++) {
            (void)fprintf(out, "%.*s:", (int)row.fields[i].name.size,
                          row.fields[i].name.text);
            print_value(out, row.fields[i].value);
            (void)fputc('|', out);
        }
        assert_int_equal(row.has_own_time, row.time_ns != NOW_NS);
        (void)fprintf(out, "%" PRId64 ";", row.time_ns);
    }
    assert_int_equal(fclose(out), 0);
    assert_string_equal(printed, expected);
    free(printed);
    line_protocol_free(parser);
}

struct parse_case {
    const char *name;
    const char *text;
    const char *rows;
};

static const struct parse_case parse_cases[] = {
    {"smallest", "m f=1", "m||f:1|77;"},
    {"sorted tags", "m,b=2,a=1 f=1 5", "m|a=1,b=2|f:1|5;"},
    {"types", "m a=-1.5,b=-5i,c=5u,d=t,e=FALSE,f=\"\"",
     "m||a:-1.5|b:-5i|c:5u|d:1b|e:0b|f:<>|77;"},
    {"floats", "m a=1.,b=.5,c=1e3,d=-1.5E-2,e=-0",
     "m||a:1|b:0.5|c:1000|d:-0.015|e:-0|77;"},
    {"least integer", "m f=-9223372036854775808i",
     "m||f:-9223372036854775808i|77;"},
    {"greatest unsigned", "m f=18446744073709551615u",
     "m||f:18446744073709551615u|77;"},
    {"overflow", "m f=9223372036854775808i\nm f=18446744073709551616u", "!;!;"},
    {"not finite", "m f=NaN\nm f=inf\nm f=-inf\nm f=1e999", "!;!;!;!;"},
    {"not numbers", "m f=.\nm f=-\nm f=1.2.3\nm f=0x1\nm f=1e", "!;!;!;!;!;"},
    {"not integers", "m f=i\nm f=1.5i\nm f=-1u\nm f=tru", "!;!;!;!;"},
    {"escaped names", "a\\ b\\,c,t\\ 1=x\\=y f\\,\\=g=1",
     "a b,c|t 1=x\\=y|f,=g:1|77;"},
    {"escaped quotes", "m\\\",t=\\\" f\\\"=1", "m\"|t=\\\\\"|f\":1|77;"},
    {"literal backslash", "m,p=C:\\a\\\\b f=1", "m|p=C:\\\\a\\\\\\\\b|f:1|77;"},
    {"backslash before an escape", "m,t=a\\\\  f=1", "m|t=a\\\\ |f:1|77;"},
    {"quotes in names", "\"m\",t=\"a f=1\nn f=2",
     "\"m\"|t=\"a|f:1|77;n||f:2|77;"},
    {"escaped string", "m s=\"a \\\"b\\\", c=\\n\\\\\" 5",
     "m||s:<a \"b\", c=\\n\\>|5;"},
    {"line breaks in strings", "m s=\"a\n# b\r\n\",t=\"\nn f=1\n\" 5\nn f=2",
     "m||s:<a\n# b\r\n>|t:<\nn f=1\n>|5;n||f:2|77;"},
    {"unbalanced quote", "m s=\"a\nn f=1\n", "!;n||f:1|77;"},
    {"unbalanced quote before a string", "m s=\"a\nn f=1\nn s=\" b\" 5",
     "!;n||f:1|77;n||s:< b>|5;"},
    {"unbalanced quote before a list", "m s=\"a\nn s=\",b=1\"",
     "!;n||s:<,b=1>|77;"},
    {"invalid line with a line break", "m s=\"\nn f=1\n\",f=x\nn f=2",
     "!;n||f:2|77;"},
    {"comments and CRLF", "# \"\r\n\r\n  m f=1\r\nm s=\"\" 5 \r\n#",
     "m||f:1|77;m||s:<>|5;"},
    {"byte order mark", "\xef\xbb\xbfm f=1", "m||f:1|77;"},
    {"several spaces", "m,t=a   f=1   -5  ", "m|t=a|f:1|-5;"},
    {"last field wins", "m f=1,f=2", "m||f:2|77;"},
    {"bad tags", "m,t f=1\nm,t= f=1\nm,=a f=1\nm,t=a=b f=1", "!;!;!;!;"},
    {"duplicate tag", "m,t=a,t=b f=1", "!;"},
    {"missing parts", "m\nm,t=a\n,t=a f=1\nm f=\nm =1\nm f=1,", "!;!;!;!;!;!;"},
    {"bad timestamps", "m f=1 1.5\nm f=1 g=2\nm f=1 1 2\nm s=\"\"1",
     "!;!;!;!;"},
};

static void parses_text(void **state) {
    const struct parse_case *row = *state;
    struct line_protocol parser = {.now_ns = NOW_NS, .precision_ns = 1};

    expect_rows(&parser, row->text, row->rows);
}

struct time_case {
    const char *name; /* the line */
    int64_t precision_ns;
    const char *rows;
};

static const struct time_case time_cases[] = {
    {"m f=1 1797760800", 0, "m||f:1|1797760800000000000;"},
    {"m f=1 1797760800123", 0, "m||f:1|1797760800123000000;"},
    {"m f=1 1797760800123456", 0, "m||f:1|1797760800123456000;"},
    {"m f=1 1797760800123456789", 0, "m||f:1|1797760800123456789;"},
    {"m f=1 -1797760800123", 0, "m||f:1|-1797760800123000000;"},
    {"m f=1 2", 3600 * SERIES_SECOND_NS, "m||f:1|7200000000000;"},
    {"m f=1 9223372036854775806", 0, "m||f:1|9223372036854775806;"},
    {"m f=1 9223372036854775808", 1, "!;"},
    {"m f=1 -9223372036854775808", 0, "!;"},
    {"m f=1 9223372037", SERIES_SECOND_NS, "!;"},
    {"m f=1 -9223372037", SERIES_SECOND_NS, "!;"},
};

static void scales_time(void **state) {
    const struct time_case *row = *state;
    struct line_protocol parser = {.precision_ns = row->precision_ns};

    expect_rows(&parser, row->name, row->rows);
}

static void adds_the_tags_of_the_envelope(void **state) {
    struct line_protocol parser = {.now_ns = NOW_NS, .key = cell_of("b=x,c=y")};

    (void)state;
    expect_rows(&parser, "m,a=1,b=2 f=1", "m|a=1,b=x,c=y|f:1|77;");
}

static void reads_floats_as_strtod_does(void **state) {
    struct line_protocol parser = {0};
    uint64_t seed = 38;

    (void)state;
    for (int i = 0; i < 70000 / THINNED; i++) {
        double value = (double)random_wide(&seed) / (double)(1 + i % 9973);
        int digits = (int)(random_u64(&seed) % 18);
        char line[80];
        struct fault fault = {0};
        struct qres_cell name;
        struct series_row row;

        (void)snprintf(line, sizeof line, i % 4 == 0 ? "m f=%.*e" : "m f=%.*f",
                       digits, i % 3 == 0 ? -value : value);
        value = strtod(line + 4, NULL);
        assert_int_equal(
            line_protocol_parse(&parser, cell_of(line), &name, &row, &fault),
            0);
        assert_memory_equal(&row.fields[0].value.real, &value, sizeof value);
    }
    line_protocol_free(&parser);
}

struct detect_case {
    const char *name; /* the line */
    bool is_line_protocol;
};

static const struct detect_case detect_cases[] = {
    {"load,host=pi,type=load shortterm=0.1,midterm=0.2 1797760800123", true},
    {"system,host=pi uptime_format=\"1 day,  2:03\" 1797760800000000000", true},
    {"m f=1 1797760800000000000", true},
    {"m,t=a f=1", true},
    {"1wire,id=28 t=1", true},
    {"m count=5i", true},
    {"word a=1", false},
    {"word a=1,b=2", true},
    {"word value=1", true},
    {"word a=1, b=2", false},
    {"word a=1 25", false},
    {"word a=1 b=2", false},
    {"temp=21.5 hum=40", false},
    {"temp=21.5 hum=40 1797760800", false},
    {"temp=21.5,hum=40 wind=3", false},
    {"2026-12-20T10:00:00Z temp=21.5", false},
    {"2026-12-20T10:00:00Z,device=a temp=21.5", false},
    {"1797760800,device=a temp=21.5", false},
    {"north,room=hall state=on", false},
    {"64 bytes from 127.0.0.1: icmp_seq=1 ttl=64 time=0.03 ms", false},
    {"time,temp,hum", false},
    {"north 21.5", false},
    {"", false},
};

static void detects(void **state) {
    const struct detect_case *row = *state;

    assert_int_equal(line_protocol_detect(cell_of(row->name)),
                     row->is_line_protocol);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, parses_text, parse_cases);
    ROWS_TABLE(&rows, scales_time, time_cases);
    ROWS_TABLE(&rows, detects, detect_cases);
    ROWS_TEST(&rows, adds_the_tags_of_the_envelope);
    ROWS_TEST(&rows, reads_floats_as_strtod_does);
    return rows_run("line_protocol", &rows);
}
