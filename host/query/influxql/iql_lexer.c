/*
 * iql_lexer.c: splits InfluxQL into tokens.
 *
 * Module: query/influxql.
 */
#include "iql_syntax.h"
#include "series_run.h"

#include <stdlib.h>

int64_t influxql_unit(struct qres_cell name) {
    static const struct {
        const char *name;
        int64_t ns;
    } units[] = {{"ns", 1},
                 {"n", 1},
                 {"u", 1000},
                 {"us", 1000},
                 {"\xc2\xb5", 1000},
                 {"ms", 1000000},
                 {"s", SERIES_SECOND_NS},
                 {"m", HOUR_NS / 60},
                 {"h", HOUR_NS},
                 {"d", DAY_NS},
                 {"w", 7 * DAY_NS}};

    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (qres_cell_compare(name, qres_cell_of(units[i].name)) == 0) {
            return units[i].ns;
        }
    }
    return 0;
}

/* 0 beyond the end. */
static uint8_t peek(const struct iql_lexer *lexer, size_t ahead) {
    return lexer->end + ahead < lexer->source.size
               ? lexer->source.text[lexer->end + ahead]
               : 0;
}

static bool has_pair(const struct iql_lexer *lexer, const char pair[2]) {
    return peek(lexer, 0) == (uint8_t)pair[0] &&
           peek(lexer, 1) == (uint8_t)pair[1];
}

static bool is_letter(uint8_t byte) {
    return ((byte | 0x20) >= 'a' && (byte | 0x20) <= 'z') || byte == '_' ||
           byte >= 0x80;
}

static struct qres_cell text_since(const struct iql_lexer *lexer,
                                   size_t start) {
    return (struct qres_cell){lexer->source.text + start, lexer->end - start};
}

void iql_unexpected(struct iql_lexer *lexer, const char *expected) {
    struct qres_cell found = lexer->start == lexer->end
                                 ? qres_cell_of("EOF")
                                 : text_since(lexer, lexer->start);
    unsigned line = 1;
    unsigned column = 1;

    for (size_t i = 0; i < lexer->start && iql_is_ok(lexer->query); i++) {
        uint8_t byte = lexer->source.text[i];

        line += byte == '\n';
        column = byte == '\n' ? 1 : column + ((byte & 0xc0) != 0x80);
    }
    if (found.text[0] == '$' && lexer->token == IQL_TOKEN_SYMBOL) {
        iql_fail(lexer->query,
                 "error parsing query: missing parameter or "
                 "dashboard variable "
                 "%.*s at line %u, char %u; send its value in params",
                 IQL_SHOWN(found), line, column);
    }
    iql_fail(lexer->query,
             "error parsing query: found %.*s, expected %s at line %u, char %u",
             IQL_SHOWN(found), expected, line, column);
    lexer->token = IQL_TOKEN_END;
}

/* Returns whether there was a space or a comment. */
static bool skip_space(struct iql_lexer *lexer) {
    lexer->start = lexer->end;
    if (has_pair(lexer, "--")) {
        while (peek(lexer, 0) != 0 && peek(lexer, 0) != '\n') {
            lexer->end++;
        }
    } else if (has_pair(lexer, "/*")) {
        for (lexer->end += 2; !has_pair(lexer, "*/"); lexer->end++) {
            if (peek(lexer, 0) == 0) {
                iql_unexpected(lexer, "the end of the comment");
                return false;
            }
        }
        lexer->end += 2;
    } else {
        lexer->end +=
            peek(lexer, 0) != 0 && strchr(" \t\r\n", peek(lexer, 0)) != NULL;
    }
    return lexer->end != lexer->start;
}

