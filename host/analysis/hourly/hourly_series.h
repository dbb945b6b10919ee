/*
 * hourly_series.h: the recent hourly means of one column of a stream or file.
 *
 * Module: analysis/hourly. Spec: spec/forecasting.md 1.
 */
#ifndef QRES_HOURLY_SERIES_H
#define QRES_HOURLY_SERIES_H

#include "forecaster.h"
#include "qres-files.h"

#define HOURLY_NAME_SIZE 256

struct hourly_request {
    const char *state;  /* directory of a recorder; NULL: `source` is a file */
    const char *source; /* name of a stream, or path */
    /* A name, an index or FIELD{KEY}; NULL: the first one with numbers. */
    const char *column;
    struct qres_options reading; /* for a file */
    int64_t now_s; /* timestamps more than a day after it are ignored */
};

struct hourly_series {
    double values[FORECAST_HISTORY_MAX]; /* oldest first; NAN: no value */
    size_t count;                        /* the last value is known */
    int64_t last_s;                      /* start of the last hour */
    char column[HOURLY_NAME_SIZE];
    bool is_first_column; /* of those with numbers */
    bool has_zone;        /* otherwise times are those of an unknown clock */
    bool has_negative;    /* in any row that was read */
    uint64_t rows;
    uint64_t skipped_rows;  /* without a usable number or timestamp */
    unsigned damaged_files; /* of a stream; their readable rows are used */
    struct qres_error date_warning; /* no text: the dates are not ambiguous */
};

/*
 * Reads the rows in batches, so memory does not grow with their number.
 *
 * Returns 0, QRES_E_FOUND if there is no such stream or file, QRES_E_ARG if the
 * column or the timestamps are missing, or an error of the file reader.
 */
int hourly_series_read(struct hourly_series *series,
                       const struct hourly_request *request,
                       struct fault *fault);

#endif
