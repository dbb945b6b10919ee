/*
 * message_members.c: flattens JSON and CSV into the named values of one row.
 *
 * Module: protocol/message.
 */
#include "message_members.h"

#include <stdio.h>
#include <string.h>

#include "row_reader.h"

#define ESCAPE_SIZE_MAX 6 /* bytes of JSON per decoded byte */

static bool is_space(uint8_t byte) {
    return byte == ' ' || (byte >= '\t' && byte <= '\r');
}

struct qres_cell message_trim(struct qres_cell text) {
    while (text.size != 0 && is_space(text.text[0])) {
        text.text++;
        text.size--;
    }
    while (text.size != 0 && is_space(text.text[text.size - 1])) {
        text.size--;
    }
    return text;
}

static uint8_t level_separator(const struct message_parser *parser) {
    return parser->options.separator == 0 ? '.'
                                          : (uint8_t)parser->options.separator;
}

bool message_name_is(struct qres_cell name, struct qres_cell path,
                     char separator) {
    if (name.size != path.size) {
        return false;
    }
    for (size_t i = 0; i < name.size; i++) {
        if (name.text[i] != path.text[i] &&
            (path.text[i] != '.' ||
             name.text[i] != (separator == 0 ? '.' : (uint8_t)separator))) {
            return false;
        }
    }
    return true;
}

static void clear_members(struct message_parser *parser) {
    parser->members.size = 0;
    parser->scratch.size = 0;
}

static struct qres_cell strip_quotes(struct qres_cell text) {
    return (struct qres_cell){text.text + 1, text.size - 2};
}

/* Appends a member and returns it, or NULL with the reason in `fault`. */
static struct message_member *add_member(struct message_parser *parser,
                                         struct qres_cell name,
                                         struct qres_cell text,
                                         struct fault *fault) {
    struct message_member member = {.name_at = parser->scratch.size,
                                    .name_size = name.size,
                                    .text_size = text.size};
    size_t count = parser->members.size / sizeof member;

    if (count > SERIES_FIELD_COUNT_MAX + SERIES_TAG_COUNT_MAX) {
        (void)fault_set(fault, QRES_E_LIMIT, "a row has more than %d fields",
                        SERIES_FIELD_COUNT_MAX);
        return NULL;
    }
    if (text.size > (size_t)ESCAPE_SIZE_MAX * SERIES_ROW_SIZE_MAX) {
        (void)fault_set(fault, QRES_E_LIMIT,
                        "a value has %zu bytes; the limit for a row is %d",
                        text.size, SERIES_ROW_SIZE_MAX);
        return NULL;
    }
    /* The last byte ensures that even empty names and texts have an address. */
    if (qres_buffer_put(&parser->scratch, name.text, name.size) != QRES_OK ||
        qres_buffer_put(&parser->scratch, text.text, text.size) != QRES_OK ||
        qres_buffer_put(&parser->scratch, "", 1) != QRES_OK ||
        qres_buffer_put(&parser->members, &member, sizeof member) != QRES_OK) {
        (void)fault_code(fault, QRES_E_MEMORY);
        return NULL;
    }
    return (struct message_member *)(void *)parser->members.data + count;
}

static uint8_t *writable_text(struct message_parser *parser,
                              const struct message_member *member) {
    return parser->scratch.data + member->name_at + member->name_size;
}

int message_members_from_word(struct message_parser *parser,
                              struct qres_cell name, struct qres_cell word,
                              struct fault *fault) {
    clear_members(parser);
    return add_member(parser, name, word, fault) == NULL ? fault->result
                                                         : QRES_OK;
}

/* ---- JSON --------------------------------------------------------------- */

/* An object or array that has not ended yet. */
struct level {
    size_t path_size;
    unsigned count; /* of its members or elements so far */
    bool is_array;
};

struct walk {
    struct message_parser *parser;
    struct json_scanner *scanner;
    struct fault *fault;
    struct level levels[MESSAGE_DEPTH_MAX];
    unsigned depth;
    unsigned array_depth;
    size_t parent_size;
    size_t path_size;
    uint8_t path[(ESCAPE_SIZE_MAX + 1) * (SERIES_NAME_MAX + 1)];
};

