/*
 * day_survey.h: the columns of a day file, and the times of its row groups.
 *
 * Module: query. A query needs all columns before its first row, and it can
 * write a row only when no row group that is still unread has an earlier one.
 */
#ifndef QRES_DAY_SURVEY_H
#define QRES_DAY_SURVEY_H

#include "input.h"
#include "query_cell.h"
#include "query_time.h"

/* Rows are identified by number, which appends and compaction preserve. */
struct day_span {
    uint64_t end_row;
    int64_t floor_ns; /* no row of the range that is here or later is earlier */
};

struct day_column {
    uint32_t column; /* of the result */
    struct stored_format format;
};

struct day_file {
    const char *path;
    uint32_t part; /* the caller's number of its stream */
    const struct time_zone *zone;
    struct input in;
    bool is_open;

    struct qres_buffer header;  /* a row of CSV */
    struct day_column *columns; /* [column_count] */
    uint32_t column_count;      /* 0: the file could not be read */
    /* struct day_span, from the first to the last that overlaps the range */
    struct qres_buffer spans;
    uint64_t first_row;
    struct query_instant before; /* the time of the row before that */
    uint64_t timeless_rows;      /* outside the spans */
    struct fault damage;         /* after the spans */
    /* How many cells are read, if they are the first of the output; or 0. */
    uint32_t prefix_count;
    int64_t later_ns; /* the floor of the files after it */
};

/* Returns false if it cannot be read. A deleted file is not damaged. */
bool day_file_open(struct day_file *file);
void day_file_close(struct day_file *file);
void day_file_free(struct day_file *file);

/*
 * Fills in an open file. `floor_ns` covers only its own span, and the formats
 * are inferred only `with_types`. Errors become the file's damage.
 */
void day_survey(struct day_file *file, const struct query_range *range,
                bool with_types);

#endif
