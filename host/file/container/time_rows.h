/*
 * time_rows.h: the timestamp columns of a table and the time of each row.
 *
 * Module: file/container.
 */
#ifndef QRES_HOST_TIME_ROWS_H
#define QRES_HOST_TIME_ROWS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "text_time.h"

struct fault;
struct input;

/* ==== Time rows (time_rows.c) ============================================= */

/* The times of a group's rows. Spec: spec/table.md 7. */

#define TIME_COLUMNS_MAX 6
#define TIME_CELL_MAX    47 /* bytes; a longer cell is no time */

/* Which cells of a row say its time, and how. */
struct time_key {
    uint32_t columns[TIME_COLUMNS_MAX]; /* their texts, spaces between */
    uint32_t count;                     /* 0: there is none */
    char format[QRES_MOMENT_FORMAT_SIZE];
};

bool time_key_has(const struct time_key *key, uint32_t column);
/* In any order, and whatever their formats. */
bool time_key_same_columns(const struct time_key *a, const struct time_key *b);

enum time_state {
    TIME_KNOWN,
    TIME_MISSING, /* an empty cell, NA, a zero date ... */
    TIME_OTHER,   /* a text that is no such time */
    TIME_WORD,    /* the same without a digit, which is null */
    TIME_ODD,     /* a row without the table's columns */
    TIME_BLANK    /* a line with nothing in it */
};

/*
 * Parses the timestamp that is spread over `count` trimmed cells. A text that
 * does not match `format` may be ISO 8601 or, unless `is_strict`, in a related
 * format; it then adds to `*fallback_count`.
 */
enum time_state time_cells_read(const char *format,
                                const struct qres_cell *cells, uint32_t count,
                                bool is_strict, struct qres_moment *moment,
                                uint64_t *fallback_count);
/* Removes the spaces and quotes around a cell. */
struct qres_cell time_cell_trim(struct qres_cell cell);

struct time_piece {
    uint8_t text[TIME_CELL_MAX + 1];
    size_t size;
};

/* The row that was parsed last. */
struct time_anchor {
    int64_t stored_ns; /* by the column's shape */
    struct qres_moment moment;
    bool is_set;
    bool is_linear; /* since the row before, both advanced by the same amount */
};

/* The result for the last text with a short date and a plain time of day. */
struct time_text_day {
    uint8_t text[sizeof "31/12/2025"]; /* with the space after the date */
    uint8_t size;                      /* 0: there is none */
    uint8_t form;                      /* of the time of day */
    uint8_t state;
    bool is_fallback;
    struct qres_moment midnight;
};

struct time_memo;

struct time_rows {
    struct time_key key;
    const struct qres_dialect *dialect;
    struct qres_table_decoder *decoder;
    bool *wanted;                /* [columns of the table] */
    struct qres_moment *moments; /* [rows] where states are TIME_KNOWN */
    uint8_t *states;             /* [rows] enum time_state */
    uint32_t room;
    uint32_t last; /* the highest column */
    struct time_piece pieces[TIME_COLUMNS_MAX];
    /* Set by the caller: derive most times from the stored numbers instead of
     * parsing each text, which is several times faster. */
    bool extrapolates;
    const struct qres_table_column *stored; /* the key's column; or NULL */
    struct time_anchor anchor;
    struct time_text_day day;
    struct time_memo *memo; /* while a row group is extrapolated; or NULL */
    /* Set by the caller: accept only the key's format and ISO 8601. */
    bool is_strict;
    uint64_t fallback_count;  /* cells that were parsed in another format */
    struct time_piece unread; /* the first invalid cell with a colon */
};

/* Both return 0 or an error without words. The dialect must stay. */
int time_rows_open(struct time_rows *rows, const struct qres_dialect *dialect,
                   const struct time_key *key);
int time_rows_read(struct time_rows *rows,
                   const struct qres_table_group *group);
void time_rows_close(struct time_rows *rows);

/* Opens a decoder that only passes the wanted cells to `take`. */
int time_decoder_open(struct qres_table_decoder **decoder,
                      const struct qres_dialect *dialect, const bool *wanted,
                      qres_table_cell *take, void *context);

/* ==== Time key (time_key.c) =============================================== */

/*
 * Columns and format of times, as said and as remembered. Spec: spec/table.md
 * 7.
 */

/*
 * What is known beforehand; NULL: to be found. For a copy, `columns` may be a
 * payload of time_note_pack instead; see files_time_for_copy.
 */
struct time_choice {
    const char *columns; /* "time", "date,hour"; names or numbers */
    const char *format;
};

/*
 * Applies --time and --time-format to a key. Other columns also discard its
 * format. QRES_E_ARG for an unknown column or an invalid format.
 */
int time_key_parse(struct time_key *key, const struct time_choice *choice,
                   const struct qres_schema *schema, uint32_t column_count,
                   struct fault *fault);
/* Whether the year, the month and so on have columns of their own. */
bool time_key_has_parts(const struct time_key *key);
/* The size of the part of an extended format that the first column matches. */
size_t time_key_date_size(const struct time_key *key);
/*
 * Replaces that part by QRES_MOMENT_ANY_DATE, so that the rows still decide the
 * order of day and month.
 */
void time_key_loosen(struct time_key *key);
/* "date, time" */
void time_key_name(const struct time_key *key, const struct qres_schema *schema,
                   char *out, size_t size);

/* ---- in the file -------------------------------------------------------- */

#define TIME_NOTE_SIZE 192

/* The payload of META. `is_inferred`: a writer chose the key, not a user. */
size_t time_note_pack(const struct time_key *key, bool is_inferred,
                      uint8_t out[TIME_NOTE_SIZE]);
/* Whether a text, which may be NULL, is such a payload. */
bool time_note_is_payload(const char *text);
/* Returns `is_inferred`. The caller checks that the columns exist. */
bool time_note_unpack(struct time_key *key, const char *text);
bool time_note_is_inferred(const struct input *in, uint64_t offset);
/* No columns, no format: the file says nothing of them. Offset 0: no META. */
int time_note_read(struct time_key *key, const struct input *in,
                   uint64_t offset, struct fault *fault);

#endif
