/*
 * protocol_ingest_private.h: declarations that only this module uses.
 *
 * Module: protocol/ingest.
 */
#ifndef QRES_HOST_PROTOCOL_INGEST_PRIVATE_H
#define QRES_HOST_PROTOCOL_INGEST_PRIVATE_H

#include "base_json.h"
#include "lines.h"

/* ==== Row time (row_time.c) =============================================== */

/* Whether a column of this name is the row's timestamp in any position. */
bool row_time_names_row(struct qres_cell name);
/* Whether it names another event, whose time may never advance. */
bool row_time_names_event(struct qres_cell name);

/* ==== Device message (device_message.c) =================================== */

/* Copies a CSV cell without its quotes; `out` may overlap it. */
struct qres_cell message_unquote(struct qres_cell cell, uint8_t *out);

/* ==== Line protocol (line_protocol.c) ===================================== */

#define LINE_PROTOCOL_SIZE_MAX  262144 /* bytes of a line */
#define LINE_PROTOCOL_KNOWN_MAX 16384  /* suits a sender of unknown size */

/* ==== Message members (message_members.c) ================================= */

/*
 * Flattens JSON and CSV into the named values of one row. The members are
 * appended to `parser->members`, and their names and texts to
 * `parser->scratch`.
 */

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

/* ==== Message time (message_time.c) ======================================= */

/* Finds the timestamp among the members of a message. */

/* The member that holds the row's timestamp, or NULL. Changes no state. */
const struct message_member *
message_time_choose(const struct message_parser *parser);
/*
 * Sets `found` to that member, and `time_ns` unless it is NULL. Returns
 * QRES_E_DATA if the date has two readings.
 */
int message_time_find(struct message_parser *parser,
                      const struct device_message *message,
                      const struct message_member **found, int64_t *time_ns,
                      struct fault *fault);

/* ==== CSV output (csv_output.c) =========================================== */

/* A cell that is CSV already. */
int csv_output_raw(struct qres_buffer *out, struct qres_cell cell);
/* Adds a cell to a row with one of these functions, after a comma if needed. */
int csv_output_next(struct qres_buffer *out, bool is_first,
                    int (*put)(struct qres_buffer *, struct qres_cell),
                    struct qres_cell cell);
/* A cell with spaces for its line breaks, as the header is a single line. */
int csv_output_name(struct qres_buffer *out, struct qres_cell name);

/* Whether a string without quotes could be read as a number or null. */
bool csv_output_is_ambiguous(struct qres_cell string);

/* From an offset on, line breaks become spaces. */
void csv_output_replace_breaks(struct qres_buffer *text, size_t from);
/* NUL bytes become '?': a write-ahead log ends at the first one. */
void csv_output_replace_nul(struct qres_buffer *text, size_t from);

/* ==== JSON extent (line_framing.c) ======================================== */

enum json_extent_state { JSON_BROKEN, JSON_OPEN, JSON_CLOSED };

/* Takes the next line. */
enum json_extent_state json_extent_add(struct json_extent *extent,
                                       struct qres_cell line);
/* Whether a line can only be the inside or end of such an object. */
bool json_extent_is_fragment(struct qres_cell line);

/* ==== Key-value lines (pairs.c) =========================================== */

struct pairs_options {
    /* A JSON string that looks like a number or null is quoted, unless its key
     * is among these columns. */
    struct qres_cell numeric;
    bool allows_words; /* before the first pair, and as units */
};

/*
 * False: it is no such line, has no reading, or a name twice; the output is of
 * no use then.
 */
bool pairs_read(struct pairs *pairs, struct qres_cell line,
                const struct pairs_options *options);
/* Whether a value of pairs_read relies on its quotes to be read as a string. */
bool pairs_is_quoted_string(struct qres_cell name, struct qres_cell value,
                            struct qres_cell numeric);

/* ==== Rows from named values (tick.c) ===================================== */

#define TICK_COLUMNS_MOST 1000 /* a sender may be wild */

/* Whether the row has anything yet, be it only a time. */
bool tick_is_begun(const struct tick *tick);
/* Whether the table has a column of this name. */
bool tick_knows(const struct tick *tick, struct qres_cell name);
/* Writes the row and the names above it, and begins another one. */
int tick_end(struct tick *tick, struct qres_buffer *head,
             struct qres_buffer *row);

/* ==== Line parsers ======================================================== */

/*
 * The functions that the files of this module share. Those that return an int
 * return 0, QRES_E_MEMORY or the result of lines.put. `time` is the time of
 * arrival.
 */

#define SECOND_TIME_NAME "time.2" /* of a column that is not the timestamp */

/* Whether all rows become series rows. */
static inline bool lines_has_key(const struct lines *lines) {
    return lines->put_series != NULL &&
           (lines->options->key != NULL || lines->makes_series);
}