static int check_name_size(size_t size, struct fault *fault) {
    return size <= SERIES_NAME_MAX
               ? QRES_OK
               : fault_set(fault, QRES_E_LIMIT,
                           "a field name has %zu bytes; the limit is %d", size,
                           SERIES_NAME_MAX);
}

int message_syntax_error(const struct json_scanner *scanner,
                         struct json_token found, const char *expected,
                         struct fault *fault) {
    if (found.kind == JSON_TOKEN_END && scanner->at >= scanner->input.size) {
        return fault_set(fault, QRES_E_DATA,
                         "invalid JSON: expected %s, but the text ends",
                         expected);
    }
    return fault_set(fault, QRES_E_DATA,
                     "invalid JSON at byte %zu: expected %s",
                     scanner->at - found.span.size + 1, expected);
}

static int add_leaf(struct walk *walk, struct json_token token) {
    bool is_quoted = token.kind == JSON_TOKEN_STRING;
    struct qres_cell text = is_quoted ? strip_quotes(token.span) : token.span;
    struct message_member *member = add_member(
        walk->parser, (struct qres_cell){walk->path, walk->path_size}, text,
        walk->fault);

    if (member == NULL) {
        return walk->fault->result;
    }
    member->parent_size = walk->parent_size;
    member->is_string = token.kind != JSON_TOKEN_LITERAL;
    member->is_in_array = walk->array_depth != 0;
    if (is_quoted && memchr(text.text, '\\', text.size) != NULL) {
        member->text_size =
            json_token_unescape(text, writable_text(walk->parser, member));
    }
    return QRES_OK;
}

/* Adds the container that begins at `start` as one member. */
static int add_container(struct walk *walk, size_t start) {
    struct json_token token;

    walk->scanner->at = start;
    token = json_token_value(walk->scanner);
    return token.kind == JSON_TOKEN_END
               ? message_syntax_error(walk->scanner, token, "a closing bracket",
                                      walk->fault)
               : add_leaf(walk, token);
}

static bool is_long_array(struct json_scanner ahead) {
    for (int i = 0; i < MESSAGE_ARRAY_MAX; i++) {
        if (json_token_value(&ahead).kind == JSON_TOKEN_END ||
            json_token_next(&ahead).kind != JSON_TOKEN_COMMA) {
            return false;
        }
    }
    return json_token_next(&ahead).kind != JSON_TOKEN_ARRAY_END;
}

/* Adds the value that begins with `token`, or enters it. */
static int visit_value(struct walk *walk, struct json_token token) {
    bool is_array = token.kind == JSON_TOKEN_ARRAY;

    if (token.kind == JSON_TOKEN_LITERAL || token.kind == JSON_TOKEN_STRING) {
        return add_leaf(walk, token);
    }
    if (!is_array && token.kind != JSON_TOKEN_OBJECT) {
        return message_syntax_error(walk->scanner, token, "a value",
                                    walk->fault);
    }
    if (walk->depth == MESSAGE_DEPTH_MAX ||
        (is_array && is_long_array(*walk->scanner))) {
        return add_container(walk, walk->scanner->at - 1);
    }
    walk->levels[walk->depth++] =
        (struct level){.path_size = walk->path_size, .is_array = is_array};
    walk->array_depth += is_array;
    return QRES_OK;
}

/* Names a member or element of the innermost container. Decodes escapes. */
static int set_path(struct walk *walk, struct qres_cell name) {
    walk->path_size = walk->levels[walk->depth - 1].path_size;
    if (walk->path_size != 0) {
        walk->path[walk->path_size++] = level_separator(walk->parser);
    }
    walk->parent_size = walk->path_size;
    walk->path_size +=
        name.size > (size_t)ESCAPE_SIZE_MAX * SERIES_NAME_MAX
            ? name.size
            : json_token_unescape(name, walk->path + walk->path_size);
    return check_name_size(walk->path_size, walk->fault);
}

