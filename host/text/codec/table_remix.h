/*
 * table_remix.h: encodes the text pages of a small table with the mixing model.
 *
 * Module: text/codec. Spec: spec/table.md 4.1.
 */
#ifndef QRES_TABLE_REMIX_H
#define QRES_TABLE_REMIX_H

#include "text_coder.h"

/* Where the text page begins in words or, with `has_list`, in escapes. */
size_t qres_text_page_offset(const uint8_t *part, size_t size, bool has_list);
/* qres_text_remix for every text page of a row group. */
int qres_table_group_remix(struct qres_table_group *group,
                           struct qres_remix *remix);
/* The same for the row group that the encoder returned last. */
int qres_table_encoder_remix(struct qres_table_encoder *encoder,
                             struct qres_remix *remix);

#endif
