/*
 * preamble.h: finds the header row and the first row above a run of data.
 *
 * Module: text/csv. Tables without numbers or timestamps have no such run and
 * are left to header.h.
 */
#ifndef QRES_PREAMBLE_H
#define QRES_PREAMBLE_H

#include "data_run.h"
#include "header.h"

struct qres_preamble_choice {
    struct qres_header header;
    enum qres_head_doubt doubt;
    size_t doubt_from; /* the offset of the line in doubt */
    bool is_decided;   /* false: the run does not explain the lines above it */
};

/*
 * Examines the lines above `run`, whose rows mostly have `columns` cells. The
 * header row may have another number of cells. Returns 0 or QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_preamble_find(struct qres_preamble_choice *choice,
                                       struct qres_cell text,
                                       const struct qres_data_run *run,
                                       uint8_t separator, uint32_t columns);

#endif
