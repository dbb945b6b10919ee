/*
 * common_columns.h: the rules that datasets and merges share for columns.
 *
 * Module: file/dataset. Spec: spec/inference.md 9.
 */
#ifndef QRES_HOST_COMMON_COLUMNS_H
#define QRES_HOST_COMMON_COLUMNS_H

#include "file_dataset.h"

/* ---- dataset_schema.c --------------------------------------------------- */

/* Replaces a type by the narrow form of its common type with another one. */
void dataset_common_type(uint64_t *kind, struct qres_logical *type,
                         uint64_t other_kind, const struct qres_logical *other);

/* ---- category_order.c --------------------------------------------------- */

/*
 * Finds an order of categories that agrees with several ordered lists.
 *
 *   lists  in   [size]   numbers below `count`; UINT32_MAX ends each list
 *   order  out  [count]  unlisted numbers last; ascending if no order fits
 *
 * Returns 1 if exactly one order fits, otherwise 0; or QRES_E_MEMORY.
 */
int category_order_find(const uint32_t *lists, size_t size, uint32_t count,
                        uint32_t *order);

/* ---- frame_note.c ------------------------------------------------------- */

/* The field that was an unnamed integer index of pandas; or COLUMN_NONE. */
uint32_t frame_note_row_numbers(const struct qres_file *file);
/* Whether that field is a RangeIndex, which is not data. Decodes the field. */
bool frame_note_has_range(const struct qres_file *file);
/* Whether a note describes the categories of a column by their positions. */
bool frame_note_has_labels(const char *note, uint32_t column);
/*
 * Adds the attributes of the note `other` to that of `schema`, and sets
 * *is_lossy if it cannot hold one of them. Returns 0 or QRES_E_MEMORY.
 */
int frame_note_unite(struct batch_schema *schema, const char *other,
                     bool *is_lossy);

#endif
