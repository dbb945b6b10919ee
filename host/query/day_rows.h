/*
 * day_rows.h: the table rows of a query, from the day files of its streams.
 *
 * Module: query. Row groups are moved to a queue one at a time. The timestamp
 * of a row is its first cell, where the recorder puts it.
 */
#ifndef QRES_DAY_ROWS_H
#define QRES_DAY_ROWS_H

#include "day_reader.h"
#include "day_survey.h"
#include "query_columns.h"
#include "row_queue.h"

/* In the origin of a queued row: its time is that of the row before it. */
#define DAY_ROW_TIMELESS (UINT32_C(1) << 31)

/* The caller zeroes it and sets `range` and `with_types`. */
struct day_rows {
    const struct query_range *range;
    bool with_types;
    uint64_t timeless_rows; /* that the range left out */

    struct qres_buffer files; /* struct day_file */
    size_t next;              /* the file that is being read, or comes next */
    size_t span;              /* of that file, with its next row */
    int64_t floor_ns;         /* no row that is still unread is earlier */
    struct day_reader reader;
    bool is_reading;
    struct qres_buffer chosen; /* uint32_t: the columns that it decodes */
    struct query_clock clock;
};

static inline size_t day_rows_count(const struct day_rows *days) {
    return days->files.size / sizeof(struct day_file);
}
static inline struct day_file *day_rows_file(const struct day_rows *days,
                                             size_t index) {
    return (struct day_file *)(void *)days->files.data + index;
}

/* Surveys a file, of which `path`, `part` and `zone` are set. */
int day_rows_add(struct day_rows *days, struct day_file file);
/* Adds a file's columns to the result, as the current source. */
int day_rows_add_columns(struct day_file *file, struct query_columns *columns);
/* Leaves out the rows of a file. */
static inline void day_rows_skip(struct day_file *file) {
    file->spans.size = 0;
}
/* Call it after the last file. */
void day_rows_begin(struct day_rows *days);

static inline bool day_rows_has_more(const struct day_rows *days) {
    return days->next < day_rows_count(days);
}
/*
 * Queues the rows of the next row group with rank 0; their origin is the index
 * of the file. `damaged` receives a file that has just ended early, or NULL.
 */
int day_rows_load(struct day_rows *days, const struct query_columns *columns,
                  struct row_queue *queue, const struct day_file **damaged,
                  struct fault *fault);
/* Appends a struct query_cell for each needed cell of a queued row. */
int day_rows_cells(const struct day_file *file,
                   const struct query_columns *columns, struct qres_cell line,
                   struct qres_buffer *cells);
void day_rows_free(struct day_rows *days);

#endif
