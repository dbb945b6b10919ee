/*
 * ulp_offsets.h: the nudges of a column as a coded stream.
 *
 * Module: text/shape. Spec: spec/table.md 4.3.
 */
#ifndef QRES_ULP_OFFSETS_H
#define QRES_ULP_OFFSETS_H

#include "qres/nudge.h"
#include "table.h"

struct qres_nudge_model;

/* One nudge a number, in the order of rows; missing cells have none. */
struct qres_ulp_offsets {
    struct qres_nudge_model *model; /* NULL: all are 0 */
    struct qres_range_decoder decoder;
    ARRAY(struct nudge) list; /* of the encoder */
    bool any;                 /* encoder: one is not 0 */
};

int qres_ulp_offsets_put(struct qres_ulp_offsets *ulp_offsets, uint64_t bits,
                         int nudge);
/* Appends the coded stream, or nothing if all are 0. */
int qres_ulp_offsets_pack(struct qres_ulp_offsets *ulp_offsets,
                          struct qres_buffer *out);

/* Decodes from a packed stream, which must stay where it is. */
int qres_ulp_offsets_open(struct qres_ulp_offsets *ulp_offsets,
                          const struct qres_buffer *packed);
/* The nudge that belongs to the next number. */
int qres_ulp_offsets_get(struct qres_ulp_offsets *ulp_offsets, uint64_t bits);
/* Applies the next offsets, those of `numbers`, to the bits of float64s. */
void qres_ulp_offsets_apply(struct qres_ulp_offsets *ulp_offsets,
                            const int64_t *numbers, int64_t *floats,
                            size_t count);
void qres_ulp_offsets_free(struct qres_ulp_offsets *ulp_offsets);

#endif
