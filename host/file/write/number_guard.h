/*
 * number_guard.h: refuses appended rows with another unit or decimal mark.
 *
 * Module: file/write. The rows are compared with the first and the last row
 * groups of the file, so that an append does not read all of it.
 */
#ifndef QRES_FILE_NUMBER_GUARD_H
#define QRES_FILE_NUMBER_GUARD_H

#include "packer.h"
#include "table_groups.h"

/* Zeroed: accepts all rows. */
struct number_guard {
    struct qres_meanings old;   /* of the file */
    struct qres_meanings added; /* of one new row group */
    uint8_t mark; /* of all columns that have decimals; 0: none or several */
};

/* `dialect` must outlive the guard. Returns 0 or QRES_E_MEMORY. */
int number_guard_open(struct number_guard *guard, const struct pack_job *job,
                      const struct qres_dialect *dialect);
/* Returns QRES_E_DATA, with the reason in `fault`, if the rows do not fit. */
int number_guard_check(struct number_guard *guard,
                       const struct qres_table_group *group,
                       struct fault *fault);
void number_guard_close(struct number_guard *guard);

/* The same for fields that declare a unit, which the file has in its cells. */
int number_guard_check_fields(struct table_groups *groups,
                              const struct qres_field *fields, uint32_t count,
                              struct fault *fault);

#endif
