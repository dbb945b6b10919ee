/*
 * test_frames_message.c: network-server events, lines and datagrams.
 *
 * Tests: module protocol/frames, uplink_message.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rows.h"
#include "uplink_message.h"

#define NOW_NS  INT64_C(42)
#define NOON_NS INT64_C(1772366400000000000)

/* Every accepted case contains this frame of node-1. ' stands for ". */
#define FRAME    "\xfb\xff\xfe\x01"
#define HEX      "fbfffe01205b"
#define NOON     "'2026-03-01T12:00:00Z'"
#define LATER    "'2026-03-01T12:07:00Z'"
#define TTN_IDS  "'end_device_ids':{'device_id':'node-1','dev_eui':'0011'}"
#define TTN_DATA "'f_port':7,'frm_payload':'+//+AQ=='"
#define TTN(uplink)                                                            \
    "{" TTN_IDS ",'received_at':" NOON ",'uplink_message':{" uplink "}}"
#define CHIRP_DATA "'fPort':7,'data':'+//+AQ=='"
#define CHIRP(members)                                                         \
    "{'deviceInfo':{'deviceName':'x','devEui':'node-1'}," members "}"
#define TTN_EVENT(name)                                                        \
    "{'name':'" name "','time':" LATER                                         \
    ",'identifiers':[{}],'data':" TTN(TTN_DATA) "}"

struct accepted {
    const char *name;
    const char *text;
    int64_t time_ns;
};

static const struct accepted accepted[] = {
    {"a line", "node-1 " HEX, NOW_NS},
    {"blanks and upper case", " \tnode-1 \t FBFFfe01205B \r\n", NOW_NS},
    {"a byte order mark", "\xef\xbb\xbfnode-1 " HEX, NOW_NS},
    {"a timed line", "2026-03-01T12:00:00.5Z node-1 " HEX, NOON_NS + 500000000},
    {"a time with an offset", "2026-03-01T06:30:00-05:30 node-1 " HEX, NOON_NS},
    {"The Things Stack", TTN(TTN_DATA), NOON_NS},
    {"the Network Server's time",
     TTN(TTN_DATA ",'received_at':'2026-03-01T11:59:59.999999999Z',"
                  "'rx_metadata':[{'received_at':" LATER "}]"),
     NOON_NS - 1},
    {"Go's zero time", TTN(TTN_DATA ",'received_at':'0001-01-01T00:00:00Z'"),
     NOON_NS},
    {"keys in decoded_payload",
     TTN("'decoded_payload':{'f_port':0,'frm_payload':'AA==','a':'}'}," TTN_DATA
         ",'normalized_payload':[{'received_at':" LATER "}]"),
     NOON_NS},
    {"escapes", TTN("'f_port':7,'frm_payload':'\\u002b\\/\\/+AQ\\u003d='"),
     NOON_NS},
    {"no padding and a quoted port", TTN("'f_port':'7','frm_payload':'+//+AQ'"),
     NOON_NS},
    {"the Storage Integration", "{'result':" TTN(TTN_DATA) "}", NOON_NS},
    {"the event stream", "{'result':" TTN_EVENT("as.up.data.forward") "}",
     NOON_NS},
    {"an event of the console", TTN_EVENT("as.up.data.forward"), NOON_NS},
    {"a topic", "v3/farm@ttn/devices/node-1/up " TTN(TTN_DATA) "\r\n", NOON_NS},
    {"indentation", CHIRP("\n  'fPort' : 7,\r\n  'data' : '+//+AQ=='\n"),
     NOW_NS},
    {"ChirpStack", CHIRP(CHIRP_DATA ",'time':'2026-03-01T12:00:00.001+00:00'"),
     NOON_NS + 1000000},
    {"nulls", CHIRP(CHIRP_DATA ",'time':null,'joinServerContext':null"),
     NOW_NS},
    {"no gateways", CHIRP(CHIRP_DATA ",'rxInfo':[],'time':" NOON), NOON_NS},
    {"a gateway with a wrong clock",
     CHIRP(CHIRP_DATA ",'time':'1980-01-06T00:00:09Z','rxInfo':[{},"
                      "{'nsTime':" LATER "},{'gwTime':'1980-01-06T00:00:09Z',"
                      "'nsTime':" NOON "},{'nsTime':" LATER "}]"),
     NOON_NS},
    {"keys in object",
     CHIRP(CHIRP_DATA ",'object':{'data':'AA==','fPort':0,'time':" LATER
                      ",'deviceInfo':{'devEui':'b'},'result':{}}"),
     NOW_NS},
};

