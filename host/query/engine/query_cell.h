/*
 * query_cell.h: one cell of a query's result, from a day file or a series.
 *
 * Module: query/engine.
 */
#ifndef QRES_QUERY_CELL_H
#define QRES_QUERY_CELL_H

#include "batch_text.h"
#include "cell_quotes.h"
#include "cell_text.h"
#include "meaning.h"
#include "series_run.h"

/* How a column of one day file is written. */
struct stored_format {
    struct qres_meaning meaning;
    bool quotes_strings; /* see struct qres_dialect */
};

struct query_cell {
    uint32_t column; /* 0: the time, in nanoseconds unless it is stored text */
    /* If set, `value.text` is a cell of CSV, with any quotes. */
    const struct stored_format *format;
    struct series_value value;
};

/* Both format as in CSV and return the size. `value` is no null or string. */
size_t query_print_value(const struct series_value *value, char *out);
size_t query_print_time(int64_t time_ns, unsigned digits, char *out);

static inline size_t query_cell_print(const struct query_cell *cell,
                                      unsigned time_digits,
                                      char out[BATCH_TEXT_SIZE]) {
    return cell->column == 0
               ? query_print_time(cell->value.integer, time_digits, out)
               : query_print_value(&cell->value, out);
}

enum stored_kind { STORED_NULL, STORED_LITERAL, STORED_STRING };

/* What a stored cell is in JSON. `literal` receives a number or Boolean. */
enum stored_kind query_cell_classify(const struct stored_format *format,
                                     struct qres_cell text,
                                     char literal[QRES_SHAPE_CELL_MAX]);
/*
 * A stored cell as a field. Numbers are floats, except integers that a float
 * cannot hold. A string may point into `room`. Returns 0 or QRES_E_MEMORY.
 */
int query_cell_value(const struct stored_format *format, struct qres_cell cell,
                     struct qres_buffer *room, struct series_value *value);
/* The types of a stored column in an array, as in struct query_column. */
unsigned query_cell_types(const struct stored_format *format);

#endif
