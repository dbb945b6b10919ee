/*
 * message_members.c: flattens JSON and CSV into the named values of one row.
 *
 * Module: protocol/ingest.
 */
#include "protocol_ingest_private.h"

#include <string.h>

#include "base_collections.h"
#include "base_json.h"
#include "text_csv.h"

#define ESCAPE_SIZE_MAX 6 /* bytes of JSON per decoded byte */

struct qres_cell message_trim(struct qres_cell text) {
    return qres_cell_trim(text, " \t\n\v\f\r", " \t\n\v\f\r");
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

struct walk {
    struct message_parser *parser;
    struct fault *fault;
    struct json_leaves leaves;
    size_t prefix_sizes[MESSAGE_DEPTH_MAX]; /* of the paths at each depth */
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
    member->is_in_array = walk->leaves.arrays != 0;
    if (is_quoted && memchr(text.text, '\\', text.size) != NULL) {
        member->text_size =
            json_token_unescape(text, writable_text(walk->parser, member));
    }
    return QRES_OK;
}

/* Whether the value that begins with the scanner's last token is entered. */
static bool is_flattened(const struct json_scanner *scanner,
                         struct json_token token) {
    return token.kind == JSON_TOKEN_OBJECT ||
           (token.kind == JSON_TOKEN_ARRAY &&
            json_count_elements(*scanner, MESSAGE_ARRAY_MAX) <=
                MESSAGE_ARRAY_MAX);
}

static int visit_item(struct walk *walk) {
    struct json_leaves *leaves = &walk->leaves;
    const struct json_token *value = &leaves->path[leaves->depth].value;
    char digits[JSON_INDEX_SIZE];
    struct qres_cell key = json_leaves_key(leaves, leaves->depth, digits);

    walk->path_size = walk->prefix_sizes[leaves->depth];
    if (walk->path_size != 0) {
        walk->path[walk->path_size++] = level_separator(walk->parser);
    }
    walk->parent_size = walk->path_size;
    walk->path_size +=
        key.size > (size_t)ESCAPE_SIZE_MAX * SERIES_NAME_MAX
            ? key.size
            : json_token_unescape(key, walk->path + walk->path_size);
    RETURN_IF_ERROR(check_name_size(walk->path_size, walk->fault));
    if (leaves->depth + 1 < MESSAGE_DEPTH_MAX &&
        is_flattened(&leaves->scanner, *value)) {
        json_leaves_enter(leaves);
        walk->prefix_sizes[leaves->depth] = walk->path_size;
        return QRES_OK;
    }
    return json_leaves_complete(leaves) ? add_leaf(walk, *value) : QRES_OK;
}

int message_members_from_json(struct message_parser *parser,
                              struct json_scanner *scanner,
                              struct qres_cell name, struct fault *fault) {
    struct walk walk; /* too large to clear for each message */
    struct json_leaves *leaves = &walk.leaves;

    walk.parser = parser;
    walk.fault = fault;
    walk.parent_size = 0;
    walk.prefix_sizes[0] = walk.path_size = name.size;
    clear_members(parser);
    RETURN_IF_ERROR(check_name_size(name.size, fault));
    if (name.size != 0) {
        memcpy(walk.path, name.text, name.size);
    }
    scanner->syntax = JSON_TRAILING_COMMAS;
    json_leaves_begin(leaves, *scanner, 0);
    if (is_flattened(&leaves->scanner, leaves->path[0].value)) {
        while (json_leaves_step(leaves)) {
            RETURN_IF_ERROR(visit_item(&walk));
        }
    } else if (json_leaves_complete(leaves)) {
        RETURN_IF_ERROR(add_leaf(&walk, leaves->path[0].value));
    }
    *scanner = leaves->scanner;
    return leaves->expected == NULL
               ? QRES_OK
               : message_syntax_error(scanner,
                                      leaves->path[leaves->depth].value,
                                      leaves->expected, fault);
}

/* ---- CSV ---------------------------------------------------------------- */

struct qres_cell message_unquote(struct qres_cell cell, uint8_t *out) {
    if (qres_row_is_quoted(cell)) {
        return cell_unquote(cell, out);
    }
    memmove(out, cell.text, cell.size);
    return (struct qres_cell){out, cell.size};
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
    while (qres_row_next_cell(&cells, ',', &cell)) {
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
        member->is_string = !has_quoted_numbers && qres_row_is_quoted(cell);
    }
    return QRES_OK;
}
