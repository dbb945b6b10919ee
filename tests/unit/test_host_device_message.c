/*
 * test_host_device_message.c: device messages become the documented rows.
 *
 * A row is written as KEY|TIME|FIELDS. TIME is UTC, or "now" for the time of
 * arrival. The messages have the structure of the named products.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "device_message.h"
#include "row_time.h"
#include "rows.h"

#define NOW_NS (INT64_C(1797760830) * SERIES_SECOND_NS) /* 12-20 10:00:30 */
#define AT_TEN "|2026-12-20 10:00:00|"

struct message_case {
    const char *name;
    const char *payload; /* ' stands for " */
    const char *rows;    /* or "!" and a part of the reason */
    const char *key;
    const char *time;
    const char *zone;
    const char *envelope;
    const char *header; /* the payload is a row of CSV */
    char separator;
    bool has_quoted_numbers;
};

#define CASE(name_, payload_, ...)                                             \
    { .name = name_, .payload = payload_, .rows = __VA_ARGS__ }

static const struct message_case values[] = {
    CASE("number", " 21.40\r\n", "|now|value=21.4"),
    CASE("exponent", "-1.5e3", "|now|value=-1500"),
    CASE("many digits", "0.100000000000000005551115", "|now|value=0.1"),
    CASE("exact integer", "9007199254740992", "|now|value=9007199254740992"),
    CASE("large integer", "9007199254740993", "|now|value=9007199254740993i"),
    CASE("least integer", "-9223372036854775808",
         "|now|value=-9223372036854775808i"),
    CASE("unsigned", "18446744073709551615",
         "|now|value=18446744073709551615u"),
    CASE("beyond 64 bits", "18446744073709551616",
         "|now|value='18446744073709551616'"),
    CASE("beyond a double", "1e999", "|now|value='1e999'"),
    CASE("leading zero", "007", "|now|value='007'"),
    CASE("padded decimal", "-07.5", "|now|value=-7.5"),
    CASE("quoted number", "'21.5'", "|now|value='21.5'"),
    CASE("state", "ON", "|now|value='ON'"),
    CASE("error state", "error", "|now|value='error'"),
    CASE("few words", "Tür ist offen", "|now|value='Tür ist offen'"),
    CASE("Boolean", "False", "|now|value=false"),
    CASE("nan", "nan", "|now|value=null"),
    CASE("unavailable", "unavailable", "|now|value=null"),
    CASE("bracketed marker", "[N/A]", "|now|value=null"),
    CASE("bare array", "[12, 7.5]", "|now|value.0=12 value.1=7.5"),
    CASE("sentence", "the pump has been switched off", "!not a number"),
    CASE("short sentence", "Connection lost.", "!not a number"),
    CASE("ESPHome log", "\x1b[0;36m[D][sensor]: 21.4\x1b[0m", "!not a number"),
    CASE("log without colour", "[D][sensor]: sends 21.4", "!expected the end"),
    CASE("binary", "\xff\xd8\xff", "!not a number"),
    CASE("empty", "", "!not a number")};