/* ---- lines.c ------------------------------------------------------------- */

/* Takes a line without its ending. */
int lines_parse(struct lines *lines, struct qres_cell line, const char *time);
int lines_keep_text(struct lines *lines, struct qres_cell line,
                    const char *time);
/* Reports lines->refusal and clears it, and keeps the line as text. */
int lines_refuse(struct lines *lines, struct qres_cell line, const char *time);
/* Puts the row in lines->tick, if one is begun. */
int lines_put_tick(struct lines *lines);

enum lines_notice {
    NOTICE_NAMES_CHANGED,
    NOTICE_DOUBTFUL_HEADER,
    NOTICE_STORED_PREAMBLE,
    NOTICE_TIME_COLUMNS,
    NOTICE_FINER_CLOCK,
    NOTICE_DOUBTFUL_TIMES
};

void lines_notify_once(struct lines *lines, enum lines_notice notice,
                       const char *message);
/* The stored head that best matches the names in order.cells. */
struct qres_cell lines_stored_names(const struct lines *lines);
/* Whether a line of CSV has the name, ignoring quotes and padding. */
bool lines_names_include(struct qres_cell names, struct qres_cell name);
/* Without the blanks around it. */
struct qres_cell lines_trim(struct qres_cell text);

/* ---- line_time.c --------------------------------------------------------- */

bool lines_is_time_column(struct qres_cell name);
/* Whether the settings give every row its time of arrival. */
bool lines_use_arrival(const struct lines *lines);
/*
 * How likely a column is the timestamp, from 0 for not at all. `is_placed`: its
 * position suggests that.
 */
unsigned lines_rank_time(const struct lines *lines, struct qres_cell name,
                         bool is_placed);
/* Whether a cell of such a column is a timestamp; if so, sets `time_format`. */
bool lines_detect_time(struct lines *lines, struct qres_cell name,
                       struct qres_cell cell);
/* Gives a format the order of the date in `cell`, if that is a short one. */
void lines_order_date(struct lines *lines, struct qres_cell cell,
                      char format[QRES_MOMENT_FORMAT_SIZE]);
/* Whether that order is known; if not, sets lines->refusal. */
bool lines_accepts_date(struct lines *lines, struct qres_cell cell);

/* ---- line_input.c -------------------------------------------------------- */

/* The bytes of the input that a decoded text stands for. */
uint64_t line_input_size(const struct lines *lines, struct qres_cell text);
/*
 * The text that has arrived from the current line on. It may be empty, lack the
 * start of that line, and end within another.
 */
struct qres_cell line_input_ahead(const struct lines *lines);
/* Parses the held text; the second only if it is overdue. */
int line_input_release(struct lines *lines, const char *time);
int line_input_tick(struct lines *lines, const char *time);
/* Converts a row or header row that is in a legacy encoding. */
int line_input_to_utf8(struct lines *lines, struct qres_buffer *text);

/* ---- table_numbers.c ----------------------------------------------------- */

/* `column` is a position in lines->head. */

/* Learns from a row of the current table, while that has few. */
int table_numbers_add(struct lines *lines, struct qres_cell row);
/*
 * Appends a cell of `row` to lines->row, with a decimal point and without
 * thousands separators. Returns QRES_E_DATA and sets lines->refusal if it may
 * be two different numbers.
 */
int table_numbers_put(struct lines *lines, struct qres_cell row, size_t column,
                      struct qres_cell cell);
/* The value of such a cell, without its quotes, in a series row. */
struct series_value table_numbers_value(const struct lines *lines,
                                        size_t column, struct qres_cell text);
/* Forgets the table. */
void table_numbers_free(struct lines *lines);

/* ---- lines_preamble.c ---------------------------------------------------- */

/* Passes a line to lines_parse(), unless it may be part of a preamble. */
int lines_preamble_take(struct lines *lines, struct qres_cell line,
                        const char *time);
/* Parses the held lines one by one, as no row of theirs follows. */
int lines_preamble_release(struct lines *lines);
/* The same unless their first row may be in the next datagram. */
int lines_preamble_end_message(struct lines *lines);
/* The same if they are overdue. */
int lines_preamble_tick(struct lines *lines);
/* Both warn if a new row or table suggests that earlier rows were settings. */
int lines_preamble_review_row(struct lines *lines, struct qres_cell row);
void lines_preamble_review_table(struct lines *lines);
void lines_preamble_free(struct held_preamble *held);

/* ---- column_time.c ------------------------------------------------------- */

/*
 * Finds the positions of the timestamp; order.cells must have the names.
 * `evident` is the position that lines_rank_time() suggests, or SIZE_MAX. The
 * key is empty if that choice stands.
 */
