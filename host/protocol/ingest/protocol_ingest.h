/*
 * protocol_ingest.h: parses incoming messages and lines into rows.
 *
 * Module: protocol/ingest. The formats include line protocol, Prometheus remote
 * write, JSON and delimited text.
 */
#ifndef QRES_HOST_PROTOCOL_INGEST_H
#define QRES_HOST_PROTOCOL_INGEST_H

#include <stdbool.h>

#include "base_collections.h"
#include "base_io.h"
#include "store_row.h"
#include "text_csv.h"
#include "text_number.h"
#include "text_time.h"

/* ==== Time zone (time_zone.c) ============================================= */

/* Converts local time to UTC. No process-wide state, such as TZ, is changed. */

struct time_zone;

/*
 * `name` is "UTC", "local", an offset such as "+02:00", or an IANA name.
 * Returns 0, QRES_E_FOUND, QRES_E_DATA or QRES_E_MEMORY.
 */
int time_zone_open(struct time_zone **zone, const char *name,
                   struct fault *fault);
/* The same for the contents of a TZif file. */
int time_zone_parse(struct time_zone **zone, struct qres_cell file,
                    struct fault *fault);
/* Seconds east of UTC at an instant. A NULL zone is UTC. */
int32_t time_zone_offset(const struct time_zone *zone, int64_t utc_s);
/* Accepts NULL. */
void time_zone_close(struct time_zone *zone);

/* ==== Row time (row_time.c) =============================================== */

/*
 * Which first cells are timestamps, and which timestamps are wrong. A date with
 * a time of day is always a timestamp. A bare number such as 1512345678 may as
 * well be a meter reading, so it needs a name that indicates a timestamp or a
 * value close to the current time.
 */

/* Seconds since 1970. */
struct row_clock {
    int64_t now_s;
    /*
     * The last day that the stream has recorded, or 0. Unnamed numbers since
     * then are a backlog, however long the recorder was stopped.
     */
    int64_t recorded_s;
};

/*
 * Reads a timestamp that is likely in `format`, which may be empty, but accepts
 * any other. `zone` applies if it has none; `near_s` is for time_zone_to_utc().
 */
bool row_time_read(const char *format, struct qres_cell cell,
                   const struct time_zone *zone, int64_t near_s,
                   int64_t *time_ns);

/* The seconds between the time that a moment shows and another. */
int64_t row_time_distance(const struct qres_moment *moment, int64_t time_s);
/* The first of the readings that are nearest to a time. */
const struct qres_reading *row_time_nearest(const struct qres_reading *readings,
                                            size_t count, int64_t time_s);
/* The instant of a moment, with `zone` and `near_s` as above. It saturates. */
int64_t row_time_utc(const struct qres_moment *moment,
                     const struct time_zone *zone, int64_t near_s);

/* Zeroed at the start of a stream. */
struct time_outliers {
    int64_t first_s; /* of the rows since the last jump forward */
    int64_t latest_s;
    uint64_t rows;
};

/*
 * Takes the timestamp of the next row and returns how many rows it reveals as
 * outliers: itself, or the few before it when a device has just set its clock.
 */
uint64_t time_outliers_add(struct time_outliers *outliers, int64_t time_s,
                           int64_t now_s);

/* ==== Device message (device_message.c) =================================== */

/*
 * Turns a device's message into rows. A message is a number, a state such as
 * ON, a JSON object or an array of objects. Nested members and array elements
 * become fields such as ENERGY.Power.0.
 */

/* The settings of a stream. Zeroed are the defaults. */
struct message_options {
    const char *key;  /* fields that become tags: "model,id"; or NULL */
    const char *time; /* the field with the timestamp; NULL: detect it */
    const struct time_zone *zone; /* of timestamps without one; NULL: UTC */
    char separator;               /* between the levels of a name; 0: '.' */
    uint8_t date_order;           /* of dates such as 06/11/25; 0: detect it */
    bool uses_arrival;            /* no field is the timestamp */
};

struct device_message {
    struct qres_cell payload;
    struct qres_cell key;    /* tags from its envelope; they override its own */
    struct qres_cell name;   /* of the field for a bare value; empty: "value" */
    int64_t now_ns;          /* the time of rows without a timestamp */
    bool has_quoted_numbers; /* CSV only: quotes do not make a cell a string */
    bool is_time_first; /* CSV only: whatever the name of the first column */
};

