/*
 * speaker.h: the column of a stream that a node learns.
 *
 * Program: qresd.
 */
#ifndef QRESD_SPEAKER_H
#define QRESD_SPEAKER_H

#include <stdbool.h>

#include "series_row.h"
#include "table.h"

/* Zeroed, but for `column`, is a start. */
struct speaker {
    char *column;      /* allocated; NULL: the first one that has a number */
    uint32_t decimals; /* of a sample's unit */
    bool is_missing;   /* the column, that was said */
    bool has_gap;      /* its last cell had no number */
    /* Of series rows. */
    int64_t last_ns;         /* see series_is_next(); 0: none yet */
    int64_t waiting_since_s; /* for the first sample; 0: no row, -1: it came */
};

/*
 * Its sample of a row; false: there is none. `is_apart`: it has another unit
 * than the one before, or some are missing between them.
 */
bool speaker_read(struct speaker *speaker, struct qres_cell head,
                  struct qres_cell row, int64_t *sample, bool *is_apart);
/*
 * The same for a series row, with `column` as FIELD{KEY}. Rows of other series,
 * retries and late rows give no sample and are no gap.
 */
bool speaker_read_series(struct speaker *speaker, const struct series_row *row,
                         int64_t *sample, bool *is_apart);

#endif