int column_time_choose(struct lines *lines, struct qres_cell row,
                       size_t evident, struct time_key *key);
/* The name of the column for a combined timestamp. */
const char *column_time_name(const struct lines *lines);
/*
 * Returns QRES_E_END if a line is a footer without a timestamp, and QRES_E_DATA
 * unless lines_accepts_date() accepts its date.
 */
int column_time_check_date(struct lines *lines, struct qres_cell row);
/* Combines the timestamp of the row in order.cells; it may be empty. */
int column_time_combine(struct lines *lines, struct qres_cell *time);
/* Warns once if the rows so far contradict their times. `cells` [key->count] */
void column_time_follow(struct lines *lines, const struct time_key *key,
                        const struct qres_cell *cells, int64_t time_ns);

/* ---- named_rows.c -------------------------------------------------------- */

struct named_row {
    struct qres_cell names; /* CSV */
    struct qres_cell values;
    struct qres_cell time; /* its own if lines->has_time, else `arrival` */
    size_t dropped;        /* the value that became `time`; or SIZE_MAX */
    bool is_part;
    struct qres_cell text; /* what is kept if the row is refused */
    const char *arrival;
};

/* Turns the name of a value into that of its column; false if it has none. */
bool named_row_column(const struct named_row *row, size_t index,
                      struct qres_cell *name);
/* Puts a table row or a series row. */
int named_rows_put(struct lines *lines, const struct named_row *row);
/* The same for a line that pairs_read has split into lines->pairs. */
int named_rows_take_pairs(struct lines *lines, struct qres_cell line,
                          const char *time);

/* ---- column_sets.c ------------------------------------------------------- */

/* Whether named values may add columns to their table; if so, counts a file. */
bool column_sets_admit_names(struct lines *lines, size_t added);
/* The same for the header of the current delimited table. */
bool column_sets_admit_header(struct lines *lines);

/* ---- series_lines.c ------------------------------------------------------ */

/* [TIME] TOPIC PAYLOAD, or TIME PAYLOAD. */
struct topic_line {
    struct qres_cell time;
    struct qres_cell topic;
    struct qres_cell payload; /* begins like JSON */
};

bool series_lines_split_topic(struct qres_cell line, struct topic_line *parts);
/* Takes the line if it has a format that makes series rows. */
int series_lines_take(struct lines *lines, struct qres_cell line,
                      const char *time, bool *is_taken);
/* The `key` setting selects its tags, if there is one. */
int series_lines_put_row(struct lines *lines, const struct named_row *named);
/* The same for a `row` that matches order.head, and its `line`. */
int series_lines_put_table_row(struct lines *lines, struct qres_cell row,
                               struct qres_cell line, const char *time);

/* ---- line_framing.c ------------------------------------------------------ */

/* Parses the lines that a decoded text completes. */
int line_framing_take(struct lines *lines, struct qres_cell text,
                      const char *time);
/* Stops waiting for a closing quote that is overdue. */
int line_framing_tick(struct lines *lines, const char *time);
/* Parses all waiting bytes. */
int line_framing_end(struct lines *lines, const char *time);

/* ---- by_name.c ----------------------------------------------------------- */

int by_name_take(struct lines *lines, struct qres_cell line, const char *now);
int by_name_end_row(struct lines *lines);

/* ---- delimited_rows.c ---------------------------------------------------- */

/* `line` may have a byte order mark; blanks were trimmed off up to `end`. */
int delimited_take(struct lines *lines, struct qres_cell line,
                   const uint8_t *end, const char *time);
/* Puts the held line as a row if it is likely one; `is_end`: none follows. */
int delimited_release(struct lines *lines, bool is_end);
/* Whether the line alone would be a row of the current table, if any. */
bool delimited_is_row(const struct lines *lines, struct qres_cell line);
/* Whether the line has the shape of a table. */
bool delimited_fits(struct qres_cell line, uint8_t separator, size_t columns);
/* Whether the line has the cells that a header row announced. */
bool delimited_claims(const struct lines *lines, struct qres_cell line);
/* The complete lines that arrived after the current one. */
struct qres_cell delimited_ahead(const struct lines *lines);
/* Takes the next row of the current table off them; false at its end. */
bool delimited_next(const struct lines *lines, struct qres_cell *ahead,
                    struct qres_cell *row);
/* Puts a line that fits the current table. */
int delimited_put_row(struct lines *lines, struct qres_cell line,
                      const char *time);

/* ---- odd_lines.c --------------------------------------------------------- */

/* Whether most cells of a line are numbers. */
bool odd_lines_is_tabular(struct qres_cell line, uint8_t separator);
/* Whether the line reads like a banner or a message, not like a row. */
bool odd_lines_is_message(const struct lines *lines, struct qres_cell line,
                          uint8_t separator);
