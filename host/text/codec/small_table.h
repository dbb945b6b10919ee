/*
 * small_table.h: reduces the fixed costs of a small text table.
 *
 * Module: text/codec. Spec: spec/table.md 4.1 and 6.
 *
 * The preamble, the text pages and the schema can outweigh the numbers of a
 * small file. The remedies are slow or need format 1.2, so they are used only
 * where they matter.
 */
#ifndef QRES_SMALL_TABLE_H
#define QRES_SMALL_TABLE_H

#include "qres/file.h"
#include "table.h"

/*
 * Applies the mixing model to the first row group, which `source` has just
 * returned, and to the dialect at the end of `note`. Sets *is_mixed if any page
 * now needs format 1.2.
 */
int small_table_remix(struct qres_table_encoder *source,
                      const struct qres_table_group *group, bool is_json,
                      struct qres_buffer *note, bool *is_mixed);

/*
 * A copy of the group->columns + 1 columns without names and repeated notes, to
 * be freed; NULL if that saves little.
 */
struct qres_column *
small_table_abbreviate(const struct qres_column *columns,
                       const struct qres_table_group *group);

#endif