struct other {
    const char *name;
    const char *text;
    int result;
    const char *reason;
};

static const struct other others[] = {
    {"an empty text", "", UPLINK_IGNORED, ""},
    {"a blank line", " \r\n", UPLINK_IGNORED, ""},
    {"a join", "{" TTN_IDS ",'join_accept':{}}", UPLINK_IGNORED, ""},
    {"a downlink", "{" TTN_IDS ",'downlink_ack':{" TTN_DATA "}}",
     UPLINK_IGNORED, ""},
    {"a normalized copy", "{" TTN_IDS ",'uplink_normalized':{" TTN_DATA "}}",
     UPLINK_IGNORED, ""},
    {"a downlink command", "{'downlinks':[{" TTN_DATA "}]}", UPLINK_IGNORED,
     ""},
    {"a Network Server event", TTN_EVENT("ns.up.data.forward"), UPLINK_IGNORED,
     ""},
    {"no payload", TTN("'f_port':7"), UPLINK_IGNORED, ""},
    {"an omitted port 0", TTN("'frm_payload':'AQ=='"), UPLINK_IGNORED, ""},
    {"port 0", CHIRP("'fPort':0,'data':'AQ=='"), UPLINK_IGNORED, ""},
    {"the test port", CHIRP("'fPort':224,'data':'AQ=='"), UPLINK_IGNORED, ""},
    {"an empty payload", CHIRP("'fPort':7,'data':''"), UPLINK_IGNORED, ""},
    {"a status", CHIRP("'margin':7"), UPLINK_IGNORED, ""},
    {"a log event", CHIRP("'context':{" CHIRP_DATA "}"), UPLINK_IGNORED, ""},
    {"a ChirpStack command", "{'devEui':'node-1'," CHIRP_DATA "}",
     UPLINK_IGNORED, ""},
    {"ChirpStack 3", "{'devEUI':'AQ=='," CHIRP_DATA "}", QRES_E_DATA,
     "deviceInfo (ChirpStack 4)"},
    {"an empty object", "{}", QRES_E_DATA, "invalid event '{}'"},
    {"Protobuf", "\n$0a1b\x12\x06\x08}", QRES_E_DATA, "select the JSON"},
    {"a truncated event", "up {" TTN_IDS ",'upl", QRES_E_DATA,
     "complete event"},
    {"a missing brace", "{" TTN_IDS, QRES_E_DATA, "complete event"},
    {"two events", TTN(TTN_DATA) TTN(TTN_DATA), QRES_E_DATA, "complete event"},
    {"a missing comma", TTN("'f_cnt':1 " TTN_DATA), QRES_E_DATA, "JSON"},
    {"a skipped decryption", TTN(TTN_DATA ",'app_s_key':{}"), QRES_E_DATA,
     "encrypted"},
    {"end-to-end encryption", CHIRP(CHIRP_DATA ",'joinServerContext':{}"),
     QRES_E_DATA, "encrypted"},
    {"no device", "{'deviceInfo':{}," CHIRP_DATA "}", QRES_E_DATA, "devEui"},
    {"a space in the device", "{'deviceInfo':{'devEui':'a b'}," CHIRP_DATA "}",
     QRES_E_DATA, "device name 'a b'"},
    {"a large port", CHIRP("'fPort':4294967303,'data':'AQ=='"), QRES_E_DATA,
     "port '4294967303'"},
    {"not base64", CHIRP("'fPort':7,'data':'A*=='"), QRES_E_DATA, "'A*=='"},
    {"truncated base64", CHIRP("'fPort':7,'data':'AAAAA'"), QRES_E_DATA,
     "base64"},
    {"only padding", CHIRP("'fPort':7,'data':'=='"), QRES_E_DATA, "base64"},
    {"an array of bytes", CHIRP("'fPort':7,'data':[1]"), QRES_E_DATA, "base64"},
    {"a numeric time", CHIRP(CHIRP_DATA ",'time':17"), QRES_E_DATA,
     "time '17'"},
    {"no zone", "2026-03-01T12:00:00 node-1 " HEX, QRES_E_DATA, "RFC 3339"},
    {"a far time", "2300-03-01T12:00:00Z node-1 " HEX, QRES_E_DATA, "2261"},
    {"no device in a line", HEX, QRES_E_DATA, "DEVICE HEX"},
    {"four words", "a b node-1 " HEX, QRES_E_DATA, "DEVICE HEX"},
    {"an odd digit", "node-1 " HEX "0", QRES_E_DATA, "DEVICE HEX"},
    {"not hexadecimal", "node-1 fbffge01205b", QRES_E_DATA, "DEVICE HEX"},
    {"only a checksum", "node-1 205b", QRES_E_DATA, "DEVICE HEX"},
    {"a wrong frame", "node-1 fbfffe00205b", QRES_E_CHECKSUM, "5b20"},
    {"a wrong device", "node-2 " HEX, QRES_E_CHECKSUM, "'node-2'"},
};