/* Zeroed, with `options` filled in. */
struct message_parser {
    struct message_options options;
    struct series_builder builder;
    struct qres_buffer scratch; /* the names and texts of `members` */
    struct qres_buffer members; /* of the current row; see message_members.c */
    int64_t last_time_s;        /* the last timestamp, or 0 */
};

/*
 * Passes the rows of a message to `put`, and none if it is malformed. Returns
 * 0, QRES_E_DATA if the payload is malformed or is other text, QRES_E_LIMIT,
 * QRES_E_MEMORY, or the first error of `put`.
 */
int device_message_parse(struct message_parser *parser,
                         const struct device_message *message,
                         series_row_put *put, void *context,
                         struct fault *fault);
/*
 * The same for a row of a text table: `header` and `cells` are CSV, and the
 * options select its tags and timestamp. `message->payload` is ignored.
 */
int device_message_from_csv(struct message_parser *parser,
                            const struct device_message *message,
                            const struct qres_cell header_and_cells[2],
                            struct series_row *row, struct fault *fault);
/* Whether it starts with a JSON object, or with an array of them. */
bool device_message_has_objects(struct qres_cell payload);
/* Without white space at either end. */
struct qres_cell message_trim(struct qres_cell text);
/* Whether a path from the settings, in which dots join levels, is this name. */
bool message_name_is(struct qres_cell name, struct qres_cell path,
                     char separator);
/* Removes the first name from a `key` setting, or NULL; false at its end. */
bool message_key_next(const char **rest, struct qres_cell *name);
/* The value of an unquoted word: a number, a Boolean, null or a string. */
struct series_value device_message_value(struct qres_cell word);
void message_parser_free(struct message_parser *parser);

/* ==== Line protocol (line_protocol.c) ===================================== */

/* Parses InfluxDB line protocol. */

/* Receives a row and its measurement. A result other than 0 is passed back. */
typedef int measurement_put(void *context, struct qres_cell measurement,
                            const struct series_row *row, struct fault *fault);

/* Zeroed, with the first six filled in. */
struct line_protocol {
    int64_t now_ns;       /* the time of lines without a timestamp */
    int64_t precision_ns; /* unit of timestamps; 0: chosen by their magnitude */
    struct qres_cell key; /* tags that every row gets; they override its own */
    bool uses_arrival;    /* timestamps are ignored */
    bool tags_measurement; /* rows get the tag `measurement` */
    /*
     * It remembers up to so many keys, and parses only the values of their
     * lines. Unless this is 0, `key` and the builder's prefix must be empty.
     */
    size_t known_max;
    struct row_memo *memo; /* out: for the last row, until the next */
    struct row_memo unsaved;
    struct series_builder builder;
    struct qres_buffer scratch;
    struct name_table prefixes;       /* the text before the fields */
    ARRAY(struct known_prefix) known; /* numbered like them */
    struct name_table texts;          /* which those refer to */
    uint32_t last_prefix;
};

/*
 * Removes the first line from `rest` and returns it without its ending. A
 * quoted string may contain line breaks. Skips empty lines and comments; the
 * result is empty at the end.
 */
struct qres_cell line_protocol_next(struct qres_cell *rest);
/*
 * Parses one line. The outputs are valid until the next call. Returns 0,
 * QRES_E_DATA, QRES_E_LIMIT or QRES_E_MEMORY.
 */
int line_protocol_parse(struct line_protocol *parser, struct qres_cell line,
                        struct qres_cell *measurement, struct series_row *row,
                        struct fault *fault);
/*
 * Whether a line of unknown format is line protocol, rather than CSV, key=value
 * pairs or prose that would also parse as such. It must have a tag, a
 * timestamp, several fields, an integer such as 5i, or the field `value`. `word
 * a=1` is not detected, because log lines look the same.
 */
bool line_protocol_detect(struct qres_cell line);
void line_protocol_free(struct line_protocol *parser);

/* ==== Remote write (remote_write.c) ======================================= */

/*
 * Parses requests of Prometheus remote write 1.0. As in InfluxDB 1.8, a sample
 * becomes a row with the field `value`. Its metric is the measurement, and all
 * labels are tags.
 */

/* Zeroed for each request. */
struct remote_write {
    struct series_builder builder; /* has the labels of the current series */
    struct qres_cell measurement;
    struct qres_cell key;
    struct qres_cell unread; /* of that series */
    struct qres_cell after;  /* of the request */
    struct series_field field;
};