static int visit_element(struct walk *walk, unsigned index,
                         struct json_token token) {
    char digits[12];
    int size = snprintf(digits, sizeof digits, "%u", index);
    int result = set_path(
        walk, (struct qres_cell){(const uint8_t *)digits, (size_t)size});

    return result != QRES_OK ? result : visit_value(walk, token);
}

static int visit_member(struct walk *walk, struct json_token key) {
    struct json_token colon;
    int result;

    if (key.kind != JSON_TOKEN_STRING) {
        return message_syntax_error(walk->scanner, key,
                                    "a name in double quotes", walk->fault);
    }
    colon = json_token_next(walk->scanner);
    if (colon.kind != JSON_TOKEN_COLON) {
        return message_syntax_error(walk->scanner, colon, "':'", walk->fault);
    }
    result = set_path(walk, strip_quotes(key.span));
    return result != QRES_OK
               ? result
               : visit_value(walk, json_token_next(walk->scanner));
}

/* Continues or leaves the innermost container, which may end with a comma. */
static int visit_next(struct walk *walk) {
    struct level *level = &walk->levels[walk->depth - 1];
    enum json_token_kind end =
        level->is_array ? JSON_TOKEN_ARRAY_END : JSON_TOKEN_OBJECT_END;
    struct json_token token = json_token_next(walk->scanner);
    unsigned index = level->count++;

    if (index != 0 && token.kind == JSON_TOKEN_COMMA) {
        token = json_token_next(walk->scanner);
    } else if (index != 0 && token.kind != end) {
        return message_syntax_error(
            walk->scanner, token, level->is_array ? "',' or ']'" : "',' or '}'",
            walk->fault);
    }
    if (token.kind == end) {
        walk->array_depth -= level->is_array;
        walk->depth--;
        return QRES_OK;
    }
    return level->is_array ? visit_element(walk, index, token)
                           : visit_member(walk, token);
}

int message_members_from_json(struct message_parser *parser,
                              struct json_scanner *scanner,
                              struct qres_cell name, struct fault *fault) {
    struct walk walk = {.parser = parser, .scanner = scanner, .fault = fault};
    int result = check_name_size(name.size, fault);

    clear_members(parser);
    if (result != QRES_OK) {
        return result;
    }
    if (name.size != 0) {
        memcpy(walk.path, name.text, name.size);
    }
    walk.path_size = name.size;
    result = visit_value(&walk, json_token_next(scanner));
    while (result == QRES_OK && walk.depth != 0) {
        result = visit_next(&walk);
    }
    return result;
}

/* ---- CSV ---------------------------------------------------------------- */

struct qres_cell message_unquote(struct qres_cell cell, uint8_t *out) {
    size_t size = 0;

    if (!qres_row_is_quoted(cell)) {
        memmove(out, cell.text, cell.size);
        return (struct qres_cell){out, cell.size};
    }
    for (size_t i = 1; i + 1 < cell.size; i++) {
        i += cell.text[i] == '"';
        out[size++] = cell.text[i];
    }
    return (struct qres_cell){out, size};
}

int message_members_from_csv(struct message_parser *parser,
                             const struct device_message *message,
                             const struct qres_cell header_and_cells[2],
                             struct fault *fault) {
    struct qres_cell header = header_and_cells[0];
    struct qres_cell cells = header_and_cells[1];
    bool has_quoted_numbers = message->has_quoted_numbers;
    struct qres_cell name;
    struct qres_cell cell;

    clear_members(parser);
    for (size_t i = 0; qres_row_next_cell(&cells, ',', &cell); i++) {
        struct message_member *member;

        if (!qres_row_next_cell(&header, ',', &name)) {
            return fault_set(fault, QRES_E_DATA,
                             "a row has more cells than its header row");
        }
        name = message_trim(name);
        cell = message_trim(cell);
        member = add_member(parser, name, cell, fault);
        if (member == NULL) {
            return fault->result;
        }
        member->name_size =
            message_unquote(name, parser->scratch.data + member->name_at).size;
        member->text_size =
            message_unquote(cell, writable_text(parser, member)).size;
        member->is_time = i == 0 && message->is_time_first;
        member->is_string = !has_quoted_numbers && qres_row_is_quoted(cell);
    }
    return QRES_OK;
}