static const struct message_case objects[] = {
    CASE("pretty", "\xef\xbb\xbf{\r\n  'a': 1,\r\n  'b': {\n'c': true}\n}\n",
         "|now|a=1 b.c=true"),
    CASE("literals", "{'a':NaN,'b':-Infinity,'c':null,'d':'nan','e':'5',}",
         "|now|a=null b=-inf c=null d='nan' e='5'"),
    CASE("escapes", "{'K\\u00fcche':'a\\\\b\\n\\ud83d\\ude00'}",
         "|now|Küche='a\\b\n\xf0\x9f\x98\x80'"),
    CASE("empty containers", "{'a':[],'b':{},'c':''}", "|now|c=''"),
    CASE("repeated name", "{'a':1,'a':2}", "|now|a=2"),
    CASE("deep", "{'a':[[[[[[[[1, [2]]]]]]]]]}",
         "|now|a.0.0.0.0.0.0.0='[1, [2]]'"),
    CASE("array of objects", "[{'a':1},{'b':2,'ts':1797760800}]",
         "|now|a=1;" AT_TEN "b=2"),
    CASE("JSON Lines", "{'a':1}\n{'a':2}\n", "|now|a=1;|now|a=2"),
    CASE("truncated", "{'a':1,'b':", "!expected a value, but the text ends"),
    CASE("no comma", "{'a':1 'b':2}", "!at byte 8: expected ',' or '}'"),
    CASE("bad last element", "[{'a':1},5]", "!expected an object"),
    CASE("empty last element", "[{'a':1},{}]", "!no field"),
    CASE("unclosed array", "[{'a':1}", "!expected ',' or ']'"),
    CASE("trailing text", "{'a':1} ok", "!expected an object"),
    CASE("NUL in a name", "{'a\\u0000':1}", "!NUL"),
    CASE("keys as written", "{'id':12.50,'m':'a,b','n':null,'v':1}",
         "id=12.50,m=a\\,b|now|v=1", .key = "m, id,n,absent"),
    CASE("envelope wins", "{'id':1,'v':1}", "id=7,room=a|now|v=1", .key = "id",
         .envelope = "id=7,room=a"),
    CASE("separator", "{'d':{'id':'x','p':[1]},'m':{'at':1797760800}}",
         "d_id=x" AT_TEN "d_p_0=1", .key = "d.id", .time = "m.at",
         .separator = '_'),
    CASE("no reading", "{'time':1797760800,'id':3}", "id=3" AT_TEN "seen=true",
         .key = "id"),
    CASE("CSV", "1797760800,'a ''b''',,'5', 2.5,nan",
         "id=a 'b'" AT_TEN "q='5' x,y=2.5 n=null", .key = "id",
         .header = "time,id,gap,q,\"x,y\",n"),
    CASE("CSV with quoted numbers", "'5',''", "|now|a=5", .header = "a,b",
         .has_quoted_numbers = true),
    CASE("CSV without readings", "1797760800,7,,",
         "id=7" AT_TEN "a=null b=null", .key = "id", .header = "time,id,a,b"),
    CASE("CSV with extra cells", "1,2", "!more cells", .header = "a")};

