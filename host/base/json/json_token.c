/*
 * json_token.c: splits JSON into tokens, and decodes string escapes.
 *
 * Module: base/json. Syntax: RFC 8259.
 */
#include "base_json_private.h"

#include <string.h>

#include "utf8.h"

#define UNICODE_ESCAPE_SIZE 6 /* \u and four digits */

/* ---- tokens -------------------------------------------------------------- */

static bool is_json_space(uint8_t byte) {
    return byte <= ' ' &&
           (byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n');
}

static enum json_token_kind classify_byte(uint8_t byte) {
    static const uint8_t kinds[256] = {
        [0] = JSON_TOKEN_END,      ['"'] = JSON_TOKEN_STRING,
        ['{'] = JSON_TOKEN_OBJECT, ['}'] = JSON_TOKEN_OBJECT_END,
        ['['] = JSON_TOKEN_ARRAY,  [']'] = JSON_TOKEN_ARRAY_END,
        [':'] = JSON_TOKEN_COLON,  [','] = JSON_TOKEN_COMMA};

    return (enum json_token_kind)kinds[byte];
}

/* The offset of the closing quote, or of the end of the input. */
static size_t find_closing_quote(struct qres_cell input, size_t at) {
    for (uint8_t byte;
         (byte = qres_cell_byte(input, at)) != '"' && byte != 0;) {
        at += byte == '\\' && qres_cell_byte(input, at + 1) != 0 ? 2 : 1;
    }
    return at;
}

/* A colon continues a literal: some devices print times without quotes. */
static size_t find_literal_end(struct qres_cell input, size_t at) {
    for (;; at++) {
        uint8_t byte = qres_cell_byte(input, at);

        if ((uint8_t)(byte - '-') > ':' - '-' &&
            (classify_byte(byte) != JSON_TOKEN_LITERAL ||
             is_json_space(byte))) {
            return at;
        }
    }
}

static inline struct json_token scan_token(struct json_scanner *scanner) {
    struct qres_cell input = scanner->input;
    size_t from = scanner->at;
    struct json_token token = {JSON_TOKEN_END, {input.text, 0}};
    size_t end;

    if (input.size == 0) {
        return token;
    }
    while (is_json_space(qres_cell_byte(input, from))) {
        from++;
    }
    token.kind = classify_byte(qres_cell_byte(input, from));
    end = from + (token.kind != JSON_TOKEN_END);
    if (token.kind == JSON_TOKEN_LITERAL) {
        end = find_literal_end(input, end);
    } else if (token.kind == JSON_TOKEN_STRING) {
        end = find_closing_quote(input, end);
        if (qres_cell_byte(input, end) == '"') {
            end++;
        } else {
            token.kind = JSON_TOKEN_END;
        }
    }
    token.span = (struct qres_cell){input.text + from, end - from};
    scanner->at = end;
    return token;
}

struct json_token json_token_next(struct json_scanner *scanner) {
    return scan_token(scanner);
}

bool json_begins(struct qres_cell text, const char *tokens) {
    struct json_scanner scanner = {.input = text};

    while (*tokens != '\0' &&
           json_token_next(&scanner).kind == classify_byte((uint8_t)*tokens)) {
        tokens++;
    }
    return *tokens == '\0';
}

static bool opens_container(enum json_token_kind kind) {
    return kind == JSON_TOKEN_OBJECT || kind == JSON_TOKEN_ARRAY;
}

static bool begins_value(enum json_token_kind kind) {
    return kind == JSON_TOKEN_STRING || kind == JSON_TOKEN_LITERAL ||
           opens_container(kind);
}

bool json_token_complete(struct json_scanner *scanner,
                         struct json_token *value) {
    size_t from = scanner->at - value->span.size;
    size_t depth = opens_container(value->kind);
    bool is_value = begins_value(value->kind);

    while (depth != 0 && is_value) {
        enum json_token_kind kind = scan_token(scanner).kind;

        depth += opens_container(kind);
        depth -= kind == JSON_TOKEN_OBJECT_END || kind == JSON_TOKEN_ARRAY_END;
        is_value = kind != JSON_TOKEN_END;
    }
    value->kind = is_value ? value->kind : JSON_TOKEN_END;
    value->span.size = scanner->at - from;
    return is_value;
}

struct json_token json_token_value(struct json_scanner *scanner) {
    struct json_token value = scan_token(scanner);

    (void)json_token_complete(scanner, &value);
    return value;
}

static struct qres_cell span_between(const uint8_t *from, const uint8_t *to) {
    return (struct qres_cell){from, (size_t)(to - from)};
}

const char *json_token_item(struct json_scanner *scanner,
                            enum json_token_kind end, bool is_first,
                            struct json_token_member *item) {
    const uint8_t *start = scanner->input.text + scanner->at - is_first;
    bool is_lenient = scanner->syntax == JSON_LENIENT;
    struct json_token *token = &item->value;
    size_t commas = 0;

    *token = scan_token(scanner);
    for (; token->kind == JSON_TOKEN_COMMA &&
           (is_lenient || (!is_first && commas == 0));
         commas++) {
        *token = scan_token(scanner);
    }
    item->before = span_between(start, token->span.text);
    item->key = token->span;
    if (token->kind == end &&
        commas <= (scanner->syntax != JSON_STRICT && !is_first)) {
        return NULL;
    }
    if (commas == 0 && !is_first && !is_lenient) {
        return end == JSON_TOKEN_ARRAY_END ? "',' or ']'" : "',' or '}'";
    }
    if (end == JSON_TOKEN_OBJECT_END) {
        if (token->kind != JSON_TOKEN_STRING) {
            return "a name in double quotes";
        }
        *token = scan_token(scanner);
        if (token->kind != JSON_TOKEN_COLON) {
            return "':'";
        }
        *token = scan_token(scanner);
        item->colon =
            span_between(item->key.text + item->key.size, token->span.text);
    }
    if (is_lenient && (token->kind == JSON_TOKEN_COMMA || token->kind == end)) {
        *token = (struct json_token){JSON_TOKEN_LITERAL, {token->span.text, 0}};
        scanner->at--;
    }
    return begins_value(token->kind) ? NULL : "a value";
}

bool json_token_member(struct json_scanner *scanner,
                       struct json_token_member *member) {
    struct json_scanner ahead = *scanner;
    struct json_token_member next;

    if ((scanner->at == 0 && scan_token(&ahead).kind != JSON_TOKEN_OBJECT) ||
        json_token_item(&ahead, JSON_TOKEN_OBJECT_END, scanner->at == 0,
                        &next) != NULL ||
        !json_token_complete(&ahead, &next.value)) {
        return false;
    }
    *member = next;
    member->before =
        span_between(ahead.input.text + scanner->at, next.key.text);
    *scanner = ahead;
    return true;
}

/* ---- escapes ------------------------------------------------------------- */

/* The UTF-16 code unit of the \u escape at `at`; -1 if there is none. */
static int32_t read_code_unit(struct qres_cell body, size_t at) {
    int32_t unit = 0;

    if (body.size - at < UNICODE_ESCAPE_SIZE || body.text[at] != '\\' ||
        body.text[at + 1] != 'u') {
        return -1;
    }
    for (size_t i = at + 2; i < at + UNICODE_ESCAPE_SIZE; i++) {
        uint8_t digit = (uint8_t)(body.text[i] - '0');
        uint8_t letter = (uint8_t)((body.text[i] | 0x20u) - 'a');

        if (digit > 9 && letter > 5) {
            return -1;
        }
        unit = unit * 16 + (digit <= 9 ? digit : letter + 10);
    }
    return unit;
}

/* The code point that begins with `unit`; *at is after that unit's escape. */
static uint32_t join_surrogates(struct qres_cell body, uint32_t unit,
                                size_t *at) {
    int32_t low;

    if (unit < 0xd800 || unit > 0xdfff) {
        return unit;
    }
    low = read_code_unit(body, *at);
    if (unit > 0xdbff || low < 0xdc00 || low > 0xdfff) {
        return 0xfffd;
    }
    *at += UNICODE_ESCAPE_SIZE;
    return 0x10000 + ((unit - 0xd800) << 10) + ((uint32_t)low - 0xdc00);
}

size_t json_token_unescape(struct qres_cell body, uint8_t *out) {
    static const char letters[] = "\"\\/bfnrt";
    static const char bytes[] = "\"\\/\b\f\n\r\t";
    size_t size = 0;

    for (; size < body.size && body.text[size] != '\\'; size++) {
        out[size] = body.text[size];
    }
    for (size_t at = size; at < body.size;) {
        int32_t unit = read_code_unit(body, at);
        const char *letter =
            body.text[at] == '\\' && at + 1 < body.size
                ? memchr(letters, body.text[at + 1], sizeof letters - 1)
                : NULL;

        if (unit >= 0) {
            at += UNICODE_ESCAPE_SIZE;
            size += utf8_encode(join_surrogates(body, (uint32_t)unit, &at),
                                out + size);
        } else if (letter != NULL) {
            out[size++] = (uint8_t)bytes[letter - letters];
            at += 2;
        } else {
            out[size++] = body.text[at++];
        }
    }
    return size;
}
