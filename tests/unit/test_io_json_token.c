/*
 * test_io_json_token.c: spans of JSON values, and decoded strings.
 *
 * Tests: module base/json, "JSON token" in base_json.h.
 */
#include "base_json.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rows.h"

static struct qres_cell cell(const char *text) {
    return (struct qres_cell){(const uint8_t *)text, strlen(text)};
}

static const struct {
    const char *name;
    const char *body;
    const char *decoded;
} strings[] = {
    {"no escapes", "K\xc3\xbc", "K\xc3\xbc"},
    {"short escapes", "\\\"\\\\\\/\\b\\f\\n\\r\\t", "\"\\/\b\f\n\r\t"},
    {"one to three bytes", "\\u0041\\u00fC\\u20ac", "A\xc3\xbc\xe2\x82\xac"},
    {"a surrogate pair", "\\ud83d\\ude00", "\xf0\x9f\x98\x80"},
    {"the last code point", "\\udbff\\udfff", "\xf4\x8f\xbf\xbf"},
    {"a lone high surrogate", "\\ud83d\\u0041", "\xef\xbf\xbd\x41"},
    {"a lone low surrogate", "\\ude00\\ude00", "\xef\xbf\xbd\xef\xbf\xbd"},
    {"an escaped backslash before u", "\\\\u0041", "\\u0041"},
    {"invalid escapes", "\\x\\u12g4\\u12\\", "\\x\\u12g4\\u12\\"},
};

static void unescapes_in_place(void **state) {
    size_t i = (size_t)*state;
    char *text = strdup(strings[i].body);

    text[json_token_unescape(cell(text), (uint8_t *)text)] = '\0';
    assert_string_equal(text, strings[i].decoded);
    free(text);
}

static const struct {
    const char *name;
    const char *object;
    const char *members; /* before|key|colon|value; and then the rest */
} objects[] = {
    {"white space", " { \"a\" :\t1 ,\"b\":\"}\\\"\" } ",
     " { |\"a\"| :\t|1; ,|\"b\"|:|\"}\\\"\"; } "},
    {"containers", "{\"a\":{\"b\":[1,\"]\"]},\"c\":[]}",
     "{|\"a\"|:|{\"b\":[1,\"]\"]};,|\"c\"|:|[];}"},
    {"bare words", "{\"a\":NaN,\"t\":10:15}",
     "{|\"a\"|:|NaN;,|\"t\"|:|10:15;}"},
    {"no members", "{}", "{}"},
    {"no value", "{\"a\":1,\"b\":}", "{|\"a\"|:|1;,\"b\":}"},
    {"a truncated string", "{\"a\":\"x\\", "{\"a\":\"x\\"},
    {"a truncated array", "{\"a\":[[1]", "{\"a\":[[1]"},
    {"not an object", "[\"a\":1]", "[\"a\":1]"},
};

static void finds_member_spans(void **state) {
    size_t i = (size_t)*state;
    struct json_scanner scanner = {.input = cell(objects[i].object)};
    struct json_token_member member;
    char found[128];
    size_t size = 0;

    while (json_token_member(&scanner, &member)) {
        size += (size_t)snprintf(
            found + size, sizeof found - size, "%.*s|%.*s|%.*s|%.*s;",
            (int)member.before.size, member.before.text, (int)member.key.size,
            member.key.text, (int)member.colon.size, member.colon.text,
            (int)member.value.span.size, member.value.span.text);
    }
    (void)snprintf(found + size, sizeof found - size, "%s",
                   objects[i].object + scanner.at);
    assert_string_equal(found, objects[i].members);
}

int main(void) {
    static struct rows rows;

    for (size_t i = 0; i < sizeof strings / sizeof strings[0]; i++) {
        rows_add(&rows, strings[i].name, unescapes_in_place, (void *)i);
    }
    for (size_t i = 0; i < sizeof objects / sizeof objects[0]; i++) {
        rows_add(&rows, objects[i].name, finds_member_spans, (void *)i);
    }
    return rows_run("io", &rows);
}
