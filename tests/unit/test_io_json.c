/*
 * test_io_json.c: finds values of JSON, and none where there is none.
 *
 * Tests: host room io, "JSON lookup" in base_json.h and "JSON writer" in
 * base_json.h.
 */
#include "base_json.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "rows.h"

static const char answer[] =
    "{\"pid\": 7, \"text\": \"a \\\"pid\\\": 8, {[\", \"node\": {\"pid\": 9,\n"
    " \"list\": [ {\"x\": [1, 2]}, {\"x\": []} , -3 ], \"none\": null},"
    "\"on\":true}";

static void finds_members(void **state) {
    const char *node = json_member(answer, "node");

    (void)state;
    assert_true(json_number(answer, "pid") == 7);
    assert_true(json_number(node, "pid") == 9);
    assert_true(json_member(answer, "list") == NULL); /* one level only */
    assert_true(json_member(answer, "pi") == NULL);
    assert_true(json_is(json_member(answer, "on"), "true"));
    assert_true(json_is(json_member(node, "none"), "null"));
    assert_true(!json_is(json_member(answer, "off"), "true"));
    assert_true(!json_is(json_member(answer, "on"), "tru"));
    assert_true(json_member(json_member(answer, "text"), "pid") == NULL);
}

static void walks_arrays(void **state) {
    const char *list = json_member(json_member(answer, "node"), "list");
    const char *item = json_next(list, NULL);
    const char *inner = json_member(item, "x");

    (void)state;
    assert_true(strncmp(json_next(inner, NULL), "1", 1) == 0);
    assert_true(strncmp(json_next(inner, json_next(inner, NULL)), "2", 1) == 0);
    item = json_next(list, item);
    assert_true(json_next(json_member(item, "x"), NULL) == NULL);
    item = json_next(list, item);
    assert_true(item != NULL && strncmp(item, "-3", 2) == 0);
    assert_true(json_next(list, item) == NULL);
}

/* An answer that was cut off is not read beyond its end. */
static void survives_every_cut(void **state) {
    (void)state;
    for (size_t size = 0; size < sizeof answer; size++) {
        char *cut = strndup(answer, size);
        const char *node = json_member(cut, "node");
        const char *list = json_member(node, "list");
        const char *item = NULL;
        unsigned items = 0;

        do {
            item = json_next(list, item);
            items += item != NULL;
        } while (item != NULL);
        assert_true(items <= 3);
        assert_true(json_number(cut, "pid") == (size > 8 ? 7 : 0));
        free(cut);
    }
}

static void finds_what_was_written(void **state) {
    char *text = NULL;
    size_t size = 0;
    struct json json = {.to = open_memstream(&text, &size)};

    (void)state;
    json_open(&json, NULL, '{');
    json_open(&json, "none", '[');
    json_close(&json, ']');
    json_open(&json, "list", '[');
    json_text(&json, NULL, "a\"b\n");
    json_bool(&json, NULL, 1);
    json_close(&json, ']');
    json_real(&json, "nan", (double)NAN, 2);
    json_real(&json, "real", 2.5, 2);
    json_count(&json, "count", 7);
    json_close(&json, '}');
    assert_true(fclose(json.to) == 0);
    assert_string_equal(text, "{\n  \"none\": [],\n  \"list\": [\n"
                              "    \"a\\\"b\\u000a\",\n    true\n  ],\n"
                              "  \"nan\": null,\n  \"real\": 2.50,\n"
                              "  \"count\": 7\n}\n");
    assert_true(json_number(text, "count") == 7);
    free(text);
}

static void writes_compact_values(void **state) {
    static const uint8_t bytes[] = {0x0f, 0xa0};
    char text[512] = "";
    struct json json = {.memory = text, .memory_size = sizeof text - 1};

    (void)state;
    json_open(&json, NULL, '[');
    json_open_compact(&json, NULL, '{');
    json_open(&json, "a\"", '[');
    json_integer(&json, NULL, INT64_MIN);
    json_count_or_null(&json, NULL, false, 1);
    json_text(&json, NULL, NULL);
    json_close(&json, ']');
    json_hex(&json, "hex", bytes, sizeof bytes);
    json_bytes(&json, "text", "\0\xff", 2);
    json_close(&json, '}');
    json_open(&json, NULL, '[');
    json_exact(&json, NULL, 1.0000000000000002);
    json_exact(&json, NULL, (double)INFINITY);
    json_approximate(&json, NULL, 1e-6);
    json_close(&json, ']');
    json_close(&json, ']');
    json_open_compact(&json, NULL, '{');
    json_close(&json, '}');
    assert_string_equal(
        text,
        "[\n  {\"a\\\"\": [-9223372036854775808, null, null], "
        "\"hex\": \"0fa0\", \"text\": \"\\u0000\\ufffd\"},\n"
        "  [\n    1.0000000000000002,\n    null,\n    1e-06\n  ]\n]\n{}\n");
    assert_int_equal(json.size, strlen(text));
}

/* Escapes fall on every position around the writer's internal buffer. */
static void writes_long_strings(void **state) {
    uint8_t plain[600];
    char expected[JSON_QUOTE_BOUND(sizeof plain)];
    char text[sizeof expected];

    (void)state;
    for (size_t letters = 0; letters < sizeof plain; letters++) {
        struct json json = {.memory = text, .memory_size = sizeof text};

        memset(plain, 1, sizeof plain);
        memset(plain, 'a', letters);
        json_bytes(&json, NULL, plain, sizeof plain);
        assert_int_equal(json.size, json_quote(plain, sizeof plain, expected));
        assert_memory_equal(text, expected, json.size);
    }
}

static void prints_texts(void **state) {
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);

    (void)state;
    json_print(json_member(answer, "text"), out);
    json_print(json_member(answer, "pid"), out);
    json_print(NULL, out);
    assert_true(fclose(out) == 0);
    assert_string_equal(text, "a \"pid\": 8, {[");
    free(text);
}

int main(void) {
    struct rows rows = {0};

    ROWS_TEST(&rows, finds_members);
    ROWS_TEST(&rows, walks_arrays);
    ROWS_TEST(&rows, survives_every_cut);
    ROWS_TEST(&rows, finds_what_was_written);
    ROWS_TEST(&rows, writes_compact_values);
    ROWS_TEST(&rows, writes_long_strings);
    ROWS_TEST(&rows, prints_texts);
    return rows_run("io", &rows);
}
