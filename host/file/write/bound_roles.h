/*
 * bound_roles.h: columns that a general error bound leaves exact.
 *
 * Module: file/write. An axis, a coordinate or a status code is not a
 * measurement: rounding moves a row to another place or changes its meaning.
 */
#ifndef QRES_FILE_BOUND_ROLES_H
#define QRES_FILE_BOUND_ROLES_H

#include "table.h"

/* Integers with at most so many different values may be codes. */
#define BOUND_CODES_MAX 8

/* The values of a column in its first row group. Zeroed: none. */
struct bound_survey {
    double previous;
    double distinct[BOUND_CODES_MAX];
    uint32_t distinct_count; /* BOUND_CODES_MAX + 1: there are more */
    uint32_t count;
    uint32_t rises;
    uint32_t falls;
    bool has_fraction;
};

void bound_survey_add(struct bound_survey *survey, double value);
/* Whether the column stays exact unless the user names it. */
bool bound_survey_is_exact(const struct bound_survey *survey,
                           struct qres_cell name, uint32_t column,
                           uint32_t column_count);

#endif