/*
 * Checks the structure of a decompressed request. Returns 0, QRES_E_DATA, or
 * QRES_E_VERSION for remote write 2.0.
 */
int remote_write_check(struct qres_cell request, struct fault *fault);
/*
 * Reads the next item of a checked request, until `rest` is empty. The row has
 * no field unless the item is a finite sample. The outputs are valid until the
 * next call. Returns 0, QRES_E_MEMORY, or QRES_E_DATA or QRES_E_LIMIT for one
 * sample that cannot be stored.
 */
int remote_write_next(struct remote_write *parser, struct qres_cell *rest,
                      struct qres_cell *measurement, struct series_row *row,
                      struct fault *fault);
void remote_write_free(struct remote_write *parser);

/* ==== CSV output (csv_output.c) =========================================== */

/*
 * Writes cells of the comma-separated rows that are recorded. Functions append
 * to `out` and return 0 or QRES_E_MEMORY.
 */

/* Text that needs no quotes. */
int csv_output_plain(struct qres_buffer *out, const char *text);
/* A string, in quotes if it needs them. */
int csv_output_string(struct qres_buffer *out, struct qres_cell string);
/* The same, but a cell that is already quoted stays as it is. */
int csv_output_cell(struct qres_buffer *out, struct qres_cell cell);

/* A quoted number without its quotes; any other cell as it is. */
struct qres_cell csv_output_bare_number(struct qres_cell cell);

/* ==== JSON extent (line_framing.c) ======================================== */

/*
 * Finds where a JSON object of several lines ends. It checks enough of the
 * grammar to notice that an object was truncated and something else has begun.
 */

/* Zeroed before the opening brace. */
struct json_extent {
    uint64_t arrays; /* a bit for each open container, the innermost lowest */
    unsigned depth;
    enum { JSON_AT_VALUE, JSON_AT_KEY, JSON_AT_COLON, JSON_AT_COMMA } next;
};

/* ==== Key-value lines (pairs.c) =========================================== */

/*
 * Lines that name each of their values. Devices send {"temp": 21.5, "hum": 40}
 * or print "temp=21.5 hum=40". What is within an object is AM2301.temp, and
 * within an array Power.0.
 */

/* The names and the values of a row, as two lines of CSV. */
struct pairs {
    struct qres_buffer names;
    struct qres_buffer values;
};

/* Whether a line of CSV has this cell. */
bool pairs_has_name(struct qres_cell names, struct qres_cell wanted);

/* ==== Stream dates (stream_dates.c) ======================================= */

/*
 * The order of day and month in a live stream. A row must be stored at once in
 * the file of its day, so each new date is decided from what has been received
 * so far. The rules are in spec/inference.md.
 */

/* Zeroed at the start of a stream. */
struct stream_dates {
    struct qres_short_date date; /* of the last row; no mark: there is none */
    uint8_t order;               /* in which it was read */
    bool is_certain;
    bool is_guess_stored; /* rows were stored in an order that is a guess */
};

/* ==== Rows from named values (tick.c) ===================================== */

/*
 * What several names said at a time, as one row. The first value of "north" is
 * the column north, others are north.2 and so on. A name that is new makes the
 * table wider.
 */

/* Zeroed is a start. */
struct tick {
    struct name_table names;           /* as in CSV */
    ARRAY(struct qres_buffer) columns; /* the cells of the row */
    bool has_cells;
    struct qres_buffer time; /* of the row */
};

/* "north.2", between quotes if the name is; the first is "north". */
int tick_number_name(struct qres_buffer *out, struct qres_cell name,
                     size_t number);
/* Sets the cell of a column, which is added if necessary. Both are CSV. */
int tick_put(struct tick *tick, struct qres_cell name, struct qres_cell value);
/* Columns of former rows below "time,north,south"; those without names not. */
int tick_know(struct tick *tick, struct qres_cell head);
/* Leaves it empty. */
void tick_free(struct tick *tick);

/* ==== Lines (lines.c) ===================================================== */

/*
 * Turns the lines that a program prints into rows of tables. A line is a JSON
 * object, key=value words, or cells with the delimiter and header that
 * "Dialect line" in text_csv.h detects. A header may begin another table at any
 * time. Lines that fit no table are kept as text. Line protocol, StatsD and
 * JSON after a topic become series rows instead.
 */

