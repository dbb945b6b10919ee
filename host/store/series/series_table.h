/*
 * series_table.h: a time range of a stream as columns, for language bindings.
 *
 * Module: store/series.
 */
#ifndef QRES_SERIES_TABLE_H
#define QRES_SERIES_TABLE_H

#include "batch_column.h"
#include "series_scan.h"

struct series_request {
    const char *state;
    const char *stream;
    int64_t from_ns; /* as in struct series_filter */
    int64_t to_ns;
};

enum series_role { SERIES_ROLE_TIME, SERIES_ROLE_TAG, SERIES_ROLE_FIELD };

struct series_column {
    const char *name;
    uint32_t role; /* enum series_role */
    uint32_t kind; /* enum qres_kind; QRES_U8 is Boolean */
};

struct series_table {
    struct series_column *columns; /* these four from series_table_plan */
    uint32_t column_count;
    const int64_t *cuts_ns; /* unsorted times at which to split the stream */
    size_t cut_count;
    struct qres_batch batch; /* from series_table_read */
    struct series_scan *scan;
    ARRAY(int64_t) cuts;
    struct batch_columns values;
};

/*
 * Lists the columns. A field with several types has strings if one of them is a
 * string, and floats otherwise. Close `*table` also after an error.
 */
int series_table_plan(struct series_table **table,
                      const struct series_request *request,
                      struct qres_error *error);
/* Reads some of these columns. QRES_E_DATA: a field has gained another type. */
int series_table_read(struct series_table **table,
                      const struct series_request *request,
                      const struct series_column *columns, uint32_t count,
                      struct qres_error *error);
void series_table_close(struct series_table *table);

#endif
