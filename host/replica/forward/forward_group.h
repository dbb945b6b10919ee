/*
 * forward_group.h: a compressed row group without the framing of a file.
 *
 * Module: replica/forward. Spec: spec/forwarding.md 3. Internal to the module.
 */
#ifndef QRES_FORWARD_GROUP_H
#define QRES_FORWARD_GROUP_H

#include "buffer.h"
#include "qres/codec.h"

struct forward_group {
    size_t row_count;
    uint32_t column_count;
    struct qres_column *columns; /* int64, unless the caller sets the type */
    int64_t *cells;              /* column after column */
    int64_t *alphabets;          /* the same, as is the next */
    int16_t *signals;
    void *work;
};

static inline int64_t *forward_group_cells(const struct forward_group *group,
                                           uint32_t column) {
    return group->cells + column * group->row_count;
}

/* The cells are 0. Returns 0 or QRES_E_MEMORY; free the group in any case. */
int forward_group_init(struct forward_group *group, size_t row_count,
                       uint32_t column_count);
/* Appends the group. Returns 0 or QRES_E_MEMORY. */
int forward_group_write(struct forward_group *group, struct qres_buffer *out);
/* Fills the cells. Returns 0 or an error of the codec. */
int forward_group_read(struct forward_group *group, struct qres_reader *in);
void forward_group_free(struct forward_group *group);

/* A varint size and the bytes. Empty, with in->error set, if truncated. */
struct qres_cell forward_take_text(struct qres_reader *in);

#endif