#define LINE_MOST        65536 /* bytes; longer ones are cut into several */
#define HEADER_LINES_MAX 8     /* above a row, among which names are sought */
#define ODD_LINES_MAX    8     /* that wait for another of their shape */

/*
 * A row as CSV, without its line ending; quoted cells may contain line breaks,
 * but `head` has none. A result other than 0 stops the parser.
 */
typedef int lines_put(void *context, bool is_text, struct qres_cell head,
                      struct qres_cell row);

/* A message for the log. */
typedef void lines_notify(void *context, const char *message);

/* A line without its ending, or a JSON object of several lines. */
typedef void lines_put_raw(void *context, struct qres_cell line);

/* Where the next line ends; offsets count from the start of that line. */
struct line_framing {
    size_t scanned;
    size_t first_break; /* inside a quoted cell, if breaks != 0 */
    size_t last_break;
    unsigned breaks;
    bool ends_in_lf; /* the last line did, so a CR alone is part of a cell */
    bool is_old;     /* the quote was already open at the last tick */
    bool is_json;    /* the breaks are inside an object instead */
    struct json_extent json;
    size_t restart; /* the break before a line that may be the next object */
};

/* The lines since the last row: titles, names, units. */
struct header_lines {
    struct {
        struct qres_buffer text;
        uint64_t offset; /* in the input */
    } line[HEADER_LINES_MAX];
    size_t count;
    size_t kept; /* the first ones, which need not be put as text any more */
    /* The last one may as well be a row; the next line or a timeout decides. */
    bool is_held;
    bool is_old; /* it was already held at the last tick */
    enum qres_line_kind held_kind;
    char held_time[40];
};

/* The lines since the last row that fit no table; see odd_lines.c. */
struct odd_lines {
    struct odd_line {
        struct qres_buffer text;
        uint64_t offset; /* in the input */
        uint8_t separator;
        bool is_old;  /* it was already there at the last tick */
        bool is_kept; /* as text, but it may still begin a table */
        char time[40];
    } line[ODD_LINES_MAX];
    size_t count;
};

/* How the rows of a delimited table are stored; see column_order.c. */
struct column_order {
    struct qres_buffer head;
    ARRAY(size_t) positions; /* of each of its columns */
    bool is_unchanged;
    bool is_admitted; /* as a table; see column_sets.c */
    bool has_time;
    bool awaits_time; /* a column has a timestamp name, but no timestamp yet */
    char time_format[QRES_MOMENT_FORMAT_SIZE];
    struct cell_array cells; /* of the current row */
    struct qres_buffer row;
};

/* The day files that the input has started today; see column_sets.c. */
struct column_sets {
    int64_t day; /* since 1970 */
    unsigned count;
    struct name_table headers; /* of the delimited tables among them */
};

/* The row that lines with names are filling; its cells are in lines.pairs. */
struct gathered_row {
    struct name_table names; /* empty: none is begun */
    struct qres_buffer time;
    struct qres_buffer text; /* its lines */
    char arrival[40];
    bool is_old; /* it was already begun at the last tick */
};

/* Zeroed, but for the first two, is a start. */
struct lines {
    lines_put *put;
    void *context;
    /*
     * Receives series rows; only line protocol has a measurement. The line of a
     * row that it refuses is kept as text. NULL: all rows are table rows.
     */
    measurement_put *put_series;
    lines_put_raw *put_raw; /* unless NULL, it replaces all parsers */
    lines_notify *reject;   /* a line was malformed or refused; may be NULL */
    const struct message_options *options; /* may be NULL */
    struct row_clock clock;                /* the caller keeps it up to date */
    struct qres_buffer begun;              /* a line whose end is to come */
    struct line_framing framing;
    struct header_lines above;
    struct odd_lines odd;
    struct column_order order;
    struct qres_buffer named; /* the line that has the names in use */
    size_t named_columns;     /* of the rows below it; 0: there is none */
    uint8_t named_separator;
    struct qres_buffer last_row; /* of the table */
    struct qres_buffer sample;   /* the first row of the table */
    struct qres_buffer head;     /* "time,r,b" of the table, if columns != 0 */
    struct qres_buffer row;
    size_t columns;       /* of the program's own cells */
    uint8_t separator;    /* may be QRES_BLANKS */
    bool has_commas;      /* 1,5 is one and a half, and is put as 1.5 */
    bool leads_with_time; /* the first cell of each line is a timestamp */
    bool is_established;  /* the table has names or is mostly numbers */
    bool has_time; /* the last row had its own, likely in `time_format` */
    char time_format[QRES_MOMENT_FORMAT_SIZE];
    struct stream_dates dates;
    unsigned dates_notified; /* a bit for each enum date_event */
    struct qres_cell ahead;  /* the input of the current lines_take call */
    bool is_below_names;     /* the text being put is a units row or the like */
    /* The line that ends next lacks its start or its end, so it is text. */
    bool is_fragment;