static struct uplink_message message;
static struct fault fault;

static struct qres_cell cell(const char *text) {
    return (struct qres_cell){(const uint8_t *)text, strlen(text)};
}

static int parse(const char *text, unsigned port) {
    const struct uplink_message_options options = {NOW_NS, port};
    char *copy = strdup(text);
    int result;

    for (char *at = copy; (at = strchr(at, '\'')) != NULL;) {
        *at = '"';
    }
    fault = (struct fault){0};
    result = uplink_message_parse(cell(copy), &options, &message, &fault);
    free(copy);
    return result;
}

static int parse_datagram(const void *bytes, size_t size) {
    const struct uplink_message_options options = {NOW_NS, 0};

    fault = (struct fault){0};
    return uplink_message_parse_datagram((struct qres_cell){bytes, size},
                                         &options, &message, &fault);
}

static void expect_frame(struct qres_cell device, struct qres_cell bytes,
                         int64_t time_ns) {
    assert_int_equal(message.frame.device.size, device.size);
    assert_memory_equal(message.frame.device.text, device.text, device.size);
    assert_int_equal(message.frame.bytes.size, bytes.size);
    assert_memory_equal(message.frame.bytes.text, bytes.text, bytes.size);
    assert_int_equal(message.frame.time_ns, time_ns);
    assert_int_equal(message.has_time, time_ns != NOW_NS);
}

static void accepts(void **state) {
    const struct accepted *row = *state;

    assert_int_equal(parse(row->text, 0), QRES_OK);
    expect_frame(cell("node-1"), cell(FRAME), row->time_ns);
}

static void ignores_or_refuses(void **state) {
    const struct other *row = *state;

    assert_int_equal(parse(row->text, 0), row->result);
    assert_int_equal(fault.result, row->result < 0 ? row->result : 0);
    assert_non_null(strstr(fault.reason, row->reason));
}

static void filters_events_by_port(void **state) {
    (void)state;
    assert_int_equal(parse(TTN(TTN_DATA), 7), QRES_OK);
    assert_int_equal(parse(TTN(TTN_DATA), 8), UPLINK_IGNORED);
    assert_int_equal(parse(CHIRP(CHIRP_DATA), 8), UPLINK_IGNORED);
    assert_int_equal(parse("node-1 " HEX, 8), QRES_OK);
}

static void refuses_oversized_fields(void **state) {
    char text[8192];

    (void)state;
    (void)snprintf(text, sizeof text, "node-1 %0516d", 0);
    assert_int_equal(parse(text, 0), QRES_E_DATA);
    (void)snprintf(text, sizeof text, "%065d " HEX, 0);
    assert_int_equal(parse(text, 0), QRES_E_DATA);
    (void)snprintf(text, sizeof text, CHIRP("'fPort':7,'data':'%0342d'"), 0);
    assert_int_equal(parse(text, 0), QRES_E_DATA);
    (void)snprintf(text, sizeof text, CHIRP("'fPort':7,'data':'%04000d'"), 0);
    assert_int_equal(parse(text, 0), QRES_E_DATA);
    memset(text, 0, 260);
    text[0] = 'a';
    assert_int_equal(parse_datagram(text, 260), QRES_E_DATA);
}

