/*
 * iql_output.h: writes results as InfluxDB's JSON, as CSV or as JSON Lines.
 *
 * Module: query/influxql.
 */
#ifndef QRES_IQL_OUTPUT_H
#define QRES_IQL_OUTPUT_H

#include "iql_plan.h"

/* The result of a statement for one measurement. */
struct iql_table {
    struct qres_cell name;          /* may be empty */
    const struct iql_node *columns; /* a list with the names in `alias` */
    const struct iql_plan *plan; /* NULL: the rows have no time and no tags */
    bool is_one_of_many;         /* each line needs the name */
};

/* Zeroed but for the query. */
struct iql_output {
    struct row_sink sink; /* receives the rows of a table, series by series */
    struct iql_query *query;
    struct iql_table table;
    unsigned statement_count;
    bool has_series; /* in this statement */
    bool has_any_series;
    bool is_new_key;       /* no row has followed it yet */
    bool is_skipping;      /* the current series, because of SLIMIT */
    uint64_t series_count; /* of the table */
    struct qres_buffer key;
    struct qres_buffer text; /* not yet written */
    size_t statement_start;  /* in `text`; SIZE_MAX once it has been written */
};

void iql_output_begin_statement(struct iql_output *output);
void iql_output_begin_table(struct iql_output *output, struct iql_table table);
/* Ends a table that JSON lists even if it has no rows. */
void iql_output_keep_table(struct iql_output *output);
/* Adds any error. Rows that have not been written yet are dropped then. */
void iql_output_end_statement(struct iql_output *output);
/* Writes the rest, unless there was no statement. */
void iql_output_close(struct iql_output *output);

#endif