/* Returns the text up to the closing delimiter, with its escapes. */
static struct qres_cell scan_delimited(struct iql_lexer *lexer,
                                       uint8_t delimiter) {
    size_t start = lexer->end;

    while (peek(lexer, 0) != delimiter) {
        if (peek(lexer, 0) == 0 || peek(lexer, 0) == '\n') {
            iql_unexpected(lexer, delimiter == '/' ? "a closing slash"
                                                   : "a closing quote");
            return qres_cell_of("");
        }
        lexer->end += peek(lexer, 0) == '\\' && peek(lexer, 1) != 0 ? 2 : 1;
    }
    return (struct qres_cell){lexer->source.text + start, lexer->end++ - start};
}

static void scan_quoted(struct iql_lexer *lexer) {
    uint8_t quote = lexer->source.text[lexer->end++];
    struct qres_cell raw = scan_delimited(lexer, quote);
    uint8_t *text = iql_allocate(lexer->query, raw.size + 1, NULL);
    size_t size = 0;

    for (size_t i = 0; text != NULL && i < raw.size; i++) {
        uint8_t byte = raw.text[i];

        if (byte == '\\') {
            byte = raw.text[++i];
            if (strchr("n\\'\"", byte) == NULL) {
                iql_unexpected(lexer,
                               "n, a quote or a backslash after a backslash");
            }
            byte = byte == 'n' ? '\n' : byte;
        }
        text[size++] = byte;
    }
    lexer->token = quote == '"' ? IQL_TOKEN_QUOTED : IQL_TOKEN_STRING;
    lexer->text = (struct qres_cell){text, size};
}

/* Returns false if the number has more than 64 bits. */
static bool scan_digits(struct iql_lexer *lexer, uint64_t *number) {
    bool fits = true;

    for (*number = 0; is_ascii_digit(peek(lexer, 0)); lexer->end++) {
        unsigned digit = peek(lexer, 0) - (unsigned)'0';

        fits = fits && *number <= (UINT64_MAX - digit) / 10;
        *number = fits ? 10 * *number + digit : UINT64_MAX;
    }
    return fits;
}

/* A duration may have several parts, as in 1h30m. */
static void scan_duration(struct iql_lexer *lexer) {
    int64_t total = 0;

    lexer->token = IQL_TOKEN_DURATION;
    for (lexer->end = lexer->start; is_ascii_digit(peek(lexer, 0));) {
        uint64_t count;
        size_t start;
        int64_t unit;

        (void)scan_digits(lexer, &count);
        for (start = lexer->end; is_letter(peek(lexer, 0));) {
            lexer->end++;
        }
        unit = influxql_unit(text_since(lexer, start));
        if (unit == 0 || count > (uint64_t)((INT64_MAX - total) / unit)) {
            iql_unexpected(
                lexer,
                "a duration below 292 years in ns, u, ms, s, m, h, d or w");
            return;
        }
        total += (int64_t)count * unit;
    }
    lexer->value = value_of_integer(total);
}

static void scan_number(struct iql_lexer *lexer) {
    uint64_t number;
    bool fits = scan_digits(lexer, &number);

    lexer->token = IQL_TOKEN_NUMBER;
    if (peek(lexer, 0) == '.') {
        struct qres_cell copy;

        lexer->end++;
        (void)scan_digits(lexer, &number);
        copy = iql_copy(lexer->query, text_since(lexer, lexer->start));
        lexer->value = value_of_real(strtod((const char *)copy.text, NULL));
    } else if (is_letter(peek(lexer, 0))) {
        scan_duration(lexer);
    } else if (fits) {
        lexer->value.type =
            number > INT64_MAX ? SERIES_UNSIGNED : SERIES_INTEGER;
        lexer->value.natural = number;
    } else {
        iql_unexpected(lexer, "an integer of at most 64 bits");
    }
}

static void scan_word_or_symbol(struct iql_lexer *lexer) {
    static const char *const pairs[] = {"::", "<=", ">=", "<>",
                                        "!=", "=~", "!~"};
    uint8_t first = peek(lexer, 0);
    size_t size = 1;

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        size += has_pair(lexer, pairs[i]);
    }
    while (
        (is_letter(first) || first == '$') &&
        (is_letter(peek(lexer, size)) || is_ascii_digit(peek(lexer, size)))) {
        size++;
    }
    lexer->end += size;
    lexer->token = is_letter(first) ? IQL_TOKEN_WORD : IQL_TOKEN_SYMBOL;
    lexer->text = text_since(lexer, lexer->start);
}