static void detects_damaged_datagrams(void **state) {
    uint8_t datagram[] = "node-1\0" FRAME "\x20\x5b";
    const size_t size = sizeof datagram - 1;

    (void)state;
    assert_int_equal(parse_datagram(datagram, size), QRES_OK);
    expect_frame(cell("node-1"), cell(FRAME), NOW_NS);
    for (size_t bit = 0; bit < 8 * size; bit++) {
        datagram[bit / 8] ^= (uint8_t)(1u << bit % 8);
        assert_true(parse_datagram(datagram, size) < 0);
        datagram[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    for (size_t part = 1; part < size; part++) {
        assert_true(parse_datagram(datagram, part) < 0);
    }
    assert_int_equal(parse_datagram("node-1 " HEX, sizeof "node-1 " HEX), 0);
}

static void writes_known_messages(void **state) {
    const struct uplink_frame frame = {
        .device = cell("node-1"), .bytes = cell(FRAME), .time_ns = NOON_NS};
    const char *expected =
        "2026-03-01T12:00:00Z node-1 " HEX
        "{\"time\":\"2026-03-01T12:00:00Z\",\"deviceInfo\":{\"devEui\":"
        "\"node-1\"},\"fPort\":1,\"data\":\"+//+AQ==\"}";
    struct qres_buffer out = {0};

    (void)state;
    assert_false(uplink_message_write(&frame, UPLINK_FORMAT_TIMED_LINE, &out));
    assert_false(uplink_message_write(&frame, UPLINK_FORMAT_CHIRPSTACK, &out));
    assert_int_equal(out.size, strlen(expected));
    assert_memory_equal(out.data, expected, out.size);
    qres_buffer_free(&out);
}

static void parses_what_it_writes(void **state) {
    enum uplink_message_format format =
        (enum uplink_message_format)(size_t)*state;
    bool has_time =
        format != UPLINK_FORMAT_LINE && format != UPLINK_FORMAT_DATAGRAM;
    uint8_t device[UPLINK_DEVICE_NAME_MAX];
    uint8_t bytes[UPLINK_FRAME_MAX];
    uint64_t seed = 1;

    for (size_t size = 1; size <= UPLINK_FRAME_MAX; size++) {
        const struct uplink_frame frame = {
            .device = {device, 1 + size % sizeof device},
            .bytes = {bytes, size},
            .time_ns = (int64_t)(random_wide(&seed) >> 2) + NOW_NS + 1};
        struct qres_buffer out = {0};

        for (size_t i = 0; i < sizeof bytes; i++) {
            device[i % sizeof device] = (uint8_t)('!' + random_u64(&seed) % 94);
            bytes[i] = (uint8_t)random_u64(&seed);
        }
        device[0] = size % 2 != 0 ? '{' : device[0];
        assert_int_equal(uplink_message_write(&frame, format, &out), QRES_OK);
        assert_int_equal(parse_datagram(out.data, out.size), QRES_OK);
        qres_buffer_free(&out);
        expect_frame(frame.device, frame.bytes,
                     has_time ? frame.time_ns : NOW_NS);
    }
}

int main(void) {
    static const char *const formats[] = {
        "round trip of lines", "round trip of timed lines",
        "round trip of datagrams", "round trip of The Things Stack",
        "round trip of ChirpStack"};
    static struct rows rows;

    ROWS_TABLE(&rows, accepts, accepted);
    ROWS_TABLE(&rows, ignores_or_refuses, others);
    ROWS_TEST(&rows, filters_events_by_port);
    ROWS_TEST(&rows, refuses_oversized_fields);
    ROWS_TEST(&rows, detects_damaged_datagrams);
    ROWS_TEST(&rows, writes_known_messages);
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        rows_add(&rows, formats[i], parses_what_it_writes, (void *)i);
    }
    return rows_run("frames", &rows);
}
