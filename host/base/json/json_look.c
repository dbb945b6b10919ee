/*
 * json_look.c: looks up members and array items in a NUL-terminated text.
 *
 * Module: base/json.
 */
#include "base_json.h"

#include <stdlib.h>
#include <string.h>

static struct json_scanner scan_string(const char *text) {
    return (struct json_scanner){
        .input = {(const uint8_t *)text, text != NULL ? SIZE_MAX : 0}};
}

const char *json_member(const char *object, const char *key) {
    struct json_scanner scanner = scan_string(object);
    struct json_token_member member;
    size_t size = strlen(key);

    while (json_token_member(&scanner, &member)) {
        if (member.key.size == size + 2 &&
            memcmp(member.key.text + 1, key, size) == 0) {
            return (const char *)member.value.span.text;
        }
    }
    return NULL;
}

const char *json_next(const char *array, const char *item) {
    struct json_scanner scanner = scan_string(item != NULL ? item : array);
    struct json_token next;

    if (item != NULL) {
        (void)json_token_value(&scanner);
    }
    if (json_token_next(&scanner).kind !=
        (item != NULL ? JSON_TOKEN_COMMA : JSON_TOKEN_ARRAY)) {
        return NULL;
    }
    next = json_token_value(&scanner);
    return next.kind != JSON_TOKEN_END ? (const char *)next.span.text : NULL;
}

long long json_number(const char *object, const char *key) {
    const char *value = json_member(object, key);

    return value == NULL ? 0 : strtoll(value, NULL, 10);
}

bool json_is(const char *value, const char *word) {
    struct json_scanner scanner = scan_string(value);
    struct json_token token = json_token_next(&scanner);
    size_t quotes = token.kind == JSON_TOKEN_STRING;
    size_t size = strlen(word);

    return token.kind != JSON_TOKEN_END &&
           token.span.size == size + 2 * quotes &&
           memcmp(token.span.text + quotes, word, size) == 0;
}

/* Escapes of control characters are printed as they are, for terminals. */
void json_print(const char *value, FILE *out) {
    struct json_scanner scanner = scan_string(value);
    struct json_token token = json_token_next(&scanner);
    const uint8_t *text = token.span.text;

    for (size_t i = 1;
         token.kind == JSON_TOKEN_STRING && i + 1 < token.span.size; i++) {
        i += text[i] == '\\' && (text[i + 1] == '"' || text[i + 1] == '\\');
        (void)fputc(text[i], out);
    }
}
