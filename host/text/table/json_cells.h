/*
 * json_cells.h: rewritten JSON values as the cells of an ordinary table.
 *
 * Module: text/table. Spec: spec/table.md 8.2.
 */
#ifndef QRES_JSON_CELLS_H
#define QRES_JSON_CELLS_H

#include <stddef.h>
#include <stdint.h>

/*
 * Decodes the escapes in the strings of a tab-separated line, in place, and
 * returns its new size. Strings stay quoted, with inner quotes doubled.
 */
size_t qres_json_cells_unescape(uint8_t *line, size_t size);

#endif
