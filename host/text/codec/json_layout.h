/*
 * json_layout.h: a fast path for JSON lines that differ only in their values.
 *
 * Module: text/codec. Most lines repeat the keys and spacing of an earlier one.
 * If that line was restored from its cells, such a line will be too, so it
 * needs neither a search for its keys nor a trial restoration.
 */
#ifndef QRES_JSON_LAYOUT_H
#define QRES_JSON_LAYOUT_H

#include <stdbool.h>

#include "buffer.h"

struct qres_rewrite;

/* Zeroed, it matches no line. */
struct qres_json_layout {
    struct qres_buffer line;
    ARRAY(struct layout_leaf)
    leaves;             /* where its values are, and their columns */
    uint32_t last_tabs; /* after the last value's cell */
    uint32_t misses;
    bool is_nested;      /* so an object is not a value */
    bool expands_values; /* so an array is not restored from a plain copy */
};

/* Whether the next line that is offered replaces the layout. */
bool qres_json_layout_is_due(const struct qres_json_layout *layout);

/*
 * Offers a line that `rewrite` restores from `cells`. Only some are adopted, so
 * that alternating layouts cost little. QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_json_layout_offer(struct qres_json_layout *layout,
                                           const struct qres_rewrite *rewrite,
                                           struct qres_cell line,
                                           struct qres_cell cells);
/*
 * Appends the cells of a line to `out`, as qres_json_cut would. QRES_E_RANGE,
 * with `out` unchanged, if the line has another layout. QRES_E_MEMORY.
 */
QRES_MUST_CHECK int qres_json_layout_cut(const struct qres_json_layout *layout,
                                         struct qres_cell line,
                                         struct qres_buffer *out);
void qres_json_layout_free(struct qres_json_layout *layout);

#endif