    /* The head of the stream's last file, if any; see table_start.c. */
    struct qres_buffer stored;
    struct qres_buffer stored_numeric; /* its names of numeric columns */
    lines_notify *notify;              /* may be NULL */
    bool is_part;                      /* its names get a prefix */
    bool is_resumed;   /* the input begins in the middle of a file */
    unsigned notified; /* a bit for each notice, which is given once */

    /*
     * A line begins with a name, as "north 21.5": names that speak at a time
     * share a row. It ends when one of them speaks again, or has another time
     * of its own; else with lines_settle, but for lines that `come_again`
     * after a kill: what they become must not depend on clocks.
     */
    bool by_name;
    bool come_again;
    struct tick tick;
    struct gathered_row gathered;
    struct pairs pairs; /* of the current row */
    struct column_sets sets;
    struct qres_buffer time_key; /* the last first key that had a timestamp */
    bool has_pairs;              /* so had the last row */
    bool sends_pairs;        /* so had any row, so prose is likely a message */
    bool is_json;            /* the last row was an object */
    bool has_quoted_strings; /* any object had one; see pairs.c */
    uint64_t read;           /* bytes */
    uint64_t line_at;        /* where the line in hand began */
    uint64_t row_at;         /* where the first one of the tick did */
    uint64_t texts;          /* put since then */

    struct line_protocol protocol;
    struct message_parser messages;
    bool sends_line_protocol; /* so lines of no other format are malformed */
};

/*
 * Takes bytes, cut anywhere, and puts the rows that are whole. `time` is what
 * rows without a time of their own get. QRES_E_MEMORY, or what `put` said.
 */
QRES_MUST_CHECK int lines_take(struct lines *lines, const char *bytes,
                               size_t size, const char *time);
/*
 * Nothing came for a while, or will come: a title without rows is text, and
 * with `is_end` a line without its end is whole.
 */
QRES_MUST_CHECK int lines_settle(struct lines *lines, bool is_end,
                                 const char *time);
/* A datagram, request or file has ended; its last line needs no ending. */
QRES_MUST_CHECK int lines_end_input(struct lines *lines, const char *time);
/* The same, and the next bytes are those of another file or device. */
QRES_MUST_CHECK int lines_end_file(struct lines *lines, const char *time);
/* The row that is begun is whole. */
QRES_MUST_CHECK int lines_end_row(struct lines *lines);
/* Whether the quoted cells of the row being put are strings. */
static inline bool lines_quotes_strings(const struct lines *lines) {
    return lines->is_json && lines->has_quoted_strings;
}
/* Bytes at the end that no row stands for yet. */
uint64_t lines_waiting(const struct lines *lines);
/*
 * Sets the head of the stream's last file and the names of its `numeric`
 * columns. If the input is a `part` of the stream (else NULL), its columns are
 * those that begin with "part.".
 */
QRES_MUST_CHECK int lines_know_stored(struct lines *lines,
                                      struct qres_cell head,
                                      struct qres_cell numeric,
                                      const char *part);
/* The size of "part." in the CSV name of its column, with any quote; else 0. */
size_t lines_part_prefix(struct qres_cell name, const char *part);
/*
 * Appends the header line and the state that lines_resume needs to continue
 * before the waiting bytes. The result has no line break, and may be empty.
 */
QRES_MUST_CHECK int lines_save_names(const struct lines *lines,
                                     struct qres_buffer *out);
QRES_MUST_CHECK int lines_resume(struct lines *lines, struct qres_cell names);
/*
 * A row's own time, in seconds since 1970; false if it has none that can be
 * read.
 */
bool lines_time(struct lines *lines, struct qres_cell row, int64_t *time_s);
/*
 * Reads a timestamp of any format, in the stream's zone unless it has one, and
 * updates the stream's date order.
 */
bool lines_read_time(struct lines *lines, struct qres_cell cell,
                     int64_t *time_ns);
void lines_free(struct lines *lines);

#endif
