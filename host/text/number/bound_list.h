/*
 * bound_list.h: parses the --bound option of the radio formats.
 *
 * Module: text/number.
 */
#ifndef QRES_HOST_BOUND_LIST_H
#define QRES_HOST_BOUND_LIST_H

#include <stdbool.h>
#include <stddef.h>

struct fault;

struct listed_bound {
    double value;     /* 0 to infinity */
    bool is_relative; /* in units of the column's resolution */
};

/*
 * Parses one bound for all `count` columns, or one for each, as in "0.5,2r,0".
 * Returns 0 or QRES_E_ARG.
 */
int bound_list_parse(const char *text, struct listed_bound *bounds,
                     size_t count, struct fault *fault);

#endif
