/*
 * lines.h: parses incoming lines of text into rows.
 *
 * Module: protocol/ingest.
 */
#ifndef QRES_HOST_LINES_H
#define QRES_HOST_LINES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "device_message.h"
#include "fault.h"
#include "line_protocol.h"
#include "row_time.h"
#include "text_csv.h"
#include "time_check.h"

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

/* The text that arrives; see line_input.c. */
struct line_input {
    struct text_layer_state layer; /* for UTF-16 */
    struct encoding_survey survey;
    bool has_begun;
    struct qres_buffer held; /* decoded, but not parsed yet */
    bool is_idle;            /* nothing has come since the last tick */
    unsigned ticks;
    struct qres_cell chunk; /* that is being parsed; or empty */
    size_t chunk_read;      /* its bytes that the framing has taken */
    uint64_t chunk_at;      /* the decoded bytes before it */
};

/* The first lines of an input, before its first row; see lines_preamble.c. */
struct preamble_line {
    size_t from; /* in the held text */
    size_t size;
    uint64_t offset; /* in the input */
    bool may_be_row;
    char time[40];
};

struct held_preamble {
    bool is_open;     /* the caller sets it where an input begins */
    bool is_found;    /* the rules of files have found this input's header */
    bool is_replayed; /* an earlier run has stored the next rows, */
    bool was_found;   /* and this was its `is_found` */
    bool is_idle;     /* no line has come since the last tick */
    unsigned ticks;
    size_t kept;        /* so many of the lines are already stored as text */
    uint64_t title_end; /* the offset after a title made of numbers */
    struct qres_buffer text;
    ARRAY(struct preamble_line) lines;
};

/* The lines since the last row: titles, names, units. */
struct header_lines {
    struct {
        struct qres_buffer text;
        uint64_t offset; /* in the input */
    } line[HEADER_LINES_MAX];
    size_t count;
    size_t kept; /* the first ones, which need not be put as text any more */
    bool is_certain; /* the last one has the names */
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
    struct qres_buffer fields; /* the same names for series rows; or empty */
    bool stores_time;          /* those have a field for the first column */
    ARRAY(size_t) positions;   /* of each of its columns */
    bool is_unchanged;
    bool is_admitted; /* as a table; see column_sets.c */
    bool has_time;
    bool awaits_time; /* a column has a timestamp name, but no timestamp yet */
    char time_format[QRES_MOMENT_FORMAT_SIZE];
    size_t searched_numbers; /* the most in a row that had no timestamp */
    unsigned untimed_rows;
    struct time_key combined; /* positions that form the first column, if any */
    struct time_course course; /* of the combined timestamps */
    bool keeps_parts;          /* they are stored as columns too */
    bool lacks_time;           /* the current row got its time of arrival */
    struct qres_buffer time;   /* its combined timestamp */
    struct cell_array cells;   /* of the current row */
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
    bool is_old;     /* it was already begun at the last tick */
    bool has_commas; /* as decimal marks, in any row so far */
};

struct table_numbers;

/* Zeroed, but for the first three, is a start. */
/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): few exist */
struct lines {
    lines_put *put;
    void *context;
    const struct message_options *options;
    /*
     * Receives series rows; only line protocol has a measurement. The line of a
     * row that it refuses is kept as text. NULL: all rows are table rows.
     */
    measurement_put *put_series;
    lines_put_raw *put_raw;   /* unless NULL, it replaces all parsers */
    lines_notify *reject;     /* a line was malformed or refused; may be NULL */
    struct fault refusal;     /* why the current line is not a row */
    struct row_clock clock;   /* the caller keeps it up to date */
    struct qres_buffer begun; /* a line whose end is to come */
    struct line_input input;
    struct line_framing framing;
    struct held_preamble preamble;
    struct header_lines above;
    struct odd_lines odd;
    struct column_order order;
    struct qres_buffer named; /* the line that has the names in use */
    size_t named_columns;     /* of the rows below it; 0: there is none */
    uint8_t named_separator;
    struct qres_buffer last_row;   /* of the table */
    struct qres_buffer sample;     /* the first row of the table */
    struct qres_buffer early_rows; /* which may turn out to be a preamble */
    size_t early_count;
    struct qres_buffer head; /* "time,r,b" of the table, if columns != 0 */
    struct qres_buffer row;
    size_t columns;    /* of the program's own cells */
    uint8_t separator; /* may be QRES_BLANKS */
    size_t width; /* to which short rows without a header are padded; or 0 */
    struct qres_buffer padded;
    struct qres_buffer dated;      /* a row that lines_time() has replaced */
    struct table_numbers *numbers; /* NULL until a row needs them */
    bool leads_with_time; /* the first cell of each line is a timestamp */
    bool is_established;  /* the table has names or is mostly numbers */
    bool has_time; /* the last row had its own, likely in `time_format` */
    char time_format[QRES_MOMENT_FORMAT_SIZE];
    bool continues_array; /* `begun` has the rest of a long JSON array */
    bool makes_series;    /* also without a key */
    bool is_below_names;  /* the text being put is a units row or the like */
    /* An earlier run counted the last header as a row; the caller resets it. */
    bool header_was_row;
    /* The line that ends next lacks its start or its end, so it is text. */
    bool is_fragment;

    /* The head of the stream's last file, if any; see table_start.c. */
    struct qres_buffer stored;
    struct qres_buffer stored_numeric; /* its names of numeric columns */
    struct qres_buffer stored_heads;   /* of the latest files, one per line */
    /* Unless NULL, it returns such heads, also for a stream of series rows. */
    struct qres_cell (*recall)(void *context);
    lines_notify *notify; /* may be NULL */
    bool is_acknowledged; /* no row may wait for the next message */
    bool is_part;         /* its names get a prefix */
    bool is_resumed;      /* the input begins in the middle of a file */
    unsigned notified;    /* a bit for each notice, which is given once */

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
/* Whether a line is a separator row, a total or the like of the table. */
bool lines_is_footer(const struct lines *lines, struct qres_cell line);
/* The bytes of the input from an offset such as `line_at` to its end. */
uint64_t lines_size_since(const struct lines *lines, uint64_t offset);
/* Bytes at the end that no row stands for yet. */
uint64_t lines_waiting(const struct lines *lines);
/*
 * Sets the heads of the stream's latest files, one per line and oldest first,
 * and the names of their `numeric` columns. If the input is a `part` of the
 * stream (else NULL), its columns are those that begin with "part.".
 */
QRES_MUST_CHECK int lines_know_stored(struct lines *lines,
                                      struct qres_cell heads,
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
 * Sets `has_time` and `time_s` to the own time of a table row. If a query would
 * take that for the other instant of a repeated hour, replaces `row` by one
 * whose timestamp has an offset. Returns 0 or QRES_E_MEMORY.
 */
int lines_time(struct lines *lines, struct qres_cell *row, bool *has_time,
               int64_t *time_s);
/*
 * Reads the timestamp of the next row, in any format, and updates the stream's
 * dialect.
 */
bool lines_read_time(struct lines *lines, struct qres_cell cell,
                     int64_t *time_ns);
void lines_free(struct lines *lines);

#endif
