/*
 * new_rows.h: writes the rows of one table in the formats of another.
 *
 * Module: file/library. Spec: spec/inference.md 10. Appends, joins and merges
 * pass their input through here, and then see only the target's dialect.
 */
#ifndef QRES_HOST_NEW_ROWS_H
#define QRES_HOST_NEW_ROWS_H

#include "open_file.h"
#include "text_csv.h"

/* The caller sets the first group of members, and zeroes the others. */
struct new_rows {
    const struct qres_file *target; /* after files_know */
    struct qres_file *input;        /* opened, but not yet read */
    bool is_correction; /* any unnamed first column of integers is an index */
    bool may_lack_time; /* the input need not have the timestamp columns */
    bool needs_layout;  /* another delimiter or column order is a difference */
    /* The field of a typed input that is no data, or COLUMN_NONE; or NULL. */
    uint32_t (*find_index)(const struct qres_file *input);

    bool is_converted;
    struct output text;           /* delimited UTF-8, if `is_converted` */
    struct qres_head_choice head; /* of that text */
    uint32_t width;               /* its columns */
    struct u32_array places;      /* of the input's fields in that text */
};

/*
 * Writes `text`, unless the input can be stored as it is. That includes input
 * that cannot be read or has no column of the target, which the caller's own
 * reader reports better. Returns QRES_E_DATA or QRES_E_ARG if a value is
 * ambiguous or would change, or if the timestamp columns are absent.
 */
int new_rows_convert(struct new_rows *rows, struct fault *fault);
/*
 * The same for a seekable text or file, which becomes `input`. Unless its first
 * lines differ from the target or `reads_all` is set, the rest is not read.
 */
int new_rows_read(struct new_rows *rows, struct input *in,
                  const struct qres_options *options, bool reads_all,
                  struct fault *fault);
/*
 * Like files_open, or files_open_new_rows if `is_new`, for a seekable input
 * that outlives the file.
 */
struct qres_file *new_rows_open(struct input *in,
                                const struct qres_options *options, bool is_new,
                                struct fault *fault);
/* Also closes `input`. */
void new_rows_close(struct new_rows *rows);

/* ---- new_cells.c -------------------------------------------------------- */

/* The cells of one timestamp. They point into `text`. */
struct spelled_time {
    struct qres_cell of[TIME_COLUMNS_MAX];
    char text[2 * QRES_SHAPE_CELL_MAX];
};

/*
 * Writes a timestamp for the columns of `key`: in their format, or in ISO 8601
 * if that would change it. Returns false if readers would get neither back.
 */
bool new_cells_time(const struct qres_file *target, const struct time_key *key,
                    struct qres_moment moment, struct spelled_time *cells);

#define NEW_NUMBER_SIZE (2 * QRES_SHAPE_CELL_MAX)

/* The decimal mark of a column, which may be COLUMN_NONE; 0 if it is open. */
uint8_t new_cells_mark(const struct qres_file *target, uint32_t column);
/* Writes a number of JSON with the mark and the unit of such a column. */
struct qres_cell new_cells_number(const struct qres_file *target,
                                  uint32_t column, const char *digits,
                                  char out[NEW_NUMBER_SIZE]);
/* Writes "1 days 02:00:00" of pandas as 26:00:00; other cells stay. */
struct qres_cell new_cells_duration(const struct qres_file *target,
                                    uint32_t column, struct qres_cell cell,
                                    char out[NEW_NUMBER_SIZE]);
/* The text of a null in a column of numbers or timestamps. */
struct qres_cell new_cells_null(const struct qres_file *target,
                                uint32_t column);
/*
 * Spells a Boolean as the first rows of a column do, and returns any other cell
 * unchanged. `spellings` is 0 at first, and remembers these rows.
 */
struct qres_cell new_cells_boolean(const struct qres_file *target,
                                   uint32_t column, struct qres_cell cell,
                                   uint8_t *spellings);

#endif
