/*
 * message_members.h: flattens JSON and CSV into the named values of one row.
 *
 * Module: protocol/ingest. The members are appended to
 * `parser->members`, and their names and texts to `parser->scratch`.
 */
#ifndef QRES_MESSAGE_MEMBERS_H
#define QRES_MESSAGE_MEMBERS_H

#include "device_message.h"
#include "json_token.h"

/*
 * A deeper or longer container is one member, with its JSON text as a string.
 */
#define MESSAGE_DEPTH_MAX 8
#define MESSAGE_ARRAY_MAX 64

struct message_member {
    size_t name_at; /* in `scratch`; the text follows the name */
    size_t name_size;
    size_t parent_size; /* of the name before its last level; 0: top level */
    size_t text_size;   /* without quotes and escapes */
    bool is_string;
    bool is_in_array;
    bool is_tag;
    bool is_time; /* the caller has detected that it is the timestamp */
};

static inline struct qres_cell
message_member_name(const struct message_parser *parser,
                    const struct message_member *member) {
    return (struct qres_cell){parser->scratch.data + member->name_at,
                              member->name_size};
}

static inline struct qres_cell
message_member_text(const struct message_parser *parser,
                    const struct message_member *member) {
    return (struct qres_cell){parser->scratch.data + member->name_at +
                                  member->name_size,
                              member->text_size};
}

/*
 * Each replaces the members, and returns 0, QRES_E_DATA, QRES_E_LIMIT or
 * QRES_E_MEMORY. The first reads the scanner's next value, which has `name`;
 * that is empty for an object whose members are at the top level.
 */
int message_members_from_json(struct message_parser *parser,
                              struct json_scanner *scanner,
                              struct qres_cell name, struct fault *fault);
int message_members_from_word(struct message_parser *parser,
                              struct qres_cell name, struct qres_cell word,
                              struct fault *fault);
int message_members_from_csv(struct message_parser *parser,
                             const struct device_message *message,
                             const struct qres_cell header_and_cells[2],
                             struct fault *fault);

/* Records a syntax error before the scanner's position; returns QRES_E_DATA. */
int message_syntax_error(const struct json_scanner *scanner,
                         struct json_token found, const char *expected,
                         struct fault *fault);

#endif
