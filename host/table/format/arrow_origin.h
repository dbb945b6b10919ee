/*
 * arrow_origin.h: the parts of an Arrow schema that logical types lack.
 *
 * Module: table/format. They are stored in qres_logical.origin and, for the
 * metadata of the schema, in the note, as "arrow" followed by ";KEY=VALUE"
 * items:
 *
 *   type=FORMAT   of the values, if it is not the default of the logical type
 *   index=FORMAT  of a dictionary's indices
 *   name=NAME     if it is empty or repeated, so that the field has another
 *   required=1    the field is not nullable
 *   @KEY=VALUE    one pair of metadata
 *
 * The characters % ; = and bytes other than printable ASCII are written as %XX.
 * Readers skip unknown keys.
 */
#ifndef QRES_ARROW_ORIGIN_H
#define QRES_ARROW_ORIGIN_H

#include <stdbool.h>

#include "buffer.h"

/* Flags that leave pairs of metadata out. */
enum {
    /* The key in which polars repeats the categories of an Enum. */
    ARROW_OMIT_ENUM = 1,
    /* All but the keys of polars and of extension types. */
    ARROW_OMIT_OTHERS = 2
};

/*
 * These append items to `origin`, which stays terminated by a NUL that its size
 * does not count. `metadata` has Arrow's binary encoding and may be NULL.
 * They return 0, QRES_E_MEMORY, or QRES_E_DATA for a negative length.
 */
int arrow_origin_put(struct qres_buffer *origin, const char *key,
                     const char *value);
int arrow_origin_put_metadata(struct qres_buffer *origin, const char *metadata,
                              unsigned omitted);

/*
 * These fill an empty buffer, and leave it empty if `origin` is NULL, is from
 * another library or has no such item. They return 0 or QRES_E_MEMORY.
 *
 *   value     out  terminated by a NUL
 *   metadata  out  in Arrow's binary encoding
 */
int arrow_origin_get(const char *origin, const char *key,
                     struct qres_buffer *value);
int arrow_origin_get_metadata(const char *origin, unsigned omitted,
                              struct qres_buffer *metadata);

#endif
