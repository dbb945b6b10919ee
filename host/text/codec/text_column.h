/*
 * text_column.h: stores a column of strings as words or as a text page.
 *
 * Module: text/codec. Spec: spec/table.md 3.5.
 */
#ifndef QRES_TEXT_COLUMN_H
#define QRES_TEXT_COLUMN_H

#include "table.h"

/*
 * Fills a column of the kind words or text; text with many repeated strings
 * becomes words. Overwrites cells[rows], whose text is NULL in malformed rows.
 */
int qres_text_column_fill(struct qres_table_column *column,
                          struct qres_cell *cells, uint32_t rows,
                          struct qres_text_forms *forms);

#endif
