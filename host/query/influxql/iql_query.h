/*
 * iql_query.h: the memory, limits and first error of a request.
 *
 * Module: query/influxql. Functions of this module record an error here, and
 * later steps do nothing once there is one.
 */
#ifndef QRES_IQL_QUERY_H
#define QRES_IQL_QUERY_H

#include "influxql.h"
#include "query_columns.h"
#include "row_sink.h"
#include "scalar_text.h"
#include "value_math.h"

/* So many bytes of strings or rows in memory count as one point. */
#define IQL_POINT_SIZE 48

/* The arguments of "%.*s" for a name in a message. */
#define IQL_SHOWN(name)                                                        \
    ((name).size < 48 ? (int)(name).size : 48), (const char *)(name).text

struct iql_query {
    const struct influxql_request *request;
    struct query_control control;
    struct iql_block *blocks; /* the latest allocation */
    struct iql_catalog *catalog;
    uint64_t point_count; /* of the current statement */
    unsigned regex_count;
    struct name_table warnings; /* of the current statement */
};

void iql_query_open(struct iql_query *query,
                    const struct influxql_request *request);
/* Frees all of its memory. Its error remains. */
void iql_query_close(struct iql_query *query);

static inline bool iql_is_ok(const struct iql_query *query) {
    return query->control.fault.result == QRES_OK;
}

static inline int iql_result(const struct iql_query *query) {
    return query->control.fault.result;
}

/* Records a result code. Returns whether there has been no error. */
static inline bool iql_check(struct iql_query *query, int result) {
    if (result != QRES_OK) {
        (void)fault_code(&query->control.fault, result);
        return false;
    }
    return iql_is_ok(query);
}

/* Records that the statement is invalid. */
void iql_fail(struct iql_query *query, const char *format, ...)
    PRINTF_LIKE(2, 3);
/* Adds a warning to the result of the statement, unless it has it or many. */
void iql_warn(struct iql_query *query, const char *format, ...)
    PRINTF_LIKE(2, 3);
/* Counts points against the limit. Returns whether there has been no error. */
bool iql_add_points(struct iql_query *query, uint64_t count);

/* Zeroed memory, or NULL. `release`, if not NULL, runs before it is freed. */
void *iql_allocate(struct iql_query *query, size_t size,
                   void (*release)(void *memory));
/* Frees all allocations since `blocks` had the value `mark`. */
void iql_release(struct iql_query *query, const struct iql_block *mark);
/* A copy with a NUL byte after it; empty without memory. */
struct qres_cell iql_copy(struct iql_query *query, struct qres_cell text);

/* Both record a lack of memory. They return NULL or NAME_NONE then. */
void *iql_append_zeros(struct iql_query *query, struct qres_buffer *buffer,
                       size_t size);
uint32_t iql_add_name(struct iql_query *query, struct name_table *table,
                      struct qres_cell name);
void iql_add_names(struct iql_query *query, struct name_table *to,
                   const struct name_table *from);
/* The numbers of the names in sorted order, from iql_allocate(); or NULL. */
uint32_t *iql_order_names(struct iql_query *query,
                          const struct name_table *table);
/* Renumbers a table in that order. */
void iql_sort_names(struct iql_query *query, struct name_table *table);

/* InfluxDB drops a field of this name. QRES stores it, but does not list it. */
static inline bool iql_is_time_name(struct qres_cell name) {
    return qres_cell_compare(name, qres_cell_of("time")) == 0;
}

static inline struct qres_cell
iql_buffer_text(const struct qres_buffer *buffer) {
    return buffer->size == 0 ? qres_cell_of("")
                             : (struct qres_cell){buffer->data, buffer->size};
}

#endif