static const struct message_case times[] = {
    CASE("milliseconds", "{'v':1,'timestamp':1797760800123}",
         "|2026-12-20 10:00:00.123|v=1"),
    CASE("microseconds", "{'v':1,'ts':'1797760800123456'}",
         "|2026-12-20 10:00:00.123456|v=1"),
    CASE("nanoseconds", "{'v':1,'ts':1797760800123456789}",
         "|2026-12-20 10:00:00.123456789|v=1"),
    CASE("long fraction", "{'v':1,'ts':1797760800.1234567891}",
         "|2026-12-20 10:00:00.123456789|v=1"),
    CASE("epoch with exponent", "{'v':1,'ts':1.7977608e9}", AT_TEN "v=1"),
    CASE("unit in the name", "{'v':1,'time_ms':1797760800000}", AT_TEN "v=1"),
    CASE("uptime in ms", "{'time_ms':1797760800}", "|now|time_ms=1797760800"),
    CASE("other times",
         "{'uptime':1797760800,'energy_wh':1797760800,'minute_ts':1797760800,"
         "'expires_at':1797760800}",
         "|now|uptime=1797760800 energy_wh=1797760800 minute_ts=1797760800 "
         "expires_at=1797760800"),
    CASE("device before network",
         "{'received_at':1797760809,'time':1797760800}",
         AT_TEN "received_at=1797760809"),
    CASE("top level first",
         "{'data':{'ts':1797760809},'receivedAt':1797760800}",
         AT_TEN "data.ts=1797760809"),
    CASE("time of a detail", "{'v':1,'alarm':{'time':1797760800,'code':4}}",
         "|now|v=1 alarm.time=1797760800 alarm.code=4"),
    CASE("wrapped message", "{'plug':{'time':1797760800,'v':4}}",
         AT_TEN "plug.v=4"),
    CASE("date only", "{'date':'2026-12-20','t':21.125}",
         "|now|date='2026-12-20' t=21.125"),
    CASE("unparsable", "{'time':'yesterday'}", "|now|time='yesterday'"),
    CASE("unset clock", "{'Time':'1970-01-01T00:00:12','v':1}",
         "|now|Time='1970-01-01T00:00:12' v=1"),
    CASE("far future", "{'time':'9999-01-01T00:00:00Z'}",
         "|now|time='9999-01-01T00:00:00Z'"),
    CASE("dotted date", "{'time':'03.04.2026 10:00:00','v':1}",
         "|2026-04-03 10:00:00|v=1"),
    CASE("ambiguous date", "{'time':'03/04/2026 10:00:00'}", "!set date-order"),
    CASE("month first", "{'time':'12/20/2026 10:00:00','v':1}", AT_TEN "v=1"),
    CASE("setting", "{'time':1797760809,'a':[{'b':1797760800}]}",
         AT_TEN "time=1797760809", .time = "a.0.b"),
    CASE("setting without its field", "{'time':1797760809}",
         "|now|time=1797760809", .time = "at"),
    CASE("offset wins", "{'time':'2026-12-20T05:00:00-05:00','v':1}",
         AT_TEN "v=1", .zone = "+01:00"),
    CASE("backlog across the repeated hour",
         "[{'time':'2026-10-25 01:50','v':1},{'time':'2026-10-25 02:10','v':2},"
         "{'time':'2026-10-25 02:35','v':3},{'time':'2026-10-25 02:55','v':4},"
         "{'time':'2026-10-25 02:10','v':5}]",
         "|2026-10-24 23:50:00|v=1;|2026-10-25 00:10:00|v=2;"
         "|2026-10-25 00:35:00|v=3;|2026-10-25 00:55:00|v=4;"
         "|2026-10-25 01:10:00|v=5",
         .zone = "Europe/Berlin")};

static const struct message_case devices[] = {
    CASE("Tasmota",
         "{'Time':'2026-12-20T11:00:00','ENERGY':{'TotalStartTime':"
         "'2025-01-02T03:04:05','Total':7.001,'Power':[12, 7]}}",
         AT_TEN "ENERGY.TotalStartTime='2025-01-02T03:04:05' ENERGY.Total=7.001"
                " ENERGY.Power.0=12 ENERGY.Power.1=7",
         .zone = "Europe/Berlin"),
    CASE("Tasmota status", "{'StatusSNS':{'Time':'2026-12-20T10:00:00','C':4}}",
         AT_TEN "StatusSNS.C=4"),
    CASE(
        "Zigbee2MQTT",
        "{'contact':true,'last_seen':'2026-12-20T09:00:00Z','update':"
        "{'state':null}}",
        "|now|contact=true last_seen='2026-12-20T09:00:00Z' update.state=null"),
    CASE("Shelly Gen1",
         "{'time':'11:00','unixtime':1797760800,'meters':[{'power':3.5,"
         "'timestamp':1797764400}]}",
         AT_TEN
         "time='11:00' meters.0.power=3.5 meters.0.timestamp=1797764400"),
    CASE(
        "Shelly Gen2",
        "{'src':'r7','params':{'ts':1797760802.13,'switch:0':{'apower':11.5}}}",
        "src=r7|2026-12-20 10:00:02.13|params.switch:0.apower=11.5",
        .key = "src"),
    CASE("rtl_433",
         "{'time' : '2026-12-20 05:00:00', 'model' : 'TH', 'id' : 12, "
         "'temperature_C' : 4.300}",
         "id=12,model=TH" AT_TEN "temperature_C=4.3", .key = "model,id",
         .zone = "America/New_York"),
    CASE("ChirpStack",
         "{'dr':3,'time':'2026-12-20T10:00:15.250+00:00','deviceInfo':"
         "{'devEui':'00b2'},'rxInfo':[{'rssi':-77}]}",
         "deviceInfo.devEui=00b2|2026-12-20 10:00:15.25|dr=3 rxInfo.0.rssi=-77",
         .key = "deviceInfo.devEui"),
    CASE("The Things Stack",
         "{'received_at':'2026-12-20T10:00:11.412345678Z','uplink_message':"
         "{'rx_metadata':[{'timestamp':2463457000,'rssi':-91}],'settings':"
         "{'timestamp':2463457000}}}",
         "|2026-12-20 10:00:11.412345678|"
         "uplink_message.rx_metadata.0.timestamp=2463457000 "
         "uplink_message.rx_metadata.0.rssi=-91 "
         "uplink_message.settings.timestamp=2463457000")};

