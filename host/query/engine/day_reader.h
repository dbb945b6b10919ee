/*
 * day_reader.h: reads the rows of a daily file.
 *
 * Module: query/engine. Reads a day file together with its tail and its logged
 * rows. The timestamp of a row is its first cell, where the recorder puts it.
 * Rows are identified by number, which appends and compaction preserve. Unlike
 * a scan_cursor, the reader keeps malformed rows and quotes, and accepts a
 * different time format in each row.
 */
#ifndef QRES_HOST_DAY_READER_H
#define QRES_HOST_DAY_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "archive_query.h"
#include "fault.h"
#include "output.h"
#include "printer.h"
#include "query_time.h"
#include "table_export.h"

struct day_column {
    struct qres_cell heading; /* its cell of the header row */
    struct qres_buffer name;  /* without quotes and surrounding spaces */
    struct stored_format format;
    uint32_t column; /* see query_columns_add_day() */
};

/* The caller zeroes it and sets `path` and `zone`. Readers open it. */
struct day_file {
    const char *path;
    const struct time_zone *zone; /* NULL: UTC */
    struct input in;
    bool is_open;
    struct fault damage; /* the latest error; a deleted file has none */

    /* Set by day_file_describe(). */
    struct qres_buffer header; /* a row of CSV */
    ARRAY(struct day_column) columns;
};

/* False if it is deleted or damaged. Formats are inferred `with_types`. */
bool day_file_describe(struct day_file *file, bool with_types);
/* Returns the result of the damage, and reports it with the file's name. */
int day_file_report(const struct day_file *file, struct fault *fault);
/* Keeps the description. The next reader opens the file again. */
void day_file_close(struct day_file *file);
void day_file_free(struct day_file *file);

/* Zeroed selects the text of all rows. It borrows what it points to. */
struct day_selection {
    struct u32_array columns; /* ascending from 0; empty: all */
    bool is_time_only;        /* instead of `columns` */
    /*
     * Stored numbers are not printed, so `line` is incomplete. Columns other
     * than the time must have been described with types.
     */
    bool is_typed;
    bool skips_damage; /* of a row group, which becomes that of the file */
    uint64_t first_row;
    uint64_t end_row;                /* 0: all */
    const struct query_range *range; /* allows row groups to be skipped */
};

/* A selected column in the current row group. */
struct day_cells {
    bool is_numeric;         /* see day_reader_is_numeric() */
    ARRAY(int64_t) reals;    /* the bits of a double for each row */
    ARRAY(uint8_t) marks;    /* 0: null */
    struct qres_buffer room; /* for a string of the current row */
};

/* It must not move while it is open. */
struct day_reader {
    /* The current row, whose time is clock.previous. */
    struct query_clock clock;
    bool has_time;         /* otherwise the time is that of the row before */
    struct qres_cell line; /* the selected cells as CSV, without an ending */
    uint32_t next;         /* rows of the group up to and including it */

    ARRAY(struct day_cells) cells; /* one for each selected column */
    uint32_t numeric_rows;         /* of the numeric ones; 0: there are none */
    struct fault fault;            /* ends the reading */

    struct day_file *file;
    bool is_typed;
    bool skips_damage;
    const struct query_range *range;
    struct input in;
    struct print_job job;
    uint32_t time_column; /* 0, for job.chosen */
    struct qres_counts counts;
    struct printer printer;
    struct text_export export;
    struct group_index time_index; /* with the ranges of the timestamps */
    struct output text;            /* of the current row group */
    size_t at;                     /* of its next line */
    struct qres_buffer converted;  /* a line that had another delimiter */
    /* Numeric timestamps are ends[0] + (tick - low_tick) * tick_ns. */
    struct qres_moment ends[2];
    const int64_t *ticks;
    int64_t low_tick;
    int64_t tick_ns;
};

/* A reader that could not be opened has no rows. Close it in any case. */
bool day_reader_open(struct day_reader *reader, struct day_file *file,
                     struct day_selection selection);
/* The rows of the file, if all are selected. */
uint64_t day_reader_count(const struct day_reader *reader);
/* Moves to the next row of the file. */
bool day_reader_next(struct day_reader *reader);
/*
 * A cell of any `row` of the current group, as in query_cell_value(). Call it
 * for each selected column from `index` 1 on; it consumes the row's `line`.
 */
int day_reader_value(struct day_reader *reader, uint32_t row, uint32_t index,
                     struct qres_cell *line, struct series_value *value);
/* Its error becomes the damage of the file. It may be zeroed or closed. */
void day_reader_close(struct day_reader *reader);

#endif
