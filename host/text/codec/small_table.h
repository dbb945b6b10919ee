/*
 * small_table.h: reduces the fixed costs of a small text table.
 *
 * Module: text/codec.
 */
#ifndef QRES_HOST_SMALL_TABLE_H
#define QRES_HOST_SMALL_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qres/front.h"

struct qres_buffer;
struct qres_table_encoder;
struct qres_table_group;

/* ==== Small table (small_table.c) ========================================= */

/*
 * Reduces the fixed costs of a small text table. Spec: spec/table.md 4.1 and 6.
 *
 * The preamble, the text pages and the schema can outweigh the numbers of a
 * small file. The remedies are slow or need format 1.2, so they are used only
 * where they matter.
 */

/*
 * Applies the mixing model to the first row group, which `source` has just
 * returned, and to the dialect at the end of `note`. Sets *is_mixed if any page
 * now needs format 1.2.
 */
int small_table_remix(struct qres_table_encoder *source,
                      const struct qres_table_group *group, bool is_json,
                      unsigned level, struct qres_buffer *note, bool *is_mixed);

/*
 * A copy of the group->columns + 1 columns without names and repeated notes, to
 * be freed; NULL if that saves little.
 */
struct qres_column *
small_table_abbreviate(const struct qres_column *columns,
                       const struct qres_table_group *group);

/* ==== Table remix (small_table.c) ========================================= */

/*
 * Encodes the text pages of a small table with the mixing model. Spec:
 * spec/table.md 4.1.
 */

/* Where the text page begins in words or, with `has_list`, in escapes. */
size_t qres_text_page_offset(const uint8_t *part, size_t size, bool has_list);

#endif
