/*
 * rollup_overlap.h: counts rows once that arrived again after they expired.
 *
 * Module: query/engine. Spec: spec/rollups.md 5. A stage that collects hours
 * from retained rollups and from rows, and compares their timestamps.
 */
#ifndef QRES_HOST_ROLLUP_OVERLAP_H
#define QRES_HOST_ROLLUP_OVERLAP_H

#include "hour_rollup.h"
#include "row_sink.h"

/* When the values of a source arrived. Days are numbers such as 20261220. */
struct hour_origin {
    uint64_t end_sequence; /* 0 for a day file */
    uint32_t first_day;
    uint32_t last_day;
    bool is_preferred; /* see struct stream_snapshot */
};

struct rollup_overlap {
    struct row_sink sink;
    struct hour_origin origin; /* the caller sets it for each rollup */
    bool is_doubtful;          /* a result may be wrong */

    const struct row_request *output;
    struct qres_buffer place; /* the start of an hour, and then the key */
    struct name_table places;
    ARRAY(struct overlap_cell) cells; /* by place and field */
};

/*
 * Returns `output` with this stage as its sink. Pass the rollups in the order
 * of their arrival, and then the rows.
 */
struct row_request rollup_overlap_open(struct rollup_overlap *overlap,
                                       const struct row_request *output);
/* Passes on the hours. `find_origin` describes the rows of an hour. */
int rollup_overlap_flush(struct rollup_overlap *overlap,
                         struct hour_origin (*find_origin)(void *context,
                                                           int64_t hour_ns),
                         void *context);
void rollup_overlap_close(struct rollup_overlap *overlap);

#endif