static struct qres_cell cell_of(const char *text) {
    return (struct qres_cell){(const uint8_t *)text,
                              text == NULL ? 0 : strlen(text)};
}

static void replace_byte(char *text, char from, char to) {
    while ((text = strchr(text, from)) != NULL) {
        *text = to;
    }
}

static void print_value(FILE *out, struct series_value value) {
    if (value.type == SERIES_FLOAT) {
        (void)fprintf(out, "%.16g", value.real);
    } else if (value.type == SERIES_INTEGER) {
        (void)fprintf(out, "%" PRId64 "i", value.integer);
    } else if (value.type == SERIES_UNSIGNED) {
        (void)fprintf(out, "%" PRIu64 "u", value.natural);
    } else if (value.type == SERIES_STRING) {
        (void)fprintf(out, "'%.*s'", (int)value.text.size, value.text.text);
    } else {
        (void)fputs(value.type == SERIES_NULL ? "null"
                    : value.integer != 0      ? "true"
                                              : "false",
                    out);
    }
}

static int print_row(void *context, const struct series_row *row,
                     struct fault *fault) {
    FILE *out = context;
    char time[QRES_MOMENT_TEXT_SIZE] = "now";

    (void)fault;
    if (row->has_own_time) {
        qres_moment_write(&(struct qres_moment){.clock_ns = row->time_ns},
                          time);
    } else {
        assert_true(row->time_ns == NOW_NS);
    }
    (void)fprintf(out, "%s%.*s|%s|", ftell(out) == 0 ? "" : ";",
                  (int)row->key.size,
                  row->key.size == 0 ? "" : (const char *)row->key.text, time);
    for (size_t i = 0; i < row->field_count; i++) {
        (void)fprintf(out, "%s%.*s=", i == 0 ? "" : " ",
                      (int)row->fields[i].name.size, row->fields[i].name.text);
        print_value(out, row->fields[i].value);
    }
    return QRES_OK;
}

/* Returns the rows as text, which the caller frees. */
static char *parse_case(const struct message_case *row, struct fault *fault) {
    struct stream_dialect dialect = {0};
    struct message_parser parser = {.options = {.dialect = &dialect,
                                                .key = row->key,
                                                .time = row->time,
                                                .separator = row->separator}};
    struct time_zone *zone = NULL;
    char *payload = strdup(row->payload);
    struct device_message message = {.payload = cell_of(payload),
                                     .key = cell_of(row->envelope),
                                     .now_ns = NOW_NS,
                                     .has_quoted_numbers =
                                         row->has_quoted_numbers};
    const struct qres_cell csv[2] = {cell_of(row->header), message.payload};
    struct series_row parsed;
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    int result;

    replace_byte(payload, '\'', '"');
    assert_true(row->zone == NULL ||
                time_zone_open(&zone, row->zone, fault) == QRES_OK);
    dialect.zone = zone;
    if (row->header == NULL) {
        result = device_message_parse(&parser, &message, print_row, out, fault);
    } else {
        result =
            device_message_from_csv(&parser, &message, csv, &parsed, fault);
        result = result != QRES_OK ? result : print_row(out, &parsed, fault);
    }
    assert_int_equal(result, fault->result);
    assert_int_equal(fclose(out), 0);
    replace_byte(text, '"', '\'');
    message_parser_free(&parser);
    time_zone_close(zone);
    free(payload);
    return text;
}

