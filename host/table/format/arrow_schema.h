/*
 * arrow_schema.h: builds the Arrow schema of exported columns.
 *
 * Module: table/format.
 */
#ifndef QRES_ARROW_SCHEMA_H
#define QRES_ARROW_SCHEMA_H

#include "arrow_target.h"

/* `note` is the file's, or NULL. Returns 0 or QRES_E_MEMORY. */
int arrow_schema_make(const struct arrow_target *targets, size_t count,
                      const char *note, struct ArrowSchema *out);

#endif
