/*
 * query_state.h: what the planning and the execution of a query share.
 *
 * Module: query/engine.
 */
#ifndef QRES_QUERY_STATE_H
#define QRES_QUERY_STATE_H

#include "archive_query.h"
#include "day_reader.h"
#include "query_writer.h"
#include "row_queue.h"
#include "series_scan.h"
#include "stream_name.h"

/* The queried stream, or the stream of a measurement that its source fed. */
struct query_part {
    char stream[STREAM_NAME_SIZE];
    char measurement[STREAM_NAME_SIZE]; /* "" for the queried stream */
    struct time_zone *zone;
    struct archive_list files;

    struct series_scan *scan;             /* NULL: it has no series */
    bool is_in_range;                     /* some of them may be inside */
    const struct segment_summary *schema; /* NULL: they have no rows */
    struct u32_array columns; /* of that schema's tags, and then its fields */
};

/* TAG=VALUE; an empty value selects the rows that lack the tag. */
struct query_condition {
    struct series_tag tag;
    uint32_t column;
    bool is_in_name; /* the column has names of series, such as t{TAG=VALUE} */
};

/* A day file, with the row groups from the first to the last in the range. */
struct query_day {
    struct day_file file;
    uint32_t part;
    struct day_selection selection; /* end_row 0: it has no such rows */
    struct query_instant before;    /* the time of the row before them */
    bool is_prefix; /* the selected columns are the first of the output */
};

/*
 * A row group to read, or the end of a file. A row can be written only when no
 * remaining step has an earlier one.
 */
struct query_step {
    uint32_t day;
    uint64_t end_row; /* UINT64_MAX: the end */
    int64_t floor_ns; /* no row of the range here or later is earlier */
};

struct archive_query {
    struct query_request request;
    struct query_range range;
    struct query_condition conditions[QUERY_WHERE_MAX];
    ARRAY(struct query_part) parts; /* the queried stream first */
    /* The stream whose series STREAM.hours summarises, or "". */
    char summarised[STREAM_NAME_SIZE];
    struct query_columns columns;
    bool has_columns;            /* false until the stream has a row */
    uint32_t measurement_column; /* or QUERY_NO_COLUMN */
    unsigned time_digits;
    int64_t last_series_ns; /* INT64_MIN: there are none */

    ARRAY(struct query_day) days;
    ARRAY(struct query_step) steps;
    size_t next_step;
    struct day_reader reader; /* of that step; open if it has a file */
    uint64_t timeless_rows;   /* that the range left out */

    struct series_log log; /* if there are several parts */
    struct segment_summary hours_schema;
    int damage_result; /* the first that was reported */

    struct row_queue queue;
    struct query_writer writer;
    ARRAY(struct query_cell) cells; /* of one row */
    ARRAY(uint8_t) texts;           /* its tag values */
    struct qres_buffer room;
    struct fault *fault;
};

/* query_plan.c: finds the parts, their rows in the range, and the columns. */
int query_plan(struct archive_query *query, const char **parameter);

/* query_series.c */
/* Reads the schema of a part's series. */
int query_series_survey(struct archive_query *query, struct query_part *part);
/* Passes the series rows of a part to `put`, in time order. */
int query_series_read(struct archive_query *query, struct query_part *part,
                      series_row_put *put, void *context);
/* Appends the cells of a row to query->cells. */
int query_series_cells(struct archive_query *query,
                       const struct query_part *part,
                       const struct series_row *row);

/* query_condition.c */
int query_conditions_parse(struct archive_query *query);
/* Finds their columns, once all are known. */
int query_conditions_resolve(struct archive_query *query);
/* Whether they allow the rows of a measurement. */
bool query_conditions_allow(const struct archive_query *query,
                            const char *measurement);
/* Sets `is_match` for the row in query->cells. */
int query_conditions_match(struct archive_query *query, bool *is_match);

/* archive_query.c: tells the caller, and returns whether to go on. */
bool query_report_damage(struct archive_query *query,
                         const struct qres_error *error);

#endif
