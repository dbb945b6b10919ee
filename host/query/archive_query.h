/*
 * archive_query.h: reads the rows of a stream from its day files.
 *
 * Module: query. `qres query` and the HTTP API both use it. It reads through
 * qres-files.h, so it includes the write-ahead log of a running recorder.
 */
#ifndef QRES_ARCHIVE_QUERY_H
#define QRES_ARCHIVE_QUERY_H

#include "archive.h"
#include "qres-files.h"
#include "query_time.h"

/* Its strings must outlive the query. */
struct query_request {
    const char *state; /* directory */
    const char *stream;
    const char *from; /* from <= time < to; NULL: open */
    const char *to;
    int64_t last_s;      /* instead of `from`; see query_time_since(); or 0 */
    const char *columns; /* "temp,3"; NULL: all */
    enum qres_form form; /* QRES_CSV, QRES_JSONL or QRES_NPY */
    /* Receives the output. Anything but 0 ends the query. */
    int (*write)(void *context, const void *bytes, size_t size);
    /* A day file cannot be read. Returns whether to read the others. */
    bool (*on_damage)(void *context, const struct qres_error *error);
    void *context;
};

struct archive_query {
    uint64_t row_count; /* that were written */
    /* Why no file fits the request, naming options and naming parameters. */
    char option_error[200];
    char parameter_error[sizeof((struct qres_error *)0)->text];

    /* The rest is private. */
    struct query_request request;
    struct qres_selection selection;
    struct archive_list files;
    char since[QUERY_TIME_SIZE];
    struct qres_buffer header;      /* the header row that was written last */
    struct qres_buffer file_header; /* that of the current file */
    bool is_past_header;
    bool has_rows;    /* of the current file */
    int write_result; /* the first error */
};

/*
 * Finds the files to read. Returns 0, QRES_E_FOUND if there is no such stream,
 * or another error. Close the query in any case.
 */
int archive_query_open(struct archive_query *query,
                       const struct query_request *request,
                       struct fault *fault);
/*
 * Writes the rows, once. CSV has a header row at the start, even without rows,
 * and wherever the columns change. Days without the requested columns or times
 * are skipped.
 *
 * Returns 0, the error of `write`, QRES_E_ARG if every day was skipped, or the
 * first error that `on_damage` received.
 */
int archive_query_run(struct archive_query *query);
void archive_query_close(struct archive_query *query);

#endif
