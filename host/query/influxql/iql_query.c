/*
 * iql_query.c: the memory, limits and first error of a request.
 *
 * Module: query/influxql.
 */
#include "iql_syntax.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define IQL_WARNING_MAX 16 /* of a statement */

struct iql_block {
    struct iql_block *previous;
    void (*release)(void *memory);
    max_align_t memory[];
};

void iql_fail(struct iql_query *query, const char *format, ...) {
    char reason[sizeof query->control.fault.reason];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(reason, sizeof reason, format, arguments);
    va_end(arguments);
    (void)fault_set(&query->control.fault, QRES_E_ARG, "%s", reason);
}

void iql_warn(struct iql_query *query, const char *format, ...) {
    char text[1024];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    if (query->warnings.count < IQL_WARNING_MAX) {
        (void)iql_add_name(query, &query->warnings, qres_cell_of(text));
    }
}

bool iql_add_points(struct iql_query *query, uint64_t count) {
    if (count > query->request->point_max - query->point_count) {
        (void)fault_set(
            &query->control.fault, QRES_E_LIMIT,
            "the statement exceeds the limit of %llu points; select a "
            "shorter time range, a longer GROUP BY interval or fewer series",
            (unsigned long long)query->request->point_max);
        return false;
    }
    query->point_count += count;
    return iql_is_ok(query);
}

void *iql_allocate(struct iql_query *query, size_t size,
                   void (*release)(void *memory)) {
    struct iql_block *block = calloc(1, sizeof *block + size);

    if (block == NULL) {
        (void)iql_check(query, QRES_E_MEMORY);
        return NULL;
    }
    block->previous = query->blocks;
    block->release = release;
    query->blocks = block;
    return block->memory;
}

void iql_release(struct iql_query *query, const struct iql_block *mark) {
    while (query->blocks != mark) {
        struct iql_block *block = query->blocks;

        query->blocks = block->previous;
        if (block->release != NULL) {
            block->release(block->memory);
        }
        free(block);
    }
}

struct qres_cell iql_copy(struct iql_query *query, struct qres_cell text) {
    uint8_t *copy = iql_allocate(query, text.size + 1, NULL);

    return copy == NULL ? qres_cell_of("")
                        : (struct qres_cell){memcpy(copy, text.text, text.size),
                                             text.size};
}

void *iql_append_zeros(struct iql_query *query, struct qres_buffer *buffer,
                       size_t size) {
    return iql_check(query, qres_buffer_put(buffer, NULL, size))
               ? memset(buffer->data + buffer->size - size, 0, size)
               : NULL;
}

uint32_t iql_add_name(struct iql_query *query, struct name_table *table,
                      struct qres_cell name) {
    uint32_t number = name_table_add(table, name);

    (void)iql_check(query, number == NAME_NONE ? QRES_E_MEMORY : QRES_OK);
    return number;
}

void iql_add_names(struct iql_query *query, struct name_table *to,
                   const struct name_table *from) {
    for (uint32_t i = 0; i < from->count; i++) {
        (void)iql_add_name(query, to, name_table_at(from, i));
    }
}

uint32_t *iql_order_names(struct iql_query *query,
                          const struct name_table *table) {
    uint32_t *order = iql_allocate(query, table->count * sizeof *order, NULL);

    return order != NULL && iql_check(query, name_table_order(table, order))
               ? order
               : NULL;
}

void iql_sort_names(struct iql_query *query, struct name_table *table) {
    const uint32_t *order = iql_order_names(query, table);
    struct name_table sorted = {0};

    for (uint32_t i = 0; order != NULL && i < table->count; i++) {
        (void)iql_add_name(query, &sorted, name_table_at(table, order[i]));
    }
    name_table_free(table);
    *table = sorted;
}
