/*
 * archive_query.h: exports the rows of a stream.
 *
 * Module: query/engine.
 */
#ifndef QRES_HOST_ARCHIVE_QUERY_H
#define QRES_HOST_ARCHIVE_QUERY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "meaning.h"
#include "qres-files.h"

struct fault;

/* ==== Archive query (archive_query.c) ===================================== */

/*
 * Reads the rows of a stream as one table in time order. `qres query` and the
 * HTTP API both use it. It merges the day files and the series of a stream, and
 * of the measurements that its source fed, with the rows in the write-ahead
 * log. Memory does not grow with the number of rows: those that must be sorted
 * may go to a temporary file.
 */

#define QUERY_WHERE_MAX 16

/* Its strings must outlive the query. */
struct query_request {
    const char *state;  /* directory */
    const char *stream; /* see stream_name_resolve() */
    const char *from;   /* from <= time < to; NULL: open */
    const char *to;
    int64_t last_s;      /* instead of `from`; see query_time_since(); or 0 */
    const char *columns; /* "temp,3"; NULL: all */
    const char *const *where; /* [where_count] TAG=VALUE, all must match */
    size_t where_count;
    enum qres_form form;   /* QRES_CSV, QRES_JSONL or QRES_NPY */
    bool escapes_formulas; /* in CSV; see query_writer.c */
    const char *prefix;    /* of the parameters in messages: "--" or "" */
    /* Receives the output. Anything but 0 ends the query. */
    int (*write)(void *context, const void *bytes, size_t size);
    void *context;
    bool records_damage; /* that it meets, in the reports of `state` */
};

struct query_counts {
    uint64_t rows; /* that were written */
    /*
     * A row without a readable timestamp has the time of the row before it in
     * its file. The range left out so many of them.
     */
    uint64_t timeless_rows;
};

struct archive_query;

/*
 * Finds the rows and the columns. Returns 0, QRES_E_FOUND if there is no such
 * stream, QRES_E_ARG with the name of the invalid `parameter`, such as "from",
 * QRES_E_GAP if rows are lost, or another error. Close the query in any case.
 */
int archive_query_open(struct archive_query **query,
                       const struct query_request *request,
                       const char **parameter, struct fault *fault);
/*
 * Writes the table, once. Rows of equal time are in the order of their day
 * files, followed by series rows in the order of arrival.
 *
 * Returns 0 or an error in `fault`, which may be that of `write`. Damage can
 * end the query after some of its rows.
 */
int archive_query_run(struct archive_query *query, struct query_counts *counts,
                      struct fault *fault);
/* The timestamp of the stream's latest row; false if it has none. */
bool archive_query_latest(const struct archive_query *query, char *out,
                          size_t size);
/* Accepts NULL. */
void archive_query_close(struct archive_query *query);

/* ==== Query cell (query_cell.c) =========================================== */

/* One cell of a query's result, from a day file or a series. */

/* How a column of one day file is written. */
struct stored_format {
    struct qres_meaning meaning;
    bool quotes_strings; /* see struct qres_dialect */
};

/* Both format as in CSV and return the size. `value` is no null or string. */
size_t query_print_value(const struct series_value *value, char *out);
size_t query_print_time(int64_t time_ns, unsigned digits, char *out);

#endif
