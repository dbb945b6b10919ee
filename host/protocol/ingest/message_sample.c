/*
 * message_sample.c: finds the timestamp of JSON whose names do not tell it.
 *
 * Module: protocol/ingest. Spec: spec/recorder.md 3. The first objects of a new
 * stream choose one member, so that rows with and without tags get the same
 * times. Only several objects can show that a member such as last_changed
 * advances; the rule for files then decides.
 */
#include <string.h>

#include "protocol_ingest_private.h"
#include "time_sample.h"

#define SAMPLE_OBJECTS_MAX 256

/* Reads the members of the next object of JSON Lines or of an array. */
static bool read_next_object(struct message_parser *parser,
                             struct json_scanner *scanner) {
    struct json_scanner next = *scanner;
    enum json_token_kind kind = json_token_next(&next).kind;

    if (kind == JSON_TOKEN_ARRAY || kind == JSON_TOKEN_COMMA) {
        *scanner = next;
        kind = json_token_next(&next).kind;
    }
    return kind == JSON_TOKEN_OBJECT &&
           message_members_from_json(parser, scanner, (struct qres_cell){0},
                                     &(struct fault){0}) == QRES_OK;
}

static const struct message_member *
list_members(const struct message_parser *parser, size_t *count) {
    *count = parser->members.size / sizeof(struct message_member);
    return (const void *)parser->members.data;
}

static void keep_time_field(struct stream_dialect *dialect,
                            struct qres_cell name) {
    if (name.size < sizeof dialect->time_field && !row_time_names_row(name) &&
        !qres_cell_has(name, '\n')) {
        memcpy(dialect->time_field, name.text, name.size);
        dialect->time_field[name.size] = '\0';
        dialect->has_changed = true;
    }
}

/* ---- the rule for files -------------------------------------------------- */

/* Numbers the members of the current object that have timestamps. */
static int find_candidates(const struct message_parser *parser,
                           struct name_table *names) {
    char format[QRES_MOMENT_FORMAT_SIZE];
    size_t count;
    const struct message_member *members = list_members(parser, &count);

    for (size_t i = 0; i < count; i++) {
        if (!members[i].is_in_array &&
            row_time_parse(message_member_text(parser, &members[i]), format) &&
            name_table_add(names, message_member_name(parser, &members[i])) ==
                NAME_NONE) {
            return QRES_E_MEMORY;
        }
    }
    return QRES_OK;
}

static struct qres_cell find_value(const struct message_parser *parser,
                                   struct qres_cell name) {
    size_t count;
    const struct message_member *members = list_members(parser, &count);

    for (size_t i = 0; i < count; i++) {
        if (qres_cell_same(message_member_name(parser, &members[i]), name)) {
            return message_member_text(parser, &members[i]);
        }
    }
    return qres_cell_of("");
}

/*
 * Writes the candidates as a table. It begins with an empty column, because
 * numbers in the first one would pass for timestamps more easily.
 */
static int write_candidates(struct message_parser *parser,
                            struct json_scanner *scanner,
                            const struct name_table *names,
                            struct qres_buffer *table) {
    for (size_t row = 0; row < SAMPLE_OBJECTS_MAX &&
                         (row < 2 || read_next_object(parser, scanner));
         row++) {
        for (uint32_t i = 0; i < names->count; i++) {
            struct qres_cell name = name_table_at(names, i);

            RETURN_IF_ERROR(
                csv_output_next(table, false, csv_output_name,
                                row == 0 ? name : find_value(parser, name)));
        }
        RETURN_IF_ERROR(csv_output_plain(table, "\n"));
    }
    return QRES_OK;
}

static int choose_as_file(struct message_parser *parser,
                          struct json_scanner *scanner) {
    struct name_table names = {0};
    struct qres_buffer table = {0};
    struct time_columns times = {0};
    const struct time_trial *trial;
    int result = find_candidates(parser, &names);

    if (result == QRES_OK && names.count != 0) {
        result = write_candidates(parser, scanner, &names, &table);
    }
    if (result == QRES_OK && names.count != 0) {
        result =
            time_sample_guess(&times, qres_buffer_view(&table),
                              &(struct time_choice){0}, &(struct fault){0});
    }
    trial = date_evidence_find(&times.evidence, &times.key);
    if (times.key.count == 1 && trial != NULL && trial->distinct > 1) {
        keep_time_field(parser->options.dialect,
                        name_table_at(&names, times.key.columns[0] - 1));
    }
    name_table_free(&names);
    qres_buffer_free(&table);
    return result == QRES_E_MEMORY ? result : QRES_OK;
}

/* ---- the choice ---------------------------------------------------------- */

static bool leads_with_timestamp(const struct message_parser *parser,
                                 int64_t now_ns) {
    const struct row_clock clock = {.now_s = series_seconds(now_ns)};
    char format[QRES_MOMENT_FORMAT_SIZE];
    size_t count;
    const struct message_member *first = list_members(parser, &count);

    return count > 1 && !first->is_in_array &&
           !row_time_names_event(message_member_name(parser, first)) &&
           row_time_detect(&clock, message_member_name(parser, first),
                           message_member_text(parser, first), format);
}

int message_sample_choose(struct message_parser *parser, struct qres_cell text,
                          int64_t now_ns) {
    struct stream_dialect *dialect = parser->options.dialect;
    struct json_scanner scanner = {.input = qres_line_unmarked(text)};
    const struct message_member *member;

    if (!dialect->seeks_time_field || !read_next_object(parser, &scanner)) {
        return QRES_OK;
    }
    dialect->seeks_time_field = false;
    member = message_time_choose(parser);
    if (member == NULL && leads_with_timestamp(parser, now_ns)) {
        member = (const void *)parser->members.data;
    }
    if (member == NULL) {
        return choose_as_file(parser, &scanner);
    }
    keep_time_field(dialect, message_member_name(parser, member));
    return QRES_OK;
}