/* $NAME or $"NAME". Without a value, it is a symbol that nothing accepts. */
static void scan_parameter(struct iql_lexer *lexer) {
    const struct iql_bound_value *bound;
    struct qres_cell name;

    scan_word_or_symbol(lexer);
    name = text_since(lexer, lexer->start + 1);
    if (name.size == 0 && peek(lexer, 0) == '"') {
        scan_quoted(lexer);
        name = lexer->text;
    }
    bound = iql_is_ok(lexer->query) ? iql_find_bound(lexer, name) : NULL;
    if (bound == NULL) {
        lexer->token = IQL_TOKEN_SYMBOL;
        lexer->text = text_since(lexer, lexer->start);
    } else if (bound->token == IQL_TOKEN_END) {
        iql_fail(lexer->query,
                 "error parsing query: unable to bind parameter %.*s; expected "
                 "a string without NUL, a 64-bit number, true or false",
                 IQL_SHOWN(name));
    } else {
        lexer->token = bound->token;
        lexer->text = bound->text;
        lexer->value = bound->value;
    }
}

void iql_next(struct iql_lexer *lexer) {
    uint8_t first;

    while (skip_space(lexer)) {
    }
    first = peek(lexer, 0);
    if (first == '"' || first == '\'') {
        scan_quoted(lexer);
    } else if (is_ascii_digit(first) ||
               (first == '.' && is_ascii_digit(peek(lexer, 1)))) {
        scan_number(lexer);
    } else if (first == '$') {
        scan_parameter(lexer);
    } else if (lexer->end != lexer->source.size) {
        scan_word_or_symbol(lexer);
    }
    if (lexer->start == lexer->end || !iql_is_ok(lexer->query)) {
        lexer->token = IQL_TOKEN_END;
    }
}

bool iql_is_at(const struct iql_lexer *lexer, const char *text) {
    return (lexer->token == IQL_TOKEN_WORD ||
            lexer->token == IQL_TOKEN_SYMBOL) &&
           iql_is_ok(lexer->query) && scalar_is_word(lexer->text, text);
}

bool iql_accept(struct iql_lexer *lexer, const char *text) {
    if (!iql_is_at(lexer, text)) {
        return false;
    }
    iql_next(lexer);
    return true;
}

void iql_expect(struct iql_lexer *lexer, const char *text) {
    if (!iql_accept(lexer, text)) {
        iql_unexpected(lexer, text);
    }
}

struct qres_cell iql_identifier(struct iql_lexer *lexer) {
    static const char *const reserved[] = {
        "AND", "AS", "BY",    "FROM",   "GROUP",  "INTO",    "LIMIT", "OFFSET",
        "ON",  "OR", "ORDER", "SELECT", "SLIMIT", "SOFFSET", "WHERE", "WITH"};
    bool is_identifier =
        lexer->token == IQL_TOKEN_WORD || lexer->token == IQL_TOKEN_QUOTED;
    struct qres_cell name;

    for (size_t i = 0; i < sizeof reserved / sizeof reserved[0]; i++) {
        is_identifier = is_identifier && !iql_is_at(lexer, reserved[i]);
    }
    if (!is_identifier) {
        iql_unexpected(lexer, "an identifier");
        return qres_cell_of("");
    }
    name = iql_copy(lexer->query, lexer->text);
    iql_next(lexer);
    return name;
}

struct qres_cell iql_pattern(struct iql_lexer *lexer) {
    struct qres_cell pattern;

    if (!iql_is_at(lexer, "/")) {
        iql_unexpected(lexer, "a regular expression");
        return qres_cell_of("");
    }
    pattern = iql_copy(lexer->query, scan_delimited(lexer, '/'));
    iql_next(lexer);
    return pattern;
}
