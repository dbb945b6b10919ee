/*
 * batch_text.h: typed values as text, and back.
 *
 * Module: table/batch.
 */
#ifndef QRES_BATCH_TEXT_H
#define QRES_BATCH_TEXT_H

#include "batch_type.h"

#define BATCH_TEXT_SIZE 64

/*
 * Formats a value that is neither null nor a string: numbers with the fewest
 * digits that parse to the same value, timestamps in ISO 8601 with at least
 * `decimals` digits of the second. Returns the size; `out` is not terminated.
 */
size_t batch_text_write(const struct batch_type *type,
                        const struct series_value *value, unsigned decimals,
                        char out[BATCH_TEXT_SIZE]);
/* Digits of the second that these rows need: 0, 3, 6 or 9. */
unsigned batch_text_decimals(const struct batch_type *type,
                             const struct qres_cells *cells, uint64_t count);

/*
 * Parses text for a column of type `wanted`. The result has the type `found`,
 * which may still have to be converted. Returns false if the text is not in a
 * format of that type.
 */
bool batch_text_read(struct qres_cell text, bool has_comma,
                     const struct batch_type *wanted, struct batch_type *found,
                     struct series_value *value);

#endif
