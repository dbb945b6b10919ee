/*
 * series_name.h: the name of a series, FIELD{KEY}, such as temp{device=a}.
 *
 * Module: analysis/hourly. A series without a key has the name of its field.
 */
#ifndef QRES_SERIES_NAME_H
#define QRES_SERIES_NAME_H

#include "series_row.h"

#define SERIES_FULL_NAME_SIZE (SERIES_NAME_MAX + SERIES_KEY_MAX + 2)
#define SERIES_LABEL_MAX      200 /* bytes */
#define SERIES_LABEL_SIZE     (SERIES_LABEL_MAX + 1)

/* The exact name, in `out` and not terminated. */
struct qres_cell series_name_join(struct qres_cell field, struct qres_cell key,
                                  uint8_t out[SERIES_FULL_NAME_SIZE]);
/* Whether `name` ends with {KEY}, or, for the empty key, has no such end. */
bool series_name_has_key(const char *name, struct qres_cell key);
/* Whether `name` is the exact name. */
bool series_name_is(const char *name, struct qres_cell field,
                    struct qres_cell key);
/*
 * The name for logs, events and metrics. Each byte of a control character or of
 * invalid UTF-8 becomes \xNN. Returns false if the name was too long; it then
 * ends with "..." and a checksum, which keeps different names apart.
 */
bool series_name_label(struct qres_cell field, struct qres_cell key,
                       char out[SERIES_LABEL_SIZE]);

#endif
