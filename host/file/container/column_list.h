/*
 * column_list.h: parses a list of columns, such as the value of --columns.
 *
 * Module: file/container. An item is a name or a number from 0. Spaces around
 * it are ignored. A name may contain commas, so the longest match is taken.
 */
#ifndef QRES_HOST_COLUMN_LIST_H
#define QRES_HOST_COLUMN_LIST_H

#include <stdint.h>

struct fault;

struct column_list {
    const char *rest; /* NULL after the last item */
    uint32_t column_count;
    /* Returns the name of a column. NULL: `table` is a struct qres_schema. */
    const char *(*name)(const void *table, uint32_t column);
    const void *table;
};

/* Consumes one item. Returns its column, or UINT32_MAX and consumes nothing. */
uint32_t column_list_next(struct column_list *list);
/* Fills `chosen` [column_count]. Unknown and repeated columns are errors. */
int column_list_parse(struct column_list list, const char *option,
                      uint32_t *chosen, uint32_t *count, struct fault *fault);

#endif