static void test_message(void **state) {
    const struct message_case *row = *state;
    struct fault fault = {0};
    char *text = parse_case(row, &fault);

    if (row->rows[0] == '!') {
        assert_int_equal(fault.result, QRES_E_DATA);
        assert_non_null(strstr(fault.reason, row->rows + 1));
        assert_string_equal(text, "");
    } else {
        assert_string_equal(text, row->rows);
    }
    free(text);
}

/* Parses `before`, `count` times `item` with its number, and `after`. */
static char *parse_repeated(const char *before, const char *item, int count,
                            const char *after, struct fault *fault) {
    char *payload;
    char *text;
    size_t size;
    FILE *out = open_memstream(&payload, &size);

    (void)fputs(before, out);
    for (int i = 0; i < count; i++) {
        (void)fprintf(out, "%s%d", i == 0 ? "" : item, i);
    }
    (void)fputs(after, out);
    assert_int_equal(fclose(out), 0);
    text = parse_case(&(struct message_case){.payload = payload}, fault);
    free(payload);
    return text;
}

static void test_long_array_is_one_string(void **state) {
    struct fault fault = {0};
    char *longest = parse_repeated("{'a':[", ",", 64, "],'b':1}", &fault);
    char *longer = parse_repeated("{'a':[", ",", 65, "],'b':1}", &fault);

    (void)state;
    assert_non_null(strstr(longest, " a.63=63 b=1"));
    assert_non_null(strstr(longer, "|a='[0,1,2,"));
    assert_non_null(strstr(longer, ",64]' b=1"));
    free(longest);
    free(longer);
}

static void test_repeated_name_in_wide_row(void **state) {
    struct fault fault = {0};
    char *text = parse_repeated("{'f", "':1,'f", 100,
                                "':1,'f0':2,'f50':3,'f99':4}", &fault);

    (void)state;
    assert_non_null(strstr(text, "|f0=2 f1=1 "));
    assert_non_null(strstr(text, " f49=1 f50=3 f51=1 "));
    assert_non_null(strstr(text, " f98=1 f99=4"));
    assert_null(strstr(text, "f99=4 f"));
    free(text);
}

static void test_limits(void **state) {
    struct fault faults[4] = {{0}};

    (void)state;
    free(parse_repeated("{'", "':1,'", 5000, "':1}", &faults[0]));
    free(parse_repeated("{'", "x", 1000, "':1}", &faults[1]));
    free(parse_repeated("{'a':'", "x", 30000, "'}", &faults[2]));
    free(parse_repeated("[", ",[", 100000, "", &faults[3]));
    assert_non_null(strstr(faults[0].reason, "more than 4096 fields"));
    assert_non_null(strstr(faults[1].reason, "the limit is 255"));
    assert_int_equal(faults[2].result, QRES_E_LIMIT);
    assert_int_equal(faults[3].result, QRES_E_DATA);
}

int main(void) {
    static struct rows rows;

    ROWS_TABLE(&rows, test_message, values);
    ROWS_TABLE(&rows, test_message, objects);
    ROWS_TABLE(&rows, test_message, times);
    ROWS_TABLE(&rows, test_message, devices);
    ROWS_TEST(&rows, test_long_array_is_one_string);
    ROWS_TEST(&rows, test_repeated_name_in_wide_row);
    ROWS_TEST(&rows, test_limits);
    return rows_run("device_message", &rows);
}