/* Whether a first line without a header may be a banner or incomplete. */
bool odd_lines_is_doubtful(const struct lines *lines, struct qres_cell line,
                           uint8_t separator);
/* The first waiting line of the same shape, or NULL. */
const struct odd_line *odd_lines_find(const struct lines *lines,
                                      struct qres_cell line);
int odd_lines_add(struct lines *lines, struct qres_cell line, uint8_t separator,
                  const char *time);
/* Puts old lines as text, but retains them as the first rows of a table. */
int odd_lines_tick(struct lines *lines);
/* Stops waiting if there is no table yet and a line can be its first row. */
int odd_lines_put_lone_row(struct lines *lines);
/* Stops waiting in any case. */
int odd_lines_finish(struct lines *lines);

/* ---- column_order.c ------------------------------------------------------ */

/* Sets lines->order for the table that has just begun. */
int column_order_plan(struct lines *lines, struct qres_cell row);
/* Plans again if the row has the table's first timestamp. */
int column_order_update(struct lines *lines, struct qres_cell row);
/* Sets order->fields, unless it is set. */
int column_order_name_fields(struct lines *lines);
/* Replaces a row that matches lines->head by one that matches order->head. */
int column_order_apply(struct lines *lines, struct qres_cell *row,
                       const char *time);
void column_order_free(struct column_order *order);

/* ---- header_lines.c ------------------------------------------------------ */

int header_lines_add(struct lines *lines, struct qres_cell line,
                     const char *time);
/* A line without byte order mark; between blanks also without a first "# ". */
struct qres_cell header_lines_get(const struct lines *lines, size_t index,
                                  uint8_t separator);
/* The last line, or an empty one. */
struct qres_cell header_lines_last(const struct lines *lines,
                                   uint8_t separator);
/* Whether the last line has as many cells as the row. */
bool header_lines_fit(const struct lines *lines, struct qres_cell row,
                      uint8_t separator);
/*
 * Drops a word of the last line that has no cell in a row between blanks: a
 * label, or the name of a clock column that is part of the row's first cell.
 */
void header_lines_align(struct lines *lines, struct qres_cell row);
/* The size of the time of day that a line between blanks begins with, or 0. */
size_t header_lines_clock_size(struct qres_cell line);
/* Whether the line is a time of day and words, as sar prints its headers. */
bool header_lines_has_clock(struct qres_cell line);
/* Replaces the time of day of the last line with a name. */
int header_lines_name_clock(struct lines *lines);
int header_lines_find(const struct lines *lines, struct qres_cell row,
                      uint8_t separator, struct qres_line_header *header);
/*
 * Puts the lines as text, once, but retains them as candidates for names. A
 * held line is decided first if `with_held`, and otherwise left alone.
 */
int header_lines_flush(struct lines *lines, bool with_held, const char *time);
/* Puts the lines as text, except for the one with the names, and drops them. */
int header_lines_drop(struct lines *lines, size_t names, const char *time);
/* Decides and drops all lines, as no row of theirs follows. */
int header_lines_finish(struct lines *lines, const char *time);

/* ---- table_start.c ------------------------------------------------------- */

/* How the first row of a table is read. */
struct table_start {
    struct qres_cell row;
    uint8_t separator;
    size_t names;   /* index of a header line; their count: none */
    bool is_marked; /* the row had a byte order mark */
};

int table_start_begin(struct lines *lines, const struct table_start *start);
/* The same for a row, with its byte order mark, that has no header above it. */
int table_start_unnamed(struct lines *lines, struct qres_cell row,
                        uint8_t separator);
/* Whether the stream's last file has the row's cells as c1, c2 and so on. */
bool table_start_is_numbered(const struct lines *lines, struct qres_cell row,
                             uint8_t separator);
/*
 * Whether the run that is being replayed stored this header line as a row.
 * Release 0.3 did so if a name began with a digit, and numbered the columns.
 */
bool table_start_was_row(const struct lines *lines, struct qres_cell header,
                         uint8_t separator);

/* ==== Statsd (statsd.c) =================================================== */

/*
 * Parses StatsD lines, with the tags of DogStatsD and Telegraf. Each value is a
 * row; nothing is aggregated.
 */

/* Whether the line has the form NAME:VALUE|TYPE[|...]. */
bool statsd_detect(struct qres_cell line);
/*
 * Passes a row to `put` for each value of a detected line, and none if it is
 * malformed. Returns 0, QRES_E_DATA, QRES_E_LIMIT, QRES_E_MEMORY or the first
 * error of `put`.
 */
int statsd_parse(struct series_builder *builder, struct qres_cell line,
                 int64_t now_ns, series_row_put *put, void *context,
                 struct fault *fault);

#endif
