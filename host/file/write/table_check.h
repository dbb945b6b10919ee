/*
 * table_check.h: whether the groups of a table give their text back.
 *
 * Module: file/write. The pages of cells are checked by the encoder
 * (qres_encoder_check); this is the rest of the way, from cells to text.
 */
#ifndef QRES_FILE_TABLE_CHECK_H
#define QRES_FILE_TABLE_CHECK_H

#include "table.h"

struct table_check {
    struct qres_dialect dialect;   /* as its bytes tell it */
    struct qres_table_group group; /* as a reader gets it */
    struct qres_table_decoder *decoder;
    struct qres_buffer note;
    const uint8_t *expected; /* NULL: any text will do */
    size_t left;             /* of it */
    bool is_off;             /* bench: table_check_side does not look */
};

/* QRES_E_STATE if the head does not come back. */
QRES_MUST_CHECK int table_check_open(struct table_check *check,
                                     const struct qres_dialect *dialect);
/*
 * Makes the side data, and checks the group with it. Rounded values may change
 * the text. QRES_E_STATE: the group does not hold its text.
 */
QRES_MUST_CHECK int table_check_side(struct table_check *check,
                                     const struct qres_table_group *group,
                                     struct qres_buffer *side, bool is_rounded);
void table_check_close(struct table_check *check);

#endif
