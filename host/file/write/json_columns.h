/*
 * json_columns.h: makes columns of the inner objects of a JSON Lines input.
 *
 * Module: file/write. Spec: spec/table.md 8.3.
 */
#ifndef QRES_FILE_JSON_COLUMNS_H
#define QRES_FILE_JSON_COLUMNS_H

#include "input.h"
#include "rewrite.h"

/*
 * Replaces a flat JSON rewrite by a nested one where rewrite_nested.h allows.
 *
 *   start   the first bytes of the text, in which `rewrite` was detected
 *   rest    the input that continues it at `offset`, or NULL if nothing does
 *
 * An input with inner objects is read ahead to its end. One that cannot seek
 * stays flat, since a later inner key would turn rows into malformed ones.
 */
int json_columns_nest(struct qres_rewrite *rewrite, struct qres_cell start,
                      const struct input *rest, uint64_t offset,
                      struct fault *fault);

#endif
